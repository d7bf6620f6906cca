//! The media engine against real files: every claim is checked with `ffmpeg` or with numbers that
//! the test itself put into the pictures.

#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a test that cannot be set up has failed, and its numbers are small"
)]

mod animations;
mod avif;
mod color;
mod containers;
mod damage;
mod denoise;
mod descriptions;
mod downloaded;
mod encoders;

mod joins;
mod kinds;
mod levels;
mod losses;
mod mixing;
mod outputs;
mod reading;
mod selection;
mod sound;
mod splicing;
mod voices;
mod windows;
mod writing;

use framelane::media::gst::GstEngine;

/// The engine with a deadline that a test can wait for.
pub(crate) fn engine() -> GstEngine {
    GstEngine::new()
        .expect("GStreamer starts")
        .with_stall(std::time::Duration::from_secs(20))
}
