//! Tags in angle brackets: SSML, HTML, and those of providers.

use std::ops::Range;
use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::directions::{self, LONG_PAUSE, PAUSE, SHORT_PAUSE};
use super::document::{Document, is_attached, pattern};
use super::{Kind, vocabulary};

/// Every attribute needs a value, so that `a<b and c>d` is no tag.
static TAG: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r#"(?x) <[/?]? (?<name>[a-zA-Z][a-zA-Z0-9:_-]*) (?:\s+[a-zA-Z:_-]+\s*=[^<>]+ | \s+[0-9.]+m?s)? \s*/?>
        | <\#(?<seconds>[0-9.]+)\#>
        | <(?<address>https?://[^\s<>]+ | [^\s<>@]+@[^\s<>]+)>"#,
    )
});
/// A comment, a language model's reasoning, and reasoning that lacks one of its tags.
static ASIDES: LazyLock<[Regex; 3]> = LazyLock::new(|| {
    let names = [
        "think",
        "thinking",
        "thought",
        "reasoning",
        "reflection",
        "scratchpad",
    ];
    let blocks = names.map(|name| format!("(?s:<{name}>.*?</{name}>)"));
    [
        r"(?s)<!--.*?-->",
        &blocks.join("|"),
        r"(?s)^<think>\n.*|^.*?\n</think>",
    ]
    .map(pattern)
});
/// A word processor may have changed the quotes.
static ATTRIBUTE: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r#"([a-zA-Z:_-]+)\s*=\s*(?:["“”]([^"“”]*)|['‘’]([^'‘’]*)|([^\s/>]+))"#)
});

pub(super) fn claim(document: &mut Document) {
    for aside in ASIDES.iter() {
        for found in aside.find_iter(&document.unclaimed()) {
            document.claim(found.range(), Kind::Direction);
        }
    }
    claim_tags(document, |_| true);
}

/// Claims SSML and HTML emphasis. A bare tag that is never closed, as in `press <volume>`, is prose.
pub(super) fn claim_unambiguous(document: &mut Document) {
    const EMPHASIS: [&str; 5] = ["b", "i", "u", "em", "strong"];
    let text = document.unclaimed();
    claim_tags(document, |found| {
        let Some(name) = found.name("name").map(|name| name.as_str()) else {
            return found.name("seconds").is_some();
        };
        let is_bare = found[0].len() == name.len() + 2;
        let is_known =
            vocabulary::has("ssml", name) || name.contains(':') || EMPHASIS.contains(&name);
        vocabulary::has("pauses", name)
            || found[0].starts_with("<?")
            || is_known && (!is_bare || text.contains(&format!("</{name}>")))
    });
}

fn claim_tags(document: &mut Document, is_wanted: impl Fn(&Captures<'_>) -> bool) {
    let text = document.unclaimed();
    let mut previous = 0..0;
    for found in TAG.captures_iter(&text).filter(is_wanted) {
        let range = found.get_match().range();
        if let Some(seconds) = found.name("seconds") {
            document.claim(range, Kind::Pause(directions::millis(seconds.as_str())));
        } else if let Some(address) = found.name("address") {
            document.claim(range.start..address.start(), Kind::Formatting(""));
            document.claim(address.end()..range.end, Kind::Formatting(""));
        } else if let Some(kind) = kind(&found["name"], &document.text, range.clone()) {
            let content = previous.end..range.start;
            if found[0].starts_with("</")
                && let Some(kind) =
                    of_content(&document.text[previous], &document.text[content.clone()])
            {
                document.claim(content, kind);
            }
            document.claim(range.clone(), kind);
            previous = range;
        }
    }
}

/// What the tag at `range` is. `None`: ordinary text, such as `<Enter>` or `Vec<U>`.
fn kind(name: &str, text: &str, range: Range<usize>) -> Option<Kind> {
    let tag = &text[range.clone()];
    let is_closing = tag.starts_with("</");
    let is_bare = tag.len() == name.len() + 2;
    if is_bare
        && name.len() == 1
        && name != name.to_lowercase()
        && is_attached(&text[..range.start])
    {
        None
    } else if vocabulary::has("pauses", name) {
        Some(if is_closing {
            Kind::Ssml
        } else {
            Kind::Pause(break_millis(tag))
        })
    } else if vocabulary::has("inline-html", name) || tag.starts_with("<?") {
        Some(Kind::Formatting(""))
    } else if vocabulary::has("block-html", name) {
        Some(Kind::Formatting("\n"))
    } else if vocabulary::has("ssml", name) || name.contains(':') {
        Some(Kind::Ssml)
    } else {
        (vocabulary::has("directions", name) || tag.contains("=\"") || tag.ends_with("/>"))
            .then_some(Kind::AudioTag)
    }
}

fn attribute<'a>(tag: &'a str, name: &str) -> Option<&'a str> {
    let mut attributes = ATTRIBUTE.captures_iter(tag).map(|found| found.extract().1);
    attributes.find_map(|[key, value]| key.eq_ignore_ascii_case(name).then_some(value))
}

fn break_millis(tag: &str) -> Option<u32> {
    if let Some(time) = attribute(tag, "time").or_else(|| attribute(tag, "duration")) {
        return directions::millis(time);
    }
    match attribute(tag, "strength") {
        Some("none") => Some(0),
        Some("x-weak") => Some(SHORT_PAUSE / 2),
        Some("weak") => Some(SHORT_PAUSE),
        Some("medium") => Some(PAUSE),
        Some("strong") => Some(PAUSE.midpoint(LONG_PAUSE)),
        Some("x-strong") => Some(LONG_PAUSE),
        Some(_) => None,
        None => directions::pause(tag),
    }
}

/// What the `content` after an opening `tag` is, unless it is prose.
fn of_content(tag: &str, content: &str) -> Option<Kind> {
    if let Some(alias) = attribute(tag, "alias") {
        return Some(Kind::Alias(alias.to_owned()));
    }
    if attribute(tag, "interpret-as").is_some_and(is_spelled) || tag == "<spell>" {
        let characters = content
            .chars()
            .filter(|character| character.is_alphanumeric());
        let mut spelled = String::new();
        for character in characters {
            // As in an acronym, so that "A" is no article.
            let joins = character.is_alphabetic() && spelled.ends_with(char::is_alphabetic);
            spelled.push(if joins { '.' } else { ' ' });
            spelled.extend(character.to_uppercase());
        }
        return Some(Kind::Alias(spelled.trim_start().to_owned()));
    }
    (tag == "<desc>").then_some(Kind::Direction)
}

fn is_spelled(interpretation: &str) -> bool {
    vocabulary::has("spelled", interpretation)
}

/// Whether a `<say-as>` tag asks for a reading that a local voice does not apply.
pub(super) fn has_unsupported_interpretation(tag: &str) -> bool {
    attribute(tag, "interpret-as").is_some_and(|interpretation| !is_spelled(interpretation))
}

/// Whether an SSML tag starts or ends a paragraph or a sentence.
pub(super) fn breaks_line(tag: &str) -> bool {
    let words = vocabulary::words(tag);
    words
        .first()
        .is_some_and(|name| ["p", "s", "voice"].contains(&name.as_str()))
}
