//! When failures and losses end a job, and when they do not.

use super::world::*;
use crate::command::{Command, Grant, Outcome, Rejection, ReleaseCause};
use crate::model::*;

#[test]
fn a_permanent_failure_ends_the_job_at_once() {
    let mut world = World::submitted();
    let granted = world.grant(TaskKind::Prepare).unwrap();
    world.report(&granted, Err(failure(true))).unwrap();
    assert_eq!(world.job().status, JobStatus::Failed);
    let error = world.job().error.as_ref().unwrap();
    assert_eq!(error.code, "invalid_source");
    assert_eq!(error.path.as_deref(), Some("elements[0].source_url"));
    assert_eq!(world.events().last(), Some(&JobStatus::Failed));
}

#[test]
fn the_third_failure_of_a_task_ends_the_job() {
    let kind = TaskKind::Segment(0);
    let mut world = World::planned();
    for count in 1..=3 {
        assert_eq!(world.job().status, JobStatus::Processing);
        let granted = world.grant(kind).unwrap();
        let mut failed = report(&granted, Err(failure(false)));
        failed.retry_after_millis = 500;
        world.try_report(failed).unwrap();
        if count < 3 {
            let task = world.task(kind);
            assert_eq!(task.failures, count);
            assert!(!task.is_grantable(RanTime(world.time + 499)));
            assert!(task.is_grantable(RanTime(world.time + 500)));
        }
    }
    assert_eq!(world.job().status, JobStatus::Failed);
    assert_eq!(world.job().error.as_ref().unwrap().code, "invalid_source");
}

/// A node cannot read the plan.
fn unreadable() -> Failure {
    Failure {
        path: Some("plan".to_owned()),
        ..failure(false)
    }
}

/// A planned job, and a second node that renders otherwise.
fn with_upgraded_node() -> World {
    let mut world = World::planned();
    world.apply(Command::RegisterNode(NodeInfo {
        fingerprint: fingerprint(2),
        ..node(OTHER_NODE, 2)
    }));
    world
}

/// A task to that node.
fn by_upgraded(kind: TaskKind) -> Grant {
    Grant {
        node: OTHER_NODE,
        incarnation: Incarnation(2),
        fingerprint: fingerprint(2),
        ..grant(kind)
    }
}

#[test]
fn a_job_whose_plan_cannot_be_read_is_prepared_anew() {
    let mut world = World::planned();
    for _ in 0..3 {
        world.do_task(TaskKind::Segment(0));
        let granted = world.grant(TaskKind::Segment(1)).unwrap();
        let other = world.grant(TaskKind::Audio).unwrap();
        world.report(&granted, Err(unreadable())).unwrap();
        assert!(world.job().plan.is_none());
        world.report(&other, Err(failure(false))).unwrap_err();
        let granted = world.grant(TaskKind::Prepare).unwrap();
        world.report(&granted, Ok(plan(3, true))).unwrap();
        assert_eq!(world.job().accepted.len(), 0);
    }
    for _ in 0..3 {
        assert_eq!(world.job().status, JobStatus::Processing);
        let granted = world.grant(TaskKind::Segment(1)).unwrap();
        world.report(&granted, Err(unreadable())).unwrap();
    }
    assert_eq!(world.job().status, JobStatus::Failed);
}

#[test]
fn nodes_that_cannot_read_a_plan_make_the_next_one() {
    let mut world = with_upgraded_node();
    let granted = world.try_grant(by_upgraded(TaskKind::Audio)).unwrap();
    world.report(&granted, Err(unreadable())).unwrap();
    let refused = world.grant(TaskKind::Prepare);
    assert_eq!(refused, Err(Rejection::WrongFingerprint));
    let granted = world.try_grant(by_upgraded(TaskKind::Prepare)).unwrap();

    // If they are gone, others do it.
    world.release(&granted, ReleaseCause::HandedBack);
    let generation = world.job().generation;
    let replan = Command::Replan {
        job: JOB,
        generation,
    };
    assert_eq!(world.apply(replan), Outcome::Accepted);
    world.grant(TaskKind::Prepare).unwrap();
}

#[test]
fn nodes_that_render_a_job_already_make_its_next_plan() {
    let mut world = with_upgraded_node();
    let granted = world.try_grant(by_upgraded(TaskKind::Audio)).unwrap();
    world.do_task(TaskKind::Segment(0));
    world.report(&granted, Err(unreadable())).unwrap();
    let refused = world.try_grant(by_upgraded(TaskKind::Prepare));
    assert_eq!(refused, Err(Rejection::WrongFingerprint));
    world.grant(TaskKind::Prepare).unwrap();
}

#[test]
fn at_level_18_the_third_loss_of_a_task_ends_the_job() {
    let kind = TaskKind::Audio;
    let mut world = World::planned();
    world.state.level = Level(18);
    for _ in 0..3 {
        assert_eq!(world.job().status, JobStatus::Processing);
        let granted = world.grant(kind).unwrap();
        world.release(&granted, LOST);
    }
    assert_eq!(world.job().status, JobStatus::Failed);
    let error = world.job().error.as_ref().unwrap();
    assert_eq!(error.code, "engine_error");
    assert!(
        error.message.contains("mixing the sound"),
        "{}",
        error.message
    );
}

#[test]
fn at_level_0_a_node_that_held_two_tasks_of_a_doomed_job_restarts() {
    let mut world = World::planned();
    // As if it had never been raised: rounds still work, registrations count.
    for round in 0..3u128 {
        for kind in [TaskKind::Audio, TaskKind::Segment(0), TaskKind::Segment(1)] {
            let incarnation = world.state.nodes[&NODE].incarnation;
            world
                .try_grant(Grant {
                    incarnation,
                    ..grant(kind)
                })
                .unwrap();
        }
        let level = std::mem::take(&mut world.state.level);
        world.apply(Command::RegisterNode(node(NODE, round + 2)));
        world.state.level = level;
    }
    assert_eq!(world.job().status, JobStatus::Failed);
}

#[test]
fn the_history_of_a_task_is_short() {
    let kind = TaskKind::Segment(0);
    let mut world = World::planned();
    for _ in 0..20 {
        let granted = world.grant(kind).unwrap();
        world.release(&granted, HANDED_BACK);
    }
    let task = world.task(kind);
    assert_eq!(task.history.len(), crate::state::HISTORY_LEN);
    assert_eq!(task.attempts, 20);
    assert_eq!(task.history.last().unwrap().0.number, 20);
}

#[test]
fn a_store_that_was_away_counted_before_level_4() {
    let mut world = World::of_level(Level(3));
    world.apply(Command::SubmitJob(submission(JOB)));
    let failure = || Failure {
        code: "storage_unavailable".to_owned(),
        message: String::new(),
        path: Some("store".to_owned()),
        permanent: false,
    };
    for _ in 0..3 {
        let granted = world.grant(TaskKind::Prepare).unwrap();
        world.report(&granted, Err(failure())).unwrap();
    }
    assert_eq!(world.job().status, JobStatus::Failed);
}

#[test]
fn a_store_that_is_full_or_away_counts_against_no_render() {
    let kind = TaskKind::Segment(0);
    let mut world = World::planned();
    let of_store = |path: &str| Failure {
        code: "storage_unavailable".to_owned(),
        message: String::new(),
        path: Some(path.to_owned()),
        permanent: false,
    };
    for number in 0..10 {
        let path = ["storage", "store"][number % 2];
        let granted = world.grant(kind).unwrap();
        let mut failed = report(&granted, Err(of_store(path)));
        failed.retry_after_millis = 500;
        world.try_report(failed).unwrap();
        let task = world.task(kind);
        assert_eq!(task.failures, 0);
        assert!(!task.is_grantable(RanTime(world.time + 499)));
        world.time += 500;
    }
    assert_eq!(world.job().status, JobStatus::Processing);
}
