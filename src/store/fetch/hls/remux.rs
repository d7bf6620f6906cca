//! Joins periods in one MP4 file, without re-encoding, and checks that file.

use std::fs::File;
use std::ops::Range;
use std::path::PathBuf;

use super::ffmpeg::{ALL_STREAMS, Ffmpeg, Stream, input};
use super::periods::Period;
use super::track::Container;
use super::unsupported;
use crate::fetch::FetchError;
use crate::landing::blocking;

const OUTPUT: &str = "video.mp4";
/// Seconds by which audio may exceed its video without delaying the next part: an encoder's priming and padding.
const OVERHANG: f64 = 0.1;
/// Seconds by which a stream of the result may miss its end.
const TOLERANCE: f64 = 0.05;
/// The start of spliced streams, in seconds. MPEG-TS has no negative timestamps.
const TS_ORIGIN: f64 = 10.0;
/// Those that MPEG-TS carries.
const SPLICEABLE: [&str; 9] = [
    "h264",
    "hevc",
    "mpeg2video",
    "aac",
    "mp2",
    "mp3",
    "ac3",
    "eac3",
    "opus",
];

/// One stream of one period, on the result's timeline.
struct Placed<'a> {
    period: &'a Period<'a>,
    specifier: &'a str,
    stream: &'a Stream,
    /// Seconds to add to the stream's times.
    shift: f64,
}

/// The times that a part takes: those of its video, unless its audio is clearly longer.
fn extent(part: &[Period<'_>]) -> Range<f64> {
    let lead = &part[0].streams[0].1;
    let streams = || {
        part.iter()
            .flat_map(|period| &period.streams)
            .map(|(_, stream)| stream)
    };
    let starts = streams()
        .map(|stream| stream.start)
        .filter(|start| *start < lead.start - OVERHANG);
    let ends = streams()
        .map(|stream| stream.end)
        .filter(|end| *end > lead.end + OVERHANG);
    starts.fold(lead.start, f64::min)..ends.fold(lead.end, f64::max)
}

/// For each stream of the result, its periods in order. All streams of a part move together, so they stay in sync.
fn place<'a>(parts: &'a [Vec<Period<'a>>]) -> Vec<Vec<Placed<'a>>> {
    let mut streams: Vec<Vec<Placed<'a>>> = Vec::new();
    let mut position = 0.0;
    for part in parts {
        let extent = extent(part);
        let shift = position - extent.start;
        let placed = part.iter().flat_map(|period| {
            period
                .streams
                .iter()
                .map(move |(specifier, stream)| Placed {
                    period,
                    specifier,
                    stream,
                    shift,
                })
        });
        for (index, placed) in placed.enumerate() {
            match streams.get_mut(index) {
                Some(earlier) => earlier.push(placed),
                None => streams.push(vec![placed]),
            }
        }
        position = extent.end + shift;
    }
    streams
}

pub(super) async fn to_mp4(
    ffmpeg: &Ffmpeg<'_>,
    parts: &[Vec<Period<'_>>],
) -> Result<PathBuf, FetchError> {
    let streams = place(parts);
    let mut inputs = Vec::new();
    let mut maps = String::new();
    for (index, periods) in streams.iter().enumerate() {
        let (input, specifier) = match &periods[..] {
            [only] => (only.period.input(only.shift), only.specifier),
            _ => (
                splice(ffmpeg, periods, format!("stream-{index}")).await?,
                "0",
            ),
        };
        inputs.push(input);
        inputs.dedup();
        maps += &format!("-map {}:{specifier} ", inputs.len() - 1);
    }
    // FLAC in MP4 is experimental before FFmpeg 6.
    ffmpeg
        .copy(
            &inputs.join(" "),
            &format!("{maps} -strict experimental -f mp4 {OUTPUT}"),
        )
        .await?;
    check(
        &ffmpeg
            .streams(&input(OUTPUT, Container::Mp4, 0.0), ALL_STREAMS)
            .await?,
        &streams,
    )?;
    Ok(ffmpeg.directory.join(OUTPUT))
}

/// Joins the periods of a stream in the file `name`, and returns its input. MPEG-TS keeps each period's parameter sets.
async fn splice(
    ffmpeg: &Ffmpeg<'_>,
    periods: &[Placed<'_>],
    name: String,
) -> Result<String, FetchError> {
    for (index, placed) in periods.iter().enumerate() {
        let Placed {
            period,
            specifier,
            stream,
            shift,
        } = placed;
        if !SPLICEABLE.contains(&stream.format.split(' ').next().unwrap_or_default()) {
            return Err(unsupported(format!(
                "has a discontinuity in {}, which cannot be spliced",
                stream.format
            )));
        }
        let mut output = format!(
            "-map 0:{specifier} -muxdelay 0 -mpegts_copyts 1 -mpegts_flags initial_discontinuity -f mpegts"
        );
        if let Some(next) = periods.get(index + 1).filter(|_| !stream.is_video) {
            let overlap = (stream.end + shift) - (next.stream.start + next.shift);
            let packets = stream.packets as f64;
            let dropped = (overlap / (stream.end - stream.start) * packets)
                .round()
                .max(0.0);
            output += &format!(" -frames:a {:.0}", (packets - dropped).max(1.0));
        }
        ffmpeg
            .copy(
                &period.input(shift + TS_ORIGIN),
                &format!("{output} period"),
            )
            .await?;
        let [part, joined] = ["period", &name].map(|name| ffmpeg.directory.join(name));
        let append = move || {
            std::io::copy(
                &mut File::open(part)?,
                &mut File::options().create(true).append(true).open(joined)?,
            )
        };
        blocking(move || Ok(append()))
            .await?
            .map_err(|error| FetchError::from_io(&error))?;
    }
    Ok(input(&name, Container::Ts, -TS_ORIGIN))
}

/// The result must have every video frame, and each stream must end when its last period does.
fn check(found: &[Stream], expected: &[Vec<Placed<'_>>]) -> Result<(), FetchError> {
    for (index, periods) in expected.iter().enumerate() {
        let found = found.get(index).cloned().unwrap_or_default();
        let packets: u64 = periods.iter().map(|placed| placed.stream.packets).sum();
        let end = periods
            .last()
            .map_or(0.0, |last| last.stream.end + last.shift);
        if found.is_video && found.packets != packets
            || (found.end - end).abs() > TOLERANCE + found.packet_seconds
        {
            return Err(unsupported(format!(
                "has timestamps that cannot be joined: its {} has {packets} packets until {end:.2} s, but the result {} until {:.2} s",
                periods[0].stream.format, found.packets, found.end
            )));
        }
    }
    Ok(())
}
