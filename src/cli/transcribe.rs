//! `framelane transcribe`: a transcription task, from a file to a file.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use reqwest::Method;
use serde_json::json;

use super::api::{ApiError, ApiFlags, describe};
use super::{local_files, progress, render};

const FORMATS: [&str; 3] = ["json", "srt", "vtt"];

#[derive(Debug, Args)]
pub(super) struct TranscribeCall {
    /// An audio or video file: a local path or an http(s) URL.
    file: String,
    /// Output file; its extension selects the format. Default: stdout.
    #[arg(short, long, default_value = "-", hide_default_value = true)]
    output: PathBuf,
    /// Output format. Default: the extension, or vtt, which has the time of each word.
    #[arg(long, value_parser = FORMATS)]
    format: Option<String>,
    /// Spoken language, such as `en`. By default it is detected.
    #[arg(long)]
    language: Option<String>,
    /// Comma-separated names and terms whose spelling to prefer.
    #[arg(long, value_delimiter = ',', value_name = "WORDS")]
    word_boost: Vec<String>,
    #[command(flatten)]
    flags: ApiFlags,
}

pub(super) fn run(call: &TranscribeCall) -> anyhow::Result<ExitCode> {
    let extension = call
        .output
        .extension()
        .map(|extension| extension.to_string_lossy().to_lowercase());
    let format = call
        .format
        .clone()
        .or(extension)
        .unwrap_or_else(|| "vtt".to_owned());
    ensure!(
        FORMATS.contains(&&*format),
        "unsupported output format `{format}`: expected json, srt or vtt"
    );
    let local = local_files::local_path(&call.file);
    if call.output.as_os_str() != "-" {
        render::check_place(&call.output, local.as_slice())?;
    }
    let transcript = call.flags.run(async |api| {
        let url = match &local {
            Some(path) => local_files::upload_file(api, path, false)
                .await
                .with_context(|| format!("failed to upload `{}`", path.display()))?["source_url"]
                .take(),
            None => json!(call.file),
        };
        let body =
            json!({"source_url": url, "language": call.language, "word_boost": call.word_boost});
        let (path, mut task) = api
            .create("/v1/tasks/transcribe", body.to_string().into())
            .await?;
        let bar = progress::bar("{bar:40} {pos}%  transcribing", 100, false);
        while task["status"] != "completed" {
            if !task["finished_at"].is_null() {
                bail!(ApiError(task));
            }
            bar.set_position(task["progress_percent"].as_u64().unwrap_or(0));
            task = api.get(&format!("{path}?wait=1")).await?;
        }
        drop(bar);
        api.finished(&path).await;
        for warning in task["warnings"].as_array().into_iter().flatten() {
            errln!("warning: {}", describe(warning));
        }
        let request = match &*format {
            "json" => api.transfer(Method::GET, &task["output"]["url"])?,
            _ => api.request(Method::GET, &format!("{path}/download?format={format}")),
        };
        Ok(api.send(request).await?.bytes().await?)
    })?;
    let written = render::create(&call.output).and_then(|mut file| file.write_all(&transcript));
    written.with_context(|| format!("failed to write `{}`", call.output.display()))?;
    Ok(ExitCode::SUCCESS)
}
