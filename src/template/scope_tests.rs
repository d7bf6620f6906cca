//! `let`, nested repeats, and directives on any array item.

use framelane_composition::ViolationCode::{
    LimitExceeded, Range, Type, UnknownField, UnknownReference, UnsupportedCombination,
};
use framelane_composition::{Dialect, Limits, json_schema, validate};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::tests::{assert_violation, block, expand, hostile_text, read_table, spans};
use super::{Expanded, Missing, Template};

fn request(elements: &Value) -> Value {
    let cell = json!({"v": {"type": "number"}, "photo": {"type": "url", "default": null}});
    let row = json!({"name": {"type": "text", "default": "A"}, "n": {"type": "number", "default": 1}, "cells": {"type": "list", "fields": cell, "default": []}});
    json!({"duration": 20, "elements": elements, "variables": {
        "name": {"type": "text", "default": "Ana"},
        "zero": {"type": "number", "default": 0},
        "rows": {"type": "list", "fields": row},
    }})
}

fn values() -> Value {
    json!({"rows": [
        {"name": "N", "n": 2, "cells": [{"v": 1}, {"v": 2}]},
        {"name": "S", "n": 300},
        {"name": "W", "n": 1, "cells": [{"v": 3}, {"v": 400}, {"v": 5}]},
    ]})
}

fn unvalidated(request: &Value, values: &Value, missing: Missing) -> Expanded {
    let template = Template::new(request.clone(), Dialect::Native).unwrap();
    template
        .expand(&[values.as_object().unwrap()], missing, 500, 1 << 20)
        .unwrap()
}

fn over(list: &str, alias: &str, mut object: Value) -> Value {
    object["repeat"] = json!({"over": list, "as": alias});
    object
}

fn text(content: &str, names: &Value) -> Value {
    json!({"type": "text", "text": content, "duration": 1, "let": names})
}

fn scene(elements: &Value) -> Value {
    json!({"type": "scene", "elements": elements})
}

/// A string field of all elements, with spaces between.
fn all(composition: &Value, field: &str) -> String {
    let mut found = Vec::new();
    super::links::walk(composition, &mut |element| {
        found.extend(element[field].as_str());
    });
    found.join(" ")
}

#[test]
fn names_hold_scalars_items_and_lists_in_any_order() {
    for (names, content, expected) in [
        (
            json!({"a": "b + c", "b": "{{ c * 2 }}", "c": 3}),
            "{{a}}",
            "9",
        ),
        (
            json!({"best": "rows|max(attribute='n')"}),
            "{{best.name}}",
            "S",
        ),
        (
            json!({"cells": "rest[1].cells", "rest": "rows[1:]"}),
            "{{ cells|sum(attribute='v') }}",
            "408",
        ),
        (
            json!({"gone": "rows[9]"}),
            "-{{gone.name}}{{gone.cells|length}}",
            "-0",
        ),
        (
            json!({"a": "1 / zero", "b": "a + 1"}),
            "{{ b if zero else 'n/a' }}",
            "n/a",
        ),
        (
            json!({"length": "rows|length", "values": "'values'"}),
            "{{length}} {{values}}",
            "3 values",
        ),
    ] {
        let composition = expand(&request(&json!([text(content, &names)])), &values()).unwrap();
        assert_eq!(all(&composition, "text"), expected);
    }
}

#[test]
fn one_expression_has_the_types_of_each_scope() {
    let with = |source: &str| block(&json!({"let": {"a": source}, "fill": "{{a}}"}));
    let request = request(&json!([with("'red'"), with("name")]));
    assert_violation(
        expand(&request, &values()),
        "elements[1].fill",
        "a text variable",
    );
}

#[test]
fn conditions_read_the_names_of_their_copy() {
    for (condition, expected) in [
        (json!("k"), "12 6"),
        (json!({"k": 2}), "6"),
        (json!({"size": "small"}), "12"),
    ] {
        let mut element = over(
            "[0, 1, 2]",
            "k",
            text(
                "{{ 12 / k }}",
                &json!({"size": "'big' if k != 1 else 'small'"}),
            ),
        );
        element["if"] = condition;
        let composition = expand(&request(&json!([element])), &values()).unwrap();
        assert_eq!(all(&composition, "text"), expected);
    }
}

#[test]
fn violations_point_into_the_template() {
    let names = |names: Value| text("{{a}}", &names);
    let many = |prefix: &str, count: usize| {
        Value::from_iter((0..count).map(|index| (format!("{prefix}{index}"), 1)))
    };
    let plain = || block(&json!({}));
    let motion = |item: Value| {
        block(&json!({"motion": [over("[1, 2]", "k", json!({"type": "fade"})), item]}))
    };
    let deep = (0..5).fold(plain(), |inner, _| {
        over("rows", "row", scene(&json!([inner])))
    });
    for (element, path, code, words) in [
        (
            names(json!({"a": "b", "b": "c", "c": "b"})),
            "let.b",
            UnsupportedCombination,
            "b → c → b",
        ),
        (
            names(json!({"zero": "1"})),
            "let.zero",
            UnsupportedCombination,
            "a variable",
        ),
        (
            names(json!({"none": "1"})),
            "let.none",
            UnsupportedCombination,
            "a word",
        ),
        (
            over("rows", "a", names(json!({"a": "1"}))),
            "let.a",
            UnsupportedCombination,
            "enclosing",
        ),
        (
            over("[1]", "zero", plain()),
            "repeat.as",
            UnsupportedCombination,
            "a variable",
        ),
        (
            names(json!({"a": "totals", "total": 1})),
            "let.a",
            UnknownReference,
            "totals",
        ),
        (
            over("a", "k", names(json!({"a": "[1]"}))),
            "repeat.over",
            UnknownReference,
            "\"a\"",
        ),
        (
            names(json!({"a": "1 / zero"})),
            "text",
            Range,
            "in elements[0].let.a",
        ),
        (names(json!({"1a": "1"})), "let.1a", Range, "a name"),
        (names(json!({"a": [1]})), "let.a", Type, "an expression"),
        (names(json!({"a": "rows"})), "text", Type, "not a list"),
        (names(json!("a")), "let", Type, "an object"),
        (
            over("rows[7:]", "row", block(&json!({"size": "{{row.n}}"}))),
            "size",
            UnknownField,
            "",
        ),
        (
            motion(json!({"type": "fade", "if": "zero > 1", "size": 1})),
            "motion[1].size",
            UnknownField,
            "",
        ),
        (
            motion(over(
                "[1, -1]",
                "k",
                json!({"type": "fade", "duration": "{{k}}"}),
            )),
            "motion[1].duration",
            Range,
            "",
        ),
        (
            json!({"type": "scene", "let": many("a", 50), "elements": [names(many("b", 51))]}),
            "elements[0].let",
            LimitExceeded,
            "101",
        ),
        (
            deep,
            "elements[0].elements[0].elements[0].elements[0].repeat",
            LimitExceeded,
            "4 levels",
        ),
        (
            over("1e300|replace(0, 1000)|list", "k", plain()),
            "repeat.over",
            LimitExceeded,
            "1000 items",
        ),
    ] {
        let found = expand(&request(&json!([element])), &values()).unwrap_err();
        assert_eq!(
            Vec::from_iter(found.iter().map(|one| one.code)),
            [code],
            "{found:?}"
        );
        assert_violation::<()>(Err(found), &format!("elements[0].{path}"), words);
    }
}

#[test]
fn a_value_is_blamed_by_its_index_before_reordering() {
    for (source, path) in [
        ("{{cell.v}}", "values.rows[2].cells[1].v"),
        ("{{same}}", "values.rows[2].cells[1].v"),
        ("{{ row.n * 60 }}", "values.rows[0].n"),
    ] {
        let key =
            json!({"let": {"same": "cell.v"}, "time": "{{ loop.index / 10 }}", "value": source});
        let track =
            json!([{"if": "zero > 0", "time": 0, "value": 0}, over("row.cells[1:]", "cell", key)]);
        let element = over(
            "rows[::-1]",
            "row",
            block(&json!({"keyframes": {"opacity": track}})),
        );
        assert_violation(
            expand(&request(&json!([element])), &values()),
            path,
            "elements[0].keyframes.opacity[1].value",
        );
    }
}

#[test]
fn any_array_item_but_a_group_takes_directives() {
    let track = |list: &str| {
        json!([over(
            list,
            "row",
            json!({"unless": "row.n > 9", "time": "{{loop.index0}}", "value": "{{row.n}}"})
        )])
    };
    let shape = block(
        &json!({"id": "a", "keyframes": {"x": track("rows"), "y": track("rows[1:2]")}, "trim_keyframes": [over("[]", "k", json!({"time": 0}))]}),
    );
    let mut request = request(&json!([
        shape,
        over(
            "rows",
            "row",
            json!({"type": "scene", "id": "s", "duration": 2})
        )
    ]));
    let fade =
        |from: &str, to: &str| json!({"type": "fade", "duration": 1, "from_id": from, "to_id": to});
    request["transitions"] = json!([over(
        "rows[1:]",
        "row",
        fade("s.{{loop.index}}", "s.{{loop.index + 1}}")
    )]);
    let composition = expand(&request, &values()).unwrap();
    let keyframes = json!({"x": [{"time": 0, "value": 2}, {"time": 2, "value": 1}]});
    assert_eq!(
        composition["elements"][0],
        block(&json!({"id": "a", "keyframes": keyframes}))
    );
    assert_eq!(
        composition["transitions"],
        json!([fade("s.1", "s.2"), fade("s.2", "s.3")])
    );
    expand(&request, &json!({"rows": []})).unwrap();
    request["groups"] = json!([{"id": "g", "member_ids": ["a"], "if": "name"}]);
    assert_violation(expand(&request, &values()), "groups[0].if", "unknown field");

    let definitions = &json_schema()["$defs"];
    for name in ["text", "motion", "transition", "position_keyframe", "group"] {
        let fields = definitions[name]["properties"].as_object().unwrap();
        assert_eq!(fields.contains_key("let"), name != "group", "{name}");
    }
}

#[test]
fn nested_copies_are_numbered_outermost_first_and_references_stay_in_their_copy() {
    let cell = block(
        &json!({"id": "cell", "unless": "cell.v == 5", "time": "{{loop.index0}}", "name": "{{outer}}/{{cell.v}}"}),
    );
    let echo = block(&json!({"id": "echo", "time": {"with": "cell.{{loop.index}}"}}));
    let children = json!([
        over("row.cells", "cell", cell),
        over("row.cells", "cell", echo),
        block(&json!({"id": "sum", "time": {"after": "cell"}}))
    ]);
    let row = json!({"type": "scene", "time": 1, "duration": 4, "let": {"outer": "loop.index"}, "elements": children});
    let mut request = request(&json!([over("rows", "row", row)]));
    request["groups"] = json!([{"id": "g", "member_ids": ["cell"]}]);
    let composition = expand(&request, &values()).unwrap();
    assert_eq!(all(&composition, "name"), "1/1 1/2 3/3 3/400");
    assert_eq!(
        spans(
            &composition,
            ["cell.3.1", "echo.3.2", "sum.1", "sum.2", "sum.3"]
        )
        .map(|(start, _)| start),
        [9.0, 10.0, 3.0, 5.0, 11.0]
    );
    let groups = json!([{"id": "g.1", "member_ids": ["cell.1.1", "cell.1.2"]}, {"id": "g.3", "member_ids": ["cell.3.1", "cell.3.2"]}]);
    assert_eq!(composition["groups"], groups);
}

#[test]
fn references_and_groups_reach_into_nested_scenes() {
    let inner = over(
        "row.cells[:2]",
        "cell",
        scene(&json!([block(&json!({"id": "a.b"}))])),
    );
    let mut request = request(&json!([
        over(
            "rows",
            "row",
            json!({"type": "scene", "duration": 3, "elements": [inner]})
        ),
        block(&json!({"time": {"after": "a.b"}})),
        block(&json!({"time": {"after": "a.b.1"}})),
    ]));
    request["groups"] =
        json!([{"id": "h", "member_ids": ["g"]}, {"id": "g", "member_ids": ["a.b"]}]);
    let composition = unvalidated(&request, &values(), Missing::Reject)
        .json
        .into_value();
    assert_eq!(composition["elements"][3]["time"]["after"], "a.b.3.2");
    assert_eq!(composition["elements"][4]["time"]["after"], "a.b.1.2");
    let groups = |id: &str, member: &str| {
        ["1.1", "1.2", "3.1", "3.2"].map(|copy| json!({"id": format!("{id}.{copy}"), "member_ids": [format!("{member}.{copy}")]}))
    };
    assert_eq!(
        composition["groups"],
        json!([groups("h", "g"), groups("g", "a.b")].concat())
    );
}

#[test]
fn scenes_follow_one_another_unless_their_time_reads_their_own_repeat() {
    for (source, start) in [("k * 2", 4.0), ("outer", 4.0 + 1.0), ("zero", 1.0)] {
        let inner = json!({"type": "scene", "id": "s", "let": {"start": source}, "time": "{{start}}", "duration": 1});
        let outer = over("[4]", "outer", scene(&json!([over("[0, 2]", "k", inner)])));
        let composition = expand(&request(&json!([outer])), &values()).unwrap();
        assert_eq!(spans(&composition, ["s.1.2"]), [(start, start + 1.0)]);
    }
}

#[test]
fn samples_pass_through_names_and_empty_slices() {
    let stop = over(
        "rows",
        "row",
        json!({"offset": "{{ loop.index0 / span }}", "color": "red"}),
    );
    let mut request = request(&json!([
        over(
            "rows[1:]",
            "row",
            block(&json!({"id": "a", "duration": "{{ row.n / span }}"}))
        ),
        block(&json!({"duration": "{{span}}", "fill": {"kind": "linear", "stops": [stop]}})),
    ]));
    request["let"] = json!({"span": "rows|length - 1"});
    let sample = unvalidated(&request, &json!({}), Missing::Sample);
    assert_eq!(all(sample.json.value(), "id"), "a.1");
    let found = sample.blame(validate(&sample.json, &Limits::default()).unwrap_err());
    assert_eq!(found.len(), 1, "{found:?}");
    assert_violation::<()>(Err(found), "values.rows", "fill.stops");
    expand(&request, &values()).unwrap();
}

#[test]
fn fuel_grows_with_the_copies_and_bounds_dropped_ones() {
    let rows = |count: usize| json!({"rows": vec![json!({}); count]});
    let key = over(
        "rows",
        "row",
        json!({"time": "{{loop.index}}", "value": "{{ row.n / top }}"}),
    );
    let chart = request(&json!([block(
        &json!({"let": {"top": "rows|map(attribute='n')|max"}, "keyframes": {"x": [key]}})
    )]));
    let [few, many] =
        [100, 1000].map(|count| unvalidated(&chart, &rows(count), Missing::Reject).fuel());
    assert!(many <= 10 * few, "{few} {many}");

    let dropped = |word: &str| {
        let word = over("rows", "other", json!({"unless": "name", "word": word}));
        request(&json!([over(
            "rows",
            "row",
            json!({"type": "text", "words": [word]})
        )]))
    };
    assert_eq!(
        unvalidated(&dropped("a"), &rows(10), Missing::Reject).fuel(),
        100
    );
    assert_violation(
        expand(&dropped(&"a".repeat(100_000)), &rows(200)),
        "elements",
        "1000000 fuel",
    );
}

#[test]
fn lists_nest_once_in_values_and_rows() {
    let mut request = request(&json!([]));
    let template = Template::new(request.clone(), Dialect::Native).unwrap();
    let csv = br#"rows.1.n,rows.2.cells
1,"[{""v"": 1, ""photo"": ""a.png""}]""#;
    let (mut table, _) = read_table(csv, &template).unwrap();
    assert_eq!(
        template.urls(&mut table.rows[0].values)[0].0,
        "rows[1].cells[0].photo"
    );
    assert_violation(
        expand(&request, &json!({"rows": [{"cells": [{}]}]})),
        "values.rows[0].cells[0].v",
        "required",
    );
    request["variables"]["rows"]["fields"]["cells"]["fields"]["more"] =
        json!({"type": "list", "fields": {}});
    assert_violation(
        expand(&request, &values()),
        "variables.rows.fields.cells.fields.more",
        "2 levels",
    );
}

#[test]
fn lints_see_through_names_and_nested_repeats() {
    for (content, cell, expected) in [
        (
            "${{price}}",
            json!([{"v": "€5"}]),
            "currency_mismatch values.rows[0].cells[0].v",
        ),
        (
            "{{price}}",
            json!([{"v": "5.90"}]),
            "suspicious_value values.rows[0].cells[0].v",
        ),
        (
            "{cell.v}",
            json!([]),
            "list_empty elements[0].elements[0].repeat, placeholder_unfilled elements[0].elements[0].text",
        ),
        (
            "a",
            json!([{"v": 1}, {"v": 2}]),
            "copies_overlap elements[0].elements[0].repeat",
        ),
    ] {
        let inner = over(
            "row.cells[::-1]",
            "cell",
            text(content, &json!({"price": "cell.v"})),
        );
        let request = request(&json!([over(
            "[rows[0], rows[0]]|list",
            "row",
            scene(&json!([inner]))
        )]));
        let expanded = unvalidated(
            &request,
            &json!({"rows": [{"cells": cell}]}),
            Missing::Reject,
        );
        let found = expanded
            .warnings()
            .iter()
            .map(|one| format!("{} {}", one.code, one.path));
        assert_eq!(Vec::from_iter(found).join(", "), expected);
    }
}

proptest! {
    #[test]
    fn any_string_stays_text_through_names_spans_and_qr(
        name in hostile_text(),
        list in proptest::sample::select(&["[name]", "rows|map(attribute='name')", "['a', row.name][1:]"][..]),
    ) {
        let elements = |text: &str| json!([
            {"type": "text", "duration": 1, "spans": [{"text": "Hi "}, {"text": text}]},
            {"type": "shape", "duration": 1, "qr": format!("to:{text}")},
            {"type": "image", "duration": 1, "source_url": format!("https://a.example/{text}/a?q={text}")},
        ]);
        let values = json!({"name": name, "rows": [{"name": name}]});
        let through_names = |elements: Value| {
            let scene = json!({"type": "scene", "let": {"same": "item"}, "elements": elements});
            let mut request = request(&json!([over("list", "item", scene)]));
            request["let"] = json!({"list": list, "row": "rows|first"});
            expand(&request, &values).map_err(|found| found[0].code)
        };
        let found = through_names(elements("{{same}}"));
        // The escaping of a variable has a property test of its own.
        prop_assert_eq!(&found, &through_names(elements("{{name}}")));
        if name != "." && name != ".." {
            let composition = found.unwrap();
            for index in [0, 1] {
                prop_assert_eq!(&composition["elements"][0]["elements"][index], &elements(&name)[index]);
            }
        }
        for fields in [json!({"path": "{{same}}"}), json!({"points": [{"x": "{{same}}"}]}), json!({"spans": [{"style": {"text_color": "{{same}}"}}]})] {
            prop_assert_eq!(through_names(json!([block(&fields)])), Err(UnsupportedCombination));
        }
    }
}
