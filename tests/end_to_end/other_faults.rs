//! Faults that are not a render's own: a busy origin, and a node that differs from the others.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use chaos::api::list;
use chaos::claim::Bench;
use chaos::client::{Client, Keys};
use chaos::cluster::Cluster;
use chaos::origin::{Origin, RateLimit, Trouble};
use serde_json::{Value, json};

use super::observe::{TIMEOUT, wait_until};
use crate::support::server::{node, shared_turn};

async fn photo_host(bench: &Bench) -> Result<Origin> {
    let photo = bench.repository_file("tests/media/framelane.png")?;
    tokio::fs::copy(photo, bench.file("photo.png")).await?;
    bench.origin().await
}

fn photos(origin: &Origin, numbers: impl IntoIterator<Item = u32>) -> Value {
    showing(
        numbers
            .into_iter()
            .map(|number| origin.url(&format!("photo.png?{number}"))),
    )
}

fn showing(urls: impl IntoIterator<Item = String>) -> Value {
    let image = |url| json!({"type": "image", "source_url": url, "duration": 0.2});
    let elements: Vec<_> = urls.into_iter().map(image).collect();
    json!({"width": 64, "height": 36, "duration": 0.2, "elements": elements})
}

fn limit(requests: u32, seconds: u64, status: u16) -> Option<RateLimit> {
    Some(RateLimit {
        requests,
        window: Duration::from_secs(seconds),
        status,
        has_retry_after: status == 429,
    })
}

async fn until_waiting(client: &Client, path: &str) -> Result<()> {
    wait_until("it waits for its origin", async || {
        let body = client.call("GET", path, None).await?.body;
        ensure!(body["finished_at"].is_null(), "{body}");
        Ok(body["waiting_reason"] == "source_unavailable")
    })
    .await
}

async fn completed(client: &Client, id: &str) -> Result<()> {
    let render = client.ended(id, TIMEOUT).await?;
    ensure!(
        render["status"] == "completed" && render["waiting_reason"].is_null(),
        "{render}"
    );
    Ok(())
}

#[tokio::test]
async fn renders_and_imports_wait_for_a_busy_origin() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = photo_host(&turn.bench).await?;
    let server = node().start().await?;
    let client = Client::open(server.api()?);

    // It has more photos than one window allows, and each is downloaded once.
    origin.limit(limit(4, 3, 429));
    let slideshow = client.make("/v1/renders", &photos(&origin, 0..10)).await?;
    completed(&client, &slideshow).await?;
    ensure!(origin.refused() > 0 && origin.requests("photo.png") == 10);

    origin.limit(limit(0, 1, 503));
    let import = json!({"url": origin.url("photo.png?import")});
    let import = client
        .call("POST", "/v1/imports", Some(&import))
        .await?
        .body;
    let import = format!(
        "/v1/imports/{}",
        import["id"].as_str().context("no import")?
    );
    let mut renders = Vec::new();
    for number in [10, 11] {
        renders.push(
            client
                .make("/v1/renders", &photos(&origin, [number]))
                .await?,
        );
    }
    wait_until("more than three attempts are refused", async || {
        let job = server.api()?.job(&renders[0]).await?.0;
        ensure!(job["finished_at"].is_null(), "{job}");
        Ok(list(&job["tasks"])
            .iter()
            .any(|task| list(&task["attempts"]).len() > 3))
    })
    .await?;
    for id in &renders {
        until_waiting(&client, &format!("/v1/renders/{id}")).await?;
    }
    until_waiting(&client, &import).await?;
    origin.limit(None);
    let import = client.ready(&import, TIMEOUT).await?;
    ensure!(import["waiting_reason"].is_null(), "{import}");
    for id in &renders {
        completed(&client, id).await?;
    }
    Ok(())
}

#[tokio::test]
async fn broken_links_hold_up_neither_rows_nor_previews_of_their_host() -> Result<()> {
    const BROKEN: usize = 16;
    let turn = shared_turn().await?;
    let origin = photo_host(&turn.bench).await?;
    origin.trouble("broken.png", Trouble::Status(502));
    let server = node().start().await?;
    let client = Client::open(server.api()?);
    let mut template = showing(["{{photo}}".to_owned()]);
    template["variables"] = json!({"photo": {"type": "url"}});
    let rows = (0..BROKEN + 3).map(|row| {
        let name = if row < BROKEN { "broken" } else { "photo" };
        json!({"photo": origin.url(&format!("{name}.png?{row}"))})
    });
    let batch = json!({"render_request": template, "rows": Vec::from_iter(rows)});
    let batch = format!("/v1/batches/{}", client.make("/v1/batches", &batch).await?);
    wait_until("the good rows complete", async || {
        let rows = client.call("GET", &batch, None).await?.body["rows"].take();
        ensure!(rows["failed"] == 0, "{rows}");
        Ok(rows["completed"] == 3)
    })
    .await?;
    until_waiting(&client, &batch).await?;

    for number in 0..3 {
        // Two new refusals pause the origin.
        for link in 0..2 {
            let broken = showing([origin.url(&format!("broken.png?{number}-{link}"))]);
            let id = client.make("/v1/renders", &broken).await?;
            until_waiting(&client, &format!("/v1/renders/{id}")).await?;
        }
        let good = photos(&origin, [100 + number]).to_string();
        let api = server.api()?;
        let preview = api.request("POST", "/v1/preview", &[], Some(good)).await?;
        ensure!(preview.status == 200, "{}", preview.body);
    }
    Ok(())
}

#[tokio::test]
async fn a_pause_applies_to_one_workspace_and_nobody_waits_in_vain() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = photo_host(&turn.bench).await?;
    let server = node()
        .with("LIMITS__CONCURRENT_PER_WORKSPACE", &1)
        .start()
        .await?;
    let keys = Keys::new(&server.api()?).await?;
    let client = keys.client("films").await?;
    let error_of = async |composition: &Value| {
        let id = client.make("/v1/renders", composition).await?;
        anyhow::Ok(client.ended(&id, TIMEOUT).await?["error"].clone())
    };

    let error = error_of(&showing([origin.url("absent.png")])).await?;
    ensure!(error["code"] == "source_not_found", "{error}");
    origin.limit(limit(0, 3600, 429));
    let error = error_of(&photos(&origin, [0])).await?;
    let message = error["message"].as_str().unwrap_or_default();
    ensure!(
        error["code"] == "source_unreachable"
            && error["details"][0]["path"] == "elements[0].source_url"
            && message.contains("HTTP 429")
            && message.contains("10 minutes")
            && origin.refused() == 1,
        "{error}"
    );

    origin.limit(limit(0, 590, 429));
    for number in 1..=3 {
        let id = client
            .make("/v1/renders", &photos(&origin, [number]))
            .await?;
        until_waiting(&client, &format!("/v1/renders/{id}")).await?;
    }
    let preview = client
        .call("POST", "/v1/preview", Some(&photos(&origin, [4])))
        .await?;
    let probe = json!({"source_url": origin.url("photo.png?5")});
    let probe = client.call("POST", "/v1/probe", Some(&probe)).await?;
    for response in [preview, probe] {
        let body = response.body.to_string();
        ensure!(
            response.status != 202 && body.contains("HTTP 429; retry after"),
            "{body}"
        );
    }
    ensure!(
        origin.refused() == 2,
        "{} requests in the pause",
        origin.refused() - 2
    );

    // The workspace's one place is free, and another workspace is not paused.
    client
        .rendered(&chaos::compositions::plain("no source"), TIMEOUT)
        .await?;
    origin.limit(None);
    keys.client("news")
        .await?
        .rendered(&photos(&origin, [6]), TIMEOUT)
        .await?;
    Ok(())
}

#[tokio::test]
async fn nodes_without_an_encoder_get_no_such_render_and_are_shown() -> Result<()> {
    let _turn = shared_turn().await?;
    let place = tempfile::tempdir()?;
    let store = format!("file://{}/objects", place.path().display());
    let cluster = Cluster::new(1, &node().slots(1).with("STORAGE__URL", &store)).await?;
    let server = cluster.servers().pop().context("no server")?;
    let lacking = async |plugin: &str| {
        chaos::plugins::without(cluster.render_node(), plugin, &place.path().join(plugin)).await
    };
    let without_vpx = lacking("vpx").await?;
    let without_x264 = lacking("x264")
        .await?
        .with("MEDIA__ALLOW_PRIVATE_NETWORKS", &false);
    let (server, without_vpx, without_x264) =
        tokio::try_join!(server.start(), without_vpx.start(), without_x264.start())?;
    let api = server.api()?;
    let listed = async |id: &Value| {
        let nodes = api.get("/admin/v1/nodes").await?.body;
        let node = list(&nodes["data"]).iter().find(|node| node["id"] == *id);
        anyhow::Ok(node.cloned().unwrap_or_default())
    };
    for (node, codec, warnings) in [
        (&without_vpx, "vp9", &["no vp9 encoder"][..]),
        (
            &without_x264,
            "h264",
            &[
                "no h264 encoder",
                "golden render failed",
                "allow_private_networks",
            ],
        ),
    ] {
        let id = node.printed("node")?;
        wait_until("the node list warns", async || {
            let shown = listed(id).await?["warnings"].to_string();
            Ok(warnings.iter().all(|warning| shown.contains(warning)))
        })
        .await?;
        let capabilities = listed(id).await?["capabilities"].clone();
        ensure!(
            list(&capabilities).contains(&json!(format!("missing-encoder:{codec}"))),
            "{capabilities}"
        );
    }

    let mut renders = Vec::new();
    for format in ["mp4", "webm"].repeat(6) {
        let text = json!({"type": "text", "text": "a", "duration": 0.2});
        let composition =
            json!({"width": 64, "height": 36, "output_format": format, "elements": [text]});
        renders.push(api.submit(&composition).await?);
    }
    for id in renders {
        api.completed(&id, TIMEOUT).await?;
    }
    ensure!(
        !server.log().contains("attempt failed"),
        "{}",
        server.log_tail()
    );
    Ok(())
}
