//! The table of the properties that keyframes animate.

use super::aim::AimedField;
use super::shape::{BLUR, MAX_BLUR, STROKE_WIDTH};
use super::target::{CENTRE, MIDDLE, OrTarget};
use super::typography::TRACKING;
use super::{Common, Element, ElementKind, KeyTime, SPEED};
use crate::fields::animated::{FocusPoint, track};
use crate::fields::numbers::{Clamped, Number, Percent};
use crate::fields::object::object;
use crate::fields::spelled::{ANGLE, COLOR, DISTANCE, FACTOR, POSITION, ZOOM};
use crate::keyframes::Track;
use crate::sample::{Animated, Sample};
use crate::{Keyframe, Length, Rgba};

/// What an animated property changes. Code that depends on animation asks for these, and names no properties.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Aspect {
    /// The position of the box.
    Position,
    /// The position along an `offset_path`.
    Path,
    /// The width of the box.
    Width,
    /// The height of the box.
    Height,
    /// The scale of the box.
    Scale,
    /// The rotation of the box.
    Rotation,
    /// The opacity of the element.
    Opacity,
    /// The part of the source that is cropped.
    Crop,
    /// The magnification within the box.
    Zoom,
    /// The point that cropping and zooming keep in view.
    Focus,
    /// The colours of a text, a shape or a background.
    Paint,
    /// Colour adjustments and filters.
    Look,
    /// Corners, border and shadow, whose lengths may be percentages of the box.
    Decoration,
    /// The filters of what is below the element.
    Backdrop,
    /// How far letters and strokes extend. The layout is that of the largest value.
    Extent,
    /// The audio's gain.
    Volume,
    /// The playback rate.
    Speed,
}

/// Declares [`Keyframes`]. A row is
///
/// ```text
/// field: Value = the kind of its track, Aspect, part | part => rule(arguments);
/// ```
///
/// A part is a method of [`Animated`] that returns a struct with a member of that name, which the rule, a method of
/// [`Sample`], computes. A row without them is read by the audio mix.
macro_rules! properties {
    ($( $name:ident: $value:ty = $kind:expr, $aspect:ident $(, $($part:ident)|+ => $rule:ident($($argument:expr),*))?; )+) => {
        object! {
            /// The animated fields of an element.
            Keyframes / KeyframesGiven = "keyframes" { $(
                #[doc = concat!(" Keyframes of `", stringify!($name), "`.")]
                $name: Vec<Keyframe<$value>>, optional = $kind;
            )+ }
        }

        impl Keyframes {
            /// The tracks that change one of `aspects`.
            pub fn tracks<'a>(&'a self, aspects: &'a [Aspect]) -> impl Iterator<Item = &'a dyn Track> {
                let all = [$( self.$name.as_ref().map(|keys| (Aspect::$aspect, keys as &dyn Track)) ),+];
                all.into_iter()
                    .flatten()
                    .filter_map(|(aspect, track)| aspects.contains(&aspect).then_some(track))
            }

            /// Sets each animated member of `target` to its value in `sample`.
            pub fn apply(&self, target: &mut impl Animated, sample: &Sample) {
                $($(
                    if let Some(value) = self.$name.as_ref()
                        .filter(|_| !sample.is_envelope || Aspect::$aspect == Aspect::Extent)
                        .and_then(|keys| sample.$rule(keys, $($argument),*))
                    {
                        $( if let Some(part) = target.$part() {
                            part.$name = value.into();
                        } )+
                    }
                )?)+
            }

            fn visit_times(&mut self, visit: &mut impl FnMut(&str, Vec<&mut KeyTime>)) {
                $( if let Some(keys) = &mut self.$name {
                    visit(concat!("keyframes.", stringify!($name)), times(keys));
                } )+
            }
        }
    };
}

properties! {
    x: Length = track("position_keyframe", OrTarget(POSITION, MIDDLE)), Position, visual => x();
    y: Length = track("position_keyframe", OrTarget(POSITION, MIDDLE)), Position, visual => y();
    width: Length = track("distance_keyframe", DISTANCE), Width, visual => width();
    height: Length = track("distance_keyframe", DISTANCE), Height, visual => height();
    border_radius: Length = track("distance_keyframe", DISTANCE), Decoration, visual => of_box(0.0);
    x_scale: f64 = track("scale_keyframe", FACTOR), Scale, visual => scale();
    y_scale: f64 = track("scale_keyframe", FACTOR), Scale, visual => scale();
    x_rotation: f64 = track("angle_keyframe", ANGLE), Rotation, visual => number();
    y_rotation: f64 = track("angle_keyframe", ANGLE), Rotation, visual => number();
    z_rotation: f64 = track("angle_keyframe", ANGLE), Rotation, visual => number();
    hue_rotate: f64 = track("angle_keyframe", ANGLE), Look, look => number();
    opacity: f64 = track("percent_keyframe", Percent::FROM_ZERO), Opacity, visual => within(0.0, 1.0);
    volume: f64 = track("percent_keyframe", Percent::FROM_ZERO), Volume;
    lut_intensity: f64 = track("percent_keyframe", Percent::FROM_ZERO), Look, look => within(0.0, 1.0);
    crop_top: f64 = track("fraction_keyframe", Number::UNIT), Crop, look => within(0.0, 1.0);
    crop_bottom: f64 = track("fraction_keyframe", Number::UNIT), Crop, look => within(0.0, 1.0);
    crop_left: f64 = track("fraction_keyframe", Number::UNIT), Crop, look => within(0.0, 1.0);
    crop_right: f64 = track("fraction_keyframe", Number::UNIT), Crop, look => within(0.0, 1.0);
    exposure: f64 = track("adjustment_keyframe", Clamped::BOTH_WAYS), Look, look => within(-100.0, 100.0);
    brightness: f64 = track("adjustment_keyframe", Clamped::BOTH_WAYS), Look, look => within(-100.0, 100.0);
    contrast: f64 = track("adjustment_keyframe", Clamped::BOTH_WAYS), Look, look => within(-100.0, 100.0);
    saturation: f64 = track("adjustment_keyframe", Clamped::BOTH_WAYS), Look, look => within(-100.0, 100.0);
    temperature: f64 = track("adjustment_keyframe", Clamped::BOTH_WAYS), Look, look => within(-100.0, 100.0);
    tint: f64 = track("adjustment_keyframe", Clamped::BOTH_WAYS), Look, look => within(-100.0, 100.0);
    sharpness: f64 = track("amount_keyframe", Clamped::ONE_WAY), Look, look => within(0.0, 100.0);
    blur: f64 = track("amount_keyframe", Clamped::ONE_WAY), Look, look => within(0.0, 100.0);
    noise: f64 = track("amount_keyframe", Clamped::ONE_WAY), Look, look => within(0.0, 100.0);
    vignette: f64 = track("amount_keyframe", Clamped::ONE_WAY), Look, look => within(0.0, 100.0);
    color_overlay: Rgba = track("color_keyframe", COLOR), Look, visual => color();
    border_color: Rgba = track("color_keyframe", COLOR), Decoration, visual => color();
    shadow_color: Rgba = track("color_keyframe", COLOR), Decoration, visual => color();
    text_color: Rgba = track("color_keyframe", COLOR), Paint, text => color();
    stroke_color: Rgba = track("color_keyframe", COLOR), Paint, text => color();
    background_color: Rgba = track("color_keyframe", COLOR), Paint, text | scene => color();
    fill: Rgba = track("color_keyframe", COLOR), Paint, shape => fill();
    stroke: Rgba = track("color_keyframe", COLOR), Paint, shape => color();
    scale: f64 = track("scale_keyframe", FACTOR), Scale, visual => scale();
    speed: f64 = track("speed_keyframe", SPEED), Speed;
    focus: (f64, f64) = track("focus_keyframe", OrTarget(FocusPoint, CENTRE)), Focus, look => point();
    zoom: f64 = track("zoom_keyframe", ZOOM), Zoom, look => within(1.0, 10.0);
    offset_distance: f64 = track("percent_keyframe", Percent::FROM_ZERO), Path, visual => within(0.0, 1.0);
    filter_blur: f64 = track("blur_keyframe", BLUR), Look, visual => within(0.0, MAX_BLUR);
    backdrop_blur: f64 = track("blur_keyframe", BLUR), Backdrop, shape | scene => within(0.0, MAX_BLUR);
    shadow_blur: Length = track("distance_keyframe", DISTANCE), Decoration, visual => of_box(0.0);
    shadow_x: Length = track("offset_keyframe", POSITION), Decoration, visual => of_box(f64::MIN);
    shadow_y: Length = track("offset_keyframe", POSITION), Decoration, visual => of_box(f64::MIN);
    tracking: f64 = track("tracking_keyframe", TRACKING), Extent, text => extent();
    stroke_width: f64 = track("stroke_width_keyframe", STROKE_WIDTH), Extent, text | shape | waveform => extent();
}

fn times<T>(keys: &mut [Keyframe<T>]) -> Vec<&mut KeyTime> {
    keys.iter_mut().map(|key| &mut key.at).collect()
}

impl Common {
    /// Whether keyframes or targets may change one of `aspects`.
    pub fn animates(&self, aspects: &[Aspect]) -> bool {
        let keys = self.keyframes.as_ref();
        keys.is_some_and(|keys| keys.tracks(aspects).next().is_some())
            || self.aims.iter().any(|aim| {
                aspects.contains(match aim.field {
                    AimedField::X | AimedField::Y => &Aspect::Position,
                    AimedField::Focus => &Aspect::Focus,
                })
            })
    }
}

impl Element {
    /// Sets the fields whose keyframes change its extent to their largest values, so that its layout fits every frame.
    pub(crate) fn set_envelope(&mut self) {
        if let Some(keys) = self.common_mut().keyframes.take() {
            keys.apply(self, &Sample::ENVELOPE);
            self.common_mut().keyframes = Some(keys);
        }
    }

    /// Whether it has targets or keyframes, those of an effect or a counter included.
    pub fn is_animated(&self) -> bool {
        self.common().keyframes.is_some()
            || !self.aims().is_empty()
            || self.inner_tracks().next().is_some()
    }

    /// The tracks of its effects and its counter, each with the index of its effect.
    pub(crate) fn inner_tracks(&self) -> impl Iterator<Item = (Option<usize>, &[Keyframe<f64>])> {
        let effects = self.look().into_iter().flat_map(|look| &look.effects);
        let counter = match &self.kind {
            ElementKind::Text(text) => text.style.counter.as_ref(),
            _ => None,
        };
        effects
            .enumerate()
            .filter_map(|(index, effect)| Some((Some(index), effect.track()?)))
            .chain(counter.and_then(|counter| Some((None, counter.track()?))))
    }

    /// Visits the times of each of its tracks, with the track's path within the element.
    pub fn visit_key_times(&mut self, mut visit: impl FnMut(&str, Vec<&mut KeyTime>)) {
        if let Some(keys) = &mut self.common_mut().keyframes {
            keys.visit_times(&mut visit);
        }
        let effects = self
            .look_mut()
            .into_iter()
            .flat_map(|look| &mut look.effects);
        for (index, effect) in effects.enumerate() {
            if let Some(keys) = effect
                .keyframes
                .as_mut()
                .and_then(|keys| keys.intensity.as_mut())
            {
                visit(&inner_path(Some(index)), times(keys));
            }
        }
        if let ElementKind::Text(text) = &mut self.kind
            && let Some(counter) = &mut text.style.counter
            && let Some(keys) = counter
                .keyframes
                .as_mut()
                .and_then(|keys| keys.value.as_mut())
        {
            visit(&inner_path(None), times(keys));
        }
    }
}

/// The path within its element of the track of an effect, or else of the counter.
pub(crate) fn inner_path(effect: Option<usize>) -> String {
    match effect {
        Some(index) => format!("effects[{index}].keyframes.intensity"),
        None => "counter.keyframes.value".to_owned(),
    }
}
