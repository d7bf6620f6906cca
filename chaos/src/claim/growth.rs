//! The data directory of an earlier build, which ran by itself, becomes that of a cluster of three.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join;
use serde_json::{Value, json};

use super::{Bench, Figure, Figures, Scale};
use crate::api::Api;
use crate::client::{Client, Sent};
use crate::cluster::{Cluster, raft};
use crate::compositions::plain;
use crate::node::NodeOptions;

const LIMIT: Duration = Duration::from_secs(120);
/// Renders of the earlier build.
const RENDERS: usize = 20;

/// Has an earlier build (`--former`) make renders and an upload, goes on with this one, adds two coordinators, and
/// kills the first.
///
/// # Errors
/// When something of the earlier build is lost, or the cluster does not go on.
pub async fn check(bench: &Bench, _scale: Scale) -> Result<Figures> {
    let former = bench
        .former()
        .context("name an earlier build with --former")?;
    let store = format!("file://{}", bench.file("objects").display());
    let options = NodeOptions::former(former).slots(1);
    let mut server = options.with("STORAGE__URL", &store).start().await?;
    let api = server.api()?;
    let mut kept = Vec::new();
    for number in 0..RENDERS {
        let body = plain(&format!("{number}")).to_string();
        let key = format!("key-{number}");
        let id = api.post_with_key(&key, &body).await?.id()?;
        kept.push((id, key, body));
    }
    let first = &kept[0].0;
    api.completed(first, LIMIT).await?;
    let picture = std::fs::read(bench.repository_file("docs/examples/media/photo-1.jpg")?)?;
    let upload = match Client::open(api.clone())
        .upload("image/jpeg", picture)
        .await?
    {
        Sent::Arrived(upload) => upload,
        Sent::Refused(answer) => anyhow::bail!("an upload was refused: {}", answer.body),
    };
    // Some renders are still under way.
    server.kill().await?;

    let common = bench.node().slots(1).with("STORAGE__URL", &store);
    let cluster = Cluster::new(1, &common).await?;
    let grown = cluster.servers().into_iter().next().context("no options")?;
    server.reconfigure(grown);
    server.start_again().await?;
    let admin = Client::open(server.api()?);
    let mut servers = vec![server];
    for _ in 0..2 {
        let newcomer = cluster.add_coordinator(&servers, &admin, LIMIT).await?;
        servers.push(newcomer);
    }
    let group = raft(&admin).await?;
    ensure!(
        group["voters"].as_array().is_some_and(|all| all.len() == 3),
        "{group}"
    );
    // The newcomers only coordinate.
    let (edge, render_node) = (cluster.edge(), cluster.render_node());
    let (edge, _render_node) = try_join(edge.start(), render_node.start()).await?;
    let api = edge.api()?;
    all_there(&api, &kept, &upload).await?;
    servers[0].kill().await?;
    let id = accepted(&api).await?;
    api.completed(&id, LIMIT).await?;
    Ok(vec![Figure::new(
        format!("{RENDERS} renders, their keys and an upload of the earlier build"),
        "there with three coordinators, which go on without the first",
    )])
}

/// Everything of the earlier build is there.
async fn all_there(api: &Api, kept: &[(String, String, String)], upload: &Value) -> Result<()> {
    for (id, key, body) in kept {
        api.completed(id, LIMIT).await?;
        let again = api.post_with_key(key, body).await?;
        ensure!(again.id()? == *id, "{key} has another render");
        let path = format!("/v1/renders/{id}/download?redirect=false");
        let link = api.get(&path).await?;
        ensure!(link.status == 200, "{id} has no file: {}", link.body);
    }
    let composition = json!({
        "width": 64, "height": 36, "duration": 0.2, "frame_rate": 25,
        "elements": [{"type": "image", "id": "picture", "source_url": upload["source_url"], "duration": 0.2}],
    });
    let id = api.submit(&composition).await?;
    api.completed(&id, LIMIT).await?;
    Ok(())
}

/// A render that is accepted once there is a leader again.
async fn accepted(api: &Api) -> Result<String> {
    let body = plain("next").to_string();
    let submit = async {
        loop {
            let answer = api.post_with_key("next", &body).await?;
            if answer.status < 300 {
                return answer.id();
            }
            ensure!(answer.status == 503, "{}", answer.body);
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(LIMIT, submit).await?
}
