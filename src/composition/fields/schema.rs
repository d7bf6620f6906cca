//! Objects as JSON Schema 2020-12, as clients and the `OpenAPI` document see them.

use serde_json::{Map, Value, json};

use super::object::{Field, Presence, Table};

/// A reference to an object that [`define`] adds.
pub(crate) fn reference(name: &str) -> Value {
    json!({ "$ref": format!("#/$defs/{name}") })
}

/// Adds an object and all that it refers to.
pub(crate) fn define(table: &Table, definitions: &mut Map<String, Value>) {
    if !definitions.contains_key(table.name) {
        // A scene refers to itself.
        definitions.insert(table.name.into(), Value::Null);
        let schema = object_schema(table, definitions);
        definitions.insert(table.name.into(), Value::Object(schema));
    }
}

/// An object's schema. A field with `x-unsupported` is part of the contract and refused by this build:
/// `true` for any value but the default, else the values.
pub(crate) fn object_schema(
    table: &Table,
    definitions: &mut Map<String, Value>,
) -> Map<String, Value> {
    let mut properties = Map::new();
    let mut required = Vec::new();
    for field in table.fields() {
        properties.insert(field.name.into(), field_schema(&field, definitions));
        if field.presence == Presence::Required {
            required.push(field.name);
        }
    }
    let mut schema = Map::new();
    schema.insert("type".into(), json!("object"));
    schema.insert("properties".into(), Value::Object(properties));
    if !required.is_empty() {
        schema.insert("required".into(), json!(required));
    }
    schema.insert("additionalProperties".into(), json!(false));
    schema
}

fn field_schema(field: &Field, definitions: &mut Map<String, Value>) -> Value {
    let mut kind = field.kind.schema(definitions);
    if field.presence != Presence::Required {
        // null equals absent.
        kind = json!({ "anyOf": [kind, { "type": "null" }] });
    }
    kind["description"] = json!(field.doc.trim_start());
    if let Presence::Default(default) = field.presence {
        kind["default"] = serde_json::from_str(default).unwrap_or(Value::Null);
    }
    let refused = field.kind.refused();
    if !field.is_rendered {
        kind["x-unsupported"] = json!(true);
    } else if !refused.is_empty() {
        kind["x-unsupported"] = json!(refused);
    }
    kind
}
