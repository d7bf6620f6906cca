//! Source time under a clip's speed, which keyframes may vary.

use framelane_composition::output::SAMPLE_RATE;
use framelane_composition::time::MediaTime;
use framelane_composition::{Clip, Curve, CurveName, Element, Keyframe};
use serde::{Deserialize, Serialize};

use super::span::speed;
use crate::Timeline;

/// Steps of constant speed between two keyframes.
const STEPS: u8 = 32;

/// Keyframes of speed as steps. The first starts at 0, and the last never ends.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Ramp(Vec<Step>);

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Step {
    /// Seconds from the element's start, and seconds of the source that have played by then.
    time: f64,
    played: f64,
    speed: f64,
    /// Whether the keyframes hold this speed, or the step approximates a curve.
    is_constant: bool,
}

impl Ramp {
    pub(crate) fn of(element: &Element) -> Option<Self> {
        let keys = element.common().keyframes.as_ref()?.speed.as_ref()?;
        let mut steps = vec![Step {
            time: 0.0,
            played: 0.0,
            speed: keys.first()?.value,
            is_constant: true,
        }];
        let mut push = |time: f64, speed: f64, is_constant: bool| {
            let last = steps[steps.len() - 1];
            if !(is_constant && last.is_constant && speed == last.speed) {
                steps.push(Step {
                    time,
                    played: last.played + (time - last.time) * last.speed,
                    speed,
                    is_constant,
                });
            }
        };
        for [from, to] in keys.array_windows() {
            let start = from.at.time.as_f64();
            let step = (to.at.time.as_f64() - start) / f64::from(STEPS);
            if from.value == to.value || to.at.easing == Curve::Named(CurveName::Hold) {
                push(start, from.value, true);
                continue;
            }
            for time in (0..STEPS).map(|n| start + f64::from(n) * step) {
                let middle = Keyframe::interpolate(keys, time + step / 2.0, |speed| speed)?;
                push(time, middle.clamp(0.1, 16.0), false);
            }
        }
        let last = keys.last()?;
        push(last.at.time.as_f64(), last.value, true);
        Some(Self(steps))
    }

    /// The last step that `has_started`, or the first.
    fn step(&self, has_started: impl Fn(&Step) -> bool) -> Option<&Step> {
        self.0
            .get(self.0.partition_point(has_started).saturating_sub(1))
    }
}

impl Timeline {
    /// The source time that has played `elapsed` after the element's start, disregarding loops and trim points.
    pub(crate) fn played(&self, element: &Element, clip: &Clip, elapsed: MediaTime) -> MediaTime {
        let seconds = elapsed.as_f64();
        match self
            .ramps
            .get(&element.index)
            .and_then(|ramp| ramp.step(|step| step.time <= seconds))
        {
            Some(step) => MediaTime::from_f64(step.played + (seconds - step.time) * step.speed),
            None => MediaTime::from(elapsed.ratio() * speed(clip)),
        }
    }

    /// The inverse of [`Self::played`].
    pub(crate) fn elapsed(&self, element: &Element, clip: &Clip, played: MediaTime) -> MediaTime {
        let seconds = played.as_f64();
        match self
            .ramps
            .get(&element.index)
            .and_then(|ramp| ramp.step(|step| step.played <= seconds))
        {
            Some(step) => MediaTime::from_f64(step.time + (seconds - step.played) / step.speed),
            None => MediaTime::from(played.ratio() / speed(clip)),
        }
    }

    /// The value of [`crate::evaluating::boxes::ElementSpan::parts`].
    pub(crate) fn played_parts(&self, element: &Element) -> Option<Vec<[f64; 4]>> {
        let clip = element.clip().filter(|_| !element.is_frozen())?;
        let in_point = self.in_point(element, clip);
        let pass = self.elapsed(element, clip, self.out_point(element, clip)? - in_point);
        let length = self.played_length(element, clip)?.min(pass);
        let cuts = self
            .pieces(element)
            .iter()
            .map(|&(at, _)| self.elapsed(element, clip, at - in_point));
        let steps = self
            .ramps
            .get(&element.index)
            .into_iter()
            .flat_map(|ramp| &ramp.0);
        let changes = cuts.chain(steps.map(|step| MediaTime::from_f64(step.time)));
        let mut edges: Vec<MediaTime> = changes.filter(|time| *time < length).collect();
        edges.extend([MediaTime::ZERO, length]);
        edges.sort_unstable();
        edges.dedup();
        let start = element.common().time;
        let cut_time = |elapsed| in_point + self.played(element, clip, elapsed);
        let parts = edges.array_windows().map(|&[from, to]| {
            // At an edge, rounding could choose the neighbouring piece.
            let middle = cut_time((from + to).times(0.5));
            let removed = self.uncut(element, middle) - middle;
            [
                start + from,
                start + to,
                cut_time(from) + removed,
                cut_time(to) + removed,
            ]
            .map(MediaTime::as_f64)
        });
        Some(parts.collect())
    }

    /// The parts of a clip's first `length` that have audio, because their speed is constant and from 0.25 to 4: their
    /// start and end from the element's start, and their speed.
    pub(crate) fn audible_parts(
        &self,
        element: &Element,
        clip: &Clip,
        length: MediaTime,
    ) -> Vec<(MediaTime, MediaTime, f64)> {
        let whole = [Step {
            time: 0.0,
            played: 0.0,
            speed: clip.speed,
            is_constant: true,
        }];
        let steps = self
            .ramps
            .get(&element.index)
            .map_or(&whole[..], |ramp| &ramp.0);
        let times = || {
            steps
                .iter()
                .map(|step| MediaTime::from_f64(step.time).min(length))
        };
        let parts = steps
            .iter()
            .zip(times().zip(times().skip(1).chain([length])));
        parts
            .filter(|(step, (start, end))| {
                step.is_constant && (0.25..=4.0).contains(&step.speed) && start < end
            })
            .map(|(step, (start, end))| (start, end, step.speed))
            .collect()
    }
}

/// The sample nearest to a time; zero before the beginning.
pub(crate) fn sample(time: MediaTime) -> u64 {
    u64::try_from(time.round_to(SAMPLE_RATE)).unwrap_or(0)
}
