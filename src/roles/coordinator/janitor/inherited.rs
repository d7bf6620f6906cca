//! Files that the state does not name, while they are held and afterwards.

use cluster::model::{AssetId, AssetKind, Epoch, ObjectKey, TaskKind};
use ulid::Ulid;

use super::sources::Sources;
use super::sources::tests::{source, take_in};
use super::tests::{
    Counted, Log, NOW, Still, apply, apply_at, new_asset, policy, submission, world,
};
use super::*;
use crate::roles::ownership::Hold;
use crate::settings::Settings;
use crate::store::LocalStore;
use crate::store::fetch::{FetchLimits, Fetcher, Guard};

fn upload(ulid: u128) -> AssetId {
    AssetId {
        kind: AssetKind::Upload,
        ulid,
    }
}

fn file_of(asset: AssetId, content: u8) -> ObjectKey {
    keys::asset_source(asset, source(content).sha256)
}

async fn put(store: &dyn ObjectStore, keys: &[ObjectKey]) {
    for key in keys {
        store.put(key.clone(), "x".into()).await.unwrap();
    }
    // Longer than a tick of the file system's clock.
    tokio::time::sleep(Duration::from_millis(20)).await;
}

async fn assert_stored(store: &dyn ObjectStore, keys: &[ObjectKey], is_stored: bool) {
    for key in keys {
        assert_eq!(store.head(key).await.unwrap().is_some(), is_stored, "{key}");
    }
}

#[tokio::test]
async fn inherited_files_stay_during_the_hold_and_purged_ones_do_not() {
    let directory = tempfile::tempdir().unwrap();
    let store = Arc::new(LocalStore::open(directory.path().join("objects")).unwrap());
    let cluster = Ulid::from_parts(NOW.0, 0);
    let later = |random| Ulid::from_parts(NOW.0 + 1, random).0;

    // Monday's state: an upload that is then purged, one that never arrived, and a render that was cancelled here.
    let mut state = world();
    let (purged, abandoned, render) = (upload(1), upload(2), JobId(3));
    let mut purged_file = source(1);
    purged_file.key = file_of(purged, 1);
    take_in(&mut state, AssetKind::Upload, purged_file.clone());
    apply(&mut state, Command::CreateAsset(new_asset(abandoned, "w")));
    let workspace = || "w".to_owned();
    for command in [
        Command::DeleteAsset {
            asset: purged,
            workspace: workspace(),
        },
        Command::AbandonAsset {
            asset: abandoned,
            workspace: workspace(),
        },
        Command::SubmitJob(submission(render, "w")),
        Command::CancelJob {
            job: render,
            workspace: workspace(),
        },
    ] {
        apply_at(&mut state, NOW.0, command);
    }

    let mut held = vec![
        file_of(upload(4), 4),
        // The previous cluster's clock was ahead.
        file_of(upload(later(5)), 5),
        file_of(abandoned, 2),
        keys::composition(JobId(6)),
        keys::attempt(render, TaskKind::Join, Epoch(1), "mp4"),
        // The uploads of older releases.
        source(7).key,
        source(8).key,
        keys::ingest(upload(8), &source(8)),
    ];
    let mut deleted = vec![
        purged_file.key,
        file_of(purged, 9),
        keys::attempt(render, TaskKind::Segment(0), Epoch(1), "mp4"),
    ];
    put(&*store, &held).await;
    put(&*store, &deleted).await;
    put(&*store, &[keys::cluster(&cluster.to_string())]).await;
    // A frozen cluster finishes one file late, and the new one loses another.
    held.push(file_of(upload(10), 10));
    deleted.push(file_of(upload(later(11)), 11));
    put(
        &*store,
        &[file_of(upload(10), 10), file_of(upload(later(11)), 11)],
    )
    .await;

    let log = Arc::new(Log::new(state));
    let barrier = Arc::new(Counted::new(log.clone()));
    let validators = directory.path().join("sources.json");
    let fetcher = Fetcher::new(
        store.clone(),
        Guard::new(true),
        FetchLimits::default(),
        &validators,
    );
    let fetcher = Arc::new(fetcher.unwrap());
    let mut settings = Settings::default();
    settings.cache.max_bytes = bytesize::ByteSize(0);
    let clock = Arc::new(Still(NOW.plus_millis(2 * 3_600_000)));
    let mut janitor = Janitor::new(
        log.clone(),
        clock,
        store.clone(),
        barrier.clone(),
        policy(None),
    );
    for (duration, is_held) in [
        (settings.retention.orphans, true),
        (Duration::from_millis(1), false),
    ] {
        let hold = Hold::read(&*store, &cluster.to_string(), duration)
            .await
            .unwrap();
        assert_eq!(hold.is_some(), is_held);
        janitor.policy = policy(hold);
        janitor.orphans.policy = policy(hold);
        janitor.round().await.unwrap();
        let mut sources = Sources::new(
            log.clone(),
            store.clone(),
            fetcher.clone(),
            barrier.clone(),
            policy(hold),
            &settings,
        );
        sources.trim().await.unwrap();
        assert_stored(&*store, &held, is_held).await;
        assert_stored(&*store, &deleted, false).await;
    }
}
