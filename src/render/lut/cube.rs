//! The `.cube` format, in the Adobe and Resolve dialects.

use framelane_composition::WarningCode;
use framelane_timeline::Notice;
use shaders::programs::table::Table;

use super::{LARGEST_CUBE, refused};
use crate::RenderError;

const MAX_1D_SIZE: usize = 65_536;
/// Peak code values of 8, 10, 12, 14 and 16 bits.
const PEAKS: [f32; 5] = [255.0, 1023.0, 4095.0, 16_383.0, 65_535.0];

/// The lowest and highest value of each channel.
type Range = [[f32; 3]; 2];
const FULL_RANGE: Range = [[0.0; 3], [1.0; 3]];
const VIDEO_RANGE: Range = [[64.0 / 1023.0; 3], [940.0 / 1023.0; 3]];

/// A file as written. The size of an absent LUT is 0.
#[derive(Default)]
struct Cube {
    size_1d: usize,
    size_3d: usize,
    domain: Option<Range>,
    range_1d: Option<Range>,
    range_3d: Option<Range>,
    is_input_video_range: bool,
    is_output_video_range: bool,
    has_unknown_keyword: bool,
    entries: Vec<[f32; 3]>,
}

pub(super) fn parse(text: &str, notices: &mut Vec<Notice>) -> Result<Table, RenderError> {
    let mut cube = Cube::default();
    for (number, line) in (1..).zip(text.lines()) {
        let line = line.split('#').next().unwrap_or_default().trim();
        let is_reported = cube.has_unknown_keyword;
        cube.read_line(line)
            .map_err(|why| refused(format!("line {number} {why}")))?;
        if cube.has_unknown_keyword && !is_reported {
            notices.push(Notice::of(WarningCode::FormatAssumed, format!("unknown LUT keywords are ignored, first on line {number}; check the colours, or export a standard .cube file")));
        }
    }
    cube.into_table(notices)
}

impl Cube {
    fn declared_entries(&self) -> usize {
        self.size_1d + self.size_3d.pow(3)
    }

    fn read_line(&mut self, line: &str) -> Result<(), String> {
        let (keyword, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        let size = |previous: usize, max: usize| match rest.trim().parse() {
            _ if previous > 0 => Err("starts a second LUT, which is not supported".to_owned()),
            Ok(size) if (2..=max).contains(&size) => Ok(size),
            _ => Err(format!("must give a size from 2 to {max}")),
        };
        let range = || numbers::<2>(rest).map(|ends| Some(ends.map(|end| [end; 3])));
        match keyword.to_ascii_uppercase().as_str() {
            "" | "TITLE" => {}
            "LUT_1D_SIZE" if self.size_3d > 0 && !self.entries.is_empty() => {
                return Err(
                    "starts a 1D LUT after the 3D data; only a shaper before it is supported"
                        .to_owned(),
                );
            }
            "LUT_1D_SIZE" => self.size_1d = size(self.size_1d, MAX_1D_SIZE)?,
            "LUT_3D_SIZE" => self.size_3d = size(self.size_3d, LARGEST_CUBE)?,
            "DOMAIN_MIN" => self.domain.get_or_insert(FULL_RANGE)[0] = numbers(rest)?,
            "DOMAIN_MAX" => self.domain.get_or_insert(FULL_RANGE)[1] = numbers(rest)?,
            "LUT_1D_INPUT_RANGE" => self.range_1d = range()?,
            "LUT_3D_INPUT_RANGE" => self.range_3d = range()?,
            "LUT_IN_VIDEO_RANGE" => self.is_input_video_range = true,
            "LUT_OUT_VIDEO_RANGE" => self.is_output_video_range = true,
            // `nan` and `inf` are invalid data, not keywords.
            _ if self.entries.is_empty()
                && keyword.starts_with(char::is_alphabetic)
                && keyword.parse::<f32>().is_err() =>
            {
                self.has_unknown_keyword = true;
            }
            _ if self.declared_entries() == 0 => {
                return Err("has data before LUT_1D_SIZE or LUT_3D_SIZE; export the LUT as a plain-text .cube file".to_owned());
            }
            _ if self.entries.len() == self.declared_entries() => {
                return Err("exceeds the declared number of entries".to_owned());
            }
            _ => self.entries.push(numbers(line)?),
        }
        Ok(())
    }

    fn into_table(self, notices: &mut Vec<Notice>) -> Result<Table, RenderError> {
        let (found, expected) = (self.entries.len(), self.declared_entries());
        if expected == 0 {
            return Err(refused("missing LUT_1D_SIZE or LUT_3D_SIZE"));
        }
        if found != expected {
            return Err(refused(format!(
                "found {found} entries, expected {expected}"
            )));
        }
        let mut ranges = [self.domain, self.range_1d, self.range_3d]
            .into_iter()
            .flatten();
        if ranges.any(|[min, max]| (0..3).any(|axis| min[axis] >= max[axis])) {
            return Err(refused(
                "DOMAIN_MAX must be greater than DOMAIN_MIN, and an input range must ascend",
            ));
        }
        let is_cube = self.size_3d > 0;
        let mut shaper = self.entries;
        let mut colors = shaper.split_off(if is_cube { self.size_1d } else { 0 });
        shaper.shrink_to_fit();
        let input = if self.size_1d > 0 {
            self.range_1d
        } else {
            self.range_3d
        };
        let mut domain = input.or(self.domain).unwrap_or(FULL_RANGE);
        if PEAKS.contains(&domain[1][0]) {
            scale_code_values(&mut domain, notices);
        }
        match self.range_3d {
            Some(range) => normalise(&mut shaper, range),
            None => scale_code_values(&mut shaper, notices),
        }
        scale_code_values(&mut colors, notices);
        // Compositing is full range, so black must look up code 64 and white code 940.
        if self.is_input_video_range {
            normalise(&mut domain, VIDEO_RANGE);
        }
        if self.is_output_video_range {
            normalise(&mut colors, VIDEO_RANGE);
        }
        let values = colors.as_flattened();
        if values.iter().filter(|value| **value > 1.5).count() * 2 >= values.len() {
            notices.push(Notice::of(WarningCode::Clamped, "half or more of the LUT's values are far above 1 and are clipped; export it with an output range of 0 to 1"));
        }
        let side = if is_cube { self.size_3d } else { self.size_1d };
        Ok(Table {
            is_cube,
            side,
            domain,
            colors,
            shaper,
        })
    }
}

/// Reads `N` numbers. Commas are decimal marks if white space separates the numbers, and separators otherwise.
fn numbers<const N: usize>(text: &str) -> Result<[f32; N], &'static str> {
    let has_decimal_commas =
        text.contains(',') && !text.contains(", ") && text.split_whitespace().count() == N;
    let text = text.replace(',', if has_decimal_commas { "." } else { " " });
    let mut words = text.split_whitespace();
    let mut values = [0.0; N];
    for value in &mut values {
        let number = words.next().and_then(|word| word.parse::<f32>().ok());
        *value = number
            .filter(|number| number.is_finite())
            .ok_or("has a missing or non-numeric value")?;
    }
    Ok(values)
}

/// Maps a range to 0–1.
fn normalise(entries: &mut [[f32; 3]], [min, max]: Range) {
    for entry in entries {
        *entry = std::array::from_fn(|axis| (entry[axis] - min[axis]) / (max[axis] - min[axis]));
    }
}

/// Scales code values such as 0–1023 to 0–1. Scene-linear values also exceed 1, but are fractional and mostly far
/// below their maximum.
fn scale_code_values(entries: &mut [[f32; 3]], notices: &mut Vec<Notice>) {
    let values = entries.as_flattened();
    let max = values.iter().copied().fold(0.0, f32::max);
    let mean = values.iter().sum::<f32>() / values.len() as f32;
    let are_codes = max > PEAKS[0] / 2.0
        && (mean > max / 4.0 || values.iter().all(|value| value.fract() == 0.0));
    let Some(peak) = PEAKS
        .into_iter()
        .find(|peak| are_codes && max <= peak + 1.0)
    else {
        return;
    };
    normalise(entries, [[0.0; 3], [peak; 3]]);
    if max < peak {
        notices.push(Notice::of(WarningCode::FormatAssumed, format!("the LUT's values reach {max} and were read as 0 to {peak}; if the colours are wrong, export it with values of 0 to 1")));
    }
}
