//! What the edge may see of this process: the actors and the raft group, in the edge's types.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use actors::{ActorNode, Health, ProgressBoard, RootHandle};
use cluster::coordinator::ChangeError;
use cluster::model::{JobId, LogTime, NodeId};
use futures::FutureExt;
use futures::future::BoxFuture;
use serde_json::json;
use tokio::sync::broadcast;

use super::node_differences::Fleet;
use crate::edge::{
    ActorBody, NodeDetails, NodeHealth, NodeSight, ObservedProgress, Observer, RaftBody,
};
use crate::roles::coordinator::{LeaderSight, NODE_DETAILS};
use crate::roles::drift::{Differences, Drift};
use crate::roles::processes::ProcessReport;
use crate::roles::{ClusterLog, GroupHealth, LeaderRoute, OwnProcess};
use crate::settings::Role;
use crate::worker::fingerprint::InstalledLibraries;

/// This process and its cluster, as the edge sees them.
#[derive(Debug)]
pub(crate) struct ProcessObserver {
    log: ClusterLog,
    /// `None`: the process only serves the API.
    actors: Option<actors::Observer>,
    progress: ProgressBoard,
    libraries: Arc<InstalledLibraries>,
    /// What a leader in another process reported.
    seen: LeaderSight,
    own: OwnProcess,
    route: LeaderRoute,
    pub(crate) health: GroupHealth,
    drift: Option<Drift>,
}

impl ProcessObserver {
    /// `progress` shows active renders, here or in the process that leads.
    pub(crate) fn new(
        log: ClusterLog,
        actors: Option<&RootHandle>,
        progress: ProgressBoard,
        libraries: Arc<InstalledLibraries>,
        seen: LeaderSight,
        own: OwnProcess,
        route: LeaderRoute,
    ) -> Self {
        Self {
            log,
            actors: actors.map(RootHandle::observer),
            progress,
            libraries,
            seen,
            own,
            route,
            health: GroupHealth::default(),
            drift: None,
        }
    }

    /// The same, which also reports the comparison of the coordinators' settings.
    pub(crate) fn with_drift(mut self, drift: Drift) -> Self {
        self.drift = Some(drift);
        self
    }
}

/// The nodes as their polls show them, in the edge's types.
pub(crate) fn sights(actors: &actors::Observer) -> BTreeMap<NodeId, NodeSight> {
    let views = actors.nodes().into_iter();
    views
        .map(|view| {
            let health = match view.health {
                Health::Live => NodeHealth::Live,
                Health::Suspect => NodeHealth::Suspect,
                Health::Dead => NodeHealth::Dead,
            };
            let sight = NodeSight {
                health,
                busy_slots: view.slots.saturating_sub(view.slots_free),
                lease_expires_in_ms: view.lease_expires_in_millis.unwrap_or(0),
                cache_bytes: actors.inventories().of(view.id).cache_bytes,
            };
            (view.id, sight)
        })
        .collect()
}

impl Observer for ProcessObserver {
    fn progress(&self, job: JobId) -> Option<ObservedProgress> {
        let progress = self.progress.get(job)?;
        Some(ObservedProgress {
            frames_done: progress.frames_done,
            fraction: progress.fraction,
            fps: progress.fps,
            eta_seconds: progress.eta_seconds,
        })
    }

    fn progress_changes(&self) -> broadcast::Receiver<JobId> {
        self.progress.subscribe()
    }

    fn nodes(&self) -> BTreeMap<NodeId, NodeSight> {
        match &self.actors {
            Some(actors) if self.log.leads() => sights(actors),
            _ => self.seen.nodes(),
        }
    }

    fn actors(&self) -> BoxFuture<'static, ActorBody> {
        let (own, route) = (self.own.clone(), self.route.clone());
        let status = self.log.raft_status();
        async move {
            let processes = crate::roles::all_processes(&own, &route).await;
            let mut state = json!({"cluster_id": status.cluster_id});
            if let Some(leader) = status.leader_id {
                state["leader"] = leader.0.into();
            }
            ActorBody {
                name: "cluster".to_owned(),
                kind: "cluster".to_owned(),
                state,
                restarts: 0,
                mailbox: None,
                children: processes.into_iter().map(process_body).collect(),
            }
        }
        .boxed()
    }

    fn servers(&self) -> u32 {
        match &self.route {
            LeaderRoute::Log(log, _, processes) if log.leads() => processes.edges(),
            _ => self.seen.edges(),
        }
        .max(1)
    }

    fn add_member(&self, address: String) -> BoxFuture<'static, Result<(), ChangeError>> {
        let log = self.log.clone();
        async move { log.add_member(&address).await }.boxed()
    }

    fn remove_member(&self, id: NodeId) -> BoxFuture<'static, Result<(), ChangeError>> {
        let log = self.log.clone();
        async move { log.remove_member(id).await }.boxed()
    }

    fn clock_note(&self) -> Option<String> {
        self.log.clock_note().map(|note| note.to_string())
    }

    fn libraries_note(&self) -> Option<String> {
        self.libraries.replaced()
    }

    fn differing_settings(&self) -> Differences {
        self.drift.iter().flat_map(Drift::differences).collect()
    }

    fn artifact_retention(&self) -> Option<Duration> {
        Some(self.drift.as_ref()?.ages().artifacts)
    }

    fn asset_expiry(&self, start: LogTime) -> Option<LogTime> {
        Some(self.drift.as_ref()?.asset_expiry(start))
    }

    fn raft(&self) -> RaftBody {
        self.health.describe(&self.log.raft_status())
    }

    fn node_details(&self) -> BoxFuture<'static, BTreeMap<u64, NodeDetails>> {
        let own = self
            .actors
            .as_ref()
            .filter(|_| self.log.leads())
            .map(node_details);
        let route = self.route.clone();
        let details = async move {
            let (None, LeaderRoute::Log(log, Some(client), _)) = (&own, route) else {
                return own;
            };
            let (client, leader) = (client.only(Role::Coordinator), log.leader_elsewhere()?);
            let response = client.call(
                &leader,
                NODE_DETAILS,
                bytes::Bytes::new(),
                Duration::from_secs(1),
            );
            serde_json::from_slice(&response.await.ok()?).ok()
        };
        details.map(Option::unwrap_or_default).boxed()
    }
}

/// What the nodes have announced to this process.
pub(crate) fn node_details(actors: &actors::Observer) -> BTreeMap<u64, NodeDetails> {
    let nodes = actors
        .nodes()
        .into_iter()
        .map(|node| (actors.inventories().of(node.id), node));
    let nodes: Vec<_> = nodes
        .filter(|(inventory, _)| !inventory.name.is_empty())
        .collect();
    let live = nodes.iter().filter(|(_, node)| node.health != Health::Dead);
    let live: Vec<_> = live
        .map(|(inventory, node)| (node.id, &**inventory))
        .collect();
    let fleet = Fleet::of(&live);
    let details = nodes.iter().map(|(inventory, node)| {
        let services = inventory
            .services
            .iter()
            .filter(|_| node.health == Health::Live);
        let outages = services
            .filter_map(|(name, service)| Some((name.clone(), service.waiting_reason.clone()?)));
        let details = NodeDetails {
            outages: outages.collect(),
            name: inventory.name.clone(),
            backend: inventory.backend.clone(),
            warnings: fleet.warnings(inventory),
            speech_model: inventory.speech_model.clone(),
            capabilities: inventory.capabilities.iter().cloned().collect(),
            missing_fonts: fleet.missing_fonts(inventory),
        };
        (node.id.0, details)
    });
    details.collect()
}

fn process_body(process: ProcessReport) -> ActorBody {
    let mut state = json!({"roles": process.roles, "version": process.version});
    if let Some(node) = process.node {
        state["node"] = node.0.into();
    }
    ActorBody {
        name: process.address,
        kind: "process".to_owned(),
        state,
        restarts: 0,
        mailbox: None,
        children: process.actors.into_iter().map(actor_body).collect(),
    }
}

fn actor_body(node: ActorNode) -> ActorBody {
    ActorBody {
        name: node.name,
        kind: node.kind,
        state: serde_json::json!(node.state),
        restarts: node.restarts,
        mailbox: node.mailbox,
        children: node.children.into_iter().map(actor_body).collect(),
    }
}
