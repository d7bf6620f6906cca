//! Rows from CSV as spreadsheets save it.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use csv::StringRecord;

use super::budget::Budget;
use super::cells::{Column, loose_target, targets, values_of};
use super::csv_records::{Record, find_header, records};
use super::fields::violation;
use super::file_order::FileOrders;
use super::groups::{MAX_GROUPED_ROWS, check_input_rows, key_column, merge, number_groups};
use super::item_columns::{FieldNames, ItemColumns, canonical};
use super::json_rows::json_lines;
use super::mapping::{Mapped, RowOptions, listed};
use super::marks::Marks;
use super::numbers::{CellWarnings, NumberReader};
use super::row_slips::Sheet;
use super::series::{repeated_in_sheet, skip_footer};
use super::table::{check_count, check_width, needs_apostrophe, result_columns};
use super::unused::Unused;
use super::variables::{Kind, Variable, Variables};
use super::{MAX_VIOLATIONS, ParsedRows, Row, Table, Template, Values};
use crate::charset;
use crate::composition::{Violation, ViolationCode, Warning, WarningCode, item};

/// What the records below a header stand for.
#[derive(Clone, Copy)]
pub(super) enum Layout<'a> {
    /// Each is a row of a batch.
    Rows,
    /// Those with equal values in this column are one row, and each has an item of its lists.
    Groups(&'a str),
    /// All are one row, and each is an item of this list.
    List {
        list: &'a Variable,
        fields: &'a Variables,
    },
}

impl Layout<'_> {
    fn max_records(self) -> usize {
        match self {
            Self::Rows => Table::MAX_ROWS,
            Self::Groups(_) => MAX_GROUPED_ROWS,
            Self::List { fields, .. } => fields.max_items(),
        }
    }

    /// The index of the row that each record belongs to.
    fn row_indices(
        self,
        header: &[String],
        records: &[(usize, StringRecord)],
    ) -> Result<Vec<usize>, Vec<Violation>> {
        if matches!(self, Self::Rows) {
            check_count(records.len())?;
        }
        check_input_rows(records.len(), self.max_records())?;
        match self {
            Self::Rows => Ok((0..records.len()).collect()),
            Self::List { .. } => Ok(vec![0; records.len()]),
            Self::Groups(group_by) => {
                let column = key_column(header, group_by)?;
                let keys = records
                    .iter()
                    .map(|(_, cells)| cells.get(column).unwrap_or_default().to_owned());
                number_groups(keys, |index| format!("row {}", records[index].0))
            }
        }
    }
}

impl<R: Default + Extend<Row>> ParsedRows<R> {
    /// Reads CSV or JSON Lines for a batch that has `shared` values for all rows.
    ///
    /// # Errors
    /// As [`Table::from_csv`].
    pub fn of_csv(
        bytes: &[u8],
        charset: Option<&str>,
        template: &Template,
        shared: &Values,
    ) -> Result<Self, Vec<Violation>> {
        Self::of_grouped_csv(bytes, charset, template, shared, None)
    }

    /// Like [`Self::of_csv`], with a row for each value of the column `group_by`, if that is given.
    ///
    /// # Errors
    /// Also a column that fits two lists, and a variable that differs within a group.
    pub fn of_grouped_csv(
        bytes: &[u8],
        charset: Option<&str>,
        template: &Template,
        shared: &Values,
        group_by: Option<&str>,
    ) -> Result<Self, Vec<Violation>> {
        Self::of_csv_with(
            bytes,
            charset,
            template,
            shared,
            &RowOptions::new(group_by, BTreeMap::new()),
        )
    }

    /// Like [`Self::of_grouped_csv`], with mapped columns.
    ///
    /// # Errors
    /// Also a mapping of an unknown name or column.
    pub fn of_csv_with(
        bytes: &[u8],
        charset: Option<&str>,
        template: &Template,
        shared: &Values,
        options: &RowOptions,
    ) -> Result<Self, Vec<Violation>> {
        let (text, mut warnings) = decode(bytes, charset)
            .map_err(|message| vec![violation("rows", ViolationCode::Type, message)])?;
        let layout = options
            .group_by
            .as_deref()
            .map_or(Layout::Rows, Layout::Groups);
        let mut budget = Budget::TABLES;
        let mut parsed = match json_lines(&text, layout.max_records()) {
            Some(rows) => Self::of_json_with(&rows?, template, shared, options)?,
            None => Self::of_sheet(
                &text,
                template,
                shared,
                layout,
                &options.columns,
                &mut budget,
            )?,
        };
        warnings.append(&mut parsed.warnings);
        Ok(Self { warnings, ..parsed })
    }

    /// Reads the result of [`decode`]. `budget` is for the items of one row.
    pub(super) fn of_sheet(
        text: &str,
        template: &Template,
        shared: &Values,
        layout: Layout<'_>,
        mapping: &BTreeMap<String, String>,
        budget: &mut Budget,
    ) -> Result<Self, Vec<Violation>> {
        let variables = &match layout {
            Layout::List { list, .. } => Variables::only(list),
            _ => template.variables.clone().unwrap_or_default(),
        };
        let field_names = match layout {
            Layout::Rows => FieldNames::default(),
            _ => FieldNames::of(variables),
        };
        let sources = BTreeSet::from_iter(mapping.values().map(|column| canonical(column)));
        let is_known = |cell: &str| {
            loose_target(variables, cell).is_some()
                || field_names.contains(cell)
                || !sources.is_empty() && !cell.is_empty() && sources.contains(&canonical(cell))
        };
        let (text, delimiter, header) =
            find_header(text, &is_known, matches!(layout, Layout::List { .. }))
                .ok_or_else(|| vec![no_header(text, variables, layout, mapping)])?;
        check_width(header.cells.len())?;
        let mut columns = Vec::from_iter(header.cells.iter().map(str::to_owned));
        let mut results = result_columns(&columns);
        let mapped = Mapped::new(mapping, &columns, variables, &field_names)?;
        let (mut item_columns, targets) = if matches!(layout, Layout::Rows) {
            (
                ItemColumns::default(),
                targets(variables, &mapped.headers, &results)?,
            )
        } else {
            let item_columns = field_names.columns(variables, &mapped.headers)?;
            let targets = targets(variables, &item_columns.numbered(&mapped.headers), &results)?;
            (item_columns, targets)
        };
        item_columns.follow(&mapped);
        let mut rows = R::default();
        let mut errors = Vec::new();
        let named = columns
            .iter()
            .rposition(|name| !name.trim().is_empty())
            .map_or(0, |last| last + 1);
        let below =
            records(text, delimiter, named).skip_while(|record| record.number <= header.number);
        let below: Vec<Record> = below.take(layout.max_records() + 1).collect();
        let unquoted: Vec<usize> = below
            .iter()
            .filter(|record| record.drops_quotes && !header.drops_quotes)
            .map(|record| record.number)
            .collect();
        let mut below: Vec<_> = below
            .into_iter()
            .map(|record| (record.number, record.cells))
            .collect();
        let row_indices = layout.row_indices(&columns, &below)?;
        if !results.is_empty() {
            for (_, cells) in &mut below {
                *cells = cells.iter().map(unescaped).collect();
            }
            columns = Vec::from_iter(header.cells.iter().map(unescaped).map(str::to_owned));
        }
        let targets = targets
            .into_iter()
            .map(|(index, target)| (mapped.column(index), target));
        let mut targets = Column::all(delimiter, targets);
        for (_, cells) in &below {
            Column::observe(&mut targets, cells);
        }
        Marks::share(targets.iter_mut().map(|column| &mut column.marks));
        let mut warnings = Vec::new();
        let mut orders = FileOrders::default();
        match layout {
            Layout::List { fields, .. } => {
                warnings.extend(skip_footer(&mut below, &targets, fields));
            }
            Layout::Groups(_) => {
                for Column { index, target, .. } in &targets {
                    orders.add(
                        &target.root().name,
                        target.variable,
                        below.iter().filter_map(|(_, cells)| cells.get(*index)),
                    );
                }
            }
            Layout::Rows => {}
        }
        let finished = |mut group: Row| {
            orders.apply(&mut group.values, template, shared);
            group
        };
        let sheet = Sheet {
            header: &columns[..named],
            columns: &targets,
            rows: &below,
            row_indices: &row_indices,
            unquoted: &unquoted,
        };
        warnings.extend(sheet.warnings(template));
        warnings.extend(repeated_in_sheet(&sheet, &item_columns));
        results.extend(mapped.replaced.iter().take(MAX_VIOLATIONS));
        let mut unused = Unused::new(template, shared);
        unused.add_columns(variables, &columns[..named], &targets, &results, &below);
        unused.add_item_columns(&item_columns, &columns, &below);
        warnings.extend(unused.warning());
        let mut cell_warnings = CellWarnings::new(template, shared, &targets);
        let mut ordered = Vec::from_iter(row_indices.into_iter().zip(below));
        ordered.sort_by_key(|(index, _)| *index);
        let full_budget = *budget;
        let mut group: Option<Row> = None;
        let mut group_index = 0;
        let mut group_start = 0;
        for (position, (index, (number, cells))) in ordered.into_iter().enumerate() {
            if index != group_index {
                rows.extend(group.take().map(finished));
                group_index = index;
                group_start = position;
                *budget = full_budget;
            }
            check_width(cells.len())?;
            let cells = Vec::from_iter(cells.iter().map(str::to_owned));
            let mut found = Vec::new();
            if cells.last().is_some_and(|cell| cell.ends_with('\0')) {
                found.push(violation(
                    "values",
                    ViolationCode::Type,
                    "a quoted cell has no closing quote",
                ));
            } else if cells.iter().skip(named).any(|cell| !cell.trim().is_empty()) {
                let message = format!(
                    "it has more cells than the header: put quotes around cells that contain {:?}",
                    char::from(delimiter)
                );
                found.push(violation("values", ViolationCode::Type, message));
            }
            let pairs = targets
                .iter()
                .map(|column| (column, cells.get(column.index).map_or("", String::as_str)));
            let values = {
                let locale_mark = LazyCell::new(|| {
                    // The row may choose its locale.
                    let texts = pairs.clone().filter(|(column, _)| {
                        matches!(column.target.root().kind, Kind::Enum(_) | Kind::Text { .. })
                    });
                    let own = values_of(texts, &|| None, &mut Vec::new());
                    let given = &[&own, shared, &template.values];
                    NumberReader { template, given }.locale_mark()
                });
                values_of(pairs.clone(), &|| *locale_mark, &mut found)
            };
            let row = Row {
                values,
                csv: Some((number, cells)),
                other: Values::new(),
            };
            if let Some(group) = &mut group
                && errors.is_empty()
                && found.is_empty()
            {
                found.extend(merge(group, &row, variables, &item_columns, budget).err());
            }
            for mut violation in found {
                item_columns.reindex(&mut violation.path, &item("", position - group_start));
                errors.push(row.blame(index, violation));
            }
            if errors.len() >= MAX_VIOLATIONS {
                break;
            }
            if errors.is_empty() {
                cell_warnings.add(index, &row);
                group.get_or_insert(row);
            }
        }
        if !errors.is_empty() {
            return Err(errors);
        }
        rows.extend(group.map(finished));
        warnings.extend(cell_warnings.finish());
        for warning in &mut warnings {
            item_columns.reindex(&mut warning.path, "");
        }
        Ok(Self {
            columns,
            rows,
            warnings,
        })
    }
}

/// A manifest's cell without the apostrophe that protects it from spreadsheets.
fn unescaped(cell: &str) -> &str {
    let rest = cell.strip_prefix('\'');
    rest.filter(|rest| needs_apostrophe(rest)).unwrap_or(cell)
}

fn no_header(
    text: &str,
    variables: &Variables,
    layout: Layout<'_>,
    mapping: &BTreeMap<String, String>,
) -> Violation {
    if records(text, b',', 0)
        .next()
        .is_some_and(|first| first.cells.len() == 1 && first.cells[0].contains(','))
    {
        let message = "no header row was found, because the whole first line is in quotes, and so is one cell; export the file with separate columns";
        return violation("rows", ViolationCode::Required, message.to_owned());
    }
    let (subject, expected) = match layout {
        Layout::List { fields, .. } => ("a field of the list", fields),
        _ => ("a variable of the template", variables),
    };
    let names = Vec::from_iter(expected.names()).join(", ");
    let first = text
        .lines()
        .next()
        .unwrap_or_default()
        .split([',', ';', '\t']);
    let cells = Vec::from_iter(
        first
            .take(MAX_VIOLATIONS)
            .map(|cell| cell.trim_matches('"').to_owned()),
    );
    if let Some((name, column)) = mapping.first_key_value() {
        return super::mapping::unknown_column(name, column, &cells);
    }
    let message = format!(
        "no header row names {subject}, which has: {names}; the first row has {}, which columns or --column can map",
        listed(&cells)
    );
    violation("rows", ViolationCode::Required, message)
}

/// The text, with a last line of NUL that an unclosed quote would swallow.
pub(super) fn decode(
    bytes: &[u8],
    charset: Option<&str>,
) -> Result<(String, Vec<Warning>), String> {
    let decoded = match charset {
        Some(label) => {
            let encoding = encoding_rs::Encoding::for_label(label.as_bytes())
                .ok_or_else(|| format!("unknown charset {label:?}"))?;
            charset::decode_as(bytes, encoding, false)
        }
        None => charset::decode(bytes),
    };
    let decoded = decoded.ok_or("the file is not CSV text: export the spreadsheet as CSV")?;
    if let Some(line) = decoded.damaged_line {
        return Err(format!(
            "line {line} has bytes that are invalid in the file's encoding: set charset, or save it as UTF-8"
        ));
    }
    let warning = |encoding| {
        Warning::of(
            "rows",
            WarningCode::CharsetGuessed,
            format!(
                "the file is not UTF-8 and was read as {encoding}; set charset if that is wrong"
            ),
        )
    };
    // Unlike a subtitle file, a few names are too little evidence for the default code page.
    let is_legacy = charset.is_none() && str::from_utf8(bytes).is_err() && !bytes.contains(&0);
    let guessed = decoded
        .guessed
        .or(is_legacy.then(|| encoding_rs::WINDOWS_1252.name()));
    Ok((
        decoded.text + "\n\0",
        guessed.map(warning).into_iter().collect(),
    ))
}
