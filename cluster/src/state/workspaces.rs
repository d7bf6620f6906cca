//! The statuses and quota overrides of workspaces.

use std::collections::BTreeSet;

use imbl::OrdMap;
use serde::{Deserialize, Serialize};

use super::State;
use crate::command::{Outcome, Rejection};
use crate::model::{
    KeyId, KeyRestrictions, LogTime, QuotaOverrides, WorkspaceChange, WorkspaceStatus,
};

/// What level 16 adds to workspaces and keys. A default value has no entry.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Tenants {
    pub(super) statuses: OrdMap<String, WorkspaceStatus>,
    pub(super) overrides: OrdMap<String, QuotaOverrides>,
    pub(super) restrictions: OrdMap<KeyId, KeyRestrictions>,
    pub(super) last_used: OrdMap<KeyId, LogTime>,
}

/// Inserts `value`, or removes the entry if it is the default.
pub(super) fn set<K, V>(map: &mut OrdMap<K, V>, key: K, value: V)
where
    K: Ord + Clone,
    V: Clone + Default + PartialEq,
{
    if value == V::default() {
        map.remove(&key);
    } else {
        map.insert(key, value);
    }
}

impl State {
    /// The status of a workspace. An unknown one is active.
    pub fn workspace_status(&self, workspace: &str) -> WorkspaceStatus {
        let status = self.tenants.statuses.get(workspace);
        status.copied().unwrap_or_default()
    }

    /// The quotas that an operator has set for a workspace at run time.
    pub fn quota_overrides(&self, workspace: &str) -> QuotaOverrides {
        let overrides = self.tenants.overrides.get(workspace);
        overrides.copied().unwrap_or_default()
    }

    /// Whether an override limits the minutes of any workspace.
    pub fn has_minutes_override(&self) -> bool {
        let mut overrides = self.tenants.overrides.values();
        overrides.any(|own| own.render_minutes > Some(0))
    }

    /// The workspaces that have a key, a record, usage, a status or an override.
    pub fn workspace_names(&self) -> BTreeSet<&str> {
        let mut names = self.workspaces_with_data();
        let configured = self
            .tenants
            .statuses
            .keys()
            .chain(self.tenants.overrides.keys());
        names.extend(configured.map(String::as_str));
        names
    }

    /// The workspaces that have a key, a webhook endpoint or secret, a record or usage.
    pub fn workspaces_with_data(&self) -> BTreeSet<&str> {
        let keys = self.keys.values().filter(|key| !key.is_admin);
        let mut names: BTreeSet<&str> = keys
            .map(|key| &key.workspace)
            .chain(self.endpoints.values().map(|endpoint| &endpoint.workspace))
            .chain(self.secrets.keys())
            .map(String::as_str)
            .collect();
        names.extend(self.workspaces_with_records());
        names.extend(self.workspaces_with_usage());
        names
    }

    pub(super) fn update_workspace(
        &mut self,
        workspace: String,
        change: WorkspaceChange,
    ) -> Outcome {
        let status = match (self.workspace_status(&workspace), change.suspended) {
            (WorkspaceStatus::Erasing, _) => return Outcome::Rejected(Rejection::WorkspaceErased),
            (_, Some(true)) => WorkspaceStatus::Suspended,
            (_, Some(false)) => WorkspaceStatus::Active,
            (status, None) => status,
        };
        let old = self.quota_overrides(&workspace);
        let overrides = QuotaOverrides {
            render_minutes: change.render_minutes.unwrap_or(old.render_minutes),
            bytes: change.bytes.unwrap_or(old.bytes),
            provider_characters: change
                .provider_characters
                .unwrap_or(old.provider_characters),
        };
        set(&mut self.tenants.statuses, workspace.clone(), status);
        set(&mut self.tenants.overrides, workspace, overrides);
        Outcome::Accepted
    }
}
