//! An element with its keyframed fields set to their values at one time.

use std::borrow::Cow;

use super::{Timeline, flex, offset_path};
use crate::composition::time::MediaTime;
use crate::composition::{
    Curve, CurveName, Element, ElementKind, Fill, Keyframe, Keyframes, Length, PictureLook, Rgba,
    Size, Visual,
};

type Track<T> = Option<Vec<Keyframe<T>>>;

impl Timeline {
    /// `None`: its crops leave nothing of it, or its `offset_path` has no point.
    pub(super) fn animated<'a>(
        &self,
        element: &'a Element,
        at: MediaTime,
    ) -> Option<Cow<'a, Element>> {
        let viewport = || self.viewport(element, at);
        offset_path::follow(self, self.keyframed(element, at)?, at, viewport)
    }

    /// The same before its `offset_path` applies.
    pub(super) fn keyframed<'a>(
        &self,
        element: &'a Element,
        at: MediaTime,
    ) -> Option<Cow<'a, Element>> {
        let mut reflowed = Cow::Borrowed(element);
        if let Some(bounds) = self.boxes.reflow.bounds(element.index, Some(at)) {
            flex::place(reflowed.to_mut().visual_mut()?, bounds);
        }
        let Some(keys) = &element.common().keyframes else {
            return Some(reflowed);
        };
        let sample = Sample {
            keys,
            seconds: (at - element.common().time).as_f64(),
        };
        let canvas = self.canvas_at(element, Some(at));
        let original = element;
        let mut element = reflowed.into_owned();
        if let Some(look) = element.look_mut() {
            sample.look(look);
            if (look.crop_left + look.crop_right).max(look.crop_top + look.crop_bottom) >= 1.0 {
                return None;
            }
        }
        if let ElementKind::Text(text) = &mut element.kind {
            let style = &mut text.style;
            style.text_color = sample.color(&keys.text_color).unwrap_or(style.text_color);
            style.stroke_color = sample.color(&keys.stroke_color).or(style.stroke_color);
            style.background_color = sample
                .color(&keys.background_color)
                .or(style.background_color);
        }
        if let ElementKind::Shape(shape) = &mut element.kind {
            shape.stroke = sample.color(&keys.stroke).or(shape.stroke);
            if let Some(color) = sample.color(&keys.fill) {
                shape.fill = Fill::Solid(color);
            }
        }
        if let ElementKind::Scene(scene) = &mut element.kind {
            scene.background_color = sample
                .color(&keys.background_color)
                .unwrap_or(scene.background_color);
        }
        sample.visual(element.visual_mut()?, canvas);
        self.aim(original, element.visual_mut()?, at);
        if keys.border_radius.is_some() {
            let (width, height) = self.placement(&element)?.size;
            let radius = sample.pixels(&keys.border_radius, width.min(height))?;
            element.visual_mut()?.border_radius = Length::Px(radius.max(0.0));
        }
        for track in &original.visual()?.added().tracks {
            self.apply_track(&mut element, track, sample.seconds);
        }
        Some(Cow::Owned(element))
    }

    /// Whether keyframes are changing the size at which an image's source is shown: its own, or a scene's `zoom`.
    pub(super) fn is_resizing(&self, image: &Element, at: MediaTime) -> bool {
        let sample = |element| Sample::of(element, at);
        let zooms = |sample: Sample<'_>| sample.changes(&sample.keys.zoom);
        let resizes = |sample: Sample<'_>| {
            let keys = sample.keys;
            let numbers = [
                &keys.zoom,
                &keys.crop_top,
                &keys.crop_bottom,
                &keys.crop_left,
                &keys.crop_right,
            ];
            sample.changes(&keys.width)
                || sample.changes(&keys.height)
                || numbers.iter().any(|track| sample.changes(track))
        };
        sample(image).is_some_and(resizes)
            || self
                .composition
                .ancestors(image)
                .filter_map(sample)
                .any(zooms)
    }

    /// An element's placement at one time, or after its last keyframe and reflow.
    pub(super) fn sized<'a>(
        &self,
        element: &'a Element,
        at: Option<MediaTime>,
        canvas: (f64, f64),
    ) -> Option<Cow<'a, Visual>> {
        let mut visual = Cow::Borrowed(element.visual()?);
        if let Some(bounds) = self.boxes.reflow.bounds(element.index, at) {
            flex::place(visual.to_mut(), bounds);
        }
        if let Some(keys) = &element.common().keyframes {
            let seconds = at.map_or(f64::MAX, |at| (at - element.common().time).as_f64());
            Sample { keys, seconds }.visual(visual.to_mut(), canvas);
        }
        Some(visual)
    }
}

/// The placement that an animated element is rasterised for, so that its frames share one raster: its final position
/// and rotation. `None`: its transform has no keyframes.
pub(super) fn settled(element: &Element, at: MediaTime) -> Option<Visual> {
    let keys = element.common().keyframes.as_ref()?;
    let numbers = [
        &keys.x_rotation,
        &keys.y_rotation,
        &keys.z_rotation,
        &keys.x_scale,
        &keys.y_scale,
        &keys.scale,
    ];
    if keys.x.is_none() && keys.y.is_none() && numbers.iter().all(|track| track.is_none()) {
        return None;
    }
    let (visual, seconds) = (element.visual()?, (at - element.common().time).as_f64());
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
pub(super) fn resolve_percentages(element: &mut Element, length: MediaTime) -> Option<String> {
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

pub(super) fn last<T: Copy>(track: &Track<T>) -> Option<T> {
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
pub(super) fn raster_step(scale: f64) -> f64 {
    libm::exp2(libm::log2(scale.abs().max(1.0)).ceil())
}

struct Sample<'a> {
    keys: &'a Keyframes,
    seconds: f64,
}

impl<'a> Sample<'a> {
    fn of(element: &'a Element, at: MediaTime) -> Option<Self> {
        Some(Self {
            keys: element.common().keyframes.as_ref()?,
            seconds: (at - element.common().time).as_f64(),
        })
    }

    /// Whether a track is on its way from one value to another.
    fn changes<T: Copy + PartialEq>(&self, track: &Track<T>) -> bool {
        let track = track.as_deref().unwrap_or_default();
        Keyframe::between(track, self.seconds).is_some_and(|between| {
            let (from, to) = (&track[between.from], &track[between.to]);
            from.value != to.value && to.at.easing != Curve::Named(CurveName::Hold)
        })
    }

    fn pixels(&self, track: &Track<Length>, axis: f64) -> Option<f64> {
        Keyframe::interpolate(track.as_ref()?, self.seconds, |length| length.pixels(axis))
    }

    fn color(&self, track: &Track<Rgba>) -> Option<Rgba> {
        Keyframe::color(track.as_ref()?, self.seconds)
    }

    /// Easing may overshoot, so values are clamped to their fields' range.
    fn set<const N: usize>(&self, min: f64, max: f64, fields: [(&mut f64, &Track<f64>); N]) {
        for (field, track) in fields {
            if let Some(value) = track
                .as_ref()
                .and_then(|track| Keyframe::interpolate(track, self.seconds, |value| value))
            {
                *field = value.clamp(min, max);
            }
        }
    }

    fn visual(&self, visual: &mut Visual, (width, height): (f64, f64)) {
        let keys = self.keys;
        let size = |pixels: f64| Size::Length(Length::Px(pixels.max(0.0)));
        visual.x = self.pixels(&keys.x, width).map_or(visual.x, Length::Px);
        visual.y = self.pixels(&keys.y, height).map_or(visual.y, Length::Px);
        visual.width = self.pixels(&keys.width, width).map_or(visual.width, size);
        visual.height = self
            .pixels(&keys.height, height)
            .map_or(visual.height, size);
        visual.color_overlay = self.color(&keys.color_overlay).or(visual.color_overlay);
        visual.border_color = self.color(&keys.border_color).or(visual.border_color);
        visual.shadow_color = self.color(&keys.shadow_color).or(visual.shadow_color);
        self.set(0.0, 1.0, [(&mut visual.opacity, &keys.opacity)]);
        if keys.offset_distance.is_some() {
            let distance = visual.offset_distance.insert(0.0);
            self.set(0.0, 1.0, [(distance, &keys.offset_distance)]);
        }
        for (scale, track) in [
            (&mut visual.x_scale, &keys.x_scale),
            (&mut visual.y_scale, &keys.y_scale),
            (&mut visual.scale, &keys.scale),
        ] {
            // An overshoot must not mirror the element.
            let mirrors = track.iter().flatten().any(|key| key.value < 0.0);
            let min = if mirrors { f64::MIN } else { 0.0 };
            self.set(min, f64::MAX, [(scale, track)]);
        }
        self.set(
            f64::MIN,
            f64::MAX,
            [
                (&mut visual.x_rotation, &keys.x_rotation),
                (&mut visual.y_rotation, &keys.y_rotation),
                (&mut visual.z_rotation, &keys.z_rotation),
            ],
        );
    }

    fn look(&self, look: &mut PictureLook) {
        let keys = self.keys;
        self.set(1.0, 10.0, [(&mut look.zoom, &keys.zoom)]);
        if let Some(track) = &keys.focus {
            let axis = |of: fn((f64, f64)) -> f64| Keyframe::interpolate(track, self.seconds, of);
            look.focus = axis(|point| point.0).zip(axis(|point| point.1));
        }
        self.set(
            f64::MIN,
            f64::MAX,
            [(&mut look.hue_rotate, &keys.hue_rotate)],
        );
        self.set(
            0.0,
            1.0,
            [
                (&mut look.crop_top, &keys.crop_top),
                (&mut look.crop_bottom, &keys.crop_bottom),
                (&mut look.crop_left, &keys.crop_left),
                (&mut look.crop_right, &keys.crop_right),
                (&mut look.lut_intensity, &keys.lut_intensity),
            ],
        );
        self.set(
            -100.0,
            100.0,
            [
                (&mut look.exposure, &keys.exposure),
                (&mut look.brightness, &keys.brightness),
                (&mut look.contrast, &keys.contrast),
                (&mut look.saturation, &keys.saturation),
                (&mut look.temperature, &keys.temperature),
                (&mut look.tint, &keys.tint),
            ],
        );
        self.set(
            0.0,
            100.0,
            [
                (&mut look.sharpness, &keys.sharpness),
                (&mut look.blur, &keys.blur),
                (&mut look.noise, &keys.noise),
                (&mut look.vignette, &keys.vignette),
            ],
        );
    }
}
