//! The tool list, and the arguments of a call.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use framelane_model::composition::{ViolationCode, is_media_field};
use framelane_model::template::{Choices, Fields, Values};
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

/// An argument that may name local files.
pub(crate) enum Media<'a> {
    Url(&'a mut Value),
    /// An expression whose result reaches a media field. Values are never scanned for placeholders.
    Expression(&'a mut String),
}

/// Collects the media URLs at any depth of `value`. `variables` gives the types of `values` and `rows`.
/// Returns the names that its media fields choose between, for an outer `let` or repeat to resolve.
pub(crate) fn media<'a>(
    value: &'a mut Value,
    variables: &Value,
    urls: &mut Vec<Media<'a>>,
) -> BTreeSet<String> {
    let own = value.get("variables").cloned();
    let variables = own.as_ref().unwrap_or(variables);
    let mut chosen = BTreeSet::new();
    let mut definitions = BTreeMap::new();
    match value {
        Value::Array(items) => {
            chosen.extend(
                items
                    .iter_mut()
                    .flat_map(|item| media(item, variables, urls)),
            );
        }
        Value::Object(fields) => {
            for (name, value) in fields {
                match name.as_str() {
                    "metadata" => {}
                    "variables" => declared(value, urls),
                    "values" | "rows" => typed(value, &json!({"fields": variables}), urls),
                    "let" => {
                        let names = value.as_object_mut().into_iter().flatten();
                        definitions.extend(names.map(|(name, source)| (name.clone(), source)));
                    }
                    "repeat" => {
                        let alias = value["as"].as_str().map(str::to_owned);
                        definitions.extend(alias.zip(value.get_mut("over")));
                    }
                    _ if is_media_field(name) => {
                        if value.as_str().is_some_and(|url| !url.contains("{{")) {
                            urls.push(Media::Url(value));
                        } else if let Value::String(text) = value
                            && let Some(choices) = Choices::of_field(text)
                        {
                            chosen.extend(choices.names);
                            urls.push(Media::Expression(text));
                        }
                    }
                    _ => chosen.extend(media(value, variables, urls)),
                }
            }
        }
        _ => {}
    }
    let mut pending = Vec::from_iter(std::mem::take(&mut chosen));
    while let Some(name) = pending.pop() {
        if let Some(Value::String(text)) = definitions.remove(&name) {
            pending.extend(Choices::of_expression(text).names);
            urls.push(Media::Expression(text));
        } else {
            chosen.insert(name);
        }
    }
    chosen
}

/// The URLs among the defaults and examples of declarations.
fn declared<'a>(variables: &'a mut Value, urls: &mut Vec<Media<'a>>) {
    for (_, variable) in variables.as_object_mut().into_iter().flatten() {
        let declaration = variable.clone();
        for (name, value) in variable.as_object_mut().into_iter().flatten() {
            match name.as_str() {
                "default" | "example" => typed(value, &declaration, urls),
                "fields" => declared(value, urls),
                _ => {}
            }
        }
    }
}

/// The URLs in the value of a variable.
fn typed<'a>(value: &'a mut Value, declaration: &Value, urls: &mut Vec<Media<'a>>) {
    if declaration["type"] == "list" {
        crate::clients::unquote(value);
    }
    let fields = declaration["fields"].as_object().into_iter().flatten();
    let mut required = fields.filter(|(_, field)| field.get("default").is_none());
    // A scalar is the only required field of its item.
    let declaration = match required.next() {
        Some((_, field))
            if value.is_string()
                && !value
                    .as_str()
                    .is_some_and(|text| text.starts_with(['[', '@'])) =>
        {
            field
        }
        _ => declaration,
    };
    match value {
        Value::Array(items) => items
            .iter_mut()
            .for_each(|item| typed(item, declaration, urls)),
        Value::Object(fields) => fields
            .iter_mut()
            .for_each(|(name, value)| typed(value, &declaration["fields"][name], urls)),
        _ => urls.extend((declaration["type"] == "url").then_some(Media::Url(value))),
    }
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
