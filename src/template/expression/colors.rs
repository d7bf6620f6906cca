//! Filters of colours. Like a colour field, they have 8 bits per channel. A null colour gives null.

use framelane_composition::luminance::{contrast_ratio, relative_luminance};
use minijinja::{State, Value};

use super::filters::{Outcome, finite, invalid};

/// As in a colour field.
const MAX_BYTES: usize = 255;
const OPAQUE: u8 = u8::MAX;
const DEFAULT_SHARE: f64 = 0.5;
/// WCAG's level AA for body text.
const DEFAULT_RATIO: f64 = 4.5;
const MAX_RATIO: f64 = 21.0;
/// The number of mixes between a colour and the contrast colour that `readable_on` tries.
const STEPS: u8 = 100;

/// Gamma-encoded sRGB with straight alpha.
#[derive(Clone, Copy)]
struct Color {
    rgb: [u8; 3],
    alpha: u8,
}

fn not_a_color(text: &str) -> minijinja::Error {
    invalid(format!("'{text:.40}' is not a CSS colour such as #ffcc00"))
}

/// Rounds halves up, also those that floats miss by a rounding error.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a mean of 8-bit levels"
)]
fn level(exact: f64) -> u8 {
    (exact + 1e-9).round() as u8
}

impl Color {
    fn parse(text: &str) -> Outcome<Self> {
        let [red, green, blue, alpha] = Some(text)
            .filter(|text| text.len() <= MAX_BYTES)
            .and_then(|text| csscolorparser::parse(text).ok())
            .ok_or_else(|| not_a_color(text))?
            .to_rgba8();
        Ok(Self {
            rgb: [red, green, blue],
            alpha,
        })
    }

    fn hex(self) -> Value {
        let rgb = hex::encode(self.rgb);
        match self.alpha {
            OPAQUE => format!("#{rgb}").into(),
            alpha => format!("#{rgb}{alpha:02x}").into(),
        }
    }

    fn opaque(self) -> Self {
        Self {
            alpha: OPAQUE,
            ..self
        }
    }

    fn luminance(self) -> f64 {
        relative_luminance(self.rgb.map(f64::from))
    }

    /// <https://www.w3.org/TR/css-color-4/#rgb-to-hsl>
    fn hue(self) -> f64 {
        let [red, green, blue] = self.rgb.map(f64::from);
        let max = red.max(green).max(blue);
        let chroma = max - red.min(green).min(blue);
        let degrees = if chroma == 0.0 {
            0.0
        } else if max == red {
            60.0 * (green - blue) / chroma
        } else if max == green {
            60.0 * (blue - red) / chroma + 120.0
        } else {
            60.0 * (red - green) / chroma + 240.0
        };
        degrees.rem_euclid(360.0)
    }

    fn contrasting(self) -> Self {
        let luminance = self.luminance();
        let is_light = contrast_ratio(luminance, 0.0) > contrast_ratio(luminance, 1.0);
        Self {
            rgb: [if is_light { 0 } else { u8::MAX }; 3],
            alpha: OPAQUE,
        }
    }

    /// <https://www.w3.org/TR/css-color-5/#color-mix>, which interpolates premultiplied channels.
    fn mixed(self, other: Self, share: f64) -> Self {
        let own_weight = f64::from(self.alpha) * (1.0 - share);
        let other_weight = f64::from(other.alpha) * share;
        let alpha = own_weight + other_weight;
        let rgb = std::array::from_fn(|channel| {
            let sum = f64::from(self.rgb[channel]) * own_weight
                + f64::from(other.rgb[channel]) * other_weight;
            if alpha > 0.0 { level(sum / alpha) } else { 0 }
        });
        Self {
            rgb,
            alpha: level(alpha),
        }
    }

    /// As it is seen on an opaque `background`.
    fn over(self, background: Self) -> Self {
        let coverage = f64::from(self.alpha) / f64::from(OPAQUE);
        background.opaque().mixed(self.opaque(), coverage)
    }
}

fn unary(text: Option<&str>, result: impl FnOnce(Color) -> Value) -> Outcome {
    text.map_or(Ok(Value::UNDEFINED), |text| Color::parse(text).map(result))
}

fn bounded(value: &Value, name: &str, min: f64, max: f64) -> Result<f64, String> {
    finite(value)
        .ok()
        .filter(|number| (min..=max).contains(number))
        .ok_or_else(|| format!("{name} must be from {min} to {max}, not {value}"))
}

pub(super) fn parse_share(value: &Value) -> Result<f64, String> {
    bounded(value, "share", 0.0, 1.0)
}

pub(super) fn parse_ratio(value: &Value) -> Result<f64, String> {
    bounded(value, "ratio", 1.0, MAX_RATIO)
}

pub(super) fn color(text: Option<&str>) -> Outcome {
    match text {
        // The parser takes hex digits without `#`, which would make colours of "100" and "bad".
        Some(text) if text.trim().bytes().all(|byte| byte.is_ascii_hexdigit()) => {
            Err(not_a_color(text))
        }
        _ => unary(text, Color::hex),
    }
}

pub(super) fn luminance(text: Option<&str>) -> Outcome {
    unary(text, |color| color.luminance().into())
}

pub(super) fn hue(text: Option<&str>) -> Outcome {
    unary(text, |color| color.hue().into())
}

/// Black or white, whichever has the higher contrast ratio with the colour.
pub(super) fn contrast_color(text: Option<&str>) -> Outcome {
    unary(text, |color| color.contrasting().hex())
}

pub(super) fn mix(text: Option<&str>, other: Option<&str>, share: Option<&Value>) -> Outcome {
    let share = share
        .map_or(Ok(DEFAULT_SHARE), parse_share)
        .map_err(invalid)?;
    let Some((text, other)) = text.zip(other) else {
        return Ok(Value::UNDEFINED);
    };
    Ok(Color::parse(text)?.mixed(Color::parse(other)?, share).hex())
}

pub(super) fn readable_on(
    state: &State<'_, '_>,
    text: Option<&str>,
    background: Option<&str>,
    ratio: Option<&Value>,
) -> Outcome {
    let ratio = ratio
        .map_or(Ok(DEFAULT_RATIO), parse_ratio)
        .map_err(invalid)?;
    let Some((text, background)) = text.zip(background) else {
        return Ok(Value::UNDEFINED);
    };
    let color = Color::parse(text)?;
    let background = Color::parse(background)?;
    let target = background.contrasting();
    let background_luminance = background.luminance();
    // The contrast first falls if the background is between the two colours, so a bisection could miss the first mix.
    for step in 0..STEPS {
        state.consume_fuel(1)?;
        let mixed = color.mixed(target, f64::from(step) / f64::from(STEPS));
        if contrast_ratio(mixed.over(background).luminance(), background_luminance) >= ratio {
            return Ok(mixed.hex());
        }
    }
    Ok(target.hex())
}
