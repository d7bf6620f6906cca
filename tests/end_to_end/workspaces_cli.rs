//! `framelane workspaces`, and the restricted keys of `framelane keys`.

use std::process::Output;
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result, ensure};
use axum::routing::{delete, post};
use axum::{Json, Router};
use chaos::fake_clock::FakeClock;
use humantime_serde::re::humantime::parse_rfc3339;
use serde_json::{Value, json};
use tokio::process::Command;
use tokio::time::{sleep, timeout};

use super::observe::TIMEOUT;
use crate::support::binary::binary;
use crate::support::server::{node, shared_turn};

/// Runs commands in an empty directory, with the flag that selects a server or a data directory.
struct Cli {
    directory: tempfile::TempDir,
    target: String,
}

impl Cli {
    fn new(target: String) -> Result<Self> {
        let directory = tempfile::tempdir()?;
        Ok(Self { directory, target })
    }

    async fn run(&self, line: &str) -> Result<Output> {
        let mut command = Command::new(binary());
        command.args(line.split(' ')).arg(&self.target);
        command.current_dir(&self.directory).kill_on_drop(true);
        Ok(timeout(TIMEOUT, command.output()).await??)
    }

    /// Stdout, with one space between words.
    async fn text(&self, line: &str) -> Result<String> {
        let output = self.run(line).await?;
        ensure!(output.status.success(), "{line}: {output:?}");
        let stdout = String::from_utf8(output.stdout)?;
        Ok(stdout.split_whitespace().collect::<Vec<_>>().join(" "))
    }

    async fn json(&self, line: &str) -> Result<Value> {
        let text = self.text(&format!("{line} --json")).await?;
        Ok(serde_json::from_str(&text)?)
    }

    async fn prints(&self, line: &str, expected: &str) -> Result<()> {
        let text = self.text(line).await?;
        ensure!(text.contains(expected), "{line}: {text}");
        Ok(())
    }

    async fn fails(&self, line: &str, expected: &str) -> Result<()> {
        let output = self.run(line).await?;
        let is_explained = String::from_utf8_lossy(&output.stderr).contains(expected);
        ensure!(
            !output.status.success() && output.stdout.is_empty() && is_explained,
            "{line}: {output:?}"
        );
        Ok(())
    }
}

#[tokio::test]
async fn every_command_warns_of_a_mistyped_workspace() -> Result<()> {
    const WARNING: &str =
        "nothing was stored under the workspace name `flims`; did you mean `films`?";
    let _turn = shared_turn().await?;
    let node = node().start().await?;
    let cli = Cli::new(format!("--server={}", node.api()?.edge()))?;
    let admin = cli.text("keys create --admin").await?;
    cli.text(&format!(
        "keys create --workspace films --admin-key {admin}"
    ))
    .await?;
    for (arguments, succeeds, warns) in [
        ("show flims", false, true),
        ("usage --workspace flims", true, true),
        ("quota flims --render-minutes 5", true, true),
        ("resume flims", true, true),
        ("erase flims --yes", false, true),
        ("suspend flims", true, true),
        ("erase flims --yes", true, true),
        ("suspend films", true, false),
        ("erase films --yes", true, false),
    ] {
        let output = cli
            .run(&format!("workspaces {arguments} --admin-key {admin}"))
            .await?;
        let stderr = String::from_utf8_lossy(&output.stderr);
        let expected = if warns { WARNING } else { "nothing was stored" };
        ensure!(
            output.status.success() == succeeds && stderr.contains(expected) == warns,
            "{arguments}: {output:?}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn jobs_cancel_takes_a_batch() -> Result<()> {
    let _turn = shared_turn().await?;
    let node = node().start().await?;
    let api = node.api()?;
    let cli = Cli::new(format!("--server={}", api.edge()))?;
    let template = json!({"duration": 3600, "variables": {"name": {"type": "text"}},
        "elements": [{"type": "text", "text": "{{name}}", "duration": 3600}]});
    let rows = vec![json!({"name": "Ana"}); 100];
    let body = json!({"render_request": template, "rows": rows});
    let request = reqwest::Client::new()
        .post(format!("{}/v1/batches", api.edge()))
        .header("content-type", "application/json")
        .body(body.to_string());
    let batch: Value = serde_json::from_slice(&request.send().await?.bytes().await?)?;
    let id = batch["id"]
        .as_str()
        .with_context(|| format!("no batch: {batch}"))?;
    let expected = format!("{id} cancelled default 0 of 100 rows completed");
    cli.prints(&format!("jobs cancel {id}"), &expected).await
}

#[tokio::test]
async fn a_workspace_is_limited_suspended_erased_and_billed() -> Result<()> {
    let _turn = shared_turn().await?;
    let node = node().start().await?;
    let cli = Cli::new(format!("--server={}", node.api()?.edge()))?;
    let composition = json!({"width": 64, "height": 64, "frame_rate": 10,
        "elements": [{"type": "text", "text": "A", "duration": 3}]});
    std::fs::write(
        cli.directory.path().join("title.json"),
        composition.to_string(),
    )?;
    let render = "render title.json -o title.mp4";
    let rendered = cli.json(render).await?;
    let date = &rendered["finished_at"].as_str().context("no finish time")?[..10];

    for (arguments, expected) in [
        (
            "quota default --render-minutes 50 --bytes 2GiB",
            "2.0 GiB override",
        ),
        ("list", "default active 0 1 0.05 of 50"),
        (
            "quota default --bytes default",
            "render_minutes 0.05 50 override",
        ),
        (
            "show default --json",
            r#""overrides":{"render_minutes":50}"#,
        ),
        (
            "quota default --render-minutes unlimited",
            "0.05 unlimited override",
        ),
        ("usage", "default 1 0.05"),
        ("usage --workspace films --json", r#""data":[]"#),
    ] {
        cli.prints(&format!("workspaces {arguments}"), expected)
            .await?;
    }
    cli.fails("workspaces show films", "not_found").await?;
    cli.fails(
        "workspaces usage --from yesterday --csv",
        "`from` must be a date",
    )
    .await?;
    cli.fails("workspaces erase default --yes", "409").await?;
    cli.prints("workspaces suspend default", "default: suspended")
        .await?;
    cli.fails(render, "workspace_suspended").await?;
    cli.prints("workspaces erase default --yes", "default: eras")
        .await?;
    let erased = async {
        while cli.json("workspaces show default").await?["status"] != "erased" {
            sleep(Duration::from_millis(200)).await;
        }
        anyhow::Ok(())
    };
    timeout(TIMEOUT, erased).await??;
    let bill = format!("workspaces usage --month {} --csv", &date[..7]);
    cli.prints(&bill, &format!("{date},default,1,3000,"))
        .await?;
    cli.prints("workspaces resume default", "default: active")
        .await?;

    let key = cli
        .text("keys create --admin --scope read --expires-in 1day")
        .await?;
    cli.prints(
        &format!("keys list --admin-key {key}"),
        "scope=read expires=2",
    )
    .await?;
    cli.fails(
        &format!("workspaces suspend default --admin-key {key}"),
        "forbidden",
    )
    .await
}

#[tokio::test]
async fn a_restricted_key_is_created_without_a_server() -> Result<()> {
    let _turn = shared_turn().await?;
    let cli = Cli::new("--data-dir=data".to_owned())?;
    for (flags, expected) in [
        ("--admin --scope write", "--scope write"),
        ("--expires-in 0s", "--expires-in"),
        ("--expires-in 9000years", "--expires-in"),
    ] {
        cli.fails(&format!("keys create {flags}"), expected).await?;
    }
    let before = SystemTime::now() - Duration::from_millis(1);
    let key = cli
        .json("keys create --scope write --expires-in 2h")
        .await?;
    let expires_at = key["expires_at"].as_str().context("no expiry")?;
    let start = parse_rfc3339(expires_at)? - Duration::from_secs(7200);
    ensure!((before..SystemTime::now()).contains(&start), "{key}");
    let listed = format!("scope=write expires={expires_at} last_used=-");
    cli.prints("keys list", &listed).await
}

#[tokio::test]
async fn a_key_whose_restrictions_were_ignored_is_revoked_and_not_printed() -> Result<()> {
    let _turn = shared_turn().await?;
    let (revoked, mut revocations) = tokio::sync::mpsc::unbounded_channel();
    let create = || async { Json(json!({"id": "key_1", "key": "fl_secret"})) };
    let revoke = move || std::future::ready(Json(json!({"revoked": revoked.send(()).is_ok()})));
    let router: Router = Router::new()
        .route("/admin/v1/keys", post(create))
        .route("/admin/v1/keys/key_1", delete(revoke));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let cli = Cli::new(format!("--server=http://{}", listener.local_addr()?))?;
    tokio::spawn(axum::serve(listener, router).into_future());
    for flag in ["--scope read", "--expires-in 1day --json"] {
        cli.fails(&format!("keys create {flag}"), "ignored").await?;
        revocations.try_recv()?;
    }
    cli.prints("keys create --scope full", "fl_secret").await
}

#[tokio::test]
async fn a_key_stays_expired_after_31_idle_days() -> Result<()> {
    let turn = shared_turn().await?;
    let Ok(clock) = FakeClock::new(turn.bench.file("wall-clock")) else {
        crate::support::skip::report("libfaketime is not installed");
        return Ok(());
    };
    let mut node = clock.on(node()).start().await?;
    let cli = Cli::new(format!("--server={}", node.api()?.edge()))?;
    let key = cli.text("keys create --admin --expires-in 1day").await?;
    let list = format!("keys list --admin-key {key}");
    cli.text(&list).await?;
    node.kill().await?;
    clock.set("+31d")?;
    node.start_again().await?;
    let cli = Cli::new(format!("--server={}", node.api()?.edge()))?;
    cli.fails(&list, "The API key expired").await
}
