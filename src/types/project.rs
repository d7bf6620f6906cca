//! Projects and batches, as the log describes them. Their content is in the object store.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{AssetId, BatchId, IdempotencyRow, JobId, LogTime, ObjectRef, ProjectId};

/// A stored, versioned composition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Project {
    /// Its ID.
    pub id: ProjectId,
    /// Its workspace.
    pub workspace: String,
    /// Display name.
    pub name: Option<String>,
    /// When version 1 was committed.
    pub created_at: LogTime,
    /// When the newest version was.
    pub updated_at: LogTime,
    /// The newest version, from 1.
    pub version: u32,
    /// The retained versions.
    pub documents: BTreeMap<u32, ObjectRef>,
    /// The uploads and imports of the retained versions, each with the last version that uses it.
    pub assets: BTreeMap<AssetId, u32>,
}

/// The next version of a project, or its first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProjectVersion {
    /// Chosen by the edge.
    pub project: ProjectId,
    /// The workspace of the request.
    pub workspace: String,
    /// Display name.
    pub name: Option<String>,
    /// Must be one more than the newest.
    pub version: u32,
    /// The content, already durable.
    pub document: ObjectRef,
    /// The uploads and imports that it names.
    pub assets: Vec<AssetId>,
    /// The idempotency row of a first version.
    pub idempotency: Option<IdempotencyRow>,
    /// Projects that the workspace may have.
    pub limit: u32,
}

/// A batch, as the edge proposes it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewBatch {
    /// Chosen by the edge.
    pub id: BatchId,
    /// The workspace of the request.
    pub workspace: String,
    /// The template and the rows, already durable.
    pub input: ObjectRef,
    /// Metadata and warnings, if there are any.
    pub details: Option<ObjectRef>,
    /// Number of rows.
    pub rows: u32,
    /// The version that the template was taken from.
    pub project: Option<(ProjectId, u32)>,
    /// The uploads and imports that its rows use.
    pub assets: Vec<AssetId>,
    /// Receives its event instead of the workspace's endpoints.
    pub webhook_url: Option<String>,
    /// Whether its renders send events.
    pub row_events: bool,
    /// Completed renders of the batch that it retries, and [`JobId::NIL`] for each invalid row, by row index.
    pub inherited: Vec<(u32, JobId)>,
    /// The idempotency row to write with it.
    pub idempotency: Option<IdempotencyRow>,
}

/// What a render was made from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    /// A project and its version.
    pub project: Option<(ProjectId, u32)>,
    /// A batch and the row's index, from 0.
    pub batch: Option<(BatchId, u32)>,
}
