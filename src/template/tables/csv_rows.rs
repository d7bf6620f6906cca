//! Rows from CSV as spreadsheets save it.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use csv::StringRecord;
use framelane_composition::charset::TextFile;
use framelane_composition::{Violation, ViolationCode, Warning, WarningCode, item};

use super::cells::{Column, Target, find, targets, values_of};
use super::csv_records::{Record, next_header, records};
use super::csv_selection::Selector;
use super::file_order::FileOrders;
use super::formulas::Fuel;
use super::groups::{MAX_GROUPED_ROWS, check_input_rows, key_column, merge, number_groups};
use super::item_columns::{FieldNames, ItemColumns};
use super::local_files::LocalFiles;
use super::manifest::unescaped;
use super::mapping::{Mapped, listed};
use super::marks::Marks;
use super::reading::{Reading, TableReader};
use super::row_slips::Sheet;
use super::series::{repeated_in_sheet, skip_footer};
use super::summary_rows::SummaryRows;
use super::table::{check_count, check_width, result_columns};
use super::unused::Unused;
use super::workbook::{Annotations, Presenter, is_annotated, keep_presented};
use crate::budget::Budget;
use crate::expression::{InputRow, RowScope};
use crate::fields::violation;
use crate::numbers::{CellWarnings, NumberReader};
use crate::variables::{Kind, Variable, Variables};
use crate::{
    InvalidRows, MAX_VIOLATIONS, ParsedRows, Row, RowOptions, Table, Template, Values, is_workbook,
};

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

/// The `group_by` that makes all records one row.
const WHOLE_FILE: &str = "*";

impl<'a> Layout<'a> {
    /// That of a batch.
    pub(super) fn of(options: &'a RowOptions) -> Self {
        options.group_by.as_deref().map_or(Self::Rows, Self::Groups)
    }

    /// The column that tells groups apart, if there can be several.
    pub(super) fn key_column(self, header: &[String]) -> Result<Option<usize>, Vec<Violation>> {
        match self {
            Self::Groups(name) if name != WHOLE_FILE || header.iter().any(|cell| cell == name) => {
                key_column(header, name).map(Some)
            }
            _ => Ok(None),
        }
    }

    /// The variables that the table may fill.
    pub(super) fn variables(self, template: &Template) -> Variables {
        match self {
            Self::List { list, .. } => Variables::only(list),
            _ => template.variables.clone().unwrap_or_default(),
        }
    }

    pub(super) fn field_names(self, variables: &Variables) -> FieldNames<'_> {
        match self {
            Self::Rows => FieldNames::default(),
            _ => FieldNames::of(variables),
        }
    }

    pub(super) fn max_records(self) -> usize {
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
        invalid: &mut InvalidRows,
    ) -> Result<Vec<usize>, Vec<Violation>> {
        if matches!(self, Self::Rows) {
            check_count(records.len())?;
        }
        check_input_rows(records.len(), self.max_records())?;
        match self.key_column(header)? {
            None if matches!(self, Self::Rows) => Ok((0..records.len()).collect()),
            None => Ok(vec![0; records.len()]),
            Some(column) => {
                let keys = records
                    .iter()
                    .map(|(_, cells)| cells.get(column).unwrap_or_default().to_owned());
                number_groups(
                    keys,
                    |index| format!("file row {}", records[index].0),
                    invalid,
                )
            }
        }
    }
}

impl TableReader<'_> {
    /// Reads the result of [`decode`]. `budget` is for the items of one row.
    pub(super) fn read_sheet<R: Default + Extend<Row>>(
        self,
        text: &str,
        budget: &mut Budget,
        fuel: &mut Fuel,
    ) -> Result<Reading<R>, Vec<Violation>> {
        let Self {
            template,
            shared,
            layout,
            options,
        } = self;
        let unreadable = |message: &str| vec![violation("rows", ViolationCode::Type, message)];
        let (values, annotations) = Annotations::split(text).map_err(unreadable)?.unzip();
        let annotations = annotations.unwrap_or_default();
        let text = values.as_deref().unwrap_or(text);
        let variables = &layout.variables(template);
        let field_names = layout.field_names(variables);
        let (text, delimiter, header) = self.header(text).ok_or_else(|| {
            if let Some(number) = options.header_row {
                let message = format!(
                    "file row {number} names no variable; choose another row, or map its columns"
                );
                return vec![violation("header_row", ViolationCode::Required, message)];
            }
            let mut error = no_header(text, variables, layout);
            if values.is_some() {
                error.message += "; sheet or --sheet chooses another sheet";
            }
            vec![error]
        })?;
        check_width(header.cells.len())?;
        let mut columns = Vec::from_iter(header.cells.iter().map(str::to_owned));
        let mut results = result_columns(&columns);
        let scope = if options.is_plain() {
            RowScope::default()
        } else {
            RowScope::new(&columns, None)
        };
        let mut formulas = self.formulas(scope, delimiter);
        formulas.stored = Arc::clone(&annotations.stored_numbers);
        let mapped = Mapped::new(options, &columns, variables, &field_names, &mut formulas)
            .map_err(|error| vec![error])?;
        let (mut item_columns, targets) = if matches!(layout, Layout::Rows) {
            (
                ItemColumns::default(),
                row_targets(variables, &mapped, &results)?,
            )
        } else {
            let item_columns = field_names.columns(variables, &mapped.headers)?;
            let targets = targets(variables, &item_columns.numbered(&mapped.headers), &results)?;
            (item_columns, targets)
        };
        item_columns.follow(&mapped);
        let mut rows = R::default();
        let mut invalid = InvalidRows::default();
        let named = columns
            .iter()
            .rposition(|name| !name.trim().is_empty())
            .map_or(0, |last| last + 1);
        let is_manifest = !results.is_empty();
        let numeric = targets
            .iter()
            .filter(|(_, target)| matches!(target.variable.kind, Kind::Number { .. }));
        let numeric = Vec::from_iter(numeric.map(|(index, _)| *index));
        let other_table = self
            .with_known(|is_known| next_header(text, delimiter, &header, is_known, &numeric))
            .map(|(_, next)| next.number);
        let table = || {
            let below =
                records(text, delimiter, named).skip_while(|record| record.number <= header.number);
            below
                .take_while(|record| Some(record.number) != other_table)
                .filter(|record| !annotations.is_skipped(record.number))
        };
        // Each row may have a header and a total of its own.
        let summaries = SummaryRows::find(&header, named, || {
            table().take(3 * (self.max_input_rows() + 1))
        });
        let input = || {
            table()
                .filter(|record| !summaries.contains(record.number))
                .take(self.max_input_rows() + 1)
                .map(|mut record: Record| {
                    if is_manifest {
                        record.cells = record.cells.iter().map(unescaped).collect();
                    }
                    record
                })
        };
        if is_manifest {
            columns = Vec::from_iter(header.cells.iter().map(unescaped));
        }
        let targets = targets
            .into_iter()
            .map(|(index, target)| (mapped.column(index), target));
        let mut targets = Column::all(delimiter, targets);
        for column in &mut targets {
            column.marks.stored = Arc::clone(&annotations.stored_numbers);
        }
        let mut presenter = Presenter::new(&annotations, self, &targets, &mapped, &formulas.scope);
        if let Some(presenter) = &presenter {
            let mut read = formulas.scope.read.clone();
            read.extend(layout.key_column(&columns)?);
            let rows = header.number..other_table.unwrap_or(usize::MAX);
            if let Some(message) = presenter.uncalculated(&targets, &read, rows) {
                return Err(unreadable(&message));
            }
        }
        Column::note_uses(&mut targets, template);
        if !formulas.is_empty() {
            // The rows that `where` excludes show the file's notation too.
            for record in input() {
                Column::observe(&mut targets, &record.cells);
                formulas.observe(InputRow::Csv(&record.cells));
            }
            Marks::share(
                targets
                    .iter_mut()
                    .map(|column| &mut column.marks)
                    .chain(formulas.marks()),
            );
        }
        let selector = Selector {
            header: &header,
            named,
            delimiter,
            targets: &targets,
            formulas: &mut formulas,
            fuel,
            presenter: presenter.as_mut(),
        };
        let mut selection = selector.select(input(), layout.max_records())?;
        let mut below = selection.records;
        self.check_selection(below.len(), selection.excluded)?;
        let row_indices = layout.row_indices(&columns, &below, &mut invalid)?;
        check_input_rows(below.len() + selection.excluded, self.max_input_rows())?;
        for (_, cells) in &below {
            Column::observe(&mut targets, cells);
        }
        Marks::share(
            targets
                .iter_mut()
                .map(|column| &mut column.marks)
                .chain(formulas.marks()),
        );
        let mut warnings = self.formula_warnings(&formulas);
        warnings.extend(summaries.warnings());
        warnings.extend(other_table.map(|number| {
            let message = format!(
                "file row {number} starts another table, which is not read; to read it instead, map its columns, or delete the first"
            );
            Warning::of("rows", WarningCode::SuspiciousValue, message)
        }));
        let mut orders = FileOrders::default();
        match layout {
            Layout::List { fields, .. } => {
                warnings.extend(skip_footer(&mut below, named, &targets, fields));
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
            unquoted: &selection.unquoted,
            short: &selection.short,
        };
        warnings.extend(sheet.warnings(template));
        warnings.extend(repeated_in_sheet(&sheet, &item_columns));
        results.extend(mapped.replaced.iter().take(MAX_VIOLATIONS));
        results.extend(&mapped.read);
        let mut unused = Unused::new(template, shared);
        unused.add_columns(variables, &columns[..named], &targets, &results, &below);
        unused.add_item_columns(&item_columns, &columns, &below);
        warnings.extend(unused.warning());
        let mut cell_warnings = CellWarnings::new(template, shared, &targets);
        let mut ordered = Vec::from_iter(row_indices.into_iter().zip(below));
        ordered.sort_by_key(|(index, _)| *index);
        let full_budget = *budget;
        let mut group: Option<Row> = None;
        let mut local_files = LocalFiles::default();
        let mut group_index = 0;
        let mut group_start = 0;
        for (position, (index, (number, cells))) in ordered.into_iter().enumerate() {
            if index != group_index {
                rows.extend(group.take().map(finished));
                group_index = index;
                group_start = position;
                *budget = full_budget;
            }
            let cells = Vec::from_iter(cells.iter().map(str::to_owned));
            let mut found = Vec::from_iter(selection.faults.remove(&number));
            let presented = presenter
                .as_mut()
                .map(|presenter| presenter.cells(number, &targets, &cells));
            let mut presented = presented.unwrap_or_default();
            // `merge` charges what a group keeps of them.
            let attached = local_files.attach(options, &targets, &cells, &mut presented, *budget);
            found.extend(attached.err());
            let pairs = targets.iter().enumerate().map(|(position, column)| {
                let own = presented.get(position).and_then(Option::as_ref);
                (
                    column,
                    own.or(cells.get(column.index)).map_or("", String::as_str),
                )
            });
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
            let mut row = Row {
                values,
                csv: Some((number, cells)),
                other: Values::new(),
            };
            let is_valid = found.is_empty() && !invalid.contains(index);
            if is_valid {
                cell_warnings.add(index, &row);
            }
            if let Some((_, cells)) = &mut row.csv {
                cells.truncate(columns.len());
                keep_presented(cells, &targets, presented);
            }
            if let Some(group) = &mut group
                && is_valid
            {
                found.extend(merge(group, &row, variables, &item_columns, budget).err());
            }
            for mut violation in found {
                item_columns.reindex(&mut violation.path, &item("", position - group_start));
                let violation = row.blame(index, violation);
                // Skipping it would lose the rows after it.
                if selection.unclosed == Some(number) {
                    return Err(vec![violation]);
                }
                invalid.add(index, [violation]);
            }
            group.get_or_insert(row);
        }
        rows.extend(group.map(finished));
        warnings.extend(cell_warnings.finish());
        warnings.extend(presenter.into_iter().flat_map(Presenter::warnings));
        for warning in &mut warnings {
            item_columns.reindex(&mut warning.path, "");
        }
        Ok(Reading {
            parsed: ParsedRows {
                columns,
                rows,
                warnings,
            },
            invalid,
            excluded: selection.excluded,
            local_files: local_files.listed,
        })
    }
}

/// The variables of the columns of a batch, among them the lists that one column fills.
fn row_targets<'a>(
    variables: &'a Variables,
    mapped: &Mapped,
    results: &[usize],
) -> Result<BTreeMap<usize, Target<'a>>, Vec<Violation>> {
    let ignored = Vec::from_iter(results.iter().chain(&mapped.lists).copied());
    let mut targets = targets(variables, &mapped.headers, &ignored)?;
    for index in &mapped.lists {
        let Some(variable) = find(variables, &mapped.headers[*index]) else {
            continue;
        };
        targets.retain(|_, target| target.root().name != variable.name);
        targets.insert(
            *index,
            Target {
                variable,
                list: None,
            },
        );
    }
    Ok(targets)
}

fn no_header(text: &str, variables: &Variables, layout: Layout<'_>) -> Violation {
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
    if is_workbook(bytes) {
        return Err("the file is a workbook, not CSV text: give it as `workbook`, in Base64, or export it as CSV".to_owned());
    }
    let charset = charset.filter(|_| !is_annotated(bytes));
    let declared = charset.map(|label| {
        encoding_rs::Encoding::for_label(label.as_bytes())
            .ok_or_else(|| format!("unknown charset {label:?}"))
    });
    let decoded = TextFile::read(bytes, declared.transpose()?).map_err(|error| {
        format!("{error}, not CSV text: export the spreadsheet as CSV in UTF-8")
    })?;
    let start = format!("{:.16}", decoded.text.trim_start()).to_ascii_lowercase();
    if ["<?xml", "<rss", "<feed ", "<!doctype", "<html"]
        .iter()
        .any(|tag| start.starts_with(tag))
    {
        return Err("the file is XML or HTML, not a table: convert a feed to JSON or CSV first, as with `yq -p xml -o json`".to_owned());
    }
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
    let guessed = decoded.guessed.map(encoding_rs::Encoding::name);
    Ok((
        decoded.text + "\n\0",
        guessed.map(warning).into_iter().collect(),
    ))
}
