//! A two-second composition for every row, scope and direction.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};

use serde_json::{Value, json};
use shaders::catalogue::{EFFECTS, Exit, MOTIONS, TRANSITIONS};

use super::compare::Outcome;
use super::footage::{Footage, Size};
use crate::clip::{A, B, Clip};

/// At 55 %.
pub(super) const MIDDLE: u64 = 33;
/// At 20, 55 and 75 %. `strobe_light` is lit in all of them.
pub(super) const FRAMES: [u64; 3] = [12, MIDDLE, 45];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Effect,
    Motion,
    Transition,
}

#[derive(Clone)]
pub(super) struct Case {
    pub(super) kind: Kind,
    pub(super) name: &'static str,
    /// Its entry in `effects`, `motion` or `transitions`.
    pub(super) entry: Value,
}

impl Case {
    fn new(kind: Kind, name: &'static str) -> Self {
        let entry = json!({"type": name});
        Self { kind, name, entry }
    }

    pub(super) fn with(&self, fields: &Value) -> Self {
        let mut case = self.clone();
        merge(&mut case.entry, fields);
        case
    }

    pub(super) fn is_text(&self) -> bool {
        self.entry["scope"] == "character"
    }

    /// The composition without the item. Only the element of a motion is smaller than the canvas.
    pub(super) fn input(&self, (width, height): Size) -> Value {
        let video = |id, url| json!({"type": "video", "id": id, "source_url": url, "duration": 2});
        let mut elements = vec![video("a", A)];
        match self.kind {
            Kind::Effect => {}
            Kind::Motion if self.is_text() => {
                elements[0] = json!({
                    "type": "text", "id": "a", "text": "Wavy fig", "duration": 2,
                    "font_size": height / 4, "text_color": "#e09030",
                });
            }
            Kind::Motion => merge(&mut elements[0], &json!({"width": "70%", "height": "70%"})),
            Kind::Transition if self.name == "morph" => {
                elements.push(video("b", B));
                merge(&mut elements[0], &json!({"morph_name": "clip"}));
                merge(
                    &mut elements[1],
                    &json!({"morph_name": "clip", "scale": 200}),
                );
            }
            Kind::Transition => elements.push(video("b", B)),
        }
        json!({"width": width, "height": height, "output_format": "webm", "alpha": true, "elements": elements})
    }

    pub(super) fn composition(&self, size: Size) -> Value {
        let mut composition = self.input(size);
        let list = match self.kind {
            Kind::Effect => &mut composition["elements"][0]["effects"],
            Kind::Motion => &mut composition["elements"][0]["motion"],
            Kind::Transition => &mut composition["transitions"],
        };
        *list = json!([self.entry]);
        composition
    }

    pub(super) fn clip(&self, footage: &Footage) -> Clip {
        footage.clip(self.composition(footage.size()))
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} {}", self.kind, self.name)?;
        if self.is_text() {
            write!(f, " by character")?;
        }
        if self.entry["reversed"] == true {
            write!(f, " reversed")?;
        }
        Ok(())
    }
}

pub(super) fn merge(object: &mut Value, fields: &Value) {
    object
        .as_object_mut()
        .unwrap()
        .extend(fields.as_object().unwrap().clone());
}

/// Sets `fields` on every element.
pub(super) fn with_fields(mut composition: Value, fields: &Value) -> Value {
    for element in composition["elements"].as_array_mut().unwrap() {
        merge(element, fields);
    }
    composition
}

pub(super) fn effects() -> impl Iterator<Item = Case> {
    EFFECTS.iter().map(|row| Case::new(Kind::Effect, row.name))
}

pub(super) fn motions() -> impl Iterator<Item = Case> {
    let mut cases = Vec::new();
    for row in MOTIONS {
        let element = Case::new(Kind::Motion, row.name).with(&json!({"duration": 2}));
        let character = row
            .moves_characters
            .then(|| element.with(&json!({"scope": "character"})));
        for case in std::iter::once(element).chain(character) {
            if row.exit != Exit::Always && row.leaves(case.is_text()) {
                cases.push(case.with(&json!({"reversed": true})));
            }
            cases.push(case);
        }
    }
    cases.into_iter()
}

pub(super) fn transitions() -> impl Iterator<Item = Case> {
    let fields = json!({"duration": 2, "from_id": "a", "to_id": "b"});
    TRANSITIONS
        .iter()
        .filter(|row| row.is_rendered())
        .map(move |row| Case::new(Kind::Transition, row.name).with(&fields))
}

pub(super) fn all() -> impl Iterator<Item = Case> {
    effects().chain(motions()).chain(transitions())
}

/// Effects that read earlier frames in both orders, and a stack of different programs.
pub(super) const STACKS: [&[&str]; 3] = [
    &["echo", "ghosting", "compression_glitch"],
    &["compression_glitch", "ghosting", "echo"],
    &["vintage", "glow", "sepia", "vhs", "box_blur"],
];

/// A full-frame video with these effects.
pub(super) fn stacked(names: &[&str], size: Size) -> Value {
    let list: Vec<_> = names.iter().map(|name| json!({"type": name})).collect();
    with_fields(
        effects().next().unwrap().input(size),
        &json!({"effects": list}),
    )
}

/// Runs `rule` on every case, then fails with all errors and panics.
#[track_caller]
pub(super) fn check(cases: impl Iterator<Item = Case>, mut rule: impl FnMut(&Case) -> Outcome) {
    let mut cases = cases.peekable();
    assert!(cases.peek().is_some(), "no cases");
    let failures: Vec<_> = cases
        .filter_map(|case| {
            let outcome = catch_unwind(AssertUnwindSafe(|| rule(&case)));
            let error = outcome.unwrap_or_else(|_| Err("panicked".into())).err()?;
            Some(format!("{case}: {error}"))
        })
        .collect();
    assert!(
        failures.is_empty(),
        "{} failed:\n{}",
        failures.len(),
        failures.join("\n")
    );
}
