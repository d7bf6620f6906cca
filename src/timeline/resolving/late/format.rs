//! The size and frame rate of `format_source`.

use framelane_composition::late::Format;
use framelane_composition::output::{Container, Holds};
use framelane_composition::time::{FrameRate, MediaTime};
use framelane_composition::{
    Composition, Element, ElementKind, LateRequest, RelativeDuration, Warning, WarningCode,
};

use crate::{MediaInfo, Source, Timeline};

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
/// A variable rate takes the lowest of these that it exceeds by at most [`VARIABLE_TOLERANCE`].
const VARIABLE_RATES: [f64; 3] = [25.0, 30.0, 50.0];
const VARIABLE_TOLERANCE: f64 = 0.07;
/// A rate under the first is multiplied up to the second, if the composition changes between its frames.
const LOW_RATE: f64 = 10.0;
const SMOOTH_RATE: f64 = 24.0;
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
    let frames = &video.frames;
    let mut rate = rate_of(info).unwrap_or(STILL_RATE);
    let has_other_footage = sources.iter().filter(|source| source.info.moves()).count() > 1;
    if rate.round() < LOW_RATE
        && (has_other_footage
            || needs_more_frames(composition, element, nearest_rate(rate.max(1.0))?))
    {
        let videos = sources.iter().filter(|source| !source.info.is_image());
        let fastest = videos
            .filter_map(|source| rate_of(&source.info))
            .fold(0.0, f64::max);
        if fastest >= SMOOTH_RATE * (1.0 - TOLERANCE) {
            rate = fastest;
        } else {
            rate *= (SMOOTH_RATE / rate).ceil();
        }
    }
    let divided = rate / (rate / (MAX_RATE * (1.0 + TOLERANCE))).ceil();
    if standard_rate(divided).is_some() {
        rate = divided;
    }
    let limit = match composition.output_format {
        Container::Gif => MAX_GIF_RATE,
        _ => MAX_RATE,
    };
    Some(Format {
        width: video.width,
        height: video.height,
        frame_rate: nearest_rate(rate.clamp(1.0, limit))?,
        image_seconds: info.is_image().then(|| {
            let length = if info.moves() { frames.end() } else { 0 };
            MediaTime::from_nanos(length).as_f64()
        }),
    })
}

/// The rate that shows all frames of a source. `None`: it does not move.
fn rate_of(info: &MediaInfo) -> Option<f64> {
    let frames = &info.video.as_ref()?.frames;
    let nominal = frames.nominal_rate();
    // Dropped frames do not lower a standard rate.
    let recorded = nominal
        .filter(|rate| standard_rate(*rate).is_some())
        .unwrap_or(0.0);
    let motion = frames
        .motion_rate()
        .filter(|rate| *rate > recorded * (1.0 + TOLERANCE));
    let rate = motion.map(for_motion).or(nominal);
    rate.or_else(|| frames.average_rate())
        .filter(|rate| info.moves() && *rate > 0.0)
}

/// The warnings for videos that stutter at the frame rate of `format_source`.
pub fn dropped_frames(request: &LateRequest, timeline: &Timeline) -> Vec<Warning> {
    let composition = &timeline.composition;
    let rate = composition.frame_rate;
    let output = f64::from(rate.numerator()) / f64::from(rate.denominator());
    let is_moving = !matches!(
        composition.output_format.facts().holds,
        Holds::Sound | Holds::Still
    );
    let decides = is_moving && !request.states("frame_rate") && output < MAX_GIF_RATE;
    let Some(own) = request.fields.format_source.filter(|_| decides) else {
        return Vec::new();
    };
    let warning = |element: &Element| {
        let ElementKind::Video(video) = &element.kind else {
            return None;
        };
        let source = rate_of(timeline.source_of(element.index)?.1)?;
        let ratio = source * video.clip.speed.min(1.0) / output;
        // Every other frame of 60 fps is smooth.
        let is_even =
            output.round() >= SMOOTH_RATE && (ratio / ratio.round() - 1.0).abs() <= TOLERANCE;
        (ratio > 1.0 + VARIABLE_TOLERANCE && !is_even && video.freeze_at.is_none()).then(|| {
            let message = format!(
                "the video has {source:.0} fps, but format_source gives the output {output:.0}; set frame_rate to keep its frames"
            );
            Warning::of(element.path(), WarningCode::FramesDropped, message)
        })
    };
    let others = composition
        .elements
        .iter()
        .filter(|element| element.index != own && element.is_visible());
    others.filter_map(warning).collect()
}

/// The standard rate that shows all frames of a variable source while it moves.
fn for_motion(measured: f64) -> f64 {
    if standard_rate(measured).is_some() {
        return measured;
    }
    // It is a multiple of the usual low rates.
    if measured < SMOOTH_RATE {
        return STILL_RATE;
    }
    let mut rates = VARIABLE_RATES.into_iter();
    rates
        .find(|rate| measured <= rate * (1.0 + VARIABLE_TOLERANCE))
        .unwrap_or(MAX_RATE)
}

/// Whether the composition may change between the frames of the element `own`, which come at `rate`.
fn needs_more_frames(composition: &Composition, own: usize, rate: FrameRate) -> bool {
    let is_between = |time: MediaTime| time.next_frame(rate) != time.on_frame(rate);
    let changes = |element: &Element| {
        let common = element.common();
        let trim = element
            .clip()
            .into_iter()
            .flat_map(|clip| [Some(clip.in_point), clip.out_point]);
        let mut times = trim.chain([Some(common.time), common.duration]).flatten();
        let is_retimed = element
            .clip()
            .is_some_and(|clip| element.index != own || clip.speed != 1.0 || element.has_cuts());
        times.any(is_between)
            || is_retimed
            || is_animated(element)
            || common.relative_time.is_some()
            || !matches!(common.relative_duration, None | Some(RelativeDuration::End))
    };
    composition.duration.is_some_and(is_between)
        || composition.relative_end.is_some()
        || !composition.transitions.is_empty()
        || !composition.groups.is_empty()
        || composition
            .elements
            .iter()
            .filter(|element| element.is_visible())
            .any(changes)
}

fn is_animated(element: &Element) -> bool {
    let by_kind = match &element.kind {
        ElementKind::Text(text) => {
            let style = &text.style;
            style.has_pages()
                || style.word_animation.is_some()
                || style.animation_preset.is_some()
                || style.counter.is_some()
                || style.marquee.is_some()
                || style
                    .words
                    .iter()
                    .any(|word| word.start.or(word.end).is_some())
        }
        ElementKind::Scene(scene) => !scene.transitions.is_empty(),
        ElementKind::Waveform(_) => true,
        ElementKind::Video(_)
        | ElementKind::Image(_)
        | ElementKind::Audio(_)
        | ElementKind::Shape(_) => false,
    };
    by_kind
        || element.is_animated()
        || element
            .visual()
            .is_some_and(|visual| !visual.motion.is_empty())
        || element.look().is_some_and(|look| !look.effects.is_empty())
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the rate is from 1 to 60"
)]
fn nearest_rate(measured: f64) -> Option<FrameRate> {
    standard_rate(measured).or_else(|| FrameRate::new(measured.round() as u32, 1))
}

fn standard_rate(measured: f64) -> Option<FrameRate> {
    let error = |&(frames, seconds): &(u32, u32)| {
        (measured * f64::from(seconds) / f64::from(frames) - 1.0).abs()
    };
    let (frames, seconds) = STANDARD_RATES
        .into_iter()
        .filter(|rate| error(rate) <= TOLERANCE)
        .min_by(|one, other| error(one).total_cmp(&error(other)))?;
    FrameRate::new(frames, seconds)
}
