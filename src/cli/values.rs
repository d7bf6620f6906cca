//! `--set`, `--values` and the options of tables. The CLI expands a template itself, so that values can name local files.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use clap::Args;
use framelane_template::{
    Expanded, FilteredRows, Included, Missing, RowOptions, Template, UnfilledFields, Values,
};
use serde_json::{Value, json};

use super::api::{ApiError, describe};
use super::envelope::json_rows;
use super::includes;
use super::local_files::local_path;
use crate::composition::{
    Dialect, Json, Limits, Violation, ViolationCode, Warning, WarningCode, validate_request,
};

/// Values of a template's variables.
#[derive(Debug, Args)]
pub(super) struct ValueFlags {
    /// Value of a template variable; repeatable. Name list fields like `slides.1.photo`, or read a list from CSV, .xlsx or JSON with `days=@prices.csv`. A preview with any value omits the examples of optional variables.
    #[arg(long, value_name = "NAME=VALUE", value_parser = pair)]
    set: Vec<(String, String)>,
    /// JSON file with the values of template variables. Paths in it are relative to it; `--set` overrides it.
    #[arg(long, value_name = "FILE")]
    values: Option<PathBuf>,
    /// Fill a variable or list field from a column, a nested key or expressions, as in `price=AAPL.Close` or `km={{ metres / 1000 }}`; repeatable.
    #[arg(long, value_name = "NAME=COLUMN", value_parser = pair)]
    column: Vec<(String, String)>,
    /// Keep only the input rows for which this holds, as in `status == "Active"`; repeatable. With `LIST=` before it, it applies to that list's file.
    #[arg(long = "where", value_name = "EXPRESSION")]
    conditions: Vec<String>,
    /// Order the input rows by columns or expressions, as in `points desc, name`; repeatable. With `LIST=` before it, it applies to that list's file.
    #[arg(long, value_name = "COLUMN")]
    order_by: Vec<String>,
    /// Keep only this many of the selected rows, or of their groups. With `LIST=` before it, it applies to that list's file.
    #[arg(long, value_name = "COUNT", value_parser = count)]
    limit: Vec<String>,
    /// The key of the rows in a JSON file with several arrays, such as `data.products`. With `LIST=` before it, it applies to that list's file.
    #[arg(long, value_name = "KEY")]
    rows_at: Vec<String>,
    /// The sheet of an .xlsx file. Default: the first visible one with data. With `LIST=` before it, it applies to that list's file.
    #[arg(long, value_name = "NAME")]
    sheet: Vec<String>,
    /// `skip` or `read` the rows that a sheet's filter hides. By default they are an error. With `LIST=` before it, it applies to that list's file.
    #[arg(long, value_name = "skip|read", value_parser = filter_choice)]
    filtered_rows: Vec<String>,
}

/// What the options of a table apply to unless they name a list.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MainTable {
    BatchRows,
    Lists,
}

/// The options of one file.
pub(super) struct TableFlags<'a> {
    pub(super) columns: BTreeMap<String, String>,
    pub(super) condition: Option<String>,
    pub(super) order_by: Option<String>,
    pub(super) limit: Option<usize>,
    pub(super) rows_at: Option<&'a str>,
    pub(super) sheet: Option<&'a str>,
    pub(super) filtered_rows: Option<&'a str>,
}

/// A composition's file, ready to be sent.
pub(super) struct Loaded {
    pub(super) body: Vec<u8>,
    /// `None`: it is no template.
    pub(super) expanded: Option<Expanded>,
    pub(super) included: Included,
}

fn pair(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}

fn count(text: &str) -> Result<String, &'static str> {
    let number = text.rsplit('=').next().unwrap_or_default();
    let is_count = number.parse::<std::num::NonZeroUsize>().is_ok();
    is_count
        .then(|| text.to_owned())
        .ok_or("expected a positive integer")
}

fn filter_choice(text: &str) -> Result<String, &'static str> {
    let choice = text.rsplit('=').next().unwrap_or_default();
    choice.parse::<FilteredRows>().map(|_| text.to_owned())
}

/// Violations as the server would report them.
pub(super) fn invalid(violations: Vec<Violation>) -> anyhow::Error {
    refused(
        None,
        violations
            .into_iter()
            .map(|violation| json!(violation))
            .collect(),
    )
}

/// The same, with the `summary` of a batch's invalid rows.
pub(super) fn refused(summary: Option<&str>, details: Vec<Value>) -> anyhow::Error {
    let message = summary.unwrap_or("Invalid template or values.");
    ApiError(json!({"error": {"code": "validation_failed", "message": message, "details": Value::from(details)}})).into()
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

/// Replaces the tables in `values` with their items. The strings in `shared` may choose the locale.
fn read_tables(
    template: &Template,
    values: &mut Values,
    shared: &Values,
    warnings: &mut Vec<Warning>,
) -> Result<UnfilledFields, Vec<Violation>> {
    let texts = shared.iter().filter(|(_, value)| value.is_string());
    let texts: Values = texts
        .map(|(name, text)| (name.clone(), text.clone()))
        .collect();
    let mut unfilled = UnfilledFields::default();
    let tables = template.read_tables_noting(&[&*values, &texts], warnings, &mut unfilled)?;
    values.extend(tables);
    Ok(unfilled)
}

/// Reads the tables in a row's `values` and resolves its paths, which must stay inside `directory`: spreadsheets come from other people.
pub(super) fn confine(
    template: &Template,
    values: &mut Values,
    shared: &Values,
    directory: &Path,
    warnings: &mut Vec<Warning>,
) -> Result<UnfilledFields, Vec<Violation>> {
    let unfilled = read_tables(template, values, shared, warnings)?;
    for (name, url) in template.urls(values) {
        let Some(path) = url.as_str().and_then(local_path) else {
            continue;
        };
        let problem = match directory.join(&path).canonicalize() {
            Ok(file) if file.starts_with(directory) => {
                *url = file.to_string_lossy().into();
                continue;
            }
            Ok(_) => "it is outside the directory of the rows file".to_owned(),
            Err(error) => error.to_string(),
        };
        let message = format!("failed to read `{}`: {problem}", path.display());
        return Err(vec![Violation {
            path: format!("values.{name}"),
            code: ViolationCode::UnknownReference,
            message,
            suggestion: None,
        }]);
    }
    Ok(unfilled)
}

/// The value of `list` from a file, with absolute paths.
fn read_list(
    template: &Template,
    list: &str,
    file: &Path,
    flags: &TableFlags<'_>,
    shared: &Values,
) -> anyhow::Result<(Values, UnfilledFields)> {
    let bytes = super::table_file::read(file, flags.sheet, flags.filtered_rows)?;
    let directory = std::path::absolute(file)?
        .with_file_name("")
        .canonicalize()?;
    let (mut table, mut warnings) = match json_rows(file, &bytes, flags.rows_at, |_| false)? {
        Some(rows) => (json!({"rows": rows}), Vec::new()),
        None => Template::table_value(list, &bytes).map_err(invalid)?,
    };
    table["columns"] = json!(flags.columns);
    table["where"] = json!(flags.condition);
    table["order_by"] = json!(flags.order_by);
    table["limit"] = json!(flags.limit);
    let mut values = Values::from_iter([(list.to_owned(), table)]);
    let unfilled =
        confine(template, &mut values, shared, &directory, &mut warnings).map_err(invalid)?;
    print_warnings(&warnings);
    Ok((values, unfilled))
}

pub(super) fn print_warnings(warnings: &[Warning]) {
    for warning in warnings {
        errln!("warning: {}", describe(&json!(warning)));
    }
}

impl ValueFlags {
    pub(super) fn is_empty(&self) -> bool {
        self.set.is_empty()
            && self.values.is_none()
            && self.column.is_empty()
            && self.conditions.is_empty()
            && self.order_by.is_empty()
            && self.limit.is_empty()
            && self.rows_at.is_empty()
            && self.sheet.is_empty()
            && self.filtered_rows.is_empty()
    }

    /// The file of `--values`.
    pub(super) fn file(&self) -> Option<&PathBuf> {
        self.values.as_ref()
    }

    /// The lists of `--set LIST=@FILE`.
    fn lists<'t>(&self, template: &'t Template) -> Vec<&'t str> {
        let files = self.set.iter().filter(|(_, text)| text.starts_with('@'));
        files
            .filter_map(|(name, _)| template.list_name(name))
            .collect()
    }

    /// The options for the file of a `list`, or else those that no list takes.
    pub(super) fn table<'a>(
        &'a self,
        template: &Template,
        list: Option<&str>,
        main: MainTable,
    ) -> TableFlags<'a> {
        let lists = self.lists(template);
        let is_main = list.is_some() == (main == MainTable::Lists && !lists.is_empty());
        let own = |text: &'a String| match text.split_once('=') {
            Some((name, rest)) if lists.contains(&name) && !rest.starts_with('=') => {
                (list == Some(name)).then_some(rest)
            }
            _ => is_main.then_some(text.as_str()),
        };
        let columns = self.column.iter().filter(|(name, _)| match list {
            Some(list) => template.has_field(list, name),
            None => !lists.iter().any(|list| template.has_field(list, name)),
        });
        let conditions = self.conditions.iter().filter_map(own).map(str::to_owned);
        let keys = Vec::from_iter(self.order_by.iter().filter_map(own));
        TableFlags {
            columns: columns.cloned().collect(),
            condition: conditions.reduce(|earlier, next| RowOptions::conjunction(&earlier, &next)),
            order_by: (!keys.is_empty()).then(|| keys.join(", ")),
            limit: self
                .limit
                .iter()
                .rev()
                .find_map(own)
                .and_then(|count| count.parse().ok()),
            sheet: self.sheet.iter().rev().find_map(own),
            filtered_rows: self.filtered_rows.iter().rev().find_map(own),
            rows_at: self.rows_at.iter().rev().find_map(own),
        }
    }

    /// The values, with absolute paths, and the fields that their files do not fill.
    pub(super) fn read(
        &self,
        template: &Template,
        main: MainTable,
    ) -> anyhow::Result<(Values, UnfilledFields)> {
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
        let mut files = Vec::new();
        let mut pairs = Vec::new();
        for (name, text) in &self.set {
            match template.list_name(name).zip(text.strip_prefix('@')) {
                Some(file) => files.push(file),
                None => pairs.push((name.clone(), text.clone())),
            }
        }
        template.set_values(&mut values, &pairs).map_err(invalid)?;
        let mut unfilled = UnfilledFields::default();
        for (list, file) in files {
            let (items, own) = read_list(
                template,
                list,
                Path::new(file),
                &self.table(template, Some(list), main),
                &values,
            )?;
            unfilled.extend(own);
            values.extend(items);
            // The pairs have chosen the file's locale, and now override its cells.
            template.set_values(&mut values, &pairs).map_err(invalid)?;
        }
        Ok((anchored(values, Path::new("-")), unfilled))
    }

    /// The composition in `file`, with its expansion if it is a template.
    pub(super) fn load(&self, file: &Path, missing: Missing) -> anyhow::Result<Loaded> {
        let mut body = super::read(file)?;
        // The server reports malformed JSON.
        let mut request = Json::parse(&body).map(Json::into_value).unwrap_or_default();
        let has_include = request.get("include").is_some();
        let included = includes::merge(&mut request, file)?;
        let mut expanded = None;
        if request.is_object() && (!self.is_empty() || Template::is_needed_for(&request)) {
            let expansion = self
                .expanded(request, missing)
                .map_err(|error| includes::name_in_error(error, &included))?;
            body = serde_json::to_vec(expansion.as_request().value())?;
            expanded = Some(expansion);
        } else if has_include {
            body = serde_json::to_vec(&request)?;
        }
        Ok(Loaded {
            body,
            expanded,
            included,
        })
    }

    fn expanded(&self, request: Value, missing: Missing) -> anyhow::Result<Expanded> {
        let template = Template::new(request, Dialect::Native).map_err(invalid)?;
        let unused = self.table(&template, None, MainTable::Lists);
        anyhow::ensure!(
            unused.condition.is_none()
                && unused.limit.is_none()
                && unused.order_by.is_none()
                && unused
                    .rows_at
                    .or(unused.sheet)
                    .or(unused.filtered_rows)
                    .is_none(),
            "--where, --order-by, --limit, --sheet, --filtered-rows and --rows-at need a list that is read with --set LIST=@FILE"
        );
        if let Some(name) = unused.columns.keys().next() {
            anyhow::bail!(
                "--column: `{name}` is no field of a list that is read with --set LIST=@FILE"
            );
        }
        let (values, unfilled) = self.read(&template, MainTable::Lists)?;
        let expanded = expand(&template, &[&values], missing)
            .map_err(|violations| invalid(unfilled.explain(violations)))?
            .with_unfilled(unfilled);
        // The server gets only the expansion, so the template is judged here. A violation is left to it.
        if missing == Missing::Reject
            && !expanded.warnings().is_empty()
            && let Ok(validated) = validate_request(&expanded.as_request(), &Limits::none())
        {
            let failures = expanded.failures(&validated.composition, &[]);
            if !failures.is_empty() {
                return Err(invalid(failures));
            }
        }
        Ok(expanded)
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

/// Gives the server's warnings the paths of the template.
pub(super) fn locate_warnings(response: &mut Value, expanded: Option<&Expanded>) {
    if let (Some(Value::Array(warnings)), Some(expanded)) = (response.get_mut("warnings"), expanded)
    {
        for warning in warnings {
            let own = serde_json::from_value::<Warning>(warning.clone());
            for located in expanded.locate(Vec::from_iter(own)) {
                warning["path"] = located.path.into();
                warning["message"] = located.message.into();
            }
        }
    }
}

/// Adds a template's warnings to the server's. That got the expansion, in which braces are meant as text.
pub(super) fn add_warnings(response: &mut Value, expanded: Option<&Expanded>) {
    if let (Some(Value::Array(warnings)), Some(expanded)) = (response.get_mut("warnings"), expanded)
    {
        let placeholders = [
            WarningCode::PlaceholderIgnored,
            WarningCode::PlaceholderUnfilled,
        ];
        let is_own = |warning: &Value| {
            let mut own = expanded.warnings().iter();
            own.any(|own| warning["code"] == own.code && warning["path"] == own.path)
        };
        warnings.retain(|warning| {
            !is_own(warning)
                && placeholders
                    .iter()
                    .all(|code| warning["code"] != code.as_str())
        });
        for warning in warnings.iter_mut() {
            if warning["code"] == WarningCode::UnitMistaken.as_str() {
                warning["code"] = WarningCode::SuspiciousUnit.as_str().into();
            }
        }
        warnings.splice(
            ..0,
            expanded.warnings().iter().map(|warning| json!(warning)),
        );
    }
}
