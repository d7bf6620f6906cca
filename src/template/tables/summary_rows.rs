//! The rows below a header that are no data: the header again, and totals.

use std::collections::BTreeMap;

use csv::StringRecord;
use framelane_composition::{Warning, WarningCode};

use super::csv_records::{Record, is_same_name};
use super::row_slips::is_note;
use crate::notation::{self, Mark};

/// Labels by themselves, and as the first or last word of one, as in `South total`.
const TOTALS: &str = "total totals sum summe gesamt gesamtsumme gesamtergebnis totale totaal totalt suma summa razem итого всего 合計 \
                      合计 总计 總計 합계";
const SUBTOTALS: &str =
    "subtotal sub-total zwischensumme ergebnis sous-total subtotaal subtotale 小計 小计";
const MAX_LABEL_BYTES: usize = 64;
/// The columns that are added up.
const MAX_COLUMNS: usize = 256;
/// The labelled rows that are compared with all others, and the rows that a warning names.
const MAX_ROWS: usize = 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Label {
    /// With other words, as "Total Recall" has too.
    Partial,
    Whole,
}

fn label(cell: &str) -> Option<Label> {
    let cell = cell.trim_matches([' ', ':', '*']);
    if cell.len() > MAX_LABEL_BYTES {
        return None;
    }
    let cell = cell.to_lowercase();
    let is_among = |labels: &str, word: &str| {
        labels.contains(word) && labels.split(' ').any(|one| one == word)
    };
    if is_among(TOTALS, cell.strip_prefix("grand ").unwrap_or(&cell)) {
        return Some(Label::Whole);
    }
    let ends = [
        cell.split([' ', ',', ':']).next()?,
        cell.rsplit(' ').next()?,
    ];
    ends.iter()
        .any(|word| is_among(TOTALS, word) || is_among(SUBTOTALS, word))
        .then_some(Label::Partial)
}

/// Whether a row's first cell calls it a total.
pub(super) fn is_total(cells: &StringRecord) -> bool {
    cells.get(0).and_then(label) == Some(Label::Whole)
}

/// That of the first two cells with letters.
fn label_of(cells: &StringRecord) -> Option<Label> {
    let texts = cells
        .iter()
        .filter(|cell| cell.contains(char::is_alphabetic));
    texts.take(2).filter_map(label).max()
}

/// The numbers of one column, as one decimal mark reads them.
#[derive(Debug, Clone, Copy)]
struct Sum {
    total: f64,
    count: u32,
    min: f64,
    /// What rounding the written numbers may have changed.
    error: f64,
}

/// By column and mark.
#[derive(Debug, Clone, Default)]
struct Sums(BTreeMap<(usize, Mark), Sum>);

impl Sums {
    fn of(cells: &StringRecord) -> Self {
        let mut sums = Self::default();
        for (column, cell) in cells.iter().enumerate().take(MAX_COLUMNS) {
            let cell = cell.trim();
            if cell.len() > MAX_LABEL_BYTES || !cell.contains(char::is_numeric) {
                continue;
            }
            for (mark, character) in [(Mark::Point, '.'), (Mark::Comma, ',')] {
                let Some(total) = notation::number(cell, mark).and_then(|one| one.as_f64()) else {
                    continue;
                };
                let fraction = cell.split_once(character).map_or("", |(_, rest)| rest);
                let decimals = fraction.bytes().take_while(u8::is_ascii_digit);
                let unit = decimals.fold(1.0, |unit, _| unit / 10.0);
                let sum = Sum {
                    total,
                    count: 1,
                    min: total,
                    error: if fraction.is_empty() { 0.0 } else { unit / 2.0 },
                };
                sums.0.insert((column, mark), sum);
            }
        }
        sums
    }

    fn add(&mut self, row: &Self) {
        for (key, own) in &row.0 {
            let add = |sum: &mut Sum| {
                sum.total += own.total;
                sum.count += own.count;
                sum.min = sum.min.min(own.min);
                sum.error += own.error;
            };
            self.0.entry(*key).and_modify(add).or_insert(*own);
        }
    }

    fn without(mut self, row: &Self) -> Self {
        for (key, own) in &row.0 {
            self.0.entry(*key).and_modify(|sum| {
                sum.total -= own.total;
                sum.count -= own.count;
            });
        }
        self
    }
}

/// A row with a label.
struct Candidate {
    number: usize,
    label: Label,
    has_empty_cell: bool,
    numbers: Sums,
}

impl Candidate {
    /// Beside a sum, a total may have averages.
    fn is_total_of(&self, rows: &Sums) -> bool {
        let mut is_equal = BTreeMap::<usize, bool>::new();
        let mut summands = 0;
        for (key @ (column, _), own) in &self.numbers.0 {
            let Some(sum) = rows.0.get(key).filter(|_| own.total != 0.0) else {
                continue;
            };
            // The third rank is the sum of the first two.
            if sum.count == 2 && sum.min == 1.0 && own.total <= 3.0 {
                continue;
            }
            let error = if sum.count > 1 {
                sum.error + own.error
            } else {
                0.0
            };
            let tolerance = error.min(own.total.abs() / 100.0) + own.total.abs() * 1e-12;
            let matches = (sum.total - own.total).abs() <= tolerance;
            *is_equal.entry(*column).or_default() |= matches;
            if matches {
                summands = summands.max(sum.count);
            }
        }
        let are_all_equal = is_equal.values().all(|is_equal| *is_equal);
        match (self.label, summands) {
            (_, 0) => false,
            // Two rows may share a year.
            (_, 1) => are_all_equal && self.has_empty_cell,
            (Label::Partial, _) => are_all_equal || self.has_empty_cell,
            (Label::Whole, _) => true,
        }
    }
}

/// The numbers that a spreadsheet shows for them, in order.
#[derive(Debug, Default)]
pub(super) struct SummaryRows {
    headers: Vec<usize>,
    totals: Vec<usize>,
    /// The sums that are rendered: subtotals, and totals that are not last.
    sums: Vec<usize>,
}

impl SummaryRows {
    /// `rows` gives the records below `header`, whose first `width` columns have names.
    pub(super) fn find<I: Iterator<Item = Record>>(
        header: &Record,
        width: usize,
        rows: impl Fn() -> I,
    ) -> Self {
        let mut found = Self::default();
        let mut has_label = false;
        for record in rows() {
            if repeats(header, width, &record) {
                found.headers.push(record.number);
            } else {
                has_label = has_label || label_of(&record.cells).is_some();
            }
        }
        if has_label {
            let data = || rows().filter(|row| !found.contains(row.number));
            let mut sums = totals(data(), width);
            let last = data().filter(|row| !is_note(&row.cells, width)).last();
            let last = last.filter(|row| label_of(&row.cells) == Some(Label::Whole));
            let total = sums.pop_if(|number| last.is_some_and(|row| row.number == *number));
            found.totals.extend(total);
            found.sums = sums;
        }
        found
    }

    pub(super) fn contains(&self, number: usize) -> bool {
        [&self.headers, &self.totals]
            .iter()
            .any(|rows| rows.binary_search(&number).is_ok())
    }

    pub(super) fn warnings(&self) -> impl Iterator<Item = Warning> {
        let kinds = [
            (&self.headers, "it repeats the header, and was skipped"),
            (
                &self.totals,
                "it is the total of the other rows, and was skipped",
            ),
            (
                &self.sums,
                "it looks like the total of other rows, and is rendered too; if it is one, exclude it with where (--where in the CLI)",
            ),
        ];
        let found = kinds.into_iter().filter(|(rows, _)| !rows.is_empty());
        found.map(|(rows, cause)| {
            let named = Vec::from_iter(rows.iter().take(MAX_ROWS).map(usize::to_string));
            let more = match rows.len() - named.len() {
                0 => String::new(),
                count => format!(" and {count} later rows"),
            };
            let message = format!("file row {}{more}: {cause}", named.join(", "));
            Warning::of("rows", WarningCode::SuspiciousValue, message)
        })
    }
}

/// Whether a record is the header again. Directly below the header, a merged cell may continue it.
fn repeats(header: &Record, width: usize, record: &Record) -> bool {
    let is_same = |(name, cell): (&str, &str)| is_same_name(name, cell);
    let mut pairs = header.cells.iter().zip(&record.cells).take(width);
    let is_second_level = record.number == header.number + 1
        && pairs
            .clone()
            .any(|(name, cell)| !name.is_empty() && name == cell)
        && pairs
            .clone()
            .any(|(name, cell)| name.is_empty() && !cell.is_empty())
        && record
            .cells
            .iter()
            .all(|cell| notation::lone_number(cell).is_none());
    // In a single column, "word" may be a value of `word`.
    is_second_level || width > 1 && record.cells.len() >= width && pairs.all(is_same)
}

/// The labelled rows that equal the sum of the rows since the last total, of all rows before them, or of all others.
fn totals(rows: impl Iterator<Item = Record>, width: usize) -> Vec<usize> {
    let mut totals = Vec::new();
    let mut section = Sums::default();
    let mut all = Sums::default();
    let mut undecided = Vec::new();
    for Record { number, cells, .. } in rows {
        let numbers = Sums::of(&cells);
        let candidate = label_of(&cells).map(|label| Candidate {
            number,
            label,
            has_empty_cell: cells.iter().take(width).any(|cell| cell.trim().is_empty()),
            numbers: numbers.clone(),
        });
        if candidate
            .as_ref()
            .is_some_and(|row| row.is_total_of(&section) || row.is_total_of(&all))
        {
            totals.push(number);
            section = Sums::default();
            continue;
        }
        undecided.extend(candidate.filter(|_| undecided.len() < MAX_ROWS));
        section.add(&numbers);
        all.add(&numbers);
    }
    undecided.retain(|row| row.is_total_of(&all.clone().without(&row.numbers)));
    totals.extend(undecided.iter().map(|row| row.number));
    totals.sort_unstable();
    totals
}

#[cfg(test)]
mod tests {
    use framelane_composition::Dialect;
    use serde_json::json;

    use crate::{Reading, Row, RowOptions, RowSource, Template, Values};

    /// The names of the rows, and the messages about skipped ones. `/` separates the lines.
    fn read(csv: &str, options: &RowOptions) -> (String, String) {
        let request = json!({"variables": {"name": {"type": "text", "default": ""}}});
        let template = Template::new(request, Dialect::Native).unwrap();
        let csv = csv.replace('/', "\n");
        let source = RowSource::Text(csv.as_bytes(), None);
        let reading = Reading::<Vec<Row>>::of(source, &template, &Values::new(), options);
        let parsed = reading.and_then(Reading::all_valid).unwrap();
        let names = parsed
            .rows
            .iter()
            .filter_map(|row| row.values.get("name")?.as_str());
        let messages = parsed.warnings.iter().map(|warning| &*warning.message);
        let skipped = messages.filter(|message| {
            message.ends_with("was skipped") || message.contains("total of other")
        });
        (Vec::from_iter(names).join(" "), skipped.collect())
    }

    #[test]
    fn repeated_headers_and_totals_are_skipped_and_reported() {
        for (csv, names, report) in [
            ("name/A/name/B", "A name B", ""),
            (
                "name,n/Soup,4/Salad,5/Dim Sum,9",
                "Soup Salad Dim Sum",
                "file row 4: it looks like",
            ),
            (
                "name,n/Basic,10/Plus,20/Total Care,30",
                "Basic Plus Total Care",
                "file row 4: it looks like",
            ),
            (
                "name,n/A,10/B,20/Total,30/Prices without tax,",
                "A B Prices without tax",
                "file row 4: it is the total",
            ),
            (
                "name,n/A,1//\u{feff}\"Name\",N/B,2",
                "A B",
                "file row 4: it repeats",
            ),
            (
                "name,n/A,10/B,20/Total,30",
                "A B",
                "file row 4: it is the total",
            ),
            (
                "name,n/TOTAL:,30/A,10/B,20",
                "TOTAL: A B",
                "file row 2: it looks like",
            ),
            (
                "id,name,n/7,A,10/8,B,20/,Grand total,30",
                "A B",
                "file row 4:",
            ),
            (
                "name;n/A;1.200,50 €/B;0,25 €/Summe;1.200,75 €",
                "A B",
                "file row 4:",
            ),
            (
                "name,share,mean/A,33.3%,4/B,33.3%,6/C,33.3%,8/Total,100.0%,6",
                "A B C",
                "file row 5:",
            ),
            (
                "name,n/A,4/B,5/N total,9/C,6/D,7/Subtotal,13/Total,22",
                "A B N total C D Subtotal",
                "file row 8: it is the total of the other rows, and was skippedfile row 4, 7: it looks like",
            ),
            (
                "name,n/Shell,50/Total,40/BP,30/Total,120",
                "Shell Total BP",
                "file row 5:",
            ),
            ("name,n/Shell,50/BP,30/Total,40", "Shell BP Total", ""),
            (
                "rank,name,n/1,Shell,50/2,BP,45/3,Total,40",
                "Shell BP Total",
                "",
            ),
            ("name,rank/Total,3/Shell,1/BP,2", "Total Shell BP", ""),
            ("name,year/Shell,2026/Total,2026", "Shell Total", ""),
            ("name,n/A,10/B,20/C,30", "A B C", ""),
            ("name,n/A,0/B,0/Total,0", "A B Total", ""),
            (
                "name,n,year/A,10,1980/B,20,1985/Total Recall,30,1990",
                "A B Total Recall",
                "",
            ),
            ("name,city/name,Oslo/B,city", "name B", ""),
        ] {
            let (found, messages) = read(csv, &RowOptions::default());
            assert_eq!(found, names, "{csv}");
            assert!(messages.starts_with(report), "{csv}: {messages}");
            assert_eq!(messages.is_empty(), report.is_empty(), "{csv}");
        }
    }

    #[test]
    fn a_total_takes_no_place_in_a_ranking() {
        let options = RowOptions {
            order_by: Some("sales desc".to_owned()),
            limit: Some(2),
            ..RowOptions::default()
        };
        let (names, _) = read("name,sales/North,120/South,340/East,90/Total,550", &options);
        assert_eq!(names, "South North");
    }
}
