//! Placeholders in one string: their syntax, where each type may stand, and how its value is escaped there.

use std::borrow::Cow;
use std::sync::LazyLock;

use framelane_composition::is_media_field;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use regex::Regex;

use super::record::Datum;
use super::units;
use super::variables::Kind;

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// A last line that has reached the path, query or fragment of a URL. `URL:` is a vCard's.
const LINK_PATTERN: &str = r"(?xi)
    (?: ^ | \n ) (?: URL: )?
    (?: [a-z][a-z0-9+.-]* :// [^/?\#\s]* [/?\#]
      | (?: [a-z]+ : )? [^:?\s]* \? [a-z0-9_.-]+ = )
    .* $";
/// Bounds the search, and exceeds what a QR code may hold.
const MAX_LINK_BYTES: usize = 1024;

static LINK: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(LINK_PATTERN).ok());

pub(super) enum Part<'a> {
    Literal(&'a str),
    Placeholder(&'a str),
    /// A placeholder without its end.
    Unclosed,
}

/// Splits `text` at its placeholders.
pub(super) fn parts(mut text: &str) -> impl Iterator<Item = Part<'_>> {
    std::iter::from_fn(move || {
        let (part, rest) = if text.is_empty() {
            return None;
        } else if let Some(rest) = text.strip_prefix(r"\{{") {
            (Part::Literal("{{"), rest)
        } else if let Some(inside) = text.strip_prefix("{{") {
            match split_at_closing(inside) {
                Some((name, rest)) => (Part::Placeholder(name.trim()), rest),
                None => (Part::Unclosed, ""),
            }
        } else {
            let literal = match text.split_once("{{") {
                Some((before, _)) => before.strip_suffix('\\').unwrap_or(before),
                None => text,
            };
            (Part::Literal(literal), &text[literal.len()..])
        };
        text = rest;
        Some(part)
    })
}

/// The same parts, each placeholder with the currency sign that stands beside it.
pub(super) fn parts_with_signs(text: &str) -> impl Iterator<Item = (Part<'_>, Option<&str>)> {
    let mut before = ("", false);
    let mut has_placeholder = false;
    let mut rest = parts(text).peekable();
    let mut ahead = parts(text).skip(2);
    std::iter::from_fn(move || {
        let part = rest.next()?;
        let after_next = ahead.next();
        if let Part::Literal(literal) = part {
            before = (literal, has_placeholder);
            return Some((part, None));
        }
        has_placeholder = true;
        let after = match rest.peek() {
            Some(Part::Literal(literal)) => (*literal, after_next.is_some()),
            _ => ("", false),
        };
        Some((part, units::beside(std::mem::take(&mut before), after)))
    })
}

/// Rejects Jinja's `{{- v }}`, which would negate the value. `source` is the placeholder's content, and a slice of `text`.
pub(super) fn check_whitespace_control(text: &str, source: &str) -> Result<(), &'static str> {
    let has_lone_minus = source
        .strip_prefix('-')
        .is_some_and(|rest| rest.starts_with(char::is_whitespace));
    let offset = source.as_ptr().addr() - text.as_ptr().addr();
    if source.ends_with('-') || has_lone_minus && text[..offset].ends_with("{{") {
        return Err(
            "Jinja's {{- and -}} are not supported; remove the minus, or write {{ -value }} to negate",
        );
    }
    Ok(())
}

/// Splits `text` at the first `}}` outside string literals.
fn split_at_closing(text: &str) -> Option<(&str, &str)> {
    let mut quote = None;
    let mut bytes = text.bytes().enumerate();
    while let Some((index, byte)) = bytes.next() {
        match (quote, byte) {
            (None, b'}') if text[index..].starts_with("}}") => {
                return Some((&text[..index], &text[index + 2..]));
            }
            (None, b'\'' | b'"') => quote = Some(byte),
            (Some(_), b'\\') => _ = bytes.next(),
            (Some(open), _) if open == byte => quote = None,
            _ => {}
        }
    }
    None
}

/// The content of the placeholder that fills `text`.
pub(super) fn sole_placeholder(text: &str) -> Option<&str> {
    let (source, rest) = split_at_closing(text.trim().strip_prefix("{{")?)?;
    rest.is_empty().then(|| source.trim())
}

/// An expression whose braces are optional, without them.
pub(super) fn unbraced(text: &str) -> &str {
    sole_placeholder(text).unwrap_or(text.trim())
}

/// Whether a placeholder after these `literals` of a QR code is in a value of a contact or an event, which a line break
/// would end.
pub(super) fn is_in_vcard_value(literals: &str) -> bool {
    let start = format!("{:.7}", literals.trim_start());
    let line = literals.rsplit_once('\n');
    start.eq_ignore_ascii_case("BEGIN:V") && line.is_some_and(|(_, line)| line.contains(':'))
}

/// What a field is for, as far as substitution depends on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    Text,
    Metadata,
    /// An object whose keys and values are text.
    Pronunciations,
    /// A file name or an object key.
    Name,
    Media,
    Webhook,
    /// The path, query or fragment of a URL in a QR code.
    Link,
    /// `type` and `id`.
    Fixed,
    Other,
}

impl Place {
    /// The place of the field `key` in an object at this place.
    pub(super) fn child(self, key: &str) -> Self {
        match key {
            _ if self == Self::Metadata => self,
            _ if self == Self::Pronunciations => Self::Text,
            "pronunciations" => Self::Pronunciations,
            "metadata" => Self::Metadata,
            "text" | "script" | "prefix" | "suffix" | "font_family" | "word" | "word_boost"
            | "name" | "morph_name" | "qr" | "voice" | "phrase" => Self::Text,
            "output_filename" | "key" => Self::Name,
            "webhook_url" => Self::Webhook,
            "type" | "id" => Self::Fixed,
            _ if is_media_field(key) => Self::Media,
            _ => Self::Other,
        }
    }

    /// The place of a placeholder that follows these `literals` in a QR code. No value decides how another is escaped.
    pub(super) fn in_qr(literals: &str) -> Self {
        let is_link = literals.len() <= MAX_LINK_BYTES
            && LINK.as_ref().is_some_and(|link| link.is_match(literals));
        if is_link { Self::Link } else { Self::Text }
    }

    fn is_url(self) -> bool {
        matches!(self, Self::Media | Self::Webhook)
    }

    /// Whether a placeholder that fills the field keeps its value's type.
    pub(super) fn takes_type(self) -> bool {
        !matches!(self, Self::Text | Self::Metadata | Self::Name)
    }

    /// Why a variable cannot stand here. `literal` is the template's text before the string's first placeholder.
    pub(super) fn rejects(
        self,
        kind: &Kind,
        is_whole: bool,
        literal: &str,
    ) -> Option<&'static str> {
        let has_host = || {
            let rest = literal.split_once("://").map_or("", |(_, rest)| rest);
            rest.trim_start_matches(['/', '\\']).contains(['/', '?'])
        };
        match kind {
            _ if self == Self::Fixed => Some("type and id cannot contain placeholders"),
            Kind::List(_) => Some("a list cannot be substituted: use it in repeat"),
            Kind::Url if self != Self::Media || !is_whole => {
                Some("a url variable must fill a whole media field, such as source_url")
            }
            Kind::Text { .. } | Kind::Date { .. } if self.is_url() && !has_host() => Some(
                "a text variable may only be in the path or query of a URL: use a url variable",
            ),
            Kind::Text { .. } | Kind::Date { .. } if self == Self::Other => Some(
                "a text variable may only be in text, script, pronunciations, prefix, suffix, font_family, word, word_boost, name, \
                 morph_name, qr, voice, locale, metadata, file names and URLs: use a number, color or enum variable",
            ),
            _ => None,
        }
    }

    /// Appends `value` to `text`.
    pub(super) fn append(
        self,
        text: &mut String,
        kind: &Kind,
        value: &Datum,
    ) -> Result<(), String> {
        let value = match value {
            Datum::Null | Datum::List(_) => return Ok(()),
            Datum::Text(value) => Cow::Borrowed(&**value),
            Datum::Date(moment) => Cow::Borrowed(&*moment.written),
            Datum::Number(number, _) if number.is_f64() => {
                number.as_f64().unwrap_or_default().to_string().into()
            }
            Datum::Number(number, _) => number.to_string().into(),
            Datum::Boolean(flag) => flag.to_string().into(),
        };
        let is_untrusted = matches!(kind, Kind::Text { .. } | Kind::Date { .. } | Kind::Color);
        let is_in_url = self.is_url() || self == Self::Link;
        let is_path = || self == Self::Name || is_in_url && !text.contains('?');
        if is_untrusted && matches!(&*value, "." | "..") && is_path() {
            return Err(format!("{value:?} cannot be part of a file name or path"));
        }
        match self {
            Self::Name if is_untrusted => text
                .push_str(&value.replace(|c: char| c.is_control() || c == '/' || c == '\\', "_")),
            _ if is_untrusted && is_in_url => {
                text.extend(utf8_percent_encode(&value, RESERVED));
            }
            _ => text.push_str(&value),
        }
        Ok(())
    }
}
