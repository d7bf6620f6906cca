//! The preview of a `window`, which is a render.

use crate::composition::{Composition, Json};
use crate::context::Edge;
use crate::error::ApiError;
use crate::renders::Checked;
use crate::template::Expanded;

/// The shortest side of a render, in pixels.
const MIN_SIDE: f64 = 16.0;

/// The render of `expanded`, which is valid as `composition`, reduced to `scale`. `base` is that of its links.
pub(super) fn check(
    edge: &Edge,
    workspace: &str,
    composition: &Composition,
    mut expanded: Expanded,
    scale: f64,
    base: String,
) -> Result<Checked, ApiError> {
    // A preview must not replace the real output, or be announced as it.
    for field in ["destination", "webhook_url"] {
        drop(expanded.json.take(field));
    }
    let scale = scale.max(MIN_SIDE / f64::from(composition.width.min(composition.height)));
    if scale < composition.render_scale {
        let mut request = expanded.json.into_value();
        request["render_scale"] = scale.into();
        expanded.json = Json::parse(request.to_string().as_bytes())
            .map_err(|error| ApiError::unexpected("parse a reduced request", error))?;
    }
    let checked = edge.check_expanded(workspace, &expanded, base, None)?;
    edge.refuse_if_draining()?;
    Ok(checked)
}
