//! The concurrency limit and the backoff that all calls of a node to one provider share.
//!
//! A 429 lowers the limit to the number of calls that the provider has accepted, from where it rises again with time. Any
//! refusal starts an outage, during which single calls probe the provider at growing intervals. A success ends it.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

const MIN_BACKOFF: Duration = Duration::from_secs(1);
pub(super) const MAX_BACKOFF: Duration = Duration::from_secs(15);
/// The time in which a lowered limit rises by one call.
const RAISE_INTERVAL: Duration = Duration::from_secs(3);
/// An outage that no call has probed for this long is assumed to be over.
const IDLE: Duration = Duration::from_secs(120);

/// Why a provider has not accepted a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Refusal {
    RateLimited,
    Unavailable,
    /// A gateway's error or a closed connection. The text may have crashed the server.
    Failed,
    /// A 500, with which many servers also reject a text.
    Internal,
}

/// The calls that have ended so far.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Totals {
    pub(super) successes: u64,
    pub(super) refusals: u64,
}

#[derive(Debug)]
pub(super) struct Throttle {
    concurrency: u64,
    outage_timeout: Duration,
    state: Mutex<State>,
    /// Held by the call that is next. Tokio's mutex is fair.
    queue: tokio::sync::Mutex<()>,
    call_ended: Notify,
}

#[derive(Debug)]
struct State {
    in_flight: u64,
    totals: Totals,
    /// The limit at `lowered_at`.
    limit: u64,
    lowered_at: Instant,
    /// The end of the latest `Retry-After`.
    retry_at: Instant,
    outage: Option<Outage>,
}

#[derive(Debug, Clone, Copy)]
struct Outage {
    since: Instant,
    next_probe: Instant,
    refusal: Refusal,
}

/// The right to send one call.
pub(super) struct Permit<'a>(&'a Throttle);

impl State {
    fn limit(&self, now: Instant) -> u64 {
        self.limit + (now - self.lowered_at).as_secs() / RAISE_INTERVAL.as_secs()
    }

    fn outage(&self, now: Instant) -> Option<Outage> {
        self.outage
            .filter(|outage| now - outage.next_probe.max(self.retry_at) < IDLE)
    }
}

impl Throttle {
    pub(super) fn new(concurrency: u16, outage_timeout: Duration) -> Self {
        let now = Instant::now();
        let state = State {
            in_flight: 0,
            totals: Totals::default(),
            limit: concurrency.into(),
            lowered_at: now,
            retry_at: now,
            outage: None,
        };
        Self {
            concurrency: concurrency.into(),
            outage_timeout,
            state: Mutex::new(state),
            queue: tokio::sync::Mutex::default(),
            call_ended: Notify::new(),
        }
    }

    /// Waits until a call may be sent.
    pub(super) async fn acquire(&self) -> Permit<'_> {
        let _next = self.queue.lock().await;
        while let Err(until) = self.try_acquire() {
            // Either is a reason to check again.
            let _ = tokio::time::timeout_at(until, self.call_ended.notified()).await;
        }
        Permit(self)
    }

    /// The error is the time of the next check.
    fn try_acquire(&self) -> Result<(), Instant> {
        let now = Instant::now();
        let mut state = self.state();
        state.outage = state.outage(now);
        let earliest = state
            .outage
            .map_or(now, |outage| outage.next_probe)
            .max(state.retry_at);
        if earliest > now {
            return Err(earliest);
        }
        if state.in_flight >= state.limit(now).min(self.concurrency) {
            return Err(now + RAISE_INTERVAL);
        }
        state.in_flight += 1;
        if let Some(outage) = &mut state.outage {
            outage.next_probe = now + self.backoff(now - outage.since);
        }
        Ok(())
    }

    /// The interval between probes. Once the outage has timed out, calls are sent, and fail, without a delay.
    fn backoff(&self, age: Duration) -> Duration {
        let backoff = (age / 4).clamp(MIN_BACKOFF, MAX_BACKOFF);
        backoff.min(self.outage_timeout.saturating_sub(age))
    }

    /// The latest refusal of the current outage.
    pub(super) fn refusal(&self) -> Option<Refusal> {
        let now = Instant::now();
        let state = self.state();
        let paused = (state.retry_at > now).then_some(Refusal::RateLimited);
        state.outage(now).map(|outage| outage.refusal).or(paused)
    }

    pub(super) fn totals(&self) -> Totals {
        self.state().totals
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Permit<'_> {
    pub(super) fn succeeded(self) {
        let mut state = self.0.state();
        state.totals.successes += 1;
        state.outage = None;
    }

    /// Records a refusal. Returns whether the call can be retried before the outage times out.
    pub(super) fn refused(self, refusal: Refusal, retry_after: Duration) -> bool {
        let throttle = self.0;
        if retry_after > throttle.outage_timeout {
            return false;
        }
        let now = Instant::now();
        let mut state = throttle.state();
        state.totals.refusals += 1;
        if refusal == Refusal::RateLimited {
            state.limit = state.limit(now).min(state.in_flight - 1).max(1);
            state.lowered_at = now;
        }
        let since = state.outage.map_or(now, |outage| outage.since);
        let age = now - since;
        state.outage = Some(Outage {
            since,
            next_probe: now + throttle.backoff(age),
            refusal,
        });
        let can_retry =
            age < throttle.outage_timeout && age + retry_after <= throttle.outage_timeout;
        if can_retry {
            state.retry_at = state.retry_at.max(now + retry_after);
        }
        can_retry
    }
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        self.0.state().in_flight -= 1;
        self.0.call_ended.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use futures::future::join_all;
    use tokio::time::sleep;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// Sends 100 texts to a provider that takes a second for one. `respond` gets the seconds since the start and the calls
    /// in progress. Returns the texts spoken, the calls refused and the simulated seconds.
    async fn batch(
        throttle: &Throttle,
        respond: impl Fn(u64, u32) -> Option<(Refusal, u32)>,
    ) -> (usize, u32, u64) {
        let start = Instant::now();
        let active = Cell::new(0);
        let refused = Cell::new(0);
        let speak = async || loop {
            let permit = throttle.acquire().await;
            sleep(SECOND / 100).await;
            let Some((refusal, seconds)) = respond(start.elapsed().as_secs(), active.get()) else {
                active.update(|count| count + 1);
                sleep(SECOND).await;
                active.update(|count| count - 1);
                permit.succeeded();
                return true;
            };
            refused.update(|count| count + 1);
            if !permit.refused(refusal, SECOND * seconds) {
                return false;
            }
        };
        let spoken = join_all((0..100).map(|_| speak())).await;
        (
            spoken.into_iter().filter(|is_spoken| *is_spoken).count(),
            refused.get(),
            start.elapsed().as_secs(),
        )
    }

    #[tokio::test(start_paused = true)]
    async fn calls_share_one_backoff_and_limit() {
        let throttle = Throttle::new(20, SECOND * 900);
        let outage = |seconds, _| (seconds < 30).then_some((Refusal::Failed, 0));
        let result = batch(&throttle, outage).await;
        assert!(matches!(result, (100, 20..=40, 30..=50)), "{result:?}");

        let result = batch(&throttle, |seconds, _| {
            (seconds < 130).then_some((Refusal::RateLimited, 130))
        })
        .await;
        assert!(matches!(result, (100, 20, 130..=140)), "{result:?}");

        let result = batch(&throttle, |_, _| Some((Refusal::RateLimited, 901))).await;
        assert_eq!((result, throttle.refusal()), ((0, 100, 0), None));

        let result = batch(&throttle, |_, active| {
            (active >= 3).then_some((Refusal::RateLimited, 0))
        })
        .await;
        assert!(matches!(result, (100, 17..=35, 33..=40)), "{result:?}");

        let result = batch(&throttle, |_, _| Some((Refusal::Unavailable, 0))).await;
        assert!(matches!(result, (0, 100..=200, 900)), "{result:?}");
        assert_eq!(throttle.refusal(), Some(Refusal::Unavailable));

        sleep(2 * IDLE).await;
        assert_eq!(
            batch(&throttle, outage).await.0,
            100,
            "a later outage has its own timeout"
        );
    }
}
