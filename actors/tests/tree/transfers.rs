//! Transfers that never end do not delay other jobs, and a delivery does not outlive its lease.

use std::time::Duration;

use cluster::command::{Command, Outcome};
use cluster::model::{Admission, AssetId, JobId, JobStatus, NewRender, TaskKind};

use actors::Timings;
use actors::ports::{Coordinator as _, Leadership};
use actors::testkit::{SILENT_RECEIVER, new_import, submission};

use crate::support::{PATIENCE, Tree, timings};

fn fetched_render(tree: &Tree, id: u128, workspace: &str) -> JobId {
    let job = JobId(id);
    let mut submission = submission(job);
    submission.workspace = workspace.to_owned();
    let outcome = tree.coordinator.apply(Command::AdmitRender(NewRender {
        admission: Admission {
            submission,
            assets: Vec::new(),
            webhook_url: None,
            has_destination: false,
        },
        has_remote_sources: true,
    }));
    assert_eq!(outcome, Outcome::Submitted(job));
    job
}

/// Begins an import; its job has the import's number.
fn import(tree: &Tree, ulid: u128, workspace: &str) -> AssetId {
    let new = new_import(ulid, workspace);
    let asset = new.asset;
    tree.coordinator.apply(Command::CreateAsset(new));
    asset
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_sources_hold_up_no_slot_and_no_other_workspace() {
    let tree = Tree::start(1, 2, 5, false).await;
    tree.until("the slot is free", Tree::is_all_free).await;
    for id in [1, 2, 3] {
        tree.host.hang(JobId(id));
    }
    let slow = fetched_render(&tree, 1, "slow");
    import(&tree, 2, "slow");
    import(&tree, 3, "slow");
    // Of the node's room for four, half is the most that one workspace has.
    tree.until("its share goes on", |tree| tree.host.transferring() == 2)
        .await;
    tree.until("the render has begun", |tree| {
        tree.job(slow).status == JobStatus::Processing
    })
    .await;
    let asset = import(&tree, 4, "other");
    let render = fetched_render(&tree, 5, "other");
    assert_eq!(tree.ended(render).await.status, JobStatus::Completed);
    tree.until("the other's import is ready", |tree| {
        tree.coordinator.state().assets[&asset].ingested.is_some()
    })
    .await;
    assert_eq!(
        tree.ended(tree.submit(6)).await.status,
        JobStatus::Completed
    );
    assert_eq!(tree.host.transferring(), 2, "the slow ones go on");

    // A cancelled one ends at once.
    tree.coordinator.apply(Command::CancelJob {
        job: slow,
        workspace: "slow".to_owned(),
    });
    tree.until("the next has its place", |tree| {
        let state = tree.coordinator.state();
        let import = state.jobs.get(&JobId(3));
        import.is_some_and(|job| !job.tasks[&TaskKind::Ingest].live.is_empty())
    })
    .await;
    tree.handle.drain(Duration::from_millis(50)).await;
    tree.until("nothing goes on", |tree| tree.host.transferring() == 0)
        .await;
    tree.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn imports_that_wait_have_no_job_actor() {
    let tree = Tree::start(1, 1, 5, false).await;
    for id in 1..=30 {
        tree.host.hang(JobId(id));
        import(&tree, id, "many");
    }
    tree.until("their share goes on", |tree| tree.host.transferring() == 2)
        .await;
    // A job that was submitted later has begun and ended: the supervisor has seen the imports.
    let later = tree.submit(99);
    assert_eq!(tree.ended(later).await.status, JobStatus::Completed);
    tree.until_tree("only what has begun has an actor", |root| {
        let jobs = root.children.iter().find(|one| one.kind == "JobSupervisor");
        jobs.is_some_and(|jobs| jobs.state["jobs"] == "2")
    })
    .await;
    tree.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn silent_receivers_and_slow_sources_do_not_delay_a_drain() {
    let tree = Tree::start(1, 1, 5, false).await;
    tree.host.hang(JobId(1));
    import(&tree, 1, "slow");
    let new = NewRender {
        admission: Admission {
            submission: submission(JobId(2)),
            assets: Vec::new(),
            webhook_url: Some(SILENT_RECEIVER.to_owned()),
            has_destination: false,
        },
        has_remote_sources: false,
    };
    tree.coordinator.apply(Command::AdmitRender(new));
    tree.ended(JobId(2)).await;
    tree.until("the import is on its way", |tree| {
        tree.host.transferring() == 1
    })
    .await;
    tree.until_tree("an event is being sent", |root| {
        let mut queue = root
            .children
            .iter()
            .filter(|one| one.kind == "WebhookQueueActor");
        queue.any(|queue| queue.state["sending"] != "0")
    })
    .await;
    let drain = tree.handle.drain(Duration::from_secs(3600));
    let drained = tokio::time::timeout(PATIENCE, drain).await;
    drained.expect("the drain does not wait for its grace period");
    assert_eq!(tree.host.transferring(), 0);
    let import = tree.job(JobId(1));
    let ingest = &import.tasks[&TaskKind::Ingest];
    assert_eq!(
        (ingest.live.len(), ingest.failures, ingest.losses),
        (0, 0, 0)
    );
    tree.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_stops_while_no_leader_renews_its_lease() {
    let timings = Timings {
        lease: Duration::from_secs(3),
        ..timings()
    };
    let tree = Tree::with_timings(1, 1, 5, timings).await;
    let delivery = JobId(1 ^ (1 << 79));
    tree.host.hang(delivery);
    tree.coordinator.apply(Command::Admit(Admission {
        submission: submission(JobId(1)),
        assets: Vec::new(),
        webhook_url: None,
        has_destination: true,
    }));
    let is_writing = |tree: &Tree| tree.host.transferring() == 1;
    tree.until("it writes", is_writing).await;
    tree.coordinator.set_leadership(Leadership::Other);
    tree.until("it has stopped", |tree| !is_writing(tree)).await;
    let leader = Leadership::Leader { term: 2 };
    tree.coordinator.set_leadership(leader);
    tree.until("it writes again", is_writing).await;
    assert_eq!(tree.job(delivery).tasks[&TaskKind::Deliver].failures, 0);
    tree.stop().await;
}
