//! Every caller converts workbooks within limits.

use anyhow::{Context as _, Result};
use chaos::cluster::Cluster;
use serde_json::json;
use tokio::process::Command;

use crate::support::binary::copy_binary;
use crate::support::server::{cli, node, shared_turn};
use crate::support::workbooks::Workbook;

const LIMIT: &str = "exceeds the limit of 256 MiB of memory";

#[tokio::test]
async fn an_upgraded_edge_without_the_sandbox_converts_within_the_limits() -> Result<()> {
    let turn = shared_turn().await?;
    let store = format!("file://{}", turn.bench.file("store").display());
    let cluster = Cluster::new(1, &node().with("STORAGE__URL", &store)).await?;
    let coordinator = cluster.coordinators().pop().context("no coordinator")?;
    let _coordinator = coordinator.start().await?;
    let program = turn.bench.file("framelane");
    copy_binary(&program).await?;
    let edge = cluster.edge().with("RENDER__SANDBOX", &"off");
    let edge = edge.binary(&program).start().await?;
    tokio::fs::remove_file(&program).await?;
    let url = format!("{}/v1/workbooks/csv", edge.api()?.edge());
    let client = reqwest::Client::builder().no_proxy().build()?;
    let before = edge.process()?.peak_memory();
    for (workbook, status, text) in [
        (Workbook::with_long_path(), 422, LIMIT),
        (Workbook::default(), 200, "1\n"),
    ] {
        let response = client.post(&url).body(workbook.bytes()).send().await?;
        let found = response.status();
        let body = response.text().await?;
        assert!(found == status && body.contains(text), "{found}: {body}");
    }
    let growth = edge.process()?.peak_memory() - before;
    assert!(growth < 64 << 20, "the edge grew by {growth} bytes");
    assert!(edge.workers()?.is_empty());
    Ok(())
}

#[tokio::test]
async fn the_command_line_converts_within_the_limits() -> Result<()> {
    let turn = shared_turn().await?;
    let template = json!({"width": 16, "height": 16, "output_format": "png", "output_filename": "{{name}}",
        "variables": {"name": {"type": "text"}}, "elements": [{"type": "shape", "shape": "rectangle", "duration": 1}]});
    std::fs::write(turn.bench.file("template.json"), template.to_string())?;
    let rows = Workbook::with_long_path().bytes();
    std::fs::write(turn.bench.file("rows.xlsx"), rows)?;
    let output = Command::from(cli())
        .args(["batch", "template.json", "rows.xlsx", "-o", "out"])
        .current_dir(turn.bench.scratch())
        .output()
        .await?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success(), "{stderr}");
    assert!(stderr.contains(LIMIT), "{stderr}");
    assert!(stderr.contains("rows.xlsx"), "{stderr}");
    Ok(())
}

#[tokio::test]
async fn the_command_line_draws_what_a_sheet_shows() -> Result<()> {
    let turn = shared_turn().await?;
    // The value has one character more.
    let template = json!({"width": 320, "height": 180, "variables": {"price": {"type": "text", "max_length": 6}},
        "elements": [{"type": "text", "text": "{{price}}", "duration": 1}]});
    std::fs::write(turn.bench.file("template.json"), template.to_string())?;
    std::fs::write(turn.bench.file("rows.xlsx"), Workbook::of_prices().bytes())?;
    for (options, message) in [
        ("", "--filtered-rows"),
        ("--filtered-rows=skip", "1 rows are valid"),
    ] {
        let output = Command::from(cli())
            .args(["batch", "template.json", "rows.xlsx", "--dry-run"])
            .args(options.split_whitespace())
            .current_dir(turn.bench.scratch())
            .output()
            .await?;
        let printed = String::from_utf8([output.stdout, output.stderr].concat())?;
        assert!(printed.contains(message), "{printed}");
    }
    Ok(())
}
