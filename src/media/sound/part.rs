//! The part of a source that a clip plays, once or again and again.

use num_rational::Ratio;

use super::super::MediaError;
use super::joint::{Joint, NEAR};
use super::{SoundStream, Stereo};
use framelane_composition::time::MediaTime;
use framelane_timeline::SAMPLE_RATE;

/// Parts of at most so many samples are kept when they repeat: 2 s. Longer ones are decoded again.
const KEPT: usize = 96_000;

/// A part of a source. Behind its end it is silent, or begins again.
///
/// Each round begins at the sample nearest to its time, so that sound and pictures of a loop never drift
/// apart. A step between two rounds is smoothed.
pub struct Part<S, Open> {
    open: Open,
    /// Its length in samples.
    length: Ratio<i128>,
    repeats: bool,
    source: Option<S>,
    /// The samples of the first round, as long as they may be kept.
    kept: Option<Vec<Stereo>>,
    round: i128,
    /// Where the round begins and ends in this stream.
    begin: u64,
    end: u64,
    at: u64,
    /// The first samples of the part.
    head: Vec<Stereo>,
    joint: Joint,
    lost: Vec<(u64, u64)>,
}

impl<S, Open> std::fmt::Debug for Part<S, Open> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Part")
            .field("length", &self.length)
            .field("at", &self.at)
            .finish_non_exhaustive()
    }
}

impl<S: SoundStream, Open: FnMut() -> Result<S, MediaError>> Part<S, Open> {
    /// The first `length` of what `open` opens, at least one sample.
    pub fn new(open: Open, length: MediaTime, repeats: bool) -> Self {
        Self::of_samples(open, length.ratio() * i128::from(SAMPLE_RATE), repeats)
    }

    /// As [`Self::new`], with a length in samples of any rate.
    pub(crate) fn of_samples(open: Open, length: Ratio<i128>, repeats: bool) -> Self {
        let length = length.max(Ratio::from_integer(1));
        let is_short = length <= Ratio::from_integer(KEPT as i128);
        Self {
            open,
            length,
            repeats,
            source: None,
            kept: (repeats && is_short).then(Vec::new),
            round: 0,
            begin: 0,
            end: begin_of(1, length),
            at: 0,
            head: Vec::new(),
            joint: Joint::default(),
            lost: Vec::new(),
        }
    }

    fn next_round(&mut self) {
        self.round += 1;
        self.begin = self.end;
        self.end = begin_of(self.round + 1, self.length);
        self.source = None;
        self.joint.start(&self.head);
    }

    /// The next samples of the round, which has so many left.
    fn read_round(&mut self, out: &mut [Stereo]) -> Result<(), MediaError> {
        let from = usize::try_from(self.at - self.begin).unwrap_or(usize::MAX);
        let kept = self.kept.as_ref().filter(|_| self.round > 0);
        if let Some(kept) = kept {
            for (slot, sample) in out.iter_mut().zip(kept.iter().skip(from)) {
                *slot = *sample;
            }
        } else {
            let source = match &mut self.source {
                Some(source) => source,
                none => {
                    let source = none.insert((self.open)()?);
                    source.skip(self.at - self.begin)?;
                    source
                }
            };
            source.read(out)?;
            let begin = self.begin;
            let lost = source.take_lost().into_iter();
            self.lost.extend(
                lost.map(|(from, to)| (from.saturating_add(begin), to.saturating_add(begin))),
            );
        }
        // A source may end within the last sample of the part, which is then not there.
        let whole = usize::try_from(self.length.to_integer()).unwrap_or(usize::MAX);
        let mut last = self.joint.last();
        for (place, sample) in (from..).zip(out.iter_mut()) {
            if place >= whole {
                *sample = last;
            }
            last = *sample;
        }
        if self.round == 0 {
            let missing = NEAR.saturating_sub(self.head.len());
            self.head.extend(out.iter().take(missing));
            if let Some(kept) = &mut self.kept {
                kept.extend_from_slice(out);
            }
        }
        self.joint.smooth(out);
        Ok(())
    }
}

impl<S: SoundStream, Open: FnMut() -> Result<S, MediaError>> SoundStream for Part<S, Open> {
    fn read(&mut self, out: &mut [Stereo]) -> Result<(), MediaError> {
        let mut rest = out;
        while !rest.is_empty() {
            if self.at >= self.end {
                if !self.repeats {
                    rest.fill([0.0; 2]);
                    return Ok(());
                }
                self.next_round();
            }
            let left = usize::try_from(self.end - self.at).unwrap_or(usize::MAX);
            let (now, later) = rest.split_at_mut(left.min(rest.len()));
            self.read_round(now)?;
            self.at += now.len() as u64;
            rest = later;
        }
        Ok(())
    }

    fn skip(&mut self, samples: u64) -> Result<(), MediaError> {
        // Later rounds need the head of the first one, or all of a kept one.
        let needed = if self.kept.is_some() {
            self.end
        } else {
            NEAR as u64
        };
        if samples <= needed || !self.repeats {
            return super::discard(self, samples);
        }
        super::discard(self, needed)?;
        self.round = (self.length.recip() * i128::from(samples)).to_integer();
        self.begin = begin_of(self.round, self.length);
        self.end = begin_of(self.round + 1, self.length);
        self.at = samples;
        self.source = None;
        Ok(())
    }

    fn take_lost(&mut self) -> Vec<(u64, u64)> {
        std::mem::take(&mut self.lost)
    }
}

/// The sample nearest to the begin of round `round`.
fn begin_of(round: i128, length: Ratio<i128>) -> u64 {
    let begin = (length * round).round().to_integer();
    u64::try_from(begin).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::super::joint::WEAR;
    use super::super::testing::{Made, heard, tone};
    use super::*;

    fn part(samples: &[Stereo], length: MediaTime, repeats: bool, wanted: usize) -> Vec<Stereo> {
        let open = || Ok(Made::new(samples.to_vec()));
        heard(&mut Part::new(open, length, repeats), wanted)
    }

    fn samples(count: i128) -> MediaTime {
        MediaTime::new(count, 48_000)
    }

    #[test]
    fn a_part_that_plays_once_ends_in_silence() {
        let source = tone(440.0, 0.8, 2000);
        let out = part(&source, samples(1000), false, 1500);
        assert_eq!(out[..1000], source[..1000]);
        assert!(out[1000..].iter().all(|one| *one == [0.0; 2]));
    }

    #[test]
    fn sound_that_was_cut_to_repeat_is_joined_as_it_is() {
        // 100 periods, kept; and 3000, which are decoded again.
        for length in [4800, 144_000] {
            let source = tone(1000.0, 0.8, length);
            let out = part(&source, samples(length as i128), true, length * 5 / 2);
            let expected: Vec<Stereo> = source.iter().copied().cycle().take(out.len()).collect();
            assert!(out == expected, "{length}");
        }
    }

    #[test]
    fn no_joint_is_steeper_than_the_sound_around_it() {
        // Ends at a crest and begins at nothing.
        let source = tone(100.0, 0.8, 4920);
        let out = part(&source, samples(4920), true, 20_000);
        let steepest = |out: &[Stereo]| {
            let steps = out.windows(2).map(|two| (two[1][0] - two[0][0]).abs());
            steps.fold(0.0, f32::max)
        };
        assert!(steepest(&source) < 0.011);
        assert!(steepest(&out) < 0.03, "{}", steepest(&out));
        assert_eq!(out[4920 + WEAR..9840], source[WEAR..]);
    }

    #[test]
    fn rounds_begin_where_their_times_are() {
        // 1000.4 samples: the third round begins at 2001, the sixth at 5002.
        let mut source = tone(0.0, 0.0, 1001);
        source[0] = [0.5; 2];
        source[1] = [-0.2; 2];
        let out = part(&source, MediaTime::new(10_004, 480_000), true, 6000);
        let begins = out.iter().enumerate().filter(|(_, one)| one[0] == 0.5);
        let begins: Vec<usize> = begins.map(|(at, _)| at).collect();
        assert_eq!(begins, [0, 1000, 2001, 3001, 4002, 5002]);
    }

    #[test]
    fn a_part_of_no_length_ends() {
        let source = tone(440.0, 0.8, 10);
        assert_eq!(
            part(&source, MediaTime::new(1, 1 << 40), true, 100).len(),
            100
        );
    }
}
