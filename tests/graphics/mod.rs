//! Shapes, gradients, masks, text options and animation, as drawn.

mod aiming;
mod aiming_drawn;
mod blocks;
mod blurs;
mod caption_box;
mod chromium;
mod fills;
mod frames;
mod frosted;
mod keyframed;
mod masks;
mod morphs;
mod motion_blur;
mod outlines;
mod overflow;
mod path_following;
mod polylines;
mod redact;
mod redaction;
mod shapes;
mod spans;
mod steady_text;
mod streaks;
mod text;
mod text_motions;
mod ticker;
mod vectors;
mod wrapping;

use serde_json::{Value, json};

use crate::support::golden::{Pixels, drawn, golden_of_many, staged_at};

const RECTANGLE: &str = "M0 0H100V100H0Z";

fn with(mut object: Value, fields: &Value) -> Value {
    object
        .as_object_mut()
        .unwrap()
        .extend(fields.as_object().unwrap().clone());
    object
}

fn shape(fields: &Value) -> Value {
    with(
        json!({"type": "shape", "path": RECTANGLE, "duration": 2}),
        fields,
    )
}

fn canvas(elements: &[Value]) -> Value {
    json!({"width": 200, "height": 100, "frame_rate": 10, "elements": elements})
}

fn frame(composition: &Value, index: u64) -> Pixels {
    let (scene, pictures) = staged_at(composition, index);
    drawn(&scene, &pictures)
}

/// Pins the frames at 1 s, and compares every backend with the reference.
fn on_all_backends(name: &str, compositions: &[Value]) {
    let frames = compositions.iter().map(|composition| {
        let (scene, pictures) = staged_at(composition, 10);
        let pixels = drawn(&scene, &pictures);
        (scene, pictures, pixels)
    });
    golden_of_many(name, &frames.collect::<Vec<_>>());
}
