//! What an operator sets for a workspace, and for an API key.

use serde::{Deserialize, Serialize};

use super::LogTime;

/// Whether a workspace may be used.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum WorkspaceStatus {
    /// Its keys work.
    #[default]
    Active,
    /// Its requests are rejected, and its data is retained.
    Suspended,
    /// The leader is deleting its data.
    Erasing,
    /// Only its usage remains.
    Erased,
}

impl WorkspaceStatus {
    /// Whether its erasure has started or finished, so that it may get no new record.
    pub fn is_closed(self) -> bool {
        matches!(self, Self::Erasing | Self::Erased)
    }
}

/// Quotas that take precedence over the settings. 0 is unlimited.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuotaOverrides {
    /// Minutes of output in 30 days.
    pub render_minutes: Option<u64>,
    /// Stored bytes.
    pub bytes: Option<u64>,
    /// Characters of speech providers in 30 days.
    pub provider_characters: Option<u64>,
}

/// A partial update of a workspace. `None` leaves a field unchanged, and `Some(None)` removes an override.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkspaceChange {
    /// Whether the workspace becomes suspended or active.
    pub suspended: Option<bool>,
    /// [`QuotaOverrides::render_minutes`].
    pub render_minutes: Option<Option<u64>>,
    /// [`QuotaOverrides::bytes`].
    pub bytes: Option<Option<u64>>,
    /// [`QuotaOverrides::provider_characters`].
    pub provider_characters: Option<Option<u64>>,
}

/// What an API key may do. Each scope includes the previous ones.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum KeyScope {
    /// The GET and HEAD requests of `Write`.
    Read,
    /// All but purging, deleting projects, and managing webhooks and keys.
    Write,
    /// Everything.
    #[default]
    Full,
}

/// The limits of an API key. The default has none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRestrictions {
    /// What it may do.
    pub scope: KeyScope,
    /// When it stops working.
    pub expires_at: Option<LogTime>,
}
