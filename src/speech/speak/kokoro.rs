//! Kokoro 1.0: one model, and for each voice a table of style vectors.

use anyhow::{bail, ensure};
use ort::value::Tensor;

use super::espeak::TIE;
use super::voice::{Inputs, Prepared, Voice};

const STYLE_BYTES: usize = 256 * 4;
/// One for each number of symbols.
const STYLES: usize = 510;

/// The symbols of the model's `tokenizer.json`, by ID. `_` is an unused ID.
const VOCABULARY: &str = "_;:,.!?__—…\"()“” \u{303}ʣʥʦʨᵝꭧAI_____O_Q_ST__W_Yᵊabcdef_hijklmnopqrstuvwxyz\
    ɑɐɒæ__βɔɕç_ɖðʤə_ɚɛɜ__ɟ_ɡ______ɥ_ɨɪʝ______ɯɰŋɳɲɴø_ɸθœ__ɹ_ɾɻ_ʁɽʂʃʈʧ_ʊʋ_ʌɣɤ_χʎ___ʒʔ_______ˈˌː___ʰ_ʲ____↓_→↗↘___ᵻ";

/// The model was trained with one symbol for each diphthong and affricate. `^` stands for the tie.
const LIGATURES: &[(&str, &str)] = &[
    ("a^ɪ", "I"),
    ("a^ʊ", "W"),
    ("e^ɪ", "A"),
    ("o^ʊ", "O"),
    ("ə^ʊ", "Q"),
    ("ɔ^ɪ", "Y"),
    ("d^z", "ʣ"),
    ("d^ʒ", "ʤ"),
    ("s^s", "S"),
    ("t^s", "ʦ"),
    ("t^ʃ", "ʧ"),
];
/// Its English was not transcribed by eSpeak NG, and has fewer symbols.
const ENGLISH: &[(&str, &str)] = &[
    ("ʔˌn\u{329}", "tᵊn"),
    ("n\u{329}", "ᵊn"),
    ("ə^l", "ᵊl"),
    ("ʔ", "t"),
    ("e^ə", "ɛː"),
    ("ɚɹ", "əɹ"),
    ("ɚ", "əɹ"),
    ("o", "ɔ"),
    ("r", "ɹ"),
    ("x", "k"),
    ("ɬ", "l"),
    ("ʲ", ""),
];
const AMERICAN: &[(&str, &str)] = &[("ɜːɹ", "ɜɹ"), ("ɜː", "ɜɹ"), ("ː", ""), ("ɾ", "T")];

pub(super) struct Kokoro {
    language: &'static str,
    styles: Vec<[u8; STYLE_BYTES]>,
}

/// The language of a voice in eSpeak NG.
pub(super) fn language(name: &str) -> anyhow::Result<&'static str> {
    Ok(match name.chars().next() {
        Some('a') => "en-us",
        Some('b') => "en",
        Some('e') => "es",
        Some('f') => "fr",
        Some('h') => "hi",
        Some('i') => "it",
        Some('p') => "pt-br",
        _ => bail!(
            "the language of `{name}` is not supported; choose a Kokoro voice that starts with a, b, e, f, h, i or p"
        ),
    })
}

impl Kokoro {
    pub(super) fn new(language: &'static str, bytes: &[u8]) -> anyhow::Result<Self> {
        let (styles, rest) = bytes.as_chunks();
        ensure!(
            styles.len() >= STYLES && rest.is_empty(),
            "it is truncated, or not a Kokoro voice"
        );
        Ok(Self {
            language,
            styles: styles.to_vec(),
        })
    }
}

fn id(symbol: char) -> Option<i64> {
    let index = VOCABULARY.chars().position(|known| known == symbol)?;
    (symbol != '_').then_some(index as i64)
}

impl Voice for Kokoro {
    fn language(&self) -> &str {
        self.language
    }

    fn sample_rate(&self) -> u32 {
        24_000
    }

    fn symbols(&self, ipa: &str) -> Vec<char> {
        let replacements = match self.language {
            "en-us" => [LIGATURES, ENGLISH, AMERICAN].concat(),
            "en" => [LIGATURES, ENGLISH].concat(),
            _ => LIGATURES.to_vec(),
        };
        let mut ipa = ipa.replace(TIE, "^");
        for (from, to) in replacements {
            ipa = ipa.replace(from, to);
        }
        ipa.chars().filter(|symbol| id(*symbol).is_some()).collect()
    }

    fn prepare(&self, _: &mut Vec<u8>) -> Option<Prepared> {
        Some(Prepared {
            durations: "/encoder/Clip_output_0".to_owned(),
            noise_inputs: 0,
        })
    }

    fn inputs(&self, symbols: &[char], rate: f32) -> ort::Result<Inputs> {
        let mut tokens = vec![0];
        tokens.extend(symbols.iter().map(|symbol| id(*symbol).unwrap_or_default()));
        tokens.push(0);
        let (style, _) = self.styles[symbols.len().min(STYLES - 1)].as_chunks();
        let style: Vec<_> = style.iter().copied().map(f32::from_le_bytes).collect();
        Ok(Inputs {
            boundaries: (1..tokens.len()).collect(),
            tensors: vec![
                (
                    "input_ids",
                    Tensor::from_array(([1, tokens.len()], tokens))?.into_dyn(),
                ),
                (
                    "style",
                    Tensor::from_array(([1, style.len()], style))?.into_dyn(),
                ),
                ("speed", Tensor::from_array(([1], vec![rate]))?.into_dyn()),
            ],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ipa_becomes_the_symbols_of_the_voices_language() {
        for (name, ipa, expected) in [
            ("af_heart", "bˈʌʔn\u{329}", "bˈʌtᵊn"),
            ("af_heart", "t^ʃˈɜːt^ʃ nˈʌtʃɛl", "ʧˈɜɹʧ nˈʌtʃɛl"),
            ("bf_emma", "hˈə^ʊm wˈɜːk", "hˈQm wˈɜːk"),
            ("ef_dora", "rˈoxo-_", "rˈoxo"),
        ] {
            let voice =
                Kokoro::new(language(name).unwrap(), &vec![0; STYLES * STYLE_BYTES]).unwrap();
            assert_eq!(
                String::from_iter(voice.symbols(&ipa.replace('^', &TIE.to_string()))),
                expected
            );
        }
        assert_eq!([';', ' ', 'a', 'ᵻ'].map(id), [1, 16, 43, 177].map(Some));
    }
}
