//! Limits in time, for jobs that have begun and for those that have not.

use std::time::{Duration, Instant};

use cluster::command::Command;
use cluster::model::{JobError, JobId, Label, RanTime, Requirement};
use cluster::state::Job;

use crate::availability::Availability;
use crate::config::Timings;
use crate::inventory::SPEECH_ADVICE;

/// Ends a job that is older than a job may get.
pub(crate) fn past_deadline(job: &Job, ran: RanTime, timings: &Timings) -> Option<Command> {
    let age = ran.millis_since(job.submitted_ran);
    (u128::from(age) >= timings.job_deadline.as_millis()).then(|| {
        let hours = timings.job_deadline.as_secs() / 3600;
        fail(
            job.id,
            "render_timeout",
            format!("job timed out after {hours} hours"),
        )
    })
}

/// Ends a job if no node has taken work since `since` and that is too long ago. A job that is bound
/// to a fingerprint without nodes is planned again while others take work, so it ends here only if
/// none does.
pub(crate) fn without_node(
    job: &Job,
    since: Option<Instant>,
    now: Instant,
    nodes: &Availability,
    timings: &Timings,
) -> Option<Command> {
    is_over(since, now, timings.no_node).then(|| {
        let wait = match timings.no_node.as_secs() {
            seconds if seconds > 60 && seconds % 60 == 0 => format!("{} minutes", seconds / 60),
            seconds => format!("{seconds} s"),
        };
        let reason = nodes.reason();
        let mut message = format!("no render node accepted work for {wait}: {reason}");
        if let Some(fingerprint) = job.fingerprint {
            // Its beginning is enough to find it among the nodes' own.
            let fingerprint = fingerprint.0.to_string();
            message += &format!("; render fingerprint {fingerprint:.12}");
        }
        if job.kind.task_type() == Some(Label::TRANSCRIBE) {
            message += &format!("; {SPEECH_ADVICE}");
        }
        fail(job.id, "engine_error", message)
    })
}

/// Fails a job with a requirement that no node has met in time.
pub(crate) fn without_capability(job: JobId, requirement: &Requirement) -> Command {
    // The advice of a speech stage is replicated state, which all builds must agree on, and lacks the remedy.
    let advice = match requirement.capability.as_str() {
        Requirement::SPEECH => SPEECH_ADVICE,
        _ => &requirement.advice,
    };
    fail(job, "engine_error", advice.to_owned())
}

/// The start of a condition that holds now, forgotten when it does not.
pub(crate) fn since(start: &mut Option<Instant>, holds: bool, now: Instant) {
    *start = if holds {
        Some(start.unwrap_or(now))
    } else {
        None
    };
}

/// Whether a condition has held for `limit`.
pub(crate) fn is_over(start: Option<Instant>, now: Instant, limit: Duration) -> bool {
    start.is_some_and(|start| now.saturating_duration_since(start) >= limit)
}

/// Ends a job with this error.
pub(crate) fn fail(job: JobId, code: &str, message: String) -> Command {
    Command::FailJob {
        job,
        error: JobError {
            code: code.to_owned(),
            message,
            path: None,
        },
    }
}
