//! `framelane batch`: one file for each row, and a manifest.

mod input;
mod paths;
mod proof;
mod run;
mod uploads;
mod validate;

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use clap::Args;

use self::input::Input;
use self::run::Run;
use self::validate::validate;
use super::api::ApiFlags;
use super::values::{ValueFlags, print_warnings};

const MANIFEST: &str = "manifest.csv";

#[derive(Debug, Args)]
pub(super) struct BatchCall {
    /// Template JSON file. Media fields may be paths relative to it.
    template: PathBuf,
    /// CSV or .xlsx file, JSON Lines, or JSON with an array of objects; `-` reads standard input. Paths in it must be inside its directory.
    rows: PathBuf,
    /// Directory for the outputs and manifest.csv. A rerun skips finished rows that have not changed.
    #[arg(short, long, value_name = "DIR", required_unless_present_any = ["dry_run", "proof"])]
    output: Option<PathBuf>,
    /// Render or proof only these rows, such as `1-3,7`. The first row below the header is 1, and rows that --where excludes do not count.
    #[arg(long = "rows", value_name = "RANGES", value_delimiter = ',', value_parser = range)]
    only: Vec<RangeInclusive<usize>>,
    /// Make one video of the rows with equal values in this column. Columns that name a list's fields fill it.
    #[arg(long, value_name = "COLUMN")]
    group_by: Option<String>,
    /// Number the rows that repeat an earlier file name, as in Ana-2.mp4, instead of rejecting the batch.
    #[arg(long)]
    number_duplicates: bool,
    /// Render the valid rows instead of rejecting the batch. The manifest lists the others with their errors.
    #[arg(long)]
    skip_invalid: bool,
    /// Validate every row without rendering.
    #[arg(long)]
    dry_run: bool,
    /// Instead of rendering, write a small frame of each row to this directory, and index.html with the rows to check.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["output", "dry_run"])]
    proof: Option<PathBuf>,
    /// Encoding of the CSV file, such as windows-1251. Default: detect it.
    #[arg(long)]
    charset: Option<String>,
    #[command(flatten)]
    values: ValueFlags,
    #[command(flatten)]
    flags: ApiFlags,
}

impl BatchCall {
    /// The indices of the rows that `--rows` selects.
    fn selected(&self, input: &Input) -> Vec<usize> {
        let is_selected = |index: &usize| {
            self.only.is_empty() || self.only.iter().any(|range| range.contains(&(index + 1)))
        };
        (0..input.outputs.len()).filter(is_selected).collect()
    }
}

fn range(text: &str) -> Result<RangeInclusive<usize>, &'static str> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    let range = first
        .trim()
        .parse()
        .ok()
        .zip(last.trim().parse().ok())
        .map(|(first, last)| first..=last);
    range
        .filter(|range| *range.start() > 0 && !range.is_empty())
        .ok_or("expected a row number from 1, or a range such as 1-3")
}

pub(super) fn run(call: &BatchCall) -> anyhow::Result<ExitCode> {
    let mut input = Input::read(call)?;
    let count = input.outputs.len();
    ensure!(
        call.only.iter().all(|range| *range.start() <= count),
        "--rows: the file has {count} rows"
    );
    call.flags.run(input.speech_use(), async |api| {
        validate(api, &mut input, call).await?;
        if call.number_duplicates {
            input.number_outputs();
        }
        if let Some(directory) = &call.proof {
            return proof::run(api, &input, call, directory).await;
        }
        let Some(directory) = call.output.as_ref().filter(|_| !call.dry_run) else {
            outln!("{} rows are valid", input.valid_rows().len());
            return Ok(ExitCode::SUCCESS);
        };
        let mut run = Run::open(&input, directory.clone(), call)?;
        let (finished, rows): (Vec<_>, Vec<_>) = call
            .selected(&input)
            .into_iter()
            .filter(|index| !input.invalid.contains(*index))
            .partition(|index| run.results.contains_key(index));
        let outcome = run.render(api, &rows).await;
        run.write_manifest()
            .with_context(|| format!("failed to write {MANIFEST}"))?;
        outcome?;
        let rendered = rows
            .iter()
            .filter(|index| {
                run.results
                    .get(index)
                    .is_some_and(|result| result["status"] == "completed")
            })
            .count();
        let failed = rows.len() - rendered;
        let invalid = match input.invalid.by_row().len() {
            0 => String::new(),
            count => format!(", {count} invalid"),
        };
        errln!(
            "{rendered} rendered, {} already finished, {failed} failed{invalid}: {}",
            finished.len(),
            directory.join(MANIFEST).display()
        );
        Ok(if failed == 0 {
            ExitCode::SUCCESS
        } else {
            ExitCode::FAILURE
        })
    })
}
