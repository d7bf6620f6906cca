//! `points` and `qr` as paths in the unit square, and how they fit a box.

use std::fmt::Write as _;

use kurbo::{Point, Rect};
use qrcodegen::{DataTooLong, QrCode, QrCodeEcc, QrSegment, Version};
use serde::{Deserialize, Serialize};

use super::{PathData, Vertex};

pub(super) const MAX_POINTS: usize = 5000;
/// A point's distance from the view box is clamped to this many view boxes: the rasteriser has single precision.
const MAX_DISTANCE: f64 = 10_000.0;
/// The quiet zone of a QR code, in modules.
pub const QR_MARGIN: i32 = 4;
/// The ECI assignment number of UTF-8. Without an ECI, scanners guess the encoding.
const UTF8_ECI: u32 = 26;
/// The longer side in pixels if both are `"auto"`, as of a primitive.
const NATURAL_SIDE: f64 = 100.0;

/// How a path in the unit square fits a box.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct PathFit {
    /// The width and height that the square stands for. The larger is 1, unless both are 0.
    proportions: (f64, f64),
    /// Whether it fills the box instead of keeping its proportions.
    is_stretched: bool,
    /// The horizontal and vertical distance that a stroke covers.
    travel: (f64, f64),
    /// Whether there is nothing to draw.
    pub(crate) is_blank: bool,
    /// The modules along a side of a QR code, with its quiet zone.
    pub qr_modules: Option<i32>,
}

impl PathFit {
    /// Where the unit square is in a box.
    pub(crate) fn area(self, (width, height): (f64, f64)) -> Rect {
        let whole = Rect::new(0.0, 0.0, width, height);
        let (x, y) = self.proportions;
        if self.is_stretched || x == 0.0 || y == 0.0 {
            return whole;
        }
        let scale = (width / x).min(height / y);
        Rect::from_center_size(whole.center(), (x * scale, y * scale))
    }

    /// An upper bound of the stroke's length in a box of `size`.
    pub fn max_length(self, size: (f64, f64)) -> f64 {
        let area = self.area(size);
        self.travel.0 * area.width() + self.travel.1 * area.height()
    }

    /// The size from which `"auto"` takes its aspect ratio. Without an area, it is a square.
    pub(super) fn natural_size(self) -> (f64, f64) {
        let side = |share: f64| {
            if share == 0.0 {
                NATURAL_SIDE
            } else {
                (share * NATURAL_SIDE).max(1.0)
            }
        };
        (side(self.proportions.0), side(self.proportions.1))
    }
}

pub(super) struct GeneratedPath {
    pub(super) path: PathData,
    pub(super) fit: PathFit,
}

/// The coordinates that map to 0 to 1. They are halved, so that no difference overflows.
#[derive(Clone, Copy)]
struct Axis {
    half_start: f64,
    half_size: f64,
}

impl Axis {
    fn new(start: f64, size: f64) -> Self {
        Self {
            half_start: start / 2.0,
            half_size: size / 2.0,
        }
    }

    fn enclosing(values: impl Iterator<Item = f64> + Clone) -> Self {
        let min = values.clone().reduce(f64::min).unwrap_or(0.0);
        let max = values.reduce(f64::max).unwrap_or(0.0);
        Self {
            half_start: min / 2.0,
            half_size: max / 2.0 - min / 2.0,
        }
    }

    fn fraction(self, value: f64) -> f64 {
        if self.half_size == 0.0 {
            return 0.5;
        }
        ((value / 2.0 - self.half_start) / self.half_size).clamp(-MAX_DISTANCE, MAX_DISTANCE)
    }
}

/// The polyline through `points`. The unit square is the `view_box`, or else their bounds.
pub(super) fn polyline(points: &[Vertex], view_box: Option<[f64; 4]>) -> GeneratedPath {
    let [x, y] = match view_box {
        Some([x, y, width, height]) => [Axis::new(x, width), Axis::new(y, height)],
        None => [
            Axis::enclosing(points.iter().map(|point| point.x)),
            Axis::enclosing(points.iter().map(|point| point.y)),
        ],
    };
    let normalized = |point: &Vertex| Point::new(x.fraction(point.x), y.fraction(point.y));
    let mut previous = points.first().map_or(Point::ZERO, normalized);
    let mut bounds = Rect::from_points(previous, previous);
    let mut travel = (0.0, 0.0);
    let mut text = String::new();
    for vertex in points {
        let point = normalized(vertex);
        let command = if text.is_empty() || vertex.gap {
            'M'
        } else {
            'L'
        };
        let _ = write!(text, "{command}{:.7} {:.7}", point.x, point.y);
        bounds = bounds.union_pt(point);
        travel.0 += (point.x - previous.x).abs();
        travel.1 += (point.y - previous.y).abs();
        previous = point;
    }
    let width = x.half_size.abs();
    let height = y.half_size.abs();
    let longer = width.max(height).max(f64::MIN_POSITIVE);
    GeneratedPath {
        path: PathData::generated(&text, 1.0, bounds),
        fit: PathFit {
            proportions: (width / longer, height / longer),
            is_stretched: view_box.is_some(),
            travel,
            is_blank: points.iter().skip(1).all(|point| point.gap),
            qr_modules: None,
        },
    }
}

/// The dark modules of a QR code. The unit square and the path's bounds include the quiet zone.
pub(super) fn qr_code(content: &str) -> Result<GeneratedPath, DataTooLong> {
    let mut segments = QrSegment::make_segments(content);
    if !content.is_ascii() {
        segments.insert(0, QrSegment::make_eci(UTF8_ECI));
    }
    let boosts_level = false;
    let code = QrCode::encode_segments_advanced(
        &segments,
        QrCodeEcc::Medium,
        Version::MIN,
        Version::MAX,
        None,
        boosts_level,
    )?;
    let mut text = String::new();
    for row in 0..code.size() {
        // Modules outside the code are light, which ends the last run.
        let is_dark = |column| code.get_module(column, row);
        let mut start = 0;
        for column in (0..=code.size()).filter(|column| is_dark(*column) != is_dark(column - 1)) {
            let x = column + QR_MARGIN;
            if is_dark(column) {
                start = x;
            } else {
                let _ = write!(text, "M{start} {}H{x}v1H{start}z", row + QR_MARGIN);
            }
        }
    }
    let modules = code.size() + 2 * QR_MARGIN;
    let module = 1.0 / f64::from(modules);
    Ok(GeneratedPath {
        path: PathData::generated(&text, module, Rect::new(0.0, 0.0, 1.0, 1.0)),
        fit: PathFit {
            proportions: (1.0, 1.0),
            is_stretched: false,
            travel: (0.0, 0.0),
            is_blank: content.is_empty(),
            qr_modules: Some(modules),
        },
    })
}
