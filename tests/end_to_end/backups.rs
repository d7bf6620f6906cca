//! Restores after the object store has changed, and the stored data of a release.
//!
//! `tests/fixtures/level11.tar.gz` has a data directory and its version 1 backup, written by 51c97d9b: the projects
//! `edited` and `deleted` with two versions each, their upload, a purged render, and an unfinished batch of three rows.
//! `backup2.bin` is the version 2 backup of that directory.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use chaos::api::list;
use chaos::claim::Bench;
use chaos::client::Client;
use chaos::node::Node;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::process::Command;

use super::mistakes::age_markers;
use super::observe::{until_finished, wait_until};
use crate::support::server::{node, shared_turn};

async fn unpack(bench: &Bench) -> Result<TempDir> {
    let home = tempfile::tempdir()?;
    let archive = bench.repository_file("tests/fixtures/level11.tar.gz")?;
    ensure!(
        Command::new("tar")
            .arg("-xf")
            .arg(archive)
            .current_dir(&home)
            .status()
            .await?
            .success()
    );
    Ok(home)
}

async fn start(home: TempDir) -> Result<Node> {
    node()
        .slots(1)
        .with("RETENTION__JOBS", &"50years")
        .start_in(home)
        .await
}

/// Runs `framelane cluster …` on the data directory in `home`, and returns its messages.
async fn cluster(bench: &Bench, home: &std::path::Path, arguments: &str) -> Result<String> {
    let output = Command::new(bench.binary())
        .args(format!("cluster {arguments} --data-dir data").split(' '))
        .current_dir(home)
        .output()
        .await?;
    ensure!(output.status.success(), "{output:?}");
    Ok(String::from_utf8(output.stderr)?)
}

/// Replaces the server's Raft log by the backup. The object store stays as it is.
async fn restore(bench: &Bench, server: &mut Node) -> Result<String> {
    server.kill().await?;
    age_markers(&server.data_dir().join("objects"))?;
    let messages = cluster(
        bench,
        &server.data_dir().join(".."),
        "restore backup --replace",
    )
    .await?;
    server.start_again().await?;
    Ok(messages)
}

async fn call(server: &Node, method: &str, path: &str, body: Option<&Value>) -> Result<Value> {
    let response = Client::open(server.api()?).call(method, path, body).await?;
    ensure!(response.status < 300, "{method} {path}: {}", response.body);
    Ok(response.body)
}

/// The paths of a list's items, newest first.
async fn paths(server: &Node, kind: &str) -> Result<Vec<String>> {
    let page = call(server, "GET", &format!("/v1/{kind}"), None).await?;
    let path = |item: &Value| {
        Ok(format!(
            "/v1/{kind}/{}",
            item["id"].as_str().context("no ID")?
        ))
    };
    list(&page["data"]).iter().map(path).collect()
}

async fn assert_whole(server: &Node) -> Result<()> {
    let projects = paths(server, "projects").await?;
    assert_eq!(projects.len(), 2);
    for project in projects {
        for (query, size) in [("", 14), ("&version=1", 12)] {
            let version = call(server, "GET", &format!("{project}?view=full{query}"), None).await?;
            assert_eq!(version["render_request"]["elements"][0]["font_size"], size);
        }
    }
    let path = &paths(server, "batches").await?[0];
    let batch = until_finished(&server.api()?, path).await?;
    assert_eq!(batch["rows"]["completed"], 3, "{batch}");
    assert_eq!(batch["metadata"]["order"], "7");
    let rows = call(server, "GET", &format!("{path}/rows"), None).await?;
    assert_eq!(
        rows["data"][2]["render"]["output"]["filename"],
        "for-Cy.mp4"
    );
    Ok(())
}

/// Edits one project until the backup's versions have expired, deletes the other, and removes the batch's objects.
async fn change_the_store(server: &Node) -> Result<()> {
    let projects = paths(server, "projects").await?;
    call(server, "DELETE", &projects[0], None).await?;
    for size in 20..40 {
        let edit =
            json!({"ops": [{"op": "set_fields", "id": "title", "fields": {"font_size": size}}]});
        call(server, "POST", &format!("{}/ops", projects[1]), Some(&edit)).await?;
    }
    Ok(fs::remove_dir_all(
        server.data_dir().join("objects/batches"),
    )?)
}

#[tokio::test]
async fn the_data_directory_and_the_backup_of_a_release_open_whole() -> Result<()> {
    let turn = shared_turn().await?;
    let mut server = start(unpack(&turn.bench).await?).await?;
    assert_whole(&server).await?;
    wait_until("the name of the purged render is gone", async || {
        let renders = call(&server, "GET", "/v1/renders", None).await?;
        Ok(list(&renders["data"]).len() == 4 && !renders.to_string().contains("Purged"))
    })
    .await?;
    let messages = restore(&turn.bench, &mut server).await?;
    assert!(!messages.contains("missing"), "{messages}");
    assert_whole(&server).await
}

#[tokio::test]
async fn a_backup_restores_projects_and_batches_that_left_the_store() -> Result<()> {
    let turn = shared_turn().await?;
    let home = unpack(&turn.bench).await?;
    fs::remove_file(home.path().join("backup"))?;
    cluster(&turn.bench, home.path(), "backup backup").await?;
    let mut server = start(home).await?;
    assert_whole(&server).await?;
    change_the_store(&server).await?;
    let messages = restore(&turn.bench, &mut server).await?;
    assert!(!messages.contains("missing"), "{messages}");
    assert_whole(&server).await
}

#[tokio::test]
async fn a_version_2_backup_opens_whole() -> Result<()> {
    let turn = shared_turn().await?;
    let home = unpack(&turn.bench).await?;
    for lost in ["raft", "objects/projects", "objects/batches"] {
        fs::remove_dir_all(home.path().join("data").join(lost))?;
    }
    let backup = turn.bench.repository_file("tests/fixtures/backup2.bin")?;
    fs::copy(backup, home.path().join("backup"))?;
    cluster(&turn.bench, home.path(), "restore backup").await?;
    assert_whole(&start(home).await?).await
}

#[tokio::test]
async fn an_older_backup_takes_the_newest_stored_version_and_lists_its_losses() -> Result<()> {
    let turn = shared_turn().await?;
    let mut server = start(unpack(&turn.bench).await?).await?;
    change_the_store(&server).await?;
    fs::remove_dir_all(server.data_dir().join("objects/sources"))?;
    let messages = restore(&turn.bench, &mut server).await?;
    for loss in [
        "restored at version 22",
        "it is not restored",
        "rows are missing",
        "logo.png",
    ] {
        assert!(messages.contains(loss), "{messages}");
    }
    let projects = paths(&server, "projects").await?;
    assert_eq!(projects.len(), 1);
    let edit =
        json!({"if_version": 22, "ops": [{"op": "set_request_fields", "fields": {"duration": 1}}]});
    call(
        &server,
        "POST",
        &format!("{}/ops", projects[0]),
        Some(&edit),
    )
    .await?;
    let project = call(&server, "GET", &format!("{}?view=full", projects[0]), None).await?;
    assert_eq!(project["render_request"]["elements"][0]["font_size"], 39);
    assert_eq!(paths(&server, "batches").await?.len(), 1);
    Ok(())
}
