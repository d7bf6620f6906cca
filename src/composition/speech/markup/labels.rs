//! Speaker labels, production notes, and the lines of a screenplay.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;

use super::document::{Document, pattern, starts_sentence};
use super::{Kind, vocabulary};

const MAX_NAME_WORDS: usize = 3;
/// The pattern of any emoji and bullets that decorate a label.
const ICONS: &str =
    r"(?:(?:[\p{So}\u{1f3fb}-\u{1f3ff}\u{fe0f}\u{200d}•→]|[0-9]\u{fe0f}?\u{20e3}) *)*";

/// A scene heading or a transition.
static SCREENPLAY: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r"(?m)^ *(?:(?:INT|EXT|I/E)[./].*|FADE (?:IN|OUT|TO BLACK)[:.]?|(?:[A-Z]+ )?(?:CUT|DISSOLVE|FADE) TO(?::.*| BLACK\.?)) *$",
    )
});
/// One that starts a line, and cannot be a time of day.
static TIMESTAMP: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r"(?m)^ *(?<time>00?(?::[0-9][0-9])+(?: ?[–—-] ?[0-9]+(?::[0-9][0-9])+)?)")
});
static LABEL: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        &[
            ICONS,
            r"(?<name>(?:(?:Dr|DR|Mrs?|MRS?|Ms|MS)\. )?\p{L}(?:[\p{L}\p{M}0-9 _#'’-]|\.O\.)*)",
            ICONS,
            r"(?:\([^()\n]*\) *)?[:：]",
        ]
        .concat(),
    )
});
/// A line with only a name, or only the title of a section.
static CUE: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        &[
            "(?m)^ *(?<cue>",
            ICONS,
            r"(?<name>\p{Lu}[\p{L}0-9 #'’-]*)",
            ICONS,
            r"(?:\([^()\n]*\))?) *$",
        ]
        .concat(),
    )
});
static EXTENSION: LazyLock<Regex> = LazyLock::new(|| pattern(r"\((?:V\.?O|O\.[SC]|CONT.D)\.?\)"));
static PARENTHETICAL: LazyLock<Regex> = LazyLock::new(|| pattern(r"(?m)^\([^()\n]*\)$"));

pub(super) fn claim(document: &mut Document) {
    let text = document.unclaimed();
    let is_screenplay = SCREENPLAY.is_match(&text) || EXTENSION.is_match(&document.text);
    let parentheticals = PARENTHETICAL.find_iter(&text).filter(|_| is_screenplay);
    let timestamps = TIMESTAMP
        .captures_iter(&text)
        .filter_map(|found| found.name("time"));
    for found in timestamps
        .chain(parentheticals)
        .chain(SCREENPLAY.find_iter(&text))
    {
        document.claim(found.range(), Kind::Direction);
    }
    let content_end = text.trim_end().len();
    for found in CUE.captures_iter(&text) {
        let name = &found["name"];
        // A cue introduces something.
        let Some(cue) = found.name("cue").filter(|cue| cue.end() < content_end) else {
            continue;
        };
        let is_name =
            is_short(name) && is_upper_case(name) && !text[cue.end()..].starts_with("\n\n");
        let range = cue.start()..cue.start() + cue.as_str().trim_end().len();
        if vocabulary::has("labels", name) || is_name && is_screenplay {
            document.claim(range, Kind::Direction);
        } else if is_name {
            document.claim(range, Kind::Optional);
        }
    }
    claim_labels(document);
}

fn claim_labels(document: &mut Document) {
    let text = document.unclaimed();
    let mut names = Vec::new();
    let mut position = 0;
    let mut has_roles = false;
    while let Some(found) = LABEL.captures_at(&text, position) {
        let range = found.get_match().range();
        let name = found.extract::<1>().1[0].trim_end();
        position = range.end;
        let after = &text[range.end..];
        // As in `At 9:30` and `https://`.
        let is_in_word =
            after.starts_with(|next: char| next.is_ascii_digit() || "/\\:".contains(next));
        if is_in_word || !is_short(name) || !starts_sentence(&text[..range.start]) {
            continue;
        }
        let is_note = vocabulary::has("notes", name) || ["MUSIC", "SOUND"].contains(&name);
        if is_note || is_scene_title(name, after) {
            position += note_length(after);
            document.claim(range.start..position, Kind::Direction);
        } else if is_role(name) || EXTENSION.is_match(&document.text[range.clone()]) {
            has_roles = true;
            document.claim(range, Kind::Direction);
        } else if !name
            .split(' ')
            .any(|word| word.starts_with(char::is_lowercase))
            && !vocabulary::has("lead-ins", name)
        {
            names.push((name, range));
        }
    }
    // One name is likely a headline's, and names that never return are those of a list.
    let distinct: BTreeSet<&str> = names.iter().map(|(name, _)| *name).collect();
    let take_turns = distinct.len() > 1 && distinct.len() < names.len();
    let has_several = has_roles || names.len() > 1;
    for (name, range) in names {
        let before = text[..range.start].trim_end_matches(' ');
        let starts_line = before.is_empty() || before.ends_with('\n');
        // Announcements list their details after emoji.
        let has_icon = !text[range.start..].starts_with(name);
        let is_speaker =
            take_turns && starts_line || has_several && is_upper_case(name) && !has_icon;
        document.claim(
            range,
            if is_speaker {
                Kind::Direction
            } else {
                Kind::Optional
            },
        );
    }
}

/// Whether a line such as `Scene 1: The kitchen` is a title above the narration, rather than the narration itself.
fn is_scene_title(name: &str, after: &str) -> bool {
    if vocabulary::words(name) != ["scene"] {
        return false;
    }
    let (title, rest) = after.split_at(
        after
            .find(['\n', '.', '!', '?', ':', '：'])
            .unwrap_or(after.len()),
    );
    !title.trim().is_empty() && rest.starts_with('\n') && !rest.trim_start().is_empty()
}

/// The bytes up to the end of the line, or up to a speaker's label in it.
fn note_length(after: &str) -> usize {
    let mut length = 0;
    for sentence in after.split_inclusive(['\n', '.', '!', '?', '|']) {
        if sentence
            .split_once(':')
            .is_some_and(|(name, _)| is_role(name))
        {
            break;
        }
        length += sentence.trim_end_matches('\n').len();
        if sentence.ends_with('\n') {
            break;
        }
    }
    length
}

/// As in `Host`, `Speaker 2` and `Speaker B`.
fn is_role(name: &str) -> bool {
    let lettered = name
        .rsplit_once(' ')
        .filter(|(_, letter)| letter.len() == 1);
    vocabulary::has("labels", lettered.map_or(name, |(role, _)| role))
}

fn is_short(name: &str) -> bool {
    name.split_whitespace().count() <= MAX_NAME_WORDS
}

fn is_upper_case(name: &str) -> bool {
    name.chars().filter(|letter| letter.is_uppercase()).count() > 1
        && !name.contains(char::is_lowercase)
}
