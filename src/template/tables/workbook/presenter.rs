//! Gives a `text` variable what its cell shows, and a `url` the target of its link. All else reads the cell's value.

use std::collections::{BTreeMap, BTreeSet};

use csv::StringRecord;
use framelane_composition::{Warning, WarningCode, steps};
use icu_locale_core::Locale;

use super::annotations::{Annotations, Tag};
use super::localiser::{DECIMAL, Localiser};
use super::uses::Uses;
use crate::expression::RowScope;
use crate::format::DEFAULT_LOCALE;
use crate::numbers::NumberReader;
use crate::slips::unindexed;
use crate::tables::cells::{Column, values_of};
use crate::tables::mapping::Mapped;
use crate::tables::reading::TableReader;
use crate::variables::Kind;
use crate::{Template, Values};

/// What replaces a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Form {
    Text,
    Link,
    /// The same number with the two decimals that it shows, as a price has them.
    Number,
}

/// A computed column, with the columns that it takes in its form.
struct Computed {
    index: usize,
    form: Form,
    columns: BTreeSet<usize>,
}

pub(crate) struct Presenter<'a> {
    annotations: &'a Annotations,
    template: &'a Template,
    shared: &'a Values,
    /// The form of each of the table's targets.
    forms: Vec<Option<Form>>,
    computed: Vec<Computed>,
    /// That of the template and the values for all rows.
    locale: Locale,
    /// Whether a row may choose another.
    has_variable_locale: bool,
    /// For the latest row.
    localiser: Option<Localiser>,
    /// For the path of each number that the template would show more exactly than its cell does, the first such row.
    rounded: BTreeMap<String, usize>,
}

fn locale_of(template: &Template, given: &[&Values]) -> Locale {
    let reader = NumberReader { template, given };
    reader.locale().unwrap_or(DEFAULT_LOCALE)
}

impl<'a> Presenter<'a> {
    /// `None`: the table has only values.
    pub(crate) fn new(
        annotations: &'a Annotations,
        reader: TableReader<'a>,
        targets: &[Column<'_>],
        mapped: &Mapped,
        scope: &RowScope,
    ) -> Option<Self> {
        if annotations.is_empty() {
            return None;
        }
        let TableReader {
            template, shared, ..
        } = reader;
        let uses = Uses::of_template(template.body.value());
        let forms = Vec::from_iter(targets.iter().map(|column| {
            let variable = column.target.variable;
            match variable.kind {
                Kind::Text { .. } => uses.wants_text(&variable.name).then_some(Form::Text),
                Kind::Url => Some(Form::Link),
                Kind::Number { .. } => Some(Form::Number),
                _ => None,
            }
        }));
        let first_appended = mapped.headers.len() - reader.options.columns.len();
        let computed = targets.iter().zip(&forms).filter_map(|(column, form)| {
            let position = column.index.checked_sub(first_appended)?;
            let uses = Uses::of_column(reader.options.columns.values().nth(position)?);
            let columns = |wants_text: bool| {
                let names = uses
                    .names()
                    .filter(|name| uses.wants_text(name) == wants_text);
                BTreeSet::from_iter(names.filter_map(|name| scope.find(name)))
            };
            Some(Computed {
                index: column.index,
                form: form.filter(|form| *form != Form::Number)?,
                columns: &columns(true) - &columns(false),
            })
        });
        let locale = template.body.value()["locale"].as_str();
        Some(Self {
            annotations,
            template,
            shared,
            computed: computed.collect(),
            forms,
            locale: locale_of(template, &[shared, &template.values]),
            has_variable_locale: locale.is_some_and(|tag| tag.contains("{{")),
            localiser: None,
            rounded: BTreeMap::new(),
        })
    }

    /// The message for an uncalculated formula in one of the `rows` whose result would be used. Other columns may have
    /// any. `read` has those that expressions and groups read.
    pub(crate) fn uncalculated(
        &self,
        targets: &[Column<'_>],
        read: &BTreeSet<usize>,
        rows: std::ops::Range<usize>,
    ) -> Option<String> {
        // Whether a link is enough for all targets of a column.
        let mut takes_link = BTreeMap::from_iter(read.iter().map(|column| (*column, false)));
        for (column, form) in targets.iter().zip(&self.forms) {
            *takes_link.entry(column.index).or_insert(true) &= *form == Some(Form::Link);
        }
        self.annotations.uncalculated(|row, column| {
            let has_link = || self.annotations.get(row, column, Tag::Link).is_some();
            let is_used = takes_link
                .get(&column)
                .is_some_and(|takes_link| !(*takes_link && has_link()));
            // A header decides whether its column is read.
            row == rows.start || is_used && rows.contains(&row)
        })
    }

    /// The record to compute the column `index` from, if that takes texts or links.
    pub(crate) fn operands(
        &mut self,
        index: usize,
        row: usize,
        cells: &StringRecord,
    ) -> Option<StringRecord> {
        let computed = self.computed.iter().find(|one| one.index == index)?;
        let localiser = localiser(&mut self.localiser, &self.locale);
        steps::charge_copy(cells.as_slice().len() + cells.len() * size_of::<usize>());
        let mut record = StringRecord::new();
        for (column, value) in cells.iter().enumerate() {
            let form = computed.columns.contains(&column).then_some(computed.form);
            let cell = present(self.annotations, localiser, form, (row, column), value);
            record.push_field(cell.as_deref().unwrap_or(value));
        }
        Some(record)
    }

    /// What replaces the cell of each of the `targets` in a record.
    pub(crate) fn cells(
        &mut self,
        row: usize,
        targets: &[Column<'_>],
        cells: &[String],
    ) -> Vec<Option<String>> {
        let value = |column: &Column<'_>| cells.get(column.index).map_or("", String::as_str);
        for column in targets
            .iter()
            .filter(|column| matches!(column.target.variable.kind, Kind::Number { .. }))
        {
            let shown = self.annotations.get(row, column.index, Tag::Number);
            if shown.is_some_and(|shown| hides_decimals(value(column), shown)) {
                let path = unindexed(&column.target.path());
                let is_price = self.template.shown(&path).has_currency();
                if is_price || self.template.drawn.contains(&path) {
                    self.rounded.entry(path).or_insert(row);
                }
            }
        }
        let own_locale = self.has_variable_locale.then(|| {
            let texts = targets.iter().filter(|column| {
                matches!(column.target.root().kind, Kind::Enum(_) | Kind::Text { .. })
            });
            let pairs = texts.map(|column| (column, value(column)));
            let own = values_of(pairs, &|| None, &mut Vec::new());
            locale_of(self.template, &[&own, self.shared, &self.template.values])
        });
        let localiser = localiser(
            &mut self.localiser,
            own_locale.as_ref().unwrap_or(&self.locale),
        );
        let cell = |(column, form): (&Column<'_>, &Option<Form>)| {
            present(
                self.annotations,
                localiser,
                *form,
                (row, column.index),
                value(column),
            )
        };
        targets.iter().zip(&self.forms).map(cell).collect()
    }

    /// The warnings about the rows that were presented.
    pub(crate) fn warnings(self) -> impl Iterator<Item = Warning> {
        self.rounded.into_iter().map(|(path, row)| {
        let name = path.trim_start_matches("values.");
        let message = format!(
            "first in file row {row}: the cell shows a rounded number, but {name} gets all its decimals; round it in the template, or make it a text"
        );
        Warning::of("rows", WarningCode::SuspiciousValue, message)
    })
    }
}

fn localiser<'a>(latest: &'a mut Option<Localiser>, locale: &Locale) -> &'a mut Localiser {
    latest.take_if(|latest| latest.locale() != locale);
    latest.get_or_insert_with(|| Localiser::new(locale.clone()))
}

/// `None`: the cell at that row and column stays its `value`.
fn present(
    annotations: &Annotations,
    localiser: &mut Localiser,
    form: Option<Form>,
    (row, column): (usize, usize),
    value: &str,
) -> Option<String> {
    let note = |tag| annotations.get(row, column, tag);
    match form? {
        Form::Link if value.contains("://") => None,
        Form::Link => note(Tag::Link).map(str::to_owned),
        Form::Number => with_cents(value, note(Tag::Number)?),
        Form::Text => match note(Tag::Number) {
            Some(marked) => Some(localiser.text(marked)),
            None => note(Tag::Text).map(str::to_owned),
        },
    }
}

/// Whether a cell shows fewer decimals than its value has, and fewer than a price does.
fn hides_decimals(value: &str, shown: &str) -> bool {
    let decimals = |text: &str, mark: char| {
        let fraction = text.split_once(mark).map_or("", |(_, fraction)| fraction);
        fraction.bytes().take_while(u8::is_ascii_digit).count()
    };
    shown != value && !value.contains(':') && decimals(shown, DECIMAL) < decimals(value, '.').min(2)
}

/// `$19.9` as `$19.90`, if that is what it shows.
fn with_cents(value: &str, shown: &str) -> Option<String> {
    let is_digit = |character: char| character.is_ascii_digit();
    let (number, unit) = value.split_at(value.rfind(is_digit)? + 1);
    let (integer, fraction) = number.split_once('.').unwrap_or((number, ""));
    let cents = format!("{fraction:0<2}");
    let (shown_integer, shown_fraction) = shown.split_once(DECIMAL)?;
    let is_shown = fraction.len() < 2
        && shown_integer
            .matches(is_digit)
            .eq(integer.matches(is_digit))
        && shown_fraction.matches(is_digit).eq(cents.matches(is_digit))
        && !value.contains(':');
    is_shown.then(|| format!("{integer}.{cents}{unit}"))
}

/// Puts the `presented` cells of `targets` into a manifest's `cells`, so that it gives the same values when it is read.
/// A column that a target reads as its value keeps that.
pub(crate) fn keep_presented(
    cells: &mut [String],
    targets: &[Column<'_>],
    presented: Vec<Option<String>>,
) {
    let pairs = Vec::from_iter(targets.iter().map(|column| column.index).zip(presented));
    for same in pairs.chunk_by(|one, next| one.0 == next.0) {
        if let [(index, Some(text)), others @ ..] = same
            && others.iter().all(|(_, other)| other.as_ref() == Some(text))
            && let Some(cell) = cells.get_mut(*index)
        {
            cell.clone_from(text);
        }
    }
}
