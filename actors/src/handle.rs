//! How the rest of the process holds the actors: start, look, drain, stop.

use std::sync::Arc;
use std::time::{Duration, Instant};

use cluster::model::NodeState;
use ractor::rpc::CallResult;
use ractor::{Actor, ActorRef};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::config::{Config, NodeConfig, Timings};
use crate::inventory::Inventories;
use crate::jobs::JobsArgs;
use crate::leader::{AnyLeader, LocalLeader};
use crate::live::{Health, LiveFacts, LiveNode, NodeView};
use crate::node::NodeArgs;
use crate::poll::Leader;
use crate::ports::{Clock, Coordinator, WebhookSender};
use crate::progress::ProgressBoard;
use crate::root::{LeadingArgs, RootArgs, RootMsg, RootSupervisor};
use crate::scheduler::SchedulerArgs;
use crate::tree::ActorNode;
use crate::webhook_queue::WebhookQueueArgs;

/// How long the tree may take to be collected, and to stop.
const TREE_LIMIT: Duration = Duration::from_secs(2);
const STOP_LIMIT: Duration = Duration::from_secs(30);

/// What the leader's actors reach the rest of the product through.
#[derive(Clone)]
pub struct Ports {
    /// The replicated state.
    pub coordinator: Arc<dyn Coordinator>,
    /// Webhooks out.
    pub webhooks: Arc<dyn WebhookSender>,
    /// Time.
    pub clock: Arc<dyn Clock>,
    /// The way of this process's node to a leader in another process, if there can be one.
    pub elsewhere: Option<Arc<dyn Leader>>,
}

impl std::fmt::Debug for Ports {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Ports").finish_non_exhaustive()
    }
}

/// Why the actors do not run.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The tree did not come up.
    #[error("failed to start the actors")]
    Spawn(#[from] ractor::SpawnErr),
}

/// Starts the tree of a process with a coordinator: the leader's actors whenever it leads, and
/// those of `node` if it has the render role.
pub async fn start(
    config: Config,
    ports: Ports,
    node: Option<NodeConfig>,
) -> Result<RootHandle, StartError> {
    let Ports {
        coordinator,
        webhooks,
        clock,
        elsewhere,
    } = ports;
    let timings = config.timings;
    let board = ProgressBoard::new();
    let (live, live_facts) = watch::channel(Arc::new(LiveFacts::default()));
    let (current, scheduler) = watch::channel(None);
    let inventories = Inventories::default();
    let here = Arc::new(LocalLeader::new(
        scheduler,
        Arc::clone(&coordinator),
        timings,
        inventories.clone(),
    ));
    let args = RootArgs {
        leading: Some(LeadingArgs {
            scheduler: SchedulerArgs {
                coordinator: Arc::clone(&coordinator),
                clock: Arc::clone(&clock),
                timings,
                concurrent_per_workspace: config.concurrent_per_workspace,
                live,
                inventories: inventories.clone(),
            },
            jobs: JobsArgs {
                coordinator: Arc::clone(&coordinator),
                clock: Arc::clone(&clock),
                timings,
                board: board.clone(),
                live: live_facts.clone(),
            },
            webhook_queue: WebhookQueueArgs {
                node: config.node,
                incarnation: config.incarnation,
                coordinator: Arc::clone(&coordinator),
                webhooks,
                clock,
                board: board.clone(),
                schedule: config.webhooks,
            },
            current,
        }),
        node: node.map(|node| {
            let here = Arc::clone(&here);
            node_args(node, timings, Arc::new(AnyLeader { here, elsewhere }))
        }),
    };
    let (root, join) = Actor::spawn(None, RootSupervisor, args).await?;
    Ok(RootHandle {
        observer: Observer {
            root,
            coordinator: Some(coordinator),
            timings,
            live: live_facts,
            inventories,
        },
        join,
        leader: here,
        board,
    })
}

/// Starts the tree of a process that only renders: `node` gets its work from `leader`, in
/// another process.
pub async fn start_node(
    node: NodeConfig,
    leader: Arc<dyn Leader>,
    timings: Timings,
) -> Result<RootHandle, StartError> {
    let args = RootArgs {
        leading: None,
        node: Some(node_args(node, timings, Arc::clone(&leader))),
    };
    let (root, join) = Actor::spawn(None, RootSupervisor, args).await?;
    Ok(RootHandle {
        observer: Observer {
            root,
            coordinator: None,
            timings,
            live: watch::channel(Arc::default()).1,
            inventories: Inventories::default(),
        },
        join,
        leader,
        board: ProgressBoard::new(),
    })
}

fn node_args(node: NodeConfig, timings: Timings, leader: Arc<dyn Leader>) -> NodeArgs {
    NodeArgs {
        info: node.info,
        boot: node.boot,
        probe_slots: node.probe_slots,
        transfers: node.transfers,
        worker: node.worker,
        timings,
        host: node.host,
        golden: node.golden,
        leader,
    }
}

/// The hold on a running tree. Dropping it does not stop the tree; [`RootHandle::stop`] does.
pub struct RootHandle {
    observer: Observer,
    join: JoinHandle<()>,
    leader: Arc<dyn Leader>,
    board: ProgressBoard,
}

impl std::fmt::Debug for RootHandle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RootHandle")
            .field("root", &self.observer.root.get_id())
            .finish_non_exhaustive()
    }
}

impl RootHandle {
    /// How far active jobs have got; filled on the leader only.
    pub fn progress(&self) -> ProgressBoard {
        self.board.clone()
    }

    /// A cheap, cloneable window on nodes and actors, for those who serve operators.
    pub fn observer(&self) -> Observer {
        self.observer.clone()
    }

    /// The way to the leader, for nodes in other processes.
    pub fn leader(&self) -> Arc<dyn Leader> {
        Arc::clone(&self.leader)
    }

    /// Every registered node; see [`Observer::nodes`].
    pub fn nodes(&self) -> Vec<NodeView> {
        self.observer.nodes()
    }

    /// The supervision tree of this process; `None` if it has stopped.
    pub async fn tree(&self) -> Option<ActorNode> {
        self.observer.tree().await
    }

    /// Takes no new work, finishes what it can within `grace`, hands back the rest.
    pub async fn drain(&self, grace: Duration) {
        let limit = grace + self.observer.timings.poll * 5;
        let root = &self.observer.root;
        if let Err(error) = root
            .call(|reply| RootMsg::Drain(grace, reply), Some(limit))
            .await
        {
            tracing::warn!(%error, "failed to drain the node");
        }
    }

    /// Waits until the tree has ended by itself: an actor kept failing, and the process should
    /// exit so that its own supervisor restarts it.
    pub async fn failed(&mut self) {
        // A panic of the root is an end like any other.
        let _ = (&mut self.join).await;
    }

    /// Stops everything in reverse order of start; children are killed and reaped.
    pub async fn stop(self) {
        self.observer
            .root
            .stop(Some("process is shutting down".to_owned()));
        if tokio::time::timeout(STOP_LIMIT, self.join).await.is_err() {
            tracing::error!("timed out stopping the actors");
        }
    }
}

/// A cheap window on nodes and actors.
#[derive(Clone)]
pub struct Observer {
    root: ActorRef<RootMsg>,
    /// None in a process that only renders.
    coordinator: Option<Arc<dyn Coordinator>>,
    timings: Timings,
    live: watch::Receiver<Arc<LiveFacts>>,
    inventories: Inventories,
}

impl std::fmt::Debug for Observer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Observer")
            .field("root", &self.root.get_id())
            .finish_non_exhaustive()
    }
}

impl Observer {
    /// The sources and fonts of the nodes; known only on the leader.
    pub fn inventories(&self) -> &Inventories {
        &self.inventories
    }

    /// Every registered node; polls are only known on the leader. None in a process that only
    /// renders.
    pub fn nodes(&self) -> Vec<NodeView> {
        let Some(coordinator) = &self.coordinator else {
            return Vec::new();
        };
        let (now, live) = (Instant::now(), self.live.borrow().clone());
        let applied = coordinator.state();
        applied
            .nodes
            .values()
            .map(|info| {
                let polled = live
                    .nodes
                    .get(&info.id)
                    .filter(|node| node.incarnation == info.incarnation);
                NodeView {
                    id: info.id,
                    address: info.address.clone(),
                    gpu: info.gpu.clone(),
                    version: info.version.clone(),
                    slots: info.slots,
                    slots_free: polled.map_or(0, |node| node.free_slots),
                    attempts: polled.map_or(0, |node| node.held),
                    state: state_name(info.state, polled).to_owned(),
                    health: match health(self.timings, polled, now) {
                        // Its workers do not start.
                        Health::Live if polled.is_some_and(|node| !node.can_render) => {
                            Health::Suspect
                        }
                        health => health,
                    },
                    last_poll_age_millis: polled.map(|node| millis(node.last_poll, now)),
                    lease_expires_in_millis: polled
                        .and_then(|node| node.first_expiry)
                        .map(|expiry| millis(now, expiry)),
                }
            })
            .collect()
    }

    /// The supervision tree of this process; `None` if it has stopped.
    pub async fn tree(&self) -> Option<ActorNode> {
        match self.root.call(RootMsg::Tree, Some(TREE_LIMIT)).await {
            Ok(CallResult::Success(tree)) => Some(ActorNode {
                mailbox: crate::mailbox::depth(&self.root, RootMsg::Probe).await,
                ..tree
            }),
            Ok(CallResult::Timeout | CallResult::SenderError) | Err(_) => None,
        }
    }
}

fn state_name(state: NodeState, polled: Option<&LiveNode>) -> &'static str {
    match state {
        NodeState::Quarantined => "quarantined",
        NodeState::Draining => "draining",
        NodeState::Ready if polled.is_some_and(|node| node.is_draining) => "draining",
        NodeState::Ready => "ready",
    }
}

fn health(timings: Timings, polled: Option<&LiveNode>, now: Instant) -> Health {
    let Some(node) = polled else {
        return Health::Dead;
    };
    let quiet = now.saturating_duration_since(node.last_poll);
    if quiet <= timings.suspect {
        Health::Live
    } else if quiet <= timings.lease {
        Health::Suspect
    } else {
        Health::Dead
    }
}

fn millis(from: Instant, to: Instant) -> u64 {
    u64::try_from(to.saturating_duration_since(from).as_millis()).unwrap_or(u64::MAX)
}
