//! Large renders on the smallest workers.

use std::time::Duration;

use anyhow::{Context as _, Result};
use chaos::claim::{RENDER_LIMIT, Scale, limits};
use chaos::compositions::plain;
use chaos::process::descendants;
use rustix::process::{Pid, Resource, Rlimit, Signal, prlimit};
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

#[tokio::test]
async fn a_render_that_exhausts_its_worker_fails_no_later_one() -> Result<()> {
    let _turn = shared_turn().await?;
    let server = node().slots(1).start().await?;
    let api = server.api()?;
    let composition = |text: &str, width: u32, height: u32| {
        json!({"width": width, "height": height, "duration": 0.2, "encoding": {"speed": "medium"},
            "elements": [{"type": "text", "text": text, "duration": 0.2}]})
    };
    for (composition, status) in [
        (composition("before", 1920, 1080), "completed"),
        (composition("large", 7680, 4320), "failed"),
        (composition("after", 1920, 1080), "completed"),
    ] {
        let id = api.submit(&composition).await?;
        let render = api.terminal(&id, RENDER_LIMIT).await?;
        assert_eq!(render["status"], status, "{render}");
    }
    Ok(())
}

#[tokio::test]
async fn a_silent_crash_is_blamed_on_memory_only_at_the_limit() -> Result<()> {
    const MEMORY: &str = "worker reached its memory limit";
    let _turn = shared_turn().await?;
    let server = node().slots(1).start().await?;
    let api = server.api()?;
    let reasons = || -> Vec<String> {
        let log = server.log();
        let lines = log.lines().filter(|line| line.contains("worker is down"));
        lines.map(str::to_owned).collect()
    };
    let cases = [
        (Signal::SEGV, false, "signal 11"),
        (Signal::SEGV, true, MEMORY),
        (Signal::ABORT, false, "signal 6"),
        (Signal::ABORT, true, MEMORY),
    ];
    for (index, (signal, is_at_limit, reason)) in cases.into_iter().enumerate() {
        // A worker that has rendered is past its startup.
        let id = api.submit(&plain(&index.to_string())).await?;
        api.completed(&id, RENDER_LIMIT).await?;
        let workers = server.workers()?.into_iter();
        let worker = workers.max_by_key(|worker| worker.private_memory());
        let worker = worker.context("no worker")?;
        if is_at_limit {
            let status = std::fs::read_to_string(format!("/proc/{}/status", worker.pid))?;
            let data = status.lines().find_map(|line| line.strip_prefix("VmData:"));
            let data = data.context("no VmData")?.trim_end_matches("kB");
            let bytes = (data.trim().parse::<u64>()? << 10) + (16 << 20);
            let limit = Rlimit {
                current: Some(bytes),
                maximum: Some(bytes),
            };
            let pid = Pid::from_raw(worker.pid.try_into()?).context("no pid")?;
            prlimit(Some(pid), Resource::Data, limit)?;
        }
        // Unlike a real fault, a SIGSEGV that is sent does not repeat after its handler.
        let crash = async {
            while reasons().len() == index {
                let _ = worker.signal(signal);
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        tokio::time::timeout(RENDER_LIMIT, crash).await?;
        assert!(reasons()[index].contains(reason), "{:?}", reasons());
    }
    Ok(())
}
