//! The kinds of elements.

use serde::{Deserialize, Serialize};

use super::aim::Aim;
use super::cuts::{RANGES, SilenceRemoval, SourceRange};
use super::fit_speed::FitSpeed;
use super::names::{AudioChannel, Fit, Letterbox};
use super::picture::PictureLook;
use super::redact::{REDACTIONS, Redaction};
use super::scene::SceneElement;
use super::shape::Shape;
use super::stated::Stated;
use super::typography::TextStyle;
use super::visual::Visual;
use super::waveform::Waveform;
use super::{Duck, Keyframes, RelativeDuration, RelativeTime, SPEED, Utterance};
use crate::fields::adapters::{Anything, Array, Replaceable, Synonym};
use crate::fields::animated::{EndOrShare, Relative, SecondsOr};
use crate::fields::names::{Choice, names};
use crate::fields::nested::Nested;
use crate::fields::numbers::{Bool, Fade, Integer, Number, Percent, Seconds};
use crate::fields::object::{Change, object};
use crate::fields::percentages::SourceTime;
use crate::fields::references::{CLIP_ID, MEDIA_URL};
use crate::fields::spelled::{NAME, TRACK};
use crate::steps;
use crate::time::{FrameRate, MediaTime};
use crate::{Size, TrackChoice};

object! {
    /// A video clip, with its audio.
    Video / VideoGiven = "video", tagged {
        /// URL of the video: HTTP(S), or the `source_url` of an upload or import.
        source_url: String, required = MEDIA_URL;
        /// How the video is scaled to its box: `cover` crops, `contain` shows the whole frame, `fill` stretches.
        fit: Fit, or "\"cover\"" = Choice::<Fit>::NEW;
        /// Audio volume in percent of the source amplitude, 0 (muted) to 100.
        volume: f64, or "100" = Percent::FROM_ZERO;
        /// Freeze frame: source time, in seconds or as a percentage, of the frame to hold. Requires `duration` and mutes the audio.
        freeze_at: MediaTime, optional = SourceTime(Seconds::MOMENT);
        /// `blur` fills the rest of the box with a blurred copy, and implies `fit: "contain"`.
        letterbox: Letterbox, or "\"none\"" = Choice::<Letterbox>::NEW;
        /// Holds the last frame, silently, until `duration`, or without one until the scene or output ends. Not allowed
        /// with `loop`. A clip holds by itself over bare background, unless this is stated as `false`.
        hold: bool, or "false" = Bool;
        /// Up to 100 regions of the source that are pixelated, blurred or filled before anything else is done to it.
        redact: Vec<Redaction>, or "[]" = REDACTIONS;
    } derived {
        /// Whether its type is `media`.
        may_be_image: bool;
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
        /// URL of the image: PNG, JPEG, WebP, GIF, TIFF, BMP, AVIF, HEIC or SVG, detected from the content. Animated images loop.
        source_url: String, required = MEDIA_URL;
        /// How the image is scaled to its box: `cover` crops, `contain` shows the whole image, `fill` stretches. It
        /// defaults to `cover` if an opaque image would not fill its `mask_shape`.
        fit: Fit, or "\"contain\"" = Choice::<Fit>::NEW;
        /// With `fit: "contain"`, `blur` fills the rest of the box with a blurred copy.
        letterbox: Letterbox, or "\"none\"" = Choice::<Letterbox>::NEW;
        /// Up to 100 regions of the source that are pixelated, blurred or filled before anything else is done to it.
        redact: Vec<Redaction>, or "[]" = REDACTIONS;
    } derived {
        /// The `hold` of the media element that it comes from: an animation stays on its last frame.
        plays_once: bool;
    } including {
        /// When it is there.
        common: Common [Change::required("duration")];
        /// Where it lies.
        visual: Visual;
        /// What becomes of the picture.
        look: PictureLook;
    }

    /// A title, a block of text, or captions from a subtitle file.
    Text / TextGiven = "text", tagged {
        /// Not supported: on text, use `text_fit`.
        fit: Fit, optional = Choice::<Fit>::NEW, unsupported;
    } including {
        /// When it is there.
        common: Common;
        /// Where it lies.
        visual: Visual [
            Change::default("height", "\"auto\""),
            Change::default("z_index", "1"),
            Change::shadowed("max_width"),
        ];
        /// What is written, and how.
        style: TextStyle;
    }

    /// An audio clip, such as music or a voice-over.
    Audio / AudioGiven = "audio", tagged {
        /// URL of an audio file, or of a video whose audio track is used. Required unless `speech` is set.
        source_url: String, implied = Replaceable(MEDIA_URL, || Some(String::new()));
        /// Volume in percent of the source amplitude, greater than 0 and at most 100.
        volume: f64, or "100" = Percent { above: true };
        /// Text that a voice speaks, instead of `source_url`.
        speech: Utterance, optional = Nested::<Utterance>::NEW;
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
        /// Start time in seconds, on the output timeline or from the start of its scene. A scene defaults to the end of the
        /// previous one.
        time: MediaTime, or "0" = SecondsOr(Seconds::MOMENT, Nested::<RelativeTime>::NEW);
        /// Duration in seconds. For video and audio it defaults to the length of the trimmed source. A clip up to 0.25 s
        /// shorter holds its last frame; a longer `duration` needs `loop`, `hold` or `freeze_at`. Image, media, shape and text
        /// elements require it outside a box. Captions default to the end of the last cue, or of the clip that they follow.
        /// A scene defaults to the end of its last element.
        duration: MediaTime, optional = SecondsOr(Seconds::LENGTH, EndOrShare);
        /// `false` disables the element: it is not drawn or mixed, and its media is not fetched.
        visible: bool, or "true" = Bool;
        /// Animates fields over time. Keyframes replace the field's value, and motions apply on top.
        keyframes: Keyframes, optional = Nested::<Keyframes>::NEW;
        /// A relative `time`, until the timeline has resolved it.
        relative_time ["time"]: RelativeTime, optional = Relative(Nested::<RelativeTime>::NEW);
        /// A relative `duration`, until the timeline has resolved it.
        relative_duration ["duration"]: RelativeDuration, optional = Relative(EndOrShare);
    } derived {
        /// What seeds its noise.
        identity: String;
        /// The index of its scene.
        parent: Option<usize>;
        /// Its position in the request.
        path: String;
        /// Its targets, ascending by field and keyframe.
        aims: Vec<Aim>;
        /// The fields that the request states.
        stated: Stated;
    }

    /// Trimming and playback of a video or audio source.
    Clip / ClipGiven = "clip" {
        /// Trim start, in seconds of source time, or as a percentage of the source such as `"25%"`.
        in_point: MediaTime, or "0" = SourceTime(Seconds::MOMENT);
        /// Trim end, in seconds of source time or as a percentage; must be greater than `in_point`. Defaults to the end of the source.
        out_point: MediaTime, optional = SourceTime(Seconds::LENGTH);
        /// Audio track to play: a zero-based index among the source's audio tracks, or a language tag such as `eng`.
        /// Defaults to the track flagged as default, otherwise the first.
        audio_track: TrackChoice, optional = TRACK;
        /// Playback speed multiplier, 0.1 to 16. Audio keeps its pitch from 0.25 to 4, and is muted beyond.
        speed: f64, or "1" = SPEED;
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
        /// Plays only these ranges of the source, one after another: up to 2,000, in ascending order.
        keep: Vec<SourceRange>, optional = Array { min: 1, ..RANGES };
        /// Cuts up to 2,000 ranges out of the source. Not allowed with `keep`.
        remove: Vec<SourceRange>, or "[]" = RANGES;
        /// Cuts the pauses in speech. `{}` uses the defaults.
        remove_silence: SilenceRemoval, optional = Nested::<SilenceRemoval>::NEW;
        /// Not supported: use keyframes of `speed`.
        speed_ramp: bool, optional = Anything, unsupported;
        /// `id` of a video or audio element whose cuts apply to this one too, aligned at their `in_point`s.
        follow: String, optional = CLIP_ID;
        /// Plays only the `left` or the `right` channel, or their average (`mono`), on both sides.
        audio_channel: AudioChannel, optional = Choice::<AudioChannel>::NEW;
        /// Noise removal for speech: the share of the processed signal in percent, 0 to 100. It damages music.
        denoise: f64, or "0" = Percent::FROM_ZERO;
    } late {
        /// Plays the trimmed source at the speed that fills `duration`, within bounds. `{}` uses the defaults.
        fit_speed = Nested::<FitSpeed>::NEW;
    }
}

impl Clip {
    /// By how much `duration` may exceed a clip, which holds its last frame meanwhile.
    pub fn max_hold() -> MediaTime {
        MediaTime::new(1, 4)
    }

    /// The length of a clip whose trimmed source plays for `trimmed`.
    pub fn length(trimmed: MediaTime, duration: Option<MediaTime>) -> MediaTime {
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
        /// A visualisation of audio.
        Waveform = "waveform";
        /// A container of elements.
        Scene = "scene";
        /// A container that lays out its elements as CSS flexbox.
        Box = "box";
        /// A video or an image, whichever its source is.
        Media = "media";
    }
}

/// Something placed on the timeline.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Element {
    /// Position in the composition's flat list. Messages use [`Self::path`].
    pub index: usize,
    /// What it is.
    pub kind: ElementKind,
}

/// What an element is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[expect(
    clippy::large_enum_variant,
    reason = "a box would cost an allocation for each animated text and frame"
)]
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
    /// A visualisation of audio.
    Waveform(Waveform),
    /// A container of elements.
    Scene(SceneElement),
}

impl Element {
    /// The fields of every type.
    pub fn common_mut(&mut self) -> &mut Common {
        match &mut self.kind {
            ElementKind::Video(video) => &mut video.common,
            ElementKind::Image(image) => &mut image.common,
            ElementKind::Text(text) => &mut text.common,
            ElementKind::Shape(shape) => &mut shape.common,
            ElementKind::Waveform(waveform) => &mut waveform.common,
            ElementKind::Scene(scene) => &mut scene.common,
            ElementKind::Audio(audio) => &mut audio.common,
        }
    }

    /// `None`: it is audio.
    pub fn visual_mut(&mut self) -> Option<&mut Visual> {
        match &mut self.kind {
            ElementKind::Video(video) => Some(&mut video.visual),
            ElementKind::Image(image) => Some(&mut image.visual),
            ElementKind::Text(text) => Some(&mut text.visual),
            ElementKind::Shape(shape) => Some(&mut shape.visual),
            ElementKind::Waveform(waveform) => Some(&mut waveform.visual),
            ElementKind::Scene(scene) => Some(&mut scene.visual),
            ElementKind::Audio(_) => None,
        }
    }

    /// `None`: its type has no adjustments.
    pub fn look_mut(&mut self) -> Option<&mut PictureLook> {
        match &mut self.kind {
            ElementKind::Video(video) => Some(&mut video.look),
            ElementKind::Image(image) => Some(&mut image.look),
            ElementKind::Scene(scene) => Some(&mut scene.look),
            _ => None,
        }
    }

    /// Whether its `time` or `duration` is relative and not resolved yet.
    pub fn is_relative(&self) -> bool {
        let common = self.common();
        self.has_relative_start()
            || common.relative_duration.is_some()
            || self.scene().is_some() && common.duration.is_none()
    }

    /// Whether its start depends on another element. Then the times of its motions and words count from that start.
    pub fn has_relative_start(&self) -> bool {
        let follows = self.scene().is_some_and(|scene| scene.follows.is_some());
        follows || self.common().relative_time.is_some() || self.common().parent.is_some()
    }

    /// The ID of the shape whose outline it follows.
    pub fn offset_path(&self) -> Option<&str> {
        self.visual()?.offset_path.as_deref()
    }

    /// Its `morph_name`, unless it is disabled.
    pub fn morph_name(&self) -> Option<&str> {
        let name = self.visual()?.morph_name.as_deref();
        name.filter(|_| self.is_visible())
    }

    /// Whether its speed has keyframes.
    pub fn has_speed_ramp(&self) -> bool {
        self.common()
            .keyframes
            .as_ref()
            .is_some_and(|keys| keys.speed.is_some())
    }

    /// Whether it is a video with `hold`.
    pub fn has_hold(&self) -> bool {
        matches!(&self.kind, ElementKind::Video(video) if video.hold)
    }

    /// Whether it is a video that states `"hold": false`.
    pub fn refuses_hold(&self) -> bool {
        matches!(&self.kind, ElementKind::Video(video) if !video.hold && video.common.stated.has("hold"))
    }

    /// Whether it holds its last frame until its scene or the output ends, and that is not resolved yet.
    pub fn has_open_hold(&self) -> bool {
        let common = self.common();
        self.has_hold()
            && common.visible
            && common.duration.is_none()
            && common.relative_duration.is_none()
    }

    /// Whether it is a clip whose source is cut into pieces.
    pub fn has_cuts(&self) -> bool {
        self.clip().is_some_and(|clip| clip.cut_field().is_some())
    }

    /// The ID of the clip in whose source time its captions are.
    pub fn followed(&self) -> Option<&str> {
        match &self.kind {
            ElementKind::Text(text) => text
                .style
                .transcript_source
                .as_deref()
                .or(text.style.follow.as_deref()),
            _ => None,
        }
    }

    /// Whether it never draws anything: it is an empty text, polyline or QR code, or a side of its box is 0.
    pub fn is_blank(&self) -> bool {
        let keys = self.common().keyframes.as_ref();
        let is_zero =
            |size: Size| matches!(size, Size::Length(length) if length.pixels(1.0) == 0.0);
        let is_flat = self
            .visual()
            .is_some_and(|visual| is_zero(visual.width) || is_zero(visual.height))
            && keys.is_none_or(|keys| keys.width.is_none() && keys.height.is_none());
        let is_empty_path = matches!(&self.kind, ElementKind::Shape(shape) if shape.path_fit.is_some_and(|fit| fit.is_blank));
        is_flat || is_empty_path || self.is_empty_text()
    }

    /// Whether it is a text without characters or timed words.
    pub fn is_empty_text(&self) -> bool {
        matches!(&self.kind, ElementKind::Text(text) if text.style.text.as_deref() == Some("") && text.style.word_animation.is_none())
    }

    /// Whether it is a video or an image.
    pub fn is_footage(&self) -> bool {
        matches!(self.kind, ElementKind::Video(_) | ElementKind::Image(_))
    }

    /// Whether it has `remove_background`.
    pub fn removes_background(&self) -> bool {
        self.look().is_some_and(|look| look.remove_background)
    }

    /// Whether it filters what is below it.
    pub fn has_backdrop(&self) -> bool {
        match &self.kind {
            ElementKind::Shape(shape) => shape.has_backdrop(),
            ElementKind::Scene(scene) => scene.has_backdrop(),
            _ => false,
        }
    }

    /// Whether it is an image that takes `cover` if it is opaque, and would not fill its `mask_shape`.
    pub fn may_cover_mask(&self) -> bool {
        matches!(&self.kind, ElementKind::Image(image) if image.visual.mask_shape.is_some()
            && (image.fit, image.letterbox) == (Fit::Contain, Letterbox::None)
            && !image.common.stated.has("fit"))
    }

    /// What fills the rest of its box.
    pub fn letterbox(&self) -> Letterbox {
        match &self.kind {
            ElementKind::Video(video) => video.letterbox,
            ElementKind::Image(image) => image.letterbox,
            _ => Letterbox::None,
        }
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
        steps::charge(steps::ACCESS);
        match &self.kind {
            ElementKind::Video(video) => &video.common,
            ElementKind::Image(image) => &image.common,
            ElementKind::Text(text) => &text.common,
            ElementKind::Shape(shape) => &shape.common,
            ElementKind::Waveform(waveform) => &waveform.common,
            ElementKind::Scene(scene) => &scene.common,
            ElementKind::Audio(audio) => &audio.common,
        }
    }

    /// Whether it takes part at all.
    pub fn is_visible(&self) -> bool {
        self.common().visible
    }

    /// Where it lies, if it can be seen.
    pub fn visual(&self) -> Option<&Visual> {
        steps::charge(steps::ACCESS);
        match &self.kind {
            ElementKind::Video(video) => Some(&video.visual),
            ElementKind::Image(image) => Some(&image.visual),
            ElementKind::Text(text) => Some(&text.visual),
            ElementKind::Shape(shape) => Some(&shape.visual),
            ElementKind::Waveform(waveform) => Some(&waveform.visual),
            ElementKind::Scene(scene) => Some(&scene.visual),
            ElementKind::Audio(_) => None,
        }
    }

    /// What becomes of its picture before it is placed, if it has one.
    pub fn look(&self) -> Option<&PictureLook> {
        steps::charge(steps::ACCESS);
        match &self.kind {
            ElementKind::Video(video) => Some(&video.look),
            ElementKind::Image(image) => Some(&image.look),
            ElementKind::Scene(scene) => Some(&scene.look),
            _ => None,
        }
    }

    /// The part of its media that is used, if that has a course in time.
    pub fn clip(&self) -> Option<&Clip> {
        steps::charge(steps::ACCESS);
        match &self.kind {
            ElementKind::Video(video) => Some(&video.clip),
            ElementKind::Audio(audio) => Some(&audio.clip),
            _ => None,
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
            _ => Fit::Fill,
        }
    }
}
