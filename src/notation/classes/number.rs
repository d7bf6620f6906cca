//! A decimal number, and the scale after it.

use crate::numbers::{self, Count};
use crate::reader::{MAX_GROUPS, Reader, require};
use crate::table::Table;

static SCALES: Table = Table::new("scales");

pub(super) struct Number<'a> {
    /// The digits before the point.
    pub(super) whole: String,
    pub(super) decimals: Option<&'a str>,
    pub(super) has_separators: bool,
}

impl<'a> Number<'a> {
    /// Takes `1,200.50`, `1,00,000` or `.5`.
    pub(super) fn take(reader: &mut Reader<'a>) -> Option<Self> {
        if starts_word(reader) && reader.one_of(".").is_some() {
            require(reader.is_joined())?;
            return Some(Self {
                whole: "0".to_owned(),
                decimals: Some(reader.digits()?),
                has_separators: false,
            });
        }
        let first = reader.digits()?;
        let thousands = reader.attempt(|reader| {
            let groups = Vec::from_iter((0..MAX_GROUPS).map_while(|_| reader.group(",")));
            require(first.len() <= 3 && groups.last()?.len() == 3)?;
            require(groups.iter().all(|group| matches!(group.len(), 2 | 3)))?;
            Some(groups.concat())
        });
        Some(Self {
            has_separators: thousands.is_some(),
            whole: first.to_owned() + &thousands.unwrap_or_default(),
            decimals: reader.group("."),
        })
    }

    pub(super) fn integer(&self) -> Option<usize> {
        self.whole.parse().ok().filter(|_| self.decimals.is_none())
    }

    pub(super) fn value(&self) -> f64 {
        let text = format!("{}.{}", self.whole, self.decimals.unwrap_or("0"));
        text.parse().unwrap_or(f64::INFINITY)
    }

    pub(super) fn words(&self, reader: &Reader<'_>) -> String {
        let whole = numbers::cardinal(&self.whole, reader.dialect);
        match self.decimals {
            Some(decimals) => format!("{whole} point {}", numbers::each_digit(decimals)),
            None => whole,
        }
    }

    pub(super) fn count(&self) -> Count {
        self.integer().map_or(Count::Many, Count::of)
    }
}

/// Whether a sign or a point here belongs to the number after it.
pub(super) fn starts_word(reader: &Reader<'_>) -> bool {
    !reader.is_joined()
        || reader.is_one_of(-1, "([\"“~≈<>=/$€£")
        || (reader.is_one_of(-1, "-−+") && reader.is_one_of(0, "."))
}

pub(super) fn scale(reader: &mut Reader<'_>) -> Option<()> {
    let is_joined = reader.is_inside_word();
    let has_hyphen = reader.infix("-").is_some();
    let scale = reader.entry(&SCALES)?;
    // "$5 T-shirts", "$80 B&B".
    let is_word = !has_hyphen && !reader.is_one_of(0, "-&/") && reader.is_one_of(-1, "kKmMbB");
    require(is_joined || is_word || !scale.has_flag("joined"))?;
    reader.say(scale.spoken);
    Some(())
}
