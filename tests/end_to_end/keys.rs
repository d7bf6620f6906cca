//! API keys of the real binary: the first one closes a running server, and a server that
//! others reach needs one before it starts.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Output, Stdio};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

use super::observe::TIMEOUT;
use crate::support::binary::binary;
use crate::support::server::{node, shared_turn};

fn framelane(args: &[&str]) -> Command {
    let mut command = Command::new(binary());
    command.args(args).stdin(Stdio::null()).kill_on_drop(true);
    command
}

/// What a call printed; it must have come to an end.
async fn called(args: &[&str], admin_key: Option<&str>) -> Result<Output> {
    let mut command = framelane(args);
    if let Some(key) = admin_key {
        command.env("FRAMELANE_ADMIN_KEY", key);
    }
    let output = tokio::time::timeout(TIMEOUT, command.output()).await;
    output
        .context("it does not end")?
        .context("it does not run")
}

/// What a call that must succeed printed on its standard output.
async fn printed(args: &[&str], admin_key: Option<&str>) -> Result<String> {
    let done = called(args, admin_key).await?;
    ensure!(
        done.status.success(),
        "{args:?}: {}",
        String::from_utf8_lossy(&done.stderr)
    );
    Ok(String::from_utf8(done.stdout)?.trim().to_owned())
}

async fn status(url: &str, key: Option<&str>) -> Result<u16> {
    let mut request = reqwest::Client::new().get(url).timeout(TIMEOUT);
    if let Some(key) = key {
        request = request.bearer_auth(key);
    }
    Ok(request.send().await?.status().as_u16())
}

#[tokio::test]
async fn the_first_key_closes_a_running_server_before_the_next_request() -> Result<()> {
    let _turn = shared_turn().await?;
    let node = node().start().await?;
    let base = node.api()?.edge().to_owned();
    let renders = format!("{base}/v1/renders");
    ensure!(status(&renders, None).await? == 200, "it is not open");

    let create = [
        "keys", "create", "--admin", "--name", "ops", "--server", &base,
    ];
    let admin = printed(&create, None).await?;
    ensure!(status(&renders, None).await? == 401, "it is still open");
    let raft = format!("{base}/admin/v1/raft");
    ensure!(status(&raft, None).await? == 401, "/admin is still open");
    ensure!(
        status(&raft, Some(&admin)).await? == 200,
        "the key does not open /admin"
    );

    // From here on the admin key makes, lists and ends others.
    let refused = called(&["keys", "list", "--server", &base], None).await?;
    let message = String::from_utf8_lossy(&refused.stderr).into_owned();
    ensure!(
        refused.status.code() == Some(1) && message.contains("FRAMELANE_ADMIN_KEY"),
        "{message}"
    );
    let create = [
        "keys",
        "create",
        "--workspace",
        "films",
        "--json",
        "--server",
        &base,
    ];
    let made: Value = serde_json::from_str(&printed(&create, Some(&admin)).await?)?;
    let key = made["key"].as_str().context("no key")?;
    ensure!(
        status(&renders, Some(key)).await? == 200,
        "the key opens nothing"
    );
    let list = ["keys", "list", "--json", "--server", &base];
    let listed: Value = serde_json::from_str(&printed(&list, Some(&admin)).await?)?;
    ensure!(
        listed["data"].as_array().map(Vec::len) == Some(2),
        "{listed}"
    );
    let id = made["id"].as_str().context("no id")?;
    printed(&["keys", "revoke", id, "--server", &base], Some(&admin)).await?;
    ensure!(
        status(&renders, Some(key)).await? == 401,
        "a revoked key opens it"
    );
    Ok(())
}

#[tokio::test]
async fn a_server_stays_closed_after_its_only_key_is_revoked() -> Result<()> {
    let _turn = shared_turn().await?;
    let mut node = node().start().await?;
    let base = node.api()?.edge().to_owned();
    let create = ["keys", "create", "--admin", "--json", "--server", &base];
    let hour = printed(&[&create[..], &["--expires-in", "1h"]].concat(), None).await?;
    let hour: Value = serde_json::from_str(&hour)?;
    let secret = hour["key"].as_str();
    let longer = printed(&[&create[..], &["--expires-in", "2h"]].concat(), secret).await?;
    let longer: Value = serde_json::from_str(&longer)?;
    assert_eq!(longer["expires_at"], hour["expires_at"]);
    for (key, is_last) in [(&longer, false), (&hour, true)] {
        let id = key["id"].as_str().context("no id")?;
        let revoked = called(&["keys", "revoke", id, "--server", &base], secret).await?;
        let stderr = String::from_utf8(revoked.stderr)?;
        assert!(revoked.status.success(), "{stderr}");
        assert_eq!(stderr.contains("no admin key"), is_last, "{stderr}");
    }
    assert_eq!(status(&format!("{base}/v1/renders"), None).await?, 401);

    node.stop(TIMEOUT).await?;
    node.start_again().await?;
    for path in ["/v1/renders", "/admin/v1/keys"] {
        let response = node.api()?.get(path).await?;
        assert_eq!(response.status, 401);
        assert!(response.body.to_string().contains("framelane keys create"));
    }
    node.stop(TIMEOUT).await?;
    let key = node.call(&["keys", "create"]).await?;
    node.start_again().await?;
    let renders = format!("{}/v1/renders", node.api()?.edge());
    assert_eq!(status(&renders, Some(key.trim())).await?, 200);
    Ok(())
}

#[tokio::test]
async fn a_new_data_directory_is_its_owners_alone() -> Result<()> {
    let turn = shared_turn().await?;
    let mode = |path: &Path| anyhow::Ok(path.metadata()?.permissions().mode() & 0o777);
    let existing = turn.bench.file("existing");
    std::fs::create_dir(&existing)?;
    let usual = mode(&existing)?;
    let store = turn.bench.file("store");
    let options = node().with("STORAGE__URL", &format!("file://{}", store.display()));
    let server = options.start().await?;
    assert_eq!(mode(&server.data_dir())?, 0o700);
    assert_eq!(mode(&store)?, usual);

    let backup = turn.bench.file("backup").display().to_string();
    let commands = [
        ["keys", "create"].as_slice(),
        &["cluster", "backup", &backup, "--from-disk"],
        &["cluster", "restore", &backup],
        &["rotate-signing-key"],
    ];
    for (command, name) in commands.into_iter().zip(["a", "a", "b", "c"]) {
        let parent = turn.bench.file(name);
        let data = parent.join("data/.");
        let data_dir = data.to_str().context("a path in UTF-8")?;
        printed(&[command, &["--data-dir", data_dir]].concat(), None).await?;
        assert_eq!(
            (mode(&parent)?, mode(&data)?),
            (usual, 0o700),
            "{command:?}"
        );
    }
    let data_dir = existing.to_str().context("a path in UTF-8")?;
    printed(&["keys", "create", "--data-dir", data_dir], None).await?;
    assert_eq!(mode(&existing)?, usual);
    Ok(())
}

#[tokio::test]
async fn the_subdirectories_of_an_existing_data_directory_become_private() -> Result<()> {
    let turn = shared_turn().await?;
    let mode = |path: &Path| anyhow::Ok(path.metadata()?.permissions().mode() & 0o777);
    let open = |path: &Path| std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o755));
    let data = turn.bench.file("data");
    let objects = data.join("objects");
    std::fs::create_dir_all(&objects)?;
    open(&data)?;
    open(&objects)?;
    let _server = node().data_in(data.clone()).start().await?;
    let mut private = Vec::new();
    for entry in std::fs::read_dir(&data)? {
        let path = entry?.path();
        if path.is_dir() {
            assert_eq!(mode(&path)?, 0o700, "{}", path.display());
            private.push(path);
        }
    }
    assert!(private.contains(&objects) && private.contains(&data.join("raft")));
    assert_eq!(mode(&data)?, 0o755);
    Ok(())
}

#[tokio::test]
async fn a_wrong_call_exits_with_two() -> Result<()> {
    for args in [
        ["keys", "create", "--workspace", "My Films"].as_slice(),
        &["keys", "create", "--workspace", "films", "--admin"],
        &["keys", "revoke", "render_01JABCDEFGHJKMNPQRSTVWXYZ0"],
        &["keys"],
    ] {
        let done = called(args, None).await?;
        ensure!(done.status.code() == Some(2), "{args:?}: {:?}", done.status);
    }
    Ok(())
}

/// A server that listens on every address, and where it is reached from here.
async fn public(data_dir: &str) -> Result<(Child, String)> {
    let mut child = framelane(&["serve", "--listen", "0.0.0.0:0", "--data-dir", data_dir])
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;
    let stdout = child.stdout.take().context("no standard output")?;
    let mut lines = BufReader::new(stdout).lines();
    let line = tokio::time::timeout(TIMEOUT, lines.next_line()).await??;
    let line: Value = serde_json::from_str(&line.context("it ended before it listened")?)?;
    let base = line["edge"].as_str().context("no address")?.to_owned();
    Ok((child, base))
}

#[tokio::test]
async fn a_public_listener_without_a_key_refuses_to_start_and_one_made_before_lets_it() -> Result<()>
{
    let turn = shared_turn().await?;
    let data = turn.bench.file("keys-data");
    let data = Path::new(&data).to_str().context("a path in UTF-8")?;
    let serve = ["serve", "--listen", "0.0.0.0:0", "--data-dir", data];
    let refused = called(&serve, None).await?;
    let message = String::from_utf8_lossy(&refused.stderr).into_owned();
    ensure!(refused.status.code() == Some(1), "{:?}", refused.status);
    ensure!(refused.stdout.is_empty(), "it listened");
    ensure!(
        message.contains("keys create") && message.contains("auth.required"),
        "{message}"
    );

    let key = printed(&["keys", "create", "--data-dir", data], None).await?;
    ensure!(key.starts_with("fl_") && key.len() == 46, "{key}");
    let (mut server, base) = public(data).await?;
    let renders = format!("{base}/v1/renders");
    ensure!(status(&renders, None).await? == 401, "it is open");
    ensure!(
        status(&renders, Some(&key)).await? == 200,
        "the key opens nothing"
    );
    ensure!(status(&format!("{base}/healthz"), None).await? == 200);
    ensure!(status(&format!("{base}/admin/v1/keys"), None).await? == 401);

    // The directory is the server's now; stopped, it is anybody's again who can write there.
    server.start_kill()?;
    server.wait().await?;
    let listed = printed(&["keys", "list", "--json", "--data-dir", data], None).await?;
    let listed: Value = serde_json::from_str(&listed)?;
    let id = listed["data"][0]["id"]
        .as_str()
        .context("no key is listed")?;
    printed(&["keys", "revoke", id, "--data-dir", data], None).await?;
    let refused = called(&serve, None).await?;
    ensure!(refused.status.code() == Some(1), "it starts without a key");
    Ok(())
}
