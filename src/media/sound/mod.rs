//! Arithmetic on 48 kHz stereo samples: gains, folding of channels, parts that repeat, other speeds,
//! the limiter. Pure; decoding and encoding are the engine's.

#[cfg(feature = "gst")]
pub(crate) mod automation;
mod envelope;
mod fold;
pub(crate) mod joint;
mod limiter;
#[cfg(feature = "gst")]
pub(crate) mod loudness;
mod mono;
mod part;
mod pieces;
mod spliced;
mod stretch;
#[cfg(test)]
mod testing;
mod transients;
mod true_peak;

pub use envelope::amplitude;
pub use fold::{Fold, Speaker};
pub use limiter::Limiter;
#[doc(hidden)]
pub use mono::mono;
pub use part::Part;
#[cfg(feature = "gst")]
pub(crate) use pieces::pieces_at;
pub use pieces::{MOST_CHANGES, Piece, audible, entry, packet_ticks, pieces, unread_speed};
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
}

impl<S: SoundStream + ?Sized> SoundStream for Box<S> {
    fn read(&mut self, out: &mut [Stereo]) -> Result<(), MediaError> {
        (**self).read(out)
    }

    fn take_lost(&mut self) -> Vec<(u64, u64)> {
        (**self).take_lost()
    }
}
