//! Example request bodies. The viewer's "Try it out" starts from the first of each operation.

use serde_json::{Value, json};

/// `.invalid` never resolves, so sending an example unchanged contacts no third party.
const CLIP: &str = "https://media.invalid/clip.mp4";

/// Adds the examples for an operation's JSON body, if it has one.
pub(super) fn add(operation: &mut Value) {
    let title = json!({"type": "text", "text": "Hello, world", "font_size": 96, "duration": 3});
    let greeting =
        json!({"type": "text", "text": "Hello, {{name}}", "font_size": 96, "duration": 3});
    let template = json!({"variables": {"name": {"type": "text", "example": "world"}}, "elements": [greeting]});
    let examples = match operation["operationId"].as_str().unwrap_or_default() {
        "create_render" => json!({
            "title_card": {"width": 1280, "height": 720, "elements": [title]},
            "title_over_clip": {"elements": [{"type": "video", "source_url": CLIP}, title]},
        }),
        "preview_composition" => json!({
            "frame": {"width": 1280, "height": 720, "elements": [title], "at": 1},
            "contact_sheet": {"elements": [title], "at": [0, 1, 2]},
            "dry_run": {"elements": [title], "dry_run": true},
        }),
        "create_project" => json!({"template": {"name": "Greeting", "render_request": template}}),
        "edit_project" => {
            json!({"resize": {"ops": [{"op": "set_request_fields", "fields": {"width": 1080, "height": 1080}}]}})
        }
        "rename_project" => json!({"name": {"name": "Spring sale"}}),
        "render_project" => json!({"values": {"values": {"name": "world"}}}),
        "preview_project" => json!({"contact_sheet": {"contact_sheet": true}}),
        "create_batch" => {
            json!({"inline": {"render_request": template, "rows": [{"name": "Paris"}, {"name": "Tokyo"}]}})
        }
        "create_upload" => json!({
            "single_request": {"filename": "clip.mp4", "content_type": "video/mp4"},
            "multipart": {
                "filename": "clip.mp4",
                "content_type": "video/mp4",
                "size_bytes": 50_000_000,
                "multipart": true,
            },
        }),
        "create_import" => json!({"direct_url": {"url": CLIP}}),
        "create_probe" | "create_background_removal" => json!({"direct_url": {"source_url": CLIP}}),
        "create_speech" => json!({"default_voice": {"text": "Welcome home."}}),
        "create_transcription" => json!({"direct_url": {"source_url": CLIP, "language": "en"}}),
        "create_webhook" => json!({
            "finished_renders": {
                "url": "https://app.invalid/hooks/framelane",
                "events": ["render.completed", "render.failed"],
            },
        }),
        "create_key" => json!({
            "admin_key": {"admin": true, "name": "operator"},
            "workspace_key": {"workspace": "default", "name": "website"},
        }),
        "create_workspace_key" => json!({"named": {"name": "website"}}),
        "update_workspace" => json!({
            "set_quota": {"overrides": {"render_minutes": 50, "bytes": null}},
            "suspend": {"status": "suspended"},
        }),
        "update_job" => json!({"raise_priority": {"priority": 5}}),
        _ => return,
    };
    let body = &mut operation["requestBody"]["content"]["application/json"];
    for (name, value) in examples.as_object().into_iter().flatten() {
        body["examples"][name] = json!({"value": value});
    }
}
