//! Exact times for the tracks of our own files: from 0, with a constant step, with the edit lists that players expect.

use mp4_atom::{
    AnySampleGroupEntry, Ctts, CttsEntry, Edts, Elst, ElstEntry, Moov, Sbgp, SbgpEntry, Sgpd,
    SgpdEntry, Stbl, Stts, SttsEntry, Trak,
};

use super::{Intended, Priming, SOUND_RATE, damaged, narrow, sample_count, too_long};
use crate::MediaError;
use framelane_composition::output::SoundCodec;
use framelane_composition::time::FrameRate;

/// Samples in a packet, and those that a decoder gives before the first sound.
pub(in crate::gst) const fn framing(codec: SoundCodec) -> (u64, u64) {
    match codec {
        SoundCodec::Aac => (1024, 1024),
        SoundCodec::Opus => (960, 312),
        SoundCodec::Mp3 => (1152, 1105),
        SoundCodec::Pcm => (1, 0),
    }
}

/// Video timescales are multiples of the rate's numerator, at least this.
const LEAST_TIMESCALE: u32 = 10_000;

/// The track timescale for a rate, and the frame's duration in it.
fn timescale(rate: FrameRate) -> (u32, u32) {
    let (mut scale, mut step) = (rate.numerator(), rate.denominator());
    while scale < LEAST_TIMESCALE {
        scale *= 2;
        step *= 2;
    }
    (scale, step)
}

pub(super) fn retime(moov: &mut Moov, intended: &Intended) -> Result<(), MediaError> {
    let (movie_scale, movie_length) = match (intended.video, intended.sound) {
        (Some((frames, rate)), _) => {
            let (scale, step) = timescale(rate);
            (scale, frames * u64::from(step))
        }
        (None, Some((codec, samples))) => match intended.priming {
            Priming::Kept(extra) => (SOUND_RATE, samples + framing(codec).1 + extra),
            Priming::Hidden(_) => (SOUND_RATE, samples),
        },
        (None, None) => return Err(damaged("neither video nor audio was requested")),
    };
    moov.mvhd.creation_time = 0;
    moov.mvhd.modification_time = 0;
    moov.mvhd.timescale = movie_scale;
    moov.mvhd.duration = movie_length;
    moov.udta = None;
    moov.meta = None;
    let (mut pictures, mut sounds) = (0, 0);
    for track in &mut moov.trak {
        track.tkhd.creation_time = 0;
        track.tkhd.modification_time = 0;
        track.mdia.mdhd.creation_time = 0;
        track.mdia.mdhd.modification_time = 0;
        track.udta = None;
        track.meta = None;
        let handler = track.mdia.hdlr.handler;
        if let Some((frames, rate)) = intended.video.filter(|_| handler == (*b"vide").into()) {
            pictures += 1;
            retime_video(track, frames, rate)?;
        } else if let Some(sound) = intended.sound.filter(|_| handler == (*b"soun").into()) {
            sounds += 1;
            retime_audio(track, sound, movie_scale, intended.priming)?;
        } else {
            return Err(damaged("unexpected track"));
        }
    }
    if pictures != usize::from(intended.video.is_some())
        || sounds != usize::from(intended.sound.is_some())
    {
        return Err(damaged("the tracks do not match the request"));
    }
    Ok(())
}

fn retime_video(track: &mut Trak, frames: u64, rate: FrameRate) -> Result<(), MediaError> {
    let (scale, step) = timescale(rate);
    let stbl = &mut track.mdia.minf.stbl;
    let found = sample_count(stbl);
    if found != frames {
        return Err(MediaError::Invalid(format!(
            "the muxed file has {found} frames, expected {frames}"
        )));
    }
    let shown = presentation_order(stbl, track.mdia.mdhd.timescale, rate)?;
    let delay = reorder_delay(&shown);
    stbl.stts.entries = vec![SttsEntry {
        sample_count: narrow(frames)?,
        sample_delta: step,
    }];
    let mut offsets: Vec<CttsEntry> = Vec::new();
    for (coded, &shown) in (0_u64..).zip(&shown) {
        let frames_later = narrow(shown + delay - coded)?;
        let sample_offset = i64::from(frames_later) * i64::from(step);
        match offsets.last_mut() {
            Some(run) if run.sample_offset == sample_offset => run.sample_count += 1,
            _ => offsets.push(CttsEntry {
                sample_count: 1,
                sample_offset,
            }),
        }
    }
    let reordered = offsets.iter().any(|run| run.sample_offset != 0);
    stbl.ctts = reordered.then_some(Ctts { entries: offsets });
    let length = frames * u64::from(step);
    track.mdia.mdhd.timescale = scale;
    track.mdia.mdhd.duration = length;
    track.tkhd.duration = length;
    track.edts = Some(edit(delay * u64::from(step), length));
    Ok(())
}

/// The frames by which all PTS must be delayed so that none precedes its DTS. `order` is from [`presentation_order`].
pub(in crate::gst) fn reorder_delay(order: &[u64]) -> u64 {
    (0_u64..)
        .zip(order)
        .map(|(coded, &shown)| coded.saturating_sub(shown))
        .max()
        .unwrap_or(0)
}

/// For each frame in coded order, its place in presentation order. Fails unless the
/// presentation times are evenly spaced to within half a frame.
pub(super) fn presentation_order(
    stbl: &Stbl,
    timescale: u32,
    rate: FrameRate,
) -> Result<Vec<u64>, MediaError> {
    let mut offsets = stbl.ctts.iter().flat_map(|ctts| {
        ctts.entries.iter().flat_map(|run| {
            std::iter::repeat_n(
                run.sample_offset,
                usize::try_from(run.sample_count).unwrap_or(0),
            )
        })
    });
    let mut times = Vec::new();
    let mut decode = 0_i64;
    for run in &stbl.stts.entries {
        for _ in 0..run.sample_count {
            times.push(decode + offsets.next().unwrap_or(0));
            decode += i64::from(run.sample_delta);
        }
    }
    if times.len() as u64 != sample_count(stbl) {
        return Err(damaged("`stts` and `stsz` have different sample counts"));
    }
    let mut order: Vec<usize> = (0..times.len()).collect();
    order.sort_by_key(|&coded| times[coded]);
    let first = order.first().map_or(0, |&coded| times[coded]);
    let mut shown = vec![0; times.len()];
    for (place, &coded) in (0_u64..).zip(&order) {
        // |time − first − place·step| < step / 2, in exact integers.
        let step = i128::from(rate.denominator()) * i128::from(timescale);
        let apart = i128::from(times[coded] - first) * i128::from(rate.numerator());
        if (apart - i128::from(place) * step).abs() * 2 >= step {
            return Err(MediaError::Invalid(format!(
                "the PTS of muxed frame {place} does not match a constant frame rate"
            )));
        }
        shown[coded] = place;
    }
    Ok(shown)
}

fn retime_audio(
    track: &mut Trak,
    (codec, samples): (SoundCodec, u64),
    movie_scale: u32,
    priming: Priming,
) -> Result<(), MediaError> {
    let stbl = &mut track.mdia.minf.stbl;
    let packets = sample_count(stbl);
    let (packet, primed) = framing(codec);
    let (Priming::Hidden(extra) | Priming::Kept(extra)) = priming;
    let (total, primed) = (packets * packet, primed + extra);
    if total < primed + samples {
        return Err(MediaError::Invalid(format!(
            "the encoded audio has {total} samples, expected {samples} plus priming"
        )));
    }
    stbl.stts = Stts {
        entries: vec![SttsEntry {
            sample_count: narrow(packets)?,
            sample_delta: narrow(packet)?,
        }],
    };
    stbl.ctts = None;
    if codec == SoundCodec::Aac {
        add_roll_group(stbl, narrow(packets)?);
    }
    track.mdia.mdhd.timescale = SOUND_RATE;
    track.mdia.mdhd.duration = total;
    let (hidden, audible) = match priming {
        Priming::Hidden(_) => (primed, samples),
        Priming::Kept(_) => (0, primed + samples),
    };
    let exact = u128::from(audible) * u128::from(movie_scale);
    let rate = u128::from(SOUND_RATE);
    let length = u64::try_from((exact + rate / 2) / rate).map_err(|_| too_long())?;
    track.tkhd.duration = length;
    track.edts = Some(edit(hidden, length));
    Ok(())
}

/// States that each packet needs the previous one. Without this, the `QuickTime` specification assumes 2,112 samples of
/// priming, whatever the edit list says.
fn add_roll_group(stbl: &mut Stbl, packets: u32) {
    let grouping_type = (*b"roll").into();
    let distance = (-1_i16).to_be_bytes().to_vec();
    stbl.sgpd = vec![Sgpd {
        grouping_type,
        default_length: Some(2),
        default_group_description_index: None,
        static_group_description: false,
        static_mapping: false,
        essential: false,
        entries: vec![SgpdEntry {
            description_length: Some(2),
            entry: AnySampleGroupEntry::UnknownGroupingType(grouping_type, distance),
        }],
    }];
    stbl.sbgp = vec![Sbgp {
        grouping_type,
        grouping_type_parameter: None,
        entries: vec![SbgpEntry {
            sample_count: packets,
            group_description_index: 1,
        }],
    }];
}

fn edit(media_time: u64, segment_duration: u64) -> Edts {
    Edts {
        elst: Some(Elst {
            entries: vec![ElstEntry {
                segment_duration,
                media_time: Some(media_time),
                media_rate: 1.into(),
            }],
        }),
    }
}
