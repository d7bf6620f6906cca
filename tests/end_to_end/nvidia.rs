//! NVENC and NVDEC: GStreamer's real elements, on the stand-in driver of `tests/support/nvidia`.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};
use chaos::client::{Client, Sent};
use chaos::compositions::{plain, plain_for};
use chaos::node::{Node, NodeOptions};
use serde_json::{Value, json};

use super::gpus::with_cards;
use super::observe::{TIMEOUT, metric, wait_until};
use crate::support::clips::ffmpeg;
use crate::support::server::{Turn, node, shared_turn};

const H264: &str = "-c:v libx264 -preset veryfast -colorspace bt709";
const H265: &str = "-c:v libx265 -preset ultrafast -x265-params log-level=none -colorspace bt709";
const HLG: &str = "-c:v libx265 -preset ultrafast -x265-params log-level=none -pix_fmt yuv420p10le \
                   -colorspace bt2020nc -color_primaries bt2020 -color_trc arib-std-b67";
/// The frames of [`clip`].
const FRAMES: u64 = 12;

/// The stand-in's directory, whose files are its switches.
pub(super) struct Driver(PathBuf);

impl Driver {
    pub(super) fn build(turn: &Turn) -> Result<Self> {
        let directory = turn.bench.file("nvidia");
        let script = turn.bench.repository_file("tests/support/nvidia/build")?;
        ensure!(
            Command::new(script).arg(&directory).status()?.success(),
            "failed to compile the driver"
        );
        Ok(Self(directory))
    }

    /// The cache directory is private, so that no other test gets a plugin registry with these elements.
    pub(super) fn installed(&self, options: NodeOptions) -> NodeOptions {
        let directory = self.0.to_string_lossy();
        options
            .variable("LD_LIBRARY_PATH", &directory)
            .variable("XDG_CACHE_HOME", &directory)
    }

    fn selected(&self, options: NodeOptions) -> NodeOptions {
        self.installed(options)
            .with("RENDER__ENCODER", &"nvenc")
            .with("RENDER__DECODER", &"nvdec")
    }

    pub(super) fn set(&self, switch: &str, value: u32) {
        fs::write(self.0.join(switch), value.to_string()).unwrap();
    }

    pub(super) fn clear(&self, switch: &str) {
        fs::remove_file(self.0.join(switch)).unwrap();
    }

    pub(super) fn limit_sessions(&self, count: u32) {
        (count..8).for_each(|session| self.clear(&format!("session-{session}")));
    }
}

fn on_cpu() -> NodeOptions {
    node()
        .with("RENDER__BACKEND", &"cpu")
        .with("RENDER__FRAME_DIGESTS", &true)
}

fn clip(turn: &Turn, name: &str, size: &str, codec: &str) -> Result<PathBuf> {
    let footage = turn.bench.repository_file("tests/media/bigbuckbunny.mp4")?;
    let footage = footage.to_string_lossy();
    let options = format!("-an -vf setpts=N/30/TB -r 30 -frames:v {FRAMES} -s {size} {codec}");
    let arguments: Vec<&str> = ["-i", &footage]
        .into_iter()
        .chain(options.split(' '))
        .collect();
    let file = turn.bench.file(name);
    ffmpeg(&arguments, &[], &file);
    Ok(file)
}

fn over(url: &str, overlays: &[Value]) -> Value {
    let elements = [overlays, &[json!({"type": "video", "source_url": url})]].concat();
    json!({"width": 640, "height": 360, "frame_rate": 30, "elements": elements})
}

async fn render(server: &Node, composition: &Value) -> Result<String> {
    let api = server.api()?;
    let id = api.submit(composition).await?;
    api.completed(&id, TIMEOUT)
        .await
        .with_context(|| server.log_tail())?;
    Ok(id)
}

async fn frames(server: &Node, role: &str, implementation: &str) -> Result<u64> {
    metric(
        server,
        &format!("codec_frames_total{{role=\"{role}\",implementation=\"{implementation}\"}}"),
    )
    .await
}

async fn wait_for_warning(server: &Node, parts: &[&str]) -> Result<()> {
    let matches =
        |line: &str| line.contains("WARN") && parts.iter().all(|part| line.contains(part));
    wait_until("the log has the warning", async || {
        Ok(server.log().lines().any(matches))
    })
    .await
    .with_context(|| format!("{parts:?} in {}", server.log()))
}

fn restart_workers(server: &Node) -> Result<()> {
    for worker in server.workers()? {
        worker.kill()?;
    }
    Ok(())
}

#[tokio::test]
async fn hardware_decoding_gives_the_frames_of_software_decoding() -> Result<()> {
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    driver.set("cards", 3);
    for (name, codec) in [("h264.mp4", H264), ("h265.mp4", H265), ("hlg.mp4", HLG)] {
        clip(&turn, name, "640x360", codec)?;
    }
    let origin = turn.bench.origin().await?;
    let hardware = driver.selected(on_cpu()).segment_frames(6).start().await?;
    let software = on_cpu().start().await?;
    let title = json!({"type": "text", "text": "Title", "duration": "end", "text_color": "red", "motion": [{"type": "fade", "duration": 0.2}]});
    // They abut within a chroma sample.
    let bar = |x: u32, fill: &str| json!({"type": "shape", "shape": "rectangle", "duration": "end", "x": x, "x_anchor": 0, "width": 101, "height": 50, "fill": fill});
    let overlays = [title, bar(0, "blue"), bar(101, "yellow")];
    let mut flipped = over(&origin.url("h264.mp4"), &[]);
    flipped["elements"][0]["flip_horizontal"] = true.into();
    let compositions = [
        over(&origin.url("h264.mp4"), &[]),
        over(&origin.url("h264.mp4"), &overlays),
        over(&origin.url("h265.mp4"), &overlays),
        over(&origin.url("hlg.mp4"), &overlays),
        flipped,
    ];
    for composition in &compositions {
        let actual = hardware
            .api()?
            .frames(&render(&hardware, composition).await?)
            .await?;
        let expected = software
            .api()?
            .frames(&render(&software, composition).await?)
            .await?;
        assert_eq!(actual.len() as u64, FRAMES);
        assert_eq!(actual, expected, "{composition}");
    }
    let total = FRAMES * compositions.len() as u64;
    assert_eq!(frames(&hardware, "decoder", "nvdec").await?, total);
    assert_eq!(frames(&hardware, "encoder", "nvenc").await?, total);
    assert_eq!(frames(&software, "decoder", "software").await?, total);
    let log = hardware.log();
    ensure!(
        log.contains("session on card 0") && !log.contains("on card 1"),
        "{log}"
    );
    ensure!(!log.contains("worker warning"), "{log}");
    Ok(())
}

#[tokio::test]
async fn a_rejected_clip_or_size_is_a_warning_with_the_job() -> Result<()> {
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    driver.set("encoder-max-width", 640);
    driver.set("decoder-max-width", 640);
    clip(&turn, "wide.mp4", "704x360", H264)?;
    clip(&turn, "clip.mp4", "640x360", H264)?;
    let origin = turn.bench.origin().await?;
    let server = driver
        .selected(on_cpu())
        .slots(1)
        .segment_frames(4)
        .start()
        .await?;

    let mut wide = over(&origin.url("wide.mp4"), &[]);
    wide["width"] = 704.into();
    let id = render(&server, &wide).await?;
    wait_for_warning(&server, &[&id, "cannot decode 704×360"]).await?;
    wait_for_warning(&server, &[&id, "cannot encode 704×360"]).await?;

    driver.set("decoder-fails", 1);
    let id = render(&server, &over(&origin.url("clip.mp4"), &[])).await?;
    wait_for_warning(&server, &[&id, "render.decoder failed"]).await?;
    assert_eq!(
        server.log().matches("cannot encode").count(),
        1,
        "once for three segments"
    );
    assert_eq!(frames(&server, "decoder", "software").await?, 2 * FRAMES);
    assert_eq!(frames(&server, "encoder", "software").await?, FRAMES);
    assert_eq!(frames(&server, "encoder", "nvenc").await?, FRAMES);
    Ok(())
}

#[tokio::test]
async fn the_crop_of_an_sps_is_applied_at_every_side_and_after_a_change() -> Result<()> {
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    let origin = turn.bench.origin().await?;
    let server = driver
        .selected(on_cpu())
        .slots(1)
        .segment_frames(100)
        .start()
        .await?;
    let api = server.api()?;
    for (number, (codec, filter, earlier_size)) in [
        (H264, "h264_metadata=crop_top=12", None),
        (H264, "h264_metadata=crop_left=16", None),
        (H265, "hevc_metadata=crop_left=72:crop_top=8", None),
        (H264, "null", Some("320x180")),
    ]
    .into_iter()
    .enumerate()
    {
        let names = [format!("{number}.ts"), format!("{number}.mp4")];
        let file = clip(
            &turn,
            &names[0],
            "320x192",
            &format!("{codec} -bf 0 -bsf:v {filter} -output_ts_offset 0.4"),
        )?;
        let lossless = [
            "-flags",
            "unaligned",
            "-i",
            file.to_str().unwrap(),
            "-qp",
            "0",
        ];
        ffmpeg(&lossless, &[], &turn.bench.file(&names[1]));
        if let Some(size) = earlier_size {
            let earlier = clip(&turn, "earlier.ts", size, &format!("{codec} -bf 0"))?;
            fs::write(&file, [fs::read(earlier)?, fs::read(&file)?].concat())?;
        }
        let mut last_frames = Vec::new();
        for name in &names {
            let mut composition = over(&origin.url(name), &[]);
            composition["elements"][0]["fit"] = "fill".into();
            let id = render(&server, &composition).await?;
            wait_for_warning(&server, &[&id, "render.decoder"]).await?;
            last_frames.push(api.frames(&id).await?.pop().unwrap());
        }
        assert_eq!(last_frames[0], last_frames[1], "{filter}");
    }
    Ok(())
}

#[tokio::test]
async fn a_worker_that_is_refused_a_session_at_its_start_is_replaced() -> Result<()> {
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    let server = driver.selected(on_cpu()).segment_frames(5).start().await?;
    render(&server, &plain("before")).await?;
    driver.set("busy-once", 1);
    restart_workers(&server)?;
    wait_for_warning(&server, &["did not get its node's codecs"]).await?;
    driver.clear("busy-once");
    render(&server, &plain_for("after", 1)).await?;
    assert_eq!(frames(&server, "encoder", "software").await?, 0);
    Ok(())
}

#[tokio::test]
async fn previews_and_uploads_need_no_free_session() -> Result<()> {
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    let file = clip(&turn, "clip.mp4", "640x360", H264)?;
    let server = driver.selected(on_cpu()).slots(1).start().await?;
    render(&server, &plain("before")).await?;
    driver.limit_sessions(0);
    restart_workers(&server)?;
    wait_for_warning(&server, &["a free NVENC session"]).await?;

    let client = Client::open(server.api()?);
    let Sent::Arrived(upload) = client.upload("video/mp4", fs::read(file)?).await? else {
        bail!("the upload was rejected");
    };
    let id = upload["id"].as_str().context("no ID")?;
    client.ready(&format!("/v1/uploads/{id}"), TIMEOUT).await?;
    let composition = over(upload["source_url"].as_str().context("no URL")?, &[]);
    let preview = client
        .call("POST", "/v1/preview", Some(&composition))
        .await?;
    assert_eq!(preview.status, 200, "{}", preview.body);
    Ok(())
}

#[tokio::test]
async fn a_fault_of_h265_alone_falls_back_with_a_warning() -> Result<()> {
    const ENCODED: &str = "h265 is encoded in software";
    const DECODED: &str = "Main 10 is decoded in software";
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    clip(&turn, "hlg.mp4", "640x360", HLG)?;
    let origin = turn.bench.origin().await?;
    let mut composition = over(&origin.url("hlg.mp4"), &[]);
    composition["encoding"] = json!({"video_codec": "h265", "speed": "ultrafast"});
    for (switches, encoder, decoder) in [
        (
            &[("h265-min-width", 384), ("main10-truncated", 1)][..],
            "nvenc",
            "software",
        ),
        (
            &[("h265-min-width", 768), ("no-main10", 1)],
            "software",
            "software",
        ),
        (&[("h265-encoder-fails", 1)], "software", "nvdec"),
        (&[("h265-encoder-crashes", 1)], "software", "software"),
    ] {
        switches
            .iter()
            .for_each(|(switch, value)| driver.set(switch, *value));
        let server = driver.selected(on_cpu()).slots(1).start().await?;
        let log = server.log();
        assert_eq!(log.contains(ENCODED), encoder == "software", "{log}");
        assert_eq!(log.contains(DECODED), decoder == "software", "{log}");
        let id = render(&server, &composition).await?;
        if encoder == "software" {
            wait_for_warning(&server, &[&id, "lacks h265"]).await?;
        }
        assert_eq!(
            frames(&server, "encoder", encoder).await?,
            FRAMES,
            "{switches:?}"
        );
        assert_eq!(
            frames(&server, "decoder", decoder).await?,
            FRAMES,
            "{switches:?}"
        );
        switches.iter().for_each(|(switch, _)| driver.clear(switch));
    }
    Ok(())
}

#[tokio::test]
async fn a_driver_that_needs_more_stack_than_workers_have_fails_the_startup_test() -> Result<()> {
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    driver.set("stack-kib", 3072);
    let error = driver
        .selected(on_cpu())
        .start()
        .await
        .err()
        .context("the node started")?;
    ensure!(format!("{error:#}").contains("2 MiB of stack"), "{error:#}");
    Ok(())
}

#[tokio::test]
async fn no_video_memory_is_allocated_after_the_first_frames_of_a_segment() -> Result<()> {
    /// NVENC's element fills a pool of input buffers, one per frame.
    const FIRST_FRAMES: usize = 16;
    const SEGMENT_FRAMES: usize = 36;
    let turn = shared_turn().await?;
    let driver = Driver::build(&turn)?;
    driver.set("idle", 1);
    let (options, [card]) = with_cards(&turn)?;
    let source =
        format!("-f lavfi -i color=s=3840x2160:r=30 -frames:v {SEGMENT_FRAMES} -preset ultrafast");
    ffmpeg(
        &source.split(' ').collect::<Vec<_>>(),
        &[],
        &turn.bench.file("4k.mp4"),
    );
    let origin = turn.bench.origin().await?;
    let server = driver.selected(options).segment_frames(100).start().await?;
    fs::write(card.join("traces"), "")?;
    // The whole frame is uploaded, but lavapipe samples little of it.
    let mut composition = over(&origin.url("4k.mp4"), &[]);
    composition["elements"][0]["zoom"] = 600.into();
    composition["elements"][0]["contrast"] = 20.into();
    render(&server, &composition).await?;
    assert_eq!(
        frames(&server, "decoder", "nvdec").await?,
        SEGMENT_FRAMES as u64
    );

    let log = server.log();
    let between_submits: Vec<&str> = log.split("fake GPU submitted").collect();
    ensure!(
        between_submits.len() > SEGMENT_FRAMES && !log.contains("lines dropped"),
        "{log}"
    );
    ensure!(
        log.contains("GPU allocated") && log.contains("NVIDIA: allocated"),
        "{log}"
    );
    ensure!(
        !between_submits[FIRST_FRAMES..]
            .concat()
            .contains("allocated"),
        "{log}"
    );
    Ok(())
}
