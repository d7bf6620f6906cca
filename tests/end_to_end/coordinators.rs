//! Three servers that are one cluster, and an edge beside them: whichever a client asks, and whichever
//! dies.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use chaos::api::{Answer, Api};
use chaos::client::Client;
use chaos::cluster::{Cluster, leader, other, raft};
use chaos::compositions::{plain, plain_for};
use chaos::node::NodeOptions;
use cluster::coordinator::Timing;
use futures::future::try_join_all;
use serde_json::Value;

use super::observe::{TIMEOUT, time_limit, until_raised};
use crate::support::server::{node, shared_turn};

/// From the death of a leader to the next accepted write.
const SUCCESSION: Duration = Duration::from_secs(10);

/// Waits until a server shows so many nodes that take work. The others ask the leader every second.
async fn ready(api: &Api, count: usize) -> Result<()> {
    let begun = Instant::now();
    loop {
        let nodes = api.get("/admin/v1/nodes").await?.body;
        let shown = nodes["data"].as_array().into_iter().flatten();
        if shown.filter(|node| node["state"] == "ready").count() == count {
            return Ok(());
        }
        ensure!(begun.elapsed() < TIMEOUT, "{nodes}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Waits until a server shows so many processes, one of them with a scheduler.
async fn processes(api: &Api, count: usize) -> Result<()> {
    let begun = Instant::now();
    loop {
        let cluster = api.get("/admin/v1/actors").await?.body;
        let shown = cluster["children"].as_array().context("no processes")?;
        let schedulers = cluster.to_string().matches("SchedulerActor").count();
        if (shown.len(), schedulers) == (count, 1) {
            return Ok(());
        }
        ensure!(begun.elapsed() < TIMEOUT, "{cluster:#}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// The answer to a submit under `key`, repeated while no server leads.
async fn accepted(api: &Api, key: &str, composition: &Value) -> Result<Answer> {
    let (begun, body) = (Instant::now(), composition.to_string());
    loop {
        let answer = api.post_with_key(key, &body).await?;
        if answer.status < 300 {
            return Ok(answer);
        }
        let is_passing = ["no_leader", "commit_unknown"].contains(&answer.error_code());
        ensure!(is_passing, "{}: {}", answer.status, answer.body);
        ensure!(!answer.header("retry-after").is_empty(), "no Retry-After");
        ensure!(
            begun.elapsed() < time_limit(SUCCESSION),
            "nothing is accepted: {}",
            answer.body
        );
    }
}

#[tokio::test]
async fn three_servers_are_one_and_go_on_without_their_leader() -> Result<()> {
    let turn = shared_turn().await?;
    // The default only with time bounds: an unplanned election would reject the requests that are not retried.
    let heartbeat = time_limit(Timing::MIN_HEARTBEAT).min(Timing::MAX_HEARTBEAT);
    let store = tempfile::tempdir()?;
    let common = node()
        .with(
            "STORAGE__URL",
            &format!("file://{}", store.path().display()),
        )
        .with(
            "CLUSTER__HEARTBEAT_INTERVAL",
            &format!("{}ms", heartbeat.as_millis()),
        )
        .segment_frames(30)
        .slots(1);
    let cluster = Cluster::new(3, &common).await?;
    let options = cluster.servers();
    let mut servers = try_join_all(options.iter().rev().map(NodeOptions::start)).await?;
    let mut edge = cluster.edge().start().await?;
    let asked = || servers.iter().chain([&edge]);
    try_join_all(asked().map(until_raised)).await?;
    let groups = asked().map(|server| async move { raft(&Client::open(server.api()?)).await });
    let groups = try_join_all(groups).await?;
    for group in &groups {
        ensure!(group["cluster_id"] == groups[0]["cluster_id"], "{groups:?}");
        ensure!(
            group["voters"].as_array().is_some_and(|all| all.len() == 3),
            "{group}"
        );
    }

    // Wherever it is asked for, a key makes one render, and everybody has it at once.
    let short = plain("anywhere");
    let mut ids = Vec::new();
    for server in asked() {
        ids.push(accepted(&server.api()?, "one", &short).await?.id()?);
    }
    ensure!(ids.iter().all(|id| *id == ids[0]), "{ids:?}");
    for server in asked() {
        let api = server.api()?;
        let id = api.submit(&short).await?;
        for other in asked() {
            other.api()?.render(&id).await?;
        }
        api.completed(&id, TIMEOUT).await?;
        let path = format!("/v1/renders/{id}/download?redirect=false");
        let link = api.get(&path).await?.body["url"].clone();
        let link = link.as_str().and_then(|link| link.strip_prefix(api.edge()));
        let link = link.context("no link to the server that was asked")?;
        for other in asked() {
            let file = other.api()?.get(link).await?;
            ensure!(
                file.status == 200,
                "another server refuses a link: {}",
                file.status
            );
        }
        ready(&api, 3).await?;
    }

    for server in asked() {
        processes(&server.api()?, 4).await?;
    }

    let long = plain_for("on and on", 12);
    let undisturbed = turn.bench.rendered(&servers[0].api()?, &long).await?;
    let undisturbed = tokio::fs::read(&undisturbed.file).await?;

    let lost = leader(&servers, &Client::open(edge.api()?)).await?;
    let (other, edge_api) = (other(&servers, lost)?, edge.api()?);
    let id = edge_api.submit(&long).await?;
    other.progressed(&id, 0.2, TIMEOUT).await?;
    servers[lost].kill().await?;
    let begun = Instant::now();
    let next = accepted(&edge_api, "two", &short).await?.id()?;
    ensure!(
        begun.elapsed() < time_limit(SUCCESSION),
        "it took {:?}",
        begun.elapsed()
    );
    let made = turn.bench.collected(&edge_api, &id).await?;
    ensure!(
        tokio::fs::read(&made.file).await? == undisturbed,
        "another film"
    );
    other.completed(&next, TIMEOUT).await?;

    servers[lost].start_again().await?;
    let back = servers[lost].api()?;
    ensure!(back.render(&next).await?["status"] == "completed");
    ensure!(accepted(&back, "two", &short).await?.id()? == next);

    // A new cluster goes on from a backup, with the same files.
    let backup = turn.bench.file("backup").display().to_string();
    options[lost].call(&["cluster", "backup", &backup]).await?;
    edge.stop(TIMEOUT).await?;
    for server in &mut servers {
        server.stop(TIMEOUT).await?;
    }
    let home = tempfile::tempdir()?;
    let data_dir = home.path().join("data").display().to_string();
    let restore = ["cluster", "restore", &backup, "--data-dir", &data_dir];
    common.call(&restore).await?;
    let mut alone = common.start_in(home).await?;
    let api = alone.api()?;
    ensure!(accepted(&api, "two", &short).await?.id()? == next);
    let made = turn.bench.collected(&api, &id).await?;
    ensure!(tokio::fs::read(&made.file).await? == undisturbed);
    api.completed(&api.submit(&short).await?, TIMEOUT).await?;
    alone.stop(TIMEOUT).await?;

    // The store is that of the new cluster now, and a lone server of the old one says so instead of waiting for a quorum.
    let Err(refused) = servers[0].start_again().await else {
        bail!("the old cluster starts again");
    };
    let refused = format!("{refused:#}");
    ensure!(refused.contains("was taken over by cluster"), "{refused}");
    Ok(())
}
