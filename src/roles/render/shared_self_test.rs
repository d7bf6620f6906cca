//! Lets the hundreds of servers of a test run share the result of one self-test. Release builds always run their own.

use std::fs;
use std::path::{Path, PathBuf};

use crate::media::CodecSelection;
use crate::render::text::fonts_digest;
use crate::worker::fingerprint::Examination;
use crate::worker::settings::WorkerSettings;

/// Names a directory that lasts for one test run. A test of the startup itself sets it to the empty string.
const VARIABLE: &str = "FRAMELANE_SHARED_SELF_TESTS";
const RESULT: &str = "result.json";
const REGISTRY: &str = "gstreamer.registry";

/// The result for one program, worker environment and set of fonts.
pub(super) struct SharedSelfTest {
    entry: PathBuf,
    /// The node's plugin registry, which the self-test writes.
    registry: PathBuf,
}

impl SharedSelfTest {
    /// `None` if this node must run its own self-test.
    pub(super) fn locate(program: &Path, worker: &WorkerSettings) -> Option<Self> {
        if !cfg!(debug_assertions) || worker.codecs != CodecSelection::default() {
            return None;
        }
        let directory = std::env::var_os(VARIABLE).filter(|path| !path.is_empty())?;
        let without_data_dir = WorkerSettings {
            registry: None,
            fonts: None,
            ..worker.clone()
        };
        let mut environment = without_data_dir.environment();
        environment.sort();
        let built_at = program.metadata().ok()?.modified().ok()?;
        let inputs = (built_at, environment, fonts_digest(&worker.library()));
        let key = crate::store::digest(format!("{inputs:?}").as_bytes());
        Some(Self {
            entry: Path::new(&directory).join(key.to_string()),
            registry: worker.registry.clone()?,
        })
    }

    /// The result of an earlier node, whose registry this node receives too.
    pub(super) fn load(&self) -> Option<Examination> {
        let result = fs::read(self.entry.join(RESULT)).ok()?;
        fs::copy(self.entry.join(REGISTRY), &self.registry).ok()?;
        serde_json::from_slice(&result).ok()
    }

    /// Stores a clean result on the CPU. Tests switch the faults of their GPU drivers between starts.
    pub(super) fn store(&self, result: &Examination) -> std::io::Result<()> {
        let facts = &result.facts;
        if !facts.gpus.is_empty() || !facts.warnings.is_empty() || facts.golden.is_none() {
            return Ok(());
        }
        let staging = tempfile::tempdir_in(self.entry.with_file_name(""))?;
        fs::write(staging.path().join(RESULT), serde_json::to_vec(result)?)?;
        fs::copy(&self.registry, staging.path().join(REGISTRY))?;
        fs::rename(staging.path(), &self.entry)
    }
}
