//! Markers, takeovers and the fence, against a directory.

mod copies;
mod future_dates;
mod missing;
mod rollbacks;

use std::time::SystemTime;

use super::takeover::{is_running, succession, take_over};
use super::*;
use crate::roles::coordinator;
use crate::store::LocalStore;

fn store(directory: &tempfile::TempDir) -> Arc<dyn ObjectStore> {
    Arc::new(LocalStore::open(directory.path().join("objects")).unwrap())
}

fn ownership(store: &Arc<dyn ObjectStore>, cluster: &str) -> Ownership {
    // As on a bucket, which has no mount to check.
    let mut settings = Settings::default();
    settings.storage.url = "s3://bucket".to_owned();
    Ownership::new(Arc::clone(store), cluster, &settings, None)
}

fn key(name: &str) -> ObjectKey {
    ObjectKey(name.to_owned())
}

/// Writes a marker that is `age` old.
async fn put_aged(directory: &tempfile::TempDir, key: ObjectKey, content: &'static str, age: u64) {
    let path = directory.path().join("objects").join(&key.0);
    store(directory).put(key, content.into()).await.unwrap();
    let file = std::fs::File::options().write(true).open(path).unwrap();
    let time = SystemTime::now() - Duration::from_secs(age);
    file.set_modified(time).unwrap();
}

/// A sole coordinator on the store in `directory`.
struct Server {
    coordinator: Coordinator,
    settings: Settings,
    ownership: Ownership,
}

impl Server {
    async fn open(directory: &tempfile::TempDir, name: &str) -> Self {
        let mut settings = Settings {
            data_dir: directory.path().join(name),
            ..Settings::default()
        };
        settings.storage.url = format!("file://{}/objects", directory.path().display());
        let opened = coordinator::open_alone(&settings, &settings.data_dir).await;
        let coordinator = opened.unwrap();
        coordinator::wait_for_cluster(&coordinator).await.unwrap();
        let log = ClusterLog::Member(coordinator.clone());
        let id = &coordinator.identity().cluster_id;
        Self {
            ownership: Ownership::new(store(directory), id, &settings, Some(&log)),
            coordinator,
            settings,
        }
    }

    fn id(&self) -> &str {
        &self.coordinator.identity().cluster_id
    }

    async fn claim(&self) -> anyhow::Result<()> {
        Box::pin(self.ownership.claim(&self.coordinator, &self.settings)).await
    }

    async fn round(&self) {
        Box::pin(self.ownership.round()).await.unwrap();
    }

    async fn hold(&self) -> Option<Hold> {
        self.ownership.hold(Duration::from_secs(600)).await
    }

    async fn shutdown(&self) {
        self.coordinator.shutdown().await;
    }
}

#[tokio::test]
async fn a_store_belongs_to_one_cluster() {
    let directory = tempfile::tempdir().unwrap();
    let store = store(&directory);
    let one = Server::open(&directory, "one").await;
    let other = Server::open(&directory, "other").await;
    for _ in 0..2 {
        one.claim().await.unwrap();
    }
    let refused = other.claim().await.unwrap_err().to_string();
    assert!(
        refused.contains("another cluster") && refused.contains("cluster restore"),
        "{refused}"
    );
    take_over(&*store, one.id(), other.id()).await.unwrap();
    // An older release marks the store again when it returns.
    storage::mark(&*store, one.id()).await.unwrap();
    other.claim().await.unwrap();
    let refused = one.claim().await.unwrap_err().to_string();
    assert!(
        refused.contains(&format!("taken over by cluster {}", other.id())),
        "{refused}"
    );
    one.shutdown().await;
    other.shutdown().await;
}

#[tokio::test]
async fn an_older_copy_of_the_data_directory_restarts_the_hold() {
    let directory = tempfile::tempdir().unwrap();
    for (applied, is_held) in [("1", false), ("1000", true)] {
        let server = Server::open(&directory, "data").await;
        put_aged(&directory, keys::cluster(server.id()), "marker", 3600).await;
        put_aged(&directory, keys::heartbeat(server.id()), applied, 20).await;
        server.claim().await.unwrap();
        assert_eq!(server.hold().await.is_some(), is_held, "{applied}");
        server.shutdown().await;
    }
}

/// The keys are literal, because they are stored formats.
#[tokio::test]
async fn only_proof_of_another_owner_stops_deletions_for_good() {
    // An object in the store, whether a file is deleted beside it, and whether the store is lost.
    for (object, is_deleted, is_lost) in [
        ("markers/cluster-A", true, false),
        ("markers/time", true, false),
        ("markers/takeover-v1-B", true, false),
        ("markers/takeover-v1-A", false, true),
        ("markers/cluster-B", false, true),
        // The check fails, because the markers' directory is a file.
        ("markers", false, false),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let store = store(&directory);
        let files = ["jobs/a/1", "jobs/b/1", "jobs/c/1", "jobs/d/1"].map(key);
        for key in files.iter().cloned().chain([key(object)]) {
            store.put(key, "C".into()).await.unwrap();
        }
        let ownership = ownership(&store, "A");
        let fenced = ownership.fenced();
        let results = [
            fenced.delete(&files[0]).await,
            fenced.delete_all(&files[1..2]).await,
            fenced.delete_prefix("jobs/c/").await,
            fail_fast(&*fenced).delete(&files[3]).await,
        ];
        assert_eq!(
            results.map(|result| result.is_ok()),
            [is_deleted; 4],
            "{object}"
        );
        assert_eq!(
            store.list(keys::JOBS).await.unwrap().is_empty(),
            is_deleted,
            "{object}"
        );
        assert_eq!(ownership.0.lost.borrow().is_some(), is_lost, "{object}");
    }
}

#[tokio::test]
async fn restores_of_any_backup_form_one_line() {
    let directory = tempfile::tempdir().unwrap();
    let store = store(&directory);
    for (backup, new) in [("A", "B"), ("A", "C"), ("B", "D")] {
        take_over(&*store, backup, new).await.unwrap();
        // A deleted marker changes nothing.
        store.delete(&keys::cluster(new)).await.unwrap();
    }
    assert_eq!(
        succession(&*store, "A").await.unwrap(),
        ["A", "B", "C", "D"]
    );
    assert_eq!(succession(&*store, "C").await.unwrap(), ["C", "D"]);
}

#[tokio::test(start_paused = true)]
async fn a_store_is_watched_until_its_last_writer_would_have_written_again() {
    // The ages of the heartbeat and of the clock marker, when the leader writes next, and whether that is seen.
    for (heartbeat, clock_marker, next_write, is_seen) in [
        (Some(1), 40, 5, true),
        (Some(1), 40, 20, false),
        (Some(20), 40, 1, false),
        (None, 10, 60, true),
        (Some(600), 10, 60, true),
        (None, 100, 1, false),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let store = store(&directory);
        put_aged(&directory, keys::marker(), "", clock_marker).await;
        if let Some(age) = heartbeat {
            put_aged(&directory, keys::heartbeat("A"), "1", age).await;
        }
        let leader = async {
            tokio::time::sleep(Duration::from_secs(next_write)).await;
            store.touch(&keys::marker()).await.unwrap();
        };
        let (seen, ()) = tokio::join!(is_running(&*store), leader);
        assert_eq!(
            seen.unwrap(),
            is_seen,
            "{heartbeat:?} {clock_marker} {next_write}"
        );
    }
}
