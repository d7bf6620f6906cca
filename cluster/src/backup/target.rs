//! The `raft/` directory during a restore. Nothing else of a data directory is touched: it can hold the object store.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use super::{Backup, BackupError};
use crate::coordinator::{DirectoryLock, Identity, draw_node_id, establish_restored};
use crate::raft;

const REPLACED: &str = "raft.replaced-";

/// A locked `raft/`. The lock file never moves, so a server that its supervisor restarts stays out until the end.
#[derive(Debug)]
pub struct RestoreTarget {
    directory: PathBuf,
    /// Where the previous content is.
    replaced: Option<PathBuf>,
    has_written: bool,
    _lock: DirectoryLock,
}

impl RestoreTarget {
    /// Locks the `raft/` of `data_dir`, which is created if needed.
    ///
    /// # Errors
    /// When a server is using it.
    pub async fn lock(data_dir: &Path) -> Result<Self, BackupError> {
        let directory = data_dir.join("raft");
        fs::create_dir_all(&directory)?;
        Ok(Self {
            _lock: DirectoryLock::take(&directory).await?,
            directory,
            replaced: None,
            has_written: false,
        })
    }

    /// Checks that no member is stored here.
    ///
    /// # Errors
    /// [`BackupError::DataDirectory`] if one is.
    pub fn ensure_unused(&self) -> Result<(), BackupError> {
        let has = |name: &str| self.directory.join(name).try_exists();
        if has("log.redb")? || has("identity")? {
            return Err(BackupError::DataDirectory(format!(
                "`{}` already contains a Raft log: add --replace to move it aside. Keep the rest of the data \
                 directory, which can hold the object store",
                self.directory.display()
            )));
        }
        Ok(())
    }

    /// Moves the content to the first unused `raft.replaced-N`, and returns that. It is beside `raft/`, or inside if
    /// that is a file system of its own. `None`: there was no content.
    ///
    /// # Errors
    /// When a file cannot be moved; call [`Self::roll_back`] then.
    pub fn move_aside(&mut self) -> io::Result<Option<PathBuf>> {
        if entries(&self.directory)?.is_empty() {
            return Ok(None);
        }
        let directory = &self.directory;
        let mut parent = directory.parent().unwrap_or(directory);
        if fs::metadata(parent.join("."))?.dev() != fs::metadata(directory)?.dev() {
            parent = directory;
        }
        let mut number = 1_u32;
        let replaced = loop {
            let candidate = parent.join(format!("{REPLACED}{number}"));
            match fs::create_dir(&candidate) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => number += 1,
                created => break created.map(|()| candidate)?,
            }
        };
        self.replaced = Some(replaced.clone());
        fs::set_permissions(&replaced, fs::metadata(directory)?.permissions())?;
        move_entries(directory, &replaced)?;
        Ok(Some(replaced))
    }

    /// Writes the first coordinator of a new cluster, which others reach at `address`.
    ///
    /// # Errors
    /// As [`Backup::restore`].
    pub async fn write(&mut self, backup: Backup, address: &str) -> Result<Identity, BackupError> {
        self.ensure_unused()?;
        self.has_written = true;
        let node = draw_node_id();
        let restored = raft::restore(&self.directory, node, address, backup.state).await;
        restored.map_err(|error| BackupError::DataDirectory(error.to_string()))?;
        // Last: a log without an identity, which an interruption leaves, is refused at the start.
        Ok(establish_restored(&self.directory.join("identity"), node)?)
    }

    /// Deletes what was written, and moves the previous content back.
    ///
    /// # Errors
    /// When a file cannot be deleted or moved.
    pub fn roll_back(self) -> io::Result<()> {
        if self.has_written {
            for entry in entries(&self.directory)? {
                if entry.file_type()?.is_dir() {
                    fs::remove_dir_all(entry.path())?;
                } else {
                    fs::remove_file(entry.path())?;
                }
            }
        }
        if let Some(replaced) = &self.replaced {
            move_entries(replaced, &self.directory)?;
            fs::remove_dir(replaced)?;
        }
        Ok(())
    }
}

/// A member's files. The identity is first, so that no server starts on half a directory.
fn entries(directory: &Path) -> io::Result<Vec<fs::DirEntry>> {
    let mut entries: Vec<fs::DirEntry> = fs::read_dir(directory)?.collect::<Result<_, _>>()?;
    entries.retain(|entry| {
        let name = entry.file_name();
        name != "lock" && name != "lost+found" && !name.to_string_lossy().starts_with(REPLACED)
    });
    entries.sort_by_key(|entry| entry.file_name() != "identity");
    Ok(entries)
}

fn move_entries(from: &Path, to: &Path) -> io::Result<()> {
    for entry in entries(from)? {
        fs::rename(entry.path(), to.join(entry.file_name()))?;
    }
    fs::File::open(to)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Coordinator;
    use crate::coordinator::test_link::{TestLink, submit};

    #[tokio::test]
    async fn a_replacement_holds_the_lock_and_can_be_rolled_back() {
        let home = tempfile::tempdir().unwrap();
        let data_dir = home.path();
        let link = TestLink::default();
        let member = link.open(data_dir, "a:1", &[]).await.unwrap();
        member.propose(submit(1)).await.unwrap();
        member.shutdown().await;
        fs::create_dir(data_dir.join("raft.replaced-1")).unwrap();

        let mut target = RestoreTarget::lock(data_dir).await.unwrap();
        target.ensure_unused().unwrap_err();
        let replaced = target.move_aside().unwrap().unwrap();
        assert!(replaced.ends_with("raft.replaced-2"));
        assert!(Coordinator::is_open(data_dir).unwrap());
        let empty = Backup {
            cluster_id: String::new(),
            state: crate::State::default(),
        };
        target.write(empty, "a:1").await.unwrap();
        target.roll_back().unwrap();

        let previous = Backup::of_stopped(data_dir).await.unwrap();
        assert_eq!(previous.cluster_id, member.identity().cluster_id);
        assert_eq!(previous.state.jobs.len(), 1);
        assert!(!replaced.try_exists().unwrap());
    }
}
