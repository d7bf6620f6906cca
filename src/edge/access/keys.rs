//! Commits the creation and revocation of API keys.

use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{ApiKey, KeyId};

use crate::context::Edge;
use crate::error::ApiError;

impl Edge {
    /// Commits a new key, and returns it as stored.
    pub(crate) async fn create_key(&self, key: ApiKey) -> Result<ApiKey, ApiError> {
        let (id, is_admin) = (key.id, key.is_admin);
        match self.propose(Command::CreateKey(key)).await? {
            Outcome::Accepted => {}
            other => {
                tracing::error!(key = %id, outcome = ?other, "unexpected outcome of an API key creation");
                return Err(ApiError::internal());
            }
        }
        let kept = self.once(|state| state.keys.get(&id).cloned()).await?;
        tracing::info!(key = %id, workspace = kept.workspace, is_admin, "API key created");
        Ok(kept)
    }

    /// Revokes a key, and waits until this server rejects it.
    pub(crate) async fn revoke_key(&self, id: KeyId) -> Result<(), ApiError> {
        match self.propose(Command::RevokeKey { key: id }).await? {
            Outcome::Accepted => {}
            Outcome::Rejected(Rejection::UnknownKey) => return Err(ApiError::not_found("key")),
            other => {
                tracing::error!(key = %id, outcome = ?other, "unexpected outcome of an API key revocation");
                return Err(ApiError::internal());
            }
        }
        self.once(|state| (!state.keys.contains_key(&id)).then_some(()))
            .await?;
        tracing::info!(key = %id, "API key revoked");
        Ok(())
    }
}
