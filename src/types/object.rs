//! Names of things in the object store. The log holds these, never the things.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Bytes a second that an object store takes or gives at least while it works.
const LEAST_RATE: u64 = 256 * 1024;

/// Even a large file is given up after an hour: a network file system whose server is gone never answers.
const LONGEST: Duration = Duration::from_secs(3600);

/// The longest that moving so many bytes to or from the object store takes while that works.
pub fn longest_transfer(bytes: u64) -> Duration {
    Duration::from_secs(bytes / LEAST_RATE).min(LONGEST)
}

/// A SHA-256 digest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Digest(pub [u8; 32]);

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Server-made path of an object in the store, such as `jobs/{job}/composition.json`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ObjectKey(pub String);

impl fmt::Display for ObjectKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// An object that was durable before any command named it.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ObjectRef {
    /// Where it is.
    pub key: ObjectKey,
    /// What it must hash to.
    pub sha256: Digest,
    /// Its length in bytes.
    pub size: u64,
}
