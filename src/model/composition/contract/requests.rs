//! The requests that bring media or webhooks.

use super::names::Event;
use crate::composition::fields::names::{Choice, Choices, Chosen, names};
use crate::composition::fields::numbers::{Bool, Integer};
use crate::composition::fields::object::object;
use crate::composition::fields::spelled::{PlainUrl, WHOLE_FILE_NAME};

names! {
    /// What an upload may be declared as (API.md §2).
    ContentType {
        /// MP4.
        Mp4 = "video/mp4";
        /// `QuickTime`.
        QuickTime = "video/quicktime";
        /// `WebM`.
        Webm = "video/webm";
        /// AVI.
        Avi = "video/x-msvideo";
        /// Matroska.
        Matroska = "video/x-matroska";
        /// An MPEG program stream.
        Mpeg = "video/mpeg";
        /// An MPEG transport stream.
        TransportStream = "video/mp2t";
        /// MP3.
        Mp3 = "audio/mpeg";
        /// MP4 without pictures.
        Mp4Audio = "audio/mp4";
        /// WAVE.
        Wav = "audio/wav";
        /// WAVE, by its older name.
        XWav = "audio/x-wav";
        /// AAC.
        Aac = "audio/aac";
        /// FLAC.
        Flac = "audio/flac";
        /// Ogg.
        Ogg = "audio/ogg";
        /// AIFF.
        Aiff = "audio/aiff";
        /// AIFF, by its older name.
        XAiff = "audio/x-aiff";
        /// JPEG.
        Jpeg = "image/jpeg";
        /// PNG.
        Png = "image/png";
        /// `WebP`.
        Webp = "image/webp";
        /// GIF.
        Gif = "image/gif";
        /// TIFF.
        Tiff = "image/tiff";
        /// SVG.
        Svg = "image/svg+xml";
        /// AVIF.
        Avif = "image/avif";
        /// `TrueType`.
        Ttf = "font/ttf";
        /// `OpenType`.
        Otf = "font/otf";
        /// WOFF.
        Woff = "font/woff";
        /// WOFF 2.
        Woff2 = "font/woff2";
        /// A LUT.
        Cube = "application/x-cube";
        /// `WebVTT` captions.
        Vtt = "text/vtt";
        /// SRT captions.
        Srt = "application/x-subrip";
    }
}

object! {
    /// A file that a client is about to send.
    UploadRequest / UploadGiven = "upload" {
        /// What the file is; the PUT must declare the same.
        content_type: ContentType, required = Choice::<ContentType>::NEW;
        /// Its name, without directories.
        filename: String, required = WHOLE_FILE_NAME;
        /// Its length; what arrives must then have it.
        size_bytes: u64, optional = Integer { min: 1, max: 1_125_899_906_842_624 };
        /// Whether the answer offers to send it in parts; by default above 100 MiB.
        multipart: bool, optional = Bool;
    }

    /// A file that is to be fetched.
    ImportRequest / ImportGiven = "import" {
        /// A file, a share link or a video page.
        url: String, required = PlainUrl { most: 2048 };
        /// Its name, instead of the one its origin gives.
        filename: String, optional = WHOLE_FILE_NAME;
    }

    /// A file that is to be looked into.
    ProbeRequest / ProbeGiven = "probe" {
        /// A file as a composition names it: http or https, or an upload's or import's `source_url`.
        source_url: String, required = PlainUrl { most: 2048 };
    }

    /// A webhook endpoint as a client requests it.
    WebhookRequest / WebhookGiven = "webhook" {
        /// Where events are sent.
        url: String, required = PlainUrl { most: 1024 };
        /// The events to send; without, all but render.progress.
        events: Chosen<Event>, optional = Choices::<Event>::NEW;
    }
}
