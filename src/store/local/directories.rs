//! Directories exist only while they hold objects, like a bucket's prefixes. Any process may remove an empty one at any
//! time, so a write that loses its directory creates it again.

use std::fs::{self, File, Metadata};
use std::io;
use std::path::Path;
use std::time::Duration;

use super::Shared;

/// Of one write. Each retry needs another object of the directory to have been deleted meanwhile.
const ATTEMPTS: u32 = 100;
/// The age from which no write is about to use an empty directory.
const ABANDONED: Duration = Duration::from_secs(3600);

impl Shared {
    /// Runs `rename`, which moves a file to `path`, once the directories above it exist, and makes the result durable.
    pub(super) fn place<T>(
        &self,
        path: &Path,
        mut rename: impl FnMut() -> io::Result<T>,
    ) -> io::Result<T> {
        let parent = path.parent().unwrap_or(&self.root);
        let mut attempt = 1;
        let placed = loop {
            match self.create(parent).and_then(|()| rename()) {
                Err(error) if is_gone(&error) && attempt < ATTEMPTS => attempt += 1,
                result => break result?,
            }
        };
        // The object may have been deleted already, with its directory.
        unless_gone(sync(parent))?;
        Ok(placed)
    }

    /// Creates `directory` and those above it, durably.
    fn create(&self, directory: &Path) -> io::Result<()> {
        if directory == self.root || directory.try_exists()? {
            return Ok(());
        }
        let parent = directory.parent().unwrap_or(&self.root);
        self.create(parent)?;
        match fs::create_dir(directory) {
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(error),
            _ => sync(parent),
        }
    }

    /// Removes the directories that the deletion of `path` has left empty.
    pub(super) fn prune_above(&self, path: &Path) {
        self.prune(path.parent().unwrap_or(&self.root));
    }

    /// Removes an empty directory that a crash or an older build left.
    pub(super) fn prune_if_abandoned(&self, directory: &Path, metadata: &Metadata) {
        let age = metadata.modified().ok().and_then(|at| at.elapsed().ok());
        if self.prunes && age.is_some_and(|age| age > ABANDONED) {
            self.prune(directory);
        }
    }

    /// Removes `directory` and those above it, as far as they are empty. The few top-level directories stay.
    fn prune(&self, directory: &Path) {
        let depth = directory
            .strip_prefix(&self.root)
            .map_or(0, |below| below.iter().count());
        for directory in directory.ancestors().take(depth.saturating_sub(1)) {
            if fs::remove_dir(directory).is_err() {
                break;
            }
        }
    }
}

fn sync(directory: &Path) -> io::Result<()> {
    File::open(directory)?.sync_all()
}

/// NFS reports a directory that another machine removed as stale.
pub(super) fn is_gone(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::NotFound | io::ErrorKind::StaleNetworkFileHandle
    )
}

/// `None`: the file or directory was removed meanwhile.
pub(super) fn unless_gone<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use framelane_types::ObjectKey;

    use super::*;
    use crate::{LocalStore, ObjectStore as _};

    fn key(text: &str) -> ObjectKey {
        ObjectKey(text.to_owned())
    }

    #[tokio::test]
    async fn a_directory_is_removed_with_its_last_object() {
        let root = tempfile::tempdir().unwrap();
        let store = LocalStore::open(root.path()).unwrap();
        for name in ["top/a/b/1", "top/a/b/2", "top/c/d/1"] {
            store.put(key(name), "x".into()).await.unwrap();
        }
        store.delete(&key("top/a/b/1")).await.unwrap();
        store.delete_prefix("top/c/d/").await.unwrap();
        assert_eq!(store.children("top/").await.unwrap(), ["a"]);
        store.delete(&key("top/a/b/2")).await.unwrap();
        assert_eq!(root.path().join("top").read_dir().unwrap().count(), 0);
    }

    #[tokio::test]
    async fn a_listing_removes_abandoned_directories() {
        let root = tempfile::tempdir().unwrap();
        let store = LocalStore::open(root.path()).unwrap();
        let old = root.path().join("top/old/text");
        fs::create_dir_all(&old).unwrap();
        fs::create_dir_all(root.path().join("top/new/text")).unwrap();
        File::open(old)
            .unwrap()
            .set_modified(SystemTime::UNIX_EPOCH)
            .unwrap();
        assert_eq!(store.list("top/").await.unwrap(), []);
        assert_eq!(store.children("top/").await.unwrap(), ["new"]);
    }

    #[tokio::test]
    async fn the_incoming_directory_is_created_again_only_beside_a_marker() {
        for is_marked in [true, false] {
            let root = tempfile::tempdir().unwrap();
            let store = LocalStore::open(root.path()).unwrap();
            let marker = if is_marked {
                "markers/cluster-A"
            } else {
                "markers/time"
            };
            store.put(key(marker), "x".into()).await.unwrap();
            let incoming = root.path().join(".incoming");
            for write in 0..3 {
                let _ = fs::remove_dir(&incoming);
                let new = key(&format!("top/{write}"));
                let result = match write {
                    0 => store.put(new, "x".into()).await.map(drop),
                    1 => store.put_if_absent(new, "x".into()).await.map(drop),
                    _ => store.copy(&key(marker), &new).await,
                };
                match result {
                    Ok(()) => assert!(is_marked),
                    Err(error) => assert!(!is_marked && error.is_outage(), "{error}"),
                }
                assert_eq!(incoming.try_exists().unwrap(), is_marked);
            }
        }
    }

    #[test]
    fn a_write_that_loses_its_directory_creates_it_again() {
        let root = tempfile::tempdir().unwrap();
        let shared = LocalStore::open(root.path()).unwrap().shared;
        let path = shared.root.join("top/a/b/1");
        let mut losses = 0..3;
        let write = || {
            if losses.next().is_some() {
                shared.prune_above(&path);
            }
            fs::write(&path, "x")
        };
        shared.place(&path, write).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"x");
        let missing = shared.place(&path, || fs::rename(root.path().join("missing"), &path));
        assert_eq!(missing.unwrap_err().kind(), io::ErrorKind::NotFound);
    }

    #[tokio::test]
    async fn every_kind_of_write_survives_deletions_in_its_directory() {
        let root = tempfile::tempdir().unwrap();
        let store = LocalStore::open(root.path()).unwrap();
        let original = store.put(key("original"), "x".into()).await.unwrap();
        let writer = async |name: &str| {
            let key = key(&format!("top/a/b/{name}"));
            let file = root.path().join(name);
            for round in 0..100 {
                match round % 4 {
                    0 => drop(store.put(key.clone(), "x".into()).await.unwrap()),
                    1 => assert!(store.put_if_absent(key.clone(), "x".into()).await.unwrap()),
                    2 => store.copy(&original.key, &key).await.unwrap(),
                    _ => {
                        fs::write(&file, "x").unwrap();
                        store.put_file(key.clone(), &file, None).await.unwrap();
                    }
                }
                assert_eq!(store.get(&key).await.unwrap(), "x");
                store.delete(&key).await.unwrap();
                store.list("top/").await.unwrap();
            }
        };
        futures::join!(writer("1"), writer("2"));
    }
}
