//! Templates and values that are valid, but probably not meant. Messages quote no value, because they outlive a purge.

use std::collections::HashSet;

use serde_json::Value;

use super::notation::{self, Mark};
use super::variables::{Kind, Variable, Variables, is_name};
use super::{MAX_VIOLATIONS, Template, Values, expression};
use crate::composition::{Warning, WarningCode, item, member};

pub(super) const PADDED: &str = "the number is drawn without its leading or trailing zeros; to keep them, format it, as in {{ price|number(2) }}, or make the variable a text";
/// The fields whose text is drawn.
pub(super) const DRAWN: [&str; 3] = ["text", "prefix", "suffix"];

/// Whether two of a repeated element's `copies` have the same time and position. Scenes without `time` are in sequence,
/// and a box lays out its children.
pub(super) fn pile_up(container: &Value, copies: &[Value]) -> bool {
    const PLACEMENT: [&str; 17] = [
        "time",
        "x",
        "y",
        "x_anchor",
        "y_anchor",
        "scale",
        "z_rotation",
        "z_index",
        "keyframes",
        "motion",
        "path",
        "points",
        "offset_path",
        "offset_distance",
        "mask",
        "trim",
        "word_animation",
    ];
    let placed = copies.iter().filter(|copy| {
        let is_laid_out =
            container["type"] == "box" && copy["position"] != "absolute" && copy["type"] != "audio";
        !is_laid_out
            && copy["visible"] != false
            && (copy["type"] != "scene" || !copy["time"].is_null())
    });
    let mut seen = HashSet::new();
    placed
        .map(|copy| PLACEMENT.map(|field| &copy[field]))
        .any(|placement| !seen.insert(placement))
}

/// The path of a value without the index of its list item.
pub(super) fn unindexed(path: &str) -> String {
    path.split(['[', ']']).step_by(2).collect()
}

/// Finds drawn text that looks like a placeholder but is none, in a composition, an element or a span.
pub(super) fn literal_placeholders(
    container: &Value,
    path: &str,
    variables: Option<&Variables>,
    warnings: &mut Vec<Warning>,
) {
    let counter = &container["counter"];
    for (field, text) in [
        ("text", &container["text"]),
        ("speech.text", &container["speech"]["text"]),
        ("qr", &container["qr"]),
        ("script", &container["script"]),
        ("counter.prefix", &counter["prefix"]),
        ("counter.suffix", &counter["suffix"]),
    ] {
        let text = text.as_str().unwrap_or_default();
        let mut braced = text
            .split('{')
            .skip(1)
            .filter_map(|rest| rest.split_once('}'))
            .map(|(name, after)| (name.trim(), after.starts_with('}')));
        let (is_found, message) = match variables {
            Some(_) if text.contains("{% end") => (
                true,
                "a Jinja statement is drawn as it is; write {{ a if condition else b }}, or use repeat",
            ),
            Some(variables) => (
                braced.any(|(name, is_double)| !is_double && is_declared(variables, name)),
                "a variable's name in single braces is drawn as it is; write {{name}}",
            ),
            None => (
                braced.any(|(name, is_double)| is_double && is_placeholder(name)),
                "a placeholder is drawn as it is, because the composition has no variables; declare it there",
            ),
        };
        if is_found && warnings.len() < MAX_VIOLATIONS {
            warnings.push(Warning::of(
                format!("{path}.{field}"),
                WarningCode::PlaceholderIgnored,
                message,
            ));
        }
    }
    for list in ["elements", "spans"] {
        for (index, child) in container[list].as_array().into_iter().flatten().enumerate() {
            literal_placeholders(
                child,
                &item(&member(path, list), index),
                variables,
                warnings,
            );
        }
    }
}

/// Whether text in double braces is a name, or an expression with a word in it.
fn is_placeholder(text: &str) -> bool {
    text.split('.').all(is_name)
        || text.contains(char::is_alphabetic) && expression::parse(text).is_ok()
}

/// Whether `name` is a variable, or has the form `alias.field` for a field of a list.
fn is_declared(variables: &Variables, name: &str) -> bool {
    match name.split_once('.') {
        Some((_, field)) => variables.0.iter().any(
            |variable| matches!(&variable.kind, Kind::List(fields) if fields.get(field).is_some() || is_declared(fields, name)),
        ),
        None => variables.get(name).is_some(),
    }
}

/// A URL within another one follows a slash or `=`, and one of a list follows a separator.
fn has_several_urls(text: &str) -> bool {
    let parts = text.split([',', ';', '|', ' ', '\n']);
    parts
        .filter(|part| part.starts_with("http://") || part.starts_with("https://"))
        .count()
        > 1
}

/// Whether a valid list, which may be JSON in a string, has no item.
fn is_empty_list(list: &Value) -> bool {
    match list {
        Value::String(json) => !json.is_empty() && !json.contains('{'),
        _ => list.as_array().is_some_and(Vec::is_empty),
    }
}

impl Template {
    /// Warns about the values that count among `given`, as they were sent.
    pub(super) fn check_values(
        &self,
        variables: &Variables,
        given: &[&Values],
        path: &str,
        warnings: &mut Vec<Warning>,
    ) {
        for variable in variables.0.iter() {
            self.check_value(variable, given, path, warnings);
        }
    }

    /// The same for one variable.
    pub(super) fn check_value(
        &self,
        variable: &Variable,
        given: &[&Values],
        path: &str,
        warnings: &mut Vec<Warning>,
    ) {
        let path = || member(path, &variable.name);
        let value = given
            .iter()
            .find_map(|values| values.get(&variable.name).filter(|value| !value.is_null()));
        let message = match (&variable.kind, value) {
            (Kind::Text { .. }, Some(Value::String(text)))
                if variable.default.is_none() && text.trim().is_empty() =>
            {
                "the required text is empty; if that is intended, give the variable a default"
            }
            (Kind::Number { .. }, Some(Value::String(text)))
                if notation::has_padding(text, Mark::Point)
                    && self.drawn.contains(&unindexed(&path())) =>
            {
                PADDED
            }
            (Kind::Url, Some(Value::String(url))) if has_several_urls(url) => {
                "the value has several URLs, and is requested as one; choose one in columns, as with {{ images|split(',')|first }}"
            }
            (Kind::List(_), Some(list)) if variable.default.is_none() && is_empty_list(list) => {
                "the required list is empty; if that is intended, give the variable the default []"
            }
            (Kind::List(fields), Some(Value::Array(items))) => {
                for (index, given) in items.iter().filter_map(Value::as_object).enumerate() {
                    self.check_values(fields, &[given], &item(&path(), index), warnings);
                }
                return;
            }
            _ => return,
        };
        if warnings.len() < MAX_VIOLATIONS {
            warnings.push(Warning::of(path(), WarningCode::SuspiciousValue, message));
        }
    }
}
