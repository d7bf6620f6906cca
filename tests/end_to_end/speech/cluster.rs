//! Scheduling, with a script in place of the engine.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use anyhow::{Context as _, Result};
use chaos::api::list;
use chaos::claim::Bench;
use chaos::cluster::Cluster;
use chaos::node::NodeOptions;
use serde_json::json;

use super::super::observe::{until_finished, wait_until};
use super::{ffmpeg, finished, post, result};
use crate::support::server::{node, shared_turn};

/// A script that runs until it is killed or its node has exited.
const HANG: &str = "while [ -d /proc/$PPID ]; do sleep 1; done";

/// Options with an engine that runs `script` for each chunk, and then hears "a".
fn with_engine(
    bench: &Bench,
    options: NodeOptions,
    name: &str,
    script: &str,
) -> Result<NodeOptions> {
    let file = bench.file(name);
    let answer = r#"{"language": "en", "tokens": [{"bytes": [97], "end": 500, "probability": 1}]}"#;
    fs::write(
        &file,
        format!("#!/bin/sh\nread -r _\nif [ $(wc -c) != 0 ]; then {script}; fi\necho '{answer}'\n"),
    )?;
    fs::set_permissions(&file, fs::Permissions::from_mode(0o755))?;
    Ok(options
        .with("SPEECH__ENGINE", &file.display())
        .with("SPEECH__MODEL", &file.display()))
}

#[tokio::test]
async fn chunks_go_to_nodes_with_a_model_and_survive_their_loss() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin, store) = (
        &turn.bench,
        turn.bench.origin().await?,
        tempfile::tempdir()?,
    );
    ffmpeg(
        bench,
        "-stream_loop 1 -i tests/media/speech.opus -c copy",
        "a.ogg",
    )
    .await?;
    let cluster = Cluster::new(
        1,
        &node().with(
            "STORAGE__URL",
            &format!("file://{}", store.path().display()),
        ),
    )
    .await?;
    let server = cluster
        .servers()
        .pop()
        .context("no server")?
        .with("SPEECH__MODEL", &"off")
        .start()
        .await?;
    let (api, body) = (
        server.api()?,
        json!({"source_url": origin.url("a.ogg"), "language": "en"}),
    );
    let submit = async || post(&api, "/v1/tasks/transcribe", &body).await;
    let refused = submit().await?;
    assert!(
        refused.status == 422 && refused.body.to_string().contains("framelane models pull"),
        "{}",
        refused.body
    );

    // Each of its engines leaves a file with its process ID, and hangs.
    let started = bench.file("started");
    fs::create_dir(&started)?;
    let mut hanging = with_engine(
        bench,
        cluster.render_node().slots(2),
        "hangs",
        &format!("touch {}/$$; {HANG}", started.display()),
    )?
    .start()
    .await?;
    let running = || {
        anyhow::Ok(
            fs::read_dir(&started)?
                .flatten()
                .filter(|id| {
                    fs::read(format!("/proc/{}/cmdline", id.file_name().display()))
                        .is_ok_and(|line| !line.is_empty())
                })
                .count(),
        )
    };
    wait_until("the node's announcement", async || {
        Ok(list(&api.get("/admin/v1/nodes").await?.body["data"])
            .iter()
            .any(|node| node["speech_model"] == "hangs"))
    })
    .await?;
    let cancelled = format!("/v1/tasks/{}", submit().await?.id()?);
    wait_until("a chunk in each slot", async || Ok(running()? == 2)).await?;
    assert_eq!(
        api.get(&cancelled).await?.body["progress_stage"],
        "transcribing"
    );
    assert_eq!(
        api.request("DELETE", &cancelled, &[], None).await?.body["status"],
        "cancelled"
    );
    wait_until("the end of the engines", async || Ok(running()? == 0)).await?;

    let id = submit().await?.id()?;
    wait_until("a chunk in each slot", async || Ok(running()? == 2)).await?;
    let crashed = bench.file("crashed");
    let crashing = format!(
        "[ -e {0} ] || {{ touch {0}; kill -ILL $$; }}",
        crashed.display()
    );
    let _other = with_engine(bench, cluster.render_node().slots(1), "crashes", &crashing)?
        .start()
        .await?;
    wait_until("progress", async || {
        Ok(api.get(&format!("/v1/tasks/{id}")).await?.body["progress"].as_f64() > Some(0.2))
    })
    .await?;
    hanging.kill().await?;
    hanging.reconfigure(cluster.render_node().with("SPEECH__MODEL", &"off"));
    hanging.start_again().await?;
    // The engine gives one word for each of four chunks, and one for the speech that it then omitted.
    assert_eq!(
        result(&api, &finished(&api, &id).await?).await?["text"],
        "a a a a a a a a"
    );
    Ok(())
}

#[tokio::test]
async fn an_engine_that_cannot_run_is_reported_and_unsupported_options_are_named() -> Result<()> {
    let turn = shared_turn().await?;
    let options = with_engine(&turn.bench, node(), "engine", ":; else kill -ILL $$")?;
    let server = options.start().await?;
    let (api, url) = (server.api()?, "https://example.com/a.mp4");
    let composition = json!({"elements": [{"type": "video", "id": "a", "source_url": url}, {"type": "text", "transcript_source": "a"}]});
    for (route, body, path) in [
        ("renders", composition, "elements[1].transcript_source"),
        (
            "tasks/transcribe",
            json!({"source_url": url, "speaker_labels": false}),
            "source_url",
        ),
        (
            "tasks/transcribe",
            json!({"source_url": url, "speaker_labels": true}),
            "speaker_labels",
        ),
        (
            "tasks/transcribe",
            json!({"source_url": url, "speech_model": "best"}),
            "speech_model",
        ),
        (
            "tasks/gaze-redirect",
            json!({"source_url": url}),
            "task_type",
        ),
    ] {
        let answer = post(&api, &format!("/v1/{route}"), &body).await?;
        assert_eq!(
            (answer.status, &answer.body["error"]["details"][0]["path"]),
            (422, &json!(path)),
            "{}",
            answer.body
        );
    }
    assert!(
        api.get("/admin/v1/nodes").await?.body["data"][0]["warnings"]
            .to_string()
            .contains("SIGILL")
    );
    Ok(())
}

#[tokio::test]
async fn a_batch_waits_while_the_node_with_the_model_is_away() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    ffmpeg(&turn.bench, "-i tests/media/speech.opus -t 2", "a.wav").await?;
    let without = node().slots(1).with("SPEECH__MODEL", &"off");
    let hanging = with_engine(&turn.bench, without.clone(), "hangs", HANG)?;
    let mut server = hanging.start().await?;
    let body = json!({"rows": [{}, {}, {}], "render_request": {"width": 64, "height": 36, "frame_rate": 5, "elements": [
        {"type": "audio", "id": "a", "source_url": origin.url("a.wav")},
        {"type": "text", "transcript_source": "a", "language": "en"}]}});
    let batch = format!(
        "/v1/batches/{}",
        post(&server.api()?, "/v1/batches", &body).await?.id()?
    );
    let render_of = async |api: &chaos::api::Api, row: usize| -> Result<String> {
        let id = async || {
            anyhow::Ok(
                api.get(&format!("{batch}/rows")).await?.body["data"][row]["render"]["id"].take(),
            )
        };
        wait_until("the row's render", async || Ok(id().await?.is_string())).await?;
        Ok(serde_json::from_value(id().await?)?)
    };
    let first = render_of(&server.api()?, 0).await?;

    server.kill().await?;
    server.reconfigure(without.clone());
    server.start_again().await?;
    let api = server.api()?;
    let new = post(&api, "/v1/batches", &body).await?;
    assert!(
        new.status == 422 && new.body.to_string().contains("models pull"),
        "{new:?}"
    );
    // The next row is submitted while no node can transcribe.
    api.cancel(&first).await?;
    render_of(&api, 1).await?;

    server.kill().await?;
    server.reconfigure(with_engine(&turn.bench, without, "works", "true")?);
    server.start_again().await?;
    let finished = until_finished(&server.api()?, &batch).await?;
    assert_eq!(finished["rows"]["completed"], 2, "{finished}");
    Ok(())
}
