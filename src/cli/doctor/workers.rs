//! The startup checks of a render node, as findings.

use std::path::Path;

use bytesize::ByteSize;
use tempfile::TempDir;

use super::{Finding, found, missing, warning};
use crate::media::CodecSelection;
use crate::roles::render::{adopt_facts, seed_registry, worker_settings};
use crate::settings::Settings;
use crate::worker::WorkerSettings;
use crate::worker::fingerprint::RenderFacts;
use crate::worker::program::OWN;

const ADAPTER: &str = "graphics adapter";
const CODECS: &str = "encoder and decoder";

pub(super) struct Workers {
    pub(super) settings: WorkerSettings,
    pub(super) facts: RenderFacts,
    /// Holds the plugin registry, so that the data directory stays untouched.
    _directory: TempDir,
}

impl Workers {
    pub(super) fn check(configured: &Settings) -> anyhow::Result<Self> {
        // A container's root file system may be read-only.
        let directory = tempfile::tempdir().or_else(|_| tempfile::tempdir_in("/dev/shm"))?;
        let mut settings = worker_settings(configured, directory.path());
        seed_registry(&settings);
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let facts = runtime.block_on(RenderFacts::ask(Path::new(OWN), &settings))?;
        adopt_facts(&mut settings, configured, &facts);
        Ok(Self {
            settings,
            facts,
            _directory: directory,
        })
    }

    pub(super) fn findings(&self) -> Vec<Finding> {
        let (facts, codecs) = (&self.facts, self.settings.codecs);
        let adapter = if facts.gpus.is_empty() {
            "none used"
        } else {
            &facts.gpu
        };
        let mut findings = vec![found(
            ADAPTER,
            format!("{adapter} (backend: {})", facts.backend.name()),
        )];
        for adapter in &facts.adapters {
            let memory = adapter
                .memory
                .map_or_else(String::new, |bytes| format!(", {}", ByteSize(bytes)));
            let usage = if facts.gpus.contains(adapter) {
                "used"
            } else {
                "not used"
            };
            findings.push(found("GPU", format!("{adapter}{memory}, {usage}")));
        }
        findings.extend(
            facts
                .warnings
                .iter()
                .map(|detail| warning("GPU", detail.clone())),
        );
        findings.extend(
            facts
                .golden_failure
                .iter()
                .map(|detail| warning("golden render", detail.clone())),
        );
        if codecs != CodecSelection::default() {
            let (encoder, decoder) = (codecs.encoder.name(), codecs.decoder.name());
            findings.push(found(
                CODECS,
                format!("{encoder} and {decoder} passed the self-test"),
            ));
        }
        findings
    }
}

/// The findings after [`Workers::check`] has failed. A second check with the default codecs tells what is at fault.
pub(super) fn failed(error: &anyhow::Error, settings: &Settings) -> Vec<Finding> {
    let mut software = settings.clone();
    (software.render.encoder, software.render.decoder) = ("auto".to_owned(), "auto".to_owned());
    if software != *settings
        && let Ok(workers) = Workers::check(&software)
    {
        let mut findings = workers.findings();
        let advice =
            "the node cannot start: fix this, or set render.encoder and render.decoder to auto";
        findings.push(missing(CODECS, format!("{error:#}"), advice));
        return findings;
    }
    let advice =
        "the node cannot start: fix this, or set render.backend and render.adapter to auto";
    vec![missing(ADAPTER, format!("{error:#}"), advice)]
}
