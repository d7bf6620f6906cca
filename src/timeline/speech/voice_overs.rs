//! The part of a recording that the voice detector hears.

use framelane_composition::time::MediaTime;
use serde::{Deserialize, Serialize};

use super::Span;

/// What a voice may lose at its end without losing a word.
pub(crate) fn negligible_tail() -> MediaTime {
    MediaTime::new(1, 10)
}

/// The audio after a cut that the detector hears. Times are milliseconds of source time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Remainder {
    /// The audio track.
    pub track: usize,
    /// Only speech after it counts.
    pub cut: i64,
    /// The audio to decode.
    pub span: Span,
}

impl Remainder {
    /// The longest span.
    pub(crate) const MAX_LENGTH: i64 = 15_000;
    /// In less audio, a pause is a matter of chance. A shorter remainder gets context from before the cut.
    const MIN_LENGTH: i64 = 6_000;

    /// That of a clip that plays `trim`.
    pub(crate) fn new(track: usize, trim: Span, cut: i64) -> Self {
        let (first, last) = trim;
        let start = cut.min(last - Self::MIN_LENGTH).max(first);
        Self {
            track,
            cut,
            span: (start, last.min(start + Self::MAX_LENGTH)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::speech::{Speech, Verdict};

    #[test]
    fn cached_verdicts_of_version_1_are_read() {
        let entry: Speech = serde_json::from_str(include_str!("verdicts-1.json")).unwrap();
        let verdict = |cut| entry.verdict(Remainder::new(1, (0, 60_000), cut));
        assert_eq!(verdict(2_000), Some(Verdict::SpeechWithPauses));
        assert_eq!(verdict(30_000), Some(Verdict::Speech));
        assert_eq!(verdict(58_000), Some(Verdict::NoSpeech));
        assert_eq!(verdict(3_000), None);
    }
}
