//! Plays one channel of a source, or the average of both, on both sides.

use framelane_composition::AudioChannel;

use super::{SoundStream, Stereo};
use crate::MediaError;

/// A source with its `audio_channel` applied.
pub(crate) struct OneChannel<S> {
    pub(crate) source: S,
    pub(crate) channel: AudioChannel,
}

impl<S: SoundStream> SoundStream for OneChannel<S> {
    fn read(&mut self, out: &mut [Stereo]) -> Result<(), MediaError> {
        self.source.read(out)?;
        for sample in out {
            *sample = [self.channel.select(*sample); 2];
        }
        Ok(())
    }

    fn skip(&mut self, samples: u64) -> Result<(), MediaError> {
        self.source.skip(samples)
    }

    fn take_lost(&mut self) -> Vec<(u64, u64)> {
        self.source.take_lost()
    }
}
