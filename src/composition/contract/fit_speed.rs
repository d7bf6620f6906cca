//! The bounds of a speed that the source's length decides.
#![expect(unreachable_pub, reason = "`object!` declares public types")]

use crate::fields::numbers::Number;
use crate::fields::object::object;

/// The speeds at which audio keeps its pitch.
const BOUND: Number = Number {
    min: 0.25,
    max: 4.0,
    above: false,
};

object! {
    /// The bounds of a fitted speed.
    FitSpeed / FitSpeedGiven = "fit_speed" {
        /// Lowest speed, 0.25 to 4. Defaults to 0.5 on video and media, and to 1 on audio.
        min: f64, optional = BOUND;
        /// Highest speed, 0.25 to 4.
        max: f64, or "2" = BOUND;
    }
}
