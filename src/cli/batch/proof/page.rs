//! The self-contained HTML page of proofs. Spreadsheets come from other people, so all their text goes through [`text`],
//! and none into an attribute.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fs, io};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use framelane_template::Extreme;
use serde_json::Value;

use super::rank::ranked;
use super::{Problem, Proof, Severity, frame_name, row_count};
use crate::cli::batch::input::Input;
use crate::cli::preview::describe_correction;

const MAX_CARDS: usize = 100;
/// Of one cell or message.
const MAX_CHARACTERS: usize = 1000;

pub(super) struct Page<'a> {
    pub(super) title: &'a str,
    pub(super) summary: &'a str,
    pub(super) input: &'a Input,
    /// In row order.
    pub(super) proofs: &'a [Proof],
    pub(super) extremes: &'a [Extreme],
    /// Where the frames are stored.
    pub(super) directory: &'a Path,
}

/// The problems that have one code.
struct Group<'a> {
    severity: Severity,
    first: &'a Problem,
    count: usize,
    /// Row numbers by path.
    rows: BTreeMap<&'a str, BTreeSet<usize>>,
}

impl Page<'_> {
    pub(super) fn html(&self) -> io::Result<String> {
        let head = include_str!("head.html");
        let title = text(self.title);
        let summary = self.summary;
        let mut overview: String = groups(self.proofs).iter().map(Group::overview).collect();
        for warning in &self.input.warnings {
            overview += &format!(
                "<p class=\"warning\"><code>{}</code> {}</p>\n",
                text(&warning.code),
                text(&warning.message)
            );
        }
        let shown = ranked(self.proofs, self.extremes)
            .into_iter()
            .take(MAX_CARDS);
        let cards = shown
            .map(|proof| self.card(proof))
            .collect::<io::Result<String>>()?;
        let limit = if self.proofs.len() > MAX_CARDS {
            format!(" This page shows {MAX_CARDS} rows; its directory has all frames.")
        } else {
            String::new()
        };
        Ok(format!(
            "{head}<title>Proofs of {title}</title>\n<main>\n<h1>Proofs of {title}</h1>\n<p>{summary}.</p>\n\
             <div class=\"overview\">{overview}</div>\n\
             <p class=\"muted\">Failures come first, then warnings, then each column's longest and shortest values.{limit}</p>\n\
             <div class=\"grid\">\n{cards}</div>\n</main>\n</html>\n"
        ))
    }

    fn card(&self, proof: &Proof) -> io::Result<String> {
        let row = proof.index + 1;
        let frame = match proof.duration {
            Some(seconds) => {
                let jpeg = STANDARD.encode(fs::read(self.directory.join(frame_name(proof.index)))?);
                format!(
                    "<figure><img alt=\"Frame of row {row}\" src=\"data:image/jpeg;base64,{jpeg}\">\
                     <figcaption>{seconds:.1} s</figcaption></figure>"
                )
            }
            None if self.input.invalid.contains(proof.index) => {
                "<figure class=\"failure\">Invalid</figure>".to_owned()
            }
            None => "<figure class=\"failure\">Failed</figure>".to_owned(),
        };
        let name = text(&self.input.outputs[proof.index].name);
        let mut findings: String = groups(std::slice::from_ref(proof))
            .iter()
            .filter(|group| group.severity != Severity::Note)
            .map(Group::line)
            .collect();
        for extreme in self.extremes.iter().filter(|extreme| extreme.row == row) {
            findings += &format!(
                "<p class=\"extreme\">{} {}: {}</p>",
                extreme.kind,
                text(&extreme.column),
                extreme.size
            );
        }
        let corrections = corrections(proof);
        let cells = self.cells(proof.index);
        Ok(format!(
            "<article id=\"row-{row}\">{frame}<div><h2>Row {row} <bdi class=\"muted\">{name}</bdi></h2>\
             {findings}{corrections}{cells}</div></article>\n"
        ))
    }

    fn cells(&self, index: usize) -> String {
        let table = &self.input.table;
        let row = &table.rows[index];
        let mut list = String::new();
        for (column, cell) in table.cells(row) {
            let cell = match cell {
                Value::Null => String::new(),
                Value::String(cell) => cell,
                other => other.to_string(),
            };
            if !cell.is_empty() {
                list += &format!(
                    "<dt>{}</dt><dd dir=\"auto\">{}</dd>",
                    text(&column),
                    text(&cell)
                );
            }
        }
        let label = match &row.csv {
            Some((number, _)) => format!("Spreadsheet row {number}"),
            None => "Values".to_owned(),
        };
        format!("<details><summary class=\"muted\">{label}</summary><dl>{list}</dl></details>")
    }
}

/// The list on a card, if the row has any.
fn corrections(proof: &Proof) -> String {
    if proof.corrections.is_empty() {
        return String::new();
    }
    let mut lines = String::new();
    for correction in &proof.corrections {
        lines += &format!("<p>{}</p>", text(&describe_correction(correction)));
    }
    format!(
        "<details><summary class=\"muted\">Corrections: {}</summary>{lines}</details>",
        proof.corrections.len()
    )
}

/// The most severe first.
fn groups(proofs: &[Proof]) -> Vec<Group<'_>> {
    let mut groups = BTreeMap::new();
    for proof in proofs {
        for problem in &proof.problems {
            let severity = proof.severity_of(problem);
            let group = groups.entry((severity, &problem.code)).or_insert(Group {
                severity,
                first: problem,
                count: 0,
                rows: BTreeMap::new(),
            });
            group.count += 1;
            let path = problem.path.as_deref().unwrap_or_default();
            group.rows.entry(path).or_default().insert(proof.index + 1);
        }
    }
    groups.into_values().collect()
}

impl Group<'_> {
    fn class(&self) -> &'static str {
        match self.severity {
            Severity::Failure => "failure",
            Severity::Warning => "warning",
            Severity::Note => "note",
        }
    }

    /// Its entry above the grid.
    fn overview(&self) -> String {
        let all_rows: BTreeSet<_> = self.rows.values().flatten().collect();
        let mut paths = String::new();
        for (path, rows) in &self.rows {
            paths += &format!(
                "<dt>{}</dt><dd><kbd>--rows {}</kbd></dd>",
                text(path),
                ranges(rows)
            );
        }
        format!(
            "<details class=\"{}\"><summary><code>{}</code> <b>{}</b> {}</summary><dl>{paths}</dl></details>\n",
            self.class(),
            text(&self.first.code),
            row_count(all_rows.len()),
            text(&self.first.message)
        )
    }

    /// Its line on a card.
    fn line(&self) -> String {
        let more = match self.count - 1 {
            0 => String::new(),
            others => format!(" (and {others} more)"),
        };
        format!(
            "<p class=\"{}\"><code>{}</code> {}{more}</p>",
            self.class(),
            text(&self.first.code),
            text(&self.first.message)
        )
    }
}

/// Row numbers as `--rows` takes them: `1-3,7`.
fn ranges(rows: &BTreeSet<usize>) -> String {
    let rows = Vec::from_iter(rows.iter().copied());
    let runs = rows
        .chunk_by(|row, next| row + 1 == *next)
        .map(|run| match run {
            [first, .., last] => format!("{first}-{last}"),
            _ => run[0].to_string(),
        });
    Vec::from_iter(runs).join(",")
}

/// Shortens and escapes the content of an element.
fn text(raw: &str) -> String {
    match raw.char_indices().nth(MAX_CHARACTERS) {
        Some((end, _)) => format!("{}…", html_escape::encode_text(&raw[..end])),
        None => html_escape::encode_text(raw).into_owned(),
    }
}
