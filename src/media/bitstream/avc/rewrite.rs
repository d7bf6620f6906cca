//! Rewrites slice headers (§7.3.3) for other parameter sets. The input has only I- and P-frames with one reference, so
//! it is valid for any DPB size and reorder depth.

use std::io::{self, Write as _};

use h264_reader::nal::slice::{
    DecRefPicMarking, RefPicListModifications, SliceFamily, SliceHeader,
};
use h264_reader::nal::sps::PicOrderCntType;
use h264_reader::rbsp::{
    BitRead as _, BitReader, BitWrite as _, BitWriter, ByteWriter, decode_nal,
};

use super::{
    IDR, ParameterSets, SLICE, access_unit, append, invalid, nal, skip, trimmed, unit_type,
    unsupported,
};
use crate::MediaError;

/// Consecutive IDR frames need different IDs. A source's are mostly 0 and 1, or count up, so the join
/// seldom has to renumber this one.
const IDR_PIC_ID: u32 = 40_000;

/// Converts the frames of one segment.
#[derive(Debug)]
pub struct Rewriter<'a> {
    from: &'a ParameterSets,
    to: &'a ParameterSets,
    /// The position of the next frame in its GOP.
    frame: u32,
    idr_pic_id: u32,
}

/// The fields of a slice header that do not follow from the frame's position.
struct Slice {
    is_idr: bool,
    is_intra: bool,
    first_macroblock: u32,
    cabac_init: u32,
    qp: i32,
    /// `disable_deblocking_filter_idc`, and the alpha and beta offsets.
    deblocking: (u8, i32, i32),
}

impl<'a> Rewriter<'a> {
    /// For a segment of `frames` output frames.
    ///
    /// # Errors
    /// [`MediaError::Unsupported`] if slice data for `from` means something else under `to`.
    pub fn new(
        from: &'a ParameterSets,
        to: &'a ParameterSets,
        frames: u64,
    ) -> Result<Self, MediaError> {
        if from.tools() != to.tools() {
            return Err(unsupported(
                "x264 cannot match its cropping, scaling lists or chroma QP offsets",
            ));
        }
        Ok(Self {
            from,
            to,
            frame: 0,
            idr_pic_id: IDR_PIC_ID + u32::from(frames == 1),
        })
    }

    /// The next frame with four-byte lengths, and whether it is an IDR frame.
    ///
    /// # Errors
    /// [`MediaError::Unsupported`] if it is invalid, or uses what x264 was configured not to.
    pub fn rewrite(&mut self, packet: &[u8]) -> Result<(Vec<u8>, bool), MediaError> {
        let (mut rewritten, mut is_idr) = (access_unit(packet.len()), false);
        for unit in nal::units(self.from.form, packet)
            .filter(|unit| [SLICE, IDR].contains(&unit_type(unit)))
        {
            let payload = decode_nal(unit).map_err(invalid)?;
            let mut bits = BitReader::new(&*payload);
            let slice = self.slice(&self.from.header(unit, &mut bits)?)?;
            let mut unaligned = Vec::new();
            while bits.reader().is_none() {
                unaligned.push(bits.read_bit("slice_data").map_err(invalid)?);
            }
            let data = bits.into_reader();
            // The CABAC decoder starts by reading nine bits.
            if self.from.pps.entropy_coding_mode_flag && trimmed(data).len() < 2 {
                return Err(unsupported("an encoded slice has no data"));
            }
            if slice.is_idr {
                (self.frame, is_idr) = (0, true);
            }
            append(&mut rewritten, &self.write(&slice, &unaligned, data)?);
        }
        self.frame = self.frame.wrapping_add(1);
        self.idr_pic_id ^= u32::from(is_idr);
        Ok((rewritten, is_idr))
    }

    /// The next frame: a P-frame that repeats the previous one.
    ///
    /// # Errors
    /// When it cannot be written.
    pub fn repeat(&mut self) -> Result<Vec<u8>, MediaError> {
        let slice = Slice {
            is_idr: false,
            is_intra: false,
            first_macroblock: 0,
            cabac_init: 0,
            qp: skip::QP,
            deblocking: (0, 0, 0),
        };
        let data = skip::slice_data(
            self.to.sps.pic_size_in_map_units(),
            self.to.pps.entropy_coding_mode_flag,
        )?;
        let mut packet = access_unit(data.len());
        append(&mut packet, &self.write(&slice, &[], &data)?);
        self.frame = self.frame.wrapping_add(1);
        Ok(packet)
    }

    fn slice(&self, header: &SliceHeader) -> Result<Slice, MediaError> {
        let is_intra = header.slice_type.family == SliceFamily::I;
        let has_one_reference = header.num_ref_idx_active.is_none()
            && self.from.pps.num_ref_idx_l0_default_active_minus1 == 0
            && header.pred_weight_table.is_none()
            && matches!(&header.ref_pic_list_modification,
                Some(RefPicListModifications::P { ref_pic_list_modification_l0 }) if ref_pic_list_modification_l0.is_empty());
        let is_marked = matches!(
            header.dec_ref_pic_marking,
            Some(DecRefPicMarking::Idr { .. } | DecRefPicMarking::SlidingWindow)
        );
        let offset = |offset: Option<i32>| offset.unwrap_or(0);
        let deblocking = (
            header.disable_deblocking_filter_idc,
            offset(header.slice_alpha_c0_offset_div2),
            offset(header.slice_beta_offset_div2),
        );
        let is_predicted = header.slice_type.family == SliceFamily::P && has_one_reference;
        let is_expressible = self.to.allows_sliced_threads() || deblocking == (0, 0, 0);
        if !((is_intra || is_predicted) && is_marked && is_expressible) {
            return Err(unsupported(
                "an encoded slice cannot be conformed to its SPS and PPS",
            ));
        }
        Ok(Slice {
            is_idr: header.idr_pic_id.is_some(),
            is_intra,
            first_macroblock: header.first_mb_in_slice,
            cabac_init: header.cabac_init_idc.unwrap_or(0),
            qp: 26 + self.from.pps.pic_init_qp_minus26 + header.slice_qp_delta,
            deblocking,
        })
    }

    /// A NAL unit. Its slice data is the bits `unaligned`, which for CABAC are padding, and then `data`.
    fn write(&self, slice: &Slice, unaligned: &[bool], data: &[u8]) -> io::Result<Vec<u8>> {
        let is_cabac = self.to.pps.entropy_coding_mode_flag;
        let mut bits = BitWriter::new(Vec::with_capacity(data.len() + 16));
        self.write_header(slice, &mut bits)?;
        if !is_cabac {
            unaligned.iter().try_for_each(|bit| bits.write_bit(*bit))?;
            data.iter().try_for_each(|byte| bits.write::<8, _>(*byte))?;
        }
        while bits.writer().is_none() {
            bits.write_bit(is_cabac)?;
        }
        let mut payload = bits.into_writer();
        if is_cabac {
            payload.extend_from_slice(data);
        }
        let mut unit = ByteWriter::new(vec![if slice.is_idr {
            0x60 | IDR
        } else {
            0x40 | SLICE
        }]);
        unit.write_all(trimmed(&payload))?;
        Ok(unit.into_writer())
    }

    fn write_header(&self, slice: &Slice, bits: &mut BitWriter<Vec<u8>>) -> io::Result<()> {
        let (sps, pps) = (&self.to.sps, &self.to.pps);
        let wrapped = |bits: &mut BitWriter<_>, width: u8, value: u32| {
            bits.write_var(width.into(), value % (1 << width))
        };
        bits.write_ue(slice.first_macroblock)?;
        bits.write_ue(if slice.is_intra { 7 } else { 5 })?;
        bits.write_ue(pps.pic_parameter_set_id.id().into())?;
        wrapped(bits, sps.log2_max_frame_num(), self.frame)?;
        if slice.is_idr {
            bits.write_ue(self.idr_pic_id)?;
        }
        if let PicOrderCntType::TypeZero {
            log2_max_pic_order_cnt_lsb_minus4: width,
        } = sps.pic_order_cnt
        {
            wrapped(bits, width + 4, self.frame.wrapping_mul(2))?;
            if pps.bottom_field_pic_order_in_frame_present_flag {
                bits.write_se(0)?;
            }
        }
        if pps.redundant_pic_cnt_present_flag {
            bits.write_ue(0)?;
        }
        if !slice.is_intra {
            // Overrides the reference count with 1, and does not modify the list.
            bits.write::<3, u8>(0b110)?;
            if pps.weighted_pred_flag {
                // Two denominators of 1, and neither luma nor chroma weights.
                bits.write::<4, u8>(0b1100)?;
            }
        }
        // Reference marking: the defaults of an IDR frame, or the sliding window.
        bits.write_var(1 + u32::from(slice.is_idr), 0_u8)?;
        if pps.entropy_coding_mode_flag && !slice.is_intra {
            bits.write_ue(slice.cabac_init)?;
        }
        bits.write_se(slice.qp - 26 - pps.pic_init_qp_minus26)?;
        if pps.deblocking_filter_control_present_flag {
            let (mode, alpha, beta) = slice.deblocking;
            bits.write_ue(mode.into())?;
            if mode != 1 {
                bits.write_se(alpha)?;
                bits.write_se(beta)?;
            }
        }
        Ok(())
    }
}
