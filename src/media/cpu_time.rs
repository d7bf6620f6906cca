//! CPU clocks, for metrics by stage.

use std::cell::Cell;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

static DECODING: Mutex<Duration> = Mutex::new(Duration::ZERO);

thread_local! {
    /// This thread's clock when it was last charged.
    static CHARGED: Cell<Duration> = const { Cell::new(Duration::ZERO) };
}

/// CPU time of the calling thread.
#[must_use]
pub fn thread() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime)
        .try_into()
        .unwrap_or_default()
}

/// CPU time of this process.
#[must_use]
pub fn process() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime)
        .try_into()
        .unwrap_or_default()
}

/// CPU time of the streaming threads of all video decoders so far.
#[must_use]
pub fn decoder_threads() -> Duration {
    *DECODING.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Adds the calling thread's time since its last call to [`decoder_threads`]. A stream's first call only starts the
/// clock, because GStreamer reuses threads of other pipelines.
#[cfg_attr(
    not(feature = "gst"),
    expect(dead_code, reason = "there are no decoders")
)]
pub(crate) fn charge_decoder(is_first: bool) {
    let now = thread();
    let elapsed = now.saturating_sub(CHARGED.replace(now));
    if !is_first {
        *DECODING.lock().unwrap_or_else(PoisonError::into_inner) += elapsed;
    }
}
