//! How much workspaces may have rendered and may keep, and what a workspace may be called.

use std::collections::BTreeMap;

use bytesize::ByteSize;
use serde::{Deserialize, Serialize};

/// What workspaces may have rendered and may keep.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Quota {
    /// Minutes of video that any workspace may have in thirty days, finished or under way; 0: no
    /// limit.
    pub render_minutes: u64,
    /// Bytes of uploads, imports and finished videos that any workspace may keep; 0: no limit.
    pub bytes: ByteSize,
    /// Characters that speech providers may speak for any workspace in thirty days; 0: no limit.
    pub provider_characters: u64,
    /// Whether a request that would cross `render_minutes` or `provider_characters` is rejected.
    pub strict: bool,
    /// Those of particular workspaces, by name.
    pub workspaces: BTreeMap<String, WorkspaceQuota>,
}

impl Default for Quota {
    fn default() -> Self {
        Self {
            render_minutes: 0,
            bytes: ByteSize(0),
            provider_characters: 0,
            strict: true,
            workspaces: BTreeMap::new(),
        }
    }
}

/// What one workspace may have rendered and may keep. Unset: what any may.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct WorkspaceQuota {
    /// Minutes of finished video in thirty days; 0: no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub render_minutes: Option<u64>,
    /// Bytes; 0: no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes: Option<ByteSize>,
    /// Characters of speech providers in thirty days; 0: no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider_characters: Option<u64>,
}

/// [`Quota`] as coordinators send it. bincode has no field names, so no field can be added or skipped.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct SharedQuota {
    render_minutes: u64,
    bytes: ByteSize,
    provider_characters: u64,
    workspaces: BTreeMap<String, SharedOverrides>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct SharedOverrides {
    render_minutes: Option<u64>,
    bytes: Option<ByteSize>,
    provider_characters: Option<u64>,
}

impl SharedQuota {
    pub(super) fn of(quota: &Quota) -> Self {
        let workspaces = quota.workspaces.iter().map(|(name, own)| {
            let own = SharedOverrides {
                render_minutes: own.render_minutes,
                bytes: own.bytes,
                provider_characters: own.provider_characters,
            };
            (name.clone(), own)
        });
        Self {
            render_minutes: quota.render_minutes,
            bytes: quota.bytes,
            provider_characters: quota.provider_characters,
            workspaces: workspaces.collect(),
        }
    }

    pub(super) fn into_quota(self, strict: bool) -> Quota {
        let workspaces = self.workspaces.into_iter().map(|(name, own)| {
            let own = WorkspaceQuota {
                render_minutes: own.render_minutes,
                bytes: own.bytes,
                provider_characters: own.provider_characters,
            };
            (name, own)
        });
        Quota {
            render_minutes: self.render_minutes,
            bytes: self.bytes,
            provider_characters: self.provider_characters,
            strict,
            workspaces: workspaces.collect(),
        }
    }
}
