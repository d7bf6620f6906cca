//! Applies the report of an attempt, if the attempt still holds its lease.

use super::journal::start_of;
use super::{AttemptEnd, Job, State, TaskPhase};
use crate::command::{Rejection, Report};
use crate::model::{AttemptOutcome, Failure, Level, RanTime, TaskKind, TaskOutput};

impl State {
    /// `retry_at`: after a failure, the task is not granted again before this.
    pub(super) fn report(&mut self, report: Report, retry_at: RanTime) -> Result<(), Rejection> {
        let nodes = self.nodes.clone();
        let (job, mut editor) = self
            .open_job(report.task.job)
            .ok_or(Rejection::UnknownJob)?;
        if is_repeated(job, &report) {
            return Ok(());
        }
        // A provider bills a call even if its render is cancelled meanwhile.
        if let Ok(TaskOutput::Auxiliary { usage, .. }) = &report.result
            && job.status.is_terminal()
            && editor.level >= Level::LATE_USAGE
        {
            let workspace = job.workspace.clone();
            self.add_to_counters(&workspace, report.epoch, usage);
            return Err(Rejection::JobEnded);
        }
        admit(job, &report)?;
        let kind = report.task.kind;
        let fits = match &report.result {
            Ok(output) => is_fitting(output, job, kind, editor.level),
            Err(_) => true,
        };
        if !fits && editor.level < Level::MISFITS {
            return Err(Rejection::MisfitReport);
        }
        if let Some(attempt) = job
            .tasks
            .get(&kind)
            .and_then(|task| task.attempt(report.epoch))
        {
            let end = match &report.result {
                Err(failure) => AttemptEnd::Failed(failure.clone()),
                Ok(_) if !fits => AttemptEnd::Failed(misfit(job, kind)),
                Ok(output) if is_cached(output) => AttemptEnd::Cached,
                Ok(_) => AttemptEnd::Done(editor.now.millis_since(start_of(job, kind, attempt))),
            };
            editor.log_attempt(report.task, job.label(kind), attempt, end);
        }
        if fits && job.is_transfer() && report.result.is_ok() {
            return self.finish_transfer(report);
        }
        let result = if fits {
            report.result
        } else {
            // Rejected it would be sent again and again; its attempt is over all the same.
            Err(misfit(job, kind))
        };
        let (editor, epoch) = (&mut editor, report.epoch);
        let fingerprint = |node| nodes.get(&node).map(|info| info.fingerprint);
        match result {
            Ok(output) => {
                let usage = match &output {
                    TaskOutput::Auxiliary { usage, .. } => {
                        Some((job.workspace.clone(), usage.clone()))
                    }
                    _ => None,
                };
                super::losses::survive(job, editor, (kind, epoch), is_cached(&output));
                super::complete::accept(job, editor, kind, epoch, output, fingerprint);
                if let Some((workspace, amounts)) = usage {
                    self.add_to_counters(&workspace, epoch, &amounts);
                }
            }
            Err(failure) => {
                super::fail::count_failure(job, editor, kind, epoch, failure, retry_at, &nodes);
            }
        }
        Ok(())
    }
}

fn is_cached(output: &TaskOutput) -> bool {
    match output {
        TaskOutput::Segment { from_cache, .. }
        | TaskOutput::Audio { from_cache, .. }
        | TaskOutput::Auxiliary { from_cache, .. } => *from_cache,
        _ => false,
    }
}

/// Whether an output is one that a task of this kind makes.
fn is_fitting(output: &TaskOutput, job: &Job, kind: TaskKind, level: Level) -> bool {
    match (output, kind) {
        (TaskOutput::SpeechNeeded { chunks, .. }, TaskKind::Prepare) => {
            level >= Level::TRANSCRIPTION && (1..=super::stages::MAX_STAGE_TASKS).contains(chunks)
        }
        (TaskOutput::Deferred(stages), _) => {
            level >= Level::STAGES && job.may_defer(kind, stages, level)
        }
        (TaskOutput::Planned { facts, .. }, TaskKind::Prepare) if level >= Level::PINS => {
            super::plan::is_whole(facts, level)
        }
        (output, TaskKind::Prepare) if job.kind.task_type().is_some() => {
            matches!(output, TaskOutput::Published { .. })
        }
        (TaskOutput::Plan { facts, .. }, TaskKind::Prepare) => super::plan::is_whole(facts, level),
        (TaskOutput::Planned { facts, .. }, TaskKind::Prepare) => {
            level >= Level::FINDINGS && super::plan::is_whole(facts, level)
        }
        (TaskOutput::Published { .. }, TaskKind::Join) => level >= Level::FINDINGS,
        (TaskOutput::Segment { .. }, TaskKind::Segment(_))
        | (TaskOutput::Audio { .. }, TaskKind::Audio)
        | (TaskOutput::Artifact(_), TaskKind::Join)
        | (TaskOutput::Ingested(_), TaskKind::Ingest)
        | (TaskOutput::Delivered, TaskKind::Deliver)
        | (TaskOutput::Transcribed(_), TaskKind::Transcribe(_))
        | (TaskOutput::Auxiliary { .. }, TaskKind::Auxiliary(_))
        | (TaskOutput::Fetched, TaskKind::Fetch) => true,
        _ => false,
    }
}

fn misfit(job: &Job, kind: TaskKind) -> Failure {
    Failure {
        code: "engine_error".to_owned(),
        message: format!("{} came to something else", super::fail::work_of(job, kind)),
        path: None,
        permanent: false,
    }
}

/// The fence: the job goes on, the task is open, the generation current, the epoch live.
fn admit(job: &Job, report: &Report) -> Result<(), Rejection> {
    if job.status.is_terminal() {
        return Err(Rejection::JobEnded);
    }
    let task = job
        .tasks
        .get(&report.task.kind)
        .ok_or(Rejection::TaskNotOpen)?;
    // What comes before the plan works from generation 0, whatever is current.
    let is_before_plan = matches!(report.task.kind, TaskKind::Fetch | TaskKind::Prepare);
    if report.generation != job.generation && !is_before_plan {
        return Err(Rejection::StaleGeneration);
    }
    if task.phase != TaskPhase::Open {
        return Err(Rejection::TaskNotOpen);
    }
    let attempt = task.attempt(report.epoch).ok_or(Rejection::StaleEpoch)?;
    if attempt.generation != report.generation {
        return Err(Rejection::StaleGeneration);
    }
    Ok(())
}

/// Whether this very report was accepted before: its answer is the same again.
fn is_repeated(job: &Job, report: &Report) -> bool {
    if let Ok(TaskOutput::Artifact(artifact) | TaskOutput::Published { artifact, .. }) =
        &report.result
        && (report.task.kind == TaskKind::Join || job.kind.task_type().is_some())
        && job.artifact.as_ref() == Some(artifact)
    {
        return true;
    }
    let Some(task) = job.tasks.get(&report.task.kind) else {
        return false;
    };
    match &report.result {
        Err(failure) => task.ended_as(report.epoch, &AttemptOutcome::Failed(failure.clone())),
        Ok(TaskOutput::Plan { object, .. } | TaskOutput::Planned { object, .. }) => {
            task.is_done()
                && task.ended_as(report.epoch, &AttemptOutcome::Done)
                && job.plan.as_ref().is_some_and(|plan| plan.object == *object)
        }
        Ok(
            TaskOutput::Segment { object, .. }
            | TaskOutput::Audio { object, .. }
            | TaskOutput::Auxiliary { object, .. }
            | TaskOutput::Transcribed(object),
        ) => task
            .mark()
            .is_some_and(|mark| mark.epoch == report.epoch && mark.object == *object),
        Ok(TaskOutput::SpeechNeeded { .. }) => {
            job.chunks().next().is_some() && task.ended_as(report.epoch, &AttemptOutcome::Done)
        }
        Ok(TaskOutput::Deferred(_)) => task.ended_as(report.epoch, &AttemptOutcome::Done),
        Ok(TaskOutput::Fetched) => {
            task.is_done() && task.ended_as(report.epoch, &AttemptOutcome::Done)
        }
        Ok(
            TaskOutput::Artifact(_)
            | TaskOutput::Published { .. }
            | TaskOutput::Ingested(_)
            | TaskOutput::Delivered,
        ) => false,
    }
}
