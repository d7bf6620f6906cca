//! The kinds of files that renders can become, as the contract describes them. What writes them is in
//! `media`.

use serde::{Deserialize, Serialize};

/// Samples a second of the sound of every output.
pub const SAMPLE_RATE: u32 = 48_000;

/// The container of a finished file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Container {
    /// H.264, H.265 or AV1 with AAC.
    Mp4,
    /// VP9 or AV1 with Opus.
    Webm,
    /// H.264, H.265 or `ProRes` with AAC.
    Mov,
    /// Moving pictures without sound.
    Gif,
    /// One picture, lossless.
    Png,
    /// One picture.
    Jpg,
    /// Sound alone, MP3.
    Mp3,
    /// Sound alone, AAC.
    M4a,
    /// Sound alone, 16-bit PCM.
    Wav,
}

/// The profiles of H.264.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Profile {
    /// High, with B-frames.
    High,
    /// Main, without B-frames.
    Main,
    /// Constrained Baseline.
    Baseline,
}

/// How the pictures of a finished file are coded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum VideoCodec {
    /// H.264 (AVC).
    H264,
    /// H.265 (HEVC).
    H265,
    /// VP9.
    Vp9,
    /// AV1.
    Av1,
    /// Apple `ProRes`.
    Prores,
}

/// How the sound of a finished file is coded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum SoundCodec {
    /// AAC-LC.
    Aac,
    /// Opus.
    Opus,
    /// MPEG-1 Layer III.
    Mp3,
    /// 16-bit samples.
    Pcm,
}

/// What a file shows or plays.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Holds {
    /// Moving pictures, with sound where `ContainerFacts::sound` has a codec.
    Film,
    /// One picture.
    Still,
    /// Sound alone.
    Sound,
}

/// What the contract says of a container.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ContainerFacts {
    /// Its name in the API, which is also the file's extension.
    pub name: &'static str,
    /// The media type of its files.
    pub content_type: &'static str,
    /// What its files hold.
    pub holds: Holds,
    /// Picture codecs that it can hold, the default first. None: it has one of its own, or no pictures.
    pub codecs: &'static [VideoCodec],
    /// How its sound is coded; `None`: it has none.
    pub sound: Option<SoundCodec>,
    /// Whether it can keep transparency where `alpha` asks for it.
    pub keeps_alpha: bool,
}

impl Container {
    /// All of them, in the order of the documentation.
    pub const ALL: [Self; 9] = [
        Self::Mp4,
        Self::Webm,
        Self::Mov,
        Self::Gif,
        Self::Png,
        Self::Jpg,
        Self::Mp3,
        Self::M4a,
        Self::Wav,
    ];

    /// What the contract says of it.
    #[must_use]
    pub const fn facts(self) -> ContainerFacts {
        use Holds::{Film, Sound, Still};
        use SoundCodec::{Aac, Mp3, Opus, Pcm};
        use VideoCodec::{Av1, H264, H265, Prores, Vp9};
        type Row = (
            &'static str,
            &'static str,
            Holds,
            &'static [VideoCodec],
            Option<SoundCodec>,
            bool,
        );
        let (name, content_type, holds, codecs, sound, keeps_alpha): Row = match self {
            Self::Mp4 => (
                "mp4",
                "video/mp4",
                Film,
                &[H264, H265, Av1],
                Some(Aac),
                false,
            ),
            Self::Webm => ("webm", "video/webm", Film, &[Vp9, Av1], Some(Opus), true),
            Self::Mov => {
                let codecs = &[H264, H265, Prores];
                ("mov", "video/quicktime", Film, codecs, Some(Aac), true)
            }
            Self::Gif => ("gif", "image/gif", Film, &[], None, false),
            Self::Png => ("png", "image/png", Still, &[], None, false),
            Self::Jpg => ("jpg", "image/jpeg", Still, &[], None, false),
            Self::Mp3 => ("mp3", "audio/mpeg", Sound, &[], Some(Mp3), false),
            Self::M4a => ("m4a", "audio/mp4", Sound, &[], Some(Aac), false),
            Self::Wav => ("wav", "audio/wav", Sound, &[], Some(Pcm), false),
        };
        ContainerFacts {
            name,
            content_type,
            holds,
            codecs,
            sound,
            keeps_alpha,
        }
    }
}

impl VideoCodec {
    /// All of them, in the order of the documentation.
    pub const ALL: [Self; 5] = [Self::H264, Self::H265, Self::Vp9, Self::Av1, Self::Prores];

    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::H264 => "h264",
            Self::H265 => "h265",
            Self::Vp9 => "vp9",
            Self::Av1 => "av1",
            Self::Prores => "prores",
        }
    }

    /// The longest side of an H.265 frame with 16×16 CTUs, which the standard allows up to level 4.1 only.
    pub const H265_MAX_SIDE_WITH_SMALL_CTU: u32 = 4216;

    /// Whether it can code transparency.
    #[must_use]
    pub const fn keeps_alpha(self) -> bool {
        matches!(self, Self::Vp9 | Self::Prores)
    }
}

impl SoundCodec {
    /// Its name for operators.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Aac => "aac",
            Self::Opus => "opus",
            Self::Mp3 => "mp3",
            Self::Pcm => "pcm",
        }
    }
}

/// How the pictures of a segment are coded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Coding {
    /// `None`: they are kept without loss until the file is made of them.
    pub codec: Option<VideoCodec>,
    /// Their transparency is kept.
    pub alpha: bool,
    /// That of H.264. `None`: High.
    pub profile: Option<Profile>,
}

impl Coding {
    /// Whether the encoder takes 8-bit 4:2:0 planes in the output's colours. If not, it takes premultiplied RGBA.
    #[must_use]
    pub const fn takes_planes(self) -> bool {
        match self.codec {
            Some(VideoCodec::H264 | VideoCodec::H265 | VideoCodec::Av1) => true,
            Some(VideoCodec::Vp9) => !self.alpha,
            Some(VideoCodec::Prores) | None => false,
        }
    }

    /// The length of a side that is `length` long on the canvas.
    #[must_use]
    pub const fn side(self, length: u32) -> u32 {
        match self.codec {
            // A sample of colour lies on two by two pixels, and the standard has no half ones.
            Some(VideoCodec::H264 | VideoCodec::H265) => length.next_multiple_of(2),
            Some(VideoCodec::Vp9 | VideoCodec::Av1 | VideoCodec::Prores) | None => length,
        }
    }
}
