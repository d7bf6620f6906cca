//! One pass over a template: substitutes values, evaluates conditions and copies repeated elements.

use serde_json::{Map, Value, json};

use super::fields::{Fields, unknown, violation, wrong_type};
use super::links::{self, Links, ORIGIN, STUB};
use super::placeholders::{Part, Place, parts};
use super::variables::{Kind, Variable, Variables, is_name};
use super::{MAX_VIOLATIONS, slips};
use crate::composition::{Violation, ViolationCode, item, member};

/// Elements that conditions may drop: 500 for each item of the longest list. They take work, but count towards no size.
const MAX_DROPPED: usize = 500_000;

/// The repeat that is being expanded.
#[derive(Clone, Copy)]
struct Repeat<'a> {
    list: &'a str,
    alias: &'a str,
    fields: &'a Variables,
    index: usize,
}

/// A field of the template that a value went into.
#[derive(Debug)]
pub(super) struct Filled {
    pub(super) field: String,
    pub(super) copy: Option<usize>,
    pub(super) value: String,
}

pub(super) struct Expansion<'a> {
    variables: &'a Variables,
    values: &'a Value,
    /// Checks the template itself: no element is dropped.
    keeps_all: bool,
    repeat: Option<Repeat<'a>>,
    /// Elements and bytes: so far, and at most.
    size: (usize, usize),
    limit: (usize, usize),
    dropped: usize,
    /// The `time` of the element that was dropped last.
    dropped_time: Option<Value>,
    pub(super) links: Links,
    pub(super) filled: Vec<Filled>,
    pub(super) errors: Vec<Violation>,
}

impl<'a> Expansion<'a> {
    /// Without a `limit` of elements and bytes, it checks the template.
    pub(super) fn new(
        variables: &'a Variables,
        values: &'a Value,
        limit: Option<(usize, usize)>,
    ) -> Self {
        Self {
            variables,
            values,
            keeps_all: limit.is_none(),
            repeat: None,
            size: (0, 0),
            dropped: 0,
            dropped_time: None,
            limit: limit.unwrap_or((usize::MAX, usize::MAX)),
            links: Links::default(),
            filled: Vec::new(),
            errors: Vec::new(),
        }
    }

    fn must_stop(&self) -> bool {
        self.size.0 > self.limit.0
            || self.size.1 > self.limit.1
            || self.dropped > MAX_DROPPED
            || self.errors.len() >= MAX_VIOLATIONS
    }

    fn reject(&mut self, path: &str, code: ViolationCode, message: impl Into<String>) {
        self.errors.push(violation(path, code, message));
    }

    pub(super) fn composition(&mut self, template: &'a Value) -> Value {
        let expanded = self.container(template, "");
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
        }
        expanded
    }

    /// The composition or an element.
    fn container(&mut self, template: &'a Value, path: &str) -> Value {
        let mut object = Map::new();
        for (key, value) in template.as_object().into_iter().flatten() {
            let at = member(path, key);
            let expanded = match (key.as_str(), value) {
                ("if" | "unless" | "repeat", _) if !path.is_empty() => None,
                ("elements", Value::Array(elements)) => Some(self.elements(elements, &at).into()),
                ("transitions" | "groups", Value::Array(items)) => {
                    let expand = |(index, one)| {
                        let path = item(&at, index);
                        let one = self.fill(one, Place::Other, &path)?;
                        Some(self.tagged(one, &path))
                    };
                    Some(items.iter().enumerate().filter_map(expand).collect())
                }
                // An empty text styles and boosts nothing.
                ("words" | "word_boost", Value::Array(items)) => {
                    let expand = |(index, template): (usize, &Value)| {
                        let one =
                            self.fill(template, Place::Other.child(key), &item(&at, index))?;
                        let word = if one.is_object() { &one["word"] } else { &one };
                        let written = template.get("word").unwrap_or(template);
                        let is_emptied = written.is_string()
                            && written != word
                            && (word.is_null() || word == "");
                        (!is_emptied).then_some(one)
                    };
                    Some(items.iter().enumerate().filter_map(expand).collect())
                }
                _ => self.fill(value, Place::Other.child(key), &at),
            };
            self.size.1 += key.len();
            object.extend(expanded.map(|value| (key.clone(), value)));
        }
        object.into()
    }

    /// A list of elements. The scene after a dropped one starts where that would have.
    fn elements(&mut self, templates: &'a [Value], path: &str) -> Vec<Value> {
        let mut list = Vec::new();
        let mut last_kept: Option<&Value> = None;
        let mut vacant = None;
        for (index, template) in templates.iter().enumerate() {
            let start = list.len();
            self.repeated(template, &item(path, index), &mut list);
            if slips::pile_up(&list[start..]) {
                self.links
                    .piles
                    .push((item(path, index), template["id"].clone()));
            }
            let dropped_time = self.dropped_time.take();
            if template["type"] != "scene" {
                continue;
            }
            for scene in &mut list[start..] {
                if let Some(time) = vacant.as_ref().filter(|_| scene["time"].is_null()) {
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

    fn tagged(&self, mut object: Value, path: &str) -> Value {
        if object.is_object() {
            object[ORIGIN] = json!([path, self.repeat.map(|repeat| repeat.index)]);
        }
        object
    }

    /// Appends an element, or a copy of it for each item of its list.
    fn repeated(&mut self, element: &'a Value, path: &str, list: &mut Vec<Value>) {
        if element["repeat"].is_null() {
            return self.conditional(element, path, list);
        }
        let Some(repeat) = self.repeat_of(&element["repeat"], &member(path, "repeat")) else {
            return;
        };
        let count = self.values[repeat.list].as_array().map_or(0, Vec::len);
        self.repeat = Some(repeat);
        let children = element["elements"].as_array().into_iter().flatten();
        self.links
            .nested
            .extend(children.flat_map(links::ids).map(str::to_owned));
        if count == 0 {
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
            let (start, mut copy) = (self.filled.len(), Vec::new());
            self.conditional(element, path, &mut copy);
            let time = member(path, "time");
            let has_own_time = self.filled[start..]
                .iter()
                .any(|filled| filled.field.starts_with(&time) && filled.value.contains('['));
            if element["type"] == "scene"
                && let Some(Value::Object(scene)) = copy.first_mut()
                && !scene.contains_key(STUB)
            {
                if follows && !has_own_time {
                    scene.shift_remove("time");
                }
                follows = true;
            }
            self.links.number(&mut copy, index + 1);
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
        } else if let Kind::List(fields) = &self.lookup(list, &member(path, "over"))?.0.kind {
            return Some(Repeat {
                list,
                alias,
                fields,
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
            element.clone()
        };
        list.push(self.tagged(expanded, path));
    }

    /// Appends an invisible scene for each ID in a dropped element. It marks the start that references inherit.
    fn stubs(
        &mut self,
        element: &'a Value,
        path: &str,
        reason: impl Fn() -> String,
        list: &mut Vec<Value>,
    ) {
        let time = self
            .fill(&element["time"], Place::Other, &member(path, "time"))
            .filter(|time| !time.is_null());
        self.dropped_time.clone_from(&time);
        let time = time.or_else(|| (element["type"] != "scene").then(|| json!(0)));
        for id in links::ids(element) {
            self.size.1 += id.len() + 64;
            self.links
                .reasons
                .entry(id.to_owned())
                .or_insert_with(|| format!("{path} is dropped because {}", reason()));
            let mut stub = json!({"type": "scene", "id": id, "visible": false, "duration": links::STUB_SECONDS, STUB: true});
            if let Some(time) = &time {
                stub["time"] = time.clone();
            }
            list.push(self.tagged(stub, path));
        }
    }

    fn condition(&mut self, condition: &Value, path: &str, field: &str) -> Option<bool> {
        let path = || member(path, field);
        match condition {
            Value::Null => None,
            Value::String(name) => Some(match self.lookup(name, &path())?.1 {
                Value::Null | Value::Bool(false) => false,
                Value::String(text) => !text.is_empty(),
                Value::Array(items) => !items.is_empty(),
                _ => true,
            }),
            Value::Object(expected) if !expected.is_empty() => {
                let mut holds = true;
                for (name, expected) in expected {
                    let path = member(&path(), name);
                    let (Variable { kind, .. }, value, _) = self.lookup(name, &path)?;
                    let converted = kind.converted(expected);
                    let expected = converted.as_ref().unwrap_or(expected);
                    if self.keeps_all && !expected.is_null() {
                        kind.accept(expected, super::Missing::Sample, &path, &mut self.errors);
                    }
                    holds &= value == expected
                        || value.is_number() && value.as_f64() == expected.as_f64();
                }
                Some(holds)
            }
            other => {
                self.errors.push(wrong_type(
                    &path(),
                    r#"a variable's name or an object such as {"plan": "pro"}"#,
                    other,
                ));
                None
            }
        }
    }

    /// The declaration, value and value's path of `name` or `alias.field`.
    fn lookup(&mut self, name: &str, path: &str) -> Option<(&'a Variable, &'a Value, String)> {
        let found = match (self.repeat, name.split_once('.')) {
            (Some(repeat), Some((alias, field))) if alias == repeat.alias => {
                repeat.fields.get(field).map(|variable| {
                    let path = format!("values.{}[{}].{field}", repeat.list, repeat.index);
                    (
                        variable,
                        &self.values[repeat.list][repeat.index][field],
                        path,
                    )
                })
            }
            _ => self
                .variables
                .get(name)
                .map(|variable| (variable, &self.values[name], format!("values.{name}"))),
        };
        if found.is_none() {
            let fields = self.repeat.iter().flat_map(|repeat| {
                repeat
                    .fields
                    .names()
                    .map(|field| format!("{}.{field}", repeat.alias))
            });
            let names: Vec<String> = self
                .variables
                .names()
                .map(str::to_owned)
                .chain(fields)
                .collect();
            self.errors.push(unknown(
                path,
                ViolationCode::UnknownReference,
                "variable",
                name,
                names.iter().map(String::as_str),
            ));
        }
        found
    }

    /// `value` with its placeholders replaced. `None` omits it.
    fn fill(&mut self, value: &Value, place: Place, path: &str) -> Option<Value> {
        if self.must_stop() {
            return None;
        }
        self.size.1 += 2;
        Some(match value {
            Value::String(text) if text.contains("{{") => self.substitute(text, place, path)?,
            Value::Array(items) => {
                let items = items.iter().enumerate();
                items
                    .filter_map(|(index, one)| self.fill(one, place, &item(path, index)))
                    .collect()
            }
            Value::Object(fields) => {
                let field = |(key, value): (&String, _)| {
                    self.size.1 += key.len();
                    Some((
                        key.clone(),
                        self.fill(value, place.child(key), &member(path, key))?,
                    ))
                };
                Value::Object(fields.iter().filter_map(field).collect())
            }
            other => {
                self.size.1 += other.as_str().map_or(0, str::len);
                other.clone()
            }
        })
    }

    fn substitute(&mut self, template: &str, place: Place, path: &str) -> Option<Value> {
        let Some(parts) = parts(template) else {
            self.reject(
                path,
                ViolationCode::Type,
                r"a placeholder has no closing }}; write \{{ for literal braces",
            );
            return None;
        };
        let literal = template.split("{{").next().unwrap_or_default();
        let mut text = String::new();
        for part in &parts {
            let length = text.len();
            match part {
                Part::Literal(literal) => text.push_str(literal),
                Part::Placeholder(name) => {
                    let (Variable { kind, default, .. }, value, source) =
                        self.lookup(name, path)?;
                    let value = default
                        .as_ref()
                        .filter(|_| matches!(kind, Kind::Url) && value == "")
                        .unwrap_or(value);
                    let is_whole = parts.len() == 1;
                    if let Some(reason) = place.rejects(kind, is_whole, literal) {
                        self.reject(
                            path,
                            ViolationCode::UnsupportedCombination,
                            format!("{{{{{name}}}}}: {reason}"),
                        );
                    } else if let Err(reason) = place.append(&mut text, kind, value) {
                        self.reject(&source, ViolationCode::Range, format!("{path}: {reason}"));
                    }
                    let copy = self.repeat.map(|repeat| repeat.index);
                    self.filled.push(Filled {
                        field: path.to_owned(),
                        copy,
                        value: source,
                    });
                    if is_whole && (value.is_null() || place.takes_type()) {
                        self.size.1 += text.len();
                        return Some(value.clone()).filter(|value| !value.is_null());
                    }
                }
            }
            self.size.1 += text.len() - length;
            if self.must_stop() {
                return None;
            }
        }
        Some(text.into())
    }
}

/// Whether two scenes of a template fill one place: they start together, or depend on one variable.
fn are_alternatives(one: &Value, other: &Value) -> bool {
    let subject = |scene: &Value| {
        ["if", "unless"]
            .iter()
            .find_map(|field| match &scene[field] {
                Value::Object(expected) => expected.keys().next().cloned(),
                name => name.as_str().map(str::to_owned),
            })
    };
    one["time"] == other["time"] || subject(one).is_some() && subject(one) == subject(other)
}

/// Gives a `time` to a scene of the list at `path`. Its motions keep counting from its start.
fn start_at(scene: &mut Value, time: &Value, path: &str) {
    scene["time"] = time.clone();
    let start = time.as_f64().filter(|_| path == "elements");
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
