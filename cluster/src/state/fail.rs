//! Failures that attempts report: which of them count, and the point at which they end the job.

use imbl::OrdMap;

use super::job::task_mut;
use super::job_editor::JobEditor;
use super::setbacks::Wait;
use super::{Job, State, losses, plan};
use crate::command::{Outcome, Rejection};
use crate::model::fault::{Fault, MAX_ORIGIN_WAIT};
use crate::model::{
    Attempt, AttemptOutcome, Cause, Epoch, Failure, JobError, JobId, Level, NodeId, NodeInfo,
    RanTime, TaskKind,
};

/// Reported failures of one task that end its job.
pub const MAX_FAILURES: u32 = 3;

/// Times a task may be lost with a node that runs nothing else before its job ends.
pub const MAX_LOSSES: u32 = 3;

impl State {
    pub(super) fn fail(&mut self, job: JobId, error: JobError) -> Outcome {
        let Some((job, mut editor)) = self.open_job(job) else {
            return Outcome::Rejected(Rejection::UnknownJob);
        };
        if job.status.is_terminal() {
            return Outcome::Rejected(Rejection::JobEnded);
        }
        editor.fail(job, error);
        Outcome::Accepted
    }
}

/// Ends the attempt as failed. A permanent failure, or one too many of those that count, ends the job with it.
pub(super) fn count_failure(
    job: &mut Job,
    editor: &mut JobEditor<'_>,
    kind: TaskKind,
    epoch: Epoch,
    failure: Failure,
    retry_at: RanTime,
    nodes: &OrdMap<NodeId, NodeInfo>,
) {
    let Some(task) = task_mut(&mut job.tasks, kind) else {
        return;
    };
    let Some(attempt) = task.take(epoch) else {
        return;
    };
    let outcome = AttemptOutcome::Failed(failure.clone());
    task.record(attempt.clone(), editor.now, outcome);
    task.not_before = task.not_before.max(retry_at);
    let level = editor.level;
    let fault = failure.fault(kind);
    let wait = match fault {
        Fault::Space if level >= Level::SPACE_WAITS => Some(Wait::Space),
        Fault::Store if level >= Level::STORE_WAITS => Some(Wait::Store),
        _ if level < Level::FAULTS => None,
        Fault::Origin if waits_for_origin(job, editor, &attempt, retry_at) => Some(Wait::Origin),
        Fault::Origin => {
            let minutes = MAX_ORIGIN_WAIT.as_secs() / 60;
            let error = JobError {
                code: "source_unreachable".to_owned(),
                message: format!(
                    "{}, but the limit is {minutes} minutes of waiting",
                    failure.message
                ),
                path: failure.path,
            };
            return editor.fail(job, error);
        }
        Fault::Node if tries_other_node(job, editor, kind, attempt.node, nodes) => Some(Wait::Node),
        Fault::Fingerprint if leaves_fingerprint(job, editor) => return,
        _ => None,
    };
    if let Some(wait) = wait {
        if level >= Level::FAULTS {
            editor.setbacks(job.id).wait = Some((kind, wait));
        }
        return;
    }
    if let Some(setbacks) = editor.existing_setbacks(job.id) {
        setbacks.end_wait(kind);
    }
    let is_restart =
        matches!(failure.cause(), Some(Cause::Shortcut | Cause::Stages)) && level >= Level::STAGES;
    if is_restart && job.restart(kind, &failure, editor.now) {
        // The task that waited may be gone with its stage.
        if let Some(setbacks) = editor.existing_setbacks(job.id) {
            setbacks.wait = None;
        }
        return;
    }
    if failure.cause() == Some(Cause::Plan) && level >= Level::UNREADABLE_PLANS {
        let reader = nodes.get(&attempt.node).map(|node| node.fingerprint);
        losses::withdraw(job, editor);
        if plan::abandon(job, level, reader, retry_at) {
            editor.touch(job);
            return;
        }
    }
    let Some(task) = task_mut(&mut job.tasks, kind) else {
        return;
    };
    task.failures += 1;
    if failure.permanent || task.failures >= MAX_FAILURES {
        let names_no_element = is_restart
            || failure.is_for_want_of_space() && level >= Level::SPACE_WAITS
            || fault == Fault::Fingerprint && level >= Level::FAULTS;
        let error = JobError {
            code: failure.code,
            message: failure.message,
            path: failure.path.filter(|_| !names_no_element),
        };
        editor.fail(job, error);
    }
}

/// Adds the time until `retry_at` to the job's wait for origins, and returns whether that is within its limit. A retry
/// that was refused again is a part of the wait.
fn waits_for_origin(
    job: &Job,
    editor: &mut JobEditor<'_>,
    attempt: &Attempt,
    retry_at: RanTime,
) -> bool {
    let delay = retry_at.millis_since(editor.ran);
    let duration = editor.now.millis_since(attempt.granted_at);
    let waited = &mut editor.setbacks(job.id).origin_millis;
    if *waited > 0 {
        *waited = waited.saturating_add(duration);
    }
    *waited = waited.saturating_add(delay.max(1));
    u128::from(*waited) <= MAX_ORIGIN_WAIT.as_millis()
}

/// Notes a fault of `node`, and returns whether another node is left to try. A download tries each once. Other tasks
/// try only a few, because a render can be what resets a GPU.
fn tries_other_node(
    job: &Job,
    editor: &mut JobEditor<'_>,
    kind: TaskKind,
    node: NodeId,
    nodes: &OrdMap<NodeId, NodeInfo>,
) -> bool {
    let setbacks = editor.setbacks(job.id);
    let is_first = setbacks.faulty_nodes.insert((kind, node));
    let tried = setbacks
        .faulty_nodes
        .range((kind, NodeId(0))..=(kind, NodeId(u64::MAX)));
    is_first
        && (kind.is_transfer() || tried.count() <= MAX_FAILURES as usize)
        && nodes.keys().any(|other| !setbacks.is_faulty(kind, *other))
}

/// Has the job prepared again, for nodes of another fingerprint. `false`: that has happened before, or it has no plan.
fn leaves_fingerprint(job: &mut Job, editor: &mut JobEditor<'_>) -> bool {
    let Some(fingerprint) = job.fingerprint.filter(|_| job.plan.is_some()) else {
        return false;
    };
    let setbacks = editor.setbacks(job.id);
    if setbacks.left.is_some() {
        return false;
    }
    setbacks.left = Some(fingerprint);
    plan::start_over(job, editor);
    editor.setbacks(job.id).wait = Some((TaskKind::Prepare, Wait::Node));
    true
}

/// What a task does, as the subject of a sentence.
pub(super) fn work_of(job: &Job, kind: TaskKind) -> String {
    match kind {
        TaskKind::Fetch => "fetching the sources".to_owned(),
        TaskKind::Prepare => "preparing the render".to_owned(),
        TaskKind::Audio => "mixing the sound".to_owned(),
        TaskKind::Segment(segment) => format!("rendering segment {segment}"),
        TaskKind::Transcribe(chunk) => format!("transcribing chunk {chunk}"),
        TaskKind::Auxiliary(task) => format!("{} task {}", job.label(kind), task.index),
        TaskKind::Join => "joining the segments".to_owned(),
        TaskKind::Ingest => "taking in the file".to_owned(),
        TaskKind::Deliver => "copying the file to its destination".to_owned(),
    }
}
