//! What takes the place of a dropped scene, and whether anything is left.

use framelane_composition::output::{Container, Holds};
use framelane_composition::{Named, Warning, WarningCode, member};
use serde_json::{Value, json};

use crate::components::Library;
use crate::links::walk;
use crate::variables::{is_name, is_word_character};

/// The failure of a `composition` that is only its background, because the element at `path` has no copy.
pub(crate) fn nothing_left(composition: &Value, path: &str) -> Option<Warning> {
    let is_audio = Container::all().any(|format| {
        format.facts().holds == Holds::Sound && composition["output_format"] == format.name()
    });
    let mut has_content = false;
    walk(composition, &mut |element| {
        has_content |= element["visible"] != false
            && match element["type"].as_str() {
                None | Some("scene" | "box") => false,
                Some("audio") => is_audio,
                Some(_) => true,
            };
    });
    let message = "the repeat makes no copy, and nothing else is shown; give its list an item, or add an element for that case";
    (!has_content).then(|| Warning::of(member(path, "repeat"), WarningCode::ListEmpty, message))
}

/// Whether two scenes of a template fill one place: they start together, or depend on one variable.
pub(super) fn are_alternatives(library: Library<'_>, one: &Value, other: &Value) -> bool {
    let subject = |scene: &Value| {
        ["if", "unless"]
            .iter()
            .find_map(|field| match &scene[field] {
                Value::Object(expected) => expected.keys().next().cloned(),
                condition => condition.as_str().map(first_name).map(str::to_owned),
            })
    };
    let [time, other_time] = [one, other].map(|scene| &library.owner(scene, "time")["time"]);
    time == other_time || subject(one).is_some() && subject(one) == subject(other)
}

/// The first variable or `alias.field` in a condition.
fn first_name(condition: &str) -> &str {
    let unquoted = condition.split(['\'', '"']).step_by(2);
    unquoted
        .flat_map(|code| code.split(|c| !is_word_character(c) && c != '_' && c != '.'))
        .find(|word| *word != "not" && word.split('.').all(is_name))
        .unwrap_or(condition)
}

/// Gives a `time` to a scene of the list at `path`. Its motions keep counting from its start.
pub(super) fn start_at(scene: &mut Value, time: Value, path: &str) {
    let start = time.as_f64().filter(|_| path == "elements");
    scene["time"] = time;
    for motion in scene
        .get_mut("motion")
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
    {
        if let Some((start, own)) = start.zip(motion["time"].as_f64()) {
            motion["time"] = json!(start + own);
        }
    }
}
