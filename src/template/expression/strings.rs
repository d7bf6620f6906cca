//! Jinja's string filters, and those for grapheme clusters. A null stays null. `minijinja` charges fuel for a filter's input
//! and result; a filter whose result can be many times its input charges before it allocates.

use std::collections::BTreeSet;

use icu_casemap::CaseMapper;
use icu_casemap::options::{LeadingAdjustment, TitlecaseOptions};
use icu_properties::CodePointMapData;
use icu_properties::props::{GeneralCategory, GeneralCategoryGroup};
use minijinja::{State, Value};
use unicode_segmentation::UnicodeSegmentation;

use super::context::locale;
use super::filters::{Outcome, charge_bytes, invalid};

// Jinja's defaults for `truncate`.
const DEFAULT_LENGTH: usize = 255;
const DEFAULT_END: &str = "...";
const DEFAULT_LEEWAY: usize = 5;
const DEFAULT_INITIALS: usize = 2;
/// The HTML elements that separate words.
const BLOCK_TAGS: &str = "br p div li ul ol dt dd tr td th hr h1 h2 h3 h4 h5 h6 blockquote";

pub(super) fn parse_count(value: &Value, name: &str) -> Result<usize, String> {
    usize::try_from(value.clone())
        .map_err(|_| format!("{name} must be an integer of at least 0, not {value}"))
}

fn count_or(value: Option<&Value>, name: &str, default: usize) -> Outcome<usize> {
    value
        .map_or(Ok(default), |value| parse_count(value, name))
        .map_err(invalid)
}

/// Joins the segments, each with its first character in title case and the others in lower case.
fn titlecased<'a>(state: &State<'_, '_>, segments: impl Iterator<Item = &'a str>) -> Outcome {
    let language = locale(state).id;
    let mut options = TitlecaseOptions::default();
    // Otherwise `1st` would become `1St`.
    options.leading_adjustment = Some(LeadingAdjustment::None);
    let mut result = String::new();
    for segment in segments {
        state.consume_fuel(1)?;
        result.push_str(
            &CaseMapper::new()
                .titlecase_segment_with_only_case_data_to_string(segment, &language, options),
        );
    }
    Ok(result.into())
}

pub(super) fn title(state: &State<'_, '_>, text: Option<&str>) -> Outcome {
    let precedes_word = |c: char| c.is_whitespace() || "-({[<".contains(c);
    text.map_or(Ok(Value::UNDEFINED), |text| {
        titlecased(
            state,
            text.split_inclusive(precedes_word).flat_map(name_parts),
        )
    })
}

/// Splits `O'Brien` and `D'Arcy` after the apostrophe. Jinja would write `O'brien`.
fn name_parts(word: &str) -> impl Iterator<Item = &str> {
    let name = word
        .strip_prefix(['O', 'o', 'D', 'd', 'L', 'l'])
        .and_then(|rest| rest.strip_prefix(['\'', '’']))
        .filter(|name| name.chars().nth(1).is_some_and(char::is_alphabetic))
        .unwrap_or(word);
    [&word[..word.len() - name.len()], name]
        .into_iter()
        .filter(|part| !part.is_empty())
}

pub(super) fn capitalize(state: &State<'_, '_>, text: Option<&str>) -> Outcome {
    text.map_or(Ok(Value::UNDEFINED), |text| {
        titlecased(state, std::iter::once(text))
    })
}

pub(super) fn trim(text: Option<&str>, characters: Option<&str>) -> Value {
    text.map_or(Value::UNDEFINED, |text| match characters {
        Some(characters) => {
            let characters: BTreeSet<char> = characters.chars().collect();
            text.trim_matches(|c| characters.contains(&c)).into()
        }
        None => text.trim().into(),
    })
}

/// Unlike Jinja's, it counts grapheme clusters.
pub(super) fn truncate(
    text: Option<&str>,
    length: Option<&Value>,
    killwords: Option<&Value>,
    end: Option<&str>,
    leeway: Option<&Value>,
) -> Outcome {
    let length = count_or(length, "length", DEFAULT_LENGTH)?;
    let leeway = count_or(leeway, "leeway", DEFAULT_LEEWAY)?;
    let end = end.unwrap_or(DEFAULT_END);
    let kept = length.checked_sub(clusters(end).count()).ok_or_else(|| {
        invalid(format!(
            "the length {length} is less than that of the end '{end:.32}'"
        ))
    })?;
    let Some(text) = text else {
        return Ok(Value::UNDEFINED);
    };
    if clusters(text).nth(length.saturating_add(leeway)).is_none() {
        return Ok(text.into());
    }
    let bytes: usize = clusters(text).take(kept).map(str::len).sum();
    let mut start = &text[..bytes];
    if !killwords.is_some_and(Value::is_true) {
        start = start.rsplit_once(' ').map_or(start, |(words, _)| words);
    }
    Ok([start, end].concat().into())
}

pub(super) fn replace(
    state: &State<'_, '_>,
    value: &Value,
    old: Option<&str>,
    new: Option<&str>,
    count: Option<&Value>,
) -> Outcome {
    let Some((text, old)) = value.as_str().zip(old) else {
        return Ok(value.clone());
    };
    let new = new.unwrap_or_default();
    let count = text
        .matches(old)
        .take(count_or(count, "count", usize::MAX)?)
        .count();
    charge_bytes(state, count.saturating_mul(new.len()))?;
    Ok(text.replacen(old, new, count).into())
}

/// Removes HTML tags and comments, decodes entities and collapses white space. Unlike Jinja's, it keeps paragraphs apart,
/// and keeps a `<` that starts no tag.
pub(super) fn striptags(state: &State<'_, '_>, html: Option<&str>) -> Outcome {
    let Some(mut rest) = html else {
        return Ok(Value::UNDEFINED);
    };
    let mut text = String::new();
    while let Some((before, inside)) = rest.split_once('<') {
        state.consume_fuel(1)?;
        if !inside.starts_with(|c: char| c.is_ascii_alphabetic() || "/!?".contains(c)) {
            text.extend([before, "<"]);
            rest = inside;
            continue;
        }
        let end = if inside.starts_with("!--") {
            "-->"
        } else {
            ">"
        };
        let Some((tag, after)) = inside.split_once(end) else {
            break;
        };
        text.push_str(before);
        let name = tag
            .trim_matches('/')
            .split_whitespace()
            .next()
            .unwrap_or_default();
        if BLOCK_TAGS
            .split(' ')
            .any(|block| block.eq_ignore_ascii_case(name))
        {
            text.push(' ');
        }
        rest = after;
    }
    text.push_str(rest);
    let collapsed = Vec::from_iter(text.split_whitespace()).join(" ");
    Ok(Value::from(&*html_escape::decode_html_entities(&collapsed)))
}

/// Python's `str.split`. A null has no parts.
pub(super) fn split(
    state: &State<'_, '_>,
    text: Option<&str>,
    separator: Option<&str>,
    maxsplit: Option<&Value>,
) -> Outcome {
    let max_cuts = count_or(maxsplit, "maxsplit", usize::MAX)?;
    if separator == Some("") {
        return Err(invalid("the separator of split must not be empty"));
    }
    let mut parts = Vec::new();
    let mut remaining = text;
    while let Some(mut rest) = remaining {
        state.consume_fuel(1)?;
        let cut = if let Some(separator) = separator {
            rest.split_once(separator)
        } else {
            rest = rest.trim_start();
            if rest.is_empty() {
                break;
            }
            rest.split_once(char::is_whitespace)
        };
        let cut = cut.filter(|_| parts.len() < max_cuts);
        parts.push(Value::from(cut.map_or(rest, |(part, _)| part)));
        remaining = cut.map(|(_, after)| after);
    }
    Ok(parts.into())
}

/// The characters that a field of this QR payload escapes.
pub(super) fn qr_reserved(format: &str) -> Result<&'static str, String> {
    match format {
        "wifi" | "mecard" => Ok("\\;,:\""),
        "vcard" => Ok("\\;,\r\n"),
        _ => Err(format!(
            "the format must be 'wifi', 'mecard' or 'vcard', not '{format:.32}'"
        )),
    }
}

pub(super) fn qr_escape(text: Option<&str>, format: Option<&str>) -> Outcome {
    let reserved = qr_reserved(format.unwrap_or("wifi")).map_err(invalid)?;
    let Some(text) = text else {
        return Ok(Value::UNDEFINED);
    };
    let mut escaped = String::new();
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        match character {
            _ if !reserved.contains(character) => escaped.push(character),
            '\r' if characters.peek() == Some(&'\n') => {}
            '\r' | '\n' => escaped.push_str("\\n"),
            _ => escaped.extend(['\\', character]),
        }
    }
    Ok(escaped.into())
}

pub(super) fn wordcount(text: Option<&str>) -> usize {
    text.unwrap_or_default().unicode_words().count()
}

/// The extended grapheme clusters of UAX #29.
fn clusters(text: &str) -> impl Iterator<Item = &str> {
    let is_extended = true;
    text.graphemes(is_extended)
}

pub(super) fn graphemes(state: &State<'_, '_>, text: Option<&str>) -> Outcome {
    clusters(text.unwrap_or_default())
        .map(|cluster| state.consume_fuel(1).map(|()| Value::from(cluster)))
        .collect()
}

/// The first grapheme cluster of each of the first words, after any punctuation and invisible characters.
pub(super) fn initials(text: Option<&str>, count: Option<&Value>) -> Outcome {
    let count = count_or(count, "count", DEFAULT_INITIALS)?;
    let is_skipped = |character: char| {
        let category = CodePointMapData::<GeneralCategory>::new().get(character);
        GeneralCategoryGroup::Punctuation.contains(category)
            || matches!(category, GeneralCategory::Format | GeneralCategory::Control)
    };
    Ok(text.map_or(Value::UNDEFINED, |text| {
        let initials = text
            .split_whitespace()
            .filter_map(|word| clusters(word).find(|cluster| !cluster.chars().all(is_skipped)));
        initials.take(count).collect::<String>().into()
    }))
}
