//! Runs the model of a voice in ONNX Runtime.

use std::path::Path;

use anyhow::{Context as _, ensure};
use ort::environment::Environment;
use ort::session::Session;
use ort::session::builder::{GraphOptimizationLevel, SessionBuilder};
use ort::value::{DynValue, Tensor};

use super::noise::Noise;
use super::onnx;

/// Piper takes 192 values for each frame, and a slow symbol has about 16 frames.
const NOISE_PER_SYMBOL: usize = 192 * 16;
/// The silence around an utterance, in symbols.
const PADDING: usize = 8;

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
    /// Whether ONNX Runtime optimises the graph when it loads the model.
    fn optimises_graph(&self) -> bool {
        true
    }
    /// Makes the model deterministic.
    fn prepare(&self, model: &mut Vec<u8>) -> Option<Prepared>;
    fn inputs(&self, symbols: &[char], rate: f32) -> ort::Result<Inputs>;
}

pub(super) struct Prepared {
    /// The name of the tensor that has each token's duration.
    pub(super) durations: String,
    pub(super) noise_inputs: usize,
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
    noise: Vec<Noise>,
}

impl<'a> Model<'a> {
    pub(super) fn load(
        environment: &Environment,
        path: &Path,
        voice: &'a dyn Voice,
    ) -> anyhow::Result<Self> {
        let mut bytes = std::fs::read(path)?;
        let Prepared {
            durations,
            noise_inputs,
        } = voice
            .prepare(&mut bytes)
            .context("it is truncated, or not the model of a voice")?;
        onnx::add_output(&mut bytes, &durations);
        let session = options(environment, voice)?.commit_from_memory(&bytes)?;
        Ok(Self {
            session,
            voice,
            durations,
            noise: (0..noise_inputs).map(Noise::new).collect(),
        })
    }

    /// Starts another text, whose audio does not depend on the earlier ones.
    pub(super) fn reset(&mut self) {
        self.noise = (0..self.noise.len()).map(Noise::new).collect();
    }

    pub(super) fn speak(&mut self, symbols: &[char], rate: f32) -> anyhow::Result<Audio> {
        let inputs = self.voice.inputs(symbols, rate)?;
        let mut tensors = Vec::from_iter(
            inputs
                .tensors
                .into_iter()
                .map(|(name, tensor)| (name.to_owned(), tensor)),
        );
        let length = (symbols.len() + PADDING) * NOISE_PER_SYMBOL;
        for (index, noise) in self.noise.iter().enumerate() {
            let values = Vec::from_iter(noise.clone().take(length));
            tensors.push((
                format!("noise{index}"),
                Tensor::from_array(([length], values))?.into_dyn(),
            ));
        }
        let outputs = self.session.run(tensors)?;
        for (index, noise) in self.noise.iter_mut().enumerate() {
            let used: i64 = outputs[format!("noise{index}.used").as_str()].try_extract_scalar()?;
            noise.take(usize::try_from(used)?).for_each(drop);
        }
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

fn options(environment: &Environment, voice: &dyn Voice) -> ort::Result<SessionBuilder> {
    // A memory pattern is kept for every length of input.
    let builder = Session::builder(environment)?
        .with_intra_threads(1)?
        .with_memory_pattern(false)?;
    if voice.optimises_graph() {
        return Ok(builder);
    }
    Ok(builder.with_optimization_level(GraphOptimizationLevel::Disable)?)
}
