//! Plays the kept pieces of a source one after another.

use super::{SoundStream, Stereo};
use crate::{MediaError, MixClip};

/// Samples of the fade on each side of a cut: 5 ms.
const FADE: u64 = 240;
/// A shorter gap is decoded and dropped, which is cheaper than a seek.
const MAX_SKIP: u64 = 2 * 48_000;

/// A source with the cuts of [`MixClip::splices`].
pub(crate) struct Spliced<'a, S, Open> {
    open: Open,
    splices: &'a [(u64, u64)],
    /// The first position and the next one, in cut time.
    first: u64,
    at: u64,
    /// The source, where it was opened, and its next position.
    source: Option<(S, u64, u64)>,
    lost: Vec<(u64, u64)>,
}

impl<'a, S: SoundStream, Open: FnMut(u64) -> Result<S, MediaError>> Spliced<'a, S, Open> {
    /// Reads from `first` on. `open` opens the source at one of its own positions.
    pub(crate) fn new(open: Open, splices: &'a [(u64, u64)], first: u64) -> Self {
        Self {
            open,
            splices,
            first,
            at: first,
            source: None,
            lost: Vec::new(),
        }
    }

    /// Fills `out` from the source's `position` on.
    fn read_piece(&mut self, position: u64, out: &mut [Stereo]) -> Result<(), MediaError> {
        let near = self
            .source
            .take()
            .filter(|(.., next)| (*next..next + MAX_SKIP).contains(&position));
        let (mut source, opened, next) = match near {
            Some(source) => source,
            None => ((self.open)(position)?, position, position),
        };
        source.read(&mut vec![
            [0.0; 2];
            usize::try_from(position - next).unwrap_or(0)
        ])?;
        source.read(out)?;
        let own = |sample: u64| {
            opened
                .saturating_add(sample)
                .saturating_sub(position)
                .min(out.len() as u64)
                + self.at
                - self.first
        };
        self.lost.extend(
            source
                .take_lost()
                .into_iter()
                .map(|(from, to)| (own(from), own(to))),
        );
        self.source = Some((source, opened, position + out.len() as u64));
        Ok(())
    }
}

impl<S: SoundStream, Open: FnMut(u64) -> Result<S, MediaError>> SoundStream
    for Spliced<'_, S, Open>
{
    fn read(&mut self, mut out: &mut [Stereo]) -> Result<(), MediaError> {
        while !out.is_empty() {
            let (before, after) = self
                .splices
                .split_at(self.splices.partition_point(|(at, _)| *at <= self.at));
            let (previous, end) = (before.last(), after.first().map_or(u64::MAX, |(at, _)| *at));
            let (now, later) = out.split_at_mut(
                usize::try_from(end - self.at)
                    .unwrap_or(usize::MAX)
                    .min(out.len()),
            );
            match previous {
                Some((_, MixClip::SILENCE)) => now.fill([0.0; 2]),
                Some((at, start)) => self.read_piece(start + (self.at - at), now)?,
                None => self.read_piece(self.at, now)?,
            }
            for sample in now {
                let distance = previous
                    .map_or(FADE, |(at, _)| self.at - at)
                    .min(end - 1 - self.at);
                if distance < FADE {
                    *sample = sample.map(|channel| channel * distance as f32 / FADE as f32);
                }
                self.at += 1;
            }
            out = later;
        }
        Ok(())
    }

    fn skip(&mut self, samples: u64) -> Result<(), MediaError> {
        self.at += samples;
        Ok(())
    }

    fn take_lost(&mut self) -> Vec<(u64, u64)> {
        std::mem::take(&mut self.lost)
    }
}
