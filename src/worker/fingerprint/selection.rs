//! Chooses a node's backend and cards by testing each candidate in a sandboxed worker.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, anyhow, ensure};

use super::{RenderFacts, cards, libraries};
use crate::render::{Adapter, Backend};
use crate::settings::WorkerSettings;
use crate::{tools, trial};

const TRIAL_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) fn select(settings: &WorkerSettings) -> anyhow::Result<RenderFacts> {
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
    let facts = facts
        .map_or_else(|| test(settings, None), Ok)
        .map_err(|error| {
            // Missing access to the card also explains a missing hardware codec.
            anyhow!([&[format!("{error:#}")][..], &warnings].concat().join("; "))
        })?;
    warnings.extend_from_slice(&facts.warnings);
    Ok(RenderFacts {
        adapters,
        warnings,
        ..facts
    })
}

/// The facts of the first working card, with all cards that render identically: a node has one fingerprint.
fn test_all<'a>(
    settings: &WorkerSettings,
    gpus: impl IntoIterator<Item = &'a Adapter>,
    warnings: &mut Vec<String>,
) -> Option<RenderFacts> {
    let mut first: Option<RenderFacts> = None;
    for gpu in gpus {
        let facts = test(settings, Some(gpu)).and_then(|facts| match facts.golden_failure {
            Some(failure) => Err(anyhow!(failure)).context("the golden render failed"),
            None => Ok(facts),
        });
        match facts {
            Ok(facts)
                if first
                    .as_ref()
                    .is_some_and(|first| first.fingerprint != facts.fingerprint) =>
            {
                warnings.push(format!(
                    "GPU {gpu} is unused because its model, driver or output differs from the first card's; run \
                     another render node with render.adapter = {:?}",
                    gpu.id()
                ));
            }
            Ok(facts) => first.get_or_insert(facts).gpus.push(gpu.clone()),
            Err(error) => warnings.push(format!("GPU {gpu} {}", diagnosis(&error))),
        }
    }
    first
}

/// Why a card failed its trial, whose errors arrive as text.
fn diagnosis(error: &anyhow::Error) -> String {
    let cause = error.root_cause().to_string();
    if cause.starts_with(libraries::FAILURE) {
        format!("is unused: {cause}")
    } else {
        format!("is unusable inside the worker sandbox: {error:#}")
    }
}

/// Tests a card, or the CPU backend.
fn test(settings: &WorkerSettings, gpu: Option<&Adapter>) -> anyhow::Result<RenderFacts> {
    let settings = WorkerSettings {
        backend: gpu.map_or(Backend::Cpu, |_| Backend::Gpu),
        gpus: gpu.into_iter().cloned().collect(),
        ..settings.clone()
    };
    let run = |settings: &WorkerSettings| {
        trial::run::<RenderFacts>("--fingerprint", settings, TRIAL_TIMEOUT)
    };
    let facts = run(&settings)?;
    // The limit follows from what the drivers have reserved, so only a second trial can show that they accept it.
    if settings.memory > 0
        && facts.golden.is_some()
        && (gpu.is_some() || settings.has_hardware_codecs())
    {
        let address_space = facts.reserved.saturating_add(settings.memory);
        let limited = run(&WorkerSettings {
            address_space,
            ..settings
        });
        limited.and_then(|facts| facts.golden_failure.map_or(Ok(()), |failure| Err(anyhow!(failure)))).with_context(|| {
            format!("the driver fails under the workers' address space limit of {} MiB; raise render.worker_memory", address_space >> 20)
        })?;
    }
    Ok(facts)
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
