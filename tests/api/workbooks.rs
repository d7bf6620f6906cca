//! Workbooks in batches, lists and `POST /v1/workbooks/csv`, with the real child process.

use std::path::PathBuf;
use std::process::Command;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use axum::http::Request;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use framelane::edge::WorkbookConverter;
use framelane::roles::edge::workbooks::Converter;
use framelane_template::{SheetCsv, SheetOptions, WorkbookError};
use futures::future::{BoxFuture, join_all};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use super::projects::{assert_has, project};
use super::world::{Answer, World};
use crate::support::binary::binary;
use crate::support::skip;
use crate::support::workbooks::Workbook;

const PEOPLE: &[u8] = include_bytes!("../fixtures/people.xlsx");

/// The real converter, which also counts its concurrent processes.
#[derive(Default)]
pub(crate) struct Conversions {
    running: AtomicUsize,
    peak: AtomicUsize,
    /// Runs instead of the binary.
    wrapper: OnceLock<PathBuf>,
}

impl WorkbookConverter for Conversions {
    fn to_csv<'a>(
        &'a self,
        file: &'a [u8],
        options: &'a SheetOptions,
    ) -> BoxFuture<'a, Result<SheetCsv, WorkbookError>> {
        Box::pin(async move {
            let running = self.running.fetch_add(1, Ordering::Relaxed) + 1;
            self.peak.fetch_max(running, Ordering::Relaxed);
            let program = self.wrapper.get().map_or(binary(), PathBuf::as_path);
            let converter = Converter::new(program);
            let conversion = converter.to_csv(file, options).await;
            self.running.fetch_sub(1, Ordering::Relaxed);
            conversion
        })
    }
}

async fn convert(world: &World, key: &str, query: &str, file: &[u8]) -> Answer {
    let request = Request::post(format!("/v1/workbooks/csv{query}"))
        .header("authorization", format!("Bearer {key}"))
        .header("content-type", "application/octet-stream");
    world
        .send(request.body(file.to_vec().into()).unwrap())
        .await
}

#[tokio::test]
async fn a_workbook_becomes_csv_or_an_error_that_names_the_field() {
    let world = World::new();
    let key = world.key(Some("a"));
    let convert = async |query, file| convert(&world, &key, query, file).await;
    assert_eq!(convert("", PEOPLE).await.bytes, "name\nAna\nBo\n");
    assert_eq!(convert("?sheet=Late", PEOPLE).await.bytes, "name\nCy\n");
    let unknown = convert("?sheet=Early%0A%00", PEOPLE).await;
    assert_has(&unknown, 422, r#""path":"sheet""#);
    assert_has(&unknown, 422, "People");
    assert_has(&convert("", &PEOPLE[..900]).await, 422, r#""path":"body""#);
}

/// It draws a price, and those of a list.
fn price_template() -> Value {
    let price = json!({"type": "text", "default": "", "max_length": 6});
    let items = json!({"type": "list", "default": [], "fields": {"price": price}});
    json!({"width": 320, "height": 180, "variables": {"price": price, "items": items}, "elements": [
        {"type": "text", "text": "From {{price}} {{ items|join(' ', attribute='price') }}", "duration": 1}]})
}

#[tokio::test]
async fn a_batch_takes_a_workbook_as_its_body_or_in_json() {
    let world = World::new();
    let id = project(&world, &price_template())
        .await
        .replace("/v1/projects/", "");
    let file = Workbook::of_prices().bytes();
    let post = async |options: &str| {
        let query = format!("project_id={id}&dry_run=true&include_rows=true{options}");
        let request = Request::post(format!("/v1/batches?{query}")).header(
            "content-type",
            "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
        );
        world.send(request.body(file.clone().into()).unwrap()).await
    };
    assert_has(&post("").await, 422, r#""path":"filtered_rows""#);
    assert_has(&post("&sheet=B").await, 422, r#""path":"sheet""#);
    assert_has(&post("&filtered_rows=all").await, 400, "skip, read");
    assert_eq!(post("&filtered_rows=read").await.json()["row_count"], 2);
    let expected = json!([{"row": 1, "file_row": 2, "values": {"price": "$19.99"}}]);
    assert_eq!(
        post("&sheet=A&filtered_rows=skip").await.json()["rows"],
        expected
    );
    let rows = json!({"workbook": BASE64_STANDARD.encode(&file), "filtered_rows": "skip"});
    let body = json!({"project_id": id, "rows": rows, "dry_run": true, "include_rows": true});
    assert_eq!(
        world.post("/v1/batches", &body).await.json()["rows"],
        expected
    );
}

#[tokio::test]
async fn a_list_takes_a_workbook_in_base64() {
    let world = World::new();
    let project = project(&world, &price_template()).await;
    let workbook = BASE64_STANDARD.encode(Workbook::of_prices().bytes());
    // Only the text of the first price, and not its value, is short enough.
    for (items, status, text) in [
        (
            json!({"workbook": workbook, "filtered_rows": "skip"}),
            202,
            "render_",
        ),
        (
            json!({"workbook": workbook, "filtered_rows": "read", "where": "price < 20"}),
            202,
            "render_",
        ),
        (
            json!({"workbook": workbook, "filtered_rows": "read"}),
            422,
            "9 characters exceed",
        ),
        (
            json!({"workbook": workbook}),
            422,
            "values.items.filtered_rows",
        ),
        (
            json!({"workbook": workbook, "csv": "price"}),
            422,
            "values.items.csv",
        ),
        (json!({"workbook": "prices.xlsx"}), 422, "in Base64"),
        (json!({"workbook": "AAAA"}), 422, "values.items.workbook"),
    ] {
        let values = json!({"items": items});
        let mut request = price_template();
        request["values"] = values.clone();
        assert_has(&world.post("/v1/renders", &request).await, status, text);
        let of_project = world
            .post(&format!("{project}/renders"), &json!({"values": values}))
            .await;
        assert_has(&of_project, status, text);
    }
}

#[tokio::test]
async fn a_small_workbook_that_exhausts_memory_is_rejected() {
    let world = World::new();
    let key = world.key(Some("a"));
    let long_format = Workbook {
        styles: 5_000,
        format: format!("d;{}<", "0".repeat(97)).repeat(1_000),
        ..Workbook::default()
    };
    let renamed_part = Workbook {
        part: "book.xml",
        sheets: 300_000,
        target: "a".repeat(4_000),
        ..Workbook::default()
    };
    for workbook in [Workbook::with_long_path(), long_format, renamed_part] {
        let response = convert(&world, &key, "", &workbook.bytes()).await;
        assert_has(&response, 422, "limit_exceeded");
        assert_has(&response, 422, "exceeds the limit of 256 MiB of memory");
    }
}

#[tokio::test]
async fn sheets_that_name_one_large_part_are_stopped_at_the_time_limit() {
    let workbook = Workbook {
        sheets: 20,
        rows: "<row/>".repeat(10_000_000),
        ..Workbook::default()
    };
    let converter = Converter {
        cpu_seconds: 1,
        ..Converter::new(binary())
    };
    let error = converter
        .to_csv(&workbook.bytes(), &SheetOptions::default())
        .await
        .unwrap_err();
    assert!(matches!(error, WorkbookError::TooLarge(_)), "{error}");
    assert!(error.to_string().contains("1 s of CPU time"), "{error}");
}

#[tokio::test]
async fn a_sheet_near_the_limit_of_its_csv_is_converted() {
    let world = World::new();
    let cell = "a".repeat(1_000);
    let row = format!(r#"<row><c t="inlineStr"><is><t>{cell}</t></is></c></row>"#);
    let workbook = Workbook {
        rows: row.repeat(16_000),
        ..Workbook::default()
    };
    let response = convert(&world, &world.key(Some("a")), "", &workbook.bytes()).await;
    assert_eq!(response.status, 200);
    assert!(response.bytes == format!("{cell}\n").repeat(16_000));
}

#[tokio::test]
async fn a_workspace_has_one_conversion_at_a_time_and_a_server_two() {
    for (workspaces, peak) in [(["a", "a", "a"], 1), (["a", "b", "c"], 2)] {
        let world = World::new();
        let keys = workspaces.map(|workspace| world.key(Some(workspace)));
        for response in join_all(keys.iter().map(|key| convert(&world, key, "", PEOPLE))).await {
            assert_eq!(response.status, 200);
        }
        assert_eq!(world.conversions.peak.load(Ordering::Relaxed), peak);
    }
}

#[tokio::test]
async fn a_converter_that_does_not_work_is_no_fault_of_the_file() {
    for program in ["/nonexistent", "/bin/false", "/bin/true"] {
        let error = Converter::new(program)
            .to_csv(PEOPLE, &SheetOptions::default())
            .await;
        assert!(matches!(error, Err(WorkbookError::Process(_))), "{error:?}");
    }
}

/// The number of seccomp filters of a process. `None` if it has ended, or the kernel does not say.
fn seccomp_filters(process: &str) -> Option<u32> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let (_, rest) = status.split_once("Seccomp_filters:")?;
    rest.split_whitespace().next()?.parse().ok()
}

#[tokio::test]
async fn the_converter_is_sandboxed_and_the_response_says_if_it_was_killed() {
    let Some(inherited) = seccomp_filters("self") else {
        return skip::report("the kernel does not report seccomp filters");
    };
    let directory = tempfile::tempdir().unwrap();
    let [source, wrapper, pid_file] =
        ["source", "wrapper", "wrapper.pid"].map(|name| directory.path().join(name));
    let script = format!(
        "#!/bin/sh\necho $$ > \"$0.pid\"\nexec '{}' \"$@\"\n",
        binary().display()
    );
    std::fs::write(&source, script).unwrap();
    // A file that this process has written may still be open in another test's fork, and then cannot be executed.
    let installed = Command::new("install").args([&source, &wrapper]).status();
    assert!(installed.unwrap().success());
    let world = World::new();
    world.conversions.wrapper.set(wrapper).unwrap();
    let key = world.key(Some("a"));
    let slow = Workbook {
        sheets: 2_000,
        rows: "<row/>".repeat(200_000),
        ..Workbook::default()
    };
    let file = slow.bytes();
    let kill_once_sandboxed = async {
        loop {
            let pid = std::fs::read_to_string(&pid_file).unwrap_or_default();
            if let Some(pid) = pid.strip_suffix('\n')
                && seccomp_filters(pid) > Some(inherited)
            {
                let pid = Pid::from_raw(pid.parse().unwrap()).unwrap();
                return kill_process(pid, Signal::KILL).unwrap();
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    let (response, killed) = tokio::join!(
        convert(&world, &key, "", &file),
        tokio::time::timeout(Duration::from_secs(60), kill_once_sandboxed),
    );
    killed.expect("the converter has no seccomp filter");
    assert_has(&response, 503, "killed by SIGKILL");
    assert_eq!(response.code(), "not_ready");
}
