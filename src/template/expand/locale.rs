//! The locale of an expansion.

use framelane_composition::locale::{DEFAULT_LOCALE, has_case_rules, invalid_locale, parse_locale};
use framelane_composition::{HanForms, ViolationCode, Writing};
use icu_locale_core::Locale;
use serde_json::Value;

use super::Expansion;
use crate::fields::wrong_type;
use crate::placeholders::Place;

impl Expansion<'_> {
    pub(super) fn read_locale(&mut self, written: &Value) {
        self.locale_varies = written.as_str().is_some_and(|tag| tag.contains("{{"));
        let Some(filled) = self.fill(written, Place::Text, "locale") else {
            return;
        };
        let Some(tag) = filled.as_str() else {
            self.errors.push(wrong_type("locale", "a string", &filled));
            return;
        };
        let may_be_sample = self.keeps_all || !self.sampled.is_empty();
        match parse_locale(tag.trim()) {
            Some(locale) => self.locale = locale,
            None if self.locale_varies && (may_be_sample || tag.trim().is_empty()) => {}
            None => self.reject("locale", ViolationCode::Range, invalid_locale(tag)),
        }
    }

    /// Passes the locale on to counters, case conversion and text shaping. Other compositions omit it, so that stored batches expand as they did.
    pub(super) fn write_locale(&self, composition: &mut Value) {
        if self.locale != DEFAULT_LOCALE && depends_on(&self.locale, composition) {
            composition["locale"] = self.locale.to_string().into();
        }
    }
}

fn depends_on(locale: &Locale, container: &Value) -> bool {
    let mut elements = container["elements"].as_array().into_iter().flatten();
    // Any image may be an SVG with text.
    let has_image = matches!(container["type"].as_str(), Some("image" | "media"))
        || container["background_image_url"].is_string();
    container["counter"]["localized"] == true
        || has_image && HanForms::of_locale(locale, None).is_some()
        || container["text_transform"].is_string() && has_case_rules(locale)
        || container["type"] == "text"
            && Writing::of_locales(None, Some(locale)) != Writing::default()
        || elements.any(|element| depends_on(locale, element))
}

#[cfg(test)]
mod tests {
    use framelane_composition::{Dialect, ElementKind, Json, Limits, validate};
    use serde_json::{Value, json};

    use crate::tests::{assert_violation, expand};
    use crate::{Missing, Template};

    /// The final text of each text element.
    fn texts(request: &Value, values: &Value) -> Vec<String> {
        let json = Json::new(expand(request, values).unwrap());
        let (composition, _) = validate(&json, &Limits::default()).unwrap();
        let texts = composition.elements.into_iter().filter_map(|element| {
            let ElementKind::Text(text) = element.kind else {
                return None;
            };
            let written = text.style.caption().text.into_owned();
            Some(
                text.style
                    .counter
                    .map_or(written, |counter| counter.text(1.0)),
            )
        });
        texts.collect()
    }

    fn card() -> Value {
        json!({"locale": "{{locale}}", "variables": {"locale": {"type": "text", "default": null}, "n": {"type": "number"}},
        "elements": [{"type": "box", "elements": [
            {"type": "text", "text": "{{ n|number(1) }}"},
            {"type": "text", "counter": {"to_value": "{{n}}", "decimals": 1, "localized": true}},
            {"type": "text", "counter": {"to_value": "{{n}}", "decimals": 1}},
        ]}]})
    }

    #[test]
    fn a_text_variable_sets_the_locale_of_filters_and_localized_counters() {
        for (locale, number, expected) in [
            (json!("de-DE"), 1_234_567.5, "1.234.567,5"),
            (json!("en-IN"), 1_234_567.5, "12,34,567.5"),
            (json!(" fr "), -1234.5, "-1\u{202f}234,5"),
            (json!("es"), 1234.5, "1234,5"),
            (json!("ar-EG"), 1234.5, "١٬٢٣٤٫٥"),
            (json!(""), 1234.5, "1,234.5"),
            (json!(null), 1234.5, "1,234.5"),
        ] {
            let found = texts(&card(), &json!({"locale": locale, "n": number}));
            assert_eq!(found, [expected, expected, &number.to_string()]);
        }
        for (locale, expected) in [("", "12,400.0"), (" de ", "12,4")] {
            let found = texts(&card(), &json!({"locale": locale, "n": "12,400"}));
            assert_eq!(found[0], expected);
        }
        let values = json!({"locale": "German", "n": 1});
        assert_violation(expand(&card(), &values), "locale", "BCP 47");
    }

    #[test]
    fn a_template_with_a_required_locale_is_valid_by_itself() {
        let mut request = card();
        request["variables"]["locale"] = json!({"type": "text"});
        let template = Template::new(request, Dialect::Native).unwrap();
        template.expand(&[], Missing::Sample, 100, 1 << 20).unwrap();
    }

    #[test]
    fn an_expansion_without_a_localized_counter_has_no_locale() {
        let request = json!({"locale": "de", "variables": {}});
        assert_eq!(expand(&request, &json!({})), Ok(json!({})));
    }

    #[test]
    fn case_conversion_follows_the_locale() {
        for (locale, transform, text, expected) in [
            ("tr-TR", "uppercase", "izmir ılık", "İZMİR ILIK"),
            ("tr-TR", "lowercase", "İZMİR ILIK", "izmir ılık"),
            ("az", "uppercase", "iki Αθήνα", "İKİ ΑΘΗΝΑ"),
            ("de-DE", "uppercase", "izmir", "IZMIR"),
        ] {
            let request = json!({"locale": locale, "variables": {}, "elements": [{"type": "box", "elements": [
                {"type": "text", "text": text, "text_transform": transform}]}]});
            assert_eq!(texts(&request, &json!({})), [expected]);
        }
    }

    #[test]
    fn a_locale_that_shapes_text_reaches_the_composition() {
        for (locale, expected) in [
            ("ja-JP", json!("ja-JP")),
            ("he", json!("he")),
            ("de", json!(null)),
        ] {
            let request = json!({"locale": locale, "variables": {}, "elements": [{"type": "text", "text": "a", "duration": 1}]});
            assert_eq!(expand(&request, &json!({})).unwrap()["locale"], expected);
        }
        let image = json!({"type": "image", "source_url": "https://example.com/a", "duration": 1});
        let request = json!({"locale": "ja", "variables": {}, "elements": [image]});
        assert_eq!(expand(&request, &json!({})).unwrap()["locale"], "ja");
    }

    #[test]
    fn a_locale_needs_no_variables() {
        for (format, expected) in [("number", "60.005,50"), ("mm:ss", "1000:05,50")] {
            let counter =
                json!({"to_value": 60_005.5, "decimals": 2, "format": format, "localized": true});
            let request = json!({"locale": "de-DE", "elements": [{"type": "text", "duration": 1, "counter": counter}]});
            assert_eq!(texts(&request, &json!({})), [expected]);
        }
        assert_violation(
            expand(&json!({"locale": "jp"}), &json!({})),
            "locale",
            "BCP 47",
        );
    }
}
