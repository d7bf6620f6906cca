//! Fields that take path data, coordinates, QR text, fills and gradients.

use serde_json::{Map, Value, json};

use super::css_gradient;
use super::misfit::{Misfit, keep};
use super::nested::Nested;
use super::numbers::Number;
use super::object::{Described, Kind, Part, read};
use super::report::Report;
use super::spelled::COLOR;
use crate::path_data::MAX_PATH_BYTES;
use crate::{Fill, Gradient, PathData, Rgba, ViolationCode};

const MAX_CSS_BYTES: usize = 4096;
const MAX_QR_BYTES: usize = 500;

/// SVG path data.
pub(crate) struct Paths;

impl Described for Paths {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({"type": "string", "minLength": 1, "maxLength": MAX_PATH_BYTES})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!("M0 0L7 7")
    }
}

impl Kind for Paths {
    type Given = PathData;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<PathData> {
        let data = match value.as_str() {
            None => Err(Misfit::of_type("a string of SVG path data", value)),
            Some(text) if text.len() > MAX_PATH_BYTES => Err(Misfit {
                code: ViolationCode::LimitExceeded,
                message: format!(
                    "has {} bytes; the limit is {MAX_PATH_BYTES}: use an SVG image",
                    text.len()
                ),
                suggestion: None,
            }),
            Some(text) => PathData::new(text).map_err(|cause| {
                Misfit::range(format!(
                    "invalid SVG path data: {cause}; a rectangle is \"M0 0 H100 V100 H0 Z\""
                ))
            }),
        };
        keep(data, path, report)
    }
}

/// Any number.
pub(crate) struct Coordinate;

impl Described for Coordinate {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({"type": "number"})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!(0.25)
    }
}

impl Kind for Coordinate {
    type Given = f64;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<f64> {
        let finite = Number {
            min: f64::MIN,
            max: f64::MAX,
            above: false,
        };
        finite.read(value, path, report)
    }
}

/// The content of a QR code.
pub(crate) struct QrText;

impl Described for QrText {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({"type": "string", "maxLength": MAX_QR_BYTES})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!("other")
    }
}

impl Kind for QrText {
    type Given = String;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<String> {
        let text = match value.as_str() {
            None => Err(Misfit::of_type("a string", value)),
            Some(text) if text.len() > MAX_QR_BYTES => Err(Misfit {
                code: ViolationCode::LimitExceeded,
                message: format!(
                    "has {} bytes; the limit of a QR code is {MAX_QR_BYTES}: use a shorter link",
                    text.len()
                ),
                suggestion: None,
            }),
            Some(text) => Ok(text.to_owned()),
        };
        keep(text, path, report)
    }
}

/// A gradient object, or a CSS `linear-gradient()` or `radial-gradient()`.
pub(crate) struct Gradients;

impl Described for Gradients {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        json!({"anyOf": [{"type": "string", "maxLength": MAX_CSS_BYTES}, Nested::<Gradient>::NEW.schema(definitions)]})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!("linear-gradient(red, blue)")
    }
}

impl Kind for Gradients {
    type Given = <Gradient as Part>::Given;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given> {
        if let Some(css) = value.as_str() {
            let parsed = Some(css)
                .filter(|css| css.len() <= MAX_CSS_BYTES)
                .and_then(css_gradient::parse);
            let parsed = parsed.ok_or_else(|| {
                Misfit::range(format!(
                    "must be a gradient object, or one CSS linear-gradient() or radial-gradient() of up to \
                     {MAX_CSS_BYTES} bytes with stops in percent, such as \"linear-gradient(90deg, red, blue 80%)\""
                ))
            });
            let parsed = keep(parsed, path, report)?;
            let mut gradient = read::<Gradient>(&parsed.object, path, report)?;
            (gradient.is_diagonal, gradient.radial) = (parsed.is_diagonal, parsed.radial);
            return Some(gradient);
        }
        let gradient = read::<Gradient>(value, path, report)?;
        for pair in gradient.stops.iter().flat_map(|stops| stops.windows(2)) {
            if let (Some(previous), Some(offset)) = (pair[0].1.offset, pair[1].1.offset)
                && offset < previous
            {
                let message = format!("offsets must not descend: {offset} follows {previous}");
                report.violation(
                    &format!("{path}.stops[{}].offset", pair[1].0),
                    ViolationCode::Range,
                    message,
                );
            }
        }
        Some(gradient)
    }
}

/// A colour, `"none"` or a gradient.
pub(crate) struct Fills;

impl Described for Fills {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        Gradients.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        Gradients.another()
    }
}

impl Kind for Fills {
    type Given = Fill;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Fill> {
        if value == "none" {
            Some(Fill::Solid(Rgba::NOTHING))
        } else if value.is_object()
            || value
                .as_str()
                .is_some_and(|text| text.to_ascii_lowercase().contains("gradient"))
        {
            Gradient::build(Gradients.read(value, path, report)?).map(Fill::Gradient)
        } else {
            COLOR.read(value, path, report).map(Fill::Solid)
        }
    }
}
