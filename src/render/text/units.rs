//! The geometry of words and lines in motion: which characters are drawn together, their pivots and their resting boxes.

use std::ops::Range;

use shaders::pose::UnitPose;

use super::layout::Block;
use super::presence::Presence;
use super::{Drawing, words};
use crate::PartUnit;
use framelane_timeline::scene::{Rect, TextSplit};

/// The ranges of characters that move as one. Drawing them together leaves no seams between joined letters. With
/// `by_presence`, they are all that have the same [`Presence`].
pub(super) fn runs(block: &Block, drawing: &Drawing<'_>, by_presence: bool) -> Vec<Range<usize>> {
    let are_rigid = drawing.units.iter().all(|pose| *pose == UnitPose::REST);
    let finest = drawing.splits.first().filter(|_| are_rigid);
    let spoken_words_move = words::are_apart(drawing.marks);
    let key = |index: usize| {
        let character = &block.units[index];
        let unit = finest.map_or(index, |split| split.unit_of(index));
        (
            (!by_presence).then_some(unit),
            by_presence.then(|| Presence::of(index, drawing.units, drawing.splits)),
            character.line,
            character.word.filter(|_| spoken_words_move),
        )
    };
    let mut runs: Vec<Range<usize>> = Vec::new();
    for index in 0..block.units.len() {
        match runs.last_mut() {
            Some(run) if key(run.start) == key(index) => run.end += 1,
            _ => runs.push(index..index + 1),
        }
    }
    runs
}

/// Some characters of one line, with the spaces to their right, which may be underlined.
pub(super) fn run(block: &Block, characters: &Range<usize>) -> Option<Block> {
    let by_position = |a: &usize, b: &usize| {
        block.units[*a]
            .extent
            .0
            .total_cmp(&block.units[*b].extent.0)
    };
    let mut run = block.unit(characters.clone().min_by(by_position)?)?;
    let rightmost = block.unit(characters.clone().max_by(by_position)?)?;
    let line = run.lines.first_mut()?;
    line.right = rightmost.lines.first()?.right;
    run.glyphs.clear();
    let mut is_inside = false;
    for glyph in &block.glyphs {
        is_inside = match glyph.unit {
            Some(character) => characters.contains(&character),
            None => is_inside && f64::from(glyph.y) == line.baseline,
        };
        if is_inside {
            run.glyphs.push(*glyph);
        }
    }
    Some(run)
}

/// Measures the units of `split`, in a box whose lines start at `top`. `ink` has the first character and the area of each
/// part that moves with them.
pub(super) fn measure(
    block: &Block,
    split: &TextSplit,
    line_height: f64,
    top: f64,
    ink: impl Iterator<Item = (usize, Rect)>,
) -> Vec<PartUnit> {
    let union = |a: (f64, f64), b: (f64, f64)| (a.0.min(b.0), a.1.max(b.1));
    // The units of a line share their top and bottom, so that they appear from behind one edge.
    let rows = block.lines.iter().map(|line| {
        let centre = top + line.baseline + (line.reach.1 - line.reach.0) / 2.0;
        let half = line_height / 2.0;
        (centre - half - line.growth.0, centre + half + line.growth.1)
    });
    let mut rows: Vec<_> = rows.collect();
    let mut columns = vec![(f64::INFINITY, f64::NEG_INFINITY); split.starts.len()];
    for (character, area) in ink {
        let row = &mut rows[block.units[character].line];
        *row = union(*row, (area.y, area.y + area.height));
        let column = &mut columns[split.unit_of(character)];
        *column = union(*column, (area.x, area.x + area.width));
    }
    let unit = |index: usize| {
        let end = split.starts.get(index + 1).copied();
        let end = end.unwrap_or(block.units.len());
        let characters = block.units.get(split.starts[index]..end)?;
        let first = characters.first()?;
        let mut extent = first.extent;
        let (mut ascent, mut descent) = first.reach;
        let mut row = rows[first.line];
        for character in characters {
            extent = union(extent, character.extent);
            ascent = ascent.max(character.reach.0);
            descent = descent.max(character.reach.1);
            // While its width is animated, the text may wrap inside a unit.
            row = union(row, rows[character.line]);
        }
        let (left, right) = union(extent, columns[index]);
        let to_baseline = (ascent - descent) / 2.0;
        let baseline = top + block.lines[first.line].baseline;
        Some(PartUnit {
            index,
            pivot: (extent.0.midpoint(extent.1), baseline - to_baseline),
            reach: (ascent - to_baseline, to_baseline),
            resting_box: Rect {
                x: left,
                y: row.0,
                width: right - left,
                height: row.1 - row.0,
            },
        })
    };
    (0..split.starts.len()).map_while(unit).collect()
}
