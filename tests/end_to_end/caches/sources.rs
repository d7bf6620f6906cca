//! How many source bytes render nodes read from S3.

use anyhow::{Result, ensure};
use chaos::api::list;
use chaos::client::{Client, Keys};
use chaos::compositions::plain;
use chaos::node::Node;
use chaos::s3::S3Server;
use serde_json::json;

use super::{
    CACHE_BYTES, SEGMENT, cached_bytes, media, metric, preview, render, roles, titled, upload,
    wait_until,
};
use crate::support::server::{node, shared_turn};

fn source_bytes_read(s3: &S3Server) -> u64 {
    s3.bytes_read("/sources/") + s3.bytes_read("/uploads/")
}

/// Waits until the disk, the metric and the admin API agree on `bytes`.
async fn expect_cache_bytes(admin: &Client, node: &Node, bytes: u64) -> Result<()> {
    let id = node.printed("node")?;
    wait_until(&format!("cache_bytes is {bytes}"), async || {
        let nodes = admin.call("GET", "/admin/v1/nodes", None).await?.body;
        let is_listed = list(&nodes["data"])
            .iter()
            .any(|node| node["id"] == *id && node["cache_bytes"] == bytes);
        let gauge = metric(node, r#"cache_bytes{cache="source"}"#).await?;
        Ok(is_listed && gauge == bytes && cached_bytes(node) == bytes)
    })
    .await
}

#[tokio::test]
async fn each_node_reads_an_upload_once_even_across_a_restart() -> Result<()> {
    let turn = shared_turn().await?;
    let clip = media(&turn.bench.file("clip.mp4"), 1, "").await?;
    let size = clip.len() as u64;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let (server, renderer) =
        roles(node().in_bucket(&s3, "media").segment_cache(CACHE_BYTES)).await?;
    let (server, mut first, mut second) =
        tokio::try_join!(server.start(), renderer.start(), renderer.start())?;
    let keys = Keys::new(&server.api()?).await?;
    let (client, busy) = (keys.client("editor").await?, keys.client("busy").await?);

    let url = upload(&client, &clip).await?;
    assert_eq!(source_bytes_read(&s3), size, "ingest");
    let load = async {
        for number in 0..u32::MAX {
            render(&busy, &plain(&number.to_string())).await?;
        }
        anyhow::Ok(())
    };
    let editing = async {
        let [one, two] = ["One", "Two"].map(|title| titled(&url, title));
        tokio::try_join!(render(&client, &one), render(&client, &two))?;
        for step in 0..10 {
            preview(&client, &one, f64::from(step) * 0.4).await?;
        }
        Ok(())
    };
    tokio::select! { result = load => result, result = editing => result }?;
    let read = source_bytes_read(&s3);
    let copies = read as f64 / size as f64 / 2.0;
    println!("read {read} bytes of a {size}-byte upload: {copies:.2} copies per node");
    ensure!(copies <= 1.1);

    for node in [&mut first, &mut second] {
        expect_cache_bytes(keys.admin(), node, size).await?;
        node.kill().await?;
        node.start_again().await?;
        expect_cache_bytes(keys.admin(), node, size).await?;
    }
    render(&client, &titled(&url, "Three")).await?;
    assert_eq!(source_bytes_read(&s3), read, "after a restart");
    Ok(())
}

#[tokio::test]
async fn an_oversized_source_renders_and_previews_read_only_what_they_show() -> Result<()> {
    let turn = shared_turn().await?;
    let small = media(&turn.bench.file("small.mp4"), 1, "-crf 40").await?;
    let large = media(&turn.bench.file("large.mp4"), 2, "-crf 10").await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let options = node()
        .in_bucket(&s3, "media")
        .slots(1)
        .segment_frames(SEGMENT);
    let server = options
        .with("CACHE__NODE_MAX_BYTES", &format!("{} B", large.len() - 1))
        .start()
        .await?;
    let (client, origin) = (Client::open(server.api()?), turn.bench.origin().await?);
    let composition = json!({"width": 160, "height": 90, "frame_rate": 10, "elements": [
        {"type": "video", "source_url": upload(&client, &small).await?},
        {"type": "video", "source_url": upload(&client, &large).await?, "time": 4, "duration": 1},
        {"type": "audio", "source_url": origin.url("small.mp4"), "volume": 30},
    ]});
    let only_small_is_cached = async || Ok(cached_bytes(&server) == small.len() as u64);
    wait_until("the large source is evicted", only_small_is_cached).await?;

    let before = source_bytes_read(&s3);
    preview(&client, &composition, 1.0).await?;
    assert_eq!(source_bytes_read(&s3), before);
    preview(&client, &composition, 4.5).await?;
    assert_eq!(source_bytes_read(&s3), before + large.len() as u64);
    assert_eq!(origin.requests("small.mp4"), 0);

    render(&client, &composition).await?;
    wait_until("the large source is evicted again", only_small_is_cached).await
}
