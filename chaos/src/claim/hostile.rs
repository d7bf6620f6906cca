//! One workspace of eight does what it can to hurt the others, in six ways, one after another:
//! the time that a short text render of the others takes stays within twice what it is when
//! all eight behave. The seventh way, expensive templates and rows, targets three servers.

mod attack;
mod costly;
mod request;
mod waves;

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use self::attack::{ATTACKS, Attack, Field};
use super::findings::Findings;
use super::{Bench, Figure, Figures, Scale};
use crate::client::{Client, Keys};
use crate::compositions::plain;
use crate::connections::{address, raise_open_files};
use crate::latencies::Latencies;
use crate::peaks::Peaks;
use crate::receiver::Receiver;

/// Workspaces that behave.
const OTHERS: usize = 7;
/// How much longer their renders may take.
const FACTOR: u32 = 2;
/// The most that one short text render may take.
const RENDER_LIMIT: Duration = Duration::from_secs(300);
/// The longest that a webhook of the workspaces that behave may take to arrive.
const WEBHOOK_LIMIT: Duration = Duration::from_secs(5);
/// What the hostile workspace gets going before times count.
const HEAD_START: Duration = Duration::from_secs(4);

/// Runs every attack, or those that the variable `ATTACKS` names (`ATTACKS="3 7"`).
///
/// # Errors
/// When the work of others fails or takes too long, a server takes too much memory, or an election occurs.
pub async fn check(bench: &Bench, scale: Scale) -> Result<Figures> {
    let mut findings = Findings::default();
    if (0..ATTACKS.len()).any(is_wanted) {
        let result = Box::pin(check_server(bench, scale)).await;
        for figure in findings.step("one server", result).unwrap_or_default() {
            findings.report(figure.what, figure.value);
        }
    }
    if is_wanted(ATTACKS.len()) {
        attack_cluster(bench, scale, &mut findings).await;
    }
    findings.finish()
}

/// Runs only the attack on three servers.
///
/// # Errors
/// As [`check`].
pub async fn check_cluster(bench: &Bench, scale: Scale) -> Result<Figures> {
    let mut findings = Findings::default();
    attack_cluster(bench, scale, &mut findings).await;
    findings.finish()
}

async fn attack_cluster(bench: &Bench, scale: Scale, findings: &mut Findings) {
    let result = Box::pin(costly::run(bench, scale, findings)).await;
    findings.step("three servers", result);
}

fn is_wanted(index: usize) -> bool {
    let only = std::env::var("ATTACKS").ok();
    only.is_none_or(|only| only.contains(&(index + 1).to_string()))
}

/// Measures the others beside an eighth workspace that behaves, then beside each attack.
async fn check_server(bench: &Bench, scale: Scale) -> Result<Figures> {
    let window = Duration::from_secs(scale.pick(6, 40));
    raise_open_files()?;
    let origin = bench.origin().await?;
    let options = Peaks::limited(bench.node().slots(2))
        .with("QUOTA__BYTES", &"256.0 MiB")
        .with("LIMITS__QUEUED_PER_WORKSPACE", &10_000);
    let node = options.start().await?;
    let mut peaks = Peaks::default();
    peaks.follow(node.process()?);
    let api = node.api()?;
    let keys = Keys::new(&api).await?;
    let mut others = Vec::new();
    for number in 0..OTHERS {
        others.push(keys.client(&format!("other-{number}")).await?);
    }
    let eighth = keys.client("eighth").await?;
    let receiver = Receiver::start().await?;

    beside(&others, Duration::from_secs(3), &receiver).await?;
    let (mut figures, mut failed) = (Vec::new(), Vec::new());
    let attacks = ATTACKS.iter().enumerate();
    for (number, kind) in attacks.filter(|(number, _)| is_wanted(*number)) {
        // Just before each attack: what else the machine does changes over minutes.
        let behaving = tokio::spawn(behave(eighth.clone()));
        let baseline = beside(&others, window / 2, &receiver).await;
        behaving.abort();
        let baseline = baseline?.renders;
        // A workspace of its own each time: none starts with what another left.
        let field = Field {
            client: keys.client(&format!("hostile-{number}")).await?,
            server: address(api.edge())?,
            origin: &origin,
        };
        let outcome = beside_attack(&others, *kind, &field, window, &receiver).await;
        let what = format!("beside A{}: {}", number + 1, kind.words());
        let value = match outcome {
            Ok(seen) => {
                let ratio = seen.renders.p95().as_secs_f64() / baseline.p95().as_secs_f64();
                if seen.renders.p95() > FACTOR * baseline.p95() {
                    failed.push(format!("A{}", number + 1));
                }
                if seen.webhook > WEBHOOK_LIMIT {
                    failed.push(format!("A{}, by late webhooks", number + 1));
                }
                format!(
                    "{}; all behaving: {baseline}; p95 × {ratio:.2}; webhooks after {:.0} ms \
                     at most; so far {}",
                    seen.renders,
                    seen.webhook.as_secs_f64() * 1000.0,
                    peaks.text()
                )
            }
            Err(error) => {
                failed.push(format!("A{}", number + 1));
                format!("{error:#}")
            }
        };
        figures.push(Figure::new(what, value));
        clear(&field.client).await.context("cleaning up")?;
    }
    ensure!(
        failed.is_empty(),
        "{failed:?} hurt the others: {}; {}",
        Figure::line(&figures),
        peaks.text()
    );
    let peak = peaks.figure().with_context(|| Figure::line(&figures))?;
    figures.push(peak);
    Ok(figures)
}

/// Times of the workspaces that behave.
struct Seen {
    renders: Latencies,
    /// The longest from the answer that a render is completed until its webhook arrived.
    webhook: Duration,
}

async fn beside_attack(
    others: &[Client],
    attack: Attack,
    field: &Field<'_>,
    window: Duration,
    receiver: &Receiver,
) -> Result<Seen> {
    tokio::select! {
        ended = attack.run(field) => {
            ended.context("the attack")?;
            anyhow::bail!("the attack ended")
        }
        seen = async {
            tokio::time::sleep(HEAD_START).await;
            beside(others, window, receiver).await
        } => seen,
    }
}

/// Has each of the others make one short text render after another until `window` is over; the
/// last ones are waited for.
async fn beside(others: &[Client], window: Duration, receiver: &Receiver) -> Result<Seen> {
    let until = Instant::now() + window;
    let (first, rest) = others.split_first().context("no workspace that behaves")?;
    let rest = futures::future::try_join_all(rest.iter().map(|client| renders(client, until)));
    let notified = notified_renders(first, until, receiver);
    let (notified, rest) = futures::future::try_join(notified, rest).await?;
    Ok(Seen {
        renders: rest.into_iter().flatten().chain(notified.0).collect(),
        webhook: notified.1,
    })
}

async fn renders(client: &Client, until: Instant) -> Result<Vec<Duration>> {
    let mut times = Vec::new();
    while Instant::now() < until {
        times.push(client.rendered(&plain("other"), RENDER_LIMIT).await?);
    }
    Ok(times)
}

/// As [`renders`], with a webhook for each; gives the longest time that one took to arrive too.
async fn notified_renders(
    client: &Client,
    until: Instant,
    receiver: &Receiver,
) -> Result<(Vec<Duration>, Duration)> {
    let mut composition = plain("notified");
    composition["webhook_url"] = json!(receiver.url);
    let (mut times, mut longest) = (Vec::new(), Duration::ZERO);
    while Instant::now() < until {
        let begun = Instant::now();
        let id = client.make("/v1/renders", &composition).await?;
        let render = client.ended(&id, RENDER_LIMIT).await?;
        ensure!(render["status"] == "completed", "{render}");
        times.push(begun.elapsed());
        let ended = Instant::now();
        while !receiver.has_received(&id, "render.completed") && ended.elapsed() < 2 * WEBHOOK_LIMIT
        {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        longest = longest.max(ended.elapsed());
    }
    Ok((times, longest))
}

async fn behave(client: Client) -> Result<()> {
    loop {
        client.rendered(&plain("eighth"), RENDER_LIMIT).await?;
    }
}

/// Ends whatever the workspace still has under way.
async fn clear(client: &Client) -> Result<()> {
    for status in ["queued", "processing"] {
        loop {
            let path = format!("/v1/renders?limit=100&status={status}");
            let list = client.call("GET", &path, None).await?.body;
            let ids: Vec<&str> = list["data"]
                .as_array()
                .context("no list")?
                .iter()
                .filter_map(|render| render["id"].as_str())
                .collect();
            if ids.is_empty() {
                break;
            }
            for id in ids {
                client
                    .call("DELETE", &format!("/v1/renders/{id}"), None)
                    .await?;
            }
        }
    }
    Ok(())
}
