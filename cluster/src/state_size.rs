//! The costs that grow with the state. A million records make a 552 MiB snapshot, which takes 13 CPU seconds to decode.
//! Timeouts allow at least ten times that, for a busy machine.

use std::time::Duration;

use crate::State;

/// The slowest expected decoding and syncing of a snapshot.
const INSTALL_BYTES_PER_SECOND: u64 = 4 << 20;

/// Covers the snapshot's transfer and installation, and the log after it.
const JOIN_TIME_PER_RECORD: Duration = Duration::from_micros(300);

/// A state with fewer records is freed on any thread.
const LARGE_RECORDS: u64 = 10_000;

/// The time that readers have to release a replaced state.
const READER_GRACE: Duration = Duration::from_secs(10);

/// The number of jobs, assets and deliveries.
pub(crate) fn records(state: &State) -> u64 {
    (state.jobs.len() + state.assets.len() + state.deliveries.len()) as u64
}

/// What a timeout adds for installing a snapshot of `bytes`.
pub(crate) fn install_time(bytes: u64) -> Duration {
    Duration::from_secs(bytes / INSTALL_BYTES_PER_SECOND)
}

/// What a timeout adds for a new member to catch up with `state`.
pub(crate) fn join_time(state: &State) -> Duration {
    JOIN_TIME_PER_RECORD * u32::try_from(records(state)).unwrap_or(u32::MAX)
}

/// Frees a state that shares no memory with its successor. Otherwise its last reader would, on an async thread.
pub(crate) fn discard(state: State) {
    if records(&state) >= LARGE_RECORDS {
        tokio::spawn(async move {
            tokio::time::sleep(READER_GRACE).await;
            tokio::task::spawn_blocking(move || drop(state));
        });
    }
}
