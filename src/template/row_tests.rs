//! What the rows of a batch show, and what they warn about, from CSV and from JSON.

use framelane_composition::{Dialect, Violation, Warning};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::tests::{assert_violation, expand};
use super::{Missing, Reading, Row, RowOptions, RowSource, Template, Values};

pub(super) const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/examples");
const LOCALES: [&str; 10] = [
    "en-US", "de-DE", "fr-FR", "es-ES", "pt-BR", "de-CH", "en-IN", "sv-SE", "tr-TR", "nl-NL",
];

#[derive(Debug)]
struct Batch {
    /// The texts of the top-level elements of all rows.
    texts: Vec<String>,
    warnings: Vec<Warning>,
}

impl Batch {
    /// The only warning contains `expected`. If that is empty, there is none.
    #[track_caller]
    fn assert_warning(&self, expected: &str) {
        assert_eq!(
            self.warnings.len(),
            usize::from(!expected.is_empty()),
            "{expected}: {self:?}"
        );
        assert!(
            self.warnings
                .iter()
                .all(|one| one.message.contains(expected)),
            "{expected}: {self:?}"
        );
    }
}

fn run_with(request: &Value, rows: &str, shared: &Value) -> Result<Batch, Vec<Violation>> {
    let template = Template::new(request.clone(), Dialect::Native).unwrap();
    let shared = shared.as_object().unwrap();
    let source = RowSource::Text(rows.as_bytes(), None);
    let reading = Reading::<Vec<Row>>::of(source, &template, shared, &RowOptions::default())?;
    let (table, mut warnings) = reading.all_valid()?.into_table();
    let mut texts = Vec::new();
    for row in &table.rows {
        let expanded = template.expand(&[&row.values, shared], Missing::Reject, 500, 1 << 20)?;
        warnings.extend_from_slice(expanded.warnings());
        let elements = expanded.json.value()["elements"].as_array().unwrap();
        texts.extend(
            elements
                .iter()
                .filter_map(|one| one["text"].as_str())
                .map(str::to_owned),
        );
    }
    Ok(Batch { texts, warnings })
}

fn run(request: &Value, rows: &str) -> Result<Batch, Vec<Violation>> {
    run_with(request, rows, &json!({}))
}

/// A row of cells between `|`, as CSV and as JSON Lines. In JSON, `bars.1.label` is a field of an item.
fn formats(header: &str, cells: &str) -> [String; 2] {
    let mut row = json!({});
    for (name, cell) in header.split('|').zip(cells.split('|')) {
        if let ["bars", number, field] = Vec::from_iter(name.splitn(3, '.'))[..] {
            let number: usize = number.parse().unwrap();
            let mut items = row["bars"].as_array().cloned().unwrap_or_default();
            items.resize(number, json!({}));
            items[number - 1][field] = cell.into();
            row["bars"] = items.into();
        } else {
            row[name] = cell.into();
        }
    }
    [format!("sep=|\n{header}\n{cells}"), row.to_string()]
}

pub(super) fn example(name: &str) -> Value {
    serde_json::from_slice(&std::fs::read(format!("{EXAMPLES}/{name}.json")).unwrap()).unwrap()
}

fn card(text: &str) -> Value {
    json!({"locale": "{{locale}}", "variables": {
        "locale": {"type": "enum", "options": LOCALES, "default": "en-US"},
        "n": {"type": "number", "default": 0},
        "code": {"type": "text", "default": "USD"},
        "customer_name": {"type": "text", "default": "friend"},
        "vip": {"type": "boolean", "default": null},
        "plan": {"type": "enum", "options": ["élite", "groß", "Ä", "ä"], "default": null},
    }, "elements": [{"type": "text", "duration": 1, "text": text}]})
}

fn bars(text: &str) -> Value {
    json!({"variables": {"bars": {"type": "list", "fields": {
        "value": {"type": "number"},
        "short_label": {"type": "text", "default": ""},
        "bold": {"type": "boolean", "default": false},
    }}}, "elements": [{"type": "text", "time": "{{loop.index}}", "text": text, "repeat": {"over": "bars", "as": "bar"}}]})
}

#[track_caller]
fn check(request: &Value, header: &str, cells: &str, shown: &str, warning: &str) {
    for rows in formats(header, cells) {
        let batch = run(request, &rows).expect(&rows);
        assert_eq!(batch.texts.join("|"), shown, "{rows}");
        batch.assert_warning(warning);
    }
}

#[test]
fn unused_columns_are_named_beside_the_defaults_that_they_fit() {
    let request = example("testimonial");
    for (header, cells, warning) in [
        (
            "Rating",
            "2",
            "\"Rating\", while the default is used for stars;",
        ),
        (
            "Rating|Job|id",
            "2|Chef|1",
            "\"Rating\", \"Job\", while the default is used for role, stars;",
        ),
        ("Rating", "4/5", "stars"),
        ("Rating", "★★★☆☆", "stars"),
        ("Variant Inventory Qty", "3", ""),
        ("Avatar", "ana.jpg", "photo"),
        ("Tint", "#123456", "brand_color"),
        ("Format", "9:16", "ratio"),
        ("Font family", "Lora", "font"),
        ("Name *", "Bo", "\"Name *\";"),
        ("Rating", "", ""),
        ("Rating|stars", "2|3", ""),
        ("orderId|E-mail|Notes|Age", "3|a@a.example|Call back|41", ""),
        ("Region|Company|Email address", "North|Acme|a@a.example", ""),
        ("Job role", "Chef", "the default is used for role;"),
        ("role|Region", "Chef|North", ""),
    ] {
        for rows in formats(
            &format!("name|quote|{header}"),
            &format!("Ana|Good|{cells}"),
        ) {
            run(&request, &rows).unwrap().assert_warning(warning);
        }
    }
    for rows in formats("name|quote|Rating", "Ana|Good|2") {
        run_with(&request, &rows, &json!({"stars": 4}))
            .unwrap()
            .assert_warning("");
    }
    run(&request, "name,quote,Rating\nA,B,2\nC,D,3")
        .unwrap()
        .assert_warning("Rating");
    let hosted = request.to_string().replace("media/", "https://a.example/");
    let request: Value = serde_json::from_str(&hosted).unwrap();
    let unrated = expand(&request, &json!({"name": "Ana", "quote": "Good"})).unwrap();
    assert!(!unrated.to_string().contains('★'));
    let average = expand(
        &request,
        &json!({"name": "Ana", "quote": "Good", "stars": 4.5}),
    )
    .unwrap();
    let average = average.to_string();
    assert!(average.contains('★') && average.contains(r#""text":"4.5""#));
}

#[test]
fn a_tidied_text_counts_as_drawn() {
    for (text, defaulted) in [
        ("{{ role | striptags|upper }}", "role, stars;"),
        ("{{label}}", "role, stars;"),
        ("{{ role|length }}", "stars;"),
    ] {
        let request = json!({
            "variables": {"seconds": {"type": "number"}, "role": {"type": "text", "default": "Cook"}, "stars": {"type": "number", "default": 0}},
            "let": {"label": "role|trim"},
            "elements": [{"type": "text", "text": text, "duration": "{{ seconds + stars + label|length }}"}]});
        run(&request, "seconds,Rating,Job\n1,2,Chef")
            .unwrap()
            .assert_warning(&format!("the default is used for {defaulted}"));
    }
}

#[test]
fn data_that_misses_its_list_is_reported() {
    let request = bars("{{bar.value}}");
    for header in ["bar.2.value", "Bars 2 value", "bars[2].value", "value2"] {
        for rows in formats(&format!("bars.1.value|{header}"), "1|2") {
            run(&request, &rows).unwrap().assert_warning(header);
        }
    }
    check(&request, "bars.1.value|Address 2", "1|Flat", "1", "");
    run(&request, r#"{"bars": [{"value": 1, "strong": true}]}"#)
        .unwrap()
        .assert_warning("\"bars.strong\", while the default is used for bars.bold");
}

#[test]
fn a_required_list_without_items_is_reported() {
    for (name, rows) in [
        ("chart", "title,bars.1.label,bars.1.value\nSales,,"),
        ("chart", r#"{"title": "Sales", "bars": []}"#),
        ("chart", r#"{"title": "Sales", "bars": "[ ]"}"#),
        (
            "property-listing",
            "address,price,facts,contact,photos.1.url\nA,B,C,D,",
        ),
        ("quiz", "title,questions.1.text\nSpace,"),
    ] {
        run(&example(name), rows)
            .unwrap()
            .assert_warning("the required list is empty");
    }
    let mut optional = bars("{{bar.value}}");
    optional["variables"]["bars"]["default"] = json!([]);
    let title = json!({"type": "text", "text": "Bars", "duration": 1});
    optional["elements"].as_array_mut().unwrap().push(title);
    run(&optional, r#"{"bars": []}"#)
        .unwrap()
        .assert_warning("");
}

#[test]
fn the_rows_of_the_built_in_templates_have_no_warning() {
    let mut count = 0;
    for entry in std::fs::read_dir(EXAMPLES).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "csv") {
            let request = example(path.file_stem().unwrap().to_str().unwrap());
            run(&request, &std::fs::read_to_string(path).unwrap())
                .unwrap()
                .assert_warning("");
            count += 1;
        }
    }
    assert!(count >= 10);
}

#[test]
fn a_unit_that_the_template_contradicts_is_reported() {
    for (text, cells, shown, warning) in [
        (
            "{{n|currency(code)}}",
            "€19.90|USD",
            "$19.90",
            "another currency",
        ),
        ("{{n|currency(code)}}", "€19.90|EUR", "€19.90", ""),
        ("{{n|currency(code)}}", "$5|CAD", "CA$5.00", ""),
        (
            "{{n|currency('USD')}}",
            "CA$5|A",
            "$5.00",
            "another currency",
        ),
        (
            "{{n|currency('USD')}}",
            "5 EUR|A",
            "$5.00",
            "another currency",
        ),
        ("{{n|currency('USD')}}", "19.90 USD|A", "$19.90", ""),
        ("{{(n * 2)|currency('USD')}}", "€5|A", "$10.00", ""),
        (
            "{{n|currency(code)}}",
            "5 zł|USD",
            "$5.00",
            "another currency",
        ),
        ("{{n|currency(code)}}", "5円|JPY", "¥5", ""),
        ("${{n}}", "€5|A", "$5", "another currency"),
        ("{{n}} €", "5 EUR|A", "5 €", ""),
        ("{{n|percent}}", "38%|A", "38%", ""),
        ("{{'+' ~ n|abs|percent if n}}", "1%|A", "+1%", ""),
        ("{{(n / 100)|percent}}", "38%|A", "38%", ""),
        ("{{80 * (1 - n)}}", "25%|A", "-1920", "divide it by 100"),
        ("{{80 * (1 - n / 100)}}", "25%|A", "60", ""),
    ] {
        check(&card(text), "n|code", cells, shown, warning);
    }
    let request = bars("{{bar.value|currency(bar.short_label)}}");
    let header = "bars.1.value|bars.1.short_label";
    check(&request, header, "€5|USD", "$5.00", "another currency");
    check(&request, header, "€5|EUR", "€5.00", "");
}

#[test]
fn numbers_have_units_and_durations_are_seconds() {
    let request = card("{{n}}");
    for (cell, shown) in [
        ("38%", "38"),
        ("-3,5 %", "-3.5"),
        ("%38", "38"),
        ("CHF 1'200", "1200"),
        ("$5 USD", "5"),
        ("($182.77)", "-182.77"),
        ("$(1,063.12)", "-1063.12"),
        ("(4.25)", "-4.25"),
        ("$-", "0"),
        ("- €", "0"),
        ("1.049,- €", "1049"),
        ("Fr. 12.–", "12"),
        ("7\u{a0}000,25 zł", "7000.25"),
        ("980円", "980"),
        ("00:12:30", "750"),
        ("25:00:01.500", "90001.5"),
        ("0:00:01,25", "1.25"),
    ] {
        check(&request, "n", cell, shown, "");
    }
    check(&request, "n", "19.90 USD", "19.9", "zeros");
    for cell in [
        "12:30",
        "0:60:00",
        "0:00:01.5e3",
        "3 MIO",
        "(12)",
        "4.5(12)",
        "($-5)",
        "5–7",
        "€5 USD",
        "$5%",
        "%",
        "USD",
        "3%8%",
    ] {
        for rows in formats("n", cell) {
            assert!(run(&request, &rows).is_err(), "{rows}");
        }
    }
}

#[test]
fn the_locale_decides_only_what_is_otherwise_ambiguous() {
    let request = card("{{n + 0}}");
    check(&request, "n", "12,400", "12400", "ambiguous");
    check(&request, "n|locale", "12,400|de-DE", "12.4", "ambiguous");
    check(
        &bars("{{bar.value}}"),
        "bars.1.value",
        "12,400",
        "12400",
        "ambiguous",
    );
    for (rows, shown, warning) in [
        ("n;code\n12.400;A", "12400", "ambiguous"),
        ("n,code\n12.400,A", "12.4", "although"),
        (r#"{"n": "12.400"}"#, "12.4", "although"),
        ("n\n\"12,400\"\n1.5", "12400", ""),
    ] {
        let batch = run_with(&request, rows, &json!({"locale": "de-DE"})).unwrap();
        assert_eq!(batch.texts[0], shown);
        batch.assert_warning(warning);
    }
    for (rows, warning) in [
        ("n,code\n1.299 €,A", "ambiguous"),
        (r#"{"n": "1.299 €"}"#, "ambiguous"),
        ("n,code\n$3.499,A", ""),
    ] {
        run(&request, rows).unwrap().assert_warning(warning);
    }
    assert_eq!(
        run(&request, "n,code\n\"1,500\",A").unwrap().texts,
        ["1500"]
    );
    let mut values = Values::new();
    let template = Template::new(request.clone(), Dialect::Native).unwrap();
    template
        .set_values(&mut values, &[("n".into(), "1,234".into())])
        .unwrap();
    assert_eq!(
        expand(&request, &values.into()).unwrap()["elements"][0]["text"],
        "1234"
    );
}

#[test]
fn a_blank_item_without_a_required_field_is_dropped() {
    let request = bars("{{bar.value}}");
    let header = "bars.1.value|bars.1.short_label|bars.1.bold|bars.2.value";
    for cells in ["||FALSE|7", "||no|7", "|||7", "FALSE|FALSCH||7"] {
        check(&request, header, cells, "7", "");
    }
    for rows in formats(header, "| ||7") {
        assert_eq!(run(&request, &rows).unwrap().texts, ["7"]);
    }
    check(&request, header, "0||FALSE|7", "0|7", "");
    for cells in ["||TRUE|7", "|no||7", "FALSE|A||7"] {
        for rows in formats(header, cells) {
            assert!(
                run(&request, &rows).unwrap_err()[0]
                    .path
                    .ends_with("bars[0].value")
            );
        }
    }
    assert_violation(
        run(&request, r#"{"bars": [{"bold": false, "amount": 5}]}"#),
        "values.bars[0].value",
        "required",
    );
}

#[test]
fn headers_booleans_and_options_have_other_spellings() {
    let request = card("{{customer_name}}{{vip}}{{plan}}");
    for (header, cells, shown) in [
        ("customer.name", "Ana", "Ana"),
        ("Customer/Name", "Ana", "Ana"),
        ("vip", "t", "friendtrue"),
        ("vip", "F", "friendfalse"),
        ("plan", "Élite", "friendélite"),
        ("plan", "e\u{301}lite", "friendélite"),
        ("plan", "GROSS", "friendgroß"),
        ("plan", "ä", "friendä"),
        ("customer_name", "#PYTHON", "#PYTHON"),
    ] {
        check(&request, header, cells, shown, "");
    }
    check(
        &request,
        "customer.name|Customer-Name",
        "A|B",
        "B",
        "customer.name",
    );
    check(
        &bars("{{bar.short_label}}"),
        "bars.1.value|bars.1.short.label",
        "1|A",
        "A",
        "",
    );
    for cell in ["#ERROR", "#SAKNAS", "####"] {
        check(&request, "customer_name", cell, cell, "formula");
    }
    run(&request, r##"{"customer_name": "#N/A"}"##)
        .unwrap()
        .assert_warning("formula");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn formatted_numbers_are_read_back(digits in any::<i32>(), shift in 0..28, decimals in 0..=3) {
        let number = f64::from(digits >> shift) / 10_f64.powi(decimals);
        let mut text = format!("{{{{n|number}}}}|{{{{(n / 100)|percent({decimals})}}}}");
        if decimals < 3 {
            text += "|{{n|currency('EUR')}}|{{n|currency('CHF')}}";
        }
        for locale in LOCALES {
            let written = run(&card(&text), &json!({"n": number, "locale": locale}).to_string()).unwrap();
            for cell in written.texts[0].split('|') {
                for rows in formats("n|locale", &format!("{cell}|{locale}")) {
                    let batch = run(&card("{{n}}"), &rows).expect(&rows);
                    let read: f64 = batch.texts[0].parse().unwrap();
                    // In JSON, a string that is a JSON number keeps that value, with a warning.
                    let is_kept = rows.starts_with('{') && cell.replace('−', "-").parse() == Ok(read)
                        && batch.warnings.iter().any(|one| one.message.contains("although"));
                    prop_assert!(read == number || is_kept, "{rows}: {read}");
                }
            }
        }
    }
}
