//! Why a render waits, as operators read it: from the API and from the command line alike.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use chaos::api::is_terminal;
use chaos::client::Client;
use chaos::compositions::{plain, plain_for};
use chaos::node::Node;
use chaos::origin::Trouble;
use serde_json::{Value, json};

use super::observe::TIMEOUT;
use crate::support::server::{node, shared_turn};

/// Submits a render, waits until it waits for this reason, and compares what the command line shows. Returns its ID.
async fn waits(node: &Node, composition: &Value, reason: &str) -> Result<String> {
    let (api, begun) = (node.api()?, Instant::now());
    let mut id = api.submit(composition).await?;
    loop {
        let path = format!("/admin/v1/jobs/{id}");
        let before = api.get(&path).await?.body;
        let show = [
            "jobs",
            "show",
            id.as_str(),
            "--json",
            "--server",
            api.edge(),
        ];
        let shown: Value = serde_json::from_str(&node.call(&show).await?)?;
        let after = api.get(&path).await?.body;
        // It may have changed meanwhile.
        ensure!(
            shown == before || shown == after || before != after,
            "{shown}"
        );
        if shown["waiting_reason"] == reason {
            return Ok(id);
        }
        ensure!(begun.elapsed() < TIMEOUT, "not {reason}: {shown}");
        // A short wait, such as a retry delay, can pass between two polls.
        if is_terminal(&shown) {
            id = api.submit(composition).await?;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

fn with_image(url: &str) -> Value {
    json!({
        "width": 64, "height": 36, "duration": 1,
        "elements": [{"type": "image", "id": "later", "source_url": url, "duration": 1}],
    })
}

#[tokio::test]
async fn operators_see_why_a_render_waits() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    tokio::fs::write(turn.bench.file("later.png"), "").await?;
    origin.trouble("later.png", Trouble::Status(500));
    origin.trouble("busy.png", Trouble::Status(503));

    let all = node().slots(1).segment_frames(600).start().await?;
    let api = all.api()?;
    let source = Client::open(api.clone()).pending_source().await?;
    waits(&all, &with_image(&source), "upload_pending").await?;
    waits(&all, &with_image(&origin.url("later.png")), "retry_delay").await?;
    let busy = waits(
        &all,
        &with_image(&origin.url("busy.png")),
        "source_unavailable",
    )
    .await?;
    api.cancel(&busy).await?;
    let long = api.submit(&plain_for("long", 3000)).await?;
    api.progressed(&long, 0.0001, TIMEOUT).await?;
    let id = waits(&all, &plain("behind it"), "no_slot").await?;
    api.cancel(&long).await?;
    api.completed(&id, TIMEOUT).await?;
    all.drain().await?;
    waits(&all, &plain("nowhere"), "nodes_drained").await?;
    drop(all);

    let one_each = node().slots(2).with("LIMITS__CONCURRENT_PER_WORKSPACE", &1);
    let one_each = one_each.start().await?;
    let api = one_each.api()?;
    let long = api.submit(&plain_for("long", 3000)).await?;
    api.progressed(&long, 0.0001, TIMEOUT).await?;
    waits(&one_each, &plain("second"), "quota").await?;
    drop(one_each);

    let without_nodes = node()
        .with("ROLES", &r#"["edge", "coordinator"]"#)
        .with("CLUSTER__SECRET", &"between us")
        .with("CLUSTER__LISTEN", &"127.0.0.1:0")
        .start()
        .await
        .context("a server that does not render")?;
    waits(&without_nodes, &plain("nobody"), "no_node").await?;
    Ok(())
}
