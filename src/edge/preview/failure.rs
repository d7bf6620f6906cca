//! The response to a preview that could not be drawn.

use framelane_timeline::preview::PreviewError;

use crate::error::{ApiError, Code};

pub(super) fn refused(error: PreviewError) -> ApiError {
    let failure = match error {
        PreviewError::Busy => {
            return ApiError::new(
                Code::QueueFull,
                format!("Cannot draw the preview: {error}; retry the request."),
            );
        }
        PreviewError::Unavailable => {
            let message = "No render node is reachable; retry the request.";
            return ApiError::new(Code::NotReady, message).with_detail(
                "render",
                "unavailable",
                message,
            );
        }
        PreviewError::Failed(failure) => failure,
    };
    if failure.is_for_want_of_space() {
        return ApiError::new(Code::StorageFull, "The server's disk is full.");
    }
    if failure.is_of_store() {
        return ApiError::store_unavailable();
    }
    if failure.code == "limit_exceeded" && !failure.permanent {
        return ApiError::new(Code::NotReady, failure.message);
    }
    if failure.code == "engine_error" {
        tracing::error!(reason = failure.message, "a preview failed");
        return ApiError::internal();
    }
    let path = failure.field().unwrap_or_default();
    ApiError::new(Code::ValidationFailed, failure.message.clone()).with_detail(
        path,
        &failure.code,
        failure.message.clone(),
    )
}
