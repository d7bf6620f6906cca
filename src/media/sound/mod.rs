//! Arithmetic on 48 kHz stereo samples: gains, folding of channels, parts that repeat, other speeds,
//! the limiter. Pure; decoding and encoding are the engine's.

#[cfg_attr(not(feature = "gst"), expect(dead_code, reason = "there is no mixer"))]
pub(crate) mod automation;
#[cfg(feature = "gst")]
mod channel;
#[cfg(feature = "gst")]
mod denoise;
mod envelope;
mod fold;
pub(crate) mod joint;
mod limiter;
#[cfg_attr(not(feature = "gst"), expect(dead_code, reason = "there is no mixer"))]
pub(crate) mod loudness;
mod mono;
mod part;
mod pieces;
#[cfg(feature = "gst")]
pub(crate) mod polyphase;
#[cfg(feature = "gst")]
mod spliced;
mod stretch;
#[cfg(test)]
mod testing;
mod transients;
mod true_peak;

#[cfg(feature = "gst")]
pub(crate) use channel::OneChannel;
#[cfg(feature = "gst")]
pub(crate) use denoise::Denoised;
#[cfg(feature = "gst")]
pub use denoise::reference_output as denoise_reference;
pub use envelope::amplitude;
pub use fold::{Fold, Speaker};
pub use limiter::Limiter;
pub use mono::mono;
pub use part::Part;
#[cfg(feature = "gst")]
pub(crate) use pieces::pieces_at;
pub use pieces::{MOST_CHANGES, Piece, audible, entry, packet_ticks, pieces, unread_speed};
#[cfg(feature = "gst")]
pub(crate) use spliced::Spliced;
pub use stretch::Stretch;

use super::MediaError;

/// One sample of both channels, left first.
pub type Stereo = [f32; 2];

/// Sound that is read forward.
pub trait SoundStream {
    /// Fills `out` with the next samples; where there is no sound they are silent.
    ///
    /// # Errors
    /// [`MediaError`] when the source cannot be read.
    fn read(&mut self, out: &mut [Stereo]) -> Result<(), MediaError>;

    /// What could not be decoded since this was asked last: samples of this stream, from one to before
    /// another.
    fn take_lost(&mut self) -> Vec<(u64, u64)>;

    /// Skips `samples` before the first read. A stream that can seek does, so its next second may not be exact.
    ///
    /// # Errors
    /// As [`Self::read`].
    fn skip(&mut self, samples: u64) -> Result<(), MediaError> {
        discard(self, samples)
    }
}

/// Reads and drops `samples`.
fn discard(stream: &mut (impl SoundStream + ?Sized), mut samples: u64) -> Result<(), MediaError> {
    let mut block = vec![[0.0; 2]; 4_800];
    while samples > 0 {
        block.truncate(usize::try_from(samples).unwrap_or(usize::MAX));
        stream.read(&mut block)?;
        samples -= block.len() as u64;
    }
    Ok(())
}

impl<S: SoundStream + ?Sized> SoundStream for Box<S> {
    fn read(&mut self, out: &mut [Stereo]) -> Result<(), MediaError> {
        (**self).read(out)
    }

    fn take_lost(&mut self) -> Vec<(u64, u64)> {
        (**self).take_lost()
    }

    fn skip(&mut self, samples: u64) -> Result<(), MediaError> {
        (**self).skip(samples)
    }
}
