//! Frames made progressive, cropped and turned, plane by plane.

use shaders::simd;

use super::super::container::{Crop, Orientation};
use super::super::{Frame, PixelFormat, Plane, PlaneBuffer, Window, WindowAxis};

/// Thousandths of a sample in one.
const THOUSANDTHS: u32 = 1000;
/// Source columns that are transposed together. Two such tiles fit the L1 cache.
const TILE_COLUMNS: usize = 128;

/// Bytes of one sample in a frame's planes.
fn sample_bytes(frame: &Frame) -> usize {
    match frame.format {
        PixelFormat::I420(_) => 1,
        PixelFormat::Rgba => 4,
    }
}

/// Columns and rows of a plane.
fn size_of(frame: &Frame, plane: usize) -> (usize, usize) {
    let (width, height) = (frame.width as usize, frame.height as usize);
    match frame.format {
        PixelFormat::I420(_) if plane > 0 => (width.div_ceil(2), height.div_ceil(2)),
        PixelFormat::I420(_) | PixelFormat::Rgba => (width, height),
    }
}

/// A frame of two fields as its upper one: rows of the lower field are the mean of those above and
/// below. One frame stays one frame, so that frames keep their numbers.
pub(super) fn progressive(frame: &Frame) -> Frame {
    let bytes = sample_bytes(frame);
    let planes = (0_usize..)
        .zip(&frame.planes)
        .map(|(number, plane)| {
            let (columns, rows) = size_of(frame, number);
            let width = columns * bytes;
            let mut out = Vec::with_capacity(width * rows);
            let row = |y: usize| {
                let start = y * plane.stride;
                plane.data.get(start..start + width).unwrap_or_default()
            };
            for y in 0..rows {
                if y % 2 == 0 || y + 1 >= rows {
                    out.extend_from_slice(row(if y % 2 == 0 { y } else { y - 1 }));
                    continue;
                }
                let pairs = row(y - 1).iter().zip(row(y + 1));
                out.extend(pairs.map(|(&above, &below)| above.midpoint(below)));
            }
            Plane {
                data: out.into(),
                stride: width,
            }
        })
        .collect();
    Frame { planes, ..*frame }
}

/// A frame without what the container leaves off, in whole samples; chroma begins at an even one.
pub(super) fn cropped(frame: Frame, crop: Crop) -> Frame {
    if crop == Crop::default() {
        return frame;
    }
    let is_i420 = matches!(frame.format, PixelFormat::I420(_));
    let whole = |thousandths: u32| (thousandths + THOUSANDTHS / 2) / THOUSANDTHS;
    let begin = |thousandths: u32| {
        let samples = whole(thousandths);
        if is_i420 {
            samples - samples % 2
        } else {
            samples
        }
    };
    let (left, top) = (begin(crop.left), begin(crop.top));
    let width = frame.width.saturating_sub(left + whole(crop.right));
    let height = frame.height.saturating_sub(top + whole(crop.bottom));
    if width == 0 || height == 0 {
        return frame;
    }
    let bytes = sample_bytes(&frame);
    let planes = (0_usize..)
        .zip(&frame.planes)
        .map(|(number, plane)| {
            let half = if is_i420 && number > 0 { 2 } else { 1 };
            let start = (top / half) as usize * plane.stride + (left / half) as usize * bytes;
            Plane {
                data: plane.data.slice(start.min(plane.data.len())..),
                stride: plane.stride,
            }
        })
        .collect();
    Frame {
        width,
        height,
        planes,
        ..frame
    }
}

/// A frame mirrored left to right, then turned clockwise.
pub(super) fn turned(frame: Frame, orientation: Orientation) -> Frame {
    if orientation == Orientation::default() {
        return frame;
    }
    let is_sideways = orientation.rotation % 180 == 90;
    let planes = (0_usize..)
        .zip(&frame.planes)
        .map(|(number, plane)| {
            let size = size_of(&frame, number);
            match sample_bytes(&frame) {
                4 => turned_plane::<4>(plane, size, orientation),
                _ => turned_plane::<1>(plane, size, orientation),
            }
        })
        .collect();
    let (width, height) = if is_sideways {
        (frame.height, frame.width)
    } else {
        (frame.width, frame.height)
    };
    Frame {
        width,
        height,
        planes,
        ..frame
    }
}

/// An orientation as flips of the coded frame, followed by a transposition if it is sideways.
struct Turn {
    is_sideways: bool,
    flips_rows: bool,
    flips_columns: bool,
}

impl Turn {
    fn of(Orientation { rotation, mirrored }: Orientation) -> Self {
        Self {
            is_sideways: rotation % 180 == 90,
            flips_rows: matches!(rotation, 90 | 180),
            flips_columns: matches!(rotation, 180 | 270) != mirrored,
        }
    }
}

/// The window of the coded frame that [`turned`] takes to `window` of the upright one.
pub(super) fn unturned(mut window: Window, orientation: Orientation) -> Window {
    let flipped = |axis: WindowAxis| {
        let [edges, crop] = [axis.edges, axis.crop].map(|[start, end]| [1.0 - end, 1.0 - start]);
        WindowAxis {
            edges,
            crop,
            ..axis
        }
    };
    let turn = Turn::of(orientation);
    if turn.is_sideways {
        std::mem::swap(&mut window.columns, &mut window.rows);
    }
    if turn.flips_columns {
        window.columns = flipped(window.columns);
    }
    if turn.flips_rows {
        window.rows = flipped(window.rows);
    }
    window
}

fn turned_plane<const BYTES: usize>(
    plane: &Plane,
    (columns, rows): (usize, usize),
    orientation: Orientation,
) -> Plane {
    let Turn {
        is_sideways,
        flips_rows,
        flips_columns,
    } = Turn::of(orientation);
    let (width, height) = if is_sideways {
        (rows, columns)
    } else {
        (columns, rows)
    };
    let flip = |at: usize, length: usize, flips: bool| if flips { length - 1 - at } else { at };
    let source = |y: usize| {
        let start = flip(y, rows, flips_rows) * plane.stride;
        plane.data[start..start + columns * BYTES]
            .as_chunks::<BYTES>()
            .0
    };
    let mut out = PlaneBuffer::new(width * BYTES, height);
    if is_sideways {
        // A strip of source rows fills one cache line of every output row.
        let strip = 64 / BYTES;
        let mut tile = vec![[0; BYTES]; strip * TILE_COLUMNS];
        let mut scratch = tile.clone();
        for left in (0..width).step_by(strip) {
            let lines: Vec<_> = (left..width.min(left + strip)).map(source).collect();
            for first in (0..columns).step_by(TILE_COLUMNS) {
                let count = TILE_COLUMNS.min(columns - first);
                for (row, line) in tile.chunks_mut(TILE_COLUMNS).zip(&lines) {
                    row[..count].copy_from_slice(&line[first..first + count]);
                }
                // n perfect shuffles transpose 2ⁿ rows, and they vectorise.
                for _ in 0..strip.ilog2() {
                    simd!(interleave_halves(&tile, &mut scratch));
                    std::mem::swap(&mut tile, &mut scratch);
                }
                for (x, column) in (first..columns).zip(tile.chunks(strip)) {
                    let row = out.row(flip(x, columns, flips_columns)).as_chunks_mut().0;
                    row[left..left + lines.len()].copy_from_slice(&column[..lines.len()]);
                }
            }
        }
    } else {
        for y in 0..height {
            let row = out.row(y).as_chunks_mut().0;
            row.copy_from_slice(source(y));
            if flips_columns {
                row.reverse();
            }
        }
    }
    out.freeze()
}

#[inline(always)]
fn interleave_halves<T: Copy>(samples: &[T], out: &mut [T]) {
    let (front, back) = samples.split_at(samples.len() / 2);
    for (([even, odd], front), back) in out.as_chunks_mut::<2>().0.iter_mut().zip(front).zip(back) {
        *even = *front;
        *odd = *back;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use framelane_timeline::YuvColor;

    /// 4 × 2 luma numbered from 0, chroma 2 × 1.
    fn numbered() -> Frame {
        let plane = |data: Vec<u8>, stride| Plane {
            data: data.into(),
            stride,
        };
        Frame {
            width: 4,
            height: 2,
            format: PixelFormat::I420(YuvColor::OUTPUT),
            planes: vec![
                plane((0..8).collect(), 4),
                plane(vec![10, 11], 2),
                plane(vec![20, 21], 2),
            ],
        }
    }

    #[test]
    fn a_frame_is_mirrored_first_and_then_turned_clockwise() {
        let turn = |rotation, mirrored| {
            let frame = turned(numbered(), Orientation { rotation, mirrored });
            (frame.width, frame.planes[0].data.to_vec())
        };
        assert_eq!(turn(0, false), (4, vec![0, 1, 2, 3, 4, 5, 6, 7]));
        assert_eq!(turn(90, false), (2, vec![4, 0, 5, 1, 6, 2, 7, 3]));
        assert_eq!(turn(180, false), (4, vec![7, 6, 5, 4, 3, 2, 1, 0]));
        assert_eq!(turn(270, false), (2, vec![3, 7, 2, 6, 1, 5, 0, 4]));
        assert_eq!(turn(0, true), (4, vec![3, 2, 1, 0, 7, 6, 5, 4]));
        assert_eq!(turn(90, true), (2, vec![7, 3, 6, 2, 5, 1, 4, 0]));
    }

    #[test]
    fn a_turn_is_exact_across_tiles_and_padding() {
        let plane = Plane {
            data: (0..251).cycle().take(1210 * 70).collect::<Vec<u8>>().into(),
            stride: 1210,
        };
        let clockwise = Orientation {
            rotation: 90,
            mirrored: false,
        };
        let cases = [
            (1, turned_plane::<1>(&plane, (301, 70), clockwise)),
            (4, turned_plane::<4>(&plane, (301, 70), clockwise)),
        ];
        for (bytes, turned) in cases {
            for (n, sample) in turned.data.chunks(bytes).enumerate() {
                let source = (69 - n % 70) * plane.stride + n / 70 * bytes;
                assert_eq!(sample, &plane.data[source..source + bytes], "{n}");
            }
        }
    }

    #[test]
    fn a_window_selects_the_same_pixel_before_and_after_any_turn() {
        let pixel = |index: u32, length: u32| {
            let edges = [index, index + 1].map(|edge| f64::from(edge) / f64::from(length));
            WindowAxis {
                pixels: 1,
                edges,
                crop: edges,
            }
        };
        for rotation in [0, 90, 180, 270] {
            for mirrored in [false, true] {
                let orientation = Orientation { rotation, mirrored };
                let upright = turned(numbered(), orientation);
                let window = Window {
                    columns: pixel(1, upright.width),
                    rows: pixel(0, upright.height),
                };
                let number = u32::from(upright.planes[0].data[1]);
                let coded = Window {
                    columns: pixel(number % 4, 4),
                    rows: pixel(number / 4, 2),
                };
                assert_eq!(unturned(window, orientation), coded, "{orientation:?}");
            }
        }
    }

    #[test]
    fn cropping_keeps_chroma_with_its_luma() {
        let crop = Crop {
            left: 2000,
            ..Crop::default()
        };
        let frame = cropped(numbered(), crop);
        assert_eq!((frame.width, frame.height), (2, 2));
        let row = |plane: usize, y: usize| frame.planes[plane].data[y * frame.planes[plane].stride];
        assert_eq!((row(0, 0), row(0, 1), row(1, 0), row(2, 0)), (2, 6, 11, 21));
    }

    #[test]
    fn the_lower_field_is_made_of_its_neighbours() {
        let frame = Frame {
            width: 1,
            height: 4,
            format: PixelFormat::Rgba,
            planes: vec![Plane {
                data: [[10_u8; 4], [200; 4], [30; 4], [200; 4]].concat().into(),
                stride: 4,
            }],
        };
        let rows = progressive(&frame).planes[0].data.to_vec();
        assert_eq!([rows[0], rows[4], rows[8], rows[12]], [10, 20, 30, 30]);
    }
}
