//! A sole coordinator whose data directory is a copy of a running one's, as in a cloned VM. No quorum can tell the two
//! apart, so the one that starts later gives way.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};

use super::heartbeat::{Beat, directory_id};
use super::takeover::{self, SILENCE};
use crate::roles::storage;
use crate::roles::store_time::store_time;
use crate::settings::Settings;
use crate::store::{ObjectStore, StoreError, keys};

/// The file that records a rejection. Without it, a supervisor would restart the copy until the original is down.
fn record(settings: &Settings) -> PathBuf {
    settings.data_dir.join("raft/duplicate-v1")
}

/// Its content, which limits the rejection to one store.
fn store_name(settings: &Settings) -> String {
    format!(
        "{}\n{}\n",
        storage::place(settings),
        settings.storage.endpoint
    )
}

fn reason(settings: &Settings) -> String {
    format!(
        "another server with a copy of this data directory was running on the object store `{}`, and each would \
         delete the other's files. If this one is the clone, set storage.url to a copy of the store. If it is to \
         replace the other, stop that one for good, and delete `{}`",
        storage::place(settings),
        record(settings).display()
    )
}

/// Fails if the data directory was rejected on this store.
pub(crate) fn ensure_not_rejected(settings: &Settings) -> anyhow::Result<()> {
    let path = record(settings);
    match std::fs::read_to_string(&path) {
        Ok(store) => ensure!(store != store_name(settings), reason(settings)),
        // An online backup needs no access to the directory, and a server without access cannot open its log.
        Err(error)
            if matches!(
                error.kind(),
                io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied
            ) => {}
        Err(error) => return Err(error).context(format!("failed to read `{}`", path.display())),
    }
    Ok(())
}

/// Rejects the start if another writer's heartbeat advances. It waits only for a recent beat from another directory.
pub(super) async fn ensure_only_copy(
    settings: &Settings,
    store: &dyn ObjectStore,
    cluster: &str,
) -> anyhow::Result<()> {
    ensure_not_rejected(settings)?;
    if are_last_beats_from(&directory_id(&settings.data_dir), store, cluster).await?
        || !takeover::is_written_within(store, SILENCE).await?
    {
        return Ok(());
    }
    let path = record(settings);
    if let Err(error) = std::fs::write(&path, store_name(settings)) {
        tracing::error!(%error, "failed to write `{}`", path.display());
    }
    bail!(reason(settings))
}

/// Whether `directory` wrote every beat in the [`SILENCE`] up to the newest.
async fn are_last_beats_from(
    directory: &str,
    store: &dyn ObjectStore,
    cluster: &str,
) -> Result<bool, StoreError> {
    let index = keys::heartbeat(cluster);
    let mut markers = store.list(keys::MARKERS).await?;
    markers.retain(|marker| marker.key.0.starts_with(&index.0));
    // A beat that is dated in the future must not hide those of the present.
    if !markers.is_empty()
        && let Ok(now) = store_time(store).await
    {
        for marker in &mut markers {
            marker.used_at = marker.used_at.min(now);
        }
    }
    // Of equal times, the index counts as the earlier.
    let Some(newest) = markers
        .iter()
        .max_by_key(|marker| (marker.used_at, &marker.key))
    else {
        return Ok(true);
    };
    if newest.key == index {
        return Ok(false);
    }
    for marker in &markers {
        if Duration::from_millis(newest.used_at.millis_since(marker.used_at)) < SILENCE
            && let Some(beat) = Beat::read(store, &marker.key).await?
            && beat.directory != directory
        {
            return Ok(false);
        }
    }
    Ok(true)
}
