//! One pass over a template: substitutes values, evaluates conditions and copies repeated elements.

mod evaluate;
mod lints;
mod locale;
mod substitute;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::rc::Rc;

use icu_locale_core::Locale;
use serde_json::{Value, json};

pub(super) use evaluate::Expressions;
pub(super) use substitute::Filled;

use super::budget::{Budget, ENTRY_BYTES, object_bytes};
use super::expression::Context;
use super::fields::{Fields, violation, wrong_type};
use super::format::DEFAULT_LOCALE;
use super::links::{self, Links, Notes, ORIGIN, Origins, STUB};
use super::placeholders::{Place, sole_placeholder};
use super::record::{Datum, Record};
use super::scope::Repeat;
use super::variables::{Kind, Variable, is_name, is_word_character};
use super::{MAX_VIOLATIONS, slips};
use crate::composition::{Violation, ViolationCode, Warning, item, member};

/// Elements that conditions may drop: 500 for each item of the longest list. They take work, but count towards no size.
const MAX_DROPPED: usize = 500_000;
/// For all expressions of one expansion.
const MAX_FUEL: u64 = 1_000_000;
/// A stub's fields, with `time` and [`ORIGIN`].
const STUB_FIELDS: usize = 7;

pub(super) struct Expansion<'a> {
    values: &'a Record,
    /// Checks the template itself: no element is dropped.
    keeps_all: bool,
    repeat: Option<Repeat<'a>>,
    /// The path of the repeated element's `time`.
    time_path: String,
    /// Whether that `time` has read `loop` or the item in this copy.
    has_own_time: bool,
    /// When it is exhausted, an expansion fails, and a check continues without building a tree.
    budget: Budget,
    /// Elements and bytes: so far, and at most.
    size: (usize, usize),
    limit: (usize, usize),
    dropped: usize,
    /// The `time` of the element that was dropped last.
    dropped_time: Option<Value>,
    /// Whether that `time` is being filled.
    is_dropping: bool,
    locale: Locale,
    /// Whether the locale comes from a placeholder.
    locale_varies: bool,
    warnings: Vec<Warning>,
    /// Built for the first expression.
    context: Option<Context>,
    /// Checking the template fills this cache.
    pub(super) expressions: Cow<'a, Expressions>,
    /// The variables whose values are stand-ins.
    pub(super) sampled: Vec<&'a str>,
    pub(super) fuel: u64,
    links: Links,
    pub(super) filled: Filled,
    /// From a check: the paths of the values that are drawn as text, without list indices.
    pub(super) drawn: BTreeSet<String>,
    pub(super) errors: Vec<Violation>,
}

impl<'a> Expansion<'a> {
    /// Without a `limit` of elements and bytes, it checks the template.
    pub(super) fn new(
        values: &'a Record,
        expressions: Cow<'a, Expressions>,
        limit: Option<(usize, usize)>,
    ) -> Self {
        Self {
            values,
            keeps_all: limit.is_none(),
            repeat: None,
            time_path: String::new(),
            has_own_time: false,
            budget: limit.map_or(Budget::CHECK, |(_, bytes)| Budget::for_expansion(bytes)),
            size: (0, 0),
            dropped: 0,
            dropped_time: None,
            is_dropping: false,
            locale: DEFAULT_LOCALE,
            locale_varies: false,
            warnings: Vec::new(),
            context: None,
            expressions,
            sampled: Vec::new(),
            fuel: 0,
            limit: limit.unwrap_or((usize::MAX, usize::MAX)),
            links: Links::default(),
            filled: Filled::new(),
            drawn: BTreeSet::new(),
            errors: Vec::new(),
        }
    }

    fn must_stop(&self) -> bool {
        self.size.0 > self.limit.0
            || self.size.1 > self.limit.1
            || self.dropped > MAX_DROPPED
            || self.fuel > MAX_FUEL
            || self.budget.is_exhausted() && !self.keeps_all
            || self.errors.len() >= MAX_VIOLATIONS
            || self
                .errors
                .last()
                .is_some_and(|error| error.code == ViolationCode::LimitExceeded)
    }

    /// The index of the copy that is being expanded.
    fn copy(&self) -> Option<usize> {
        self.repeat.map(|repeat| repeat.index)
    }

    fn reject(&mut self, path: &str, code: ViolationCode, message: impl Into<String>) {
        self.errors.push(violation(path, code, message));
    }

    pub(super) fn composition(&mut self, template: &'a Value) -> Value {
        if let Some(locale) = template.get("locale") {
            self.read_locale(locale);
        }
        let mut expanded = self.container(template, "");
        self.write_locale(&mut expanded);
        let (elements, bytes) = self.limit;
        if self.size.0 > elements {
            self.reject(
                "elements",
                ViolationCode::LimitExceeded,
                format!("the expanded template exceeds the limit of {elements} elements"),
            );
        } else if self.size.1 > bytes {
            self.reject(
                "",
                ViolationCode::LimitExceeded,
                format!("the expanded template exceeds the limit of {bytes} bytes"),
            );
        } else if self.dropped > MAX_DROPPED {
            self.reject(
                "elements",
                ViolationCode::LimitExceeded,
                format!(
                    "conditions drop more than {MAX_DROPPED} copies of elements; shorten the lists"
                ),
            );
        } else if self.fuel > MAX_FUEL {
            let message = format!(
                "the template's expressions exceed the limit of {MAX_FUEL} fuel; shorten the lists, or pass totals as values"
            );
            self.reject("elements", ViolationCode::LimitExceeded, message);
        }
        expanded
    }

    /// Resolves the references of a composition without violations.
    pub(super) fn link(&mut self, composition: &mut Value) -> Result<(Origins, Notes), Violation> {
        let links = std::mem::take(&mut self.links);
        let (origins, mut notes) = links.finish(composition, self.budget).ok_or_else(|| {
        let message = format!(
            "the expanded template exceeds the limit of {} MiB of memory; shorten the lists or the repeated elements",
            self.budget.limit >> 20
        );
        violation("", ViolationCode::LimitExceeded, message)
    })?;
        notes.warnings.append(&mut self.warnings);
        Ok((origins, notes))
    }

    /// The composition or an element.
    fn container(&mut self, template: &'a Value, path: &str) -> Value {
        // It may also get `ORIGIN` and `time`.
        let capacity = template.as_object().map_or(0, |fields| fields.len() + 2);
        let mut object = self.budget.object(capacity).unwrap_or_default();
        for (key, value) in template.as_object().into_iter().flatten() {
            let at = member(path, key);
            let expanded = match (key.as_str(), value) {
                ("if" | "unless" | "repeat", _) if !path.is_empty() => None,
                ("locale", _) if path.is_empty() => None,
                ("elements", Value::Array(elements)) => {
                    Some(self.elements(template, elements, &at).into())
                }
                ("transitions" | "groups", Value::Array(items)) => {
                    Some(self.array(items, &at, |this, one, path| {
                        let one = this.fill_reserving(one, Place::Other, path, 1)?;
                        this.tagged(one, path)
                    }))
                }
                // An empty text styles and boosts nothing.
                ("words" | "word_boost", Value::Array(items)) => {
                    Some(self.array(items, &at, |this, template, path| {
                        let one = this.fill(template, Place::Other.child(key), path)?;
                        let word = if one.is_object() { &one["word"] } else { &one };
                        let written = template.get("word").unwrap_or(template);
                        let is_emptied = written.is_string()
                            && written != word
                            && (word.is_null() || word == "");
                        (!is_emptied).then_some(one)
                    }))
                }
                _ => self.fill(value, Place::Other.child(key), &at),
            };
            self.size.1 += key.len();
            if let Some(value) = expanded
                && self.budget.spend(key.len())
            {
                object.insert(key.clone(), value);
            }
        }
        object.into()
    }

    /// A list of elements. The scene after a dropped one starts where that would have.
    fn elements(&mut self, container: &Value, templates: &'a [Value], path: &str) -> Vec<Value> {
        let mut list = Vec::new();
        let mut last_kept: Option<&Value> = None;
        let mut vacant = None;
        for (index, template) in templates.iter().enumerate() {
            if self.must_stop() {
                break;
            }
            let start = list.len();
            self.repeated(template, &item(path, index), &mut list);
            if list.len() > start + 1 && slips::pile_up(container, &list[start..]) {
                self.links
                    .piles
                    .push((item(path, index), template["id"].as_str().into()));
            }
            let dropped_time = self.dropped_time.take();
            if template["type"] != "scene" {
                continue;
            }
            for scene in &mut list[start..] {
                if let Some(time) = vacant.as_ref().filter(|_| scene["time"].is_null())
                    && let Some(time) = self.budget.copy(time)
                {
                    start_at(scene, time, path);
                }
                if scene["visible"] != false {
                    vacant = None;
                    last_kept = Some(template);
                }
            }
            if !last_kept.is_some_and(|kept| are_alternatives(kept, template)) {
                vacant = dropped_time.or(vacant);
            }
        }
        list
    }

    fn tagged(&mut self, mut object: Value, path: &str) -> Option<Value> {
        if object.is_object() {
            object[ORIGIN] = json!([path, self.copy()]);
            // The tag, and the entry of `Origins` that it becomes.
            self.budget
                .spend(2 * (size_of::<Value>() + path.len()) + ENTRY_BYTES);
        }
        (!self.budget.is_exhausted()).then_some(object)
    }

    fn push(&mut self, element: Value, path: &str, list: &mut Vec<Value>) {
        // The list's capacity doubles.
        self.budget.spend(2 * size_of::<Value>());
        list.extend(self.tagged(element, path));
    }

    /// Appends an element, or a copy of it for each item of its list.
    fn repeated(&mut self, element: &'a Value, path: &str, list: &mut Vec<Value>) {
        if element["repeat"].is_null() {
            return self.conditional(element, path, list);
        }
        let Some(repeat) = self.repeat_of(&element["repeat"], &member(path, "repeat")) else {
            return;
        };
        let count = repeat.items.len();
        self.time_path = member(path, "time");
        self.repeat = Some(repeat);
        let children = element["elements"].as_array().into_iter().flatten();
        self.links
            .nested
            .extend(children.flat_map(links::ids).map(str::to_owned));
        if count == 0 {
            self.links
                .emptied
                .extend(links::ids(element).into_iter().map(str::to_owned));
            self.stubs(
                element,
                path,
                || format!("the list {} of its repeat is empty", repeat.list),
                list,
            );
        }
        let mut follows = false;
        for index in 0..count {
            if self.must_stop() {
                break;
            }
            self.repeat = Some(Repeat { index, ..repeat });
            self.has_own_time = false;
            let mut copy = Vec::new();
            self.conditional(element, path, &mut copy);
            if element["type"] == "scene"
                && let Some(Value::Object(scene)) = copy.first_mut()
                && !scene.contains_key(STUB)
            {
                if follows && !self.has_own_time {
                    scene.shift_remove("time");
                }
                follows = true;
            }
            self.links.number(&mut copy, index + 1, &mut self.budget);
            list.append(&mut copy);
        }
        self.repeat = None;
    }

    fn repeat_of(&mut self, repeat: &'a Value, path: &str) -> Option<Repeat<'a>> {
        let mut fields = Fields::of(repeat, path);
        let [_, _]: [String; 2] = ["over", "as"].map(|name| fields.required(name));
        if let Err(mut errors) = fields.finish() {
            self.errors.append(&mut errors);
            return None;
        }
        let (list, alias) = (repeat["over"].as_str()?, repeat["as"].as_str()?);
        if self.repeat.is_some() {
            self.reject(
                path,
                ViolationCode::UnsupportedCombination,
                "repeats do not nest",
            );
        } else if !is_name(alias) {
            self.reject(
                &member(path, "as"),
                ViolationCode::Range,
                "must be a name of letters, digits and underscores",
            );
        } else if let (variable, value) = self.lookup(list, &member(path, "over"))?
            && let Kind::List(fields) = &variable.kind
        {
            return Some(Repeat {
                list,
                alias,
                fields,
                items: value.items(),
                index: 0,
            });
        } else {
            self.reject(
                &member(path, "over"),
                ViolationCode::Type,
                format!("{list} is not a list variable"),
            );
        }
        None
    }

    fn conditional(&mut self, element: &'a Value, path: &str, list: &mut Vec<Value>) {
        if self.must_stop() {
            return;
        }
        let [wanted, unwanted] =
            ["if", "unless"].map(|field| self.condition(&element[field], path, field));
        if !self.keeps_all && (wanted == Some(false) || unwanted == Some(true)) {
            self.dropped += element_count(element);
            let field = if wanted == Some(false) {
                "if"
            } else {
                "unless"
            };
            return self.stubs(
                element,
                path,
                || format!("of \"{field}\": {:.200}", element[field].to_string()),
                list,
            );
        }
        self.size.0 += 1;
        let expanded = if element.is_object() {
            self.container(element, path)
        } else {
            self.budget.copy(element).unwrap_or_default()
        };
        self.push(expanded, path, list);
    }

    /// Appends an invisible scene for each ID in a dropped element. It marks the start that references inherit.
    fn stubs(
        &mut self,
        element: &'a Value,
        path: &str,
        reason: impl Fn() -> String,
        list: &mut Vec<Value>,
    ) {
        self.is_dropping = true;
        let time = self
            .fill(&element["time"], Place::Other, &member(path, "time"))
            .filter(|time| !time.is_null());
        self.is_dropping = false;
        let zero = (element["type"] != "scene").then(|| json!(0));
        let mut shared_reason: Option<Rc<str>> = None;
        for id in links::ids(element) {
            if self.must_stop() {
                break;
            }
            self.size.1 += id.len() + 64;
            // The stub, and its ID among the copies and the dropped elements.
            self.budget
                .spend(object_bytes(STUB_FIELDS) + 3 * (ENTRY_BYTES + id.len()));
            if !self.links.reasons.contains_key(id) {
                let reason = shared_reason.get_or_insert_with(|| {
                    let reason = format!("{path} is dropped because {}", reason());
                    self.budget.spend(reason.len());
                    reason.into()
                });
                self.budget.spend(ENTRY_BYTES + id.len());
                self.links.reasons.insert(id.to_owned(), Rc::clone(reason));
            }
            let mut stub = json!({"type": "scene", "id": id, "visible": false, "duration": links::STUB_SECONDS, STUB: true});
            if let Some(time) = time.as_ref().or(zero.as_ref()) {
                stub["time"] = self.budget.copy(time).unwrap_or_default();
            }
            self.push(stub, path, list);
        }
        self.dropped_time = time;
    }

    fn condition(&mut self, condition: &Value, path: &str, field: &str) -> Option<bool> {
        let path = || member(path, field);
        match condition {
            Value::Null => None,
            Value::String(text) => {
                let source = sole_placeholder(text).unwrap_or(text.trim());
                let Some((_, value)) = self.declared(source) else {
                    let path = path();
                    self.lint_whitespace_control(text, source, &path);
                    return self.holds(source, &path);
                };
                Some(match value {
                    Datum::Null | Datum::Boolean(false) => false,
                    Datum::Text(text) => !text.is_empty(),
                    Datum::List(items) => !items.is_empty(),
                    _ => true,
                })
            }
            Value::Object(expected) if !expected.is_empty() => {
                let mut holds = true;
                for (name, expected) in expected {
                    let path = member(&path(), name);
                    let (Variable { kind, .. }, value) = self.lookup(name, &path)?;
                    let converted = kind.converted(expected);
                    let expected = converted.as_ref().unwrap_or(expected);
                    if self.keeps_all && !expected.is_null() {
                        kind.accept(expected, super::Missing::Sample, &path, &mut self.errors);
                    }
                    holds &= match value {
                        Datum::Number(number) => number.as_f64() == expected.as_f64(),
                        _ => value.equals(expected),
                    };
                }
                Some(holds)
            }
            other => {
                self.errors.push(wrong_type(
                    &path(),
                    r#"a variable's name, an expression or an object such as {"plan": "pro"}"#,
                    other,
                ));
                None
            }
        }
    }
}

/// Whether two scenes of a template fill one place: they start together, or depend on one variable.
fn are_alternatives(one: &Value, other: &Value) -> bool {
    let subject = |scene: &Value| {
        ["if", "unless"]
            .iter()
            .find_map(|field| match &scene[field] {
                Value::Object(expected) => expected.keys().next().cloned(),
                condition => condition.as_str().map(first_name).map(str::to_owned),
            })
    };
    one["time"] == other["time"] || subject(one).is_some() && subject(one) == subject(other)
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
fn start_at(scene: &mut Value, time: Value, path: &str) {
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

/// An element and those in it.
fn element_count(element: &Value) -> usize {
    let children = element["elements"].as_array().into_iter().flatten();
    1 + children.map(element_count).sum::<usize>()
}
