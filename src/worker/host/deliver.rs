//! The node's side of a delivery: a completed render's file to the place its request names.
//! To do it twice is to do it once.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use cluster::model::{Artifact, Failure, JobId, ObjectRef};
use futures::future::BoxFuture;

use super::{Shared, goes_on};
use crate::failure;
use crate::plan::RequestObject;
use crate::store::{ObjectAbout, StoreError, moving_file};

/// A bucket that renders may be delivered to.
pub trait Bucket: Send + Sync + 'static {
    /// Puts a local file at `key`, in place of what is there.
    fn put<'a>(
        &'a self,
        key: &'a str,
        file: &'a Path,
        about: &'a ObjectAbout,
    ) -> BoxFuture<'a, Result<(), StoreError>>;
}

/// Copies `artifact` of `render` to the destination of `request`.
pub(super) async fn deliver(
    shared: &Shared,
    render: JobId,
    artifact: &Artifact,
    request: &ObjectRef,
    scratch: &Path,
    progress: &Arc<AtomicU64>,
) -> Result<(), Failure> {
    let bytes = shared.store.get(&request.key).await;
    let bytes = bytes.map_err(|error| failure::of_store(&error))?;
    let request =
        RequestObject::from_bytes(&bytes).map_err(|error| failure::engine(error.to_string()))?;
    let wanted = &request.composition["destination"]["s3"];
    let (Some(name), Some(key)) = (wanted["bucket"].as_str(), wanted["key"].as_str()) else {
        return Err(failure::engine(format!("{render} has no destination")));
    };
    let key = &format!("{}{key}", request.destination_prefix);
    let Some(bucket) = shared.buckets.get(name) else {
        let message = format!("bucket `{name}` is not configured on this node");
        return Err(failure::passing("storage_unavailable", message, None));
    };
    let size = artifact.object.size;
    let bringing = shared.store.local_file(&artifact.object, scratch);
    let file = moving_file(size, goes_on(progress), bringing).await;
    let file = file.map_err(|error| failure::of_store(&error))?;
    let about = ObjectAbout {
        content_type: artifact.content_type.clone(),
        filename: Some(artifact.filename.clone()),
    };
    let put = moving_file(size, goes_on(progress), bucket.put(key, &file, &about)).await;
    put.map_err(|error| refused(name, &error))
}

fn refused(name: &str, error: &StoreError) -> Failure {
    let mut message = format!("failed to upload to bucket `{name}`: {error}");
    let mut cause = std::error::Error::source(error);
    while let Some(deeper) = cause {
        message = format!("{message}: {deeper}");
        cause = deeper.source();
    }
    failure::passing("storage_unavailable", message, None)
}
