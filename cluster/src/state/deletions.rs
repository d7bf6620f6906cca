//! Purged renders and deleted assets. A deletion stays queued until the leader has removed its files, so a crash after
//! the commit leaves nothing behind.

use imbl::OrdMap;
use serde::{Deserialize, Serialize};

use super::State;
use crate::command::{Outcome, RecordId, Rejection};
use crate::model::{
    AssetId, BatchId, DestinationStatus, JobId, JobStatus, Level, LogIndex, ObjectRef,
};

/// What clients have deleted.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Deletions {
    /// Purged renders, for as long as their records are retained.
    pub purged: OrdMap<JobId, ()>,
    /// Files that may still be in the store, by the index of the command that deleted them.
    pub queued: OrdMap<LogIndex, Deletion>,
}

/// Files to remove from the store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Deletion {
    /// The outputs, working files and cache entries of a render.
    Render {
        /// The render.
        job: JobId,
        /// Its workspace.
        workspace: String,
    },
    /// The files of an upload or import.
    Asset {
        /// The asset.
        asset: AssetId,
        /// Its ingested copy. That of an older asset is shared by all sources with the same content.
        source: Option<ObjectRef>,
    },
    /// The inputs that a batch no longer refers to, and the files of its purged renders.
    Batch {
        /// The batch.
        batch: BatchId,
        /// All its renders, or that of an erased row.
        jobs: Vec<JobId>,
        /// Its workspace.
        workspace: String,
    },
}

impl State {
    /// Whether the render has been purged.
    pub fn is_purged(&self, job: JobId) -> bool {
        self.deletions.purged.contains_key(&job)
    }

    pub(super) fn purge_render(&mut self, id: JobId, workspace: String) -> Outcome {
        if self.owner_of(RecordId::Job(id)) == Some(&workspace)
            && !self.is_purged(id)
            && let Some(rejection) = self.file_in_use(&[id].into())
        {
            return Outcome::Rejected(rejection);
        }
        self.purge_even_if_used(id, workspace)
    }

    pub(super) fn purge_even_if_used(&mut self, id: JobId, workspace: String) -> Outcome {
        let job = self.jobs.get(&id);
        let Some(job) = job.filter(|job| !job.is_transfer() && job.workspace == workspace) else {
            return Outcome::Rejected(Rejection::UnknownJob);
        };
        if !job.status.is_terminal() {
            return Outcome::Rejected(Rejection::Unfinished);
        }
        if job.status == JobStatus::Completed && job.destination == Some(DestinationStatus::Pending)
        {
            return Outcome::Rejected(Rejection::DestinationPending);
        }
        if self.mark_purged(id) {
            self.queue_deletion(Deletion::Render { job: id, workspace });
        }
        Outcome::Accepted
    }

    /// Returns whether the render had not been purged before.
    pub(super) fn mark_purged(&mut self, id: JobId) -> bool {
        self.note_job(id);
        let is_new = self.deletions.purged.insert(id, ()).is_none();
        if is_new && let Some((job, mut editor)) = self.open_job(id) {
            editor.touch(job);
            if editor.level >= Level::REDELIVERY {
                job.webhook_url = None;
            }
        }
        self.remove_filename(id);
        is_new
    }

    /// Gives a purged output its default name, because `output_filename` often names a person.
    pub(super) fn remove_filename(&mut self, id: JobId) {
        if self.level >= Level::PURGED_NAMES
            && let Some((job, _)) = self.open_job(id)
            && job.is_render()
            && let Some(artifact) = &mut job.artifact
        {
            let (_, extension) = artifact.filename.rsplit_once('.').unwrap_or_default();
            artifact.filename = format!("{id}.{extension}");
        }
    }

    pub(super) fn delete_asset(&mut self, id: AssetId, workspace: &str) -> Outcome {
        let asset = self.assets.get(&id);
        let Some(asset) = asset.filter(|asset| asset.new.workspace == workspace) else {
            return Outcome::Rejected(Rejection::UnknownAsset);
        };
        if !asset.status.is_settled() {
            return Outcome::Rejected(Rejection::Unfinished);
        }
        let active = self.active.keys();
        let user = active
            .filter_map(|job| self.jobs.get(job))
            .find(|job| job.assets.iter().any(|used| used.asset == id));
        if let Some(job) = user {
            return Outcome::Rejected(Rejection::AssetInUse(job.id));
        }
        if let Some(rejection) = self.library.user_of(id) {
            return Outcome::Rejected(rejection);
        }
        let source = asset
            .ingested
            .as_ref()
            .map(|ingested| ingested.object.clone());
        self.forget_asset(id);
        self.queue_deletion(Deletion::Asset { asset: id, source });
        Outcome::Accepted
    }

    pub(super) fn finish_deletions(&mut self, finished: &[LogIndex]) -> Outcome {
        for index in finished {
            self.deletions.queued.remove(index);
        }
        Outcome::Accepted
    }

    pub(super) fn queue_deletion(&mut self, deletion: Deletion) {
        self.deletions.queued.insert(self.applied, deletion);
    }
}
