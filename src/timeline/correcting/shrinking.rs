//! Searches the font sizes at which long texts stay on the canvas. Boxes, stacks and line breaks all depend on the size,
//! so each step resolves the composition, for all texts together.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{
    CaptionsOutput, Composition, Element, ElementKind, TextFit, TextStyle, Warning, WarningCode,
};

use super::uncovering::{self, Shrunk};
use super::{Checked, Resolver, intended};
use crate::checking::text_overflow::{Excess, TOLERANCE};
use crate::data::correction::Correction;
use crate::data::layout;
use crate::evaluating::drawn::upright_bounds;
use crate::evaluating::text_units;
use crate::{ResolveError, Timeline};

/// Steps of the bisection.
const STEPS: usize = 8;
/// The distance that a shrunk text keeps from the edges that it crossed, as a share of the canvas's shorter side.
const MARGIN: f64 = 0.02;
/// Text whose size exceeds this share of the canvas's shorter side is a graphic.
const MAX_SIZE: f64 = 1.0 / 3.0;

pub(super) fn scale_font(style: &mut TextStyle, scale: f64) {
    style.font_size *= scale;
    for word in &mut style.words {
        word.style.font_size = word.style.font_size.map(|size| size * scale);
    }
}

/// A text that still crosses an edge in this style is placed there, and not too long.
fn one_letter(style: &TextStyle) -> TextStyle {
    TextStyle {
        text: Some("H".to_owned()),
        word_animation: None,
        words: Vec::new(),
        has_spans: false,
        counter: None,
        ..style.clone()
    }
}

fn style_of(element: &Element) -> Option<&TextStyle> {
    match &element.kind {
        ElementKind::Text(text) => Some(&text.style),
        _ => None,
    }
}

/// The bisection for one text or page.
struct Search {
    element: usize,
    /// At its full size.
    excess: Excess,
    margin: f64,
    /// The outermost box, if it or its content overflows. Its texts move each other, so they shrink together.
    tree: Option<usize>,
    /// Whether it shrinks until that box fits too.
    fits_box: bool,
    /// The factor of its font size that is used, and one that is too large.
    low: f64,
    high: f64,
}

impl Search {
    /// `None`: the text is not to shrink. `frames` are its first and last, or those of its page.
    fn new(
        request: &Composition,
        timeline: &Timeline,
        element: &Element,
        style: &TextStyle,
        frames: (u64, u64),
        excess: Excess,
    ) -> Option<Self> {
        let shorter = timeline.canvas().0.min(timeline.canvas().1);
        let transform = &excess.transform;
        let is_upright = transform.b.abs() + transform.c.abs() < 1e-6
            && upright_bounds(transform, [0.0, 0.0, 1.0, 1.0]).is_some();
        let is_fixed = style.text_fit == TextFit::None && element.common().stated.has("text_fit");
        let em = style.largest_font_size() * transform.d.abs();
        let shrinks = is_upright
            && !is_fixed
            && style.marquee.is_none()
            && em <= MAX_SIZE * shorter
            && !intended::has_wide_box(request, timeline, element)
            && !intended::scrolls(timeline, element, frames, excess.at, em);
        shrinks.then(|| Self {
            element: element.index,
            excess,
            margin: MARGIN * shorter,
            tree: None,
            fits_box: false,
            low: (style.min_font_size / style.font_size).min(1.0),
            high: 1.0,
        })
    }

    fn middle(&self) -> f64 {
        self.low.midpoint(self.high)
    }

    fn sides(&self, timeline: &Timeline) -> Option<[f64; 4]> {
        let element = &timeline.composition.elements[self.element];
        Some(timeline.excess(element, self.excess.at)?.sides)
    }

    fn is_within(&self, timeline: &Timeline) -> bool {
        self.sides(timeline)
            .is_some_and(|sides| sides.iter().all(|side| *side < TOLERANCE))
    }

    /// Whether it has a margin to the edges that it crossed, and crosses no other.
    fn is_clear(&self, timeline: &Timeline) -> bool {
        let is_clear = |(now, before): (f64, f64)| {
            now < if before < TOLERANCE {
                TOLERANCE
            } else {
                -self.margin
            }
        };
        let sides = self.sides(timeline);
        sides.is_some_and(|sides| sides.into_iter().zip(self.excess.sides).all(is_clear))
            && !(self.fits_box && self.is_pushed(timeline))
    }

    fn is_pushed(&self, timeline: &Timeline) -> bool {
        timeline.is_pushed_by_box(&timeline.composition.elements[self.element])
    }

    /// Halves the range, by whether the text is clear at [`Self::middle`].
    fn step(&mut self, is_clear: bool) {
        if is_clear {
            self.low = self.middle();
        } else {
            self.high = self.middle();
        }
    }

    /// The element that stands for all texts that shrink with it.
    fn unit(&self) -> usize {
        self.tree.unwrap_or(self.element)
    }
}

/// The [units](Search::unit) in which some search `is_found`.
fn units(searches: &[Search], is_found: impl Fn(&Search) -> bool) -> BTreeSet<usize> {
    let found = searches.iter().filter(|search| is_found(search));
    found.map(Search::unit).collect()
}

/// The outermost of the boxes that lay an element out.
fn outermost_box(timeline: &Timeline, element: &Element) -> Option<usize> {
    let boxes = timeline.composition.ancestors(element);
    let boxes = boxes.take_while(|parent| parent.flex().is_some());
    Some(boxes.last()?.index)
}

/// The texts with the warning `text_off_canvas`.
fn crossing(checked: &Checked) -> impl Iterator<Item = &Element> {
    let warnings = checked.layout_warnings.iter();
    let paths = BTreeSet::from_iter(
        warnings
            .filter(|warning| warning.code == WarningCode::TextOffCanvas.as_str())
            .map(|warning| warning.path.as_str()),
    );
    let elements = checked.timeline.composition.elements.iter();
    elements.filter(move |element| paths.contains(element.path()))
}

/// Why a text that was searched may still cross an edge.
#[derive(Clone, Copy)]
enum Outcome {
    TooLong {
        min_font_size: f64,
    },
    /// It keeps its size, because a smaller one would reveal footage.
    Covering,
    /// It is shrunk, but its background keeps its size.
    Padded,
}

/// The texts without pages that were searched, by element index.
#[derive(Default)]
pub(super) struct Texts {
    searched: BTreeSet<usize>,
    outcomes: BTreeMap<usize, Outcome>,
}

impl Texts {
    /// The font scales of the texts that cross an edge and were not searched before.
    pub(super) fn corrections(
        &mut self,
        resolver: &Resolver<'_>,
        checked: &Checked,
    ) -> Result<Vec<Correction>, ResolveError> {
        let timeline = &checked.timeline;
        let request = &resolver.composition;
        let crossing = BTreeSet::from_iter(crossing(checked).map(|element| element.index));
        if crossing.is_empty() {
            return Ok(Vec::new());
        }
        let elements = &timeline.composition.elements;
        let pushed = crossing
            .iter()
            .map(|index| &elements[*index])
            .filter(|text| timeline.is_pushed_by_box(text));
        let trees = BTreeSet::from_iter(pushed.filter_map(|text| outermost_box(timeline, text)));
        let search = |element: &Element| {
            // Before `text_fit` has changed it.
            let style = style_of(&request.elements[element.index])?;
            let tree = outermost_box(timeline, element).filter(|tree| trees.contains(tree));
            let is_new = (tree.is_some() || crossing.contains(&element.index))
                && element.is_visible()
                && timeline.captions_of(element.index).is_empty()
                && self.searched.insert(element.index);
            let frames = is_new.then(|| timeline.frames_of_element(element))??;
            let (excess, _) = timeline.usual_excess(element, TOLERANCE)?;
            let search = Search::new(request, timeline, element, style, frames, excess)?;
            Some(Search { tree, ..search })
        };
        let mut searches = Vec::from_iter(elements.iter().filter_map(search));
        let cut = units(&searches, |search| search.excess.pixels() >= TOLERANCE);
        searches.retain(|search| cut.contains(&search.unit()));
        let probe = |searches: &[Search], change: &dyn Fn(&Search, &mut TextStyle)| {
            let resolved = resolver.resolve(&timeline.corrections, |composition| {
                skip_cues(composition);
                for search in searches {
                    if let ElementKind::Text(text) = &mut composition.elements[search.element].kind
                    {
                        change(search, &mut text.style);
                    }
                }
            });
            resolved.map(|(timeline, _)| timeline)
        };
        if !searches.is_empty() {
            let letters = probe(&searches, &|search, style| {
                *style = one_letter(style);
                if search.tree.is_some() {
                    scale_font(style, search.low);
                }
            })?;
            let placed = units(&searches, |search| !search.is_within(&letters));
            searches.retain(|search| !placed.contains(&search.unit()));
        }
        if !searches.is_empty() {
            let smallest = probe(&searches, &|search, style| scale_font(style, search.low))?;
            for search in &mut searches {
                search.fits_box = search.tree.is_some() && !search.is_pushed(&smallest);
            }
            let cut = units(&searches, |search| !search.is_within(&smallest));
            let too_long = searches.extract_if(.., |search| cut.contains(&search.unit()));
            self.outcomes.extend(too_long.filter_map(|search| {
                let min_font_size = style_of(&request.elements[search.element])?.min_font_size;
                Some((search.element, Outcome::TooLong { min_font_size }))
            }));
        }
        if searches.is_empty() {
            return Ok(Vec::new());
        }
        for _ in 0..STEPS {
            let halved = probe(&searches, &|search, style| {
                scale_font(style, search.middle());
            })?;
            let too_large = units(&searches, |search| !search.is_clear(&halved));
            for search in &mut searches {
                search.step(!too_large.contains(&search.unit()));
            }
        }
        let texts = Vec::from_iter(searches.into_iter().map(|search| Shrunk {
            element: search.element,
            scale: search.low,
            excess: search.excess,
        }));
        let corrections = uncovering::corrections(resolver, timeline, &texts)?;
        self.outcomes
            .extend(texts.iter().map(|text| (text.element, Outcome::Covering)));
        // A padding follows the scale of its text.
        for correction in &corrections {
            match *correction {
                Correction::FontScale { element, .. } => self.outcomes.remove(&element),
                Correction::Padding { element, .. } => {
                    self.outcomes.insert(element, Outcome::Padded)
                }
                _ => None,
            };
        }
        Ok(corrections)
    }

    /// Fails the texts that cannot shrink enough, and accepts the backgrounds that were padded up to an edge.
    pub(super) fn report(&self, checked: &mut Checked) {
        let timeline = &checked.timeline;
        let elements = &timeline.composition.elements;
        let outcomes = self.outcomes.iter().map(|(index, outcome)| {
            let element = &elements[*index];
            (element.path(), (element, *outcome))
        });
        let outcomes = BTreeMap::from_iter(outcomes);
        // What covers a stand-in need not cover its source.
        let is_probed = elements.iter().all(|one| {
            !(one.is_visible() && one.is_footage()) || timeline.probed_source(one).is_some()
        });
        checked.layout_warnings.retain_mut(|warning| {
            let Some(&(element, outcome)) = outcomes
                .get(warning.path.as_str())
                .filter(|_| warning.code == WarningCode::TextOffCanvas.as_str())
            else {
                return true;
            };
            let is_cut = || uncovering::has_cut_letters(timeline, element) == Some(true);
            let message = match outcome {
                Outcome::TooLong { min_font_size } => format!(
                    "the text is too long for the canvas even at its min_font_size of {min_font_size} px; shorten it, let it \
                     wrap within the canvas, or lower min_font_size"
                ),
                Outcome::Covering if is_probed && is_cut() => "the text is too long for the canvas, and does not shrink \
                    because that would reveal footage; shorten it, or give it a size and \"text_fit\": \"shrink\""
                    .to_owned(),
                Outcome::Covering => return true,
                Outcome::Padded => return is_cut(),
            };
            *warning = Warning::of(element.path(), WarningCode::TextTooLong, message);
            true
        });
    }
}

/// Saves the layout of the captions from files and transcripts that cannot move another text.
fn skip_cues(composition: &mut Composition) {
    for index in 0..composition.elements.len() {
        let element = &composition.elements[index];
        let is_alone = !element.is_in_flow() && !composition.is_grouped(element);
        if let ElementKind::Text(text) = &mut composition.elements[index].kind
            && is_alone
            && text.style.cue_field().is_some()
        {
            text.style.captions_output = CaptionsOutput::File;
        }
    }
}

/// Shrinks each caption page that crosses an edge, down to `min_font_size`. Returns whether there was one.
pub(super) fn shrink_pages(resolver: &Resolver<'_>, checked: &mut Checked) -> bool {
    let elements = BTreeSet::from_iter(crossing(checked).map(|element| element.index));
    let timeline = &mut checked.timeline;
    let mut smallest = BTreeMap::new();
    for page in 0..timeline.captions.len() {
        let element = timeline.captions[page].element;
        if elements.contains(&element)
            && let Some(size) = shrink_page(resolver, timeline, page)
        {
            let least = smallest.entry(element).or_insert(size);
            *least = size.min(*least);
        }
    }
    if smallest.is_empty() {
        return false;
    }
    timeline.text_boundaries = text_units::boundaries(timeline, resolver.measure);
    let record = |(element, font_size)| Correction::PageSize { element, font_size };
    timeline
        .corrections
        .extend(smallest.into_iter().map(record));
    true
}

/// Returns the page's new font size. `None`: it stays as it is.
fn shrink_page(resolver: &Resolver<'_>, timeline: &mut Timeline, page: usize) -> Option<f64> {
    let caption = &timeline.captions[page];
    let element = &timeline.composition.elements[caption.element];
    let excess = timeline
        .excess_of_page(element, caption)
        .filter(|excess| excess.pixels() >= TOLERANCE)?;
    let first = timeline.frame_from(caption.span.0);
    let last = timeline.frame_from(caption.span.1).saturating_sub(1);
    let request = &resolver.composition;
    let mut search = Search::new(
        request,
        timeline,
        element,
        &caption.style,
        (first, last),
        excess,
    )?;
    let width = layout::text_width(element.visual()?, timeline.canvas_of(element).0);
    let requested = style_of(element)?.font_size;
    let full = caption.clone();
    let set = |timeline: &mut Timeline, mut style: TextStyle, scale: f64| {
        scale_font(&mut style, scale);
        let caption = &mut timeline.captions[page];
        caption.lines = resolver.measure.measure(&style, width);
        caption.style = style;
    };
    set(timeline, one_letter(&full.style), 1.0);
    if !search.is_within(timeline) {
        timeline.captions[page] = full;
        return None;
    }
    for _ in 0..STEPS {
        set(timeline, full.style.clone(), search.middle());
        search.step(search.is_clear(timeline));
    }
    set(timeline, full.style, search.low);
    let font_size = timeline.captions[page].style.font_size;
    let smallest = timeline.text_scales.entry(search.element).or_insert(1.0);
    *smallest = smallest.min(font_size / requested);
    Some(font_size)
}
