//! The compositions that both backends draw. In each, the feature changes most of the frame.

use serde_json::{Value, json};
use shaders::catalogue::{Blend, Effect, MaskMode, TRANSITIONS};
use shaders::programs::frame::MaskShape;

use crate::composition::Named;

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
    pub(crate) name: String,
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

/// [`pipelines`], and every effect, blend mode, transition and mask.
pub(crate) fn all() -> Vec<Case> {
    let mask_shape =
        |name: &str| layered(&format!("mask_shape {name}"), json!({"mask_shape": name}));
    let transitions = TRANSITIONS.iter().filter(|row| row.is_rendered());
    let framed = json!({
        "width": "70%", "height": "70%", "border_radius": 12, "border_width": 4, "border_color": "white",
        "shadow_color": "black", "shadow_blur": 8,
    });
    let glass = json!({"type": "shape", "shape": "rectangle", "duration": 2, "fill": "#ffffff20", "backdrop_blur": 8});
    let mut cases = pipelines();
    cases.push(layered("border and shadow", framed));
    cases.push(layered("sharpness", json!({"sharpness": 100})));
    cases.push(Case::new("backdrop_blur", &[glass, video("a", json!({}))]));
    cases.extend(names::<&Effect>().map(effect));
    cases.extend(names::<&Blend>().map(blend_mode));
    cases.extend(transitions.map(|row| transition(row.name)));
    cases.extend(names::<MaskMode>().map(mask_mode));
    cases.extend(names::<MaskShape>().map(mask_shape));
    cases.sort_by(|a, b| a.name.cmp(&b.name));
    cases.dedup_by(|a, b| a.name == b.name);
    cases
}

fn names<T: Named>() -> impl Iterator<Item = &'static str> {
    T::all().filter(|row| row.is_rendered()).map(T::name)
}
