//! Repairs what real clients send in place of the protocol's and the tools' types.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use framelane_composition::json_schema;
use framelane_template::Values;
use serde_json::Value;

/// What n8n adds to the arguments.
const FOREIGN: [&str; 5] = ["toolCallId", "tool", "sessionId", "action", "chatInput"];
/// Objects whose keys and strings are the user's.
const VERBATIM: [&str; 4] = ["let", "values", "variables", "metadata"];

/// The names of the fields, in compositions, ops and preview options, that take another type than a string.
static TYPED: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
    fn is_typed(schema: &Value) -> bool {
        let mut alternatives = ["anyOf", "oneOf"]
            .iter()
            .filter_map(|name| schema[name].as_array())
            .flatten();
        let mut types = schema["type"]
            .as_array()
            .into_iter()
            .flatten()
            .chain([&schema["type"]])
            .filter_map(Value::as_str);
        schema["$ref"].is_string()
            || types.any(|kind| !["string", "null"].contains(&kind))
            || alternatives.any(is_typed)
    }
    let others = "element fields render_request by accepted_version at contact_sheet max_cells dry_run repeat values variables include";
    let mut names: BTreeSet<String> = others.split(' ').map(str::to_owned).collect();
    let schema = json_schema();
    let mut pending = vec![&schema];
    while let Some(schema) = pending.pop() {
        let properties = schema["properties"].as_object().into_iter().flatten();
        names.extend(
            properties
                .filter(|(_, field)| is_typed(field))
                .map(|(name, _)| name.clone()),
        );
        pending.extend(schema.as_object().into_iter().flat_map(Values::values));
    }
    // Only in `custom_animations` is it a list.
    names.remove("text");
    names
});

/// A JSON-RPC message whose `arguments` were null or a string, with an object instead. `None`: it needs no repair.
pub(crate) fn repair_message(message: &[u8]) -> Option<Vec<u8>> {
    let mut message: Value = serde_json::from_slice(message).ok()?;
    let arguments = message
        .pointer_mut("/params/arguments")
        .filter(|arguments| !arguments.is_object())?;
    unquote(arguments);
    if is_empty(arguments) {
        *arguments = Values::new().into();
    }
    serde_json::to_vec(&message).ok()
}

/// Converts arguments to the types of a tool's `schema`, and drops the empty ones.
pub(crate) fn repair_arguments(schema: &Values, arguments: &mut Values) {
    arguments.retain(|name, value| {
        let property = &schema["properties"][name];
        if property["type"] != "string" {
            unquote(value);
        } else if value.is_number() {
            *value = value.to_string().into();
        }
        match (name.as_str(), &mut *value) {
            ("rows", Value::Array(rows)) => rows.iter_mut().for_each(unquote),
            ("word_boost", Value::String(terms)) => {
                *value = terms
                    .split(',')
                    .map(str::trim)
                    .filter(|term| !term.is_empty())
                    .collect();
            }
            _ => repair_field(name, value, 0),
        }
        // Versions count from 1.
        !(is_empty(value)
            || FOREIGN.contains(&name.as_str())
            || name.ends_with("version") && *value == 0)
    });
}

fn is_empty(value: &Value) -> bool {
    value.is_null()
        || value == ""
        || value == "null"
        || value
            .as_array()
            .is_some_and(|items| items.is_empty() || *items == ["null"])
        || value.as_object().is_some_and(Values::is_empty)
}

/// Replaces a string of JSON by its value.
fn unquote(value: &mut Value) {
    while let Some(Ok(parsed)) = value.as_str().map(serde_json::from_str) {
        *value = parsed;
    }
}

fn repair_field(name: &str, value: &mut Value, depth: usize) {
    /// Beyond the nesting that the API accepts.
    const MAX_DEPTH: usize = 128;
    match value {
        _ if depth > MAX_DEPTH || VERBATIM.contains(&name) => {}
        Value::Number(number) => {
            if let Some(Ok(integer)) = number.to_string().strip_suffix(".0").map(str::parse::<i64>)
            {
                *value = integer.into();
            }
        }
        Value::Array(items) => {
            // Other lists hold IDs or words, which may look like numbers.
            for item in items {
                if name == "at" || item.as_str().is_some_and(|text| text.starts_with('{')) {
                    unquote(item);
                }
                repair_field(name, item, depth + 1);
            }
        }
        Value::Object(fields) => {
            if name == "options" || name == "ops" {
                // For these, an empty value has a meaning.
                fields.retain(|name, field| {
                    !is_empty(field)
                        || field.is_null()
                        || ["style", "notes", "fields", "render_request"].contains(&name.as_str())
                });
            }
            for (name, field) in fields.iter_mut().filter(|(name, _)| TYPED.contains(*name)) {
                // A hex colour may have only digits.
                let is_color = name.ends_with("color") || name == "fill" || name == "stroke";
                if !is_color
                    || field
                        .as_str()
                        .is_some_and(|text| text.parse::<f64>().is_err())
                {
                    unquote(field);
                }
                repair_field(name, field, depth + 1);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::arguments::{read, tool};

    #[test]
    fn arguments_get_their_types_and_text_stays_text() {
        let element = json!({"id": "1", "text": "[1]", "duration": "2", "text_color": "123456", "duck": {"under": ["2"]}, "x": "5%"});
        let mut repaired = element.clone();
        repaired["duration"] = 2.into();
        let op = json!({"op": "add_element", "scene_id": "", "element": element.to_string()})
            .to_string();
        for (name, sent, expected) in [
            (
                "transcribe",
                json!({"task_id": "null", "word_boost": ["null"], "tool": "t", "chatInput": "c"}),
                json!({}),
            ),
            (
                "get_project",
                json!({"project_id": "p", "version": 0}),
                json!({"project_id": "p"}),
            ),
            (
                "transcribe",
                json!({"task_id": "", "offset": 1.0, "word_boost": "a, b", "toolCallId": "c"}),
                json!({"offset": 1, "word_boost": ["a", "b"]}),
            ),
            (
                "render_project",
                json!({"project_id": "p", "rows": [], "version": "1.0", "values": {"width": "1.50"}}),
                json!({"project_id": "p", "version": 1, "values": {"width": "1.50"}}),
            ),
            (
                "render_project",
                json!({"project_id": "p", "rows": ["{\"x\": \"1\"}"], "values": ""}),
                json!({"project_id": "p", "rows": [{"x": "1"}]}),
            ),
            (
                "preview_project",
                json!({"project_id": "p", "options": {"at": ["1.5"], "width": "640"}}),
                json!({"project_id": "p", "options": {"at": [1.5], "width": 640}}),
            ),
            (
                "edit_project",
                json!({"project_id": "p", "ops": [op]}),
                json!({"project_id": "p", "ops": [{"op": "add_element", "element": repaired}]}),
            ),
        ] {
            assert_eq!(
                read(
                    tool(false, name).unwrap(),
                    sent.as_object().unwrap().clone()
                )
                .unwrap(),
                expected
            );
        }
        let properties = &tool(false, "render_project").unwrap().input_schema["properties"];
        assert_eq!(
            [
                &properties["values"]["additionalProperties"],
                &properties["rows"]["items"]["additionalProperties"]
            ],
            [true; 2]
        );
    }
}
