//! A `window` against the same seconds of the whole render.

use anyhow::Result;
use chaos::claim::Bench;
use chaos::client::Client;
use chaos::fixture;
use chaos::origin::Origin;
use serde_json::{Value, json};

use super::smart_copy;
use crate::support::clips::decoded_sound;
use crate::support::server::{node, shared_turn};

async fn ffmpeg(bench: &Bench, arguments: &str, name: &str) -> Result<()> {
    let file = bench.file(name);
    let arguments = format!("-v error -y {arguments}");
    fixture::write(arguments.split_whitespace().chain(file.to_str())).await
}

/// At 10.2 s it is inside a transition, a caption, ducking, a fade and a sped-up clip. Its first seconds are the loudest.
async fn composition(bench: &Bench, origin: &Origin) -> Result<Value> {
    for (source, name) in [
        ("testsrc2=96x54:5:14", "clip.mp4"),
        ("sine=440:b=3:d=12", "voice.wav"),
        ("anoisesrc=d=14:a=0.2:seed=1:r=44100", "music.wav"),
    ] {
        ffmpeg(bench, &format!("-f lavfi -i {source}"), name).await?;
    }
    let cue = "1\n00:00:09,000 --> 00:00:11,000\nOne two\n";
    std::fs::write(bench.file("cues.srt"), cue)?;
    let url = |name| origin.url(name);
    let elements = [
        json!({"type": "video", "id": "a", "source_url": url("clip.mp4"), "duration": 10}),
        json!({"type": "video", "id": "b", "source_url": url("clip.mp4"), "time": 10, "duration": "end", "speed": 2}),
        json!({"type": "text", "captions_url": url("cues.srt"), "duration": "end", "font_size": 12, "z_index": 1}),
        json!({"type": "audio", "id": "voice", "source_url": url("voice.wav"), "time": 3, "duration": 7.5, "speed": 1.5}),
        json!({"type": "audio", "source_url": url("music.wav"), "duration": "end", "fade_out_duration": 5, "duck": {"under": ["voice"]}}),
    ];
    Ok(
        json!({"width": 96, "height": 54, "frame_rate": 5, "duration": 14, "elements": elements,
        "transitions": [{"type": "cross_dissolve", "duration": 2, "from_id": "a", "to_id": "b"}]}),
    )
}

/// The energy of the difference, in dB relative to `expected`.
fn difference(found: &[f32], expected: &[f32]) -> f32 {
    let error: f32 = found
        .iter()
        .zip(expected)
        .map(|(a, b)| (a - b).powi(2))
        .sum();
    let signal: f32 = expected.iter().map(|sample| sample.powi(2)).sum();
    10.0 * (error / signal).log10()
}

#[tokio::test]
async fn its_frames_are_those_of_the_whole_render() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    let server = node().with("RENDER__FRAME_DIGESTS", &true).start().await?;
    let api = server.api()?;
    let client = Client::open(server.api()?);
    let mut request = composition(&turn.bench, &origin).await?;
    let id = api.submit(&request).await?;
    turn.bench.collected(&api, &id).await?;
    let whole = api.frames(&id).await?;

    request["window"] = json!({"from": 10.2, "to": 12.2});
    let id = client.make("/v1/preview", &request).await?;
    let part = turn.bench.collected(&api, &id).await?;
    assert_eq!(api.frames(&id).await?, whole[51..61]);
    // Two channels; ffmpeg also decodes the padding of the last packet.
    assert!((192_000..194_048).contains(&decoded_sound(&part.file).len()));

    for (option, value, frames) in [
        ("contact_sheet", json!(2), [53, 58]),
        ("at", json!([1, 11]), [5, 55]),
    ] {
        let mut request = request.clone();
        request[option] = value;
        let image = client.call("POST", "/v1/preview", Some(&request)).await?;
        let expected = frames.map(|frame: usize| whole[frame].as_str()).join(", ");
        assert_eq!(image.header("x-frame-digest"), expected, "{option}");
    }
    Ok(())
}

#[tokio::test]
async fn its_audio_is_a_trim_of_the_whole_mix() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    let api = server.api()?;
    let mut request = composition(bench, &origin).await?;
    request["output_format"] = "wav".into();
    for loudness in [None, Some(-16)] {
        request["encoding"] = json!({"loudness": loudness});
        request["window"] = Value::Null;
        let whole = bench.rendered(&api, &request).await?;
        let trim = format!("-i {} -af atrim=10.225:12", whole.file.display());
        ffmpeg(bench, &trim, "trim.wav").await?;
        let expected = decoded_sound(&bench.file("trim.wav"));
        request["window"] = json!({"from": 10.225, "to": 12});
        let found = decoded_sound(&bench.rendered(&api, &request).await?.file);
        assert_eq!(found.len(), expected.len());
        let error = difference(&found, &expected);
        assert!(error < -60.0, "{error} dB with loudness {loudness:?}");
    }
    Ok(())
}

#[tokio::test]
async fn smart_copy_takes_its_gops_and_audio() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    smart_copy::source(bench, "gops.mp4", "").await?;
    let request = json!({"width": 320, "height": 180, "encoding": {"smart_copy": true}, "window": {"from": 1, "to": 3},
        "elements": [{"type": "video", "source_url": origin.url("gops.mp4")}]});
    let part = bench.rendered(&server.api()?, &request).await?;
    assert_eq!(part.render["timing"]["frames_copied"], 40);
    let source = decoded_sound(&bench.file("gops.mp4"));
    let error = difference(
        &decoded_sound(&part.file)[9_600..],
        &source[105_600..192_000],
    );
    assert!(error < -60.0, "{error} dB");
    Ok(())
}
