//! Attempts that are lost with their node. A render that exceeds a container's memory kills the node with all its
//! neighbours, and a loss does not show which of them it was. So each is suspected, and gets a test that only the cause
//! fails:
//!
//! 1. A lost task backs off, and its job is on *probation*: it runs one task at a time, so it can kill only one node.
//! 2. A task that was lost twice runs alone on a node.
//! 3. Three more losses fail its job.
//!
//! Probation doubles for a job that survives it and is then lost again, as one is whose tasks fit a node only singly.
//! Any task that ends at full speed clears the job.

use std::collections::{BTreeMap, BTreeSet};

use super::fail::{MAX_LOSSES, work_of};
use super::job::task_mut;
use super::job_editor::JobEditor;
use super::setbacks::Wait;
use super::{Job, Task};
use crate::model::{Attempt, AttemptOutcome, Epoch, JobError, Level, RunNumber, TaskKind};

/// The losses after which a task runs alone.
const SHARED_LOSSES: u32 = 2;

/// The losses of a task that end its job, from level 19 on.
pub(super) const FATAL_LOSSES: u32 = SHARED_LOSSES + MAX_LOSSES;

/// The delay after each loss that is not fatal. The first is short, because most losses have another cause.
const BACKOFF_MILLIS: [u64; FATAL_LOSSES as usize - 1] = [1_000, 5_000, 15_000, 30_000];

impl Task {
    /// Whether it needs a node of its own, if it takes a slot.
    pub fn runs_alone(&self) -> bool {
        self.losses >= SHARED_LOSSES
    }
}

/// Of the attempts that a lost node held, in order of their tasks, those that may have killed it: the first of each
/// run in a slot. A transfer has no worker, except that an ingest is probed; it is a suspect if nothing else ran.
pub fn suspects(held: impl Iterator<Item = (TaskKind, RunNumber, Epoch)>) -> BTreeSet<Epoch> {
    let mut runs = BTreeMap::new();
    let mut ingests = BTreeSet::new();
    for (kind, run, epoch) in held {
        if kind == TaskKind::Ingest {
            ingests.insert(epoch);
        } else if !kind.is_transfer() {
            runs.entry(run).or_insert(epoch);
        }
    }
    if runs.is_empty() && ingests.len() == 1 {
        return ingests;
    }
    runs.into_values().collect()
}

/// Counts an attempt, taken from its task already, as lost with its node; one too many ends the job.
pub(super) fn count(job: &mut Job, editor: &mut JobEditor<'_>, kind: TaskKind, attempt: Attempt) {
    let Some(task) = task_mut(&mut job.tasks, kind) else {
        return;
    };
    let Attempt { node, epoch, .. } = attempt;
    task.record(attempt, editor.now, AttemptOutcome::Lost);
    let message = if editor.level < Level::FAULTS {
        task.losses += 1;
        if task.losses < MAX_LOSSES {
            return;
        }
        let work = work_of(job, kind);
        format!("{work} was lost {MAX_LOSSES} times, last with node {node}")
    } else {
        let (ran, next_epoch) = (editor.ran, editor.next_epoch);
        let setbacks = editor.setbacks(job.id);
        let earlier = task
            .losses
            .max(std::mem::take(&mut setbacks.withdrawn_losses));
        task.losses = earlier + 1;
        if let Some(backoff) = BACKOFF_MILLIS.get(earlier as usize) {
            task.not_before = task.not_before.max(ran.plus_millis(*backoff));
            if Some(epoch) >= setbacks.after_loss || setbacks.losses == 0 {
                setbacks.probation = 2_u32.saturating_pow(setbacks.losses);
                setbacks.losses += 1;
                setbacks.after_loss = Some(next_epoch);
            }
            setbacks.wait = Some((kind, Wait::Loss));
            return;
        }
        format!(
            "{} was lost with its node {FATAL_LOSSES} times, last alone on node {node}: it probably needs more \
             memory than the node or its container has",
            work_of(job, kind)
        )
    };
    let error = JobError {
        code: "engine_error".to_owned(),
        message,
        path: None,
    };
    editor.fail(job, error);
}

/// Credits the job with the accepted output of the attempt `epoch`. One from a cache shows nothing about memory.
pub(super) fn survive(
    job: &mut Job,
    editor: &mut JobEditor<'_>,
    (kind, epoch): (TaskKind, Epoch),
    is_cached: bool,
) {
    let Some(setbacks) = editor.existing_setbacks(job.id) else {
        return;
    };
    setbacks.end_wait(kind);
    if let Some(task) = task_mut(&mut job.tasks, kind) {
        task.losses = 0;
    }
    if kind.is_transfer() {
        return;
    }
    if setbacks
        .probation_from()
        .is_some_and(|first| epoch >= first)
    {
        setbacks.probation -= 1;
    } else if !is_cached {
        setbacks.probation = 0;
        setbacks.losses = 0;
    }
}

/// Keeps the losses of a plan's tasks when it is withdrawn. Otherwise a render that kills the last node of each
/// fingerprint would start afresh on the next.
pub(super) fn withdraw(job: &Job, editor: &mut JobEditor<'_>) {
    let most = job.tasks.values().map(|task| task.losses).max();
    if let Some(setbacks) = editor.existing_setbacks(job.id) {
        setbacks.withdrawn_losses = setbacks.withdrawn_losses.max(most.unwrap_or(0));
        setbacks.wait = None;
    }
}
