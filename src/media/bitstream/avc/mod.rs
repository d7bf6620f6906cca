//! H.264 streams with a given SPS and PPS, for smart copy and skip frames. Section numbers are those of ITU-T H.264.
//!
//! Several parameter sets in one track break some players. So x264 is configured to produce slice data that suits the
//! target's sets, and [`Rewriter`] replaces its slice headers.

mod idr;
mod rewrite;
mod skip;

use h264_reader::Context;
use h264_reader::nal::pps::PicParameterSet;
use h264_reader::nal::slice::SliceHeader;
use h264_reader::nal::sps::{
    AspectRatioInfo, BitstreamRestrictions, ColourDescription, FrameMbsFlags, PicOrderCntType,
    SeqParameterSet, TimingInfo, VideoFormat, VideoSignalType, VuiParameters,
};
use h264_reader::nal::{NalHeader, WritableNal as _};
use h264_reader::rbsp::{BitRead, BitReader, ByteReader};

pub use idr::IdrFrames;
pub use rewrite::Rewriter;

use super::nal;
use crate::MediaError;
use crate::container::Codec;
use framelane_types::FrameRate;

const SLICE: u8 = 1;
const IDR: u8 = 5;
const SPS: u8 = 7;
const PPS: u8 = 8;
const AUD: u8 = 9;
/// Baseline, Main and High.
const PROFILES: [u8; 3] = [66, 77, 100];
/// The H.273 codes of every output that is not a copy of BT.601.
pub const BT709: [u8; 3] = [1; 3];
/// The code of BT.601, as SMPTE 170M.
#[cfg(feature = "gst")]
pub(crate) const BT601: u8 = 6;

fn unsupported(reason: &str) -> MediaError {
    MediaError::Unsupported(reason.to_owned())
}

fn invalid(error: impl std::fmt::Debug) -> MediaError {
    MediaError::Unsupported(format!("an H.264 header is invalid ({error:?})"))
}

fn unit_type(unit: &[u8]) -> u8 {
    unit.first().map_or(0, |header| header & 0x1f)
}

fn bits(unit: &[u8]) -> impl BitRead {
    BitReader::new(ByteReader::skipping_h264_header(unit))
}

/// An SPS, with its level raised if its frames or its DPB exceed that. Some encoders understate it, and decoders ignore it.
fn read_sps(unit: &[u8]) -> Result<SeqParameterSet, MediaError> {
    const LEVELS: [u8; 18] = [
        11, 12, 13, 20, 21, 22, 30, 31, 32, 40, 41, 42, 50, 51, 52, 60, 61, 62,
    ];
    const LEVEL_OFFSET: usize = 3;
    let raised = |level: u8| {
        let mut unit = unit.to_vec();
        *unit
            .get_mut(LEVEL_OFFSET)
            .filter(|declared| **declared < level)? = level;
        SeqParameterSet::from_bits(bits(&unit)).ok()
    };
    SeqParameterSet::from_bits(bits(unit)).or_else(|error| {
        LEVELS
            .into_iter()
            .find_map(raised)
            .ok_or_else(|| invalid(error))
    })
}

/// Appends a NAL unit with its four-byte length.
fn append(packet: &mut Vec<u8>, unit: &[u8]) {
    packet.extend(u32::try_from(unit.len()).unwrap_or(u32::MAX).to_be_bytes());
    packet.extend_from_slice(unit);
}

/// Starts an access unit with its delimiter (§7.3.2.4), which allows every slice type. x264 writes one too, and Annex B
/// parsers that have seen one rely on it to find the next frame.
fn access_unit(capacity: usize) -> Vec<u8> {
    let mut packet = Vec::with_capacity(capacity + 6);
    append(&mut packet, &[AUD, 0xf0]);
    packet
}

/// The only SPS and PPS of a stream.
#[derive(Debug)]
pub struct ParameterSets {
    sps: SeqParameterSet,
    pps: PicParameterSet,
    context: Context,
    /// The NAL units of the SPS and the PPS.
    units: [Vec<u8>; 2],
    form: nal::Form,
}

/// What slice data depends on.
#[derive(Debug, PartialEq)]
struct Tools {
    macroblocks: (u32, u32),
    crop: [u32; 4],
    cabac: bool,
    transform_8x8: bool,
    constrained_intra: bool,
    chroma_qp_offsets: (i32, i32),
    /// The six 4×4 scaling lists, and with `transform_8x8` the two 8×8 ones, in zigzag order. Empty: all are flat.
    scaling_lists: Vec<Vec<u8>>,
}

impl ParameterSets {
    /// Reads them from a sample description's `config` and from a keyframe.
    ///
    /// # Errors
    /// [`MediaError::Unsupported`] says why x264's frames cannot be conformed to them.
    pub fn parse(codec: &Codec, config: &[u8], keyframe: &[u8]) -> Result<Self, MediaError> {
        let form = nal::form(codec, config);
        // Not `h264_reader::avcc`, which panics or loops on a damaged record.
        let mut stream = Vec::new();
        match codec {
            Codec::H264 => nal::avc_parameter_sets(config, &mut stream),
            _ => stream.extend(config),
        }
        let units: Vec<&[u8]> = nal::units(form, keyframe)
            .chain(nal::units(nal::Form::StartCodes, &stream))
            .collect();
        let only = |kind| {
            let mut sets = units
                .iter()
                .filter(|unit| unit_type(unit) == kind)
                .map(|unit| trimmed(unit));
            let first = sets
                .next()
                .filter(|first| first.len() < 1 << 15 && sets.all(|other| other == *first));
            first
                .map(<[u8]>::to_vec)
                .ok_or_else(|| unsupported("it does not have exactly one SPS and one PPS"))
        };
        let units = [only(SPS)?, only(PPS)?];
        let mut context = Context::new();
        let sps = read_sps(&units[0])?;
        let format = &sps.chroma_info;
        let problems = [
            (
                !PROFILES.contains(&sps.profile_idc.into()),
                "its profile is not Baseline, Main or High",
            ),
            (
                format.chroma_array_type() != 1
                    || format.bit_depth_luma_minus8 + format.bit_depth_chroma_minus8 > 0,
                "it is not 8-bit 4:2:0",
            ),
            (
                sps.frame_mbs_flags != FrameMbsFlags::Frames,
                "it is coded as interlaced",
            ),
            (
                matches!(sps.pic_order_cnt, PicOrderCntType::TypeOne { .. }),
                "it uses POC type 1",
            ),
            (sps.max_num_ref_frames == 0, "it is intra-only"),
            (
                sps.max_num_ref_frames >> sps.log2_max_frame_num() > 0,
                "it has more reference frames than frame numbers",
            ),
            (
                sps.pic_width_in_mbs_minus1
                    .max(sps.pic_height_in_map_units_minus1)
                    >= 1024,
                "its frames are too large",
            ),
        ];
        if let Some((_, reason)) = problems.iter().find(|(applies, _)| *applies) {
            return Err(unsupported(reason));
        }
        context.put_seq_param_set(sps.clone());
        let pps = PicParameterSet::from_bits(&context, bits(&units[1])).map_err(invalid)?;
        if pps.slice_groups.is_some() {
            return Err(unsupported("it uses slice groups"));
        }
        context.put_pic_param_set(pps.clone());
        Ok(Self {
            sps,
            pps,
            context,
            units,
            form,
        })
    }

    /// The `avcC` record of an output with these sets. Its VUI has no HRD. It states square pixels, `rate`, and the H.273
    /// codes of the primaries, the transfer function and the matrix.
    ///
    /// # Errors
    /// When the SPS cannot be written.
    pub fn output_config(
        &self,
        rate: FrameRate,
        [primaries, transfer, matrix]: [u8; 3],
    ) -> Result<Vec<u8>, MediaError> {
        let restrictions = self
            .sps
            .vui_parameters
            .as_ref()
            .and_then(|vui| vui.bitstream_restrictions.clone());
        let vui = VuiParameters {
            aspect_ratio_info: Some(AspectRatioInfo::Ratio1_1),
            video_signal_type: Some(VideoSignalType {
                video_format: VideoFormat::Unspecified,
                video_full_range_flag: false,
                colour_description: Some(ColourDescription {
                    colour_primaries: primaries,
                    transfer_characteristics: transfer,
                    matrix_coefficients: matrix,
                }),
            }),
            timing_info: Some(TimingInfo {
                num_units_in_tick: rate.denominator(),
                time_scale: rate.numerator().saturating_mul(2),
                fixed_frame_rate_flag: true,
            }),
            // Only the reorder depth and the DPB size hold for x264's frames too.
            bitstream_restrictions: restrictions.map(|restrictions| BitstreamRestrictions {
                motion_vectors_over_pic_boundaries_flag: true,
                max_bytes_per_pic_denom: 0,
                max_bits_per_mb_denom: 0,
                log2_max_mv_length_horizontal: 15,
                log2_max_mv_length_vertical: 15,
                ..restrictions
            }),
            ..VuiParameters::default()
        };
        let sps = SeqParameterSet {
            vui_parameters: Some(vui),
            ..self.sps.clone()
        };
        let mut unit = Vec::new();
        sps.write_with_header(NalHeader::new(0x60 | SPS).map_err(invalid)?, &mut unit)?;
        let mut record = vec![
            1,
            sps.profile_idc.into(),
            sps.constraint_flags.into(),
            sps.level_idc,
            0xff,
        ];
        for (count, unit) in [(0xe1, &unit), (1, &self.units[1])] {
            record.push(count);
            record.extend(u16::try_from(unit.len()).map_err(invalid)?.to_be_bytes());
            record.extend(unit);
        }
        if sps.profile_idc.has_chroma_info() {
            // 4:2:0, 8 bits, no SPS extensions.
            record.extend([0xfd, 0xf8, 0xf8, 0]);
        }
        Ok(record)
    }

    /// A delimiter and the slices of a source's packet, with four-byte lengths, and whether it is an IDR frame.
    ///
    /// # Errors
    /// [`MediaError::Unsupported`] if it needs other parameter sets, or has no valid slices.
    pub fn slices(&self, packet: &[u8]) -> Result<(Vec<u8>, bool), MediaError> {
        let (mut slices, mut is_idr, mut frames) = (access_unit(packet.len()), false, 0);
        for unit in nal::units(self.form, packet) {
            match unit_type(unit) {
                kind @ (SLICE | IDR) => {
                    frames += u32::from(self.header(unit, &mut bits(unit))?.first_mb_in_slice == 0);
                    is_idr |= kind == IDR;
                    append(
                        &mut slices,
                        if self.form == nal::Form::StartCodes {
                            trimmed(unit)
                        } else {
                            unit
                        },
                    );
                }
                SPS | PPS if !self.units.iter().any(|own| own == trimmed(unit)) => {
                    return Err(unsupported("its SPS or PPS changes"));
                }
                _ => {}
            }
        }
        if frames != 1 {
            return Err(unsupported("a packet does not hold exactly one frame"));
        }
        Ok((slices, is_idr))
    }

    fn header(&self, unit: &[u8], bits: &mut impl BitRead) -> Result<SliceHeader, MediaError> {
        let header = NalHeader::new(unit.first().copied().unwrap_or(0)).map_err(invalid)?;
        Ok(SliceHeader::from_bits(&self.context, bits, header, None)
            .map_err(invalid)?
            .0)
    }

    /// Whether a frame may have several slices that are encoded in parallel, which are not deblocked across their edges.
    pub fn allows_sliced_threads(&self) -> bool {
        self.pps.deblocking_filter_control_present_flag
    }

    /// The options with which x264's slice data suits these sets.
    pub fn x264_options(&self) -> String {
        let tools = self.tools();
        let mut options = vec![format!(
            "ref=1:weightp=0:cabac={}:8x8dct={}:constrained-intra={}:chroma-qp-offset={}:level={}",
            tools.cabac,
            tools.transform_8x8,
            tools.constrained_intra,
            tools.chroma_qp_offsets.0,
            self.sps.level_idc
        )];
        if !self.allows_sliced_threads() {
            // Without adaptive quantisation, x264 turns the filter off at low QPs.
            options.push("deblock=0,0:aq-mode=1".to_owned());
        }
        let names = ["4iy", "4ic", "4ic", "4py", "4pc", "4pc", "8i", "8p"];
        options.extend(
            names
                .iter()
                .zip(&tools.scaling_lists)
                .map(|(name, list)| format!("cqm{name}={}", in_raster_order(list))),
        );
        options.join(":")
    }

    fn tools(&self) -> Tools {
        let (sps, pps, extension) = (&self.sps, &self.pps, self.pps.extension.as_ref());
        let (format, matrix) = (
            &sps.chroma_info,
            extension.and_then(|extension| extension.pic_scaling_matrix.as_ref()),
        );
        let transform_8x8 = extension.is_some_and(|extension| extension.transform_8x8_mode_flag);
        let small = matrix.map_or_else(
            || format.scaling_lists_4x4(),
            |matrix| matrix.scaling_lists_4x4(format),
        );
        let large = matrix
            .and_then(|matrix| matrix.scaling_lists_8x8(format))
            .unwrap_or_else(|| format.scaling_lists_8x8());
        let large = large
            .as_slice()
            .iter()
            .filter(|_| transform_8x8)
            .map(|list| list.to_vec());
        let mut scaling_lists: Vec<_> = small
            .iter()
            .map(|list| list.to_vec())
            .chain(large)
            .collect();
        if scaling_lists.iter().flatten().all(|scale| *scale == 16) {
            scaling_lists.clear();
        }
        let offset = pps.chroma_qp_index_offset;
        Tools {
            macroblocks: (
                sps.pic_width_in_mbs_minus1 + 1,
                sps.pic_height_in_map_units_minus1 + 1,
            ),
            crop: sps.frame_cropping.as_ref().map_or([0; 4], |crop| {
                [
                    crop.left_offset,
                    crop.right_offset,
                    crop.top_offset,
                    crop.bottom_offset,
                ]
            }),
            cabac: pps.entropy_coding_mode_flag,
            transform_8x8,
            constrained_intra: pps.constrained_intra_pred_flag,
            chroma_qp_offsets: (
                offset,
                extension.map_or(offset, |extension| extension.second_chroma_qp_index_offset),
            ),
            scaling_lists,
        }
    }
}

/// A NAL unit without the zero bytes that may follow it.
fn trimmed(unit: &[u8]) -> &[u8] {
    &unit[..unit
        .iter()
        .rposition(|byte| *byte != 0)
        .map_or(0, |last| last + 1)]
}

/// A zigzag-ordered scaling list (§8.5.6) as x264 takes it.
fn in_raster_order(list: &[u8]) -> String {
    let side = list.len().isqrt();
    let mut scan: Vec<usize> = (0..list.len()).collect();
    scan.sort_by_key(|position| {
        let (x, y) = (position % side, position / side);
        (x + y, if (x + y) % 2 == 1 { y } else { x })
    });
    let mut placed: Vec<_> = scan.into_iter().zip(list).collect();
    placed.sort_unstable();
    placed
        .iter()
        .map(|(_, scale)| scale.to_string())
        .collect::<Vec<_>>()
        .join(",")
}
