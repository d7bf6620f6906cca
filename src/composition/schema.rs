//! The contract's objects as JSON Schema 2020-12.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};

use super::contract::{Elements, ImportRequest, ProbeRequest, UploadRequest, WebhookRequest};
use super::fields::object::Object;
use super::fields::schema::object_schema;
use super::{Composition, Group};

/// The top-level field that tells an editor where the schema is. It is not part of a [`Composition`].
pub const SCHEMA_FIELD: &str = "$schema";

/// The composition. A field with `x-unsupported` is part of the contract and refused by this build:
/// `true` for any value but the default, else the values.
pub fn json_schema() -> Value {
    let mut definitions = Map::new();
    let mut schema = object_schema(Composition::TABLE, &mut definitions);
    schema.insert(
        "$schema".into(),
        json!("https://json-schema.org/draft/2020-12/schema"),
    );
    schema.insert("title".into(), json!("Composition"));
    let given = |name: &str| {
        let value = json!({ name: { "type": "string" } });
        json!({ "required": [name], "properties": value })
    };
    if let Some(text) = definitions.get_mut("text") {
        // Exactly one kind of content. Client generators would read `oneOf` as the element's type and
        // drop its other fields.
        let spans =
            json!({ "required": ["spans"], "properties": { "spans": { "type": "array" } } });
        let counter =
            json!({ "required": ["counter"], "properties": { "counter": { "type": "object" } } });
        text["if"] = json!({ "anyOf": [given("captions_url"), given("transcript_source"), spans] });
        text["then"] = json!({ "not": given("text") });
        text["else"] = json!({ "anyOf": [given("text"), counter] });
    }
    let audio = &mut definitions["audio"];
    audio["if"] =
        json!({ "required": ["speech"], "properties": { "speech": { "type": "object" } } });
    audio["then"] = json!({ "not": given("source_url") });
    audio["else"] = given("source_url");
    // In a box every element may omit `duration`, and one definition serves all parents.
    let optional = definitions["video"]["properties"]["duration"].clone();
    for table in Elements::TABLES {
        let element = &mut definitions[table.name];
        if let Some(Value::Array(required)) = element.get_mut("required")
            && required.contains(&json!("duration"))
        {
            required.retain(|name| name != "duration");
            element["properties"]["duration"] = optional.clone();
        }
    }
    add_templates(&mut schema, &mut definitions);
    schema["properties"][SCHEMA_FIELD] = json!({
        "type": ["string", "null"],
        "description": "URL or path of the composition's JSON Schema, for editors. It is ignored and never fetched.",
    });
    schema.insert("$defs".into(), Value::Object(definitions));
    Value::Object(schema)
}

/// Adds the fields that expansion removes before validation.
fn add_templates(schema: &mut Map<String, Value>, definitions: &mut Map<String, Value>) {
    let field =
        |kinds: Value, description: &str| json!({"type": kinds, "description": description});
    let (object, condition) = (
        || json!(["object", "null"]),
        || json!(["string", "object", "null"]),
    );
    schema["properties"]["variables"] = field(
        object(),
        "Makes the composition a template. Declarations by name, each with a `type`: `text`, `number`, `boolean`, \
         `date`, `duration`, `color`, `url`, `enum` or `list`. Strings then refer to them as `{{name}}`, or in Jinja expressions.",
    );
    schema["properties"]["values"] =
        field(object(), "Values of the template's variables, by name.");
    schema["properties"]["time_zone"] = field(
        json!(["string", "null"]),
        "In a template: the IANA time zone, such as `Europe/Berlin`, to which `date` and `time` convert timestamps with an offset.",
    );
    schema["properties"]["define"] = json!({
        "type": object(),
        "description": "Makes the composition a template. Objects by name, from which array items take fields with `use`. \
                        The `variables` of one are its parameters.",
        "additionalProperties": {"type": "object"},
    });
    schema["properties"]["aspect_ratio"] = field(
        json!(["number", "string", "null"]),
        r#"Ratio of the canvas's width to its height, such as `"4:5"` or 1.5. It gives the missing side. Without either, the shorter is 1080."#,
    );
    let comment = field(
        json!(["string", "null"]),
        "A note for readers. It is dropped unread.",
    );
    schema["properties"]["comment"] = comment.clone();
    let names = field(
        object(),
        r#"In a template: names for expressions, as in `{"total": "price * count"}`."#,
    );
    schema["properties"]["let"] = names.clone();
    let mut items = BTreeSet::from(Elements::TABLES.map(|table| table.name.to_owned()));
    for object in schema.values().chain(definitions.values()) {
        collect_array_items(object, &mut items);
    }
    items.remove(Group::TABLE.name);
    for name in items {
        let Some(fields) = definitions[&name].get_mut("properties") else {
            continue;
        };
        fields["let"] = names.clone();
        fields["if"] = field(
            condition(),
            "In a template: keeps this object only if this variable is set, this expression is true, or these variables have these values.",
        );
        fields["unless"] = field(condition(), "In a template: the opposite of `if`.");
        fields["repeat"] = field(
            object(),
            r#"In a template: one copy for each item of a list, as in `{"over": "slides", "as": "slide"}`."#,
        );
        fields["use"] = field(
            json!(["string", "null"]),
            "In a template: the name of the definition in `define` that this object takes its other fields from.",
        );
        fields["values"] = field(
            object(),
            "In a template: the parameters of the definition that `use` names.",
        );
        fields["variants"] = json!({
            "type": ["array", "null"],
            "description": "In a template: objects with `if` or `unless`, whose other fields replace these where that keeps them.",
            "items": {"type": "object"},
        });
        fields["comment"] = comment.clone();
    }
}

/// [`json_schema`] for editors: it requires nothing else of an array item with `use`. Client generators could not read that.
pub fn editor_schema() -> Value {
    fn allow_uses(schema: &mut Value, items: &BTreeSet<String>) {
        match schema {
            Value::Array(parts) => parts.iter_mut().for_each(|part| allow_uses(part, items)),
            Value::Object(keywords) => {
                keywords
                    .values_mut()
                    .for_each(|part| allow_uses(part, items));
                if let Some(item) = keywords.get_mut("items")
                    && definition_name(item).is_some_and(|name| items.contains(name))
                {
                    let is_use = json!({"type": "object", "required": ["use"], "properties": {"use": {"type": "string"}}});
                    *item = json!({"if": is_use, "else": item.take()});
                }
            }
            _ => {}
        }
    }
    let mut schema = json_schema();
    let definitions = schema["$defs"].as_object().into_iter().flatten();
    let with_use = definitions
        .filter(|(name, one)| *name == "element" || one["properties"]["use"].is_object());
    let items = with_use.map(|(name, _)| name.clone()).collect();
    allow_uses(&mut schema, &items);
    schema["properties"]["include"] = json!({
        "type": ["array", "null"],
        "items": {"type": "string"},
        "description": "Only in the CLI: paths of files whose `define`, `let`, `variables` and `custom_animations` are added.",
    });
    schema
}

/// The name of the definition that `schema` refers to.
fn definition_name(schema: &Value) -> Option<&str> {
    schema["$ref"].as_str()?.strip_prefix("#/$defs/")
}

/// Adds the names of the definitions that are items of an array in `schema`.
fn collect_array_items(schema: &Value, names: &mut BTreeSet<String>) {
    names.extend(definition_name(&schema["items"]).map(str::to_owned));
    let fields = schema.as_object().into_iter().flat_map(Map::values);
    for part in fields.chain(schema.as_array().into_iter().flatten()) {
        collect_array_items(part, names);
    }
}

fn request_schema<T: Object>() -> Value {
    Value::Object(object_schema(T::TABLE, &mut Map::new()))
}

/// The body of `POST /v1/webhooks`.
pub fn webhook_schema() -> Value {
    request_schema::<WebhookRequest>()
}

/// The body of `POST /v1/probe`.
pub fn probe_schema() -> Value {
    request_schema::<ProbeRequest>()
}

/// The body of `POST /v1/tasks/transcribe`.
pub fn transcribe_schema() -> Value {
    request_schema::<super::TranscribeRequest>()
}

/// The body of `POST /v1/tasks/speak`.
pub fn speak_schema() -> Value {
    request_schema::<super::SpeakRequest>()
}

/// The body of `POST /v1/tasks/remove-background`.
pub fn remove_background_schema() -> Value {
    request_schema::<super::RemoveBackgroundRequest>()
}

/// The bodies of `POST /v1/uploads` and `POST /v1/imports`.
pub fn request_schemas() -> (Value, Value) {
    (
        request_schema::<UploadRequest>(),
        request_schema::<ImportRequest>(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::contract::Elements;
    use crate::fields::object::Presence;

    /// Every `$ref` in `schema`.
    fn references<'a>(schema: &'a Value, found: &mut Vec<&'a str>) {
        match schema {
            Value::Object(fields) => {
                for (name, value) in fields {
                    match value.as_str() {
                        Some(target) if name == "$ref" => found.push(target),
                        _ => references(value, found),
                    }
                }
            }
            Value::Array(items) => items.iter().for_each(|item| references(item, found)),
            _ => {}
        }
    }

    #[test]
    fn every_reference_leads_to_a_definition() {
        let schema = json_schema();
        let mut found = Vec::new();
        references(&schema, &mut found);
        assert!(found.len() > 10);
        for target in found {
            let pointer = target.strip_prefix('#').expect("a local reference");
            assert!(schema.pointer(pointer).is_some(), "{target} leads nowhere");
        }
    }

    #[test]
    fn an_editor_requires_nothing_else_of_a_use() {
        let schema = editor_schema();
        let motions = &schema["$defs"]["text"]["properties"]["motion"];
        for list in [&schema["properties"]["elements"], motions] {
            assert!(list.to_string().contains(r#""required":["use"]"#), "{list}");
        }
        assert!(
            !schema["properties"]["groups"]
                .to_string()
                .contains(r#""use""#)
        );
    }

    #[test]
    fn every_default_is_json_and_published() {
        let schema = json_schema();
        for object in Elements::TABLES {
            for field in object.fields() {
                let published = &schema["$defs"][object.name]["properties"][field.name];
                let expected: Option<Value> = match field.presence {
                    Presence::Default(json) => Some(serde_json::from_str(json).expect(field.name)),
                    Presence::Required | Presence::Optional => None,
                };
                let default = published.get("default");
                assert_eq!(default, expected.as_ref(), "{}", field.name);
                let refused = published.get("x-unsupported").is_some();
                let is_whole = field.is_rendered && field.kind.refused().is_empty();
                assert_eq!(refused, !is_whole, "{}", field.name);
            }
        }
    }

    #[test]
    fn no_object_names_a_field_twice_and_every_change_is_of_a_field() {
        for object in Elements::TABLES.into_iter().chain([Composition::TABLE]) {
            let mut seen = BTreeSet::new();
            for field in object.fields() {
                assert!(seen.insert(field.name), "{}.{}", object.name, field.name);
            }
            for group in object.groups {
                let names: Vec<_> = group.table.fields().iter().map(|one| one.name).collect();
                for change in group.changes {
                    assert!(names.contains(&change.name), "{}", change.name);
                }
            }
        }
    }

    #[test]
    fn the_description_of_elements_names_every_type() {
        let schema = json_schema();
        let description = schema["properties"]["elements"]["description"].as_str();
        let description = description.expect("a description").to_lowercase();
        for table in Elements::TABLES {
            assert!(description.contains(table.name), "{}", table.name);
        }
    }

    #[test]
    fn the_composition_s_own_part_is_as_documented() {
        let mut schema = json_schema();
        schema["$defs"] = json!("left out here");
        insta::assert_json_snapshot!("composition_schema", schema);
    }
}
