//! ONNX Runtime, which a worker loads when it first needs a model.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use anyhow::{Context as _, anyhow};
use ort::environment::{Environment, EnvironmentBuilder};
use ort::session::Session;
use serde::{Deserialize, Serialize};

/// The files that running a model reads.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OnnxModel {
    /// The ONNX Runtime library.
    pub runtime: PathBuf,
    /// The ONNX model.
    pub model: PathBuf,
}

impl OnnxModel {
    /// The face detector's name in the models directory.
    pub const FACES: &str = "face_detection_yunet_2023mar.onnx";
    /// That of the model for `remove_background`.
    pub const PEOPLE: &str = "selfie_segmentation.onnx";

    /// Loads the ONNX Runtime `library` into this process.
    ///
    /// # Errors
    /// Why workers cannot use it.
    pub fn check_runtime(library: &Path) -> anyhow::Result<()> {
        quietly(|| open(library)).map(drop)
    }

    /// Loads it for one thread. `name` is what `models pull` calls it.
    pub(crate) fn load(&self, name: &str) -> anyhow::Result<Session> {
        // A process can have only one.
        static RUNTIME: OnceLock<Result<Environment, String>> = OnceLock::new();
        let runtime =
            RUNTIME.get_or_init(|| start(&self.runtime).map_err(|error| format!("{error:#}")));
        let runtime = runtime.as_ref().map_err(|reason| {
            anyhow!("failed to load ONNX Runtime; check models.runtime: {reason}")
        })?;
        let session = |model: &[u8]| -> ort::Result<Session> {
            Session::builder(runtime)?
                .with_intra_threads(1)?
                .commit_from_memory(model)
        };
        let model = std::fs::read(&self.model).context("failed to read the model")?;
        quietly(|| session(&model)).with_context(|| {
            format!("the model is invalid; delete it, and run `framelane models pull {name}`")
        })
    }
}

fn start(library: &Path) -> anyhow::Result<Environment> {
    quietly(|| Ok(open(library)?.with_telemetry(false).build()?))
}

fn open(library: &Path) -> anyhow::Result<EnvironmentBuilder> {
    ort::init_from(library).map_err(|error| match error {
        ort::LoadDynamicError::BadVersion { version_str, .. } => anyhow!(
            "`{}` is version {version_str}, but 1.{} or newer is required",
            library.display(),
            ort::MINOR_VERSION
        ),
        other => other.into(),
    })
}

/// Runs `load` without stderr, which the node logs: Debian's build prints 116 kB of harmless schema errors.
fn quietly<T>(load: impl FnOnce() -> T) -> T {
    let saved = rustix::io::dup(std::io::stderr());
    let (Ok(saved), Ok(null)) = (saved, File::options().write(true).open("/dev/null")) else {
        return load();
    };
    let _ = rustix::stdio::dup2_stderr(null);
    let result = load();
    let _ = rustix::stdio::dup2_stderr(saved);
    result
}
