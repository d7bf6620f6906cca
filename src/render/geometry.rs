//! Where a layer's picture lies on the canvas, as numbers both compositors read the same way.
//! Pure arithmetic in 64-bit floats; no pixels here.

use super::PixelRect;
use super::pixels::whole;
use framelane_timeline::scene::{Homography, Layer, Rect};

/// Most texels that a pixel of a tilted layer reads to each side. Towards the horizon there is no end to them.
const WIDEST: f64 = 32.0;

/// The same of layers that lie flat. What is made smaller than that is left with gaps between its texels.
const WIDEST_FLAT: f64 = 128.0;

/// What covers less of a pixel's width or height is not seen.
const THINNEST: f64 = 1.0 / 512.0;

/// Coefficients this close to a whole number are meant to be that number: sines of right
/// angles and sums of halves miss it by rounding.
const SNAP: f64 = 1e-7;

/// A layer placed: how canvas pixels find their texels and their coverage.
#[derive(Debug, Clone, PartialEq)]
pub struct Placement {
    /// Canvas to texel coordinates of the picture (texel centres at halves).
    pub to_texel: Homography,
    /// Texels per canvas pixel along the picture's own axes. Of a tilted layer they change from pixel to pixel:
    /// [`Self::at`] gives them.
    pub density: (f64, f64),
    /// The first and the last texel of the part that is shown, column and row. Others are never read.
    pub texels: [(i64, i64); 2],
    /// Canvas to the drawn region's own coordinates from its corner: canvas pixels, or units of the box if the layer
    /// is tilted.
    pub to_region: Homography,
    /// Size of the drawn region in those coordinates.
    pub region: (f64, f64),
    /// The region's corners on the canvas, clockwise from its own top left. `None`: one lies behind whoever looks.
    pub corners: Option<[(f64, f64); 4]>,
    /// Texels are copied one to one: no filter is to run.
    pub exact: bool,
}

/// What a canvas pixel sees of a layer.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Spot {
    /// Texel coordinates of its centre.
    pub texel: (f64, f64),
    /// How far the filter reaches to each side, in texels: those of one canvas pixel, and one at least.
    pub radius: (f64, f64),
    /// How much of it the drawn region covers, 0–1.
    pub coverage: f64,
}

/// A picture on a plane that has coordinates of its own.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Quad {
    /// From the plane to the canvas.
    pub transform: Homography,
    /// The part of the picture that is shown, with the whole picture from 0 to 1 on both axes.
    pub part: Rect,
    /// Where that part lies on the plane.
    pub area: Rect,
    /// What of the plane is drawn.
    pub drawn: Rect,
}

/// Places a picture of `texels` whose part lies at `area` of the layer's box. `None`: nothing of it is drawn.
#[must_use]
pub fn place(layer: &Layer, texels: (u32, u32), area: &Rect) -> Option<Placement> {
    let quad = Quad {
        transform: layer.transform,
        part: layer.part,
        area: *area,
        drawn: drawn_region(layer, area)?,
    };
    quad.place(texels).filter(|_| layer.opacity > 0.0)
}

impl Quad {
    /// Places a picture of `texels`. `None`: nothing of it is drawn.
    #[must_use]
    pub fn place(&self, texels: (u32, u32)) -> Option<Placement> {
        let Self {
            transform,
            part,
            area,
            drawn,
        } = self;
        let to_box = transform.inverse()?;
        let texels = (f64::from(texels.0), f64::from(texels.1));
        if texels.0 < 1.0 || texels.1 < 1.0 {
            return None;
        }
        let is_flat = to_box.is_affine();
        let per_box = (
            texels.0 * part.width / area.width,
            texels.1 * part.height / area.height,
        );
        let first = (part.x * texels.0, part.y * texels.1);
        let to_texel = from_origin(to_box, area, per_box);
        let to_texel = snapped(moved(to_texel, first));
        let density = (
            libm::hypot(to_texel.a, to_texel.c),
            libm::hypot(to_texel.b, to_texel.d),
        );

        // One box unit along an axis is this many canvas pixels, measured across the edges.
        let pixels = if is_flat {
            (
                1.0 / libm::hypot(to_box.a, to_box.c),
                1.0 / libm::hypot(to_box.b, to_box.d),
            )
        } else {
            (1.0, 1.0)
        };
        let to_region = snapped(from_origin(to_box, drawn, pixels));
        let region = (snap(drawn.width * pixels.0), snap(drawn.height * pixels.1));
        let (right, bottom) = (drawn.x + drawn.width, drawn.y + drawn.height);
        let corners = [
            (drawn.x, drawn.y),
            (right, drawn.y),
            (right, bottom),
            (drawn.x, bottom),
        ];
        let are_seen = corners.iter().all(|one| transform.weight(*one) > 0.0);
        let finite = [
            density.0, density.1, region.0, region.1, to_texel.e, to_texel.f,
        ]
        .iter()
        .all(|number| number.is_finite());
        let begin = [first.0, first.1].map(|first| whole(snap(first).floor()).max(0));
        // A part may be narrower than what counts as a whole pixel.
        let last = |axis: usize, first: f64, part: f64, texels: f64| {
            (whole(snap(first + part * texels).ceil().min(texels)) - 1).max(begin[axis])
        };
        let is_seen = !is_flat || region.0.min(region.1) >= THINNEST;
        (finite && is_seen).then_some(Placement {
            to_texel,
            density,
            texels: [
                (begin[0], begin[1]),
                (
                    last(0, first.0, part.width, texels.0),
                    last(1, first.1, part.height, texels.1),
                ),
            ],
            to_region,
            region,
            corners: are_seen.then(|| corners.map(|corner| transform.apply(corner))),
            exact: is_shift(to_texel),
        })
    }
}

impl Placement {
    /// How far the filter of a flat layer reaches to each side, in texels.
    #[must_use]
    pub fn radius(&self) -> (f64, f64) {
        let reach = |density: f64| density.clamp(1.0, WIDEST_FLAT);
        (reach(self.density.0), reach(self.density.1))
    }

    /// The widest reach of its filter, in texels. `None`: it extends to the horizon.
    pub(crate) fn max_radius(&self) -> Option<f64> {
        self.corners?.iter().try_fold(1.0_f64, |widest, (x, y)| {
            let (across, down) = self.at(*x, *y)?.radius;
            Some(widest.max(across).max(down))
        })
    }

    /// Whether the layer is turned out of the canvas's plane.
    #[must_use]
    pub fn is_tilted(&self) -> bool {
        !self.to_texel.is_affine()
    }

    /// Whether the picture's axes are the canvas's, so that its filter is separable.
    pub(crate) fn is_upright(&self) -> bool {
        let is_diagonal = |map: &Homography| map.is_affine() && map.b == 0.0 && map.c == 0.0;
        is_diagonal(&self.to_texel) && is_diagonal(&self.to_region)
    }

    /// The same region, filled by a single texel. It stays equal while the content pans and zooms.
    pub(crate) fn of_one_texel(&self) -> Self {
        Self {
            to_texel: Homography::IDENTITY,
            density: (1.0, 1.0),
            texels: [(0, 0); 2],
            exact: false,
            ..*self
        }
    }

    /// Whether it is upright and fully covers every pixel of `rect`.
    pub(crate) fn covers(&self, rect: PixelRect) -> bool {
        let is_covered =
            |x: f64, y: f64| self.at(x, y).is_some_and(|spot| spot.coverage > 1.0 - 1e-4);
        self.is_upright()
            && is_covered(f64::from(rect.x) + 0.5, f64::from(rect.y) + 0.5)
            && is_covered(
                f64::from(rect.x + rect.width) - 0.5,
                f64::from(rect.y + rect.height) - 0.5,
            )
    }

    /// What the canvas pixel with centre (`x`, `y`) sees: the exact area for upright regions, by the distance to the
    /// edges for turned ones. `None`: the layer lies behind whoever looks.
    #[must_use]
    pub fn at(&self, x: f64, y: f64) -> Option<Spot> {
        let centre = (x, y);
        let (s, t) = self.to_region.apply(centre);
        if !self.is_tilted() {
            return Some(Spot {
                texel: self.to_texel.apply(centre),
                radius: self.radius(),
                coverage: overlap(s, self.region.0) * overlap(t, self.region.1),
            });
        }
        if self.to_texel.weight(centre) <= 0.0 {
            return None;
        }
        let steps = slopes(&self.to_region, centre);
        let across = overlap(s / steps.0, self.region.0 / steps.0);
        let down = overlap(t / steps.1, self.region.1 / steps.1);
        let density = slopes(&self.to_texel, centre);
        Some(Spot {
            texel: self.to_texel.apply(centre),
            radius: (density.0.clamp(1.0, WIDEST), density.1.clamp(1.0, WIDEST)),
            coverage: across * down,
        })
    }

    /// The whole pixels the region can touch, cut to `width` × `height`.
    #[must_use]
    pub fn bounds(&self, width: u32, height: u32) -> Option<PixelRect> {
        let Some(corners) = self.corners else {
            return Some(PixelRect {
                x: 0,
                y: 0,
                width,
                height,
            });
        };
        let [mut left, mut top] = [f64::INFINITY; 2];
        let [mut right, mut bottom] = [f64::NEG_INFINITY; 2];
        for (x, y) in corners {
            left = left.min(x);
            top = top.min(y);
            right = right.max(x);
            bottom = bottom.max(y);
        }
        // Turned edges fade over half a pixel to each side.
        let upright = !self.is_tilted()
            && ((self.to_region.b == 0.0 && self.to_region.c == 0.0)
                || (self.to_region.a == 0.0 && self.to_region.d == 0.0));
        let margin = if upright { 0.0 } else { 0.75 };
        let left = pixel((left - margin + SNAP).floor(), width);
        let top = pixel((top - margin + SNAP).floor(), height);
        let right = pixel((right + margin - SNAP).ceil(), width);
        let bottom = pixel((bottom + margin - SNAP).ceil(), height);
        (left < right && top < bottom).then(|| PixelRect {
            x: left,
            y: top,
            width: right - left,
            height: bottom - top,
        })
    }
}

/// How fast both coordinates of `map` change at a point, per unit of way.
fn slopes(map: &Homography, at: (f64, f64)) -> (f64, f64) {
    let weight = map.weight(at);
    let (u, v) = map.apply(at);
    (
        libm::hypot(map.a - u * map.g, map.c - u * map.h) / weight,
        libm::hypot(map.b - v * map.g, map.d - v * map.h) / weight,
    )
}

/// Length of `[at − ½, at + ½]` that lies within `[0, extent]`.
pub(super) fn overlap(at: f64, extent: f64) -> f64 {
    (at.min(0.5) + (extent - at).min(0.5)).clamp(0.0, 1.0)
}

/// A whole coordinate, cut to a canvas axis.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "clamped to the axis before the cast"
)]
fn pixel(at: f64, limit: u32) -> u32 {
    at.clamp(0.0, f64::from(limit)) as u32
}

/// What of the content is drawn, in box coordinates.
pub(super) fn drawn_region(layer: &Layer, content: &Rect) -> Option<Rect> {
    let mut region = *content;
    if layer.is_clipped {
        let right = (content.x + content.width).min(layer.size.0);
        let bottom = (content.y + content.height).min(layer.size.1);
        region.x = content.x.max(0.0);
        region.y = content.y.max(0.0);
        region.width = right - region.x;
        region.height = bottom - region.y;
    }
    (region.width > 0.0 && region.height > 0.0).then_some(region)
}

/// `to_box` continued to coordinates that begin at `rect`'s corner and are scaled by `scale`.
fn from_origin(to_box: Homography, rect: &Rect, scale: (f64, f64)) -> Homography {
    let from_corner = moved(to_box, (-rect.x, -rect.y));
    Homography {
        a: from_corner.a * scale.0,
        c: from_corner.c * scale.0,
        e: from_corner.e * scale.0,
        b: from_corner.b * scale.1,
        d: from_corner.d * scale.1,
        f: from_corner.f * scale.1,
        ..from_corner
    }
}

/// `map`, whose results are then moved by `by`.
fn moved(map: Homography, by: (f64, f64)) -> Homography {
    let Homography { g, h, i, .. } = map;
    Homography {
        a: map.a + by.0 * g,
        c: map.c + by.0 * h,
        e: map.e + by.0 * i,
        b: map.b + by.1 * g,
        d: map.d + by.1 * h,
        f: map.f + by.1 * i,
        ..map
    }
}

/// A picture moved by whole pixels, and nothing else.
fn is_shift(to_texel: Homography) -> bool {
    let Homography { e, f, .. } = to_texel;
    let still = Homography {
        e,
        f,
        ..Homography::IDENTITY
    };
    to_texel == still && e.fract() == 0.0 && f.fract() == 0.0
}

fn snapped(map: Homography) -> Homography {
    if !map.is_affine() {
        return map;
    }
    Homography {
        a: snap(map.a),
        b: snap(map.b),
        c: snap(map.c),
        d: snap(map.d),
        e: snap(map.e),
        f: snap(map.f),
        ..map
    }
}

fn snap(value: f64) -> f64 {
    let whole = value.round();
    if (value - whole).abs() < SNAP {
        whole
    } else {
        value
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{layer, shift};

    fn placed(layer: &Layer, texels: (u32, u32)) -> Placement {
        place(layer, texels, &layer.area).unwrap()
    }

    fn coverage(placement: &Placement, x: f64, y: f64) -> f64 {
        placement.at(x, y).unwrap().coverage
    }

    #[test]
    fn a_whole_pixel_shift_is_exact_and_a_half_is_not() {
        for (e, want) in [(3.0, true), (3.5, false), (-2.0, true), (2.0 + 1e-12, true)] {
            let layer = layer((8.0, 4.0), shift(e, 1.0));
            let placed = placed(&layer, (8, 4));
            assert_eq!(placed.exact, want, "{e}");
        }
    }

    #[test]
    fn coverage_of_an_upright_edge_is_its_area() {
        let layer = layer((2.0, 2.0), shift(0.25, 0.5));
        let placed = placed(&layer, (2, 2));
        assert!((coverage(&placed, 0.5, 1.5) - 0.75).abs() < 1e-9);
        assert!((coverage(&placed, 2.5, 1.5) - 0.25).abs() < 1e-9);
        assert!((coverage(&placed, 0.5, 0.5) - 0.375).abs() < 1e-9);
        assert_eq!(coverage(&placed, 3.5, 1.5), 0.0);
    }

    #[test]
    fn a_sliver_thinner_than_a_pixel_covers_its_width() {
        let layer = layer((0.2, 1.0), shift(0.4, 0.0));
        let placed = placed(&layer, (1, 1));
        assert!((coverage(&placed, 0.5, 0.5) - 0.2).abs() < 1e-9);
    }

    #[test]
    fn bounds_are_cut_to_the_canvas() {
        let layer = layer((4.0, 4.0), shift(-1.5, 3.25));
        let placed = placed(&layer, (4, 4));
        let want = PixelRect {
            x: 0,
            y: 3,
            width: 3,
            height: 2,
        };
        assert_eq!(placed.bounds(10, 5), Some(want));
        assert_eq!(placed.bounds(10, 3), None);
    }
}
