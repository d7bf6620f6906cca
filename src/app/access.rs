//! What a process is to its cluster, whichever roles it has: a coordinator of it, or one that finds the
//! coordinators elsewhere.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use actors::RootHandle;
use anyhow::{Context, ensure};
use cluster::ReadReplica;
use cluster::coordinator::{Coordinator, Identity, RenderNodeDirectory, SystemClock};
use cluster::replica::ReplicaOptions;

use crate::edge::Previewer;
use crate::internal::{Client, Credentials, Handshake};
use crate::roles::coordinator::{
    self, CoordinatorFacts, HttpWebhooks, InternalLink, InternalListener, PreviewRelay,
};
use crate::roles::edge::{Addresses, accept_each_other, secret_ids};
use crate::roles::ownership::{Ownership, takeover};
use crate::roles::render::{self, Places, RemoteLeader};
use crate::roles::{
    ClusterLog, CoordinatorList, LeaderRoute, OwnPreviews, PreviewSource, Processes,
    RelayedPreviews,
};
use crate::settings::{Role, Settings};

/// Between two tries of a coordinator to compare its secret with the leader's.
const SECRET_PAUSE: Duration = Duration::from_secs(2);

/// What the process is to its cluster.
#[derive(Debug)]
pub(super) struct ClusterAccess {
    pub(super) cluster_id: String,
    /// `None`: it only renders.
    pub(super) log: Option<ClusterLog>,
    /// That of its data directory; `None`: it keeps nothing there.
    pub(super) identity: Option<Identity>,
    pub(super) internal: Option<InternalListener>,
    /// The ids of `cluster.secret` and of those before it.
    secrets: Vec<String>,
    /// The way to a leader in another process, where there can be one.
    pub(super) leader: Option<RemoteLeader>,
    pub(super) client: Option<Client>,
    /// `None`: this process is a coordinator.
    coordinators: Option<CoordinatorList>,
    /// Held by a process that renders and is no coordinator.
    _directory: Option<RenderNodeDirectory>,
}

impl ClusterAccess {
    /// That of a coordinator: waits until it belongs to a cluster with a leader.
    pub(super) async fn of_coordinator(
        settings: &Settings,
        data_dir: &Path,
        addresses: Addresses,
        on_bound: fn(),
    ) -> anyhow::Result<Self> {
        let internal = InternalListener::start(settings).await?;
        on_bound();
        let api = addresses.first();
        let coordinator = coordinator::open(settings, data_dir, internal.as_ref(), api).await?;
        tokio::select! {
            joined = coordinator::wait_for_cluster(&coordinator) => joined?,
            reason = takeover::while_starting(settings, &coordinator.identity().cluster_id) => {
                coordinator.shutdown().await;
                anyhow::bail!(reason);
            }
        }
        let has_keys = !coordinator.state().keys.is_empty();
        if coordinator.is_alone() && !addresses.access(settings).may_start(has_keys) {
            coordinator.shutdown().await;
            anyhow::bail!(
                "{api} is reachable from other machines and no API key exists. Create one \
                 first: `framelane keys create --data-dir {}` (add `--admin` for a key that can \
                 create others). Or set auth.required = false to allow unauthenticated access",
                settings.data_dir.display()
            );
        }
        let client = internal.as_ref().map(|internal| internal.client.clone());
        let leader = client.as_ref().map(|client| {
            let places = Places::Known(coordinator.clone());
            RemoteLeader::new(client.only(Role::Coordinator), places)
        });
        Ok(Self {
            cluster_id: coordinator.identity().cluster_id.clone(),
            identity: Some(coordinator.identity().clone()),
            log: Some(ClusterLog::Member(coordinator)),
            internal,
            secrets: secret_ids(&settings.cluster),
            leader,
            client,
            coordinators: None,
            _directory: None,
        })
    }

    /// That of a process whose coordinators are elsewhere: waits for one of them, and takes over what
    /// it has to share with them.
    pub(super) async fn elsewhere(
        settings: &mut Settings,
        data_dir: &Path,
    ) -> anyhow::Result<Self> {
        let credentials = Credentials::load(&settings.cluster).await?;
        let credentials = credentials.context("cluster.certificates is not set")?;
        let handshake = Handshake::default();
        let client = Client::new(credentials, handshake.clone());
        let coordinators = CoordinatorList::open(data_dir, &settings.cluster.peers);
        let peers = coordinators.addresses();
        tracing::info!(?peers, "connecting to a coordinator");
        let places = Places::listed(peers.clone());
        let leader = RemoteLeader::new(client.only(Role::Coordinator), places);
        let welcome = leader.welcome().await;
        settings.adopt(welcome.settings);
        let directory = if settings.runs(Role::Render) {
            Some(RenderNodeDirectory::open(data_dir, &welcome.cluster).await?)
        } else {
            None
        };
        handshake.join(&welcome.cluster)?;
        let secrets = secret_ids(&settings.cluster);
        let log = if settings.runs(Role::Edge) {
            if let Some(facts) = leader.coordinators().await {
                ensure_same_secret(&secrets, &facts)?;
            }
            let replica = ReadReplica::open(ReplicaOptions {
                link: Arc::new(InternalLink::new(&client, &handshake, &settings.cluster)),
                peers,
                clock: Arc::new(SystemClock),
            });
            Some(ClusterLog::Replica(replica.await?))
        } else {
            None
        };
        Ok(Self {
            cluster_id: welcome.cluster,
            log,
            identity: directory.as_ref().map(|it| it.identity().clone()),
            internal: None,
            secrets,
            leader: Some(leader),
            client: Some(client),
            coordinators: Some(coordinators),
            _directory: directory,
        })
    }

    /// Checks that the process has the same objects as the others of its cluster, and that the cluster owns them.
    pub(super) async fn check_store(
        &self,
        ownership: &Ownership,
        settings: &Settings,
    ) -> anyhow::Result<()> {
        match &self.log {
            Some(ClusterLog::Member(coordinator)) => ownership.claim(coordinator, settings).await,
            _ => ownership.ensure_shared().await,
        }
    }

    pub(super) fn scratch(
        &self,
        settings: &Settings,
        data_dir: &Path,
        identity: &Identity,
    ) -> anyhow::Result<crate::worker::scratch::Scratch> {
        let open = || render::scratch(settings, data_dir, identity);
        let scratch = open().or_else(|error| match &self.log {
            // A directory takes a block: the log gives some of its own.
            Some(ClusterLog::Member(coordinator))
                if crate::store::fetch::is_full(&error) && coordinator.release_spare() =>
            {
                open()
            }
            _ => Err(error),
        });
        scratch.context("failed to create the scratch directory")
    }

    /// Waits until the leader, another coordinator, turns out to have another `cluster.secret` than this
    /// one, and returns that as the reason to end: nobody else could open or accept what is sealed and
    /// signed here.
    pub(super) async fn other_secret(&self) -> String {
        let (Some(ClusterLog::Member(own)), Some(leader)) = (&self.log, &self.leader) else {
            return std::future::pending().await;
        };
        loop {
            if !own.leads()
                && let Some(facts) = leader.coordinators().await
            {
                match ensure_same_secret(&self.secrets, &facts) {
                    Ok(()) => return std::future::pending().await,
                    Err(problem) => return problem.to_string(),
                }
            }
            tokio::time::sleep(SECRET_PAUSE).await;
        }
    }

    /// Keeps up with who the coordinators are, for ever.
    pub(super) fn follow_coordinators(&self) -> Option<impl Future<Output = ()> + use<>> {
        let leader = self.leader.clone()?;
        Some(self.coordinators.clone()?.follow(leader))
    }

    /// A link to the coordinators for health probes. Its client has joined the cluster already.
    pub(super) fn probe_link(&self, settings: &Settings) -> Option<InternalLink> {
        Some(InternalLink::new(
            self.client.as_ref()?,
            &Handshake::default(),
            &settings.cluster,
        ))
    }

    /// Where this process reports to the leader.
    pub(super) fn route(&self, processes: &Processes) -> Option<LeaderRoute> {
        match (&self.log, &self.leader) {
            (Some(log), _) => {
                let (log, client) = (log.clone(), self.client.clone());
                Some(LeaderRoute::Log(log, client, processes.clone()))
            }
            (None, Some(leader)) => Some(LeaderRoute::Leader(leader.clone())),
            (None, None) => None,
        }
    }

    /// Draws the previews of this process's clients: by its own node if it has one.
    pub(super) fn previewer(
        &self,
        own: Option<OwnPreviews>,
        log: &ClusterLog,
        relay: &PreviewRelay,
    ) -> Arc<dyn Previewer> {
        Arc::new(RelayedPreviews {
            own: own.zip(self.identity.as_ref().map(|identity| identity.node_id)),
            log: log.clone(),
            client: self.client.clone(),
            relay: relay.clone(),
        })
    }

    /// Where this process's node gets the previews of other servers; `None`: there are none.
    pub(super) fn preview_source(&self, relay: &PreviewRelay) -> Option<PreviewSource> {
        Some(PreviewSource {
            node: self.identity.as_ref()?.node_id,
            log: self.log.clone(),
            relay: relay.clone(),
            leader: self.leader.clone()?,
        })
    }

    /// How operators find this machine.
    pub(super) fn address(&self, settings: &Settings, addresses: Addresses) -> String {
        if self.log.is_some() {
            return addresses.first().to_string();
        }
        let advertise = &settings.cluster.advertise;
        if advertise.is_empty() {
            return crate::roles::machine_name();
        }
        advertise.clone()
    }

    pub(super) async fn start_actors(
        &self,
        settings: &Settings,
        node: Option<actors::NodeConfig>,
        webhooks: &HttpWebhooks,
    ) -> anyhow::Result<Option<RootHandle>> {
        let timings = render::timings(settings);
        if let Some(ClusterLog::Member(coordinator)) = &self.log {
            let log = ClusterLog::Member(coordinator.clone());
            let config = leader_config(settings, coordinator);
            let ports = actors::Ports {
                coordinator: log.port(),
                webhooks: Arc::new(webhooks.clone()),
                clock: Arc::new(log),
                elsewhere: self.leader.clone().map(|leader| Arc::new(leader) as _),
            };
            return Ok(Some(actors::start(config, ports, node).await?));
        }
        match (node, self.leader.clone()) {
            (Some(node), Some(leader)) => Ok(Some(
                actors::start_node(node, Arc::new(leader), timings).await?,
            )),
            _ => Ok(None),
        }
    }
}

fn ensure_same_secret(own: &[String], others: &CoordinatorFacts) -> anyhow::Result<()> {
    ensure!(
        accept_each_other(own, &others.secrets),
        "cluster.secret differs from the coordinators': they would reject URLs signed here and \
         fail to decrypt webhook secrets. Set the same value on all edges and coordinators"
    );
    Ok(())
}

fn leader_config(settings: &Settings, coordinator: &Coordinator) -> actors::Config {
    actors::Config {
        node: coordinator.identity().node_id,
        incarnation: coordinator.identity().incarnation,
        concurrent_per_workspace: settings.limits.concurrent_per_workspace,
        webhooks: settings.webhooks.schedule(),
        timings: render::timings(settings),
    }
}
