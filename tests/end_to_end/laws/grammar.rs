//! JSON with named parts and random choices.
//!
//! | Form | Value |
//! | --- | --- |
//! | `"$name"` | The variable, or else a new expansion of the rule |
//! | `{"$let": {…}, …}` | The rest of the object, with these variables, also in the rules that it names |
//! | `{"$any": […]}` | One of the options |
//! | `{"$sum": […]}` | The sum of the numbers |
//! | `{"$with": […], …}` | The fields of these objects, and then its own |
//! | `[…]` | The items, with nested arrays flattened |

use anyhow::{Context as _, Result};
use rand::RngExt as _;
use rand::rngs::StdRng;
use serde_json::{Map, Value};

type Fields = Map<String, Value>;

/// The rules by name.
#[derive(Debug)]
pub(super) struct Grammar {
    rules: Fields,
}

impl Grammar {
    pub(super) fn new(rules: Fields) -> Self {
        Self { rules }
    }

    pub(super) fn expand(&self, form: &Value, scope: &Fields, rng: &mut StdRng) -> Result<Value> {
        match form {
            Value::String(text) => match text.strip_prefix('$') {
                Some(name) => self.look_up(name, scope, rng),
                None => Ok(form.clone()),
            },
            Value::Array(items) => {
                let mut flat = Vec::new();
                for item in items {
                    flat.extend(items_of(self.expand(item, scope, rng)?));
                }
                Ok(Value::Array(flat))
            }
            Value::Object(fields) => self.expand_object(fields, scope.clone(), rng),
            _ => Ok(form.clone()),
        }
    }

    fn look_up(&self, name: &str, scope: &Fields, rng: &mut StdRng) -> Result<Value> {
        if let Some(value) = scope.get(name) {
            return Ok(value.clone());
        }
        let rule = self.rules.get(name);
        let rule = rule.with_context(|| format!("no variable or rule is named {name}"))?;
        self.expand(rule, scope, rng)
    }

    fn expand_object(&self, fields: &Fields, mut scope: Fields, rng: &mut StdRng) -> Result<Value> {
        if let Some(Value::Object(variables)) = fields.get("$let") {
            for (name, form) in variables {
                let value = self.expand(form, &scope, rng)?;
                scope.insert(name.clone(), value);
            }
        }
        if let Some(Value::Array(options)) = fields.get("$any") {
            let index = rng.random_range(0..options.len());
            return self.expand(&options[index], &scope, rng);
        }
        if let Some(terms) = fields.get("$sum") {
            let terms = items_of(self.expand(terms, &scope, rng)?);
            let sum: Option<f64> = terms.iter().map(Value::as_f64).sum();
            return Ok(Value::from(sum.context("$sum takes numbers")?));
        }
        let mut object = Fields::new();
        if let Some(bases) = fields.get("$with") {
            for base in items_of(self.expand(bases, &scope, rng)?) {
                object.extend(base.as_object().context("$with takes objects")?.clone());
            }
        }
        for (name, form) in fields {
            if !name.starts_with('$') {
                object.insert(name.clone(), self.expand(form, &scope, rng)?);
            }
        }
        Ok(Value::Object(object))
    }
}

fn items_of(value: Value) -> Vec<Value> {
    match value {
        Value::Array(items) => items,
        single => vec![single],
    }
}
