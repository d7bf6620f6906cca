//! Checking and expanding a template of up to 2 MiB takes at most 128 MiB beyond its parsed JSON. `FRAMELANE_CASES` sets
//! the number of random templates. It is a program of its own because it replaces the allocator.
#![cfg(test)]

mod components;
mod copies;
mod growth;
mod request;
mod stressors;

use framelane_composition::{Dialect, Json, Limits, Violation, validate};
use framelane_template::{
    BatchJson, Expanded, Missing, Reading, Row, RowOptions, RowSource, Template, Values,
};
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::json;

use request::{Request, Size, text_with};
use stressors::{CONTENTS, EXPRESSIONS, FIELDS, STRESSORS, Stressor};

const MAX_BYTES: usize = 2 << 20;
const MAX_MEMORY: u64 = 128 << 20;
/// The bytes of a request that its random parts share.
const PART_BYTES: usize = 1_970_000;
/// The most bytes × copies of a random part. Empty placeholders take time, but reach no limit.
const MAX_PRODUCT: usize = 20 << 20;

/// Runs `work`, and asserts its peak memory.
fn bounded<T>(name: &str, work: impl FnOnce() -> T) -> T {
    let mut result = None;
    let peak = allocation_counter::measure(|| result = Some(work())).bytes_max;
    assert!(peak <= MAX_MEMORY, "{name} takes {} MiB", peak >> 20);
    result.unwrap()
}

fn expand(name: &str, request: &Request, missing: Missing) -> Result<Expanded, Vec<Violation>> {
    let bytes = serde_json::to_vec(&request.body).unwrap();
    assert!(bytes.len() <= MAX_BYTES, "{name} has {} bytes", bytes.len());
    let body = Json::parse(&bytes).unwrap().into_value();
    bounded(name, || {
        Template::new(body, Dialect::Native)?.expand(
            &[],
            missing,
            Limits::default().elements,
            MAX_BYTES,
        )
    })
}

/// The violations of a dry run. Validating the expansion has the same bound.
fn dry_run(name: &str, request: &Request, missing: Missing) -> Result<(), Vec<Violation>> {
    let expanded = expand(name, request, missing)?;
    bounded(&format!("validating {name}"), || {
        validate(&expanded.json, &Limits::default())
            .map(drop)
            .map_err(|found| expanded.blame(found))
    })
}

/// The rows of a batch, which must all be valid.
fn read_rows<R: Default + Extend<Row>>(source: RowSource<'_>, template: &Template) -> R {
    let reading = Reading::<R>::of(source, template, &Values::new(), &RowOptions::default());
    reading.unwrap().all_valid().unwrap().rows
}

/// Every unknown field that is checked allocates its message, so allocations count the work.
#[test]
fn fields_beyond_the_listed_violations_are_not_checked() {
    let allocations = |count: usize| {
        let body: serde_json::Map<_, _> = (0..count)
            .map(|n| (format!("unknown_field_number_{n}"), json!(1)))
            .collect();
        let json = Json::parse(&serde_json::to_vec(&body).unwrap()).unwrap();
        let check = || {
            let violations = validate(&json, &Limits::default()).unwrap_err();
            assert_eq!(violations.len(), 1001);
        };
        allocation_counter::measure(check).count_total
    };
    let few = allocations(2_000);
    let many = allocations(150_000);
    assert!(many < few * 10, "{many} allocations instead of {few}");
}

/// Reading an item allocates, so allocations count the work.
#[test]
fn the_rows_of_a_batch_do_not_read_a_shared_list_again() {
    const ITEMS: usize = 2000;
    let table = json!({"csv": format!("price\n{}", "\"1,299\"\n".repeat(ITEMS))});
    let array = json!(vec![json!({"price": "1,299", "volume": 7}); ITEMS]);
    for (list, is_own) in [(&table, false), (&table, true), (&array, false)] {
        let days =
            json!({"type": "list", "max_items": ITEMS, "fields": {"price": {"type": "number"}}});
        let mut body = json!({
            "variables": {"language": {"type": "text"}, "days": days},
            "locale": "{{language}}",
            "elements": [{"type": "text", "text": "{{days|length}}", "duration": 1}],
        });
        let mut shared = Values::from_iter([("days".to_owned(), list.clone())]);
        if is_own {
            body["values"] = std::mem::take(&mut shared).into();
        }
        let template = Template::new(body, Dialect::Native)
            .unwrap()
            .with_shared(shared.into());
        let allocations = ["en", "de", "ja", "fr"].map(|language| {
            let row = Values::from_iter([("language".to_owned(), json!(language))]);
            let expand = || {
                let expanded = template.expand(&[&row], Missing::Reject, 10, MAX_BYTES);
                assert!(expanded.is_ok(), "{expanded:?}");
            };
            allocation_counter::measure(expand).count_total
        });
        let has_read = allocations.map(|count| count > ITEMS as u64);
        assert_eq!(has_read, [true, true, false, false], "{allocations:?}");
    }
}

#[test]
fn every_stressor_is_bounded_and_valid_ones_are_accepted() {
    for Stressor {
        name,
        size,
        violation,
        add,
    } in STRESSORS
    {
        let mut request = Request::new();
        add(&mut request, *size);
        let found = dry_run(name, &request, Missing::Reject)
            .err()
            .unwrap_or_default();
        let is_expected = match violation {
            Some(text) => found.iter().any(|one| one.message.contains(text)),
            None => found.is_empty(),
        };
        assert!(is_expected, "{name}: {:?}", found.first());
    }
}

#[test]
fn placeholders_are_checked_after_the_samples_have_become_too_large() {
    let mut request = Request::new();
    request.element(text_with("text", "{{long}}".repeat(1000)));
    request.element(json!({"type": "text", "if": "no", "words": [{"word": "{{undeclared}}"}]}));
    let found = Template::new(request.body, Dialect::Native).unwrap_err();
    assert_eq!(found[0].path, "elements[1].words[0].word");
}

#[test]
fn expressions_beyond_the_cache_have_their_values() {
    let mut request = Request::new();
    let text: String = (0..3000)
        .map(|index| format!("{{{{n + {index}}}}} "))
        .collect();
    request.element(text_with("text", text));
    let expanded = expand("sums", &request, Missing::Reject).unwrap();
    let sums: String = (1..=3000).map(|sum| format!("{sum} ")).collect();
    assert_eq!(expanded.json.value()["elements"][0]["text"], sums);
}

#[test]
fn the_largest_list_is_accepted_as_a_string() {
    let mut request = Request::new();
    let items = json!(vec![request::fields(100, &json!("\",[")); 1000]);
    request.list(
        &request::fields(100, &json!({"type": "text"})),
        items.to_string(),
    );
    dry_run("the largest list", &request, Missing::Reject).unwrap();
}

#[test]
fn csv_columns_and_options_do_not_multiply() {
    let ratio = "0".repeat(200_000) + "16:9";
    let variables = json!({"a": {"type": "enum", "options": [ratio]}});
    let template = Template::new(json!({"variables": variables}), Dialect::Native).unwrap();
    for (name, csv, rows) in [
        (
            "a wide header",
            format!("sep=,\na{}\n1", ",".repeat(1_000_000)),
            1,
        ),
        (
            "a long option",
            format!("a{}", "\n16:09".repeat(1000)),
            1000,
        ),
    ] {
        let source = RowSource::Text(csv.as_bytes(), None);
        let read: Vec<Row> = bounded(name, || read_rows(source, &template));
        assert_eq!(read.len(), rows);
    }
}

#[test]
fn empty_cells_at_the_end_of_a_line_are_not_stored() {
    let request = json!({"variables": {"a": {"type": "text"}}});
    let template = Template::new(request, Dialect::Native).unwrap();
    // The parser has an offset for each cell of the current line.
    for (lines, max_factor) in [(500, 5), (2, 12)] {
        let line = |cell| format!("{cell}{}\n", ",".repeat(1_000_000 / lines));
        let csv = line("a") + &line("b").repeat(lines - 1);
        let read = || {
            let rows: Vec<Row> = read_rows(RowSource::Text(csv.as_bytes(), None), &template);
            assert_eq!(rows.len(), lines - 1);
        };
        let factor = allocation_counter::measure(read).bytes_max / csv.len() as u64;
        assert!(
            factor <= max_factor,
            "{lines} lines: {factor} times the size"
        );
    }
}

/// Counts rows instead of storing them.
#[derive(Default)]
struct RowCount(usize);

impl Extend<Row> for RowCount {
    fn extend<I: IntoIterator<Item = Row>>(&mut self, rows: I) {
        self.0 += rows.into_iter().count();
    }
}

#[test]
fn the_rows_of_a_batch_are_parsed_one_at_a_time() {
    const ROWS: usize = 1000;
    let request = json!({"variables": {"name": {"type": "text"}}});
    let template = Template::new(request, Dialect::Native).unwrap();
    let row = json!({"name": "Ana", "scores": vec![1; 100]});
    let cells = ",1".repeat(100);
    for (format, text) in [
        ("JSON Lines", format!("{row}\n").repeat(ROWS)),
        ("JSON", json!({"rows": vec![row; ROWS]}).to_string()),
        (
            "CSV",
            format!("name{cells}\n") + &format!("Ana{cells}\n").repeat(ROWS),
        ),
    ] {
        let read = || {
            let count: RowCount = if format == "JSON" {
                let body = BatchJson::parse(text.as_bytes(), MAX_BYTES).unwrap();
                std::hint::black_box(body.digest());
                read_rows(RowSource::Json(&body.rows), &template)
            } else {
                read_rows(RowSource::Text(text.as_bytes(), None), &template)
            };
            assert_eq!(count.0, ROWS);
        };
        let factor = allocation_counter::measure(read).bytes_max / text.len() as u64;
        assert!(factor < 10, "{format}: {factor} times the size");
    }
}

/// What a random template is made of.
#[derive(Debug, Clone)]
enum Part {
    Stressor(Stressor),
    Field {
        path: &'static str,
        content: usize,
        expression: &'static str,
        is_dropped: bool,
    },
}

impl Part {
    fn add(&self, request: &mut Request, size: Size) {
        match *self {
            Self::Stressor(stressor) => (stressor.add)(request, size),
            Self::Field {
                path,
                content,
                expression,
                is_dropped,
            } => {
                let mut element = text_with(path, CONTENTS[content](size, expression));
                if is_dropped {
                    element["unless"] = json!("n");
                }
                if size.copies == 1 {
                    request.element(element);
                } else {
                    request.repeated(element, size.copies);
                }
            }
        }
    }
}

fn part() -> impl Strategy<Value = Part> {
    let choices = (
        select(FIELDS),
        0..CONTENTS.len(),
        select(EXPRESSIONS),
        prop::bool::weighted(0.2),
    );
    let field = choices.prop_map(|(path, content, expression, is_dropped)| Part::Field {
        path,
        content,
        expression,
        is_dropped,
    });
    prop_oneof![select(STRESSORS).prop_map(Part::Stressor), field]
}

fn size() -> impl Strategy<Value = Size> {
    let copies = prop_oneof![Just(1), 0..=10_usize, 0..=160_usize, 0..=1000_usize];
    let bytes = prop_oneof![Just(PART_BYTES), 0..=PART_BYTES];
    (copies, bytes).prop_map(|(copies, bytes)| Size {
        bytes: bytes.min(MAX_PRODUCT / copies.max(1)),
        copies,
    })
}

fn config() -> ProptestConfig {
    ProptestConfig {
        cases: std::env::var("FRAMELANE_CASES").map_or(4, |cases| cases.parse().unwrap()),
        max_shrink_iters: 16,
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn random_templates_are_bounded(
        parts in prop::collection::vec((part(), size()), 1..=3),
        missing in select(&[Missing::Reject, Missing::Example, Missing::Sample][..]),
    ) {
        let mut request = Request::new();
        for (part, size) in &parts {
            part.add(&mut request, size.divided(parts.len()));
        }
        prop_assume!(request.body.to_string().len() <= MAX_BYTES);
        _ = dry_run(&format!("{parts:?}"), &request, missing);
    }
}
