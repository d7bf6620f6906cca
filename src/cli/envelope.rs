//! Finds the rows in a JSON file as an API sends it, such as `{"total": 2, "products": […]}`.

use std::path::Path;

use anyhow::{Context as _, bail};
use framelane_template::Table;
use serde_json::Value;

use crate::composition::Json;

const MAX_LISTED: usize = 20;

/// The rows of a file, at `key` or in its only array of objects. `None`: it is CSV or JSON Lines. An object on one line is
/// JSON Lines too if it has no such array, or a key that `is_read`.
pub(super) fn json_rows(
    file: &Path,
    bytes: &[u8],
    key: Option<&str>,
    is_read: impl Fn(&str) -> bool,
) -> anyhow::Result<Option<Value>> {
    let name = file.display();
    let text = bytes
        .strip_prefix("\u{feff}".as_bytes())
        .unwrap_or(bytes)
        .trim_ascii();
    let is_named_json = file
        .extension()
        .is_some_and(|extension| extension.eq_ignore_ascii_case("json"));
    let mut root = match Json::parse(text) {
        Ok(json) => json.into_value(),
        Err(_) if key.is_none() && (!is_named_json || text.starts_with(b"{\"")) => return Ok(None),
        Err(error) => return Err(error).with_context(|| format!("`{name}` is not valid JSON")),
    };
    if let Some(rows) = Table::rows_of_columns(&root).filter(|_| key.is_none()) {
        return Ok(Some(rows.collect()));
    }
    let may_be_row = key.is_none() && !text.contains(&b'\n');
    match &root {
        Value::Array(_) if key.is_none() => return Ok(Some(root)),
        Value::Object(fields) if may_be_row && fields.keys().any(|key| is_read(key)) => {
            return Ok(None);
        }
        _ => {}
    }
    if key.is_some() || !has_array(&root) {
        transpose(&mut root);
    }
    let mut arrays = Vec::new();
    collect_arrays(&mut root, "", &mut arrays);
    let candidates = Vec::from_iter(
        arrays
            .iter()
            .take(MAX_LISTED)
            .map(|(path, _)| format!("{path:?}")),
    )
    .join(", ");
    arrays.retain(|(path, _)| key.is_none_or(|key| key == path));
    match &mut arrays[..] {
        [(_, rows)] => Ok(Some(rows.take())),
        [] if may_be_row => Ok(None),
        _ if candidates.is_empty() => {
            bail!("`{name}` has no key with an array of objects, or with columns of one length")
        }
        _ => bail!(
            "choose the rows of `{name}` with --rows-at: it has arrays of objects at {candidates}"
        ),
    }
}

fn has_array(value: &Value) -> bool {
    let mut members = value.as_object().into_iter().flatten();
    members.any(|(_, member)| member[0].is_object() || has_array(member))
}

/// Replaces the tables that are stored by column with their rows.
fn transpose(value: &mut Value) {
    for (_, member) in value.as_object_mut().into_iter().flatten() {
        let rows = Table::rows_of_columns(member).map(Value::from_iter);
        match rows {
            Some(rows) => *member = rows,
            None => transpose(member),
        }
    }
}

fn collect_arrays<'a>(
    value: &'a mut Value,
    prefix: &str,
    arrays: &mut Vec<(String, &'a mut Value)>,
) {
    for (key, member) in value.as_object_mut().into_iter().flatten() {
        if member[0].is_object() {
            arrays.push((format!("{prefix}{key}"), member));
        } else {
            collect_arrays(member, &format!("{prefix}{key}."), arrays);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rows_are_the_only_array_of_objects() {
        let two = r#"{"a": [{"n": 1}], "b": {"c": [{"n": 2}]}}"#;
        for (text, key, expected) in [
            ("\u{feff}[{\"n\": 1}]", None, r#"[{"n":1}]"#),
            (
                r#"{"tags": ["x"], "data": {"products": [{"n": 1}]}}"#,
                None,
                r#"[{"n":1}]"#,
            ),
            (two, Some("b.c"), r#"[{"n":2}]"#),
            (
                two,
                None,
                r#"--rows-at: it has arrays of objects at "a", "b.c""#,
            ),
            (two, Some("c"), "--rows-at"),
            (r#"{"slides": [{"n": 1}]}"#, None, "lines"),
            ("{\"n\": 1}\n{\"n\": 2}", None, "lines"),
            ("{\n\"a\": []}", None, "has no key"),
            (
                r#"{"units": {"t": "C"}, "daily": {"n": [1], "t": [9]}}"#,
                None,
                r#"[{"n":1,"t":9}]"#,
            ),
            (
                r#"{"n": {"0": 1}, "t": {"0": 9}}"#,
                None,
                r#"[{"n":1,"t":9}]"#,
            ),
            ("[{", None, "not valid JSON"),
        ] {
            let outcome = match json_rows(Path::new("a.json"), text.as_bytes(), key, |key| {
                key == "slides"
            }) {
                Ok(rows) => rows.map_or("lines".to_owned(), |rows| rows.to_string()),
                Err(error) => error.to_string(),
            };
            assert!(outcome.contains(expected), "{text}: {outcome}");
        }
    }
}
