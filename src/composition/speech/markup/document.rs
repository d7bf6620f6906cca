//! A text whose ranges are being classified.

use std::ops::Range;

use regex::Regex;

use super::{Kind, Part};

/// The stand-in for each byte of escaped text.
const ESCAPED: &str = "%";

#[derive(Debug, Default)]
pub(super) struct Document {
    pub(super) text: String,
    pub(super) has_markdown: bool,
    /// The text with stand-ins for what is escaped, and spaces for what is claimed.
    unclaimed: Vec<u8>,
    /// The index of each byte's claim.
    owners: Vec<Option<usize>>,
    claims: Vec<Kind>,
}

impl Document {
    pub(super) fn push(&mut self, text: &str) {
        self.push_as(text, text);
    }

    /// Adds text in which no markup is found.
    pub(super) fn push_escaped(&mut self, text: &str) {
        self.has_markdown = true;
        self.push_as(text, &ESCAPED.repeat(text.len()));
    }

    fn push_as(&mut self, text: &str, searched: &str) {
        self.text += text;
        self.unclaimed.extend(searched.bytes());
        self.owners.resize(self.text.len(), None);
    }

    /// The text to search for markup. It has the same offsets.
    pub(super) fn unclaimed(&self) -> String {
        String::from_utf8_lossy(&self.unclaimed).into_owned()
    }

    /// Classifies a range. An optional one yields to all other claims.
    pub(super) fn claim(&mut self, range: Range<usize>, kind: Kind) {
        let owner = self.claims.len();
        if kind == Kind::Optional {
            for byte in &mut self.owners[range] {
                byte.get_or_insert(owner);
            }
        } else {
            self.owners[range.clone()].fill(Some(owner));
            self.unclaimed[range].fill(b' ');
        }
        self.claims.push(kind);
    }

    pub(super) fn parts(&self) -> Vec<Part> {
        let mut parts = Vec::new();
        let mut start = 0;
        for run in self.owners.chunk_by(PartialEq::eq) {
            parts.push(Part {
                kind: run[0].map_or(Kind::Prose, |owner| self.claims[owner].clone()),
                text: self.text[start..start + run.len()].to_owned(),
            });
            start += run.len();
        }
        parts
    }
}

pub(super) fn pattern(source: &str) -> Regex {
    Regex::new(source).expect("the patterns are constants")
}

/// Whether a mark after `before` is attached to a word, as in `2*3` and `list[0]`.
pub(super) fn is_attached(before: &str) -> bool {
    before.ends_with(|last: char| last.is_ascii_alphanumeric())
}

/// Whether a sentence or a line starts after `before`.
pub(super) fn starts_sentence(before: &str) -> bool {
    let last = before.trim_end_matches([' ', '"', '”']).chars().next_back();
    last.is_none_or(|last| "\n.!?…:)]。！？".contains(last))
}
