//! Right results that only the layout reveals. The checks name a [`Correction`] with their warning, and the composition is
//! resolved and checked again with it. A composition without such a warning is resolved once.

mod applied;
#[cfg(test)]
mod applied_tests;
mod intended;
#[cfg(test)]
mod law_tests;
mod shrinking;
#[cfg(test)]
pub(super) mod tests;
mod uncovering;
pub(crate) mod unprobed;

use std::cell::LazyCell;
use std::ops::Deref;

use framelane_composition::flex::Overflow;
use framelane_composition::{
    Composition, Element, ElementKind, Fit, Length, Limits, Rgba, Size, Warning,
};
use shaders::catalogue::MaskMode;

pub use self::applied::{AppliedCorrection, applied_corrections};
use super::checking::slips::{Inspected, Known, RENDER_BUDGET};
use super::checking::{contrast, cropping};
use super::resolving::covers;
use super::{ResolveError, Resolved, Source, TextMeasure, Timeline};
use crate::data::correction::{Correction, MAX_CANVAS_SIDE};
use crate::evaluating::stacking::Stacking;
use crate::speech::Speech;

/// One correction can reveal the need for another, as in nested boxes. What is left after this many keeps its warning.
const ROUNDS: usize = 5;
/// The largest padding of a text's background, in pixels.
const MAX_PADDING: f64 = 16384.0;

impl Correction {
    /// `None`: it changes the composition's own fields.
    fn element(self) -> Option<usize> {
        match self {
            Self::Canvas { .. } => None,
            Self::Contain(element)
            | Self::Cover(element)
            | Self::VisibleOverflow(element)
            | Self::BlackText(element)
            | Self::LuminanceMask(element)
            | Self::FontScale { element, .. }
            | Self::Padding { element, .. }
            | Self::PageSize { element, .. } => Some(element),
        }
    }

    /// Whether it could show footage that a cover hides. Most corrections need no `stacking`.
    fn may_reveal<'a>(
        self,
        timeline: &Timeline,
        stacking: &impl Deref<Target = Stacking<'a>>,
    ) -> bool {
        let elements = &timeline.composition.elements;
        match self {
            // It reframes the image.
            Self::Cover(image) => covers::is_covered(stacking, &elements[image]),
            // It shows more of the footage in the box.
            Self::VisibleOverflow(parent) => {
                // The descendants of a box follow it.
                let later = elements[parent + 1..].iter();
                let mut descendants = later.take_while(|one| one.common().parent >= Some(parent));
                descendants.any(|one| one.is_footage() && covers::is_covered(stacking, one))
            }
            // It makes the element transparent where the mask is dark.
            Self::LuminanceMask(masked) => covers::is_over_footage(stacking, &elements[masked]),
            // `cropping` and `uncovering` name none that would, and a colour moves nothing.
            Self::Canvas { .. }
            | Self::Contain(_)
            | Self::BlackText(_)
            | Self::FontScale { .. }
            | Self::Padding { .. }
            | Self::PageSize { .. } => false,
        }
    }

    /// `None`: it does not suit the composition, which a worker's plan could claim.
    pub(crate) fn apply(self, composition: &mut Composition) -> Option<()> {
        let elements = &mut composition.elements;
        match self {
            Self::Canvas { width, height } => {
                let is_possible = [width, height]
                    .iter()
                    .all(|side| (1..=MAX_CANVAS_SIDE).contains(side));
                (is_possible && composition.canvas_origin.is_default()).then_some(())?;
                (composition.width, composition.height) = (width, height);
            }
            Self::Contain(index) => match &mut elements.get_mut(index)?.kind {
                ElementKind::Video(video) => video.fit = Fit::Contain,
                _ => return None,
            },
            Self::Cover(index) => match &mut elements.get_mut(index)?.kind {
                ElementKind::Image(image) => image.fit = Fit::Cover,
                _ => return None,
            },
            Self::VisibleOverflow(index) => match &mut elements.get_mut(index)?.kind {
                ElementKind::Scene(scene) => scene.flex.as_mut()?.overflow = Overflow::Visible,
                _ => return None,
            },
            Self::BlackText(index) => match &mut elements.get_mut(index)?.kind {
                ElementKind::Text(text) => text.style.text_color = Rgba::BLACK,
                _ => return None,
            },
            Self::LuminanceMask(index) => {
                elements.get_mut(index)?.visual_mut()?.mask_mode = MaskMode::Luminance;
            }
            Self::FontScale { element, scale } => match &mut elements.get_mut(element)?.kind {
                ElementKind::Text(text) if scale > 0.0 && scale <= 1.0 => {
                    shrinking::scale_font(&mut text.style, scale);
                }
                _ => return None,
            },
            Self::Padding { element, x, y } => match &mut elements.get_mut(element)?.kind {
                ElementKind::Text(text)
                    if [x, y].iter().all(|side| (0.0..=MAX_PADDING).contains(side)) =>
                {
                    text.style.x_padding = Length::Px(x);
                    text.style.y_padding = Length::Px(y);
                }
                _ => return None,
            },
            Self::PageSize { element, .. } => {
                elements.get(element)?;
            }
        }
        Some(())
    }
}

fn drop_revealing(corrections: &mut Vec<Correction>, timeline: &Timeline) {
    let stacking = LazyCell::new(|| Stacking::of(timeline));
    corrections.retain(|correction| !correction.may_reveal(timeline, &stacking));
}

/// Tells whether a correction of another element, or of the canvas, may depend on an element's source.
pub(crate) fn may_depend_on(composition: &Composition) -> impl Fn(&Element) -> bool {
    let visible = || composition.elements.iter().filter(|one| one.is_visible());
    // Contrast is not judged where a stand-in of unknown extent may be. It is never low on the default background.
    let is_painted = |one: &Element| match &one.kind {
        ElementKind::Text(text) => text.style.background,
        kind => matches!(kind, ElementKind::Shape(_) | ElementKind::Scene(_)),
    };
    let may_lack_contrast = visible().any(|one| contrast::may_turn_black(composition, one))
        && (composition.background() != Rgba::BLACK
            || composition.background_gradient.is_some()
            || visible().any(is_painted));
    move |element: &Element| {
        let Some(visual) = element.visual().filter(|_| !composition.is_hosted()) else {
            return false;
        };
        let is_open = element.clip().is_some_and(|clip| clip.out_point.is_none())
            && element.common().duration.is_none();
        let is_uncertain = is_open || [visual.width, visual.height].contains(&Size::Auto);
        is_uncertain && may_lack_contrast || cropping::may_shape_canvas(composition, element)
    }
}

/// A corrected timeline, with its spans indexed.
#[derive(Debug)]
pub struct Checked {
    /// The timeline.
    pub timeline: Timeline,
    /// The warnings of [`Timeline::resolve`].
    pub warnings: Vec<Warning>,
    /// Those of [`Timeline::layout_warnings`] that remain, and those about cropped videos.
    pub layout_warnings: Vec<Warning>,
    /// The corrections that these name.
    named: Vec<Correction>,
}

/// The arguments of [`Timeline::resolve`].
#[expect(missing_debug_implementations, reason = "a text engine has none")]
pub struct Resolver<'a> {
    /// What the client asked for.
    pub composition: Composition,
    /// Its probed sources.
    pub sources: Vec<Source>,
    /// The speech of each source.
    pub speech: &'a [Speech],
    /// Lays text out.
    pub measure: &'a dyn TextMeasure,
    /// The limits of the output.
    pub limits: &'a Limits,
}

impl Resolver<'_> {
    /// Resolves, checks and corrects. `inspected` describes the source with an index.
    ///
    /// # Errors
    /// As [`Timeline::resolve`].
    pub fn resolve_checked(
        &self,
        inspected: impl Fn(usize) -> Inspected,
    ) -> Result<Checked, ResolveError> {
        let known = |timeline: &Timeline| {
            timeline.all_known(|element| {
                let source = timeline.source_of(element.index);
                source
                    .map(|(index, _)| inspected(index))
                    .unwrap_or_default()
            })
        };
        self.resolve_checked_with(known, RENDER_BUDGET)
    }

    /// The same with the arguments of [`Timeline::slips`].
    pub(crate) fn resolve_checked_with(
        &self,
        known: impl Fn(&Timeline) -> Vec<Known>,
        budget: usize,
    ) -> Result<Checked, ResolveError> {
        let check = |(timeline, warnings): Resolved| {
            let mut named = Vec::new();
            let mut layout_warnings = timeline.slips(&known(&timeline), budget, &mut named);
            layout_warnings.extend(cropping::warnings(&timeline, self.limits, &mut named));
            Checked {
                timeline,
                warnings,
                layout_warnings,
                named,
            }
        };
        let mut checked = check(self.resolve(&[], |_| {})?);
        if self.composition.is_hosted() {
            return Ok(checked);
        }
        let mut texts = shrinking::Texts::default();
        for _ in 0..ROUNDS {
            let mut added = std::mem::take(&mut checked.named);
            drop_revealing(&mut added, &checked.timeline);
            if added.is_empty() {
                // They come last, because the other corrections move the edges that texts cross.
                added = texts.corrections(self, &checked)?;
            }
            if added.is_empty() {
                break;
            }
            let corrections = [checked.timeline.corrections, added].concat();
            checked = check(self.resolve(&corrections, |_| {})?);
        }
        if shrinking::shrink_pages(self, &mut checked) {
            checked = check((checked.timeline, checked.warnings));
        }
        texts.report(&mut checked);
        Ok(checked)
    }

    /// Resolves the composition after `corrections`, and then `change`.
    fn resolve(
        &self,
        corrections: &[Correction],
        change: impl FnOnce(&mut Composition),
    ) -> Result<Resolved, ResolveError> {
        let mut composition = self.composition.clone();
        for correction in corrections {
            correction.apply(&mut composition);
        }
        change(&mut composition);
        let sources = self.sources.clone();
        let (mut timeline, warnings) =
            Timeline::resolve(composition, sources, self.speech, self.measure, self.limits)?;
        for correction in corrections {
            if let Correction::FontScale { element, scale } = *correction {
                *timeline.text_scales.entry(element).or_insert(1.0) *= scale;
            }
        }
        timeline.corrections = corrections.to_vec();
        timeline.index_spans();
        Ok((timeline, warnings))
    }
}
