//! What previews remember, of URLs, decoders and layouts, never changes or fails one.

use anyhow::Result;
use chaos::client::{Client, Keys};
use serde_json::{Value, json};

use super::media;
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn a_preview_fetches_an_evicted_source_again() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    std::fs::copy("docs/examples/media/logo.svg", bench.file("logo.svg"))?;
    let origin = bench.origin().await?;
    let objects = bench.file("objects");
    let store = format!("file://{}", objects.display());
    let node = node().with("STORAGE__URL", &store).start().await?;
    let api = node.api()?;
    let logo = json!({"type": "image", "source_url": origin.url("logo.svg"), "duration": 1});
    let body = json!({"width": 64, "height": 64, "layout": true, "elements": [logo]});
    let preview = || api.request("POST", "/v1/preview", &[], Some(body.to_string()));

    assert_eq!(preview().await?.status, 200);
    let requests = origin.requests("logo.svg");
    std::fs::remove_dir_all(objects.join("sources"))?;
    let response = preview().await?;
    assert_eq!(response.status, 200, "{}", response.body);
    assert!(origin.requests("logo.svg") > requests);
    Ok(())
}

/// The frame digest and the warnings.
async fn drawn(client: &Client, request: &Value) -> Result<[String; 2]> {
    let response = client.call("POST", "/v1/preview", Some(request)).await?;
    assert_eq!(response.status, 200, "{response:?}");
    Ok(["x-frame-digest", "x-warnings"].map(|name| response.header(name).to_owned()))
}

#[tokio::test]
async fn a_preview_does_not_depend_on_earlier_ones() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    media(&bench.file("a.mp4"), 1, "-g 20").await?;
    media(&bench.file("b.mp4"), 5, "-g 20").await?;
    let mut bytes = media(&bench.file("damaged.mp4"), 1, "-c:v mjpeg").await?;
    let frames: Vec<_> = (0..bytes.len())
        .filter(|at| bytes[*at..].starts_with(b"\xff\xd8\xff\xe0"))
        .collect();
    bytes[frames[11]..frames[13]].fill(0x5a);
    std::fs::write(bench.file("damaged.mp4"), bytes)?;
    for (name, last) in [("a.srt", "Four"), ("b.srt", "\u{10fffd}")] {
        let cues = format!(
            "00:00:00,0 --> 00:00:03,0\nOne two three\n\n00:00:03,0 --> 00:00:04,0\n{last}\n"
        );
        std::fs::write(bench.file(name), cues)?;
    }
    std::fs::copy("tests/fonts/bebas-neue.woff2", bench.file("a.woff2"))?;
    let origin = bench.origin().await?;
    let mut request = json!({"width": 160, "height": 90, "frame_rate": 10, "duration": 4, "elements": [
        {"type": "text", "captions_url": origin.url("a.srt"), "font_size": 14, "max_words": 2},
        {"type": "video", "source_url": origin.url("a.mp4"), "duration": 4}]});
    let mut requests = Vec::new();
    for (element, field, value, frames) in [
        (
            1,
            "time",
            json!(0),
            &[7, 8, 8, 9, 14, 19, 20, 39, 2, 35, 3][..],
        ),
        (1, "source_url", origin.url("b.mp4").into(), &[4]),
        (0, "captions_url", origin.url("b.srt").into(), &[4, 4]),
        (0, "max_words", json!(3), &[4]),
        (0, "width", json!(40), &[4]),
        (0, "font_url", origin.url("a.woff2").into(), &[4]),
        (0, "time", json!(0.5), &[4]),
        (
            1,
            "source_url",
            origin.url("damaged.mp4").into(),
            &[9, 10, 13],
        ),
    ] {
        request["elements"][element][field] = value;
        for frame in frames {
            request["at"] = (f64::from(*frame) / 10.0).into();
            requests.push(request.clone());
        }
    }
    let node = node().start().await?;
    let keys = Keys::new(&node.api()?).await?;
    let clients = [keys.client("other").await?, keys.client("editor").await?];
    let mut warm = Vec::new();
    for request in &requests {
        warm.push(drawn(&clients[1], request).await?);
    }
    assert!(
        warm.iter()
            .any(|[_, warnings]| warnings.contains("missing_glyph"))
    );
    // A change of workspace empties the caches, and a contact sheet uses plain decoders.
    for ((mut request, [digest, warnings]), client) in
        requests.into_iter().zip(warm).zip(clients.iter().cycle())
    {
        request["at"] = json!([request["at"], request["at"]]);
        let [digests, expected] = drawn(client, &request).await?;
        assert_eq!(
            (&digest[..], warnings),
            (&digests[..64], expected),
            "{request}"
        );
    }
    Ok(())
}
