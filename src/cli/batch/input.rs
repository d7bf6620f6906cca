//! The template and rows of `framelane batch`, with their local files.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, ensure};
use framelane_composition::capability::SpeechUse;
use framelane_template::{
    Extreme, FileName, Included, InvalidRows, Missing, Packed, Reading, Row, RowOptions, RowSource,
    Spelling, Table, Template, Triage, Values, number_duplicates,
};
use framelane_types::without_bidi_controls;
use serde_json::{Value, json};

use super::paths::{ComputedPaths, written_fields};
use super::{BatchCall, print_warnings};
use crate::cli::api::{ApiError, quote_phrase};
use crate::cli::envelope::json_rows;
use crate::cli::includes;
use crate::cli::local_files::{PLACEHOLDER, check, local_fields, local_path};
use crate::cli::values::{MainTable, anchor, confine, expand, invalid, refused};
use crate::composition::{Dialect, Json, Violation, ViolationCode, Warning, WarningCode};

/// `NAME_MAX` of Linux file systems.
const MAX_NAME_BYTES: usize = 255;

/// A valid template with its rows. All local paths in it are absolute.
pub(super) struct Input {
    request: Value,
    pub(super) included: Included,
    template: Template,
    values: Arc<Values>,
    numbers_duplicates: bool,
    pub(super) table: Table,
    /// One for each row.
    pub(super) outputs: Vec<Output>,
    /// The rows that `--skip-invalid` leaves out.
    pub(super) invalid: InvalidRows,
    /// From reading the rows.
    pub(super) warnings: Vec<Warning>,
}

/// What a row renders.
#[derive(Default)]
pub(super) struct Output {
    /// The row's values, with its computed paths.
    values: Values,
    pub(super) name: String,
    /// Changes with its composition, and with the size or modification time of a local file.
    pub(super) key: String,
    pub(super) files: BTreeSet<PathBuf>,
}

impl Input {
    /// The warnings of a row's render, with the paths of the template.
    pub(super) fn located_warnings(&self, row: usize, render: &Value) -> Vec<Value> {
        let mut render = render.clone();
        if render["warnings"][0].is_object() {
            let expanded = expand(
                &self.template,
                &[&self.outputs[row].values],
                Missing::Reject,
            );
            crate::cli::values::locate_warnings(&mut render, expanded.ok().as_ref());
            includes::name_in_warnings(&mut render, &self.included);
        }
        render["warnings"].as_array().cloned().unwrap_or_default()
    }

    /// The error of a row's failed render.
    pub(super) fn error(&self, row: usize, render: &Value) -> String {
        let mut render = render.clone();
        if let Ok(expanded) = expand(
            &self.template,
            &[&self.outputs[row].values],
            Missing::Reject,
        ) {
            quote_phrase(&mut render, expanded.json.value());
        }
        ApiError(render).to_string()
    }

    /// The name of each row's subtitle file. Empty if the template requests none.
    pub(super) fn caption_names(&self) -> Vec<String> {
        if !crate::cli::captions::are_requested(&self.request) {
            return Vec::new();
        }
        let names = Vec::from_iter(self.outputs.iter().enumerate().map(|(row, output)| {
            let (stem, _) = output.name.rsplit_once('.').unwrap_or_default();
            FileName {
                row,
                stem: stem.to_owned(),
                extension: "srt".to_owned(),
            }
        }));
        // Outputs in different formats can share a stem.
        let stems = number_duplicates(&names);
        names
            .iter()
            .map(|name| format!("{}.srt", stems.get(&name.row).unwrap_or(&name.stem)))
            .collect()
    }

    pub(super) fn read(call: &BatchCall) -> anyhow::Result<Self> {
        let request = Json::parse(&crate::cli::read(&call.template)?);
        let mut request = request
            .with_context(|| format!("`{}` is not valid JSON", call.template.display()))?
            .into_value();
        let included = includes::merge(&mut request, &call.template)?;
        let template = Template::new(request.clone(), Dialect::Native)
            .map_err(|found| includes::name_in_error(invalid(found), &included))?;
        each_url(&mut request, &template, &mut |url| {
            anchor(url, &call.template);
        });
        let template = Template::new(request.clone(), Dialect::Native).map_err(invalid)?;
        let values = Arc::new(call.values.read(&template, MainTable::BatchRows)?.0);
        let reading = read_rows(call, &template, &values)?;
        if reading.excluded > 0 {
            let flags = call.values.table(&template, None, MainTable::BatchRows);
            let cause = if flags.limit.is_some() {
                "the selection"
            } else {
                "--where"
            };
            errln!("{cause} excludes {} of the input rows", reading.excluded);
        }
        let (mut table, mut warnings) = reading.parsed.into_table();
        warnings.extend(overridden(&values, &table, &reading.invalid));
        let directory = std::path::absolute(&call.rows)?
            .with_file_name("")
            .canonicalize()?;
        let paths =
            ComputedPaths::extract(&mut request, &call.template, &values).map_err(invalid)?;
        let template = Template::new(request.clone(), Dialect::Native).map_err(invalid)?;
        let template = template.with_shared(Arc::clone(&values));
        let mut triage = Triage::default();
        triage.invalid = reading.invalid;
        triage.skips_invalid = call.skip_invalid;
        let mut outputs = Vec::from_iter((0..table.rows.len()).map(|index| Output {
            name: table.label(index),
            ..Output::default()
        }));
        for (index, slot) in outputs.iter_mut().enumerate() {
            if triage.is_decided() || triage.invalid.contains(index) {
                continue;
            }
            let row = &mut table.rows[index];
            match confine(
                &template,
                &mut row.values,
                &values,
                &directory,
                &mut warnings,
            )
            .and_then(|_| paths.complete(&row.values, &values))
            .and_then(|own| output(&template, own, slot.name.clone()))
            {
                Ok(output) => *slot = output,
                Err(found) => {
                    let mut found = Vec::from_iter(found.into_iter().map(|one| paths.blame(one)));
                    for one in &mut found {
                        included.locate(&mut one.path, &mut one.message);
                    }
                    triage.reject(
                        (index, &table.rows[index]),
                        found,
                        &template,
                        &table,
                        table.rows.iter(),
                    );
                }
            }
        }
        if let Some(refusal) = triage.refusal(outputs.len()) {
            print_warnings(&warnings);
            let details = refusal.violations.iter().map(|one| json!(one));
            return Err(refused(refusal.summary.as_deref(), details.collect()));
        }
        Ok(Self {
            request,
            included,
            template,
            values,
            numbers_duplicates: call.number_duplicates,
            table,
            outputs,
            invalid: triage.invalid,
            warnings,
        })
    }

    /// The indices of the rows that are not known to be invalid.
    pub(super) fn valid_rows(&self) -> Vec<usize> {
        (0..self.outputs.len())
            .filter(|index| !self.invalid.contains(*index))
            .collect()
    }

    /// Numbers duplicates among all valid rows, so that a file's name does not depend on which rows are submitted.
    pub(super) fn number_outputs(&mut self) {
        let names = Vec::from_iter(self.valid_rows().into_iter().map(|row| {
            let (stem, extension) = self.outputs[row].name.rsplit_once('.').unwrap_or_default();
            FileName {
                row,
                stem: stem.to_owned(),
                extension: extension.to_owned(),
            }
        }));
        let stems = number_duplicates(&names);
        for name in names {
            if let Some(stem) = stems.get(&name.row) {
                self.outputs[name.row].name = format!("{stem}.{}", name.extension);
            }
        }
    }

    /// The speech engines that any row may use. Values cannot add fields to the template.
    pub(super) fn speech_use(&self) -> SpeechUse {
        SpeechUse::of(&self.request)
    }

    /// The body of a batch of `rows`. Local files that are not among `uploads` become a URL that is never fetched.
    pub(super) fn body(&self, rows: &[usize], uploads: &BTreeMap<PathBuf, Value>) -> Value {
        let mut replace = |url: &mut Value| {
            if let Some(path) = url.as_str().and_then(local_path) {
                *url = uploads.get(&path).cloned().unwrap_or(PLACEHOLDER.into());
            }
        };
        let mut request = self.request.clone();
        each_url(&mut request, &self.template, &mut replace);
        let replaced = |values: &Values| {
            let mut values = values.clone();
            self.template
                .urls(&mut values)
                .into_iter()
                .for_each(|(_, url)| replace(url));
            values
        };
        let rows: Vec<_> = rows
            .iter()
            .map(|index| replaced(&self.outputs[*index].values))
            .collect();
        json!({
            "render_request": request,
            "values": replaced(&self.values),
            "rows": rows,
            "number_duplicates": self.numbers_duplicates,
        })
    }

    /// The request for one row by itself: the template, with the values that the row has in a batch.
    pub(super) fn single(&self, index: usize, uploads: &BTreeMap<PathBuf, Value>) -> Value {
        let mut batch = self.body(&[index], uploads);
        let mut request = batch["render_request"].take();
        let mut merged = Values::new();
        for values in [
            request["values"].take(),
            batch["values"].take(),
            batch["rows"][0].take(),
        ] {
            if let Value::Object(values) = values {
                merged.extend(self.template.without_absent(values));
            }
        }
        request["values"] = merged.into();
        request
    }

    pub(super) fn extremes(&self, rows: &[usize]) -> Vec<Extreme> {
        let rows = rows
            .iter()
            .filter(|index| !self.invalid.contains(**index))
            .map(|index| (*index, &self.table.rows[*index].values));
        self.template.extremes(rows)
    }

    /// Creates the directory for the files `names`, none of which may be an input.
    pub(super) fn create_directory(
        &self,
        call: &BatchCall,
        directory: &Path,
        names: impl Iterator<Item = String>,
    ) -> anyhow::Result<()> {
        std::fs::create_dir_all(directory)
            .with_context(|| format!("failed to create `{}`", directory.display()))?;
        let included = includes::files(&self.included, &call.template);
        let files: BTreeSet<_> = self
            .outputs
            .iter()
            .flat_map(|output| &output.files)
            .chain([&call.template, &call.rows])
            .chain(call.values.file())
            .chain(&included)
            .collect();
        let inputs: BTreeSet<_> = files
            .into_iter()
            .filter_map(|file| file.canonicalize().ok())
            .collect();
        for name in names {
            let is_input = directory
                .join(&name)
                .canonicalize()
                .is_ok_and(|file| inputs.contains(&file));
            ensure!(
                !is_input,
                "the output `{name}` would overwrite an input; choose another directory"
            );
        }
        Ok(())
    }
}

/// Warnings for the values of `--set` and `--values` that every row replaces with another.
fn overridden(shared: &Values, table: &Table, invalid: &InvalidRows) -> Vec<Warning> {
    let readable = (0..table.rows.len()).filter(|index| !invalid.contains(*index));
    let rows = Vec::from_iter(readable.map(|index| &table.rows[index]));
    let is_replaced = |(name, value): &(&String, &Value)| {
        let is_other = |own: &Value| !own.is_null() && own != "" && own != *value;
        !rows.is_empty()
            && rows
                .iter()
                .all(|row| row.values.get(*name).is_some_and(is_other))
    };
    shared.iter().filter(is_replaced).map(|(name, _)| {
        let message = format!("every row has its own {name}, which takes precedence; to replace it, write --column '{name}={{{{ \"VALUE\" }}}}'");
        Warning::of(format!("values.{name}"), WarningCode::SuspiciousValue, message)
    }).collect()
}

fn read_rows(
    call: &BatchCall,
    template: &Template,
    shared: &Values,
) -> anyhow::Result<Reading<Vec<Row>>> {
    let flags = call.values.table(template, None, MainTable::BatchRows);
    let bytes = crate::cli::table_file::read(&call.rows, flags.sheet, flags.filtered_rows)?;
    let mut options = RowOptions::new(call.group_by.as_deref(), flags.columns);
    options.condition = flags.condition;
    options.order_by = flags.order_by;
    options.limit = flags.limit;
    let is_read = |key: &str| template.has_variable(key) || options.names_column(key);
    let rows = json_rows(&call.rows, &bytes, flags.rows_at, is_read)?;
    let rows = rows.map(Packed::of_array).transpose().map_err(invalid)?;
    let source = rows.as_ref().map_or(
        RowSource::Text(&bytes, call.charset.as_deref()),
        RowSource::Json,
    );
    Reading::of(source, template, shared, &options).map_err(invalid)
}

/// Visits the URLs that the template itself has: in media fields, defaults and its own `values`.
fn each_url(request: &mut Value, template: &Template, visit: &mut impl FnMut(&mut Value)) {
    for field in written_fields(request) {
        if field.spelling == Spelling::Literal {
            visit(field.value);
        }
    }
    if let Some(Value::Object(values)) = request.get_mut("values") {
        template
            .urls(values)
            .into_iter()
            .for_each(|(_, url)| visit(url));
    }
    each_default_url(request.get_mut("variables"), &[], template, visit);
}

/// Visits the URLs in the defaults of `declarations`, which are the fields of the innermost of `lists`.
fn each_default_url(
    declarations: Option<&mut Value>,
    lists: &[&str],
    template: &Template,
    visit: &mut impl FnMut(&mut Value),
) {
    for (name, variable) in declarations
        .and_then(Value::as_object_mut)
        .into_iter()
        .flatten()
    {
        // Each default is visited as a value of its variable.
        if let Some(default) = variable.get_mut("default") {
            let mut values = Values::from_iter([(name.clone(), default.take())]);
            for &list in lists.iter().rev() {
                values = Values::from_iter([(list.to_owned(), json!([values]))]);
            }
            template
                .urls(&mut values)
                .into_iter()
                .for_each(|(_, url)| visit(url));
            let mut item = Value::Object(values);
            for &list in lists {
                item = item[list][0].take();
            }
            *default = item[name].take();
        }
        let lists = [lists, &[name.as_str()]].concat();
        each_default_url(variable.get_mut("fields"), &lists, template, visit);
    }
}

fn output(template: &Template, values: Values, label: String) -> Result<Output, Vec<Violation>> {
    let expanded = expand(template, &[&values], Missing::Reject)?;
    let mut composition = expanded.json.value().clone();
    let fields = local_fields(&mut composition, Path::new(""));
    // All paths that the CLI has found or computed are absolute.
    if let Some(field) = fields.iter().find(|field| field.file.is_relative()) {
        return Err(vec![Violation {
            path: expanded.origin(&field.name).0,
            code: ViolationCode::UnsupportedCombination,
            message: format!(
                "a batch cannot upload `{}`, because a definition builds the path from its own names; \
                 build it in the use's values, for a parameter of the type url",
                field.file.display()
            ),
            suggestion: None,
        }]);
    }
    let unreadable = check(Path::new(""), &expanded.json)
        .map(|(_, unreadable)| unreadable)
        .unwrap_or_default();
    if !unreadable.is_empty() {
        return Err(expanded.blame(unreadable));
    }
    let files: BTreeSet<_> = fields
        .into_iter()
        .filter(|field| field.is_used)
        .map(|field| field.file)
        .collect();
    let versions: Vec<_> = files
        .iter()
        .filter_map(|file| file.metadata().ok())
        .map(|file| (file.len(), file.mtime(), file.mtime_nsec()))
        .collect();
    let stem = composition["output_filename"]
        .as_str()
        .map_or(label, without_bidi_controls);
    let name = format!(
        "{stem}.{}",
        composition["output_format"].as_str().unwrap_or("mp4")
    );
    if name.len() > MAX_NAME_BYTES {
        return Err(expanded.blame(vec![Violation {
            path: "output_filename".to_owned(),
            code: ViolationCode::LimitExceeded,
            message: format!(
                "the file name has {} bytes, and file systems allow {MAX_NAME_BYTES}",
                name.len()
            ),
            suggestion: None,
        }]));
    }
    Ok(Output {
        values,
        name,
        key: crate::store::digest(json!([composition, versions]).to_string().as_bytes())
            .to_string(),
        files,
    })
}
