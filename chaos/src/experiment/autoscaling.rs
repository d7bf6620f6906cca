//! A pool of render nodes that follows `framelane_slots_wanted` from zero and back. The cluster has no other load.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use futures::future::try_join_all;
use serde_json::json;

use super::kind::{Effect, Experiment, Measured};
use super::results::{Results, Run};
use super::{failed, recorded};
use crate::api::Api;
use crate::claim::Bench;
use crate::client::{Client, Keys, Sent};
use crate::node::{Node, NodeOptions};

/// The values of `render.drain_timeout` that runs alternate between: a stopped node finishes its tasks, or requeues them.
pub(super) const DRAIN_TIMEOUTS: [&str; 2] = ["100s", "0s"];

const ROWS: usize = 30;
/// Distinct rows. Equal ones must give equal bytes, whichever nodes render them.
const VARIANTS: usize = 3;
/// Each node has one slot.
const MAX_NODES: usize = 3;
const SCRAPE_INTERVAL: Duration = Duration::from_millis(200);
/// How long the pool must be too large before it shrinks.
const COOLDOWN: Duration = Duration::from_secs(3);
const TIMEOUT: Duration = Duration::from_secs(900);

const UNTIL_FULL: &str = "until the pool has three nodes";
const DRAIN: &str = "from SIGTERM to the node's exit";
const UNTIL_FINISHED: &str = "until the batch has finished";
const UNTIL_EMPTY: &str = "until the pool is empty again";

/// An autoscaler whose only input is one server's `/metrics`.
struct Scaler {
    server: Api,
    template: NodeOptions,
    pool: Vec<Node>,
    /// Kept for their logs.
    stopped: Vec<Node>,
    /// When all nodes of the pool were last wanted.
    needed_at: Instant,
}

impl Scaler {
    async fn reconcile(&mut self) -> Result<()> {
        let wanted = metric(&self.server, "framelane_slots_wanted ")
            .await?
            .min(MAX_NODES);
        if wanted >= self.pool.len() {
            let starts = (self.pool.len()..wanted).map(|_| self.template.start());
            self.pool.extend(try_join_all(starts).await?);
            self.needed_at = Instant::now();
        } else if self.needed_at.elapsed() >= COOLDOWN {
            self.stop_oldest().await?;
        }
        Ok(())
    }

    async fn stop_oldest(&mut self) -> Result<()> {
        self.pool[0].stop(TIMEOUT).await?;
        self.stopped.push(self.pool.remove(0));
        Ok(())
    }
}

/// The sum of the samples whose line contains `pattern`.
async fn metric(server: &Api, pattern: &str) -> Result<usize> {
    let body = server.get("/metrics").await?.body;
    let mut sum = 0;
    for line in body.as_str().context("no metrics")?.lines() {
        if line.contains(pattern) && !line.starts_with('#') {
            let (_, value) = line.rsplit_once(' ').context("a sample has no value")?;
            sum += value.parse::<usize>()?;
        }
    }
    Ok(sum)
}

/// Adds one run, on a cluster of its own, to `results`.
pub(super) async fn run(bench: &Bench, results: &mut Results) -> Result<()> {
    let directory = tempfile::tempdir_in(bench.scratch())?;
    let (_, site) = Experiment::Autoscaling
        .surroundings()
        .prepare(bench, directory.path())
        .await?;
    let options = site.edges.iter().chain(&site.coordinators);
    let servers = try_join_all(options.map(NodeOptions::start)).await?;
    let way = results.held() % DRAIN_TIMEOUTS.len();
    let mut scaler = Scaler {
        // The client uses the other edge.
        server: servers[1].api()?,
        template: site
            .cluster
            .render_node()
            .with("RENDER__DRAIN_TIMEOUT", &DRAIN_TIMEOUTS[way])
            .launched_by(&["nice", "-n", "10"]),
        pool: Vec::new(),
        stopped: Vec::new(),
        needed_at: Instant::now(),
    };
    match scale(bench, &servers, &mut scaler).await {
        Ok(effect) => results.push(Run {
            way,
            renders: ROWS,
            ..recorded(effect, None)
        }),
        Err(error) => {
            let processes = servers.iter().chain(&scaler.stopped).chain(&scaler.pool);
            failed(results, error, processes)
        }
    }
}

async fn scale(bench: &Bench, servers: &[Node], scaler: &mut Scaler) -> Result<Effect> {
    let client = Keys::new(&servers[0].api()?).await?.client("films").await?;
    for server in servers {
        let ready = server.api()?.get("/readyz").await?;
        ensure!(ready.status == 200, "{}", ready.body);
    }
    scaler.reconcile().await?;
    ensure!(scaler.pool.is_empty(), "an idle cluster wants a node");

    let start = Instant::now();
    let path = format!("/v1/batches/{}", submit(bench, &client).await?);
    let mut measured = Measured::new();
    while !measured.contains_key(UNTIL_FINISHED) || !scaler.pool.is_empty() {
        tokio::time::sleep(SCRAPE_INTERVAL).await;
        scaler.reconcile().await?;
        let batch = client.call("GET", &path, None).await?.body;
        let nodes = scaler.pool.len();
        ensure!(
            start.elapsed() < TIMEOUT,
            "timed out with {nodes} nodes: {batch}"
        );
        if !batch["finished_at"].is_null() {
            ensure!(batch["rows"]["completed"] == ROWS, "{batch}");
            measured.entry(UNTIL_FINISHED).or_insert(start.elapsed());
        } else if nodes == MAX_NODES {
            measured.entry(UNTIL_FULL).or_insert(start.elapsed());
            let is_midway = batch["progress"].as_f64() >= Some(0.4);
            let busy = metric(&scaler.server, "framelane_slots_busy ").await?;
            if is_midway && busy == MAX_NODES && !measured.contains_key(DRAIN) {
                let signalled = Instant::now();
                scaler.stop_oldest().await?;
                measured.insert(DRAIN, signalled.elapsed());
            }
        }
    }
    measured.insert(UNTIL_EMPTY, start.elapsed());
    ensure!(
        measured.contains_key(UNTIL_FULL),
        "the pool never had {MAX_NODES} nodes"
    );
    check(&client, servers).await?;
    if !measured.contains_key(DRAIN) {
        return Ok(Effect::NotRun("the nodes were never all busy".to_owned()));
    }
    Ok(Effect::Done(measured))
}

/// Uploads a clip and creates a batch that uses it. Returns the batch's ID.
async fn submit(bench: &Bench, client: &Client) -> Result<String> {
    let clip = std::fs::read(bench.repository_file("tests/media/bigbuckbunny.mp4")?)?;
    let upload = match client.upload("video/mp4", clip).await? {
        Sent::Arrived(upload) => upload,
        Sent::Refused(response) => bail!("the upload was rejected: {}", response.body),
    };
    let template = json!({
        "width": 1280, "height": 720, "duration": 3,
        "variables": {"n": {"type": "number"}},
        "elements": [
            {"type": "video", "source_url": upload["source_url"], "duration": 3},
            {"type": "text", "text": "Row {{n}}", "duration": 3},
        ],
    });
    let rows: Vec<_> = (0..ROWS).map(|row| json!({"n": row % VARIANTS})).collect();
    let batch = json!({"render_request": template, "rows": rows});
    client.make("/v1/batches", &batch).await
}

async fn check(client: &Client, servers: &[Node]) -> Result<()> {
    let renders = client.list("/v1/renders").await?;
    ensure!(
        renders.len() == ROWS,
        "{ROWS} rows gave {} renders",
        renders.len()
    );
    let outputs: BTreeSet<_> = renders
        .iter()
        .map(|render| render["output"]["sha256"].as_str())
        .collect();
    ensure!(
        outputs.len() == VARIANTS,
        "{VARIANTS} distinct rows gave {outputs:?}"
    );
    let mut joins = 0;
    for server in servers {
        let log = server.log();
        // Lost attempts are logged with the same message.
        if let Some(line) = log.lines().find(|line| line.contains("attempt failed")) {
            bail!("{line}");
        }
        joins += metric(&server.api()?, r#"{kind="join",outcome="done"}"#).await?;
    }
    ensure!(
        joins == ROWS,
        "the leaders reported {joins} joins of {ROWS} rows"
    );
    Ok(())
}
