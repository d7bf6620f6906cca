//! The local files in a call's arguments: included templates are merged, and media is uploaded.

use std::path::Path;

use framelane_template::{
    Choices, Declarations, Document, Included, MediaField, Spelling, media_fields,
};
use serde_json::{Value, json};

use crate::{ApiError, Backend};

/// Merges the included files into the `render_request` of `arguments`, and of each of its ops.
pub(crate) fn merge_includes(api: &impl Backend, arguments: &mut Value) -> anyhow::Result<()> {
    if let Some(request) = arguments.get_mut("render_request") {
        let read = |file: &Path| api.included(file).map_err(|error| format!("{error:#}"));
        Included::merge(request, read).map_err(|details| {
            ApiError(json!({"error": {"code": "validation_failed", "message": "Invalid include.", "details": details}}))
        })?;
    }
    let ops = arguments.get_mut("ops").and_then(Value::as_array_mut);
    ops.into_iter()
        .flatten()
        .try_for_each(|op| merge_includes(api, op))
}

/// Uploads the files in `value` that are allowed, and puts their URLs in their places.
pub(crate) async fn upload(
    api: &impl Backend,
    value: &mut Value,
    declarations: Declarations<'_>,
    is_allowed: fn(&str) -> bool,
) -> anyhow::Result<()> {
    for MediaField {
        spelling, value, ..
    } in media_fields(value, declarations)
    {
        match (spelling, value) {
            (Spelling::Literal, url) if url.as_str().is_some_and(is_allowed) => {
                api.upload(url).await?;
            }
            (Spelling::Choice | Spelling::Binding, Value::String(text)) => {
                let mut literals = Choices::of_expression(text).literals;
                literals.retain(|(_, literal)| is_allowed(literal));
                for (range, literal) in literals.into_iter().rev() {
                    let mut url = json!(literal);
                    api.upload(&mut url).await?;
                    if url != literal {
                        text.replace_range(range, &url.to_string());
                    }
                }
            }
            _ => {}
        }
    }
    Ok(())
}

/// Whether `value` has `values` at any depth, whose types only the project knows.
pub(crate) fn has_values(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_values),
        Value::Object(fields) => fields.contains_key("values") || fields.values().any(has_values),
        _ => false,
    }
}

/// Uploads the files of `ops`. Each op's `values` have the types of the `stored` request after the earlier ops.
pub(crate) async fn upload_for_ops(
    api: &impl Backend,
    ops: &mut [Value],
    stored: Value,
) -> anyhow::Result<()> {
    let mut document = Document {
        render_request: if stored.is_object() {
            stored
        } else {
            json!({})
        },
        is_hosted: false,
        direction: None,
    };
    for op in ops {
        let elements = document.elements();
        let edited = elements
            .into_iter()
            .find(|element| op["op"] == "set_fields" && element["id"] == op["id"]);
        let declarations = Declarations {
            implied_use: edited.and_then(|element| element["use"].as_str()),
            ..Declarations::of(&document.render_request)
        };
        upload(api, op, declarations, |_| true).await?;
        // The server reports an invalid op.
        if let Ok((next, _)) = document.edited(std::slice::from_ref(op)) {
            document = next;
        }
    }
    Ok(())
}
