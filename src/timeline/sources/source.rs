//! Facts about sources that decide which frame is shown: made by probing, kept in the plan.

use framelane_composition::{TrackChoice, Warning, WarningCode};
use framelane_types::Digest;
use serde::{Deserialize, Serialize};

use super::cue::Cue;
use super::language::{self, Match};
use crate::FrameTable;

/// A file that a timeline shows or plays.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Source {
    /// SHA-256 of its bytes.
    pub digest: Digest,
    /// What it is.
    pub info: MediaInfo,
}

/// What a source turned out to be.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MediaInfo {
    /// Name of the container format: `mp4`, `matroska`, `png` …
    pub container: String,
    /// The picture track that is shown, if there is one.
    pub video: Option<VideoInfo>,
    /// Sound tracks that can be decoded, in the file's order.
    pub sounds: Vec<AudioInfo>,
    /// What of the file is not shown or heard as it is, and what was wrong with it.
    pub notices: Vec<Notice>,
    /// Why its pictures cannot be shown, where it has some and its sound can be heard.
    pub refusal: Option<String>,
    /// Captions, in the order of their beginnings. A timeline keeps its own.
    pub cues: Vec<Cue>,
}

/// Something about a source that clients should know.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notice {
    /// A warning's code (API.md §6), like `source_damaged`.
    pub code: String,
    /// A sentence, without the source's name.
    pub message: String,
    /// Nanoseconds of source time that it is about; `None`: all of it.
    pub span: Option<(i64, i64)>,
}

impl Notice {
    /// A notice about the whole source.
    pub fn of(code: WarningCode, message: impl Into<String>) -> Self {
        Self {
            code: code.as_str().to_owned(),
            message: message.into(),
            span: None,
        }
    }

    /// The same, about a part of the source, in nanoseconds.
    #[must_use]
    pub fn between(self, from: i64, to: i64) -> Self {
        Self {
            span: Some((from, to)),
            ..self
        }
    }

    /// The notice of a source with `count` audio tracks. It shares its code with other notices, and the stored format
    /// has no field to tell them apart, so the timeline compares with this value.
    pub fn unused_audio_tracks(count: usize) -> Self {
        let message =
            format!("only one of {count} audio tracks is used; select another with `audio_track`");
        Self::of(WarningCode::TracksIgnored, message)
    }

    /// The notice of a truncated file whose `track` lacks these nanoseconds of its stated length.
    pub fn missing(track: usize, from: i64, to: i64) -> Self {
        let message = format!("track {track} ends before the length that the container states");
        Self::of(WarningCode::SourceIncomplete, message).between(from, to)
    }

    /// The warning at `path`, without times. A code from another build passes through.
    pub(crate) fn warning(&self, path: &str) -> Warning {
        Warning::new(path, &self.code, &self.message)
    }
}

impl MediaInfo {
    /// What a table of colours is: it has neither pictures nor sound.
    pub fn of_table() -> Self {
        Self {
            container: "table".to_owned(),
            video: None,
            sounds: Vec::new(),
            notices: Vec::new(),
            refusal: None,
            cues: Vec::new(),
        }
    }

    /// A file of captions.
    pub fn of_captions(cues: Vec<Cue>) -> Self {
        Self {
            container: "captions".to_owned(),
            cues,
            ..Self::of_table()
        }
    }

    /// Kinds of picture files, as probing names them.
    const IMAGES: [&str; 10] = [
        "heif", "png", "jpeg", "jpg", "webp", "gif", "tiff", "bmp", "avif", "svg",
    ];

    /// Whether it is a picture file, which may be animated, rather than a video.
    pub fn is_image(&self) -> bool {
        Self::IMAGES.contains(&self.container.as_str())
    }

    /// Whether its format has no alpha channel.
    pub fn is_opaque(&self) -> bool {
        const CODECS: [&str; 6] = ["h264", "h265", "av1", "mpeg2", "mpeg4", "mjpeg"];
        if self.is_image() {
            return matches!(self.container.as_str(), "jpeg" | "jpg");
        }
        let video = self.video.as_ref();
        video.is_some_and(|video| video.plain || CODECS.contains(&video.codec.as_str()))
    }

    /// Whether it is a picture file of one frame.
    pub fn is_still(&self) -> bool {
        self.is_image() && !self.moves()
    }

    /// Whether it has pictures that follow one another.
    pub fn moves(&self) -> bool {
        let frames = self.video.as_ref().map_or(0, |video| video.frames.len());
        frames > 1
    }

    /// Whether its pictures come from a decoder that reads forward: those of videos and animations, and
    /// stills in a video's codec.
    pub fn is_played(&self) -> bool {
        self.moves() || !self.is_image() || self.has_video_codec()
    }

    /// Whether the media engine decodes it, rather than the reader of picture files.
    pub fn has_video_codec(&self) -> bool {
        !self.is_image() || self.container == "avif"
    }

    /// Whether it has no pixels of its own and is drawn at any size.
    pub fn is_vector(&self) -> bool {
        self.container == "svg"
    }

    /// The nanoseconds that a track lacks, by its [`Notice::missing`].
    pub(crate) fn missing(&self, track: usize) -> Option<(i64, i64)> {
        self.notices.iter().find_map(|notice| {
            let is_of_track = |&(from, to): &_| *notice == Notice::missing(track, from, to);
            notice.span.filter(is_of_track)
        })
    }

    /// The sound track that an element plays.
    pub fn sound(&self, choice: Option<&TrackChoice>) -> Option<&AudioInfo> {
        match choice {
            None => self.audio(),
            Some(TrackChoice::Number(number)) => self.sounds.get(usize::from(*number)),
            Some(TrackChoice::Language(wanted)) => {
                let matching = |how: Match| {
                    let is = move |sound: &&AudioInfo| {
                        let language = sound.language.as_deref();
                        language.and_then(|one| language::compare(wanted, one)) == Some(how)
                    };
                    let flagged = self.sounds.iter().filter(is).find(|one| one.is_default);
                    flagged.or_else(|| self.sounds.iter().find(is))
                };
                matching(Match::Exact).or_else(|| matching(Match::General))
            }
        }
    }

    /// The sound track that plays where none is asked for: the one flagged default, else the
    /// first.
    pub fn audio(&self) -> Option<&AudioInfo> {
        let flagged = self.sounds.iter().find(|sound| sound.is_default);
        flagged.or_else(|| self.sounds.first())
    }
}

/// A picture track: all that deciding which frame to show needs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct VideoInfo {
    /// Its place among all tracks of the file, from 0.
    pub track: usize,
    /// Name of the codec: `h264`, `vp9` …
    pub codec: String,
    /// Width as shown: rotation and sample aspect ratio applied.
    pub width: u32,
    /// Height as shown: rotation and sample aspect ratio applied.
    pub height: u32,
    /// Width of the decoded picture.
    pub coded_width: u32,
    /// Height of the decoded picture.
    pub coded_height: u32,
    /// Clockwise turn to apply to decoded pictures: 0, 90, 180 or 270.
    pub rotation: u16,
    /// Mirrored left to right before the turn.
    pub mirrored: bool,
    /// Samples are 8-bit 4:2:0, progressive, square, upright and in [`YuvColor::OUTPUT`]:
    /// fit for the pass-through base.
    pub plain: bool,
    /// What the numbers mean (tags, or what the size suggests where tags are missing).
    pub color: YuvColor,
    /// Every frame in presentation order.
    pub frames: FrameTable,
}

/// A sound track.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AudioInfo {
    /// Its place among all tracks of the file, from 0.
    pub track: usize,
    /// Name of the codec.
    pub codec: String,
    /// Samples a second, as coded.
    pub sample_rate: u32,
    /// Channels, as coded.
    pub channels: u16,
    /// Where its first audible sample lies, in nanoseconds of source time.
    pub start: i64,
    /// Where its last audible sample ends, in nanoseconds of source time, codec delay and padding
    /// removed.
    pub end: i64,
    /// Language as the file writes it, if it does.
    pub language: Option<String>,
    /// Flagged as the track that plays by default.
    pub is_default: bool,
}

/// What the numbers of a YUV picture mean.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct YuvColor {
    /// Coefficients.
    pub matrix: Matrix,
    /// 0–255 rather than 16–235.
    pub full_range: bool,
    /// Chroma samples lie midway between luma columns (MPEG-1), not on the left one.
    pub centered_chroma: bool,
}

impl YuvColor {
    /// What the product writes, and what needs no conversion: BT.709, limited, left-sited.
    pub const OUTPUT: Self = Self {
        matrix: Matrix::Bt709,
        full_range: false,
        centered_chroma: false,
    };
}

/// RGB to YUV coefficients.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Matrix {
    /// BT.601, both line counts.
    Bt601,
    /// BT.709.
    Bt709,
    /// BT.2020, non-constant luminance.
    Bt2020,
    /// SMPTE 240M.
    Smpte240m,
}

impl Matrix {
    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Bt601 => "bt601",
            Self::Bt709 => "bt709",
            Self::Bt2020 => "bt2020",
            Self::Smpte240m => "smpte240m",
        }
    }

    /// The weights of red and blue in luma.
    #[must_use]
    pub const fn weights(self) -> (f64, f64) {
        match self {
            Self::Bt601 => (0.299, 0.114),
            Self::Bt709 => (0.2126, 0.0722),
            Self::Bt2020 => (0.2627, 0.0593),
            Self::Smpte240m => (0.212, 0.087),
        }
    }
}
