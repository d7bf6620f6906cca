//! Checks that a Whisper model in ggml format is complete, without reading its weights.
//!
//! whisper.cpp does not: it aborts on a file that ends before its tensors, and loads one that ends in the last tensor.

use std::fs::File;
use std::io::{self, BufReader, Read as _};
use std::path::Path;

use anyhow::{Context as _, ensure};

const TRUNCATED: &str = "it is truncated or damaged";
const MAX_DIMENSIONS: u32 = 4;

/// The sizes that identify a model.
pub(crate) struct Header {
    pub(crate) vocabulary: u32,
    encoder_layers: u32,
    pub(crate) decoder_layers: u32,
    pub(crate) mel_bins: u32,
}

pub(crate) struct ModelFile {
    reader: BufReader<File>,
    /// Bytes after the reader's position.
    remaining: u64,
}

impl ModelFile {
    pub(crate) fn open(path: &Path) -> anyhow::Result<(Self, Header)> {
        let file = File::open(path)?;
        let mut model = Self {
            remaining: file.metadata()?.len(),
            reader: BufReader::new(file),
        };
        let fields: [u32; 11] = model.read().context("it is too short")?;
        ensure!(
            fields[0] == u32::from_be_bytes(*b"ggml"),
            "it is not a Whisper model in ggml format"
        );
        let header = Header {
            vocabulary: fields[1],
            encoder_layers: fields[5],
            decoder_layers: fields[9],
            mel_bins: fields[10],
        };
        Ok((model, header))
    }

    /// Follows the lengths of the mel filters, the tokens and the tensors to the end of the last tensor.
    pub(crate) fn check_complete(mut self, header: &Header) -> anyhow::Result<()> {
        let [_weight_type, filters, bins] = self.read().context(TRUNCATED)?;
        self.skip((u64::from(filters) * u64::from(bins)).saturating_mul(4))?;
        let [tokens] = self.read().context(TRUNCATED)?;
        for _ in 0..tokens {
            let [length] = self.read().context(TRUNCATED)?;
            self.skip(length.into())?;
        }
        // Outside their layers, the encoder has 7 tensors and the decoder 4.
        let encoder_tensors = 7 + 15 * u64::from(header.encoder_layers);
        let decoder_tensors = 4 + 24 * u64::from(header.decoder_layers);
        for _ in 0..encoder_tensors + decoder_tensors {
            let [dimensions, name_length, tensor_type] = self.read().context(TRUNCATED)?;
            ensure!((1..=MAX_DIMENSIONS).contains(&dimensions), TRUNCATED);
            let mut elements: u64 = 1;
            for _ in 0..dimensions {
                let [extent] = self.read().context(TRUNCATED)?;
                elements = elements.saturating_mul(extent.into());
            }
            self.skip(name_length.into())?;
            // whisper.cpp may know a type that this check does not.
            let Some(bytes) = bytes_per_256_elements(tensor_type) else {
                return Ok(());
            };
            self.skip(elements.saturating_mul(bytes) / 256)?;
        }
        Ok(())
    }

    fn read<const COUNT: usize>(&mut self) -> io::Result<[u32; COUNT]> {
        let mut bytes = [[0; 4]; COUNT];
        self.reader.read_exact(bytes.as_flattened_mut())?;
        self.remaining = self.remaining.saturating_sub(4 * COUNT as u64);
        Ok(bytes.map(u32::from_le_bytes))
    }

    fn skip(&mut self, bytes: u64) -> anyhow::Result<()> {
        self.remaining = self.remaining.checked_sub(bytes).context(TRUNCATED)?;
        Ok(self.reader.seek_relative(bytes.try_into()?)?)
    }
}

/// For the values of `ggml_type` that published Whisper models have.
fn bytes_per_256_elements(tensor_type: u32) -> Option<u64> {
    Some(match tensor_type {
        0 => 1024, // F32
        1 => 512,  // F16
        2 => 144,  // Q4_0
        3 => 160,  // Q4_1
        6 => 176,  // Q5_0
        7 => 192,  // Q5_1
        8 => 272,  // Q8_0
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_model_of_each_tensor_type_is_complete_only_with_its_last_byte() {
        // The bytes of 32 elements, from the block structures in ggml-common.h.
        let types = [
            (0, 128),
            (1, 64),
            (2, 18),
            (3, 20),
            (6, 22),
            (7, 24),
            (8, 34),
        ];
        let words =
            |words: &[u32]| Vec::from_iter(words.iter().flat_map(|word| word.to_le_bytes()));
        for (tensor_type, block_bytes) in types {
            // No layers, mel filters or tokens, which leaves 11 tensors.
            let mut bytes = words(&[u32::from_be_bytes(*b"ggml")]);
            bytes.extend(words(&[0; 14]));
            for _ in 0..11 {
                bytes.extend(words(&[2, 1, tensor_type, 32, 3]));
                bytes.push(b'w');
                bytes.extend(vec![0; 3 * block_bytes]);
            }
            for length in [bytes.len(), bytes.len() - 1] {
                let file = tempfile::NamedTempFile::new().unwrap();
                std::fs::write(&file, &bytes[..length]).unwrap();
                let (model, header) = ModelFile::open(file.path()).unwrap();
                let is_complete = model.check_complete(&header).is_ok();
                assert_eq!(is_complete, length == bytes.len(), "type {tensor_type}");
            }
        }
    }
}
