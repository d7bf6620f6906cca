//! Batches of exports as they are: `columns`, `where` and `skip_invalid`.

use actors::ports::Coordinator as _;
use framelane::store::{ObjectStore as _, keys};
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};

use super::batches::{fail, feed, path_of, post_csv, request, unfinished};
use super::projects::{assert_has, project, template};
use super::world::World;

/// Rows 1 to 11 are unreadable, 12 and 14 are valid, and 13 has no name.
fn export() -> Value {
    let mut rows = vec![json!({"name": "Secret", "ms": "hush"}); 11];
    rows.extend([
        json!({"name": "Ana", "ms": 2000}),
        json!({"name": "Excluded"}),
        json!({"ms": 1000}),
        json!({"name": "Bo", "ms": 3000}),
    ]);
    json!({"render_request": template(), "rows": rows, "columns": {"seconds": "{{ ms / 1000 }}"}, "where": "ms", "skip_invalid": true})
}

#[tokio::test]
async fn invalid_rows_keep_their_numbers_and_errors_until_the_purge() {
    let world = World::new();
    feed(&world);
    let path = path_of(&world.post("/v1/batches", &export()).await);
    let stored = world
        .store
        .get(&keys::batch_input(
            path["/v1/batches/".len()..].parse().unwrap(),
        ))
        .await
        .unwrap();
    assert!(!String::from_utf8_lossy(&stored).contains("Excluded"));
    let ana = unfinished(&world, 1).await[0];
    fail(&world, ana);
    let bo = unfinished(&world, 1).await[0];
    world.complete(bo, b"video").await;
    let batch = world.get(&path).await.json();
    assert_eq!(batch["status"], "completed");
    assert_eq!(batch["warnings"][0]["code"], "rows_skipped");
    let counts = json!({"total": 14, "queued": 0, "processing": 0, "completed": 1, "failed": 1, "cancelled": 0, "invalid": 12, "excluded": 1});
    assert_eq!(batch["rows"], counts);

    // An erasure rewrites the input, and a retry copies it.
    assert_has(
        &world
            .post(
                &format!("/v1/renders/{bo}/purge?erase_row=true"),
                &json!({}),
            )
            .await,
        200,
        "",
    );
    let retry = path_of(&world.post(&format!("{path}/retry"), &json!({})).await);
    world
        .complete(unfinished(&world, 1).await[0], b"video")
        .await;
    let manifest = world
        .get(&format!("{retry}/manifest?format=json"))
        .await
        .json();
    for (index, status, error) in [
        (0, "invalid", "\"hush\" is not a number"),
        (11, "completed", ""),
        (12, "invalid", "name is required"),
    ] {
        let line = &manifest[index];
        assert_eq!(line["render_status"], status);
        assert_eq!(line["render_id"].is_null(), status == "invalid");
        assert!(
            line["render_error"]
                .as_str()
                .unwrap_or_default()
                .contains(error),
            "{line}"
        );
    }
    let invalid = format!("{retry}/rows?status=invalid");
    assert_eq!(
        world.get(&invalid).await.json()["data"][11]["errors"][0]["path"],
        "rows[12].name"
    );

    let purged = world.post(&format!("{retry}/purge"), &json!({})).await;
    assert_has(&purged, 200, "\"invalid\":12");
    let remains = format!("{}{}", purged.json(), world.get(&invalid).await.json());
    assert!(
        !remains.contains("hush") && !remains.contains("Secret"),
        "{remains}"
    );
}

#[tokio::test]
async fn only_the_faults_of_some_rows_are_skipped() {
    let world = World::new();
    let hidden_fault = json!([{"type": "text", "text": "a", "duration": 1}, {"type": "text", "if": "seconds > 2", "text": "b", "duration": 1, "text_align": "up"}]);
    for (field, value, message) in [
        (
            "/skip_invalid",
            json!(false),
            "12 of 14 rows are invalid (11 × range in seconds, 1 × required in name). Set skip_invalid",
        ),
        (
            "/where",
            json!("name == 'Secret'"),
            "11 of 11 rows are invalid",
        ),
        ("/where", json!("ms >"), "has 1 violation"),
        (
            "/rows",
            json!([{"ms": 1000}, {"ms": 2000}]),
            "no row has it",
        ),
        ("/render_request/elements", hidden_fault, "text_align"),
    ] {
        let mut body = export();
        *body.pointer_mut(field).unwrap() = value;
        assert_has(&world.post("/v1/batches", &body).await, 422, message);
    }
}

#[tokio::test]
async fn an_invalid_row_uses_no_quota() {
    let world = World::with(|config| config.quota.render_minutes = 1);
    let mut body = export();
    body["render_request"]["output_filename"] = json!("{{name}}");
    for (second_name, status) in [("Bo", 402), ("Ana", 202)] {
        body["rows"] = json!([{"name": "Ana", "ms": 40_000}, {"name": second_name, "ms": 40_000}]);
        assert_has(&world.post("/v1/batches", &body).await, status, "");
    }
}

#[tokio::test]
async fn stored_errors_of_format_1_open() {
    let world = World::new();
    let batch = path_of(&world.post("/v1/batches", &request(1)).await);
    let key = keys::batch_input(batch["/v1/batches/".len()..].parse().unwrap());
    let input = r#"[1,{"document":{"render_request":{},"is_hosted":false,"direction":null},"values":{},"priority":0,"base":"",
        "errors":{"0":[{"path":"rows[0].a","code":"type","message":"bad"}]},"table":{"columns":["a"],"rows":[{"values":{}}]}}]"#;
    world.store.put(key, input.into()).await.unwrap();
    assert_has(
        &world.get(&format!("{batch}/manifest")).await,
        200,
        "rows[0].a: bad [type]",
    );
}

#[derive(Debug, Clone)]
struct Activity {
    title: &'static str,
    status: &'static str,
    /// Hundredths of a millisecond, or an unreadable cell.
    length: Result<u32, &'static str>,
}

fn activity() -> impl Strategy<Value = Activity> {
    let title = select(&["Ana", "007", "a, \"b\"; c", "{{ 1 / 0 }}", "1.50", "Zoë\nB"][..]);
    let length = prop_oneof![4 => (0..600_000_u32).prop_map(Ok), 1 => select(&["", "N/A", "soon", "#REF!"][..]).prop_map(Err)];
    (title, select(&["Active", "Active", "Sold", ""][..]), length).prop_map(
        |(title, status, length)| Activity {
            title,
            status,
            length,
        },
    )
}

/// The export as JSON Lines, or as CSV with a `delimiter`. Semicolons come with decimal commas.
fn written(activities: &[Activity], delimiter: Option<&str>) -> String {
    const HEADER: [&str; 3] = ["Activity Title", "STATUS", "Length (ms)"];
    let (thousands, decimal) = if delimiter == Some(";") {
        ('.', ',')
    } else {
        (',', '.')
    };
    let number = |length: u32| match length / 100_000 {
        0 => format!("{}{decimal}{:02}", length / 100, length % 100),
        first => format!(
            "{first}{thousands}{:03}{decimal}{:02}",
            length / 100 % 1000,
            length % 100
        ),
    };
    let lines = activities.iter().map(|one| {
        let cells = [
            one.title,
            one.status,
            &one.length.map_or_else(str::to_owned, number),
        ];
        match delimiter {
            Some(delimiter) => cells
                .map(|cell| format!("\"{}\"", cell.replace('"', "\"\"")))
                .join(delimiter),
            None => Value::from_iter(HEADER.into_iter().zip(cells)).to_string(),
        }
    });
    let header = delimiter.map(|delimiter| HEADER.join(delimiter));
    Vec::from_iter(header.into_iter().chain(lines)).join("\n")
}

/// What a script would make of it: a row for each selected activity, which is `None` if it is invalid.
fn cleaned(activities: &[Activity]) -> Vec<Option<Value>> {
    let selected = activities
        .iter()
        .filter(|one| one.status == "Active" && !one.length.is_ok_and(|length| length >= 500_000));
    let row = |one: &Activity| {
        let seconds = f64::from(one.length.ok()?) / 100_000.0;
        (seconds >= 1.0)
            .then(|| json!({"name": format!("{} (active)", one.title), "seconds": seconds}))
    };
    selected.map(row).collect()
}

/// Runs a batch, and returns the stored request of each row.
async fn requests(world: &World, path: &str) -> Vec<Option<bytes::Bytes>> {
    let mut applied = world.coordinator.applied();
    while !world.coordinator.state().library.open_batches.is_empty() {
        let next = world.coordinator.state().active.keys().next().copied();
        match next {
            Some(job) => _ = world.complete(job, b"video").await,
            None => applied.changed().await.unwrap(),
        }
    }
    let state = world.coordinator.state();
    let id: cluster::model::BatchId = path["/v1/batches/".len()..].parse().unwrap();
    let mut requests = Vec::new();
    for (job, _) in state.library.batches[&id].rows.values() {
        requests.push(match state.jobs.get(job) {
            Some(job) => Some(world.store.get(&job.request.key).await.unwrap()),
            None => None,
        });
    }
    requests
}

async fn compare(activities: &[Activity], delimiter: Option<&str>) {
    let world = World::new();
    feed(&world);
    let id = project(&world, &template())
        .await
        .replace("/v1/projects/", "");
    let query = url::form_urlencoded::Serializer::new(String::new())
        .append_pair("project_id", &id)
        .append_pair("column", "name={{ activity_title }} ({{ status|lower }})")
        .append_pair("column", "seconds={{ row['Length (ms)'] / 1000 }}")
        .append_pair("where", "status == 'Active' and row['Length (ms)'] < 5000")
        .append_pair("skip_invalid", "true")
        .finish();
    let response = post_csv(&world, &query, written(activities, delimiter)).await;
    let rows = cleaned(activities);
    if rows.iter().all(Option::is_none) {
        return assert_has(&response, 422, "validation_failed");
    }
    let actual = requests(&world, &path_of(&response)).await;
    assert_eq!(
        response.json()["rows"]["excluded"].as_u64().unwrap_or(0),
        (activities.len() - rows.len()) as u64
    );
    let plain = json!({"project_id": id, "rows": Vec::from_iter(rows.iter().flatten())});
    let mut expected = requests(&world, &path_of(&world.post("/v1/batches", &plain).await))
        .await
        .into_iter();
    assert_eq!(
        actual,
        Vec::from_iter(
            rows.iter()
                .map(|row| row.as_ref().and_then(|_| expected.next()?))
        )
    );
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn an_export_gives_the_requests_of_the_cleaned_file(
        activities in prop::collection::vec(activity(), 1..24),
        delimiter in select(&[None, Some(","), Some(";"), Some("\t")][..]),
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(compare(&activities, delimiter));
    }
}

#[tokio::test]
async fn a_dry_run_numbers_the_other_row_of_a_finding() {
    let text = json!({"type": "text", "text": "${{price}}", "duration": 1});
    let template = json!({"variables": {"name": {"type": "text"}, "price": {"type": "number"}},
        "output_filename": "{{name}}", "elements": [text], "allow": ["currency_mismatch"]});
    let rows = json!([{"name": "a", "price": 1}, {"name": "b", "price": 1}, {"name": "c", "price": "€1"},
        {"name": "b", "price": 1}, {"name": "d"}]);
    let world = World::new();
    let mut body = json!({"render_request": template, "rows": rows, "dry_run": true});
    let refused = world.post("/v1/batches", &body).await.json();
    let findings = refused["violations"].as_array().unwrap().iter();
    let other_rows: Value = findings
        .map(|finding| json!([finding["code"], finding["other_row"]]))
        .collect();
    let expected = json!([
        ["conflict", 2],
        ["required", null],
        ["currency_mismatch", 3]
    ]);
    assert_eq!(other_rows, expected, "{refused}");

    body["skip_invalid"] = true.into();
    let skipped = &world.post("/v1/batches", &body).await.json()["invalid_rows"];
    assert_eq!(skipped[0]["errors"][0]["other_row"], 2, "{skipped}");
    assert_eq!(skipped[1]["errors"][0].get("other_row"), None, "{skipped}");
}
