//! Response fields that only a real render or preview fills.

use anyhow::Result;
use chaos::api::list;
use chaos::claim::RENDER_LIMIT;
use serde_json::json;

use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn audio_counts_frames_and_the_warning_header_is_bounded() -> Result<()> {
    let _turn = shared_turn().await?;
    let node = node().slots(1).start().await?;
    let api = node.api()?;
    let id = api
        .submit(&json!({"duration": 2, "frame_rate": 25, "output_format": "wav"}))
        .await?;
    assert_eq!(
        api.completed(&id, RENDER_LIMIT).await?["frames"],
        json!({"total": 50, "done": 50})
    );
    let overview = api.get("/admin/v1/overview").await?.body;
    let sum = |field| {
        list(&overview["throughput"])
            .iter()
            .filter_map(|minute| minute[field].as_u64())
            .sum::<u64>()
    };
    assert_eq!((sum("completed"), sum("frames")), (1, 0));

    let text = json!({"type": "text", "text": "a", "duration": 1, "font_family": "Absent", "font_size": 8});
    let body = json!({"width": 64, "height": 64, "at": 0, "elements": vec![text; 100]});
    let client = reqwest::Client::builder().no_proxy().build()?;
    let response = client
        .post(format!("{}/v1/preview", api.edge()))
        .json(&body)
        .send()
        .await?;
    let [listed, omitted] =
        ["x-warnings", "x-warnings-omitted"].map(|name| response.headers()[name].to_str());
    let listed = listed?;
    assert!(
        (900..=1024).contains(&listed.len()) && listed.ends_with("font_family"),
        "{listed}"
    );
    assert_eq!(listed.split(", ").count() + omitted?.parse::<usize>()?, 100);
    Ok(())
}
