//! The places where an unexpanded template may name local files, for clients that upload them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use framelane_composition::{is_media_field, item, member};
use serde_json::{Value, json};
use url::Url;

use super::expression::{Choices, names_read};
use super::placeholders::{Part, parts};

/// `None` for empty text and for URLs of other schemes than `file`.
pub fn local_path(text: &str) -> Option<PathBuf> {
    match Url::parse(text) {
        Ok(url) if url.scheme() == "file" => {
            Some(url.to_file_path().unwrap_or_else(|()| text.into()))
        }
        // A file name with a colon, such as `take:2.mp4`.
        Ok(url) if url.cannot_be_a_base() && url.scheme() != "data" => Some(text.into()),
        Err(url::ParseError::RelativeUrlWithoutBase) if !text.is_empty() => Some(text.into()),
        _ => None,
    }
}

/// How a [`MediaField`] gives its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Spelling {
    /// A URL or a path. Values and defaults are never scanned for placeholders.
    Literal,
    /// One placeholder, which may choose between literals.
    Choice,
    /// Text with placeholders, such as `photos/{{plan}}.png`.
    Pattern,
    /// The expression of a `let` or a repeat whose name a [`Self::Choice`] reads.
    Binding,
}

/// A media field, the value of a `url` variable or parameter, or an expression whose result reaches one of them.
#[derive(Debug)]
pub struct MediaField<'a> {
    /// Such as `define.card.elements[0].source_url`.
    pub path: String,
    /// The same as a JSON pointer.
    pub pointer: String,
    /// How `value` gives the file.
    pub spelling: Spelling,
    /// A string, unless the template is invalid.
    pub value: &'a mut Value,
}

impl MediaField<'_> {
    /// The names that its placeholders read.
    pub fn names_read(&self) -> Vec<&str> {
        let mut names = Vec::new();
        for part in parts(self.value.as_str().unwrap_or_default()) {
            if let Part::Placeholder(source) = part {
                names.extend(names_read(source));
            }
        }
        names
    }
}

/// What gives the types of `values` in a part of a template, such as an op's element.
#[derive(Debug, Clone, Copy)]
pub struct Declarations<'d> {
    /// The template's `variables`.
    pub variables: &'d Value,
    /// The template's `define`.
    pub definitions: &'d Value,
    /// The `use` that applies to an object without its own.
    pub implied_use: Option<&'d str>,
}

impl<'d> Declarations<'d> {
    /// Those of a template, or none for null.
    pub fn of(template: &'d Value) -> Self {
        Self {
            variables: &template["variables"],
            definitions: &template["define"],
            implied_use: None,
        }
    }
}

/// The media fields at any depth of `value`. Its own declarations take precedence over `outer`.
pub fn media_fields<'a>(value: &'a mut Value, outer: Declarations<'_>) -> Vec<MediaField<'a>> {
    let mut search = Search(Vec::new());
    search.visit(value, &Location::default(), outer);
    search.0
}

#[derive(Default)]
struct Location {
    path: String,
    pointer: String,
}

impl Location {
    fn member(&self, key: &str) -> Self {
        let escaped = key.replace('~', "~0").replace('/', "~1");
        Self {
            path: member(&self.path, key),
            pointer: format!("{}/{escaped}", self.pointer),
        }
    }

    fn item(&self, index: usize) -> Self {
        Self {
            path: item(&self.path, index),
            pointer: format!("{}/{index}", self.pointer),
        }
    }
}

/// The names that media fields choose between, for an outer `let` or repeat to resolve.
type Chosen = BTreeSet<String>;

struct Search<'a>(Vec<MediaField<'a>>);

impl<'a> Search<'a> {
    fn add(&mut self, value: &'a mut Value, at: Location, spelling: Spelling) {
        self.0.push(MediaField {
            path: at.path,
            pointer: at.pointer,
            spelling,
            value,
        });
    }

    fn visit(&mut self, value: &'a mut Value, at: &Location, outer: Declarations<'_>) -> Chosen {
        if value.is_object() {
            return self.object(value, at, outer);
        }
        let mut chosen = Chosen::new();
        for (index, one) in value.as_array_mut().into_iter().flatten().enumerate() {
            chosen.extend(self.visit(one, &at.item(index), outer));
        }
        chosen
    }

    fn object(&mut self, object: &'a mut Value, at: &Location, outer: Declarations<'_>) -> Chosen {
        let variables = object.get("variables").cloned();
        let definitions = object.get("define").cloned();
        let declarations = Declarations {
            variables: variables.as_ref().unwrap_or(outer.variables),
            definitions: definitions.as_ref().unwrap_or(outer.definitions),
            ..outer
        };
        let used = object["use"].as_str().or(outer.implied_use);
        let parameters = used.map(|name| &declarations.definitions[name]["variables"]);
        let mut chosen = Chosen::new();
        let mut bindings = BTreeMap::new();
        for (key, value) in object.as_object_mut().into_iter().flatten() {
            let at = at.member(key);
            match (key.as_str(), parameters) {
                ("metadata", _) => {}
                ("variables", _) => self.declared(value, &at),
                ("values", Some(parameters)) => {
                    for (name, value) in value.as_object_mut().into_iter().flatten() {
                        if parameters[name]["type"] == "url" {
                            chosen.extend(self.field(value, at.member(name)));
                        }
                    }
                }
                ("values" | "rows", _) => {
                    self.typed(value, at, &json!({"fields": declarations.variables}));
                }
                ("define", _) => {
                    for (name, definition) in value.as_object_mut().into_iter().flatten() {
                        chosen.extend(self.visit(definition, &at.member(name), declarations));
                    }
                }
                ("let", _) => {
                    for (name, source) in value.as_object_mut().into_iter().flatten() {
                        bindings.insert(name.clone(), (source, at.member(name)));
                    }
                }
                ("repeat", _) => {
                    let alias = value["as"].as_str().map(str::to_owned);
                    let over = value.get_mut("over").map(|over| (over, at.member("over")));
                    bindings.extend(alias.zip(over));
                }
                _ if is_media_field(key) => chosen.extend(self.field(value, at)),
                _ => chosen.extend(self.visit(value, &at, declarations)),
            }
        }
        let mut pending = Vec::from_iter(std::mem::take(&mut chosen));
        let mut resolved = Chosen::new();
        while let Some(name) = pending.pop() {
            if let Some((source, at)) = bindings.remove(&name) {
                pending.extend(Choices::of_expression(source.as_str().unwrap_or_default()).names);
                self.add(source, at, Spelling::Binding);
                resolved.insert(name);
            } else if !resolved.contains(&name)
                && variables
                    .as_ref()
                    .is_none_or(|own| own.get(&name).is_none())
            {
                chosen.insert(name);
            }
        }
        chosen
    }

    /// Adds a field that takes placeholders, and returns the names that it chooses between.
    fn field(&mut self, value: &'a mut Value, at: Location) -> Vec<String> {
        let Some(text) = value.as_str() else {
            return Vec::new();
        };
        let (spelling, names) = match Choices::of_field(text) {
            Some(choices) => (Spelling::Choice, choices.names),
            None if text.contains("{{") => (Spelling::Pattern, Vec::new()),
            None => (Spelling::Literal, Vec::new()),
        };
        self.add(value, at, spelling);
        names
    }

    /// The URLs among the defaults and examples of declarations.
    fn declared(&mut self, variables: &'a mut Value, at: &Location) {
        for (name, variable) in variables.as_object_mut().into_iter().flatten() {
            let declaration = variable.clone();
            let at = at.member(name);
            for (key, value) in variable.as_object_mut().into_iter().flatten() {
                match key.as_str() {
                    "default" | "example" => self.typed(value, at.member(key), &declaration),
                    "fields" => self.declared(value, &at.member(key)),
                    _ => {}
                }
            }
        }
    }

    /// The URLs in the value of a variable.
    fn typed(&mut self, value: &'a mut Value, at: Location, declaration: &Value) {
        // A list may be JSON in a string.
        while declaration["type"] == "list"
            && let Some(Ok(parsed)) = value.as_str().map(serde_json::from_str)
        {
            *value = parsed;
        }
        let fields = declaration["fields"].as_object().into_iter().flatten();
        let mut required = fields.filter(|(_, field)| field.get("default").is_none());
        let is_scalar = value
            .as_str()
            .is_some_and(|text| !text.starts_with(['[', '@']));
        // A scalar is the only required field of its item.
        let declaration = match required.next() {
            Some((_, field)) if is_scalar => field,
            _ => declaration,
        };
        match value {
            Value::Array(items) => {
                for (index, one) in items.iter_mut().enumerate() {
                    self.typed(one, at.item(index), declaration);
                }
            }
            Value::Object(fields) => {
                for (name, one) in fields {
                    self.typed(one, at.member(name), &declaration["fields"][name]);
                }
            }
            _ if declaration["type"] == "url" => self.add(value, at, Spelling::Literal),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_found_in_definitions_variants_and_values() {
        let url = json!({"type": "url", "default": "a.png"});
        let mut template = json!({
            "variables": {"caption": {"type": "url"}},
            "let": {"photo": "'hidden.png'", "logo": "'logo.png'", "passed": "'passed.png'"},
            "define": {
                "metadata": {"variables": {"photo": url, "caption": {"type": "text"}}, "source_url": "{{ photo or logo }}",
                    "variants": [{"if": "caption", "lut_url": "luts/{{caption}}.cube"}]},
                "a/b": {"use": "metadata", "values": {"photo": "b.png", "caption": "no.png"}},
            },
            "elements": [{"use": "metadata", "values": {"photo": "{{passed}}", "caption": "no.png"}}],
        });
        let written = template.clone();
        let mut found = Vec::new();
        for field in media_fields(&mut template, Declarations::of(&Value::Null)) {
            assert_eq!(written.pointer(&field.pointer), Some(&*field.value));
            found.push(format!("{} {:?}", field.path, field.spelling));
        }
        let expected = [
            "define.metadata.variables.photo.default Literal",
            "define.metadata.source_url Choice",
            "define.metadata.variants[0].lut_url Pattern",
            "define[\"a/b\"].values.photo Literal",
            "elements[0].values.photo Choice",
            "let.passed Binding",
            "let.logo Binding",
        ];
        assert_eq!(found, expected);
    }
}
