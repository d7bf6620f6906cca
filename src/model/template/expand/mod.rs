//! One pass over a template: substitutes values, evaluates conditions and copies repeated objects.

mod bindings;
mod conditions;
mod copies;
mod dates;
mod evaluate;
mod lints;
mod locale;
mod substitute;

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;
use std::sync::Arc;

use icu_locale_core::Locale;
use serde_json::{Value, json};

pub(super) use evaluate::Expressions;
pub(super) use substitute::Filled;

use self::copies::{DIRECTIVES, Role, Verdict};
use super::budget::{Budget, ENTRY_BYTES, object_bytes};
use super::definitions::Definition;
use super::expression::{Calendar, Context};
use super::fields::violation;
use super::format::DEFAULT_LOCALE;
use super::links::{self, Links, Notes, ORIGIN, STUB};
use super::origins::{CopyId, Origins};
use super::placeholders::Place;
use super::record::Record;
use super::scope::Binding;
use super::variables::{MAX_ITEMS, is_name, is_word_character};
use super::{MAX_VIOLATIONS, piles};
use crate::composition::{Violation, ViolationCode, Warning, item, member};

/// Elements that conditions may drop: 500 for each item of a list of 1,000. They take work, but count towards no size.
const MAX_DROPPED: usize = 500_000;
/// For all expressions of one expansion.
const MAX_FUEL: u64 = 1_000_000;
/// A stub's fields, with `time` and [`ORIGIN`].
const STUB_FIELDS: usize = 7;

/// The `time` of the innermost repeated element.
#[derive(Default)]
struct RepeatedTime {
    path: String,
    /// The level of that repeat.
    level: usize,
    /// Whether it has read that repeat's `loop` or item in this copy.
    varies: bool,
}

pub(super) struct Expansion<'a> {
    values: &'a Record,
    /// The limit of a computed list: the items of the longest list in `values`, or at least [`MAX_ITEMS`].
    max_items: usize,
    /// Checks the template itself: no element is dropped.
    keeps_all: bool,
    /// The innermost binding in scope.
    bindings: Option<Arc<Binding>>,
    /// The most memory that the values in scope have taken.
    peak_bound_bytes: usize,
    /// Each `let` that has been read, by its address in the template.
    definitions: HashMap<*const Value, Rc<[Definition]>>,
    /// The innermost copy that is being expanded.
    copy: Option<CopyId>,
    origins: Origins,
    repeated_time: RepeatedTime,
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
    calendar: Arc<Calendar>,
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
        let mut budget = limit.map_or(Budget::CHECK, |(_, bytes)| Budget::for_expansion(bytes));
        budget.spend(values.inner_list_bytes());
        Self {
            values,
            max_items: values.longest_list().max(MAX_ITEMS),
            keeps_all: limit.is_none(),
            bindings: None,
            peak_bound_bytes: 0,
            definitions: HashMap::new(),
            copy: None,
            origins: Origins::default(),
            repeated_time: RepeatedTime::default(),
            budget,
            size: (0, 0),
            dropped: 0,
            dropped_time: None,
            is_dropping: false,
            locale: DEFAULT_LOCALE,
            calendar: Arc::default(),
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

    fn reject(&mut self, path: &str, code: ViolationCode, message: impl Into<String>) {
        self.errors.push(violation(path, code, message));
    }

    pub(super) fn composition(&mut self, template: &'a Value) -> Value {
        if let Some(locale) = template.get("locale") {
            self.read_locale(locale);
        }
        let dates = self.read_dates(template);
        let mut expanded = match dates.and_then(|()| self.bind_let(template, "")) {
            Some(()) => self.container(template, ""),
            None => Value::Null,
        };
        self.write_locale(&mut expanded);
        let (elements, bytes) = self.limit;
        if self.size.0 > elements {
            self.reject(
                "elements",
                ViolationCode::LimitExceeded,
                format!("the expanded template exceeds the limit of {elements} elements, the server's setting limits.elements"),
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
                "the template's expressions exceed the limit of {MAX_FUEL} fuel; shorten the lists, or compute totals once, in `let`"
            );
            self.reject("elements", ViolationCode::LimitExceeded, message);
        }
        expanded
    }

    /// Resolves the references of a composition without violations.
    pub(super) fn link(&mut self, composition: &mut Value) -> Result<(Origins, Notes), Violation> {
        let links = std::mem::take(&mut self.links);
        let mut origins = std::mem::take(&mut self.origins);
        let mut notes = links.finish(composition, self.budget, &mut origins).ok_or_else(|| {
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
                (key, _) if !path.is_empty() && DIRECTIVES.contains(&key) => None,
                ("locale" | "time_zone" | "let", _) if path.is_empty() => None,
                ("elements", Value::Array(elements)) => {
                    Some(self.elements(template, elements, &at).into())
                }
                ("transitions" | "groups", Value::Array(items)) => {
                    let role = match key.as_str() {
                        "groups" => Role::Group,
                        _ => Role::Transition,
                    };
                    let items = self.array(items, &at, role, |this, one, path| {
                        let one = this.fill_item(one, Place::Other, path, role)?;
                        this.tagged(one, path)
                    });
                    Some(items.into())
                }
                // An empty text styles and boosts nothing.
                ("words" | "word_boost", Value::Array(items)) => {
                    let place = Place::Other.child(key);
                    let words = self.array(items, &at, Role::Other, |this, template, path| {
                        let one = this.fill_item(template, place, path, Role::Other)?;
                        let word = if one.is_object() { &one["word"] } else { &one };
                        let written = template.get("word").unwrap_or(template);
                        let is_emptied = written.is_string()
                            && written != word
                            && (word.is_null() || word == "");
                        (!is_emptied).then_some(one)
                    });
                    Some(words.into())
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
        let masks = super::masks::MaskIds::of(templates);
        for (index, template) in templates.iter().enumerate() {
            if self.must_stop() {
                break;
            }
            let start = list.len();
            self.repeated(template, &item(path, index), &mut list);
            if list.len() > start + 1 && piles::pile_up(container, &list[start..]) {
                let pile = (item(path, index), template["id"].as_str().into());
                // An outer repeat finds it in each of its copies.
                if !self.links.piles.contains(&pile) {
                    self.links.piles.push(pile);
                }
            }
            let dropped_time = self.dropped_time.take();
            if template["type"] != "scene" || masks.contains(template) {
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
        masks.disable_unused(&mut list, &mut self.budget);
        list
    }

    fn tagged(&mut self, mut object: Value, path: &str) -> Option<Value> {
        if object.is_object() {
            let id_bytes = object["id"].as_str().map(str::len);
            object[ORIGIN] = json!([path, self.copy, id_bytes]);
            // The tag, and the entry of `Origins` that it becomes.
            self.budget
                .spend(3 * size_of::<Value>() + 2 * path.len() + ENTRY_BYTES);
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
            return self.each_copy(element, path, Role::Element, &mut |this, verdict| {
                this.element(element, path, verdict, list);
                true
            });
        }
        let level = self.scope().level() + 1;
        let time = RepeatedTime {
            path: member(path, "time"),
            level,
            varies: false,
        };
        let outer_time = std::mem::replace(&mut self.repeated_time, time);
        self.links.enclose(element, level);
        let mut follows = false;
        self.each_copy(element, path, Role::Element, &mut |this, verdict| {
            this.repeated_time.varies = false;
            let start = list.len();
            this.element(element, path, verdict, list);
            let copy = &mut list[start..];
            if element["type"] == "scene"
                && verdict == Verdict::Kept
                && let Some(Value::Object(scene)) = copy.first_mut()
            {
                if follows && !this.repeated_time.varies {
                    scene.shift_remove("time");
                }
                follows = true;
            }
            if let Some(id) = this.copy.filter(|_| verdict != Verdict::NoItems) {
                let number = this.origins.copies[id].index + 1;
                this.links.number(copy, number, &mut this.budget);
                if level == 1 {
                    this.links.register(copy, &mut this.budget);
                }
            }
            !copy.is_empty()
        });
        self.repeated_time = outer_time;
    }

    /// Appends one copy of an element, or its stubs.
    fn element(&mut self, element: &'a Value, path: &str, verdict: Verdict, list: &mut Vec<Value>) {
        match verdict {
            Verdict::Kept => {
                self.size.0 += 1;
                let earlier = self.warnings.len();
                let expanded = if element.is_object() {
                    self.container(element, path)
                } else {
                    self.budget.copy(element).unwrap_or_default()
                };
                if self.warnings.len() > earlier {
                    self.revise_warnings(earlier, &expanded);
                }
                self.push(expanded, path, list);
            }
            Verdict::Dropped(field) => {
                self.dropped += element_count(element);
                let reason = || format!("of \"{field}\": {:.200}", element[field].to_string());
                self.stubs(element, path, reason, list);
            }
            Verdict::NoItems => {
                let ids = links::ids(element).into_iter().map(str::to_owned);
                self.links.emptied.extend(ids);
                let over = element["repeat"]["over"].as_str().unwrap_or_default();
                let reason = || format!("the list {over:.200} of its repeat is empty");
                self.stubs(element, path, reason, list);
            }
        }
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
