//! Has the server validate all rows before anything is uploaded.

use std::collections::BTreeMap;

use anyhow::Context as _;
use framelane_template::row_index;
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::BatchCall;
use super::input::Input;
use crate::cli::api::{Api, describe};
use crate::cli::values::{print_warnings, refused};
use crate::composition::{Violation, Warning, WarningCode};

/// The errors of skipped rows that are printed. The manifest has all.
const MAX_PRINTED: usize = 10;

/// Adds the rows that the server would skip to `input`.
pub(super) async fn validate(api: &Api, input: &mut Input, call: &BatchCall) -> anyhow::Result<()> {
    let sent = input.valid_rows();
    let mut body = input.body(&sent, &BTreeMap::new());
    body["dry_run"] = true.into();
    body["skip_invalid"] = call.skip_invalid.into();
    let result = api
        .json(api.post("/v1/batches", serde_json::to_vec(&body)?))
        .await?;
    let (errors, warnings): (Vec<Value>, Vec<Value>) = items(&result["violations"])
        // The quota is checked again for the rows that are really submitted.
        .filter(|one| call.dry_run && call.only.is_empty() || one["code"] != "quota_exceeded")
        .map(|one| restated(one, &sent, input))
        .partition(|one| one["severity"] == "error");
    if !errors.is_empty() {
        print_warnings(&input.warnings);
        return Err(refused(result["summary"].as_str(), errors));
    }
    for row in items(&result["invalid_rows"]) {
        let position = usize::deserialize(&row["row"])?.checked_sub(1);
        let index = *position
            .and_then(|position| sent.get(position))
            .context("the response has an unknown row")?;
        let errors: Value = items(&row["errors"])
            .map(|one| restated(one, &sent, input))
            .collect();
        input
            .invalid
            .add(index, Vec::<Violation>::deserialize(errors)?);
        input.outputs[index].name = input.table.label(index);
        input.outputs[index].files.clear();
    }
    let mut all_warnings = input.warnings.clone();
    for warning in warnings {
        let text = |field: &str| warning[field].as_str().unwrap_or_default();
        // Reading the rows has found those about cells already, and further invalid rows.
        if !text("path").starts_with("rows[") && text("code") != WarningCode::RowsSkipped.as_str() {
            all_warnings.push(Warning::new(text("path"), text("code"), text("message")));
        }
    }
    all_warnings.extend(input.invalid.warning(input.outputs.len()));
    print_warnings(&all_warnings);
    for violation in input.invalid.first_violations().iter().take(MAX_PRINTED) {
        errln!("  {}", describe(&json!(violation)));
    }
    Ok(())
}

fn items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

/// The position, among the rows that were sent, of the row that a finding's message names.
fn other_row(finding: &Value) -> Option<usize> {
    usize::deserialize(&finding["other_row"])
        .ok()?
        .checked_sub(1)
}

/// A finding of the server in terms of the input's rows. `sent` has the index in the input of each row that was sent.
fn restated(finding: &Value, sent: &[usize], input: &Input) -> Value {
    let mut finding = finding.clone();
    input.included.locate_json(&mut finding);
    let mut result = finding.clone();
    let renamed = |field: &str, position: usize, name: &str| -> Value {
        let text = finding[field].as_str().unwrap_or_default();
        text.replacen(&format!("rows[{position}]"), name, 1).into()
    };
    if let Some(position) = other_row(&finding)
        && let Some(&index) = sent.get(position)
    {
        result["message"] = renamed("message", position, &input.table.row_name(index));
    }
    if let Some(position) = finding["path"].as_str().and_then(row_index)
        && let Some(&index) = sent.get(position)
    {
        result["path"] = renamed("path", position, &format!("rows[{index}]"));
        if let Some((number, _)) = &input.table.rows[index].csv {
            result["message"] = format!(
                "file row {number}: {}",
                result["message"].as_str().unwrap_or_default()
            )
            .into();
        }
    }
    result
}
