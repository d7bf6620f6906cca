//! The outline of an accepted request.

use framelane_composition::Outline;
use framelane_composition::output::Container;
use framelane_types::FrameRate;
use serde_json::{Value, json};

use crate::outline_of;

fn outline(request: &Value) -> Outline {
    outline_of(request).expect("a composition")
}

#[test]
fn what_is_left_out_or_null_has_its_default() {
    let short = outline(&json!({"width": null, "metadata": null}));
    assert_eq!((short.width, short.height), (1280, 720));
    assert_eq!(Some(short.frame_rate), FrameRate::new(30, 1));
    assert_eq!(
        (short.output_format, short.element_count),
        (Container::Mp4, 0)
    );
    assert_eq!((short.duration, short.planned_seconds), (None, 10.0));
}

#[test]
fn the_length_is_that_of_the_request_or_of_its_latest_element() {
    let video = "https://a.example/v.mp4";
    let elements = json!([
        {"type": "text", "text": "a", "time": 1, "duration": 2.5},
        {"type": "video", "source_url": video, "time": 4, "in_point": 1, "out_point": 3, "speed": 2},
        {"type": "image", "id": "i", "source_url": video, "time": 90, "duration": 1, "visible": false},
        {"type": "video", "source_url": video},
    ]);
    let planned = |request| outline(&request).planned_seconds;
    assert_eq!(planned(json!({"elements": elements})), 5.0);
    assert_eq!(planned(json!({"duration": 2, "elements": elements})), 2.0);
}

#[test]
fn what_another_build_added_is_passed_over() {
    let newer = json!({"hologram": true, "width": 640, "height": 360, "metadata": {"a": "b"}});
    assert_eq!(outline(&newer).width, 640);
    assert_eq!(outline(&newer).metadata.len(), 1);
    let text = json!({"type": "text", "text": "a", "duration": 3, "hologram": true});
    let newer = json!({"elements": [{"type": "hologram"}, text]});
    assert_eq!(outline(&newer).planned_seconds, 3.0);
    assert_eq!(outline_of(&json!([])), None);
}
