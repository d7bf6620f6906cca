//! What a job contributes to the index.

use super::change::{Change, edit};
use super::{HOUR, Index};
use crate::model::{Delivery, EventId, JobId, JobStatus, Label, LogTime, ProjectId, Subject};
use crate::state::{Job, State};

/// The kinds of job that lists distinguish.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum JobClass {
    /// A client's render.
    Render,
    /// A standalone task of this type.
    Task(Label),
    /// An ingest, or a copy to a destination.
    Transfer,
}

/// Everything about a job that the index depends on.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct JobEntry {
    id: JobId,
    workspace: String,
    class: JobClass,
    status: JobStatus,
    project: Option<ProjectId>,
    finished_at: Option<LogTime>,
    /// `None` without an output.
    retained_from: Option<LogTime>,
    is_unadopted: bool,
    is_purged: bool,
    is_undelivered: bool,
    request_bytes: u64,
    output_bytes: u64,
}

impl JobEntry {
    pub(super) fn of(state: &State, job: &Job) -> Self {
        let class = match job.kind.task_type() {
            Some(label) => JobClass::Task(label),
            None if job.is_render() => JobClass::Render,
            None => JobClass::Transfer,
        };
        let is_purged = state.is_purged(job.id);
        let output = job.artifact.as_ref().filter(|_| !is_purged);
        let output_bytes = output.map_or(0, |artifact| {
            let thumbnail = artifact.thumbnail.as_ref().map_or(0, |object| object.size);
            artifact.object.size.saturating_add(thumbnail)
        });
        Self {
            id: job.id,
            workspace: job.workspace.clone(),
            class,
            status: job.status,
            project: state.project_of(job.id),
            finished_at: job.finished_at,
            retained_from: job.artifact.as_ref().and(state.retained_from(job)),
            is_unadopted: job.has_destination() && !state.order.renders.contains_key(&job.id),
            is_purged,
            is_undelivered: job.is_undelivered(),
            request_bytes: job.request.size,
            output_bytes,
        }
    }
}

impl Index {
    pub(super) fn job(&mut self, change: Change, job: &JobEntry) {
        let events = (job.id, EventId(0))..=(job.id, EventId(u128::MAX));
        let bodies = self.event_bodies.range(events).count();
        let summaries = bodies + usize::from(job.is_purged);
        if job.is_unadopted {
            change.member(&mut self.unadopted, job.id);
        }
        edit(&mut self.workspaces, &job.workspace, |own| {
            change.member_at(&mut own.jobs, &(job.class, job.status), job.id.0);
            if let Some(project) = job.project {
                change.member_at(&mut own.project_jobs, &(project, job.status), job.id.0);
            }
            if let Some(at) = job.finished_at {
                change.member(&mut own.finished_jobs, (at, job.id));
            }
            if let Some(at) = job.retained_from {
                change.member(&mut own.outputs, (at, job.output_bytes, job.id));
                change.total_at(&mut own.output_bytes, &(at.0 / HOUR), job.output_bytes);
            }
            change.total(&mut own.purged_jobs, u64::from(job.is_purged));
            if job.is_undelivered {
                change.member(&mut own.undelivered, job.id);
            }
            if job.class != JobClass::Transfer && !job.is_purged {
                change.total(&mut own.input_bytes, job.request_bytes);
            }
            for _ in 0..summaries {
                change.total(&mut own.summary_bytes, job.request_bytes);
            }
        });
    }

    /// Counts an event's body once, from its first attempt on. The jobs of `state` must be indexed already.
    pub(super) fn event_body(&mut self, change: Change, delivery: &Delivery, state: &State) {
        let Subject::Job(id) = delivery.event.subject else {
            return;
        };
        if delivery.attempts.is_empty() {
            return;
        }
        let bodies = self.event_bodies.len();
        change.total_at(&mut self.event_bodies, &(id, delivery.event.id), 1);
        if self.event_bodies.len() != bodies
            && let Some(job) = state.jobs.get(&id)
        {
            edit(&mut self.workspaces, &job.workspace, |own| {
                change.total(&mut own.summary_bytes, job.request.size);
            });
        }
    }
}

impl State {
    /// The project that a render was made from.
    pub fn project_of(&self, job: JobId) -> Option<ProjectId> {
        Some(self.library.origins.get(&job)?.project?.0)
    }
}
