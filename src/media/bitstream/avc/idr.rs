//! Repairs the IDR frames at which segments meet.
//!
//! Consecutive ones need distinct `idr_pic_id`s (§7.4.3). Every encoder run starts at the same ID, and a cached or duplicate
//! segment can follow any other, so only the join can ensure that. `h264parse` also repeats the SPS and PPS in front of
//! the delimiter, which must come first (§7.4.1.2.3).

use std::io::Write as _;

use h264_reader::nal::sps::{FrameMbsFlags, SeqParameterSet};
use h264_reader::rbsp::{BitRead, BitReader, BitWrite as _, BitWriter, ByteWriter, decode_nal};

use super::{AUD, IDR, SPS, append, bits, nal, trimmed, unit_type};
use crate::container::Codec;

const FORM: nal::Form = nal::Form::Lengths(4);

/// Follows a stream in decode order.
#[derive(Debug)]
pub struct IdrFrames {
    frame_num_bits: u32,
    /// The ID of the previous frame, if that is an IDR frame.
    previous: Option<u32>,
}

/// An IDR slice header up to its ID.
struct Prefix {
    /// `first_mb_in_slice`, `slice_type` and `pic_parameter_set_id`.
    leading: [u32; 3],
    frame_num: u32,
    id: u32,
}

impl IdrFrames {
    /// For the `avcC` record `config`. `None` unless the stream is progressive with four-byte lengths, as segments are.
    pub fn new(config: &[u8]) -> Option<Self> {
        let mut sets = Vec::new();
        nal::avc_parameter_sets(config, &mut sets);
        let unit = nal::units(nal::Form::StartCodes, &sets).find(|unit| unit_type(unit) == SPS)?;
        let sps = SeqParameterSet::from_bits(bits(trimmed(unit))).ok()?;
        let is_supported = nal::form(&Codec::H264, config) == FORM
            && sps.frame_mbs_flags == FrameMbsFlags::Frames
            && !sps.chroma_info.separate_colour_plane_flag;
        is_supported.then(|| Self {
            frame_num_bits: sps.log2_max_frame_num().into(),
            previous: None,
        })
    }

    /// Takes the next access unit, and returns its replacement if it needs one.
    pub fn repair(&mut self, packet: &[u8]) -> Option<Vec<u8>> {
        let previous = self.previous.take();
        let slice = nal::units(FORM, packet).find(|unit| unit_type(unit) == IDR)?;
        let id = self.prefix(&mut bits(slice))?.id;
        let is_repeated = previous == Some(id);
        self.previous = Some(if is_repeated { substitute(id) } else { id });
        let mut units: Vec<&[u8]> = nal::units(FORM, packet).collect();
        if !is_repeated && units.is_sorted_by_key(|unit| unit_type(unit) != AUD) {
            return None;
        }
        units.sort_by_key(|unit| unit_type(unit) != AUD);
        let mut repaired = Vec::with_capacity(packet.len() + units.len());
        for (index, unit) in units.iter().enumerate() {
            if is_repeated && unit_type(unit) == IDR {
                append(&mut repaired, &self.renumber_slice(unit)?);
            } else if !units[..index].contains(unit) {
                append(&mut repaired, unit);
            }
        }
        Some(repaired)
    }

    fn prefix(&self, bits: &mut impl BitRead) -> Option<Prefix> {
        Some(Prefix {
            leading: [
                bits.read_ue("first_mb_in_slice").ok()?,
                bits.read_ue("slice_type").ok()?,
                bits.read_ue("pic_parameter_set_id").ok()?,
            ],
            frame_num: bits.read_var(self.frame_num_bits, "frame_num").ok()?,
            id: bits.read_ue("idr_pic_id").ok()?,
        })
    }

    fn renumber_slice(&self, unit: &[u8]) -> Option<Vec<u8>> {
        let payload = decode_nal(unit).ok()?;
        let mut reader = BitReader::new(&*payload);
        let prefix = self.prefix(&mut reader)?;
        let mut writer = BitWriter::new(Vec::with_capacity(payload.len() + 1));
        for value in prefix.leading {
            writer.write_ue(value).ok()?;
        }
        writer
            .write_var(self.frame_num_bits, prefix.frame_num)
            .ok()?;
        writer.write_ue(substitute(prefix.id)).ok()?;
        while reader.reader().is_none() {
            writer
                .write_bit(reader.read_bit("slice_header").ok()?)
                .ok()?;
        }
        let mut renumbered = writer.into_writer();
        renumbered.extend_from_slice(reader.into_reader());
        let mut escaped = ByteWriter::new(vec![*unit.first()?]);
        escaped.write_all(trimmed(&renumbered)).ok()?;
        Some(escaped.into_writer())
    }
}

/// Another ID whose Exp-Golomb code is one byte longer or shorter, so that CABAC and `I_PCM` data stay byte-aligned.
fn substitute(id: u32) -> u32 {
    let code = id.saturating_add(1);
    if code < 16 {
        code * 16 - 1
    } else {
        code / 16 - 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_id_has_a_valid_substitute_with_the_same_alignment() {
        let code_bits = |id: u32| 2 * (id + 1).ilog2() + 1;
        for id in 0..=65_535 {
            assert!(substitute(id) <= 65_535);
            assert_eq!(code_bits(id).abs_diff(code_bits(substitute(id))), 8);
        }
    }
}
