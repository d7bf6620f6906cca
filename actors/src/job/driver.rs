//! What a job needs of its leader beyond grants, decided purely: `on(event, now)` gives
//! the effects. Limits in time (deadline, no node, lost fingerprint) and progress.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use cluster::command::{Command, Outcome};
use cluster::model::{AttemptOutcome, Cause, Epoch, JobId, RanTime, Requirement, TaskKind};
use cluster::state::{Job, TaskPhase};

use super::limits;
use super::rate::Rate;
use crate::availability::Availability;
use crate::config::Timings;
use crate::ports::ProposeError;
use crate::progress::JobProgress;

/// Something that happened to a job.
#[derive(Debug, Clone)]
pub(crate) enum JobEvent {
    /// The job as applied, and what polls report of it. Comes at every look.
    Seen(Sight),
    /// What came of the driver's last proposal.
    Proposed(Result<Outcome, ProposeError>),
}

/// One look at a job.
#[derive(Debug, Clone)]
pub(crate) struct Sight {
    /// As applied; `None` if retention has dropped it.
    pub(crate) job: Option<Arc<Job>>,
    /// Running time of the look.
    pub(crate) ran: RanTime,
    /// Units done by attempts of this job, by task and epoch.
    pub(crate) units: BTreeMap<(TaskKind, Epoch), u64>,
    /// Which nodes take work.
    pub(crate) nodes: Availability,
    /// A requirement of an open stage, or of the job's pin in any version, that none of them meets.
    pub(crate) unmet: Option<Requirement>,
    /// They have its pinned capability only in another version, or under another fingerprint.
    pub(crate) is_pin_gone: bool,
}

/// What is to be done about it.
#[derive(Debug, Clone, PartialEq)]
#[expect(
    clippy::large_enum_variant,
    reason = "made and carried out one at a time"
)]
pub(crate) enum Effect {
    /// Propose this; the outcome comes back as [`JobEvent::Proposed`].
    Propose(Command),
    /// Show this progress.
    Publish(JobProgress),
    /// The job has ended: stop its actor.
    Stop,
}

/// Drives one job. Rebuilt from applied state and the progress last shown; only rates start anew.
#[derive(Debug)]
pub(crate) struct JobDriver {
    id: JobId,
    timings: Timings,
    is_proposing: bool,
    without_node_since: Option<Instant>,
    without_fingerprint_since: Option<Instant>,
    without_capability_since: Option<Instant>,
    /// The part of the progress that stages before planning have made.
    prepared: f64,
    rate: Rate,
    shown: JobProgress,
}

impl JobDriver {
    pub(crate) fn new(id: JobId, timings: Timings) -> Self {
        let shown = JobProgress {
            frames_done: 0,
            frames_total: None,
            fraction: 0.0,
            fps: None,
            eta_seconds: None,
        };
        Self {
            id,
            timings,
            is_proposing: false,
            without_node_since: None,
            without_fingerprint_since: None,
            without_capability_since: None,
            prepared: 0.0,
            rate: Rate::default(),
            shown,
        }
    }

    /// Goes on from what an earlier driver of this job has shown.
    pub(crate) fn resume(&mut self, shown: JobProgress) {
        self.shown = shown;
    }

    /// What follows from `event`.
    pub(crate) fn on(&mut self, event: JobEvent, now: Instant) -> Vec<Effect> {
        match event {
            JobEvent::Seen(sight) => self.seen(&sight, now),
            JobEvent::Proposed(outcome) => {
                // Rejected or unknown: the next look at applied state decides anew.
                if let Err(error) = outcome {
                    tracing::debug!(job = %self.id, %error, "proposal outcome is unknown");
                }
                self.is_proposing = false;
                Vec::new()
            }
        }
    }

    /// The progress last shown.
    pub(crate) fn progress(&self) -> JobProgress {
        self.shown
    }

    fn seen(&mut self, sight: &Sight, now: Instant) -> Vec<Effect> {
        let Some(job) = sight.job.as_ref().filter(|job| !job.status.is_terminal()) else {
            return vec![Effect::Stop];
        };
        let mut effects = Vec::new();
        if let Some(progress) = self.advance(job, sight, now) {
            effects.push(Effect::Publish(progress));
        }
        let (any, fits) = (!sight.nodes.ready.is_empty(), fingerprint_lives(job, sight));
        limits::since(&mut self.without_node_since, !any, now);
        limits::since(&mut self.without_fingerprint_since, any && !fits, now);
        limits::since(
            &mut self.without_capability_since,
            sight.unmet.is_some(),
            now,
        );
        let due = || self.overdue(job, sight, now);
        let spoiled = self.spoiled(job).or_else(|| self.lost_sources(job));
        if let Some(command) = spoiled.or_else(due)
            && !self.is_proposing
        {
            self.is_proposing = true;
            effects.push(Effect::Propose(command));
        }
        effects
    }

    /// Opens again all that the last join found missing or damaged, but for what was made
    /// anew since.
    fn spoiled(&self, job: &Job) -> Option<Command> {
        let join = job.tasks.get(&TaskKind::Join)?;
        let (attempt, _, outcome) = join.history.last()?;
        let AttemptOutcome::Failed(failure) = outcome else {
            return None;
        };
        let Cause::Inputs(inputs) = failure.cause()? else {
            return None;
        };
        let kinds = inputs.into_iter().map(|input| {
            if input < job.segment_count {
                TaskKind::Segment(input)
            } else {
                TaskKind::Audio
            }
        });
        let tasks: Vec<TaskKind> = kinds
            .filter(|kind| {
                let mark = job.tasks.get(kind).and_then(|task| task.mark());
                mark.is_some_and(|mark| mark.epoch < attempt.epoch)
            })
            .collect();
        (!tasks.is_empty()).then_some(Command::ReopenTasks {
            job: self.id,
            generation: job.generation,
            tasks,
        })
    }

    /// Has sources fetched again that are gone from the store.
    fn lost_sources(&self, job: &Job) -> Option<Command> {
        let fetched = job.fetched_by().filter(|_| job.plan.is_none())?;
        let prepare = job.tasks.get(&TaskKind::Prepare)?;
        let are_missed = prepare.history.last().is_some_and(|(attempt, _, outcome)| {
            attempt.epoch > fetched.epoch
                && matches!(outcome, AttemptOutcome::Failed(failure)
                    if failure.cause() == Some(Cause::Sources))
        });
        are_missed.then(|| Command::ReopenTasks {
            job: self.id,
            generation: job.generation,
            tasks: vec![TaskKind::Fetch],
        })
    }

    /// The command a limit in time calls for, if one has passed.
    fn overdue(&self, job: &Job, sight: &Sight, now: Instant) -> Option<Command> {
        let replan = || {
            let start = self.without_fingerprint_since;
            limits::is_over(start, now, self.timings.fingerprint_gone).then_some(Command::Replan {
                job: self.id,
                generation: job.generation,
            })
        };
        let since = self.without_node_since;
        limits::past_deadline(job, sight.ran, &self.timings)
            .or_else(|| limits::without_node(job, since, now, &sight.nodes, &self.timings))
            .or_else(|| {
                let requirement = sight.unmet.as_ref()?;
                limits::is_over(self.without_capability_since, now, self.timings.no_node)
                    .then(|| limits::without_capability(self.id, requirement))
            })
            .or_else(replan)
    }

    /// Progress from committed segments and listed units; `None` if none of it changed.
    fn advance(&mut self, job: &Job, sight: &Sight, now: Instant) -> Option<JobProgress> {
        let total = job.plan.as_ref().map(|plan| plan.facts.frames);
        let done = frames_done(job, sight)
            .min(total.unwrap_or(0))
            .max(self.shown.frames_done);
        self.rate.note(done, now);
        let fps = self.rate.per_second(now);
        let left = total.map(|total| total.saturating_sub(done));
        self.prepared = self.prepared.max(prepared(job));
        let rendered = total.map_or(0.0, |total| share(done, total));
        let fraction = (self.prepared + (1.0 - self.prepared) * rendered).max(self.shown.fraction);
        let progress = JobProgress {
            frames_done: done,
            frames_total: total,
            fraction,
            fps,
            eta_seconds: match (left, fps) {
                (Some(left), Some(fps)) if fps > 0.0 => Some(to_f64(left) / fps),
                _ => None,
            },
        };
        let is_new = progress != self.shown;
        self.shown = progress;
        is_new.then_some(progress)
    }
}

/// Whether some live node may render this job.
fn fingerprint_lives(job: &Job, sight: &Sight) -> bool {
    !sight.is_pin_gone
        && job
            .fingerprint
            .is_none_or(|wanted| sight.nodes.ready.contains(&wanted))
}

/// The progress that stages before planning have made: up to a third of a render's.
fn prepared(job: &Job) -> f64 {
    /// A small first stage is often followed by a larger one.
    const MIN_TASKS: u64 = 4;
    let mut all = 0;
    let mut done = 0;
    for (kind, task) in job.auxiliary_tasks() {
        if job.parent_of(kind) == Some(TaskKind::Prepare) {
            all += 1;
            done += u64::from(task.is_done());
        }
    }
    share(done, all.max(MIN_TASKS)) / if job.is_render() { 3.0 } else { 1.0 }
}

fn frames_done(job: &Job, sight: &Sight) -> u64 {
    let Some(plan) = &job.plan else {
        return 0;
    };
    if plan.facts.segments.is_empty() {
        return sound_done(job, sight);
    }
    let mut done = 0;
    // Both are in order, and a planned job has a task for each segment.
    for ((index, task), frames) in job.segments().zip(&plan.facts.segments) {
        let kind = TaskKind::Segment(index);
        done += match task.phase {
            TaskPhase::Done(_) => frames.count(),
            // Of two attempts at a straggler the one that is ahead counts.
            TaskPhase::Open | TaskPhase::Blocked => task
                .live
                .iter()
                .filter_map(|attempt| sight.units.get(&(kind, attempt.epoch)))
                .max()
                .map_or(0, |&units| units.min(frames.count())),
        };
    }
    done
}

/// Units of a sound task in a second: samples of its mix.
const SOUND_UNITS: u64 = 48_000;

/// How much of an output of sound alone is there, in frames of its plan.
fn sound_done(job: &Job, sight: &Sight) -> u64 {
    let (Some(plan), Some(task)) = (&job.plan, job.tasks.get(&TaskKind::Audio)) else {
        return 0;
    };
    if task.is_done() {
        return plan.facts.frames;
    }
    // The number of stages is unknown, so each counts for half of the rest.
    let mut left = plan.facts.frames;
    for stage in job
        .stages
        .iter()
        .filter(|stage| stage.parent == TaskKind::Audio)
    {
        left -= left / 2 * u64::from(stage.stage.tasks - stage.open) / u64::from(stage.stage.tasks);
    }
    let units = task.live.iter();
    let units = units.filter_map(|attempt| sight.units.get(&(TaskKind::Audio, attempt.epoch)));
    let samples = u128::from(units.max().copied().unwrap_or(0));
    let rate = plan.facts.rate;
    let frames = samples * u128::from(rate.numerator())
        / (u128::from(SOUND_UNITS) * u128::from(rate.denominator()));
    u64::try_from(frames)
        .unwrap_or(u64::MAX)
        .max(plan.facts.frames - left)
}

/// Below 1 until the artifact is committed: the join is still to come.
fn share(done: u64, total: u64) -> f64 {
    if total == 0 {
        0.0
    } else {
        0.99 * to_f64(done) / to_f64(total)
    }
}

#[expect(
    clippy::cast_precision_loss,
    reason = "frame counts are far below 2^52"
)]
fn to_f64(count: u64) -> f64 {
    count as f64
}
