//! A render node that fails whatever it is given, and a composition that fails on every node.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::busy_cluster::BusyCluster;
use super::kind::Effect;
use crate::api::list;

/// From when a node cannot write until it gets no more work.
const UNTIL_QUARANTINED: &str = "until the node got no more work";
/// From when it can write again until it gets work.
const UNTIL_READY: &str = "until it got work again, once it could write";

const LIMIT: Duration = Duration::from_secs(120);
/// Failures of a task after which its render fails.
const ATTEMPTS: usize = 3;

/// Puts a file where a node's working directory was, and removes it once the node is quarantined.
pub(super) async fn cannot_write(busy: &mut BusyCluster) -> Result<Effect> {
    let node = &busy.render_nodes[0];
    let id = node.printed("node")?.clone();
    let scratch = node.data_dir().join("scratch");
    let away = scratch.with_extension("away");
    std::fs::rename(&scratch, &away)?;
    std::fs::write(&scratch, "")?;
    let quarantined = until(busy, &id, "quarantined").await;
    std::fs::remove_file(&scratch)?;
    std::fs::rename(&away, &scratch)?;
    let ready = until(busy, &id, "ready").await;
    Ok(Effect::Done(
        [(UNTIL_QUARANTINED, quarantined?), (UNTIL_READY, ready?)].into(),
    ))
}

/// Waits until operators see the node in `state`.
async fn until(busy: &BusyCluster, id: &Value, state: &str) -> Result<Duration> {
    let begun = Instant::now();
    loop {
        let nodes = nodes(busy).await?;
        let node = nodes.iter().find(|node| node["id"] == *id);
        if node.is_some_and(|node| node["state"] == state) {
            return Ok(begun.elapsed());
        }
        ensure!(begun.elapsed() < LIMIT, "it is not {state}: {node:?}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

async fn nodes(busy: &BusyCluster) -> Result<Vec<Value>> {
    let admin = busy.load.admin();
    let answer = admin.call("GET", "/admin/v1/nodes", None).await?;
    ensure!(answer.status == 200, "{}", answer.body);
    Ok(list(&answer.body["data"]).to_vec())
}

/// Submits a picture that no worker here has the memory for.
pub(super) async fn poisoned(busy: &mut BusyCluster) -> Result<Effect> {
    let composition = json!({
        "width": 7680, "height": 4320, "duration": 1, "frame_rate": 25,
        "elements": [{"type": "text", "text": "large", "duration": 1}],
    });
    // Its workspace is not one of those whose renders must not fail.
    let (client, begun) = (&busy.stranger, Instant::now());
    let id = client.make("/v1/renders", &composition).await?;
    let render = client.ended(&id, LIMIT).await?;
    ensure!(render["status"] == "failed", "it did not fail: {render}");
    let path = format!("/admin/v1/jobs/{id}");
    // The admin API may be on a server that has not applied the failure yet.
    let job = loop {
        let job = busy.load.admin().call("GET", &path, None).await?.body;
        if job["status"] == "failed" {
            break job;
        }
        ensure!(begun.elapsed() < LIMIT, "it is not shown as failed: {job}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    };
    let failures = list(&job["tasks"]).iter().map(|task| {
        let attempts = list(&task["attempts"]).iter();
        let ended_badly = |one: &&Value| one["outcome"] == "failed" || one["outcome"] == "lost";
        attempts.filter(ended_badly).count()
    });
    let most = failures.max().context("no tasks")?;
    ensure!(most == ATTEMPTS, "a task failed {most} times: {job}");
    for node in nodes(busy).await? {
        ensure!(node["state"] == "ready", "{node}");
    }
    Ok(Effect::Done(
        [("until it had failed", begun.elapsed())].into(),
    ))
}
