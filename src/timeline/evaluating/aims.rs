//! The values of `x`, `y` and `focus` that are points on other elements.

use framelane_composition::aim::{Aim, AimedField};
use framelane_composition::time::MediaTime;
use framelane_composition::{Aspect, Element, Keyframe, Length, Visual};

use super::poses::{DrawnPose, Space};
use crate::Timeline;

type Point = (f64, f64);

impl Timeline {
    /// Sets those of `x` and `y` in `visual` that `follower` takes from targets.
    pub(crate) fn aim(&self, follower: &Element, visual: &mut Visual, at: MediaTime) {
        if follower.aims().is_empty() {
            return;
        }
        let keys = follower.common().keyframes.as_ref();
        let x_track = keys.and_then(|keys| keys.x.as_deref());
        let y_track = keys.and_then(|keys| keys.y.as_deref());
        let (width, height) = self.canvas_at(follower, Some(at));
        let point = |length: Length| (length.pixels(width), length.pixels(height));
        if let Some((x, _)) = self.aimed(follower, AimedField::X, x_track, point, at) {
            visual.x = Length::Px(x);
        }
        if let Some((_, y)) = self.aimed(follower, AimedField::Y, y_track, point, at) {
            visual.y = Length::Px(y);
        }
    }

    /// The `focus` of a scene that takes it from targets, in fractions of its box. Their poses depend on the scene's
    /// keyframes, so this is no part of [`Self::keyframed`].
    pub(crate) fn aimed_focus(&self, scene: &Element, at: MediaTime) -> Option<Point> {
        scene
            .aims()
            .last()
            .filter(|aim| aim.field == AimedField::Focus)?;
        let keys = scene.common().keyframes.as_ref();
        let track = keys.and_then(|keys| keys.focus.as_deref());
        let (width, height) = self.scene_box(scene, Some(at))?;
        let point = |(x, y): Point| (x * width, y * height);
        let (x, y) = self.aimed(scene, AimedField::Focus, track, point, at)?;
        (width > 0.0 && height > 0.0)
            .then_some(((x / width).clamp(0.0, 1.0), (y / height).clamp(0.0, 1.0)))
    }

    /// The value of `track` in pixels, with both of its current keyframes evaluated at `at`, or else that of the target in
    /// the field. `point` converts a keyframe's own value.
    fn aimed<T: Copy>(
        &self,
        follower: &Element,
        field: AimedField,
        track: Option<&[Keyframe<T>]>,
        point: impl Fn(T) -> Point,
        at: MediaTime,
    ) -> Option<Point> {
        let aims = follower.aims();
        let target = |key: Option<usize>| {
            let found = aims.binary_search_by_key(&(field, key), |aim| (aim.field, aim.key));
            self.target_point(follower, &aims[found.ok()?], at)
        };
        let Some(track) = track else {
            return target(None);
        };
        let value = |key: usize| target(Some(key)).unwrap_or(point(track[key].value));
        let between = Keyframe::between(track, (at - follower.common().time).as_f64())?;
        let from = value(between.from);
        if between.progress == 0.0 {
            return Some(from);
        }
        let to = value(between.to);
        let mix = |from: f64, to: f64| from + (to - from) * between.progress;
        Some((mix(from.0, to.0), mix(from.1, to.1)))
    }

    /// The point of `aim` in the follower's coordinates. `None`: the target has no box, or the point is behind the camera.
    fn target_point(&self, follower: &Element, aim: &Aim, at: MediaTime) -> Option<Point> {
        let target = self.composition.element(&aim.target.of)?;
        let space = match aim.field {
            AimedField::X | AimedField::Y => Space::Follower(follower),
            AimedField::Focus => Space::Content(Some(follower.index)),
        };
        let pose = self.drawn_pose(target, space, at)?;
        let in_box = anchor(aim, target, &pose)?;
        let (x, y) = pose.transform.apply(in_box);
        (pose.transform.weight(in_box) > 0.0 && (x + y).is_finite()).then_some((x, y))
    }
}

/// The point of `aim` in the target's box. Anchors refer to a size that the request states or a border shows, and otherwise
/// to the content.
fn anchor(aim: &Aim, target: &Element, pose: &DrawnPose) -> Option<Point> {
    let visual = target.visual()?;
    let common = target.common();
    let is_boxed = |field: &str, aspect: Aspect| {
        common.stated.has(field) || common.animates(&[aspect]) || visual.border_color.is_some()
    };
    let [mut left, mut top, mut right, mut bottom] = pose.content;
    if is_boxed("width", Aspect::Width) {
        (left, right) = (0.0, pose.size.0);
    }
    if is_boxed("height", Aspect::Height) {
        (top, bottom) = (0.0, pose.size.1);
    }
    let x = aim.target.x_anchor.pixels(right - left);
    let y = aim.target.y_anchor.pixels(bottom - top);
    // A flip mirrors the content, but not the anchors.
    Some((
        if visual.flip_horizontal {
            right - x
        } else {
            left + x
        },
        if visual.flip_vertical {
            bottom - y
        } else {
            top + y
        },
    ))
}
