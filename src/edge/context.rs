//! What every handler shares: the ports, the configuration, and small caches of immutable
//! things. Holds no truth: a process that loses all of it answers the same.

use std::ops::Deref;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant, UNIX_EPOCH};

use actors::ports::{Clock, Coordinator};
use axum::http::{HeaderMap, Uri, header, uri};
use cluster::State;
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{JobId, LogIndex};
use cluster::state::{Act, Job};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use ulid::Ulid;

use super::access::{ComingAsset, ComingRender, Limiter, Reservations, UsedKeys};
use super::admin::{self, JobMemory};
use super::batches::Inputs;
use super::body_memory::BodyMemory;
use super::changes::Watchers;
use super::config::EdgeConfig;
use super::details::DetailCache;
use super::error::{ApiError, Code};
use super::high_water::HighWater;
use super::memory::Memory;
use super::places::ConnectionPlaces;
use super::pool::Pool;
use super::ports::{Observer, Previewer};
use super::signing::Signer;
use super::workbooks::WorkbookConverter;
use super::write_probe::WriteProbe;
use crate::composition::{Json, Validated, Violation, validate_request};
use crate::render::text::{FontFiles, TextEngine};
use crate::store::ObjectStore;
use crate::store::fetch::Guard;
use crate::telemetry::metrics::{self, Exposition};
use crate::webhook::{KeyForm, Message, Reply, Sealer, Sender};

/// How long applied state may lag behind a commit this process just made.
const CATCH_UP: Duration = Duration::from_secs(2);

/// What the edge is built from.
pub struct Parts {
    /// Owns the jobs.
    pub coordinator: Arc<dyn Coordinator>,
    /// Sees the work going on.
    pub observer: Arc<dyn Observer>,
    /// Draws previews.
    pub previewer: Arc<dyn Previewer>,
    /// Converts workbooks.
    pub workbooks: Arc<dyn WorkbookConverter>,
    /// Keeps requests and files.
    pub store: Arc<dyn ObjectStore>,
    /// The time from which links expire.
    pub clock: Arc<dyn Clock>,
    /// What the operator decided.
    pub config: EdgeConfig,
    /// Opens the secrets of webhooks.
    pub sealer: Sealer,
    /// Holds webhooks to the networks that they may reach.
    pub guard: Guard,
    /// Cancelled when the process is about to stop: nothing new is admitted, waits end.
    pub draining: CancellationToken,
    /// What /metrics shows.
    pub exposition: Exposition,
}

impl std::fmt::Debug for Parts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Parts")
            .field("config", &self.config)
            .finish_non_exhaustive()
    }
}

/// The edge: cheap to clone, one set of shared parts behind all clones.
#[derive(Debug, Clone)]
pub struct Edge(Arc<Shared>);

/// What the clones of an [`Edge`] share.
#[derive(Debug)]
pub struct Shared {
    /// What it was built from.
    pub(super) parts: Parts,
    /// When that was.
    pub(super) begun: Instant,
    /// Makes and checks links to files.
    pub(super) signer: Signer,
    /// Requests and what prepare found out, by render.
    pub(super) details: DetailCache,
    /// The inputs of recent batches.
    pub(super) inputs: Inputs,
    /// The furthest progress reported, by render.
    pub(super) high_water: HighWater,
    /// Who waits for which render.
    pub(super) watchers: Watchers,
    /// Counts the changes of API keys that this process saw.
    pub(super) key_changes: watch::Sender<u64>,
    /// The keys whose use has yet to be recorded.
    pub(super) used_keys: UsedKeys,
    /// The log index up to which the store has the acts that this process applied.
    pub(super) acts_stored: tokio::sync::Mutex<LogIndex>,
    /// Holds clients to a rate, where there is one.
    pub(super) limiter: Option<Limiter>,
    /// What the render nodes offered, and when.
    pub(super) offers: tokio::sync::Mutex<Option<(crate::offers::Offers, Instant)>>,
    /// Renders that applied state may not have yet.
    pub(super) coming_renders: Arc<Reservations<ComingRender>>,
    /// Uploads, imports and probes that applied state may not have yet, and bodies of uploads.
    pub(super) coming_assets: Arc<Reservations<ComingAsset>>,
    /// Jobs with their tasks, for operators.
    pub(super) jobs: JobMemory,
    /// Memory for bodies while they arrive.
    pub(super) body_memory: Arc<BodyMemory>,
    /// Memory for rows and parsed documents.
    pub(super) memory: Memory,
    /// Parses, expands and validates requests, within the limit of steps.
    pub(super) pool: Pool,
    /// Expands the rows that the leader submits, so that they wait for no request.
    pub(super) feed: Pool,
    /// Parses stored objects and builds responses, so that they wait for no expansion.
    pub(super) reads: Pool,
    /// Looks through applied state.
    scans: Pool,
    /// Posts webhooks.
    pub(super) sender: Sender,
    /// Whether the data directory takes writes.
    pub(super) write_probe: WriteProbe,
    /// When the store was last tried, and why it took no object.
    pub(super) store_probe: tokio::sync::Mutex<Option<(Instant, Option<&'static str>)>>,
    /// What may hold connections.
    pub(super) places: ConnectionPlaces,
    /// Measures text for layout warnings.
    pub(super) text: TextEngine,
    ids: Mutex<ulid::Generator>,
}

impl Deref for Edge {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

impl Edge {
    /// An edge made of `parts`, with installed `fonts` in addition to the bundled ones.
    ///
    /// # Errors
    /// When the TLS library or its trust roots cannot be set up.
    pub fn new(parts: Parts, fonts: &FontFiles) -> Result<Self, reqwest::Error> {
        let signer = Signer::new(parts.config.signing_keys.clone());
        let sender = Sender::new(parts.guard.clone(), parts.sealer.clone())?;
        let limiter = Limiter::of(&parts);
        let longest = parts.config.limits.body_bytes;
        let max_steps = parts.config.limits.steps;
        let places = ConnectionPlaces::of(parts.config.connections);
        let write_probe = WriteProbe::new(parts.config.data_dir.clone());
        let edge = Self(Arc::new(Shared {
            parts,
            begun: Instant::now(),
            write_probe,
            store_probe: tokio::sync::Mutex::default(),
            signer,
            limiter,
            details: DetailCache::new(),
            inputs: Inputs::default(),
            high_water: HighWater::new(),
            watchers: Watchers::default(),
            key_changes: watch::channel(0).0,
            used_keys: UsedKeys::default(),
            acts_stored: tokio::sync::Mutex::default(),
            offers: Default::default(),
            coming_renders: Reservations::new(),
            coming_assets: Reservations::new(),
            jobs: admin::empty_memory(),
            body_memory: Arc::new(BodyMemory::new(longest)),
            memory: Memory::new(),
            pool: Pool::with_limit(max_steps),
            feed: Pool::new(),
            reads: Pool::new(),
            scans: Pool::new(),
            sender,
            places,
            text: TextEngine::with(fonts),
            ids: Mutex::new(ulid::Generator::new()),
        }));
        edge.warn_of_shared_destinations();
        Ok(edge)
    }

    /// Validates a composition under this server's limits, with every warning that needs no probe.
    pub(super) fn validate(
        &self,
        workspace: &str,
        json: &Json,
    ) -> Result<Validated, Vec<Violation>> {
        debug_assert!(crate::steps::is_abandonable(), "validation runs on a pool");
        let validated = validate_request(json, &self.limits_of(workspace))?;
        Ok(framelane_timeline::with_layout_warnings(
            validated, &self.text,
        ))
    }

    /// Does `work` that may look at the rows of every workspace. It runs on a thread of its own,
    /// since it would delay every other request on an async one, and after what the same workspace
    /// began before: so one client's work delays that of others by little, and what a workspace may
    /// have is checked by one request of it at a time.
    ///
    /// # Errors
    /// 500 when it panicked.
    pub(super) async fn in_turn<T: Send + 'static>(
        &self,
        workspace: &str,
        work: impl FnOnce(&Self) -> T + Send + 'static,
    ) -> Result<T, ApiError> {
        let edge = self.clone();
        self.scans.run(workspace, move || work(&edge)).await
    }
}

impl Shared {
    /// Applied state as this process has it.
    pub(crate) fn state(&self) -> Arc<State> {
        self.parts.coordinator.state()
    }

    /// Sends a webhook once; gives the receiver's response.
    ///
    /// # Errors
    /// Why there is none, in words for the workspace.
    pub(crate) async fn send_webhook(&self, message: &Message<'_>) -> Result<Reply, String> {
        let form = if self.config().is_hosted() {
            KeyForm::Text
        } else {
            KeyForm::Decoded
        };
        let wall = self.parts.clock.wall();
        self.sender.send(message, form, self.now(), wall).await
    }

    /// The configuration.
    pub(super) fn config(&self) -> &EdgeConfig {
        &self.parts.config
    }

    /// How long outputs are retained.
    pub(super) fn artifact_retention(&self) -> Duration {
        let longest = self.parts.observer.artifact_retention();
        longest.unwrap_or(self.config().artifacts)
    }

    /// A fresh id, larger than every one this process made before.
    pub(super) fn fresh_job_id(&self) -> JobId {
        JobId::from_ulid(self.fresh_ulid())
    }

    /// A fresh ULID, larger than every one this process made before. Its time is the log's: lists
    /// are ordered by ids, and files without a record are old by theirs.
    pub(super) fn fresh_ulid(&self) -> Ulid {
        let now = UNIX_EPOCH + Duration::from_millis(self.now().0);
        let mut ids = self.ids.lock().unwrap_or_else(PoisonError::into_inner);
        match ids.generate_from_datetime(now) {
            Ok(ulid) => ulid,
            Err(overflow) => overflow.commit_overflow_increment(),
        }
    }

    /// Proposes `command` and measures how long its commit takes.
    ///
    /// # Errors
    /// 503 without an outcome, and 403 if the workspace's erasure started first.
    pub(super) async fn propose(&self, command: Command) -> Result<Outcome, ApiError> {
        self.require_level(&command)?;
        let begun = Instant::now();
        let is_act = Act::is(&command);
        let outcome = self.parts.coordinator.propose(command).await;
        metrics::commit(begun.elapsed(), outcome.is_ok());
        if is_act && outcome == Ok(Outcome::Accepted) {
            // Boxed, because every handler that proposes would hold this future.
            Box::pin(self.try_to_store_acts()).await;
        }
        match outcome? {
            Outcome::Rejected(Rejection::WorkspaceErased) => Err(ApiError::suspended()),
            outcome => Ok(outcome),
        }
    }

    /// Waits until applied state here holds everything that was committed before the call.
    ///
    /// # Errors
    /// 503 if that cannot be known.
    pub(super) async fn catch_up(&self) -> Result<(), ApiError> {
        let caught_up = self.parts.coordinator.catch_up().await;
        caught_up.map_err(|error| {
            tracing::debug!(%error, "failed to read the latest cluster state for a request");
            ApiError::new(
                Code::NoLeader,
                "Cannot read the latest state: the cluster has no leader. Retry the request.",
            )
        })
    }

    /// The workspace's job, or a 404.
    pub(super) fn job(&self, workspace: &str, id: JobId) -> Result<Arc<Job>, ApiError> {
        self.state()
            .jobs
            .get(&id)
            .filter(|job| job.workspace == workspace && job.is_render())
            .cloned()
            .ok_or_else(|| ApiError::not_found("render"))
    }

    /// The job once applied state here satisfies `is_there`: what was just committed may
    /// reach this process a moment later.
    pub(super) async fn caught_up(
        &self,
        id: JobId,
        is_there: impl Fn(&Job) -> bool,
    ) -> Result<Arc<Job>, ApiError> {
        self.once(|state| state.jobs.get(&id).filter(|job| is_there(job)).cloned())
            .await
    }

    /// What `look` finds once applied state here has it: what was just committed may reach
    /// this process a moment later.
    pub(super) async fn once<T>(&self, look: impl Fn(&State) -> Option<T>) -> Result<T, ApiError> {
        let mut applied = self.parts.coordinator.applied();
        let wait = async {
            loop {
                applied.mark_unchanged();
                if let Some(found) = look(&self.state()) {
                    return Some(found);
                }
                applied.changed().await.ok()?;
            }
        };
        match tokio::time::timeout(CATCH_UP, wait).await {
            Ok(Some(found)) => Ok(found),
            Ok(None) | Err(_) => Err(ApiError::not_applied()),
        }
    }

    /// The base to keep with a render: empty if the request came straight to this listener,
    /// whose port may be another after a restart.
    pub(super) fn lasting_url(&self, headers: &HeaderMap, uri: &Uri) -> String {
        let url = self.public_url(headers, uri);
        if url == self.config().listen_url {
            return String::new();
        }
        url
    }

    /// Base of links for a request with these headers, without a slash at the end.
    pub(super) fn public_url(&self, headers: &HeaderMap, uri: &Uri) -> String {
        let config = self.config();
        if let Some(url) = &config.public_url {
            return url.trim_end_matches('/').to_owned();
        }
        // HTTP/2 names the host in the URI, HTTP/1 in a header.
        uri.authority()
            .cloned()
            .or_else(|| {
                let host = headers.get(header::HOST)?.to_str().ok()?;
                host.parse::<uri::Authority>().ok()
            })
            .filter(|authority| !authority.as_str().contains('@'))
            .map_or_else(
                || config.listen_url.trim_end_matches('/').to_owned(),
                |authority| format!("http://{authority}"),
            )
    }
}
