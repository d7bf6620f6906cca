//! Renders the rows of `framelane batch` into the output directory, and records the results.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::Write as _;
use std::path::PathBuf;

use anyhow::{Context as _, ensure};
use framelane_template::{Table, manifest_line};
use serde_json::{Value, json};

use super::input::Input;
use super::uploads::upload;
use super::{BatchCall, MANIFEST};
use crate::cli::api::{Api, ApiError, describe};
use crate::cli::{captions, progress, render};

/// One line of JSON for each downloaded file, which a rerun skips, and for each failed render.
const JOURNAL: &str = ".finished.jsonl";

/// The output directory, and what is known of each row.
pub(super) struct Run<'a> {
    input: &'a Input,
    directory: PathBuf,
    journal: File,
    /// See [`Input::caption_names`].
    caption_names: Vec<String>,
    pub(super) results: BTreeMap<usize, Value>,
    /// The keys of the rows that failed in earlier runs.
    failed_before: BTreeSet<String>,
    /// The codes and paths of the warnings that were printed.
    warned: BTreeSet<String>,
}

impl<'a> Run<'a> {
    pub(super) fn open(
        input: &'a Input,
        directory: PathBuf,
        call: &BatchCall,
    ) -> anyhow::Result<Self> {
        let names = input.outputs.iter().map(|output| output.name.clone());
        let caption_names = input.caption_names();
        let names = names.chain(caption_names.clone());
        input.create_directory(call, &directory, names.chain([MANIFEST.to_owned()]))?;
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
        let failed_before = entries
            .clone()
            .filter_map(|entry| Some(entry["failed"].as_str()?.to_owned()))
            .collect();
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
                let lacks_captions = entry["has_captions"] == true
                    && !directory.join(caption_names.get(index)?).is_file();
                (entry["key"] == output.key && entry["size"] == size && !lacks_captions)
                    .then_some((index, entry))
            });
        let invalid = input.invalid.by_row().iter().map(|(index, violations)| {
            let lines = Vec::from_iter(violations.iter().map(|one| describe(&json!(one))));
            (
                *index,
                json!({"status": "invalid", "error": lines.join("; ")}),
            )
        });
        let results = finished.chain(invalid).collect();
        Ok(Self {
            input,
            directory,
            journal,
            caption_names,
            results,
            failed_before,
            warned: BTreeSet::new(),
        })
    }

    pub(super) async fn render(&mut self, api: &Api, rows: &[usize]) -> anyhow::Result<()> {
        let uploads = upload(api, self.input, rows).await?;
        for (index, error) in uploads.failed_rows {
            self.results
                .insert(index, json!({"status": "failed", "error": error}));
        }
        let mut rows = rows.to_vec();
        rows.retain(|index| !self.results.contains_key(index));
        while !rows.is_empty() {
            let batch = self.submit(api, &rows, &uploads.urls).await?;
            if batch["error"].is_null() {
                break;
            }
            // The server stops a batch whose first rows all fail. That says nothing about the other rows once the template
            // has worked, or if the user has seen these failures.
            let (skipped, failed): (Vec<usize>, Vec<usize>) = rows
                .iter()
                .partition(|index| self.has_status(**index, "cancelled"));
            let has_worked = self
                .results
                .keys()
                .any(|index| self.has_status(*index, "completed"));
            let are_known = failed
                .iter()
                .all(|index| self.failed_before.contains(&self.input.outputs[*index].key));
            ensure!(
                !failed.is_empty() && (has_worked || are_known),
                ApiError(batch)
            );
            for index in &skipped {
                self.results.remove(index);
            }
            rows = skipped;
        }
        Ok(())
    }

    fn has_status(&self, index: usize, status: &str) -> bool {
        self.results
            .get(&index)
            .is_some_and(|result| result["status"] == status)
    }

    /// Runs one batch to its end, and returns it.
    async fn submit(
        &mut self,
        api: &Api,
        rows: &[usize],
        uploads: &BTreeMap<PathBuf, Value>,
    ) -> anyhow::Result<Value> {
        let (path, mut batch) = api
            .create(
                "/v1/batches",
                serde_json::to_vec(&self.input.body(rows, uploads))?,
            )
            .await?;
        let bar = progress::bar(
            "{bar:40} {pos}/{len} rows, {eta} left  {msg}",
            rows.len() as u64,
            false,
        );
        if bar.is_hidden() {
            errln!(
                "submitted {} with {} row{}",
                batch["id"].as_str().unwrap_or_default(),
                rows.len(),
                if rows.len() == 1 { "" } else { "s" }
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
                    .map(|reason| progress::message(&format!("waiting: {reason}")))
                    .unwrap_or_default(),
            );
        }
        api.finished(&path).await;
        api.get(&path).await
    }

    /// Records a finished row and downloads its output. Returns what to tell the user.
    async fn finish(
        &mut self,
        api: &Api,
        index: usize,
        row: &Value,
    ) -> anyhow::Result<Vec<String>> {
        let (output, render) = (&self.input.outputs[index], &row["render"]);
        let warnings = self.input.located_warnings(index, render);
        let is_new = |warning: &&Value| {
            self.warned
                .insert(format!("{}{}", warning["code"], warning["path"]))
        };
        let mut lines: Vec<_> = warnings
            .iter()
            .filter(is_new)
            .map(|warning| format!("warning: {}: {}", output.name, describe(warning)))
            .collect();
        let warnings: Vec<_> = warnings.iter().map(describe).collect();
        let mut result =
            json!({"id": render["id"], "status": row["status"], "warnings": warnings.join("; ")});
        if row["status"] == "completed" {
            let file = self.directory.join(&output.name);
            let subtitles = self
                .caption_names
                .get(index)
                .map(|name| self.directory.join(name));
            let download = async {
                render::save(api, &render["output"]["url"], &file, true).await?;
                captions::save(api, &render["output"], subtitles.as_deref()).await
            };
            if let Err(error) = download.await {
                let message = format!("failed to download `{}`: {error:#}", file.display());
                lines.push(format!("failed: {message}"));
                result["status"] = "failed".into();
                result["error"] = message.into();
                self.results.insert(index, result);
                return Ok(lines);
            }
            result["has_captions"] = render["output"]["captions_url"].is_string().into();
            (result["file"], result["key"]) = (json!(output.name), json!(output.key));
            (result["size"], result["sha256"]) = (
                json!(render["output"]["size_bytes"]),
                json!(render["output"]["sha256"]),
            );
            self.journal.write_all(format!("{result}\n").as_bytes())?;
        } else if render["error"].is_object() {
            self.journal
                .write_all(format!("{}\n", json!({"failed": output.key})).as_bytes())?;
            let error = self.input.error(index, render);
            lines.push(format!("failed: {}: {error}", output.name));
            result["error"] = error.into();
        }
        self.results.insert(index, result);
        Ok(lines)
    }

    pub(super) fn write_manifest(&self) -> std::io::Result<()> {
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
