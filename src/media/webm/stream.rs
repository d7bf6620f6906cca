//! What a file is made of: packets of other files, and when each is shown or heard.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};

use super::Piece;
use crate::MediaError;
use crate::container::{Codec, Contents, Detail, Input, Packets, Track, TrackKind, read};
use framelane_composition::output::{Coding, VideoCodec};
use framelane_composition::time::FrameRate;

/// Numbers of the tracks.
const PICTURES: u64 = 1;
const SOUND: u64 = 2;
/// Samples in a packet of Opus, and a second.
const OPUS_PACKET: u64 = 960;
const OPUS_RATE: u64 = 48_000;
/// Nanoseconds that a decoder of Opus needs to settle after a seek.
const SETTLING: u64 = 80_000_000;
/// What AV1 packets of other containers may begin with and those of `WebM` must not: a delimiter.
const DELIMITER: [u8; 2] = [0x12, 0x00];
/// Files that stay open: a segment and the audio, or a segment's colour and alpha.
const OPEN_FILES: usize = 2;

/// Bytes of another file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Part {
    source: usize,
    place: Place,
    /// Bytes at its beginning that are left out.
    skipped: usize,
}

/// Where a part lies in its file's track.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Place {
    Packet(usize),
    Alpha(usize),
}

/// A packet in its place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Block {
    /// Milliseconds.
    pub(super) at: i64,
    pub(super) track: u64,
    /// Pictures can be decoded from here on.
    pub(super) is_keyframe: bool,
    part: (Part, u64),
    alpha: Option<(Part, u64)>,
    /// Nanoseconds of sound at its end that are not heard.
    discarded: i64,
}

impl Block {
    /// The block in a cluster that begins at `start`.
    pub(super) fn piece(&self, start: i64) -> Piece {
        let after = i16::try_from(self.at - start).unwrap_or(i16::MAX);
        let [high, low] = after.to_be_bytes();
        let track = u8::try_from(self.track).unwrap_or(0) | 0x80;
        let is_simple = self.alpha.is_none() && self.discarded == 0;
        let is_independent = self.is_keyframe || self.track == SOUND;
        let flags = if is_simple && is_independent { 0x80 } else { 0 };
        let head = vec![track, high, low, flags];
        let (part, length) = self.part;
        if is_simple {
            return Piece::part(0xa3, head, part, length);
        }
        let mut group = vec![Piece::part(0xa1, head, part, length)];
        if let Some((alpha, length)) = self.alpha {
            let more = [
                Piece::number(0xee, 1),
                Piece::part(0xa5, Vec::new(), alpha, length),
            ];
            group.push(Piece::of(0x75a1, [Piece::of(0xa6, more)]));
        }
        if !is_independent {
            // Which frame it refers to is not read by anyone, only that it does.
            group.push(Piece::signed(0xfb, -1));
        }
        if self.discarded != 0 {
            group.push(Piece::signed(0x75a2, self.discarded));
        }
        Piece::of(0xa0, group)
    }
}

/// A file that parts are taken from.
struct Source {
    track: Track,
    file: PathBuf,
}

/// Everything that goes into a file.
pub(super) struct Streams {
    coding: Coding,
    rate: FrameRate,
    sources: Vec<Source>,
    /// The readers of the most recently opened sources, with their indices.
    readers: VecDeque<(usize, Packets)>,
    pub(super) blocks: Vec<Block>,
    /// Frames so far.
    pub(super) frames: u64,
    size: (u32, u32),
    /// The decoder's configuration of the pictures.
    config: Option<Vec<u8>>,
    sound: Option<Sound>,
    bytes: Vec<u8>,
}

struct Sound {
    samples: u64,
    /// Samples that the decoder gives before the first one.
    lead: u64,
    config: Vec<u8>,
}

impl Streams {
    pub(super) fn new(coding: Coding, rate: FrameRate) -> Self {
        Self {
            coding,
            rate,
            sources: Vec::new(),
            readers: VecDeque::new(),
            blocks: Vec::new(),
            frames: 0,
            size: (0, 0),
            config: None,
            sound: None,
            bytes: Vec::new(),
        }
    }

    /// Length of the longer stream in milliseconds.
    pub(super) fn millis(&self) -> f64 {
        let pictures = self.seconds(self.frames);
        let sound = self
            .sound
            .as_ref()
            .map_or(0.0, |sound| exact(sound.samples) / exact(OPUS_RATE));
        pictures.max(sound) * 1000.0
    }

    fn seconds(&self, frames: u64) -> f64 {
        exact(frames) * f64::from(self.rate.denominator()) / f64::from(self.rate.numerator())
    }

    /// Adds the pictures of a segment behind those that are there.
    pub(super) fn add_pictures(&mut self, segment: &Path) -> Result<(), MediaError> {
        let source = self.open(segment, TrackKind::Video)?;
        self.add_frames(source, None)
    }

    /// Adds pictures whose opacity is a stream in another file.
    pub(super) fn add_pair(&mut self, color: &Path, opacity: &Path) -> Result<(), MediaError> {
        let color = self.open(color, TrackKind::Video)?;
        let opacity = self.open(opacity, TrackKind::Video)?;
        self.add_frames(color, Some(opacity))
    }

    fn add_frames(&mut self, source: usize, opacity: Option<usize>) -> Result<(), MediaError> {
        let track = self.track(source)?;
        let description = track
            .descriptions
            .first()
            .ok_or_else(|| invalid("missing video sample description"))?;
        let config = description.config.clone();
        if *self.config.get_or_insert_with(|| config.clone()) != config {
            return Err(invalid("different encoder settings from the first segment"));
        }
        let track = self.track(source)?;
        let alpha = match opacity {
            Some(opacity) => {
                let packets = self.track(opacity)?.packets.iter().enumerate();
                let whole = |(index, size): (usize, u32)| {
                    (Part::new(opacity, Place::Packet(index)), u64::from(size))
                };
                packets
                    .map(|(index, packet)| Some(whole((index, packet.size))))
                    .collect()
            }
            None if self.coding.alpha => {
                let mut alpha = vec![None; track.packets.len()];
                for (index, addition) in track.alpha.iter().enumerate() {
                    let packet = usize::try_from(addition.packet).unwrap_or(usize::MAX);
                    let part = Part::new(source, Place::Alpha(index));
                    if let Some(slot) = alpha.get_mut(packet) {
                        *slot = Some((part, u64::from(addition.extent.size)));
                    }
                }
                alpha
            }
            None => vec![None; track.packets.len()],
        };
        if alpha.len() != track.packets.len() || (self.coding.alpha && alpha.contains(&None)) {
            return Err(invalid("alpha and colour frame counts differ"));
        }
        let packets: Vec<_> = track
            .packets
            .iter()
            .map(|packet| (packet.flags.is_sync, packet.size))
            .collect();
        for ((index, (is_keyframe, size)), alpha) in packets.into_iter().enumerate().zip(alpha) {
            let mut part = Part::new(source, Place::Packet(index));
            if self.coding.codec == Some(VideoCodec::Av1)
                && self.read(&part)?.starts_with(&DELIMITER)
            {
                part.skipped = DELIMITER.len();
            }
            self.blocks.push(Block {
                at: rounded(self.seconds(self.frames) * 1000.0),
                track: PICTURES,
                is_keyframe,
                part: (part, u64::from(size) - part.skipped as u64),
                alpha,
                discarded: 0,
            });
            self.frames += 1;
        }
        Ok(())
    }

    /// Adds sound of which `samples` are heard.
    pub(super) fn add_sound(&mut self, file: &Path, samples: u64) -> Result<(), MediaError> {
        let source = self.open(file, TrackKind::Audio)?;
        let track = self.track(source)?;
        let description = track
            .descriptions
            .first()
            .filter(|one| one.codec == Codec::Opus);
        let config = description.map(|one| one.config.clone());
        let config = config.ok_or_else(|| invalid("the audio is not Opus"))?;
        // Its place in `OpusHead`.
        let lead = match config.get(10..12) {
            Some(&[low, high]) => u64::from(u16::from_le_bytes([low, high])),
            _ => return Err(invalid("missing audio sample description")),
        };
        let needed = (lead + samples).div_ceil(OPUS_PACKET);
        let sizes: Vec<u32> = track.packets.iter().map(|packet| packet.size).collect();
        if (sizes.len() as u64) < needed {
            return Err(invalid("the audio is truncated"));
        }
        let over = needed * OPUS_PACKET - lead - samples;
        for ((index, size), number) in sizes.into_iter().enumerate().zip(0..needed) {
            let at = number * OPUS_PACKET * 1000 / OPUS_RATE;
            let is_last = number + 1 == needed;
            let discarded = if is_last {
                over * 1_000_000_000 / OPUS_RATE
            } else {
                0
            };
            self.blocks.push(Block {
                at: i64::try_from(at).unwrap_or(i64::MAX),
                track: SOUND,
                is_keyframe: false,
                part: (Part::new(source, Place::Packet(index)), u64::from(size)),
                alpha: None,
                discarded: i64::try_from(discarded).unwrap_or(0),
            });
        }
        self.sound = Some(Sound {
            samples,
            lead,
            config,
        });
        Ok(())
    }

    fn open(&mut self, file: &Path, kind: TrackKind) -> Result<usize, MediaError> {
        let Contents { tracks, .. } = read(file)?;
        let track = tracks.into_iter().find(|track| track.kind == kind);
        let track = track.ok_or_else(|| invalid("a track is missing"))?;
        if let Some(Detail::Video(format)) = track.descriptions.first().map(|one| &one.detail) {
            self.size = (format.width, format.height);
        }
        self.sources.push(Source {
            track,
            file: file.to_owned(),
        });
        Ok(self.sources.len() - 1)
    }

    fn track(&self, source: usize) -> Result<&Track, MediaError> {
        let source = self.sources.get(source);
        source
            .map(|source| &source.track)
            .ok_or_else(|| invalid("the file is not open"))
    }

    /// The bytes of a part.
    pub(super) fn read(&mut self, part: &Part) -> Result<&[u8], MediaError> {
        let source = self
            .sources
            .get(part.source)
            .ok_or_else(|| invalid("the file is not open"))?;
        let open = self
            .readers
            .iter()
            .position(|(index, _)| *index == part.source);
        if open.is_none() {
            self.readers.truncate(OPEN_FILES - 1);
            let reader = Packets::new(Input::open(&source.file)?);
            self.readers.push_front((part.source, reader));
        }
        let (_, reader) = &mut self.readers[open.unwrap_or(0)];
        let missing = || invalid("a packet is missing");
        match part.place {
            Place::Packet(index) => {
                let packet = source.track.packets.get(index).ok_or_else(missing)?;
                reader.read(&source.track, packet, &mut self.bytes)?;
            }
            Place::Alpha(index) => {
                let addition = source.track.alpha.get(index).ok_or_else(missing)?;
                reader.read_addition(addition, &mut self.bytes)?;
            }
        }
        Ok(self.bytes.get(part.skipped..).unwrap_or_default())
    }

    /// The description of the tracks.
    pub(super) fn tracks(&self) -> Piece {
        let mut tracks = vec![self.pictures()];
        tracks.extend(self.sound.as_ref().map(Sound::track));
        Piece::of(0x1654_ae6b, tracks)
    }

    fn pictures(&self) -> Piece {
        // BT.709, limited range, colour samples on the left and between two rows.
        let color = [
            (0x55b1, 1),
            (0x55b7, 1),
            (0x55b8, 2),
            (0x55b9, 1),
            (0x55ba, 1),
            (0x55bb, 1),
        ];
        let (width, height) = self.size;
        let mut video = vec![
            Piece::number(0x9a, 2),
            Piece::number(0xb0, width.into()),
            Piece::number(0xba, height.into()),
            Piece::of(0x55b0, color.map(|(id, value)| Piece::number(id, value))),
        ];
        let codec: &[u8] = match self.coding.codec {
            Some(VideoCodec::Av1) => b"V_AV1",
            _ => b"V_VP9",
        };
        let frame = rounded(self.seconds(1) * 1e9).unsigned_abs();
        let mut fields = track(PICTURES, 1, codec);
        fields.push(Piece::number(0x0023_e383, frame));
        if self.coding.alpha {
            video.push(Piece::number(0x53c0, 1));
            fields.push(Piece::number(0x55ee, 1));
        }
        // Of VP9 the stream itself says all.
        if let Some(config) = self
            .config
            .as_ref()
            .filter(|_| self.coding.codec == Some(VideoCodec::Av1))
        {
            fields.push(Piece::bytes(0x63a2, config));
        }
        fields.push(Piece::of(0xe0, video));
        Piece::of(0xae, fields)
    }
}

impl Sound {
    fn track(&self) -> Piece {
        let mut fields = track(SOUND, 2, b"A_OPUS");
        fields.extend([
            Piece::bytes(0x63a2, &self.config),
            Piece::number(0x56aa, self.lead * 1_000_000_000 / OPUS_RATE),
            Piece::number(0x56bb, SETTLING),
            Piece::of(
                0xe1,
                [Piece::float(0xb5, exact(OPUS_RATE)), Piece::number(0x9f, 2)],
            ),
        ]);
        Piece::of(0xae, fields)
    }
}

impl Part {
    fn new(source: usize, place: Place) -> Self {
        Self {
            source,
            place,
            skipped: 0,
        }
    }
}

/// What every track states: its number, its kind, no language, no lacing, its codec.
fn track(number: u64, kind: u64, codec: &[u8]) -> Vec<Piece> {
    vec![
        Piece::number(0xd7, number),
        Piece::number(0x73c5, number),
        Piece::number(0x83, kind),
        Piece::number(0x9c, 0),
        Piece::bytes(0x0022_b59c, b"und"),
        Piece::bytes(0x86, codec),
    ]
}

#[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
fn exact(count: u64) -> f64 {
    count as f64
}

#[expect(clippy::cast_possible_truncation, reason = "times are far below 2^52")]
fn rounded(value: f64) -> i64 {
    value.round() as i64
}

fn invalid(what: &str) -> MediaError {
    MediaError::Invalid(format!("invalid input to the WebM muxer: {what}"))
}
