//! The templates that draw raw data, with no, one, equal and many values.

use serde_json::{Value, json};

use super::built_in_tests::{shown, template};
use super::tests::expand;

/// Every value of a field in an expansion, in document order.
fn fields(name: &str, values: &Value, field: &str) -> Vec<Value> {
    fn collect(container: &Value, field: &str, found: &mut Vec<Value>) {
        found.extend(container.get(field).cloned());
        for element in container["elements"].as_array().into_iter().flatten() {
            collect(element, field, found);
        }
    }
    let mut found = Vec::new();
    collect(&expand(&template(name), values).unwrap(), field, &mut found);
    found
}

fn market(prices: &[f64]) -> Value {
    let days = prices
        .iter()
        .map(|price| json!({"date": "2026-03-05", "price": price}));
    json!({"title": "T", "currency": "USD", "days": Value::from_iter(days)})
}

#[test]
fn a_market_update_derives_its_change_and_axis() {
    let year = Vec::from_iter((100..352).map(f64::from));
    for (prices, expected) in [
        (&[][..], "|T|"),
        (&[7.0], "|T|$7.00|6.00|6.50|7.00|7.50|8.00|"),
        (&[7.0; 3], "|T|$7.00|0.0%|6.00|6.50|7.00|7.50|8.00|"),
        (&[0.0, 3.0], "|T|$3.00|0|1|2|3|"),
        (
            &[0.05, 0.047],
            "|T|$0.0470|-6.0%|0.0470|0.0480|0.0490|0.0500|",
        ),
        (
            &[0.0042; 5],
            "|T|$0.0042|0.0%|0.0000|0.0020|0.0040|0.0060|0.0080|0.0100|",
        ),
        (&[0.0], "|T|$0.00|0.00|0.20|0.40|0.60|0.80|1.00|"),
        (
            &[0.0042, 0.00423],
            "|T|$0.004230|+0.7%|0.004200|0.004210|0.004220|0.004230|",
        ),
        (&year, "|T|$351.00|+251.0%|100|200|300|400|"),
    ] {
        let texts = shown("market-update", &market(prices));
        assert_eq!(texts.replace("Mar 5, 2026|", ""), expected);
    }
    let points = fields("market-update", &market(&year), "points");
    assert_eq!(points[0][251], json!({"x": 251, "y": -351}));
    let view_boxes = fields("market-update", &market(&year), "view_box");
    assert_eq!(view_boxes, vec![json!([0, -400, 251, 300]); 2]);
}

#[test]
fn a_market_update_sorts_a_thousand_dates() {
    for (pattern, order) in [
        ("Y-03-05", None),
        ("3/5/Y 4:00 PM", Some("mdy")),
        ("5. März Y", None),
    ] {
        let day =
            |year: i32| json!({"date": pattern.replace('Y', &year.to_string()), "price": year});
        let days = Value::from_iter((2000..3000).rev().map(day));
        let values = json!({"title": "T", "locale": "de", "days": days, "date_order": order});
        let texts = shown("market-update", &values);
        assert!(
            texts.starts_with("|T|2.999,00|+50,0\u{a0}%|05.03.2000|"),
            "{texts}"
        );
        let points = fields("market-update", &values, "points");
        assert_eq!(points[0][1], json!({"x": 1, "y": -2001}));
    }
}

fn run(gps: &[Value]) -> Value {
    json!({"title": "T", "distance": 10, "seconds": 3127, "gps": gps})
}

#[test]
fn a_run_shows_its_pace_with_any_route() {
    let point = |index: i32| json!({"lat": 45.0 + f64::from(index) / 1e4, "lon": 9.67});
    let long = Vec::from_iter((0..1000).map(point));
    for gps in [&[][..], &long[..1], &[point(0), point(0)], &long] {
        assert_eq!(shown("run", &run(gps)), "|T|10.00 km|52:07|5:13 /km|");
        let routes = fields("run", &run(gps), "points");
        let length = routes.first().and_then(Value::as_array).map(Vec::len);
        assert_eq!(length, (gps.len() > 1).then_some(gps.len()));
    }
    let mut values = run(&[]);
    values["distance"] = json!(0);
    assert_eq!(shown("run", &values), "|T|0.00 km|52:07|");
}

#[test]
fn a_route_keeps_its_proportions_across_the_antimeridian() {
    let gps = [179.9, -179.9].map(|lon| json!({"lat": 60, "lon": lon}));
    let routes = fields("run", &run(&gps), "points");
    let x = |index: usize| routes[0][index]["x"].as_f64().unwrap();
    assert!((x(1) - x(0) - 0.1).abs() < 1e-5, "{routes:?}");
}

#[test]
fn a_route_skips_only_the_samples_without_a_fix() {
    let fixes = [json!({"lat": 51, "lon": 0}), json!({"lat": 0, "lon": 1})];
    let expected = fields("run", &run(&fixes), "points");
    assert_eq!(expected[0].as_array().unwrap().len(), 2);
    for lost in [
        json!({"lat": 0, "lon": 0}),
        json!({"lat": 5, "lon": null}),
        json!({}),
    ] {
        let gps = [&lost, &fixes[0], &lost, &fixes[1]].map(Value::clone);
        assert_eq!(fields("run", &run(&gps), "points"), expected);
        assert!(fields("run", &run(&gps[..3]), "points").is_empty());
    }
}

#[test]
fn the_time_of_a_run_is_optional() {
    for (start, expected) in [
        ("2026-05-17", "May 17, 2026|"),
        ("2026-05-17 07:30", "May 17, 2026 · 7:30"),
    ] {
        let mut values = run(&[]);
        values["start"] = json!(start);
        let texts = shown("run", &values);
        assert!(texts.contains(expected), "{texts}");
    }
}

#[test]
fn the_ticker_defaults_to_the_headlines() {
    for (stories, items, expected) in [
        (0, 0, "|T|"),
        (0, 1, "|T|• B|"),
        (1, 0, "|T|• A|A|"),
        (2, 0, "|T|• A • A|A|A|"),
        (1, 2, "|T|• B • B|A|"),
    ] {
        let stories = vec![json!({"headline": "A"}); stories];
        let ticker = vec![json!({"text": "B"}); items];
        let values = json!({"title": "T", "stories": stories, "ticker": ticker});
        assert_eq!(shown("news", &values).replace('\u{2003}', " "), expected);
    }
}

#[test]
fn news_decodes_the_html_of_a_feed() {
    let story = json!({"topic": "Q&amp;A", "headline": "<b>Mayor&#8217;s</b>"});
    let texts = shown("news", &json!({"title": "A&amp;B", "stories": [story]}));
    assert_eq!(texts, "|A&B|•\u{2003}Mayor’s|Q&A|Mayor’s|");
}

#[test]
fn a_headline_lasts_for_its_reading_time_in_any_script() {
    for (headline, seconds) in [
        ("Wildflowers return to the valley", 4.1),
        ("政府は来年度の予算案を閣議で決定した", 5.6),
    ] {
        let values = json!({"title": "T", "stories": [{"headline": headline}]});
        assert_eq!(fields("news", &values, "duration")[0], seconds);
    }
}

#[test]
fn text_or_its_background_follows_the_brand_color() {
    for (brand, ink, paper) in [
        ("#ffd400", "#000000", "#0a101c"),
        ("navy", "#ffffff", "#faf8f4"),
    ] {
        for (name, mut values, field, expected) in [
            ("market-update", market(&[]), "background_color", paper),
            ("run", run(&[]), "text_color", ink),
            (
                "news",
                json!({"title": "T", "stories": []}),
                "text_color",
                ink,
            ),
        ] {
            values["brand_color"] = json!(brand);
            assert_eq!(fields(name, &values, field)[0], expected, "{name}");
        }
    }
}

#[test]
fn the_weather_names_the_weekdays() {
    let day = json!({"date": "2026-03-05", "sky": "cloud", "low": -3, "high": -3});
    for count in [0, 1, 7] {
        let texts = shown("weather", &json!({"days": vec![&day; count]}));
        assert_eq!(texts.matches("Thursday|⛅|-3°|-3°|").count(), count);
    }
}

#[test]
fn the_weather_sorts_its_days() {
    let days = ["Apr 1, 2026", "Mar 31, 2026"]
        .map(|date| json!({"date": date, "sky": "sun", "low": 1, "high": 2}));
    let texts = shown("weather", &json!({"days": days}));
    assert!(texts.contains("|Mar 31 – Apr 1|Tuesday|"), "{texts}");
}

#[test]
fn a_qr_code_escapes_values_only_inside_a_link() {
    let value = "https://a/+b&c@";
    for qr in [
        "{{exact}}",
        "{{exact}}{{exact}}",
        "https://e.com/{{escaped}}?text=Hi {{escaped}}#{{escaped}}",
        "HTTPS://{{exact}}/{{escaped}}",
        "{{exact}}?u={{escaped}}",
        "mailto:{{exact}}?subject={{escaped}}",
        "WIFI:S:who?a=;P:{{exact}};;",
        "BEGIN:VCARD\nURL:https://e.com/{{escaped}}\nFN:{{exact}}",
    ] {
        let variable = json!({"type": "text", "default": value});
        let request = json!({
            "variables": {"exact": variable, "escaped": variable},
            "elements": [{"type": "shape", "duration": 1, "qr": qr}],
        });
        let expected = qr
            .replace("{{exact}}", value)
            .replace("{{escaped}}", "https%3A%2F%2Fa%2F%2Bb%26c%40");
        let composition = expand(&request, &json!({})).unwrap();
        assert_eq!(composition["elements"][0]["qr"], expected);
    }
}

#[test]
fn a_greeting_lists_its_senders_and_encodes_its_link() {
    for (count, expected) in [(0, "|Amelia|"), (1, "from A|"), (3, "from A, A & A|")] {
        let values = json!({"link": "", "senders": vec![json!({"name": "A"}); count]});
        let texts = shown("greeting", &values);
        assert!(texts.ends_with(expected), "{texts}");
    }
    let link = "https://example.com/?to=José&n=1";
    assert_eq!(fields("greeting", &json!({"link": link}), "qr"), [link]);
}

#[test]
fn a_list_of_values_becomes_the_regions_of_redact() {
    let template = json!({"variables": {"cards": {"type": "list", "fields": {"x": {"type": "number"}}}}, "elements": [
        {"type": "video", "source_url": "https://example.com/call.mp4", "redact": [
            {"repeat": {"over": "cards", "as": "card"}, "x": "{{ card.x }}%", "y": "80%", "width": "30%", "height": "12%"}]}]});
    let expanded = expand(&template, &json!({"cards": [{"x": 5}, {"x": 62.5}]})).unwrap();
    let regions = expanded["elements"][0]["redact"].as_array().unwrap();
    let lefts = Vec::from_iter(regions.iter().map(|region| &region["x"]));
    assert_eq!(lefts, ["5%", "62.5%"]);
}
