//! `framelane preview`: single frames of a composition.

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;

use anyhow::Context;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use framelane_composition::capability::SpeechUse;
use framelane_template::Missing;
use framelane_timeline::AppliedCorrection;
use serde_json::{Value, json};

use super::api::{ApiFlags, describe};
use super::includes;
use super::values::{Loaded, ValueFlags, add_warnings, blame, locate_warnings};

/// The path, unless that is the composition's, and the message.
pub(super) fn describe_correction(correction: &AppliedCorrection) -> String {
    describe(&json!({"path": correction.path, "message": correction.message}))
}

pub(super) fn run(
    file: &Path,
    at: &[f64],
    output: &Path,
    flags: &ApiFlags,
    values: &ValueFlags,
) -> anyhow::Result<ExitCode> {
    let Loaded {
        body,
        expanded,
        included,
    } = values.load(file, Missing::Example)?;
    let inputs = super::local_files::inputs(file, &body, values, &included);
    super::render::check_place(output, &inputs)?;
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
    let accept = if is_jpeg {
        "application/json, image/jpeg;q=0.5"
    } else {
        "application/json, image/png;q=0.5"
    };
    flags
        .run(SpeechUse::of(&body), async |api| {
            let body =
                super::local_files::upload(api, file, serde_json::to_vec(&body)?, false).await?;
            let mut preview = api
                .json(api.post("/v1/preview", body).header("accept", accept))
                .await?;
            locate_warnings(&mut preview, expanded.as_ref());
            add_warnings(&mut preview, expanded.as_ref());
            includes::name_in_warnings(&mut preview, &included);
            for warning in preview["warnings"].as_array().into_iter().flatten() {
                errln!("warning: {}", describe(warning));
            }
            // A server of version 0.2.0 sends none.
            let mut corrections: Vec<AppliedCorrection> =
                serde_json::from_value(preview["corrections"].take()).unwrap_or_default();
            if let Some(expanded) = &expanded {
                corrections = expanded.locate_corrections(corrections);
            }
            for mut correction in corrections {
                included.locate(&mut correction.path, &mut correction.message);
                let line = describe_correction(&correction);
                // An empty standard error means that there is no warning.
                if super::render::is_stdout(output) {
                    errln!("corrected: {line}");
                } else {
                    outln!("corrected: {line}");
                }
            }
            let image = preview["image"].as_str();
            let image = STANDARD.decode(image.context("the response has no image")?)?;
            super::render::create(output)
                .and_then(|mut file| file.write_all(&image))
                .with_context(|| format!("failed to write `{}`", output.display()))?;
            Ok(ExitCode::SUCCESS)
        })
        .map_err(|mut error| {
            if let Some(super::api::ApiError(response)) = error.downcast_mut() {
                super::api::quote_phrase(response, &body);
            }
            includes::name_in_error(blame(error, expanded.as_ref()), &included)
        })
}
