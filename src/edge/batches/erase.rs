//! Erases a row of a finished batch. A new input without its cells replaces the old one, whose deletion is queued by the same
//! commit.

use std::sync::Arc;

use bytes::Bytes;
use cluster::State;
use cluster::command::{Command, InputReplacement, Outcome, Rejection};
use cluster::model::{BatchId, JobId, NewBatch, ObjectKey};
use cluster::state::{Job, RenderBatch};

use super::Details;
use super::create::keys_of;
use super::stored::{subject, without_rows};
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::projects::{encode, lost, read_error};
use crate::renders::finish_purge;
use crate::store::job_objects::JobObject;
use crate::store::{ObjectStore, StoreError, keys};

/// Purges a render and erases its row.
pub(crate) async fn erase_row(edge: &Edge, job: &Job) -> Result<(), ApiError> {
    let origin = edge.state().library.origins.get(&job.id).copied();
    let Some((id, row)) = origin.and_then(|origin| origin.batch) else {
        let message =
            "Cannot erase the row: the render belongs to no batch. Purge it without `erase_row`.";
        return Err(ApiError::new(Code::InvalidState, message));
    };
    if edge.state().library.open_batches.contains_key(&id) {
        let message = format!(
            "Cannot erase the row: {id} is unfinished. Cancel it or wait for it to finish."
        );
        return Err(ApiError::new(Code::InvalidState, message));
    }
    let turn = edge.memory.erasures.take(&job.workspace, 1).await;
    let render = job.id;
    let outcome = match edge
        .with_input(id, |batch| replace_input(edge, batch, row, render))
        .await
    {
        // The render's record may have cells even so.
        Err(_) if edge.batch_with_input(id).is_err() => {
            let command = Command::EraseRow {
                job: render,
                workspace: job.workspace.clone(),
                replacement: None,
            };
            edge.propose(command).await?
        }
        Err(error) if error.code() == Code::ArtifactExpired => {
            let remedy = " Nothing was purged. Purge the batch, then erase the row again.";
            return Err(error.reworded(|message| message.push_str(remedy)));
        }
        outcome => outcome?,
    };
    if outcome == Outcome::Accepted {
        edge.once(|state| state.is_erased(render).then_some(()))
            .await?;
    }
    drop(turn);
    let purged = finish_purge(edge, job, outcome).await;
    let deleted = delete_erased(&*edge.parts.store, &edge.state(), id, &[render]).await;
    purged.and(deleted.map_err(ApiError::from))
}

async fn replace_input(
    edge: &Edge,
    batch: Arc<RenderBatch>,
    row: u32,
    job: JobId,
) -> Result<Outcome, ApiError> {
    if edge.state().is_erased(job) {
        return Ok(Outcome::Accepted);
    }
    let old = &batch.new;
    let store = &edge.parts.store;
    let bytes = store.get(&old.input.key).await;
    let bytes = bytes.map_err(|error| read_error(error, &subject(old)))?;
    let mut details = edge.batch_details(&batch).await?;
    let input = remove_cells(edge, old, bytes, &mut details, vec![row]).await?;
    let version = version_of(&old.input.key) + 1;
    let [input_key, details_key] = keys::batch_version(old.id, version, edge.fresh_ulid().0);
    // First, so that a restore finds the details of every input.
    let details = if old.details.is_some() {
        Some(store.put(details_key, encode(&details)?).await?)
    } else {
        None
    };
    let input = store.put(input_key, input).await?;
    let stored = keys_of(&input, details.as_ref());
    let command = Command::EraseRow {
        job,
        workspace: old.workspace.clone(),
        replacement: Some(InputReplacement {
            previous: old.input.key.clone(),
            input,
            details,
        }),
    };
    match edge.propose_with(command, &stored).await? {
        Outcome::Rejected(Rejection::StaleVersion) => Err(lost(&subject(old))),
        outcome => Ok(outcome),
    }
}

/// Returns `input` without the cells of `rows`, and removes the messages that may quote them from `details`.
pub(super) async fn remove_cells(
    edge: &Edge,
    batch: &Arc<NewBatch>,
    input: Bytes,
    details: &mut Details,
    rows: Vec<u32>,
) -> Result<Bytes, ApiError> {
    let shared = Arc::clone(batch);
    let rewrite = move || without_rows(&input, &shared, &rows);
    let (input, row_names) = edge.reads.run(&batch.workspace, rewrite).await??;
    // Version 0.1.4 and earlier stored `row 4` for `file row 4`.
    let spellings = row_names
        .iter()
        .flat_map(|name| [name.as_str(), name.trim_start_matches("file ")]);
    for row_name in spellings {
        // Only the warnings of an expansion quote values.
        let start = super::row_prefix(row_name);
        for warning in &mut details.warnings {
            if warning.message.starts_with(&start) {
                warning.message = format!("{start}the message was erased with its row");
            }
        }
    }
    Ok(input)
}

/// The number of erasures before an object of a batch.
fn version_of(key: &ObjectKey) -> u32 {
    keys::version_of(key).unwrap_or(0)
}

/// Deletes the objects that a batch can never refer to again, and the stored records of the erased ones of `jobs`. Safe to
/// repeat, also with an older `state`.
///
/// # Errors
/// The store's first error, after every listed object has been attempted.
pub async fn delete_erased(
    store: &dyn ObjectStore,
    state: &State,
    id: BatchId,
    jobs: &[JobId],
) -> Result<(), StoreError> {
    let mut unwanted: Vec<ObjectKey> = Vec::new();
    let mut errors: Vec<StoreError> = Vec::new();
    if let Some(batch) = state.library.batches.get(&id) {
        let input = &batch.new.input.key;
        let details = batch.new.details.as_ref().map(|details| &details.key);
        let objects = store.list(&keys::batch_prefix(id)).await;
        let objects = objects
            .map_err(|error| errors.push(error))
            .unwrap_or_default();
        for object in objects {
            // A later version may be about to be committed.
            let is_replaced = object.key != *input && version_of(&object.key) <= version_of(input);
            if (batch.is_purged || is_replaced) && details != Some(&object.key) {
                unwanted.push(object.key);
            }
        }
    }
    for &job in jobs {
        if state.is_erased(job) {
            let objects = store.list(&keys::job_prefix(job)).await;
            let objects = objects
                .map_err(|error| errors.push(error))
                .unwrap_or_default();
            let stored = objects.into_iter().map(|object| object.key);
            unwanted.extend(stored.filter(|key| JobObject::of(job, key) == JobObject::Record));
        }
    }
    if !unwanted.is_empty() {
        errors.extend(store.delete_all(&unwanted).await.err());
    }
    errors.into_iter().next().map_or(Ok(()), Err)
}
