//! Numbers, booleans and attachments as spreadsheets write them.

use std::borrow::Cow;

use framelane_composition::steps;
use icu_locale_core::Locale;
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use serde_json::Value;

use super::{format, units};

const TRUE: &str = "true t yes y 1 on checked x ✓ ✔ ✅ wahr ja vrai oui verdadero sí si vero sì verdadeiro sim waar sant sand \
                    sann tosi prawda pravda igaz doğru истина да";
const FALSE: &str = "false f no n 0 off unchecked falsch nein faux non falso não onwaar nee falskt falsk usann epätosi fałsz \
                     nepravda hamis yanliş yanlış ложь нет";
/// A missing number, duration or date, as databases, statistics packages and data portals export it.
const MISSING: &str = r"null none nil na n/a n.a. <na> nan \N . .. - -- --:-- --:--:-- – —";
/// Thousands separators that are never decimal marks.
const SPACERS: [char; 5] = [' ', '\u{a0}', '\u{202f}', '\'', '’'];
const MAX_RATIO_BYTES: usize = 64;
const MAX_OPTION_BYTES: usize = 256;

/// A decimal mark.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mark {
    Point,
    Comma,
}

impl Mark {
    pub(super) fn of_locale(locale: &Locale) -> Option<Self> {
        let half = format::number(locale, 0.5, None).ok()?;
        Some(if half.contains(',') {
            Self::Comma
        } else {
            Self::Point
        })
    }
}

/// What a number's text says beyond its value and its currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Written {
    Plain,
    /// `38%`, which is 38, but 0.38 for the filter `percent`.
    Percent,
    /// `19.90`, whose last zero stays beside a currency sign.
    Cents,
}

impl Written {
    pub(super) fn of(text: &str) -> Self {
        if text.contains('%') {
            return Self::Percent;
        }
        let digits = text.trim_end_matches(|character: char| !character.is_ascii_digit());
        match digits.as_bytes() {
            [.., b'0'..=b'9', b'.' | b',', b'0'..=b'9', b'0'] if !text.contains(':') => Self::Cents,
            _ => Self::Plain,
        }
    }
}

pub(super) fn is_missing(cell: &str) -> bool {
    MISSING
        .split(' ')
        .any(|word| word.eq_ignore_ascii_case(cell))
}

pub(super) fn boolean(text: &str) -> Option<bool> {
    let text = text.to_lowercase();
    let is_among = |words: &str| words.split(' ').any(|word| word == text);
    (is_among(TRUE) || is_among(FALSE)).then(|| is_among(TRUE))
}

/// The option that a cell names, whatever its case and Unicode normalization form.
pub(super) fn option<'a>(options: &'a [String], cell: &str) -> Option<&'a String> {
    let nfd = DecomposingNormalizerBorrowed::new_nfd();
    let is_equivalent = |option: &&String| {
        steps::charge(steps::ALLOCATION);
        let [option, cell] = [option.as_str(), cell].map(|text| {
            nfd.normalize_iter(text.chars())
                .flat_map(char::to_uppercase)
        });
        option.eq(cell)
    };
    let is_similar =
        |option: &&String| option.eq_ignore_ascii_case(cell) || is_ratio_as_time(option, cell);
    let exact = options.iter().find(|option| *option == cell);
    exact
        .or_else(|| options.iter().find(is_similar))
        .or_else(|| {
            // Normalization buffers a whole run of combining marks.
            let mut short = options
                .iter()
                .filter(|option| option.len().max(cell.len()) <= MAX_OPTION_BYTES);
            short.find(is_equivalent)
        })
}

/// Whether `cell` is `ratio` after a spreadsheet has taken it for a time: `16:9` becomes `16:09` or `16:09:00`.
fn is_ratio_as_time(ratio: &str, cell: &str) -> bool {
    let numbers = |text: &str| -> Option<Vec<u8>> {
        // Every row that matches gets a copy of the option.
        if text.len() > MAX_RATIO_BYTES {
            return None;
        }
        text.splitn(3, ':').map(|part| part.parse().ok()).collect()
    };
    match (numbers(ratio).as_deref(), numbers(cell).as_deref()) {
        (Some([width, height]), Some([hours, minutes] | [hours, minutes, 0])) => {
            width == hours && height == minutes
        }
        _ => false,
    }
}

/// The content of `="00501"`, the formula with which exports protect leading zeros, or else the cell.
pub(super) fn without_formula(cell: &str) -> &str {
    let content = cell
        .strip_prefix("=\"")
        .and_then(|rest| rest.strip_suffix('"'));
    content.filter(|text| !text.contains('"')).unwrap_or(cell)
}

/// A text as keys are compared: without outer spaces, and in NFC.
pub(super) fn as_key(text: &str) -> Cow<'_, str> {
    ComposingNormalizerBorrowed::new_nfc().normalize(text.trim())
}

/// The URL in Airtable's `name.png (URL)`, or else the cell. `None`: it has several.
pub(super) fn attachment(cell: &str) -> Option<&str> {
    let mut starts = [" (https://", " (http://"]
        .into_iter()
        .flat_map(|start| cell.match_indices(start));
    match (cell.strip_suffix(')'), starts.next()) {
        (Some(cell), Some((at, _))) => starts.next().is_none().then(|| &cell[at + 2..]),
        _ => Some(cell),
    }
}

/// A number in Rust's syntax: without its unit and thousands separators.
fn plain(cell: &str, mark: Mark) -> Option<String> {
    let cell = without_formula(cell).trim();
    let Some((before, rest)) = cell.split_once('(') else {
        return unbracketed(cell, mark);
    };
    // Accounting formats put a negative amount in parentheses. A bare `(12)` is as often a count.
    let (amount, after) = rest.split_once(')').filter(|_| !rest.contains('('))?;
    let has_other_number = [before, after]
        .iter()
        .any(|part| part.contains(char::is_numeric));
    let positive = unbracketed(&[before, amount, after].concat(), mark)?;
    let is_amount = units::of(cell).is_some() || positive.contains('.') && !is_ambiguous(amount);
    (is_amount && !has_other_number).then(|| format!("-{positive}"))
}

fn unbracketed(written: &str, mark: Mark) -> Option<String> {
    let mut cell = written.replace(['−', '–'], "-");
    if let Some((before, after)) = units::affix(&cell).and_then(|affix| cell.split_once(affix)) {
        cell = [before.trim_end(), after.trim_start()].concat();
    }
    let cell = match cell.split_once(units::is_symbol) {
        Some((sign @ ("" | "-" | "+"), amount)) => format!("{sign}{}", amount.trim_start()),
        Some(("R" | "US" | "A" | "CA", amount) | (amount, "")) => amount.trim().to_owned(),
        _ => cell,
    };
    let (decimal, separator) = if mark == Mark::Point {
        ('.', ',')
    } else {
        (',', '.')
    };
    // A dash stands for zeros, as in `$-` and `49,-`.
    if cell == "-" && units::of(written).is_some_and(|unit| unit != "%") {
        return Some("0".to_owned());
    }
    let (integer, mut fraction) = cell.split_at(cell.find(decimal).unwrap_or(cell.len()));
    if matches!(fraction.strip_prefix(decimal), Some("-" | "--")) {
        fraction = "";
    }
    let groups = integer.split(|character| character == separator || SPACERS.contains(&character));
    let mut middle = groups.clone();
    if let Some(first) = middle.next()
        && let Some(last) = middle.next_back()
    {
        let first = first.trim_start_matches(['-', '+']);
        // India groups by two before the last three.
        let is_grouped = (1..=3).contains(&first.len())
            && !first.starts_with('0')
            && middle.all(|group| (2..=3).contains(&group.len()))
            && last.len() == 3
            && last.bytes().all(|byte| byte.is_ascii_digit());
        is_grouped.then_some(())?;
    }
    Some(groups.collect::<String>() + &fraction.replacen(decimal, ".", 1))
}

/// The seconds of `H:MM:SS`, with an optional fraction. `12:30` could be minutes or hours, and is none.
fn duration(cell: &str) -> Option<Value> {
    let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let integer = |text: &str| {
        text.parse::<u32>()
            .ok()
            .filter(|_| is_digits(text))
            .map(u64::from)
    };
    let sixtieths = |text: &str| integer(text).filter(|count| text.len() == 2 && *count < 60);
    let (hours, rest) = cell.trim().split_once(':')?;
    let (minutes, rest) = rest.split_once(':')?;
    let (seconds, fraction) = rest.split_once(['.', ',']).unwrap_or((rest, ""));
    let total = integer(hours)? * 3600 + sixtieths(minutes)? * 60 + sixtieths(seconds)?;
    if fraction.is_empty() {
        return Some(total.into());
    }
    let exact: f64 = format!("{total}.{fraction}").parse().ok()?;
    is_digits(fraction).then(|| exact.into())
}

/// The seconds of `M:SS` or `H:MM:SS`, with an optional fraction.
pub(super) fn elapsed(cell: &str) -> Option<Value> {
    duration(cell).or_else(|| {
        let (minutes, seconds) = cell.trim().split_once(':')?;
        let minutes: u32 = minutes.parse().ok()?;
        duration(&format!("{}:{:02}:{seconds}", minutes / 60, minutes % 60))
    })
}

/// The value of a `duration`. A number with a unit is none, because the unit may not be seconds.
pub(super) fn seconds(cell: &str) -> Option<Value> {
    elapsed(cell).or_else(|| lone_number(cell).filter(|_| units::of(cell).is_none()))
}

/// The number in a cell, if `mark` is its decimal mark.
pub(super) fn number(cell: &str, mark: Mark) -> Option<Value> {
    if cell.contains(':') {
        return duration(cell);
    }
    let text = plain(cell, mark)?;
    let float = || {
        text.parse()
            .ok()
            .filter(|number: &f64| number.is_finite())
            .map(Value::from)
    };
    text.parse::<i64>().ok().map(Value::from).or_else(float)
}

/// 16.587 as `16587e-3`, which reads the same in every file, and is no evidence of the file's decimal mark.
pub(super) fn without_mark(number: f64) -> String {
    let plain = number.abs().to_string();
    let (integer, fraction) = plain.split_once('.').unwrap_or((&plain, ""));
    let sign = if number < 0.0 { "-" } else { "" };
    let digits = [integer, fraction].concat();
    format!(
        "{sign}{:0>1}e-{}",
        digits.trim_start_matches('0'),
        fraction.len()
    )
}

/// A number and its unit, as a text that reads the same in every file and locale.
pub(super) fn with_unit(number: &Value, unit: &str) -> Value {
    let mut digits = number.to_string();
    if let Some(number) = number.as_f64().filter(|_| is_ambiguous(&digits)) {
        digits = without_mark(number);
    }
    format!("{digits} {unit}").into()
}

/// The only decimal mark with which a cell is a number.
pub(super) fn proven_mark(cell: &str) -> Option<Mark> {
    match [Mark::Point, Mark::Comma].map(|mark| cell.len() <= 64 && number(cell, mark).is_some()) {
        [true, false] => Some(Mark::Point),
        [false, true] => Some(Mark::Comma),
        _ => None,
    }
}

/// Whether a number reads differently with either mark, like `1.234`.
pub(super) fn is_ambiguous(cell: &str) -> bool {
    cell.contains(['.', ','])
        && !cell.contains(':')
        && [Mark::Point, Mark::Comma]
            .iter()
            .all(|mark| number(cell, *mark).is_some())
}

/// A number outside a column. `1.234` has a decimal point, as in JSON.
pub(super) fn lone_number(text: &str) -> Option<Value> {
    number(
        text,
        proven_mark(text).or((!text.contains(',') || text.contains(':')).then_some(Mark::Point))?,
    )
}

/// Whether a number is written with leading or trailing zeros, which its value lacks.
pub(super) fn has_padding(cell: &str, mark: Mark) -> bool {
    !cell.contains(':')
        && plain(cell, mark).is_some_and(|text| {
            text.contains('.') && text.ends_with('0')
                || matches!(text.as_bytes(), [b'0', b'0'..=b'9', ..])
        })
}

/// `7.000000000000001` as 7: what is only the rounding error of a formula is dropped.
pub(super) fn denoised(number: f64) -> f64 {
    let short: f64 = format!("{number:.11e}").parse().unwrap_or(number);
    if number.fract() != 0.0 && (short - number).abs() <= number.abs() * 1e-15 {
        short
    } else {
        number
    }
}
