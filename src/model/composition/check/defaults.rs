//! Defaults that depend on other fields or elements.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::composition::fields::object::{Part as _, read};
use crate::composition::fields::report::{Report, element_at};
use crate::composition::{
    Composition, ElementKind, Fill, Length, Limits, Primitive, RelativeDuration, RelativeEnd, Rgba,
    SceneElement, Shape, Size, Text, Visual,
};

pub(super) fn apply(composition: &mut Composition, request: &Value) {
    let plain = read::<SceneElement>(&json!({}), "", &mut Report::new(&Limits::default()))
        .and_then(SceneElement::build);
    // The latest visible scene of each list.
    let mut previous = BTreeMap::new();
    let canvas = (composition.width, composition.height);
    for index in 0..composition.elements.len() {
        let element = &composition.elements[index];
        let is_hidden = composition
            .parent(element)
            .is_some_and(|scene| !scene.is_visible());
        let (fields, is_grouped) = (
            element_at(request, element.path()),
            composition.is_grouped(element),
        );
        let element = &mut composition.elements[index];
        element.common_mut().visible &= !is_hidden;
        let timed_by = match &element.kind {
            ElementKind::Waveform(waveform) => Some(waveform.audio_source.as_str()),
            _ => element.followed(),
        };
        if let Some(until) = timed_by
            .filter(|_| fields["duration"].is_null())
            .map(str::to_owned)
        {
            element.common_mut().relative_duration =
                Some(RelativeDuration::Until(RelativeEnd { until, offset: 0.0 }));
        }
        match &mut element.kind {
            ElementKind::Scene(scene) => {
                scene.follows = previous
                    .get(&scene.common.parent)
                    .copied()
                    .filter(|_| fields["time"].is_null());
                if scene.common.visible {
                    previous.insert(scene.common.parent, index);
                }
                scene.is_plain = !is_grouped
                    && scene.common.keyframes.is_none()
                    && plain.as_ref().is_some_and(|plain| {
                        scene.look == plain.look
                            && plain.visual
                                == Visual {
                                    z_index: 0,
                                    ..scene.visual.clone()
                                }
                    });
            }
            ElementKind::Text(text) => of_text(text, fields, canvas),
            ElementKind::Shape(shape) => of_shape(shape, fields),
            _ => {}
        }
        // Nothing in an invisible scene is probed, so its times could not be resolved.
        if is_hidden {
            let common = element.common_mut();
            common.relative_time = None;
            common.relative_duration = common
                .relative_duration
                .take()
                .map(|_| RelativeDuration::End);
        }
    }
}

fn of_text(text: &mut Text, fields: &Value, (width, height): (u32, u32)) {
    let lacks = |names: &[&str]| names.iter().all(|name| fields[name].is_null());
    if text.style.transcript_source.is_some() {
        if lacks(&["font_size"]) {
            text.style.font_size = (f64::from(width.min(height)) / 15.0).round().max(1.0);
        }
        if lacks(&["font_weight"]) {
            text.style.font_weight = 700;
        }
        if lacks(&["stroke", "stroke_color", "stroke_width", "background"]) {
            (text.style.stroke_color, text.style.stroke_width) = (
                Some(Rgba {
                    a: 255,
                    ..Rgba::NOTHING
                }),
                0.08,
            );
        }
        if lacks(&["y", "height"]) {
            text.visual.y = Length::Percent(if height > width { 68.0 } else { 85.0 });
        }
        if lacks(&["width"]) {
            text.visual.width = Size::Length(Length::Percent(80.0));
        }
    }
    if text.style.max_width.is_some() && lacks(&["width"]) {
        text.visual.width = Size::Auto;
    }
}

fn of_shape(shape: &mut Shape, fields: &Value) {
    if shape.has_backdrop() && fields["fill"].is_null() {
        shape.fill = Fill::Solid(Rgba::NOTHING);
    }
    if shape.primitive == Some(Primitive::Line) {
        if let Fill::Solid(color) = shape.fill
            && fields["stroke"].is_null()
        {
            shape.stroke = Some(color);
            if let Some(keys) = shape
                .common
                .keyframes
                .as_mut()
                .filter(|keys| keys.stroke.is_none())
            {
                keys.stroke = keys.fill.take();
            }
        }
        if fields["height"].is_null() {
            shape.visual.height = Size::Length(Length::Px(shape.stroke_width.max(1.0)));
        }
    }
}
