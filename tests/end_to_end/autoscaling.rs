//! A cluster whose render nodes start on demand. `make chaos LINE=autoscaling` adds the scaler.

use anyhow::{Result, ensure};
use chaos::client::{Client, Sent};
use chaos::cluster::Cluster;
use chaos::compositions::{plain, plain_for};
use chaos::node::{Node, NodeOptions};
use serde_json::{Value, json};

use super::observe::{TIMEOUT, metric, until_finished, wait_until};
use crate::support::server::{Turn, node, shared_turn, without_installed_fonts};

/// Starts a coordinator with the edge role, and no render node.
async fn start(turn: &Turn, options: NodeOptions) -> Result<(Cluster, Node)> {
    let store = format!("file://{}", turn.bench.file("objects").display());
    let options = without_installed_fonts(options)
        .slots(1)
        .with("STORAGE__URL", &store)
        .with("SPEECH__MODEL", &"off")
        .with("CLUSTER__SCALE_TO_ZERO", &true);
    let cluster = Cluster::new(1, &options).await?;
    let server = cluster
        .servers()
        .remove(0)
        .with("ROLES", &r#"["edge", "coordinator"]"#);
    Ok((cluster, server.start().await?))
}

async fn until_wanted(server: &Node, slots: u64) -> Result<()> {
    wait_until(&format!("{slots} slots are wanted"), async || {
        Ok(metric(server, "slots_wanted").await? == slots)
    })
    .await
}

/// A batch with a row for each duration, in seconds.
fn batch(durations: &[u32]) -> Value {
    let mut template = plain_for("Row", 1);
    template["variables"] = json!({"seconds": {"type": "number"}});
    template["duration"] = json!("{{seconds}}");
    template["elements"][0]["duration"] = json!("{{seconds}}");
    let rows: Vec<_> = durations
        .iter()
        .map(|seconds| json!({"seconds": seconds}))
        .collect();
    json!({"render_request": template, "rows": rows})
}

#[tokio::test]
async fn work_waits_for_a_node_and_counts_within_the_concurrency_limit() -> Result<()> {
    let turn = shared_turn().await?;
    let options = node().with("LIMITS__CONCURRENT_PER_WORKSPACE", &3);
    let (cluster, mut server) = start(&turn, options).await?;
    let client = Client::open(server.api()?);
    assert_eq!(client.api().get("/readyz").await?.status, 200);
    let image =
        json!({"type": "image", "source_url": client.pending_source().await?, "duration": 1});
    client.api().submit(&json!({"elements": [image]})).await?;
    assert_eq!(
        metric(&server, "slots_wanted").await?,
        0,
        "no node would help"
    );

    client.make("/v1/batches", &batch(&[1, 1, 1])).await?;
    until_wanted(&server, 1).await?;
    let mut renders = Vec::new();
    for wanted in [2, 3, 3] {
        renders.push(client.api().submit(&plain("Queued")).await?);
        assert_eq!(metric(&server, "slots_wanted").await?, wanted);
    }
    let audio = include_bytes!("../media/speech.opus").to_vec();
    let sent = client.upload("audio/ogg", audio).await?;
    ensure!(matches!(sent, Sent::Arrived(_)), "{sent:?}");
    until_wanted(&server, 4).await?;
    for id in &renders[1..] {
        client.api().cancel(id).await?;
    }
    assert_eq!(metric(&server, "slots_wanted").await?, 3);

    server.kill().await?;
    server.start_again().await?;
    assert_eq!(metric(&server, "slots_wanted").await?, 3);
    let _node = cluster.render_node().start().await?;
    wait_until("the rows and the render complete", async || {
        Ok(metric(&server, r#"renders_total{status="completed",code=""}"#).await? == 4)
    })
    .await?;
    until_wanted(&server, 0).await
}

#[tokio::test]
async fn requeued_segments_and_rows_that_await_capacity_count() -> Result<()> {
    let turn = shared_turn().await?;
    let options = node()
        .with("RENDER__DRAIN_TIMEOUT", &"0s")
        .with("LIMITS__QUEUED_PER_WORKSPACE", &4);
    let (cluster, server) = start(&turn, options).await?;
    let client = Client::open(server.api()?);
    let mut node = cluster.render_node().start().await?;
    let mut durations = [3000; 30];
    durations[0] = 1;
    let path = format!(
        "/v1/batches/{}",
        client.make("/v1/batches", &batch(&durations)).await?
    );
    wait_until("a long row is planned", async || {
        Ok(metric(&server, "slots_wanted").await? > 30)
    })
    .await?;
    node.stop(TIMEOUT).await?;
    wait_until("rows wait for capacity", async || {
        Ok(client.api().get(&path).await?.body["waiting_reason"] == "capacity")
    })
    .await?;

    let renders = client.list("/v1/renders").await?;
    let mut wanted = durations.len() - renders.len();
    for id in renders.iter().filter_map(|render| render["id"].as_str()) {
        let job = client
            .api()
            .get(&format!("/admin/v1/jobs/{id}"))
            .await?
            .body;
        let tasks = chaos::api::list(&job["tasks"]).iter();
        wanted += tasks.filter(|task| task["state"] == "open").count();
    }
    assert_eq!(metric(&server, "slots_wanted").await?, wanted as u64);
    ensure!(!server.log().contains("attempt failed"), "{}", server.log());
    client.call("DELETE", &path, None).await?;
    assert_eq!(metric(&server, "slots_wanted").await?, 0);
    Ok(())
}

#[tokio::test]
async fn a_preview_wants_a_node_on_every_server() -> Result<()> {
    let turn = shared_turn().await?;
    let (cluster, server) = start(&turn, node()).await?;
    let edge = cluster.edge().start().await?;
    let client = Client::open(server.api()?);
    let mut composition = plain("Preview");
    composition["at"] = json!(0);
    let preview = || client.call("POST", "/v1/preview", Some(&composition));
    let rejected = preview().await?;
    assert_eq!(rejected.status, 503, "{}", rejected.body);
    assert_eq!(rejected.header("retry-after"), "2");
    assert_eq!(metric(&server, "slots_wanted").await?, 1);
    until_wanted(&edge, 1).await?;

    let _node = cluster.render_node().start().await?;
    assert_eq!(preview().await?.status, 200);
    until_wanted(&edge, 0).await
}

#[tokio::test]
async fn a_transcription_without_a_node_fails_with_the_advice_of_a_rejection() -> Result<()> {
    let turn = shared_turn().await?;
    let (cluster, server) = start(&turn, node().with("CLUSTER__NODE_WAIT_TIMEOUT", &"1s")).await?;
    let client = Client::open(server.api()?);
    let origin = turn.bench.origin().await?;
    let request = json!({"source_url": origin.url("speech.opus")});
    let id = client.make("/v1/tasks/transcribe", &request).await?;
    let task = until_finished(client.api(), &format!("/v1/tasks/{id}")).await?;
    let advice = "framelane models pull base";
    ensure!(task["error"].to_string().contains(advice), "{task}");
    assert_eq!(metric(&server, "slots_wanted").await?, 0);

    let _node = cluster.render_node().start().await?;
    wait_until("the node polls", async || {
        Ok(metric(&server, "nodes_ready").await? == 1)
    })
    .await?;
    let rejected = client
        .call("POST", "/v1/tasks/transcribe", Some(&request))
        .await?;
    assert_eq!(rejected.status, 422);
    ensure!(
        rejected.body.to_string().contains(advice),
        "{}",
        rejected.body
    );
    Ok(())
}
