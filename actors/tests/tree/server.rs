//! What goes wrong in the server itself: its parts panic, or its store does not answer.

use actors::testkit::{StoreFault, node};
use cluster::command::Command;
use cluster::model::{Boot, Digest, Failure, Fingerprint, JobStatus, Registration, TaskKind};

use crate::support::{Tree, short_stall};

#[tokio::test(flavor = "multi_thread")]
async fn a_job_whose_actors_keep_panicking_fails_alone() {
    let tree = Tree::with_timings(2, 1, 5, short_stall()).await;
    tree.host.trick(TaskKind::Segment(0), "hang");
    let job = tree.submit(1);
    tree.until("it is bound to the way its node renders", |tree| {
        tree.job(job).fingerprint.is_some()
    })
    .await;
    // The node now renders otherwise, so the job's actor proposes to plan it anew, and panics.
    tree.coordinator.panic_at_replans();
    let mut info = node(1, 1, 2);
    info.fingerprint = Fingerprint(Digest([2; 32]));
    let boot = Boot(1);
    let registration = Registration { info, boot };
    tree.coordinator.apply(Command::Register(registration));
    let other = tree.submit(2);
    assert_eq!(tree.ended(other).await.status, JobStatus::Completed);
    let ended = tree.ended(job).await;
    assert_eq!(ended.status, JobStatus::Failed);
    let error = ended.error.as_ref().unwrap();
    assert_eq!(error.code, "engine_error");
    assert!(
        error.message.starts_with("internal error: the job actor"),
        "{error:?}"
    );
    tree.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_output_is_made_again_if_storing_it_panics() {
    let tree = Tree::start(1, 2, 5, false).await;
    tree.host.spoil(TaskKind::Segment(1), StoreFault::Panic);
    let job = tree.submit(1);
    assert_eq!(tree.ended(job).await.status, JobStatus::Completed);
    tree.stop().await;
}

/// The first failure that was reported.
fn failure(tree: &Tree) -> Option<Failure> {
    tree.coordinator.log().into_iter().find_map(|command| {
        let (Command::Round(round) | Command::MeteredRound(round, _)) = command else {
            return None;
        };
        round.reports.into_iter().find_map(|one| one.result.err())
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn an_output_that_is_not_stored_in_time_counts_against_nobody() {
    let tree = Tree::start(1, 1, 5, false).await;
    // The retries hang too: an ended job forgets its attempts.
    for _ in 0..100 {
        tree.host.spoil(TaskKind::Segment(0), StoreFault::Hang);
    }
    let job = tree.submit(1);
    tree.until("that is reported", |tree| failure(tree).is_some())
        .await;
    let failure = failure(&tree).unwrap();
    assert!(failure.is_of_store(), "{failure:?}");
    assert_eq!(tree.job(job).tasks[&TaskKind::Segment(0)].failures, 0);
    tree.stop().await;
}
