//! An output that would be wrong is rejected, listed by a dry run, and fails only its own row of a batch.

use cluster::command::Command;
use cluster::model::JobError;
use serde_json::{Value, json};

use super::batches::{fail, feed, path_of, request, unfinished};
use super::projects::assert_has;
use super::world::World;

fn faint() -> Value {
    json!({"elements": [{"type": "text", "text": "Hi", "opacity": 0.8, "duration": 2}]})
}

#[tokio::test]
async fn a_wrong_output_is_rejected_unless_it_is_allowed() {
    let (world, mut body) = (World::new(), faint());
    let rejected = world.post("/v1/renders", &body).await;
    assert_has(&rejected, 422, "did you mean 80?");
    let details = &rejected.json()["error"]["details"];
    assert_eq!(
        json!([details[0]["code"], details[0]["path"], details[1]]),
        json!(["unit_mistaken", "elements[0].opacity", null])
    );

    body["allow"] = json!(["unit_mistaken"]);
    let accepted = world.post("/v1/renders", &body).await;
    assert_has(&accepted, 202, "queued");
    let warnings = &accepted.json()["warnings"];
    assert_eq!(
        json!([warnings[0]["code"], warnings[0]["fails"], warnings[1]]),
        json!(["unit_mistaken", null, null])
    );

    body["allow"] = json!(["filter_hidden"]);
    assert_has(&world.post("/v1/renders", &body).await, 422, "allow[0]");
}

#[tokio::test]
async fn a_wrong_unit_is_rejected_with_the_intended_value() {
    let world = World::new();
    let keys = json!({"opacity": [{"time": 0, "value": 0}, {"time": 0.5, "value": 1}]});
    let faded = json!({"type": "text", "text": "Hi", "duration": 3, "keyframes": keys});
    let outlined = json!({"type": "text", "text": "Hi", "duration": 3, "font_size": 40, "stroke_width": 3, "stroke_color": "#000000"});
    let quiet = json!({"type": "video", "source_url": "https://example.com/a.mp4", "volume": 0.3});
    for (element, field, remedy) in [
        (faded, "keyframes.opacity", "100?"),
        (outlined, "stroke_width", "0.075"),
        (quiet, "volume", "30?"),
    ] {
        let rejected = world
            .post("/v1/renders", &json!({"elements": [element]}))
            .await;
        assert_has(&rejected, 422, remedy);
        let details = &rejected.json()["error"]["details"];
        assert_eq!(
            json!([details[0]["code"], details[0]["path"], details[1]]),
            json!(["unit_mistaken", format!("elements[0].{field}"), null])
        );
    }
}

#[tokio::test]
async fn a_dry_run_and_the_preview_of_a_window_list_what_would_fail() {
    let (world, mut body) = (World::new(), faint());
    body["window"] = json!({"to": 1});
    let started = world.post("/v1/preview", &body).await;
    assert_has(&started, 202, "unit_mistaken");
    assert_eq!(started.json()["warnings"][0]["fails"], true);

    body["dry_run"] = json!(true);
    let found = world.post("/v1/preview", &body).await.json();
    let first = &found["violations"][0];
    assert_eq!(
        json!([found["valid"], first["severity"], first["fails"]]),
        json!([false, "error", true])
    );
}

#[tokio::test]
async fn a_row_with_a_wrong_figure_or_text_is_invalid() {
    let variables = json!({"name": {"type": "text"}, "price": {"type": "number"}});
    let text = json!({"type": "text", "text": "{{name}} ${{price}}", "duration": 1});
    let rows = [
        ("a", "19.90"),
        ("b", "€19.90"),
        ("#N/A", "1"),
        ("<p>c</p>", "1"),
    ];
    let mut batch = json!({"render_request": {"variables": variables, "elements": [text]},
        "rows": rows.map(|(name, price)| json!({"name": name, "price": price}))});
    let world = World::new();
    let rejected = world.post("/v1/batches", &batch).await;
    for part in [
        "3 of 4 rows",
        "currency_mismatch in price",
        "formula_error in name",
        "striptags",
    ] {
        assert_has(&rejected, 422, part);
    }
    batch["skip_invalid"] = json!(true);
    assert_eq!(
        world.post("/v1/batches", &batch).await.json()["rows"]["invalid"],
        3
    );
    batch["render_request"]["allow"] = json!(["currency_mismatch", "html_drawn"]);
    assert_eq!(
        world.post("/v1/batches", &batch).await.json()["rows"]["invalid"],
        1
    );
}

#[tokio::test]
async fn a_fault_of_the_template_rejects_a_batch_and_one_of_a_value_does_not() {
    let (world, mut batch) = (World::new(), request(2));
    batch["rows"][1]["name"] = json!(" ");
    assert_has(&world.post("/v1/batches", &batch).await, 202, "text_empty");
    batch["render_request"]["elements"][0]["opacity"] = json!(0.8);
    let rejected = world.post("/v1/batches", &batch).await;
    assert_has(&rejected, 422, "unit_mistaken");

    let mut batch = request(2);
    batch["render_request"]["elements"][0]["text"] = json!("{{name}} for {seconds} s");
    let rejected = world.post("/v1/batches", &batch).await;
    assert_has(&rejected, 422, "placeholder_unfilled");
}

#[tokio::test]
async fn rows_that_fail_for_their_values_do_not_stop_a_batch() {
    let world = World::new();
    feed(&world);
    let path = path_of(&world.post("/v1/batches", &request(30)).await);
    for _ in 0..12 {
        let job = unfinished(&world, 1).await[0];
        let error = JobError {
            code: "text_too_long".to_owned(),
            message: "too long".to_owned(),
            path: None,
        };
        world.coordinator.apply(Command::FailJob { job, error });
    }
    for _ in 0..10 {
        assert_eq!(world.get(&path).await.json()["error"], Value::Null);
        fail(&world, unfinished(&world, 1).await[0]);
    }
    let batch = world.get(&path).await.json();
    assert_eq!(
        json!([batch["error"]["code"], batch["rows"]["failed"]]),
        json!(["source_not_found", 22])
    );
}
