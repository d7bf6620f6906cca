//! A marquee as a nested scene with copies of one text layer.

use framelane_composition::{Rgba, TextStyle};

use crate::evaluating::written::Written;
use crate::scene::{Decoration, Homography, Layer, TextOverrides};

/// The gap widens so that a frame has no more copies.
const MAX_COPIES: u8 = 100;
/// How far glyphs may reach beyond their advances, in em.
const OVERHANG: f64 = 0.5;

/// The position of a marquee's line at one time, in pixels of its box.
#[derive(Clone, Copy)]
pub(super) struct Scroll {
    /// How far the line has moved to the left.
    pub(super) distance: f64,
    pub(super) gap: f64,
}

/// The content of a marquee.
pub(super) struct Strip {
    /// The text at rest, without its background.
    line: Layer,
    /// The text's background, which fills the box.
    pub(super) background: Rgba,
}

impl Strip {
    /// Takes the content out of a text's layer, which keeps its placement and decoration.
    pub(super) fn take(outer: &mut Layer, style: &TextStyle) -> Self {
        let colors = outer
            .text_overrides
            .take()
            .unwrap_or(TextOverrides::of(style));
        let background = if style.background {
            faded(
                colors.background_color.unwrap_or(Rgba::BLACK),
                style.background_opacity,
            )
        } else {
            Rgba::NOTHING
        };
        // A rectangle clips without an offscreen pass.
        let rectangle = Decoration {
            clips: true,
            ..Decoration::NONE
        };
        outer
            .decoration
            .take_if(|decoration| *decoration == rectangle);
        outer.is_clipped = true;
        let line = Layer {
            text_overrides: Some(TextOverrides {
                background_color: Some(Rgba::NOTHING),
                ..colors
            }),
            is_clipped: false,
            ..Layer::plain(outer.content, outer.size)
        };
        Self { line, background }
    }

    /// The copies that reach into the box. They have one resting position, so all copies and frames can share a raster.
    pub(super) fn copies(
        &self,
        text: Written<'_>,
        scroll: Scroll,
        to_pixels: Homography,
    ) -> Vec<Layer> {
        let [left, _, right, _] = text.lines.ink;
        let style = text.style;
        let overhang =
            (OVERHANG + style.outline().unwrap_or(0.0) / 2.0) * style.largest_font_size();
        let width = self.line.size.0;
        // A copy may be cut at each edge.
        let min_period = (width + 2.0 * overhang) / f64::from(MAX_COPIES - 2);
        // Whole pixels, so that all copies are equally sharp.
        let period = (right - left + scroll.gap).round().max(min_period.ceil());
        let passed = ((scroll.distance - right - overhang) / period).ceil();
        (0..MAX_COPIES)
            .map(|copy| (passed + f64::from(copy)) * period - scroll.distance)
            .take_while(|offset| offset + left - overhang < width)
            .map(|offset| {
                let shift = Homography {
                    e: offset,
                    ..Homography::IDENTITY
                };
                Layer {
                    transform: shift.then(&to_pixels),
                    rest: Some(to_pixels),
                    detail: to_pixels.a,
                    ..self.line.clone()
                }
            })
            .collect()
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "opacity is 0 to 1"
)]
fn faded(color: Rgba, opacity: f64) -> Rgba {
    Rgba {
        a: (f64::from(color.a) * opacity).round() as u8,
        ..color
    }
}
