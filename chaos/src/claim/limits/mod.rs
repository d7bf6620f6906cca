//! Each composition limit of `docs/limits.md` renders, one at a time, with the worker memory that
//! `docs/operations/sizing.md` asks for. One more is rejected, which proves that a case reaches its limit.

mod cases;
mod output;

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::{Value, json};

use super::{Bench, Figure, Figures, Scale};
use crate::api::{Answer, Api, is_terminal, list};
use crate::client::{Client, Sent};
use crate::clips::{self, Sound};
use crate::measure::run;
use crate::origin::Origin;
use crate::peaks::Peaks;
use cases::{CASES, Case, Kind};

/// Variable: only the cases whose names contain this, at any scale.
const ONLY: &str = "FRAMELANE_LIMITS_ONLY";
const TIMEOUT: Duration = Duration::from_secs(3600);
/// `sizing.md`: worker memory per canvas pixel, per simultaneous clip, and the least, in bytes.
const MEMORY_PER_PIXEL: u64 = 256;
const MEMORY_PER_CLIP: u64 = 12 << 20;
const MIN_MEMORY: u64 = 1 << 30;

/// Renders every case, or at the small scale those that take a moment.
///
/// # Errors
/// When a render at a limit fails or is wrong, or one beyond it is accepted.
pub async fn check(bench: &Bench, scale: Scale) -> Result<Figures> {
    let only = std::env::var(ONLY).ok();
    let is_chosen = |case: &&Case| match &only {
        Some(part) => case.name.contains(part),
        None => scale == Scale::Full || case.kind == Kind::Quick,
    };
    write_sources(bench, scale).await?;
    let origin = bench.origin().await?;
    let shared = bench.node().start().await?;
    let mut figures = Figures::new();
    let mut failures = Vec::new();
    for case in CASES.iter().filter(is_chosen) {
        let started = Instant::now();
        let composition = (case.composition)(case.limit, &origin);
        let own = match scale {
            Scale::Small => None,
            Scale::Full => {
                let memory = format!("{} B", worker_memory(&composition));
                Some(
                    bench
                        .node()
                        .with("RENDER__WORKER_MEMORY", &memory)
                        .start()
                        .await?,
                )
            }
        };
        let node = own.as_ref().unwrap_or(&shared);
        let mut peaks = Peaks::default();
        peaks.follow(node.process()?);
        match try_case(bench, &node.api()?, &origin, case).await {
            Ok(result) => {
                let seconds = started.elapsed().as_secs();
                let figure = format!("{result}; {seconds} s; {}", peaks.text());
                figures.push(Figure::new(
                    format!("{}: {}", case.name, case.limit),
                    figure,
                ));
            }
            Err(error) => failures.push(format!("{}: {error:#}", case.name)),
        }
    }
    ensure!(
        failures.is_empty(),
        "{}\nThe others: {}",
        failures.join("\n"),
        Figure::line(&figures)
    );
    ensure!(!figures.is_empty(), "{ONLY} matches no case");
    Ok(figures)
}

fn worker_memory(composition: &Value) -> u64 {
    let side = |name: &str| composition[name].as_u64().unwrap_or(0);
    let clips = list(&composition["elements"])
        .iter()
        .filter(|element| element["source_url"].is_string() && element["time"].is_null());
    (side("width") * side("height") * MEMORY_PER_PIXEL + clips.count() as u64 * MEMORY_PER_CLIP)
        .max(MIN_MEMORY)
}

async fn write_sources(bench: &Bench, scale: Scale) -> Result<()> {
    clips::clicks(&bench.file("clicks.mp4"), Sound::AacInMp4, 2).await?;
    let cues =
        (0..100).map(|cue| format!("00:00:00,{cue:02}0 --> 00:00:00,{cue:02}9\nCue {cue}\n"));
    let cues = cues
        .zip(1..)
        .map(|(cue, number)| format!("{number}\n{cue}\n"));
    tokio::fs::write(bench.file("cues.srt"), cues.collect::<String>()).await?;
    let mut sources = vec![(
        "tiny.mp4",
        "testsrc2=32x18:30:2 -f lavfi -i sine=d=2:r=48000",
    )];
    if scale == Scale::Full {
        sources.extend([
            (
                "long.mp4",
                "testsrc2=32x18:30:401 -f lavfi -i sine=d=401:r=48000",
            ),
            ("8k.mp4", "testsrc2=7680x4320:30:1 -preset ultrafast"),
            (
                "noise.png",
                "color=gray:1920x1080,noise=alls=100 -frames:v 1",
            ),
        ]);
    }
    for (name, input) in sources {
        let arguments = format!("-v error -y -f lavfi -i {input}");
        let arguments = arguments.split(' ').map(Into::into);
        run("ffmpeg", arguments.chain([bench.file(name)])).await?;
    }
    Ok(())
}

async fn try_case(bench: &Bench, api: &Api, origin: &Origin, case: &Case) -> Result<String> {
    if !matches!(case.kind, Kind::Upload | Kind::LargeOutput) {
        let beyond = case.limit + 1;
        let response = submit(api, case, &(case.composition)(beyond, origin), beyond).await?;
        if ![413, 422].contains(&response.status) {
            let render = planned(api, &response.id()?).await?;
            ensure!(
                render["error"]["code"] == "limit_exceeded",
                "{beyond} is not rejected: {render}"
            );
        }
    }
    let mut composition = (case.composition)(case.limit, origin);
    if case.kind == Kind::Upload {
        composition["elements"][0]["source_url"] = upload(bench, api, case.limit).await?;
    }
    let response = submit(api, case, &composition, case.limit).await?;
    ensure!(
        response.status == 202,
        "{}: {:.600}",
        response.status,
        response.body.to_string()
    );
    let id = response.id()?;
    if case.kind == Kind::Planned {
        let render = planned(api, &id).await?;
        ensure!(!is_terminal(&render), "{render}");
        let tasks = list(&api.job(&id).await?.0["tasks"]).len();
        api.cancel(&id).await?;
        return Ok(format!("{tasks} tasks planned"));
    }
    api.completed(&id, TIMEOUT).await?;
    let rendered = bench.collected(api, &id).await?;
    let frames = output::check_frames(&rendered.file, &composition).await?;
    if matches!(case.kind, Kind::Long | Kind::LargeOutput) {
        output::check_sync_at_end(&rendered.file, &composition).await?;
    }
    let bytes = tokio::fs::metadata(&rendered.file).await?.len();
    ensure!(
        case.kind != Kind::LargeOutput || bytes > case.limit,
        "the output has only {bytes} bytes"
    );
    let segments = &rendered.render["timing"]["segments"];
    Ok(format!(
        "{frames} frames, {segments} segments, {} KiB",
        bytes >> 10
    ))
}

async fn submit(api: &Api, case: &Case, composition: &Value, size: u64) -> Result<Answer> {
    let mut body = composition.to_string();
    if case.kind == Kind::Body {
        let padding = usize::try_from(size)?.checked_sub(body.len());
        body += &" ".repeat(padding.context("the body exceeds its size")?);
    }
    Client::open(api.clone())
        .send("POST", "/v1/renders", Some(body))
        .await
}

/// Waits until the render has segment tasks, or has ended.
async fn planned(api: &Api, id: &str) -> Result<Value> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let render = api.render_within(id, 1).await?;
        let job = api.job(id).await?;
        if is_terminal(&render)
            || list(&job.0["tasks"])
                .iter()
                .any(|task| task["kind"] == "segment")
        {
            return Ok(render);
        }
        ensure!(
            Instant::now() < deadline,
            "{id} is not planned after {TIMEOUT:?}"
        );
    }
}

/// Uploads a clip that a `free` box pads to `size` bytes, and returns its `source_url`.
async fn upload(bench: &Bench, api: &Api, size: u64) -> Result<Value> {
    let client = Client::open(api.clone());
    let beyond = json!({"content_type": "video/mp4", "filename": "a.mp4", "size_bytes": size + 1});
    let response = client.call("POST", "/v1/uploads", Some(&beyond)).await?;
    ensure!(
        response.status == 422,
        "one more byte is not rejected: {}",
        response.body
    );
    let mut head = tokio::fs::read(bench.file("tiny.mp4")).await?;
    let padding = size - head.len() as u64;
    head.extend(b"\0\0\0\x01free");
    head.extend(padding.to_be_bytes());
    // Zero pages that are only read take no memory.
    let mut bytes = vec![0; usize::try_from(size)?];
    bytes[..head.len()].copy_from_slice(&head);
    match client.upload("video/mp4", bytes).await? {
        Sent::Arrived(upload) => {
            let path = format!(
                "/v1/uploads/{}",
                upload["id"].as_str().context("the upload has no ID")?
            );
            client.ready(&path, TIMEOUT).await?;
            Ok(upload["source_url"].clone())
        }
        Sent::Refused(response) => bail!("the upload failed: {}", response.body),
    }
}
