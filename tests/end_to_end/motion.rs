//! Designs with blurs, targets and motion blur give the same frames in any segmentation, from the cache and in previews.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use chaos::client::Client;
use serde_json::Value;

use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn segments_the_cache_and_previews_give_equal_frames() -> Result<()> {
    let turn = shared_turn().await?;
    let server = |frames| {
        node()
            .segment_frames(frames)
            .with("RENDER__FRAME_DIGESTS", &true)
    };
    let whole = server(100).start().await?;
    let segmented = server(7).start().await?;
    let cached = node()
        .segment_frames(7)
        .segment_cache(1 << 30)
        .start()
        .await?;
    for name in ["cursor", "flight", "slam"] {
        let file = turn
            .bench
            .repository_file(&format!("tests/compositions/{name}.json"))?;
        let mut composition: Value = serde_json::from_slice(&std::fs::read(file)?)?;
        composition["render_scale"] = 0.2.into();
        composition["frame_rate"] = 10.into();
        let mut digests = Vec::new();
        for api in [whole.api()?, segmented.api()?] {
            let render = turn
                .bench
                .rendered(&api, &composition)
                .await?
                .render
                .clone();
            ensure!(render["warnings"] == Value::Array(Vec::new()), "{render}");
            digests.push(api.frames(render["id"].as_str().context("an ID")?).await?);
        }
        assert_eq!(digests[0], digests[1], "{name}");
        ensure!(
            BTreeSet::from_iter(&digests[0]).len() >= 12,
            "{name} hardly moves"
        );

        let first = turn.bench.rendered(&cached.api()?, &composition).await?;
        let bytes = std::fs::read(&first.file)?;
        let second = turn.bench.rendered(&cached.api()?, &composition).await?;
        ensure!(
            second.render["timing"]["segments_from_cache"].as_u64() > Some(0)
                && std::fs::read(&second.file)? == bytes,
            "{name}"
        );
        composition["motion_blur"] = false.into();
        let sharp = turn.bench.rendered(&cached.api()?, &composition).await?;
        ensure!(
            std::fs::read(&sharp.file)? != bytes,
            "{name} was taken from the cache"
        );

        composition["motion_blur"] = true.into();
        composition["at"] = 1.1.into();
        let image = Client::open(whole.api()?)
            .call("POST", "/v1/preview", Some(&composition))
            .await?;
        assert_eq!(image.header("x-frame-digest"), digests[0][11], "{name}");
    }
    Ok(())
}
