//! A row's figures and texts are drawn right, or the row fails.

use framelane_composition::{Dialect, Json, Limits, Violation, validate};
use serde_json::{Value, json};

use super::row_tests::example;
use super::{Missing, Reading, Row, RowOptions, RowSource, Template, Values};

fn card(text: &str) -> Value {
    let optional = |kind| json!({"type": kind, "default": null});
    json!({"time_zone": "Europe/Berlin", "variables": {
        "n": optional("number"), "label": optional("text"), "code": {"type": "text", "default": "USD"},
        "items": {"type": "list", "default": [], "fields": {"n": optional("number")}},
    }, "elements": [{"type": "text", "duration": 1, "text": text}]})
}

/// The first text of the only row, or the code of its failure after `!`.
fn outcome(request: &Value, rows: &str, columns: &Value) -> String {
    let drawn = || -> Result<String, Vec<Violation>> {
        let template = Template::new(request.clone(), Dialect::Native)?;
        let options = RowOptions::new(None, serde_json::from_value(columns.clone()).unwrap());
        let source = RowSource::Text(rows.as_bytes(), None);
        let reading = Reading::<Vec<Row>>::of(source, &template, &Values::new(), &options)?;
        let row = reading.all_valid()?.rows.remove(0);
        let expanded = template.expand(&[&row.values], Missing::Reject, 500, 1 << 20)?;
        let (composition, _) = validate(&expanded.json, &Limits::default())?;
        let failures = expanded.failures(&composition, &[]);
        let text = expanded.json.value()["elements"][0]["text"].as_str();
        failures
            .is_empty()
            .then(|| text.unwrap_or_default().to_owned())
            .ok_or(failures)
    };
    drawn().unwrap_or_else(|found| format!("!{}", json!(found[0].code).as_str().unwrap()))
}

/// A row with one cell, as CSV and as JSON.
fn formats(name: &str, cell: &str) -> [String; 2] {
    let quoted = cell.replace('"', "\"\"");
    [
        format!("{name},code\n\"{quoted}\","),
        json!({name: cell}).to_string(),
    ]
}

/// The row fails with `code`, unless that is allowed.
#[track_caller]
fn assert_allowable(mut request: Value, rows: &str, columns: &Value, code: &str) {
    assert_eq!(
        outcome(&request, rows, columns),
        format!("!{code}"),
        "{rows} {columns}"
    );
    request["allow"] = json!([code]);
    let allowed = outcome(&request, rows, columns);
    assert!(!allowed.starts_with('!'), "{rows} {columns}: {allowed}");
}

#[test]
fn a_cell_is_drawn_as_it_is_meant() {
    for (text, name, cell, expected) in [
        ("{{n|percent}}", "n", "38%", "38%"),
        ("{{n|percent}}", "n", "0.38", "38%"),
        ("{{n|percent(3)}}", "n", "-1.125 %", "-1.125%"),
        (
            "{{n}}% {{n|percent}} {{(n / 100)|percent}}",
            "n",
            "38%",
            "38% 38% 38%",
        ),
        (
            "{{(1 - n)|percent}} {{(n * 2)|percent}}",
            "n",
            "38%",
            "62% 76%",
        ),
        (
            "{{(n if n > 5 else 0)|default(0)|percent}}",
            "n",
            "38%",
            "38%",
        ),
        ("${{n}}", "n", "19.90", "$19.90"),
        ("${{n}}", "n", "$19.00", "$19.00"),
        ("{{n}} € or {{n}} EUR", "n", "19,90", "19.90 € or 19.90 EUR"),
        ("CHF {{n}}, Fr. {{n}}", "n", "19.90", "CHF 19.90, Fr. 19.90"),
        (
            "{{n}} ${{n}} {{n}} m, TOP {{n}}",
            "n",
            "19.90",
            "19.9 $19.90 19.9 m, TOP 19.9",
        ),
        ("${{n}}M", "n", "1.5", "$1.5M"),
        ("${{n * 2}}", "n", "19.90", "$39.80"),
        ("{{n|currency(code)}}", "n", "$1,299", "$1,299.00"),
        ("{{n}}円", "n", "¥980", "980円"),
        ("{{n}} ${{1}}", "n", "€5", "5 $1"),
        (
            "{{(n * 2 if n else n)|currency(code)}}",
            "n",
            "€5",
            "$10.00",
        ),
        (
            "{{n|plural(zero='no xs', one='# x', other='# xs')}}",
            "n",
            "0",
            "no xs",
        ),
        (
            "{{n|plural(zero='no xs', one='# x', other='# xs')}}",
            "n",
            "2",
            "2 xs",
        ),
        ("a {{- n }}", "n", "5", "!type"),
        ("{{-n}} {{ - n }}", "n", "5", "-5 -5"),
        ("{{label}}", "label", "R&D <3", "R&D <3"),
        ("{{label}}", "label", "Use <br>", "Use <br>"),
        ("{{label}}", "label", "Tom&Jerry; </3", "Tom&Jerry; </3"),
        ("{{label}}", "label", "#ERROR", "#ERROR"),
        ("{{label}}", "label", "#VALORE", "#VALORE"),
        (
            "{{label|striptags}}",
            "label",
            "<p>Tom &amp; Jerry</p>",
            "Tom & Jerry",
        ),
        ("{{label|time}}", "label", "14:30 MEZ", "2:30\u{202f}PM"),
    ] {
        for rows in formats(name, cell) {
            assert_eq!(
                outcome(&card(text), &rows, &json!({})),
                expected,
                "{text} {rows}"
            );
        }
    }
}

#[test]
fn the_fields_of_items_keep_their_notation() {
    for (text, cells, expected) in [
        ("{{items[1].n|percent}}", ["38%", "0.4"], "40%"),
        (
            "{{items|map(attribute='n')|max|percent}}",
            ["38%", "0.4"],
            "40%",
        ),
        (
            "{{(items|sum(attribute='n') / items|length)|percent}}",
            ["30%", "40%"],
            "35%",
        ),
        (
            "{{items|sum(attribute='n')|currency('USD')}}",
            ["$1", "€2"],
            "!currency_mismatch",
        ),
        (
            "${{(items|first).n}} ${{items[1].n}}",
            ["19.90", "5"],
            "$19.90 $5",
        ),
    ] {
        let csv = format!("items.1.n,items.2.n\n{}", cells.join(","));
        for rows in [
            csv,
            json!({"items": cells.map(|cell| json!({"n": cell}))}).to_string(),
        ] {
            assert_eq!(
                outcome(&card(text), &rows, &json!({})),
                expected,
                "{text} {rows}"
            );
        }
    }
}

#[test]
fn a_wrong_figure_or_text_fails_unless_it_is_allowed() {
    let none = json!({});
    for (text, name, cell, code) in [
        ("{{n|currency(code)}}", "n", "€19.90", "currency_mismatch"),
        (
            "{{n|currency('usd')}}",
            "n",
            "1.299 EUR",
            "currency_mismatch",
        ),
        ("${{n}}", "n", "€5", "currency_mismatch"),
        ("{{n}} USD", "n", "£5", "currency_mismatch"),
        ("{{80 * (1 - n)}}", "n", "25%", "unit_mistaken"),
        ("{{label}}", "label", "<p>Tom &amp; Jerry</p>", "html_drawn"),
        ("{{label}}", "label", "Mayor&#8217;s", "html_drawn"),
        ("{{label|upper}}", "label", "<b>new</b>", "html_drawn"),
        ("{{label|time}}", "label", "14:30 BST", "time_zone_unknown"),
    ] {
        for rows in formats(name, cell) {
            assert_allowable(card(text), &rows, &none, code);
        }
    }
    for cell in ["#N/A", "#VALORE!", "#Н/Д", "#NAAM?", "Err:502"] {
        let [csv, json] = formats("label", cell);
        let mut request = card("{{label}}");
        assert_allowable(request.clone(), &json, &none, "formula_error");
        assert_eq!(outcome(&request, &csv, &none), "!type");
        request["allow"] = json!(["formula_error"]);
        assert_eq!(outcome(&request, &csv, &none), cell);
    }
    let mut request = card("{{share|percent}}");
    request["let"] = json!({"share": "n"});
    assert_allowable(request, "n\n38%", &none, "unit_mistaken");
    let mut copies = card("");
    copies["let"] = json!({"parts": "label|split"});
    copies["elements"][0] = json!({"type": "text", "time": "{{loop.index}}", "duration": 1, "text": "{{part}}",
        "repeat": {"over": "parts", "as": "part"}});
    assert_allowable(copies, "label\n<br> </p>", &none, "html_drawn");
    let mut code = card("{{label}}");
    code["elements"][0]["font_family"] = "monospace".into();
    assert_eq!(outcome(&code, "label\n</p>", &none), "</p>");
}

#[test]
fn the_product_ad_rejects_another_currency_unless_a_column_converts_it() {
    let mut ad = example("product-ad");
    ad["variables"]["music"]["default"] = "https://a.example/a.mp3".into();
    let rows = "product,photo,price,currency\nMug,https://a.example/a.png,€19.90,USD";
    for columns in [
        json!({}),
        json!({"price": "{{ price }}"}),
        json!({"price": "{{ price|round }}"}),
    ] {
        assert_allowable(ad.clone(), rows, &columns, "currency_mismatch");
    }
    for converted in [
        "{{ price * 1.08 }}",
        "{{ price * 1.08 if '€' in price else price|abs }}",
    ] {
        assert_eq!(outcome(&ad, rows, &json!({"price": converted})), "");
    }
    assert_eq!(outcome(&ad, &rows.replace("USD", "EUR"), &json!({})), "");
}

#[test]
fn a_computed_column_follows_the_same_rules() {
    let request = card("{{label}}");
    let label = |source: &str| json!({"label": source});
    for (source, cell, expected) in [
        ("{{ a|percent }} {{ (a / 100)|percent }}", "38%", "38% 38%"),
        ("{{ (a * 2)|currency('USD') }}", "€5", "$10.00"),
        ("x {{- a }}", "5", "!type"),
        ("{{ a }} beds", "#N/A", "!range"),
    ] {
        for rows in formats("a", cell) {
            assert_eq!(outcome(&request, &rows, &label(source)), expected, "{rows}");
        }
    }
    for (source, cell, code) in [
        ("{{ row['a']|currency('USD') }}", "€5", "currency_mismatch"),
        ("{{ a|time }}", "14:30 BST", "time_zone_unknown"),
    ] {
        for rows in formats("a", cell) {
            assert_allowable(request.clone(), &rows, &label(source), code);
        }
    }
    for rows in formats("a", "38.4%") {
        assert_eq!(
            outcome(
                &card("{{n|percent}}"),
                &rows,
                &json!({"n": "{{ a|round }}"})
            ),
            "38%"
        );
    }
    let protected = "label,a\n=\"00501\",=\"007\"";
    assert_eq!(outcome(&request, protected, &json!({})), "00501");
    assert_eq!(
        outcome(&request, protected, &label("No. {{ a }}")),
        "No. 007"
    );
}

#[test]
fn a_file_name_loses_its_directional_controls_and_a_key_does_not() {
    let mut request = card("{{label}}");
    request["output_filename"] = "{{label}}".into();
    request["destination"] = json!({"s3": {"bucket": "videos", "key": "{{label}}.mp4"}});
    let label = "a\u{202a}\u{202e}b\u{2066}\u{2069}\u{200c}\u{200d}c";
    let values = Values::from_iter([("label".to_owned(), label.into())]);
    let template = Template::new(request, Dialect::Native).unwrap();
    let expanded = template.expand(&[&values], Missing::Reject, 500, 1 << 20);
    let mut composition = expanded.unwrap().json.into_value();
    assert_eq!(
        composition["destination"].take()["s3"]["key"],
        format!("{label}.mp4")
    );
    let (composition, _) = validate(&Json::new(composition), &Limits::default()).unwrap();
    assert_eq!(
        composition.output_filename.unwrap(),
        "a__b__\u{200c}\u{200d}c"
    );
}
