//! `YuNet` on ONNX Runtime, which a worker loads when it first needs it.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use anyhow::{Context as _, anyhow};
use framelane_model::faces::Face;
use framelane_model::faces::yunet::{self, Grid, SIDE, STRIDES};
use ort::environment::Environment;
use ort::session::Session;
use ort::value::Tensor;
use serde::{Deserialize, Serialize};

use crate::media::{Frame, analysis};

/// The files that face detection reads.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaceModel {
    /// The ONNX Runtime library.
    pub runtime: PathBuf,
    /// The ONNX model.
    pub model: PathBuf,
}

impl FaceModel {
    /// The model's name in the models directory.
    pub const FILE: &str = "face_detection_yunet_2023mar.onnx";
}

pub(crate) struct Detector(Session);

impl Detector {
    pub(crate) fn load(files: &FaceModel) -> anyhow::Result<Self> {
        // A process can have only one.
        static RUNTIME: OnceLock<Result<Environment, String>> = OnceLock::new();
        let runtime =
            RUNTIME.get_or_init(|| start(&files.runtime).map_err(|error| format!("{error:#}")));
        let runtime = runtime.as_ref().map_err(|reason| {
            anyhow!("failed to load ONNX Runtime; check models.runtime: {reason}")
        })?;
        let session = |model: &[u8]| -> ort::Result<Session> {
            Session::builder(runtime)?
                .with_intra_threads(1)?
                .commit_from_memory(model)
        };
        let model = std::fs::read(&files.model).context("failed to read the model")?;
        let session = quietly(|| session(&model));
        Ok(Self(session.context(
            "the model is invalid; delete it, and run `framelane models pull faces`",
        )?))
    }

    /// The faces of a frame that is scaled to `size`, which must fit the model's input.
    pub(crate) fn detect(&mut self, frame: &Frame, size: [u32; 2]) -> anyhow::Result<Vec<Face>> {
        let side = SIDE as usize;
        let input = analysis::bgr_tensor(&analysis::resized(frame, size)?, side)?;
        let outputs = self.0.run(ort::inputs![Tensor::from_array((
            [1, 3, side, side],
            input
        ))?])?;
        let mut grids = Vec::new();
        for stride in STRIDES {
            let [classes, objects, boxes] = ["cls", "obj", "bbox"].map(|name| {
                let output = outputs
                    .get(format!("{name}_{stride}"))
                    .context("the model is not YuNet")?;
                anyhow::Ok(output.try_extract_tensor::<f32>()?.1)
            });
            grids.push(Grid {
                stride,
                classes: classes?,
                objects: objects?,
                boxes: boxes?.as_chunks().0,
            });
        }
        Ok(yunet::faces(&grids, size))
    }
}

fn start(library: &Path) -> anyhow::Result<Environment> {
    quietly(|| Ok(ort::init_from(library)?.with_telemetry(false).build()?))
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
