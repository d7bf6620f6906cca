//! `[speech]`: where the engine and its models are, and the providers.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::worker::host::ProviderSettings;

/// Transcription and voices on this node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Speech {
    /// The name of a pulled model, the path of a ggml file, or `off`; empty: the largest pulled one.
    pub model: String,
    /// Where pulled models are; empty: in the user's data directory.
    pub directory: PathBuf,
    /// The path of `framelane-speech`; empty: beside `framelane`.
    pub engine: PathBuf,
    /// The default voice, or `off` for no local voices; empty: the first pulled one.
    pub voice: String,
    /// Text-to-speech services, by name.
    pub providers: BTreeMap<String, ProviderSettings>,
}

impl Speech {
    /// Where pulled models are, if there is a home directory.
    pub(crate) fn directory(&self) -> Option<PathBuf> {
        let usual = || Some(crate::render::text::FontPlaces::of_user()?.with_file_name("models"));
        Some(self.directory.clone())
            .filter(|own| own != Path::new(""))
            .or_else(usual)
    }

    /// The file of the model to use, which need not exist. `None`: none is wanted or pulled.
    pub(crate) fn model_file(&self) -> Option<PathBuf> {
        match self.model.as_str() {
            "off" => None,
            "" => {
                let files = self
                    .directory()?
                    .read_dir()
                    .ok()?
                    .flatten()
                    .map(|entry| entry.path());
                let models = files
                    .filter(|file| file.extension().is_some_and(|extension| extension == "bin"));
                models.max_by_key(|file| file.metadata().map_or(0, |about| about.len()))
            }
            path if path.contains('/') || path.ends_with(".bin") => Some(path.into()),
            name => Some(
                self.directory()
                    .unwrap_or_default()
                    .join(format!("{name}.bin")),
            ),
        }
    }
}
