//! Speech cache entries that no job's marker names, so that no purge finds them. Older builds deleted those markers with
//! a job's working files.

use std::collections::BTreeSet;

use framelane_types::{JobId, ObjectKey};
use futures::stream::{self, StreamExt as _, TryStreamExt as _};

use crate::{ObjectStore, StoreError, keys};

const CONCURRENT: usize = 16;
/// The formats that those builds wrote.
const FORMATS: [&str; 2] = ["speech-1", "speech-2"];

/// Removes the entries of `workspace` that none of its `jobs` has marked, and returns their number. The jobs are read
/// after the entries, and a job writes its marker first, so the entries of running jobs stay.
///
/// # Errors
/// When the store fails.
pub async fn remove(
    store: &dyn ObjectStore,
    workspace: &str,
    jobs: impl FnOnce() -> Vec<JobId>,
) -> Result<usize, StoreError> {
    let mut unmarked = BTreeSet::new();
    for format in FORMATS {
        let prefix = format!("{}{workspace}/{format}/", keys::SEGMENTS);
        let listed = store.list(&prefix).await?;
        unmarked.extend(listed.into_iter().map(|entry| entry.key));
    }
    unmarked.retain(|key| !is_lock(key));
    let mut marked = stream::iter(jobs())
        .map(|job| marked_by(store, workspace, job))
        .buffer_unordered(CONCURRENT);
    while !unmarked.is_empty()
        && let Some(entries) = marked.try_next().await?
    {
        for entry in entries {
            unmarked.remove(&entry);
        }
    }
    let unmarked = Vec::from_iter(unmarked);
    store.delete_all(&unmarked).await?;
    Ok(unmarked.len())
}

/// A lock holds no data, and has no marker.
fn is_lock(key: &ObjectKey) -> bool {
    key.0
        .rsplit_once('/')
        .is_some_and(|(_, name)| name.starts_with("lock-"))
}

async fn marked_by(
    store: &dyn ObjectStore,
    workspace: &str,
    job: JobId,
) -> Result<Vec<ObjectKey>, StoreError> {
    let prefix = keys::cache_uses(job);
    let objects = store.list(&keys::job_prefix(job)).await?;
    Ok(objects
        .iter()
        .filter_map(|object| object.key.0.strip_prefix(&prefix))
        .flat_map(|entry| keys::cached_segment(workspace, entry))
        .collect())
}
