//! The model of `remove_background`, and the digest by which nodes know that they get the same results from it.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use cluster::model::Digest;
use ort::session::Session;
use ort::value::Tensor;
use sha2::{Digest as _, Sha256};

use crate::render::matte::SIDE;
use crate::store::hash_file;
use crate::{OnnxModel, WorkerSettings, program, sandbox};

/// The limit for loading the runtime and one inference, on a loaded machine.
const PROBE_TIMEOUT: Duration = Duration::from_secs(60);

/// Google's selfie segmentation.
pub(crate) struct Segmenter(Session);

impl Segmenter {
    pub(crate) fn load(files: &OnnxModel) -> anyhow::Result<Self> {
        files.load("people").map(Self)
    }

    /// The probability of a person at each pixel of planar RGB.
    pub(crate) fn infer(&mut self, rgb: Vec<f32>) -> anyhow::Result<Vec<f32>> {
        const WRONG_MODEL: &str =
            "the model does not segment people; delete it, and run `framelane models pull people`";
        let input = Tensor::from_array(([1, 3, SIDE, SIDE], rgb))?;
        let outputs = self.0.run(ort::inputs![input]).context(WRONG_MODEL)?;
        let output = outputs.values().next().context(WRONG_MODEL)?;
        let (_, values) = output.try_extract_tensor::<f32>().context(WRONG_MODEL)?;
        ensure!(values.len() == SIDE * SIDE, WRONG_MODEL);
        Ok(values.to_vec())
    }
}

/// Has a worker of `program` run the model, and returns the digest of the model, the runtime and the result. `None`: there
/// is no model.
///
/// # Errors
/// A warning for the operator, when the model does not run.
pub async fn probe(program: &Path, settings: &WorkerSettings) -> Result<Option<Digest>, String> {
    let Some(files) = &settings.people else {
        return Ok(None);
    };
    if settings.is_one_shot {
        // No other node compares it, and most commands do not need the model.
        return Ok(Some(Digest([0; 32])));
    }
    let response = program::ask(
        program,
        "--probe-people",
        settings.environment(),
        PROBE_TIMEOUT,
    )
    .await;
    let digest: Result<Digest, String> = response.unwrap_or_else(|error| Err(error.to_string()));
    digest.map(Some).map_err(|reason| {
        format!(
            "this node cannot remove backgrounds with `{}`: {reason}",
            files.model.display()
        )
    })
}

/// The worker's side of [`probe`]: `framelane worker --probe-people`.
///
/// # Errors
/// When the settings are invalid, or the process cannot be sandboxed.
pub fn print_digest() -> anyhow::Result<()> {
    let output = crate::child::take_stdout()?;
    let settings = WorkerSettings::from_environment()?;
    sandbox::confine(&settings.policy(None))?.seal()?;
    let files = settings
        .people
        .context("this command is internal; run `framelane doctor`")?;
    let response = digest(&files).map_err(|error| format!("{error:#}"));
    Ok(serde_json::to_writer(&output, &response)?)
}

fn digest(files: &OnnxModel) -> anyhow::Result<Digest> {
    let mut hasher = Sha256::new();
    for file in [&files.model, &files.runtime] {
        hasher.update(hash_file(file)?.0.0);
    }
    // The runtime picks its kernels by CPU, which changes the last bits.
    let pattern = (0..3 * SIDE * SIDE).map(|at| (at % 251) as f32 / 251.0);
    for value in Segmenter::load(files)?.infer(pattern.collect())? {
        hasher.update(value.to_le_bytes());
    }
    Ok(Digest(hasher.finalize().into()))
}
