//! An element while it is checked, when some of its fields may be missing.

use super::element::{
    Audio, AudioGiven, ClipGiven, CommonGiven, ElementKind, Image, ImageGiven, Text, TextGiven,
    Video, VideoGiven,
};
use super::scene::{SceneElement, SceneElementGiven};
use super::shape::{Shape, ShapeGiven};
use super::waveform::{Waveform, WaveformGiven};
use crate::fields::object::Part;
use crate::steps;

/// An element while it is checked.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum ElementGiven {
    Video(VideoGiven),
    Image(ImageGiven),
    Text(TextGiven),
    Audio(AudioGiven),
    Shape(ShapeGiven),
    Waveform(WaveformGiven),
    Scene(SceneElementGiven),
}

impl ElementGiven {
    pub(crate) fn path(&self) -> &str {
        &self.common().path
    }

    pub(crate) fn common_mut(&mut self) -> &mut CommonGiven {
        match self {
            Self::Video(video) => &mut video.common,
            Self::Image(image) => &mut image.common,
            Self::Text(text) => &mut text.common,
            Self::Shape(shape) => &mut shape.common,
            Self::Waveform(waveform) => &mut waveform.common,
            Self::Scene(scene) => &mut scene.common,
            Self::Audio(audio) => &mut audio.common,
        }
    }

    pub(crate) fn common(&self) -> &CommonGiven {
        steps::charge(steps::ACCESS);
        match self {
            Self::Video(video) => &video.common,
            Self::Image(image) => &image.common,
            Self::Text(text) => &text.common,
            Self::Shape(shape) => &shape.common,
            Self::Waveform(waveform) => &waveform.common,
            Self::Scene(scene) => &scene.common,
            Self::Audio(audio) => &audio.common,
        }
    }

    pub(crate) fn visual(&self) -> Option<&super::visual::VisualGiven> {
        steps::charge(steps::ACCESS);
        match self {
            Self::Video(video) => Some(&video.visual),
            Self::Image(image) => Some(&image.visual),
            Self::Text(text) => Some(&text.visual),
            Self::Shape(shape) => Some(&shape.visual),
            Self::Waveform(waveform) => Some(&waveform.visual),
            Self::Scene(scene) => Some(&scene.visual),
            Self::Audio(_) => None,
        }
    }

    pub(crate) fn visual_mut(&mut self) -> Option<&mut super::visual::VisualGiven> {
        match self {
            Self::Video(video) => Some(&mut video.visual),
            Self::Image(image) => Some(&mut image.visual),
            Self::Text(text) => Some(&mut text.visual),
            Self::Shape(shape) => Some(&mut shape.visual),
            Self::Waveform(waveform) => Some(&mut waveform.visual),
            Self::Scene(scene) => Some(&mut scene.visual),
            Self::Audio(_) => None,
        }
    }

    pub(crate) fn is_box(&self) -> bool {
        matches!(self, Self::Scene(scene) if scene.flex.is_some())
    }

    pub(crate) fn clip(&self) -> Option<&ClipGiven> {
        steps::charge(steps::ACCESS);
        match self {
            Self::Video(video) => Some(&video.clip),
            Self::Audio(audio) => Some(&audio.clip),
            _ => None,
        }
    }

    /// Seconds that a clip plays, if its trim and a constant speed determine that.
    pub(crate) fn trimmed_seconds(&self) -> Option<f64> {
        let keyframes = self.common().keyframes.as_ref();
        let clip = self
            .clip()
            .filter(|_| keyframes.is_none_or(|keys| keys.speed.is_none()))
            .filter(|clip| {
                clip.keep.is_none()
                    && clip.remove.as_ref().is_none_or(Vec::is_empty)
                    && clip.remove_silence.is_none()
                    && clip.follow.is_none()
            })?;
        Some((clip.out_point? - clip.in_point?).as_f64() / clip.speed?)
    }

    pub(crate) fn look(&self) -> Option<&super::picture::PictureLookGiven> {
        match self {
            Self::Video(video) => Some(&video.look),
            Self::Image(image) => Some(&image.look),
            _ => None,
        }
    }

    /// Whether its length is its own, not that of a source.
    pub(crate) fn lasts_as_asked(&self) -> bool {
        match self {
            Self::Image(_)
            | Self::Text(_)
            | Self::Shape(_)
            | Self::Waveform(_)
            | Self::Scene(_) => true,
            Self::Video(video) => {
                video.freeze_at.is_some()
                    || video.clip.repeats == Some(true)
                    || video.hold == Some(true)
            }
            Self::Audio(audio) => audio.clip.repeats == Some(true),
        }
    }
}

impl Part for ElementKind {
    type Given = ElementGiven;

    fn build(given: ElementGiven) -> Option<Self> {
        Some(match given {
            ElementGiven::Video(given) => Self::Video(Video::build(given)?),
            ElementGiven::Image(given) => Self::Image(Image::build(given)?),
            ElementGiven::Text(given) => Self::Text(Text::build(given)?),
            ElementGiven::Shape(given) => Self::Shape(Shape::build(given)?),
            ElementGiven::Waveform(given) => Self::Waveform(Waveform::build(given)?),
            ElementGiven::Scene(given) => Self::Scene(SceneElement::build(given)?),
            ElementGiven::Audio(given) => Self::Audio(Audio::build(given)?),
        })
    }
}
