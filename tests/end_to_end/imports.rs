//! Files that clients name.

use std::fs;

use anyhow::Result;
use chaos::api::Api;
use chaos::claim::{Scale, imports};
use serde_json::{Value, json};

use super::observe::wait_until;
use crate::support::clips::{HEIGHT, WIDTH, decoded_numbers, numbered_clip, sound_clip};
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn what_a_client_names_is_fetched_and_judged_by_what_it_is() -> Result<()> {
    let turn = shared_turn().await?;
    imports::check(&turn.bench, Scale::Small).await?;
    Ok(())
}

/// The import of `url`, once it has a final status.
async fn import(api: &Api, url: &str) -> Result<Value> {
    let body = json!({"url": url}).to_string();
    let id = api
        .request("POST", "/v1/imports", &[], Some(body))
        .await?
        .id()?;
    let path = format!("/v1/imports/{id}");
    wait_until("the import has ended", async || {
        Ok(api.get(&path).await?.body["status"] != "processing")
    })
    .await?;
    Ok(api.get(&path).await?.body)
}

#[tokio::test]
async fn hls_playlists_are_imported_whole_or_not_at_all() -> Result<()> {
    const FRAMES: u64 = 75;
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    let api = server.api()?;
    for kind in ["mpegts", "fmp4"] {
        let name = format!("{kind}.m3u8");
        let options = ["-g", "25", "-hls_time", "1", "-hls_segment_type", kind];
        numbered_clip(bench.scratch(), &name, "25", FRAMES, &options);
        // The same segments again, after a discontinuity.
        let once = fs::read_to_string(bench.file(&name))?;
        let again = format!(
            "#EXT-X-DISCONTINUITY\n{}",
            &once[once.find("#EXTINF").unwrap()..]
        );
        fs::write(
            bench.file("twice.m3u8"),
            once.replace("#EXT-X-ENDLIST\n", &again),
        )?;
        let imported = import(&api, &origin.url("twice.m3u8")).await?;
        assert_eq!(imported["status"], "ready", "{imported}");
        assert_eq!(imported["probe"]["warnings"], Value::Null);
        let composition = json!({"width": WIDTH, "height": HEIGHT, "frame_rate": 25,
            "elements": [{"type": "video", "source_url": imported["source_url"]}]});
        let rendered = bench.rendered(&api, &composition).await?;
        assert_eq!(
            decoded_numbers(&rendered.file),
            Vec::from_iter(0..FRAMES).repeat(2),
            "{kind}"
        );
    }

    let playlist = fs::read_to_string(bench.file("mpegts.m3u8"))?;
    for (name, content, reason) in [
        (
            "gap.m3u8",
            playlist.replace("mpegts1.ts", "gone.ts"),
            "lacks segment 2",
        ),
        (
            "live.m3u8",
            playlist.replace("#EXT-X-ENDLIST", ""),
            "live stream",
        ),
    ] {
        fs::write(bench.file(name), content)?;
        let imported = import(&api, &origin.url(name)).await?;
        assert_eq!(imported["status"], "failed", "{imported}");
        assert!(imported["error"].to_string().contains(reason), "{imported}");
    }

    sound_clip(
        bench.scratch(),
        "audio.m3u8",
        &vec![0.1; 96_000],
        &["-c:a", "aac"],
    );
    let master = "#EXTM3U\n#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"a\",NAME=\"a\",URI=\"audio.m3u8\"\n\
                  #EXT-X-STREAM-INF:BANDWIDTH=90000,RESOLUTION=160x88,AUDIO=\"a\"\nmpegts.m3u8\n";
    fs::write(bench.file("master.m3u8"), master)?;
    let imported = import(&api, &origin.url("master.m3u8")).await?;
    assert!(imported["probe"]["audio"].is_object(), "{imported}");
    Ok(())
}

#[tokio::test]
async fn a_playlist_whose_end_is_lost_warns_with_both_lengths() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    numbered_clip(
        bench.scratch(),
        "a.m3u8",
        "5",
        150,
        &["-g", "50", "-sc_threshold", "0", "-hls_time", "10"],
    );
    let last = fs::read(bench.file("a2.ts"))?;
    fs::write(bench.file("a2.ts"), &last[..last.len() / 188 / 4 * 188])?;
    let probe = import(&server.api()?, &origin.url("a.m3u8")).await?["probe"].take();
    assert_eq!(probe["warnings"][0]["code"], "playlist_length_mismatch");
    assert!(
        probe
            .to_string()
            .contains("lists 30.00 s, but its media lasts 2"),
        "{probe}"
    );
    Ok(())
}
