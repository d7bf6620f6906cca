//! The accepted plan: what a job consists of from then on.

use std::sync::Arc;

use super::job::task_mut;
use super::job_editor::JobEditor;
use super::reopen::MAX_REOPENS;
use super::{Job, PlanState, Tally, Task, TaskPhase, losses};
use crate::model::{
    Fingerprint, Generation, Level, NodeId, ObjectRef, PlanFacts, RanTime, TaskKind,
};

/// Most segments a plan may have; beyond this the state of one job would be unreasonable.
const MAX_SEGMENTS: usize = 65_536;

/// Whether the cuts cover the output from its first frame to its last without a gap. From level 7 on, an output of
/// sound alone has none.
pub(super) fn is_whole(facts: &PlanFacts, level: Level) -> bool {
    if facts.segments.is_empty() {
        return facts.has_audio && facts.frames > 0 && level >= Level::AUDIO_PLANS;
    }
    if facts.segments.len() > MAX_SEGMENTS {
        return false;
    }
    let mut next = 0;
    for range in &facts.segments {
        if range.start != next || range.end <= range.start {
            return false;
        }
        next = range.end;
    }
    next == facts.frames
}

/// Drops a plan that nodes of the fingerprint `reader` cannot read, so that the job is prepared anew
/// after `retry_at`. From level 6 on those do that which render the job already, or else the readers: in
/// the middle of an upgrade, nodes of the other build might write the same plan once more. `false`: it was too
/// often, or there is none.
pub(super) fn abandon(
    job: &mut Job,
    level: Level,
    reader: Option<Fingerprint>,
    retry_at: RanTime,
) -> bool {
    let prepare = task_mut(&mut job.tasks, TaskKind::Prepare);
    let prepare = prepare.filter(|prepare| prepare.reopens < MAX_REOPENS && prepare.is_done());
    let Some(prepare) = prepare else {
        return false;
    };
    prepare.reopens += 1;
    prepare.not_before = prepare.not_before.max(retry_at);
    let bound = job.fingerprint.or(reader);
    withdraw(job, level);
    if level >= Level::FRESH_PLANS {
        job.fingerprint = bound;
    }
    true
}

/// Has the job prepared again with all its attempts, from level 6 on. Failures under one fingerprint are no evidence
/// about another.
pub(super) fn start_over(job: &mut Job, editor: &mut JobEditor<'_>) {
    losses::withdraw(job, editor);
    withdraw(job, editor.level);
    job.unpin_version();
    if let Some(prepare) = task_mut(&mut job.tasks, TaskKind::Prepare) {
        prepare.failures = 0;
        prepare.losses = 0;
    }
    editor.touch(job);
}

/// Drops the plan with all that was made from it: the job is prepared anew. From level 6 on the next
/// plan has a later generation, so that what was decided about this one is known as outdated.
fn withdraw(job: &mut Job, level: Level) {
    if let Some(prepare) = task_mut(&mut job.tasks, TaskKind::Prepare) {
        prepare.phase = TaskPhase::Open;
    }
    job.drop_stages(TaskKind::Join);
    job.drop_stages(TaskKind::Audio);
    // The outputs of prepare's stages serve the next plan too.
    let tasks = std::mem::take(&mut job.tasks).into_iter();
    job.tasks = tasks
        .filter(|(kind, _)| {
            matches!(
                kind,
                TaskKind::Fetch | TaskKind::Prepare | TaskKind::Auxiliary(_)
            )
        })
        .collect();
    job.plan = None;
    if level < Level::FRESH_PLANS {
        job.generation = Generation(0);
    }
    job.fingerprint = None;
    job.rendered_at = None;
    job.segment_count = 0;
    job.segments_from_cache = 0;
    job.accepted.clear();
    job.tally = Tally::default();
}

/// Sets up the tasks of a whole plan; the prepare task itself is the caller's.
pub(super) fn adopt(job: &mut Job, object: ObjectRef, facts: PlanFacts, prepared_by: NodeId) {
    // The plan has their words.
    job.drop_chunks();
    job.generation = Generation(job.generation.0 + 1);
    job.tally = Tally::default();
    job.frames = Some(facts.frames);
    job.segment_count = u32::try_from(facts.segments.len())
        .expect("a whole plan has at most MAX_SEGMENTS segments");
    for segment in 0..job.segment_count {
        job.tasks.insert(
            TaskKind::Segment(segment),
            Arc::new(Task::new(TaskPhase::Open)),
        );
    }
    if facts.has_audio {
        job.tasks
            .insert(TaskKind::Audio, Arc::new(Task::new(TaskPhase::Open)));
    }
    job.tasks
        .insert(TaskKind::Join, Arc::new(Task::new(TaskPhase::Blocked)));
    job.plan = Some(Arc::new(PlanState {
        object,
        facts,
        prepared_by,
    }));
}
