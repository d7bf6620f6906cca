//! `framelane batch`: one file for each row, and a manifest.

mod input;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::Write as _;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use framelane_model::template::{Table, manifest_line};
use serde_json::{Value, json};

use self::input::Input;
use super::api::{Api, ApiError, ApiFlags, describe};
use super::local_files::upload_file;
use super::values::ValueFlags;
use super::{progress, render};

/// One line of JSON for each downloaded file, so that a rerun can skip it.
const JOURNAL: &str = ".finished.jsonl";
const MANIFEST: &str = "manifest.csv";

#[derive(Debug, Args)]
pub(super) struct BatchCall {
    /// Template JSON file. Media fields may be paths relative to it.
    template: PathBuf,
    /// CSV file, or a .json file with an array of objects. Paths in it must be inside its directory.
    rows: PathBuf,
    /// Directory for the outputs and manifest.csv. A rerun skips finished rows that have not changed.
    #[arg(short, long, value_name = "DIR", required_unless_present = "dry_run")]
    output: Option<PathBuf>,
    /// Render only these rows, such as `1-3,7`. The first row below the header is 1.
    #[arg(long = "rows", value_name = "RANGES", value_delimiter = ',', value_parser = range)]
    only: Vec<RangeInclusive<usize>>,
    /// Validate every row without rendering.
    #[arg(long)]
    dry_run: bool,
    /// Encoding of the CSV file, such as windows-1251. Default: detect it.
    #[arg(long)]
    charset: Option<String>,
    #[command(flatten)]
    values: ValueFlags,
    #[command(flatten)]
    flags: ApiFlags,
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
    call.flags.run(async |api| {
        validate(api, &input).await?;
        let Some(directory) = call.output.as_ref().filter(|_| !call.dry_run) else {
            outln!("{count} rows are valid");
            return Ok(ExitCode::SUCCESS);
        };
        let mut run = Run::open(&input, directory.clone(), call)?;
        let is_selected = |index: &usize| {
            call.only.is_empty() || call.only.iter().any(|range| range.contains(&(index + 1)))
        };
        let (finished, rows): (Vec<_>, Vec<_>) = (0..count)
            .filter(is_selected)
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
async fn validate(api: &Api, input: &Input) -> anyhow::Result<()> {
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
        .partition(|one| one["severity"] == "error");
    if !errors.is_empty() {
        bail!(ApiError(
            json!({"error": {"code": "validation_failed", "message": "Invalid template or values.", "details": errors}})
        ));
    }
    warnings
        .into_iter()
        .for_each(|warning| errln!("warning: {}", describe(warning)));
    Ok(())
}

/// The output directory, and what is known of each row.
struct Run<'a> {
    input: &'a Input,
    directory: PathBuf,
    journal: File,
    results: BTreeMap<usize, Value>,
    /// The codes and paths of the warnings that were printed.
    warned: BTreeSet<String>,
}

impl<'a> Run<'a> {
    fn open(input: &'a Input, directory: PathBuf, call: &BatchCall) -> anyhow::Result<Self> {
        fs::create_dir_all(&directory)
            .with_context(|| format!("failed to create `{}`", directory.display()))?;
        let files: BTreeSet<_> = input
            .outputs
            .iter()
            .flat_map(|output| &output.files)
            .chain([&call.template, &call.rows])
            .collect();
        let inputs: BTreeSet<_> = files
            .into_iter()
            .filter_map(|file| file.canonicalize().ok())
            .collect();
        for name in input
            .outputs
            .iter()
            .map(|output| output.name.as_str())
            .chain([MANIFEST])
        {
            let is_input = directory
                .join(name)
                .canonicalize()
                .is_ok_and(|file| inputs.contains(&file));
            ensure!(
                !is_input,
                "the output `{name}` would overwrite an input; choose another directory"
            );
        }
        let path = directory.join(JOURNAL);
        let mut journal = File::options()
            .create(true)
            .append(true)
            .open(&path)
            .with_context(|| format!("failed to write `{}`", path.display()))?;
        let text = fs::read(&path)?;
        if text.last().is_some_and(|byte| *byte != b'\n') {
            writeln!(journal)?;
        }
        let entries = text
            .split(|byte| *byte == b'\n')
            .filter_map(|line| serde_json::from_slice::<Value>(line).ok());
        let mut entries: BTreeMap<_, _> = entries
            .filter_map(|entry| Some((entry["file"].as_str()?.to_owned(), entry)))
            .collect();
        let finished = input
            .outputs
            .iter()
            .enumerate()
            .filter_map(|(index, output)| {
                let (entry, size) = (
                    entries.remove(&output.name)?,
                    directory.join(&output.name).metadata().ok()?.len(),
                );
                (entry["key"] == output.key && entry["size"] == size).then_some((index, entry))
            });
        let results = finished.collect();
        Ok(Self {
            input,
            directory,
            journal,
            results,
            warned: BTreeSet::new(),
        })
    }

    async fn render(&mut self, api: &Api, rows: &[usize]) -> anyhow::Result<()> {
        if rows.is_empty() {
            return Ok(());
        }
        let mut uploads = BTreeMap::new();
        for file in rows
            .iter()
            .flat_map(|index| &self.input.outputs[*index].files)
            .collect::<BTreeSet<_>>()
        {
            let upload = upload_file(api, file, false).await;
            uploads.insert(file.clone(), upload.with_context(|| format!("failed to upload `{}`", file.display()))?["source_url"].take());
        }
        let (path, mut batch) = api
            .create(
                "/v1/batches",
                serde_json::to_vec(&self.input.body(rows, &uploads))?,
            )
            .await?;
        let bar = progress::bar(
            "{bar:40} {pos}/{len} rows, {eta} left  {msg}",
            rows.len() as u64,
            false,
        );
        if bar.is_hidden() {
            errln!(
                "submitted {} with {} rows",
                batch["id"].as_str().unwrap_or_default(),
                rows.len()
            );
        }
        // Rows finish roughly in order, so only the first unfinished page is polled.
        let mut cursor = String::new();
        loop {
            let page = api.get(&format!("{path}/rows?limit=100{cursor}")).await?;
            let mut is_open = false;
            for row in page["data"].as_array().into_iter().flatten() {
                let number = row["row"]
                    .as_u64()
                    .and_then(|number| usize::try_from(number).ok()?.checked_sub(1));
                let index = *number
                    .and_then(|number| rows.get(number))
                    .context("the response has an unknown row")?;
                if matches!(row["status"].as_str(), Some("queued" | "processing")) {
                    is_open = true;
                } else if !self.results.contains_key(&index) {
                    let lines = self.finish(api, index, row).await?;
                    bar.suspend(|| lines.iter().for_each(|line| errln!("{line}")));
                    bar.inc(1);
                }
            }
            match page["next_cursor"].as_str() {
                _ if is_open => batch = api.get(&format!("{path}?wait=1")).await?,
                Some(next) => cursor = format!("&cursor={next}"),
                None => break,
            }
            let reason = batch["waiting_reason"]
                .as_str()
                .filter(|reason| !matches!(*reason, "first_row" | "capacity"));
            bar.set_message(
                reason
                    .map(|reason| format!("waiting: {reason}"))
                    .unwrap_or_default(),
            );
        }
        api.finished(&path).await;
        let batch = api.get(&path).await?;
        ensure!(batch["error"].is_null(), ApiError(batch));
        Ok(())
    }

    /// Records a finished row and downloads its output. Returns what to tell the user.
    async fn finish(
        &mut self,
        api: &Api,
        index: usize,
        row: &Value,
    ) -> anyhow::Result<Vec<String>> {
        let (output, render) = (&self.input.outputs[index], &row["render"]);
        let warnings = Vec::from_iter(render["warnings"].as_array().into_iter().flatten());
        let is_new = |warning: &&&Value| {
            self.warned
                .insert(format!("{}{}", warning["code"], warning["path"]))
        };
        let mut lines: Vec<_> = warnings
            .iter()
            .filter(is_new)
            .map(|warning| format!("warning: {}: {}", output.name, describe(warning)))
            .collect();
        let warnings: Vec<_> = warnings.into_iter().map(describe).collect();
        let mut result =
            json!({"id": render["id"], "status": row["status"], "warnings": warnings.join("; ")});
        if row["status"] == "completed" {
            let file = self.directory.join(&output.name);
            render::save(api, &render["output"]["url"], &file, true)
                .await
                .with_context(|| format!("failed to download `{}`", file.display()))?;
            (result["file"], result["key"]) = (json!(output.name), json!(output.key));
            (result["size"], result["sha256"]) = (
                json!(render["output"]["size_bytes"]),
                json!(render["output"]["sha256"]),
            );
            self.journal.write_all(format!("{result}\n").as_bytes())?;
        } else if render["error"].is_object() {
            result["error"] = ApiError(render.clone()).to_string().into();
            lines.push(format!(
                "failed: {}: {}",
                output.name,
                ApiError(render.clone())
            ));
        }
        self.results.insert(index, result);
        Ok(lines)
    }

    fn write_manifest(&self) -> std::io::Result<()> {
        let (table, skipped) = (&self.input.table, json!({"status": "skipped"}));
        let mut bytes = Vec::from("\u{feff}");
        let names = table
            .cells(&table.rows[0])
            .into_iter()
            .map(|(name, _)| name.into());
        bytes.extend(manifest_line(
            names.chain(Table::MANIFEST_COLUMNS.map(Value::from)),
        ));
        for (index, row) in table.rows.iter().enumerate() {
            let result = self.results.get(&index).unwrap_or(&skipped);
            let results = [
                "id",
                "status",
                "file",
                "thumbnail",
                "sha256",
                "warnings",
                "error",
            ]
            .map(|name| result[name].clone());
            bytes.extend(manifest_line(
                table
                    .cells(row)
                    .into_iter()
                    .map(|(_, cell)| cell)
                    .chain([json!(index + 1)])
                    .chain(results),
            ));
        }
        fs::write(self.directory.join(MANIFEST), bytes)
    }
}
