//! The tests of rendering and of workers. They are one program, so that they share compiled GPU pipelines.

mod captions;
mod designs;
#[path = "ffmpeg_cache/tests.rs"]
mod ffmpeg_cache;
mod formulas;
mod golden;
#[cfg(feature = "gst")]
mod graphics;
mod measuring;
mod motions;
mod random;
mod shortcuts;
mod transitions;
mod values;
mod worker;

use test_support::support;
