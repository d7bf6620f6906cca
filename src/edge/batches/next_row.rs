//! The row that a batch submits next. Its cost is cached, so that a batch can wait for days without its input being read.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use cluster::State;
use cluster::model::BatchId;
use cluster::state::RenderBatch;

use super::inputs::Reader;
use super::stored::Part;
use crate::access::{Cost, would_admit};
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::renders::Checked;
use crate::template::{Missing, Row};

/// What this server knows of a batch's next row.
#[derive(Debug, Clone, Copy)]
pub(super) struct NextRow {
    index: u32,
    pub(super) cost: Cost,
    /// The result of the latest check.
    is_over_quota: bool,
}

/// The next rows of unfinished batches.
#[derive(Debug, Default)]
pub(super) struct NextRows(Mutex<BTreeMap<BatchId, NextRow>>);

impl NextRows {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<BatchId, NextRow>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn get(&self, batch: &RenderBatch) -> Option<NextRow> {
        let row = self.lock().get(&batch.new.id).copied();
        row.filter(|row| row.index == batch.next_row)
    }

    pub(super) fn is_over_quota(&self, batch: &RenderBatch) -> bool {
        self.get(batch).is_some_and(|row| row.is_over_quota)
    }

    pub(super) fn evict_finished(&self, state: &State) {
        self.lock()
            .retain(|id, _| state.library.open_batches.contains_key(id));
    }
}

impl Edge {
    /// Expands and validates the next row. That stops when the batch finishes.
    pub(super) async fn expand_next_row(
        &self,
        batch: &RenderBatch,
        reader: Reader,
    ) -> Result<Checked, ApiError> {
        let new = Arc::clone(&batch.new);
        let index = batch.next_row;
        let cached = self.inputs.template(&new);
        let mut parts = vec![Part::Row(index), Part::FileName(index)];
        if cached.is_none() {
            parts.extend([Part::Document, Part::Values]);
        }
        let input = self.excerpt(new.id, reader, parts).await?;
        let shared = self.clone();
        let check = move || {
            let template = match cached {
                Some(template) => template,
                None => shared.inputs.parse_template(&new, &input)?,
            };
            let row: Row = input.parse(Part::Row(index))?;
            let mut expanded = shared
                .expand(&template, &[&row.values], Missing::Reject)
                .map_err(ApiError::validation)?;
            if let Some(stem) = input.parse::<Option<String>>(Part::FileName(index))? {
                expanded = expanded.with_file_name(&stem);
            }
            let base = input.index.base.clone();
            let mut checked = shared.check_accepted(&new.workspace, &expanded, base)?;
            checked.priority = input.index.priority;
            checked.webhook_url = checked.webhook_url.or_else(|| new.webhook_url.clone());
            Ok::<_, ApiError>(checked)
        };
        let checked = tokio::select! {
            checked = reader.pool(self).run_accepted(&batch.new.workspace, check) => checked??,
            () = self.until_finished(batch.new.id) => {
                return Err(ApiError::new(Code::InvalidState, "The batch has finished."));
            }
        };
        let row = NextRow {
            index,
            cost: checked.cost(),
            is_over_quota: false,
        };
        self.inputs.next_rows.lock().insert(batch.new.id, row);
        Ok(checked)
    }

    async fn until_finished(&self, id: BatchId) {
        let mut applied = self.parts.coordinator.applied();
        applied.mark_unchanged();
        while self.state().library.open_batches.contains_key(&id) {
            if applied.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }

    /// The error that submitting the next row would get now.
    pub(super) async fn would_admit_next_row(
        &self,
        batch: &RenderBatch,
        reader: Reader,
    ) -> Result<(), ApiError> {
        let cost = match self.inputs.next_rows.get(batch) {
            Some(row) => row.cost,
            None => self.expand_next_row(batch, reader).await?.cost(),
        };
        let result = would_admit(self, &batch.new.workspace, cost).await;
        let row = NextRow {
            index: batch.next_row,
            cost,
            is_over_quota: matches!(&result, Err(error) if error.code() == Code::QuotaExceeded),
        };
        self.inputs.next_rows.lock().insert(batch.new.id, row);
        result
    }
}
