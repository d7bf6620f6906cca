//! The warning `low_contrast`. Each text is compared with a range that contains every colour that may be below it, so
//! uncertainty can suppress a warning, but not cause one.

mod color_range;
mod conflicts;
mod coverage;
mod display_list;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use framelane_composition::time::MediaTime;
use framelane_composition::{
    Aspect, Composition, Element, ElementKind, Rgba, Size, TextStyle, Warning, WarningCode,
};
use framelane_types::FrameIndex;
use shaders::pose::UnitPose;
use unicode_segmentation::UnicodeSegmentation as _;

use self::color_range::ColorRange;
use self::display_list::{DisplayList, Paint, Surroundings};
use super::slips::Known;
use super::visibility::text_edges;
use crate::Timeline;
use crate::data::correction::Correction;
use crate::resolving::placeholder::STAND_IN_DIGEST;
use crate::scene::{Evaluated, Homography};

/// The lowest contrast ratio without a warning.
const MIN_CONTRAST: f64 = 2.0;
/// Text of at most this opacity is faint on purpose. An alpha of 0x80 is just above a half.
const DIMMED: f64 = 0.51;
/// When a text is sampled, in sixteenths of its duration. The first quarter is left to entrances.
const SAMPLES: [u64; 6] = [4, 6, 8, 10, 13, 15];

/// A frame in which a text has low contrast.
#[derive(Clone, Copy)]
struct Finding {
    color: Rgba,
    background: ColorRange,
    ratio: f64,
    /// Whether letters in the element's own `text_color` have low contrast, as opposed to only styled words.
    is_of_text_color: bool,
    transform: Homography,
}

enum Verdict {
    Low(Finding),
    /// It is readable, or may be.
    Acceptable,
}

/// A text that no frame has shown to be acceptable yet.
struct Candidate {
    /// Its sampled frames, in order.
    frames: [u64; SAMPLES.len()],
    findings: BTreeMap<u64, Finding>,
}

impl Candidate {
    /// The first finding whose text is still in the same place in the next sample.
    fn settled(&self) -> Option<&Finding> {
        self.frames.windows(2).find_map(|pair| {
            let earlier = self.findings.get(&pair[0])?;
            let later = self.findings.get(&pair[1])?;
            (earlier.transform == later.transform).then_some(earlier)
        })
    }
}

/// The texts that may have low contrast. One frame clears all its readable texts, so the frames that other checks evaluate
/// usually suffice.
pub(crate) struct Survey<'a> {
    timeline: &'a Timeline,
    /// By element index.
    candidates: BTreeMap<usize, Candidate>,
    observed: BTreeSet<u64>,
    /// The indices of the checked texts that are white by default.
    uncolored: BTreeSet<usize>,
}

impl<'a> Survey<'a> {
    /// `known` is by element index. Unless the whole layout is known, the check is left to the render.
    pub(crate) fn new(timeline: &'a Timeline, known: &[Known]) -> Self {
        let visuals = || {
            let elements = timeline.composition.elements.iter();
            elements.filter(|element| element.is_visible() && element.visual().is_some())
        };
        let is_known = visuals()
            .map(|element| known[element.index])
            .all(|known| known.time && known.bounds);
        let uncertain: Vec<_> = visuals()
            .filter_map(|element| uncertain_frames(timeline, element))
            .collect();
        let candidates = visuals()
            .filter(|element| is_known && is_plain_text(element))
            .filter_map(|element| {
                let (first, last) = timeline.frames_of_element(element)?;
                let candidate = Candidate {
                    frames: SAMPLES.map(|part| first + (last - first + 1) * part / 16),
                    findings: BTreeMap::new(),
                };
                let is_certain = uncertain
                    .iter()
                    .all(|frames| frames.end <= first || frames.start > last);
                is_certain.then_some((element.index, candidate))
            });
        let candidates = BTreeMap::from_iter(candidates);
        let composition = &timeline.composition;
        let is_uncolored = |index: &usize| {
            let element = &composition.elements[*index];
            !composition.is_hosted()
                && may_turn_black(composition, element)
                && matches!(&element.kind, ElementKind::Text(text) if text.style.text_color != Rgba::BLACK)
        };
        Self {
            timeline,
            uncolored: candidates.keys().copied().filter(is_uncolored).collect(),
            candidates,
            observed: BTreeSet::new(),
        }
    }

    /// Judges the texts of a frame that was evaluated in the layout view.
    pub(crate) fn observe(&mut self, frame: u64, evaluated: &Evaluated) {
        if self.candidates.is_empty() || !self.observed.insert(frame) {
            return;
        }
        let at = self.timeline.time_of(frame);
        let list = DisplayList::of(self.timeline, evaluated, at);
        for (position, item) in list.items.iter().enumerate() {
            let Some(element) = item.element else {
                continue;
            };
            let Some(candidate) = self.candidates.get_mut(&element.index) else {
                continue;
            };
            let [first, .., last] = candidate.frames;
            let is_sample = candidate.frames.contains(&frame);
            // After a finding, only samples count. This bounds the work for each text.
            if !(is_sample || candidate.findings.is_empty() && (first..last).contains(&frame)) {
                continue;
            }
            match verdict(self.timeline, &list, position, at) {
                Some(Verdict::Low(finding)) => {
                    candidate.findings.insert(frame, finding);
                }
                Some(Verdict::Acceptable) => {
                    self.candidates.remove(&element.index);
                }
                None => {}
            }
        }
    }

    /// Drops a text that no frame shows.
    pub(crate) fn skip(&mut self, element: &Element) {
        self.candidates.remove(&element.index);
        self.uncolored.remove(&element.index);
    }

    /// `budget` limits the elements times frames that are evaluated. Texts beyond it are not reported.
    pub(crate) fn warnings(
        mut self,
        budget: usize,
        corrections: &mut Vec<Correction>,
    ) -> Vec<Warning> {
        let timeline = self.timeline;
        let mut frames_left = budget / super::slips::frame_cost(timeline);
        let failures = conflicts::failures(timeline, &self.uncolored, frames_left);
        self.candidates
            .retain(|index, _| !failures.contains_key(index));
        let mut warnings = Vec::from_iter(failures.into_values());
        while let Some((&index, candidate)) = self.candidates.first_key_value() {
            let mut frames = candidate.frames.into_iter();
            match frames.find(|frame| !self.observed.contains(frame)) {
                Some(frame) if frames_left > 0 => {
                    frames_left -= 1;
                    let view = timeline.layout_view();
                    self.observe(frame, &timeline.evaluate_frame(FrameIndex(frame), view));
                    continue;
                }
                Some(_) => {}
                None => {
                    let element = &timeline.composition.elements[index];
                    if let Some(finding) = candidate.settled() {
                        warnings.push(warning(element.path(), finding));
                        if finding.is_of_text_color
                            && may_turn_black(&timeline.composition, element)
                        {
                            corrections.push(Correction::BlackText(index));
                        }
                    }
                }
            }
            self.candidates.remove(&index);
        }
        warnings
    }
}

fn warning(path: &str, finding: &Finding) -> Warning {
    // Rounded down, so that it never equals the limit.
    let ratio = (finding.ratio * 10.0).floor() / 10.0;
    let message = format!(
        "text in {} has a contrast of {ratio:.1}:1 with its background ({}), and is hard to read below {MIN_CONTRAST}:1; \
         change either colour, or add an outline or a shadow",
        ColorRange::of(finding.color),
        finding.background,
    );
    Warning::of(path, WarningCode::LowContrast, message)
}

/// The frames in which an element may be anywhere, because its size or end depends on a source that is not probed.
fn uncertain_frames(timeline: &Timeline, element: &Element) -> Option<Range<u64>> {
    let (source, _) = timeline.source_of(element.index)?;
    if timeline.sources.get(source)?.digest != STAND_IN_DIGEST {
        return None;
    }
    let visual = element.visual()?;
    let (start, end) = timeline.span(element)?;
    let first = timeline.frame_from(start);
    let is_untrimmed = element.clip().is_some_and(|clip| clip.out_point.is_none());
    if is_untrimmed && element.common().duration.is_none() {
        return Some(first..u64::MAX);
    }
    [visual.width, visual.height]
        .contains(&Size::Auto)
        .then(|| first..timeline.frame_from(end))
}

/// Whether an element is a text that is white only by default, and is checked.
pub(crate) fn may_turn_black(composition: &Composition, element: &Element) -> bool {
    is_plain_text(element)
        && !element.common().stated.has("text_color")
        && composition.inherited_style(element).text_color.is_none()
}

/// Whether an element is a text whose constant colours alone make it readable.
fn is_plain_text(element: &Element) -> bool {
    let ElementKind::Text(text) = &element.kind else {
        return false;
    };
    let changes_color = text.common.animates(&[Aspect::Paint]);
    let is_visible = |color: Rgba| color.a > 0;
    let has_shadow = text
        .visual
        .shadow_color
        .map_or(text.style.shadow, is_visible);
    let has_outline =
        text.style.outline().is_some() && text.style.stroke_color.is_none_or(is_visible);
    !changes_color
        && !element.is_mask_or_masked()
        && !element.is_blank()
        && !has_shadow
        && !has_outline
        && text.style.word_animation.is_none()
}

/// A text in one frame.
struct Sample<'a> {
    style: &'a TextStyle,
    surroundings: Surroundings,
    /// What is behind its letters, with its own background.
    background: ColorRange,
}

impl<'a> Sample<'a> {
    /// `None`: the text is out of view, or in the middle of an animation.
    fn of(
        timeline: &'a Timeline,
        list: &DisplayList<'a>,
        position: usize,
        at: MediaTime,
    ) -> Option<Self> {
        let item = &list.items[position];
        let layer = item.layer;
        let element = item.element?;
        let is_settled = matches!(item.paint, Paint::Text)
            && layer.opacity >= element.visual()?.opacity
            && layer.splits.is_empty()
            && layer.units.iter().all(|pose| *pose == UnitPose::REST);
        let text = timeline.written(element, at).filter(|_| is_settled)?;
        let style = text.style;
        let mut region = text_edges(text, layer.size);
        if style.marquee.is_some() {
            // A pixel inside its box, which often has the same edges as its background.
            region = [1.0, region[1], layer.size.0 - 1.0, region[3]];
        }
        let surroundings = list.surroundings(position, region)?;
        let mut background = surroundings.background;
        if style.background {
            let filled = background.under(style.background_color.unwrap_or(Rgba::BLACK));
            background = background.mixed(filled, style.background_opacity);
        }
        Some(Self {
            style,
            surroundings,
            background,
        })
    }
}

/// `None`: there is no [`Sample`], or a transition is below it.
fn verdict<'a>(
    timeline: &'a Timeline,
    list: &DisplayList<'a>,
    position: usize,
    at: MediaTime,
) -> Option<Verdict> {
    let item = &list.items[position];
    let Sample {
        style,
        surroundings,
        background,
    } = Sample::of(timeline, list, position, at)?;
    // It is probably the other text's shadow or backdrop.
    if surroundings.is_under_text {
        return Some(Verdict::Acceptable);
    }
    let colors = letter_colors(style);
    let is_of_text_color = colors.contains(&style.text_color)
        && background.best_contrast(style.text_color) < MIN_CONTRAST;
    let worst = colors
        .into_iter()
        .filter(|color| f64::from(color.a) / 255.0 * item.layer.opacity > DIMMED)
        .map(|color| Finding {
            color,
            background,
            ratio: background.best_contrast(color),
            is_of_text_color,
            transform: item.transform,
        })
        .min_by(|a, b| a.ratio.total_cmp(&b.ratio));
    match worst {
        Some(finding) if finding.ratio < MIN_CONTRAST => Some(Verdict::Low(finding)),
        _ if surroundings.is_over_transition => None,
        _ => Some(Verdict::Acceptable),
    }
}

/// The colours in which a text has letters or digits.
fn letter_colors(style: &TextStyle) -> Vec<Rgba> {
    if style.counter.is_some() {
        return vec![style.text_color];
    }
    let text = style.caption().text;
    let mut colors = Vec::new();
    let mut add = |range: Range<usize>, color| {
        if text.get(range).is_some_and(has_letters) {
            colors.push(color);
        }
    };
    let mut end = 0;
    for (word, range) in style.words.iter().zip(style.styled_ranges()) {
        add(end..range.start, style.text_color);
        end = range.end;
        add(range, word.style.color.unwrap_or(style.text_color));
    }
    add(end..text.len(), style.text_color);
    colors
}

/// Emoji have their own colours, and symbols alone are often ornaments, such as the empty stars of a rating.
fn has_letters(text: &str) -> bool {
    // A keycap, the emoji variation selector, and the enclosed letters.
    let is_emoji = |character| {
        matches!(
            character,
            '\u{20e3}' | '\u{fe0f}' | '\u{1f100}'..='\u{1f2ff}'
        )
    };
    text.graphemes(true)
        .any(|grapheme| grapheme.contains(char::is_alphanumeric) && !grapheme.contains(is_emoji))
}
