//! The coordinator of a framelane cluster: the job model and the replicated
//! state machine that owns it.
//!
//! # Layout
//! - [`model`]: ids, frames, jobs, tasks, nodes: plain values, no behaviour that waits.
//! - [`command`]: everything the log can hold, and what applying it can answer.
//! - [`state`]: `State::apply`, total and deterministic, one command family a file.
//! - [`codec`]: how all of these become bytes.
//! - `raft`: the only directory that names openraft types.
//! - [`disk_space`]: how much room a file system has left.
//! - [`coordinator`]: the handle the rest of the product holds.
//! - `digest`: SHA-256 digests of the state.
//! - [`backup`]: the state in a file, and a new cluster made from it.
//! - [`replica`]: the same state in processes that are no members.
#![forbid(unsafe_code)]

// The simulation shares the histories of the tests outside the crate, which name it.
#[cfg(test)]
extern crate self as cluster;

pub mod backup;
pub mod codec;
pub mod command;
pub mod coordinator;
mod digest;
mod raft;
pub mod replica;
pub mod state;
mod state_size;

pub use coordinator::Coordinator;
pub use framelane_types::{self as model, disk_space};
pub use replica::ReadReplica;
pub use state::State;
