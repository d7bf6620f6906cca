//! Reads the stored input of batches. It is read whole once, for its index. After that, readers copy the parts that they
//! need from blocks in a shared cache, so none holds an input while it waits for its client.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use cluster::State;
use cluster::model::{BatchId, NewBatch, ObjectRef};
use cluster::state::RenderBatch;
use futures::TryStreamExt as _;
use serde::de::DeserializeOwned;
use tokio::sync::OnceCell;

use super::next_row::NextRows;
use super::stored::{BLOCK_BYTES, Index, Part, subject};
use super::{OVERHEAD_BYTES, object};
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::memory::parsed_size;
use crate::pool::Pool;
use crate::projects::{read_error, size_of_object};
use crate::shares::{Share, Shares};
use crate::store::StoreError;
use crate::template::{Document, Template};

/// Bytes of indexes, and of blocks.
const CACHE_BYTES: usize = 32 << 20;
/// Bytes of parsed templates, as [`parsed_size`] estimates them. The largest request of the default limit fits.
const TEMPLATE_BYTES: usize = 96 << 20;
/// The least that an entry counts for, which bounds their number.
const MIN_ENTRY_BYTES: usize = 64 << 10;

/// Who reads an input. The feed has its own memory and threads.
#[derive(Debug, Clone, Copy)]
pub(super) enum Reader {
    Feed,
    Request,
}

impl Reader {
    fn memory(self, edge: &Edge) -> &Shares {
        match self {
            Self::Feed => &edge.memory.feed,
            Self::Request => &edge.memory.stored_rows,
        }
    }

    /// Where its rows are expanded.
    pub(super) fn pool(self, edge: &Edge) -> &Pool {
        match self {
            Self::Feed => &edge.feed,
            Self::Request => &edge.pool,
        }
    }
}

/// Some parts of an input, as text.
#[derive(Debug)]
pub(super) struct Excerpt {
    pub(super) index: Arc<Index>,
    texts: BTreeMap<Part, Vec<u8>>,
    /// Enough for them, and for a response that has them.
    pub(super) memory: Share,
}

impl Excerpt {
    /// Parses a part. One that does not exist is null.
    pub(super) fn parse<T: DeserializeOwned>(&self, part: Part) -> Result<T, ApiError> {
        let text = self.texts.get(&part).map_or(&b"null"[..], Vec::as_slice);
        serde_json::from_slice(text)
            .map_err(|error| ApiError::unexpected("parse a batch's input", (part, error)))
    }
}

#[derive(Debug)]
struct Entry<T> {
    batch: Arc<NewBatch>,
    number: usize,
    size: usize,
    value: Arc<OnceCell<T>>,
}

/// An LRU cache, oldest first. Concurrent readers of an entry wait for the one that fills it.
#[derive(Debug)]
struct Recent<T, const BYTES: usize>(Mutex<VecDeque<Entry<T>>>);

impl<T, const BYTES: usize> Default for Recent<T, BYTES> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T, const BYTES: usize> Recent<T, BYTES> {
    fn lock(&self) -> MutexGuard<'_, VecDeque<Entry<T>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn entry(&self, batch: &Arc<NewBatch>, number: usize, size: usize) -> Arc<OnceCell<T>> {
        let mut entries = self.lock();
        let position = entries
            .iter()
            .rposition(|entry| entry.number == number && entry.batch.input == batch.input);
        let cached = position.and_then(|position| entries.remove(position));
        let entry = cached.unwrap_or_else(|| Entry {
            batch: Arc::clone(batch),
            number,
            size: size.max(MIN_ENTRY_BYTES),
            value: Arc::default(),
        });
        let value = Arc::clone(&entry.value);
        entries.push_back(entry);
        while entries.iter().map(|entry| entry.size).sum::<usize>() > BYTES {
            entries.pop_front();
        }
        value
    }

    /// Keeps the entries whose batch still has that input, and `needs` them.
    fn retain(&self, state: &State, needs: impl Fn(&RenderBatch) -> bool) {
        self.lock().retain(|entry| {
            let batch = state.library.batches.get(&entry.batch.id);
            batch.is_some_and(|batch| needs(batch) && batch.new.input == entry.batch.input)
        });
    }
}

/// Recently used indexes, blocks, templates and rows.
#[derive(Debug, Default)]
pub(crate) struct Inputs {
    indexes: Recent<Arc<Index>, CACHE_BYTES>,
    blocks: Recent<Bytes, CACHE_BYTES>,
    templates: Recent<Arc<Template>, TEMPLATE_BYTES>,
    pub(super) next_rows: NextRows,
}

impl Inputs {
    /// Evicts the inputs that `state` no longer refers to.
    pub(super) fn evict_stale(&self, state: &State) {
        self.indexes.retain(state, |batch| !batch.is_purged);
        self.blocks.retain(state, |batch| !batch.is_purged);
        self.templates.retain(state, RenderBatch::has_waiting_rows);
        self.next_rows.evict_finished(state);
    }

    /// The batch's template with its values for all rows, if it is cached. This never waits for another reader.
    pub(super) fn template(&self, batch: &NewBatch) -> Option<Arc<Template>> {
        let entries = self.templates.lock();
        let entry = entries
            .iter()
            .find(|entry| entry.batch.input == batch.input)?;
        entry.value.get().cloned()
    }

    /// Parses and caches that template. `input` has its document and values.
    pub(super) fn parse_template(
        &self,
        batch: &Arc<NewBatch>,
        input: &Excerpt,
    ) -> Result<Arc<Template>, ApiError> {
        let template = input.parse::<Document>(Part::Document)?.template();
        let template = template.map_err(ApiError::validation)?;
        let template = Arc::new(template.with_shared(input.parse(Part::Values)?));
        let text_bytes =
            input.index.range(Part::Document).len() + input.index.range(Part::Values).len();
        let size = parsed_size(text_bytes).min(TEMPLATE_BYTES);
        // A concurrent reader may have cached an equal one.
        let _ = self
            .templates
            .entry(batch, 0, size)
            .set(Arc::clone(&template));
        Ok(template)
    }
}

impl Edge {
    /// A batch that still has its input, or a 410.
    pub(super) fn batch_with_input(&self, id: BatchId) -> Result<Arc<RenderBatch>, ApiError> {
        let message = match self.state().library.batches.get(&id) {
            Some(batch) if !batch.is_purged => return Ok(Arc::clone(batch)),
            Some(_) => "The batch was purged.",
            None => "The batch has expired.",
        };
        Err(ApiError::new(Code::ArtifactExpired, message))
    }

    /// Calls `attempt` with the batch, and again if it gives a 410 because the input has been replaced.
    pub(super) async fn with_input<T, F: Future<Output = Result<T, ApiError>>>(
        &self,
        id: BatchId,
        attempt: impl Fn(Arc<RenderBatch>) -> F,
    ) -> Result<T, ApiError> {
        loop {
            let batch = self.batch_with_input(id)?;
            let attempted = Box::pin(attempt(Arc::clone(&batch)));
            let error = match attempted.await {
                Err(error) if error.code() == Code::ArtifactExpired => error,
                result => return result,
            };
            self.catch_up().await?;
            if self.batch_with_input(id)?.new.input == batch.new.input {
                return Err(error);
            }
        }
    }

    /// The whole input and its index. The caller has reserved its memory.
    pub(super) async fn whole_input(
        &self,
        batch: &Arc<NewBatch>,
    ) -> Result<(Bytes, Index), ApiError> {
        let bytes = self.parts.store.get(&batch.input.key).await;
        let bytes = bytes.map_err(|error| read_error(error, &subject(batch)))?;
        let shared = Arc::clone(batch);
        let scan = move || Index::of(&bytes, &shared).map(|index| (bytes, index));
        self.reads.run(&batch.workspace, scan).await?
    }

    pub(super) async fn index(&self, id: BatchId) -> Result<Arc<Index>, ApiError> {
        self.with_input(id, |batch| {
            self.index_of(Arc::clone(&batch.new), Reader::Request)
        })
        .await
    }

    pub(super) async fn excerpt(
        &self,
        id: BatchId,
        reader: Reader,
        parts: Vec<Part>,
    ) -> Result<Excerpt, ApiError> {
        self.with_input(id, |batch| {
            self.excerpt_of(Arc::clone(&batch.new), reader, parts.clone())
        })
        .await
    }

    async fn index_of(&self, batch: Arc<NewBatch>, reader: Reader) -> Result<Arc<Index>, ApiError> {
        let size = batch.rows as usize * Index::ROW_BYTES;
        let entry = self.inputs.indexes.entry(&batch, 0, size);
        if let Some(index) = entry.get() {
            return Ok(Arc::clone(index));
        }
        // Reserved first, so that the feed never waits for a request that waits for memory.
        let _memory = reader
            .memory(self)
            .take(&batch.workspace, size_of_object(&batch.input))
            .await;
        let read = || async {
            let (_, index) = self.whole_input(&batch).await?;
            Ok::<_, ApiError>(Arc::new(index))
        };
        entry.get_or_try_init(read).await.cloned()
    }

    async fn excerpt_of(
        &self,
        batch: Arc<NewBatch>,
        reader: Reader,
        parts: Vec<Part>,
    ) -> Result<Excerpt, ApiError> {
        let index = self.index_of(Arc::clone(&batch), reader).await?;
        let size: usize = parts.iter().map(|part| index.range(*part).len()).sum();
        let memory = reader
            .memory(self)
            .take(&batch.workspace, 2 * size + OVERHEAD_BYTES)
            .await;
        let mut texts = BTreeMap::<Part, Vec<u8>>::new();
        for part in parts {
            let mut rest = index.range(part);
            while rest.start < rest.end {
                let block = self.block(&batch, &index, rest.start / BLOCK_BYTES).await?;
                let offset = rest.start % BLOCK_BYTES;
                let length = rest.len().min(block.len() - offset);
                let text = texts.entry(part).or_default();
                text.extend_from_slice(&block[offset..offset + length]);
                rest.start += length;
            }
        }
        Ok(Excerpt {
            index,
            texts,
            memory,
        })
    }

    async fn block(
        &self,
        batch: &Arc<NewBatch>,
        index: &Index,
        number: usize,
    ) -> Result<Bytes, ApiError> {
        let (size, sha256) = index.blocks[number];
        let entry = self.inputs.blocks.entry(batch, number, size);
        let read = || async move {
            let block = ObjectRef {
                key: batch.input.key.clone(),
                sha256,
                size: size as u64,
            };
            let start = (number * BLOCK_BYTES) as u64;
            let mut chunks = object::read_part(Arc::clone(&self.parts.store), block, start);
            let mut bytes = Vec::<u8>::with_capacity(size);
            while let Some(chunk) = chunks.try_next().await? {
                bytes.extend_from_slice(&chunk);
            }
            Ok::<_, StoreError>(Bytes::from(bytes))
        };
        let block = entry.get_or_try_init(read).await.cloned();
        block.map_err(|error| read_error(error, &subject(batch)))
    }
}
