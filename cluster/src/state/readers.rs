//! Work whose sources are files of earlier renders. It blocks their purge, but not an erasure or a restore.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::State;
use crate::command::{Command, NewReader, Outcome, RecordId, Rejection};
use crate::model::{BatchId, JobId, LogTime};

/// The links of an unfinished job or asset, or of a batch, which keeps them for its retries. This is a stored format.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Links {
    /// The renders that they lead to.
    renders: Arc<BTreeSet<JobId>>,
    /// When they were first submitted.
    submitted_at: LogTime,
}

impl State {
    /// When a batch, or the one whose retry it is, was first submitted. Its links need to have been valid then.
    pub fn first_submission(&self, batch: BatchId) -> Option<LogTime> {
        self.links_of(batch).map(|links| links.submitted_at)
    }

    fn links_of(&self, batch: BatchId) -> Option<Links> {
        let links = self.readers.get(&RecordId::Batch(batch)).cloned();
        links.or_else(|| {
            Some(Links {
                renders: Arc::default(),
                submitted_at: self.library.batches.get(&batch)?.created_at,
            })
        })
    }

    pub(super) fn create_reader(
        &mut self,
        new: NewReader,
        mut renders: BTreeSet<JobId>,
    ) -> Outcome {
        let (id, workspace) = new.record();
        renders.retain(|render| self.owner_of(RecordId::Job(*render)) == Some(workspace));
        let is_repeated = self.owner_of(id).is_some();
        let outcome = match new {
            NewReader::Render(new) => self.submit(new.admission, new.has_remote_sources),
            NewReader::Task(new, task_type) => self.submit_task(new, task_type),
            NewReader::From(new, origin) => self.admit_from(new, origin),
            NewReader::Asset(new) => self.create_asset(new),
            NewReader::Batch(new) => self.create_batch(new, &[]),
        };
        if !is_repeated && self.owner_of(id).is_some() {
            let links = Links {
                renders: Arc::new(renders),
                submitted_at: self.now,
            };
            self.readers.insert(id, links);
        }
        outcome
    }

    /// Gives a batch's `retry` the links of its `original`.
    pub(super) fn inherit_links(&mut self, retry: BatchId, original: BatchId) {
        if let Some(links) = self.links_of(original) {
            self.readers.insert(RecordId::Batch(retry), links);
        }
    }

    /// Why `renders` cannot be purged.
    pub(super) fn file_in_use(&self, renders: &BTreeSet<JobId>) -> Option<Rejection> {
        let mut unfinished = self.readers.iter().filter(|(reader, _)| match reader {
            RecordId::Batch(id) => self.library.open_batches.contains_key(id),
            _ => true,
        });
        unfinished.find_map(|(reader, links)| {
            Some(Rejection::FileInUse {
                render: *links.renders.intersection(renders).next()?,
                reader: *reader,
            })
        })
    }

    /// Ends all uses of the files that `command` purges.
    pub(super) fn release_files(&mut self, command: &Command) {
        let purged: BTreeSet<JobId> = match command {
            Command::PurgeRender { job, .. } => [*job].into(),
            Command::PurgeBatch { batch, .. }
                if let Some(batch) = self.library.batches.get(batch) =>
            {
                batch.rows.values().map(|(job, _)| *job).collect()
            }
            _ => return,
        };
        for (reader, mut links) in self.readers.clone() {
            if !links.renders.is_disjoint(&purged) {
                links.renders = Arc::new(&*links.renders - &purged);
                self.readers.insert(reader, links);
            }
        }
    }
}
