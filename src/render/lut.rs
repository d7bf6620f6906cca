//! Files of colour tables (LUTs): `.cube` texts, and pictures in which a table's colours lie side by side.

mod cube;

use std::fs::File;
use std::io::Read;
use std::path::Path;

use framelane_composition::charset::{self, TextFile};
use framelane_timeline::{MediaInfo, Notice};
use framelane_types::SizeLimit;
use image::{ImageBuffer, ImageReader, Rgb};
use shaders::programs::table::Table;

use super::RenderError;

/// Most colours along an axis of a cube.
const LARGEST_CUBE: usize = 65;
/// The highest Hald CLUT level: 4096 × 4096 pixels.
const MAX_LEVEL: u32 = 16;
/// Colours along an axis of the cube in a picture of 512 × 512.
const TILED: usize = 64;
/// Tiles of a blue each in a row of such a picture.
const TILES: usize = 8;

/// Reads a table.
///
/// # Errors
/// [`RenderError::Picture`] when it is none that can be used, [`RenderError::Limit`] when it is too large.
pub fn read(file: &Path) -> Result<Table, RenderError> {
    from_bytes(&load(file)?)
}

/// Checks a LUT file, with a notice for each assumption made about it.
///
/// # Errors
/// As [`read`].
pub fn probe(file: &Path) -> Result<MediaInfo, RenderError> {
    let mut info = MediaInfo::of_table();
    parse(&load(file)?, &mut info.notices)?;
    Ok(info)
}

fn load(file: &Path) -> Result<Vec<u8>, RenderError> {
    let unreadable = |error: std::io::Error| RenderError::Picture(error.to_string());
    let mut bytes = Vec::new();
    let file = File::open(file).map_err(unreadable)?;
    let mut file = file.take(SizeLimit::LUT.bytes + 1);
    file.read_to_end(&mut bytes).map_err(unreadable)?;
    Ok(bytes)
}

/// The same of a file's bytes.
///
/// # Errors
/// As [`read`].
pub fn from_bytes(bytes: &[u8]) -> Result<Table, RenderError> {
    parse(bytes, &mut Vec::new())
}

fn parse(bytes: &[u8], notices: &mut Vec<Notice>) -> Result<Table, RenderError> {
    if bytes.len() as u64 > SizeLimit::LUT.bytes {
        return Err(RenderError::Limit(SizeLimit::LUT.to_string()));
    }
    let is_image = image::guess_format(bytes).is_ok_and(|format| match format {
        // A .cube file may start with `BMD_TITLE`.
        image::ImageFormat::Bmp => framelane_types::file_kind::is_bmp(bytes),
        _ => format.reading_enabled(),
    });
    if is_image {
        return picture(bytes);
    }
    let decoded = TextFile::read(bytes, Some(charset::UTF_8)).map_err(|error| {
        refused(format!(
            "expected a .cube file or an image (PNG, TIFF, BMP, JPEG or WebP), but {error}"
        ))
    })?;
    cube::parse(&decoded.text, notices)
}

fn refused(why: impl std::fmt::Display) -> RenderError {
    RenderError::Picture(format!("failed to parse LUT: {why}"))
}

/// A picture of 512 × 512 pixels has 8 × 8 tiles of one blue each, or a cube's colours row after row, as squares of other
/// sizes have. Neighbours in a cube are alike, which tells one from the other.
fn picture(bytes: &[u8]) -> Result<Table, RenderError> {
    let reader = || {
        ImageReader::new(std::io::Cursor::new(bytes))
            .with_guessed_format()
            .map_err(refused)
    };
    let (width, height) = reader()?.into_dimensions().map_err(refused)?;
    let level = (2..=MAX_LEVEL).find(|level| level.pow(3) == width && width == height);
    let level = level.ok_or_else(|| refused(format!("{width}×{height} is not a LUT image size: expected 512×512, or a Hald CLUT of level 2 to {MAX_LEVEL}")))?;
    let side = (level * level) as usize;
    let decoded = reader()?.decode().map_err(refused)?;
    let colors = if side > LARGEST_CUBE {
        resample(&decoded.into_rgb16(), side)
    } else {
        decoded
            .into_rgb32f()
            .pixels()
            .map(|pixel| pixel.0)
            .collect()
    };
    let rows = Table {
        is_cube: true,
        side: side.min(LARGEST_CUBE),
        domain: [[0.0; 3], [1.0; 3]],
        colors,
        shaper: Vec::new(),
    };
    if side != TILED {
        return Ok(rows);
    }
    let places = (0..TILED).flat_map(|blue| {
        let (left, top) = (blue % TILES * TILED, blue / TILES * TILED);
        let lines = (0..TILED).map(move |green| (top + green) * TILED * TILES + left);
        lines.flat_map(|start| start..start + TILED)
    });
    let tiles = Table {
        colors: places.map(|place| rows.colors[place]).collect(),
        ..rows.clone()
    };
    Ok(if unrest(&tiles) <= unrest(&rows) {
        tiles
    } else {
        rows
    })
}

/// Reduces a Hald CLUT to [`LARGEST_CUBE`] points per axis by trilinear interpolation. Level 16 would take 200 MB.
fn resample(image: &ImageBuffer<Rgb<u16>, Vec<u16>>, side: usize) -> Vec<[f32; 3]> {
    const CELLS: usize = LARGEST_CUBE - 1;
    let (entries, _) = image.as_raw().as_chunks::<3>();
    let taps = |index: usize| {
        let position = index % LARGEST_CUBE * (side - 1);
        let fraction = (position % CELLS) as f32 / CELLS as f32;
        [
            (position / CELLS, 1.0 - fraction),
            (position.div_ceil(CELLS), fraction),
        ]
    };
    let entry = |index: usize| {
        let mut sum = [0.0; 3];
        for (b, b_weight) in taps(index / LARGEST_CUBE.pow(2)) {
            for (g, g_weight) in taps(index / LARGEST_CUBE) {
                for (r, r_weight) in taps(index) {
                    for (sum, value) in sum.iter_mut().zip(entries[(b * side + g) * side + r]) {
                        *sum += f32::from(value) * r_weight * g_weight * b_weight;
                    }
                }
            }
        }
        sum.map(|sum| sum / f32::from(u16::MAX))
    };
    (0..LARGEST_CUBE.pow(3)).map(entry).collect()
}

/// How much neighbours along the axes of a cube differ.
fn unrest(table: &Table) -> f32 {
    let steps = [1, table.side, table.side * table.side];
    let differences = steps.into_iter().flat_map(|step| {
        let pairs = table.colors.iter().zip(table.colors.iter().skip(step));
        pairs.map(|(a, b)| {
            let channels = a.iter().zip(b).map(|(a, b)| (a - b).abs());
            channels.sum::<f32>()
        })
    });
    differences.sum()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn encoded(color: impl Fn(u32, u32) -> [u8; 3]) -> Vec<u8> {
        let picture = image::RgbImage::from_fn(512, 512, |x, y| Rgb(color(x, y)));
        let mut bytes = std::io::Cursor::new(Vec::new());
        picture
            .write_to(&mut bytes, image::ImageFormat::Png)
            .unwrap();
        bytes.into_inner()
    }

    #[test]
    fn a_cube_that_starts_like_a_bmp_is_text() {
        from_bytes(b"BMD_TITLE a\nLUT_1D_SIZE 2\n0 0 0\n1 1 1\n").unwrap();
    }

    #[test]
    fn both_kinds_of_pictures_are_told_apart_by_their_colours() {
        let code = |entry: u32| u8::try_from(entry * 255 / 63).unwrap();
        // Inverted, so that none is the identity.
        let tiles = encoded(|x, y| [x % 64, y % 64, y / 64 * 8 + x / 64].map(|n| 255 - code(n)));
        let rows = encoded(|x, y| {
            let index = y * 512 + x;
            [index % 64, index / 64 % 64, index / 4096].map(|n| 255 - code(n))
        });
        let [tiles, rows] = [tiles, rows].map(|bytes| from_bytes(&bytes).unwrap());
        assert_eq!(tiles, rows);
        let entry =
            |red: usize, green: usize, blue: usize| tiles.colors[(blue * 64 + green) * 64 + red];
        assert_eq!(entry(63, 0, 0), [0.0, 1.0, 1.0]);
        assert_eq!(entry(0, 0, 63), [1.0, 1.0, 0.0]);
    }

    #[test]
    fn texts_are_read_with_comments_and_domains() {
        let text =
            "\u{feff}TITLE \"a b\"\n# none\nLUT_1D_SIZE 2\r\nDOMAIN_MAX 2 2 2\n\n0 0 0\n1 .5 1e0\n";
        let table = from_bytes(text.as_bytes()).unwrap();
        assert_eq!((table.is_cube, table.side), (false, 2));
        assert_eq!(table.domain, [[0.0; 3], [2.0; 3]]);
        assert_eq!(table.colors, [[0.0; 3], [1.0, 0.5, 1.0]]);
    }

    #[test]
    fn what_is_no_table_is_refused_with_its_reason() {
        for (text, why) in [
            ("", "missing LUT_1D_SIZE or LUT_3D_SIZE"),
            ("0 0 0", "line 1 has data before"),
            ("LUT_3D_SIZE 66", "line 1 must give a size from 2 to 65"),
            ("LUT_3D_SIZE 1", "line 1 must give a size"),
            (
                "LUT_1D_SIZE 99999999999999999999",
                "line 1 must give a size",
            ),
            ("LUT_1D_SIZE 2\n0 0 0", "found 1 entries, expected 2"),
            (
                "LUT_1D_SIZE 2\n0 0 0\n0 0 0\n0 0 0",
                "line 4 exceeds the declared number",
            ),
            (
                "LUT_1D_SIZE 2\n0 0 nan\n0 0 0",
                "line 2 has a missing or non-numeric value",
            ),
            ("LUT_1D_SIZE 2\nnan 0 0\n0 0 0", "line 2 has a missing"),
            ("LUT_3D_SIZE 2\nLUT_3D_SIZE 2", "line 2 starts a second LUT"),
            (
                "LUT_1D_SIZE 2\nDOMAIN_MIN 1 1 1\n0 0 0\n0 0 0",
                "DOMAIN_MAX must be greater",
            ),
            ("<html>", "line 1 has data before"),
        ] {
            let error = from_bytes(text.as_bytes()).unwrap_err().to_string();
            assert!(error.contains(why), "{text}: {error}");
        }
        let error = from_bytes(&[0, 0, 0, 1]).unwrap_err().to_string();
        assert!(error.contains("a .cube file or an image"), "{error}");
    }

    #[test]
    fn a_level_12_hald_clut_is_read() {
        let image = image::RgbImage::from_fn(1728, 1728, |x, y| {
            let index = y * 1728 + x;
            // Swaps red and blue.
            Rgb([index / 144 / 144, index / 144 % 144, index % 144]
                .map(|n| u8::try_from((n * 255 + 71) / 143).unwrap()))
        });
        let mut bytes = std::io::Cursor::new(Vec::new());
        image
            .write_to(&mut bytes, image::ImageFormat::Tiff)
            .unwrap();
        let table = from_bytes(bytes.get_ref()).unwrap();
        let entry = table.colors[(16 * 65 + 32) * 65 + 64];
        for (value, expected) in entry.into_iter().zip([0.25, 0.5, 1.0]) {
            assert!((value - expected).abs() < 0.002, "{entry:?}");
        }
    }

    #[test]
    fn other_spellings_of_a_cube_file_give_the_same_lut() {
        let clean = "LUT_1D_SIZE 2\n0 0 0\n1 0.2 1\n";
        let marked = format!("\u{feff}{clean}");
        let wide: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [
            &wide[..],
            b"# \xa9 Caf\xe9\rlut_1d_size\t2\r0 0 0# black\r1 0.2 1\r\x1a",
            b"LUT_1D_SIZE 2\n0,0 0,0 0,0\n1,0 0,2 1,0",
            b"LUT_1D_SIZE 2\n0,0,0\n1, 0.2, 1",
            b"LUT_1D_SIZE 2\n0 0 0\n255 51 255",
            b"LUT_1D_SIZE 2\nDOMAIN_MAX 65535 65535 65535\n0 0 0\n65535 13107 65535",
        ] {
            let mut notices = Vec::new();
            assert_eq!(
                parse(bytes, &mut notices).unwrap(),
                from_bytes(clean.as_bytes()).unwrap()
            );
            assert_eq!(notices, []);
        }
    }

    #[test]
    fn assumptions_about_a_cube_file_are_reported() {
        for (rest, white, message) in [
            ("0 0 0\n1000 1000 1000", 1000.0 / 1023.0, "0 to 1023"),
            ("VENDOR_GAMMA 2\n0 0 0\n1 1 1", 1.0, "line 2"),
            ("2 2 2\n9.5 9.5 9.5", 9.5, "clipped"),
        ] {
            let mut notices = Vec::new();
            let table = parse(format!("LUT_1D_SIZE 2\n{rest}").as_bytes(), &mut notices).unwrap();
            assert_eq!(table.colors[1], [white; 3]);
            assert!(notices[0].message.contains(message), "{notices:?}");
        }
    }

    proptest! {
        #[test]
        fn nothing_breaks_the_reader(bytes in prop::collection::vec(any::<u8>(), 0..400)) {
            let _ = from_bytes(&bytes);
        }
    }
}
