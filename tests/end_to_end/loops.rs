//! Every background loop continues past an item that always fails.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use chaos::api::list;
use chaos::client::Client;
use chaos::compositions::plain;
use chaos::node::Node;
use chaos::receiver::Receiver;
use chaos::s3::{Operation, S3Server};
use serde_json::json;

use super::observe::{metric, until_finished, wait_until};
use crate::support::server::{node, shared_turn};

/// The items of each loop. The first one fails.
const ITEMS: usize = 3;

struct Case {
    /// The metric's label.
    name: &'static str,
    /// What the log says about the first item.
    logged: String,
    items: Vec<Item>,
}

enum Item {
    /// A directory that is to be emptied.
    Files(PathBuf),
    /// The ID of a batch.
    Batch(String),
    /// A receiver, which is to accept an event.
    Delivery { receiver: Receiver, status: u16 },
}

impl Item {
    async fn is_complete(&self, server: &Node) -> Result<bool> {
        Ok(match self {
            Self::Files(directory) => directory.read_dir()?.next().is_none(),
            Self::Batch(id) => {
                let batch = server.api()?.get(&format!("/v1/batches/{id}")).await?;
                batch.body["status"] == "completed"
            }
            Self::Delivery { receiver, status } => *status == 200 && !receiver.got().is_empty(),
        })
    }
}

async fn batch(client: &Client, rows: usize) -> Result<String> {
    let template = json!({
        "variables": {"name": {"type": "text"}}, "width": 160, "height": 90,
        "elements": [{"type": "text", "text": "{{name}}", "font_size": 20, "duration": 0.2}],
    });
    let rows = Vec::from_iter((0..rows).map(|row| json!({"name": format!("Row {row}")})));
    client
        .make(
            "/v1/batches",
            &json!({"render_request": template, "rows": rows}),
        )
        .await
}

/// The renders of a batch, once it has finished.
async fn renders(client: &Client, batch: &str) -> Result<Vec<String>> {
    until_finished(client.api(), &format!("/v1/batches/{batch}")).await?;
    let page = client
        .api()
        .get(&format!("/v1/renders?batch_id={batch}"))
        .await?;
    let ids = list(&page.body["data"])
        .iter()
        .filter_map(|render| render["id"].as_str());
    let mut ids = Vec::from_iter(ids.map(str::to_owned));
    ensure!(ids.len() == ITEMS, "{}", page.body);
    ids.sort();
    Ok(ids)
}

/// The case in which the files of each render's `task` are to be deleted.
fn files_of(
    name: &'static str,
    s3: &S3Server,
    bucket: &Path,
    renders: &[String],
    task: &str,
) -> Case {
    s3.deny(Operation::Delete, &format!("{}/{task}/", renders[0]));
    let directories = renders
        .iter()
        .map(|id| bucket.join("jobs").join(id).join(task));
    Case {
        name,
        logged: renders[0].clone(),
        items: directories.map(Item::Files).collect(),
    }
}

/// The cache's size is 0, so all entries are due.
fn eviction(s3: &S3Server, bucket: &Path) -> Result<Case> {
    let logged = "segments/w0/entry".to_owned();
    s3.deny(Operation::Delete, &logged);
    let mut items = Vec::new();
    for number in 0..ITEMS {
        let directory = bucket.join(format!("segments/w{number}"));
        std::fs::create_dir_all(&directory)?;
        std::fs::write(directory.join("entry.bin"), "x")?;
        items.push(Item::Files(directory));
    }
    Ok(Case {
        name: "eviction",
        logged,
        items,
    })
}

async fn batch_feed(s3: &S3Server, client: &Client) -> Result<Case> {
    let mut ids = Vec::new();
    for _ in 0..ITEMS {
        ids.push(batch(client, 1).await?);
    }
    s3.deny(Operation::Get, &format!("{}/input.json", ids[0]));
    Ok(Case {
        name: "batch_feed",
        logged: ids[0].clone(),
        items: ids.into_iter().map(Item::Batch).collect(),
    })
}

async fn deliveries(server: &Node) -> Result<Case> {
    let mut items = Vec::new();
    for status in [500, 200, 200] {
        let receiver = Receiver::start().await?;
        receiver.answer(&[status; 100]);
        let mut composition = plain("Webhook");
        composition["webhook_url"] = json!(receiver.url);
        server.api()?.submit(&composition).await?;
        items.push(Item::Delivery { receiver, status });
    }
    Ok(Case {
        name: "deliveries",
        logged: "the receiver returned HTTP 500".to_owned(),
        items,
    })
}

#[tokio::test]
async fn an_item_that_always_fails_is_reported_and_the_others_complete() -> Result<()> {
    let turn = shared_turn().await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let bucket = turn.bench.file("s3/media/framelane");
    let filter = "info,actors::webhook_queue=debug,framelane::edge::batches=debug";
    let options = node().in_bucket(&s3, "media").with("LOG__FILTER", &filter);
    let mut server = options.start().await?;
    let client = Client::open(server.api()?);
    let expiring = renders(&client, &batch(&client, ITEMS).await?).await?;
    let purged_batch = batch(&client, ITEMS).await?;
    let purged = renders(&client, &purged_batch).await?;
    // No further row is admitted before the restart.
    s3.deny(Operation::Put, "composition.json");
    let mut cases = vec![
        files_of("retention", &s3, &bucket, &expiring, "join"),
        files_of("deletions", &s3, &bucket, &purged, "prepare"),
        eviction(&s3, &bucket)?,
        batch_feed(&s3, &client).await?,
    ];
    let purge = format!("/v1/batches/{purged_batch}/purge");
    ensure!(client.call("POST", &purge, None).await?.status == 200);

    // Every loop has a round when the server starts.
    server.kill().await?;
    s3.allow("composition.json");
    server.reconfigure(options.with("RETENTION__ARTIFACTS", &"1ms"));
    server.start_again().await?;
    cases.push(deliveries(&server).await?);

    for Case {
        name,
        logged,
        items,
    } in &cases
    {
        let (stuck, others) = items.split_first().context("no items")?;
        for item in others {
            let what = format!("{name} completes the other items");
            wait_until(&what, async || item.is_complete(&server).await).await?;
        }
        let series = format!("loop_failures_total{{loop=\"{name}\"}}");
        wait_until(&series, async || Ok(metric(&server, &series).await? > 0)).await?;
        let names_it = |line: &str| line.contains("failed") && line.contains(logged.as_str());
        let what = format!("{name} logs {logged}");
        wait_until(&what, async || Ok(server.log().lines().any(names_it))).await?;
        ensure!(!stuck.is_complete(&server).await?, "{name}");
    }
    for kind in ["outputs", "purges"] {
        let series = format!("deletion_overdue_seconds{{kind=\"{kind}\"}}");
        wait_until(&series, async || Ok(metric(&server, &series).await? > 0)).await?;
    }
    Ok(())
}
