//! Pictures of a source by index. Which picture came out of the decoder is known by the rank its
//! packet was given, or by counting where the container has no presentation times.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use super::super::bitstream::{Entry, SpsCrop, is_disposable};
use super::super::container::{Codec, Description, Input, Packets, Track};
use super::super::{Access, Frame, FrameSource, MediaError, Window};
use super::develop::Development;
use super::opened::{Opened, Pictured, entry};
use super::packets::{Feeding, Part};
use super::pictures::Decoded;
use super::plugins::Plugin;
use super::probe::development;
use super::selected::SelectedDecoder;
use super::stream::Stream;

/// Decoding on to a picture further ahead than this many packets is dearer than beginning anew
/// at its keyframe.
pub(super) const WORTH_SEEKING: usize = 12;
/// How often decoding begins one keyframe earlier when a picture did not come.
const EARLIER: usize = 3;
/// Frames before the requested one that are never skipped: its first field, or its stand-in if it is damaged.
const FULL_PREROLL: u32 = 2;
/// Cached windows of the current frame, which several layers may show.
const MAX_WINDOWS: usize = 2;

/// Reads one video file.
pub(super) struct VideoReader {
    file: PathBuf,
    opened: Arc<Opened>,
    pictured: Arc<Pictured>,
    track: usize,
    development: Development,
    packets: Packets,
    stall: Duration,
    access: Access,
    /// Whether pre-roll omits non-reference frames. It ends when a frame is missing.
    skips_preroll: bool,
    /// Preferred to the default decoder until it fails.
    selected: Option<SelectedDecoder>,
    fallback_reason: Option<String>,
    stream: Option<Running>,
    /// The newest picture taken from the decoder.
    latest: Option<Decoded>,
    /// The picture before `latest`, in case the wanted one never comes.
    before: Option<Decoded>,
    given: Option<(u64, Decoded)>,
    /// The conversions of `given` so far.
    whole: Option<Frame>,
    windows: Vec<(Window, Frame)>,
    /// The picture given last is damaged or another's.
    is_damaged: bool,
}

/// A decoder under way.
struct Running {
    stream: Stream,
    is_selected: bool,
    /// It skips H.265 pre-roll. Damage in H.265 shows recycled buffers, whose content that changes. And a frame that is
    /// labelled as non-reference may be one nevertheless.
    is_fragile: bool,
    /// The packet it began at, and the one before which it ends.
    from: usize,
    until: Option<usize>,
    /// The next packet whose picture is expected, where pictures are counted.
    counted: u64,
    ended: bool,
}

impl VideoReader {
    /// Opens a file; the first picture wanted is `first`.
    pub(super) fn open(
        file: &Path,
        first: u64,
        access: Access,
        selected: Option<SelectedDecoder>,
        stall: Duration,
    ) -> Result<Self, MediaError> {
        let opened = Opened::of(file)?;
        let pictured = opened.pictured(file)?;
        let (track, _) = opened
            .video_track()
            .ok_or_else(|| MediaError::Invalid("no video track".into()))?;
        let contents = Arc::clone(&opened.contents);
        let described = contents
            .tracks
            .get(track)
            .ok_or_else(|| MediaError::Engine("track not found".into()))?;
        let (development, _) = development(file, described, &pictured, u64::MAX)?;
        let has_ranks = pictured.ranks.is_some();
        // Only ranks reveal a frame that the selected decoder drops.
        let is_eligible =
            has_ranks && described.descriptions.len() == 1 && described.alpha.is_empty();
        if !is_eligible
            && selected.as_ref().is_some_and(|selected| {
                described
                    .descriptions
                    .iter()
                    .any(|description| selected.covers(&description.codec))
            })
        {
            warn_unsupported("its track has alpha, several sample descriptions or no timestamps");
        }
        let mut reader = Self {
            file: file.to_owned(),
            pictured,
            track,
            development,
            packets: Packets::new(Input::open(file)?),
            opened,
            stall,
            // Pictures without ranks are known by their number: none before or behind may be missing.
            access: if has_ranks {
                access
            } else {
                Access::Sequential
            },
            skips_preroll: has_ranks,
            selected: selected.filter(|_| is_eligible),
            fallback_reason: None,
            stream: None,
            latest: None,
            before: None,
            given: None,
            whole: None,
            windows: Vec::new(),
            is_damaged: false,
        };
        let packet = reader.packet_of(first)?;
        let from = reader.entry_for(packet, 0)?;
        reader.begin(from, packet)?;
        Ok(reader)
    }

    fn track(&self) -> Result<&Track, MediaError> {
        self.opened
            .contents
            .tracks
            .get(self.track)
            .ok_or_else(|| MediaError::Engine("track not found".into()))
    }

    fn packet_of(&self, index: u64) -> Result<usize, MediaError> {
        usize::try_from(index)
            .ok()
            .and_then(|index| self.pictured.shown.packets.get(index))
            .map(|&packet| packet as usize)
            .ok_or_else(|| MediaError::Invalid(format!("frame {index} is out of range")))
    }

    /// What a packet's picture is known by: its rank, or its number among those shown.
    fn mark(&self, packet: usize, index: u64) -> u64 {
        match &self.pictured.ranks {
            Some(ranks) => ranks.get(packet).copied().unwrap_or(u32::MAX).into(),
            None => index,
        }
    }

    /// The packet at which decoding must begin for `packet` to be right; `earlier` keyframes
    /// before it to be safe.
    fn entry_for(&mut self, packet: usize, earlier: usize) -> Result<usize, MediaError> {
        let contents = Arc::clone(&self.opened.contents);
        let Some(track) = contents.tracks.get(self.track) else {
            return Ok(0);
        };
        let wanted = track.packets.get(packet).map(|packet| packet.pts);
        let sync_before = |end: usize| {
            track
                .packets
                .get(..end)?
                .iter()
                .rposition(|packet| packet.flags.is_sync)
        };
        let mut found = sync_before(packet + 1);
        let mut more = earlier;
        while let Some(at) = found {
            let here = track.packets.get(at).map(|packet| packet.pts);
            let is_right = match entry(&mut self.packets, track, at)? {
                Entry::Closed => true,
                // Shown before the picture that opens the group: leans on the group before.
                Entry::Open => at == packet || wanted >= here,
                Entry::Gradual(frames) => self.is_refreshed(track, at, frames, packet)?,
                Entry::None => false,
            };
            if is_right && more == 0 {
                return Ok(at);
            }
            more = more.saturating_sub(usize::from(is_right));
            match sync_before(at) {
                Some(before) => found = Some(before),
                None => return Ok(at),
            }
        }
        Ok(0)
    }

    /// Whether the intra refresh that starts at packet `start` is complete for packet `wanted`. Its `frames` are reference
    /// frames, and those that are displayed before the last of them may still be wrong.
    fn is_refreshed(
        &mut self,
        track: &Track,
        start: usize,
        mut frames: u32,
        wanted: usize,
    ) -> Result<bool, MediaError> {
        /// With reordering, libavcodec needs a few frames more than the recovery point states.
        const MARGIN: u32 = 4;
        frames = frames.saturating_add(MARGIN);
        let mut bytes = Vec::new();
        for (index, packet) in track
            .packets
            .iter()
            .enumerate()
            .take(wanted + 1)
            .skip(start + 1)
        {
            self.packets.read(track, packet, &mut bytes)?;
            let description = self.description(index)?;
            frames = frames.saturating_sub(u32::from(!is_disposable(
                &description.codec,
                &description.config,
                &bytes,
            )));
            if frames == 0 {
                return Ok(track.packets[start..=index].iter().all(|before| {
                    track
                        .packets
                        .get(wanted)
                        .is_some_and(|wanted| wanted.pts >= before.pts)
                }));
            }
        }
        Ok(false)
    }

    /// Starts decoding at a packet; the picture of `wanted` is why.
    fn begin(&mut self, from: usize, wanted: usize) -> Result<(), MediaError> {
        self.stream = None;
        (self.latest, self.before) = (None, None);
        let description = self.description(from)?.clone();
        let until = (self.access == Access::Single).then_some(wanted + 1);
        let rank = self
            .pictured
            .ranks
            .as_ref()
            .and_then(|ranks| ranks.get(wanted));
        let skip_below = rank
            .filter(|_| self.skips_preroll)
            .map_or(0, |rank| rank.saturating_sub(FULL_PREROLL));
        let feeding = Feeding {
            contents: Arc::clone(&self.opened.contents),
            track: self.track,
            ranks: self.pictured.ranks.clone(),
            from,
            until,
            is_urgent: match self.access {
                Access::Sequential => false,
                // Threads share the work by frame, so a keyframe gains nothing from them.
                Access::Single => wanted > from,
                Access::Stepping => true,
            },
            skip_below,
            part: Part::Picture,
            fixed_crop: None,
        };
        let counted = (self.pictured.shown.packets)
            .partition_point(|&packet| (packet as usize) < from) as u64;
        let contents = Arc::clone(&self.opened.contents);
        let is_open = match contents.tracks.get(self.track) {
            Some(track) => matches!(
                entry(&mut self.packets, track, from)?,
                Entry::Open | Entry::Gradual(_)
            ),
            None => false,
        };
        let selected = self.start_selected(&feeding, &description)?;
        let is_selected = selected.is_some();
        let stream = match selected {
            Some(stream) => stream,
            None => Stream::open(&self.file, feeding, &description, is_open, self.stall)?,
        };
        self.stream = Some(Running {
            stream,
            is_selected,
            is_fragile: (skip_below > 0 || until.is_some()) && is_h265(&description),
            from,
            until,
            counted,
            ended: false,
        });
        Ok(())
    }

    /// Starts the selected decoder, if it supports the stream.
    fn start_selected(
        &mut self,
        feeding: &Feeding,
        description: &Description,
    ) -> Result<Option<Stream>, MediaError> {
        let track = feeding.track()?;
        let (Some(selected), Some(packet)) = (&self.selected, track.packets.get(feeding.from))
        else {
            return Ok(None);
        };
        if !selected.covers(&description.codec) {
            return Ok(None);
        }
        let mut bytes = Vec::new();
        self.packets.read(track, packet, &mut bytes)?;
        let decoder = match selected.decoder(description, &bytes) {
            Ok(decoder) => decoder,
            Err(reason) => {
                warn_unsupported(&reason);
                return Ok(None);
            }
        };
        let started = Stream::with_decoder(
            &self.file,
            Feeding {
                fixed_crop: SpsCrop::of(&description.codec, &description.config, &bytes),
                // It does not report a missing reference.
                skip_below: if is_h265(description) {
                    0
                } else {
                    feeding.skip_below
                },
                ..feeding.clone()
            },
            description,
            &decoder,
            self.stall,
        );
        if let Err(error) = &started {
            self.fall_back(error.to_string());
        }
        Ok(started.ok())
    }

    /// Runs the selected decoder up to the frame `mark`. Returns why that frame is unusable, if it is.
    fn advance_selected(&mut self, mark: u64) -> Option<String> {
        let running = self.stream.as_mut().filter(|running| running.is_selected)?;
        while self.latest.as_ref().is_none_or(|frame| frame.rank < mark) {
            match running.stream.next() {
                Ok(Some(frame)) => self.before = self.latest.replace(frame),
                Ok(None) => break,
                Err(error) => return Some(error.to_string()),
            }
        }
        let is_unusable = self.picture(mark).is_none_or(|frame| frame.is_damaged);
        is_unusable.then(|| format!("frame {mark} is missing or corrupt"))
    }

    /// The plugin of the running decoder, unless that is the default one.
    pub(super) fn running_plugin(&self) -> Option<Plugin> {
        let plugin = self.selected.as_ref()?.plugin;
        self.stream.as_ref()?.is_selected.then_some(plugin)
    }

    /// A busy GPU looks like a damaged source, so only libavcodec may declare damage.
    fn fall_back(&mut self, reason: String) {
        tracing::warn!("render.decoder failed, continuing with libavcodec: {reason}");
        self.selected = None;
        self.fallback_reason = Some(reason);
    }

    fn description(&self, packet: usize) -> Result<&Description, MediaError> {
        let track = self.track()?;
        let description = track.packets.get(packet).map_or(0, |one| one.description);
        track
            .descriptions
            .get(usize::from(description))
            .ok_or_else(|| MediaError::Invalid("the video track has no sample description".into()))
    }

    /// Takes one more picture from the decoder; false at its end.
    fn advance(&mut self) -> Result<bool, MediaError> {
        let is_ranked = self.pictured.ranks.is_some();
        let Some(running) = self.stream.as_mut().filter(|running| !running.ended) else {
            return Ok(false);
        };
        let next = match running.stream.next() {
            Ok(next) => next,
            // Damage ends the stream; what was decoded before it stays usable.
            Err(MediaError::Invalid(reason)) if self.latest.is_some() => {
                tracing::debug!(reason, "source damaged, holding the last frame");
                None
            }
            Err(error) => return Err(error),
        };
        let Some(mut picture) = next else {
            running.ended = true;
            return Ok(false);
        };
        if !is_ranked {
            picture.rank = running.counted;
        }
        running.counted += 1;
        self.before = self.latest.take();
        self.latest = Some(picture);
        Ok(true)
    }

    /// Whether decoding on reaches `packet` without detour.
    fn is_ahead(&mut self, packet: usize, mark: u64) -> Result<bool, MediaError> {
        let Some(running) = &self.stream else {
            return Ok(false);
        };
        let (from, ended) = (running.from, running.ended);
        if running.until.is_some_and(|until| packet >= until) {
            return Ok(false);
        }
        let newest = self.latest.as_ref().map(|picture| picture.rank);
        if packet < from || newest.is_some_and(|rank| rank > mark) || ended {
            return Ok(false);
        }
        // Close enough: ranks and decode order differ by a few packets.
        let position = newest.map_or(from, |rank| usize::try_from(rank).unwrap_or(usize::MAX));
        if packet <= position.saturating_add(WORTH_SEEKING) {
            return Ok(true);
        }
        Ok(self.entry_for(packet, 0)? <= position.saturating_add(WORTH_SEEKING))
    }

    fn picture(&self, mark: u64) -> Option<&Decoded> {
        [&self.latest, &self.before]
            .into_iter()
            .flatten()
            .find(|picture| picture.rank == mark)
    }

    /// The newest picture not after `mark`, or any.
    fn nearest(&self, mark: u64) -> Option<&Decoded> {
        let both = || [&self.latest, &self.before].into_iter().flatten();
        both()
            .find(|picture| picture.rank <= mark)
            .or_else(|| both().last())
    }

    /// Checks the frames that the running decoder passes before frame `index`. After a lost one, a new decoder would
    /// give another result.
    fn step_up_to(&mut self, index: u64) -> Result<(), MediaError> {
        let next = self.given.as_ref().map_or(index, |(given, _)| given + 1);
        let packet = self.packet_of(index)?;
        if next < index && self.is_ahead(packet, self.mark(packet, index))? {
            for passed in next..index {
                self.decode(passed)?;
                if self.is_damaged {
                    return Err(MediaError::Invalid(format!("frame {passed} is damaged")));
                }
            }
        }
        Ok(())
    }

    /// Decodes up to frame `index`, and returns it or its substitute.
    pub(super) fn decode(&mut self, index: u64) -> Result<Decoded, MediaError> {
        if let Some((given, picture)) = &self.given
            && *given == index
        {
            return Ok(picture.clone());
        }
        if self.access == Access::Stepping {
            self.step_up_to(index)?;
        }
        self.given = None;
        self.whole = None;
        self.windows.clear();
        let packet = self.packet_of(index)?;
        let mark = self.mark(packet, index);
        if self.picture(mark).is_none() && !self.is_ahead(packet, mark)? {
            let from = self.entry_for(packet, 0)?;
            self.begin(from, packet)?;
        }
        let mut earlier = 0;
        loop {
            if let Some(reason) = self.advance_selected(mark) {
                self.fall_back(reason);
                let from = self.entry_for(packet, 0)?;
                self.begin(from, packet)?;
            }
            if let Some(running) = self
                .stream
                .take_if(|one| one.is_fragile && one.stream.has_errors())
            {
                self.skips_preroll = false;
                if self.access == Access::Single {
                    self.access = Access::Sequential;
                }
                self.begin(running.from, packet)?;
            }
            if let Some(picture) = self.picture(mark).cloned() {
                // No substitute is needed, and a 4K HDR frame holds 24 MiB.
                self.before.take_if(|before| before.rank < mark);
                Plugin::implementation(self.running_plugin()).count_decoded();
                self.is_damaged = picture.is_damaged;
                self.given = Some((index, picture.clone()));
                return Ok(picture);
            }
            let is_past = self
                .latest
                .as_ref()
                .is_some_and(|picture| picture.rank > mark);
            if !is_past && self.advance()? {
                continue;
            }
            let from = self.stream.as_ref().map_or(0, |running| running.from);
            self.access = Access::Sequential;
            if std::mem::take(&mut self.skips_preroll) {
                // Its second field may be in the next packet, or a skipped frame may have to stand in for it.
                self.begin(from, packet)?;
                continue;
            }
            // It did not come: once more from before, then the picture ahead of it stays.
            let again = match self.entry_for(packet, earlier + 1) {
                // An excerpt starts here.
                Err(MediaError::Engine(_)) => from,
                again => again?,
            };
            if earlier < EARLIER && again < from {
                earlier += 1;
                self.begin(again, packet)?;
                continue;
            }
            let Some(picture) = self.nearest(mark).cloned() else {
                return Err(MediaError::Invalid(format!(
                    "failed to decode any frame up to frame {index}"
                )));
            };
            tracing::debug!(
                frame = index,
                "failed to decode a frame, substituting another"
            );
            self.is_damaged = true;
            self.given = Some((index, picture.clone()));
            return Ok(picture);
        }
    }
}

fn is_h265(description: &Description) -> bool {
    matches!(description.codec, Codec::H265 | Codec::H265ByteStream)
}

fn warn_unsupported(reason: &str) {
    tracing::warn!(
        "render.decoder does not support this source, decoding with libavcodec: {reason}"
    );
}

impl FrameSource for VideoReader {
    fn frame(&mut self, index: u64) -> Result<Frame, MediaError> {
        self.frame_or_nv12(index)?.deinterleaved()
    }

    fn frame_or_nv12(&mut self, index: u64) -> Result<Frame, MediaError> {
        let picture = self.decode(index)?;
        if let Some(frame) = &self.whole {
            return Ok(frame.clone());
        }
        let frame = self.development.frame(&picture)?;
        self.whole = Some(frame.clone());
        Ok(frame)
    }

    fn window(&mut self, index: u64, window: &Window) -> Result<Option<Frame>, MediaError> {
        let picture = self.decode(index)?;
        if let Some((_, frame)) = self.windows.iter().find(|(cached, _)| cached == window) {
            return Ok(Some(frame.clone()));
        }
        let frame = self.development.window(&picture, window)?;
        if let Some(frame) = &frame {
            self.windows.insert(0, (*window, frame.clone()));
            self.windows.truncate(MAX_WINDOWS);
        }
        Ok(frame)
    }

    fn relocate(&mut self, file: &Path) -> bool {
        file.clone_into(&mut self.file);
        true
    }

    fn is_damaged(&self) -> bool {
        self.is_damaged
    }

    fn fallback_reason(&self) -> Option<&str> {
        self.fallback_reason.as_deref()
    }
}
