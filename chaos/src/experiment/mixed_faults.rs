//! Four concurrent faults: an origin limits its rate, a batch has broken links, a node lacks an encoder, and a render
//! exceeds its pod's memory. Only that render may fail, and only the rows with those links may still wait. Meanwhile, a
//! workspace delivers to one key.

mod one_key;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use self::one_key::OneKey;
use super::busy_cluster::BusyCluster;
use super::kind::{Effect, Measured};
use crate::client::Client;
use crate::node::Node;
use crate::origin::{Origin, RateLimit, Trouble};
use crate::plugins;

const UNTIL_FAILED: &str = "until the render that kills its node had failed";
const UNTIL_COMPLETED: &str = "until the renders of the limited origin had completed";
const UNTIL_PASSED: &str = "until the good rows behind broken links had completed";
const UNTIL_DELIVERED: &str = "until the deliveries to one key had ended";

/// The memory of a node with all its workers. A worker's own limit is higher.
const POD_BYTES: u64 = 1200 << 20;
const PHOTOS: u32 = 60;
const GOOD_ROWS: usize = 20;
const BROKEN: &str = "broken.png";
/// The losses after which a render fails.
const LOSSES: usize = 5;
const LIMIT: Duration = Duration::from_secs(900);

pub(super) async fn run(busy: &mut BusyCluster, random: &mut StdRng) -> Result<Effect> {
    let place = busy.place().join("mixed-faults");
    let plugin = if random.random() { "x264" } else { "vpx" };
    let lacking = plugins::without(busy.render_nodes[0].options().clone(), plugin, &place).await?;
    busy.render_nodes.push(lacking.start().await?);

    std::fs::write(
        place.join("photo.png"),
        include_bytes!("../../../tests/media/framelane.png"),
    )?;
    let origin = Origin::start(&place).await?;
    let has_retry_after = random.random();
    origin.limit(Some(RateLimit {
        requests: random.random_range(10..=20),
        window: Duration::from_secs(random.random_range(15..=30)),
        status: if has_retry_after { 429 } else { 503 },
        has_retry_after,
    }));
    let killer_delay = Duration::from_millis(random.random_range(0..20_000));
    let row_origin = Origin::start(&place).await?;
    for origin in [&origin, &row_origin] {
        origin.trouble(BROKEN, Trouble::Status(502));
    }
    let mut broken = vec![origin.url(BROKEN)];
    let links = 0..random.random_range(1..=16);
    broken.extend(links.map(|link| row_origin.url(&format!("{BROKEN}?{link}"))));

    let one_key = OneKey::new(busy, StdRng::seed_from_u64(random.random())).await?;
    let bucket = busy.facilities.bucket.as_ref().context("no bucket")?;
    let client = &busy.stranger;
    let is_over = AtomicBool::new(false);
    let is_killing = AtomicBool::new(true);
    let pods = try_join_all(
        busy.render_nodes
            .iter_mut()
            .map(|node| supervise(node, &is_over)),
    );
    let renders = async {
        let ended = tokio::try_join!(
            render_photos(client, &origin),
            kill_nodes(client, killer_delay, &is_killing),
            pass_broken_rows(client, &row_origin, &broken),
            Box::pin(one_key.run(bucket, &is_killing))
        );
        is_over.store(true, Ordering::Relaxed);
        anyhow::Ok(ended)
    };
    let (kills, ended) = tokio::try_join!(pods, renders)?;
    let (completed, failed, passed, delivered) = ended?;
    let kills: usize = kills.into_iter().sum();
    // Its two segments can take two nodes at first.
    ensure!(
        (LOSSES..=LOSSES + 1).contains(&kills),
        "{kills} pods were killed"
    );
    if origin.refused() == 0 {
        return Ok(Effect::NotRun("the origin refused nothing".to_owned()));
    }
    Ok(Effect::Done(Measured::from([
        (UNTIL_COMPLETED, completed),
        (UNTIL_FAILED, failed),
        (UNTIL_PASSED, passed),
        (UNTIL_DELIVERED, delivered),
    ])))
}

/// Kills the node with its workers whenever they exceed [`POD_BYTES`], and starts it again, as a kubelet does. Returns
/// how often.
async fn supervise(node: &mut Node, is_over: &AtomicBool) -> Result<usize> {
    let mut kills = 0;
    while !is_over.load(Ordering::Relaxed) {
        let workers = node.workers()?;
        let bytes: u64 = workers.iter().map(|worker| worker.private_memory()).sum();
        if bytes + node.process()?.private_memory() > POD_BYTES {
            // The node first, so that it reports no worker's death.
            node.kill().await?;
            for worker in workers {
                worker.kill()?;
            }
            kills += 1;
            node.start_again().await?;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(kills)
}

async fn render_photos(client: &Client, origin: &Origin) -> Result<Duration> {
    let start = Instant::now();
    let mut renders = Vec::new();
    for number in 0..PHOTOS {
        let url = origin.url(&format!("photo.png?{number}"));
        let format = if number % 2 == 0 { "mp4" } else { "webm" };
        let composition = json!({
            "width": 160, "height": 90, "output_format": format,
            "elements": [{"type": "image", "source_url": url, "duration": 0.4}],
        });
        renders.push(client.make("/v1/renders", &composition).await?);
    }
    for id in renders {
        let render = client.ended(&id, LIMIT).await?;
        ensure!(render["status"] == "completed", "{render}");
    }
    Ok(start.elapsed())
}

/// Renders a batch whose first rows have the `broken` links. The others must complete while all of those still wait.
async fn pass_broken_rows(client: &Client, origin: &Origin, broken: &[String]) -> Result<Duration> {
    let start = Instant::now();
    let good = (0..GOOD_ROWS).map(|row| origin.url(&format!("photo.png?{row}")));
    let urls = broken.iter().cloned().chain(good);
    let batch = json!({
        "render_request": {
            "variables": {"photo": {"type": "url"}}, "width": 160, "height": 90, "priority": 0,
            "elements": [{"type": "image", "source_url": "{{photo}}", "duration": 0.4}],
        },
        "rows": Vec::from_iter(urls.map(|url| json!({"photo": url}))),
    });
    let path = format!("/v1/batches/{}", client.make("/v1/batches", &batch).await?);
    loop {
        let batch = client.call("GET", &path, None).await?.body;
        let failed = batch["rows"]["failed"].as_u64().unwrap_or(0);
        ensure!(failed == 0 && start.elapsed() < LIMIT, "{batch}");
        if batch["rows"]["completed"] == GOOD_ROWS {
            ensure!(batch["finished_at"].is_null(), "{batch}");
            break;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    ensure!(origin.requests(BROKEN) > 0, "no broken link was requested");
    // The batch stays, so that its retries disturb the rest of the run.
    Ok(start.elapsed())
}

async fn kill_nodes(client: &Client, delay: Duration, is_killing: &AtomicBool) -> Result<Duration> {
    tokio::time::sleep(delay).await;
    let start = Instant::now();
    let id = client.make("/v1/renders", &too_large()).await?;
    let render = client.ended(&id, LIMIT).await?;
    let message = render["error"]["message"].as_str().unwrap_or_default();
    ensure!(message.contains("more memory than the node"), "{render}");
    is_killing.store(false, Ordering::Relaxed);
    Ok(start.elapsed())
}

/// x264 buffers some GB of these 8K frames.
fn too_large() -> Value {
    let motion = json!([{"time": 0, "value": 0}, {"time": 1, "value": 4000}]);
    json!({
        "width": 7680, "height": 4320, "duration": 1, "frame_rate": 25,
        "elements": [{"type": "text", "text": "large", "duration": 1, "keyframes": {"x": motion}}],
    })
}
