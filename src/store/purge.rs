//! Deletes the files of a purged render.

use framelane_types::JobId;
use futures::{StreamExt as _, TryStreamExt as _};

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
    let kept = [
        keys::composition(job).0,
        keys::findings_prefix(job),
        keys::findings_of_level_0(job).0,
        // A cancelled attempt may have cached a segment just now. The next call needs its record.
        keys::cache_uses(job),
        // The leader deletes these downloads once nothing else uses them.
        keys::source_uses(job),
    ];
    let mut objects = store.list(&keys::job_prefix(job)).await?;
    objects.retain(|object| !kept.iter().any(|prefix| object.key.0.starts_with(prefix)));
    futures::stream::iter(objects)
        .map(Ok)
        .try_for_each_concurrent(CONCURRENT_DELETES, |object| async move {
            store.delete(&object.key).await
        })
        .await
}
