//! A bucket that finished renders are delivered to. It belongs to the client: keys are the
//! client's, and puts may be the only allowed calls.

use std::path::Path as FilePath;
use std::time::Duration;

use framelane_types::{ObjectKey, ObjectRef};
use object_store::ObjectStoreExt as _;
use object_store::PutPayload;
use object_store::aws::Checksum;
use object_store::path::Path;

use super::bucket::{Bucket, S3Options};
use super::error;
use super::upload::Upload;
use crate::open::within;
use crate::{ByteStream, ObjectAbout, StoreError};

/// What a probe puts, and takes away where it may.
const PROBE: &str = ".framelane-probe";

/// A bucket to deliver to.
#[derive(Debug, Clone)]
pub struct Destination {
    bucket: Bucket,
}

impl Destination {
    /// A destination in the bucket, which is not contacted yet. With an `algorithm`, uploads carry a checksum, as Object
    /// Lock requires.
    ///
    /// # Errors
    /// [`StoreError::Io`] for invalid options, or an algorithm other than `sha256` and `crc64nvme`.
    pub fn open(options: S3Options, algorithm: Option<&str>) -> Result<Self, StoreError> {
        let checksum = match algorithm {
            None => None,
            Some("sha256") => Some(Checksum::SHA256),
            Some("crc64nvme") => Some(Checksum::CRC64NVME),
            Some(other) => {
                return Err(error::unusable(format!(
                    "unknown checksum `{other}`: use `sha256` or `crc64nvme`"
                )));
            }
        };
        let bucket = Bucket {
            reuses_keys: true,
            ..Bucket::open(options, checksum)?
        };
        Ok(Self { bucket })
    }

    /// Puts a local file at `key`, in place of what is there. The file stays. To do it twice
    /// is to do it once.
    ///
    /// # Errors
    /// [`StoreError::NotFound`] when `key` is none (empty, or with an empty, `.` or `..` part);
    /// else the default of the bucket.
    pub async fn put_file_at(
        &self,
        key: &str,
        file: &FilePath,
        about: Option<&ObjectAbout>,
    ) -> Result<ObjectRef, StoreError> {
        let key = ObjectKey(key.to_owned());
        let path = self.bucket.path(&key)?;
        self.bucket.put_file(key, path, file, about, None).await
    }

    /// Like [`Self::put_file_at`] for the bytes of `object`. Nothing becomes visible unless the stream ends without error.
    ///
    /// # Errors
    /// Also that of the stream.
    pub async fn put_stream_at(
        &self,
        key: &str,
        object: &ObjectRef,
        bytes: ByteStream,
        about: &ObjectAbout,
    ) -> Result<(), StoreError> {
        let key = &ObjectKey(key.to_owned());
        let upload = Upload {
            key,
            path: self.bucket.path(key)?,
            about: Some(about),
            size: Some(object.size),
            sha256: Some(object.sha256),
        };
        self.bucket.upload(upload, bytes).await.map(drop)
    }

    /// Puts a small object, and deletes it if that is allowed.
    ///
    /// # Errors
    /// Why it cannot be put, or [`StoreError::Io`] after `deadline`.
    pub async fn probe(&self, deadline: Duration) -> Result<(), StoreError> {
        let path = Path::from(PROBE);
        let attempt = async {
            let put = self.bucket.quick.put(&path, PutPayload::new()).await;
            put.map_err(|error| error::of(&error, &ObjectKey(PROBE.to_owned())))?;
            if let Err(error) = self.bucket.quick.delete(&path).await {
                tracing::debug!(%error, "failed to delete the probe object from the destination");
            }
            Ok(())
        };
        within(deadline, attempt).await
    }
}
