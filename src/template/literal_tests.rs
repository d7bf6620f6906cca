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
        (says("Hi {{First Name}}"), unfilled),
        (says("Hi {{ $json.name }}"), unfilled),
        (
            filled(says("{% if name %}{{name}}"), json!("Ada")),
            unfilled,
        ),
        (filled(says("{{name}}: {% off %}"), json!("{% if a %}")), ""),
        (says("style={{ color: 'red' }}"), ""),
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
        (repeated("{{row.name}}"), "text_empty values.rows[1].name"),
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
    let shape = |fields| json!({"elements": [with(json!({"type": "shape", "shape": "rectangle", "duration": 2}), fields)]});
    let tracked = |kind: &str, track: &str, [from, to]: [f64; 2]| {
        let keys = json!({track: [{"time": 0, "value": from}, {"time": 1, "value": to}]});
        json!({"elements": [{"type": kind, "source_url": "https://example.com/a", "duration": 2, "keyframes": keys}]})
    };
    let sound =
        |volume| audio(json!({"source_url": "https://example.com/a.mp3", "volume": volume}));
    for (request, field) in [
        (text(json!({"opacity": 0.8})), "opacity"),
        (text(json!({"opacity": 1})), "opacity"),
        (text(json!({"keyframes": keys(1)})), "keyframes.opacity"),
        (text(json!({"stroke_width": 1})), "stroke_width"),
        (sound(json!(0.3)), "volume"),
        (text(json!({"scale": 1.5})), "scale"),
        (text(json!({"width": 0.2})), "width"),
        (shape(json!({"x": 0.9})), "x"),
        (tracked("image", "scale", [1.0, 1.2]), "keyframes.scale"),
        (tracked("audio", "volume", [0.0, 1.0]), "keyframes.volume"),
    ] {
        assert_eq!(
            failures(&request),
            format!("unit_mistaken elements[0].{field}")
        );
    }
    for request in [
        text(json!({"opacity": 0})),
        text(json!({"opacity": 1.5, "scale": "2%", "x": "0.5px", "leading": 48})),
        shape(json!({"height": 0.5, "x_scale": 2})),
        tracked("image", "x", [-500.0, 0.5]),
        tracked("image", "scale", [1.0, 100.0]),
        filled(text(json!({"scale": "{{name}}"})), json!(1.5)),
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
        (filled(to(json!("{{name}}")), json!(4.7)), json!(1)),
        (filled(to(json!("{{name}}")), json!(5)), Value::Null),
        (filled(to(json!("{{name / 3}}")), json!(4.7)), Value::Null),
        (counter(json!({"to_value": 19.9, "prefix": "$"})), json!(2)),
        (
            counter(json!({"to_value": 1.5, "prefix": "$", "suffix": "M"})),
            json!(1),
        ),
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
    let fields = json!({"text": null, "opacity": "{{name / 10}}", "counter": {"to_value": "{{name * 1}}", "prefix": "\\{{a}}"}});
    let request = expanded(&filled(text(fields), json!(4.7))).as_request();
    assert_eq!(failures(request.value()), "");
    let again = expanded(request.value()).json.into_value();
    assert_eq!(again["elements"][0]["counter"]["decimals"], 0);
}

#[test]
fn a_price_has_the_decimals_of_its_currency() {
    for (words, value, expected) in [
        ("${{name}}", 19.9, "$19.90"),
        ("{{name}} € a month", 19.9, "19.90 € a month"),
        ("${{name}}/mo", 19.9, "$19.90/mo"),
        ("${{ name * 0.8 }}", 24.99, "$19.99"),
        ("${{ name / 2 }}", 2.01, "$1.01"),
        ("${{ name * 0.8 }}", 25.0, "$20"),
        ("{{ name * 0.8 }}円", 1999.0, "1599円"),
        ("${{ sale }}", 24.99, "$19.99"),
        ("${{name}}", 3.459, "$3.459"),
        ("${{ [name, 1]|max }}", 3.459, "$3.459"),
        ("${{ (name * 0.8)|round(3) }}", 24.99, "$19.992"),
        ("${{ name / 1000 }}", 0.4, "$0.0004"),
        ("${{name}}M", 1.5, "$1.5M"),
        ("${{name}} million", 1.5, "$1.5 million"),
        ("${{name}} mil", 1.5, "$1.5 mil"),
        ("${{name}} billion", 1.5, "$1.5 billion"),
        ("${{name}} millones", 1.5, "$1.5 millones"),
        ("${{name}} billed monthly", 19.9, "$19.90 billed monthly"),
        ("${{name}} milkshakes", 4.5, "$4.50 milkshakes"),
        ("{{ name * 0.8 }} kg", 24.99, "19.992 kg"),
    ] {
        let request = with(
            text(json!({"text": words})),
            json!({"let": {"sale": "name * 0.8"}}),
        );
        let json = expanded(&filled(request, json!(value))).json.into_value();
        assert_eq!(json["elements"][0]["text"], expected, "{words}");
    }
}

/// An element for each item of a list with two required texts.
fn table(words: &str, rows: Value) -> Value {
    let fields = json!({"dish": {"type": "text"}, "note": {"type": "text"}});
    let mut request = text(json!({"text": words, "repeat": {"over": "rows", "as": "row"}}));
    request["variables"] = json!({"rows": {"type": "list", "fields": fields}});
    request["values"]["rows"] = rows;
    request
}

#[test]
fn a_cell_of_a_list_may_be_blank_unless_a_sentence_needs_it() {
    let items = json!([{"dish": "Soup", "note": "hot"}, {"dish": "Salad", "note": ""}]);
    for rows in [
        json!({"csv": "dish,note\nSoup,hot\nSalad,"}),
        json!({"rows": items}),
        items.clone(),
    ] {
        assert_eq!(failures(&table("{{row.note}}", rows.clone())), "", "{rows}");
        assert_eq!(
            failures(&table("It is {{row.note}}", rows)),
            "text_empty values.rows[1].note"
        );
    }
}

#[test]
fn a_list_that_leaves_nothing_to_show_fails() {
    let beside = |element: Value| {
        let mut request = table("{{row.dish}}", json!([]));
        request["elements"].as_array_mut().unwrap().push(element);
        failures(&request)
    };
    let empty = "list_empty elements[0].repeat";
    assert_eq!(failures(&table("{{row.dish}}", json!([]))), empty);
    assert_eq!(
        beside(json!({"type": "audio", "source_url": "https://example.com/a.mp3"})),
        empty
    );
    assert_eq!(
        beside(json!({"type": "text", "text": "Closed", "duration": 1})),
        ""
    );
}

#[test]
fn only_the_tags_of_html_fail_in_a_value() {
    let drawn = "html_drawn elements[0].text";
    for (comment, expected) in [
        ("Enough </rant>", ""),
        ("Sure </s>", ""),
        ("Enough</p>", drawn),
        ("A</STRONG>", drawn),
    ] {
        let request = filled(text(json!({"text": "{{name}}"})), json!(comment));
        assert_eq!(failures(&request), expected, "{comment}");
    }
}

#[test]
fn a_line_break_stays_within_its_field_of_a_contact() {
    for (qr, expected) in [
        (
            "BEGIN:VCARD\nNOTE:{{name}}\nEND:VCARD",
            "BEGIN:VCARD\nNOTE:a\\nb\nEND:VCARD",
        ),
        (
            "BEGIN:VCARD\nNOTE:{{name|qr_escape('vcard')}}",
            "BEGIN:VCARD\nNOTE:a\\nb",
        ),
        (
            "BEGIN:VCARD\nFN:A{{ '\\nTEL:1' if name }}",
            "BEGIN:VCARD\nFN:A\nTEL:1",
        ),
        ("BEGIN:VCARD\n{{name}}", "BEGIN:VCARD\na\r\nb"),
        ("Note: {{name}}", "Note: a\r\nb"),
    ] {
        let request = json!({"elements": [{"type": "shape", "qr": qr, "duration": 1}]});
        let json = expanded(&filled(request, json!("a\r\nb")))
            .json
            .into_value();
        assert_eq!(json["elements"][0]["qr"], expected);
    }
}

#[test]
fn ordinals_and_areas_are_not_ordered_as_text() {
    for (notes, expected) in [
        (["10th", "2nd"], None),
        (["950 sq ft", "1,200 sq ft"], None),
        (["3rd", "2nd"], Some("2nd")),
        (["12 Angry Men", "101 Dalmatians"], Some("101 Dalmatians")),
    ] {
        let rows = notes.map(|note| json!({"dish": "A", "note": note}));
        let request = table("{{row.note}}", json!({"rows": rows, "order_by": "note"}));
        let template = Template::new(request, Dialect::Native).unwrap();
        match (
            template.expand(&[], Missing::Reject, 500, 1 << 20),
            expected,
        ) {
            (Ok(sorted), Some(first)) => {
                assert_eq!(sorted.json.value()["elements"][0]["text"], first);
            }
            (Err(found), None) => assert!(found[0].message.contains("quantities"), "{found:?}"),
            (other, _) => panic!("{notes:?}: {other:?}"),
        }
    }
}
