//! Pairs the words of a script with those of a transcript: Gotoh's alignment with affine gaps, so that a skipped sentence is
//! one gap. See <https://doi.org/10.1016/0022-2836(82)90398-9>.

use std::collections::HashMap;

/// Script words × transcript words. The traceback takes a byte for each.
const MAX_CELLS: usize = 150_000_000;

/// Two cost more than two gaps around an equal word, and one costs less than a word in each of two gaps.
const SUBSTITUTION: u32 = 7;
const GAP_WORD: u32 = 4;
/// One less at the start of a sentence.
const GAP_OPENING: u32 = 2;
const IMPOSSIBLE: u32 = u32::MAX / 2;

/// The last step of an alignment, as an index of its costs.
const BOTH: u8 = 0;
const SCRIPT_ONLY: u8 = 1;
const HEARD_ONLY: u8 = 2;

/// A word, and whether it starts a sentence.
pub(super) type Item<'a> = (&'a str, bool);

/// The indices of two words that correspond.
#[derive(Debug, Clone, Copy)]
pub(super) struct Pair {
    pub(super) script: usize,
    pub(super) heard: usize,
    /// They differ only in case and punctuation.
    pub(super) is_equal: bool,
}

/// A word without its case and punctuation.
pub(super) fn key(word: &str) -> String {
    let letters = word.chars().filter(|letter| letter.is_alphanumeric());
    letters.flat_map(char::to_lowercase).collect()
}

/// The pairs in order. `None`: the texts are too long.
pub(super) fn pairs(script: &[Item<'_>], heard: &[Item<'_>]) -> Option<Vec<Pair>> {
    let width = heard.len() + 1;
    let cells = width
        .checked_mul(script.len() + 1)
        .filter(|cells| *cells <= MAX_CELLS)?;
    let mut known = HashMap::new();
    // Each word's identity, and the cost of opening a gap with it.
    let [script, heard] = [script, heard].map(|words| {
        let coded = words.iter().map(|(word, starts_sentence)| {
            let next = known.len();
            (
                *known.entry(key(word)).or_insert(next),
                GAP_OPENING - u32::from(*starts_sentence),
            )
        });
        coded.collect::<Vec<_>>()
    });
    // Two bits for each last step: the step before it.
    let mut trace = vec![0_u8; cells];
    let mut above = vec![[IMPOSSIBLE; 3]; width];
    let mut costs = above.clone();
    costs[0][usize::from(BOTH)] = 0;
    for row in 0..=script.len() {
        for column in usize::from(row == 0)..width {
            let mut cell = [IMPOSSIBLE; 3];
            let mut extend = |step: u8, before: [u32; 3], opening: u32, cost: u32| {
                let (total, previous) = cheapest(before, step, opening);
                cell[usize::from(step)] = total + cost;
                trace[row * width + column] |= previous << (2 * step);
            };
            if row > 0 {
                extend(SCRIPT_ONLY, above[column], script[row - 1].1, GAP_WORD);
            }
            if column > 0 {
                extend(HEARD_ONLY, costs[column - 1], heard[column - 1].1, GAP_WORD);
            }
            if row > 0 && column > 0 {
                let differs = script[row - 1].0 != heard[column - 1].0;
                extend(
                    BOTH,
                    above[column - 1],
                    0,
                    SUBSTITUTION * u32::from(differs),
                );
            }
            costs[column] = cell;
        }
        std::mem::swap(&mut above, &mut costs);
    }
    let mut row = script.len();
    let mut column = heard.len();
    let (_, mut step) = cheapest(above[column], BOTH, 0);
    let mut pairs = Vec::new();
    while row > 0 && column > 0 {
        let previous = (trace[row * width + column] >> (2 * step)) & 3;
        row -= usize::from(step != HEARD_ONLY);
        column -= usize::from(step != SCRIPT_ONLY);
        if step == BOTH {
            pairs.push(Pair {
                script: row,
                heard: column,
                is_equal: script[row].0 == heard[column].0,
            });
        }
        step = previous;
    }
    pairs.reverse();
    Some(pairs)
}

/// The lowest of `costs` and its step, if all steps but `continued` cost `opening` more.
fn cheapest(costs: [u32; 3], continued: u8, opening: u32) -> (u32, u8) {
    let mut best = (costs[usize::from(continued)], continued);
    for step in [BOTH, SCRIPT_ONLY, HEARD_ONLY] {
        let cost = costs[usize::from(step)] + opening;
        if cost < best.0 {
            best = (cost, step);
        }
    }
    best
}
