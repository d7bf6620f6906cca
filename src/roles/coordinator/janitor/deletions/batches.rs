//! The requests that the purge of a batch sends to a bucket.

use std::sync::Arc;

use chaos::s3::{Operation, S3Server, Trouble};
use cluster::model::{BatchId, LogTime};

use super::super::sources::tests::source;
use super::super::tests::world;
use super::races::store_in;
use super::tests::janitor_of;
use super::*;
use crate::store::sweep::CONCURRENT_ITEMS;

const ROWS: usize = CONCURRENT_ITEMS + 4;

/// A janitor with the queued purge of a batch whose rows have eight cached segments each.
async fn purged_batch() -> (tempfile::TempDir, S3Server, Sources) {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path().join("s3");
    let server = S3Server::start(&root, &["objects"]).await.unwrap();
    let jobs: Vec<JobId> = (1..).take(ROWS).map(JobId).collect();
    for job in &jobs {
        let mut names = vec![keys::composition(*job).0];
        for segment in 0..8 {
            names.push(format!("jobs/{job}/{segment}.mp4"));
            names.push(format!("jobs/{job}/cached-{job}-{segment}"));
            names.push(format!("segments/w/{job}-{segment}.bin"));
        }
        for name in names {
            let file = root.join("objects").join(name);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, "x").unwrap();
        }
    }
    let deletion = Deletion::Batch {
        batch: BatchId(1),
        jobs,
        workspace: "w".into(),
    };
    let mut state = world();
    state.deletions.queued.insert(state.applied, deletion);
    let janitor = janitor_of(state, Arc::new(store_in(&server)), directory.path());
    (directory, server, janitor)
}

/// Runs a round, and returns the number of its requests.
async fn round(server: &S3Server, janitor: &mut Sources) -> usize {
    let before = server.requests().len();
    let state = janitor.coordinator.state();
    let mark = Mark {
        store: LogTime(0),
        here: None,
    };
    janitor.finish_deletions(&state, mark).await;
    server.requests().len() - before
}

#[tokio::test]
async fn ten_thousand_rows_at_20_ms_a_request_take_under_two_minutes() {
    let (_directory, server, mut janitor) = purged_batch().await;
    server.begin_outage(Operation::List, Trouble::Stalls);
    // No timeout makes room for another row.
    janitor.deletions.sweep = Sweep::with_timeout("deletions", Duration::MAX);
    let all_in_flight = async {
        // The first request deletes the input.
        while server.requests().len() < 1 + CONCURRENT_ITEMS {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::select! {
        _ = round(&server, &mut janitor) => panic!("the listings did not stall"),
        reached = tokio::time::timeout(Duration::from_secs(240), all_in_flight) => reached.unwrap(),
    }
    let concurrency = server.end_outage();

    let per_row = (round(&server, &mut janitor).await - 1).div_ceil(ROWS);
    let millis = 10_000 * per_row * 20 / concurrency;
    assert!(
        millis < 120_000,
        "{per_row} requests a row, {concurrency} rows at a time"
    );
    for prefix in [keys::JOBS, keys::SEGMENTS] {
        assert_eq!(janitor.store.list(prefix).await.unwrap(), []);
    }
}

#[tokio::test]
async fn a_row_that_fails_keeps_its_batch_queued_and_is_retried_alone() {
    let (_directory, server, mut janitor) = purged_batch().await;
    let stuck = keys::job_prefix(JobId(1));
    server.deny(Operation::Delete, &stuck);
    for _ in 0..2 {
        round(&server, &mut janitor).await;
        let left = janitor.store.list(keys::JOBS).await.unwrap();
        assert!(left.iter().all(|object| object.key.0.starts_with(&stuck)));
        assert_eq!(janitor.coordinator.state().deletions.queued.len(), 1);
        assert_eq!(janitor.deletions.failing_since.len(), 1);
    }
    server.allow(&stuck);
    // Ends the backoff.
    janitor.deletions.sweep = Sweep::new("deletions");
    assert!(round(&server, &mut janitor).await < ROWS);
    assert_eq!(janitor.store.list(keys::JOBS).await.unwrap(), []);
    assert!(janitor.coordinator.state().deletions.queued.is_empty());
    assert!(janitor.deletions.failing_since.is_empty());
}

#[tokio::test]
async fn an_undeletable_output_keeps_neither_the_request_nor_the_downloads() {
    let (_directory, server, janitor) = purged_batch().await;
    let job = JobId(1);
    let marker = keys::source_use(job, source(1).sha256);
    janitor.store.put(marker, "x".into()).await.unwrap();
    server.deny(Operation::Delete, &format!("jobs/{job}/0.mp4"));
    let state = janitor.coordinator.state();
    let parts = Parts::of(&state, &BTreeSet::new());
    let mut remainder = Remainder::default();
    let downloads = janitor.purge_files(&parts, &mut remainder).await;
    assert_eq!(downloads.len(), 1);
    assert_eq!(
        remainder.failed,
        BTreeSet::from([(state.applied, Some(job))])
    );
    assert_eq!(
        janitor.store.head(&keys::composition(job)).await.unwrap(),
        None
    );
}
