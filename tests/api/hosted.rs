//! Clients of the hosted product: added fields and routes, and the `hosted` dialect.

use std::sync::atomic::Ordering;

use cluster::model::JobId;
use framelane::composition::Dialect;
use framelane::edge::ObservedProgress;
use serde_json::{Value, json};

use super::world::{START, World, composition, id_of};

/// Asserts that `actual` has every field of `expected`. A null field must be present.
#[track_caller]
pub(super) fn assert_fields(actual: &Value, expected: &Value) {
    for (name, value) in expected.as_object().unwrap() {
        assert_eq!(actual.get(name), Some(value), "{name} in {actual}");
    }
}

pub(super) fn set_time(world: &World, seconds: u64) {
    world
        .clock
        .0
        .store(START + seconds * 1000, Ordering::SeqCst);
}

async fn stored_dialect(world: &World, job: JobId) -> Value {
    let response = world
        .get(&format!("/admin/v1/jobs/{job}/composition"))
        .await;
    assert_eq!(response.status, 200);
    response.json()["dialect"].take()
}

#[tokio::test]
async fn job_fields_follow_the_render() {
    let world = World::new();
    let job = world.submit().await;
    let path = format!("/v1/renders/{job}");
    let expected = json!({
        "kind": "render", "workspace_id": "default", "task_type": null, "completed_at": null,
        "updated_at": "2026-01-01T00:00:00.000Z", "progress_percent": 0, "progress_stage": null,
    });
    assert_fields(&world.get(&path).await.json(), &expected);

    set_time(&world, 1);
    world.begin(job).await;
    let expected =
        json!({"updated_at": "2026-01-01T00:00:01.000Z", "progress_stage": "downloading"});
    assert_fields(&world.get(&path).await.json(), &expected);

    world.plan(job, 1).await;
    let progress = ObservedProgress {
        fraction: 0.428,
        ..ObservedProgress::default()
    };
    world.observer.show(job, progress);
    let expected = json!({"progress_percent": 42, "progress_stage": "compositing"});
    assert_fields(&world.get(&path).await.json(), &expected);

    world.render(job, &[0]).await;
    let expected = json!({"progress_percent": 99, "progress_stage": "encoding"});
    assert_fields(&world.get(&path).await.json(), &expected);

    set_time(&world, 2);
    world.join(job, b"video").await;
    let expected = json!({
        "updated_at": "2026-01-01T00:00:02.000Z", "completed_at": "2026-01-01T00:00:02.000Z",
        "progress_percent": 100, "progress_stage": null,
    });
    assert_fields(&world.get(&path).await.json(), &expected);
}

#[tokio::test]
async fn the_list_accepts_the_first_page_and_ingesting() {
    let world = World::new();
    let job = world.submit().await;
    let first = world.get("/v1/renders?page=1").await.json();
    assert_eq!(id_of(&first["data"][0]), job);
    let second = world.get("/v1/renders?page=2").await;
    assert_eq!(second.code(), "invalid_parameter");
    let ingesting = world.get("/v1/renders?status=ingesting").await.json();
    assert_eq!(ingesting["data"], json!([]));
}

#[tokio::test]
async fn workspace_assets_are_ready_video_and_audio_uploads_as_probed() {
    let world = World::new();
    let request = json!({"content_type": "video/mp4", "duration": 9.5, "width": 0, "height": 0});
    let video = r#"{"container":"mp4","codecs":[],"duration":2.5,"width":64,"height":36}"#;
    let audio = r#"{"container":"mp4","codecs":[],"duration":1.5}"#;
    let mut urls = Vec::new();
    for (content_type, probe) in [
        ("video/mp4", video),
        ("video/mp4", audio),
        ("image/png", "{}"),
    ] {
        let upload = world.post("/v1/uploads", &request).await.json();
        let id = upload["id"].as_str().unwrap().parse().unwrap();
        world.ingest_as(id, content_type, probe).await;
        urls.push(upload["source_url"].clone());
    }
    let pending = world.post("/v1/uploads", &request).await.json();
    assert_eq!(pending["filename"], "upload");

    let page = world.get("/v1/workspace/assets?limit=2").await.json();
    assert_eq!(page["has_more"], false);
    let audio = json!({"source_url": urls[1], "kind": "audio", "duration": 1.5, "width": null});
    assert_fields(&page["data"][0], &audio);
    let video = json!({"source_url": urls[0], "kind": "video", "width": 64, "height": 36});
    assert_fields(&page["data"][1], &video);

    let key = world.key(Some("other"));
    let page = world.ask("GET", "/v1/workspace/assets", Some(&key)).await;
    assert_eq!(page.json()["data"], json!([]));
    let workspace = world.ask("GET", "/v1/workspace", Some(&key)).await.json();
    assert_fields(
        &workspace,
        &json!({"id": "other", "name": "other", "plan": null}),
    );
}

#[tokio::test]
async fn hosted_usage_covers_the_calendar_month() {
    for (world, query, renders, start, end) in [
        (World::hosted(), "", 1, "02-01", "03-01"),
        (World::hosted(), "?period=2d", 2, "01-31", "02-01"),
        (World::new(), "", 2, "01-03", "02-01"),
    ] {
        // 31 January and 1 February.
        for day in [30, 31] {
            set_time(&world, day * 86_400);
            world.complete(world.submit().await, b"video").await;
        }
        let usage = world.get(&format!("/v1/workspace/usage{query}")).await;
        let expected = json!({
            "period_start": format!("2026-{start}T00:00:00.000Z"),
            "period_end": format!("2026-{end}T00:00:00.000Z"),
            "renders_count": renders, "egress_bytes": 5 * renders,
            "task_count": 0, "render_minutes_limit": null,
        });
        assert_fields(&usage.json(), &expected);
    }
}

#[tokio::test]
async fn a_request_dialect_overrides_the_setting() {
    // Only the hosted dialect allows a repeated ID.
    let text = json!({"type": "text", "id": "same", "text": "Hi", "duration": 1});
    for (world, dialect, is_valid) in [
        (World::new(), None, false),
        (World::new(), Some("hosted"), true),
        (World::hosted(), None, true),
        (World::hosted(), Some("native"), false),
    ] {
        let mut body = json!({"dialect": dialect, "elements": [text, text]});
        let response = world.post("/v1/renders", &body).await;
        assert_eq!(response.status == 202, is_valid, "{response:?}");
        body["dry_run"] = json!(true);
        let dry_run = world.post("/v1/preview", &body).await.json();
        assert_eq!(dry_run["valid"], is_valid, "{dry_run}");
    }
}

#[tokio::test]
async fn replays_and_retries_keep_the_dialect_of_admission() {
    for (before, dialect, stored) in [
        (World::new(), Dialect::Hosted, Value::Null),
        (World::hosted(), Dialect::Native, json!("hosted")),
    ] {
        let body = composition().to_string();
        let job = id_of(&before.submit_keyed("key", body.clone()).await.json());
        assert_eq!(stored_dialect(&before, job).await, stored);
        before.delete(&format!("/v1/renders/{job}")).await;

        let after = before.beside(|config| config.dialect = dialect);
        assert_eq!(id_of(&after.submit_keyed("key", body).await.json()), job);
        let path = format!("/admin/v1/jobs/{job}/retry");
        let retry = id_of(&after.ask("POST", &path, None).await.json());
        assert_ne!(retry, job);
        assert_eq!(stored_dialect(&after, retry).await, stored);
    }
}

#[tokio::test]
async fn hosted_error_codes_apply_to_the_client_api_and_its_document() {
    let world = World::hosted();
    for body in [json!([]), json!({"duration": 1, "widht": 640})] {
        let invalid = world.post("/v1/renders", &body).await;
        assert_eq!(invalid.status, 422);
        assert_eq!(invalid.code(), "invalid_request");
    }
    let first = world.submit_keyed("key", composition().to_string()).await;
    let job = id_of(&first.json());
    assert_eq!(world.submit_keyed("key", "{}").await.code(), "conflict");
    for (path, code) in [
        (format!("/v1/renders/{job}/purge"), "conflict"),
        (format!("/admin/v1/jobs/{job}/retry"), "invalid_state"),
    ] {
        assert_eq!(world.ask("POST", &path, None).await.code(), code);
    }
    let responses = &world.document()["paths"]["/v1/renders"]["post"]["responses"];
    assert_eq!(responses["409"]["description"], "`conflict`");
}
