//! `framelane batch --proof`: a small frame of each row, and a page with the rows that most need a look.

mod page;
mod rank;

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;
use std::{fs, io};

use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use framelane_timeline::AppliedCorrection;
use futures::StreamExt as _;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use self::page::Page;
use super::BatchCall;
use super::input::Input;
use super::uploads::{Uploads, upload};
use crate::cli::api::{Api, ApiError, describe};
use crate::cli::progress;
use crate::composition::WarningSeverity;

const PAGE: &str = "index.html";
const ACCEPT: &str = "application/json, image/jpeg;matte=checkerboard;q=0.5";
/// One fetches its sources while the other is drawn. More would only fill the workspace's preview queue.
const CONCURRENT_PREVIEWS: usize = 2;
/// How long one preview waits for a full queue or a rate limit.
const WAIT_ON_429: Duration = Duration::from_secs(600);
/// A row can cause a timeout or a 5xx, but this many in succession mean that the server is unusable.
const MAX_REQUEST_FAILURES: usize = 4;

/// The result of a row's preview.
struct Proof {
    /// The row's index.
    index: usize,
    /// Of the output, in seconds. `None`: the row has failed.
    duration: Option<f64>,
    /// The errors of a failed row, or else its warnings.
    problems: Vec<Problem>,
    corrections: Vec<AppliedCorrection>,
}

#[derive(Serialize, Deserialize)]
struct Problem {
    code: String,
    path: Option<String>,
    message: String,
    /// The frame was drawn, but the render would fail.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    fails: bool,
}

/// From the most to the least severe.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    Failure,
    Warning,
    /// About the preview, not the row: speech and faces await the render.
    Note,
}

impl Proof {
    fn failed(index: usize, code: &str, message: String) -> Self {
        Self {
            index,
            duration: None,
            problems: vec![Problem {
                code: code.to_owned(),
                path: None,
                message,
                fails: false,
            }],
            corrections: Vec::new(),
        }
    }

    fn severity_of(&self, problem: &Problem) -> Severity {
        if self.duration.is_none() || problem.fails {
            Severity::Failure
        } else if WarningSeverity::of(&problem.code) == WarningSeverity::Note {
            Severity::Note
        } else {
            Severity::Warning
        }
    }

    fn has(&self, severity: Severity) -> bool {
        self.problems
            .iter()
            .any(|problem| self.severity_of(problem) == severity)
    }
}

/// A proof with its frame.
struct Drawn {
    proof: Proof,
    jpeg: Option<Vec<u8>>,
}

impl From<Proof> for Drawn {
    fn from(proof: Proof) -> Self {
        Self { proof, jpeg: None }
    }
}

fn frame_name(index: usize) -> String {
    format!("row-{:05}.jpg", index + 1)
}

pub(super) async fn run(
    api: &Api,
    input: &Input,
    call: &BatchCall,
    directory: &Path,
) -> anyhow::Result<ExitCode> {
    let rows = call.selected(input);
    let names = rows.iter().copied().map(frame_name);
    input.create_directory(call, directory, names.chain([PAGE.to_owned()]))?;
    let mut proofs = Vec::new();
    let outcome = draw_all(api, input, &rows, directory, &mut proofs).await;
    proofs.sort_by_key(|proof| proof.index);
    let summary = summary(&proofs, rows.len(), input);
    let page = Page {
        title: &call.rows.file_name().unwrap_or_default().to_string_lossy(),
        summary: &summary,
        input,
        proofs: &proofs,
        extremes: &input.extremes(&rows),
        directory,
    };
    let file = directory.join(PAGE);
    let written = page.html().and_then(|html| fs::write(&file, html));
    outcome?;
    written.with_context(|| format!("failed to write `{}`", file.display()))?;
    errln!("{summary}: {}", file.display());
    let has_failure = proofs
        .iter()
        .any(|proof| proof.has(Severity::Failure) && !input.invalid.contains(proof.index));
    Ok(if has_failure {
        ExitCode::FAILURE
    } else {
        ExitCode::SUCCESS
    })
}

fn summary(proofs: &[Proof], selected: usize, input: &Input) -> String {
    let invalid = proofs
        .iter()
        .filter(|proof| input.invalid.contains(proof.index))
        .count();
    let skipped = if invalid == 0 {
        String::new()
    } else {
        format!(", {invalid} invalid")
    };
    let count = |severity| proofs.iter().filter(|proof| proof.has(severity)).count();
    format!(
        "{} of {} checked, {} failed{skipped}, {} with warnings",
        proofs.len(),
        row_count(selected),
        count(Severity::Failure) - invalid,
        count(Severity::Warning)
    )
}

fn row_count(count: usize) -> String {
    format!("{count} row{}", if count == 1 { "" } else { "s" })
}

/// Writes the frames of `rows`. After an error, `proofs` has the rows that were finished.
async fn draw_all(
    api: &Api,
    input: &Input,
    rows: &[usize],
    directory: &Path,
    proofs: &mut Vec<Proof>,
) -> anyhow::Result<()> {
    let uploads = &upload(api, input, rows).await?;
    let bar = progress::bar(
        "{bar:40} {pos}/{len} proofs, {eta} left",
        rows.len() as u64,
        false,
    );
    if bar.is_hidden() {
        errln!("previewing {}", row_count(rows.len()));
    }
    let mut responses = futures::stream::iter(rows.iter().copied())
        .map(|index| async move { (index, draw(api, input, uploads, index).await) })
        .buffer_unordered(CONCURRENT_PREVIEWS);
    let mut request_failures = 0;
    let mut warned = BTreeSet::new();
    while let Some((index, response)) = responses.next().await {
        request_failures = if response.is_ok() {
            0
        } else {
            request_failures + 1
        };
        let Drawn { proof, jpeg } = match response {
            Ok(drawn) => drawn,
            Err(error) if request_failures == MAX_REQUEST_FAILURES => return Err(error),
            Err(error) => Proof::failed(index, "request_failed", format!("{error:#}")).into(),
        };
        let file = directory.join(frame_name(index));
        replace(&file, jpeg).with_context(|| format!("failed to write `{}`", file.display()))?;
        for problem in &proof.problems {
            let label = match proof.severity_of(problem) {
                _ if input.invalid.contains(index) => continue,
                Severity::Failure => "failed",
                _ if warned.insert((problem.code.clone(), problem.path.clone())) => "warning",
                _ => continue,
            };
            let name = &input.outputs[index].name;
            bar.suspend(|| errln!("{label}: {name}: {}", describe(&json!(problem))));
        }
        proofs.push(proof);
        bar.inc(1);
    }
    Ok(())
}

/// A failed row must not keep the frame of an earlier run.
fn replace(file: &Path, jpeg: Option<Vec<u8>>) -> io::Result<()> {
    match jpeg {
        Some(jpeg) => fs::write(file, jpeg),
        None if file.try_exists()? => fs::remove_file(file),
        None => Ok(()),
    }
}

/// Previews one row. An error means that the server has neither drawn nor rejected it.
async fn draw(api: &Api, input: &Input, uploads: &Uploads, index: usize) -> anyhow::Result<Drawn> {
    if let Some(violations) = input.invalid.by_row().get(&index) {
        let problems = serde_json::from_value(json!(violations))?;
        return Ok(Proof {
            index,
            duration: None,
            problems,
            corrections: Vec::new(),
        }
        .into());
    }
    if let Some(message) = uploads.failed_rows.get(&index) {
        return Ok(Proof::failed(index, "upload_failed", message.clone()).into());
    }
    let mut body = input.single(index, &uploads.urls);
    body["proof"] = true.into();
    let request = api
        .post("/v1/preview", serde_json::to_vec(&body)?)
        .header("accept", ACCEPT);
    let response = match api.send_waiting(request, WAIT_ON_429).await {
        Ok(response) => response,
        Err(error) => return rejected(index, error).map(Drawn::from),
    };
    let mut preview: Value =
        serde_json::from_slice(&response.bytes().await?).context("the preview is not JSON")?;
    let image = preview["image"]
        .as_str()
        .context("the response has no image")?;
    let jpeg = STANDARD.decode(image)?;
    let duration = preview["layout"]["duration"]
        .as_f64()
        .context("the response has no duration")?;
    Ok(Drawn {
        proof: Proof {
            index,
            duration: Some(duration),
            problems: serde_json::from_value(preview["warnings"].take())?,
            // A server of version 0.2.0 sends none.
            corrections: serde_json::from_value(preview["corrections"].take()).unwrap_or_default(),
        },
        jpeg: Some(jpeg),
    })
}

/// The failed proof, if `error` is about the row's values or sources.
fn rejected(index: usize, error: anyhow::Error) -> anyhow::Result<Proof> {
    let Some(ApiError(body)) = error.downcast_ref() else {
        return Err(error);
    };
    let is_of_row = matches!(
        body["error"]["code"].as_str(),
        Some("validation_failed" | "not_found" | "invalid_state")
    );
    let problems = Vec::<Problem>::deserialize(&body["error"]["details"]).unwrap_or_default();
    if !is_of_row || problems.is_empty() {
        return Err(error);
    }
    Ok(Proof {
        index,
        duration: None,
        problems,
        corrections: Vec::new(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_errors_stop_the_proofs_as_in_the_playground() {
        let cases = include_str!("../../../../tests/fixtures/proof_errors.json");
        for case in serde_json::from_str::<Vec<Value>>(cases).unwrap() {
            let error = ApiError(json!({"error": case["error"]}));
            let proof = rejected(0, error.into()).ok();
            let code = proof.as_ref().map(|proof| proof.problems[0].code.as_str());
            assert_eq!(code, case["row_fails_with"].as_str(), "{case}");
        }
    }
}
