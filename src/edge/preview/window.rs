//! The preview of a `window`, which is a render.

use crate::composition::{Composition, Json};
use crate::context::Edge;
use crate::error::ApiError;
use crate::renders::Checked;
use crate::template::Expanded;

/// The render of `expanded`, which is valid as `composition`, reduced to `width`. `base` is that of its links.
pub(super) fn check(
    edge: &Edge,
    workspace: &str,
    composition: &Composition,
    mut expanded: Expanded,
    width: Option<u32>,
    base: String,
) -> Result<Checked, ApiError> {
    // A preview must not replace the real output, or be announced as it.
    for field in ["destination", "webhook_url"] {
        drop(expanded.json.take(field));
    }
    let has_late_format = !expanded.json.value()["format_source"].is_null();
    let scale = composition.window_scale(width);
    if scale < composition.render_scale && !has_late_format {
        let mut request = expanded.json.into_value();
        request["render_scale"] = scale.into();
        expanded.json = Json::parse(request.to_string().as_bytes())
            .map_err(|error| ApiError::unexpected("parse a reduced request", error))?;
    }
    let checked = edge.check_expanded(workspace, &expanded, base, None)?;
    edge.refuse_if_draining()?;
    checked.into_preview(width.filter(|_| has_late_format))
}
