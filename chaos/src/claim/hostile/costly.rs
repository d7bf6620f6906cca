//! One workspace sends expensive templates and rows to three servers, while a second one works.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use futures::future::{join, try_join_all};
use futures::{StreamExt as _, stream};
use serde_json::json;

use super::request::Request;
use super::waves::{FAILING_VOICE, Tenant, Wave, numbered_batch};
use crate::claim::findings::Findings;
use crate::claim::{Bench, RENDER_LIMIT, Scale};
use crate::client::{Client, Keys, Sent};
use crate::cluster::{Cluster, leader, term};
use crate::compositions::plain;
use crate::latencies::Latencies;
use crate::node::NodeOptions;
use crate::provider::{self, Provider};

const SERVERS: usize = 3;
const MEMORY_LIMIT: u64 = 1 << 30;
/// The longest step of the second workspace while it competes only with short requests and a failing voice.
const FAIR_LIMIT: Duration = Duration::from_secs(20);
const BATCH_ROWS: usize = 3;

pub(super) async fn run(bench: &Bench, scale: Scale, findings: &mut Findings) -> Result<()> {
    let provider = Provider::start().await?;
    provider
        .account()
        .failing_voices
        .push(FAILING_VOICE.to_owned());
    let store = format!("file://{}", bench.file("objects-hostile").display());
    let cluster = Cluster::new(SERVERS, &bench.node().with("STORAGE__URL", &store)).await?;
    let options = cluster.servers().into_iter();
    let options =
        Vec::from_iter(options.map(|server| server.with("ROLES", &r#"["edge", "coordinator"]"#)));
    let servers = try_join_all(options.iter().map(NodeOptions::start)).await?;
    let options = cluster.render_node().slots(2).with("SPEECH__MODEL", &"off");
    let render_node = provider.configure(options, &[]).start().await?;

    let leading = leader(&servers, &Client::open(servers[0].api()?)).await?;
    let keys = Keys::new(&servers[leading].api()?).await?;
    let hostile = keys.client("hostile").await?;
    let follower = |offset: usize| servers[(leading + offset) % SERVERS].api();
    let tenant = Tenant {
        followers: [hostile.at(follower(1)?), hostile.at(follower(2)?)],
        leader: hostile,
        scale,
    };
    let neighbour = Neighbour {
        client: keys.client("neighbour").await?,
        audio: std::fs::read(bench.repository_file("tests/media/speech.opus")?)?,
    };
    // The first render waits for the workers.
    neighbour.time(Step::Render).await?;
    let mut idle = Vec::new();
    for _ in 0..scale.pick(1, 20) {
        idle.push(neighbour.round().await?);
    }

    // This render is retried during all waves.
    tenant
        .leader
        .make("/v1/renders", &tenant.repeated_speech(1))
        .await?;
    let submitted = Instant::now();
    while !provider.account().refused.contains(&500) {
        ensure!(
            submitted.elapsed() < RENDER_LIMIT,
            "the failing voice was never called"
        );
        tokio::time::sleep(Duration::from_millis(50)).await;
    }

    for wave in Wave::ALL {
        let name = wave.name();
        let term_before = term(&servers, keys.admin()).await?;
        if let Some(requests) = findings.step(name, tenant.prepare(wave).await) {
            let rounds = compete(wave, &requests, &neighbour, findings).await;
            for (index, step) in STEPS.iter().enumerate() {
                let busy: Latencies = rounds.iter().map(|round| round[index]).collect();
                let idle: Latencies = idle.iter().map(|round| round[index]).collect();
                findings.report(
                    format!("  second workspace: {step:?}"),
                    format!("{busy}; idle p95 {} ms", idle.p95().as_millis()),
                );
                if wave == Wave::WaitingBatch && busy.longest() > scale.time_limit(FAIR_LIMIT) {
                    findings.fail(format!("{name}: {step:?} took {:.1?}", busy.longest()));
                }
            }
        }
        // A busy test machine can cause an election by itself.
        if scale == Scale::Full && term(&servers, keys.admin()).await? != term_before {
            findings.fail(format!("{name}: an election occurred"));
        }
        let mut peaks = Vec::new();
        for node in servers.iter().chain([&render_node]) {
            let process = node.process()?;
            ensure!(process.is_alive(), "a server died: {}", node.log_tail());
            peaks.push(process.peak_memory() >> 20);
        }
        if peaks.iter().any(|peak| *peak >= MEMORY_LIMIT >> 20) {
            findings.fail(format!("{name}: the peak RSS so far is {peaks:?} MiB"));
        }
        findings.report(
            "  peak RSS so far: servers, render node",
            format!("{peaks:?} MiB"),
        );
    }
    Ok(())
}

/// Sends every request, and repeats them until the neighbour has finished a round. Returns the neighbour's rounds.
async fn compete(
    wave: Wave,
    requests: &[Request],
    neighbour: &Neighbour,
    findings: &mut Findings,
) -> Vec<Round> {
    let started = Instant::now();
    let has_round = Cell::new(false);
    let is_over = Cell::new(false);
    // All templates together would wait longer than a preview may take.
    let concurrency = if wave == Wave::Templates {
        3
    } else {
        requests.len()
    };
    let flood = async {
        let repeats = requests.iter().cycle().take_while(|_| !has_round.get());
        let results: Vec<_> = stream::iter(requests.iter().chain(repeats))
            .map(|request| async move {
                let result = request.send().await;
                // Requests that have become cheap must not spin.
                tokio::time::sleep(Duration::from_millis(200)).await;
                result.map_err(|error| (request.name(), error))
            })
            .buffer_unordered(concurrency)
            .collect()
            .await;
        is_over.set(true);
        results
    };
    let mut rounds = Vec::new();
    let work = async {
        while !is_over.get() {
            let round = neighbour.round().await;
            has_round.set(true);
            rounds.push(round?);
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
        anyhow::Ok(())
    };
    let (results, worked) = join(flood, work).await;
    let name = wave.name();
    findings.report(
        format!("A7: {name}"),
        format!("{} requests in {:.0?}", results.len(), started.elapsed()),
    );
    findings.step(&format!("{name}: the second workspace"), worked);
    for (request, error) in BTreeMap::from_iter(results.into_iter().filter_map(Result::err)) {
        findings.fail(format!("{name}: {request}: {error:#}"));
    }
    rounds
}

#[derive(Debug, Clone, Copy)]
enum Step {
    Upload,
    Render,
    Batch,
    Speech,
}

const STEPS: [Step; 4] = [Step::Upload, Step::Render, Step::Batch, Step::Speech];

/// The time of each of [`STEPS`].
type Round = Vec<Duration>;

/// The second workspace.
struct Neighbour {
    client: Client,
    audio: Vec<u8>,
}

impl Neighbour {
    async fn round(&self) -> Result<Round> {
        try_join_all(STEPS.iter().map(|step| self.time(*step))).await
    }

    async fn time(&self, step: Step) -> Result<Duration> {
        let client = &self.client;
        let started = Instant::now();
        match step {
            Step::Upload => match client.upload("audio/ogg", self.audio.clone()).await? {
                Sent::Arrived(upload) => {
                    let id = upload["id"].as_str().unwrap_or_default();
                    client
                        .ready(&format!("/v1/uploads/{id}"), RENDER_LIMIT)
                        .await?;
                }
                Sent::Refused(response) => bail!("the upload was rejected: {}", response.body),
            },
            Step::Render => {
                client.rendered(&plain("neighbour"), RENDER_LIMIT).await?;
            }
            Step::Batch => {
                let batch = client
                    .complete("/v1/batches", &numbered_batch(BATCH_ROWS), RENDER_LIMIT)
                    .await?;
                ensure!(
                    batch.body["rows"]["completed"] == BATCH_ROWS,
                    "{}",
                    batch.body
                );
            }
            Step::Speech => {
                // A new text, so that no cache has it.
                let text = format!("Take {}.", rand::random::<u16>());
                let task = json!({"text": text, "provider": provider::NAME});
                client
                    .complete("/v1/tasks/speak", &task, RENDER_LIMIT)
                    .await?;
            }
        }
        Ok(started.elapsed())
    }
}
