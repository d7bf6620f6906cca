//! Range reads of long MP4 files, and the segment cache after edits that shift time.

use anyhow::Result;
use chaos::claim::Bench;
use chaos::client::{Client, Keys};
use chaos::measure::run;
use chaos::origin::Trouble;
use chaos::s3::S3Server;
use serde_json::{Value, json};

use super::{CACHE_BYTES, media, preview, render, roles, upload};
use crate::support::server::{node, shared_turn};

/// Writes four minutes, of about 14 MB, and returns the length of the file.
pub(super) async fn long(
    bench: &Bench,
    name: &str,
    seed: u32,
    [encoding, muxing]: [&str; 2],
) -> Result<u64> {
    let (part, file) = (bench.file("part.mp4"), bench.file(name));
    media(&part, seed, &format!("-b:v 400k -ar 48000 {encoding}")).await?;
    let arguments = format!(
        "-v error -y -stream_loop 59 -i {} -c copy {muxing} {}",
        part.display(),
        file.display()
    );
    run("ffmpeg", arguments.split_whitespace()).await?;
    Ok(file.metadata()?.len())
}

/// Clips of one source, one after another, each as its in point and duration.
fn clips(url: &str, clips: &[(f64, f64)]) -> Value {
    let mut end = 0.0;
    let elements = clips.iter().map(|(in_point, duration)| {
        end += duration;
        json!({"type": "video", "source_url": url, "time": end - duration, "in_point": in_point, "duration": duration})
    });
    json!({"width": 160, "height": 90, "frame_rate": 10, "elements": elements.collect::<Vec<_>>()})
}

#[tokio::test]
async fn an_excerpt_reads_little_and_gives_the_same_file() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin, server) = (
        &turn.bench,
        turn.bench.origin().await?,
        node().start().await?,
    );
    let client = Client::open(server.api()?);
    let tagged = "-colorspace bt709 -color_range tv";
    let size = long(bench, "a.mp4", 1, [tagged, ""]).await?;
    long(
        bench,
        "open.mp4",
        2,
        ["-x264-params open-gop=1", "-movflags faststart"],
    )
    .await?;
    long(bench, "refresh.mp4", 3, ["-intra-refresh 1", ""]).await?;
    long(
        bench,
        "fragments.mp4",
        4,
        ["", "-movflags frag_keyframe+empty_moov"],
    )
    .await?;
    let transition = json!([{"type": "cross_dissolve", "duration": 1}]);
    let ramp = json!({"speed": [{"time": 0, "value": 1}, {"time": 1, "value": 4}]});
    for (name, pointer, field, value, is_excerpt) in [
        ("a.mp4", "", "encoding", json!({"smart_copy": true}), true),
        ("a.mp4", "", "transitions", transition, true),
        ("a.mp4", "/elements/1", "speed", json!(3), true),
        ("a.mp4", "/elements/1", "freeze_at", json!(33), true),
        ("a.mp4", "/elements/1", "keyframes", ramp, true),
        ("open.mp4", "", "metadata", json!({}), true),
        ("refresh.mp4", "", "metadata", json!({}), false),
        ("fragments.mp4", "", "metadata", json!({}), false),
    ] {
        let [ranged, whole] = [origin.tagged_url(name), origin.url(name)].map(|url| {
            let mut composition = clips(&url, &[(201.3, 1.2), (97.9, 1.0)]);
            composition.pointer_mut(pointer).unwrap()[field] = value.clone();
            composition
        });
        let before = origin.bytes_sent();
        let (output, frame) = (
            render(&client, &ranged).await?.0,
            preview(&client, &ranged, 1.5).await?,
        );
        let read = origin.bytes_sent() - before;
        assert_eq!(
            read < size / 4,
            is_excerpt,
            "{name} with {field}: {read} of {size} bytes"
        );
        assert_eq!(
            (output, frame),
            (
                render(&client, &whole).await?.0,
                preview(&client, &whole, 1.5).await?
            ),
            "{name} with {field}"
        );
    }

    // The origin ignores `If-Range`, and both files have the same layout. The first response delivers the old one.
    let mut bytes = std::fs::read(bench.file("a.mp4"))?;
    let (first, excerpt) = (bytes.clone(), |url: &str| clips(url, &[(2.0, 1.0)]));
    bytes[100_000..200_000].fill(0);
    for after in 1..4 {
        let name = format!("changing-{after}.mp4");
        std::fs::write(bench.file(&name), &first)?;
        std::fs::write(bench.file("new.mp4"), &bytes)?;
        origin.trouble(
            &name,
            Trouble::Replaced {
                by: "new.mp4".to_owned(),
                after,
            },
        );
        let before = origin.bytes_sent();
        let output = render(&client, &excerpt(&origin.tagged_url(&name)))
            .await?
            .0;
        assert!(
            origin.bytes_sent() - before > size,
            "the file is fetched whole after request {after}"
        );
        assert_eq!(
            output,
            render(&client, &excerpt(&origin.url("a.mp4"))).await?.0
        );
    }
    Ok(())
}

#[tokio::test]
async fn shifted_excerpts_of_one_url_hit_the_segment_cache() -> Result<()> {
    let turn = shared_turn().await?;
    let (cached, uncached) = (node().segment_cache(CACHE_BYTES), node());
    let (cached, uncached, origin) =
        tokio::try_join!(cached.start(), uncached.start(), turn.bench.origin())?;
    let [cached, uncached] = [cached.api()?, uncached.api()?].map(Client::open);
    long(&turn.bench, "a.mp4", 1, ["", ""]).await?;
    let url = origin.tagged_url("a.mp4");
    let [a, b] = [(10.3, 13.0), (100.0, 9.7)];
    render(&cached, &clips(&url, &[a, b])).await?;
    let before = origin.bytes_sent();
    assert_eq!(render(&cached, &clips(&url, &[a, b])).await?.1, 7);
    assert_eq!(origin.bytes_sent(), before, "the excerpt is revalidated");
    let mut outgrown = clips(&url, &[a, b, (239.0, 1.0)]);
    outgrown["elements"][2]
        .as_object_mut()
        .unwrap()
        .remove("duration");
    for (edit, hits) in [
        (clips(&url, &[(50.0, 1.0), b, a]), 7),
        (clips(&url, &[(10.7, 12.6), b]), 6),
        (outgrown, 7),
    ] {
        assert_eq!(
            render(&cached, &edit).await?,
            (render(&uncached, &edit).await?.0, hits),
            "{edit}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_node_reads_only_an_excerpt_of_an_upload_from_the_bucket() -> Result<()> {
    let turn = shared_turn().await?;
    let size = long(&turn.bench, "a.mp4", 1, ["", ""]).await?;
    let s3 = S3Server::start(&turn.bench.file("s3"), &["media"]).await?;
    let (server, renderer) =
        roles(node().in_bucket(&s3, "media").segment_cache(CACHE_BYTES)).await?;
    let (server, mut first) = tokio::try_join!(server.start(), renderer.start())?;
    let keys = Keys::new(&server.api()?).await?;
    let client = keys.client("editor").await?;
    let url = upload(&client, &std::fs::read(turn.bench.file("a.mp4"))?).await?;
    let excerpt = |in_point| clips(url.as_str().unwrap(), &[(in_point, 2.0)]);
    // The node that ingested it has all of it.
    let (output, frame) = (
        render(&client, &excerpt(100.0)).await?.0,
        preview(&client, &excerpt(101.0), 1.7).await?,
    );
    first.stop(super::TIMEOUT).await?;
    let (_second, before) = (renderer.start().await?, s3.bytes_read("/sources/"));
    assert_eq!(
        render(&client, &excerpt(101.0)).await?.1,
        2,
        "keys do not depend on the ranges"
    );
    assert_eq!(preview(&client, &excerpt(101.0), 1.7).await?, frame);
    assert_eq!(render(&client, &excerpt(100.0)).await?.0, output);
    let read = s3.bytes_read("/sources/") - before;
    assert!(read < size / 8, "{read} of {size} bytes");
    Ok(())
}

#[tokio::test]
async fn distant_keep_ranges_and_single_frames_read_only_their_parts() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    let server = node().start().await?;
    let client = Client::open(server.api()?);
    let size = long(&turn.bench, "a.mp4", 1, ["", ""]).await?;
    let keep = |starts: &[f64]| {
        Value::from_iter(
            starts
                .iter()
                .map(|start| json!({"start": start, "end": start + 0.5})),
        )
    };
    for (clip, at) in [
        (json!({"keep": keep(&[5.0, 230.0])}), None),
        (
            json!({"keep": keep(&[5.0, 7.4, 10.6, 100.0, 200.0]), "speed": 1.5}),
            None,
        ),
        (json!({"keep": keep(&[5.0, 230.0])}), Some(0.7)),
        (json!({}), Some(200.0)),
        (json!({"in_point": 50, "time": 3, "speed": 2}), Some(70.0)),
        (json!({"out_point": 200}), Some(500.0)),
        (json!({"speed": 4}), Some(500.0)),
    ] {
        let [ranged, whole] = [origin.tagged_url("a.mp4"), origin.url("a.mp4")].map(|url| {
            let mut video = clip.clone();
            video["type"] = "video".into();
            video["source_url"] = url.into();
            json!({"width": 160, "height": 90, "frame_rate": 10, "elements": [video],
                "output_format": at.map(|_| "png"), "encoding": {"at": at}})
        });
        let before = origin.bytes_sent();
        let output = render(&client, &ranged).await?.0;
        let read = origin.bytes_sent() - before;
        assert!(read < size / 4, "{clip} at {at:?}: {read} of {size} bytes");
        assert_eq!(output, render(&client, &whole).await?.0, "{clip} at {at:?}");
    }
    Ok(())
}
