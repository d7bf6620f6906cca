//! `framelane transcribe`: a transcription task, from a file to a file.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context as _;
use clap::Args;
use framelane_composition::capability::SpeechUse;
use serde_json::json;

use super::api::ApiFlags;
use super::{local_files, render, task};

#[derive(Debug, Args)]
pub(super) struct TranscribeCall {
    /// An audio or video file: a local path or an http(s) URL.
    file: String,
    /// Output file; its extension selects the format. Default: stdout.
    #[arg(short, long, default_value = "-", hide_default_value = true)]
    output: PathBuf,
    /// Output format. Default: the extension, or vtt, which has the time of each word.
    #[arg(long, value_parser = task::FORMATS)]
    format: Option<String>,
    /// Spoken language, such as `en`. By default it is detected.
    #[arg(long)]
    language: Option<String>,
    /// Comma-separated names and terms whose spelling to prefer.
    #[arg(long, value_delimiter = ',', value_name = "WORDS")]
    word_boost: Vec<String>,
    /// A text file with what is said. The transcript gets its words and punctuation.
    #[arg(long, value_name = "FILE")]
    script: Option<PathBuf>,
    /// Parse the script's Markdown and tags, and leave out labels and directions that are not heard.
    #[arg(long, requires = "script")]
    markup: bool,
    #[command(flatten)]
    flags: ApiFlags,
}

pub(super) fn run(call: &TranscribeCall) -> anyhow::Result<ExitCode> {
    let format = task::transcript_format(&call.output, call.format.clone())?;
    let local = local_files::local_path(&call.file);
    if call.output.as_os_str() != "-" {
        render::check_place(&call.output, local.as_slice())?;
    }
    let read = |file: &PathBuf| {
        std::fs::read_to_string(file)
            .with_context(|| format!("failed to read `{}`", file.display()))
    };
    let script = call.script.as_ref().map(read).transpose()?;
    call.flags.run(SpeechUse::TRANSCRIPTION, async |api| {
        let url = match &local {
            Some(path) => local_files::upload_file(api, path, false)
                .await
                .with_context(|| format!("failed to upload `{}`", path.display()))?["source_url"]
                .take(),
            None => json!(call.file),
        };
        let mut body =
            json!({"source_url": url, "language": call.language, "word_boost": call.word_boost});
        if let Some(script) = &script {
            body["script"] = script.trim_start_matches('\u{feff}').into();
        }
        // A stated `false` would silence a warning.
        if call.markup {
            body["markup"] = true.into();
        }
        let done = task::run(api, "transcribe", &body).await?;
        let converted = Some(&*format).filter(|format| *format != "json");
        task::save(api, &done, converted, &call.output).await
    })?;
    Ok(ExitCode::SUCCESS)
}
