//! How far a download has come.

use std::sync::atomic::{AtomicU64, Ordering};

/// Bytes received of one import.
#[derive(Debug, Default)]
pub struct Progress {
    received: AtomicU64,
    /// Signs of life while the download waits for its turn, or for the store.
    waits: AtomicU64,
}

impl Progress {
    /// Bytes received. Falls back where a download has to begin again.
    pub fn received(&self) -> u64 {
        self.received.load(Ordering::Relaxed)
    }

    /// Rises while the download waits for its turn, or for the store.
    pub fn waits(&self) -> u64 {
        self.waits.load(Ordering::Relaxed)
    }
}

/// Counts the bytes that arrive.
pub(super) trait Meter: Send + Sync {
    /// `more` bytes came; they make `so_far`.
    fn arrived(&self, more: u64, so_far: u64);
    /// The download waits for its turn, or for the store.
    fn waiting(&self);
}

impl Meter for Progress {
    fn arrived(&self, _more: u64, so_far: u64) {
        self.received.store(so_far, Ordering::Relaxed);
    }

    fn waiting(&self) {
        self.waits.fetch_add(1, Ordering::Relaxed);
    }
}

/// A sign of life: rises with every byte, whatever it belongs to.
impl Meter for AtomicU64 {
    fn arrived(&self, more: u64, _so_far: u64) {
        self.fetch_add(more, Ordering::Relaxed);
    }

    fn waiting(&self) {
        self.fetch_add(1, Ordering::Relaxed);
    }
}
