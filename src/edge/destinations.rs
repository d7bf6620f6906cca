//! Which workspaces may deliver to a destination bucket, and under which prefix.

use cluster::model::is_workspace_name;

use super::context::{Edge, Shared};
use crate::composition::{Composition, Limits, Validated, Violation, ViolationCode};

const WORKSPACE: &str = "{workspace}";
/// S3's limit for an object key.
const MAX_KEY_BYTES: usize = 1024;

/// The access rules of one destination.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DestinationAccess {
    /// The workspaces that may deliver to it; empty: all.
    pub workspaces: Vec<String>,
    /// Put before every object key. `{workspace}` stands for the workspace's name.
    pub prefix: String,
}

impl DestinationAccess {
    /// Whether workspaces can overwrite each other's files.
    fn is_shared(&self) -> bool {
        self.workspaces.len() != 1 && !self.prefix.contains(WORKSPACE)
    }

    /// Whether they can, although the operator has not listed them.
    fn is_shared_by_all(&self) -> bool {
        self.workspaces.is_empty() && self.is_shared()
    }

    /// What the operator should know once several workspaces have keys.
    pub fn warning(&self) -> Option<&'static str> {
        if self.is_shared_by_all() {
            return Some(
                "it rejects new requests while several workspaces have keys: put `{workspace}/` in its `prefix`, or list its `workspaces`",
            );
        }
        self.is_shared().then_some(
            "its workspaces can overwrite each other's files: put `{workspace}/` in its `prefix`, or list one workspace",
        )
    }

    /// What is wrong with the rules, if anything.
    pub fn problem(&self) -> Option<String> {
        if let Some(name) = self.workspaces.iter().find(|name| !is_workspace_name(name)) {
            return Some(format!("`{name}` in workspaces is not a workspace name"));
        }
        // Without the slash, workspace `a` could write the keys of workspace `ab`.
        let key = self.prefix.replace("{workspace}/", "a/") + "a";
        let is_valid = !key.contains(|c: char| c.is_control() || "{}".contains(c))
            && key
                .split('/')
                .all(|segment| !matches!(segment, "" | "." | ".."));
        (!is_valid).then(|| {
            format!(
                "prefix {:?} must be a relative path, and its only placeholder is `{WORKSPACE}` followed by `/`",
                self.prefix
            )
        })
    }
}

impl Shared {
    /// The limits of a composition of `workspace`, which knows only its own destinations.
    pub(super) fn limits_of(&self, workspace: &str) -> Limits {
        let mut limits = self.config().limits.composition.clone();
        if let Some(names) = &mut limits.destinations {
            names.retain(|name| {
                self.config().destinations.get(name).is_none_or(|access| {
                    access.workspaces.is_empty()
                        || access.workspaces.iter().any(|one| one == workspace)
                })
            });
        }
        limits
    }

    /// Whether the settings let `workspace` write the object `key`, which includes its prefix.
    pub(super) fn may_write(&self, workspace: &str, bucket: &str, key: &str) -> bool {
        let buckets = self.limits_of(workspace).destinations;
        let access = self.config().destinations.get(bucket);
        buckets.is_none_or(|names| names.iter().any(|name| name == bucket))
            && self.ensure_isolated(bucket).is_ok()
            && access
                .is_none_or(|access| key.starts_with(&access.prefix.replace(WORKSPACE, workspace)))
    }

    fn has_keys_of_several_workspaces(&self) -> bool {
        let state = self.state();
        let mut keys = state.keys.values().filter(|key| !key.is_admin);
        keys.next()
            .is_some_and(|first| keys.any(|key| key.workspace != first.workspace))
    }

    /// Whether any destination rejects new requests.
    pub(super) fn has_contested_destination(&self) -> bool {
        let mut buckets = self.config().destinations.keys();
        buckets.any(|bucket| self.ensure_isolated(bucket).is_err())
    }

    /// Rejects a new request for `bucket` if it could replace another workspace's file. Accepted ones are not checked again.
    pub(super) fn ensure_isolated(&self, bucket: &str) -> Result<(), Violation> {
        let access = self.config().destinations.get(bucket);
        if !access.is_some_and(DestinationAccess::is_shared_by_all)
            || !self.has_keys_of_several_workspaces()
        {
            return Ok(());
        }
        let message = format!(
            "cannot deliver to {bucket:?}: several workspaces could overwrite each other's files in it. The operator \
             must put `{WORKSPACE}/` in that destination's `prefix`, or list its `workspaces`"
        );
        Err(super::admin::violation(
            "destination.s3.bucket",
            ViolationCode::Conflict,
            &message,
        ))
    }

    /// The same for a valid composition.
    pub(super) fn if_isolated(&self, validated: Validated) -> Result<Validated, Vec<Violation>> {
        if let Some(destination) = &validated.composition.destination {
            self.ensure_isolated(&destination.s3.bucket)
                .map_err(|violation| vec![violation])?;
        }
        Ok(validated)
    }

    /// The prefix of the composition's destination key.
    pub(super) fn destination_prefix(
        &self,
        workspace: &str,
        composition: &Composition,
    ) -> Result<String, Violation> {
        let Some(s3) = composition
            .destination
            .as_ref()
            .map(|destination| &destination.s3)
        else {
            return Ok(String::new());
        };
        let access = self.config().destinations.get(&s3.bucket);
        let prefix = access.map_or_else(String::new, |access| {
            access.prefix.replace(WORKSPACE, workspace)
        });
        if !prefix.is_empty() && prefix.len() + s3.key.len() > MAX_KEY_BYTES {
            let message = format!(
                "the key and its prefix {prefix:?} exceed the limit of {MAX_KEY_BYTES} bytes"
            );
            return Err(super::admin::violation(
                "destination.s3.key",
                ViolationCode::Range,
                &message,
            ));
        }
        Ok(prefix)
    }
}

impl Edge {
    pub(super) fn warn_of_shared_destinations(&self) {
        for (destination, access) in &self.config().destinations {
            if let Some(warning) = access.warning()
                && self.has_keys_of_several_workspaces()
            {
                tracing::warn!("destination `{destination}`: {warning}");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::DestinationAccess;

    #[test]
    fn only_a_single_workspace_or_a_workspace_prefix_isolates() {
        for (workspaces, prefix, is_shared) in [
            ("", "", true),
            ("", "fixed/", true),
            ("a b", "", true),
            ("a", "", false),
            ("", "out/{workspace}/", false),
        ] {
            let access = DestinationAccess {
                workspaces: workspaces.split_whitespace().map(str::to_owned).collect(),
                prefix: prefix.to_owned(),
            };
            assert_eq!(access.is_shared(), is_shared, "{access:?}");
        }
    }
}
