//! What fails as a literal, and stays as a value.

use framelane_composition::{Dialect, Limits, validate_request};
use serde_json::{Value, json};

use super::{Expanded, Missing, Template};

fn expanded(request: &Value) -> Expanded {
    let template = Template::new(request.clone(), Dialect::Native).unwrap();
    template.expand(&[], Missing::Reject, 500, 1 << 20).unwrap()
}

/// The failures of a request, as `code path`.
fn failures(request: &Value) -> String {
    let expanded = expanded(request);
    let validated = validate_request(&expanded.json, &Limits::default()).unwrap();
    let found = expanded.failures(&validated.composition, &validated.warnings);
    let found = found.iter().map(|one| {
        let code = json!(one.code);
        format!("{} {}", code.as_str().unwrap(), one.path)
    });
    found.collect::<Vec<_>>().join(", ")
}

fn with(mut object: Value, mut fields: Value) -> Value {
    object
        .as_object_mut()
        .unwrap()
        .append(fields.as_object_mut().unwrap());
    object
}

fn text(fields: Value) -> Value {
    json!({"elements": [with(json!({"type": "text", "text": "Hi", "duration": 2}), fields)]})
}

fn audio(fields: Value) -> Value {
    json!({"elements": [with(json!({"type": "audio"}), fields)]})
}

/// With a variable `name` of the value's type.
fn filled(request: Value, value: Value) -> Value {
    let kind = if value.is_number() { "number" } else { "text" };
    let mut fields = json!({"variables": {"name": {"type": kind}}});
    fields["values"]["name"] = value;
    with(request, fields)
}

#[test]
fn a_placeholder_that_is_not_filled_fails() {
    let unfilled = "placeholder_unfilled elements[0].text";
    let says = |words: &str| text(json!({"text": words}));
    for (request, expected) in [
        (says("Hi {{name}}"), unfilled),
        (says("\\{{a}} {{name}}"), unfilled),
        (filled(says("Hi {name}"), json!("Ada")), unfilled),
        (
            audio(json!({"speech": {"text": "Hi {{name}}"}})),
            "placeholder_unfilled elements[0].speech.text",
        ),
        (filled(says("{{name}}"), json!("{{name}} {name}")), ""),
        (filled(says("\\{{name}} {other}"), json!("Ada")), ""),
        (says("\\{{name}}"), ""),
        (says("{{ }} {{1}} {name}"), ""),
        (
            text(json!({"text": "{{a}}", "font_family": "JetBrains Mono"})),
            "",
        ),
        (with(says("{{a}}"), json!({"font_family": "Courier"})), ""),
        (text(json!({"text": "{{a}}", "visible": false})), ""),
        (with(says("{{a}}"), json!({"dialect": "hosted"})), ""),
        (
            with(says("{{a}}"), json!({"allow": ["placeholder_unfilled"]})),
            "",
        ),
    ] {
        assert_eq!(failures(&request), expected, "{request}");
    }
}

#[test]
fn an_empty_required_text_fails_where_it_is_drawn_or_spoken() {
    let empty = "text_empty values.name";
    let blank = |request| filled(request, json!(" "));
    let optional = json!({"variables": {"name": {"type": "text", "default": ""}}});
    let list = json!({
        "variables": {"rows": {"type": "list", "fields": {"name": {"type": "text"}}}},
        "values": {"rows": [{"name": "Ada"}, {"name": ""}]},
    });
    let repeat = json!({"over": "rows", "as": "row"});
    let repeated = |words| with(text(json!({"text": words, "repeat": repeat})), list.clone());
    for (request, expected) in [
        (blank(text(json!({"text": "Hi {{name}}"}))), empty),
        (blank(text(json!({"text": "Hi {{name|upper}}"}))), empty),
        (
            blank(audio(json!({"speech": {"text": "Hi {{name}}"}}))),
            empty,
        ),
        (
            repeated("Hi {{row.name}}"),
            "text_empty values.rows[1].name",
        ),
        (
            repeated("Hi {{row.name|title}}"),
            "text_empty values.rows[1].name",
        ),
        (
            with(blank(text(json!({"text": "Hi {{name}}"}))), optional),
            "",
        ),
        (
            blank(text(json!({"text": "Hi {{name}}", "visible": false}))),
            "",
        ),
        (
            filled(text(json!({"text": "{{name}}", "if": "name"})), json!("")),
            "",
        ),
        (
            blank(text(json!({"text": "Hi {{ name if name|trim else '' }}"}))),
            "",
        ),
        (
            blank(with(
                text(json!({})),
                json!({"metadata": {"text": "{{name}}"}}),
            )),
            "",
        ),
    ] {
        assert_eq!(failures(&request), expected, "{request}");
    }
}

#[test]
fn a_literal_in_the_wrong_unit_fails_and_a_computed_one_does_not() {
    let keys = |last| json!({"opacity": [{"time": 0, "value": 0}, {"time": 1, "value": last}]});
    let sound =
        |volume| audio(json!({"source_url": "https://example.com/a.mp3", "volume": volume}));
    for (request, field) in [
        (text(json!({"opacity": 0.8})), "opacity"),
        (text(json!({"opacity": 1})), "opacity"),
        (text(json!({"keyframes": keys(1)})), "keyframes.opacity"),
        (text(json!({"stroke_width": 1})), "stroke_width"),
        (sound(json!(0.3)), "volume"),
    ] {
        assert_eq!(
            failures(&request),
            format!("unit_mistaken elements[0].{field}")
        );
    }
    for request in [
        text(json!({"opacity": 0})),
        text(json!({"opacity": 1.5, "scale": 2, "x": 0.5, "leading": 48})),
        text(json!({"opacity": 1, "keyframes": keys(100)})),
        text(json!({"stroke_width": 0.9})),
        filled(text(json!({"opacity": "{{name}}"})), json!(0.8)),
        filled(sound(json!("{{name / 10}}")), json!(3)),
        with(text(json!({"opacity": 0.8})), json!({"dialect": "hosted"})),
    ] {
        assert_eq!(failures(&request), "", "{request}");
    }
}

#[test]
fn a_counter_keeps_two_written_decimals() {
    let counter = |counter| json!({"elements": [{"type": "text", "counter": counter}]});
    let to = |value| counter(json!({"to_value": value}));
    for (request, expected) in [
        (to(json!(4.7)), json!(1)),
        (to(json!(19.99)), json!(2)),
        (to(json!(1.2345)), json!(2)),
        (
            counter(json!({"from_value": 0.25, "to_value": 1})),
            json!(2),
        ),
        (to(json!(5.0)), Value::Null),
        (filled(to(json!("{{name}}")), json!(4.7)), Value::Null),
        (counter(json!({"to_value": 4.7, "decimals": 0})), json!(0)),
        (
            counter(json!({"to_value": 4.7, "format": "mm:ss"})),
            Value::Null,
        ),
        (
            counter(json!({"to_value": 4.7, "stepped": true})),
            Value::Null,
        ),
        (
            with(to(json!(4.7)), json!({"dialect": "hosted"})),
            Value::Null,
        ),
    ] {
        let json = expanded(&request).json.into_value();
        assert_eq!(
            json["elements"][0]["counter"]["decimals"], expected,
            "{request}"
        );
    }
}

#[test]
fn an_expansion_that_is_sent_as_a_request_keeps_its_values() {
    let fields = json!({"text": null, "opacity": "{{name / 10}}", "counter": {"to_value": "{{name}}", "prefix": "\\{{a}}"}});
    let request = expanded(&filled(text(fields), json!(4.7))).as_request();
    assert_eq!(failures(request.value()), "");
    let again = expanded(request.value()).json.into_value();
    assert_eq!(again["elements"][0]["counter"]["decimals"], 0);
}
