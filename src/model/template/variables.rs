//! Declarations of variables, and the values that they accept.

use icu_properties::CodePointSetData;
use icu_properties::props::XidContinue;
use serde_json::{Map, Value, json};

use super::fields::{Fields, unknown, violation, wrong_type};
use super::{Missing, notation};
use crate::composition::{Violation, ViolationCode, item, member};

const MAX_VARIABLES: usize = 100;
pub(super) const MAX_ITEMS: usize = 1000;
pub(crate) const TYPES: [&str; 7] = ["text", "number", "boolean", "color", "url", "enum", "list"];

#[derive(Debug, Clone)]
pub(super) enum Kind {
    Text { max_length: Option<usize> },
    Number { min: Option<f64>, max: Option<f64> },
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
    pub(super) default: Option<Value>,
    example: Option<Value>,
}

/// The variables of a template, or the fields of a list's items.
#[derive(Debug, Clone, Default)]
pub(super) struct Variables(pub(super) Vec<Variable>);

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
    pub(super) fn read(declared: &Value, path: &str, errors: &mut Vec<Violation>) -> Self {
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
            Variable::read(name, declaration, &member(path, name), errors)
        };
        Self(declared.iter().filter_map(read).collect())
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
    ) -> Value {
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
        // A preview with values shows what their render would.
        let prefers_example = given.iter().all(|values| values.is_empty());
        let value_of = |variable: &Variable| {
            let (name, default) = (&variable.name, variable.default.as_ref());
            let example = variable
                .example
                .as_ref()
                .filter(|_| missing != Missing::Reject);
            let fallback = if prefers_example {
                example.or(default)
            } else {
                default.or(example)
            };
            let value = match given.iter().find_map(|values| {
                values
                    .get(name)
                    .filter(|value| !variable.kind.is_absent(value))
            }) {
                Some(value) => variable
                    .kind
                    .accept(value, missing, &member(path, name), errors),
                None => fallback.cloned().unwrap_or_else(|| {
                    if missing != Missing::Sample {
                        errors.push(violation(
                            &member(path, name),
                            ViolationCode::Required,
                            format!("{name} is required"),
                        ));
                    }
                    variable.kind.sample()
                }),
            };
            (name.clone(), value)
        };
        Value::Object(self.0.iter().map(value_of).collect())
    }

    /// The variables that have no value in `given`, no example, and no default but null.
    pub(super) fn unset(&self, given: &[&Map<String, Value>]) -> Vec<&str> {
        let unset = self.0.iter().filter(|variable| {
            let values = given.iter().filter_map(|values| values.get(&variable.name));
            values
                .chain(&variable.example)
                .chain(&variable.default)
                .all(|value| variable.kind.is_absent(value))
        });
        unset.map(|variable| variable.name.as_str()).collect()
    }

    pub(super) fn samples(&self) -> Value {
        self.0
            .iter()
            .map(|variable| (variable.name.clone(), variable.kind.sample()))
            .collect()
    }
}

impl Variable {
    fn read(
        name: &str,
        declaration: &Value,
        path: &str,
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
            "boolean" => Kind::Boolean,
            "color" => Kind::Color,
            "url" => Kind::Url,
            "enum" => Kind::Enum(fields.required("options")),
            // `variables.NAME`, not `variables.NAME.fields.NAME`.
            "list" if !path.trim_start_matches("variables.").contains(".fields") => {
                let declared = fields.raw("fields").unwrap_or(&Value::Null);
                Kind::List(Variables::read(declared, &member(path, "fields"), errors))
            }
            "list" => {
                errors.push(violation(
                    path,
                    ViolationCode::UnsupportedCombination,
                    "lists do not nest",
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
            } if min > max => {
                fields.reject("max", ViolationCode::Conflict, "must not be below min");
            }
            Kind::Enum(options) if options.is_empty() && fields.violations.is_empty() => {
                fields.reject("options", ViolationCode::Range, "must not be empty");
            }
            _ => {}
        }
        fields.optional::<String>("description");
        let [default, example] = ["default", "example"].map(|field| {
            fields
                .raw(field)
                .map(|value| kind.accept(value, Missing::Reject, &member(path, field), errors))
        });
        errors.extend(fields.finish().err().unwrap_or_default());
        let default = default.or_else(|| declaration.get("default").cloned());
        Some(Self {
            name: name.to_owned(),
            kind,
            default,
            example,
        })
    }
}

impl Kind {
    /// Whether a value stands for none. Forms send `""` for every type.
    fn is_absent(&self, value: &Value) -> bool {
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
            (Self::Number { .. }, _) if value.is_f64() => {
                Some(notation::denoised(value.as_f64()?).into())
            }
            (Self::Text { .. } | Self::Enum(_), _) if value.is_f64() => {
                Some(notation::denoised(value.as_f64()?).to_string().into())
            }
            (Self::Text { .. } | Self::Enum(_), Value::Number(number)) => {
                Some(number.to_string().into())
            }
            (Self::Boolean, Value::String(text)) => notation::boolean(text.trim()).map(Value::from),
            (Self::Boolean, Value::Number(number)) => {
                notation::boolean(&number.to_string()).map(Value::from)
            }
            (Self::Url, Value::String(text)) => notation::attachment(text).map(Value::from),
            (Self::List(_), Value::String(text)) => {
                serde_json::from_str(text).ok().filter(Value::is_array)
            }
            _ => None,
        }
    }

    /// `value`, with the defaults of a list's items. URLs are validated in the fields that they fill.
    pub(super) fn accept(
        &self,
        value: &Value,
        missing: Missing,
        path: &str,
        errors: &mut Vec<Violation>,
    ) -> Value {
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
            (Self::Number { min, max }, Value::Number(number)) => {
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
            (Self::Color | Self::Enum(_) | Self::Url, Value::String(_))
            | (Self::Boolean, Value::Bool(_)) => None,
            (Self::List(_), Value::Array(items)) if items.len() > MAX_ITEMS => {
                let message = format!("{} items exceed the limit of {MAX_ITEMS}", items.len());
                Some(violation(path, ViolationCode::LimitExceeded, message))
            }
            (Self::List(fields), Value::Array(items)) => {
                let before = errors.len();
                let accepted = items.iter().enumerate().map_while(|(index, value)| {
                    let path = item(path, index);
                    let accepted = match value.as_object() {
                        Some(given) => fields.complete(&[given], missing, &path, errors),
                        None => {
                            errors.push(wrong_type(&path, "an object", value));
                            Value::Null
                        }
                    };
                    (errors.len() - before < MAX_VARIABLES).then_some(accepted)
                });
                return accepted.collect();
            }
            (Self::Number { .. }, _) => Some(wrong_type(path, "a number", value)),
            (Self::Boolean, _) => Some(wrong_type(path, "true or false", value)),
            (Self::List(_), _) => Some(wrong_type(path, "an array", value)),
            _ => Some(wrong_type(path, "a string", value)),
        });
        value.clone()
    }

    pub(super) fn sample(&self) -> Value {
        match self {
            Self::Text { .. } => json!("A"),
            Self::Number { min, max } => {
                json!(min.unwrap_or(1.0).max(1.0).min(max.unwrap_or(f64::MAX)))
            }
            Self::Boolean => json!(true),
            Self::Color => json!("gray"),
            Self::Url => json!("https://sample.invalid/file"),
            Self::Enum(options) => json!(options.first()),
            Self::List(fields) => json!([fields.samples()]),
        }
    }
}
