//! `YuNet` on ONNX Runtime.

use anyhow::Context as _;
use framelane_timeline::faces::Face;
use framelane_timeline::faces::yunet::{self, Grid, SIDE, STRIDES};
use ort::session::Session;
use ort::value::Tensor;

use crate::OnnxModel;
use crate::media::{Frame, analysis};

pub(crate) struct Detector(Session);

impl Detector {
    pub(crate) fn load(files: &OnnxModel) -> anyhow::Result<Self> {
        files.load("faces").map(Self)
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
