//! Nodes read only the sources and spans of their own tasks, and fall back to whole sources.

use std::fs;

use anyhow::{Result, ensure};
use chaos::client::Client;
use chaos::s3::S3Server;
use futures::future::try_join_all;
use serde_json::{Value, json};

use super::ranges::long;
use super::{TIMEOUT, files, media, outcome, render, roles, tasks, upload};
use crate::support::server::{node, shared_turn};

fn canvas(elements: &Value) -> Value {
    json!({"width": 160, "height": 90, "frame_rate": 10, "elements": elements})
}

#[tokio::test]
async fn six_nodes_read_at_most_twice_the_sources() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let (server, renderer) = roles(node().in_bucket(&s3, "media")).await?;
    let server = server.segment_frames(0).start().await?;
    let _nodes = try_join_all((0..6).map(|_| renderer.start())).await?;
    let client = Client::open(server.api()?);

    let clip = |name: &str, time: u32| json!({"type": "video", "source_url": origin.url(name), "time": time, "muted": true});
    let mut clips = Vec::new();
    let mut clips_size = 0;
    for seed in 0..30 {
        let name = format!("{seed}.mp4");
        clips_size += media(&turn.bench.file(&name), seed, "-an").await?.len() as u64;
        clips.push(clip(&name, 4 * seed));
    }
    let long_size = long(&turn.bench, "long.mp4", 1, ["-b:v 900k", ""]).await?;
    for (elements, size) in [(clips, clips_size), (vec![clip("long.mp4", 0)], long_size)] {
        let before = s3.bytes_read("/sources/");
        let id = client
            .make("/v1/renders", &canvas(&json!(elements)))
            .await?;
        ensure!(outcome(&client, &id).await?.0.file.is_ok());
        let copies = (s3.bytes_read("/sources/") - before) as f64 / size as f64;
        println!(
            "{} sources: {copies:.2} of their {size} bytes were read",
            elements.len()
        );
        ensure!(copies > 0.0 && copies <= 2.0);
    }
    Ok(())
}

#[tokio::test]
async fn partial_sources_give_the_same_file_as_whole_ones() -> Result<()> {
    let turn = shared_turn().await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let server = node()
        .in_bucket(&s3, "media")
        .segment_frames(10)
        .start()
        .await?;
    let client = Client::open(server.api()?);
    let keep =
        json!([{"start": 5, "end": 6}, {"start": 7.5, "end": 8}, {"start": 230, "end": 231}]);
    for (encoding, is_partial) in [
        ("-x264-params open-gop=1", true),
        ("-intra-refresh 1", false),
    ] {
        let size = long(&turn.bench, "a.mp4", 1, [encoding, ""]).await?;
        let url = upload(&client, &fs::read(turn.bench.file("a.mp4"))?).await?;
        let mut composition = canvas(&json!([
            {"type": "scene", "id": "a", "duration": 3, "elements": [{"type": "video", "source_url": url, "in_point": 101.3, "speed": 2}]},
            {"type": "video", "id": "b", "source_url": url, "time": 3, "in_point": 50.2, "out_point": 51, "loop": true, "duration": 2},
            {"type": "video", "source_url": url, "time": 5, "keep": keep},
        ]));
        composition["transitions"] =
            json!([{"type": "cross_dissolve", "duration": 1, "from_id": "a", "to_id": "b"}]);
        let (expected, _) = render(&client, &composition).await?;

        fs::remove_dir_all(server.data_dir().join("cache"))?;
        let before = s3.bytes_read("/sources/");
        let id = client.make("/v1/renders", &composition).await?;
        assert_eq!(outcome(&client, &id).await?.0, expected, "{encoding}");
        let read = s3.bytes_read("/sources/") - before;
        assert_eq!(
            read < size / 2,
            is_partial,
            "{read} of {size} bytes: {:?}",
            tasks(&client, &id, "segment").await?
        );
    }
    Ok(())
}

#[tokio::test]
async fn ranges_are_verified_and_an_older_source_is_read_whole() -> Result<()> {
    let turn = shared_turn().await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let server = node().in_bucket(&s3, "media").start().await?;
    let client = Client::open(server.api()?);
    let bucket = turn.bench.file("s3/media/framelane");
    for (seed, is_damaged) in [(1, false), (2, true)] {
        let size = long(&turn.bench, "a.mp4", seed, ["", ""]).await?;
        let mut bytes = fs::read(turn.bench.file("a.mp4"))?;
        let url = upload(&client, &bytes).await?;
        fs::remove_dir_all(server.data_dir().join("cache"))?;
        if is_damaged {
            let middle = bytes.len() / 2;
            bytes[middle] ^= 1;
            files(&bucket.join("sources"))
                .iter()
                .try_for_each(|file| fs::write(file, &bytes))?;
        } else {
            fs::remove_dir_all(bucket.join("blocks-v1"))?;
        }
        let before = s3.bytes_read("/sources/");
        let clip = json!([{"type": "video", "source_url": url, "in_point": 115, "duration": 12}]);
        let id = client.make("/v1/renders", &canvas(&clip)).await?;
        let render = client.ended(&id, TIMEOUT).await?;
        assert_eq!(
            render["error"]["code"].as_str(),
            is_damaged.then_some("storage_unavailable"),
            "{render}"
        );
        ensure!(s3.bytes_read("/sources/") - before >= size);
    }
    Ok(())
}
