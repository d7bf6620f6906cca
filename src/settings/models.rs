//! `[models]`: the runtime of ONNX models.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::Settings;
use crate::worker::OnnxModel;

/// The runtime of voices, face detection and background removal.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Models {
    /// The path of the ONNX Runtime library; empty: the package's, the user's or the system's.
    pub runtime: PathBuf,
}

impl Models {
    /// The ONNX Runtime library, or what to do about its absence.
    pub(crate) fn runtime_file(&self) -> Result<PathBuf, String> {
        if !self.runtime.as_os_str().is_empty() {
            let found = self.runtime.canonicalize();
            return found.map_err(|error| {
                format!(
                    "failed to open models.runtime `{}`: {error}",
                    self.runtime.display()
                )
            });
        }
        let package =
            std::env::current_exe().map(|program| program.with_file_name("../lib/framelane"));
        let user =
            crate::render::text::FontPlaces::of_user().map(|fonts| fonts.with_file_name("lib"));
        let multiarch = format!("/usr/lib/{}-linux-gnu", std::env::consts::ARCH);
        let system = ["/usr/local/lib", &multiarch, "/usr/lib64", "/usr/lib"].map(PathBuf::from);
        let mut directories = package.into_iter().chain(user).chain(system);
        let found = directories.find_map(|directory| {
            let entries = directory.read_dir().ok()?.flatten();
            let libraries = entries.filter(|entry| {
                entry
                    .file_name()
                    .to_string_lossy()
                    .starts_with("libonnxruntime.so")
            });
            libraries
                .map(|entry| entry.path())
                .min()?
                .canonicalize()
                .ok()
        });
        found.ok_or_else(|| "ONNX Runtime is missing; install the package, run `make speech`, or set models.runtime".to_owned())
    }
}

impl Settings {
    /// The files of face detection, or why its model cannot run. `None`: the model is not pulled.
    pub(crate) fn face_model(&self) -> Result<Option<OnnxModel>, String> {
        self.onnx_model(OnnxModel::FACES, "detect faces")
    }

    /// The same for background removal.
    pub(crate) fn people_model(&self) -> Result<Option<OnnxModel>, String> {
        self.onnx_model(OnnxModel::PEOPLE, "remove backgrounds")
    }

    fn onnx_model(&self, file: &str, ability: &str) -> Result<Option<OnnxModel>, String> {
        let model = self
            .speech
            .directory()
            .map(|directory| directory.join(file));
        let Some(Ok(model)) = model.map(|model| model.canonicalize()) else {
            return Ok(None);
        };
        let failed = |reason| format!("this node cannot {ability}: {reason}");
        std::fs::File::open(&model)
            .map_err(|error| failed(format!("`{}`: {error}", model.display())))?;
        let runtime = self.models.runtime_file().map_err(failed)?;
        Ok(Some(OnnxModel { runtime, model }))
    }
}
