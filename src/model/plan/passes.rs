//! Splits segments whose compositing passes would occupy a slot for long.
//!
//! Each segment is judged alone, so adding an effect to one clip moves no other boundary, and the segment cache still
//! hits for the rest of the video.

use framelane_types::{FrameIndex, FrameRange};

use super::segments::{CutSettings, MAX_SEGMENTS, frame_pixels, shorten};
use crate::scene::{Layer, Scene};
use crate::timeline::Timeline;

/// Frames of a segment whose scenes are evaluated.
const SAMPLES: u64 = 4;
/// Segments are not split below this length: keyframes and decoder pre-roll would dominate.
const MIN_FRAMES: u64 = 15;
/// The cost of a typical pass over that of decoding and encoding the same pixels (`make bench FIELDS=1`).
const PASS_COST: f64 = 0.5;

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
        let parts = shorten(frames, interval, length).into_iter();
        split.extend(parts.filter_map(|part| {
            FrameRange::new(segment.start + part.start, segment.start + part.end)
        }));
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
    let scene = |offset| timeline.evaluate(FrameIndex(segment.start + offset)).scene;
    let first = scene(0);
    let middles = (0..SAMPLES).map(|part| segment.count() * (2 * part + 1) / (2 * SAMPLES));
    let pixels: f64 = middles.map(|at| pass_pixels(&scene(at), &first)).sum();
    (pixels * PASS_COST) as u64 / SAMPLES
}

/// The pixels that the passes of `scene` process. Layers that are the same in `earlier` are drawn once, and do not count.
fn pass_pixels(scene: &Scene, earlier: &Scene) -> f64 {
    let canvas = f64::from(scene.width) * f64::from(scene.height);
    let mut earlier = earlier.layers();
    let changed = scene
        .layers()
        .filter(|&layer| earlier.next() != Some(layer));
    changed
        .map(|layer| {
            let area = layer.size.0 * layer.size.1 * layer.detail.powi(2);
            let passes = layer.passes.len() + usize::from(is_rotated(layer));
            area.min(canvas) * f64::from(u32::try_from(passes).unwrap_or(u32::MAX))
        })
        .sum()
}

fn is_rotated(layer: &Layer) -> bool {
    let y = |x| layer.transform.apply((x, 0.0)).1;
    !layer.transform.is_affine() || (y(layer.size.0) - y(0.0)).abs() > 0.01
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::plan::cut;
    use crate::timeline::FrameTable;
    use crate::timeline::testing::{picture, timeline, video};

    const SETTINGS: CutSettings = CutSettings {
        segment_frames: 0,
        segment_pixels: 375_000_000,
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
            (json!({"type": "video", "effects": effects(5)}), &[30; 4]),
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
    fn split_segments_keep_the_keyframe_interval() {
        let element = json!({"type": "video", "contrast": 20, "z_rotation": 1});
        assert_eq!(lengths(element.clone(), Some(40)), around(&[40; 3]));
        assert_eq!(lengths(element, Some(120)), around(&[60; 2]));
    }
}
