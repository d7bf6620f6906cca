//! A render's output as the source of later work, on a server that reaches no private address.

use std::time::Duration;

use anyhow::{Context as _, Result};
use chaos::api::Api;
use chaos::compositions::plain;
use serde_json::{Value, json};

use super::observe::TIMEOUT;
use crate::support::server::{node, shared_turn};

fn playing(url: &str) -> Value {
    json!({"width": 320, "height": 180, "elements": [{"type": "video", "source_url": url}]})
}

async fn post(api: &Api, path: &str, body: &Value) -> Result<Value> {
    Ok(api
        .request("POST", path, &[], Some(body.to_string()))
        .await?
        .body)
}

/// The error code of a render of `url`, or null.
async fn error_of(api: &Api, url: &str) -> Result<Value> {
    let id = api.submit(&playing(url)).await?;
    Ok(api.terminal(&id, TIMEOUT).await?["error"]["code"].clone())
}

/// Polls an import or a batch until it has finished.
async fn finished(api: &Api, collection: &str, created: &Value) -> Result<Value> {
    let id = created["id"].as_str().context("no ID")?;
    let path = format!("{collection}/{id}");
    let poll = async {
        loop {
            let state = api.get(&path).await?.body;
            if !["queued", "processing"].contains(&state["status"].as_str().context("no status")?) {
                return Ok(state);
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, poll).await?
}

#[tokio::test]
async fn an_output_is_a_source_until_it_is_purged() -> Result<()> {
    let _turn = shared_turn().await?;
    let server = node()
        .with("MEDIA__ALLOW_PRIVATE_NETWORKS", &false)
        .start()
        .await?;
    let api = server.api()?;
    let first = api.submit(&plain("first")).await?;
    let output = api.completed(&first, TIMEOUT).await?["output"].take();
    let url = output["url"].as_str().unwrap();
    let bytes = api.bytes(url).await?;

    let second = api.submit(&playing(url)).await?;
    assert_eq!(
        api.completed(&second, TIMEOUT).await?["output"]["duration"],
        output["duration"]
    );
    post(&api, &format!("/v1/renders/{second}/purge"), &json!({})).await?;

    let import = post(&api, "/v1/imports", &json!({"url": url})).await?;
    let import = finished(&api, "/v1/imports", &import).await?;
    assert_eq!(
        [&import["url"], &import["size_bytes"]],
        [&json!(url), &json!(bytes.len())],
        "{import}"
    );
    let mut template = playing("{{clip}}");
    template["variables"] = json!({"clip": {"type": "url"}});
    let batch = post(
        &api,
        "/v1/batches",
        &json!({"render_request": template, "rows": [{"clip": url}]}),
    )
    .await?;
    assert_eq!(
        finished(&api, "/v1/batches", &batch).await?["rows"]["completed"],
        1
    );

    assert_eq!(
        error_of(&api, &url.replace("expires=", "expires=1")).await?,
        "source_forbidden"
    );
    assert_eq!(api.bytes(url).await?, bytes);
    post(&api, &format!("/v1/renders/{first}/purge"), &json!({})).await?;
    assert_eq!(error_of(&api, url).await?, "source_not_found");
    assert_eq!(
        error_of(&api, import["source_url"].as_str().unwrap()).await?,
        Value::Null
    );
    Ok(())
}
