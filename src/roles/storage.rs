//! The object store and the destinations that the settings name.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use bytes::Bytes;
use cluster::model::ObjectRef;
use futures::FutureExt;
use futures::future::BoxFuture;

use crate::roles::ownership::duplicate;
use crate::roles::ownership::takeover::Clusters;
use crate::settings::{DestinationSettings, Settings};
use crate::store::s3::{Credentials, Destination, S3Limits, S3Options};
use crate::store::{
    self, ByteStream, LocalStore, Location, Marks, ObjectAbout, ObjectStore, StoreError, keys,
};
use crate::worker::Bucket;

/// How long a store may take to show that it works.
const PROBE: Duration = Duration::from_secs(30);

/// A description, for people, of where objects are stored.
pub fn place(settings: &Settings) -> String {
    match settings.bucket() {
        Some((bucket, prefix)) => format!("s3://{bucket}/{prefix}"),
        None => settings.objects_dir().display().to_string(),
    }
}

/// How full the disk of `directory` may become.
pub fn marks(settings: &Settings, directory: &Path) -> Arc<Marks> {
    let storage = &settings.storage;
    let (renders, records) = (storage.free_for_renders, storage.free_for_records);
    Arc::new(Marks::new(directory, renders, records))
}

/// Finds out how much of their disks is not in these directories, which the marks need.
pub async fn measure(places: [(Arc<Marks>, PathBuf); 2]) {
    for (marks, directory) in places {
        if let Err(error) = marks.measure(directory).await {
            tracing::debug!(%error, "failed to measure the server's disk usage");
        }
    }
}

/// Opens the object store, and puts, gets and deletes something to see that it works. A store
/// that is full works: what is in it can be deleted. One in a directory keeps to `marks`, which are
/// those of its disk.
///
/// # Errors
/// Which store, and what it does not do.
pub async fn open(settings: &Settings, marks: &Arc<Marks>) -> anyhow::Result<Arc<dyn ObjectStore>> {
    let store = connect(settings, marks)?;
    accept_probe(settings, store::probe(&*store, PROBE).await)?;
    Ok(store)
}

/// Runs the check of [`open`] without waiting for an outage to end.
pub(crate) async fn check(settings: &Settings, marks: &Arc<Marks>) -> anyhow::Result<()> {
    let store = connect(settings, marks)?;
    accept_probe(settings, store::probe_once(&*store, PROBE).await)
}

fn access_error(settings: &Settings) -> String {
    format!("failed to access the object store `{}`", place(settings))
}

/// Opens the store without checking that it can be written.
pub(crate) fn connect(
    settings: &Settings,
    marks: &Arc<Marks>,
) -> anyhow::Result<Arc<dyn ObjectStore>> {
    let problem = || access_error(settings);
    let store: Arc<dyn ObjectStore> = match settings.bucket() {
        Some((bucket, prefix)) => store::open(Location::S3(Box::new(S3Options {
            bucket: bucket.to_owned(),
            prefix: prefix.to_owned(),
            endpoint: unless_empty(&settings.storage.endpoint),
            region: unless_empty(&settings.storage.region),
            credentials: Credentials::Environment,
            limits: S3Limits::default(),
        })))
        .with_context(problem)?,
        None => {
            let store = LocalStore::open(settings.objects_dir()).with_context(problem)?;
            Arc::new(store.within(Arc::clone(marks)))
        }
    };
    Ok(store)
}

/// Opens the store for a caller that only reads.
pub(crate) fn inspect(settings: &Settings) -> anyhow::Result<Arc<dyn ObjectStore>> {
    let directory = settings.objects_dir();
    if settings.bucket().is_some() {
        return connect(settings, &marks(settings, &directory));
    }
    let store = LocalStore::inspect(&directory).with_context(|| access_error(settings))?;
    Ok(Arc::new(store))
}

/// Opens the store for a command, if `cluster` has used it. With other settings than the server's it may be any directory.
pub(crate) async fn connect_to_cluster(
    settings: &Settings,
    cluster: &str,
) -> anyhow::Result<Arc<dyn ObjectStore>> {
    duplicate::ensure_not_rejected(settings)?;
    let clusters = Clusters::read(store::fail_fast(&*inspect(settings)?)).await;
    anyhow::ensure!(
        clusters
            .with_context(|| access_error(settings))?
            .knows(cluster),
        "the object store `{}` is not that of cluster {cluster}",
        place(settings)
    );
    connect(settings, &marks(settings, &settings.objects_dir()))
}

fn accept_probe(settings: &Settings, result: Result<(), StoreError>) -> anyhow::Result<()> {
    match result {
        Err(StoreError::Full) => tracing::error!("the object store is full"),
        probed => probed.with_context(|| access_error(settings))?,
    }
    Ok(())
}

/// Marks the store as that of the cluster with this id.
///
/// # Errors
/// Those of the store.
pub(crate) async fn mark(store: &dyn ObjectStore, cluster: &str) -> Result<(), StoreError> {
    let key = keys::cluster(cluster);
    if store.head(&key).await?.is_none() {
        store.put(key, Bytes::from_static(b"marker")).await?;
    }
    Ok(())
}

/// The destination called `name`; `None` if the settings have none.
///
/// # Errors
/// When its description, or the environment, does not do.
pub fn destination(settings: &Settings, name: &str) -> anyhow::Result<Option<Destination>> {
    let Some(described) = settings.destinations.get(name) else {
        return Ok(None);
    };
    let open = || {
        let credentials = credentials(described)?;
        let options = S3Options {
            bucket: name.to_owned(),
            prefix: String::new(),
            endpoint: unless_empty(&described.endpoint),
            region: unless_empty(&described.region),
            credentials,
            limits: S3Limits::default(),
        };
        let checksum = unless_empty(&described.checksum);
        let destination = Destination::open(options, checksum.as_deref())?;
        Ok::<_, anyhow::Error>(destination)
    };
    open()
        .map(Some)
        .with_context(|| format!("invalid configuration for destination `{name}`"))
}

/// Every destination that the settings name, for the nodes that deliver to them.
///
/// # Errors
/// When the description of one, or the environment, does not do.
pub fn buckets(settings: &Settings) -> anyhow::Result<BTreeMap<String, Arc<dyn Bucket>>> {
    let mut buckets: BTreeMap<String, Arc<dyn Bucket>> = BTreeMap::new();
    for name in settings.destinations.keys() {
        if let Some(destination) = destination(settings, name)? {
            buckets.insert(name.clone(), Arc::new(Delivery(destination)));
        }
    }
    Ok(buckets)
}

/// A destination as nodes use it.
#[derive(Debug)]
struct Delivery(Destination);

impl Bucket for Delivery {
    fn put_stream<'a>(
        &'a self,
        key: &'a str,
        object: &'a ObjectRef,
        bytes: ByteStream,
        about: &'a ObjectAbout,
    ) -> Option<BoxFuture<'a, Result<(), StoreError>>> {
        Some(self.0.put_stream_at(key, object, bytes, about).boxed())
    }

    fn put<'a>(
        &'a self,
        key: &'a str,
        file: &'a Path,
        about: &'a ObjectAbout,
    ) -> BoxFuture<'a, Result<(), StoreError>> {
        async move {
            self.0.put_file_at(key, file, Some(about)).await?;
            Ok(())
        }
        .boxed()
    }
}

/// Puts something small into the destination called `name`.
///
/// # Errors
/// Why that did not work.
pub async fn check_destination(settings: &Settings, name: &str) -> anyhow::Result<()> {
    let destination = destination(settings, name)?;
    let destination = destination.with_context(|| format!("unknown destination `{name}`"))?;
    let probed = destination.probe(PROBE).await;
    probed.with_context(|| format!("failed to access destination `{name}`"))
}

fn credentials(described: &DestinationSettings) -> anyhow::Result<Credentials> {
    if described.access_key_id_env.is_empty() {
        return Ok(Credentials::Environment);
    }
    let read = |name: &str| {
        std::env::var(name).with_context(|| format!("failed to read environment variable {name}"))
    };
    Ok(Credentials::Key {
        id: read(&described.access_key_id_env)?,
        secret: read(&described.secret_access_key_env)?,
    })
}

fn unless_empty(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}
