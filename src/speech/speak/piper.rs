//! Piper's voices: a VITS model each, described by `NAME.onnx.json`.

use std::collections::HashMap;

use anyhow::ensure;
use ort::value::Tensor;
use serde::Deserialize;
use unicode_normalization::UnicodeNormalization as _;

use super::espeak::TIE;
use super::onnx;
use super::voice::{Inputs, Voice};

const START: char = '^';
const PADDING: char = '_';
const END: char = '$';
/// The share of the duration that `length_scale` does not change, because each token's is rounded up. Measured on `ljspeech`.
const FIXED_SHARE: f32 = 0.3;

#[derive(Deserialize)]
pub(super) struct Piper {
    audio: Format,
    espeak: Phonemiser,
    inference: Scales,
    num_speakers: u32,
    phoneme_type: Option<String>,
    #[serde(default)]
    phoneme_map: HashMap<char, Vec<char>>,
    phoneme_id_map: HashMap<String, Vec<i64>>,
}

#[derive(Deserialize)]
struct Format {
    sample_rate: u32,
}

#[derive(Deserialize)]
struct Phonemiser {
    voice: String,
}

#[derive(Deserialize)]
struct Scales {
    noise_scale: f32,
    length_scale: f32,
    noise_w: f32,
}

impl Piper {
    pub(super) fn check(&self) -> anyhow::Result<()> {
        let kind = self.phoneme_type.as_deref().unwrap_or("espeak");
        ensure!(
            kind.to_lowercase().ends_with("espeak"),
            "its phoneme_type is `{kind}`, not `espeak`"
        );
        ensure!(self.language() != "ja", "eSpeak NG cannot read Japanese");
        ensure!(
            (8000..=96_000).contains(&self.sample_rate()),
            "its sample_rate is {}",
            self.sample_rate()
        );
        for symbol in [START, PADDING, END] {
            ensure!(
                !self.ids(symbol).is_empty(),
                "its phoneme_id_map lacks `{symbol}`"
            );
        }
        Ok(())
    }

    fn ids(&self, symbol: char) -> &[i64] {
        self.phoneme_id_map
            .get(&symbol.to_string())
            .map_or(&[], Vec::as_slice)
    }
}

impl Voice for Piper {
    fn language(&self) -> &str {
        &self.espeak.voice
    }

    fn sample_rate(&self) -> u32 {
        self.audio.sample_rate
    }

    fn symbols(&self, ipa: &str) -> Vec<char> {
        ipa.nfd()
            .flat_map(|symbol| {
                self.phoneme_map
                    .get(&symbol)
                    .cloned()
                    .unwrap_or_else(|| vec![symbol])
            })
            .filter(|symbol| *symbol != TIE && !self.ids(*symbol).is_empty())
            .collect()
    }

    fn prepare(&self, model: &mut Vec<u8>) -> Option<String> {
        *model = onnx::seeded(model)?;
        onnx::output_of(model, "Ceil")
    }

    fn inputs(&self, symbols: &[char], rate: f32) -> ort::Result<Inputs> {
        let mut tokens = Vec::new();
        let mut boundaries = Vec::new();
        for symbol in [START].iter().chain(symbols) {
            tokens.extend_from_slice(self.ids(*symbol));
            tokens.extend_from_slice(self.ids(PADDING));
            boundaries.push(tokens.len());
        }
        tokens.extend_from_slice(self.ids(END));
        let length = tokens.len();
        let scales = vec![
            self.inference.noise_scale,
            self.inference.length_scale * (1.0 / rate - FIXED_SHARE) / (1.0 - FIXED_SHARE),
            self.inference.noise_w,
        ];
        let mut tensors = vec![
            (
                "input",
                Tensor::from_array(([1, length], tokens))?.into_dyn(),
            ),
            (
                "input_lengths",
                Tensor::from_array(([1], vec![length as i64]))?.into_dyn(),
            ),
            ("scales", Tensor::from_array(([3], scales))?.into_dyn()),
        ];
        if self.num_speakers > 1 {
            tensors.push(("sid", Tensor::from_array(([1], vec![0_i64]))?.into_dyn()));
        }
        Ok(Inputs {
            tensors,
            boundaries,
        })
    }
}
