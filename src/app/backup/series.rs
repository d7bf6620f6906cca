//! Scheduled backups: dated files in one directory, of which the newest are retained.

use std::io;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::Context as _;
use humantime_serde::re::humantime::format_rfc3339_seconds;

use crate::settings::Settings;

const PREFIX: &str = "framelane-";

/// Writes a backup into `directory`, and then deletes all but the newest `keep` of its cluster. Returns the file.
pub(crate) async fn write_series(
    settings: &Settings,
    directory: &Path,
    keep: NonZeroUsize,
    from_disk: bool,
) -> anyhow::Result<PathBuf> {
    std::fs::create_dir_all(directory)
        .with_context(|| format!("failed to create `{}`", directory.display()))?;
    let backup = super::take(settings, from_disk).await?;
    let date = format_rfc3339_seconds(SystemTime::now()).to_string();
    let name = format!(
        "{PREFIX}{}{}",
        date.replace(['-', ':'], ""),
        suffix(&backup.cluster_id)
    );
    let file = directory.join(&name);
    super::save(settings, &backup, &file).await?;
    // With a wrong storage.url, the new file lacks the projects that the earlier ones have.
    let noted = super::note_time(settings, &backup.cluster_id).await;
    noted.with_context(|| format!("wrote `{}`, but deleted no earlier backup", file.display()))?;
    prune(directory, &name, &backup.cluster_id, keep)
        .with_context(|| format!("failed to delete old backups in `{}`", directory.display()))?;
    Ok(file)
}

/// Names have the cluster's ID, so that a cluster which was started empty by mistake displaces no backup of the real one.
fn suffix(cluster: &str) -> String {
    format!("-{cluster}.backup")
}

/// `newest` always stays, even if a wrong clock has given others later dates.
fn prune(directory: &Path, newest: &str, cluster: &str, keep: NonZeroUsize) -> io::Result<()> {
    let suffix = suffix(cluster);
    let mut earlier = Vec::new();
    for entry in std::fs::read_dir(directory)? {
        let name = entry?.file_name().into_string().unwrap_or_default();
        let date = name
            .strip_prefix(PREFIX)
            .and_then(|rest| rest.strip_suffix(&suffix));
        if date.is_some_and(|date| date.len() == "20270101T000000Z".len()) && name != newest {
            earlier.push(name);
        }
    }
    earlier.sort_unstable();
    for name in earlier.iter().rev().skip(keep.get() - 1) {
        std::fs::remove_file(directory.join(name))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_oldest_dated_files_of_the_same_cluster_are_deleted() {
        let directory = tempfile::tempdir().unwrap();
        let files = [
            ("framelane-20270101T000000Z-A.backup", true),
            ("framelane-20270102T000000Z-A.backup", false),
            ("framelane-20270103T000000Z-A.backup", true),
            ("framelane-20260101T000000Z-B.backup", true),
            ("framelane-0-before-the-upgrade-A.backup", true),
            ("notes.txt", true),
        ];
        for (name, _) in files {
            std::fs::write(directory.path().join(name), "").unwrap();
        }
        prune(
            directory.path(),
            files[0].0,
            "A",
            NonZeroUsize::new(2).unwrap(),
        )
        .unwrap();
        for (name, is_kept) in files {
            assert_eq!(
                directory.path().join(name).try_exists().unwrap(),
                is_kept,
                "{name}"
            );
        }
    }
}
