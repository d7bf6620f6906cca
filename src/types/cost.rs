//! The resources that an attempt uses.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// CPU time and traffic of one attempt.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cost {
    /// CPU time of its child processes, and its share of the node's own, in microseconds.
    pub cpu_micros: u64,
    /// Bytes read from the object store and from URLs.
    pub bytes_in: u64,
    /// Bytes written to the object store and to destinations.
    pub bytes_out: u64,
}

/// The cost of an attempt so far. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct CostMeter(Arc<Mutex<Cost>>);

impl CostMeter {
    /// The current totals.
    pub fn total(&self) -> Cost {
        *self.lock()
    }

    /// Adds CPU time.
    pub fn add_cpu(&self, time: Duration) {
        self.lock().cpu_micros += u64::try_from(time.as_micros()).unwrap_or(0);
    }

    /// Adds bytes that were read.
    pub fn add_in(&self, bytes: u64) {
        self.lock().bytes_in += bytes;
    }

    /// Adds bytes that were written.
    pub fn add_out(&self, bytes: u64) {
        self.lock().bytes_out += bytes;
    }

    fn lock(&self) -> MutexGuard<'_, Cost> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A meter is no part of its owner's identity.
impl PartialEq for CostMeter {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for CostMeter {}

/// The CPU time of all threads of a process that has not been reaped, in steps of 10 ms.
pub fn process_cpu_time(pid: u32) -> Option<Duration> {
    /// `USER_HZ` is 100.
    const TICK_MILLIS: u64 = 10;
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace().skip(11);
    let user: u64 = fields.next()?.parse().ok()?;
    let system: u64 = fields.next()?.parse().ok()?;
    Some(Duration::from_millis((user + system) * TICK_MILLIS))
}
