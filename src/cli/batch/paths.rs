//! Local paths with placeholders, such as `photos/{{plan}}.png`. The server expands a batch's rows but has no local files,
//! so each such field becomes a `url` variable, whose value the CLI computes for every row.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use framelane_template::{
    Declarations, MediaField, Missing, Spelling, Template, Values, media_fields,
};
use serde_json::{Value, json};

use crate::cli::local_files::local_path;
use crate::cli::values::{anchor, expand};
use crate::composition::{Dialect, Violation};

/// With a repeat's level, the name for the ID that a formula's image has in the current copy.
const COPY_ID: &str = "_local_copy_";
/// The fields of a template that decide what an expression gives. The size is read as `canvas`.
const SCOPE_FIELDS: [&str; 8] = [
    "variables",
    "values",
    "let",
    "locale",
    "time_zone",
    "width",
    "height",
    "aspect_ratio",
];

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
    pointer: String,
    /// A template with an image for each of the field's values, inside its conditions, names and repeats.
    formula: Template,
    storage: Storage,
}

/// What the new variable is.
enum Storage {
    /// Outside repeats: a URL.
    Single,
    /// In one repeat over a list variable: a field of that list. `own` has the items that the template itself gives.
    ItemField { list: String, own: Value },
    /// In other repeats: a list with the ID and URL of each copy.
    Table,
}

impl ComputedPaths {
    /// Replaces the fields in `request`, a valid template. `shared` are the values for all rows.
    pub(super) fn extract(
        request: &mut Value,
        file: &Path,
        shared: &Arc<Values>,
    ) -> Result<Self, Vec<Violation>> {
        let original = request.clone();
        let variables = &original["variables"];
        let mut fields = Vec::new();
        for local in written_fields(request) {
            let text = local.value.as_str().unwrap_or_default();
            if variables.is_null() && original["define"].is_null()
                || !matches!(local.spelling, Spelling::Choice | Spelling::Pattern)
                || local_path(text).is_none()
            {
                continue;
            }
            let mut enclosing = enclosing(&original, &local.pointer);
            // Each use has its own scope, so only the composition's names are the same in all of them.
            if local.pointer.starts_with("/define/") {
                let mut names = local.names_read().into_iter();
                if names.any(|name| enclosing.iter().any(|outer| binds(outer, name))) {
                    continue;
                }
                enclosing.clear();
            }
            let repeats = enclosing.iter().map(|element| &element["repeat"]);
            let repeats = Vec::from_iter(repeats.filter(|repeat| !repeat.is_null()));
            let repeat = repeats.last().copied().unwrap_or(&Value::Null);
            if is_url_variable(text, variables, repeat) {
                continue;
            }
            let mut element = json!({"type": "image", "id": "path", "source_url": text});
            for outer in enclosing.iter().rev() {
                element = json!({"type": "scene", "let": outer["let"], "if": outer["if"], "unless": outer["unless"], "repeat": outer["repeat"], "elements": [element]});
            }
            let mut formula = json!({"variables": {}, "elements": [element]});
            for name in SCOPE_FIELDS {
                if !original[name].is_null() {
                    formula[name] = original[name].clone();
                }
            }
            let variable = format!("_local_path_{}", fields.len() + 1);
            let list = repeat["over"].as_str().unwrap_or_default();
            let (storage, expression) = match repeats.len() {
                0 => (Storage::Single, variable.clone()),
                1 if variables[list].is_object() => {
                    let own = Some(&original["values"][list]).filter(|items| !items.is_null());
                    let storage = Storage::ItemField {
                        list: list.to_owned(),
                        own: own.unwrap_or(&variables[list]["default"]).clone(),
                    };
                    let alias = repeat["as"].as_str().unwrap_or_default();
                    (storage, format!("{alias}.{variable}"))
                }
                level => (
                    Storage::Table,
                    format!("({variable}|selectattr('id', 'eq', {COPY_ID}{level})|first).url"),
                ),
            };
            *local.value = format!("{{{{{expression}}}}}").into();
            fields.push(Field {
                variable,
                path: local.path,
                pointer: local.pointer,
                formula: Template::new(formula, Dialect::Native)?.with_shared(Arc::clone(shared)),
                storage,
            });
        }
        for field in &fields {
            let url = json!({"type": "url", "default": null});
            let declarations = &mut request["variables"];
            match &field.storage {
                Storage::Single => declarations[&field.variable] = url,
                Storage::ItemField { list, .. } => {
                    declarations[list]["fields"][&field.variable] = url;
                }
                Storage::Table => {
                    declarations[&field.variable] = json!({"type": "list", "default": [], "fields": {"id": {"type": "text"}, "url": url}});
                    name_copies(request, &field.pointer);
                }
            }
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
            let expanded = expand(&field.formula, &[row], Missing::Reject)
                .map_err(|found| field.locate(found))?;
            let mut paths = BTreeMap::new();
            collect_paths(expanded.json.value(), &mut paths);
            let path_of = |id: &str| {
                let mut path = paths.get(id).cloned().unwrap_or_default();
                anchor(&mut path, &self.file);
                path
            };
            let (list, own) = match &field.storage {
                Storage::ItemField { list, own } => (list, own),
                Storage::Single => {
                    completed.insert(field.variable.clone(), path_of("path"));
                    continue;
                }
                Storage::Table => {
                    let copies = paths.keys().map(|id| json!({"id": id, "url": path_of(id)}));
                    completed.insert(field.variable.clone(), copies.collect());
                    continue;
                }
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
            violation.path = match violation.path.rsplit_once("].") {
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

/// The media fields of a template, without its own variables and values.
pub(super) fn written_fields(request: &mut Value) -> Vec<MediaField<'_>> {
    let mut fields = media_fields(request, Declarations::of(&Value::Null));
    fields.retain(|field| {
        !field.pointer.starts_with("/variables/") && !field.pointer.starts_with("/values/")
    });
    fields
}

/// The pointers of the definition, elements and variant around the field at `pointer`, outermost first.
fn outer_pointers(pointer: &str) -> impl Iterator<Item = &str> {
    let outer = pointer.match_indices('/').map(|(end, _)| &pointer[..end]);
    outer.filter(|outer| {
        outer.rsplit_once('/').is_some_and(|(parent, key)| {
            let is_list = parent.ends_with("/elements") || parent.ends_with("/variants");
            parent == "/define" || is_list && key.parse::<usize>().is_ok()
        })
    })
}

/// Defines [`COPY_ID`] in each repeat around the field at `pointer`.
fn name_copies(request: &mut Value, pointer: &str) {
    let mut outer = "'path'".to_owned();
    let mut level = 0;
    for pointer in outer_pointers(pointer) {
        if let Some(element) = request.pointer_mut(pointer)
            && !element["repeat"].is_null()
        {
            level += 1;
            let name = format!("{COPY_ID}{level}");
            element["let"][&name] = format!("{outer} ~ '.' ~ loop.index").into();
            outer = name;
        }
    }
}

fn enclosing<'a>(request: &'a Value, pointer: &str) -> Vec<&'a Value> {
    let outer = outer_pointers(pointer);
    outer.filter_map(|outer| request.pointer(outer)).collect()
}

/// Whether a definition or an item gives `name` a meaning.
fn binds(object: &Value, name: &str) -> bool {
    let repeat = &object["repeat"];
    object["variables"].get(name).is_some()
        || object["let"].get(name).is_some()
        || repeat["as"] == name
        || name == "loop" && !repeat.is_null()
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
