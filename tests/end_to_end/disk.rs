//! A data directory on a disk that fills up: by uploads, by what is on no record, and from outside.

use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use chaos::api::Api;
use chaos::client::{Client, Keys, Sent};
use chaos::compositions::plain;
use chaos::small_disk::{Mounted, SmallDisk};
use cluster::disk_space::DiskSpace;
use serde_json::{Value, json};

use super::observe::TIMEOUT;
use crate::support::binary::binary;
use crate::support::server::{cli, shared_turn};
use crate::support::skip;

/// Sends uploads of 2 MiB until one is refused, and gives how many arrived and the refusal.
async fn upload_until_refused(api: &Api) -> Result<(usize, String)> {
    let http = reqwest::Client::builder().no_proxy().build()?;
    for count in 0..200 {
        let body = json!({"content_type": "video/mp4", "filename": "a.mp4"}).to_string();
        let created = api.request("POST", "/v1/uploads", &[], Some(body)).await?;
        if created.status != 201 {
            return Ok((count, created.error_code().to_owned()));
        }
        let url = created.body["upload_url"].as_str().context("no link")?;
        let sent = http
            .put(url)
            .header("content-type", "video/mp4")
            .body(vec![7; 2 << 20])
            .send()
            .await?;
        if !sent.status().is_success() {
            let refusal: Value = serde_json::from_slice(&sent.bytes().await?)?;
            let code = refusal["error"]["code"].as_str();
            return Ok((count, code.unwrap_or_default().to_owned()));
        }
    }
    bail!("400 MiB of uploads fit on the disk")
}

#[tokio::test]
async fn a_disk_that_fills_up_ends_nothing_and_work_goes_on_once_there_is_space() -> Result<()> {
    let turn = shared_turn().await?;
    let disk = match SmallDisk::mount(&turn.bench.file("disk"), "64m")? {
        Mounted::Disk(disk) => disk,
        Mounted::Forbidden(reason) => {
            skip::report(&format!("this system forbids user namespaces: {reason}"));
            return Ok(());
        }
    };
    let server = disk
        .server(binary(), &turn.bench.file("serve.sh"))?
        .slots(1);
    let mut node = server.start().await?;
    let api = node.api()?;

    // What an operator will want to end and to delete.
    let client = Client::open(api.clone());
    let source = client.pending_source().await?;
    let waiting = api.submit(&picture(&source)).await?;

    let (arrived, refusal) = upload_until_refused(&api).await?;
    ensure!(refusal == "storage_full", "uploads end with {refusal}");
    ensure!(arrived >= 4, "only {arrived} uploads arrived");
    let id = api.submit(&plain("beside uploads")).await?;
    api.completed(&id, TIMEOUT).await?;

    let fill = disk.fill()?;
    until_refused(&api).await?;
    let cancelled = api.cancel(&id).await?;
    ensure!(
        cancelled.status == 409,
        "a cancel is judged: {}",
        cancelled.status
    );
    ensure!(api.get("/healthz").await?.status == 200, "it does not live");

    node.kill().await?;
    node.start_again().await.context("on the full disk")?;
    let api = node.api()?;
    until_refused(&api).await?;
    api.render(&id)
        .await
        .context("what was done is not known")?;
    let cancelled = api.cancel(&waiting).await?;
    ensure!(cancelled.status == 200, "{}", cancelled.body);
    let upload = source.rsplit('/').next().context("no id in a source_url")?;
    let path = format!("/v1/uploads/{upload}");
    let deleted = api.request("DELETE", &path, &[], None).await?;
    ensure!(deleted.status < 300, "{}: {}", deleted.status, deleted.body);

    std::fs::remove_file(fill)?;
    let begun = Instant::now();
    let id = loop {
        let answer = api.post(&plain("again")).await?;
        if answer.status == 202 {
            break answer.id()?;
        }
        ensure!(answer.error_code() == "storage_full", "{}", answer.body);
        ensure!(begun.elapsed() < TIMEOUT, "it stays full");
        tokio::time::sleep(Duration::from_millis(100)).await;
    };
    api.completed(&id, TIMEOUT).await?;
    Ok(())
}

fn picture(source: &str) -> Value {
    json!({
        "width": 64, "height": 64, "duration": 0.2,
        "elements": [{"type": "image", "id": "picture", "source_url": source, "duration": 0.2}],
    })
}

/// Submits until the answer is that there is no room, which a moment decides.
async fn until_refused(api: &Api) -> Result<()> {
    let begun = Instant::now();
    loop {
        let answer = api.post(&plain("too much")).await?;
        if answer.status == 503 && answer.error_code() == "storage_full" {
            ensure!(!answer.header("retry-after").is_empty(), "no Retry-After");
            return Ok(());
        }
        ensure!(answer.status == 202, "{}", answer.body);
        ensure!(begun.elapsed() < TIMEOUT, "a full disk takes everything");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

#[tokio::test]
async fn on_a_short_disk_only_who_keeps_much_of_it_is_refused() -> Result<()> {
    let turn = shared_turn().await?;
    let disk = match SmallDisk::mount(&turn.bench.file("disk"), "64m")? {
        Mounted::Disk(disk) => disk,
        Mounted::Forbidden(reason) => {
            skip::report(&format!("this system forbids user namespaces: {reason}"));
            return Ok(());
        }
    };
    let server = disk
        .server(binary(), &turn.bench.file("serve.sh"))?
        .slots(1);
    let node = server.start().await?;
    let keys = Keys::new(&node.api()?).await?;
    let (keeping, other) = (keys.client("keeping").await?, keys.client("other").await?);
    other.rendered(&plain("first"), TIMEOUT).await?;
    let sent = keeping.upload("video/mp4", vec![7; 4 << 20]).await?;
    ensure!(matches!(sent, Sent::Arrived(_)), "{sent:?}");

    // Nearly all that is on record is of one workspace, and what is on none fills the disk.
    let space = DiskSpace::of(&disk.path())?;
    let unrecorded = disk.path().join("unrecorded");
    let size = space.available.saturating_sub(space.total / 5);
    std::fs::write(&unrecorded, vec![7; usize::try_from(size)?])?;
    // The server looks at the disk from time to time.
    let begun = Instant::now();
    while let Sent::Arrived(_) = keeping.upload("video/mp4", vec![7; 1]).await? {
        ensure!(begun.elapsed() < TIMEOUT, "the disk is not short");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    keeping.rendered(&plain("not its own"), TIMEOUT).await?;

    std::fs::remove_file(unrecorded)?;
    let begun = Instant::now();
    while !matches!(
        keeping.upload("video/mp4", vec![7; 1]).await?,
        Sent::Arrived(_)
    ) {
        ensure!(begun.elapsed() < TIMEOUT, "the disk stays short");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    // Down to the mark itself: a render is judged by what is free, not by what it will take.
    for size in [2 << 20, 64 << 10, 1] {
        while let Sent::Arrived(_) = keeping.upload("video/mp4", vec![7; size]).await? {}
    }
    let its_own = plain("its own");
    let refused = keeping.call("POST", "/v1/renders", Some(&its_own)).await?;
    ensure!(refused.error_code() == "storage_full", "{}", refused.body);
    other.rendered(&plain("beside uploads"), TIMEOUT).await?;
    Ok(())
}

#[tokio::test]
async fn a_standard_error_that_takes_nothing_ends_nothing() -> Result<()> {
    let turn = shared_turn().await?;
    let full = std::fs::OpenOptions::new().write(true).open("/dev/full")?;
    let mut command = tokio::process::Command::from(cli());
    command
        .args(["serve", "--listen", "127.0.0.1:0", "--data-dir"])
        .arg(turn.bench.file("data"))
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(full)
        .kill_on_drop(true);
    let mut child = command.spawn()?;
    let stdout = child.stdout.take().context("no stdout")?;
    let mut lines = tokio::io::AsyncBufReadExt::lines(tokio::io::BufReader::new(stdout));
    let line = tokio::time::timeout(TIMEOUT, lines.next_line()).await??;
    let line: Value = serde_json::from_str(&line.context("it ended before it listened")?)?;
    let edge = line["edge"].as_str().context("no address")?;
    let api = Api::new(edge, edge)?;
    let id = api.submit(&plain("unheard")).await?;
    api.completed(&id, TIMEOUT).await?;
    ensure!(child.try_wait()?.is_none(), "the server ended");

    // Neither can a command that has something to complain of.
    let full = || std::fs::OpenOptions::new().write(true).open("/dev/full");
    let ended = tokio::process::Command::new(binary())
        .args(["validate", "/nowhere.json"])
        .stdin(Stdio::null())
        .stdout(full()?)
        .stderr(full()?)
        .status()
        .await?;
    ensure!(ended.code() == Some(1), "it ended with {ended}");
    Ok(())
}
