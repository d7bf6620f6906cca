//! Shapes, the background gradient and counters at one time.

use std::cmp::Reverse;

use super::Timeline;
use super::evaluate::Placed;
use crate::composition::time::{FrameIndex, MediaTime};
use crate::composition::{
    Counter, Element, ElementKind, Fill, FillRule, KeyTime, Keyframe, Shape, TrimKeyframe, Warning,
};
use crate::scene::{Content, Graphic, Layer, Node, Stroke, TextOverrides};

impl Timeline {
    pub(super) fn background_gradient(&self) -> Option<Placed> {
        let graphic = Graphic {
            path: None,
            view_box: [0.0, 0.0, 1.0, 1.0],
            corner_radius: 0.0,
            fill: Fill::Gradient(self.composition.background_gradient.clone()?),
            stroke: None,
            fill_rule: FillRule::NonZero,
        };
        Some(Placed {
            order: (i32::MIN, Reverse(usize::MAX)),
            elements: vec![None],
            node: Node::Layer(Layer {
                graphic: Some(Box::new(graphic)),
                ..Layer::plain(Content::Shape, self.canvas())
            }),
        })
    }

    /// The start and the end of a count, and the last frame that shows it. A count that ends with its element ends on
    /// that frame.
    fn count_span(
        &self,
        element: &Element,
        counter: &Counter,
    ) -> Option<(MediaTime, MediaTime, MediaTime)> {
        let rate = self.composition.frame_rate;
        let (begin, end) = self.span(element)?;
        let output_last = MediaTime::of_frame(FrameIndex(self.last), rate);
        let last = self.nearest_moment(element, end)?.min(output_last);
        let start = begin + counter.start_time;
        let available = end.min(output_last + MediaTime::of_frame(FrameIndex(2), rate))
            + MediaTime::rounding(rate);
        let stop = match counter.length.map(|length| start + length) {
            Some(stop) if stop > available => stop,
            Some(stop) => stop.min(last),
            None => last,
        };
        Some((start, stop.max(start), last))
    }

    /// A warning if the element is a counter whose last frame does not show the final value.
    pub(super) fn unfinished_count(&self, element: &Element) -> Option<Warning> {
        let ElementKind::Text(text) = &element.kind else {
            return None;
        };
        let counter = text.style.counter.as_ref()?;
        let (start, end, last) = self.count_span(element, counter)?;
        let shown = self.text_overrides(element, last)?.text?;
        // Validation reports a count that starts after its element.
        (text.common.time <= last && start < self.span(element)?.1 && shown != counter.text(1.0)).then(|| {
            let message = format!(
                "the count ends at {end}, but its last frame is at {last} and shows {shown:?}; lower length or \
                 start_time, or raise duration"
            );
            Warning::new(format!("elements[{}].counter", element.index), "counter_unfinished", message)
        })
    }

    /// `element` has its keyframes applied.
    pub(super) fn text_overrides(&self, element: &Element, at: MediaTime) -> Option<TextOverrides> {
        let ElementKind::Text(text) = &element.kind else {
            return None;
        };
        let style = &text.style;
        let number = style.counter.as_ref().and_then(|counter| {
            let (start, end, _) = self.count_span(element, counter)?;
            let progress = if at < end {
                (at - start).as_f64() / (end - start).as_f64()
            } else {
                1.0
            };
            Some(counter.text(progress))
        });
        (number.is_some() || text.common.keyframes.is_some()).then_some(TextOverrides {
            text: number,
            text_color: style.text_color,
            stroke_color: style.stroke_color,
            background_color: style.background_color,
        })
    }
}

/// `element` has its keyframes applied.
pub(super) fn graphic(element: &Element, at: MediaTime) -> Option<Box<Graphic>> {
    let ElementKind::Shape(shape) = &element.kind else {
        return None;
    };
    let start = trim_at(shape, at, |key| key.start).unwrap_or(shape.trim.start);
    let end = trim_at(shape, at, |key| key.end).unwrap_or(shape.trim.end);
    let color = shape
        .stroke
        .filter(|_| shape.stroke_width > 0.0 && start < end);
    Some(Box::new(Graphic {
        path: Some(shape.path.clone()),
        view_box: shape.view(),
        corner_radius: shape.corner_radius,
        fill: shape.fill.clone(),
        fill_rule: shape.fill_rule,
        stroke: color.map(|color| Stroke {
            color,
            width: shape.stroke_width,
            cap: shape.stroke_linecap,
            join: shape.stroke_linejoin,
            dashes: shape.stroke_dash.clone(),
            trim: (start, end),
        }),
    }))
}

/// Interpolates between the keyframes that set `field`.
fn trim_at(shape: &Shape, at: MediaTime, field: fn(&TrimKeyframe) -> Option<f64>) -> Option<f64> {
    let track = shape.trim_keyframes.iter().flatten().filter_map(|key| {
        Some(Keyframe {
            at: KeyTime {
                time: key.time,
                easing: key.easing,
            },
            value: field(key)?,
        })
    });
    let track: Vec<Keyframe<f64>> = track.collect();
    Some(Keyframe::interpolate(&track, at.as_f64(), |value| value)?.clamp(0.0, 1.0))
}
