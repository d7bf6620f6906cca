//! `render.parallel_audio` against the serial mix. With `FRAMELANE_CASES` set, the audio is longer.

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};
use chaos::claim::Bench;
use chaos::client::Client;
use chaos::measure::{run, sound};
use chaos::node::NodeOptions;
use chaos::origin::Origin;
use serde_json::{Value, json};

use super::{CACHE_BYTES, ffmpeg, files, outcome, render, tasks, wait_until};
use crate::support::clips::decoded_sound;
use crate::support::server::{node, shared_turn};

const CHUNK_PACKETS: usize = 1_500;

fn parallel() -> NodeOptions {
    node().with("RENDER__PARALLEL_AUDIO", &true)
}

async fn origin(bench: &Bench) -> Result<Origin> {
    for (from, to) in [
        ("tests/media/speech.opus", "voice.opus"),
        ("docs/examples/media/music.mp3", "music.mp3"),
    ] {
        fs::copy(bench.repository_file(from)?, bench.file(to))?;
    }
    bench.origin().await
}

fn podcast(origin: &Origin, format: &str, seconds: usize) -> Value {
    json!({"output_format": format, "width": 64, "height": 64, "frame_rate": 1, "duration": seconds, "elements": [
        {"type": "audio", "id": "voice", "source_url": origin.url("voice.opus"), "loop": true, "duration": seconds},
        {"type": "audio", "source_url": origin.url("music.mp3"), "loop": true, "duration": seconds, "duck": {"under": ["voice"]}},
    ]})
}

/// The energy of the difference in each AAC frame.
fn errors(reference: &[f32], file: &Path) -> Vec<f64> {
    let decoded = decoded_sound(file);
    assert!((reference.len()..reference.len() + 2_048).contains(&decoded.len()));
    let energy =
        |(a, b): (&[f32], &[f32])| a.iter().zip(b).map(|(a, b)| f64::from(a - b).powi(2)).sum();
    reference
        .chunks(2_048)
        .zip(decoded.chunks(2_048))
        .map(energy)
        .collect()
}

/// The `window_sequence` and `window_shape` of each AAC packet's first channel.
async fn windows(file: &Path) -> Result<Vec<u32>> {
    let adts = run(
        "ffmpeg",
        [
            "-i",
            &file.to_string_lossy(),
            "-vn",
            "-c",
            "copy",
            "-f",
            "adts",
            "-",
        ],
    )
    .await?;
    let mut rest = &adts[..];
    let mut windows = Vec::new();
    while !rest.is_empty() {
        let bits = |from: usize, count: usize| {
            (from..from + count).fold(0, |value, bit| {
                value << 1 | u32::from(rest[bit / 8] >> (7 - bit % 8) & 1)
            })
        };
        let mut at = 56;
        // A fill element names the encoder.
        if bits(at, 3) == 6 {
            let count = bits(at + 3, 4);
            at += 7 + 8 * (count + if count == 15 { bits(at + 7, 8) } else { 0 }) as usize;
        }
        ensure!(bits(at, 3) == 1, "not a channel pair");
        let has_common_window = bits(at + 7, 1) == 1;
        windows.push(bits(at + if has_common_window { 9 } else { 17 }, 3));
        rest = &rest[bits(30, 13) as usize..];
    }
    Ok(windows)
}

#[tokio::test]
async fn aac_in_chunks_is_as_good_as_a_serial_encode_on_any_slots() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = origin(&turn.bench).await?;
    let seconds = std::env::var("FRAMELANE_CASES").map_or(49, |_| 192);
    let mut made = Vec::new();
    for (options, format) in [
        (node(), "wav"),
        (node(), "mp4"),
        (parallel().slots(1), "mp4"),
        (parallel().slots(3), "mp4"),
    ] {
        let server = options.start().await?;
        made.push(
            turn.bench
                .rendered(&server.api()?, &podcast(&origin, format, seconds))
                .await?,
        );
    }
    let [pcm, serial, one, three] = [0, 1, 2, 3].map(|index| &made[index].file);
    ensure!(fs::read(one)? == fs::read(three)? && fs::read(one)? != fs::read(serial)?);

    let expected = windows(serial).await?;
    let found = windows(one).await?;
    assert_eq!(found.len(), expected.len());
    for join in (CHUNK_PACKETS..found.len() - 4).step_by(CHUNK_PACKETS) {
        assert_eq!(
            found[join - 3..join + 3],
            expected[join - 3..join + 3],
            "packet {join}"
        );
    }

    let reference = decoded_sound(pcm);
    let [serial, chunked] = [serial, one].map(|file| errors(&reference, file));
    let excess = |measure: fn(&[f64]) -> f64| 10.0 * (measure(&chunked) / measure(&serial)).log10();
    let total = excess(|errors| errors.iter().sum());
    let worst = excess(|errors| errors.iter().copied().fold(0.0, f64::max));
    println!(
        "error over a serial encode of {seconds} s: {total:+.2} dB, worst frame {worst:+.2} dB"
    );
    ensure!(total <= 3.0 && worst <= 4.0);
    Ok(())
}

#[tokio::test]
async fn mixed_chunks_equal_the_whole_mix() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = origin(&turn.bench).await?;
    ffmpeg(
        "-f lavfi -i anoisesrc=d=100:r=16000:a=0.3:seed=1",
        &turn.bench.file("noise.wav"),
    )
    .await?;
    let serial = node().start().await?;
    let chunked = parallel().start().await?;
    let keep =
        json!([{"start": 1, "end": 20}, {"start": 30, "end": 43.01}, {"start": 44, "end": 99}]);
    let volume = json!({"volume": [{"time": 0, "value": 10}, {"time": 40, "value": 100}]});
    for (mut clip, seconds, chunks) in [
        (
            json!({"time": 0.37, "in_point": 3.1, "keyframes": volume, "fade_out_duration": 20}),
            48,
            2,
        ),
        (json!({"keep": keep, "gain_db": 11}), 48, 2),
        (
            json!({"loop": true, "duration": 48, "out_point": 0.7013}),
            48,
            2,
        ),
        (
            json!({"loop": true, "duration": 48, "in_point": 1, "out_point": 8.33}),
            48,
            2,
        ),
        (json!({"time": 25, "speed": 1.3}), 48, 2),
        (json!({"speed": 0.9}), 80, 2),
        (json!({"time": 25, "duration": 10, "denoise": 80}), 48, 2),
        (json!({"duck": {"under": ["voice"]}}), 48, 2),
        (json!({"duck": {"under": ["voice"], "threshold": 0}}), 48, 2),
        (
            json!({"duck": {"under": ["voice"], "attack": 10, "release": 10}}),
            48,
            1,
        ),
    ] {
        clip["type"] = "audio".into();
        clip["source_url"] = origin.url("noise.wav").into();
        let voice = json!({"type": "audio", "id": "voice", "source_url": origin.url("noise.wav"), "time": 20, "duration": 11.7});
        let composition =
            json!({"output_format": "wav", "duration": seconds, "elements": [voice, clip]});
        let expected = turn.bench.rendered(&serial.api()?, &composition).await?;
        let found = turn.bench.rendered(&chunked.api()?, &composition).await?;
        let id = found.render["id"].as_str().unwrap();
        assert_eq!(
            tasks(&Client::open(chunked.api()?), id, "audio_mix")
                .await?
                .len(),
            chunks,
            "{clip}"
        );
        assert_eq!(
            found.render["warnings"], expected.render["warnings"],
            "{clip}"
        );
        ensure!(
            fs::read(&found.file)? == fs::read(&expected.file)?,
            "{clip}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn chunks_survive_edits_damage_and_a_restart_but_not_a_purge() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = origin(&turn.bench).await?;
    let mut server = parallel().segment_cache(CACHE_BYTES).start().await?;
    let client = Client::open(server.api()?);
    let mut composition = podcast(&origin, "m4a", 49);
    composition["encoding"] = json!({"loudness": -16});
    let first = client.make("/v1/renders", &composition).await?;
    wait_until("the chunks are mixed", async || {
        Ok(!tasks(&client, &first, "audio_encode").await?.is_empty())
    })
    .await?;
    server.kill().await?;
    server.start_again().await?;
    let client = Client::open(server.api()?);
    let (expected, _) = outcome(&client, &first).await?;
    assert_eq!(expected.warnings, json!([]));
    for task in tasks(&client, &first, "audio_mix").await? {
        let attempt = &task["attempts"][0];
        ensure!(
            attempt["cpu_ms"].as_u64() > Some(0) && attempt["bytes_out"].as_u64() > Some(6 << 20),
            "{task}"
        );
    }

    let click: Vec<u8> = sound::click()
        .iter()
        .flat_map(|sample| sample.to_le_bytes())
        .collect();
    crate::support::clips::ffmpeg(
        &["-f", "f32le", "-ar", "48000", "-i", "-"],
        &click,
        &turn.bench.file("click.wav"),
    );
    let mut edit = composition.clone();
    edit["elements"].as_array_mut().unwrap().insert(
        0,
        json!({"type": "audio", "source_url": origin.url("click.wav"), "time": 45}),
    );
    let edited = turn.bench.rendered(client.api(), &edit).await?;
    let second = edited.render["id"].as_str().unwrap();
    for kind in ["audio_mix", "audio_encode"] {
        let tasks = tasks(&client, second, kind).await?;
        assert_eq!(
            [&tasks[0]["from_cache"], &tasks[1]["from_cache"]],
            [true, false],
            "{kind}"
        );
    }
    let offset = sound::find_click(&sound::decode(&edited.file).await?, 45.0)? - 45.0;
    ensure!(offset.abs() <= 0.001, "the click is {offset} s late");

    let entries = server.data_dir().join("objects/segments");
    for file in files(&entries)
        .iter()
        .filter(|file| file.extension().is_some_and(|own| own == "bin"))
    {
        let mut bytes = fs::read(file)?;
        let last = bytes.len() - 1;
        bytes[last] ^= 1;
        fs::write(file, bytes)?;
    }
    edit["elements"][0]["time"] = 44.into();
    render(&client, &edit).await?;
    assert_eq!(render(&client, &composition).await?.0, expected);

    for render in client.list("/v1/renders").await? {
        let path = format!("/v1/renders/{}/purge", render["id"].as_str().unwrap());
        assert_eq!(client.call("POST", &path, None).await?.status, 200);
    }
    let mut left = files(&server.data_dir().join("objects"));
    left.retain(|file| {
        file.extension()
            .is_some_and(|own| own == "bin" || own == "mp4")
    });
    ensure!(left.is_empty(), "{left:?}");
    Ok(())
}
