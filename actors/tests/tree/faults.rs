//! What workers do to us, and what we do to workers.

use std::process::Command as Process;

use actors::ports::Coordinator as _;
use actors::testkit::{FakeCoordinator, FakeHost, new_import};
use cluster::command::Command;
use cluster::model::{JobStatus, TaskKind};

use crate::support::{Tree, short_stall, timings};

/// How often each segment was given to a child.
fn tries(tree: &Tree) -> [usize; 4] {
    let staged = tree.host.staged();
    [0, 1, 2, 3].map(|index| {
        staged
            .iter()
            .flatten()
            .filter(|(kind, _)| *kind == TaskKind::Segment(index))
            .count()
    })
}

/// The failure reported of a task. From the log: an ended job forgets its attempts.
fn failure(tree: &Tree, kind: TaskKind) -> Option<String> {
    tree.coordinator
        .log()
        .into_iter()
        .find_map(|command| match command {
            Command::Round(round) | Command::MeteredRound(round, _) => round
                .reports
                .into_iter()
                .find(|report| report.task.kind == kind && report.result.is_err())
                .and_then(|report| report.result.err())
                .map(|failure| failure.message),
            _ => None,
        })
}

#[tokio::test(flavor = "multi_thread")]
async fn a_worker_killed_mid_segment_has_only_that_segment_rendered_again() {
    let tree = Tree::start(1, 4, 100, false).await;
    // The segment cannot end before the signal arrives.
    tree.host.trick(TaskKind::Segment(1), "hang");
    let job = tree.submit(1);
    tree.until("the second segment is being rendered", |tree| {
        tree.committed(job) == 1
    })
    .await;
    let pid = tree.worker_pids().await[0];
    assert!(
        Process::new("kill")
            .args(["-9", &pid.to_string()])
            .status()
            .unwrap()
            .success()
    );
    let message = |tree: &Tree| failure(tree, TaskKind::Segment(1));
    tree.until("the failure is recorded", |tree| message(tree).is_some())
        .await;
    let reason = message(&tree).unwrap();
    assert!(reason.starts_with("worker exited: signal 9"), "{reason}");
    assert!(reason.contains("render.worker_memory"), "{reason}");
    assert_eq!(tree.ended(job).await.status, JobStatus::Completed);
    let mut published = tree.host.published();
    published.retain(|kind| matches!(kind, TaskKind::Segment(_)));
    published.sort_unstable();
    assert_eq!(
        published,
        [0, 1, 2, 3].map(TaskKind::Segment),
        "each is made once"
    );
    assert_eq!(
        tries(&tree)[0],
        1,
        "what was committed is not rendered again"
    );
    tree.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_worker_that_dies_or_stalls_is_replaced_and_the_job_completes() {
    let cases = [
        ("die", "worker exited: signal 6", timings()),
        ("hang", "worker stalled for 2 s", short_stall()),
    ];
    for (trick, want, timings) in cases {
        // With a second slot, the segment could be taken over before its trick has an effect.
        let tree = Tree::with_timings(1, 4, 10, timings).await;
        tree.host.trick(TaskKind::Segment(2), trick);
        let job = tree.submit(1);
        let message = |tree: &Tree| failure(tree, TaskKind::Segment(2));
        tree.until("the failure is recorded", |tree| message(tree).is_some())
            .await;
        assert_eq!(message(&tree).as_deref(), Some(want), "{trick}");
        assert_eq!(
            tree.ended(job).await.status,
            JobStatus::Completed,
            "{trick}"
        );
        tree.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_worker_that_reports_an_engine_error_gets_no_further_task() {
    use TaskKind::{Audio, Ingest, Join, Prepare, Segment};
    let tree = Tree::start(1, 1, 3, true).await;
    let kinds = [Prepare, Segment(0), Audio, Join, Ingest];
    for kind in kinds {
        tree.host.trick(kind, "leak");
    }
    let ended = tree.ended(tree.submit(1)).await;
    assert_eq!(ended.status, JobStatus::Completed, "{:?}", ended.error);
    let import = new_import(2, "w");
    let asset = import.asset;
    tree.coordinator.apply(Command::CreateAsset(import));
    tree.until("the import is probed", |tree| {
        tree.coordinator.state().assets[&asset].ingested.is_some()
    })
    .await;
    for kind in kinds {
        let reason = failure(&tree, kind).unwrap();
        let expected = "the encoder failed; worker reached its memory limit";
        assert!(reason.starts_with(expected), "{kind:?}: {reason}");
    }
    tree.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_permanent_failure_of_the_child_fails_the_job_with_its_code() {
    let tree = Tree::start(2, 4, 10, false).await;
    tree.host.trick(TaskKind::Segment(1), "fail");
    let job = tree.submit(1);
    let ended = tree.ended(job).await;
    assert_eq!(ended.status, JobStatus::Failed);
    assert_eq!(ended.error.as_ref().unwrap().code, "invalid_source");
    tree.until("everything else is stopped", |tree| {
        tree.host.scratch() == 0
    })
    .await;
    tree.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cancelled_job_leaves_no_work_and_no_scratch() {
    // A segment would take over an hour, so only the cancellation can free a slot.
    let tree = Tree::start(2, 4, 1_000_000, false).await;
    let job = tree.submit(1);
    tree.until("two runs are held", |tree| {
        tree.handle.nodes().iter().any(|node| node.attempts == 4)
    })
    .await;
    tree.coordinator.apply(Command::CancelJob {
        job,
        workspace: "w".to_owned(),
    });
    tree.until("scratch is gone", |tree| tree.host.scratch() == 0)
        .await;
    tree.until("every slot has an idle worker", Tree::is_all_free)
        .await;
    tree.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_slot_takes_the_tail_of_the_longest_run() {
    let tree = Tree::start(2, 4, 60, false).await;
    tree.host.trick(TaskKind::Segment(0), "slow");
    tree.until("both slots are free", Tree::is_all_free).await;
    let job = tree.submit(1);
    let ended = tree.ended(job).await;
    assert_eq!(ended.status, JobStatus::Completed);
    let stolen = tree
        .host
        .staged()
        .contains(&vec![(TaskKind::Segment(1), 2)]);
    assert!(
        stolen,
        "segment 1 waited behind a slow one: {:?}",
        tree.host.staged()
    );
    assert_eq!(tree.host.published().len(), 6, "nothing was made twice");
    tree.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn workers_that_do_not_come_up_are_started_again_and_offer_no_slots() {
    for argument in ["crash", "version"] {
        let host = FakeHost::new(1, 1, false);
        let tree = Tree::with(FakeCoordinator::new(), host, 1, 1, argument).await;
        tree.until_tree("the worker was restarted twice", |root| {
            let node = root.children.iter().find(|child| child.kind == "NodeActor");
            node.is_some_and(|node| node.children[0].restarts >= 2)
        })
        .await;
        assert_eq!(tree.handle.nodes()[0].slots_free, 0, "{argument}");
        tree.stop().await;
    }
}
