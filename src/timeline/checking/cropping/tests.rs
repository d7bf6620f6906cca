//! What keeps a cropped video from being contained.

use serde_json::{Value, json};

use crate::correcting::tests::{all, rendered, source};
use crate::data::correction::Correction;

fn portrait(fields: &Value) -> Value {
    source("video", "90x160.mp4", fields)
}

#[test]
fn only_a_free_video_is_contained() {
    let none = json!({});
    let bar = |time: u32| json!({"type": "shape", "shape": "rectangle", "width": 90, "height": 40, "time": time, "duration": 2});
    let title = |background: bool| json!({"type": "text", "text": "A", "background": background, "duration": 2});
    let wide = |fields: &Value| source("video", "160x90.silent.mp4", fields);
    let inset = |size: &str| wide(&json!({"width": size, "height": size}));
    let cutaway = portrait(&json!({"time": 0.5, "duration": 1}));
    for (elements, contained, warnings) in [
        (vec![title(false), portrait(&none)], 1, ""),
        (vec![bar(2), portrait(&none)], 1, ""),
        (vec![portrait(&none), wide(&json!({"blur": 30}))], 1, ""),
        (
            vec![portrait(&none), portrait(&json!({"time": 1.5}))],
            2,
            "",
        ),
        (vec![bar(0), portrait(&none)], 0, "fit_required"),
        (vec![bar(1), portrait(&none)], 0, "fit_required"),
        (vec![title(true), portrait(&none)], 0, "fit_required"),
        (vec![inset("20%"), portrait(&none)], 0, "fit_required"),
        (
            vec![bar(0), portrait(&json!({"fit": "cover"}))],
            0,
            "source_cropped",
        ),
        (vec![cutaway, wide(&none)], 0, "source_cropped"),
        (vec![inset("60%"), portrait(&none)], 0, ""),
        (vec![title(false), portrait(&json!({"blur": 30}))], 0, ""),
        (
            vec![
                title(false),
                portrait(&json!({"loop": true, "muted": true})),
            ],
            0,
            "",
        ),
    ] {
        let body = all(&elements);
        let (timeline, found) = rendered(&body);
        let corrections = timeline.corrections.iter();
        let count = corrections
            .filter(|one| matches!(one, Correction::Contain(_)))
            .count();
        assert_eq!((count, &*found), (contained, warnings), "{body}");
    }
}
