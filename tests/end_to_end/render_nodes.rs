//! Rendering on several machines, as processes that share an object store: a coordinator that does
//! not render, and two render nodes with one slot each.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use chaos::api::Api;
use chaos::clips::{Timing, numbered};
use chaos::cluster::Cluster;
use chaos::compositions::{Rate, excerpt};
use chaos::node::NodeOptions;
use chaos::origin::Trouble;
use chaos::s3::S3Server;
use serde_json::{Value, json};

use super::observe::{TIMEOUT, metric, time_limit, wait_until};
use crate::support::server::{node, shared_turn};

/// Far less than the 20 s after which work of a node that is gone is given to others.
const AT_ONCE: Duration = Duration::from_secs(10);

/// Part of a render after which something is killed.
const MIDWAY: f64 = 0.3;

fn in_directory(store: &Path) -> NodeOptions {
    node().with("STORAGE__URL", &format!("file://{}", store.display()))
}

/// A coordinator that does not render, and a render node for it, both with the store of `options`.
async fn roles(options: &NodeOptions) -> Result<(NodeOptions, NodeOptions)> {
    let cluster = Cluster::new(1, options).await?;
    let coordinator = cluster.servers().pop().context("no server")?;
    let coordinator = coordinator.with("ROLES", &r#"["edge", "coordinator"]"#);
    Ok((coordinator, cluster.render_node().slots(1)))
}

/// The registered nodes.
async fn nodes(api: &Api) -> Result<Vec<Value>> {
    let answer = api.get("/admin/v1/nodes").await?;
    let nodes = answer.body["data"].as_array().cloned();
    nodes.with_context(|| format!("{}: {}", answer.status, answer.body))
}

/// The nodes that have had a segment of a render.
async fn renderers(api: &Api, id: &str) -> Result<BTreeSet<u64>> {
    let job = api.job(id).await?.0;
    let tasks = job["tasks"].as_array().into_iter().flatten();
    let segments = tasks.filter(|task| task["kind"] == "segment");
    let attempts = segments.flat_map(|task| task["attempts"].as_array().into_iter().flatten());
    let nodes = attempts.filter_map(|attempt| attempt["node"].as_u64());
    Ok(nodes.collect())
}

#[tokio::test]
async fn renders_go_on_over_the_loss_of_a_render_node_and_of_the_coordinator() -> Result<()> {
    let turn = shared_turn().await?;
    numbered(&turn.bench.file("clip.mp4"), Timing::Constant(30, 1), 480).await?;
    let origin = turn.bench.origin().await?;
    let composition = excerpt(&origin.url("clip.mp4"), 0.0, 480, &Rate(30));
    let store = tempfile::tempdir()?;

    let (coordinator, render_node) = roles(&in_directory(store.path())).await?;
    let coordinator = coordinator.segment_frames(30);
    let render_node = render_node.with_own_self_test();
    // In any order: render nodes wait for their coordinator.
    let (mut coordinator, mut lost, other) = tokio::try_join!(
        coordinator.start(),
        render_node.start(),
        render_node.start()
    )?;
    let ids = [lost.printed("node")?, other.printed("node")?].map(Value::as_u64);
    let ids: BTreeSet<u64> = ids.into_iter().flatten().collect();

    let api = coordinator.api()?;
    let known = nodes(&api).await?;
    let known_ids: BTreeSet<u64> = known
        .iter()
        .filter_map(|node| node["id"].as_u64())
        .collect();
    ensure!(known_ids == ids && ids.len() == 2, "{ids:?}: {known:?}");
    let fingerprints = known.iter().map(|node| &node["render_fingerprints"]);
    let fingerprints: BTreeSet<String> = fingerprints.map(ToString::to_string).collect();
    ensure!(fingerprints.len() == 1, "{known:?}");

    // Undisturbed.
    let id = api.submit(&composition).await?;
    let undisturbed = turn.bench.collected(&api, &id).await?;
    ensure!(renderers(&api, &id).await? == ids, "one of them was idle");
    let undisturbed = tokio::fs::read(&undisturbed.file).await?;

    // A node is killed, and started again as its service manager would.
    let id = api.submit(&composition).await?;
    api.progressed(&id, MIDWAY, TIMEOUT).await?;
    lost.kill().await?;
    lost.start_again().await?;
    ensure!(
        lost.printed("node")?
            .as_u64()
            .is_some_and(|id| ids.contains(&id))
    );
    let made = turn.bench.collected(&api, &id).await?;
    ensure!(tokio::fs::read(&made.file).await? == undisturbed);

    // The coordinator is killed: the nodes keep what they work on.
    let id = api.submit(&composition).await?;
    api.progressed(&id, MIDWAY, TIMEOUT).await?;
    coordinator.kill().await?;
    coordinator.start_again().await?;
    let api = coordinator.api()?;
    let made = turn.bench.collected(&api, &id).await?;
    ensure!(tokio::fs::read(&made.file).await? == undisturbed);
    ensure!(
        nodes(&api).await?.len() == 2,
        "a node has registered as another one"
    );

    // A node is stopped: it leaves nothing that others would have to wait for.
    let id = api.submit(&composition).await?;
    api.progressed(&id, MIDWAY, TIMEOUT).await?;
    let expiries = metric(&coordinator, "lease_expiries_total").await?;
    lost.stop(TIMEOUT).await?;
    api.completed(&id, time_limit(AT_ONCE)).await?;
    ensure!(
        metric(&coordinator, "lease_expiries_total").await? == expiries,
        "the stopped node left a lease to expire"
    );
    coordinator.stop(TIMEOUT).await?;
    Ok(())
}

#[tokio::test]
async fn a_render_node_shares_a_bucket_with_its_coordinator() -> Result<()> {
    let turn = shared_turn().await?;
    numbered(&turn.bench.file("clip.mp4"), Timing::Constant(30, 1), 30).await?;
    let origin = turn.bench.origin().await?;
    let directory = tempfile::tempdir()?;
    let bucket = S3Server::start(directory.path(), &["films"]).await?;
    let (coordinator, render_node) = roles(&node().in_bucket(&bucket, "films")).await?;
    let (coordinator, _render_node) = tokio::try_join!(coordinator.start(), render_node.start())?;
    let composition = excerpt(&origin.url("clip.mp4"), 0.0, 30, &Rate(30));
    turn.bench
        .rendered(&coordinator.api()?, &composition)
        .await?;
    Ok(())
}

#[tokio::test]
async fn servers_that_do_not_render_have_previews_drawn_by_a_render_node() -> Result<()> {
    let turn = shared_turn().await?;
    let options = in_directory(&turn.bench.file("objects"));
    let cluster = Cluster::new(1, &options).await?;
    let coordinator = cluster.servers().pop().context("no server")?;
    let coordinator = coordinator.with("ROLES", &r#"["edge", "coordinator"]"#);
    let edge = cluster.edge();
    let (coordinator, edge) = tokio::try_join!(coordinator.start(), edge.start())?;
    let asked = json!({"width": 64, "height": 64, "at": 0.5, "elements": [
        {"type": "text", "text": "Far", "duration": 1},
    ]});
    let asked = asked.to_string();
    let preview = async |api: Api| {
        api.request("POST", "/v1/preview", &[], Some(asked.clone()))
            .await
    };
    let alone = preview(coordinator.api()?).await?;
    ensure!(alone.status == 503, "{alone:?}");
    ensure!(alone.error_code() == "not_ready", "{alone:?}");

    let render_node = cluster.render_node().slots(1).with("MEDIA__MIN_RATE", &0);
    let render_node = render_node.start().await?;
    let mut digests = BTreeSet::new();
    for api in [coordinator.api()?, edge.api()?] {
        let drawn = preview(api).await?;
        ensure!(drawn.status == 200, "{drawn:?}");
        ensure!(drawn.header("content-type") == "image/png", "{drawn:?}");
        digests.insert(drawn.header("x-frame-digest").to_owned());
    }
    ensure!(digests.len() == 1 && !digests.contains(""), "{digests:?}");

    // Sources that are slow hold up no others, though they are more than a node draws at the same time.
    std::fs::write(turn.bench.file("slow.png"), [0; 4096])?;
    let origin = turn.bench.origin().await?;
    origin.trouble("slow.png", Trouble::Slow { rate: 1 });
    let slow = json!({"width": 64, "height": 64, "elements": [
        {"type": "image", "id": "slow", "duration": 1, "source_url": origin.url("slow.png")},
    ]});
    let api = edge.api()?;
    let slow_preview = || api.request("POST", "/v1/preview", &[], Some(slow.to_string()));
    let waiting = futures::future::join_all((0..8).map(|_| slow_preview()));
    let drawn = async {
        wait_until("the slow source is requested", async || {
            Ok(origin.requests("slow.png") > 0)
        })
        .await?;
        tokio::time::sleep(Duration::from_secs(1)).await;
        tokio::time::timeout(time_limit(AT_ONCE), preview(edge.api()?))
            .await
            .context("a preview waited for another's source")?
    };
    tokio::select! {
        answers = waiting => anyhow::bail!("a slow source was drawn: {answers:?}"),
        drawn = drawn => ensure!(drawn?.status == 200),
    }
    drop(render_node);
    Ok(())
}

#[tokio::test]
async fn a_render_node_with_another_store_says_so_and_ends() -> Result<()> {
    let turn = shared_turn().await?;
    let (coordinator, render_node) = roles(&in_directory(&turn.bench.file("one"))).await?;
    let _coordinator = coordinator.start().await?;
    let other = turn.bench.file("other");
    let stranger = render_node.with("STORAGE__URL", &format!("file://{}", other.display()));
    let error = stranger.start().await.err().context("it started")?;
    let error = format!("{error:#}");
    ensure!(error.contains("storage.url"), "{error}");
    Ok(())
}
