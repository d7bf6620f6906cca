//! Everything in a media file, for `/v1/probe` and `framelane probe`: tracks with their times, edits
//! and colours, and what the renderer does with each.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::MediaInfo;
use super::container::{Contents, Detail, Track, TrackKind, VideoFormat};
use super::pixels::{ColorDecision, Curve};
use framelane_timeline::{Matrix, Notice};

/// Tracks that are described.
const TRACKS: usize = 16;
/// Edits of a track that are described.
const EDITS: usize = 16;
/// Notices that are given.
const NOTICES: usize = 32;
/// Longest name that a file gives, in bytes.
const NAME_LEN: usize = 40;
/// Longest message.
const SENTENCE: usize = 300;
/// 1.0 as 16.16 fixed point.
const NORMAL_RATE: f64 = 65_536.0;

/// Probe result: the container, tracks and warnings of a media file.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Report {
    /// Container format, such as `mp4`, `matroska` or `png`.
    pub container: String,
    /// Duration in seconds, to the end of the longest used track. Null for still images.
    pub duration: Option<f64>,
    /// All tracks, in file order.
    pub tracks: Vec<TrackReport>,
    /// Warnings about unsupported content and conversions that a render will apply.
    pub notices: Vec<NoticeReport>,
}

/// A track of a media file.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct TrackReport {
    /// Track ID in the container.
    pub id: u64,
    /// Track type: `video`, `audio` or `other`.
    pub kind: String,
    /// Codec name, or the container's identifier for an unknown codec.
    pub codec: String,
    /// Language tag as stored in the file.
    pub language: Option<String>,
    /// Whether the container flags the track as default.
    pub default: bool,
    /// Whether the container flags the track as enabled.
    pub enabled: bool,
    /// Whether renders use this track by default.
    pub used: bool,
    /// The `audio_track` value that selects this track. Null unless it is decodable audio.
    pub audio_track: Option<usize>,
    /// Number of packets.
    pub packets: u64,
    /// Start time in seconds from the start of the file.
    pub start: Option<f64>,
    /// End time in seconds from the start of the file.
    pub end: Option<f64>,
    /// Edit list. Null if the track has none.
    pub edits: Option<Vec<EditReport>>,
    /// Video properties.
    pub video: Option<PictureReport>,
    /// Audio properties.
    pub audio: Option<SoundReport>,
}

/// An edit list entry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct EditReport {
    /// Start time in the track's media, in seconds. Null for an empty edit.
    pub media_time: Option<f64>,
    /// Duration in seconds. Null means to the end of the track.
    pub duration: Option<f64>,
    /// Playback rate: 1 is normal speed, 0 holds a frame.
    pub rate: f64,
}

/// Properties of a video track or image.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PictureReport {
    /// Display width in pixels.
    pub width: u32,
    /// Display height in pixels.
    pub height: u32,
    /// Coded width in pixels.
    pub coded_width: u32,
    /// Coded height in pixels.
    pub coded_height: u32,
    /// Clockwise display rotation in degrees.
    pub rotation: u16,
    /// Whether frames are flipped horizontally before rotation.
    pub mirrored: bool,
    /// Pixel aspect ratio from the container, as width and height.
    pub pixel_aspect: Option<(u32, u32)>,
    /// Container crop in pixels: left, right, top, bottom.
    pub crop: [u32; 4],
    /// Number of displayed frames.
    pub frames: u64,
    /// Average frame rate in frames per second.
    pub frame_rate: Option<f64>,
    /// True for a constant frame rate (CFR), false for a variable one (VFR).
    pub constant_rate: bool,
    /// Whether the container flags the video as interlaced. Null if unspecified.
    pub interlaced: Option<bool>,
    /// Colour metadata.
    pub color: ColorReport,
}

/// Colour metadata and its origin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ColorReport {
    /// Matrix coefficients: `rgb`, `bt601`, `bt709`, `bt2020` or `smpte240m`.
    pub matrix: String,
    /// Origin of `matrix`: `container`, `bitstream` or `assumed`.
    pub matrix_from: String,
    /// Colour range: `limited` or `full`.
    pub range: String,
    /// Origin of `range`: `container`, `bitstream` or `assumed`.
    pub range_from: String,
    /// Colour primaries as an H.273 code.
    pub primaries: Option<u8>,
    /// Transfer function: `sdr`, `pq` or `hlg`.
    pub curve: String,
}

/// Properties of an audio track.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SoundReport {
    /// Sample rate in Hz.
    pub sample_rate: u32,
    /// Number of channels.
    pub channels: u16,
    /// Codec delay trimmed from the start, in samples, in addition to any edit list.
    pub delay: u64,
    /// Padding trimmed from the end, in samples.
    pub padding: u64,
}

/// A warning about a media file.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct NoticeReport {
    /// Warning code, as in a render's warnings, such as `tone_mapped`.
    pub code: String,
    /// Description of the condition and how renders handle it.
    pub message: String,
    /// Start of the affected range in source seconds. Null if the whole file is affected.
    pub from: Option<f64>,
    /// End of the affected range in source seconds.
    pub to: Option<f64>,
}

impl Report {
    /// Of what probing found alone, as of stills.
    pub fn of(info: &MediaInfo) -> Self {
        let ends = info.sounds.iter().map(|sound| sound.end);
        let pictures = info.video.as_ref().map(|video| video.frames.end());
        let end = ends.chain(pictures).max();
        Self {
            container: info.container.clone(),
            duration: end.filter(|_| !info.is_still()).map(seconds),
            tracks: picture(info).into_iter().collect(),
            notices: info.notices.iter().map(NoticeReport::of).collect(),
        }
    }

    /// With every track of a container; `color` is the decision for the shown pictures.
    pub fn with_tracks(
        mut self,
        contents: &Contents,
        info: &MediaInfo,
        color: Option<&ColorDecision>,
    ) -> Self {
        let tracks = contents.tracks.iter().enumerate().take(TRACKS);
        self.tracks = tracks
            .map(|(index, track)| described(index, track, info, color))
            .collect();
        self
    }
}

impl Report {
    /// The report with nothing in it that a file could make large: a worker that was taken over
    /// may write anything.
    #[must_use]
    pub fn bounded(mut self) -> Self {
        fn clip(text: &mut String, most: usize) {
            text.truncate(text.floor_char_boundary(most));
        }
        clip(&mut self.container, NAME_LEN);
        self.tracks.truncate(TRACKS);
        self.notices.truncate(NOTICES);
        for track in &mut self.tracks {
            clip(&mut track.kind, NAME_LEN);
            clip(&mut track.codec, NAME_LEN);
            if let Some(language) = &mut track.language {
                clip(language, NAME_LEN);
            }
            if let Some(edits) = &mut track.edits {
                edits.truncate(EDITS);
            }
            if let Some(video) = &mut track.video {
                let color = &mut video.color;
                let names = [
                    &mut color.matrix,
                    &mut color.matrix_from,
                    &mut color.range,
                    &mut color.range_from,
                    &mut color.curve,
                ];
                names.into_iter().for_each(|name| clip(name, NAME_LEN));
            }
        }
        for notice in &mut self.notices {
            clip(&mut notice.code, NAME_LEN);
            clip(&mut notice.message, SENTENCE);
        }
        self
    }

    /// The JSON that is kept.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("strings and numbers always serialise")
    }
}

/// The pictures of a picture file, as a track; `None` for other files.
fn picture(info: &MediaInfo) -> Option<TrackReport> {
    let video = info.video.as_ref().filter(|_| info.is_image())?;
    let length = info.moves().then(|| seconds(video.frames.end()));
    let container = || "container".to_owned();
    Some(TrackReport {
        id: 1,
        kind: "video".to_owned(),
        codec: video.codec.clone(),
        default: true,
        enabled: true,
        used: true,
        packets: video.frames.len(),
        start: length.map(|_| 0.0),
        end: length,
        video: Some(PictureReport {
            width: video.width,
            height: video.height,
            coded_width: video.coded_width,
            coded_height: video.coded_height,
            rotation: video.rotation,
            mirrored: video.mirrored,
            pixel_aspect: None,
            crop: [0; 4],
            frames: video.frames.len(),
            frame_rate: length.and_then(|_| video.frames.average_rate()),
            constant_rate: video.frames.is_constant(0),
            interlaced: None,
            // Whatever it is coded as, it is decoded to what an ICC profile turns into sRGB.
            color: ColorReport {
                matrix: "rgb".to_owned(),
                matrix_from: container(),
                range: "full".to_owned(),
                range_from: container(),
                primaries: None,
                curve: "sdr".to_owned(),
            },
        }),
        ..TrackReport::default()
    })
}

fn described(
    index: usize,
    track: &Track,
    info: &MediaInfo,
    color: Option<&ColorDecision>,
) -> TrackReport {
    let description = track.descriptions.first();
    let shown = info.video.as_ref().filter(|video| video.track == index);
    let place = info.sounds.iter().position(|sound| sound.track == index);
    let sound = place.and_then(|place| info.sounds.get(place));
    let plays = info.audio().is_some_and(|sound| sound.track == index);
    let times = match (shown, sound) {
        (Some(video), _) => video
            .frames
            .first()
            .map(|first| (first, video.frames.end())),
        (None, Some(sound)) => Some((sound.start, sound.end)),
        (None, None) => None,
    };
    TrackReport {
        id: track.id,
        kind: match track.kind {
            TrackKind::Video => "video",
            TrackKind::Audio => "audio",
            TrackKind::Other => "other",
        }
        .to_owned(),
        codec: description
            .map_or("unknown", |one| one.codec.name())
            .to_owned(),
        language: track.language.clone(),
        default: track.is_default,
        enabled: track.is_enabled,
        used: shown.is_some() || plays,
        audio_track: place,
        packets: track.packets.len() as u64,
        start: times.map(|(start, _)| seconds(start)),
        end: times.map(|(_, end)| seconds(end)),
        edits: track.edits.as_ref().map(|edits| {
            let edits = edits.iter().take(EDITS);
            edits
                .map(|edit| EditReport {
                    media_time: edit
                        .media_time
                        .map(|ticks| seconds(track.clock.nanos(ticks))),
                    duration: edit.duration.map(|ticks| {
                        let ticks = i64::try_from(ticks).unwrap_or(i64::MAX);
                        seconds(edit.clock.nanos(ticks))
                    }),
                    rate: f64::from(edit.rate) / NORMAL_RATE,
                })
                .collect()
        }),
        video: shown.map(|video| {
            let format = match description.map(|one| &one.detail) {
                Some(Detail::Video(format)) => format.clone(),
                _ => VideoFormat::default(),
            };
            let crop = &format.crop;
            PictureReport {
                width: video.width,
                height: video.height,
                coded_width: video.coded_width,
                coded_height: video.coded_height,
                rotation: video.rotation,
                mirrored: video.mirrored,
                pixel_aspect: format.pixel_aspect,
                crop: [crop.left, crop.right, crop.top, crop.bottom],
                frames: video.frames.len(),
                frame_rate: video.frames.average_rate(),
                constant_rate: video.frames.is_constant(video.frames.tolerance()),
                interlaced: format.is_interlaced,
                color: ColorReport::of(color),
            }
        }),
        audio: match description.map(|one| &one.detail) {
            Some(Detail::Audio(format)) => Some(SoundReport {
                sample_rate: format.sample_rate,
                channels: format.channels,
                delay: track.lead,
                padding: track.tail,
            }),
            _ => None,
        },
    }
}

impl ColorReport {
    fn of(decision: Option<&ColorDecision>) -> Self {
        let assumed = || "assumed".to_owned();
        let Some(decision) = decision else {
            return Self {
                matrix: "bt709".to_owned(),
                matrix_from: assumed(),
                range: "limited".to_owned(),
                range_from: assumed(),
                primaries: None,
                curve: "sdr".to_owned(),
            };
        };
        Self {
            matrix: decision.matrix.map_or("rgb", Matrix::name).to_owned(),
            matrix_from: decision.matrix_source.name().to_owned(),
            range: if decision.full_range {
                "full"
            } else {
                "limited"
            }
            .to_owned(),
            range_from: decision.range_source.name().to_owned(),
            primaries: decision.primaries,
            curve: match decision.curve {
                Curve::Sdr => "sdr",
                Curve::Pq => "pq",
                Curve::Hlg => "hlg",
            }
            .to_owned(),
        }
    }
}

impl NoticeReport {
    fn of(notice: &Notice) -> Self {
        Self {
            code: notice.code.clone(),
            message: notice.message.clone(),
            from: notice.span.map(|(from, _)| seconds(from)),
            to: notice.span.map(|(_, to)| seconds(to)),
        }
    }
}

/// Nanoseconds as seconds, to a microsecond.
#[expect(
    clippy::cast_precision_loss,
    reason = "microseconds of a file are far below 2^52"
)]
fn seconds(nanoseconds: i64) -> f64 {
    nanoseconds.div_euclid(1_000) as f64 / 1e6
}
