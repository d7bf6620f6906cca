//! A bucket: how it is described, and the clients that speak to it.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use framelane_types::ObjectKey;
use object_store::aws::{AmazonS3, AmazonS3Builder, Checksum};
use object_store::path::Path;
use object_store::{BackoffConfig, RetryConfig};

use super::{config, error};
use crate::StoreError;

/// Retries of a request that must fail fast: about 1.4 s in total.
const QUICK_RETRIES: usize = 6;

/// A bucket, and how it is used.
#[derive(Debug, Clone)]
pub struct S3Options {
    /// Its name.
    pub bucket: String,
    /// What every key begins with; empty: nothing.
    pub prefix: String,
    /// The server. `http://` connects without TLS. `None`: AWS or, with
    /// [`Credentials::Environment`], `AWS_ENDPOINT_URL_S3` or `AWS_ENDPOINT_URL`.
    pub endpoint: Option<String>,
    /// Its region. Nothing: `AWS_REGION`, or us-east-1.
    pub region: Option<String>,
    /// Who we are there.
    pub credentials: Credentials,
    /// How much at once, and how long.
    pub limits: S3Limits,
}

/// Who we are to the server.
#[derive(Clone)]
pub enum Credentials {
    /// Credentials from the usual `AWS_*` variables, or else the machine's own role.
    Environment,
    /// This key.
    Key {
        /// Its name.
        id: String,
        /// The secret itself.
        secret: String,
    },
}

/// How much is sent at once, and how long is waited.
#[derive(Debug, Clone)]
pub struct S3Limits {
    /// Bytes in a part. S3 takes no fewer than 5 MiB, and 10,000 parts.
    pub part_bytes: usize,
    /// What the server copies in one request; S3: 5 GiB. More is read and put again.
    pub copy_bytes: u64,
    /// Time to connect.
    pub connect: Duration,
    /// Longest silence of the server.
    pub idle: Duration,
    /// Longest silence while the server copies or puts parts together. Well below the ten minutes
    /// that storing any file may take: time must be left to look whether the object is there.
    pub patience: Duration,
    /// Times that a request is tried again.
    pub retries: usize,
    /// After this long no request is tried again.
    pub retry_for: Duration,
}

impl Default for S3Limits {
    fn default() -> Self {
        Self {
            part_bytes: 8 * 1024 * 1024,
            copy_bytes: 5 * 1024 * 1024 * 1024,
            connect: Duration::from_secs(5),
            idle: Duration::from_secs(60),
            patience: Duration::from_secs(120),
            // Enough to fill `retry_for` even with the shortest backoff.
            retries: 600,
            retry_for: Duration::from_secs(60),
        }
    }
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Environment => f.write_str("Environment"),
            Self::Key { id, .. } => f
                .debug_struct("Key")
                .field("id", id)
                .finish_non_exhaustive(),
        }
    }
}

/// A bucket that can be spoken to.
#[derive(Debug, Clone)]
pub(super) struct Bucket {
    /// For requests that are answered at once.
    pub(super) client: Arc<AmazonS3>,
    /// For those that the server works on in silence.
    pub(super) patient: Arc<AmazonS3>,
    /// For requests that must fail fast.
    pub(super) quick: Arc<AmazonS3>,
    pub(super) prefix: Path,
    pub(super) limits: S3Limits,
    /// Whether a key can have other content of the same size from an earlier upload.
    pub(super) reuses_keys: bool,
}

impl Bucket {
    pub(super) fn open(options: S3Options, checksum: Option<Checksum>) -> Result<Self, StoreError> {
        let (mut builder, http) = config::resolve(&options, config::environment())?;
        if let Some(checksum) = checksum {
            builder = builder.with_checksum_algorithm(checksum);
        }
        let limits = options.limits;
        // Each backoff is random, up to `base` times the previous one: with 2 it hardly grows.
        let retry = |max_retries: usize, base: f64| RetryConfig {
            backoff: BackoffConfig {
                init_backoff: Duration::from_millis(100),
                max_backoff: Duration::from_secs(5),
                base,
            },
            max_retries,
            retry_timeout: limits.retry_for,
        };
        let build = |builder: AmazonS3Builder, retry: RetryConfig, read_timeout: Duration| {
            builder
                .with_retry(retry)
                .with_client_options(http.clone().with_read_timeout(read_timeout))
                .build()
                .map(Arc::new)
                .map_err(|error| error::of_settings(&error))
        };
        let short = retry(limits.retries.min(QUICK_RETRIES), 2.0);
        let long = retry(limits.retries, 4.0);
        let quick = build(builder.clone(), short, limits.idle)?;
        let builder = builder.with_credentials(Arc::clone(quick.credentials()));
        let client = build(builder.clone(), long.clone(), limits.idle)?;
        let patient = build(builder, long, limits.patience)?;
        let prefix = Path::parse(&options.prefix)
            .map_err(|problem| error::unusable(format!("invalid prefix: {problem}")))?;
        Ok(Self {
            client,
            patient,
            quick,
            prefix,
            limits,
            reuses_keys: false,
        })
    }

    /// Where an object is. Keys are server-made; one that is no path is a bug, and is answered
    /// as an object that is not there.
    pub(super) fn path(&self, key: &ObjectKey) -> Result<Path, StoreError> {
        let relative = Path::parse(&key.0).map_err(|_| StoreError::NotFound(key.clone()))?;
        if relative.as_ref() != key.0 || key.0.is_empty() {
            return Err(StoreError::NotFound(key.clone()));
        }
        Ok(self.prefix.parts().chain(relative.parts()).collect())
    }

    /// The key of what is listed at `path`.
    pub(super) fn key(&self, path: &Path) -> Option<ObjectKey> {
        let path = path.as_ref();
        let key = match self.prefix.as_ref() {
            "" => path,
            prefix => path.strip_prefix(prefix)?.strip_prefix('/')?,
        };
        Some(ObjectKey(key.to_owned()))
    }
}
