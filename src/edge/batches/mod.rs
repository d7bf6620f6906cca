//! `/v1/batches`: one render for each row. The template and rows are one stored object, which the leader feeds from.

pub(super) mod archive;
mod cost;
pub(super) mod create;
mod destinations;
mod draft;
mod dry_run;
mod erase;
mod feed;
mod hold;
mod inputs;
mod manifest;
mod next_row;
mod object;
mod other_rows;
pub(super) mod read;
mod request;
pub(super) mod retry;
pub(super) mod rows;
pub(super) mod stop;
mod stored;
mod validate;

use std::collections::BTreeMap;
use std::sync::Arc;

use cluster::model::{BatchId, JobId};
use cluster::state::{Job, RenderBatch};
use serde::{Deserialize, Serialize};

pub use erase::delete_erased;
pub(super) use erase::erase_row;
pub use feed::feed_batches;
pub(super) use hold::rows_awaiting_capacity;
pub(super) use inputs::Inputs;
pub use stored::erased_rows;

use crate::composition::Warning;
use crate::context::Edge;
use crate::error::ApiError;

/// The memory that validating or reading rows takes in addition to them: blocks, totals and results.
const OVERHEAD_BYTES: usize = 2 << 20;
/// The rows whose outputs or warnings are requested from the store concurrently.
const CONCURRENT_ROWS: usize = 32;

/// The status of a row that `skip_invalid` leaves out.
const INVALID: &str = "invalid";

/// What responses show of a batch in addition to its state. Stored as JSON.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
struct Details {
    metadata: BTreeMap<String, String>,
    warnings: Vec<Warning>,
    /// Whether a row needs a speech provider, and so may wait for that quota.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    calls_providers: bool,
    /// The number of rows that it skips. The state has them too, but counting them there takes a scan.
    #[serde(default)]
    invalid_rows: u32,
    /// The number of input rows that `where` has left out.
    #[serde(default)]
    excluded_rows: usize,
}

/// What a warning that may quote a row starts with. It is part of the stored format: erasure finds the warning by it.
fn row_prefix(row_name: &str) -> String {
    format!("first in {row_name}: ")
}

impl Details {
    fn unreadable() -> Self {
        Self {
            warnings: vec![crate::projects::unreadable("metadata")],
            ..Self::default()
        }
    }
}

impl Edge {
    /// The workspace's batch, or a 404.
    fn batch(&self, workspace: &str, id: &str) -> Result<Arc<RenderBatch>, ApiError> {
        let batch = self.any_batch(id)?;
        if batch.new.workspace != workspace {
            return Err(ApiError::not_found("batch"));
        }
        Ok(batch)
    }

    /// The batch of any workspace, or a 404.
    fn any_batch(&self, id: &str) -> Result<Arc<RenderBatch>, ApiError> {
        id.parse::<BatchId>()
            .ok()
            .and_then(|id| self.state().library.batches.get(&id).cloned())
            .ok_or_else(|| ApiError::not_found("batch"))
    }

    /// A row's render, unless it has no output, or that or its subtitle file has expired, was purged or is missing from the store.
    pub(crate) async fn render_with_output(self, id: JobId) -> Result<Option<Arc<Job>>, ApiError> {
        let job = self.state().jobs.get(&id).cloned();
        let Some(job) = job.filter(|job| self.keeps_files_of(job)) else {
            return Ok(None);
        };
        let Some(artifact) = &job.artifact else {
            return Ok(None);
        };
        let mut objects = vec![artifact.object.clone()];
        objects.extend(crate::store::keys::captions_of(&artifact.object));
        for object in objects {
            if self.parts.store.head(&object.key).await? != Some(object.size) {
                return Ok(None);
            }
        }
        Ok(Some(job))
    }

    /// The batch once applied state here satisfies `is_there`.
    async fn batch_caught_up(
        &self,
        id: BatchId,
        is_there: impl Fn(&RenderBatch) -> bool,
    ) -> Result<Arc<RenderBatch>, ApiError> {
        self.once(|state| {
            state
                .library
                .batches
                .get(&id)
                .filter(|batch| is_there(batch))
                .cloned()
        })
        .await
    }
}
