//! The keyframes of an effect and of a counter.

use super::text_options::VALUE;
use super::{Counter, Effect};
use crate::Keyframe;
use crate::fields::animated::track;
use crate::fields::numbers::Percent;
use crate::fields::object::object;

object! {
    /// The animated fields of an effect.
    EffectKeyframes / EffectKeyframesGiven = "effect_keyframes" {
        /// Keyframes of `intensity`, with times from the element's start.
        intensity: Vec<Keyframe<f64>>, optional = track("percent_keyframe", Percent::FROM_ZERO);
    }

    /// The values that a counter passes through.
    CounterKeyframes / CounterKeyframesGiven = "counter_keyframes" {
        /// Keyframes of the value, within ±10¹⁵, with times from the element's start.
        value: Vec<Keyframe<f64>>, optional = track("value_keyframe", VALUE);
    }
}

impl Effect {
    /// The keyframes of its intensity.
    pub fn track(&self) -> Option<&[Keyframe<f64>]> {
        self.keyframes.as_ref()?.intensity.as_deref()
    }
}

impl Counter {
    /// The keyframes of its value.
    pub fn track(&self) -> Option<&[Keyframe<f64>]> {
        self.keyframes.as_ref()?.value.as_deref()
    }
}
