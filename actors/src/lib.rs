//! Supervision and scheduling: who works on what, and what happens when that fails.
//!
//! ```text
//! RootSupervisor                   follows leadership; restarts, drains, stops
//! ├── SchedulerActor      leader   polls + applied state -> one Batch in flight
//! ├── JobSupervisor       leader   one actor per active job, restart intensity
//! │   └── JobActor        each     limits in time, progress
//! ├── WebhookQueueActor   leader   webhooks, from applied state
//! └── NodeActor           render   polls, stages, publishes, reports
//!     └── slot (actix)    each     one thread, one `framelane worker` child
//! ```
//! Everything that decides is pure and takes time as an argument: [`backoff`], the
//! scheduler's core, the job driver, the node's book. The actors carry out their decisions.
//! Truth is the coordinator's applied state; whatever an actor holds beyond it is rebuilt
//! from the next poll, so any actor may be restarted at any line.
//!
//! # Layout
//! - [`ports`]: what the actors ask of the rest of the product.
//! - [`poll`]: messages between nodes and leader; crosses machines.
//! - [`protocol`]: messages between a slot and its child.
//! - `scheduler`, `jobs`, `job`, `webhook_queue`: the leader's side.
//! - `node`, `slot`: the render side.
//! - `root`, `handle`: the tree and how the process holds it.
#![forbid(unsafe_code)]

mod adapter;
mod availability;
pub mod backoff;
mod billing;
mod config;
mod handle;
mod intensity;
mod inventory;
mod job;
mod jobs;
mod leader;
mod live;
mod mailbox;
mod node;
pub mod offload;
pub mod poll;
pub mod ports;
mod progress;
pub mod protocol;
mod retry_after;
mod root;
mod scheduler;
mod served;
mod slot;
mod term;
#[cfg(any(test, feature = "testkit"))]
pub mod testkit;
mod tree;
mod webhook_queue;

pub use billing::Billing;
pub use config::{Config, NodeConfig, Timings, WorkerCommand};
pub use handle::{Observer, Ports, RootHandle, StartError, start, start_node};
pub use inventory::{Inventories, Inventory, SPEECH_ADVICE, Service};
pub use inventory::{Needs, NeedsReader};
pub use live::{Health, NodeView};
pub use progress::{JobProgress, ProgressBoard};
pub use retry_after::RetryAfter;
pub use slot::log::{forward as forward_worker_log, warning as worker_warning};
pub use tree::ActorNode;
pub use webhook_queue::{Schedule, Shares};
