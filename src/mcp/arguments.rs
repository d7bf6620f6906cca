//! The tool list, and the arguments of a call.

use std::sync::LazyLock;

use framelane_composition::ViolationCode;
use framelane_template::{Fields, Values};
use rmcp::model::Tool;
use serde_json::{Value, json};

use crate::ApiError;

/// The tools without and with local files. Their schemas have no `oneOf` or `$ref`, which some clients reject.
static TOOLS: LazyLock<[Vec<Tool>; 2]> = LazyLock::new(|| {
    [false, true].map(|has_files| {
        let mut tools: Vec<Value> =
            serde_json::from_str(include_str!("tools.json")).expect("tools.json is JSON");
        tools.retain(|tool| !has_files || tool["name"] != "create_upload");
        for tool in &mut tools {
            declare_open(&mut tool["inputSchema"]);
        }
        for tool in tools.iter_mut().filter(|_| !has_files) {
            for name in ["rows_file", "sheet", "filtered_rows"] {
                crate::tools::take(&mut tool["inputSchema"]["properties"], name);
            }
            if let Value::Object(properties) = &mut tool["inputSchema"]["properties"]
                && properties.shift_remove("output_path").is_some()
            {
                tool["annotations"]["destructiveHint"] = false.into();
            }
        }
        serde_json::from_value(tools.into()).expect("tools.json has tools")
    })
});

/// Some clients take an object without `properties` for one that must be empty.
fn declare_open(schema: &mut Value) {
    if schema["type"] == "object" && schema["properties"].is_null() {
        schema["additionalProperties"] = true.into();
    }
    schema
        .as_object_mut()
        .into_iter()
        .flatten()
        .for_each(|(_, inner)| declare_open(inner));
}

pub(crate) fn tools(has_files: bool) -> &'static [Tool] {
    &TOOLS[usize::from(has_files)]
}

pub(crate) fn tool(has_files: bool, name: &str) -> Option<&'static Tool> {
    tools(has_files).iter().find(|tool| tool.name == name)
}

/// Checks arguments against the tool's schema.
pub(crate) fn read(tool: &'static Tool, mut arguments: Values) -> anyhow::Result<Value> {
    let schema = &tool.input_schema;
    let properties = || schema["properties"].as_object().into_iter().flatten();
    crate::clients::repair_arguments(schema, &mut arguments);
    let arguments = Value::Object(arguments);
    let mut fields = Fields::of(&arguments, "");
    for (name, property) in properties() {
        let kind = property["type"].as_str().unwrap_or_default();
        match (fields.raw(name), kind) {
            (None, _)
                if schema
                    .get("required")
                    .and_then(Value::as_array)
                    .is_some_and(|names| names.contains(&json!(name))) =>
            {
                fields.reject(name, ViolationCode::Required, format!("{name} is required"));
            }
            (None, _)
            | (Some(Value::String(_)), "string")
            | (Some(Value::Number(_)), "integer" | "number")
            | (Some(Value::Bool(_)), "boolean")
            | (Some(Value::Array(_)), "array")
            | (Some(Value::Object(_)), "object") => {}
            (Some(Value::String(text)), _) if text.trim_start().starts_with(['{', '[']) => {
                let cause = serde_json::from_str::<Value>(text)
                    .err()
                    .map(|error| error.to_string())
                    .unwrap_or_default();
                fields.reject(
                    name,
                    ViolationCode::Type,
                    format!("must be a JSON {kind}, but is a text of invalid JSON: {cause}"),
                );
            }
            _ => fields.reject(name, ViolationCode::Type, format!("must be a JSON {kind}")),
        }
    }
    fields.finish().map_err(|details| ApiError(json!({"error": {"code": "validation_failed", "message": "Invalid arguments.", "details": details}})))?;
    Ok(arguments)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn broken_json_gets_the_error_of_the_parser() {
        let takes_values = |tool: &&Tool| tool.input_schema["properties"]["values"].is_object();
        let arguments = Values::from_iter([("values".to_owned(), json!(r#"{"a": 1"#))]);
        let error = read(tools(false).iter().find(takes_values).unwrap(), arguments).unwrap_err();
        let body = error.downcast_ref::<ApiError>().unwrap().0.to_string();
        assert!(
            body.contains("EOF while parsing an object at line 1 column 7"),
            "{body}"
        );
    }
}
