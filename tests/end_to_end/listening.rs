//! The worker tells a voice from music by listening to real recordings.

use anyhow::{Context as _, Result};
use chaos::claim::{Bench, RENDER_LIMIT};
use serde_json::{Value, json};

use crate::support::clips::{decoded_sound, ffmpeg};
use crate::support::server::{node, shared_turn};

const PROMPT: &str = "/usr/share/asterisk/sounds/en_US_f_Allison/demo-congrats.wav";
const SONG: &str = "/usr/share/asterisk/moh/reno_project-system.wav";

/// A clip of 2 s, and 8 s each of a voice and of music.
fn make_sources(bench: &Bench) {
    let clip = "-f lavfi -i testsrc2=64x36:10:2 -f lavfi -i sine=d=2 -pix_fmt yuv420p";
    for (name, arguments) in [
        ("clip.mp4", clip.to_owned()),
        ("voice.wav", format!("-t 8 -i {PROMPT}")),
        ("song.wav", format!("-ss 30 -t 8 -i {SONG}")),
    ] {
        ffmpeg(
            &Vec::from_iter(arguments.split(' ')),
            &[],
            &bench.file(name),
        );
    }
}

fn request(clip: &str, audio: &str) -> Value {
    json!({"width": 64, "height": 36, "frame_rate": 10, "elements": [
        {"type": "video", "source_url": clip},
        {"type": "audio", "id": "audio", "source_url": audio}]})
}

#[tokio::test]
async fn a_voice_plays_on_and_a_song_is_cut() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    make_sources(bench);
    let origin = bench.origin().await?;
    let server = node().start().await?;
    let api = server.api()?;
    let under = json!({"under": ["audio"]});
    for (audio, duck, seconds) in [
        ("voice.wav", Value::Null, 8),
        ("voice.wav", under.clone(), 8),
        ("song.wav", Value::Null, 2),
        ("song.wav", under, 2),
    ] {
        let mut request = request(&origin.url("clip.mp4"), &origin.url(audio));
        request["elements"][0]["duck"] = duck;
        let rendered = bench.rendered(&api, &request).await?;
        let samples = decoded_sound(&rendered.file).len() / 2;
        assert_eq!(samples / 48_000, seconds, "{request}");
        let warnings = rendered.render["warnings"].to_string();
        assert!(!warnings.contains("cut_off"), "{request}: {warnings}");

        request["duration"] = 3.into();
        let id = api.submit(&request).await?;
        let render = api.terminal(&id, RENDER_LIMIT).await?;
        let failure = (audio == "voice.wav").then_some("speech_cut_off");
        assert_eq!(render["error"]["code"].as_str(), failure, "{request}");
    }
    Ok(())
}

#[tokio::test]
async fn a_render_takes_the_verdict_of_a_preview_from_the_cache() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    make_sources(bench);
    let origin = bench.origin().await?;
    let server = node().segment_cache(1 << 28).start().await?;
    let api = server.api()?;
    let request = request(&origin.url("clip.mp4"), &origin.url("voice.wav"));
    let mut preview = request.clone();
    preview["at"] = 5.into();
    let body = Some(preview.to_string());
    let response = api.request("POST", "/v1/preview", &[], body).await?;
    assert_eq!(response.status, 200);

    let cache = server.data_dir().join("objects/segments/default/speech-2");
    let source = cache.read_dir()?.next().context("nothing is cached")??;
    let entry = source.path().join("verdicts-1.json");
    let verdicts = std::fs::read_to_string(&entry)?;
    assert_eq!(verdicts.matches("SpeechWithPauses").count(), 1);
    std::fs::write(&entry, verdicts.replace("SpeechWithPauses", "NoSpeech"))?;
    let rendered = bench.rendered(&api, &request).await?;
    assert_eq!(decoded_sound(&rendered.file).len() / 2 / 48_000, 2);
    Ok(())
}
