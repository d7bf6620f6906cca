//! What a template's expansion means to validation and to the timeline.

use std::process::Command;

use framelane_composition::steps::{ALLOCATION, limited};
use framelane_composition::{Dialect, Json, Limits, TextStyle, validate, validate_request};
use framelane_timeline::{FakeMeasure, TextBlock, Timeline, with_layout_warnings};
use framelane_types::{Digest, FrameIndex};
use serde_json::{Value, json};

use crate::{Missing, Template};

struct Lines;

impl FakeMeasure for Lines {
    fn block(&self, style: &TextStyle, _: f64) -> TextBlock {
        TextBlock {
            digest: Digest([0; 32]),
            height: style.font_size,
            ink: [0.0, 0.0, 40.0, style.font_size],
            units: 1,
        }
    }
}

/// The warnings of a template that uses the statics of every phase.
fn dry_run() -> Value {
    let text = json!({"type": "text", "text": "{{name|upper}}", "x": "{{canvas.width * 2}}", "duration": 1});
    let voice = json!({"type": "audio", "speech": {"text": "HOST: **Hi** [1] <break/>"}});
    let body = json!({
        "variables": {"name": {"type": "text", "default": "Ana"}},
        "elements": [{"type": "scene", "elements": [text]}, voice],
    });
    let template = Template::new(body, Dialect::Native).unwrap();
    let expanded = template.expand(&[], Missing::Reject, 100, 1 << 20).unwrap();
    let validated = validate_request(&expanded.json, &Limits::default()).unwrap();
    json!(with_layout_warnings(validated, &Lines).warnings)
}

/// It runs itself in a new process, in which no other test has initialised the statics.
#[test]
#[expect(clippy::print_stdout, reason = "the parent process reads it")]
fn a_stop_anywhere_poisons_nothing_and_prints_nothing() {
    const IS_CHILD: &str = "FRAMELANE_STEPS_CHILD";
    const NAME: &str = "phase_tests::a_stop_anywhere_poisons_nothing_and_prints_nothing";
    const WARNINGS: &str = "warnings: ";
    if std::env::var_os(IS_CHILD).is_some() {
        let mut limits = (0..).step_by(usize::try_from(ALLOCATION).unwrap());
        let first = limits.find_map(|limit| limited(limit, dry_run)).unwrap();
        assert!(first.steps > 1000, "{first:?}");
        return println!("{WARNINGS}{}", first.value);
    }
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", NAME, "--nocapture"])
        .env(IS_CHILD, "1")
        .output()
        .unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    let expected = format!("{WARNINGS}{}", dry_run());
    assert!(String::from_utf8_lossy(&output.stdout).contains(&expected));
}

/// The timeline of a composition without sources.
pub(super) fn resolve(composition: &Value) -> Timeline {
    let limits = Limits::default();
    let (composition, _) = validate(&Json::new(composition.clone()), &limits).unwrap();
    Timeline::resolve(composition, Vec::new(), &[], &Lines, &limits)
        .unwrap()
        .0
}

#[test]
fn templates_fill_phrases_and_take_the_format_of_the_first_copy() {
    const URL: &str = "https://a.example/a";
    let video = json!({"type": "video", "id": "shot", "source_url": URL});
    let shots = json!({"type": "scene", "duration": {"until": "clip", "phrase": "{{shot.text}}"},
        "repeat": {"over": "shots", "as": "shot"}, "elements": [video]});
    let template = json!({
        "variables": {"shots": {"type": "list", "fields": {"text": {"type": "text"}}, "default": [{"text": "a"}, {"text": "b"}]}},
        "format_source": "shot", "elements": [shots, {"type": "audio", "id": "clip", "source_url": URL}]});
    let template = Template::new(template, Dialect::Native).unwrap();
    let expanded = template.expand(&[], Missing::Reject, 500, 1 << 20).unwrap();
    assert_eq!(expanded.warnings(), []);
    let validated = validate_request(&expanded.json, &Limits::default()).unwrap();
    let fields = validated.late.unwrap().fields;
    assert_eq!(fields.format_source, Some(1));
    assert_eq!(fields.phrases[1].text, "b");
}

#[test]
fn each_copy_of_a_repeated_scene_aims_at_its_own_target() {
    let bar = json!({"type": "shape", "shape": "rectangle", "duration": 2, "width": 40, "height": 20,
        "id": "bar", "x": "{{ x }}"});
    let label = json!({"type": "shape", "shape": "rectangle", "duration": 2, "width": 40, "height": 20,
        "id": "label", "y": {"of": "bar", "y_anchor": 0},
        "keyframes": {"x": [{"time": 0, "value": 0}, {"time": 1, "value": {"of": "bar"}}]}});
    let scene = json!({"type": "scene", "time": 0, "repeat": {"over": "{{ [100, 300] }}", "as": "x"},
        "elements": [label, bar]});
    let body = json!({"width": 400, "height": 200, "frame_rate": 10, "variables": {}, "elements": [scene]});
    let template = Template::new(body, Dialect::Native).unwrap();
    let expanded = template.expand(&[], Missing::Reject, 100, 1 << 20).unwrap();
    let timeline = resolve(expanded.json.value());
    for (id, frame, x) in [("label.1", 15, 100.0), ("label.2", 35, 300.0)] {
        let index = timeline.composition.element(id).unwrap().index;
        let evaluated = timeline.evaluate(FrameIndex(frame));
        let mut layers = evaluated.all_layers().into_iter();
        let (layer, _) = layers.find(|(_, element)| *element == Some(index)).unwrap();
        let centre = layer.transform.apply((20.0, 10.0));
        assert!(
            (centre.0 - x).abs() + (centre.1 - 90.0).abs() < 1e-6,
            "{id}: {centre:?}"
        );
    }
}

#[test]
fn text_variables_fill_speech_pronunciations_and_scripts() {
    let speech = json!({"text": "Hi {{name}}", "pronunciations": {"{{name}}": "{{sound}}", "id": "{{sound}}"}});
    let body = json!({
        "variables": {"name": {"type": "text"}, "sound": {"type": "text"}},
        "values": {"name": "Niamh", "sound": "Neev"},
        "elements": [
            {"type": "audio", "id": "v", "speech": speech},
            {"type": "text", "transcript_source": "v", "script": "Hi {{name}}"},
        ],
    });
    let template = Template::new(body, Dialect::Native).unwrap();
    let expanded = template.expand(&[], Missing::Reject, 9, 9999).unwrap();
    let elements = &expanded.json.value()["elements"];
    assert_eq!(
        elements[0]["speech"],
        json!({"text": "Hi Niamh", "pronunciations": {"Niamh": "Neev", "id": "Neev"}})
    );
    assert_eq!(elements[1]["script"], "Hi Niamh");
}
