//! Intermediate results that consecutive frames share. A hit and a miss give the same bytes, so output never
//! depends on where a segment starts.

use std::collections::BTreeMap;
use std::sync::Arc;

use shaders::programs::table::Table;

use crate::Picture;

/// Identifies the pixels of a picture, its history and its LUT.
#[derive(Debug, Clone)]
pub(crate) struct PictureKey {
    ids: Vec<u64>,
    lut: Option<Arc<Table>>,
}

impl PictureKey {
    pub(crate) fn of(picture: &Picture) -> Self {
        Self {
            ids: picture.ids(),
            lut: picture.table.clone(),
        }
    }
}

impl PartialEq for PictureKey {
    fn eq(&self, other: &Self) -> bool {
        self.ids == other.ids
            && self.lut.as_ref().map(Arc::as_ptr) == other.lut.as_ref().map(Arc::as_ptr)
    }
}

pub(crate) trait CacheKey: PartialEq {
    /// A number that equal keys share, and few others. Only those that share it are compared.
    fn bucket(&self) -> Option<u64>;
}

impl CacheKey for PictureKey {
    fn bucket(&self) -> Option<u64> {
        self.ids.first().copied()
    }
}

impl<K: CacheKey> CacheKey for Option<K> {
    fn bucket(&self) -> Option<u64> {
        self.as_ref()?.bucket()
    }
}

impl<K: CacheKey, T: PartialEq> CacheKey for (K, T) {
    fn bucket(&self) -> Option<u64> {
        self.0.bucket()
    }
}

/// Holds the values that the current or the previous frame used, up to a size.
#[derive(Debug)]
pub(crate) struct FrameCache<K, V> {
    /// By [`CacheKey::bucket`].
    entries: BTreeMap<Option<u64>, Vec<Entry<K, V>>>,
    bytes: u64,
    max_bytes: u64,
}

#[derive(Debug)]
struct Entry<K, V> {
    key: K,
    value: V,
    bytes: u64,
    is_used: bool,
}

impl<K: CacheKey, V: Clone> FrameCache<K, V> {
    pub(crate) fn new(max_bytes: u64) -> Self {
        Self {
            entries: BTreeMap::new(),
            bytes: 0,
            max_bytes,
        }
    }

    /// Evicts the entries that this frame did not use.
    pub(crate) fn end_frame(&mut self) {
        self.entries.retain(|_, entries| {
            entries.retain_mut(|entry| std::mem::take(&mut entry.is_used));
            !entries.is_empty()
        });
        let entries = self.entries.values().flatten();
        self.bytes = entries.map(|entry| entry.bytes).sum();
    }

    pub(crate) fn get(&mut self, key: &K) -> Option<V> {
        let entries = self.entries.get_mut(&key.bucket())?;
        let entry = entries.iter_mut().find(|entry| entry.key == *key)?;
        entry.is_used = true;
        Some(entry.value.clone())
    }

    /// Stores a clone of `value` if it fits, and returns `value`.
    pub(crate) fn insert(&mut self, key: K, bytes: usize, value: V) -> V {
        let bytes = bytes as u64;
        if self.bytes + bytes <= self.max_bytes {
            self.bytes += bytes;
            let entries = self.entries.entry(key.bucket()).or_default();
            entries.push(Entry {
                key,
                value: value.clone(),
                bytes,
                is_used: true,
            });
        }
        value
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl CacheKey for char {
        fn bucket(&self) -> Option<u64> {
            Some(u64::from(*self) % 2)
        }
    }

    #[test]
    fn entries_stay_while_every_frame_uses_them_and_they_fit() {
        let mut cache = FrameCache::new(10);
        for key in ['a', 'b', 'c'] {
            cache.insert(key, 4, key);
        }
        cache.end_frame();
        assert_eq!((cache.get(&'a'), cache.get(&'c')), (Some('a'), None));
        cache.end_frame();
        assert_eq!((cache.get(&'a'), cache.get(&'b')), (Some('a'), None));
    }
}
