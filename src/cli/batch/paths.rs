//! Local paths with placeholders, such as `photos/{{plan}}.png`. The server expands a batch's rows but has no local files,
//! so each such field becomes a `url` variable, whose value the CLI computes for every row.

use std::path::{Path, PathBuf};

use framelane_model::template::{Missing, Template, Values};
use serde_json::{Value, json};

use crate::cli::local_files::local_fields;
use crate::cli::values::{anchor, expand};
use crate::composition::{Dialect, Violation};

/// The fields of a template that were replaced.
pub(super) struct ComputedPaths {
    fields: Vec<Field>,
    /// The template's file, which the paths are relative to.
    file: PathBuf,
}

struct Field {
    variable: String,
    /// A template with one element for each of the field's values.
    formula: Template,
    /// In a repeat, the variable is a field of this list. It comes with the items that the template itself gives.
    list: Option<(String, Value)>,
}

impl ComputedPaths {
    /// Replaces the fields in `request`, a valid template.
    pub(super) fn extract(request: &mut Value, file: &Path) -> Result<Self, Vec<Violation>> {
        let original = request.clone();
        let variables = &original["variables"];
        let mut fields = Vec::new();
        for local in local_fields(request, Path::new("")) {
            let text = local.value.as_str().unwrap_or_default();
            let repeat = enclosing_repeat(&original, &local.name);
            if variables.is_null()
                || !text.contains("{{")
                || is_url_variable(text, variables, repeat)
            {
                continue;
            }
            let element = json!({"type": "image", "source_url": text, "repeat": repeat});
            let formula = json!({"variables": variables, "values": original["values"], "elements": [element]});
            let variable = format!("_local_path_{}", fields.len() + 1);
            let alias = repeat["as"]
                .as_str()
                .map_or_else(String::new, |alias| format!("{alias}."));
            *local.value = format!("{{{{{alias}{variable}}}}}").into();
            let list = repeat["over"].as_str().map(|list| {
                let own = Some(&original["values"][list]).filter(|items| !items.is_null());
                (
                    list.to_owned(),
                    own.unwrap_or(&variables[list]["default"]).clone(),
                )
            });
            fields.push(Field {
                variable,
                formula: Template::new(formula, Dialect::Native)?,
                list,
            });
        }
        for field in &fields {
            let declarations = match &field.list {
                Some((list, _)) => &mut request["variables"][list]["fields"],
                None => &mut request["variables"],
            };
            declarations[&field.variable] = json!({"type": "url", "default": null});
        }
        Ok(Self {
            fields,
            file: file.to_owned(),
        })
    }

    /// Drops the path of a new variable, which the user never wrote. The message names the template's field.
    pub(super) fn blame(&self, mut violation: Violation) -> Violation {
        let name = violation.path.rsplit('.').next();
        if self
            .fields
            .iter()
            .any(|field| name == Some(&field.variable))
        {
            violation.path.clear();
        }
        violation
    }

    /// A row's values, with those of the new variables. `shared` are the values for all rows.
    pub(super) fn complete(&self, row: &Values, shared: &Values) -> Result<Values, Vec<Violation>> {
        let mut completed = row.clone();
        for field in &self.fields {
            let mut expanded = expand(&field.formula, &[row, shared], Missing::Reject)?
                .json
                .into_value();
            let mut paths = expanded["elements"]
                .as_array_mut()
                .into_iter()
                .flatten()
                .map(|element| {
                    let mut path = element["source_url"].take();
                    anchor(&mut path, &self.file);
                    path
                });
            let Some((list, own)) = &field.list else {
                completed.insert(field.variable.clone(), paths.next().unwrap_or_default());
                continue;
            };
            let items = completed.entry(list).or_insert(Value::Null);
            if items.is_null() {
                items.clone_from(
                    shared
                        .get(list)
                        .filter(|items| !items.is_null())
                        .unwrap_or(own),
                );
            }
            for (item, path) in items.as_array_mut().into_iter().flatten().zip(paths) {
                item[&field.variable] = path;
            }
        }
        Ok(completed)
    }
}

/// The `repeat` of the element with the field at `path`, or of a scene around it; otherwise null.
fn enclosing_repeat<'a>(request: &'a Value, path: &str) -> &'a Value {
    let mut element = request;
    for index in path
        .split(['[', ']'])
        .filter_map(|part| part.parse::<usize>().ok())
    {
        element = &element["elements"][index];
        if !element["repeat"].is_null() {
            return &element["repeat"];
        }
    }
    &Value::Null
}

/// Whether `text` is just the placeholder of a `url` variable.
fn is_url_variable(text: &str, variables: &Value, repeat: &Value) -> bool {
    let name = text.trim_start_matches('{').trim_end_matches('}').trim();
    let declaration = match name.split_once('.').zip(repeat["over"].as_str()) {
        Some(((alias, field), list)) if repeat["as"] == alias => &variables[list]["fields"][field],
        _ => &variables[name],
    };
    declaration["type"] == "url"
}
