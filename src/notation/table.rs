//! The sections of the files in `tables/`.
//!
//! A section starts with `[name]`, and a comment with `//`. A row is `written, written | spoken | detail`, of which the last
//! two columns are optional. A written word of several letters also matches in capitals and with a capital initial, unless the
//! detail has the flag `exact`. A space in a written form also matches a dot or a hyphen, so `sq ft` matches `sq.ft`.

use std::collections::HashMap;
use std::sync::OnceLock;

use crate::token::{self, Token};

const FILES: [&str; 5] = [
    include_str!("tables/abbreviations.txt"),
    include_str!("tables/addresses.txt"),
    include_str!("tables/calendar.txt"),
    include_str!("tables/context.txt"),
    include_str!("tables/quantities.txt"),
];

pub(crate) struct Table {
    section: &'static str,
    /// By the first token, in lower case.
    entries: OnceLock<HashMap<String, Vec<Entry>>>,
}

/// One written form of a row.
pub(crate) struct Entry {
    written: Vec<Token<'static>>,
    pub(crate) spoken: &'static str,
    pub(crate) detail: &'static str,
}

pub(crate) struct Match {
    pub(crate) entry: &'static Entry,
    /// In tokens.
    pub(crate) length: usize,
}

impl Table {
    pub(crate) const fn new(section: &'static str) -> Self {
        Self {
            section,
            entries: OnceLock::new(),
        }
    }

    /// The longest entry that `tokens` start with. Among equals, the one in the same case wins.
    pub(crate) fn find(&'static self, tokens: &[Token<'_>]) -> Option<Match> {
        let first = tokens.first()?.text;
        let entries = self.entries.get_or_init(|| self.parse());
        let candidates = entries.get(&first.to_ascii_lowercase())?;
        candidates
            .iter()
            .filter_map(|entry| entry.matches(tokens))
            .max_by_key(|found| (found.length, found.entry.written[0].text == first))
    }

    pub(crate) fn get(&'static self, text: &str) -> Option<&'static Entry> {
        let tokens = token::split(text, 0);
        let found = self.find(&tokens)?;
        (found.length == tokens.len()).then_some(found.entry)
    }

    pub(crate) fn contains(&'static self, text: &str) -> bool {
        self.get(text).is_some()
    }

    fn parse(&self) -> HashMap<String, Vec<Entry>> {
        let header = format!("[{}]", self.section);
        let rows = FILES
            .iter()
            .flat_map(|file| file.lines())
            .skip_while(|line| *line != header)
            .skip(1)
            .take_while(|line| !line.starts_with('['))
            .filter(|line| !line.is_empty() && !line.starts_with("//"));
        let mut entries: HashMap<String, Vec<Entry>> = HashMap::new();
        for row in rows {
            let column = |index| row.split('|').nth(index).unwrap_or_default().trim();
            for form in column(0).split(", ") {
                let written = token::split(form, 0);
                let key = written[0].text.to_ascii_lowercase();
                entries.entry(key).or_default().push(Entry {
                    written,
                    spoken: column(1),
                    detail: column(2),
                });
            }
        }
        debug_assert!(!entries.is_empty(), "the section {header} is missing");
        entries
    }
}

impl Entry {
    pub(crate) fn has_flag(&self, flag: &str) -> bool {
        self.detail.split(' ').any(|own| own == flag)
    }

    fn matches(&'static self, tokens: &[Token<'_>]) -> Option<Match> {
        let mut length = 0;
        for expected in &self.written {
            if length > 0 && !expected.is_joined && tokens.get(length)?.is_one_of(".-") {
                length += 1;
            }
            let token = tokens.get(length)?;
            if (expected.is_joined && !token.is_joined) || !self.is_spelling(expected.text, token) {
                return None;
            }
            length += 1;
        }
        Some(Match {
            entry: self,
            length,
        })
    }

    fn is_spelling(&self, expected: &str, token: &Token<'_>) -> bool {
        let is_letter = self.written.len() == 1 && expected.len() == 1;
        if is_letter || self.has_flag("exact") || !token.is_capitalised() {
            return token.text == expected;
        }
        token.text.eq_ignore_ascii_case(expected)
            && (token.is_upper_case() || token.text.get(1..) == expected.get(1..))
    }
}
