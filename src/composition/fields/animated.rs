//! Kinds of keyframes, easing curves and relative times.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};

use super::adapters::Array;
use super::misfit::{Misfit, keep};
use super::names::Choice;
use super::nested::Nested;
use super::numbers::{Number, Seconds};
use super::object::{Described, Kind, Object, Part, read, reader_except};
use super::percentages::percentage;
use super::report::{Report, item, member};
use super::schema::{object_schema, reference};
use crate::time::MediaTime;
use crate::{
    Curve, CurveName, Focus, KeyTime, Keyframe, RelativeDuration, RelativeEnd, Share,
    ViolationCode, WarningCode,
};

/// Keyframes per composition.
pub(crate) const MAX_KEYFRAMES: usize = 10_000;

const CONTROL_POINTS: Array<Number> = Array {
    of: Number {
        min: -10.0,
        max: 10.0,
        above: false,
    },
    min: 4,
    max: 4,
};

/// The name of a curve, or the control points of a CSS `cubic-bezier()`.
pub(crate) struct Curves;

impl Described for Curves {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        json!({"anyOf": [Choice::<CurveName>::NEW.schema(definitions), CONTROL_POINTS.schema(definitions)]})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!("hold")
    }
}

impl Kind for Curves {
    type Given = Curve;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Curve> {
        if value
            .as_str()
            .is_some_and(|text| text.starts_with("cubic-bezier"))
        {
            let message = "write cubic-bezier(x1, y1, x2, y2) as the array [x1, y1, x2, y2]";
            report.violation(path, ViolationCode::Enum, message);
            return None;
        }
        if !value.is_array() {
            return Choice::<CurveName>::NEW
                .read(value, path, report)
                .map(Curve::Named);
        }
        let points: [f64; 4] = Vec::<f64>::build(CONTROL_POINTS.read(value, path, report)?)?
            .try_into()
            .ok()?;
        let is_monotonic = [points[0], points[2]]
            .iter()
            .all(|x| (0.0..=1.0).contains(x));
        let curve = is_monotonic.then_some(Curve::Bezier(points));
        keep(
            curve.ok_or_else(|| Misfit::range("x1 and x2 must be from 0 to 1")),
            path,
            report,
        )
    }
}

/// The keyframes of a field of kind `value`. `name` is their schema's.
pub(crate) const fn track<K>(name: &'static str, value: K) -> Ascending<KeyframeOf<K>> {
    ascending(KeyframeOf(name, value))
}

/// An array of objects with an ascending `time`.
pub(crate) const fn ascending<K>(of: K) -> Ascending<K> {
    Ascending(Array {
        of,
        min: 1,
        max: MAX_KEYFRAMES,
    })
}

pub(crate) struct Ascending<K>(Array<K>);

impl<K: Kind> Described for Ascending<K> {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        self.0.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.0.another()
    }
}

impl<K: Kind> Kind for Ascending<K> {
    type Given = <Array<K> as Kind>::Given;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given> {
        let keyframes = self.0.read(value, path, report)?;
        for (index, pair) in (1..).zip(value.as_array()?.windows(2)) {
            let (first, second) = (&pair[0]["time"], &pair[1]["time"]);
            let times = first.as_f64().zip(second.as_f64());
            if let Some((previous, time)) = times.or(percentage(first).zip(percentage(second)))
                && time <= previous
            {
                let message = format!("keyframe times must ascend: {time} follows {previous}");
                report.violation(
                    &member(&item(path, index), "time"),
                    ViolationCode::Range,
                    message,
                );
            }
        }
        if let Some(index) = unused_easing(value.as_array()?) {
            report.warning(
                &member(&item(path, index), "easing"),
                WarningCode::FieldWithoutEffect,
                "easing has no effect on a property's first keyframe, because it applies from the previous keyframe; \
                 move each easing to the keyframe that ends its movement",
            );
        }
        let before = report.keyframes;
        report.keyframes += keyframes.len();
        if (before..report.keyframes).contains(&MAX_KEYFRAMES) {
            report.violation(
                path,
                ViolationCode::LimitExceeded,
                format!("the composition exceeds the limit of {MAX_KEYFRAMES} keyframes"),
            );
        }
        Some(keyframes)
    }
}

/// The index of a keyframe that has an easing, but no property that an earlier one sets. One easing on all keyframes
/// gives the intended result.
fn unused_easing(keyframes: &[Value]) -> Option<usize> {
    let first = &keyframes.first()?["easing"];
    if keyframes.iter().all(|key| key["easing"] == *first) {
        return None;
    }
    let mut properties = BTreeSet::new();
    keyframes.iter().position(|key| {
        let mut has_previous = false;
        for (name, value) in key.as_object().into_iter().flatten() {
            if name != "time" && name != "easing" && !value.is_null() {
                has_previous |= !properties.insert(name);
            }
        }
        !has_previous && !key["easing"].is_null() && key["easing"] != "linear"
    })
}

pub(crate) struct KeyframeOf<K>(&'static str, K);

impl<K: Kind> Described for KeyframeOf<K> {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        let mut schema = Value::Object(object_schema(KeyTime::TABLE, definitions));
        schema["properties"]["value"] = self.1.schema(definitions);
        schema["properties"]["value"]["description"] =
            json!("The field's value at this time, in the field's unit.");
        schema["required"] = json!(["time", "value"]);
        definitions.insert(self.0.to_owned(), schema);
        reference(self.0)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!({"time": 0, "value": self.1.another()})
    }
}

impl<K: Kind> Kind for KeyframeOf<K> {
    type Given = Keyframe<K::Given>;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given> {
        let mut timing = reader_except(Some("value"), KeyTime::TABLE, &[], value, path, report)?;
        let at = KeyTime::read(&mut timing);
        let path = member(path, "value");
        let Some(value) = value.get("value") else {
            report.violation(
                &path,
                ViolationCode::Required,
                "keyframe requires the field value",
            );
            return None;
        };
        Some(Keyframe {
            value: self.1.read(value, &path, report)?,
            at: KeyTime::build(at)?,
        })
    }
}

fn is_relative(value: &Value) -> bool {
    value.is_object() || value == "end"
}

/// Seconds, or a relative time that the member of kind [`Relative`] takes. Until that is resolved, a start is 0 and a
/// duration is unset.
pub(crate) struct SecondsOr<K>(pub(crate) Seconds, pub(crate) K);

impl<K: Kind> Described for SecondsOr<K> {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        json!({"anyOf": [self.0.schema(definitions), self.1.schema(definitions)]})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.0.another()
    }
}

impl<K: Kind> Kind for SecondsOr<K> {
    type Given = MediaTime;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<MediaTime> {
        if is_relative(value) {
            (!self.0.above).then_some(MediaTime::ZERO)
        } else {
            self.0.read(value, path, report)
        }
    }
}

/// The second member of a [`SecondsOr`] field.
pub(crate) struct Relative<K>(pub(crate) K);

impl<K: Kind> Described for Relative<K> {
    fn is_hidden(&self) -> bool {
        true
    }

    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        self.0.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.0.another()
    }
}

impl<K: Kind> Kind for Relative<K> {
    type Given = K::Given;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<K::Given> {
        self.0
            .read(is_relative(value).then_some(value)?, path, report)
    }
}

/// `"end"`, a share of another element's duration, or the time until another element ends.
pub(crate) struct EndOrShare;

impl Described for EndOrShare {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        json!({"anyOf": [{"const": "end"}, Nested::<Share>::NEW.schema(definitions), Nested::<RelativeEnd>::NEW.schema(definitions)]})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!("end")
    }
}

impl Kind for EndOrShare {
    type Given = RelativeDuration;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<RelativeDuration> {
        if value == "end" {
            return Some(RelativeDuration::End);
        }
        // A misspelt `until` gets its suggestion too.
        if value
            .as_object()
            .is_some_and(|fields| fields.keys().any(|name| name.starts_with("un")))
        {
            return RelativeEnd::build(read::<RelativeEnd>(value, path, report)?)
                .map(RelativeDuration::Until);
        }
        Share::build(read::<Share>(value, path, report)?).map(RelativeDuration::Of)
    }
}

/// A [`Focus`] as its x and y.
pub(crate) struct FocusPoint;

impl Described for FocusPoint {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        Nested::<Focus>::NEW.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!({"x": 0.25})
    }
}

impl Kind for FocusPoint {
    type Given = (f64, f64);

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<(f64, f64)> {
        let focus = Focus::build(read::<Focus>(value, path, report)?)?;
        Some((focus.x, focus.y))
    }
}
