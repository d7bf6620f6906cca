//! The limit on the [`steps`] of one request's validation.

use crate::admin::violation;
use crate::composition::{Json, Validated, Violation, ViolationCode, validate_request};
use crate::context::Edge;
use crate::steps;

/// The steps that a server allows. The largest designs of docs/internals/benchmarks.md take a seventeenth of it.
pub const MAX_STEPS: u64 = 2_000_000_000;

/// Runs `work` with a counter of its own.
///
/// # Errors
/// It took more than `limit` steps.
pub(super) fn within<T>(limit: u64, work: impl FnOnce() -> T) -> Result<T, Violation> {
    let Some(counted) = steps::limited(limit, work) else {
        tracing::info!(limit, "validation stopped at the limit of steps");
        let message = format!(
            "validation exceeds the limit of {limit} steps; use fewer elements, or split the video into several renders"
        );
        return Err(violation("", ViolationCode::LimitExceeded, &message));
    };
    tracing::trace!(steps = counted.steps, "steps counted");
    Ok(counted.value)
}

impl Edge {
    /// Runs a validation whose caller lists violations instead of responding with 422. The limit is one of them.
    pub(super) fn within_steps<T>(
        &self,
        validate: impl FnOnce() -> Result<T, Vec<Violation>>,
    ) -> Result<T, Vec<Violation>> {
        within(self.config().limits.steps, validate).map_err(|exceeded| vec![exceeded])?
    }

    /// [`Self::validate`] for an accepted request. If its layout exceeds the limit, that is left to the render.
    pub(super) fn validate_accepted(
        &self,
        workspace: &str,
        json: &Json,
    ) -> Result<Validated, Vec<Violation>> {
        let validate = || validate_request(json, &self.limits_of(workspace));
        let validated = validate()?;
        let lay_out = || framelane_timeline::with_layout_warnings(validated, &self.text);
        // The stop has dropped the first result.
        within(self.config().limits.steps, lay_out).or_else(|_| validate())
    }
}
