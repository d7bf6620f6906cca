//! Erasure leaves nothing of a workspace but its usage, and an operator's changes hold in the whole cluster.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use chaos::claim::Bench;
use chaos::client::{Client, Keys};
use chaos::cluster::{Cluster, leader, other};
use chaos::node::{Node, NodeOptions};
use chaos::origin::{Origin, Trouble};
use chaos::provider::{self, Provider};
use chaos::receiver::Receiver;
use chaos::s3::{Operation, S3Server};
use cluster::coordinator::Timing;
use futures::future::try_join_all;
use serde_json::{Value, json};

use super::caches::files;
use super::observe::{metric, wait_until};
use crate::support::server::{node, shared_turn};

const MARKER: &str = "Quetzalcoatl";
const SVG: &str = "image/svg+xml";
const WORKSPACE: &str = "/admin/v1/workspaces/a";
const BUCKET: &str = "s3/media/framelane";

async fn get(client: &Client, path: &str) -> Result<Value> {
    Ok(client.call("GET", path, None).await?.body)
}

/// The body of a request that must succeed.
async fn send(client: &Client, method: &str, path: &str, body: Value) -> Result<Value> {
    let response = client.call(method, path, Some(&body)).await?;
    ensure!(response.status < 300, "{path}: {}", response.body);
    Ok(response.body)
}

fn text(value: &Value) -> Result<&str> {
    value
        .as_str()
        .with_context(|| format!("{value} is no string"))
}

async fn until_status(client: &Client, path: &str, status: &str) -> Result<()> {
    wait_until(&format!("{path} is {status}"), async || {
        let body = get(client, path).await?;
        ensure!(body["status"] != "failed", "{body}");
        Ok(body["status"] == status)
    })
    .await
}

/// Creates something in `collection`, and returns its ID once it has completed.
async fn complete(client: &Client, collection: &str, body: &Value) -> Result<String> {
    let id = client.make(collection, body).await?;
    until_status(client, &format!("{collection}/{id}"), "completed").await?;
    Ok(id)
}

fn image(note: &str) -> Vec<u8> {
    format!(r#"<svg xmlns="http://www.w3.org/2000/svg" width="8" height="8"><desc>{note}</desc><rect width="8" height="8"/></svg>"#).into_bytes()
}

/// The URL of an image that contains its name.
fn serve(origin: &Origin, name: &str) -> Result<String> {
    let name = format!("{name}.svg");
    fs::write(origin.root().join(&name), image(&name))?;
    Ok(origin.url(&name))
}

fn composition(title: &str, images: &[&str]) -> Value {
    let mut elements = vec![json!({"type": "text", "text": title, "font_size": 12, "duration": 1})];
    for url in images {
        elements.push(json!({"type": "image", "source_url": url, "duration": 1}));
    }
    json!({"width": 160, "height": 90, "frame_rate": 5, "elements": elements})
}

fn batch(rows: usize, images: &[&str]) -> Value {
    let mut template = composition("{{name}}", images);
    template["variables"] = json!({"name": {"type": "text"}});
    let rows = Vec::from_iter((0..rows).map(|row| json!({"name": format!("{MARKER} {row}")})));
    json!({"render_request": template, "rows": rows, "metadata": {"note": MARKER}})
}

async fn create_upload(client: &Client, name: &str) -> Result<Value> {
    let upload = json!({"content_type": SVG, "filename": format!("{name}.svg")});
    send(client, "POST", "/v1/uploads", upload).await
}

async fn put_image(client: &Client, url: &Value, note: &str) -> Result<()> {
    let response = client.api().put(text(url)?, SVG, image(note)).await?;
    ensure!(response.status < 300, "{response:?}");
    Ok(())
}

async fn start_erasure(admin: &Client) -> Result<()> {
    send(admin, "PATCH", WORKSPACE, json!({"status": "suspended"})).await?;
    let response = admin
        .call("POST", &format!("{WORKSPACE}/erase"), None)
        .await?;
    ensure!(response.status == 202, "{response:?}");
    Ok(())
}

fn is_marked(file: &Path) -> bool {
    String::from_utf8_lossy(&fs::read(file).unwrap_or_default()).contains(MARKER)
}

/// Fails if the bucket has an object of any workspace but `ab`, whose records have these IDs.
fn ensure_only_of_ab(bench: &Bench, ids: &[&str]) -> Result<()> {
    let bucket = bench.file(BUCKET);
    for file in files(&bucket) {
        let key = file.strip_prefix(&bucket)?.display().to_string();
        let mut allowed = ids
            .iter()
            .chain(&["segments/ab/", "markers/", "probe/", "acts-v1/"]);
        ensure!(
            allowed.any(|part| key.contains(*part)) && !is_marked(&file),
            "{key} is left"
        );
    }
    Ok(())
}

/// A backup has the state in the format of a snapshot.
async fn back_up(server: &Node, file: PathBuf) -> Result<PathBuf> {
    let path = file.display().to_string();
    server.options().call(&["cluster", "backup", &path]).await?;
    Ok(file)
}

/// Stores the marker in every kind of data that a client can create.
async fn plant(client: &Client, origin: &Origin, receiver: &Receiver) -> Result<()> {
    let source = |kind: &str| serve(origin, &format!("{MARKER}-{kind}"));
    let hook = format!("{}?{MARKER}", receiver.url);
    client.make("/v1/webhooks", &json!({"url": hook})).await?;

    let upload = create_upload(client, MARKER).await?;
    put_image(client, &upload["upload_url"], MARKER).await?;
    let import = client
        .make("/v1/imports", &json!({"url": source("import")?}))
        .await?;
    let import = format!("/v1/imports/{import}");
    until_status(client, &import, "ready").await?;
    let import = get(client, &import).await?;
    let download = source("render")?;
    let images = [
        text(&upload["source_url"])?,
        text(&import["source_url"])?,
        download.as_str(),
    ];
    let font = include_bytes!("../fonts/bebas-neue.woff2");
    fs::write(origin.root().join("font.woff2"), font)?;
    let mut render = composition(MARKER, &images);
    render["elements"][0]["font_url"] = json!(origin.url("font.woff2"));
    render["metadata"] = json!({"note": MARKER});
    render["output_filename"] = json!(MARKER);
    let id = client
        .submit_under(MARKER, &render.to_string())
        .await?
        .id()?;
    until_status(client, &format!("/v1/renders/{id}"), "completed").await?;
    wait_until("the event is sent", async || {
        Ok(receiver.has_received(&id, "render.completed"))
    })
    .await?;
    // Its summary stays, and its deletion is still queued when the erasure starts.
    let mut purged = composition("Purged", &[]);
    purged["metadata"] = json!({"note": MARKER});
    let id = complete(client, "/v1/renders", &purged).await?;
    let response = client
        .call("POST", &format!("/v1/renders/{id}/purge"), None)
        .await?;
    ensure!(response.status == 200, "{response:?}");

    let project = json!({"name": MARKER, "render_request": render});
    client.make("/v1/projects", &project).await?;
    complete(client, "/v1/batches", &batch(1, &[])).await?;
    let speech = json!({"text": MARKER, "provider": provider::NAME});
    let task = client.make("/v1/tasks/speak", &speech).await?;
    until_status(client, &format!("/v1/tasks/{task}"), "completed").await?;
    // Like that of an expired job, a preview's download is in no record.
    let preview = composition(MARKER, &[source("preview")?.as_str()]);
    send(client, "POST", "/v1/preview", preview).await?;
    send(
        client,
        "POST",
        "/v1/probe",
        json!({"source_url": source("probe")?}),
    )
    .await?;

    let multipart =
        json!({"content_type": SVG, "size_bytes": image(MARKER).len(), "multipart": true});
    let multipart = send(client, "POST", "/v1/uploads", multipart).await?;
    put_image(client, &multipart["parts"][0]["url"], MARKER).await?;
    let pending = create_upload(client, MARKER).await?;
    let mut waiting = composition(MARKER, &[text(&pending["source_url"])?]);
    waiting["webhook_url"] = json!(hook);
    client.make("/v1/renders", &waiting).await.map(drop)
}

#[tokio::test]
async fn no_object_cache_or_snapshot_has_the_data_of_an_erased_workspace() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let s3 = S3Server::start(&bench.file("s3"), &["media"]).await?;
    let origin = bench.origin().await?;
    let receiver = Receiver::start().await?;
    let provider = Provider::start().await?;
    let options = provider
        .configure(node().in_bucket(&s3, "media").slots(1), &[])
        .with("SPEECH__MODEL", &"off")
        .with("CACHE__MAX_BYTES", &"1 GiB")
        .segment_cache(1 << 30);
    let options = Cluster::new(1, &options).await?.servers();
    let server = options[0].start().await?;
    let keys = Keys::new(&server.api()?).await?;
    let admin = keys.admin();
    send(
        admin,
        "POST",
        "/admin/v1/keys",
        json!({"workspace": "a", "name": MARKER}),
    )
    .await?;
    let erased = keys.client("a").await?;
    let neighbour = keys.client("ab").await?;

    // Both download the same URL and upload the same bytes.
    let shared = serve(&origin, "shared")?;
    let mut upload = Value::Null;
    let mut render = String::new();
    for client in [&erased, &neighbour] {
        upload = create_upload(client, "logo").await?;
        put_image(client, &upload["upload_url"], "logo").await?;
        let request = composition("Before", &[shared.as_str(), text(&upload["source_url"])?]);
        render = complete(client, "/v1/renders", &request).await?;
    }
    Box::pin(plant(&erased, &origin, &receiver)).await?;
    let has_marker = |directory: &Path| files(directory).iter().any(|file| is_marked(file));
    for kind in [
        "jobs", "uploads", "sources", "projects", "batches", "webhooks",
    ] {
        ensure!(has_marker(&bench.file(BUCKET).join(kind)), "{kind}");
    }
    ensure!(!files(&bench.file(BUCKET).join("segments/a")).is_empty());
    ensure!(has_marker(&server.data_dir().join("cache")));
    ensure!(is_marked(&back_up(&server, bench.file("before")).await?));

    start_erasure(admin).await?;
    until_status(admin, WORKSPACE, "erased").await?;
    ensure_only_of_ab(bench, &[render.as_str(), text(&upload["id"])?])?;
    ensure!(!is_marked(&back_up(&server, bench.file("after")).await?));
    let request = composition("After", &[shared.as_str(), text(&upload["source_url"])?]);
    complete(&neighbour, "/v1/renders", &request).await?;
    let log = server.data_dir().join("raft");
    wait_until("only the Raft log has the marker", async || {
        let all = files(&server.data_dir());
        Ok(all
            .iter()
            .all(|file| file.starts_with(&log) || !is_marked(file)))
    })
    .await
}

#[tokio::test]
async fn a_new_leader_finishes_an_erasure_that_started_during_a_batch() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let s3 = S3Server::start(&bench.file("s3"), &["media"]).await?;
    let origin = bench.origin().await?;
    // An unplanned election would reject requests that are not retried.
    let heartbeat = format!("{}ms", Timing::MAX_HEARTBEAT.as_millis());
    let options = node()
        .in_bucket(&s3, "media")
        .with("CLUSTER__HEARTBEAT_INTERVAL", &heartbeat)
        .slots(1);
    let options = Cluster::new(3, &options).await?.servers();
    let mut servers = try_join_all(options.iter().map(NodeOptions::start)).await?;
    // A new cluster has a leader before it has the level that a render needs.
    for server in &servers {
        wait_until("the server is ready", async || {
            Ok(server.api()?.get("/readyz").await?.status == 200)
        })
        .await?;
    }
    let lost = leader(&servers, &Client::open(servers[0].api()?)).await?;
    let keys = Keys::new(&other(&servers, lost)?).await?;
    let admin = keys.admin();
    let erased = keys.client("a").await?;
    let neighbour = keys.client("ab").await?;

    let finished = complete(&neighbour, "/v1/renders", &composition("Kept", &[])).await?;
    let upload = create_upload(&neighbour, "later").await?;
    let waiting = composition("Waiting", &[text(&upload["source_url"])?]);
    let waiting = neighbour.make("/v1/renders", &waiting).await?;
    complete(&erased, "/v1/renders", &composition(MARKER, &[])).await?;
    let stalled = serve(&origin, "stalled")?;
    origin.trouble("stalled.svg", Trouble::Stalls);
    let id = erased
        .make("/v1/batches", &batch(200, &[stalled.as_str()]))
        .await?;
    until_status(&erased, &format!("/v1/batches/{id}"), "processing").await?;
    let usage = get(admin, "/admin/v1/usage").await?;

    // The first leader deletes the rows' files, but cannot finish.
    let input = format!("{id}/input.json");
    s3.deny(Operation::Delete, &input);
    start_erasure(admin).await?;
    let failures = r#"loop_failures_total{loop="erasure"}"#;
    wait_until(failures, async || {
        Ok(metric(&servers[lost], failures).await? > 0)
    })
    .await?;
    assert_eq!(get(admin, WORKSPACE).await?["status"], "erasing");
    servers[lost].kill().await?;
    s3.allow(&input);

    until_status(admin, WORKSPACE, "erased").await?;
    ensure_only_of_ab(bench, &[finished.as_str(), waiting.as_str()])?;
    let workspace = get(admin, WORKSPACE).await?;
    assert_eq!(workspace["usage"]["renders"], 1);
    assert_eq!(workspace["usage"]["bytes_stored"], 0);
    assert_eq!(get(admin, "/admin/v1/usage").await?["data"], usage["data"]);
    assert_eq!(erased.call("GET", "/v1/renders", None).await?.status, 401);
    send(admin, "PATCH", WORKSPACE, json!({"status": "active"})).await?;
    let reopened = keys.client("a").await?;
    for collection in ["/v1/renders", "/v1/batches"] {
        ensure!(reopened.list(collection).await?.is_empty(), "{collection}");
    }

    let render = get(&neighbour, &format!("/v1/renders/{finished}")).await?;
    neighbour
        .api()
        .bytes(text(&render["output"]["url"])?)
        .await?;
    put_image(&neighbour, &upload["upload_url"], "later").await?;
    until_status(&neighbour, &format!("/v1/renders/{waiting}"), "completed").await
}

#[tokio::test]
async fn changes_through_one_edge_hold_on_another_and_after_a_restore() -> Result<()> {
    let turn = shared_turn().await?;
    let store = format!("file://{}", turn.bench.file("objects").display());
    let common = node().with("STORAGE__URL", &store).slots(1);
    let cluster = Cluster::new(1, &common).await?;
    let mut server = cluster.servers()[0].start().await?;
    let mut edge = cluster.edge().start().await?;
    let keys = Keys::new(&edge.api()?).await?;
    let suspended = keys.client("a").await?;
    let key = json!({"workspace": "ab", "scope": "read", "expires_at": "2099-01-01T00:00:00Z"});
    let key = send(keys.admin(), "POST", "/admin/v1/keys", key).await?;
    let bearer = format!("Bearer {}", text(&key["key"])?);
    let change = json!({"status": "suspended", "overrides": {"render_minutes": 50}});
    send(keys.admin(), "PATCH", WORKSPACE, change).await?;

    let check = async |server: &Node| {
        let api = server.api()?;
        let admin = keys.admin().at(api.clone());
        until_status(&admin, WORKSPACE, "suspended").await?;
        assert_eq!(get(&admin, WORKSPACE).await?["quota"]["render_minutes"], 50);
        let response = get(&suspended.at(api.clone()), "/v1/renders").await?;
        assert_eq!(response["error"]["code"], "workspace_suspended");
        let headers = [("authorization", bearer.as_str())];
        for (method, status) in [("GET", 200), ("POST", 403)] {
            let response = api.request(method, "/v1/renders", &headers, None).await?;
            assert_eq!(response.status, status, "{method}");
        }
        let listed = get(&admin, "/admin/v1/keys").await?.to_string();
        ensure!(listed.contains(text(&key["expires_at"])?), "{listed}");
        anyhow::Ok(())
    };
    check(&edge).await?;
    check(&server).await?;

    let backup = back_up(&server, turn.bench.file("backup")).await?;
    let backup = backup.display().to_string();
    edge.kill().await?;
    server.kill().await?;
    let home = tempfile::tempdir()?;
    let data_dir = home.path().join("data").display().to_string();
    common
        .call(&["cluster", "restore", &backup, "--data-dir", &data_dir])
        .await?;
    check(&common.start_in(home).await?).await
}
