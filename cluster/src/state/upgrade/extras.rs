//! What level 13 adds to unfinished jobs, and level 23 to assets. Snapshots append it, so that these keep their encoding.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::model::{AssetId, Cost, Epoch, JobId, LogTime, TaskKind};
use crate::state::job::task_mut;
use crate::state::{JobStage, State};

#[derive(Serialize, Deserialize)]
pub(super) struct JobExtras {
    job: JobId,
    stages: Vec<JobStage>,
    costs: Vec<(TaskKind, Vec<(Epoch, Cost)>)>,
}

pub(super) fn of(state: &State) -> Vec<JobExtras> {
    let mut all = Vec::new();
    for job in state.leasing() {
        let metered = job.tasks.iter().filter(|(_, task)| !task.costs.is_empty());
        all.push(JobExtras {
            job: job.id,
            stages: job.stages.clone(),
            costs: metered
                .map(|(kind, task)| (*kind, task.costs.clone()))
                .collect(),
        });
    }
    all
}

pub(super) fn restore(mut state: State, all: Vec<JobExtras>) -> State {
    for extras in all {
        let Some(job) = state.jobs.get_mut(&extras.job).map(Arc::make_mut) else {
            continue;
        };
        job.stages = extras.stages;
        for (kind, costs) in extras.costs {
            if let Some(task) = task_mut(&mut job.tasks, kind) {
                task.costs = costs;
            }
        }
    }
    state
}

pub(super) fn renewals(state: &State) -> Vec<(AssetId, LogTime)> {
    let assets = state.assets.iter();
    assets
        .filter_map(|(id, asset)| Some((*id, asset.renewed_at?)))
        .collect()
}

pub(super) fn renew(mut state: State, renewals: Vec<(AssetId, LogTime)>) -> State {
    for (id, time) in renewals {
        if let Some(asset) = state.assets.get_mut(&id) {
            Arc::make_mut(asset).renewed_at = Some(time);
        }
    }
    state
}
