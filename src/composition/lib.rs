//! The client's description of a video: parsing, validation, identity. No I/O, no pixels.

mod canonical;
mod capabilities;
pub mod capability;
mod captions;
pub mod characters;
pub mod charset;
mod check;
mod contract;
mod correction;
mod counter;
mod easing;
mod failures;
mod fields;
mod font_names;
pub mod generated_path;
mod han_forms;
mod json;
mod keyframes;
pub mod late;
mod limits;
pub mod locale;
mod lookup;
pub mod luminance;
mod masks;
mod outline;
pub mod output;
#[cfg(test)]
mod pages;
mod path_data;
mod preview_scale;
mod problem;
pub mod sample;
mod schema;
mod source_use;
pub mod speech;
pub mod steps;
pub mod time;
pub mod timing_order;
mod values;
mod warning_codes;
pub mod writing;

pub use canonical::{body_digest, canonical_bytes};
pub use capabilities::{Capabilities, FeatureList, capabilities};
pub use captions::Caption;
pub use check::fractions::{Fraction, fractions};
pub use check::{
    validate, validate_import, validate_probe, validate_transcription, validate_upload,
    validate_webhook,
};
pub use check::{validate_remove_background, validate_request, validate_speak};
pub use contract::{Aspect, Coordinate, aim, flex, scaled_size};
pub use contract::{
    Audio, AudioChannel, BackgroundStyle, CaptionsOutput, ChromaSettings, Clip, Common,
    Composition, ContentType, Counter, CounterFormat, CurveName, CustomAnimation, CustomAnimations,
    CustomKeyframe, Destination, Dialect, Duck, Effect, Element, ElementKind, ElementType,
    Emphasis, Encoding, Event, Fill, FillRule, Fit, Focus, FontStyle, Gradient, GradientKind,
    GradientStop, Group, Image, ImportRequest, KeyTime, Keyframes, LayoutType, Letterbox, LineCap,
    LineJoin, Motion, MotionScope, Offset, OverflowWrap, PageBreaks, PictureLook, Point, Primitive,
    ProbeRequest, Quality, RadialGeometry, RadialSize, RateControl, RelativeDuration, RelativeEnd,
    RelativeTime, S3Destination, SceneElement, Shape, Share, SilenceRemoval, SourceRange, Speed,
    StackAlign, StackDirection, StackLayout, StyledWord, Text, TextAlign, TextDecoration,
    TextDirection, TextFit, TextStyle, TextTransform, TextWrap, TimeWindow, TranscribeRequest,
    Transition, TransitionAudio, Trim, TrimKeyframe, UploadRequest, Utterance, VerticalAlign,
    Video, Visual, Waveform, WaveformStyle, WebhookRequest, Word, WordAnimation, WordStyle,
};
pub use contract::{CanvasOrigin, OffsetRotate, Vertex};
pub use contract::{RedactStyle, Redaction, RedactionKeyframes};
pub use contract::{RemoveBackgroundRequest, SpeakRequest};
pub use correction::AppliedCorrection;
pub use failures::Allowed;
pub use fields::names::{Chosen, Named};
pub use fields::object::example;
pub use fields::references::clip_id_fields;
pub use fields::references::is_media_field;
pub use fields::report::{item, member};
pub use fields::suggest::nearest;
pub use fields::type_name;
pub use fields::typed::Typed;
pub use font_names::{FaceName, family_names, without_foundry};
pub use generated_path::PathFit;
pub use han_forms::{HanContext, HanForms};
pub use json::{Json, MAX_DEPTH, ParseError};
pub use keyframes::Track;
pub use keyframes::{Curve, Keyframe};
pub use late::{LateNumbers, LateRequest, Validated};
pub use limits::Limits;
pub use lookup::Lookup;
pub use outline::Outline;
pub use path_data::PathData;
pub use problem::{Violation, ViolationCode, Warning};
pub use schema::SCHEMA_FIELD;
pub use schema::{
    editor_schema, json_schema, probe_schema, request_schemas, transcribe_schema, webhook_schema,
};
pub use schema::{remove_background_schema, speak_schema};
pub use source_use::SourcePositions;
pub use source_use::{ASSET_PATH, SourceNeed};
pub use source_use::{SourceKind, SourceUse};
pub use values::{Length, Rgba, Size, TrackChoice};
pub use warning_codes::{WarningCode, WarningSeverity};
pub use writing::Writing;
