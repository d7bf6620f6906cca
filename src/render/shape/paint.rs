//! Paints the spans of a shape's outlines into scanlines.

use std::ops::Range;

use framelane_composition::{Fill, FillRule, Rgba};
use kurbo::Affine;
use resvg::tiny_skia::Path;
use shaders::simd;

use super::gradient::Shading;
use super::scan::Scanner;
use crate::PixelRect;
use crate::scanlines::{Pixel, Scanlines, hull, over, packed};

/// An outline in box coordinates, with its paint. Only the first of a shape may have a gradient.
#[derive(Debug, Clone)]
pub(super) struct Painted {
    pub(super) path: Path,
    pub(super) fill: Fill,
    pub(super) rule: FillRule,
    pub(super) operator: Operator,
}

/// How an outline combines with those before it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Operator {
    Over,
    Under,
    /// It covers other parts of the pixels.
    Beside,
}

struct Brush {
    scanner: Scanner,
    /// Premultiplied, on the scale 0–255.
    color: [f32; 4],
    shading: Option<Shading>,
    operator: Operator,
}

/// `rect` of a target that shows a box of `size` with these `layers`.
pub(super) fn scanlines(
    layers: &[Painted],
    size: (f64, f64),
    to_target: Affine,
    rect: PixelRect,
) -> Scanlines {
    let to_grid = to_target.then_translate((-f64::from(rect.x), -f64::from(rect.y)).into());
    let brushes = layers.iter().map(|layer| {
        let (Rgba { r, g, b, a }, shading) = match &layer.fill {
            Fill::Solid(color) => (*color, None),
            Fill::Gradient(gradient) => {
                let shading = Shading::new(gradient, size, to_grid, rect.size().0);
                (super::WHITE, Some(shading))
            }
        };
        Brush {
            scanner: Scanner::new(&layer.path, layer.rule, to_grid, rect.size()),
            color: [r, g, b, 255].map(|channel| f32::from(channel) * f32::from(a) / 255.0),
            shading,
            operator: layer.operator,
        }
    });
    let mut brushes: Vec<Brush> = brushes.collect();
    Scanlines::new(rect, move |y, row| {
        let mut painted = 0..0;
        for brush in &mut brushes {
            simd!(brush.paint(y, row, &mut painted));
        }
        painted
    })
}

impl Brush {
    /// Paints row `y`, of which the columns `painted` are written so far.
    #[inline(always)]
    fn paint(&mut self, y: usize, row: &mut [Pixel], painted: &mut Range<usize>) {
        let is_first = Range::is_empty(painted);
        self.scanner.scan(
            y,
            #[inline(always)]
            |span, coverage| {
                let color = packed(self.color.map(|channel| channel * coverage));
                if is_first {
                    if !Range::is_empty(painted) {
                        row[painted.end..span.start].fill(0);
                    }
                    *painted = hull(painted.clone(), span.clone());
                    return row[span].fill(color);
                }
                let all = hull(painted.clone(), span.clone());
                row[all.start..painted.start].fill(0);
                row[painted.end..all.end].fill(0);
                *painted = all;
                for pixel in &mut row[span] {
                    *pixel = match self.operator {
                        Operator::Over => over(color, color >> 24, *pixel),
                        Operator::Under => over(*pixel, *pixel >> 24, color),
                        Operator::Beside => over(color, 0, *pixel),
                    };
                }
            },
        );
        if let Some(shading) = &mut self.shading {
            shading.shade(y, painted.clone(), row);
        }
    }
}
