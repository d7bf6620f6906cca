//! Fills the `values` of a use, and binds them as the parameters of its definition.

use std::borrow::Cow;
use std::sync::Arc;

use framelane_composition::{Violation, ViolationCode, member};
use serde_json::Value;

use super::Expansion;
use crate::Missing;
use crate::budget::ENTRY_BYTES;
use crate::components::Component;
use crate::expression::{Item, Moment, PARSE_FUEL, Type, parse_order};
use crate::fields::unknown;
use crate::origins::{Copied, Use, ValuePath};
use crate::placeholders::{Place, sole_placeholder};
use crate::record::{Datum, Entry, Fallback, Record};
use crate::scope::{Argument, Binder, Bound, Parameters, Provenance};
use crate::variables::{Kind, Variable};

impl Expansion<'_> {
    /// The parameters that the use at `path` gives its definition. `None`: one has a violation.
    pub(super) fn arguments(
        &mut self,
        component: &Component,
        values: &Value,
        path: &str,
    ) -> Option<Parameters> {
        let declared = &component.parameters;
        let error_count = self.errors.len();
        let values_path = member(path, "values");
        // Names do not depend on values, so the template's check suffices.
        for name in values
            .as_object()
            .filter(|_| self.keeps_all)
            .into_iter()
            .flat_map(|all| all.keys())
        {
            if declared.get(name).is_none() && !self.must_stop() {
                let code = ViolationCode::UnknownField;
                let path = member(&values_path, name);
                self.errors
                    .push(unknown(&path, code, "parameter", name, declared.names()));
            }
        }
        self.fuel += declared.0.len() as u64;
        let mut given = Vec::new();
        let mut arguments = Vec::with_capacity(declared.0.len());
        for (index, parameter) in declared.0.iter().enumerate() {
            let path = member(&values_path, &parameter.name);
            let (value, argument) = self.argument(parameter, &values[&parameter.name], &path);
            given.extend(value.map(|value| Entry { index, value }));
            arguments.push(argument);
        }
        let record = Record {
            variables: declared.clone(),
            given: given.into(),
            // A required parameter without a value stands for a sample, or has a violation.
            fallback: Fallback::Default,
        };
        (self.errors.len() == error_count || self.is_dropping).then(|| Parameters {
            record: Arc::new(record),
            arguments,
        })
    }

    /// The value of one parameter, unless it takes its default or its sample.
    fn argument(
        &mut self,
        parameter: &Variable,
        written: &Value,
        path: &str,
    ) -> (Option<Datum>, Argument) {
        let place = match parameter.kind {
            Kind::Text { .. } | Kind::Date { .. } => Place::Text,
            Kind::Url => Place::Media,
            _ => Place::Other,
        };
        let text = written.as_str().filter(|text| text.contains("{{"));
        // The fields that read it count towards the size.
        let bytes = self.size.1;
        let error_count = self.errors.len();
        self.reads = Some(Provenance::default());
        let filled = match text {
            Some(text) => Cow::Owned(self.substitute(text, place, path).unwrap_or_default()),
            None => Cow::Borrowed(written),
        };
        let provenance = self.reads.take().unwrap_or_default();
        self.size.1 = bytes;
        let source = provenance.source.as_ref();
        let is_blank = filled.as_str().is_some_and(|text| text.trim().is_empty());
        let argument = Argument {
            is_blank_required: is_blank
                && source.is_some_and(|source| self.is_blank_required(source)),
            provenance,
        };
        let is_sampled = argument.provenance.is_sampled || self.keeps_all && text.is_some();
        if parameter.kind.is_absent(&filled) {
            let is_reported = self.errors.len() > error_count || self.must_stop();
            if parameter.default.is_none() && !is_sampled && !is_reported {
                let message = format!("{} is required", parameter.name);
                self.reject(path, ViolationCode::Required, message);
                self.blame_argument(error_count, &argument);
            }
            return (None, argument);
        }
        let mut value = parameter
            .kind
            .accept(&filled, Missing::Reject, path, &mut self.errors);
        if let Some(source) = text.and_then(sole_placeholder) {
            value = self
                .original(&parameter.kind, source, path)
                .unwrap_or(value);
        }
        if let (Kind::Date { order }, Datum::Text(text)) = (&parameter.kind, &value) {
            let order = order.as_deref().and_then(|order| parse_order(order).ok());
            self.fuel += PARSE_FUEL;
            match self.calendar.read(text, order) {
                Ok(moment) => value = Datum::Date(Arc::new(moment)),
                Err(message) => self.reject(path, ViolationCode::Range, message),
            }
        }
        let is_of_value =
            |error: &Violation| matches!(error.code, ViolationCode::Range | ViolationCode::Enum);
        if is_sampled && self.errors.get(error_count).is_some_and(is_of_value) {
            // Only the type of a stand-in is known.
            self.errors.truncate(error_count);
            return (Some(parameter.sample.clone()), argument);
        }
        self.blame_argument(error_count, &argument);
        (Some(value), argument)
    }

    /// The number or date that `source` names, with its notation or its instant, which JSON would lose.
    fn original(&mut self, kind: &Kind, source: &str, path: &str) -> Option<Datum> {
        match kind {
            Kind::Number { .. } => {
                let value = self.declared(source, self.bindings.as_deref())?.value;
                matches!(value, Datum::Number(..)).then(|| value.clone())
            }
            Kind::Date { .. } => {
                let expression = self.compile(source, path)?;
                let value = self.evaluate(&expression, path).ok()?;
                value.downcast_object::<Moment>().map(Datum::Date)
            }
            _ => None,
        }
    }

    /// Names the value that an invalid argument comes from, in the violations from `first` on.
    fn blame_argument(&mut self, first: usize, argument: &Argument) {
        if self.errors.len() > first
            && !self.keeps_all
            && let Some(value) = self.value_path(argument.provenance.source.clone())
        {
            for error in &mut self.errors[first..] {
                error.message = format!("{}; it comes from {value}", error.message);
            }
        }
    }

    /// Enters the definition of the use at `path`: its `parameters` follow the composition's names. The caller restores the frame.
    pub(super) fn bind_parameters(
        &mut self,
        component: &Component,
        mut parameters: Parameters,
        path: &str,
    ) {
        let names = component.parameters.names();
        let mut sources = Vec::new();
        for (name, argument) in names.zip(&mut parameters.arguments) {
            let own = ValuePath::Parameter(name.to_owned());
            let source = argument.provenance.source.replace(own);
            sources.extend(source.map(|source| (name.to_owned(), source)));
            // A check ignores the conditions that may guard a use of the name.
            argument.provenance.is_sampled |= self.keeps_all;
        }
        self.budget
            .spend(2 * size_of::<Copied>() + path.len() + 2 * sources.len() * ENTRY_BYTES);
        let used = Copied {
            outer: self.copy,
            level: self.level(),
            index: 0,
            item_path: None,
            used: Some(Box::new(Use {
                path: path.to_owned(),
                sources,
            })),
        };
        self.copy = Some(self.origins.copies.len());
        self.origins.copies.push(used);
        self.bindings.clone_from(&self.root);
        let bound = Bound {
            ty: Type::Null,
            value: minijinja::Value::from_object(Item::of(Arc::clone(&parameters.record))),
            provenance: Provenance::default(),
            total_bytes: self.root.as_ref().map_or(0, |root| root.bound.total_bytes),
        };
        // The definition decides the names and types of its parameters.
        self.bind("", &component.path, Binder::Use(parameters), bound);
    }

    /// Checks the placeholders of every definition by itself, with samples as its parameters.
    pub(crate) fn check_definitions(&mut self) {
        self.follows_uses = false;
        for (component, written) in self.library.all() {
            let outer = self.frame();
            let parameters = Parameters {
                record: Arc::new(component.parameters.samples()),
                arguments: vec![Argument::default(); component.parameters.0.len()],
            };
            self.bind_parameters(component, parameters, "");
            if self.bind_let(written, &component.path).is_some() {
                self.container(written, &component.path);
            }
            self.switch_to(outer);
        }
    }
}
