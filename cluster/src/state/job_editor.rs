//! What goes with every change of a job that a client can see: its sequence, its place
//! among the active ones, what follows from it elsewhere. The change itself is the caller's.

use std::sync::Arc;

use imbl::OrdMap;

use super::side_effects::SideEffect;
use super::{AttemptEnd, Job, JobEvent, Journal, Setbacks, State};
use crate::model::{
    Artifact, Attempt, Epoch, JobError, JobId, JobStatus, Label, Level, LogIndex, LogTime, RanTime,
    TaskRef,
};

/// Longest code, message and path of a job's error that are kept, in bytes: a finished job
/// stays small however long an engine's message is.
const CODE_LEN: usize = 32;
const MESSAGE_LEN: usize = 192;
const PATH_LEN: usize = 64;

/// The parts of the state that a change of one job writes besides the job.
pub(super) struct JobEditor<'a> {
    pub(super) index: LogIndex,
    pub(super) now: LogTime,
    pub(super) ran: RanTime,
    pub(super) level: Level,
    pub(super) next_epoch: Epoch,
    setbacks: &'a mut OrdMap<JobId, Setbacks>,
    active: &'a mut OrdMap<JobId, ()>,
    side_effects: &'a mut Vec<SideEffect>,
    journal: &'a mut Journal,
}

impl State {
    /// A job, to be changed, and the editor that the change is written to.
    pub(super) fn open_job(&mut self, job: JobId) -> Option<(&mut Job, JobEditor<'_>)> {
        self.note_job(job);
        let editor = JobEditor {
            index: self.applied,
            now: self.now,
            ran: self.ran,
            level: self.level,
            next_epoch: self.next_epoch,
            setbacks: &mut self.setbacks,
            active: &mut self.active,
            side_effects: &mut self.side_effects,
            journal: &mut self.journal,
        };
        let job = self.jobs.get_mut(&job)?;
        Self::note_place(&mut self.touched, job);
        Some((Arc::make_mut(job), editor))
    }
}

impl JobEditor<'_> {
    /// The setbacks of `job`, which has one now. Only from level 19 on.
    pub(super) fn setbacks(&mut self, job: JobId) -> &mut Setbacks {
        self.setbacks.entry(job).or_default()
    }

    pub(super) fn existing_setbacks(&mut self, job: JobId) -> Option<&mut Setbacks> {
        self.setbacks.get_mut(&job)
    }

    pub(super) fn log(&mut self, event: JobEvent) {
        self.journal.push(self.index, self.now, event);
    }

    pub(super) fn log_attempt(
        &mut self,
        task: TaskRef,
        label: Label,
        attempt: &Attempt,
        end: AttemptEnd,
    ) {
        self.log(JobEvent::AttemptEnded {
            task,
            label,
            attempt: attempt.clone(),
            end,
        });
    }

    /// A client can see a difference in `job`.
    pub(super) fn touch(&mut self, job: &mut Job) {
        job.sequence.0 += 1;
        job.changed_at = self.index;
    }

    /// Moves `job` to `status`, which clients see and receivers are notified of.
    pub(super) fn enter(&mut self, job: &mut Job, status: JobStatus) {
        job.status = status;
        self.touch(job);
        job.reached.push((self.index, status));
        self.side_effects.push(SideEffect::JobReached {
            job: job.id,
            status,
            sequence: job.sequence,
        });
        if status.is_terminal() {
            self.active.remove(&job.id);
        } else {
            self.active.insert(job.id, ());
        }
    }

    /// `job` ends with its artifact.
    pub(super) fn complete(&mut self, job: &mut Job, artifact: Artifact) {
        job.frames_done = job.frames.unwrap_or(job.frames_done);
        job.artifact = Some(artifact);
        self.finish(job, JobStatus::Completed);
    }

    /// `job` ends because it cannot be rendered.
    pub(super) fn fail(&mut self, job: &mut Job, mut error: JobError) {
        clip(&mut error.code, CODE_LEN);
        clip(&mut error.message, MESSAGE_LEN);
        if let Some(path) = &mut error.path {
            clip(path, PATH_LEN);
        }
        job.error = Some(error);
        self.finish(job, JobStatus::Failed);
    }

    /// Ends `job` at its client's request.
    pub(super) fn cancel(&mut self, job: &mut Job) {
        self.finish(job, JobStatus::Cancelled);
    }

    fn finish(&mut self, job: &mut Job, status: JobStatus) {
        job.finished_at = Some(self.now);
        if job.is_render() {
            self.log(JobEvent::Finished(Arc::new(Job {
                status,
                ..job.clone()
            })));
        }
        // Nothing of an ended job is leased or rendered again: what remains is its record.
        job.plan = None;
        job.fingerprint = None;
        job.tasks = OrdMap::new();
        job.stages = Vec::new();
        job.assets = Vec::new();
        job.waits_on = Vec::new();
        job.accepted = OrdMap::new();
        self.setbacks.remove(&job.id);
        self.enter(job, status);
    }
}

/// Shortens `text` to at most `len` bytes, between two characters.
fn clip(text: &mut String, len: usize) {
    text.truncate(text.floor_char_boundary(len));
}
