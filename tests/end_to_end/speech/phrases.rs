//! Scenes that end with the sentences of a recording, against the synthesiser's own word times.

use anyhow::Result;
use chaos::claim::RENDER_LIMIT;
use serde_json::json;

use super::{counter, ffmpeg, post, preview_warnings, reference, server};
use crate::support::server::shared_turn;

#[tokio::test]
async fn phrases_and_captions_share_one_transcription() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    let server = server().await?;
    let api = server.api()?;
    ffmpeg(
        &turn.bench,
        "-i tests/media/speech.opus -t 10.5",
        "voice.wav",
    )
    .await?;
    let scene = |phrase| json!({"type": "scene", "duration": {"until": "voice", "phrase": phrase}});
    let mut request = json!({"width": 64, "height": 64, "frame_rate": 20, "elements": [
        scene("Morning comes slowly to this green meadow."),
        scene("A big rabbit wakes up"),
        {"type": "audio", "id": "voice", "source_url": origin.url("voice.wav"), "speed": 1.25, "duration": "end"},
        {"type": "text", "transcript_source": "voice", "visible": false}]});
    assert!(
        preview_warnings(&api, &request)
            .await?
            .contains(&"transcript_pending".to_owned())
    );
    let render = api
        .completed(&api.submit(&request).await?, RENDER_LIMIT)
        .await?;
    let transcribed = counter(&api, "transcribed_ms").await?;
    assert!((8000..=10_500).contains(&transcribed), "{transcribed}");

    request["elements"][3]["visible"] = json!(true);
    api.completed(&api.submit(&request).await?, RENDER_LIMIT)
        .await?;
    assert_eq!(counter(&api, "transcribed_ms").await?, transcribed);
    let mut preview = request.clone();
    preview["layout"] = json!(true);
    let layout = post(&api, "/v1/preview", &preview).await?.body["layout"].take();
    for (end, word) in [
        (&layout["elements"][0]["end"], 6),
        (&render["output"]["duration"], 11),
    ] {
        let expected = reference()[word].2 as f64 / 1250.0;
        assert!(
            (end.as_f64().unwrap() - expected).abs() <= 0.2,
            "{end} against {expected}"
        );
    }

    request["elements"][2]["remove"] = json!([{"start": 5.45, "end": 6.6}]);
    let failed = api
        .terminal(&api.submit(&request).await?, RENDER_LIMIT)
        .await?;
    assert_eq!(failed["error"]["code"], "invalid_source", "{failed}");
    assert_eq!(
        failed["error"]["details"][0]["path"],
        "elements[1].duration.phrase"
    );
    Ok(())
}
