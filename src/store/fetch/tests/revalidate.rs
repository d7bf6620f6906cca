//! When a URL's earlier download may be reused.

use super::resume::{answer, scripted};
use super::*;

const OLD: &str = "Last-Modified: Tue, 01 Jul 2025 09:00:00 GMT\r\n";
const OLDER: &str = "Last-Modified: Tue, 01 Jul 2025 08:00:00 GMT\r\n";
const JUST_NOW: &str = "Last-Modified: Tue, 01 Jul 2025 10:00:00 GMT\r\n";

fn response(status: &str, fields: &str, body: &str) -> Vec<u8> {
    let fields = format!("Date: Tue, 01 Jul 2025 10:00:00 GMT\r\nConnection: close\r\n{fields}");
    answer(status, &fields, body.len(), body)
}

/// What the second of two fetches gives, and whether any request was conditional.
async fn fetched_twice(responses: Vec<Vec<u8>>) -> (Bytes, bool) {
    let (bench, (url, requests)) = (Bench::new(), scripted(responses).await);
    let url = format!("{url}?token");
    bench.fetch(&url).await.unwrap();
    let object = bench.fetch(&url).await.unwrap();
    let validators = std::fs::read_to_string(bench.directory.path().join("validators.json"));
    assert!(!validators.unwrap_or_default().contains("token"));
    let is_conditional = requests
        .await
        .unwrap()
        .iter()
        .any(|request| request.contains("\nif-"));
    (bench.store.get(&object.key).await.unwrap(), is_conditional)
}

#[tokio::test]
async fn a_download_is_reused_only_for_the_same_version_of_the_same_url() {
    let ok = |fields: &str, body| response("200 OK", fields, body);
    let unchanged = |fields: &str| response("304 Not Modified", fields, "");
    let to = |path| response("302 Found", &format!("Location: {path}\r\n"), "");
    let (tag, other_tag) = ("ETag: \"1\"\r\n", "ETag: \"2\"\r\n");
    let no_store = format!("{tag}Cache-Control: private, No-Store\r\n");
    for (what, responses, expected) in [
        (
            "same date",
            vec![ok(OLD, "one"), unchanged(OLD)],
            ("one", true),
        ),
        (
            "304 without a date",
            vec![ok(OLD, "one"), unchanged(""), ok(OLD, "two")],
            ("one", true),
        ),
        (
            "same redirect",
            vec![to("/a"), ok(OLD, "one"), to("/a"), unchanged(OLD)],
            ("one", true),
        ),
        (
            "rolled back",
            vec![ok(OLD, "one"), unchanged(OLDER), ok(OLDER, "two")],
            ("two", true),
        ),
        (
            "rolled back, no date",
            vec![ok(OLD, "one"), unchanged(""), ok(OLDER, "two")],
            ("two", true),
        ),
        (
            "other tag",
            vec![ok(tag, "one"), unchanged(other_tag), ok(other_tag, "two")],
            ("two", true),
        ),
        (
            "other redirect",
            vec![to("/a"), ok(OLD, "one"), to("/b"), ok(OLD, "two")],
            ("two", false),
        ),
        (
            "weak date",
            vec![ok(JUST_NOW, "one"), ok(JUST_NOW, "two")],
            ("two", false),
        ),
        (
            "tag of a weak date",
            vec![ok(&format!("{tag}{JUST_NOW}"), "one"), ok(tag, "two")],
            ("two", false),
        ),
        (
            "no-store",
            vec![ok(&no_store, "one"), ok(tag, "two")],
            ("two", false),
        ),
    ] {
        assert_eq!(
            fetched_twice(responses).await,
            (expected.0.into(), expected.1),
            "{what}"
        );
    }
}

#[tokio::test]
async fn a_download_does_not_resume_by_date_from_another_url() {
    let to = |path| response("302 Found", &format!("Location: {path}\r\n"), "");
    let cut = answer(
        "200 OK",
        &format!("Date: Tue, 01 Jul 2025 10:00:00 GMT\r\n{OLD}"),
        6,
        "one",
    );
    let (url, requests) = scripted(vec![
        to("/a"),
        cut,
        to("/b"),
        response("200 OK", OLD, "twotwo"),
    ])
    .await;
    Bench::new().fetch(&url).await.unwrap();
    assert!(!requests.await.unwrap()[3].contains("range:"));
}
