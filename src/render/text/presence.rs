//! Which characters of an outlined text in motion are drawn together.
//!
//! The compositor can place and fade an outline and its letter separately only if the letter hides what is below it.
//! Otherwise their opacities are part of the picture, and characters that move together share one outline.

use shaders::pose::{Pivot, UnitPose};

use crate::pixels::round_to_byte;
use framelane_composition::TextStyle;
use framelane_timeline::scene::{Mark, TextSplit};

/// The character itself and its unit in each split, where they are not in place.
pub(super) type Movers = [Option<usize>; TextSplit::MAX + 1];

/// How a character shows in one frame.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Presence {
    pub(super) opacity: u8,
    pub(super) movers: Movers,
    /// Whether a slide clips it.
    pub(super) is_clipped: bool,
}

impl Presence {
    pub(super) fn of(character: usize, units: &[UnitPose], splits: &[TextSplit]) -> Self {
        let own = units.get(character).unwrap_or(&UnitPose::REST);
        let mut opacity = own.opacity;
        let mut movers = Movers::default();
        let mut is_clipped = false;
        movers[0] = moves(own).then_some(character);
        for (split, mover) in splits.iter().zip(&mut movers[1..]) {
            let unit = split.unit_of(character);
            let pose = split.poses.get(unit).unwrap_or(&UnitPose::HIDDEN);
            let slides = split.slides.get(unit).is_some_and(|by| *by != (0.0, 0.0));
            opacity *= pose.opacity;
            is_clipped |= slides;
            *mover = (slides || moves(pose)).then_some(unit);
        }
        let opacity = round_to_byte(opacity * 255.0);
        // A hidden character does not change the picture when it starts to move.
        if opacity == 0 {
            return Self::default();
        }
        Self {
            opacity,
            movers,
            is_clipped,
        }
    }

    /// That of each character, if the picture of a text depends on it.
    pub(crate) fn of_all(
        style: &TextStyle,
        units: &[UnitPose],
        splits: &[TextSplit],
        marks: &[Mark],
    ) -> Option<Vec<Self>> {
        style.outline().filter(|_| !units.is_empty())?;
        let all = (0..units.len()).map(|character| Self::of(character, units, splits));
        let all: Vec<Self> = all.collect();
        let mut colors = [Some(style.text_color), style.stroke_color]
            .into_iter()
            .chain(style.words.iter().map(|word| word.style.color))
            .chain(marks.iter().map(|mark| mark.look.fill))
            .flatten();
        let mut opacities = marks
            .iter()
            .map(|mark| round_to_byte(mark.look.opacity * 255.0))
            .chain(all.iter().map(|one| one.opacity));
        let is_solid = !style.stroke
            && colors.all(|color| color.a == u8::MAX)
            && opacities.all(|opacity| matches!(opacity, 0 | u8::MAX));
        (!is_solid).then_some(all)
    }
}

fn moves(pose: &UnitPose) -> bool {
    let geometry = UnitPose {
        opacity: 1.0,
        pivot: Pivot::Middle,
        camera: 0.0,
        ..*pose
    };
    geometry != UnitPose::REST
}
