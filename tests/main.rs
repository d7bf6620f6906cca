//! The tests that need more than one module, as one program: one link instead of many.
//! Everything below `end_to_end` starts the real binary.

mod api;
mod captions;
#[cfg(feature = "gst")]
mod end_to_end;
#[path = "ffmpeg_cache/tests.rs"]
mod ffmpeg_cache;
mod formulas;
mod golden;
#[cfg(feature = "gst")]
mod graphics;
mod measuring;
#[cfg(feature = "gst")]
mod media;
mod motions;
mod random;
mod shortcuts;
mod store;
mod support;
mod transitions;
mod values;
mod worker;
