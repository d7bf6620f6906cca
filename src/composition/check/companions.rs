//! Fields that are implied because another would have no effect without them.

use serde_json::Value;

use crate::output::VideoCodec;
use crate::{Composition, Element, ElementKind, Fit, Length, Letterbox, Rgba, Text};

/// The width in em of an outline that has only a colour.
const STROKE_WIDTH: f64 = 0.05;
/// That of a border, which is `medium` in CSS.
const BORDER_WIDTH: Length = Length::Px(3.0);
/// The width in em of the outline of transcribed captions.
pub(super) const CAPTION_STROKE_WIDTH: f64 = 0.08;

pub(super) fn imply(composition: &mut Composition, request: &Value) {
    if composition.is_hosted() {
        return;
    }
    composition.alpha |= request["alpha"].is_null()
        && composition.output_format.facts().keeps_alpha
        && composition.background().a < u8::MAX
        && composition.encoding.profile.is_none()
        && composition
            .encoding
            .video_codec
            .is_none_or(VideoCodec::keeps_alpha);
    composition.elements.iter_mut().for_each(of_element);
}

fn of_element(element: &mut Element) {
    if !element.common().stated.has("border_width")
        && let Some(visual) = element
            .visual_mut()
            .filter(|visual| visual.border_color.is_some())
    {
        visual.border_width = BORDER_WIDTH;
    }
    let is_letterboxed =
        element.letterbox() == Letterbox::Blur && element.common().stated.lacks(&["fit", "focus"]);
    match &mut element.kind {
        ElementKind::Video(video) if is_letterboxed => video.fit = Fit::Contain,
        ElementKind::Text(text) if text.style.word_animation.is_none() => of_text(text),
        _ => {}
    }
}

fn of_text(Text { common, style, .. }: &mut Text) {
    let keys = common.keyframes.as_ref();
    let has_background_color = style.background_color.is_some()
        || keys.is_some_and(|keys| keys.background_color.is_some());
    let has_stroke_color =
        style.stroke_color.is_some() || keys.is_some_and(|keys| keys.stroke_color.is_some());
    // Hollow text has a default width, and cannot have a background.
    if style.stroke {
        return;
    }
    style.background |= has_background_color && !common.stated.has("background");
    if !has_stroke_color && style.stroke_width > 0.0 {
        style.stroke_color = Some(Rgba::BLACK);
    }
    if has_stroke_color && !common.stated.has("stroke_width") {
        style.stroke_width = match style.transcript_source {
            Some(_) => CAPTION_STROKE_WIDTH,
            None => STROKE_WIDTH,
        };
    }
}
