//! References by ID in a composition's JSON, after elements were copied or dropped.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use framelane_composition::aim::AimedField;
use framelane_composition::{Warning, WarningCode, clip_id_fields, item, member};
use serde_json::{Map, Value, json};

use super::budget::{Budget, ENTRY_BYTES, object_bytes};
use super::origins::{Origin, Origins};
use super::scope::MAX_REPEAT_LEVELS;
use crate::fields::MAX_QUOTED;
use crate::tables::mapping::UnfilledFields;

/// Keys that mark objects during expansion: the template's path with the copy and the length of the ID as written,
/// and a dropped element's stand-in.
pub(super) const ORIGIN: &str = "\0origin";
pub(super) const STUB: &str = "\0stub";
/// The fields of a relative time that need its clip to play.
const PLAYED: [&str; 2] = ["phrase", "source_time"];
/// A duration cannot be zero, so references to a stub's end are redirected to its start.
pub(super) const STUB_SECONDS: f64 = 1.0;

/// Validation rejects more, so copying can stop there.
const MAX_GROUPS: usize = 200;

/// Calls `visit` on a composition or element, and on all elements in it.
pub(super) fn walk<'a>(container: &'a Value, visit: &mut impl FnMut(&'a Value)) {
    visit(container);
    for element in container["elements"].as_array().into_iter().flatten() {
        walk(element, visit);
    }
}

pub(super) fn walk_mut(container: &mut Value, visit: &mut impl FnMut(&mut Map<String, Value>)) {
    if let Value::Object(object) = container {
        visit(object);
        for element in object
            .get_mut("elements")
            .and_then(Value::as_array_mut)
            .into_iter()
            .flatten()
        {
            walk_mut(element, visit);
        }
    }
}

pub(super) fn ids(container: &Value) -> Vec<&str> {
    let mut ids = Vec::new();
    walk(container, &mut |element| {
        ids.extend(element["id"].as_str().filter(|id| !id.is_empty()));
    });
    ids
}

/// The ID of a copy. `format!` would double its capacity.
fn numbered(id: &str, number: usize) -> String {
    [id, ".", &number.to_string()].concat()
}

/// The ID of an element in a copy: as it is written, and then a number for each repeat that has ended.
#[derive(Clone, Copy)]
struct NumberedId<'a> {
    whole: &'a str,
    written: &'a str,
    is_stub: bool,
}

impl<'a> NumberedId<'a> {
    fn of(element: &'a Value) -> Option<Self> {
        let whole = element["id"].as_str().filter(|id| !id.is_empty())?;
        let length = usize::try_from(element[ORIGIN][2].as_u64()?).ok()?;
        Some(Self {
            whole,
            written: whole.get(..length)?,
            is_stub: element[STUB] == true,
        })
    }

    fn all(copy: &'a [Value]) -> Vec<Self> {
        let mut ids = Vec::new();
        for element in copy {
            walk(element, &mut |element| ids.extend(Self::of(element)));
        }
        ids
    }

    /// The names that stand for it among other copies: `cell` and `cell.2` for `cell.2.1`.
    fn prefixes(self) -> impl Iterator<Item = &'a str> {
        let start = self.written.len();
        let dots = self.whole[start..].match_indices('.');
        dots.map(move |(offset, _)| &self.whole[..start + offset])
    }

    /// Outermost first.
    fn numbers(self) -> impl Iterator<Item = usize> {
        let numbers = self.whole[self.written.len()..].split('.');
        numbers.filter_map(|number| number.parse().ok())
    }
}

#[derive(Debug, Default)]
pub(super) struct Links {
    /// The IDs of each repeated element's copies.
    copies: BTreeMap<String, Vec<String>>,
    /// The number of repeated scenes around an element, by its ID in the template.
    enclosing_repeats: BTreeMap<String, usize>,
    /// For an element or group inside a repeated scene: the number of that scene's copies.
    scene_copies: BTreeMap<String, usize>,
    pub(super) dropped: BTreeSet<String>,
    /// The elements of repeats over empty lists.
    pub(super) emptied: BTreeSet<String>,
    /// Dropped elements whose start is referred to.
    anchors: BTreeSet<String>,
    /// Why elements were dropped, by their ID in the template.
    pub(super) reasons: BTreeMap<String, Rc<str>>,
    /// The path and ID of each repeated element whose copies have one time and position.
    pub(super) piles: Vec<(String, Value)>,
    notes: Notes,
    /// What the expansion has left, while references are resolved.
    budget: Budget,
}

/// What linking has found, by the template's paths.
#[derive(Debug, Default)]
pub(super) struct Notes {
    pub(super) warnings: Vec<Warning>,
    /// The message for a violation of a field that refers to a dropped element.
    pub(super) causes: BTreeMap<String, String>,
    pub(super) unfilled: UnfilledFields,
}

impl Links {
    /// Notes that the elements with these IDs are inside a repeat at this level.
    pub(super) fn enclose(&mut self, ids: Vec<Cow<'_, str>>, level: usize) {
        for id in ids {
            let known = self.enclosing_repeats.entry(id.into_owned()).or_default();
            *known = level.max(*known);
        }
    }

    /// Inserts `.number` into the IDs in one copy and its references to them, before the numbers of inner repeats.
    pub(super) fn number(&self, copy: &mut [Value], number: usize, budget: &mut Budget) {
        let mut copies = BTreeMap::new();
        let suffix = format!(".{number}");
        for id in NumberedId::all(copy) {
            let renamed =
                |name: &str| vec![[id.written, &suffix, &name[id.written.len()..]].concat()];
            copies.insert(id.whole.to_owned(), renamed(id.whole));
            for prefix in id.prefixes() {
                if !copies.contains_key(prefix) && budget.spend(ENTRY_BYTES + 2 * prefix.len()) {
                    copies.insert(prefix.to_owned(), renamed(prefix));
                }
            }
            // As in `finish`, the stub of an empty repeat stands for its first copy.
            if id.is_stub && self.emptied.contains(id.written) {
                let first = copies.entry(numbered(id.whole, 1));
                first.or_insert_with(|| renamed(id.whole));
            }
        }
        let mut inner = Self {
            copies,
            budget: *budget,
            ..Self::default()
        };
        for element in copy {
            walk_mut(element, &mut |object| {
                inner.point(object.get_mut("id"), false);
                inner.relink(object);
            });
        }
        *budget = inner.budget;
    }

    /// Records the final IDs in a copy of an outermost repeat, for the references that name several copies.
    pub(super) fn register(&mut self, copy: &[Value], budget: &mut Budget) {
        let ids = NumberedId::all(copy);
        // Alternatives share an ID, and only one of them may be repeated.
        let mut seen: BTreeSet<&str> = ids.iter().flat_map(|id| id.prefixes().skip(1)).collect();
        for id in ids.into_iter().filter(|id| seen.insert(id.whole)) {
            let scenes = self.enclosing_repeats.get(id.written).copied().unwrap_or(0);
            for (level, (prefix, number)) in id.prefixes().zip(id.numbers()).enumerate() {
                if level > 0 && !budget.spend(3 * (ENTRY_BYTES + id.whole.len())) {
                    return;
                }
                let copies = self.copies.entry(prefix.to_owned()).or_default();
                copies.push(id.whole.to_owned());
                if level < scenes {
                    let count = self.scene_copies.entry(prefix.to_owned()).or_default();
                    *count = number.max(*count);
                }
            }
        }
    }

    /// Resolves the remaining references, and removes the marks and the stubs that nothing refers to. `None`: the
    /// `budget` is exhausted.
    pub(super) fn finish(
        mut self,
        composition: &mut Value,
        budget: Budget,
        origins: &mut Origins,
    ) -> Option<Notes> {
        if budget.is_exhausted() {
            return None;
        }
        self.budget = budget;
        for (path, id) in &self.piles {
            let mut groups = composition["groups"].as_array().into_iter().flatten();
            if !groups.any(|group| {
                group["layout"].is_object()
                    && group["member_ids"]
                        .as_array()
                        .is_some_and(|ids| ids.contains(id))
            }) {
                let message = "the copies have the same time and position; put the element in a box, repeat a scene around it, or \
                               take time or a position from the item or loop.index";
                self.notes.warnings.push(Warning::of(
                    member(path, "repeat"),
                    WarningCode::CopiesOverlap,
                    message,
                ));
            }
        }
        if let Some(Value::Array(groups)) = composition.get_mut("groups") {
            self.repeat_groups(groups)?;
        }
        let mut live = BTreeSet::new();
        walk(composition, &mut |element| {
            let set = if element[STUB] == true {
                &mut self.dropped
            } else {
                &mut live
            };
            set.extend(element["id"].as_str().map(str::to_owned));
        });
        // `if` and `unless` can choose between two elements with one ID.
        self.dropped
            .retain(|id| !live.contains(id) && !self.copies.contains_key(id));
        // Without items, another repeat's `"say.{{ loop.index }}"` still gives its stub a start.
        for id in &self.emptied {
            let first = format!("{id}.1");
            if self.dropped.contains(id) && !live.contains(&first) && !self.dropped.contains(&first)
            {
                self.copies.entry(first).or_insert_with(|| vec![id.clone()]);
            }
        }
        walk_mut(composition, &mut |object| self.relink(object));
        self.unmark(composition, "", origins);
        (!self.budget.is_exhausted()).then_some(self.notes)
    }

    /// Copies each group whose members are in a repeated scene: a group cannot span scenes. `None`: the budget is exhausted.
    fn repeat_groups(&mut self, groups: &mut Vec<Value>) -> Option<()> {
        loop {
            let count_of = |group: &Value| {
                let members = group["member_ids"].as_array()?.iter();
                members
                    .map(|id| self.scene_copies.get(id.as_str()?).copied())
                    .min()?
            };
            let mut counts = groups
                .iter()
                .enumerate()
                .filter_map(|(index, group)| Some((index, count_of(group)?)));
            let Some((index, count)) = counts.next().filter(|_| groups.len() <= MAX_GROUPS) else {
                return Some(());
            };
            let group = groups[index].take();
            let copy = |number| {
                let mut copy = self.budget.copy(&group)?;
                for (name, value) in copy.as_object_mut().into_iter().flatten() {
                    let ids = match (name.as_str(), value) {
                        ("id", id) => std::slice::from_mut(id),
                        ("member_ids", Value::Array(ids)) => ids,
                        _ => continue,
                    };
                    for id in ids.iter_mut().filter(|id| id.is_string()) {
                        *id = numbered(id.as_str().unwrap_or_default(), number).into();
                    }
                }
                Some(copy)
            };
            let copies: Option<Vec<_>> = (1..=count.min(MAX_GROUPS + 1)).map(copy).collect();
            groups.splice(index..=index, copies?);
            if let Some(id) = group["id"].as_str() {
                if !self.budget.spend((count + 2) * (ENTRY_BYTES + id.len())) {
                    return None;
                }
                self.scene_copies.insert(id.to_owned(), count);
                self.copies.insert(
                    id.to_owned(),
                    (1..=count).map(|number| numbered(id, number)).collect(),
                );
            }
        }
    }

    fn unmark(&mut self, container: &mut Value, path: &str, origins: &mut Origins) {
        for name in ["elements", "transitions", "groups"] {
            let Some(Value::Array(list)) = container.get_mut(name) else {
                continue;
            };
            list.retain(|one| {
                one[STUB] != true || one["id"].as_str().is_some_and(|id| self.anchors.remove(id))
            });
            for (index, one) in list.iter_mut().enumerate() {
                let path = item(&member(path, name), index);
                self.unmark(one, &path, origins);
                if let Value::Object(object) = one {
                    object.shift_remove(STUB);
                    let tag = object.shift_remove(ORIGIN).unwrap_or_default();
                    if let Some(written) = tag[0].as_str() {
                        let origin = Origin {
                            path: written.to_owned(),
                            copy: tag[1].as_u64().and_then(|id| id.try_into().ok()),
                        };
                        origins.tagged.insert(path, origin);
                    }
                }
            }
        }
    }

    /// Points a reference at the first or last copy. Returns the ID if that element was dropped.
    fn point(&self, reference: Option<&mut Value>, is_last: bool) -> Option<String> {
        let Value::String(id) = reference? else {
            return None;
        };
        if let Some(copies) = self.copies.get(id) {
            let mut live = copies.iter().filter(|copy| !self.dropped.contains(*copy));
            let copy = if is_last {
                live.next_back().or(copies.last())
            } else {
                live.next().or(copies.first())
            };
            id.clone_from(copy?);
        }
        self.dropped.get(id).cloned()
    }

    /// Records why the `field` of the element at `path` is invalid: it needs the dropped element `id`.
    fn explain(&mut self, path: &str, field: &str, id: &str) {
        let prefixes = std::iter::successors(Some(id), |id| Some(id.rsplit_once('.')?.0));
        let mut originals = prefixes.take(MAX_REPEAT_LEVELS + 1);
        if let Some(reason) = originals.find_map(|id| self.reasons.get(id)) {
            let id = format!("{id:.MAX_QUOTED$}");
            let message =
                format!("refers to {id:?}, but {reason}; give this element the same condition");
            self.notes.causes.insert(member(path, field), message);
        }
    }

    /// Warns if a clip reference from outside a repeat reaches only the first of several copies.
    fn check_copies(&mut self, path: &str, field: &str, id: Option<&Value>) {
        let copies = id
            .and_then(|id| self.copies.get(id.as_str()?))
            .into_iter()
            .flatten();
        if copies
            .filter(|copy| !self.dropped.contains(*copy))
            .nth(1)
            .is_some()
        {
            let message = format!(
                "{field} names a repeated element, and follows only its first copy; put both into one repeated scene"
            );
            self.notes.warnings.push(Warning::of(
                member(path, field),
                WarningCode::FirstCopyOnly,
                message,
            ));
            self.notes.warnings.dedup();
        }
    }

    fn relink(&mut self, object: &mut Map<String, Value>) {
        let path = object
            .get(ORIGIN)
            .and_then(|origin| origin[0].as_str())
            .unwrap_or_default()
            .to_owned();
        if let Some(Value::Object(time)) = object.get_mut("time") {
            if let Some(id) = self.point(time.get_mut("after"), true)
                && !time.contains_key("with")
            {
                time.shift_remove("after");
                time.insert("with".to_owned(), id.into());
            }
            if let Some(id) = self.point(time.get_mut("with"), false) {
                for field in PLAYED.into_iter().filter(|field| time.contains_key(*field)) {
                    self.explain(&member(&path, "time"), field, &id);
                }
                self.anchors.insert(id);
            }
        }
        if let Some(duration) = object.get_mut("duration") {
            let offset = duration["offset"].as_f64().unwrap_or(0.0);
            if let Some(id) = self.point(duration.get_mut("until"), true) {
                for field in PLAYED
                    .into_iter()
                    .filter(|field| !duration[field].is_null())
                {
                    self.explain(&member(&path, "duration"), field, &id);
                }
                // A new field can double the object's capacity.
                let fields = duration.as_object().map_or(0, Map::len);
                if self.budget.spend(object_bytes(2 * fields)) {
                    duration["offset"] = json!(offset - STUB_SECONDS);
                }
                self.anchors.insert(id);
            } else if let Some(id) = self.point(duration.get_mut("of"), false) {
                self.explain(&path, "duration", &id);
                *duration = json!(offset);
            }
        }
        for field in clip_id_fields() {
            // An output has one format, so the first copy is all that can be meant.
            if field != "format_source" {
                self.check_copies(&path, field, object.get(field));
            }
            if let Some(id) = self.point(object.get_mut(field), false) {
                self.explain(&path, field, &id);
            }
        }
        for (name, value) in object.iter_mut() {
            if let Value::Object(inner) = value {
                self.relink_targets(&path, name, inner);
            }
        }
        self.relink_lists(object);
    }

    /// Updates the points on other elements in `value`, which is the field `name` of the element at `path`.
    fn relink_targets(&mut self, path: &str, name: &str, value: &mut Map<String, Value>) {
        let aimed = AimedField::ALL.map(AimedField::name);
        if aimed.contains(&name) {
            self.relink_target(&member(path, name), value.get_mut("of"));
        } else if name == "keyframes" {
            for field in aimed {
                let track = value.get_mut(field).and_then(Value::as_array_mut);
                for (index, key) in track.into_iter().flatten().enumerate() {
                    let path = format!("{}.{field}[{index}].value", member(path, name));
                    self.relink_target(&path, key.pointer_mut("/value/of"));
                }
            }
        }
    }

    fn relink_target(&mut self, path: &str, id: Option<&mut Value>) {
        self.check_copies(path, "of", id.as_deref());
        if let Some(id) = self.point(id, false) {
            self.explain(path, "of", &id);
        }
    }

    /// Updates transitions, groups and `duck`, and removes those that have lost their elements.
    pub(super) fn relink_lists(&mut self, object: &mut Map<String, Value>) {
        if let Some(Value::Array(transitions)) = object.get_mut("transitions") {
            transitions.retain_mut(|transition| {
                let from = self.point(transition.get_mut("from_id"), true);
                from.or(self.point(transition.get_mut("to_id"), false))
                    .is_none()
            });
        }
        if object
            .get_mut("duck")
            .is_some_and(|duck| !self.members(duck.get_mut("under")))
        {
            object.shift_remove("duck");
        }
        // An empty group leaves the group that it is in.
        while let Some(Value::Array(groups)) = object.get_mut("groups")
            && let Some(index) = groups
                .iter_mut()
                .position(|group| !self.members(group.get_mut("member_ids")))
        {
            self.dropped
                .extend(groups.remove(index)["id"].as_str().map(str::to_owned));
        }
    }

    /// Replaces each ID of a list by those of its copies. Returns whether the list is still needed.
    fn members(&mut self, list: Option<&mut Value>) -> bool {
        let Some(list) = list
            .and_then(Value::as_array_mut)
            .filter(|list| !list.is_empty())
        else {
            return true;
        };
        let copies_of = |id: &Value| {
            let copies = self.copies.get(id.as_str()?)?;
            Some(copies.iter().filter(|copy| !self.dropped.contains(*copy)))
        };
        if list.iter().any(|id| copies_of(id).is_some()) {
            let mut count = list.iter().filter(|id| copies_of(id).is_none()).count();
            self.budget.spend(count * size_of::<Value>());
            for copy in list.iter().filter_map(copies_of).flatten() {
                count += 1;
                if !self.budget.spend(size_of::<Value>() + copy.len()) {
                    break;
                }
            }
            if self.budget.is_exhausted() {
                return true;
            }
            for id in std::mem::replace(list, Vec::with_capacity(count)) {
                match copies_of(&id) {
                    Some(copies) => list.extend(copies.map(|copy| json!(copy))),
                    None => list.push(id),
                }
            }
        }
        list.retain(|id| id.as_str().is_none_or(|id| !self.dropped.contains(id)));
        !list.is_empty()
    }
}
