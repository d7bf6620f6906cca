//! Tables with a row per item, as downloads have them: with a footer, or with several series in one.

use std::collections::HashSet;
use std::hash::Hash;

use csv::StringRecord;
use framelane_composition::{Warning, WarningCode};
use serde_json::Value;

use super::cells::{Column, values_of};
use super::item_columns::{ItemColumns, MAX_OTHER_KEYS};
use super::row_slips::{Sheet, is_note};
use super::summary_rows::is_total;
use crate::expression::{Calendar, ORDER_REMEDY};
use crate::notation::{self, Mark};
use crate::variables::{Kind, Variables};

/// Removes the notes and totals at the end of a list's table that cannot be items.
pub(super) fn skip_footer(
    rows: &mut Vec<(usize, StringRecord)>,
    width: usize,
    columns: &[Column<'_>],
    fields: &Variables,
) -> Option<Warning> {
    let is_footer = |cells: &StringRecord| {
        let is_prose = cells[0].split_whitespace().count() > 2
            || cells[0].contains(": ")
            || cells[0].contains("://");
        (is_total(cells) || is_note(cells, width) && is_prose) && !is_item(cells, columns, fields)
    };
    let kept = rows.iter().rposition(|(_, cells)| !is_footer(cells))? + 1;
    let (first, _) = *rows.get(kept)?;
    let message = format!(
        "file row {first}: a footer of {} row(s) is no item, and was skipped",
        rows.len() - kept
    );
    rows.truncate(kept);
    Some(Warning::of("rows", WarningCode::SuspiciousValue, message))
}

fn is_item(cells: &StringRecord, columns: &[Column<'_>], fields: &Variables) -> bool {
    let mut errors = Vec::new();
    let pairs = columns
        .iter()
        .map(|column| (column, cells.get(column.index).unwrap_or_default()));
    let values = values_of(pairs, &|| Some(Mark::Point), &mut errors);
    let Some(item) = values.values().next().and_then(|list| list.get(0)) else {
        return false;
    };
    errors.is_empty()
        && fields
            .0
            .iter()
            .all(|field| match (&field.kind, &item[&field.name]) {
                (_, Value::Null) => field.default.is_some(),
                (Kind::Date { .. }, Value::String(text)) => Calendar::default()
                    .read(text, None)
                    .err()
                    .is_none_or(|error| error.contains(ORDER_REMEDY)),
                _ => true,
            })
}

fn is_date(kind: &Kind) -> bool {
    matches!(kind, Kind::Date { .. })
}

fn is_number(kind: &Kind) -> bool {
    matches!(kind, Kind::Number { .. })
}

/// The message for `items` that differ only in their numbers. Each has a key of its other fields, and a source for
/// `cell`, which gives its text in one of the `others` columns.
fn repetition<'a, K: Hash + Eq, R: Copy>(
    items: &[(K, R)],
    others: &[&str],
    cell: impl Fn(R, usize) -> &'a str,
) -> Option<String> {
    let repeats = items.len()
        - items
            .iter()
            .map(|(key, _)| key)
            .collect::<HashSet<_>>()
            .len();
    if repeats == 0 {
        return None;
    }
    let separating = (0..others.len()).filter_map(|column| {
        let mut seen = HashSet::new();
        items
            .iter()
            .all(|(key, row)| seen.insert((key, cell(*row, column))))
            .then_some(())?;
        let values: HashSet<&str> = seen.iter().map(|(_, value)| *value).collect();
        // A volume differs in every row, but names no series.
        let is_measure = values
            .iter()
            .all(|value| notation::lone_number(value).is_some());
        (!is_measure || 2 * values.len() <= items.len()).then_some((values.len(), column))
    });
    let remedy = match separating.min() {
        Some((_, column))
            if cell(items[0].1, column)
                .split_once(':')
                .is_some_and(|(hour, _)| hour.trim().parse::<u8>().is_ok()) =>
        {
            format!(
                "their times in the column \"{:.64}\" are not read, so their order may be wrong; put the date and the time into one column",
                others[column]
            )
        }
        Some((count, column)) => format!(
            "the column \"{:.64}\" separates {count} series; keep one, or make a batch that groups by it",
            others[column]
        ),
        None => "remove the duplicates, or add their times".to_owned(),
    };
    Some(format!(
        "{repeats} item(s) repeat an earlier date: {remedy}"
    ))
}

/// Warnings for the lists of a sheet whose dates repeat within a group.
pub(super) fn repeated_in_sheet(sheet: &Sheet<'_>, item_columns: &ItemColumns<'_>) -> Vec<Warning> {
    let others = Vec::from_iter(
        item_columns
            .others
            .iter()
            .copied()
            .filter(|index| *index < sheet.header.len()),
    );
    let names = Vec::from_iter(others.iter().map(|index| sheet.header[*index].as_str()));
    let of_list = |list: &&str| {
        let own = sheet
            .columns
            .iter()
            .filter(|column| column.target.root().name == **list);
        let (numbers, labels): (Vec<_>, Vec<_>) =
            own.partition(|column| is_number(&column.target.variable.kind));
        let date = labels
            .iter()
            .find(|column| is_date(&column.target.variable.kind))
            .filter(|_| !numbers.is_empty())?;
        let rows = sheet
            .rows
            .iter()
            .map(|(_, cells)| cells)
            .zip(sheet.row_indices);
        let dated = rows.filter(|(cells, _)| {
            cells
                .get(date.index)
                .is_some_and(|cell| cell.contains(char::is_numeric))
                && numbers
                    .iter()
                    .any(|column| cells.get(column.index).is_some_and(|cell| !cell.is_empty()))
        });
        let items = Vec::from_iter(dated.map(|(cells, group)| {
            (
                (
                    group,
                    Vec::from_iter(labels.iter().map(|column| cells.get(column.index))),
                ),
                cells,
            )
        }));
        let message = repetition(&items, &names, |cells, column| {
            cells.get(others[column]).unwrap_or_default()
        })?;
        Some(Warning::of("rows", WarningCode::SuspiciousValue, message))
    };
    item_columns.lists.keys().filter_map(of_list).collect()
}

/// The same for the items of an array.
pub(super) fn repeated_in_array(list: &Value, fields: &Variables) -> Option<String> {
    let (numbers, labels): (Vec<_>, Vec<_>) =
        fields.0.iter().partition(|field| is_number(&field.kind));
    let date = labels
        .iter()
        .find(|field| is_date(&field.kind))
        .filter(|_| !numbers.is_empty())?;
    let dated = list
        .as_array()?
        .iter()
        .filter(|item| !item[&date.name].is_null());
    let items = Vec::from_iter(dated.map(|item| {
        (
            Vec::from_iter(labels.iter().filter_map(|field| item.get(&field.name))),
            item,
        )
    }));
    let keys = list[0].as_object()?.keys().map(String::as_str);
    let others = Vec::from_iter(
        keys.filter(|key| fields.get(key).is_none())
            .take(MAX_OTHER_KEYS),
    );
    repetition(&items, &others, |item, column| {
        item[others[column]].as_str().unwrap_or_default()
    })
}
