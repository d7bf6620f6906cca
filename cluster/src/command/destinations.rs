//! The keys of deliveries to a destination. A key is the digest of a bucket's name and an object's key, because the
//! latter often names a person.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::model::{Digest, JobId, NewRender, Origin};

/// A new render with a destination.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyedRender {
    /// The render.
    pub new: NewRender,
    /// Its project, and its row of a batch.
    pub origin: Option<Origin>,
    /// The renders whose files it reads.
    pub renders: BTreeSet<JobId>,
    /// The key of its delivery.
    pub key: Digest,
    /// The render that it retries.
    pub original: Option<JobId>,
}

/// What the state lacks of a render that was admitted without a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Adoption {
    /// The render.
    pub render: JobId,
    /// `None`: its request is lost or erased.
    pub key: Option<Digest>,
    /// Whether its output has expired. The state does not know the retention.
    pub is_expired: bool,
}
