//! The speech engine that the operator's settings lead to.

use std::path::PathBuf;

use crate::settings::Settings;
use crate::worker::host::SpeechEngine;

/// The path of the engine's binary, which may not exist.
pub(crate) fn program(settings: &Settings) -> std::io::Result<PathBuf> {
    if settings.speech.engine.as_os_str().is_empty() {
        Ok(std::env::current_exe()?.with_file_name("framelane-speech"))
    } else {
        Ok(settings.speech.engine.clone())
    }
}

/// The same, or what to do about its absence.
pub(super) fn existing_program(settings: &Settings) -> Result<PathBuf, String> {
    let program = program(settings).map_err(|error| error.to_string())?;
    if !program.is_file() {
        return Err(format!(
            "`{}` is missing; build it with `make speech`, or set speech.engine",
            program.display()
        ));
    }
    Ok(program)
}

/// `None`: no model is configured or pulled.
///
/// # Errors
/// Why the engine cannot use that model here.
pub(crate) async fn engine(settings: &Settings) -> Result<Option<SpeechEngine>, String> {
    let Some(model) = settings.speech.model_file() else {
        return Ok(None);
    };
    let failed = |reason| format!("this node cannot transcribe: {reason}");
    let program = existing_program(settings).map_err(failed)?;
    let checked = if !model.is_file() {
        Err(format!(
            "`{}` is missing; run `framelane models pull`, or change speech.model",
            model.display()
        ))
    } else {
        SpeechEngine::check(
            program,
            model,
            super::render::workers::sandbox_mode(settings),
        )
        .await
    };
    checked
        .map(|engine| Some(engine.within(settings.slot_memory(), settings.slot_count())))
        .map_err(failed)
}
