//! Every process ends: one after the other, for an upgrade or another secret, or all at once, as in a power cut.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::future::{try_join, try_join_all};

use super::busy_cluster::BusyCluster;
use super::kind::Effect;
use super::load::{RENDER_LIMIT, Work};
use crate::api::{is_terminal, list};
use crate::client::Client;
use crate::cluster::raft;
use crate::node::{Node, NodeOptions};

/// From when all processes run again until a new render is completed.
pub(super) const UNTIL_RENDERED: &str = "until the next render was completed";
/// From then until each render that had not ended by then has made a step, or ended.
pub(super) const UNTIL_GONE_ON: &str = "until each unfinished render had gone on";

/// Until the leader has sealed the secrets of webhooks anew.
const UNTIL_RESEALED: &str = "until the former secret was not needed";

/// From the last restart until the leader has raised the level.
const UNTIL_RAISED: &str = "until the level was raised";
/// The time in which the manual promises the raise.
const RAISE_LIMIT: Duration = Duration::from_secs(30);

/// The cluster's secret, and the one that it gets.
const SECRET: &str = "between us";
const NEW_SECRET: &str = "between us from now on";

/// How long a process works before the next one is replaced.
const BESIDE: Duration = Duration::from_secs(3);
const STOP_LIMIT: Duration = Duration::from_secs(30);

/// Restarts every process with SIGTERM: no request is left without an answer, and no attempt at a task
/// counts as failed.
pub(super) async fn restarted(busy: &mut BusyCluster) -> Result<Effect> {
    let before = busy.load.history().unanswered();
    for node in &mut busy.coordinators {
        restart(node).await?;
    }
    // Edges forget the attempts at what has ended when they are restarted.
    ensure_no_attempt_failed(busy).await?;
    for node in busy.edges.iter_mut().chain(&mut busy.render_nodes) {
        restart(node).await?;
    }
    ensure_none_broke_off(busy, before)?;
    ensure_no_attempt_failed(busy).await?;
    Ok(Effect::Done([].into()))
}

/// Replaces every process by one of the build under test: coordinators first, then edges, then render nodes.
pub(super) async fn upgraded(busy: &mut BusyCluster) -> Result<Effect> {
    let binary = busy.binary.clone();
    let before = busy.load.history().unanswered();
    for number in 0..all(busy).count() {
        // Edges forget the attempts at what has ended when they are restarted.
        ensure_no_attempt_failed(busy).await?;
        let node = all(busy).nth(number).context("a process is gone")?;
        node.reconfigure(node.options().clone().binary(&binary));
        restart(node).await?;
        // The load continues until the upgraded processes have digests to compare.
        let data_dir = node.data_dir();
        busy.note_joined(data_dir).await?;
        // Each has time to be seen at work beside those of the other build.
        tokio::time::sleep(BESIDE).await;
    }
    let until_raised = wait_for_raise(busy).await?;
    busy.render_upgraded_references().await?;
    ensure_none_broke_off(busy, before)?;
    ensure_no_attempt_failed(busy).await?;
    Ok(Effect::Done([(UNTIL_RAISED, until_raised)].into()))
}

/// The time until the cluster has the level of a new server of the build under test.
async fn wait_for_raise(busy: &mut BusyCluster) -> Result<Duration> {
    let begun = Instant::now();
    let fresh = NodeOptions::new(&busy.binary).with("LOG__FORMAT", &"json");
    let fresh = fresh.start().await?;
    loop {
        let expected = level(&fresh);
        let reached = all(busy).filter_map(|node| level(node)).max();
        if expected.is_some() && reached == expected {
            return Ok(begun.elapsed());
        }
        ensure!(
            begun.elapsed() < RAISE_LIMIT,
            "the upgraded cluster has level {reached:?} instead of {expected:?}"
        );
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// The last level to which a process has logged a raise.
fn level(node: &Node) -> Option<u64> {
    let log = node.log();
    let line = log
        .lines()
        .rfind(|line| line.contains("feature level raised"))?;
    serde_json::from_str::<serde_json::Value>(line).ok()?["to"].as_u64()
}

/// Gives the cluster another secret as the documentation says, and then gives up the former one.
pub(super) async fn secret_changed(busy: &mut BusyCluster) -> Result<Effect> {
    let link = a_link(busy).await?;
    for (secret, previous) in [(SECRET, vec![NEW_SECRET]), (NEW_SECRET, vec![SECRET])] {
        for node in all(busy) {
            reconfigure(node, secret, &previous);
            restart(node).await?;
        }
        for edge in busy.load.edges() {
            let file = edge.get(&link).await?;
            ensure!(file.status == 200, "a link is answered {}", file.status);
        }
    }
    let begun = Instant::now();
    while sealed_with_former(busy).await? > 0 {
        ensure!(
            begun.elapsed() < RENDER_LIMIT,
            "the former secret is needed"
        );
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    let took = begun.elapsed();
    for node in all(busy) {
        reconfigure(node, NEW_SECRET, &[]);
        restart(node).await?;
    }
    // The checkers hold that webhooks arrive, which the former secret had sealed.
    busy.load.accept(&Work::tiny()).await?;
    Ok(Effect::Done([(UNTIL_RESEALED, took)].into()))
}

fn reconfigure(node: &mut Node, secret: &str, previous: &[&str]) {
    let options = node.options().clone();
    let options = options.with("CLUSTER__SECRET", &secret);
    node.reconfigure(options.with("CLUSTER__PREVIOUS_SECRETS", &format!("{previous:?}")));
}

/// A signed link to a finished file, without the address of an edge.
async fn a_link(busy: &BusyCluster) -> Result<String> {
    let accepted = busy.load.accept(&Work::tiny()).await?;
    let render = accepted.client.ended(&accepted.id, RENDER_LIMIT).await?;
    let link = render["output"]["url"].as_str();
    let link = link.and_then(|link| link.strip_prefix(accepted.client.api().edge()));
    let link = link.with_context(|| format!("no link in {render}"))?;
    Ok(link.to_owned())
}

/// Secrets of webhooks that cannot be read without the former secret of the cluster.
async fn sealed_with_former(busy: &BusyCluster) -> Result<u64> {
    let group = raft(&busy.load.admin()).await?;
    let former = list(&group["former_secrets"]).iter();
    let counts = former.map(|one| one["sealed_secrets"].as_u64());
    counts.sum::<Option<u64>>().context("no counts")
}

async fn restart(node: &mut Node) -> Result<()> {
    node.stop(STOP_LIMIT).await?;
    let started = node.start_again().await;
    started.with_context(|| node.log_tail())
}

/// Fails if more submits and reads than those `before` have no answer because their connection broke.
fn ensure_none_broke_off(busy: &BusyCluster, before: usize) -> Result<()> {
    let broken_off = busy.load.history().unanswered() - before;
    ensure!(broken_off == 0, "{broken_off} requests broke off");
    Ok(())
}

/// Fails if any attempt at a task that operators see has failed, or was lost with its node.
pub(super) async fn ensure_no_attempt_failed(busy: &BusyCluster) -> Result<()> {
    for job in busy.load.admin().list("/admin/v1/jobs").await? {
        let text = job.to_string();
        let has_failed = [r#""outcome":"failed""#, r#""outcome":"lost""#]
            .iter()
            .any(|outcome| text.contains(outcome));
        ensure!(!has_failed, "an attempt counts as failed: {job}");
    }
    Ok(())
}

/// Kills all processes at once, and starts them again. Where their disk can, it loses what was not written
/// through.
pub(super) async fn powered_off(busy: &mut BusyCluster) -> Result<Effect> {
    tokio::time::sleep(Duration::from_secs(3)).await;
    try_join_all(all(busy).map(Node::kill)).await?;
    if let Some(disk) = &busy.facilities.disk {
        disk.cut_power().await?;
    }
    try_join_all(all(busy).map(Node::start_again)).await?;
    let begun = Instant::now();
    let accepted = busy.load.accept(&Work::tiny()).await?;
    // The edge that accepted it is up to date.
    let admin = busy.load.admin().at(accepted.client.api().clone());
    let gone_on = async {
        until_all_go_on(&admin).await?;
        anyhow::Ok(begun.elapsed())
    };
    let rendered = async {
        accepted.client.ended(&accepted.id, RENDER_LIMIT).await?;
        anyhow::Ok(begun.elapsed())
    };
    let (gone_on, rendered) = try_join(gone_on, rendered).await?;
    Ok(Effect::Done(
        [(UNTIL_GONE_ON, gone_on), (UNTIL_RENDERED, rendered)].into(),
    ))
}

/// Waits until every job that has not ended now has changed in a way that its client sees: it has begun, has another
/// part done, or has ended.
async fn until_all_go_on(admin: &Client) -> Result<()> {
    let begun = Instant::now();
    let jobs = admin.list("/admin/v1/jobs").await?;
    for job in jobs.iter().filter(|job| !is_terminal(job)) {
        let id = job["id"].as_str().context("a job without an id")?;
        let path = format!("/admin/v1/jobs/{id}");
        loop {
            let now = admin.call("GET", &path, None).await?.body;
            if now["sequence"] != job["sequence"] {
                break;
            }
            ensure!(begun.elapsed() < RENDER_LIMIT, "it does not go on: {now}");
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
    Ok(())
}

fn all(busy: &mut BusyCluster) -> impl Iterator<Item = &mut Node> {
    let coordinators = busy.coordinators.iter_mut();
    coordinators
        .chain(&mut busy.edges)
        .chain(&mut busy.render_nodes)
}
