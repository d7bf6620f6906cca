//! How soon receivers answer. One that is slow gets one try at a time, and while it does not
//! answer at all, none before a delay that grows. One that responds with 429 or `Retry-After` is paused too.
//! What is known is in memory; a new leader takes it from the committed attempts and due times.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::State;
use cluster::model::{
    Delivery, DeliveryAttempt, DeliveryStatus, EndpointId, LogTime, RanTime, Target,
};
use url::Url;

use super::core::Schedule;
use crate::ports::{Answered, Times};

/// A try that takes at least this long makes its receiver slow: half of the longest that a
/// receiver may take.
const SLOW: Duration = Duration::from_secs(5);

/// Longest time between two tries at a receiver that does not answer, or asks for a pause.
const LONGEST_HOLD: Duration = Duration::from_secs(600);

const TOO_MANY_REQUESTS: u16 = 429;
const SERVICE_UNAVAILABLE: u16 = 503;

/// From so many receivers on, those that were sent nothing for [`FORGET`] are dropped.
const MANY: usize = 4096;
const FORGET: Duration = Duration::from_secs(3600);

/// Who answers, or does not.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Receiver {
    /// A registered endpoint.
    Endpoint(EndpointId),
    /// A host that requests of a workspace name in `webhook_url`. Not one URL: each request
    /// may name another path.
    Host { workspace: String, host: String },
}

impl Receiver {
    /// The receiver of a delivery; `None` if it names a URL without a host.
    pub(super) fn of(delivery: &Delivery) -> Option<Self> {
        Some(match &delivery.target {
            Target::Endpoint(endpoint) => Self::Endpoint(*endpoint),
            Target::Url(url) => Self::Host {
                workspace: delivery.workspace.clone(),
                host: host_in(url)?,
            },
        })
    }

    /// Its host, with the port unless that is the usual one; `None` if its endpoint is gone.
    pub(super) fn host(&self, state: &State) -> Option<String> {
        match self {
            Self::Endpoint(endpoint) => host_in(&state.endpoints.get(endpoint)?.url),
            Self::Host { host, .. } => Some(host.clone()),
        }
    }
}

/// How far a receiver can be relied on to answer soon.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Pace {
    /// Its last try ended soon.
    Fast,
    /// Nothing is known.
    Unknown,
    /// Its last try did not.
    Slow,
}

/// What the last tries at a receiver were like.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Seen {
    is_slow: bool,
    /// Tries in a row without an answer. Tries that ran at the same time count once.
    unanswered: usize,
    /// When the last try ended.
    ended: RanTime,
    /// Not tried before this.
    held_until: RanTime,
    /// Responses in a row that asked for a pause, counted like `unanswered`.
    refusals: usize,
    /// The end of that pause. The success of a concurrent try does not shorten it.
    paused_until: RanTime,
}

/// The receivers of the last while.
#[derive(Debug, Default)]
pub(super) struct Receivers {
    seen: BTreeMap<Receiver, Seen>,
}

impl Receivers {
    /// Built from the committed attempts: each receiver is as its latest attempt left it, and paused if a due time says so.
    pub(super) fn from_log(state: &State, times: Times, schedule: &Schedule) -> Self {
        let mut latest: BTreeMap<Receiver, (LogTime, &[DeliveryAttempt])> = BTreeMap::new();
        let mut pauses = Vec::new();
        for delivery in state.deliveries.values() {
            let (Some(receiver), Some(last)) = (Receiver::of(delivery), delivery.attempts.last())
            else {
                continue;
            };
            if receiver.host(state).is_none() {
                continue;
            }
            if is_postponed(delivery, last, times, schedule) {
                pauses.push((receiver.clone(), delivery.due));
            }
            let known = latest
                .entry(receiver)
                .or_insert((last.at, &delivery.attempts));
            if known.0 < last.at {
                *known = (last.at, &delivery.attempts);
            }
        }
        let mut receivers = Self::default();
        for (receiver, (_, attempts)) in latest {
            for attempt in attempts {
                let took = Duration::from_millis(attempt.duration_millis.into());
                let answered = Answered {
                    status: attempt.status,
                    error: None,
                    retry_after: None,
                };
                let began = in_running_time(attempt.at, times);
                receivers.tried(receiver.clone(), began, took, &answered, schedule);
            }
        }
        for (receiver, due) in pauses {
            if let Some(seen) = receivers.seen.get_mut(&receiver) {
                let until = due.min(after(times.ran, LONGEST_HOLD));
                seen.paused_until = seen.paused_until.max(until);
                seen.refusals = seen.refusals.max(1);
            }
        }
        receivers
    }

    /// A try has ended.
    pub(super) fn tried(
        &mut self,
        receiver: Receiver,
        began: RanTime,
        took: Duration,
        answered: &Answered,
        schedule: &Schedule,
    ) {
        let ended = after(began, took);
        if self.seen.len() >= MANY && !self.seen.contains_key(&receiver) {
            self.seen
                .retain(|_, seen| after(seen.ended.max(seen.held_until), FORGET) > ended);
        }
        let seen = self.seen.entry(receiver).or_insert(Seen {
            is_slow: false,
            unanswered: 0,
            ended: RanTime(0),
            held_until: RanTime(0),
            refusals: 0,
            paused_until: RanTime(0),
        });
        seen.is_slow = took >= SLOW;
        if !seen.is_slow || answered.status.is_some() {
            seen.unanswered = 0;
        } else if began >= seen.ended {
            seen.unanswered += 1;
        }
        if answered.retry_after.is_some() || answered.status == Some(TOO_MANY_REQUESTS) {
            if began >= seen.ended || seen.refusals == 0 {
                seen.refusals += 1;
            }
            let until = match answered.retry_after {
                Some(_) => requested_until(answered, ended),
                None => after(ended, backoff(seen.refusals - 1, schedule)),
            };
            seen.paused_until = seen.paused_until.max(until);
        } else {
            seen.refusals = 0;
        }
        seen.ended = seen.ended.max(ended);
        seen.held_until = match seen.unanswered.checked_sub(2) {
            // The first try without an answer may be chance.
            None => RanTime(0),
            Some(step) => after(ended, backoff(step, schedule)),
        };
    }

    /// What is to be expected of a receiver. A slow one gets one try at a time.
    pub(super) fn pace(&self, receiver: &Receiver) -> Pace {
        match self.seen.get(receiver) {
            None => Pace::Unknown,
            Some(seen) if seen.is_slow => Pace::Slow,
            Some(_) => Pace::Fast,
        }
    }

    /// Whether a receiver is not to be tried yet.
    pub(super) fn is_held(&self, receiver: &Receiver, now: RanTime) -> bool {
        self.seen
            .get(receiver)
            .is_some_and(|seen| seen.held_until.max(seen.paused_until) > now)
    }

    /// Whether a due delivery has waited for its slow or pausing receiver for longer than all its tries
    /// would have taken to fail: it then fails untried, so that what waits for a receiver that
    /// is gone stays bounded.
    pub(super) fn has_outwaited(
        &self,
        receiver: &Receiver,
        delivery: &Delivery,
        times: Times,
        schedule: &Schedule,
    ) -> bool {
        let tried = usize::try_from(delivery.tries).unwrap_or(usize::MAX);
        let tries = delivery.attempts.len().saturating_sub(tried);
        let began = delivery.attempts.get(tries);
        let began = began.map_or(delivery.due, |first| in_running_time(first.at, times));
        let all: Duration = schedule.delays.iter().sum();
        let seen = self.seen.get(receiver);
        seen.is_some_and(|seen| seen.is_slow || seen.refusals > 0)
            && after(delivery.due, LONGEST_HOLD) < times.ran
            && after(began, all + LONGEST_HOLD) < times.ran
    }
}

/// Whether `Retry-After` has set the due time of a delivery, which is then later than the schedule would have it.
/// Attempts do not store that header, so a pause that ends before the scheduled retry leaves no trace.
fn is_postponed(
    delivery: &Delivery,
    last: &DeliveryAttempt,
    times: Times,
    schedule: &Schedule,
) -> bool {
    let is_waiting = delivery.status == DeliveryStatus::Pending && delivery.due > times.ran;
    let Some(earlier_tries) = delivery.tries.checked_sub(1).filter(|_| is_waiting) else {
        return false;
    };
    let ended = match last.status {
        // An outage makes an attempt look older than it is. That errs towards a pause, which suits a busy receiver.
        Some(TOO_MANY_REQUESTS | SERVICE_UNAVAILABLE) => {
            in_running_time(last.at, times).plus_millis(last.duration_millis.into())
        }
        Some(_) => times.ran,
        None => return false,
    };
    let most_jitter = 1.0;
    let scheduled = schedule.next(earlier_tries, ended, most_jitter);
    scheduled.is_some_and(|latest| latest < delivery.due && latest < after(ended, LONGEST_HOLD))
}

/// The end of the pause that a response's `Retry-After` asks for at `now`.
pub(super) fn requested_until(answered: &Answered, now: RanTime) -> RanTime {
    let delay = answered.retry_after.unwrap_or_default();
    after(now, delay.min(LONGEST_HOLD))
}

/// How long a receiver rests after `step` earlier rests: as long as a delivery waits for its next try.
fn backoff(step: usize, schedule: &Schedule) -> Duration {
    let delay = schedule.delays.get(step).or(schedule.delays.last());
    delay.map_or(Duration::ZERO, |delay| (*delay).min(LONGEST_HOLD))
}

fn after(time: RanTime, delay: Duration) -> RanTime {
    time.plus_millis(u64::try_from(delay.as_millis()).unwrap_or(u64::MAX))
}

/// Running time at an earlier moment of log time, which attempts are stamped with. Counts an
/// outage between the two as if the cluster had run.
fn in_running_time(at: LogTime, times: Times) -> RanTime {
    RanTime(times.ran.0.saturating_sub(times.now.millis_since(at)))
}

/// The host and port that a URL leads to, in one spelling: a host has one share of the tries
/// however it is written.
fn host_in(url: &str) -> Option<String> {
    // Writes the host in lower case, and no port where it is the scheme's own.
    let url = Url::parse(url).ok()?;
    let host = url.host_str()?;
    let host = host.strip_suffix('.').unwrap_or(host);
    Some(match url.port() {
        Some(port) => format!("{host}:{port}"),
        None => host.to_owned(),
    })
}
