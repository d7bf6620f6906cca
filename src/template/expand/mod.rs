//! One pass over a template: substitutes values, evaluates conditions and copies repeated objects.

mod bindings;
mod canvas;
mod conditions;
mod copies;
mod dates;
mod evaluate;
mod layers;
mod lints;
mod locale;
mod parameters;
mod substitute;
mod vacancies;

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;
use std::sync::Arc;

pub(super) use evaluate::Expressions;
use framelane_composition::{Violation, ViolationCode, Warning, item, member};
use icu_locale_core::Locale;
use serde_json::{Map, Value, json};
pub(super) use substitute::Filled;
pub(super) use vacancies::nothing_left;

use self::copies::{DIRECTIVES, Role, Verdict};
use self::layers::{Layered, Namespace};
use self::vacancies::{are_alternatives, start_at};
use super::budget::{Budget, ENTRY_BYTES, object_bytes};
use super::components::{Library, prefixed_id};
use super::definitions::Definition;
use super::expression::{Calendar, Context};
use super::fields::violation;
use super::format::DEFAULT_LOCALE;
use super::links::{self, Links, Notes, ORIGIN, STUB};
use super::masks::MaskIds;
use super::origins::{CopyId, Origins};
use super::placeholders::{Place, sole_placeholder};
use super::record::Record;
use super::scope::{Binding, Provenance};
use super::variables::{MAX_ITEMS, is_name};
use super::{MAX_VIOLATIONS, literals, piles};

/// Elements that conditions may drop: 500 for each item of a list of 1,000. They take work, but count towards no size.
const MAX_DROPPED: usize = 500_000;
/// For all expressions of one expansion.
const MAX_FUEL: u64 = 1_000_000;
/// A stub's fields, with `time` and [`ORIGIN`].
const STUB_FIELDS: usize = 7;

/// The `time` of the innermost repeated element.
#[derive(Default)]
struct RepeatedTime {
    /// The path of that element.
    element: String,
    /// Where its `time` is written, for this copy and for the first.
    path: String,
    first_path: Option<String>,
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
    /// That of the composition, which definitions see.
    root: Option<Arc<Binding>>,
    library: Library<'a>,
    /// Whether a use is written out. It is not while the definitions are checked by themselves.
    follows_uses: bool,
    /// The IDs of the definition that is being expanded.
    namespace: Option<Rc<Namespace<'a>>>,
    /// Why `canvas` cannot be read.
    canvas_fault: Option<&'static str>,
    /// What the placeholders of an argument, or of the canvas's size, have read so far.
    reads: Option<Provenance>,
    /// From a check: elements with the fields of variants that others replace.
    variant_samples: Vec<Value>,
    /// The number of `errors` that name the uses around them.
    attributed_errors: usize,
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
    is_hosted: bool,
    /// The path of the first repeated element of which no copy is kept.
    pub(super) empty_repeat: Option<String>,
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
        library: Library<'a>,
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
            root: None,
            library,
            follows_uses: true,
            namespace: None,
            canvas_fault: None,
            reads: None,
            variant_samples: Vec::new(),
            attributed_errors: 0,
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
            is_hosted: false,
            empty_repeat: None,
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
        self.is_hosted = template["dialect"] == "hosted";
        if let Some(locale) = template.get("locale") {
            self.read_locale(locale);
        }
        let dates = self.read_dates(template);
        let mut expanded = Value::Null;
        if dates.is_some() {
            self.bind_canvas(template);
            if self.bind_let(template, "").is_some() {
                self.root.clone_from(&self.bindings);
                expanded = self.container(template, "");
                self.apply_ratio(template, &mut expanded);
            }
        }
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
        let layered = (!path.is_empty())
            .then(|| self.layered(template, path))
            .flatten();
        let fields = template.as_object();
        let count = layered
            .as_ref()
            .map_or(fields.map_or(0, Map::len), Layered::field_count);
        // It may also get `ORIGIN` and `time`.
        let mut object = self.budget.object(count + 2).unwrap_or_default();
        let mut add = |this: &mut Self, key: &'a str, value: &'a Value, owner: &str| {
            let expanded = this.container_field(template, key, value, owner);
            this.size.1 += key.len();
            if let Some(mut value) = expanded
                && this.budget.spend(key.len())
            {
                this.qualify_ids(key, &mut value);
                object.insert(key.to_owned(), value);
            }
        };
        if let Some(item) = &layered {
            self.each_field(item, add);
            let kind = &self.library.owner(template, "type")["type"];
            self.check_replaced(item, Place::Other, Some(kind));
        } else {
            for (key, value) in fields.into_iter().flatten() {
                add(self, key, value, path);
            }
        }
        object.into()
    }

    /// A field of `container` that is written in the object at `owner`. `None` omits it.
    fn container_field(
        &mut self,
        container: &'a Value,
        key: &str,
        value: &'a Value,
        owner: &str,
    ) -> Option<Value> {
        let at = member(owner, key);
        match (key, value) {
            (key, _) if !owner.is_empty() && DIRECTIVES.contains(&key) => None,
            ("locale" | "time_zone" | "let" | "define", _) if owner.is_empty() => None,
            ("variables", _) if !self.follows_uses => None,
            ("elements", Value::Array(elements)) => {
                let container = self.library.owner(container, "type");
                Some(self.elements(container, elements, &at).into())
            }
            ("transitions" | "groups", Value::Array(items)) => {
                let role = match key {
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
                    let written = this
                        .library
                        .owner(template, "word")
                        .get("word")
                        .unwrap_or(template);
                    let is_emptied =
                        written.is_string() && written != word && (word.is_null() || word == "");
                    (!is_emptied).then_some(one)
                });
                Some(words.into())
            }
            ("counter", Value::Object(_)) if !self.is_hosted => {
                let mut counter = self.fill(value, Place::Other, &at)?;
                if literals::counter_values(value).all(|one| self.is_given(one))
                    && let Some(decimals) = literals::written_decimals(&counter)
                    && self
                        .budget
                        .spend(object_bytes(2 * counter.as_object().map_or(0, Map::len)))
                {
                    counter["decimals"] = decimals.into();
                }
                Some(counter)
            }
            _ => self.fill(value, Place::Other.child(key), &at),
        }
    }

    /// Whether a field is a literal, a variable or a list's field, and no result of an expression.
    fn is_given(&self, field: &Value) -> bool {
        field
            .as_str()
            .and_then(sole_placeholder)
            .is_none_or(|name| {
                let is_field = name.contains('.') && name.split('.').all(is_name);
                is_field || self.named_value(name).is_some()
            })
    }

    /// A list of elements. The scene after a dropped one starts where that would have.
    fn elements(&mut self, container: &Value, templates: &'a [Value], path: &str) -> Vec<Value> {
        let mut list = Vec::new();
        let mut last_kept: Option<&Value> = None;
        let mut vacant = None;
        let library = self.library;
        let masks = self.mask_ids(templates);
        for (index, template) in templates.iter().enumerate() {
            if self.must_stop() {
                break;
            }
            let start = list.len();
            self.repeated(template, &item(path, index), &mut list);
            if list.len() > start + 1 && piles::pile_up(container, &list[start..]) {
                let id = prefixed_id(template, self.id_prefix());
                let pile = (item(path, index), id.as_deref().into());
                // An outer repeat finds it in each of its copies.
                if !self.links.piles.contains(&pile) {
                    self.links.piles.push(pile);
                }
            }
            let dropped_time = self.dropped_time.take();
            let is_mask =
                || prefixed_id(template, self.id_prefix()).is_some_and(|id| masks.has(&id));
            if !self.is_scene(template) || is_mask() {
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
            if !last_kept.is_some_and(|kept| are_alternatives(library, kept, template)) {
                vacant = dropped_time.or(vacant);
            }
        }
        masks.disable_unused(&mut list, &mut self.budget);
        list
    }

    fn is_scene(&self, element: &Value) -> bool {
        self.library.owner(element, "type")["type"] == "scene"
    }

    /// The IDs that any layer of the elements of a list names as its mask.
    fn mask_ids(&self, templates: &'a [Value]) -> MaskIds<'a> {
        let mut ids = BTreeSet::new();
        for template in templates {
            for (depth, layer) in self.library.chain(template).enumerate() {
                for mask in self
                    .library
                    .alternatives(layer, "mask")
                    .filter_map(Value::as_str)
                {
                    // A definition's mask is none of its own elements, so it keeps its ID.
                    let resolved = self
                        .namespace
                        .as_ref()
                        .filter(|_| depth == 0)
                        .and_then(|names| names.resolve(mask));
                    ids.insert(resolved.map_or(Cow::Borrowed(mask), Cow::Owned));
                }
            }
        }
        MaskIds(ids)
    }

    /// The IDs of an element and of those in it.
    fn ids(&self, element: &'a Value) -> Vec<Cow<'a, str>> {
        let mut ids = Vec::new();
        self.library.ids(element, self.id_prefix(), &mut ids);
        ids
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
        let level = self.level() + 1;
        let time = RepeatedTime {
            element: path.to_owned(),
            path: member(path, "time"),
            first_path: None,
            level,
            varies: false,
        };
        let outer_time = std::mem::replace(&mut self.repeated_time, time);
        let mut inner_ids = Vec::new();
        self.library
            .inner_ids(element, self.id_prefix(), &mut inner_ids);
        self.links.enclose(inner_ids, level);
        let is_scene = self.is_scene(element);
        let mut follows = false;
        let kept = self.size.0;
        self.each_copy(element, path, Role::Element, &mut |this, verdict| {
            this.repeated_time.varies = false;
            let start = list.len();
            this.element(element, path, verdict, list);
            let copy = &mut list[start..];
            if is_scene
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
        if self.size.0 == kept {
            self.empty_repeat.get_or_insert_with(|| path.to_owned());
        }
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
                list.append(&mut self.variant_samples);
            }
            Verdict::Dropped(field) => {
                self.dropped += self.library.element_count(element);
                let reason = || format!("of \"{field}\": {:.200}", element[field].to_string());
                self.stubs(element, path, reason, list);
            }
            Verdict::NoItems => {
                let ids = self.ids(element).into_iter().map(Cow::into_owned);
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
        let time = self.dropped_time(element, path);
        let zero = (!self.is_scene(element)).then(|| json!(0));
        let mut shared_reason: Option<Rc<str>> = None;
        for id in self.ids(element) {
            let id = &*id;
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
