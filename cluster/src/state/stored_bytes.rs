//! How much of the store a workspace takes, by the records of the log.

use std::collections::BTreeMap;

use super::index::{HOUR, JobClass, Workspace};
use super::{Job, State};
use crate::model::{JobId, LogTime};

/// How long what arrived of an asset is kept after the asset has settled, in milliseconds.
pub const ARRIVED_KEPT_MILLIS: u64 = 10 * 60 * 1000;

impl State {
    /// Bytes that `workspace` keeps in the store: its uploads and imports, those that are still
    /// to arrive by their declared length, those that failed until what arrived is removed; its
    /// projects and batches; its requests, until they are purged; and the files of its renders. Those whose
    /// retention started before `artifacts_before` are not kept any more and do not count.
    pub fn stored_bytes(&self, workspace: &str, artifacts_before: LogTime) -> u64 {
        let own = self.index.workspaces.get(workspace);
        own.map_or(0, |own| self.stored(own, artifacts_before))
    }

    /// The same of every workspace that keeps anything.
    pub fn stored_by_workspace(&self, artifacts_before: LogTime) -> BTreeMap<&str, u64> {
        let all = self.index.workspaces.iter();
        all.map(|(name, own)| (name.as_str(), self.stored(own, artifacts_before)))
            .filter(|(_, bytes)| *bytes > 0)
            .collect()
    }

    /// Each workspace's stored bytes, plus the summaries of its purged requests, the working files of its renders in
    /// progress, and the bodies of their events.
    pub fn held_by_workspace(&self, artifacts_before: LogTime) -> BTreeMap<&str, u64> {
        let mut held = self.stored_by_workspace(artifacts_before);
        for (name, own) in &self.index.workspaces {
            if own
                .jobs
                .keys()
                .any(|(class, _)| *class != JobClass::Transfer)
            {
                let sum = held.entry(name.as_str()).or_default();
                *sum = sum.saturating_add(u64::try_from(own.summary_bytes).unwrap_or(u64::MAX));
            }
        }
        for job in self.queues.begun().filter_map(|id| self.jobs.get(&id)) {
            let sum = held.entry(&job.workspace).or_default();
            *sum = sum.saturating_add(job.working_bytes());
        }
        held
    }

    fn stored(&self, own: &Workspace, artifacts_before: LogTime) -> u64 {
        // Outputs count one by one in the hour of the cutoff, and by their totals in later hours.
        let hour = artifacts_before.0 / HOUR;
        let first_hour = own
            .outputs
            .range((artifacts_before, 0_u64, JobId(0))..)
            .take_while(|(at, ..)| at.0 / HOUR == hour)
            .map(|(_, bytes, _)| u128::from(*bytes));
        let later_hours = own.output_bytes.range(hour + 1..).map(|(_, bytes)| *bytes);
        let failed = own
            .failed_bytes
            .iter()
            .rev()
            .take_while(|(at, _)| self.now.millis_since(**at) < ARRIVED_KEPT_MILLIS)
            .map(|(_, bytes)| *bytes);
        let expiring: u128 = first_hour.chain(later_hours).chain(failed).sum();
        u64::try_from(own.input_bytes + expiring).unwrap_or(u64::MAX)
    }
}

impl Job {
    /// Bytes of the segments and the sound that it has made so far.
    pub fn working_bytes(&self) -> u64 {
        let marks = self.tasks.values().filter_map(|task| task.mark());
        marks
            .map(|mark| mark.object.size)
            .fold(0, u64::saturating_add)
    }
}

#[cfg(test)]
mod tests {
    use super::ARRIVED_KEPT_MILLIS;
    use crate::command::{Command, DeliveryResult, DeliveryRound, DeliveryVerdict};
    use crate::model::{Arrival, AssetKind, DeliveryAttempt, EventKind, LogTime, TaskKind};
    use crate::state::tests::world::*;

    #[test]
    fn uploads_count_from_their_declaration_and_artifacts_until_they_are_removed() {
        let mut world = World::new();
        let mut declared = upload(5);
        declared.size = Some(1000);
        let workspace = declared.workspace.clone();
        world.apply(Command::CreateAsset(declared));
        let mut probe = upload(6);
        probe.asset.kind = AssetKind::Probe;
        world.apply(Command::CreateAsset(probe));
        let of = |world: &World, workspace: &str, before| {
            world.state.stored_bytes(workspace, LogTime(before))
        };
        assert_eq!(of(&world, &workspace, 0), 1000);
        assert_eq!(of(&world, "other", 0), 0);
        let abandon = Command::AbandonAsset {
            asset: upload(5).asset,
            workspace: workspace.clone(),
        };
        world.apply(abandon);
        assert_eq!(of(&world, &workspace, 0), 0, "what failed is removed");

        let mut world = World::rendered();
        world.do_task(TaskKind::Join);
        let ended = world.job().finished_at.unwrap().0;
        let thumbnail = artifact().thumbnail.map_or(0, |object| object.size);
        let request = world.job().request.size;
        let size = artifact().object.size + thumbnail;
        assert!(request > 0 && size > 0);
        assert_eq!(of(&world, &workspace, ended), request + size);
        assert_eq!(of(&world, &workspace, ended + 1), request);
        for (before, kept) in [(ended, size), (ended + 1, 0)] {
            let held = world.state.held_by_workspace(LogTime(before));
            let held: Vec<_> = held.into_iter().collect();
            assert_eq!(held, [("acme", request + kept)]);
        }
    }

    #[test]
    fn the_body_of_an_event_counts_once_from_its_first_try_on() {
        let mut world = World::new();
        for id in [1, 2] {
            world.apply(Command::CreateEndpoint(endpoint(id, &EventKind::ALL)));
        }
        world.apply(Command::SubmitJob(submission(JOB)));
        let request = world.job().request.size;
        let held = |world: &World| {
            let held = world.state.held_by_workspace(LogTime(0));
            held.values().sum::<u64>()
        };
        assert_eq!(held(&world), request);
        let tried = world.state.deliveries.keys().map(|id| DeliveryResult {
            delivery: *id,
            attempt: DeliveryAttempt {
                at: LogTime(1),
                status: Some(500),
                error: None,
                duration_millis: 1,
            },
            verdict: DeliveryVerdict::GiveUp,
        });
        let results: Vec<_> = tried.collect();
        assert_eq!(results.len(), 2);
        world.apply(Command::DeliveryRound(DeliveryRound {
            results,
            leases: Vec::new(),
        }));
        assert_eq!(held(&world), 2 * request);
    }

    #[test]
    fn what_arrived_of_an_asset_that_failed_counts_until_it_is_removed() {
        let mut world = World::new();
        let new = upload(5);
        let (asset, workspace) = (new.asset, new.workspace.clone());
        world.apply(Command::CreateAsset(new));
        let arrival = Arrival::Parts { size: 900 };
        world.apply(Command::AssetArrived { asset, arrival });
        let of = |world: &World| world.state.stored_bytes(&workspace, LogTime(0));
        assert_eq!(of(&world), 900);
        world.apply(Command::AbandonAsset {
            asset,
            workspace: workspace.clone(),
        });
        assert_eq!(of(&world), 900, "its bytes are still there");
        let settled = world.state.assets[&asset].settled_at.unwrap();
        world.state.now = LogTime(settled.0 + ARRIVED_KEPT_MILLIS - 1);
        assert_eq!(of(&world), 900);
        world.state.now = LogTime(settled.0 + ARRIVED_KEPT_MILLIS);
        assert_eq!(of(&world), 0);
    }
}
