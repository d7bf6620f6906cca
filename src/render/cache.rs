//! Intermediate results that consecutive frames share. A hit and a miss give the same bytes, so output never
//! depends on where a segment starts.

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

/// Holds the values that the current or the previous frame used, up to a size.
#[derive(Debug)]
pub(crate) struct FrameCache<K, V> {
    entries: Vec<Entry<K, V>>,
    max_bytes: u64,
}

#[derive(Debug)]
struct Entry<K, V> {
    key: K,
    value: V,
    bytes: u64,
    is_used: bool,
}

impl<K: PartialEq, V: Clone> FrameCache<K, V> {
    pub(crate) fn new(max_bytes: u64) -> Self {
        Self {
            entries: Vec::new(),
            max_bytes,
        }
    }

    /// Evicts the entries that this frame did not use.
    pub(crate) fn end_frame(&mut self) {
        self.entries
            .retain_mut(|entry| std::mem::take(&mut entry.is_used));
    }

    pub(crate) fn get(&mut self, key: &K) -> Option<V> {
        let entry = self.entries.iter_mut().find(|entry| entry.key == *key)?;
        entry.is_used = true;
        Some(entry.value.clone())
    }

    /// Stores a clone of `value` if it fits, and returns `value`.
    pub(crate) fn insert(&mut self, key: K, bytes: usize, value: V) -> V {
        let bytes = bytes as u64;
        if self.entries.iter().map(|entry| entry.bytes).sum::<u64>() + bytes <= self.max_bytes {
            self.entries.push(Entry {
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
