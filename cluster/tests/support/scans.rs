//! Compares every indexed list and total with a plain scan of the records.

use std::collections::{BTreeMap, BTreeSet};

use cluster::State;
use cluster::command::Trim;
use cluster::model::*;
use cluster::state::{ARRIVED_KEPT_MILLIS, JobClass, ListRange};

const WORKSPACES: [&str; 2] = ["acme", "other"];
const STATUSES: [JobStatus; 5] = [
    JobStatus::Queued,
    JobStatus::Processing,
    JobStatus::Completed,
    JobStatus::Failed,
    JobStatus::Cancelled,
];

pub(crate) fn compare(state: &State) {
    let delivery = state.deliveries.keys().nth(state.deliveries.len() / 2);
    // Cursors among the histories' jobs, assets, batches and deliveries.
    let cursors = [None, Some(3), Some(102), Some(301), delivery.map(|id| id.0)];
    for workspace in WORKSPACES.map(Some).into_iter().chain([None]) {
        for before in cursors {
            let range = ListRange { workspace, before };
            for status in STATUSES.map(Some).into_iter().chain([None]) {
                job_lists(state, range, status);
            }
            other_lists(state, range);
        }
    }
    let jobs = state.jobs.values();
    let ends = jobs.flat_map(|job| [job.finished_at, state.retained_from(job)]);
    let ends = BTreeSet::from_iter(ends.flatten()).into_iter();
    let cutoffs = ends.flat_map(|at| [at, at.plus_millis(1)]);
    for time in cutoffs.chain([LogTime(0), state.now, LogTime(u64::MAX)]) {
        bytes(state, time);
        ages(state, time);
    }
    for name in WORKSPACES {
        let jobs = state.jobs.values().rev();
        same(
            state.jobs_of(name),
            jobs.filter(|job| job.workspace == name),
        );
        let assets = state
            .assets
            .values()
            .filter(|asset| asset.new.workspace == name);
        same(
            sorted(state.assets_of(name).map(|asset| asset.id())),
            assets.map(|asset| asset.id()),
        );
        let mut purged = state.deletions.purged.keys();
        assert_eq!(
            state.workspaces_with_purges().any(|own| own == name),
            purged.any(|id| state.jobs[id].workspace == name)
        );
    }
    for batch in state.library.batches.values() {
        for status in STATUSES {
            let rows = batch.rows.values().filter(|row| row.1 == status);
            assert_eq!(batch.count_rows(status), rows.count());
        }
    }
    for endpoint in state.endpoints.values() {
        let own = state
            .deliveries
            .values()
            .filter(|one| one.target == Target::Endpoint(endpoint.id));
        let latest = own.filter_map(|one| Some(one.attempts.last()?.at)).max();
        assert_eq!(state.last_attempt(endpoint), latest);
    }
    same(
        state.idempotency_times(),
        sorted(state.idempotency.values().map(|row| row.2)),
    );
}

#[track_caller]
fn same<T: PartialEq + std::fmt::Debug>(
    indexed: impl IntoIterator<Item = T>,
    scanned: impl IntoIterator<Item = T>,
) {
    assert_eq!(Vec::from_iter(indexed), Vec::from_iter(scanned));
}

fn sorted<T: Ord>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut items = Vec::from_iter(items);
    items.sort();
    items
}

fn is_within(range: ListRange<'_>, workspace: &str, id: u128) -> bool {
    range.workspace.is_none_or(|name| name == workspace)
        && range.before.is_none_or(|before| id < before)
}

fn job_lists(state: &State, range: ListRange<'_>, status: Option<JobStatus>) {
    let has_status = |own: JobStatus| status.is_none_or(|status| own == status);
    let in_range: Vec<_> = state
        .jobs
        .values()
        .rev()
        .filter(|job| is_within(range, &job.workspace, job.id.0))
        .collect();
    let jobs = in_range.iter().filter(|job| has_status(job.status));
    same(
        state.list_jobs(range, status, |_| true),
        jobs.clone().map(|job| job.id),
    );
    for class in [
        JobClass::Render,
        JobClass::Task(Label::TRANSCRIBE),
        JobClass::Transfer,
    ] {
        let scanned = jobs.clone().filter(|job| match class {
            JobClass::Render => job.is_render(),
            JobClass::Task(label) => job.kind.task_type() == Some(label),
            JobClass::Transfer => job.is_transfer(),
        });
        same(
            state.list_jobs(range, status, |own| own == class),
            scanned.map(|job| job.id),
        );
    }
    for project in [200, 201].map(ProjectId) {
        let scanned = jobs
            .clone()
            .filter(|job| state.project_of(job.id) == Some(project));
        same(
            state.list_project_jobs(range, status, project),
            scanned.map(|job| job.id),
        );
    }
    for (id, batch) in &state.library.batches {
        // Unlike a server, the histories reuse the IDs of expired jobs.
        let is_reused = |(id, status): &(JobId, JobStatus)| {
            *status != JobStatus::Cancelled
                && state.jobs.get(id).is_some_and(|job| job.status != *status)
        };
        if batch.rows.values().any(is_reused) {
            continue;
        }
        let rows = batch.rows.values().map(|row| row.0);
        let retained = rows.filter(|id| jobs.clone().any(|job| job.id == *id));
        same(
            state.list_batch_jobs(range, status, *id),
            sorted(retained).into_iter().rev(),
        );
    }
    let batches = state.library.batches.values().rev();
    same(
        state.list_batches(range, status),
        batches.filter(|batch| {
            has_status(batch.status) && is_within(range, &batch.new.workspace, batch.new.id.0)
        }),
    );
}

fn other_lists(state: &State, range: ListRange<'_>) {
    for kind in [AssetKind::Upload, AssetKind::Import] {
        for status in [
            AssetStatus::Pending,
            AssetStatus::Processing,
            AssetStatus::Ready,
            AssetStatus::Failed,
        ] {
            let scanned = state
                .assets
                .values()
                .rev()
                .filter(|asset| asset.id().kind == kind && asset.status == status)
                .filter(|asset| is_within(range, &asset.new.workspace, asset.id().ulid));
            same(
                state.list_assets(range, kind, |group| group.status == status),
                scanned,
            );
        }
    }
    let deliveries: Vec<_> = state
        .deliveries
        .values()
        .rev()
        .filter(|one| is_within(range, &one.workspace, one.id.0))
        .collect();
    for status in [
        DeliveryStatus::Pending,
        DeliveryStatus::Delivered,
        DeliveryStatus::Failed,
        DeliveryStatus::Dropped,
    ] {
        let scanned = deliveries
            .iter()
            .copied()
            .filter(|one| one.status == status);
        same(
            state.list_deliveries(range, |group| group.status == status),
            scanned,
        );
    }
    for id in [1, 2].map(EndpointId) {
        let scanned = deliveries
            .iter()
            .copied()
            .filter(|one| one.target == Target::Endpoint(id));
        same(
            state.list_deliveries(range, |group| group.endpoint == Some(id)),
            scanned,
        );
    }
    let projects = state.library.projects.values().rev();
    let scanned = projects.filter(|project| is_within(range, &project.workspace, project.id.0));
    same(
        state.list_projects(range),
        scanned.map(|project| project.id),
    );
}

fn ages(state: &State, time: LogTime) {
    let is_old = |at: Option<LogTime>| at.is_some_and(|at| at < time);
    for times in [LogTime(0)..time, time..state.now] {
        let ends = state
            .jobs
            .values()
            .filter_map(|job| Some((job.finished_at?, job.id)));
        let scanned = sorted(ends.filter(|(at, _)| times.contains(at)));
        same(state.finished_within(times.clone()), scanned);
        let outputs = state.jobs.values().filter(|job| job.artifact.is_some());
        let starts = outputs.filter_map(|job| Some((state.retained_from(job)?, job.id)));
        let scanned = sorted(starts.filter(|(at, _)| times.contains(at)));
        same(state.outputs_within(times), scanned);
    }
    let batches = state
        .library
        .batches
        .values()
        .filter(|batch| is_old(batch.finished_at));
    same(
        sorted(state.batches_finished_before(time)),
        batches.map(|batch| batch.new.id),
    );
    let deliveries = state
        .deliveries
        .values()
        .filter(|one| is_old(one.settled_at));
    same(
        sorted(state.deliveries_settled_before(time)),
        deliveries.map(|one| one.id),
    );

    let trim = Trim {
        deliveries_before: time,
        assets_before: time,
        failed_assets_before: state.now,
        usage_before: Day(0),
    };
    let used = state.assets_in_use();
    let assets = state
        .assets
        .values()
        .filter(|asset| {
            let is_transient =
                asset.status == AssetStatus::Failed || asset.id().kind == AssetKind::Probe;
            let before = if is_transient {
                trim.failed_assets_before
            } else {
                trim.assets_before
            };
            asset
                .settled_at
                .max(asset.renewed_at)
                .is_some_and(|at| at < before)
        })
        .map(|asset| asset.id());
    same(
        sorted(state.expired_assets(&trim)),
        assets.filter(|id| !used.contains(id)),
    );
}

fn asset_bytes(state: &State, asset: &Asset) -> u64 {
    let has_failed = asset.status == AssetStatus::Failed;
    let is_removed = asset
        .settled_at
        .is_none_or(|at| state.now.millis_since(at) >= ARRIVED_KEPT_MILLIS);
    if asset.id().kind == AssetKind::Probe
        || (has_failed && (is_removed || asset.arrival.is_none()))
    {
        return 0;
    }
    match (&asset.ingested, &asset.arrival) {
        (Some(ingested), _) => ingested.object.size,
        (None, Some(Arrival::Whole { size, .. } | Arrival::Parts { size })) => *size,
        (None, None) => asset.new.size.unwrap_or(0),
    }
}

fn bytes(state: &State, artifacts_before: LogTime) {
    let mut totals = BTreeMap::<&str, u64>::new();
    for asset in state.assets.values() {
        *totals.entry(&asset.new.workspace).or_default() += asset_bytes(state, asset);
    }
    for (workspace, object) in state.library.objects() {
        *totals.entry(workspace).or_default() += object.size;
    }
    for job in state.jobs.values() {
        if let Some(artifact) = &job.artifact
            && state.retained_from(job) >= Some(artifacts_before)
            && !state.is_purged(job.id)
        {
            let thumbnail = artifact.thumbnail.as_ref().map_or(0, |object| object.size);
            *totals.entry(&job.workspace).or_default() += artifact.object.size + thumbnail;
        }
    }
    for job in state.jobs.values() {
        if !job.is_transfer() && !state.is_purged(job.id) {
            *totals.entry(&job.workspace).or_default() += job.request.size;
        }
    }
    totals.retain(|_, bytes| *bytes > 0);
    assert_eq!(state.stored_by_workspace(artifacts_before), totals);
    for name in WORKSPACES {
        assert_eq!(
            state.stored_bytes(name, artifacts_before),
            totals.get(name).copied().unwrap_or(0)
        );
    }

    for job in state.jobs.values().filter(|job| !job.is_transfer()) {
        let summary = u64::from(state.is_purged(job.id)) * job.request.size;
        *totals.entry(&job.workspace).or_default() += summary + job.working_bytes();
    }
    let attempted = state
        .deliveries
        .values()
        .filter(|one| !one.attempts.is_empty());
    let bodies: BTreeMap<_, _> = attempted
        .map(|one| (one.event.id, one.event.subject))
        .collect();
    for subject in bodies.into_values() {
        if let Subject::Job(id) = subject
            && let Some(job) = state.jobs.get(&id)
        {
            *totals.entry(&job.workspace).or_default() += job.request.size;
        }
    }
    assert_eq!(state.held_by_workspace(artifacts_before), totals);
}
