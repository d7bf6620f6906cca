//! `erase_row`: a purge that also removes the row's cells from its batch.

use actors::ports::Coordinator as _;
use cluster::command::Command;
use cluster::model::{Epoch, JobError, JobId, TaskKind};
use framelane::store::{ObjectStore as _, keys};
use serde_json::json;

use super::batches::{fail, feed, path_of, post_csv, request, unfinished};
use super::projects::{assert_has, project, template};
use super::world::{Answer, World};

/// A finished batch in which Anabel's two rows have completed, and those of Boris and Chloe have failed. Their names are also
/// in metadata, file names, a warning and an error.
async fn finished_batch(world: &World) -> (String, Vec<JobId>) {
    let mut template = template();
    template["output_filename"] = json!("{{name}}");
    let speech =
        json!({"type": "audio", "speech": {"text": "[{{name}} waves] Hi.", "markup": true}});
    template["elements"].as_array_mut().unwrap().push(speech);
    let query = project(world, &template)
        .await
        .replace("/v1/projects/", "number_duplicates=true&project_id=");
    let rows = "name,email\nAnabel,Anabel@a.example\nAnabel,\nBoris,\nChloe,";
    let created = post_csv(world, &query, rows.to_owned()).await;
    assert_has(&created, 202, "Anabel waves");
    feed(world);
    let mut jobs = unfinished(world, 1).await;
    world.complete(jobs[0], b"video").await;
    jobs.extend(unfinished(world, 3).await);
    world.complete(jobs[1], b"video").await;
    let error = JobError {
        code: "source_not_found".to_owned(),
        message: "Boris.png".to_owned(),
        path: None,
    };
    world.coordinator.apply(Command::FailJob {
        job: jobs[2],
        error,
    });
    fail(world, jobs[3]);
    (path_of(&created), jobs)
}

fn erasure(job: JobId) -> String {
    format!("/v1/renders/{job}/purge?erase_row=true")
}

async fn post(world: &World, path: &str) -> Answer {
    world.ask("POST", path, None).await
}

/// The names that are anywhere in the state, in the store, or in a response about the batch.
async fn names(world: &World, batch: &str) -> Vec<&'static str> {
    let mut bytes = cluster::state::encode(&world.coordinator.state()).unwrap();
    let link = world.get(&format!("{batch}/download")).await;
    let archive = link
        .header("location")
        .unwrap()
        .replace("http://localhost", "");
    let paths = ["", "/rows", "/manifest"].map(|route| format!("{batch}{route}"));
    for path in paths.into_iter().chain([archive, "/v1/renders".to_owned()]) {
        let response = world.get(&path).await;
        assert_has(&response, 200, "");
        bytes.extend_from_slice(&response.bytes);
    }
    for object in world.store.objects.lock().unwrap().values() {
        bytes.extend_from_slice(object);
    }
    let text = String::from_utf8_lossy(&bytes);
    let mut names = vec!["Anabel", "Boris", "Chloe"];
    names.retain(|name| text.contains(*name));
    names
}

#[tokio::test]
async fn an_erased_row_keeps_its_number_and_loses_its_cells_on_every_edge() {
    let world = World::new();
    let (batch, jobs) = finished_batch(&world).await;
    let other = world.second_edge();
    assert_has(
        &post(&world, &format!("/v1/renders/{}/purge", jobs[2])).await,
        200,
        "Boris",
    );
    assert_eq!(names(&other, &batch).await, ["Anabel", "Boris", "Chloe"]);
    for row in [0, 1, 2, 0] {
        assert_has(&post(&world, &erasure(jobs[row])).await, 200, "");
    }
    for edge in [&world, &other] {
        assert_eq!(names(edge, &batch).await, ["Chloe"]);
    }
    assert_has(
        &other.get(&format!("{batch}/manifest")).await,
        200,
        "\r\n,,3,",
    );

    let mut retry = batch.clone();
    for _ in 0..2 {
        retry = path_of(&post(&world, &format!("{retry}/retry")).await);
        fail(&world, unfinished(&world, 1).await[0]);
        let rows = world.get(&format!("{retry}/rows")).await;
        assert_has(
            &rows,
            200,
            r#""row":1,"status":"cancelled","values":null,"erased":true"#,
        );
        assert_has(
            &rows,
            200,
            r#""row":4,"file_row":5,"status":"failed","values":{"name":"Chloe"},"erased":false"#,
        );
        assert_eq!(world.get(&retry).await.json()["status"], "completed");
    }

    assert_has(&post(&world, &format!("{batch}/purge")).await, 200, "");
    let stored = world.store.keys();
    assert!(
        !stored.iter().any(|key| key.contains("-input-")),
        "{stored:?}"
    );
    assert_has(
        &post(&world, &erasure(jobs[3])).await,
        200,
        r#""metadata":{}"#,
    );
}

#[tokio::test]
async fn a_group_is_listed_erased_and_retried_as_one_row() {
    let world = World::new();
    let template = json!({
        "variables": {"people": {"type": "list", "fields": {"name": {"type": "text"}}}},
        "elements": [{"type": "text", "text": "{{ people|join(' ', 'name') }}", "duration": 1}],
    });
    let query = project(&world, &template)
        .await
        .replace("/v1/projects/", "group_by=team&project_id=");
    let rows = "team,name\nred,Anabel\nblue,Chloe\nred,Boris";
    let batch = path_of(&post_csv(&world, &query, rows.to_owned()).await);
    feed(&world);
    let red = unfinished(&world, 1).await[0];
    world.complete(red, b"video").await;
    fail(&world, unfinished(&world, 1).await[0]);
    assert_has(
        &world.get(&format!("{batch}/manifest")).await,
        200,
        "\r\nred,,1,",
    );
    assert_eq!(names(&world, &batch).await, ["Anabel", "Boris", "Chloe"]);
    assert_has(&post(&world, &erasure(red)).await, 200, "");
    assert_eq!(names(&world, &batch).await, ["Chloe"]);
    let retry = path_of(&post(&world, &format!("{batch}/retry")).await);
    assert_has(
        &world.get(&format!("{retry}/rows")).await,
        200,
        r#"{"people":[{"name":"Chloe"}]}"#,
    );
}

#[tokio::test]
async fn a_mapped_column_fills_its_variable_and_is_erased() {
    let world = World::new();
    let template = json!({"variables": {"name": {"type": "text"}}, "elements": [{"type": "text", "text": "{{name}}", "duration": 1}]});
    let query = project(&world, &template)
        .await
        .replace("/v1/projects/", "project_id=");
    let submit = async |columns: &str| {
        post_csv(
            &world,
            &format!("{query}{columns}"),
            "Id,Guest\n1,Anabel".to_owned(),
        )
        .await
    };
    assert_has(&submit("").await, 422, "Guest");
    assert_has(&submit("&column=name=Host").await, 422, "columns.name");
    let batch = path_of(&submit("&column=name=Guest").await);
    assert_has(
        &world.get(&format!("{batch}/rows")).await,
        200,
        r#"{"name":"Anabel"}"#,
    );
    feed(&world);
    let job = unfinished(&world, 1).await[0];
    world.complete(job, b"video").await;
    assert_has(&post(&world, &erasure(job)).await, 200, "");
    assert!(names(&world, &batch).await.is_empty());
}

#[tokio::test]
async fn a_request_that_has_read_the_old_input_brings_no_cells_back() {
    for is_retry in [false, true] {
        let world = World::new();
        let (batch, jobs) = finished_batch(&world).await;
        let (path, status, left) = if is_retry {
            (format!("{batch}/retry"), 202, vec!["Anabel", "Chloe"])
        } else {
            (erasure(jobs[3]), 200, vec!["Anabel"])
        };
        let other = world.second_edge();
        let slow = tokio::spawn(async move { post(&other, &path).await });
        let release = world.store.stall_next_read().await;
        assert_has(&post(&world, &erasure(jobs[2])).await, 200, "");
        drop(release);
        assert_has(&slow.await.unwrap(), status, "");
        assert_eq!(names(&world, &batch).await, left);
    }
}

#[tokio::test]
async fn a_rejected_erasure_purges_nothing() {
    let world = World::new();
    feed(&world);
    let batch = path_of(&world.post("/v1/batches", &request(2)).await);
    let row = unfinished(&world, 1).await[0];
    let single = world.submit().await;
    for job in [row, single] {
        world.complete(job, b"video").await;
    }
    assert_has(&post(&world, &erasure(row)).await, 409, "is unfinished");
    assert_has(&post(&world, &erasure(single)).await, 409, "no batch");
    assert_has(
        &post(&world, &erasure(row).replace("true", "1")).await,
        400,
        "erase_row",
    );
    world.delete(&batch).await;
    path_of(&post(&world, &format!("{batch}/retry")).await);
    let stranger = world.key(Some("another"));
    assert_has(
        &world.ask("POST", &erasure(row), Some(&stranger)).await,
        404,
        "",
    );
    assert!(world.coordinator.state().deletions.purged.is_empty());
}

#[tokio::test]
async fn stored_erased_rows_of_format_1_open() {
    let world = World::new();
    let batch = path_of(&world.post("/v1/batches", &request(2)).await);
    let key = keys::batch_input(batch["/v1/batches/".len()..].parse().unwrap());
    let input = r#"[1,{"document":{"render_request":{},"is_hosted":false,"direction":null},"values":{},"priority":0,"base":"",
        "table":{"columns":["a"],"rows":[null,{"values":{"a":1}}]}}]"#;
    world.store.put(key, input.into()).await.unwrap();
    let rows = world.get(&format!("{batch}/rows")).await.json();
    assert_eq!(rows["data"][0]["erased"], true);
    assert_eq!(rows["data"][1]["values"]["a"], 1);
}

#[tokio::test]
async fn an_undeletable_output_keeps_no_text() {
    let world = World::new();
    let (batch, jobs) = finished_batch(&world).await;
    let output = keys::attempt(jobs[2], TaskKind::Join, Epoch(1), "mp4");
    world
        .store
        .put(output.clone(), "video".into())
        .await
        .unwrap();
    *world.store.undeletable.lock().unwrap() = Some(output);
    assert_has(&post(&world, &erasure(jobs[2])).await, 503, "");
    assert_eq!(names(&world, &batch).await, ["Anabel", "Chloe"]);
}

#[tokio::test]
async fn a_row_erased_after_it_was_inherited_leaves_the_archive_and_later_retries() {
    let world = World::new();
    let (batch, jobs) = finished_batch(&world).await;
    let heir = path_of(&post(&world, &format!("{batch}/retry")).await);
    for job in unfinished(&world, 2).await {
        world.complete(job, b"video").await;
    }
    for job in &jobs[..2] {
        assert_has(&post(&world, &erasure(*job)).await, 200, "");
    }
    // This also downloads the archive.
    assert_eq!(names(&world, &heir).await, ["Anabel", "Boris", "Chloe"]);

    let retry = path_of(&post(&world, &format!("{heir}/retry")).await);
    assert_eq!(world.get(&retry).await.json()["status"], "completed");
    let prefix = keys::batch_prefix(retry["/v1/batches/".len()..].parse().unwrap());
    let mut text = String::new();
    for object in world.store.list(&prefix).await.unwrap() {
        let bytes = world.store.get(&object.key).await.unwrap();
        text.push_str(&String::from_utf8_lossy(&bytes));
    }
    assert!(text.contains("Boris") && !text.contains("Anabel"), "{text}");
}

#[tokio::test]
async fn an_erasure_with_a_lost_input_names_a_remedy_that_works() {
    let world = World::new();
    let (batch, jobs) = finished_batch(&world).await;
    let input = keys::batch_input(batch["/v1/batches/".len()..].parse().unwrap());
    world.store.delete(&input).await.unwrap();
    assert_has(
        &post(&world, &erasure(jobs[2])).await,
        410,
        "Purge the batch, then erase",
    );
    assert_has(&post(&world, &format!("{batch}/purge")).await, 200, "");
    assert_has(
        &post(&world, &erasure(jobs[2])).await,
        200,
        "erased with its row",
    );
}
