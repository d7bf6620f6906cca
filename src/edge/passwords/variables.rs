//! The variables of a template that fill the password of a URL. Their values are secret wherever they stand.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{MASK, urls};
use crate::template::Values;

/// The part of a URL that a name fills.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum UrlPart {
    /// A value may bring credentials along, as in `user:password@host`.
    Host,
    Password,
}

impl UrlPart {
    fn mask(self, value: &mut Value) {
        for_each_scalar(value, &mut |scalar| match (self, &*scalar) {
            (Self::Password, _) => *scalar = MASK.into(),
            (Self::Host, Value::String(text)) => *scalar = urls::without_userinfo(text).into(),
            (Self::Host, _) => {}
        });
    }

    fn mask_declaration(self, declaration: &mut Value) {
        for (key, member) in members_mut(declaration) {
            match key.as_str() {
                "default" | "example" | "options" => self.mask(member),
                "fields" => members_mut(member).for_each(|(_, field)| self.mask_declaration(field)),
                _ => {}
            }
        }
    }
}

/// Names of variables, parameters, `let`s and repeats' items. Scopes are ignored, and a list is secret as a whole.
#[derive(Debug, Default)]
pub(crate) struct SecretVariables(BTreeMap<String, UrlPart>);

/// What a template does with its names.
#[derive(Default)]
struct Uses<'a> {
    /// The expressions that give each declared name its value.
    sources: BTreeMap<&'a str, Vec<&'a str>>,
    /// Words that may be names.
    in_urls: Vec<(&'a str, UrlPart)>,
}

impl<'a> Uses<'a> {
    fn collect(&mut self, field: &str, value: &'a Value) {
        match value {
            Value::String(text) if text.contains("{{") || text.contains('~') => {
                self.collect_in_urls(field, text);
            }
            Value::Array(items) => items.iter().for_each(|item| self.collect(field, item)),
            Value::Object(members) => {
                if let ("repeat", Some(alias)) = (field, value["as"].as_str()) {
                    let sources = self.sources.entry(alias).or_default();
                    sources.extend(value["over"].as_str());
                }
                for (name, member) in members {
                    if matches!(field, "variables" | "values" | "let") {
                        let sources = self.sources.entry(name).or_default();
                        sources.extend(member.as_str());
                    }
                    self.collect(name, member);
                }
            }
            _ => {}
        }
    }

    /// A name fills a password if masking the string removes it.
    fn collect_in_urls(&mut self, field: &str, text: &'a str) {
        let hosts = urls::hosts_with_placeholders(text).into_iter();
        self.in_urls
            .extend(hosts.flat_map(words).map(|word| (word, UrlPart::Host)));
        if !text.contains('@') {
            return;
        }
        let masked = urls::masked(field, text);
        let mut remaining = BTreeMap::<&str, usize>::new();
        for word in words(&masked) {
            *remaining.entry(word).or_default() += 1;
        }
        for word in words(text) {
            match remaining.get_mut(word) {
                Some(count) if *count > 0 => *count -= 1,
                _ => self.in_urls.push((word, UrlPart::Password)),
            }
        }
    }
}

impl SecretVariables {
    /// Those of a template, which need not be valid.
    pub(crate) fn of(template: &Value) -> Self {
        let mut uses = Uses::default();
        uses.collect("", template);
        let mut names = BTreeMap::<String, UrlPart>::new();
        while let Some((name, part)) = uses.in_urls.pop() {
            if let Some(sources) = uses.sources.get(name)
                && names.get(name).is_none_or(|known| *known < part)
            {
                names.insert(name.to_owned(), part);
                let read = sources.iter().copied().flat_map(words);
                uses.in_urls.extend(read.map(|word| (word, part)));
            }
        }
        Self(names)
    }

    /// Masks their declarations and values in a template, which may make it invalid.
    pub(crate) fn mask_template(&self, value: &mut Value) {
        for item in value.as_array_mut().into_iter().flatten() {
            self.mask_template(item);
        }
        for (field, member) in members_mut(value) {
            match (field.as_str(), member) {
                ("values" | "let", Value::Object(values)) => self.mask_values(values),
                ("variables", declarations) => {
                    for (name, declaration) in members_mut(declarations) {
                        if let Some(part) = self.0.get(name) {
                            part.mask_declaration(declaration);
                        }
                    }
                }
                ("repeat", repeat) => {
                    let part = repeat["as"].as_str().and_then(|alias| self.0.get(alias));
                    if let (Some(part), Some(list)) = (part, repeat.get_mut("over")) {
                        part.mask(list);
                    }
                }
                (_, other) => self.mask_template(other),
            }
        }
    }

    pub(crate) fn mask_values(&self, values: &mut Values) {
        for (name, value) in values {
            if let Some(part) = self.0.get(name) {
                part.mask(value);
            }
        }
    }

    /// Masks the cells from which a row has its `values`. A batch does not store which columns those are, so a cell is
    /// recognised by its header or by its content.
    pub(crate) fn mask_cells(&self, mut values: Values, cells: &mut [(String, Value)]) {
        if self.0.is_empty() {
            return;
        }
        let mut headers = BTreeMap::new();
        let mut contents = BTreeMap::new();
        for (name, part) in &self.0 {
            headers.insert(loose(name), part);
            if let Some(value) = values.get_mut(name) {
                for_each_scalar(value, &mut |scalar| {
                    contents.insert(loose_scalar(scalar), part);
                });
            }
        }
        for (header, cell) in cells {
            let of_column = headers.get(&loose(header));
            for_each_scalar(cell, &mut |scalar| {
                if let Some(part) = of_column.max(contents.get(&loose_scalar(scalar))) {
                    part.mask(scalar);
                }
            });
        }
    }

    /// Masks a violation or warning about one of them, because it may quote a value or an enum's options.
    pub(crate) fn mask_finding(&self, finding: &mut Value) {
        let path = finding["path"].as_str().unwrap_or_default();
        let Some(&part) = words(path).filter_map(|word| self.0.get(word)).max() else {
            return;
        };
        for field in ["message", "suggestion"] {
            if let Some(text) = finding.get_mut(field) {
                part.mask(text);
            }
        }
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_')
        .filter(|word| !word.is_empty())
}

fn members_mut(value: &mut Value) -> impl Iterator<Item = (&String, &mut Value)> {
    value.as_object_mut().into_iter().flatten()
}

/// Visits the strings that are not empty, the numbers and the booleans.
fn for_each_scalar(value: &mut Value, visit: &mut dyn FnMut(&mut Value)) {
    match value {
        Value::Null => {}
        Value::String(text) if text.is_empty() => {}
        Value::Array(items) => {
            for item in items {
                for_each_scalar(item, visit);
            }
        }
        Value::Object(members) => {
            for member in members.values_mut() {
                for_each_scalar(member, visit);
            }
        }
        scalar => visit(scalar),
    }
}

/// `text` without what reading a header or a cell may ignore: case, punctuation, spaces and leading zeros.
fn loose(text: &str) -> String {
    let characters = text.chars().filter(|c| c.is_alphanumeric());
    let significant = characters.skip_while(|c| *c == '0');
    significant.flat_map(char::to_lowercase).collect()
}

fn loose_scalar(scalar: &Value) -> String {
    match (scalar, scalar.as_f64()) {
        (Value::String(text), _) => loose(text),
        (_, Some(number)) if scalar.is_f64() => loose(&number.to_string()),
        _ => loose(&scalar.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_variable_is_secret_if_it_reaches_a_password() {
        let part = json!({"variables": {"p": {}}, "source_url": "https://u:{{p}}@h/"});
        let cases = [
            (json!({"webhook_url": "https://u:{{pw}}@h/{{b}}"}), true),
            (json!({"webhook_url": "http:/{{ b }}:{{ pw }}@h"}), true),
            (json!({"webhook_url": "https://{{ pw|lower }}@h"}), true),
            (json!({"webhook_url": "u:{{pw}}@h"}), true),
            (json!({"qr": "https://u:{{pw}}@h/?again={{pw}}"}), true),
            (json!({"let": {"a": "'https://u:' ~ pw ~ '@h'"}}), true),
            (
                json!({"let": {"a": "c", "c": "pw ~ a"}, "qr": "https://u:{{a}}@h"}),
                true,
            ),
            (
                json!({"repeat": {"over": "pw", "as": "a"}, "qr": "https://u:{{a.key}}@h"}),
                true,
            ),
            (
                json!({"define": {"a": part}, "elements": [{"use": "a", "values": {"p": "{{pw}}"}}]}),
                true,
            ),
            (json!({"webhook_url": "https://{{pw}}:a@h"}), false),
            (json!({"webhook_url": "https://u:a@h/{{pw}}"}), false),
            (json!({"webhook_url": "https://{{pw}}.example/"}), false),
            (json!({"text": "https://h or {{pw}}@example.com"}), false),
        ];
        for (mut template, is_secret) in cases {
            let declaration =
                json!({"options": ["hunter2"], "default": "hunter2", "example": 4711});
            let list = json!({"fields": {"key": declaration}, "default": [{"key": "hunter2"}]});
            for declared in [&declaration, &list] {
                template["variables"] = json!({"pw": declared, "b": {"default": "public"}});
                template["values"] = json!({"pw": "hunter2"});
                let mut shown = template.clone();
                SecretVariables::of(&template).mask_template(&mut shown);
                let text = shown.to_string();
                let is_hidden = !text.contains("hunter2") && !text.contains("4711");
                assert!(text.contains("public"), "{text}");
                assert_eq!(
                    (is_hidden, shown == template),
                    (is_secret, !is_secret),
                    "{text}"
                );
            }
        }
    }

    #[test]
    fn cells_are_recognised_by_header_or_content() {
        let secrets = SecretVariables::of(&json!({
            "variables": {"api_key": {}, "pin": {}, "host": {}, "email": {}},
            "webhook_url": "https://u:{{api_key}}{{pin}}@h/",
            "text": "https://{{host}} {{email}}",
        }));
        let values = json!({"api_key": "hunter2", "pin": 42.0, "host": "u:pw@h", "email": "a@b"});
        let cases = [
            ("API Key", json!("replaced"), json!("***")),
            ("pin", json!(""), json!("")),
            ("mapped", json!(" Hunter2 "), json!("***")),
            ("code", json!("0042"), json!("***")),
            (
                "auth",
                json!({"key": "hunter2", "n": 1}),
                json!({"key": "***", "n": 1}),
            ),
            ("host", json!("u:pw@h"), json!("***@h")),
            ("email", json!("a@b"), json!("a@b")),
            ("name", json!("Hunter"), json!("Hunter")),
        ];
        let mut cells = cases
            .clone()
            .map(|(header, cell, _)| (header.to_owned(), cell));
        secrets.mask_cells(values.as_object().unwrap().clone(), &mut cells);
        assert_eq!(cells.map(|(_, cell)| cell), cases.map(|(.., shown)| shown));
    }
}
