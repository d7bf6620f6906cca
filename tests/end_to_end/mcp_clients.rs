//! What MCP clients send that the official SDKs do not.

use std::process::Stdio;

use anyhow::{Context as _, Result};
use base64::Engine as _;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::Command;

use crate::support::clips::ffmpeg;
use crate::support::server::{cli, node, shared_turn};
use crate::support::workbooks::Workbook;

fn message(method: &str, params: &Value) -> String {
    json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).to_string() + "\n"
}

#[tokio::test]
async fn http_needs_neither_arguments_nor_an_event_stream() -> Result<()> {
    let _turn = shared_turn().await?;
    let server = node().start().await?;
    let call = message(
        "tools/call",
        &json!({"name": "list_templates", "arguments": null}),
    );
    let response = server
        .api()?
        .request(
            "POST",
            "/mcp",
            &[("accept", "application/json")],
            Some(call),
        )
        .await?;
    assert_eq!(
        response.body["result"]["isError"], false,
        "{}",
        response.body
    );
    Ok(())
}

#[tokio::test]
async fn stdio_shows_a_transparent_gif_at_home_and_cleans_up_on_sigterm() -> Result<()> {
    let turn = shared_turn().await?;
    let temporary = tempfile::tempdir()?;
    let source = "testsrc2=s=64x64:r=5:d=1,format=rgba,pad=256:256:color=black@0,split[a][b];[a]palettegen[p];[b][p]paletteuse";
    ffmpeg(&["-filter_complex", source], &[], &turn.bench.file("a.gif"));
    let mut command = Command::from(cli());
    command
        .args(["mcp", "--root", "~"])
        .env("HOME", turn.bench.scratch())
        .env("TMPDIR", temporary.path());
    let mut child = command
        .env_remove("FRAMELANE_URL")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?;
    let mut stdin = child.stdin.take().context("no stdin")?;
    let mut lines = BufReader::new(child.stdout.take().context("no stdout")?).lines();
    let mut call = async |method, params| -> Result<Value> {
        stdin.write_all(message(method, &params).as_bytes()).await?;
        Ok(serde_json::from_str::<Value>(&lines.next_line().await?.context("no response")?)?["result"].take())
    };
    call("initialize", json!({"protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}})).await?;
    assert_eq!(
        call(
            "tools/call",
            json!({"name": "list_templates", "arguments": null})
        )
        .await?["isError"],
        false
    );
    let result = call(
        "tools/call",
        json!({"name": "get_asset_preview", "arguments": {"source_url": "~/a.gif"}}),
    )
    .await?;
    let jpeg = base64::engine::general_purpose::STANDARD.decode(
        result["content"][1]["data"]
            .as_str()
            .context(result.to_string())?,
    )?;
    let sheet = image::load_from_memory(&jpeg)?.into_luma8();
    assert_eq!(
        (
            sheet.width() / 256,
            [132, 140].map(|x| (sheet[(x, 132)][0] + 5) / 10)
        ),
        (3, [17, 12])
    );
    let arguments = json!({"source_url": "~/a.gif", "image": "false"});
    let brief = call(
        "tools/call",
        json!({"name": "get_asset_preview", "arguments": arguments}),
    )
    .await?;
    assert_eq!(brief["content"], json!([result["content"][0]]));
    let arguments = json!({"source_url": "~/a.gif", "from": 0.4, "to": 0.8, "frames": 2});
    let range = call(
        "tools/call",
        json!({"name": "get_asset_preview", "arguments": arguments}),
    )
    .await?;
    let jpeg = range["content"][1]["data"]
        .as_str()
        .context(range.to_string())?;
    let sheet = image::load_from_memory(&base64::engine::general_purpose::STANDARD.decode(jpeg)?)?;
    // Two frames of 256 pixels, above their labels.
    assert_eq!((sheet.width(), sheet.height()), (520, 276));
    let listing = call(
        "tools/call",
        json!({"name": "get_asset_preview", "arguments": {"source_url": "."}}),
    )
    .await?;
    assert_eq!(listing["isError"], false, "{listing}");
    assert!(listing["content"][0]["text"].to_string().contains("a.gif"));

    std::fs::write(
        turn.bench.file("people.xlsx"),
        include_bytes!("../fixtures/people.xlsx"),
    )?;
    let composition = json!({"width": 16, "height": 16, "output_format": "png", "output_filename": "{{name}}",
        "variables": {"name": {"type": "text", "example": "Di"}}, "elements": [{"type": "shape", "shape": "rectangle", "duration": 1}]});
    let saved = call(
        "tools/call",
        json!({"name": "create_project", "arguments": {"name": "People", "render_request": composition}}),
    )
    .await?;
    let text = |result: &Value| {
        serde_json::from_str::<Value>(result["content"][0]["text"].as_str().unwrap_or_default())
    };
    let arguments = json!({"project_id": text(&saved).context(saved.to_string())?["id"], "rows_file": "~/people.xlsx"});
    let batch = call(
        "tools/call",
        json!({"name": "render_project", "arguments": arguments}),
    )
    .await?;
    assert_eq!(
        text(&batch).context(batch.to_string())?["rows"]["total"],
        2,
        "{batch}"
    );
    std::fs::write(
        turn.bench.file("large.xlsx"),
        Workbook::with_long_path().bytes(),
    )?;
    let arguments = json!({"project_id": text(&saved)?["id"], "rows_file": "~/large.xlsx"});
    let rejected = call(
        "tools/call",
        json!({"name": "render_project", "arguments": arguments}),
    )
    .await?;
    let message = rejected["content"][0]["text"].to_string();
    assert!(message.contains("256 MiB of memory"), "{rejected}");
    let arguments = json!({"project_id": text(&saved)?["id"], "idempotency_key": "café"});
    let rejected = call(
        "tools/call",
        json!({"name": "render_project", "arguments": arguments}),
    )
    .await?;
    assert!(
        rejected.to_string().contains("`idempotency_key` must have"),
        "{rejected}"
    );

    assert_ne!(temporary.path().read_dir()?.count(), 0);
    Command::new("sh")
        .args(["-c", &format!("kill {}", child.id().context("no process")?)])
        .status()
        .await?;
    child.wait().await?;
    assert_eq!(temporary.path().read_dir()?.count(), 0);
    Ok(())
}
