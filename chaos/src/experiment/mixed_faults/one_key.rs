//! Deliveries to one key fail, overtake each other and are retried. The object must be that of the latest accepted render
//! that was delivered.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::{Value, json};

use super::LIMIT;
use crate::client::{Client, Keys};
use crate::digest;
use crate::experiment::busy_cluster::BusyCluster;
use crate::experiment::surroundings::BUCKET;
use crate::s3::{Operation, S3Server, Trouble};

const KEY: &str = "latest.mp4";
const CORRECTIONS: usize = 4;
const TROUBLES: [Trouble; 3] = [
    Trouble::Code(403, "AccessDenied"),
    Trouble::HangsUp,
    Trouble::LosesAnswer,
];

/// A workspace that delivers to one key.
pub(super) struct OneKey {
    client: Client,
    admin: Client,
    file: PathBuf,
    random: StdRng,
    /// The renders in the order in which their requests were accepted.
    renders: Vec<String>,
}

impl OneKey {
    pub(super) async fn new(busy: &BusyCluster, random: StdRng) -> Result<Self> {
        // One edge, so that every read follows the previous write.
        let keys = Keys::with(busy.stranger.api(), busy.load.admin().key().to_owned());
        Ok(Self {
            client: keys.client("publisher").await?,
            admin: keys.admin().clone(),
            file: busy.place().join(format!("s3/{BUCKET}/publisher/{KEY}")),
            random,
            renders: Vec::new(),
        })
    }

    /// Runs one round, and more for as long as nodes are being killed.
    pub(super) async fn run(
        mut self,
        bucket: &S3Server,
        is_killing: &AtomicBool,
    ) -> Result<Duration> {
        let start = Instant::now();
        while self.renders.is_empty() || is_killing.load(Ordering::Relaxed) {
            self.round(bucket).await?;
        }
        Ok(start.elapsed())
    }

    /// A render and a batch fail to deliver, corrections race each other, and then the first two are retried.
    async fn round(&mut self, bucket: &S3Server) -> Result<()> {
        bucket.deny(Operation::Put, KEY);
        let render = self.submit(0.4).await?;
        let batch = self.submit_batch().await?;
        self.settle().await?;

        bucket.allow(KEY);
        for _ in 0..CORRECTIONS {
            let trouble = TROUBLES[self.random.random_range(0..TROUBLES.len())];
            bucket.trouble("PUT", trouble, self.random.random_range(0..2));
            let seconds = self.random.random_range(1..40);
            self.submit(f64::from(seconds)).await?;
        }
        self.settle().await?;

        let retry = format!("/admin/v1/jobs/{render}/retry");
        let retried = self.admin.call("POST", &retry, None).await?;
        ensure!(retried.id()? == render, "{}", retried.body);
        let retry = format!("/v1/batches/{batch}/retry");
        self.client.make(&retry, &json!({})).await?;
        let renders = self.settle().await?;
        for retried in renders.iter().rev().skip(CORRECTIONS).take(2) {
            ensure!(
                retried["output"]["destination"]["superseded_by"].is_string(),
                "a retry was not superseded: {retried}"
            );
        }
        Ok(())
    }

    fn composition(&self, seconds: f64) -> Value {
        let text = format!("take {}", self.renders.len());
        json!({
            "width": 160, "height": 90, "duration": seconds,
            "elements": [{"type": "text", "text": text, "font_size": 20, "duration": seconds}],
            "destination": {"s3": {"bucket": BUCKET, "key": KEY}},
        })
    }

    async fn submit(&mut self, seconds: f64) -> Result<String> {
        let composition = self.composition(seconds);
        let id = self.client.make("/v1/renders", &composition).await?;
        self.renders.push(id.clone());
        Ok(id)
    }

    /// Renders a batch of one row, and returns its ID.
    async fn submit_batch(&mut self) -> Result<String> {
        let mut template = self.composition(0.4);
        template["variables"] = json!({"caption": {"type": "text"}});
        let caption = template["elements"][0]["text"].take();
        template["elements"][0]["text"] = json!("{{caption}}");
        let body = json!({"render_request": template, "rows": [{"caption": caption}]});
        let batch = self.client.complete("/v1/batches", &body, LIMIT).await?;
        let id = batch.id()?;
        let path = format!("/v1/renders?batch_id={id}");
        let rows = self.client.call("GET", &path, None).await?.body;
        let row = rows["data"][0]["id"].as_str();
        let row = row.with_context(|| format!("{id} has no render: {rows}"))?;
        self.renders.push(row.to_owned());
        Ok(id)
    }

    /// Waits until no delivery is pending, checks the bucket, and returns all renders.
    async fn settle(&self) -> Result<Vec<Value>> {
        let start = Instant::now();
        let mut renders = Vec::new();
        while let Some(id) = self.renders.get(renders.len()) {
            let render = self.client.ended(id, LIMIT).await?;
            let is_well = render["status"] == "completed" && start.elapsed() < LIMIT;
            ensure!(is_well, "{render}");
            if render["output"]["destination"]["status"] == "pending" {
                tokio::time::sleep(Duration::from_millis(200)).await;
            } else {
                renders.push(render);
            }
        }
        let object = self.file.try_exists()?.then(|| digest::of_file(&self.file));
        holds_latest(&renders, object.transpose()?.as_deref())?;
        Ok(renders)
    }
}

/// Checks the digest of the `object` against `renders`, which are in the order of their acceptance.
fn holds_latest(renders: &[Value], object: Option<&str>) -> Result<()> {
    let is_written = |render: &&Value| {
        let destination = &render["output"]["destination"];
        destination["status"] == "delivered" && destination["superseded_by"].is_null()
    };
    for (index, render) in renders.iter().enumerate() {
        let by = &render["output"]["destination"]["superseded_by"];
        let mut later = renders[index + 1..].iter().filter(is_written);
        ensure!(
            by.is_null() || later.any(|later| later["id"] == *by),
            "{} is superseded by {by}, which is no later render that was written",
            render["id"]
        );
    }
    let latest = renders.iter().rfind(is_written);
    let expected = latest.and_then(|render| render["output"]["sha256"].as_str());
    ensure!(
        object == expected,
        "the bucket has {object:?} instead of the output of {latest:?}"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_object_and_a_wrong_successor_are_found() {
        let render = |id: &str, status: &str, by: Option<&str>| {
            let destination = json!({"status": status, "superseded_by": by});
            json!({"id": id, "output": {"sha256": id, "destination": destination}})
        };
        for (by, object, holds) in [
            (None, Some("c"), true),
            (Some("c"), Some("c"), true),
            (None, Some("b"), false),
            (None, Some("d"), false),
            (None, None, false),
            (Some("a"), Some("c"), false),
            (Some("d"), Some("c"), false),
        ] {
            let renders = [
                render("a", "delivered", None),
                render("b", "delivered", by),
                render("c", "delivered", None),
                render("d", "failed", None),
            ];
            let result = holds_latest(&renders, object);
            assert_eq!(result.is_ok(), holds, "{by:?}, {object:?}");
        }
    }
}
