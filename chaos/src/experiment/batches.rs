//! A batch that is far larger than the queue, through a failover.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::{Value, json};

use super::busy_cluster::BusyCluster;
use super::kind::{Effect, UNTIL_ACCEPTED};
use crate::client::Client;
use crate::compositions::plain;
use crate::timestamp::unix_millis;

const ROWS: u64 = 500;
const LIMIT: Duration = Duration::from_secs(1200);
const PAUSE: Duration = Duration::from_millis(200);

/// Posts under an idempotency key, and retries while there is no leader. Returns the ID.
async fn create(client: &Client, path: &str, key: &str, body: &Value) -> Result<String> {
    let (begun, headers) = (Instant::now(), [("idempotency-key", key)]);
    loop {
        let response = client
            .send_with(&headers, "POST", path, Some(body.to_string()))
            .await?;
        if response.status < 300 {
            return response.id();
        }
        ensure!(
            response.status == 503 && begun.elapsed() < LIMIT,
            "{path}: {}",
            response.body
        );
        tokio::time::sleep(PAUSE).await;
    }
}

async fn until_completed(client: &Client, id: &str, rows: u64) -> Result<()> {
    let begun = Instant::now();
    loop {
        let batch = client
            .call("GET", &format!("/v1/batches/{id}"), None)
            .await?
            .body;
        if batch["rows"]["completed"].as_u64() >= Some(rows) {
            return Ok(());
        }
        ensure!(
            batch["finished_at"].is_null() && begun.elapsed() < LIMIT,
            "{batch}"
        );
        tokio::time::sleep(PAUSE).await;
    }
}

/// Kills the leader at any row, replays the request at the other edge, and submits a single render.
pub(super) async fn failover(busy: &mut BusyCluster, random: &mut StdRng) -> Result<Effect> {
    let [one, other] = [0, 1].map(|edge| busy.stranger.at(busy.load.edges()[edge].clone()));
    let mut template = plain("{{n}}");
    template["variables"] = json!({"n": {"type": "number"}});
    let rows: Vec<_> = (0..ROWS).map(|n| json!({"n": n})).collect();
    let (key, body) = (
        format!("{:x}", random.random::<u64>()),
        json!({"render_request": template, "rows": rows}),
    );
    let id = create(&one, "/v1/batches", &key, &body).await?;
    let lost_at = random.random_range(2..ROWS / 2);
    until_completed(&one, &id, lost_at).await?;
    let lost = busy.leader().await?;
    busy.coordinators[lost].kill().await?;
    let killed = Instant::now();
    let replayed = create(&other, "/v1/batches", &key, &body).await?;
    ensure!(replayed == id, "the replay created {replayed} beside {id}");
    let accepted = killed.elapsed();
    busy.coordinators[lost].start_again().await?;

    until_completed(&one, &id, lost_at + 100).await?;
    let single = create(&other, "/v1/renders", &key, &plain("single")).await?;
    let single = other.ended(&single, LIMIT).await?;
    until_completed(&one, &id, ROWS).await?;
    let mut renders = one.list("/v1/renders").await?;
    renders.retain(|render| render["batch"]["id"] == id);
    let rows: BTreeSet<_> = renders
        .iter()
        .filter_map(|render| render["batch"]["row"].as_u64())
        .collect();
    ensure!(
        renders.len() as u64 == ROWS && rows.into_iter().eq(1..=ROWS),
        "{ROWS} rows gave {} renders",
        renders.len()
    );
    let time = |render: &Value, field: &str| {
        render[field]
            .as_str()
            .and_then(unix_millis)
            .context("no timestamp")
    };
    let (queued, started) = (time(&single, "created_at")?, time(&single, "started_at")?);
    for render in &renders {
        let start = time(render, "started_at")?;
        ensure!(
            start <= queued || start >= started,
            "a row overtook the single render: {render} {single}"
        );
    }
    Ok(Effect::Done([(UNTIL_ACCEPTED, accepted)].into()))
}
