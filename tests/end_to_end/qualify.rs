//! `framelane doctor --qualify`, on the stand-ins for a card and for NVIDIA's codecs.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use chaos::api::list;
use chaos::node::NodeOptions;
use framelane::settings::Settings;
use serde_json::{Value, json};

use super::gpus::with_cards;
use super::nvidia::Driver;
use crate::support::server::{Turn, node, shared_turn};

const SECRET: &str = "a-secret-that-is-long-enough-for-a-cluster";
const SANDBOX: &str = "the sandbox or one of its limits is at fault";
const DRIVER: &str = "the card or its driver is at fault";

async fn qualify(turn: &Turn, options: &NodeOptions) -> Result<Value> {
    let file = turn.bench.file("report.json");
    // Hides the machine's own VA-API driver.
    let options = options
        .clone()
        .variable("LIBVA_DRIVER_NAME", "none")
        .with("CLUSTER__SECRET", &SECRET);
    let called = options
        .call(&["doctor", "--brief", "--qualify", &file.to_string_lossy()])
        .await;
    let text = fs::read_to_string(&file).with_context(|| format!("{called:?}"))?;
    ensure!(!text.contains(SECRET), "{text}");
    let report: Value = serde_json::from_str(&text)?;
    assert_eq!(
        called.is_ok(),
        report["verdict"] == "qualified",
        "{called:?}"
    );
    Ok(report)
}

/// Settings of a report, as a server reads them.
fn settings(turn: &Turn, toml: &Value) -> Result<Settings> {
    let file = turn.bench.file("framelane.toml");
    fs::write(&file, toml.as_str().context("no settings")?)?;
    let settings = Settings::load(Some(&file), std::iter::empty())?;
    settings.validate()?;
    Ok(settings)
}

#[track_caller]
fn assert_names(report: &Value, parts: &[&str]) {
    let mut problems = list(&report["problems"]).iter().map(Value::to_string);
    let is_named = problems.any(|problem| parts.iter().all(|part| problem.contains(part)));
    assert!(is_named, "{parts:?} in {:#}", report["problems"]);
}

fn without_vulkan() -> NodeOptions {
    node().variable("VK_DRIVER_FILES", "/nonexistent")
}

#[tokio::test]
async fn a_working_card_is_qualified() -> Result<()> {
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    driver.set("h265-min-width", 384);
    let (options, [_card]) = with_cards(&turn)?;
    let report = qualify(&turn, &driver.installed(options).slots(2)).await?;
    assert_eq!(report["verdict"], "qualified", "{report:#}");
    ensure!(
        !report["notes"].to_string().contains("differs slightly"),
        "{report:#}"
    );
    let is_slower = list(&report["renders"]).iter().any(|render| {
        render["hardware"]["seconds"].as_f64() > render["software"]["seconds"].as_f64()
    });
    let recommended = settings(&turn, &report["settings"])?.render;
    assert_eq!(
        recommended.backend.name(),
        if is_slower { "cpu" } else { "gpu" }
    );
    let render = settings(&turn, &report["hardware_settings"])?.render;
    assert_eq!(
        [render.adapter, render.encoder, render.decoder],
        ["Fake GPU", "nvenc", "nvdec"]
    );
    assert_eq!(list(&report["renders"]).len(), 2);
    for render in list(&report["renders"]) {
        let hardware = &render["hardware"];
        assert_eq!(hardware["slots"], 2);
        assert_eq!(hardware["decoded"], json!({"nvdec": 6}));
        assert_eq!(hardware["encoded"], json!({"nvenc": 6}));
        assert_eq!(hardware["gpu_submits"], 6);
        assert!(hardware["peak_memory_mib"].as_u64() > Some(0));
        assert_eq!(render["software"]["encoded"], json!({"software": 6}));
    }
    Ok(())
}

#[tokio::test]
async fn a_blank_card_and_a_stack_overflow_are_named_with_their_cause() -> Result<()> {
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    driver.set("stack-kib", 3072);
    let (options, [blank, confined]) = with_cards(&turn)?;
    fs::write(blank.join("draws-nothing"), "")?;
    fs::write(confined.join("needs-file"), "")?;
    let report = qualify(&turn, &driver.installed(options)).await?;
    assert_names(&report, &["01:00.0", "renders incorrectly", DRIVER]);
    assert_names(&report, &["02:00.0", SANDBOX]);
    assert_names(&report, &["nvenc", "2 MiB of stack", SANDBOX]);
    assert_eq!(report["verdict"], "failed");
    let render = settings(&turn, &report["settings"])?.render;
    assert_eq!(
        [render.backend.name(), &render.encoder, &render.decoder],
        ["cpu", "auto", "auto"]
    );
    Ok(())
}

#[tokio::test]
async fn each_fallback_to_software_is_named() -> Result<()> {
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    driver.set("h265-encoder-fails", 1);
    driver.set("main10-truncated", 1);
    driver.set("encoder-max-width", 640);
    driver.set("decoder-max-width", 640);
    let report = qualify(&turn, &driver.installed(without_vulkan())).await?;
    assert_names(&report, &["h265 is encoded in software", DRIVER]);
    assert_names(&report, &["Main 10", "differs from libavcodec's", DRIVER]);
    assert_names(&report, &["cannot encode 704×396"]);
    assert_names(&report, &["cannot decode 704×396"]);
    assert_eq!(report["verdict"], "limited");
    assert_eq!(
        report["renders"][0]["hardware"]["encoded"],
        json!({"software": 6})
    );
    Ok(())
}

#[tokio::test]
async fn a_refused_session_is_named() -> Result<()> {
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    let options = driver.installed(without_vulkan());
    driver.set("decoder-fails", 1);
    driver.set("busy-once", 1);
    let report = qualify(&turn, &options).await?;
    assert_names(&report, &["nvenc", "had no free session"]);
    assert_names(&report, &["nvdec", "missing or corrupt", DRIVER]);
    driver.limit_sessions(0);
    assert_names(
        &qualify(&turn, &options).await?,
        &["nvenc", "a free NVENC session"],
    );
    Ok(())
}

#[tokio::test]
async fn the_report_is_written_without_gstreamer_and_with_invalid_settings() -> Result<()> {
    let turn = shared_turn().await?;
    let options = without_vulkan()
        .with("RENDER__SLOTS", &SECRET)
        .variable("GST_PLUGIN_SYSTEM_PATH_1_0", "/nonexistent");
    let report = qualify(&turn, &options).await?;
    assert_eq!(report["verdict"], "incomplete");
    assert_names(&report, &["software rendering fails"]);
    Ok(())
}

#[tokio::test]
async fn a_card_without_its_codec_libraries_says_what_to_install() -> Result<()> {
    let turn = shared_turn().await?;
    let (options, [card]) = with_cards(&turn)?;
    fs::write(card.join("nvidia"), "")?;
    let report = qualify(&turn, &options.variable("CUDA_VISIBLE_DEVICES", "-1")).await?;
    assert_eq!(report["verdict"], "limited");
    assert_names(&report, &["libnvidia-encode", "libnvcuvid", "`video`"]);
    Ok(())
}

#[tokio::test]
async fn a_model_without_nvenc_gets_a_note() -> Result<()> {
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    driver.limit_sessions(0);
    let (options, [card]) = with_cards(&turn)?;
    let options = driver.installed(options);
    fs::write(card.join("nvidia"), "")?;
    assert_names(
        &qualify(&turn, &options).await?,
        &["nvenc", "libnvidia-encode"],
    );
    fs::write(card.join("h200"), "")?;
    let report = qualify(&turn, &options).await?;
    ensure!(
        report["notes"].to_string().contains("has no NVENC"),
        "{report:#}"
    );
    ensure!(
        !report["problems"].to_string().contains("nvenc"),
        "{report:#}"
    );
    Ok(())
}
