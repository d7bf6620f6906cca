//! Keeps a text that shrinks from revealing footage. Its own background is padded to its previous size. If a cover still
//! recedes, or covered footage moves, the text keeps its size.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{BackgroundStyle, Element, TextStyle};

use super::Resolver;
use crate::checking::text_overflow::{Excess, TOLERANCE};
use crate::checking::visibility::text_edges;
use crate::data::correction::Correction;
use crate::data::layout;
use crate::evaluating::footprint;
use crate::evaluating::footprint::{Footprint, encloses, footprints};
use crate::evaluating::stacking::Stacking;
use crate::evaluating::written::Written;
use crate::resolving::covers;
use crate::{ResolveError, Timeline};

/// A text that fits at a smaller size.
pub(super) struct Shrunk {
    pub(super) element: usize,
    pub(super) scale: f64,
    /// At its full size.
    pub(super) excess: Excess,
}

/// The corrections that shrink those of `texts` that can without revealing footage.
pub(super) fn corrections(
    resolver: &Resolver<'_>,
    timeline: &Timeline,
    texts: &[Shrunk],
) -> Result<Vec<Correction>, ResolveError> {
    let mut added = Vec::from_iter(texts.iter().map(|text| Correction::FontScale {
        element: text.element,
        scale: text.scale,
    }));
    let elements = &timeline.composition.elements;
    if !elements.iter().any(Element::is_footage) {
        return Ok(added);
    }
    let resolve = |added: &[Correction]| {
        let corrections = [&timeline.corrections[..], added].concat();
        let resolved = resolver.resolve(&corrections, |_| {});
        resolved.map(|(timeline, _)| timeline)
    };
    let shrunk = resolve(&added)?;
    let before = Stacking::of(timeline);
    let mut revealing = displaced(&before, &shrunk);
    let labels = texts
        .iter()
        .filter(|text| revealing.contains(&text.element));
    added.extend(labels.filter_map(|text| padding(&shrunk, text)));
    if added.len() > texts.len() {
        revealing = displaced(&before, &resolve(&added)?);
    }
    let layout_of = |index: usize| Layout::of(timeline, &elements[index]);
    let spoilt = BTreeSet::from_iter(revealing.into_iter().map(layout_of));
    let changed = BTreeSet::from_iter(texts.iter().map(|text| layout_of(text.element)));
    // Any text may have moved an element that is laid out with none, such as one that follows a target.
    let is_explained = spoilt.is_subset(&changed);
    added.retain(|correction| {
        let layout = correction.element().map(layout_of);
        is_explained && layout.is_some_and(|layout| !spoilt.contains(&layout))
    });
    Ok(added)
}

/// The elements whose places depend on each other's sizes.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Layout {
    Groups,
    /// The element with this index, and what it contains.
    Tree(usize),
}

impl Layout {
    fn of(timeline: &Timeline, element: &Element) -> Self {
        let lineage = || timeline.lineage(element);
        if lineage().any(|part| timeline.composition.is_grouped(part)) {
            return Self::Groups;
        }
        let outermost_box = lineage().filter(|part| part.flex().is_some()).last();
        Self::Tree(outermost_box.unwrap_or(element).index)
    }
}

/// The indices of the covers that have receded from their footage, and of the covered footage that has moved.
fn displaced(before: &Stacking<'_>, after: &Timeline) -> BTreeSet<usize> {
    let inks = footprints(after).into_iter();
    let inks = BTreeMap::from_iter(inks.map(|one| (one.element.index, one.ink)));
    let is_displaced = |previous: &&Footprint<'_>| {
        let element = previous.element;
        // The children of a transparent box count singly.
        let Some(ink) = inks
            .get(&element.index)
            .filter(|_| footprint::paints(element))
        else {
            return false;
        };
        let has_receded = !encloses(*ink, previous.ink);
        let has_changed = has_receded || !encloses(previous.ink, *ink);
        has_receded && covers::is_over_footage(before, element)
            || has_changed && element.is_footage() && covers::is_covered(before, element)
    };
    let displaced = before.all().iter().filter(is_displaced);
    displaced.map(|one| one.element.index).collect()
}

/// The padding with which the background of a text covers all that it did before the text was `shrunk`.
fn padding(shrunk: &Timeline, text: &Shrunk) -> Option<Correction> {
    let element = &shrunk.composition.elements[text.element];
    let at = text.excess.at;
    let Written { style, lines, .. } = shrunk.written(element, at)?;
    // The backgrounds of several lines follow their lengths, which have changed.
    let is_rectangle = style.background_style == BackgroundStyle::Block
        || lines.height < 1.5 * style.leading * style.font_size;
    let now = shrunk.excess(element, at).filter(|_| is_rectangle)?;
    let receded = |side: usize| (text.excess.sides[side].min(0.0) - now.sides[side]).max(0.0);
    let (x, y) = style.padding(shrunk.unclipped_layer(element, at)?.size);
    Some(Correction::Padding {
        element: text.element,
        x: (x + receded(0).max(receded(2)) / now.transform.a.abs()).ceil(),
        y: (y + receded(1).max(receded(3)) / now.transform.d.abs()).ceil(),
    })
}

/// Whether the letters of a text cross an edge where it usually is, as opposed to only its background.
pub(super) fn has_cut_letters(timeline: &Timeline, element: &Element) -> Option<bool> {
    let (Excess { at, transform, .. }, _) = timeline.usual_excess(element, TOLERANCE)?;
    let written = timeline.written(element, at)?;
    let style = &TextStyle {
        background: false,
        ..written.style.clone()
    };
    let size = timeline.unclipped_layer(element, at)?.size;
    let letters = text_edges(Written { style, ..written }, size);
    let (width, height) = timeline.viewport(element, at).size;
    let [left, top, right, bottom] = layout::finite_bounds(&transform, letters)?;
    let sides = [-left, -top, right - width, bottom - height];
    Some(sides.iter().any(|side| *side >= TOLERANCE))
}
