//! Deletions against a real store.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use cluster::command::Outcome;
use cluster::model::{Admission, AssetId, Epoch, JobId, NewRender, TaskKind, TaskOutput};

use super::super::sources::Lists;
use super::super::sources::tests::{source, take_in};
use super::super::tests::{Counted, Log, apply, done, new_asset, submission, world};
use super::*;
use crate::roles::coordinator::source_marks::SourceMarks;
use crate::store::fetch::{FetchLimits, Fetcher, Guard};
use crate::store::{LocalStore, ObjectStore};

const JOB: JobId = JobId(7);

fn janitor(state: State) -> (tempfile::TempDir, Sources) {
    let dir = tempfile::tempdir().unwrap();
    let store = Arc::new(LocalStore::open(dir.path().join("objects")).unwrap());
    let sources = janitor_of(state, store, dir.path());
    (dir, sources)
}

pub(super) fn janitor_of(state: State, store: Arc<dyn ObjectStore>, dir: &Path) -> Sources {
    let log = Arc::new(Log::new(state));
    let memory = dir.join("sources.json");
    let fetcher = Fetcher::new(
        store.clone(),
        Guard::new(true),
        FetchLimits::default(),
        &memory,
    );
    Sources {
        coordinator: log.clone(),
        store,
        fetcher: Arc::new(fetcher.unwrap()),
        barrier: Arc::new(Counted::new(log)),
        policy: super::super::tests::policy(None),
        most: u64::MAX,
        marks: SourceMarks::default(),
        lists: Lists::new(),
        eviction: Sweep::new("eviction"),
        deletions: Deletions::new(),
    }
}

/// Commits `command` and runs a round. Returns whether `key` exists, and the length of the queue.
async fn after(janitor: &mut Sources, command: Command, key: &ObjectKey) -> (bool, usize) {
    assert_eq!(
        janitor.coordinator.propose(command).await,
        Ok(Outcome::Accepted)
    );
    // Longer than a tick of the file system's clock.
    tokio::time::sleep(Duration::from_millis(20)).await;
    janitor.trim().await.unwrap();
    let exists = janitor.store.head(key).await.unwrap().is_some();
    (exists, janitor.coordinator.state().deletions.queued.len())
}

fn cancel() -> Command {
    Command::CancelJob {
        job: JOB,
        workspace: "w".into(),
    }
}

fn delete(kind: AssetKind) -> Command {
    Command::DeleteAsset {
        asset: AssetId { kind, ulid: 1 },
        workspace: "w".into(),
    }
}

#[tokio::test]
async fn a_source_is_deleted_once_no_asset_or_render_shares_it() {
    let mut state = world();
    take_in(&mut state, AssetKind::Upload, source(1));
    take_in(&mut state, AssetKind::Import, source(1));
    let admission = Admission {
        submission: submission(JOB, "w"),
        assets: Vec::new(),
        webhook_url: None,
        has_destination: false,
    };
    apply(
        &mut state,
        Command::AdmitRender(NewRender {
            admission,
            has_remote_sources: true,
        }),
    );
    let fetch = done(&mut state, JOB, TaskKind::Fetch, TaskOutput::Fetched);
    let (_dir, mut janitor) = janitor(state);
    janitor.lists.insert(JOB, (fetch, vec![source(1)]));
    let key = source(1).key;
    janitor.store.put(key.clone(), "x".into()).await.unwrap();
    for (command, expected) in [
        (delete(AssetKind::Upload), (true, 0)),
        (delete(AssetKind::Import), (true, 1)),
        (cancel(), (false, 0)),
    ] {
        assert_eq!(after(&mut janitor, command, &key).await, expected);
    }
}

#[tokio::test]
async fn a_source_stays_while_the_same_file_may_be_ingested_again() {
    let mut state = world();
    let kind = AssetKind::Upload;
    take_in(&mut state, kind, source(1));
    let (asset, arrival) = (AssetId { kind, ulid: 2 }, Arrival::Parts { size: 1 });
    apply(&mut state, Command::CreateAsset(new_asset(asset, "w")));
    apply(&mut state, Command::AssetArrived { asset, arrival });
    let (_dir, mut janitor) = janitor(state);
    let key = source(1).key;
    janitor.store.put(key.clone(), "x".into()).await.unwrap();
    assert_eq!(after(&mut janitor, delete(kind), &key).await, (true, 1));
    let abandon = Command::AbandonAsset {
        asset,
        workspace: "w".into(),
    };
    assert_eq!(after(&mut janitor, abandon, &key).await, (false, 0));
}

#[tokio::test]
async fn the_source_of_an_unsuccessful_ingest_is_deleted() {
    let mut state = world();
    let kind = AssetKind::Upload;
    take_in(&mut state, kind, source(1));
    let (asset, arrival) = (AssetId { kind, ulid: 2 }, Arrival::Parts { size: 7 });
    apply(&mut state, Command::CreateAsset(new_asset(asset, "w")));
    let (_dir, mut janitor) = janitor(state);
    let store = Arc::clone(&janitor.store);
    // Upload 1 is ready, 2 is being ingested, and 3 has failed and been purged.
    for number in 1..=3 {
        let marker = format!(
            "markers/ingests-v1/{}.{}.1",
            AssetId {
                kind,
                ulid: number.into()
            },
            format!("0{number}").repeat(32)
        );
        store.put(ObjectKey(marker), "".into()).await.unwrap();
        store.put(source(number).key, "x".into()).await.unwrap();
    }
    let arrived = Command::AssetArrived { asset, arrival };
    assert_eq!(
        after(&mut janitor, arrived, &source(3).key).await,
        (false, 0)
    );
    assert!(store.head(&source(2).key).await.unwrap().is_some());
    let abandon = Command::AbandonAsset {
        asset,
        workspace: "w".into(),
    };
    assert_eq!(
        after(&mut janitor, abandon, &source(2).key).await,
        (false, 0)
    );
    assert!(store.head(&source(1).key).await.unwrap().is_some());
    assert!(store.list(keys::INGESTS).await.unwrap().is_empty());
}

#[tokio::test]
async fn a_committed_purge_is_completed_including_late_files() {
    let mut state = world();
    apply(&mut state, Command::SubmitJob(submission(JOB, "w")));
    apply(&mut state, cancel());
    let (_dir, mut janitor) = janitor(state);
    for queued in [1, 0] {
        let key = keys::attempt(JOB, TaskKind::Join, Epoch(1), "mp4");
        janitor.store.put(key.clone(), "x".into()).await.unwrap();
        let purge = Command::PurgeRender {
            job: JOB,
            workspace: "w".into(),
        };
        assert_eq!(after(&mut janitor, purge, &key).await, (false, queued));
    }
}

#[tokio::test]
async fn a_purge_deletes_the_downloads_that_no_unfinished_render_uses() {
    let mut state = world();
    apply(&mut state, Command::SubmitJob(submission(JOB, "w")));
    apply(&mut state, cancel());
    let other = JobId(8);
    let admission = Admission {
        submission: submission(other, "x"),
        assets: Vec::new(),
        webhook_url: None,
        has_destination: false,
    };
    apply(
        &mut state,
        Command::AdmitRender(NewRender {
            admission,
            has_remote_sources: true,
        }),
    );
    let fetch = done(&mut state, other, TaskKind::Fetch, TaskOutput::Fetched);
    let (_dir, mut janitor) = janitor(state);
    janitor.lists.insert(other, (fetch, vec![source(2)]));
    for source in [1, 2].map(source) {
        for key in [source.key, keys::source_use(JOB, source.sha256)] {
            janitor.store.put(key, "x".into()).await.unwrap();
        }
    }
    let purge = || Command::PurgeRender {
        job: JOB,
        workspace: "w".into(),
    };
    assert_eq!(
        after(&mut janitor, purge(), &source(1).key).await,
        (false, 1)
    );
    assert_eq!(
        after(&mut janitor, purge(), &source(2).key).await,
        (true, 1)
    );
    let cancel = Command::CancelJob {
        job: other,
        workspace: "x".into(),
    };
    assert_eq!(
        after(&mut janitor, cancel, &source(2).key).await,
        (false, 0)
    );
    assert!(janitor.store.head(&keys::purges()).await.unwrap().is_some());
    assert_eq!(
        janitor.store.list(&keys::job_prefix(JOB)).await.unwrap(),
        []
    );
}
