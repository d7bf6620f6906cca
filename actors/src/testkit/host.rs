//! A fake of what moves files round the children.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cluster::model::{
    Artifact, Failure, FrameRange, FrameRate, Ingested, JobId, PlanFacts, TaskKind, TaskOutput,
};
use futures::FutureExt as _;
use futures::future::BoxFuture;

use super::{lock, object};
use crate::Inventory;
use crate::ports::{Assignment, GoldenRender, SourceDownload, Staged, TaskHost, Transferred};

/// What goes wrong when an output is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StoreFault {
    /// Storing it panics.
    Panic,
    /// Storing it never ends.
    Hang,
}

/// A host whose orders are lines of text for the fake worker and whose outputs are made up.
///
/// Each order is one line an output: `kind index frames`, followed by the tricks that
/// [`FakeHost::trick`] asked for.
#[derive(Debug, Default)]
pub struct FakeHost {
    segments: Vec<FrameRange>,
    has_audio: bool,
    tricks: Mutex<Vec<(TaskKind, String)>>,
    store_faults: Mutex<Vec<(TaskKind, StoreFault)>>,
    /// Transfers of these jobs never come to their end.
    hung: Mutex<BTreeSet<JobId>>,
    transferring: Arc<AtomicU64>,
    scratch: Mutex<BTreeSet<PathBuf>>,
    staged: Mutex<Vec<Vec<(TaskKind, u32)>>>,
    published: Mutex<Vec<TaskKind>>,
    next: AtomicU64,
    is_mended: AtomicBool,
}

impl FakeHost {
    /// Plans every job as `segments` segments of `frames` frames.
    pub fn new(segments: u64, frames: u64, has_audio: bool) -> Arc<Self> {
        let segments = (0..segments)
            .filter_map(|index| FrameRange::new(index * frames, (index + 1) * frames))
            .collect();
        Arc::new(Self {
            segments,
            has_audio,
            ..Self::default()
        })
    }

    /// Adds a trick to the first order for `kind`: `die`, `hang`, `slow`, `fail`, `leak`.
    pub fn trick(&self, kind: TaskKind, trick: &str) {
        lock(&self.tricks).push((kind, trick.to_owned()));
    }

    /// Has the next output of `kind` not be stored.
    pub fn spoil(&self, kind: TaskKind, fault: StoreFault) {
        lock(&self.store_faults).push((kind, fault));
    }

    /// Has every transfer of `job` go on, byte by byte, without an end.
    pub fn hang(&self, job: JobId) {
        lock(&self.hung).insert(job);
    }

    /// Has golden renders succeed from now on.
    pub fn mend(&self) {
        self.is_mended.store(true, Ordering::Relaxed);
    }

    /// Transfers that go on now.
    pub fn transferring(&self) -> u64 {
        self.transferring.load(Ordering::Relaxed)
    }

    /// Scratch directories not cleaned yet.
    pub fn scratch(&self) -> usize {
        lock(&self.scratch).len()
    }

    /// Every run staged: its tasks with their attempt numbers.
    pub fn staged(&self) -> Vec<Vec<(TaskKind, u32)>> {
        lock(&self.staged).clone()
    }

    /// Every output published, in order.
    pub fn published(&self) -> Vec<TaskKind> {
        lock(&self.published).clone()
    }

    fn take_fault(&self, kind: TaskKind) -> Option<StoreFault> {
        let mut faults = lock(&self.store_faults);
        let at = faults.iter().position(|(which, _)| *which == kind)?;
        Some(faults.remove(at).1)
    }

    fn order(&self, run: &[Assignment]) -> String {
        let mut order = String::new();
        for assignment in run {
            let kind = assignment.granted.task.kind;
            let frames = assignment.granted.frames.map_or(3, FrameRange::count);
            order.push_str(&format!("{frames}"));
            let mut tricks = lock(&self.tricks);
            if let Some(at) = tricks.iter().position(|(which, _)| *which == kind) {
                let (_, trick) = tricks.remove(at);
                order.push(' ');
                order.push_str(&trick);
            }
            order.push('\n');
        }
        order
    }
}

/// Counts a transfer for as long as it goes on.
struct UnderWay(Arc<AtomicU64>);

impl UnderWay {
    fn begin(count: &Arc<AtomicU64>) -> Self {
        count.fetch_add(1, Ordering::Relaxed);
        Self(Arc::clone(count))
    }
}

impl Drop for UnderWay {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

impl TaskHost for FakeHost {
    fn transfer(
        &self,
        assignment: Assignment,
        progress: Arc<AtomicU64>,
    ) -> BoxFuture<'static, Result<Transferred, Failure>> {
        let task = assignment.granted.task;
        let hangs = lock(&self.hung).contains(&task.job);
        let under_way = UnderWay::begin(&self.transferring);
        if !hangs && task.kind != TaskKind::Ingest {
            lock(&self.published).push(task.kind);
        }
        async move {
            let _under_way = under_way;
            if hangs {
                loop {
                    progress.fetch_add(1, Ordering::Relaxed);
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
            }
            Ok(match task.kind {
                TaskKind::Ingest => Transferred::ToProbe(b"file".to_vec()),
                TaskKind::Deliver => Transferred::Done(Box::new(TaskOutput::Delivered)),
                _ => Transferred::Done(Box::new(TaskOutput::Fetched)),
            })
        }
        .boxed()
    }

    fn stage(
        &self,
        _slot: usize,
        run: Vec<Assignment>,
        _to_probe: Option<Vec<u8>>,
        progress: Arc<AtomicU64>,
    ) -> BoxFuture<'static, Result<Staged, Failure>> {
        progress.fetch_add(1, Ordering::Relaxed);
        let scratch = PathBuf::from(format!(
            "scratch-{}",
            self.next.fetch_add(1, Ordering::Relaxed)
        ));
        lock(&self.scratch).insert(scratch.clone());
        let tasks = run
            .iter()
            .map(|one| (one.granted.task.kind, one.granted.attempt))
            .collect();
        lock(&self.staged).push(tasks);
        let order = self.order(&run).into_bytes();
        async move { Ok(Staged { order, scratch }) }.boxed()
    }

    fn publish(
        &self,
        assignment: Assignment,
        _scratch: PathBuf,
        body: Vec<u8>,
    ) -> BoxFuture<'static, Result<TaskOutput, Failure>> {
        let granted = &assignment.granted;
        let fault = self.take_fault(granted.task.kind);
        if fault.is_none() {
            lock(&self.published).push(granted.task.kind);
        }
        let key = format!(
            "{}/{:?}/{}",
            granted.task.job, granted.task.kind, granted.epoch
        );
        let object = object(&key, body.len() as u64);
        let rate = FrameRate::new(30, 1).expect("30 and 1 are not zero");
        let frames = self.segments.iter().map(|segment| segment.count()).sum();
        let output = match granted.task.kind {
            TaskKind::Prepare => TaskOutput::Plan {
                object,
                facts: PlanFacts {
                    frames,
                    rate,
                    segments: self.segments.clone(),
                    has_audio: self.has_audio,
                },
            },
            TaskKind::Audio => TaskOutput::Audio {
                object,
                from_cache: false,
            },
            TaskKind::Segment(_) => TaskOutput::Segment {
                object,
                from_cache: false,
            },
            TaskKind::Ingest => TaskOutput::Ingested(Ingested {
                object,
                content_type: "video/mp4".to_owned(),
                filename: None,
                probe: "{}".to_owned(),
            }),
            TaskKind::Deliver => TaskOutput::Delivered,
            TaskKind::Fetch => TaskOutput::Fetched,
            TaskKind::Auxiliary(_) => TaskOutput::Auxiliary {
                object,
                from_cache: false,
                usage: Vec::new(),
            },
            TaskKind::Transcribe(_) => TaskOutput::Transcribed(object),
            TaskKind::Join => TaskOutput::Artifact(Artifact {
                object,
                filename: "out.mp4".to_owned(),
                content_type: "video/mp4".to_owned(),
                width: 16,
                height: 16,
                frames,
                rate,
                thumbnail: None,
                join_millis: 1,
            }),
        };
        async move {
            match fault {
                None => Ok(output),
                Some(StoreFault::Panic) => panic!("a test wants this panic"),
                Some(StoreFault::Hang) => futures::future::pending().await,
            }
        }
        .boxed()
    }

    fn clean(&self, scratch: PathBuf) -> BoxFuture<'static, ()> {
        lock(&self.scratch).remove(&scratch);
        async {}.boxed()
    }

    fn caches_outputs(&self) -> bool {
        false
    }

    fn has_overflow_slot(&self) -> bool {
        false
    }

    fn starts_workers_on_demand(&self) -> bool {
        false
    }

    fn cached_output(&self, _assignment: Assignment) -> BoxFuture<'static, Option<TaskOutput>> {
        async { None }.boxed()
    }

    fn missing_sources(
        &self,
        _run: &[Assignment],
        _progress: Arc<AtomicU64>,
    ) -> BoxFuture<'static, Option<SourceDownload>> {
        async { None }.boxed()
    }

    fn worker_died(&self, _cause: &'static str) {}

    fn inventory(&self) -> BoxFuture<'static, Inventory> {
        async { Inventory::default() }.boxed()
    }

    fn inventory_changed(&self) -> BoxFuture<'static, ()> {
        std::future::pending().boxed()
    }
}

impl GoldenRender for FakeHost {
    fn render(&self) -> BoxFuture<'static, Result<(), String>> {
        let is_mended = self.is_mended.load(Ordering::Relaxed);
        let result = is_mended.then_some(()).ok_or("it is broken".to_owned());
        async move { result }.boxed()
    }
}
