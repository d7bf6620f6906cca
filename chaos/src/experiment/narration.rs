//! A narrated batch on two render nodes, whose provider limits concurrency, has an outage and lets a call hang.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use futures::future::try_join_all;
use serde_json::{Value, json};

use super::kind::{Effect, Experiment, Measured};
use super::results::{Results, Run};
use super::{Intensity, failed, recorded};
use crate::claim::Bench;
use crate::client::{Client, Keys, Sent};
use crate::node::{Node, NodeOptions};
use crate::provider::{NAME, Provider};

/// Concurrent calls that the account allows. Each node is configured for ten.
const ACCOUNT_LIMIT: usize = 3;
const CACHE_BYTES: u64 = 1 << 30;
const LATENCY: Duration = Duration::from_millis(800);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const TIMEOUT: Duration = Duration::from_secs(600);

const RECOVERY: &str = "from the outage's end to the next accepted call";
const DRAIN: &str = "from SIGTERM to the node's exit";
const UNTIL_FINISHED: &str = "until the batch has finished";
pub(super) const NEIGHBOUR: &str = "slowest upload and render of another workspace";

struct Size {
    rows: usize,
    outage: Duration,
}

/// Adds one run, on a cluster of its own, to `results`.
pub(super) async fn run(bench: &Bench, intensity: Intensity, results: &mut Results) -> Result<()> {
    let size = match intensity {
        Intensity::Full => Size {
            rows: 100,
            outage: Duration::from_secs(30),
        },
        Intensity::Low => Size {
            rows: 16,
            outage: Duration::ZERO,
        },
    };
    let directory = tempfile::tempdir_in(bench.scratch())?;
    let (_, site) = Experiment::ProviderFails
        .surroundings()
        .prepare(bench, directory.path())
        .await?;
    let options = site.edges.iter().chain(&site.coordinators);
    let options = Vec::from_iter(options.map(|server| server.clone().segment_cache(CACHE_BYTES)));
    let servers = try_join_all(options.iter().map(NodeOptions::start)).await?;
    let provider = Provider::start().await?;
    let options = provider
        .configure(
            site.cluster.render_node(),
            &[("CONCURRENCY", "10"), ("TIMEOUT", "10s")],
        )
        .with("SPEECH__MODEL", &"off")
        .segment_cache(CACHE_BYTES)
        .launched_by(&intensity.render_node_launcher());
    let mut nodes = try_join_all([options.start(), options.start()]).await?;
    let keys = Keys::new(&servers[0].api()?).await?;
    let client = keys.client("films").await?;
    let neighbour = keys.client("neighbour").await?;
    let mut slowest = Duration::ZERO;
    let narrated = tokio::select! {
        narrated = narrate(&client, &provider, &mut nodes[0], &size) => narrated,
        Err(error) = upload_and_render(bench, &neighbour, &mut slowest) => Err(error.context("another workspace")),
    };
    match narrated {
        Ok(mut measured) => {
            ensure!(
                !slowest.is_zero(),
                "another workspace has finished no render"
            );
            ensure!(
                intensity == Intensity::Low || provider.account().refused.contains(&429),
                "the account's concurrency limit was never reached"
            );
            measured.insert(NEIGHBOUR, slowest);
            results.push(Run {
                renders: size.rows,
                ..recorded(Effect::Done(measured), None)
            })
        }
        Err(error) => failed(results, error, servers.iter().chain(&nodes)),
    }
}

async fn until(what: &str, holds: impl AsyncFn() -> Result<bool>) -> Result<Duration> {
    let start = Instant::now();
    while !holds().await? {
        ensure!(start.elapsed() < TIMEOUT, "timed out waiting until {what}");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(start.elapsed())
}

async fn narrate(
    client: &Client,
    provider: &Provider,
    node: &mut Node,
    size: &Size,
) -> Result<Measured> {
    let start = Instant::now();
    provider.account().limit = Some(ACCOUNT_LIMIT);
    provider.account().latency = LATENCY;
    let path = format!(
        "/v1/batches/{}",
        client.make("/v1/batches", &batch(size.rows)).await?
    );
    let read = async || anyhow::Ok(client.call("GET", &path, None).await?.body);
    let accepted = || provider.account().accepted.len();
    let mut measured = Measured::new();

    until("rows are spoken", async || Ok(accepted() > size.rows / 5)).await?;
    provider.account().outage = Some(502);
    let has_reason = async || Ok(read().await?["waiting_reason"] == "provider_unavailable");
    let waited = until("the batch shows the outage", has_reason).await?;
    tokio::time::sleep(size.outage.saturating_sub(waited)).await;
    provider.account().hangs = 1;
    provider.account().outage = None;
    measured.insert(
        RECOVERY,
        until("a call hangs", async || Ok(provider.account().hangs == 0)).await?,
    );

    until("most rows are spoken", async || {
        Ok(accepted() > size.rows * 2 / 3)
    })
    .await?;
    let signalled = Instant::now();
    node.stop(TIMEOUT).await?;
    measured.insert(DRAIN, signalled.elapsed());

    until("the batch finishes", async || {
        Ok(!read().await?["finished_at"].is_null())
    })
    .await?;
    measured.insert(UNTIL_FINISHED, start.elapsed());
    let batch = read().await?;
    ensure!(batch["rows"]["completed"] == size.rows, "{batch}");

    let usage = client.call("GET", "/v1/workspace/usage", None).await?.body;
    let account = provider.account();
    let texts = BTreeSet::from_iter(&account.accepted);
    ensure!(
        texts.len() == size.rows + 1 && account.accepted.len() == texts.len() + account.hung.len(),
        "only {:?} may be sent twice: {:?}",
        account.hung,
        account.accepted
    );
    let characters: usize = texts.iter().map(|text| text.len()).sum();
    ensure!(
        usage["counters"]["provider_characters"] == characters,
        "{characters} characters were spoken: {usage}"
    );
    Ok(measured)
}

/// Each row has a text of its own, and one that all share.
fn batch(rows: usize) -> Value {
    let scenes = [("a", "Welcome."), ("b", "This is row {{n}}.")].map(|(id, text)| {
        json!({"type": "scene", "elements": [
            {"type": "audio", "id": id, "speech": {"text": text, "provider": NAME}},
            {"type": "text", "transcript_source": id},
        ]})
    });
    let template = json!({
        "width": 160, "height": 90, "frame_rate": 10, "variables": {"n": {"type": "number"}}, "elements": scenes,
    });
    let rows: Vec<_> = (0..rows).map(|row| json!({"n": row})).collect();
    json!({"render_request": template, "rows": rows})
}

/// Repeats an upload and a render of it until one fails.
async fn upload_and_render(bench: &Bench, client: &Client, slowest: &mut Duration) -> Result<()> {
    let audio = std::fs::read(bench.repository_file("tests/media/speech.opus")?)?;
    loop {
        let start = Instant::now();
        let upload = match client.upload("audio/ogg", audio.clone()).await? {
            Sent::Arrived(upload) => upload,
            Sent::Refused(response) => bail!("the upload was rejected: {}", response.body),
        };
        let element = json!({"type": "audio", "source_url": upload["source_url"], "duration": 1});
        let composition = json!({"width": 160, "height": 90, "duration": 1, "elements": [element]});
        client
            .rendered(&composition, TIMEOUT)
            .await
            .context("its render")?;
        *slowest = start.elapsed().max(*slowest);
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}
