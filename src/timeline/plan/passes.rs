//! Splits segments whose effects, shapes or text would occupy a slot for long.
//!
//! Each segment is judged alone, so adding an effect to one clip moves no other boundary, and the segment cache still
//! hits for the rest of the video.

use framelane_composition::{Element, Fill};
use framelane_types::{FrameIndex, FrameRange};
use kurbo::Shape as _;
use shaders::raster::Pass;

use super::anchors::moved;
use super::segments::{CutSettings, MAX_SEGMENTS, frame_pixels, shorten};
use crate::scene::{Content, Graphic, Layer, Node, Scene};
use crate::{Evaluated, Timeline};

/// Frames of a segment whose scenes are evaluated.
const SAMPLES: u64 = 4;
/// Segments are not split below this length: keyframes and decoder pre-roll would dominate.
const MIN_FRAMES: u64 = 15;
/// Costs are multiples of decoding and encoding the same pixels (`make bench FIELDS=1`, which writes this table).
const CATALOGUE_COSTS: &str = include_str!("costs.tsv");
/// A blur, LUT, rotation or run of colour adjustments.
const PASS_COST: f64 = 0.5;
/// Rasterising and blending a gradient, and any other shape or a text.
const GRADIENT_COST: f64 = 0.3;
const RASTER_COST: f64 = 0.1;
/// One pass of a motion blur.
const STREAK_COST: f64 = 2.0;
/// Masking an element.
const MASK_COST: f64 = 0.2;
/// Stroking one dash, and drawing one moving character, in pixels.
const DASH_PIXELS: f64 = 3000.0;
const CHARACTER_PIXELS: f64 = 500.0;

/// Splits each of `segments` into two, four or more parts where its passes take it over `segment_pixels`, unless the
/// render would have too many segments.
pub fn split_by_passes(
    timeline: &Timeline,
    segments: Vec<FrameRange>,
    settings: CutSettings,
) -> Vec<FrameRange> {
    let interval = timeline.composition.encoding.keyframe_interval;
    let interval = u64::from(interval.unwrap_or(1)).max(1);
    let shortest = MIN_FRAMES.max(timeline.frames.div_ceil(MAX_SEGMENTS));
    let base = frame_pixels(timeline);
    let mut split = Vec::new();
    for &segment in &segments {
        let (frames, passes) = (segment.count(), mean_pass_pixels(timeline, segment));
        let fitting = settings.segment_pixels / base.saturating_add(passes);
        let mut length = frames;
        while passes > 0 && length > fitting && length / 2 >= shortest {
            length = length.div_ceil(2);
        }
        if length == frames {
            split.push(segment);
            continue;
        }
        split.extend(moved(shorten(frames, interval, length), segment));
    }
    if split.len() as u64 > MAX_SEGMENTS {
        return segments;
    }
    split
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "an estimate, never negative"
)]
fn mean_pass_pixels(timeline: &Timeline, segment: FrameRange) -> u64 {
    let evaluate = |offset| timeline.evaluate(FrameIndex(segment.start + offset));
    let first = evaluate(0).scene;
    let middles = (0..SAMPLES).map(|part| segment.count() * (2 * part + 1) / (2 * SAMPLES));
    let pixels: f64 = middles
        .map(|at| pass_pixels(timeline, &evaluate(at), &first))
        .sum();
    pixels as u64 / SAMPLES
}

/// The cost of drawing a frame, in pixels. Layers that are the same in `earlier` are drawn once, and do not count.
fn pass_pixels(
    timeline: &Timeline,
    Evaluated { scene, elements }: &Evaluated,
    earlier: &Scene,
) -> f64 {
    let canvas = f64::from(scene.width) * f64::from(scene.height);
    let area = |layer: &Layer| (layer.size.0 * layer.size.1 * layer.detail.powi(2)).min(canvas);
    let earlier_layers = earlier.layers().map(Some).chain(std::iter::repeat(None));
    let layers = scene.layers().zip(elements).zip(earlier_layers);
    let layers = layers.filter(|((layer, _), earlier)| *earlier != Some(layer));
    let layers = layers.map(|((layer, element), earlier)| {
        let nested = layer.nested.as_ref().map_or(0.0, |nested| {
            let earlier = earlier.and_then(|layer| layer.nested.as_ref());
            pass_pixels(
                timeline,
                nested,
                earlier.map_or(scene, |earlier| &earlier.scene),
            )
        });
        let element = element.and_then(|index| timeline.composition.elements.get(index));
        if let Some(passes) = element.and_then(|element| streak_passes(element, layer)) {
            return nested + area(layer) * (passes as f64 * STREAK_COST + PASS_COST);
        }
        let look = element.and_then(Element::look);
        let effects = look.map_or(&[][..], |look| &look.effects);
        let others = layer.passes.len().saturating_sub(effects.len())
            + usize::from(is_rotated(layer))
            + usize::from(layer.backdrop.is_some());
        let raster = match (&layer.graphic, layer.content) {
            (Some(graphic), _) if matches!(graphic.fill, Fill::Gradient(_)) => GRADIENT_COST,
            (_, Content::Shape | Content::Text { .. }) => RASTER_COST,
            (_, Content::Scene { .. }) => PASS_COST,
            _ => 0.0,
        };
        let effects: f64 = effects
            .iter()
            .map(|effect| measured("effect", effect.kind.name))
            .sum();
        nested
            + area(layer) * (effects + others as f64 * PASS_COST + raster)
            + layer.graphic.as_deref().and_then(dashes).unwrap_or(0.0) * DASH_PIXELS
            + layer.units.len() as f64 * CHARACTER_PIXELS
    });
    let transitions = scene.nodes.iter().filter_map(|node| match node {
        Node::Change(change) if change.mask_mode().is_some() => {
            let layer = change
                .from
                .as_ref()
                .filter(|_| !earlier.nodes.contains(node))?;
            Some(area(layer) * MASK_COST)
        }
        Node::Change(change) => Some(
            change.part.width * change.part.height * measured("transition", change.transition.name),
        ),
        Node::Layer(_) => None,
    });
    layers.chain(transitions).sum()
}

/// The passes of its motion blur, if `layer` is the one that smears `element`, and perhaps its neighbours.
pub(super) fn streak_passes(element: &Element, layer: &Layer) -> Option<usize> {
    let wraps_itself = layer.nested.as_ref()?.elements.first() == Some(&Some(element.index));
    match &layer.passes[..] {
        [Pass::Filter { filter, .. }]
            if wraps_itself && element.visual()?.motion_blur > Some(0.0) =>
        {
            Some(filter.operations.len() - 1)
        }
        _ => None,
    }
}

fn measured(kind: &str, name: &str) -> f64 {
    let key = format!("{kind}:{name}\t");
    let cost = CATALOGUE_COSTS
        .lines()
        .find_map(|line| line.strip_prefix(&key)?.parse().ok());
    cost.unwrap_or(PASS_COST)
}

fn dashes(graphic: &Graphic) -> Option<f64> {
    let pattern = &graphic.stroke.as_ref()?.dashes;
    let period = Some(pattern.iter().sum::<f64>()).filter(|period| *period > 0.0)?;
    let length = graphic.path.as_ref()?.curves().perimeter(period);
    Some(length / period * pattern.len() as f64 / 2.0)
}

fn is_rotated(layer: &Layer) -> bool {
    let y = |x| layer.transform.apply((x, 0.0)).1;
    !layer.transform.is_affine() || (y(layer.size.0) - y(0.0)).abs() > 0.01
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::FrameTable;
    use crate::plan::cut;
    use crate::testing::{picture, timeline, try_resolve, video};

    const SETTINGS: CutSettings = CutSettings {
        segment_frames: 0,
        segment_pixels: 375_000_000,
        encoder_threads: 0,
        parallel_audio: false,
    };

    /// The segment lengths of 24 s of 1080p video, with `element` on top from 8 s to 12 s.
    fn lengths(mut element: Value, interval: Option<u32>) -> Vec<u64> {
        let clip = || video(1920, 1080, FrameTable::constant(30, 1, 720));
        let source = match element["type"].as_str() {
            Some("image") => picture(1920, 1080),
            _ => clip(),
        };
        let common = json!({"id": "top", "source_url": "http://host/top", "time": 8, "duration": 4, "z_index": 1});
        for (name, value) in common.as_object().unwrap() {
            element[name] = value.clone();
        }
        let body = json!({
            "width": 1920, "height": 1080, "duration": 24, "frame_rate": 30,
            "encoding": {"keyframe_interval": interval},
            "elements": [{"type": "video", "source_url": "http://host/clip"}, element],
        });
        let timeline = timeline(&body, vec![clip(), source]);
        let rate = timeline.composition.frame_rate;
        let grid = cut(720, frame_pixels(&timeline), rate, interval, SETTINGS);
        let segments = split_by_passes(&timeline, grid, SETTINGS);
        assert!(segments.windows(2).all(|pair| pair[0].end == pair[1].start));
        segments.iter().map(|segment| segment.count()).collect()
    }

    fn around(parts: &[u64]) -> Vec<u64> {
        [&[120, 120], parts, &[120, 120, 120]].concat()
    }

    fn effects(count: usize) -> Value {
        json!(vec![json!({"type": "vhs"}); count])
    }

    #[test]
    fn only_segments_with_costly_passes_are_split() {
        let cases: [(Value, &[u64]); 7] = [
            (json!({"type": "video"}), &[120]),
            (json!({"type": "video", "contrast": 20}), &[120]),
            (
                json!({"type": "video", "contrast": 20, "z_rotation": 1}),
                &[60; 2],
            ),
            (
                json!({"type": "video", "contrast": 20, "y_rotation": 5}),
                &[60; 2],
            ),
            (json!({"type": "video", "effects": effects(5)}), &[15; 8]),
            (
                json!({"type": "video", "effects": effects(5), "width": "25%", "height": "25%"}),
                &[120],
            ),
            (
                json!({"type": "image", "contrast": 20, "z_rotation": 1}),
                &[120],
            ),
        ];
        for (element, parts) in cases {
            assert_eq!(lengths(element.clone(), None), around(parts), "{element}");
        }
    }

    #[test]
    fn animated_shapes_and_text_shorten_segments() {
        let width = json!([{"time": 0, "value": 1000}, {"time": 2, "value": 1920}]);
        let gradient = json!({"type": "shape", "path": "M0 0H9V9H0Z", "fill": "linear-gradient(#f008, #00f8)", "height": 1080, "duration": 2});
        let mut growing = gradient.clone();
        growing["keyframes"] = json!({"width": width});
        let dashed = json!({"type": "shape", "path": "M0 0L100 100", "stroke": "red", "stroke_dash": [0.008, 0.008], "duration": 2,
            "trim_keyframes": [{"time": 0, "end": 0}, {"time": 2, "end": 1}]});
        let text = json!({"type": "text", "text": "a".repeat(10_000), "font_size": 8, "duration": 2,
            "motion": [{"type": "fade", "scope": "character", "duration": 2}]});
        for (element, count, longest) in [
            (gradient, 60, 60),
            (growing, 60, 15),
            (dashed, 1, 15),
            (text, 1, 30),
        ] {
            let body = json!({"width": 1920, "height": 1080, "elements": vec![element; count]});
            let whole = vec![FrameRange::new(0, 60).unwrap()];
            let (mut timeline, _) = try_resolve(&body, Vec::new()).unwrap();
            for lines in timeline.texts.iter_mut().flatten() {
                lines.units = 10_000;
            }
            let segments = split_by_passes(&timeline, whole, SETTINGS);
            assert_eq!(
                segments[0].count(),
                longest,
                "{}",
                body["elements"][0]["type"]
            );
        }
    }

    #[test]
    fn split_segments_keep_the_keyframe_interval() {
        let element = json!({"type": "video", "contrast": 20, "z_rotation": 1});
        assert_eq!(lengths(element.clone(), Some(40)), around(&[40; 3]));
        assert_eq!(lengths(element, Some(120)), around(&[60; 2]));
    }
}
