//! Digests of the blocks of an object, which verify a range read.

use std::io::{self, Read};

use framelane_types::Digest;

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
