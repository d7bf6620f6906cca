//! The CLI's temporary server starts only what its request needs.

use std::os::unix::fs::PermissionsExt as _;

use anyhow::{Result, ensure};
use chaos::compositions::plain;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::support::server::{cli, shared_turn};

#[tokio::test]
async fn a_small_render_needs_no_golden_render_thumbnail_or_idle_worker() -> Result<()> {
    let turn = shared_turn().await?;
    let mut composition = plain("one shot");
    composition["output_format"] = "png".into();
    std::fs::write(turn.bench.file("c.json"), composition.to_string())?;
    let done = Command::from(cli())
        .args(["render", "c.json", "-o", "out.png", "--json"])
        .current_dir(turn.bench.file("."))
        .env("FRAMELANE__RENDER__BACKEND", "cpu")
        .env("FRAMELANE__RENDER__SLOTS", "4")
        .env("FRAMELANE__LOG__FORMAT", "json")
        .env(
            "FRAMELANE__LOG__FILTER",
            "actors::slot=debug,framelane::roles=debug",
        )
        .output()
        .await?;
    let log = String::from_utf8_lossy(&done.stderr);
    ensure!(done.status.success(), "{log}");
    // At most one for each of prepare, segment and join.
    let workers = log.matches("worker started").count();
    ensure!((1..=3).contains(&workers), "{log}");
    ensure!(
        log.contains("\"facts\"") && !log.contains("\"golden\""),
        "{log}"
    );
    let render: Value = serde_json::from_slice(&done.stdout)?;
    assert_eq!(render["output"].get("thumbnail_url"), Some(&Value::Null));
    Ok(())
}

#[tokio::test]
async fn the_speech_engine_is_tested_only_for_a_request_with_speech() -> Result<()> {
    let turn = shared_turn().await?;
    let engine = turn.bench.file("engine");
    std::fs::write(&engine, "#!/bin/sh\nexit 1\n")?;
    std::fs::set_permissions(&engine, std::fs::Permissions::from_mode(0o755))?;
    std::fs::write(turn.bench.file("model.bin"), "")?;
    std::fs::write(turn.bench.file("rows.csv"), "words\nHello\n")?;
    let title = json!({"type": "text", "text": "{{words}}", "duration": 1});
    let voice = json!({"type": "audio", "speech": {"text": "{{words}}"}});
    for (element, has_speech) in [(title, false), (voice, true)] {
        let template = json!({
            "variables": {"words": {"type": "text", "default": "speech"}},
            "width": 64, "height": 64,
            "elements": [{"type": "scene", "duration": 1, "elements": [element]}],
        });
        std::fs::write(turn.bench.file("c.json"), template.to_string())?;
        for command in [
            "render c.json -o out.mp4",
            "preview c.json --at 0 -o out.png",
            "batch c.json rows.csv -o out",
        ] {
            let done = Command::from(cli())
                .args(command.split(' '))
                .current_dir(turn.bench.file("."))
                .env("FRAMELANE__SPEECH__ENGINE", &engine)
                .env("FRAMELANE__SPEECH__MODEL", turn.bench.file("model.bin"))
                .env("FRAMELANE__SPEECH__VOICE", "absent")
                .output()
                .await?;
            let log = String::from_utf8_lossy(&done.stderr);
            ensure!(has_speech || done.status.success(), "{command}: {log}");
            for warning in ["this node cannot transcribe", "this node has no voice"] {
                assert_eq!(log.contains(warning), has_speech, "{command}: {log}");
            }
        }
    }
    Ok(())
}
