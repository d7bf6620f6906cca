//! `framelane batch --proof`. `make bench ONLY=proofs` plants the same faults in 1,000 rows.

use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

use anyhow::{Result, ensure};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use axum::{Json, Router};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::support::server::{Turn, shared_turn};

const BATCH: &str = "batch template.json rows.json --proof proofs";

/// Runs the CLI, and checks its exit status and message.
async fn expect(turn: &Turn, arguments: &str, status: i32, message: &str) -> Result<String> {
    let output = Command::new(turn.bench.binary())
        .args(arguments.split(' '))
        .current_dir(turn.bench.scratch())
        .env_remove("FRAMELANE_URL")
        .output()
        .await?;
    let printed = String::from_utf8(output.stderr)?;
    ensure!(
        output.status.code() == Some(status) && printed.contains(message),
        "expected `{message}`; {}: {printed}",
        output.status
    );
    Ok(printed)
}

fn write(turn: &Turn, template: &Value, rows: &Value) -> std::io::Result<()> {
    fs::write(turn.bench.file("template.json"), template.to_string())?;
    fs::write(turn.bench.file("rows.json"), rows.to_string())
}

/// The row numbers of a page's cards.
fn cards(page: &str) -> Vec<usize> {
    page.split("<article id=\"row-")
        .filter_map(|card| card.split('"').next()?.parse().ok())
        .collect()
}

#[tokio::test]
async fn planted_faults_come_first() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    expect(&turn, "new year-in-review review", 0, "").await?;
    let rows = [
        "name,stats.1.value,stats.1.label,stats.2.value,stats.2.label,stats.2.photo,<i>notes",
        "Ana,5,km,5,km,,<script>alert(1)</script>",
        "Bea,5,km,5,km,,",
        "Cem,5,km,98765432109,km,,",
        "Hubert Blaine Wolfeschlegelsteinhausenbergerdorff Senior,5,km,5,km,,",
        "Dan,,,,,,",
        "Eva,5,km,5,k\u{10fffd},,",
        &format!("Fay,5,km,5,km,{},", origin.url("gone.jpg")),
    ];
    fs::write(turn.bench.file("rows.csv"), rows.join("\n"))?;
    let stale = turn.bench.file("proofs/row-00007.jpg");
    fs::create_dir(turn.bench.file("proofs"))?;
    fs::write(&stale, "from an earlier run")?;
    let batch = "batch review/template.json rows.csv --proof proofs";
    expect(&turn, batch, 1, "7 of 7 rows checked, 1 failed").await?;
    let page = fs::read_to_string(turn.bench.file("proofs/index.html"))?;
    assert_eq!(cards(&page), [7, 4, 5, 6, 1, 3, 2]);
    for text in [
        "HTTP 404",
        "list is empty",
        "missing_glyph",
        "largest stats.value: 98765432109",
        "&lt;script&gt;",
    ] {
        assert!(page.contains(text), "{text}");
    }
    assert!(!page.contains("<script") && !page.contains("<i>"));
    assert_eq!(page.matches("src=\"data:image/jpeg").count(), 6);
    assert!(!stale.try_exists()?);
    Ok(())
}

#[tokio::test]
async fn a_truncated_image_is_found_outside_the_frame() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    let png = fs::read("tests/media/framelane.png")?;
    let jpeg = fs::read("docs/examples/frames/demo.jpg")?;
    fs::write(turn.bench.file("whole.png"), &png)?;
    fs::write(turn.bench.file("half.png"), &png[..png.len() / 2])?;
    fs::write(turn.bench.file("half.jpg"), &jpeg[..jpeg.len() / 2])?;
    let template = json!({"variables": {"photo": {"type": "url"}}, "elements": [
        {"type": "text", "text": "Hello", "duration": 0.9},
        {"type": "image", "source_url": "{{photo}}", "time": 0.9, "duration": 0.1}]});
    let rows = ["whole.png", "half.png", "half.jpg"].map(|name| json!({"photo": origin.url(name)}));
    write(&turn, &template, &json!(rows))?;
    expect(&turn, BATCH, 1, "2 failed").await?;
    let page = fs::read_to_string(turn.bench.file("proofs/index.html"))?;
    assert!(page.contains("invalid_source") && page.contains("image_incomplete"));
    Ok(())
}

#[tokio::test]
async fn warnings_are_those_of_the_full_size() -> Result<()> {
    let turn = shared_turn().await?;
    let template = json!({"variables": {"width": {"type": "number"}}, "width": "{{width}}", "height": 1080,
        "elements": [{"type": "shape", "qr": "a", "width": 150, "duration": 1}]});
    write(&turn, &template, &json!([{"width": 1920}, {"width": 1921}]))?;
    expect(&turn, BATCH, 0, "1 with warnings").await?;
    let page = fs::read_to_string(turn.bench.file("proofs/index.html"))?;
    assert!(page.contains("padded_to_even") && !page.contains("qr_un"));
    Ok(())
}

#[tokio::test]
async fn a_proof_and_a_preview_list_their_corrections() -> Result<()> {
    let turn = shared_turn().await?;
    let template = json!({"variables": {"paper": {"type": "color", "default": "white"}}, "background_color": "{{paper}}",
        "width": 320, "height": 180, "elements": [{"type": "text", "text": "Hi", "duration": 1}]});
    write(
        &turn,
        &template,
        &json!([{"paper": "navy"}, {"paper": "white"}]),
    )?;
    expect(&turn, BATCH, 0, "0 failed, 0 with warnings").await?;
    let line = r##"elements[0]: text_color is "#000000", because the background is light"##;
    let page = fs::read_to_string(turn.bench.file("proofs/index.html"))?;
    let mut cards = page.split("<article id=\"row-").skip(1);
    assert!(cards.all(|card| card.contains(line) == card.starts_with('2')) && page.contains(line));
    let preview = "preview template.json --at 0,0.5 -o -";
    let printed = expect(&turn, preview, 0, "").await?;
    assert_eq!(printed, format!("corrected: {line}\n"));
    Ok(())
}

#[tokio::test]
async fn a_proof_has_its_rows_frame_and_values() -> Result<()> {
    let turn = shared_turn().await?;
    let scenes = ["#f00", "{{color}}", "#00f"].map(|color| {
        json!({"type": "scene", "duration": 1, "elements": [{"type": "shape", "shape": "rectangle", "fill": color, "duration": 1}]})
    });
    let template = json!({"output_format": "{{format}}", "thumbnail_time": "{{time}}", "elements": scenes,
        "background_image_url": "{{photo}}", "values": {"color": "#000", "format": "mp4"},
        "variables": {"color": {"type": "color"}, "format": {"type": "enum", "options": ["mp4", "png"]},
            "time": {"type": "number", "default": null}, "photo": {"type": "url", "default": null}}});
    let rows = json!([{"color": null}, {"color": "#fff"}, {"time": 2.5}, {"format": "png"}, {}, {"photo": "row-00006.jpg"}]);
    write(&turn, &template, &rows)?;
    let truncated = &include_bytes!("../media/framelane.png")[..20];
    fs::write(turn.bench.file("row-00006.jpg"), truncated)?;
    let batch = format!("{BATCH} --set color=#0f0 --rows 1-4,6");
    let printed = expect(&turn, &batch, 1, "5 of 5 rows checked, 1 failed").await?;
    assert!(printed.contains("[upload_failed]"), "{printed}");
    for (row, channels) in (1..).zip([[0, 1, 0], [1, 1, 1], [0, 0, 1], [1, 0, 0]]) {
        let frame = image::open(turn.bench.file(&format!("proofs/row-0000{row}.jpg")))?.to_rgb8();
        assert_eq!(frame.dimensions(), (480, 270));
        let is_flat = frame
            .pixels()
            .all(|pixel| pixel.0.map(|level| level / 128) == channels);
        assert!(is_flat, "row {row}");
    }
    assert!(!turn.bench.file("proofs/row-00005.jpg").try_exists()?);
    expect(
        &turn,
        &batch.replace("proofs", "."),
        1,
        "would overwrite an input",
    )
    .await?;
    expect(
        &turn,
        &format!("{BATCH} -o videos"),
        2,
        "cannot be used with",
    )
    .await?;
    Ok(())
}

/// A server that accepts every batch. `respond` gets the row number and the count of earlier previews. Returns the command.
async fn batch_on_mock(turn: &Turn, respond: fn(u64, usize) -> Response) -> Result<String> {
    let template = json!({"variables": {"row": {"type": "number"}}});
    write(
        turn,
        &template,
        &(1..=120).map(|row| json!({"row": row})).collect(),
    )?;
    let requests = Arc::new(AtomicUsize::new(0));
    let preview = move |Json(body): Json<Value>| {
        let row = body["values"]["row"].as_u64().unwrap_or_default();
        std::future::ready(respond(row, requests.fetch_add(1, SeqCst)))
    };
    let router = Router::new()
        .route(
            "/v1/batches",
            post(|_: String| async { Json(json!({"valid": true, "violations": []})) }),
        )
        .route("/v1/preview", post(preview));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    tokio::spawn(axum::serve(listener, router).into_future());
    Ok(format!("{BATCH} --server http://{address}"))
}

fn drawn(codes: &[&str]) -> Response {
    let warnings = codes
        .iter()
        .map(|code| json!({"code": code, "path": "elements[0]", "message": "<i>"}));
    Json(json!({"image": "", "layout": {"duration": 1}, "warnings": Value::from_iter(warnings)}))
        .into_response()
}

#[tokio::test]
async fn a_busy_server_is_awaited_and_repeated_warnings_are_grouped() -> Result<()> {
    let turn = shared_turn().await?;
    let batch = batch_on_mock(&turn, |row, earlier| match row {
        _ if earlier < 2 => StatusCode::TOO_MANY_REQUESTS.into_response(),
        // Both requests wait, so a third row here would exceed the concurrency.
        3.. if earlier == 2 => StatusCode::BAD_REQUEST.into_response(),
        5..=110 | 112 => drawn(&["text_shrunk", "text_shrunk"]),
        115 => drawn(&["missing_glyph"]),
        _ => drawn(&["speech_pending"]),
    })
    .await?;
    let printed = expect(&turn, &batch, 0, "0 failed, 108 with warnings").await?;
    assert_eq!(printed.matches("text_shrunk").count(), 1, "{printed}");
    assert!(!printed.contains("retrying"), "{printed}");
    let page = fs::read_to_string(turn.bench.file("proofs/index.html"))?;
    assert_eq!(cards(&page).len(), 100);
    assert_eq!(cards(&page)[..7], [5, 6, 7, 115, 120, 1, 8]);
    for text in ["107 rows", "--rows 5-110,112<", "speech_pending"] {
        assert_eq!(page.matches(text).count(), 1, "{text}");
    }
    assert!(page.contains("&lt;i&gt; (and 1 more)") && !page.contains("<i>"));
    Ok(())
}

#[tokio::test]
async fn only_successive_server_errors_stop_the_proofs() -> Result<()> {
    let turn = shared_turn().await?;
    let batch = batch_on_mock(&turn, |row, _| match row {
        10 | 20 | 30 | 40 | 51.. => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        _ => drawn(&[]),
    })
    .await?;
    expect(
        &turn,
        &format!("{batch} --rows 1-50"),
        1,
        "50 of 50 rows checked, 4 failed",
    )
    .await?;
    expect(
        &turn,
        &format!("{batch} --rows 51-120"),
        1,
        "responded with 500",
    )
    .await?;
    let page = fs::read_to_string(turn.bench.file("proofs/index.html"))?;
    assert!(page.contains("3 of 70 rows checked"));
    Ok(())
}
