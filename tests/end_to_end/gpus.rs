//! GPU nodes, on cards that `fake_gpu.c` simulates.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Result, ensure};
use chaos::api::list;
use chaos::client::Client;
use chaos::compositions::plain;
use chaos::node::{Node, NodeOptions};
use serde_json::{Value, json};

use super::observe::{TIMEOUT, wait_until};
use crate::support::server::{Turn, node, shared_turn, without_installed_fonts};

/// A node with `N` cards, and the directory for each card's faults.
pub(super) fn with_cards<const N: usize>(turn: &Turn) -> Result<(NodeOptions, [PathBuf; N])> {
    let cards: [_; N] = std::array::from_fn(|index| turn.bench.file(&format!("gpu{index}")));
    let mut manifests = Vec::new();
    for (bus, card) in (1..).zip(&cards) {
        fs::create_dir(card)?;
        let status = Command::new("cc")
            .args(["-shared", "-fPIC", "-Wall", "-Wextra", "-Werror", "-o"])
            .arg(card.join("driver.so"))
            .args([
                format!("-DBUS={bus}"),
                format!("-DDIRECTORY={}", json!(card)),
            ])
            .arg(turn.bench.repository_file("tests/support/fake_gpu.c")?)
            .status()?;
        ensure!(status.success(), "failed to compile the driver");
        let manifest = json!({"file_format_version": "1.0.0", "ICD": {"api_version": "1.3.0", "library_path": "./driver.so"}});
        fs::write(card.join("icd.json"), manifest.to_string())?;
        manifests.push(card.join("icd.json").display().to_string());
    }
    let options = without_installed_fonts(node())
        .slots(1)
        .with_own_self_test()
        .variable("VK_ADD_DRIVER_FILES", &manifests.join(":"))
        // Hides the machine's own drivers.
        .variable("XDG_DATA_DIRS", "/nonexistent");
    Ok((options, cards))
}

/// Every frame needs the compositor.
fn animation() -> Value {
    let mut composition = plain("GPU");
    composition["output_format"] = "gif".into();
    composition["elements"][0]["motion"] = json!([{"type": "rotate_cw", "duration": 1}]);
    composition
}

async fn listed(server: &Node) -> Result<Value> {
    Ok(server.api()?.get("/admin/v1/nodes").await?.body["data"][0].clone())
}

#[tokio::test]
async fn slots_are_spread_over_the_identical_cards() -> Result<()> {
    let turn = shared_turn().await?;
    let (options, cards) = with_cards::<3>(&turn)?;
    fs::write(cards[1].join("replaced"), "")?;
    let options = options
        .slots(5)
        .with("RENDER__SLOTS_PER_GPU", &1)
        .segment_frames(5);
    let server = options.start().await?;
    let node = listed(&server).await?;
    assert_eq!(node["slots"]["total"], 2, "{node}");
    wait_until("both cards have rendered", async || {
        Client::open(server.api()?)
            .rendered(&animation(), TIMEOUT)
            .await?;
        Ok(["GPU 1 opened", "GPU 3 opened"]
            .iter()
            .all(|line| server.log().contains(line)))
    })
    .await?;
    let log = server.log();
    ensure!(
        log.contains("0000:02:00.0 is unused") && !log.contains("GPU 2 opened"),
        "{log}"
    );

    let server = options.with("RENDER__ADAPTER", &"02:00.0").start().await?;
    let node = listed(&server).await?;
    ensure!(
        node["gpu"].to_string().contains("Other GPU") && node["slots"]["total"] == 1,
        "{node}"
    );
    Ok(())
}

#[tokio::test]
async fn cards_on_bus_0_are_told_apart_by_their_domain() -> Result<()> {
    let turn = shared_turn().await?;
    let (options, cards) = with_cards::<3>(&turn)?;
    for (card, fault) in cards.iter().zip(["own-domain", "own-domain", "no-address"]) {
        fs::write(card.join(fault), "")?;
    }
    fs::write(cards[1].join("replaced"), "")?;
    let options = options.with("RENDER__ADAPTER", &"0002:00:00.0");
    let server = options.start().await?;
    let node = listed(&server).await?;
    ensure!(node["gpu"].to_string().contains("Other GPU"), "{node}");
    let report = options.call(&["doctor"]).await?;
    ensure!(
        report.contains("Fake GPU at 0001:00:00.0") && !report.contains("0000:00:00.0"),
        "{report}"
    );
    Ok(())
}

#[tokio::test]
async fn a_card_that_fails_in_the_sandbox_is_reported_everywhere() -> Result<()> {
    const WARNING: &str = "Fake GPU at 0000:01:00.0 is unusable inside the worker sandbox";
    let turn = shared_turn().await?;
    let (options, [card]) = with_cards(&turn)?;
    fs::write(card.join("needs-file"), "")?;
    let server = options.start().await?;
    assert_eq!(listed(&server).await?["gpu"], "CPU");
    for text in [server.log(), options.call(&["doctor"]).await?] {
        ensure!(
            text.lines()
                .any(|line| line.contains("WARN") && line.contains(WARNING)),
            "{text}"
        );
    }
    wait_until("the node list has the warning", async || {
        let url = server.api()?.edge().to_string();
        Ok(server
            .call(&["nodes", "list", "--server", &url])
            .await?
            .contains(WARNING))
    })
    .await?;

    let required = options.with("RENDER__BACKEND", &"gpu");
    let without_driver = required
        .clone()
        .variable("VK_DRIVER_FILES", "/nonexistent")
        .variable("VK_ADD_DRIVER_FILES", "");
    for (options, cause) in [(required, WARNING), (without_driver, "no Vulkan driver")] {
        let error = options.start().await.unwrap_err().to_string();
        ensure!(
            error.contains("requires a GPU") && error.contains(cause),
            "{error}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_card_that_draws_nothing_is_not_used() -> Result<()> {
    const WARNING: &str = "0000:01:00.0 is unused: it renders incorrectly";
    let turn = shared_turn().await?;
    let (options, [card]) = with_cards(&turn)?;
    fs::write(card.join("draws-nothing"), "")?;
    let server = options.start().await?;
    assert_eq!(listed(&server).await?["gpu"], "CPU");
    ensure!(server.log().contains(WARNING), "{}", server.log());

    fs::rename(card.join("draws-nothing"), card.join("computes-nothing"))?;
    let error = options
        .with("RENDER__BACKEND", &"gpu")
        .start()
        .await
        .unwrap_err()
        .to_string();
    ensure!(
        error.contains("requires a GPU") && error.contains(WARNING),
        "{error}"
    );
    Ok(())
}

#[tokio::test]
async fn a_card_is_tested_under_the_address_space_limit_of_workers() -> Result<()> {
    let turn = shared_turn().await?;
    let (options, [card]) = with_cards(&turn)?;
    fs::write(card.join("needs-address-space"), "")?;
    let server = options.start().await?;
    assert_eq!(listed(&server).await?["gpu"], "CPU");
    let log = server.log();
    ensure!(log.contains("address space limit"), "{log}");
    Ok(())
}

#[tokio::test]
async fn a_replaced_full_or_lost_card_costs_only_an_attempt() -> Result<()> {
    for (fault, message, is_of_device) in [
        ("replaced", "the worker cannot find [0] Fake GPU", true),
        ("full", "the GPU is out of memory", false),
        ("lost", "GPU device was lost", true),
    ] {
        let turn = shared_turn().await?;
        let (options, [card]) = with_cards(&turn)?;
        let server = options.segment_frames(30).start().await?;
        fs::write(card.join(fault), "")?;
        let id = server.api()?.submit(&animation()).await?;
        wait_until("an attempt has failed", async || {
            Ok(server.log().contains("attempt failed"))
        })
        .await?;
        fs::remove_file(card.join(fault))?;
        let render = Client::open(server.api()?).ended(&id, TIMEOUT).await?;
        let log = server.log();
        ensure!(
            render["status"] == "completed" && log.contains(message),
            "{log}"
        );
        // The leader would quarantine the node if it had another.
        assert_eq!(log.contains("node not quarantined"), is_of_device, "{log}");
    }
    Ok(())
}

#[tokio::test]
async fn the_benchmark_covers_every_stage() -> Result<()> {
    let _turn = shared_turn().await?;
    let options = node().with("RENDER__BACKEND", &"cpu");
    let report: Value =
        serde_json::from_str(&options.call(&["doctor", "--bench", "--json"]).await?)?;
    let rows = list(&report["bench"]["rows"]);
    let stages: Vec<_> = rows.iter().map(|row| &row["stage"]).collect();
    assert_eq!(stages, ["decode", "composite", "encode"]);
    ensure!(
        rows.iter()
            .all(|row| row["fps_1080p"].as_f64() > Some(0.0) && row["fps_4k"].as_f64() > Some(0.0))
    );
    let cores = std::thread::available_parallelism()?.get() as u64;
    ensure!(
        (1..=cores).any(|slots| report["bench"]["slots"] == slots),
        "{report}"
    );
    Ok(())
}
