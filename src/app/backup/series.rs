//! Scheduled backups: dated files in one directory, of which the newest are retained.

use std::collections::BTreeSet;
use std::io;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::Context as _;
use cluster::backup::{Backup, BackupError};
use cluster::model::ObjectKey;
use humantime_serde::re::humantime::format_rfc3339_seconds;

use crate::roles::storage;
use crate::settings::Settings;

const PREFIX: &str = "framelane-";

/// Writes a backup into `directory`, and then deletes all but the newest `keep` of its cluster. Returns the file.
///
/// If the store has lost objects, the newest backup with each of them stays too, and the call fails.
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
    let lost = super::save(settings, &backup, &file, from_disk).await?;
    // With a wrong storage.url, the new file lacks the projects that the earlier ones have.
    let reached = if lost.is_empty() {
        super::note_time(settings, &backup.cluster_id).await
    } else {
        // An incomplete backup does not silence the alert.
        storage::connect_to_cluster(settings, &backup.cluster_id)
            .await
            .map(drop)
    };
    reached
        .with_context(|| format!("wrote `{}`, but deleted no earlier backup", file.display()))?;
    prune(directory, &name, &backup.cluster_id, keep, lost.clone())
        .with_context(|| format!("failed to delete old backups in `{}`", directory.display()))?;
    super::ensure_whole(&file, &lost)?;
    Ok(file)
}

/// Names have the cluster's ID, so that a cluster which was started empty by mistake displaces no backup of the real one.
fn suffix(cluster: &str) -> String {
    format!("-{cluster}.backup")
}

/// `newest` always stays, even if a wrong clock has given others later dates.
fn prune(
    directory: &Path,
    newest: &str,
    cluster: &str,
    keep: NonZeroUsize,
    mut lost: BTreeSet<ObjectKey>,
) -> io::Result<()> {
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
    for (position, name) in earlier.iter().rev().enumerate() {
        let file = directory.join(name);
        let is_needed = take_carried(&file, &mut lost).unwrap_or_else(|error| {
            tracing::warn!(%error, "failed to search `{}` for the lost objects", file.display());
            !matches!(error, BackupError::NotABackup | BackupError::Damaged)
        });
        if !is_needed && position + 1 >= keep.get() {
            std::fs::remove_file(file)?;
        }
    }
    Ok(())
}

/// Removes from `lost` the objects that the backup `file` carries, and returns whether there were any.
fn take_carried(file: &Path, lost: &mut BTreeSet<ObjectKey>) -> Result<bool, BackupError> {
    let before = lost.len();
    if before == 0 {
        return Ok(false);
    }
    let (_, carried) = Backup::read(file)?;
    lost.retain(|key| !carried.has(key));
    let count = before - lost.len();
    if count > 0 {
        tracing::warn!(
            "keeping `{}`, the newest backup with {count} of the lost objects",
            file.display()
        );
    }
    Ok(count > 0)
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
            BTreeSet::new(),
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

    #[test]
    fn the_newest_backup_with_each_lost_object_stays() {
        let directory = tempfile::tempdir().unwrap();
        let backup = Backup {
            cluster_id: "A".to_owned(),
            state: cluster::State::default(),
        };
        let objects =
            |names: &str| BTreeSet::from_iter(names.chars().map(|name| ObjectKey(name.into())));
        let name = |day| format!("framelane-2027010{day}T000000Z-A.backup");
        let days = [
            ("abc", false),
            ("abc", true),
            ("bc", true),
            ("c", false),
            ("c", true),
            ("c", true),
        ];
        for (day, (carried, _)) in days.iter().enumerate() {
            let file = directory.path().join(name(day));
            let mut writer = cluster::backup::BackupWriter::create(&backup, &file).unwrap();
            for key in objects(carried) {
                writer.add(&key, b"{}").unwrap();
            }
            writer.finish().unwrap();
        }
        let keep = NonZeroUsize::new(2).unwrap();
        prune(directory.path(), &name(5), "A", keep, objects("abz")).unwrap();
        for (day, (_, is_kept)) in days.into_iter().enumerate() {
            assert_eq!(
                directory.path().join(name(day)).try_exists().unwrap(),
                is_kept,
                "{day}"
            );
        }
    }
}
