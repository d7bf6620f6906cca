//! The source cache over a local store.

use std::os::unix::fs::PermissionsExt as _;
use std::sync::atomic::{AtomicU64, Ordering};

use framelane_types::disk_space::DiskSpace;

use super::*;
use crate::{LocalStore, digest, keys};

struct Node {
    dir: tempfile::TempDir,
    store: Arc<dyn ObjectStore>,
    free_bytes: Arc<AtomicU64>,
}

impl Node {
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let store = Arc::new(LocalStore::open(dir.path().join("store")).unwrap());
        Self {
            dir,
            store,
            free_bytes: Arc::new(AtomicU64::new(10_000)),
        }
    }

    fn start(&self, max_bytes: u64, on_download: fn(u64)) -> Arc<SourceCache> {
        let free = Arc::clone(&self.free_bytes);
        let look = move || {
            Ok(DiskSpace {
                total: 10_000,
                available: free.load(Ordering::Relaxed),
            })
        };
        let marks = Arc::new(Marks::looking(Box::new(look), 25, 10));
        let bounds = Bounds {
            max_bytes,
            max_age: Duration::from_secs(3600),
            marks,
        };
        SourceCache::open(self.dir.path().join("cache"), bounds, on_download).unwrap()
    }

    async fn source(&self, size: usize) -> ObjectRef {
        let bytes = vec![7; size];
        self.store
            .put(keys::source(digest(&bytes)), bytes.into())
            .await
            .unwrap()
    }

    async fn get(&self, cache: &Arc<SourceCache>, size: usize) -> Pinned {
        cache
            .get(&self.store, &self.source(size).await)
            .await
            .unwrap()
    }
}

fn sizes_after_trim(cache: &SourceCache) -> Vec<u64> {
    cache.trim(0);
    cache.contents().into_iter().map(|(_, size)| size).collect()
}

#[tokio::test]
async fn concurrent_users_and_later_starts_share_one_download() {
    static BYTES: AtomicU64 = AtomicU64::new(0);
    let node = Node::new();
    let source = node.source(10).await;
    for _ in 0..2 {
        let cache = node.start(100, |bytes| _ = BYTES.fetch_add(bytes, Ordering::Relaxed));
        let users = (0..8).map(|_| cache.get(&node.store, &source));
        futures::future::try_join_all(users).await.unwrap();
    }
    assert_eq!(BYTES.load(Ordering::Relaxed), 10);
}

#[tokio::test]
async fn the_first_use_creates_a_private_directory() {
    let node = Node::new();
    let cache = node.start(100, |_| {});
    drop(node.get(&cache, 10).await);
    let directory = node.dir.path().join("cache").metadata().unwrap();
    assert_eq!(directory.permissions().mode() & 0o777, 0o700);
}

#[tokio::test]
async fn the_least_recently_used_file_goes_first_also_after_a_restart() {
    let node = Node::new();
    let cache = node.start(35, drop);
    for size in [10, 11, 12, 10, 13] {
        node.get(&cache, size).await;
    }
    assert_eq!(sizes_after_trim(&cache), [13, 10, 12]);
    assert_eq!(sizes_after_trim(&node.start(25, drop)), [13, 10]);
}

#[tokio::test]
async fn adopted_files_are_counted_and_deleted_ones_are_not() {
    static BYTES: AtomicU64 = AtomicU64::new(0);
    let node = Node::new();
    let cache = node.start(100, |bytes| _ = BYTES.fetch_add(bytes, Ordering::Relaxed));
    let (source, file) = (node.source(10).await, node.dir.path().join("upload"));
    fs::write(&file, [7; 10]).unwrap();
    cache.adopt(&source, &file);
    cache.adopt(&source, &file);
    assert_eq!(BYTES.load(Ordering::Relaxed), 10);
    fs::remove_file(node.get(&cache, 11).await.path()).unwrap();
    assert_eq!(sizes_after_trim(&cache), [10]);
}

#[tokio::test]
async fn files_in_use_survive_a_full_disk() {
    let node = Node::new();
    let cache = node.start(100, drop);
    let _pinned = node.get(&cache, 10).await;
    fs::hard_link(
        node.get(&cache, 11).await.path(),
        node.dir.path().join("input"),
    )
    .unwrap();
    node.get(&cache, 12).await;
    node.free_bytes.store(0, Ordering::Relaxed);
    assert_eq!(sizes_after_trim(&cache), [11, 10]);
}

#[tokio::test]
async fn a_source_larger_than_the_cache_passes_through() {
    let node = Node::new();
    let cache = node.start(20, drop);
    node.get(&cache, 10).await;
    let large = node.get(&cache, 500).await;
    assert_eq!(sizes_after_trim(&cache), [500, 10]);
    drop(large);
    assert_eq!(sizes_after_trim(&cache), [10]);
}

#[tokio::test]
async fn damaged_files_are_replaced_and_damaged_downloads_rejected() {
    let node = Node::new();
    let cache = node.start(100, drop);
    let path = node.get(&cache, 10).await.path();
    fs::write(&path, [0; 3]).unwrap();
    assert_eq!(
        fs::read(node.get(&cache, 10).await.path()).unwrap(),
        [7; 10]
    );
    fs::write(&path, [0; 10]).unwrap();
    assert_eq!(
        fs::read(node.get(&node.start(100, drop), 10).await.path()).unwrap(),
        [7; 10]
    );
    let source = node.source(11).await;
    node.store
        .put(source.key.clone(), vec![0; 11].into())
        .await
        .unwrap();
    assert!(matches!(
        cache.get(&node.store, &source).await,
        Err(StoreError::Damaged(_))
    ));
    assert_eq!(sizes_after_trim(&cache), [10]);
}

#[tokio::test]
async fn purged_files_are_deleted_once_unused_and_after_a_restart() {
    let node = Node::new();
    let cache = node.start(1000, |_| {});
    let (_kept, pinned) = (node.get(&cache, 1).await, node.get(&cache, 2).await);
    drop(node.get(&cache, 3).await);
    let sizes = |cache: &SourceCache| cache.contents().iter().map(|(_, size)| *size).sum::<u64>();
    node.store.delete(&node.source(2).await.key).await.unwrap();
    node.store.put(keys::purges(), "1".into()).await.unwrap();
    cache.follow_purges(&*node.store).await.unwrap();
    assert_eq!(sizes(&cache), 1 + 2 + 3);
    drop(pinned);
    cache.follow_purges(&*node.store).await.unwrap();
    assert_eq!(sizes(&cache), 1 + 3);
    node.store.delete(&node.source(3).await.key).await.unwrap();
    let restarted = node.start(1000, |_| {});
    restarted.follow_purges(&*node.store).await.unwrap();
    assert_eq!(sizes(&restarted), 1);
}
