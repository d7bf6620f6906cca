//! Probable mistakes in layout and timing. They are checked twice: on the request alone, and again with the probed
//! sources and the fonts that are drawn.

use shaders::catalogue::Blend;

use super::drawn::Edges;
use super::layout::{self, Natural};
use super::{TextBlock, TextMeasure, Timeline, motions, span};
use crate::composition::time::MediaTime;
use crate::composition::{
    Composition, Element, ElementKind, Fit, Size, TextStyle, Visual, Warning, is_off_canvas,
};
use crate::output::Holds;

/// Bytes of text that are shaped while a request is validated. Further text is checked by the render.
const SHAPING_BUDGET: usize = 4096;
/// Seconds by which `duration` may exceed a clip: container durations include audio padding.
const DURATION_TOLERANCE: f64 = 0.1;
/// Side bearings and the space above capitals, in em, which may be off the canvas.
const BEARINGS: (f64, f64) = (0.05, 0.3);

/// Warnings about a request whose sources are not probed yet.
pub fn layout_warnings(composition: &Composition, measure: &dyn TextMeasure) -> Vec<Warning> {
    let mut budget = SHAPING_BUDGET;
    let lay_out = |element: &Element| {
        let ElementKind::Text(text) = &element.kind else {
            return None;
        };
        if super::text_fit::is_fitted(text) || text.style.max_words.is_some() {
            // The render lays it out and checks it.
            return None;
        }
        let words = text
            .style
            .word_animation
            .iter()
            .flat_map(|animation| &animation.words);
        let bytes = words
            .map(|word| word.text.len())
            .sum::<usize>()
            .max(text.style.text.as_ref()?.len());
        budget = budget
            .checked_sub(bytes)
            .filter(|_| text.style.font_url.is_none())?;
        Some(measure.measure(
            &text.style,
            layout::text_width(&text.visual, composition.width),
        ))
    };
    let unprobed = Timeline {
        texts: composition.elements.iter().map(lay_out).collect(),
        composition: composition.clone(),
        sources: Vec::new(),
        frames: 0,
        first: 0,
        last: 0,
        element_sources: Vec::new(),
        tables: Vec::new(),
        background: None,
        captions: Vec::new(),
        passages: Vec::new(),
        crossfades: Vec::new(),
        groups: super::Groups::default(),
    };
    unprobed.layout_warnings(|element| {
        let url = element
            .kind
            .source()
            .and_then(|(url, _)| url.split(['?', '#']).next());
        let extension = url
            .and_then(|url| url.rsplit('.').next())
            .unwrap_or_default();
        // Which elements a transition joins depends on the sources.
        composition.transitions.is_empty()
            && ["mp4", "m4v", "jpg", "jpeg"].contains(&extension.to_ascii_lowercase().as_str())
    })
}

/// An opaque rectangle on the canvas.
struct Cover {
    element: usize,
    z_index: i32,
    span: (MediaTime, MediaTime),
    bounds: Edges,
}

impl Timeline {
    /// Warnings about hidden elements, text that runs off the canvas, and durations beyond a clip. `is_opaque` tells
    /// whether an element's source is known to have no alpha.
    pub fn layout_warnings(&self, is_opaque: impl Fn(&Element) -> bool) -> Vec<Warning> {
        let visible = || {
            self.composition
                .elements
                .iter()
                .filter(|element| element.is_visible())
        };
        let mut warnings: Vec<Warning> = visible()
            .filter_map(|element| self.ends_early(element))
            .collect();
        if self.composition.output_format.facts().holds == Holds::Sound {
            return warnings;
        }
        let visible = || {
            visible()
                .filter(|element| !self.composition.overrides(element) && !element.is_relative())
        };
        let mut covers: Vec<Cover> = visible()
            .filter_map(|element| self.cover(element).filter(|_| is_opaque(element)))
            .collect();
        covers.sort_by_key(|cover| cover.span);
        for element in visible().filter(|element| !is_off_canvas(element, &self.composition)) {
            warnings.extend(self.overflow(element));
            warnings.extend(self.hidden(element, &covers));
        }
        warnings
    }

    pub(super) fn canvas(&self) -> (f64, f64) {
        (
            f64::from(self.composition.width),
            f64::from(self.composition.height),
        )
    }

    /// The element's span within the output. An unprobed clip is taken to last for its `duration`.
    fn expected_span(&self, element: &Element) -> Option<(MediaTime, MediaTime)> {
        let common = element.common();
        let (start, end) = self
            .span(element)
            .or_else(|| Some((common.time, common.time + common.duration?)))?;
        let end = self
            .composition
            .duration
            .map_or(end, |output| output.min(end));
        (start < end).then_some((start, end))
    }

    fn ends_early(&self, element: &Element) -> Option<Warning> {
        let ((start, end), duration) = (self.span(element)?, element.common().duration?);
        let requested = self
            .composition
            .duration
            .map_or(start + duration, |output| output.min(start + duration));
        ((requested - end).as_f64() > DURATION_TOLERANCE).then(|| {
            let message = format!(
                "duration is {duration}, but the clip ends after {}; shorten duration, or set loop to repeat the clip",
                end - start
            );
            Warning::new(format!("elements[{}].duration", element.index), "duration_exceeds_source", message)
                .between(end.as_f64(), requested.as_f64())
        })
    }

    /// The bounds of a text's glyphs on the canvas at rest.
    fn text_bounds(&self, visual: &Visual, style: &TextStyle, lines: &TextBlock) -> Option<Edges> {
        let placement = layout::place(visual, self.canvas(), Natural::Lines(lines.height));
        let (width, height) = placement.size;
        let offset = style.top(height, lines.height);
        let (x, y) = (BEARINGS.0 * style.font_size, BEARINGS.1 * style.font_size);
        let [left, top, right, bottom] = lines.ink;
        let ink = [left + x, offset + top + y, right - x, offset + bottom - y];
        let ink = if visual.clip {
            clipped(ink, (width, height))
        } else {
            ink
        };
        (ink[0] < ink[2] && ink[1] < ink[3]).then(|| placement.bounds(self.canvas(), ink))
    }

    /// The bounds of a video's or image's pixels at rest, if they are known.
    fn image_bounds(&self, element: &Element, visual: &Visual) -> Option<Edges> {
        let fills_box = element.fit() != Fit::Contain
            && visual.width != Size::Auto
            && visual.height != Size::Auto;
        let natural = self
            .natural(element, 0.0)
            .or(fills_box.then_some(Natural::Picture(1.0, 1.0)))?;
        let Natural::Picture(width, height) = natural else {
            return None;
        };
        let placement = layout::place(visual, self.canvas(), natural);
        let area = layout::content_rect(element.fit(), placement.size, (width, height));
        let edges = [area.x, area.y, area.x + area.width, area.y + area.height];
        Some(placement.bounds(self.canvas(), clipped(edges, placement.size)))
    }

    fn overflow(&self, element: &Element) -> Option<Warning> {
        let ElementKind::Text(text) = &element.kind else {
            return None;
        };
        let (start, end) = self.expected_span(element)?;
        let slides = text
            .visual
            .motion
            .iter()
            .filter(|motion| motion.kind.name.starts_with("slide_"));
        let sliding: f64 = slides
            .filter_map(|motion| Some(motion.duration?.as_f64()))
            .sum();
        if sliding > (end - start).as_f64() / 2.0 {
            // A ticker or rolling credits.
            return None;
        }
        let own = self
            .texts
            .get(element.index)?
            .iter()
            .map(|lines| (&text.style, lines));
        let cues = self
            .captions
            .iter()
            .filter(|cue| cue.element == element.index);
        let (width, height) = self.canvas();
        let (edge, pixels) = own
            .chain(cues.map(|cue| (&cue.style, &cue.lines)))
            .filter_map(|(style, lines)| self.text_bounds(&text.visual, style, lines))
            .flat_map(|[left, top, right, bottom]| {
                [
                    ("left", -left),
                    ("top", -top),
                    ("right", right - width),
                    ("bottom", bottom - height),
                ]
            })
            .max_by(|a, b| a.1.total_cmp(&b.1))?;
        (pixels >= 1.0).then(|| {
            let message = format!(
                "text runs about {pixels:.0} px off the {edge} edge of the canvas; reduce font_size, let it wrap in a \
                 narrower width, or check x, y and the anchors"
            );
            Warning::new(format!("elements[{}]", element.index), "text_off_canvas", message)
        })
    }

    /// What the element hides, if its source is opaque.
    fn cover(&self, element: &Element) -> Option<Cover> {
        let (visual, look) = (element.visual()?, element.look()?);
        let passages = self
            .passages
            .iter()
            .filter(|passage| passage.touches(element.index));
        let mut transitions =
            passages.filter_map(|passage| self.composition.transitions.get(passage.transition));
        let is_solid = visual.opacity >= 1.0
            && motions::blend(visual) == Blend::NONE
            && [
                visual.x_rotation,
                visual.y_rotation,
                visual.z_rotation % 90.0,
                visual.border_radius.pixels(1.0),
            ] == [0.0; 4]
            && look.effects.is_empty()
            && visual.mask_shape.is_none()
            && visual
                .motion
                .iter()
                .all(|motion| motion.kind.name.starts_with("ken_burns"))
            && transitions.all(|transition| {
                transition.kind.name == "cross_dissolve" && transition.z_index.is_none()
            });
        is_solid.then_some(Cover {
            element: element.index,
            z_index: visual.z_index,
            span: self.expected_span(element)?,
            bounds: self.image_bounds(element, visual)?,
        })
    }

    /// `covers` are sorted by time.
    fn hidden(&self, element: &Element, covers: &[Cover]) -> Option<Warning> {
        let visual = element.visual()?;
        if self
            .passages
            .iter()
            .any(|passage| passage.touches(element.index))
        {
            return None;
        }
        let bounds = match &element.kind {
            _ if !visual.motion.is_empty()
                || visual.shadow_color.is_some()
                || visual.border_color.is_some() =>
            {
                None
            }
            ElementKind::Text(text) if text.style.background => None,
            ElementKind::Text(text) => {
                let lines = self.texts.get(element.index)?.as_ref();
                lines.and_then(|lines| self.text_bounds(visual, &text.style, lines))
            }
            _ => self.image_bounds(element, visual),
        };
        let anywhere = [0.0, 0.0, f64::MAX, f64::MAX];
        let [left, top, right, bottom] = clipped(bounds.unwrap_or(anywhere), self.canvas());
        let above = covers.iter().filter(|cover| {
            let [l, t, r, b] = cover.bounds;
            (cover.z_index, self.composition.depth(element.index))
                > (visual.z_index, self.composition.depth(cover.element))
                && [l - left, t - top, right - r, bottom - b]
                    .iter()
                    .all(|uncovered| *uncovered < 0.5)
        });
        let (mut hidden_until, end) = self.expected_span(element)?;
        let mut first = None;
        for cover in above {
            if cover.span.0 <= hidden_until + span::rounding_gap() && cover.span.1 > hidden_until {
                hidden_until = cover.span.1;
                first.get_or_insert(cover);
            }
        }
        let cover = first.filter(|_| hidden_until + span::rounding_gap() >= end)?;
        let message = format!(
            "element is hidden behind elements[{}] and is never visible; give it a z_index above {} (at equal z_index, \
             the element listed {} is on top)",
            cover.element,
            cover.z_index,
            if self.composition.is_hosted() {
                "last"
            } else {
                "first"
            }
        );
        Some(Warning::new(
            format!("elements[{}]", element.index),
            "element_hidden",
            message,
        ))
    }
}

fn clipped([left, top, right, bottom]: Edges, (width, height): (f64, f64)) -> Edges {
    [
        left.max(0.0),
        top.max(0.0),
        right.min(width),
        bottom.min(height),
    ]
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::timeline::testing::{frames, picture, timeline, video};

    /// The warnings about a 2 s clip with `fields`, listed before a logo.
    fn codes(fields: &Value, is_opaque: bool) -> Vec<String> {
        let mut clip = fields.clone();
        clip["type"] = json!("video");
        clip["source_url"] = json!("https://example.com/clip");
        let logo = json!({"type": "image", "id": "logo", "source_url": "https://example.com/logo", "duration": 2,
            "x": 100, "width": 100, "height": "auto"});
        let sources = vec![video(400, 300, frames(0, 30, 60)), picture(8, 8)];
        let warnings =
            timeline(&json!({"elements": [clip, logo]}), sources).layout_warnings(|_| is_opaque);
        warnings
            .iter()
            .map(|warning| format!("{} {}", warning.path, warning.code))
            .collect()
    }

    #[test]
    fn only_an_element_that_is_never_visible_is_hidden() {
        for fields in [
            json!({}),
            json!({"x": "25%", "width": "50%"}),
            json!({"motion": [{"type": "ken_burns_in"}]}),
        ] {
            assert_eq!(
                codes(&fields, true),
                ["elements[1] element_hidden"],
                "{fields}"
            );
            assert!(codes(&fields, false).is_empty(), "{fields}");
        }
        for fields in [
            json!({"z_index": -1}),
            json!({"fit": "contain"}),
            json!({"opacity": 90}),
            json!({"duration": 1.5}),
            json!({"time": 0.5}),
            json!({"blend_mode": "screen"}),
            json!({"effects": [{"type": "chroma_key"}]}),
            json!({"motion": [{"type": "fade"}]}),
        ] {
            assert!(codes(&fields, true).is_empty(), "{fields}");
        }
    }

    #[test]
    fn a_duration_beyond_the_probed_clip_is_reported() {
        for fields in [
            json!({"duration": 5}),
            json!({"duration": 2, "speed": 2}),
            json!({"duration": 2, "in_point": 1}),
        ] {
            assert_eq!(
                codes(&fields, false),
                ["elements[0].duration duration_exceeds_source"],
                "{fields}"
            );
        }
        for fields in [
            json!({"duration": 2.05}),
            json!({"duration": 5, "loop": true}),
        ] {
            assert!(codes(&fields, false).is_empty(), "{fields}");
        }
    }
}
