//! Divides tracks into periods, whose timestamps are continuous, and holds those to the playlist.

use std::ops::Range;

use super::ffmpeg::{Ffmpeg, Stream, input};
use super::track::{Container, StoredSegment, TS_CLOCK, Track};
use super::unsupported;
use crate::fetch::FetchError;

/// Seconds by which the timestamps of continuous segments may miss each other.
const CONTINUOUS: f64 = 0.05;
/// Frames by which a B-frame may precede the packet before it.
const REORDERED_FRAMES: f64 = 4.0;
/// By how much a period may differ from its listed duration: in seconds, and as a share.
const LENGTH_TOLERANCE: f64 = 0.3;
const LENGTH_SHARE: f64 = 0.02;
/// The seconds after which a timestamp of 33 bits wraps.
const WRAP: f64 = (1_u64 << 33) as f64 / TS_CLOCK;

/// Consecutive segments of a track.
#[derive(Clone)]
pub(super) struct Period<'a> {
    track: &'a Track,
    range: Range<usize>,
    /// Seconds that were added to the file's timestamps.
    shift: f64,
    /// Each with its stream specifier. There is at least one, and video comes first.
    pub(super) streams: Vec<(String, Stream)>,
}

impl<'a> Period<'a> {
    async fn measured(
        ffmpeg: &Ffmpeg<'_>,
        track: &'a Track,
        range: Range<usize>,
    ) -> Result<Self, FetchError> {
        let shift = track.segments[range.start].timestamp.unwrap_or(0.0);
        let mut period = Self {
            track,
            range,
            shift,
            streams: Vec::new(),
        };
        let (video, audio): (Vec<_>, Vec<_>) = ffmpeg
            .streams(&period.input(0.0))
            .await?
            .into_iter()
            .partition(|stream| stream.is_video);
        for (kind, streams) in [("V", video), ("a", audio)] {
            let used = streams
                .into_iter()
                .enumerate()
                .filter(|(_, stream)| stream.packets > 0);
            period
                .streams
                .extend(used.map(|(index, stream)| (format!("{kind}:{index}"), stream)));
        }
        if period.streams.is_empty() {
            return Err(unsupported(format!(
                "has no video or audio in {}",
                period.name()
            )));
        }
        Ok(period)
    }

    fn segments(&self) -> &'a [StoredSegment] {
        &self.track.segments[self.range.clone()]
    }

    fn name(&self) -> String {
        format!(
            "segment {} of its {}",
            self.range.start + 1,
            self.track.name
        )
    }

    fn listed_seconds(&self) -> f64 {
        self.segments().iter().map(|segment| segment.seconds).sum()
    }

    fn lead(&self) -> &Stream {
        &self.streams[0].1
    }

    fn formats(&self) -> String {
        Vec::from_iter(
            self.streams
                .iter()
                .map(|(_, stream)| stream.format.as_str()),
        )
        .join(" and ")
    }

    /// The options that open it, with `shift` seconds added to the times of its streams.
    pub(super) fn input(&self, shift: f64) -> String {
        let Track {
            name,
            init,
            segments,
            ..
        } = self.track;
        let part = |start: u64, end: u64| format!("subfile,,start,{start},end,{end},,:{name}");
        let first = &segments[self.range.start];
        let mut url = part(first.bytes.start, segments[self.range.end - 1].bytes.end);
        if *init > 0 {
            url = format!("concat:{}|{url}", part(0, *init));
        }
        input(&url, first.container, self.shift + shift)
    }

    fn delay(&mut self, seconds: f64) {
        self.shift += seconds;
        for (_, stream) in &mut self.streams {
            stream.start += seconds;
            stream.end += seconds;
        }
    }

    /// Whether its timestamps jump, or its sample rate changes, without a discontinuity in the playlist.
    fn is_irregular(&self) -> bool {
        let is_irregular = |stream: &Stream| {
            let length = stream.end - stream.start;
            let drift = (stream.packets as f64 * stream.packet_seconds - length).abs();
            // A gap within the listed duration is a variable frame rate.
            let jumps = stream.gaps > 0.0 && length > self.listed_seconds() + stream.gaps / 2.0;
            stream.overlaps > 2 || jumps || !stream.is_video && drift > CONTINUOUS + length / 1000.0
        };
        self.check_length().is_err() || self.streams.iter().any(|(_, stream)| is_irregular(stream))
    }

    fn check_length(&self) -> Result<(), FetchError> {
        let listed = self.listed_seconds();
        let lengths = self
            .streams
            .iter()
            .map(|(_, stream)| stream.end - stream.start);
        let nearest = lengths
            .min_by(|one, other| (one - listed).abs().total_cmp(&(other - listed).abs()))
            .unwrap_or(0.0);
        let mut tolerance = LENGTH_TOLERANCE + LENGTH_SHARE * listed;
        // Older playlists round durations, or give the last segment that of the others.
        if self
            .track
            .segments
            .iter()
            .all(|segment| segment.seconds.fract() == 0.0)
        {
            let last = self
                .track
                .segments
                .last()
                .filter(|_| self.range.end == self.track.segments.len());
            tolerance += 0.1 * listed + last.map_or(0.0, |last| last.seconds);
        }
        if (nearest - listed).abs() > tolerance {
            return Err(unsupported(format!(
                "lists {listed:.2} s from {}, but the media lasts {nearest:.2} s",
                self.name()
            )));
        }
        Ok(())
    }

    /// Appends `next` if its timestamps continue these.
    fn absorb(&mut self, next: &Self) -> bool {
        let ends = [
            self.lead().end,
            self.lead()
                .end
                .max(self.lead().start + self.listed_seconds()),
        ];
        // If a segment starts with a B-frame, only its DTS continues. Some streams have only a PTS, which steps back.
        let step = next.lead().first_dts - self.lead().last_dts;
        let reordering = if self.lead().is_video {
            REORDERED_FRAMES * self.lead().packet_seconds
        } else {
            0.0
        };
        let continues = step > -reordering && step <= self.lead().packet_seconds + CONTINUOUS
            || ends
                .iter()
                .any(|end| (next.lead().start - end).abs() <= CONTINUOUS);
        if continues {
            self.range.end = next.range.end;
            for ((_, own), (_, other)) in self.streams.iter_mut().zip(&next.streams) {
                own.end = own.end.max(other.end);
                own.last_dts = other.last_dts;
                own.packets += other.packets;
            }
        }
        continues
    }
}

async fn of_track<'a>(
    ffmpeg: &Ffmpeg<'_>,
    track: &'a Track,
) -> Result<Vec<Period<'a>>, FetchError> {
    let mut periods: Vec<Period<'a>> = Vec::new();
    let runs: Vec<&[StoredSegment]> = track
        .segments
        .chunk_by(|one, next| !next.is_discontinuity && one.container == next.container)
        .collect();
    for run in runs {
        let first = periods.last().map_or(0, |last| last.range.end);
        let whole = Period::measured(ffmpeg, track, first..first + run.len()).await?;
        if run.len() == 1 || !whole.is_irregular() {
            periods.push(whole);
            continue;
        }
        let mut seen = std::collections::BTreeSet::new();
        for (index, segment) in whole.range.zip(run) {
            let single = Period::measured(ffmpeg, track, index..index + 1).await?;
            if !seen.insert((segment.head, segment.bytes.end - segment.bytes.start))
                && segment.container != Container::PackedAudio
            {
                return Err(unsupported(format!(
                    "repeats an earlier segment as {}, without EXT-X-DISCONTINUITY",
                    single.name()
                )));
            }
            periods.push(single);
        }
    }
    if let Some([one, next]) = periods
        .array_windows()
        .find(|[one, next]| one.formats() != next.formats())
    {
        return Err(unsupported(format!(
            "has a discontinuity at {}, from {} to {}; import each part as a playlist of its own",
            next.name(),
            one.formats(),
            next.formats()
        )));
    }
    periods.dedup_by(|next, one| !next.segments()[0].is_discontinuity && one.absorb(next));
    periods.iter().try_for_each(Period::check_length)?;
    Ok(periods)
}

/// For each part of the result, the periods that play together, on one clock.
pub(super) async fn of_tracks<'a>(
    ffmpeg: &Ffmpeg<'_>,
    tracks: &'a [Track],
) -> Result<Vec<Vec<Period<'a>>>, FetchError> {
    let mut variant = of_track(ffmpeg, &tracks[0]).await?;
    let Some(audio) = tracks.get(1) else {
        return Ok(variant.into_iter().map(|period| vec![period]).collect());
    };
    let mut audio = of_track(ffmpeg, audio).await?;
    if variant.len() != audio.len() {
        variant.dedup_by(|next, one| one.absorb(next));
        audio.dedup_by(|next, one| one.absorb(next));
    }
    if variant.len() != audio.len() {
        return Err(unsupported(format!(
            "has {} discontinuities in its video, but {} in its audio",
            variant.len() - 1,
            audio.len() - 1
        )));
    }
    variant
        .into_iter()
        .zip(audio)
        .map(|(variant, audio)| together(variant, audio))
        .collect()
}

/// The rendition replaces any audio of the variant.
fn together<'a>(
    mut variant: Period<'a>,
    mut audio: Period<'a>,
) -> Result<Vec<Period<'a>>, FetchError> {
    variant.streams.retain(|(_, stream)| stream.is_video);
    audio.streams.retain(|(_, stream)| !stream.is_video);
    if audio.streams.is_empty() {
        return Err(unsupported(format!("has no audio in {}", audio.name())));
    }
    if variant.streams.is_empty() {
        return Ok(vec![audio]);
    }
    let offset = audio.lead().start - variant.lead().start;
    let first = &audio.segments()[0];
    let has_clock = first.container != Container::PackedAudio || first.timestamp.is_some();
    audio.delay(if has_clock {
        -(offset / WRAP).round() * WRAP
    } else {
        -offset
    });
    if audio.lead().start >= variant.lead().end || audio.lead().end <= variant.lead().start {
        return Err(unsupported(format!(
            "has timestamps in {} that are {offset:.2} s from those of its video",
            audio.name()
        )));
    }
    Ok(vec![variant, audio])
}
