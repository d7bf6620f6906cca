//! The index of our own MP4 files, made exact after `GStreamer` has muxed them: timestamps from
//! 0 with a constant step, right durations and edit lists, colour tags, no clock time, and the
//! index before the samples. Sample data is never changed. Not a general MP4 editor: it
//! reads only what our own muxer wrote.

mod entries;
mod times;

use std::collections::BTreeSet;
use std::fs::{File, OpenOptions};
use std::io::{BufReader, BufWriter, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::Path;

use mp4_atom::{Atom, Co64, Decode, Encode, Ftyp, Moov, Stbl, Stco, StszSamples, Trak};

use super::super::MediaError;
use framelane_composition::output::{Container, SoundCodec};
use framelane_composition::time::FrameRate;
use times::retime;
pub(super) use times::{framing, reorder_delay};

/// Samples of sound a second in everything we write.
pub(super) use framelane_composition::output::SAMPLE_RATE as SOUND_RATE;
/// Bytes that hold the head of a stream.
const HEAD: u64 = 256;
/// A longer index than this was not written by this program.
const LARGEST_INDEX: u64 = 1 << 30;

/// What the file is meant to be.
#[derive(Debug, Clone, Copy)]
pub(super) struct Intended {
    /// Mp4 or mov.
    pub(super) container: Container,
    /// Frames and their rate, if there are pictures.
    pub(super) video: Option<(u64, FrameRate)>,
    /// The coding of the sound and the samples that are to be heard, if there is any.
    pub(super) sound: Option<(SoundCodec, u64)>,
    /// What is done about the sound's priming.
    pub(super) priming: Priming,
}

/// The silence that an encoder puts before the first sample. Copied audio has the given number of samples more.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Priming {
    /// Cut off by an edit list, as players expect.
    Hidden(u64),
    /// Left in sight: the file goes on into a muxer, which would drop what an edit cuts off.
    Kept(u64),
}

/// What a file's picture track holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct VideoTrack {
    /// The muxer's description of the coding, with the decoder's configuration record.
    pub(super) codec_data: Vec<u8>,
    /// Number of frames.
    pub(super) frames: u64,
    /// Indices of frames at which decoding can begin.
    pub(super) keyframes: BTreeSet<u64>,
}

/// Where the parts of a file lie.
struct Layout {
    moov: Range<u64>,
    /// Bodies of the sample boxes.
    mdat: Vec<Range<u64>>,
}

/// Reads a segment's video track, and the position in presentation order of each of its packets.
pub(super) fn video_track(
    path: &Path,
    rate: FrameRate,
) -> Result<(VideoTrack, Vec<u64>), MediaError> {
    let mut file = BufReader::new(File::open(path)?);
    let layout = layout(&mut file, 0)?;
    let index = read_index(&mut file, &layout)?;
    let media = &index.video()?.0.mdia;
    let order = times::presentation_order(&media.minf.stbl, media.mdhd.timescale, rate)?;
    Ok((facts(&index)?, order))
}

/// How to hide the priming of an AAC file of `samples` audible samples, in which it was kept.
pub(super) fn priming(path: &Path, samples: u64) -> Result<Priming, MediaError> {
    let mut file = BufReader::new(File::open(path)?);
    let layout = layout(&mut file, 0)?;
    let total = read_index(&mut file, &layout)?.moov.mvhd.duration;
    Ok(Priming::Hidden(
        total.saturating_sub(samples + framing(SoundCodec::Aac).1),
    ))
}

/// Copies `from` to `to` with an exact index in front, and returns what the picture track holds.
pub(super) fn rewrite(
    from: &Path,
    to: &Path,
    intended: &Intended,
) -> Result<Option<VideoTrack>, MediaError> {
    rewrite_after(0, from, to, intended)
}

/// [`rewrite`] for a file that the muxer wrote after `reserved` unused bytes. If the index fits there, followed by a
/// `free` box, the samples stay where they are and the file is moved.
pub(super) fn rewrite_after(
    reserved: u64,
    from: &Path,
    to: &Path,
    intended: &Intended,
) -> Result<Option<VideoTrack>, MediaError> {
    let mut input = BufReader::new(File::open(from)?);
    let layout = layout(&mut input, reserved)?;
    let mut index = read_index(&mut input, &layout)?;
    place(&mut index.moov, true, |offset| offset.checked_add(reserved))?;
    retime(&mut index.moov, intended)?;
    for (track, entries) in index.moov.trak.iter().zip(&mut index.entries) {
        if track.mdia.hdlr.handler == (*b"vide").into() {
            let first = beginning(&mut input, track)?;
            *entries = entries::tagged(entries, intended.container, &first)?;
        }
    }

    let ftyp = encoded(&brands(intended.container))?;
    let payload: u64 = layout
        .mdat
        .iter()
        .map(|range| range.end - range.start)
        .sum();
    // The index's length does not depend on the offsets' values, only on their width.
    let wide = payload > u64::from(u32::MAX) - LARGEST_INDEX;
    let unplaced = index.moov.clone();
    place(&mut index.moov, wide, |_| Some(0))?;
    let index_len = index.encoded()?.len() as u64;
    index.moov = unplaced;
    let start = ftyp.len() as u64 + index_len + 16;
    let mdat_header = [
        &1_u32.to_be_bytes()[..],
        b"mdat",
        &(payload + 16).to_be_bytes(),
    ]
    .concat();
    if let [samples] = &layout.mdat[..]
        && reserved > 0
        && let Some(free @ 8..) = samples.start.checked_sub(start)
    {
        place(&mut index.moov, wide, Some)?;
        let mut output = OpenOptions::new().write(true).open(from)?;
        output.write_all(
            &[
                &ftyp[..],
                &index.encoded()?,
                &narrow(free)?.to_be_bytes(),
                b"free",
            ]
            .concat(),
        )?;
        std::io::copy(&mut std::io::repeat(0).take(free - 8), &mut output)?;
        output.write_all(&mdat_header)?;
        output.set_len(samples.end)?;
        std::fs::rename(from, to)?;
        return intended.video.map(|_| facts(&index)).transpose();
    }
    place(&mut index.moov, wide, |offset| {
        relocated(&layout.mdat, start, offset)
    })?;

    let mut output = BufWriter::new(File::create(to)?);
    output.write_all(&ftyp)?;
    output.write_all(&index.encoded()?)?;
    output.write_all(&mdat_header)?;
    for range in &layout.mdat {
        input.seek(SeekFrom::Start(range.start))?;
        let wanted = range.end - range.start;
        let copied = std::io::copy(&mut input.by_ref().take(wanted), &mut output)?;
        if copied != wanted {
            return Err(damaged("truncated `mdat` box"));
        }
    }
    output
        .into_inner()
        .map_err(std::io::IntoInnerError::into_error)?;
    intended.video.map(|_| facts(&index)).transpose()
}

/// The first bytes of a track's samples.
fn beginning<R: Read + Seek>(file: &mut R, track: &Trak) -> Result<Vec<u8>, MediaError> {
    let stbl = &track.mdia.minf.stbl;
    let small = stbl.stco.as_ref().and_then(|stco| stco.entries.first());
    let large = stbl.co64.as_ref().and_then(|co64| co64.entries.first());
    let first = small.map(|at| u64::from(*at)).or(large.copied());
    file.seek(SeekFrom::Start(first.unwrap_or(0)))?;
    let mut bytes = Vec::new();
    file.take(HEAD).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// What a file states that it is.
fn brands(container: Container) -> Ftyp {
    let (major, compatible): (_, &[[u8; 4]]) = match container {
        Container::Mov => (*b"qt  ", &[*b"qt  "]),
        Container::M4a => (*b"M4A ", &[*b"M4A ", *b"isom", *b"mp42"]),
        _ => (*b"isom", &[*b"isom", *b"iso2", *b"avc1", *b"mp41"]),
    };
    Ftyp {
        major_brand: major.into(),
        minor_version: 512,
        compatible_brands: compatible.iter().copied().map(Into::into).collect(),
    }
}

/// The index of a file.
struct Index {
    /// Without sample descriptions.
    moov: Moov,
    /// The sample descriptions of each track.
    entries: Vec<Vec<u8>>,
}

impl Index {
    /// The video track and its sample descriptions.
    fn video(&self) -> Result<(&Trak, &Vec<u8>), MediaError> {
        let mut tracks = self.moov.trak.iter().zip(&self.entries);
        tracks
            .find(|(track, _)| track.mdia.hdlr.handler == (*b"vide").into())
            .ok_or_else(|| damaged("no video track"))
    }

    fn encoded(&self) -> Result<Vec<u8>, MediaError> {
        entries::put_back(&encoded(&self.moov)?, &self.entries)
    }
}

fn layout<R: Read + Seek>(file: &mut R, start: u64) -> Result<Layout, MediaError> {
    let length = file.seek(SeekFrom::End(0))?;
    let (mut moov, mut mdat) = (None, Vec::new());
    let mut at = start;
    while at + 8 <= length {
        file.seek(SeekFrom::Start(at))?;
        let mut head = [0_u8; 8];
        file.read_exact(&mut head)?;
        let [a, b, c, d, kind @ ..] = head;
        let (size, header) = match u32::from_be_bytes([a, b, c, d]) {
            0 => (length - at, 8),
            1 => {
                let mut large = [0_u8; 8];
                file.read_exact(&mut large)?;
                (u64::from_be_bytes(large), 16)
            }
            small => (u64::from(small), 8),
        };
        if size < header || size > length - at {
            return Err(damaged("box size out of bounds"));
        }
        match &kind {
            b"moov" => moov = Some(at..at + size),
            b"mdat" => mdat.push(at + header..at + size),
            _ => {}
        }
        at += size;
    }
    let moov = moov.ok_or_else(|| damaged("missing `moov` box"))?;
    Ok(Layout { moov, mdat })
}

fn read_index<R: Read + Seek>(file: &mut R, layout: &Layout) -> Result<Index, MediaError> {
    let length = layout.moov.end - layout.moov.start;
    if length > LARGEST_INDEX {
        return Err(damaged("the `moov` box is too large"));
    }
    file.seek(SeekFrom::Start(layout.moov.start))?;
    let mut bytes = Vec::new();
    file.take(length).read_to_end(&mut bytes)?;
    let entries::Parted { index, entries } = entries::part(&bytes)?;
    let moov = Moov::decode(&mut index.as_slice()).map_err(|error| damaged(&error.to_string()))?;
    Ok(Index { moov, entries })
}

fn facts(index: &Index) -> Result<VideoTrack, MediaError> {
    let (track, entries) = index.video()?;
    let stbl = &track.mdia.minf.stbl;
    let frames = sample_count(stbl);
    let keyframes = match &stbl.stss {
        Some(stss) => stss
            .entries
            .iter()
            .map(|&number| u64::from(number).saturating_sub(1))
            .collect(),
        None => (0..frames).collect(),
    };
    Ok(VideoTrack {
        codec_data: entries::tagged(entries, Container::Mp4, &[])?,
        frames,
        keyframes,
    })
}

fn sample_count(stbl: &Stbl) -> u64 {
    match &stbl.stsz.samples {
        StszSamples::Identical { count, .. } => u64::from(*count),
        StszSamples::Different { sizes } => sizes.len() as u64,
    }
}

/// Gives every chunk its new offset.
fn place(
    moov: &mut Moov,
    wide: bool,
    relocate: impl Fn(u64) -> Option<u64>,
) -> Result<(), MediaError> {
    for track in &mut moov.trak {
        let stbl = &mut track.mdia.minf.stbl;
        let old: Vec<u64> = match (&stbl.stco, &stbl.co64) {
            (Some(stco), None) => stco.entries.iter().map(|&at| u64::from(at)).collect(),
            (None, Some(co64)) => co64.entries.clone(),
            _ => return Err(damaged("missing chunk offset table")),
        };
        let new = old
            .into_iter()
            .map(|at| relocate(at).ok_or_else(|| damaged("chunk offset outside `mdat`")))
            .collect::<Result<Vec<u64>, _>>()?;
        (stbl.stco, stbl.co64) = if wide {
            (None, Some(Co64 { entries: new }))
        } else {
            let entries = new.into_iter().map(narrow).collect::<Result<_, _>>()?;
            (Some(Stco { entries }), None)
        };
    }
    Ok(())
}

/// Where a byte of the old sample boxes lies once they are laid end to end from `start`.
fn relocated(boxes: &[Range<u64>], start: u64, offset: u64) -> Option<u64> {
    let mut before = start;
    for range in boxes {
        if range.contains(&offset) {
            return Some(before + (offset - range.start));
        }
        before += range.end - range.start;
    }
    None
}

fn encoded<T: Atom>(atom: &T) -> Result<Vec<u8>, MediaError> {
    let mut bytes = Vec::new();
    atom.encode(&mut bytes)
        .map_err(|error| MediaError::Engine(format!("failed to write the MP4 index: {error}")))?;
    Ok(bytes)
}

fn narrow(value: u64) -> Result<u32, MediaError> {
    u32::try_from(value).map_err(|_| too_long())
}

fn too_long() -> MediaError {
    MediaError::Limit("the file is too large for an MP4 index".into())
}

fn damaged(what: &str) -> MediaError {
    MediaError::Invalid(format!("damaged MP4: {what}"))
}
