//! Notations from CSS: viewport units, shorthands and hyphenated keywords.

use std::borrow::Cow;

use serde_json::{Map, Value, json};

use super::misfit::{Misfit, keep};
use super::notation::decimal;
use super::object::{Described, Kind};
use super::report::Report;
use crate::ViolationCode;

/// A field in pixels that also takes `vw`, `vh`, `vmin` and `vmax`.
pub(crate) struct Viewport<K>(pub(crate) K);

impl<K: Kind> Described for Viewport<K> {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        let schema = self.0.schema(definitions);
        // The pattern of a length includes these units.
        if schema["type"] != "number" {
            return schema;
        }
        json!({"anyOf": [schema, {"type": "string", "pattern": r"^-?[0-9]+(\.[0-9]+)?v(w|h|min|max)$"}]})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.0.another()
    }
}

impl<K: Kind> Kind for Viewport<K> {
    type Given = K::Given;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<K::Given> {
        let pixels = value
            .as_str()
            .and_then(|text| viewport_pixels(text, report.canvas));
        let joined = value
            .as_str()
            .filter(|text| text.contains(' '))
            .map(|text| text.replace(' ', ""));
        if let Some(meant) = joined.filter(|text| {
            text.len() <= super::spelled::MAX_NAME && viewport_pixels(text, report.canvas).is_some()
        }) {
            let message =
                format!("a unit follows its number without a space; did you mean {meant:?}?");
            report.suggesting(path, ViolationCode::Type, message, Some(&meant));
            return None;
        }
        self.0.read(
            pixels.map(Value::from).as_ref().unwrap_or(value),
            path,
            report,
        )
    }
}

pub(crate) fn viewport_pixels(text: &str, (width, height): (f64, f64)) -> Option<f64> {
    let (number, unit) = text.split_once('v')?;
    let axis = match unit {
        "w" => width,
        "h" => height,
        "min" => width.min(height),
        "max" => width.max(height),
        _ => return None,
    };
    Some(decimal(number)? * axis / 100.0)
}

/// One to `N` lengths, which expand as in CSS: top, right, bottom and left, or row and column.
pub(crate) struct Shorthand<K, const N: usize>(pub(crate) K);

impl<K: Kind, const N: usize> Described for Shorthand<K, N> {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({"anyOf": [{"type": "number"}, {"type": "string"}]})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!("1px 2%")
    }
}

impl<K: Kind, const N: usize> Kind for Shorthand<K, N> {
    type Given = [K::Given; N];

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given> {
        let parts: Vec<Cow<'_, Value>> = match value.as_str() {
            Some(text) => text
                .split_whitespace()
                .take(N + 1)
                .map(|part| Cow::Owned(part.into()))
                .collect(),
            None => vec![Cow::Borrowed(value)],
        };
        if !(1..=N).contains(&parts.len()) {
            let expected = format!("1 to {N} lengths, such as \"8px 16px\"");
            return keep(Err(Misfit::of_type(&expected, value)), path, report);
        }
        let lengths = parts.iter().map(|part| self.0.read(part, path, report));
        let mut lengths = lengths.collect::<Option<Vec<_>>>()?;
        while lengths.len() < N {
            // A missing side equals the opposite one.
            lengths.push(lengths[lengths.len().saturating_sub(2)].clone());
        }
        lengths.try_into().ok()
    }
}

/// A keyword that may have hyphens for its underscores.
pub(crate) struct Hyphenated<K>(pub(crate) K);

impl<K: Kind> Described for Hyphenated<K> {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        self.0.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.0.another()
    }
}

impl<K: Kind> Kind for Hyphenated<K> {
    type Given = K::Given;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<K::Given> {
        let keyword = value
            .as_str()
            .map(|text| Value::from(text.replace('-', "_")));
        self.0.read(keyword.as_ref().unwrap_or(value), path, report)
    }
}
