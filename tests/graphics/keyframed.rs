//! Keyframes of blurs and shadows against the error function, and those of effects and counters against constants.

use framelane::composition::{Json, Limits, validate};
use serde_json::{Value, json};

use super::{canvas, frame, on_all_backends, shape, with};

/// It is halfway at 1 s.
fn ramp(from: impl Into<Value>, to: impl Into<Value>) -> Value {
    json!([{"time": 0, "value": from.into()}, {"time": "100%", "value": to.into()}])
}

/// The normal distribution's integral up to `z`, by the midpoint rule.
fn normal_integral(z: f64) -> f64 {
    let density = |step: u32| (-0.5 * (z * (f64::from(step) + 0.5) / 1000.0).powi(2)).exp();
    0.5 + z * (0..1000).map(density).sum::<f64>() / 1000.0 / std::f64::consts::TAU.sqrt()
}

#[test]
fn a_blurred_edge_follows_the_error_function() {
    let left_half = |fields: Value| {
        shape(&with(
            json!({"x": 0, "width": 200, "height": 300, "fill": "white"}),
            &fields,
        ))
    };
    let glass = |kind: &str| json!({"type": kind, "width": 160, "height": 80, "duration": 2, "keyframes": {"backdrop_blur": ramp(0, 14)}});
    let shadow = json!({"fill": "black", "x": -100, "shadow_color": "white",
        "keyframes": {"shadow_x": ramp(0, "100%"), "shadow_y": ramp(-4, 4), "shadow_blur": ramp(0, 28)}});
    let cases = [
        vec![left_half(
            json!({"keyframes": {"filter_blur": ramp(0, 14)}}),
        )],
        vec![left_half(shadow)],
        vec![
            with(glass("shape"), &json!({"shape": "rectangle"})),
            left_half(json!({})),
        ],
        vec![glass("box"), left_half(json!({}))],
    ];
    let compositions = cases.map(|elements| canvas(&elements));
    for composition in &compositions {
        let pixels = frame(composition, 10);
        for x in 70..130 {
            let expected = 255.0 * normal_integral((99.5 - f64::from(x)) / 7.0);
            let error = f64::from(pixels.at(x, 50)[1]) - expected;
            assert!(error.abs() <= 5.0, "{error} at {x} in {composition}");
        }
    }
    on_all_backends("graphics_keyframed_blurs", &compositions);
}

#[test]
fn an_effect_equals_one_with_its_current_intensity() {
    let clip = |effect: &str, fields: Value| {
        let effects = [
            json!({"type": "sepia"}),
            with(json!({"type": effect}), &fields),
        ];
        canvas(&[
            json!({"type": "video", "id": "clip", "source_url": "http://a.example/dot.mp4", "effects": effects}),
        ])
    };
    for effect in ["rgb_split", "invert", "echo"] {
        let animated = clip(effect, json!({"keyframes": {"intensity": ramp(100, 0)}}));
        let [early, late] = [(5, 75), (15, 25)].map(|(index, intensity)| {
            let pixels = frame(&animated, index);
            assert!(
                pixels.bytes == frame(&clip(effect, json!({"intensity": intensity})), index).bytes,
                "{effect}"
            );
            pixels.distance(&frame(&clip(effect, json!({})), index))
        });
        assert!(early < late, "{effect}");
    }
}

#[test]
fn tracking_and_stroke_width_equal_constants_with_their_current_values() {
    let text = json!({"type": "text", "text": "WIDE", "duration": 2, "font_size": 36, "stroke_color": "red"});
    let ring = json!({"type": "shape", "shape": "ellipse", "duration": 2, "width": 60, "height": 60, "fill": "none", "stroke": "red"});
    for (element, field, to) in [
        (
            with(text.clone(), &json!({"stroke_width": 0.05})),
            "tracking",
            16.0,
        ),
        (text, "stroke_width", 0.25),
        (ring, "stroke_width", 24.0),
    ] {
        let one = |fields: Value| canvas(&[with(element.clone(), &fields)]);
        let animated = one(json!({"keyframes": {field: ramp(0, to)}}));
        let [early, late] = [(5, 0.25), (15, 0.75)].map(|(index, progress)| {
            let constant = frame(&one(json!({field: to * progress})), index);
            assert!(
                frame(&animated, index).bytes == constant.bytes,
                "{field} in frame {index}"
            );
            constant.bytes
        });
        assert!(early != late, "{field}");
    }
}

#[test]
fn an_automatic_width_fits_the_largest_tracking_and_an_easing_never_passes_it() {
    let title = |fields: Value| {
        let text = json!({"type": "text", "text": "A B C", "duration": 2, "font_size": 24, "width": "auto", "background": true});
        canvas(&[with(text, &fields)])
    };
    let keys = json!([{"time": 0, "value": 0}, {"time": 1, "value": 20, "easing": "back_out"}]);
    let animated = title(json!({"keyframes": {"tracking": keys}}));
    for index in [7, 15] {
        assert!(
            frame(&animated, index).bytes == frame(&title(json!({"tracking": 20})), index).bytes
        );
    }
}

fn counter(fields: &Value) -> Value {
    let counter = json!({"suffix": "%", "keyframes": {"value": [
        {"time": 0, "value": 0}, {"time": 1, "value": 800, "easing": "back_out"}, {"time": "100%", "value": -200}]}});
    canvas(&[
        json!({"type": "text", "duration": 2, "font_size": 40, "counter": with(counter, fields)}),
    ])
}

#[test]
fn a_counter_shows_its_stops_and_never_passes_one() {
    for (index, text) in [(0, "0%"), (7, "800%"), (15, "300%"), (19, "-200%")] {
        let plain =
            canvas(&[json!({"type": "text", "duration": 2, "font_size": 40, "text": text})]);
        assert!(
            frame(&counter(&json!({})), index).bytes == frame(&plain, index).bytes,
            "{text}"
        );
    }
}

#[test]
fn bad_keyframes_are_rejected_by_their_path() {
    let text = |keyframes| {
        canvas(&[json!({"type": "text", "text": "a", "duration": 1, "keyframes": keyframes})])
    };
    for (body, path) in [
        (counter(&json!({"to_value": 5})), "counter.to_value"),
        (counter(&json!({"stepped": true})), "counter.stepped"),
        (counter(&json!({"keyframes": {}})), "counter.to_value"),
        (
            text(json!({"filter_blur": ramp(0, 501)})),
            "keyframes.filter_blur[1].value",
        ),
        (
            text(json!({"backdrop_blur": ramp(0, 5)})),
            "keyframes.backdrop_blur",
        ),
        (
            text(json!({"tracking": ramp(0, 1001)})),
            "keyframes.tracking[1].value",
        ),
        (
            text(json!({"stroke_width": ramp(0, 11)})),
            "keyframes.stroke_width[1].value",
        ),
        (
            text(json!({"stroke_width": ramp("1vw", 1)})),
            "keyframes.stroke_width[0].value",
        ),
    ] {
        let violations = validate(
            &Json::parse(body.to_string().as_bytes()).unwrap(),
            &Limits::default(),
        )
        .unwrap_err();
        assert_eq!(violations[0].path, format!("elements[0].{path}"));
    }
}
