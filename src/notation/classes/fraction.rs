//! Fractions, ratings, ratios, and other numbers with a slash or a colon between them.

use super::number::Number;
use super::{quantity, range_end, unit};
use crate::numbers::{self, Count};
use crate::reader::{MAX_GROUPS, OPENERS, Reader, require};
use crate::table::Table;

static CHARACTERS: Table = Table::new("fraction characters");
static RATING_CUES: Table = Table::new("near a rating");
static RATIO_CUES: Table = Table::new("near a ratio");
static ASPECT_RATIOS: Table = Table::new("aspect ratios");
static HALVED: Table = Table::new("after half");

struct Fraction {
    numerator: usize,
    denominator: usize,
}

impl Fraction {
    /// Takes a proper fraction with a usual denominator.
    fn take(reader: &mut Reader<'_>) -> Option<Self> {
        if let Some(character) = reader.entry(&CHARACTERS) {
            let (numerator, denominator) = character.spoken.split_once('/')?;
            return Some(Self {
                numerator: numerator.parse().ok()?,
                denominator: denominator.parse().ok()?,
            });
        }
        require(!reader.peek(0)?.text.starts_with('0') && !reader.is_one_of(-1, "/"))?;
        let numerator = reader.small(1..=99)?;
        let denominator = reader.group("/⁄")?.parse().ok()?;
        let has_suffix = quantity::ordinal_suffix(reader).is_some();
        let is_usual = has_suffix || matches!(denominator, 2..=10 | 12 | 16 | 32 | 64 | 100 | 1000);
        require(is_usual && numerator < denominator && !reader.could(|next| next.group("/.")))?;
        Some(Self {
            numerator,
            denominator,
        })
    }

    /// The word for its denominator.
    fn parts(&self, reader: &Reader<'_>) -> String {
        let cardinal = numbers::cardinal(&self.denominator.to_string(), reader.dialect);
        let ordinal = numbers::ordinal(cardinal.trim_start_matches("one ")) + "(s)";
        Count::of(self.numerator).inflect(match self.denominator {
            2 => "half",
            4 => "quarter(s)",
            _ => &ordinal,
        })
    }
}

/// `1/2`, and the start of "three quarters of a cup".
pub(super) fn proper(reader: &mut Reader<'_>) -> Option<()> {
    let has_article = quantity::follows_article(reader);
    let fraction = Fraction::take(reader)?;
    let unit = unit::next_name(reader).filter(|_| !has_article);
    let is_half = fraction.denominator == 2;
    let is_bare = has_article || (is_half && (unit.is_some() || reader.is_in(0, &HALVED)));
    if fraction.numerator > 1 || !is_bare {
        reader.say(numbers::small(fraction.numerator));
    }
    reader.say(fraction.parts(reader));
    if let Some(unit) = unit {
        if !is_half {
            reader.say("of");
        }
        reader.say(article(unit));
    }
    Some(())
}

/// The fraction of `1 1/2`, `1-1/2` or `1½`.
pub(super) fn after_integer(reader: &mut Reader<'_>) -> Option<()> {
    reader.infix("-");
    let fraction = Fraction::take(reader)?;
    let parts = fraction.parts(reader);
    reader.say(match fraction.numerator {
        1 => format!("and {} {parts}", article(&parts)),
        numerator => format!("and {} {parts}", numbers::small(numerator)),
    });
    Some(())
}

fn article(noun: &str) -> &'static str {
    let noun = noun.to_lowercase();
    if noun.starts_with(['a', 'e', 'i', 'o']) || noun.starts_with("hour") {
        "an"
    } else {
        "a"
    }
}

/// `16:9` and `odds of 7:2` are ratios. Any other pair, such as `Corinthians 13:4-7`, is only its numbers.
pub(super) fn colon_pair(reader: &mut Reader<'_>) -> Option<()> {
    let start = reader.fork();
    let first = Number::take(reader)?;
    reader.infix(":")?;
    let second = Number::take(reader)?;
    require(!reader.could(|next| next.group("/:")) && !start.is_one_of(-1, "/"))?;
    let has_cue = (-3..0).any(|offset| start.is_in(offset, &RATIO_CUES))
        || (0..2).any(|offset| reader.is_in(offset, &RATIO_CUES));
    let is_usual = first.integer() == Some(1)
        || second.integer() == Some(1)
        || start.could(|next| next.entry(&ASPECT_RATIOS));
    let previous = if start.is_one_of(-1, ".") { -2 } else { -1 };
    let follows_name = start.is(previous, |word| {
        word.is_capitalised() && !OPENERS.contains(word.text)
    });
    if has_cue || (is_usual && !follows_name) {
        reader.say(format!(
            "{} to {}",
            first.words(reader),
            second.words(reader)
        ));
    } else {
        reader.say(in_sequence(reader, &[first, second]));
        if reader.is_joined() {
            range_end(reader, last_verse);
        }
    }
    reader.attempt(|reader| unit::read(reader, Count::Many));
    Some(())
}

/// The end of `13:4-7` or `1:1-2:3`.
fn last_verse(reader: &mut Reader<'_>) -> Option<()> {
    let parts = separated(reader, ":")?;
    reader.say(in_sequence(reader, &parts));
    Some(())
}

/// `50/30/20`, `128/256/512GB`, and two shares of a hundred: `80/20`.
pub(super) fn shares(reader: &mut Reader<'_>) -> Option<()> {
    require(!reader.is_one_of(-1, "/") && !reader.could(Fraction::take))?;
    let parts = separated(reader, "/")?;
    require(match &parts[..] {
        [_] => false,
        [first, second] => first.integer()?.checked_add(second.integer()?) == Some(100),
        _ => true,
    })?;
    require(!reader.is_one_of(0, "/="))?;
    reader.say(in_sequence(reader, &parts));
    reader.attempt(|reader| unit::read(reader, Count::Many));
    Some(())
}

/// Takes one or more numbers with a `separator` between them.
fn separated<'a>(reader: &mut Reader<'a>, separator: &str) -> Option<Vec<Number<'a>>> {
    let mut parts = vec![Number::take(reader)?];
    parts.extend((0..MAX_GROUPS).map_while(|_| {
        reader.attempt(|reader| {
            reader.infix(separator)?;
            Number::take(reader)
        })
    }));
    Some(parts)
}

/// The words of consecutive numbers. A comma separates two that would sound like one: "twenty, three".
fn in_sequence(reader: &Reader<'_>, parts: &[Number<'_>]) -> String {
    let mut words = Vec::from_iter(parts.iter().map(|part| part.words(reader)));
    for (spoken, [part, next]) in words.iter_mut().zip(parts.array_windows::<2>()) {
        if part.decimals.is_some() || part.whole.ends_with(&"0".repeat(next.whole.len())) {
            spoken.push(',');
        }
    }
    words.join(" ")
}

/// `4.5/5`, `rated 4/5`, `120/80 mmHg`.
pub(super) fn rating(reader: &mut Reader<'_>) -> Option<()> {
    let start = reader.fork();
    let first = Number::take(reader)?;
    reader.infix("/")?;
    let second = Number::take(reader)?;
    require(!reader.could(|next| next.group("/:")) && !start.is_one_of(-1, "/"))?;
    let link =
        if reader.is_word(0, "mmHg") || (-3..0).any(|offset| start.is_word(offset, "pressure")) {
            "over"
        } else {
            let has_cue = start.follows(&RATING_CUES) || reader.is_in(0, &RATING_CUES);
            let is_scale = match second.integer()? {
                5 => matches!(first.integer(), None | Some(5)),
                10 | 100 => !unit::is_next(reader) && !reader.is_word(0, "of"),
                _ => false,
            };
            require((has_cue || is_scale) && first.value() <= second.value())?;
            "out of"
        };
    reader.say(format!(
        "{} {link} {}",
        first.words(reader),
        second.words(reader)
    ));
    reader.attempt(|reader| unit::read(reader, Count::Many));
    Some(())
}
