//! Reads the stored input of batches. One large input fills its cache, so feeding and paging, which return to a batch
//! again and again, work from small windows of its rows.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use cluster::model::BatchId;
use cluster::state::RenderBatch;

use super::next_row::NextRows;
use super::{Input, Loaded};
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::template::{Template, Values};

/// Stored bytes in each of the two caches. The latest entry is cached whatever its size.
const CACHE_BYTES: u64 = 32 << 20;
/// The share of a stored input that one window covers.
const WINDOW_BYTES: u64 = 2 << 20;

/// Consecutive rows of a batch, with all that rendering them needs.
#[derive(Debug)]
pub(super) struct Window {
    pub(super) template: Arc<Template>,
    /// Values for all rows.
    pub(super) values: Values,
    pub(super) priority: i8,
    pub(super) base: String,
    /// The numbered file names of its rows, by their index in the batch.
    pub(super) file_names: BTreeMap<usize, String>,
    first: u32,
    rows: Vec<Values>,
}

impl Window {
    /// The values of the batch's row at `index`.
    pub(super) fn row(&self, index: u32) -> Option<&Values> {
        self.rows.get(index.checked_sub(self.first)? as usize)
    }

    /// The window from row `first` on, and its size in bytes.
    fn of(loaded: &Loaded, first: u32, count: u32) -> (Self, u64) {
        let input = &loaded.input;
        let rows = input
            .table
            .rows
            .iter()
            .skip(first as usize)
            .take(count as usize);
        let rows: Vec<Values> = rows.map(|row| row.values.clone()).collect();
        let numbered = input
            .file_names
            .range(first as usize..first as usize + rows.len());
        let file_names = BTreeMap::from_iter(numbered.map(|(row, stem)| (*row, stem.clone())));
        let size = serde_json::to_vec(&(&input.document, &input.values, &rows, &file_names))
            .map_or(0, |bytes| bytes.len());
        let window = Self {
            template: Arc::clone(&loaded.template),
            values: input.values.clone(),
            priority: input.priority,
            base: input.base.clone(),
            file_names,
            first,
            rows,
        };
        (window, size as u64)
    }
}

#[derive(Debug)]
struct Entry<T> {
    /// The batch and the first row.
    key: (BatchId, u32),
    size: u64,
    value: Arc<T>,
}

/// An LRU cache, oldest first.
#[derive(Debug)]
struct Recent<T>(Mutex<VecDeque<Entry<T>>>);

impl<T> Default for Recent<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T> Recent<T> {
    fn lock(&self) -> MutexGuard<'_, VecDeque<Entry<T>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn get(&self, key: (BatchId, u32)) -> Option<Arc<T>> {
        let mut entries = self.lock();
        let position = entries.iter().position(|entry| entry.key == key)?;
        let entry = entries.remove(position)?;
        let value = Arc::clone(&entry.value);
        entries.push_back(entry);
        Some(value)
    }

    fn insert(&self, key: (BatchId, u32), size: u64, value: T) -> Arc<T> {
        let value = Arc::new(value);
        let mut entries = self.lock();
        entries.retain(|entry| entry.key != key);
        while entries.iter().map(|entry| entry.size).sum::<u64>() + size > CACHE_BYTES
            && entries.pop_front().is_some()
        {}
        entries.push_back(Entry {
            key,
            size,
            value: Arc::clone(&value),
        });
        value
    }
}

/// Recently used inputs, windows and rows.
#[derive(Debug, Default)]
pub(crate) struct Inputs {
    whole: Recent<Loaded>,
    windows: Recent<Window>,
    pub(super) next_rows: NextRows,
}

impl Inputs {
    pub(super) fn retain(&self, is_needed: impl Fn(&BatchId) -> bool) {
        self.whole.lock().retain(|entry| is_needed(&entry.key.0));
        self.windows.lock().retain(|entry| is_needed(&entry.key.0));
    }
}

pub(super) fn ensure_not_purged(batch: &RenderBatch) -> Result<(), ApiError> {
    if batch.is_purged {
        return Err(ApiError::new(
            Code::ArtifactExpired,
            "The batch was purged.",
        ));
    }
    Ok(())
}

impl Edge {
    pub(super) async fn input(&self, batch: &RenderBatch) -> Result<Arc<Loaded>, ApiError> {
        ensure_not_purged(batch)?;
        let new = &batch.new;
        if let Some(loaded) = self.inputs.whole.get((new.id, 0)) {
            return Ok(loaded);
        }
        let input: Input = self.load(&new.workspace, &new.input).await?;
        let parse = move || {
            let template = Arc::new(input.document.template()?);
            Ok(Loaded { input, template })
        };
        let loaded = self
            .pool
            .run(&new.workspace, parse)
            .await?
            .map_err(ApiError::validation)?;
        Ok(self
            .inputs
            .whole
            .insert((new.id, 0), new.input.size, loaded))
    }

    /// The window with the row at `index`.
    pub(super) async fn window(
        &self,
        batch: &RenderBatch,
        index: u32,
    ) -> Result<Arc<Window>, ApiError> {
        ensure_not_purged(batch)?;
        let new = &batch.new;
        let windows = u32::try_from(new.input.size / WINDOW_BYTES + 1).unwrap_or(u32::MAX);
        let count = new.rows.div_ceil(windows).max(1);
        let first = index - index % count;
        if let Some(window) = self.inputs.windows.get((new.id, first)) {
            return Ok(window);
        }
        let loaded = self.input(batch).await?;
        let (window, size) = self
            .pool
            .run(&new.workspace, move || Window::of(&loaded, first, count))
            .await?;
        Ok(self.inputs.windows.insert((new.id, first), size, window))
    }
}
