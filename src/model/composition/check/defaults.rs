//! Defaults that depend on other fields or elements.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::composition::fields::object::{Part as _, read};
use crate::composition::fields::report::{Report, element_at};
use crate::composition::{
    Composition, ElementKind, Fill, Length, Limits, Primitive, RelativeDuration, RelativeEnd, Rgba,
    SceneElement, Shape, Size, Visual,
};

pub(super) fn apply(composition: &mut Composition, request: &Value) {
    let plain = read::<SceneElement>(&json!({}), "", &mut Report::new(&Limits::default()))
        .and_then(SceneElement::build);
    // The latest visible scene of each list.
    let mut previous = BTreeMap::new();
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
            ElementKind::Waveform(waveform) if fields["duration"].is_null() => {
                let end = RelativeEnd {
                    until: waveform.audio_source.clone(),
                    offset: 0.0,
                };
                waveform.common.relative_duration = Some(RelativeDuration::Until(end));
            }
            ElementKind::Text(text)
                if text.style.max_width.is_some() && fields["width"].is_null() =>
            {
                text.visual.width = Size::Auto;
            }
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
