//! Texts with low contrast, and near misses.

use framelane_composition::{Composition, Json, Limits, SourceKind, TextStyle, Warning, validate};
use serde_json::{Value, json};

use super::Survey;
use crate::checking::slips::Known;
use crate::resolving::placeholder::Placeholder;
use crate::testing::{Lines, picture};
use crate::tests::scene_tests::{clip, with};
use crate::{FakeMeasure, Source, TextBlock, Timeline, layout_warnings};

const KNOWN: Known = Known {
    time: true,
    bounds: true,
    source: crate::Inspected::opaque(false),
};

/// Every text is 100 by 40 pixels, and centred.
struct Centered;

impl FakeMeasure for Centered {
    fn block(&self, style: &TextStyle, width: f64) -> TextBlock {
        let block = Lines.block(style, width);
        TextBlock {
            ink: [width / 2.0 - 50.0, 0.0, width / 2.0 + 50.0, block.height],
            ..block
        }
    }
}

/// Completes the elements of a case, as `cases.txt` describes.
fn complete(parent: &mut Value) {
    let elements = parent.get_mut("elements").and_then(Value::as_array_mut);
    for element in elements.into_iter().flatten() {
        let defaults = match element["type"].as_str() {
            Some("video") => json!({"source_url": "http://a/video"}),
            Some("image") => json!({"source_url": "http://a/image", "duration": 4}),
            Some(_) => json!({"duration": 4}),
            None if element["fill"].is_null() => {
                json!({"type": "text", "text": "Hi", "duration": 4})
            }
            None => json!({"type": "shape", "shape": "rectangle", "duration": 4}),
        };
        *element = with(defaults, element.take());
        complete(element);
    }
}

fn composition(mut case: Value) -> Composition {
    if case.is_array() {
        case = json!({"elements": case});
    }
    complete(&mut case);
    let body = with(
        json!({"width": 800, "height": 400, "text_color": "white"}),
        case,
    );
    let validated = validate(&Json::new(body.clone()), &Limits::default());
    validated
        .unwrap_or_else(|error| panic!("{body}: {error:?}"))
        .0
}

fn resolve(composition: Composition, sources: Vec<Source>) -> Timeline {
    let resolved = Timeline::resolve(composition, sources, &[], &Centered, &Limits::default());
    resolved.unwrap().0
}

fn probed(composition: Composition) -> Timeline {
    let sources = composition.source_urls().into_iter().map(|used| Source {
        digest: framelane_types::Digest([1; 32]),
        info: match used.kind {
            SourceKind::Image => picture(800, 400),
            _ => clip(),
        },
    });
    let sources = sources.collect();
    resolve(composition, sources)
}

/// As in a preview of a time at which no source shows.
fn with_placeholders(mut composition: Composition) -> Timeline {
    let sources = Placeholder::for_all(&composition)
        .iter()
        .filter_map(|placeholder| placeholder.stand_in(&mut composition))
        .collect();
    resolve(composition, sources)
}

fn count(warnings: &[Warning]) -> usize {
    let is_low = |warning: &&Warning| warning.code == "low_contrast";
    warnings.iter().filter(is_low).count()
}

#[test]
fn renders_previews_and_dry_runs_report_only_certain_cases() {
    let mut failures = Vec::new();
    for line in include_str!("cases.txt").lines() {
        if line.is_empty() || line.starts_with("//") {
            continue;
        }
        let (label, case) = line.split_once(' ').unwrap();
        let expected = match label {
            "low" => [1, 1, 1],
            "probed" => [1, 0, 0],
            "fine" => [0, 0, 0],
            _ => panic!("{line}"),
        };
        let composition = composition(serde_json::from_str(case).expect(line));
        let found = [
            count(&probed(composition.clone()).layout_warnings(|_| false)),
            count(&with_placeholders(composition.clone()).layout_warnings(|_| false)),
            count(&layout_warnings(&composition, &Centered)),
        ];
        if found != expected {
            failures.push(format!("{found:?} {line}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn the_message_has_both_colours_and_the_best_ratio() {
    let case = json!({"background_color": "#ffd400", "elements": [{}],
        "background_gradient": "radial-gradient(#ffffff38, #ffffff00 70%)"});
    let warnings = layout_warnings(&composition(case), &Centered);
    assert_eq!(warnings[0].path, "elements[0]");
    let start = "text in #ffffff has a contrast of 1.4:1 with its background (#ffd400 to #ffdd38)";
    assert!(warnings[0].message.starts_with(start), "{warnings:?}");
}

#[test]
fn a_layer_below_the_deepest_composited_one_is_unknown() {
    let mut elements = vec![json!({"text_color": "black"})];
    elements.extend(vec![json!({"fill": "#00000001"}); 20]);
    elements.push(json!({"fill": "white"}));
    let warnings = layout_warnings(&composition(elements.into()), &Centered);
    assert_eq!(count(&warnings), 0);
}

/// 100 texts, ten at a time.
fn pages(color: &str) -> Timeline {
    let text = |n: u32| json!({"text_color": color, "time": n / 10 * 4, "y": n % 10 * 40 + 20});
    probed(composition((0..100).map(text).collect()))
}

#[test]
fn readable_texts_need_no_frames_of_their_own() {
    let timeline = pages("white");
    let known = [KNOWN; 100];
    let mut survey = Survey::new(&timeline, &known);
    assert_eq!(survey.candidates.len(), 100);
    timeline.visibility_warnings(&known, usize::MAX, &mut survey);
    assert!(survey.candidates.is_empty());
}

#[test]
fn simultaneous_texts_share_their_frames_within_the_budget() {
    let timeline = pages("navy");
    for (frames, expected) in [(5, 0), (6, 10), (60, 100)] {
        let warnings =
            Survey::new(&timeline, &[KNOWN; 100]).warnings(frames * 100, &mut Vec::new());
        assert_eq!(warnings.len(), expected, "{frames}");
    }
}
