//! The concurrency limit and the backoff that all calls of a node to one provider share.
//!
//! A 429 lowers the limit to the number of calls that the provider has accepted, from where it rises again with time. Any
//! refusal starts an outage, during which single calls probe the provider at growing intervals. A success ends it.
//!
//! Many servers respond with 500 to an unknown voice, so that outage is the voice's own until a second voice fails too.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

pub(super) use cluster::model::fault::MAX_BACKOFF;
use cluster::model::fault::{self, MIN_BACKOFF};
use tokio::sync::Notify;
use tokio::time::Instant;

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
    /// A 500, with which many servers also reject a text or a voice.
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
    /// Notified when a call ends or leaves the queue.
    changed: Notify,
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
    /// The outage of all voices.
    outage: Option<Outage>,
    /// The voices that have had a 500 since their last success.
    failing: BTreeMap<String, FailingVoice>,
    /// The voices of the waiting calls, by ticket number.
    queue: BTreeMap<u64, String>,
}

#[derive(Debug)]
struct FailingVoice {
    outage: Outage,
    /// Whether another voice has succeeded meanwhile, so that its errors say nothing about the provider.
    is_isolated: bool,
}

#[derive(Debug, Clone, Copy)]
struct Outage {
    since: Instant,
    next_probe: Instant,
    refusal: Refusal,
}

/// A call's position in the queue.
struct Ticket<'a> {
    throttle: &'a Throttle,
    number: u64,
}

/// The right to send one call.
pub(super) struct Permit<'a> {
    throttle: &'a Throttle,
    voice: &'a str,
}

impl State {
    fn limit(&self, now: Instant) -> u64 {
        self.limit + (now - self.lowered_at).as_secs() / RAISE_INTERVAL.as_secs()
    }

    fn expire_outages(&mut self, now: Instant) {
        let retry_at = self.retry_at;
        let is_current = |outage: &Outage| now - outage.next_probe.max(retry_at) < IDLE;
        self.outage = self.outage.filter(is_current);
        self.failing.retain(|_, voice| is_current(&voice.outage));
    }

    /// The outages that delay the calls of `voice`.
    fn outages(&mut self, voice: &str) -> impl Iterator<Item = &mut Outage> {
        let own = self.failing.get_mut(voice).map(|voice| &mut voice.outage);
        self.outage.as_mut().into_iter().chain(own)
    }

    /// The oldest ticket whose voice is not backed off.
    fn next_ticket(&self, now: Instant) -> Option<u64> {
        let mut ready = self.queue.iter().filter(|(_, voice)| {
            let failing = self.failing.get(*voice);
            failing.is_none_or(|voice| voice.outage.next_probe <= now)
        });
        // Only a further voice can show that the provider still works.
        if self
            .outage
            .is_some_and(|outage| outage.refusal == Refusal::Internal)
            && let Some((number, _)) = ready
                .clone()
                .find(|(_, voice)| !self.failing.contains_key(*voice))
        {
            return Some(*number);
        }
        ready.next().map(|(number, _)| *number)
    }

    /// Starts or continues the outages that a refusal of `voice` is evidence of.
    fn record(&mut self, voice: &str, outage: Outage) {
        if outage.refusal == Refusal::Internal {
            let is_isolated = self
                .failing
                .get(voice)
                .is_some_and(|voice| voice.is_isolated);
            self.failing.insert(
                voice.to_owned(),
                FailingVoice {
                    outage,
                    is_isolated,
                },
            );
            let unexplained = self
                .failing
                .values()
                .filter(|voice| !voice.is_isolated)
                .count();
            if self.outage.is_none() && unexplained < 2 {
                return;
            }
        }
        self.outage = Some(outage);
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
            failing: BTreeMap::new(),
            queue: BTreeMap::new(),
        };
        Self {
            concurrency: concurrency.into(),
            outage_timeout,
            state: Mutex::new(state),
            changed: Notify::new(),
        }
    }

    /// Waits until a call of `voice` may be sent.
    pub(super) async fn acquire<'a>(&'a self, voice: &'a str) -> Permit<'a> {
        let ticket = self.enqueue(voice);
        loop {
            // Created before the check, so that it misses no change.
            let changed = self.changed.notified();
            let Err(until) = self.try_acquire(ticket.number, voice) else {
                return Permit {
                    throttle: self,
                    voice,
                };
            };
            // Either is a reason to check again.
            let _ = tokio::time::timeout_at(until, changed).await;
        }
    }

    fn enqueue(&self, voice: &str) -> Ticket<'_> {
        let mut state = self.state();
        let number = state.queue.last_key_value().map_or(0, |(last, _)| last + 1);
        state.queue.insert(number, voice.to_owned());
        Ticket {
            throttle: self,
            number,
        }
    }

    /// The error is the time of the next check.
    fn try_acquire(&self, ticket: u64, voice: &str) -> Result<(), Instant> {
        let now = Instant::now();
        let mut state = self.state();
        state.expire_outages(now);
        let next_probe = state.outages(voice).map(|outage| outage.next_probe).max();
        let earliest = next_probe.unwrap_or(now).max(state.retry_at);
        if earliest > now {
            return Err(earliest);
        }
        if state.in_flight >= state.limit(now).min(self.concurrency)
            || state.next_ticket(now) != Some(ticket)
        {
            return Err(now + RAISE_INTERVAL);
        }
        state.in_flight += 1;
        for outage in state.outages(voice) {
            outage.next_probe = now + self.backoff(now - outage.since);
        }
        Ok(())
    }

    /// The interval between probes. Once the outage has timed out, calls are sent, and fail, without a delay.
    fn backoff(&self, age: Duration) -> Duration {
        fault::backoff(age).min(self.outage_timeout.saturating_sub(age))
    }

    /// The latest refusal of the current outage. That of one voice counts unless another has recently succeeded.
    pub(super) fn refusal(&self) -> Option<Refusal> {
        let now = Instant::now();
        let mut state = self.state();
        state.expire_outages(now);
        let voice = state
            .failing
            .values()
            .find(|voice| !voice.is_isolated || now - voice.outage.since > MAX_BACKOFF);
        let outage = state.outage.or(voice.map(|voice| voice.outage));
        let paused = (state.retry_at > now).then_some(Refusal::RateLimited);
        outage.map(|outage| outage.refusal).or(paused)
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
        let now = Instant::now();
        let mut state = self.throttle.state();
        state.totals.successes += 1;
        state.outage = None;
        state.failing.remove(self.voice);
        // The provider works, so their backoff restarts: they soon recover too, or use up their attempts.
        for voice in state.failing.values_mut() {
            voice.is_isolated = true;
            voice.outage.since = now;
            voice.outage.next_probe = voice.outage.next_probe.min(now + MIN_BACKOFF);
        }
    }

    /// Records a refusal. Returns whether the call can be retried before the outage times out.
    pub(super) fn refused(self, refusal: Refusal, retry_after: Duration) -> bool {
        let throttle = self.throttle;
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
        let since = state
            .outages(self.voice)
            .map(|outage| outage.since)
            .fold(now, Ord::min);
        let age = now - since;
        let outage = Outage {
            since,
            next_probe: now + throttle.backoff(age),
            refusal,
        };
        state.record(self.voice, outage);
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
        self.throttle.state().in_flight -= 1;
        self.throttle.changed.notify_waiters();
    }
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        self.throttle.state().queue.remove(&self.number);
        self.throttle.changed.notify_waiters();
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
            let permit = throttle.acquire("v").await;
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

    /// The simulated seconds that a successful call waits.
    async fn wait_of(throttle: &Throttle, voice: &str) -> u64 {
        let start = Instant::now();
        throttle.acquire(voice).await.succeeded();
        start.elapsed().as_secs()
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_500_of_a_single_voice_is_not_shared() {
        for (refused, refusal, retry_after, next, wait) in [
            ("a a", Refusal::Internal, 0, "c", 0),
            ("a a", Refusal::Internal, 0, "a", 1),
            ("a b", Refusal::Internal, 0, "c", 1),
            ("a", Refusal::Internal, 7, "c", 7),
            ("a", Refusal::Failed, 0, "c", 1),
            ("a", Refusal::Unavailable, 0, "c", 1),
            ("a", Refusal::RateLimited, 0, "c", 1),
        ] {
            let throttle = Throttle::new(1, SECOND * 900);
            for voice in refused.split(' ') {
                let permit = throttle.acquire(voice).await;
                assert!(permit.refused(refusal, SECOND * retry_after));
            }
            assert_eq!(throttle.refusal(), Some(refusal));
            assert_eq!(
                wait_of(&throttle, next).await,
                wait,
                "{next} after {refusal:?} of {refused}"
            );
            assert_eq!(throttle.refusal(), None);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn failing_voices_hold_neither_the_queue_nor_a_permit() {
        for (voices, first_wait) in [(["a", "a"], 0), (["a", "b"], MAX_BACKOFF.as_secs())] {
            let throttle = &Throttle::new(1, SECOND * 900);
            let failing = voices.repeat(4).into_iter().map(|voice| async move {
                while throttle
                    .acquire(voice)
                    .await
                    .refused(Refusal::Internal, Duration::ZERO)
                {}
            });
            let working = async {
                sleep(SECOND * 100).await;
                assert!(throttle.totals().refusals < 30, "{voices:?}");
                assert!(wait_of(throttle, "c").await <= first_wait, "{voices:?}");
                for _ in 0..10 {
                    sleep(SECOND * 40).await;
                    assert_eq!(wait_of(throttle, "c").await, 0, "{voices:?}");
                }
            };
            tokio::select! {
                _ = join_all(failing) => panic!("the outage has timed out"),
                () = working => {}
            }
            assert!(throttle.state().queue.is_empty(), "cancelled calls leave");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_outage_of_one_voice_ends_or_times_out() {
        let throttle = Throttle::new(20, SECOND * 900);
        let outage = |seconds, _| (seconds < 30).then_some((Refusal::Internal, 0));
        let result = batch(&throttle, outage).await;
        assert!(matches!(result, (100, 20..=40, 30..=50)), "{result:?}");

        let result = batch(&throttle, |_, _| Some((Refusal::Internal, 0))).await;
        assert!(matches!(result, (0, 100..=200, 900)), "{result:?}");
    }
}
