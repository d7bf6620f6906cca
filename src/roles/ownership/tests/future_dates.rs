//! A store with files from a run with a wrong clock.

use std::path::Path;

use ulid::Ulid;

use super::copies::{claim_beside, production};
use super::*;

const DAY: Duration = Duration::from_secs(86_400);

fn set_date(directory: &Path, key: &ObjectKey, date: SystemTime) {
    let file = std::fs::File::open(directory.join("objects").join(&key.0)).unwrap();
    file.set_modified(date).unwrap();
}

async fn put_ahead(directory: &tempfile::TempDir, key: ObjectKey, ahead: Duration) {
    store(directory).put(key.clone(), "1".into()).await.unwrap();
    set_date(directory.path(), &key, SystemTime::now() + ahead);
}

#[tokio::test]
async fn a_marker_from_the_future_does_not_end_the_hold() {
    for marker in [keys::beat("A", 3), keys::marker(), keys::takeover("A")] {
        let directory = tempfile::tempdir().unwrap();
        let store = store(&directory);
        put_ahead(&directory, marker.clone(), 30 * DAY).await;
        for (age, is_held) in [(60, true), (2 * 86_400, false)] {
            put_aged(&directory, keys::cluster("B"), "marker", age).await;
            let hold = Hold::read(&*store, "B", DAY).await.unwrap();
            assert_eq!(hold.is_some(), is_held, "{marker} {age}");
        }
    }
}

#[tokio::test]
async fn the_hold_covers_the_files_of_a_clock_that_was_ahead() {
    let directory = tempfile::tempdir().unwrap();
    let store = store(&directory);
    let cluster = Ulid::from_parts(1, 0).to_string();
    put_aged(&directory, keys::cluster(&cluster), "marker", 7200).await;
    // The present has overtaken these two.
    put_aged(&directory, keys::beat("A", 3), "", 3600).await;
    put_aged(&directory, key("sources/passed"), "", 3595).await;
    put_ahead(&directory, key("sources/ahead"), DAY).await;
    put_aged(&directory, key("sources/own"), "", 60).await;
    let hold = Hold::read(&*store, &cluster, DAY).await.unwrap().unwrap();
    let sources = store.list(keys::SOURCES).await.unwrap();
    assert_eq!(sources.len(), 3);
    for file in sources {
        let is_inherited = file.key != key("sources/own");
        assert_eq!(hold.covers(&file, u128::MAX), is_inherited, "{}", file.key);
    }
}

#[tokio::test]
async fn files_are_held_while_the_store_does_not_tell_its_time() {
    let directory = tempfile::tempdir().unwrap();
    let store = store(&directory);
    put_aged(&directory, keys::cluster("B"), "marker", 2 * 86_400).await;
    put_aged(&directory, keys::beat("B", 0), "", 0).await;
    // It is in the way of the probes' directory.
    put_aged(&directory, key("probe"), "", 0).await;
    assert_eq!(ownership(&store, "B").hold(DAY).await, Some(Hold::ALL));
}

#[tokio::test(start_paused = true)]
async fn a_heartbeat_from_the_future_hides_no_running_cluster() {
    // What the cluster writes, and after how many seconds.
    for (written, delay) in [(keys::beat("B", 0), 5), (keys::marker(), 60)] {
        let directory = tempfile::tempdir().unwrap();
        let store = store(&directory);
        put_ahead(&directory, keys::beat("A", 3), 30 * DAY).await;
        put_aged(&directory, written.clone(), "", 1).await;
        let leader = async {
            tokio::time::sleep(Duration::from_secs(delay)).await;
            store.touch(&written).await.unwrap();
        };
        let (is_seen, ()) = tokio::join!(is_running(&*store), leader);
        assert!(is_seen.unwrap(), "{written}");
        assert!(!is_running(&*store).await.unwrap(), "{written}");
    }
}

#[tokio::test]
async fn an_own_heartbeat_from_the_future_hides_no_running_copy() {
    let directory = tempfile::tempdir().unwrap();
    let original = production(&directory).await;
    let ahead = SystemTime::now() + 30 * DAY;
    set_date(directory.path(), &keys::beat(original.id(), 0), ahead);
    let clone = Server::open(&directory, "copy").await;
    clone.round().await;
    let error = claim_beside(&original, async || clone.round().await)
        .await
        .unwrap_err();
    assert!(
        error.to_string().contains("a copy of this data directory"),
        "{error}"
    );
    original.shutdown().await;
    clone.shutdown().await;
}
