//! Putting an object only where there is none: the server decides, so that of several processes one
//! succeeds.

use bytes::Bytes;
use framelane_types::ObjectKey;
use object_store::{Error, ObjectStore as _, ObjectStoreExt as _, PutMode, PutOptions, PutPayload};

use super::S3Store;
use crate::{ObjectStore as _, StoreError};

impl S3Store {
    /// Puts bytes unless there is an object at the key, and returns whether it did. Where the server
    /// ignores or rejects the condition, as Google Cloud Storage ignores it, only a HEAD request decides.
    pub(super) async fn put_new(&self, key: ObjectKey, bytes: Bytes) -> Result<bool, StoreError> {
        let path = self.bucket.path(&key)?;
        if self.bucket.quick.head(&path).await.is_ok() {
            return Ok(false);
        }
        let options = PutOptions {
            mode: PutMode::Create,
            ..PutOptions::default()
        };
        let payload = PutPayload::from(bytes.clone());
        // Servers without conditional writes respond with 501.
        match self.bucket.quick.put_opts(&path, payload, options).await {
            Ok(_) => return Ok(true),
            Err(Error::AlreadyExists { .. }) => return Ok(false),
            Err(error) => tracing::debug!(%key, %error, "conditional PUT failed"),
        }
        if self.head(&key).await?.is_some() {
            return Ok(false);
        }
        self.put(key, bytes).await?;
        Ok(true)
    }
}
