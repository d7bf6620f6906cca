//! What level 26 changes: the order of deliveries to one key, and the retention of undelivered outputs.

use super::world::*;
use crate::command::{
    Adoption, Command, ErasureStep, Grant, KeyedRender, Outcome, RecordId, Rejection, Retention,
};
use crate::model::*;
use crate::state::delivery_order::DeliveryOrder;

const OLD: JobId = JobId(9);
const NEW: JobId = JobId(2);
const KEY: Digest = Digest([3; 32]);

fn render(job: JobId, workspace: &str) -> NewRender {
    NewRender {
        admission: Admission {
            submission: Submission {
                workspace: workspace.to_owned(),
                ..submission(job)
            },
            assets: Vec::new(),
            webhook_url: None,
            has_destination: true,
        },
        has_remote_sources: false,
    }
}

fn keyed(new: NewRender, original: Option<JobId>) -> Command {
    Command::AdmitKeyed(Box::new(KeyedRender {
        new,
        origin: None,
        renders: [].into(),
        key: KEY,
        original,
    }))
}

/// With [`OLD`] of `acme` and then [`NEW`] of `other`, for one key and in one millisecond.
fn two_renders() -> World {
    let mut world = World::new();
    world.apply(keyed(render(OLD, "acme"), None));
    world.apply(keyed(render(NEW, "other"), None));
    world
}

fn complete(world: &mut World, job: JobId) {
    for (kind, made) in [
        (TaskKind::Prepare, plan(1, false)),
        (TaskKind::Segment(0), output(TaskKind::Segment(0))),
        (TaskKind::Join, output(TaskKind::Join)),
    ] {
        let granted = world.try_grant(Grant { job, ..grant(kind) }).unwrap();
        world.report(&granted, Ok(made)).unwrap();
    }
}

fn deliver(world: &mut World, render: JobId, result: Result<TaskOutput, Failure>) {
    let is_delivery = |kind| kind == JobKind::Deliver(render);
    world.do_transfer(is_delivery, TaskKind::Deliver, result);
}

fn running(world: &World) -> Vec<JobKind> {
    let transfers = world.state.jobs.values().filter(|job| job.is_transfer());
    transfers.map(|job| job.kind).collect()
}

fn redeliver(world: &mut World, job: JobId) {
    let workspace = "acme".to_owned();
    let outcome = world.apply(Command::Redeliver { job, workspace });
    assert_eq!(outcome, Outcome::Accepted);
}

/// Lets a second pass, and expires the records that are older than `age`.
fn expire(world: &mut World, age: u64) {
    world.time += 1_000;
    world.apply(Command::Retain(Retention {
        jobs: age,
        ..Retention::NONE
    }));
}

#[test]
fn an_older_delivery_waits_and_writes_only_if_the_later_one_fails() {
    for (result, next, superseded_by) in [
        (Ok(TaskOutput::Delivered), vec![], Some(NEW)),
        (Err(failure(true)), vec![JobKind::Deliver(OLD)], None),
    ] {
        let mut world = two_renders();
        complete(&mut world, NEW);
        complete(&mut world, OLD);
        assert_eq!(running(&world), [JobKind::Deliver(NEW)]);
        deliver(&mut world, NEW, result);
        assert_eq!(running(&world), next);
        assert_eq!(world.state.superseded_by(OLD), superseded_by);
    }
}

#[test]
fn a_key_outlives_its_renders_record_until_no_older_request_is_left() {
    let mut world = two_renders();
    complete(&mut world, NEW);
    deliver(&mut world, NEW, Ok(TaskOutput::Delivered));
    expire(&mut world, 0);
    assert!(!world.state.jobs.contains_key(&NEW));
    world.apply(Command::CancelJob {
        job: OLD,
        workspace: "acme".to_owned(),
    });
    let retry = JobId(20);
    world.apply(keyed(render(retry, "acme"), Some(OLD)));
    expire(&mut world, 0);
    let too_late = world.apply(keyed(render(JobId(21), "acme"), Some(OLD)));
    assert_eq!(too_late, Outcome::Rejected(Rejection::UnknownJob));
    complete(&mut world, retry);
    assert_eq!(running(&world), []);
    assert_eq!(world.state.superseded_by(retry), Some(NEW));
    expire(&mut world, 0);
    assert_eq!(world.state.order, DeliveryOrder::default());
}

#[test]
fn a_record_does_not_expire_while_its_delivery_holds_the_key() {
    let mut world = two_renders();
    complete(&mut world, OLD);
    expire(&mut world, 0);
    complete(&mut world, NEW);
    deliver(&mut world, OLD, Ok(TaskOutput::Delivered));
    assert_eq!(running(&world), [JobKind::Deliver(NEW)]);
}

#[test]
fn a_waiting_delivery_of_an_erased_workspace_never_starts() {
    for is_forgotten in [false, true] {
        let mut world = two_renders();
        complete(&mut world, NEW);
        complete(&mut world, OLD);
        let workspace = || "acme".to_owned();
        world.apply(Command::UpdateWorkspace {
            workspace: workspace(),
            change: WorkspaceChange {
                suspended: Some(true),
                ..WorkspaceChange::default()
            },
        });
        world.apply(Command::EraseWorkspace {
            workspace: workspace(),
        });
        if is_forgotten {
            world.apply(Command::ContinueErasure {
                workspace: workspace(),
                step: ErasureStep::Forget(vec![RecordId::Job(OLD)]),
            });
        }
        deliver(&mut world, NEW, Err(failure(true)));
        assert_eq!(running(&world), []);
        assert_eq!(world.state.jobs.contains_key(&OLD), !is_forgotten);
    }
}

#[test]
fn the_retention_of_an_adopted_output_starts_with_its_delivery_unless_it_has_expired() {
    for is_expired in [false, true] {
        let mut world = World::of_level(Level::READERS);
        world.apply(Command::AdmitRender(render(OLD, "acme")));
        complete(&mut world, OLD);
        deliver(&mut world, OLD, Err(failure(true)));
        let finished = world.state.now;
        let is_counted = |world: &World, before: u64| {
            let request = submission(OLD).request.size;
            world.state.stored_bytes("acme", LogTime(before)) > request
        };
        assert!(!is_counted(&world, 5_000));
        assert_eq!(world.state.unadopted().count(), 0);

        world.apply(Command::RaiseLevel(Level::DELIVERY_ORDER));
        assert_eq!(Vec::from_iter(world.state.unadopted()), [OLD]);
        // Only the first counts.
        for is_expired in [is_expired, !is_expired] {
            world.apply(Command::AdoptRenders(vec![Adoption {
                render: OLD,
                key: Some(KEY),
                is_expired,
            }]));
        }
        assert_eq!(world.state.unadopted().count(), 0);
        assert_eq!(is_counted(&world, 5_000), !is_expired);

        world.time = 9_000;
        redeliver(&mut world, OLD);
        deliver(&mut world, OLD, Ok(TaskOutput::Delivered));
        let start = if is_expired { finished } else { LogTime(9_000) };
        let outputs = world.state.outputs_within(LogTime(0)..LogTime(u64::MAX));
        assert_eq!(outputs, [(start, OLD)]);
        assert!(is_counted(&world, start.0) && !is_counted(&world, start.0 + 1));
    }
}
