//! Defaults that depend on other fields or elements.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use serde_json::{Value, json};

use super::companions::{self, CAPTION_STROKE_WIDTH};
use crate::contract::text_defaults::InheritedStyle;
use crate::fields::object::{Part as _, read};
use crate::fields::report::{Report, element_at};
use crate::flex::Overflow;
use crate::locale::{has_case_rules, parse_locale};
use crate::time::MediaTime;
use crate::timing_order::extending;
use crate::{
    Audio, CanvasOrigin, Composition, Counter, Element, ElementKind, Fill, Fit, Length, Limits,
    PageBreaks, Primitive, RelativeDuration, RelativeEnd, Rgba, SceneElement, Shape, Size, Text,
    TextTransform, Visual, Writing,
};

/// A scene with every field at its default.
fn default_scene() -> Option<&'static SceneElement> {
    static SCENE: OnceLock<Option<SceneElement>> = OnceLock::new();
    let scene = SCENE.get_or_init(|| {
        read::<SceneElement>(&json!({}), "", &mut Report::new(&Limits::default()))
            .and_then(SceneElement::build)
    });
    scene.as_ref()
}

pub(super) fn apply(composition: &mut Composition, request: &Value) {
    companions::imply(composition, request);
    if request["width"].is_null() && request["format_source"].is_null() {
        composition.canvas_origin = CanvasOrigin::Default;
    }
    // The latest visible scene of each list.
    let mut previous = BTreeMap::new();
    let canvas = (composition.width, composition.height);
    let locale = composition.locale.as_deref().and_then(parse_locale);
    let is_hosted = composition.is_hosted();
    for index in 0..composition.elements.len() {
        let element = &composition.elements[index];
        let is_hidden = composition
            .parent(element)
            .is_some_and(|scene| !scene.is_visible());
        let stated = element.common().stated;
        let is_grouped = composition.is_grouped(element);
        let followed = element.followed().and_then(|id| composition.element(id));
        let follows_voice = followed.and_then(Element::utterance).is_some();
        let inherited = composition.inherited_style(element);
        let outer = composition.parent(element).and_then(Element::visual);
        let exposure = outer.map_or(composition.motion_blur, |outer| outer.motion_blur);
        let element = &mut composition.elements[index];
        element.common_mut().visible &= !is_hidden;
        element.set_envelope();
        if let Some(visual) = element.visual_mut() {
            visual.motion_blur = visual.motion_blur.or(exposure);
        }
        let timed_by = match &element.kind {
            ElementKind::Waveform(waveform) => Some(waveform.audio_source.as_str()),
            _ => element.followed(),
        };
        if let Some(until) = timed_by
            .filter(|_| !stated.has("duration"))
            .map(str::to_owned)
        {
            element.common_mut().relative_duration =
                Some(RelativeDuration::Until(RelativeEnd { until, offset: 0.0 }));
        }
        match &mut element.kind {
            ElementKind::Scene(scene) => {
                if scene.flex.is_none() && scene.visual.masked_element.is_none() {
                    scene.follows = previous
                        .get(&scene.common.parent)
                        .copied()
                        .filter(|_| !stated.has("time"));
                    if scene.common.visible {
                        previous.insert(scene.common.parent, index);
                    }
                }
                scene.is_plain =
                    !is_grouped && default_scene().is_some_and(|plain| is_plain(scene, plain));
            }
            ElementKind::Text(text) => {
                let style = &mut text.style;
                style.join_spans();
                if style.transcript_source.is_some()
                    && (follows_voice || style.given_script().is_some())
                {
                    style.page_breaks.get_or_insert(PageBreaks::Punctuation);
                }
                if let Some(counter) = &mut style.counter {
                    of_counter(counter, composition.locale.as_deref());
                }
                // The member `language` has lost its script and region.
                let spoken = element_at(request, &text.common.path)["language"].as_str();
                let spoken = spoken.and_then(parse_locale);
                if style.text_transform != TextTransform::None {
                    let own = spoken.as_ref().or(locale.as_ref());
                    let own = own.filter(|own| has_case_rules(own));
                    style.case_locale = own.map(|own| own.id.to_string());
                }
                style.writing = Writing::of_locales(spoken.as_ref(), locale.as_ref());
                of_text(text, canvas);
                inherit(text, inherited);
                text.apply_marquee();
            }
            ElementKind::Image(image) if image.look.follows_face && !stated.has("fit") => {
                image.fit = Fit::Cover;
            }
            ElementKind::Audio(audio) => of_audio(audio, is_hosted),
            ElementKind::Shape(shape) => of_shape(shape),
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
    super::caption_cuts::follow(composition);
    of_boxes(composition);
    show_morphing_overflow(composition);
}

/// A morph moves elements out of their boxes.
fn show_morphing_overflow(composition: &mut Composition) {
    let named = composition.elements.iter();
    let named = named.filter(|element| element.morph_name().is_some());
    let around =
        named.flat_map(|element| std::iter::once(element).chain(composition.ancestors(element)));
    let unclipped = around.filter(|element| !element.asks_to_clip());
    let unclipped = BTreeSet::from_iter(unclipped.map(|element| element.index));
    for index in unclipped {
        if let ElementKind::Scene(scene) = &mut composition.elements[index].kind
            && let Some(flex) = &mut scene.flex
        {
            flex.overflow = Overflow::Visible;
        }
    }
}

/// Whether a scene or box differs from the `default` scene in nothing that needs a layer of its own.
fn is_plain(scene: &SceneElement, default: &SceneElement) -> bool {
    let own = &scene.visual;
    let mut allowed = Visual {
        z_index: own.z_index,
        item: own.item.clone(),
        motion_blur: own.motion_blur,
        ..default.visual.clone()
    };
    let is_simple_box = scene.flex.is_some() && scene.transitions.is_empty();
    if is_simple_box {
        allowed = Visual {
            x: own.x,
            y: own.y,
            x_anchor: own.x_anchor,
            y_anchor: own.y_anchor,
            width: own.width,
            height: own.height,
            aspect_ratio: own.aspect_ratio,
            border_radius: own.border_radius,
            border_color: own.border_color,
            border_width: own.border_width,
            // Without a background, the children cast the shadow.
            shadow_color: own.shadow_color.filter(|_| scene.background_color.a > 0),
            shadow_blur: own.shadow_blur,
            shadow_x: own.shadow_x,
            shadow_y: own.shadow_y,
            ..allowed
        };
    }
    let is_placed_alike = own.item.is_none() || is_simple_box;
    is_placed_alike
        && scene.common.keyframes.is_none()
        && scene.common.aims.is_empty()
        && scene.look == default.look
        && *own == allowed
}

fn of_boxes(composition: &mut Composition) {
    // Inner scenes first: one that lasts until the end does not extend the next.
    for index in (0..composition.elements.len()).rev() {
        let element = &composition.elements[index];
        if element.scene().is_some()
            && element.flex_item().is_some()
            && element.common().duration.is_none()
            && element.common().relative_duration.is_none()
            && extending(composition, element).next().is_none()
        {
            composition.elements[index].common_mut().relative_duration =
                Some(RelativeDuration::End);
        }
    }
    for tree in composition.flex_trees() {
        let mut boxes = tree
            .iter()
            .filter_map(|index| composition.elements[*index].flex());
        let has_reflow = boxes.any(|flex| flex.reflow.is_some());
        for index in tree {
            let visual = composition.elements[index].visual_mut();
            if let Some(item) = visual.and_then(|visual| visual.item.as_mut()) {
                item.is_reflowed = has_reflow;
            }
        }
    }
}

fn of_text(text: &mut Text, (width, height): (u32, u32)) {
    let stated = text.common.stated;
    if text.style.transcript_source.is_some() {
        if !stated.has("font_size") {
            text.style.font_size = (f64::from(width.min(height)) / 15.0).round().max(1.0);
        }
        if !stated.has("font_weight") {
            text.style.font_weight = 700;
        }
        if stated.lacks(&["stroke", "stroke_color", "stroke_width", "background"])
            && !text.style.background
        {
            text.style.stroke_color = Some(Rgba {
                a: 255,
                ..Rgba::NOTHING
            });
            text.style.stroke_width = text.style.stroke_width.max(CAPTION_STROKE_WIDTH);
        }
        if stated.lacks(&["y", "height"]) {
            text.visual.y = Length::Percent(if height > width { 68.0 } else { 85.0 });
        }
        if !stated.has("width") {
            text.visual.width = Size::Length(Length::Percent(80.0));
        }
    }
    if text.style.max_width.is_some() && !stated.has("width") {
        text.visual.width = Size::Auto;
    }
}

/// Inherited values replace every default, those of captions included.
fn inherit(text: &mut Text, inherited: InheritedStyle) {
    let stated = text.common.stated;
    let style = &mut text.style;
    if stated.lacks(&["font_family", "font_url"]) {
        style.font_url = inherited.font_url;
        if let Some(family) = inherited.font_family {
            style.font_family = family;
        }
    }
    if !stated.has("font_size") {
        style.font_size = inherited.font_size.unwrap_or(style.font_size);
    }
    if !stated.has("font_weight") {
        style.font_weight = inherited.font_weight.unwrap_or(style.font_weight);
    }
    if !stated.has("text_color") {
        style.text_color = inherited.text_color.unwrap_or(style.text_color);
    }
}

fn of_counter(counter: &mut Counter, locale: Option<&str>) {
    counter.locale = locale.filter(|_| counter.localized).map(str::to_owned);
    if let Some(track) = counter.track() {
        // The text is fitted for these.
        let values = track.iter().map(|key| key.value);
        let lowest = values.clone().fold(f64::MAX, f64::min);
        let highest = values.fold(f64::MIN, f64::max);
        counter.from_value = lowest;
        counter.to_value = highest;
    }
}

fn of_audio(audio: &mut Audio, is_hosted: bool) {
    let Some(speech) = &mut audio.speech else {
        return;
    };
    if is_hosted {
        speech.markup.get_or_insert(false);
    }
    audio.source_url = speech.url();
    if !speech.has_words() {
        // Its source is a moment of silence, so that other elements can still refer to it.
        audio.clip.muted = true;
        audio.clip.in_point = MediaTime::ZERO;
        audio.clip.remove_silence = None;
    }
}

fn of_shape(shape: &mut Shape) {
    let stated = shape.common.stated;
    if shape.has_backdrop() && !stated.has("fill") {
        shape.fill = Fill::Solid(Rgba::NOTHING);
    }
    if shape.qr.is_some()
        && !stated.has("flex_shrink")
        && let Some(item) = &mut shape.visual.item
    {
        item.flex_shrink = 0.0;
    }
    if shape.primitive == Some(Primitive::Line) {
        if let Fill::Solid(color) = shape.fill
            && !stated.has("stroke")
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
        if !stated.has("height") {
            shape.visual.height = Size::Length(Length::Px(shape.stroke_width.max(1.0)));
        }
    }
}
