//! The coordinator role: a member of the raft group, what others ask of it, and the work of the one
//! that leads.

mod assets;
mod event_bodies;
mod internal_listener;
mod janitor;
mod job_log;
mod leader_view;
mod members;
mod node_routes;
mod orphans;
mod pending_uploads;
mod policy;
mod preview_relay;
mod resealing;
mod rounds;
mod source_marks;

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use actors::RootHandle;
use actors::ports::{Clock, Coordinator as CoordinatorPort};
use cluster::coordinator::{Coordinator, Options, Others, ReadError, SystemClock};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use self::policy::{ClusterPolicy, Policy};
use crate::roles::drift::Drift;
use crate::roles::edge::secret_ids;
use crate::roles::ownership::Ownership;
use crate::roles::processes::Reports;
use crate::roles::{ClusterLog, Processes};
use crate::settings::Settings;
use crate::store::ObjectStore;
use crate::store::fetch::Fetcher;
use crate::webhook::Sealer;

pub use framelane_edge::HttpWebhooks;
pub(crate) use internal_listener::{InternalListener, advertised};
pub(crate) use job_log::report_jobs;
pub(crate) use leader_view::{LeaderSight, NODE_DETAILS, ViewSource, follow as follow_leader};
pub(crate) use members::InternalLink;
pub(crate) use node_routes::{
    CLUSTER, COORDINATORS, CoordinatorFacts, INVENTORY, Nodes, POLL, REGISTER, STANDING, Welcome,
};
pub(crate) use preview_relay::{
    ABANDONED as PREVIEW_ABANDONED, DEMAND as PREVIEW_DEMAND, DRAW as PREVIEW_DRAW,
    DRAWN as PREVIEW_DRAWN, Drawn, LIMIT as PREVIEW_LIMIT, PreviewRelay, RelayPlace, Relayed,
    TAKE as PREVIEW_TAKE, Taken, takes_work,
};
pub(crate) use rounds::Rounds;

/// Opens the member kept in `data_dir`, which others reach through `internal`. `api` is where this
/// process serves its API.
///
/// # Errors
/// When the directory cannot be used, or the cluster refuses the process.
pub(crate) async fn open(
    settings: &Settings,
    data_dir: &Path,
    internal: Option<&InternalListener>,
    api: SocketAddr,
) -> anyhow::Result<Coordinator> {
    let advertise = match internal {
        Some(internal) => advertised(&settings.cluster, internal.address),
        None => api.to_string(),
    };
    let others = internal.map(|internal| internal.others(&settings.cluster));
    open_with(settings, data_dir, advertise, others).await
}

/// Opens the member kept in `data_dir` while nothing serves it.
///
/// # Errors
/// As [`open`].
pub(crate) async fn open_alone(
    settings: &Settings,
    data_dir: &Path,
) -> anyhow::Result<Coordinator> {
    let advertise = settings.edge.listen.to_string();
    open_with(settings, data_dir, advertise, None).await
}

async fn open_with(
    settings: &Settings,
    data_dir: &Path,
    advertise: String,
    others: Option<Others>,
) -> anyhow::Result<Coordinator> {
    let options = Options {
        data_dir: data_dir.to_owned(),
        advertise,
        node_id: None,
        clock: Arc::new(SystemClock),
        accept_clock: settings.accept_clock,
        log_reserve: settings.storage.log_reserve.as_u64(),
        others,
    };
    Ok(Coordinator::open(options).await?)
}

/// Waits until applied state here is that of a cluster with a leader.
///
/// # Errors
/// Why that will never be.
pub(crate) async fn wait_for_cluster(coordinator: &Coordinator) -> anyhow::Result<()> {
    let caught_up = async {
        let mut is_waiting = false;
        while let Err(error) = coordinator.read().await {
            anyhow::ensure!(
                error != ReadError::Stopped,
                "the coordinator stopped during startup"
            );
            if !std::mem::replace(&mut is_waiting, true) {
                tracing::warn!(%error, "waiting for a quorum of coordinators");
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Ok(())
    };
    tokio::select! {
        caught_up = caught_up => caught_up,
        reason = coordinator.failed() => anyhow::bail!(reason),
    }
}

/// Answers render nodes and other servers from now on.
pub(crate) fn serve_others(
    settings: &Settings,
    internal: &InternalListener,
    coordinator: &Coordinator,
    store: &Arc<dyn ObjectStore>,
    actors: &RootHandle,
    processes: &Processes,
    relay: &PreviewRelay,
) {
    let identity = coordinator.identity();
    let welcome = Welcome {
        cluster: identity.cluster_id.clone(),
        settings: settings.shared(),
    };
    let nodes = Nodes::new(
        actors.leader(),
        Arc::clone(store),
        welcome,
        Box::new({
            let coordinator = coordinator.clone();
            let secrets = secret_ids(&settings.cluster);
            move || CoordinatorFacts {
                addresses: coordinator.raft_status().addresses(),
                secrets: secrets.clone(),
            }
        }),
        identity.node_id,
    );
    let known = ViewSource {
        actors: actors.observer(),
        progress: actors.progress(),
        processes: processes.clone(),
    };
    let reports = Reports {
        log: ClusterLog::Member(coordinator.clone()),
        processes: processes.clone(),
    };
    let store = Arc::clone(store);
    actors
        .observer()
        .inventories()
        .read_needs_with(Box::new(move |request| {
            let store = Arc::clone(&store);
            crate::worker::host::offload(async move {
                let composition = crate::worker::host::stored_composition(&*store, &request).await;
                composition
                    .map(|composition| actors::Needs {
                        fonts: composition.font_families(),
                        encoders: composition.output_codecs().map(str::to_owned).collect(),
                    })
                    .unwrap_or_default()
            })
        }));
    let previews = RelayPlace {
        log: ClusterLog::Member(coordinator.clone()),
        relay: relay.clone(),
    };
    internal.open(nodes, known, reports, previews);
}

/// Starts what the leader does beside scheduling: it sweeps, erases, makes room, looks for uploads, and seals
/// secrets anew. Every coordinator runs it, and does nothing while another one leads.
pub(crate) fn start_duties(
    settings: &Settings,
    coordinator: &Coordinator,
    drift: Drift,
    ownership: &Ownership,
    fetcher: Arc<Fetcher>,
    sealer: Sealer,
    stop: &CancellationToken,
) -> Vec<JoinHandle<()>> {
    let store = &ownership.fenced();
    let port: Arc<dyn CoordinatorPort> = Arc::new(coordinator.clone());
    let barrier = Arc::new(coordinator.clone());
    let clock: Arc<dyn Clock> = Arc::new(ClusterLog::Member(coordinator.clone()));
    let policy: Arc<dyn Policy> = Arc::new(ClusterPolicy {
        drift,
        ownership: ownership.clone(),
    });
    let assets = assets::AssetJanitor::new(
        Arc::clone(&port),
        Arc::clone(&clock),
        Arc::clone(store),
        Arc::clone(&policy),
    );
    let eraser = janitor::Eraser::new(
        Arc::clone(&port),
        Arc::clone(store),
        Arc::clone(&fetcher),
        barrier.clone(),
        Arc::clone(&policy),
        settings,
    );
    let relief = janitor::Relief::new(
        Arc::clone(&port),
        Arc::clone(&clock),
        Arc::clone(store),
        fetcher,
        barrier.clone(),
        Arc::clone(&policy),
        settings,
    );
    let janitor = janitor::Janitor::new(
        Arc::clone(&port),
        Arc::clone(&clock),
        Arc::clone(store),
        barrier,
        policy,
    );
    let resealing = resealing::run(Arc::clone(&port), sealer, stop.clone());
    let uploads = pending_uploads::run(port, Arc::clone(store), stop.clone());
    vec![
        tokio::spawn(assets::run(assets, stop.clone())),
        tokio::spawn(uploads),
        tokio::spawn(resealing),
        tokio::spawn(eraser.run(stop.clone())),
        tokio::spawn(janitor::run_relief(relief, stop.clone())),
        tokio::spawn(janitor::run(janitor, stop.clone())),
    ]
}
