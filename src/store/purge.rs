//! Deletes the files of a purged render.

use framelane_types::JobId;
use futures::{StreamExt as _, TryStreamExt as _};

use crate::job_objects::JobObject;
use crate::{ObjectStore, StoreError, keys, segment_cache};

const CONCURRENT_DELETES: usize = 16;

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
    segment_cache::purge(store, workspace, job).await?;
    let mut objects = store.list(&keys::job_prefix(job)).await?;
    // Markers stay: a cancelled attempt may have cached a segment just now, which the next call removes, and the leader
    // deletes the downloads once nothing else uses them.
    objects.retain(|object| JobObject::of(job, &object.key) == JobObject::File);
    futures::stream::iter(objects)
        .map(Ok)
        .try_for_each_concurrent(CONCURRENT_DELETES, |object| async move {
            store.delete(&object.key).await
        })
        .await
}
