//! The CLI against a running server, and its generated manuals.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context as _, Result, ensure};
use chaos::compositions::plain_for;
use chaos::process::Process;
use chaos::s3::S3Server;
use rustix::process::Signal;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};
use tokio::time::timeout;

use super::observe::TIMEOUT;
use crate::support::binary::binary;
use crate::support::server::{node, shared_turn};

fn framelane(arguments: &[&str]) -> Command {
    let mut command = Command::new(binary());
    command.args(arguments).kill_on_drop(true);
    command
}

fn render(server: &str, composition: &Value, output: &Path) -> Result<Command> {
    let file = output.with_extension("json");
    std::fs::write(&file, composition.to_string())?;
    let mut command = framelane(&["render", "-o"]);
    command.args([output, &file]).env("FRAMELANE_URL", server);
    Ok(command)
}

/// The stderr of a command that must fail.
async fn failure(mut command: Command) -> Result<String> {
    let done = timeout(TIMEOUT, command.output()).await??;
    ensure!(done.status.code() == Some(1), "{done:?}");
    Ok(String::from_utf8(done.stderr)?)
}

/// Starts a render and waits for its id.
async fn submitted(mut command: Command) -> Result<(Child, String)> {
    let mut child = command.stderr(Stdio::piped()).spawn()?;
    let mut line = String::new();
    let mut stderr = BufReader::new(child.stderr.as_mut().context("no stderr")?);
    timeout(TIMEOUT, stderr.read_line(&mut line)).await??;
    let id = line
        .trim()
        .strip_prefix("submitted ")
        .context(line.clone())?;
    Ok((child, id.to_owned()))
}

#[tokio::test]
async fn local_files_render_through_a_bucket_with_an_api_key() -> Result<()> {
    let turn = shared_turn().await?;
    let directory = tempfile::tempdir()?;
    let bucket = S3Server::start(directory.path(), &["videos"]).await?;
    let node = node().in_bucket(&bucket, "videos").start().await?;
    let (server, output) = (node.api()?.edge().to_owned(), turn.bench.file("out.png"));
    let key = node
        .call(&["keys", "create", "--workspace", "a", "--server", &server])
        .await?;
    image::RgbImage::from_pixel(8, 8, image::Rgb([0, 0, 255])).save(turn.bench.file("blue.png"))?;
    let composition =
        json!({"width": 64, "height": 64, "duration": 1, "background_image_url": "blue.png"});

    let error = failure(render(&server, &composition, &output)?).await?;
    ensure!(error.contains("FRAMELANE_API_KEY"), "{error}");

    let done = render(&server, &composition, &output)?
        .env("FRAMELANE_API_KEY", key)
        .output()
        .await?;
    ensure!(
        done.status.success() && !done.stderr.contains(&0x1b),
        "{done:?}"
    );
    assert_eq!(
        image::open(&output)?.to_rgb8().get_pixel(9, 9).0,
        [0, 0, 255]
    );
    Ok(())
}

#[tokio::test]
async fn errors_list_every_violation() -> Result<()> {
    let turn = shared_turn().await?;
    let node = node().start().await?;
    let server = node.api()?.edge().to_owned();
    let composition = json!({"elements": [{"type": "video", "source_url": "absent.mp4", "speed": 99, "opacity": -1}]});
    let error = failure(render(&server, &composition, &turn.bench.file("out.mp4"))?).await?;
    for field in ["source_url", "speed", "opacity"] {
        ensure!(
            error.contains(&format!("\n  elements[0].{field}")),
            "{error}"
        );
    }
    let name = "n".repeat(1000);
    let error = failure(framelane(&[
        "keys", "create", "--admin", "--name", &name, "--server", &server,
    ]))
    .await?;
    ensure!(error.contains("\n  name"), "{error}");
    Ok(())
}

#[tokio::test]
async fn ctrl_c_cancels_the_render() -> Result<()> {
    let turn = shared_turn().await?;
    let node = node().start().await?;
    let (api, output) = (node.api()?, turn.bench.file("out.mp4"));
    let (mut child, id) = submitted(render(api.edge(), &plain_for("long", 1800), &output)?).await?;
    child
        .id()
        .and_then(Process::of)
        .context("exited")?
        .signal(Signal::INT)?;
    assert_eq!(timeout(TIMEOUT, child.wait()).await??.code(), Some(1));
    assert_eq!(api.render(&id).await?["status"], "cancelled");
    assert!(!output.try_exists()?);
    Ok(())
}

#[tokio::test]
async fn a_render_survives_a_server_restart() -> Result<()> {
    let turn = shared_turn().await?;
    let mut node = node().port(chaos::node::free_port().await?).start().await?;
    let output = turn.bench.file("out.mp4");
    // The render cannot finish before the restart, which ends the drain.
    node.drain().await?;
    let (child, _) =
        submitted(render(node.api()?.edge(), &plain_for("again", 2), &output)?).await?;
    node.kill().await?;
    node.start_again().await?;
    let done = timeout(TIMEOUT, child.wait_with_output()).await??;
    ensure!(done.status.success() && output.try_exists()?, "{done:?}");
    ensure!(
        String::from_utf8_lossy(&done.stderr).contains("retrying"),
        "{done:?}"
    );
    Ok(())
}

#[tokio::test]
async fn completions_and_man_pages_cover_subcommands() -> Result<()> {
    let script = framelane(&["completions", "bash"]).output().await?.stdout;
    assert!(String::from_utf8(script)?.contains("--api-key"));
    let directory = tempfile::tempdir()?;
    assert!(
        framelane(&["man", "-o"])
            .arg(directory.path())
            .status()
            .await?
            .success()
    );
    let page = std::fs::read_to_string(directory.path().join("framelane-keys-create.1"))?;
    assert!(page.contains(r"\-\-workspace"), "{page}");
    Ok(())
}

#[tokio::test]
async fn the_gallery_has_a_loop_for_each_selected_item() -> Result<()> {
    let turn = shared_turn().await?;
    let clip = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/examples/media/clip.mp4");
    let directory = turn.bench.file("gallery");
    let gallery = |only: &str| {
        let mut command = framelane(&["gallery", clip, "--only", only, "-o"]);
        command.arg(&directory);
        command
    };
    assert!(failure(gallery("vsh")).await?.contains("`vsh`"));
    let done = gallery("strobe_light,explode,heart").output().await?;
    ensure!(done.status.success(), "{done:?}");
    let page = std::fs::read_to_string(directory.join("index.html"))?;
    // The strobe does not play by itself.
    assert_eq!(
        ["<video", "data-autoplay>"].map(|tag| page.matches(tag).count()),
        [3, 2]
    );
    for file in [
        "effects-strobe_light.mp4",
        "motions-explode.mp4",
        "transitions-heart.mp4",
    ] {
        assert!(page.contains(file));
        let found = chaos::measure::probe::probe(&directory.join(file)).await?;
        assert_eq!(found["streams"][0]["height"], 360);
    }
    Ok(())
}
