//! Commits the creation and revocation of API keys.

use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{ApiKey, KeyId, Level};

use crate::api_keys::too_many_keys;
use crate::context::Edge;
use crate::error::ApiError;

impl Edge {
    /// Commits a new key, and returns it as stored. `creator` is the workspace key that asked for it, if one did.
    pub(crate) async fn create_key(
        &self,
        key: ApiKey,
        creator: Option<KeyId>,
    ) -> Result<ApiKey, ApiError> {
        let (id, is_admin) = (key.id, key.is_admin);
        let command = match creator.filter(|_| self.state().level >= Level(9)) {
            Some(creator) => Command::CreateWorkspaceKey { key, creator },
            None => Command::CreateKey(key),
        };
        match self.propose(command).await? {
            Outcome::Accepted => {}
            Outcome::Rejected(Rejection::UnknownKey) => return Err(ApiError::revoked()),
            Outcome::Rejected(Rejection::EnoughKeys) => return Err(too_many_keys()),
            other => {
                tracing::error!(key = %id, outcome = ?other, "unexpected outcome of an API key creation");
                return Err(ApiError::internal());
            }
        }
        let kept = self.once(|state| state.keys.get(&id).cloned()).await?;
        tracing::info!(key = %id, workspace = kept.workspace, is_admin, "API key created");
        if creator.is_none() {
            self.warn_of_shared_destinations();
        }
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
