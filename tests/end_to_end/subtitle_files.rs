//! A render's captions as a file: their times by ffmpeg's reading, and every way to get them.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result};
use chaos::s3::S3Server;
use serde_json::{Value, json};

use super::observe::wait_until;
use crate::support::clips::{decoded_sound, output_of, sound_clip};
use crate::support::server::{cli, node, shared_turn};

const SRT: &str = "1\n00:00:00,100 --> 00:00:00,400\nZoé & co\n\n";
/// Interleaved stereo samples in a second.
const SAMPLES: usize = 96_000;
const LIMIT: Duration = Duration::from_secs(120);

fn captioned(url: &str, output: &str) -> Value {
    json!({"width": 64, "height": 64, "elements": [{"type": "text", "captions_url": url, "captions_output": output}]})
}

/// The start of each beep, in seconds.
fn beeps(file: &Path) -> Vec<f64> {
    let mut starts = Vec::new();
    let mut previous = 0;
    for (index, sample) in decoded_sound(file).into_iter().enumerate() {
        if sample.abs() > 0.2 {
            if index - previous > SAMPLES / 4 {
                starts.push(index as f64 / SAMPLES as f64);
            }
            previous = index;
        }
    }
    starts
}

#[tokio::test]
async fn cues_start_with_their_beeps_after_cuts_speed_and_scenes() -> Result<()> {
    const RATE: f64 = 25.0;
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    let api = server.api()?;
    let mut samples = vec![0.0; 7 * SAMPLES];
    for second in [1, 3, 5] {
        for (index, sample) in samples[second * SAMPLES..][..SAMPLES / 5]
            .iter_mut()
            .enumerate()
        {
            *sample = if index % 96 < 48 { 0.5 } else { -0.5 };
        }
    }
    sound_clip(bench.scratch(), "beeps.wav", &samples, &[]);
    let cues = "WEBVTT\n\n00:01.000 --> 00:02.000\none two\n\n00:03.000 --> 00:03.500\nremoved\n\n\
                00:05.000 --> 00:06.000\nthree <00:05.500>removed\n";
    fs::write(bench.file("beeps.vtt"), cues)?;
    let scenes = [("a", "file"), ("b", "both")].map(|(id, output)| {
        json!({"type": "scene", "duration": 3, "elements": [
            {"type": "audio", "id": id, "source_url": origin.url("beeps.wav"), "speed": 1.5,
                "remove": [{"start": 2.5, "end": 4}, {"start": 5.5, "end": 6.5}]},
            {"type": "text", "captions_url": origin.url("beeps.vtt"), "follow": id, "max_words": 1, "captions_output": output},
        ]})
    });
    for container in ["mp4", "wav"] {
        let composition = json!({"width": 64, "height": 64, "frame_rate": RATE, "output_format": container, "elements": scenes});
        let rendered = bench.rendered(&api, &composition).await?;
        let id = rendered.render["id"].as_str().context("no ID")?;
        let heard = beeps(&rendered.file);
        assert_eq!(heard.len(), 4, "{container}: {heard:?}");
        for format in ["srt", "vtt"] {
            let response = api
                .get(&format!("/v1/renders/{id}/download?format={format}"))
                .await?;
            let text = response.body.as_str().context("no subtitle file")?;
            let lines = text
                .lines()
                .filter(|line| line.starts_with(char::is_lowercase));
            assert_eq!(
                Vec::from_iter(lines),
                ["one two", "three", "one two", "three"]
            );
            let file = bench.file(&format!("out.{format}"));
            fs::write(&file, text)?;
            let options = [
                "-show_entries",
                "packet=pts_time",
                "-of",
                "default=nw=1:nk=1",
            ];
            let starts = String::from_utf8(output_of("ffprobe", &options, &file))?;
            assert_eq!(starts.lines().count(), heard.len(), "{starts}");
            for (start, beep) in starts.lines().zip(&heard) {
                let error = start.parse::<f64>()? - beep;
                assert!(error.abs() <= 1.0 / RATE, "{container}: {heard:?}\n{text}");
            }
        }
    }
    Ok(())
}

#[tokio::test]
async fn the_file_is_delivered_and_purged_and_its_loss_is_reported() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let s3 = S3Server::start(&bench.file("s3"), &["ours", "theirs"]).await?;
    let server = node()
        .in_bucket(&s3, "ours")
        .with("DESTINATIONS__THEIRS__ENDPOINT", &s3.endpoint)
        .with("DESTINATIONS__THEIRS__REGION", &"us-east-1")
        .with("DESTINATIONS__THEIRS__ACCESS_KEY_ID_ENV", &"THEIR_KEY")
        .with(
            "DESTINATIONS__THEIRS__SECRET_ACCESS_KEY_ENV",
            &"THEIR_SECRET",
        )
        .variable("THEIR_KEY", &s3.access_key)
        .variable("THEIR_SECRET", &s3.secret_key)
        .start()
        .await?;
    let api = server.api()?;
    let download = |id: &str| format!("/v1/renders/{id}/download?format=srt");
    fs::write(bench.file("in.srt"), SRT)?;

    let id = api
        .submit(&captioned(&origin.url("in.srt"), "video"))
        .await?;
    assert_eq!(
        api.completed(&id, LIMIT).await?["output"]["captions_url"],
        Value::Null
    );
    assert_eq!(api.get(&download(&id)).await?.status, 404);

    let mut composition = captioned(&origin.url("in.srt"), "both");
    composition["destination"] = json!({"s3": {"bucket": "theirs", "key": "a.mp4"}});
    let id = api.submit(&composition).await?;
    let render = api.completed(&id, LIMIT).await?;
    wait_until("the output is delivered", async || {
        Ok(api.render(&id).await?["output"]["destination"]["status"] == "delivered")
    })
    .await?;
    assert_eq!(fs::read_to_string(bench.file("s3/theirs/a.srt"))?, SRT);
    let url = render["output"]["captions_url"]
        .as_str()
        .context("no URL")?;
    assert_eq!(api.bytes(url).await?, SRT.as_bytes());

    let stored = bench.file(&format!("s3{}", url::Url::parse(url)?.path()));
    fs::remove_file(&stored)?;
    assert_eq!(api.get(&download(&id)).await?.status, 410);
    fs::write(&stored, SRT)?;
    let purge = format!("/v1/renders/{id}/purge");
    let purged = api.request("POST", &purge, &[], None).await?;
    assert_eq!(purged.status, 200);
    assert_eq!(purged.body["output"]["captions_url"], Value::Null);
    wait_until("the file is deleted", async || Ok(!stored.try_exists()?)).await?;
    Ok(())
}

#[tokio::test]
async fn the_cli_and_archives_put_the_file_next_to_the_output() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let server = node().start().await?;
    let api = server.api()?;
    let mut template = captioned("in.srt", "file");
    template["variables"] = json!({"name": {"type": "text", "default": "a"}});
    template["output_filename"] = json!("{{name}}");
    fs::write(bench.file("job.json"), template.to_string())?;
    fs::write(bench.file("rows.csv"), "name\nin\n")?;
    fs::write(bench.file("in.srt"), SRT)?;
    for (arguments, written) in [
        ("render job.json -o out.mp4", Some("out.srt")),
        ("render job.json -o in.mp4", None),
        ("batch job.json rows.csv -o .", None),
        ("batch job.json rows.csv -o out", Some("out/in.srt")),
        // A rerun restores the deleted file.
        ("batch job.json rows.csv -o out", Some("out/in.srt")),
    ] {
        let output = tokio::process::Command::from(cli())
            .args(arguments.split(' '))
            .current_dir(bench.scratch())
            .env("FRAMELANE_URL", api.edge())
            .output()
            .await?;
        let stderr = String::from_utf8(output.stderr)?;
        assert_eq!(output.status.success(), written.is_some(), "{stderr}");
        if let Some(name) = written {
            assert_eq!(fs::read_to_string(bench.file(name))?, SRT);
            fs::remove_file(bench.file(name))?;
        } else {
            assert!(stderr.contains("would overwrite"), "{stderr}");
        }
    }

    let batches = api.get("/v1/batches").await?.body;
    let id = batches["data"][0]["id"].as_str().context("no batch")?;
    api.get(&format!("/v1/batches/{id}?wait=60")).await?;
    let link = api
        .get(&format!("/v1/batches/{id}/download?redirect=false"))
        .await?;
    let archive = bench.file("batch.zip");
    fs::write(
        &archive,
        api.bytes(link.body["url"].as_str().context("no URL")?)
            .await?,
    )?;
    let script =
        "import sys, zipfile; sys.stdout.buffer.write(zipfile.ZipFile(sys.argv[1]).read('in.srt'))";
    assert_eq!(
        output_of("python3", &["-c", script], &archive),
        SRT.as_bytes()
    );
    Ok(())
}

#[tokio::test]
async fn a_render_without_cues_warns_of_an_earlier_file_but_not_of_its_font() -> Result<()> {
    let turn = shared_turn().await?;
    let mut job = captioned("in.srt", "file");
    job["elements"][0]["font_family"] = json!("Absent");
    job["window"] = json!({"from": 0, "to": 0.1});
    fs::write(turn.bench.file("job.json"), job.to_string())?;
    fs::write(turn.bench.file("in.srt"), SRT)?;
    fs::write(turn.bench.file("out.srt"), SRT)?;
    let output = tokio::process::Command::from(cli())
        .args(["render", "job.json", "-o", "out.mp4"])
        .current_dir(turn.bench.scratch())
        .output()
        .await?;
    let stderr = String::from_utf8(output.stderr)?;
    assert!(
        stderr.contains("the earlier `out.srt`") && !stderr.contains("font"),
        "{stderr}"
    );
    Ok(())
}
