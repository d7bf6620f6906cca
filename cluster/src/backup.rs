//! The state in one file, and a new cluster made from it.
//!
//! The file begins with a line of text that names its version and the cluster. Version 2 then has stored objects,
//! each as a key and a content with 64-bit lengths, up to an empty key. The state follows as snapshots have it, and
//! the SHA-256 of everything after the first line at the end.

mod target;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Read, Seek, Write};
use std::path::Path;

use crate::State;
use crate::codec::CodecError;
use crate::coordinator::{Coordinator, DirectoryLock, Error, Identity, cluster_of};
use crate::digest::Digesting;
use crate::model::ObjectKey;
use crate::raft;

pub use target::RestoreTarget;

/// How the first line begins.
const FORM: &str = "framelane backup 2 ";
const FORM_WITHOUT_OBJECTS: &str = "framelane backup 1 ";

/// Bytes of the digest at the end.
const DIGEST: usize = 32;

/// Bytes written or read at once.
const BUFFER: usize = 64 << 10;

/// A state that was kept, and the cluster it is of.
#[derive(Debug)]
pub struct Backup {
    /// The cluster's id.
    pub cluster_id: String,
    /// All of its state; files of clients are in the object store.
    pub state: State,
}

/// Why a backup was not written, read or restored.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The file could not be written or read.
    #[error("failed to access the backup")]
    Io(#[from] io::Error),
    /// It is another file.
    #[error("not a framelane backup file")]
    NotABackup,
    /// It was cut off or altered.
    #[error("the backup is corrupt: checksum mismatch")]
    Damaged,
    /// A later build wrote it.
    #[error("failed to encode or decode the cluster state")]
    State(#[from] CodecError),
    /// The data directory has a log already, or cannot be written.
    #[error("{0}")]
    DataDirectory(String),
    /// The data directory cannot be used.
    #[error(transparent)]
    Coordinator(#[from] Error),
}

impl Backup {
    /// What the stopped coordinator of `data_dir` knows, for a cluster that has lost its majority for good. What it
    /// received last may never have been acknowledged to a client.
    ///
    /// # Errors
    /// [`BackupError::DataDirectory`] if there is none, or its log is damaged; [`BackupError::Coordinator`] if it runs.
    pub async fn of_stopped(data_dir: &Path) -> Result<Self, BackupError> {
        let directory = data_dir.join("raft");
        let nothing = || {
            let path = data_dir.display();
            BackupError::DataDirectory(format!(
                "`{path}` is not the data directory of a coordinator"
            ))
        };
        if !Coordinator::is_kept(data_dir) {
            return Err(nothing());
        }
        let _lock = DirectoryLock::take(&directory).await?;
        let cluster_id = cluster_of(&directory.join("identity"))?.ok_or_else(nothing)?;
        let state = raft::recover(&directory).await;
        Ok(Self {
            cluster_id,
            state: state.map_err(|error| BackupError::DataDirectory(error.to_string()))?,
        })
    }

    /// Writes it to `path`, which must not be there yet, and makes it durable.
    ///
    /// # Errors
    /// [`BackupError::Io`], [`BackupError::State`]; nothing is left then.
    pub fn write(&self, path: &Path) -> Result<(), BackupError> {
        BackupWriter::create(self, path)?.finish()
    }

    /// Reads the file at `path`, with the stored objects that it carries.
    ///
    /// # Errors
    /// [`BackupError`], also for a state of a later build.
    pub fn read(path: &Path) -> Result<(Self, BackupObjects), BackupError> {
        let mut file = BufReader::with_capacity(BUFFER, File::open(path)?);
        let mut head = String::new();
        let first = (&mut file).take(256).read_line(&mut head);
        let cluster_id = head
            .strip_prefix(FORM)
            .or_else(|| head.strip_prefix(FORM_WITHOUT_OBJECTS))
            .map(|rest| rest.trim_end().to_owned());
        let (Ok(_), Some(cluster_id)) = (first, cluster_id) else {
            return Err(BackupError::NotABackup);
        };
        let begin = file.stream_position()?;
        let length = file.get_ref().metadata()?.len();
        let length = length
            .checked_sub(begin + DIGEST as u64)
            .ok_or(BackupError::Damaged)?;
        let mut digesting = Digesting::new(io::sink());
        io::copy(&mut (&mut file).take(length), &mut digesting)?;
        let mut kept = [0; DIGEST];
        file.read_exact(&mut kept)?;
        if digesting.finish().0 != kept {
            return Err(BackupError::Damaged);
        }
        file.seek(io::SeekFrom::Start(begin))?;
        let mut content = file.take(length);
        let mut index = BTreeMap::new();
        while head.starts_with(FORM) {
            let mut key = Vec::new();
            if copy_field(&mut content, &mut key)? == 0 {
                break;
            }
            let key = String::from_utf8(key).map_err(|_| BackupError::Damaged)?;
            index.insert(ObjectKey(key), begin + length - content.limit());
            copy_field(&mut content, &mut io::sink())?;
        }
        let length = content.limit();
        let state = crate::state::decode_from(&mut BufReader::new(&mut content), length)?;
        let file = content.into_inner().into_inner();
        Ok((Self { cluster_id, state }, BackupObjects { file, index }))
    }

    /// Makes `data_dir` that of the first coordinator of a new cluster, which goes on from this state.
    /// `address` is where others reach it.
    ///
    /// # Errors
    /// [`BackupError::DataDirectory`] if it has a log already.
    pub async fn restore(self, data_dir: &Path, address: &str) -> Result<Identity, BackupError> {
        let mut target = RestoreTarget::lock(data_dir).await?;
        target.write(self, address).await
    }
}

/// Writes a backup with stored objects, one at a time. Nothing is left unless it finishes.
#[derive(Debug)]
pub struct BackupWriter<'a> {
    backup: &'a Backup,
    path: &'a Path,
    file: BufWriter<tempfile::NamedTempFile>,
    /// The offset after the first line.
    start: u64,
}

impl<'a> BackupWriter<'a> {
    /// Starts a file that becomes `path`.
    ///
    /// # Errors
    /// When it cannot be created.
    pub fn create(backup: &'a Backup, path: &'a Path) -> io::Result<Self> {
        let directory = path
            .parent()
            .filter(|parent| !parent.as_os_str().is_empty());
        let file = tempfile::NamedTempFile::new_in(directory.unwrap_or(Path::new(".")))?;
        let mut file = BufWriter::with_capacity(BUFFER, file);
        writeln!(file, "{FORM}{}", backup.cluster_id)?;
        let start = file.stream_position()?;
        Ok(Self {
            backup,
            path,
            file,
            start,
        })
    }

    /// Adds an object.
    ///
    /// # Errors
    /// When it cannot be written.
    pub fn add(&mut self, key: &ObjectKey, content: &[u8]) -> io::Result<()> {
        self.field(key.0.as_bytes())?;
        self.field(content)
    }

    fn field(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all(&(bytes.len() as u64).to_be_bytes())?;
        self.file.write_all(bytes)
    }

    /// Adds the state, and makes the file durable.
    ///
    /// # Errors
    /// As [`Backup::write`].
    pub fn finish(mut self) -> Result<(), BackupError> {
        self.field(&[])?;
        crate::state::encode_into(&self.backup.state, &mut self.file)?;
        let mut file = self
            .file
            .into_inner()
            .map_err(io::IntoInnerError::into_error)?;
        file.seek(io::SeekFrom::Start(self.start))?;
        let mut digesting = Digesting::new(io::sink());
        io::copy(&mut file, &mut digesting)?;
        file.write_all(&digesting.finish().0)?;
        file.as_file().sync_all()?;
        file.persist_noclobber(self.path)
            .map_err(|error| error.error)?;
        Ok(())
    }
}

/// The stored objects in a backup file.
#[derive(Debug)]
pub struct BackupObjects {
    file: File,
    /// The offset of each object's content field.
    index: BTreeMap<ObjectKey, u64>,
}

impl BackupObjects {
    /// Whether the backup has an object.
    pub fn has(&self, key: &ObjectKey) -> bool {
        self.index.contains_key(key)
    }

    /// An object's content, if the backup has it.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub fn get(&mut self, key: &ObjectKey) -> io::Result<Option<Vec<u8>>> {
        let Some(offset) = self.index.get(key) else {
            return Ok(None);
        };
        self.file.seek(io::SeekFrom::Start(*offset))?;
        let mut content = Vec::new();
        copy_field(&mut self.file, &mut content)?;
        Ok(Some(content))
    }
}

/// Copies a length-prefixed field, and returns its length.
fn copy_field(from: &mut impl Read, to: &mut impl Write) -> io::Result<u64> {
    let mut length = [0; 8];
    from.read_exact(&mut length)?;
    io::copy(&mut from.take(u64::from_be_bytes(length)), to)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Coordinator;
    use crate::command::Outcome;
    use crate::coordinator::test_link::{TestLink, submit};
    use crate::model::{JobId, LogIndex, LogTime, RanTime};

    #[tokio::test]
    async fn a_new_cluster_goes_on_from_a_backup() {
        let (link, place) = (TestLink::default(), tempfile::tempdir().unwrap());
        let first = link
            .open(&place.path().join("a"), "a:1", &[])
            .await
            .unwrap();
        for job in 1..=30 {
            first.propose(submit(job)).await.unwrap();
        }
        let (cluster_id, state) = (first.identity().cluster_id.clone(), first.state());
        first.shutdown().await;
        let file = place.path().join("backup");
        let backup = Backup {
            cluster_id: cluster_id.clone(),
            state: State::clone(&state),
        };
        backup.write(&file).unwrap();
        backup.write(&file).unwrap_err();

        let data_dir = place.path().join("b");
        let (read, _) = Backup::read(&file).unwrap();
        assert_eq!(read.cluster_id, cluster_id);
        let identity = read.restore(&data_dir, "b:1").await.unwrap();
        assert_ne!(identity.cluster_id, cluster_id);
        let (again, _) = Backup::read(&file).unwrap();
        again.restore(&data_dir, "b:1").await.unwrap_err();
        for round in 1..=2 {
            let second: Coordinator = link.open(&data_dir, "b:1", &[]).await.unwrap();
            assert_eq!(second.identity().cluster_id, identity.cluster_id);
            let known = second.read().await.unwrap();
            assert_eq!(known.jobs.len(), 29 + round);
            let without_times = |state: &State| State {
                applied: LogIndex(0),
                now: LogTime(0),
                ran: RanTime(0),
                ..state.clone()
            };
            if round == 1 {
                assert_eq!(without_times(&known), without_times(&state));
            }
            let next = 30 + round as u128;
            let outcome = second.propose(submit(next)).await;
            assert_eq!(outcome, Ok(Outcome::Submitted(JobId(next))));
            second.shutdown().await;
        }
    }

    #[tokio::test]
    async fn a_stopped_coordinator_has_all_that_it_knew() {
        let (link, place) = (TestLink::default(), tempfile::tempdir().unwrap());
        let data_dir = place.path().join("a");
        Backup::of_stopped(&data_dir).await.unwrap_err();
        let member = link.open(&data_dir, "a:1", &[]).await.unwrap();
        for job in 1..=30 {
            member.propose(submit(job)).await.unwrap();
        }
        Backup::of_stopped(&data_dir).await.unwrap_err();
        let (cluster_id, state) = (member.identity().cluster_id.clone(), member.state());
        member.shutdown().await;
        for _ in 0..2 {
            let backup = Backup::of_stopped(&data_dir).await.unwrap();
            assert_eq!(backup.cluster_id, cluster_id);
            assert_eq!(backup.state.jobs, state.jobs);
        }
    }

    #[test]
    fn a_file_that_is_no_backup_or_was_altered_is_refused() {
        let place = tempfile::tempdir().unwrap();
        let file = place.path().join("backup");
        let backup = Backup {
            cluster_id: "x".to_owned(),
            state: State::default(),
        };
        backup.write(&file).unwrap();
        let bytes = std::fs::read(&file).unwrap();
        let refused = |bytes: &[u8]| {
            std::fs::write(&file, bytes).unwrap();
            Backup::read(&file).unwrap_err()
        };
        let mut altered = bytes.clone();
        altered[30] ^= 1;
        assert!(matches!(refused(&altered), BackupError::Damaged));
        let cut = &bytes[..bytes.len() - 1];
        assert!(matches!(refused(cut), BackupError::Damaged));
        assert!(matches!(refused(b"hello"), BackupError::NotABackup));
    }
}
