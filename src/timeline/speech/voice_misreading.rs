//! Why a local voice may mispronounce a text, as its engine reports it.

use serde::{Deserialize, Serialize};

/// A cause. Its text is the message of the warning.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, thiserror::Error,
)]
#[serde(rename_all = "snake_case")]
pub enum Misreading {
    /// Characters have no phonemes in the voice's language.
    #[error(
        "some letters or symbols have no reading in the voice's language; write them as words, or use pronunciations"
    )]
    UnknownCharacters,
    /// Arabic words have no diacritics.
    #[error(
        "the vowels of Arabic words without diacritics are guessed or left out; add the diacritics (tashkeel), or use a provider"
    )]
    MissingVowels,
    /// The voice expects later rules than the node has.
    #[error(
        "the node's eSpeak NG has outdated rules for the voice's language; upgrade espeak-ng-data, or choose another voice"
    )]
    OutdatedRules,
}
