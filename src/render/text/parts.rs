//! A text taken apart: its plate, and the outline and the letters of each character, word or line, side by side in one
//! picture. Units that move never show their neighbours.

use std::collections::BTreeMap;

use shaders::pose::UnitPose;

use super::layers::product;
use super::layout::Block;
use super::paint::Paint;
use super::presence::Presence;
use super::raster::Bounds;
use super::rasteriser::{Rasteriser, Run};
use super::soften::Picture;
use super::words::{self, Scale};
use super::{Drawing, distort, units};
use crate::pixels::{rgba_frame, round_to_byte};
use crate::{Part, PixelRect};
use framelane_composition::{BackgroundStyle, MotionScope, TextStyle};
use framelane_timeline::scene::{Rect, WordLook};

/// Pixels of a row of parts that is not wider than one of them.
const ROW: usize = 4096;

/// Where a text's picture lies in its box.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Grid {
    /// Pixels for each unit of the box.
    pub(super) detail: f64,
    /// Where within a pixel the box's corner lies.
    pub(super) fraction: (f64, f64),
    /// Where the text's first line begins, in pixels.
    pub(super) origin: (f64, f64),
}

impl Grid {
    /// What pixels cover of the box.
    pub(super) fn area(&self, ink: Bounds) -> Rect {
        let side = |from: i32, to: i32| f64::from(to - from) / self.detail;
        Rect {
            x: (f64::from(ink.left) - self.fraction.0) / self.detail,
            y: (f64::from(ink.top) - self.fraction.1) / self.detail,
            width: side(ink.left, ink.right),
            height: side(ink.top, ink.bottom),
        }
    }
}

/// Something drawn alone: premultiplied RGBA in its bounds.
struct Drawn {
    unit: Option<usize>,
    /// Its first character, and its ink before distortion. `None`: it stays in place.
    resting: Option<(usize, Rect)>,
    pivot: (f64, f64),
    reach: (f64, f64),
    is_faded: bool,
    ink: Bounds,
    pixels: Vec<u8>,
}

impl Drawn {
    fn background((ink, pixels): Picture) -> Self {
        Self {
            unit: None,
            resting: None,
            pivot: (0.0, 0.0),
            reach: (0.0, 0.0),
            is_faded: false,
            ink,
            pixels,
        }
    }
}

/// Characters that move as one.
struct Body {
    /// The first of them, whose poses place it.
    first: usize,
    pivot: (f64, f64),
    reach: (f64, f64),
    /// What is done to its pictures.
    look: WordLook,
    runs: Vec<Run>,
}

/// The bodies of a text whose lines start at `top`. With `is_faded`, their runs have the opacities of their characters.
fn bodies(
    block: &Block,
    drawing: &Drawing<'_>,
    paint: impl Fn(&Block) -> Paint,
    top: f64,
    is_faded: bool,
) -> Vec<Body> {
    let mut bodies: Vec<Body> = Vec::new();
    let mut by_movers = BTreeMap::new();
    for characters in units::runs(block, drawing, is_faded) {
        let first = characters.start;
        let presence = is_faded.then(|| Presence::of(first, drawing.units, drawing.splits));
        if presence.is_some_and(|presence| presence.opacity == 0) {
            continue;
        }
        let unit = if drawing.splits.is_empty() && !is_faded {
            block.unit(first)
        } else {
            units::run(block, &characters)
        };
        let Some((reach, unit)) = unit.and_then(|unit| Some((unit.lines.first()?.reach, unit)))
        else {
            continue;
        };
        let pivot = unit.middle();
        let half = (reach.0 + reach.1) / 2.0;
        let (unit, mut look) = block.unit_of_word(unit, drawing.marks);
        if look.opacity <= 0.0 {
            continue;
        }
        let paint = Paint {
            plates: Vec::new(),
            ..paint(&unit)
        };
        let mut run = Run {
            glyphs: unit.glyphs,
            paint: paint.sized(look.scale),
            opacity: u8::MAX,
        };
        let mut index = bodies.len();
        if let Some(presence) = presence {
            run.opacity = product(presence.opacity, round_to_byte(look.opacity * 255.0));
            look.opacity = 1.0;
            let smeared_word = block.units[first].word.filter(|_| look.smear > 0.0);
            index = *by_movers
                .entry((presence.movers, smeared_word))
                .or_insert(index);
        }
        match bodies.get_mut(index) {
            Some(body) => body.runs.push(run),
            None => bodies.push(Body {
                first,
                pivot: (pivot.0, pivot.1 + top),
                reach: (half, half - reach.1),
                look,
                runs: vec![run],
            }),
        }
    }
    bodies
}

/// Draws the parts of `block`, bottom first, with marked words where they are. `ink` draws letters, `paint` is how.
/// `None`: there is no ink.
pub(super) fn draw(
    block: &Block,
    style: &TextStyle,
    drawing: &Drawing<'_>,
    paint: impl Fn(&Block) -> Paint,
    ink: &mut Rasteriser<'_>,
    (grid, scale): (Grid, Scale),
) -> Option<(framelane_media::Frame, Vec<Part>)> {
    let marks = drawing.marks;
    let mut drawn = Vec::new();
    let mut plates = Paint {
        plates: paint(block).plates,
        ..Paint::NOTHING
    };
    let lines_move = drawing
        .splits
        .iter()
        .any(|split| split.scope == MotionScope::Line);
    let has_line_plates = style.background && style.background_style != BackgroundStyle::Block;
    if lines_move && has_line_plates && !block.lines.is_empty() {
        let (slabs, color) = plates.plates.remove(0);
        let mut first = 0;
        for line in block.units.chunk_by(|a, b| a.line == b.line) {
            let plate = Paint {
                plates: vec![(vec![slabs[line[0].line]], color)],
                ..Paint::NOTHING
            };
            drawn.extend(ink.draw(&[], plate).map(|picture| Drawn {
                resting: Some((first, grid.area(picture.0))),
                ..Drawn::background(distort::lit(picture, drawing, grid))
            }));
            first += line.len();
        }
    }
    let plates = ink.draw(&[], plates);
    let lights = marks
        .iter()
        .map(|mark| words::light(block, mark, ink, scale));
    let behind: Vec<Option<Picture>> = std::iter::once(plates).chain(lights).collect();
    for picture in behind.into_iter().flatten() {
        drawn.push(Drawn::background(distort::lit(picture, drawing, grid)));
    }
    let top = (grid.origin.1 - grid.fraction.1) / grid.detail;
    let presences = Presence::of_all(style, drawing.units, drawing.splits, marks);
    let is_faded = presences.is_some();
    let visible = bodies(block, drawing, &paint, top, is_faded);
    let is_one_body = is_faded && visible.len() == 1;
    let mut letters = Vec::new();
    for body in visible {
        let first = body.first;
        let layers = ink.layers(body.runs);
        let pictures = if is_one_body {
            [layers.whole(), None]
        } else {
            layers.apart()
        };
        let splits = drawing.splits.iter();
        let outer = splits.filter_map(|split| split.poses.get(split.unit_of(first)));
        let poses = drawing.units.get(first).into_iter().chain(outer);
        let pose = poses.copied().reduce(UnitPose::and);
        let [lower, upper] = pictures.map(|picture| {
            let picture = words::seen(picture?, &body.look, scale);
            let resting = Some((first, grid.area(picture.0)));
            let picture = match &pose {
                Some(pose) => distort::distorted(picture, pose, scale),
                None => picture,
            };
            let (ink, pixels) = distort::lit(picture, drawing, grid);
            Some(Drawn {
                unit: Some(first),
                resting,
                pivot: body.pivot,
                reach: body.reach,
                is_faded,
                ink,
                pixels,
            })
        });
        drawn.extend(lower);
        letters.extend(upper);
    }
    drawn.append(&mut letters);
    // Faded parts span several units and lack the hidden ones, but a slide's clip must not change.
    let mut faded_ink = Vec::new();
    if presences
        .iter()
        .flatten()
        .any(|presence| presence.is_clipped)
    {
        for body in bodies(block, drawing, &paint, top, false) {
            let bounds = ink.layers(body.runs).ink();
            faded_ink.extend(bounds.map(|bounds| (body.first, grid.area(bounds))));
        }
    }
    let (frame, mut parts) = (!drawn.is_empty()).then(|| side_by_side(&drawn, grid))?;
    let line_height = style.font_size * style.leading;
    for (level, split) in drawing.splits.iter().enumerate() {
        // A line's background does not move with the line's first word.
        let member = |one: &Drawn| {
            one.resting
                .filter(|_| one.unit.is_some() || split.scope == MotionScope::Line)
        };
        let members = drawn.iter().filter(|one| !one.is_faded).filter_map(member);
        let members = members.chain(faded_ink.iter().copied());
        let measured = units::measure(block, split, line_height, top, members);
        for (part, one) in parts.iter_mut().zip(&drawn) {
            let unit = member(one).and_then(|(first, _)| measured.get(split.unit_of(first)));
            part.split_units[level] = unit.copied();
        }
    }
    Some((frame, parts))
}

/// Puts parts into rows, each with a transparent pixel round it.
fn side_by_side(drawn: &[Drawn], grid: Grid) -> (framelane_media::Frame, Vec<Part>) {
    let widest = drawn.iter().map(|one| one.ink.width() + 2).max();
    let width = widest
        .unwrap_or(1)
        .max(ROW.min(drawn.iter().map(|one| one.ink.width() + 2).sum()));
    let (mut x, mut y, mut row) = (0, 0, 0);
    let mut places = Vec::with_capacity(drawn.len());
    for one in drawn {
        if x + one.ink.width() + 2 > width {
            (x, y, row) = (0, y + row, 0);
        }
        places.push((x, y));
        x += one.ink.width() + 2;
        row = row.max(one.ink.height() + 2);
    }
    let height = y + row;
    let mut pixels = vec![0; width * height * 4];
    let side = |length: usize| u32::try_from(length).unwrap_or(u32::MAX);
    let mut parts = Vec::with_capacity(drawn.len());
    for (one, (x, y)) in drawn.iter().zip(places) {
        let length = one.ink.width() * 4;
        for (n, line) in one.pixels.chunks_exact(length).enumerate() {
            let start = ((y + 1 + n) * width + x + 1) * 4;
            pixels[start..start + length].copy_from_slice(line);
        }
        parts.push(Part {
            unit: one.unit,
            texels: PixelRect {
                x: side(x),
                y: side(y),
                width: side(one.ink.width() + 2),
                height: side(one.ink.height() + 2),
            },
            area: grid.area(one.ink.framed()),
            pivot: one.pivot,
            reach: one.reach,
            is_faded: one.is_faded,
            split_units: Default::default(),
        });
    }
    (rgba_frame(side(width), side(height), pixels), parts)
}
