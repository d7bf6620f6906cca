//! Work whose sources are files of earlier renders.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Command, RecordId};
use crate::model::{JobId, Label, NewAsset, NewBatch, NewRender, Origin};

/// The commands whose records can read a render's files. A boxed [`Command`] could be nested without limit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum NewReader {
    /// [`Command::AdmitRender`].
    Render(NewRender),
    /// [`Command::AdmitTask`].
    Task(NewRender, Label),
    /// [`Command::AdmitFrom`].
    From(NewRender, Origin),
    /// [`Command::CreateAsset`].
    Asset(NewAsset),
    /// [`Command::CreateBatch`].
    Batch(NewBatch),
}

impl NewReader {
    /// The command that creates it as a reader of `renders`, which may be none.
    pub fn reading(self, renders: BTreeSet<JobId>) -> Command {
        match self {
            _ if !renders.is_empty() => Command::CreateReader(self, renders),
            Self::Render(new) => Command::AdmitRender(new),
            Self::Task(new, task_type) => Command::AdmitTask(new, task_type),
            Self::From(new, origin) => Command::AdmitFrom(new, origin),
            Self::Asset(new) => Command::CreateAsset(new),
            Self::Batch(new) => Command::CreateBatch(new),
        }
    }

    /// The ID and the workspace of its record.
    pub(crate) fn record(&self) -> (RecordId, &String) {
        match self {
            Self::Render(new) | Self::Task(new, _) | Self::From(new, _) => {
                let submission = &new.admission.submission;
                (RecordId::Job(submission.job), &submission.workspace)
            }
            Self::Asset(new) => (RecordId::Asset(new.asset), &new.workspace),
            Self::Batch(new) => (RecordId::Batch(new.id), &new.workspace),
        }
    }
}
