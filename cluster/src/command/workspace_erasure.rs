//! The leader's steps in the erasure of a workspace.

use serde::{Deserialize, Serialize};

use crate::model::{AssetId, BatchId, JobId, ProjectId};

/// A record of a workspace that may have files in the object store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum RecordId {
    /// A render, task or transfer.
    Job(JobId),
    /// An upload, import or probe.
    Asset(AssetId),
    /// A project.
    Project(ProjectId),
    /// A batch.
    Batch(BatchId),
}

/// A step of an erasure. Each is rejected while an earlier one has work left.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ErasureStep {
    /// Cancels up to [`Self::MAX_RECORDS`] unfinished batches, jobs and assets.
    Cancel,
    /// Removes records whose files have been deleted.
    Forget(Vec<RecordId>),
    /// Sets the status to erased.
    Finish,
}

impl ErasureStep {
    /// Records in one log entry.
    pub const MAX_RECORDS: usize = 1_000;
}
