//! The compositions that both backends draw. In each, the feature changes most of the frame.

use serde_json::{Value, json};

pub(super) const WIDTH: u32 = 160;
pub(super) const HEIGHT: u32 = 90;
/// The compared frame: 55 % into two seconds at 30 fps.
pub(super) const FRAME: u64 = 33;

/// The pixel format of a case's sources and of its output.
#[derive(Debug, Clone, Copy)]
pub(super) enum Format {
    I420,
    Nv12,
    Rgba,
}

pub(crate) struct Case {
    pub(super) name: String,
    pub(super) format: Format,
    pub(super) composition: Value,
}

impl Case {
    fn new(name: &str, elements: &[Value]) -> Self {
        Self {
            name: name.to_owned(),
            format: Format::Rgba,
            composition: json!({"width": WIDTH, "height": HEIGHT, "frame_rate": 30, "elements": elements}),
        }
    }

    fn in_format(self, format: Format) -> Self {
        Self { format, ..self }
    }
}

fn video(id: &str, mut fields: Value) -> Value {
    fields["type"] = "video".into();
    fields["id"] = id.into();
    fields["source_url"] = format!("https://check.example.com/{id}.mp4").into();
    fields["duration"] = 2.into();
    fields
}

/// A video with `fields`, over a plain one with the ID `b`.
fn layered(name: &str, fields: Value) -> Case {
    Case::new(name, &[video("a", fields), video("b", json!({}))])
}

fn effect(name: &str) -> Case {
    layered(
        &format!("effect {name}"),
        json!({"effects": [{"type": name}]}),
    )
}

fn blend_mode(name: &str) -> Case {
    layered(&format!("blend_mode {name}"), json!({"blend_mode": name}))
}

fn transition(name: &str) -> Case {
    let mut case = layered(&format!("transition {name}"), json!({}));
    case.composition["transitions"] =
        json!([{"type": name, "duration": 2, "from_id": "a", "to_id": "b"}]);
    case
}

fn mask_mode(name: &str) -> Case {
    let masked = video("a", json!({"mask": "b", "mask_mode": name}));
    let mask = video("b", json!({"x": "80%", "opacity": 80}));
    Case::new(&format!("mask_mode {name}"), &[masked, mask])
}

/// One case for each kind of pipeline.
pub(crate) fn pipelines() -> Vec<Case> {
    let title =
        json!({"type": "text", "text": "GPU", "duration": 2, "font_size": 64, "font_weight": 900});
    let scene = json!({"type": "scene", "opacity": 80, "z_rotation": 10, "elements": [title, video("a", json!({}))]});
    vec![
        layered("I420 video", json!({})).in_format(Format::I420),
        layered("NV12 video", json!({})).in_format(Format::Nv12),
        layered("perspective", json!({"y_rotation": 35})).in_format(Format::I420),
        layered("scaling", json!({"scale": 80})),
        layered("mip levels", json!({"x_scale": 60, "y_scale": 20})),
        Case::new("rotated scene with text", &[scene]),
        layered("colour grade", json!({"contrast": 40, "hue_rotate": 90})),
        layered(
            "LUT",
            json!({"lut_url": "https://check.example.com/lut.cube"}),
        ),
        layered("blur", json!({"blur": 100})),
        effect("thermal"),
        blend_mode("multiply"),
        transition("cross_dissolve"),
        transition("cube"),
        mask_mode("luminance"),
    ]
}
