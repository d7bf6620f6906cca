//! Putting: every file is written aside, in the store's own directory for that, and becomes an
//! object by a rename. What a crash leaves there is removed when the store is opened.

use std::fs::{self, File, TryLockError};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use framelane_types::{Digest, ObjectKey, ObjectRef};
use futures::StreamExt as _;
use futures::stream::BoxStream;

use super::directories::is_gone;
use super::{CHUNK, LocalStore, Shared, fine_if_missing};
use crate::landing::{Landed, Landing};
use crate::sha256::Sha256;
use crate::{Outage, StoreError, from_io, keys};

/// Where files are written, below the root. No key begins with a dot.
pub(super) const INCOMING: &str = ".incoming";

impl LocalStore {
    pub(super) async fn receive(
        &self,
        key: ObjectKey,
        bytes: BoxStream<'_, Result<Bytes, StoreError>>,
    ) -> Result<ObjectRef, StoreError> {
        let target = key.clone();
        let (path, landing) = self
            .blocking(move |shared| Ok((shared.path(&target)?, shared.landing()?)))
            .await?;
        let shared = Arc::clone(&self.shared);
        let admitted = key.clone();
        let bytes = bytes
            .map(move |chunk| {
                let chunk = chunk?;
                shared.admit(&admitted, chunk.len() as u64)?;
                Ok(chunk)
            })
            .boxed();
        let landing = landing.receive(bytes).await?;
        // Blocking work goes on when its caller has stopped waiting, so it checks itself whether
        // the caller still waits.
        let waiting = Arc::new(());
        let awaited = Arc::downgrade(&waiting);
        let object = self
            .blocking(move |shared| {
                let (sha256, size) = shared.persist(landing, &path)?;
                if awaited.strong_count() == 0 {
                    fine_if_missing(fs::remove_file(&path))?;
                }
                shared.verified.remember(&key, sha256, &path);
                Ok(ObjectRef { key, sha256, size })
            })
            .await;
        drop(waiting);
        object
    }
}

impl Shared {
    pub(super) fn landing(&self) -> Result<Landing, StoreError> {
        match Landing::within(&self.incoming) {
            Err(StoreError::Io(error)) if is_gone(&error) => {
                self.restore_incoming()?;
                Landing::within(&self.incoming)
            }
            landing => landing,
        }
    }

    /// Creates the directory for files being written again, which a cleanup of empty directories removes. Without a
    /// cluster's marker the root may be an empty mount point, in which nothing must be stored.
    fn restore_incoming(&self) -> Result<(), StoreError> {
        let markers = fs::read_dir(self.root.join(keys::MARKERS));
        let is_marked = markers.into_iter().flatten().flatten().any(|entry| {
            let key = format!("{}{}", keys::MARKERS, entry.file_name().display());
            key.starts_with(keys::CLUSTERS)
        });
        if !is_marked {
            return Err(Outage::Missing.into());
        }
        match fs::create_dir(&self.incoming) {
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(from_io(error)),
            _ => Ok(()),
        }
    }

    /// Makes what came the object at `path`, durably.
    pub(super) fn persist(
        &self,
        landing: Landing,
        path: &Path,
    ) -> Result<(Digest, u64), StoreError> {
        let Landed {
            mut file,
            sha256,
            size,
        } = landing.finish();
        file.as_file().sync_all().map_err(from_io)?;
        self.place(path, || fs::rename(file.path(), path))?;
        file.disable_cleanup(true);
        Ok((sha256, size))
    }

    /// The same, unless there is an object at `path`. Returns whether there was none.
    pub(super) fn persist_new(&self, landing: Landing, path: &Path) -> Result<bool, StoreError> {
        let Landed { file, .. } = landing.finish();
        file.as_file().sync_all().map_err(from_io)?;
        let mut unplaced = Some(file);
        let rename = || {
            let file = unplaced.take().ok_or(io::ErrorKind::InvalidInput)?;
            let Err(failed) = file.persist_noclobber(path) else {
                return Ok(true);
            };
            let file = unplaced.insert(failed.file);
            if is_gone(&failed.error) {
                return Err(failed.error);
            }
            if path.try_exists()? {
                return Ok(false);
            }
            // Some file systems know neither a rename that replaces nothing nor a second name.
            fs::rename(file.path(), path)?;
            file.disable_cleanup(true);
            Ok(true)
        };
        self.place(path, rename).map_err(from_io)
    }

    /// Moves `file` to `path`, or copies it there from another file system. It is hashed unless its digest and length
    /// are `known`.
    pub(super) fn take_file(
        &self,
        file: &Path,
        path: &Path,
        known: Option<(Digest, u64)>,
    ) -> Result<(Digest, u64), StoreError> {
        let (sha256, size) = known.map_or_else(|| hash_file(file), Ok).map_err(from_io)?;
        File::open(file)
            .and_then(|file| file.sync_all())
            .map_err(from_io)?;
        match self.place(path, || fs::rename(file, path)) {
            Err(error) if error.kind() == io::ErrorKind::CrossesDevices => {
                let copied = self.copy_in(file, path)?;
                fine_if_missing(fs::remove_file(file))?;
                return Ok(copied);
            }
            renamed => renamed.map_err(from_io)?,
        }
        Ok((sha256, size))
    }

    /// Gives the bytes at `source` a second name; where the file system has no such thing,
    /// copies them.
    pub(super) fn link_or_copy(&self, source: &Path, path: &Path) -> Result<(), StoreError> {
        let file = File::open(source).map_err(StoreError::Io)?;
        // While it is locked, the sweep of files that a crash left skips it.
        file.lock_shared().map_err(from_io)?;
        // A name in passing: `path` may be there, from a try whose answer was lost.
        let name = tempfile::Builder::new()
            .prefix("link-")
            .make_in(&self.incoming, |name| fs::hard_link(source, name));
        match name {
            Ok(name) => {
                // Dropped, the passing name goes: a rename leaves it when both are one file.
                self.place(path, || fs::rename(name.path(), path))
                    .map_err(from_io)
            }
            Err(error) if is_gone(&error) && !source.try_exists().unwrap_or(false) => {
                Err(StoreError::Io(error))
            }
            Err(_) => self.copy_in(source, path).map(|_| ()),
        }
    }

    fn copy_in(&self, source: &Path, path: &Path) -> Result<(Digest, u64), StoreError> {
        let mut source = File::open(source).map_err(from_io)?;
        let mut landing = self.landing()?;
        let mut buffer = vec![0; CHUNK];
        loop {
            let read = source.read(&mut buffer).map_err(from_io)?;
            if read == 0 {
                return self.persist(landing, path);
            }
            landing.write(&buffer[..read])?;
        }
    }
}

/// Makes the directory for files being written, without those that a crash left. A file that is
/// being written, maybe by another process, is locked.
pub(super) fn open_incoming(root: &Path) -> Result<PathBuf, StoreError> {
    let incoming = root.join(INCOMING);
    fs::create_dir_all(&incoming).map_err(from_io)?;
    for entry in fs::read_dir(&incoming).map_err(from_io)? {
        let path = entry.map_err(from_io)?.path();
        // NFS gives locks only on files that are open for writing.
        let file = match File::options().write(true).open(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            opened => opened.map_err(from_io)?,
        };
        match file.try_lock() {
            // Removed before the lock is released: see `Landing::within`.
            Ok(()) => fine_if_missing(fs::remove_file(&path))?,
            Err(TryLockError::WouldBlock) => {}
            Err(TryLockError::Error(error)) => return Err(from_io(error)),
        }
    }
    Ok(incoming)
}

/// SHA-256 and length of a file.
///
/// # Errors
/// Whatever reading it meets.
pub fn hash_file(path: &Path) -> io::Result<(Digest, u64)> {
    let mut file = File::open(path)?;
    let mut hasher = Sha256::default();
    let mut buffer = vec![0; CHUNK];
    let mut size = 0;
    loop {
        let read = file.read(&mut buffer)?;
        if read == 0 {
            return Ok((hasher.finish(), size));
        }
        hasher.update(&buffer[..read]);
        size += read as u64;
    }
}
