//! A file is accepted or rejected alike by URL, upload and import. `FRAMELANE_CASES` sets the number of corpus files.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use chaos::client::{Client, Sent};
use chaos::corpus::{Item, Stock, items};
use serde_json::{Value, json};

use super::observe::TIMEOUT;
use crate::support::clips::ffmpeg;
use crate::support::server::{node, shared_turn};

/// The upload or import at `path`, once it is ready or has failed.
async fn settled(client: &Client, path: &str) -> Result<Value> {
    let deadline = tokio::time::Instant::now() + TIMEOUT;
    loop {
        let asset = client.call("GET", path, None).await?.body;
        if asset["status"] == "ready" || asset["status"] == "failed" {
            return Ok(asset);
        }
        ensure!(tokio::time::Instant::now() < deadline, "{asset}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test]
async fn a_file_gets_the_same_verdict_by_url_upload_and_import() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    // Longer than the search for frames, as with cover art.
    let tag = [b"ID3\x04\0\0\0\x08\0\0".as_slice(), &vec![0; 1 << 17]].concat();
    let audio = "sine=d=0.5";
    let video = "color=s=64x64:d=0.04";
    let samples: [(_, &[u8], _, _, _); 9] = [
        ("padded.mp3", &[0; 192], audio, "audio", None),
        ("padded.aac", &[0; 9000], audio, "audio", None),
        ("tagged.wav", &tag, audio, "audio", None),
        ("a.bmp", b"", video, "image", None),
        ("tagged.m4a", &tag, audio, "audio", Some("ID3")),
        ("a.flv", b"", video, "video", Some("FLV")),
        ("a.h264", b"", video, "video", Some("H.264")),
        ("amr.wav", b"#!AMR\n", audio, "audio", Some("AMR")),
        ("unknown.png", b"\x01\x02", video, "video", Some("MP4, MOV")),
    ];
    let mut files = Vec::new();
    for (name, prefix, source, kind, rejection) in samples {
        let file = bench.file(name);
        ffmpeg(&["-f", "lavfi", "-i", source], &[], &file);
        let bytes = tokio::fs::read(&file).await?;
        tokio::fs::write(&file, [prefix, &bytes].concat()).await?;
        files.push((name.to_owned(), kind, rejection));
    }
    let cases: usize = std::env::var("FRAMELANE_CASES").map_or(Ok(3), |cases| cases.parse())?;
    let stock = Stock::make(bench.scratch()).await?;
    let corpus = items();
    for item in corpus.iter().step_by(corpus.len().div_ceil(cases)) {
        item.write(&stock, bench.scratch()).await?;
        let kind = if matches!(item, Item::Film(_)) {
            "video"
        } else {
            "audio"
        };
        files.push((item.name(), kind, None));
    }

    let origin = bench.origin().await?;
    let server = node().start().await?;
    let client = Client::open(server.api()?);
    for (name, kind, rejection) in files {
        let url = origin.url(&name);
        let composition = json!({"width": 64, "height": 64, "frame_rate": 5, "elements": [
            {"type": kind, "id": "a", "source_url": url, "duration": 0.2},
        ]});
        let render = client.api().submit(&composition).await?;
        let import = client.make("/v1/imports", &json!({"url": url})).await?;
        let bytes = tokio::fs::read(bench.file(&name)).await?;
        let Sent::Arrived(upload) = client.upload("application/octet-stream", bytes).await? else {
            bail!("failed to upload {name}");
        };
        let upload = upload["id"].as_str().context("no id")?;
        for verdict in [
            client.api().terminal(&render, TIMEOUT).await?,
            settled(&client, &format!("/v1/imports/{import}")).await?,
            settled(&client, &format!("/v1/uploads/{upload}")).await?,
        ] {
            let error = &verdict["error"];
            let is_expected = match rejection {
                Some(text) => error["code"] == "invalid_source" && error.to_string().contains(text),
                None => verdict["status"] != "failed",
            };
            ensure!(is_expected, "{name}: {verdict}");
            let length = error["message"].as_str().map_or(0, str::len);
            ensure!(length < 192, "the state has truncated {error}");
        }
    }
    Ok(())
}
