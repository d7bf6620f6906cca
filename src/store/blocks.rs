//! Digests of the blocks of an object, which verify a range read.

use std::collections::HashSet;
use std::fs::File;
use std::io::{self, Read};
use std::ops::Range;
use std::os::unix::fs::FileExt;

use framelane_types::{Digest, EXCERPT_MAGIC, ObjectRef};
use futures::TryStreamExt as _;
use serde::{Deserialize, Serialize};

use crate::landing::blocking;
use crate::sweep::Sweep;
use crate::{ObjectStore, StoreError, keys};

const MIN_BLOCK: u64 = 64 << 10;
/// A larger source has larger blocks.
const MAX_BLOCKS: u64 = 8_192;
/// No excerpt that a fetch stores has more ranges.
const MAX_EXTENTS: usize = 16_384;

/// The digest of each `size` bytes of `reader`, and of a shorter rest.
///
/// # Errors
/// When reading fails.
pub fn digests(mut reader: impl Read, size: u64) -> io::Result<Vec<Digest>> {
    let mut digests = Vec::new();
    let mut block = Vec::with_capacity(usize::try_from(size).map_err(io::Error::other)?);
    while reader.by_ref().take(size).read_to_end(&mut block)? > 0 {
        digests.push(crate::digest(&block));
        block.clear();
    }
    Ok(digests)
}

/// The bytes of digests, one after another.
pub fn to_bytes(digests: &[Digest]) -> Vec<u8> {
    digests.iter().flat_map(|digest| digest.0).collect()
}

/// Reads what [`to_bytes`] wrote.
pub fn from_bytes(bytes: &[u8]) -> Vec<Digest> {
    bytes.as_chunks().0.iter().copied().map(Digest).collect()
}

/// What a node records of a large source on its arrival. It is stored as the SHA-256 of its JSON, then that JSON.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct BlockIndex {
    /// The length of the MP4 file; 0 for another kind of file, which has no digests.
    pub(crate) length: u64,
    /// Sorted ranges of that file, each with its offset in the object. There are several if the object is an excerpt.
    extents: Vec<(Range<u64>, u64)>,
    block: u64,
    /// Of the object's blocks, in hexadecimal.
    digests: String,
}

impl BlockIndex {
    pub(crate) fn of(file: &File) -> io::Result<Self> {
        let size = file.metadata()?.len();
        let pair = |offset| {
            let mut bytes = [[0; 8]; 2];
            file.read_exact_at(bytes.as_flattened_mut(), offset)
                .map(|()| bytes)
        };
        let mut index = Self {
            block: size.div_ceil(MAX_BLOCKS).next_multiple_of(MIN_BLOCK),
            ..Self::default()
        };
        match pair(0)? {
            [EXCERPT_MAGIC, length] => {
                index.length = u64::from_be_bytes(length);
                let mut offset = 16;
                while offset + 16 <= size && index.extents.len() < MAX_EXTENTS {
                    let [start, length] = pair(offset)?.map(u64::from_be_bytes);
                    let length = length.min(size - offset - 16);
                    index
                        .extents
                        .push((start..start.saturating_add(length), offset + 16));
                    offset += 16 + length;
                }
                index.extents.sort_by_key(|(range, _)| range.start);
            }
            [header, _] if header.ends_with(b"ftyp") => {
                index.length = size;
                index.extents.push((0..size, 0));
            }
            _ => return Ok(index),
        }
        index.digests = hex::encode(to_bytes(&digests(file, index.block)?));
        Ok(index)
    }

    pub(crate) async fn save(
        &self,
        store: &dyn ObjectStore,
        source: &ObjectRef,
    ) -> Result<(), StoreError> {
        let json = serde_json::to_vec(self).map_err(io::Error::from)?;
        let bytes = [&crate::digest(&json).0[..], &json].concat();
        store
            .put(keys::block_index(source), bytes.into())
            .await
            .map(drop)
    }

    /// `None`: the source has to be read whole.
    pub async fn load(store: &dyn ObjectStore, source: &ObjectRef) -> Option<Self> {
        let bytes = store.get(&keys::block_index(source)).await.ok()?;
        let (checksum, json) = bytes.split_first_chunk()?;
        let index: Self = serde_json::from_slice(json).ok()?;
        (crate::digest(json).0 == *checksum && index.length > 0 && index.block > 0).then_some(index)
    }

    /// The parts of a range of the MP4 file that the object has, each with its offset there.
    pub(crate) fn stored_parts(&self, mut range: Range<u64>) -> Vec<(Range<u64>, u64)> {
        let mut parts = Vec::new();
        for (extent, offset) in &self.extents {
            let part = range.start.max(extent.start)..range.end.min(extent.end);
            if !part.is_empty() {
                range.start = part.end;
                parts.push((part.clone(), offset + (part.start - extent.start)));
            }
        }
        parts
    }

    /// The verified bytes of those parts.
    pub(crate) async fn read(
        &self,
        store: &dyn ObjectStore,
        source: &ObjectRef,
        range: Range<u64>,
    ) -> Result<Vec<u8>, StoreError> {
        let damaged = || StoreError::Damaged(source.key.clone());
        let narrow = |value: u64| usize::try_from(value).unwrap_or(usize::MAX);
        let block = self.block;
        let mut verified = Vec::new();
        for (part, start) in self.stored_parts(range) {
            let end = start + (part.end - part.start);
            let blocks = start / block..end.div_ceil(block);
            let first = blocks.start * block;
            let chunks = store
                .read(
                    &source.key,
                    Some(first..source.size.min(blocks.end * block)),
                )
                .await?;
            let bytes = chunks.try_collect::<Vec<_>>().await?.concat();
            let (found, bytes) = blocking(move || Ok((digests(&bytes[..], block)?, bytes))).await?;
            let expected = self
                .digests
                .get(narrow(blocks.start * 64)..narrow(blocks.end * 64));
            if expected != Some(&hex::encode(to_bytes(&found))) {
                return Err(damaged());
            }
            verified.extend_from_slice(
                bytes
                    .get(narrow(start - first)..narrow(end - first))
                    .ok_or_else(damaged)?,
            );
        }
        Ok(verified)
    }
}

/// Deletes the indexes whose sources are gone. An index is stored after its source, and listed before it.
///
/// # Errors
/// When a listing fails.
pub async fn delete_orphans(sweep: &Sweep, store: &dyn ObjectStore) -> Result<(), StoreError> {
    let indexes = store.list(keys::BLOCKS).await?;
    if indexes.is_empty() {
        return Ok(());
    }
    let sources: HashSet<_> = store
        .list(keys::SOURCES)
        .await?
        .into_iter()
        .map(|source| source.key)
        .collect();
    let orphans: Vec<_> = indexes
        .into_iter()
        .map(|index| index.key)
        .filter(|key| {
            keys::indexed_source(key).is_some_and(|(_, source)| !sources.contains(&source))
        })
        .collect();
    sweep.delete(store, orphans).await;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::LocalStore;

    /// The index of [`FILE`] in format 1.
    const INDEX: &str = r#"{"length":16,"extents":[[{"start":0,"end":16},0]],"block":65536,"digests":"c184a9b6431b009f3a0f5149a3cd4da0bec82fb512b3e5c48ffe866f7ef70236"}"#;
    const FILE: &[u8] = b"....ftyp01234567";

    async fn stored(store: &LocalStore, bytes: &[u8]) -> (ObjectRef, BlockIndex) {
        let source = store
            .put(keys::source(crate::digest(bytes)), bytes.to_vec().into())
            .await
            .unwrap();
        let file = store.local_file(&source, "".as_ref()).await.unwrap();
        BlockIndex::of(&File::open(file).unwrap())
            .unwrap()
            .save(store, &source)
            .await
            .unwrap();
        let index = BlockIndex::load(store, &source).await.unwrap();
        (source, index)
    }

    #[tokio::test]
    async fn an_index_has_format_1_and_lasts_as_long_as_its_source() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let sweep = Sweep::new("eviction");
        let (source, _) = stored(&store, FILE).await;
        delete_orphans(&sweep, &store).await.unwrap();
        assert_eq!(
            store
                .get(&keys::block_index(&source))
                .await
                .unwrap()
                .slice(32..),
            INDEX
        );
        store.delete(&source.key).await.unwrap();
        delete_orphans(&sweep, &store).await.unwrap();
        assert_eq!(store.list(keys::BLOCKS).await.unwrap(), []);
    }

    #[tokio::test]
    async fn ranges_of_an_excerpt_are_mapped_and_verified() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let original: Vec<u8> = (0..251).cycle().take(500_000).collect();
        let mut bytes = [EXCERPT_MAGIC, 500_000_u64.to_be_bytes()].concat();
        for (start, length) in [(300_000, 200_000), (0, 100), (50, 100)] {
            bytes.extend(
                [start as u64, length as u64]
                    .map(u64::to_be_bytes)
                    .as_flattened(),
            );
            bytes.extend(&original[start..start + length]);
        }
        let (source, index) = stored(&store, &bytes).await;
        bytes[100] ^= 1;
        store.put(source.key.clone(), bytes.into()).await.unwrap();
        assert_eq!(
            index.read(&store, &source, 20..200).await.unwrap(),
            original[20..150]
        );
        assert_eq!(
            index.read(&store, &source, 400_000..500_000).await.unwrap(),
            original[400_000..]
        );
        let damaged = index.read(&store, &source, 310_000..310_001).await;
        assert!(matches!(damaged, Err(StoreError::Damaged(_))));
    }
}
