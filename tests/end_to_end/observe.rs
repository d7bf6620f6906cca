//! Reads metrics and waits for conditions.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use chaos::api::{Api, list};
use chaos::node::Node;
use serde_json::Value;

/// The timeout against hangs. It is below a speech provider's default of 5 minutes, which would end a hung call.
pub(super) const TIMEOUT: Duration = Duration::from_secs(240);

/// `bound` if `FRAMELANE_TIME_BOUNDS` is set, as in `make acceptance`, and otherwise [`TIMEOUT`].
pub(super) fn time_limit(bound: Duration) -> Duration {
    if std::env::var_os("FRAMELANE_TIME_BOUNDS").is_some() {
        bound
    } else {
        TIMEOUT
    }
}

/// The task or batch at `path`, once it has finished.
pub(super) async fn until_finished(api: &Api, path: &str) -> Result<Value> {
    let start = Instant::now();
    loop {
        let response = api.get(&format!("{path}?wait=25")).await?;
        let body = response.body;
        ensure!(response.status == 200, "{path}: {body}");
        if !body["finished_at"].is_null() {
            return Ok(body);
        }
        ensure!(start.elapsed() < TIMEOUT, "{path} has not finished: {body}");
    }
}

/// The value of a series, without its `framelane_` prefix; 0 before its first sample.
pub(super) async fn metric(node: &Node, series: &str) -> Result<u64> {
    let body = node.api()?.get("/metrics").await?.body;
    let prefix = format!("framelane_{series} ");
    let value = body
        .as_str()
        .context("no metrics")?
        .lines()
        .find_map(|line| line.strip_prefix(&prefix));
    Ok(value.unwrap_or("0").parse()?)
}

pub(super) async fn wait_until(what: &str, holds: impl AsyncFn() -> Result<bool>) -> Result<()> {
    let polling = async {
        while !holds().await? {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Ok(())
    };
    tokio::time::timeout(TIMEOUT, polling)
        .await
        .with_context(|| format!("waiting until {what}"))?
}

/// Waits until a new cluster has raised its level. Until then it rejects writes, and `/readyz` names that check.
pub(super) async fn until_raised(node: &Node) -> Result<()> {
    let api = node.api()?;
    wait_until("the level is raised", async || {
        let ready = api.get("/readyz").await?;
        let failed = list(&ready.body["error"]["details"]);
        Ok(failed.iter().all(|check| check["path"] != "level"))
    })
    .await
}
