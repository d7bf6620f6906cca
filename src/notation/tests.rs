//! Runs `cases/`. A line is `written => spoken`, or a text that stays as it is. If `spoken` has a `|`, it separates the items.

use proptest::prelude::*;

use super::english;

const CASES: [&str; 5] = [
    include_str!("cases/calendar.txt"),
    include_str!("cases/identifiers.txt"),
    include_str!("cases/prose.txt"),
    include_str!("cases/quantities.txt"),
    include_str!("cases/words.txt"),
];

struct Case {
    written: &'static str,
    spoken: &'static str,
}

fn cases() -> impl Iterator<Item = Case> {
    let lines = CASES.iter().flat_map(|file| file.lines());
    lines.filter(|line| !line.starts_with("//")).map(|line| {
        let (written, spoken) = line.split_once(" => ").unwrap_or((line, line));
        Case { written, spoken }
    })
}

fn items(text: &str) -> Vec<String> {
    text.split_inclusive([' ', '\n'])
        .map(str::to_owned)
        .collect()
}

#[test]
fn notation_is_read_and_prose_is_kept() {
    let mut wrong = Vec::new();
    for case in cases() {
        let spoken = english(&items(&case.written.replace("\\n", "\n")));
        let spoken = if case.spoken.contains('|') {
            Vec::from_iter(spoken.iter().map(|item| item.trim())).join("|")
        } else {
            Vec::from_iter(spoken.concat().split_whitespace()).join(" ")
        };

        if spoken != case.spoken {
            wrong.push(format!("{} => {spoken}", case.written));
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn long_runs_lose_no_digit() {
    for run in [
        "7", "7-", "7.", "7,", "7/", "7:", "7x", "7m", "$7", "7\" ", "(7) ",
    ] {
        let spoken = english(&[run.repeat(1000)]).concat();
        assert_eq!(spoken.matches("seven").count(), 1000, "{run}");
    }
}

/// Runs of tokens from the cases, joined at random.
fn shuffled_notation() -> impl Strategy<Value = String> {
    let mut pieces = Vec::new();
    for case in cases() {
        let tokens = crate::token::split(case.written, 0);
        for run in (1..=4).flat_map(|length| tokens.windows(length)) {
            pieces.push(String::from_iter(
                run.iter().flat_map(|token| [token.text, token.space]),
            ));
        }
    }
    let piece = prop_oneof![8 => prop::sample::select(pieces), 1 => "[0-9]{1,24}", 1 => "(?s).", 1 => "[ \n]"];
    prop::collection::vec(piece, 0..10).prop_map(|pieces| pieces.concat())
}

proptest! {
    #[test]
    fn every_item_keeps_its_line_breaks_and_no_digit(text in shuffled_notation()) {
        let written = items(&text);
        let spoken = english(&written);
        prop_assert_eq!(spoken.len(), written.len());
        for (written, spoken) in written.iter().zip(&spoken) {
            prop_assert!(!spoken.contains(|character: char| character.is_ascii_digit()), "{spoken}");
            prop_assert_eq!(spoken.ends_with('\n'), written.ends_with('\n'));
            if written.contains(|character: char| character.is_ascii_digit()) {
                prop_assert!(spoken.contains(char::is_alphabetic), "{written} is silent");
            }
        }
    }
}
