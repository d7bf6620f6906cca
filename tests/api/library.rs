//! Projects and batches with large inputs, damaged objects, quotas and invalid fields.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};

use super::batches::{feed, path_of, post_csv, request, unfinished};
use super::projects::{assert_has, project, template};
use super::world::World;

#[tokio::test]
async fn an_unreadable_object_breaks_no_list() {
    for content in [None, Some("damaged")] {
        let world = World::new();
        let mut batch = request(2);
        batch["metadata"] = json!({"order": "7"});
        project(&world, &template()).await;
        let rows = path_of(&world.post("/v1/batches", &batch).await) + "/rows";
        world.submit().await;
        world.store.objects.lock().unwrap().retain(|_, bytes| {
            *bytes = content.unwrap_or_default().into();
            content.is_some()
        });
        project(&world, &template()).await;
        world.post("/v1/batches", &batch).await;
        world.submit().await;
        // Another edge has nothing cached.
        let world = world.beside(|_| {});
        for (path, pointer, expected) in [
            (
                "/v1/projects",
                "/violations/0/code",
                json!("storage_unavailable"),
            ),
            (
                "/v1/batches",
                "/warnings/0/code",
                json!("storage_unavailable"),
            ),
            (
                "/admin/v1/batches",
                "/warnings/0/code",
                json!("storage_unavailable"),
            ),
            ("/v1/renders", "/composition", Value::Null),
            (&rows, "/values", Value::Null),
        ] {
            let page = world.get(path).await.json();
            let items = page["data"].as_array().unwrap();
            assert_eq!(items.len(), 2, "{path}");
            assert!(
                items
                    .iter()
                    .any(|item| item.pointer(pointer) == Some(&expected)),
                "{page}"
            );
        }
    }
}

#[tokio::test]
async fn a_lost_input_or_project_version_is_a_410_that_names_it() {
    for content in [None, Some("damaged")] {
        let world = World::new();
        let project = project(&world, &template()).await;
        let batch = path_of(&world.post("/v1/batches", &request(2)).await);
        world.store.objects.lock().unwrap().retain(|_, bytes| {
            *bytes = content.unwrap_or_default().into();
            content.is_some()
        });
        let batch_id = batch.rsplit('/').next().unwrap();
        let project_id = project.rsplit('/').next().unwrap();
        feed(&world);
        let failed = world.get(&format!("{batch}?wait=60")).await.json();
        assert_eq!(failed["error"]["code"], "artifact_expired");
        for (method, path, id) in [
            ("GET", format!("{batch}/manifest"), batch_id),
            ("GET", format!("{batch}/download"), batch_id),
            ("POST", format!("{batch}/retry"), batch_id),
            ("GET", project.clone(), project_id),
            ("POST", format!("{project}/renders"), project_id),
            ("POST", format!("{project}/preview"), project_id),
        ] {
            assert_has(&world.ask(method, &path, None).await, 410, id);
        }
        let edit = format!("{project}/ops");
        for (path, body) in [
            (edit.as_str(), json!({"ops": [{"op": "set_direction"}]})),
            ("/v1/projects", json!({"source_project_id": project_id})),
            (
                "/v1/batches",
                json!({"project_id": project_id, "rows": [{}]}),
            ),
        ] {
            assert_has(&world.post(path, &body).await, 410, project_id);
        }
    }
}

#[tokio::test]
async fn large_inputs_are_not_read_again_for_every_row() {
    let world = World::with(|config| config.limits.queued_per_workspace = 4);
    let query = project(&world, &template())
        .await
        .replace("/v1/projects/", "project_id=");
    // JSON stores each of these characters in six bytes, so the two inputs exceed the cache.
    let csv = format!(
        "name,note\n{}",
        format!("Ana,{}\n", "\u{1}".repeat(15_000)).repeat(200)
    );
    let mut paths = Vec::new();
    for _ in 0..2 {
        paths.push(path_of(&post_csv(&world, &query, csv.clone()).await));
    }
    feed(&world);
    unfinished(&world, 2).await;
    let first_reads = world.store.bytes_read.swap(0, Ordering::SeqCst);
    assert!(first_reads > 32 << 20, "{first_reads}");
    for _ in 0..4 {
        world
            .complete(unfinished(&world, 2).await[0], b"video")
            .await;
        for path in &paths {
            assert_has(&world.get(&format!("{path}/rows")).await, 200, "Ana");
        }
    }
    assert!(world.store.bytes_read.load(Ordering::SeqCst) < 1 << 20);
    // The first page of each batch, and the blocks around it.
    assert!(world.store.bytes_streamed.load(Ordering::SeqCst) < 6 << 20);
}

/// A template whose `element` is repeated over 1,000 items, and dropped every time.
fn dropping(element: &Value) -> Value {
    let mut element = element.clone();
    element["repeat"] = json!({"over": "items", "as": "item"});
    element["if"] = "item.shown".into();
    let items = json!({"type": "list", "fields": {"shown": {"type": "boolean", "default": false}}});
    json!({"duration": 1, "allow": ["list_empty"], "variables": {"items": items}, "values": {"items": vec![json!({}); 1000]}, "elements": [element]})
}

#[tokio::test]
async fn rows_that_expand_to_nothing_share_the_pool() {
    let world = World::new();
    let text = json!({"type": "text", "text": "a", "duration": 1});
    let body =
        json!({"render_request": dropping(&text), "rows": vec![json!({}); 100], "dry_run": true});
    let mut served = 0;
    let others = async {
        loop {
            world.get("/v1/projects").await;
            served += 1;
        }
    };
    tokio::select! {
        response = world.post("/v1/batches", &body) => assert_eq!(response.json()["valid"], true),
        never = others => never,
    }
    // Each of them takes one turn, and the dry run's other steps take three.
    assert!(served > 10, "{served}");

    let scene = json!({"type": "scene", "elements": vec![text; 500]});
    assert_has(
        &world.post("/v1/renders", &dropping(&scene)).await,
        422,
        "drop more than 500000",
    );
}

#[tokio::test]
async fn only_the_retained_versions_of_a_project_stay_in_the_store() {
    let world = World::new();
    let path = project(&world, &template()).await;
    for width in 100..130 {
        let edit =
            json!({"ops": [{"op": "set_fields", "id": "title", "fields": {"width": width}}]});
        assert_has(
            &world.post(&format!("{path}/ops"), &edit).await,
            200,
            "title",
        );
    }
    assert_eq!(world.store.keys().len(), 20);
    assert_has(
        &world.get(&format!("{path}?version=12")).await,
        200,
        "title",
    );
}

#[tokio::test]
async fn a_dry_run_reports_the_quotas() {
    let full = World::with(|config| config.quota.bytes = 10);
    project(&full, &template()).await;
    for world in [World::with(|config| config.quota.render_minutes = 1), full] {
        let mut body = request(31);
        assert_has(
            &world.post("/v1/batches", &body).await,
            402,
            "quota_exceeded",
        );
        body["dry_run"] = true.into();
        let result = world.post("/v1/batches", &body).await.json();
        assert_eq!(result["valid"], false);
        assert_eq!(result["violations"][0]["code"], "quota_exceeded");
    }
}

#[tokio::test]
async fn invalid_fields_are_reported_as_for_a_render() {
    let world = World::new();
    let project = project(&world, &template()).await;
    let details = async |path: &str, mut body: Value, field: &str, value: &Value| {
        body[field] = value.clone();
        let response = world.post(path, &body).await;
        assert_has(&response, 422, field);
        let detail = &response.json()["error"]["details"][0];
        json!([detail["code"], detail["message"]])
    };
    let task = json!({"source_url": "https://a.example/a"});
    for (path, body, field, of_render, value) in [
        (
            "/v1/batches",
            request(1),
            "priority",
            "priority",
            json!(200),
        ),
        (
            "/v1/batches",
            request(1),
            "priority",
            "priority",
            json!("high"),
        ),
        (
            "/v1/batches",
            request(1),
            "metadata",
            "metadata",
            json!({"a": []}),
        ),
        (
            "/v1/batches",
            request(1),
            "row_events",
            "alpha",
            json!("yes"),
        ),
        ("/v1/batches", request(1), "values", "encoding", json!([])),
        (
            "/v1/projects",
            json!({}),
            "name",
            "output_filename",
            json!(7),
        ),
        (
            &format!("{project}/renders"),
            json!({}),
            "version",
            "priority",
            json!(1.5),
        ),
        (
            "/v1/tasks/transcribe",
            task,
            "metadata",
            "metadata",
            json!({"a": []}),
        ),
    ] {
        let expected = details("/v1/renders", json!({}), of_render, &value).await;
        assert_eq!(
            details(path, body, field, &value).await,
            expected,
            "{path}: {field}"
        );
    }
    for field in ["project_id", "render_request"] {
        let response = world
            .post("/v1/batches", &json!({field: 3, "rows": [{}]}))
            .await
            .json();
        let cause = response["error"]["details"][0]["message"].as_str().unwrap();
        assert_eq!(
            response["error"]["message"],
            format!("The request has 1 violation. {field}: {cause}")
        );
    }
}

#[tokio::test]
async fn a_purge_removes_the_names_of_outputs() {
    let world = World::new();
    feed(&world);
    let batch = path_of(&world.post("/v1/batches", &request(1)).await);
    world
        .complete(unfinished(&world, 1).await[0], b"video")
        .await;
    let render = world.submit().await;
    world.complete(render, b"video").await;
    for (path, shown) in [(batch, "/rows"), (format!("/v1/renders/{render}"), "")] {
        let has_name = async || {
            world
                .get(&format!("{path}{shown}"))
                .await
                .json()
                .to_string()
                .contains("holiday")
        };
        assert!(has_name().await);
        assert_eq!(
            world
                .ask("POST", &format!("{path}/purge"), None)
                .await
                .status,
            200
        );
        assert!(!has_name().await, "{path}");
    }
}
