//! The definitions of `define`, and what a template's items are once their uses are written out. Nothing here depends on values.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{MAX_DEPTH, Violation, ViolationCode, item, member};
use serde_json::{Map, Value};

use super::MAX_VIOLATIONS;
use super::fields::{unknown, violation, wrong_type};
use super::links;
use super::variables::{Kind, Variables, is_word_character};

/// Uses within uses.
pub(super) const MAX_NESTING: usize = 8;
/// The JSON that all uses add to a template.
const MAX_ADDED_BYTES: usize = 2 << 20;
const MAX_NAME_BYTES: usize = 64;
/// A use decides these for its definition.
const NOT_IN_DEFINITIONS: [&str; 4] = ["repeat", "if", "unless", "id"];
/// The structure of a template does not depend on its variants.
const NOT_IN_VARIANTS: [&str; 8] = [
    "type", "id", "elements", "use", "values", "variants", "repeat", "let",
];

/// A definition of `define`.
#[derive(Debug)]
pub(super) struct Component {
    /// Such as `define.card`.
    pub(super) path: String,
    pub(super) parameters: Variables,
    /// The IDs that are written in it.
    pub(super) ids: BTreeSet<String>,
    extent: Extent,
}

/// The size of JSON whose uses are written out.
#[derive(Debug, Clone, Copy, Default)]
struct Extent {
    bytes: usize,
    /// The part of `bytes` that comes from definitions.
    added_bytes: usize,
    /// Levels of arrays and objects.
    depth: usize,
    /// Levels of uses.
    nesting: usize,
}

impl Extent {
    fn include(&mut self, part: Self) {
        self.bytes = self.bytes.saturating_add(part.bytes);
        self.added_bytes = self.added_bytes.saturating_add(part.added_bytes);
        self.depth = self.depth.max(part.depth);
        self.nesting = self.nesting.max(part.nesting);
    }
}

/// A template's definitions, by name.
#[derive(Debug, Default)]
pub(super) struct Components {
    by_name: BTreeMap<String, Component>,
    /// Whether any item has `use`, `values` or `variants`.
    has_layers: bool,
    /// Whether any string or key of a condition may read `canvas`.
    pub(super) may_read_canvas: bool,
}

impl Components {
    /// These definitions with the `template` that they were read from.
    pub(super) fn with<'a>(&'a self, template: &'a Value) -> Library<'a> {
        Library {
            components: self,
            define: &template["define"],
        }
    }

    /// Checks the definitions, uses and variants of `template`, and their limits.
    pub(super) fn read(template: &Value, errors: &mut Vec<Violation>) -> Self {
        let none = Map::new();
        let define = match &template["define"] {
            Value::Object(define) => define,
            Value::Null => &none,
            other => {
                errors.push(wrong_type("define", "an object", other));
                &none
            }
        };
        let mut reader = Reader {
            define,
            components: Self::default(),
            open: Vec::new(),
            errors,
        };
        for name in define.keys() {
            reader.definition(name);
        }
        let mut extent = Extent::default();
        for (key, value) in template.as_object().into_iter().flatten() {
            if key != "define" {
                extent.include(reader.field(key, value, ""));
            }
        }
        let message = if extent.added_bytes > MAX_ADDED_BYTES {
            let limit = MAX_ADDED_BYTES >> 20;
            format!(
                "written out, the uses exceed the limit of {limit} MiB; repeat a use instead of listing it"
            )
        } else if extent.depth >= MAX_DEPTH && extent.nesting > 0 {
            format!("written out, the uses exceed the limit of {MAX_DEPTH} levels of JSON")
        } else {
            return reader.components;
        };
        reader.reject("define", ViolationCode::LimitExceeded, message);
        reader.components
    }
}

struct Reader<'a> {
    define: &'a Map<String, Value>,
    components: Components,
    /// The definitions that are being read, each of which uses the next.
    open: Vec<&'a str>,
    errors: &'a mut Vec<Violation>,
}

impl Reader<'_> {
    fn report(&mut self, error: Violation) {
        if self.errors.len() < MAX_VIOLATIONS {
            self.errors.push(error);
        }
    }

    fn reject(&mut self, path: &str, code: ViolationCode, message: impl Into<String>) {
        self.report(violation(path, code, message));
    }

    fn reject_fields(&mut self, object: &Value, path: &str, fields: &[&str], message: &str) {
        for field in fields.iter().filter(|field| object.get(field).is_some()) {
            let message = format!("{message} {field}");
            let code = ViolationCode::UnsupportedCombination;
            self.reject(&member(path, field), code, message);
        }
    }

    /// Reads a definition once. `None`: there is none of that name.
    fn definition(&mut self, name: &str) -> Option<Extent> {
        if let Some(known) = self.components.by_name.get(name) {
            return Some(known.extent);
        }
        let (name, written) = self.define.get_key_value(name)?;
        let path = member("define", name);
        let is_name_character = |c: char| is_word_character(c) || c == '_' || c == '-';
        if !(1..=MAX_NAME_BYTES).contains(&name.len()) || !name.chars().all(is_name_character) {
            let message = format!(
                "a definition's name has up to {MAX_NAME_BYTES} letters, digits, hyphens and underscores"
            );
            self.reject(&path, ViolationCode::Range, message);
        }
        if !written.is_object() {
            self.report(wrong_type(&path, "an object", written));
        }
        self.reject_fields(written, &path, &NOT_IN_DEFINITIONS, "only a use can have");
        let parameters = self.parameters(&written["variables"], &member(&path, "variables"));
        self.open.push(name);
        let extent = self.item(written, &path);
        self.open.pop();
        let component = Component {
            path,
            parameters,
            ids: links::ids(written).into_iter().map(str::to_owned).collect(),
            extent,
        };
        self.components.by_name.insert(name.clone(), component);
        Some(extent)
    }

    fn parameters(&mut self, declared: &Value, path: &str) -> Variables {
        if declared.is_null() || self.errors.len() >= MAX_VIOLATIONS {
            return Variables::default();
        }
        let parameters = Variables::read(declared, path, 0, self.errors);
        for parameter in parameters.0.iter() {
            let path = member(path, &parameter.name);
            if matches!(parameter.kind, Kind::List(_)) {
                let message =
                    "a parameter cannot be a list; repeat the use, or read a list of the template";
                self.reject(&path, ViolationCode::UnsupportedCombination, message);
            }
            let default = declared[&parameter.name]["default"].as_str();
            if default.is_some_and(|default| default.contains("{{")) {
                let message = "a default cannot have placeholders; make it null, and write {{ parameter or fallback }}";
                let path = member(&path, "default");
                self.reject(&path, ViolationCode::UnsupportedCombination, message);
            }
        }
        parameters
    }

    /// The field `key` of the object at `path`.
    fn field(&mut self, key: &str, value: &Value, path: &str) -> Extent {
        self.components.may_read_canvas |= key.starts_with("canvas");
        let mut extent = Extent {
            bytes: 2 + key.len(),
            ..Extent::default()
        };
        match value {
            Value::String(text) => {
                self.components.may_read_canvas |= text.contains("canvas");
                extent.bytes += text.len();
            }
            Value::Array(items) => {
                let path = child_path(path, key);
                for (index, one) in items.iter().enumerate() {
                    extent.include(match one {
                        Value::Object(_) if key != "groups" => self.item(one, &item(&path, index)),
                        Value::Object(_) | Value::Array(_) => {
                            self.field("", one, &item(&path, index))
                        }
                        _ => self.field("", one, &path),
                    });
                }
                extent.depth += 1;
            }
            Value::Object(fields) => extent.include(self.object(fields, &child_path(path, key))),
            _ => {}
        }
        extent
    }

    fn object(&mut self, fields: &Map<String, Value>, path: &str) -> Extent {
        let mut extent = Extent::default();
        for (key, value) in fields {
            extent.include(self.field(key, value, path));
        }
        extent.bytes = extent.bytes.saturating_add(2);
        extent.depth += 1;
        extent
    }

    /// An array item or a definition.
    fn item(&mut self, written: &Value, path: &str) -> Extent {
        let Value::Object(fields) = written else {
            return Extent::default();
        };
        let mut extent = self.object(fields, path);
        self.components.has_layers |= LAYER_FIELDS.iter().any(|key| fields.contains_key(*key));
        self.variants(&written["variants"], path);
        match (&written["use"], &written["values"]) {
            (Value::Null, Value::Null) => {}
            (Value::Null, _) => {
                let message = "values needs use, which names the definition that gets them";
                self.reject(&member(path, "values"), ViolationCode::Required, message);
            }
            (name, Value::Null | Value::Object(_)) => {
                extent.include(self.used(name, &member(path, "use")).unwrap_or_default());
            }
            (_, values) => self.report(wrong_type(&member(path, "values"), "an object", values)),
        }
        extent
    }

    /// What the `use` at `path` adds. `None`: it has a violation.
    fn used(&mut self, name: &Value, path: &str) -> Option<Extent> {
        let Value::String(name) = name else {
            self.report(wrong_type(path, "the name of a definition", name));
            return None;
        };
        if let Some(start) = self.open.iter().position(|open| open == name) {
            let cycle = self.open[start..].join(" → ");
            let message = format!("the definitions form a cycle: {cycle} → {name}");
            self.reject(path, ViolationCode::UnsupportedCombination, message);
            return None;
        }
        if !self.define.contains_key(name) {
            // A suggestion compares it with every name.
            if self.errors.len() < MAX_VIOLATIONS {
                let names = self.define.keys().map(String::as_str);
                let code = ViolationCode::UnknownReference;
                self.report(unknown(path, code, "definition", name, names));
            }
            return None;
        }
        let has_room = self.open.len() < MAX_NESTING;
        let used = has_room.then(|| self.definition(name)).flatten();
        let Some(used) = used.filter(|used| used.nesting < MAX_NESTING) else {
            let message = format!("uses exceed the limit of {MAX_NESTING} levels");
            self.reject(path, ViolationCode::LimitExceeded, message);
            return None;
        };
        Some(Extent {
            added_bytes: used.bytes,
            nesting: used.nesting + 1,
            ..used
        })
    }

    fn variants(&mut self, variants: &Value, owner: &str) {
        if variants.is_null() {
            return;
        }
        let path = member(owner, "variants");
        let Value::Array(variants) = variants else {
            return self.report(wrong_type(&path, "an array", variants));
        };
        for (index, variant) in variants.iter().enumerate() {
            let path = item(&path, index);
            if !variant.is_object() {
                self.report(wrong_type(&path, "an object", variant));
            } else if variant["if"].is_null() && variant["unless"].is_null() {
                let message = "a variant needs if or unless";
                self.reject(&member(&path, "if"), ViolationCode::Required, message);
            }
            self.reject_fields(variant, &path, &NOT_IN_VARIANTS, "a variant cannot set");
        }
    }
}

/// The path of a field, or `path` itself for an item, which has no key.
fn child_path(path: &str, key: &str) -> String {
    if key.is_empty() {
        path.to_owned()
    } else {
        member(path, key)
    }
}

/// The fields that give an item more than one layer.
pub(super) const LAYER_FIELDS: [&str; 3] = ["use", "values", "variants"];

/// The checked definitions of a template, with their JSON.
#[derive(Clone, Copy)]
pub(super) struct Library<'a> {
    pub(super) components: &'a Components,
    /// The template's `define`.
    define: &'a Value,
}

impl<'a> Library<'a> {
    /// Whether an item has `use` or `variants`, even as null.
    pub(super) fn is_layered(self, item: &Value) -> bool {
        self.components.has_layers && LAYER_FIELDS.iter().any(|key| item.get(key).is_some())
    }

    /// The definition that an item uses, with its JSON.
    pub(super) fn used(self, item: &Value) -> Option<(&'a Component, &'a Value)> {
        self.components.has_layers.then_some(())?;
        self.get(item["use"].as_str()?)
    }

    fn get(self, name: &str) -> Option<(&'a Component, &'a Value)> {
        Some((self.components.by_name.get(name)?, &self.define[name]))
    }

    pub(super) fn all(self) -> impl Iterator<Item = (&'a Component, &'a Value)> {
        let names = self.components.by_name.keys();
        names.filter_map(move |name| self.get(name))
    }

    /// An item, and then the definitions that it takes fields from.
    pub(super) fn chain<'t>(self, item: &'t Value) -> impl Iterator<Item = &'t Value>
    where
        'a: 't,
    {
        std::iter::successors(Some(item), move |item| Some(self.used(item)?.1))
    }

    /// The object that gives an item its field `key`, apart from variants. Without one, the item.
    pub(super) fn owner<'t>(self, item: &'t Value, key: &str) -> &'t Value
    where
        'a: 't,
    {
        if !self.components.has_layers {
            return item;
        }
        let owner = self.chain(item).find(|layer| layer.get(key).is_some());
        owner.unwrap_or(item)
    }

    /// Every value that the field `key` of `item` itself or of its variants has.
    pub(super) fn alternatives<'t>(
        self,
        item: &'t Value,
        key: &str,
    ) -> impl Iterator<Item = &'t Value> {
        let variants = self
            .components
            .has_layers
            .then(|| item["variants"].as_array());
        let layers = std::iter::once(item).chain(variants.flatten().into_iter().flatten());
        layers.filter_map(move |layer| layer.get(key))
    }

    /// An element and those in it.
    pub(super) fn element_count(self, element: &Value) -> usize {
        let children = self.owner(element, "elements")["elements"].as_array();
        let children = children.into_iter().flatten();
        1 + children
            .map(|child| self.element_count(child))
            .sum::<usize>()
    }

    /// About the length of the JSON of `value`, with its uses written out.
    pub(super) fn json_bytes(self, value: &Value) -> usize {
        2 + match value {
            Value::String(text) => text.len(),
            Value::Array(items) => items.iter().map(|item| self.json_bytes(item)).sum(),
            Value::Object(fields) => {
                let own = fields
                    .iter()
                    .map(|(key, value)| key.len() + self.json_bytes(value));
                own.sum::<usize>() + self.used(value).map_or(0, |(used, _)| used.extent.bytes)
            }
            _ => 0,
        }
    }

    /// The IDs of an element and of those in it, where the IDs that are written with it get `prefix`. Those in a use without
    /// an ID are left out, since nothing outside can name them.
    pub(super) fn ids<'t>(self, element: &'t Value, prefix: &str, ids: &mut Vec<Cow<'t, str>>)
    where
        'a: 't,
    {
        ids.extend(prefixed_id(element, prefix));
        self.inner_ids(element, prefix, ids);
    }

    /// The same without the element's own ID.
    pub(super) fn inner_ids<'t>(self, element: &'t Value, prefix: &str, ids: &mut Vec<Cow<'t, str>>)
    where
        'a: 't,
    {
        let owner = self.owner(element, "elements");
        let prefix = if std::ptr::eq(owner, element) {
            Cow::Borrowed(prefix)
        } else if let Some(id) = prefixed_id(element, prefix) {
            Cow::Owned([&id, "/"].concat())
        } else {
            return;
        };
        for child in owner["elements"].as_array().into_iter().flatten() {
            self.ids(child, &prefix, ids);
        }
    }
}

/// The ID of an element after `prefix`.
pub(super) fn prefixed_id<'t>(element: &'t Value, prefix: &str) -> Option<Cow<'t, str>> {
    let id = element["id"].as_str().filter(|id| !id.is_empty())?;
    Some(match prefix {
        "" => Cow::Borrowed(id),
        _ => Cow::Owned([prefix, id].concat()),
    })
}
