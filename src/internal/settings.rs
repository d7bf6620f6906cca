//! The settings that the internal network reads.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// One role of a process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Serves /v1.
    Edge,
    /// Holds a vote and the log.
    Coordinator,
    /// Renders.
    Render,
}

/// Membership.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Cluster {
    /// Internal listener of a coordinator, for others and for render nodes.
    pub listen: SocketAddr,
    /// Where other processes reach the internal listener, as host and port; of a render node what
    /// operators see. Empty: `listen`, or the machine's name if that is every address.
    pub advertise: String,
    /// Directory with this node's certificate and key and the accepted authorities; empty: none.
    pub certificates: PathBuf,
    /// Shared by all nodes.
    pub secret: String,
    /// Values that `secret` had before: links and webhooks' secrets made with them stay good.
    pub previous_secrets: Vec<String>,
    /// Where coordinators listen internally: for a render node, and for a coordinator that belongs to
    /// no cluster yet.
    pub peers: Vec<String>,
    /// Coordinators to wait for before forming a cluster; 0: as many as there are peers.
    pub bootstrap_expect: u32,
    /// Raft heartbeat interval and append timeout. Other cluster timeouts are proportional to it.
    #[serde(with = "humantime_serde")]
    pub heartbeat_interval: Duration,
    /// Whether servers stay ready, and accept all work, while no render node is up.
    pub scale_to_zero: bool,
    /// How long a job waits for a capable render node before it fails; 1 s to 24 h.
    #[serde(with = "humantime_serde")]
    pub node_wait_timeout: Duration,
}

impl Default for Cluster {
    fn default() -> Self {
        Self {
            listen: SocketAddr::from(([127, 0, 0, 1], 7900)),
            advertise: String::new(),
            certificates: PathBuf::new(),
            secret: String::new(),
            previous_secrets: Vec::new(),
            peers: Vec::new(),
            bootstrap_expect: 0,
            heartbeat_interval: cluster::coordinator::Timing::MIN_HEARTBEAT,
            scale_to_zero: false,
            node_wait_timeout: Duration::from_secs(600),
        }
    }
}
