//! Crops the stages of a layer that is larger than the canvas, so that only its visible part costs memory and time. The
//! visible pixels stay the same, but for rounding.

use framelane_timeline::scene::Homography;
use shaders::filter::{Filter, Kind};
use shaders::programs::blur::deviation_of_boxes;
use shaders::raster::Pass;

use super::Offscreen;
use crate::PixelRect;
use crate::geometry::Placement;
use crate::pixels::whole;

/// A stage of up to this many canvases stays whole, so that the frames of a moving layer share it.
const MAX_WHOLE_CANVASES: f64 = 1.5;
/// A crop follows the canvas in steps of at least this many pixels, so that the frames of a slow pan share it.
const MIN_STEP: u32 = 128;

/// The input that a pass reads for one pixel.
#[derive(Clone, Copy)]
struct Footprint {
    /// The distance to each side, in pixels.
    reach: f64,
    /// The pitch of its reduced images. A crop at a multiple of it keeps their phase.
    pitch: u32,
}

impl Footprint {
    const POINT: Self = Self {
        reach: 0.0,
        pitch: 1,
    };
    /// That of the chroma planes of a video.
    const CHROMA: Self = Self {
        reach: 2.0,
        pitch: 2,
    };

    /// `None`: the pass depends on the size of its raster, or may read anywhere.
    fn of(pass: &Pass) -> Option<Self> {
        match pass {
            Pass::Grade(_) | Pass::Key(_) | Pass::Table { .. } => {
                pass.maps_colors().then_some(Self::POINT)
            }
            Pass::Border(_) | Pass::Mask(_) => Some(Self::POINT),
            Pass::Blur { sigma } | Pass::Sharpen { sigma, .. } => Some(Self::of_blur(*sigma)),
            Pass::Box { radius } => Some(Self::of_blur(deviation_of_boxes(*radius))),
            Pass::Shadow(shadow) => {
                let mut footprint = Self::of_blur(shadow.sigma);
                footprint.reach += shadow.offset.0.abs().max(shadow.offset.1.abs());
                Some(footprint)
            }
            Pass::Filter { filter, .. } => Self::of_filter(filter),
            Pass::Cells { .. } | Pass::Split { .. } | Pass::Trail { .. } => None,
        }
    }

    fn of_blur(sigma: f64) -> Self {
        // Its pitch depends on the backend. Another phase only changes the rounding.
        Self {
            reach: 3.0 * sigma + 2.0,
            ..Self::POINT
        }
    }

    /// `None`: it has a kernel, reads earlier frames, or zooms.
    fn of_filter(filter: &Filter) -> Option<Self> {
        let mut footprint = Self::POINT;
        for operation in &filter.operations {
            let taps = match &operation.kind {
                Kind::Input(0) => continue,
                Kind::Resample(taps) => taps,
                Kind::Input(_) | Kind::Kernel(..) => return None,
            };
            let input = &filter.operations[operation.inputs[0]];
            let mut reach: f64 = 0.0;
            for ((taps, from), to) in taps.iter().zip(input.step).zip(operation.step) {
                let taps = taps.params([0.0; 2]);
                let pixels = |samples: f32| f64::from(samples) * f64::from(from);
                if (pixels(taps.ratio) / f64::from(to) - 1.0).abs() > 1e-6 {
                    return None;
                }
                reach = reach.max(pixels(taps.radius + taps.offset.abs() + 1.0));
                footprint.pitch = least_common_multiple(footprint.pitch, to);
            }
            footprint.reach += reach;
        }
        Some(footprint)
    }

    fn then(self, next: Self) -> Self {
        Self {
            reach: self.reach + next.reach,
            pitch: least_common_multiple(self.pitch, next.pitch),
        }
    }
}

fn least_common_multiple(a: u32, b: u32) -> u32 {
    let mut multiples = (1..=b).map(|factor| a.saturating_mul(factor));
    multiples
        .find(|multiple| multiple.is_multiple_of(b))
        .unwrap_or(u32::MAX)
}

/// Crops `stages` to what `placement` shows of the last one on the `canvas`.
pub(crate) fn crop_to_canvas(
    stages: &mut [Offscreen],
    placement: &mut Placement,
    canvas: PixelRect,
) {
    let area = |rect: PixelRect| f64::from(rect.width) * f64::from(rect.height);
    let mut reader = placement;
    let mut target = canvas;
    for stage in stages.iter_mut().rev() {
        if area(stage.rect()) > MAX_WHOLE_CANVASES * area(canvas)
            && let Some(window) = stage.window(reader, target)
        {
            stage.crop(window);
            reader.crop_source(window);
        }
        target = stage.rect();
        let [only] = &mut stage.instances[..] else {
            return;
        };
        reader = &mut only.placement;
    }
}

impl Offscreen {
    /// The part that is needed for `reader` to draw it into `target`. `None`: all of it may be.
    fn window(&self, reader: &Placement, target: PixelRect) -> Option<PixelRect> {
        if reader.is_tilted() {
            return None;
        }
        let mut footprint = Footprint::CHROMA;
        for pass in &self.passes {
            footprint = footprint.then(Footprint::of(pass)?);
        }
        let bounds = reader.bounds(target.width, target.height)?;
        let [left, right] = [bounds.x, bounds.x + bounds.width].map(f64::from);
        let [top, bottom] = [bounds.y, bounds.y + bounds.height].map(f64::from);
        let corners = [(left, top), (right, top), (left, bottom), (right, bottom)];
        let texels = corners.map(|corner| reader.to_texel.apply(corner));
        let step = f64::from(MIN_STEP.div_ceil(footprint.pitch)) * f64::from(footprint.pitch);
        let span = |texels: [f64; 4], radius: f64, length: u32| {
            // A chroma sample reads twice as far as a pixel.
            let margin = footprint.reach + 2.0 * radius;
            let first = texels.into_iter().fold(f64::INFINITY, f64::min) - margin;
            let last = texels.into_iter().fold(f64::NEG_INFINITY, f64::max) + margin;
            let start = u32::try_from(whole((first / step).floor() * step).max(0)).ok()?;
            let end = u32::try_from(whole((last / step).ceil() * step).min(length.into())).ok()?;
            (start < end).then(|| (start, end - start))
        };
        let radius = reader.radius();
        let (x, width) = span(texels.map(|(x, _)| x), radius.0, self.width)?;
        let (y, height) = span(texels.map(|(_, y)| y), radius.1, self.height)?;
        Some(PixelRect {
            x,
            y,
            width,
            height,
        })
    }

    pub(super) fn crop(&mut self, window: PixelRect) {
        let [x, y] = [window.x, window.y].map(f64::from);
        self.width = window.width;
        self.height = window.height;
        for instance in &mut self.instances {
            instance.placement = instance.placement.translated(-x, -y);
        }
        for pass in &mut self.passes {
            let edges = match pass {
                Pass::Border(border) => &mut border.edges,
                Pass::Mask(mask) => &mut mask.edges,
                _ => continue,
            };
            let [left, top, right, bottom] = *edges;
            *edges = [left - x, top - y, right - x, bottom - y];
        }
    }
}

impl Placement {
    /// The same, moved by whole pixels of its target.
    pub(super) fn translated(&self, dx: f64, dy: f64) -> Self {
        let back = translation(-dx, -dy);
        Self {
            to_texel: back.then(&self.to_texel),
            to_region: back.then(&self.to_region),
            corners: self
                .corners
                .map(|corners| corners.map(|(x, y)| (x + dx, y + dy))),
            ..*self
        }
    }

    /// Reads from a source that has only this `window` left.
    fn crop_source(&mut self, window: PixelRect) {
        let [x, y] = [window.x, window.y].map(f64::from);
        self.to_texel = self.to_texel.then(&translation(-x, -y));
        let within = |texel: i64, start: u32, length: u32| {
            (texel - i64::from(start)).clamp(0, i64::from(length) - 1)
        };
        self.texels = self.texels.map(|(column, row)| {
            (
                within(column, window.x, window.width),
                within(row, window.y, window.height),
            )
        });
    }
}

fn translation(e: f64, f: f64) -> Homography {
    Homography {
        e,
        f,
        ..Homography::IDENTITY
    }
}
