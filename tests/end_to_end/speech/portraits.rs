//! `"focus": "face"` with the real model, on clips that are made from two portraits, and the templates that need models.
//!
//! Each face has an outline in its own colour, so that it is found in the output without a detector.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use chaos::claim::Bench;
use chaos::measure::pictures::{Region, each_rgb};
use chaos::measure::sound;
use serde::Deserialize;
use serde_json::json;

use super::{ROOT, ffmpeg, framelane, warning_codes};
use crate::support::server::{node, shared_turn};

const MODEL: &str = "face_detection_yunet_2023mar.onnx";
/// Square portraits, each with the face in the middle, at half of its height.
const PORTRAITS: [(&str, &str); 2] = [
    (
        "astronaut.png",
        "crop=226:226:110:6,drawbox=68:56:90:114:lime:7",
    ),
    (
        "grace_hopper.jpg",
        "crop=424:424:56:14,drawbox=127:106:170:212:magenta:13",
    ),
];
/// The size at which the output of a template is inspected.
const VERTICAL: [usize; 2] = [270, 480];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Person {
    Collins,
    Hopper,
}

impl Person {
    fn is_outline(self, [red, green, blue]: [u8; 3]) -> bool {
        let saturation = match self {
            Self::Collins => green.saturating_sub(red.max(blue)),
            Self::Hopper => red.min(blue).saturating_sub(green),
        };
        saturation > 70
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    file: String,
    /// An ffmpeg filter graph. Its inputs are a 640×360 background, Collins and Hopper.
    graph: String,
    /// At 30 a second.
    frames: usize,
    output: [usize; 2],
    /// The first and the last frame in which each face must be whole.
    whole: BTreeMap<Person, [usize; 2]>,
    /// Whether the camera must be still in these frames.
    is_still: bool,
}

/// A directory with the models. That of faces is copied from `FACES`, if that is set.
async fn models() -> Result<PathBuf> {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("template-models");
    std::fs::create_dir_all(&directory)?;
    if let Some(faces) = std::env::var_os("FACES").filter(|faces| !faces.is_empty()) {
        let model = Path::new(&faces).join(MODEL);
        std::fs::copy(&model, directory.join(MODEL))
            .with_context(|| format!("failed to copy {model:?}"))?;
    }
    for name in ["faces", "tiny", "en_US-ljspeech-medium"] {
        let done = framelane(&directory)
            .args(["models", "pull", name])
            .output()
            .await?;
        ensure!(
            done.status.success(),
            "failed to pull {name} (FACES=directory can supply the face model): {done:?}"
        );
    }
    Ok(directory)
}

/// Writes the source of each case into the bench.
async fn write_sources(bench: &Bench, cases: &[Case]) -> Result<()> {
    let mut inputs = "-f lavfi -i color=gray:640x360:30".to_owned();
    for (name, filters) in PORTRAITS {
        ffmpeg(
            bench,
            &format!("-i target/portraits/{name} -vf {filters}"),
            name,
        )
        .await
        .context("`.ci/setup portraits` installs the portraits")?;
        inputs += &format!(" -i {}", bench.file(name).display());
    }
    for case in cases {
        let arguments = format!(
            "{inputs} -filter_complex {} -frames:v {} -pix_fmt yuv420p -preset ultrafast -q:v 2",
            case.graph, case.frames
        );
        ffmpeg(bench, &arguments, &case.file).await?;
    }
    Ok(())
}

/// For each frame, the bounding box of the pixels that `matches`, ignoring rows with stray ones.
async fn boxes(
    file: &Path,
    region: Region,
    matches: impl Fn([u8; 3]) -> bool,
) -> Result<Vec<Option<Region>>> {
    let mut boxes = Vec::new();
    each_rgb(file, region, |_, frame| {
        let mut columns = BTreeSet::new();
        let mut rows = BTreeSet::new();
        for (y, row) in frame.as_chunks().0.chunks(region.width).enumerate() {
            let found: Vec<usize> = (0..row.len()).filter(|x| matches(row[*x])).collect();
            if let [left, _, .., right] = found[..] {
                columns.extend([left, right]);
                rows.insert(y);
            }
        }
        boxes.push(bounds(&columns, &rows));
        Ok(())
    })
    .await?;
    Ok(boxes)
}

fn bounds(columns: &BTreeSet<usize>, rows: &BTreeSet<usize>) -> Option<Region> {
    let x = *columns.first()?;
    let y = *rows.first()?;
    Some(Region {
        x,
        y,
        width: columns.last()? + 1 - x,
        height: rows.last()? + 1 - y,
    })
}

/// For each frame, the position of a person's face if it is whole.
async fn positions(
    file: &Path,
    [width, height]: [usize; 2],
    person: Person,
) -> Result<Vec<Option<Region>>> {
    let frame = Region {
        x: 0,
        y: 0,
        width,
        height,
    };
    let is_whole = |face: &Region| {
        face.x > 0 && face.y > 0 && face.x + face.width < width && face.y + face.height < height
    };
    let outlines = boxes(file, frame, |pixel| person.is_outline(pixel)).await?;
    Ok(outlines
        .into_iter()
        .map(|face| face.filter(is_whole))
        .collect())
}

/// The expectations of a case that its `output` misses.
async fn faults(case: &Case, output: &Path) -> Result<Vec<String>> {
    let mut faults = Vec::new();
    for (person, [first, last]) in &case.whole {
        let positions = positions(output, case.output, *person).await?;
        let positions = &positions[*first..=*last];
        let lefts: Vec<usize> = positions.iter().flatten().map(|face| face.x).collect();
        let cut = positions.len() - lefts.len();
        if cut > 0 {
            faults.push(format!("{}: {person:?} is cut in {cut} frames", case.file));
        } else if case.is_still && lefts.iter().any(|left| left.abs_diff(lefts[0]) > 2) {
            faults.push(format!("{}: {person:?} moves: {lefts:?}", case.file));
        }
    }
    Ok(faults)
}

/// Renders a template, which must give audio, no warning, and captions whose highlight moves. Returns a small copy.
async fn template(bench: &Bench, server: &str, name: &str, variables: &[&str]) -> Result<PathBuf> {
    let output = kept(name)?;
    let mut command = framelane(bench.scratch());
    command.args([
        "render",
        &format!("docs/examples/{name}.json"),
        "--server",
        server,
    ]);
    command
        .args(["--set", "brand_color=#00ffff", "-o"])
        .arg(&output);
    command.args(variables.iter().flat_map(|variable| ["--set", variable]));
    let done = command.output().await?;
    ensure!(
        done.status.success() && !String::from_utf8_lossy(&done.stderr).contains("warning"),
        "{name}: {done:?}"
    );
    ensure!(
        sound::decode(&output)
            .await?
            .iter()
            .any(|sample| sample.abs() > 0.2),
        "{name} is silent"
    );

    let small = format!("{name}-small.mp4");
    let [width, height] = VERTICAL;
    ffmpeg(
        bench,
        &format!(
            "-i {} -an -s {width}x{height} -preset ultrafast -crf 10",
            output.display()
        ),
        &small,
    )
    .await?;
    let small = bench.file(&small);
    // The podcast's banner has the colour of the highlight.
    let below_banner = Region {
        x: 0,
        y: height * 2 / 5,
        width,
        height: height * 3 / 5,
    };
    let highlights = boxes(&small, below_banner, |[red, green, blue]| {
        green.min(blue).saturating_sub(red) > 150
    })
    .await?;
    let words: BTreeSet<_> = highlights
        .iter()
        .flatten()
        .map(|word| [word.x / 16, word.width / 16])
        .collect();
    ensure!(words.len() >= 4, "{name} lacks captions: {words:?}");
    Ok(small)
}

/// The path at which an output stays for inspection.
fn kept(name: &str) -> Result<PathBuf> {
    let directory = Path::new(ROOT).join("target/portraits/renders");
    std::fs::create_dir_all(&directory)?;
    Ok(directory.join(name).with_extension("mp4"))
}

#[tokio::test]
#[ignore = "slow, and needs the face model: `make test-long` runs it"]
async fn real_faces_stay_whole_and_the_templates_with_models_render() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let options = node().with("SPEECH__DIRECTORY", &models().await?.display());
    let server = options.start().await?;
    let api = server.api()?;
    let cases: Vec<Case> = serde_json::from_str(include_str!("portraits.json"))?;
    write_sources(bench, &cases).await?;
    let mut found = Vec::new();
    for case in &cases {
        let composition = json!({"width": case.output[0], "height": case.output[1], "frame_rate": 30, "elements": [
            {"type": "media", "source_url": origin.url(&case.file), "focus": "face", "duration": case.frames.div_ceil(30)},
        ]});
        let made = bench.rendered(&api, &composition).await?;
        std::fs::copy(&made.file, kept(&case.file)?)?;
        found.extend(
            warning_codes(&made.render)
                .iter()
                .map(|code| format!("{}: {code}", case.file)),
        );
        found.extend(faults(case, &made.file).await?);
    }
    ensure!(found.is_empty(), "{found:#?}");

    let story = [
        "title=The sky",
        "scenes.1.text=Rockets carry telescopes.",
        "scenes.1.media=docs/examples/media/rocket.webp",
        "scenes.2.text=Every dot is a galaxy.",
        "scenes.2.media=docs/examples/media/galaxies.webp",
    ];
    template(bench, api.edge(), "narrated-short", &story).await?;
    let dubbed = format!(
        "-i {} -ss 0.8 -i docs/examples/media/talk.mp4 -map 0:v -map 1:a -c:v copy -t 6",
        bench.file("dissolve.mp4").display()
    );
    ffmpeg(bench, &dubbed, "talk.mp4").await?;
    let video = format!("video={}", origin.url("talk.mp4"));
    let episode = ["headline=Slow mornings", "show=The Sample Show", &video];
    let podcast = template(bench, api.edge(), "podcast-clip", &episode).await?;
    for person in [Person::Collins, Person::Hopper] {
        let whole = positions(&podcast, VERTICAL, person)
            .await?
            .iter()
            .flatten()
            .count();
        ensure!(
            whole >= 30,
            "the podcast shows {person:?} in {whole} frames"
        );
    }
    Ok(())
}

#[tokio::test]
#[ignore = "slow, and needs the face model: `make test-long` runs it"]
async fn doctor_accepts_the_published_face_model() -> Result<()> {
    let _turn = shared_turn().await?;
    let report = framelane(&models().await?).arg("doctor").output().await?;
    let report = String::from_utf8(report.stdout)?;
    let line = report.lines().find(|line| line.contains(MODEL));
    assert!(line.is_some_and(|line| line.starts_with("ok")), "{report}");
    Ok(())
}

#[tokio::test]
#[ignore = "needs the `base` model: `make test-long` runs it"]
async fn the_sample_of_the_podcast_is_captioned_as_it_is_spoken() -> Result<()> {
    let turn = shared_turn().await?;
    let models = super::base_model().await?;
    let mut template: serde_json::Value =
        serde_json::from_str(include_str!("../../../docs/examples/podcast-clip.json"))?;
    for name in ["headline", "show", "terms"] {
        template["values"][name] = template["variables"][name]["example"].clone();
    }
    template["elements"][0]["elements"][0]["captions_output"] = json!("both");
    template["elements"][1]["focus"].take();
    template["render_scale"] = json!(0.25);
    let file = turn.bench.file("podcast.json");
    std::fs::write(&file, template.to_string())?;
    let done = framelane(models)
        .args([
            "render",
            "--set",
            "video=docs/examples/media/talk.mp4",
            "-o",
        ])
        .args([&file.with_extension("mp4"), &file])
        .output()
        .await?;
    ensure!(done.status.success(), "{done:?}");
    let captions = std::fs::read_to_string(file.with_extension("srt"))?;
    ensure!(
        captions.replace('\n', " ").contains("green meadow"),
        "{captions}"
    );
    Ok(())
}
