//! Templates and values that are valid, but probably not meant. Messages quote no value, because they outlive a purge.

use framelane_composition::{Warning, WarningCode, item, member};
use serde_json::Value;

use super::notation::{self, Mark, Written};
use super::number_uses::Unit;
use super::variables::{Kind, Variable, Variables};
use super::{Template, Values, add_warning};
use crate::tables::formula_errors::{IS_FORMULA_ERROR, is_formula_error};

pub(super) const PADDED: &str = "the number is drawn without its leading or trailing zeros; to keep them, format it, as in {{ price|number(2) }}, or make the variable a text";
/// The fields whose text is drawn.
pub(super) const DRAWN: [&str; 3] = ["text", "prefix", "suffix"];

/// The path of a value without the index of its list item.
pub(super) fn unindexed(path: &str) -> String {
    path.split(['[', ']']).step_by(2).collect()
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
            (Kind::Text { .. }, Some(Value::String(text))) if is_formula_error(text.trim()) => {
                let message =
                    format!("the value {IS_FORMULA_ERROR}; correct that, or exclude the row");
                return add_warning(
                    warnings,
                    Warning::of(path(), WarningCode::FormulaError, message),
                );
            }
            (Kind::Number { .. }, Some(Value::String(text)))
                if notation::has_padding(text, Mark::Point) && self.drops_zeros(text, &path()) =>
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
        add_warning(
            warnings,
            Warning::of(path(), WarningCode::SuspiciousValue, message),
        );
    }

    /// Whether the number at `path`, whose `text` has leading or trailing zeros, is drawn without them.
    pub(super) fn drops_zeros(&self, text: &str, path: &str) -> bool {
        self.drawn.contains(&unindexed(path))
            && !(Written::of(text) == Written::Cents && self.shown(path).has(&Unit::Cents))
    }
}
