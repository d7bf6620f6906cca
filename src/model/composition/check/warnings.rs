//! What is allowed and probably not meant.

use shaders::catalogue::{PRESETS, Preset};

use crate::composition::fields::report::{Report, item, member};
use crate::composition::fields::suggest::nearest;
use crate::composition::{Composition, Element, ElementKind, Length, Size, Word};

/// Warns about a composition without violations.
pub(super) fn check(composition: &Composition, report: &mut Report<'_>) {
    let elements = &composition.elements;
    if !elements.iter().any(Element::is_visible) {
        let message = "no element is visible; the output contains only the background";
        report.warning("", "no_visible_element", message);
    }
    for element in elements.iter().filter(|element| element.is_visible()) {
        let path = item("elements", element.index);
        let time = element.common().time;
        if let Some(end) = composition.duration.filter(|end| time >= *end) {
            let message = format!("element starts at {time}, but the output ends at {end}");
            report.warning(&path, "element_after_end", message);
        }
        words(element, &path, report);
        preset(element, &path, report);
        if is_off_canvas(element, composition) {
            report.warning(
                &path,
                "element_off_canvas",
                "element is entirely outside the canvas; check x and y",
            );
        }
    }
}

/// Words that are not those of the text, or are spoken while it is not there.
fn words(element: &Element, path: &str, report: &mut Report<'_>) {
    let ElementKind::Text(text) = &element.kind else {
        return;
    };
    let Some(animation) = &text.style.word_animation else {
        return;
    };
    if text.style.captions_url.is_some() {
        return;
    }
    let path = member(path, "word_animation");
    if !text.style.caption().is_own_text {
        let message = "word_animation.words do not match text; the words are drawn instead";
        report.warning(&path, "words_differ", message);
    }
    let begin = text.common.time;
    let end = text.common.duration.map(|duration| begin + duration);
    // A word of zero length on an edge is inside.
    let is_outside = |word: &&Word| {
        word.start < begin && word.end <= begin
            || end.is_some_and(|end| word.start >= end && word.end > end)
    };
    let outside = animation.words.iter().filter(is_outside).count();
    if outside > 0 {
        let message = format!(
            "{outside} word(s) fall outside the element; word times are on the output timeline"
        );
        report.warning(&path, "caption_outside_element", message);
    }
}

/// A preset that changes nothing.
fn preset(element: &Element, path: &str, report: &mut Report<'_>) {
    let ElementKind::Text(text) = &element.kind else {
        return;
    };
    let Some(name) = &text.style.animation_preset else {
        return;
    };
    let message = if text.style.word_animation.is_some() {
        "animation_preset is ignored because word_animation is set".to_owned()
    } else if Preset::called(name).is_some() {
        return;
    } else {
        let names = PRESETS.iter();
        let names = names.flat_map(|row| row.aliases.iter().copied().chain([row.name]));
        let meant = nearest(name, names).map(|meant| format!("; did you mean {meant}?"));
        format!(
            "unknown animation preset {name:?}: the text is not animated{}",
            meant.unwrap_or_default()
        )
    };
    let path = member(path, "animation_preset");
    report.warning(&path, "unknown_animation_preset", message);
}

/// Whether a box of known size lies off the canvas however it is turned about its anchor.
/// Nothing for sound and for sizes that depend on the source. Text may reach out of its box,
/// but a client who puts the box away has put the text away. Nothing either for what moves, has a shadow, or is turned
/// in space: a part of it may be seen.
pub(crate) fn is_off_canvas(element: &Element, composition: &Composition) -> bool {
    let Some(visual) = element.visual() else {
        return false;
    };
    let is_flat = (visual.x_rotation, visual.y_rotation) == (0.0, 0.0);
    let is_displaced = composition.overrides(element)
        || visual.is_centered && [visual.x_anchor, visual.y_anchor] != [Length::Percent(50.0); 2];
    if is_displaced || !is_flat || !visual.motion.is_empty() || visual.shadow_color.is_some() {
        return false;
    }
    let (width, height) = (composition.width, composition.height);
    let across = Axis::new(visual.x, visual.x_anchor, visual.width, width);
    let down = Axis::new(visual.y, visual.y_anchor, visual.height, height);
    let axes = [
        across.map(|axis| axis.scaled(visual.x_scale)),
        down.map(|axis| axis.scaled(visual.y_scale)),
    ];
    if visual.z_rotation == 0.0 {
        // One axis is enough, whatever the size along the other.
        let outside = |axis: &Axis| axis.is_outside(-axis.anchor, axis.size - axis.anchor);
        return axes.iter().flatten().any(outside);
    }
    let [Some(across), Some(down)] = &axes else {
        return false;
    };
    let radius = libm::hypot(across.farthest(), down.farthest());
    let outside = |axis: &&Axis| axis.is_outside(-radius, radius);
    [across, down].iter().any(outside)
}

/// A box along one axis, in pixels.
struct Axis {
    at: f64,
    anchor: f64,
    size: f64,
    canvas: f64,
}

impl Axis {
    /// `None`: the size depends on the source.
    fn new(at: Length, anchor: Length, size: Size, canvas: u32) -> Option<Self> {
        let canvas = f64::from(canvas);
        let Size::Length(size) = size else {
            return None;
        };
        let size = size.pixels(canvas);
        Some(Self {
            at: at.pixels(canvas),
            anchor: anchor.pixels(size),
            size,
            canvas,
        })
    }

    /// The same of a box that is enlarged from its anchor; a mirrored one may lie on either side of it.
    fn scaled(self, scale: f64) -> Self {
        if scale < 0.0 {
            let farthest = self.farthest() * -scale;
            return Self {
                anchor: farthest,
                size: 2.0 * farthest,
                ..self
            };
        }
        Self {
            anchor: self.anchor * scale,
            size: self.size * scale,
            ..self
        }
    }

    /// Whether what reaches from `before` to `after`, seen from the anchor, has nothing on the canvas.
    fn is_outside(&self, before: f64, after: f64) -> bool {
        self.at + after <= 0.0 || self.at + before >= self.canvas
    }

    /// How far the box reaches from its anchor.
    fn farthest(&self) -> f64 {
        self.anchor.abs().max((self.size - self.anchor).abs())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::super::tests::{check, with};

    #[test]
    fn doubtful_compositions_are_warned_of_and_accepted() {
        let text = |fields: Value| with("text", &fields);
        let mut late = text(json!({"time": 5}));
        late["duration"] = json!(5);
        let cases = [
            (json!({}), "", "no_visible_element"),
            (text(json!({"visible": false})), "", "no_visible_element"),
            (late, "elements[0]", "element_after_end"),
            (
                with("image", &json!({"x": "200%"})),
                "elements[0]",
                "element_off_canvas",
            ),
            (
                text(json!({"x": "300%"})),
                "elements[0]",
                "element_off_canvas",
            ),
            (
                with("image", &json!({"y": -400, "z_rotation": 0})),
                "elements[0]",
                "element_off_canvas",
            ),
            (
                with("image", &json!({"x": -800, "z_rotation": 45})),
                "elements[0]",
                "element_off_canvas",
            ),
            (
                with("audio", &json!({"fade_in_duration": -1})),
                "elements[0].fade_in_duration",
                "clamped",
            ),
        ];
        for (body, path, code) in cases {
            let (_, warnings) = check(&body).unwrap_or_else(|v| panic!("{body}: {v:?}"));
            let found: Vec<_> = warnings.iter().map(|w| (&*w.path, &*w.code)).collect();
            assert_eq!(found, [(path, code)], "{body}");
        }
        // Turned, a full-size box reaches 734 px from its anchor whichever way.
        for fields in [
            json!({"x": "100%"}),
            json!({"x": -700, "z_rotation": 45}),
            json!({"x": -3000, "width": "auto"}),
            json!({"x": -700, "x_scale": "300%"}),
            json!({"x": "160%", "shadow_color": "#000000", "shadow_x": "-50%"}),
            json!({"x": "200%", "motion": [{"type": "slide_left"}]}),
        ] {
            let (_, warnings) = check(&with("image", &fields)).expect("valid");
            assert_eq!(warnings, [], "{fields}");
        }
    }
}
