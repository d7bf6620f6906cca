//! Texts and stills drawn on the processor, which every machine has: what lies over untouched video is
//! drawn once and blended into each frame. Equal to the reference to the last bit.

use shaders::programs::blend::Mode;

use super::geometry::{Placement, overlap};
use super::graph::{Draw, Graph, Source};
use super::pixels::{self, index, is_whole, rgba_frame, whole};
use super::{Picture, PixelRect, RenderError};
use framelane_media::{Frame, PixelFormat};

/// A layer's colour is rounded to whole codes before it is blended. A little more than a half
/// sends exact halves up, where single precision on a GPU would send them either way.
const TIES_UP: f64 = 0.502;

/// Draws `graph`, whose pictures must be RGBA. The answer is premultiplied RGBA of the region's size.
///
/// # Errors
/// [`RenderError::Picture`] when a picture is of another format or shorter than its size.
pub fn draw(graph: &Graph, pictures: &[Picture]) -> Result<Frame, RenderError> {
    let region = graph.region;
    let count = index(region.width) * index(region.height);
    let mut canvas = graph.background.repeat(count);
    for draw in &graph.draws {
        let Source::Picture(index) = draw.source else {
            let message = "pictures that change are drawn by a compositor";
            return Err(RenderError::Picture(message.to_owned()));
        };
        if !draw.stages.is_empty() {
            let message = format!("layer {index} is to be worked on");
            return Err(RenderError::Picture(message));
        }
        let frame = pictures.get(index).map(|picture| &picture.frame);
        let frame = frame.filter(|frame| frame.format == PixelFormat::Rgba && is_whole(frame));
        let frame = frame.ok_or_else(|| {
            RenderError::Picture(format!("layer {index} has no whole RGBA picture"))
        })?;
        lay_over(&mut canvas, region, draw, frame);
    }
    Ok(rgba_frame(region.width, region.height, canvas))
}

fn lay_over(canvas: &mut [u8], region: PixelRect, draw: &Draw, frame: &Frame) {
    let Some(part) = draw.bounds.cut(region) else {
        return;
    };
    let placement = &draw.placement;
    let reader = Reader { placement, frame };
    // Upright layers read the same columns in every row.
    let is_upright =
        !placement.is_tilted() && placement.to_texel.b == 0.0 && placement.to_texel.c == 0.0;
    let columns: Vec<Column> = if is_upright {
        let columns = part.x..part.x + part.width;
        columns.map(|x| reader.column(f64::from(x) + 0.5)).collect()
    } else {
        Vec::new()
    };
    for y in part.y..part.y + part.height {
        let centre = f64::from(y) + 0.5;
        let start = (index(y - region.y) * index(region.width) + index(part.x - region.x)) * 4;
        let line = &mut canvas[start..start + index(part.width) * 4];
        if is_upright {
            let (coverage, rows) = reader.row(centre);
            for (below, column) in line.chunks_exact_mut(4).zip(&columns) {
                let strength = column.coverage * coverage * draw.opacity;
                if strength > 0.0 {
                    paint(below, color(&rows, &column.texels), strength, draw.blend);
                }
            }
        } else {
            for (below, x) in line.chunks_exact_mut(4).zip(part.x..) {
                let spot = placement.at(f64::from(x) + 0.5, centre);
                if let Some(spot) = spot.filter(|spot| spot.coverage * draw.opacity > 0.0) {
                    let columns = reader.columns(spot.texel.0, spot.radius.0);
                    let rows = reader.rows(spot.texel.1, spot.radius.1);
                    let strength = spot.coverage * draw.opacity;
                    paint(below, color(&rows, &columns), strength, draw.blend);
                }
            }
        }
    }
}

/// Lays `color` (0–255 a channel, premultiplied) times `strength` over a pixel.
fn paint(below: &mut [u8], color: [f64; 4], strength: f64, blend: Mode) {
    let color = color.map(|channel| (channel * strength + TIES_UP).floor());
    pixels::lay_over(below, color, blend);
}

/// What a canvas column reads of each row of a picture.
struct Column {
    /// The part of the pixel's width that is covered.
    coverage: f64,
    texels: Vec<(usize, f64)>,
}

/// Finds the texels of a placed picture.
struct Reader<'a> {
    placement: &'a Placement,
    frame: &'a Frame,
}

impl<'a> Reader<'a> {
    /// What the canvas column with centre `x` reads of an upright picture.
    fn column(&self, x: f64) -> Column {
        let (s, _) = self.placement.to_region.apply((x, 0.0));
        let (u, _) = self.placement.to_texel.apply((x, 0.0));
        Column {
            coverage: overlap(s, self.placement.region.0),
            texels: self.columns(u, self.placement.radius().0),
        }
    }

    /// The rows of an upright picture that the canvas row with centre `y` reads, and the part of its height that is
    /// covered.
    fn row(&self, y: f64) -> (f64, Vec<(&'a [u8], f64)>) {
        let (_, t) = self.placement.to_region.apply((0.0, y));
        let (_, v) = self.placement.to_texel.apply((0.0, y));
        let rows = self.rows(v, self.placement.radius().1);
        (overlap(t, self.placement.region.1), rows)
    }

    fn columns(&self, u: f64, radius: f64) -> Vec<(usize, f64)> {
        let [(first, _), (last, _)] = self.placement.texels;
        read(u, radius, self.placement.exact, (first, last))
    }

    fn rows(&self, v: f64, radius: f64) -> Vec<(&'a [u8], f64)> {
        let [(_, first), (_, last)] = self.placement.texels;
        let rows = read(v, radius, self.placement.exact, (first, last));
        let (plane, length) = (&self.frame.planes[0], index(self.frame.width) * 4);
        rows.into_iter()
            .map(|(line, weight)| {
                let start = plane.stride * line;
                (&plane.data[start..start + length], weight)
            })
            .collect()
    }
}

/// The mean of texels by weight, 0–255 a channel.
fn color(rows: &[(&[u8], f64)], columns: &[(usize, f64)]) -> [f64; 4] {
    let mut sum = [0.0; 4];
    let mut total = 0.0;
    for &(line, down) in rows {
        for &(column, across) in columns {
            let weight = down * across;
            let texel = &line[column * 4..column * 4 + 4];
            for (channel, texel) in sum.iter_mut().zip(texel) {
                *channel += weight * f64::from(*texel);
            }
            total += weight;
        }
    }
    sum.map(|channel| channel / total)
}

/// Texels along one axis near `centre`, with their weights under a tent of `radius`. Beyond the `first` and the `last`
/// one, those.
fn read(centre: f64, radius: f64, is_exact: bool, (first, last): (i64, i64)) -> Vec<(usize, f64)> {
    let inside = |texel: i64| usize::try_from(texel.clamp(first, last)).unwrap_or(0);
    if is_exact {
        return vec![(inside(whole(centre.floor())), 1.0)];
    }
    let from = whole((centre - radius - 0.5).ceil());
    let to = whole((centre + radius - 0.5).floor());
    (from..=to)
        .filter_map(|texel| {
            #[expect(clippy::cast_precision_loss, reason = "texel indices are small")]
            let distance = (texel as f64 + 0.5 - centre).abs();
            let weight = (1.0 - distance / radius).max(0.0);
            (weight > 0.0).then(|| (inside(texel), weight))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use shaders::catalogue::BLENDS;

    use super::*;
    use crate::reference;
    use crate::testing::layer;
    use framelane_model::composition::Rgba;
    use framelane_model::scene::{Homography, Layer, Node, Rect, Scene};

    /// A picture of coloured noise.
    fn picture(width: u32, height: u32, seed: u32, area: Rect) -> Picture {
        let pixels = (0..width * height).flat_map(|n| {
            let word = (n + 1).wrapping_mul(2_654_435_761).wrapping_add(seed * 97);
            let [r, g, b, a] = word.to_le_bytes();
            [r.min(a), g.min(a), b.min(a), a]
        });
        let frame = rgba_frame(width, height, pixels.collect());
        Picture::new(u64::from(seed), frame, area)
    }

    fn any_layer() -> impl Strategy<Value = (Layer, Picture)> {
        let numbers = (-8.0_f64..40.0, -8.0_f64..24.0, 2.0_f64..40.0, 2.0_f64..30.0);
        let angle = prop_oneof![Just(0.0_f64), Just(90.0), Just(180.0), -180.0_f64..180.0];
        let places = prop::sample::select(vec![1.0, 0.5, 0.01]);
        let texels = (1_u32..20, 1_u32..20, 0_u32..1000);
        let tilt = prop_oneof![2 => Just(0.0_f64), 1 => -0.05_f64..0.05];
        let parts = prop::sample::select(vec![0.0, 0.25, 0.3]);
        let flags = (0.0_f64..=1.0, any::<bool>(), tilt, parts);
        (numbers, angle, places, texels, flags).prop_map(
            |((x, y, width, height), angle, step, (across, down, seed), flags)| {
                let (opacity, is_clipped, tilt, cropped) = flags;
                let on = |value: f64| (value / step).round() * step;
                let (sin, cos) = if angle == 0.0 {
                    (0.0, 1.0)
                } else {
                    libm::sincos(angle.to_radians())
                };
                let area = Rect {
                    x: on(-width / 4.0),
                    y: 0.0,
                    width: on(width).max(1.0),
                    height: on(height).max(1.0),
                };
                let transform = Homography {
                    a: cos,
                    b: sin,
                    c: -sin,
                    d: cos,
                    e: on(x),
                    f: on(y),
                    g: tilt,
                    h: -tilt / 2.0,
                    i: 1.0,
                };
                let size = (on(width / 2.0).max(1.0), on(height).max(1.0));
                let part = Rect {
                    x: cropped,
                    width: 1.0 - cropped,
                    ..Rect::UNIT
                };
                let layer = Layer {
                    blend: &BLENDS[seed as usize % BLENDS.len()],
                    part,
                    area,
                    is_clipped,
                    opacity,
                    ..layer(size, transform)
                };
                (layer, picture(across, down, seed, area))
            },
        )
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(300))]

        #[test]
        fn it_draws_what_the_reference_draws(
            drawn in prop::collection::vec(any_layer(), 0..4),
            (left, top, width, height) in (0_u32..20, 0_u32..12, 1_u32..12, 1_u32..8),
            alpha in any::<u8>(),
        ) {
            let (layers, pictures): (Vec<_>, Vec<_>) = drawn.into_iter().unzip();
            let background = Rgba { r: 10, g: 200, b: 90, a: alpha };
            let scene = Scene { width: 32, height: 20, background, nodes: layers.into_iter().map(Node::Layer).collect() };
            let region = PixelRect { x: left, y: top, width, height };
            let wanted = reference::draw(&scene, &pictures, region).unwrap();
            let actual = draw(&Graph::compile(&scene, &pictures, region), &pictures).unwrap();
            prop_assert_eq!(&actual.planes[0].data, &wanted.planes[0].data);
        }
    }
}
