//! Keyframes and their interpolation.

use serde::{Deserialize, Serialize};
use shaders::curves::bezier;

use super::fields::object::Part;
use super::time::MediaTime;
use super::{CurveName, KeyTime, Rgba};

/// An easing curve.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Curve {
    /// A predefined curve.
    Named(CurveName),
    /// The control points of a CSS `cubic-bezier()`.
    Bezier([f64; 4]),
}

impl Curve {
    /// The eased progress, exactly 0 and 1 at the ends. In between, it may overshoot.
    pub fn apply(self, progress: f64) -> f64 {
        match self {
            _ if progress <= 0.0 => 0.0,
            _ if progress >= 1.0 => 1.0,
            Self::Named(name) => name.apply(progress),
            Self::Bezier(points) => bezier(points, progress),
        }
    }
}

/// A field's value at one time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Keyframe<T> {
    /// Its time, and the easing that leads to it.
    pub at: KeyTime,
    /// In the unit of the field's member.
    pub value: T,
}

impl<T: PartialEq + Clone + std::fmt::Debug> Part for Keyframe<T> {
    type Given = Self;

    fn build(given: Self) -> Option<Self> {
        Some(given)
    }
}

/// The keyframes of one property, whatever the type of its values.
pub trait Track {
    /// Their times, from the element's start.
    fn times(&self) -> Vec<MediaTime>;

    /// Whether it is on its way from one value to another at `seconds`.
    fn is_changing(&self, seconds: f64) -> bool;
}

impl<T: Copy + PartialEq> Track for Vec<Keyframe<T>> {
    fn times(&self) -> Vec<MediaTime> {
        self.iter().map(|key| key.at.time).collect()
    }

    fn is_changing(&self, seconds: f64) -> bool {
        Keyframe::between(self, seconds).is_some_and(|between| {
            let (from, to) = (&self[between.from], &self[between.to]);
            from.value != to.value && to.at.easing != Curve::Named(CurveName::Hold)
        })
    }
}

/// The indices of the keyframes around a time, which are equal outside the track.
#[derive(Debug)]
pub struct Between {
    pub from: usize,
    pub to: usize,
    /// After easing, which may overshoot.
    pub progress: f64,
}

impl<T: Copy> Keyframe<T> {
    /// The value of an ascending `track` at `seconds`, held outside it. `number` converts a value before it is mixed.
    pub fn interpolate(track: &[Self], seconds: f64, number: impl Fn(T) -> f64) -> Option<f64> {
        let Between { from, to, progress } = Self::between(track, seconds)?;
        let start = number(track[from].value);
        if from == to {
            return Some(start);
        }
        Some(start + (number(track[to].value) - start) * progress)
    }

    /// The position of `seconds` in an ascending `track`.
    pub fn between(track: &[Self], seconds: f64) -> Option<Between> {
        // A keyframe on a frame's time applies to that frame despite rounding.
        let next = track.partition_point(|key| key.at.time.as_f64() <= seconds + 1e-9);
        let from = next.saturating_sub(1);
        let start = track.get(from)?.at.time.as_f64();
        let Some(end) = track.get(next).filter(|_| next > 0) else {
            return Some(Between {
                from,
                to: from,
                progress: 0.0,
            });
        };
        let progress = (seconds - start) / (end.at.time.as_f64() - start);
        Some(Between {
            from,
            to: next,
            progress: end.at.easing.apply(progress),
        })
    }
}

impl Keyframe<Rgba> {
    /// Mixes premultiplied sRGB, as CSS does.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the cast saturates"
    )]
    pub(crate) fn color(track: &[Self], seconds: f64) -> Option<Rgba> {
        let alpha = Self::interpolate(track, seconds, |color| f64::from(color.a))?;
        let channel = |of: fn(Rgba) -> u8| {
            let mixed = Self::interpolate(track, seconds, |color| {
                f64::from(of(color)) * f64::from(color.a)
            })?;
            Some((mixed / alpha).round() as u8)
        };
        Some(Rgba {
            r: channel(|color| color.r)?,
            g: channel(|color| color.g)?,
            b: channel(|color| color.b)?,
            a: alpha.round() as u8,
        })
    }
}
