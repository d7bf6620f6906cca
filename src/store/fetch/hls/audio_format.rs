//! Reads the audio format from a segment's first audio frame. `FFmpeg` reports only that of a whole stream, so it would not
//! notice an advertisement at another sample rate.

use std::io::{BufReader, Read};

/// The header bits with the codec, the sample rate and, of AAC, the channels.
pub(super) type AudioFormat = [u8; 3];

/// That of the ADTS, MPEG audio or AC-3 frame that `bytes` start with.
pub(super) fn of_frame(bytes: &[u8]) -> Option<AudioFormat> {
    match *bytes {
        [0xff, layer, rate, channels, ..] if layer & 0xf6 == 0xf0 => {
            Some([0xf0, rate & 0x3d, channels & 0xc0])
        }
        [0xff, layer @ 0xe0..=0xff, rate, ..] => Some([layer & 0xfe, rate & 0x0c, 0]),
        [0x0b, 0x77, _, _, rate, ..] => Some([0x77, rate & 0xc0, 0]),
        _ => None,
    }
}

/// That of the stream `pid` in MPEG-TS. If that is `None`, it becomes the first audio stream's.
pub(super) fn of_transport_stream(
    segment: impl Read,
    pid: &mut Option<u16>,
) -> Option<AudioFormat> {
    let mut segment = BufReader::with_capacity(64 << 10, segment);
    let mut packet = [0; 188];
    while segment.read_exact(&mut packet).is_ok() {
        let own = u16::from_be_bytes([packet[1] & 0x1f, packet[2]]);
        if let Some(format) = audio_payload(&packet).and_then(of_frame)
            && *pid.get_or_insert(own) == own
        {
            return Some(format);
        }
    }
    None
}

/// Whether a video PES packet starts in an MPEG-TS segment.
pub(super) fn has_video(segment: impl Read) -> bool {
    let mut segment = BufReader::with_capacity(64 << 10, segment);
    let mut packet = [0; 188];
    while segment.read_exact(&mut packet).is_ok() {
        if matches!(pes_start(&packet), Some([0, 0, 1, 0xe0..=0xef, ..])) {
            return true;
        }
    }
    false
}

/// The bytes of a PES packet that starts in `packet` (ISO/IEC 13818-1, 2.4.3).
fn pes_start(packet: &[u8; 188]) -> Option<&[u8]> {
    let starts_unit = packet[0] == 0x47 && packet[1] & 0x40 != 0;
    let has_adaptation_field = packet[3] & 0x20 != 0;
    let start = if has_adaptation_field {
        5 + usize::from(packet[4])
    } else {
        4
    };
    packet.get(start..).filter(|_| starts_unit)
}

/// The payload of an audio or private PES packet that starts in `packet`.
fn audio_payload(packet: &[u8; 188]) -> Option<&[u8]> {
    match pes_start(packet)? {
        [
            0,
            0,
            1,
            0xbd | 0xc0..=0xdf | 0xfd,
            _,
            _,
            _,
            _,
            header_bytes,
            rest @ ..,
        ] => rest.get(usize::from(*header_bytes)..),
        _ => None,
    }
}
