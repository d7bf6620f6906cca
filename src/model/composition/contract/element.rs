//! The kinds of elements.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::names::Fit;
use super::picture::PictureLook;
use super::shape::{Shape, ShapeGiven};
use super::typography::TextStyle;
use super::visual::Visual;
use super::{Duck, Keyframes, RelativeDuration, RelativeTime};
use crate::composition::fields::adapters::{Anything, Computed, Synonym};
use crate::composition::fields::animated::{EndOrShare, Relative, SecondsOr};
use crate::composition::fields::names::{Choice, Named, names};
use crate::composition::fields::nested::{Items, Nested, each};
use crate::composition::fields::numbers::{Bool, Fade, Integer, Number, Percent, Seconds};
use crate::composition::fields::object::{
    Change, Described, Kind, Object, Part, Table, object, read,
};
use crate::composition::fields::report::{Report, member};
use crate::composition::fields::schema::{define, reference};
use crate::composition::fields::spelled::{NAME, TRACK, URL};
use crate::composition::fields::type_name;
use crate::composition::time::{FrameRate, MediaTime};
use crate::composition::{TrackChoice, ViolationCode};

object! {
    /// A video clip, with its audio.
    Video / VideoGiven = "video", tagged {
        /// URL of the video: HTTP(S), or the `source_url` of an upload or import.
        source_url: String, required = URL;
        /// How the video is scaled to its box: `cover` crops, `contain` shows the whole frame, `fill` stretches.
        fit: Fit, or "\"cover\"" = Choice::<Fit>::NEW;
        /// Audio volume in percent of the source amplitude, 0 (muted) to 100.
        volume: f64, or "100" = Percent::FROM_ZERO;
        /// Freeze frame: source time, in seconds, of the frame to hold. Requires `duration` and mutes the audio.
        freeze_at: MediaTime, optional = Seconds::MOMENT;
    } including {
        /// When it is there.
        common: Common;
        /// The part of the source that is shown.
        clip: Clip;
        /// Where it lies.
        visual: Visual;
        /// What becomes of its pictures.
        look: PictureLook;
    }

    /// A still or animated image.
    Image / ImageGiven = "image", tagged {
        /// URL of the image: PNG, JPEG, WebP, GIF, TIFF, AVIF, HEIC or SVG, detected from the content. Animated images loop.
        source_url: String, required = URL;
        /// How the image is scaled to its box: `cover` crops, `contain` shows the whole image, `fill` stretches.
        fit: Fit, or "\"contain\"" = Choice::<Fit>::NEW;
    } including {
        /// When it is there.
        common: Common [Change::required("id"), Change::required("duration")];
        /// Where it lies.
        visual: Visual;
        /// What becomes of the picture.
        look: PictureLook;
    }

    /// A title, a block of text, or captions from a subtitle file.
    Text / TextGiven = "text", tagged {
        /// Not supported on text: any value is rejected with `unsupported_feature`.
        fit: Fit, optional = Choice::<Fit>::NEW, unsupported;
    } including {
        /// When it is there.
        common: Common;
        /// Where it lies.
        visual: Visual [
            Change::default("height", "\"auto\""),
            Change::default("z_index", "1"),
        ];
        /// What is written, and how.
        style: TextStyle;
    }

    /// An audio clip, such as music or a voice-over.
    Audio / AudioGiven = "audio", tagged {
        /// URL of an audio file, or of a video whose audio track is used.
        source_url: String, required = URL;
        /// Volume in percent of the source amplitude, greater than 0 and at most 100.
        volume: f64, or "100" = Percent { above: true };
    } including {
        /// When it is there.
        common: Common;
        /// The part of the source that is played.
        clip: Clip;
    }

    /// Fields shared by all elements.
    Common / CommonGiven = "common" {
        /// Identifier, unique within the composition, 1 to 255 characters. Transitions refer to it.
        id: String, optional = Synonym { kind: NAME, spelling: "", meaning: None };
        /// Display name, 1 to 255 characters, for the client's own use.
        name: String, optional = NAME;
        /// Track number, 0 to 255, for the client's own use. It does not affect stacking: see `z_index`.
        track: u8, or "0" = Integer { min: u8::MIN, max: u8::MAX };
        /// Start time on the output timeline, in seconds.
        time: MediaTime, or "0" = SecondsOr(Seconds::MOMENT, Nested::<RelativeTime>::NEW);
        /// Duration in seconds. For video and audio it defaults to the length of the trimmed source. A clip up to 0.25 s
        /// shorter holds its last frame; a longer `duration` needs `loop` or `freeze_at`. Text requires it, except that captions default to the end of the last cue.
        duration: MediaTime, optional = SecondsOr(Seconds::LENGTH, EndOrShare);
        /// `false` disables the element: it is not drawn or mixed, and its media is not fetched.
        visible: bool, or "true" = Bool;
        /// Animates fields over time. Keyframes replace the field's value, and motions apply on top.
        keyframes: Keyframes, optional = Nested::<Keyframes>::NEW;
        /// A relative `time`, until the timeline has resolved it.
        relative_time ["time"]: RelativeTime, optional = Relative(Nested::<RelativeTime>::NEW);
        /// A relative `duration`, until the timeline has resolved it.
        relative_duration ["duration"]: RelativeDuration, optional = Relative(EndOrShare);
        /// What seeds its noise, once the timeline has pinned it.
        identity: String, optional = Computed::<String>(None);
    }

    /// Trimming and playback of a video or audio source.
    Clip / ClipGiven = "clip" {
        /// Trim start, in seconds of source time.
        in_point: MediaTime, or "0" = Seconds::MOMENT;
        /// Trim end, in seconds of source time; must be greater than `in_point`. Defaults to the end of the source.
        out_point: MediaTime, optional = Seconds::LENGTH;
        /// Audio track to play: a zero-based index among the source's audio tracks, or a language tag such as `eng`.
        /// Defaults to the track flagged as default, otherwise the first.
        audio_track: TrackChoice, optional = TRACK;
        /// Playback speed multiplier, 0.25 to 4. Audio pitch is preserved.
        speed: f64, or "1" = Number { min: 0.25, max: 4.0, above: false };
        /// Duration of the linear audio fade-in, in seconds. To fade video, use a `fade` motion.
        fade_in_duration: MediaTime, or "0" = Fade;
        /// Duration of the linear audio fade-out in seconds. It ends with the element, or with the output if earlier.
        fade_out_duration: MediaTime, or "0" = Fade;
        /// Loops the trimmed source. Requires `duration`.
        repeats ["loop"]: bool, or "false" = Bool;
        /// Silences the element.
        muted: bool, or "false" = Bool;
        /// Gain in dB, −60 to 24, in addition to `volume`.
        gain_db: f64, or "0" = Number { min: -60.0, max: 24.0, above: false };
        /// Lowers the audio while other elements are audible.
        duck: Duck, optional = Nested::<Duck>::NEW;
        /// Not supported: use several clips with different `speed`.
        speed_ramp: bool, optional = Anything, unsupported;
    }
}

impl Clip {
    /// By how much `duration` may exceed a clip, which holds its last frame meanwhile.
    pub(crate) fn max_hold() -> MediaTime {
        MediaTime::new(1, 4)
    }

    /// The length of a clip whose trimmed source plays for `trimmed`.
    pub(crate) fn length(trimmed: MediaTime, duration: Option<MediaTime>) -> MediaTime {
        // Source times are rounded down to nanoseconds.
        let longest = trimmed + Self::max_hold() + MediaTime::from_nanos(1000);
        duration
            .filter(|duration| *duration <= longest)
            .unwrap_or(trimmed)
    }
}

names! {
    /// Which kind of element an object describes.
    ElementType {
        /// Moving pictures, with their sound.
        Video = "video";
        /// A picture file, still or animated.
        Image = "image";
        /// Text.
        Text = "text";
        /// Sound alone.
        Audio = "audio";
        /// A vector path.
        Shape = "shape";
    }
}

/// Something placed on the timeline.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Element {
    /// Position in the request's list; `elements[index]` in messages.
    pub index: usize,
    /// What it is.
    pub kind: ElementKind,
}

/// What an element is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ElementKind {
    /// Moving pictures, with their sound.
    Video(Video),
    /// A still picture.
    Image(Image),
    /// Text.
    Text(Text),
    /// Sound alone.
    Audio(Audio),
    /// A vector path.
    Shape(Shape),
}

impl Element {
    pub(crate) fn common_mut(&mut self) -> &mut Common {
        match &mut self.kind {
            ElementKind::Video(video) => &mut video.common,
            ElementKind::Image(image) => &mut image.common,
            ElementKind::Text(text) => &mut text.common,
            ElementKind::Shape(shape) => &mut shape.common,
            ElementKind::Audio(audio) => &mut audio.common,
        }
    }

    pub(crate) fn visual_mut(&mut self) -> Option<&mut Visual> {
        match &mut self.kind {
            ElementKind::Video(video) => Some(&mut video.visual),
            ElementKind::Image(image) => Some(&mut image.visual),
            ElementKind::Text(text) => Some(&mut text.visual),
            ElementKind::Shape(shape) => Some(&mut shape.visual),
            ElementKind::Audio(_) => None,
        }
    }

    pub(crate) fn look_mut(&mut self) -> Option<&mut PictureLook> {
        match &mut self.kind {
            ElementKind::Video(video) => Some(&mut video.look),
            ElementKind::Image(image) => Some(&mut image.look),
            _ => None,
        }
    }

    /// Whether its `time` or `duration` is relative and not resolved yet.
    pub(crate) fn is_relative(&self) -> bool {
        self.common().relative_time.is_some() || self.common().relative_duration.is_some()
    }

    /// Moves its beginning and its end to the frames of `rate` that they miss by less than a microsecond.
    pub(crate) fn snap(&mut self, rate: FrameRate) {
        let common = self.common_mut();
        let end = common.duration.map(|duration| common.time + duration);
        common.time = common.time.snapped(rate);
        common.duration = end.map(|end| end.snapped(rate) - common.time);
    }

    /// When it is there, and what it is called.
    pub fn common(&self) -> &Common {
        match &self.kind {
            ElementKind::Video(video) => &video.common,
            ElementKind::Image(image) => &image.common,
            ElementKind::Text(text) => &text.common,
            ElementKind::Shape(shape) => &shape.common,
            ElementKind::Audio(audio) => &audio.common,
        }
    }

    /// Whether it takes part at all.
    pub fn is_visible(&self) -> bool {
        self.common().visible
    }

    /// Where it lies, if it can be seen.
    pub fn visual(&self) -> Option<&Visual> {
        match &self.kind {
            ElementKind::Video(video) => Some(&video.visual),
            ElementKind::Image(image) => Some(&image.visual),
            ElementKind::Text(text) => Some(&text.visual),
            ElementKind::Shape(shape) => Some(&shape.visual),
            ElementKind::Audio(_) => None,
        }
    }

    /// What becomes of its picture before it is placed, if it has one.
    pub fn look(&self) -> Option<&PictureLook> {
        match &self.kind {
            ElementKind::Video(video) => Some(&video.look),
            ElementKind::Image(image) => Some(&image.look),
            ElementKind::Text(_) | ElementKind::Shape(_) | ElementKind::Audio(_) => None,
        }
    }

    /// The part of its media that is used, if that has a course in time.
    pub fn clip(&self) -> Option<&Clip> {
        match &self.kind {
            ElementKind::Video(video) => Some(&video.clip),
            ElementKind::Audio(audio) => Some(&audio.clip),
            ElementKind::Image(_) | ElementKind::Text(_) | ElementKind::Shape(_) => None,
        }
    }

    /// Amplitude factor of its sound, 0–1.
    pub fn gain(&self) -> f64 {
        let (volume, clip) = match &self.kind {
            ElementKind::Video(video) if video.freeze_at.is_none() => (video.volume, &video.clip),
            ElementKind::Audio(audio) => (audio.volume, &audio.clip),
            _ => return 0.0,
        };
        // The mix applies volume keyframes.
        let is_keyframed = self
            .common()
            .keyframes
            .as_ref()
            .is_some_and(|keys| keys.volume.is_some());
        let volume = if is_keyframed { 1.0 } else { volume };
        if clip.muted {
            0.0
        } else {
            volume * libm::exp10(clip.gain_db / 20.0)
        }
    }

    /// How its picture fills its box. Text has none to fit.
    pub fn fit(&self) -> Fit {
        match &self.kind {
            ElementKind::Video(video) => video.fit,
            ElementKind::Image(image) => image.fit,
            ElementKind::Text(_) | ElementKind::Shape(_) | ElementKind::Audio(_) => Fit::Fill,
        }
    }
}

/// An element while it is checked.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum ElementGiven {
    Video(VideoGiven),
    Image(ImageGiven),
    Text(TextGiven),
    Audio(AudioGiven),
    Shape(ShapeGiven),
}

impl ElementGiven {
    pub(crate) fn common(&self) -> &CommonGiven {
        match self {
            Self::Video(video) => &video.common,
            Self::Image(image) => &image.common,
            Self::Text(text) => &text.common,
            Self::Shape(shape) => &shape.common,
            Self::Audio(audio) => &audio.common,
        }
    }

    pub(crate) fn visual(&self) -> Option<&super::visual::VisualGiven> {
        match self {
            Self::Video(video) => Some(&video.visual),
            Self::Image(image) => Some(&image.visual),
            Self::Text(text) => Some(&text.visual),
            Self::Shape(shape) => Some(&shape.visual),
            Self::Audio(_) => None,
        }
    }

    pub(crate) fn clip(&self) -> Option<&ClipGiven> {
        match self {
            Self::Video(video) => Some(&video.clip),
            Self::Audio(audio) => Some(&audio.clip),
            Self::Image(_) | Self::Text(_) | Self::Shape(_) => None,
        }
    }

    pub(crate) fn look(&self) -> Option<&super::picture::PictureLookGiven> {
        match self {
            Self::Video(video) => Some(&video.look),
            Self::Image(image) => Some(&image.look),
            Self::Text(_) | Self::Shape(_) | Self::Audio(_) => None,
        }
    }

    /// Whether its length is its own, not that of a source.
    pub(crate) fn lasts_as_asked(&self) -> bool {
        match self {
            Self::Image(_) | Self::Text(_) | Self::Shape(_) => true,
            Self::Video(video) => video.freeze_at.is_some() || video.clip.repeats == Some(true),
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
            ElementGiven::Audio(given) => Self::Audio(Audio::build(given)?),
        })
    }
}

impl Part for Vec<Element> {
    type Given = Items<ElementGiven>;

    fn build(given: Self::Given) -> Option<Self> {
        let elements = given.into_iter().map(|(index, given)| {
            Some(Element {
                index,
                kind: ElementKind::build(given)?,
            })
        });
        elements.collect()
    }
}

/// The list of elements; which object each is depends on its `type`.
pub(crate) struct Elements;

impl Elements {
    /// The objects there are.
    pub(crate) const TABLES: [&'static Table; 5] = [
        Video::TABLE,
        Image::TABLE,
        Text::TABLE,
        Audio::TABLE,
        Shape::TABLE,
    ];
}

impl Described for Elements {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        for table in Self::TABLES {
            define(table, definitions);
        }
        let element = Self::TABLES.map(|table| reference(table.name));
        definitions.insert("element".into(), json!({ "oneOf": element }));
        json!({ "type": "array", "items": reference("element") })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!([{ "type": "text", "text": "other", "duration": 1 }])
    }
}

impl Kind for Elements {
    type Given = Items<ElementGiven>;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given> {
        let limit = report.limits.elements;
        if let Some(items) = value.as_array().filter(|items| items.len() > limit) {
            let message = format!("{} elements exceed the limit of {limit}", items.len());
            report.violation(path, ViolationCode::LimitExceeded, message);
            return None;
        }
        each(value, path, report, element)
    }
}

fn element(value: &Value, path: &str, report: &mut Report<'_>) -> Option<ElementGiven> {
    let Value::Object(map) = value else {
        let message = format!("must be an object, not {}", type_name(value));
        report.violation(path, ViolationCode::Type, message);
        return None;
    };
    let type_path = member(path, "type");
    let Some(kind) = map.get("type").filter(|kind| !kind.is_null()) else {
        let names: Vec<_> = ElementType::all().map(Named::name).collect();
        let message = format!("element requires a type: one of {}", names.join(", "));
        report.violation(&type_path, ViolationCode::Required, message);
        return None;
    };
    let kind = Choice::<ElementType>::NEW.read(kind, &type_path, report)?;
    Some(match kind {
        ElementType::Video => ElementGiven::Video(read::<Video>(value, path, report)?),
        ElementType::Image => ElementGiven::Image(read::<Image>(value, path, report)?),
        ElementType::Text => ElementGiven::Text(read::<Text>(value, path, report)?),
        ElementType::Shape => ElementGiven::Shape(read::<Shape>(value, path, report)?),
        ElementType::Audio => ElementGiven::Audio(read::<Audio>(value, path, report)?),
    })
}
