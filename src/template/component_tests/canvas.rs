//! `aspect_ratio` and `canvas`.

use serde_json::{Value, json};

use super::{checked, text, with};
use crate::Missing;
use crate::tests::{assert_violation, expand};

#[test]
fn a_ratio_gives_the_missing_sides_with_and_without_a_template() {
    for (fields, expected) in [
        (json!({"aspect_ratio": "9:16"}), [1080, 1920]),
        (json!({"aspect_ratio": "4:5"}), [1080, 1350]),
        (json!({"aspect_ratio": 1}), [1080, 1080]),
        (json!({"aspect_ratio": "2.39:1"}), [2582, 1080]),
        (json!({"aspect_ratio": "16:9", "width": 500}), [500, 282]),
        (json!({"aspect_ratio": 1.5, "height": 333}), [500, 333]),
    ] {
        for request in [with(fields.clone(), &json!({"variables": {}})), fields] {
            let [width, height] = expected;
            assert_eq!(
                expand(&request, &json!({})),
                Ok(json!({"width": width, "height": height}))
            );
        }
    }
    for (request, message) in [
        (
            json!({"aspect_ratio": 1, "width": 90, "height": 90}),
            "both width and height",
        ),
        (
            json!({"aspect_ratio": 1, "format_source": "a"}),
            "format_source",
        ),
        (json!({"aspect_ratio": "wide"}), "such as"),
        (json!({"aspect_ratio": "1:0"}), "such as"),
        (json!({"aspect_ratio": "inf"}), "such as"),
        (json!({"aspect_ratio": 10}), "width 10800 pixels"),
    ] {
        assert_violation(expand(&request, &json!({})), "aspect_ratio", message);
    }
}

fn reading(content: &str, fields: &Value) -> Value {
    with(
        json!({"variables": {}, "elements": [text(content)]}),
        fields,
    )
}

#[test]
fn canvas_describes_the_output_before_render_scale() {
    let all = "{{canvas.width}} {{canvas.height}} {{canvas.portrait}} {{canvas.square}} {{canvas.landscape}} {{canvas.tall}}";
    let ratio = json!({"type": "enum", "options": ["9:16", "2:3", "4:5", "1:1", "16:9"]});
    let request = reading(
        all,
        &json!({"variables": {"ratio": ratio}, "aspect_ratio": "{{ratio}}", "render_scale": 0.5}),
    );
    for (ratio, expected) in [
        ("9:16", "1080 1920 true false false true"),
        ("2:3", "1080 1620 true false false true"),
        ("4:5", "1080 1350 true false false false"),
        ("1:1", "1080 1080 false true false false"),
        ("16:9", "1920 1080 false false true false"),
    ] {
        let expanded = expand(&request, &json!({"ratio": ratio})).unwrap();
        assert_eq!(expanded["elements"][0]["text"], expected);
    }
    for (content, fields, expected) in [
        ("{{canvas.width}}", json!({}), "1280"),
        (
            "{{half}}",
            json!({"width": 90, "height": 50, "let": {"half": "canvas.width / 2"}}),
            "45",
        ),
        ("{{canvas}}", json!({"let": {"canvas": "'linen'"}}), "linen"),
        (
            "{{canvas}}",
            json!({"variables": {"canvas": {"type": "text", "default": "silk"}}}),
            "silk",
        ),
    ] {
        let expanded = expand(&reading(content, &fields), &json!({})).unwrap();
        assert_eq!(expanded["elements"][0]["text"], expected);
    }
}

#[test]
fn canvas_cannot_be_read_unless_the_size_precedes_it() {
    for (fields, path, message) in [
        (
            json!({"format_source": "clip"}),
            "elements[0].text",
            "format_source decides",
        ),
        (
            json!({"let": {"w": 90}, "width": "{{w}}", "height": 90}),
            "elements[0].text",
            "reads canvas or a let",
        ),
        (
            json!({"width": "{{canvas.height}}", "height": 90}),
            "width",
            "reads canvas or a let",
        ),
    ] {
        assert_violation(
            checked(&reading("{{canvas.width}}", &fields)),
            path,
            message,
        );
    }
    let sized = json!({"let": {"w": 90}, "width": "{{w}}", "aspect_ratio": 1});
    assert_eq!(
        expand(&reading("On canvas", &sized), &json!({})).unwrap()["height"],
        90
    );
}

#[test]
fn an_invalid_ratio_is_blamed_on_its_value_but_not_on_a_sample() {
    let ratio = json!({"type": "number", "min": 100});
    let request = json!({"variables": {"ratio": ratio}, "aspect_ratio": "{{ratio}}"});
    assert_violation(
        expand(&request, &json!({"ratio": 100})),
        "values.ratio",
        "aspect_ratio",
    );
    let template = checked(&request).unwrap();
    template.expand(&[], Missing::Sample, 9, 1 << 20).unwrap();
}
