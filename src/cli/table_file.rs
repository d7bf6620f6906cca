//! The file of a batch's rows or of a list: CSV, JSON or a workbook, from a path or from standard input.

use std::io::Read as _;
use std::path::Path;
use std::sync::Mutex;

use anyhow::{Context as _, anyhow, ensure};
use framelane_template::{FilteredRows, SheetCsv, SheetOptions, is_workbook};

use crate::roles::edge::workbooks::Converter;
use crate::worker::program::OWN;

/// Its bytes, or those of a workbook's `sheet` as annotated CSV.
pub(super) fn read(
    file: &Path,
    sheet: Option<&str>,
    filtered_rows: Option<&str>,
) -> anyhow::Result<Vec<u8>> {
    let name = file.to_string_lossy();
    ensure!(
        !name.starts_with("http://") && !name.starts_with("https://"),
        "rows are not downloaded; pipe them in with `curl -fsSL URL |`, and give `-` as the file"
    );
    let failed = || format!("failed to read `{name}`");
    let mut bytes = Vec::new();
    if name == "-" {
        std::io::stdin()
            .read_to_end(&mut bytes)
            .with_context(failed)?;
    } else {
        bytes = std::fs::read(file).with_context(failed)?;
    }
    if !is_workbook(&bytes) {
        ensure!(sheet.is_none(), "--sheet: `{name}` is not a workbook");
        ensure!(
            filtered_rows.is_none(),
            "--filtered-rows: `{name}` is not a workbook"
        );
        return Ok(bytes);
    }
    let filtered_rows = filtered_rows.map(str::parse::<FilteredRows>).transpose();
    let options = SheetOptions {
        sheet: sheet.map(str::to_owned),
        filtered_rows: filtered_rows.map_err(|problem| anyhow!("filtered_rows {problem}"))?,
        annotated: true,
    };
    let directory = std::path::absolute(file)?.with_file_name("");
    let converter = Converter {
        directory: directory.to_str().map(str::to_owned),
        ..Converter::new(OWN)
    };
    let csv = convert(&converter, &bytes, &options).with_context(failed)?;
    if sheet.is_none() && !csv.others.is_empty() {
        errln!(
            "reading the sheet {:?}; --sheet chooses one of {:?}",
            csv.name,
            csv.others
        );
    }
    Ok(csv.text.into_bytes())
}

/// Converts one workbook at a time, however many MCP calls ask.
fn convert(converter: &Converter, file: &[u8], options: &SheetOptions) -> anyhow::Result<SheetCsv> {
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock();
    let convert = || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        Ok(runtime.block_on(converter.convert(file, options))?)
    };
    // The caller's thread may belong to another runtime.
    std::thread::scope(|scope| scope.spawn(convert).join())
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
