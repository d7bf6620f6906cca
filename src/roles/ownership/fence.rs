//! The store as a server uses it: every deletion first checks that the cluster still owns it, and a store that
//! is missing or rejects every request is an outage.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use cluster::model::{ObjectKey, ObjectRef};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use futures::stream::BoxStream;

use super::Ownership;
use crate::store::{
    ByteStream, Listed, ObjectAbout, ObjectStore, Presign, Purpose, StoreError, fail_fast,
};

type Call<'a, T> = BoxFuture<'a, Result<T, StoreError>>;

pub(super) struct Fenced {
    ownership: Ownership,
    /// The same without long retries; `None` if this is that one.
    quick: Option<Box<Self>>,
}

impl Fenced {
    pub(super) fn new(ownership: Ownership) -> Self {
        let quick = Self {
            ownership: ownership.clone(),
            quick: None,
        };
        Self {
            ownership,
            quick: Some(Box::new(quick)),
        }
    }

    fn store(&self) -> &dyn ObjectStore {
        let store = &*self.ownership.0.store;
        match self.quick {
            Some(_) => store,
            None => fail_fast(store),
        }
    }

    fn if_present<'a, T: Send + 'a>(
        &'a self,
        request: impl FnOnce() -> Call<'a, T> + Send + 'a,
    ) -> Call<'a, T> {
        async move {
            self.ownership.permit_read()?;
            match request().await {
                Ok(response) => Ok(response),
                Err(error) => Err(self.ownership.diagnose(error).boxed().await),
            }
        }
        .boxed()
    }

    fn if_mounted<'a, T: Send + 'a>(
        &'a self,
        write: impl FnOnce() -> Call<'a, T> + Send + 'a,
    ) -> Call<'a, T> {
        async move {
            self.ownership.ensure_mounted().await?;
            self.if_present(write).await
        }
        .boxed()
    }

    fn if_owned<'a>(&'a self, delete: impl FnOnce() -> Call<'a, ()> + Send + 'a) -> Call<'a, ()> {
        async move {
            self.ownership.permit_deletion().await?;
            // On an empty mount point, a purge would succeed and leave its files.
            self.ownership.ensure_mounted().await?;
            delete().await
        }
        .boxed()
    }
}

impl ObjectStore for Fenced {
    fn delete<'a>(&'a self, key: &'a ObjectKey) -> Call<'a, ()> {
        self.if_owned(move || self.store().delete(key))
    }

    fn delete_all<'a>(&'a self, keys: &'a [ObjectKey]) -> Call<'a, ()> {
        if keys.is_empty() {
            return async { Ok(()) }.boxed();
        }
        self.if_owned(move || self.store().delete_all(keys))
    }

    fn delete_prefix<'a>(&'a self, prefix: &'a str) -> Call<'a, ()> {
        self.if_owned(move || self.store().delete_prefix(prefix))
    }

    fn fail_fast(&self) -> Option<&dyn ObjectStore> {
        self.quick.as_deref().map(|quick| quick as _)
    }

    fn admit(&self, purpose: Purpose, bytes: u64) -> Result<(), StoreError> {
        self.store().admit(purpose, bytes)
    }

    fn used(&self) -> Option<u64> {
        self.store().used()
    }

    fn put(&self, key: ObjectKey, bytes: Bytes) -> Call<'_, ObjectRef> {
        self.if_mounted(move || self.store().put(key, bytes))
    }

    fn put_if_absent(&self, key: ObjectKey, bytes: Bytes) -> Call<'_, bool> {
        self.if_mounted(move || self.store().put_if_absent(key, bytes))
    }

    fn put_stream<'a>(
        &'a self,
        key: ObjectKey,
        bytes: BoxStream<'a, Result<Bytes, StoreError>>,
    ) -> Call<'a, ObjectRef> {
        self.if_mounted(move || self.store().put_stream(key, bytes))
    }

    fn put_file<'a>(
        &'a self,
        key: ObjectKey,
        file: &'a Path,
        about: Option<&'a ObjectAbout>,
    ) -> Call<'a, ObjectRef> {
        self.if_mounted(move || self.store().put_file(key, file, about))
    }

    fn put_hashed<'a>(&'a self, object: &'a ObjectRef, file: &'a Path) -> Call<'a, ObjectRef> {
        self.if_mounted(move || self.store().put_hashed(object, file))
    }

    fn get<'a>(&'a self, key: &'a ObjectKey) -> Call<'a, Bytes> {
        self.if_present(move || self.store().get(key))
    }

    fn read<'a>(&'a self, key: &'a ObjectKey, range: Option<Range<u64>>) -> Call<'a, ByteStream> {
        self.if_present(move || self.store().read(key, range))
    }

    fn copy<'a>(&'a self, from: &'a ObjectKey, to: &'a ObjectKey) -> Call<'a, ()> {
        self.if_mounted(move || self.store().copy(from, to))
    }

    fn copy_sized<'a>(&'a self, from: &'a ObjectKey, to: &'a ObjectKey, size: u64) -> Call<'a, ()> {
        self.if_mounted(move || self.store().copy_sized(from, to, size))
    }

    fn object_ref<'a>(&'a self, key: &'a ObjectKey) -> Call<'a, Option<ObjectRef>> {
        self.if_present(move || self.store().object_ref(key))
    }

    fn presign(&self, request: &Presign) -> Option<Call<'_, String>> {
        let url = self.store().presign(request)?;
        Some(match request {
            Presign::Get { .. } => url,
            Presign::Put { .. } => self.if_present(move || url),
        })
    }

    fn presign_download(
        &self,
        key: ObjectKey,
        ttl: Duration,
        about: ObjectAbout,
    ) -> Option<Call<'_, String>> {
        self.store().presign_download(key, ttl, about)
    }

    fn local_file<'a>(&'a self, object: &'a ObjectRef, scratch: &'a Path) -> Call<'a, PathBuf> {
        self.if_present(move || self.store().local_file(object, scratch))
    }

    fn head<'a>(&'a self, key: &'a ObjectKey) -> Call<'a, Option<u64>> {
        self.if_present(move || self.store().head(key))
    }

    fn list<'a>(&'a self, prefix: &'a str) -> Call<'a, Vec<Listed>> {
        self.if_present(move || self.store().list(prefix))
    }

    fn children<'a>(&'a self, prefix: &'a str) -> Call<'a, Vec<String>> {
        self.if_present(move || self.store().children(prefix))
    }

    fn touch<'a>(&'a self, key: &'a ObjectKey) -> Call<'a, ()> {
        self.if_present(move || self.store().touch(key))
    }
}
