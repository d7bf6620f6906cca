//! Replaces the placeholders in a field.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use framelane_composition::{ViolationCode, member};
use serde_json::{Map, Value};

use super::Expansion;
use super::copies::{DIRECTIVES, Role};
use super::layers::Layered;
use crate::budget::ENTRY_BYTES;
use crate::expression::{Input, Item, Type, printed};
use crate::notation::Written;
use crate::origins::ValuePath;
use crate::placeholders::{Part, Place, is_in_vcard_value, parts, parts_with_signs};
use crate::prices::{self, Price};
use crate::record::Datum;
use crate::scope::{Binder, Binding, Scope};
use crate::slips;
use crate::variables::{Kind, Variable};

/// The size, with samples substituted, up to which the check builds a tree.
const MAX_CHECKED_BYTES: usize = 2 << 20;
/// The filters whose result a reader recognises as their input.
const TIDYING_FILTERS: [&str; 6] = ["striptags", "trim", "upper", "lower", "title", "capitalize"];

/// The fields of the template that values went into, each with the value of its first placeholder. `None`: an expression
/// combined several.
pub(crate) type Filled = BTreeMap<String, Option<ValuePath>>;

/// A variable, a parameter, or a field of a repeat's item.
pub(super) struct Declared<'a> {
    pub(super) variable: &'a Variable,
    pub(super) value: &'a Datum,
    /// The level of the repeat that it varies with, or 0.
    level: usize,
    is_parameter: bool,
}

impl<'a> Expansion<'a> {
    /// Looks up `name` or `alias.field`. The result borrows the `bindings`, so that the expansion can change meanwhile.
    pub(super) fn declared<'b>(
        &self,
        name: &str,
        bindings: Option<&'b Binding>,
    ) -> Option<Declared<'b>>
    where
        'a: 'b,
    {
        let scope = Scope {
            variables: &self.values.variables,
            innermost: bindings,
        };
        let Some((alias, field)) = name.split_once('.') else {
            if let Some(parameter) = scope.parameter(name) {
                return Some(Declared {
                    variable: parameter.variable,
                    value: parameter.value,
                    level: parameter.argument.provenance.level,
                    is_parameter: true,
                });
            }
            if scope.is_in_definition() {
                scope.variable(name)?;
            }
            let (variable, value) = self.values.get(name)?;
            return Some(Declared {
                variable,
                value,
                level: 0,
                is_parameter: false,
            });
        };
        let binding = scope.get(alias)?;
        let (Binder::Repeat(_), Type::Item(fields)) = (&binding.binder, &binding.bound.ty) else {
            return None;
        };
        let (variable, value) = match binding.bound.value.downcast_object_ref::<Item>() {
            Some(item) => item.record.get(field)?,
            None => (fields.get(field)?, &Datum::Null),
        };
        Some(Declared {
            variable,
            value,
            level: binding.bound.provenance.level,
            is_parameter: false,
        })
    }

    /// The value that `name` stands for, if it is declared, or a `let` for such a name. [`TIDYING_FILTERS`] may follow it.
    pub(super) fn named_value(&self, mut name: &str) -> Option<ValuePath> {
        while let Some((input, filter)) = name.rsplit_once('|')
            && TIDYING_FILTERS.contains(&filter.trim())
        {
            name = input.trim_end();
        }
        let Some(declared) = self.declared(name, self.bindings.as_deref()) else {
            return match &self.scope().get(name)?.binder {
                Binder::Let { renamed } => renamed.clone(),
                Binder::Repeat(_) | Binder::Canvas | Binder::Use(_) => None,
            };
        };
        let name = declared.variable.name.clone();
        Some(match declared.level {
            _ if declared.is_parameter => ValuePath::Parameter(name),
            0 => ValuePath::Variable(name),
            level => ValuePath::Field { level, name },
        })
    }

    /// Whether `value` is that of a required text, and is blank.
    pub(super) fn is_blank_required(&self, value: &ValuePath) -> bool {
        let bindings = self.bindings.as_deref();
        let is_blank = |name: &str| {
            self.declared(name, bindings).is_some_and(|declared| {
                declared.variable.default.is_none()
                    && matches!(declared.variable.kind, Kind::Text { .. })
                    && matches!(declared.value, Datum::Text(text) if text.trim().is_empty())
            })
        };
        match value {
            ValuePath::Variable(name) => is_blank(name),
            ValuePath::Parameter(name) => {
                let parameter = self.scope().parameter(name);
                parameter.is_some_and(|parameter| parameter.argument.is_blank_required)
            }
            ValuePath::Field { level, name } => {
                let mut bound = bindings.into_iter().flat_map(Binding::chain);
                bound.any(|binding| {
                    binding.bound.provenance.level == *level
                        && is_blank(&format!("{}.{name}", binding.name))
                })
            }
        }
    }

    /// The path of a value in the current copy.
    pub(super) fn value_path(&self, value: Option<ValuePath>) -> Option<String> {
        self.origins.value_path(&value?, self.copy)
    }

    /// `value` with its placeholders replaced. `None` omits it.
    pub(super) fn fill(&mut self, value: &Value, place: Place, path: &str) -> Option<Value> {
        self.fill_as(value, place, path, None)
    }

    /// The same for an item of an array, whose directives have been applied.
    pub(super) fn fill_item(
        &mut self,
        value: &Value,
        place: Place,
        path: &str,
        role: Role,
    ) -> Option<Value> {
        self.fill_as(value, place, path, Some(role))
    }

    fn fill_as(
        &mut self,
        value: &Value,
        place: Place,
        path: &str,
        role: Option<Role>,
    ) -> Option<Value> {
        if self.must_stop() {
            return None;
        }
        self.size.1 += 2;
        let filled = match value {
            Value::String(text) if text.contains("{{") => self.substitute(text, place, path)?,
            Value::Array(items) => {
                let array = self.array(items, path, Role::Other, |this, one, path| {
                    this.fill_item(one, place, path, Role::Other)
                });
                if array.is_empty() && !items.is_empty() && is_keyframe_track(path) {
                    return None;
                }
                Value::Array(array)
            }
            Value::Object(fields) => {
                let takes_layers = role.is_some_and(|role| role != Role::Group);
                match takes_layers.then(|| self.layered(value, path)).flatten() {
                    Some(item) => self.fill_layered(&item, place),
                    None => self.fill_object(fields, place, path, role),
                }
            }
            other => {
                self.size.1 += other.as_str().map_or(0, str::len);
                self.budget.copy(other)?
            }
        };
        (!self.budget.is_exhausted()).then_some(filled)
    }

    fn fill_object(
        &mut self,
        fields: &Map<String, Value>,
        place: Place,
        path: &str,
        role: Option<Role>,
    ) -> Value {
        let has_directives = role.is_some_and(|role| role != Role::Group);
        let gets_tag = role.is_some_and(|role| role != Role::Other);
        let fields = fields
            .iter()
            .filter(|(key, _)| !(has_directives && DIRECTIVES.contains(&key.as_str())));
        let capacity = fields.clone().count() + usize::from(gets_tag);
        let mut object = self.budget.object(capacity).unwrap_or_default();
        for (key, value) in fields {
            if let Some((key, value)) = self.fill_field(key, value, place, path) {
                object.insert(key, value);
            }
        }
        Value::Object(object)
    }

    fn fill_layered(&mut self, item: &Layered<'a, '_>, place: Place) -> Value {
        // It may get a tag.
        let mut object = self
            .budget
            .object(item.field_count() + 1)
            .unwrap_or_default();
        self.each_field(item, |this, key, value, owner| {
            object.extend(this.fill_field(key, value, place, owner));
        });
        self.check_replaced(item, place, None);
        Value::Object(object)
    }

    fn fill_field(
        &mut self,
        key: &str,
        value: &Value,
        place: Place,
        path: &str,
    ) -> Option<(String, Value)> {
        self.size.1 += key.len();
        self.budget.spend(key.len());
        let path = member(path, key);
        let mut value = self.fill(value, place.child(key), &path);
        if let Some(value) = value.as_mut().filter(|_| place == Place::Other) {
            self.qualify_ids(key, value);
        }
        if place == Place::Pronunciations && key.contains("{{") && !self.must_stop() {
            let phrase = self.substitute(key, Place::Text, &path)?;
            return Some((phrase.as_str()?.to_owned(), value?));
        }
        Some((key.to_owned(), value?))
    }

    pub(super) fn substitute(
        &mut self,
        template: &str,
        mut place: Place,
        path: &str,
    ) -> Option<Value> {
        let literal = template.split("{{").next().unwrap_or_default();
        let collects_drawn = self.keeps_all
            && self.reads.is_none()
            && slips::DRAWN.iter().any(|field| path.ends_with(field));
        let mut is_recorded = self.keeps_all || self.filled.contains_key(path);
        let bindings = self.bindings.clone();
        let mut text = String::new();
        let is_qr = place == Place::Text && path.ends_with(".qr") && self.reads.is_none();
        let mut literals = String::new();
        let signs = LazyCell::new(|| Vec::from_iter(parts_with_signs(template)));
        let is_text = place == Place::Text && !is_qr;
        let sign_at = |index: usize| is_text.then(|| signs[index].1).flatten();
        let has_magnitude = |index: usize| match &signs[index + 1..] {
            [(Part::Literal(after), _), _, ..] if after.trim_matches(' ').is_empty() => true,
            [(Part::Literal(after), _), ..] => prices::starts_with_magnitude(after),
            rest => !rest.is_empty(),
        };
        let mut parts = parts(template).enumerate().peekable();
        while let Some((index, part)) = parts.next() {
            let length = text.len();
            match part {
                Part::Literal(literal) => {
                    text.push_str(literal);
                    if is_qr {
                        literals.push_str(literal);
                        place = Place::in_qr(&literals);
                    }
                }
                Part::Unclosed => {
                    let message =
                        r"a placeholder has no closing }} or quote; write \{{ for literal braces";
                    self.reject(path, ViolationCode::Type, message);
                    return None;
                }
                Part::Placeholder(name) => {
                    let is_whole = index == 0 && parts.peek().is_none();
                    let mut source = None;
                    let mut computed;
                    if collects_drawn && let Some(drawn) = self.value_path(self.named_value(name)) {
                        self.drawn.insert(slips::unindexed(&drawn));
                    }
                    let level;
                    let is_scaled;
                    let mut is_result = false;
                    let declared = self.declared(name, bindings.as_deref());
                    let (kind, value) = if let Some(declared) = declared {
                        let Declared {
                            variable, value, ..
                        } = declared;
                        level = declared.level;
                        let parameter = declared.is_parameter.then(|| self.scope().parameter(name));
                        is_scaled = parameter
                            .flatten()
                            .is_some_and(|one| one.argument.provenance.is_scaled);
                        self.note_declared(name, is_whole);
                        let default = variable.default.as_ref().filter(|_| {
                            matches!(variable.kind, Kind::Url) && value.is_empty_text()
                        });
                        (&variable.kind, default.unwrap_or(value))
                    } else {
                        self.check_whitespace_control(template, name, path)?;
                        computed = self.compute(name, path)?;
                        level = computed.provenance.level;
                        if let Some(reads) = &mut self.reads {
                            reads.include(computed.provenance.clone(), is_whole);
                        }
                        source = computed.provenance.source;
                        is_scaled = computed.provenance.is_scaled;
                        if matches!(computed.value, Datum::Number(..))
                            && !(is_whole && place.takes_type())
                        {
                            is_result = true;
                            let may_be_price = name.contains('.') && sign_at(index).is_some();
                            let field = may_be_price.then(|| self.field_value(name, path));
                            if let Some(price @ Datum::Number(_, Written::Cents)) = field.flatten()
                            {
                                computed.value = price;
                            }
                        }
                        (&computed.kind, &computed.value)
                    };
                    let printed = match value {
                        Datum::Number(number, written) => {
                            let price =
                                number
                                    .as_f64()
                                    .zip(sign_at(index))
                                    .map(|(amount, sign)| Price {
                                        amount,
                                        written: *written,
                                        sign,
                                        is_scaled,
                                        has_magnitude: has_magnitude(index),
                                    });
                            let price = price.as_ref().and_then(Price::text);
                            price.or_else(|| is_result.then(|| printed(&number.clone().into())))
                        }
                        Datum::Text(text)
                            if is_qr
                                && text.contains(['\r', '\n'])
                                && !name.contains(r"\n")
                                && !name.contains('\n')
                                && is_in_vcard_value(&literals) =>
                        {
                            Some(text.replace("\r\n", "\n").replace(['\r', '\n'], r"\n"))
                        }
                        _ => None,
                    };
                    let printed = printed.map(|text| Datum::Text(text.into()));
                    let value = printed.as_ref().unwrap_or(value);
                    if matches!(value, Datum::Text(text) if text.trim().is_empty()) {
                        self.lint_empty(name, source.clone(), path, is_whole);
                    }
                    let time = &mut self.repeated_time;
                    time.varies |= level == time.level && path.starts_with(&time.path);
                    if let Some(reason) = place.rejects(kind, is_whole, literal) {
                        self.reject(
                            path,
                            ViolationCode::UnsupportedCombination,
                            format!("{{{{{name}}}}}: {reason}"),
                        );
                    } else if !self.budget.is_exhausted()
                        && let Err(reason) = place.append(&mut text, kind, value)
                    {
                        let source = source.or_else(|| self.named_value(name));
                        let blamed = self.value_path(source);
                        self.reject(
                            blamed.as_deref().unwrap_or(path),
                            ViolationCode::Range,
                            format!("{path}: {reason}"),
                        );
                    } else if !is_recorded {
                        self.record(path, source.or_else(|| self.named_value(name)));
                        is_recorded = true;
                    }
                    self.lint_html(&text[length..], kind, path);
                    if is_whole && (value.is_null() || place.takes_type()) {
                        self.count_text(text.len());
                        return (!self.budget.is_exhausted()).then(|| value.to_scalar())?;
                    }
                }
            }
            self.count_text(text.len() - length);
            if self.must_stop() {
                return None;
            }
        }
        Some(text.into())
    }

    /// Adds a variable, a parameter or `alias.field` to the `reads` that are being collected.
    fn note_declared(&mut self, name: &str, is_only: bool) {
        if self.reads.is_none() {
            return;
        }
        let input = match name.split_once('.') {
            Some((owner, name)) => Input::Field {
                owner: owner.to_owned(),
                name: name.to_owned(),
            },
            None if self.scope().parameter(name).is_some() => Input::Parameter(name.to_owned()),
            None => Input::Variable(name.to_owned()),
        };
        let provenance = self.provenance_of(&input).unwrap_or_default();
        if let Some(reads) = &mut self.reads {
            reads.include(provenance, is_only);
        }
    }

    pub(super) fn record(&mut self, path: &str, source: Option<ValuePath>) {
        let source_bytes = match &source {
            Some(
                ValuePath::Variable(name)
                | ValuePath::Parameter(name)
                | ValuePath::Field { name, .. },
            ) => name.len(),
            None => 0,
        };
        self.budget.spend(ENTRY_BYTES + path.len() + source_bytes);
        self.filled.insert(path.to_owned(), source);
    }

    fn count_text(&mut self, bytes: usize) {
        self.size.1 += bytes;
        // A string's capacity doubles.
        self.budget.spend(2 * bytes);
        if self.keeps_all && self.size.1 > MAX_CHECKED_BYTES {
            self.budget.exhaust();
        }
    }
}

/// Whether `path` is like `keyframes.x` or `trim_keyframes`. Such an array must not be empty, but may be absent.
fn is_keyframe_track(path: &str) -> bool {
    path.ends_with("_keyframes") || path.rsplit('.').nth(1) == Some("keyframes")
}
