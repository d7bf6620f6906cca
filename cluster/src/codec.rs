//! The only encoding of values as bytes: bincode behind a magic byte and a version, for log
//! entries, votes, snapshots and whatever crosses the wire.
//!
//! A later encoding gets a new version here; bytes of the old one keep decoding.

use std::io::{self, BufRead, BufReader, Read, Write};

use bincode::config::{Configuration, Limit, LittleEndian, Varint};
use bincode::de::{Decode, Decoder, DecoderImpl};
use bincode::serde::Compat;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::model::UnknownLevel;

/// First byte of every envelope: distinguishes it from text, zeroes and foreign files.
const MAGIC: u8 = 0xF1;

/// The encoding in use: bincode 2, little endian, variable-length integers.
const VERSION: u8 = 1;

/// Largest payload that is encoded and decoded in memory, in bytes: of rows of the log, and of
/// what crosses the wire. A damaged length must not exhaust memory. Streams, which snapshots
/// are, have no limit.
const MAX_PAYLOAD: usize = 1 << 30;

/// Bytes that bincode counts against its limit for each byte it reads, at most: a number counts
/// in full, however few bytes it takes, and the largest have 128 bits.
const COUNTED_PER_BYTE: usize = 16;

/// Why bytes are not the value they should be, or a value has no bytes.
#[derive(Debug, thiserror::Error)]
pub enum CodecError {
    /// Not an envelope at all.
    #[error("not an encoded value")]
    NotAnEnvelope,
    /// Written by a later release, or damaged.
    #[error("unknown encoding version {0}")]
    UnknownVersion(u8),
    /// Beyond the size limit.
    #[error("encoded value of {0} bytes is too large")]
    TooLarge(usize),
    /// A value of a later level.
    #[error(transparent)]
    UnknownLevel(#[from] UnknownLevel),
    /// The payload goes on after the value.
    #[error("{0} trailing bytes after the encoded value")]
    TrailingBytes(usize),
    /// The payload is not the value.
    #[error("failed to decode")]
    Decode(#[from] bincode::error::DecodeError),
    /// The value cannot be encoded.
    #[error("failed to encode")]
    Encode(#[from] bincode::error::EncodeError),
    /// The bytes could not be read.
    #[error("failed to read")]
    Read(#[source] io::Error),
}

fn configuration() -> Configuration<LittleEndian, Varint, Limit<MAX_PAYLOAD>> {
    bincode::config::standard().with_limit::<MAX_PAYLOAD>()
}

/// Encodes `value` in the current version.
pub fn encode<T: Serialize>(value: &T) -> Result<Vec<u8>, CodecError> {
    encode_version(value, VERSION)
}

/// Decodes a value that any release up to this one encoded.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    decode_version(bytes, VERSION)
}

/// Encodes a value whose shape has versions of its own.
pub(crate) fn encode_version<T: Serialize>(value: &T, version: u8) -> Result<Vec<u8>, CodecError> {
    let mut bytes = vec![MAGIC, version];
    bincode::serde::encode_into_std_write(value, &mut bytes, configuration())?;
    if bytes.len() > MAX_PAYLOAD {
        return Err(CodecError::TooLarge(bytes.len()));
    }
    Ok(bytes)
}

/// Encodes a value whose shape has versions of its own into `writer`, piece by piece and however
/// large it is.
pub(crate) fn encode_version_into<T: Serialize>(
    value: &T,
    version: u8,
    writer: &mut impl Write,
) -> Result<(), CodecError> {
    writer
        .write_all(&[MAGIC, version])
        .map_err(|inner| bincode::error::EncodeError::Io { inner, index: 0 })?;
    bincode::serde::encode_into_std_write(value, writer, configuration())?;
    Ok(())
}

/// Reads the head of an envelope: the version its value has. The value follows in `reader`.
pub(crate) fn read_version(reader: &mut impl Read) -> Result<u8, CodecError> {
    let mut head = [0; 2];
    reader
        .read_exact(&mut head)
        .map_err(|error| match error.kind() {
            io::ErrorKind::UnexpectedEof => CodecError::NotAnEnvelope,
            _ => CodecError::Read(error),
        })?;
    version_of(&head)
}

/// Decodes a value at the beginning of what follows in `reader`, and leaves it there.
pub(crate) fn peek<T: DeserializeOwned>(reader: &mut impl BufRead) -> Result<T, CodecError> {
    let buffer = reader.fill_buf().map_err(CodecError::Read)?;
    let (value, _) = bincode::serde::decode_from_slice(buffer, configuration())?;
    Ok(value)
}

/// What follows the head of an envelope: one value after another.
pub(crate) struct Payload<'a, R>(DecoderImpl<&'a mut BufReader<R>, Unlimited, ()>);

type Unlimited = Configuration<LittleEndian, Varint, Limit<{ usize::MAX }>>;

impl<'a, R: Read> Payload<'a, R> {
    /// `reader` has `length` bytes in all. A length in it that is forged allocates no more than these explain.
    pub(crate) fn new(reader: &'a mut BufReader<R>, length: u64) -> Result<Self, CodecError> {
        let mut decoder = DecoderImpl::new(reader, Unlimited::default(), ());
        // The limit of a decoder is a constant: what is beyond `length` is used up at once.
        let length = usize::try_from(length).unwrap_or(usize::MAX);
        decoder.claim_bytes_read(usize::MAX - length.saturating_mul(COUNTED_PER_BYTE))?;
        Ok(Self(decoder))
    }

    pub(crate) fn read<T: DeserializeOwned>(&mut self) -> Result<T, CodecError> {
        Ok(Compat::<T>::decode(&mut self.0)?.0)
    }

    /// Checks that nothing is left.
    pub(crate) fn finish(mut self) -> Result<(), CodecError> {
        let rest = io::copy(self.0.reader(), &mut io::sink()).map_err(CodecError::Read)?;
        match usize::try_from(rest).unwrap_or(usize::MAX) {
            0 => Ok(()),
            rest => Err(CodecError::TrailingBytes(rest)),
        }
    }
}

/// The version of the value, from its envelope.
pub(crate) fn version_of(bytes: &[u8]) -> Result<u8, CodecError> {
    match bytes {
        [MAGIC, version, ..] => Ok(*version),
        _ => Err(CodecError::NotAnEnvelope),
    }
}

/// Decodes a value of this version and no other.
pub(crate) fn decode_version<T: DeserializeOwned>(
    bytes: &[u8],
    version: u8,
) -> Result<T, CodecError> {
    let found = version_of(bytes)?;
    if found != version {
        return Err(CodecError::UnknownVersion(found));
    }
    let payload = &bytes[2..];
    if payload.len() > MAX_PAYLOAD {
        return Err(CodecError::TooLarge(payload.len()));
    }
    let (value, read) = bincode::serde::decode_from_slice(payload, configuration())?;
    if read != payload.len() {
        return Err(CodecError::TrailingBytes(payload.len() - read));
    }
    Ok(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decode_payload_from<T: DeserializeOwned>(
        reader: &mut BufReader<impl Read>,
        length: u64,
    ) -> Result<T, CodecError> {
        let mut payload = Payload::new(reader, length)?;
        let value = payload.read()?;
        payload.finish().map(|()| value)
    }

    #[test]
    fn a_value_comes_back_as_it_was() {
        let value = (7u64, "naïve".to_owned(), Some(vec![1u8, 2, 3]));
        let bytes = encode(&value).unwrap();
        let back: (u64, String, Option<Vec<u8>>) = decode(&bytes).unwrap();
        assert_eq!(back, value);
    }

    #[test]
    fn bytes_that_are_not_ours_are_refused() {
        let good = encode(&"text").unwrap();
        let mut later = good.clone();
        later[1] = VERSION + 1;
        let mut longer = good.clone();
        longer.push(0);
        let cases: [(&str, &[u8], &str); 6] = [
            ("nothing", &[], "not an encoded value"),
            ("one byte", &good[..1], "not an encoded value"),
            ("another magic", b"{\"a\":1}", "not an encoded value"),
            ("a later version", &later, "unknown encoding version 2"),
            ("a torn tail", &good[..good.len() - 1], "failed to decode"),
            (
                "something after it",
                &longer,
                "1 trailing bytes after the encoded value",
            ),
        ];
        for (what, bytes, want) in cases {
            let error = decode::<String>(bytes).unwrap_err();
            assert_eq!(error.to_string(), want, "{what}");
        }
    }

    #[test]
    fn a_stream_holds_the_same_bytes_and_is_checked_alike() {
        let value = (7u64, "naïve".to_owned(), vec![1u8, 2, 3]);
        let whole = encode_version(&value, 5).unwrap();
        let mut streamed = Vec::new();
        encode_version_into(&value, 5, &mut streamed).unwrap();
        assert_eq!(streamed, whole);

        let read = |bytes: &[u8]| {
            let mut reader = BufReader::new(bytes);
            assert_eq!(read_version(&mut reader)?, 5);
            assert_eq!(peek::<u64>(&mut reader)?, 7);
            decode_payload_from::<(u64, String, Vec<u8>)>(&mut reader, bytes.len() as u64)
        };
        assert_eq!(read(&whole).unwrap(), value);
        let longer = [&whole[..], &[0, 0]].concat();
        let cases: [(&str, &[u8], &str); 4] = [
            ("nothing", &[], "not an encoded value"),
            ("another magic", b"{}", "not an encoded value"),
            ("a torn tail", &whole[..whole.len() - 1], "failed to decode"),
            (
                "something after it",
                &longer,
                "2 trailing bytes after the encoded value",
            ),
        ];
        for (what, bytes, want) in cases {
            assert_eq!(read(bytes).unwrap_err().to_string(), want, "{what}");
        }
    }

    #[test]
    fn a_forged_length_is_an_error_and_not_an_allocation() {
        // 253 announces a 64-bit length: here of 2^62 bytes.
        let bytes = [MAGIC, VERSION, 253, 0, 0, 0, 0, 0, 0, 0, 0x40];
        assert!(decode::<String>(&bytes).is_err());
        let mut reader = BufReader::new(&bytes[2..]);
        assert!(decode_payload_from::<String>(&mut reader, 9).is_err());
    }

    /// So many copies of a text of 64 KiB, which are never in memory at once.
    #[derive(Debug, PartialEq)]
    struct Copies(u64);

    impl Serialize for Copies {
        fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            let text = "a".repeat(1 << 16);
            serializer.collect_seq((0..self.0).map(|_| &text))
        }
    }

    impl<'de> serde::Deserialize<'de> for Copies {
        fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
            struct Counter;
            impl<'de> serde::de::Visitor<'de> for Counter {
                type Value = Copies;

                fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                    f.write_str("texts")
                }

                fn visit_seq<A: serde::de::SeqAccess<'de>>(
                    self,
                    mut texts: A,
                ) -> Result<Copies, A::Error> {
                    let mut count = 0;
                    while texts.next_element::<String>()?.is_some() {
                        count += 1;
                    }
                    Ok(Copies(count))
                }
            }
            deserializer.deserialize_seq(Counter)
        }
    }

    #[test]
    fn a_stream_may_be_larger_than_what_is_decoded_in_memory() {
        let copies = Copies(1 + (MAX_PAYLOAD as u64 >> 16));
        let (reader, mut writer) = io::pipe().unwrap();
        let length = MAX_PAYLOAD as u64 * 2;
        std::thread::scope(|scope| {
            scope.spawn(|| {
                encode_version_into(&copies, 5, &mut writer).unwrap();
                drop(writer);
            });
            let mut reader = BufReader::new(reader);
            assert_eq!(read_version(&mut reader).unwrap(), 5);
            let read = decode_payload_from::<Copies>(&mut reader, length);
            assert_eq!(read.unwrap(), copies);
        });
    }
}
