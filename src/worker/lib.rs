//! Carrying tasks out: a node's side, which moves files between the store and scratch, and
//! the worker process's side, which turns files into pictures, sound and videos.
//!
//! # Layout
//! - [`host`]: the node's side; implements `actors::ports::TaskHost`.
//! - [`order`]: messages between the two.
//! - [`child`]: the process: its pipe, its threads, its end.
//! - `tools`, `prepare`, `segment`, `audio`, `finish`, `ingest`: what it does, one file or directory a task kind.
//! - [`sandbox`]: what that process takes away from itself first.
//! - [`program`]: which file worker processes are started from.
//! - [`fingerprint`]: what the output of a node depends on; `golden`: the render that shows it.

mod audio;
pub mod bench;
mod caches;
mod carried;
pub mod child;
mod codec_check;
mod damage;
mod difference;
mod ducking;
mod face_detector;
mod faces;
pub mod failure;
pub mod fingerprint;
mod finish;
mod frames;
mod golden;
mod gpu_check;
pub mod host;
mod ingest;
mod inspection;
mod late;
mod listening;
mod loudness;
mod memory;
mod node_codecs;
mod onnx;
pub mod order;
mod peak_memory;
pub mod people;
mod prepare;
mod preview;
pub mod program;
mod proof;
pub mod qualify;
pub mod sandbox;
pub mod scratch;
mod segment;
pub mod settings;
mod smart_copy;
mod speech;
mod stages;
mod test_clip;
#[cfg(test)]
mod tests;
mod tools;
mod trial;
mod wrong_kind;

use framelane_composition::{self as composition, output};
use framelane_media as media;
use framelane_render as render;
use framelane_store as store;
use framelane_telemetry as telemetry;
use framelane_timeline::{self as timeline, plan, scene};

pub use difference::Difference;
pub use host::{Bucket, Host, HostSettings};
pub use node_codecs::NodeCodecs;
pub use onnx::OnnxModel;
pub use settings::WorkerSettings;
pub use stages::StageTimes;

/// Prints what the kernel takes away from this process, as JSON: `framelane worker
/// --probe-sandbox`.
///
/// # Errors
/// When the settings make no sense, or require what is not to be had.
pub fn probe_sandbox() -> anyhow::Result<()> {
    let settings = WorkerSettings::from_environment()?;
    sandbox::print_report(&settings.policy(child::slot()))
}
