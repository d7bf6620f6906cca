//! `/admin/v1`: what operators see and change. [`guard()`] lets in admin keys and,
//! while no key exists, direct connections from loopback.

mod actors;
mod files;
mod frames;
mod guard;
mod jobs;
mod keys;
mod memory;
mod nodes;
mod overview;
mod raft;
mod renders;
mod tasks;
pub(super) mod usage;
mod waiting;
mod workspace_change;
pub(super) mod workspaces;

pub(super) use actors::{__path_actors, actors};
pub(super) use files::{__path_files, files};
pub(super) use frames::{__path_frames, frames};
pub(super) use guard::guard;
pub(super) use jobs::{
    __path_cancel_job, __path_change_job, __path_job, __path_jobs, __path_retry_job, cancel_job,
    change_job, job, jobs, retry_job,
};
pub use keys::key_description;
pub(super) use keys::{
    __path_create_key, __path_keys, __path_revoke_key, create_key, keys, revoke_key, violation,
};
pub use memory::remember_jobs;
pub(super) use memory::{JobMemory, empty as empty_memory};
pub(super) use nodes::{
    __path_drain, __path_nodes, __path_readmit, __path_undrain, drain, nodes, readmit, undrain,
};
pub(super) use overview::{__path_overview, overview};
pub(super) use raft::{
    __path_add_member, __path_raft, __path_remove_member, add_member, raft, remove_member,
};
pub(super) use renders::{__path_composition, __path_render, composition, render};
