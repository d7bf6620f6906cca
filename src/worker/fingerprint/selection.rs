//! Chooses a node's backend and cards by testing each candidate in a sandboxed worker.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, anyhow, ensure};

use super::{Examination, cards, libraries};
use crate::codec_check::Fallback;
use crate::media::{CodecUse, VideoDecoder, VideoEncoder};
use crate::program::AskError;
use crate::render::{Adapter, Backend};
use crate::settings::WorkerSettings;
use crate::{NodeCodecs, gpu_check, tools, trial};

const TRIAL_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) fn select(settings: &WorkerSettings) -> anyhow::Result<Examination> {
    // Updates GStreamer's plugin registry, which sandboxed workers can only read. The trials report errors.
    drop(tools::media_engine(&WorkerSettings::default()));
    if settings.backend == Backend::Cpu {
        return test(settings, None);
    }
    if !settings.gpus.is_empty() {
        // A registered node needs all of its cards.
        let mut problems = Vec::new();
        let facts = test_all(settings, &settings.gpus, &mut problems);
        return facts
            .filter(|_| problems.is_empty())
            .ok_or_else(|| anyhow!(problems.join("; ")));
    }
    let needs_gpu = settings.backend == Backend::Gpu || settings.adapter != "auto";
    // Loading the drivers is slow, and without a device they offer only software adapters.
    let adapters = if settings.is_one_shot && !needs_gpu && !cards::has_device(Path::new("/")) {
        Vec::new()
    } else {
        Adapter::all()
    };
    let has_hardware = adapters.first().is_some_and(Adapter::is_hardware);
    let mut warnings = cards::unusable(Path::new("/"), has_hardware);
    let mut facts = None;
    if has_hardware || needs_gpu {
        match Adapter::select(&adapters, &settings.adapter) {
            Ok(selected) => facts = test_all(settings, selected, &mut warnings),
            Err(error) => warnings.push(error.to_string()),
        }
    }
    ensure!(
        facts.is_some() || !needs_gpu,
        "render.backend or render.adapter requires a GPU: {}",
        warnings.join("; ")
    );
    let mut found = facts
        .map_or_else(|| test(settings, None), Ok)
        .map_err(|error| {
            // Missing access to the card also explains a missing hardware codec.
            anyhow!([&[format!("{error:#}")][..], &warnings].concat().join("; "))
        })?;
    warnings.append(&mut found.facts.warnings);
    found.facts.adapters = adapters;
    found.facts.warnings = warnings;
    Ok(found)
}

/// The facts of the first working card, with all cards that render identically: a node has one fingerprint.
fn test_all<'a>(
    settings: &WorkerSettings,
    gpus: impl IntoIterator<Item = &'a Adapter>,
    warnings: &mut Vec<String>,
) -> Option<Examination> {
    let mut first: Option<Examination> = None;
    let mut cuda_devices: Vec<Option<u32>> = Vec::new();
    for gpu in gpus {
        match test(settings, Some(gpu)).and_then(with_golden) {
            Ok(found)
                if first
                    .as_ref()
                    .is_some_and(|first| first.facts.fingerprint != found.facts.fingerprint) =>
            {
                warnings.push(format!(
                    "GPU {gpu} is unused because its model, driver or output differs from the first card's; run \
                     another render node with render.adapter = {:?}",
                    gpu.id()
                ));
            }
            Ok(found) => {
                cuda_devices.push(found.codecs.cuda_devices.first().copied().flatten());
                first.get_or_insert(found).facts.gpus.push(gpu.clone());
            }
            Err(error) => warnings.push(format!("GPU {gpu} {}", diagnosis(&error))),
        }
    }
    first.as_mut()?.codecs.cuda_devices = cuda_devices;
    first
}

fn with_golden(found: Examination) -> anyhow::Result<Examination> {
    match found.facts.golden_failure {
        Some(failure) => Err(anyhow!(failure)).context("the golden render failed"),
        None => Ok(found),
    }
}

/// Why a card failed its trial, whose errors arrive as text.
fn diagnosis(error: &anyhow::Error) -> String {
    let cause = error.root_cause().to_string();
    if cause.starts_with(libraries::FAILURE) || cause.starts_with(gpu_check::FAILURE) {
        format!("is unused: {cause}")
    } else {
        format!("is unusable inside the worker sandbox: {error:#}")
    }
}

/// Tests a card, or the CPU backend.
fn test(settings: &WorkerSettings, gpu: Option<&Adapter>) -> anyhow::Result<Examination> {
    let settings = WorkerSettings {
        backend: gpu.map_or(Backend::Cpu, |_| Backend::Gpu),
        gpus: gpu.into_iter().cloned().collect(),
        ..settings.clone()
    };
    let first =
        run(&settings, &NodeCodecs::default()).or_else(|error| without_h265(&settings, error))?;
    let has_driver = gpu.is_some() || settings.has_hardware_codecs();
    if settings.memory > 0 && first.facts.golden.is_some() && has_driver {
        return under_limits(settings, first);
    }
    Ok(first)
}

fn run(settings: &WorkerSettings, codecs: &NodeCodecs) -> anyhow::Result<Examination> {
    trial::run("--fingerprint", settings, codecs.variable(), TRIAL_TIMEOUT)
}

/// Repeats a trial whose process crashed or hung, with H.265 in software. Returns `error` if that does not help.
fn without_h265(settings: &WorkerSettings, error: anyhow::Error) -> anyhow::Result<Examination> {
    let mut uses: Vec<CodecUse> = Vec::new();
    if matches!(
        settings.codecs.encoder,
        VideoEncoder::Nvenc | VideoEncoder::Va
    ) {
        uses.push(CodecUse::EncodeH265);
    }
    if matches!(
        settings.codecs.decoder,
        VideoDecoder::Nvdec | VideoDecoder::Va
    ) {
        uses.extend([CodecUse::DecodeH265, CodecUse::DecodeMain10]);
    }
    if uses.is_empty() || !error.is::<AskError>() {
        return Err(error);
    }
    let cause = error.to_string();
    let cause = cause.lines().next().unwrap_or_default();
    let fallback = |usage: CodecUse| Fallback {
        usage,
        reason: format!("the self-test passes only without H.265: {cause}"),
    };
    let codecs = NodeCodecs {
        fallbacks: uses.into_iter().map(fallback).collect(),
        ..NodeCodecs::default()
    };
    run(settings, &codecs).map_err(|_| error)
}

/// The address space limit and the CUDA device follow from the `first` trial, so only a second can show that the drivers accept them.
fn under_limits(mut settings: WorkerSettings, first: Examination) -> anyhow::Result<Examination> {
    settings.address_space = first.facts.reserved.saturating_add(settings.memory);
    let mut codecs = first.codecs;
    codecs.fingerprint = None;
    let mut second = run(&settings, &codecs).and_then(with_golden);
    if second.is_err() && codecs.cuda_devices.iter().any(Option::is_some) {
        // Hiding the other devices is only an optimisation.
        codecs.cuda_devices.clear();
        second = run(&settings, &codecs).and_then(with_golden);
    }
    let mut second = second.with_context(|| {
        let mib = settings.address_space >> 20;
        format!("the driver fails under the workers' address space limit of {mib} MiB; raise render.worker_memory")
    })?;
    second.facts.reserved = first.facts.reserved;
    second.codecs.cuda_devices = codecs.cuda_devices;
    Ok(second)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fingerprinting_error_blames_neither_the_sandbox_nor_the_memory_limit() {
        let cause = format!("{}: liba.so", libraries::FAILURE);
        let error = anyhow!("{cause}").context("raise render.worker_memory");
        assert_eq!(diagnosis(&error), format!("is unused: {cause}"));
        assert!(diagnosis(&anyhow!("no device")).contains("sandbox"));
    }
}
