//! Binds the names of `let` and the aliases of repeats.

use std::hash::{BuildHasher, RandomState};
use std::rc::Rc;
use std::sync::{Arc, LazyLock};

use framelane_composition::{Violation, ViolationCode, member};
use minijinja::value::ValueKind;
use serde_json::Value;

use super::Expansion;
use crate::definitions::{self, Definition, too_many_names};
use crate::expression::{Expression, Items, deferred_error, names_read};
use crate::fields::violation;
use crate::scope::{Binder, Binding, Bound, MAX_LETS};

/// The memory of all computed texts and lists in scope.
const MAX_BOUND_BYTES: usize = 8 << 20;
/// An item of a computed list, without its text.
const ITEM_BYTES: usize = 72;
/// For storing a computed list.
const ITEMS_PER_FUEL: usize = 16;

/// Its keys are random, so that no template can make two scopes collide.
static SCOPE_HASHER: LazyLock<RandomState> = LazyLock::new(RandomState::new);

impl Expansion<'_> {
    /// Extends the scope. The caller restores it.
    pub(super) fn bind(&mut self, name: &str, source: &str, binder: Binder, mut bound: Bound) {
        // A check ignores the conditions that may guard a use of the name.
        bound.provenance.is_sampled |= self.keeps_all;
        let key = SCOPE_HASHER.hash_one((
            self.scope().key(),
            std::mem::discriminant(&binder),
            name,
            source,
        ));
        let is_in_definition = matches!(binder, Binder::Use(_)) || self.scope().is_in_definition();
        let outer = self.bindings.take();
        self.bindings = Some(Arc::new(Binding {
            name: name.to_owned(),
            binder,
            bound,
            slot: outer.as_ref().map_or(0, |outer| outer.slot + 1),
            key,
            is_in_definition,
            outer,
        }));
    }

    /// Binds the `let` of the object at `path`. `None`: it has a violation.
    pub(super) fn bind_let(&mut self, object: &Value, path: &str) -> Option<()> {
        let written = &object["let"];
        if written.is_null() {
            return Some(());
        }
        let path = member(path, "let");
        let definitions = self.definitions_of(written, &path)?;
        let is_let = |binding: &&Binding| matches!(binding.binder, Binder::Let { .. });
        let count = self.scope().bindings().filter(is_let).count() + definitions.len();
        if count > MAX_LETS {
            self.errors.push(too_many_names(&path, count));
            return None;
        }
        for definition in definitions.iter() {
            self.define(definition, &member(&path, &definition.name))?;
        }
        Some(())
    }

    fn definitions_of(&mut self, written: &Value, path: &str) -> Option<Rc<[Definition]>> {
        let address = std::ptr::from_ref(written);
        if let Some(definitions) = self.definitions.get(&address) {
            return Some(Rc::clone(definitions));
        }
        let definitions: Rc<[Definition]> = definitions::ordered(written, path)
            .map_err(|error| self.errors.push(error))
            .ok()?
            .into();
        self.budget.spend(2 * size_of_val(&*definitions));
        self.definitions.insert(address, Rc::clone(&definitions));
        Some(definitions)
    }

    fn define(&mut self, definition: &Definition, path: &str) -> Option<()> {
        if self.must_stop() {
            return None;
        }
        let Definition { name, source } = definition;
        self.require_unused(name, path)?;
        let expression = self.compile(source, path)?;
        let mut bound = self.unevaluated(&expression, path);
        if let Err(error) = self.evaluate_into(&expression, &mut bound, path) {
            if error.code != ViolationCode::Range && !bound.provenance.is_sampled {
                return self.fail(error, source, path);
            }
            bound.value = deferred_error(format!("{:.500}, in {path}", error.message));
        }
        let renamed = self.named_value(source);
        self.bind(name, source, Binder::Let { renamed }, bound);
        Some(())
    }

    /// Rejects a name that has a meaning already.
    pub(super) fn require_unused(&mut self, name: &str, path: &str) -> Option<()> {
        // Names do not depend on values, so the template's check suffices.
        if !self.keeps_all {
            return Some(());
        }
        let scope = self.scope();
        // A definition may hide the composition's names, and any name may hide `canvas`.
        let is_taken = |binding: &Binding| {
            binding.is_in_definition == scope.is_in_definition()
                && !matches!(binding.binder, Binder::Canvas)
        };
        let hidden = if scope.variables.get(name).is_some() && !scope.is_in_definition() {
            "a variable"
        } else if scope.parameter(name).is_some() {
            "a parameter"
        } else if scope.get(name).is_some_and(is_taken) {
            "the name of an enclosing let or repeat"
        } else if name == "loop" || names_read(name) != [name] {
            "a word of the expression language"
        } else {
            return Some(());
        };
        let message = format!("{name} hides {hidden}; choose another name");
        self.reject(path, ViolationCode::UnsupportedCombination, message);
        None
    }

    /// What is known about an expression without its value.
    pub(super) fn unevaluated(&mut self, expression: &Expression, path: &str) -> Bound {
        self.lint_plural_forms(expression, path);
        let outer = self.bindings.as_ref();
        Bound {
            ty: expression.ty.clone(),
            value: minijinja::Value::UNDEFINED,
            provenance: self.provenance(expression),
            total_bytes: outer.map_or(0, |outer| outer.bound.total_bytes),
        }
    }

    /// Gives `bound` the value of `expression`, if that is within the limits.
    pub(super) fn evaluate_into(
        &mut self,
        expression: &Expression,
        bound: &mut Bound,
        path: &str,
    ) -> Result<(), Violation> {
        let exceeded = |message: String| Err(violation("", ViolationCode::LimitExceeded, message));
        let mut value = self.evaluate(expression, path)?;
        let mut bytes = bound.total_bytes + own_bytes(&value);
        if matches!(value.kind(), ValueKind::Seq | ValueKind::Iterable)
            && value.downcast_object_ref::<Items>().is_none()
        {
            let max_items = self.max_items;
            let items = Vec::from_iter(value.try_iter().into_iter().flatten().take(max_items + 1));
            self.fuel += (items.len() / ITEMS_PER_FUEL) as u64;
            if items.len() > max_items {
                return exceeded(format!("the list exceeds the limit of {max_items} items"));
            }
            bytes += items.len() * ITEM_BYTES + items.iter().map(item_bytes).sum::<usize>();
            value = items.into();
        }
        if bytes > MAX_BOUND_BYTES {
            return exceeded(format!(
                "the texts and lists in scope exceed the limit of {} MiB",
                MAX_BOUND_BYTES >> 20
            ));
        }
        // A value is freed with its scope, so only the peak counts.
        self.budget
            .spend(bytes.saturating_sub(self.peak_bound_bytes));
        self.peak_bound_bytes = self.peak_bound_bytes.max(bytes);
        bound.value = value;
        bound.total_bytes = bytes;
        Ok(())
    }
}

/// The text of a value, or the path of a list variable.
fn own_bytes(value: &minijinja::Value) -> usize {
    match value.downcast_object_ref::<Items>() {
        Some(items) => items.path.len(),
        None => value.as_str().map_or(0, str::len),
    }
}

/// The same for an item of a computed list, which `map('split')` makes a list itself.
fn item_bytes(item: &minijinja::Value) -> usize {
    match item.downcast_object_ref::<Vec<minijinja::Value>>() {
        Some(inner) => inner.len() * ITEM_BYTES + inner.iter().map(item_bytes).sum::<usize>(),
        None => own_bytes(item),
    }
}
