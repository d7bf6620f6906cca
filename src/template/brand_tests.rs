//! What the built-in templates have in common: one brand, and a form that a person can read.

use serde_json::{Value, json};

use super::built_in_tests::{template, with_examples};
use super::row_tests::EXAMPLES;

/// The variables that may have another default in each template.
const BRAND: [&str; 8] = [
    "brand_color",
    "accent_color",
    "font",
    "heading_font",
    "logo",
    "logo_on_light",
    "locale",
    "ratio",
];
const MAX_LINE: usize = 160;

/// A template has sample rows.
fn names() -> Vec<String> {
    let files = std::fs::read_dir(EXAMPLES)
        .unwrap()
        .map(|entry| entry.unwrap().file_name());
    let names = Vec::from_iter(
        files.filter_map(|name| Some(name.to_str()?.strip_suffix(".csv")?.to_owned())),
    );
    assert_eq!(names.len(), 17);
    names
}

fn read(name: &str, extension: &str) -> String {
    std::fs::read_to_string(format!("{EXAMPLES}/{name}.{extension}")).unwrap()
}

#[test]
fn all_templates_declare_the_brand_alike_and_no_row_overrides_it() {
    let model = template("product-ad");
    let without_default = |mut variable: Value| {
        assert!(
            variable
                .as_object_mut()
                .unwrap()
                .remove("default")
                .is_some()
        );
        variable
    };
    for name in names() {
        let own = template(&name);
        let rows = read(&name, "csv");
        let columns = Vec::from_iter(rows.lines().next().unwrap().split(','));
        for variable in BRAND {
            let [found, expected] =
                [&own, &model].map(|one| without_default(one["variables"][variable].clone()));
            assert_eq!(found, expected, "{variable} of {name}");
            assert!(!columns.contains(&variable), "{name}.csv has {variable}");
        }
        assert_eq!(own["define"]["logo"], model["define"]["logo"], "{name}");
    }
}

#[test]
fn every_template_shows_the_accent_the_heading_font_and_both_logos() {
    let [on_dark, on_light] = ["https://a.example/white.svg", "https://a.example/dark.svg"];
    for name in names() {
        let dressed = |brand_color: &str, accent_color: &str| {
            let brand = json!({"brand_color": brand_color, "accent_color": accent_color, "heading_font": "Headline",
                "logo": on_dark, "logo_on_light": on_light});
            with_examples(&name, brand).to_string()
        };
        let [dark, pale] = ["#0f5c4d", "#f6e7c8"].map(|color| dressed(color, "#c2410c"));
        assert_ne!(dark, dressed("#0f5c4d", "#2563eb"), "{name} has no accent");
        assert!(dark.contains(r#""font_family":"Headline""#), "{name}");
        assert!(pale.contains(on_light) || dark.contains(on_light), "{name}");
        for dressed in [dark, pale] {
            assert!(
                dressed.contains(on_dark) || dressed.contains(on_light),
                "{name}"
            );
        }
    }
}

/// The strings of a template that may be formulas.
fn formulas(value: &Value) -> Vec<&str> {
    match value {
        Value::String(text) => vec![text],
        Value::Array(items) => items.iter().flat_map(formulas).collect(),
        Value::Object(fields) => fields
            .iter()
            .filter(|(name, _)| !["comment", "description", "example"].contains(&name.as_str()))
            .flat_map(|(_, field)| formulas(field))
            .collect(),
        _ => Vec::new(),
    }
}

#[test]
fn lines_are_short_and_ternaries_are_neither_chained_nor_about_the_shape() {
    for name in names() {
        for line in read(&name, "json").lines() {
            assert!(line.chars().count() <= MAX_LINE, "{name}: {line}");
        }
        let template = template(&name);
        for formula in formulas(&template)
            .into_iter()
            .flat_map(|text| text.split("{{"))
        {
            let Some((condition, otherwise)) = formula
                .split_once(" if ")
                .and_then(|(_, rest)| rest.split_once(" else "))
            else {
                continue;
            };
            let is_about_shape = condition.contains("canvas.") || condition.starts_with("ratio ");
            assert!(
                !otherwise.contains(" else ") && !is_about_shape,
                "{name}: {formula}"
            );
        }
    }
}
