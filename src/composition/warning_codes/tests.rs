//! Generates the files that list warnings, and checks that product code does not bypass the table.

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use super::{SECTIONS, WarningSeverity};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// A warning's documentation, in Markdown.
pub(super) struct Row {
    pub(super) code: &'static str,
    pub(super) cause: &'static str,
    pub(super) remedy: &'static str,
}

fn severity(code: &str) -> &'static str {
    match WarningSeverity::of(code) {
        WarningSeverity::Failure | WarningSeverity::Warning => "warning",
        WarningSeverity::Note => "note",
    }
}

fn errors_page() -> String {
    const START: &str = "<!-- generated: warnings -->\n";
    const END: &str = "<!-- end -->";
    let stored = fs::read_to_string(Path::new(ROOT).join("docs/errors.md")).expect("a page");
    let (before, rest) = stored.split_once(START).expect("a start marker");
    let (_, after) = rest.split_once(END).expect("an end marker");
    let mut tables = String::new();
    for &(heading, rows) in SECTIONS {
        writeln!(tables, "\n### {heading}\n").unwrap();
        tables += "| Code | Cause and effect | Remedy |\n| --- | --- | --- |\n";
        for &Row {
            code,
            cause,
            remedy,
        } in rows
        {
            let mark = match WarningSeverity::of(code) {
                WarningSeverity::Failure | WarningSeverity::Warning => "",
                WarningSeverity::Note => " (note)",
            };
            writeln!(tables, "| `{code}`{mark} | {cause} | {remedy} |").unwrap();
        }
    }
    format!("{before}{START}{tables}\n{END}{after}")
}

fn typescript() -> String {
    let mut source = String::from(
        "// Generated from src/composition/warning_codes.rs by its tests.\n\
         export const WARNING_SEVERITIES = new Map<string, \"warning\" | \"note\">([\n",
    );
    for row in SECTIONS.iter().flat_map(|&(_, rows)| rows) {
        writeln!(source, "  [{:?}, {:?}],", row.code, severity(row.code)).unwrap();
    }
    source + "]);\n"
}

#[test]
fn pages_and_the_playground_list_the_declared_warnings() {
    for (name, generated) in [
        ("docs/errors.md", errors_page()),
        ("src/console/shared/warnings.ts", typescript()),
    ] {
        let file = Path::new(ROOT).join(name);
        if fs::read_to_string(&file).unwrap_or_default() != generated {
            assert!(
                std::env::var_os("UPDATE_DOCS").is_some(),
                "{name} is out of date: run make regenerate ONLY=pages"
            );
            fs::write(&file, generated).expect("a file is written");
        }
    }
}

#[test]
fn an_unknown_code_is_a_warning_whatever_its_spelling() {
    assert_eq!(severity("speech_pending"), "note");
    assert_eq!(severity("clamped"), "warning");
    assert_eq!(severity("payment_pending"), "warning");
}

/// The Rust files below `directory` that are not tests.
fn product_files(directory: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        let stem = path.file_stem().unwrap().to_str().unwrap();
        if stem.ends_with("tests") || stem == "node_modules" {
            continue;
        }
        if path.is_dir() {
            files.extend(product_files(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
    files
}

/// The number of warnings and notices that `source` creates with a string for a code, before its tests.
fn untyped_constructions(source: &str) -> usize {
    let product = source.split("#[cfg(test)]\nmod tests {").next().unwrap();
    let compact = product.replace(char::is_whitespace, "");
    let mut count = compact.matches("Warning::new").count();
    for name in ["Warning", "Notice"] {
        for field in ["path", "code", "message", "from", "to", "span"] {
            for separator in [':', ','] {
                let literal = format!("{name}{{{field}{separator}");
                count += compact.matches(literal.as_str()).count();
            }
        }
    }
    count
}

#[test]
fn product_code_creates_only_declared_warnings() {
    // Each passes on a code that it has received: from the server, and from a stored probe.
    const RELAYS: [&str; 2] = ["cli/batch/validate.rs", "timeline/sources/source.rs"];
    assert_eq!(untyped_constructions("Notice {\n code: other, ..one }"), 1);
    for file in product_files(&Path::new(ROOT).join("src")) {
        let is_relay = RELAYS.iter().any(|relay| file.ends_with(relay));
        assert_eq!(
            untyped_constructions(&fs::read_to_string(&file).unwrap()),
            usize::from(is_relay),
            "{}: declare the code in warning_codes.rs, and use `Warning::of` or `Notice::of`",
            file.display()
        );
    }
}
