//! Applies `repeat`, `let`, `if` and `unless`, in that order, to an object in an array.

use framelane_composition::{ViolationCode, item, member};
use serde_json::Value;

use super::Expansion;
use crate::budget::ENTRY_BYTES;
use crate::definitions::{Definition, INVALID_NAME};
use crate::expression::{Item, Type};
use crate::fields::Fields;
use crate::origins::{Copied, Moved, Origin, ValuePath};
use crate::placeholders::unbraced;
use crate::scope::{Binder, Bound, Loop, MAX_REPEAT_LEVELS, Provenance};
use crate::variables::is_name;

pub(super) const DIRECTIVES: [&str; 4] = ["repeat", "let", "if", "unless"];
/// A large object takes time to copy even if its placeholders are free and empty.
pub(super) const TEMPLATE_BYTES_PER_FUEL: usize = 1024;

/// What an object in an array is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Element,
    Transition,
    /// It takes no directives, because it is copied and dropped with its members.
    Group,
    Other,
}

/// What the directives decide for one copy.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Kept,
    /// By the condition in this field.
    Dropped(&'static str),
    /// The repeat's list is empty, and its alias is null.
    NoItems,
}

/// Expands one copy in its scope, and returns whether that has added anything to the composition.
type Visitor<'v, 'a> = &'v mut dyn FnMut(&mut Expansion<'a>, Verdict) -> bool;

struct Repeat {
    definition: Definition,
    items: minijinja::Value,
    /// What the alias is for every item, without a value.
    alias: Bound,
}

impl<'a> Expansion<'a> {
    /// The results of `expand` for each item that is kept, or for each of its copies.
    pub(super) fn array(
        &mut self,
        items: &[Value],
        path: &str,
        role: Role,
        expand: impl Fn(&mut Self, &Value, &str) -> Option<Value>,
    ) -> Vec<Value> {
        let mut array = self.budget.array(items.len()).unwrap_or_default();
        let mut moved = Vec::new();
        let outer = self.copy;
        for (template_index, template) in items.iter().enumerate() {
            if self.must_stop() {
                break;
            }
            let at = item(path, template_index);
            self.each_copy(template, &at, role, &mut |this, verdict| {
                let is_copy = this.copy != outer;
                if is_copy {
                    this.blame_length_on_samples(path);
                }
                if verdict != Verdict::Kept {
                    return false;
                }
                let Some(value) = expand(this, template, &at) else {
                    return false;
                };
                let index = array.len();
                // Capacities double.
                if index == array.capacity() && !this.budget.spend(size_of_val(&*array)) {
                    return false;
                }
                if role == Role::Other && (is_copy || index != template_index) {
                    this.budget.spend(2 * size_of::<Moved>());
                    moved.push(Moved {
                        index,
                        template_index,
                        copy: this.copy,
                    });
                }
                array.push(value);
                true
            });
        }
        if !moved.is_empty() && self.budget.spend(2 * ENTRY_BYTES + path.len()) {
            let origin = Origin {
                path: path.to_owned(),
                copy: outer,
            };
            self.origins.moved.insert(origin, moved);
        }
        array
    }

    /// A sample list has one item, which is too few for some arrays, such as a gradient's stops.
    fn blame_length_on_samples(&mut self, path: &str) {
        if self.keeps_all || self.filled.contains_key(path) {
            return;
        }
        let alias = self.scope().aliases().next();
        if let Some(source) = alias.and_then(|alias| alias.bound.provenance.source.clone()) {
            self.record(path, Some(source));
        }
    }

    /// Calls `visit` for each copy of the item at `path`, or once if it has none.
    pub(super) fn each_copy(
        &mut self,
        template: &Value,
        path: &str,
        role: Role,
        visit: Visitor<'_, 'a>,
    ) {
        if role == Role::Group || DIRECTIVES.iter().all(|key| template[key].is_null()) {
            visit(self, Verdict::Kept);
            return;
        }
        let is_repeated = !template["repeat"].is_null();
        // The limits on kept and dropped elements bound a single level of them.
        let fuel = if role == Role::Element && !(is_repeated && self.level() > 0) {
            0
        } else {
            1 + ((path.len() + self.library.json_bytes(template)) / TEMPLATE_BYTES_PER_FUEL) as u64
        };
        let outer = self.bindings.clone();
        if !is_repeated {
            self.fuel += fuel;
            self.decide(template, path, visit);
        } else if let Some(repeat) = self.repeat_of(&template["repeat"], &member(path, "repeat")) {
            let length = repeat.items.len().unwrap_or(0);
            for index in 0..length.max(1) {
                self.fuel += fuel;
                if self.must_stop() {
                    break;
                }
                self.visit_copy(&repeat, Loop { index, length }, template, path, visit);
                self.bindings.clone_from(&outer);
            }
        }
        self.bindings = outer;
    }

    fn visit_copy(
        &mut self,
        repeat: &Repeat,
        position: Loop,
        template: &Value,
        path: &str,
        visit: Visitor<'_, 'a>,
    ) {
        let mut alias = repeat.alias.clone();
        alias.value = repeat
            .items
            .get_item_by_index(position.index)
            .unwrap_or_default();
        let item_path = alias.value.downcast_object_ref().map(Item::path);
        let bytes = 2 * (size_of::<Copied>() + item_path.as_ref().map_or(0, String::len));
        let id = self.origins.copies.len();
        let outer = self.copy.replace(id);
        self.origins.copies.push(Copied {
            outer,
            level: alias.provenance.level,
            index: position.index,
            item_path,
            used: None,
        });
        let Definition { name, source } = &repeat.definition;
        self.bind(name, source, Binder::Repeat(position), alias);
        let has_output = if position.length == 0 {
            self.bind_let(template, path).is_some() && visit(self, Verdict::NoItems)
        } else {
            self.decide(template, path, visit)
        };
        if has_output {
            self.budget.spend(bytes);
        } else {
            self.origins.copies.truncate(id);
        }
        self.copy = outer;
    }

    /// Applies `let` and the conditions, and returns what `visit` does.
    fn decide(&mut self, template: &Value, path: &str, visit: Visitor<'_, 'a>) -> bool {
        if self.bind_let(template, path).is_none() {
            return false;
        }
        let verdict = self.verdict(template, path);
        visit(self, verdict)
    }

    /// The number of repeats around the current item, also those outside its definition.
    pub(super) fn level(&self) -> usize {
        self.copy.map_or(0, |id| self.origins.copies[id].level)
    }

    /// What the conditions of an item or a variant decide.
    pub(super) fn verdict(&mut self, template: &Value, path: &str) -> Verdict {
        let wanted = self.condition(&template["if"], path, "if");
        let unwanted = self.condition(&template["unless"], path, "unless");
        match (wanted, unwanted) {
            _ if self.keeps_all => Verdict::Kept,
            (Some(false), _) => Verdict::Dropped("if"),
            (_, Some(true)) => Verdict::Dropped("unless"),
            _ => Verdict::Kept,
        }
    }

    fn repeat_of(&mut self, written: &Value, path: &str) -> Option<Repeat> {
        let mut fields = Fields::of(written, path);
        let definition = Definition {
            source: unbraced(&fields.required::<String>("over")).to_owned(),
            name: fields.required("as"),
        };
        if let Err(mut errors) = fields.finish() {
            self.errors.append(&mut errors);
            return None;
        }
        let level = self.level() + 1;
        if level > MAX_REPEAT_LEVELS {
            let message = format!("repeats exceed the limit of {MAX_REPEAT_LEVELS} levels");
            self.reject(path, ViolationCode::LimitExceeded, message);
            return None;
        }
        if !is_name(&definition.name) {
            self.reject(&member(path, "as"), ViolationCode::Range, INVALID_NAME);
            return None;
        }
        let mut alias = self.items_of(&definition.source, &member(path, "over"))?;
        // `alias.field` cannot be mistaken for a variable, but a bare name can.
        if !matches!(alias.ty, Type::Item(_)) {
            self.require_unused(&definition.name, &member(path, "as"))?;
        }
        let is_sampled = alias.provenance.is_sampled;
        alias.provenance = Provenance {
            source: alias.provenance.source.filter(|_| is_sampled),
            is_sampled,
            level,
            is_scaled: alias.provenance.is_scaled,
        };
        Some(Repeat {
            definition,
            items: std::mem::take(&mut alias.value),
            alias,
        })
    }

    /// The value of a list expression, with the type of its items.
    fn items_of(&mut self, source: &str, path: &str) -> Option<Bound> {
        let expression = self.compile(source, path)?;
        let mut list = self.unevaluated(&expression, path);
        let Type::List(item) = &expression.ty else {
            let message = format!("{source:.100} is not a list, but {}", list.ty.name());
            self.reject(path, ViolationCode::Type, message);
            return None;
        };
        list.ty = (**item).clone();
        let fuel = self.fuel;
        if let Err(error) = self.evaluate_into(&expression, &mut list, path)
            && !list.provenance.is_sampled
        {
            return self.fail(error, source, path);
        }
        let is_variable = matches!(self.named_value(source), Some(ValuePath::Variable(_)));
        if is_variable {
            // Bare names are free.
            self.fuel = fuel;
        }
        // Samples have one item, so `rows[1:]` has none. A check visits each body once, whatever the list.
        let lacks_sample = list.provenance.is_sampled && !is_variable && !list.value.is_true();
        if self.keeps_all || lacks_sample {
            list.value = vec![self.stand_in(item)].into();
        }
        Some(list)
    }

    /// A scalar is null, for which an expression with a sampled input takes the sample of its type.
    fn stand_in(&self, ty: &Type<'_>) -> minijinja::Value {
        let Type::Item(fields) = ty else {
            return minijinja::Value::UNDEFINED;
        };
        Item::sample(fields, &self.values.variables)
            .map(minijinja::Value::from_object)
            .unwrap_or_default()
    }
}
