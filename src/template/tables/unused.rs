//! The warning about columns that no variable reads, but that were probably meant for one.

use std::collections::{BTreeMap, BTreeSet};

use csv::StringRecord;
use framelane_composition::{Warning, WarningCode};
use serde_json::Value;

use super::cells::{Column, is_near, loose_target};
use super::item_columns::ItemColumns;
use crate::expression::Calendar;
use crate::notation::{self, Mark};
use crate::variables::{Kind, Variable, Variables};
use crate::{Template, Values};

pub(crate) const OTHER_CURRENCY: &str = "the number's currency or percent sign is dropped, and the template shows the amount in another currency";
/// The last words of headers that identify or annotate a row.
const BOOKKEEPING: &str = "id uuid key ref no nr row index sku handle email mail phone zip note notes comment comments \
                           created updated at timestamp barcode grams qty";
/// Columns that are examined in a batch, and the cells of each.
const MAX_COLUMNS: usize = 1000;
const MAX_SAMPLES: usize = 8;
const MAX_TEXT_BYTES: usize = 200;
/// Columns, and variables, that the message names.
const MAX_NAMES: usize = 20;

/// A column or key that no variable reads.
#[derive(Default)]
pub(super) struct Extra {
    /// The starts of its first cells that are not blank.
    samples: Vec<String>,
    /// A bit for each variable that has a column, or a key in the same object.
    pub(super) supplied: u128,
}

impl Extra {
    fn of_column(rows: &[(usize, StringRecord)], index: usize, supplied: u128) -> Self {
        let mut extra = Self {
            samples: Vec::new(),
            supplied,
        };
        for cell in rows.iter().filter_map(|(_, cells)| cells.get(index)) {
            extra.sample(cell);
            if extra.samples.len() == MAX_SAMPLES {
                break;
            }
        }
        extra
    }

    /// Records a key's value in an object that has the `supplied` variables.
    pub(super) fn add_value(&mut self, value: &Value, supplied: u128) {
        self.supplied |= supplied;
        match value {
            Value::String(text) => self.sample(text),
            _ if self.samples.len() < MAX_SAMPLES => self.sample(&value.to_string()),
            _ => {}
        }
    }

    fn sample(&mut self, cell: &str) {
        if self.samples.len() < MAX_SAMPLES && !cell.trim().is_empty() {
            self.samples
                .push(format!("{:.MAX_TEXT_BYTES$}", cell.trim()));
        }
    }
}

pub(super) fn bits(variables: &Variables, is_set: impl Fn(&str) -> bool) -> u128 {
    let set = variables
        .names()
        .enumerate()
        .filter(|(_, name)| is_set(name));
    set.map(|(index, _)| 1_u128 << index).sum()
}

/// Why a column is reported, from the strongest reason to the weakest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    /// Its name is like that of a variable which it does not fill.
    Name,
    /// It fits a variable's type, and is named like another variable, as `Sale price` is like `price`.
    TypeAndTopic,
    Type,
    /// Both are text, which alone causes no warning.
    Text,
}

/// Collects the unused data of one batch.
pub(super) struct Unused<'a> {
    template: &'a Template,
    shared: &'a Values,
    examined: usize,
    columns: BTreeMap<String, Evidence>,
    defaulted: BTreeSet<String>,
}

impl<'a> Unused<'a> {
    pub(super) fn new(template: &'a Template, shared: &'a Values) -> Self {
        Self {
            template,
            shared,
            examined: 0,
            columns: BTreeMap::new(),
            defaulted: BTreeSet::new(),
        }
    }

    /// The columns of CSV, but for those that are `used` or `ignored`.
    pub(super) fn add_columns(
        &mut self,
        variables: &Variables,
        header: &[String],
        used: &[Column<'_>],
        ignored: &[usize],
        rows: &[(usize, StringRecord)],
    ) {
        let supplied = bits(variables, |name| {
            used.iter().any(|column| column.target.root().name == name)
        });
        let others = header.iter().enumerate().filter(|(index, name)| {
            name.len() <= MAX_TEXT_BYTES
                && !ignored.contains(index)
                && used
                    .binary_search_by_key(index, |column| column.index)
                    .is_err()
        });
        for (index, name) in others.take(MAX_COLUMNS) {
            self.add(
                variables,
                "",
                name,
                &Extra::of_column(rows, index, supplied),
            );
        }
    }

    /// The other columns of a table with a row per item, which may be meant for a list's fields.
    pub(super) fn add_item_columns(
        &mut self,
        columns: &ItemColumns<'_>,
        header: &[String],
        rows: &[(usize, StringRecord)],
    ) {
        let mut extras = Vec::from_iter(
            columns
                .others
                .iter()
                .map(|&index| (&header[index], Extra::of_column(rows, index, 0))),
        );
        for (&list, fields) in &columns.lists {
            let used = columns.fields.values().filter(|field| field.list == list);
            let used = BTreeSet::from_iter(used.map(|field| field.name));
            let supplied = bits(fields, |name| used.contains(name));
            for (name, extra) in &mut extras {
                extra.supplied = supplied;
                self.add(fields, &format!("{list}."), name, extra);
            }
        }
    }

    /// `prefix` is empty for rows, and like `slides.` for items.
    pub(super) fn add(&mut self, variables: &Variables, prefix: &str, header: &str, extra: &Extra) {
        if extra.samples.is_empty() || header.len() > MAX_TEXT_BYTES || self.examined == MAX_COLUMNS
        {
            return;
        }
        self.examined += 1;
        let header_words = words(header);
        let is_bookkeeping = header.starts_with("render_")
            || header_words
                .last()
                .is_none_or(|last| BOOKKEEPING.split(' ').any(|word| word == last));
        let names_variable =
            loose_target(variables, header).is_some() || resembles_item(variables, &header_words);
        let mut reasons = Vec::from_iter(names_variable.then_some(Evidence::Name));
        let has_topic = || {
            variables
                .names()
                .flat_map(words)
                .any(|word| header_words.contains(&word))
        };
        for (index, variable) in variables.0.iter().enumerate() {
            let is_shared = prefix.is_empty()
                && variable
                    .value_in(&[self.shared, &self.template.values])
                    .is_some();
            if variable.default.is_none() || is_shared || extra.supplied & (1 << index) != 0 {
                continue;
            }
            let name = format!("{prefix}{}", variable.name);
            let name_words = words(&variable.name);
            let shares_word = if is_bookkeeping {
                name_words.last() == header_words.last()
            } else {
                name_words.iter().any(|word| header_words.contains(word))
            };
            let fits = |cell: &String| match variable.kind {
                Kind::Text { .. } if shares_word => !is_location(cell),
                _ => self.fits(variable, &name, cell),
            };
            let is_meant = if shares_word {
                extra.samples.iter().any(fits)
            } else {
                !is_bookkeeping && !names_variable && extra.samples.iter().all(fits)
            };
            if is_meant {
                reasons.push(match variable.kind {
                    _ if shares_word => Evidence::Name,
                    Kind::Text { .. } => Evidence::Text,
                    _ => Evidence::Type,
                });
                self.defaulted.insert(name);
            }
        }
        if let Some(mut evidence) = reasons.into_iter().min() {
            if evidence == Evidence::Type && has_topic() {
                evidence = Evidence::TypeAndTopic;
            }
            self.columns
                .insert(format!("{:?}", format!("{prefix}{header}")), evidence);
        }
    }

    /// Whether a cell is a typical value of the variable with the full name `name`.
    fn fits(&self, variable: &Variable, name: &str, cell: &str) -> bool {
        let number = || {
            notation::lone_number(cell)
                .or_else(|| notation::number(cell, Mark::Point))?
                .as_f64()
        };
        match &variable.kind {
            Kind::Number { max: Some(max), .. } if is_rating(cell, *max) => true,
            Kind::Number { min, max } => number().is_some_and(|number| {
                min.is_none_or(|min| number >= min) && max.is_none_or(|max| number <= max)
            }),
            Kind::Date { .. } => Calendar::default().is_date(cell),
            Kind::Duration { .. } => notation::elapsed(cell).is_some(),
            Kind::Boolean => notation::boolean(cell).is_some(),
            Kind::Color => csscolorparser::parse(cell).is_ok() && number().is_none(),
            Kind::Url => is_media(cell),
            Kind::Enum(options) => options
                .iter()
                .any(|option| option.eq_ignore_ascii_case(cell)),
            Kind::List(_) => cell.starts_with("[{"),
            Kind::Text { .. } => {
                self.template.drawn.contains(&format!("values.{name}"))
                    && cell.contains(char::is_alphabetic)
                    && !is_location(cell)
                    && notation::boolean(cell).is_none()
            }
        }
    }

    pub(super) fn warning(&self) -> Option<Warning> {
        if self
            .columns
            .values()
            .all(|evidence| *evidence == Evidence::Text)
        {
            return None;
        }
        let mut ranked = Vec::from_iter(self.columns.keys());
        ranked.sort_by_key(|name| self.columns[*name]);
        let mut message = format!("no variable reads the data in {}", listed(ranked));
        if !self.defaulted.is_empty() {
            message += &format!(
                ", while the default is used for {}",
                listed(&self.defaulted)
            );
        }
        message += "; if a column is meant for a variable, give it that variable's name, or map it with columns (--column in the CLI)";
        Some(Warning::of("rows", WarningCode::UnusedData, message))
    }
}

/// The index in a path like `rows[11].price`.
pub fn row_index(path: &str) -> Option<usize> {
    let (index, _) = path.strip_prefix("rows[")?.split_once(']')?;
    index.parse().ok()
}

fn listed<'a>(names: impl IntoIterator<Item = &'a String>) -> String {
    let names = Vec::from_iter(names.into_iter().map(String::as_str));
    let first = names[..names.len().min(MAX_NAMES)].join(", ");
    match names.len().saturating_sub(MAX_NAMES) {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}

/// In lower case. Digits and the capitals of camel case start words too.
fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut previous = ' ';
    for character in name.chars() {
        if previous.is_numeric() != character.is_numeric()
            || previous.is_lowercase() && character.is_uppercase()
        {
            spaced.push(' ');
        }
        spaced.push(character);
        previous = character;
    }
    let words = spaced.split(|character: char| !character.is_alphanumeric());
    words
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect()
}

/// Whether a header has a number, and around it about the name of a list, or that of a field: `bar.2.value`, `Photo 3`.
fn resembles_item(variables: &Variables, words: &[String]) -> bool {
    let Some(position) = words
        .iter()
        .position(|word| word.len() <= 3 && word.parse::<u16>().is_ok())
    else {
        return false;
    };
    let before = words[..position].join("_");
    let after = words[position + 1..].join("_");
    let field = if after.is_empty() { &before } else { &after };
    variables.0.iter().any(|variable| {
        matches!(&variable.kind, Kind::List(fields) if is_near(&before, &variable.name) || fields.get(field).is_some())
    })
}

/// Whether a cell is a score such as `4/5`, `4 out of 5`, `4 stars` or `★★★★☆`.
fn is_rating(cell: &str, best: f64) -> bool {
    let endings = [&format!("/{best}"), &format!("of {best}"), "star", "stars"];
    cell.contains(['★', '☆', '⭐'])
        || cell.starts_with(char::is_numeric) && endings.iter().any(|ending| cell.ends_with(ending))
}

/// Whether a cell is a URL or the path of a media file.
fn is_location(cell: &str) -> bool {
    cell.contains("://") || is_media(cell)
}

/// Whether a URL or path has the extension of a media file.
fn is_media(cell: &str) -> bool {
    const EXTENSIONS: &str = "png jpg jpeg webp avif gif svg mp4 mov webm mp3 m4a wav srt vtt";
    // Airtable writes `name (URL)`.
    let bare = cell.trim_end_matches(')');
    let path = bare.split(['?', '#']).next().unwrap_or_default();
    path.rsplit_once('.').is_some_and(|(_, extension)| {
        EXTENSIONS
            .split(' ')
            .any(|known| known.eq_ignore_ascii_case(extension))
    })
}
