//! What scenes mean, pixel by pixel: slow, obvious, and what the golden pictures are made by. It uses no
//! graphics library and shares only placement arithmetic with what draws for clients. For tests alone.

mod convert;
mod sample;

pub use convert::rgba_from_i420;

use super::change::{Mixed, canvas, covering, input_area, mixed};
use super::geometry::Placement;
use super::offscreen;
use super::pixels::{index, lay_over, premultiplied, rgba_frame, row};
use super::{Picture, PixelRect, RenderError, yuv};
use framelane_media::{Frame, PixelFormat};
use framelane_timeline::scene::{Change, Layer, Node, Scene};
use sample::Texels;

/// A layer's colour is rounded to whole codes before it is blended. A little more than a half
/// sends exact halves up, where single precision on a GPU would send them either way.
const TIES_UP: f64 = 0.502;

/// Draws `region` of the canvas, one pixel after the other: background, then layers back to front, blended
/// in gamma space. The answer is premultiplied RGBA of the region's size.
///
/// # Errors
/// [`RenderError::Picture`] when a picture is shorter than its size.
pub fn draw(scene: &Scene, pictures: &[Picture], region: PixelRect) -> Result<Frame, RenderError> {
    let short = |picture: &&Picture| !picture.is_whole();
    let all = pictures.iter();
    let mut all = all.flat_map(|picture| std::iter::once(picture).chain(&picture.earlier));
    if all.any(|picture| short(&picture)) {
        let message = "a layer has a truncated frame buffer";
        return Err(RenderError::Picture(message.to_owned()));
    }
    let mut canvas = Canvas::filled(region, premultiplied(scene.background));
    let mut pictures = pictures.iter();
    for node in &scene.nodes {
        match node {
            Node::Layer(layer) => match pictures.next() {
                Some(picture) if layer.backdrop.is_some() => {
                    _ = canvas.filter(scene, layer, picture);
                }
                Some(picture) => canvas.draw(scene, layer, picture),
                None => {}
            },
            Node::Change(change) => canvas.mix(scene, change, &mut pictures),
        }
    }
    Ok(rgba_frame(region.width, region.height, canvas.pixels))
}

/// Draws the whole canvas over black and converts it to I420 in `YuvColor::OUTPUT`.
///
/// # Errors
/// As [`draw`].
pub fn draw_i420(scene: &Scene, pictures: &[Picture]) -> Result<Frame, RenderError> {
    Ok(yuv::i420_from_rgba(&draw(scene, pictures, canvas(scene))?))
}

fn sum(colors: impl Iterator<Item = [f64; 4]>) -> [f64; 4] {
    colors.fold([0.0; 4], |sum, color| {
        std::array::from_fn(|n| (sum[n] + color[n]).min(255.0))
    })
}

/// The picture as RGBA in memory, without row padding.
fn texels(frame: &Frame) -> Texels {
    let frame = match frame.format {
        PixelFormat::Rgba => frame.clone(),
        PixelFormat::I420(color) => rgba_from_i420(frame, color),
    };
    let length = index(frame.width) * 4;
    let bytes = (0..frame.height).flat_map(|y| row(&frame.planes[0], y, length));
    Texels::new(frame.width, bytes)
}

/// What has been drawn so far, rounded to 8 bits after every layer as a GPU's target is.
struct Canvas {
    region: PixelRect,
    pixels: Vec<u8>,
}

impl Canvas {
    fn filled(region: PixelRect, color: [u8; 4]) -> Self {
        let count = index(region.width) * index(region.height);
        Self {
            region,
            pixels: color.repeat(count),
        }
    }

    /// Lays one layer over what is there.
    fn draw(&mut self, scene: &Scene, layer: &Layer, picture: &Picture) {
        let draw = super::graph::draw(scene, layer, 0, picture, canvas(scene));
        if let Some((raster, placement)) = draw.and_then(|draw| draw.filled(picture)) {
            self.lay_over(scene, layer, &placement, &texels(&raster));
        } else if let Some((stages, placement)) = offscreen::stages(layer, picture) {
            let earlier = picture.earlier.iter();
            let earlier: Vec<_> = earlier.map(|picture| texels(picture.pixels())).collect();
            let table = picture.table.as_deref();
            let texels = stages
                .iter()
                .fold(texels(picture.pixels()), |texels, stage| {
                    texels.worked_on(stage, &earlier, table)
                });
            self.lay_over(scene, layer, &placement, &texels);
        }
    }

    /// Applies the backdrop filter of a layer.
    fn filter(&mut self, scene: &Scene, layer: &Layer, picture: &Picture) -> Option<()> {
        let draw = super::graph::draw(scene, layer, 0, picture, self.region)?;
        let area = draw.bounds.cut(self.region)?;
        let mut mask = Self::filled(area, [0; 4]);
        mask.draw(scene, layer, picture);
        let pixels = (0..area.height).flat_map(|y| (0..area.width).map(move |x| (x, y)));
        let pixels: Vec<_> = pixels
            .filter_map(|(x, y)| Some((x, y, self.offset(area.x + x, area.y + y)?)))
            .collect();
        let below = Texels::new(
            area.width,
            pixels
                .iter()
                .flat_map(|(.., offset)| &self.pixels[*offset..offset + 4]),
        );
        let filtered = Texels::filtered(
            &draw.backdrop?,
            [&below, &Texels::new(area.width, mask.pixels.iter())],
            area,
        );
        for (x, y, offset) in pixels {
            let pixel = &mut self.pixels[offset..offset + 4];
            pixel.fill(0);
            lay_over(
                pixel,
                filtered
                    .pixel(x, y)
                    .map(|channel| (channel + TIES_UP).floor()),
                draw.blend,
            );
        }
        Some(())
    }

    /// Lays two layers over what is there, each drawn alone before both are mixed.
    fn mix(
        &mut self,
        scene: &Scene,
        change: &Change,
        pictures: &mut std::slice::Iter<'_, Picture>,
    ) {
        let part = covering(&change.part, canvas(scene));
        let Some(area) = part.and_then(|part| input_area(scene, change, pictures.as_slice(), part))
        else {
            // The next node's pictures follow those of both sides.
            for _ in change.from.iter().chain(&change.to) {
                pictures.next();
            }
            return;
        };
        let mixed = mixed(change, area);
        let of_all = matches!(mixed, Some(Mixed::Pixels(_)));
        let area = if of_all { canvas(scene) } else { area };
        let [from, to] = [&change.from, &change.to].map(|layer| {
            let mut alone = Self::filled(area, [0; 4]);
            // A side that is not seen has no picture.
            if let Some(layer) = layer
                && let Some(picture) = pictures.next()
            {
                alone.draw(scene, layer, picture);
            }
            Texels::new(area.width, alone.pixels.iter())
        });
        let filtered = std::cell::OnceCell::new();
        for y in 0..scene.height {
            for x in 0..scene.width {
                let Some(offset) = self.offset(x, y) else {
                    continue;
                };
                let centre = (f64::from(x) + 0.5, f64::from(y) + 0.5);
                let color = match &mixed {
                    Some(Mixed::Pixels(mixture)) => {
                        let [from, to] = [&from, &to].map(|one| one.pixel(x, y));
                        mixture.mix(from, to, centre)
                    }
                    Some(Mixed::Faces(faces)) => sum(faces.iter().filter_map(|face| {
                        let spot = face.placement.at(centre.0, centre.1)?;
                        let texels = if face.is_next { &to } else { &from };
                        let [r, g, b, a] = texels.at(&face.placement, &spot);
                        let lit = [r, g, b].map(|channel| channel * face.light);
                        let seen = [lit[0], lit[1], lit[2], a];
                        Some(seen.map(|channel| channel * spot.coverage))
                    })),
                    Some(Mixed::Filter(filter))
                        if area.meets(PixelRect {
                            x,
                            y,
                            width: 1,
                            height: 1,
                        }) =>
                    {
                        let filtered =
                            filtered.get_or_init(|| Texels::filtered(filter, [&from, &to], area));
                        filtered.pixel(x - area.x, y - area.y)
                    }
                    Some(Mixed::Filter(_)) | None => continue,
                };
                let color = color.map(|channel| (channel + TIES_UP).floor());
                let below = &mut self.pixels[offset..offset + 4];
                lay_over(below, color, change.blend.mode);
            }
        }
    }

    fn lay_over(&mut self, scene: &Scene, layer: &Layer, place: &Placement, texels: &Texels) {
        let Some(bounds) = place.bounds(scene.width, scene.height) else {
            return;
        };
        for y in bounds.y..bounds.y + bounds.height {
            for x in bounds.x..bounds.x + bounds.width {
                let Some(offset) = self.offset(x, y) else {
                    continue;
                };
                let centre = (f64::from(x) + 0.5, f64::from(y) + 0.5);
                let Some(spot) = place.at(centre.0, centre.1) else {
                    continue;
                };
                let strength = spot.coverage * layer.opacity.min(1.0);
                if strength <= 0.0 {
                    continue;
                }
                let color = texels
                    .at(place, &spot)
                    .map(|channel| (channel * strength + TIES_UP).floor());
                let below = &mut self.pixels[offset..offset + 4];
                lay_over(below, color, layer.blend.mode);
            }
        }
    }

    /// Where canvas pixel (`x`, `y`) lies in memory, if the region has it.
    fn offset(&self, x: u32, y: u32) -> Option<usize> {
        let column = x.checked_sub(self.region.x)?;
        let line = y.checked_sub(self.region.y)?;
        (column < self.region.width && line < self.region.height)
            .then(|| (index(line) * index(self.region.width) + index(column)) * 4)
    }
}
