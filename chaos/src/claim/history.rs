//! A million finished renders slow no request down, and disturb neither joins nor the leader.

mod joins;
mod load;
mod reads;
mod seed;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use self::joins::Member;
use self::seed::Seed;
use super::findings::Findings;
use super::{Bench, Figures, Scale};
use crate::client::Client;
use crate::node::{Node, NodeOptions};

/// The length of the generated history.
const DAYS: u64 = 90;
/// The smallest history that fills a page of each list: a batch of ten rows and a single render a day.
const BASELINE_RECORDS: u64 = 11 * DAYS;
/// The history that measures the memory of a record alone.
const SINGLES: History = History {
    shape: "singles",
    records: 200_000,
    bytes_per_record: 1_800,
};
/// What a render adds as the row of a batch: its origin, and its entry among the rows.
const BYTES_PER_ROW: u64 = 330;
/// From a server's start until its oldest record is due to expire.
const EXPIRY_DELAY: Duration = Duration::from_secs(60);

/// Runs the claim. `generate` runs the generator of `tests/history` with the given arguments.
///
/// At full scale, `FRAMELANE_HISTORY_RECORDS` sets the number of records, and `FRAMELANE_HISTORY_UNTIL` the last stage.
///
/// # Errors
/// When a bound is exceeded or a stage fails. The error lists all failures and figures.
pub async fn check(
    bench: &Bench,
    scale: Scale,
    generate: impl AsyncFn(Vec<String>) -> Result<()>,
) -> Result<Figures> {
    let mut findings = Findings::default();
    let result = Box::pin(run(bench, scale, generate, &mut findings)).await;
    findings.step("the run ended early", result);
    findings.finish()
}

async fn run(
    bench: &Bench,
    scale: Scale,
    generate: impl AsyncFn(Vec<String>) -> Result<()>,
    findings: &mut Findings,
) -> Result<()> {
    let variable = |name: &str| std::env::var(name).ok().filter(|_| scale == Scale::Full);
    let records: u64 = match variable("FRAMELANE_HISTORY_RECORDS") {
        Some(text) => text.parse().context("FRAMELANE_HISTORY_RECORDS")?,
        None => scale.pick(2_000, 1_000_000),
    };
    ensure!(
        records > BASELINE_RECORDS,
        "FRAMELANE_HISTORY_RECORDS must exceed {BASELINE_RECORDS}"
    );
    let until = variable("FRAMELANE_HISTORY_UNTIL").unwrap_or_else(|| "load".to_owned());
    let stages = ["startup", "reads", "joins", "load"];
    ensure!(
        stages.contains(&until.as_str()),
        "FRAMELANE_HISTORY_UNTIL must be one of {stages:?}"
    );

    let seed = Box::pin(Seed::create(bench)).await.context("the seed")?;
    let small = History::of_batches(BASELINE_RECORDS);
    let baseline = Box::pin(start(bench, &seed, small, &generate, findings)).await?;
    let history = History::of_batches(records);
    if scale == Scale::Full {
        let singles = Box::pin(start(bench, &seed, SINGLES, &generate, findings)).await?;
        SINGLES.check_memory(&singles.node, &baseline.node, findings)?;
    }
    let large = Box::pin(start(bench, &seed, history, &generate, findings)).await?;
    if scale == Scale::Full {
        history.check_memory(&large.node, &baseline.node, findings)?;
    }
    let admin = seed.admin.at(large.node.api()?);
    let retained = findings.step("metrics", retained_jobs(&admin).await);
    // After a slow start, the oldest days may have expired.
    if let Some(retained) = retained.filter(|retained| *retained < records * 4 / 5) {
        findings.fail(format!("the server has {retained} of {records} records"));
    }
    if until == "startup" {
        return Ok(());
    }

    let compared = reads::compare(&seed, &baseline.node, &large.node, scale, findings).await;
    findings.step("reads", compared);
    drop(baseline);
    if until == "reads" {
        return Ok(());
    }

    let joined = joins::edge(&large, scale, findings).await;
    findings.step("an edge's join", joined);
    let mut members = vec![large.member];
    let mut servers = vec![large.node];
    for _ in 0..2 {
        let joining = joins::coordinator(&large.common, &mut members, &admin, findings);
        servers.push(Box::pin(joining).await.context("a coordinator's join")?);
    }
    if until == "load" {
        let loaded = Box::pin(load::run(&seed, &servers, records / DAYS, scale, findings)).await;
        findings.step("load", loaded);
    }
    let mut peaks = Vec::new();
    for server in &servers {
        peaks.push(server.process()?.peak_memory() >> 20);
    }
    findings.report("peak RSS of the coordinators", format!("{peaks:?} MiB"));
    Ok(())
}

/// What the generator writes, and the RSS that it may take.
#[derive(Clone, Copy)]
struct History {
    shape: &'static str,
    records: u64,
    bytes_per_record: u64,
}

impl History {
    /// Nine in ten of its records are rows.
    fn of_batches(records: u64) -> Self {
        Self {
            shape: "batches",
            records,
            bytes_per_record: SINGLES.bytes_per_record + BYTES_PER_ROW * 9 / 10,
        }
    }

    fn check_memory(self, server: &Node, baseline: &Node, findings: &mut Findings) -> Result<()> {
        let memory = server.process()?.resident_memory();
        let added = memory.saturating_sub(baseline.process()?.resident_memory());
        let bytes = added / (self.records - BASELINE_RECORDS);
        let name = format!("RSS per record ({})", self.shape);
        if bytes > self.bytes_per_record {
            findings.fail(format!("{name} is over {} bytes", self.bytes_per_record));
        }
        findings.report(name, format!("{bytes} bytes"));
        Ok(())
    }
}

/// The first server of a cluster with a history.
struct Server {
    node: Node,
    member: Member,
    /// The options of all processes in its cluster.
    common: NodeOptions,
}

async fn start(
    bench: &Bench,
    seed: &Seed,
    History { shape, records, .. }: History,
    generate: &impl AsyncFn(Vec<String>) -> Result<()>,
    findings: &mut Findings,
) -> Result<Server> {
    let member = Member::new().await?;
    let data_dir = bench.file(&format!("history-{shape}-{records}"));
    let started = Instant::now();
    let arguments = vec![
        seed.data_dir.display().to_string(),
        data_dir.display().to_string(),
        records.to_string(),
        member.address(),
        shape.to_owned(),
    ];
    generate(arguments).await.context("the generator")?;
    let generated = started.elapsed();

    let retention = DAYS * 24 * 3600 + (seed.created.elapsed() + EXPIRY_DELAY).as_secs();
    // Without a render node, new renders stay queued and take no CPU time.
    let common = bench
        .node()
        .with("ROLES", &r#"["edge", "coordinator"]"#)
        .with(
            "STORAGE__URL",
            &format!("file://{}/objects", data_dir.display()),
        )
        .with("CLUSTER__SCALE_TO_ZERO", &true)
        .with("QUOTA__BYTES", &"1000 TiB")
        .with("RETENTION__JOBS", &format!("{retention}s"));
    let options = member.options(&common, &[])?.data_in(data_dir);
    let started = Instant::now();
    let node = options.start().await?;
    let startup = started.elapsed();
    let process = node.process()?;
    findings.report(
        format!("{records} records ({shape}), generated in {generated:.0?}"),
        format!(
            "startup {startup:.1?} ({:.1?} of CPU), snapshot {} MiB, RSS {} MiB, peak {} MiB",
            Duration::from_millis(10 * process.cpu_ticks()),
            snapshot(&node)?.metadata()?.len() >> 20,
            process.resident_memory() >> 20,
            process.peak_memory() >> 20
        ),
    );
    Ok(Server {
        node,
        member,
        common,
    })
}

/// The newest complete snapshot. Its name starts with its log index.
fn snapshot(node: &Node) -> Result<PathBuf> {
    std::fs::read_dir(node.data_dir().join("raft/snapshots"))?
        .flatten()
        .map(|entry| entry.path())
        .filter(|path| {
            path.extension()
                .is_some_and(|extension| extension == "snapshot")
        })
        .max()
        .context("the server has no snapshot")
}

async fn retained_jobs(admin: &Client) -> Result<u64> {
    let metrics = admin.call("GET", "/metrics", None).await?.body;
    let mut lines = metrics.as_str().unwrap_or_default().lines();
    let value = lines.find_map(|line| line.strip_prefix("framelane_retained_jobs "));
    Ok(value
        .context("framelane_retained_jobs is missing")?
        .parse()?)
}
