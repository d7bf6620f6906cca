//! What the built-in templates show for ordinary and unusual values.

use framelane_composition::{Dialect, ElementKind, Json, Limits, validate};
use serde_json::{Value, json};

use super::row_tests::example;
use super::tests::expand;
use super::{Missing, Table, Template};

/// With URLs for its media.
pub(super) fn template(name: &str) -> Value {
    let text = example(name).to_string();
    serde_json::from_str(&text.replace("media/", "https://a.example/")).unwrap()
}

/// Its texts between bars, and its counters at their end.
pub(super) fn shown(name: &str, values: &Value) -> String {
    let json = Json::new(expand(&template(name), values).unwrap());
    let (composition, warnings) = validate(&json, &Limits::default()).unwrap();
    assert_eq!(warnings, []);
    let mut shown = "|".to_owned();
    for element in composition.elements {
        if let ElementKind::Text(text) = element.kind {
            let number = text.style.counter.map(|counter| counter.text(1.0));
            shown += &number.or(text.style.text).unwrap();
            shown.push('|');
        }
    }
    shown
}

fn chart(values: &[f64]) -> Value {
    let bars = values
        .iter()
        .map(|value| json!({"label": "A", "value": value}));
    json!({"title": "Sales", "bars": Value::from_iter(bars)})
}

#[test]
fn bars_extend_from_a_common_zero() {
    // The left and right edge of each bar, in percent.
    for (values, expected) in [
        ([10.0, 5.0], [[0.0, 74.0], [0.0, 37.0]]),
        ([30.0, -10.0], [[18.5, 74.0], [0.0, 18.5]]),
        ([-10.0, -5.0], [[0.0, 74.0], [37.0, 74.0]]),
        ([0.0, -5.0], [[74.0, 74.0], [0.0, 74.0]]),
        ([0.0, 0.0], [[0.0, 0.0]; 2]),
        ([-7.0, -7.0], [[0.0, 74.0]; 2]),
        ([1000.0, 500.0], [[0.0, 62.0], [0.0, 31.0]]),
        ([2.7e13, -2.7e13], [[17.0, 34.0], [0.0, 17.0]]),
        ([1e14, 0.01], [[0.0, 34.0], [0.0, 0.0]]),
    ] {
        let composition = expand(&template("chart"), &chart(&values)).unwrap();
        let rows = &composition["elements"][0]["elements"][1]["elements"];
        for (index, [left, right]) in expected.into_iter().enumerate() {
            let bar = &rows[index]["elements"][1]["elements"][0];
            let [margin, width] = ["margin", "width"].map(|field| {
                let length = bar[field].as_str().unwrap().trim_start_matches("0 0 0 ");
                length.trim_end_matches('%').parse::<f64>().unwrap()
            });
            assert!((margin - left).abs() < 1e-6, "{values:?}: {bar}");
            assert!((margin + width - right).abs() < 1e-6, "{values:?}: {bar}");
        }
    }
}

#[test]
fn a_full_batch_of_twelve_bars_has_enough_fuel() {
    let template = Template::new(template("chart"), Dialect::Native).unwrap();
    let values = chart(&[12.5; 12]);
    let expanded = template
        .expand(
            &[values.as_object().unwrap()],
            Missing::Reject,
            500,
            1 << 20,
        )
        .unwrap();
    let fuel = expanded.fuel() * Table::MAX_ROWS as u64;
    assert!(fuel <= 50_000_000, "{fuel}");
}

#[test]
fn numbers_and_capitals_follow_the_locale() {
    let mut values = chart(&[-1234.5]);
    values["prefix"] = json!("$");
    assert!(shown("chart", &values).contains("|-$1,234.50|"));
    values["prefix"] = Value::Null;
    values["locale"] = json!("de-DE");
    assert!(shown("chart", &values).contains("|-1.234,5|"));
    let values =
        json!({"name": "Deniz", "locale": "tr", "stats": [{"value": 1284, "label": "km"}]});
    let review = shown("year-in-review", &values);
    assert!(review.contains("|DENİZ|") && review.contains("|1.284|"));
}

#[test]
fn prices_have_decimals_only_if_one_needs_them() {
    for (price, was, expected) in [
        (24.0, 32.0, "|$24|$32|"),
        (24.0, 32.5, "|$24.00|$32.50|"),
        (99.0, 100.0, "|-1%|"),
        (0.0, 0.0, "|$0|"),
    ] {
        let values = json!({"product": "A", "photo": "https://a.example/a.png", "currency": "USD", "price": price, "was": was});
        let texts = shown("product-ad", &values);
        assert!(texts.contains(expected), "{texts}");
    }
}

#[test]
fn the_ad_strips_html_and_never_overstates_a_discount() {
    for (price, was, expected) in [
        (71.35, 100.0, "|-28%|"),
        (0.71, 1.0, "|-29%|"),
        (0.01, 100.0, "|-99%|"),
    ] {
        let values = json!({"product": "Salt &amp; <b>pepper</b>", "photo": "https://a.example/a.png", "currency": "USD", "price": price, "was": was});
        let texts = shown("product-ad", &values);
        assert!(texts.contains(expected), "{texts}");
        assert!(texts.contains("|Salt & pepper|"), "{texts}");
    }
}

#[test]
fn a_listing_without_photos_shows_its_cards() {
    let values =
        json!({"address": "Quay", "price": "$1", "facts": "Loft", "contact": "Ana", "photos": []});
    let texts = shown("property-listing", &values);
    assert!(texts.contains("|Quay|$1|Loft|Quay|$1|Quay|"), "{texts}");
}

#[test]
fn a_question_has_two_to_four_choices_and_its_answer_is_one_of_them() {
    let mut values = json!({"title": "Quiz", "questions": [{"text": "Q", "a": "Choice", "b": "Choice", "answer": "a"}]});
    assert_eq!(shown("quiz", &values).matches("Choice").count(), 2);
    for (field, count) in [("c", 3), ("d", 4)] {
        values["questions"][0]["answer"] = json!(field);
        for blank in [Value::Null, json!(" ")] {
            values["questions"][0][field] = blank;
            let found = expand(&template("quiz"), &values).unwrap_err();
            assert_eq!(found[0].path, format!("values.questions[0].{field}"));
        }
        values["questions"][0][field] = json!("Choice");
        let texts = shown("quiz", &values);
        assert_eq!(texts.matches("Choice").count(), count);
        assert_eq!(texts.matches('✓').count(), 1);
    }
}

#[test]
fn the_author_of_a_short_quote_is_shown_for_three_seconds() {
    let values = json!({"name": "Ana", "quote": "Good"});
    let composition = expand(&template("testimonial"), &values).unwrap();
    let author = &composition["elements"][0]["elements"][0]["elements"][2];
    let [end, start, fade] = [
        &composition["duration"],
        &author["time"],
        &author["motion"][0]["duration"],
    ]
    .map(|seconds| seconds.as_f64().unwrap());
    assert!(end - start - fade >= 3.0);
}

/// The expansion, with examples for the required values that are missing.
pub(super) fn with_examples(name: &str, mut values: Value) -> Value {
    let template = template(name);
    for (name, variable) in template["variables"].as_object().unwrap() {
        if variable.get("default").is_none() && values[name].is_null() {
            values[name] = variable["example"].clone();
        }
    }
    expand(&template, &values).unwrap()
}

#[test]
fn a_message_stays_as_long_as_it_takes_to_read_unless_a_pace_is_given() {
    let messages = [8, 160, 24].map(|length| json!({"text": "a".repeat(length)}));
    for (pace, starts, duration) in [
        (None, [0.0, 1.0, 11.5], 14.5),
        (Some(1.2), [0.0, 1.2, 2.4], 4.6),
    ] {
        let chat = with_examples("chat-story", json!({"messages": messages, "pace": pace}));
        let bubbles = &chat["elements"][0]["elements"][0]["elements"][2]["elements"];
        for (index, start) in starts.into_iter().enumerate() {
            assert_eq!(bubbles[index]["time"], start);
        }
        assert_eq!(chat["duration"], duration);
    }
}

#[test]
fn a_long_chat_stays_within_500_elements() {
    fn count(parent: &Value) -> usize {
        let children = parent["elements"].as_array().into_iter().flatten();
        children.map(|child| 1 + count(child)).sum()
    }
    for (length, mine) in [(80, false), (80, true), (100, false), (100, true)] {
        let messages = vec![json!({"text": "Hi", "mine": mine}); length];
        let values = json!({"messages": messages, "logo": "https://a.example/a.png"});
        let elements = count(&with_examples("chat-story", values));
        assert!(elements <= 500, "{length} messages: {elements} elements");
    }
}

/// The templates whose title is a variable, and that variable.
const TITLES: [(&str, &str); 15] = [
    ("launch", "product"),
    ("trip", "origin"),
    ("narrated-short", "title"),
    ("product-ad", "product"),
    ("chat-story", "contact"),
    ("testimonial", "quote"),
    ("chart", "title"),
    ("quiz", "title"),
    ("property-listing", "address"),
    ("podcast-clip", "headline"),
    ("audiogram", "title"),
    ("year-in-review", "name"),
    ("market-update", "title"),
    ("run", "title"),
    ("news", "title"),
];

#[test]
fn no_title_has_a_delay_or_an_entrance() {
    fn starts_with_title(element: &Value) -> bool {
        let items = |field: &str| element[field].as_array().into_iter().flatten();
        let is_title = ["text", "spans"]
            .iter()
            .any(|field| element[field].to_string().contains("TITLE"));
        element["time"].is_null()
            && items("motion").all(|motion| motion["reversed"] == true)
            && (is_title || items("elements").any(starts_with_title))
    }
    for (name, title) in TITLES {
        let composition = with_examples(name, json!({title: "TITLE"}));
        assert!(starts_with_title(&composition), "{name}");
    }
}

#[test]
fn a_line_stays_as_long_as_it_takes_to_read() {
    let lines = [9, 90].map(|length| json!({"text": "a".repeat(length)}));
    let video = with_examples("kinetic-type", json!({"lines": lines}));
    for (index, seconds) in [1.4, 5.9].into_iter().enumerate() {
        let duration = video["elements"][index]["duration"].as_f64().unwrap();
        assert!((duration - seconds).abs() < 1e-9, "{duration}");
    }
}

#[test]
fn a_flight_takes_the_shorter_way_around_the_globe() {
    for (origin, destination, is_eastward) in [
        (-0.13, 2.35, true),
        (2.35, -0.13, false),
        (139.69, -118.24, true),
        (-118.24, 139.69, false),
    ] {
        let values = json!({"origin_lon": origin, "destination_lon": destination});
        let trip = with_examples("trip", values);
        let layers = trip["elements"][1]["elements"].as_array().unwrap();
        let arc = layers.iter().find(|layer| layer["id"] == "arc").unwrap();
        let numbers: Vec<f64> = arc["path"]
            .as_str()
            .unwrap()
            .split(['M', 'Q', ' '])
            .filter_map(|number| number.parse().ok())
            .collect();
        assert_eq!(numbers[4] > numbers[0], is_eastward, "{numbers:?}");
    }
}

#[test]
fn the_music_can_be_replaced() {
    for (name, _) in TITLES {
        if matches!(name, "podcast-clip" | "audiogram") {
            continue;
        }
        let default = with_examples(name, json!({})).to_string();
        let own = with_examples(name, json!({"music": "https://a.example/own.mp3"}));
        assert!(default.contains("/music.mp3"), "{name}");
        assert_eq!(own.to_string(), default.replace("/music.mp3", "/own.mp3"));
    }
}

#[test]
fn the_short_names_a_voice_only_if_one_is_given() {
    for voice in [Value::Null, json!("am_michael")] {
        let short = with_examples("narrated-short", json!({"voice": voice}));
        let speech = &short["elements"][1]["elements"][0]["elements"][0]["speech"];
        assert_eq!(speech["voice"], voice);
    }
}

#[test]
fn a_figure_of_the_review_has_its_prefix_or_unit() {
    let values = json!({"name": "Ana", "stats": [
        {"value": 1284.5, "label": "raised", "prefix": "$"},
        {"value": 12.5, "label": "faster", "unit": "%"},
    ]});
    let texts = shown("year-in-review", &values);
    assert!(texts.contains("|$1,284.50|RAISED|12.5%|FASTER|"), "{texts}");
}

#[test]
fn the_review_has_an_end_card_only_if_one_is_given() {
    let mut values = json!({"name": "Ana", "stats": [{"value": 1, "label": "km"}]});
    let plain = shown("year-in-review", &values);
    values["end_card"] = json!("Thank you");
    let closed = shown("year-in-review", &values);
    assert!(closed.contains("|THANK YOU|"), "{closed}");
    assert_eq!(closed.replace("THANK YOU|", ""), plain);
}

#[test]
fn metres_html_totals_and_clock_times_are_not_shown_as_they_are() {
    let metres = json!({"title": "Run", "distance": 16586.7, "seconds": 5400});
    assert_eq!(
        expand(&template("run"), &metres).unwrap_err()[0].path,
        "values.distance"
    );
    let review = json!({"name": "Ana", "quote": "Clean.<br/>Quiet &amp; warm."});
    assert!(shown("testimonial", &review).contains("“Clean. Quiet & warm.”"));
    let mut sales = chart(&[3.0, 1.0, 2.0]);
    sales["bars"][0]["label"] = json!("Total");
    assert_eq!(shown("chart", &sales), "|Sales|A|1|A|2|");
    let clip = with_examples("podcast-clip", json!({"start": "12:30"}));
    assert_eq!(clip["elements"][1]["in_point"], 750);
}

#[test]
fn the_chart_ranks_the_top_of_a_full_list() {
    let mut ranking = chart(&Vec::from_iter((0..1000).map(f64::from)));
    ranking["top"] = json!(2);
    assert_eq!(shown("chart", &ranking), "|Sales|A|999|A|998|");
}

#[test]
fn a_quiz_of_twenty_questions_is_within_the_default_limits() {
    let question = json!({"text": "Which?", "a": "A", "b": "B", "c": "C", "d": "D", "answer": "d"});
    let values = json!({"title": "Quiz", "questions": vec![question; 20]});
    let limits = Limits::default();
    let expanded = Template::new(template("quiz"), Dialect::Native)
        .unwrap()
        .expand(
            &[values.as_object().unwrap()],
            Missing::Reject,
            limits.elements,
            2 << 20,
        )
        .unwrap();
    let (composition, _) = validate(&expanded.json, &limits).unwrap();
    assert!(composition.elements.len() > 500);
}
