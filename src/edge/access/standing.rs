//! Whether a caller is still authorised. A long request ends when its key is revoked or expires, when its workspace is
//! suspended or, if it had no key, when the first key is created.

use std::time::Duration;

use cluster::State;
use cluster::model::{KeyId, LogTime, WorkspaceStatus};
use cluster::state::OPEN_WORKSPACE;

use super::caller::is_open;
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::timestamp::rfc3339;

/// How often a waiting request checks for expiry and suspension.
const RECHECK: Duration = Duration::from_secs(1);

/// How a client or an operator was authenticated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Standing {
    Key(KeyId),
    /// A client of a server without keys.
    OpenClient,
    /// An operator of a server without keys.
    OpenOperator,
}

impl Standing {
    /// The 401 or 403 that the caller gets in `state`.
    pub(crate) fn check(self, edge: &Edge, state: &State) -> Result<(), ApiError> {
        let key = match self {
            Self::Key(id) => state.keys.get(&id).ok_or_else(ApiError::revoked)?,
            _ if !is_open(edge) => return Err(ApiError::revoked()),
            Self::OpenClient => return ensure_active(state, OPEN_WORKSPACE),
            Self::OpenOperator => return Ok(()),
        };
        if let Some(expiry) = state.key_restrictions(key.id).expires_at
            && expiry <= edge.key_time()
        {
            let message = format!("The API key expired at {}.", rfc3339(expiry));
            return Err(ApiError::new(Code::Unauthorized, message));
        }
        if key.is_admin {
            return Ok(());
        }
        ensure_active(state, &key.workspace)
    }

    /// Whether the caller is still authorised.
    pub(crate) fn holds(self, edge: &Edge) -> bool {
        self.check(edge, &edge.state()).is_ok()
    }

    /// Waits until the caller is no longer authorised, and returns the reason.
    pub(crate) async fn ended(self, edge: Edge) -> ApiError {
        let mut changes = edge.key_changes.subscribe();
        loop {
            if let Err(error) = self.check(&edge, &edge.state()) {
                return error;
            }
            tokio::select! {
                Ok(()) = changes.changed() => {}
                () = tokio::time::sleep(RECHECK) => {}
            }
        }
    }
}

impl Edge {
    /// The time by which API keys expire: the later clock, so that neither one revives a key when it is behind.
    pub(crate) fn key_time(&self) -> LogTime {
        self.now().max(self.parts.clock.wall())
    }
}

/// A 403 if the workspace is suspended or erased.
pub(crate) fn ensure_active(state: &State, workspace: &str) -> Result<(), ApiError> {
    match state.workspace_status(workspace) {
        WorkspaceStatus::Active => Ok(()),
        _ => Err(ApiError::suspended()),
    }
}
