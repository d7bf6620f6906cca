//! Every item at 1080p against 540p, and on a canvas of 8192×16.

use anyhow::{Result, ensure};
use futures::{StreamExt as _, stream};
use serde_json::{Value, json};

use super::items::{Item, Kind};
use crate::api::Api;
use crate::claim::{Bench, Figure, Figures};
use crate::measure::pictures::mean_distance;
use crate::measure::run;

/// In codes.
const MAX_MEAN_DIFFERENCE: f64 = 3.0;

/// Effects whose grain or line pitch has a minimum in pixels, and so is coarser at 540p.
const PIXEL_PATTERNS: &[&str] = &[
    "vintage",
    "polaroid",
    "portra",
    "super8",
    "filmic",
    "add_grain",
    "vhs",
    "vhs_overlay",
    "television",
    "night_vision",
    "crt",
    "scanlines",
    "signal_glitch",
];

/// Renders one frame of an item as a PNG.
pub(super) struct Stills<'a> {
    pub(super) bench: &'a Bench,
    pub(super) api: &'a Api,
    pub(super) sources: [&'a Value; 2],
}

impl Stills<'_> {
    /// Fails with all failing items at once.
    pub(super) async fn check(&self, items: &[Item]) -> Result<Figures> {
        let outcomes: Vec<_> = stream::iter(items)
            .map(|item| self.check_item(item))
            .buffered(3)
            .collect()
            .await;
        let (mut differences, mut failures) = (Vec::new(), Vec::new());
        for (item, outcome) in items.iter().zip(outcomes) {
            match outcome {
                Ok(difference) => differences.extend(difference.map(|codes| (codes, item))),
                Err(error) => failures.push(format!("{item}: {error:#}")),
            }
        }
        ensure!(failures.is_empty(), "{}", failures.join("\n"));
        let mut figures = vec![
            Figure::new("rendered at 8192×16", items.len().to_string()),
            Figure::new("compared at 1080p and 540p", differences.len().to_string()),
        ];
        let largest = differences.into_iter().max_by(|a, b| a.0.total_cmp(&b.0));
        figures.extend(largest.map(|(codes, item)| {
            Figure::new(
                "largest mean difference",
                format!("{codes:.2} codes ({item})"),
            )
        }));
        Ok(figures)
    }

    /// Returns the mean difference between 1080p and 540p, if the item is compared.
    async fn check_item(&self, item: &Item) -> Result<Option<f64>> {
        let strip = self.rgb(item, (8192, 16), 1).await?;
        // A motion may have hidden its element.
        let may_be_blank = matches!(item.kind, Kind::Motion | Kind::CharacterMotion);
        ensure!(
            may_be_blank || strip.chunks(3).any(|pixel| *pixel != strip[..3]),
            "blank at 8192×16"
        );
        if PIXEL_PATTERNS.contains(&item.name.as_str()) {
            return Ok(None);
        }
        let halved = self.rgb(item, (1920, 1080), 2).await?;
        let difference = mean_distance(&halved, &self.rgb(item, (960, 540), 1).await?);
        ensure!(
            difference <= MAX_MEAN_DIFFERENCE,
            "1080p and 540p differ by {difference:.2} codes"
        );
        Ok(Some(difference))
    }

    /// The frame at 40 %, area-averaged by `divisor`.
    async fn rgb(&self, item: &Item, size: (u32, u32), divisor: u32) -> Result<Vec<u8>> {
        let mut composition = item.alone(self.sources, size);
        composition["output_format"] = json!("png");
        composition["encoding"] = json!({"at": 0.8});
        let made = self.bench.rendered(self.api, &composition).await?;
        let file = made.file.display().to_string();
        let options = format!(
            "-v error -vf scale=iw/{divisor}:ih/{divisor}:flags=area+accurate_rnd+full_chroma_inp+full_chroma_int \
             -f rawvideo -pix_fmt rgb24 -"
        );
        let rgb = run(
            "ffmpeg",
            ["-f", "png_pipe", "-i", &file]
                .into_iter()
                .chain(options.split(' ')),
        )
        .await?;
        let expected = usize::try_from(3 * size.0 * size.1 / divisor.pow(2))?;
        ensure!(
            rgb.len() == expected,
            "{} bytes at {size:?}, expected {expected}",
            rgb.len()
        );
        Ok(rgb)
    }
}
