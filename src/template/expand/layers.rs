//! An item takes its fields from layers: its definition, that one's kept variants, the item itself and its own kept variants.
//! Each field is filled in the frame of the layer where it is written.

use std::collections::{BTreeSet, HashSet};
use std::rc::Rc;
use std::sync::Arc;

use framelane_composition::{clip_id_fields, item, member};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::Expansion;
use super::copies::{DIRECTIVES, TEMPLATE_BYTES_PER_FUEL, Verdict};
use crate::budget::ENTRY_BYTES;
use crate::components::{Component, LAYER_FIELDS, prefixed_id};
use crate::origins::{CopyId, Origin, OriginLayer};
use crate::placeholders::Place;
use crate::scope::Binding;

/// The fields that hold IDs, besides those that the contract declares.
const ID_FIELDS: [&str; 8] = [
    "id", "after", "with", "until", "of", "from_id", "to_id", "under",
];

/// No valid ID has more dots and slashes.
const MAX_SEPARATORS: usize = 256;

/// The IDs that are written in a definition, and the prefix that they get in one use.
pub(super) struct Namespace<'a> {
    prefix: String,
    ids: &'a BTreeSet<String>,
}

impl Namespace<'_> {
    /// Whether `reference` names one of the IDs, a copy of it such as `bar.2`, or a part such as `bar/label`.
    fn has(&self, reference: &str) -> bool {
        let ends = reference.match_indices(['.', '/']).map(|(end, _)| end);
        ends.chain([reference.len()])
            .take(MAX_SEPARATORS)
            .any(|end| self.ids.contains(&reference[..end]))
    }

    /// `reference` with the prefix, if it names one of the IDs.
    pub(super) fn resolve(&self, reference: &str) -> Option<String> {
        self.has(reference)
            .then(|| [&self.prefix, reference].concat())
    }
}

/// What the meaning of a field depends on.
#[derive(Clone)]
pub(super) struct Frame<'a> {
    bindings: Option<Arc<Binding>>,
    copy: Option<CopyId>,
    namespace: Option<Rc<Namespace<'a>>>,
}

struct Layer<'a, 't> {
    written: &'t Value,
    path: String,
    frame: Frame<'a>,
    is_variant: bool,
    /// The definition whose root it is.
    component: Option<&'a Component>,
}

struct Field<'t> {
    key: &'t str,
    value: &'t Value,
    /// An index into the layers.
    layer: usize,
}

/// An item with `use` or `variants`.
#[derive(Default)]
pub(super) struct Layered<'a, 't> {
    layers: Vec<Layer<'a, 't>>,
    fields: Vec<Field<'t>>,
    /// Only for a check: the fields that a later layer replaces.
    replaced: Vec<Field<'t>>,
}

impl Layered<'_, '_> {
    pub(super) fn field_count(&self) -> usize {
        self.fields.len()
    }

    fn layer_of(&self, key: &str) -> Option<usize> {
        Some(self.fields.iter().find(|field| field.key == key)?.layer)
    }
}

impl<'a> Expansion<'a> {
    pub(super) fn frame(&self) -> Frame<'a> {
        Frame {
            bindings: self.bindings.clone(),
            copy: self.copy,
            namespace: self.namespace.clone(),
        }
    }

    /// Continues in another frame. The violations so far name the uses around the one that it leaves.
    pub(super) fn switch_to(&mut self, frame: Frame<'a>) {
        let first = self.attributed_errors.min(self.errors.len());
        for error in &mut self.errors[first..] {
            self.origins.name_uses(&mut error.message, self.copy);
        }
        self.attributed_errors = self.errors.len();
        self.bindings = frame.bindings;
        self.copy = frame.copy;
        self.namespace = frame.namespace;
    }

    /// The prefix of the IDs that are written here.
    pub(super) fn id_prefix(&self) -> &str {
        self.namespace.as_ref().map_or("", |names| &names.prefix)
    }

    /// Gives the IDs in the filled field `key` the prefix of the use that they are in.
    pub(super) fn qualify_ids(&self, key: &str, value: &mut Value) {
        let Some(namespace) = &self.namespace else {
            return;
        };
        if !ID_FIELDS.contains(&key) && clip_id_fields().all(|field| field != key) {
            return;
        }
        let references = match value {
            Value::Array(items) => items,
            single => std::slice::from_mut(single),
        };
        for reference in references {
            if let Some(resolved) = reference.as_str().and_then(|id| namespace.resolve(id)) {
                *reference = resolved.into();
            }
        }
    }

    /// The layers of the item at `path`, whose directives have been applied. `None`: it has only itself.
    pub(super) fn layered<'t>(&mut self, written: &'t Value, path: &str) -> Option<Layered<'a, 't>>
    where
        'a: 't,
    {
        if !self.library.is_layered(written) {
            return None;
        }
        let mut item = Layered::default();
        self.add_layers(written, path, None, &mut item.layers);
        let mut seen = HashSet::new();
        for (index, layer) in item.layers.iter().enumerate().rev() {
            let is_root = layer.component.is_some() || !self.follows_uses;
            for (key, value) in layer.written.as_object().into_iter().flatten().rev() {
                let key = key.as_str();
                let is_directive = DIRECTIVES.contains(&key)
                    || LAYER_FIELDS.contains(&key)
                    || is_root && key == "variables";
                // A check keeps every variant, and must see the field that one would remove.
                if is_directive || self.keeps_all && layer.is_variant && value.is_null() {
                    continue;
                }
                let field = Field {
                    key,
                    value,
                    layer: index,
                };
                if !seen.insert(key) {
                    item.replaced.extend(self.keeps_all.then_some(field));
                } else if !value.is_null() {
                    item.fields.push(field);
                }
            }
        }
        item.fields.reverse();
        self.name_ids(&mut item, written);
        self.follow_time(&item, path);
        self.record_layers(&item, written, path);
        Some(item)
    }

    /// Appends the layers of an item, or of the root of `component`, in the order in which they apply.
    fn add_layers<'t>(
        &mut self,
        written: &'t Value,
        path: &str,
        component: Option<&'a Component>,
        layers: &mut Vec<Layer<'a, 't>>,
    ) where
        'a: 't,
    {
        let fields = written.as_object().into_iter().flatten();
        let own = fields.filter(|(key, _)| *key != "elements");
        let bytes: usize = own
            .map(|(key, value)| key.len() + self.library.json_bytes(value))
            .sum();
        self.fuel += 1 + ((path.len() + bytes) / TEMPLATE_BYTES_PER_FUEL) as u64;
        if let Some((used, definition)) = self.library.used(written)
            && let Some(parameters) = self.arguments(used, &written["values"], path)
            && self.follows_uses
        {
            let outer = self.frame();
            self.switch_to(Frame {
                namespace: None,
                ..outer.clone()
            });
            self.bind_parameters(used, parameters, path);
            if self.bind_let(definition, &used.path).is_some() {
                self.add_layers(definition, &used.path, Some(used), layers);
            }
            self.switch_to(outer);
        }
        layers.push(Layer {
            written,
            path: path.to_owned(),
            frame: self.frame(),
            is_variant: false,
            component,
        });
        for (index, variant) in written["variants"]
            .as_array()
            .into_iter()
            .flatten()
            .enumerate()
        {
            self.fuel += 1;
            if self.must_stop() {
                break;
            }
            let path = item(&member(path, "variants"), index);
            if self.verdict(variant, &path) == Verdict::Kept {
                layers.push(Layer {
                    written: variant,
                    path,
                    frame: self.frame(),
                    is_variant: true,
                    component: None,
                });
            }
        }
    }

    /// Gives the layers of the definitions a namespace, if one of them has the item's `elements`.
    fn name_ids(&mut self, item: &mut Layered<'a, '_>, written: &Value) {
        let owner = item.layer_of("elements").map(|index| &item.layers[index]);
        let Some((component, copy)) =
            owner.and_then(|layer| Some((layer.component?, layer.frame.copy)))
        else {
            return;
        };
        if component.ids.is_empty() {
            return;
        }
        let prefix = match prefixed_id(written, self.id_prefix()) {
            Some(id) => [&id, "/"].concat(),
            None => {
                // The same in all copies of a repeat, which numbers them.
                let mut digest = Sha256::new();
                self.origins
                    .uses(copy)
                    .for_each(|used| digest.update(&used.path));
                let bytes = digest.finalize();
                let hash = u64::from_be_bytes(bytes.first_chunk().copied().unwrap_or_default());
                format!("~{:012x}/", hash >> 16)
            }
        };
        let namespace = Rc::new(Namespace {
            prefix,
            ids: &component.ids,
        });
        let is_of_definition = |layer: &&mut Layer<'a, '_>| !std::ptr::eq(layer.written, written);
        for layer in item.layers.iter_mut().take_while(is_of_definition) {
            layer.frame.namespace = Some(Rc::clone(&namespace));
        }
    }

    /// Notes where the `time` of the repeated element at `path` is written in this copy.
    fn follow_time(&mut self, item: &Layered<'_, '_>, path: &str) {
        let time = &mut self.repeated_time;
        if time.element != path {
            return;
        }
        let layer = item.layer_of("time").map(|index| &item.layers[index]);
        time.path = member(layer.map_or(path, |layer| &layer.path), "time");
        // A variant that the first copy lacks depends on the repeat.
        let first = time.first_path.get_or_insert_with(|| time.path.clone());
        time.varies |= *first != time.path && layer.is_some_and(|layer| layer.is_variant);
    }

    /// Records where the fields are written, for the paths of violations.
    fn record_layers(&mut self, item: &Layered<'_, '_>, written: &Value, path: &str) {
        let mut fields = item.fields.iter().peekable();
        let mut origins = Vec::with_capacity(item.layers.len());
        for (index, layer) in item.layers.iter().enumerate() {
            let mut keys = String::new();
            while let Some(field) = fields.next_if(|field| field.layer == index) {
                keys.extend([field.key, OriginLayer::SEPARATOR]);
            }
            if !std::ptr::eq(layer.written, written) {
                self.budget
                    .spend(size_of::<OriginLayer>() + layer.path.len() + 2 * keys.len());
                origins.push(OriginLayer {
                    origin: Origin {
                        path: layer.path.clone(),
                        copy: layer.frame.copy,
                    },
                    keys,
                    is_variant: layer.is_variant,
                });
            }
        }
        if self.budget.spend(ENTRY_BYTES + path.len()) {
            let origin = Origin {
                path: path.to_owned(),
                copy: self.copy,
            };
            self.origins.layers.insert(origin, origins);
        }
    }

    /// Calls `visit` for each field of `item`, in its layer's frame, with its key, its value and the path of that layer.
    pub(super) fn each_field<'t>(
        &mut self,
        item: &Layered<'a, 't>,
        mut visit: impl FnMut(&mut Self, &'t str, &'t Value, &str),
    ) {
        self.in_layers(item, &item.fields, |this, field, layer| {
            visit(this, field.key, field.value, &layer.path);
        });
    }

    fn in_layers<'t>(
        &mut self,
        item: &Layered<'a, 't>,
        fields: &[Field<'t>],
        mut visit: impl FnMut(&mut Self, &Field<'t>, &Layer<'a, 't>),
    ) {
        let outer = self.frame();
        for fields in fields.chunk_by(|one, next| one.layer == next.layer) {
            let layer = &item.layers[fields[0].layer];
            self.switch_to(layer.frame.clone());
            for field in fields {
                visit(self, field, layer);
            }
        }
        self.switch_to(outer);
    }

    /// Checks the fields that `item` at `place` has lost. For an element of the type `kind`, each array or object of a variant
    /// becomes a further element, in which validation finds unknown fields.
    pub(super) fn check_replaced(
        &mut self,
        item: &Layered<'a, '_>,
        place: Place,
        kind: Option<&Value>,
    ) {
        if item.replaced.is_empty() {
            return;
        }
        self.in_layers(item, &item.replaced, |this, field, layer| {
            // Each definition is also checked by itself.
            if field.key == "elements" {
                return;
            }
            let value = this.fill(
                field.value,
                place.child(field.key),
                &member(&layer.path, field.key),
            );
            let is_kept = layer.is_variant && item.layer_of(field.key).is_some();
            if let Some((kind, value)) = kind.zip(value).filter(|_| is_kept)
                && (value.is_object() || value.is_array())
            {
                let element = json!({"type": kind.as_str(), field.key: value});
                let element = this.tagged(element, &layer.path);
                this.variant_samples.extend(element);
            }
        });
    }

    /// The `time` of a dropped element. Its values may be what the condition guards, so their violations do not count.
    pub(super) fn dropped_time(&mut self, element: &Value, path: &str) -> Option<Value> {
        let library = self.library;
        let mut times = library
            .chain(element)
            .flat_map(|layer| library.alternatives(layer, "time"));
        let is_own = times.all(|time| std::ptr::eq(time, &element["time"]));
        self.is_dropping = true;
        let time = if is_own {
            self.fill(&element["time"], Place::Other, &member(path, "time"))
        } else {
            let error_count = self.errors.len();
            let mut time = None;
            let item = self.layered(element, path).unwrap_or_default();
            self.each_field(&item, |this, key, value, owner| {
                if key == "time" {
                    time = this.fill(value, Place::Other, &member(owner, key));
                }
            });
            self.errors.truncate(error_count);
            self.attributed_errors = self.attributed_errors.min(error_count);
            time
        };
        self.is_dropping = false;
        time.filter(|time| !time.is_null())
    }
}
