//! `framelane validate`: every violation of a composition, without rendering it.

use std::path::Path;
use std::process::ExitCode;

use framelane_template::{Expanded, Missing, Template};
use serde_json::json;

use super::ConfigFlags;
use super::api::ApiError;
use super::values::{Loaded, ValueFlags};
use crate::composition::{self, Violation, Warning};
use crate::render::text::TextEngine;

fn findings(
    file: &Path,
    flags: &ConfigFlags,
    values: &ValueFlags,
) -> anyhow::Result<(Vec<Violation>, Vec<Warning>)> {
    let settings = flags.load()?;
    let Loaded {
        body,
        expanded,
        included,
    } = match values.load(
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
    let limits = crate::app::composition_limits(&settings);
    let validated = composition::validate_request(&tree, &limits).map(|validated| {
        let text = TextEngine::with(&crate::roles::fonts::library(&settings).into());
        framelane_timeline::with_layout_warnings(validated, &text)
    });
    let plain = || {
        super::values::expand(
            &Template::new(tree.value().clone(), settings.api.dialect).ok()?,
            &[],
            Missing::Sample,
        )
        .ok()
    };
    let expanded = expanded.or_else(plain);
    let expanded = expanded.unwrap_or_else(|| Expanded::verbatim(tree.into_owned(), Vec::new()));
    let (mut violations, mut warnings) = match validated {
        Ok(composition::Validated {
            mut composition,
            warnings,
            ..
        }) => {
            // The body allows what only looks like a literal.
            let stated = serde_json::from_value(expanded.json.value()["allow"].clone());
            composition.allow = stated.unwrap_or_default();
            let failures = expanded.failures(&composition, &warnings);
            let violations = [failures, expanded.blame(unreadable)].concat();
            (violations, expanded.all_warnings(&composition, warnings))
        }
        Err(violations) => (
            expanded.blame([violations, unreadable].concat()),
            expanded.warnings().to_vec(),
        ),
    };
    warnings.retain(|warning| !warning.fails);
    for violation in &mut violations {
        included.locate(&mut violation.path, &mut violation.message);
    }
    for warning in &mut warnings {
        included.locate(&mut warning.path, &mut warning.message);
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
