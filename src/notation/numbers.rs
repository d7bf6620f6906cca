//! Numbers in words. Every `digits` argument holds ASCII digits only.

const SMALL: [&str; 20] = [
    "zero",
    "one",
    "two",
    "three",
    "four",
    "five",
    "six",
    "seven",
    "eight",
    "nine",
    "ten",
    "eleven",
    "twelve",
    "thirteen",
    "fourteen",
    "fifteen",
    "sixteen",
    "seventeen",
    "eighteen",
    "nineteen",
];
const TENS: [&str; 8] = [
    "twenty", "thirty", "forty", "fifty", "sixty", "seventy", "eighty", "ninety",
];
/// The names of the powers of 1,000.
const POWERS: [&str; 6] = [
    "",
    " thousand",
    " million",
    " billion",
    " trillion",
    " quadrillion",
];
/// The endings of cardinals whose ordinals are irregular.
const ORDINAL_ENDINGS: [(&str, &str); 8] = [
    ("one", "first"),
    ("two", "second"),
    ("three", "third"),
    ("five", "fifth"),
    ("eight", "eighth"),
    ("nine", "ninth"),
    ("twelve", "twelfth"),
    ("y", "ieth"),
];

/// How numbers are worded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// "One hundred five".
    American,
    /// "One hundred and five".
    British,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Count {
    One,
    Many,
}

impl Count {
    pub(crate) fn of(value: usize) -> Self {
        if value == 1 { Self::One } else { Self::Many }
    }

    /// A form of `noun`, which is written as `mile(s) per hour` or `foot/feet`.
    pub(crate) fn inflect(self, noun: &str) -> String {
        let (singular, plural) = noun.split_once('/').unwrap_or((noun, noun));
        match self {
            Self::One => singular.replace("(s)", ""),
            Self::Many => plural.replace("(s)", "s"),
        }
    }
}

/// A number below 100.
pub(crate) fn small(value: usize) -> String {
    match value {
        0..20 => SMALL[value].to_owned(),
        _ if value.is_multiple_of(10) => TENS[value / 10 - 2].to_owned(),
        _ => format!("{}-{}", TENS[value / 10 - 2], SMALL[value % 10]),
    }
}

/// The last two digits of a year or a time.
pub(crate) fn second_pair(value: usize) -> String {
    match value {
        0 => "hundred".to_owned(),
        1..10 => format!("oh {}", SMALL[value]),
        _ => small(value),
    }
}

pub(crate) fn each_digit(digits: &str) -> String {
    let names = digits.bytes().map(|digit| SMALL[usize::from(digit - b'0')]);
    Vec::from_iter(names).join(" ")
}

/// A number with a leading zero, or too large for a name, is read digit by digit.
pub(crate) fn cardinal(digits: &str, dialect: Dialect) -> String {
    if digits.starts_with('0') || digits.len() > 3 * POWERS.len() {
        return each_digit(digits);
    }
    let mut words = String::new();
    for (power, group) in digits.as_bytes().rchunks(3).enumerate().rev() {
        let value = group
            .iter()
            .fold(0, |sum, digit| 10 * sum + usize::from(digit - b'0'));
        if value >= 100 {
            words += &format!(" {} hundred", SMALL[value / 100]);
        }
        if value % 100 > 0 {
            if dialect == Dialect::British && (value >= 100 || (power == 0 && !words.is_empty())) {
                words += " and";
            }
            words += &format!(" {}", small(value % 100));
        }
        if value > 0 {
            words += POWERS[power];
        }
    }
    words.trim_start().to_owned()
}

/// A year, or the number of a house, a room or a model: "nineteen oh three", "two twenty-one".
pub(crate) fn in_pairs(digits: &str, dialect: Dialect) -> String {
    match digits.parse::<usize>() {
        _ if digits.starts_with('0') || digits.len() > 4 => each_digit(digits),
        Ok(value @ 100..) if value % 1000 >= 10 => {
            format!("{} {}", small(value / 100), second_pair(value % 100))
        }
        _ => cardinal(digits, dialect),
    }
}

pub(crate) fn ordinal(cardinal: &str) -> String {
    let irregular = ORDINAL_ENDINGS
        .iter()
        .find_map(|(ending, ordinal)| Some(format!("{}{ordinal}", cardinal.strip_suffix(ending)?)));
    irregular.unwrap_or_else(|| format!("{cardinal}th"))
}

/// As in "the nineties".
pub(crate) fn plural(cardinal: &str) -> String {
    match cardinal.strip_suffix('y') {
        Some(stem) => format!("{stem}ies"),
        None if cardinal.ends_with('x') => format!("{cardinal}es"),
        None => format!("{cardinal}s"),
    }
}

/// Letters that are read one by one.
pub(crate) fn each_letter(letters: &str) -> String {
    if letters.eq_ignore_ascii_case("a") {
        return "A-".to_owned();
    }
    Vec::from_iter(letters.to_uppercase().chars().map(String::from)).join(".")
}
