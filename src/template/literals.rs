//! Rules for what the author of a request has written, which do not hold for values and the results of expressions.

use std::sync::LazyLock;

use framelane_composition::{Json, Warning, WarningCode, fractions, item, member};
use regex::Regex;
use serde_json::{Map, Value};

use super::links::walk_mut;
use super::variables::{Kind, Variables, is_name, is_word_character};
use super::{Expanded, MAX_VIOLATIONS, expression, prices, units};

/// A counter keeps up to this many written decimals.
const MAX_DECIMALS: usize = 2;
/// Parts of the names of monospaced families, in which braces and tags are code.
const MONOSPACED: [&str; 6] = ["mono", "code", "courier", "consol", "menlo", "monaco"];

/// The start of a Jinja statement.
static STATEMENT: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"(?-u)\{%[-+]? *(?:if |elif |else|for |set |end)").ok());

pub(super) fn is_monospaced(family: &str) -> bool {
    let family = family.to_lowercase();
    MONOSPACED.iter().any(|part| family.contains(part))
}

/// Finds the placeholders that are none, and the numbers in a wrong unit.
pub(super) fn check(body: &Value, variables: Option<&Variables>) -> Vec<Warning> {
    let mut literals = Literals {
        variables,
        define: &body["define"],
        parameters: &Value::Null,
        warnings: Vec::new(),
    };
    literals.visit(body, body, "", "", true);
    let family = body["font_family"].as_str().unwrap_or_default();
    for (name, definition) in body["define"].as_object().into_iter().flatten() {
        literals.parameters = &definition["variables"];
        literals.visit(
            definition,
            definition,
            &member("define", name),
            family,
            true,
        );
    }
    literals.warnings
}

struct Literals<'a> {
    variables: Option<&'a Variables>,
    /// The template's checked definitions, and the parameters of the one that is being visited.
    define: &'a Value,
    parameters: &'a Value,
    warnings: Vec<Warning>,
}

impl<'a> Literals<'a> {
    /// The string `key` of an item or of its definitions.
    fn inherited(&self, item: &'a Value, key: &str) -> Option<&'a str> {
        let mut layers =
            std::iter::successors(Some(item), |item| self.define.get(item["use"].as_str()?));
        layers.find_map(|layer| layer.get(key))?.as_str()
    }

    /// Checks the `fields` of a composition, an element or a span, or of a variant of that `owner`. It inherits `family`.
    fn visit(
        &mut self,
        owner: &'a Value,
        fields: &'a Value,
        path: &str,
        family: &'a str,
        is_visible: bool,
    ) {
        let family = self.inherited(fields, "font_family").unwrap_or(family);
        let is_visible = is_visible && fields["visible"] != false;
        self.placeholders(fields, path, family, is_visible);
        let kind = self.inherited(owner, "type");
        if is_visible
            && (kind.is_some() || owner.get("use").is_some() || path.starts_with("define"))
        {
            self.units(fields, kind, path);
        }
        for list in ["elements", "spans", "variants"] {
            for (index, child) in fields[list].as_array().into_iter().flatten().enumerate() {
                let owner = if list == "variants" { owner } else { child };
                self.visit(
                    owner,
                    child,
                    &item(&member(path, list), index),
                    family,
                    is_visible,
                );
            }
        }
    }

    fn warn(&mut self, path: &str, field: &str, code: WarningCode, message: impl Into<String>) {
        if self.warnings.len() < MAX_VIOLATIONS {
            let path = format!("{path}.{field}");
            self.warnings.push(Warning::of(path, code, message));
        }
    }

    fn placeholders(&mut self, fields: &Value, path: &str, family: &str, is_visible: bool) {
        let counter = &fields["counter"];
        for (field, text, is_set_in_family) in [
            ("text", &fields["text"], true),
            ("speech.text", &fields["speech"]["text"], false),
            ("qr", &fields["qr"], false),
            ("script", &fields["script"], false),
            ("counter.prefix", &counter["prefix"], true),
            ("counter.suffix", &counter["suffix"], true),
        ] {
            let Some(text) = text.as_str().filter(|text| text.contains('{')) else {
                continue;
            };
            let is_code = is_set_in_family && is_monospaced(family);
            let code_for = |is_escaped: bool| {
                if is_visible && !is_escaped && !is_code {
                    WarningCode::PlaceholderUnfilled
                } else {
                    WarningCode::PlaceholderIgnored
                }
            };
            if self.variables.is_some()
                && let Some(statement) = STATEMENT.as_ref().and_then(|pattern| pattern.find(text))
            {
                let message = "Jinja statements are not run; write {{ a if condition else b }}, or use repeat";
                let is_escaped = text[..statement.start()].ends_with('\\');
                self.warn(path, field, code_for(is_escaped), message);
                continue;
            }
            let mut found = text.match_indices('{').filter_map(|(start, _)| {
                let (name, after) = text[start + 1..].split_once('}')?;
                let (name, is_double) = (name.trim(), after.starts_with('}'));
                let is_found = match self.variables {
                    Some(variables) => {
                        !is_double
                            && (is_declared(variables, name) || self.parameters.get(name).is_some())
                    }
                    None => is_double && !name.contains('{') && is_placeholder(name),
                };
                let is_escaped = text[..start].trim_end_matches('{').ends_with('\\');
                is_found.then_some(is_escaped)
            });
            let Some(is_escaped) = found.next().map(|first| first && found.all(|next| next)) else {
                continue;
            };
            let message = if self.variables.is_some() {
                "a variable's name in single braces is no placeholder; write {{name}}"
            } else {
                "a placeholder is not filled, because the composition has no variables; declare it there"
            };
            self.warn(path, field, code_for(is_escaped), message);
        }
    }

    fn units(&mut self, fields: &Value, kind: Option<&str>, path: &str) {
        // A hairline, or an empty bar. An item without a type may become either.
        let may_be_thin = matches!(kind, None | Some("shape" | "box"));
        for fraction in fractions(fields) {
            let is_overridden =
                !fraction.is_track && !fields["keyframes"][fraction.field].is_null();
            let is_wrong = match fraction.field {
                "opacity" | "scale" | "zoom" | "x" | "y" | "x_anchor" | "y_anchor" => true,
                "width" | "height" | "x_scale" | "y_scale" => !may_be_thin,
                "volume" => fields["muted"] != true,
                _ => false,
            };
            if is_wrong && !is_overridden && self.warnings.len() < MAX_VIOLATIONS {
                let warning = Warning::of(
                    fraction.path(path),
                    WarningCode::UnitMistaken,
                    fraction.message(),
                );
                self.warnings.push(warning);
            }
        }
        let stroke = fields["stroke_width"].as_f64();
        if let Some(value) = stroke.filter(|value| *value >= 1.0 && kind == Some("text")) {
            let remedy = fields["font_size"].as_f64().map_or_else(
                || "divide it by font_size".to_owned(),
                |size| format!("use {:.3}", value / size),
            );
            let message = format!(
                "stroke_width is in em, so {value} is {value} times the font size; for {value} px, {remedy}"
            );
            self.warn(path, "stroke_width", WarningCode::UnitMistaken, message);
        }
    }
}

/// Whether text in double braces has a letter, and is a name, a column's header or an expression, also one of n8n.
fn is_placeholder(text: &str) -> bool {
    let is_header = || {
        text.chars()
            .all(|one| is_word_character(one) || " _-.".contains(one))
    };
    is_name(text)
        || text.contains(char::is_alphabetic)
            && (text.starts_with('$') || is_header() || expression::parse(text).is_ok())
}

/// Whether `name` is a variable, or has the form `alias.field` for a field of a list.
fn is_declared(variables: &Variables, name: &str) -> bool {
    match name.split_once('.') {
        Some((_, field)) => variables.0.iter().any(
            |variable| matches!(&variable.kind, Kind::List(fields) if fields.get(field).is_some() || is_declared(fields, name)),
        ),
        None => variables.get(name).is_some(),
    }
}

/// Gives each counter of literal fractions, and without `decimals`, the `decimals` for those that are written.
pub(super) fn set_decimals(body: &mut Value, decimals: impl Fn(usize) -> usize) {
    if body["dialect"] == "hosted" {
        return;
    }
    let set = |counter: Option<&mut Value>| {
        if let Some(counter) = counter
            && let Some(written) = written_decimals(counter)
        {
            counter["decimals"] = decimals(written).into();
        }
    };
    let mut visit = |element: &mut Map<String, Value>| {
        set(element.get_mut("counter"));
        let variants = element.get_mut("variants").and_then(Value::as_array_mut);
        for variant in variants.into_iter().flatten() {
            set(variant.get_mut("counter"));
        }
    };
    walk_mut(body, &mut visit);
    let define = body.get_mut("define").and_then(Value::as_object_mut);
    for definition in define.into_iter().flat_map(Map::values_mut) {
        walk_mut(definition, &mut visit);
    }
}

/// The decimals of a counter whose values are numbers, and that states none.
pub(super) fn written_decimals(counter: &Value) -> Option<usize> {
    let is_plain = counter["decimals"].is_null()
        && (counter["format"].is_null() || counter["format"] == "number")
        && (counter["stepped"].is_null() || counter["stepped"] == false);
    let most = counter_values(counter).try_fold(0, |most, value| {
        let digits = value.as_f64()?.to_string();
        Some(
            digits
                .split_once('.')
                .map_or(0, |(_, end)| end.len())
                .max(most),
        )
    })?;
    let [prefix, suffix] =
        ["prefix", "suffix"].map(|field| counter[field].as_str().unwrap_or_default());
    let sign = units::beside((prefix, false), (suffix, false))
        .filter(|_| !prices::starts_with_magnitude(suffix));
    let least = sign.map_or(0, prices::minor_digits);
    (is_plain && most > 0).then(|| most.min(MAX_DECIMALS).max(least))
}

pub(super) fn counter_values(counter: &Value) -> impl Iterator<Item = &Value> {
    let keys = counter["keyframes"]["value"].as_array().into_iter();
    let values = [&counter["from_value"], &counter["to_value"]].into_iter();
    values
        .chain(keys.flatten().map(|key| &key["value"]))
        .filter(|value| !value.is_null())
}

impl Expanded {
    /// The composition as a request of its own, in which the server does not take values for literals.
    pub fn as_request(&self) -> Json {
        let mut body = self.json.value().clone();
        set_decimals(&mut body, |_| 0);
        for code in check(&body, None).iter().filter_map(Warning::failure_code) {
            if body["allow"].is_null() {
                body["allow"] = Value::Array(Vec::new());
            }
            if let Some(allowed) = body["allow"].as_array_mut()
                && !allowed.iter().any(|one| one == code.as_str())
            {
                allowed.push(code.as_str().into());
            }
        }
        Json::new(body)
    }
}
