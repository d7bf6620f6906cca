//! Hundreds of captions take no more memory than one: what was shown is let go of.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::{Bench, Figure, Figures, Scale};
use crate::api::is_terminal;
use crate::compositions::drift;
use crate::process::{Process, descendants};

/// How much more memory the largest worker may take than for the baseline, in per cent.
const MORE: u64 = 10;

const INTERVAL: Duration = Duration::from_millis(100);

/// Compares the workers' peak memory: many five-word captions with one, and a text whose many words are highlighted in
/// turn with the same text without highlights.
///
/// # Errors
/// When either takes more than its baseline, by more than a tenth.
pub async fn check(bench: &Bench, scale: Scale) -> Result<Figures> {
    let (seconds, texts, words) = scale.pick((2, 100, 400), (40, 400, 1_600));
    let duration = f64::from(seconds);
    let each = duration / f64::from(texts);
    let many = (0..texts).map(|number| text(5, f64::from(number) * each, each, 48));
    let cases = [
        (format!("{texts} captions"), many.collect::<Vec<_>>()),
        (
            format!("{words} words"),
            vec![text(words, 0.0, duration, 12)],
        ),
    ];
    let mut figures = Figures::new();
    for (name, elements) in cases {
        // The shimmer redraws the text in every frame.
        let mut still = elements[0].clone();
        still["duration"] = json!(duration);
        still["word_animation"] = Value::Null;
        still["animation_preset"] = json!("loop_shimmer");
        still["text_color"] = json!("#80a0ff");
        still["keyframes"] = drift();
        let baseline = peak(bench, &composition(scale, seconds, &[still])).await?;
        let measured = peak(bench, &composition(scale, seconds, &elements)).await?;
        let figure = format!("{} MiB, baseline {} MiB", measured >> 20, baseline >> 20);
        ensure!(
            measured <= baseline * (100 + MORE) / 100,
            "{name} take too much memory: {figure}"
        );
        figures.push(Figure::new(name.as_str(), figure));
    }
    Ok(figures)
}

fn composition(scale: Scale, seconds: u32, elements: &[Value]) -> Value {
    let (width, height) = scale.pick((640, 360), (1280, 720));
    json!({
        "width": width, "height": height, "frame_rate": 25, "duration": seconds, "elements": elements,
    })
}

/// A text of `count` words that are spoken one after the other.
fn text(count: u32, time: f64, seconds: f64, size: u32) -> Value {
    let names = [
        "alpha", "brave", "delta", "gamma", "omega", "sigma", "theta",
    ];
    let each = seconds / f64::from(count);
    let words = (0..count).zip(names.iter().cycle()).map(|(number, name)| {
        let start = time + f64::from(number) * each;
        json!({ "text": name, "start": start, "end": start + each })
    });
    let written: Vec<&str> = (0..count)
        .zip(names.iter().cycle())
        .map(|(_, name)| *name)
        .collect();
    json!({
        "type": "text", "text": written.join(" "), "time": time, "duration": seconds, "font_size": size,
        "word_animation": { "style": "color", "words": words.collect::<Vec<_>>() },
    })
}

/// The most that a worker of a new node has resident while it renders.
async fn peak(bench: &Bench, composition: &Value) -> Result<u64> {
    let node = bench.node().slots(1).start().await?;
    let (api, server) = (node.api()?, node.process()?);
    let id = api.submit(composition).await?;
    let mut peak = 0;
    loop {
        let workers = descendants(server.pid).into_iter();
        let now = workers.map(Process::peak_memory).max();
        peak = peak.max(now.unwrap_or(0));
        let render = api.render(&id).await?;
        if is_terminal(&render) {
            ensure!(render["status"] == "completed", "it ended as {render}");
            return Ok(peak);
        }
        tokio::time::sleep(INTERVAL).await;
    }
}
