//! Fields whose values are strings, or numbers with a unit, of a spelling of their own.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use super::css::Viewport;
use super::misfit::{Misfit, keep};
use super::notation;
use super::numbers::whole;
use super::object::{Described, Kind};
use super::report::Report;
use crate::locale::{invalid_locale, parse_locale};
use crate::time::FrameRate;
use crate::{Length, Rgba, Size, TrackChoice};

/// Characters in a name.
pub(super) const MAX_NAME: usize = 255;
/// Characters in a URL.
pub(super) const MAX_URL: usize = 4096;
/// Characters in an object's key.
pub(super) const MAX_OBJECT_KEY: usize = 512;

/// Characters in the text of a voice.
pub(crate) const MAX_SPOKEN: usize = 4096;
const MAX_PRONUNCIATIONS: usize = 100;

/// Pixels, percent or a viewport unit.
const LENGTH: &str = r"^-?[0-9]+(\.[0-9]+)?(%|px|vw|vh|vmin|vmax)?$";

const LANGUAGE_TAG: &str = "^[A-Za-z]{2,3}([-_][A-Za-z0-9]+)*$";

/// A value with a spelling.
pub(crate) struct Spelled<T: 'static> {
    read: fn(&Value) -> Result<T, Misfit>,
    schema: fn() -> Value,
    /// One in JSON.
    #[cfg(test)]
    example: &'static str,
}

/// Declares spellings.
macro_rules! spelled {
    ($( $(#[$about:meta])* $name:ident: $type:ty = $read:expr, $schema:expr, $example:literal; )*) => { $(
        $(#[$about])*
        pub(crate) const $name: Spelled<$type> = Spelled {
            read: $read,
            schema: || $schema,
            #[cfg(test)]
            example: $example,
        };
    )* };
}

/// A position along an axis.
pub(crate) const POSITION: Viewport<Spelled<Length>> = Viewport(ANY_LENGTH);
/// A length that is not negative.
pub(crate) const DISTANCE: Viewport<Spelled<Length>> = Viewport(UNSIGNED_LENGTH);
/// A size: a length from zero, or "auto".
pub(crate) const EXTENT: Viewport<Spelled<Size>> = Viewport(UNSIGNED_OR_AUTO);
/// Any length, or "auto".
pub(crate) const MARGIN: Viewport<Spelled<Size>> = Viewport(Spelled {
    read: length_or_auto,
    ..UNSIGNED_OR_AUTO
});

spelled! {
    ANY_LENGTH: Length = notation::length,
        json!({ "anyOf": [{ "type": "number" }, { "type": "string", "pattern": LENGTH }] }), r#""7%""#;
    UNSIGNED_LENGTH: Length = distance,
        json!({ "anyOf": [{ "type": "number", "minimum": 0 }, { "type": "string", "pattern": LENGTH }] }),
        r#""7%""#;
    UNSIGNED_OR_AUTO: Size = extent,
        json!({ "anyOf": [
            { "type": "number", "minimum": 0 },
            { "const": "auto" },
            { "type": "string", "pattern": LENGTH },
        ] }),
        r#""7%""#;
    /// A factor, in percent with or without its sign.
    FACTOR: f64 = |value| Ok(notation::percent(value)? / 100.0),
        json!({ "anyOf": [
            { "type": "number" },
            { "type": "string", "pattern": r"^-?[0-9]+(\.[0-9]+)?%?$" },
        ] }),
        "7";
    /// A magnification, in percent.
    ZOOM: f64 = zoom,
        json!({ "anyOf": [
            { "type": "number", "minimum": 100, "maximum": 1000 },
            { "type": "string", "pattern": r"^[0-9]+(\.[0-9]+)?%?$" },
        ] }),
        "200";
    /// Degrees, or a string with a unit.
    ANGLE: f64 = notation::angle,
        json!({ "anyOf": [
            { "type": "number" },
            { "type": "string", "pattern": r"^-?[0-9]+(\.[0-9]+)?(deg|°|rad)?$" },
        ] }),
        "7";
    /// A CSS colour.
    COLOR: Rgba = notation::color,
        json!({ "type": "string", "format": "color", "maxLength": MAX_NAME }), r##""#123456""##;
    /// Frames a second: a number, or a fraction in a string.
    FRAME_RATE: FrameRate = notation::frame_rate,
        json!({ "anyOf": [
            { "type": "number", "minimum": 1, "maximum": 240 },
            { "type": "string", "pattern": r"^[0-9]+(\.[0-9]+|/[0-9]+)?$" },
        ] }),
        "25";
    /// Which of several tracks: its number from 0, or a language.
    TRACK: TrackChoice = track,
        json!({ "anyOf": [
            { "type": "integer", "minimum": 0, "maximum": 255 },
            { "type": "string", "minLength": 1, "maxLength": 35 },
        ] }),
        "7";
    /// A language that Whisper knows, without its region.
    LANGUAGE: String = language,
        json!({ "type": "string", "pattern": LANGUAGE_TAG, "maxLength": MAX_NAME }), r#""de""#;
    /// The same, or any other language of ISO 639.
    TEXT_LANGUAGE: String = text_language,
        json!({ "type": "string", "pattern": LANGUAGE_TAG, "maxLength": MAX_NAME }), r#""de""#;
    /// A BCP 47 tag.
    LOCALE: String = locale, json!({ "type": "string" }), r#""de-DE""#;
    /// A non-empty string of at most 255 characters.
    NAME: String = notation::name,
        json!({ "type": "string", "minLength": 1, "maxLength": MAX_NAME }), r#""other""#;
    /// The text of a voice.
    SPOKEN_TEXT: String = spoken_text, json!({ "type": "string", "maxLength": MAX_SPOKEN }), r#""other""#;
    /// Words to find in speech.
    PHRASE: String = phrase, json!({ "type": "string", "minLength": 1, "maxLength": MAX_SPOKEN }), r#""other""#;
    /// A name that can be one segment of a URL's path.
    VOICE: String = voice, json!({ "type": "string", "minLength": 1, "maxLength": MAX_NAME }), r#""other""#;
    /// Phrases, and how they are spoken.
    PRONUNCIATIONS: BTreeMap<String, String> = pronunciations,
        json!({
            "type": "object",
            "additionalProperties": { "type": "string", "maxLength": MAX_NAME },
            "maxProperties": MAX_PRONUNCIATIONS,
        }),
        r#"{"a": "b"}"#;
    /// A file name without directories and extension.
    FILE_NAME: String = notation::file_name,
        json!({ "type": "string", "minLength": 1, "maxLength": MAX_NAME }), r#""other""#;
    /// The name of a file that is there already: with its extension, without directories.
    WHOLE_FILE_NAME: String = notation::whole_file_name,
        json!({ "type": "string", "minLength": 1, "maxLength": MAX_NAME }), r#""other""#;
    /// The key of an object in a bucket.
    OBJECT_KEY: String = notation::object_key,
        json!({ "type": "string", "minLength": 1, "maxLength": MAX_OBJECT_KEY }), r#""other""#;
}

/// An http or https URL. The contract uses it as [`super::references::MEDIA_URL`].
pub(super) const HTTP_URL: Spelled<String> = Spelled {
    read: notation::media_url,
    schema: || json!({ "type": "string", "format": "uri", "maxLength": MAX_URL }),
    #[cfg(test)]
    example: r#""https://a.example/other""#,
};

fn spoken_text(value: &Value) -> Result<String, Misfit> {
    let text = value
        .as_str()
        .ok_or_else(|| Misfit::of_type("a string", value))?;
    match text.chars().count() {
        ..=MAX_SPOKEN => Ok(text.to_owned()),
        count => Err(Misfit::range(format!(
            "has {count} characters; the limit is {MAX_SPOKEN}: divide it among several elements"
        ))),
    }
}

fn phrase(value: &Value) -> Result<String, Misfit> {
    let text = spoken_text(value)?;
    if text.contains(char::is_alphanumeric) {
        Ok(text)
    } else {
        Err(Misfit::range("must contain a letter or a digit"))
    }
}

fn locale(value: &Value) -> Result<String, Misfit> {
    let tag = value
        .as_str()
        .ok_or_else(|| Misfit::of_type("a string", value))?;
    parse_locale(tag).ok_or_else(|| Misfit::range(invalid_locale(tag)))?;
    Ok(tag.to_owned())
}

fn voice(value: &Value) -> Result<String, Misfit> {
    let name = notation::name(value)?;
    if matches!(&*name, "." | "..") || name.contains(char::is_control) {
        return Err(Misfit::range(format!(
            "{value} is not the name or ID of a voice"
        )));
    }
    Ok(name)
}

fn pronunciations(value: &Value) -> Result<BTreeMap<String, String>, Misfit> {
    let entries = value
        .as_object()
        .ok_or_else(|| Misfit::of_type("an object", value))?;
    if entries.len() > MAX_PRONUNCIATIONS {
        return Err(Misfit::range(format!(
            "has {} entries; the limit is {MAX_PRONUNCIATIONS}",
            entries.len()
        )));
    }
    let mut read = BTreeMap::new();
    // A blank cell of a batch must not silence a word.
    for (phrase, spoken) in entries.iter().filter(|(_, spoken)| *spoken != "") {
        let spoken = notation::name(spoken).map_err(|misfit| Misfit {
            message: format!("the pronunciation of {phrase:?} {}", misfit.message),
            ..misfit
        })?;
        if !phrase.trim().is_empty() && !spoken.trim().is_empty() {
            read.insert(phrase.trim().to_owned(), spoken);
        }
    }
    Ok(read)
}

/// Whether Whisper knows the language with this code.
pub(crate) fn is_transcribable(code: &str) -> bool {
    const KNOWN: &str = "af am ar as az ba be bg bn bo br bs ca cs cy da de el en es et eu fa fi fo fr gl gu ha haw he hi hr ht hu \
        hy id is it ja jw ka kk km kn ko la lb ln lo lt lv mg mi mk ml mn mr ms mt my ne nl nn no oc pa pl ps pt ro ru sa sd si sk sl \
        sn so sq sr su sv sw ta te tg th tk tl tr tt uk ur uz vi yi yo zh";
    KNOWN.split(' ').any(|known| known == code)
}

/// The message for a language that cannot be used.
pub(crate) fn unsupported_language(value: &Value) -> String {
    format!("unsupported language {value}; use an ISO 639-1 code such as \"en\", or omit it")
}

fn language(value: &Value) -> Result<String, Misfit> {
    let tag = notation::name(value)?.to_ascii_lowercase();
    let code = match tag.split(['-', '_']).next().unwrap_or_default() {
        "nb" => "no",
        "jv" => "jw",
        "fil" => "tl",
        code => code,
    };
    is_transcribable(code)
        .then(|| code.to_owned())
        .ok_or_else(|| Misfit::range(unsupported_language(value)))
}

fn text_language(value: &Value) -> Result<String, Misfit> {
    language(value).or_else(|misfit| {
        let locale = value.as_str().and_then(parse_locale).ok_or(misfit)?;
        Ok(locale.id.language.to_string())
    })
}

impl<T> Described for Spelled<T> {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        (self.schema)()
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        serde_json::from_str(self.example).expect("an example in JSON")
    }
}

impl<T: PartialEq + Clone + std::fmt::Debug> Kind for Spelled<T> {
    type Given = T;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<T> {
        keep((self.read)(value), path, report)
    }
}

/// An http or https URL without user and password, and of a length of its own.
pub(crate) struct PlainUrl {
    /// Most characters.
    pub(crate) most: usize,
}

impl Described for PlainUrl {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({ "type": "string", "format": "uri", "maxLength": self.most })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        HTTP_URL.another()
    }
}

impl Kind for PlainUrl {
    type Given = String;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<String> {
        keep(notation::plain_url(value, self.most), path, report)
    }
}

/// The URL of a webhook receiver, which may have credentials.
pub(crate) struct WebhookUrl;

impl WebhookUrl {
    /// The hosted API's limit.
    const MOST: usize = 2083;
}

impl Described for WebhookUrl {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({ "type": "string", "format": "uri", "maxLength": Self::MOST })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        HTTP_URL.another()
    }
}

impl Kind for WebhookUrl {
    type Given = String;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<String> {
        keep(notation::bounded_url(value, Self::MOST), path, report)
    }
}

/// A number from 0 to 255, or a language tag.
fn track(value: &Value) -> Result<TrackChoice, Misfit> {
    const LONGEST: usize = 35;
    let Value::String(language) = value else {
        return whole(value, u8::MIN, u8::MAX).map(TrackChoice::Number);
    };
    let is_tag = (1..=LONGEST).contains(&language.len())
        && language
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    if is_tag {
        Ok(TrackChoice::Language(language.clone()))
    } else {
        Err(Misfit::range(
            "must be a language tag such as `eng` or `de-CH`",
        ))
    }
}

fn distance(value: &Value) -> Result<Length, Misfit> {
    let length = notation::length(value)?;
    if length.number() < 0.0 {
        return Err(Misfit::range("must not be negative"));
    }
    Ok(length)
}

fn extent(value: &Value) -> Result<Size, Misfit> {
    match length_or_auto(value)? {
        Size::Length(length) if length.number() < 0.0 => Err(Misfit::range("must not be negative")),
        size => Ok(size),
    }
}

fn length_or_auto(value: &Value) -> Result<Size, Misfit> {
    if value == "auto" {
        return Ok(Size::Auto);
    }
    notation::length(value).map(Size::Length)
}

fn zoom(value: &Value) -> Result<f64, Misfit> {
    match notation::percent(value)? {
        percent @ 100.0..=1000.0 => Ok(percent / 100.0),
        percent => Err(Misfit::range(format!(
            "must be from 100 to 1000 percent, not {percent}"
        ))),
    }
}
