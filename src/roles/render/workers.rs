//! What the operator's settings mean for worker processes.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use anyhow::Context;

use crate::media::{CodecSelection, VideoDecoder, VideoEncoder};
use crate::settings::{Sandbox, Settings};
use crate::worker::fingerprint::RenderFacts;
use crate::worker::sandbox::{self, Mode};
use crate::worker::settings::{WorkerSettings, usual_registry};

/// The settings of this node's workers, as far as they are known before its first worker.
pub(crate) fn settings(settings: &Settings, data_dir: &Path) -> WorkerSettings {
    WorkerSettings {
        backend: settings.render.backend,
        adapter: settings.render.adapter.clone(),
        gpus: Vec::new(),
        gpu_memory: None,
        codecs: CodecSelection {
            encoder: VideoEncoder::from_setting(&settings.render.encoder).unwrap_or_default(),
            decoder: VideoDecoder::from_setting(&settings.render.decoder).unwrap_or_default(),
        },
        pixels: settings.limits.pixels,
        frame_digests: settings.render.frame_digests,
        sandbox: sandbox_mode(settings),
        memory: settings.worker_memory().unwrap_or_default(),
        address_space: 0,
        scratch: None,
        registry: Some(data_dir.join("gstreamer.registry")),
        fonts: None,
        faces: settings.face_model().unwrap_or_default(),
        people: settings.people_model().unwrap_or_default(),
        is_one_shot: false,
    }
}

/// Gives `worker` the backend and cards of the fingerprint, and its share of their memory and the host's.
pub(crate) fn adopt_facts(worker: &mut WorkerSettings, settings: &Settings, facts: &RenderFacts) {
    let settings = settings.on_gpus(&facts.gpus);
    worker.backend = facts.backend;
    worker.gpus.clone_from(&facts.gpus);
    worker.gpu_memory = settings.worker_video_memory(&facts.gpus);
    worker.memory = settings.worker_memory().unwrap_or_default();
    // What a driver reserves at its start is no sign of anything.
    worker.address_space = facts.reserved.saturating_add(worker.memory);
}

pub(crate) fn sandbox_mode(settings: &Settings) -> Mode {
    match settings.render.sandbox {
        Sandbox::Auto => Mode::Auto,
        Sandbox::Required => Mode::Required,
        Sandbox::Off => Mode::Off,
    }
}

/// Gives a fresh data directory the list of plugins that this user's other programs keep, which
/// saves looking at each plugin. The library itself sees whether the list is still true.
pub(crate) fn seed_registry(worker: &WorkerSettings) {
    if let Some(registry) = worker
        .registry
        .as_ref()
        .filter(|_| worker.has_hardware_codecs())
    {
        // Hardware elements depend on the devices and permissions at the time of the scan.
        let _ = std::fs::remove_file(registry);
        return;
    }
    let (Some(registry), Some(usual)) = (&worker.registry, user_registry()) else {
        return;
    };
    // Without it, the first worker makes its own.
    if !registry.try_exists().unwrap_or(true) {
        let _ = std::fs::copy(usual, registry);
    }
}

/// Stores the node's plugin registry in the user's cache, from which the next fresh data directory is seeded.
pub(crate) fn save_registry(worker: &WorkerSettings) {
    let (Some(registry), Some(cached)) = (&worker.registry, user_registry()) else {
        return;
    };
    if let Err(error) = replace_if_different(&cached, registry) {
        // A service often has no writable home directory.
        tracing::debug!(%error, path = %cached.display(), "failed to cache the GStreamer registry");
    }
}

fn user_registry() -> Option<PathBuf> {
    let file = usual_registry()?.join(format!("registry.{}.bin", std::env::consts::ARCH));
    // An empty `HOME` or `XDG_CACHE_HOME` does not mean the working directory.
    file.is_absolute().then_some(file)
}

/// Replaces `file` atomically, because other processes read it concurrently.
fn replace_if_different(file: &Path, source: &Path) -> io::Result<()> {
    let bytes = std::fs::read(source)?;
    if std::fs::read(file).is_ok_and(|old| old == bytes) {
        return Ok(());
    }
    let directory = file.parent().ok_or(io::ErrorKind::InvalidInput)?;
    std::fs::create_dir_all(directory)?;
    let mut temporary = tempfile::NamedTempFile::new_in(directory)?;
    temporary.write_all(&bytes)?;
    temporary.as_file().sync_data()?;
    temporary.persist(file)?;
    Ok(())
}

/// Has a worker confine itself as the others will, and logs once what this kernel lacks.
///
/// # Errors
/// When what the operator requires is not to be had.
pub(crate) async fn check_sandbox(program: &Path, worker: &WorkerSettings) -> anyhow::Result<()> {
    if worker.sandbox == Mode::Off {
        tracing::warn!("render.sandbox is off: a compromised decoder has the server's privileges");
        return Ok(());
    }
    let report = match sandbox::ask(program, worker.environment()).await {
        Ok(report) => report,
        Err(error) if worker.sandbox == Mode::Required => {
            return Err(error).context("failed to sandbox workers on this machine");
        }
        Err(error) => {
            let error = format!("{:#}", anyhow::Error::from(error));
            tracing::warn!(error, "failed to sandbox workers on this machine");
            return Ok(());
        }
    };
    for gap in report.missing() {
        tracing::warn!(layer = ?gap.layer, why = gap.detail, "a worker sandbox layer is unavailable");
    }
    for check in report.checks.iter().filter(|check| !check.refused) {
        tracing::warn!(
            what = check.what,
            "sandbox self-test: a forbidden operation was not blocked"
        );
    }
    Ok(())
}
