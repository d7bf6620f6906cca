//! Commits the creation and revocation of API keys.

use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{ApiKey, KeyId, KeyRestrictions};

use crate::api_keys::too_many_keys;
use crate::context::Edge;
use crate::error::{ApiError, Code};

/// Who creates a key.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Creator {
    Operator(KeyRestrictions),
    /// A workspace key, whose restrictions the new key inherits.
    Key(KeyId),
}

impl Edge {
    /// Commits a new key, and returns it as stored.
    pub(crate) async fn create_key(
        &self,
        key: ApiKey,
        creator: Creator,
    ) -> Result<ApiKey, ApiError> {
        let (id, is_admin) = (key.id, key.is_admin);
        let command = match creator {
            Creator::Key(creator) => Command::CreateWorkspaceKey { key, creator },
            Creator::Operator(restrictions) if restrictions != KeyRestrictions::default() => {
                Command::CreateRestrictedKey { key, restrictions }
            }
            Creator::Operator(_) => Command::CreateKey(key),
        };
        let outcome = match self.propose(command).await {
            Err(error) if error.code() == Code::WorkspaceSuspended => {
                let message = "Cannot create the key: the workspace is erasing or erased. \
                    Resume it once its status is `erased`.";
                return Err(ApiError::new(Code::InvalidState, message));
            }
            outcome => outcome?,
        };
        match outcome {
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
        if matches!(creator, Creator::Operator(_)) {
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
