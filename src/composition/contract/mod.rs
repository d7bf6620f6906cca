//! The contract with clients (API.md §5): every object, with what each of its fields takes, means and
//! defaults to. Validation, the JSON Schema, `/v1/capabilities` and the types that the renderer works
//! with are all made from these descriptions.

pub mod aim;
mod animation;
mod composition;
mod content_type;
mod cuts;
mod element;
mod element_given;
mod element_list;
pub(super) mod fit_speed;
pub mod flex;
pub(crate) mod inner_keyframes;
mod keyframes;
mod media;
pub(crate) mod motion_blur;
mod names;
mod picture;
mod redact;
mod relative;
mod requests;
mod scene;
mod shape;
pub(crate) mod spans;
pub(crate) mod stated;
pub(crate) mod target;
pub(crate) mod text_defaults;
pub(crate) mod text_marquee;
mod text_options;
mod typography;
mod utterance;
mod visual;
mod waveform;
mod window;

pub use animation::{
    CurveName, CustomAnimation, CustomAnimations, CustomKeyframe, Group, KeyTime, LayoutType,
    Offset, Point, StackAlign, StackDirection, StackLayout,
};
pub use composition::scaled_size;
pub use composition::{
    CanvasOrigin, Composition, Destination, Encoding, S3Destination, Transition,
};
pub(super) use composition::{CompositionGiven, EncodingGiven, TransitionGiven};
pub use content_type::ContentType;
pub use cuts::{SilenceRemoval, SourceRange};
pub(super) use element::TextGiven;
pub use element::{Audio, Clip, Common, Element, ElementKind, ElementType, Image, Text, Video};
pub(super) use element_given::ElementGiven;
pub(super) use element_list::Elements;
pub use keyframes::Aspect;
pub use keyframes::Keyframes;
pub(crate) use keyframes::inner_path;
pub use names::{
    AudioChannel, Dialect, Event, Fit, FontStyle, Letterbox, MotionScope, Quality, RateControl,
    Speed, TextAlign, TextDecoration, TextWrap, TransitionAudio, VerticalAlign, WordStyle,
};
pub use picture::{ChromaSettings, Effect, Focus, PictureLook};
pub use redact::Coordinate;
pub use redact::{RedactStyle, Redaction, RedactionKeyframes};
pub use relative::{Duck, RelativeDuration, RelativeEnd, RelativeTime, Share};
pub use requests::RemoveBackgroundRequest;
pub use requests::{ImportRequest, ProbeRequest, TranscribeRequest, UploadRequest, WebhookRequest};
pub(super) use requests::{TranscribeGiven, UploadGiven};
pub use scene::SceneElement;
pub use shape::{
    Fill, FillRule, Gradient, GradientKind, GradientStop, LineCap, LineJoin, OffsetRotate,
    Primitive, RadialGeometry, RadialSize, Shape, Trim, TrimKeyframe, Vertex,
};
pub use text_options::{
    BackgroundStyle, CaptionsOutput, Counter, CounterFormat, Emphasis, OverflowWrap, PageBreaks,
    StyledWord, TextDirection, TextFit, TextTransform,
};
pub use typography::{TextStyle, Word, WordAnimation};
pub use utterance::{SpeakRequest, Utterance};
pub(super) use visual::MotionGiven;
pub use visual::{Motion, Visual};
pub use waveform::{Waveform, WaveformStyle};
pub use window::TimeWindow;

use super::fields::numbers::{Integer, Number};

const SPEED: Number = Number {
    min: 0.1,
    max: 16.0,
    above: false,
};

/// Where an element lies among others.
const Z_INDEX: Integer<i32> = Integer {
    min: i32::MIN,
    max: i32::MAX,
};
