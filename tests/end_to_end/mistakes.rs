//! An operator's mistakes: wrong restores, a deleted marker, differing settings and a wrong removal.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result, bail, ensure};
use chaos::api::list;
use chaos::client::{Client, Keys, Sent};
use chaos::cluster::{Cluster, leader, raft};
use chaos::node::{Node, NodeOptions, free_port};
use chaos::s3::{Operation, S3Server, Trouble};
use futures::future::try_join_all;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::caches::files;
use super::observe::{TIMEOUT, metric, until_finished, until_raised, wait_until};
use crate::support::server::{Turn, cli, node, shared_turn};

/// Dates a directory store's markers back, so that a restore does not have to watch it.
pub(super) fn age_markers(store: &Path) -> Result<()> {
    for marker in files(&store.join("markers")) {
        let file = fs::File::options().write(true).open(marker)?;
        file.set_modified(SystemTime::now() - Duration::from_secs(3600))?;
    }
    Ok(())
}

pub(super) async fn send(
    client: &Client,
    method: &str,
    path: &str,
    body: Option<Value>,
) -> Result<Value> {
    let response = client.call(method, path, body.as_ref()).await?;
    ensure!(response.status < 300, "{method} {path}: {}", response.body);
    Ok(response.body)
}

async fn status(client: &Client, server: &Node, path: &str) -> Result<u16> {
    Ok(client
        .at(server.api()?)
        .call("GET", path, None)
        .await?
        .status)
}

/// Uploads an image, and returns the ready upload.
pub(super) async fn upload(client: &Client, note: &str) -> Result<Value> {
    let image = format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" width="8" height="8"><desc>{note}</desc><rect width="8" height="8"/></svg>"#
    );
    let Sent::Arrived(upload) = client.upload("image/svg+xml", image.into_bytes()).await? else {
        bail!("the upload was rejected");
    };
    let id = upload["id"].as_str().context("no ID")?;
    client.ready(&format!("/v1/uploads/{id}"), TIMEOUT).await?;
    Ok(upload)
}

pub(super) fn showing(upload: &Value) -> Value {
    json!({"width": 32, "height": 32, "frame_rate": 2, "elements": [
        {"type": "image", "source_url": upload["source_url"], "duration": 1},
    ]})
}

pub(super) async fn render(client: &Client, upload: &Value) -> Result<String> {
    let id = client.make("/v1/renders", &showing(upload)).await?;
    let render = client.ended(&id, TIMEOUT).await?;
    ensure!(render["status"] == "completed", "{render}");
    Ok(id)
}

async fn back_up(turn: &Turn, server: &Node, name: &str) -> Result<String> {
    let directory = turn.bench.file(name).display().to_string();
    let file = server
        .call(&["cluster", "backup", &directory, "--keep", "2"])
        .await?;
    Ok(file.trim().to_owned())
}

/// Restores into a new directory.
async fn restore(options: &NodeOptions, arguments: &[&str]) -> Result<TempDir> {
    let home = tempfile::tempdir()?;
    let data_dir = home.path().join("data").display().to_string();
    let command = [&["cluster", "restore", "--data-dir", &data_dir], arguments].concat();
    options.call(&command).await?;
    Ok(home)
}

pub(super) fn assert_fails<T>(result: Result<T>, part: &str) {
    let Err(error) = result else {
        panic!("expected an error with {part:?}");
    };
    assert!(format!("{error:#}").contains(part), "{error:#}");
}

async fn key_id(admin: &Client, workspace: &str) -> Result<String> {
    let keys = send(admin, "GET", "/admin/v1/keys", None).await?;
    let key = list(&keys["data"])
        .iter()
        .find(|key| key["workspace"] == workspace);
    Ok(key
        .and_then(|key| key["id"].as_str())
        .context("no key")?
        .to_owned())
}

/// The directory of a store, and the options of a single server with it.
async fn in_directory(turn: &Turn) -> Result<(PathBuf, NodeOptions)> {
    let store = turn.bench.file("objects");
    let options = node()
        .slots(1)
        .with("STORAGE__URL", &format!("file://{}", store.display()))
        .with("CLUSTER__SECRET", &"between us")
        .with(
            "CLUSTER__LISTEN",
            &format!("127.0.0.1:{}", free_port().await?),
        );
    Ok((store, options))
}

#[tokio::test]
async fn a_forced_restore_of_an_old_backup_ends_the_running_cluster_and_loses_no_file() -> Result<()>
{
    let turn = shared_turn().await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let common = node().slots(1).in_bucket(&s3, "media");
    let options = Cluster::new(1, &common).await?.servers().remove(0);
    let mut production = options.start().await?;
    let keys = Keys::new(&production.api()?).await?;
    let (client, revoked) = (keys.client("a").await?, keys.client("b").await?);
    let monday = back_up(&turn, &production, "monday").await?;
    let uploaded = upload(&client, "Tuesday").await?;
    let rendered = render(&client, &uploaded).await?;
    let tuesday = back_up(&turn, &production, "tuesday").await?;
    wait_until("the backup's time is published", async || {
        let time = metric(&production, "last_backup_timestamp_seconds").await;
        Ok(time.is_ok_and(|time| time > 0))
    })
    .await?;

    // A revocation does not need the store, and reaches it later.
    let path = format!("/admin/v1/keys/{}", key_id(keys.admin(), "b").await?);
    s3.begin_outage(Operation::Put, Trouble::Code(500, "InternalError"));
    send(keys.admin(), "DELETE", &path, None).await?;
    s3.end_outage();
    let acts = turn.bench.file("s3/media/framelane/acts-v1");
    wait_until("the act is stored", async || {
        let mut stored = files(&acts).into_iter();
        Ok(stored.any(|act| act.to_string_lossy().contains(".revoke.")))
    })
    .await?;

    assert_fails(restore(&common, &[&monday]).await, "is still running");
    let home = restore(&common, &[&monday, "--force"]).await?;
    production.ended(TIMEOUT).await?;
    ensure!(
        production.log().contains("was taken over by cluster"),
        "{}",
        production.log()
    );
    assert_fails(production.start_again().await, "was taken over by cluster");

    // The first cleanup is over long before this render.
    let mut wrong = common.start_in(home).await?;
    let client = client.at(wrong.api()?);
    render(&client, &upload(&client, "Wednesday").await?).await?;
    wrong.kill().await?;

    let right = common
        .start_in(restore(&common, &[&tuesday]).await?)
        .await?;
    let client = client.at(right.api()?);
    render(&client, &uploaded).await?;
    let output = send(&client, "GET", &format!("/v1/renders/{rendered}"), None).await?;
    let url = output["output"]["url"].as_str().context("no output")?;
    ensure!(!right.api()?.bytes(url).await?.is_empty());
    assert_eq!(status(&revoked, &right, "/v1/renders").await?, 401);
    Ok(())
}

#[tokio::test]
async fn a_cluster_that_starts_on_a_store_without_its_marker_keeps_the_files() -> Result<()> {
    let turn = shared_turn().await?;
    let (store, options) = in_directory(&turn).await?;
    let mut lost = options.start().await?;
    let uploaded = upload(&Client::open(lost.api()?), "Monday").await?;
    let backup = back_up(&turn, &lost, "backups").await?;
    // A mistyped store displaces no backup, and a restore on it says what it cannot know.
    let typo = turn.bench.file("typo").display().to_string();
    fs::create_dir(&typo)?;
    let mistyped = options
        .clone()
        .with("STORAGE__URL", &format!("file://{typo}"));
    let directory = turn.bench.file("backups");
    let command = [
        "cluster",
        "backup",
        &directory.display().to_string(),
        "--keep",
        "1",
    ];
    // Two backups of one second have the same name.
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_fails(mistyped.call(&command).await, "deleted no earlier backup");
    assert_eq!(files(&directory).len(), 2);
    let check = mistyped
        .call(&["cluster", "restore", "--check", &backup])
        .await;
    assert_fails(check, "no trace of the backup's cluster");

    let markers = || {
        let markers = files(&store.join("markers")).into_iter();
        Vec::from_iter(markers.filter(|file| file.to_string_lossy().contains("markers/cluster-")))
    };
    // A running cluster takes a missing marker for no takeover.
    markers().iter().try_for_each(fs::remove_file)?;
    wait_until("the marker is back", async || Ok(!markers().is_empty())).await?;
    lost.kill().await?;

    assert_fails(options.start().await, "framelane cluster restore");
    markers().iter().try_for_each(fs::remove_file)?;
    age_markers(&store)?;
    let mut empty = options.start().await?;
    let client = Client::open(empty.api()?);
    render(&client, &upload(&client, "Tuesday").await?).await?;
    empty.kill().await?;

    age_markers(&store)?;
    let restored = options
        .start_in(restore(&options, &[&backup]).await?)
        .await?;
    render(&Client::open(restored.api()?), &uploaded)
        .await
        .map(drop)
}

#[tokio::test]
async fn a_restore_repeats_what_was_taken_away_and_its_check_writes_nothing() -> Result<()> {
    let turn = shared_turn().await?;
    let (store, options) = in_directory(&turn).await?;
    let mut server = options.start().await?;
    let keys = Keys::new(&server.api()?).await?;
    let admin = keys.admin();
    let names = ["kept", "offline", "suspended", "erased"];
    let clients = try_join_all(names.map(|name| keys.client(name))).await?;
    let [kept, offline, suspended, erased] = &clients[..] else {
        bail!("no clients");
    };
    let hook = json!({"url": "http://127.0.0.1:9/", "events": ["render.failed"]});
    let deleted_hook = kept.make("/v1/webhooks", &hook).await?;
    let rotated_hook = kept.make("/v1/webhooks", &hook).await?;
    let image = upload(kept, "logo").await?;
    let (purged, damaged) = (render(kept, &image).await?, render(kept, &image).await?);
    let pending = json!({"source_url": kept.pending_source().await?});
    let batch = json!({"render_request": showing(&pending), "rows": [{}]});
    let batch = format!("/v1/batches/{}", kept.make("/v1/batches", &batch).await?);
    let text = json!({"elements": [{"type": "text", "text": "Secret", "duration": 1}]});
    erased
        .make("/v1/projects", &json!({"render_request": text}))
        .await?;
    let backup = back_up(&turn, &server, "backups").await?;

    upload(kept, "after the backup").await?;
    send(
        kept,
        "DELETE",
        &format!("/v1/webhooks/{deleted_hook}"),
        None,
    )
    .await?;
    send(
        kept,
        "POST",
        &format!("/v1/webhooks/{rotated_hook}/rotate-secret"),
        None,
    )
    .await?;
    send(kept, "POST", &format!("/v1/renders/{purged}/purge"), None).await?;
    send(kept, "DELETE", &batch, None).await?;
    send(kept, "POST", &format!("{batch}/purge"), None).await?;
    for name in ["suspended", "erased"] {
        let change = json!({"status": "suspended"});
        send(
            admin,
            "PATCH",
            &format!("/admin/v1/workspaces/{name}"),
            Some(change),
        )
        .await?;
    }
    send(admin, "POST", "/admin/v1/workspaces/erased/erase", None).await?;
    let key = key_id(admin, "offline").await?;
    server.kill().await?;
    server.call(&["keys", "revoke", &key]).await?;
    // As the erasure would have.
    fs::remove_dir_all(store.join("projects"))?;
    fs::remove_dir_all(store.join("jobs").join(&damaged).join("join"))?;
    age_markers(&store)?;

    let listing = || {
        let times = files(&store).into_iter();
        Vec::from_iter(
            times.map(|file| (fs::metadata(&file).and_then(|it| it.modified()).ok(), file)),
        )
    };
    let before = listing();
    let unused = turn.bench.file("unused");
    let mut check = cli();
    check
        .args(["cluster", "restore", "--check", &backup, "--data-dir"])
        .arg(&unused);
    check.env(
        "FRAMELANE__STORAGE__URL",
        format!("file://{}", store.display()),
    );
    check.env("FRAMELANE__CLUSTER__SECRET", "a rotated secret");
    let checked = tokio::process::Command::from(check).output().await?;
    let report = String::from_utf8([checked.stdout, checked.stderr].concat())?;
    assert_eq!(checked.status.code(), Some(1), "{report}");
    for line in [
        "last change: ",
        "projects 1, batches 1, API keys 5, webhook endpoints 2",
        &format!("repeated: revoke {key}"),
        "missing files: 1",
        &format!("warning: {damaged} of workspace kept: its output is missing"),
        "uploads and imports 1, project versions",
        &format!("{rotated_hook} of workspace kept was rotated"),
        "cluster.previous_secrets",
    ] {
        assert!(report.contains(line), "{line:?} in {report}");
    }
    assert_eq!(listing(), before);
    assert!(!unused.try_exists()?);

    let restored = options
        .start_in(restore(&options, &[&backup]).await?)
        .await?;
    assert_eq!(files(&store.join("projects")), [] as [PathBuf; 0]);
    for (client, expected) in [(kept, 200), (offline, 401), (suspended, 403), (erased, 401)] {
        assert_eq!(status(client, &restored, "/v1/renders").await?, expected);
    }
    for (hook, expected) in [(deleted_hook, 404), (rotated_hook, 200)] {
        assert_eq!(
            status(kept, &restored, &format!("/v1/webhooks/{hook}")).await?,
            expected
        );
    }
    let kept = kept.at(restored.api()?);
    let purged = send(&kept, "GET", &format!("/v1/renders/{purged}"), None).await?;
    assert_eq!(purged["output"]["url"], Value::Null, "{purged}");
    assert_eq!(
        send(&kept, "GET", &batch, None).await?["status"],
        "cancelled"
    );
    Ok(())
}

#[tokio::test]
async fn a_rolled_back_server_rejects_what_was_revoked_from_its_first_request() -> Result<()> {
    let turn = shared_turn().await?;
    let (_, options) = in_directory(&turn).await?;
    let mut server = options.start().await?;
    let keys = Keys::new(&server.api()?).await?;
    let revoked = keys.client("revoked").await?;
    let erased = keys.client("erased").await?;
    let kept = keys.client("kept").await?;
    let uploaded = upload(&kept, "kept").await?;
    let key = key_id(keys.admin(), "revoked").await?;
    server.stop(TIMEOUT).await?;
    let raft = server.data_dir().join("raft");
    let copy = turn.bench.file("raft");
    let mut copying = std::process::Command::new("cp");
    ensure!(copying.arg("-a").args([&raft, &copy]).status()?.success());

    server.start_again().await?;
    let admin = keys.admin().at(server.api()?);
    send(&admin, "DELETE", &format!("/admin/v1/keys/{key}"), None).await?;
    let path = "/admin/v1/workspaces/erased";
    send(&admin, "PATCH", path, Some(json!({"status": "suspended"}))).await?;
    send(&admin, "POST", &format!("{path}/erase"), None).await?;
    server.stop(TIMEOUT).await?;
    fs::remove_dir_all(&raft)?;
    let mut moving = std::process::Command::new("mv");
    ensure!(moving.args([&copy, &raft]).status()?.success());
    age_markers(&turn.bench.file("objects"))?;

    server.start_again().await?;
    let upload = format!("/v1/uploads/{}", uploaded["id"].as_str().context("no ID")?);
    for (client, expected) in [(&revoked, 401), (&erased, 403), (&kept, 200)] {
        assert_eq!(status(client, &server, &upload).await?, expected);
    }
    let workspace = send(&admin.at(server.api()?), "GET", path, None).await?;
    assert_eq!(workspace["status"], "suspended");
    assert_eq!(workspace["keys"], 1);
    Ok(())
}

#[tokio::test]
async fn one_short_retention_deletes_nothing_and_a_healthy_member_cannot_be_removed() -> Result<()>
{
    let turn = shared_turn().await?;
    let store = format!("file://{}", turn.bench.file("objects").display());
    let common = node().slots(1).with("STORAGE__URL", &store);
    let options = Cluster::new(3, &common).await?.servers();
    let mut servers = try_join_all(options.iter().map(NodeOptions::start)).await?;
    until_raised(&servers[0]).await?;
    let client = Client::open(servers[0].api()?);
    let uploaded = upload(&client, "kept").await?;
    let path = format!("/v1/renders/{}", render(&client, &uploaded).await?);

    // A leader cleans up when it starts. After a restart of all three, the previous leader usually resumes.
    let mut short = leader(&servers, &client).await?;
    loop {
        for (index, server) in servers.iter_mut().enumerate() {
            server.kill().await?;
            let mut changed = options[index].clone();
            if index == short {
                changed = changed.with("LIMITS__ELEMENTS", &7);
                for setting in ["JOBS", "ARTIFACTS", "ASSETS"] {
                    changed = changed.with(&format!("RETENTION__{setting}"), &"1ms");
                }
            }
            server.reconfigure(changed);
        }
        try_join_all(servers.iter_mut().map(Node::start_again)).await?;
        let leading = leader(&servers, &client).await?;
        if std::mem::replace(&mut short, leading) == leading {
            break;
        }
    }
    let client = client.at(servers[short].api()?);
    render(&client, &uploaded).await?;
    for server in &servers {
        wait_until("the difference is reported", async || {
            let series = r#"setting_differs{setting="retention.assets"}"#;
            Ok(metric(server, series).await? == 1)
        })
        .await?;
        ensure!(
            server.log().contains("retention.assets"),
            "{}",
            server.log()
        );
        let render = until_finished(&server.api()?, &path).await?;
        let url = render["output"]["url"].as_str().context("no output")?;
        ensure!(!server.api()?.bytes(url).await?.is_empty());
    }
    let edge = client.api().edge().to_string();
    let shown = servers[short]
        .call(&["cluster", "status", "--server", &edge])
        .await?;
    for part in [
        "limits.elements differs: ",
        "retention.artifacts differs: ",
        "1ms on 127.0.0.1:",
    ] {
        assert!(shown.contains(part), "{shown}");
    }

    let [lost, healthy] = [1, 2].map(|offset| (short + offset) % 3);
    let member = |index: usize| {
        anyhow::Ok(format!(
            "/admin/v1/raft/members/{}",
            servers[index].printed("node")?
        ))
    };
    let (lost_member, healthy_member) = (member(lost)?, member(healthy)?);
    servers[lost].kill().await?;
    wait_until("the removal is rejected", async || {
        let response = client.call("DELETE", &healthy_member, None).await?;
        ensure!([409, 503].contains(&response.status), "{response:?}");
        Ok(response.body.to_string().contains("no majority"))
    })
    .await?;
    send(&client, "DELETE", &lost_member, None).await?;
    assert_eq!(list(&raft(&client).await?["voters"]).len(), 2);
    render(&client, &uploaded).await?;

    // The leader's removal succeeds, although the follower that was asked then has no leader.
    let leading = leader(&servers, &client).await?;
    let follower = if leading == short { healthy } else { short };
    let path = format!(
        "/admin/v1/raft/members/{}",
        servers[leading].printed("node")?
    );
    send(&client.at(servers[follower].api()?), "DELETE", &path, None)
        .await
        .map(drop)
}
