//! Times that may be a percentage of the element's duration, or of its source's.

use serde_json::{Map, Value, json};

use super::misfit::{Misfit, keep};
use super::numbers::Seconds;
use super::object::{Described, Kind};
use super::report::Report;
use crate::time::MediaTime;

/// The number of a string such as `"50%"`.
pub(crate) fn percentage(value: &Value) -> Option<f64> {
    value.as_str()?.strip_suffix('%')?.parse().ok()
}

/// Seconds, or a percentage that the member of kind [`Fraction`] takes. Then a moment is 0 and a duration is unset.
pub(crate) struct SecondsOrPercent(pub(crate) Seconds);

impl Described for SecondsOrPercent {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        json!({"anyOf": [self.0.schema(definitions), {"type": "string", "pattern": r"^[0-9]+(\.[0-9]+)?%$"}]})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.0.another()
    }
}

impl Kind for SecondsOrPercent {
    type Given = MediaTime;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<MediaTime> {
        let Some(percent) = percentage(value) else {
            return self.0.read(value, path, report);
        };
        let min = if self.0.above { 0.001 } else { 0.0 };
        let is_valid = (min..=100.0).contains(&percent).then_some(());
        keep(
            is_valid.ok_or_else(|| Misfit::range(format!("must be from {min}% to 100%"))),
            path,
            report,
        )?;
        (!self.0.above).then_some(MediaTime::ZERO)
    }
}

/// Seconds, or a percentage of the source's length, which is a late value.
pub(crate) struct SourceTime(pub(crate) Seconds);

impl SourceTime {
    fn notation(&self) -> SecondsOrPercent {
        SecondsOrPercent(Seconds {
            above: self.0.above,
        })
    }
}

impl Described for SourceTime {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        self.notation().schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.0.another()
    }
}

impl Kind for SourceTime {
    type Given = MediaTime;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<MediaTime> {
        if percentage(value).is_some() {
            report.late_field.get_or_insert_with(|| path.to_owned());
        }
        self.notation().read(value, path, report)
    }
}

/// The second member of a [`SecondsOrPercent`] field.
pub(crate) struct Fraction;

impl Described for Fraction {
    fn is_hidden(&self) -> bool {
        true
    }

    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        Value::Null
    }
}

impl Kind for Fraction {
    type Given = f64;

    fn read(&self, value: &Value, _: &str, _: &mut Report<'_>) -> Option<f64> {
        Some(percentage(value)? / 100.0)
    }
}
