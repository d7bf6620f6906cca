//! Digits that identify rather than count: telephone numbers, codes, versions and web addresses.

use super::quantity::COUNTED;
use super::unit;
use crate::numbers;
use crate::reader::{APOSTROPHES, MAX_GROUPS, Reader, require};
use crate::table::Table;
use crate::token::{Kind, Token};

static DIAL_CUES: Table = Table::new("before digits");
static LABELS: Table = Table::new("before an identifier");
static FILLERS: Table = Table::new("between a cue and digits");
static DOMAINS: Table = Table::new("top-level domains");

/// `(415) 555-0123`, `+44 20 7946 0958`, `1-800-FLOWERS`, `call 911`.
pub(super) fn telephone(reader: &mut Reader<'_>) -> Option<()> {
    require(reader.is(0, Token::is_number) || reader.is_one_of(0, "+("))?;
    let is_reference = reader.is_one_of(-1, "#") && reader.is(0, |digits| digits.text.len() > 4);
    let has_cue = is_reference || follows_dial_cue(reader);
    let has_plus = reader.one_of("+").is_some();
    if has_plus {
        reader.say("plus");
    }
    let first = dialled_group(reader)?;
    let allows_spaces = has_cue || has_plus || first.starts_with('0');
    let mut groups = vec![first];
    let mut has_dots = false;
    while groups.len() < MAX_GROUPS {
        let is_dot = reader.is_one_of(0, ".");
        let has_line_number = reader.is_one_of(-2, "-") && groups.last()?.len() == 4;
        let is_open = !has_line_number
            && !reader.is_in(1, &COUNTED)
            && groups.concat().len() < 10
            && groups.last()?.len() <= 5;
        let group = reader.attempt(|reader| {
            let has_separator = reader.infix("-‐‑–.").is_some();
            let has_parenthesis = reader.is_one_of(-1, ")") || reader.is_one_of(0, "(");
            require(has_separator || (is_open && (allows_spaces || has_parenthesis)))?;
            reader.say(",");
            let group = dialled_group(reader)?;
            require(
                has_separator
                    || !(reader.is_one_of(0, "/:")
                        || reader.is_inside_word()
                        || unit::is_next(reader)),
            )?;
            Some(group)
        });
        let Some(group) = group else { break };
        groups.push(group);
        has_dots |= is_dot;
    }
    require(reader.is_complete() && !unit::is_next(reader))?;
    let lengths = Vec::from_iter(groups.iter().map(|group| group.len()));
    let total: usize = lengths.iter().sum();
    if lengths == [1, 3]
        && first == "1"
        && reader.is(1, Token::is_upper_case)
        && reader.infix("-").is_some()
    {
        reader.say(",");
        return Some(());
    }
    require(match lengths[..] {
        [3, 3, 4] | [1, 3, 3, 4] => true,
        _ if has_dots => false,
        // Round numbers are a range, such as 500-1000.
        [3, 4] => {
            has_cue
                || !(first.ends_with('0')
                    && (groups[1].ends_with("00") || groups[1].ends_with("50")))
        }
        [_] if total >= 10 => has_cue || !first.ends_with("000000"),
        [_] => {
            has_cue
                && total >= 3
                && (total > 4 || !first.ends_with("00"))
                && !reader.is_in(0, &COUNTED)
        }
        _ => allows_spaces && total >= 7,
    })
}

/// `call us at`, `ext.`, `text WIN to`.
fn follows_dial_cue(reader: &Reader<'_>) -> bool {
    if reader.is_one_of(-1, ".") {
        let cue = reader.peek(-2).and_then(|word| DIAL_CUES.get(word.text));
        return cue.is_some_and(|cue| cue.has_flag("dotted"));
    }
    let cue = (-5..0).rfind(|offset| !reader.is_in(*offset, &FILLERS));
    cue.is_some_and(|offset| reader.is_in(offset, &DIAL_CUES))
        || (reader.is_word(-3, "text") && reader.is_word(-1, "to"))
}

fn dialled_group<'a>(reader: &mut Reader<'a>) -> Option<&'a str> {
    let has_parenthesis = reader.one_of("(").is_some();
    let digits = reader.digits()?;
    if has_parenthesis {
        reader.suffix(")")?;
    }
    reader.say(match digits {
        "800" => "eight hundred".to_owned(),
        _ => numbers::each_digit(digits),
    });
    Some(digits)
}

/// The number of `Room 101` or `Apt. 4B`, which has no unit.
pub(super) fn labelled(reader: &mut Reader<'_>) -> Option<()> {
    require(reader.is(0, Token::is_number))?;
    let has_dot = reader.is_one_of(-1, ".");
    let label = reader.peek(if has_dot || reader.is_one_of(-1, "#") {
        -2
    } else {
        -1
    })?;
    require(LABELS.get(label.text)?.has_flag("dotted") || !has_dot)?;
    let digits = reader.digits()?;
    reader.say(numbers::in_pairs(digits, reader.dialect));
    if let Some(letter) =
        reader.take_if(|next| next.is_joined && next.is_upper_case() && next.text.len() == 1)
    {
        reader.say(numbers::each_letter(letter));
    }
    require(
        !reader.could(|next| next.group(".,:/-–"))
            && !unit::is_next(reader)
            && !reader.is_in(0, &COUNTED)
            && !reader.is_one_of(0, "x×"),
    )
}

/// Three or more groups: `1.2.3`, `4-4-2`, `978-3-16-148410-0`.
pub(super) fn groups(reader: &mut Reader<'_>) -> Option<()> {
    let mut groups = vec![reader.digits()?];
    let separator = reader.peek(0).filter(|token| token.is_one_of(".-–"))?.text;
    groups.extend((0..MAX_GROUPS).map_while(|_| reader.group(separator)));
    require(groups.len() >= 3 && !reader.is_one_of(0, "/"))?;
    let is_serial = separator != "." && groups.iter().any(|group| group.len() > 2);
    let words = groups.iter().map(|group| {
        if is_serial {
            numbers::each_digit(group)
        } else {
            numbers::cardinal(group, reader.dialect)
        }
    });
    let link = match separator {
        "." => " point ",
        _ if is_serial => ", ",
        _ => " ",
    };
    reader.say(Vec::from_iter(words).join(link));
    Some(())
}

/// A host name and its path, in which nothing is an abbreviation or a quantity.
pub(super) fn web_address(reader: &mut Reader<'_>) -> Option<()> {
    /// The most tokens before the top-level domain.
    const MAX_HOST: isize = 16;
    require(reader.peek(0)?.kind != Kind::Symbol)?;
    let is_domain = |reader: &Reader<'_>, dot| {
        reader.is_one_of(dot, ".")
            && reader.is(dot + 1, |next| next.is_joined)
            && reader.is_in(dot + 1, &DOMAINS)
    };
    let mut host = (1..MAX_HOST).take_while(|offset| reader.is(*offset, |token| token.is_joined));
    require(host.any(|dot| is_domain(reader, dot)))?;
    loop {
        if let Some(digits) = reader.digits() {
            reader.say(numbers::in_pairs(digits, reader.dialect));
        } else if is_domain(reader, 0) && DOMAINS.get(reader.peek(1)?.text)?.has_flag("spelled") {
            reader.suffix(".");
            let domain = reader.take_if(Token::is_word)?;
            reader.say(format!("dot {}", numbers::each_letter(domain)));
        } else {
            reader.copy();
        }
        let is_last = !reader.is(1, |next| next.is_joined);
        if !reader.is_joined() || (is_last && reader.is_one_of(0, ".")) {
            return Some(());
        }
    }
}

/// Any other word with digits: `MP3`, `1080p`, `v2.0`, `F-150`.
pub(super) fn code(reader: &mut Reader<'_>) -> Option<()> {
    let is_number = |token: &Token<'_>| token.is_joined && token.is_number();
    let is_model = reader.is(0, |token| token.is_upper_case() && token.text.len() == 1)
        && reader.is(1, |token| token.is_joined && token.text == "-")
        && reader.is(2, is_number);
    require(
        reader.is(0, Token::is_number)
            || (reader.is(0, Token::is_word) && reader.is(1, is_number))
            || is_model,
    )?;
    if is_model {
        reader.copy();
        reader.copy();
    }
    loop {
        if let Some(digits) = reader.digits() {
            reader.say(numbers::in_pairs(digits, reader.dialect));
            while let Some(decimals) = reader.group(".") {
                reader.say(format!(
                    "point {}",
                    numbers::cardinal(decimals, reader.dialect)
                ));
            }
        } else if let Some(letter) = reader.take_if(|token| token.text.len() == 1) {
            reader.say(numbers::each_letter(letter));
        } else {
            reader.copy();
        }
        if let Some(year) = reader.group(APOSTROPHES) {
            reader.say(numbers::in_pairs(year, reader.dialect));
        }
        if !reader.is_inside_word() {
            return Some(());
        }
    }
}
