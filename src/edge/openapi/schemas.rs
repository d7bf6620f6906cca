//! Request schemas as `OpenAPI` components, in the subset of JSON Schema that client generators
//! handle. They accept the same requests as the standalone JSON Schemas that they come from.

use serde_json::{Map, Value, json};

use crate::composition::{json_schema, probe_schema, request_schemas, webhook_schema};

/// Values of an element's `type`, which are also the names of their definitions.
const ELEMENT_TYPES: [&str; 9] = [
    "video", "image", "text", "audio", "shape", "waveform", "scene", "box", "media",
];

/// Adds the request schemas to `components.schemas` and adapts all schemas to generators.
pub(super) fn complete(schemas: &mut Value) {
    let mut composition = json_schema();
    let definitions = composition.as_object_mut().and_then(|keywords| {
        keywords.shift_remove("$schema");
        keywords.shift_remove("title");
        keywords.shift_remove("$defs")
    });
    if let Some(Value::Object(definitions)) = definitions {
        for (name, definition) in definitions {
            let name = component_name(&name);
            debug_assert!(schemas.get(&name).is_none(), "duplicate schema {name}");
            schemas[name] = definition;
        }
    }
    let mapping = ELEMENT_TYPES.map(|name| (name, component_path(name)));
    schemas["Element"]["discriminator"] =
        json!({"propertyName": "type", "mapping": Value::from_iter(mapping)});
    let (upload, import) = request_schemas();
    schemas["PreviewRequest"] = preview_schema(composition.clone());
    if let Some(Value::Object(fields)) = schemas.pointer_mut("/ProjectPreviewRequest/properties") {
        fields.extend(
            preview_schema(json!({}))["properties"]
                .as_object()
                .cloned()
                .unwrap_or_default(),
        );
    }
    schemas["Composition"] = composition;
    schemas["UploadRequest"] = upload;
    schemas["ImportRequest"] = import;
    schemas["ProbeRequest"] = probe_schema();
    schemas["BackgroundRemovalRequest"] = crate::composition::remove_background_schema();
    schemas["SpeakRequest"] = crate::composition::speak_schema();
    schemas["TranscriptionRequest"] = crate::composition::transcribe_schema();
    schemas["WebhookRequest"] = webhook_schema();
    if let Some(schemas) = schemas.as_object_mut() {
        schemas.values_mut().for_each(|schema| adapt(schema, None));
        schemas.sort_keys();
    }
}

/// Describes the SSE response, whose annotation gives only the schema of an event's `data`.
pub(super) fn describe_event_stream(document: &mut Value) {
    let Some(path) = document["paths"].get_mut("/v1/renders/{id}/events") else {
        return;
    };
    let schema = &mut path["get"]["responses"]["200"]["content"]["text/event-stream"]["schema"];
    // Generated clients read the stream as text; SSE-aware tools validate each parsed event.
    *schema = json!({
        "type": ["string", "object"],
        "properties": {
            "event": {"type": "string", "description": "`status`, `segment` or `progress`."},
            "id": {"type": "string", "description": "Send as `Last-Event-ID` to resume."},
            "data": {
                "type": "string",
                "contentMediaType": "application/json",
                "contentSchema": schema.take(),
            },
        },
    });
    // The variants overlap: a status event has all required fields of a progress event.
    if let Some(data) = document["components"]["schemas"]["RenderEvent"].as_object_mut()
        && let Some(variants) = data.shift_remove("oneOf")
    {
        data.insert("anyOf".into(), variants);
    }
}

/// A reference to a schema component.
pub(super) fn reference(name: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{name}")})
}

fn component_path(definition: &str) -> String {
    format!("#/components/schemas/{}", component_name(definition))
}

/// `word_animation` becomes `WordAnimation`, and `text` becomes `TextElement`.
fn component_name(definition: &str) -> String {
    let mut name = String::new();
    for word in definition.split('_') {
        let mut characters = word.chars();
        name.extend(characters.next().map(|first| first.to_ascii_uppercase()));
        name.extend(characters);
    }
    if ELEMENT_TYPES.contains(&definition) {
        name.push_str("Element");
    }
    name
}

/// Adapts a schema and its subschemas. `field` is the property that it describes.
fn adapt(schema: &mut Value, field: Option<&str>) {
    let Some(keywords) = schema.as_object_mut() else {
        return;
    };
    if let Some(Value::String(target)) = keywords.get_mut("$ref")
        && let Some(definition) = target.strip_prefix("#/$defs/")
    {
        *target = component_path(definition);
    }
    // Generators take an object without these keywords to be empty.
    let is_object =
        |kind: &Value| kind == "object" || kind.get(0).is_some_and(|first| first == "object");
    if keywords.get("type").is_some_and(is_object) && !keywords.contains_key("properties") {
        keywords
            .entry("additionalProperties")
            .or_insert(true.into());
    }
    describe_default(keywords);
    tuple_to_array(keywords);
    if let Some(field) = field {
        name_inline_type(keywords, field);
    }
    for (keyword, value) in keywords {
        match (keyword.as_str(), value) {
            ("properties", Value::Object(properties)) => {
                for (name, property) in properties {
                    adapt(property, Some(name));
                }
            }
            ("anyOf" | "oneOf" | "allOf", Value::Array(variants)) => {
                for variant in variants {
                    adapt(variant, field);
                }
            }
            ("items", items) => adapt(items, field),
            _ => {}
        }
    }
}

/// Moves `default` into the description: openapi-typescript makes a field with a default required,
/// and openapi-python-client sends the default with every request.
fn describe_default(keywords: &mut Map<String, Value>) {
    if let Some(default) = keywords.shift_remove("default")
        && let Some(Value::String(description)) = keywords.get_mut("description")
    {
        description.push_str(&format!(" Default: `{default}`."));
    }
}

/// Rewrites a homogeneous tuple as a fixed-length array: generators reject `items: false`.
fn tuple_to_array(keywords: &mut Map<String, Value>) {
    if let Some(Value::Array(items)) = keywords.get("prefixItems").cloned()
        && let Some(first) = items.first()
        && items.iter().all(|item| item == first)
    {
        keywords.shift_remove("prefixItems");
        keywords.insert("items".into(), first.clone());
        keywords.insert("minItems".into(), json!(items.len()));
        keywords.insert("maxItems".into(), json!(items.len()));
    }
}

/// Titles an inline enum or map, so that its class is `VideoElementFit`, not
/// `VideoElementFitType0`. An enum of one value becomes a constant, which needs no class.
fn name_inline_type(keywords: &mut Map<String, Value>, field: &str) {
    if let Some(Value::Array(values)) = keywords.get("enum").cloned() {
        if values.iter().all(Value::is_string) {
            keywords.entry("type").or_insert(json!("string"));
        }
        if let [value] = values.as_slice() {
            keywords.shift_remove("enum");
            keywords.insert("const".into(), value.clone());
        }
    }
    if keywords.contains_key("enum") || keywords.contains_key("propertyNames") {
        keywords.insert("title".into(), json!(field));
    }
}

/// The composition's schema with the additional fields of a preview.
fn preview_schema(mut schema: Value) -> Value {
    schema["properties"]["dry_run"] = json!({
        "type": ["boolean", "null"],
        "description": "Validate the composition without rendering.",
    });
    schema["properties"]["layout"] = json!({
        "type": ["boolean", "null"],
        "description": "Respond with JSON that also has the times and boxes of the elements.",
    });
    schema["properties"]["proof"] = json!({
        "type": ["boolean", "null"],
        "description": "One small frame at `thumbnail_time`, or else from the middle, with `layout`. \
            As in a render, examples do not stand in for missing values. Excludes `at` and `contact_sheet`.",
    });
    schema["properties"]["contact_sheet"] = json!({
        "type": ["boolean", "integer", "null"],
        "minimum": 2,
        "maximum": 36,
        "description": "A sheet of this many evenly spaced frames, labelled with their times; `true` means 9. Excludes `at`.",
    });
    schema["properties"]["preview_width"] = json!({
        "description": "Reduces each frame to this width in pixels, down to a tenth of the canvas.",
        "type": ["integer", "null"],
        "minimum": 16,
    });
    schema["properties"]["max_cells"] = json!({
        "type": ["integer", "null"],
        "minimum": 2,
        "maximum": 36,
        "description": "The most frames of `contact_sheet`, and their number if that is `true`.",
    });
    schema["properties"]["window"] = json!({
        "anyOf": [reference("TimeWindow"), {"type": "null"}],
        "description": "The time range of `contact_sheet`. Without `contact_sheet`, `at`, `layout`, `proof` or `dry_run`, \
            it starts a render of that range.",
    });
    let time = json!({"type": "number", "minimum": 0});
    schema["properties"]["at"] = json!({
        "oneOf": [
            time,
            {"type": "array", "items": time, "minItems": 1, "maxItems": 36},
            {"type": "null"},
        ],
        "description": "Time of the frame in seconds, or a list of times for a contact sheet. \
            Ignored in a dry run.",
    });
    schema
}
