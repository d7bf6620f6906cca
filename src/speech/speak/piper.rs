//! Piper's voices: a VITS model each, described by `NAME.onnx.json`.

use std::collections::HashMap;

use anyhow::ensure;
use ort::value::Tensor;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use unicode_normalization::UnicodeNormalization as _;

use super::espeak::TIE;
use super::onnx;
use super::voice::{Inputs, Prepared, Voice};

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
    /// Sequences of symbols that are one token, such as diphthongs.
    #[serde(default, deserialize_with = "or_default")]
    vowel_clusters: Vec<Vec<char>>,
    #[serde(default, deserialize_with = "or_default")]
    default_speaker_id: u32,
    #[serde(default, deserialize_with = "or_default")]
    piper_version: String,
}

/// An optional field of another type, such as `null`, does not make a voice unusable.
fn or_default<'de, D: Deserializer<'de>, T: DeserializeOwned + Default>(
    field: D,
) -> Result<T, D::Error> {
    Ok(serde_json::from_value(Deserialize::deserialize(field)?).unwrap_or_default())
}

struct Tokens {
    ids: Vec<i64>,
    /// As in [`Inputs`].
    boundaries: Vec<usize>,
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

    fn tokens(&self, mut symbols: &[char]) -> Tokens {
        let mut ids = [self.ids(START), self.ids(PADDING)].concat();
        let mut boundaries = vec![ids.len()];
        while let Some(first) = symbols.first() {
            let (count, own) = self
                .vowel_clusters
                .iter()
                .filter(|cluster| cluster.len() > 1 && symbols.starts_with(cluster))
                .filter_map(|cluster| {
                    Some((
                        cluster.len(),
                        self.phoneme_id_map
                            .get(&String::from_iter(cluster))?
                            .as_slice(),
                    ))
                })
                .max()
                .unwrap_or((1, self.ids(*first)));
            ids.extend_from_slice(own);
            ids.extend_from_slice(self.ids(PADDING));
            boundaries.resize(boundaries.len() + count, ids.len());
            symbols = &symbols[count..];
        }
        ids.extend_from_slice(self.ids(END));
        Tokens { ids, boundaries }
    }
}

impl Voice for Piper {
    fn language(&self) -> &str {
        &self.espeak.voice
    }

    fn piper_version(&self) -> Option<[u32; 2]> {
        let mut numbers = self.piper_version.split('.').map(str::parse);
        Some([numbers.next()?.ok()?, numbers.next()?.ok()?])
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

    /// That takes longer than several sentences, and gains little.
    fn optimises_graph(&self) -> bool {
        false
    }

    fn prepare(&self, model: &mut Vec<u8>) -> Option<Prepared> {
        Some(Prepared {
            durations: onnx::output_of(model, "Ceil")?,
            noise_inputs: onnx::take_noise_as_input(model)?,
        })
    }

    fn inputs(&self, symbols: &[char], rate: f32) -> ort::Result<Inputs> {
        let Tokens { ids, boundaries } = self.tokens(symbols);
        let length = ids.len();
        let scales = vec![
            self.inference.noise_scale,
            self.inference.length_scale * (1.0 / rate - FIXED_SHARE) / (1.0 - FIXED_SHARE),
            self.inference.noise_w,
        ];
        let mut tensors = vec![
            ("input", Tensor::from_array(([1, length], ids))?.into_dyn()),
            (
                "input_lengths",
                Tensor::from_array(([1], vec![length as i64]))?.into_dyn(),
            ),
            ("scales", Tensor::from_array(([3], scales))?.into_dyn()),
        ];
        if self.num_speakers > 1 {
            let speaker = Some(self.default_speaker_id).filter(|id| *id < self.num_speakers);
            let speaker = speaker.map_or(0, i64::from);
            tensors.push(("sid", Tensor::from_array(([1], vec![speaker]))?.into_dyn()));
        }
        Ok(Inputs {
            tensors,
            boundaries,
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_longest_vowel_cluster_is_one_token() {
        let separate = "1 0 3 0 4 0 5 0 2";
        for (clusters, expected, boundaries) in [
            (json!([["a", "ɪ"]]), "1 0 6 0 5 0 2", [2, 4, 4, 6]),
            (
                json!([["a", "ɪ"], ["a", "ɪ", "ə"]]),
                "1 0 7 0 2",
                [2, 4, 4, 4],
            ),
            (json!([["ɪ", "ə"], []]), separate, [2, 4, 6, 8]),
            (json!({}), separate, [2, 4, 6, 8]),
        ] {
            let config = json!({
                "audio": {"sample_rate": 22_050}, "espeak": {"voice": "en"}, "num_speakers": 1, "vowel_clusters": clusters,
                "inference": {"noise_scale": 1, "length_scale": 1, "noise_w": 1},
                "phoneme_id_map": {"_": [0], "^": [1], "$": [2], "a": [3], "ɪ": [4], "ə": [5], "aɪ": [6], "aɪə": [7]},
            });
            let tokens = Piper::deserialize(config).unwrap().tokens(&['a', 'ɪ', 'ə']);
            assert_eq!(
                Vec::from_iter(tokens.ids.iter().map(i64::to_string)).join(" "),
                expected
            );
            assert_eq!(tokens.boundaries, boundaries);
        }
    }
}
