//! The removal of [unmarked speech](unmarked_speech), once per workspace. Recordings cost money, so only a workspace that
//! has purged a job loses them. Its first purge may come after the upgrade, for a job whose markers were lost before.

use std::collections::BTreeSet;
use std::time::Duration;

use actors::ports::Coordinator;
use bytes::Bytes;
use cluster::State;
use cluster::model::JobId;

use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, StoreError, keys, unmarked_speech};

#[derive(Debug)]
pub(super) struct SpeechSweep {
    /// The workspaces that are known to have a [`keys::speech_swept`].
    swept: BTreeSet<String>,
    sweep: Sweep,
}

impl SpeechSweep {
    pub(super) fn new() -> Self {
        Self {
            swept: BTreeSet::new(),
            // The removal lists every job of a workspace and cannot resume, so only its requests time out.
            sweep: Sweep::with_timeout("deletions", Duration::MAX),
        }
    }

    pub(super) async fn run(&mut self, store: &dyn ObjectStore, coordinator: &dyn Coordinator) {
        let due = Vec::from_iter(self.due(&coordinator.state()));
        let remove = |workspace: String| remove_once(store, coordinator, workspace);
        let swept = self.sweep.each("delete unmarked speech", due, remove).await;
        self.swept.extend(swept.into_keys());
    }

    fn due(&self, state: &State) -> BTreeSet<String> {
        state
            .workspaces_with_purges()
            .filter(|workspace| !self.swept.contains(*workspace))
            .map(str::to_owned)
            .collect()
    }
}

async fn remove_once(
    store: &dyn ObjectStore,
    coordinator: &dyn Coordinator,
    workspace: String,
) -> Result<(), StoreError> {
    let marker = keys::speech_swept(&workspace);
    if store.head(&marker).await?.is_some() {
        return Ok(());
    }
    let jobs = || jobs_of(&coordinator.state(), &workspace);
    let entries = unmarked_speech::remove(store, &workspace, jobs).await?;
    if entries > 0 {
        tracing::info!(
            workspace,
            entries,
            "removed cached speech that a purge may have missed"
        );
    }
    store.put(marker, Bytes::new()).await.map(drop)
}

fn jobs_of(state: &State, workspace: &str) -> Vec<JobId> {
    let jobs = state.jobs_of(workspace);
    jobs.filter(|job| !job.is_transfer())
        .map(|job| job.id)
        .collect()
}
