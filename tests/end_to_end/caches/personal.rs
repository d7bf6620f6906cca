//! A personalised design with every shortcut gives equal bytes on one node, on several and from the cache.

use anyhow::{Context as _, Result, ensure};
use chaos::cluster::Cluster;
use chaos::measure;
use serde_json::{Value, json};

use crate::support::server::{node, shared_turn};

const MAP: &str = "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 360 180'><rect width='360' height='180' fill='teal'/>\
    <path d='M170 85l20 3-8 9z' fill='gold'/></svg>";

/// A name over footage, a creeping bar, a dot beside a frosted panel, and a map that zooms into a window.
fn design(name: &str, clip: &str, map: &str) -> Value {
    let track = |from: u32, to: u32| json!([{"time": 0, "value": from}, {"time": 14, "value": to}]);
    json!({"width": 320, "height": 180, "frame_rate": 10, "duration": 14, "elements": [
        {"type": "text", "text": name, "time": 3, "duration": 2, "font_size": 30},
        {"type": "box", "width": 80, "height": 40, "x": 60, "y": 40, "duration": 14, "backdrop_blur": 4},
        {"type": "shape", "shape": "rectangle", "height": 6, "y": 174, "duration": 14, "keyframes": {"width": track(100, 104)}},
        {"type": "shape", "shape": "ellipse", "width": 8, "height": 8, "y": 40, "duration": 14, "keyframes": {"x": track(300, 0)}},
        {"type": "image", "source_url": map, "width": 120, "height": 60, "x": 250, "y": 130, "duration": 14,
         "keyframes": {"zoom": track(100, 1000)}},
        {"type": "video", "source_url": clip}]})
}

#[tokio::test]
async fn a_second_row_reuses_all_but_the_name_and_equals_an_uncached_render() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin) = (&turn.bench, turn.bench.origin().await?);
    let clip = format!(
        "-v error -f lavfi -i testsrc2=320x180:10:14 -c:v libx265 -x265-params keyint=50:log-level=none {}",
        bench.file("a.mp4").display()
    );
    measure::run("ffmpeg", clip.split(' ')).await?;
    std::fs::write(bench.file("map.svg"), MAP)?;
    let row = |name| design(name, &origin.url("a.mp4"), &origin.url("map.svg"));

    let cached = node().slots(1).segment_cache(1 << 30).start().await?;
    bench.rendered(&cached.api()?, &row("Ana")).await?;
    let second = bench.rendered(&cached.api()?, &row("Ben")).await?;
    let timing = &second.render["timing"];
    ensure!(
        timing["segments"] == 3 && timing["segments_from_cache"] == 2,
        "{timing}"
    );

    let store = tempfile::tempdir()?;
    let options = node().slots(1).with(
        "STORAGE__URL",
        &format!("file://{}", store.path().display()),
    );
    let cluster = Cluster::new(1, &options).await?;
    let server = cluster
        .servers()
        .pop()
        .context("no server")?
        .start()
        .await?;
    let _other = cluster.render_node().slots(2).start().await?;
    let uncached = bench.rendered(&server.api()?, &row("Ben")).await?;
    ensure!(std::fs::read(&uncached.file)? == std::fs::read(&second.file)?);
    Ok(())
}
