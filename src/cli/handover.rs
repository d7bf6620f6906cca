//! Files that root writes into another user's data directory, as with `sudo framelane keys create`.
//!
//! They are handed over afterwards. Running as that user instead would break commands that also use root's files, such as a backup.

use std::fs::File;
use std::io;
use std::os::unix::fs::{MetadataExt as _, fchown};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use rustix::fs::{AtFlags, Dir, Mode, OFlags, Stat, fstat, openat, statat};
use rustix::io::Errno;

use crate::settings::Settings;

/// How far a file system's timestamps may lag.
const CLOCK_MARGIN: Duration = Duration::from_secs(60);

/// When dropped, gives root's new files to the owner of the data directory.
#[derive(Debug)]
pub(super) struct Handover {
    directories: Vec<(PathBuf, File)>,
    owner: Stat,
    since: SystemTime,
}

impl Handover {
    /// `None` unless this process is root's and the server is not.
    #[must_use]
    pub(super) fn of(settings: &Settings) -> Option<Self> {
        let data_dir = File::open(&settings.data_dir).ok()?;
        // A volume need not belong to the user that keeps state on it.
        let owner = statat(&data_dir, "raft", AtFlags::SYMLINK_NOFOLLOW)
            .or_else(|_| fstat(&data_dir))
            .ok()?;
        if !rustix::process::geteuid().is_root() || owner.st_uid == 0 {
            return None;
        }
        let mut directories = vec![(settings.data_dir.clone(), data_dir)];
        let objects = settings.objects_dir();
        if (!objects.starts_with(&settings.data_dir) || objects.is_symlink())
            && let Ok(store) = File::open(&objects)
            && fstat(&store).is_ok_and(|store| store.st_uid == owner.st_uid)
        {
            directories.push((objects, store));
        }
        Some(Self {
            directories,
            owner,
            since: SystemTime::now() - CLOCK_MARGIN,
        })
    }

    /// Uses descriptors and follows no link, so that the owner cannot redirect it to other files.
    fn hand_over(&self, directory: &File) -> io::Result<()> {
        let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        for entry in Dir::read_from(directory)? {
            let entry = entry?;
            if [c".", c".."].contains(&entry.file_name()) {
                continue;
            }
            let child = match openat(directory, entry.file_name(), flags, Mode::empty()) {
                // A link, a socket, or a file that a running server has deleted.
                Err(Errno::LOOP | Errno::NXIO | Errno::NOENT) => continue,
                opened => File::from(opened?),
            };
            let metadata = child.metadata()?;
            if metadata.uid() == 0 && metadata.modified()? >= self.since {
                fchown(&child, Some(self.owner.st_uid), Some(self.owner.st_gid))?;
            }
            if metadata.is_dir() {
                self.hand_over(&child)?;
            }
        }
        Ok(())
    }
}

impl Drop for Handover {
    fn drop(&mut self) {
        for (path, directory) in &self.directories {
            if let Err(error) = self.hand_over(directory) {
                errln!(
                    "warning: failed to give the new files in `{}` to user {}, so run `chown -R` on it: {error}",
                    path.display(),
                    self.owner.st_uid
                );
            }
        }
    }
}
