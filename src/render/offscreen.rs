//! Pictures that are worked on before they are placed: how large they are drawn by themselves, and what is done to them
//! there. Pure.

mod caster;
mod crop;
mod distortion;

use shaders::catalogue::outline;
use shaders::pose::{Pivot, UnitPose};
use shaders::programs::frame::{Border, Shadow};
use shaders::programs::ramp::Mask;
use shaders::raster::Pass;

pub(crate) use self::caster::caster;
use self::caster::to_rect;
pub(crate) use self::crop::crop_to_canvas;
use super::change::covering;
use super::geometry::{Placement, Quad, drawn_region, place};
use super::pixels::premultiplied;
use super::{Part, Picture, PixelRect};
use framelane_composition::Rgba;
use framelane_timeline::scene::{
    Camera, Content, Decoration, Homography, Layer, Rect, Redactions, TextSplit,
};

/// Most pixels along a side of such a picture.
const LONGEST: f64 = 8192.0;

/// A picture drawn by itself, and worked on.
#[derive(Debug, Clone, PartialEq)]
pub struct Offscreen {
    /// Columns.
    pub width: u32,
    /// Rows.
    pub height: u32,
    /// Where the layer's picture, or what became of it before, lies in it: back to front.
    pub instances: Vec<Instance>,
    /// What is done to it.
    pub passes: Vec<Pass>,
}

impl Offscreen {
    pub(crate) fn rect(&self) -> PixelRect {
        PixelRect::sized(self.width, self.height)
    }

    /// Whether a single instance covers it at full opacity.
    pub(crate) fn is_filled(&self) -> bool {
        matches!(&self.instances[..], [only] if only.opacity >= 1.0 && only.placement.covers(self.rect()))
    }
}

/// A picture, or a part of it, at one place.
#[derive(Debug, Clone, PartialEq)]
pub struct Instance {
    /// Where it lies.
    pub placement: Placement,
    /// 0–1.
    pub opacity: f64,
}

/// What becomes of a layer's picture before it is placed, one after the other, and where the last one lies on the canvas.
/// `None`: nothing of it is drawn.
#[must_use]
pub fn stages(layer: &Layer, picture: &Picture) -> Option<(Vec<Offscreen>, Placement)> {
    let texels = picture.texels();
    let mut bench = Bench {
        layer: Layer {
            part: picture.crop.unwrap_or(layer.part),
            ..bare(layer)
        },
        texels,
        area: picture.area,
        finished: Vec::new(),
    };
    if !picture.parts.is_empty() {
        bench.gather(&picture.parts, &layer.units, &layer.splits)?;
    }
    if !layer.passes.is_empty() {
        // As large as it is seen, and no larger: a look does not depend on the source's resolution.
        let mut shown = drawn_region(layer, &bench.area)?;
        if let Some(close_up) = layer.close_up {
            shown = shown.intersection(on_grid(
                layer.camera.source_of(close_up, layer.size),
                layer.detail,
            ))?;
        }
        if picture.is_vector && layer.passes.iter().all(Pass::maps_colors) {
            bench.stage_texels(shown, layer.passes.clone())?;
        } else {
            let size = match layer.content {
                Content::Text { .. } | Content::Shape => bench.texels,
                Content::Video { .. } | Content::Still { .. } | Content::Scene { .. } => {
                    let side = |length: f64| pixels((length * layer.detail).ceil());
                    (side(shown.width), side(shown.height))
                }
            };
            bench.stage(shown, size, layer.passes.clone())?;
        }
    }
    if layer.camera != Camera::STILL {
        bench.area = layer.camera.sees(bench.area, layer.size);
        bench.layer.is_clipped = layer.is_clipped;
    }
    if let Some(decoration) = &layer.decoration {
        let detail = decoration_detail(layer, picture);
        let (region, size) = decorated(layer, detail, decoration, &bench.area);
        let scale = f64::from(size.0) / region.width;
        let passes = passes(layer, decoration, &bench.area, &region, scale);
        bench.stage(region, size, passes)?;
    }
    if let Some(distortion) = &layer.distortion {
        bench.distort(distortion)?;
    }
    let placement = place(&bench.layer, bench.texels, &bench.area)?;
    Some((bench.finished, placement))
}

/// `rect` widened to whole pixels at `detail`, but slightly within them, so that rounding adds none.
fn on_grid(rect: Rect, detail: f64) -> Rect {
    let [x, y] = [rect.x, rect.y].map(|edge| (edge * detail + 1e-6).floor() / detail);
    let end = |edge: f64| (edge * detail - 1e-6).ceil() / detail - 1e-10;
    Rect {
        x,
        y,
        width: end(rect.x + rect.width) - x,
        height: end(rect.y + rect.height) - y,
    }
}

/// `layer` with nothing done to it.
fn bare(layer: &Layer) -> Layer {
    Layer {
        passes: Vec::new(),
        earlier: Vec::new(),
        redactions: Redactions::default(),
        units: Vec::new(),
        splits: Vec::new(),
        marks: Vec::new(),
        decoration: None,
        graphic: None,
        text_overrides: None,
        nested: None,
        ..*layer
    }
}

/// A picture between two stages.
struct Bench {
    layer: Layer,
    texels: (u32, u32),
    area: Rect,
    finished: Vec<Offscreen>,
}

impl Bench {
    /// Puts the parts of a picture together, each where its character, word and line are. `None`: nothing of them is seen.
    fn gather(&mut self, parts: &[Part], units: &[UnitPose], splits: &[TextSplit]) -> Option<()> {
        let opacities = units.iter().map(|pose| pose.opacity);
        #[expect(clippy::cast_precision_loss, reason = "characters of a text")]
        let mean = opacities.sum::<f64>() / units.len().max(1) as f64;
        let visibilities: Vec<_> = splits.iter().map(TextSplit::visibility).collect();
        let box_size = self.layer.size;
        let placed = parts.iter().filter_map(|part| {
            let (mut map, drawn) = clipped(part, splits)?;
            let mut opacity = mean;
            if let Some(unit) = part.unit {
                let pose = units.get(unit).unwrap_or(&UnitPose::REST);
                map = map.then(&moved(pose, part.pivot, part.reach, box_size));
                opacity = pose.opacity;
            }
            for ((split, unit), visibility) in
                splits.iter().zip(&part.split_units).zip(&visibilities)
            {
                let Some(unit) = unit else {
                    opacity *= visibility;
                    continue;
                };
                let pose = split.poses.get(unit.index)?;
                map = map.then(&moved(pose, unit.pivot, unit.reach, box_size));
                opacity *= pose.opacity;
            }
            if part.is_faded {
                opacity = 1.0;
            }
            let is_before = |corner: &(f64, f64)| map.weight(*corner) > 0.0;
            let is_seen = opacity > 0.0 && corners(&drawn).iter().all(is_before);
            is_seen.then_some((part, map, drawn, opacity))
        });
        let mut placed: Vec<_> = placed.collect();
        if units.iter().any(|pose| pose.spread != (1.0, 1.0)) {
            // What comes from the middle lies above what is already farther away.
            let middle = (self.layer.size.0 / 2.0, self.layer.size.1 / 2.0);
            let distance = |part: &Part| match part.unit {
                Some(_) => libm::hypot(part.pivot.0 - middle.0, part.pivot.1 - middle.1),
                None => f64::INFINITY,
            };
            placed.sort_by(|(a, ..), (b, ..)| distance(b).total_cmp(&distance(a)));
        }
        let corners = placed
            .iter()
            .flat_map(|(_, map, drawn, _)| corners(drawn).map(|corner| map.apply(corner)));
        let edges = corners.fold(None, |edges: Option<[f64; 4]>, (x, y)| {
            let [left, top, right, bottom] = edges.unwrap_or([x, y, x, y]);
            Some([left.min(x), top.min(y), right.max(x), bottom.max(y)])
        });
        let (region, size) = aligned(&self.layer, self.layer.detail, edges?);
        let into = into_region(region, size);
        let instances = placed.iter().filter_map(|(part, map, drawn, opacity)| {
            let (width, height) = (f64::from(self.texels.0), f64::from(self.texels.1));
            let texels = part.texels;
            let quad = Quad {
                transform: map.then(&into),
                part: Rect {
                    x: f64::from(texels.x) / width,
                    y: f64::from(texels.y) / height,
                    width: f64::from(texels.width) / width,
                    height: f64::from(texels.height) / height,
                },
                area: part.area,
                drawn: *drawn,
            };
            Some(Instance {
                placement: quad.place(self.texels)?,
                opacity: *opacity,
            })
        });
        let instances: Vec<_> = instances.collect();
        self.finish(region, size, instances, Vec::new());
        Some(())
    }

    /// Draws the picture by itself: `region` of the box, with `size` pixels. `None`: nothing of it is there.
    fn stage(&mut self, region: Rect, size: (u32, u32), passes: Vec<Pass>) -> Option<()> {
        let into = Layer {
            transform: into_region(region, size),
            ..bare(&self.layer)
        };
        let instance = Instance {
            placement: place(&into, self.texels, &self.area)?,
            opacity: 1.0,
        };
        self.finish(region, size, vec![instance], passes);
        Some(())
    }

    /// Like [`Self::stage`], on the picture's own texels, so that it is not resampled.
    fn stage_texels(&mut self, region: Rect, passes: Vec<Pass>) -> Option<()> {
        let all = PixelRect::sized(self.texels.0, self.texels.1);
        let whole = to_rect(all);
        let part = self.layer.part;
        let across = whole.width * part.width / self.area.width;
        let down = whole.height * part.height / self.area.height;
        let texels = Rect {
            x: whole.width * part.x + (region.x - self.area.x) * across,
            y: whole.height * part.y + (region.y - self.area.y) * down,
            width: region.width * across,
            height: region.height * down,
        };
        let window = covering(&texels, all)?;
        let size = (window.width, window.height);
        let window = to_rect(window);
        let quad = Quad {
            transform: into_region(window, size),
            part: Rect::UNIT,
            area: whole,
            drawn: whole,
        };
        let instance = Instance {
            placement: quad.place(self.texels)?,
            opacity: 1.0,
        };
        self.finish(region, size, vec![instance], passes);
        self.layer.part = Rect {
            x: (texels.x - window.x) / window.width,
            y: (texels.y - window.y) / window.height,
            width: texels.width / window.width,
            height: texels.height / window.height,
        };
        Some(())
    }

    fn finish(
        &mut self,
        region: Rect,
        (width, height): (u32, u32),
        instances: Vec<Instance>,
        passes: Vec<Pass>,
    ) {
        self.finished.push(Offscreen {
            width,
            height,
            instances,
            passes,
        });
        self.layer.part = Rect::UNIT;
        self.layer.is_clipped = false;
        (self.texels, self.area) = ((width, height), region);
    }
}

/// The pixels per unit of the box at which a layer is decorated. A photo that moves while it is rotated or tilted is
/// resampled anyway, so its detail rises in steps, and the frames of a changing scale share a stage. A step is small
/// enough for the warp's cheapest filter.
fn decoration_detail(layer: &Layer, picture: &Picture) -> f64 {
    const STEPS_PER_OCTAVE: f64 = 12.0;
    let Homography { b, c, .. } = layer.transform;
    let is_warped = b != 0.0 || c != 0.0 || !layer.transform.is_affine();
    let is_photo = matches!(layer.content, Content::Still { .. }) && !picture.is_vector;
    if !is_photo || !is_warped || layer.rest.is_none() || !layer.passes.is_empty() {
        return layer.detail;
    }
    let steps = (libm::log2(layer.detail) * STEPS_PER_OCTAVE - 1e-6).ceil();
    libm::exp2(steps / STEPS_PER_OCTAVE)
}

/// The part of the box's coordinates that a decorated layer takes, and its size in pixels: its box, its picture at `area`
/// where that may reach out of it, and its shadow. Its pixels are those of the canvas where the box is upright.
fn decorated(
    layer: &Layer,
    detail: f64,
    decoration: &Decoration,
    area: &Rect,
) -> (Rect, (u32, u32)) {
    let (mut left, mut top) = (0.0, 0.0);
    let (mut right, mut bottom) = layer.size;
    let needs_box = layer.is_clipped || decoration.border.is_some() || decoration.wipe.is_some();
    if !needs_box && right.max(bottom) * detail > LONGEST / 2.0 {
        // Only a window of a long text is rasterised.
        (left, top) = (area.x, area.y);
        (right, bottom) = (area.x + area.width, area.y + area.height);
    } else if !layer.is_clipped {
        (left, top) = (area.x.min(left), area.y.min(top));
        right = right.max(area.x + area.width);
        bottom = bottom.max(area.y + area.height);
    }
    let outline = decoration.outline_reach();
    (left, top) = (left - outline, top - outline);
    (right, bottom) = (right + outline, bottom + outline);
    if let Some(shadow) = &decoration.shadow {
        let (reach, (x, y)) = (shadow.reach(), shadow.offset);
        // The blur has room to every side, also where the shadow does not lie.
        (left, top) = (left - reach + x.min(0.0), top - reach + y.min(0.0));
        (right, bottom) = (right + reach + x.max(0.0), bottom + reach + y.max(0.0));
    }
    if let Some(close_up) = layer.close_up {
        (left, top) = (left.max(close_up.x), top.max(close_up.y));
        right = right.min(close_up.x + close_up.width);
        bottom = bottom.min(close_up.y + close_up.height);
    }
    aligned(layer, detail, [left, top, right, bottom])
}

/// The part of the box's coordinates that holds these left, top, right and bottom edges, and its size in pixels. They lie
/// on those of the canvas where the box is upright.
fn aligned(layer: &Layer, detail: f64, [left, top, right, bottom]: [f64; 4]) -> (Rect, (u32, u32)) {
    let Homography { e, f, .. } = layer.rest.unwrap_or(layer.transform);
    // Two pixels are left for edges between pixels. A larger box is drawn smaller, not cut off.
    let longer = (right - left).max(bottom - top);
    let detail = detail.min((LONGEST - 2.0) / longer);
    let from = |edge: f64, origin: f64| ((edge * detail + origin).floor() - origin) / detail;
    let (x, y) = (from(left, e), from(top, f));
    let side = |length: f64| pixels((length * detail - 1e-6).ceil());
    let size = (side(right - x), side(bottom - y));
    let region = Rect {
        x,
        y,
        width: f64::from(size.0) / detail,
        height: f64::from(size.1) / detail,
    };
    (region, size)
}

/// From the box's coordinates to the pixels of a picture that shows `region` of them.
fn into_region(region: Rect, size: (u32, u32)) -> Homography {
    let scale = (
        f64::from(size.0) / region.width,
        f64::from(size.1) / region.height,
    );
    Homography {
        a: scale.0,
        d: scale.1,
        e: -region.x * scale.0,
        f: -region.y * scale.1,
        ..Homography::IDENTITY
    }
}

fn corners(area: &Rect) -> [(f64, f64); 4] {
    let (x, y) = (area.x, area.y);
    let (right, bottom) = (x + area.width, y + area.height);
    [(x, y), (right, y), (x, bottom), (right, bottom)]
}

/// The translation of a part by clipped slides, and what they leave of its area. `None`: nothing. They precede all poses,
/// which therefore move a unit together with its resting box.
fn clipped(part: &Part, splits: &[TextSplit]) -> Option<(Homography, Rect)> {
    let mut map = Homography::IDENTITY;
    let mut drawn = part.area;
    for (split, unit) in splits.iter().zip(&part.split_units) {
        if let Some(unit) = unit
            && let Some(slide) = split.slides.get(unit.index)
            && *slide != (0.0, 0.0)
        {
            let clip = unit.resting_box;
            map.e += slide.0 * clip.width;
            map.f += slide.1 * clip.height;
            let x = drawn.x.max(clip.x - map.e);
            let y = drawn.y.max(clip.y - map.f);
            let right = (drawn.x + drawn.width).min(clip.x + clip.width - map.e);
            let bottom = (drawn.y + drawn.height).min(clip.y + clip.height - map.f);
            drawn = Rect {
                x,
                y,
                width: right - x,
                height: bottom - y,
            };
        }
    }
    (drawn.width > 0.0 && drawn.height > 0.0).then_some((map, drawn))
}

/// Within a box of `size`: scaled, turned and tilted about a point of a unit, then shifted. `middle` and `reach` are as
/// [`Part::pivot`] and [`Part::reach`].
fn moved(pose: &UnitPose, middle: (f64, f64), reach: (f64, f64), size: (f64, f64)) -> Homography {
    let pivot = match pose.pivot {
        Pivot::Middle => middle,
        Pivot::Top => (middle.0, middle.1 - reach.0),
        Pivot::Baseline => (middle.0, middle.1 + reach.1),
    };
    let (sin, cos) = libm::sincos(pose.turn.to_radians());
    let (a, b) = (cos * pose.scale.0, sin * pose.scale.0);
    let (c, d) = (-sin * pose.scale.1, cos * pose.scale.1);
    let apart = |pivot: f64, length: f64, spread: f64| (pivot - length / 2.0) * (spread - 1.0);
    let shift = (
        pose.shift.0 + apart(middle.0, size.0, pose.spread.0),
        pose.shift.1 + apart(middle.1, size.1, pose.spread.1),
    );
    if pose.tilt == (0.0, 0.0) {
        return Homography {
            a,
            b,
            c,
            d,
            e: pivot.0 - a * pivot.0 - c * pivot.1 + shift.0,
            f: pivot.1 - b * pivot.0 - d * pivot.1 + shift.1,
            ..Homography::IDENTITY
        };
    }
    let (sin_x, cos_x) = libm::sincos(pose.tilt.0.to_radians());
    let (sin_y, cos_y) = libm::sincos(pose.tilt.1.to_radians());
    // Where one unit to the right and one down lead: across, down, and towards whoever looks.
    let turned = |(across, down): (f64, f64)| {
        let before = down * sin_x - across * sin_y * cos_x;
        [
            across * cos_y,
            down * cos_x + across * sin_y * sin_x,
            before / pose.camera,
        ]
    };
    let (right, below) = (turned((a, b)), turned((c, d)));
    let shifted = |(e, f)| Homography {
        e,
        f,
        ..Homography::IDENTITY
    };
    let tilted = Homography {
        a: right[0],
        b: right[1],
        c: below[0],
        d: below[1],
        g: -right[2],
        h: -below[2],
        ..Homography::IDENTITY
    };
    shifted((-pivot.0, -pivot.1))
        .then(&tilted)
        .then(&shifted((pivot.0 + shift.0, pivot.1 + shift.1)))
}

/// The rectangle whose corners are rounded: a picture at `area` that leaves bars in its box, or else the box, which a border
/// and a mask always follow.
fn rounded_rect(layer: &Layer, decoration: &Decoration, area: &Rect) -> Rect {
    let is_picture = matches!(layer.content, Content::Video { .. } | Content::Still { .. });
    let follows_picture = is_picture && decoration.border.is_none() && decoration.mask.is_none();
    let picture = drawn_region(layer, area).filter(|_| follows_picture);
    picture.unwrap_or(Rect {
        x: 0.0,
        y: 0.0,
        width: layer.size.0,
        height: layer.size.1,
    })
}

/// What is drawn round a picture at `area` in `region` of the box, with `scale` pixels for each of its units.
fn passes(
    layer: &Layer,
    decoration: &Decoration,
    area: &Rect,
    region: &Rect,
    scale: f64,
) -> Vec<Pass> {
    let mut passes = Vec::new();
    let scaled = |edges: [f64; 4]| edges.map(|edge| edge * scale);
    let (width, color) = decoration.border.unwrap_or((0.0, Rgba::NOTHING));
    if decoration.clips || width > 0.0 {
        let rect = rounded_rect(layer, decoration, area);
        let (left, top) = (rect.x - region.x, rect.y - region.y);
        passes.push(Pass::Border(Border {
            edges: scaled([left, top, left + rect.width, top + rect.height]),
            radius: decoration.radius.min(rect.width.min(rect.height) / 2.0) * scale,
            width: width * scale,
            color: parts(color),
            clips: decoration.clips,
            mask: decoration.mask,
        }));
    }
    if let Some((width, color)) = decoration.outline {
        passes.push(Pass::filter(outline(width * scale, parts(color))));
    }
    if let Some(shadow) = &decoration.shadow {
        passes.push(Pass::Shadow(Shadow {
            sigma: shadow.sigma * scale,
            offset: (shadow.offset.0 * scale, shadow.offset.1 * scale),
            color: parts(shadow.color),
        }));
    }
    if let Some(wipe) = decoration.wipe {
        passes.push(Pass::Mask(Mask {
            wipe,
            edges: scaled([0.0, 0.0, region.width, region.height]),
        }));
    }
    passes
}

fn parts(color: Rgba) -> [f64; 4] {
    premultiplied(color).map(|channel| f64::from(channel) / 255.0)
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "held to a few thousand before the cast"
)]
fn pixels(length: f64) -> u32 {
    length.clamp(1.0, LONGEST) as u32
}
