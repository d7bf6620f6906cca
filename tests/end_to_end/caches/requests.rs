//! The requests that a render sends to its bucket, which bills each.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use chaos::client::Client;
use chaos::s3::{S3Server, Trouble};

use super::{CACHE_BYTES, SEGMENT, TIMEOUT, files, media, titled, upload, wait_until};
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn eight_segments_take_one_read_of_the_plan_and_two_listings() -> Result<()> {
    let turn = shared_turn().await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let options = node()
        .in_bucket(&s3, "media")
        .segment_cache(CACHE_BYTES)
        .segment_frames(SEGMENT);
    let mut server = options.start().await?;
    let client = Client::open(server.api()?);
    let video = media(&turn.bench.file("a.mp4"), 1, "").await?;
    let composition = titled(&upload(&client, &video).await?, "Title");
    let id = client.make("/v1/renders", &composition).await?;
    server.api()?.completed(&id, TIMEOUT).await?;

    // A server cleans up when it starts.
    server.kill().await?;
    let expiring = options.with("RETENTION__ATTEMPT_FILES", &"1ms");
    server.reconfigure(expiring.with("RETENTION__JOBS", &"1ms"));
    server.start_again().await?;
    let directory = turn.bench.file("s3/media/framelane/jobs").join(&id);
    wait_until("the render expires", async || {
        Ok(files(&directory).is_empty())
    })
    .await?;

    // The URL of a bulk delete names no key, so those are not counted.
    let mut requests = s3.requests();
    requests.retain(|request| request.contains(&id) || request.contains("/segments/"));
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for request in &requests {
        let method = if request.contains("list-type") {
            "LIST"
        } else {
            request.split(' ').next().unwrap_or_default()
        };
        *counts.entry(method).or_default() += 1;
    }
    println!("store requests for eight segments: {counts:?}");
    assert_eq!(counts["LIST"], 2, "{requests:#?}");
    ensure!(counts["GET"] + counts["HEAD"] <= 40, "{requests:#?}");
    for (method, part, expected) in [
        ("PUT", "/segment-", 8),
        ("HEAD", "/segment-", 0),
        ("GET", ".plan", 1),
    ] {
        let matching = requests
            .iter()
            .filter(|request| request.starts_with(method) && request.contains(part));
        assert_eq!(matching.count(), expected, "{method} {part}: {requests:#?}");
    }
    Ok(())
}

#[tokio::test]
async fn a_bucket_without_bulk_delete_gets_single_deletes() -> Result<()> {
    let turn = shared_turn().await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let options = node()
        .in_bucket(&s3, "media")
        .variable("AWS_DISABLE_BULK_DELETE", "true");
    // The startup check passes although the server reports missing keys.
    s3.trouble("DELETE", Trouble::Code(404, "NoSuchKey"), 2);
    let server = options.start().await?;
    let client = Client::open(server.api()?);
    let id = client
        .make("/v1/renders", &chaos::compositions::plain("Purged"))
        .await?;
    server.api()?.completed(&id, TIMEOUT).await?;
    let outputs = turn
        .bench
        .file(&format!("s3/media/framelane/jobs/{id}/join"));
    ensure!(!files(&outputs).is_empty());
    client
        .call("POST", &format!("/v1/renders/{id}/purge"), None)
        .await?;
    ensure!(files(&outputs).is_empty());
    ensure!(
        !s3.requests()
            .iter()
            .any(|request| request.contains("?delete"))
    );
    Ok(())
}
