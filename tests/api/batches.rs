//! `/v1/batches`, and the leader's feeding of rows.

use std::time::Duration;

use actors::ports::Coordinator as _;
use axum::http::Request;
use cluster::command::Command;
use cluster::model::{EventKind, JobError, JobId};
use framelane::store::{ObjectStore as _, keys};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::projects::{assert_has, keyed, project, template};
use super::world::{Answer, World, id_of};

pub(super) fn feed(world: &World) {
    tokio::spawn(framelane::edge::feed_batches(
        world.edge.clone(),
        CancellationToken::new(),
    ));
}

pub(super) fn request(rows: usize) -> Value {
    let rows: Vec<_> = (1..=rows)
        .map(|row| json!({"name": format!("N{row}")}))
        .collect();
    json!({"render_request": template(), "rows": rows, "webhook_url": "https://a.example/"})
}

#[track_caller]
pub(super) fn path_of(response: &Answer) -> String {
    assert_has(response, 202, "batch_");
    format!("/v1/batches/{}", response.json()["id"].as_str().unwrap())
}

pub(super) async fn post_csv(world: &World, query: &str, text: String) -> Answer {
    let request = Request::post(format!("/v1/batches?{query}")).header("content-type", "text/csv");
    world.send(request.body(text.into()).unwrap()).await
}

/// Waits until `count` renders are unfinished, and returns them in the order of their rows.
pub(super) async fn unfinished(world: &World, count: usize) -> Vec<JobId> {
    let mut applied = world.coordinator.applied();
    while world.coordinator.state().active.len() < count {
        tokio::time::timeout(Duration::from_secs(30), applied.changed())
            .await
            .unwrap()
            .unwrap();
    }
    let state = world.coordinator.state();
    let mut jobs: Vec<_> = state.active.keys().copied().collect();
    jobs.sort_by_key(|job| state.library.origins[job].batch);
    assert_eq!(jobs.len(), count);
    jobs
}

pub(super) fn fail(world: &World, job: JobId) {
    let error = JobError {
        code: "source_not_found".to_owned(),
        message: "404".to_owned(),
        path: None,
    };
    world.coordinator.apply(Command::FailJob { job, error });
}

fn events(world: &World) -> Vec<EventKind> {
    world
        .coordinator
        .state()
        .deliveries
        .values()
        .map(|delivery| delivery.event.kind)
        .collect()
}

#[tokio::test]
async fn one_row_runs_first_and_then_rows_fill_half_the_queue() {
    let world = World::with(|config| config.limits.queued_per_workspace = 6);
    feed(&world);
    let path = path_of(&keyed(&world, "/v1/batches", &request(9)).await);
    assert_has(
        &keyed(&world, "/v1/batches", &request(9)).await,
        200,
        &path["/v1/batches/".len()..],
    );
    let first = unfinished(&world, 1).await[0];
    assert_eq!(world.get(&path).await.json()["waiting_reason"], "first_row");
    world.complete(first, b"film").await;
    let second = unfinished(&world, 3).await[0];
    assert_eq!(world.get(&path).await.json()["waiting_reason"], "capacity");
    let render = world.get(&format!("/v1/renders/{second}")).await.json();
    assert_eq!(
        (&render["batch"]["row"], &render["metadata"]["to"]),
        (&json!(2), &json!("N2"))
    );
    let single = world.submit().await;
    let batch = world.delete(&path).await.json();
    assert_eq!(
        batch["rows"],
        json!({"total": 9, "queued": 0, "processing": 0, "completed": 1, "failed": 0, "cancelled": 8})
    );
    assert_eq!(
        Vec::from_iter(world.coordinator.state().active.keys()),
        [&single]
    );
    assert_eq!(events(&world), [EventKind::BatchCancelled]);
    let listed = world
        .get(&format!(
            "/v1/renders?batch_id={}",
            batch["id"].as_str().unwrap()
        ))
        .await
        .json();
    assert_eq!(listed["data"].as_array().unwrap().len(), 4);
}

#[tokio::test]
async fn a_retry_inherits_completed_rows_and_a_purge_deletes_the_input() {
    let world = World::new();
    feed(&world);
    let query = project(&world, &template())
        .await
        .replace("/v1/projects/", "project_id=");
    let path =
        path_of(&post_csv(&world, &query, "Name,Note\n=1+1,x\nBo,\"a,b\"\n".to_owned()).await);
    let first = unfinished(&world, 1).await[0];
    for action in ["retry", "purge"] {
        assert_has(
            &world.ask("POST", &format!("{path}/{action}"), None).await,
            409,
            "unfinished",
        );
    }
    world.complete(first, b"film").await;
    fail(&world, unfinished(&world, 1).await[0]);
    assert_eq!(
        world.get(&format!("{path}?wait=5")).await.json()["status"],
        "completed"
    );
    let manifest = world
        .get(&format!("{path}/manifest?expires_in=604800"))
        .await;
    for part in [
        "\u{feff}Name,Note,render_row,render_id,",
        &format!("\r\n'=1+1,x,1,{first},completed,http"),
        "Bo,\"a,b\",2,",
        "404 [source_not_found]\r\n",
    ] {
        assert_has(&manifest, 200, part);
    }
    assert_eq!(
        world
            .get(&format!("{path}/manifest?format=json"))
            .await
            .json()[0]["Name"],
        "=1+1"
    );
    let failed = world
        .get(&format!("{path}/rows?status=failed"))
        .await
        .json();
    assert_eq!(
        (&failed["data"][0]["values"], &failed["data"][1]),
        (&json!({"name": "Bo"}), &Value::Null)
    );

    let retry = path_of(&world.ask("POST", &format!("{path}/retry"), None).await);
    world
        .complete(unfinished(&world, 1).await[0], b"film")
        .await;
    let page = world.get(&format!("{retry}/rows?limit=1")).await.json();
    assert_eq!(id_of(&page["data"][0]["render"]), first);
    let next = world
        .get(&format!(
            "{retry}/rows?cursor={}",
            page["next_cursor"].as_str().unwrap()
        ))
        .await
        .json();
    assert_eq!(
        (&next["data"][0]["row"], &next["data"][0]["status"]),
        (&json!(2), &json!("completed"))
    );
    assert_has(
        &world.ask("POST", &format!("{retry}/purge"), None).await,
        200,
        r#""purged":true"#,
    );
    assert_has(
        &world.get(&format!("{retry}/manifest")).await,
        410,
        "purged",
    );
    assert_has(
        &world.get(&format!("/v1/renders/{first}/download")).await,
        410,
        "purged",
    );
    assert!(
        !world
            .store
            .keys()
            .iter()
            .any(|key| !key.starts_with("acts-v1/") && key.contains(&retry["/v1/batches/".len()..]))
    );
}

#[tokio::test]
async fn ten_failures_before_any_success_fail_the_batch() {
    let world = World::new();
    feed(&world);
    let path = path_of(&world.post("/v1/batches", &request(20)).await);
    for _ in 0..10 {
        fail(&world, unfinished(&world, 1).await[0]);
    }
    let batch = world.get(&path).await.json();
    assert_eq!(
        (&batch["error"]["code"], &batch["rows"]["cancelled"]),
        (&json!("source_not_found"), &json!(10))
    );
    assert_eq!(events(&world), [EventKind::BatchFailed]);
}

#[tokio::test]
async fn one_bad_row_is_named_and_nothing_is_queued() {
    let world = World::new();
    let query = project(&world, &template())
        .await
        .replace("/v1/projects/", "project_id=");
    let rows: Vec<_> = (1..=10_000)
        .map(|row| format!("N{row},{}", u8::from(row != 9_876)))
        .collect();
    let response = post_csv(
        &world,
        &query,
        format!("Customers\n\nname,seconds\n{}", rows.join("\n")),
    )
    .await;
    assert_has(&response, 422, "file row 9879: must be at least 1");
    assert_eq!(
        response.json()["error"]["details"][0]["path"],
        "rows[9875].seconds"
    );
    let mut same = request(2);
    same["render_request"]["output_filename"] = json!("same");
    assert_has(
        &world.post("/v1/batches", &same).await,
        422,
        "also that of rows[0]",
    );
    same["dry_run"] = json!(true);
    assert_has(
        &world.post("/v1/batches", &same).await,
        200,
        r#""valid":false"#,
    );
    assert_has(&world.get("/v1/batches").await, 200, r#""data":[]"#);
    assert_eq!(world.store.keys().len(), 1);
}

/// The `output_filename` in a render's stored request.
async fn file_name(world: &World, job: JobId) -> Value {
    let key = world.coordinator.state().jobs[&job].request.key.clone();
    let request: Value = serde_json::from_slice(&world.store.get(&key).await.unwrap()).unwrap();
    request["composition"]["output_filename"].clone()
}

#[tokio::test]
async fn duplicate_file_names_are_numbered_also_in_a_retry() {
    let world = World::new();
    feed(&world);
    let mut template = template();
    template["output_filename"] = json!("{{name}}");
    let query = project(&world, &template)
        .await
        .replace("/v1/projects/", "project_id=");
    let rows = "name\nAna\nAna";
    assert_has(
        &post_csv(&world, &query, rows.to_owned()).await,
        422,
        "set number_duplicates",
    );
    let query = query + "&number_duplicates=true";
    let path = path_of(&post_csv(&world, &query, rows.to_owned()).await);
    let first = unfinished(&world, 1).await[0];
    assert_eq!(file_name(&world, first).await, "Ana");
    world.complete(first, b"video").await;
    let second = unfinished(&world, 1).await[0];
    assert_eq!(file_name(&world, second).await, "Ana-2");
    fail(&world, second);
    path_of(&world.ask("POST", &format!("{path}/retry"), None).await);
    let retried = unfinished(&world, 1).await[0];
    assert_eq!(file_name(&world, retried).await, "Ana-2");
}

#[tokio::test]
async fn duplicate_destination_keys_are_never_numbered() {
    let world =
        World::with(|config| config.limits.composition.destinations = Some(vec!["videos".into()]));
    let mut request = request(2);
    request["number_duplicates"] = json!(true);
    request["render_request"]["output_filename"] = json!("same");
    request["render_request"]["destination"] = json!({"s3": {"bucket": "videos", "key": "a.mp4"}});
    let response = world.post("/v1/batches", &request).await;
    assert_has(&response, 422, "destination.s3.key");
    assert_has(&response, 422, "also that of rows[0]");
}

#[tokio::test]
async fn stored_file_names_of_format_1_open() {
    let world = World::new();
    let path = path_of(&world.post("/v1/batches", &request(1)).await);
    let key = keys::batch_input(path["/v1/batches/".len()..].parse().unwrap());
    let input = r#"[1,{"document":{"render_request":{"duration":1,"output_filename":"a"},"is_hosted":false,"direction":null},
        "values":{},"priority":0,"base":"http://a.example","table":{"columns":[],"rows":[{"values":{}}]},"file_names":{"0":"a-2"}}]"#;
    world.store.delete(&key).await.unwrap();
    world.store.put(key, input.into()).await.unwrap();
    feed(&world);
    let job = unfinished(&world, 1).await[0];
    assert_eq!(file_name(&world, job).await, "a-2");
}

#[tokio::test]
async fn stored_objects_of_format_1_open() {
    let world = World::new();
    let mut request = request(1);
    request["metadata"] = json!({"a": "new"});
    let path = path_of(&world.post("/v1/batches", &request).await);
    let id = path["/v1/batches/".len()..].parse().unwrap();
    let input = r#"[1,{"document":{"render_request":{"variables":{"a":{"type":"number"},"b":{"type":"number"}},"duration":"{{a}}",
        "metadata":{"b":"{{b}}"}},"is_hosted":false,"direction":null},"values":{"b":2},"priority":-3,"base":"http://a.example",
        "table":{"columns":["A"],"rows":[{"values":{"a":1},"csv":[2,["1.0"]]}]}}]"#;
    let details = r#"[1,{"metadata":{"a":"old"},"warnings":[{"path":"rows","code":"charset_guessed","message":"m"}]}]"#;
    for (key, fixture) in [
        (keys::batch_input(id), input),
        (keys::batch_details(id), details),
    ] {
        world.store.delete(&key).await.unwrap();
        world.store.put(key, fixture.into()).await.unwrap();
    }
    feed(&world);
    let job = unfinished(&world, 1).await[0];
    assert_eq!(world.coordinator.state().jobs[&job].priority, -3);
    assert_has(
        &world.get(&format!("/v1/renders/{job}")).await,
        200,
        r#""b":"2""#,
    );
    assert_has(
        &world.get(&format!("{path}/manifest")).await,
        200,
        "\r\n1.0,1,",
    );
    let batch = world.get(&path).await.json();
    assert_eq!(
        [&batch["metadata"]["a"], &batch["warnings"][0]["code"]],
        ["old", "charset_guessed"]
    );
}

#[tokio::test]
async fn a_code_page_is_declared_or_its_guess_is_reported() {
    let world = World::new();
    let uri = project(&world, &template())
        .await
        .replace("projects/", "batches?project_id=");
    for (kind, name, warning) in [
        ("text/csv", "Èâàí", json!("charset_guessed")),
        ("text/csv; charset=windows-1251", "Иван", Value::Null),
    ] {
        let request = Request::post(&uri).header("content-type", kind);
        let response = world
            .send(request.body(b"name\n\xc8\xe2\xe0\xed"[..].into()).unwrap())
            .await;
        assert_eq!(response.json()["warnings"][0]["code"], warning);
        assert_has(
            &world.get(&format!("{}/rows", path_of(&response))).await,
            200,
            name,
        );
    }
}

#[tokio::test]
async fn errors_and_fuel_of_expressions_name_their_row() {
    let world = World::new();
    let variables =
        json!({"n": {"type": "number"}, "long": {"type": "text", "default": "x".repeat(30_000)}});
    // Fuel is charged by the byte, so this takes about 950,000 a row in little time.
    let text = "{{ 1 / n }}".to_owned() + &"{{ long|first }}".repeat(670);
    let template = json!({"variables": variables, "elements": [{"type": "text", "text": text, "duration": 1}]});
    let query = project(&world, &template)
        .await
        .replace("/v1/projects/", "project_id=");
    for (rows, status, expected) in [
        (
            "1\n0\n".to_owned(),
            422,
            "file row 3: elements[0].text: {{ 1 / n }}",
        ),
        (
            "1\n".repeat(60),
            422,
            "file row 54: the expressions up to this row",
        ),
        ("1\n".repeat(52), 202, "batch_"),
    ] {
        assert_has(
            &post_csv(&world, &query, format!("n\n{rows}")).await,
            status,
            expected,
        );
    }
}

#[tokio::test]
async fn dropped_data_and_each_allowed_currency_have_a_warning() {
    let world = World::new();
    let number = json!({"type": "number"});
    let template = json!({"variables": {"now": number, "was": number, "stars": {"type": "number", "default": 0}},
        "elements": [{"type": "text", "text": "${{now}} ${{was}} {{stars}}", "duration": 1}],
        "allow": ["currency_mismatch"]});
    let query = project(&world, &template)
        .await
        .replace("/v1/projects/", "project_id=");
    for rows in [
        "now,was,Rating\n€1,€2,2\n€3,€4,5",
        r#"{"now": "€1", "was": "€2", "Rating": 2}"#,
    ] {
        let response = post_csv(&world, &query, rows.to_owned()).await;
        for part in ["Rating", "stars", ".now", ".was", "another currency"] {
            assert_has(&response, 202, part);
        }
        assert_eq!(response.json()["warnings"].as_array().unwrap().len(), 3);
    }
}
