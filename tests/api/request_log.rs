//! The access and audit log.

use futures::FutureExt as _;
use serde_json::json;
use tempfile::NamedTempFile;
use tracing::Dispatch;
use tracing::subscriber::{DefaultGuard, NoSubscriber};

use super::world::World;

/// Captures this thread's log in the text format.
struct Capture {
    file: NamedTempFile,
    _guard: DefaultGuard,
    /// With only one dispatcher, `tracing` disables a callsite that another thread reaches first.
    _second: Dispatch,
}

impl Capture {
    fn start(filter: &str) -> Self {
        let file = NamedTempFile::new().unwrap();
        let subscriber = tracing_subscriber::fmt()
            .with_env_filter(filter)
            .with_ansi(false)
            .with_writer(file.reopen().unwrap())
            .finish();
        Self {
            file,
            _second: Dispatch::new(NoSubscriber::new()),
            _guard: tracing::subscriber::set_default(subscriber),
        }
    }

    /// Asserts one line for each of `expected`, with all of its words, and none of `secrets`.
    fn assert_lines(&self, expected: &[&str], secrets: &[&str]) {
        let log = std::fs::read_to_string(self.file.path()).unwrap();
        assert_eq!(log.lines().count(), expected.len(), "{log}");
        for (line, words) in log.lines().zip(expected) {
            for word in words
                .split(' ')
                .chain(["request_id=", "duration_ms=", "peer=127.0.0.1"])
            {
                assert!(line.contains(word), "no {word} in {line}");
            }
        }
        for secret in secrets {
            assert!(!log.contains(secret), "{secret} in {log}");
        }
    }
}

#[tokio::test]
async fn the_access_log_has_no_query_signature_or_filename() {
    let world = World::new();
    let job = world.submit().await;
    world.complete(job, b"video").await;
    let key = world.key(Some("default"));
    let log = Capture::start("access=debug,audit=info");
    let download = world
        .ask("GET", &format!("/v1/renders/{job}/download"), Some(&key))
        .await;
    let url = download.header("location").unwrap();
    for path in [
        url,
        "/v1/renders?private=1",
        "/private%0Aline",
        "/healthz",
        "/readyz",
        "/metrics",
    ] {
        world.get(path).await;
    }
    let expected = [
        r#"DEBUG access method="GET" route="/v1/renders/{id}/download" status=302 workspace="default" key=key_"#,
        "/files/{render}/{part}/{filename} status=200",
        "/v1/renders status=401",
        "unmatched status=404",
    ];
    let signature = url.rsplit_once("signature=").unwrap().1;
    log.assert_lines(&expected, &[&key, signature, "holiday", "private", "?"]);
}

#[tokio::test]
async fn the_audit_log_has_authors_and_only_validated_changes() {
    let world = World::new();
    let admin = world.key(None);
    let admin = Some(admin.as_str());
    let log = Capture::start("access=info,audit=info");
    let body = json!({"workspace": "films", "scope": "write", "name": "private"});
    let created = world
        .ask_with("POST", "/admin/v1/keys", admin, &body)
        .await
        .json();
    let id = created["id"].as_str().unwrap();
    let secret = created["key"].as_str().unwrap();
    let films = "/admin/v1/workspaces/films";
    let mistaken = format!("/admin/v1/keys/{secret}");
    for (method, path, key, body) in [
        ("GET", films, admin, json!({})),
        ("PATCH", films, None, json!({})),
        ("POST", "/v1/renders", Some(secret), json!({})),
        ("GET", "/v1/webhooks/secret", Some(secret), json!({})),
        ("PATCH", films, admin, json!({"status": "suspended"})),
        ("PATCH", films, admin, json!({"status": "private\nline"})),
        (
            "PATCH",
            "/admin/v1/workspaces/a%0Ab?private",
            admin,
            json!({}),
        ),
        ("DELETE", mistaken.as_str(), admin, json!({})),
    ] {
        world.ask_with(method, path, key, &body).await;
    }
    // The client disconnects during the commit.
    let erase = format!("{films}/erase");
    assert!(world.ask("POST", &erase, admin).now_or_never().is_none());
    log.assert_lines(
        &[
            &format!(r#"INFO audit status=201 key=key_ change="{id}""#),
            &format!(r#"status=403 workspace="films" key={id}"#),
            r#"status=200 path="/admin/v1/workspaces/films" change= suspended"#,
            "status=422",
            "status=400 a%0Ab",
            "DELETE status=404",
            "status=499 key=key_ films/erase",
        ],
        &[secret, "private", "?"],
    );
}
