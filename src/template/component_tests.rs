//! `define`, `use`, `variants`, `comment`, `canvas` and `aspect_ratio`, against compositions that are written by hand.

mod canvas;
mod twins;

use framelane_composition::{Dialect, Violation, WarningCode};
use serde_json::{Value, json};

use super::tests::{assert_violation, block, expand};
use super::{Missing, Template};

fn text(content: &str) -> Value {
    json!({"type": "text", "text": content, "duration": 1})
}

fn with(mut object: Value, fields: &Value) -> Value {
    let own = object.as_object_mut().unwrap();
    own.extend(fields.as_object().unwrap().clone());
    object
}

/// A template with the definition `it`, and variables of every type.
fn template(definition: &Value, elements: &Value) -> Value {
    json!({"define": {"it": definition}, "elements": elements, "variables": {
        "t": {"type": "text", "default": "a/b"},
        "n": {"type": "number", "default": 7},
        "u": {"type": "url", "default": "https://a.example/1.png"},
        "day": {"type": "date", "order": "dmy", "default": "3/5/2026"},
        "nil": {"type": "text", "default": null},
        "rows": {"type": "list", "fields": {"n": {"type": "number"}}, "default": [{"n": 1}, {"n": 200}]},
    }})
}

fn elements(request: &Value) -> Value {
    expand(request, &json!({})).unwrap()["elements"].take()
}

fn checked(request: &Value) -> Result<Template, Vec<Violation>> {
    Template::new(request.clone(), Dialect::Native)
}

/// A definition with one parameter `p` of the type `kind`, and its use with `value`.
fn call(kind: &str, definition: &Value, value: &Value) -> Value {
    let mut parameter = json!({"type": kind});
    if kind == "enum" {
        parameter["options"] = json!(["red"]);
    }
    let definition = with(definition.clone(), &json!({"variables": {"p": parameter}}));
    template(&definition, &json!([{"use": "it", "values": {"p": value}}]))
}

#[test]
fn later_layers_replace_whole_fields_and_null_removes_one() {
    let definition = block(
        &json!({"x": 1, "y": 1, "width": 1, "height": 1, "opacity": 50,
        "keyframes": {"scale": [{"time": 0, "value": 50}]},
        "variants": [{"if": "n", "y": 2, "width": 2, "height": 2}, {"unless": "n", "x": 9}]}),
    );
    let item = json!({"use": "it", "width": 3, "height": 3, "opacity": null, "name": "{{nil}}",
        "keyframes": {"z_rotation": [{"time": 0, "value": 5}]}, "variants": [{"if": "n > 1", "height": 4}]});
    let expected =
        block(&json!({"x": 1, "y": 2, "width": 3, "height": 4, "keyframes": item["keyframes"]}));
    assert_eq!(
        elements(&template(&definition, &json!([item]))),
        json!([expected])
    );
}

#[test]
fn any_array_item_takes_a_definition_and_define_makes_a_template() {
    let request = json!({"comment": "{{", "metadata": {"use": "rise", "comment": "stays"},
        "define": {"rise": {"comment": "a", "type": "slide_up", "duration": 0.6}, "late": {"use": "rise", "delay": "{{ 1 / 4 }}"}},
        "elements": [block(&json!({"comment": "b", "motion": [{"use": "late", "comment": "c", "duration": 0.3}]}))]});
    let motion = json!({"type": "slide_up", "duration": 0.3, "delay": 0.25});
    let expected =
        json!({"metadata": request["metadata"], "elements": [block(&json!({"motion": [motion]}))]});
    assert_eq!(expand(&request, &json!({})), Ok(expected));
}

#[test]
fn a_comment_needs_no_template() {
    let request = json!({"comment": "a", "elements": [block(&json!({"comment": "b"}))]});
    assert!(Template::is_needed_for(&request));
    assert_eq!(
        expand(&request, &json!({})),
        Ok(json!({"elements": [block(&json!({}))]}))
    );
    let request = json!({"elements": [block(&json!({"comment": 1}))]});
    assert_violation(checked(&request), "elements[0].comment", "a string");
    let request = json!({"elements": [block(&json!({"variants": []}))]});
    assert_violation(
        expand(&request, &json!({})),
        "elements[0].variants",
        "needs a template",
    );
}

#[test]
fn a_definition_sees_its_own_names_and_then_the_composition_s() {
    let definition = json!({"variables": {"t": {"type": "number"}, "top": {"type": "text", "default": "own"}},
        "let": {"n": "t + 1"}, "type": "text", "duration": 1, "text": "{{t}} {{n}} {{top}} {{other}} {{ rows|length }}"});
    let item = json!({"use": "it", "let": {"k": "n * 2"}, "values": {"t": "{{k}}"}, "name": "{{t}} {{n}} {{top}}"});
    let mut request = template(&definition, &json!([item]));
    request["let"] = json!({"top": "'root'", "other": "n"});
    let expected = with(text("14 15 own 7 2"), &json!({"name": "a/b 7 root"}));
    assert_eq!(elements(&request), json!([expected]));

    let repeated = json!([{"use": "it", "repeat": {"over": "rows", "as": "row"}, "let": {"k": 1}}]);
    for name in ["k", "row.n", "loop.index"] {
        let request = template(&text(&format!("{{{{ {name} }}}}")), &repeated);
        assert_violation(checked(&request), "define.it.text", "(used at elements[0])");
    }
}

#[test]
fn equal_expressions_in_two_definitions_keep_their_types() {
    let definition = |kind| json!({"variables": {"p": {"type": kind}}, "type": "text", "duration": 1, "text": "A", "font_size": "{{ p or 9 }}"});
    let request = json!({"define": {"a": definition("number"), "b": definition("text")},
        "elements": [{"use": "a", "values": {"p": 20}}, {"use": "b", "values": {"p": "20"}}]});
    assert_violation(
        checked(&request),
        "define.b.font_size",
        "a text variable may only",
    );
}

#[test]
fn no_value_leaves_its_type_through_a_parameter() {
    let image = json!({"type": "image", "duration": 1, "source_url": "{{p}}"});
    for (kind, definition, value, message) in [
        (
            "color",
            block(&json!({"fill": "{{p}}"})),
            "{{t}}",
            "a text variable may only",
        ),
        (
            "enum",
            block(&json!({"fill": "{{p}}"})),
            "{{t}}",
            "a text variable may only",
        ),
        (
            "number",
            block(&json!({"x": "{{p}}"})),
            "{{t}}",
            "a text variable may only",
        ),
        ("url", image.clone(), "{{t}}", "path or query"),
        ("url", image.clone(), "https://{{t}}/a.png", "path or query"),
        ("text", text("{{p}}"), "{{u}}", "whole media field"),
        ("text", text("{{p}}"), "{{rows}}", "a list"),
        (
            "color",
            block(&json!({"fill": "{{p}}"})),
            "nocolour",
            "CSS colour",
        ),
        (
            "color",
            block(&json!({"fill": "{{p}}"})),
            "{{n}}",
            "a string",
        ),
    ] {
        assert_violation(
            checked(&call(kind, &definition, &json!(value))),
            "elements[0].values.p",
            message,
        );
    }
    let found = elements(&call("url", &image, &json!("https://a.example/{{t}}.png")));
    assert_eq!(found[0]["source_url"], "https://a.example/a%2Fb.png");
    // A literal is a text too, and is not searched for placeholders again.
    assert_violation(
        checked(&call("text", &image, &json!("https://a.example"))),
        "define.it.source_url",
        "path or query",
    );
    let request = call("text", &text("{{p}}"), &json!("{{t}}"));
    let expanded = expand(&request, &json!({"t": "{{n}}"})).unwrap();
    assert_eq!(expanded["elements"][0]["text"], "{{n}}");
}

#[test]
fn a_parameter_draws_what_its_variable_would() {
    for (kind, argument, content, values, expected) in [
        ("number", "{{n}}", "${{p}}", json!({"n": "19.90"}), "$19.90"),
        (
            "number",
            "{{n}}",
            "{{ p|percent }}",
            json!({"n": "38%"}),
            "38%",
        ),
        (
            "number",
            "{{n}}",
            "{{ 'set' if p is not none }}",
            json!({"n": 0}),
            "set",
        ),
        (
            "date",
            "{{day}}",
            "{{ p|date('long') }}",
            json!({}),
            "May 3, 2026",
        ),
        ("date", "2026-05-03", "{{ p == day }}", json!({}), "true"),
        (
            "text",
            "{{n}} of {{ rows|length }}",
            "{{ p|upper }}",
            json!({}),
            "7 OF 2",
        ),
    ] {
        let expanded = expand(&call(kind, &text(content), &json!(argument)), &values).unwrap();
        assert_eq!(expanded["elements"][0]["text"], expected, "{content}");
    }
}

#[test]
fn wrong_values_fail_through_a_definition_too() {
    let mut request = call("text", &text("{{p}}"), &json!("{{t}}"));
    request["variables"]["t"] = json!({"type": "text"});
    let price = call("number", &text("{{ p|currency('USD') }}"), &json!("{{n}}"));
    let faint = template(
        &block(&json!({})),
        &json!([{"use": "it", "variants": [{"if": "n", "opacity": 0.5}]}]),
    );
    for (request, values, code) in [
        (&request, json!({"t": " "}), WarningCode::TextEmpty),
        (
            &request,
            json!({"t": "<b>Sale</b>"}),
            WarningCode::HtmlDrawn,
        ),
        (&price, json!({"n": "€5"}), WarningCode::CurrencyMismatch),
        (&faint, json!({}), WarningCode::UnitMistaken),
        (
            &call("text", &text("{p}"), &json!("a")),
            json!({}),
            WarningCode::PlaceholderUnfilled,
        ),
    ] {
        let template = checked(request).unwrap();
        let expanded = template
            .expand(&[values.as_object().unwrap()], Missing::Reject, 9, 1 << 20)
            .unwrap();
        let warnings = expanded.warnings();
        assert!(
            warnings.iter().any(|one| one.code == code.as_str()),
            "{code:?}: {warnings:?}"
        );
    }
}

#[test]
fn a_violation_has_the_path_where_its_field_is_written() {
    let wrong = json!({"font_size": "big"});
    let card = json!({"type": "box", "elements": [with(text("A"), &wrong)]});
    let moving = with(
        text("A"),
        &json!({"motion": [{"type": "fade"}, {"type": "fdae"}]}),
    );
    let variants = json!([{"unless": "n", "font_size": 9}, {"if": "n", "font_size": "big"}]);
    let varied = with(text("A"), &json!({"variants": variants}));
    for (definition, fields, path, message) in [
        (
            &card,
            json!({}),
            "define.it.elements[0].font_size",
            "(used at elements[1])",
        ),
        (
            &moving,
            json!({}),
            "define.it.motion[1].type",
            "(used at elements[1])",
        ),
        (
            &varied,
            json!({}),
            "define.it.variants[1].font_size",
            "(used at elements[1])",
        ),
        (&text("A"), wrong, "elements[1].font_size", ""),
        (
            &text("A"),
            json!({"variants": variants}),
            "elements[1].variants[1].font_size",
            "",
        ),
    ] {
        let request = template(
            definition,
            &json!([text("A"), with(json!({"use": "it"}), &fields)]),
        );
        assert_violation(expand(&request, &json!({})), path, message);
    }
    let faded = block(&json!({"opacity": "{{p}}"}));
    let literal = call("number", &faded, &json!(200));
    assert_violation(
        expand(&literal, &json!({})),
        "elements[0].values.p",
        "define.it.opacity",
    );
    let mut repeated = call("number", &faded, &json!("{{row.n}}"));
    repeated["elements"][0]["repeat"] = json!({"over": "rows", "as": "row"});
    repeated["elements"][0]["x"] = json!("{{row.n}}");
    assert_violation(
        expand(&repeated, &json!({})),
        "values.rows[1].n",
        "define.it.opacity",
    );
    let null = call("text", &text("{{p}}"), &json!("{{nil}}"));
    assert_violation(
        expand(&null, &json!({})),
        "elements[0].values.p",
        "it comes from values.nil",
    );
}

#[test]
fn what_no_expansion_reaches_is_checked() {
    let dropped = |fields: Value| json!([{"use": "it", "variants": [with(json!({"unless": "n"}), &fields), {"if": "n", "x": 1, "motion": []}]}]);
    let plain = block(&json!({}));
    let unknown = block(&json!({"x": "{{nn}}"}));
    for (definition, elements, path) in [
        (&unknown, json!([]), "define.it.x"),
        (&unknown, json!([{"use": "it", "x": 1}]), "define.it.x"),
        (
            &plain,
            dropped(json!({"x": "{{nn}}"})),
            "elements[0].variants[0].x",
        ),
        (
            &plain,
            dropped(json!({"wdith": 1})),
            "elements[0].variants[0].wdith",
        ),
        (
            &plain,
            dropped(json!({"motion": [{"type": "fade", "dleay": 1}]})),
            "elements[0].variants[0].motion[0].dleay",
        ),
    ] {
        assert_violation(checked(&template(definition, &elements)), path, "unknown");
    }
}

#[test]
fn the_structure_of_definitions_uses_and_variants_is_checked() {
    let plain = block(&json!({}));
    let named = with(
        plain.clone(),
        &json!({"variables": {"name": {"type": "text"}}}),
    );
    let parameter = |declaration: Value| json!({"variables": {"p": declaration}});
    let once = json!({"use": "it"});
    for (definition, item, path, message) in [
        (json!(1), &once, "define.it", "an object"),
        (json!({"id": "a"}), &once, "define.it.id", "only a use"),
        (json!({"if": "n"}), &once, "define.it.if", "only a use"),
        (
            json!({"elements": [once]}),
            &once,
            "define.it.elements[0].use",
            "cycle: it → it",
        ),
        (
            parameter(json!({"type": "list", "fields": {}})),
            &once,
            "define.it.variables.p",
            "cannot be a list",
        ),
        (
            parameter(json!({"type": "text", "default": "{{t}}"})),
            &once,
            "define.it.variables.p.default",
            "placeholders",
        ),
        (
            with(named.clone(), &json!({"let": {"name": 1}})),
            &json!({"use": "it", "values": {"name": "A"}}),
            "define.it.let.name",
            "hides a parameter",
        ),
        (
            named.clone(),
            &once,
            "elements[0].values.name",
            "is required",
        ),
        (
            named,
            &json!({"use": "it", "values": {"name": "A", "nmae": "A"}}),
            "elements[0].values.nmae",
            "did you mean",
        ),
        (
            plain.clone(),
            &json!({"use": "{{t}}"}),
            "elements[0].use",
            "unknown definition",
        ),
        (
            plain.clone(),
            &json!({"use": ["it"]}),
            "elements[0].use",
            "name of a definition",
        ),
        (
            plain.clone(),
            &json!({"values": {}}),
            "elements[0].values",
            "needs use",
        ),
        (
            plain.clone(),
            &json!({"use": "it", "variants": {}}),
            "elements[0].variants",
            "an array",
        ),
        (
            plain.clone(),
            &json!({"use": "it", "variants": [{"x": 1}]}),
            "elements[0].variants[0].if",
            "if or unless",
        ),
        (
            plain,
            &json!({"use": "it", "variants": [{"if": "n", "type": "text"}]}),
            "elements[0].variants[0].type",
            "cannot set",
        ),
    ] {
        assert_violation(
            checked(&template(&definition, &json!([item]))),
            path,
            message,
        );
    }
}

/// Definitions `d1` to `dN`, each of which has the `fields` that it makes of a use of the one before.
fn tower(levels: usize, fields: impl Fn(Value) -> Value) -> Value {
    let mut request =
        json!({"define": {"d1": block(&json!({}))}, "elements": [{"use": format!("d{levels}")}]});
    for level in 2..=levels {
        request["define"][format!("d{level}")] = fields(json!({"use": format!("d{}", level - 1)}));
    }
    request
}

#[test]
fn limits_hold_before_anything_is_copied() {
    assert_eq!(
        elements(&tower(8, |inner| inner)),
        json!([block(&json!({}))])
    );
    assert_violation(
        checked(&tower(9, |inner| inner)),
        "elements[0].use",
        "8 levels",
    );
    let ten_million = tower(
        8,
        |inner| json!({"type": "box", "elements": vec![inner; 10]}),
    );
    assert!(ten_million.to_string().len() < 2048);
    assert_violation(checked(&ten_million), "define", "2 MiB");
    let deep = tower(8, |inner| {
        (0..5).fold(inner, |inner, _| json!({"elements": [inner]}))
    });
    assert_violation(checked(&deep), "define", "64 levels");
    let repeat = json!({"repeat": {"over": "[1]", "as": "one"}});
    let repeated = |inner| json!({"type": "scene", "elements": [with(inner, &repeat)]});
    checked(&tower(5, repeated)).unwrap();
    assert_violation(
        checked(&tower(6, repeated)),
        "define.d2.elements[0].repeat",
        "4 levels",
    );
}

#[test]
fn ids_in_a_definition_get_the_prefix_of_its_use() {
    let children = json!([
        block(&json!({"id": "bar"})),
        block(
            &json!({"time": {"after": "bar"}, "duration": {"until": "outside"}, "x": {"of": "bar"}})
        ),
    ]);
    let definition = json!({"type": "scene", "time": 0, "duration": 5, "elements": children});
    let request = template(
        &definition,
        &json!([
            {"use": "it", "id": "first"},
            {"use": "it", "id": "many", "repeat": {"over": "rows", "as": "row"}},
            {"use": "it"},
            {"use": "it"},
            block(&json!({"id": "outside", "time": {"with": "first/bar"}, "duration": 30})),
        ]),
    );
    let template = checked(&request).unwrap();
    let expanded = template.expand(&[], Missing::Reject, 99, 1 << 20).unwrap();
    let scenes = &expanded.json.value()["elements"].as_array().unwrap()[..5];
    let ids = Vec::from_iter(scenes.iter().map(|scene| &scene["elements"][0]["id"]));
    assert_eq!(ids[..3], ["first/bar", "many/bar.1", "many/bar.2"]);
    assert!(ids[3] != ids[4] && ids[3].as_str().unwrap().ends_with("/bar"));
    for (scene, id) in scenes.iter().zip(ids) {
        let expected =
            json!({"time": {"after": id}, "duration": {"until": "outside"}, "x": {"of": id}});
        assert_eq!(scene["elements"][1], block(&expected));
    }
}

#[test]
fn repeated_scenes_keep_a_time_that_a_parameter_or_a_variant_varies() {
    let scene = json!({"type": "scene", "duration": 1, "time": "{{p}}"});
    let late = json!([{"if": "loop.last", "time": 9}]);
    for (argument, variants, expected) in [
        ("{{ loop.index * 2 }}", json!(null), json!([2, 4])),
        ("{{n}}", json!(null), json!([7, null])),
        ("{{n}}", late, json!([7, 9])),
    ] {
        let mut request = call("number", &scene, &json!(argument));
        request["elements"][0]["repeat"] = json!({"over": "rows", "as": "row"});
        request["elements"][0]["variants"] = variants;
        let found = elements(&request);
        assert_eq!(json!([found[0]["time"], found[1]["time"]]), expected);
    }
}

#[test]
fn the_mask_of_a_dropped_variant_is_not_drawn() {
    let definition = block(&json!({"variants": [{"unless": "n", "mask": "m"}]}));
    let request = template(
        &definition,
        &json!([{"use": "it"}, block(&json!({"id": "m"}))]),
    );
    assert_eq!(elements(&request)[1]["visible"], false);
}

#[test]
fn a_layout_names_the_outermost_use_and_the_kept_variants() {
    let request = json!({
        "define": {
            "leaf": block(&json!({"variants": [{"if": "true", "x": 1}]})),
            "inner": {"type": "scene", "elements": [{"use": "leaf", "variants": [{"if": "false", "y": 1}, {"if": "true", "y": 2}]}]},
            "outer": {"type": "scene", "elements": [{"use": "inner"}]},
        },
        "elements": [{"use": "outer"}, {"use": "outer", "elements": [block(&json!({}))]}],
    });
    let expanded = checked(&request)
        .unwrap()
        .expand(&[], Missing::Reject, 9, 1 << 20)
        .unwrap();
    let describe = |path| {
        json!([
            expanded.origin(path).0,
            expanded.used_at(path),
            expanded.variants(path)
        ])
    };
    assert_eq!(describe("elements[0]"), json!(["elements[0]", null, []]));
    assert_eq!(
        describe("elements[1].elements[0]"),
        json!(["elements[1].elements[0]", null, []])
    );
    let variants = [
        "define.leaf.variants[0]",
        "define.inner.elements[0].variants[1]",
    ];
    assert_eq!(
        describe("elements[0].elements[0].elements[0]"),
        json!(["define.inner.elements[0]", "elements[0]", variants])
    );
}
