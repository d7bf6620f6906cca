//! What a job is doing, in the words of the admin API. Pure.

use cluster::state::{Job, TaskPhase};

/// The kinds of its open tasks, such as `audio, segment`; its status if none is open.
pub(super) fn phase(job: &Job) -> String {
    let tasks = job.tasks.iter();
    let open = tasks.filter(|(_, task)| task.phase == TaskPhase::Open);
    let mut kinds: Vec<_> = open.map(|(kind, _)| job.label(*kind)).collect();
    // Tasks are in order of kind.
    kinds.dedup();
    if kinds.is_empty() {
        job.status.name().to_owned()
    } else {
        Vec::from_iter(kinds.into_iter().map(String::from)).join(", ")
    }
}

/// Attempts at its tasks that nodes work on.
pub(super) fn attempts(job: &Job) -> usize {
    job.tasks.values().map(|task| task.live.len()).sum()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use cluster::model::{JobId, TaskKind};

    use super::*;
    use crate::testkit::planned;

    #[test]
    fn operators_see_which_tasks_are_open_and_how_many_attempts_go_on() {
        let (state, _) = planned(JobId(1), 3, 30);
        let mut job = Job::clone(&state.jobs[&JobId(1)]);
        assert_eq!((phase(&job).as_str(), attempts(&job)), ("segment", 3));
        let kinds: Vec<TaskKind> = job.tasks.keys().copied().collect();
        for kind in kinds {
            let task = job.tasks.get_mut(&kind).map(Arc::make_mut).unwrap();
            task.live.clear();
            task.phase = match kind {
                TaskKind::Join => TaskPhase::Open,
                _ => TaskPhase::Done(None),
            };
        }
        assert_eq!((phase(&job).as_str(), attempts(&job)), ("join", 0));
        job.tasks.clear();
        assert_eq!(phase(&job), "processing");
    }
}
