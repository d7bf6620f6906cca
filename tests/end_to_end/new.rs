//! `framelane new`, and the templates that it copies.

use std::path::Path;
use std::process::Output;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::support::server::{cli, node, shared_turn};

pub(super) const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/examples");
pub(super) const RATIOS: [&str; 4] = ["9:16", "4:5", "1:1", "16:9"];
/// Each template, and the models that it needs.
pub(super) const TEMPLATES: [(&str, &[&str]); 17] = [
    ("launch", &[]),
    ("trip", &[]),
    ("kinetic-type", &[]),
    ("logo-reveal", &[]),
    ("narrated-short", &["af_heart"]),
    ("product-ad", &[]),
    ("chat-story", &[]),
    ("testimonial", &[]),
    ("chart", &[]),
    ("quiz", &[]),
    ("property-listing", &[]),
    ("podcast-clip", &["base", "faces"]),
    ("audiogram", &[]),
    ("year-in-review", &[]),
    ("market-update", &[]),
    ("run", &[]),
    ("news", &[]),
];

async fn run(directory: &Path, line: &str) -> Result<Output> {
    let mut command = Command::from(cli());
    command.args(line.split(' ')).current_dir(directory);
    Ok(command.output().await?)
}

/// The output of a command that must succeed without warnings.
async fn stdout(directory: &Path, line: &str) -> Result<String> {
    let done = run(directory, line).await?;
    ensure!(
        done.status.success() && done.stderr.is_empty(),
        "`{line}` in {directory:?}: {done:?}"
    );
    Ok(String::from_utf8(done.stdout)?)
}

#[tokio::test]
async fn every_copy_validates_and_previews_or_names_its_models() -> Result<()> {
    let turn = shared_turn().await?;
    let options = node().with("SPEECH__DIRECTORY", &"/nonexistent");
    let node = options.start().await?;
    let server = format!("--server {}", node.api()?.edge());
    for (name, models) in TEMPLATES {
        let next = stdout(&turn.bench.file("."), &format!("new {name}")).await?;
        ensure!(
            next.matches("models pull").count() == models.len(),
            "{next}"
        );
        let needs_engine = !models.is_empty();
        ensure!(next.contains("make speech") == needs_engine, "{next}");
        let copy = turn.bench.file(name);
        for ratio in RATIOS {
            let mut line = format!("validate template.json --json --set ratio={ratio}");
            if name == "logo-reveal" {
                // Any value turns off the optional examples, and it needs a logo or a name.
                line += " --set logo=media/logo.svg";
            }
            let report: Value = serde_json::from_str(&stdout(&copy, &line).await?)?;
            ensure!(report["warnings"] == json!([]), "{name} {ratio}: {report}");
        }

        let batch = format!("batch template.json rows.csv --dry-run {server}");
        if !models.is_empty() {
            // A heading, and no violation but the missing models.
            let errors = String::from_utf8(run(&copy, &batch).await?.stderr)?;
            ensure!(errors.lines().count() == 1 + models.len(), "{errors}");
            for model in models {
                let pull = format!("framelane models pull {model}");
                ensure!(
                    next.contains(&pull) && errors.contains(&pull),
                    "{next}{errors}"
                );
            }
            continue;
        }
        stdout(&copy, &batch).await?;
        stdout(
            &copy,
            &format!("preview template.json --at 2 -o frame.png {server}"),
        )
        .await?;
        // Backgrounds are smooth, so edges come from text and photos.
        let luma = image::open(copy.join("frame.png"))?.to_luma8();
        let edges = luma
            .as_raw()
            .windows(2)
            .filter(|pair| pair[0].abs_diff(pair[1]) > 80);
        ensure!(edges.count() > 2_000, "{name} is blank");
    }
    Ok(())
}

#[tokio::test]
async fn the_advert_has_room_for_long_prices() -> Result<()> {
    for ratio in RATIOS {
        let line = format!(
            "validate product-ad.json --set ratio={ratio} --set currency=IDR --set price=12499000 --set was=15999000"
        );
        assert_eq!(stdout(Path::new(EXAMPLES), &line).await?, "valid\n");
    }
    Ok(())
}

#[tokio::test]
async fn the_advert_shows_a_whole_portrait_photo_clear_of_the_controls() -> Result<()> {
    const LIME: [u8; 3] = [0, 255, 0];
    let turn = shared_turn().await?;
    let directory = turn.bench.scratch();
    let photo = image::RgbImage::from_pixel(800, 1200, image::Rgb(LIME));
    photo.save(directory.join("photo.png"))?;
    stdout(directory, "new product-ad .").await?;
    stdout(
        directory,
        "preview template.json --set photo=photo.png --at 2.6 -o frame.png",
    )
    .await?;
    let frame = image::open(directory.join("frame.png"))?.to_rgb8();
    let (left, top, right, bottom) = frame
        .enumerate_pixels()
        .filter(|(.., pixel)| pixel[0] < 8 && pixel[1] > 247)
        .map(|(x, y, _)| (x, y, x, y))
        .reduce(|all, (x, y, ..)| (all.0.min(x), all.1, all.2.max(x), y))
        .context("no photo")?;
    assert!(
        (3 * (right - left)).abs_diff(2 * (bottom - top)) < 12,
        "it is cropped"
    );
    assert!(
        top > 270 && bottom < 1440 && bottom - top > 700,
        "{top} to {bottom}"
    );
    Ok(())
}

#[tokio::test]
async fn no_label_of_the_chart_shrinks_by_itself() -> Result<()> {
    let _turn = shared_turn().await?;
    let node = node().start().await?;
    let labels = [
        "UK",
        "Netherlands",
        "UNITED ARAB EMIRATES",
        "Saint Vincent and the Grenadines",
    ];
    let mut chart: Value =
        serde_json::from_slice(&std::fs::read(format!("{EXAMPLES}/chart.json"))?)?;
    chart["elements"] = json!([chart["elements"][0]]);
    chart["at"] = json!(4);
    for (ratio, count) in [("9:16", 2), ("1:1", 4), ("16:9", 12)] {
        let bars = labels
            .iter()
            .cycle()
            .take(count)
            .map(|label| json!({"label": label, "value": 1}));
        chart["values"] = json!({"ratio": ratio, "bars": Value::from_iter(bars)});
        let mut digests = Vec::new();
        // A minimum of the full size prevents shrinking.
        for minimum in [Value::Null, json!("{{label_size}}vmin")] {
            chart["elements"][0]["elements"][2]["elements"][0]["elements"][0]["min_font_size"] =
                minimum;
            let headers = [("accept", "application/json")];
            let preview = node
                .api()?
                .request("POST", "/v1/preview", &headers, Some(chart.to_string()))
                .await?;
            ensure!(preview.status == 200, "{}", preview.body);
            digests.push(
                preview.body["frame_digests"][0]
                    .as_str()
                    .context("no digest")?
                    .to_owned(),
            );
        }
        assert_eq!(digests[0], digests[1], "{ratio}");
    }
    Ok(())
}

#[tokio::test]
async fn lists_the_templates_and_rejects_other_names() -> Result<()> {
    let scratch = tempfile::tempdir()?;
    let list = String::from_utf8(run(scratch.path(), "new").await?.stdout)?;
    let names: Vec<_> = list
        .lines()
        .filter_map(|line| line.split(' ').next())
        .collect();
    assert_eq!(names, TEMPLATES.map(|(name, _)| name));

    let done = run(scratch.path(), "new title").await?;
    assert_eq!(done.status.code(), Some(1));
    assert!(String::from_utf8(done.stderr)?.contains(&names.join(", ")));
    assert_eq!(scratch.path().read_dir()?.count(), 0);
    Ok(())
}

#[tokio::test]
async fn quotes_the_next_command_and_overwrites_nothing() -> Result<()> {
    let scratch = tempfile::tempdir()?;
    let next = stdout(scratch.path(), "new quiz Jo's").await?;
    assert!(
        next.contains("\n  questions.1.answer  The correct choice\n"),
        "{next}"
    );
    assert_eq!(
        next.lines().last().context("no output")?,
        r"  framelane batch 'Jo'\''s/template.json' 'Jo'\''s/rows.csv' -o 'Jo'\''s/videos'"
    );

    let rows = scratch.path().join("rows.csv");
    std::fs::write(&rows, "mine")?;
    let done = run(scratch.path(), "new quiz .").await?;
    assert_eq!(done.status.code(), Some(1));
    assert!(String::from_utf8(done.stderr)?.contains("rows.csv` already exists"));
    assert_eq!(std::fs::read_to_string(rows)?, "mine");
    assert!(!scratch.path().join("template.json").try_exists()?);
    Ok(())
}
