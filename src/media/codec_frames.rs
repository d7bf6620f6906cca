//! Frame counts by decoder and encoder, for metrics.

use std::cell::RefCell;

use serde::{Deserialize, Serialize};

/// The implementation of a decoder or an encoder.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Implementation {
    Software,
    Nvidia,
    Va,
    Openh264,
}

/// The labels, in the order of [`Implementation`].
const DECODERS: [&str; 4] = ["software", "nvdec", "va", "openh264"];
const ENCODERS: [&str; 4] = ["software", "nvenc", "va", "openh264"];

thread_local! {
    static COUNTED: RefCell<CodecFrames> = RefCell::default();
}

/// The frames that each decoder delivered, and that each encoder received.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct CodecFrames {
    decoded: [u64; DECODERS.len()],
    encoded: [u64; ENCODERS.len()],
}

impl CodecFrames {
    /// The frames that the calling thread has read and pushed since its previous call.
    pub fn take() -> Self {
        COUNTED.take()
    }

    /// The label and frame count of each decoder that was used.
    pub fn decoders(self) -> impl Iterator<Item = (&'static str, u64)> {
        DECODERS
            .into_iter()
            .zip(self.decoded)
            .filter(|(_, frames)| *frames > 0)
    }

    /// The same for encoders.
    pub fn encoders(self) -> impl Iterator<Item = (&'static str, u64)> {
        ENCODERS
            .into_iter()
            .zip(self.encoded)
            .filter(|(_, frames)| *frames > 0)
    }
}

impl Implementation {
    pub(crate) fn count_decoded(self) {
        COUNTED.with_borrow_mut(|frames| frames.decoded[self as usize] += 1);
    }

    pub(crate) fn count_encoded(self) {
        COUNTED.with_borrow_mut(|frames| frames.encoded[self as usize] += 1);
    }
}
