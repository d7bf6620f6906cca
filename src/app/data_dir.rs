//! Keeps other local users out of a data directory that was created beforehand, as Docker and `mkdir` do.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Component, Path};

/// The names of the server's subdirectories, up to the first dot, as in `raft.replaced-1`. Others are left alone: the
/// data directory may be a mount with `lost+found`, or the user's working directory.
const SUBDIRECTORIES: [&str; 4] = ["cache", "objects", "raft", "scratch"];

/// Gives mode 0700 to the server's subdirectories of `data_dir`, which is canonical, and to the one that contains the
/// object store. A failure is only logged, because a volume may belong to another user or have no modes.
pub(super) fn make_private(data_dir: &Path, objects: &Path) {
    let objects = objects.canonicalize().unwrap_or_default();
    let store = objects.strip_prefix(data_dir).ok();
    let store = store.and_then(|path| path.components().next());
    for entry in fs::read_dir(data_dir).into_iter().flatten().flatten() {
        let name = entry.file_name();
        let path = entry.path();
        let is_own = path
            .file_prefix()
            .is_some_and(|prefix| SUBDIRECTORIES.iter().any(|own| prefix == *own));
        if (is_own || store == Some(Component::Normal(&name)))
            && let Err(error) = restrict(&path)
        {
            let directory = path.display();
            tracing::warn!(%directory, %error, "failed to set mode 0700, so other users may be able to read its files");
        }
    }
}

/// A symbolic link is not followed: what it leads to is stored elsewhere.
fn restrict(path: &Path) -> io::Result<()> {
    let metadata = path.symlink_metadata()?;
    if metadata.is_dir() && metadata.permissions().mode() & 0o077 != 0 {
        fs::set_permissions(path, Permissions::from_mode(0o700))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_servers_own_subdirectories_become_private() {
        let cases = [
            ("data", 0o755),
            ("data/cache", 0o700),
            ("data/raft", 0o700),
            ("data/raft.replaced-1", 0o700),
            ("data/scratch", 0o700),
            ("data/stores", 0o700),
            ("data/stores/main", 0o755),
            ("data/rafting", 0o755),
            ("data/videos", 0o755),
            ("elsewhere", 0o755),
        ];
        let home = tempfile::tempdir().unwrap();
        let home = home.path().canonicalize().unwrap();
        for (name, _) in cases {
            fs::create_dir(home.join(name)).unwrap();
            fs::set_permissions(home.join(name), Permissions::from_mode(0o755)).unwrap();
        }
        std::os::unix::fs::symlink("../elsewhere", home.join("data/objects")).unwrap();
        for objects in ["data/objects", "data/stores/main"] {
            make_private(&home.join("data"), &home.join(objects));
        }
        for (name, expected) in cases {
            let mode = home.join(name).metadata().unwrap().permissions().mode();
            assert_eq!(mode & 0o777, expected, "{name}");
        }
    }
}
