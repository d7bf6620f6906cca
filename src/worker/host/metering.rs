//! The node's own part in the cost of attempts.
//!
//! Hashing, file I/O and HTTP run on shared threads. So the CPU time of the process is divided equally among the
//! attempts that it moves files for at that moment.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use cluster::model::CostMeter;
use futures::FutureExt as _;
use futures::future::BoxFuture;

use super::offload::offload;
use crate::media::cpu_time;
use crate::store::traffic;

struct Ledger {
    active: BTreeMap<u64, CostMeter>,
    /// The process's CPU time up to which it is divided.
    settled: Duration,
}

/// The ledger, with the CPU time so far divided.
fn settled() -> MutexGuard<'static, Ledger> {
    static LEDGER: Mutex<Ledger> = Mutex::new(Ledger {
        active: BTreeMap::new(),
        settled: Duration::ZERO,
    });
    let mut ledger = LEDGER.lock().unwrap_or_else(PoisonError::into_inner);
    let now = cpu_time::process();
    let used = now.saturating_sub(ledger.settled);
    let count = u32::try_from(ledger.active.len()).unwrap_or(u32::MAX);
    for meter in ledger.active.values() {
        meter.add_cpu(used / count);
    }
    ledger.settled = now;
    ledger
}

/// An entry of the ledger, until it is dropped.
struct Active(u64);

impl Active {
    fn start(meter: CostMeter) -> Self {
        let mut ledger = settled();
        let key = ledger
            .active
            .last_key_value()
            .map_or(0, |(last, _)| last + 1);
        ledger.active.insert(key, meter);
        Self(key)
    }
}

impl Drop for Active {
    fn drop(&mut self) {
        settled().active.remove(&self.0);
    }
}

/// Runs `work` off the async threads, and adds its traffic and CPU time to `meter`.
pub(super) fn metered<T: Send + 'static>(
    meter: CostMeter,
    work: impl Future<Output = T> + Send + 'static,
) -> BoxFuture<'static, T> {
    let work = work.boxed();
    async move {
        let _active = Active::start(meter.clone());
        offload(traffic::metered(meter, work)).await
    }
    .boxed()
}
