//! `"focus": "face"` on servers without a usable model. The claim `faces` has the real one.

use anyhow::Result;
use chaos::claim::RENDER_LIMIT;
use serde_json::json;

use super::{ffmpeg, preview_warnings};
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn a_missing_or_damaged_model_is_reported_with_the_command() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    ffmpeg(bench, "-f lavfi -i testsrc -frames:v 1", "a.png").await?;
    let composition = json!({"width": 90, "height": 160, "elements": [
        {"type": "image", "source_url": origin.url("a.png"), "duration": 1, "focus": "face"},
    ]});
    let mut server = node()
        .with("SPEECH__DIRECTORY", &bench.scratch().display())
        .start()
        .await?;
    let api = server.api()?;
    let rejected = api.post(&composition).await?;
    assert_eq!(rejected.status, 422);
    assert!(
        rejected
            .body
            .to_string()
            .contains("framelane models pull faces"),
        "{}",
        rejected.body
    );
    assert_eq!(
        preview_warnings(&api, &composition).await?,
        ["faces_pending"]
    );

    std::fs::write(
        bench.file("face_detection_yunet_2023mar.onnx"),
        "a Git LFS pointer",
    )?;
    server.kill().await?;
    server.start_again().await?;
    let api = server.api()?;
    let failed = api
        .terminal(&api.submit(&composition).await?, RENDER_LIMIT)
        .await?;
    // So the runtime has started in the sandbox.
    assert!(
        failed["error"].to_string().contains("the model is invalid"),
        "{failed}"
    );
    Ok(())
}
