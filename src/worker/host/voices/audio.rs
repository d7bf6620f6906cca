//! The audio of a recording is checked before it is cached or reused, so that one bad response cannot spoil later renders.
//! This runs outside the sandbox, and therefore uses only parsers and decoders in safe Rust.

use bytes::Bytes;
use framelane_timeline::speech::{Coverage, Span, SynthesisRequest};
use symphonia::core::codecs::audio::well_known::CODEC_ID_MP3;
use symphonia::core::codecs::audio::{
    AudioCodecParameters, AudioDecoder as _, AudioDecoderOptions,
};
use symphonia::core::packet::PacketRef;
use symphonia::core::units::{Duration, Timestamp};
use symphonia::default::codecs::MpaDecoder;

use super::provider::MAX_RESPONSE;
use super::recording::Recording;
use crate::media::container::{self, Codec, Container, Finding, Input, Packet, PcmFormat, Track};

/// Bytes of PCM that an MP3 file may decode to: 46 minutes at 24 kHz.
const MAX_DECODED: usize = 128 << 20;
/// Audio whose samples differ by less than this, -60 dBFS, is silent.
const SILENCE: f64 = 0.001;
/// Milliseconds of silence that count as a part of speech.
const MAX_PAUSE: i64 = 400;
/// Raw PCM is tested for silence in frames of this size.
const FRAME_BYTES: usize = 1024;
const S16: Codec = Codec::Pcm(PcmFormat {
    bits: 16,
    is_float: false,
    is_signed: true,
    is_big_endian: false,
});

/// Why a successful response is unusable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum BadResponse {
    #[error("the response has no audio")]
    Empty,
    #[error("the response is truncated")]
    Truncated,
    #[error("the audio of the response is silent")]
    Silent,
    #[error("the audio of the response cannot be decoded")]
    Undecodable,
    /// A retry cannot help.
    #[error("the response is not {0}; check its url and kind, and for `openai` its format")]
    Foreign(&'static str),
}

impl Recording {
    /// The recording with audio that can be played: PCM, or a WAV file that states its true length.
    pub(super) fn checked(mut self, request: &SynthesisRequest) -> Result<Self, BadResponse> {
        let is_audible = match self.sample_rate {
            Some(_) => is_audible(&S16, &self.audio),
            None => self.normalise()?,
        };
        // A local voice reports the words that it cannot read.
        let is_unread = self.words.as_ref().is_some_and(Vec::is_empty);
        if is_audible || is_unread || !has_words(&request.text()) {
            Ok(self)
        } else {
            Err(BadResponse::Silent)
        }
    }

    /// What a provider's checked recording shows of its content. `None`: its file cannot be read.
    pub(super) fn coverage(&self) -> Option<Coverage> {
        let mut audible = match self.sample_rate {
            Some(rate) => audible_frames(&self.audio, rate),
            None => audible_packets(&self.audio)?,
        };
        audible.dedup_by(|(next_start, next_end), (_, end)| {
            let continues = *next_start - *end <= MAX_PAUSE;
            if continues {
                *end = *next_end;
            }
            continues
        });
        let timed = self.words.as_ref().unwrap_or(&self.partly_timed).clone();
        Some(Coverage { audible, timed })
    }

    /// Decodes an MP3 file, or corrects the lengths of a WAV file. Returns whether it is audible.
    fn normalise(&mut self) -> Result<bool, BadResponse> {
        const FOREIGN: BadResponse = BadResponse::Foreign("a WAV or MP3 file");
        let contents = match container::read_input(&mut Input::from_bytes(self.audio.to_vec())) {
            Ok(contents) if matches!(contents.container, Container::Wav | Container::Mp3) => {
                contents
            }
            Err(_) if self.audio.starts_with(b"RIFF") || self.audio.starts_with(b"ID3") => {
                return Err(BadResponse::Undecodable);
            }
            _ => return Err(FOREIGN),
        };
        let declared = riff_length(&self.audio);
        let is_streamed = declared.is_some_and(|length| length > MAX_RESPONSE);
        // Some writers overstate only the `data` chunk.
        let is_truncated = match declared {
            Some(length) => length > self.audio.len() && !is_streamed,
            None => contents.findings.contains(&Finding::Truncated),
        };
        if is_truncated {
            return Err(BadResponse::Truncated);
        }
        let track = contents.tracks.first().ok_or(BadResponse::Empty)?;
        let first = track.packets.first().ok_or(BadResponse::Empty)?;
        let packets = track
            .packets
            .iter()
            .map(|packet| bytes_of(packet, &self.audio));
        let packets: Vec<&[u8]> = packets
            .collect::<Option<_>>()
            .ok_or(BadResponse::Truncated)?;
        let codec = &track
            .descriptions
            .first()
            .ok_or(BadResponse::Undecodable)?
            .codec;
        if *codec == Codec::Mp3 {
            let (rate, pcm) = decode_mp3(track, &packets).ok_or(BadResponse::Undecodable)?;
            self.sample_rate = Some(rate);
            self.audio = pcm;
            return Ok(is_audible(&S16, &self.audio));
        }
        if contents.container != Container::Wav || matches!(codec, Codec::Other(_)) {
            return Err(BadResponse::Undecodable);
        }
        let samples = packets.concat();
        // The worker joins parts of different formats, and warns of what it leaves out.
        let is_plain = track.descriptions.len() == 1
            && contents
                .findings
                .iter()
                .all(|finding| is_streamed && finding.is_truncation());
        if is_plain && matches!(codec, Codec::Pcm(_) | Codec::ALaw | Codec::MuLaw) {
            let header = usize::try_from(first.offset)
                .ok()
                .and_then(|end| self.audio.get(..end));
            self.audio = header
                .and_then(|header| wav(header, &samples))
                .ok_or(BadResponse::Undecodable)?;
        }
        Ok(is_audible(codec, &samples))
    }
}

/// Whether what should be raw PCM is an audio file, which would play as noise.
pub(super) fn is_file(audio: &[u8]) -> bool {
    const SIGNATURES: [&[u8]; 4] = [b"RIFF", b"ID3", b"OggS", b"fLaC"];
    // MP3 and ADTS have no signature, and samples can resemble a few of their frames.
    let consists_of_frames = |contents: container::Contents| {
        let packets = contents.tracks.iter().flat_map(|track| &track.packets);
        let bytes: usize = packets.map(|packet| packet.size as usize).sum();
        bytes > audio.len() / 2 && contents.findings.iter().all(Finding::is_truncation)
    };
    SIGNATURES
        .iter()
        .any(|signature| audio.starts_with(signature))
        || container::read_input(&mut Input::from_bytes(audio.to_vec()))
            .is_ok_and(consists_of_frames)
}

/// The length in a WAV file's header. A streamed file has a placeholder, which no response can reach.
fn riff_length(file: &[u8]) -> Option<usize> {
    let length = file.strip_prefix(b"RIFF")?.first_chunk()?;
    Some(u32::from_le_bytes(*length) as usize)
}

/// A WAV file of `samples`. `header` ends with the length of its `data` chunk.
fn wav(header: &[u8], samples: &[u8]) -> Option<Bytes> {
    let length = |bytes: usize| u32::try_from(bytes).ok().map(u32::to_le_bytes);
    let chunks = header.get(8..header.len().checked_sub(4)?)?;
    let riff_length = length(chunks.len() + 4 + samples.len())?;
    let parts: [&[u8]; 5] = [
        b"RIFF",
        &riff_length,
        chunks,
        &length(samples.len())?,
        samples,
    ];
    Some(parts.concat().into())
}

/// The sample rate and mono s16le audio of an MP3 track, without its encoder delay and padding.
fn decode_mp3(track: &Track, packets: &[&[u8]]) -> Option<(u32, Bytes)> {
    let mut parameters = AudioCodecParameters::new();
    parameters.for_codec(CODEC_ID_MP3);
    let mut decoder = MpaDecoder::try_new(&parameters, &AudioDecoderOptions::default()).ok()?;
    let mut rate = None;
    let mut pcm = Vec::new();
    let mut samples: Vec<i16> = Vec::new();
    for packet in packets {
        let packet = PacketRef::new(0, Timestamp::ZERO, Duration::ZERO, packet);
        let decoded = decoder
            .decode_ref(&packet)
            .ok()
            .filter(|_| pcm.len() < MAX_DECODED)?;
        rate = Some(decoded.spec().rate());
        decoded.copy_to_vec_interleaved(&mut samples);
        for channels in samples.chunks(decoded.spec().channels().count().max(1)) {
            pcm.extend(channels.first()?.midpoint(*channels.last()?).to_le_bytes());
        }
    }
    let start = usize::try_from(2 * track.lead).ok()?;
    let end = pcm
        .len()
        .checked_sub(usize::try_from(2 * track.tail).ok()?)?;
    Some((rate?, Bytes::copy_from_slice(pcm.get(start..end)?)))
}

fn audible_frames(pcm: &[u8], rate: u32) -> Vec<Span> {
    let start = |frame: usize| {
        pcm.len().min(frame * FRAME_BYTES) as i64 / 2 * 1000 / i64::from(rate.max(1))
    };
    pcm.chunks(FRAME_BYTES)
        .enumerate()
        .filter(|(_, samples)| is_audible(&S16, samples))
        .map(|(frame, _)| (start(frame), start(frame + 1)))
        .collect()
}

fn audible_packets(file: &[u8]) -> Option<Vec<Span>> {
    let contents = container::read_input(&mut Input::from_bytes(file.to_vec())).ok()?;
    let track = contents.tracks.first()?;
    let millis = |ticks| track.clock.nanos(ticks) / 1_000_000;
    let mut spans = Vec::new();
    for packet in &track.packets {
        let codec = &track
            .descriptions
            .get(usize::from(packet.description))?
            .codec;
        if is_audible(codec, bytes_of(packet, file)?) {
            spans.push((
                millis(packet.pts),
                millis(packet.pts + i64::from(packet.duration)),
            ));
        }
    }
    Some(spans)
}

fn bytes_of<'a>(packet: &Packet, file: &'a [u8]) -> Option<&'a [u8]> {
    let start = usize::try_from(packet.offset).ok()?;
    file.get(start..)?.get(..packet.size as usize)
}

fn is_audible(codec: &Codec, samples: &[u8]) -> bool {
    let format = match codec {
        Codec::Pcm(format) if format.bits > 8 => format,
        _ => return samples.iter().any(|byte| *byte != samples[0]),
    };
    let mut values =
        samples
            .chunks_exact(usize::from(format.bits / 8))
            .map(|sample| match sample {
                [.., low, high] if !format.is_float => {
                    f64::from(i16::from_le_bytes([*low, *high])) / 32_768.0
                }
                _ if format.bits == 32 => sample.try_into().map_or(0.0, f32::from_le_bytes).into(),
                _ => sample.try_into().map_or(0.0, f64::from_le_bytes),
            });
    let first = values.next().unwrap_or(0.0);
    values.any(|value| (value - first).abs() > SILENCE)
}

/// Whether a text has something to speak outside of tags, such as `<break time="1s"/>` and `[pause]`.
fn has_words(text: &str) -> bool {
    let mut between_tags = text
        .split(['>', ']'])
        .filter_map(|part| part.split(['<', '[']).next());
    between_tags.any(|part| part.contains(char::is_alphanumeric))
}
