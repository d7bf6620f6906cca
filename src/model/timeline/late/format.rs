//! The size and frame rate of `format_source`.

use crate::composition::Composition;
use crate::composition::late::Format;
use crate::composition::time::FrameRate;
use crate::output::Container;
use crate::timeline::Source;

const STANDARD_RATES: [(u32, u32); 9] = [
    (24_000, 1001),
    (24, 1),
    (25, 1),
    (30_000, 1001),
    (30, 1),
    (48, 1),
    (50, 1),
    (60_000, 1001),
    (60, 1),
];
/// The relative difference up to which a measured rate counts as a standard one.
const TOLERANCE: f64 = 0.02;
const STILL_RATE: f64 = 30.0;
const MAX_RATE: f64 = 60.0;
const MAX_GIF_RATE: f64 = 50.0;

/// `None`: the element's source has no video, which the timeline reports.
pub(super) fn of(composition: &Composition, element: usize, sources: &[Source]) -> Option<Format> {
    let (url, kind) = composition.elements[element].kind.source()?;
    let index = composition
        .source_urls()
        .iter()
        .position(|used| used.is_of(url, kind))?;
    let info = &sources.get(index)?.info;
    let video = info.video.as_ref()?;
    // A screen recording has few frames while nothing moves, so its average would drop most of the others.
    let rate = video
        .frames
        .nominal_rate()
        .or_else(|| video.frames.average_rate())
        .filter(|_| info.moves());
    let limit = match composition.output_format {
        Container::Gif => MAX_GIF_RATE,
        _ => MAX_RATE,
    };
    Some(Format {
        width: video.width,
        height: video.height,
        frame_rate: nearest_rate(rate.unwrap_or(STILL_RATE).clamp(1.0, limit))?,
    })
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the rate is from 1 to 60"
)]
fn nearest_rate(measured: f64) -> Option<FrameRate> {
    let error = |&(frames, seconds): &(u32, u32)| {
        (measured * f64::from(seconds) / f64::from(frames) - 1.0).abs()
    };
    let (frames, seconds) = STANDARD_RATES
        .into_iter()
        .filter(|rate| error(rate) <= TOLERANCE)
        .min_by(|one, other| error(one).total_cmp(&error(other)))
        .unwrap_or((measured.round() as u32, 1));
    FrameRate::new(frames, seconds)
}
