//! The field `redact` in the reference renderer, and on both backends.

use serde_json::json;

use super::{canvas, with};
use crate::support::golden::{against_reference, drawn, staged_at};

#[test]
fn a_region_is_hidden_in_the_source_before_it_is_cropped_and_flipped() {
    let region = json!({"x": "25%", "y": "0%", "width": "50%", "height": "100%"});
    // The video has a white, a red, a green and a black bar. Its region is one cell of red and green.
    let video = json!({"type": "video", "source_url": "http://a/bars.mp4", "fit": "fill", "crop_left": 0.125, "crop_right": 0.375,
        "flip_horizontal": true});
    for (fields, color) in [
        (json!({}), [128, 128, 0]),
        (json!({"style": "blur"}), [128, 128, 0]),
        (json!({"style": "fill", "color": "blue"}), [0, 0, 255]),
    ] {
        let redact = json!({"redact": [with(region.clone(), &fields)]});
        let (scene, pictures) = staged_at(&canvas(&[with(video.clone(), &redact)]), 0);
        let pixels = drawn(&scene, &pictures);
        pixels.is(25, 50, color);
        pixels.is(140, 50, color);
        pixels.is(160, 50, [255; 3]);
        against_reference("redact", &scene, &pictures, &pixels);
    }
}
