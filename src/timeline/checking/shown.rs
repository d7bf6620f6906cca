//! How many pixels go into a frame, beside those of the canvas.

use std::collections::BTreeMap;

use framelane_composition::Element;
use framelane_composition::time::MediaTime;
use framelane_types::FrameIndex;

use crate::Timeline;
use crate::data::layout;
use crate::evaluating::morph;

/// An element that can be seen.
struct Shown {
    from: MediaTime,
    to: MediaTime,
    moves: bool,
    pixels: u64,
}

/// What is shown at a time, or how that changes.
#[derive(Default)]
struct Load {
    videos: i128,
    pixels: i128,
}

impl Timeline {
    /// The pixels of all sources and texts in the frame that shows most of them: of each its
    /// decoded picture or the part of the canvas that it covers, whichever is larger. Only
    /// frames with a video count, because those with stills alone repeat and are drawn once.
    pub fn most_pixels_shown(&self) -> u64 {
        let elements = self.composition.elements.iter();
        let morphed = self.morphed_areas();
        let shown = |element: &Element| self.shown(element, morphed.get(&element.index).copied());
        let mut changes = BTreeMap::<MediaTime, Load>::new();
        for one in elements.filter_map(shown).filter(|one| one.from < one.to) {
            for (time, sign) in [(one.from, 1), (one.to, -1)] {
                let change = changes.entry(time).or_default();
                change.videos += sign * i128::from(one.moves);
                change.pixels += sign * i128::from(one.pixels);
            }
        }
        let mut load = Load::default();
        let mut most = 0;
        for change in changes.values() {
            load.videos += change.videos;
            load.pixels += change.pixels;
            if load.videos > 0 {
                most = most.max(load.pixels);
            }
        }
        u64::try_from(most).unwrap_or(u64::MAX)
    }

    /// The largest area of the canvas that the ends of a morph give a box, by element index.
    fn morphed_areas(&self) -> BTreeMap<usize, f64> {
        let (width, height) = self.canvas();
        let mut areas = BTreeMap::<usize, f64>::new();
        for morph in &self.morphs {
            let frames = morph.passage.frames;
            for frame in [frames.start, frames.end.saturating_sub(1)] {
                let moves = morph::moves(self, morph, FrameIndex(frame));
                for (element, moved) in moves.into_iter().flatten() {
                    let area = areas.entry(element).or_default();
                    *area = area.max(moved.size.0 * moved.size.1).min(width * height);
                }
            }
        }
        areas
    }

    fn shown(&self, element: &Element, morphed_area: Option<f64>) -> Option<Shown> {
        let visual = element.visual()?;
        let is_static = !self.composition.overrides(element);
        let is_plain = element.scene().is_some_and(|scene| scene.is_plain);
        if !element.is_visible() || is_plain || is_static && visual.opacity <= 0.0 {
            return None;
        }
        let (from, to) = self.drawn_span(element)?;
        let canvas = self.canvas_of(element);
        let placement = layout::place(
            visual,
            canvas,
            self.natural(element, self.tallest(element))?,
        );
        let is_off = layout::is_off_canvas(placement.size, &placement.transform, canvas);
        if is_off && is_static && visual.motion.is_empty() && morphed_area.is_none() {
            return None;
        }
        let (width, height) = placement.size;
        let area = (width * height).clamp(0.0, canvas.0 * canvas.1);
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "a part of the canvas, and no less than nothing"
        )]
        let covered =
            (area.max(morphed_area.unwrap_or(0.0)) * self.composition.render_scale.powi(2)) as u64;
        let source = self.source_of(element.index);
        let decoded = source.and_then(|(_, info)| {
            let video = info.video.as_ref()?;
            Some(u64::from(video.coded_width) * u64::from(video.coded_height))
        });
        Some(Shown {
            from,
            to,
            moves: source.is_some_and(|(_, info)| info.moves()),
            pixels: covered.max(decoded.unwrap_or(0)),
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::testing::{frames, picture, try_resolve, video};

    fn element(kind: &str, time: u32, more: &Value) -> Value {
        let mut element = json!({"type": kind, "time": time, "duration": 2});
        let fields = more.as_object().expect("fields").clone();
        element.as_object_mut().expect("an object").extend(fields);
        element
    }

    #[test]
    fn the_fullest_frame_with_a_video_counts() {
        let large = json!({"source_url": "http://host/v", "width": 10, "height": 10});
        let enlarged = json!({
            "id": "p", "source_url": "http://host/p", "width": 100, "height": 50,
        });
        let text = json!({"text": "a", "width": 20, "height": 10});
        let hidden = json!({"source_url": "http://host/v", "opacity": 0});
        let cases = [
            (vec![element("video", 0, &large)], 64 * 48),
            // Stills alone make equal frames.
            (vec![element("image", 0, &enlarged)], 0),
            (
                vec![
                    element("video", 0, &large),
                    element("image", 1, &enlarged),
                    element("text", 1, &text),
                    element("video", 4, &large),
                ],
                64 * 48 + 100 * 50 + 200,
            ),
            (vec![element("video", 0, &hidden)], 0),
        ];
        for (elements, expected) in cases {
            let sources = elements
                .iter()
                .filter_map(|element| element["source_url"].as_str())
                .collect::<std::collections::BTreeSet<_>>();
            let sources = [
                ("http://host/v", video(64, 48, frames(0, 30, 60))),
                ("http://host/p", picture(8, 4)),
            ]
            .into_iter()
            .filter(|(url, _)| sources.contains(url))
            .map(|(_, info)| info)
            .collect();
            let body = json!({
                "width": 100, "height": 50, "duration": 6, "elements": elements,
            });
            let (timeline, _) = try_resolve(&body, sources).unwrap();
            assert_eq!(timeline.most_pixels_shown(), expected, "{body}");
        }
    }
}
