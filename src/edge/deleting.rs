//! Commits purges of renders, uploads and imports.

use std::sync::Arc;

use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{Asset, AssetId, Subject, TaskId};

use super::assets::kind_name;
use super::context::Edge;
use super::error::{ApiError, Code};
use crate::store::speech_cache::Entries;

impl Edge {
    /// Deletes a ready or failed asset. Returns its last state.
    pub(super) async fn purge_asset(
        &self,
        workspace: &str,
        id: AssetId,
    ) -> Result<Arc<Asset>, ApiError> {
        let asset = self.asset(workspace, id)?;
        if !asset.status.is_settled() {
            let message = format!(
                "Cannot delete the {}: it is unfinished. Cancel it or wait for it to finish.",
                kind_name(id)
            );
            return Err(ApiError::new(Code::InvalidState, message));
        }
        self.store_pending_event(workspace, id).await?;
        if let Some(ingested) = &asset.ingested {
            let speech = Entries {
                store: &*self.parts.store,
                workspace,
                source: ingested.object.sha256,
                job: None,
            };
            speech.purge().await?;
        }
        let command = Command::DeleteAsset {
            asset: id,
            workspace: workspace.to_owned(),
        };
        let operation = format!("delete the {}", kind_name(id));
        match self.propose(command).await? {
            Outcome::Accepted => {
                self.once(|state| (!state.assets.contains_key(&id)).then_some(()))
                    .await?;
            }
            Outcome::Rejected(Rejection::AssetInUse(user))
                if self
                    .state()
                    .jobs
                    .get(&user)
                    .is_some_and(|job| job.kind.task_type().is_some()) =>
            {
                let message = format!(
                    "Cannot {operation}: {} uses it. Cancel that task or wait for it to finish.",
                    TaskId(user.0)
                );
                return Err(ApiError::new(Code::InvalidState, message));
            }
            other => return Err(rejected(id, &other)),
        }
        Ok(asset)
    }

    /// Stores the payload of the asset's undelivered webhook event, which cannot be built without the asset.
    async fn store_pending_event(&self, workspace: &str, id: AssetId) -> Result<(), ApiError> {
        let find = move |edge: &Self| {
            let state = edge.state();
            let pending = state
                .due
                .keys()
                .filter_map(|(_, delivery)| state.deliveries.get(delivery));
            pending
                .map(|delivery| delivery.event)
                .find(|event| event.subject == Subject::Asset(id))
        };
        if let Some(event) = self.in_turn(workspace, find).await? {
            let stored = self.event_body(&event).await;
            stored.map_err(|_| ApiError::store_unavailable())?;
        }
        Ok(())
    }
}

fn rejected(id: AssetId, outcome: &Outcome) -> ApiError {
    let kind = kind_name(id);
    match outcome {
        Outcome::Rejected(Rejection::UnknownAsset) => ApiError::not_found(kind),
        Outcome::Rejected(Rejection::AssetInUse(render)) => ApiError::new(
            Code::InvalidState,
            format!(
                "Cannot delete the {kind}: {render} uses it. Cancel that render or wait for it to finish."
            ),
        ),
        Outcome::Rejected(Rejection::AssetInProject(project)) => ApiError::new(
            Code::InvalidState,
            format!("Cannot delete the {kind}: {project} uses it. Edit or delete that project."),
        ),
        Outcome::Rejected(Rejection::AssetInBatch(batch)) => ApiError::new(
            Code::InvalidState,
            format!(
                "Cannot delete the {kind}: {batch} uses it. Cancel that batch or wait for it to finish."
            ),
        ),
        _ => {
            tracing::error!(%id, ?outcome, "unexpected outcome of an asset deletion");
            ApiError::internal()
        }
    }
}
