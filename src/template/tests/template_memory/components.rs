//! Random definitions, uses and variants, mostly valid, whose sizes multiply. `FRAMELANE_FUZZ_SECONDS` keeps drawing them.

use std::time::{Duration, Instant};

use framelane_template::Missing;
use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::{TestRng, TestRunner};
use serde_json::{Map, Value, json};

use crate::request::Request;
use crate::{MAX_BYTES, dry_run, expand};

const CASES: usize = 60;
/// Only the variable `secret` contains it, so it shows where a text went.
const MARK: char = '☃';
const TYPES: [&str; 6] = ["text", "number", "url", "color", "boolean", "date"];
/// Arguments that suit each type. `@` is the enclosing definition's parameter of that type.
const ARGUMENTS: [&[&str]; 6] = [
    &[
        "{{secret}}",
        "{{@}}",
        "{{@}}{{@}}{{@}}{{@}}",
        "{{long}}",
        "",
        "{{ @|upper }}",
    ],
    &[
        "{{n}}",
        "{{ @ + 1 }}",
        "{{ canvas.width / 7 }}",
        "{{nil}}",
        "19.90",
    ],
    &["https://a.example/{{secret}}", "{{@}}"],
    &["red", "{{@}}"],
    &["{{no}}", "{{ not @ }}"],
    &["2026-03-05", "{{@}}"],
];
/// Fields that suit each type.
const FIELDS: [&str; 6] = ["name", "x", "font_url", "text_color", "visible", "name"];

struct Generator {
    rng: TestRng,
    /// The definitions so far, which the next ones use.
    count: usize,
    /// One choice in this many ignores the rules.
    fault_rate: usize,
    /// The items that may still be written.
    room: usize,
}

impl Generator {
    fn below(&mut self, count: usize) -> usize {
        self.rng.next_u32() as usize % count
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    /// `index`, or that of another type.
    fn mostly(&mut self, index: usize) -> usize {
        if self.below(self.fault_rate) == 0 {
            self.below(TYPES.len())
        } else {
            index
        }
    }

    fn value(&mut self, index: usize, is_in_definition: bool) -> Value {
        let index = self.mostly(index);
        let argument = self.pick(ARGUMENTS[index]);
        match argument.contains('@') {
            true if !is_in_definition => ARGUMENTS[index][0].into(),
            _ => argument.replace('@', TYPES[index]).into(),
        }
    }

    fn fields(&mut self, is_in_definition: bool) -> Map<String, Value> {
        let mut fields = Map::new();
        for _ in 0..self.below(4) {
            let index = self.below(TYPES.len());
            fields.insert(
                FIELDS[index].to_owned(),
                self.value(index, is_in_definition),
            );
        }
        if self.below(self.fault_rate) == 0 {
            let keys = [
                "use",
                "values",
                "variants",
                "let",
                "repeat",
                "if",
                "id",
                "elements",
                "time",
                "comment",
                "variables",
            ];
            let values = [
                json!(null),
                json!("d0"),
                json!({}),
                json!([{}]),
                json!([[{"use": "d1"}]]),
                json!({"use": 1}),
                json!(0),
            ];
            fields.insert(
                self.pick(&keys).to_owned(),
                values[self.below(values.len())].clone(),
            );
        }
        fields
    }

    fn item(&mut self, is_in_definition: bool, depth: usize) -> Value {
        let mut item = json!({"type": "scene", "duration": 1});
        if self.count > 0 && self.below(4) > 0 {
            let newest = self.count - 1;
            let name = format!("d{}", newest.saturating_sub(self.below(2)));
            let values = TYPES
                .iter()
                .enumerate()
                .map(|(index, name)| (*name, self.value(index, is_in_definition)));
            item = json!({"use": name, "values": Value::from_iter(values)});
        }
        if depth > 0 && self.below(2) == 0 {
            item["elements"] = self.list(is_in_definition, depth - 1);
        }
        let count = self.pick(&[0, 0, 0, 1, 2, 40]).min(self.room);
        self.room -= count;
        let variants = (0..count).map(|_| {
            let mut variant = self.fields(is_in_definition);
            variant.insert(
                "if".to_owned(),
                self.pick(&["n", "no", "canvas.tall"]).into(),
            );
            Value::Object(variant)
        });
        item["variants"] = variants.collect();
        let fields = self.fields(is_in_definition);
        item.as_object_mut().unwrap().extend(fields);
        item
    }

    fn list(&mut self, is_in_definition: bool, depth: usize) -> Value {
        let count = self.pick(&[1, 1, 2, 2, 3, 10, 100]).min(self.room);
        self.room -= count;
        let items = (0..count).map(|index| {
            let mut item = self.item(is_in_definition, depth);
            if self.below(2) == 0 {
                item["id"] = format!(
                    "{}{}",
                    "i".repeat(self.pick(&[1, 1, 1, 200])),
                    self.room + index
                )
                .into();
            }
            if self.below(6) == 0 {
                let over = self.pick(&["range(0)", "range(2)", "range(30)", "rows"]);
                item["repeat"] = json!({"over": over, "as": format!("copy{depth}")});
            }
            if self.below(5) == 0 {
                item["if"] = json!("no");
            }
            item
        });
        items.collect()
    }
}

fn request(rng: TestRng) -> Request {
    let mut generator = Generator {
        rng,
        count: 0,
        fault_rate: 0,
        room: 0,
    };
    generator.fault_rate = generator.pick(&[20, 300, usize::MAX, usize::MAX]);
    let mut request = Request::new();
    request.body["variables"]["secret"] = json!({"type": "text", "default": format!("{MARK}/")});
    let parameters =
        Value::from_iter(TYPES.map(|name| (name, json!({"type": name, "default": null}))));
    for index in 0..=generator.below(9) {
        generator.room = generator.pick(&[3, 10, 30, 300]);
        let mut definition = generator.item(true, 2);
        definition["variables"] = parameters.clone();
        request.body["define"][format!("d{index}")] = definition;
        generator.count += 1;
    }
    generator.room = 30;
    request.body["elements"] = generator.list(false, 1);
    request
}

/// Whether the text of `secret` is in a field that takes none, or unescaped in a URL.
fn has_leak(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains(MARK),
        Value::Array(items) => items.iter().any(has_leak),
        Value::Object(fields) => fields
            .iter()
            .any(|(key, value)| key != "name" && has_leak(value)),
        _ => false,
    }
}

#[test]
fn random_uses_are_bounded_and_keep_texts_in_their_fields() {
    let seconds =
        std::env::var("FRAMELANE_FUZZ_SECONDS").map_or(0, |seconds| seconds.parse().unwrap());
    let end = Instant::now() + Duration::from_secs(seconds);
    let mut runner = TestRunner::default();
    let requests = Just(()).prop_perturb(|(), rng| request(rng).body);
    let (mut cases, mut expanded) = (0, 0);
    while cases < CASES || Instant::now() < end {
        let body = requests.new_tree(&mut runner).unwrap().current();
        let name = body.to_string();
        if name.len() > MAX_BYTES {
            continue;
        }
        let request = Request { body };
        cases += 1;
        if let Ok(composition) = expand(&name, &request, Missing::Reject) {
            assert!(!has_leak(composition.json.value()), "{name}");
            expanded += 1;
            _ = dry_run(&name, &request, Missing::Sample);
        }
    }
    assert!(10 * expanded > cases, "only {expanded} of {cases} expand");
    #[expect(clippy::print_stdout, reason = "the result of a long run")]
    {
        println!("{expanded} of {cases} templates expand");
    }
}
