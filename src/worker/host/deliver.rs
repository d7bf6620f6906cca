//! The node's side of a delivery: a completed render's file to the place its request names.
//! To do it twice is to do it once.

use std::path::Path;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

use cluster::model::{Artifact, Failure, JobId, ObjectRef};
use futures::future::BoxFuture;
use futures::{StreamExt as _, TryFutureExt as _, TryStreamExt as _};

use super::{Shared, goes_on};
use crate::failure;
use crate::plan::RequestObject;
use crate::store::{ByteStream, ObjectAbout, StoreError, keys, moving_file, read_verified};
use crate::timeline::subtitle_file;

/// A bucket that renders may be delivered to.
pub trait Bucket: Send + Sync + 'static {
    /// Puts a local file at `key`, in place of what is there.
    fn put<'a>(
        &'a self,
        key: &'a str,
        file: &'a Path,
        about: &'a ObjectAbout,
    ) -> BoxFuture<'a, Result<(), StoreError>>;

    /// Puts the bytes of `object` as they come. They must not become visible if the stream fails. `None`: this bucket
    /// takes only files.
    fn put_stream<'a>(
        &'a self,
        _key: &'a str,
        _object: &'a ObjectRef,
        _bytes: ByteStream,
        _about: &'a ObjectAbout,
    ) -> Option<BoxFuture<'a, Result<(), StoreError>>> {
        None
    }
}

/// Copies `artifact` of `render`, with its subtitle file, to the destination of `request`.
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
    let target = Target {
        name,
        bucket: &**bucket,
    };
    // The captions go first, so that they exist when the output triggers a bucket notification.
    if let Some(captions) = keys::captions_of(&artifact.object) {
        let about = ObjectAbout {
            content_type: subtitle_file::SRT_TYPE.to_owned(),
            filename: Some(subtitle_file::name_beside(&artifact.filename, "srt")),
        };
        let key = subtitle_file::name_beside(key, "srt");
        copy(shared, &captions, &about, target, &key, scratch, progress).await?;
    }
    let about = ObjectAbout {
        content_type: artifact.content_type.clone(),
        filename: Some(artifact.filename.clone()),
    };
    copy(
        shared,
        &artifact.object,
        &about,
        target,
        key,
        scratch,
        progress,
    )
    .await
}

/// A bucket with its configured name.
#[derive(Clone, Copy)]
struct Target<'a> {
    name: &'a str,
    bucket: &'a dyn Bucket,
}

async fn copy(
    shared: &Shared,
    object: &ObjectRef,
    about: &ObjectAbout,
    Target { name, bucket }: Target<'_>,
    key: &str,
    scratch: &Path,
    progress: &Arc<AtomicU64>,
) -> Result<(), Failure> {
    let size = object.size;
    let read_failure = Arc::new(OnceLock::new());
    let failed = Arc::clone(&read_failure);
    let bytes = read_verified(Arc::clone(&shared.store), object.clone())
        .try_flatten_stream()
        .inspect_err(move |error| {
            failed.get_or_init(|| failure::of_store(error));
        });
    if let Some(putting) = bucket.put_stream(key, object, bytes.fuse().boxed(), about) {
        let put = moving_file(size, goes_on(progress), putting).await;
        return put.map_err(|error| {
            read_failure
                .get()
                .cloned()
                .unwrap_or_else(|| refused(name, &error))
        });
    }
    let bringing = shared.store.local_file(object, scratch);
    let file = moving_file(size, goes_on(progress), bringing).await;
    let file = file.map_err(|error| failure::of_store(&error))?;
    let put = moving_file(size, goes_on(progress), bucket.put(key, &file, about)).await;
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
