//! Reads a `let`, and orders its names by their dependencies.

use std::collections::BTreeSet;

use framelane_composition::{Violation, ViolationCode, member};
use serde_json::Value;

use super::expression::names_read;
use super::fields::{violation, wrong_type};
use super::placeholders::unbraced;
use super::scope::MAX_LETS;
use super::variables::is_name;

pub(super) const INVALID_NAME: &str = "must be a name of letters, digits and underscores";

pub(super) struct Definition {
    pub(super) name: String,
    /// The expression, without braces.
    pub(super) source: String,
}

/// A definition with the other names of its `let` that are still to precede it.
struct Pending<'a> {
    definition: Definition,
    needs: BTreeSet<&'a str>,
}

pub(super) fn too_many_names(path: &str, count: usize) -> Violation {
    let message = format!("{count} let names in scope exceed the limit of {MAX_LETS}");
    violation(path, ViolationCode::LimitExceeded, message)
}

/// The definitions of the `let` at `path`, each after those that it reads.
pub(super) fn ordered(written: &Value, path: &str) -> Result<Vec<Definition>, Violation> {
    let Value::Object(written) = written else {
        let expected = r#"an object such as {"total": "a + b"}"#;
        return Err(wrong_type(path, expected, written));
    };
    if written.len() > MAX_LETS {
        return Err(too_many_names(path, written.len()));
    }
    let mut pending = Vec::new();
    for (name, expression) in written {
        let definition = read(name, expression, &member(path, name))?;
        let needs = names_read(&definition.source)
            .into_iter()
            .filter_map(|name| Some(written.get_key_value(name)?.0.as_str()))
            .collect();
        pending.push(Pending { definition, needs });
    }
    let mut definitions = Vec::with_capacity(pending.len());
    while let Some(ready) = pending.iter().position(|one| one.needs.is_empty()) {
        let definition = pending.remove(ready).definition;
        for other in &mut pending {
            other.needs.remove(definition.name.as_str());
        }
        definitions.push(definition);
    }
    match cycle(&pending) {
        None => Ok(definitions),
        Some(names) => Err(violation(
            &member(path, names[0]),
            ViolationCode::UnsupportedCombination,
            format!("the definitions form a cycle: {}", names.join(" → ")),
        )),
    }
}

fn read(name: &str, expression: &Value, path: &str) -> Result<Definition, Violation> {
    if !is_name(name) {
        return Err(violation(path, ViolationCode::Range, INVALID_NAME));
    }
    let source = match expression {
        Value::String(text) => unbraced(text).to_owned(),
        Value::Number(_) | Value::Bool(_) => expression.to_string(),
        _ => return Err(wrong_type(path, "an expression in a string", expression)),
    };
    Ok(Definition {
        name: name.to_owned(),
        source,
    })
}

/// A path from a name back to itself, among definitions that each need another.
fn cycle<'a>(pending: &'a [Pending<'_>]) -> Option<Vec<&'a str>> {
    let mut names = Vec::new();
    let mut name = pending.first()?.definition.name.as_str();
    loop {
        let start = names.iter().position(|known| *known == name);
        names.push(name);
        if let Some(start) = start {
            return Some(names.split_off(start));
        }
        let current = pending.iter().find(|one| one.definition.name == name)?;
        name = current.needs.first()?;
    }
}
