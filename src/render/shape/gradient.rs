//! Gradients by <https://www.w3.org/TR/css-images-3/#gradients>. tiny-skia's neither dither nor mix premultiplied.

use framelane_model::composition::{
    Gradient, GradientKind, Length, RadialGeometry, RadialSize, Rgba,
};
use kurbo::Vec2;
use resvg::tiny_skia::Pixmap;
use shaders::cpu::simd::{max, min, to_int};
use shaders::simd;

use super::narrow;

/// The thresholds of ordered dithering, in sixteenths.
const BAYER: [[u8; 4]; 4] = [[0, 8, 2, 10], [12, 4, 14, 6], [3, 11, 1, 9], [15, 7, 13, 5]];

/// The colours up to offset `end`, as a linear function of the offset from `start`.
#[derive(Clone, Copy)]
struct Ramp {
    start: f32,
    end: f32,
    color: [f32; 4],
    slope: [f32; 4],
}

impl Ramp {
    /// The number of leading `offsets` that it contains.
    #[inline(always)]
    fn run_length(&self, offsets: &[f32]) -> usize {
        const BLOCK: usize = 32;
        let contains = |offset: f32| (self.start..self.end).contains(&offset);
        let mut length = 0;
        for block in offsets.as_chunks::<BLOCK>().0 {
            // Unlike `all`, a fold vectorises.
            if !block
                .iter()
                .fold(true, |all, offset| all & contains(*offset))
            {
                break;
            }
            length += BLOCK;
        }
        length
            + offsets[length..]
                .iter()
                .take_while(|offset| contains(**offset))
                .count()
    }

    /// Replaces each pixel by its alpha times the dithered colour at its offset.
    #[inline(always)]
    fn shade(self, pixels: &mut [[u8; 4]], offsets: &[f32], thresholds: &[f32]) {
        for ((pixel, offset), threshold) in pixels.iter_mut().zip(offsets).zip(thresholds) {
            let coverage = (u32::from_le_bytes(*pixel) >> 24) as f32 / 255.0;
            let mut codes = [0; 4];
            for (channel, code) in codes.iter_mut().enumerate() {
                let color = self.color[channel] + self.slope[channel] * (offset - self.start);
                *code = truncated(color * coverage + threshold);
            }
            let [r, g, b, a] = codes;
            *pixel = (r.min(a) | g.min(a) << 8 | b.min(a) << 16 | a << 24).to_le_bytes();
        }
    }
}

/// `value as u8`, in operations that vectorise.
#[inline(always)]
fn truncated(value: f32) -> u32 {
    let value = min(max(value, 0.0), 255.0);
    let nearest = to_int(value);
    nearest.wrapping_sub(u32::from(nearest as f32 > value))
}

/// Multiplies the coverage in `pixmap` by the gradient. The box has `size`, and the pixmap starts at `origin` in it, both
/// in pixels, of which a box unit has `detail`.
pub(super) fn shade(
    pixmap: &mut Pixmap,
    gradient: &Gradient,
    size: (f64, f64),
    origin: (f64, f64),
    detail: f64,
) {
    let (center, scale) = match gradient.kind {
        GradientKind::Linear => line(gradient, size),
        GradientKind::Radial => ellipse(gradient, size, detail),
    };
    let (ramps, width) = (ramps(gradient), pixmap.width());
    let columns: Vec<f32> = (0..width)
        .map(|x| narrow((origin.0 + f64::from(x) + 0.5 - center.x) * scale.x))
        .collect();
    let thresholds: [Vec<f32>; 4] = BAYER.map(|row| {
        let row = row.map(|threshold| (f32::from(threshold) + 0.5) / 16.0);
        row.repeat(columns.len().div_ceil(4))
    });
    let mut offsets = vec![0.0; columns.len()];
    for ((row, y), thresholds) in pixmap
        .data_mut()
        .chunks_exact_mut(width as usize * 4)
        .zip(0_u32..)
        .zip(thresholds.iter().cycle())
    {
        let y = narrow((origin.1 + f64::from(y) + 0.5 - center.y) * scale.y);
        simd!(fill_offsets(gradient.kind, &columns, y, &mut offsets));
        simd!(shade_row(
            &ramps,
            row.as_chunks_mut().0,
            &offsets,
            thresholds
        ));
    }
}

#[inline(always)]
fn fill_offsets(kind: GradientKind, columns: &[f32], y: f32, offsets: &mut [f32]) {
    for (offset, x) in offsets.iter_mut().zip(columns) {
        *offset = match kind {
            GradientKind::Linear => x + y + 0.5,
            GradientKind::Radial => (x * x + y * y).sqrt(),
        };
    }
}

/// Shades a row in runs of pixels that share a ramp.
#[inline(always)]
fn shade_row(ramps: &[Ramp], pixels: &mut [[u8; 4]], offsets: &[f32], thresholds: &[f32]) {
    let mut start = 0;
    while let Some(offset) = offsets.get(start) {
        let index = ramps.partition_point(|ramp| ramp.end <= *offset);
        let ramp = ramps[index.min(ramps.len() - 1)];
        let end = start + ramp.run_length(&offsets[start..]).max(1);
        ramp.shade(
            &mut pixels[start..end],
            &offsets[start..],
            &thresholds[start..],
        );
        start = end;
    }
}

/// The middle of a linear gradient, and its change of offset per pixel.
fn line(gradient: &Gradient, (width, height): (f64, f64)) -> (Vec2, Vec2) {
    let (sin, cos) = libm::sincos(gradient.angle.to_radians());
    let direction = if gradient.is_diagonal {
        Vec2::new(sin * height, -cos * width).normalize()
    } else {
        Vec2::new(sin, -cos)
    };
    let length = width * direction.x.abs() + height * direction.y.abs();
    (Vec2::new(width, height) / 2.0, direction / length)
}

/// The centre of a radial gradient, and the reciprocals of its radii.
fn ellipse(gradient: &Gradient, (width, height): (f64, f64), detail: f64) -> (Vec2, Vec2) {
    let RadialGeometry { center, size } = gradient.radial.unwrap_or(RadialGeometry {
        center: (
            Length::Percent(gradient.center.x * 100.0),
            Length::Percent(gradient.center.y * 100.0),
        ),
        size: RadialSize::Reaching {
            is_circle: true,
            is_closest: false,
            is_corner: true,
        },
    });
    let pixels = |x: Length, y: Length| {
        Vec2::new(x.pixels(width / detail), y.pixels(height / detail)) * detail
    };
    let center = pixels(center.0, center.1);
    let radii = match size {
        RadialSize::Radii(x, y) => pixels(x, y),
        RadialSize::Reaching {
            is_circle,
            is_closest,
            is_corner,
        } => {
            let pick = if is_closest { f64::min } else { f64::max };
            let x = pick(center.x.abs(), (width - center.x).abs());
            let y = pick(center.y.abs(), (height - center.y).abs());
            match (is_circle, is_corner) {
                (true, true) => Vec2::splat(libm::hypot(x, y)),
                (true, false) => Vec2::splat(pick(x, y)),
                (false, true) => Vec2::new(x, y) * std::f64::consts::SQRT_2,
                (false, false) => Vec2::new(x, y),
            }
        }
    };
    (
        center,
        Vec2::new(radii.x.max(1e-3).recip(), radii.y.max(1e-3).recip()),
    )
}

/// The ramps between the stops, with constant ones before and after them.
fn ramps(gradient: &Gradient) -> Vec<Ramp> {
    const FAR: f32 = 1e12;
    let premultiplied = |Rgba { r, g, b, a }| {
        [r, g, b, 255].map(|channel| f32::from(channel) * f32::from(a) / 255.0)
    };
    let mut stops: Vec<(f32, [f32; 4])> = gradient
        .stops
        .iter()
        .map(|stop| (narrow(stop.offset), premultiplied(stop.color)))
        .collect();
    let [first, last] =
        [stops.first(), stops.last()].map(|stop| stop.map_or([0.0; 4], |stop| stop.1));
    stops.insert(0, (-FAR, first));
    stops.push((FAR, last));
    let ramps = stops
        .windows(2)
        .filter(|pair| pair[0].0 < pair[1].0)
        .map(|pair| {
            let ((start, color), (end, next)) = (pair[0], pair[1]);
            Ramp {
                start,
                end,
                color,
                slope: std::array::from_fn(|channel| {
                    (next[channel] - color[channel]) / (end - start)
                }),
            }
        });
    ramps.collect()
}
