//! Objects of the contract. [`object!`] makes three things of one description: the struct that the
//! rest of the program uses, the code that reads it from JSON, and its documentation.

mod macros;

use std::sync::OnceLock;

use serde_json::{Map, Value, json};

pub(crate) use self::macros::{
    json_name, member_type, member_value, object, presence, support, tag,
};
use super::misfit::type_name;
use super::references::Referent;
use super::report::{Report, member};
use super::suggest::{field_for, unsupported};
use crate::contract::Elements;
use crate::{Limits, ViolationCode};

/// What a field takes, as documents show it.
pub(crate) trait Described: Sync {
    /// Whether the member has no JSON field of its own.
    fn is_hidden(&self) -> bool {
        false
    }

    /// What its value refers to.
    fn referent(&self) -> Option<Referent> {
        None
    }

    /// Its JSON Schema. Objects that it refers to are added to `definitions`.
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value;

    /// Names that it takes and that this build does not render.
    fn refused(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// A right value that is the default of no field.
    #[cfg(test)]
    fn another(&self) -> Value;
}

/// What a field takes, and how it is read.
pub(crate) trait Kind: Described {
    /// What it is read into.
    type Given: PartialEq + Clone + std::fmt::Debug;

    /// Reads `value`, which is not null. `None`: it is wrong, and the report says why.
    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given>;

    /// The value of an `implied` member whose field is absent.
    fn implied(&self) -> Option<Self::Given> {
        None
    }

    /// The name in `given` that this build does not render.
    fn unrendered(&self, _given: &Self::Given) -> Option<&'static str> {
        None
    }
}

/// The type of a struct's member. While a request is checked, parts of it may be missing.
pub(crate) trait Part: Sized {
    /// The same with parts missing.
    type Given: PartialEq + Clone + std::fmt::Debug;

    /// The whole; `None` while something is missing that has to be there.
    fn build(given: Self::Given) -> Option<Self>;
}

/// An object that [`object!`] describes.
pub(crate) trait Object: Part {
    /// Its description.
    const TABLE: &'static Table;

    /// Reads each of its fields.
    fn read(reader: &mut Reader<'_, '_, '_>) -> Self::Given;
}

impl<T: Part> Part for Option<T> {
    type Given = Option<T::Given>;

    fn build(given: Self::Given) -> Option<Self> {
        given.map_or(Some(None), |given| T::build(given).map(Some))
    }
}

/// A group that applies only in some places. The code that knows the place reads it.
impl<T: Object> Object for Option<T> {
    const TABLE: &'static Table = T::TABLE;

    fn read(_: &mut Reader<'_, '_, '_>) -> Self::Given {
        None
    }
}

/// An object as documents show it.
pub(crate) struct Table {
    /// Its name.
    pub(crate) name: &'static str,
    /// The field `type`, where that tells it from other objects. Whoever chooses the object reads it.
    pub(crate) tag: Option<&'static Field>,
    /// Its own fields.
    pub(crate) fields: &'static [Field],
    /// Fields that it shares with other objects.
    pub(crate) groups: &'static [Group],
}

/// Fields that several objects have.
#[derive(Clone, Copy)]
pub(crate) struct Group {
    /// The fields.
    pub(crate) table: &'static Table,
    /// What is different about some of them in this object.
    pub(crate) changes: &'static [Change],
}

/// One field.
#[derive(Clone, Copy)]
pub(crate) struct Field {
    /// Its name in JSON.
    pub(crate) name: &'static str,
    /// What it is about.
    pub(crate) doc: &'static str,
    /// Whether it may be left out.
    pub(crate) presence: Presence,
    /// Whether this build renders values other than the default.
    pub(crate) is_rendered: bool,
    /// What it takes.
    pub(crate) kind: &'static dyn Described,
}

/// Whether a field may be left out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Presence {
    /// It must be there.
    Required,
    /// Its absence has a meaning of its own.
    Optional,
    /// Its absence means this JSON.
    Default(&'static str),
}

/// A field of a group that is different in one object.
#[derive(Clone, Copy)]
pub(crate) struct Change {
    /// The field.
    pub(crate) name: &'static str,
    /// Whether it may be left out there.
    pub(crate) presence: Presence,
    /// Whether it is rendered there.
    pub(crate) is_rendered: bool,
    /// `false`: another group of the object describes it.
    pub(crate) is_listed: bool,
}

impl Change {
    /// The optional field `name` is in another group too, which describes it.
    pub(crate) const fn shadowed(name: &'static str) -> Self {
        Self {
            name,
            presence: Presence::Optional,
            is_rendered: true,
            is_listed: false,
        }
    }

    /// `name` must be there.
    pub(crate) const fn required(name: &'static str) -> Self {
        Self {
            name,
            presence: Presence::Required,
            is_rendered: true,
            is_listed: true,
        }
    }

    /// Values of `name` other than its default, `json`, are rejected.
    pub(crate) const fn fixed(name: &'static str, json: &'static str) -> Self {
        Self {
            name,
            presence: Presence::Default(json),
            is_rendered: false,
            is_listed: true,
        }
    }

    /// The absence of `name` means `json`.
    pub(crate) const fn default(name: &'static str, json: &'static str) -> Self {
        Self {
            name,
            presence: Presence::Default(json),
            is_rendered: true,
            is_listed: true,
        }
    }
}

impl Table {
    /// Whether [`Self::fields`] has one of this name.
    pub(crate) fn has(&self, name: &str) -> bool {
        let mut own = self.tag.into_iter().chain(self.fields);
        own.any(|field| field.name == name && !field.kind.is_hidden())
            || self.groups.iter().any(|group| group.table.has(name))
    }

    /// Every field, as it is in this object.
    pub(crate) fn fields(&self) -> Vec<Field> {
        let mut fields: Vec<Field> = self.tag.into_iter().chain(self.fields).copied().collect();
        fields.retain(|field| !field.kind.is_hidden());
        for group in self.groups {
            fields.extend(group.table.fields().into_iter().filter_map(|field| {
                let change = group
                    .changes
                    .iter()
                    .find(|change| change.name == field.name);
                change.map_or(Some(field), |change| {
                    change.is_listed.then_some(Field {
                        presence: change.presence,
                        is_rendered: change.is_rendered,
                        ..field
                    })
                })
            }));
        }
        fields
    }
}

/// The one name that the field `type` of an object has.
pub(crate) struct Tag(pub(crate) &'static str);

impl Described for Tag {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({ "enum": [self.0] })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!(self.0)
    }
}

/// An object of a request whose fields are being read.
pub(crate) struct Reader<'a, 'r, 'l> {
    object: &'static str,
    map: &'a Map<String, Value>,
    /// The [`sieve_bit`] of each key. Most fields are absent, and this shows it without hashing their names.
    sieve: u128,
    path: &'a str,
    changes: &'static [Change],
    /// Changes by the element's type or parent, which take precedence.
    overrides: &'a [Change],
    report: &'r mut Report<'l>,
}

impl<'a, 'l> Reader<'a, '_, 'l> {
    /// The next field of `fields`, which takes `kind`. `None`: it is absent without a default, or wrong,
    /// which is then in the report. `usual` keeps the field's own default once that is parsed.
    pub(crate) fn next<K: Kind>(
        &mut self,
        fields: &mut std::slice::Iter<'static, Field>,
        kind: &K,
        usual: &OnceLock<Option<K::Given>>,
    ) -> Option<K::Given> {
        let field = fields.next()?;
        let change = self
            .overrides
            .iter()
            .chain(self.changes)
            .find(|change| change.name == field.name);
        let (presence, is_rendered) = change
            .map_or((field.presence, field.is_rendered), |change| {
                (change.presence, change.is_rendered)
            });

        let value = if self.sieve & sieve_bit(field.name) == 0 {
            None
        } else {
            self.map
                .get(field.name)
                .filter(|value| !is_absent(field.name, value))
        };
        let Some(value) = value else {
            return match presence {
                Presence::Default(json) if change.is_none() => {
                    usual.get_or_init(|| default(kind, json)).clone()
                }
                Presence::Default(json) => default(kind, json),
                Presence::Optional => kind.implied(),
                Presence::Required if kind.is_hidden() => None,
                Presence::Required => {
                    let message = format!("{} requires the field {}", self.object, field.name);
                    let path = member(self.path, field.name);
                    self.report
                        .violation(&path, ViolationCode::Required, message);
                    None
                }
            };
        };
        let path = member(self.path, field.name);
        let given = kind.read(value, &path, self.report)?;
        let is_default = || match presence {
            Presence::Default(json) => default(kind, json).as_ref() == Some(&given),
            Presence::Optional | Presence::Required => false,
        };
        let refused = if is_rendered || is_default() {
            kind.unrendered(&given)
                .map(|name| format!("{} {name}", field.name))
        } else {
            Some(field.name.to_owned())
        };
        if let Some(what) = refused {
            let message = unsupported(&what, field.doc);
            self.report
                .violation(&path, ViolationCode::UnsupportedFeature, message);
        }
        Some(given)
    }

    /// Checks a field that has no member, and records that the request has it.
    pub(crate) fn late<K: Kind>(&mut self, name: &str, kind: &K) {
        if self.sieve & sieve_bit(name) != 0
            && let Some(value) = self.map.get(name).filter(|value| !value.is_null())
        {
            let path = member(self.path, name);
            kind.read(value, &path, self.report);
            self.report.late_field.get_or_insert(path);
        }
    }

    /// The fields of a group, with what is different about them here.
    pub(crate) fn group<T: Object>(&mut self, changes: &'static [Change]) -> T::Given {
        T::read(&mut Reader {
            object: self.object,
            map: self.map,
            sieve: self.sieve,
            path: self.path,
            changes,
            overrides: self.overrides,
            report: &mut *self.report,
        })
    }
}

/// One bit that depends on the length and the first letter of a name.
fn sieve_bit(name: &str) -> u128 {
    1 << bucket(name)
}

/// The number of values of [`bucket`].
pub(crate) const BUCKETS: usize = 128;

/// A cheap hash of a field's name.
pub(crate) fn bucket(name: &str) -> usize {
    match name.as_bytes() {
        [first, rest @ ..] => (usize::from(*first) * 13 + rest.len()) % BUCKETS,
        [] => 0,
    }
}

/// What the absence of a field means.
fn default<K: Kind>(kind: &K, json: &str) -> Option<K::Given> {
    let value = serde_json::from_str(json).ok()?;
    kind.read(&value, "", &mut Report::new(&Limits::none()))
}

/// What a field of type `T` takes, for its description.
pub(crate) const fn described<T: Part, K: Kind<Given = T::Given>>(
    kind: &'static K,
) -> &'static dyn Described {
    kind
}

/// Reads `value` as the object `T`. `None`: it is no object, or there is no room for more violations.
pub(crate) fn read<T: Object>(
    value: &Value,
    path: &str,
    report: &mut Report<'_>,
) -> Option<T::Given> {
    Some(T::read(&mut reader(T::TABLE, &[], value, path, report)?))
}

/// Starts reading `value`, whose fields must be in `table`. `None`: as for [`read`].
pub(crate) fn reader<'a, 'r, 'l>(
    table: &'static Table,
    overrides: &'a [Change],
    value: &'a Value,
    path: &'a str,
    report: &'r mut Report<'l>,
) -> Option<Reader<'a, 'r, 'l>> {
    reader_except(None, table, overrides, value, path, report)
}

/// The same for an object with an `extra` field, which the caller reads.
pub(crate) fn reader_except<'a, 'r, 'l>(
    extra: Option<&str>,
    table: &'static Table,
    overrides: &'a [Change],
    value: &'a Value,
    path: &'a str,
    report: &'r mut Report<'l>,
) -> Option<Reader<'a, 'r, 'l>> {
    let Value::Object(map) = value else {
        let message = format!("must be an object, not {}", type_name(value));
        report.violation(path, ViolationCode::Type, message);
        return None;
    };
    for name in map
        .keys()
        .filter(|name| !table.has(name) && extra != Some(name.as_str()))
    {
        if report.is_full() {
            return None;
        }
        let (suggestion, advice) =
            field_for(name, table.fields().iter().map(|field| field.name)).unzip();
        let mut message = format!("unknown field in {}", table.name);
        if let Some(meant) = suggestion {
            message = format!("{message}; did you mean {meant}?");
            message.extend(advice.flatten().map(|advice| format!(" {advice}")));
        } else if let Some(others) = table.tag.and_then(|_| Elements::types_with(name)) {
            message = format!("{message}; {name} is a field of {others}");
        }
        let is_directive = match name.as_str() {
            "let" | "repeat" => map[name].is_object(),
            "use" | "variants" => true,
            _ => false,
        };
        if is_directive {
            message += "; it needs a template with `variables`, which may be {}, and applies to array items other than groups";
        } else if name == "time_zone" {
            message +=
                "; it belongs at the top level of a template with `variables`, which may be {}";
        }
        let path = member(path, name);
        report.suggesting(&path, ViolationCode::UnknownField, message, suggestion);
    }
    Some(Reader {
        object: table.name,
        overrides,
        map,
        sieve: map.keys().fold(0, |sieve, name| sieve | sieve_bit(name)),
        path,
        changes: &[],
        report,
    })
}

/// For tests: the object that `fields` describe, with the defaults of the others.
///
/// # Panics
/// The fields are invalid.
#[expect(private_bounds, reason = "only this crate declares objects")]
pub fn example<T: Object>(fields: &Value) -> T {
    let limits = Limits::default();
    let mut report = Report::new(&limits);
    let given = read::<T>(fields, "", &mut report).expect("an object");
    assert_eq!(report.violations, [], "{fields}");
    T::build(given).expect("every required field")
}

/// Whether a field counts as absent: it is null, or is a name that an empty cell has left blank.
pub(crate) fn is_absent(field: &str, value: &Value) -> bool {
    match value {
        Value::String(name) => {
            matches!(field, "font_family" | "animation_preset") && name.trim().is_empty()
        }
        _ => value.is_null(),
    }
}
