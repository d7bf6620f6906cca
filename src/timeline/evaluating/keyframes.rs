//! An element with its keyframed fields set to their values at one time.

use std::borrow::Cow;

use framelane_composition::sample::Sample;
use framelane_composition::time::MediaTime;
use framelane_composition::{Aspect, Counter, Element, Keyframe, Visual};

use super::held;
use super::offset_path;
use crate::Timeline;
use crate::data::boxes;

type Track<T> = Option<Vec<Keyframe<T>>>;

impl Timeline {
    /// `None`: its crops leave nothing of it, or its `offset_path` has no point.
    pub(crate) fn animated<'a>(
        &self,
        element: &'a Element,
        at: MediaTime,
    ) -> Option<Cow<'a, Element>> {
        let viewport = || self.viewport(element, at);
        offset_path::follow(self, self.keyframed(element, at)?, at, viewport)
    }

    /// The same before its `offset_path` applies.
    pub(crate) fn keyframed<'a>(
        &self,
        element: &'a Element,
        at: MediaTime,
    ) -> Option<Cow<'a, Element>> {
        let mut reflowed = Cow::Borrowed(element);
        if let Some(bounds) = held::reflowed_bounds(self, element, at) {
            boxes::place(reflowed.to_mut().visual_mut()?, bounds);
        }
        if !element.is_animated() {
            return Some(reflowed);
        }
        let seconds = (held::keyframe_time(self, element, at) - element.common().time).as_f64();
        let mut sample = Sample::at(seconds, self.canvas_at(element, Some(at)));
        let mut animated = reflowed.into_owned();
        if let Some(keys) = &element.common().keyframes {
            keys.apply(&mut animated, &sample);
            if keys.tracks(&[Aspect::Decoration]).next().is_some() {
                let size = self.placement(&animated).map(|placement| placement.size);
                sample.shorter_side = size.map(|(width, height)| width.min(height));
                keys.apply(&mut animated, &sample);
            }
        }
        if let Some(look) = animated.look_mut() {
            if (look.crop_left + look.crop_right).max(look.crop_top + look.crop_bottom) >= 1.0 {
                return None;
            }
            for effect in &mut look.effects {
                let intensity = effect
                    .track()
                    .and_then(|keys| sample.within(keys, 0.0, 1.0));
                effect.intensity = intensity.unwrap_or(effect.intensity);
            }
        }
        self.aim(element, animated.visual_mut()?, at);
        Some(Cow::Owned(animated))
    }

    /// The value of a counter with keyframes. It never passes a keyframe's value.
    pub(crate) fn keyframed_count(
        &self,
        element: &Element,
        counter: &Counter,
        at: MediaTime,
    ) -> Option<f64> {
        let track = counter.track()?;
        let (start, end) = self.span(element)?;
        // A count that ends with its element ends on the last frame.
        let is_last = at >= self.nearest_moment(element, end)?;
        let seconds = (if is_last { end } else { at } - start).as_f64();
        let between = Keyframe::between(track, seconds)?;
        let progress = between.progress.clamp(0.0, 1.0);
        Some(track[between.from].value * (1.0 - progress) + track[between.to].value * progress)
    }

    /// Whether keyframes are changing the size at which an image's source is shown: its own, or a scene's `zoom`.
    pub(crate) fn is_resizing(&self, image: &Element, at: MediaTime) -> bool {
        let is_changing = |element: &Element, aspects: &[Aspect]| {
            let common = element.common();
            let seconds = (at - common.time).as_f64();
            let mut tracks = common
                .keyframes
                .iter()
                .flat_map(|keys| keys.tracks(aspects));
            tracks.any(|track| track.is_changing(seconds))
        };
        let own = [Aspect::Width, Aspect::Height, Aspect::Zoom, Aspect::Crop];
        is_changing(image, &own)
            || self
                .composition
                .ancestors(image)
                .any(|scene| is_changing(scene, &[Aspect::Zoom]))
    }

    /// An element's placement at one time, or after its last keyframe and reflow.
    pub(crate) fn sized<'a>(
        &self,
        element: &'a Element,
        at: Option<MediaTime>,
        canvas: (f64, f64),
    ) -> Option<Cow<'a, Visual>> {
        let mut visual = Cow::Borrowed(element.visual()?);
        let bounds = match at {
            Some(at) => held::reflowed_bounds(self, element, at),
            None => self.boxes.reflow.bounds(element.index, None),
        };
        if let Some(bounds) = bounds {
            boxes::place(visual.to_mut(), bounds);
        }
        if let Some(keys) = &element.common().keyframes {
            let at = at.map(|at| held::keyframe_time(self, element, at));
            let seconds = at.map_or(f64::MAX, |at| (at - element.common().time).as_f64());
            keys.apply(visual.to_mut(), &Sample::at(seconds, canvas));
        }
        Some(visual)
    }
}

/// The placement that an animated element is rasterised for, so that its frames share one raster: its final position
/// and rotation. `None`: its transform has no keyframes.
pub(crate) fn settled(element: &Element, at: MediaTime) -> Option<Visual> {
    let common = element.common();
    if !common.animates(&[Aspect::Position, Aspect::Rotation, Aspect::Scale]) {
        return None;
    }
    let visual = element.visual()?;
    let Some(keys) = &common.keyframes else {
        // The caller places its targets.
        return Some(visual.clone());
    };
    let seconds = (at - common.time).as_f64();
    Some(Visual {
        x: last(&keys.x).unwrap_or(visual.x),
        y: last(&keys.y).unwrap_or(visual.y),
        x_rotation: last(&keys.x_rotation).unwrap_or(visual.x_rotation),
        y_rotation: last(&keys.y_rotation).unwrap_or(visual.y_rotation),
        z_rotation: last(&keys.z_rotation).unwrap_or(visual.z_rotation),
        x_scale: raster_scale(&keys.x_scale, seconds, visual.x_scale),
        y_scale: raster_scale(&keys.y_scale, seconds, visual.y_scale),
        scale: raster_scale(&keys.scale, seconds, visual.scale),
        ..visual.clone()
    })
}

/// Sets the keyframe times that are percentages of the element's `length`. Returns the path of a track that this left out of
/// order, and whose times are now clamped.
pub(crate) fn resolve_percentages(element: &mut Element, length: MediaTime) -> Option<String> {
    let mut clamped = None;
    element.visit_key_times(|path, times| {
        let mut previous = MediaTime::ZERO;
        for key in times {
            let time = key
                .fraction
                .map_or(key.time, |fraction| length.times(fraction));
            if time < previous {
                clamped.get_or_insert_with(|| path.to_owned());
            }
            previous = previous.max(time);
            key.time = previous;
        }
    });
    clamped
}

pub(crate) fn last<T: Copy>(track: &Track<T>) -> Option<T> {
    Some(track.as_ref()?.last()?.value)
}

/// Between two keyframes, the larger of their scales, but at most the next power of two.
fn raster_scale(track: &Track<f64>, seconds: f64, scale: f64) -> f64 {
    let track = track.as_deref().unwrap_or_default();
    let next = track.partition_point(|key| key.at.time.as_f64() <= seconds);
    let Some([from, to]) = track.get(next.saturating_sub(1)..=next) else {
        return scale;
    };
    from.value
        .abs()
        .max(to.value.abs())
        .min(raster_step(scale))
        .copysign(scale)
}

/// The next power of two, at least 1: frames at similar scales share a raster.
pub(crate) fn raster_step(scale: f64) -> f64 {
    libm::exp2(libm::log2(scale.abs().max(1.0)).ceil())
}
