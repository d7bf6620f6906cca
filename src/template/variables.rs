//! Declarations of variables, and the values that they accept.

use std::sync::Arc;

use framelane_composition::{Violation, ViolationCode, item, member};
use icu_properties::CodePointSetData;
use icu_properties::props::XidContinue;
use serde_json::{Map, Value, json};

use super::expression::parse_order;
use super::fields::{Fields, unknown, violation, wrong_type};
use super::notation::Written;
use super::placeholders::sole_placeholder;
use super::record::{Datum, Entry, Fallback, Record};
use super::{Missing, notation};

const MAX_VARIABLES: usize = 100;
// A set of variables is kept in the bits of a `u128`.
const _: () = assert!(MAX_VARIABLES <= 128);
/// The default of a list's `max_items`.
pub(super) const MAX_ITEMS: usize = 1000;
pub(super) const HIGHEST_MAX_ITEMS: usize = 20_000;
const MAX_ALIASES: usize = 8;
const MAX_LIST_LEVELS: usize = 2;
/// Violations after which no further declaration or list item is read.
const MAX_ERRORS: usize = 1000;
pub(crate) const TYPES: [&str; 9] = [
    "text", "number", "date", "duration", "boolean", "color", "url", "enum", "list",
];

#[derive(Debug, Clone)]
pub(super) enum Kind {
    Text { max_length: Option<usize> },
    Number { min: Option<f64>, max: Option<f64> },
    Date { order: Option<String> },
    Duration { min: Option<f64>, max: Option<f64> },
    Boolean,
    Color,
    Url,
    Enum(Vec<String>),
    List(Variables),
}

#[derive(Debug, Clone)]
pub(super) struct Variable {
    pub(super) name: String,
    pub(super) kind: Kind,
    /// `None`: it is required.
    pub(super) default: Option<Datum>,
    pub(super) example: Option<Datum>,
    /// Any value of its type.
    pub(super) sample: Datum,
    /// Other column names for a list's field, in order of preference.
    pub(super) aliases: Vec<String>,
}

/// The variables of a template, or the fields of a list's items with its `max_items`.
#[derive(Debug, Clone, Default)]
pub(super) struct Variables(pub(super) Arc<[Variable]>, Option<usize>);

/// `level` counts the lists around the declaration.
fn read_aliases(fields: &mut Fields<'_>, level: usize) -> Vec<String> {
    let aliases: Vec<String> = fields.optional("aliases").unwrap_or_default();
    if level == 0 && !aliases.is_empty() {
        let message = "only the fields of a list can have aliases";
        fields.reject("aliases", ViolationCode::UnsupportedCombination, message);
    }
    if aliases.len() > MAX_ALIASES || aliases.iter().any(|alias| !(1..=64).contains(&alias.len())) {
        let message = format!("must have at most {MAX_ALIASES} names of 1 to 64 bytes");
        fields.reject("aliases", ViolationCode::Range, message);
    }
    aliases
}

pub(super) fn is_name(name: &str) -> bool {
    name.len() <= 64
        && name.starts_with(|c: char| !c.is_numeric())
        && name.chars().all(|c| is_word_character(c) || c == '_')
}

/// Letters and digits, with the combining marks that scripts such as Devanagari and Thai need.
pub(super) fn is_word_character(character: char) -> bool {
    character.is_alphanumeric()
        || !character.is_ascii() && CodePointSetData::new::<XidContinue>().contains(character)
}

impl Variables {
    /// `level` is the number of lists around them.
    pub(super) fn read(
        declared: &Value,
        path: &str,
        level: usize,
        errors: &mut Vec<Violation>,
    ) -> Self {
        let Some(declared) = declared.as_object() else {
            errors.push(wrong_type(path, "an object", declared));
            return Self::default();
        };
        if declared.len() > MAX_VARIABLES {
            let message = format!(
                "{} variables exceed the limit of {MAX_VARIABLES}",
                declared.len()
            );
            errors.push(violation(path, ViolationCode::LimitExceeded, message));
            return Self::default();
        }
        let read = |(name, declaration): (&String, _)| {
            if errors.len() >= MAX_ERRORS {
                return None;
            }
            Variable::read(name, declaration, &member(path, name), level, errors)
        };
        Self(declared.iter().filter_map(read).collect(), None)
    }

    pub(super) fn only(variable: &Variable) -> Self {
        Self([variable.clone()].into(), None)
    }

    /// The limit of the list that has these fields.
    pub(super) fn max_items(&self) -> usize {
        self.1.unwrap_or(MAX_ITEMS)
    }

    /// Whether both are one declaration.
    pub(super) fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    /// The items for an array of scalars, if these fields have only one, or one that is required. Blanks give none.
    pub(super) fn items_of_scalars(&self, scalars: &[Value]) -> Option<Value> {
        let mut required = self
            .0
            .iter()
            .filter(|field| field.default.is_none() || self.0.len() == 1);
        let field = required.next().filter(|_| required.next().is_none())?;
        let is_scalar = |value: &Value| !value.is_object() && !value.is_array();
        if scalars.is_empty() || scalars.len() > self.max_items() || !scalars.iter().all(is_scalar)
        {
            return None;
        }
        let values = scalars.iter().map(|value| {
            value
                .as_str()
                .map_or_else(|| value.clone(), |text| text.trim().into())
        });
        let items = values.filter(|value| !value.is_null() && value != "");
        Some(items.map(|value| json!({&field.name: value})).collect())
    }

    pub(super) fn has_dates(&self) -> bool {
        self.0.iter().any(|variable| match &variable.kind {
            Kind::List(fields) => fields.has_dates(),
            kind => matches!(kind, Kind::Date { .. }),
        })
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> + Clone {
        self.0.iter().map(|variable| variable.name.as_str())
    }

    pub(super) fn get(&self, name: &str) -> Option<&Variable> {
        self.0.iter().find(|variable| variable.name == name)
    }

    /// A value for every variable. Of the objects in `given`, the first that has a value counts.
    pub(super) fn complete(
        &self,
        given: &[&Map<String, Value>],
        missing: Missing,
        path: &str,
        errors: &mut Vec<Violation>,
    ) -> Record {
        let names = given.iter().flat_map(|values| values.keys());
        for name in names
            .filter(|name| self.get(name).is_none())
            .take(MAX_VARIABLES)
        {
            errors.push(unknown(
                &member(path, name),
                ViolationCode::UnknownField,
                "variable",
                name,
                self.names(),
            ));
        }
        let fallback = if missing == Missing::Reject {
            Fallback::Default
        } else if given.iter().all(|values| values.is_empty()) {
            Fallback::ExampleOrDefault
        } else {
            // A preview with values shows what their render would.
            Fallback::DefaultOrExample
        };
        let mut entries = Vec::new();
        for (index, variable) in self.0.iter().enumerate() {
            let Variable { name, kind, .. } = variable;
            if let Some(value) = variable.value_in(given) {
                let value = kind.accept(value, missing, &member(path, name), errors);
                entries.push(Entry { index, value });
            } else if missing != Missing::Sample && fallback.of(variable).is_none() {
                errors.push(violation(
                    &member(path, name),
                    ViolationCode::Required,
                    format!("{name} is required"),
                ));
            }
        }
        Record {
            variables: self.clone(),
            given: entries.into(),
            fallback,
        }
    }

    /// The variables that have no value in `given`, no example, and no default but null.
    pub(super) fn unset(&self, given: &[&Map<String, Value>]) -> Vec<&str> {
        let unset = self.0.iter().filter(|variable| {
            let mut values = given.iter().filter_map(|values| values.get(&variable.name));
            let mut declared = variable.fallbacks();
            values.all(|value| variable.kind.is_absent(value)) && declared.all(Datum::is_null)
        });
        unset.map(|variable| variable.name.as_str()).collect()
    }

    pub(super) fn samples(&self) -> Record {
        Record {
            variables: self.clone(),
            given: Box::default(),
            fallback: Fallback::Nothing,
        }
    }
}

impl Variable {
    /// Its example and its default.
    pub(super) fn fallbacks(&self) -> impl Iterator<Item = &Datum> + Clone {
        self.example.iter().chain(&self.default)
    }

    /// Its value in the first object that has one.
    pub(super) fn value_in<'a>(&self, given: &[&'a Map<String, Value>]) -> Option<&'a Value> {
        let mut values = given.iter().filter_map(|values| values.get(&self.name));
        values.find(|value| !self.kind.is_absent(value))
    }

    fn read(
        name: &str,
        declaration: &Value,
        path: &str,
        level: usize,
        errors: &mut Vec<Violation>,
    ) -> Option<Self> {
        if !is_name(name) {
            let message = "a variable's name has up to 64 letters, digits and underscores, and does not start with a digit";
            errors.push(violation(path, ViolationCode::Range, message));
        }
        let mut fields = Fields::of(declaration, path);
        let kind = match fields.required::<String>("type").as_str() {
            "text" => Kind::Text {
                max_length: fields.optional("max_length"),
            },
            "number" => Kind::Number {
                min: fields.optional("min"),
                max: fields.optional("max"),
            },
            "date" => Kind::Date {
                order: fields.optional("order"),
            },
            "duration" => Kind::Duration {
                min: fields.optional("min"),
                max: fields.optional("max"),
            },
            "boolean" => Kind::Boolean,
            "color" => Kind::Color,
            "url" => Kind::Url,
            "enum" => Kind::Enum(fields.required("options")),
            "list" if level < MAX_LIST_LEVELS => {
                let declared = fields.raw("fields").unwrap_or(&Value::Null);
                let declared =
                    Variables::read(declared, &member(path, "fields"), level + 1, errors);
                let mut max_items = fields.optional::<usize>("max_items");
                if let Some(count) =
                    max_items.take_if(|count| !(1..=HIGHEST_MAX_ITEMS).contains(&*count))
                {
                    let message = format!("must be from 1 to {HIGHEST_MAX_ITEMS}, not {count}");
                    fields.reject("max_items", ViolationCode::Range, message);
                }
                Kind::List(Variables(declared.0, max_items))
            }
            "list" => {
                errors.push(violation(
                    path,
                    ViolationCode::LimitExceeded,
                    format!("lists exceed the limit of {MAX_LIST_LEVELS} levels"),
                ));
                return None;
            }
            other => {
                errors.push(match declaration {
                    Value::Object(_) => unknown(
                        &member(path, "type"),
                        ViolationCode::Enum,
                        "type",
                        other,
                        TYPES.into_iter(),
                    ),
                    _ => wrong_type(path, r#"an object such as {"type": "text"}"#, declaration),
                });
                return None;
            }
        };
        match &kind {
            Kind::Number {
                min: Some(min),
                max: Some(max),
            }
            | Kind::Duration {
                min: Some(min),
                max: Some(max),
            } if min > max => {
                fields.reject("max", ViolationCode::Conflict, "must not be below min");
            }
            Kind::Date { order: Some(order) } if sole_placeholder(order).is_none() => {
                if let Err(message) = parse_order(order) {
                    fields.reject("order", ViolationCode::Enum, message);
                }
            }
            Kind::Enum(options) if options.is_empty() && fields.violations.is_empty() => {
                fields.reject("options", ViolationCode::Range, "must not be empty");
            }
            _ => {}
        }
        fields.optional::<String>("description");
        let aliases = read_aliases(&mut fields, level);
        let [default, example] = ["default", "example"].map(|field| {
            fields
                .raw(field)
                .map(|value| kind.accept(value, Missing::Reject, &member(path, field), errors))
        });
        errors.extend(fields.finish().err().unwrap_or_default());
        let default = default.or_else(|| declaration.get("default").map(|_| Datum::Null));
        Some(Self {
            name: name.to_owned(),
            sample: kind.sample(),
            kind,
            default,
            example,
            aliases,
        })
    }
}

impl Kind {
    /// Whether a value stands for none. Forms send `""` for every type.
    pub(super) fn is_absent(&self, value: &Value) -> bool {
        value.is_null()
            || value == ""
                && match self {
                    // An empty URL fails a condition, and is replaced only where it is used.
                    Self::Text { .. } | Self::Url => false,
                    Self::Enum(options) => !options.iter().any(String::is_empty),
                    _ => true,
                }
    }

    /// A value in this type, if it is written in another one that leaves no doubt.
    pub(super) fn converted(&self, value: &Value) -> Option<Value> {
        match (self, value) {
            (Self::Number { .. }, Value::String(text)) => {
                let number = notation::lone_number(text)?;
                self.converted(&number).or(Some(number))
            }
            (Self::Duration { .. }, Value::String(text)) => notation::seconds(text),
            (Self::Number { .. } | Self::Duration { .. }, _) if value.is_f64() => {
                Some(notation::denoised(value.as_f64()?).into())
            }
            (Self::Text { .. } | Self::Date { .. } | Self::Enum(_), _) if value.is_f64() => {
                Some(notation::denoised(value.as_f64()?).to_string().into())
            }
            (Self::Text { .. } | Self::Date { .. } | Self::Enum(_), Value::Number(number)) => {
                Some(number.to_string().into())
            }
            (Self::Boolean, Value::String(text)) => notation::boolean(text.trim()).map(Value::from),
            (Self::Boolean, Value::Number(number)) => {
                notation::boolean(&number.to_string()).map(Value::from)
            }
            (Self::Url, Value::String(text)) => notation::attachment(text).map(Value::from),
            (Self::List(_), Value::String(text)) if !exceeds_any_list(text) => {
                let list = serde_json::from_str(text).ok().filter(Value::is_array)?;
                self.converted(&list).or(Some(list))
            }
            (Self::List(fields), Value::Array(items)) => fields.items_of_scalars(items),
            _ => None,
        }
    }

    /// `value` in this type. URLs are validated in the fields that they fill, and dates by the expansion.
    pub(super) fn accept(
        &self,
        value: &Value,
        missing: Missing,
        path: &str,
        errors: &mut Vec<Violation>,
    ) -> Datum {
        let text = value.as_str();
        let converted = self.converted(value);
        let value = converted.as_ref().unwrap_or(value);
        let range = |message: String| Some(violation(path, ViolationCode::Range, message));
        errors.extend(match (self, value) {
            (Self::Text { max_length }, Value::String(text)) => {
                match (text.chars().count(), *max_length) {
                    (length, Some(max)) if length > max => {
                        range(format!("{length} characters exceed the limit of {max}"))
                    }
                    _ => None,
                }
            }
            (Self::Number { min, max } | Self::Duration { min, max }, Value::Number(number)) => {
                match (number.as_f64(), *min, *max) {
                    (Some(number), Some(min), _) if number < min => {
                        range(format!("must be at least {min}, not {number}"))
                    }
                    (Some(number), _, Some(max)) if number > max => {
                        range(format!("must be at most {max}, not {number}"))
                    }
                    _ => None,
                }
            }
            (Self::Color, Value::String(color)) if csscolorparser::parse(color).is_err() => {
                range("must be a CSS colour such as \"#ff8800\" or \"navy\"".to_owned())
            }
            (Self::Enum(options), Value::String(option)) if !options.contains(option) => {
                Some(unknown(
                    path,
                    ViolationCode::Enum,
                    "option",
                    option,
                    options.iter().map(String::as_str),
                ))
            }
            (Self::Color | Self::Date { .. } | Self::Enum(_) | Self::Url, Value::String(_))
            | (Self::Boolean, Value::Bool(_)) => None,
            (Self::List(fields), Value::Array(items)) if items.len() > fields.max_items() => {
                let message = format!(
                    "{} items exceed the limit of {}, the list's max_items",
                    items.len(),
                    fields.max_items()
                );
                Some(violation(path, ViolationCode::LimitExceeded, message))
            }
            (Self::List(fields), Value::Array(items)) => {
                let max_errors = MAX_ERRORS.min(errors.len() + MAX_VARIABLES);
                let mut accepted = Vec::with_capacity(items.len());
                for (index, value) in items.iter().enumerate() {
                    if errors.len() >= max_errors {
                        break;
                    }
                    let path = item(path, index);
                    match value.as_object() {
                        Some(given) => {
                            accepted.push(Arc::new(fields.complete(
                                &[given],
                                missing,
                                &path,
                                errors,
                            )));
                        }
                        None => errors.push(wrong_type(&path, "an object", value)),
                    }
                }
                return Datum::List(accepted.into());
            }
            (Self::List(_), Value::String(text)) if exceeds_any_list(text) => {
                let message = format!(
                    "the list exceeds the limit of {MAX_ITEMS} items with {MAX_VARIABLES} fields"
                );
                Some(violation(path, ViolationCode::LimitExceeded, message))
            }
            (Self::Duration { .. }, Value::String(text)) => range(format!(
                "'{text:.40}' is not a duration such as 90, 22:10 or 1:02:30"
            )),
            (Self::Number { .. } | Self::Duration { .. }, _) => {
                Some(wrong_type(path, "a number", value))
            }
            (Self::Boolean, _) => Some(wrong_type(path, "true or false", value)),
            (Self::List(_), _) => Some(wrong_type(path, "an array", value)),
            _ => Some(wrong_type(path, "a string", value)),
        });
        match (value, text) {
            (Value::Number(number), Some(text)) => Datum::Number(number.clone(), Written::of(text)),
            _ => Datum::from_scalar(value),
        }
    }

    pub(super) fn sample(&self) -> Datum {
        Datum::from_scalar(&match self {
            Self::Text { .. } => json!("A"),
            Self::Date { .. } => json!("2026-01-01"),
            Self::Number { min, max } | Self::Duration { min, max } => {
                json!(min.unwrap_or(1.0).max(1.0).min(max.unwrap_or(f64::MAX)))
            }
            Self::Boolean => json!(true),
            Self::Color => json!("gray"),
            Self::Url => json!("https://sample.invalid/file"),
            Self::Enum(options) => json!(options.first()),
            Self::List(fields) => return Datum::List([Arc::new(fields.samples())].into()),
        })
    }
}

/// Whether JSON text has more values than a valid list. Its tree could take over 100 times the memory of the text.
fn exceeds_any_list(json: &str) -> bool {
    /// The capacity that an array or object starts with.
    const CONTAINER_SLOTS: usize = 4;
    let mut slots = 0;
    let mut is_quoted = false;
    let mut bytes = json.bytes();
    while let Some(byte) = bytes.next() {
        match byte {
            b'"' => is_quoted = !is_quoted,
            b'\\' => _ = bytes.next(),
            b',' if !is_quoted => slots += 1,
            b'[' | b'{' if !is_quoted => slots += CONTAINER_SLOTS,
            _ => {}
        }
    }
    slots > (MAX_ITEMS + 1) * (MAX_VARIABLES + CONTAINER_SLOTS)
}
