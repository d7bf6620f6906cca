//! Divides tracks into periods, whose timestamps are continuous. A period's first stream decides that, so a dropout of
//! a video's audio is only a gap.

use std::ops::Range;

use super::ffmpeg::{ALL_STREAMS, Ffmpeg, Stream, input};
use super::track::{Container, StoredSegment, TS_CLOCK, Track};
use super::unsupported;
use crate::fetch::FetchError;

/// Seconds by which the timestamps of continuous segments may miss each other.
const CONTINUOUS: f64 = 0.05;
/// Frames by which a B-frame may precede the packet before it.
const REORDERED_FRAMES: f64 = 4.0;
/// Packets whose timestamp may run backwards within a period.
const MAX_OVERLAPS: u64 = 2;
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
        maps: &str,
    ) -> Result<Self, FetchError> {
        let shift = track.segments[range.start].timestamp.unwrap_or(0.0);
        let mut period = Self {
            track,
            range,
            shift,
            streams: Vec::new(),
        };
        let (video, audio): (Vec<_>, Vec<_>) = ffmpeg
            .streams(&period.input(0.0), maps)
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

    /// With all its streams. Cameras declare audio that they never send, and radios video, which `FFmpeg` cannot copy.
    async fn of(
        ffmpeg: &Ffmpeg<'_>,
        track: &'a Track,
        range: Range<usize>,
    ) -> Result<Self, FetchError> {
        match Self::measured(ffmpeg, track, range.clone(), ALL_STREAMS).await {
            Err(FetchError::Unsupported(cause))
                if track.audio_format.is_none() && cause.contains("sample rate not set") =>
            {
                Self::measured(ffmpeg, track, range, "-map 0:V:0").await
            }
            Err(FetchError::Unsupported(cause))
                if !track.has_video && cause.contains("dimensions not set") =>
            {
                Self::measured(ffmpeg, track, range, "-map 0:a").await
            }
            measured => measured,
        }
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
        self.track.length(self.range.clone()).listed
    }

    /// The seconds of its longest stream, without those that the first one has lost.
    fn measured_seconds(&self) -> f64 {
        let lengths = self
            .streams
            .iter()
            .map(|(_, stream)| stream.end - stream.start);
        lengths.fold(0.0, f64::max) - self.lead().lost_seconds()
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

    /// Whether its timestamps jump. A gap within the listed duration is a dropout, or a variable frame rate.
    fn jumps(&self) -> bool {
        let lead = self.lead();
        let length = self.track.length(self.range.clone());
        let excess = lead.end - lead.start - length.listed - length.rounding;
        lead.overlaps > MAX_OVERLAPS || lead.gaps > 0.0 && excess > lead.gaps / 2.0
    }

    /// Divides it where its timestamps jump, by bisection.
    async fn divided(self, ffmpeg: &Ffmpeg<'_>) -> Result<Vec<Self>, FetchError> {
        // A part of it may have no audio.
        let lead = format!("-map 0:{}", self.streams[0].0);
        let mut parts: Vec<Self> = Vec::new();
        let mut open = vec![self.clone()];
        while let Some(part) = open.pop() {
            if part.range.len() > 1 && part.jumps() {
                let middle = part.range.start.midpoint(part.range.end);
                let first =
                    Self::measured(ffmpeg, self.track, part.range.start..middle, &lead).await;
                let second =
                    Self::measured(ffmpeg, self.track, middle..part.range.end, &lead).await;
                match first.and_then(|first| Ok([second?, first])) {
                    Ok(halves) => {
                        open.extend(halves);
                        continue;
                    }
                    // A half has no keyframe, so the gap stays.
                    Err(FetchError::Unsupported(_)) if part.lead().overlaps <= MAX_OVERLAPS => {}
                    Err(error) => return Err(error),
                }
            }
            if !parts.last_mut().is_some_and(|last| last.absorb(&part)) {
                parts.push(part);
            }
        }
        if parts.len() == 1 {
            return Ok(vec![self]);
        }
        for part in &mut parts {
            *part = Self::of(ffmpeg, self.track, part.range.clone()).await?;
        }
        Ok(parts)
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
        .chunk_by(|one, next| {
            !next.is_discontinuity && !next.changes_audio_format && one.container == next.container
        })
        .collect();
    for run in runs {
        let first = periods.last().map_or(0, |last| last.range.end);
        let whole = Period::of(ffmpeg, track, first..first + run.len()).await?;
        periods.extend(whole.divided(ffmpeg).await?);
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

/// The seconds of a `track` in the `parts` of the result. `None`: they do not use it.
pub(super) fn measured_seconds(parts: &[Vec<Period<'_>>], track: &Track) -> Option<f64> {
    let own = parts
        .iter()
        .flatten()
        .filter(|period| period.track.name == track.name);
    own.map(Period::measured_seconds)
        .reduce(|sum, seconds| sum + seconds)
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
