//! A mixed audio chunk in the store. Each reader needs only a part of it, so the object verifies its parts itself:
//!
//! ```text
//! samples | summary | SHA-256 of each second of samples | checksum of the summary and those digests
//! ```

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Write};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use cluster::model::{Digest, ObjectKey, ObjectRef};
use serde::{Deserialize, Serialize};

use super::files::Files;
use crate::media::chunks::SAMPLE_BYTES;
use crate::store::{StoreError, blocks, digest};
use crate::timeline::SAMPLE_RATE;

const BLOCK_BYTES: u64 = SAMPLE_RATE as u64 * SAMPLE_BYTES;
const DIGEST_BYTES: u64 = size_of::<Digest>() as u64;

/// A stored chunk whose summary has been read.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Mixed {
    key: ObjectKey,
    samples: Range<u64>,
    seconds: Vec<Digest>,
}

/// Whole seconds of a chunk's samples.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Slice {
    key: ObjectKey,
    bytes: Range<u64>,
    /// The position of its first sample in the output.
    pub(super) start: u64,
    pub(super) checksum: Digest,
}

fn size(samples: &Range<u64>) -> u64 {
    (samples.end - samples.start) * SAMPLE_BYTES
}

fn checksum(reader: impl Read) -> io::Result<Digest> {
    Ok(digest(&blocks::to_bytes(&blocks::digests(
        reader,
        BLOCK_BYTES,
    )?)))
}

async fn with_file<T: Send + 'static>(
    path: &Path,
    work: impl FnOnce(&File) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let file = OpenOptions::new().read(true).write(true).open(path)?;
    tokio::task::spawn_blocking(move || work(&file)).await?
}

/// Appends the digests to a worker's file, which holds `samples` and a summary.
pub(super) async fn seal(path: &Path, samples: Range<u64>) -> io::Result<()> {
    with_file(path, move |mut file| {
        let seconds = blocks::to_bytes(&blocks::digests(file.take(size(&samples)), BLOCK_BYTES)?);
        let checksum = checksum(file.chain(&seconds[..]))?;
        file.write_all(&seconds)?;
        file.write_all(&checksum.0)
    })
    .await
}

/// Removes the last bytes of a file, and returns them.
fn split_off(file: &File, count: u64) -> io::Result<Vec<u8>> {
    let length = file.metadata()?.len();
    let start = length.saturating_sub(count);
    let mut bytes = vec![0; usize::try_from(length - start).map_err(io::Error::other)?];
    file.read_exact_at(&mut bytes, start)?;
    file.set_len(start)?;
    Ok(bytes)
}

impl Mixed {
    /// Gives the worker the summary of the chunk that holds `samples`.
    pub(super) async fn open(
        files: &Files<'_>,
        object: ObjectRef,
        samples: Range<u64>,
    ) -> Result<(Self, PathBuf), StoreError> {
        let path = files
            .range(&object.key, size(&samples)..object.size)
            .await?;
        let count = size(&samples).div_ceil(BLOCK_BYTES);
        let verified = with_file(&path, move |file| {
            let is_intact = split_off(file, DIGEST_BYTES)? == checksum(file)?.0;
            let seconds = blocks::from_bytes(&split_off(file, count * DIGEST_BYTES)?);
            Ok((is_intact && seconds.len() as u64 == count).then_some(seconds))
        });
        match verified.await? {
            Some(seconds) => Ok((
                Self {
                    key: object.key,
                    samples,
                    seconds,
                },
                path,
            )),
            None => Err(StoreError::Damaged(object.key)),
        }
    }

    /// What it has of `wanted`.
    pub(super) fn slice(&self, wanted: &Range<u64>) -> Option<Slice> {
        let start = wanted.start.max(self.samples.start);
        let end = Some(wanted.end.min(self.samples.end)).filter(|end| start < *end)?;
        let bytes = size(&(self.samples.start..start))..size(&(self.samples.start..end));
        let second = |offset: u64| usize::try_from(offset.div_ceil(BLOCK_BYTES)).ok();
        let seconds = self.seconds.get(second(bytes.start)?..second(bytes.end)?)?;
        Some(Slice {
            key: self.key.clone(),
            bytes,
            start,
            checksum: digest(&blocks::to_bytes(seconds)),
        })
    }
}

impl Slice {
    /// Gives the worker its samples. Returns their position and file.
    pub(super) async fn read(self, files: &Files<'_>) -> Result<(u64, PathBuf), StoreError> {
        let path = files.range(&self.key, self.bytes).await?;
        if with_file(&path, |file| checksum(file)).await? != self.checksum {
            return Err(StoreError::Damaged(self.key));
        }
        Ok((self.start, path))
    }
}
