//! The rendering side of a process: its workers, and the node that they work for. The same in a
//! process with all roles and in one that only renders.

mod golden;
mod remote_leader;
mod shared_self_test;
pub(super) mod workers;

use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use actors::{NodeConfig, Timings, WorkerCommand};
use anyhow::Context;
use cluster::coordinator::Identity;
use cluster::model::{Digest, LogTime, NodeInfo, NodeState, Roles};

use self::golden::GoldenWorker;
use self::shared_self_test::SharedSelfTest;
use super::edge::node_differences::private_networks;
use super::{composition_limits, storage};
use crate::media::CodecSelection;
use crate::plan::CutSettings;
use crate::settings::{Role, Settings};
use crate::store::fetch::{FetchLimits, Fetcher, YtDlp};
use crate::store::source_cache::{Bounds, SourceCache};
use crate::store::{Marks, ObjectStore};
use crate::telemetry::metrics;
use crate::worker::fingerprint::{Examination, InstalledLibraries, RenderFacts};
use crate::worker::host::{
    Host, HostSettings, LocalVoices, Previews, SOURCES_AT_ONCE, SegmentCache, SpeechEngine, Voices,
};
use crate::worker::scratch::Scratch;
use crate::worker::settings::WorkerSettings;
use crate::worker::{NodeCodecs, people};

pub use remote_leader::{Places, RemoteLeader};
pub(crate) use workers::{adopt_facts, sandbox_mode, seed_registry, settings as worker_settings};

/// How long a node and its data last.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lifetime {
    Server,
    /// One CLI command. Workers start on demand; see also [`WorkerSettings::is_one_shot`].
    OneShot,
}

/// The workers of this machine, before any of them has a task.
pub(crate) struct Workers {
    program: PathBuf,
    settings: WorkerSettings,
    facts: RenderFacts,
    codecs: NodeCodecs,
    missing_encoders: Vec<String>,
    slots: u32,
    speech: Option<SpeechEngine>,
    voices: Voices,
    people_model: Option<Digest>,
    libraries: Arc<InstalledLibraries>,
}

impl Workers {
    /// [`Self::check`] for a process with the render role.
    ///
    /// # Errors
    /// As [`Self::check`].
    pub(crate) async fn check_if_needed(
        program: &Path,
        settings: &Settings,
        data_dir: &Path,
        lifetime: Lifetime,
    ) -> anyhow::Result<Option<Self>> {
        if !settings.runs(Role::Render) {
            return Ok(None);
        }
        Self::check(program.to_owned(), settings, data_dir, lifetime)
            .await
            .map(Some)
    }

    /// Starts two workers of `program`: one shows what this machine renders with, the other how far
    /// it is confined.
    ///
    /// # Errors
    /// When workers cannot render here, or cannot be confined as the operator requires.
    pub(crate) async fn check(
        program: PathBuf,
        settings: &Settings,
        data_dir: &Path,
        lifetime: Lifetime,
    ) -> anyhow::Result<Self> {
        let fonts = super::fonts::list_for_workers(settings, data_dir);
        let mut worker = WorkerSettings {
            fonts,
            is_one_shot: lifetime == Lifetime::OneShot,
            ..workers::settings(settings, data_dir)
        };
        seed_registry(&worker);
        let (
            Examination {
                mut facts,
                codecs,
                missing_encoders,
                ..
            },
            (),
            people_model,
        ) = tokio::try_join!(
            ask_facts(&program, &worker),
            workers::check_sandbox(&program, &worker),
            async { Ok(people::probe(&program, &worker).await) },
        )?;
        workers::save_registry(&worker);
        adopt_facts(&mut worker, settings, &facts);
        let settings = settings.on_gpus(&facts.gpus);
        tracing::info!(
            backend = facts.backend.name(),
            device = facts.gpu,
            gpus = facts.gpus.len(),
            slots = settings.slot_count(),
            encoder = worker.codecs.encoder.name(),
            decoder = worker.codecs.decoder.name(),
            "compositor selected"
        );
        facts
            .warnings
            .extend(facts.golden_failure.as_ref().map(|why| {
                format!("the golden render failed, and renders on this node may fail too: {why}")
            }));
        facts.warnings.extend(settings.memory_warning());
        let speech = super::speech::engine(&settings).await;
        let speech = speech.unwrap_or_else(|warning| {
            facts.warnings.push(warning);
            None
        });
        let (voices, problems) = super::voices::check(&settings).await;
        facts.warnings.extend(problems);
        facts.warnings.extend(settings.face_model().err());
        facts.warnings.extend(settings.people_model().err());
        facts.warnings.extend(people_model.clone().err());
        let engine_memory = speech.as_ref().map(SpeechEngine::memory);
        let engine_memory = engine_memory.max(voices.local.as_ref().map(LocalVoices::memory));
        facts
            .warnings
            .extend(engine_memory.and_then(|bytes| settings.speech_memory_warning(bytes)));
        for warning in &facts.warnings {
            tracing::warn!("{warning}");
        }
        Ok(Self {
            libraries: Arc::new(InstalledLibraries::now(&facts.paths)),
            program,
            settings: worker,
            slots: settings.slot_count(),
            speech,
            voices,
            people_model: people_model.unwrap_or_default(),
            facts,
            codecs,
            missing_encoders,
        })
    }

    /// What they load when they start.
    pub(crate) fn libraries(&self) -> Arc<InstalledLibraries> {
        Arc::clone(&self.libraries)
    }

    /// The node that has them work, and what draws previews beside it. `address` is how operators find its machine.
    ///
    /// # Errors
    /// When the description of a destination, or the environment, cannot be used.
    pub(crate) fn node(
        mut self,
        settings: &Settings,
        identity: &Identity,
        address: String,
        store: Arc<dyn ObjectStore>,
        fetcher: Arc<Fetcher>,
        scratch: Scratch,
    ) -> anyhow::Result<(NodeConfig, Previews)> {
        let golden = GoldenWorker {
            program: self.program.clone(),
            settings: self.settings.clone(),
            at_start: self.facts.golden.clone(),
            store: Arc::clone(&store),
            scratch: scratch.clone(),
        };
        self.settings.scratch = Some(scratch.root().to_owned());
        let host = Host::new(
            store,
            fetcher,
            scratch,
            host_settings(settings),
            storage::buckets(settings)?,
            self.libraries,
        )
        .for_workers(
            SegmentCache::new(
                settings.cache.segment_bytes(),
                self.facts.fingerprint,
                &self.settings,
            ),
            actors::Inventory {
                name: super::machine_name(),
                backend: self.facts.backend.name().to_owned(),
                fonts: super::fonts::families(self.settings.library())
                    .into_iter()
                    .collect(),
                warnings: self.facts.warnings,
                capabilities: self
                    .missing_encoders
                    .iter()
                    .map(|codec| format!("{}{codec}", actors::Inventory::MISSING_ENCODER))
                    .chain([private_networks(settings.media.allow_private_networks)])
                    .collect(),
                has_overflow_slot: settings.render.overflow_slot,
                ..actors::Inventory::default()
            },
        )
        .with_workers_on_demand(self.settings.is_one_shot)
        .with_speech(self.speech)
        .with_voices(self.voices)
        .with_faces(self.settings.faces.as_ref())
        .with_people(self.people_model);
        // Previews and probes use no hardware codec, and must work while the card has no free session.
        let previewer = WorkerSettings {
            codecs: CodecSelection::default(),
            ..self.settings.clone()
        };
        let first_probe = self.slots as usize;
        let probes = first_probe..first_probe + settings.render.probe_slots as usize;
        let worker = WorkerCommand {
            program: self.program,
            args: vec!["worker".to_owned()],
            envs: previewer.preview_environment(),
        };
        // Behind those of the node.
        let slot = slot_dirs(settings) - 1;
        let previews = host
            .previews(worker.clone(), slot)
            .context("failed to start the preview thread")?;
        let mut envs = self.settings.segment_environment();
        envs.push(self.codecs.with_software_slots(probes).variable());
        let worker = WorkerCommand { envs, ..worker };
        let node = NodeConfig {
            info: NodeInfo {
                id: identity.node_id,
                incarnation: identity.incarnation,
                address,
                version: env!("CARGO_PKG_VERSION").to_owned(),
                roles: Roles {
                    edge: settings.runs(Role::Edge),
                    coordinator: settings.runs(Role::Coordinator),
                    render: true,
                },
                slots: self.slots,
                gpu: self.facts.gpu,
                fingerprint: self.facts.fingerprint,
                state: NodeState::Ready,
                registered_at: LogTime(0),
            },
            boot: identity.boot,
            worker,
            probe_slots: settings.render.probe_slots,
            transfers: settings.media.fetches,
            host: Arc::new(host),
            golden: Arc::new(golden),
        };
        Ok((node, previews))
    }
}

/// Slots that have directories: those that render, those that probe, the overflow slot, and one for previews.
fn slot_dirs(settings: &Settings) -> usize {
    let slots = settings
        .slot_count()
        .saturating_add(settings.render.probe_slots)
        .saturating_add(settings.render.overflow_slot.into());
    usize::try_from(slots).unwrap_or(usize::MAX - 1) + 1
}

/// The scratch directory of this start, with room for each slot.
///
/// # Errors
/// When it cannot be made.
pub(crate) fn scratch(
    settings: &Settings,
    data_dir: &Path,
    identity: &Identity,
) -> io::Result<Scratch> {
    Scratch::open(data_dir, identity.incarnation, slot_dirs(settings))
}

/// Brings sources into `store`, as long as the disk of `data_dir` keeps to its marks.
///
/// # Errors
/// When the TLS library or its trust roots cannot be set up.
pub(crate) fn fetcher(
    settings: &Settings,
    data_dir: &Path,
    store: &Arc<dyn ObjectStore>,
    marks: &Arc<Marks>,
) -> anyhow::Result<Arc<Fetcher>> {
    let media = &settings.media;
    let limits = fetch_limits(settings);
    let guard = media.guard();
    let memory = data_dir.join("sources.json");
    let fetcher = Fetcher::new(Arc::clone(store), guard, limits, &memory)?;
    let fetcher = fetcher.with_pages(YtDlp::find(&media.yt_dlp));
    let fetcher = fetcher.with_playlists(!media.yt_dlp.is_empty());
    let fetcher = fetcher.within(Arc::clone(marks));
    let cache =
        source_cache(settings, data_dir, marks).context("failed to open the source cache")?;
    let fetcher = fetcher.caching_in(cache);
    Ok(Arc::new(fetcher.keeping_for(settings.retention.assets)))
}

/// The source cache of a render node, unless it can hard-link the store's own files.
fn source_cache(
    settings: &Settings,
    data_dir: &Path,
    marks: &Arc<Marks>,
) -> io::Result<Option<Arc<SourceCache>>> {
    let device = |path: &Path| path.metadata().map(|about| about.dev());
    if !settings.runs(Role::Render)
        || settings.bucket().is_none() && device(&settings.objects_dir())? == device(data_dir)?
    {
        return Ok(None);
    }
    let bounds = Bounds {
        max_bytes: settings.cache.node_bytes(),
        max_age: settings.retention.assets,
        marks: Arc::clone(marks),
    };
    let count_download = |bytes| {
        metrics::cache_miss("source");
        metrics::cache_filled("source", bytes);
    };
    SourceCache::open(data_dir.join("cache"), bounds, count_download).map(Some)
}

fn fetch_limits(settings: &Settings) -> FetchLimits {
    let media = &settings.media;
    FetchLimits {
        bytes: settings.limits.source_bytes.as_u64(),
        connect: media.connect_timeout,
        idle: media.idle_timeout,
        total: media.fetch_timeout,
        min_rate: media.min_rate.as_u64(),
        downloads: usize::try_from(media.fetches)
            .unwrap_or(usize::MAX)
            .saturating_mul(SOURCES_AT_ONCE),
        ..FetchLimits::default()
    }
}

fn host_settings(settings: &Settings) -> HostSettings {
    HostSettings {
        limits: composition_limits(settings),
        cuts: CutSettings {
            segment_frames: settings.render.segment_frames,
            segment_pixels: settings.render.segment_pixels,
            encoder_threads: settings.render.encoder_threads.into(),
            parallel_audio: settings.render.parallel_audio,
        },
        source_bytes: settings.limits.source_bytes.as_u64(),
    }
}

/// The durations of leases, polls and limits.
pub(crate) fn timings(settings: &Settings) -> Timings {
    Timings {
        stall: settings.render.stall_timeout,
        no_node: settings.cluster.node_wait_timeout,
        ..Timings::default()
    }
}

async fn ask_facts(program: &Path, settings: &WorkerSettings) -> anyhow::Result<Examination> {
    let shared = SharedSelfTest::locate(program, settings);
    if let Some(examination) = shared.as_ref().and_then(SharedSelfTest::load) {
        return Ok(examination);
    }
    let examination = Examination::ask(program, settings)
        .await
        .context("the worker cannot render on this machine (see `framelane doctor`)")?;
    if let Some(Err(error)) = shared.map(|shared| shared.store(&examination)) {
        tracing::debug!(%error, "failed to share the self-test's result");
    }
    let facts = &examination.facts;
    tracing::debug!(
        golden = facts.golden,
        libraries = facts.libraries.len(),
        "facts"
    );
    Ok(examination)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use bytesize::ByteSize;

    use super::*;

    #[test]
    fn what_the_operator_sets_holds_for_fetches_and_cuts() {
        let mut settings = Settings::default();
        settings.media.min_rate = ByteSize::kib(1);
        settings.media.fetches = 3;
        settings.render.segment_pixels = 7;
        let limits = fetch_limits(&settings);
        assert_eq!(limits.min_rate, 1024);
        assert_eq!(limits.rate_window, Duration::from_secs(30));
        assert_eq!(limits.downloads, 3 * SOURCES_AT_ONCE);
        assert_eq!(host_settings(&settings).cuts.segment_pixels, 7);
    }
}
