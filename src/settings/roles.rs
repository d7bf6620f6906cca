//! What a process needs for the roles that it runs, and what one without the coordinator role takes
//! over from its coordinators.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::coordinator::Timing;
use serde::{Deserialize, Serialize};

use super::quota::SharedQuota;
use super::{DestinationSettings, Limits, Role, Settings, SettingsError};

/// A job's deadline: no wait for a node or for a task can be longer.
const MAX_TIMEOUT: Duration = Duration::from_secs(24 * 3600);

/// Settings that decide how a render comes out, or whether it does. Edges and render nodes use those of
/// the coordinators, so that it does not matter on which machine a request or a task is dealt with.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SharedSettings {
    limits: Limits,
    /// Endpoint, region, the two credential variables and checksum.
    destinations: BTreeMap<String, [String; 5]>,
    segment_frames: u32,
    segment_pixels: u64,
    quota: SharedQuota,
    artifacts: Duration,
    /// Workspaces and prefix of the destinations that have any.
    access: BTreeMap<String, (Vec<String>, String)>,
    encoder_threads: u8,
    parallel_audio: bool,
    strict_quota: bool,
}

impl Settings {
    /// Whether this process runs `role`.
    pub fn runs(&self, role: Role) -> bool {
        self.roles.contains(&role)
    }

    /// Whether this process has the cluster's state, or a copy of it: it does unless it only renders.
    pub fn has_state(&self) -> bool {
        self.runs(Role::Edge) || self.runs(Role::Coordinator)
    }

    /// What a coordinator sends edges and render nodes.
    pub fn shared(&self) -> SharedSettings {
        let (mut destinations, mut access) = (BTreeMap::new(), BTreeMap::new());
        for (name, one) in self.destinations.clone() {
            if !one.workspaces.is_empty() || !one.prefix.is_empty() {
                access.insert(name.clone(), (one.workspaces, one.prefix));
            }
            let connection = [
                one.endpoint,
                one.region,
                one.access_key_id_env,
                one.secret_access_key_env,
                one.checksum,
            ];
            destinations.insert(name, connection);
        }
        SharedSettings {
            limits: self.limits.clone(),
            destinations,
            access,
            encoder_threads: self.render.encoder_threads,
            parallel_audio: self.render.parallel_audio,
            strict_quota: self.quota.strict,
            segment_frames: self.render.segment_frames,
            segment_pixels: self.render.segment_pixels,
            quota: SharedQuota::of(&self.quota),
            artifacts: self.retention.artifacts,
        }
    }

    /// Takes over what the coordinator sent.
    pub fn adopt(&mut self, shared: SharedSettings) {
        self.limits = shared.limits;
        self.destinations.clear();
        for (
            name,
            [
                endpoint,
                region,
                access_key_id_env,
                secret_access_key_env,
                checksum,
            ],
        ) in shared.destinations
        {
            let (workspaces, prefix) = shared.access.get(&name).cloned().unwrap_or_default();
            let one = DestinationSettings {
                endpoint,
                region,
                access_key_id_env,
                secret_access_key_env,
                checksum,
                workspaces,
                prefix,
            };
            self.destinations.insert(name, one);
        }
        self.render.segment_frames = shared.segment_frames;
        self.render.segment_pixels = shared.segment_pixels;
        self.render.encoder_threads = shared.encoder_threads;
        self.render.parallel_audio = shared.parallel_audio;
        self.quota = shared.quota.into_quota(shared.strict_quota);
        self.retention.artifacts = shared.artifacts;
    }

    pub(super) fn validate_roles(&self) -> Result<(), SettingsError> {
        let refuse = |key, problem: &str| {
            Err(SettingsError::Refused {
                key,
                problem: problem.to_owned(),
            })
        };
        if self.roles.is_empty() {
            return refuse("roles", "must include edge, coordinator or render");
        }
        let cluster = &self.cluster;
        let has_credentials =
            !cluster.certificates.as_os_str().is_empty() || !cluster.secret.is_empty();
        let is_coordinator = self.runs(Role::Coordinator);
        let is_whole = is_coordinator && self.runs(Role::Edge) && self.runs(Role::Render);
        let has_others = !is_whole || !cluster.peers.is_empty();
        if has_others && !has_credentials {
            return refuse(
                "cluster.certificates",
                "must be set in a multi-process cluster (on a single machine, cluster.secret is sufficient)",
            );
        }
        if !is_coordinator && cluster.peers.is_empty() {
            return refuse(
                "cluster.peers",
                "must list the coordinators, such as [\"a.example:7900\"]",
            );
        }
        let is_apart = !is_coordinator || !cluster.peers.is_empty();
        if is_apart && self.storage.url.is_empty() {
            return refuse(
                "storage.url",
                "must point to an object store shared by all processes: s3://bucket/prefix or \
                 file:///shared/directory",
            );
        }
        let has_edges_elsewhere = is_coordinator && !self.runs(Role::Edge);
        if (is_apart || has_edges_elsewhere) && self.has_state() && cluster.secret.is_empty() {
            return refuse(
                "cluster.secret",
                "must be set to the same value on all edges and coordinators: it signs URLs and \
                 encrypts webhook secrets",
            );
        }
        let (min, max) = (Timing::MIN_HEARTBEAT, Timing::MAX_HEARTBEAT);
        let heartbeat = cluster.heartbeat_interval;
        if !(min..=max).contains(&heartbeat) {
            return refuse(
                "cluster.heartbeat_interval",
                &format!("must be between {min:?} and {max:?}, not {heartbeat:?}"),
            );
        }
        let wait = cluster.node_wait_timeout;
        if !(Duration::from_secs(1)..=MAX_TIMEOUT).contains(&wait) {
            return refuse(
                "cluster.node_wait_timeout",
                &format!("must be between 1s and 24h, not {wait:?}"),
            );
        }
        let drain = self.render.drain_timeout;
        if drain > MAX_TIMEOUT {
            return refuse(
                "render.drain_timeout",
                &format!("must be at most 24h, not {drain:?}"),
            );
        }
        let expected = usize::try_from(cluster.bootstrap_expect).unwrap_or(usize::MAX);
        if expected > cluster.peers.len().max(1) {
            return refuse(
                "cluster.bootstrap_expect",
                "exceeds the number of cluster.peers",
            );
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use bytesize::ByteSize;

    use super::*;

    fn render_node() -> Settings {
        let mut settings = Settings {
            roles: vec![Role::Render],
            ..Settings::default()
        };
        settings.cluster.secret = "s".into();
        settings.cluster.peers = vec!["127.0.0.1:7900".into()];
        settings.storage.url = "file:///srv/objects".into();
        settings
    }

    #[test]
    fn a_set_of_roles_needs_what_its_processes_cannot_do_without() {
        type Change = fn(&mut Settings);
        let cases: &[(&str, Change)] = &[
            ("", |_| {}),
            ("roles", |s| s.roles = vec![]),
            ("cluster.certificates", |s| s.cluster.secret.clear()),
            ("cluster.peers", |s| s.cluster.peers.clear()),
            ("storage.url", |s| s.storage.url.clear()),
            ("", |s| s.roles = vec![Role::Edge]),
            ("", |s| s.roles = vec![Role::Edge, Role::Render]),
            ("cluster.peers", |s| {
                s.roles = vec![Role::Edge];
                s.cluster.peers.clear();
            }),
            ("cluster.secret", |s| {
                s.roles = vec![Role::Edge];
                s.cluster.certificates = "/etc/framelane".into();
                s.cluster.secret.clear();
            }),
            ("cluster.secret", |s| {
                s.roles = vec![Role::Coordinator];
                s.cluster = crate::settings::Cluster::default();
                s.cluster.certificates = "/etc/framelane".into();
            }),
            ("", |s| s.roles = vec![Role::Coordinator]),
            ("", |s| s.roles = vec![Role::Coordinator, Role::Render]),
            ("storage.url", |s| {
                s.roles = vec![Role::Coordinator];
                s.storage.url.clear();
            }),
            ("cluster.secret", |s| {
                s.roles = vec![Role::Edge, Role::Coordinator];
                s.cluster.certificates = "/etc/framelane".into();
                s.cluster.secret.clear();
            }),
            ("", |s| s.cluster.heartbeat_interval = Timing::MAX_HEARTBEAT),
            ("cluster.heartbeat_interval", |s| {
                s.cluster.heartbeat_interval = Duration::from_millis(149);
            }),
            ("cluster.heartbeat_interval", |s| {
                s.cluster.heartbeat_interval = Duration::from_millis(1001);
            }),
            ("cluster.node_wait_timeout", |s| {
                s.cluster.node_wait_timeout = Duration::ZERO;
            }),
            ("cluster.node_wait_timeout", |s| {
                s.cluster.node_wait_timeout = Duration::MAX;
            }),
            ("", |s| s.render.drain_timeout = Duration::ZERO),
            ("render.drain_timeout", |s| {
                s.render.drain_timeout = Duration::MAX;
            }),
            ("cluster.bootstrap_expect", |s| {
                s.cluster.bootstrap_expect = 2;
            }),
            ("", |s| {
                s.roles = vec![Role::Edge, Role::Coordinator];
                s.cluster.peers.clear();
            }),
            ("cluster.certificates", |s| {
                s.roles = vec![Role::Edge, Role::Coordinator];
                s.cluster = crate::settings::Cluster::default();
            }),
        ];
        for (key, change) in cases {
            let mut settings = render_node();
            change(&mut settings);
            match settings.validate() {
                Ok(()) => assert_eq!(*key, "", "{settings:?}"),
                Err(error) => {
                    let error = error.to_string();
                    assert!(error.contains(&format!("`{key}`")), "{key}: {error}");
                }
            }
        }
    }

    #[test]
    fn render_nodes_take_over_what_decides_how_a_render_comes_out() {
        let mut coordinator = Settings::default();
        coordinator.limits.text_chars = 7;
        coordinator.limits.body_bytes = ByteSize::kib(3);
        coordinator.render.segment_frames = 12;
        coordinator.render.slots = 9;
        coordinator.quota.render_minutes = 5;
        let films = coordinator.quota.workspaces.entry("films".into());
        films.or_default().provider_characters = Some(9);
        coordinator.retention.artifacts = Duration::from_secs(60);
        let bucket = DestinationSettings::default();
        coordinator.destinations.insert("films".into(), bucket);
        let sent = cluster::codec::encode(&coordinator.shared()).unwrap();
        let mut node = render_node();
        node.adopt(cluster::codec::decode(&sent).unwrap());
        assert_eq!(node.shared(), coordinator.shared());
        assert_eq!(node.quota, coordinator.quota);
        assert_eq!(node.render.slots, 0, "its slots are its own");
    }
}
