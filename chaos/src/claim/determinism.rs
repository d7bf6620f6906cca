//! The same composition gives the same bytes, whatever the number of slots, on every try; and the same frames, however it
//! is cut.

use anyhow::{Result, ensure};

use super::{Bench, Figure, Figures, Scale};
use crate::compositions::{everything, mixed_content, partly_copied};
use crate::measure::probe::stream_digests;

/// A table of colours that makes pictures a little warmer.
const TABLE: &str = "LUT_1D_SIZE 3\n0.02 0 0\n0.55 0.5 0.45\n1 0.98 0.9\n";

/// Captions over joints.
const WORDS: &str = "1\n00:00:00,700 --> 00:00:02,900\nWords that fly\n\n2\n00:00:02,900 --> 00:00:03,800\nfrom a file\n";

/// Renders with 1 slot, with 2 and with 2 again, and compares the streams' digests; then renders one composition with all
/// that pictures can do in 1, 4 and 10 segments, and compares the digests of its frames.
///
/// # Errors
/// When one differs.
pub async fn check(bench: &Bench, scale: Scale) -> Result<Figures> {
    let clip = bench.repository_file("tests/media/bigbuckbunny.mp4")?;
    tokio::fs::copy(clip, bench.file("clip.mp4")).await?;
    let picture = bench.repository_file("src/worker/golden/picture.jpg")?;
    tokio::fs::copy(picture, bench.file("picture.jpg")).await?;
    let origin = bench.origin().await?;
    let size = scale.pick((480, 270), (1280, 720));
    let composition = partly_copied(&origin, size, scale.pick(4, 10)).await?;
    let mixed = mixed_content(&origin.url("copied.mp4"), &origin.url("picture.jpg"), size);
    let mut digests = Vec::new();
    for slots in [1, 2] {
        let node = bench.node().slots(slots).segment_frames(30).start().await?;
        for _ in 0..slots {
            let made = bench.rendered(&node.api()?, &composition).await?;
            ensure!(
                made.render["timing"]["frames_copied"].as_u64() > Some(0),
                "nothing was copied: {}",
                made.render
            );
            let mut streams = stream_digests(&made.file).await?;
            let auto = bench.rendered(&node.api()?, &mixed).await?;
            streams.extend(stream_digests(&auto.file).await?);
            digests.push(streams);
        }
    }
    for other in &digests[1..] {
        ensure!(
            *other == digests[0],
            "streams differ: {:?} and {other:?}",
            digests[0]
        );
    }
    let mut figures = vec![
        Figure::new(
            "renders with equal streams (1, 2, 2 slots)",
            digests.len().to_string(),
        ),
        Figure::new("streams", digests[0].join(" ")),
    ];
    figures.extend(frames(bench, scale, &origin.url("")).await?);
    Ok(figures)
}

/// Renders in different cuts, with 1 slot and 2, and compares frames.
async fn frames(bench: &Bench, scale: Scale, files: &str) -> Result<Figures> {
    tokio::fs::write(bench.file("warm.cube"), TABLE).await?;
    tokio::fs::write(bench.file("words.srt"), WORDS).await?;
    let (size, seconds) = scale.pick(((160, 90), 4), ((640, 360), 12));
    let composition = everything(files, size, seconds);
    let frames = seconds * 30;
    let mut first: Option<Vec<String>> = None;
    let cuts = [(1, 1), (4, 2), (10, 2), (10, 1)];
    let cuts = scale.pick(&cuts[..2], &cuts[..]);
    for &(segments, slots) in cuts {
        let node = bench
            .node()
            .slots(slots)
            .segment_frames(u64::from(frames / segments));
        let node = node.with("RENDER__FRAME_DIGESTS", &true).start().await?;
        let api = node.api()?;
        let made = bench.rendered(&api, &composition).await?;
        let id = made.render["id"].as_str().unwrap_or_default();
        let digests = api.frames(id).await?;
        ensure!(
            digests.len() == usize::try_from(frames)?,
            "{} digests of {frames} frames",
            digests.len()
        );
        let Some(first) = &first else {
            first = Some(digests);
            continue;
        };
        let differs = first.iter().zip(&digests).position(|(a, b)| a != b);
        ensure!(
            differs.is_none(),
            "frame {differs:?} differs in {segments} segments with {slots} slots"
        );
    }
    let distinct: std::collections::BTreeSet<_> = first.iter().flatten().collect();
    Ok(vec![
        Figure::new("cuts with equal frames", cuts.len().to_string()),
        Figure::new("frames, distinct", format!("{frames}, {}", distinct.len())),
    ])
}
