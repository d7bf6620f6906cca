//! A version of a project, and the ops that make the next one.

use std::collections::BTreeMap;

use framelane_composition::{Dialect, MAX_DEPTH, Violation, ViolationCode, item, member};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::components::MAX_NESTING;
use super::fields::{Fields, unknown};
use super::links::{self, Links};
use super::masks::{self, MaskIds};
use super::{Template, Values};

/// Ops in one request.
pub const MAX_OPS: usize = 100;
const OPS: [&str; 9] = [
    "set_fields",
    "set_request_fields",
    "add_element",
    "replace_request",
    "trim_element",
    "shift_element",
    "swap_source",
    "remove_element",
    "set_direction",
];

/// A version of a project. Stored as JSON.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Document {
    /// The composition or template, as the client wrote it. It need not be valid.
    pub render_request: Value,
    /// Whether the server's dialect was `hosted` when the project was created.
    pub is_hosted: bool,
    /// Notes on the intended look. They have no effect on renders.
    pub direction: Option<Values>,
}

/// The difference between two versions.
#[derive(Debug)]
pub struct Changes {
    /// Elements that were added, removed or changed.
    pub changed_ids: Vec<String>,
    /// Elements that were added.
    pub added_ids: Vec<String>,
    /// Elements that were removed.
    pub removed_ids: Vec<String>,
    /// Whether any list of transitions differs.
    pub transitions_changed: bool,
}

impl Document {
    /// Its request as a template.
    ///
    /// # Errors
    /// As [`Template::new`].
    pub fn template(&self) -> Result<Template, Vec<Violation>> {
        let dialect = if self.is_hosted {
            Dialect::Hosted
        } else {
            Dialect::Native
        };
        Template::new(self.render_request.clone(), dialect)
    }

    /// Its elements, each scene before those in it.
    pub fn elements(&self) -> Vec<&Value> {
        let mut elements = Vec::new();
        links::walk(&self.render_request, &mut |element| elements.push(element));
        elements.split_off(1)
    }

    /// The document after `ops`, and what they changed.
    ///
    /// # Errors
    /// The violations of the first op that cannot be applied.
    pub fn edited(&self, ops: &[Value]) -> Result<(Self, Changes), Vec<Violation>> {
        let mut next = self.clone();
        for (index, op) in ops.iter().enumerate() {
            let path = item("ops", index);
            let mut fields = Fields::of(op, &path);
            let name: String = fields.required("op");
            if !OPS.contains(&name.as_str()) {
                return Err(vec![unknown(
                    &member(&path, "op"),
                    ViolationCode::Enum,
                    "op",
                    &name,
                    OPS.into_iter(),
                )]);
            }
            next.apply(&name, &mut fields, &path);
            if depth(&next.render_request) > MAX_DEPTH {
                fields.reject(
                    "op",
                    ViolationCode::LimitExceeded,
                    format!("the result is nested more than {MAX_DEPTH} levels deep"),
                );
            }
            fields.finish()?;
        }
        let (before, after) = (self.by_id(), next.by_id());
        let differs = |from: &BTreeMap<&str, Values>,
                       to: &BTreeMap<&str, Values>,
                       or_changed: bool|
         -> Vec<String> {
            let ids = from.iter().filter(|(id, fields)| {
                to.get(*id)
                    .is_none_or(|other| or_changed && other != *fields)
            });
            ids.map(|(id, _)| (*id).to_owned()).collect()
        };
        let removed_ids = differs(&before, &after, false);
        let changes = Changes {
            changed_ids: [differs(&after, &before, true), removed_ids.clone()].concat(),
            added_ids: differs(&after, &before, false),
            removed_ids,
            transitions_changed: self.transitions() != next.transitions(),
        };
        Ok((next, changes))
    }

    /// The fields of each element with an ID, apart from a scene's elements.
    fn by_id(&self) -> BTreeMap<&str, Values> {
        let own = |element: &Value| {
            element
                .as_object()
                .into_iter()
                .flatten()
                .filter(|(name, _)| *name != "elements")
                .map(|(name, value)| (name.clone(), value.clone()))
                .collect()
        };
        self.elements()
            .into_iter()
            .filter_map(|element| Some((element["id"].as_str()?, own(element))))
            .collect()
    }

    fn transitions(&self) -> Vec<&Value> {
        let mut all = Vec::new();
        links::walk(&self.render_request, &mut |container| {
            all.extend(container["transitions"].as_array().into_iter().flatten());
        });
        all
    }

    fn apply(&mut self, name: &str, op: &mut Fields<'_>, path: &str) {
        let request = &mut self.render_request;
        match name {
            "replace_request" => *request = Value::Object(op.required("render_request")),
            "set_request_fields" => set(request, op.required("fields")),
            "set_direction" => {
                let given = ["style", "notes", "accepted_version", "direction"]
                    .into_iter()
                    .filter_map(|name| Some((name.to_owned(), op.raw(name)?.clone())));
                self.direction = Some(given.collect());
            }
            "add_element" => {
                let element = Value::Object(op.required("element"));
                let container = if op.raw("scene_id").is_some() {
                    let scene = find(request, op, path, "scene_id");
                    if scene.as_deref().is_some_and(is_use) {
                        reject_use(name, "scene_id", op);
                    } else if scene
                        .as_ref()
                        .is_some_and(|scene| scene["type"] != "scene" && scene["type"] != "box")
                    {
                        op.reject(
                            "scene_id",
                            ViolationCode::Conflict,
                            "the element is not a scene or a box",
                        );
                    }
                    scene
                } else {
                    Some(request)
                };
                match container.map(|container| &mut container["elements"]) {
                    Some(Value::Array(elements)) => elements.push(element),
                    Some(elements) => *elements = json!([element]),
                    None => {}
                }
            }
            "remove_element" => {
                let Some(element) = find(request, op, path, "id").map(Value::take) else {
                    return;
                };
                let mut removed = Links::default();
                removed
                    .dropped
                    .extend(links::ids(&element).into_iter().map(str::to_owned));
                links::walk_mut(request, &mut |object| {
                    if let Some(Value::Array(elements)) = object.get_mut("elements") {
                        if elements.contains(&Value::Null) {
                            let masks = MaskIds::of(std::slice::from_ref(&element));
                            masks.unused(elements).for_each(masks::disable);
                        }
                        elements.retain(|element| !element.is_null());
                    }
                    removed.relink_lists(object);
                });
            }
            _ => {
                let id = op.raw("id");
                let is_top_level = request["elements"]
                    .as_array()
                    .is_some_and(|list| list.iter().any(|element| element.get("id") == id));
                let definitions = request["define"].clone();
                let mut unknown = json!({});
                let element = find(request, op, path, "id").unwrap_or(&mut unknown);
                edit(name, element, is_top_level, &definitions, op);
            }
        }
    }
}

/// The element whose ID is in the op's `field`.
fn find<'a>(
    request: &'a mut Value,
    op: &mut Fields<'_>,
    path: &str,
    field: &'static str,
) -> Option<&'a mut Value> {
    fn search<'a>(container: &'a mut Value, id: &str) -> Option<&'a mut Value> {
        let elements = container.get_mut("elements")?.as_array_mut()?;
        elements.iter_mut().find_map(|element| {
            if element["id"] == id {
                Some(element)
            } else {
                search(element, id)
            }
        })
    }
    let id: String = op.required(field);
    let ids = links::ids(request);
    match ids.iter().filter(|other| **other == id).count() {
        1 => return search(request, &id),
        0 if op.violations.is_empty() => op.violations.push(unknown(
            &member(path, field),
            ViolationCode::UnknownReference,
            "element",
            &id,
            ids.into_iter(),
        )),
        0 => {}
        _ => op.reject(
            field,
            ViolationCode::DuplicateId,
            format!("several elements have the id {id:?}"),
        ),
    }
    None
}

fn is_use(element: &Value) -> bool {
    !element["use"].is_null()
}

/// Rejects the op `name`, which reads fields that the element may take from its definition.
fn reject_use(name: &str, field: &str, op: &mut Fields<'_>) {
    let message = format!(
        "{name} does not apply to an element with `use`: change its definition, or use set_fields"
    );
    op.reject(field, ViolationCode::Conflict, message);
}

/// Whether a variant of `item` sets or removes `field`.
fn varies(item: &Value, field: &str) -> bool {
    let mut variants = item["variants"].as_array().into_iter().flatten();
    variants.any(|variant| variant.get(field).is_some())
}

/// Whether `item` may take `field` from a variant or a definition.
fn inherits(item: &Value, field: &str, definitions: &Value) -> bool {
    let used = |user: &Value| definitions.get(user["use"].as_str()?);
    // A stored request may have a cycle.
    let mut chain =
        std::iter::successors(used(item), |definition| used(definition)).take(MAX_NESTING);
    varies(item, field)
        || item.get(field).is_none()
            && chain.any(|definition| !definition[field].is_null() || varies(definition, field))
}

/// Applies an op that changes one element.
fn edit(
    name: &str,
    element: &mut Value,
    is_top_level: bool,
    definitions: &Value,
    op: &mut Fields<'_>,
) {
    let reads_fields = name.ends_with("_element");
    if reads_fields && is_use(element) {
        reject_use(name, "id", op);
    }
    let kinds: &[&str] = match name {
        "swap_source" => &["video", "audio", "image", "media"],
        "trim_element" => &["video", "audio", "media"],
        _ => &[],
    };
    if !kinds.is_empty()
        && element["type"]
            .as_str()
            .is_some_and(|kind| !kinds.contains(&kind))
    {
        op.reject(
            "id",
            ViolationCode::Conflict,
            format!("{name} applies to {} elements", kinds.join(", ")),
        );
    }
    let mut fields = Values::new();
    match name {
        "set_fields" => fields = op.required("fields"),
        "swap_source" => {
            _ = fields.insert(
                "source_url".to_owned(),
                op.required::<String>("source_url").into(),
            );
        }
        "trim_element" => {
            for name in ["in_point", "out_point"] {
                fields.extend(
                    op.optional::<f64>(name)
                        .map(|seconds| (name.to_owned(), seconds.into())),
                );
            }
            if fields.is_empty() {
                op.reject(
                    "out_point",
                    ViolationCode::Required,
                    "in_point or out_point is required",
                );
            } else if element["type"] != "media"
                && element["loop"] != true
                && element["hold"] != true
                && element["freeze_at"].is_null()
            {
                // It would override the trim. A `media` element requires it.
                fields.insert("duration".to_owned(), Value::Null);
            }
        }
        _ => {
            let (by, mut time) = (op.required("by"), element["time"].clone());
            if time.is_null() && element["type"] == "scene" {
                op.reject(
                    "id",
                    ViolationCode::Conflict,
                    "the scene follows the previous one: give it a time with set_fields",
                );
            }
            let seconds = if time.is_object() {
                &mut time["offset"]
            } else {
                &mut time
            };
            if seconds.is_null() {
                *seconds = json!(0);
            }
            shift(seconds, by);
            fields.insert("time".to_owned(), time);
        }
    }
    let is_placeholder = |value: &Value| value.as_str().is_some_and(|text| text.contains("{{"));
    if reads_fields
        && let Some(field) = fields.keys().find(|field| {
            is_placeholder(&element[field]) || is_placeholder(&element[field]["offset"])
        })
    {
        op.reject(
            "id",
            ViolationCode::Conflict,
            format!("the element's {field} is a placeholder: change the value, or use set_fields"),
        );
    }
    // These decide whether a trim removes the duration.
    let deciding: &[&str] = match name {
        "trim_element" if !element["duration"].is_null() => &["loop", "hold", "freeze_at"],
        _ => &[],
    };
    let changed = fields.keys().map(String::as_str);
    let mut shared = changed
        .chain(deciding.iter().copied())
        .find(|field| varies(element, field))
        .map(str::to_owned);
    // The motions and word times of a top-level element with a time in seconds are on the output timeline.
    let start = |time: &Value| {
        if time.is_null() {
            Some(0.0)
        } else {
            time.as_f64()
        }
    };
    if is_top_level
        && let Some((from, to)) = start(&element["time"]).zip(fields.get("time").and_then(start))
    {
        let word_times: &[&str] = if element["follow"].is_null() {
            &["start", "end"]
        } else {
            &[]
        };
        for (field, list, names) in [
            ("motion", "/motion", &["time"][..]),
            ("word_animation", "/word_animation/words", word_times),
        ] {
            let mut items = element
                .pointer(list)
                .and_then(Value::as_array)
                .into_iter()
                .flatten();
            let is_inherited =
                |item: &Value| names.iter().any(|name| inherits(item, name, definitions));
            if !names.is_empty() && (varies(element, field) || items.any(is_inherited)) {
                shared.get_or_insert_with(|| field.to_owned());
            }
            for item in element
                .pointer_mut(list)
                .and_then(Value::as_array_mut)
                .into_iter()
                .flatten()
            {
                let times = item
                    .as_object_mut()
                    .into_iter()
                    .flatten()
                    .filter(|(name, _)| names.contains(&name.as_str()));
                times.for_each(|(_, time)| shift(time, to - from));
            }
        }
    }
    if let Some(field) = shared.filter(|_| reads_fields) {
        op.reject(
            "id",
            ViolationCode::Conflict,
            format!("a variant or a definition sets the element's {field}: use set_fields"),
        );
    }
    set(element, fields);
}

fn shift(time: &mut Value, by: f64) {
    if let Some(seconds) = time.as_f64() {
        *time = json!(((seconds + by) * 1e9).round() / 1e9);
    }
}

/// Replaces each field whole. Null removes it.
fn set(object: &mut Value, fields: Values) {
    for (name, value) in fields {
        match object.as_object_mut() {
            Some(object) if value.is_null() => _ = object.shift_remove(&name),
            Some(object) => _ = object.insert(name, value),
            None => {}
        }
    }
}

fn depth(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(depth).max().unwrap_or(0),
        Value::Object(fields) => 1 + fields.values().map(depth).max().unwrap_or(0),
        _ => 0,
    }
}
