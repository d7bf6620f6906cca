//! Fields that take one of several names, or some of them.

use std::marker::PhantomData;

use serde_json::{Map, Value, json};

use super::misfit::{Misfit, keep, type_name};
use super::object::{Described, Kind, Part};
use super::report::{Report, item};
use super::suggest::{most_similar, nearest, reordered};
use crate::ViolationCode;

/// A closed list of names.
pub trait Named: Copy + PartialEq + std::fmt::Debug + 'static {
    /// All of them, in the order of the documentation.
    fn all() -> impl Iterator<Item = Self> + Clone;

    /// Its name in JSON.
    fn name(self) -> &'static str;

    /// Whether this build renders it.
    fn is_rendered(self) -> bool {
        true
    }
}

/// Declares an enum whose variants have names in JSON.
macro_rules! names {
    ($(
        $(#[$about:meta])*
        $name:ident { $( $(#[$variant_about:meta])* $variant:ident = $text:literal $(, $support:ident)? ; )* }
    )+) => { $(
        $(#[$about])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
        pub enum $name {
            $( $(#[$variant_about])* $variant, )*
        }

        impl $crate::fields::names::Named for $name {
            fn all() -> impl Iterator<Item = Self> + Clone {
                [$( Self::$variant, )*].into_iter()
            }

            fn name(self) -> &'static str {
                match self {
                    $( Self::$variant => $text, )*
                }
            }

            fn is_rendered(self) -> bool {
                match self {
                    $( Self::$variant => $crate::fields::object::support!($($support)?), )*
                }
            }
        }

        impl $crate::fields::object::Part for $name {
            type Given = Self;

            fn build(given: Self) -> Option<Self> {
                Some(given)
            }
        }
    )+ };
}
pub(crate) use names;

/// The name that `value` is.
fn choice<T: Named>(value: &Value) -> Result<T, Misfit> {
    /// A list that fits a line is listed; a longer one is in the schema.
    const LISTED: usize = 12;
    let text = value
        .as_str()
        .ok_or_else(|| Misfit::of_type("a string", value))?;
    if let Some(found) = T::all().find(|one| one.name() == text) {
        return Ok(found);
    }
    let names = || T::all().map(T::name);
    let listed = if names().count() <= LISTED {
        let names: Vec<_> = names().collect();
        format!("must be one of {}", names.join(", "))
    } else {
        let rendered = T::all().filter(|one| one.is_rendered()).map(T::name);
        format!(
            "must be one of the values listed in /openapi.json, such as {}",
            most_similar(text, rendered).join(", ")
        )
    };
    let suggestion = reordered(text, names()).or_else(|| nearest(text, names()));
    let is_css_overflow =
        matches!(text, "hidden" | "clip") && names().any(|name| name == "visible");
    let hint = match suggestion {
        Some(meant) => format!("; did you mean {meant}?"),
        None if is_css_overflow => "; to hide the overflow, set \"clip\": true instead".to_owned(),
        None => String::new(),
    };
    Err(Misfit {
        code: ViolationCode::Enum,
        message: format!("{listed}; got {}{hint}", type_name(value)),
        suggestion,
    })
}

/// One of the names of `T`.
pub(crate) struct Choice<T>(PhantomData<fn() -> T>);

impl<T> Choice<T> {
    /// The only value.
    pub(crate) const NEW: Self = Self(PhantomData);
}

impl<T: Named> Described for Choice<T> {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({ "enum": T::all().map(T::name).collect::<Vec<_>>() })
    }

    fn refused(&self) -> Vec<&'static str> {
        let refused = T::all().filter(|one| !one.is_rendered());
        refused.map(T::name).collect()
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        let last = |is_rendered| {
            T::all()
                .filter(|one| one.is_rendered() == is_rendered)
                .last()
        };
        json!(last(true).or_else(|| last(false)).map(T::name))
    }
}

impl<T: Named> Kind for Choice<T> {
    type Given = T;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<T> {
        keep(choice(value), path, report)
    }

    fn unrendered(&self, given: &T) -> Option<&'static str> {
        (!given.is_rendered()).then(|| given.name())
    }
}

/// A list of some of the names of `T`, each at most once.
pub(crate) struct Choices<T>(PhantomData<fn() -> T>);

impl<T> Choices<T> {
    /// The only value.
    pub(crate) const NEW: Self = Self(PhantomData);
}

impl<T: Named> Described for Choices<T> {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        json!({
            "type": "array",
            "items": Choice::<T>::NEW.schema(definitions),
            "minItems": 1,
            "uniqueItems": true,
        })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!([Choice::<T>::NEW.another()])
    }
}

impl<T: Named> Kind for Choices<T> {
    type Given = Chosen<T>;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Chosen<T>> {
        let Value::Array(items) = value else {
            return keep(Err(Misfit::of_type("an array", value)), path, report);
        };
        if items.is_empty() {
            report.violation(path, ViolationCode::Range, "must not be empty");
            return None;
        }
        let mut chosen = Vec::new();
        let mut is_right = true;
        for (index, value) in items.iter().enumerate() {
            if report.is_full() {
                return None;
            }
            let path = item(path, index);
            match keep(choice::<T>(value), &path, report) {
                Some(one) if chosen.contains(&one) => {
                    let message = format!("`{}` is listed more than once", one.name());
                    report.violation(&path, ViolationCode::Conflict, message);
                    is_right = false;
                }
                Some(one) => chosen.push(one),
                None => is_right = false,
            }
        }
        is_right.then_some(Chosen(chosen))
    }
}

/// Some of the names of `T`.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Chosen<T>(pub Vec<T>);

impl<T: Named> Part for Chosen<T> {
    type Given = Self;

    fn build(given: Self) -> Option<Self> {
        Some(given)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::{Json, Limits, validate};

    #[test]
    fn hidden_overflow_is_pointed_to_clip() {
        let body = Json::new(json!({"elements": [{"type": "box", "overflow": "hidden"}]}));
        let violations = validate(&body, &Limits::default()).unwrap_err();
        assert_eq!(violations[0].path, "elements[0].overflow");
        assert!(violations[0].message.contains("\"clip\": true"));
    }
}
