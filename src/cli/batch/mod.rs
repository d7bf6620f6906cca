//! `framelane batch`: one file for each row, and a manifest.

mod input;
mod paths;
mod proof;
mod run;
mod uploads;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use framelane_model::template::merge_unused_data;
use serde_json::json;

use self::input::Input;
use self::run::Run;
use super::api::{Api, ApiError, ApiFlags};
use super::values::{ValueFlags, print_warnings};
use crate::composition::Warning;

const MANIFEST: &str = "manifest.csv";

#[derive(Debug, Args)]
pub(super) struct BatchCall {
    /// Template JSON file. Media fields may be paths relative to it.
    template: PathBuf,
    /// CSV file, or a .json file with an array of objects. Paths in it must be inside its directory.
    rows: PathBuf,
    /// Directory for the outputs and manifest.csv. A rerun skips finished rows that have not changed.
    #[arg(short, long, value_name = "DIR", required_unless_present_any = ["dry_run", "proof"])]
    output: Option<PathBuf>,
    /// Render or proof only these rows, such as `1-3,7`. The first row below the header is 1.
    #[arg(long = "rows", value_name = "RANGES", value_delimiter = ',', value_parser = range)]
    only: Vec<RangeInclusive<usize>>,
    /// Make one video of the rows with equal values in this column. Columns that name a list's fields fill it.
    #[arg(long, value_name = "COLUMN")]
    group_by: Option<String>,
    /// Number the rows that repeat an earlier file name, as in Ana-2.mp4, instead of rejecting the batch.
    #[arg(long)]
    number_duplicates: bool,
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
    let input = Input::read(call)?;
    let count = input.outputs.len();
    ensure!(
        call.only.iter().all(|range| *range.start() <= count),
        "--rows: the file has {count} rows"
    );
    call.flags.run(input.speech_use(), async |api| {
        validate(api, &input, call).await?;
        if let Some(directory) = &call.proof {
            return proof::run(api, &input, call, directory).await;
        }
        let Some(directory) = call.output.as_ref().filter(|_| !call.dry_run) else {
            outln!("{count} rows are valid");
            return Ok(ExitCode::SUCCESS);
        };
        let mut run = Run::open(&input, directory.clone(), call)?;
        let (finished, rows): (Vec<_>, Vec<_>) = call
            .selected(&input)
            .into_iter()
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
        errln!(
            "{rendered} rendered, {} already finished, {failed} failed: {}",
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

/// Has the server validate all rows before anything is uploaded.
async fn validate(api: &Api, input: &Input, call: &BatchCall) -> anyhow::Result<()> {
    let mut body = input.body(&Vec::from_iter(0..input.outputs.len()), &BTreeMap::new());
    body["dry_run"] = true.into();
    let mut result = api
        .json(api.post("/v1/batches", serde_json::to_vec(&body)?))
        .await?;
    for violation in result["violations"].as_array_mut().into_iter().flatten() {
        let index = violation["path"].as_str().and_then(|path| {
            path.strip_prefix("rows[")?
                .split(']')
                .next()?
                .parse::<usize>()
                .ok()
        });
        if let Some((number, _)) = index.and_then(|index| input.table.rows.get(index)?.csv.as_ref())
        {
            violation["message"] = format!(
                "row {number}: {}",
                violation["message"].as_str().unwrap_or_default()
            )
            .into();
        }
    }
    let (errors, warnings): (Vec<_>, Vec<_>) = result["violations"]
        .as_array()
        .into_iter()
        .flatten()
        // The quota is checked again for the rows that are really submitted.
        .filter(|one| call.dry_run && call.only.is_empty() || one["code"] != "quota_exceeded")
        .partition(|one| one["severity"] == "error");
    if !errors.is_empty() {
        print_warnings(&input.warnings);
        bail!(ApiError(
            json!({"error": {"code": "validation_failed", "message": "Invalid template or values.", "details": errors}})
        ));
    }
    let mut all_warnings = input.warnings.clone();
    for warning in warnings {
        let text = |field: &str| warning[field].as_str().unwrap_or_default();
        // Reading the rows has found those about cells already.
        if !text("path").starts_with("rows[") {
            all_warnings.push(Warning::new(text("path"), text("code"), text("message")));
        }
    }
    let row_name = |index| input.table.row_name(index);
    merge_unused_data(&mut all_warnings, row_name, &BTreeMap::new());
    print_warnings(&all_warnings);
    Ok(())
}
