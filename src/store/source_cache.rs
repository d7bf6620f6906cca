//! A render node's copies of sources: one file per SHA-256, evicted least recently used first.
//!
//! A file is in use while it is pinned or has a second hard link, which is how workers get it. Its access time records
//! its last use across restarts. It is hashed on arrival, and again at its first use after a restart or a modification,
//! so nothing here needs an fsync.

#[cfg(test)]
mod tests;

use std::collections::{HashMap, HashSet};
use std::fs::{self, File, FileTimes};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use framelane_types::{Digest, ObjectRef};
use futures::FutureExt as _;
use futures::future::{BoxFuture, WeakShared};
use tokio::sync::Notify;

use crate::landing::blocking;
use crate::sweep::Sweep;
use crate::{Marks, ObjectStore, Purpose, StoreError, hash_file, keys};

/// The subdirectory of downloads in progress.
const INCOMING: &str = "incoming";

type Download = BoxFuture<'static, Result<(), Arc<StoreError>>>;

/// How much a [`SourceCache`] keeps of the files that are not in use.
#[derive(Debug, Clone)]
pub struct Bounds {
    /// Total size.
    pub max_bytes: u64,
    /// Time since a file's last use.
    pub max_age: Duration,
    /// Free space on the disk.
    pub marks: Arc<Marks>,
}

/// The cache directory and its index.
#[derive(Debug)]
pub struct SourceCache {
    directory: PathBuf,
    bounds: Bounds,
    index: Mutex<Index>,
    added: Notify,
    /// Called with the size of each file that is downloaded or adopted.
    on_download: fn(u64),
    /// The content of [`keys::purges`] when every purged file had been deleted.
    purges_seen: Mutex<Option<Bytes>>,
    sweep: Sweep,
}

#[derive(Debug, Default)]
struct Index {
    files: HashMap<Digest, Cached>,
    pins: HashMap<Digest, Pins>,
}

#[derive(Debug)]
struct Cached {
    size: u64,
    used: SystemTime,
    /// Its modification time when it was hashed.
    verified: Option<SystemTime>,
}

#[derive(Debug, Default)]
struct Pins {
    count: usize,
    /// It runs for as long as anyone waits for it.
    download: Option<WeakShared<Download>>,
}

/// A verified file that is not evicted until this is dropped.
#[derive(Debug)]
pub struct Pinned {
    cache: Arc<SourceCache>,
    digest: Digest,
}

impl Pinned {
    /// The SHA-256 of the file.
    pub fn digest(&self) -> Digest {
        self.digest
    }

    /// The file.
    pub fn path(&self) -> PathBuf {
        self.cache.path(self.digest)
    }
}

impl Drop for Pinned {
    fn drop(&mut self) {
        let mut index = self.cache.index();
        let pins = index.pins.entry(self.digest).or_default();
        pins.count -= 1;
        if pins.count == 0 {
            index.pins.remove(&self.digest);
        }
    }
}

impl SourceCache {
    /// Opens or creates the cache, and discards unfinished downloads.
    ///
    /// # Errors
    /// When the directory exists and cannot be read.
    pub fn open(directory: PathBuf, bounds: Bounds, on_download: fn(u64)) -> io::Result<Arc<Self>> {
        let mut index = Index::default();
        // A full disk must not prevent a start: the directory is created on first use.
        if directory.try_exists()? {
            for entry in fs::read_dir(&directory)? {
                let entry = entry?;
                let mut digest = [0; 32];
                if entry.file_name() == INCOMING {
                    fs::remove_dir_all(entry.path())?;
                } else if hex::decode_to_slice(entry.file_name().as_encoded_bytes(), &mut digest)
                    .is_ok()
                {
                    let about = entry.metadata()?;
                    index.files.insert(
                        Digest(digest),
                        Cached {
                            size: about.len(),
                            used: about.accessed()?,
                            verified: None,
                        },
                    );
                }
            }
        }
        Ok(Arc::new(Self {
            directory,
            bounds,
            index: Mutex::new(index),
            added: Notify::new(),
            on_download,
            purges_seen: Mutex::default(),
            sweep: Sweep::new("node_cache"),
        }))
    }

    /// Whether [`Self::get`] would neither download nor hash the object.
    pub fn has(&self, object: &ObjectRef) -> bool {
        let verified = self
            .index()
            .files
            .get(&object.sha256)
            .and_then(|file| file.verified);
        let about = fs::metadata(self.path(object.sha256));
        verified.is_some()
            && about
                .is_ok_and(|about| about.len() == object.size && about.modified().ok() == verified)
    }

    /// The object's file, downloaded if necessary. Concurrent callers share one download.
    ///
    /// # Errors
    /// When the download fails, does not match the digest, or does not fit on the disk.
    pub async fn get(
        self: &Arc<Self>,
        store: &Arc<dyn ObjectStore>,
        object: &ObjectRef,
    ) -> Result<Pinned, StoreError> {
        let pinned = self.pin(object.sha256);
        let download = {
            let mut index = self.index();
            let pins = index.pins.entry(object.sha256).or_default();
            let running = pins.download.as_ref().and_then(WeakShared::upgrade);
            let download = running.unwrap_or_else(|| {
                let fill = Arc::clone(self).fill(Arc::clone(store), object.clone());
                fill.map(|result| result.map_err(Arc::new)).boxed().shared()
            });
            pins.download = download.downgrade();
            download
        };
        download.await.map_err(|error| duplicate(&error))?;
        Ok(pinned)
    }

    /// Adds a file that this node has just hashed and that nobody writes to any more. Failing to is only a later miss.
    pub fn adopt(self: &Arc<Self>, object: &ObjectRef, file: &Path) {
        let _pinned = self.pin(object.sha256);
        if self.has(object) {
            return;
        }
        match self.insert(object, file) {
            Ok(()) => (self.on_download)(object.size),
            Err(error) => tracing::debug!(%error, "failed to cache a source"),
        }
    }

    /// Completes when a file has been added since the last call.
    pub async fn added(&self) {
        self.added.notified().await;
    }

    /// The digests and sizes of all files, most recently used first.
    pub fn contents(&self) -> Vec<(Digest, u64)> {
        self.by_last_use()
            .into_iter()
            .rev()
            .map(|(_, digest, size)| (digest, size))
            .collect()
    }

    /// Evicts unused files until the bounds hold, with space for `incoming` bytes.
    pub fn trim(&self, incoming: u64) {
        let Bounds {
            max_bytes,
            max_age,
            ref marks,
        } = self.bounds;
        // A file that can never fit passes through without displacing others.
        let counted = |size: u64| if size > max_bytes { 0 } else { size };
        let mut files = self.by_last_use();
        // An operator may have deleted some.
        let is_deleted = |digest| matches!(self.path(digest).try_exists(), Ok(false));
        files.retain(|(_, digest, _)| !(is_deleted(*digest) && self.evict(*digest)));
        let mut total =
            counted(incoming) + files.iter().map(|(.., size)| counted(*size)).sum::<u64>();
        let mut is_disk_short = !marks.has_room(Purpose::Source, incoming);
        for (used, digest, size) in files {
            let is_old = used.elapsed().is_ok_and(|age| age > max_age);
            if (is_old || size > max_bytes || total > max_bytes || is_disk_short)
                && self.evict(digest)
            {
                total -= counted(size);
                is_disk_short = is_disk_short && !marks.has_room(Purpose::Source, incoming);
            }
        }
    }

    /// Deletes the files whose content is no longer in `store`, if anything was purged since the last call.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn follow_purges(
        self: &Arc<Self>,
        store: &dyn ObjectStore,
    ) -> Result<(), StoreError> {
        let seen = || {
            self.purges_seen
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
        };
        let mut unwanted: HashSet<Digest> = self.index().files.keys().copied().collect();
        if unwanted.is_empty() {
            return Ok(());
        }
        let purges = match store.get(&keys::purges()).await {
            Err(StoreError::NotFound(_)) => return Ok(()),
            purges => Some(purges?),
        };
        if *seen() == purges {
            return Ok(());
        }
        let indexes = store.list(keys::BLOCKS).await?;
        let indexed = indexes
            .iter()
            .filter_map(|index| keys::indexed_source(&index.key));
        let contents: HashMap<_, _> = indexed.map(|(content, source)| (source, content)).collect();
        for source in store.list(keys::SOURCES).await? {
            if let Some(digest) = contents
                .get(&source.key)
                .copied()
                .or_else(|| keys::digest_of(&source.key))
            {
                unwanted.remove(&digest);
            }
        }
        let cache = Arc::clone(self);
        let in_use = move || {
            Ok(unwanted
                .into_iter()
                .filter(|digest| !cache.evict(*digest))
                .count())
        };
        if blocking(in_use).await? == 0 {
            *seen() = purges;
        }
        Ok(())
    }

    fn evict(&self, digest: Digest) -> bool {
        let path = self.path(digest);
        if !self.sweep.is_due("evict", &path.display()) {
            return false;
        }
        // Freeing a large file's blocks is slow. Holding it open defers that until the lock is released.
        let file = File::open(&path);
        let mut index = self.index();
        let is_linked = file
            .as_ref()
            .is_ok_and(|file| file.metadata().is_ok_and(|about| about.nlink() > 1));
        if is_linked || index.pins.contains_key(&digest) {
            return false;
        }
        let removed = match fs::remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(StoreError::Io(error)),
            _ => Ok(()),
        };
        let is_gone = self
            .sweep
            .record("evict", &path.display(), removed)
            .is_some();
        is_gone && index.files.remove(&digest).is_some()
    }

    /// Makes the pinned file present and verified, and records the use.
    async fn fill(
        self: Arc<Self>,
        store: Arc<dyn ObjectStore>,
        object: ObjectRef,
    ) -> Result<(), StoreError> {
        let (cache, wanted) = (Arc::clone(&self), object.clone());
        let incoming = blocking(move || {
            let is_intact = || {
                hash_file(&cache.path(wanted.sha256))
                    .is_ok_and(|found| found == (wanted.sha256, wanted.size))
            };
            if cache.has(&wanted) || is_intact() {
                cache.record_use(&wanted)?;
                return Ok(None);
            }
            cache.trim(wanted.size);
            cache.bounds.marks.admit(Purpose::Render, wanted.size)?;
            Ok(Some(cache.incoming()?))
        });
        let Some(incoming) = incoming.await? else {
            return Ok(());
        };
        let mut file = store.local_file(&object, incoming.path()).await?;
        let meter = crate::traffic::meter();
        blocking(move || {
            if !file.starts_with(incoming.path()) {
                // The store's own file, on a network file system.
                let copy = incoming.path().join("copy");
                meter.add_in(fs::copy(file, &copy)?);
                if hash_file(&copy)?.0 != object.sha256 {
                    return Err(StoreError::Damaged(object.key));
                }
                file = copy;
            }
            (self.on_download)(object.size);
            Ok(self.insert(&object, &file)?)
        })
        .await
    }

    fn insert(&self, object: &ObjectRef, file: &Path) -> io::Result<()> {
        let incoming = self.incoming()?;
        let link = incoming.path().join("link");
        fs::hard_link(file, &link)?;
        fs::rename(link, self.path(object.sha256))?;
        self.record_use(object)?;
        self.added.notify_one();
        Ok(())
    }

    fn record_use(&self, object: &ObjectRef) -> io::Result<()> {
        let (file, used) = (File::open(self.path(object.sha256))?, SystemTime::now());
        file.set_times(FileTimes::new().set_accessed(used))?;
        let verified = Some(file.metadata()?.modified()?);
        self.index().files.insert(
            object.sha256,
            Cached {
                size: object.size,
                used,
                verified,
            },
        );
        Ok(())
    }

    pub(crate) fn pin(self: &Arc<Self>, digest: Digest) -> Pinned {
        self.index().pins.entry(digest).or_default().count += 1;
        Pinned {
            cache: Arc::clone(self),
            digest,
        }
    }

    fn by_last_use(&self) -> Vec<(SystemTime, Digest, u64)> {
        let mut files: Vec<_> = self
            .index()
            .files
            .iter()
            .map(|(digest, file)| (file.used, *digest, file.size))
            .collect();
        files.sort_unstable();
        files
    }

    fn incoming(&self) -> io::Result<tempfile::TempDir> {
        let parent = self.directory.join(INCOMING);
        // The first use also creates the cache's directory, which is for this user alone.
        fs::DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&parent)?;
        tempfile::tempdir_in(parent)
    }

    fn path(&self, digest: Digest) -> PathBuf {
        self.directory.join(digest.to_string())
    }

    fn index(&self) -> MutexGuard<'_, Index> {
        self.index.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The error of a shared download, for one of its callers.
fn duplicate(error: &StoreError) -> StoreError {
    match error {
        StoreError::NotFound(key) => StoreError::NotFound(key.clone()),
        StoreError::Damaged(key) => StoreError::Damaged(key.clone()),
        StoreError::Full => StoreError::Full,
        StoreError::Io(error) => StoreError::Io(match error.raw_os_error() {
            Some(code) => io::Error::from_raw_os_error(code),
            None => io::Error::new(error.kind(), error.to_string()),
        }),
    }
}
