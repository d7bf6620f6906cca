//! Strict quotas, and the limits on renders and batches that wait for speech.

use std::sync::atomic::Ordering;

use actors::ports::Coordinator as _;
use axum::http::StatusCode;
use cluster::model::JobId;
use framelane::edge::EdgeConfig;
use serde_json::{Value, json};

use super::batches::{feed, path_of, request, unfinished};
use super::projects::{assert_has, project};
use super::reservations::{race, slow, with_status};
use super::work::Speaker;
use super::world::{World, composition, id_of};

fn strict(config: &mut EdgeConfig) {
    config.quota.provider_characters = 100;
    config.quota.strict = true;
}

fn audio(text: &str) -> Value {
    json!({"type": "audio", "speech": {"text": text, "provider": "narrator"}})
}

fn narrated(characters: usize) -> Value {
    json!({"elements": [audio(&"a".repeat(characters))]})
}

/// A batch with a different text of each length.
fn narrated_batch(lengths: &[usize]) -> Value {
    let rows: Vec<_> = ('a'..='z')
        .zip(lengths)
        .map(|(letter, length)| json!({"text": letter.to_string().repeat(*length)}))
        .collect();
    let template =
        json!({"variables": {"text": {"type": "text"}}, "elements": [audio("{{text}}")]});
    json!({"render_request": template, "rows": rows})
}

async fn create(world: &World, batch: &Value) -> String {
    path_of(&world.post("/v1/batches", batch).await)
}

async fn reason(world: &World, batch: &str) -> Value {
    world.get(batch).await.json()["waiting_reason"].clone()
}

/// The batch's unfinished rows, once there are `total` unfinished renders.
async fn rows_of(world: &World, batch: &str, total: usize) -> Vec<JobId> {
    let mut jobs = unfinished(world, total).await;
    let state = world.coordinator.state();
    jobs.retain(|job| batch.ends_with(&state.library.origins[job].batch.unwrap().0.to_string()));
    jobs
}

#[tokio::test]
async fn by_default_no_request_crosses_a_quota() {
    let world = World::with(|config| config.quota.provider_characters = 100);
    let response = world.post("/v1/renders", &narrated(4000)).await;
    assert_has(&response, 402, "needs 4000 provider characters, and 100 of");
    let unlimited = World::new().post("/v1/renders", &narrated(4000)).await;
    assert_has(&unlimited, 202, "queued");
}

#[tokio::test]
async fn only_a_strict_quota_rejects_the_request_that_crosses_it() {
    for (is_strict, characters, status, text) in [
        (false, 71, 202, "queued"),
        (true, 70, 202, "queued"),
        (true, 71, 402, "needs 71 provider characters, and 70 of"),
    ] {
        for route in ["/v1/renders", "/v1/tasks/speak", "/v1/batches", "project"] {
            let world = World::with(|config| {
                strict(config);
                config.quota.strict = is_strict;
            });
            let spoken = id_of(&world.post("/v1/renders", &narrated(20)).await.json());
            world.narrate(spoken, 20).await;
            world.post("/v1/renders", &narrated(10)).await;
            let render = narrated(characters);
            let response = match route {
                "/v1/renders" => world.post(route, &render).await,
                "/v1/tasks/speak" => world.post(route, &render["elements"][0]["speech"]).await,
                "/v1/batches" => {
                    world
                        .post(route, &narrated_batch(&[30, characters - 30]))
                        .await
                }
                _ => {
                    let path = project(&world, &render).await;
                    world.post(&format!("{path}/renders"), &json!({})).await
                }
            };
            assert_has(&response, status, text);
            world.submit().await;
        }
    }
}

#[tokio::test]
async fn dry_runs_report_a_strict_quota() {
    let world = World::with(strict);
    for (route, mut body, severity) in [
        ("/v1/preview", narrated(100), None),
        ("/v1/preview", narrated(101), Some("warning")),
        ("/v1/batches", narrated_batch(&[50, 50]), None),
        ("/v1/batches", narrated_batch(&[50, 51]), Some("error")),
    ] {
        body["dry_run"] = true.into();
        let result = world.post(route, &body).await.json();
        let mut findings = result["violations"].as_array().unwrap().iter();
        let finding = findings.find(|finding| finding["code"] == "quota_exceeded");
        assert_eq!(finding.and_then(|one| one["severity"].as_str()), severity);
        assert_eq!(result["valid"], severity != Some("error"), "{result}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn concurrent_requests_stay_within_a_strict_quota() {
    let world = slow(strict);
    let responses = race(&world, vec![("/v1/renders", narrated(30)); 20]).await;
    assert_eq!(with_status(&responses, StatusCode::ACCEPTED), 3);
    assert_eq!(with_status(&responses, StatusCode::PAYMENT_REQUIRED), 17);
}

#[tokio::test]
async fn strict_minutes_apply_where_the_duration_is_known() {
    for (route, body, status) in [
        ("/v1/renders", json!({"duration": 50}), 202),
        ("/v1/renders", json!({"duration": 50.5}), 402),
        (
            "/v1/renders",
            json!({"duration": 90, "output_format": "png"}),
            202,
        ),
        ("/v1/renders", narrated(5), 202),
        ("/v1/batches", request(25), 202),
        ("/v1/batches", request(26), 402),
    ] {
        let world = World::with(|config| {
            strict(config);
            config.quota.render_minutes = 1;
        });
        world.submit().await;
        let response = world.post(route, &body).await;
        assert_eq!(response.status, status, "{body}: {response:?}");
    }
}

#[tokio::test]
async fn relative_times_count_on_every_route() {
    for (offset, status) in [(58, 202_u16), (59, 402), (3600, 402)] {
        let render = json!({"elements": [
            {"type": "text", "text": "a", "duration": 1, "id": "e0"},
            {"type": "text", "text": "b", "duration": 1, "time": {"after": "e0", "offset": offset}},
        ]});
        let batch = json!({"render_request": render, "rows": [{}]});
        for (route, body) in [("/v1/renders", &render), ("/v1/batches", &batch)] {
            let world = World::with(|config| {
                strict(config);
                config.quota.render_minutes = 1;
            });
            let mut dry_run = render.clone();
            dry_run["dry_run"] = true.into();
            let findings = world.post("/v1/preview", &dry_run).await.json().to_string();
            assert_eq!(findings.contains("quota_exceeded"), status == 402);
            let response = world.post(route, body).await;
            assert_eq!(response.status, status, "{body}: {response:?}");
        }
    }
}

#[tokio::test]
async fn images_use_no_minutes_in_the_queue_or_in_a_batch() {
    let world = World::with(|config| config.quota.render_minutes = 1);
    let image = json!({"duration": 90, "output_format": "png"});
    assert_has(&world.post("/v1/renders", &image).await, 202, "queued");
    world.submit().await;
    create(&world, &json!({"render_request": image, "rows": [{}]})).await;
}

#[tokio::test]
async fn a_batch_with_shared_text_is_accepted_only_if_it_can_finish() {
    let world = World::with(strict);
    let with_intro = |lengths: &[usize]| {
        let mut batch = narrated_batch(lengths);
        batch["render_request"]["elements"] = json!([audio(&"z".repeat(35)), audio("{{text}}")]);
        batch
    };
    let response = world.post("/v1/batches", &with_intro(&[10, 10, 11])).await;
    assert_has(&response, 402, "needs 101");
    let batch = create(&world, &with_intro(&[10, 10, 10])).await;
    feed(&world);
    for spoken in [45, 10, 10] {
        world.narrate(unfinished(&world, 1).await[0], spoken).await;
    }
    assert_eq!(world.get(&batch).await.json()["status"], "completed");
}

#[tokio::test]
async fn batches_over_the_quota_say_so_and_later_ones_run() {
    for (is_strict, spoken) in [(false, 100), (true, 90)] {
        let world = World::with(|config| {
            strict(config);
            config.quota.strict = is_strict;
            config.limits.queued_per_workspace = 4;
        });
        let mut blocked = Vec::new();
        for _ in 0..3 {
            blocked.push(create(&world, &narrated_batch(&[20, 20])).await);
        }
        let single = id_of(&world.post("/v1/renders", &narrated(90)).await.json());
        world.narrate(single, spoken).await;
        let silent = create(&world, &request(9)).await;
        feed(&world);
        world
            .complete(rows_of(&world, &silent, 1).await[0], b"video")
            .await;
        assert_eq!(rows_of(&world, &silent, 2).await.len(), 2);
        for batch in &blocked {
            assert_eq!(reason(&world, batch).await, "quota_exceeded");
        }
        assert_eq!(reason(&world, &silent).await, "capacity");

        world.delete(&silent).await;
        let month = 31 * 86_400_000;
        world.clock.0.fetch_add(month, Ordering::SeqCst);
        unfinished(&world, 2).await;
    }
}

#[tokio::test]
async fn a_row_that_can_never_fit_fails_its_batch_after_the_rows_before_it() {
    let lenient = World::new();
    let batch = create(&lenient, &narrated_batch(&[10, 10, 101])).await;
    let world = lenient.beside(strict);
    world.clock.0.fetch_add(1, Ordering::SeqCst);
    feed(&world);
    world.narrate(unfinished(&world, 1).await[0], 10).await;
    let second = unfinished(&world, 1).await[0];
    // The later batch gets its turn only after the third row was rejected.
    create(&world, &request(1)).await;
    unfinished(&world, 2).await;
    world.narrate(second, 10).await;
    let response = world.get(&format!("{batch}?wait=30")).await;
    assert_has(&response, 200, "row 3: Speech quota exceeded");
    assert_eq!(response.json()["error"]["code"], "quota_exceeded");
    assert_eq!(response.json()["rows"]["completed"], 2);
}

#[tokio::test]
async fn a_render_that_awaits_a_provider_counts_as_queued() {
    let limit = |config: &mut EdgeConfig| config.limits.queued_per_workspace = 1;
    let world = World::with(limit);
    let job = id_of(&world.post("/v1/renders", &narrated(5)).await.json());
    world.begin(job).await;
    assert_has(
        &world.post("/v1/renders", &narrated(5)).await,
        429,
        "queue_full",
    );
    world.grant(job, world.defer(job, Speaker::Provider).await);
    let other = world.beside(limit);
    assert_has(
        &other.post("/v1/renders", &narrated(5)).await,
        429,
        "queue_full",
    );
    let key = other.key(Some("second"));
    assert_has(
        &other.ask("POST", "/v1/renders", Some(&key)).await,
        202,
        "queued",
    );
    let path = format!("/v1/renders/{job}");
    assert_eq!(world.get(&path).await.json()["status"], "processing");
    world.delete(&path).await;
    world.submit().await;
}

#[tokio::test]
async fn a_render_counts_as_queued_until_a_local_voice_takes_it() {
    let world = World::with(|config| config.limits.queued_per_workspace = 1);
    let job = world.submit().await;
    world.begin(job).await;
    let task = world.defer(job, Speaker::LocalVoice).await;
    assert_has(
        &world.post("/v1/renders", &composition()).await,
        429,
        "queue_full",
    );
    world.grant(job, task);
    world.submit().await;
}

#[tokio::test]
async fn rows_that_await_a_provider_leave_room_for_other_work() {
    // Half of the queue is the bound, or the window of 16 rows.
    for (queue, narrated_rows, silent_rows) in [(8, 4, 2), (1000, 16, 16)] {
        let world = World::with(|config| config.limits.queued_per_workspace = queue);
        feed(&world);
        let first = create(&world, &narrated_batch(&[5; 26])).await;
        world.narrate(unfinished(&world, 1).await[0], 5).await;
        let stalled = unfinished(&world, narrated_rows).await;
        for job in &stalled {
            world.begin(*job).await;
            world.defer(*job, Speaker::Provider).await;
        }
        let second = create(&world, &narrated_batch(&[5; 26])).await;
        let silent = create(&world, &request(30)).await;
        let row = rows_of(&world, &silent, narrated_rows + 1).await[0];
        world.complete(row, b"video").await;
        let rows = rows_of(&world, &silent, narrated_rows + silent_rows).await;
        assert_eq!(rows.len(), silent_rows);
        for batch in [&first, &second] {
            assert_eq!(reason(&world, batch).await, "speech_provider");
        }
        world.submit().await;
        world.submit().await;
    }
}

#[tokio::test]
async fn rows_that_await_an_upload_do_not_hold_up_other_batches() {
    let world = World::with(|config| config.limits.queued_per_workspace = 4);
    let upload = json!({"content_type": "video/mp4", "filename": "a.mp4"});
    let upload = world.post("/v1/uploads", &upload).await.json();
    let template = json!({"elements": [{"type": "video", "source_url": upload["source_url"]}]});
    for _ in 0..2 {
        create(&world, &json!({"render_request": template, "rows": [{}]})).await;
    }
    create(&world, &request(1)).await;
    feed(&world);
    unfinished(&world, 3).await;
}
