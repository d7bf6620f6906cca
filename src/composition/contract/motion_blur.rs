//! The field `motion_blur`, of the composition and of visual elements.
#![expect(unreachable_pub, reason = "`object!` declares public types")]

use serde_json::{Map, Value, json};

use crate::fields::misfit::{Misfit, keep};
use crate::fields::nested::Nested;
use crate::fields::numbers::{Bool, Integer, Number};
use crate::fields::object::{Described, Kind, object};
use crate::fields::report::Report;

object! {
    /// The exposure of a motion blur.
    MotionBlur / MotionBlurGiven = "motion_blur" {
        /// Exposure in degrees of a frame, 0 to 360. It is centred on the frame's time.
        shutter_angle: f64, or "180" = Number { min: 0.0, max: 360.0, above: false };
        /// For requests written for the hosted API, 1 to 256: 1 turns the blur off, and other values change nothing.
        samples: u16, optional = Integer { min: 1, max: 256 };
    }
}

/// A flag or a [`MotionBlur`], as the exposure in fractions of a frame. 0 is none.
pub(super) struct Exposure;

impl Described for Exposure {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        json!({"anyOf": [Bool.schema(definitions), Nested::<MotionBlur>::NEW.schema(definitions)]})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!(true)
    }
}

impl Kind for Exposure {
    type Given = f64;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<f64> {
        let given = match value {
            Value::Bool(false) => return Some(0.0),
            Value::Bool(true) => Nested::<MotionBlur>::NEW.read(&json!({}), path, report)?,
            Value::Object(_) => Nested::<MotionBlur>::NEW.read(value, path, report)?,
            _ => {
                let misfit = Misfit::of_type("true, false or an object", value);
                return keep(Err(misfit), path, report);
            }
        };
        let angle = if given.samples == Some(1) {
            0.0
        } else {
            given.shutter_angle?
        };
        Some(angle / 360.0)
    }
}
