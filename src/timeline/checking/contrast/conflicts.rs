//! The failure `text_unreadable`: a text without a stated colour rests both on a dark and on a light background.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::time::MediaTime;
use framelane_composition::{
    Aspect, Element, ElementKind, Fill, Gradient, Rgba, Warning, WarningCode,
};
use framelane_types::FrameIndex;

use super::color_range::ColorRange;
use super::display_list::DisplayList;
use super::{DIMMED, MIN_CONTRAST, Sample, letter_colors};
use crate::Timeline;
use crate::evaluating::stacking::{EVERYWHERE, Kinds, Stacking};
use crate::scene::Homography;

/// The default colour of a text.
const WHITE: Rgba = Rgba {
    r: u8::MAX,
    g: u8::MAX,
    b: u8::MAX,
    a: u8::MAX,
};
/// Seconds for which a text has to be unreadable. A shorter time is a flash, or a part of an entrance.
const MIN_SECONDS: f64 = 0.5;

fn hides(background: ColorRange, color: Rgba) -> bool {
    background.best_contrast(color) < MIN_CONTRAST
}

/// Consecutive samples in which neither a text nor its background changes.
#[derive(Clone, Copy)]
struct Rest {
    first: u64,
    last: u64,
    background: ColorRange,
    transform: Homography,
}

/// What the samples of one text have shown.
#[derive(Default)]
struct History {
    current: Option<Rest>,
    /// The first rest in which black would be unreadable.
    dark: Option<Rest>,
    /// The first in which white is, with the end of the last.
    light: Option<Rest>,
}

impl History {
    /// `sample` is a rest of one frame. Consecutive samples are `step` frames apart.
    fn add(&mut self, timeline: &Timeline, mut sample: Rest, step: u64) {
        if let Some(rest) = self.current
            && rest.last + step == sample.last
            && rest.background == sample.background
            && rest.transform == sample.transform
        {
            sample.first = rest.first;
        }
        self.current = Some(sample);
        if timeline.time_of(sample.last + 1 - sample.first).as_f64() < MIN_SECONDS {
            return;
        }
        if hides(sample.background, Rgba::BLACK) {
            self.dark.get_or_insert(sample);
        } else if hides(sample.background, WHITE) {
            self.light.get_or_insert(sample).last = sample.last;
        }
    }
}

/// The failures of `texts`, which are white by default, by element index. At most `max_frames` are evaluated.
pub(super) fn failures(
    timeline: &Timeline,
    texts: &BTreeSet<usize>,
    max_frames: usize,
) -> BTreeMap<usize, Warning> {
    let elements = &timeline.composition.elements;
    let rate = timeline.composition.frame_rate;
    // Three samples span `MIN_SECONDS`. All texts share them.
    let step = MediaTime::new(1, 4).frame_at(rate).max(1);
    let mut histories = BTreeMap::new();
    let mut samples = BTreeSet::new();
    let over_light = at_risk(timeline, texts, WHITE);
    for index in at_risk(timeline, &over_light, Rgba::BLACK) {
        histories.insert(index, History::default());
        if let Some((first, last)) = timeline.frames_of_element(&elements[index]) {
            samples.insert((first.div_ceil(step), last / step));
        }
    }
    let mut next = 0;
    let samples = samples.into_iter().flat_map(|(first, last)| {
        let unseen = first.max(next)..=last;
        next = next.max(last + 1);
        unseen
    });
    for frame in samples.map(|number| number * step).take(max_frames) {
        let at = timeline.time_of(frame);
        let evaluated = timeline.evaluate_frame(FrameIndex(frame), timeline.layout_view());
        let list = DisplayList::of(timeline, &evaluated, at);
        for (position, item) in list.items.iter().enumerate() {
            if let Some(history) = item.element.and_then(|text| histories.get_mut(&text.index))
                && item.layer.opacity > DIMMED
                && let Some(sample) = Sample::of(timeline, &list, position, at)
                && !sample.surroundings.is_overlaid
                && letter_colors(sample.style).contains(&WHITE)
            {
                let sample = Rest {
                    first: frame,
                    last: frame,
                    background: sample.background,
                    transform: item.transform,
                };
                history.add(timeline, sample, step);
            }
        }
    }
    let failure = |(index, history): (usize, History)| {
        let (dark, light) = history.dark.zip(history.light)?;
        let seconds = |frame| timeline.time_of(frame).as_f64();
        let message = format!(
            "the text has no text_color, and is on {} at {:.1} s and on {} at {:.1} s, so neither white nor black is readable \
             throughout; split the text, set text_color, or add an outline, a shadow or a background",
            dark.background,
            seconds(dark.first),
            light.background,
            seconds(light.first),
        );
        let warning = Warning::of(elements[index].path(), WarningCode::TextUnreadable, message);
        // It stays white, so only the light part is wrong. That may reach almost to the neighbouring samples.
        let from = seconds((light.first + 1).saturating_sub(step));
        Some((index, warning.between(from, seconds(light.last + step))))
    };
    histories.into_iter().filter_map(failure).collect()
}

/// Those of `texts` whose background may hide letters in `color` at some time. The others need no frames.
fn at_risk(timeline: &Timeline, texts: &BTreeSet<usize>, color: Rgba) -> BTreeSet<usize> {
    let composition = &timeline.composition;
    let is_alike = |paint: Rgba| paint.a > 0 && hides(ColorRange::of(paint), color);
    let has_alike_stop =
        |gradient: &Gradient| gradient.stops.iter().any(|stop| is_alike(stop.color));
    let may_hide = |element: &Element| {
        let is_painted_alike = match &element.kind {
            ElementKind::Shape(shape) => match &shape.fill {
                Fill::Solid(fill) => is_alike(*fill),
                Fill::Gradient(gradient) => has_alike_stop(gradient),
            },
            ElementKind::Scene(scene) => is_alike(scene.background_color),
            _ => return false,
        };
        is_painted_alike || element.common().animates(&[Aspect::Paint])
    };
    if is_alike(composition.background())
        || composition
            .background_gradient
            .as_ref()
            .is_some_and(has_alike_stop)
    {
        return texts.clone();
    }
    if texts.is_empty() || !composition.elements.iter().any(may_hide) {
        return BTreeSet::new();
    }
    let stacking = Stacking::of(timeline);
    let is_at_risk = |index: &usize| {
        stacking.at(*index).is_some_and(|text| {
            let edges = if text.travels { EVERYWHERE } else { text.ink };
            let mut below = stacking.near(Kinds::COVER, edges, &text.frames, 0..text.rank());
            below.any(|paint| may_hide(paint.element))
        })
    };
    texts.iter().copied().filter(is_at_risk).collect()
}
