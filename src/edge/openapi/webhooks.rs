//! The document's `webhooks` section: the requests that the server sends to receivers.

use serde_json::{Value, json};

use super::schemas::reference;

/// Adds one webhook per event type, and the schemas of their payloads.
pub(super) fn add(document: &mut Value) {
    let renders = [
        ("render.queued", "A render was accepted."),
        ("render.processing", "A render started."),
        ("render.progress", "A render made progress."),
        ("render.completed", "A render completed."),
        ("render.failed", "A render failed."),
        ("render.cancelled", "A render was cancelled."),
        (
            "render.delivery_failed",
            "A completed render could not be delivered to its destination.",
        ),
    ];
    add_events(
        document,
        "RenderWebhookEvent",
        &reference("Render"),
        &renders,
    );
    let asset = json!({"anyOf": [reference("Upload"), reference("Import")]});
    let assets = [
        ("asset.ready", "An upload or import is ready."),
        ("asset.failed", "An upload or import failed."),
    ];
    add_events(document, "AssetWebhookEvent", &asset, &assets);
    let batches = [
        ("batch.completed", "Every row of a batch has finished."),
        ("batch.failed", "A batch failed."),
        ("batch.cancelled", "A batch was cancelled."),
    ];
    add_events(document, "BatchWebhookEvent", &reference("Batch"), &batches);
    let tasks = [
        ("task.completed", "A task completed."),
        ("task.failed", "A task failed."),
    ];
    add_events(document, "TaskWebhookEvent", &reference("Render"), &tasks);
    let endpoint = json!({
        "type": "object",
        "required": ["id", "object"],
        "properties": {"id": {"type": "string"}, "object": {"enum": ["webhook"]}},
    });
    let tests = [("webhook.test", "A test event was requested.")];
    add_events(document, "TestWebhookEvent", &endpoint, &tests);
}

/// Adds `events` (type and summary) whose payload, the component `name`, contains `object`.
fn add_events(document: &mut Value, name: &str, object: &Value, events: &[(&str, &str)]) {
    let types: Vec<_> = events.iter().map(|(kind, _)| kind).collect();
    document["components"]["schemas"][name] = json!({
        "type": "object",
        "description": "Webhook payload.",
        "required": ["id", "type", "created_at", "data"],
        "properties": {
            "id": {"type": "string", "description": "Event ID, as in the `webhook-id` header."},
            "type": {"enum": types, "description": "Event type."},
            "created_at": {"type": "string", "format": "date-time", "description": "Event time."},
            "data": {"type": "object", "required": ["object"], "properties": {"object": object}},
        },
    });
    let headers = [
        ("webhook-id", "Event ID; the same in every retry"),
        ("webhook-timestamp", "Time of this attempt in Unix seconds"),
        (
            "webhook-signature",
            "Space-separated Standard Webhooks signatures (HMAC-SHA256)",
        ),
    ]
    .map(|(name, description)| {
        json!({
            "name": name,
            "in": "header",
            "required": true,
            "description": description,
            "schema": {"type": "string"},
        })
    });
    for (kind, summary) in events {
        document["webhooks"][kind]["post"] = json!({
            "operationId": format!("on_{}", kind.replace('.', "_")),
            "summary": summary,
            "parameters": headers,
            "requestBody": {
                "required": true,
                "content": {"application/json": {"schema": reference(name)}},
            },
            "responses": {"2XX": {"description": "Acknowledges the event"}},
        });
    }
}
