//! The slice data of a P-frame whose macroblocks are all skipped.

use std::io;

use h264_reader::rbsp::{BitWrite as _, BitWriter};

/// With `cabac_init_idc` 0, it starts the context of `mb_skip_flag` in state 42, with 1 as the probable symbol (§9.3.1.1).
pub(super) const QP: i32 = 51;

/// `rangeTabLPS` (table 9-44) for the states 42 to 62.
#[rustfmt::skip]
const LPS_RANGES: [[u16; 4]; 21] = [
    [16, 20, 23, 27], [15, 19, 22, 25], [14, 18, 21, 24], [14, 17, 20, 23], [13, 16, 19, 22], [12, 15, 18, 21],
    [12, 14, 17, 20], [11, 14, 16, 19], [11, 13, 15, 18], [10, 12, 15, 17], [10, 12, 14, 16], [9, 11, 13, 15],
    [9, 11, 12, 14], [8, 10, 12, 14], [8, 9, 11, 13], [7, 9, 11, 12], [7, 9, 10, 12], [7, 8, 10, 11], [6, 8, 9, 11],
    [6, 7, 9, 10], [6, 7, 8, 9],
];

/// It includes the stop bit, and is padded with zeros.
pub(super) fn slice_data(macroblocks: u32, is_cabac: bool) -> io::Result<Vec<u8>> {
    let mut bits = BitWriter::new(Vec::new());
    if is_cabac {
        // Only probable symbols are coded, so the interval keeps starting at 0, and renormalising (§9.3.4.3) writes zeros.
        let mut range = 510_u16;
        for symbol in 0..2 * macroblocks as usize {
            if range < 256 {
                range *= 2;
                bits.write_bit(false)?;
            }
            // `mb_skip_flag` and `end_of_slice_flag` alternate.
            let state = (symbol / 2).min(LPS_RANGES.len() - 1);
            range -= if symbol % 2 == 0 {
                LPS_RANGES[state][usize::from(range >> 6 & 3)]
            } else {
                2
            };
        }
        // The last flag is set: the code is in the two values above the range, and its last bit is the stop bit.
        bits.write::<8, _>(range >> 1)?;
    } else {
        bits.write_ue(macroblocks)?;
    }
    bits.write_rbsp_trailing_bits()?;
    Ok(bits.into_writer())
}
