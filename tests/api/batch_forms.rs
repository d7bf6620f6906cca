//! A batch as a form, and what its dry run reports of the file.

use axum::http::Request;
use serde_json::{Value, json};

use super::batches::path_of;
use super::projects::assert_has;
use super::world::{Answer, World};

const PEOPLE: &[u8] = include_bytes!("../fixtures/people.xlsx");
const DRY_RUN: [(&str, &[u8]); 2] = [("dry_run", b"true"), ("include_rows", b"true")];

fn template() -> String {
    let template = json!({"width": 320, "height": 180, "variables": {
        "name": {"type": "text"}, "photo": {"type": "url", "default": "https://a.example/default.png"}}, "elements": [
        {"type": "image", "source_url": "{{photo}}", "duration": 1}, {"type": "text", "text": "{{name}}", "duration": 1}]});
    template.to_string()
}

fn form(boundary: &str, parts: &[(&str, &[u8])]) -> Vec<u8> {
    let mut body = Vec::new();
    for (name, content) in parts {
        let head =
            format!("--{boundary}\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n");
        body.extend([head.as_bytes(), content, b"\r\n"].concat());
    }
    body.extend(format!("--{boundary}--\r\n").bytes());
    body
}

async fn send(world: &World, key: &str, boundary: &str, body: Vec<u8>) -> Answer {
    let request = Request::post("/v1/batches")
        .header("idempotency-key", key)
        .header(
            "content-type",
            format!("multipart/form-data; boundary={boundary}"),
        );
    world.send(request.body(body.into()).unwrap()).await
}

async fn dry_run(world: &World, template: &str, rows: &str, fields: &[(&str, &[u8])]) -> Value {
    let parts = [
        ("render_request", template.as_bytes()),
        ("rows", rows.as_bytes()),
    ];
    let body = form("x", &[&parts, &DRY_RUN, fields].concat());
    let response = send(world, "dry", "x", body).await;
    assert_has(&response, 200, "valid");
    response.json()
}

#[tokio::test]
async fn a_form_is_replayed_whatever_its_boundary_and_order() {
    let world = World::new();
    let template = template();
    let post = async |key: &str, boundary: &str, parts: &[(&str, &[u8])]| {
        send(&world, key, boundary, form(boundary, parts)).await
    };
    let design = ("render_request", template.as_bytes());
    for (key, file) in [("csv", &b"name\nAna\nBo\n"[..]), ("workbook", PEOPLE)] {
        let path = path_of(&post(key, "One", &[design, ("rows", file)]).await);
        let replay = post(key, "Another", &[("rows", file), design]).await;
        assert_has(&replay, 200, &path["/v1/batches/".len()..]);
        let rows = world.get(&format!("{path}/rows")).await.json();
        assert_eq!(rows["data"][1]["values"], json!({"name": "Bo"}));
        assert_eq!(rows["data"][1]["file_row"], 3);
        let other_rows = post(key, "One", &[design, ("rows", b"name\nCy\n")]).await;
        assert_has(&other_rows, 409, "idempotency_conflict");
        let values = ("values", &br#"{"name": "Di"}"#[..]);
        let other_values = post(key, "One", &[design, values, ("rows", file)]).await;
        assert_has(&other_values, 409, "idempotency_conflict");
    }
    let batches = world.get("/v1/batches").await.json();
    assert_eq!(batches["data"].as_array().unwrap().len(), 2);
}

#[tokio::test]
async fn a_bad_form_is_an_error_that_names_its_part() {
    let world = World::new();
    let template = template();
    let design = ("render_request", template.as_bytes());
    let rows = ("rows", &b"name\nAna\n"[..]);
    let large = vec![b'a'; 16 << 20];
    for (parts, status, text) in [
        (vec![design], 400, "one part `rows`"),
        (vec![design, rows, rows], 400, "one part `rows`"),
        (vec![design, design, rows], 400, "more than once"),
        (
            vec![design, rows, ("value", b"{}")],
            400,
            r#""suggestion":"values""#,
        ),
        (
            vec![design, rows, ("values", b"1,\"limit\":1")],
            400,
            "`values` must be JSON",
        ),
        (vec![design, rows, ("where", b"\xff")], 400, "UTF-8"),
        (
            vec![design, rows, ("files", br#"{"a": "b.png"}"#)],
            422,
            "HTTP(S) URL",
        ),
        (
            vec![design, rows, ("header_row", b"2")],
            422,
            "file row 2 names no variable",
        ),
        (
            vec![design, ("rows", PEOPLE), ("sheet", b"None")],
            422,
            r#""path":"sheet""#,
        ),
        (vec![rows], 422, "project_id or render_request"),
        (vec![rows; 257], 400, "at most 256 parts"),
        (vec![design, ("rows", &large)], 413, "body_too_large"),
    ] {
        assert_has(
            &send(&world, "k", "x", form("x", &parts)).await,
            status,
            text,
        );
    }
    let whole = form("x", &[design, rows]);
    let truncated = whole[..whole.len() - 10].to_vec();
    for (boundary, body) in [("x", truncated), ("y", whole.clone()), ("", whole)] {
        assert_has(
            &send(&world, "k", boundary, body).await,
            400,
            "not a valid form",
        );
    }
}

#[tokio::test]
async fn a_dry_run_reports_the_header_and_the_local_files() {
    let world = World::new();
    let template = template();
    let file = "Spring sale;;\n\nKunde;Bild;Preis\nAna;ana.png;5\nBo;https://a.example/b.png;6\nCy;ana.png;7\n";
    let guessed = dry_run(&world, &template, file, &[]).await;
    assert_eq!(guessed["valid"], false);
    assert_eq!(guessed["header"]["file_row"], 3);
    let column = json!({"name": "Kunde", "sample": "Ana", "matches": null});
    assert_eq!(guessed["header"]["columns"][0], column);
    let title = json!({"file_row": 1, "cells": ["Spring sale", "", ""]});
    assert_eq!(guessed["header"]["first_rows"][0], title);

    // A row has more commas than the header has cells, of which one is blank and one a number.
    let prose = "Stand:;März\n;Kunde;2026;Text\n1;Ana;5;rot, blau, gelb, grün, weiß\n2;Bo;6;rot\n";
    let header = &dry_run(&world, &template, prose, &[]).await["header"];
    assert_eq!(header["file_row"], 2);
    assert_eq!(header["columns"][3]["name"], "Text");

    let columns = ("columns", &br#"{"name": "Kunde", "photo": "Bild"}"#[..]);
    let mapped = dry_run(&world, &template, file, &[columns]).await;
    assert_eq!(mapped["valid"], false);
    assert_eq!(
        mapped["local_files"],
        json!([{"path": "ana.png", "link": null}])
    );
    let files = ("files", &br#"{"ana.png": "https://a.example/a.png"}"#[..]);
    let attached = dry_run(&world, &template, file, &[columns, files]).await;
    assert_eq!(attached["valid"], true, "{attached}");
    let values = json!({"name": "Cy", "photo": "https://a.example/a.png"});
    assert_eq!(
        attached["rows"][2],
        json!({"row": 3, "file_row": 6, "values": values})
    );

    // The title names a variable, and the header does not.
    let file = "Photo\nKunde,Ort\nAna,Ulm\n";
    let found = dry_run(&world, &template, file, &[]).await;
    assert_eq!(found["header"]["columns"][0]["matches"], "photo");
    let fields = [("header_row", &b"2"[..]), ("column", b"name={{ row[0] }}")];
    let chosen = dry_run(&world, &template, file, &fields).await;
    assert_eq!(
        chosen["rows"],
        json!([{"row": 1, "file_row": 3, "values": {"name": "Ana"}}])
    );
}

#[tokio::test]
async fn a_whole_file_can_be_one_group() {
    let world = World::new();
    let list = json!({"type": "list", "fields": {"name": {"type": "text"}}});
    let template = json!({"duration": 1, "variables": {"people": list}}).to_string();
    let items = json!({"people": [{"name": "Ana"}, {"name": "Bo"}]});
    for file in [
        "name\nAna\nBo\n",
        "{\"name\": \"Ana\"}\n{\"name\": \"Bo\"}\n",
    ] {
        let checked = dry_run(&world, &template, file, &[("group_by", b"*")]).await;
        assert_eq!(checked["row_count"], 1, "{checked}");
        assert_eq!(checked["rows"][0]["values"], items);
    }
}

#[tokio::test]
async fn a_form_is_read_as_clients_write_it() {
    let world = World::new();
    let template = template();
    let csv = &b"name\nAna\nBo\n"[..];
    let array = "\u{feff}[\n  {\"name\": \"Ana\"},\n  {\"name\": \"Bo\"}\n]\n".as_bytes();
    let parts = |rows, dry_run| {
        [
            ("render_request", template.as_bytes()),
            ("rows", rows),
            ("dry_run", dry_run),
            ("include_rows", b"on"),
            ("values", b""),
            ("sheet", b""),
            ("limit", b" "),
        ]
    };
    for (rows, ending) in [
        (csv, ""),
        (csv, "\r\n"),
        (csv, "\r\nAn epilogue.\r\n"),
        (array, "\r\n"),
    ] {
        let mut body = form("x", &parts(rows, &b"True"[..]));
        body.truncate(body.len() - 2);
        body.extend(ending.bytes());
        let response = send(&world, "dry", "x", body).await;
        assert_has(&response, 200, r#"{"name":"Bo"}"#);
    }
    let unsure = send(&world, "dry", "x", form("x", &parts(csv, b"maybe"))).await;
    assert_has(&unsure, 400, "`dry_run` must be true or false");
    let mut cut = form("x", &parts(csv, b"true"));
    cut.truncate(cut.len() - 4);
    assert_has(
        &send(&world, "dry", "x", cut).await,
        400,
        "not a valid form",
    );
    let document = world.get("/openapi.json").await.json();
    let form = &document["components"]["schemas"]["BatchForm"];
    assert_eq!(form["properties"]["rows"]["format"], "binary");
}
