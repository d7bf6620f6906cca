//! The removal of [unmarked speech](unmarked_speech), once per workspace. Recordings cost money, so only a workspace that
//! has purged a job loses them. Its first purge may come after the upgrade, for a job whose markers were lost before.

use std::collections::BTreeSet;

use actors::ports::Coordinator;
use bytes::Bytes;
use cluster::State;
use cluster::model::JobId;

use crate::store::{ObjectStore, StoreError, keys, unmarked_speech};

#[derive(Debug, Default)]
pub(super) struct SpeechSweep {
    /// The workspaces that are known to have a [`keys::speech_swept`].
    swept: BTreeSet<String>,
}

impl SpeechSweep {
    pub(super) async fn run(
        &mut self,
        store: &dyn ObjectStore,
        coordinator: &dyn Coordinator,
    ) -> Result<(), StoreError> {
        let due = self.due(&coordinator.state());
        for workspace in due {
            let marker = keys::speech_swept(&workspace);
            if store.head(&marker).await?.is_none() {
                let jobs = || jobs_of(&coordinator.state(), &workspace);
                let entries = unmarked_speech::remove(store, &workspace, jobs).await?;
                if entries > 0 {
                    tracing::info!(
                        workspace,
                        entries,
                        "removed cached speech that a purge may have missed"
                    );
                }
                store.put(marker, Bytes::new()).await?;
            }
            self.swept.insert(workspace);
        }
        Ok(())
    }

    fn due(&self, state: &State) -> BTreeSet<String> {
        let purged = state.deletions.purged.keys();
        purged
            .filter_map(|id| state.jobs.get(id))
            .filter(|job| !self.swept.contains(&job.workspace))
            .map(|job| job.workspace.clone())
            .collect()
    }
}

fn jobs_of(state: &State, workspace: &str) -> Vec<JobId> {
    let jobs = state.jobs.values();
    jobs.filter(|job| job.workspace == workspace && !job.is_transfer())
        .map(|job| job.id)
        .collect()
}
