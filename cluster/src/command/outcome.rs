//! What applying a command can come to.

use serde::{Deserialize, Serialize};

use super::RecordId;
use crate::model::{
    AssetId, BatchId, Epoch, FrameRange, Generation, JobId, ProjectId, RunNumber, TaskRef,
};

/// Outcome of applying a command. A rejection is an answer, not an error.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// Done, or already so.
    Accepted,
    /// The job is new.
    Submitted(JobId),
    /// The idempotency key already admitted this job, with the same body.
    Replayed(JobId),
    /// A batch, part by part.
    Batch(BatchOutcome),
    /// Not done, and nothing changed.
    Rejected(Rejection),
    /// The asset is new.
    AssetCreated(AssetId),
    /// The idempotency key already made this asset, with the same body.
    AssetReplayed(AssetId),
    /// Which of a [`DeliveryRound`](super::DeliveryRound)'s leases were given, in its order.
    Leased(Vec<bool>),
    /// A round, part by part.
    Round(RoundOutcome),
    /// The idempotency key already created the project or batch with this ULID, with the same body.
    Exists(u128),
}

/// What came of each part of a [`Batch`](super::Batch), in its order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchOutcome {
    /// Whether each report was accepted.
    pub reports: Vec<Result<(), Rejection>>,
    /// The attempt each grant made.
    pub grants: Vec<Result<Granted, Rejection>>,
}

/// What came of each part of a [`Round`](super::Round), in its order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundOutcome {
    /// Whether each report was accepted.
    pub reports: Vec<Result<(), Rejection>>,
    /// The attempts each grant made, one for each of its tasks.
    pub grants: Vec<Vec<Result<Granted, Rejection>>>,
}

/// A granted attempt: what the node that runs it must know.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Granted {
    /// The task.
    pub task: TaskRef,
    /// Its fencing number.
    pub epoch: Epoch,
    /// The run it is part of.
    pub run: RunNumber,
    /// Counts from 1 within the task.
    pub attempt: u32,
    /// The plan to work from.
    pub generation: Generation,
    /// The frames of a segment; `None` for other kinds.
    pub frames: Option<FrameRange>,
}

/// Why a command changed nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Rejection {
    /// No such job (for this workspace).
    #[error("unknown job")]
    UnknownJob,
    /// The job has ended.
    #[error("job finished")]
    JobEnded,
    /// The key admitted a job with another body.
    #[error("idempotency key was used with a different body")]
    IdempotencyConflict,
    /// The epoch is not live.
    #[error("epoch is not live")]
    StaleEpoch,
    /// The plan's generation is not the current one.
    #[error("stale generation")]
    StaleGeneration,
    /// The node is unknown or has another incarnation.
    #[error("stale node incarnation")]
    StaleIncarnation,
    /// The task is not there (no plan yet) or not open.
    #[error("task is not open")]
    TaskNotOpen,
    /// The task has as many live attempts as it may.
    #[error("task has reached its limit of concurrent attempts")]
    EnoughAttempts,
    /// The job renders under another fingerprint.
    #[error("render fingerprint does not match the job's")]
    WrongFingerprint,
    /// The node takes no work.
    #[error("node is not accepting work")]
    NodeNotReady,
    /// The report does not fit its task.
    #[error("report does not match its task")]
    MisfitReport,
    /// The node is not known.
    #[error("unknown node")]
    UnknownNode,
    /// No such upload or import (for this workspace).
    #[error("unknown asset")]
    UnknownAsset,
    /// The upload is not one that can still arrive.
    #[error("asset is not pending")]
    AssetNotPending,
    /// No such API key.
    #[error("unknown key")]
    UnknownKey,
    /// No such endpoint (for this workspace).
    #[error("unknown endpoint")]
    UnknownEndpoint,
    /// The workspace has as many endpoints as it may.
    #[error("workspace has reached its endpoint limit")]
    EnoughEndpoints,
    /// No such delivery (for this workspace).
    #[error("unknown delivery")]
    UnknownDelivery,
    /// The delivery is still being tried.
    #[error("delivery is pending")]
    DeliveryPending,
    /// The state's level does not have the command, or not any more.
    #[error("command is not supported at the cluster's feature level")]
    WrongLevel,
    /// The render or asset has no final status yet.
    #[error("not finished")]
    Unfinished,
    /// The output is still being copied to its destination.
    #[error("delivery to the destination is pending")]
    DestinationPending,
    /// This unfinished render uses the asset.
    #[error("asset is used by {0}")]
    AssetInUse(JobId),
    /// The workspace has as many keys as it may create.
    #[error("workspace has reached its API key limit")]
    EnoughKeys,
    /// No such project (for this workspace).
    #[error("unknown project")]
    UnknownProject,
    /// The project, or the batch's input, has a newer version than the one that was read.
    #[error("stale project version")]
    StaleVersion,
    /// The workspace has as many projects, or unfinished batches, as it may.
    #[error("workspace has reached its limit")]
    WorkspaceFull,
    /// No such batch (for this workspace).
    #[error("unknown batch")]
    UnknownBatch,
    /// The row has been admitted already, or its batch has finished.
    #[error("row is not the batch's next")]
    RowNotOpen,
    /// The newest version of this project uses the asset.
    #[error("asset is used by {0}")]
    AssetInProject(ProjectId),
    /// This unfinished batch uses the asset.
    #[error("asset is used by {0}")]
    AssetInBatch(BatchId),
    /// The workspace must be suspended before it is erased.
    #[error("workspace is active")]
    WorkspaceActive,
    /// A workspace that is erasing or erased gets no new record or key, and one that is erasing cannot be updated.
    #[error("workspace is being erased, or has been erased")]
    WorkspaceErased,
    /// The render has no failed delivery, or was purged.
    #[error("render has no failed delivery to retry")]
    NothingToRedeliver,
    /// Unfinished work has a file of the render as a source.
    #[error("{render} is a source of unfinished work")]
    FileInUse {
        /// The render.
        render: JobId,
        /// That work.
        reader: RecordId,
    },
}
