//! `render.encoder` and `render.decoder`.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context as _, Result, ensure};
use chaos::clips::{self, Sound, Timing};
use chaos::compositions;
use chaos::measure::pictures::{Region, each_luma};
use chaos::measure::{probe, run, sound};
use tokio::process::Command;

use crate::support::binary::binary;
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn the_minimal_example_renders_through_openh264_in_four_segments() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let [video, audio, source] =
        ["numbered.mp4", "clicks.mp4", "source.mp4"].map(|name| bench.file(name));
    clips::numbered(&video, Timing::Constant(30, 1), 300).await?;
    clips::clicks(&audio, Sound::AacInMp4, 10).await?;
    // The frame numbers go above the title, and Baseline is the profile that `openh264dec` gets.
    let options = "-v error -map 0:v -map 1:a -c:a copy -vf pad=1920:1080 -c:v libx264 \
                   -preset ultrafast -profile:v baseline -g 60";
    let mut arguments = vec![
        Path::new("-i"),
        video.as_path(),
        Path::new("-i"),
        audio.as_path(),
    ];
    arguments.extend(options.split(' ').map(Path::new));
    arguments.push(&source);
    run("ffmpeg", arguments).await?;

    let origin = bench.origin().await?;
    let options = node()
        .with("RENDER__ENCODER", &"openh264")
        .with("RENDER__DECODER", &"openh264")
        .segment_frames(75);
    let node = options.start().await?;
    let composition = compositions::minimal(&origin.url("source.mp4"));
    let made = bench.rendered(&node.api()?, &composition).await?;
    assert_eq!(made.render["timing"]["segments"], 4);
    ensure!(
        !node.log().contains("render.decoder failed"),
        "{}",
        node.log()
    );

    let found = probe::probe(&made.file).await?;
    let stream = probe::stream(&found, "video").context("no video stream")?;
    assert_eq!(stream["profile"], "Constrained Baseline");
    assert_eq!(stream["color_space"], "bt709");
    assert_eq!(stream["avg_frame_rate"], "30/1");
    let packets = probe::packets(&made.file, "v").await?;
    ensure!(packets.pts[0] == 0 && packets.constant_step().is_some());

    let (width, height) = (clips::WIDTH, clips::HEIGHT);
    let numbers = Region {
        x: 0,
        y: 0,
        width,
        height,
    };
    let frames = each_luma(&made.file, numbers, |frame, luma| {
        assert_eq!(usize::from(clips::read_number(luma, width, height)?), frame);
        Ok(())
    })
    .await?;
    assert_eq!(frames, 300);

    let start = probe::first_sound(&made.file).await?;
    let samples = sound::decode(&made.file).await?;
    for expected in clips::click_times(10) {
        let actual = start + sound::find_click(&samples, expected - start)?;
        ensure!(
            (actual - expected).abs() <= 0.001,
            "the click of {expected} s is at {actual} s"
        );
    }
    Ok(())
}

#[tokio::test]
async fn doctor_and_serve_name_a_missing_hardware_element() -> Result<()> {
    // Hide the cards of a machine that has some.
    let (variable, no_gpu) = ("CUDA_VISIBLE_DEVICES", "-1");
    let _turn = shared_turn().await?;
    let directory = tempfile::tempdir()?;
    for (setting, value, element) in [
        ("ENCODER", "nvenc", "`nvh264enc`"),
        ("DECODER", "nvdec", "`nvh264dec`"),
    ] {
        let done = Command::new(binary())
            .arg("doctor")
            .current_dir(directory.path())
            .env(format!("FRAMELANE__RENDER__{setting}"), value)
            .env(variable, no_gpu)
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .output()
            .await?;
        let output = [done.stdout, done.stderr].concat();
        let output = String::from_utf8_lossy(&output);
        ensure!(
            !done.status.success() && output.contains(element),
            "{output}"
        );
    }
    let options = node()
        .with("RENDER__ENCODER", &"nvenc")
        .variable(variable, no_gpu);
    let error = options.start().await.err().context("the node started")?;
    let error = format!("{error:#}");
    ensure!(
        error.contains("ended") && error.contains("`nvh264enc`"),
        "{error}"
    );
    Ok(())
}
