//! The requests that bring media, tasks or webhooks.

use std::collections::BTreeMap;

use super::composition::ALLOW;
use super::content_type::{ContentType, MimeType};
use super::names::Event;
use super::typography::WORD_BOOST;
use crate::fields::adapters::Anything;
use crate::fields::names::{Choices, Chosen};
use crate::fields::nested::{Labels, Text};
use crate::fields::numbers::{Bool, Integer, Number};
use crate::fields::object::object;
use crate::fields::references::MEDIA_URL;
use crate::fields::spelled::{LANGUAGE, PlainUrl, TRACK, WHOLE_FILE_NAME, WebhookUrl};
use crate::{Allowed, TrackChoice};

object! {
    /// A request to upload a media file.
    UploadRequest / UploadGiven = "upload" {
        /// MIME type of the file. Parameters and the aliases that browsers send are accepted; use
        /// `application/octet-stream` if it is unknown. The PUT request must send the same `Content-Type`.
        content_type: ContentType, required = MimeType;
        /// File name without directories, 1 to 255 characters.
        filename: String, or "\"upload\"" = WHOLE_FILE_NAME;
        /// File size in bytes. If set, the uploaded file must have exactly this size.
        size_bytes: u64, optional = Integer { min: 1, max: 1_125_899_906_842_624 };
        /// Requests a multipart upload; requires `size_bytes`. Defaults to `true` above 100 MiB.
        multipart: bool, optional = Bool;
        /// Duration in seconds as measured by the client. Ignored: the server probes the file.
        duration: f64, optional = Number { min: 0.0, max: 1_000_000.0, above: false };
        /// Width in pixels as measured by the client. Ignored: the server probes the file.
        width: u32, optional = Integer { min: 0, max: 1_000_000 };
        /// Height in pixels as measured by the client. Ignored: the server probes the file.
        height: u32, optional = Integer { min: 0, max: 1_000_000 };
    }

    /// A request to import media from a URL.
    ImportRequest / ImportGiven = "import" {
        /// HTTP(S) URL of a media file, a share link or a video page.
        url: String, required = PlainUrl { most: 2048 };
        /// File name without directories, 1 to 255 characters. Defaults to the name given by the remote server.
        filename: String, optional = WHOLE_FILE_NAME;
    }

    /// A request to probe a media file.
    ProbeRequest / ProbeGiven = "probe" {
        /// URL of the file to probe: HTTP(S), or the `source_url` of an upload or import.
        source_url: String, required = PlainUrl { most: 2048 };
    }

    /// A request to remove the background of an image or video.
    RemoveBackgroundRequest / RemoveBackgroundGiven = "background removal" {
        /// URL of an image or video of people near the camera: HTTP(S), or the `source_url` of an upload or import.
        source_url: String, required = MEDIA_URL;
        /// Strings for the client's own use, returned with the task.
        metadata: BTreeMap<String, String>, or "{}" = Labels;
        /// HTTP(S) URL that receives this task's events instead of the registered webhook endpoints.
        webhook_url: String, optional = WebhookUrl;
        /// Failure codes, such as `source_incomplete`, that are reported as warnings instead.
        allow: Vec<Allowed>, or "[]" = ALLOW;
    }

    /// A request to transcribe speech.
    TranscribeRequest / TranscribeGiven = "transcription" {
        /// URL of an audio or video file: HTTP(S), or the `source_url` of an upload or import.
        source_url: String, required = MEDIA_URL;
        /// Audio track: a zero-based index or a language tag. Defaults to the track flagged as default, otherwise the first.
        audio_track: TrackChoice, optional = TRACK;
        /// Spoken language, such as `en` or `pt-BR`. By default it is detected.
        language: String, optional = LANGUAGE;
        /// Up to 100 names and terms whose spelling the transcription should prefer.
        word_boost: Vec<String>, or "[]" = WORD_BOOST;
        /// What is said. The transcript gets its words and punctuation.
        script: String, optional = Text;
        /// Parses Markdown and tags in `script`, and leaves out its labels and directions unless they are heard.
        markup: bool, or "false" = Bool;
        /// Has no effect: words are always timed.
        word_timings: bool, optional = Bool;
        /// Strings for the client's own use, returned with the task.
        metadata: BTreeMap<String, String>, or "{}" = Labels;
        /// HTTP(S) URL that receives this task's events instead of the registered webhook endpoints.
        webhook_url: String, optional = WebhookUrl;
        /// Failure codes, such as `source_incomplete`, that are reported as warnings instead.
        allow: Vec<Allowed>, or "[]" = ALLOW;
        /// Not supported: label the speakers with another tool, and pass its file as `captions_url`.
        speaker_labels: bool, or "false" = Bool, unsupported;
        /// Not supported: analyse the transcript with another tool.
        sentiment_analysis: bool, or "false" = Bool, unsupported;
        /// Not supported: analyse the transcript with another tool.
        entity_detection: bool, or "false" = Bool, unsupported;
        /// Not supported: analyse the transcript with another tool.
        auto_highlights: bool, or "false" = Bool, unsupported;
        /// Not supported: analyse the transcript with another tool.
        content_safety: bool, or "false" = Bool, unsupported;
        /// Not supported: analyse the transcript with another tool.
        iab_categories: bool, or "false" = Bool, unsupported;
        /// Not supported: find filler words with another tool, and list their times in a clip's `remove`.
        disfluencies: bool, or "false" = Bool, unsupported;
        /// Not supported: label the speakers with another tool, and pass its file as `captions_url`.
        speakers_expected: bool, optional = Anything, unsupported;
        /// Not supported: the operator chooses the model.
        speech_model: bool, optional = Anything, unsupported;
    }

    /// A request to register a webhook endpoint.
    WebhookRequest / WebhookGiven = "webhook" {
        /// HTTP(S) URL that receives the events. A username and password in it are sent as Basic authentication.
        url: String, required = WebhookUrl;
        /// Event types to deliver. Defaults to those of renders and assets, except `render.progress`.
        events: Chosen<Event>, optional = Choices::<Event>::NEW;
    }
}
