//! A preview's memory of recent URLs never fails it.

use anyhow::Result;
use serde_json::json;

use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn a_preview_fetches_an_evicted_source_again() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    std::fs::copy("docs/examples/media/logo.svg", bench.file("logo.svg"))?;
    let origin = bench.origin().await?;
    let objects = bench.file("objects");
    let store = format!("file://{}", objects.display());
    let node = node().with("STORAGE__URL", &store).start().await?;
    let api = node.api()?;
    let logo = json!({"type": "image", "source_url": origin.url("logo.svg"), "duration": 1});
    let body = json!({"width": 64, "height": 64, "layout": true, "elements": [logo]});
    let preview = || api.request("POST", "/v1/preview", &[], Some(body.to_string()));

    assert_eq!(preview().await?.status, 200);
    let requests = origin.requests("logo.svg");
    std::fs::remove_dir_all(objects.join("sources"))?;
    let response = preview().await?;
    assert_eq!(response.status, 200, "{}", response.body);
    assert!(origin.requests("logo.svg") > requests);
    Ok(())
}
