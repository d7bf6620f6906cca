//! Text layouts that consecutive previews share. A key holds all inputs of its value, so a hit equals a miss.

use std::any::{Any, TypeId};
use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use framelane_types::Digest;
use serde::Serialize;
use sha2::{Digest as _, Sha256};

/// A full cache starts again empty.
const MAX_BYTES: usize = 48 << 20;
/// An estimate of a value's memory for each byte of its encoding.
const EXPANSION: usize = 8;
/// The memory of an entry besides its key's and its value's.
const ENTRY_BYTES: usize = 192;

#[derive(Debug)]
struct Entry {
    value: Box<dyn Any + Send>,
    bytes: usize,
    used_at: Instant,
}

#[derive(Debug, Default)]
struct Entries {
    by_key: HashMap<(TypeId, Vec<u8>), Entry>,
    bytes: usize,
}

/// A handle to a cache. The default one stores nothing until it has fonts.
#[derive(Debug, Clone, Default)]
pub struct LayoutCache {
    entries: Arc<Mutex<Entries>>,
    fonts: Option<Digest>,
}

impl LayoutCache {
    /// A handle to the same cache for layouts with the fonts that `fonts` identifies.
    #[must_use]
    pub fn with_fonts(&self, fonts: &impl Serialize) -> Self {
        Self {
            entries: Arc::clone(&self.entries),
            fonts: encoded(fonts).map(|bytes| Digest(Sha256::digest(bytes).into())),
        }
    }

    /// What `compute` returns for `inputs`. Each type of value has its own keys.
    pub fn get<V: Clone + Serialize + Any + Send>(
        &self,
        inputs: &impl Serialize,
        compute: impl FnOnce() -> V,
    ) -> V {
        let Ok(value) = self.try_get(inputs, || Ok::<_, Infallible>(compute()));
        value
    }

    /// The same for a computation that may fail.
    ///
    /// # Errors
    /// That of `compute`, which is not cached.
    pub fn try_get<V: Clone + Serialize + Any + Send, E>(
        &self,
        inputs: &impl Serialize,
        compute: impl FnOnce() -> Result<V, E>,
    ) -> Result<V, E> {
        let Some(key) = self
            .fonts
            .and_then(|fonts| Some([&fonts.0[..], &encoded(inputs)?].concat()))
        else {
            return compute();
        };
        let key = (TypeId::of::<V>(), key);
        if let Some(entry) = self.entries().by_key.get_mut(&key)
            && let Some(value) = entry.value.downcast_ref::<V>()
        {
            entry.used_at = Instant::now();
            return Ok(value.clone());
        }
        let value = compute()?;
        let bytes =
            encoded(&value).map(|value| ENTRY_BYTES + key.1.len() + EXPANSION * value.len());
        if let Some(bytes) = bytes.filter(|bytes| *bytes <= MAX_BYTES) {
            let mut entries = self.entries();
            if entries.bytes + bytes > MAX_BYTES {
                *entries = Entries::default();
            }
            entries.bytes += bytes;
            let entry = Entry {
                value: Box::new(value.clone()),
                bytes,
                used_at: Instant::now(),
            };
            entries.by_key.insert(key, entry);
        }
        Ok(value)
    }

    /// Evicts what has not been used for `max_idle`. Returns whether there was any.
    pub fn expire(&self, max_idle: Duration) -> bool {
        let mut entries = self.entries();
        let expired = entries
            .by_key
            .extract_if(|_, entry| entry.used_at.elapsed() >= max_idle);
        let freed: usize = expired.map(|(_, entry)| entry.bytes).sum();
        entries.bytes -= freed;
        freed > 0
    }

    fn entries(&self) -> MutexGuard<'_, Entries> {
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn encoded(value: &impl Serialize) -> Option<Vec<u8>> {
    bincode::serde::encode_to_vec(value, bincode::config::standard()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_reused_for_equal_inputs_and_fonts_until_it_expires() {
        let off = LayoutCache::default();
        assert_eq!([1, 2].map(|value| off.get(&"a", || value)), [1, 2]);
        let cache = off.with_fonts(&"Inter");
        assert_eq!([1, 2].map(|value| cache.get(&"a", || value)), [1, 1]);
        assert_eq!(cache.get(&"b", || 3), 3);
        assert_eq!(cache.with_fonts(&"Lora").get(&"a", || 4), 4);
        assert!(!off.expire(Duration::MAX) && off.expire(Duration::ZERO));
        assert_eq!(cache.get(&"a", || 5), 5);
    }

    #[test]
    fn it_stays_within_its_size() {
        let cache = LayoutCache::default().with_fonts(&());
        for (parts, entries) in [(3, 1), (2, 2), (1, 2), (4, 1)] {
            cache.get(&parts, || "x".repeat(MAX_BYTES / EXPANSION / parts));
            assert_eq!(cache.entries().by_key.len(), entries, "{parts}");
        }
    }
}
