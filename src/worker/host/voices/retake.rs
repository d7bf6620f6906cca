//! The one further call for a text that a provider has not spoken completely.
//!
//! It is a task of its own, so it is stored, shared and counted like any other. Its result replaces the cache entry and is
//! marked as final, whatever the provider responds. If it is still incomplete, it expires.

use cluster::model::{Failure, ObjectRef};
use framelane_timeline::speech::SynthesisRequest;

use super::Speaker;
use super::recording::Recording;
use crate::host::auxiliary::Attempt;

/// The fuller of the `first` recording and a new one. Its `job` is empty unless a call has succeeded.
pub(super) async fn run(
    attempt: Attempt<'_>,
    speaker: Speaker<'_>,
    request: &SynthesisRequest,
    path: &str,
    first: &ObjectRef,
) -> Result<Recording, Failure> {
    let granted = &attempt.assignment.granted;
    let mut best = Recording::read(attempt.shared, first).await?;
    best.job.clear();
    // An earlier attempt may have made the call.
    if (!best.is_final || best.has_expired(request)) && granted.attempt == 1 {
        match speaker.speak(attempt, request, path).await {
            Ok(second) => {
                best = std::cmp::max_by_key(best, second, |recording| {
                    let coverage = recording.coverage()?;
                    let is_complete = coverage.omission(request, &[]).is_none();
                    Some((is_complete, coverage.millis()))
                });
                best.job = granted.task.job.to_string();
            }
            Err(failure) => tracing::warn!(
                reason = failure.message,
                "failed to repeat incomplete speech; using the first response"
            ),
        }
    }
    best.finalise();
    Ok(best)
}
