//! The voices and providers that the operator's settings lead to.

use std::path::Path;

use crate::settings::Settings;
use crate::worker::host::{LocalVoice, LocalVoices, Provider, Voices};

/// Those that work, and a warning for each that does not.
pub(crate) async fn check(settings: &Settings) -> (Voices, Vec<String>) {
    let mut voices = Voices::default();
    let mut warnings = Vec::new();
    match local(settings, &mut warnings).await {
        Ok(local) => voices.local = local,
        Err(reason) => warnings.push(format!("this node has no voice: {reason}")),
    }
    for (name, provider) in &settings.speech.providers {
        match Provider::new(provider) {
            Ok(provider) => drop(voices.providers.insert(name.clone(), provider)),
            Err(reason) => warnings.push(format!(
                "this node cannot use speech.providers.{name}: {reason}"
            )),
        }
    }
    (voices, warnings)
}

async fn local(
    settings: &Settings,
    warnings: &mut Vec<String>,
) -> Result<Option<LocalVoices>, String> {
    let default = settings.speech.voice.as_str();
    let directory = settings.speech.directory();
    let mut voices = directory
        .map(|directory| pulled(&directory.join("voices")))
        .unwrap_or_default();
    if default == "off" || default.is_empty() && voices.is_empty() {
        return Ok(None);
    }
    voices.sort_by_key(|voice| voice.name() != default);
    let mut engine = LocalVoices::new(
        super::speech::existing_program(settings)?,
        settings.models.runtime_file()?,
        super::render::workers::sandbox_mode(settings),
    );
    for voice in voices {
        let name = voice.name().to_owned();
        if let Err(reason) = engine.add(voice).await {
            warnings.push(format!("this node cannot use the voice {name}: {reason}"));
        }
    }
    let first = engine.names().next();
    if !default.is_empty() && first != Some(default) {
        return Err(format!(
            "speech.voice is {default}; run `framelane models pull {default}`, or change it"
        ));
    }
    Ok(first
        .is_some()
        .then(|| engine.within(settings.slot_memory(), settings.slot_count())))
}

/// Kokoro's voices and then Piper's, each in alphabetical order.
fn pulled(directory: &Path) -> Vec<LocalVoice> {
    let kokoro = directory.join("kokoro");
    let mut voices = Vec::new();
    for (directory, suffix, shared_model) in [
        (&*kokoro, ".bin", Some("model")),
        (directory, ".onnx.json", None),
    ] {
        let entries = directory.read_dir().into_iter().flatten().flatten();
        let mut files: Vec<String> = entries
            .flat_map(|entry| entry.file_name().into_string())
            .collect();
        files.sort_unstable();
        for file in &files {
            let Some(name) = file.strip_suffix(suffix) else {
                continue;
            };
            let model = directory.join(format!("{}.onnx", shared_model.unwrap_or(name)));
            if model.is_file() {
                voices.push(LocalVoice::new(name, model, directory.join(file)));
            }
        }
    }
    voices
}
