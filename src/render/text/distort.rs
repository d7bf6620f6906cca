//! What presets do to the pixels of single characters.

use shaders::pose::{Glitch, UnitPose};

use super::Drawing;
use super::parts::Grid;
use super::raster::Bounds;
use super::soften::{self, Picture};
use super::words::Scale;
use crate::pixels::round_to_byte;

/// How wide a band of light is, how strong, and how much it leans.
const BAND: f64 = 0.09;
const STRENGTH: f64 = 0.75;
const LEAN: f64 = 0.35;

/// A character on its way.
pub(super) fn distorted(mut picture: Picture, pose: &UnitPose, scale: Scale) -> Picture {
    if pose.blur > 0.0 {
        picture = soften::blurred(&picture, pose.blur * scale.detail, scale.window);
    }
    if pose.smear > 0.0 {
        picture = soften::smeared_down(picture, pose.smear * scale.detail, scale.window);
    }
    match &pose.glitch {
        Some(glitch) => broken(&picture, glitch, scale),
        None => picture,
    }
}

/// Red and blue come apart, and slices lie beside their place.
fn broken((from, pixels): &Picture, glitch: &Glitch, scale: Scale) -> Picture {
    let whole = |length: f64| rounded(length * scale.detail);
    let split = whole(glitch.split);
    let slices = glitch.slices.map(|(top, bottom, shift)| {
        let row = |part: f64| from.top + rounded(part * f64::from(from.bottom - from.top));
        (row(top)..row(bottom), whole(shift))
    });
    let reach = split + slices.iter().map(|(_, shift)| shift.abs()).sum::<i32>();
    let to = Bounds {
        left: from.left - reach,
        right: from.right + reach,
        ..*from
    };
    let Some(to) = to.cut(scale.window) else {
        return (*from, pixels.clone());
    };
    let mut broken = Vec::with_capacity(to.width() * to.height() * 4);
    for y in to.top..to.bottom {
        let own = slices.iter().filter(|(rows, _)| rows.contains(&y));
        let shift: i32 = own.map(|(_, shift)| shift).sum();
        for x in to.left..to.right {
            let texel = |x: i32| {
                let at = from.offset(x - shift, y);
                at.map_or([0; 4], |at| [0, 1, 2, 3].map(|n| pixels[at * 4 + n]))
            };
            let (red, green, blue) = (texel(x + split), texel(x), texel(x - split));
            let alpha = red[3].max(green[3]).max(blue[3]);
            broken.extend([red[0], green[1], blue[2], alpha]);
        }
    }
    (to, broken)
}

/// A picture with the band of light that is on the text, if there is one. Its opacity stays.
pub(super) fn lit((ink, mut pixels): Picture, drawing: &Drawing<'_>, grid: Grid) -> Picture {
    let Some(middle) = drawing.light else {
        return (ink, pixels);
    };
    let size = drawing.size;
    let across = |x: i32| (f64::from(x) + 0.5 - grid.fraction.0) / grid.detail / size.0;
    let down = |y: i32| (f64::from(y) + 0.5 - grid.fraction.1) / grid.detail / size.1.max(1.0);
    let places = (ink.top..ink.bottom).flat_map(|y| (ink.left..ink.right).map(move |x| (x, y)));
    for ((x, y), pixel) in places.zip(pixels.chunks_exact_mut(4)) {
        if pixel[3] == 0 {
            continue;
        }
        let along = (across(x) + LEAN * down(y)) / (1.0 + LEAN);
        let distance = (along - middle) / BAND;
        let gain = STRENGTH * libm::exp(-distance * distance);
        let alpha = f64::from(pixel[3]);
        for channel in &mut pixel[..3] {
            let own = f64::from(*channel);
            *channel = round_to_byte(own + gain * (alpha - own));
        }
    }
    (ink, pixels)
}

#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
fn rounded(value: f64) -> i32 {
    value.round() as i32
}
