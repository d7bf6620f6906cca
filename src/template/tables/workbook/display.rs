//! The text that a cell shows, by ssfmt. Separators and names are left as [markers](super::localiser) for a locale.

use std::sync::LazyLock;

use regex::Regex;
use ssfmt::ast::{Condition, DatePart, FormatPart, FormatType, Section};
use ssfmt::{DateSystem, FormatOptions, NumberFormat};

use super::formats::{END_OF_DATES, MAX_CODE_CHARACTERS, digits};
use super::localiser::{DECIMAL, FULL_DATE, FULL_TIME, GROUP, Localiser, NAME, SLASH};
use crate::format::parse_locale;

/// Stands for `General`, which ssfmt cuts to 11 characters and puts before any prefix.
const GENERAL: &str = "\u{fdd3}";
const MILLIS_PER_DAY: f64 = 86_400_000.0;
/// The primary languages of Windows' locale IDs, from 1.
const LANGUAGES: &str = "ar bg ca zh cs da de el en es fi fr he hu is it ja ko nl nb pl pt rm ro ru hr sk sq sv th tr ur id uk be sl et \
                         lv lt tg fa vi hy az eu";
/// The tokens that ssfmt misreads or lacks, after those in which their characters are literal.
static TOKENS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(
        r#"(?is)"[^"]*"|\\.|[_*].|\[[^\]]*\]|general|am/pm|a/p|e[+-]|r\\?\$|h\.|s\.0?|[0#?]\.[0#?]?|[gerb]|aaa"#,
    )
    .expect("it is a pattern")
});

/// A number format.
pub(super) struct Display {
    /// Those for numbers. Without one, a number shows all its digits.
    sections: Vec<NumberSection>,
    /// What a text is put between.
    affixes: Option<Vec<String>>,
    options: FormatOptions,
    /// For a format that states the language of its names.
    language: Option<Localiser>,
}

struct NumberSection {
    /// `None`: it takes the remaining numbers.
    condition: Option<Condition>,
    /// Whether its own text tells that a number is negative.
    has_sign: bool,
    /// With this section alone, for the absolute value.
    format: NumberFormat,
}

/// A code that ssfmt reads as Excel does, and the locale that it states. `None`: it has eras, or other numerals.
fn prepared(code: &str) -> Option<(String, Option<String>)> {
    let mut tag = None;
    let mut is_supported = code.chars().count() <= MAX_CODE_CHARACTERS;
    let code = TOKENS.replace_all(code, |found: &regex::Captures<'_>| {
        let token = &found[0];
        let lower = token.to_lowercase();
        if let Some(content) = token.strip_prefix("[$") {
            let content = content.trim_end_matches(']');
            let (currency, locale) = content.split_once('-').unwrap_or((content, ""));
            tag = Some(locale.to_lowercase()).filter(|locale| !locale.is_empty());
            return format!("\"{currency}\"");
        }
        is_supported &= !["g", "e", "r", "b", "aaa"].contains(&&*lower)
            && !lower.starts_with("[dbnum")
            && !lower.starts_with("[natnum");
        match lower.as_bytes() {
            b"general" => format!("\"{GENERAL}\""),
            // Brazil's currency is no era.
            [b'r', .., b'$'] => "\"R$\"".to_owned(),
            // ssfmt drops a point after hours or seconds.
            [unit @ (b'h' | b's'), b'.'] => format!("{}\\.", char::from(*unit)),
            // It also drops one without decimals.
            [digit @ (b'0' | b'#' | b'?'), b'.'] => format!("{}\"{DECIMAL}\"", char::from(*digit)),
            [b'_', ..] => "\" \"".to_owned(),
            [b'*', ..] => String::new(),
            _ => token.to_owned(),
        }
    });
    is_supported.then(|| (code.replace("\"\"", ""), tag))
}

/// The names of a locale ID such as `407`, or of a tag such as `de-de`. `None`: it is unknown, or has another calendar.
fn language(tag: &str) -> Option<Localiser> {
    let tag = match u32::from_str_radix(tag, 16) {
        Ok(id) if (id >> 16) & 0xff > 2 => return None,
        // Croatian shares its primary ID.
        Ok(id) if id & 0x3ff == 0x1a => match (id & 0xffff) >> 10 {
            2 | 6 | 9 | 11 | 28 | 31 => "sr-Latn",
            3 | 7 | 10 | 12 | 27 => "sr-Cyrl",
            5 | 26 | 30 => "bs",
            8 | 25 => "bs-Cyrl",
            _ => "hr",
        },
        Ok(id) => LANGUAGES
            .split(' ')
            .nth(((id & 0x3ff) as usize).checked_sub(1)?)?,
        Err(_) => tag,
    };
    Some(Localiser::new(parse_locale(tag)?))
}

/// `style`, and then the parts that identify the name, between markers.
fn name(style: &str, parts: &[FormatPart]) -> Vec<FormatPart> {
    let start = FormatPart::Literal(format!("{NAME}{style}:"));
    [&[start], parts, &[FormatPart::Literal(NAME.into())]].concat()
}

/// A date's parts with markers for its names. Its commas and points are no separators.
fn date_parts(parts: &[FormatPart]) -> Vec<FormatPart> {
    let has_day = parts
        .iter()
        .any(|part| matches!(part, FormatPart::DatePart(DatePart::Day | DatePart::Day2)));
    // Some languages decline a month after its day.
    let letter = if has_day { "M" } else { "L" };
    let month = [FormatPart::DatePart(DatePart::MonthAbbr)];
    let weekday = [FormatPart::DatePart(DatePart::DayAbbr)];
    let marked = |(index, part): (usize, &FormatPart)| {
        let is_before_fraction = matches!(
            parts.get(index + 1),
            Some(FormatPart::DatePart(DatePart::SubSecond(_)))
        );
        match part {
            FormatPart::DatePart(DatePart::MonthAbbr) => name(&letter.repeat(3), &month),
            FormatPart::DatePart(DatePart::MonthFull) => name(&letter.repeat(4), &month),
            FormatPart::DatePart(DatePart::DayAbbr) => name("EEE", &weekday),
            FormatPart::DatePart(DatePart::DayFull) => name("EEEE", &weekday),
            FormatPart::Literal(point) if is_before_fraction && point == "." => {
                vec![FormatPart::DecimalPoint]
            }
            FormatPart::Literal(slash) if slash == "/" => vec![FormatPart::Literal(SLASH.into())],
            FormatPart::ThousandsSeparator => vec![FormatPart::Literal(",".into())],
            FormatPart::DecimalPoint if !is_before_fraction => {
                vec![FormatPart::Literal(".".into())]
            }
            other => vec![other.clone()],
        }
    };
    parts.iter().enumerate().flat_map(marked).collect()
}

/// The parts of "Long Date" or "Time", which Excel shows as the system's locale does.
fn system_format(tag: &str) -> Option<Vec<FormatPart>> {
    use DatePart::{Day2, Hour2, Minute2, Month2, Second2, Year4};
    let (style, separator, fields) = match tag {
        "f800" | "x-sysdate" => (FULL_DATE, "-", [Year4, Month2, Day2]),
        "f400" | "x-systime" => (FULL_TIME, ":", [Hour2, Minute2, Second2]),
        _ => return None,
    };
    let [first, second, third] = fields.map(FormatPart::DatePart);
    let separator = || FormatPart::Literal(separator.into());
    Some(name(
        style,
        &[first, separator(), second, separator(), third],
    ))
}

/// The literals before, between and after a text section's `@`.
fn affixes(section: &Section) -> Vec<String> {
    let runs = section
        .parts
        .split(|part| *part == FormatPart::TextPlaceholder);
    let literal = |part: &FormatPart| match part {
        FormatPart::Literal(text) | FormatPart::EscapedLiteral(text) => text.clone(),
        _ => String::new(),
    };
    runs.map(|run| run.iter().map(literal).collect()).collect()
}

impl NumberSection {
    fn new(sections: &[Section], index: usize, system: Option<&[FormatPart]>) -> Self {
        let mut section = sections[index].clone();
        let implied = match (index, sections.len()) {
            (0, 2) => Some(Condition::GreaterOrEqual(0.0)),
            (0, 3..) => Some(Condition::GreaterThan(0.0)),
            (1, 3..) => Some(Condition::LessThan(0.0)),
            (1, 2) if sections[0].condition.is_none() => Some(Condition::LessThan(0.0)),
            _ => None,
        };
        let condition = section.condition.take().or(implied);
        let is_negative = match condition {
            Some(Condition::LessThan(bound)) => bound <= 0.0,
            Some(Condition::LessOrEqual(bound) | Condition::Equal(bound)) => bound < 0.0,
            _ => false,
        };
        // A text has no colour, which is the only sign in `0;[Red]0`.
        let has_sign = is_negative && (index == 0 || section.parts != sections[0].parts);
        if section.has_date_parts() {
            section.parts = system.map_or_else(|| date_parts(&section.parts), <[_]>::to_vec);
            section.metadata.has_ampm &= system.is_none();
        }
        Self {
            condition,
            has_sign,
            format: NumberFormat::from_sections(vec![section]),
        }
    }
}

impl Display {
    /// `None`: cells with this format show their value.
    pub(super) fn parse(id: Option<u32>, code: &str, is_1904: bool) -> Option<Self> {
        let code = match id {
            // They follow the system that opens the file.
            Some(14 | 22 | 27..=36 | 50..=58) => return None,
            // ECMA-376 omits its colon.
            Some(47) => "mm:ss.0",
            _ if code.is_empty() => "General",
            _ => code,
        };
        let (code, tag) = prepared(code)?;
        let format = NumberFormat::parse(&code).ok()?;
        let mut sections = format.sections();
        let mut affixes = None;
        if let [numbers @ .., text] = sections
            && (numbers.len() == 3 || text.has_text_placeholder())
        {
            affixes = Some(self::affixes(text));
            sections = numbers;
        }
        let system = tag.as_deref().and_then(system_format);
        let language = match tag.as_deref() {
            Some(tag) if system.is_none() && format.is_date_format() => Some(language(tag)?),
            _ => None,
        };
        let mut options = FormatOptions::default();
        options.locale.decimal_separator = DECIMAL;
        options.locale.thousands_separator = GROUP;
        if is_1904 {
            options.date_system = DateSystem::Date1904;
        }
        let section = |index| NumberSection::new(sections, index, system.as_deref());
        Some(Self {
            sections: (0..sections.len()).map(section).collect(),
            affixes,
            options,
            language,
        })
    }

    /// `None`: the format adds nothing.
    pub(super) fn text(&self, text: &str) -> Option<String> {
        let affixes = self.affixes.as_ref()?;
        let is_padding = affixes.len() == 2 && affixes.iter().all(|one| one.trim().is_empty());
        (!is_padding).then(|| affixes.join(text).trim().to_owned())
    }

    /// `None`: the format cannot show it, as a date before 1900.
    pub(super) fn number(&mut self, value: f64) -> Option<String> {
        let general = || digits(value.abs()).replace('.', &DECIMAL.to_string());
        let sign = if value < 0.0 { "-" } else { "" };
        let applies = |one: &&NumberSection| one.condition.is_none_or(|test| test.evaluate(value));
        let Some(chosen) = self.sections.iter().find(applies) else {
            return Some(format!("{sign}{}", general()));
        };
        let section = &chosen.format.sections()[0];
        if section.parts.is_empty() {
            return Some(String::new());
        }
        let formatted = chosen
            .format
            .try_format(adjusted(value, section)?, &self.options);
        let mut text = formatted.ok()?.trim().to_owned();
        let is_exponent = |part: &FormatPart| matches!(part, FormatPart::Scientific { .. });
        if section.parts.iter().any(is_exponent) {
            text = text.replacen('.', &DECIMAL.to_string(), 1);
        }
        if text.contains(GENERAL) {
            text = text.replace(GENERAL, &general());
        }
        // `0.##` leaves its point behind an integer. That of `0.--` is meant.
        let has_places = section
            .parts
            .windows(2)
            .any(|pair| matches!(pair, [FormatPart::DecimalPoint, FormatPart::Digit(_)]));
        if has_places
            && let Some((before, after)) = text.split_once(DECIMAL)
            && !after.starts_with(|next: char| next.is_ascii_digit())
        {
            text = [before, after].concat();
        }
        if !chosen.has_sign && text.contains(|digit| matches!(digit, '1'..='9')) {
            text.insert_str(0, sign);
        }
        Some(match &mut self.language {
            Some(language) => language.with_names(&text),
            None => text,
        })
    }
}

/// The absolute value to give ssfmt. `None`: it is out of range.
fn adjusted(value: f64, section: &Section) -> Option<f64> {
    let absolute = value.abs();
    if section.has_date_parts() {
        let is_date =
            (value >= 0.0 || section.metadata.has_elapsed_time) && absolute < END_OF_DATES;
        // ssfmt takes no time on the last day.
        let days = (absolute * MILLIS_PER_DAY).round() / MILLIS_PER_DAY;
        return is_date.then_some(days.min(END_OF_DATES - 1.0));
    }
    let has_decimals = section.has_percent() || section.parts.contains(&FormatPart::DecimalPoint);
    // Beyond it, the last bits are shown.
    let limit = if has_decimals { 1e10 } else { 1e14 };
    if absolute < limit && section.metadata.format_type != FormatType::Fraction {
        // Excel rounds the decimal digits, so 1.005 is 1.01. ssfmt rounds the float, and truncates a scaled integer.
        return Some(absolute * (1.0 + 2.0 * f64::EPSILON));
    }
    (absolute < 1e17).then_some(absolute)
}
