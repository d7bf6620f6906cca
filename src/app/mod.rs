//! Puts a process together from its [roles](crate::roles): the only access that constructs adapters
//! and hands them to those who use them.

mod access;
pub mod backup;
mod data_dir;
mod deliveries;
pub mod keys;
mod raft_runtime;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use actors::{ProgressBoard, RootHandle};
use anyhow::{Context, ensure};
use cluster::Coordinator;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::edge::{self, Edge};
use crate::roles::clock_jumps::ClockJumps;
use crate::roles::coordinator::{self, HttpWebhooks, InternalListener, LeaderSight, PreviewRelay};
use crate::roles::drift::Drift;
use crate::roles::edge::workbooks::Converter;
use crate::roles::edge::{Addresses, Listeners, ProcessObserver};
use crate::roles::ownership::{Ownership, presence};
use crate::roles::render::{self, Lifetime, Workers};
use crate::roles::{
    ClusterLog, OwnPreviews, OwnProcess, Processes, draw_for_others, report_to_leader, resources,
    storage,
};
use crate::settings::{Role, Settings};
use crate::store::PromptStore;
use crate::telemetry::metrics::Exposition;
use crate::worker::scratch::sweep_scratch;
use crate::worker::settings::WorkerSettings;
use access::ClusterAccess;

pub use crate::roles::composition_limits;

/// How often the listeners are looked at.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// How long a start waits for the sizes of files that framelane has on its disks.
const MEASURING: Duration = Duration::from_secs(1);

/// A running process, with any of the roles.
#[derive(Debug)]
pub struct App {
    addresses: Addresses,
    access: ClusterAccess,
    ownership: Ownership,
    actors: Option<RootHandle>,
    draining: CancellationToken,
    stopped: CancellationToken,
    servers: Vec<JoinHandle<()>>,
    background: Vec<JoinHandle<()>>,
    /// The task that draws the previews of other servers.
    relayed_previews: Option<JoinHandle<()>>,
}

impl App {
    /// Starts a server whose workers run `program`, with the arguments that this executable would get. For stand-ins
    /// of a decoder that was taken over.
    ///
    /// # Errors
    /// When a part cannot start: the message says which and why.
    pub async fn start_with_worker(settings: Settings, program: PathBuf) -> anyhow::Result<Self> {
        Box::pin(Self::start_for(Lifetime::Server, settings, program, || ())).await
    }

    /// Starts everything, and returns once the process does what its roles are for. `on_bound` is called once all
    /// listeners are bound, before any wait for the cluster.
    pub(crate) async fn start_for(
        lifetime: Lifetime,
        mut settings: Settings,
        program: PathBuf,
        on_bound: fn(),
    ) -> anyhow::Result<Self> {
        let data_dir = settings.create_data_dir()?;
        crate::roles::edge::raise_file_limit();
        // Bound first: a port that is taken must not cost a Raft election.
        let listeners = Listeners::bind(&settings).await?;
        let addresses = listeners.addresses;
        let exposition = Exposition::install()?;
        let (draining, stopped) = (CancellationToken::new(), CancellationToken::new());
        let mut servers = Vec::new();
        let is_ready = Arc::new(AtomicBool::new(false));
        let listeners = if settings.has_state() {
            Some(listeners)
        } else {
            let ready = Arc::clone(&is_ready);
            servers = listeners.serve_probes(&settings, exposition.clone(), ready, &stopped);
            None
        };

        let (access, workers) = if settings.runs(Role::Coordinator) {
            let check = Workers::check_if_needed(&program, &settings, &data_dir, lifetime);
            let joined = ClusterAccess::of_coordinator(&settings, &data_dir, addresses, on_bound);
            tokio::try_join!(raft_runtime::isolate(Box::pin(joined)), check)?
        } else {
            on_bound();
            let access = ClusterAccess::elsewhere(&mut settings, &data_dir).await?;
            let workers =
                Workers::check_if_needed(&program, &settings, &data_dir, lifetime).await?;
            (access, workers)
        };
        if let Some(identity) = &access.identity {
            sweep_scratch(&data_dir, identity.incarnation)
                .context("failed to clean the scratch directory")?;
        }
        if let Some(log) = &access.log {
            presence::ensure_directory(&settings, &log.state())?;
        }
        let objects = settings.objects_dir();
        let store_marks = storage::marks(&settings, &objects);
        let store = storage::open(&settings, &store_marks).await?;
        let ownership = Ownership::new(store, &access.cluster_id, &settings, access.log.as_ref());
        Box::pin(access.check_store(&ownership, &settings)).await?;
        let store = ownership.fenced();
        let jumps = ClockJumps::publish(&*store, Coordinator::last_clock_jump(&data_dir)).await;
        let jumps = jumps.context("failed to load the clock's jumps from the object store")?;
        let marks = storage::marks(&settings, &data_dir);
        let measured = [
            (store_marks, objects),
            (Arc::clone(&marks), data_dir.clone()),
        ];
        let mut measuring = tokio::spawn(storage::measure(measured));
        // A new server's files are counted at once, and it may have little room.
        let _ = tokio::time::timeout(MEASURING, &mut measuring).await;
        let mut background = vec![measuring];
        background.push(tokio::spawn(exposition.clone().keep_up(stopped.clone())));
        if access.log.is_some() {
            background.push(tokio::spawn(ownership.clone().watch(stopped.clone())));
        }
        background.extend(access.follow_coordinators().map(tokio::spawn));
        let fetcher = render::fetcher(&settings, &data_dir, &store, &marks)?;
        let libraries = workers.as_ref().map(Workers::libraries).unwrap_or_default();
        let (node, previews) = match (workers, &access.identity) {
            (Some(workers), Some(identity)) => {
                let scratch = access
                    .scratch(&settings, &data_dir, identity)?
                    .within(marks);
                let address = access.address(&settings, addresses);
                let (store, fetcher) = (Arc::clone(&store), Arc::clone(&fetcher));
                let (node, previews) =
                    workers.node(&settings, identity, address, store, fetcher, scratch)?;
                (Some(node), Some(OwnPreviews(Arc::new(previews))))
            }
            _ => (None, None),
        };
        // The subdirectories exist by now, and no work has started.
        data_dir::make_private(&data_dir, &settings.objects_dir());
        if let Some(ClusterLog::Member(member)) = &access.log {
            background.push(tokio::spawn(coordinator::report_jobs(member.clone())));
        }
        let gauges = resources::report(&settings, access.client.clone(), stopped.clone());
        background.push(tokio::spawn(gauges));
        let webhooks = HttpWebhooks::default();
        let actors = access.start_actors(&settings, node, &webhooks).await?;
        let inventories = actors
            .as_ref()
            .map(|actors| actors.observer().inventories().clone());
        let relay = PreviewRelay::new(
            inventories.unwrap_or_default(),
            settings.cluster.node_wait_timeout,
        );
        let mut relayed_previews = None;
        if let (Some(own), Some(source)) = (&previews, access.preview_source(&relay)) {
            let drawing = draw_for_others(own.clone(), source, draining.clone());
            relayed_previews = Some(tokio::spawn(drawing));
        }
        let progress = actors.as_ref().map(RootHandle::progress);
        let progress = progress.unwrap_or_else(ProgressBoard::new);
        let processes = Processes::default();
        let own = OwnProcess::new(
            &settings,
            access.identity.as_ref().map(|identity| identity.node_id),
            access.address(&settings, addresses),
            actors.as_ref().map(RootHandle::observer),
        );
        let route = access.route(&processes);
        // Alone, it has nobody to report to.
        if let Some(route) = route.clone().filter(|_| access.client.is_some()) {
            let reporting = report_to_leader(own.clone(), route, stopped.clone());
            background.push(tokio::spawn(reporting));
        }
        if let (Some(log), Some(listeners), Some(route)) = (&access.log, listeners, route) {
            let seen = LeaderSight::default();
            let drift = Drift::new(&settings, log.clone(), access.client.as_ref(), jumps);
            background.push(tokio::spawn(
                drift.clone().watch(Arc::clone(&store), stopped.clone()),
            ));
            let observer = ProcessObserver::new(
                log.clone(),
                actors.as_ref(),
                progress.clone(),
                libraries,
                seen.clone(),
                own,
                route,
            )
            .with_drift(drift.clone());
            let probes = observer.health.clone().watch(
                log.clone(),
                access.probe_link(&settings),
                stopped.clone(),
            );
            background.push(tokio::spawn(probes));
            let keeps_data = matches!(log, ClusterLog::Member(_));
            let sealer = crate::roles::edge::sealer(&settings.cluster, &data_dir)?;
            let parts = edge::Parts {
                coordinator: log.port(),
                observer: Arc::new(observer),
                previewer: access.previewer(previews, log, &relay),
                workbooks: Arc::new(Converter {
                    sandbox: render::sandbox_mode(&settings),
                    ..Converter::new(program)
                }),
                store: Arc::new(PromptStore(Arc::clone(&store))),
                clock: Arc::new(log.clone()),
                config: crate::roles::edge::config(&settings, &data_dir, keeps_data, addresses)?,
                sealer: sealer.clone(),
                guard: settings.media.guard(),
                draining: draining.clone(),
                exposition,
            };
            let edge = Edge::new(parts, &crate::roles::fonts::library(&settings).into())?;
            webhooks.attach(&edge);
            if let Some(client) = &access.client {
                let client = client.clone();
                let follow = coordinator::follow_leader(
                    log.clone(),
                    client,
                    progress,
                    seen,
                    stopped.clone(),
                );
                background.push(tokio::spawn(follow));
            }
            if let ClusterLog::Member(coordinator) = log {
                if let (Some(internal), Some(actors)) = (&access.internal, &actors) {
                    coordinator::serve_others(
                        &settings,
                        internal,
                        coordinator,
                        &store,
                        actors,
                        &processes,
                        &relay,
                    );
                }
                background.extend(coordinator::start_duties(
                    &settings,
                    coordinator,
                    drift,
                    &ownership,
                    fetcher,
                    sealer,
                    &stopped,
                ));
            }
            background.push(tokio::spawn(edge::feed_batches(
                edge.clone(),
                stopped.clone(),
            )));
            let memory = edge::remember_jobs(edge.clone(), stopped.clone());
            background.push(tokio::spawn(memory));
            let forgetting = edge::forget_jobs(edge.clone(), stopped.clone());
            background.push(tokio::spawn(forgetting));
            let changes = edge::publish_changes(edge.clone(), stopped.clone());
            background.push(tokio::spawn(changes));
            let key_use = edge::record_key_use(edge.clone(), stopped.clone());
            background.push(tokio::spawn(key_use));
            let acts = edge::record_acts(edge.clone(), stopped.clone());
            background.push(tokio::spawn(acts));
            servers = listeners.serve(&settings, &edge, &stopped);
            if log.state().keys.is_empty() {
                crate::roles::edge::warn_of_no_key(&settings, addresses, &log.state());
            }
        }
        let mut app = Self {
            addresses,
            access,
            ownership,
            actors,
            draining,
            stopped,
            servers,
            background,
            relayed_previews,
        };
        app.wait_for_registration().await?;
        is_ready.store(true, Ordering::Relaxed);
        tracing::info!(address = %addresses.first(), roles = ?settings.roles, "serving");
        for (name, url) in app.pages() {
            tracing::info!("{name}: {url}");
        }
        Ok(app)
    }

    /// A process that only renders does nothing before the cluster has accepted it.
    async fn wait_for_registration(&mut self) -> anyhow::Result<()> {
        let (None, Some(leader)) = (&self.access.log, &self.access.leader) else {
            return Ok(());
        };
        let registered = leader.registered().await;
        if registered.is_err()
            && let Some(actors) = self.actors.take()
        {
            actors.stop().await;
        }
        registered.map_err(anyhow::Error::msg)
    }

    /// Makes an API key of `workspace` and gives it.
    ///
    /// # Errors
    /// When it cannot be committed, or this process only renders.
    pub async fn make_key(&self, workspace: &str) -> anyhow::Result<String> {
        let drawn = edge::draw_key(Some(workspace.to_owned()), String::new());
        let log = self
            .access
            .log
            .as_ref()
            .context("cannot create an API key on a render-only node")?;
        keys::propose(&*log.port(), drawn).await
    }

    /// The line that scripts wait for: `listening`, with its addresses, from a process that serves
    /// an API, `ready` from one that only renders.
    pub fn listening_line(&self) -> String {
        let admin = crate::roles::edge::url(self.addresses.admin);
        let event = match self.access.log {
            Some(_) => "listening",
            None => "ready",
        };
        let mut line = serde_json::json!({"event": event, "admin": admin});
        if let Some(address) = self.addresses.edge {
            line["edge"] = crate::roles::edge::url(address).into();
        }
        if let Some(internal) = &self.access.internal {
            line["cluster"] = internal.address.to_string().into();
        }
        if let Some(identity) = &self.access.identity {
            line["node"] = identity.node_id.0.into();
        }
        for (name, url) in self.pages() {
            line[name] = url.into();
        }
        line.to_string()
    }

    /// The names and URLs of the web pages that this process serves.
    fn pages(&self) -> impl Iterator<Item = (&'static str, String)> {
        let admin = self.access.log.as_ref().map(|_| self.addresses.admin);
        let pages = [
            ("console", admin, "/admin"),
            ("playground", self.addresses.edge, "/play"),
        ];
        pages.into_iter().filter_map(|(name, address, path)| {
            Some((name, crate::roles::edge::url(address?) + path))
        })
    }

    /// Where the API is, on this machine; without the edge role, that of operators.
    pub fn base_url(&self) -> String {
        crate::roles::edge::url(self.addresses.first())
    }

    /// Waits until a part has failed for good, or the cluster has dismissed this process or lost its store, and
    /// returns the reason. The process must then end.
    pub async fn failed(&mut self) -> String {
        let log = async {
            match &self.access.log {
                Some(ClusterLog::Member(coordinator)) => {
                    format!("the coordinator failed: {}", coordinator.failed().await)
                }
                Some(ClusterLog::Replica(replica)) => replica.failed().await,
                None => std::future::pending().await,
            }
        };
        let listeners = async {
            let internal = self.access.internal.as_ref();
            while !self.servers.iter().any(JoinHandle::is_finished)
                && !internal.is_some_and(InternalListener::has_ended)
            {
                tokio::time::sleep(LOOK_EVERY).await;
            }
        };
        let actors = async {
            match &mut self.actors {
                Some(actors) => actors.failed().await,
                None => std::future::pending().await,
            }
        };
        let dismissed = async {
            match (&self.access.log, &self.access.leader) {
                // The node of a coordinator is known by its log.
                (Some(ClusterLog::Member(_)), _) | (_, None) => std::future::pending().await,
                (_, Some(leader)) => leader.dismissed().await,
            }
        };
        tokio::select! {
            reason = log => reason,
            () = listeners => "a listener stopped unexpectedly".to_owned(),
            reason = self.access.other_secret() => reason,
            reason = self.ownership.lost() => reason,
            () = actors => "an actor failed repeatedly".to_owned(),
            reason = dismissed => reason,
        }
    }

    /// Stops admitting, lets running work end within `grace`, and stops.
    pub async fn stop(self, grace: Duration) {
        self.draining.cancel();
        let began = Instant::now();
        if let Some(actors) = &self.actors {
            actors.drain(grace).await;
        }
        if let Some(mut previews) = self.relayed_previews {
            let left = grace.saturating_sub(began.elapsed());
            if tokio::time::timeout(left, &mut previews).await.is_err() {
                previews.abort();
            }
        }
        self.stopped.cancel();
        for server in self.servers {
            // It gives connections two seconds, then cuts them.
            if let Err(error) = server.await {
                tracing::error!(%error, "a listener failed");
            }
        }
        for task in self.background {
            task.abort();
        }
        // Answers the polls that render nodes have open.
        if let Some(actors) = self.actors {
            actors.stop().await;
        }
        self.ownership.finish().await;
        match &self.access.log {
            Some(ClusterLog::Member(coordinator)) => coordinator.shutdown().await,
            Some(ClusterLog::Replica(replica)) => replica.shutdown(),
            None => {}
        }
        if let Some(internal) = self.access.internal {
            internal.stop().await;
        }
    }
}

/// Has links signed with a fresh key from the next start on, and gives the key's id. Links of
/// the keys before it stay good unless these are to be forgotten.
///
/// # Errors
/// When the data directory cannot be written, or its keys cannot be read.
pub fn rotate_signing_key(settings: &Settings, forget: bool) -> anyhow::Result<String> {
    settings.create_data_dir()?;
    ensure!(
        settings.cluster.secret.is_empty(),
        "URLs are signed with cluster.secret: to rotate it, set a new value and add the old one \
         to cluster.previous_secrets"
    );
    crate::roles::edge::rotate_signing_key(&settings.data_dir, forget)
}

/// The settings of workers on this machine that belong to no server.
pub fn worker_settings(settings: &Settings) -> WorkerSettings {
    render::worker_settings(settings, &settings.data_dir)
}
