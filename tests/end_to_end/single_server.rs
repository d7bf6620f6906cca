//! What happens to one server over a year: drills, lost objects, a long pause and a rotated bucket key.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use chaos::client::Client;
use chaos::fake_clock::FakeClock;
use chaos::node::Node;
use chaos::s3::{Operation, S3Server};
use chaos::timestamp::unix_millis;
use serde_json::json;

use super::caches::files;
use super::mistakes::{age_markers, assert_fails, render, send, showing, upload};
use super::observe::{TIMEOUT, metric, wait_until};
use crate::support::server::{node, shared_turn};

async fn download(server: &Node, id: &str) -> Result<Vec<u8>> {
    let render = server.api()?.render(id).await?;
    let url = render["output"]["url"].as_str().context("no output")?;
    server.api()?.bytes(url).await
}

async fn restore(server: &Node, arguments: &[&str]) -> Result<String> {
    age_markers(&server.data_dir().join("objects"))?;
    server
        .call(&[&["cluster", "restore"], arguments].concat())
        .await
}

#[tokio::test]
async fn restores_in_place_bring_back_lost_projects_and_keep_the_default_store() -> Result<()> {
    let turn = shared_turn().await?;
    let mut server = node().slots(1).start().await?;
    let client = Client::open(server.api()?);
    let logo = upload(&client, "logo").await?;
    let project = client
        .make("/v1/projects", &json!({"render_request": showing(&logo)}))
        .await?;
    let id = render(&client, &logo).await?;
    let output = download(&server, &id).await?;
    server.kill().await?;

    let directory = turn.bench.file("backups").display().to_string();
    let command = ["cluster", "backup", &directory, "--keep", "1"];
    let written = server.call(&command).await?;
    let (_, cluster) = written.trim().rsplit_once('-').context("no cluster ID")?;
    let [oldest, whole] =
        [1, 2].map(|day| format!("{directory}/framelane-2020010{day}T000000Z-{cluster}"));
    fs::copy(written.trim(), &oldest)?;
    fs::rename(written.trim(), &whole)?;
    fs::remove_dir_all(server.data_dir().join("objects/projects"))?;
    assert_fails(
        server.call(&command).await,
        "which the object store has lost",
    );
    let mut left = files(directory.as_ref());
    left.sort();
    assert_eq!((left.len(), &*left[0]), (2, Path::new(&whole)));

    assert_fails(restore(&server, &[&whole]).await, "add --replace");
    let elsewhere = node().with("DATA_DIR", &turn.bench.file("typo").display());
    let command = ["cluster", "restore", &whole, "--replace"];
    assert_fails(elsewhere.call(&command).await, "add the server's --config");
    restore(&server, &[&whole, "--replace"]).await?;
    restore(&server, &[&left[1].display().to_string(), "--replace"]).await?;
    ensure!(server.data_dir().join("raft.replaced-2/log.redb").is_file());
    server.start_again().await?;
    assert_fails(
        restore(&server, &[&whole, "--replace", "--force"]).await,
        "in use",
    );
    assert_eq!(download(&server, &id).await?, output);
    let path = format!("/v1/projects/{project}?view=full");
    let project = send(&client.at(server.api()?), "GET", &path, None).await?;
    assert_eq!(project["render_request"]["width"], 32);
    Ok(())
}

#[tokio::test]
async fn the_erasure_of_a_drill_needs_a_choice() -> Result<()> {
    let turn = shared_turn().await?;
    let options = node().slots(1);
    let [monday, tuesday] =
        ["monday", "tuesday"].map(|name| turn.bench.file(name).display().to_string());
    let mut production = options.start().await?;
    let client = Client::open(production.api()?);
    let id = render(&client, &upload(&client, "logo").await?).await?;
    production.kill().await?;
    production.call(&["cluster", "backup", &monday]).await?;

    let mut drill = options.start().await?;
    drill.kill().await?;
    let copy = drill.data_dir().join("objects");
    fs::remove_dir_all(&copy)?;
    fs::rename(production.data_dir().join("objects"), &copy)?;
    restore(&drill, &[&monday, "--replace"]).await?;
    drill.start_again().await?;
    let admin = Client::open(drill.api()?);
    send(&admin, "POST", &format!("/v1/renders/{id}/purge"), None).await?;
    let path = "/admin/v1/workspaces/customer";
    send(&admin, "PATCH", path, Some(json!({"status": "suspended"}))).await?;
    send(&admin, "POST", &format!("{path}/erase"), None).await?;
    drill.kill().await?;

    production.call(&["keys", "create", "--admin"]).await?;
    production
        .call(&["keys", "create", "--workspace", "customer"])
        .await?;
    production.call(&["cluster", "backup", &tuesday]).await?;
    for flag in ["--check", "--replace"] {
        assert_fails(
            restore(&drill, &[&tuesday, flag]).await,
            "suspend customer, erase customer",
        );
    }
    let checked = restore(&drill, &[&tuesday, "--check", "--successor-acts", "ignore"]).await;
    assert_fails(
        checked,
        &format!("{id} of workspace default: it was purged"),
    );
    restore(
        &drill,
        &[&tuesday, "--replace", "--successor-acts", "ignore"],
    )
    .await?;
    restore(&drill, &[&tuesday, "--replace"]).await?;
    assert!(drill.call(&["keys", "list"]).await?.contains("customer"));
    restore(
        &drill,
        &[&tuesday, "--replace", "--successor-acts", "repeat"],
    )
    .await?;
    assert!(!drill.call(&["keys", "list"]).await?.contains("customer"));
    Ok(())
}

#[tokio::test]
async fn an_accepted_clock_expires_no_recent_file() -> Result<()> {
    let turn = shared_turn().await?;
    let clock = FakeClock::new(turn.bench.file("clock"))?;
    let options = clock.on(node().slots(1));
    let mut server = options.start().await?;
    let client = Client::open(server.api()?);
    let logo = upload(&client, "logo").await?;
    let id = render(&client, &logo).await?;
    let output = download(&server, &id).await?;
    let path = format!("/v1/uploads/{}", logo["id"].as_str().context("no ID")?);

    for (offset, options, last_day) in [
        ("+100d", options.clone().argument("--accept-clock"), 130),
        ("+129d", options, 159),
    ] {
        server.kill().await?;
        clock.set(offset)?;
        server.reconfigure(options);
        server.start_again().await?;
        let client = client.at(server.api()?);
        // The first cleanup is over long before this render, which renews the logo.
        render(&client, &logo).await?;
        assert_eq!(download(&server, &id).await?, output);
        let logo = send(&client, "GET", &path, None).await?;
        let time = |field: &str| {
            logo[field]
                .as_str()
                .and_then(unix_millis)
                .context("no time")
        };
        assert_eq!(
            (time("retained_until")? - time("created_at")?) / 86_400_000,
            last_day
        );
    }
    // A longer step would need `--accept-clock`.
    server.kill().await?;
    clock.set("+145d")?;
    server.start_again().await?;
    let client = client.at(server.api()?);
    upload(&client, "another").await?;
    send(&client, "GET", &path, None).await?;
    server.kill().await?;
    clock.set("+160d")?;
    server.start_again().await?;
    wait_until("the upload expires", async || {
        Ok(server.api()?.get(&path).await?.status == 404)
    })
    .await
}

#[tokio::test]
async fn renders_wait_for_a_rotated_key_and_one_forbidden_object_fails_its_render() -> Result<()> {
    let turn = shared_turn().await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let server = node().slots(1).in_bucket(&s3, "media").start().await?;
    let api = server.api()?;
    let composition = showing(&upload(&Client::open(server.api()?), "logo").await?);
    server.drain().await?;
    let waiting = api.submit(&composition).await?;
    for operation in Operation::ALL {
        s3.deny(operation, "");
    }
    server.undrain().await?;
    wait_until("more attempts have failed than a render has", async || {
        let job = api.get(&format!("/admin/v1/jobs/{waiting}")).await?.body;
        ensure!(job["status"] != "failed", "{job}");
        let failures = job.to_string().matches("rejected the credentials").count();
        Ok(failures > cluster::state::MAX_FAILURES as usize)
    })
    .await?;
    let ready = api.get("/readyz").await?.body.to_string();
    assert!(
        ready.contains("check its credentials") && !ready.contains(&s3.endpoint),
        "{ready}"
    );
    wait_until("the heartbeat's failure is counted", async || {
        Ok(metric(&server, r#"loop_failures_total{loop="heartbeat"}"#).await? > 0)
    })
    .await?;
    s3.allow("");
    let completed = api.completed(&waiting, TIMEOUT).await?;
    let url = completed["output"]["url"].as_str().context("no output")?;
    assert!(
        url.contains("response-content-disposition=attachment"),
        "{url}"
    );

    server.drain().await?;
    let forbidden = api.submit(&composition).await?;
    s3.deny(Operation::Get, &forbidden);
    server.undrain().await?;
    let failed = api.terminal(&forbidden, TIMEOUT).await?;
    assert!(
        failed["error"]["message"]
            .to_string()
            .contains("failed to access a stored object"),
        "{failed}"
    );

    let mut probes = s3.requests();
    probes.retain(|request| request.starts_with("PUT") && request.contains("/probe/"));
    probes.truncate(16);
    assert!(
        probes.len() > 3 && probes.windows(2).all(|pair| pair[0] != pair[1]),
        "{probes:?}"
    );
    Ok(())
}
