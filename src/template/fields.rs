//! Reads the fields of a JSON object one by one, and collects the violations.

use framelane_composition::{
    SCHEMA_FIELD, Typed, Violation, ViolationCode, member, nearest, type_name,
};
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Characters of a name or an option that a message quotes: the length of the longest valid ID.
pub(super) const MAX_QUOTED: usize = 255;

/// A JSON object that is being read. Null counts as absent.
#[derive(Debug)]
pub struct Fields<'a> {
    object: &'a Value,
    path: &'a str,
    known: Vec<&'static str>,
    pub(super) violations: Vec<Violation>,
}

impl<'a> Fields<'a> {
    /// Starts reading the object at `path`.
    pub fn of(object: &'a Value, path: &'a str) -> Self {
        Self {
            object,
            path,
            known: Vec::new(),
            violations: Vec::new(),
        }
    }

    /// A field of any type.
    pub fn raw(&mut self, name: &'static str) -> Option<&'a Value> {
        if !self.known.contains(&name) {
            self.known.push(name);
        }
        self.object.get(name).filter(|value| !value.is_null())
    }

    /// A field, if it is present and has the right type.
    pub fn optional<T: DeserializeOwned>(&mut self, name: &'static str) -> Option<T> {
        let value = T::deserialize(Typed(self.raw(name)?));
        value
            .map_err(|error| self.reject(name, error.code, error.message))
            .ok()
    }

    /// A required field. After a violation, the type's default.
    pub fn required<T: DeserializeOwned + Default>(&mut self, name: &'static str) -> T {
        if self.object[name].is_null() {
            self.reject(name, ViolationCode::Required, format!("{name} is required"));
        }
        self.optional(name).unwrap_or_default()
    }

    /// Records a violation of a field.
    pub fn reject(&mut self, name: &str, code: ViolationCode, message: impl Into<String>) {
        self.violations
            .push(violation(&member(self.path, name), code, message));
    }

    /// Ends reading.
    ///
    /// # Errors
    /// The violations, with one for each field that was not read. A top-level `$schema` is ignored.
    pub fn finish(mut self) -> Result<(), Vec<Violation>> {
        let Some(object) = self.object.as_object() else {
            return Err(vec![wrong_type(self.path, "an object", self.object)]);
        };
        for name in object
            .keys()
            .filter(|name| !self.known.contains(&name.as_str()))
            .filter(|name| !(self.path.is_empty() && *name == SCHEMA_FIELD))
            .take(100)
        {
            let path = member(self.path, name);
            self.violations.push(unknown(
                &path,
                ViolationCode::UnknownField,
                "field",
                name,
                self.known.iter().copied(),
            ));
        }
        if self.violations.is_empty() {
            Ok(())
        } else {
            Err(self.violations)
        }
    }
}

pub(super) fn violation(path: &str, code: ViolationCode, message: impl Into<String>) -> Violation {
    Violation {
        path: path.to_owned(),
        code,
        message: message.into(),
        suggestion: None,
    }
}

pub(super) fn wrong_type(path: &str, expected: &str, value: &Value) -> Violation {
    violation(
        path,
        ViolationCode::Type,
        format!("must be {expected}, not {}", type_name(value)),
    )
}

/// A name that is not among `names`, with the nearest one as a suggestion.
pub(super) fn unknown<'a>(
    path: &str,
    code: ViolationCode,
    what: &str,
    name: &str,
    names: impl Iterator<Item = &'a str> + Clone,
) -> Violation {
    let short = names
        .clone()
        .filter(|known| known.len() <= MAX_QUOTED * size_of::<char>());
    let same_letters = short.clone().find(|known| known.eq_ignore_ascii_case(name));
    let suggestion = same_letters.or_else(|| nearest(name, short));
    let remedy = match suggestion {
        Some(meant) => format!("; did you mean {meant:?}?"),
        None if names.clone().next().is_none() => String::new(),
        None => format!(
            "; expected one of {}",
            names
                .take(20)
                .map(|known| format!("{known:.MAX_QUOTED$}"))
                .collect::<Vec<_>>()
                .join(", ")
        ),
    };
    let name: String = name.chars().take(64).collect();
    Violation {
        suggestion: suggestion.map(str::to_owned),
        ..violation(path, code, format!("unknown {what} {name:?}{remedy}"))
    }
}
