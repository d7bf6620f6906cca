//! The rules by which a track gives its member a value, and the structs that have such members.

use super::{
    Element, ElementKind, Fill, Keyframe, Length, PictureLook, Rgba, SceneElement, Shape, Size,
    TextStyle, Visual, Waveform,
};

/// A time in an element, with the lengths that percentages refer to.
#[derive(Debug)]
pub struct Sample {
    /// From the element's start.
    pub(crate) seconds: f64,
    /// The width and height of its container.
    pub(crate) canvas: (f64, f64),
    /// That of its box. `None`: it is not known yet, because it depends on other keyframes.
    pub shorter_side: Option<f64>,
    /// Whether it is no time, but stands for the largest extent at any time.
    pub(crate) is_envelope: bool,
}

impl Sample {
    pub(super) const ENVELOPE: Self = Self {
        is_envelope: true,
        ..Self::at(0.0, (0.0, 0.0))
    };

    /// At `seconds` from the element's start, in a container of the size `canvas`.
    pub const fn at(seconds: f64, canvas: (f64, f64)) -> Self {
        Self {
            seconds,
            canvas,
            shorter_side: None,
            is_envelope: false,
        }
    }

    /// It stays between its smallest and largest keyframe, because the layout has no room for an overshoot.
    pub(super) fn extent(&self, keys: &[Keyframe<f64>]) -> Option<f64> {
        let values = || keys.iter().map(|key| key.value);
        let largest = values().reduce(f64::max)?;
        if self.is_envelope {
            return Some(largest);
        }
        self.within(keys, values().reduce(f64::min)?, largest)
    }

    pub(crate) fn number(&self, keys: &[Keyframe<f64>]) -> Option<f64> {
        Keyframe::interpolate(keys, self.seconds, |value| value)
    }

    /// Easing may overshoot, so the value is clamped to the field's range.
    pub fn within(&self, keys: &[Keyframe<f64>], min: f64, max: f64) -> Option<f64> {
        Some(self.number(keys)?.clamp(min, max))
    }

    /// An overshoot does not mirror the element.
    pub(super) fn scale(&self, keys: &[Keyframe<f64>]) -> Option<f64> {
        let mirrors = keys.iter().any(|key| key.value < 0.0);
        self.within(keys, if mirrors { f64::MIN } else { 0.0 }, f64::MAX)
    }

    fn pixels(&self, keys: &[Keyframe<Length>], axis: f64, min: f64) -> Option<Length> {
        let pixels = Keyframe::interpolate(keys, self.seconds, |length| length.pixels(axis))?;
        Some(Length::Px(pixels.max(min)))
    }

    pub(super) fn x(&self, keys: &[Keyframe<Length>]) -> Option<Length> {
        self.pixels(keys, self.canvas.0, f64::MIN)
    }

    pub(super) fn y(&self, keys: &[Keyframe<Length>]) -> Option<Length> {
        self.pixels(keys, self.canvas.1, f64::MIN)
    }

    pub(super) fn width(&self, keys: &[Keyframe<Length>]) -> Option<Size> {
        self.pixels(keys, self.canvas.0, 0.0).map(Size::Length)
    }

    pub(super) fn height(&self, keys: &[Keyframe<Length>]) -> Option<Size> {
        self.pixels(keys, self.canvas.1, 0.0).map(Size::Length)
    }

    /// A length of at least `min` pixels, whose percentages refer to the box's shorter side.
    pub(super) fn of_box(&self, keys: &[Keyframe<Length>], min: f64) -> Option<Length> {
        self.pixels(keys, self.shorter_side?, min)
    }

    pub(super) fn point(&self, keys: &[Keyframe<(f64, f64)>]) -> Option<(f64, f64)> {
        let x = Keyframe::interpolate(keys, self.seconds, |point| point.0)?;
        let y = Keyframe::interpolate(keys, self.seconds, |point| point.1)?;
        Some((x, y))
    }

    pub(super) fn color(&self, keys: &[Keyframe<Rgba>]) -> Option<Rgba> {
        Keyframe::color(keys, self.seconds)
    }

    pub(super) fn fill(&self, keys: &[Keyframe<Rgba>]) -> Option<Fill> {
        self.color(keys).map(Fill::Solid)
    }
}

/// What keyframes are applied to: an element, or only its placement. A part that it lacks is `None`.
pub trait Animated {
    /// Its box and placement.
    fn visual(&mut self) -> Option<&mut Visual>;

    /// Its colour adjustments.
    fn look(&mut self) -> Option<&mut PictureLook> {
        None
    }

    /// The style of a text.
    fn text(&mut self) -> Option<&mut TextStyle> {
        None
    }

    /// The fields of a shape.
    fn shape(&mut self) -> Option<&mut Shape> {
        None
    }

    /// The fields of a scene.
    fn scene(&mut self) -> Option<&mut SceneElement> {
        None
    }

    /// The fields of a waveform.
    fn waveform(&mut self) -> Option<&mut Waveform> {
        None
    }
}

impl Animated for Visual {
    fn visual(&mut self) -> Option<&mut Visual> {
        Some(self)
    }
}

impl Animated for Element {
    fn visual(&mut self) -> Option<&mut Visual> {
        self.visual_mut()
    }

    fn look(&mut self) -> Option<&mut PictureLook> {
        self.look_mut()
    }

    fn text(&mut self) -> Option<&mut TextStyle> {
        match &mut self.kind {
            ElementKind::Text(text) => Some(&mut text.style),
            _ => None,
        }
    }

    fn shape(&mut self) -> Option<&mut Shape> {
        match &mut self.kind {
            ElementKind::Shape(shape) => Some(shape),
            _ => None,
        }
    }

    fn scene(&mut self) -> Option<&mut SceneElement> {
        match &mut self.kind {
            ElementKind::Scene(scene) => Some(scene),
            _ => None,
        }
    }

    fn waveform(&mut self) -> Option<&mut Waveform> {
        match &mut self.kind {
            ElementKind::Waveform(waveform) => Some(waveform),
            _ => None,
        }
    }
}
