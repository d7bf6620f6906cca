//! Deletes the files of a purged render.

use framelane_types::JobId;

use crate::job_objects::JobObject;
use crate::{ObjectStore, StoreError, keys, segment_cache};

/// Deletes a render's outputs, working files and cache entries. The request and the findings stay: its record is made
/// from them. Safe to repeat.
///
/// # Errors
/// When the store fails.
pub async fn render(
    store: &dyn ObjectStore,
    workspace: &str,
    job: JobId,
) -> Result<(), StoreError> {
    let objects = store.list(&keys::job_prefix(job)).await?;
    // Markers stay: a cancelled attempt may have cached a segment just now, which the next call removes, and the leader
    // deletes the downloads once nothing else uses them.
    let files: Vec<_> = objects
        .iter()
        .map(|object| object.key.clone())
        .filter(|key| JobObject::of(job, key) == JobObject::File)
        .collect();
    let entries = segment_cache::purge_listed(store, workspace, job, &objects);
    let (entries, files) = futures::future::join(entries, store.delete_all(&files)).await;
    entries.and(files)
}
