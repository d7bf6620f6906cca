//! The spellings of lengths, angles, colours, rates, URLs and file names.

use std::f64::consts::PI;

use framelane_types::without_bidi_controls;
use serde_json::Value;
use url::Url;

use super::misfit::Misfit;
use super::names::Named;
use super::spelled::{MAX_NAME, MAX_OBJECT_KEY, MAX_URL};
use crate::output::Container;
use crate::time::{FrameRate, MediaTime};
use crate::{Length, Rgba};

/// Lengths and angles are at most this far from zero.
const MAX_LENGTH: f64 = 100_000.0;

/// Whether a length or an angle is near enough to zero to be meant.
fn bounded(number: f64) -> Result<f64, Misfit> {
    if number.abs() > MAX_LENGTH {
        return Err(Misfit::range(format!(
            "must be from -{MAX_LENGTH} to {MAX_LENGTH}"
        )));
    }
    Ok(number + 0.0)
}

/// A plain decimal such as `-1.5`: no exponent, no infinity.
pub(super) fn decimal(text: &str) -> Option<f64> {
    let digits = text.strip_prefix('-').unwrap_or(text);
    let plain = digits.bytes().all(|b| b.is_ascii_digit() || b == b'.')
        && digits.bytes().any(|b| b.is_ascii_digit());
    plain.then(|| text.parse().ok()).flatten()
}

/// Pixels as a number or `12px`, percent of the axis as `50%`.
pub(super) fn length(value: &Value) -> Result<Length, Misfit> {
    let parsed = match value {
        Value::Number(number) => number.as_f64().map(Length::Px),
        Value::String(text) => {
            if let Some(percent) = text.strip_suffix('%') {
                decimal(percent).map(Length::Percent)
            } else {
                decimal(text.strip_suffix("px").unwrap_or(text)).map(Length::Px)
            }
        }
        _ => None,
    };
    match parsed {
        Some(Length::Px(pixels)) => bounded(pixels).map(Length::Px),
        Some(Length::Percent(percent)) => bounded(percent).map(Length::Percent),
        None => Err(Misfit::of_type(
            "a number of pixels or a string such as \"50%\", \"5vmin\" or \"12px\"",
            value,
        )),
    }
}

/// Percent, as a number or with a percent sign.
pub(super) fn percent(value: &Value) -> Result<f64, Misfit> {
    let parsed = match value {
        Value::Number(number) => number.as_f64(),
        Value::String(text) => decimal(text.strip_suffix('%').unwrap_or(text)),
        _ => None,
    };
    parsed
        .ok_or_else(|| Misfit::of_type("a percentage such as \"120%\" or 120", value))
        .and_then(bounded)
}

/// Degrees, as a number or with a unit: `45deg`, `45°`, `0.5rad`.
pub(super) fn angle(value: &Value) -> Result<f64, Misfit> {
    let parsed = match value {
        Value::Number(number) => number.as_f64(),
        Value::String(text) => {
            if let Some(radians) = text.strip_suffix("rad") {
                decimal(radians).map(|radians| radians * 180.0 / PI)
            } else {
                let degrees = text.strip_suffix("deg").or_else(|| text.strip_suffix('°'));
                decimal(degrees.unwrap_or(text))
            }
        }
        _ => None,
    };
    parsed
        .ok_or_else(|| {
            Misfit::of_type(
                "degrees, or a string such as \"45deg\" or \"0.5rad\"",
                value,
            )
        })
        .and_then(bounded)
}

/// A CSS colour.
pub(super) fn color(value: &Value) -> Result<Rgba, Misfit> {
    if value
        .as_str()
        .is_some_and(|text| text.contains("-gradient("))
    {
        let expected = "a solid colour (use background_gradient for the canvas, or the fill of a shape, for a gradient)";
        return Err(Misfit::of_type(expected, value));
    }
    // The parser also takes hex digits without `#`, which would make colours of "100" and "bad".
    let is_css = |text: &&str| {
        text.len() <= MAX_NAME && !text.trim().bytes().all(|byte| byte.is_ascii_hexdigit())
    };
    let parsed = value
        .as_str()
        .filter(is_css)
        .and_then(|text| csscolorparser::parse(text).ok());
    let expected = "a CSS colour such as \"#ffcc00\", \"red\" or \"rgb(255 204 0 / 50%)\"";
    let [r, g, b, a] = parsed
        .ok_or_else(|| Misfit::of_type(expected, value))?
        .to_rgba8();
    Ok(Rgba { r, g, b, a })
}

/// A number, a decimal in a string, or a fraction in a string.
pub(super) fn frame_rate(value: &Value) -> Result<FrameRate, Misfit> {
    let wrong = || Misfit::of_type("a frame rate such as 30, 29.97 or \"30000/1001\"", value);
    let outside = || {
        Misfit::range("must be from 1 to 240 fps, with at most 3 decimal places or as a fraction")
    };
    let (numerator, denominator) = match value {
        Value::String(text) if text.contains('/') => {
            let (numerator, denominator) = text.split_once('/').ok_or_else(wrong)?;
            let whole = |text: &str| text.bytes().all(|b| b.is_ascii_digit()) && !text.is_empty();
            if !whole(numerator) || !whole(denominator) {
                return Err(wrong());
            }
            (
                numerator.parse().map_err(|_| outside())?,
                denominator.parse().map_err(|_| outside())?,
            )
        }
        _ => {
            let time = match value {
                Value::Number(number) => number.as_f64().and_then(MediaTime::from_json_number),
                Value::String(text) => {
                    let number = decimal(text).ok_or_else(wrong)?;
                    MediaTime::from_json_number(number)
                }
                _ => return Err(wrong()),
            };
            fraction(time.ok_or_else(outside)?).ok_or_else(outside)?
        }
    };
    // Bounds that keep exact arithmetic on frames and times within its range.
    const MOST: u32 = 1_000_000;
    let within = u64::from(numerator) >= u64::from(denominator)
        && u64::from(numerator) <= 240 * u64::from(denominator)
        && numerator <= MOST;
    FrameRate::new(numerator, denominator)
        .filter(|_| within)
        .ok_or_else(outside)
}

/// A decimal rate as a fraction; what NTSC rates are rounded to, to any number of places, means the exact rates.
fn fraction(rate: MediaTime) -> Option<(u32, u32)> {
    const SLACK: f64 = 0.005;
    let ntsc = [24, 30, 48, 60, 120].map(|whole| (whole * 1000, 1001));
    let is_meant = |(above, below): &(u32, u32)| {
        (rate.as_f64() - f64::from(*above) / f64::from(*below)).abs() < SLACK
    };
    if let Some(exact) = ntsc.into_iter().find(is_meant) {
        return Some(exact);
    }
    let scaled = rate.ratio() * 1000;
    let thousandths = scaled.is_integer().then(|| scaled.to_integer())?;
    Some((u32::try_from(thousandths).ok()?, 1000))
}

/// An http or https URL.
pub(super) fn url(value: &Value) -> Result<String, Misfit> {
    let text = value
        .as_str()
        .ok_or_else(|| Misfit::of_type("a URL", value))?;
    if text.len() > MAX_URL {
        return Err(Misfit::range(format!(
            "must have at most {MAX_URL} characters"
        )));
    }
    let url = Url::parse(text).map_err(|_| {
        // The message must not repeat a password.
        let masked = text
            .rsplit_once('@')
            .map(|(_, rest)| Value::from(format!("***@{rest}")));
        Misfit::of_type("an absolute URL", masked.as_ref().unwrap_or(value))
    })?;
    if !matches!(url.scheme(), "http" | "https") {
        return Err(Misfit::range("must be an http or https URL"));
    }
    Ok(text.to_owned())
}

/// The URL of a media field. A local path or `file:` URL is rejected with a pointer to uploads.
pub(super) fn media_url(value: &Value) -> Result<String, Misfit> {
    url(value).map_err(|mut misfit| {
        if value.as_str().is_some_and(is_local_path) {
            misfit.message.push_str(
                "; to use a local file, upload it with POST /v1/uploads and pass the returned source_url \
                 (the framelane CLI accepts paths and uploads them)",
            );
        }
        misfit
    })
}

/// Whether `text` is a file path or a `file:` URL. A Windows drive letter parses as a one-letter scheme.
fn is_local_path(text: &str) -> bool {
    match Url::parse(text) {
        Ok(url) => url.scheme() == "file" || url.scheme().len() == 1,
        Err(error) => error == url::ParseError::RelativeUrlWithoutBase,
    }
}

/// A URL of at most `most` characters.
pub(super) fn bounded_url(value: &Value, most: usize) -> Result<String, Misfit> {
    let text = url(value)?;
    if text.len() > most {
        return Err(Misfit::range(format!(
            "must have at most {most} characters"
        )));
    }
    Ok(text)
}

/// An http or https URL of at most `most` characters, without user and password.
pub(super) fn plain_url(value: &Value, most: usize) -> Result<String, Misfit> {
    let text = bounded_url(value, most)?;
    let has_user =
        Url::parse(&text).is_ok_and(|url| !url.username().is_empty() || url.password().is_some());
    if has_user {
        return Err(Misfit::range("must not contain a username or password"));
    }
    Ok(text)
}

/// The key of an object in a client's bucket.
pub(super) fn object_key(value: &Value) -> Result<String, Misfit> {
    let text = value
        .as_str()
        .ok_or_else(|| Misfit::of_type("a string", value))?;
    if text.is_empty() || text.chars().count() > MAX_OBJECT_KEY {
        return Err(Misfit::range(format!(
            "must have from 1 to {MAX_OBJECT_KEY} characters"
        )));
    }
    if text.chars().any(char::is_control) {
        return Err(Misfit::range("must not contain control characters"));
    }
    // Stores resolve such paths, or refuse them.
    if text
        .split('/')
        .any(|segment| matches!(segment, "" | "." | ".."))
    {
        return Err(Misfit::range(
            "must not start or end with a slash, or contain empty, `.` or `..` segments",
        ));
    }
    Ok(text.to_owned())
}

/// A non-empty string that is not long.
pub(super) fn name(value: &Value) -> Result<String, Misfit> {
    let text = value
        .as_str()
        .ok_or_else(|| Misfit::of_type("a string", value))?;
    if text.is_empty() || text.chars().count() > MAX_NAME {
        return Err(Misfit::range(format!(
            "must have from 1 to {MAX_NAME} characters"
        )));
    }
    Ok(text.to_owned())
}

/// The name of a file, without directories.
pub(super) fn whole_file_name(value: &Value) -> Result<String, Misfit> {
    let text = name(value)?;
    if text.contains(['/', '\\'])
        || text == "."
        || text == ".."
        || text.chars().any(char::is_control)
    {
        return Err(Misfit::range(
            "must be a file name without path separators or control characters",
        ));
    }
    Ok(text)
}

/// The same without the extension that the format adds.
pub(super) fn file_name(value: &Value) -> Result<String, Misfit> {
    let text = whole_file_name(value)?;
    let extension = text
        .rsplit_once('.')
        .map(|(_, extension)| extension.to_ascii_lowercase());
    if extension.is_some_and(|e| Container::all().any(|one| one.name() == e)) {
        return Err(Misfit::range(
            "must not include an extension; it is added from output_format",
        ));
    }
    Ok(without_bidi_controls(&text))
}

#[cfg(test)]
mod tests;
