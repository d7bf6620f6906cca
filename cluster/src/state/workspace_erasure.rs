//! The erasure of a workspace. Its records stay until their files are deleted, so a new leader resumes from the state.

use std::collections::BTreeSet;

use imbl::OrdMap;

use super::{Deletion, State};
use crate::command::{Command, ErasureStep, Outcome, RecordId, Rejection};
use crate::model::WorkspaceStatus;

impl State {
    /// The workspaces with this status, which is not `Active`.
    pub fn workspaces_in_status(&self, status: WorkspaceStatus) -> Vec<String> {
        keys_where(&self.tenants.statuses, |own| *own == status)
    }

    /// All jobs, assets, projects and batches of a workspace.
    pub fn records_of<'a>(&'a self, workspace: &'a str) -> impl Iterator<Item = RecordId> + 'a {
        let jobs = self.jobs_of(workspace).map(|job| RecordId::Job(job.id));
        let assets = self
            .assets_of(workspace)
            .map(|asset| RecordId::Asset(asset.id()));
        let projects = self.library.projects.keys().copied().map(RecordId::Project);
        let batches = self.library.batches.keys().copied().map(RecordId::Batch);
        let library = projects
            .chain(batches)
            .filter(move |record| self.owner_of(*record) == Some(workspace));
        jobs.chain(assets).chain(library)
    }

    /// Whether a workspace has an unfinished batch, job or asset.
    pub fn has_unfinished(&self, workspace: &str) -> bool {
        self.unfinished_records(workspace).next().is_some()
    }

    fn unfinished_records<'a>(&'a self, workspace: &'a str) -> impl Iterator<Item = RecordId> + 'a {
        let batches = self.library.open_batches.keys().copied();
        batches
            .map(RecordId::Batch)
            .chain(self.active.keys().copied().map(RecordId::Job))
            .chain(self.open_assets.keys().copied().map(RecordId::Asset))
            .filter(move |record| self.owner_of(*record) == Some(workspace))
    }

    pub(super) fn owner_of(&self, record: RecordId) -> Option<&str> {
        let workspace = match record {
            RecordId::Job(id) => &self.jobs.get(&id)?.workspace,
            RecordId::Asset(id) => &self.assets.get(&id)?.new.workspace,
            RecordId::Project(id) => &self.library.projects.get(&id)?.workspace,
            RecordId::Batch(id) => &self.library.batches.get(&id)?.new.workspace,
        };
        Some(workspace.as_str())
    }

    /// Whether `command` would add data to a workspace whose erasure has started. Its request was in flight by then.
    pub(super) fn adds_to_closed_workspace(&self, command: &Command) -> bool {
        let workspace = match command {
            Command::SubmitJob(submission) => &submission.workspace,
            Command::Admit(admission) => &admission.submission.workspace,
            Command::AdmitRender(new)
            | Command::AdmitFrom(new, _)
            | Command::AdmitTranscription(new)
            | Command::AdmitTask(new, _) => &new.admission.submission.workspace,
            Command::CreateAsset(asset) => &asset.workspace,
            Command::CreateReader(new, _) => new.record().1,
            Command::AdmitKeyed(render) => &render.new.admission.submission.workspace,
            Command::PutProject(version) => &version.workspace,
            Command::CreateBatch(batch) | Command::RetryBatch { new: batch, .. } => {
                &batch.workspace
            }
            Command::CreateEndpoint(endpoint) => &endpoint.workspace,
            Command::CreateKey(key)
            | Command::CreateWorkspaceKey { key, .. }
            | Command::CreateRestrictedKey { key, .. }
                if !key.is_admin =>
            {
                &key.workspace
            }
            // A purge writes a summary of the request to the store.
            Command::PurgeRender { workspace, .. }
            | Command::PurgeBatch { workspace, .. }
            | Command::EraseRow { workspace, .. }
            | Command::Redeliver { workspace, .. }
            | Command::KeepSecret { workspace, .. }
            | Command::RotateWorkspaceSecret { workspace, .. } => workspace,
            _ => return false,
        };
        self.workspace_status(workspace).is_closed()
    }

    pub(super) fn erase_workspace(&mut self, workspace: &str) -> Outcome {
        match self.workspace_status(workspace) {
            WorkspaceStatus::Active => return Outcome::Rejected(Rejection::WorkspaceActive),
            WorkspaceStatus::Erasing | WorkspaceStatus::Erased => return Outcome::Accepted,
            WorkspaceStatus::Suspended => {}
        }
        self.tenants
            .statuses
            .insert(workspace.to_owned(), WorkspaceStatus::Erasing);
        self.tenants.overrides.remove(workspace);
        self.secrets.remove(workspace);
        for id in keys_where(&self.keys, |key| {
            !key.is_admin && key.workspace == workspace
        }) {
            self.revoke_key(id);
        }
        for id in keys_where(&self.endpoints, |endpoint| endpoint.workspace == workspace) {
            self.endpoints.remove(&id);
        }
        for id in keys_where(&self.deliveries, |delivery| delivery.workspace == workspace) {
            if let Some(delivery) = self.deliveries.remove(&id) {
                self.due.remove(&(delivery.due, id));
            }
        }
        remove_idempotency_keys(&mut self.idempotency, workspace);
        remove_idempotency_keys(&mut self.asset_keys, workspace);
        remove_idempotency_keys(&mut self.library.keys, workspace);
        // The erasure deletes the same files, and a purge could write its summary afterwards.
        let purges = keys_where(&self.deletions.queued, |deletion| match deletion {
            Deletion::Render {
                workspace: owner, ..
            }
            | Deletion::Batch {
                workspace: owner, ..
            } => owner == workspace,
            Deletion::Asset { .. } => false,
        });
        self.finish_deletions(&purges)
    }

    pub(super) fn continue_erasure(&mut self, workspace: String, step: ErasureStep) -> Outcome {
        match self.workspace_status(&workspace) {
            WorkspaceStatus::Erasing => {}
            WorkspaceStatus::Erased => return Outcome::Accepted,
            WorkspaceStatus::Active | WorkspaceStatus::Suspended => {
                return Outcome::Rejected(Rejection::WorkspaceActive);
            }
        }
        match step {
            ErasureStep::Cancel => self.cancel_records(&workspace),
            ErasureStep::Forget(records) if !self.has_unfinished(&workspace) => {
                self.forget_records(&workspace, &records);
            }
            ErasureStep::Finish if self.records_of(&workspace).next().is_none() => {
                self.tenants
                    .statuses
                    .insert(workspace, WorkspaceStatus::Erased);
            }
            ErasureStep::Forget(_) | ErasureStep::Finish => {
                return Outcome::Rejected(Rejection::Unfinished);
            }
        }
        Outcome::Accepted
    }

    fn cancel_records(&mut self, workspace: &str) {
        let unfinished = self.unfinished_records(workspace);
        let records: Vec<RecordId> = unfinished.take(ErasureStep::MAX_RECORDS).collect();
        for record in records {
            match record {
                RecordId::Batch(id) => _ = self.stop_batch(id, workspace, None),
                RecordId::Asset(id) => _ = self.abandon_asset(id, workspace),
                // Unlike a client, an erasure also cancels transfers.
                RecordId::Job(id) => {
                    if let Some((job, mut editor)) = self.open_job(id)
                        && !job.status.is_terminal()
                    {
                        editor.cancel(job);
                    }
                }
                RecordId::Project(_) => {}
            }
        }
    }

    fn forget_records(&mut self, workspace: &str, records: &[RecordId]) {
        let mut jobs = BTreeSet::new();
        for &record in records {
            if self.owner_of(record) != Some(workspace) {
                continue;
            }
            match record {
                RecordId::Job(id) => {
                    self.forget_job(id);
                    jobs.insert(id);
                }
                RecordId::Asset(id) => {
                    self.forget_asset(id);
                }
                RecordId::Project(id) => _ = self.library.projects.remove(&id),
                RecordId::Batch(id) => self.forget_batch(id),
            }
        }
        self.journal.forget(&jobs);
    }
}

fn keys_where<K: Ord + Clone, V>(map: &OrdMap<K, V>, matches: impl Fn(&V) -> bool) -> Vec<K> {
    let entries = map.iter().filter(|(_, value)| matches(value));
    entries.map(|(key, _)| key.clone()).collect()
}

fn remove_idempotency_keys<V: Clone>(
    rows: &mut OrdMap<(String, String, String), V>,
    workspace: &str,
) {
    let first = (workspace.to_owned(), String::new(), String::new());
    let own: Vec<_> = rows
        .range(first..)
        .map(|(key, _)| key.clone())
        .take_while(|(owner, ..)| owner == workspace)
        .collect();
    for key in own {
        rows.remove(&key);
    }
}
