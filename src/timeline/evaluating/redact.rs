//! The regions that an element's `redact` hides in each frame of its source.

use std::ops::Range;

use framelane_composition::time::MediaTime;
use framelane_composition::{Coordinate, Element, Redaction, Rgba};

use crate::scene::{HiddenRegion, Layer, Rect};
use crate::{MediaInfo, ResolveError, Source};

/// The side of a cell, as a share of the region's shorter side. Text as high as the region then has less than one cell per letter.
const CELL_SIDE: f64 = 1.0;
/// The smallest side of a cell, in source pixels.
const MIN_CELL_PIXELS: f64 = 8.0;
/// The steps in which a region's path during one frame is traced, besides its keyframes. An easing may overshoot between those.
const PATH_STEPS: u32 = 8;
/// Seconds before the next frame at which that path ends, so that a jump at the start of a frame does not count for the one before.
const PATH_MARGIN: f64 = 1e-6;

/// `layer`, which shows `source`, with `redactions` applied.
pub(super) fn apply(layer: Layer, redactions: &[Redaction], source: &MediaInfo) -> Layer {
    if redactions.is_empty() {
        return layer;
    }
    layer.redacted(|frame| {
        let regions = redactions
            .iter()
            .filter_map(|redaction| region(redaction, source, frame));
        regions.collect()
    })
}

/// Rejects a redaction that starts after the end of the element's probed source.
pub(crate) fn check_times(element: &Element, source: &Source) -> Result<(), ResolveError> {
    let is_still = source.info.is_still();
    let frames = source.info.video.as_ref().map(|video| &video.frames);
    let end = match frames {
        Some(frames) if !is_still => MediaTime::from_nanos(frames.end()),
        _ => MediaTime::ZERO,
    };
    let redactions = element.redactions();
    let is_late = |one: &Redaction| one.start > MediaTime::ZERO && one.start >= end;
    let Some(index) = redactions.iter().position(is_late) else {
        return Ok(());
    };
    let start = redactions[index].start;
    let message = if is_still {
        format!("the redaction starts at {start}, but the source is a still image; remove `start`")
    } else {
        format!(
            "the redaction starts at {start}, but the source's frames end at {end}; its times are those of the source"
        )
    };
    Err(ResolveError {
        code: "invalid_source".into(),
        message,
        path: format!("{}.redact[{index}].start", element.path()),
    })
}

/// What `redaction` hides in a frame of `source`.
fn region(redaction: &Redaction, source: &MediaInfo, frame: u64) -> Option<HiddenRegion> {
    let video = source.video.as_ref()?;
    let shown = shown_nanos(source, frame)?;
    let start = shown.start.max(redaction.start.floor_nanos());
    let end = redaction.end.map_or(i128::MAX, MediaTime::floor_nanos);
    let end = shown.end.min(end);
    if start >= end {
        return None;
    }
    let whole = swept_area(redaction, &(start as f64 / 1e9..end as f64 / 1e9))?;
    let area = whole.intersection(Rect::UNIT)?;
    let width = f64::from(video.width);
    let height = f64::from(video.height);
    // The part outside the source counts, because text may be as large as all of it.
    let shorter_side = (whole.width * width).min(whole.height * height);
    let cell = (shorter_side * CELL_SIDE).max(MIN_CELL_PIXELS);
    Some(HiddenRegion {
        area,
        columns: cell_count(area.width * width, cell),
        rows: cell_count(area.height * height, cell),
        style: redaction.style,
        color: redaction.color.unwrap_or(Rgba::BLACK),
    })
}

/// The source time for which a frame stands, never empty. A still stands for all times.
fn shown_nanos(source: &MediaInfo, frame: u64) -> Option<Range<i128>> {
    if source.is_still() {
        return Some(0..i128::MAX);
    }
    let frames = &source.video.as_ref()?.frames;
    // The first frame is also shown before its time.
    let start = if frame == 0 { 0 } else { frames.time(frame)? };
    let start = i128::from(start.max(0));
    let end = i128::from(frames.time(frame + 1).unwrap_or(frames.end()));
    Some(start..end.max(start + 1))
}

/// The bounds of all that a redaction covers during `seconds` of source time.
fn swept_area(redaction: &Redaction, seconds: &Range<f64>) -> Option<Rect> {
    let coordinates = redaction.coordinates();
    let mut moments = vec![seconds.start];
    for keys in coordinates.map(Coordinate::keyframes) {
        let Some(last) = keys.last() else {
            continue;
        };
        let end = (seconds.end - PATH_MARGIN).min(last.at.time.as_f64());
        let step = (end - seconds.start).max(0.0) / f64::from(PATH_STEPS);
        moments.extend((1..=PATH_STEPS).map(|index| seconds.start + f64::from(index) * step));
        let first = keys.partition_point(|key| key.at.time.as_f64() <= seconds.start);
        let times = keys[first..].iter().map(|key| key.at.time.as_f64());
        moments.extend(times.take_while(|time| *time <= end));
    }
    let areas = moments.into_iter().map(|moment| {
        let [x, y, width, height] = coordinates.map(|coordinate| coordinate.at(moment));
        Rect {
            x,
            y,
            width,
            height,
        }
    });
    areas
        .filter(|area| area.width > 0.0 && area.height > 0.0)
        .reduce(union)
}

fn union(one: Rect, other: Rect) -> Rect {
    let x = one.x.min(other.x);
    let y = one.y.min(other.y);
    Rect {
        x,
        y,
        width: (one.x + one.width).max(other.x + other.width) - x,
        height: (one.y + one.height).max(other.y + other.height) - y,
    }
}

/// How many cells of at least `cell` pixels divide `pixels`.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates"
)]
fn cell_count(pixels: f64, cell: f64) -> u32 {
    const ROUNDING_ERROR: f64 = 1e-6;
    ((pixels / cell + ROUNDING_ERROR) as u32).max(1)
}

#[cfg(test)]
mod tests;
