//! `/v1/batches`: one render for each row. The template and rows are one stored object, which the leader feeds from.

pub(super) mod archive;
mod cost;
pub(super) mod create;
mod dry_run;
mod feed;
mod hold;
mod inputs;
mod next_row;
pub(super) mod read;
pub(super) mod rows;
pub(super) mod stop;
mod validate;

use std::collections::BTreeMap;
use std::sync::Arc;

use cluster::model::BatchId;
use cluster::state::RenderBatch;
use serde::{Deserialize, Serialize};

pub use feed::feed_batches;
pub(super) use hold::rows_awaiting_capacity;
pub(super) use inputs::Inputs;

use crate::composition::Warning;
use crate::context::Edge;
use crate::error::ApiError;
use crate::template::{Document, Table, Template, Values};

/// What a batch renders. Stored as JSON.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Input {
    document: Document,
    /// Values for all rows.
    values: Values,
    priority: i8,
    /// The base of its renders' links.
    base: String,
    table: Table,
    /// The `output_filename` of the rows that `number_duplicates` has renamed, by index.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    file_names: BTreeMap<usize, String>,
}

/// What responses show of a batch in addition to its state. Stored as JSON.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
struct Details {
    metadata: BTreeMap<String, String>,
    warnings: Vec<Warning>,
    /// Whether a row needs a speech provider, and so may wait for that quota.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    calls_providers: bool,
}

impl Details {
    fn unreadable() -> Self {
        Self {
            metadata: BTreeMap::new(),
            warnings: vec![crate::projects::unreadable("metadata")],
            calls_providers: false,
        }
    }
}

/// An input, ready to expand.
#[derive(Debug, Clone)]
struct Loaded {
    input: Input,
    template: Arc<Template>,
}

impl Edge {
    /// The workspace's batch, or a 404.
    fn batch(&self, workspace: &str, id: &str) -> Result<Arc<RenderBatch>, ApiError> {
        let batch = id
            .parse::<BatchId>()
            .ok()
            .and_then(|id| self.state().library.batches.get(&id).cloned());
        batch
            .filter(|batch| batch.new.workspace == workspace)
            .ok_or_else(|| ApiError::not_found("batch"))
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
