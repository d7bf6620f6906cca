//! `--set` and `--values`. The CLI expands a template itself, so that values can name local files.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use framelane_model::template::{Expanded, Missing, Template, Values};
use serde_json::{Value, json};

use super::api::ApiError;
use super::local_files::local_path;
use crate::composition::{Dialect, Json, Violation, WarningCode};

/// Values of a template's variables.
#[derive(Debug, Args)]
pub(super) struct ValueFlags {
    /// Value of a template variable; repeatable. Name list fields like `slides.1.photo`.
    #[arg(long, value_name = "NAME=VALUE", value_parser = pair)]
    set: Vec<(String, String)>,
    /// JSON file with the values of template variables. Paths in it are relative to it; `--set` overrides it.
    #[arg(long, value_name = "FILE")]
    values: Option<PathBuf>,
}

fn pair(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}

/// Violations as the server would report them.
pub(super) fn invalid(violations: Vec<Violation>) -> anyhow::Error {
    let details: Vec<Value> = violations
        .into_iter()
        .map(|violation| json!(violation))
        .collect();
    ApiError(json!({"error": {"code": "validation_failed", "message": "Invalid template or values.", "details": details}})).into()
}

/// Expands under limits that only bound memory: the server has its own.
pub(super) fn expand(
    template: &Template,
    values: &[&Values],
    missing: Missing,
) -> Result<Expanded, Vec<Violation>> {
    template.expand(values, missing, 100_000, 256 << 20)
}

/// Makes `url` absolute if it is a path, relative to the directory of `file`.
pub(super) fn anchor(url: &mut Value, file: &Path) {
    let path = url
        .as_str()
        .and_then(local_path)
        .map(|path| file.parent().unwrap_or(Path::new("")).join(path));
    if let Some(path) = path.and_then(|path| std::path::absolute(path).ok()) {
        *url = path.to_string_lossy().into();
    }
}

impl ValueFlags {
    pub(super) fn is_empty(&self) -> bool {
        self.set.is_empty() && self.values.is_none()
    }

    /// The file of `--values`.
    pub(super) fn file(&self) -> Option<&PathBuf> {
        self.values.as_ref()
    }

    /// The values, with absolute paths.
    pub(super) fn read(&self, template: &Template) -> anyhow::Result<Values> {
        let anchored = |mut values: Values, file: &Path| {
            template
                .urls(&mut values)
                .into_iter()
                .for_each(|(_, url)| anchor(url, file));
            values
        };
        let mut values = Values::new();
        if let Some(file) = &self.values {
            let read = Json::parse(&super::read(file)?).map_err(anyhow::Error::from);
            let read = read.and_then(|json| Ok(serde_json::from_value(json.into_value())?));
            values = anchored(
                read.with_context(|| format!("`{}` is not a JSON object", file.display()))?,
                file,
            );
            values.shift_remove("$schema");
        }
        template
            .set_values(&mut values, &self.set)
            .map_err(invalid)?;
        Ok(anchored(values, Path::new("-")))
    }

    /// The composition in `file`, with its expansion if it is a template.
    pub(super) fn load(
        &self,
        file: &Path,
        missing: Missing,
    ) -> anyhow::Result<(Vec<u8>, Option<Expanded>)> {
        let body = super::read(file)?;
        // The server reports malformed JSON.
        let request = Json::parse(&body).map(Json::into_value).unwrap_or_default();
        if !request.is_object() || self.is_empty() && request["variables"].is_null() {
            return Ok((body, None));
        }
        let template = Template::new(request, Dialect::Native).map_err(invalid)?;
        let expanded = expand(&template, &[&self.read(&template)?], missing).map_err(invalid)?;
        Ok((serde_json::to_vec(expanded.json.value())?, Some(expanded)))
    }
}

/// Restates the server's violations of an expanded composition in terms of its template.
pub(super) fn blame(mut error: anyhow::Error, expanded: Option<&Expanded>) -> anyhow::Error {
    if let (Some(ApiError(body)), Some(expanded)) = (error.downcast_mut(), expanded)
        && let Ok(violations) = serde_json::from_value(body["error"]["details"].clone())
    {
        body["error"]["details"] = json!(expanded.blame(violations));
    }
    error
}

/// Adds a template's warnings to the server's. That got the expansion, in which braces are meant as text.
pub(super) fn add_warnings(response: &mut Value, expanded: Option<&Expanded>) {
    if let (Some(Value::Array(warnings)), Some(expanded)) = (response.get_mut("warnings"), expanded)
    {
        warnings.retain(|warning| warning["code"] != WarningCode::PlaceholderIgnored.as_str());
        warnings.splice(
            ..0,
            expanded.warnings().iter().map(|warning| json!(warning)),
        );
    }
}
