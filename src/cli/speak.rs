//! `framelane speak`: a synthesis task, from a text to a WAV file and its captions.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use clap::Args;
use framelane_composition::capability::SpeechUse;
use serde_json::{Map, Value, json};

use super::api::ApiFlags;
use super::{render, task};

#[derive(Debug, Args)]
pub(super) struct SpeakCall {
    /// The text, or `-` to read it from stdin.
    text: String,
    /// Output WAV file, or `-` for stdout.
    #[arg(short, long, default_value = "speech.wav")]
    output: PathBuf,
    /// Also write the words and their times to this .json, .srt or .vtt file.
    #[arg(long, value_name = "FILE")]
    captions: Option<PathBuf>,
    /// Voice name or ID. Default: the provider's.
    #[arg(long)]
    voice: Option<String>,
    /// A configured provider. Default: local.
    #[arg(long)]
    provider: Option<String>,
    /// Speaking rate, 0.7 to 1.2.
    #[arg(long)]
    rate: Option<serde_json::Number>,
    /// A spoken replacement, such as `St.=Street`. Repeatable.
    #[arg(long, value_name = "PHRASE=SPOKEN")]
    pronounce: Vec<String>,
    /// Parse all Markdown, labels and directions too, instead of reading them. `--markup=false` reads the text literally.
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    markup: Option<bool>,
    #[command(flatten)]
    flags: ApiFlags,
}

pub(super) fn run(call: &SpeakCall) -> anyhow::Result<ExitCode> {
    ensure!(
        call.output
            .extension()
            .is_none_or(|extension| extension.eq_ignore_ascii_case("wav")),
        "the output is a WAV file; for another format, render a composition with `speech`"
    );
    let mut outputs = vec![(&call.output, None)];
    if let Some(file) = &call.captions {
        outputs.push((file, Some(task::transcript_format(file, None)?)));
    }
    for (file, _) in outputs.iter().filter(|(file, _)| file.as_os_str() != "-") {
        render::check_place(file, &[])?;
    }
    let mut pronunciations = Map::new();
    for pair in &call.pronounce {
        let (phrase, spoken) = pair
            .split_once('=')
            .context("--pronounce takes PHRASE=SPOKEN")?;
        pronunciations.insert(phrase.to_owned(), Value::from(spoken));
    }
    let text = match &*call.text {
        "-" => std::io::read_to_string(std::io::stdin()).context("failed to read stdin")?,
        text => text.to_owned(),
    };
    let mut body = json!({
        "text": text.trim_start_matches('\u{feff}'), "voice": call.voice, "provider": call.provider, "rate": call.rate,
        "pronunciations": pronunciations,
    });
    if let Some(markup) = call.markup {
        body["markup"] = markup.into();
    }
    call.flags.run(SpeechUse::ALL, async |api| {
        let done = task::run(api, "speak", &body).await?;
        for (file, format) in &outputs {
            task::save(api, &done, format.as_deref(), file).await?;
        }
        Ok(())
    })?;
    if call.output.as_os_str() != "-" {
        outln!("{}", call.output.display());
    }
    Ok(ExitCode::SUCCESS)
}
