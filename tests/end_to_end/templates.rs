//! Templates, projects and batches on real servers, and `framelane batch`.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use chaos::client::Client;
use chaos::cluster::Cluster;
use futures::future::try_join_all;
use serde_json::{Value, json};
use tokio::process::Command;

use super::observe::TIMEOUT;
use crate::support::binary::binary;
use crate::support::server::{node, shared_turn};

const PHOTO: &[u8] = include_bytes!("../../docs/examples/media/photo-3.jpg");

fn composition(name: &str, photo: &str) -> Value {
    json!({"width": 160, "height": 90, "frame_rate": 10, "elements": [
        {"type": "text", "text": format!("Hi {name}"), "font_size": 20, "duration": 1},
        {"type": "image", "source_url": photo, "duration": 1},
    ]})
}

fn template(photo: &str) -> Value {
    let mut template = composition("{{name}}", "{{photo}}");
    template["variables"] =
        json!({"name": {"type": "text"}, "photo": {"type": "url", "default": photo}});
    template
}

async fn sha256(client: &Client, path: &str, body: &Value) -> Result<String> {
    let render = client
        .ended(&client.make(path, body).await?, TIMEOUT)
        .await?;
    Ok(render["output"]["sha256"]
        .as_str()
        .context(render.clone())?
        .to_owned())
}

#[tokio::test]
async fn every_form_gives_the_same_file_and_one_of_two_edits_wins() -> Result<()> {
    let turn = shared_turn().await?;
    let store = format!("file://{}", turn.bench.file("objects").display());
    let cluster = Cluster::new(1, &node().slots(1).with("STORAGE__URL", &store)).await?;
    let nodes = [cluster.servers().remove(0), cluster.edge()];
    let nodes = try_join_all(nodes.iter().map(chaos::node::NodeOptions::start)).await?;
    let (one, other) = (Client::open(nodes[0].api()?), Client::open(nodes[1].api()?));
    fs::write(turn.bench.file("photo.jpg"), PHOTO)?;
    let origin = turn.bench.origin().await?;
    let (photo, values) = (origin.url("photo.jpg"), json!({"name": "Ana"}));
    let by_hand = sha256(&one, "/v1/renders", &composition("Ana", &photo)).await?;
    let mut inline = template(&photo);
    let id = one
        .make("/v1/projects", &json!({"render_request": inline}))
        .await?;
    inline["values"] = values.clone();
    assert_eq!(sha256(&one, "/v1/renders", &inline).await?, by_hand);
    let path = format!("/v1/projects/{id}");
    assert_eq!(
        sha256(
            &other,
            &format!("{path}/renders"),
            &json!({"values": values})
        )
        .await?,
        by_hand
    );

    let (ops, edit) = (
        format!("{path}/ops"),
        json!({"if_version": 1, "ops": [{"op": "set_request_fields", "fields": {"width": 320}}]}),
    );
    let edits =
        try_join_all([&one, &other].map(|client| client.call("POST", &ops, Some(&edit)))).await?;
    let mut statuses: Vec<_> = edits.iter().map(|response| response.status).collect();
    statuses.sort_unstable();
    assert_eq!(statuses, [200, 409]);
    Ok(())
}

#[tokio::test]
async fn the_cli_renders_a_batch_and_then_only_changed_rows() -> Result<()> {
    let turn = shared_turn().await?;
    let file = |name| turn.bench.file(name);
    fs::create_dir(file("in"))?;
    fs::write(file("photo.jpg"), PHOTO)?;
    let origin = turn.bench.origin().await?;
    let missing = format!("Ana,\n=1+1,{}", origin.url("missing.jpg"));
    fs::write(file("template.json"), template("photo.jpg").to_string())?;
    let node = node().slots(1).start().await?;
    let run = async |arguments: &[&str]| -> Result<(bool, String)> {
        let mut command = Command::new(binary());
        command
            .args(arguments)
            .current_dir(turn.bench.scratch())
            .env("FRAMELANE_URL", node.api()?.edge())
            .kill_on_drop(true);
        let done = tokio::time::timeout(TIMEOUT, command.output()).await??;
        Ok((done.status.success(), String::from_utf8(done.stderr)?))
    };
    for (rows, is_success, message) in [
        (
            "Ana,\nBo,../photo.jpg",
            false,
            "file row 3: failed to read `../photo.jpg`: it is outside",
        ),
        (&missing, false, "1 rendered, 0 already finished, 1 failed"),
        (
            "Ana,\n=1+1,",
            true,
            "1 rendered, 1 already finished, 0 failed",
        ),
    ] {
        fs::write(file("in/rows.csv"), format!("name,photo\n{rows}"))?;
        let done = run(&["batch", "template.json", "in/rows.csv", "-o", "out"]).await?;
        ensure!(done.0 == is_success && done.1.contains(message), "{done:?}");
    }
    let manifest = fs::read_to_string(file("out/manifest.csv"))?;
    ensure!(
        manifest.contains("\r\n'=1+1,,2,") && manifest.contains(",completed,001-Ana.mp4,"),
        "{manifest}"
    );
    let done = run(&[
        "render",
        "template.json",
        "--set",
        "name=Ana",
        "-o",
        "single.mp4",
    ])
    .await?;
    ensure!(fs::read(file("single.mp4")).context(done.1)? == fs::read(file("out/001-Ana.mp4"))?);

    let slides = json!({
        "variables": {"handle": {"type": "text"}, "slides": {"type": "list", "fields": {"photo": {"type": "url"}}}},
        "width": 160, "height": 90,
        "elements": [{"type": "image", "source_url": "{{ slides[1].photo }}", "duration": 0.1}],
    });
    fs::write(file("slides.json"), slides.to_string())?;
    fs::write(file("in/own.jpg"), PHOTO)?;
    for (photo, is_inside) in [("own.jpg", true), ("../photo.jpg", false)] {
        fs::write(
            file("in/slides.csv"),
            format!("id,Photo\n1,own.jpg\n1,{photo}"),
        )?;
        for command in [
            "render slides.json --set handle=@ana --set slides=@in/slides.csv -o slides.mp4",
            "batch slides.json in/slides.csv --set handle=@ana --group-by id --proof proofs",
        ] {
            let done = run(&Vec::from_iter(command.split(' '))).await?;
            ensure!(
                done.0 == is_inside && done.1.contains("it is outside") != is_inside,
                "{done:?}"
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn the_cli_prints_warnings_with_the_paths_of_the_template() -> Result<()> {
    let turn = shared_turn().await?;
    let server = node().start().await?;
    let template = json!({
        "variables": {"id": {"type": "text", "default": ""}, "lines": {"type": "list", "fields": {"y": {"type": "number"}}}},
        "width": 160, "height": 90, "duration": 0.1, "elements": [
            {"type": "text", "repeat": {"over": "lines", "as": "line"}, "text": "a", "y": "{{line.y}}", "duration": 0.1},
            {"type": "text", "text": "b{{id}}", "x": 900, "duration": 0.1}]});
    fs::write(turn.bench.file("t.json"), template.to_string())?;
    fs::write(turn.bench.file("rows.csv"), "id,Top\n1,20\n1,45\n1,70")?;
    for line in [
        "validate t.json --set lines=@rows.csv",
        "preview t.json --set lines=@rows.csv -o a.png",
        "render t.json --set lines=@rows.csv -o a.mp4",
        "batch t.json rows.csv --group-by id -o out",
    ] {
        let output = Command::from(crate::support::server::cli())
            .args(line.split(' ').chain(["--column", "y=Top"]))
            .current_dir(turn.bench.scratch())
            .env("FRAMELANE_URL", server.api()?.edge())
            .output()
            .await?;
        let printed = String::from_utf8([output.stdout, output.stderr].concat())?;
        ensure!(
            output.status.success()
                && printed.contains("elements[1]")
                && !printed.contains("elements[3]"),
            "{line}: {printed}"
        );
    }
    Ok(())
}
