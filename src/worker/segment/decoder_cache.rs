//! The decoders of the latest preview. The next one often shows the same frame or a slightly later one, and continues
//! with them instead of decoding from a keyframe again.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use cluster::model::Digest;

use super::decoders::Open;

struct Entry {
    /// Of the file's bytes.
    digest: Digest,
    decoder: Open,
    used_at: Instant,
}

/// A handle to them. One frame has used them all, so they fit the worker's memory.
#[derive(Clone, Default)]
pub(crate) struct DecoderCache(Arc<Mutex<Vec<Entry>>>);

impl std::fmt::Debug for DecoderCache {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("DecoderCache").finish_non_exhaustive()
    }
}

impl DecoderCache {
    pub(crate) fn clear(&self) {
        self.entries().clear();
    }

    /// Closes those that have not been used for `max_idle`. Returns whether there was any.
    pub(crate) fn expire(&self, max_idle: Duration) -> bool {
        let mut entries = self.entries();
        let expired = entries.extract_if(.., |entry| entry.used_at.elapsed() >= max_idle);
        expired.count() > 0
    }

    /// Closes the decoders of files that are not `is_needed`.
    pub(crate) fn retain(&self, is_needed: impl Fn(Digest) -> bool) {
        self.entries().retain(|entry| is_needed(entry.digest));
    }

    pub(super) fn insert(&self, digest: Digest, decoder: Open) {
        self.entries().push(Entry {
            digest,
            decoder,
            used_at: Instant::now(),
        });
    }

    pub(super) fn take(&self) -> impl Iterator<Item = (Digest, Open)> {
        let entries = std::mem::take(&mut *self.entries());
        entries
            .into_iter()
            .map(|entry| (entry.digest, entry.decoder))
    }

    fn entries(&self) -> MutexGuard<'_, Vec<Entry>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
