//! Previews for servers that do not render: the leader picks a render node for each, and keeps it until that node
//! asks. Queueing and fairness are up to the node.
//!
//! Render nodes have no listener, so they ask by long polling, and send the picture in a request of its own. While
//! they draw, they ask which of their previews were abandoned.

mod placement;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use actors::Inventories;
use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::StatusCode;
use axum::routing::post;
use cluster::codec;
use cluster::model::{NodeId, NodeState};
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, timeout, timeout_at};

use self::placement::Needs;
use crate::internal::require;
use crate::roles::ClusterLog;
use crate::settings::Role;
use crate::worker::host::offload;

/// Takes a preview request of an edge, answers with a [`Relayed`].
pub(crate) const DRAW: &str = "/preview/draw";
/// Answers with the next request for a render node: a [`Taken`].
pub(crate) const TAKE: &str = "/preview/take";
/// Takes a [`Drawn`], answers whether anyone waited for it.
pub(crate) const DRAWN: &str = "/preview/drawn";
/// Takes the numbers of requests, returns [`PreviewRelay::abandoned`]. Version 0.2.0 lacks this route.
pub(crate) const ABANDONED: &str = "/preview/abandoned";
/// Returns [`PreviewRelay::wants_node`].
pub(crate) const DEMAND: &str = "/preview/demand";

/// Most requests that wait for a render node.
const WAITING: usize = 256;
/// How long a request is kept for the node that suits it best.
const RESERVED: Duration = Duration::from_secs(1);
/// How long a render node's question stays open while there is no request.
const HOLD: Duration = Duration::from_secs(2);
/// Longest wait until a render node takes a request, and where none has asked for that long.
const UNTAKEN: Duration = Duration::from_secs(20);
const UNKNOWN: Duration = Duration::from_secs(4);
/// Longest wait for the picture once a render node has the request. It may have to fetch long sources.
const DRAWING: Duration = Duration::from_secs(180);
/// Longest answer to an edge.
pub(crate) const LIMIT: Duration = Duration::from_secs(205);
/// Largest request and picture, in bytes. The internal client takes 64 MiB as an answer.
const BODY: usize = 64 << 20;

/// What became of a preview that was passed on. The bytes are the render node's.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Relayed {
    /// A render node's answer.
    Answer(Vec<u8>),
    /// Too many wait.
    Busy,
    /// No render node asks for previews, or this process does not lead.
    Unavailable,
}

/// What a render node gets when it asks for a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Taken {
    /// A request and its number.
    Request(u64, Vec<u8>),
    /// There is none now.
    Nothing,
    /// This process does not lead.
    NotLeading,
}

/// A render node's answer to the request of that number.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Drawn {
    pub(crate) number: u64,
    pub(crate) answer: Vec<u8>,
}

/// Requests between edges and render nodes. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct PreviewRelay {
    requests: Arc<Mutex<Requests>>,
    added: Arc<Notify>,
    inventories: Inventories,
    /// How long a request that found no render node counts as demand for one.
    node_wait: Duration,
}

#[derive(Debug, Default)]
struct Requests {
    last: u64,
    /// Those that no render node has.
    queued: VecDeque<(u64, Bytes)>,
    /// Who waits for the answer to which.
    open: BTreeMap<u64, Open>,
    /// When a render node asked last.
    asked: Option<Instant>,
    /// The same for each node that takes work.
    nodes: BTreeMap<NodeId, Instant>,
    /// The arrival of the last request, until a render node asks for one.
    unserved: Option<Instant>,
}

#[derive(Debug)]
struct Open {
    /// Completes when a render node takes the request.
    taken: Option<oneshot::Sender<()>>,
    answer: oneshot::Sender<Vec<u8>>,
    /// The node that it is reserved for, or that took it.
    node: Option<NodeId>,
    since: Instant,
    needs: Needs,
}

/// Forgets a request when nobody waits for its answer any more.
struct Waiting<'a>(&'a PreviewRelay, u64);

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        let mut requests = self.0.lock();
        requests.open.remove(&self.1);
        requests.queued.retain(|(number, _)| *number != self.1);
    }
}

impl PreviewRelay {
    pub(crate) fn new(inventories: Inventories, node_wait: Duration) -> Self {
        // Nodes may still be drawing requests of an earlier leader, whose numbers must not match new ones.
        let requests = Requests {
            last: rand::random::<u64>() / 2,
            ..Requests::default()
        };
        Self {
            requests: Arc::new(Mutex::new(requests)),
            inventories,
            node_wait,
            ..Self::default()
        }
    }

    /// Whether a request is in progress, or has found no render node and none has arrived since.
    pub(crate) fn wants_node(&self) -> bool {
        let requests = self.lock();
        !requests.open.is_empty()
            || requests
                .unserved
                .is_some_and(|at| at.elapsed() < self.node_wait)
    }

    /// Has a render node draw what `request` describes.
    pub(crate) async fn draw(&self, request: Bytes) -> Relayed {
        let needs = Needs::of(&request);
        let (is_taken, taken) = oneshot::channel();
        let (answered, answer) = oneshot::channel();
        let (number, patience) = {
            let mut requests = self.lock();
            if requests.queued.len() >= WAITING {
                return Relayed::Busy;
            }
            requests.unserved = Some(Instant::now());
            requests.last += 1;
            let number = requests.last;
            requests.queued.push_back((number, request));
            let open = Open {
                taken: Some(is_taken),
                answer: answered,
                node: needs.best_node(&requests.loads(), &self.inventories),
                since: Instant::now(),
                needs,
            };
            requests.open.insert(number, open);
            let patience = if requests.has_nodes() {
                UNTAKEN
            } else {
                UNKNOWN
            };
            (number, patience)
        };
        let _waiting = Waiting(self, number);
        self.added.notify_waiters();
        if !matches!(timeout(patience, taken).await, Ok(Ok(()))) {
            let has_nodes = self.lock().has_nodes();
            return if has_nodes {
                Relayed::Busy
            } else {
                Relayed::Unavailable
            };
        }
        match timeout(DRAWING, answer).await {
            Ok(Ok(answer)) => Relayed::Answer(answer),
            _ => Relayed::Unavailable,
        }
    }

    /// The next request for `node`, unless that is drained or quarantined.
    pub(crate) async fn take(&self, node: NodeId, log: &ClusterLog) -> Taken {
        self.take_while(node, || takes_work(log, node)).await
    }

    async fn take_while(&self, node: NodeId, takes_work: impl Fn() -> bool) -> Taken {
        let until = Instant::now() + HOLD;
        while Instant::now() < until {
            let added = self.added.notified();
            if !takes_work() {
                self.lock().nodes.remove(&node);
            } else if let Some((number, request)) = self.next(node) {
                return Taken::Request(number, request.to_vec());
            }
            // Reservations for other nodes expire meanwhile.
            let _ = timeout_at(until.min(Instant::now() + RESERVED / 4), added).await;
        }
        Taken::Nothing
    }

    /// Passes a render node's answer on. `false`: nobody waits for it.
    pub(crate) fn answer(&self, drawn: Drawn) -> bool {
        let open = self.lock().open.remove(&drawn.number);
        open.is_some_and(|open| open.answer.send(drawn.answer).is_ok())
    }

    /// Those of `numbers` for whose answers nobody waits.
    pub(crate) fn abandoned(&self, mut numbers: Vec<u64>) -> Vec<u64> {
        let requests = self.lock();
        numbers.retain(|number| !requests.open.contains_key(number));
        numbers
    }

    fn next(&self, node: NodeId) -> Option<(u64, Bytes)> {
        let Requests {
            queued,
            open,
            asked,
            nodes,
            unserved,
            ..
        } = &mut *self.lock();
        *unserved = None;
        *asked = Some(Instant::now());
        nodes.insert(node, Instant::now());
        let is_available = |open: &Open| {
            let is_free = open.node == Some(node)
                || open.since.elapsed() >= RESERVED
                || open.node.is_none_or(|other| !nodes.contains_key(&other));
            is_free && open.needs.admits(node, &self.inventories)
        };
        let position = queued
            .iter()
            .position(|(number, _)| open.get(number).is_some_and(is_available))?;
        let next = queued.remove(position)?;
        let open = open.get_mut(&next.0)?;
        open.node = Some(node);
        open.taken.take()?.send(()).ok()?;
        Some(next)
    }

    fn lock(&self) -> MutexGuard<'_, Requests> {
        self.requests.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether the node is neither drained nor quarantined.
pub(crate) fn takes_work(log: &ClusterLog, node: NodeId) -> bool {
    log.state()
        .nodes
        .get(&node)
        .is_none_or(|info| info.state == NodeState::Ready)
}

impl Requests {
    /// The previews in progress on each node that asks for more.
    fn loads(&mut self) -> BTreeMap<NodeId, usize> {
        self.nodes.retain(|_, asked| asked.elapsed() < RESERVED);
        let mut loads: BTreeMap<_, _> = self.nodes.keys().map(|node| (*node, 0)).collect();
        for node in self.open.values().filter_map(|open| open.node) {
            loads.entry(node).and_modify(|load| *load += 1);
        }
        loads
    }

    /// Whether a render node has asked lately, or draws.
    fn has_nodes(&self) -> bool {
        let is_recent = self.asked.is_some_and(|at| at.elapsed() < UNKNOWN);
        is_recent || self.open.len() > self.queued.len()
    }
}

/// What the routes need.
#[derive(Debug, Clone)]
pub(crate) struct RelayPlace {
    pub(crate) log: ClusterLog,
    pub(crate) relay: PreviewRelay,
}

type Answer = Result<Vec<u8>, (StatusCode, String)>;

/// The routes that edges and render nodes call, once `place` is set.
pub(crate) fn routes(place: Arc<OnceLock<RelayPlace>>) -> Router {
    Router::new()
        .route(TAKE, post(take))
        .route(DRAWN, post(drawn))
        .route(ABANDONED, post(abandoned))
        .route_layer(require(&[Role::Render]))
        .merge(
            Router::new()
                .route(DRAW, post(draw))
                .route(DEMAND, post(demand))
                .route_layer(require(&[Role::Edge, Role::Coordinator])),
        )
        .layer(DefaultBodyLimit::max(BODY))
        .with_state(place)
}

fn leading(place: &OnceLock<RelayPlace>) -> Option<&PreviewRelay> {
    let place = place.get().filter(|place| place.log.leads());
    place.map(|place| &place.relay)
}

async fn draw(State(place): State<Arc<OnceLock<RelayPlace>>>, body: Bytes) -> Answer {
    // Placement walks the composition, and this listener shares its threads with Raft.
    offload(async move {
        encoded(&match leading(&place) {
            Some(relay) => relay.draw(body).await,
            None => Relayed::Unavailable,
        })
    })
    .await
}

async fn demand(State(place): State<Arc<OnceLock<RelayPlace>>>) -> Answer {
    encoded(&leading(&place).is_some_and(PreviewRelay::wants_node))
}

async fn take(State(place): State<Arc<OnceLock<RelayPlace>>>, body: Bytes) -> Answer {
    let node =
        codec::decode(&body).map_err(|error| (StatusCode::BAD_REQUEST, error.to_string()))?;
    encoded(&match leading(&place).zip(place.get()) {
        Some((relay, place)) => relay.take(node, &place.log).await,
        None => Taken::NotLeading,
    })
}

async fn drawn(State(place): State<Arc<OnceLock<RelayPlace>>>, body: Bytes) -> Answer {
    let drawn: Result<Drawn, _> = offload(async move { codec::decode(&body) }).await;
    let drawn = drawn.map_err(|error| (StatusCode::BAD_REQUEST, error.to_string()))?;
    encoded(&place.get().is_some_and(|place| place.relay.answer(drawn)))
}

async fn abandoned(State(place): State<Arc<OnceLock<RelayPlace>>>, body: Bytes) -> Answer {
    let numbers =
        codec::decode(&body).map_err(|error| (StatusCode::BAD_REQUEST, error.to_string()))?;
    let abandoned = leading(&place).map(|relay| relay.abandoned(numbers));
    encoded(&abandoned.unwrap_or_default())
}

fn encoded(answer: &impl Serialize) -> Answer {
    codec::encode(answer).map_err(|error| (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_request_goes_to_a_node_and_its_answer_back() {
        let relay = PreviewRelay::default();
        let node = tokio::spawn({
            let relay = relay.clone();
            async move {
                for _ in 0..2 {
                    let Taken::Request(number, request) =
                        relay.take_while(NodeId(1), || true).await
                    else {
                        return false;
                    };
                    let answer = [&b"drawn "[..], &request].concat();
                    if !relay.answer(Drawn { number, answer }) {
                        return false;
                    }
                }
                true
            }
        });
        let one = relay.draw(Bytes::from_static(b"one"));
        let other = relay.draw(Bytes::from_static(b"other"));
        let (one, other) = tokio::join!(one, other);
        assert_eq!(one, Relayed::Answer(b"drawn one".to_vec()));
        assert_eq!(other, Relayed::Answer(b"drawn other".to_vec()));
        assert!(node.await.unwrap());
        assert_eq!(relay.take_while(NodeId(1), || true).await, Taken::Nothing);
    }

    #[tokio::test(start_paused = true)]
    async fn an_unserved_request_wants_a_node_until_one_arrives_or_the_wait_ends() {
        let wait = Duration::from_secs(600);
        let relay = PreviewRelay::new(Inventories::default(), wait);
        assert!(!relay.wants_node());
        relay.draw(Bytes::new()).await;
        tokio::time::advance(wait / 2).await;
        assert!(relay.wants_node());
        tokio::time::advance(wait / 2).await;
        assert!(!relay.wants_node());

        relay.draw(Bytes::new()).await;
        relay.take_while(NodeId(1), || false).await;
        assert!(relay.wants_node(), "the node is drained");
        relay.take_while(NodeId(2), || true).await;
        assert!(!relay.wants_node());
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_is_abandoned_when_its_caller_has_gone_and_under_another_leader() {
        let new_relay = || PreviewRelay::new(Inventories::default(), Duration::ZERO);
        let taken = async |relay: &PreviewRelay| {
            let own = relay.clone();
            let caller = tokio::spawn(async move { own.draw(Bytes::new()).await });
            match relay.take_while(NodeId(1), || true).await {
                Taken::Request(number, _) => (number, caller),
                other => panic!("{other:?}"),
            }
        };
        let relay = new_relay();
        let (first, caller) = taken(&relay).await;
        let (second, _waiting) = taken(&relay).await;
        assert!(relay.abandoned(vec![first, second]).is_empty());
        caller.abort();
        assert!(caller.await.is_err());
        assert_eq!(relay.abandoned(vec![first, second]), [first]);

        let successor = new_relay();
        let (own, _caller) = taken(&successor).await;
        assert_eq!(successor.abandoned(vec![first, own]), [first]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_drained_node_gets_no_preview() {
        let relay = PreviewRelay::default();
        let outcome = tokio::join!(
            relay.take_while(NodeId(1), || false),
            relay.draw(Bytes::new())
        );
        assert_eq!(outcome, (Taken::Nothing, Relayed::Unavailable));
    }

    #[tokio::test(start_paused = true)]
    async fn without_nodes_the_answer_comes_soon() {
        let relay = PreviewRelay::default();
        let begun = Instant::now();
        assert_eq!(relay.draw(Bytes::new()).await, Relayed::Unavailable);
        assert_eq!(begun.elapsed(), UNKNOWN);
        assert!(relay.lock().queued.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_is_lost_and_one_that_is_busy_hold_nobody_for_ever() {
        let relay = PreviewRelay::default();
        let lost = tokio::spawn({
            let relay = relay.clone();
            async move { relay.draw(Bytes::new()).await }
        });
        assert!(matches!(
            relay.take_while(NodeId(1), || true).await,
            Taken::Request(1, _)
        ));
        // The only node draws: the next request waits for it, but not as long as it may draw.
        assert_eq!(relay.draw(Bytes::new()).await, Relayed::Busy);
        assert_eq!(lost.await.unwrap(), Relayed::Unavailable);
        let late = Drawn {
            number: 1,
            answer: Vec::new(),
        };
        assert!(!relay.answer(late));
    }
}
