//! The values of the replicated state: plain, serialisable, totally ordered where
//! they are keys. Nothing here waits, reads a clock or draws a random number.
//!
//! [`disk_space`] and [`file_kind`] are helpers for crates that do not depend on each other.
#![forbid(unsafe_code)]

mod access;
mod asset;
mod cause;
mod cost;
pub mod disk_space;
pub mod fault;
pub mod file_kind;
mod file_name;
mod frames;
mod ids;
mod job;
mod level;
mod node;
mod object;
mod project;
mod size_limit;
mod stage;
mod task;
mod ulids;
mod webhook;
mod workspace;

pub use access::{ApiKey, Day, DayUsage, is_workspace_name};
pub use asset::{
    Arrival, Asset, AssetId, AssetKind, AssetStatus, AssetUse, Ingested, NewAsset, PartLayout,
};
pub use cause::Cause;
pub use cost::{Cost, CostMeter, process_cpu_time};
pub use file_name::without_bidi_controls;
pub use frames::{FrameIndex, FrameRange, FrameRate};
pub use ids::{
    Boot, Epoch, Generation, Incarnation, JobId, Level, LogIndex, LogTime, NodeId, NotAnId,
    RanTime, RunNumber, Seq,
};
pub use job::{
    Admission, Artifact, DestinationStatus, IdempotencyRow, JobError, JobKind, JobStatus,
    NewRender, OutboxRow, Submission,
};
pub use level::UnknownLevel;
pub use node::{Fingerprint, NodeInfo, NodeState, Registration, Roles};
pub use object::{Digest, ObjectKey, ObjectRef, longest_transfer};
pub use project::{NewBatch, Origin, Project, ProjectVersion};
pub use size_limit::SizeLimit;
pub use stage::{Label, Requirement, Stage, StageTask};
pub use task::{
    Attempt, AttemptOutcome, Failure, PlanFacts, SegmentMark, TaskKind, TaskOutput, TaskRef,
};
pub use ulids::{BatchId, DeliveryId, EndpointId, EventId, KeyId, ProjectId, TaskId};
pub use webhook::{
    Delivery, DeliveryAttempt, DeliveryLease, DeliveryStatus, Disabled, Endpoint, Event, EventKind,
    Sealed, Secret, Subject, Target,
};
pub use workspace::{KeyRestrictions, KeyScope, QuotaOverrides, WorkspaceChange, WorkspaceStatus};

/// The first bytes of an excerpt, version 1: some byte ranges of a longer file. Big-endian `u64`s follow: that file's
/// length, then the offset and length of each range before its bytes.
pub const EXCERPT_MAGIC: [u8; 8] = *b"FLEXCPT1";
