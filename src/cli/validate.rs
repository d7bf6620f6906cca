//! `framelane validate`: every violation of a composition, without rendering it.

use std::path::Path;
use std::process::ExitCode;

use framelane_model::template::{Missing, Template};
use serde_json::json;

use super::ConfigFlags;
use super::api::ApiError;
use super::values::ValueFlags;
use crate::composition::{self, Violation, Warning};
use crate::render::text::TextEngine;

fn findings(
    file: &Path,
    flags: &ConfigFlags,
    values: &ValueFlags,
) -> anyhow::Result<(Vec<Violation>, Vec<Warning>)> {
    let settings = flags.load()?;
    let (body, expanded) = match values.load(
        file,
        if values.is_empty() {
            Missing::Sample
        } else {
            Missing::Example
        },
    ) {
        Ok(loaded) => loaded,
        Err(error) => {
            return Ok((
                serde_json::from_value(error.downcast::<ApiError>()?.0["error"]["details"].take())?,
                Vec::new(),
            ));
        }
    };
    let tree = composition::Json::parse(&body)?;
    let (tree, unreadable) = super::local_files::check(file, &tree)?;
    let tree = tree.with_default_dialect(settings.api.dialect);
    let (mut violations, mut warnings) =
        match composition::validate_request(&tree, &crate::app::composition_limits(&settings)) {
            Ok(validated) => {
                let text = TextEngine::with(&crate::roles::fonts::library(&settings).into());
                let validated = validated.with_layout_warnings(&text);
                match validated.violations() {
                    violations if violations.is_empty() => (violations, validated.warnings),
                    violations => (violations, Vec::new()),
                }
            }
            Err(violations) => (violations, Vec::new()),
        };
    violations.extend(unreadable);
    let plain = || {
        super::values::expand(
            &Template::new(tree.value().clone(), settings.api.dialect).ok()?,
            &[],
            Missing::Sample,
        )
        .ok()
    };
    if let Some(expanded) = expanded.or_else(plain) {
        warnings = expanded.locate(warnings);
        warnings.extend_from_slice(expanded.warnings());
        violations = expanded.blame(violations);
    }
    Ok((violations, warnings))
}

pub(super) fn run(
    file: &Path,
    as_json: bool,
    flags: &ConfigFlags,
    values: &ValueFlags,
) -> anyhow::Result<ExitCode> {
    let (violations, warnings) = findings(file, flags, values)?;
    let is_valid = violations.is_empty();
    if as_json {
        outln!(
            "{}",
            json!({"valid": is_valid, "violations": violations, "warnings": warnings})
        );
    } else {
        for violation in &violations {
            outln!("{}: {}", violation.path, violation.message);
        }
        for warning in &warnings {
            outln!("warning: {}: {}", warning.path, warning.message);
        }
        if is_valid {
            outln!("valid");
        }
    }
    Ok(if is_valid {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}
