//! The process's place in the internal network: its listener, and its client.

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};

use anyhow::Context;
use cluster::coordinator::{MemberService, Others};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use super::leader_view::{self, ViewSource};
use super::members::{self, InternalLink};
use super::node_routes::{self, Nodes};
use super::preview_relay::{self, RelayPlace};
use crate::internal::{Client, Credentials, Handshake, serve};
use crate::roles::drift;
use crate::roles::processes::{self, Reports};
use crate::settings::{Cluster, Settings};

/// A listener that is served. Other coordinators are answered from the beginning, because they may
/// have to form a cluster with this one; render nodes once the process has started.
#[derive(Debug)]
pub(crate) struct InternalListener {
    /// Where it listens.
    pub(crate) address: SocketAddr,
    /// Calls other processes.
    pub(crate) client: Client,
    handshake: Handshake,
    service: MemberService,
    pub(crate) nodes: Arc<OnceLock<Nodes>>,
    known: Arc<OnceLock<ViewSource>>,
    reports: Arc<OnceLock<Reports>>,
    previews: Arc<OnceLock<RelayPlace>>,
    stop: CancellationToken,
    serving: JoinHandle<()>,
}

impl InternalListener {
    /// Serves `cluster.listen`; `None` if the settings have neither certificates nor a secret.
    ///
    /// # Errors
    /// When these cannot be used, or the address cannot be had.
    pub(crate) async fn start(settings: &Settings) -> anyhow::Result<Option<Self>> {
        let settings_route = drift::routes(settings);
        let settings = &settings.cluster;
        let Some(credentials) = Credentials::load(settings).await? else {
            return Ok(None);
        };
        let listener = TcpListener::bind(settings.listen)
            .await
            .with_context(|| format!("failed to listen on {} (cluster.listen)", settings.listen))?;
        let address = listener.local_addr()?;
        let handshake = Handshake::default();
        let service = MemberService::default();
        let (nodes, known) = (Arc::default(), Arc::default());
        let (reports, previews) = (Arc::default(), Arc::default());
        let router = members::routes(service.clone())
            .merge(settings_route)
            .merge(node_routes::routes(Arc::clone(&nodes)))
            .merge(leader_view::routes(Arc::clone(&known)))
            .merge(processes::routes(Arc::clone(&reports)))
            .merge(preview_relay::routes(Arc::clone(&previews)));
        let client = Client::new(credentials.clone(), handshake.clone());
        let stop = CancellationToken::new();
        let serving = serve(
            listener,
            router,
            credentials,
            handshake.clone(),
            stop.clone(),
        );
        Ok(Some(Self {
            address,
            client,
            handshake,
            service,
            nodes,
            known,
            reports,
            previews,
            stop,
            serving: tokio::spawn(serving),
        }))
    }

    /// What a coordinator needs for others.
    pub(crate) fn others(&self, settings: &Cluster) -> Others {
        let expected = match settings.bootstrap_expect {
            0 => settings.peers.len(),
            expected => usize::try_from(expected).unwrap_or(usize::MAX),
        };
        Others {
            link: Arc::new(InternalLink::new(&self.client, &self.handshake, settings)),
            service: self.service.clone(),
            peers: settings.peers.clone(),
            expected,
        }
    }

    /// Answers render nodes and questions for what the leader knows, from now on.
    pub(crate) fn open(
        &self,
        nodes: Nodes,
        known: ViewSource,
        reports: Reports,
        previews: RelayPlace,
    ) {
        // They are set once.
        let _ = self.nodes.set(nodes);
        let _ = self.known.set(known);
        let _ = self.reports.set(reports);
        let _ = self.previews.set(previews);
    }

    /// Whether nobody is served any more.
    pub(crate) fn has_ended(&self) -> bool {
        self.serving.is_finished()
    }

    /// Ends it. The coordinator must have stopped: a member that others cannot reach, and that can
    /// still reach them, would only disturb them.
    pub(crate) async fn stop(self) {
        self.stop.cancel();
        if let Err(error) = self.serving.await {
            tracing::error!(%error, "the internal listener failed");
        }
    }
}

/// Where others reach the listener at `address`: `cluster.advertise`, or else the address itself, or
/// this machine's name if it listens on all of its addresses.
pub(crate) fn advertised(settings: &Cluster, address: SocketAddr) -> String {
    if !settings.advertise.is_empty() {
        return settings.advertise.clone();
    }
    if address.ip().is_unspecified() {
        return format!("{}:{}", crate::roles::machine_name(), address.port());
    }
    address.to_string()
}
