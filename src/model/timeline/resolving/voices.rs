//! Decides which audio elements are voices that play on.

use std::collections::BTreeSet;

use crate::speech::Speech;
use crate::timeline::Timeline;

/// The value of [`Timeline::voices`].
pub(crate) fn find(timeline: &Timeline, _speech: &[Speech]) -> BTreeSet<usize> {
    let voices = timeline.composition.voice_overs();
    voices.iter().map(|voice| voice.index).collect()
}
