//! Runs a task of `/v1/tasks`, and saves its results.

use std::io::Write as _;
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use reqwest::Method;
use serde_json::Value;

use super::api::{Api, ApiError, describe};
use super::{progress, render};

pub(super) const FORMATS: [&str; 3] = ["json", "srt", "vtt"];

/// The `given` format, or else the extension of `file`, or else `vtt`.
pub(super) fn transcript_format(file: &Path, given: Option<String>) -> anyhow::Result<String> {
    let extension = file
        .extension()
        .map(|extension| extension.to_string_lossy().to_lowercase());
    let format = given.or(extension).unwrap_or_else(|| "vtt".to_owned());
    ensure!(
        FORMATS.contains(&&*format),
        "unsupported output format `{format}`: expected json, srt or vtt"
    );
    Ok(format)
}

/// Creates a task, waits for its completion and prints its warnings.
pub(super) async fn run(api: &Api, task_type: &str, body: &Value) -> anyhow::Result<Value> {
    let (path, mut task) = api
        .create(&format!("/v1/tasks/{task_type}"), body.to_string().into())
        .await?;
    let bar = progress::bar("{bar:40} {pos}%  {msg}", 100, false);
    while task["status"] != "completed" {
        if !task["finished_at"].is_null() {
            bail!(ApiError(task));
        }
        bar.set_position(task["progress_percent"].as_u64().unwrap_or(0));
        bar.set_message(progress::message(
            task["waiting_reason"]
                .as_str()
                .or(task["progress_stage"].as_str())
                .unwrap_or_default(),
        ));
        task = api.get(&format!("{path}?wait=1")).await?;
    }
    drop(bar);
    api.finished(&path).await;
    for warning in task["warnings"].as_array().into_iter().flatten() {
        errln!("warning: {}", describe(warning));
    }
    Ok(task)
}

/// Writes a task's words in `format` to `file`; without a format, its output.
pub(super) async fn save(
    api: &Api,
    task: &Value,
    format: Option<&str>,
    file: &Path,
) -> anyhow::Result<()> {
    let id = task["id"].as_str().unwrap_or_default();
    let request = match format {
        Some(format) => api.request(
            Method::GET,
            &format!("/v1/tasks/{id}/download?format={format}"),
        ),
        None => api.transfer(Method::GET, &task["output"]["url"])?,
    };
    let bytes = api.send(request).await?.bytes().await?;
    let written = render::create(file).and_then(|mut file| file.write_all(&bytes));
    written.with_context(|| format!("failed to write `{}`", file.display()))
}
