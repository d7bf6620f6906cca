//! Aspect ratios under limits and flexing.

use serde_json::json;

use super::{boxed, layers, resolve, with};
use crate::testing::{frames, picture, video};

#[test]
fn a_card_fits_a_child_whose_aspect_ratio_holds() {
    let column = json!({"flex_direction": "column", "width": 150});
    let row = json!({"width": 150});
    let photo = || vec![picture(1200, 800)];
    let clip = || vec![video(1200, 800, frames(0, 10, 100))];
    let source = |kind| json!({"type": kind, "source_url": "http://a/s"});
    let kinds = [
        (source("image"), photo()),
        (source("video"), clip()),
        (source("media"), photo()),
        (source("media"), clip()),
        (
            json!({"type": "shape", "shape": "ellipse", "aspect_ratio": 1.5}),
            Vec::new(),
        ),
        (
            json!({"type": "box", "aspect_ratio": 1.5, "background_color": "red", "elements": [{"type": "box"}]}),
            Vec::new(),
        ),
    ];
    let natural = [
        (&column, json!({"max_width": "100%"}), 150.0),
        (&column, json!({"max_width": 90, "max_height": 90}), 90.0),
        (&column, json!({"max_width": 120, "max_height": 40}), 60.0),
        (&row, json!({"max_width": 120, "max_height": 40}), 60.0),
        (&row, json!({"min_width": 0}), 150.0),
    ];
    let given = [
        (&column, json!({"width": 600, "max_width": "100%"}), 150.0),
        (&column, json!({"width": 30, "min_width": 90}), 90.0),
        (&column, json!({"width": "100%", "max_height": 40}), 60.0),
        (&column, json!({"height": 400, "max_width": "60%"}), 90.0),
        (&column, json!({"height": 10, "flex_basis": 60}), 90.0),
        (&row, json!({"width": 30, "flex_grow": 1}), 150.0),
        (
            &row,
            json!({"width": 30, "flex_grow": 1, "max_height": 40}),
            60.0,
        ),
        (&row, json!({"width": 600, "min_width": 0}), 150.0),
        (
            &row,
            json!({"flex_basis": 0, "flex_grow": 1, "min_width": 0}),
            150.0,
        ),
        (&row, json!({"height": 400, "max_height": 40}), 60.0),
    ];
    for (kind, sources) in kinds {
        let natural = natural.iter().filter(|_| !sources.is_empty());
        for (parent, fields, width) in natural.chain(&given) {
            let card = json!({"align_items": "center", "padding": "9 0", "background_color": "white",
                "elements": [with(kind.clone(), fields)]});
            let body = boxed(&with(card, parent));
            let layers = layers(&resolve(&body, sources.clone()).0, 0);
            let height = width / 1.5;
            assert_eq!(layers[0][2..], [150.0, height + 18.0], "{body}");
            assert_eq!(layers[1][2..], [*width, height], "{body}");
        }
    }
}

#[test]
fn a_maximum_does_not_enlarge_a_logo() {
    let logo = json!({"type": "image", "source_url": "http://a/i", "max_height": 80});
    let body = boxed(&json!({"width": 200, "elements": [logo]}));
    let (timeline, _) = resolve(&body, vec![picture(30, 20)]);
    assert_eq!(layers(&timeline, 0), [[0.0, 0.0, 30.0, 20.0]]);
}
