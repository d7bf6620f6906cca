//! Reads the files of a template's `include`, and names them in violations and warnings.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use framelane_template::Included;
use serde_json::Value;

use super::api::ApiError;
use super::values::invalid;
use crate::composition::Json;

/// The JSON in an included file.
pub(super) fn read(file: &Path) -> anyhow::Result<Value> {
    let name = file.display();
    let metadata = file
        .metadata()
        .with_context(|| format!("failed to read `{name}`"))?;
    // Opening a FIFO would block.
    ensure!(metadata.is_file(), "`{name}` is not a regular file");
    // An absolute path is never taken for stdin.
    let json = Json::parse(&super::read(&std::path::absolute(file)?)?);
    Ok(json
        .with_context(|| format!("`{name}` is not valid JSON"))?
        .into_value())
}

fn beside(template: &Path, file: &Path) -> PathBuf {
    template.parent().unwrap_or(Path::new("")).join(file)
}

/// Merges the included files into `request`, the content of the file `template`.
pub(super) fn merge(request: &mut Value, template: &Path) -> anyhow::Result<Included> {
    Included::merge(request, |file| {
        read(&beside(template, file)).map_err(|error| format!("{error:#}"))
    })
    .map_err(invalid)
}

/// The files that `template` has included.
pub(super) fn files(included: &Included, template: &Path) -> Vec<PathBuf> {
    Vec::from_iter(included.files.iter().map(|file| beside(template, file)))
}

fn locate_all(findings: Option<&mut Value>, included: &Included) {
    for finding in findings.and_then(Value::as_array_mut).into_iter().flatten() {
        included.locate_json(finding);
    }
}

/// Names the files in the violations of `error`, which have the template's paths.
pub(super) fn name_in_error(mut error: anyhow::Error, included: &Included) -> anyhow::Error {
    if let Some(ApiError(body)) = error.downcast_mut() {
        locate_all(body.pointer_mut("/error/details"), included);
    }
    error
}

/// The same for the warnings of a response.
pub(super) fn name_in_warnings(response: &mut Value, included: &Included) {
    locate_all(response.get_mut("warnings"), included);
}
