//! Renders and previews with `remove_background` go only to nodes with the model, and a render to those of one version.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use chaos::api::list;
use chaos::claim::RENDER_LIMIT;
use chaos::cluster::Cluster;
use framelane_worker::OnnxModel;
use serde_json::json;

use super::super::observe::{until_finished, wait_until};
use super::people::{behind, with_people, write_clip};
use super::stand_ins::faceless_model;
use super::{framelane, post};
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn only_nodes_with_one_version_of_the_model_get_the_work() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin, store) = (
        &turn.bench,
        turn.bench.origin().await?,
        tempfile::tempdir()?,
    );
    write_clip(bench).await?;
    // The server's own node has the wrong model, and so none.
    std::fs::write(bench.file(OnnxModel::PEOPLE), faceless_model())?;
    let options = node()
        .segment_frames(3)
        .with("RENDER__FRAME_DIGESTS", &true)
        .with("SPEECH__DIRECTORY", &bench.scratch().display())
        .with(
            "STORAGE__URL",
            &format!("file://{}", store.path().display()),
        );
    let cluster = Cluster::new(1, &options).await?;
    let server = cluster
        .servers()
        .pop()
        .context("no server")?
        .start()
        .await?;
    let (api, composition) = (server.api()?, behind(&origin.url("a.mp4")));
    for (route, body, path) in [
        ("renders", &composition, "elements[0].remove_background"),
        ("preview", &composition, "elements[0].remove_background"),
        (
            "tasks/remove-background",
            &json!({"source_url": origin.url("a.mp4")}),
            "task_type",
        ),
    ] {
        let rejected = post(&api, &format!("/v1/{route}"), body).await?;
        let detail = &rejected.body["error"]["details"][0];
        ensure!(
            rejected.status == 422 && detail["path"] == path,
            "{rejected:?}"
        );
        ensure!(
            detail.to_string().contains("framelane models pull people"),
            "{detail}"
        );
    }
    let doctor = String::from_utf8(
        framelane(bench.scratch())
            .arg("doctor")
            .output()
            .await?
            .stdout,
    )?;
    let nodes = async || anyhow::Ok(api.get("/admin/v1/nodes").await?.body["data"].take());
    for report in [doctor, nodes().await?.to_string()] {
        ensure!(
            report.contains("the model does not segment people"),
            "{report}"
        );
    }

    let _others = [
        with_people(bench, cluster.render_node().slots(1), 0.1)?
            .start()
            .await?,
        with_people(bench, cluster.render_node().slots(1), 0.4)?
            .start()
            .await?,
    ];
    wait_until("the nodes' announcements", async || {
        let nodes = nodes().await?;
        let announced = list(&nodes)
            .iter()
            .filter(|node| node["backend"].is_string());
        Ok(announced.count() == 3 && api.get("/v1/capabilities").await?.body["people"] == true)
    })
    .await?;
    let nodes = nodes().await?;
    let fingerprints = list(&nodes)
        .iter()
        .map(|node| node["render_fingerprints"].to_string());
    assert_eq!(BTreeSet::from_iter(fingerprints).len(), 1, "{nodes}");

    // The two models differ in every frame, so a render has either all of another's frames or none.
    let mut ids = Vec::new();
    for _ in 0..4 {
        ids.push(api.submit(&composition).await?);
    }
    let mut versions = BTreeSet::new();
    for id in &ids {
        api.completed(id, RENDER_LIMIT).await?;
        versions.insert(api.frames(id).await?);
    }
    let frames = BTreeSet::from_iter(versions.iter().flatten());
    assert_eq!(frames.len(), 30 * versions.len());
    assert!(versions.len() <= 2);
    for _ in 0..4 {
        assert_eq!(post(&api, "/v1/preview", &composition).await?.status, 200);
    }
    ensure!(
        !server.log().contains("background removal failed"),
        "{}",
        server.log_tail()
    );
    Ok(())
}

#[tokio::test]
async fn rows_wait_for_the_model_and_another_model_has_other_cache_keys() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin) = (&turn.bench, turn.bench.origin().await?);
    write_clip(bench).await?;
    let without = node()
        .segment_cache(1 << 30)
        .segment_frames(10)
        .with("SPEECH__DIRECTORY", &bench.scratch().display());
    let mut server = with_people(bench, without.clone(), 0.1)?.start().await?;
    let mut composition = behind(&origin.url("a.mp4"));
    // Only the first of three segments has the cutout.
    composition["elements"][0]["out_point"] = 1.into();
    let from_cache = async |server: &chaos::node::Node| {
        let render = bench.rendered(&server.api()?, &composition).await?;
        anyhow::Ok(render.render["timing"]["segments_from_cache"].clone())
    };
    assert_eq!(
        [from_cache(&server).await?, from_cache(&server).await?],
        [0, 3]
    );

    server.drain().await?;
    let body = json!({"rows": [{}, {}], "render_request": composition});
    let batch = format!(
        "/v1/batches/{}",
        post(&server.api()?, "/v1/batches", &body).await?.id()?
    );
    server.kill().await?;
    server.reconfigure(without.clone());
    server.start_again().await?;
    server.undrain().await?;
    let api = server.api()?;
    wait_until("the first row has started", async || {
        let renders = api.get("/v1/renders?status=processing").await?;
        Ok(list(&renders.body["data"]).len() == 1)
    })
    .await?;
    bench
        .rendered(
            &api,
            &json!({"width": 16, "height": 16, "elements": [{"type": "shape", "shape": "rectangle", "duration": 0.1}]}),
        )
        .await?;

    server.kill().await?;
    server.reconfigure(with_people(bench, without, 0.4)?);
    server.start_again().await?;
    let api = server.api()?;
    let finished = until_finished(&api, &batch).await?;
    assert_eq!(finished["rows"]["completed"], 2, "{finished}");
    let rows = api.get(&format!("{batch}/rows")).await?.body;
    let mut reused = Vec::new();
    for row in list(&rows["data"]) {
        let render = api
            .render(row["render"]["id"].as_str().context("no ID")?)
            .await?;
        reused.push(render["timing"]["segments_from_cache"].as_u64());
    }
    assert_eq!(reused.into_iter().min().flatten(), Some(2));
    Ok(())
}
