//! The inferences that find the people in a small image: two on all of it, and more on tiles if those are uncertain.

use std::ops::Range;

use shaders::cpu::simd::saturate;

use super::map::{Map, Part, Size, resized, stacked, stretched};
use super::{SIDE, Verdict};

/// The margin around the people for the second inference: a fraction of their extent, and at least one of the frame.
const MARGIN: f64 = 0.15;
const MIN_MARGIN: f64 = 0.06;
/// The largest doubt of a clear outline.
const CLEAR: f64 = 0.15;
/// The largest doubt that needs no tiles. One presenter stays below it, and people side by side exceed it.
const SETTLED: f64 = 0.2;
/// The largest doubt of tiles that are used. Beyond it, they mostly take things for people.
const PLAUSIBLE: f64 = 0.5;
/// The largest range of a channel in a row or column of a bar, such as a letterbox.
const FLAT: f32 = 0.04;
/// The aspect ratio from which an image is split into tiles, and the most that fit side by side.
const WIDE: f64 = 1.2;
const MAX_COLUMNS: usize = 5;

/// Runs the model: see [`super::Estimate::new`].
pub(super) trait Infer<E>: FnMut(Vec<f32>) -> Result<Vec<f32>, E> {}
impl<E, F: FnMut(Vec<f32>) -> Result<Vec<f32>, E>> Infer<E> for F {}

/// The people of an image.
pub(super) struct Finding {
    /// The probability of a person.
    pub(super) person: Map,
    /// The share of undecided values among those that may be people; 1 without people.
    doubt: f64,
}

impl Finding {
    /// Runs the model on the whole image, and again on the mirrored part with the people, which it then sees in more
    /// detail.
    pub(super) fn of_image<E>(colors: &[Map; 3], infer: &mut impl Infer<E>) -> Result<Self, E> {
        let size = colors[0].size;
        let whole = [0..size.0, 0..size.1];
        let first = Map::new((SIDE, SIDE), probabilities(infer(tensor(colors, &whole))?));
        let mut person = vec![0.0; size.0 * size.1];
        if let Some(part) = around_people(&first, size) {
            let second = probabilities(infer(mirrored(tensor(colors, &part)))?);
            let second = Map::new((SIDE, SIDE), mirrored(second));
            add(
                &mut person,
                size.0,
                second,
                &part,
                &vec![0.5; part[0].len()],
            );
        }
        let doubt = doubt(&first);
        add(&mut person, size.0, first, &whole, &vec![0.5; size.0]);
        Ok(Self::new(Map::new(size, person), doubt))
    }

    /// Runs the model on tiles of the image without its bars. They overlap by half, and have its full height, because
    /// the model loses a body whose head it does not see. `None`: that would repeat [`Self::of_image`], or be implausible.
    pub(super) fn of_tiles<E>(
        colors: &[Map; 3],
        infer: &mut impl Infer<E>,
    ) -> Result<Option<Self>, E> {
        let size = colors[0].size;
        let tiles = without_bars(colors).map(tiles).unwrap_or_default();
        if tiles.is_empty() || tiles == [[0..size.0, 0..size.1]] {
            return Ok(None);
        }
        let mut totals = vec![0.0; size.0];
        for [columns, _] in &tiles {
            for x in columns.clone() {
                totals[x] += weight(x, columns);
            }
        }
        let mut person = vec![0.0; size.0 * size.1];
        for tile in &tiles {
            let output = Map::new((SIDE, SIDE), probabilities(infer(tensor(colors, tile))?));
            let shares = tile[0].clone().map(|x| weight(x, &tile[0]) / totals[x]);
            add(&mut person, size.0, output, tile, &Vec::from_iter(shares));
        }
        let person = Map::new(size, person);
        let doubt = doubt(&person);
        Ok((doubt <= PLAUSIBLE).then(|| Self::new(person, doubt)))
    }

    fn new(person: Map, doubt: f64) -> Self {
        let has_people = person.values.iter().any(|value| *value > 0.5);
        Self {
            person,
            doubt: if has_people { doubt } else { 1.0 },
        }
    }

    /// Its part between these edges, at another size.
    pub(super) fn cropped(&self, edges: [(f64, f64); 2], size: Size) -> Self {
        let [person] = Map::collect(stretched(
            stacked(std::array::from_ref(&self.person)),
            edges,
            size,
        ));
        Self::new(person, self.doubt)
    }

    /// Whether it needs no tiles.
    pub(super) fn is_settled(&self) -> bool {
        self.doubt <= SETTLED
    }

    /// Whether it is clearer than `other`, and loses at most the share `max_lost` of what that is certain of.
    pub(super) fn improves(&self, other: &Self, max_lost: f64) -> bool {
        let pairs = other.person.values.iter().zip(self.person.values.iter());
        let lost = pairs.filter(|(before, now)| **before > 0.9 && **now <= 0.5);
        self.doubt < other.doubt
            && lost.count() as f64 <= max_lost * count(&other.person, |value| value > 0.9)
    }

    pub(super) fn verdict(&self) -> Verdict {
        if !self.person.values.iter().any(|value| *value > 0.5) {
            Verdict::Nobody
        } else if self.doubt > CLEAR {
            Verdict::Blurry
        } else {
            Verdict::Clear
        }
    }
}

/// The model's input for a part of the image.
fn tensor(colors: &[Map; 3], part: &Part) -> Vec<f32> {
    let edges = part
        .each_ref()
        .map(|span| (span.start as f64, span.end as f64));
    let planes: [Map; 3] = Map::collect(stretched(stacked(colors), edges, (SIDE, SIDE)));
    planes.each_ref().map(|plane| &plane.values[..]).concat()
}

/// The model's output as [`SIDE`]² values from 0 to 1.
fn probabilities(mut output: Vec<f32>) -> Vec<f32> {
    output.resize(SIDE * SIDE, 0.0);
    for value in &mut output {
        *value = saturate(*value);
    }
    output
}

fn mirrored(mut planes: Vec<f32>) -> Vec<f32> {
    planes.chunks_exact_mut(SIDE).for_each(<[f32]>::reverse);
    planes
}

fn count(map: &Map, matches: impl Fn(f32) -> bool) -> f64 {
    map.values.iter().filter(|value| matches(**value)).count() as f64
}

fn doubt(person: &Map) -> f64 {
    count(person, |value| value > 0.1 && value < 0.9) / count(person, |value| value > 0.1).max(1.0)
}

/// The bounding box of the people in the model's `output`, with its margin, in an image of `size`.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the edges are within the image"
)]
fn around_people(output: &Map, size: Size) -> Option<Part> {
    let [columns, rows] = output.bounds(0.5)?;
    let widened = |people: Range<usize>, length: usize| {
        let [start, end] = [people.start, people.end].map(|edge| edge as f64 / SIDE as f64);
        let margin = (MARGIN * (end - start)).max(MIN_MARGIN);
        let edge = |fraction: f64| fraction.clamp(0.0, 1.0) * length as f64;
        edge(start - margin).floor() as usize..edge(end + margin).ceil() as usize
    };
    Some([widened(columns, size.0), widened(rows, size.1)])
}

/// The image without the flat rows and columns at its edges. `None`: it has no others.
fn without_bars(colors: &[Map; 3]) -> Option<Part> {
    let (width, height) = colors[0].size;
    let has_detail = |start: usize, step: usize, length: usize| {
        colors.iter().any(|channel| {
            let line = channel.values[start..].iter().step_by(step).take(length);
            let (low, high) = line.fold((f32::MAX, f32::MIN), |(low, high), value| {
                (low.min(*value), high.max(*value))
            });
            high - low > FLAT
        })
    };
    let column = |x: &usize| has_detail(*x, width, height);
    let row = |y: &usize| has_detail(y * width, 1, width);
    Some([
        (0..width).find(column)?..(0..width).rfind(column)? + 1,
        (0..height).find(row)?..(0..height).rfind(row)? + 1,
    ])
}

/// Roughly square tiles of `part`, each of which starts in the middle of the previous one.
fn tiles([columns, rows]: Part) -> Vec<Part> {
    let (width, height) = (columns.len(), rows.len());
    let across = if (width as f64) < WIDE * height as f64 {
        1
    } else {
        ((width + height / 2) / height).clamp(2, MAX_COLUMNS)
    };
    let edge = |half: usize| columns.start + width * half / (2 * across);
    (0..2 * across - 1)
        .map(|half| [edge(half)..edge(half + 2), rows.clone()])
        .collect()
}

/// The weight of a tile with these `columns` at `x`. It falls towards the edges, which may cut a person.
fn weight(x: usize, columns: &Range<usize>) -> f32 {
    let depth = (x + 1 - columns.start).min(columns.end - x) as f32;
    depth * depth
}

/// Adds the model's `output` to a part of `sum`, whose rows have this `width`, with a weight for each column of the part.
fn add(sum: &mut [f32], width: usize, output: Map, [columns, rows]: &Part, weights: &[f32]) {
    let [output] = Map::collect(resized(stacked(&[output]), (columns.len(), rows.len())));
    for (y, line) in rows.clone().enumerate() {
        let totals = &mut sum[line * width..][columns.clone()];
        for ((total, value), weight) in totals.iter_mut().zip(output.row(y)).zip(weights) {
            *total += value * weight;
        }
    }
}
