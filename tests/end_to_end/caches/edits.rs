//! Property: after any edit, a server with a warm segment cache gives the same file and warnings as one without a cache.

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Context as _, Result, ensure};
use chaos::api::list;
use chaos::claim::Bench;
use chaos::client::{Client, Keys};
use chaos::compositions::mixed_content;
use chaos::origin::Origin;
use framelane::composition::{Allowed, Named as _};
use rand::SeedableRng as _;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use serde_json::{Value, json};

use super::fields::Editor;
use super::{CACHE_BYTES, Output, SEGMENT, media, metric, outcome, render};
use crate::support::server::{node, shared_turn};

/// Random edits by default. `FRAMELANE_CASES=all` edits every field once.
const CASES: usize = 24;
/// Fields that cannot change alone, or not to a random value. The test edits them explicitly.
const COUPLED: [&str; 10] = [
    "alpha",
    "at",
    "custom_animations",
    "element",
    "elements",
    "fit_speed",
    "format_source",
    "from_id",
    "locale",
    "to_id",
];
/// Fields that expansion removes before a render is planned.
const TEMPLATE: [&str; 12] = [
    "$schema",
    "comment",
    "define",
    "if",
    "let",
    "repeat",
    "time_zone",
    "unless",
    "use",
    "values",
    "variables",
    "variants",
];
/// Fields that need a model or a voice, which these servers lack.
const MODELS: [&str; 7] = [
    "language",
    "markup",
    "remove_background",
    "script",
    "speech",
    "transcript_source",
    "word_boost",
];
const SEGMENTS: u64 = 6;
/// Each has a counterpart with other content and the prefix `new-`.
const SOURCES: [&str; 7] = [
    "clip.mp4",
    "music.mp4",
    "logo.png",
    "background.png",
    "look.cube",
    "font.woff2",
    "captions.srt",
];

fn variable(name: &str, default: usize) -> Result<usize> {
    std::env::var(name).map_or(Ok(default), |value| {
        value.parse().with_context(|| format!("{name}={value}"))
    })
}

async fn write_sources(bench: &Bench) -> Result<()> {
    for (seed, prefix, font) in [(1, "", "bebas-neue"), (5, "new-", "quicksand-variable")] {
        let file = |name: &str| bench.file(&format!("{prefix}{name}"));
        fs::write(file("music.mp4"), media(&file("clip.mp4"), seed, "").await?)?;
        fs::write(
            file("background.png"),
            media(&file("logo.png"), seed, "-frames:v 1").await?,
        )?;
        let colors = (0..8).map(|index| format!("{} {} 0.{seed}\n", index % 2, index / 2 % 2));
        fs::write(
            file("look.cube"),
            format!("LUT_3D_SIZE 2\n{}", colors.collect::<String>()),
        )?;
        fs::write(
            file("captions.srt"),
            format!("1\n00:00:00,000 --> 00:00:03,000\nCue {seed}\n"),
        )?;
        fs::copy(
            bench.repository_file(&format!("tests/fonts/{font}.woff2"))?,
            file("font.woff2"),
        )?;
    }
    // Frames 11 and 12 with the audio between them. Whole frames, because concealment within one is not reproducible.
    let mut bytes = media(&bench.file("damaged.mp4"), 1, "-c:v mjpeg").await?;
    let frames: Vec<_> = (0..bytes.len())
        .filter(|at| bytes[*at..].starts_with(b"\xff\xd8\xff\xe0"))
        .collect();
    bytes[frames[11]..frames[13]].fill(0x5a);
    Ok(fs::write(bench.file("damaged.mp4"), bytes)?)
}

/// Has every kind of object and source, and sets the fields that others need in order to have an effect.
fn base(origin: &Origin) -> Value {
    let url = |name| origin.url(name);
    let animation = |name, scale| json!({"name": name, "keyframes": [{"time": 0, "scale": scale}, {"time": 1, "scale": 1}]});
    let elements = [
        json!({"type": "video", "id": "a", "source_url": url("clip.mp4"), "duration": 1, "width": "80%",
            "lut_url": url("look.cube"), "noise": 10, "keyframes": {}, "effects": [{"type": "chroma_key", "chroma_settings": {}}]}),
        json!({"type": "video", "id": "b", "source_url": url("damaged.mp4"), "time": 1, "duration": 2}),
        json!({"type": "image", "id": "logo", "source_url": url("logo.png"), "time": 0.5, "duration": 1, "z_index": 1,
            "width": 24, "height": 20, "border_width": 1, "border_color": "#ffffff", "shadow_color": "#000000",
            "shadow_x": 2, "motion": [{"type": "slide_up", "duration": 0.4}]}),
        json!({"type": "text", "text": "One two three", "duration": 0.5, "font_size": 12, "stroke_color": "#000000",
            "stroke_width": 0.05, "keyframes": {}, "background": true, "background_color": "#203040",
            "motion": [{"type": "fade", "scope": "character", "duration": 0.2},
                {"type": "slide_up", "scope": "word", "clip": true, "reversed": true, "duration": 0.3}]}),
        json!({"type": "text", "text": "Word", "time": 1.5, "duration": 0.5, "font_url": url("font.woff2"),
            "word_animation": {"style": "box", "words": [{"text": "Word", "start": 0, "end": 1.8}]}}),
        json!({"type": "text", "captions_url": url("captions.srt"), "time": 2.5, "duration": 0.5, "font_size": 10}),
        json!({"type": "text", "counter": {"to_value": 9999}, "time": 1, "duration": 0.5, "font_size": 12, "z_index": 2}),
        json!({"type": "text", "text": "Up", "time": 2, "duration": 0.5, "z_index": 3, "motion": [{"preset": "fade"}]}),
        json!({"type": "audio", "source_url": url("music.mp4"), "duration": 2, "duck": {"under": ["a"]}, "keyframes": {}}),
        json!({"type": "shape", "qr": "a", "time": 0.5, "duration": 0.5, "z_index": 2, "x": 15, "width": 29}),
        json!({"type": "shape", "shape": "rectangle", "offset_path": "line", "offset_distance": 40, "keyframes": {},
            "time": 1.5, "duration": 0.5, "z_index": 2, "width": 9, "height": 4}),
        json!({"type": "shape", "id": "line", "points": [{"x": 0, "y": 0}, {"x": 2, "y": 1}, {"x": 3, "y": 0}], "fill": "none",
            "stroke": "red", "time": 1.5, "duration": 0.5, "z_index": 2, "width": 40}),
        json!({"type": "shape", "id": "bar", "path": "M0 0H90V90Z", "stroke": "red", "stroke_width": 9, "trim": {},
            "fill": {"stops": [{"offset": 0, "color": "blue"}, {"offset": 1, "color": "lime"}]}, "time": 2,
            "duration": 0.5, "z_index": 2, "width": 20, "motion": [{"custom": "a"}],
            "keyframes": {"x": [{"time": 0, "value": 9}, {"time": 1, "value": 50}]}}),
        json!({"type": "scene", "time": 2, "duration": 1, "z_index": 1, "width": 40, "height": 24, "elements": [
            {"type": "waveform", "audio_source": "b", "bars": 4, "height": 20},
            {"type": "shape", "shape": "rectangle", "duration": "end", "height": 8, "mask": "window"},
            {"type": "text", "id": "window", "text": "M", "text_color": "red", "duration": "end", "font_size": 16},
            {"type": "shape", "shape": "ellipse", "duration": "end", "width": 20, "backdrop_blur": 2},
            {"type": "image", "source_url": url("logo.png"), "duration": "end", "letterbox": "blur",
                "motion": [{"type": "ken_burns_in"}]}]}),
        json!({"type": "box", "time": 1, "duration": 0.5, "z_index": 4, "reflow": 0.2, "background_color": "teal", "elements": [
            {"type": "media", "source_url": url("logo.png"), "width": 12},
            {"type": "text", "spans": [{"text": "a"}, {"text": "b", "style": {"color": "red"}}], "width": 20, "marquee": {"speed": 30}},
            {"type": "text", "text": "A b", "time": 0.1, "font_size": 8}]}),
    ];
    json!({"width": 64, "height": 36, "frame_rate": 10, "duration": 3, "background_image_url": url("background.png"),
        "allow": Vec::from_iter(Allowed::all().map(Allowed::name)), "encoding": {}, "elements": elements, "groups": [{"id": "group", "member_ids": ["bar"]}],
        "custom_animations": {"element": [animation("a", 0.3), animation("b", 0.6)]},
        "transitions": [{"type": "cross_dissolve", "duration": 0.4, "from_id": "a", "to_id": "b"}]})
}

struct Pair {
    cached: Client,
    uncached: Client,
}

impl Pair {
    /// The output on which both servers agree, and the hits.
    async fn compare(&self, composition: &Value, edit: &str) -> Result<(Output, u64)> {
        let on = async |client: &Client| {
            outcome(client, &client.make("/v1/renders", composition).await?).await
        };
        let ((cached, hits), uncached) = tokio::try_join!(on(&self.cached), on(&self.uncached))
            .with_context(|| edit.to_owned())?;
        assert_eq!((&cached, 0), (&uncached.0, uncached.1), "{edit}");
        Ok((cached, hits))
    }

    /// Segments of every class are reused under `auto`, whatever the others show, but never those of `crf`.
    async fn rate_control_edits(&self, origin: &Origin) -> Result<()> {
        let mut auto = mixed_content(&origin.url("clip.mp4"), &origin.url("logo.png"), (64, 36));
        auto["frame_rate"] = 10.into();
        let mut crf = auto.clone();
        crf["encoding"] = json!({"rate_control": "crf"});
        self.compare(&crf, "crf").await?;
        assert_eq!(self.compare(&auto, "auto").await?.1, 0);
        auto["elements"][0] = json!({"type": "text", "counter": {"to_value": 99}, "duration": 1});
        assert_eq!(self.compare(&auto, "auto without video").await?.1, 6);
        Ok(())
    }

    /// The cache keys follow the numbers that the sources decide.
    async fn late_edits(&self, origin: &Origin) -> Result<()> {
        let mut request = json!({"width": 64, "height": 36, "elements": [
            {"type": "video", "id": "a", "source_url": origin.url("clip.mp4"), "out_point": 0.8, "duration": 0.5}]});
        let (plain, _) = self.compare(&request, "no late values").await?;
        request["format_source"] = "a".into();
        let (formatted, _) = self.compare(&request, "format_source").await?;
        request["elements"][0]["fit_speed"] = json!({});
        let (fitted, _) = self.compare(&request, "fit_speed").await?;
        ensure!(
            fitted.file.is_ok() && fitted.file != formatted.file && formatted.file != plain.file
        );
        Ok(())
    }

    /// Edits the fields in random order, each once before any is repeated.
    async fn random_edits(&self, base: &Value, original: &Output, origin: &Origin) -> Result<()> {
        let (rounds, wanted) = match std::env::var("FRAMELANE_CASES").as_deref() {
            Ok("all") => (1, usize::MAX),
            _ => (usize::MAX, variable("FRAMELANE_CASES", CASES)?),
        };
        let mut rng = StdRng::seed_from_u64(1);
        let editor = Editor::new(
            SOURCES
                .map(|name| origin.url(&format!("new-{name}")))
                .into(),
        );
        let mut fields = editor.fields(base);
        fields.retain(|field| {
            !TEMPLATE
                .iter()
                .chain(&MODELS)
                .any(|name| field.name == *name)
        });
        // One valid edit per name suffices: the search is slow where none exists.
        let mut missed: BTreeSet<_> = fields.iter().map(|field| field.name.as_str()).collect();
        missed.retain(|name| {
            let mut named = fields.iter().filter(|field| field.name == *name);
            !COUPLED.contains(name)
                && !named.any(|field| editor.edit(base, field, &mut rng).is_some())
        });
        ensure!(missed.is_empty(), "no valid edit of {missed:?}");
        let seed = variable("FRAMELANE_SEED", 1)?;
        println!("FRAMELANE_SEED={seed} repeats these edits");
        let mut rng = StdRng::seed_from_u64(seed as u64);
        fields.shuffle(&mut rng);
        let edits = std::iter::repeat_n(&fields, rounds)
            .flatten()
            .filter_map(|field| Some((field, editor.edit(base, field, &mut rng)?)));
        let (mut changed, mut failed, mut hits) = (0, 0, 0);
        let mut cases = 0;
        for (field, (edited, value)) in edits {
            // Edits without effect prove little, so a sample that has too many of them is extended.
            if cases >= wanted && (changed >= cases / 3 || cases / 4 >= wanted) {
                break;
            }
            cases += 1;
            let (output, reused) = self
                .compare(
                    &edited,
                    &format!("{}/{} = {value}", field.parent, field.name),
                )
                .await?;
            changed += usize::from(output.file.is_ok() && output.file != original.file);
            failed += usize::from(output.file.is_err());
            hits += usize::try_from(reused)?;
        }
        println!(
            "{cases} edits of {} fields: {changed} changed the file, {failed} failed on both servers, {hits} hits",
            fields.len()
        );
        ensure!(changed >= cases / 3 && hits >= cases);
        Ok(())
    }
}

#[tokio::test]
async fn a_cached_render_equals_an_uncached_one_after_any_edit() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let without = node().slots(1).segment_frames(SEGMENT);
    let with = without
        .clone()
        .slots(2)
        .segment_cache(CACHE_BYTES)
        .with("CACHE__MAX_BYTES", &"1 GiB");
    let (with, without, origin, ()) = tokio::try_join!(
        with.start(),
        without.start(),
        bench.origin(),
        write_sources(bench)
    )?;
    let keys = Keys::new(&with.api()?).await?;
    let pair = Pair {
        cached: keys.client("editor").await?,
        uncached: Client::open(without.api()?),
    };
    let base = base(&origin);
    let (original, _) = pair.compare(&base, "first render").await?;
    ensure!(
        list(&original.warnings)
            .iter()
            .any(|warning| warning["code"] == "source_damaged"),
        "{original:?}"
    );

    let audio_hits = async || metric(&with, r#"cache_hits_total{cache="audio"}"#).await;
    let (output, hits) = render(&keys.client("other").await?, &base).await?;
    assert_eq!(
        (&output, hits, audio_hits().await?),
        (&original, 0, 0),
        "another workspace"
    );

    let mut renamed = base.clone();
    renamed["metadata"] = json!({"take": "2"});
    renamed["elements"][0]["source_url"] = origin.url("music.mp4").into();
    let (_, hits) = pair.compare(&renamed, "metadata and a URL").await?;
    assert_eq!((hits, audio_hits().await?), (SEGMENTS, 1));
    renamed["elements"][3]["text"] = "Retitled".into();
    assert_eq!(pair.compare(&renamed, "a title").await?.1, SEGMENTS - 1);

    for (field, value) in [("denoise", json!(100)), ("audio_channel", json!("left"))] {
        let before = audio_hits().await?;
        renamed["elements"][0][field] = value;
        let (_, hits) = pair.compare(&renamed, field).await?;
        assert_eq!((hits, audio_hits().await?), (SEGMENTS, before), "{field}");
    }

    // The same frames, but their warnings name another element, and then another time.
    let mut moved = base.clone();
    moved["elements"]
        .as_array_mut()
        .context("no elements")?
        .swap(0, 1);
    assert_ne!(
        pair.compare(&moved, "element order").await?.0.warnings,
        original.warnings
    );
    let mut moved = base.clone();
    moved["duration"] = 3.5.into();
    for element in moved["elements"].as_array_mut().context("no elements")? {
        element["time"] = (element["time"].as_f64().unwrap_or(0.0) + 0.5).into();
    }
    assert_ne!(
        pair.compare(&moved, "a delay of one segment")
            .await?
            .0
            .warnings,
        original.warnings
    );

    let mut edited = base.clone();
    edited["elements"][6]["counter"]["localized"] = true.into();
    for (field, value) in [
        (
            "transitions",
            json!([{"type": "cross_dissolve", "duration": 0.4, "from_id": "a", "to_id": "logo"}]),
        ),
        (
            "custom_animations",
            json!({"element": [{"name": "a", "keyframes": [{"time": 0, "opacity": 0.5}]}]}),
        ),
        ("locale", json!("de-DE")),
        ("window", json!({"from": 0.5, "to": 1.5})),
        ("window", json!({"from": 1, "to": 2})),
        ("window", Value::Null),
        ("background_image_url", Value::Null),
        ("output_format", json!("webm")),
        ("alpha", json!(true)),
        ("alpha", json!(false)),
        ("output_format", json!("png")),
        ("encoding", json!({"at": 0.7})),
        ("output_format", json!("jpg")),
        ("encoding", json!({"at": 0.7, "quality": "high"})),
    ] {
        edited[field] = value;
        pair.compare(&edited, field).await?;
    }

    pair.rate_control_edits(&origin).await?;
    pair.late_edits(&origin).await?;

    for name in SOURCES {
        let old = fs::read(bench.file(name))?;
        fs::copy(bench.file(&format!("new-{name}")), bench.file(name))?;
        let (output, _) = pair.compare(&base, &format!("new bytes in {name}")).await?;
        ensure!(
            output.file.is_ok() && output.file != original.file,
            "{name}: {output:?}"
        );
        fs::write(bench.file(name), old)?;
    }
    pair.random_edits(&base, &original, &origin).await
}
