//! What the edge needs from the process it runs in, beside the coordinator and the store. The
//! binary adapts the actors to this; tests fake it. Everything answers at once, from memory.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::coordinator::ChangeError;
use cluster::model::{JobId, LogTime, NodeId};
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};
use tokio::sync::broadcast;
use utoipa::ToSchema;

use framelane_composition::LateRequest;
use framelane_timeline::preview::{Preview, PreviewError, PreviewRequest};

/// A view of the work going on, as fresh as the last polls.
pub trait Observer: Send + Sync + 'static {
    /// How far an active job has got; `None` if that is not known here.
    fn progress(&self, job: JobId) -> Option<ObservedProgress>;

    /// Receives the id of each job whose progress changes. A receiver that lags
    /// must look at every job again.
    fn progress_changes(&self) -> broadcast::Receiver<JobId>;

    /// The nodes that have polled, by id.
    fn nodes(&self) -> BTreeMap<NodeId, NodeSight>;

    /// What the nodes have announced about themselves, by node ID.
    fn node_details(&self) -> BoxFuture<'static, BTreeMap<u64, NodeDetails>>;

    /// The supervision trees of all processes, each a child of the one that is given.
    fn actors(&self) -> BoxFuture<'static, ActorBody>;

    /// The raft group as this process sees it.
    fn raft(&self) -> RaftBody;

    /// How many servers of the cluster serve the API, this one included.
    fn servers(&self) -> u32;

    /// Makes the coordinator at `address` a member of the raft group.
    fn add_member(&self, address: String) -> BoxFuture<'static, Result<(), ChangeError>>;

    /// Ends the membership of a coordinator.
    fn remove_member(&self, id: NodeId) -> BoxFuture<'static, Result<(), ChangeError>>;

    /// What is wrong with this machine's wall clock, if it was not believed at the start.
    fn clock_note(&self) -> Option<String>;

    /// What is wrong with the libraries that new workers would load, if they are not those that
    /// the render fingerprint was made with.
    fn libraries_note(&self) -> Option<String> {
        None
    }

    /// For each setting that differs between coordinators, its value by their address.
    fn differing_settings(&self) -> BTreeMap<String, BTreeMap<String, String>> {
        BTreeMap::new()
    }

    /// The longest `retention.artifacts` of the coordinators, if it is known.
    fn artifact_retention(&self) -> Option<Duration> {
        None
    }

    /// The end of the longest `retention.assets` that started at the given time.
    fn asset_expiry(&self, start: LogTime) -> Option<LogTime>;
}

/// Draws single frames, here or on another machine.
pub trait Previewer: Send + Sync + 'static {
    /// Draws what is asked for. With `late`, the request's composition is its stand-in.
    fn draw(
        &self,
        request: PreviewRequest,
        late: Option<LateRequest>,
    ) -> BoxFuture<'static, Result<Preview, PreviewError>>;

    /// Whether a preview of any server is in progress on a render node, or has recently found none.
    fn wants_node(&self) -> BoxFuture<'static, bool> {
        Box::pin(async { false })
    }
}

/// How far an active job has got.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct ObservedProgress {
    /// Frames rendered, committed or not.
    pub frames_done: u64,
    /// From 0 to just below 1.
    pub fraction: f64,
    /// Frames a second over the last seconds, if there is an estimate.
    pub fps: Option<f64>,
    /// Seconds until the end, if there is an estimate.
    pub eta_seconds: Option<f64>,
}

/// A node, as the leader judges it from its polls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeSight {
    /// Whether it polls.
    pub health: NodeHealth,
    /// Slots at work.
    pub busy_slots: u32,
    /// Time until its leases run out if it stays silent.
    pub lease_expires_in_ms: u64,
    /// Bytes in its caches.
    pub cache_bytes: u64,
}

/// The parts of a node's description that are not in the Raft log.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeDetails {
    /// Hostname.
    pub name: String,
    /// Compositing backend.
    pub backend: String,
    /// Font families that another live node has and this one lacks.
    pub missing_fonts: Vec<String>,
    /// Problems found at startup, such as an unusable GPU.
    pub warnings: Vec<String>,
    /// Its speech model; empty if it cannot transcribe.
    pub speech_model: String,
    /// Its voices, providers and other models.
    pub capabilities: Vec<String>,
    /// The `waiting_reason` of each provider that refuses its calls, by capability.
    pub outages: BTreeMap<String, String>,
}

/// Whether a node polls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeHealth {
    /// It polls.
    Live,
    /// It missed polls: no new work.
    Suspect,
    /// Its leases have run out.
    Dead,
}

/// An actor and its children.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = Actor, no_recursion)]
pub struct ActorBody {
    /// Name, unique among siblings.
    pub name: String,
    /// Actor type, such as `scheduler`.
    pub kind: String,
    /// State snapshot.
    #[schema(value_type = Object)]
    pub state: serde_json::Value,
    /// Restart count.
    pub restarts: u64,
    /// Number of queued messages; null if unknown.
    pub mailbox: Option<u64>,
    /// The actors it supervises.
    pub children: Vec<Self>,
}

/// The Raft group as one node sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Raft)]
pub struct RaftBody {
    /// Node ID.
    pub node_id: u64,
    /// Cluster ID.
    pub cluster_id: String,
    /// `leader`, `follower`, `candidate`, `learner` or `shutdown`.
    pub state: &'static str,
    /// The leader's node ID, if known.
    pub leader_id: Option<u64>,
    /// The current term.
    pub term: u64,
    /// The last entry in this node's log.
    pub last_log_index: u64,
    /// The last entry this node applied.
    pub applied_index: u64,
    /// Whether a majority has confirmed a leader in the last few seconds.
    pub has_quorum: bool,
    /// How many more coordinators can fail before the quorum is lost.
    pub failure_tolerance: usize,
    /// Voting members.
    pub voters: Vec<MemberBody>,
    /// Non-voting members.
    pub learners: Vec<MemberBody>,
    /// Cluster secrets accepted in addition to the current one during a rotation.
    pub former_secrets: Vec<FormerSecretBody>,
    /// Settings that differ between coordinators.
    #[schema(required = false)]
    pub differing_settings: Vec<DifferingSetting>,
}

/// A retention, quota or limit setting that differs between the reachable coordinators.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub struct DifferingSetting {
    /// Name, such as `retention.artifacts`.
    name: String,
    /// The value of each coordinator that reports one.
    #[schema(inline)]
    values: Vec<SettingValue>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
struct SettingValue {
    /// The coordinator's advertised address.
    address: String,
    /// Its value.
    value: String,
}

impl DifferingSetting {
    /// `values` has the setting's value by the coordinator's address.
    pub(crate) fn new(name: String, values: BTreeMap<String, String>) -> Self {
        let values = values.into_iter();
        let values = values.map(|(address, value)| SettingValue { address, value });
        Self {
            name,
            values: values.collect(),
        }
    }
}

/// A cluster secret accepted in addition to the current one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = FormerSecret)]
pub struct FormerSecretBody {
    /// Non-sensitive ID of the secret, or `sealing.key` for that file in the data directory.
    pub id: String,
    /// Number of webhook secrets still encrypted with it. The leader re-encrypts them with the
    /// current secret.
    pub sealed_secrets: usize,
    /// Latest expiry of the URLs that this server signed with it; null if none is still valid.
    pub links_until: Option<String>,
}

/// A member of the Raft group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = RaftMember)]
pub struct MemberBody {
    /// Node ID.
    pub id: u64,
    /// Advertised address.
    pub address: String,
    /// Whether the member responded to this node recently.
    pub reachable: bool,
    /// Log entries by which it is behind the most advanced member; null if it has never responded.
    pub lag: Option<u64>,
}
