//! The types of expressions. They decide where a result may stand, and how it is escaped.

use std::borrow::Cow;
use std::sync::Arc;

use framelane_composition::{Violation, ViolationCode};

use super::shape::Shape;
use super::type_error;
use crate::fields::unknown;
use crate::variables::{Kind, Variables};

/// Characters of an enum's sample.
const SAMPLE_LENGTH: usize = 200;

/// Every type includes null.
#[derive(Debug, Clone)]
pub(crate) enum Type<'a> {
    Null,
    Boolean,
    Number,
    /// A scalar whose characters come from the template or from numbers, with a sample.
    Enum(String),
    Color,
    Text,
    Url,
    List(Box<Self>),
    /// An item of a list variable.
    Item(Cow<'a, Variables>),
    /// An object within a JSON row.
    Object(Arc<Shape>),
    /// An item of `groupby`, with the types of its `grouper` and its `list`.
    Group(Box<[Self; 2]>),
    /// A choice between types that no field accepts together. It is only true or false.
    Mixed,
}

impl<'a> Type<'a> {
    pub(super) fn of(kind: &'a Kind) -> Self {
        match kind {
            // A date is a string to the checker; comparisons and formats recognise its value.
            Kind::Text { .. } | Kind::Date { .. } => Self::Text,
            Kind::Number { .. } | Kind::Duration { .. } => Self::Number,
            Kind::Boolean => Self::Boolean,
            Kind::Color => Self::Color,
            Kind::Url => Self::Url,
            Kind::Enum(options) => {
                let first = options.first().map_or("", String::as_str);
                Self::Enum(first.chars().take(SAMPLE_LENGTH).collect())
            }
            Kind::List(fields) => Self::List(Box::new(Self::Item(Cow::Borrowed(fields)))),
        }
    }

    /// The type for a name to keep. The sample is truncated, because each `a ~ a` in a chain of names doubles it.
    pub(super) fn detached(&self) -> Type<'static> {
        match self {
            Self::Null => Type::Null,
            Self::Boolean => Type::Boolean,
            Self::Number => Type::Number,
            Self::Enum(sample) => Type::Enum(sample.chars().take(SAMPLE_LENGTH).collect()),
            Self::Color => Type::Color,
            Self::Text => Type::Text,
            Self::Url => Type::Url,
            Self::List(item) => Type::List(Box::new(item.detached())),
            Self::Item(fields) => Type::Item(Cow::Owned(Variables::clone(fields))),
            Self::Object(shape) => Type::Object(Arc::clone(shape)),
            Self::Group(parts) => Type::Group(Box::new(parts.each_ref().map(Self::detached))),
            Self::Mixed => Type::Mixed,
        }
    }

    pub(super) fn kind(self) -> Result<Kind, Violation> {
        Ok(match self {
            Self::Null => Kind::Enum(Vec::new()),
            Self::Boolean => Kind::Boolean,
            Self::Number => Kind::Number {
                min: None,
                max: None,
            },
            Self::Enum(sample) => Kind::Enum(vec![sample]),
            Self::Color => Kind::Color,
            Self::Text => Kind::Text { max_length: None },
            Self::Url => Kind::Url,
            _ => return Err(self.mismatch("a placeholder", "one string, number, boolean or url")),
        })
    }

    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Null => "none",
            Self::Boolean => "a boolean",
            Self::Number => "a number",
            Self::Enum(_) | Self::Text => "a string",
            Self::Color => "a colour",
            Self::Url => "a url",
            Self::List(_) => "a list",
            Self::Item(_) => "a list's item",
            Self::Object(_) => "an object",
            Self::Group(_) => "a group",
            Self::Mixed => "a choice between incompatible types",
        }
    }

    pub(super) fn mismatch(&self, operation: &str, expected: &str) -> Violation {
        type_error(format!("{operation} needs {expected}, not {}", self.name()))
    }

    pub(super) fn is_string(&self) -> bool {
        matches!(self, Self::Enum(_) | Self::Color | Self::Text)
    }

    pub(super) fn has_fields(&self) -> bool {
        matches!(self, Self::Item(_) | Self::Object(_) | Self::Group(_))
    }

    pub(super) fn require_number(&self, operation: &str) -> Result<(), Violation> {
        match self {
            Self::Number => Ok(()),
            _ => Err(self.mismatch(operation, "a number")),
        }
    }

    /// Rejects a comparison that no values could satisfy.
    pub(super) fn require_comparable(&self, other: &Self) -> Result<(), Violation> {
        let is_string = |ty: &Self| ty.is_string() || matches!(ty, Self::Url);
        match (self, other) {
            (Self::Number, Self::Number) | (Self::Boolean, Self::Boolean) => Ok(()),
            (Self::Null, _) | (_, Self::Null) => Err(type_error(
                "cannot compare with none; write `is none` or `is not none`",
            )),
            _ if is_string(self) && is_string(other) => Ok(()),
            _ => Err(type_error(format!(
                "cannot compare {} with {}",
                self.name(),
                other.name()
            ))),
        }
    }

    pub(super) fn item(&self, operation: &str) -> Result<Self, Violation> {
        match self {
            Self::List(item) => Ok((**item).clone()),
            _ => Err(self.mismatch(operation, "a list")),
        }
    }

    pub(super) fn field(&self, name: &str) -> Result<Self, Violation> {
        if let Self::Object(shape) = self {
            return shape.field(name);
        }
        if let Self::Group(parts) = self {
            let fields = [
                ("grouper", &parts[0]),
                ("list", &parts[1]),
                ("length", &Self::Number),
            ];
            let found = fields.iter().find(|(field, _)| *field == name);
            let names = fields.iter().map(|(field, _)| *field);
            return found
                .map(|(_, ty)| (*ty).clone())
                .ok_or_else(|| unknown("", ViolationCode::UnknownReference, "field", name, names));
        }
        let Self::Item(fields) = self else {
            return Err(type_error(format!(
                "{} has no field {name:?}; filters are written like `rows|length`",
                self.name()
            )));
        };
        match fields.get(name) {
            Some(field) => Ok(Type::of(&field.kind).detached()),
            None => Err(unknown(
                "",
                ViolationCode::UnknownReference,
                "field",
                name,
                fields.names(),
            )),
        }
    }

    /// The type of a string that is built from this type.
    pub(super) fn printed(&self, operation: &str) -> Result<Self, Violation> {
        match self {
            Self::Null => Ok(Self::Enum(String::new())),
            Self::Boolean => Ok(Self::Enum("true".to_owned())),
            Self::Number => Ok(Self::Enum("1".to_owned())),
            Self::Enum(_) => Ok(self.clone()),
            Self::Color | Self::Text => Ok(Self::Text),
            Self::Url => Err(type_error(format!(
                "a url can only be tested or chosen, not used with {operation}"
            ))),
            _ => Err(self.mismatch(operation, "a string or a number")),
        }
    }

    /// The type of a choice: that of its most restricted branch.
    pub(super) fn or(self, other: Self) -> Self {
        let is_restricted = |ty: &Self| {
            matches!(
                ty,
                Self::Url
                    | Self::List(_)
                    | Self::Item(_)
                    | Self::Object(_)
                    | Self::Group(_)
                    | Self::Mixed
            )
        };
        match (self, other) {
            (Self::Null, ty) | (ty, Self::Null) => ty,
            (Self::List(one), Self::List(other)) => Self::List(Box::new(one.or(*other))),
            (Self::Item(one), Self::Item(other)) if one.is(&other) => Self::Item(one),
            // A URL is not escaped, so no text may take its place.
            (Self::Url, Self::Url | Self::Enum(_)) | (Self::Enum(_), Self::Url) => Self::Url,
            (one, other) if is_restricted(&one) || is_restricted(&other) => Self::Mixed,
            (Self::Text, _) | (_, Self::Text) => Self::Text,
            (Self::Color, _) | (_, Self::Color) => Self::Color,
            (Self::Enum(sample), _) | (_, Self::Enum(sample)) if !sample.is_empty() => {
                Self::Enum(sample)
            }
            (Self::Number, Self::Number) => Self::Number,
            (Self::Boolean, Self::Boolean) => Self::Boolean,
            _ => Self::Enum("1".to_owned()),
        }
    }
}
