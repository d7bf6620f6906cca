//! The unused list items of a row. An unticked checkbox, or an `IF` without an alternative, leaves `FALSE` in their cells,
//! and a left join `NULL`.

use serde_json::Value;

use crate::Values;
use crate::variables::{Kind, Variable, Variables};

/// Not `no` or `0`, which are content outside a boolean.
const FALSE: [&str; 7] = [
    "FALSE", "FALSCH", "FAUX", "FALSO", "ONWAAR", "FAŁSZ", "ЛОЖЬ",
];

pub(super) fn is_false(cell: &str) -> bool {
    FALSE
        .iter()
        .any(|word| word.eq_ignore_ascii_case(cell.trim()))
}

pub(super) fn is_null(cell: &str) -> bool {
    matches!(cell.trim(), "NULL" | "null" | r"\N")
}

pub(super) fn is_blank_or_false(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => true,
        Value::String(text) => text.trim().is_empty() || is_false(text),
        _ => false,
    }
}

/// Whether an item has no content and lacks a required field.
pub(super) fn is_blank_item(fields: &Variables, item: &Values) -> bool {
    let is_filler = |(name, value): (&String, &Value)| {
        is_blank_or_false(value)
            || value.as_str().is_some_and(is_null)
            || fields.get(name).is_some_and(|field| {
                matches!(field.kind, Kind::Boolean)
                    && field.kind.converted(value) == Some(Value::Bool(false))
            })
    };
    let has_value = |field: &Variable| match (&field.kind, field.value_in(&[item])) {
        (Kind::Boolean, Some(_)) | (Kind::Text { .. }, Some(Value::String(_))) => true,
        (Kind::Url, Some(Value::String(url))) => !is_false(url),
        (Kind::Enum(options), Some(Value::String(text))) => options
            .iter()
            .any(|option| option.eq_ignore_ascii_case(text)),
        _ => false,
    };
    item.iter().all(is_filler)
        && fields
            .0
            .iter()
            .any(|field| field.default.is_none() && !has_value(field))
}
