//! Expansion, CSV and ops.

use framelane_composition::{Dialect, Json, Limits, Violation, Warning, validate};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::{
    Document, Missing, Reading, Row, RowOptions, RowSource, Table, Template, Values, manifest_line,
};

/// The valid composition that `template` gives with `values`.
pub(super) fn expand(template: &Value, values: &Value) -> Result<Value, Vec<Violation>> {
    let template = Template::new(template.clone(), Dialect::Native)?;
    let expanded = template.expand(
        &[values.as_object().unwrap()],
        Missing::Reject,
        500,
        1 << 20,
    )?;
    validate(&expanded.json, &Limits::default()).map_err(|found| expanded.blame(found))?;
    Ok(expanded.json.into_value())
}

/// The table in CSV or JSON Lines, of which every row must be valid.
pub(super) fn read_table(
    bytes: &[u8],
    template: &Template,
) -> Result<(Table, Vec<Warning>), Vec<Violation>> {
    let source = RowSource::Text(bytes, None);
    let reading =
        Reading::<Vec<Row>>::of(source, template, &Values::new(), &RowOptions::default())?;
    Ok(reading.all_valid()?.into_table())
}

#[test]
fn a_request_without_variables_is_not_copied() {
    let template = Template::new(json!({"elements": []}), Dialect::Native).unwrap();
    let expanded = template.expand(&[], Missing::Reject, 500, 1 << 20).unwrap();
    assert!(std::ptr::eq(expanded.json.value(), template.body.value()));
}

#[test]
fn a_schema_field_changes_neither_the_expansion_nor_the_warnings() {
    for dialect in [Dialect::Native, Dialect::Hosted] {
        let outcome = |request: &Value| {
            let template = Template::new(request.clone(), dialect).unwrap();
            let expanded = template.expand(&[], Missing::Reject, 500, 1 << 20).unwrap();
            json!({"composition": expanded.json.value(), "warnings": expanded.warnings()})
        };
        for variables in [Value::Null, json!({})] {
            let mut request = json!({"duration": 1, "variables": variables});
            let expected = outcome(&request);
            for schema in [json!("schema.json"), json!("{{unknown}}"), Value::Null] {
                request["$schema"] = schema;
                assert_eq!(outcome(&request), expected, "{request}");
            }
        }
    }
}

#[test]
fn a_schema_field_is_a_top_level_string_with_or_without_expansion() {
    let check = |request: Value| validate(&Json::new(request), &Limits::default());
    assert_eq!(
        check(json!({"$schema": "schema.json", "duration": 1})).unwrap(),
        check(json!({"duration": 1})).unwrap()
    );
    let number = json!({"$schema": 1, "duration": 1});
    let path = r#"["$schema"]"#;
    assert_violation(expand(&number, &json!({})), path, "must be a string");
    assert_violation(check(number), path, "must be a string");
    let nested = json!({"duration": 1, "encoding": {"$schema": "schema.json"}});
    assert_violation(check(nested), &format!("encoding{path}"), "unknown field");
}

#[track_caller]
pub(super) fn assert_violation<T: std::fmt::Debug>(
    result: Result<T, Vec<Violation>>,
    path: &str,
    text: &str,
) {
    let found = result.unwrap_err();
    assert!(
        found
            .iter()
            .any(|one| one.path == path && one.message.contains(text)),
        "{found:#?}"
    );
}

#[test]
fn a_null_qr_code_names_its_value() {
    let template = json!({"variables": {"f": {"type": "text", "default": null}},
        "elements": [{"type": "shape", "qr": "{{f}}", "duration": 1}]});
    assert_violation(expand(&template, &json!({})), "values.f", "elements[0].qr");
}

pub(super) fn block(fields: &Value) -> Value {
    let mut block = json!({"type": "shape", "shape": "rectangle", "duration": 1});
    block
        .as_object_mut()
        .unwrap()
        .extend(fields.as_object().unwrap().clone());
    block
}

/// The start and end of each element named in `ids`, in seconds.
pub(super) fn spans<const N: usize>(composition: &Value, ids: [&str; N]) -> [(f64, f64); N] {
    let timeline = super::phase_tests::resolve(composition);
    ids.map(|id| {
        let (start, end) = timeline
            .span(timeline.composition.element(id).unwrap())
            .unwrap();
        (start.as_f64(), end.as_f64())
    })
}

pub(super) fn hostile_text() -> impl Strategy<Value = String> {
    let parts = [
        "\"",
        "\\",
        "\n",
        "{{x}}",
        "{{name}}",
        "\\{{",
        "../",
        "..",
        "/",
        "?a=b#",
        "@evil.example",
        "%2e",
        "\0",
        "é",
        "\", \"id\": \"",
    ];
    let part = prop_oneof![
        proptest::sample::select(parts.to_vec()).prop_map(str::to_owned),
        ".{0,4}"
    ];
    proptest::collection::vec(part, 0..5).prop_map(|parts| parts.concat())
}

proptest! {
    #[test]
    fn any_string_arrives_as_that_text_or_is_rejected(name in hostile_text()) {
        let composition = |text: &str, url: &str, file: &str| json!({
            "metadata": {"to": text}, "output_filename": file,
            "elements": [{"type": "text", "text": format!("Hi {text}"), "duration": 1}, {"type": "image", "source_url": url, "duration": 1}],
        });
        let mut template = composition("{{name}}", "https://a.example/of/{{name}}/a.png?q={{name}}", "for-{{name}}");
        template["variables"] = json!({"name": {"type": "text"}, "x": {"type": "text", "default": "X"}});
        match expand(&template, &json!({"name": name})) {
            Err(found) => prop_assert!(found.iter().all(|one| one.path == "values.name"), "{found:?}"),
            Ok(expanded) => {
                let (url, file) = (expanded["elements"][1]["source_url"].as_str().unwrap(), expanded["output_filename"].as_str().unwrap());
                prop_assert_eq!(&expanded, &composition(&name, url, file));
                prop_assert!(!file.contains(['/', '\\', '\n']));
                let url = url::Url::parse(url).unwrap();
                let segments: Vec<_> = url.path_segments().unwrap().map(|part| percent_encoding::percent_decode_str(part).decode_utf8_lossy()).collect();
                prop_assert_eq!(segments, ["of", &name, "a.png"]);
                prop_assert_eq!(url.query_pairs().into_owned().collect::<Vec<_>>(), [("q".to_owned(), name)]);
            }
        }
    }
}

#[test]
fn a_whole_placeholder_takes_the_type_and_null_omits_the_field() {
    let template = json!({
        "variables": {"n": {"type": "number"}, "on": {"type": "boolean"}, "tint": {"type": "color", "default": null}},
        "elements": [{"type": "text", "text": "{{n}}", "name": "\\{{n}} {{ on }}", "duration": "{{n}}", "x": "{{n}}%", "shadow": "{{on}}", "text_color": "{{tint}}"}],
    });
    let text = json!({"type": "text", "text": "2.5", "name": "{{n}} true", "duration": 2.5, "x": "2.5%", "shadow": true});
    assert_eq!(
        expand(&template, &json!({"n": 2.5, "on": true})).unwrap(),
        json!({"elements": [text]})
    );
    let plain = json!({"elements": [{"type": "text", "text": "{{n}}", "duration": 1}]});
    assert_eq!(expand(&plain, &json!({})).unwrap(), plain);
}

#[test]
fn violations_name_the_value_or_the_template_field() {
    let with = |fields: Value| {
        json!({
            "variables": {"name": {"type": "text", "max_length": 3, "example": "Ana"}, "size": {"type": "number", "default": 1}},
            "elements": [block(&json!({"if": {"size": 99}})), block(&fields)],
        })
    };
    let (plain, ana) = (with(json!({})), json!({"name": "Ana"}));
    assert_violation(expand(&plain, &json!({})), "values.name", "required");
    assert_violation(
        expand(&plain, &json!({"nmae": "Ana"})),
        "values.nmae",
        "did you mean \"name\"",
    );
    assert_violation(
        expand(&plain, &json!({"name": "Anna"})),
        "values.name",
        "limit of 3",
    );
    assert_violation(
        expand(
            &with(json!({"opacity": "{{size}}"})),
            &json!({"name": "A", "size": 101}),
        ),
        "values.size",
        "elements[1].opacity",
    );
    let named =
        json!({"variables": plain["variables"], "output_filename": "{{name}}.mp4", "duration": 1});
    assert_violation(expand(&named, &ana), "output_filename", "extension");
    for (fields, path, text) in [
        (json!({"x": "{{sise}}"}), "x", "did you mean \"size\""),
        (json!({"x": "{{size"}), "x", "no closing"),
        (json!({"id": "{{size}}"}), "id", "cannot contain"),
        (json!({"fill": "{{name}}"}), "fill", "a text variable"),
        (
            json!({"source_url": "https://{{name}}/a.png"}),
            "source_url",
            "path or query",
        ),
        (
            json!({"unless": "size", "fill": "{{missing}}"}),
            "fill",
            "unknown variable",
        ),
        (
            json!({"repeat": {"over": "name", "as": "n"}}),
            "repeat.over",
            "not a list",
        ),
        (
            json!({"unless": "size", "opacty": 1}),
            "opacty",
            "unknown field",
        ),
        (json!({"opacity": 101}), "opacity", "100"),
    ] {
        assert_violation(
            expand(&with(fields), &ana),
            &format!("elements[1].{path}"),
            text,
        );
    }
}

#[test]
fn lists_of_0_1_and_7_items_give_the_right_times() {
    let template = json!({
        "variables": {"slides": {"type": "list", "fields": {"seconds": {"type": "number", "default": 2}}}},
        "elements": [
            {"type": "scene", "id": "intro", "elements": [block(&json!({}))]},
            {"type": "scene", "id": "slide", "repeat": {"over": "slides", "as": "s"}, "elements": [
                block(&json!({"id": "a"})), block(&json!({"time": {"after": "a", "offset": -1}, "duration": "{{s.seconds}}"})),
            ]},
            {"type": "scene", "id": "outro", "elements": [block(&json!({}))]},
            block(&json!({"id": "after", "time": {"after": "slide"}})),
            block(&json!({"id": "with", "time": {"with": "slide"}})),
            block(&json!({"id": "until", "duration": {"until": "slide"}})),
        ],
        "transitions": [{"type": "fade", "duration": 0.5, "from_id": "slide", "to_id": "outro"}],
    });
    for count in [0_u8, 1, 7] {
        let composition =
            expand(&template, &json!({"slides": vec![json!({}); count.into()]})).unwrap();
        let end = 1.0 + 2.0 * f64::from(count);
        assert_eq!(
            spans(&composition, ["outro", "after", "with", "until"]),
            [(end, end + 1.0), (end, end + 1.0), (1.0, 2.0), (0.0, end)],
            "{count}"
        );
        let from = composition["transitions"][0]["from_id"].as_str();
        assert_eq!(
            from,
            (count > 0).then(|| format!("slide.{count}")).as_deref()
        );
    }
    assert_violation(
        expand(&template, &json!({"slides": [{}, {"seconds": -1}]})),
        "values.slides[1].seconds",
        "elements[1].elements[1].duration",
    );
    assert_violation(
        expand(&template, &json!({"slides": vec![json!({}); 999]})),
        "elements",
        "500 elements",
    );
}

#[test]
fn a_dropped_element_has_no_length_and_leaves_its_lists() {
    let inner = json!([
        block(&json!({"id": "a", "time": 1, "duration": 2, "if": "on"})),
        block(&json!({"id": "b", "time": {"after": "a"}})),
        block(&json!({"id": "c", "unless": "on"})),
        block(&json!({"id": "c", "if": "on", "duration": 2})),
    ]);
    let groups =
        json!([{"id": "only", "member_ids": ["a"]}, {"id": "both", "member_ids": ["only", "b"]}]);
    let flat = json!({"elements": inner, "groups": groups});
    for mut template in [
        json!({"elements": [{"type": "scene", "elements": inner}], "groups": groups}),
        flat,
    ] {
        template["variables"] = json!({"on": {"type": "boolean"}});
        let [on, off] = [true, false].map(|on| expand(&template, &json!({"on": on})).unwrap());
        assert_eq!(spans(&on, ["b", "c"]), [(3.0, 4.0), (0.0, 2.0)]);
        assert_eq!(spans(&off, ["b", "c"]), [(1.0, 2.0), (0.0, 1.0)]);
        assert!(!off.to_string().contains("only"), "{off}");
    }
}

#[test]
fn a_group_in_a_repeated_scene_is_repeated() {
    let template = json!({
        "variables": {"slides": {"type": "list", "fields": {"more": {"type": "boolean"}}}},
        "duration": 1,
        "elements": [{"type": "scene", "repeat": {"over": "slides", "as": "s"}, "elements": [block(&json!({"id": "a"})), block(&json!({"id": "b", "if": "s.more"}))]}],
        "groups": [{"id": "outer", "member_ids": ["inner", "a"]}, {"id": "inner", "member_ids": ["b"]}],
    });
    let groups = json!([
        {"id": "outer.1", "member_ids": ["a.1"]}, {"id": "outer.2", "member_ids": ["inner.2", "a.2"]}, {"id": "inner.2", "member_ids": ["b.2"]},
    ]);
    assert_eq!(
        expand(
            &template,
            &json!({"slides": [{"more": false}, {"more": true}]})
        )
        .unwrap()["groups"],
        groups
    );
    assert_eq!(
        expand(&template, &json!({"slides": []})).unwrap()["groups"],
        json!([])
    );

    let mut values =
        serde_json::from_value(json!({"slides": [{"more": true}, {"more": true}]})).unwrap();
    let pairs = [("slides.2.more".to_owned(), "no".to_owned())];
    Template::new(template, Dialect::Native)
        .unwrap()
        .set_values(&mut values, &pairs)
        .unwrap();
    assert_eq!(values["slides"], json!([{"more": true}, {"more": false}]));
}

fn table(bytes: &[u8]) -> Result<Table, Vec<Violation>> {
    let variables = json!({
        "first_name": {"type": "text"}, "price": {"type": "number"}, "vip": {"type": "boolean", "default": false},
        "slides": {"type": "list", "fields": {"caption": {"type": "text"}}},
    });
    let template = Template::new(json!({"variables": variables}), Dialect::Native)?;
    Ok(read_table(bytes, &template)?.0)
}

#[test]
fn spreadsheet_exports_give_the_values_of_the_clean_file() {
    let clean = "first_name,price,vip,slides.1.caption\nJosé Müller,1.5,true,\"a\nb\"\n007,2,,\n";
    let semicolons = "First Name;PRICE ;vip;slides.1.caption;Notes\r\nJosé Müller;1,5;Yes;\"a\nb\";x\r\n007;2;;;\r\n";
    let utf16 = format!("\u{feff}{}", clean.replace(',', "\t"));
    let expected = [
        json!({"first_name": "José Müller", "price": 1.5, "vip": true, "slides": [{"caption": "a\nb"}]}),
        json!({"first_name": "007", "price": 2, "slides": []}),
    ];
    for (bytes, last) in [
        (clean.into(), 3),
        (format!("\u{feff}{clean}").into_bytes(), 3),
        (utf16.encode_utf16().flat_map(u16::to_le_bytes).collect(), 3),
        (
            encoding_rs::WINDOWS_1252.encode(semicolons).0.into_owned(),
            3,
        ),
        (format!("sep=;\r\n{semicolons}").into_bytes(), 3),
        (
            format!("Price, 2026\n\n{}\n\n", clean.replace("007", ",,,\n\n007")).into_bytes(),
            7,
        ),
        (
            format!(
                "Customers\r\n\r\n{}",
                semicolons.replace("007", "\r\n\r\n007")
            )
            .into_bytes(),
            7,
        ),
        (
            clean
                .replace(",\n", "")
                .replace("\"\n", "\"\r\r")
                .replace("caption\n", "caption\r")
                .into_bytes(),
            4,
        ),
    ] {
        let rows = table(&bytes).unwrap().rows;
        assert_eq!(
            Vec::from_iter(rows.iter().map(|row| json!(row.values))),
            expected
        );
        assert_eq!(
            rows[1].csv.as_ref().unwrap().0,
            last,
            "{}",
            String::from_utf8_lossy(&bytes)
        );
    }
}

#[test]
fn csv_that_could_be_misread_is_rejected() {
    for (text, path, message) in [
        (
            "first_name,price\nA,1\n\nB,\"1,50,0\"",
            "rows[1].price",
            "file row 4",
        ),
        (
            "first_name;price\nA;1.23,5",
            "rows[0].price",
            "not a number",
        ),
        ("first_name,price\n#N/A,1", "rows[0].first_name", "formula"),
        ("first_name,price\nDoe, Jane,1", "rows[0]", "more cells"),
        ("price,first_name\n1,\"A\n2,B", "rows[0]", "closing quote"),
        ("first_name,prize\nA,1", "rows", "did you mean \"price\""),
        ("price,slides.1.captoin\n1,A", "rows", "slides.1.caption"),
        ("price,Price\n1,2", "rows", "same variable"),
        ("price,first_name,,\n5,Doe, Jane,", "rows[0]", "column C"),
        (
            "first_name\tprice\nA\t1,234\nB\t12.5\nC\t1,5",
            "rows[0].price",
            "ambiguous",
        ),
        ("first_name;price\nA;1.234", "rows[0].price", "ambiguous"),
        ("a,b\n1,2", "rows", "no header"),
        ("price\n", "rows", "at least one"),
    ] {
        assert_violation(table(text.as_bytes()), path, message);
    }
    assert_violation(table(b"\xef\xbb\xbffirst_name\nJos\xe9"), "rows", "line 2");
}

#[test]
fn a_manifest_escapes_formulas() {
    let line = manifest_line([json!("=1+1"), json!("@a,\"b\""), json!(-1), Value::Null]);
    assert_eq!(line, b"'=1+1,\"'@a,\"\"b\"\"\",-1,\r\n");
}

#[test]
fn trimming_a_clip_with_hold_keeps_its_duration() {
    let document = Document {
        render_request: json!({"elements": [{"id": "clip", "type": "video", "duration": 9, "hold": true}]}),
        is_hosted: false,
        direction: None,
    };
    let trim = json!({"op": "trim_element", "id": "clip", "out_point": 3});
    let (edited, _) = document.edited(&[trim]).unwrap();
    assert_eq!(edited.render_request["elements"][0]["duration"], 9);
}

#[test]
fn ops_edit_elements_at_any_depth() {
    let document = Document {
        render_request: json!({
            "elements": [
                {"id": "clip", "time": 1, "duration": 9, "motion": [{"time": 2}]},
                {"id": "scene", "type": "scene", "elements": [{"id": "title", "x": 1, "time": {"after": "clip"}}, {"id": "logo", "time": "{{at}}"}]},
            ],
            "transitions": [{"from_id": "clip", "to_id": "logo"}],
        }),
        is_hosted: false,
        direction: None,
    };
    let (edited, changes) = document
        .edited(&[
            json!({"op": "shift_element", "id": "clip", "by": 0.1}),
            json!({"op": "shift_element", "id": "title", "by": -1}),
            json!({"op": "trim_element", "id": "clip", "out_point": 3}),
            json!({"op": "swap_source", "id": "clip", "source_url": "b.mp4"}),
            json!({"op": "set_fields", "id": "title", "fields": {"x": null, "y": 2}}),
            json!({"op": "remove_element", "id": "logo"}),
            json!({"op": "add_element", "scene_id": "scene", "element": {"id": "new"}}),
            json!({"op": "set_request_fields", "fields": {"width": 640}}),
        ])
        .unwrap();
    let expected = json!({
        "elements": [
            {"id": "clip", "time": 1.1, "motion": [{"time": 2.1}], "out_point": 3.0, "source_url": "b.mp4"},
            {"id": "scene", "type": "scene", "elements": [{"id": "title", "y": 2, "time": {"after": "clip", "offset": -1.0}}, {"id": "new"}]},
        ],
        "transitions": [], "width": 640,
    });
    assert_eq!(edited.render_request, expected);
    assert_eq!(changes.changed_ids, ["clip", "new", "title", "logo"]);
    assert!(changes.transitions_changed);
    for (op, path, text) in [
        (
            json!({"op": "shift_element", "id": "logo", "by": 1}),
            "ops[0].id",
            "placeholder",
        ),
        (
            json!({"op": "remove_element", "id": "titel"}),
            "ops[0].id",
            "did you mean \"title\"",
        ),
        (
            json!({"op": "trim_element", "id": "scene", "in_point": 1}),
            "ops[0].id",
            "video, audio",
        ),
        (json!({"op": "set_field"}), "ops[0].op", "set_fields"),
        (json!(5), "ops[0].op", "unknown op"),
    ] {
        assert_violation(document.edited(&[op]), path, text);
    }
}
