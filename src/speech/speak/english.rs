//! Rewrites the English that eSpeak NG misreads: money, years, times, ranges, units and some abbreviations.
//! It reads plain numbers, ordinals and percentages itself.

use regex::Captures;

use super::text::{Word, rewrite};

/// Applied in order, before money and years.
const RULES: &[(&str, &str)] = &[
    (r"\bProf\.(\s+[A-Z])", "Professor$1"),
    (r"\bMs\b\.?", "Miz"),
    (r"\bMt\b\.?", "Mount"),
    (r"\.io\b", " dot I.O"),
    (r"\.ai\b", " dot A.I"),
    (r"\be\.g\.", "for example"),
    (r"\bi\.e\.", "that is"),
    (r"\bvs\b\.?", "versus"),
    (r"\b([Aa]pprox)\.", "${1}imately"),
    (r"\b([A-G])#", "$1 sharp"),
    (r"\bNo\.([ \t]*[0-9])|#([0-9])", "number $1$2"),
    (r"[~≈]([ \t]*[$€£]?[0-9])", " about $1"),
    (r"<([ \t]*[$€£]?[0-9])", " less than $1"),
    (r"(\s)>([ \t]*[$€£]?[0-9])", "${1}more than $2"),
    ("≤|<=", " at most "),
    ("≥|>=", " at least "),
    ("≠", " is not "),
    (r"(^|[\s(])-([$€£¥₹])", "${1}minus $2"),
    (r"(^|[\s$€£])\.([0-9])", "${1}0.$2"),
    (r"([0-9]\s*)m²", "$1 square metres"),
    ("²", " squared"),
    (r"\b2000s\b", "2 thousands"),
    (r"\b24/7\b", "24 7"),
    (
        r"([0-9])/(hour|day|night|week|month|year|person|user)\b",
        "$1 per $2",
    ),
    (r"([0-9])/mo\b", "$1 per month"),
    (r"°C\b", "° Celsius"),
    (r"°F\b", "° Fahrenheit"),
    // Times.
    (r"([0-9])(?::00)?([ \t]*)(?:am|AM|a\.m)\b", "$1$2 A.M"),
    (r"([0-9])(?::00)?([ \t]*)(?:pm|PM|p\.m)\b", "$1$2 P.M"),
    (r"(^|[^0-9:])0?([0-9]{1,2}):00\b", "$1$2 o'clock"),
    (r"\b0?([0-9]{1,2}):0([1-9])\b", "$1 oh $2"),
    (r"\b0?([0-9]{1,2}):([1-5][0-9])\b", "$1 $2"),
    // Ranges.
    (r"([0-9%])(?:–([$€£]?[0-9])|-([$€£][0-9]))", "$1 to $2$3"),
    (
        r"(^|[\s($€£])([0-9]{1,4})-([0-9]{1,4})([^0-9-])",
        "$1$2 to $3$4",
    ),
    (r"([$€£])([0-9.,]+) to ([0-9])", "$2 to $1$3"),
];

/// The sign, then singular and plural of the unit and of its hundredth.
const CURRENCIES: [(&str, [&str; 2], [&str; 2]); 5] = [
    (r"(?:US)?\$", ["dollar", "dollars"], ["cent", "cents"]),
    ("€", ["euro", "euros"], ["cent", "cents"]),
    ("£", ["pound", "pounds"], ["penny", "pence"]),
    ("¥", ["yen", "yen"], ["sen", "sen"]),
    ("₹", ["rupee", "rupees"], ["paisa", "paise"]),
];
const AMOUNT: &str = r"(?<gap>[ \t]*)(?<whole>[0-9]+(?:,[0-9]{2,3})*)(?<fraction>\.[0-9]+)?(?i:(?<scale>[ \t-]+(?:hundred|thousand|[mb]illion|trillion|lakh|crore))\b|(?<suffix>k|[mbt]n?)\b)?";

/// After a number: the symbol, singular and plural.
const UNITS: [(&str, [&str; 2]); 10] = [
    ("km/h", ["kilometre per hour", "kilometres per hour"]),
    ("mph", ["mile per hour", "miles per hour"]),
    ("km", ["kilometre", "kilometres"]),
    ("cm", ["centimetre", "centimetres"]),
    ("mm", ["millimetre", "millimetres"]),
    ("kg", ["kilogram", "kilograms"]),
    ("ml", ["millilitre", "millilitres"]),
    ("MB", ["megabyte", "megabytes"]),
    ("GB", ["gigabyte", "gigabytes"]),
    ("TB", ["terabyte", "terabytes"]),
];
const DECADES: [&str; 9] = [
    "tens",
    "twenties",
    "thirties",
    "forties",
    "fifties",
    "sixties",
    "seventies",
    "eighties",
    "nineties",
];
/// eSpeak NG would say "roman two".
const ROMAN: &str = "II III IV V VI VII VIII IX X XI XII XIII XIV XV XVI XVII XVIII XIX XX XXI";
const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];

pub(super) fn expand(text: &mut String) {
    rewrite(
        text,
        r"\b([12][0-9]{3})-(0[1-9]|1[0-2])-0?([0-9]{1,2})\b",
        |date: &Captures<'_>| {
            format!(
                "{} {}, {}",
                MONTHS[date[2].parse().unwrap_or(1_usize) - 1],
                &date[3],
                &date[1]
            )
        },
    );
    rewrite(
        text,
        r"\b([A-Z][a-z]{2,3})\.([ \t]+[0-9])",
        |date: &Captures<'_>| {
            let month = MONTHS
                .iter()
                .find(|month| month.starts_with(&date[1]) && **month != &date[1]);
            month.map_or_else(
                || date[0].to_owned(),
                |month| format!("{month}{}", &date[2]),
            )
        },
    );
    rewrite(
        text,
        r"(?:\b1-)?(?:\([0-9]{3}\)[ \t]*|\b[0-9]{3}-)?\b[0-9]{3}-[0-9]{4}\b|(?:^|[\s+])[0-9]{10,}",
        telephone,
    );
    for (pattern, replacement) in RULES {
        rewrite(text, pattern, *replacement);
    }
    rewrite(text, r"[$€£¥₹]?[0-9]+(?:[.,][0-9]+)*[A-Za-z%]*", year);
    rewrite(text, r"\b([1-9])0'?s\b", |decade: &Captures<'_>| {
        DECADES[decade[1].parse().unwrap_or(1_usize) - 1]
    });
    rewrite(text, r"\b[IVX]{2,}\b", |numeral: &Captures<'_>| {
        let index = ROMAN.split(' ').position(|known| known == &numeral[0]);
        index.map_or_else(|| numeral[0].to_owned(), |index| (index + 2).to_string())
    });
    for (sign, unit, hundredth) in CURRENCIES {
        rewrite(text, &format!("{sign}{AMOUNT}"), |amount: &Captures<'_>| {
            money(amount, unit, hundredth)
        });
    }
    rewrite(
        text,
        r"([0-9.,]*[0-9])([ \t]*)(km/h|[A-Za-z]+)",
        |quantity: &Captures<'_>| match UNITS.iter().find(|(symbol, _)| *symbol == &quantity[3]) {
            Some((_, names)) => format!(
                "{}{} {}",
                &quantity[1],
                &quantity[2],
                inflect(&quantity[1], *names)
            ),
            None => quantity[0].to_owned(),
        },
    );
}

/// The full form of an abbreviation whose dot may also end a sentence.
pub(super) fn unabbreviate(word: &Word, next: Option<&Word>) -> Option<&'static str> {
    let precedes_name =
        word.mark.is_none() && next.is_some_and(|next| next.text.starts_with(char::is_uppercase));
    Some(match word.text.as_str() {
        "Dr" => "Doctor",
        "St" if precedes_name => "Saint",
        "St" => "Street",
        "Ave" if !precedes_name => "Avenue",
        "Rd" => "Road",
        "Blvd" => "Boulevard",
        "Jr" => "Junior",
        "Sr" => "Senior",
        _ => return None,
    })
}

fn inflect<'a>(number: &str, [singular, plural]: [&'a str; 2]) -> &'a str {
    if number == "1" { singular } else { plural }
}

fn telephone(number: &Captures<'_>) -> String {
    let number = &number[0];
    // A range, such as 500-1000.
    if number.len() == 8 && number.contains("0-") && number.ends_with("00") {
        return number.to_owned();
    }
    number
        .replace('-', ",")
        .chars()
        .flat_map(|digit| [' ', digit])
        .collect()
}

/// Reads 1100 to 2099 in pairs, except 2000 to 2009.
fn year(number: &Captures<'_>) -> String {
    let number = &number[0];
    let digits = number.strip_suffix('s').unwrap_or(number);
    let plural = &number[digits.len()..];
    match digits.parse::<u16>() {
        Ok(year @ (1100..=1999 | 2010..=2099)) if digits.len() == 4 => {
            match (year / 100, year % 100) {
                (century, 0) => format!("{century} hundred{plural}"),
                (century, rest @ 1..=9) => format!("{century} oh {rest}{plural}"),
                (century, rest) => format!("{century} {rest}{plural}"),
            }
        }
        _ => number.to_owned(),
    }
}

fn money(amount: &Captures<'_>, unit: [&str; 2], hundredth: [&str; 2]) -> String {
    let part = |name| amount.name(name).map_or("", |found| found.as_str());
    let whole = part("whole");
    let fraction = part("fraction");
    let scale = match part("suffix").to_lowercase().chars().next() {
        Some('k') => " thousand",
        Some('m') => " million",
        Some('b') => " billion",
        Some(_) => " trillion",
        None => part("scale"),
    };
    let cents = fraction.trim_start_matches(['.', '0']);
    let spoken = if !scale.is_empty() || !matches!(fraction.len(), 0 | 3) {
        format!("{whole}{fraction}{scale} {}", unit[1])
    } else if cents.is_empty() {
        format!("{whole} {}", inflect(whole, unit))
    } else if whole == "0" {
        format!("{cents} {}", inflect(cents, hundredth))
    } else {
        format!(
            "{whole} {} and {cents} {}",
            inflect(whole, unit),
            inflect(cents, hundredth)
        )
    };
    format!("{} {spoken} ", part("gap"))
}
