//! Range reads while the preview worker is busy.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use actors::WorkerCommand;
use cluster::model::ObjectRef;
use futures::FutureExt as _;
use tokio::time::timeout;

use super::transfers::World;
use crate::host::excerpts::{Excerpt, Reader, WantedSpans};
use crate::host::previews::{LIMIT, PreviewWorker};
use crate::host::stage::Unfinished;
use crate::host::{Previews, sources};
use crate::store::fetch::{FetchLimits, Fetcher, Guard, MIN_EXCERPTED, Wanted as _};
use crate::store::source_cache::{Bounds, SourceCache};
use crate::store::{Marks, digest, keys};

const SOON: Duration = Duration::from_secs(5);

/// A node with a source cache, and a preview worker that never finishes an order.
struct Node {
    world: World,
    single: Arc<PreviewWorker>,
    home: tempfile::TempDir,
    _previews: Previews,
}

fn trimmed() -> Excerpt {
    Excerpt {
        spans: vec![(0, 1)],
        is_checked: true,
    }
}

impl Node {
    fn new() -> Self {
        let mut world = World::new(BTreeMap::new());
        let home = tempfile::tempdir().unwrap();
        let bounds = Bounds {
            max_bytes: u64::MAX,
            max_age: Duration::from_secs(3600),
            marks: Arc::new(Marks::new(home.path(), 0, 0)),
        };
        let cache = SourceCache::open(home.path().join("cache"), bounds, drop).unwrap();
        let memory = home.path().join("sources.json");
        let allow_private_networks = false;
        let guard = Guard::new(allow_private_networks);
        let fetcher = Fetcher::new(world.store.clone(), guard, FetchLimits::default(), &memory);
        Arc::get_mut(&mut world.host.shared).unwrap().fetcher =
            Arc::new(fetcher.unwrap().caching_in(Some(cache)));
        let command = WorkerCommand {
            program: "/bin/sh".into(),
            args: vec!["-c".into(), "while read -r line; do :; done".into()],
            envs: Vec::new(),
        };
        let previews = world.host.previews(command, 0).unwrap();
        Self {
            single: world.host.shared.single.get().unwrap().upgrade().unwrap(),
            world,
            home,
            _previews: previews,
        }
    }

    /// Stores the boxes of an MP4 file that qualifies for range reads.
    async fn upload(&self) -> ObjectRef {
        let mut bytes = b"\0\0\0\x08ftyp\0\0\0\x08moov\0\0\0\0mdat".to_vec();
        bytes.resize(usize::try_from(MIN_EXCERPTED).unwrap(), 0);
        let file = self.home.path().join("upload");
        std::fs::write(&file, &bytes).unwrap();
        let object = self.world.put(keys::source(digest(&bytes)), &bytes).await;
        let fetcher = &self.world.host.shared.fetcher;
        fetcher
            .indexing(&object, &file, async { Ok(()) })
            .await
            .unwrap();
        object
    }

    /// The size of the file that a trimmed clip gets.
    async fn read(&self, object: &ObjectRef, reader: Reader) -> u64 {
        let spans = trimmed();
        let progress = AtomicU64::new(0);
        let read = sources::local_file(
            &self.world.host.shared,
            (object, Some(&spans)),
            reader,
            self.home.path(),
            &progress,
        );
        let (file, _pinned) = Box::pin(read).await.unwrap();
        file.metadata().unwrap().len()
    }

    async fn look_up(&self) {
        let excerpt = tempfile::NamedTempFile::new_in(&self.home).unwrap();
        let wanted = WantedSpans {
            shared: &self.world.host.shared,
            excerpt: trimmed(),
            reader: Reader::Render,
        };
        assert_eq!(wanted.missing(excerpt.path()).await, None);
    }
}

/// File I/O runs on threads, so this needs the real clock. The worker is never released: the timeout only ends a hang.
#[tokio::test]
async fn a_render_reads_the_whole_source_while_a_preview_of_it_waits() {
    let node = Node::new();
    let object = node.upload().await;
    let drawing = node.single.turns.worker().await;
    let render = async {
        while !drawing.is_contended() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        node.read(&object, Reader::Render).await
    };
    tokio::select! {
        size = timeout(LIMIT, render) => assert_eq!(size, Ok(object.size)),
        _ = node.read(&object, Reader::Preview) => panic!("the preview read the whole source"),
    }
}

#[tokio::test(start_paused = true)]
async fn the_waits_of_concurrent_renders_do_not_add_up() {
    let node = Node::new();
    let _drawing = node.single.turns.worker().await;
    let renders = futures::future::join_all((0..20).map(|_| node.look_up()));
    assert!(timeout(SOON, renders).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn a_render_does_not_wait_for_the_frame_of_an_abandoned_preview() {
    let node = Node::new();
    let turn = node.single.turns.worker().await;
    let files = Arc::new(Unfinished(None));
    let preview = node
        .single
        .worker
        .carry_out(Vec::new(), &files, &turn, LIMIT);
    assert!(preview.now_or_never().is_none());
    drop(turn);
    assert!(timeout(SOON, node.look_up()).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn a_render_behind_other_renders_still_gets_the_worker() {
    let node = Node::new();
    let other = node.single.turns.first_of_renders().await;
    let mut render = pin!(node.look_up());
    assert!(timeout(SOON, &mut render).await.is_err());
    drop(other);
    assert!(timeout(SOON, &mut render).await.is_err());
    assert!(node.single.turns.worker().now_or_never().is_none());
}
