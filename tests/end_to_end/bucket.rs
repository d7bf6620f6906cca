//! A node whose objects live in a bucket.

use anyhow::{Context as _, Result, ensure};
use chaos::client::Client;
use chaos::compositions::plain;
use chaos::s3::{Operation, S3Server, Trouble};
use serde_json::json;

use super::observe::{TIMEOUT, until_finished};
use crate::support::server::{node, shared_turn};
use crate::support::zip::Archive;

#[tokio::test]
async fn a_render_lives_in_a_bucket_and_outlives_its_server() -> Result<()> {
    let turn = shared_turn().await?;
    let directory = tempfile::tempdir()?;
    let server = S3Server::start(directory.path(), &["films"]).await?;
    let mut node = node().in_bucket(&server, "films").start().await?;
    let mut composition = plain("bucket");
    composition["output_filename"] = "greeting".into();
    let id = node.api()?.submit(&composition).await?;
    node.api()?.completed(&id, TIMEOUT).await?;
    node.kill().await?;
    node.start_again().await?;
    let target = turn.bench.file("bucket.mp4");
    node.api()?.download(&id, &target).await?;

    let objects = directory.path().join("films/framelane/jobs").join(&id);
    // While the store is away, clients are asked to come again.
    server.begin_outage(Operation::Put, Trouble::Status(500));
    let refused = node.api()?.post(&composition).await?;
    ensure!(refused.status == 503, "{}", refused.body);
    ensure!(refused.error_code() == "not_ready", "{}", refused.body);
    ensure!(!refused.header("retry-after").is_empty(), "no Retry-After");
    ensure!(server.end_outage() > 0, "nothing was put");
    let later = node.api()?.submit(&composition).await?;
    node.api()?.completed(&later, TIMEOUT).await?;

    let joined = std::fs::read_dir(objects.join("join"))?;
    let joined: Vec<_> = joined
        .map(|entry| entry.map(|entry| entry.path()))
        .collect();
    ensure!(joined.len() == 2, "an output and a thumbnail: {joined:?}");
    let render = node.api()?.render(&id).await?;
    let thumbnail = render["output"]["thumbnail_url"]
        .as_str()
        .unwrap_or_default();
    let served = [std::fs::read(&target)?, node.api()?.bytes(thumbnail).await?];
    for path in joined {
        ensure!(served.contains(&std::fs::read(path?)?));
    }
    let purge = format!("/v1/renders/{id}/purge");
    ensure!(node.api()?.request("POST", &purge, &[], None).await?.status == 200);
    ensure!(node.api()?.bytes(thumbnail).await.is_err());
    ensure!(server.unfinished()?.is_empty());
    Ok(())
}

#[tokio::test]
async fn the_url_of_a_batch_in_a_bucket_outlives_its_server() -> Result<()> {
    let turn = shared_turn().await?;
    let server = S3Server::start(&turn.bench.file("s3"), &["videos"]).await?;
    let mut node = node().in_bucket(&server, "videos").start().await?;
    let client = Client::open(node.api()?);
    let template = json!({
        "variables": {"name": {"type": "text"}}, "output_filename": "{{name}}", "width": 160, "height": 90,
        "elements": [{"type": "text", "text": "{{name}}", "font_size": 20, "duration": 0.2}],
    });
    let batch = json!({"render_request": template, "rows": [{"name": "Zoé"}, {"name": "Иван"}]});
    let path = format!("/v1/batches/{}", client.make("/v1/batches", &batch).await?);
    until_finished(client.api(), &path).await?;
    let link = client
        .call("GET", &format!("{path}/download?redirect=false"), None)
        .await?;
    let url = link.body["url"].as_str().context(link.body.clone())?;
    let (_, file) = url.split_once("/files/").context("not the edge's URL")?;
    node.kill().await?;
    node.start_again().await?;

    let url = format!("{}/files/{file}", node.api()?.edge());
    let http = reqwest::Client::builder()
        .no_proxy()
        .timeout(TIMEOUT)
        .build()?;
    let response = http.get(url).send().await?.error_for_status()?;
    let archive = Archive::from_bytes(&response.bytes().await?)?;
    assert_eq!(archive.names(), ["Zoé.mp4", "Иван.mp4"]);
    Ok(())
}

#[tokio::test]
async fn a_bucket_that_refuses_access_is_reported_before_anything_is_served() -> Result<()> {
    let _turn = shared_turn().await?;
    let directory = tempfile::tempdir()?;
    let mut server = S3Server::start(directory.path(), &["films"]).await?;
    server.secret_key = "another".to_owned();
    let refused = node().in_bucket(&server, "films").start().await;
    let error = format!("{:#}", refused.err().context("it started")?);
    ensure!(error.contains("s3://films/framelane"), "{error}");
    ensure!(error.contains("rejected the credentials"), "{error}");
    Ok(())
}
