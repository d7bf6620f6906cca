//! What a whole batch needs of a strict quota.

use std::collections::BTreeSet;

use cluster::model::Digest;

use crate::access::Cost;
use crate::composition::{Composition, Outline};

/// A bound on memory. Further texts count every time they occur.
const MAX_TEXTS: usize = 100_000;

/// The cost of the rows so far.
#[derive(Debug, Default)]
pub(super) struct BatchCost {
    /// The quota that must be left for each row to be admitted in its turn.
    pub(super) total: Cost,
    /// The distinct provider calls. Rows share them through the cache.
    texts: BTreeSet<Digest>,
    /// Their characters.
    spoken: u64,
}

impl BatchCost {
    pub(super) fn add(&mut self, composition: &Composition, outline: &Outline) {
        let row = Cost::of(outline);
        self.total.millis = self.total.millis.saturating_add(row.millis);
        // Admission does not read the cache, so the row itself counts in full.
        let needed = self.spoken + row.provider_characters;
        self.total.provider_characters = self.total.provider_characters.max(needed);
        let requests = composition
            .utterances()
            .filter(|(_, utterance)| !utterance.is_local())
            .flat_map(|(_, utterance)| framelane_timeline::speech::synthesis_requests(utterance));
        for request in requests {
            let digest = request.digest();
            if !self.texts.contains(&digest) {
                self.spoken += request.text().chars().count() as u64;
            }
            if self.texts.len() < MAX_TEXTS {
                self.texts.insert(digest);
            }
        }
    }
}
