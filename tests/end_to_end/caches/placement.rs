//! Which node draws a preview or a font, and in which order.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use chaos::api::list;
use chaos::client::{Client, Keys};
use chaos::compositions::plain;
use chaos::node::{Node, NodeOptions};
use futures::future::try_join_all;
use serde_json::json;
use tokio::task::JoinSet;

use super::{CACHE_BYTES, files, metric, preview, render, roles, wait_until};
use crate::support::server::{Turn, node, shared_turn, turn, without_installed_fonts};

const FRAMES: &str = "preview_frames_total";
const SHEETS: usize = 30;
/// Previews that a node holds per workspace.
const ADMITTED: usize = 16;

fn shared_store(turn: &Turn) -> NodeOptions {
    node().with(
        "STORAGE__URL",
        &format!("file://{}", turn.bench.file("objects").display()),
    )
}

async fn drain(admin: &Client, node: &Node) -> Result<()> {
    let path = format!("/admin/v1/nodes/{}/drain", node.printed("node")?);
    let response = admin.call("POST", &path, None).await?;
    ensure!(response.status < 300, "{response:?}");
    Ok(())
}

async fn check_fairness(server: &Node, renderer: &Node) -> Result<()> {
    let keys = Keys::new(&server.api()?).await?;
    let (busy, other) = (keys.client("busy").await?, keys.client("other").await?);
    preview(&other, &plain("Warm"), 0.0).await?;
    let mut sheets = JoinSet::new();
    for _ in 0..SHEETS {
        // A frame takes much longer than an HTTP request.
        let sheet = json!({"width": 3840, "height": 2160, "at": Vec::from_iter(0..36), "elements": [
            {"type": "text", "text": "Sheet", "font_size": 900, "duration": 36, "motion": [{"type": "rotate_cw", "duration": 36}]},
        ]});
        let busy = busy.clone();
        sheets.spawn(async move { busy.call("POST", "/v1/preview", Some(&sheet)).await });
    }
    for _ in ADMITTED..SHEETS {
        let response = sheets.join_next().await.context("no sheet is left")???;
        assert_eq!(
            (response.status, response.error_code()),
            (429, "queue_full")
        );
    }
    // A busy machine only adds to a count, so one good measurement suffices.
    for _ in 0..3 {
        if median_wait(&other, renderer).await? <= 2 {
            return Ok(());
        }
    }
    bail!("previews wait for more than two frames")
}

/// The contact sheet frames that are drawn during a preview of `other`.
async fn median_wait(other: &Client, renderer: &Node) -> Result<u64> {
    let mut waits = Vec::new();
    for _ in 0..5 {
        let idle = metric(renderer, FRAMES).await?;
        wait_until("a sheet is being drawn", async || {
            Ok(metric(renderer, FRAMES).await? > idle)
        })
        .await?;
        let before = metric(renderer, FRAMES).await?;
        preview(other, &plain("Other"), 0.0).await?;
        waits.push(metric(renderer, FRAMES).await? - before - 1);
    }
    println!("contact sheet frames drawn during each preview: {waits:?}");
    // The median: a count also includes frames drawn while this process was not scheduled.
    waits.sort_unstable();
    Ok(waits[waits.len() / 2])
}

#[tokio::test]
async fn a_preview_waits_for_at_most_two_frames_of_contact_sheets() -> Result<()> {
    let _turn = turn().await?;
    let server = node().slots(1).start().await?;
    check_fairness(&server, &server).await
}

#[tokio::test]
async fn a_forwarded_preview_waits_for_at_most_two_frames_of_contact_sheets() -> Result<()> {
    let turn = turn().await?;
    let (server, renderer) = roles(shared_store(&turn)).await?;
    let (server, renderer) = tokio::try_join!(server.start(), renderer.start())?;
    check_fairness(&server, &renderer).await
}

/// A workspace hangs up during a frame that would take minutes.
async fn check_abandonment(turn: &Turn, server: &Node, renderer: &Node) -> Result<()> {
    let slow = format!(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 9 9'><filter id='f' x='.5' y='.5' width='.5' height='.5'>\
         <feConvolveMatrix order='100' kernelMatrix='{}'/></filter><circle r='9' filter='url(#f)'/></svg>",
        "1 ".repeat(10_000)
    );
    std::fs::write(turn.bench.file("slow.svg"), slow)?;
    let origin = turn.bench.origin().await?;
    let images = (960..1000).map(|side| {
        json!({"type": "image", "source_url": origin.url("slow.svg"), "duration": 1, "width": side, "height": side, "opacity": 50})
    });
    let slow = json!({"width": 1000, "height": 1000, "elements": Vec::from_iter(images)});
    let keys = Keys::new(&server.api()?).await?;
    let hasty = keys.client("hasty").await?;
    let other = keys.client("other").await?;
    let title = plain("Title");
    let frame = preview(&other, &title, 0.0).await?;
    let workers = renderer.workers()?;
    // The worker can read a preview's sources only during its turn.
    let is_drawing = || {
        let files = files(&renderer.data_dir());
        files
            .iter()
            .any(|file| file.to_string_lossy().contains("/in/preview-"))
    };
    tokio::select! {
        response = hasty.call("POST", "/v1/preview", Some(&slow)) => bail!("not slow: {response:?}"),
        started = wait_until("the slow frame is drawn", async || Ok(is_drawing())) => started?,
    }
    // It ends although no other preview waits, and long before its limit of 60 s.
    let killed = wait_until("the worker is killed", async || {
        Ok(workers.iter().any(|worker| !worker.is_alive()) && !is_drawing())
    });
    tokio::time::timeout(Duration::from_secs(40), killed).await??;
    assert_eq!(preview(&other, &title, 0.0).await?, frame);
    assert_eq!(metric(renderer, FRAMES).await?, 2);
    let nodes = keys.admin().call("GET", "/admin/v1/nodes", None).await?;
    assert_eq!(nodes.body["data"][0]["state"], "ready", "{nodes:?}");
    Ok(())
}

#[tokio::test]
async fn an_abandoned_preview_is_killed() -> Result<()> {
    let turn = shared_turn().await?;
    let server = node().slots(1).start().await?;
    check_abandonment(&turn, &server, &server).await
}

#[tokio::test]
async fn an_abandoned_preview_is_killed_on_another_node() -> Result<()> {
    let turn = shared_turn().await?;
    let (server, renderer) = roles(shared_store(&turn)).await?;
    let (server, renderer) = tokio::try_join!(server.start(), renderer.start())?;
    check_abandonment(&turn, &server, &renderer).await
}

#[tokio::test]
async fn a_drained_server_forwards_its_previews() -> Result<()> {
    let turn = shared_turn().await?;
    let (server, renderer) = roles(shared_store(&turn)).await?;
    let server = server.with("ROLES", &r#"["edge", "coordinator", "render"]"#);
    let (server, renderer) = tokio::try_join!(server.start(), renderer.start())?;
    let (client, title) = (Client::open(server.api()?), plain("Title"));
    drain(&client, &server).await?;
    try_join_all((0..8).map(|_| preview(&client, &title, 0.0))).await?;
    drain(&client, &renderer).await?;
    let response = client.call("POST", "/v1/preview", Some(&title)).await?;
    assert_eq!((response.status, response.error_code()), (503, "not_ready"));
    assert_eq!(
        [
            metric(&server, FRAMES).await?,
            metric(&renderer, FRAMES).await?
        ],
        [0, 8]
    );
    Ok(())
}

#[tokio::test]
async fn a_font_on_one_of_two_nodes_is_drawn_or_warned_about() -> Result<()> {
    let turn = shared_turn().await?;
    let fonts = tempfile::tempdir()?;
    std::fs::write(
        fonts.path().join("brand.woff2"),
        include_bytes!("../../fonts/quicksand-variable.woff2"),
    )?;
    let (server, without) =
        roles(without_installed_fonts(shared_store(&turn)).segment_cache(CACHE_BYTES)).await?;
    let with = without
        .clone()
        .with("FONTS__DIRECTORY", &fonts.path().display());
    let (server, with) = tokio::try_join!(server.start(), with.start())?;
    let keys = Keys::new(&server.api()?).await?;
    let client = keys.client("reference").await?;
    let title = json!({"width": 160, "height": 90, "frame_rate": 10, "allow": ["font_not_installed"], "elements": [
        {"type": "text", "text": "Brand", "font_family": "Quicksand", "duration": 1},
    ]});
    let (drawn, _) = render(&client, &title).await?;
    let frame = preview(&client, &title, 0.0).await?;
    assert_eq!(drawn.warnings, json!([]));

    let _without = without.start().await?;
    wait_until("the new node has announced its fonts", async || {
        let nodes = keys
            .admin()
            .call("GET", "/admin/v1/nodes", None)
            .await?
            .body;
        Ok(list(&nodes["data"])
            .iter()
            .any(|node| node["missing_fonts"][0] == "Quicksand"))
    })
    .await?;
    // A workspace each, so that none reuses another's segments.
    let in_workspace =
        async |number| render(&keys.client(&format!("workspace-{number}")).await?, &title).await;
    let outputs = try_join_all((0..24).map(in_workspace)).await?;
    for _ in 0..4 {
        assert_eq!(preview(&client, &title, 0.0).await?, frame);
    }

    drain(keys.admin(), &with).await?;
    let (substituted, _) = render(&client, &title).await?;
    assert_ne!(substituted.file, drawn.file);
    assert_eq!(substituted.warnings[0]["code"], "font_not_installed");
    assert_ne!(preview(&client, &title, 0.0).await?, frame);
    let [with_font, warned] = [drawn, substituted].map(|expected| {
        outputs
            .iter()
            .filter(|(output, _)| *output == expected)
            .count()
    });
    println!("of 24 renders, {with_font} have the font and {warned} the warning");
    assert_eq!(with_font + warned, 24, "{outputs:?}");
    ensure!(with_font >= 20);
    Ok(())
}
