//! Outages that a single request cannot tell from a fault of its own object.

use std::io;

use crate::StoreError;

/// A fault of the whole store. As a [`StoreError`] it is an [outage](StoreError::is_outage), so tasks wait for its end.
#[derive(Debug, Clone, thiserror::Error)]
pub enum Outage {
    /// The store has none of the cluster's files.
    #[error("{}", self.summary())]
    Missing,
    /// A probe fails too, with this error.
    #[error("{0}")]
    Rejecting(String),
}

impl Outage {
    /// The outage that `error` was made from.
    pub fn of(error: &StoreError) -> Option<&Self> {
        match error {
            StoreError::Io(source) => source.get_ref()?.downcast_ref(),
            _ => None,
        }
    }

    /// The cause without paths or URLs, for unauthenticated callers.
    pub fn summary(&self) -> &'static str {
        match self {
            Self::Missing => {
                "the object store has none of this cluster's files: check its mount and storage.url"
            }
            Self::Rejecting(_) => {
                "the object store rejects requests: check its credentials and permissions"
            }
        }
    }
}

impl From<Outage> for StoreError {
    fn from(outage: Outage) -> Self {
        Self::Io(io::Error::other(outage))
    }
}
