//! `include`: merges shared files into a template. Only clients with local files do this, before they send a request.

use std::path::{Path, PathBuf};

use framelane_composition::{SCHEMA_FIELD, Violation, ViolationCode, item, member};
use serde_json::{Value, json};

use super::Values;
use super::expression::Choices;
use super::fields::{unknown, violation, wrong_type};
use super::media_fields::{Declarations, Spelling, local_path, media_fields};

const INCLUDE: &str = "include";
const ANIMATIONS: &str = "custom_animations";
const ANIMATION_LISTS: [&str; 2] = ["element", "text"];
/// The objects of named entries, each with those that share its namespace.
const SECTIONS: [(&str, &[&str]); 3] = [
    ("variables", &["variables", "let"]),
    ("let", &["variables", "let"]),
    ("define", &["define"]),
];
const FIELDS: [&str; 6] = [
    "define",
    "let",
    "variables",
    ANIMATIONS,
    "comment",
    SCHEMA_FIELD,
];

/// Rejects a request whose files have not been merged.
pub(super) fn require_merged(request: &Value) -> Result<(), Vec<Violation>> {
    if request.get(INCLUDE).is_none() {
        return Ok(());
    }
    let message = "include names local files, which a server cannot read; merge the files first, \
                   or send the template with the CLI";
    Err(vec![violation(
        INCLUDE,
        ViolationCode::UnsupportedFeature,
        message,
    )])
}

/// What the included files have added to a template.
#[derive(Debug, Default)]
pub struct Included {
    /// As the template names them, so a relative one starts at its directory.
    pub files: Vec<PathBuf>,
    entries: Vec<Entry>,
}

/// A variable, name, definition or animation of an included file.
#[derive(Debug)]
struct Entry {
    /// Its path in the merged template.
    merged: String,
    /// Its path in the file, which differs for an animation.
    written: String,
    file: PathBuf,
}

impl Entry {
    /// What follows its path in `text`, if that is the path of a part of it or starts with one.
    fn rest_of<'t>(&self, text: &'t str) -> Option<&'t str> {
        text.strip_prefix(&self.merged)
            .filter(|rest| rest.is_empty() || rest.starts_with(['.', '[', ':']))
    }
}

fn in_file(message: &str, file: &Path) -> String {
    format!("{message} (in `{}`)", file.display())
}

impl Included {
    /// Replaces the `include` of `template` with the entries of the files, whose JSON `read` returns. The template's own
    /// names take precedence, and then those of later files. Paths in the entries become relative to the template.
    ///
    /// # Errors
    /// A file cannot be read, or has other fields than those that are merged.
    pub fn merge(
        template: &mut Value,
        mut read: impl FnMut(&Path) -> Result<Value, String>,
    ) -> Result<Self, Vec<Violation>> {
        let mut included = Self::default();
        let taken = template
            .as_object_mut()
            .and_then(|fields| fields.shift_remove(INCLUDE));
        let names = match taken {
            None | Some(Value::Null) => return Ok(included),
            Some(Value::Array(names)) => names,
            Some(other) => {
                let expected = r#"an array of paths such as ["brand.json"]"#;
                return Err(vec![wrong_type(INCLUDE, expected, &other)]);
            }
        };
        check_sections(template).map_err(|error| vec![error])?;
        for (index, name) in names.iter().enumerate().rev() {
            let rejected = |code, message| vec![violation(&item(INCLUDE, index), code, message)];
            let file = name.as_str().and_then(local_path).ok_or_else(|| {
                let message = format!("must be the path of a local file, not {name}");
                rejected(ViolationCode::Type, message)
            })?;
            let content =
                read(&file).map_err(|error| rejected(ViolationCode::UnknownReference, error))?;
            check_file(&content, &item(INCLUDE, index)).map_err(|mut error| {
                error.message = in_file(&error.message, &file);
                vec![error]
            })?;
            included.add_named(template, &content, &file);
            included.add_animations(template, &content, &file);
            included.files.push(file);
        }
        for field in media_fields(template, Declarations::of(&Value::Null)) {
            let mut entries = included.entries.iter();
            if let Some(entry) = entries.find(|entry| entry.rest_of(&field.path).is_some()) {
                rebase(
                    field.value,
                    field.spelling,
                    entry.file.parent().unwrap_or(Path::new("")),
                );
            }
        }
        Ok(included)
    }

    fn add_named(&mut self, template: &mut Value, content: &Value, file: &Path) {
        // Decided first, so that a name that the file itself has twice remains a violation.
        let mut added = Vec::new();
        for (section, namespace) in SECTIONS {
            for (name, entry) in content[section].as_object().into_iter().flatten() {
                if namespace
                    .iter()
                    .all(|other| template[*other].get(name).is_none())
                {
                    added.push((section, name, entry));
                }
            }
        }
        for (section, name, entry) in added {
            template[section][name] = entry.clone();
            let path = member(section, name);
            self.entries.push(Entry {
                merged: path.clone(),
                written: path,
                file: file.to_owned(),
            });
        }
        // `let` needs a template.
        if content["let"].is_object() && template["variables"].is_null() {
            template["variables"] = Values::new().into();
        }
    }

    fn add_animations(&mut self, template: &mut Value, content: &Value, file: &Path) {
        let taken: Vec<Value> = ANIMATION_LISTS
            .iter()
            .flat_map(|list| animations(template, list))
            .map(|animation| animation["name"].clone())
            .collect();
        for list in ANIMATION_LISTS {
            let path = member(ANIMATIONS, list);
            for (index, animation) in animations(content, list).iter().enumerate() {
                if taken.contains(&animation["name"]) {
                    continue;
                }
                self.entries.push(Entry {
                    merged: item(&path, animations(template, list).len()),
                    written: item(&path, index),
                    file: file.to_owned(),
                });
                match &mut template[ANIMATIONS][list] {
                    Value::Array(own) => own.push(animation.clone()),
                    absent => *absent = json!([animation]),
                }
            }
        }
    }

    /// Restates a violation or warning about an included entry in terms of its file.
    pub fn locate(&self, path: &mut String, message: &mut String) {
        for entry in &self.entries {
            if let Some(rest) = entry.rest_of(path) {
                *path = format!("{}{rest}", entry.written);
                *message = in_file(message, &entry.file);
                return;
            }
            // A fault of a value or a row names the field first.
            if let Some(rest) = entry.rest_of(message) {
                *message = in_file(&format!("{}{rest}", entry.written), &entry.file);
                return;
            }
        }
    }

    /// The same for one in a response.
    pub fn locate_json(&self, finding: &mut Value) {
        let text = |field: &str| finding[field].as_str().map(str::to_owned);
        if let Some((mut path, mut message)) = text("path").zip(text("message")) {
            self.locate(&mut path, &mut message);
            finding["path"] = path.into();
            finding["message"] = message.into();
        }
    }
}

fn animations<'a>(owner: &'a Value, list: &str) -> &'a [Value] {
    owner[ANIMATIONS][list]
        .as_array()
        .map_or(&[], Vec::as_slice)
}

/// Checks the types of the fields that are merged.
fn check_sections(owner: &Value) -> Result<(), Violation> {
    for section in ["define", "let", "variables", ANIMATIONS] {
        let value = &owner[section];
        if !value.is_null() && !value.is_object() {
            return Err(wrong_type(section, "an object", value));
        }
    }
    for (list, value) in owner[ANIMATIONS].as_object().into_iter().flatten() {
        let path = member(ANIMATIONS, list);
        if !ANIMATION_LISTS.contains(&list.as_str()) {
            let code = ViolationCode::UnknownField;
            let lists = ANIMATION_LISTS.into_iter();
            return Err(unknown(&path, code, "field", list, lists));
        }
        if !value.is_null() && !value.is_array() {
            return Err(wrong_type(&path, "an array", value));
        }
    }
    Ok(())
}

/// Checks the `content` of the file that is named at `path`.
fn check_file(content: &Value, path: &str) -> Result<(), Violation> {
    let Value::Object(fields) = content else {
        return Err(wrong_type(path, "a file with a JSON object", content));
    };
    for name in fields.keys() {
        if name == INCLUDE {
            let message = "an included file cannot include another; list both in the template";
            let code = ViolationCode::UnsupportedCombination;
            return Err(violation(INCLUDE, code, message));
        }
        if !FIELDS.contains(&name.as_str()) {
            let message = "an included file has only define, let, variables and custom_animations";
            let code = ViolationCode::UnknownField;
            return Err(violation(&member("", name), code, message));
        }
    }
    check_sections(content)
}

/// Lets the relative paths of a field start at `directory`.
fn rebase(value: &mut Value, spelling: Spelling, directory: &Path) {
    let rebased = |text: &str| {
        // The MCP server expands a leading `~`.
        let path = local_path(text).filter(|path| path.is_relative() && !path.starts_with("~"))?;
        Some(directory.join(path).to_string_lossy().into_owned())
    };
    let Value::String(text) = value else {
        return;
    };
    match spelling {
        // The placeholder may give the start of a URL.
        Spelling::Pattern if text.starts_with("{{") => {}
        Spelling::Literal | Spelling::Pattern => {
            if let Some(path) = rebased(text) {
                *text = path;
            }
        }
        Spelling::Choice | Spelling::Binding => {
            for (range, literal) in Choices::of_expression(text).literals.into_iter().rev() {
                if let Some(path) = rebased(&literal).filter(|path| *path != literal) {
                    text.replace_range(range, &json!(path).to_string());
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use framelane_composition::Dialect;

    use super::*;
    use crate::Template;
    use crate::tests::assert_violation;

    fn merged(mut template: Value, files: &Value) -> Result<(Value, Included), Vec<Violation>> {
        let read = |file: &Path| {
            let content = files.get(file.to_str().unwrap()).cloned();
            content.ok_or_else(|| "no such file".to_owned())
        };
        let included = Included::merge(&mut template, read)?;
        Ok((template, included))
    }

    #[test]
    fn own_names_win_and_then_those_of_later_files() {
        let number = json!({"type": "number"});
        let animation = |name: &str, owner: &str| json!({"name": name, "keyframes": owner});
        let files = json!({
            "a.json": {"comment": "", "variables": {"ink": number, "gap": number}, "let": {"size": 1, "pad": 1}, "define": {"card": {"x": 1}, "pop": {"x": 1}},
                "custom_animations": {"element": [animation("blink", "a"), animation("sway", "a")]}},
            "b.json": {"let": {"pad": 2}, "define": {"card": {"y": 2}}},
        });
        let template = json!({"include": ["a.json", "b.json"], "variables": {"size": number}, "let": {"ink": 0},
            "custom_animations": {"text": [animation("blink", "own")]}});
        let (template, included) = merged(template, &files).unwrap();
        let twin = json!({"variables": {"size": number, "gap": number}, "let": {"ink": 0, "pad": 2}, "define": {"card": {"y": 2}, "pop": {"x": 1}},
            "custom_animations": {"text": [animation("blink", "own")], "element": [animation("sway", "a")]}});
        assert_eq!(template, twin);
        for (path, message, expected) in [
            ("define.card.y", "bad", "define.card.y: bad (in `b.json`)"),
            ("let.pad", "bad", "let.pad: bad (in `b.json`)"),
            ("let.padding", "bad", "let.padding: bad"),
            ("let.ink", "bad", "let.ink: bad"),
            (
                "rows[0]",
                "define.pop.x: bad",
                "rows[0]: define.pop.x: bad (in `a.json`)",
            ),
            (
                "custom_animations.element[0].keyframes",
                "bad",
                "custom_animations.element[1].keyframes: bad (in `a.json`)",
            ),
        ] {
            let mut path = path.to_owned();
            let mut message = message.to_owned();
            included.locate(&mut path, &mut message);
            assert_eq!(format!("{path}: {message}"), expected);
        }
    }

    #[test]
    fn paths_start_at_the_included_file() {
        let brand = |at: &str| {
            json!({
                "variables": {"music": {"type": "url", "default": format!("{at}a.mp3")}},
                "let": {"logo": format!("\"{at}dark.png\" if dark else 'https://a.example/b.png'"), "word": "'a.png'"},
                "define": {
                    "photo": {"variables": {"file": {"type": "url", "default": "/a.png"}, "label": {"type": "text"}},
                        "source_url": format!("{{{{ file or own or \"{at}plain.png\" }}}}"),
                        "variants": [{"lut_url": format!("{at}luts/{{{{look}}}}.cube")}, {"lut_url": "{{host}}/a.cube"}]},
                    "hero": {"use": "photo", "values": {"file": format!("{at}hero.png"), "label": "hero.png"}},
                },
            })
        };
        let elements =
            json!([{"source_url": "{{logo}}"}, {"use": "photo", "values": {"file": "own.png"}}]);
        let template = json!({"include": ["../brand/kit.json"], "let": {"own": "'own.png'"}, "elements": elements});
        let (template, _) = merged(template, &json!({"../brand/kit.json": brand("")})).unwrap();
        let mut twin = brand("../brand/");
        twin["let"]["own"] = "'own.png'".into();
        twin["elements"] = elements;
        assert_eq!(template, twin);
    }

    #[test]
    fn bad_includes_are_violations() {
        let files = json!({"nested": {"include": []}, "sized": {"width": 9}, "list": [], "names": {"let": []}, "empty": {},
            "moves": {"custom_animations": {"element": {}}}});
        for (include, path, message) in [
            (json!("empty"), "include", "an array of paths"),
            (json!(["empty", 5]), "include[1]", "local file"),
            (json!(["https://a.example/a.json"]), "include[0]", "local"),
            (json!(["gone"]), "include[0]", "no such file"),
            (json!(["list"]), "include[0]", "(in `list`)"),
            (json!(["nested"]), "include", "(in `nested`)"),
            (json!(["sized"]), "width", "(in `sized`)"),
            (json!(["names"]), "let", "(in `names`)"),
            (json!(["moves"]), "custom_animations.element", "an array"),
        ] {
            assert_violation(merged(json!({"include": include}), &files), path, message);
        }
        let own = json!({"include": ["empty"], "define": 5});
        assert_violation(merged(own.clone(), &files), "define", "an object");
        assert_violation(
            Template::new(own, Dialect::Native),
            "include",
            "merge the files first",
        );
    }
}
