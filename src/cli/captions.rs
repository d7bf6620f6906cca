//! The subtitle file that commands write next to an output.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use framelane_timeline::subtitle_file;
use serde_json::Value;

use super::api::Api;
use super::render;

/// Whether a composition, a template or an element may produce a subtitle file.
pub(super) fn are_requested(object: &Value) -> bool {
    let output = &object["captions_output"];
    let mut children = object["elements"].as_array().into_iter().flatten();
    (!output.is_null() && output != "video") || children.any(are_requested)
}

/// The path of the subtitle file. `None` if the output is stdout, a pipe or a device.
pub(super) fn path_beside(output: &Path) -> Option<PathBuf> {
    let is_stream = render::is_stdout(output)
        || output.parent() == Some(Path::new("/dev"))
        || output.metadata().is_ok_and(|found| !found.is_file());
    let name = subtitle_file::name_beside(&output.file_name()?.to_string_lossy(), "srt");
    (!is_stream).then(|| output.with_file_name(name))
}

/// Downloads the subtitle file of a render's `output`, if it has one. Otherwise it warns if `file` exists, since players
/// would load it.
pub(super) async fn save(api: &Api, output: &Value, file: Option<&Path>) -> anyhow::Result<()> {
    let url = &output["captions_url"];
    if url.is_null() {
        if let Some(earlier) = file.filter(|file| file.metadata().is_ok()) {
            errln!(
                "warning: this render has no subtitle cues, but the earlier `{}` is still next to it",
                earlier.display()
            );
        }
        return Ok(());
    }
    let Some(file) = file else {
        errln!("warning: the subtitle file is not saved, because the output is not a regular file");
        return Ok(());
    };
    let is_quiet = true;
    render::save(api, url, file, is_quiet)
        .await
        .with_context(|| format!("failed to download the captions to `{}`", file.display()))
}
