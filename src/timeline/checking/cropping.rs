//! Videos that are cropped by a canvas which the request has not chosen, and photos that do not fill their mask.

use std::cell::LazyCell;

use framelane_composition::output::Holds;
use framelane_composition::{
    Aspect, CanvasOrigin, Composition, Element, ElementKind, Fit, Length, Limits, Size, Video,
    Warning, WarningCode, scaled_size,
};

use super::slips::Known;
use crate::Timeline;
use crate::data::correction::{Correction, MAX_CANVAS_SIDE};
use crate::data::layout::{Natural, box_size, content_rect};
use crate::evaluating::footprint::{Footprint, Opacity, area, count, meet, shared};
use crate::evaluating::stacking::{Kinds, Stacking};
use crate::resolving::covers;

/// The share of a video's area that may be cropped without a warning. 4:3 loses a quarter.
const MAX_LOSS: f64 = 0.4;
/// The shortest side of a canvas and of a render, in pixels.
const MIN_SIDE: u32 = 16;

pub(crate) fn warnings(
    timeline: &Timeline,
    limits: &Limits,
    corrections: &mut Vec<Correction>,
) -> Vec<Warning> {
    let composition = &timeline.composition;
    let (origin, remedy) = match composition.canvas_origin {
        _ if composition.output_format.facts().holds == Holds::Sound => return Vec::new(),
        CanvasOrigin::Stated => return Vec::new(),
        CanvasOrigin::Default => (
            "default",
            "set format_source to its id, or set width and height",
        ),
        CanvasOrigin::Source(_) => (
            "format_source",
            "set fit to contain to show all of it, or to cover to accept that",
        ),
    };
    let stacking = LazyCell::new(|| Stacking::of(timeline));
    let mut warnings = Vec::new();
    for element in composition.elements.iter() {
        let Some(crop) = Crop::of(timeline, element) else {
            continue;
        };
        let common = element.common();
        let is_chosen = !common.stated.lacks(&["fit", "focus"]);
        if matches!(composition.canvas_origin, CanvasOrigin::Source(own) if own == element.index || is_chosen)
        {
            continue;
        }
        let mut code = WarningCode::SourceCropped;
        let mut remedy = remedy;
        if !is_chosen
            && common
                .keyframes
                .as_ref()
                .is_none_or(|keys| keys.focus.is_none())
        {
            let canvas = crop
                .canvas(timeline, limits)
                .filter(|_| may_shape_canvas(composition, element));
            // A contained video would not fill its mask.
            if canvas.is_none() && element.visual().is_some_and(|own| own.mask_shape.is_some()) {
                continue;
            }
            let place = match canvas {
                None if !composition.is_hosted() => Place::of(&stacking, element),
                _ => Place::Free,
            };
            match place {
                Place::Free => {
                    corrections.push(canvas.unwrap_or(Correction::Contain(element.index)));
                }
                Place::Backdrop => continue,
                Place::OverFootage => {}
                Place::Covered => {
                    code = WarningCode::FitRequired;
                    remedy = "it would move from under what covers it if it were contained, so set fit to cover or contain";
                }
            }
        }
        let message = format!(
            "the {origin} canvas of {}x{} crops {:.0} % of this {}x{} video; {remedy}",
            composition.width,
            composition.height,
            100.0 * crop.loss,
            crop.source.0,
            crop.source.1
        );
        warnings.push(Warning::of(element.path(), code, message));
    }
    warnings
}

/// What is around a cropped video. Only a free one is contained.
enum Place {
    Free,
    Backdrop,
    /// Its bars would show footage other than a blurred backdrop.
    OverFootage,
    /// It would move from under a cover.
    Covered,
}

impl Place {
    fn of(stacking: &Stacking<'_>, video: &Element) -> Self {
        let Some(own) = stacking.get(video) else {
            return Self::Free;
        };
        if is_backdrop(stacking, own) {
            Self::Backdrop
        } else if covers::footage_below(stacking, own).any(|lower| !is_blurred(lower.element)) {
            Self::OverFootage
        } else if covers::is_covered(stacking, video) {
            Self::Covered
        } else {
            Self::Free
        }
    }
}

fn is_blurred(element: &Element) -> bool {
    element.look().is_some_and(|look| look.blur > 0.0)
        || element
            .visual()
            .is_some_and(|visual| visual.filter_blur > 0.0)
}

/// Whether a video is only there to fill the frame behind something else for most of its time: it is blurred or a silent
/// loop, or it is behind the `format_source`, a cutout or a large inset.
fn is_backdrop(stacking: &Stacking<'_>, video: &Footprint<'_>) -> bool {
    let timeline = stacking.timeline;
    let element = video.element;
    let is_loop = element.clip().is_some_and(|clip| clip.repeats) && timeline.gain(element) == 0.0;
    let frame = area(video.reach);
    let is_subject = |upper: &Footprint<'_>| {
        let share = area(upper.reach) / frame;
        let is_source = matches!(timeline.composition.canvas_origin, CanvasOrigin::Source(own) if own == upper.element.index);
        is_source
            || upper.element.removes_background()
            || upper.opacity == Opacity::Opaque && (0.2..0.9).contains(&share)
    };
    let upper = covers::over(stacking, element, Kinds::DRAWN);
    let upper = upper.filter(|upper| meet(upper.reach, video.reach));
    let upper = upper
        .filter(|upper| is_blurred(element) || is_loop || upper.is_footage() && is_subject(upper));
    let together = upper.filter_map(|upper| shared(&upper.frames, &video.frames));
    2 * together.map(|frames| count(&frames)).sum::<u64>() > count(&video.frames)
}

/// The corrections of the opaque images whose default `fit` gives their `mask_shape` flat sides.
pub(super) fn unfilled_masks(timeline: &Timeline, known: &[Known]) -> Vec<Correction> {
    /// A shortfall below this, in pixels, comes from rounding.
    const TOLERANCE: f64 = 0.01;
    let is_unfilled = |element: &Element| {
        let Natural::Picture(width, height) = timeline.natural(element, 0.0)? else {
            return None;
        };
        let size = timeline.placement(element)?.size;
        let picture = content_rect(Fit::Contain, size, (width, height));
        let is_resized = element.common().animates(&[Aspect::Width, Aspect::Height]);
        Some(is_resized || picture.width.min(picture.height) < size.0.min(size.1) - TOLERANCE)
    };
    let elements = timeline.composition.elements.iter();
    elements
        .filter(|element| element.may_cover_mask() && known[element.index].source.is_opaque)
        .filter(|element| is_unfilled(element) == Some(true))
        .map(|element| Correction::Cover(element.index))
        .collect()
}

/// Whether the default canvas takes the shape of this element's source if it would crop that.
pub(crate) fn may_shape_canvas(composition: &Composition, element: &Element) -> bool {
    let ElementKind::Video(Video { visual, .. }) = &element.kind else {
        return false;
    };
    let full = Size::Length(Length::Percent(100.0));
    // Lengths in pixels are meant for the default canvas.
    let follows_canvas = [visual.width, visual.height] == [full; 2]
        && matches!(
            (visual.x, visual.y),
            (Length::Percent(_), Length::Percent(_))
        )
        && !element
            .common()
            .animates(&[Aspect::Position, Aspect::Width, Aspect::Height]);
    let is_frame = |other: &Element| {
        other
            .scene()
            .is_some_and(|scene| scene.is_plain && scene.flex.is_none())
    };
    let mut others = composition
        .elements
        .iter()
        .filter(|other| other.index != element.index);
    composition.canvas_origin.is_default()
        && follows_canvas
        && others.all(|other| !other.is_visible() || other.visual().is_none() || is_frame(other))
}

/// A full-frame video that loses much of its area.
struct Crop {
    source: (u32, u32),
    /// The size of the source after `crop_*`.
    size: (f64, f64),
    loss: f64,
}

impl Crop {
    fn of(timeline: &Timeline, element: &Element) -> Option<Self> {
        let ElementKind::Video(video) = &element.kind else {
            return None;
        };
        let source = timeline.probed_source(element)?.info.video.as_ref()?;
        let width = f64::from(source.width) * (1.0 - video.look.crop_left - video.look.crop_right);
        let height =
            f64::from(source.height) * (1.0 - video.look.crop_top - video.look.crop_bottom);
        let canvas = timeline.canvas();
        let size = box_size(
            &video.visual,
            timeline.canvas_of(element),
            Natural::Picture(width, height),
        );
        let fills = element.is_visible()
            && !element.is_mask()
            && video.fit == Fit::Cover
            && !video.visual.is_in_flow()
            && size.0 >= canvas.0
            && size.1 >= canvas.1;
        let ratio = (width / height) / (canvas.0 / canvas.1);
        let loss = 1.0 - ratio.min(ratio.recip());
        // A backdrop, as behind a pillarboxed copy.
        let shows_all = |other: &Element| {
            other.is_visible()
                && other.fit() == Fit::Contain
                && other.kind.source() == element.kind.source()
        };
        let is_cropped =
            fills && loss > MAX_LOSS && !timeline.composition.elements.iter().any(shows_all);
        is_cropped.then_some(Self {
            source: (source.width, source.height),
            size: (width, height),
            loss,
        })
    }

    /// The canvas of its shape. `None`: that would be too small or exceed a limit.
    fn canvas(&self, timeline: &Timeline, limits: &Limits) -> Option<Correction> {
        let scale = (f64::from(MAX_CANVAS_SIDE) / self.size.0.max(self.size.1)).min(1.0);
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "at most 1280"
        )]
        let even = |side: f64| 2 * (side * scale / 2.0).round() as u32;
        let (width, height) = (even(self.size.0), even(self.size.1));
        let rendered = scaled_size(width, height, timeline.composition.render_scale);
        let (across, down) = (u64::from(rendered.0), u64::from(rendered.1));
        let is_allowed = width.min(height).min(rendered.0).min(rendered.1) >= MIN_SIDE
            && across * down <= limits.pixels
            && limits
                .refuse_render(timeline.last + 1, across, down)
                .is_none();
        is_allowed.then_some(Correction::Canvas { width, height })
    }
}

#[cfg(test)]
mod tests;
