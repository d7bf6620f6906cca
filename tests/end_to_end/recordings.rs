//! Recordings as people have them, against `FFmpeg`.

use std::collections::BTreeSet;

use anyhow::Result;
use serde_json::json;

use crate::support::clips::{
    HEIGHT, WIDTH, decoded_numbers, decoded_sound, ffmpeg, number_of, numbered_clip,
};
use crate::support::server::{node, shared_turn};

fn number(name: &str, default: u64) -> u64 {
    std::env::var(name)
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(default)
}

#[tokio::test]
async fn jitter_loses_at_most_one_frame_more_than_in_ffmpeg() -> Result<()> {
    const FRAMES: u64 = 229;
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().segment_cache(1 << 28).start().await?;
    let api = server.api()?;
    let client = reqwest::Client::builder().no_proxy().build()?;
    for case in 0..number("FRAMELANE_CASES", 4) {
        let seed = number("PROPTEST_RNG_SEED", 1) % 100_000 + case;
        let jitter = 0.005 + 0.008 * (seed % 4) as f64;
        let rate = 29.8 + 0.1 * (seed % 5) as f64;
        let filter = format!(
            r"settb=1/1000,setpts=(N/{rate}+{jitter}*mod(43758*abs(sin(N+{seed}))\,1))/TB,setpts=PTS-STARTPTS"
        );
        let name = format!("{case}.mkv");
        let options = [
            "-vf",
            &filter,
            "-fps_mode",
            "passthrough",
            "-enc_time_base",
            "1/1000",
        ];
        let source = numbered_clip(bench.scratch(), &name, "30", FRAMES, &options);
        let peer = bench.file(&format!("{case}.mp4"));
        ffmpeg(
            &[
                "-i",
                source.to_str().unwrap(),
                "-vf",
                "fps=30",
                "-preset",
                "ultrafast",
            ],
            &[],
            &peer,
        );

        let mut request = json!({"width": WIDTH, "height": HEIGHT, "elements": [{"type": "video", "source_url": origin.url(&name)}]});
        let shown = decoded_numbers(&bench.rendered(&api, &request).await?.file);
        let distinct = |numbers: &[u64]| BTreeSet::from_iter(numbers).len();
        assert!(
            shown.is_sorted() && distinct(&shown) + 1 >= distinct(&decoded_numbers(&peer)),
            "{filter}: {shown:?}"
        );
        assert_eq!(
            decoded_numbers(&bench.rendered(&api, &request).await?.file),
            shown,
            "from the cache"
        );
        for (frame, number) in (0_u32..).zip(&shown).step_by(19) {
            let mut preview = request.clone();
            preview["at"] = json!((f64::from(frame) + 0.01) / 30.0);
            let response = client
                .post(format!("{}/v1/preview", api.edge()))
                .json(&preview)
                .send()
                .await?;
            let luma = image::load_from_memory(&response.bytes().await?)?.to_luma8();
            assert_eq!(number_of(&luma, WIDTH, 1), *number, "preview of {frame}");
        }
        request["window"] = json!({"from": 3, "to": 5});
        assert_eq!(
            decoded_numbers(&bench.rendered(&api, &request).await?.file),
            shown[90..150]
        );
    }
    Ok(())
}

#[tokio::test]
async fn jitter_at_60_fps_shows_every_second_frame_at_30() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    let options = r"-vf settb=1/1000,setpts=(N/60+0.008*mod(43758*abs(sin(N))\,1))/TB -fps_mode passthrough -enc_time_base 1/1000";
    let options = Vec::from_iter(options.split(' '));
    numbered_clip(bench.scratch(), "a.mkv", "60", 120, &options);
    let request = json!({"width": WIDTH, "height": HEIGHT, "frame_rate": 30, "duration": 1.9, "elements": [
        {"type": "video", "source_url": origin.url("a.mkv")}]});
    let shown = decoded_numbers(&bench.rendered(&server.api()?, &request).await?.file);
    assert_eq!(shown, Vec::from_iter((0..114).step_by(2)));
    Ok(())
}

#[tokio::test]
async fn a_clip_that_was_scaled_to_an_even_width_has_square_pixels() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    let arguments = "-f lavfi -i testsrc2=1280x720:25:0.2 -vf scale=-2:480 -colorspace bt709 -color_primaries bt709";
    ffmpeg(
        &Vec::from_iter(arguments.split(' ')),
        &[],
        &bench.file("a.mp4"),
    );
    let request = json!({"format_source": "a", "encoding": {"smart_copy": true}, "elements": [
        {"type": "video", "id": "a", "source_url": origin.url("a.mp4")}]});
    let render = &bench.rendered(&server.api()?, &request).await?.render;
    assert_eq!(render["output"]["width"], 854);
    assert_eq!(render["warnings"], json!([]));
    Ok(())
}

#[tokio::test]
async fn a_fitted_clip_may_lose_silence_but_warns_of_lost_speech() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    let speech = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/media/speech.opus");
    let mut arguments = vec!["-ss", "1", "-t", "1.9", "-i", speech];
    arguments.extend("-f lavfi -i color=s=32x32 -af apad -t 3.1".split(' '));
    ffmpeg(&arguments, &[], &bench.file("a.mp4"));
    for (kind, duration, speech_end, warning) in [
        ("audio", 2, 1.9, None),
        ("audio", 1, 1.0, Some("speech_cut_off")),
        ("video", 2, 1.9 / 1.5, None),
        ("video", 1, 1.0, Some("audio_cut_off")),
    ] {
        let request = json!({"width": 32, "height": 32, "allow": ["speech_cut_off"], "elements": [
            {"type": kind, "source_url": origin.url("a.mp4"), "duration": duration, "fit_speed": {"max": 1.5}}]});
        let made = bench.rendered(&server.api()?, &request).await?;
        assert_eq!(
            made.render["warnings"][0]["code"].as_str(),
            warning,
            "{request}"
        );
        let last = decoded_sound(&made.file)
            .iter()
            .rposition(|sample| sample.abs() > 0.01)
            .unwrap();
        assert!(
            (last as f64 / 96_000.0 - speech_end).abs() < 0.1,
            "{request}: {last}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_mono_voice_has_half_the_error_of_plain_stereo_and_a_late_pan_does_not_leak() -> Result<()>
{
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    let speech = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/media/speech.opus");
    let voice = bench.file("voice.wav");
    ffmpeg(
        &["-ss", "1", "-t", "2", "-i", speech, "-ac", "2"],
        &[],
        &voice,
    );
    ffmpeg(
        &[
            "-i",
            voice.to_str().unwrap(),
            "-b:a",
            "192k",
            "-aac_ms",
            "0",
            "-aac_is",
            "0",
        ],
        &[],
        &bench.file("peer.m4a"),
    );
    ffmpeg(
        &["-i", voice.to_str().unwrap(), "-af", "pan=stereo|c0=c0"],
        &[],
        &bench.file("left.wav"),
    );
    let error_db = |file: &std::path::Path| {
        let pairs = decoded_sound(file).into_iter().zip(decoded_sound(&voice));
        10.0 * pairs
            .map(|(one, other)| (one - other).powi(2))
            .sum::<f32>()
            .log10()
    };
    let clip = |name, time| json!({"type": "audio", "source_url": origin.url(name), "time": time});
    let request = json!({"output_format": "m4a", "elements": [clip("voice.wav", 0)]});
    let excess = error_db(&bench.rendered(&server.api()?, &request).await?.file)
        - error_db(&bench.file("peer.m4a"));
    assert!(excess < -3.0, "{excess} dB");
    for loudness in [None, Some(-16)] {
        let request = json!({"output_format": "m4a", "encoding": {"loudness": loudness}, "elements": [clip("voice.wav", 0), clip("left.wav", 2)]});
        let samples = decoded_sound(&bench.rendered(&server.api()?, &request).await?.file);
        assert!(
            samples[2 * 100_000..]
                .chunks(2)
                .all(|pair| pair[1].abs() < 0.001)
        );
    }
    Ok(())
}
