//! `/v1/batches`: one render for each row. The template and rows are one stored object, which the leader feeds from.

pub(super) mod create;
mod feed;
pub(super) mod read;
pub(super) mod rows;
pub(super) mod stop;
mod validate;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use cluster::model::BatchId;
use cluster::state::RenderBatch;
use serde::{Deserialize, Serialize};

pub use feed::feed_batches;

use crate::composition::Warning;
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::template::{Document, Table, Template, Values};

/// Stored bytes of the inputs that are cached. The latest is cached whatever its size.
const CACHE_BYTES: u64 = 32 << 20;

/// What a batch renders. Stored as JSON.
#[derive(Debug, Serialize, Deserialize)]
struct Input {
    document: Document,
    /// Values for all rows.
    values: Values,
    priority: i8,
    /// The base of its renders' links.
    base: String,
    table: Table,
}

/// What responses show of a batch in addition to its state. Stored as JSON.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
struct Details {
    metadata: BTreeMap<String, String>,
    warnings: Vec<Warning>,
}

/// An input, ready to expand.
#[derive(Debug)]
struct Loaded {
    input: Input,
    template: Template,
}

type Cached = VecDeque<(BatchId, u64, Arc<Loaded>)>;

/// Recently used inputs with their stored sizes, oldest first.
#[derive(Debug, Default)]
pub(super) struct Inputs(Mutex<Cached>);

impl Inputs {
    fn lock(&self) -> MutexGuard<'_, Cached> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn insert(&self, id: BatchId, size: u64, loaded: Arc<Loaded>) {
        let mut cached = self.lock();
        cached.retain(|(other, ..)| *other != id);
        while cached.iter().map(|(_, size, _)| size).sum::<u64>() + size > CACHE_BYTES
            && cached.pop_front().is_some()
        {}
        cached.push_back((id, size, loaded));
    }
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

    async fn input(&self, batch: &RenderBatch) -> Result<Arc<Loaded>, ApiError> {
        if batch.is_purged {
            return Err(ApiError::new(
                Code::ArtifactExpired,
                "The batch was purged.",
            ));
        }
        let new = &batch.new;
        let cached = self
            .inputs
            .lock()
            .iter()
            .find(|(id, ..)| *id == new.id)
            .map(|(.., loaded)| Arc::clone(loaded));
        let loaded = match cached {
            Some(loaded) => loaded,
            None => {
                self.with_template(&new.workspace, self.load(&new.workspace, &new.input).await?)
                    .await?
            }
        };
        self.inputs
            .insert(new.id, new.input.size, Arc::clone(&loaded));
        Ok(loaded)
    }

    async fn with_template(&self, workspace: &str, input: Input) -> Result<Arc<Loaded>, ApiError> {
        let load = move || {
            Ok(Arc::new(Loaded {
                template: input.document.template()?,
                input,
            }))
        };
        self.pool
            .run(workspace, load)
            .await?
            .map_err(ApiError::validation)
    }
}
