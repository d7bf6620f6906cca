//! `framelane preview`: single frames of a composition.

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context;
use serde_json::{Value, json};

use super::api::{Api, ApiFlags, describe};

pub(super) fn run(
    file: &Path,
    at: &[f64],
    output: &Path,
    flags: &ApiFlags,
) -> anyhow::Result<ExitCode> {
    let body = super::read(file)?;
    super::render::check_place(output, &super::local_files::inputs(file, &body))?;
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
    flags.run(async |api| {
        let body = super::local_files::upload(api, file, serde_json::to_vec(&body)?, false).await?;
        let answer = api
            .send(
                api.post("/v1/preview", body.clone())
                    .header("accept", accept),
            )
            .await?;
        if let Some(warnings) = answer
            .headers()
            .get("x-warnings")
            .and_then(|value| value.to_str().ok())
        {
            errln!("warnings: {warnings}");
        }
        if let Some(Ok(count)) = answer
            .headers()
            .get("x-warnings-omitted")
            .map(|value| value.to_str())
        {
            errln!("and {count} more warnings");
        }
        std::fs::write(output, answer.bytes().await?)
            .with_context(|| format!("failed to write `{}`", output.display()))?;
        print_validation_warnings(api, &body).await?;
        Ok(ExitCode::SUCCESS)
    })
}

/// An image response carries only the warnings of probing and drawing.
async fn print_validation_warnings(api: &Api, request: &[u8]) -> anyhow::Result<()> {
    let mut request: Value = serde_json::from_slice(request)?;
    request["dry_run"] = true.into();
    let response = api
        .send(api.post("/v1/preview", serde_json::to_vec(&request)?))
        .await?;
    let result: Value = serde_json::from_slice(&response.bytes().await?)?;
    for warning in result["violations"].as_array().into_iter().flatten() {
        errln!("warning: {}", describe(warning));
    }
    Ok(())
}
