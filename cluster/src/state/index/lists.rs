//! Lists of records, newest first. A list merges the groups that match its filter, so a page costs the same whether
//! the filter matches many records or none.

use std::collections::BinaryHeap;
use std::sync::Arc;

use imbl::OrdSet;

use super::{AssetGroup, DeliveryGroup, Groups, Index, JobClass, Workspace};
use crate::model::{
    Asset, AssetId, AssetKind, BatchId, Delivery, DeliveryId, Endpoint, JobId, JobStatus, LogTime,
    ProjectId,
};
use crate::state::{Job, RenderBatch, State};

/// Whose records a list has, and where it starts.
#[derive(Debug, Clone, Copy)]
pub struct ListRange<'a> {
    /// `None` for every workspace.
    pub workspace: Option<&'a str>,
    /// Only records with a lower ULID.
    pub before: Option<u128>,
}

impl<'a> ListRange<'a> {
    fn all_of(workspace: &'a str) -> Self {
        Self {
            workspace: Some(workspace),
            before: None,
        }
    }
}

impl Index {
    fn workspaces_in(&self, range: ListRange<'_>) -> Vec<&Workspace> {
        match range.workspace {
            Some(name) => self.workspaces.get(name).into_iter().collect(),
            None => self.workspaces.values().collect(),
        }
    }

    fn select<G: Ord + Copy + 'static>(
        &self,
        range: ListRange<'_>,
        groups: fn(&Workspace) -> &Groups<G>,
        is_wanted: impl Fn(G) -> bool,
    ) -> Newest<'_> {
        let mut newest = Newest::default();
        for own in self.workspaces_in(range) {
            for (group, ids) in groups(own) {
                if is_wanted(*group) {
                    newest.add(ids, range.before);
                }
            }
        }
        newest
    }
}

/// A merge of disjoint sets, in descending order.
#[derive(Default)]
struct Newest<'a> {
    /// Each set with its next member. No two of those are equal, so the sets are never compared.
    heads: BinaryHeap<(u128, &'a OrdSet<u128>)>,
}

impl<'a> Newest<'a> {
    fn add(&mut self, ids: &'a OrdSet<u128>, before: Option<u128>) {
        let head = match before {
            Some(before) => ids.range(..before).next_back(),
            None => ids.get_max(),
        };
        if let Some(head) = head {
            self.heads.push((*head, ids));
        }
    }
}

impl Iterator for Newest<'_> {
    type Item = u128;

    fn next(&mut self) -> Option<u128> {
        let (id, ids) = self.heads.pop()?;
        self.add(ids, Some(id));
        Some(id)
    }
}

impl State {
    /// The workspaces that have a job, asset, project, batch or delivery, by name.
    pub fn workspaces_with_records(&self) -> impl Iterator<Item = &str> {
        self.index.workspaces.keys().map(String::as_str)
    }

    /// The workspaces that have a purged job, by name.
    pub fn workspaces_with_purges(&self) -> impl Iterator<Item = &str> {
        let all = self.index.workspaces.iter();
        all.filter(|(_, own)| own.purged_jobs > 0)
            .map(|(name, _)| name.as_str())
    }

    /// A workspace's jobs of every kind, transfers included, newest first.
    pub fn jobs_of(&self, workspace: &str) -> impl Iterator<Item = &Arc<Job>> {
        let ids = self
            .index
            .select(ListRange::all_of(workspace), |own| &own.jobs, |_| true);
        ids.filter_map(move |id| self.jobs.get(&JobId(id)))
    }

    /// A workspace's uploads, imports and probes, in no particular order.
    pub fn assets_of(&self, workspace: &str) -> impl Iterator<Item = &Arc<Asset>> {
        let own = self.index.workspaces.get(workspace);
        let groups = own.into_iter().flat_map(|own| own.assets.iter());
        groups.flat_map(move |(group, ids)| {
            let kind = group.kind;
            ids.iter()
                .filter_map(move |&ulid| self.assets.get(&AssetId { kind, ulid }))
        })
    }

    /// The jobs of the wanted classes, with `status` if there is one.
    pub fn list_jobs(
        &self,
        range: ListRange<'_>,
        status: Option<JobStatus>,
        is_wanted: impl Fn(JobClass) -> bool,
    ) -> impl Iterator<Item = JobId> {
        let matches =
            |(class, own): (JobClass, JobStatus)| is_wanted(class) && has_status(own, status);
        self.index
            .select(range, |own| &own.jobs, matches)
            .map(JobId)
    }

    /// The renders of a project, those of its batches included.
    pub fn list_project_jobs(
        &self,
        range: ListRange<'_>,
        status: Option<JobStatus>,
        project: ProjectId,
    ) -> impl Iterator<Item = JobId> {
        let mut newest = Newest::default();
        for own in self.index.workspaces_in(range) {
            let groups = own.project_jobs.range((project, JobStatus::Queued)..);
            for (group, ids) in groups.take_while(|(group, _)| group.0 == project) {
                if has_status(group.1, status) {
                    newest.add(ids, range.before);
                }
            }
        }
        newest.map(JobId)
    }

    /// The retained renders of a batch's rows, inherited ones included. Reads all rows of that batch.
    pub fn list_batch_jobs(
        &self,
        range: ListRange<'_>,
        status: Option<JobStatus>,
        batch: BatchId,
    ) -> impl Iterator<Item = JobId> {
        let batch = self.library.batches.get(&batch);
        let mut ids: Vec<JobId> = batch
            .filter(|batch| {
                range
                    .workspace
                    .is_none_or(|name| batch.new.workspace == name)
            })
            .into_iter()
            .flat_map(|batch| batch.rows.values())
            // A row has its render's status, except that a retry cancels erased rows.
            .filter(|(_, own)| has_status(*own, status) || *own == JobStatus::Cancelled)
            .map(|(id, _)| *id)
            .filter(|id| range.before.is_none_or(|before| id.0 < before))
            .collect();
        ids.sort_unstable();
        ids.into_iter().rev().filter(move |id| {
            self.jobs
                .get(id)
                .is_some_and(|job| has_status(job.status, status))
        })
    }

    /// The assets of one kind in the wanted groups.
    pub fn list_assets(
        &self,
        range: ListRange<'_>,
        kind: AssetKind,
        is_wanted: impl Fn(AssetGroup) -> bool,
    ) -> impl Iterator<Item = &Arc<Asset>> {
        let matches = |group: AssetGroup| group.kind == kind && is_wanted(group);
        let ids = self.index.select(range, |own| &own.assets, matches);
        ids.filter_map(move |ulid| self.assets.get(&AssetId { kind, ulid }))
    }

    /// The batches, with `status` if there is one.
    pub fn list_batches(
        &self,
        range: ListRange<'_>,
        status: Option<JobStatus>,
    ) -> impl Iterator<Item = &Arc<RenderBatch>> {
        let matches = |own: JobStatus| has_status(own, status);
        let ids = self.index.select(range, |own| &own.batches, matches);
        ids.filter_map(move |id| self.library.batches.get(&BatchId(id)))
    }

    /// The projects.
    pub fn list_projects(&self, range: ListRange<'_>) -> impl Iterator<Item = ProjectId> {
        let mut newest = Newest::default();
        for own in self.index.workspaces_in(range) {
            newest.add(&own.projects, range.before);
        }
        newest.map(ProjectId)
    }

    /// The deliveries in the wanted groups.
    pub fn list_deliveries(
        &self,
        range: ListRange<'_>,
        is_wanted: impl Fn(DeliveryGroup) -> bool,
    ) -> impl Iterator<Item = &Arc<Delivery>> {
        let ids = self.index.select(range, |own| &own.deliveries, is_wanted);
        ids.filter_map(move |id| self.deliveries.get(&DeliveryId(id)))
    }

    /// The start of the latest logged attempt to reach an endpoint.
    pub fn last_attempt(&self, endpoint: &Endpoint) -> Option<LogTime> {
        let own = self.index.workspaces.get(&endpoint.workspace)?;
        Some(own.last_attempts.get(&endpoint.id)?.get_max()?.0)
    }
}

fn has_status(status: JobStatus, wanted: Option<JobStatus>) -> bool {
    wanted.is_none_or(|wanted| status == wanted)
}
