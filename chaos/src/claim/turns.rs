//! A short render that is submitted while a long one has all slots completes soon, however costly
//! the long one's frames are.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::{Bench, Figure, Figures, RENDER_LIMIT, Scale};
use crate::api::{Job, is_terminal};
use crate::client::{Client, Keys};
use crate::clips;
use crate::compositions::{long_clip, plain};
use crate::latencies::Latencies;

/// The 95th percentile of the time from the submit to the end, at 1080p.
const P95: Duration = Duration::from_secs(6);
/// The same where the long video is rotated and colour-adjusted.
const P95_WITH_EFFECTS: Duration = Duration::from_secs(8);
/// The same where its frames take seconds each.
const P95_WITH_SHAPES: Duration = Duration::from_secs(5);
/// From the end of a segment of the long render to the beginning of the short one.
const AFTER_SEGMENT: Duration = Duration::from_secs(2);
/// Meanwhile the long render takes all slots again.
const PAUSE: Duration = Duration::from_secs(3);
const POLL: Duration = Duration::from_millis(25);

/// Renders one long video and, beside it, short ones of another workspace: plain, with effects, and of costly shapes.
///
/// # Errors
/// When a short render fails, begins too late, or takes too long.
pub async fn check(bench: &Bench, scale: Scale) -> Result<Figures> {
    let (size, count) = scale.pick(((640, 360), 4), ((1920, 1080), 20));
    let clip = bench.repository_file("tests/media/bigbuckbunny.mp4")?;
    clips::remade(&clip, &bench.file("long.mp4"), size, 10).await?;
    let origin = bench.origin().await?;
    let video = |fields: Value| {
        let mut composition = long_clip(&origin.url("long.mp4"), size, 600);
        let elements = composition["elements"].as_array_mut().into_iter().flatten();
        for clip in elements.filter(|element| element["type"] == "video") {
            for (name, value) in fields.as_object().into_iter().flatten() {
                clip[name] = value.clone();
            }
        }
        composition
    };
    let graded = video(json!({"z_rotation": 1, "contrast": 20, "saturation": 20}));
    let dashes = json!({"width": 640, "height": 360, "elements": [{
        "type": "shape", "duration": 60, "path": "M0 0L100 100", "stroke": "white", "stroke_width": 20,
        "stroke_linecap": "round", "stroke_dash": [0.008, 0.008], "trim_keyframes": [{"time": 0, "end": 0.9}, {"time": 60, "end": 1}],
    }]});
    let gradient = json!({
        "type": "shape", "duration": 60, "path": "M0 0H100V100H0Z", "fill": "linear-gradient(#f008, #00f8)", "height": 1080,
        "keyframes": {"width": [{"time": 0, "value": 1800}, {"time": 60, "value": 1920}]},
    });
    let gradients = json!({"width": 1920, "height": 1080, "elements": vec![gradient; 60]});
    let mut figures = Vec::new();
    for (name, composition, count, bound) in [
        ("plain", video(json!({})), count, P95),
        ("rotated and graded", graded, count, P95_WITH_EFFECTS),
        ("9,000 dashes", dashes, count / 2, P95_WITH_SHAPES),
        ("60 gradients", gradients, count / 2, P95_WITH_SHAPES),
    ] {
        figures.push(Figure::new("long video", name.to_owned()));
        figures.extend(
            measure(bench, &composition, count, bound)
                .await
                .context(name)?,
        );
    }
    Ok(figures)
}

/// `count` short renders beside the long `composition`.
async fn measure(
    bench: &Bench,
    composition: &Value,
    count: usize,
    bound: Duration,
) -> Result<Figures> {
    let node = bench.node().slots(2).start().await?;
    let keys = Keys::new(&node.api()?).await?;
    let (slow, quick) = (keys.client("slow").await?, keys.client("quick").await?);
    quick.rendered(&plain("first"), RENDER_LIMIT).await?;
    let long = slow.make("/v1/renders", composition).await?;
    let mut seen = Vec::new();
    for _ in 0..count {
        tokio::time::sleep(PAUSE).await;
        seen.push(beside(&keys, &long, &quick).await?);
    }
    let path = format!("/v1/renders/{long}");
    let render = slow.call("GET", &path, None).await?.body;
    ensure!(render["status"] == "processing", "the long one: {render}");
    let whole: Latencies = seen.iter().map(|turn| turn.whole).collect();
    let after: Latencies = seen.iter().map(|turn| turn.after_segment).collect();
    let figures = vec![
        Figure::new("short renders beside a long one", whole.to_string()),
        Figure::new(
            "from its next segment's end to their beginning",
            after.to_string(),
        ),
    ];
    ensure!(
        whole.p95() <= bound && after.longest() <= AFTER_SEGMENT,
        "{}",
        Figure::line(&figures)
    );
    Ok(figures)
}

/// What one short render waited for.
struct Turn {
    /// From its submit to its end.
    whole: Duration,
    /// From the end of the first segment that the long render ended after the submit; zero if the
    /// short one began before that.
    after_segment: Duration,
}

async fn beside(keys: &Keys, long: &str, client: &Client) -> Result<Turn> {
    let before = done_segments(keys, long).await?;
    let begun = Instant::now();
    let title = json!({"elements": [{"type": "text", "text": "Short", "duration": 1}]});
    let id = client.make("/v1/renders", &title).await?;
    let path = format!("/v1/renders/{id}");
    let mut segment = None;
    loop {
        let render = client.call("GET", &path, None).await?.body;
        if render["status"] != "queued" {
            break;
        }
        if segment.is_none() && done_segments(keys, long).await? > before {
            segment = Some(Instant::now());
        }
        ensure!(begun.elapsed() < RENDER_LIMIT, "{id} does not begin");
        tokio::time::sleep(POLL).await;
    }
    let after_segment = segment.map_or(Duration::ZERO, |at| at.elapsed());
    let render = client.ended(&id, RENDER_LIMIT).await?;
    ensure!(render["status"] == "completed", "{render}");
    Ok(Turn {
        whole: begun.elapsed(),
        after_segment,
    })
}

/// How many segments of a render are done. It must go on.
async fn done_segments(keys: &Keys, id: &str) -> Result<usize> {
    let path = format!("/admin/v1/jobs/{id}");
    let answer = keys.admin().call("GET", &path, None).await?;
    ensure!(answer.status == 200, "{}", answer.body);
    let job: Value = answer.body;
    ensure!(
        !is_terminal(&job),
        "the long render has ended: {}",
        job["status"]
    );
    job["tasks"].as_array().context("a job without tasks")?;
    Ok(Job(job).done_segments().len())
}
