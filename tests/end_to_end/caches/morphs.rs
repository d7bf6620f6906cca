//! A morph gives the same frames in any segmentation, in previews and from the cache.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use chaos::client::Client;
use serde_json::{Value, json};

use super::{CACHE_BYTES, SEGMENT, media, preview, render};
use crate::support::server::{node, shared_turn};

/// A clip that shrinks into a corner and plays on, and a card that leaves its box. The morph takes the frames from 5 to 14.
fn composition(url: &str) -> Value {
    let scene = |clip: Value, font_size: u32, justify: &str| {
        let mut video =
            json!({"type": "video", "source_url": url, "morph_name": "clip", "duration": "end"});
        for (name, value) in clip.as_object().into_iter().flatten() {
            video[name] = value.clone();
        }
        let title =
            json!({"type": "text", "text": "Go", "morph_name": "title", "font_size": font_size});
        let card = json!({"type": "box", "morph_name": "card", "background_color": "navy", "padding": 4, "elements": [title]});
        json!({"type": "scene", "duration": 1, "elements": [
            {"type": "box", "width": "100%", "justify_content": justify, "elements": [card]}, video]})
    };
    let corner =
        json!({"in_point": 1, "x": 30, "y": 70, "width": 48, "height": 28, "border_radius": 6});
    json!({"width": 160, "height": 90, "frame_rate": 10,
        "transitions": [{"type": "morph", "duration": 1, "easing": "cubic_in_out"}],
        "elements": [scene(json!({}), 14, "start"), scene(corner, 30, "end")]})
}

#[tokio::test]
async fn segments_previews_and_the_cache_agree_on_a_morph() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let server = |frames| {
        node()
            .segment_frames(frames)
            .with("RENDER__FRAME_DIGESTS", &true)
    };
    let servers = [
        server(100),
        server(SEGMENT),
        node().segment_frames(SEGMENT).segment_cache(CACHE_BYTES),
    ];
    let file = bench.file("clip.mp4");
    let (whole, segmented, cached, origin, _) = tokio::try_join!(
        servers[0].start(),
        servers[1].start(),
        servers[2].start(),
        bench.origin(),
        media(&file, 1, "-an")
    )?;
    let base = composition(&origin.url("clip.mp4"));
    let mut digests = Vec::new();
    for api in [whole.api()?, segmented.api()?] {
        let render = bench.rendered(&api, &base).await?.render.clone();
        ensure!(render["warnings"] == json!([]), "{render}");
        digests.push(api.frames(render["id"].as_str().context("an ID")?).await?);
    }
    assert_eq!(digests[0], digests[1]);
    assert_eq!(BTreeSet::from_iter(&digests[0]).len(), 20);
    let uncached = Client::open(segmented.api()?);
    for (frame, at) in [(5, 0.5), (8, 0.8), (12, 1.2)] {
        assert_eq!(preview(&uncached, &base, at).await?, digests[0][frame]);
    }

    // An edit of the second scene also changes the segment before the cut.
    let cached = Client::open(cached.api()?);
    let (original, _) = render(&cached, &base).await?;
    for (pointer, value, hits) in [
        ("/elements/1/elements/1/x", json!(130), 1),
        ("/elements/1/elements/1/morph_name", json!("other"), 2),
        ("/transitions/0/easing", json!("linear"), 2),
    ] {
        let mut edited = base.clone();
        *edited.pointer_mut(pointer).context("no such field")? = value;
        let (expected, _) = render(&uncached, &edited).await?;
        ensure!(expected.file != original.file, "{pointer} has no effect");
        assert_eq!(
            render(&cached, &edited).await?,
            (expected, hits),
            "{pointer}"
        );
    }
    Ok(())
}
