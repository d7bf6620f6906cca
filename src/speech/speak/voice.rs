//! Runs the model of a voice in ONNX Runtime.

use std::path::Path;

use anyhow::{Context as _, ensure};
use ort::environment::Environment;
use ort::session::Session;
use ort::session::builder::SessionBuilder;
use ort::value::DynValue;

use super::onnx;

/// What differs between Piper and Kokoro.
pub(super) trait Voice {
    /// The name of the voice in eSpeak NG.
    fn language(&self) -> &str;
    /// The major and minor version of Piper that has trained it.
    fn piper_version(&self) -> Option<[u32; 2]> {
        None
    }
    fn sample_rate(&self) -> u32;
    /// Converts IPA to the symbols that the model knows.
    fn symbols(&self, ipa: &str) -> Vec<char>;
    /// Makes the model deterministic. Returns the name of the tensor that has each token's duration.
    fn prepare(&self, model: &mut Vec<u8>) -> Option<String>;
    fn inputs(&self, symbols: &[char], rate: f32) -> ort::Result<Inputs>;
}

pub(super) struct Inputs {
    pub(super) tensors: Vec<(&'static str, DynValue)>,
    /// The index of each symbol's first token, and of the token after the last symbol.
    pub(super) boundaries: Vec<usize>,
}

pub(super) struct Audio {
    pub(super) samples: Vec<f32>,
    /// The sample at which each symbol starts, and at which the last one ends.
    pub(super) boundaries: Vec<usize>,
}

pub(super) fn load_runtime(library: &Path) -> anyhow::Result<Environment> {
    Ok(ort::init_from(library)?.with_telemetry(false).build()?)
}

pub(super) struct Model<'a> {
    session: Session,
    voice: &'a dyn Voice,
    durations: String,
}

impl<'a> Model<'a> {
    pub(super) fn load(
        environment: &Environment,
        path: &Path,
        voice: &'a dyn Voice,
    ) -> anyhow::Result<Self> {
        let mut bytes = std::fs::read(path)?;
        let durations = voice
            .prepare(&mut bytes)
            .context("it is truncated, or not the model of a voice")?;
        onnx::add_output(&mut bytes, &durations);
        let session = options(environment)?.commit_from_memory(&bytes)?;
        Ok(Self {
            session,
            voice,
            durations,
        })
    }

    pub(super) fn speak(&mut self, symbols: &[char], rate: f32) -> anyhow::Result<Audio> {
        let inputs = self.voice.inputs(symbols, rate)?;
        let outputs = self.session.run(inputs.tensors)?;
        let (_, samples) = outputs[0].try_extract_tensor::<f32>()?;
        let (_, durations) = outputs[self.durations.as_str()].try_extract_tensor::<f32>()?;
        ensure!(
            samples.iter().all(|sample| sample.is_finite())
                && samples.iter().any(|sample| *sample != 0.0),
            "the model's output is not audio"
        );
        let hop = samples.len() as f32 / durations.iter().sum::<f32>();
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "an index of a sample"
        )]
        let start = |token: usize| (durations.iter().take(token).sum::<f32>() * hop) as usize;
        Ok(Audio {
            samples: samples.to_vec(),
            boundaries: inputs.boundaries.into_iter().map(start).collect(),
        })
    }
}

fn options(environment: &Environment) -> ort::Result<SessionBuilder> {
    // A memory pattern is kept for every length of input.
    Ok(Session::builder(environment)?
        .with_intra_threads(1)?
        .with_memory_pattern(false)?)
}
