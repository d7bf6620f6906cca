//! Local paths with placeholders, such as `photos/{{plan}}.png`. The server expands a batch's rows but has no local files,
//! so each such field becomes a `url` variable, whose value the CLI computes for every row.

use std::collections::BTreeMap;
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
    /// The field's path in the template.
    path: String,
    /// A template with an image for each of the field's values, inside its conditions and its repeat.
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
            let enclosing = enclosing(&original, &local.name);
            let mut repeats = enclosing.iter().map(|element| &element["repeat"]);
            let repeat = repeats
                .find(|repeat| !repeat.is_null())
                .unwrap_or(&Value::Null);
            if variables.is_null()
                || !text.contains("{{")
                || is_url_variable(text, variables, repeat)
            {
                continue;
            }
            let mut element = json!({"type": "image", "id": "path", "source_url": text});
            for outer in enclosing.iter().rev() {
                element = json!({"type": "scene", "if": outer["if"], "unless": outer["unless"], "repeat": outer["repeat"], "elements": [element]});
            }
            let formula = json!({"variables": variables, "values": original["values"], "locale": original["locale"], "elements": [element]});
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
                path: local.name.clone(),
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
            let expanded = expand(&field.formula, &[row, shared], Missing::Reject)
                .map_err(|found| field.locate(found))?;
            let mut paths = BTreeMap::new();
            collect_paths(expanded.json.value(), &mut paths);
            let mut path_of = |id: &str| {
                let mut path = paths.remove(id).unwrap_or_default();
                anchor(&mut path, &self.file);
                path
            };
            let Some((list, own)) = &field.list else {
                completed.insert(field.variable.clone(), path_of("path"));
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
            for (item, number) in items.as_array_mut().into_iter().flatten().zip(1..) {
                item[&field.variable] = path_of(&format!("path.{number}"));
            }
        }
        Ok(completed)
    }
}

impl Field {
    /// Gives violations of the formula the template's paths.
    fn locate(&self, mut violations: Vec<Violation>) -> Vec<Violation> {
        for violation in &mut violations {
            let depth = violation.path.matches("elements[").count();
            violation.path = match violation.path.rsplit_once('.') {
                _ if violation.path.starts_with("values") => continue,
                Some((_, "source_url")) => self.path.clone(),
                Some((_, condition)) => self
                    .path
                    .split_inclusive('.')
                    .take(depth)
                    .chain([condition])
                    .collect(),
                None => continue,
            };
        }
        violations
    }
}

/// The sources of an expanded formula's images, by ID.
fn collect_paths<'a>(container: &'a Value, paths: &mut BTreeMap<&'a str, Value>) {
    for element in container["elements"].as_array().into_iter().flatten() {
        paths.extend(
            element["id"]
                .as_str()
                .map(|id| (id, element["source_url"].clone())),
        );
        collect_paths(element, paths);
    }
}

/// The element with the field at `path` and those around it, outermost first.
fn enclosing<'a>(request: &'a Value, path: &str) -> Vec<&'a Value> {
    let mut element = request;
    let mut elements = Vec::new();
    for index in path
        .split(['[', ']'])
        .filter_map(|part| part.parse::<usize>().ok())
    {
        element = &element["elements"][index];
        elements.push(element);
    }
    elements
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
