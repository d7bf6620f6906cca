//! A destination in which workspaces could replace each other's files.

use actors::ports::Coordinator as _;
use cluster::command::Command;
use framelane::edge::DestinationAccess;
use framelane::plan::RequestObject;
use framelane::store::{ObjectStore as _, keys};
use serde_json::{Value, json};

use super::batches::{fail, feed, path_of, unfinished};
use super::projects::assert_has;
use super::world::{World, composition, id_of};

const REASON: &str = "several workspaces could overwrite";

fn world() -> World {
    World::with(|config| {
        for (bucket, workspaces, prefix) in [
            ("bare", "", ""),
            ("fixed", "", "out/"),
            ("listed", "a b", ""),
            ("apart", "", "{workspace}/"),
        ] {
            let access = DestinationAccess {
                workspaces: workspaces.split_whitespace().map(str::to_owned).collect(),
                prefix: prefix.to_owned(),
            };
            config.destinations.insert(bucket.to_owned(), access);
        }
        config.limits.composition.destinations =
            Some(config.destinations.keys().cloned().collect());
    })
}

fn welcome(bucket: &str) -> Value {
    let mut request = composition();
    request["destination"] = json!({"s3": {"bucket": bucket, "key": "welcome.mp4"}});
    request
}

/// A batch with one row for each bucket.
fn batch(buckets: &[&str]) -> Value {
    let mut template = welcome("{{bucket}}");
    template["variables"] = json!({"bucket": {"type": "enum", "options": buckets}});
    let rows = Vec::from_iter(buckets.iter().map(|bucket| json!({"bucket": bucket})));
    json!({"render_request": template, "rows": rows})
}

#[tokio::test]
async fn with_several_workspaces_a_destination_must_say_whose_it_is() {
    let world = world();
    let (key, _admin, _second) = (world.key(Some("a")), world.key(None), world.key(Some("a")));
    let post =
        async |path: &str, body: &Value| world.ask_with("POST", path, Some(&key), body).await;
    assert_has(&post("/v1/renders", &welcome("bare")).await, 202, "queued");
    world.key(Some("b"));
    for (bucket, prefix) in [
        ("bare", None),
        ("fixed", None),
        ("listed", Some("")),
        ("apart", Some("a/")),
    ] {
        let request = welcome(bucket);
        let project = post("/v1/projects", &json!({"render_request": request})).await;
        let project = project.json();
        assert_eq!(project["ok"], prefix.is_some(), "{project}");
        let of_project = format!("/v1/projects/{}/renders", project["id"].as_str().unwrap());
        let mut dry_run = request.clone();
        dry_run["dry_run"] = json!(true);
        let dry_run = post("/v1/preview", &dry_run).await.json();
        assert_eq!(dry_run["valid"], prefix.is_some(), "{dry_run}");
        let responses = [
            post("/v1/renders", &request).await,
            post(&of_project, &json!({})).await,
            post("/v1/batches", &batch(&[bucket])).await,
        ];
        let Some(prefix) = prefix else {
            for response in &responses {
                assert_has(response, 422, REASON);
            }
            continue;
        };
        for response in &responses {
            assert_has(response, 202, "queued");
        }
        let stored = keys::composition(id_of(&responses[0].json()));
        let stored = RequestObject::from_bytes(&world.store.get(&stored).await.unwrap());
        assert_eq!(stored.unwrap().destination_prefix, prefix);
    }
}

#[tokio::test]
async fn accepted_work_finishes_but_its_retry_is_a_new_request() {
    let world = world();
    let (key, admin) = (world.key(Some("a")), world.key(None));
    let body = batch(&["apart", "bare"]);
    let path = path_of(
        &world
            .ask_with("POST", "/v1/batches", Some(&key), &body)
            .await,
    );
    world.key(Some("b"));
    feed(&world);
    let first = unfinished(&world, 1).await[0];
    fail(&world, first);
    let second = unfinished(&world, 1).await[0];
    fail(&world, second);

    let retry_batch = async || {
        world
            .ask("POST", &format!("{path}/retry"), Some(&key))
            .await
    };
    let retry_job = async |job| {
        let path = format!("/admin/v1/jobs/{job}/retry");
        world.ask("POST", &path, Some(&admin)).await
    };
    assert_has(&retry_batch().await, 422, REASON);
    assert_has(&retry_job(second).await, 422, REASON);
    assert_has(&retry_job(first).await, 200, "queued");

    let state = world.coordinator.state();
    let other = state.keys.values().find(|key| key.workspace == "b");
    let key = other.unwrap().id;
    world.coordinator.apply(Command::RevokeKey { key });
    assert_has(&retry_batch().await, 202, "batch_");
    assert_has(&retry_job(second).await, 200, "queued");
}
