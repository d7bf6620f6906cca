//! The commands other than `serve`, and how `serve` ends.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use chaos::compositions::plain;
use chaos::measure::probe;
use chaos::process::Process;
use rustix::process::Signal;
use tokio::net::TcpListener;
use tokio::process::Command;

use super::observe::{TIMEOUT, time_limit};
use crate::support::server::{node, shared_turn};

pub(super) fn framelane() -> Command {
    let mut command = Command::from(crate::support::server::cli());
    command.stdin(Stdio::null()).kill_on_drop(true);
    command
}

#[tokio::test]
async fn render_makes_a_file_without_a_server() -> Result<()> {
    let turn = shared_turn().await?;
    let (file, out) = (turn.bench.file("c.json"), turn.bench.file("out.mp4"));
    tokio::fs::write(&file, plain("one shot").to_string()).await?;
    let done = framelane()
        .arg("render")
        .arg(&file)
        .arg("-o")
        .arg(&out)
        .current_dir(turn.bench.file("."))
        .output()
        .await?;
    ensure!(
        done.status.success(),
        "{}",
        String::from_utf8_lossy(&done.stderr)
    );
    let found = probe::probe(&out).await?;
    let duration = probe::seconds(&found["format"]["duration"])?;
    ensure!((duration - 1.0).abs() < 0.001, "it lasts {duration} s");
    Ok(())
}

#[tokio::test]
async fn media_fields_take_paths_relative_to_the_composition() -> Result<()> {
    let turn = shared_turn().await?;
    let (file, out) = (turn.bench.file("c.json"), turn.bench.file("out.png"));
    image::RgbImage::from_pixel(8, 8, image::Rgb([255, 0, 0]))
        .save(turn.bench.file("red:a #1.png"))?;
    let lut = turn.bench.file("invert.cube");
    tokio::fs::write(&lut, "LUT_1D_SIZE 2\n1 1 1\n0 0 0\n").await?;
    let composition = serde_json::json!({
        "width": 64, "height": 64, "duration": 1, "output_format": "png",
        "elements": [
            {"type": "image", "id": "a", "duration": 1, "source_url": "red:a #1.png",
             "lut_url": format!("file://{}", lut.display())},
            {"type": "video", "source_url": "absent.mp4", "visible": false},
        ],
    });
    tokio::fs::write(&file, composition.to_string()).await?;
    for command in [&["render"][..], &["preview", "--at", "0"]] {
        let done = framelane()
            .args(command)
            .arg(&file)
            .arg("-o")
            .arg(&out)
            .output()
            .await?;
        ensure!(
            done.status.success(),
            "{}",
            String::from_utf8_lossy(&done.stderr)
        );
        assert_eq!(
            image::open(&out)?.to_rgb8().get_pixel(32, 32).0,
            [0, 255, 255]
        );
        tokio::fs::remove_file(&out).await?;
    }
    tokio::fs::remove_file(&lut).await?;
    let done = framelane().arg("validate").arg(&file).output().await?;
    let output = String::from_utf8_lossy(&done.stdout);
    ensure!(
        !done.status.success() && output.lines().count() == 1,
        "{output}"
    );
    ensure!(
        output.starts_with("elements[0].lut_url: failed to read"),
        "{output}"
    );
    Ok(())
}

#[tokio::test]
async fn a_reader_that_is_gone_ends_the_output_and_not_the_command() -> Result<()> {
    let turn = shared_turn().await?;
    let file = turn.bench.file("c.json");
    tokio::fs::write(&file, plain("fine").to_string()).await?;
    let mut command = framelane();
    command
        .arg("validate")
        .arg(&file)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command.spawn()?;
    drop(child.stdout.take());
    let done = child.wait_with_output().await?;
    let output = String::from_utf8_lossy(&done.stderr);
    ensure!(done.status.success(), "{}: {output}", done.status);
    ensure!(output.is_empty(), "{output}");
    Ok(())
}

#[tokio::test]
async fn validate_names_what_is_wrong_and_exits_with_failure() -> Result<()> {
    let turn = shared_turn().await?;
    let file = turn.bench.file("c.json");
    tokio::fs::write(&file, plain("fine").to_string()).await?;
    let good = framelane().arg("validate").arg(&file).output().await?;
    ensure!(
        good.status.success(),
        "{}",
        String::from_utf8_lossy(&good.stderr)
    );
    tokio::fs::write(&file, r#"{"elements": [{"type": "text", "lenght": 1}]}"#).await?;
    let bad = framelane().arg("validate").arg(&file).output().await?;
    let output = [bad.stdout, bad.stderr].concat();
    let output = String::from_utf8_lossy(&output);
    ensure!(!bad.status.success(), "it exits with success");
    ensure!(
        output.contains("elements[0].lenght") && output.contains("duration"),
        "{output}"
    );
    Ok(())
}

#[tokio::test]
async fn doctor_finds_this_machine_fit() -> Result<()> {
    let _turn = shared_turn().await?;
    let directory = tempfile::tempdir()?;
    let mut doctor = framelane();
    doctor.current_dir(directory.path());
    // As on a server, without a desktop session.
    let done = doctor.arg("doctor").env_remove("XDG_RUNTIME_DIR");
    // As after `cargo install`.
    done.env("FRAMELANE__SPEECH__ENGINE", "no-such-engine");
    done.env("FRAMELANE__SPEECH__DIRECTORY", "no-such-models");
    let done = done.output().await?;
    let output = String::from_utf8_lossy(&done.stdout);
    ensure!(done.status.success(), "{output}");
    ensure!(output.contains("speech: no engine"), "{output}");
    let errors = String::from_utf8_lossy(&done.stderr);
    ensure!(errors.is_empty(), "{errors}");
    let left: Vec<_> = std::fs::read_dir(directory.path())?.collect();
    ensure!(left.is_empty(), "doctor left files behind: {left:?}");
    Ok(())
}

#[tokio::test]
async fn serve_stops_on_sigterm_while_it_starts() -> Result<()> {
    let turn = shared_turn().await?;
    // A store that takes connections and never answers: the start waits for it for half a minute.
    let store = TcpListener::bind("127.0.0.1:0").await?;
    let endpoint = format!("http://{}", store.local_addr()?);
    let mut server = framelane()
        .args(["serve", "--listen", "127.0.0.1:0", "--data-dir"])
        .arg(turn.bench.file("data"))
        .env("FRAMELANE__STORAGE__URL", "s3://films")
        .env("FRAMELANE__STORAGE__ENDPOINT", endpoint)
        .env("AWS_ACCESS_KEY_ID", "key")
        .env("AWS_SECRET_ACCESS_KEY", "secret")
        .spawn()?;
    let connected = tokio::time::timeout(TIMEOUT, store.accept()).await;
    let _connection = connected.context("the server does not look at its store")??;
    let process = server.id().and_then(Process::of);
    let process = process.context("the server has ended")?;
    process.signal(Signal::TERM)?;
    let ended = tokio::time::timeout(time_limit(Duration::from_secs(20)), server.wait()).await;
    let status = ended.context("the server goes on with its start")??;
    ensure!(status.success(), "the server stopped with {status}");
    Ok(())
}

#[tokio::test]
async fn serve_stops_on_sigterm_and_leaves_no_process() -> Result<()> {
    let _turn = shared_turn().await?;
    let mut node = node().start().await?;
    let family = chaos::process::descendants(node.process()?.pid);
    ensure!(!family.is_empty(), "it has no worker");
    node.stop(time_limit(Duration::from_secs(10))).await?;
    ensure!(
        !family.iter().any(|process| process.is_alive()),
        "a worker stays"
    );
    Ok(())
}

#[tokio::test]
async fn no_command_overwrites_its_input() -> Result<()> {
    let dir = tempfile::tempdir()?;
    let file = |name: &str| dir.path().join(name);
    let composition =
        r#"{"elements": [{"type": "video", "source_url": "clip.mp4", "lut_url": "lut.png"}]}"#;
    for (name, text) in [
        ("film", composition),
        ("clip.mp4", "footage"),
        ("lut.png", "footage"),
    ] {
        std::fs::write(file(name), text)?;
    }
    std::os::unix::fs::symlink("clip.mp4", file("link.mp4"))?;
    std::fs::hard_link(file("clip.mp4"), file("effects-vhs.mp4"))?;
    for arguments in [
        "render film -o ./clip.mp4",
        "render film -o link.mp4",
        "render film -o effects-vhs.mp4",
        "render film -o film",
        "preview film --at 0 -o lut.png",
        "gallery clip.mp4 -o .",
    ] {
        let done = framelane()
            .args(arguments.split(' '))
            .current_dir(dir.path())
            .output()
            .await?;
        let message = String::from_utf8_lossy(&done.stderr);
        ensure!(
            !done.status.success() && message.contains("would overwrite"),
            "{arguments}: {message}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn the_plugin_registry_is_scanned_once_per_user() -> Result<()> {
    use std::os::unix::fs::MetadataExt as _;

    let turn = shared_turn().await?;
    let cache = turn.bench.file("cache");
    let options = turn
        .bench
        .node()
        .slots(1)
        .with_own_self_test()
        .variable("XDG_CACHE_HOME", &cache.to_string_lossy());
    let registry = cache.join(format!(
        "gstreamer-1.0/registry.{}.bin",
        std::env::consts::ARCH
    ));
    drop(options.start().await?);
    let saved = registry.metadata()?;
    assert!(saved.len() > 10_000, "{saved:?}");

    // GStreamer starts this program if any plugin has to be scanned.
    let scanner = turn.bench.file("scanner");
    std::fs::write(&scanner, "#!/bin/sh\ntouch \"$0.started\"\n")?;
    chaos::measure::run("chmod", ["+x".as_ref(), scanner.as_os_str()]).await?;
    let options = options.variable("GST_PLUGIN_SCANNER", &scanner.to_string_lossy());
    drop(options.start().await?);
    assert!(!turn.bench.file("scanner.started").try_exists()?);
    assert_eq!(registry.metadata()?.ino(), saved.ino());

    std::fs::write(&registry, "damaged")?;
    drop(options.start().await?);
    assert!(turn.bench.file("scanner.started").try_exists()?);
    assert!(registry.metadata()?.len() > 10_000);
    Ok(())
}

#[tokio::test]
async fn no_escape_sequence_of_the_input_reaches_the_terminal() -> Result<()> {
    const NAME: &str = "a\x1b]0;title\x07\u{9b}2J.json";
    let directory = tempfile::tempdir()?;
    for (file, request) in [
        ("include.json", serde_json::json!({"include": [NAME]})),
        ("field.json", serde_json::json!({NAME: 1})),
    ] {
        tokio::fs::write(directory.path().join(file), request.to_string()).await?;
    }
    for arguments in [
        ["validate", "include.json"].as_slice(),
        &["validate", "include.json", "--json"],
        &["render", "include.json", "-o", "out.mp4"],
        &["validate", "field.json"],
        &["validate", NAME],
        &["validate", "field.json", NAME],
    ] {
        let done = framelane()
            .args(arguments)
            .current_dir(directory.path())
            // As on a terminal: clap otherwise strips escape sequences.
            .env("CLICOLOR_FORCE", "1")
            .output()
            .await?;
        let printed = String::from_utf8([done.stdout, done.stderr].concat())?;
        ensure!(
            !done.status.success()
                && printed.contains("2J.json")
                && !printed.contains(|c: char| c.is_control() && c != '\n'),
            "{arguments:?}: {printed:?}"
        );
    }
    Ok(())
}
