//! The node's side of a task: its inputs from the network and the store to local files, the
//! worker's outputs to the store. Leases are handled by the actors, files only here.
//!
//! The worker may have been taken over by what it read: it is given links to its run's inputs
//! and nothing else of the store, and what it made is taken away from it before it is looked at.

mod accept;
mod audio;
mod auxiliary;
mod deliver;
mod engine_memory;
mod engine_process;
mod excerpts;
mod faces;
mod files;
mod ingest;
mod metering;
mod mixed;
mod needs;
mod offload;
mod people;
mod plan_bytes;
mod previews;
mod publish;
mod request;
mod segment_cache;
mod single;
mod sources;
mod speech;
mod speech_engine;
mod stage;
mod stages;
mod take;
#[cfg(test)]
mod tests;
mod transfer;
mod turns;
mod voices;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};

use self::metering::metered;
use actors::Inventory;
use actors::ports::{Assignment, SourceDownload, Staged, TaskHost, Transferred};
use cluster::model::{Digest, Failure, TaskOutput};
use framelane_composition::capability::Capability;
use futures::FutureExt;
use futures::future::BoxFuture;

pub use auxiliary::auxiliary_labels;
pub use deliver::Bucket;
pub use framelane_timeline::preview::{Preview, PreviewError, PreviewRequest};
pub use offload::offload;
pub use previews::Previews;
pub use request::composition as stored_composition;
pub use segment_cache::SegmentCache;
pub use speech_engine::SpeechEngine;
pub use transfer::{SOURCES_AT_ONCE, fetched_sources};
pub use voices::{LocalVoice, LocalVoices, Provider, Voices};
pub use voices::{ProviderFormat, ProviderKind, ProviderSettings};

use super::fingerprint::InstalledLibraries;
use super::scratch::{RunDirs, Scratch};
use crate::composition::Limits;
use crate::plan::CutSettings;
use crate::store::ObjectStore;
use crate::store::fetch::Fetcher;

/// What of the node's settings matters to its tasks.
#[derive(Debug, Clone)]
pub struct HostSettings {
    /// The limits of compositions.
    pub limits: Limits,
    /// How outputs are cut.
    pub cuts: CutSettings,
    /// Largest upload or import in bytes.
    pub source_bytes: u64,
}

/// Carries tasks' files. One per node; cheap to clone.
#[derive(Clone)]
pub struct Host {
    shared: Arc<Shared>,
}

struct Shared {
    store: Arc<dyn ObjectStore>,
    fetcher: Arc<Fetcher>,
    scratch: Scratch,
    settings: HostSettings,
    /// Where renders may be delivered, by name.
    buckets: BTreeMap<String, Arc<dyn Bucket>>,
    /// What workers load when they start.
    libraries: Arc<InstalledLibraries>,
    segments: Option<SegmentCache>,
    speech: Option<SpeechEngine>,
    voices: Voices,
    /// The digest of the workers' face model.
    face_model: Option<Digest>,
    /// That of their model for `remove_background`, with its runtime and results.
    people_model: Option<Digest>,
    plans: segment_cache::Plans,
    plan_bytes: plan_bytes::PlanBytes,
    excerpts: excerpts::Excerpts,
    /// Without it, sources are fetched whole.
    single: OnceLock<Weak<previews::PreviewWorker>>,
    /// Locked from one check for purged sources until the next is due.
    purge_check: Arc<tokio::sync::Mutex<()>>,
    /// The constant part of its inventory.
    inventory: Inventory,
    starts_workers_on_demand: bool,
}

impl std::fmt::Debug for Host {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Host")
            .field("settings", &self.shared.settings)
            .finish_non_exhaustive()
    }
}

impl Host {
    /// A host for one start of a node.
    pub fn new(
        store: Arc<dyn ObjectStore>,
        fetcher: Arc<Fetcher>,
        scratch: Scratch,
        settings: HostSettings,
        buckets: BTreeMap<String, Arc<dyn Bucket>>,
        libraries: Arc<InstalledLibraries>,
    ) -> Self {
        Self {
            shared: Arc::new(Shared {
                store,
                fetcher,
                scratch,
                settings,
                buckets,
                libraries,
                segments: None,
                speech: None,
                voices: Voices::default(),
                face_model: None,
                people_model: None,
                plans: segment_cache::Plans::default(),
                plan_bytes: plan_bytes::PlanBytes::new(),
                excerpts: excerpts::Excerpts::default(),
                single: OnceLock::new(),
                purge_check: Arc::default(),
                inventory: Inventory::default(),
                starts_workers_on_demand: false,
            }),
        }
    }

    /// Sets what depends on the node's workers, before the host is cloned.
    pub fn for_workers(mut self, segments: Option<SegmentCache>, inventory: Inventory) -> Self {
        let shared = Arc::get_mut(&mut self.shared).expect("a new host has no clones");
        (shared.segments, shared.inventory) = (segments, inventory);
        self
    }

    /// Lets it transcribe, after [`Self::for_workers`] and before the host is cloned.
    pub fn with_speech(mut self, engine: Option<SpeechEngine>) -> Self {
        let shared = Arc::get_mut(&mut self.shared).expect("a new host has no clones");
        shared.inventory.speech_model = engine.as_ref().map(SpeechEngine::name).unwrap_or_default();
        shared.speech = engine;
        self
    }

    /// Offers face detection if the workers have its `files`, under the same conditions.
    pub fn with_faces(mut self, files: Option<&crate::OnnxModel>) -> Self {
        let shared = Arc::get_mut(&mut self.shared).expect("a new host has no clones");
        shared.face_model =
            files.and_then(|files| Some(crate::store::hash_file(&files.model).ok()?.0));
        shared
            .inventory
            .capabilities
            .extend(shared.face_model.map(|_| Capability::Faces.name()));
        self
    }

    /// Offers background removal with the `model` that [`crate::people::probe`] has found, under the same conditions.
    pub fn with_people(mut self, model: Option<Digest>) -> Self {
        let shared = Arc::get_mut(&mut self.shared).expect("a new host has no clones");
        shared.people_model = model;
        if let Some(model) = model {
            let names = [
                Capability::People.name(),
                people::requirement(model).capability,
            ];
            shared.inventory.capabilities.extend(names);
        }
        self
    }

    /// Sets [`TaskHost::starts_workers_on_demand`], under the same conditions.
    pub fn with_workers_on_demand(mut self, is_on_demand: bool) -> Self {
        let shared = Arc::get_mut(&mut self.shared).expect("a new host has no clones");
        shared.starts_workers_on_demand = is_on_demand;
        self
    }

    /// Lets it synthesise speech, under the same conditions.
    pub fn with_voices(mut self, voices: Voices) -> Self {
        let shared = Arc::get_mut(&mut self.shared).expect("a new host has no clones");
        shared.inventory.capabilities.extend(voices.capabilities());
        shared.voices = voices;
        self
    }
}

/// Shows that a task goes on while no bytes are counted.
fn goes_on(progress: &AtomicU64) -> impl Fn() {
    || {
        progress.fetch_add(1, Ordering::Relaxed);
    }
}

/// Reports progress until `work` ends, which must have a timeout of its own.
async fn with_progress<T>(progress: &AtomicU64, work: impl Future<Output = T>) -> T {
    let alive = async {
        loop {
            goes_on(progress)();
            tokio::time::sleep(std::time::Duration::from_millis(500)).await;
        }
    };
    tokio::select! {
        result = work => result,
        never = alive => never,
    }
}

impl TaskHost for Host {
    fn transfer(
        &self,
        assignment: Assignment,
        progress: Arc<AtomicU64>,
    ) -> BoxFuture<'static, Result<Transferred, Failure>> {
        let shared = Arc::clone(&self.shared);
        metered(assignment.extension.meter.clone(), async move {
            transfer::transfer(&shared, &assignment, &progress).await
        })
    }

    fn stage(
        &self,
        slot: usize,
        run: Vec<Assignment>,
        to_probe: Option<Vec<u8>>,
        progress: Arc<AtomicU64>,
    ) -> BoxFuture<'static, Result<Staged, Failure>> {
        let shared = Arc::clone(&self.shared);
        let meter = run.first().map(|first| first.extension.meter.clone());
        let staging =
            async move { stage::stage(&shared, slot, &run, to_probe.as_deref(), &progress).await };
        async move {
            // The last poll on a blocking thread can finish after a cancel, and then nobody receives its result.
            let (staged, mut unfinished) = metered(meter.unwrap_or_default(), staging).await?;
            unfinished.0 = None;
            Ok(staged)
        }
        .boxed()
    }

    fn publish(
        &self,
        assignment: Assignment,
        scratch: PathBuf,
        body: Vec<u8>,
    ) -> BoxFuture<'static, Result<TaskOutput, Failure>> {
        let shared = Arc::clone(&self.shared);
        metered(assignment.extension.meter.clone(), async move {
            publish::publish(&shared, &assignment, &scratch, &body).await
        })
    }

    fn worker_died(&self, cause: &'static str) {
        crate::telemetry::metrics::operations::worker_died(cause);
    }

    fn caches_outputs(&self) -> bool {
        self.shared.segments.is_some()
    }

    fn has_overflow_slot(&self) -> bool {
        self.shared.inventory.has_overflow_slot
    }

    fn starts_workers_on_demand(&self) -> bool {
        self.shared.starts_workers_on_demand
    }

    fn cached_output(&self, assignment: Assignment) -> BoxFuture<'static, Option<TaskOutput>> {
        let shared = Arc::clone(&self.shared);
        metered(assignment.extension.meter.clone(), async move {
            match auxiliary::Driver::of(&shared, &assignment).await.ok()? {
                Some(driver) => driver.reuse().await.ok()?,
                None => segment_cache::restore(&shared, &assignment).await,
            }
        })
    }

    fn missing_sources(
        &self,
        run: &[Assignment],
        progress: Arc<AtomicU64>,
    ) -> BoxFuture<'static, Option<SourceDownload>> {
        let shared = Arc::clone(&self.shared);
        offload(sources::missing(shared, run.to_vec(), progress))
    }

    fn inventory(&self) -> BoxFuture<'static, Inventory> {
        let shared = Arc::clone(&self.shared);
        sources::follow_purges(&shared);
        let inventory = move || {
            let now = std::time::Instant::now();
            shared.plans.evict_idle(now);
            shared.plan_bytes.evict_idle(now);
            sources::inventory(&shared)
        };
        tokio::task::spawn_blocking(inventory)
            .map(Result::unwrap_or_default)
            .boxed()
    }

    fn inventory_changed(&self) -> BoxFuture<'static, ()> {
        match self.shared.fetcher.cache().cloned() {
            Some(cache) => async move { cache.added().await }.boxed(),
            None => std::future::pending().boxed(),
        }
    }

    fn clean(&self, scratch: PathBuf) -> BoxFuture<'static, ()> {
        let removed = tokio::task::spawn_blocking(move || {
            if let Some(dirs) = RunDirs::of(&scratch) {
                stage::remove(&dirs);
            }
        });
        async move {
            if let Err(error) = removed.await {
                tracing::warn!(%error, "failed to remove the scratch directory");
            }
        }
        .boxed()
    }
}
