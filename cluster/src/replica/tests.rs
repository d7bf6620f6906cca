//! Replicas of coordinators in this process, linked by function calls.

use tokio::time::timeout;

use super::*;
use crate::coordinator::SystemClock;
use crate::coordinator::test_link::{TestLink, clock_tolerance, submit};
use crate::model::JobId;

const LIMIT: Duration = Duration::from_secs(30);

async fn replica(link: &TestLink, peers: &[&str]) -> ReadReplica {
    let options = ReplicaOptions {
        link: Arc::new(link.clone()),
        peers: peers.iter().map(|peer| (*peer).to_owned()).collect(),
        clock: Arc::new(SystemClock),
    };
    timeout(LIMIT, ReadReplica::open(options))
        .await
        .unwrap()
        .unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_has_what_was_committed_and_hands_commands_to_the_leader() {
    let (link, place) = (TestLink::default(), tempfile::tempdir().unwrap());
    let coordinator = link.open(place.path(), "a:1", &[]).await.unwrap();
    for job in 1..=100 {
        coordinator.propose(submit(job)).await.unwrap();
    }
    let replica = replica(&link, &["b:1", "a:1"]).await;
    assert_eq!(replica.cluster_id(), coordinator.identity().cluster_id);
    // The coordinator may go on meanwhile.
    let (known, own) = (replica.raft_status(), coordinator.raft_status());
    assert_eq!((known.leader_id, known.voters), (own.leader_id, own.voters));
    assert_eq!(replica.leader().as_deref(), Some("a:1"));
    replica.catch_up().await.unwrap();
    assert_eq!(replica.state().jobs, coordinator.state().jobs);

    // What is proposed here is here when it is answered; what is proposed there, after a barrier.
    let outcome = replica.propose(submit(101)).await;
    assert_eq!(outcome, Ok(Outcome::Submitted(JobId(101))));
    assert!(replica.state().jobs.contains_key(&JobId(101)));
    coordinator.propose(submit(102)).await.unwrap();
    replica.catch_up().await.unwrap();
    assert!(replica.state().jobs.contains_key(&JobId(102)));
    let (now, _) = replica.times();
    let (leaders, _) = coordinator.times();
    assert!(leaders.millis_since(now).max(now.millis_since(leaders)) < clock_tolerance());

    // Without the coordinator nothing is answered as if it were current, and once it is back the
    // replica goes on from where it was.
    coordinator.shutdown().await;
    let refused = timeout(LIMIT, replica.catch_up()).await;
    assert!(refused.unwrap().is_err());
    let refused = timeout(LIMIT, replica.propose(submit(103))).await;
    assert_eq!(refused.unwrap(), Err(ProposeError::NoLeader));
    assert_eq!(replica.state().jobs.len(), 102, "what it has can be shown");
    let coordinator = link.open(place.path(), "a:1", &[]).await.unwrap();
    coordinator.propose(submit(104)).await.unwrap();
    let caught_up = async {
        while replica.catch_up().await.is_err() {
            sleep(PAUSE).await;
        }
    };
    timeout(LIMIT, caught_up).await.unwrap();
    assert_eq!(replica.state().jobs, coordinator.state().jobs);
    replica.shutdown();
    coordinator.shutdown().await;
}
