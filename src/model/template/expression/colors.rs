//! Filters of colours.

use minijinja::Value;

use super::filters::{Outcome, invalid};

/// As in a colour field.
const MAX_BYTES: usize = 255;
/// The term that <https://www.w3.org/TR/WCAG22/#dfn-contrast-ratio> adds to both luminances.
const FLARE: f64 = 0.05;

/// <https://www.w3.org/TR/WCAG22/#dfn-relative-luminance>
fn relative_luminance(color: &csscolorparser::Color) -> f64 {
    let [red, green, blue, _] = color.to_rgba8().map(|level| {
        let encoded = f64::from(level) / 255.0;
        if encoded <= 0.04045 {
            encoded / 12.92
        } else {
            libm::pow((encoded + 0.055) / 1.055, 2.4)
        }
    });
    0.2126 * red + 0.7152 * green + 0.0722 * blue
}

/// Black or white, whichever has the higher contrast ratio with the colour. A null stays null.
pub(super) fn contrast_color(text: Option<&str>) -> Outcome {
    let Some(text) = text else {
        return Ok(Value::UNDEFINED);
    };
    let color = Some(text)
        .filter(|text| text.len() <= MAX_BYTES)
        .and_then(|text| csscolorparser::parse(text).ok())
        .ok_or_else(|| invalid(format!("'{text:.40}' is not a CSS colour such as #ffcc00")))?;
    let luminance = relative_luminance(&color);
    let with_black = (luminance + FLARE) / FLARE;
    let with_white = (1.0 + FLARE) / (luminance + FLARE);
    Ok(if with_black > with_white {
        "#000000"
    } else {
        "#ffffff"
    }
    .into())
}
