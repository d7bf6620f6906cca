//! Attributes transfers to the attempt whose future makes them.

use bytes::Bytes;
use framelane_types::{CostMeter, ObjectRef};

tokio::task_local! {
    static METER: CostMeter;
}

/// Runs `work`, and adds the bytes that it moves to `meter`.
pub async fn metered<T>(meter: CostMeter, work: impl Future<Output = T>) -> T {
    METER.scope(meter, work).await
}

/// The meter of the calling future. Outside [`metered`], one that nobody reads.
pub fn meter() -> CostMeter {
    METER.try_with(CostMeter::clone).unwrap_or_default()
}

pub(crate) fn received(bytes: &Bytes) {
    meter().add_in(bytes.len() as u64);
}

pub(crate) fn stored(object: &ObjectRef) {
    meter().add_out(object.size);
}
