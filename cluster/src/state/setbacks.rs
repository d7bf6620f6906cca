//! What has gone wrong with an unfinished job without using up its attempts. It bounds the job's waits.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Job, State};
use crate::model::{Epoch, Fingerprint, JobId, NodeId, TaskKind};

/// The setbacks of one job, from level 19 on. This is a stored format.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setbacks {
    /// The task that had the last setback, until it is done.
    pub(super) wait: Option<(TaskKind, Wait)>,
    /// How long the job has waited for origins.
    pub(super) origin_millis: u64,
    /// The tasks that a node's own fault has failed, with that node.
    pub(super) faulty_nodes: BTreeSet<(TaskKind, NodeId)>,
    /// The fingerprint that it has left, because a task kept failing there.
    pub(super) left: Option<Fingerprint>,
    /// The first epoch after its last loss.
    pub(super) after_loss: Option<Epoch>,
    /// Its losses since it last finished a task at full speed. Those of concurrent attempts are one.
    pub(super) losses: u32,
    /// The tasks that it must still finish one at a time.
    pub(super) probation: u32,
    /// The most losses of a task of a withdrawn plan, which the next lost task inherits.
    pub(super) withdrawn_losses: u32,
}

/// What a job waits for after a setback. This is a stored format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Wait {
    /// The origin of a source.
    Origin,
    /// The object store.
    Store,
    /// Space for its files.
    Space,
    /// Another node than the one that failed it.
    Node,
    /// The backoff after a loss, or a node of its own.
    Loss,
}

impl Wait {
    /// The `waiting_reason`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Origin => "source_unavailable",
            Self::Store => "storage_unavailable",
            Self::Space => "storage_full",
            Self::Node => "node_failed",
            Self::Loss => "node_lost",
        }
    }
}

impl Setbacks {
    /// Whether a fault of `node` has failed the task.
    pub fn is_faulty(&self, kind: TaskKind, node: NodeId) -> bool {
        self.faulty_nodes.contains(&(kind, node))
    }

    /// The fingerprint that the job has left. It leaves only one.
    pub fn left(&self) -> Option<Fingerprint> {
        self.left
    }

    /// Whether the job was ever lost with a node.
    pub fn was_lost(&self) -> bool {
        self.after_loss.is_some()
    }

    /// While the job runs one task at a time, the first epoch to which that applies.
    pub fn probation_from(&self) -> Option<Epoch> {
        self.after_loss.filter(|_| self.probation > 0)
    }

    /// Ends the wait of this task.
    pub(super) fn end_wait(&mut self, kind: TaskKind) {
        self.wait.take_if(|(waiting, _)| *waiting == kind);
    }
}

impl State {
    /// The setbacks of a job that has had any.
    pub fn setbacks(&self, job: JobId) -> Option<&Setbacks> {
        self.setbacks.get(&job)
    }

    /// The unfinished jobs that were lost with a node, oldest first.
    pub fn lost_jobs(&self) -> impl Iterator<Item = &Job> {
        let lost = self
            .setbacks
            .iter()
            .filter(|(_, setbacks)| setbacks.was_lost());
        lost.filter_map(|(id, _)| Some(&**self.jobs.get(id)?))
    }

    /// What a job, or an import that it uses, waits for until a retry succeeds.
    pub fn wait_of(&self, job: &Job) -> Option<Wait> {
        let imports = job
            .waits_on
            .iter()
            .filter_map(|used| self.assets.get(&used.asset)?.job);
        std::iter::once(job.id)
            .chain(imports)
            .find_map(|id| Some(self.setbacks(id)?.wait?.1))
    }

    /// Whether a job does nothing but wait for an origin. It counts as queued then.
    pub fn is_paused(&self, job: &Job) -> bool {
        match self.setbacks(job.id).and_then(|setbacks| setbacks.wait) {
            Some((kind, Wait::Origin)) => job
                .tasks
                .get(&kind)
                .is_some_and(|task| task.live.is_empty()),
            _ => false,
        }
    }
}
