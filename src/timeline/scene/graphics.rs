//! Shapes, and the animated properties of text, at one time.

use std::borrow::Cow;

use framelane_composition::{
    Fill, FillRule, LineCap, LineJoin, PathData, Rgba, TextStyle, WaveformStyle,
};
use framelane_types::Digest;
use serde::{Deserialize, Serialize};

/// Vector graphics in a layer's box.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Graphic {
    /// The outline. `None`: the view box.
    pub path: Option<PathData>,
    /// The x, y, width and height in path coordinates that the box shows.
    pub view_box: [f64; 4],
    /// As a fraction of half the box's shorter side.
    pub corner_radius: f64,
    /// The paint inside the outline.
    pub fill: Fill,
    /// The line along the outline.
    pub stroke: Option<Stroke>,
    /// What counts as inside the outline.
    pub fill_rule: FillRule,
    /// The audio from which the renderer computes `path`.
    pub wave: Option<Wave>,
    /// Left, top, right and bottom of a QR code's white background, in path coordinates.
    pub white_area: Option<[f64; 4]>,
}

impl Graphic {
    pub(crate) fn rectangle(fill: Fill) -> Self {
        Self {
            path: None,
            view_box: [0.0, 0.0, 1.0, 1.0],
            corner_radius: 0.0,
            fill,
            stroke: None,
            fill_rule: FillRule::NonZero,
            wave: None,
            white_area: None,
        }
    }
}

/// A waveform element in one frame. Positions are samples of the source at 48 kHz, and lengths are pixels.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Wave {
    /// SHA-256 of the file.
    pub source: Digest,
    /// The audio track, by its position among all tracks.
    pub track: usize,
    /// The position in the middle of the frame.
    pub position: i64,
    /// The part of the source between the nearest trim points or cuts. The rest counts as silence.
    pub range: (i64, i64),
    /// Amplitude factor.
    pub gain: f64,
    /// How it is drawn.
    pub style: WaveformStyle,
    /// Number of bars or points.
    pub bars: u16,
    /// Space between bars.
    pub gap: f64,
    /// The fraction of a bar that remains after 1/30 s.
    pub smoothing: f64,
    /// Width of the line.
    pub stroke_width: f64,
}

/// A stroke, in view box units.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Stroke {
    /// Its colour.
    pub color: Rgba,
    /// Its width.
    pub width: f64,
    /// The shape of its ends.
    pub cap: LineCap,
    /// The shape of its corners.
    pub join: LineJoin,
    /// Alternating dash and gap lengths.
    pub dashes: Vec<f64>,
    /// Its start and end as fractions of the path's length.
    pub trim: (f64, f64),
}

/// The values that keyframes or a counter give a text in one frame.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TextOverrides {
    pub(crate) text: Option<String>,
    pub(crate) text_color: Rgba,
    pub(crate) stroke_color: Option<Rgba>,
    pub(crate) background_color: Option<Rgba>,
    /// The bits of `tracking` and `stroke_width`.
    pub(crate) extent: [u64; 2],
    pub(crate) baseline_grid: Option<BaselineGrid>,
}

/// The pixel rows that a text has at 100 %. In a moving camera, its baselines are rounded to these and then magnified:
/// rounding them to the output's rows would make the text jump.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct BaselineGrid {
    /// The bits of the rows per unit of the box.
    scale: u64,
    /// The bits of the position of the box's top edge within a row.
    phase: u64,
}

impl BaselineGrid {
    pub(crate) fn new(scale: f64, phase: f64) -> Self {
        Self {
            scale: scale.to_bits(),
            phase: phase.to_bits(),
        }
    }

    /// The edge of a row that is nearest to `y`, after a `bias` in rows. Both `y` and the result are in the box.
    pub fn nearest(self, y: f64, bias: f64) -> f64 {
        let scale = f64::from_bits(self.scale);
        let phase = f64::from_bits(self.phase);
        ((y * scale + phase + bias).round() - phase) / scale
    }
}

impl TextOverrides {
    /// Those that change nothing of `style`.
    pub(crate) fn of(style: &TextStyle) -> Self {
        Self {
            text: None,
            text_color: style.text_color,
            stroke_color: style.stroke_color,
            background_color: style.background_color,
            extent: [style.tracking, style.stroke_width].map(f64::to_bits),
            baseline_grid: None,
        }
    }

    /// `None`: baselines are rounded to the output's rows.
    pub fn baseline_grid(&self) -> Option<BaselineGrid> {
        self.baseline_grid
    }

    /// `style` with `overrides`, if there are any.
    pub fn apply<'a>(overrides: Option<&Self>, style: &'a TextStyle) -> Cow<'a, TextStyle> {
        let Some(overrides) = overrides else {
            return Cow::Borrowed(style);
        };
        let [tracking, stroke_width] = overrides.extent.map(f64::from_bits);
        Cow::Owned(TextStyle {
            tracking,
            stroke_width,
            text: overrides.text.clone().or_else(|| style.text.clone()),
            text_color: overrides.text_color,
            stroke_color: overrides.stroke_color,
            background_color: overrides.background_color,
            ..style.clone()
        })
    }
}
