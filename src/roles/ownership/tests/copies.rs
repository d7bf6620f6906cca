//! Clones, snapshots and moves of a data directory.

use cluster::command::Command;
use cluster::model::{LogIndex, NodeId};

use super::super::heartbeat::Beat;
use super::*;

/// A server whose hold has ended, and a copy of its data directory named `copy`.
pub(super) async fn production(directory: &tempfile::TempDir) -> Server {
    Server::open(directory, "data").await.shutdown().await;
    let mut copy = std::process::Command::new("cp");
    assert!(
        copy.args(["-a", "data", "copy"])
            .current_dir(directory)
            .status()
            .unwrap()
            .success()
    );
    let server = Server::open(directory, "data").await;
    put_aged(directory, keys::cluster(server.id()), "marker", 3600).await;
    server.claim().await.unwrap();
    server.round().await;
    server
}

pub(super) fn age_heartbeat(directory: &tempfile::TempDir) {
    for marker in directory.path().join("objects/markers").read_dir().unwrap() {
        let file = std::fs::File::open(marker.unwrap().path()).unwrap();
        let modified = file.metadata().unwrap().modified().unwrap();
        file.set_modified(modified - Duration::from_secs(20))
            .unwrap();
    }
}

/// Starts `server`, and repeats `write` meanwhile.
pub(super) async fn claim_beside(server: &Server, write: impl AsyncFn()) -> anyhow::Result<()> {
    let writes = async {
        loop {
            tokio::time::sleep(Duration::from_millis(100)).await;
            write().await;
        }
    };
    tokio::select! {
        claimed = server.claim() => claimed,
        never = writes => never,
    }
}

#[tokio::test]
async fn a_clone_stays_rejected_until_an_operator_acts() {
    let directory = tempfile::tempdir().unwrap();
    let original = production(&directory).await;
    let clone = Server::open(&directory, "copy").await;
    let error = claim_beside(&clone, async || original.round().await)
        .await
        .unwrap_err();
    assert!(
        error.to_string().contains("a copy of this data directory"),
        "{error}"
    );
    assert_eq!(original.hold().await, None);
    original.shutdown().await;
    age_heartbeat(&directory);
    clone.claim().await.unwrap_err();
    // Its commands record no act and no backup in the store.
    assert!(
        storage::connect_to_cluster(&clone.settings, clone.id())
            .await
            .is_err()
    );

    let mut elsewhere = clone.settings.clone();
    elsewhere.storage.url = "s3://staging".to_owned();
    duplicate::ensure_not_rejected(&elsewhere).unwrap();
    std::fs::remove_file(directory.path().join("copy/raft/duplicate-v1")).unwrap();
    clone.claim().await.unwrap();
    clone.shutdown().await;
}

#[tokio::test]
async fn an_upgraded_clone_sees_a_server_of_version_0_1_3() {
    let directory = tempfile::tempdir().unwrap();
    let clone = Server::open(&directory, "copy").await;
    let beat = async || put_aged(&directory, keys::heartbeat(clone.id()), "1", 0).await;
    put_aged(&directory, keys::cluster(clone.id()), "marker", 3600).await;
    beat().await;
    claim_beside(&clone, beat).await.unwrap_err();
    clone.shutdown().await;
}

#[tokio::test]
async fn a_restart_neither_watches_the_store_nor_holds_files() {
    let directory = tempfile::tempdir().unwrap();
    production(&directory).await.shutdown().await;
    let server = Server::open(&directory, "data").await;
    // A watch would see these.
    let write = async || put_aged(&directory, keys::marker(), "", 0).await;
    claim_beside(&server, write).await.unwrap();
    server.round().await;
    assert_eq!(server.hold().await, None);
    server.shutdown().await;
}

#[tokio::test]
async fn a_rollback_to_just_before_a_stop_restarts_the_hold() {
    let directory = tempfile::tempdir().unwrap();
    let original = production(&directory).await;
    original
        .coordinator
        .propose(Command::ExpireUploads)
        .await
        .unwrap();
    original.ownership.finish().await;
    original.shutdown().await;
    age_heartbeat(&directory);
    let older = Server::open(&directory, "copy").await;
    older.claim().await.unwrap();
    assert!(older.hold().await.is_some());
    older.shutdown().await;
}

#[tokio::test]
async fn a_resumed_snapshot_holds_the_files_that_it_missed() {
    // Also when the ring has turned exactly once.
    for missed_beats in [1, keys::ROTATED_KEYS] {
        let directory = tempfile::tempdir().unwrap();
        let resumed = production(&directory).await;
        age_heartbeat(&directory);
        let later = Server::open(&directory, "copy").await;
        later.claim().await.unwrap();
        for _ in 0..missed_beats {
            later.round().await;
        }
        let upload = key("sources/later");
        put_aged(&directory, upload.clone(), "", 1).await;
        put_aged(&directory, keys::cluster(later.id()), "marker", 3600).await;
        // Its log index overtakes the heartbeat's before it checks.
        for _ in 0..5 {
            resumed
                .coordinator
                .propose(Command::ExpireUploads)
                .await
                .unwrap();
        }
        resumed
            .ownership
            .fenced()
            .delete(&upload)
            .await
            .unwrap_err();
        resumed.round().await;
        assert_eq!(resumed.hold().await, Some(Hold::ALL));
        assert_eq!(later.hold().await, Some(Hold::ALL));
        later.shutdown().await;

        tokio::time::pause();
        tokio::time::advance(takeover::SILENCE).await;
        tokio::time::resume();
        let hold = resumed.hold().await.unwrap();
        assert_ne!(hold, Hold::ALL);
        assert!(hold.predates(&store(&directory).list(keys::SOURCES).await.unwrap()[0]));
        resumed.shutdown().await;
    }
}

/// The key and its content are literal, because they are stored formats.
#[tokio::test]
async fn beats_continue_after_a_previous_leader_and_rotate() {
    const LATE: &str = r#"{"version":2,"sequence":1,"applied":1,"time":0,"term":0,"node":7,"directory":"b:1:2","host":"b"}"#;
    let directory = tempfile::tempdir().unwrap();
    let server = production(&directory).await;
    let store = store(&directory);
    let index = key(&format!("markers/heartbeat-v1-{}", server.id()));
    put_aged(&directory, key(&format!("{index}.1")), LATE, 0).await;
    let newest = async || {
        Beat::newest(&*store, server.id(), None)
            .await
            .unwrap()
            .unwrap()
    };
    assert_eq!(newest().await.node, NodeId(7));
    server
        .coordinator
        .propose(Command::ExpireUploads)
        .await
        .unwrap();
    for _ in 0..20 {
        server.round().await;
    }
    assert_eq!(newest().await.sequence, 21);
    assert_eq!(server.hold().await, None);
    // The marker, the ring, and the index that version 0.1.3 reads.
    assert_eq!(store.list(keys::MARKERS).await.unwrap().len(), 18);
    let applied = read_number(&*store, &index).await.unwrap().map(LogIndex);
    assert_eq!(applied, Some(server.coordinator.state().applied));
    assert!(
        !Clusters::read(&*store)
            .await
            .unwrap()
            .has_other(server.id())
    );

    // A bucket that takes no more versions of the index stops no beat.
    store.delete(&index).await.unwrap();
    store
        .put(key(&format!("{index}/blocked")), "".into())
        .await
        .unwrap();
    for _ in 0..20 {
        server.round().await;
    }
    assert_eq!(newest().await.sequence, 41);
    server.shutdown().await;
}
