//! Expressions and formats, through whole templates.

use framelane_composition::{Dialect, Limits, Violation, ViolationCode, validate};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::Choices;
use crate::tests::{assert_violation, block, expand, hostile_text, spans};
use crate::{Document, Expanded, Missing, Template};

fn request(elements: &Value) -> Value {
    let rows = json!([{"name": "North", "sales": 48200}, {"name": "South", "sales": 31750.5}, {"name": "Online"}]);
    let fields = json!({"name": {"type": "text"}, "sales": {"type": "number", "default": null}});
    json!({"elements": elements, "variables": {
        "name": {"type": "text", "default": "Ana"},
        "note": {"type": "text", "default": null},
        "n": {"type": "number", "default": 3},
        "zero": {"type": "number", "default": 0},
        "unset": {"type": "number", "default": null},
        "größe": {"type": "number", "default": 2},
        "tint": {"type": "color", "default": "red"},
        "plan": {"type": "enum", "options": ["pro", "free"], "default": "pro"},
        "logo": {"type": "url", "default": null},
        "photo": {"type": "url", "default": "https://a.example/photo"},
        "rows": {"type": "list", "fields": fields, "default": rows},
    }})
}

fn unvalidated(request: &Value, values: &Value) -> Result<Expanded, Vec<Violation>> {
    Template::new(request.clone(), Dialect::Native)?.expand(
        &[values.as_object().unwrap()],
        Missing::Reject,
        5000,
        1 << 24,
    )
}

/// What a field becomes, or the code and message of its violation.
pub(super) fn outcome(locale: &str, field: &str, text: &str) -> Result<Value, String> {
    let kind = if field == "source_url" {
        "image"
    } else {
        "text"
    };
    let mut request = request(&json!([{"type": kind, field: text}]));
    request["locale"] = locale.into();
    match unvalidated(&request, &json!({"photo": ""})) {
        Ok(expanded) if field == "if" => {
            Ok(expanded.json.value()["elements"][0].is_object().into())
        }
        Ok(expanded) => Ok(expanded.json.value()["elements"][0][field].clone()),
        Err(found) => {
            assert_eq!(found[0].path, format!("elements[0].{field}"), "{found:?}");
            Err(format!("{:?} {}", found[0].code, found[0].message))
        }
    }
}

fn cases(table: &str) -> impl Iterator<Item = [&str; 3]> {
    let lines = table.lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| Vec::from_iter(line.split('\t')).try_into().unwrap())
}

#[test]
fn expressions_give_their_results_or_violations() {
    let mut failures = Vec::new();
    for [field, text, expected] in cases(include_str!("cases.tsv")) {
        let actual = outcome("en-US", field, text);
        let is_right = match &actual {
            Ok(value) => {
                serde_json::from_str::<Value>(expected).is_ok_and(|expected| expected == *value)
            }
            Err(error) => expected
                .split_once(": ")
                .is_some_and(|(code, words)| error.starts_with(code) && error.contains(words)),
        };
        if !is_right {
            failures.push(format!("{text}: {actual:?}, not {expected}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn formats_match_intl() {
    let mut failures = Vec::new();
    for [locale, source, expected] in cases(include_str!("formats.tsv")) {
        let actual = outcome(locale, "text", &format!("{{{{ {source} }}}}"));
        if actual != Ok(serde_json::from_str(expected).unwrap()) {
            failures.push(format!("{locale} {source}: {actual:?}, not {expected}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn explicit_decimals_keep_the_currency_pattern() {
    for locale in "en de de-AT de-CH fr fr-CH nl es pt-PT hi ja he ar-EG fa bn".split(' ') {
        for amount in ["0", "1234.5", "-1234567.891"] {
            for (code, decimals) in [("EUR", 2), ("JPY", 0), ("KWD", 3)] {
                let implicit = format!("{{{{ {amount}|currency('{code}') }}}}");
                let explicit = format!("{{{{ {amount}|currency('{code}', {decimals}) }}}}");
                assert_eq!(
                    outcome(locale, "text", &explicit).unwrap(),
                    outcome(locale, "text", &implicit).unwrap(),
                    "{locale}"
                );
            }
        }
    }
}

#[test]
fn the_locale_is_checked_and_may_be_an_enum() {
    let elements = json!([{"type": "text", "text": "{{ 1234.5|number }}", "duration": 1}]);
    let mut request = request(&elements);
    request["locale"] = "{{ 'de-DE' if plan == 'pro' }}".into();
    for (plan, text) in [("pro", "1.234,5"), ("free", "1,234.5")] {
        assert_eq!(
            expand(&request, &json!({"plan": plan})).unwrap()["elements"][0]["text"],
            text
        );
    }
    for (locale, message) in [
        (json!("jp"), "BCP 47"),
        (json!("de DE"), "BCP 47"),
        (json!(5), "a string"),
        (json!("{{name}}!"), "BCP 47"),
    ] {
        request["locale"] = locale;
        assert_violation(expand(&request, &json!({})), "locale", message);
    }
}

#[test]
fn declared_names_take_precedence() {
    let text = "{{none}} {{not}} {{ loop + 1 }} {{ n + n.sales }}";
    let mut request = request(
        &json!([{"type": "text", "text": text, "duration": 1, "if": "n.sales", "repeat": {"over": "rows", "as": "n"}}]),
    );
    for name in ["none", "not", "loop"] {
        request["variables"][name] = json!({"type": "number", "default": 7});
    }
    assert_eq!(
        expand(&request, &json!({})).unwrap()["elements"][0]["text"],
        "7 7 8 48203"
    );
}

fn repeated(mut element: Value) -> Value {
    element["repeat"] = json!({"over": "rows", "as": "row"});
    element
}

fn rows(count: usize) -> Value {
    json!({"rows": vec![json!({"name": "A", "sales": 1}); count]})
}

#[test]
fn copies_are_timed_by_loop() {
    let request = request(&json!([
        block(&json!({"id": "voice", "duration": 6})),
        repeated(
            json!({"type": "scene", "id": "say", "time": "{{ n - 2 }}", "duration": {"of": "voice", "factor": "{{ 1 / loop.length }}"}})
        ),
        repeated(block(
            &json!({"id": "message", "time": {"with": "say.{{ loop.index }}"}})
        )),
        repeated(
            json!({"type": "scene", "id": "late", "if": "loop.first or loop.last", "time": "{{ loop.index0 * 4 }}", "duration": 1})
        ),
        block(&json!({"id": "outro", "time": {"after": "message"}})),
    ]));
    let three = expand(&request, &rows(3)).unwrap();
    assert_eq!(
        spans(&three, ["say.3", "message.2", "late.3", "outro"]),
        [(5.0, 7.0), (3.0, 4.0), (8.0, 9.0), (6.0, 7.0)]
    );
    assert!(!three.to_string().contains("late.2"));
    assert_eq!(
        spans(&expand(&request, &rows(0)).unwrap(), ["outro"]),
        [(1.0, 2.0)]
    );
}

#[test]
fn a_condition_guards_the_time_of_every_dropped_copy() {
    let mut request = request(&json!([repeated(block(
        &json!({"if": "row.sales > 1", "time": "{{ 1 / (row.sales - 1) }}"})
    ))]));
    assert_eq!(
        unvalidated(&request, &rows(1000)).unwrap().json.value()["elements"],
        json!([])
    );
    request["elements"][0]["if"].take();
    assert_violation(
        unvalidated(&request, &rows(2)),
        "elements[0].time",
        "for values.rows[1]",
    );
}

#[test]
fn a_box_holds_its_copies_apart_and_takes_new_elements() {
    for (position, warnings) in [("static", 0), ("absolute", 1)] {
        let child = repeated(json!({"type": "box", "time": 1, "position": position}));
        let document = Document {
            render_request: request(&json!([{"type": "box", "id": "list"}])),
            is_hosted: false,
            direction: None,
        };
        let (document, _) = document
            .edited(&[json!({"op": "add_element", "scene_id": "list", "element": child})])
            .unwrap();
        let expanded = unvalidated(&document.render_request, &rows(2)).unwrap();
        assert_eq!(
            expanded.json.value()["elements"][0]["elements"][1]["time"],
            1
        );
        assert_eq!(expanded.warnings().len(), warnings);
    }
}

#[test]
fn a_template_is_valid_without_values() {
    let request = json!({
        "variables": {"start": {"type": "number"}, "end": {"type": "number"}, "day": {"type": "text"}},
        "elements": [{"type": "text", "text": "{{ day|date }} {{ 1 / (end - start) }}", "duration": "{{ end - start }}", "opacity": "{{ end * 2 }}"}],
    });
    let template = Template::new(request.clone(), Dialect::Native).unwrap();
    let sample = template.expand(&[], Missing::Sample, 500, 1 << 20).unwrap();
    validate(&sample.json, &Limits::default()).unwrap();
    let values = json!({"start": 70, "end": 60, "day": "2026-03-05"});
    assert_violation(expand(&request, &values), "elements[0].duration", "");
    assert_violation(
        expand(&request, &values),
        "values.end",
        "elements[0].opacity",
    );
}

#[test]
fn only_unformatted_numbers_and_unread_jinja_are_reported() {
    let text = |text| json!([{"type": "text", "text": text}]);
    for (request, values, count) in [
        (request(&text("{{ n }}")), json!({"n": "29.90"}), 1),
        (
            request(&text("{{ n|currency('USD') }}")),
            json!({"n": "29.90"}),
            0,
        ),
        (request(&text("{% if n %}A{% endif %}")), json!({}), 1),
        (
            json!({"elements": text("{{ n|currency('USD') }}")}),
            json!({}),
            1,
        ),
        (
            json!({"elements": text("style={{color: 'red'}}")}),
            json!({}),
            0,
        ),
    ] {
        assert_eq!(
            unvalidated(&request, &values).unwrap().warnings().len(),
            count,
            "{request}"
        );
    }
}

#[test]
fn unused_plural_forms_warn_once() {
    let zero = "{{ n|plural(zero='none', other='#') }}";
    let few = "{{ n|plural(few='some', other='#') }}";
    let varying = "{{ 'en' if n else 'pl' }}";
    for (locale, field, text, expected) in [
        ("en", "text", r"{{ -n }} {{-n}} {{ - n }} \{{- n }}", None),
        ("en", "text", zero, None),
        ("en", "text", few, Some("form few")),
        ("ar", "text", zero, None),
        ("ja", "text", "{{ n|plural('#', '#') }}", None),
        (varying, "text", zero, None),
        (varying, "text", few, None),
    ] {
        let element = json!({"type": "text", "time": "{{ loop.index }}", field: text});
        let mut request = request(&json!([repeated(element)]));
        request["locale"] = locale.into();
        let expanded = unvalidated(&request, &rows(3)).unwrap();
        match (expanded.warnings(), expected) {
            ([], None) => {}
            ([warning], Some(words)) if warning.message.contains(words) => {
                assert_eq!(warning.code, "suspicious_expression");
                assert_eq!(warning.path, format!("elements[0].{field}"));
            }
            (warnings, _) => panic!("{locale} {text}: {warnings:?}"),
        }
    }
}

#[test]
fn map_gives_the_lengths_of_strings() {
    for (list, expected) in [
        ("rows|map(attribute='name')", "5 5 6"),
        ("[note, 'größe']", "0 5"),
    ] {
        let text = format!("{{{{ {list}|map('length')|join(' ') }}}}");
        assert_eq!(outcome("en-US", "text", &text), Ok(json!(expected)));
    }
}

#[test]
fn a_declared_name_hides_random() {
    let mut request = request(&json!([{"type": "text", "text": "{{random}}"}]));
    request["let"] = json!({"random": "n + 1"});
    let expanded = unvalidated(&request, &json!({})).unwrap();
    assert_eq!(expanded.json.value()["elements"][0]["text"], "4");
    request["elements"][0]["text"] = "{{ random(1) }}".into();
    assert_violation(
        unvalidated(&request, &json!({})),
        "elements[0].text",
        "hides the function",
    );
}

#[test]
fn a_mapped_percent_reads_a_percentage_as_a_ratio() {
    let text = "{{ rows|map(attribute='sales')|map('percent')|join(' ') }}";
    let request = request(&json!([{"type": "text", "text": text}]));
    let values = json!({"rows": [{"name": "A", "sales": "38%"}, {"name": "B", "sales": 0.5}]});
    let expanded = unvalidated(&request, &values).unwrap();
    assert_eq!(expanded.json.value()["elements"][0]["text"], "38% 50%");
}

#[test]
fn fuel_bounds_an_expression_and_an_expansion() {
    let text = |text: &str| json!({"type": "text", "text": format!("{{{{ {text} }}}}")});
    let largest = "rows|map(attribute='sales')|max";
    let mut values = rows(1000);
    values["note"] = "x".repeat(400_000).into();
    let fuel = unvalidated(&request(&json!([text(largest)])), &values)
        .unwrap()
        .fuel();
    assert!((1400..1600).contains(&fuel), "{fuel}");
    for (element, path, message) in [
        (
            text(&[largest; 7].join("+")),
            "elements[0].text",
            "10000 fuel",
        ),
        (
            text("rows|join(note, 'name')"),
            "elements[0].text",
            "10000 fuel",
        ),
        (
            repeated(text("note ~ note")),
            "elements[0].text",
            "10000 fuel",
        ),
        (
            text("1e300|replace(0, 1e300)|replace(0, 1e300|replace(0, 1e300))"),
            "elements[0].text",
            "10000 fuel",
        ),
        (
            text("1e300|replace(0, 1e300)|graphemes|length"),
            "elements[0].text",
            "10000 fuel",
        ),
        (text("note|list|length"), "elements[0].text", "10000 fuel"),
        (
            text("note in [note, note]"),
            "elements[0].text",
            "10000 fuel",
        ),
        (text(&"1".repeat(501)), "elements[0].text", "limit of 500"),
        (repeated(text(largest)), "elements", "1000000 fuel"),
    ] {
        let found = unvalidated(&request(&json!([element])), &values)
            .map(drop)
            .unwrap_err();
        assert_eq!(found.len(), 1);
        assert_eq!(found[0].code, ViolationCode::LimitExceeded);
        assert_violation::<()>(Err(found), path, message);
    }
}

#[test]
fn the_deepest_expressions_fit_the_stack() {
    for (before, after, count, expected) in [
        ("-", "", 499, Some(-3)),
        ("", "+n", 249, Some(750)),
        ("", "|abs", 124, Some(3)),
        ("(", ")", 70, Some(3)),
        ("(", ")", 249, None),
        ("[", "]", 249, None),
    ] {
        let text = format!("{{{{ {}n{} }}}}", before.repeat(count), after.repeat(count));
        assert_eq!(
            outcome("en", "x", &text).ok(),
            expected.map(Value::from),
            "{text}"
        );
    }
}

#[test]
fn the_files_of_a_choice_are_found() {
    for (field, expected) in [
        (
            "{{ 'é.png' if plan == 'pro' else logo or \"b.png\" }}",
            "'é.png' \"b.png\"",
        ),
        ("{{['a', 'b'][n]|default('c')}}", "'a' 'b' 'c'"),
        ("{{ plan ~ '.png' }}", ""),
        ("https://a.example/{{ 'a' }}", ""),
    ] {
        let found = Choices::of_field(field)
            .unwrap_or_default()
            .literals
            .into_iter()
            .map(|(range, _)| &field[range]);
        assert_eq!(Vec::from_iter(found).join(" "), expected);
    }
}

/// Expressions that return their operand `$`, by every operation that can carry a string.
const IDENTITIES: [&str; 26] = [
    "'a'|replace('a', $)",
    "$|replace('a', 'a')",
    "$|truncate(9999)",
    "$|graphemes|join",
    "$ ~ ''",
    "note ~ $",
    "$ if n else 'a'",
    "1 if zero else $",
    "tint if zero else $",
    "zero or $",
    "plan and $",
    "unset|default($)",
    "$|default('a')",
    "['a', $][1]",
    "[$, 1]|first",
    "[plan, $][1:]|last",
    "['', $]|max",
    "[$]|min",
    "['', '']|join($)",
    "$|list|join",
    "[$]|map('list')|map('join')|first",
    "$[::-1][::-1]",
    "$|reverse|reverse",
    "[$, 1]|reverse|last",
    // Without `case_sensitive`, a blank string or a time such as "9:30" may sort before ''.
    "[$, '']|sort(case_sensitive=true)|last",
    "(['b' ~ $, 'a']|sort|last)[1:]",
];
const SOURCES: [&str; 5] = [
    "name",
    "rows[0]['name']",
    "rows|map(attribute='name')|first",
    "rows|join(attribute='name')",
    "(rows|selectattr('name', 'eq', name)|last).name",
];

proptest! {
    #[test]
    fn any_string_stays_text_through_any_expression(
        name in hostile_text(),
        source in proptest::sample::select(&SOURCES[..]),
        steps in proptest::collection::vec(proptest::sample::select(&IDENTITIES[..]), 1..5),
    ) {
        let source = steps.iter().fold(source.to_owned(), |inner, step| step.replace('$', &format!("({inner})")));
        let placeholder = format!("{{{{ {source} }}}}");
        let expansion = |placeholder: &str| {
            let mut request = request(&json!([
                {"type": "text", "text": format!("Hi {placeholder}"), "duration": 1},
                {"type": "image", "source_url": format!("https://a.example/{placeholder}/a?q={placeholder}"), "duration": 1},
            ]));
            request["output_filename"] = format!("for-{placeholder}").into();
            request["metadata"] = json!({"to": placeholder});
            expand(&request, &json!({"name": name, "rows": [{"name": name}]})).map_err(|found| found[0].code)
        };
        // The escaping of a bare name has a property test of its own.
        prop_assert_eq!(expansion(&placeholder), expansion("{{name}}"));
        for field in ["source_url", "x"] {
            prop_assert!(outcome("en", field, &placeholder).unwrap_err().contains("a text variable"));
        }
    }
}
