//! Everything the log can hold, and what applying it can answer.
//!
//! These are persisted and cross the wire: variants are only ever added, at the end, and
//! `cluster/tests/fixtures` proves that old bytes still decode. The proposer puts the
//! time and every random number in the command; `apply` reads neither. Which commands a
//! state takes depends on its level: [`Command::required_level`].

mod batch;
mod destinations;
mod erasure;
mod outcome;
mod reader;
mod retention;
mod round;
mod stamped;
mod webhooks;
mod workspace_erasure;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

pub use batch::{Batch, BatchGrant, BatchRelease, BatchReport};
pub use destinations::{Adoption, KeyedRender};
pub use erasure::InputReplacement;
pub use outcome::{BatchOutcome, Granted, Outcome, Rejection, RoundOutcome};
pub use reader::NewReader;
pub use retention::{Retention, Trim};
pub use round::{AttemptCost, Grant, Release, ReleaseCause, Report, Round};
pub use stamped::Stamped;
pub(crate) use stamped::WithoutRan;
pub use webhooks::{DeliveryResult, DeliveryRound, DeliveryVerdict, Resealed};
pub use workspace_erasure::{ErasureStep, RecordId};

use crate::model::{
    Admission, ApiKey, Arrival, AssetId, BatchId, DeliveryId, Endpoint, EndpointId, EventKind,
    Generation, Incarnation, JobError, JobId, KeyId, KeyRestrictions, Label, Level, LogIndex,
    LogTime, NewAsset, NewBatch, NewRender, NodeId, NodeInfo, NodeState, ObjectKey, Origin,
    ProjectId, ProjectVersion, Registration, Sealed, Seq, Submission, TaskKind, WorkspaceChange,
};

/// A change of the replicated state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Admits a job, or finds the one its idempotency key already admitted. Only in logs of
    /// the first release; [`Command::Admit`] replaced it.
    SubmitJob(Submission),
    /// Ends a job that has no artifact yet.
    CancelJob {
        /// The job.
        job: JobId,
        /// The workspace of the request; a job of another workspace is rejected as unknown.
        workspace: String,
    },
    /// Ends a job that cannot be rendered.
    FailJob {
        /// The job.
        job: JobId,
        /// Why.
        error: JobError,
    },
    /// Reports, releases and grants of one scheduling round of level 0, applied in that order.
    Batch(Batch),
    /// A node starts or changes what it offers. A new incarnation releases the old one's leases.
    RegisterNode(NodeInfo),
    /// An operator or the leader changes whether a node may be given work.
    SetNodeState {
        /// The node.
        node: NodeId,
        /// What it becomes.
        state: NodeState,
    },
    /// Committed inputs turned out missing or damaged: their tasks are open again, and no
    /// failure is counted.
    ReopenTasks {
        /// The job.
        job: JobId,
        /// The plan they belong to.
        generation: Generation,
        /// The tasks.
        tasks: Vec<TaskKind>,
    },
    /// No node of the job's fingerprint is left: everything is rendered again under another.
    Replan {
        /// The job.
        job: JobId,
        /// The generation that is to end.
        generation: Generation,
    },
    /// Changes a job's place in the queue.
    SetPriority {
        /// The job.
        job: JobId,
        /// −10…10.
        priority: i8,
    },
    /// Drops events of the first release's outbox. Does nothing any more.
    SettleOutbox {
        /// Rows by job and sequence.
        rows: Vec<(JobId, Seq)>,
    },
    /// Drops what retention no longer keeps: idempotency rows, jobs.
    Sweep {
        /// Idempotency rows committed before this go.
        idempotency_before: LogTime,
        /// Terminal jobs finished before this go.
        jobs_before: LogTime,
    },
    /// Admits a job, or finds the one its idempotency key already admitted.
    Admit(Admission),
    /// Makes an upload or import, or finds the one its idempotency key already made.
    CreateAsset(NewAsset),
    /// The bytes of a pending upload are durable: they are to be taken in.
    AssetArrived {
        /// The upload.
        asset: AssetId,
        /// What arrived.
        arrival: Arrival,
    },
    /// Ends an upload or import that its client does not want any more.
    AbandonAsset {
        /// The asset.
        asset: AssetId,
        /// The workspace of the request; an asset of another workspace is rejected as unknown.
        workspace: String,
    },
    /// Ends the pending uploads whose time is over, by log time.
    ExpireUploads,
    /// Makes an API key.
    CreateKey(ApiKey),
    /// Ends an API key.
    RevokeKey {
        /// The key's id.
        key: KeyId,
    },
    /// Registers a webhook endpoint.
    CreateEndpoint(Endpoint),
    /// Removes a webhook endpoint; what is on its way to it is dropped.
    DeleteEndpoint {
        /// The endpoint.
        endpoint: EndpointId,
        /// The workspace of the request.
        workspace: String,
    },
    /// Gives an endpoint a new secret; the old one signs too for a while.
    RotateSecret {
        /// The endpoint.
        endpoint: EndpointId,
        /// The workspace of the request.
        workspace: String,
        /// The new secret.
        secret: Sealed,
        /// How long the old one goes on, from the commit.
        overlap_millis: u64,
    },
    /// Gives a workspace the secret that signs per-request webhooks, unless it has one.
    KeepSecret {
        /// The workspace.
        workspace: String,
        /// The secret.
        secret: Sealed,
    },
    /// Leases and results of webhook deliveries.
    DeliveryRound(DeliveryRound),
    /// Tries a settled delivery again, now, at a client's request.
    RetryDelivery {
        /// The delivery.
        delivery: DeliveryId,
        /// The workspace of the request.
        workspace: String,
    },
    /// Drops what retention no longer keeps beside jobs.
    Trim(Trim),
    /// Raises the level of the state: every voter, and every other process that applies the log,
    /// knows it.
    RaiseLevel(Level),
    /// Reports, releases and grants of one scheduling round, applied in that order.
    Round(Round),
    /// A node starts or changes what it offers. A later start releases the former one's
    /// leases; an earlier start that comes late is refused.
    Register(Registration),
    /// Drops what is older than retention keeps.
    Retain(Retention),
    /// Admits a render, or finds the one its idempotency key already admitted.
    AdmitRender(NewRender),
    /// Drops settled deliveries beyond what the log of a workspace keeps.
    ForgetDeliveries(Vec<DeliveryId>),
    /// Replaces secrets of webhooks by the same ones, sealed with the cluster's present secret.
    Reseal(Vec<Resealed>),
    /// Removes nodes that have been silent for long. One that has registered anew since, or still
    /// holds a lease, is kept.
    ForgetNodes(Vec<(NodeId, Incarnation)>),
    /// Marks a finished render as purged, and queues the deletion of its files.
    PurgeRender {
        /// The render.
        job: JobId,
        /// The workspace of the request.
        workspace: String,
    },
    /// Removes a settled asset that no unfinished render uses, and queues the deletion of its files.
    DeleteAsset {
        /// The upload or import.
        asset: AssetId,
        /// The workspace of the request.
        workspace: String,
    },
    /// Removes queued deletions that have been carried out.
    FinishDeletions(Vec<LogIndex>),
    /// Creates a key on behalf of another key of its workspace, whose rate limit it shares.
    CreateWorkspaceKey {
        /// The new key.
        key: ApiKey,
        /// The key that authorised the request.
        creator: KeyId,
    },
    /// Replaces the secret that signs a workspace's per-request webhooks.
    RotateWorkspaceSecret {
        /// The workspace.
        workspace: String,
        /// The new secret.
        secret: Sealed,
        /// How long the previous secret also signs, from the commit.
        overlap_millis: u64,
    },
    /// Creates a project, or adds a version if it follows the newest.
    PutProject(ProjectVersion),
    /// Removes a project. Its renders and batches remain.
    DeleteProject {
        /// The project.
        project: ProjectId,
        /// The workspace of the request.
        workspace: String,
    },
    /// Creates a batch, or finds the one that its idempotency key created.
    CreateBatch(NewBatch),
    /// Admits the render of a project, or that of a batch's next row.
    AdmitFrom(NewRender, Origin),
    /// Cancels a batch, or fails it.
    StopBatch {
        /// The batch.
        batch: BatchId,
        /// Its workspace.
        workspace: String,
        /// Why its rows cannot be admitted; `None` cancels it.
        error: Option<JobError>,
    },
    /// Purges a finished batch with all its renders.
    PurgeBatch {
        /// The batch.
        batch: BatchId,
        /// The workspace of the request.
        workspace: String,
    },
    /// Admits a transcription task, or finds the one its idempotency key already admitted.
    AdmitTranscription(NewRender),
    /// Admits a standalone task of this type, or finds the one that its idempotency key admitted.
    AdmitTask(NewRender, Label),
    /// A [`Command::Round`] with the costs of the attempts that it reports.
    MeteredRound(Round, Vec<AttemptCost>),
    /// Purges the render of a finished batch's row, and removes all that may hold the row's cells.
    EraseRow {
        /// The render.
        job: JobId,
        /// The workspace of the request.
        workspace: String,
        /// `None`: the batch was purged or has expired.
        replacement: Option<InputReplacement>,
    },
    /// Creates a batch with a copy of another's input, unless that has been replaced or purged since.
    RetryBatch {
        /// The new batch.
        new: NewBatch,
        /// The other batch, and the input that was copied.
        source: (BatchId, ObjectKey),
        /// The indices and renders of the erased rows, which count as cancelled.
        erased: Vec<(u32, JobId)>,
    },
    /// Creates an API key with a scope or an expiry.
    CreateRestrictedKey {
        /// The new key.
        key: ApiKey,
        /// Its limits.
        restrictions: KeyRestrictions,
    },
    /// Sets the last use of these keys to the time of the commit. Unknown keys are ignored.
    RecordKeyUse(Vec<KeyId>),
    /// Suspends or resumes a workspace, and merges its quota overrides.
    UpdateWorkspace {
        /// The workspace.
        workspace: String,
        /// What changes.
        change: WorkspaceChange,
    },
    /// Starts the erasure of a suspended workspace, and removes its keys, overrides and webhooks.
    EraseWorkspace {
        /// The workspace.
        workspace: String,
    },
    /// A step of the leader in the erasure of a workspace. It sends no events.
    ContinueErasure {
        /// The workspace.
        workspace: String,
        /// The step.
        step: ErasureStep,
    },
    /// Delivers a completed render to its destination again, if that has failed and the render is not purged.
    Redeliver {
        /// The render.
        job: JobId,
        /// Its workspace.
        workspace: String,
    },
    /// Creates work whose sources are files of these renders. They cannot be purged until it has finished.
    CreateReader(NewReader, BTreeSet<JobId>),
    /// Admits a render with a destination, or finds the one that its idempotency key admitted.
    AdmitKeyed(Box<KeyedRender>),
    /// Gives their keys to renders that were admitted without one.
    AdoptRenders(Vec<Adoption>),
}

impl Command {
    /// Whether applying it twice is the same as once, with the same outcome: where nobody knows
    /// whether it was committed it may be proposed again.
    pub fn is_repeatable(&self) -> bool {
        matches!(
            self,
            Self::SubmitJob(_)
                | Self::Admit(_)
                | Self::AdmitRender(_)
                | Self::CreateAsset(_)
                | Self::AssetArrived { .. }
                | Self::CreateKey(_)
                | Self::CreateRestrictedKey { .. }
                | Self::UpdateWorkspace { .. }
                | Self::EraseWorkspace { .. }
                | Self::CreateWorkspaceKey { .. }
                | Self::RotateWorkspaceSecret { .. }
                | Self::CreateEndpoint(_)
                | Self::RotateSecret { .. }
                | Self::KeepSecret { .. }
                | Self::Register(_)
                | Self::PurgeRender { .. }
                | Self::PutProject(_)
                | Self::CreateBatch(_)
                | Self::AdmitFrom(..)
                | Self::AdmitTranscription(_)
                | Self::AdmitTask(..)
                | Self::StopBatch { .. }
                | Self::PurgeBatch { .. }
                | Self::EraseRow { .. }
                | Self::RetryBatch { .. }
                | Self::CreateReader(..)
                | Self::AdmitKeyed(_)
                | Self::Reseal(_)
        )
    }

    /// Whether only the leader proposes it: it comes of the leader's own work, and is refused from
    /// other processes.
    pub fn is_of_leader(&self) -> bool {
        matches!(
            self,
            Self::RaiseLevel(_)
                | Self::Batch(_)
                | Self::Round(_)
                | Self::MeteredRound(..)
                | Self::DeliveryRound(_)
                | Self::FailJob { .. }
                | Self::ReopenTasks { .. }
                | Self::Replan { .. }
                | Self::Sweep { .. }
                | Self::Trim(_)
                | Self::Retain(_)
                | Self::ForgetDeliveries(_)
                | Self::ExpireUploads
                | Self::Reseal(_)
                | Self::ForgetNodes(_)
                | Self::ContinueErasure { .. }
                | Self::FinishDeletions(_)
                | Self::AdoptRenders(_)
        )
    }

    /// Whether `apply` takes this command at `level`.
    pub fn exists_at(&self, level: Level) -> bool {
        // An expired lease in a batch counts against its task, whatever the cause.
        let is_retired = matches!(self, Self::Batch(_)) && level >= Level::RUNNING_TIME;
        level >= self.first_level() && !is_retired
    }

    /// The level from which an edge may propose this command. Below [`Level::SERVING`], only keys can change.
    pub fn required_level(&self) -> Level {
        match self {
            Self::CreateKey(_)
            | Self::CreateRestrictedKey { .. }
            | Self::CreateWorkspaceKey { .. }
            | Self::RevokeKey { .. } => self.first_level(),
            _ => self.first_level().max(Level::SERVING),
        }
    }

    /// The first level at which `apply` takes this command.
    pub fn first_level(&self) -> Level {
        match self {
            Self::Round(_) | Self::Register(_) | Self::Retain(_) | Self::AdmitRender(_) => {
                Level::RUNNING_TIME
            }
            Self::ForgetDeliveries(_) => Level::DELIVERY_LIMIT,
            Self::Reseal(_) => Level::RESEALING,
            Self::ForgetNodes(_) => Level::DEREGISTRATION,
            Self::PurgeRender { .. } | Self::DeleteAsset { .. } | Self::FinishDeletions(_) => {
                Level::PURGES
            }
            Self::CreateWorkspaceKey { .. } | Self::RotateWorkspaceSecret { .. } => {
                Level::WORKSPACE_KEYS
            }
            Self::PutProject(_)
            | Self::DeleteProject { .. }
            | Self::CreateBatch(_)
            | Self::AdmitFrom(..)
            | Self::StopBatch { .. }
            | Self::PurgeBatch { .. } => Level::PROJECTS,
            Self::AdmitTask(..) | Self::MeteredRound(..) => Level::STAGES,
            Self::EraseRow { .. } | Self::RetryBatch { .. } => Level::ERASURE,
            Self::AdmitTranscription(_) => Level::TRANSCRIPTION,
            Self::CreateRestrictedKey { .. }
            | Self::RecordKeyUse(_)
            | Self::UpdateWorkspace { .. }
            | Self::ContinueErasure { .. }
            | Self::EraseWorkspace { .. } => Level::WORKSPACES,
            Self::Redeliver { .. } => Level::REDELIVERY,
            Self::CreateReader(..) => Level::READERS,
            Self::AdmitKeyed(_) | Self::AdoptRenders(_) => Level::DELIVERY_ORDER,
            Self::CreateEndpoint(endpoint)
                if endpoint.events.contains(&EventKind::RenderDeliveryFailed) =>
            {
                Level::REDELIVERY
            }
            Self::CreateEndpoint(endpoint)
                if endpoint
                    .events
                    .iter()
                    .any(|kind| EventKind::OF_TASKS.contains(kind)) =>
            {
                Level::TRANSCRIPTION
            }
            Self::CreateEndpoint(endpoint)
                if endpoint
                    .events
                    .iter()
                    .any(|kind| EventKind::OF_BATCHES.contains(kind)) =>
            {
                Level::PROJECTS
            }
            _ => Level::FIRST,
        }
    }
}
