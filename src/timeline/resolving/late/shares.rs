//! Source times that are percentages.

use framelane_composition::late::{Point, SourceShare};
use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, ElementKind};

use crate::data::span;
use crate::{ResolveError, Source, Timeline};

const MICROSECONDS: f64 = 1e6;

/// Gives the stand-in the seconds of each share, and returns them.
pub(super) fn apply(
    shares: &[SourceShare],
    stand_in: &mut Composition,
    sources: &[Source],
) -> Result<Vec<Option<f64>>, ResolveError> {
    if shares.is_empty() {
        return Ok(Vec::new());
    }
    let timeline = Timeline::with_checked_sources(stand_in.clone(), sources.to_vec())?;
    let mut points = Vec::new();
    for share in shares {
        let probed = &timeline.composition.elements[share.element];
        let length = span::source_end(probed, &timeline).filter(|_| probed.is_visible());
        let seconds = length
            .map(|length| (length.as_f64() * share.fraction * MICROSECONDS).round() / MICROSECONDS);
        points.push(seconds);
        let time = seconds.map(MediaTime::from_f64);
        let element = &mut stand_in.elements[share.element];
        if let (Point::Freeze, ElementKind::Video(video)) = (share.point, &mut element.kind) {
            video.freeze_at = time;
        } else if let Some(clip) = element.clip_mut() {
            if share.point == Point::In {
                clip.in_point = time.unwrap_or(MediaTime::ZERO);
            } else {
                clip.out_point = time;
            }
            if let Some(end) = clip.out_point.filter(|end| *end <= clip.in_point) {
                return Err(ResolveError {
                    code: "invalid_source".to_owned(),
                    message: format!(
                        "in this source, out_point is {end}, which is not after in_point ({})",
                        clip.in_point
                    ),
                    path: share.path.clone(),
                });
            }
        }
    }
    Ok(points)
}
