//! `framelane preview`: single frames of a composition, by a server that ends with the call.

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context;
use serde_json::{Value, json};

use super::ConfigFlags;
use super::private::with_server;
use super::render::show_refusal;

pub(super) fn run(
    file: &Path,
    at: &[f64],
    output: &Path,
    flags: &ConfigFlags,
) -> anyhow::Result<ExitCode> {
    let body = super::read(file)?;
    let mut body: Value =
        serde_json::from_slice(&body).context("the composition is not valid JSON")?;
    if let Some(composition) = body.as_object_mut() {
        let at = match at {
            [one] => json!(one),
            several => json!(several),
        };
        composition.insert("at".to_owned(), at);
    }
    let extension = output
        .extension()
        .and_then(|name| name.to_str())
        .unwrap_or_default();
    let is_jpeg = ["jpg", "jpeg"]
        .iter()
        .any(|name| extension.eq_ignore_ascii_case(name));
    let accept = if is_jpeg { "image/jpeg" } else { "image/png" };
    with_server(flags, async |private| {
        let body = super::local_files::upload(private, file, serde_json::to_vec(&body)?).await?;
        let request = private.client.post(format!("{}/v1/preview", private.base));
        let request = request
            .header("accept", accept)
            .header("content-type", "application/json");
        let answer = request.body(body).send().await?;
        if !answer.status().is_success() {
            show_refusal(&serde_json::from_slice(&answer.bytes().await?)?, false);
            return Ok(ExitCode::FAILURE);
        }
        if let Some(warnings) = answer
            .headers()
            .get("x-warnings")
            .and_then(|value| value.to_str().ok())
        {
            errln!("warnings: {warnings}");
        }
        std::fs::write(output, answer.bytes().await?)
            .with_context(|| format!("`{}` cannot be written", output.display()))?;
        Ok(ExitCode::SUCCESS)
    })
}
