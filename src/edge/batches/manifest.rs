//! Streams a batch's manifest, a few rows at a time.

use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, Bytes};
use cluster::model::NewBatch;
use cluster::state::RenderBatch;
use futures::future::try_join_all;
use futures::stream::{self, BoxStream};
use futures::{StreamExt as _, TryStreamExt as _};
use serde_json::{Value, json};

use super::CONCURRENT_ROWS;
use super::inputs::{Excerpt, Reader};
use super::read::{latest_status, row_of, status_name};
use super::stored::{Index, Part};
use crate::context::Edge;
use crate::describe::warnings;
use crate::error::ApiError;
use crate::memory::until_sent;
use crate::passwords::{Passwords, SecretVariables};
use crate::pool::detached;
use crate::signing::FilePart;
use crate::template::{Document, Row, Table, Values, manifest_line};

/// Bytes of input after which a chunk ends.
const CHUNK_BYTES: usize = 64 << 10;

/// The cells of [`Table::MANIFEST_COLUMNS`].
pub(super) type Results = [Value; 8];

type Adjust = dyn Fn(u32, &mut Results) -> Result<(), ApiError> + Send + Sync;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    Csv,
    Json,
}

pub(super) struct Manifest {
    pub(super) edge: Edge,
    pub(super) batch: Arc<RenderBatch>,
    pub(super) format: Format,
    pub(super) passwords: Passwords,
    /// The validity of the URLs. Without it, they are empty.
    pub(super) ttl: Option<Duration>,
    /// Changes the results of the row at an index, or ends the manifest.
    pub(super) adjust: Box<Adjust>,
}

impl Manifest {
    /// Its bytes. An error after the first rows breaks the connection, so that a partial manifest does not look complete.
    pub(super) async fn open(self) -> Result<BoxStream<'static, io::Result<Bytes>>, ApiError> {
        let index = self.edge.index(self.batch.new.id).await?;
        let mut chunks = chunks(&index, self.batch.new.rows).into_iter();
        let secrets = secret_variables(&self.edge, &self.batch.new, self.passwords).await?;
        let secrets = Arc::new(secrets);
        let manifest = Arc::new(self);
        let chunk = move |rows| Arc::clone(&manifest).chunk(rows, Arc::clone(&secrets));
        let first = chunk(chunks.next().unwrap_or_default()).await?;
        let rest = stream::iter(chunks).then(move |rows| detached(chunk(rows)));
        let bodies = stream::iter([Ok::<_, ApiError>(first)]).chain(rest);
        Ok(bodies
            .map_err(|error| io::Error::other(error.reason()))
            .map_ok(|body| body.into_data_stream().map_err(io::Error::other))
            .try_flatten()
            .boxed())
    }

    async fn chunk(
        self: Arc<Self>,
        rows: Range<u32>,
        secrets: Arc<SecretVariables>,
    ) -> Result<Body, ApiError> {
        let edge = &self.edge;
        let new = &self.batch.new;
        let parts = Vec::from_iter(
            rows.clone()
                .flat_map(|row| [Part::Row(row), Part::Errors(row)])
                .chain([Part::Columns]),
        );
        let input = edge.excerpt(new.id, Reader::Request, parts).await?;
        let reads = Vec::from_iter(
            rows.clone()
                .map(|row| results(edge, &self.batch, row, self.ttl)),
        );
        let results = try_join_all(reads).await?;
        let manifest = Arc::clone(&self);
        let write = move || {
            let text = manifest.lines(&input, rows, results, &secrets)?;
            Ok::<_, ApiError>(until_sent(input.memory, text.len(), Body::from(text)))
        };
        edge.reads.run(&new.workspace, write).await?
    }

    fn lines(
        &self,
        input: &Excerpt,
        rows: Range<u32>,
        results: Vec<Results>,
        secrets: &SecretVariables,
    ) -> Result<Vec<u8>, ApiError> {
        let table = Table {
            columns: input.parse(Part::Columns)?,
            rows: Vec::new(),
        };
        let is_last = rows.end == self.batch.new.rows;
        let mut text = Vec::<u8>::new();
        if self.format == Format::Csv && rows.start == 0 {
            text = csv_header(&table);
        }
        for (index, mut results) in rows.zip(results) {
            if let Some(errors) = input.parse::<Option<Vec<Value>>>(Part::Errors(index))? {
                let lines = errors.into_iter().map(|mut error| {
                    secrets.mask_finding(&mut error);
                    let [path, message, code] = ["path", "message", "code"]
                        .map(|field| error[field].as_str().unwrap_or_default());
                    format!("{path}: {message} [{code}]")
                });
                let [.., error] = &mut results;
                *error = Vec::from_iter(lines).join("; ").into();
            }
            (self.adjust)(index, &mut results)?;
            let row: Option<Row> = input.parse(Part::Row(index))?;
            let row = row.unwrap_or_default();
            let mut cells = table.cells(&row);
            secrets.mask_cells(row.values, &mut cells);
            cells.extend(
                Table::MANIFEST_COLUMNS
                    .map(str::to_owned)
                    .into_iter()
                    .zip(results),
            );
            for (_, cell) in &mut cells {
                self.passwords.apply(cell);
            }
            text.extend(match self.format {
                Format::Csv => manifest_line(cells.into_iter().map(|(_, cell)| cell)),
                Format::Json => {
                    let before = if index == 0 { "[" } else { ",\n" };
                    format!("{before}{}", manifest_object(cells.into_iter())).into_bytes()
                }
            });
        }
        if self.format == Format::Json && is_last {
            text.push(b']');
        }
        Ok(text)
    }
}

/// The variables of a batch's template whose values a response masks.
pub(super) async fn secret_variables(
    edge: &Edge,
    batch: &NewBatch,
    passwords: Passwords,
) -> Result<SecretVariables, ApiError> {
    if passwords == Passwords::Whole {
        return Ok(SecretVariables::default());
    }
    let input = edge
        .excerpt(batch.id, Reader::Request, vec![Part::Document])
        .await?;
    let find = move || {
        let document: Document = input.parse(Part::Document)?;
        Ok::<_, ApiError>(SecretVariables::of(&document.render_request))
    };
    edge.reads.run(&batch.workspace, find).await?
}

/// The rows of each chunk. A line has every column, also those that its row lacks.
fn chunks(index: &Index, rows: u32) -> Vec<Range<u32>> {
    let columns = index.range(Part::Columns).len();
    let mut chunks = Vec::new();
    let mut start = 0_u32;
    let mut bytes = 0;
    for row in 0..rows {
        let chunk = start..row + 1;
        bytes += columns + index.range(Part::Row(row)).len();
        if bytes >= CHUNK_BYTES || chunk.len() == CONCURRENT_ROWS || chunk.end == rows {
            start = chunk.end;
            bytes = 0;
            chunks.push(chunk);
        }
    }
    chunks
}

/// A row of the JSON manifest. Of columns with the same name, the earlier one gets the prefix `input_`.
fn manifest_object(cells: impl Iterator<Item = (String, Value)>) -> Value {
    let mut object = Values::new();
    for (name, cell) in cells {
        if let Some(earlier) = object.insert(name.clone(), cell)
            && !name.is_empty()
        {
            object.entry(format!("input_{name}")).or_insert(earlier);
        }
    }
    object.into()
}

/// The BOM and the header line of a CSV manifest.
fn csv_header(table: &Table) -> Vec<u8> {
    let names = table
        .cells(&Row::default())
        .into_iter()
        .map(|(name, _)| name.into());
    let header = manifest_line(names.chain(Table::MANIFEST_COLUMNS.map(Value::from)));
    ["\u{feff}".as_bytes(), &header].concat()
}

async fn results(
    edge: &Edge,
    batch: &RenderBatch,
    index: u32,
    ttl: Option<Duration>,
) -> Result<Results, ApiError> {
    let (id, status) = row_of(batch, index);
    let mut cells: Results = Default::default();
    let [row, render, state, url, thumbnail, sha256, notes, error] = &mut cells;
    (*row, *render, *state) = (
        json!(index + 1),
        json!(id.map(|id| id.to_string())),
        json!(status_name(batch, index, status)),
    );
    if let Some(job) = id.and_then(|id| edge.state().jobs.get(&id).cloned()) {
        let details = edge.details(&job).await.whole()?;
        let lines: Vec<_> = warnings(&details)
            .iter()
            .map(|warning| format!("{} [{}]", warning.message, warning.code))
            .collect();
        (*state, *notes) = (
            json!(latest_status(status, &job).name()),
            json!((!lines.is_empty()).then(|| lines.join("; "))),
        );
        *error = json!(
            job.error
                .as_ref()
                .or(job.delivery_error())
                .map(|error| format!("{} [{}]", error.message, error.code))
        );
        if let Some(artifact) = &job.artifact {
            *sha256 = artifact.object.sha256.to_string().into();
            let Some(ttl) = ttl else {
                return Ok(cells);
            };
            let files = [(url, FilePart::Output), (thumbnail, FilePart::Thumbnail)];
            let kept = if edge.keeps_files_of(&job) {
                1 + usize::from(artifact.thumbnail.is_some())
            } else {
                0
            };
            for (cell, part) in files.into_iter().take(kept) {
                *cell = edge
                    .link_for(ttl, &job, artifact, part, &details)
                    .await?
                    .url
                    .into();
            }
        }
    }
    Ok(cells)
}
