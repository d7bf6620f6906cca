//! Objects of the store as files that a worker may read.
//!
//! The worker gets a second name for each file of the store that it needs, in its slot's
//! directory: demuxers want to seek in files they open themselves. Where the store is on another
//! file system, or without hard links, it gets a copy.

use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};

use cluster::model::{Cause, Failure, ObjectKey, ObjectRef};
use futures::stream::{self, BoxStream};
use futures::{StreamExt as _, TryStreamExt as _};
use tokio::io::{AsyncWriteExt as _, BufWriter};

use super::excerpts::Reader;
use super::needs::Needs;
use super::{Shared, goes_on, sources};
use crate::failure;
use crate::scratch::RunDirs;
use crate::store::{Purpose, StoreError, keys, moving_file};

/// Bytes copied between two signs of progress.
const COPY: u64 = 64 << 20;

/// Objects that one task reads concurrently.
pub(super) const CONCURRENT_READS: usize = 16;

/// Objects of the store as files for the worker, checked against their digests.
pub(super) struct Files<'a> {
    pub(super) shared: &'a Shared,
    pub(super) dirs: &'a RunDirs,
    pub(super) progress: &'a Arc<AtomicU64>,
    /// How many there are, to name the next.
    given: AtomicUsize,
    pub(super) needs: Needs,
    pub(super) reader: Reader,
    /// Some source was left out, or given as an excerpt.
    pub(super) is_partial: AtomicBool,
}

impl<'a> Files<'a> {
    /// For the run with the directories `dirs`; `progress` counts bytes.
    pub(super) fn new(shared: &'a Shared, dirs: &'a RunDirs, progress: &'a Arc<AtomicU64>) -> Self {
        Self {
            shared,
            dirs,
            progress,
            given: AtomicUsize::new(0),
            needs: Needs::default(),
            reader: Reader::Render,
            is_partial: AtomicBool::new(false),
        }
    }

    pub(super) async fn local(&self, object: &ObjectRef) -> Result<PathBuf, StoreError> {
        if self.needs.is_unused(object) {
            self.is_partial.store(true, Ordering::Relaxed);
            return Ok(PathBuf::new());
        }
        let (file, pinned) = sources::local_file(
            self.shared,
            (object, self.needs.excerpt(object)),
            self.reader,
            &self.dirs.own,
            self.progress,
        )
        .await?;
        if pinned
            .as_ref()
            .is_some_and(|pinned| pinned.digest() != object.sha256)
        {
            self.is_partial.store(true, Ordering::Relaxed);
        }
        self.progress.fetch_add(object.size, Ordering::Relaxed);
        let given = self.next_path();
        let (to, progress) = (given.clone(), Arc::clone(self.progress));
        tokio::task::spawn_blocking(move || give(&file, &to, &progress))
            .await
            .unwrap_or_else(|error| Err(io::Error::other(error)))
            .map_err(|error| match error.kind() {
                io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => StoreError::Full,
                _ => StoreError::Io(error),
            })?;
        Ok(given)
    }

    pub(super) async fn one(&self, object: &ObjectRef) -> Result<PathBuf, Failure> {
        self.local(object)
            .await
            .map_err(|error| failure::of_store(&error))
    }

    /// A file with the node's copy of a plan.
    pub(super) async fn plan(&self, plan: &ObjectRef) -> Result<PathBuf, StoreError> {
        let read = self.shared.plan_bytes.get(&*self.shared.store, plan);
        let bytes = moving_file(plan.size, goes_on(self.progress), read).await?;
        let path = self.next_path();
        tokio::fs::write(&path, bytes).await?;
        self.progress.fetch_add(plan.size, Ordering::Relaxed);
        Ok(path)
    }

    /// A new path among the run's inputs.
    pub(super) fn next_path(&self) -> PathBuf {
        let number = self.given.fetch_add(1, Ordering::Relaxed);
        self.dirs.input.join(number.to_string())
    }

    /// A file with these bytes of an object. The caller verifies them.
    pub(super) async fn range(
        &self,
        key: &ObjectKey,
        range: Range<u64>,
    ) -> Result<PathBuf, StoreError> {
        self.shared
            .scratch
            .admit(Purpose::Render, range.end.saturating_sub(range.start))?;
        let path = self.next_path();
        let mut bytes = self.shared.store.read(key, Some(range)).await?;
        let mut file = BufWriter::with_capacity(256 << 10, tokio::fs::File::create(&path).await?);
        while let Some(chunk) = bytes.try_next().await? {
            file.write_all(&chunk).await?;
            self.progress
                .fetch_add(chunk.len() as u64, Ordering::Relaxed);
        }
        file.flush().await?;
        Ok(path)
    }

    /// The file of each object, in order. They are read concurrently.
    pub(super) fn each<'s>(
        &'s self,
        objects: &'s [ObjectRef],
    ) -> BoxStream<'s, Result<PathBuf, StoreError>> {
        let reads = stream::iter(0..objects.len()).map(move |index| self.local(&objects[index]));
        reads.buffered(CONCURRENT_READS).boxed()
    }

    pub(super) async fn all(&self, objects: &[ObjectRef]) -> Result<Vec<PathBuf>, Failure> {
        self.each(objects)
            .try_collect()
            .await
            .map_err(|error| match &error {
                // Synthesised speech, which the next prepare writes again.
                StoreError::NotFound(key) | StoreError::Damaged(key)
                    if key.0.starts_with(keys::JOBS) =>
                {
                    Failure {
                        path: Some(Cause::Plan.path()),
                        ..failure::of_store(&error)
                    }
                }
                _ => failure::of_store(&error),
            })
    }

    /// A join's inputs. All that are gone or damaged are named by their places, so that their
    /// tasks are opened again together: each join that fails counts as a try.
    pub(super) async fn inputs(&self, objects: &[ObjectRef]) -> Result<Vec<PathBuf>, Failure> {
        let mut files = Vec::with_capacity(objects.len());
        let (mut damaged, mut first) = (Vec::new(), None);
        let mut reads = self.each(objects).enumerate();
        while let Some((index, read)) = reads.next().await {
            match read {
                Ok(file) => files.push(file),
                Err(error @ (StoreError::NotFound(_) | StoreError::Damaged(_))) => {
                    damaged.push(index);
                    first.get_or_insert(error);
                }
                Err(error @ (StoreError::Full | StoreError::Io(_))) => {
                    return Err(failure::of_store(&error));
                }
            }
        }
        match first {
            None => Ok(files),
            Some(first) => Err(failure::damaged_inputs(&damaged, &first)),
        }
    }
}

/// Makes `file` readable at `to`, where it may be removed again at any time.
fn give(file: &Path, to: &Path, progress: &AtomicU64) -> io::Result<()> {
    if fs::hard_link(file, to).is_ok() {
        return Ok(());
    }
    let mut source = File::open(file)?;
    let mut copy = File::create_new(to)?;
    loop {
        // The kernel copies, by sharing blocks where the file system can.
        let copied = io::copy(&mut io::Read::take(&mut source, COPY), &mut copy)?;
        progress.fetch_add(copied, Ordering::Relaxed);
        if copied < COPY {
            return Ok(());
        }
    }
}
