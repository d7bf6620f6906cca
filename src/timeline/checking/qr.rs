//! Finds QR codes that scanners are unlikely to read.

mod content;
pub(super) mod obstruction;
#[cfg(test)]
mod tests;

use framelane_composition::generated_path::QR_MARGIN;
use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind, Fill, Rgba, Warning, WarningCode};

use super::slips::Known;
use super::visibility::evenly;
use crate::Timeline;
use crate::scene::{Decoration, Homography, Layer};

/// Frames at which a code is checked. One readable frame is enough, so that it may animate in and out.
const SAMPLES: u64 = 5;
/// Below this many output pixels, antialiasing merges neighbouring modules.
const MIN_MODULE_PIXELS: f64 = 2.0;
const RECOMMENDED_MODULE_PIXELS: f64 = 4.0;
/// The least difference in luma between the modules and their white background, 0 to 1.
const MIN_CONTRAST: f64 = 0.4;
/// Below this difference, no scanner reads the code.
const NO_CONTRAST: f64 = 0.05;

/// Why a code may not scan in a frame, with the remedy.
enum Fault {
    /// Some scanners still read it.
    Faint,
    /// It is cut, covered or too small.
    Unreadable(String),
}

/// `known` is by element index. `budget` limits the elements times frames that are searched for covers.
pub(crate) fn warnings(timeline: &Timeline, known: &[Known], mut budget: usize) -> Vec<Warning> {
    let mut warnings = Vec::new();
    let elements = timeline.composition.elements.iter();
    for element in elements.filter(|one| one.is_visible()) {
        let ElementKind::Shape(shape) = &element.kind else {
            continue;
        };
        if let Some(message) = shape.qr.as_deref().and_then(content::fault) {
            let path = format!("{}.qr", element.path());
            warnings.push(Warning::of(path, WarningCode::QrMalformed, message));
        }
        if let Some(modules) = shape.path_fit.and_then(|fit| fit.qr_modules)
            && known[element.index].bounds
            && known[element.index].time
        {
            warnings.extend(unscannable(
                timeline,
                element,
                modules.into(),
                known,
                &mut budget,
            ));
        }
    }
    warnings
}

fn unscannable(
    timeline: &Timeline,
    element: &Element,
    modules: f64,
    known: &[Known],
    budget: &mut usize,
) -> Option<Warning> {
    let samples = evenly(timeline.frames_of_element(element)?, SAMPLES).filter_map(|frame| {
        let at = timeline.time_of(frame);
        let layer = timeline.unclipped_layer(element, at)?;
        let own = fault(&layer, modules, output_scale(timeline, element, at)?);
        let unreadable = own.or_else(|| {
            let grid = obstruction::Grid::of(timeline, element, modules, at)?;
            grid.cut_off().or_else(|| {
                *budget = budget.checked_sub(known.len())?;
                grid.covered(obstruction::covers(timeline, element, known, at))
            })
        });
        let faint = is_faint(&layer).then_some(Fault::Faint);
        Some(unreadable.map(Fault::Unreadable).or(faint))
    });
    let faults: Vec<Fault> = samples.collect::<Option<_>>()?;
    let reason = match faults.get(faults.len() / 2)? {
        Fault::Faint => "its fill is too light for its white background; use a dark fill",
        Fault::Unreadable(reason) => reason,
    };
    let is_draft = timeline.composition.render_scale < 1.0;
    let (code, verb) = if is_draft || faults.iter().any(|one| matches!(one, Fault::Faint)) {
        (WarningCode::QrUnscannable, "may")
    } else {
        (WarningCode::QrUnreadable, "does")
    };
    let message = format!("the QR code {verb} not scan: {reason}");
    Some(Warning::of(element.path(), code, message))
}

/// Output pixels per pixel of the element's box, along the more compressed axis.
fn output_scale(timeline: &Timeline, element: &Element, at: MediaTime) -> Option<f64> {
    let mut scale = timeline.output_view().scale;
    for part in timeline.lineage(element) {
        let Homography { a, b, c, d, .. } = timeline.unclipped_layer(part, at)?.transform;
        scale *= libm::hypot(a, b).min(libm::hypot(c, d));
        scale *= timeline.scene_zoom(part, at).map_or(1.0, |zoom| zoom.a);
    }
    Some(scale)
}

/// What makes the code of a layer unreadable, with the remedy.
fn fault(layer: &Layer, modules: f64, scale: f64) -> Option<String> {
    let side = layer.size.0.min(layer.size.1);
    let module = side / modules;
    let decoration = layer.decoration.unwrap_or(Decoration::NONE);
    // A finder pattern needs one light module around it.
    let reach = side / 2.0 - f64::from(QR_MARGIN - 1) * module;
    if contrasts(layer).is_some_and(|(_, most)| most < NO_CONTRAST) {
        Some("its fill is as light as its white background; use a dark fill".to_owned())
    } else if decoration.mask.is_some() {
        // Even a circle cuts the corners of the smallest code.
        Some(
            "mask_shape cuts its finder patterns; put the code on a larger shape instead"
                .to_owned(),
        )
    } else if cuts_corner(&decoration, layer.size, reach) {
        Some("border_radius or border_width cuts its finder patterns; reduce it, or move it to a box with padding".to_owned())
    } else {
        (module * scale < MIN_MODULE_PIXELS).then(|| {
            format!(
                "it is {:.0} output pixels wide for {modules} modules; enlarge it to {:.0}, or shorten its text",
                side * scale,
                modules * RECOMMENDED_MODULE_PIXELS
            )
        })
    }
}

fn is_faint(layer: &Layer) -> bool {
    contrasts(layer).is_some_and(|(least, _)| least < MIN_CONTRAST)
}

/// The least and the most contrast of the fill's colours.
fn contrasts(layer: &Layer) -> Option<(f64, f64)> {
    let range = |color| (contrast(color), contrast(color));
    match &layer.graphic.as_ref()?.fill {
        Fill::Solid(color) => Some(range(*color)),
        Fill::Gradient(gradient) => {
            let ranges = gradient.stops.iter().map(|stop| range(stop.color));
            ranges.reduce(|one, other| (one.0.min(other.0), one.1.max(other.1)))
        }
    }
}

fn contrast(Rgba { r, g, b, a }: Rgba) -> f64 {
    let [red, green, blue, alpha] = [r, g, b, a].map(|level| f64::from(level) / 255.0);
    let luma = 0.2126 * red + 0.7152 * green + 0.0722 * blue;
    (1.0 - luma) * alpha
}

/// Whether the rounded box or its border hides the point that is `reach` from the centre on both axes.
fn cuts_corner(decoration: &Decoration, size: (f64, f64), reach: f64) -> bool {
    let radius = decoration.radius;
    let [x, y] = [size.0, size.1].map(|side| reach - side / 2.0 + radius);
    let depth = radius - libm::hypot(x.max(0.0), y.max(0.0)) - x.max(y).min(0.0);
    depth < decoration.border.map_or(0.0, |(width, _)| width)
}
