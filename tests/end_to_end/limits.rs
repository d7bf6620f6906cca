//! Large renders on the smallest workers.

use std::time::Duration;

use anyhow::Result;
use chaos::claim::{RENDER_LIMIT, Scale, limits};
use chaos::process::descendants;
use serde_json::json;

use crate::support::clips::{HEIGHT, WIDTH, decoded_numbers, numbered_clip};
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn compositions_render_at_their_limits() -> Result<()> {
    let turn = shared_turn().await?;
    limits::check(&turn.bench, Scale::Small).await?;
    Ok(())
}

#[tokio::test]
async fn a_join_needs_no_thread_or_open_file_per_segment() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    numbered_clip(turn.bench.scratch(), "clip.mp4", "30", 600, &[]);
    let server = node().slots(1).segment_frames(1).start().await?;
    let api = server.api()?;
    for (format, codec, segments) in [
        ("mp4", "h264", 600),
        ("mp4", "h265", 60),
        ("mp4", "av1", 60),
        ("mov", "prores", 60),
        ("webm", "vp9", 60),
    ] {
        let composition = json!({"width": WIDTH, "height": HEIGHT, "duration": segments / 30, "output_format": format,
            "encoding": {"video_codec": codec, "speed": "ultrafast"},
            "elements": [{"type": "video", "source_url": origin.url("clip.mp4")}]});
        let id = api.submit(&composition).await?;
        api.progressed(&id, 0.01, RENDER_LIMIT).await?;
        let workers = descendants(server.process()?.pid);
        let mut threads = 0;
        let mut files = 0;
        let sampling = async {
            loop {
                for worker in &workers {
                    threads = threads.max(worker.threads());
                    files = files.max(worker.open_files());
                }
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        let rendered = tokio::select! {
            rendered = turn.bench.collected(&api, &id) => rendered?,
            never = sampling => never,
        };
        assert_eq!(rendered.render["timing"]["segments"], segments, "{codec}");
        assert!((1..=48).contains(&threads), "{codec}: {threads} threads");
        assert!(files <= 48, "{codec}: {files} open files");
        assert_eq!(
            decoded_numbers(&rendered.file),
            Vec::from_iter(0..segments),
            "{codec}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_task_that_reaches_the_memory_limit_names_the_setting() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    chaos::clips::clicks(&turn.bench.file("a.mp3"), chaos::clips::Sound::Mp3, 1).await?;
    let server = node().slots(1).start().await?;
    let api = server.api()?;
    // x264 leaves too little for an allocation that aborts, libvpx returns an error, and each clip starts a thread.
    let frames = |format| json!({"width": 7680, "height": 4320, "duration": 1, "output_format": format, "encoding": {"crf": 20}});
    let clips = vec![json!({"type": "audio", "source_url": origin.url("a.mp3")}); 500];
    let mut ids = Vec::new();
    for composition in [
        frames("mp4"),
        frames("webm"),
        json!({"output_format": "wav", "elements": clips}),
    ] {
        ids.push(api.submit(&composition).await?);
    }
    for id in ids {
        let render = api.terminal(&id, RENDER_LIMIT).await?;
        let message = render["error"]["message"].as_str().unwrap_or_default();
        assert!(
            message.contains("its memory limit") && message.contains("render.worker_memory"),
            "{render}"
        );
    }
    Ok(())
}
