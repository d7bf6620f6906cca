//! The composition itself and what hangs off it, elements aside.

use std::collections::BTreeMap;

use shaders::catalogue;

use super::motion_blur::Exposure;
use super::names::{Quality, RateControl, Speed, TransitionAudio};
use super::text_defaults::InheritedStyle;
use super::{CustomAnimations, Dialect, Gradient, Group, RelativeEnd, TimeWindow};
use super::{Element, Elements, Z_INDEX};
use crate::fields::adapters::{Anything, Array, Synonym};
use crate::fields::animated::{Curves, Relative, SecondsOr};
use crate::fields::graphics::Gradients;
use crate::fields::names::Choice;
use crate::fields::nested::{Labels, Limited, List, Nested};
use crate::fields::numbers::{Bool, Integer, Number, Seconds};
use crate::fields::object::object;
use crate::fields::references::{CLIP_ID, MEDIA_URL};
use crate::fields::spelled::{COLOR, FILE_NAME, FRAME_RATE, LOCALE, NAME, OBJECT_KEY, WebhookUrl};
use crate::lookup::Lookup;
use crate::output::{Coding, Container, Holds, Profile, SAMPLE_RATE, VideoCodec};
use crate::time::{FrameRate, MediaTime};
use crate::{Allowed, Curve, Rgba};

pub(super) const ALLOW: Array<Choice<Allowed>> = Array {
    of: Choice::NEW,
    min: 0,
    max: 50,
};
pub(super) const TRANSITIONS: Limited<Transition> =
    Limited(List::NEW, |limits| limits.elements.saturating_mul(4));

object! {
    /// A composition that passed validation. Lengths are still relative: sources are not probed yet.
    Composition / CompositionGiven = "composition" {
        /// Canvas width in pixels, 16 to 8192. Set together with `height`, `aspect_ratio` or `format_source`.
        width: u32, or "1280" = Integer { min: 16, max: 8192 };
        /// Canvas height in pixels, 16 to 8192. Set together with `width`, `aspect_ratio` or `format_source`.
        height: u32, or "720" = Integer { min: 16, max: 8192 };
        /// Output duration in seconds. Defaults to the end of the last visible element, or 10 if there is none. Audio
        /// without an `out_point` extends the output beyond the visual elements only if it is a voice-over.
        duration: MediaTime, optional = SecondsOr(Seconds::LENGTH, Nested::<RelativeEnd>::NEW);
        /// Frame rate in frames per second, 1 to 240 (GIF: at most 50), as a number or a fraction. NTSC rates are
        /// exact: 29.97 means `"30000/1001"`.
        frame_rate: FrameRate, or "30" = FRAME_RATE;
        /// Output container or file format.
        output_format: Container, or "\"mp4\"" = Choice::<Container>::NEW;
        /// Output file name, without directories or extension. Defaults to the render ID.
        output_filename: String, optional = FILE_NAME;
        /// Canvas colour, in CSS notation. Defaults to black, or transparent with `alpha`.
        background_color: Rgba, optional = COLOR;
        /// A gradient object or CSS gradient that covers the canvas, above `background_color`.
        background_gradient: Gradient, optional = Gradients;
        /// URL of an image drawn behind all elements, scaled and cropped to cover the canvas.
        background_image_url: String, optional = MEDIA_URL;
        /// Writes an alpha channel. Requires `webm` (codec `vp9`) or `mov` (codec `prores`). A transparent
        /// `background_color` implies it.
        alpha: bool, or "false" = Bool;
        /// Video, image, text, shape, waveform, audio, media, box and scene elements. At equal `z_index`, the earlier
        /// element is drawn on top.
        elements: Vec<Element>, or "[]" = Elements;
        /// Transitions between visual elements.
        transitions: Vec<Transition>, or "[]" = TRANSITIONS;
        /// Custom strings returned with the render: up to 50 keys of up to 40 characters, values of up to 500.
        metadata: BTreeMap<String, String>, or "{}" = Labels;
        /// HTTP(S) URL that receives this render's events instead of the registered webhook endpoints.
        webhook_url: String, optional = WebhookUrl;
        /// Codec, quality and bitrate settings.
        encoding: Encoding, or "{}" = Nested::<Encoding>::NEW;
        /// External storage that the finished output is copied to.
        destination: Destination, optional = Nested::<Destination>::NEW;
        /// Queue priority, -10 to 10. Higher values are scheduled first.
        priority: i8, or "0" = Integer { min: -10, max: 10 };
        /// Accepted but ignored: remote media is always fetched.
        ingest_external: bool, optional = Bool;
        /// Elements that move, scale, rotate and fade together. At most 200 groups.
        groups: Vec<Group>, or "[]" = Array { of: Nested::<Group>::NEW, min: 0, max: 200 };
        /// Animations that motions name in `custom`.
        custom_animations: CustomAnimations, or "{}" = Nested::<CustomAnimations>::NEW;
        /// `hosted` selects the hosted API's stacking order, anchors and defaults. Defaults to the server's `api.dialect`.
        dialect: Dialect, optional = Choice::<Dialect>::NEW;
        /// Smears elements along their movement, unless they set their own. It is off by default.
        motion_blur: f64, optional = Exposure;
        /// Not supported: add an image element with `"duration": "end"`.
        watermark_url: bool, optional = Anything, unsupported;
        /// A relative `duration`, until the timeline has resolved it.
        relative_end ["duration"]: RelativeEnd, optional = Relative(Nested::<RelativeEnd>::NEW);
        /// Factor of the output resolution, 0.1 to 4. The layout stays the same, and the size is rounded to even.
        render_scale: f64, or "1" = Number { min: 0.1, max: 4.0, above: false };
        /// Time of the thumbnail's frame, in seconds. By default, a frame that is not blank is chosen.
        thumbnail_time: MediaTime, optional = Seconds::MOMENT;
        /// BCP 47 locale of `localized` counters, of `text_transform`, of Han glyph forms and mixed text directions, and of the formats in a template's expressions. Defaults to `en-US`.
        locale: String, optional = LOCALE;
        /// Renders only this time range, with its audio. All other times still count from the start of the composition.
        window: TimeWindow, optional = Nested::<TimeWindow>::NEW;
        /// Failure codes, such as `source_incomplete`, that are reported as warnings instead.
        allow: Vec<Allowed>, or "[]" = ALLOW;
    } derived {
        /// It is the preview of a window, which only lists its failures.
        is_preview: bool;
        /// What decided `width` and `height`.
        canvas_origin: CanvasOrigin;
        /// The index of its IDs.
        lookup: Lookup;
    } late {
        /// `id` of a video, image or media element whose source supplies the absent `width`, `height` and `frame_rate`.
        format_source = CLIP_ID;
    } including {
        /// What its texts inherit.
        text_style: InheritedStyle;
    }

    /// Codec, quality and bitrate settings.
    Encoding / EncodingGiven = "encoding" {
        /// Video codec. Defaults to `h264` for `mp4` and `mov`, `vp9` for `webm`, and `prores` for `mov` with `alpha`.
        video_codec: VideoCodec, optional = Choice::<VideoCodec>::NEW;
        /// H.264 profile; defaults to `high`. `main` and `baseline` have no B-frames, as some messengers require, and exclude `smart_copy`.
        profile: Profile, optional = Choice::<Profile>::NEW;
        /// Quality preset: `draft`, `standard` and `high` are CRF 28, 20 and 16, or JPEG quality 70, 85 and 95.
        quality: Quality, or "\"standard\"" = Choice::<Quality>::NEW;
        /// Constant rate factor (CRF) on x264's scale, 1 (best quality) to 51. H.264 encodes 51 as 50; H.265, VP9 and
        /// AV1 map the value to their own scales. Overrides `quality`; cannot be combined with `video_bitrate`.
        crf: u8, optional = Integer { min: 1, max: 51 };
        /// Average video bitrate in kbit/s, 50 to 200000. Overrides `quality`; cannot be combined with `crf`.
        video_bitrate: u32, optional = Integer { min: 50, max: 200_000 };
        /// Audio bitrate in kbit/s, 32 to 512. MP3 uses the nearest standard bitrate, at most 320; WAV ignores it.
        audio_bitrate: u32, or "192" = Integer { min: 32, max: 512 };
        /// Maximum keyframe interval (GOP size) in frames, 1 to 10000. Defaults to the length of a render segment.
        keyframe_interval: u32, optional = Integer { min: 1, max: 10_000 };
        /// x264 and x265 speed preset, mapped to the speed settings of other encoders. Slower presets compress better.
        speed: Speed, or "\"veryfast\"" = Choice::<Speed>::NEW;
        /// Time of the frame to export, in seconds; `png` and `jpg` only. Defaults to the first frame in which the
        /// entrances have ended.
        at: MediaTime, optional = Seconds::MOMENT;
        /// Integrated loudness of the mix in LUFS (EBU R 128), −36 to −9. The true peak is limited to −1 dBTP.
        loudness: f64, optional = Number { min: -36.0, max: -9.0, above: false };
        /// Adds a silent audio track if nothing is audible. Formats without audio ignore it.
        silent_audio: bool, or "false" = Bool;
        /// Copies the H.264 GOPs that are shown unchanged, instead of encoding them again. The source must match the
        /// output's size and frame rate. Copied video and audio keep their own bitrate.
        smart_copy: bool, or "false" = Bool;
        /// `auto` encodes segments without video faster than `crf`, at a similar size and quality. It applies to x264
        /// with the default video settings or `draft` quality, and otherwise means `crf`.
        rate_control: RateControl, or "\"auto\"" = Choice::<RateControl>::NEW;
    }

    /// External storage that the finished output is copied to.
    Destination / DestinationGiven = "destination" {
        /// S3 bucket and object key.
        s3: S3Destination, required = Nested::<S3Destination>::NEW;
    }

    /// An object in an S3 bucket that is configured on the server.
    S3Destination / S3DestinationGiven = "s3_destination" {
        /// Name of a destination in the server configuration (`[destinations.NAME]`).
        bucket: String, required = NAME;
        /// Object key, 1 to 512 printable characters, without leading or trailing slashes or empty, `.` or `..`
        /// segments.
        key: String, required = OBJECT_KEY;
    }

    /// A transition between two visual elements.
    Transition / TransitionGiven = "transition" {
        /// Transition type.
        kind ["type"]: &'static catalogue::Transition, required = Synonym {
            kind: Choice::<&'static catalogue::Transition>::NEW,
            spelling: "fade",
            meaning: Some("cross_dissolve"),
        };
        /// Duration in seconds. The transition is centred on the cut, or ends with the overlap if the elements overlap.
        duration: MediaTime, required = Seconds::LENGTH;
        /// `id` of the outgoing element. Omit both IDs to apply the transition between all consecutive elements with
        /// the lowest `z_index`, or between the scenes of a list that has several.
        from_id: String, optional = NAME;
        /// `id` of the incoming element. Set together with `from_id`.
        to_id: String, optional = NAME;
        /// Stacking order during the transition. Defaults to the higher `z_index` of the two elements.
        z_index: i32, optional = Z_INDEX;
        /// `crossfade` fades the two elements' audio at equal power. Defaults to `crossfade` for the type `cut`,
        /// otherwise to `none`.
        audio: TransitionAudio, optional = Choice::<TransitionAudio>::NEW;
        /// `true` plays footage on beyond the elements' ends; `false` holds their edge frames. By default, clips play on, and
        /// scenes hold except in a `morph`.
        handles: bool, optional = Bool;
        /// Easing curve: a name, or Bézier control points `[x1, y1, x2, y2]`. It replaces the type's own curve, and the mix
        /// stays between the two elements.
        easing: Curve, optional = Curves;
    }
}

/// What decided the size of a canvas.
#[derive(Debug, Clone, Copy, Default, serde::Serialize, serde::Deserialize)]
pub enum CanvasOrigin {
    /// The request's `width` and `height`.
    #[default]
    Stated,
    /// Nothing in the request.
    Default,
    /// The `format_source` with this index.
    Source(usize),
}

impl CanvasOrigin {
    /// Whether the request leaves the canvas to its default.
    pub fn is_default(self) -> bool {
        matches!(self, Self::Default)
    }
}

/// Compositions are compared by their values, so that stating a default gives an equal composition.
impl PartialEq for CanvasOrigin {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

/// A canvas's size in output pixels.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "validated to be small"
)]
pub fn scaled_size(width: u32, height: u32, render_scale: f64) -> (u32, u32) {
    let even = |side: u32| 2 * (f64::from(side) * render_scale / 2.0).round() as u32;
    if render_scale == 1.0 {
        (width, height)
    } else {
        (even(width), even(height))
    }
}

impl CompositionGiven {
    pub(crate) fn render_size(&self) -> Option<(u32, u32)> {
        Some(scaled_size(self.width?, self.height?, self.render_scale?))
    }
}

impl Composition {
    /// Width and height of its frames in pixels: the canvas times `render_scale`.
    pub fn render_size(&self) -> (u32, u32) {
        scaled_size(self.width, self.height, self.render_scale)
    }

    /// Whether it is in the hosted dialect.
    pub fn is_hosted(&self) -> bool {
        self.dialect == Some(Dialect::Hosted)
    }

    /// An element's depth among those with its `z_index`: the lowest is on top.
    pub fn depth(&self, index: usize) -> usize {
        if self.is_hosted() {
            self.elements.len().saturating_sub(index)
        } else {
            index
        }
    }

    /// Whether keyframes, a path, a group or a reflow may override the element's own position and look.
    pub fn overrides(&self, element: &Element) -> bool {
        element.is_animated()
            || element.offset_path().is_some()
            || self.is_grouped(element)
            || element.is_reflowed()
    }

    /// Whether `element` is a member of a group.
    pub fn is_grouped(&self, element: &Element) -> bool {
        self.group_of(element).is_some()
    }

    /// Whether its end, or the time of an element, refers to another element.
    pub fn has_relative_times(&self) -> bool {
        self.relative_end.is_some() || self.elements.iter().any(Element::is_relative)
    }

    /// The same with elements that begin and end on the frames that they miss by less than a microsecond. The frames of
    /// an output of sound alone are its samples.
    #[must_use]
    pub fn snapped(mut self) -> Self {
        if self.output_format.facts().holds == Holds::Sound {
            self.frame_rate = FrameRate::new(SAMPLE_RATE, 1).unwrap_or(self.frame_rate);
        }
        for element in &mut self.elements {
            element.snap(self.frame_rate);
        }
        self
    }

    /// How the pictures are coded.
    pub fn coding(&self) -> Coding {
        let codecs = self.output_format.facts().codecs.iter().copied();
        let mut usual = codecs.filter(|codec| !self.alpha || codec.keeps_alpha());
        Coding {
            codec: self.encoding.video_codec.or_else(|| usual.next()),
            alpha: self.alpha,
            profile: self
                .encoding
                .profile
                .filter(|profile| *profile != Profile::High),
        }
    }

    /// What lies under everything.
    pub fn background(&self) -> Rgba {
        let usual = if self.alpha {
            Rgba::NOTHING
        } else {
            Rgba::BLACK
        };
        self.background_color.unwrap_or(usual)
    }
}

impl Transition {
    /// Its `handles`, or those that its type implies.
    pub fn plays_on(&self) -> Option<bool> {
        self.handles.or(self.kind.is_morph().then_some(true))
    }

    /// Whether it crossfades the audio of its sides.
    pub fn crossfades(&self) -> bool {
        self.audio.map_or(!self.kind.is_rendered(), |audio| {
            audio == TransitionAudio::Crossfade
        })
    }
}

impl Encoding {
    /// x264's constant rate factor.
    pub fn constant_rate_factor(&self) -> u8 {
        self.crf.unwrap_or(match self.quality {
            Quality::Draft => 28,
            Quality::Standard => 20,
            Quality::High => 16,
        })
    }

    /// Quality of a JPEG, 1–100.
    pub fn jpeg_quality(&self) -> u8 {
        match self.quality {
            Quality::Draft => 70,
            Quality::Standard => 85,
            Quality::High => 95,
        }
    }
}
