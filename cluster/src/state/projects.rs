//! Projects: each version is a compare-and-set.

use std::collections::BTreeMap;
use std::sync::Arc;

use imbl::OrdMap;
use serde::{Deserialize, Serialize};

use super::{RenderBatch, State};
use crate::command::{Outcome, Rejection};
use crate::model::{
    AssetId, BatchId, Digest, IdempotencyRow, JobId, LogTime, ObjectRef, Origin, Project,
    ProjectId, ProjectVersion,
};

/// Versions of a project that are retained.
const VERSIONS: u32 = 20;

/// Projects and batches.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Library {
    /// Projects, in order of age.
    pub projects: OrdMap<ProjectId, Arc<Project>>,
    /// Batches that retention keeps, in order of age.
    pub batches: OrdMap<BatchId, Arc<RenderBatch>>,
    /// Those that are not finished.
    pub open_batches: OrdMap<BatchId, ()>,
    /// The renders of projects and batches.
    pub origins: OrdMap<JobId, Origin>,
    /// (workspace, scope, key) → the ULID of the project or batch that it created, the body's digest, when.
    pub keys: OrdMap<(String, String, String), (u128, Digest, LogTime)>,
}

impl Library {
    /// The objects that it refers to, each with its workspace.
    pub fn objects(&self) -> impl Iterator<Item = (&str, &ObjectRef)> {
        let projects = self.projects.values().flat_map(|project| {
            project
                .documents
                .values()
                .map(|object| (project.workspace.as_str(), object))
        });
        let batches = self.batches.values().flat_map(|batch| {
            batch
                .objects()
                .map(|object| (batch.new.workspace.as_str(), object))
        });
        projects.chain(batches)
    }

    /// The batches that are not finished, oldest first.
    pub fn unfinished(&self) -> impl Iterator<Item = &Arc<RenderBatch>> {
        self.open_batches
            .keys()
            .filter_map(|id| self.batches.get(id))
    }

    /// The assets that are exempt from retention.
    pub(super) fn assets(&self) -> impl Iterator<Item = AssetId> {
        let projects = self
            .projects
            .values()
            .flat_map(|project| project.assets.keys());
        projects
            .chain(self.unfinished().flat_map(|batch| &batch.new.assets))
            .copied()
    }

    /// Why an asset cannot be deleted.
    pub(super) fn user_of(&self, asset: AssetId) -> Option<Rejection> {
        let project = self
            .projects
            .values()
            .find(|project| project.assets.get(&asset) == Some(&project.version));
        let batch = || {
            self.unfinished()
                .find(|batch| batch.new.assets.contains(&asset))
        };
        project
            .map(|project| Rejection::AssetInProject(project.id))
            .or_else(|| Some(Rejection::AssetInBatch(batch()?.new.id)))
    }
}

impl State {
    pub(super) fn put_project(&mut self, mut new: ProjectVersion) -> Outcome {
        let known = self
            .library
            .projects
            .get(&new.project)
            .filter(|project| project.workspace == new.workspace);
        let mut project = match known {
            // The proposal sent twice.
            Some(project) if project.documents.get(&new.version) == Some(&new.document) => {
                return Outcome::Accepted;
            }
            Some(project) if new.version.checked_sub(1) == Some(project.version) => {
                Project::clone(project)
            }
            Some(_) => return Outcome::Rejected(Rejection::StaleVersion),
            None if new.version != 1 || self.library.projects.contains_key(&new.project) => {
                return Outcome::Rejected(Rejection::UnknownProject);
            }
            None => {
                let own = self.index.workspaces.get(&new.workspace);
                let count = own.map_or(0, |own| own.projects.len());
                let is_full = count >= new.limit as usize;
                if let Err(outcome) =
                    self.claim_key(&new.workspace, new.idempotency, new.project.0, is_full)
                {
                    return outcome;
                }
                Project {
                    id: new.project,
                    workspace: new.workspace,
                    name: None,
                    created_at: self.now,
                    updated_at: self.now,
                    version: 0,
                    documents: BTreeMap::new(),
                    assets: BTreeMap::new(),
                }
            }
        };
        self.retain_own(&mut new.assets, &project.workspace);
        (project.name, project.version, project.updated_at) = (new.name, new.version, self.now);
        project.documents.insert(new.version, new.document);
        project
            .assets
            .extend(new.assets.into_iter().map(|asset| (asset, new.version)));
        project
            .documents
            .retain(|version, _| new.version - version < VERSIONS);
        project
            .assets
            .retain(|_, version| new.version - *version < VERSIONS);
        self.library.projects.insert(project.id, Arc::new(project));
        Outcome::Accepted
    }

    pub(super) fn delete_project(&mut self, id: ProjectId, workspace: &str) -> Outcome {
        if self
            .library
            .projects
            .get(&id)
            .is_none_or(|project| project.workspace != workspace)
        {
            return Outcome::Rejected(Rejection::UnknownProject);
        }
        self.library.projects.remove(&id);
        self.sweep_library_keys();
        Outcome::Accepted
    }

    /// Naming another workspace's asset must not keep it from expiring.
    pub(super) fn retain_own(&self, assets: &mut Vec<AssetId>, workspace: &str) {
        assets.retain(|id| {
            self.assets
                .get(id)
                .is_some_and(|asset| asset.new.workspace == workspace)
        });
    }

    /// Records that a key created `ulid`. A replay succeeds even if the workspace `is_full`.
    pub(super) fn claim_key(
        &mut self,
        workspace: &str,
        row: Option<IdempotencyRow>,
        ulid: u128,
        is_full: bool,
    ) -> Result<(), Outcome> {
        let row = row.map(|row| ((workspace.to_owned(), row.scope, row.key), row.body));
        if let Some((place, body)) = &row
            && let Some((known, known_body, at)) = self.library.keys.get(place)
            && self.is_replayable(*at)
        {
            return Err(if known_body == body {
                Outcome::Exists(*known)
            } else {
                Outcome::Rejected(Rejection::IdempotencyConflict)
            });
        }
        if is_full {
            return Err(Outcome::Rejected(Rejection::WorkspaceFull));
        }
        self.library
            .keys
            .extend(row.map(|(place, body)| (place, (ulid, body, self.now))));
        Ok(())
    }

    /// Removes idempotency rows that have expired or lead nowhere.
    pub(super) fn sweep_library_keys(&mut self) {
        let Library {
            projects,
            batches,
            keys,
            ..
        } = &self.library;
        let exists =
            |ulid| projects.contains_key(&ProjectId(ulid)) || batches.contains_key(&BatchId(ulid));
        let stale = keys
            .iter()
            .filter(|(_, (ulid, _, at))| !self.is_replayable(*at) || !exists(*ulid));
        for place in stale.map(|(place, _)| place.clone()).collect::<Vec<_>>() {
            self.library.keys.remove(&place);
        }
    }
}
