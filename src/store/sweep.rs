//! How a background loop processes stored items, so that one that fails or hangs does not stop the others. The caller
//! selects the due items in every round, the failed ones included.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Display;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use framelane_telemetry::metrics::operations::loop_item_failed;
use framelane_types::ObjectKey;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::time::Instant;

use crate::open::within;
use crate::{ObjectStore, StoreError, fail_fast};

/// Items in progress. As many consecutive failures count as an outage.
pub const CONCURRENT_ITEMS: usize = 16;

const TIMEOUT: Duration = Duration::from_secs(30);
/// The longest backoff as a multiple of the timeout, which bounds the share of a loop's time that a hung item takes.
const MAX_BACKOFF_TIMEOUTS: u32 = 10;

/// Further failing items are retried without backoff.
const MAX_BACKOFFS: usize = 10_000;
/// An item that is not retried for this long no longer exists. The slowest loop runs hourly.
const BACKOFF_EXPIRY: Duration = Duration::from_secs(2 * 3600);

const LOG_WINDOW: Duration = Duration::from_secs(60);
const LINES_PER_WINDOW: u32 = 10;
/// The error of a bulk request can list all its keys.
const MAX_CAUSE_CHARS: usize = 2000;

/// The failures of one loop. An item is identified by an operation and its own name.
#[derive(Debug)]
pub struct Sweep {
    name: &'static str,
    timeout: Duration,
    failures: Mutex<Failures>,
}

#[derive(Debug, Default)]
struct Failures {
    backoffs: HashMap<(&'static str, String), Backoff>,
    window_start: Option<Instant>,
    /// Log lines in the current window.
    lines: u32,
    /// Failures since the last log line.
    suppressed: u64,
}

#[derive(Debug, Clone, Copy)]
struct Backoff {
    failures: u32,
    until: Instant,
}

impl Sweep {
    /// `name` is the `loop` label of the metric.
    pub fn new(name: &'static str) -> Self {
        Self::with_timeout(name, TIMEOUT)
    }

    /// The same with another timeout for each item.
    pub fn with_timeout(name: &'static str, timeout: Duration) -> Self {
        Self {
            name,
            timeout,
            failures: Mutex::default(),
        }
    }

    /// Runs `work` concurrently on the items that are not backing off, and returns those that succeeded. An outage ends
    /// the call early. `work` may be cancelled, and should use a [`fail_fast`] store, or a timeout hides the cause.
    pub async fn each<I, T, F>(
        &self,
        operation: &'static str,
        mut items: Vec<I>,
        work: impl Fn(I) -> F,
    ) -> BTreeMap<I, T>
    where
        I: Display + Ord + Clone,
        F: Future<Output = Result<T, StoreError>>,
    {
        items.retain(|item| self.is_due(operation, item));
        // In a fixed order, adjacent failing items would look like an outage in every round.
        items.sort_by_cached_key(|item| (self.failures_of(operation, item), rand::random::<u32>()));
        let mut waiting = items.into_iter();
        let mut running = FuturesUnordered::new();
        let mut succeeded = BTreeMap::new();
        let mut consecutive_failures = 0;
        loop {
            while running.len() < CONCURRENT_ITEMS
                && consecutive_failures < CONCURRENT_ITEMS
                && let Some(item) = waiting.next()
            {
                let attempt = within(self.timeout, Box::pin(work(item.clone())));
                running.push(async move { (item, attempt.await) });
            }
            let Some((item, result)) = running.next().await else {
                return succeeded;
            };
            if let Some(output) = self.record(operation, &item, result) {
                succeeded.insert(item, output);
                consecutive_failures = 0;
            } else {
                consecutive_failures += 1;
            }
        }
    }

    /// Deletes each object as an item, and returns those that are gone.
    pub async fn delete(
        &self,
        store: &dyn ObjectStore,
        keys: Vec<ObjectKey>,
    ) -> BTreeMap<ObjectKey, ()> {
        let store = fail_fast(store);
        let delete = |key: ObjectKey| async move { store.delete(&key).await };
        self.each("delete", keys, delete).await
    }

    /// The same for prefixes.
    pub async fn delete_prefixes(
        &self,
        store: &dyn ObjectStore,
        prefixes: Vec<String>,
    ) -> BTreeMap<String, ()> {
        let store = fail_fast(store);
        let delete = |prefix: String| async move { store.delete_prefix(&prefix).await };
        self.each("delete", prefixes, delete).await
    }

    /// Counts and logs a failure. A caller uses it for a step that is not an item, such as a listing.
    pub fn report(&self, operation: &'static str, item: &dyn Display, error: StoreError) {
        loop_item_failed(self.name);
        let mut failures = self.lock();
        if failures
            .window_start
            .is_none_or(|start| start.elapsed() >= LOG_WINDOW)
        {
            failures.window_start = Some(Instant::now());
            failures.lines = 0;
            failures
                .backoffs
                .retain(|_, backoff| backoff.until.elapsed() < BACKOFF_EXPIRY);
        }
        if failures.lines < LINES_PER_WINDOW {
            failures.lines += 1;
            let suppressed = std::mem::take(&mut failures.suppressed);
            let cause = match error {
                StoreError::Io(source) => source.to_string(),
                other => other.to_string(),
            };
            let cause: String = cause.chars().take(MAX_CAUSE_CHARS).collect();
            tracing::warn!(operation, %item, cause, suppressed, "the {} loop failed on an item", self.name);
        } else {
            failures.suppressed += 1;
        }
    }

    /// Records the result of an item, for a loop that cannot use [`Self::each`].
    pub(crate) fn record<T>(
        &self,
        operation: &'static str,
        item: &dyn Display,
        result: Result<T, StoreError>,
    ) -> Option<T> {
        let key = (operation, item.to_string());
        let previous = self.lock().backoffs.remove(&key);
        match result {
            Ok(output) => return Some(output),
            Err(error) => self.report(operation, item, error),
        }
        let earlier_failures = previous.map_or(0, |backoff| backoff.failures);
        let delay = Duration::from_secs(2_u64.saturating_pow(earlier_failures));
        let max_delay = self.timeout.min(TIMEOUT) * MAX_BACKOFF_TIMEOUTS;
        let backoff = Backoff {
            failures: earlier_failures.saturating_add(1),
            until: Instant::now() + delay.min(max_delay),
        };
        let mut failures = self.lock();
        if failures.backoffs.len() < MAX_BACKOFFS {
            failures.backoffs.insert(key, backoff);
        }
        None
    }

    pub(crate) fn is_due(&self, operation: &'static str, item: &dyn Display) -> bool {
        self.backoff(operation, item)
            .is_none_or(|backoff| backoff.until <= Instant::now())
    }

    /// The consecutive failures of an item.
    pub(crate) fn failures_of(&self, operation: &'static str, item: &dyn Display) -> u32 {
        self.backoff(operation, item)
            .map_or(0, |backoff| backoff.failures)
    }

    fn backoff(&self, operation: &'static str, item: &dyn Display) -> Option<Backoff> {
        self.lock()
            .backoffs
            .get(&(operation, item.to_string()))
            .copied()
    }

    fn lock(&self) -> MutexGuard<'_, Failures> {
        self.failures.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::{Cell, RefCell};
    use std::future::{pending, ready};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn items_that_fail_or_hang_do_not_stop_the_others() {
        let sweep = Sweep::new("retention");
        let work = |item: u32| async move {
            match item {
                0 => pending().await,
                1..500 => Err(StoreError::Full),
                _ => Ok(()),
            }
        };
        let mut due = Vec::from_iter(0..510_u32);
        for _ in 0..due.len().div_ceil(CONCURRENT_ITEMS) {
            let done = sweep.each("test", due.clone(), work).await;
            due.retain(|item| !done.contains_key(item));
            tokio::time::advance(LOG_WINDOW).await;
        }
        assert_eq!(due, Vec::from_iter(0..500_u32));
        assert!(sweep.failures_of("test", &0) > 0);
    }

    #[tokio::test(start_paused = true)]
    async fn the_backoff_doubles_up_to_five_minutes_and_ends_with_a_success() {
        let sweep = Sweep::new("retention");
        let attempts = RefCell::new(Vec::new());
        for second in 0..=812_u32 {
            let work = |_: u32| {
                attempts.borrow_mut().push(second);
                ready((second > 800).then_some(()).ok_or(StoreError::Full))
            };
            sweep.each("test", vec![0], work).await;
            tokio::time::advance(Duration::from_secs(1)).await;
        }
        let expected = [0, 1, 3, 7, 15, 31, 63, 127, 255, 511, 811, 812];
        assert_eq!(attempts.into_inner(), expected);
        assert_eq!(sweep.failures_of("test", &0), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn an_outage_takes_bounded_requests_log_lines_and_memory() {
        let sweep = Sweep::new("retention");
        let requests = Cell::new(0_usize);
        let work = |_: usize| {
            requests.set(requests.get() + 1);
            ready(Err::<(), _>(StoreError::Full))
        };
        let items = Vec::from_iter(0..2 * MAX_BACKOFFS);
        sweep.each("test", items.clone(), work).await;
        assert_eq!(requests.get(), 2 * CONCURRENT_ITEMS - 1);
        for item in items {
            sweep.each("test", vec![item], work).await;
        }
        assert_eq!(sweep.lock().lines, LINES_PER_WINDOW);
        assert_eq!(sweep.lock().backoffs.len(), MAX_BACKOFFS);
        tokio::time::advance(2 * BACKOFF_EXPIRY).await;
        sweep.each("test", vec![0], work).await;
        assert_eq!(sweep.lock().lines, 1);
        assert_eq!(sweep.lock().backoffs.len(), 1);
    }
}
