//! The MIME types of uploads.

use framelane_types::SizeLimit;
use serde_json::{Map, Value, json};

use crate::fields::names::{Choice, Named, names};
use crate::fields::object::{Described, Kind};
use crate::fields::report::Report;

/// Characters of a MIME type with its parameters.
const MAX_LENGTH: usize = 255;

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
        /// HEIC and other HEIF images.
        Heic = "image/heic";
        /// Any supported file: its content decides.
        Unknown = "application/octet-stream";
        /// ASS and SSA captions.
        Ass = "text/x-ssa";
        /// BMP.
        Bmp = "image/bmp";
    }
}

impl ContentType {
    /// Parses a `Content-Type` as browsers and operating systems write it. Ignores case and parameters.
    pub fn parse(text: &str) -> Option<Self> {
        // The text is later sent as a header.
        if text.len() > MAX_LENGTH || !text.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
            return None;
        }
        let essence = text.split(';').next()?.trim().to_ascii_lowercase();
        Some(match essence.as_str() {
            "video/x-m4v" | "video/3gpp" | "video/3gpp2" | "application/mp4" => Self::Mp4,
            "audio/webm" => Self::Webm,
            "video/avi" | "video/msvideo" | "video/vnd.avi" => Self::Avi,
            "video/matroska" | "audio/matroska" | "audio/x-matroska" => Self::Matroska,
            "video/vnd.dlna.mpeg-tts" => Self::TransportStream,
            "audio/mp3" | "audio/x-mp3" | "audio/x-mpeg" => Self::Mp3,
            "audio/x-m4a" | "audio/m4a" | "audio/x-m4b" => Self::Mp4Audio,
            "audio/wave" | "audio/vnd.wave" => Self::Wav,
            "audio/x-aac" | "audio/vnd.dlna.adts" => Self::Aac,
            "audio/x-flac" => Self::Flac,
            "audio/opus" | "video/ogg" | "application/ogg" => Self::Ogg,
            "image/jpg" | "image/pjpeg" => Self::Jpeg,
            "image/apng" | "image/x-png" => Self::Png,
            "image/x-bmp" | "image/x-ms-bmp" => Self::Bmp,
            "image/heif" => Self::Heic,
            "font/collection"
            | "font/sfnt"
            | "application/font-sfnt"
            | "application/x-font-ttf" => Self::Ttf,
            "application/x-font-otf" | "application/vnd.ms-opentype" => Self::Otf,
            "application/font-woff" | "application/x-font-woff" => Self::Woff,
            "application/font-woff2" => Self::Woff2,
            "text/srt" | "text/x-srt" | "application/x-srt" => Self::Srt,
            "text/x-ass" | "application/x-ass" | "application/x-ssa" => Self::Ass,
            // Browsers have no type for .cube, and often none for .srt or fonts.
            "" | "text/plain" => Self::Unknown,
            name => return Self::all().find(|one| one.name() == name),
        })
    }

    /// The size limit of this kind of file, if it has its own. The file name stands in for an unknown type.
    pub fn size_limit(self, filename: &str) -> Option<SizeLimit> {
        if self != Self::Unknown {
            return SizeLimit::of(self.name());
        }
        match filename.rsplit_once('.')?.1.to_ascii_lowercase().as_str() {
            "srt" | "vtt" | "ass" | "ssa" => Some(SizeLimit::CAPTIONS),
            "cube" => Some(SizeLimit::LUT),
            "ttf" | "ttc" | "otf" | "woff" | "woff2" => Some(SizeLimit::FONT),
            "svg" => Some(SizeLimit::SVG),
            _ => None,
        }
    }
}

/// A field that takes any spelling of a [`ContentType`].
pub(super) struct MimeType;

impl Described for MimeType {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        let names: Vec<_> = ContentType::all().map(ContentType::name).collect();
        json!({ "type": "string", "maxLength": MAX_LENGTH, "examples": names })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!("text/vtt")
    }
}

impl Kind for MimeType {
    type Given = ContentType;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<ContentType> {
        let parsed = value.as_str().and_then(ContentType::parse);
        parsed.or_else(|| Choice::<ContentType>::NEW.read(value, path, report))
    }
}
