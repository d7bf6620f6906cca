//! Keyframes of blurs, shadows, effects and counters.

use super::Timeline;
use crate::composition::added::{MAX_BLUR, Property, Track};
use crate::composition::time::MediaTime;
use crate::composition::{Element, ElementKind, Keyframe, Length};

impl Timeline {
    /// Sets the field of `track` to its value at `seconds`. The `element` has its size at that time. Easing may overshoot,
    /// so the value is clamped to the field's range.
    pub(super) fn apply_track(
        &self,
        element: &mut Element,
        track: &Track,
        seconds: f64,
    ) -> Option<()> {
        let value =
            |axis| Keyframe::interpolate(&track.keys, seconds, |length| length.pixels(axis));
        let of_shorter_side = |element: &Element| {
            let (width, height) = self.placement(element)?.size;
            value(width.min(height))
        };
        match track.property {
            Property::FilterBlur => {
                element.visual_mut()?.added_mut()?.filter_blur = value(0.0)?.clamp(0.0, MAX_BLUR);
            }
            Property::BackdropBlur => {
                let sigma = value(0.0)?.clamp(0.0, MAX_BLUR);
                match &mut element.kind {
                    ElementKind::Shape(shape) => shape.backdrop_blur = sigma,
                    ElementKind::Scene(scene) => scene.backdrop_blur = sigma,
                    _ => {}
                }
            }
            Property::ShadowBlur => {
                element.visual_mut()?.shadow_blur = Length::Px(of_shorter_side(element)?.max(0.0));
            }
            Property::ShadowX => {
                element.visual_mut()?.shadow_x = Length::Px(of_shorter_side(element)?);
            }
            Property::ShadowY => {
                element.visual_mut()?.shadow_y = Length::Px(of_shorter_side(element)?);
            }
            Property::Intensity(effect) => {
                element.look_mut()?.effects.get_mut(effect)?.intensity =
                    value(0.0)?.clamp(0.0, 1.0);
            }
            // It becomes a text override.
            Property::CounterValue => {}
        }
        Some(())
    }

    /// The value of a counter with keyframes. It never passes a keyframe's value.
    pub(super) fn keyframed_count(&self, element: &Element, at: MediaTime) -> Option<f64> {
        let track = element.visual()?.track(Property::CounterValue)?;
        let (start, end) = self.span(element)?;
        // A count that ends with its element ends on the last frame.
        let is_last = at >= self.nearest_moment(element, end)?;
        let seconds = (if is_last { end } else { at } - start).as_f64();
        let between = Keyframe::between(track, seconds)?;
        let [from, to] = [between.from, between.to].map(|index| track[index].value.pixels(0.0));
        let progress = between.progress.clamp(0.0, 1.0);
        Some(from * (1.0 - progress) + to * progress)
    }
}
