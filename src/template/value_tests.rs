//! Values as spreadsheets and automation tools send them, and the warnings of templates.

use std::collections::BTreeSet;

use framelane_composition::Dialect;
use serde_json::{Value, json};

use super::tests::{assert_violation, block, expand, read_table};
use super::{Missing, Packed, Reading, Row, RowOptions, RowSource, Table, Template, Values};

fn card() -> Value {
    json!({"variables": {
        "city": {"type": "text"}, "price": {"type": "number", "default": 1, "max": 1e9},
        "vip": {"type": "boolean", "default": true}, "logo": {"type": "url", "default": null},
    }, "background_image_url": "{{logo}}", "elements": [{"type": "text", "duration": 1, "text": "{{city}} {{price}} {{vip}}"}]})
}

fn template(request: Value) -> Template {
    Template::new(request, Dialect::Native).unwrap()
}

#[test]
fn a_ratio_that_became_a_time_matches_its_option() {
    let mut request = card();
    request["variables"]["city"] = json!({"type": "enum", "options": ["16:9", "9:16", "1:1"]});
    let text = b"city\n16:09\n09:16\n01:01:00\n16:09:30\n4:03";
    let (table, _) = read_table(text, &template(request)).unwrap();
    let read = Vec::from_iter(table.rows.iter().map(|row| &row.values["city"]));
    assert_eq!(read, ["16:9", "9:16", "1:1", "16:09:30", "4:03"]);
}

#[test]
fn a_voice_takes_a_text_variable() {
    let request = json!({"variables": {"voice": {"type": "text", "default": null}},
        "elements": [{"type": "audio", "speech": {"text": "Hi", "voice": "{{voice}}"}}]});
    for values in [json!({"voice": "af_heart"}), json!({})] {
        let expanded = expand(&request, &values).unwrap();
        assert_eq!(expanded["elements"][0]["speech"]["voice"], values["voice"]);
    }
    let invalid = expand(&request, &json!({"voice": ".."}));
    assert_violation(invalid, "values.voice", "not the name or ID of a voice");
}

#[test]
fn a_morph_name_takes_a_text_variable() {
    let request = json!({"variables": {"team": {"type": "text", "default": ""}},
        "elements": [{"type": "text", "text": "Hi", "duration": 1, "morph_name": "{{team}}"}]});
    for team in ["Las Águilas / B", "12"] {
        let expanded = expand(&request, &json!({"team": team})).unwrap();
        assert_eq!(expanded["elements"][0]["morph_name"], team);
    }
    assert!(expand(&request, &json!({})).is_ok());
}

#[test]
fn cells_are_read_by_their_whole_column() {
    for (text, name, expected) in [
        (
            "price\n\"$1,323.25\"\n\"1,500\"\n-$5\n\"₹1,20,000\"",
            "price",
            json!([1323.25, 1500, -5, 120_000]),
        ),
        (
            "price,city\n\"12,5\",A\n12.500,B\n\"1 234,5 €\",C\n−1'000,D",
            "price",
            json!([12.5, 12_500, 1234.5, -1000]),
        ),
        ("price,city\n12.500,\"1,5\"", "price", json!([12.5])),
        ("vip\nWAHR\nFAUX\nИСТИНА", "vip", json!([true, false, true])),
        ("city,vip\nA,checked\nB,", "vip", json!([true, false])),
        (
            "logo\ng (1).png (https://a.example/g)",
            "logo",
            json!(["https://a.example/g"]),
        ),
        ("City *\n=\"00501\"", "city", json!(["00501"])),
        ("City *,city\nA,B", "city", json!(["B"])),
        (
            "{\"city\": \"A\"}\r\n\r\n{\"City\": \"B\", \"id\": 7}",
            "city",
            json!(["A", "B"]),
        ),
    ] {
        let (table, _) = read_table(text.as_bytes(), &template(card())).unwrap();
        assert_eq!(
            Value::from_iter(table.rows.iter().map(|row| row.values[name].clone())),
            expected,
            "{text}"
        );
    }
    for (text, path, message) in [
        ("price\n15 kg", "rows[0].price", "not a number"),
        ("price\n1.2.2026", "rows[0].price", "not a number"),
        (
            "logo\n\"a (http://a/a),b (http://a/b)\"",
            "rows[0].logo",
            "several",
        ),
        ("{\"city\": \"A\"}\n{", "rows", "line 2"),
    ] {
        assert_violation(
            read_table(text.as_bytes(), &template(card())),
            path,
            message,
        );
    }
}

#[test]
fn doubtful_cells_are_reported_with_their_row() {
    for (row, expected) in [
        ("=\"00501\"\t1", ""),
        (" \t1", "only spaces"),
        ("#SAKNAS\t1", "error of a"),
        ("B\t12.500", "thousands separator"),
        ("B\t19,90", "zeros"),
        ("\"Hi\" she said\t1", "quotes"),
        ("\"Hi\"\t1", "quotes"),
        ("B", "fewer cells"),
        ("Total\t3", "footer"),
        ("Exported on 1 May\t", "footer"),
        ("#WOW!\t", ""),
        ("\"a \"\"b\"\"\"\t10", ""),
    ] {
        let (_, warnings) = read_table(
            format!("city\tprice\r\nA\t1,5\r\n{row}").as_bytes(),
            &template(card()),
        )
        .unwrap();
        assert_eq!(
            warnings.len(),
            usize::from(!expected.is_empty()),
            "{row}: {warnings:?}"
        );
        assert!(
            warnings.iter().all(|one| one.path.starts_with("rows[1]")
                && one.message.starts_with("file row 3")
                && one.message.contains(expected)),
            "{warnings:?}"
        );
    }
}

#[test]
fn json_values_of_another_type_are_converted() {
    for (values, text) in [
        (
            json!({"city": 2026, "price": "42", "vip": "false"}),
            "2026 42 false",
        ),
        (
            json!({"city": "A", "price": "", "vip": "", "logo": ""}),
            "A 1 true",
        ),
        (
            json!({"city": 0.1 + 0.2, "price": 7.000_000_000_000_001, "vip": 0}),
            "0.3 7 false",
        ),
    ] {
        assert_eq!(
            expand(&card(), &values).unwrap()["elements"][0]["text"],
            text
        );
    }
    assert_violation(
        expand(&card(), &json!({"city": "A", "price": "1,23,4"})),
        "values.price",
        "a number",
    );
}

#[test]
fn extra_keys_pass_through_but_a_misspelt_or_missing_column_is_one_error() {
    let rows = json!([{"name": "नमस्ते दुनिया!", "price": 1, "logoo": ""}, {"name": "B", "price": 2, "logoo": ""}]);
    let rows = Packed::of_array(rows).unwrap();
    let options = RowOptions::default();
    let reading = Reading::<Vec<Row>>::of(
        RowSource::Json(&rows),
        &template(card()),
        &Values::new(),
        &options,
    );
    let (table, _) = reading.unwrap().all_valid().unwrap().into_table();
    assert_eq!(
        json!([table.rows[0].values, table.rows[1].values]),
        json!([{"price": 1, "logoo": ""}, {"price": 2}])
    );
    assert_eq!(table.label(0), "001-नमस्ते-दुनिया");
    let found = expand(&card(), &json!(table.rows[0].values))
        .unwrap_err()
        .into_iter();
    let found = found.map(|mut one| {
        let violations = std::slice::from_mut(&mut one);
        let is_common = Table::generalise(violations, table.rows.iter(), &mut BTreeSet::new());
        json!([is_common, one.path])
    });
    assert_eq!(
        Value::from_iter(found),
        json!([[false, "values.logoo"], [true, "values.city"]])
    );
}

fn listed(elements: &Value) -> Value {
    let items = json!({"type": "list", "fields": {"at": {"type": "number"}}, "default": [{"at": 1}, {"at": 2}]});
    json!({"variables": {"items": items, "name": {"type": "text", "default": ""}}, "elements": elements})
}

#[test]
fn templates_and_values_that_are_probably_not_meant_are_reported() {
    let repeat = json!({"over": "items", "as": "item"});
    let voice = json!({"type": "audio", "id": "a", "repeat": repeat, "time": "{{item.at}}"});
    let pile = listed(&json!([block(&json!({"id": "a", "repeat": repeat}))]));
    let mut stack = pile.clone();
    stack["groups"] = json!([{"id": "g", "member_ids": ["a"], "layout": {}}]);
    let text = |text| json!([{"type": "text", "text": text}]);
    for (request, values, expected) in [
        (card(), json!({"city": "A"}), ""),
        (
            card(),
            json!({"city": "A", "price": "19.90"}),
            "suspicious_value values.price",
        ),
        (
            listed(&text("Hi {name}")),
            json!({}),
            "placeholder_unfilled elements[0].text",
        ),
        (
            json!({"elements": text("Hi {{ name }}")}),
            json!({}),
            "placeholder_unfilled elements[0].text",
        ),
        (listed(&text("{x} {{name}} \\{{name}}")), json!({}), ""),
        (
            json!({"elements": [{"type": "shape", "qr": "{{link}}"}]}),
            json!({}),
            "placeholder_unfilled elements[0].qr",
        ),
        (pile, json!({}), "copies_overlap elements[0].repeat"),
        (stack, json!({}), ""),
        (
            listed(&json!([voice, {"type": "waveform", "audio_source": "a"}])),
            json!({}),
            "first_copy_only elements[1].audio_source",
        ),
        (
            listed(&json!([voice, {"type": "text", "transcript_source": "a"}])),
            json!({}),
            "first_copy_only elements[1].transcript_source",
        ),
    ] {
        let expanded = template(request)
            .expand(
                &[values.as_object().unwrap()],
                Missing::Reject,
                500,
                1 << 20,
            )
            .unwrap();
        assert_eq!(
            Vec::from_iter(
                expanded
                    .warnings()
                    .iter()
                    .map(|one| format!("{} {}", one.code, one.path))
            )
            .join(", "),
            expected
        );
    }
}

#[test]
fn a_scene_starts_where_a_dropped_one_would_have() {
    let scene = |field: &str| json!({"type": "scene", "duration": 1, "time": 2, field: "name"});
    let next = json!({"type": "scene", "duration": 1});
    for (elements, times) in [
        (json!([scene("if"), next, next]), json!([2, null])),
        (json!([next, scene("if"), next]), json!([null, 2])),
        (
            json!([scene("unless"), scene("if"), next]),
            json!([2, null]),
        ),
    ] {
        let expanded = expand(&listed(&elements), &json!({})).unwrap();
        assert_eq!(
            Value::from_iter(
                expanded["elements"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|one| one["time"].clone())
            ),
            times
        );
    }
}

#[test]
fn text_variables_name_words_and_a_dropped_clip_names_its_condition() {
    let mut request = listed(&json!([
        {"type": "audio", "id": "a", "source_url": "http://a/a"},
        {"type": "text", "transcript_source": "a", "word_boost": ["{{name}}"]},
        {"type": "text", "text": "Hi {{name}}", "duration": 1, "words": [{"word": "{{name}}"}]},
    ]));
    for (name, expected) in [
        ("Ana", json!([["Ana"], [{"word": "Ana"}]])),
        ("", json!([[], []])),
    ] {
        let elements = &expand(&request, &json!({"name": name})).unwrap()["elements"];
        assert_eq!(
            json!([elements[1]["word_boost"], elements[2]["words"]]),
            expected
        );
    }
    request["elements"][0]["if"] = "name".into();
    assert_violation(
        expand(&request, &json!({})),
        "elements[1].transcript_source",
        r#"elements[0] is dropped because of "if": "name""#,
    );
}

#[test]
fn the_urls_of_a_list_in_a_string_are_found() {
    let slides = json!({"type": "list", "fields": {"photo": {"type": "url"}}});
    let mut values = json!({"slides": r#"[{"photo": "../a.png"}]"#});
    let urls =
        template(json!({"variables": {"slides": slides}})).urls(values.as_object_mut().unwrap());
    assert_eq!(json!(urls), json!([["slides[0].photo", "../a.png"]]));
}

#[test]
fn a_styled_word_without_its_word_is_an_error() {
    let text = json!({"type": "text", "text": "A", "duration": 1, "words": [{"text": "{{name}}"}]});
    assert_violation(
        expand(&listed(&json!([text])), &json!({})),
        "elements[0].words[0].text",
        "",
    );
}
