//! Snapshot files: written whole, recorded in the log's database, verified before use.
//!
//! A file counts only once it is recorded, and the record carries its checksum, so a torn,
//! altered or forgotten file is never taken for the state. Which one counts only moves
//! forward: raft builds one snapshot beside installing another, and the log up to the newer
//! one may be gone when the older one is complete.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::disk::{Disk, Step};
use super::reserve;
use super::snapshot_file::{Recorded, SnapshotFile, Temporary, digest, read_state, write_state};
use super::writer::{SNAPSHOT, Write, Writer};
use super::{RaftLogId, RaftSnapshotMeta, StoreError};
use crate::codec;
use crate::model::{Digest, Level};
use crate::state::State;

/// How the name of a complete file ends.
const COMPLETE: &str = ".snapshot";

/// Between two tries to keep a snapshot on a full disk.
pub(super) const FULL_PAUSE: Duration = Duration::from_secs(5);

/// How far the log is covered by the snapshot that counts: what may be purged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Covered {
    pub(super) upto: Option<RaftLogId>,
    /// The size of that snapshot.
    pub(super) bytes: u64,
    /// The level of its state.
    pub(super) level: Level,
    /// A snapshot that was received waits for space on the disk.
    pub(super) waits_for_space: bool,
    /// The size of the last snapshot that was received, which may not be installed yet.
    pub(super) received_bytes: u64,
}

/// Where snapshots are, and which one counts. Clones share both.
#[derive(Debug, Clone)]
pub(super) struct Snapshots {
    directory: PathBuf,
    records: Records,
    disk: Disk,
    current: Arc<Mutex<Option<Record>>>,
    covered: watch::Sender<Covered>,
    /// Held from before a file is named until what does not count is removed, so that saves
    /// do not remove one another's files and the newest one counts in the end.
    saving: Arc<tokio::sync::Mutex<()>>,
}

/// Where the record of the snapshot that counts is made durable.
#[derive(Debug, Clone)]
pub(super) enum Records {
    /// In the database of the log.
    Log(Arc<Writer>),
    /// In the log of a simulated member.
    #[cfg(test)]
    Simulated(super::simulation::SimulatedLog),
}

impl Records {
    async fn put(&self, value: Vec<u8>) -> Result<(), StoreError> {
        match self {
            Self::Log(writer) => {
                writer
                    .write(|done| Write::Put {
                        name: SNAPSHOT,
                        value,
                        done,
                    })
                    .await
            }
            #[cfg(test)]
            Self::Simulated(log) => log.record_snapshot(value).await,
        }
    }
}

/// The snapshot that counted when the member was started.
#[derive(Debug)]
pub(super) struct StoredSnapshot {
    /// What it covers.
    pub(super) meta: RaftSnapshotMeta,
    /// The state in it.
    pub(super) state: State,
}

/// The database's record of the snapshot that counts.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Record {
    file: String,
    sha256: Digest,
    meta: RaftSnapshotMeta,
}

impl Record {
    fn recorded(&self, directory: &Path) -> Recorded {
        Recorded {
            path: directory.join(&self.file),
            sha256: self.sha256,
        }
    }
}

impl Snapshots {
    /// Opens the directory and reads the snapshot that counts by `record`, if there is one.
    pub(super) fn open(
        directory: PathBuf,
        record: Option<Record>,
        records: Records,
        disk: Disk,
    ) -> Result<(Self, Option<StoredSnapshot>), StoreError> {
        fs::create_dir_all(&directory).map_err(|error| StoreError::io(&directory, error))?;
        let stored = match &record {
            None => None,
            Some(record) => {
                let recorded = record.recorded(&directory);
                let file = open_file(&recorded.path)?;
                recorded.verify(&file)?;
                Some(StoredSnapshot {
                    meta: record.meta.clone(),
                    state: read_state(&file, &recorded.path)?,
                })
            }
        };
        // No save runs yet, so what does not count is of no use to anyone.
        remove_others(&directory, record.as_ref(), |_| true);
        let covered = Covered {
            upto: record.as_ref().and_then(|record| record.meta.last_log_id),
            bytes: match &record {
                Some(record) => file_size(&directory.join(&record.file))?,
                None => 0,
            },
            level: stored
                .as_ref()
                .map_or(Level::FIRST, |stored| stored.state.level),
            waits_for_space: false,
            received_bytes: 0,
        };
        let snapshots = Self {
            directory,
            covered: watch::Sender::new(covered),
            records,
            disk,
            current: Arc::new(Mutex::new(record)),
            saving: Arc::default(),
        };
        Ok((snapshots, stored))
    }

    /// How much of the log may be purged, whenever that changes.
    pub(super) fn covered(&self) -> watch::Receiver<Covered> {
        self.covered.subscribe()
    }

    /// Writes `state` and makes it the snapshot that counts, unless a newer one does.
    pub(super) async fn save(
        &self,
        meta: RaftSnapshotMeta,
        state: State,
    ) -> Result<(), StoreError> {
        let directory = self.directory.clone();
        let level = state.level;
        let (built, sha256) = self
            .disk
            .run(Step::Build, move || {
                with_spare(&directory, || {
                    let built = SnapshotFile::temporary(&directory)?;
                    let sha256 = write_state(&state, &built.file, &built.path)?;
                    Ok((built, sha256))
                })
            })
            .await?;
        self.keep(&meta, &Arc::new(built), sha256, level).await
    }

    /// A file to receive a snapshot into. Waits while the disk has no space for one.
    pub(super) async fn receive(&self) -> Result<SnapshotFile, StoreError> {
        let temporary = self.with_space(|| {
            let directory = self.directory.clone();
            let create = move || SnapshotFile::temporary(&directory);
            self.disk.run(Step::Create, create)
        });
        Ok(self.opened(SnapshotFile::receiving(temporary.await?)))
    }

    /// Reads the state in a file that was received and makes it the snapshot that counts,
    /// unless a newer one does. A file that does not hold a state is removed. Waits while the
    /// disk has no space for it: raft counts on it already, and an error would end the process.
    pub(super) async fn install(
        &self,
        meta: RaftSnapshotMeta,
        received: SnapshotFile,
    ) -> Result<State, StoreError> {
        let received = Arc::new(self.take(received).await?);
        let bytes = file_size(&received.path)?;
        self.covered
            .send_modify(|covered| covered.received_bytes = bytes);
        let read = self.with_space(|| {
            let received = Arc::clone(&received);
            self.disk.run(Step::Install, move || {
                let Temporary { file, path } = &*received;
                let state = read_state(file, path)?;
                let sha256 = file.sync_all().and_then(|()| digest(file));
                Ok((state, sha256.map_err(|error| StoreError::io(path, error))?))
            })
        });
        let (state, sha256) = read.await?;
        self.with_space(|| self.keep(&meta, &received, sha256, state.level))
            .await?;
        Ok(state)
    }

    /// A file that was received as one of this member's own.
    async fn take(&self, received: SnapshotFile) -> Result<Temporary, StoreError> {
        let (file, path) = received.into_parts().await;
        if let Some(path) = path {
            return Ok(Temporary { file, path });
        }
        // It is of another member, which keeps it.
        let file = Arc::new(file);
        let copied = self.with_space(|| {
            let (file, directory) = (Arc::clone(&file), self.directory.clone());
            self.disk.run(Step::Create, move || copy(&file, &directory))
        });
        copied.await
    }

    /// Does `work` again and again while it fails for want of space.
    async fn with_space<T, F>(&self, work: impl Fn() -> F) -> Result<T, StoreError>
    where
        F: Future<Output = Result<T, StoreError>>,
    {
        loop {
            let done = work().await;
            let is_full = done.as_ref().is_err_and(StoreError::is_full);
            self.covered.send_if_modified(|covered| {
                std::mem::replace(&mut covered.waits_for_space, is_full) != is_full
            });
            match done {
                Err(error) if is_full => {
                    tracing::error!(%error, "the disk is full: waiting for space to store a received snapshot");
                }
                done => return done,
            }
            tokio::time::sleep(FULL_PAUSE).await;
        }
    }

    /// Makes a complete, durable file the one that counts; one that is not newer than the one
    /// that does is removed.
    async fn keep(
        &self,
        meta: &RaftSnapshotMeta,
        complete: &Arc<Temporary>,
        sha256: Digest,
        level: Level,
    ) -> Result<(), StoreError> {
        let _saving = self.saving.lock().await;
        let is_newer = self
            .record()
            .as_ref()
            .is_none_or(|counts| counts.meta.last_log_id < meta.last_log_id);
        if !is_newer {
            tracing::info!(snapshot = %meta.snapshot_id, "snapshot is not newer than the current one");
            return Ok(());
        }
        let index = meta.last_log_id.map_or(0, |log_id| log_id.index);
        // Named by content, so that it never takes the place of the file that still counts.
        let record = Record {
            file: format!("{index:020}-{}{COMPLETE}", sha256),
            sha256,
            meta: meta.clone(),
        };
        let target = self.directory.join(&record.file);
        let (complete, directory) = (Arc::clone(complete), self.directory.clone());
        let bytes = self
            .disk
            .run(Step::Name, move || {
                name(&complete.path, &target)
                    .and_then(|()| File::open(&directory)?.sync_all())
                    .map_err(|error| StoreError::io(&target, error))?;
                file_size(&target)
            })
            .await?;
        self.records.put(codec::encode(&record)?).await?;
        *self.record() = Some(record.clone());
        let upto = record.meta.last_log_id;
        self.covered.send_modify(|covered| {
            covered.upto = upto;
            covered.bytes = bytes;
            covered.level = level;
        });
        let directory = self.directory.clone();
        self.disk
            .run(Step::Remove, move || {
                // Files with temporary names are in use, and their users remove them.
                remove_others(&directory, Some(&record), |name| name.ends_with(COMPLETE));
                Ok(())
            })
            .await
    }

    /// The snapshot that counts.
    pub(super) async fn current(
        &self,
    ) -> Result<Option<(RaftSnapshotMeta, SnapshotFile)>, StoreError> {
        // A save that ends now would remove the file before it is open.
        let _saving = self.saving.lock().await;
        let Some(record) = self.record().clone() else {
            return Ok(None);
        };
        let recorded = record.recorded(&self.directory);
        let file = SnapshotFile::sending(open_file(&recorded.path)?, recorded);
        Ok(Some((record.meta, self.opened(file))))
    }

    /// Reads and writes of a file of these go where all work on files goes.
    fn opened(&self, file: SnapshotFile) -> SnapshotFile {
        match self.disk {
            Disk::Threads => file,
            #[cfg(test)]
            Disk::Stepped(_) | Disk::Full(_) => file.inline(),
        }
    }

    fn record(&self) -> std::sync::MutexGuard<'_, Option<Record>> {
        // A record is replaced in one step, so a panic elsewhere cannot have torn it.
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Writes a snapshot; on a full disk once more, with the space of the log's spare file.
fn with_spare<T>(
    directory: &Path,
    write: impl Fn() -> Result<T, StoreError>,
) -> Result<T, StoreError> {
    match write() {
        Err(error) if error.is_full() => {
            let spare = directory.with_file_name(reserve::SPARE);
            if fs::remove_file(&spare).is_err() {
                return Err(error);
            }
            tracing::error!(
                "the disk is full: releasing the Raft log's reserve file for a snapshot"
            );
            write()
        }
        written => written,
    }
}

/// Removes files that do not count and may go. One that stays behind is removed the next time.
fn remove_others(directory: &Path, record: Option<&Record>, may_go: impl Fn(&str) -> bool) {
    let entries = match fs::read_dir(directory) {
        Ok(entries) => entries,
        Err(error) => {
            tracing::warn!(%error, "failed to list snapshots");
            return;
        }
    };
    for entry in entries.flatten() {
        let name = entry.file_name();
        let name = name.to_string_lossy();
        if record.is_some_and(|record| record.file == name) || !may_go(&name) {
            continue;
        }
        if let Err(error) = fs::remove_file(entry.path()) {
            tracing::warn!(%error, path = %entry.path().display(), "failed to remove a snapshot");
        }
    }
}

fn file_size(path: &Path) -> Result<u64, StoreError> {
    let metadata = fs::metadata(path).map_err(|error| StoreError::io(path, error))?;
    Ok(metadata.len())
}

fn open_file(path: &Path) -> Result<File, StoreError> {
    File::open(path).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => StoreError::damaged(path, "the file is missing"),
        _ => StoreError::io(path, error),
    })
}

/// Gives a file its name, unless an earlier try has done so.
fn name(temporary: &Path, target: &Path) -> io::Result<()> {
    match fs::rename(temporary, target) {
        Err(error) if error.kind() == io::ErrorKind::NotFound && target.try_exists()? => Ok(()),
        renamed => renamed,
    }
}

fn copy(mut from: &File, directory: &Path) -> Result<Temporary, StoreError> {
    let mut temporary = SnapshotFile::temporary(directory)?;
    io::Seek::rewind(&mut from)
        .and_then(|()| io::copy(&mut from, &mut temporary.file))
        .map_err(|error| StoreError::io(&temporary.path, error))?;
    Ok(temporary)
}
