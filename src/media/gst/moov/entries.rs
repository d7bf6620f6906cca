//! What a file's tracks say of their coding, as the muxer wrote it: kept byte by byte, whatever the codec, except for
//! the colour tags, which become those of the output, and bit rates, which belong to the muxer's own timing.

use crate::bitstream::avc::{BT601, BT709};
use crate::container::Codec;
use crate::{MediaError, bitstream};
use framelane_composition::output::Container;

use super::damaged;

/// Boxes on the way from the index to a track's sample descriptions.
const WAY: [&[u8; 4]; 5] = [b"moov", b"trak", b"mdia", b"minf", b"stbl"];
/// Version, flags and the number of entries.
const COUNT: usize = 8;
/// Bytes of a picture entry before its own boxes: its head, and the fields that all codecs have.
const VISUAL: usize = 8 + 78;

/// A box: its kind, and all of it.
type Boxed<'a> = ([u8; 4], &'a [u8]);

/// What is put in place of a list of sample descriptions.
type Change<'a> = &'a mut dyn FnMut(&[u8]) -> Result<Vec<u8>, MediaError>;

/// An index of which the sample descriptions were taken out.
pub(super) struct Parted {
    /// The index with an empty list in each track.
    pub(super) index: Vec<u8>,
    /// The lists, one a track.
    pub(super) entries: Vec<Vec<u8>>,
}

/// Takes the sample descriptions out of `index`.
pub(super) fn part(index: &[u8]) -> Result<Parted, MediaError> {
    let mut entries = Vec::new();
    let index = replace(index, &mut |list| {
        entries.push(list.to_vec());
        Ok(vec![0; COUNT])
    })?;
    Ok(Parted { index, entries })
}

/// Puts the lists back into an index with an empty list in each track.
pub(super) fn put_back(index: &[u8], entries: &[Vec<u8>]) -> Result<Vec<u8>, MediaError> {
    let mut entries = entries.iter();
    replace(index, &mut |_| {
        let list = entries.next().cloned();
        list.ok_or_else(|| damaged("the track count changed while rewriting `moov`"))
    })
}

/// The same list of picture entries with the output's colour tags and without bit rates. `first`: the beginning of the
/// first packet, from which AV1's record is made where it is there; the muxer writes an empty one.
pub(super) fn tagged(
    list: &[u8],
    container: Container,
    first: &[u8],
) -> Result<Vec<u8>, MediaError> {
    let (head, entries) = list
        .split_at_checked(COUNT)
        .ok_or_else(|| damaged("truncated sample description"))?;
    let mut tagged = head.to_vec();
    for (kind, entry) in boxes(entries)? {
        let (fields, own) = entry
            .split_at_checked(VISUAL)
            .ok_or_else(|| damaged("truncated sample description"))?;
        let mut body = fields.get(8..).unwrap_or_default().to_vec();
        let mut tags = BT709;
        for (kind, whole) in boxes(own)? {
            match &kind {
                b"btrt" | b"colr" => {}
                b"avcC" => {
                    tags = copied_tags(whole).unwrap_or(BT709);
                    body.extend_from_slice(whole);
                }
                b"av1C" => match bitstream::av1_record(first) {
                    Some(record) => push(&mut body, kind, &record)?,
                    None => body.extend_from_slice(whole),
                },
                _ => body.extend_from_slice(whole),
            }
        }
        body.extend(color(container, tags));
        push(&mut tagged, kind, &body)?;
    }
    Ok(tagged)
}

/// The colour tags in an `avcC` box, if it is that of a copy of BT.601.
fn copied_tags(avc_box: &[u8]) -> Option<[u8; 3]> {
    let color = bitstream::coded(&Codec::H264, avc_box.get(8..)?, &[])?.color;
    Some([
        color.primaries?,
        color.transfer?,
        color.matrix.filter(|matrix| *matrix == BT601)?,
    ])
}

/// The tags and limited range, as each kind of file states them.
fn color(container: Container, [primaries, transfer, matrix]: [u8; 3]) -> Vec<u8> {
    let (name, range): (_, &[u8]) = match container {
        Container::Mov => (b"nclc", &[]),
        _ => (b"nclx", &[0]),
    };
    let body = [name, &[0, primaries, 0, transfer, 0, matrix][..], range].concat();
    let size = u8::try_from(8 + body.len()).unwrap_or(u8::MAX);
    [&[0, 0, 0, size], &b"colr"[..], &body].concat()
}

/// `index` with the body of each track's sample descriptions replaced.
fn replace(index: &[u8], change: Change<'_>) -> Result<Vec<u8>, MediaError> {
    let mut replaced = Vec::with_capacity(index.len());
    for (kind, whole) in boxes(index)? {
        let body = whole.get(8..).unwrap_or_default();
        if &kind == b"stsd" {
            push(&mut replaced, kind, &change(body)?)?;
        } else if WAY.contains(&&kind) {
            push(&mut replaced, kind, &replace(body, change)?)?;
        } else {
            replaced.extend_from_slice(whole);
        }
    }
    Ok(replaced)
}

/// The boxes that `bytes` is a row of, each with its kind. Four zeros may end the row, as in `QuickTime` files.
fn boxes(mut bytes: &[u8]) -> Result<Vec<Boxed<'_>>, MediaError> {
    let mut found = Vec::new();
    while let [a, b, c, d, e, f, g, h, ..] = *bytes {
        let size = usize::try_from(u32::from_be_bytes([a, b, c, d])).unwrap_or(0);
        let whole = bytes.split_at_checked(size).filter(|_| size >= 8);
        let (whole, rest) = whole.ok_or_else(|| damaged("box size out of bounds"))?;
        found.push(([e, f, g, h], whole));
        bytes = rest;
    }
    Ok(found)
}

fn push(into: &mut Vec<u8>, kind: [u8; 4], body: &[u8]) -> Result<(), MediaError> {
    let size = u32::try_from(body.len() + 8)
        .map_err(|_| MediaError::Limit("the file is too large for an MP4 index".into()))?;
    into.extend(size.to_be_bytes());
    into.extend(kind);
    into.extend_from_slice(body);
    Ok(())
}
