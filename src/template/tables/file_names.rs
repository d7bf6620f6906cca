//! Numbers the rows of a batch whose outputs would have the same file name.

use std::collections::{BTreeMap, HashMap, HashSet};

use icu_normalizer::DecomposingNormalizerBorrowed;

/// Leaves room for a number and an extension in the 255 bytes of a file name.
const MAX_STEM_BYTES: usize = 240;

/// The name of a row's output.
#[derive(Debug, Clone)]
pub struct FileName {
    /// The row's index.
    pub row: usize,
    /// The name without its extension.
    pub stem: String,
    /// The extension, without its dot.
    pub extension: String,
}

/// The name as common file systems compare it: without case or Unicode normalisation form.
fn folded(stem: &str, extension: &str) -> String {
    let stem = DecomposingNormalizerBorrowed::new_nfd().normalize(stem);
    format!("{}.{extension}", stem.to_lowercase())
}

/// New stems, by row, for the names that repeat an earlier one: `Ana-2`, `Ana-3`. No other row has such a name.
pub fn number_duplicates(names: &[FileName]) -> BTreeMap<usize, String> {
    let mut taken = HashSet::new();
    let mut duplicates = Vec::new();
    for name in names {
        if !taken.insert(folded(&name.stem, &name.extension)) {
            duplicates.push(name);
        }
    }
    let mut last_numbers = HashMap::new();
    let mut stems = BTreeMap::new();
    for name in duplicates {
        let stem = &name.stem[..name.stem.floor_char_boundary(MAX_STEM_BYTES)];
        let number = last_numbers
            .entry(folded(stem, &name.extension))
            .or_insert(1_usize);
        loop {
            *number += 1;
            let numbered = format!("{stem}-{number}");
            if taken.insert(folded(&numbered, &name.extension)) {
                stems.insert(name.row, numbered);
                break;
            }
        }
    }
    stems
}

#[cfg(test)]
mod tests {
    use super::*;

    fn numbered(files: &str) -> Vec<String> {
        let names = Vec::from_iter(files.split(' ').enumerate().map(|(row, file)| {
            let (stem, extension) = file.split_once('.').unwrap_or((file, "mp4"));
            FileName {
                row,
                stem: stem.to_owned(),
                extension: extension.to_owned(),
            }
        }));
        let mut stems = number_duplicates(&names);
        names
            .into_iter()
            .map(|name| stems.remove(&name.row).unwrap_or(name.stem))
            .collect()
    }

    #[test]
    fn later_duplicates_take_the_next_free_number() {
        for (files, expected) in [
            ("Ana Bo Ana ANA Bo", "Ana Bo Ana-2 ANA-3 Bo-2"),
            ("Ana Ana ana-2 Ana-2", "Ana Ana-3 ana-2 Ana-2-2"),
            ("Ana Ana.gif Ana.gif", "Ana Ana Ana-2"),
            ("Zoé Zoe\u{301}", "Zoé Zoe\u{301}-2"),
        ] {
            assert_eq!(numbered(files).join(" "), expected);
        }
    }

    #[test]
    fn long_names_are_shortened_and_stay_distinct() {
        let long = format!("a{}", "語".repeat(83));
        let stems = numbered(&format!("{long}x {long}y {long}x {long}y"));
        let short = format!("a{}", "語".repeat(79));
        assert_eq!(stems[2..], [format!("{short}-2"), format!("{short}-3")]);
    }
}
