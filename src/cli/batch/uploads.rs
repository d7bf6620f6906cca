//! Uploads the local files of a batch's rows.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use anyhow::Context as _;
use serde_json::Value;

use super::input::Input;
use crate::cli::api::{Api, ApiError};
use crate::cli::local_files::upload_file;

#[derive(Default)]
pub(super) struct Uploads {
    pub(super) urls: BTreeMap<PathBuf, Value>,
    /// The error of each row that uses a file that the server has rejected, by index.
    pub(super) failed_rows: BTreeMap<usize, String>,
}

/// Uploads each file of `rows` once.
pub(super) async fn upload(api: &Api, input: &Input, rows: &[usize]) -> anyhow::Result<Uploads> {
    let outputs = &input.outputs;
    let files: BTreeSet<_> = rows
        .iter()
        .flat_map(|index| &outputs[*index].files)
        .collect();
    let mut uploads = Uploads::default();
    for file in files {
        let upload = upload_file(api, file, false).await;
        match upload.with_context(|| format!("failed to upload `{}`", file.display())) {
            Ok(mut upload) => drop(
                uploads
                    .urls
                    .insert(file.clone(), upload["source_url"].take()),
            ),
            Err(error) if error.is::<ApiError>() => {
                errln!("failed: {error:#}");
                for index in rows
                    .iter()
                    .filter(|index| outputs[**index].files.contains(file))
                {
                    uploads.failed_rows.insert(*index, format!("{error:#}"));
                }
            }
            Err(error) => return Err(error),
        }
    }
    Ok(uploads)
}
