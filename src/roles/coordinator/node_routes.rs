//! The coordinator's side of render nodes on other machines: the routes of the internal listener
//! that they call.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use actors::poll::{ExtendedAnswer, ExtendedPoll, Leader, Poll, StandingQuery};
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::StatusCode;
use axum::routing::post;
use axum::{Extension, Router};
use cluster::codec;
use cluster::model::{NodeId, Registration};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::internal::{Peer, require};
use crate::roles::storage;
use crate::settings::{Role, SharedSettings};
use crate::store::ObjectStore;

/// Answers any request with a [`Welcome`].
pub(crate) const CLUSTER: &str = "/node/cluster";
/// Answers any request with [`CoordinatorFacts`].
pub(crate) const COORDINATORS: &str = "/node/coordinators";
/// Takes a [`Registration`], answers with the result of [`Leader::register`].
pub(crate) const REGISTER: &str = "/node/register";
/// Takes an [`ExtendedPoll`], answers with an [`ExtendedAnswer`].
pub(crate) const POLL: &str = "/node/poll/13";
/// Takes a [`StandingQuery`], answers with that of [`Leader::standing`].
pub(crate) const STANDING: &str = "/node/standing";
/// Takes a node ID and the JSON of its inventory.
pub(crate) const INVENTORY: &str = "/node/inventory";

/// Largest body of a request, in bytes. Polls carry reports, and that of a plan names every segment.
const BODY: usize = 64 << 20;

/// What a process without the coordinator role must know before it begins.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Welcome {
    /// The cluster's id.
    pub(crate) cluster: String,
    /// Settings that it takes over.
    pub(crate) settings: SharedSettings,
}

/// What a process without the coordinator role must know of the coordinators as long as it runs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CoordinatorFacts {
    /// Where they are now.
    pub(crate) addresses: Vec<String>,
    /// The cluster's secret and those that it had before, by ids that disclose nothing of them.
    pub(crate) secrets: Vec<String>,
}

/// Gives the facts as they are now.
pub(crate) type Coordinators = Box<dyn Fn() -> CoordinatorFacts + Send + Sync>;

/// What the routes need.
pub(crate) struct Nodes {
    leader: Arc<dyn Leader>,
    store: Arc<dyn ObjectStore>,
    welcome: Welcome,
    coordinators: Coordinators,
    /// Whose each node id is: the name in the certificate that came with it first since this
    /// process started.
    owners: Mutex<BTreeMap<NodeId, String>>,
}

impl std::fmt::Debug for Nodes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Nodes").finish_non_exhaustive()
    }
}

/// A body, or why there is none.
type Answer = Result<Vec<u8>, (StatusCode, String)>;

impl Nodes {
    /// `own` is this process's id, which no other may register.
    pub(crate) fn new(
        leader: Arc<dyn Leader>,
        store: Arc<dyn ObjectStore>,
        welcome: Welcome,
        coordinators: Coordinators,
        own: NodeId,
    ) -> Self {
        Self {
            leader,
            store,
            welcome,
            coordinators,
            // No certificate has an empty name.
            owners: Mutex::new(BTreeMap::from([(own, String::new())])),
        }
    }

    /// Checks that `node` is `peer`'s; one that is nobody's becomes its own.
    fn admit(&self, node: NodeId, peer: &Peer) -> Result<(), (StatusCode, String)> {
        let mut owners = self.owners.lock().unwrap_or_else(PoisonError::into_inner);
        let owner = owners.entry(node).or_insert_with(|| peer.name.clone());
        if *owner == peer.name {
            return Ok(());
        }
        let problem = format!("node {node} does not belong to `{}`", peer.name);
        tracing::warn!(%node, name = peer.name, "render node rejected: its ID belongs to another node");
        Err((StatusCode::FORBIDDEN, problem))
    }
}

/// The routes that render nodes call. They answer once `nodes` is set.
pub(crate) fn routes(nodes: Arc<OnceLock<Nodes>>) -> Router {
    Router::new()
        .route(REGISTER, post(register))
        .route(POLL, post(poll))
        .route(STANDING, post(standing))
        .route(INVENTORY, post(inventory))
        .route_layer(require(&[Role::Render]))
        .merge(
            Router::new()
                .route(CLUSTER, post(cluster))
                .route(COORDINATORS, post(coordinators))
                .route_layer(require(&[Role::Coordinator, Role::Render, Role::Edge])),
        )
        .layer(DefaultBodyLimit::max(BODY))
        .with_state(nodes)
}

fn open(nodes: &OnceLock<Nodes>) -> Result<&Nodes, (StatusCode, String)> {
    let starting = || "the coordinator has not started yet".to_owned();
    let nodes = nodes.get();
    nodes.ok_or_else(|| (StatusCode::SERVICE_UNAVAILABLE, starting()))
}

async fn cluster(State(nodes): State<Arc<OnceLock<Nodes>>>) -> Answer {
    let nodes = open(&nodes)?;
    let marked = storage::mark(&*nodes.store, &nodes.welcome.cluster).await;
    marked.map_err(|error| {
        let problem = format!("the coordinator's object store is unavailable: {error}");
        (StatusCode::SERVICE_UNAVAILABLE, problem)
    })?;
    encoded(&nodes.welcome)
}

async fn coordinators(State(nodes): State<Arc<OnceLock<Nodes>>>) -> Answer {
    encoded(&(open(&nodes)?.coordinators)())
}

async fn register(
    State(nodes): State<Arc<OnceLock<Nodes>>>,
    Extension(peer): Extension<Peer>,
    body: Bytes,
) -> Answer {
    let nodes = open(&nodes)?;
    let registration: Registration = decoded(&body)?;
    nodes.admit(registration.info.id, &peer)?;
    encoded(&nodes.leader.register(registration).await)
}

async fn poll(
    State(nodes): State<Arc<OnceLock<Nodes>>>,
    Extension(peer): Extension<Peer>,
    body: Bytes,
) -> Answer {
    let nodes = open(&nodes)?;
    let (poll, costs): ExtendedPoll = decoded(&body)?;
    let costs = costs.unwrap_or_default();
    nodes.admit(poll.node, &peer)?;
    encoded(&ExtendedAnswer::from(
        nodes.leader.poll(Poll { costs, ..poll }).await,
    ))
}

async fn standing(
    State(nodes): State<Arc<OnceLock<Nodes>>>,
    Extension(peer): Extension<Peer>,
    body: Bytes,
) -> Answer {
    let nodes = open(&nodes)?;
    let query: StandingQuery = decoded(&body)?;
    nodes.admit(query.node, &peer)?;
    encoded(&nodes.leader.standing(query).await)
}

async fn inventory(
    State(nodes): State<Arc<OnceLock<Nodes>>>,
    Extension(peer): Extension<Peer>,
    body: Bytes,
) -> Answer {
    let nodes = open(&nodes)?;
    let (node, json): (NodeId, String) = decoded(&body)?;
    nodes.admit(node, &peer)?;
    let inventory = serde_json::from_str(&json)
        .map_err(|error| (StatusCode::BAD_REQUEST, error.to_string()))?;
    nodes.leader.announce(node, inventory).await;
    encoded(&())
}

fn decoded<T: DeserializeOwned>(body: &[u8]) -> Result<T, (StatusCode, String)> {
    codec::decode(body).map_err(|error| (StatusCode::BAD_REQUEST, error.to_string()))
}

fn encoded<T: Serialize>(answer: &T) -> Answer {
    codec::encode(answer).map_err(|error| (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use actors::poll::{PollAnswer, PollReply, RegisterError};
    use cluster::command::Rejection;
    use cluster::model::{
        Boot, Digest, Fingerprint, Incarnation, LogTime, NodeInfo, NodeState, Roles, RunNumber,
    };
    use futures::FutureExt;
    use futures::future::BoxFuture;

    use super::super::internal_listener::InternalListener;
    use super::*;
    use crate::roles::render::{Places, RemoteLeader};
    use crate::settings::{Cluster, Settings};
    use crate::store::LocalStore;

    const OWN: NodeId = NodeId(1);
    const NODE: NodeId = NodeId(2);

    fn facts() -> CoordinatorFacts {
        CoordinatorFacts {
            addresses: vec!["a.example:7900".to_owned()],
            secrets: vec!["c-1".to_owned()],
        }
    }

    /// Registers first starts only, answers a poll with its number of free slots, and takes any
    /// proof.
    struct FakeLeader;

    impl Leader for FakeLeader {
        fn register(
            &self,
            registration: Registration,
        ) -> BoxFuture<'static, Result<(), RegisterError>> {
            let is_first = registration.boot == Boot(1);
            let refused = RegisterError::Refused(Rejection::StaleIncarnation);
            async move { if is_first { Ok(()) } else { Err(refused) } }.boxed()
        }

        fn poll(&self, poll: Poll) -> BoxFuture<'static, PollAnswer> {
            let reply = PollReply {
                hand_back: vec![RunNumber(poll.free_slots.into())],
                ..PollReply::default()
            };
            let answer = PollAnswer {
                rank: None,
                reply: Ok(reply),
            };
            async move { answer }.boxed()
        }

        fn announce(&self, _: NodeId, _: actors::Inventory) -> BoxFuture<'static, ()> {
            async {}.boxed()
        }

        fn standing(&self, query: StandingQuery) -> BoxFuture<'static, Option<NodeState>> {
            let state = if query.is_proven {
                NodeState::Ready
            } else {
                NodeState::Quarantined
            };
            async move { Some(state) }.boxed()
        }
    }

    fn registration(boot: u64) -> Registration {
        Registration {
            info: NodeInfo {
                id: NODE,
                incarnation: Incarnation(1),
                address: String::new(),
                version: String::new(),
                roles: Roles::default(),
                slots: 1,
                gpu: String::new(),
                fingerprint: Fingerprint(Digest([1; 32])),
                state: NodeState::Ready,
                registered_at: LogTime(0),
            },
            boot: Boot(boot),
        }
    }

    fn nodes(directory: &std::path::Path) -> Nodes {
        let store = Arc::new(LocalStore::open(directory).unwrap());
        let welcome = Welcome {
            cluster: "a".to_owned(),
            settings: Settings::default().shared(),
        };
        Nodes::new(Arc::new(FakeLeader), store, welcome, Box::new(facts), OWN)
    }

    #[tokio::test]
    async fn a_render_node_finds_its_coordinator_registers_and_polls() {
        let directory = tempfile::tempdir().unwrap();
        let mut settings = Cluster {
            listen: ([127, 0, 0, 1], 0).into(),
            ..Cluster::default()
        };
        let start = async |cluster: &Cluster| {
            let settings = Settings {
                cluster: cluster.clone(),
                ..Default::default()
            };
            InternalListener::start(&settings).await.unwrap()
        };
        assert!(start(&settings).await.is_none());
        settings.secret = "s".to_owned();
        let listener = start(&settings).await.unwrap();
        let address = listener.address.to_string();
        let client = listener.client.clone();
        let early = client.call(&address, CLUSTER, Bytes::new(), Duration::from_secs(60));
        let early = early.await.unwrap_err().to_string();
        assert!(early.contains("has not started"), "{early}");
        assert!(listener.nodes.set(nodes(directory.path())).is_ok());

        // Nobody listens at the first one.
        let places = Places::listed(vec!["127.0.0.1:1".to_owned(), address]);
        let leader = RemoteLeader::new(client, places);
        assert_eq!(leader.welcome().await.cluster, "a");
        let store = LocalStore::open(directory.path()).unwrap();
        for (cluster, is_marked) in [("a", true), ("b", false)] {
            let marker = store.head(&crate::store::keys::cluster(cluster)).await;
            assert_eq!(marker.unwrap().is_some(), is_marked);
        }

        let poll = Poll {
            node: NODE,
            incarnation: Incarnation(1),
            held: Vec::new(),
            reports: Vec::new(),
            handed_back: Vec::new(),
            free_slots: 7,
            settling_slots: 0,
            free_transfers: 0,
            draining: false,
            costs: Vec::new(),
        };
        assert_eq!(leader.register(registration(1)).await, Ok(()));
        leader.registered().await.unwrap();
        let reply = leader.poll(poll).await.reply.unwrap();
        assert_eq!(reply.hand_back, [RunNumber(7)]);
        for (is_proven, state) in [(false, NodeState::Quarantined), (true, NodeState::Ready)] {
            let query = StandingQuery {
                node: NODE,
                incarnation: Incarnation(1),
                is_proven,
            };
            assert_eq!(leader.standing(query).await, Some(state));
        }

        assert_eq!(leader.coordinators().await, Some(facts()));

        let dismissed = tokio::spawn({
            let leader = leader.clone();
            async move { leader.dismissed().await }
        });
        let refused = leader.register(registration(2)).await.unwrap_err();
        let reason = tokio::time::timeout(Duration::from_secs(20), dismissed).await;
        assert_eq!(reason.unwrap().unwrap(), refused.to_string());
    }

    #[test]
    fn a_node_id_stays_with_the_name_that_came_with_it() {
        let directory = tempfile::tempdir().unwrap();
        let nodes = nodes(directory.path());
        let peer = |name: &str| Peer {
            name: name.to_owned(),
            roles: vec![Role::Render],
        };
        let [one, other] = ["one", "other"].map(peer);
        for _ in 0..2 {
            assert_eq!(nodes.admit(NODE, &one), Ok(()));
        }
        let refused = nodes.admit(NODE, &other).unwrap_err();
        assert_eq!(refused.0, StatusCode::FORBIDDEN);
        nodes.admit(OWN, &one).unwrap_err();
    }
}
