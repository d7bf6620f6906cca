//! Viewport units in fields that are a number of pixels.

use super::*;

fn body(element: &Value, field: &str, value: Value) -> Value {
    let mut element = element.clone();
    element["duration"] = json!(1);
    element[field] = value;
    let audio = json!({"type": "audio", "id": "a", "source_url": "http://a.example/a"});
    json!({"width": 1000, "height": 400, "elements": [element, audio]})
}

#[test]
fn viewport_units_equal_their_pixels() {
    let line = json!({"type": "shape", "shape": "line"});
    let path = json!({"type": "shape", "path": "M0 0H9V9"});
    let waveform = json!({"type": "waveform", "audio_source": "a", "style": "line"});
    for (element, field, relative, pixels) in [
        (&line, "stroke_width", json!("0.5vmin"), json!(2)),
        (&line, "stroke_dash", json!(["1vw", 3]), json!([10, 3])),
        (&path, "backdrop_blur", json!("2vh"), json!(8)),
        (&path, "backdrop_pixelate", json!("2vmax"), json!(20)),
        (&waveform, "stroke_width", json!("0.5vmin"), json!(2)),
    ] {
        let expected = check(&body(element, field, pixels)).unwrap();
        assert_eq!(check(&body(element, field, relative)), Ok(expected));
    }
}

#[test]
fn viewport_units_need_a_field_in_pixels_and_keep_its_range() {
    let line = json!({"type": "shape", "shape": "line"});
    let path = json!({"type": "shape", "path": "M0 0H9V9"});
    let text = json!({"type": "text", "text": "a"});
    for (element, value, code) in [
        (&line, "-1vmin", Range),
        (&line, "2000vw", Range),
        (&path, "1vmin", Type),
        (&path, "wide", Type),
        (&text, "1vmin", Type),
    ] {
        let found = wrong(&body(element, "stroke_width", json!(value)));
        assert_eq!(found, [("elements[0].stroke_width".into(), code)]);
    }
    let found = wrong(&body(&path, "stroke_dash", json!([1, "1vw"])));
    assert_eq!(found, [("elements[0].stroke_dash[1]".into(), Type)]);
}
