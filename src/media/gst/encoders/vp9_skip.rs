//! A VP9 frame that copies the previous one. Sections are those of the VP9 Bitstream & Decoding Process Specification.
//!
//! `show_existing_frame` would be shorter, but Firefox draws a frame that is shown repeatedly as blank on a canvas.

/// Enough for the compressed header, which updates no probability.
const HEADER_BYTES: u8 = 4;

/// A profile 0 frame that copies reference slot 0, which libvpx refreshes with every frame as long as it has no lag.
/// It resets the probabilities and motion vectors, so only error-resilient frames may follow it.
///
/// A segment feature skips all blocks. Every coded symbol is then 0, which the arithmetic coder writes as zero bytes.
pub(in crate::gst) fn frame(width: u32, height: u32) -> Vec<u8> {
    let columns = width.div_ceil(64);
    let rows = height.div_ceil(64);
    let tiles = columns.div_ceil(64).next_power_of_two();
    // A superblock takes under a quarter of a bit, or under four bits if at most half of it is inside the frame.
    let is_cut = |pixels: u32| u32::from((1..=32).contains(&(pixels % 64)));
    let tile_columns = columns.div_ceil(tiles);
    let cut = is_cut(height) * tile_columns + is_cut(width) * rows;
    let tile_bytes = tile_columns * rows / 32 + cut / 2 + 4;

    let mut bytes = uncompressed_header(columns / tiles >= 8);
    bytes.extend([0; HEADER_BYTES as usize]);
    for tile in 1..=tiles {
        if tile < tiles {
            bytes.extend(tile_bytes.to_be_bytes());
        }
        bytes.resize(bytes.len() + tile_bytes as usize, 0);
    }
    bytes
}

/// §6.2, with the fewest tiles.
fn uncompressed_header(allows_more_tiles: bool) -> Vec<u8> {
    let fields: [(u32, u32); 14] = [
        (8, 0x87),                     // A shown, error-resilient inter frame
        (8, 0),                        // refresh_frame_flags
        (12, 0),                       // All references are slot 0
        (2, 0b10),                     // Its size
        (6, 0),                        // Motion vector precision, interpolation filter, context
        (10, 0),                       // No loop filter
        (8, 1),                        // base_q_idx
        (3, 0),                        // No quantizer deltas
        (12, 0b1100_0000_0010),        // Segmentation with a new map and new features
        (6, 0b00_1011),                // Segment 0: LAST_FRAME, skip
        (28, 0),                       // The other segments
        (allows_more_tiles.into(), 0), // increment_tile_cols_log2
        (1, 0),                        // tile_rows_log2
        (16, HEADER_BYTES.into()),
    ];
    let mut bits = 0_u128;
    let mut unused = u128::BITS;
    for (length, value) in fields {
        unused -= length;
        bits |= u128::from(value) << unused;
    }
    bits.to_be_bytes()[..16 - unused as usize / 8].to_vec()
}
