//! Filters of colours.

use minijinja::Value;

use super::filters::{Outcome, invalid};
use crate::composition::luminance::{contrast_ratio, relative_luminance};

/// As in a colour field.
const MAX_BYTES: usize = 255;

/// Black or white, whichever has the higher contrast ratio with the colour. A null stays null.
pub(super) fn contrast_color(text: Option<&str>) -> Outcome {
    let Some(text) = text else {
        return Ok(Value::UNDEFINED);
    };
    let color = Some(text)
        .filter(|text| text.len() <= MAX_BYTES)
        .and_then(|text| csscolorparser::parse(text).ok())
        .ok_or_else(|| invalid(format!("'{text:.40}' is not a CSS colour such as #ffcc00")))?;
    let [red, green, blue, _] = color.to_rgba8().map(f64::from);
    let luminance = relative_luminance([red, green, blue]);
    let with_black = contrast_ratio(luminance, 0.0);
    let with_white = contrast_ratio(luminance, 1.0);
    Ok(if with_black > with_white {
        "#000000"
    } else {
        "#ffffff"
    }
    .into())
}
