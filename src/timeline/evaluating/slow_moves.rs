//! A shape that creeps, such as the progress bar of an hour's video, moves in steps that nobody can see. The frames in
//! between are then equal, and are neither drawn nor encoded again.

use framelane_composition::time::MediaTime;
use framelane_composition::{Curve, CurveName, Element, ElementKind, Keyframe, Length, Visual};

use super::nesting::View;
use crate::Timeline;

/// The longest step, in output pixels.
const STEP: f64 = 0.25;
/// The highest speed that is stepped, in output pixels per frame.
const MAX_SPEED: f64 = 1.0 / 16.0;

impl Timeline {
    /// Sets the position, size and scale in `animated` to those at the start of the current step, if `element` has steps.
    pub(crate) fn step_slow_move(
        &self,
        element: &Element,
        animated: &mut Visual,
        at: MediaTime,
        view: View<'_>,
    ) {
        let canvas = self.canvas_at(element, Some(at));
        if let Some(start) = self.step_start(element, at, view, canvas)
            && let Some(held) = self.sized(element, Some(start), canvas)
        {
            (animated.x, animated.y) = (held.x, held.y);
            (animated.width, animated.height) = (held.width, held.height);
            (animated.x_scale, animated.y_scale) = (held.x_scale, held.y_scale);
            animated.scale = held.scale;
        }
    }

    #[expect(clippy::cast_possible_truncation, reason = "nanoseconds of an output")]
    fn step_start(
        &self,
        element: &Element,
        at: MediaTime,
        view: View<'_>,
        canvas: (f64, f64),
    ) -> Option<MediaTime> {
        let (keys, visual) = (element.common().keyframes.as_ref()?, element.visual()?);
        let mut movement = Movement {
            seconds: (at - element.common().time).as_f64(),
            frame: self.time_of(1).as_f64(),
            since: 0.0,
            speed: 0.0,
        };
        let (x_scale, y_scale) = visual.scales();
        for (track, axis, scale) in [
            (&keys.x, canvas.0, 1.0),
            (&keys.y, canvas.1, 1.0),
            (&keys.width, canvas.0, x_scale * leverage(visual.x_anchor)),
            (&keys.height, canvas.1, y_scale * leverage(visual.y_anchor)),
        ] {
            movement.add(track.as_deref(), |length: Length| {
                length.pixels(axis) * scale
            });
        }
        let scales = [&keys.x_scale, &keys.y_scale, &keys.scale];
        match scales.iter().filter(|track| track.is_some()).count() {
            0 => {}
            // Animated factors would multiply each other's speed.
            1 if keys.width.is_none() && keys.height.is_none() => {
                let (width, height) = self.placement(element)?.size;
                let width = reach(visual.x_anchor, width);
                let height = reach(visual.y_anchor, height);
                let both = (width * visual.x_scale.abs()).max(height * visual.y_scale.abs());
                for (track, length) in
                    scales
                        .into_iter()
                        .zip([width * visual.scale, height * visual.scale, both])
                {
                    movement.add(track.as_deref(), |factor: f64| factor * length);
                }
            }
            _ => return None,
        }
        let speed = movement.speed * view.scale;
        if speed <= 0.0 || speed > MAX_SPEED || !self.may_step(element, view) {
            return None;
        }
        let length = (STEP / speed).floor() * movement.frame;
        let steps = ((movement.seconds - movement.since) / length + 1e-6).floor();
        let start = ((movement.since + steps * length) * 1e9).ceil();
        (steps >= 0.0 && start.is_finite())
            .then(|| element.common().time + MediaTime::from_nanos(start as i64))
    }

    /// Whether nothing magnifies the steps of a shape, and nothing else has to keep pace with it.
    fn may_step(&self, shape: &Element, view: View<'_>) -> bool {
        let composition = &self.composition;
        view.scale == self.output_view().scale
            && shape.aims().is_empty()
            && shape.offset_path().is_none()
            && self.boxes.reflow.bounds(shape.index, None).is_none()
            && !composition.is_grouped(shape)
            && !composition.is_offset_path(shape)
            && !composition.is_aim_target(shape)
    }
}

/// Whether it is a shape with keyframes, the only kind that is stepped.
pub(crate) fn is_keyframed_shape(element: &Element) -> bool {
    matches!(element.kind, ElementKind::Shape(_)) && element.common().keyframes.is_some()
}

/// The length of a `side`, or the distance from the `anchor` to its farther end if that is more.
fn reach(anchor: Length, side: f64) -> f64 {
    let anchor = anchor.pixels(side);
    side.max(anchor).max(side - anchor)
}

/// The most that an edge moves when its side grows by one unit. An anchor in percent moves with that side.
fn leverage(anchor: Length) -> f64 {
    match anchor {
        Length::Percent(_) => reach(anchor, 1.0),
        Length::Px(_) => 1.0,
    }
}

/// What the current spans of an element's tracks add up to.
struct Movement {
    /// The element's own time.
    seconds: f64,
    /// The seconds of a frame.
    frame: f64,
    /// The time of the latest keyframe.
    since: f64,
    /// The most that an edge moves in a frame, in layout units.
    speed: f64,
}

impl Movement {
    fn add<T: Copy>(&mut self, track: Option<&[Keyframe<T>]>, pixels: impl Fn(T) -> f64) {
        let Some((track, between)) =
            track.and_then(|track| Some((track, Keyframe::between(track, self.seconds)?)))
        else {
            return;
        };
        let (from, to) = (&track[between.from], &track[between.to]);
        let (start, end) = (from.at.time.as_f64(), to.at.time.as_f64());
        if start <= self.seconds + 1e-9 {
            self.since = self.since.max(start);
        }
        let distance = (pixels(to.value) - pixels(from.value)).abs();
        if distance > 0.0 {
            self.speed += distance * largest_share(to.at.easing, self.frame / (end - start));
        }
    }
}

/// The largest share of the distance that a curve covers in a `frame`, which is a fraction of its duration.
fn largest_share(curve: Curve, frame: f64) -> f64 {
    const SAMPLES: u32 = 16;
    /// For a peak between two samples.
    const MARGIN: f64 = 1.25;
    match curve {
        Curve::Named(CurveName::Linear) => frame,
        Curve::Named(CurveName::Hold) => 0.0,
        _ => {
            let share = |start: f64, length: f64| {
                (curve.apply(start + length) - curve.apply(start)).abs() * frame / length
            };
            let part = 1.0 / f64::from(SAMPLES);
            let means = (0..SAMPLES).map(|n| share(f64::from(n) * part, part));
            // Circular and Bézier curves can be vertical there.
            let steepest = [0.0, 0.5 - frame / 2.0, 1.0 - frame].map(|start| share(start, frame));
            MARGIN * means.chain(steepest).fold(0.0, f64::max)
        }
    }
}

#[cfg(test)]
mod tests {
    use framelane_types::FrameIndex;
    use serde_json::{Value, json};

    use crate::testing::timeline;

    /// The right edge of the first element in each frame of a minute at 10 fps, and one frame after it.
    fn edges(elements: Value, render_scale: f64) -> Vec<f64> {
        let mut body =
            json!({"width": 640, "height": 360, "frame_rate": 10, "render_scale": render_scale});
        body["elements"] = elements;
        let timeline = timeline(&body, Vec::new());
        let edge = |frame| {
            let shown = timeline.evaluate(FrameIndex(frame));
            let (layer, _) = shown
                .all_layers()
                .into_iter()
                .find(|(_, element)| *element == Some(0))
                .unwrap();
            layer.transform.apply(layer.size).0
        };
        (0..=600).map(edge).collect()
    }

    fn bar(field: &str, values: [f64; 2], easing: &str) -> Value {
        json!({"type": "shape", "shape": "rectangle", "id": "bar", "x": 100, "x_anchor": 0, "width": 100, "height": 8, "duration": 61,
            "keyframes": {field: [{"time": 0, "value": values[0]}, {"time": 60, "value": values[1], "easing": easing}]}})
    }

    fn moves(edges: &[f64]) -> usize {
        edges.array_windows().filter(|[a, b]| a != b).count()
    }

    #[test]
    fn a_slow_shape_lags_by_less_than_a_quarter_pixel_and_arrives_exactly() {
        for field in ["x", "width", "x_scale", "scale"] {
            for (easing, curve, most_moves) in [
                ("linear", (|t| t) as fn(f64) -> f64, 50),
                ("quad_out", |t| t * (2.0 - t), 150),
            ] {
                let edges = edges(json!([bar(field, [100.0, 112.0], easing)]), 1.0);
                for (frame, edge) in edges.iter().enumerate() {
                    let lag = 200.0 + 12.0 * curve(frame as f64 / 600.0) - edge;
                    assert!(
                        (-1e-6..0.25).contains(&lag),
                        "{field}, {easing}, frame {frame}: {lag}"
                    );
                }
                assert!((edges[600] - 212.0).abs() < 1e-9);
                assert!(
                    moves(&edges) <= most_moves,
                    "{field}, {easing}: {}",
                    moves(&edges)
                );
            }
        }
    }

    #[test]
    fn a_small_shape_with_a_distant_anchor_moves_as_fast_as_its_edges() {
        for (field, values, anchor, travel) in [
            ("scale", [100.0, 160.0], json!(-300), 308.0 * 0.6),
            ("x_scale", [100.0, 160.0], json!(308), -300.0 * 0.6),
            ("width", [8.0, 12.0], json!("-4000%"), 4.0 * 41.0),
        ] {
            let mut dot = bar(field, values, "linear");
            dot["x"] = json!(if travel > 0.0 { 20 } else { 620 });
            dot["width"] = json!(8);
            dot["x_anchor"] = anchor;
            for [from, to] in edges(json!([dot]), 1.0).array_windows() {
                assert!(
                    (to - from - travel / 600.0).abs() < 1e-6,
                    "{field}: {from} to {to}"
                );
            }
        }
    }

    #[test]
    fn faster_shapes_texts_and_targets_move_in_every_frame() {
        let slow = bar("x", [100.0, 124.0], "linear");
        let text =
            json!({"type": "text", "text": "a", "duration": 61, "keyframes": slow["keyframes"]});
        let follower = json!({"type": "text", "text": "a", "duration": 61, "x": {"of": "bar"}});
        for (elements, render_scale) in [
            (json!([bar("x", [100.0, 140.0], "linear")]), 1.0),
            (json!([slow]), 2.0),
            (json!([text]), 1.0),
            (json!([slow, follower]), 1.0),
        ] {
            assert_eq!(
                moves(&edges(elements.clone(), render_scale)),
                600,
                "{elements}"
            );
        }
    }
}
