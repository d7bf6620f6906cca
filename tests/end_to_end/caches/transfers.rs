//! Transfers to and from S3 are concurrent and overlap.

use std::fs;

use anyhow::{Result, ensure};
use chaos::client::Client;
use chaos::measure::{boxes, run};
use chaos::origin::Trouble;
use chaos::s3::S3Server;
use serde_json::json;

use super::ranges::long;
use super::{ffmpeg, files, render, wait_until};
use crate::support::server::{node, shared_turn};

fn requests(s3: &S3Server, method: &str, part: &str) -> usize {
    s3.requests()
        .iter()
        .filter(|request| request.starts_with(method) && request.contains(part))
        .count()
}

#[tokio::test]
async fn the_join_reads_concurrently_and_puts_the_index_before_the_samples() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    let noise = "-f lavfi -i color=gray:640x360:10:4,noise=alls=100:allf=t -f lavfi -i sine=d=4 -preset ultrafast -crf 10";
    ffmpeg(noise, &turn.bench.file("noise.mp4")).await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let server = node()
        .in_bucket(&s3, "media")
        .segment_frames(2)
        .start()
        .await?;
    let pause = s3.pause_reads("/segment-0");
    let composition = json!({"width": 640, "height": 360, "frame_rate": 10, "encoding": {"crf": 1},
        "elements": [{"type": "video", "source_url": origin.url("noise.mp4")}]});
    let id = server.api()?.submit(&composition).await?;
    wait_until("16 reads are in flight", async || {
        Ok(requests(&s3, "GET", "/segment-0") == 16)
    })
    .await?;
    drop(pause);
    let made = turn.bench.collected(&server.api()?, &id).await?;
    assert_eq!(
        boxes::outermost(&made.file).await?,
        ["ftyp", "moov", "free", "mdat"]
    );
    run(
        "ffmpeg",
        [
            "-xerror",
            "-i",
            &made.file.to_string_lossy(),
            "-f",
            "null",
            "-",
        ],
    )
    .await?;
    Ok(())
}

#[tokio::test]
async fn a_large_download_is_uploaded_while_it_arrives_and_stored_once() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    long(&turn.bench, "a.mp4", 1, ["-b:v 900k", ""]).await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let server = node().in_bucket(&s3, "media").start().await?;
    let client = Client::open(server.api()?);
    let clip = |name| json!({"width": 160, "height": 90, "elements": [{"type": "video", "source_url": origin.url(name), "duration": 1}]});

    // This download never completes.
    let mut padded = fs::read(turn.bench.file("a.mp4"))?;
    padded.resize(40 << 20, 0);
    fs::write(turn.bench.file("cut.mp4"), padded)?;
    origin.trouble("cut.mp4", Trouble::Truncated);
    let id = client.make("/v1/renders", &clip("cut.mp4")).await?;
    wait_until("the upload starts", async || {
        Ok(requests(&s3, "PUT", "/sources/") > 0)
    })
    .await?;
    client
        .call("DELETE", &format!("/v1/renders/{id}"), None)
        .await?;

    fs::copy(turn.bench.file("a.mp4"), turn.bench.file("b.mp4"))?;
    assert_eq!(
        render(&client, &clip("a.mp4")).await?,
        render(&client, &clip("b.mp4")).await?
    );
    let stored = files(&turn.bench.file("s3/media/framelane/sources"));
    ensure!(
        stored.len() == 1 && fs::read(&stored[0])? == fs::read(turn.bench.file("a.mp4"))?,
        "{stored:?}"
    );
    // A purge finds it by these markers.
    let marker = format!("/source-v1-{}", stored[0].file_name().unwrap().display());
    assert_eq!(requests(&s3, "PUT", &marker), 2);
    Ok(())
}
