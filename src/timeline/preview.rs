//! What an edge asks of a render node for a preview, and the response.

use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, SourceUse, Warning};
use framelane_types::{AssetId, Failure, ObjectRef};
use serde::{Deserialize, Serialize};

use crate::plan::Placeholder;
use crate::{AppliedCorrection, FrameLayout};

/// Previews of one workspace in progress on a node, downloads included.
pub const PREVIEWS_PER_WORKSPACE: usize = 16;
/// Previews of all workspaces in progress on a node.
pub const PREVIEWS_PER_NODE: usize = 256;

/// What is to be drawn.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PreviewRequest {
    /// Whose composition it is.
    pub workspace: String,
    /// The composition.
    pub composition: Composition,
    /// The uploads and imports that it uses.
    pub assets: Vec<(AssetId, ObjectRef)>,
    /// The moments, at least one.
    pub at: Vec<MediaTime>,
    /// A JPEG instead of a PNG.
    pub as_jpeg: bool,
    /// The sources that none of the frames shows. They are not read.
    pub placeholders: Vec<Placeholder>,
    /// Spaces as many frames as `at` has evenly over the output, and labels them with their times.
    pub is_spread: bool,
    /// Shows transparency as a checkerboard.
    pub with_checkerboard: bool,
    /// Also returns the layout of the first frame.
    pub with_layout: bool,
    /// Also decodes the images that the frames do not show.
    pub is_proof: bool,
    /// The `render_scale` of the render, if `composition` has a reduced one. Warnings refer to it.
    pub output_scale: Option<f64>,
}

impl PreviewRequest {
    /// The sources that have to be read.
    pub fn shown_sources(&self) -> Vec<SourceUse> {
        let uses = self.composition.source_urls().into_iter().enumerate();
        let shown = uses.filter(|(index, _)| {
            self.placeholders
                .iter()
                .all(|skipped| skipped.index != *index)
        });
        shown.map(|(_, used)| used).collect()
    }
}

/// A drawn picture.
#[derive(Debug, Clone)]
pub struct Preview {
    /// The file.
    pub bytes: Vec<u8>,
    /// SHA-256 of each frame as it would go to the encoder, in hexadecimal digits.
    pub digests: Vec<String>,
    /// Beyond those that validation gave.
    pub warnings: Vec<Warning>,
    /// What was changed without being asked for.
    pub corrections: Vec<AppliedCorrection>,
    /// That of the first frame, on request.
    pub layout: Option<FrameLayout>,
}

/// Why nothing was drawn.
#[derive(Debug, thiserror::Error)]
pub enum PreviewError {
    /// Others wait already.
    #[error(
        "the preview queue is full ({} per workspace and {} in all on each render node)",
        PREVIEWS_PER_WORKSPACE,
        PREVIEWS_PER_NODE
    )]
    Busy,
    /// No render node answers.
    #[error("no render node is responding")]
    Unavailable,
    /// It cannot be drawn.
    #[error("{}", .0.message)]
    Failed(Failure),
}

impl From<Failure> for PreviewError {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}
