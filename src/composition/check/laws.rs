//! Laws of validation that hold for every field of every table.

use proptest::prelude::*;
use serde_json::{Value, json};

use super::validate;
use crate::contract::Elements;
use crate::fields::object::{Object, Presence, Table};
use crate::flex::FlexItem;
use crate::{Composition, Encoding, Json, Limits, Violation, ViolationCode};

/// The defaults, with the bucket that every name stands for.
fn limits() -> Limits {
    Limits {
        destinations: Some(vec!["other".to_owned()]),
        ..Limits::default()
    }
}

fn check(body: &Value) -> Result<Composition, Vec<Violation>> {
    let json = Json::parse(body.to_string().as_bytes()).expect("a test's JSON");
    validate(&json, &limits()).map(|(composition, _)| composition)
}

/// A body in which `object` has its required fields and `extra`.
fn body_of(object: &Table, extra: &[(&str, Value)]) -> Value {
    let mut fields = match object.name {
        "video" => json!({"type": "video", "source_url": "https://a.example/v.mp4"}),
        "audio" => json!({"type": "audio", "source_url": "https://a.example/v.mp3"}),
        "image" => {
            json!({"type": "image", "duration": 1, "source_url": "http://a.example/i"})
        }
        "shape" => json!({"type": "shape", "path": "M0 0H1V1Z", "duration": 1}),
        "text" => json!({"type": "text", "text": "x", "duration": 1}),
        "waveform" => json!({"type": "waveform", "audio_source": "a"}),
        "box" => json!({"type": "box"}),
        "media" => json!({"type": "media", "duration": 1, "source_url": "http://a.example/i"}),
        "scene" => json!({"type": "scene", "duration": 1}),
        _ => json!({}),
    };
    for (name, value) in extra {
        fields[name] = value.clone();
        // One of both is shown.
        if ["captions_url", "spans"].contains(name) && !value.is_null() {
            fields["text"] = Value::Null;
        }
        if *name == "captions_output" && !value.is_null() && *value != "video" {
            fields["text"] = Value::Null;
            fields["captions_url"] = json!("https://a.example/a.srt");
        }
        if *name == "speech" && !value.is_null() {
            fields["source_url"] = Value::Null;
        }
        if ["shape", "points", "qr"].contains(name) && !value.is_null() {
            fields["path"] = Value::Null;
        }
        // What has no end of its own needs one.
        if ["freeze_at", "loop"].contains(name) && !value.is_null() && *value != json!(false) {
            fields["duration"] = json!(1);
        }
    }
    match object.name {
        "composition" => fields,
        "encoding" => json!({ "encoding": fields }),
        "waveform" => {
            json!({"elements": [fields, {"type": "audio", "id": "a", "source_url": "http://a.example/a"}]})
        }
        _ => json!({ "elements": [fields] }),
    }
}

fn objects() -> impl Iterator<Item = &'static Table> {
    let others = [Composition::TABLE, Encoding::TABLE];
    Elements::TABLES.into_iter().chain(others)
}

#[test]
fn a_field_at_its_default_means_what_its_absence_means() {
    for object in objects() {
        let plain = check(&body_of(object, &[])).expect(object.name);
        for field in object.fields() {
            // null equals absent, whether there is a default or not. A text or its captions are always there.
            if field.presence != Presence::Required
                && !matches!(
                    (object.name, field.name),
                    ("text", "text" | "duration")
                        | ("shape", "path")
                        | ("audio", "source_url")
                        | ("scene", "duration")
                )
            {
                let nulled = check(&body_of(object, &[(field.name, Value::Null)]));
                assert_eq!(
                    nulled.as_ref(),
                    Ok(&plain),
                    "{}.{}",
                    object.name,
                    field.name
                );
            }
            let Presence::Default(default) = field.presence else {
                continue;
            };
            let default: Value = serde_json::from_str(default).expect("a default");
            let mut extra = vec![(field.name, default)];
            // The canvas is given whole or not at all.
            match field.name {
                "width" if object.name == "composition" => extra.push(("height", json!(720))),
                "height" if object.name == "composition" => extra.push(("width", json!(1280))),
                _ => {}
            }
            let explicit = check(&body_of(object, &extra));
            assert_eq!(
                explicit.as_ref(),
                Ok(&plain),
                "{}.{}",
                object.name,
                field.name
            );
        }
    }
}

#[test]
fn a_value_that_would_not_render_is_refused_by_name() {
    let mut refused = 0;
    let mut refuse = |object, name: &str, value: Value| {
        let body = body_of(object, &[(name, value)]);
        let violations = check(&body).expect_err(&body.to_string());
        let is_named = violations.iter().any(|violation| {
            violation.code == ViolationCode::UnsupportedFeature && violation.path.ends_with(name)
        });
        assert!(is_named, "{body}: {violations:?}");
        refused += 1;
    };
    for object in objects() {
        for field in object.fields() {
            if !field.is_rendered {
                refuse(object, field.name, field.kind.another());
            }
            for name in field.kind.refused() {
                refuse(object, field.name, json!(name));
            }
        }
    }
    assert!(refused > 0, "no value was tried");
}

#[test]
fn a_value_that_renders_changes_the_composition() {
    // Labels and fields that the contract gives no effect.
    const WITHOUT_EFFECT: [&str; 4] = ["name", "track", "clip", "ingest_external"];
    for object in objects() {
        let plain = check(&body_of(object, &[])).expect(object.name);
        for field in object.fields() {
            let known = ["type", "width", "height", "elements"].contains(&field.name);
            if known || !field.is_rendered || WITHOUT_EFFECT.contains(&field.name) {
                continue;
            }
            let value = match field.name {
                "visible" => json!(false),
                "motion" => json!([{"type": "fade"}]),
                // They go with some formats, words or references: the check's own tests have the rules.
                "alpha" | "at" | "video_codec" | "word_animation" | "spacing" | "groups"
                | "duck" | "audio_source" | "preset" | "custom" | "keep" | "remove"
                | "transcript_source" | "language" | "word_boost" | "script" | "follow"
                | "mask" | "offset_path" | "format_source" | "fit_speed" => continue,
                _ => field.kind.another(),
            };
            let default = match field.presence {
                Presence::Default(json) => serde_json::from_str(json).ok(),
                Presence::Required | Presence::Optional => None,
            };
            let mut body = body_of(object, &[(field.name, value.clone())]);
            let mut plain = plain.clone();
            if FlexItem::TABLE.has(field.name) {
                let boxed = |body: Value| json!({"elements": [{"type": "box", "elements": body["elements"]}]});
                body = boxed(body);
                plain = check(&boxed(body_of(object, &[]))).expect(object.name);
            }
            // An empty object is the object's default, and some lists have one name that renders.
            if value == json!({}) || default == Some(value) || is_refused(&body) {
                continue;
            }
            let changed = check(&body).unwrap_or_else(|v| panic!("{body}: {v:?}"));
            assert_ne!(changed, plain, "{body}");
        }
    }
}

#[test]
fn an_unsupported_field_is_rejected_with_its_alternative() {
    for (element, alternative) in [
        (
            json!({"type": "text", "text": "a", "duration": 1, "glow": true}),
            "`shadow_blur`",
        ),
        (
            json!({"type": "text", "text": "a", "duration": 1, "background": "#000"}),
            "belongs in background_color",
        ),
        (
            json!({"type": "text", "text": "a", "duration": 1, "stroke": "black"}),
            "belongs in stroke_color",
        ),
        (
            json!({"type": "text", "text": "a", "duration": 1, "shadow": "red"}),
            "belongs in shadow_color",
        ),
        (
            json!({"type": "text", "text": "a", "duration": 1, "uppercase": true}),
            "text_transform",
        ),
        (
            json!({"type": "text", "text": "a", "duration": 1, "max_chars": 20}),
            "max_words",
        ),
        (
            json!({"type": "video", "source_url": "http://a.example/v", "reverse": true}),
            "cannot play backwards",
        ),
        (
            json!({"type": "video", "source_url": "http://a.example/v", "in_point": "00:01:01,1"}),
            "write 61.1, or pass the time in a variable of type duration",
        ),
    ] {
        let violations = check(&json!({"elements": [element]})).unwrap_err();
        assert!(
            violations[0].message.contains(alternative),
            "{violations:?}"
        );
    }
}

/// Whether nothing is wrong with a body but that this build does not render it.
fn is_refused(body: &Value) -> bool {
    check(body).is_err_and(|violations| {
        let mut codes = violations.iter().map(|violation| violation.code);
        codes.all(|code| code == ViolationCode::UnsupportedFeature)
    })
}

/// Values as clients and attackers send them.
fn leaf() -> impl Strategy<Value = Value> {
    prop_oneof![
        Just(Value::Null),
        any::<bool>().prop_map(Value::from),
        any::<i64>().prop_map(Value::from),
        any::<f64>().prop_map(|n| json!(if n.is_finite() { n } else { 0.0 })),
        (-20.0_f64..120.0).prop_map(Value::from),
        (0_i64..20).prop_map(Value::from),
        prop::sample::select(vec![
            "auto",
            "50%",
            "-12.5px",
            "1e9%",
            "%",
            "px",
            "-",
            ".",
            "45°",
            "0.5rad",
            "rad",
            "#ffcc00",
            "#ffcc0080",
            "#é1234",
            "30000/1001",
            "1/",
            "99999999999/1",
            "https://a.example/v.mp4",
            "http://",
            "a",
            "",
            "video",
            "text",
            "fade",
            "sepia",
            "character",
            "\u{0}",
        ])
        .prop_map(Value::from),
        ".{0,12}".prop_map(Value::from),
    ]
}

fn field_name() -> impl Strategy<Value = String> {
    let known: Vec<String> = objects()
        .flat_map(Table::fields)
        .map(|field| field.name.to_owned())
        .collect();
    prop_oneof![9 => prop::sample::select(known), 1 => ".{0,8}"]
}

fn tree() -> impl Strategy<Value = Value> {
    leaf().prop_recursive(3, 40, 6, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
            prop::collection::btree_map(field_name(), inner, 0..8).prop_map(|fields| json!(fields)),
        ]
    })
}

fn element() -> impl Strategy<Value = Value> {
    (
        prop::sample::select(vec![
            "video", "image", "text", "audio", "shape", "box", "media",
        ]),
        prop::collection::btree_map(field_name(), tree(), 0..8),
    )
        .prop_map(|(kind, mut fields)| {
            fields.insert("type".into(), json!(kind));
            json!(fields)
        })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(512))]

    #[test]
    fn no_body_makes_validation_fail_without_saying_why(
        fields in prop::collection::btree_map(field_name(), tree(), 0..8),
        elements in prop::collection::vec(element(), 0..4),
        bare in tree(),
        wrap in any::<bool>(),
    ) {
        let body = if wrap {
            let mut body = json!(fields);
            body["elements"] = json!(elements);
            body
        } else {
            bare
        };
        if let Err(violations) = check(&body) {
            prop_assert!(!violations.is_empty());
        }
    }

    #[test]
    fn seconds_are_the_decimals_that_were_sent(units in 1_u64..1_000_000_000_000, places in 0_u32..7) {
        use crate::time::MediaTime;
        let scale = 10_u64.pow(places);
        let width = usize::try_from(places).expect("small");
        let text = format!("{}.{:0width$}", units / scale, units % scale);
        let text = text.trim_end_matches('.');
        let number: f64 = text.parse().expect("a decimal");
        let exact = MediaTime::new(i128::from(units), i128::from(scale));
        prop_assert_eq!(MediaTime::from_json_number(number), Some(exact));
        prop_assert_eq!(MediaTime::from_decimal_str(text), Some(exact));
    }
}
