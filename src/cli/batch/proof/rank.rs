//! The order of proofs. The playground's grid follows the same rules.

use std::collections::{BTreeMap, BTreeSet};

use framelane_template::Extreme;

use super::{Proof, Severity};

/// Rows that stand for one code and path. Without a limit, a problem of many rows would hide all others.
const EXAMPLES: usize = 3;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// Among the first rows with one of its problems.
    Example(Severity),
    /// With its position among the extremes.
    Extreme(usize),
    Repeat(Severity),
    Ordinary,
}

/// Sorts `proofs`, which are in row order, so that those that most need a look come first.
pub(super) fn ranked<'a>(proofs: &'a [Proof], extremes: &[Extreme]) -> Vec<&'a Proof> {
    let mut counts = BTreeMap::new();
    let mut ranked = BTreeMap::new();
    for proof in proofs {
        let extreme = extremes
            .iter()
            .position(|extreme| extreme.row == proof.index + 1);
        let mut rank = extreme.map_or(Rank::Ordinary, Rank::Extreme);
        // The copies of a repeated element share their path, and count once.
        let mut counted = BTreeSet::new();
        for problem in &proof.problems {
            let severity = proof.severity_of(problem);
            let key = (&problem.code, &problem.path);
            if severity == Severity::Note || !counted.insert(key) {
                continue;
            }
            let count = counts.entry(key).or_insert(0);
            *count += 1;
            rank = rank.min(if *count <= EXAMPLES {
                Rank::Example(severity)
            } else {
                Rank::Repeat(severity)
            });
        }
        ranked.insert((rank, proof.index), proof);
    }
    ranked.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::super::Problem;
    use super::*;

    #[test]
    fn common_problems_hide_neither_rare_ones_nor_extremes() {
        let proof = |index| {
            let codes: &[&str] = match index + 1 {
                100..400 => &["text_shrunk", "text_shrunk"],
                500..504 => return Proof::failed(index, "source_not_found", String::new()),
                900 => &["text_shrunk", "missing_glyph"],
                _ => &["speech_pending"],
            };
            let problems = codes.iter().map(|code| Problem {
                fails: false,
                code: (*code).to_owned(),
                path: None,
                message: String::new(),
            });
            Proof {
                index,
                duration: Some(1.0),
                problems: problems.collect(),
                corrections: Vec::new(),
            }
        };
        let proofs: Vec<_> = (0..1000).map(proof).collect();
        let extremes = [950, 300, 900, 950].map(|row| Extreme {
            row,
            column: "name".to_owned(),
            kind: "longest",
            size: 1.0,
        });
        let rows = Vec::from_iter(
            ranked(&proofs, &extremes)
                .iter()
                .map(|proof| proof.index + 1),
        );
        assert_eq!(
            rows[..11],
            [500, 501, 502, 100, 101, 102, 900, 950, 300, 503, 103]
        );
        assert_eq!(rows[305..308], [399, 1, 2]);
        assert_eq!(rows.len(), 1000);
    }
}
