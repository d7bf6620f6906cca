//! The files of a batch's archive: the manifest, then the output and subtitle file of each completed row.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use cluster::model::{Artifact, JobId, JobStatus, ObjectRef, without_bidi_controls};
use cluster::state::{Job, RenderBatch};
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};

use super::OnExpired;
use super::zip::Entry;
use crate::batches::manifest::{Format, Manifest, Results};
use crate::batches::read::{completed_rows, row_of};
use crate::batches::{CONCURRENT_ROWS, object};
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::passwords::Passwords;
use crate::renders::expired;
use crate::store::keys;
use crate::template::{FileName, number_duplicates};

/// The longest file name on common file systems.
const MAX_NAME_BYTES: usize = 255;
/// Characters that Windows forbids in a file name. In a ZIP archive, a colon also ends a drive name.
const FORBIDDEN: [char; 9] = ['/', '\\', ':', '*', '?', '"', '<', '>', '|'];

/// The output of a completed row, or its subtitle file.
struct Output {
    job: Arc<Job>,
    object: ObjectRef,
    name: FileName,
}

impl Output {
    /// The output of the row at `index`, unless it has expired, was purged or is missing from the store.
    async fn find(edge: Edge, id: JobId, index: u32, rows: u32) -> Result<Option<Self>, ApiError> {
        let Some(job) = edge.render_with_output(id).await? else {
            return Ok(None);
        };
        let Some(artifact) = &job.artifact else {
            return Ok(None);
        };
        let name = portable_name(id, artifact, index, rows);
        let object = artifact.object.clone();
        Ok(Some(Self { job, object, name }))
    }

    /// Its subtitle file, with the same stem.
    fn captions(&self) -> Option<Self> {
        Some(Self {
            job: Arc::clone(&self.job),
            object: keys::captions_of(&self.object)?,
            name: FileName {
                extension: "srt".to_owned(),
                ..self.name.clone()
            },
        })
    }

    fn file_name(&self) -> String {
        format!("{}.{}", self.name.stem, self.name.extension)
    }

    /// Its entry, which fails if the output has expired or was purged since it was found.
    fn entry(&self, edge: &Edge) -> Entry {
        let content = if edge.keeps_files_of(&self.job) {
            object::read(Arc::clone(&edge.parts.store), self.object.clone())
                .map_err(ApiError::from)
                .boxed()
        } else {
            stream::iter([Err(expired())]).boxed()
        };
        let id = self.job.id;
        Entry {
            name: self.file_name(),
            modified: self.job.finished_at.unwrap_or(self.job.submitted_at),
            content: content
                .map_err(move |error| io::Error::other(format!("{id}: {}", error.reason())))
                .boxed(),
        }
    }
}

/// Whether Windows takes a file for a device, whatever its extension.
fn is_device(name: &str) -> bool {
    let base = name.split('.').next().unwrap_or_default();
    matches!(
        base.trim_end().to_ascii_uppercase().as_bytes(),
        b"CON"
            | b"PRN"
            | b"AUX"
            | b"NUL"
            | [b'C', b'O', b'M', b'0'..=b'9']
            | [b'L', b'P', b'T', b'0'..=b'9']
    )
}

/// An output's name as common file systems accept it. The default name gets the row number, so that files sort by row.
/// So does a name that has to change: it then stays distinct, whichever other rows have expired.
fn portable_name(id: JobId, artifact: &Artifact, index: u32, rows: u32) -> FileName {
    let name = artifact.filename.as_str();
    let (stem, extension) = name.rsplit_once('.').unwrap_or((name, ""));
    let is_portable = name.len() <= MAX_NAME_BYTES && !name.contains(FORBIDDEN) && !is_device(name);
    let mut stem = without_bidi_controls(stem).replace(FORBIDDEN, "_");
    if !is_portable || stem == id.to_string() {
        let width = rows.to_string().len();
        stem = format!("{:0width$}-{stem}", index + 1);
    }
    let max_bytes = MAX_NAME_BYTES.saturating_sub(extension.len() + 1);
    stem.truncate(stem.floor_char_boundary(max_bytes));
    FileName {
        row: index as usize,
        stem,
        extension: extension.to_owned(),
    }
}

/// The files with distinct names.
fn numbered(mut files: BTreeMap<usize, Output>) -> BTreeMap<usize, Output> {
    let names = Vec::from_iter(files.values().map(|file| file.name.clone()));
    for (index, stem) in number_duplicates(&names) {
        if let Some(file) = files.get_mut(&index) {
            file.name.stem = stem;
        }
    }
    files
}

/// The contents of an archive. They are fixed before its first byte, so that the manifest matches the files.
pub(super) struct Contents {
    edge: Edge,
    batch: Arc<RenderBatch>,
    /// By row index.
    outputs: BTreeMap<usize, Output>,
    /// Their subtitle files.
    captions: BTreeMap<usize, Output>,
}

impl Contents {
    /// Finds the outputs of a finished batch, except those of erased rows.
    ///
    /// # Errors
    /// 410 if the input is gone, or if an output is and `on_expired` does not skip it; 503 if the store is unavailable.
    pub(super) async fn of(
        edge: &Edge,
        batch: &Arc<RenderBatch>,
        on_expired: OnExpired,
    ) -> Result<Self, ApiError> {
        let input = edge.index(batch.new.id).await?;
        let mut completed = completed_rows(batch);
        // The erasure of an inherited row does not change this batch's input.
        let state = edge.state();
        completed.retain(|(row, job)| !input.is_erased(*row) && !state.is_erased(*job));
        let mut found = stream::iter(completed.clone())
            .map(|(index, id)| Output::find(edge.clone(), id, index, batch.new.rows))
            .buffered(CONCURRENT_ROWS);
        let mut outputs = BTreeMap::new();
        for (index, id) in completed {
            if let Some(output) = found.try_next().await?.flatten() {
                outputs.insert(index as usize, output);
            } else if on_expired == OnExpired::Reject {
                let message = format!(
                    "Cannot download the batch: the output of row {} ({id}) has expired or was deleted. \
                     Request a download with skip_expired=true for the remaining outputs.",
                    index + 1
                );
                return Err(ApiError::new(Code::ArtifactExpired, message));
            }
        }
        // Names that differed in the batch can be equal once they are portable.
        let number = move || {
            let outputs = numbered(outputs);
            let captions = outputs
                .iter()
                .filter_map(|(index, output)| Some((*index, output.captions()?)));
            // Outputs in different formats can share a stem.
            let captions = numbered(captions.collect());
            (outputs, captions)
        };
        let (outputs, captions) = edge.reads.run(&batch.new.workspace, number).await?;
        Ok(Self {
            edge: edge.clone(),
            batch: Arc::clone(batch),
            outputs,
            captions,
        })
    }

    /// The archive's entries.
    pub(super) async fn entries(self) -> Result<BoxStream<'static, Entry>, ApiError> {
        let contents = Arc::new(self);
        let shared = Arc::clone(&contents);
        let batch = Arc::clone(&contents.batch);
        let manifest = Manifest {
            edge: contents.edge.clone(),
            batch: Arc::clone(&batch),
            format: Format::Csv,
            // A `read` key can get the archive's URL.
            passwords: Passwords::Masked,
            ttl: None,
            adjust: Box::new(move |index, results| {
                shared.name_file(index, results);
                Ok(())
            }),
        };
        let manifest = Entry {
            content: manifest.open().await?,
            name: "manifest.csv".to_owned(),
            modified: batch.finished_at.unwrap_or(batch.created_at),
        };
        let outputs = (0..batch.new.rows as usize)
            .flat_map(move |index| {
                [&contents.outputs, &contents.captions]
                    .map(|files| Some(files.get(&index)?.entry(&contents.edge)))
            })
            .flatten();
        Ok(stream::iter(std::iter::once(manifest).chain(outputs)).boxed())
    }

    /// As in the CLI's manifest, `render_url` is the file's name.
    fn name_file(&self, index: u32, results: &mut Results) {
        let [_row, _id, _status, url, .., error] = results;
        let (_, status) = row_of(&self.batch, index);
        if let Some(output) = self.outputs.get(&(index as usize)) {
            *url = output.file_name().into();
        } else if status == JobStatus::Completed {
            let gone = expired();
            *error = format!("{} [{}]", gone.reason(), gone.code().as_str()).into();
        }
    }
}
