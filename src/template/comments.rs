//! `comment`, which is dropped unread from the composition, its definitions and its array items other than groups.

use framelane_composition::{Violation, item, member};
use serde_json::Value;

use super::fields::wrong_type;

const COMMENT: &str = "comment";
/// The keys of these objects are the author's, and groups take no directives.
const OPAQUE: [&str; 4] = ["metadata", "variables", "values", "groups"];

/// Whether any object in `value` has the key.
pub(super) fn may_have(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(may_have),
        Value::Object(fields) => fields
            .iter()
            .any(|(key, value)| key == COMMENT || may_have(value)),
        _ => false,
    }
}

/// Removes the comments of a request.
pub(super) fn remove(request: &mut Value) -> Result<(), Violation> {
    if !may_have(request) {
        return Ok(());
    }
    let define = request.get_mut("define").and_then(Value::as_object_mut);
    for (name, definition) in define.into_iter().flatten() {
        take(definition, &member("define", name))?;
    }
    take(request, "")?;
    remove_within(request, "")
}

fn take(object: &mut Value, path: &str) -> Result<(), Violation> {
    let fields = object.as_object_mut();
    match fields.and_then(|fields| fields.shift_remove(COMMENT)) {
        None | Some(Value::Null | Value::String(_)) => Ok(()),
        Some(other) => Err(wrong_type(&member(path, COMMENT), "a string", &other)),
    }
}

fn remove_within(value: &mut Value, path: &str) -> Result<(), Violation> {
    let is_container = |value: &Value| value.is_object() || value.is_array();
    match value {
        Value::Array(items) => {
            for (index, one) in items.iter_mut().enumerate() {
                if is_container(one) {
                    let path = item(path, index);
                    take(one, &path)?;
                    remove_within(one, &path)?;
                }
            }
        }
        Value::Object(fields) => {
            for (key, field) in fields {
                if is_container(field) && (path == "define" || !OPAQUE.contains(&key.as_str())) {
                    remove_within(field, &member(path, key))?;
                }
            }
        }
        _ => {}
    }
    Ok(())
}
