//! Decoded stills, which outlast a run. A hit and a miss give the same pixels.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use framelane_types::Digest;

use crate::image::{Decoded, Level, Still};

/// A source, and what was computed from it.
pub(super) type Key = (Digest, Form);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Form {
    /// The decoder's output, from which a zoom computes further levels.
    Decoded,
    Raster(Level),
    /// An SVG at this size, in the fonts of the current run.
    Vector((u32, u32)),
    /// The same for the part between `edges`: the bits of fractions of its width, and of its height.
    VectorWindow {
        size: (u32, u32),
        edges: [[u64; 2]; 2],
        /// The bits of the whole SVG's width and height in its box, if its strokes depend on them.
        viewport: Option<[u64; 2]>,
    },
}

impl Form {
    /// The same raster of an SVG whose strokes depend on its viewport.
    pub(super) fn in_viewport(self, viewport: [f64; 2]) -> Self {
        let (size, edges) = match self {
            Self::Vector(size) => (size, [[0.0, 1.0].map(f64::to_bits); 2]),
            Self::VectorWindow { size, edges, .. } => (size, edges),
            Self::Decoded | Self::Raster(_) => return self,
        };
        Self::VectorWindow {
            size,
            edges,
            viewport: Some(viewport.map(f64::to_bits)),
        }
    }
}

#[derive(Debug, Clone)]
pub(super) enum Value {
    Decoded(Decoded),
    Still(Still),
    /// The image has too much detail for this level.
    NeedsFullSize,
}

#[derive(Debug)]
pub(super) struct Entry {
    pub(super) key: Key,
    value: Value,
    used_at: Instant,
    /// The current frame shows it, so evicting it would free nothing.
    pub(super) is_shown: bool,
}

impl Entry {
    fn bytes(&self) -> usize {
        match &self.value {
            Value::Decoded(decoded) => decoded.bytes(),
            Value::Still(still) => super::bytes_of(&still.frame),
            Value::NeedsFullSize => 0,
        }
    }
}

/// A handle to the stills of consecutive stages with the same pixel limit. The most recently used one is last.
#[derive(Debug, Clone, Default)]
pub struct StillCache(Arc<Mutex<Vec<Entry>>>);

impl StillCache {
    /// Evicts everything.
    pub fn clear(&self) {
        self.entries().clear();
    }

    /// Evicts what has not been used for `max_idle`. Returns whether there was any.
    pub fn expire(&self, max_idle: Duration) -> bool {
        let mut entries = self.entries();
        let before = entries.len();
        entries.retain(|entry| entry.used_at.elapsed() < max_idle);
        entries.len() < before
    }

    pub(super) fn entries(&self) -> MutexGuard<'_, Vec<Entry>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn bytes(&self) -> usize {
        self.entries().iter().map(Entry::bytes).sum()
    }

    pub(super) fn take(&self, key: Key) -> Option<Value> {
        let mut entries = self.entries();
        let position = entries.iter().position(|entry| entry.key == key)?;
        Some(entries.remove(position).value)
    }

    pub(super) fn insert(&self, key: Key, value: Value) {
        self.entries().push(Entry {
            key,
            value,
            used_at: Instant::now(),
            is_shown: key.1 != Form::Decoded,
        });
    }

    /// Evicts the least recently used entries that `may_evict` selects, until at most `max_bytes` remain.
    pub(super) fn trim(&self, max_bytes: usize, may_evict: impl Fn(&Entry) -> bool) {
        let mut bytes = self.bytes();
        self.entries().retain(|entry| {
            let is_evicted = bytes > max_bytes && may_evict(entry);
            if is_evicted {
                bytes = bytes.saturating_sub(entry.bytes());
            }
            !is_evicted
        });
    }
}
