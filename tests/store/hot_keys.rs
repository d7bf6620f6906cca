//! Keys that many tasks write: R2 allows one write a second to each.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use cluster::model::{Digest, JobId};
use framelane::store::fetch::{FetchLimits, Fetcher, Guard};
use framelane::store::keys;
use framelane::store::segment_cache::Entry;

use super::bench::{Bench, key};

fn writes(bench: &Bench, part: &str) -> usize {
    let requests = bench.server().requests();
    requests
        .iter()
        .filter(|request| request.starts_with("PUT") && request.contains(part))
        .count()
}

#[tokio::test]
async fn one_write_covers_a_burst_of_uses() {
    let bench = Bench::s3().await;
    let (store, source, clock) = (&bench.store, key("sources/a"), keys::marker());
    for key in [&source, &clock] {
        store.put(key.clone(), Bytes::from("x")).await.unwrap();
    }
    futures::future::try_join_all((0..20).map(|_| store.touch(&source)))
        .await
        .unwrap();
    assert_eq!(writes(&bench, "/used/"), 1);

    // A use without a write must not appear older than an earlier reading of the clock.
    tokio::time::sleep(Duration::from_millis(1100)).await;
    store.touch(&clock).await.unwrap();
    store.touch(&source).await.unwrap();
    let now = store.list(keys::MARKERS).await.unwrap()[0].used_at;
    assert!(store.list(keys::SOURCES).await.unwrap()[0].used_at >= now);
}

#[tokio::test]
async fn another_writer_of_the_marker_counts_as_success() {
    let bench = Bench::s3().await;
    let source = key("sources/a");
    bench
        .store
        .put(key("used/sources/a"), Bytes::new())
        .await
        .unwrap();
    bench.server().throttle_writes("/used/");
    assert!(bench.store.touch(&source).await.is_err(), "no other writer");
    let path = bench.directory().join("objects/some/where/used/sources/a");
    let marker = std::fs::File::options().write(true).open(path).unwrap();
    let other_writer = async {
        loop {
            marker.set_modified(SystemTime::now()).unwrap();
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::select! {
        touched = bench.store.touch(&source) => touched.unwrap(),
        () = other_writer => {}
    }
}

#[tokio::test]
async fn a_source_whose_marker_fails_is_stored_again() {
    let bench = Bench::s3().await;
    bench.server().throttle_writes("/used/");
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/a", listener.local_addr().unwrap());
    let origin = axum::Router::new().fallback(|| async { b"0123456789".to_vec() });
    tokio::spawn(async move { axum::serve(listener, origin).await });
    let scratch = bench.scratch.path();
    let fetcher = Fetcher::new(
        Arc::clone(&bench.store),
        Guard::new(true),
        FetchLimits::default(),
        &scratch.join("sources.json"),
    )
    .unwrap();
    let progress = AtomicU64::new(0);
    for _ in 0..2 {
        fetcher
            .fetch("w", &url, None, scratch, &progress)
            .await
            .unwrap();
    }
    assert_eq!(writes(&bench, "/where/sources/"), 2);
}

#[tokio::test]
async fn a_cached_segment_whose_marker_fails_is_a_hit() {
    let bench = Bench::s3().await;
    let store = &*bench.store;
    bench.server().throttle_writes("/used/");
    let entry = Entry {
        workspace: "w",
        job: JobId(1),
        key: Digest([1; 32]),
        context: Digest([2; 32]),
    };
    let output = store.put(key("a/b"), Bytes::from("x")).await.unwrap();
    entry.save(store, &output, false).await.unwrap();
    assert!(entry.restore(store, key("a/c")).await.unwrap().is_some());
    assert_eq!(writes(&bench, "/cached-"), 1);
}
