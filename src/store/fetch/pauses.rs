//! Origins that are overloaded or down. Each is paused for the workspace whose download it has refused, so that nothing is
//! requested before it is due, and another workspace's credentials or rate limit are not affected.
//!
//! `Retry-After` pauses an origin immediately. Without it, one URL may just be broken: the pause starts when a second one
//! is refused before any download succeeds. A URL that is refused again backs off by itself, so that broken links cannot
//! renew a pause for ever. Only a 429 always concerns the whole origin.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use framelane_types::fault::{self, MAX_ORIGIN_WAIT, MIN_BACKOFF};
use tokio::time::Instant;
use url::{Origin, Url};

use super::{FetchError, Fetcher};

/// A refusal that no download has met for this long after its pause is over is forgotten.
const IDLE: Duration = Duration::from_secs(120);
/// The mean interval between the retries of all refused URLs of an origin, which spares one that is down.
const RETRY_SPACING: Duration = Duration::from_millis(100);
/// The longest delay that this spacing adds up to.
const MAX_SPACED_DELAY: Duration = Duration::from_secs(60);
/// The new URLs that may be refused between two pauses. Good links may be queued behind many broken ones.
const PROBES: u32 = 16;
const TOO_MANY_REQUESTS: u16 = 429;

/// Who needs a download.
#[derive(Debug, Clone, Copy)]
pub struct Requester<'a> {
    /// The workspace.
    pub workspace: &'a str,
    /// What it does about a busy origin.
    pub patience: Patience,
}

/// What a requester does about a busy origin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Patience {
    /// It waits and resumes, as a render does. A refused download is not retried, so that other work can pass it.
    Resumes,
    /// It waits, but then starts again, as an import does.
    Restarts,
    /// A client waits for the response. Only a pause that the origin has asked for stops its request.
    Interactive,
}

impl<'a> From<&'a str> for Requester<'a> {
    fn from(workspace: &'a str) -> Self {
        Self {
            workspace,
            patience: Patience::Restarts,
        }
    }
}

/// A failed download.
#[derive(Debug)]
pub struct Unfetched {
    /// Why.
    pub error: FetchError,
    /// When to retry it, if its origin is overloaded or down.
    pub retry_after: Option<Duration>,
}

/// The outages by workspace and origin.
#[derive(Debug, Default)]
pub(super) struct Pauses(Mutex<HashMap<(String, Origin), Outage>>);

#[derive(Debug, Default)]
struct Outage {
    /// That of the latest `Retry-After`.
    asked: Option<Pause>,
    /// That after a second URL.
    backoff: Option<Pause>,
    /// The URLs that were refused, and not served since.
    refused: HashMap<Url, Refusals>,
    /// The first refusal that counts towards a backoff since the last success.
    first: Option<(Url, Instant)>,
    /// Those of other URLs since then.
    later: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Pause {
    until: Instant,
    status: u16,
}

#[derive(Debug)]
struct Refusals {
    first: Instant,
    last: Instant,
}

impl Outage {
    fn pause(&self) -> Option<Pause> {
        self.asked.max(self.backoff)
    }

    /// Forgets the idle URLs. Returns whether anything is left.
    fn expire(&mut self, now: Instant) -> bool {
        let paused_until = self.pause().map(|pause| pause.until);
        let is_current = |last: Instant| now < paused_until.unwrap_or(last).max(last) + IDLE;
        self.refused.retain(|_, refusals| is_current(refusals.last));
        !self.refused.is_empty() || paused_until.is_some_and(|until| until > now)
    }
}

/// Whether a response shows that its origin is overloaded or down. A 500 is how many servers reject one URL for good.
pub(super) fn is_busy(status: u16, retry_after: Option<Duration>) -> bool {
    retry_after.is_some() || matches!(status, TOO_MANY_REQUESTS | 502..=504)
}

impl Pauses {
    /// Fails while the origin of `url` is paused for `requester`.
    pub(super) fn check(&self, requester: Requester<'_>, url: &Url) -> Result<(), FetchError> {
        let now = Instant::now();
        let applies = |backoff: &Pause| {
            requester.patience != Patience::Interactive || backoff.status == TOO_MANY_REQUESTS
        };
        let outages = self.lock();
        let outage = outages.get(&(requester.workspace.to_owned(), url.origin()));
        match outage.and_then(|outage| outage.asked.max(outage.backoff.filter(applies))) {
            Some(Pause { until, status }) if until > now => Err(FetchError::Paused {
                status,
                remaining: until - now,
            }),
            _ => Ok(()),
        }
    }

    /// Returns the delay before the next request for `url`, if `error` shows that its origin is overloaded or down.
    fn failed(&self, workspace: &str, url: &Url, error: &FetchError) -> Option<Duration> {
        match error {
            FetchError::Paused { remaining, .. } => Some(*remaining),
            FetchError::PlaylistPart { cause, .. } => self.failed(workspace, url, cause),
            FetchError::Unavailable {
                status,
                retry_after,
            } if is_busy(*status, *retry_after) => {
                Some(self.refused(workspace, url, *status, *retry_after))
            }
            _ => None,
        }
    }

    /// Returns the delay before the next request for `url`.
    fn refused(
        &self,
        workspace: &str,
        url: &Url,
        status: u16,
        retry_after: Option<Duration>,
    ) -> Duration {
        // No render waits that long, and a wrong header must not fail those that follow.
        if let Some(delay) = retry_after.filter(|delay| *delay > MAX_ORIGIN_WAIT) {
            return delay;
        }
        let now = Instant::now();
        let pause = |delay: Duration| Pause {
            until: now + delay,
            status,
        };
        let mut outages = self.lock();
        outages.retain(|_, outage| outage.expire(now));
        let outage = outages
            .entry((workspace.to_owned(), url.origin()))
            .or_default();
        let earlier = outage.refused.get(url).map(|refusals| refusals.first);
        let first = earlier.unwrap_or(now);
        let refusals = Refusals { first, last: now };
        outage.refused.insert(url.clone(), refusals);
        let mut own_delay = Duration::ZERO;
        if let Some(delay) = retry_after {
            outage.asked = outage.asked.max(Some(pause(delay)));
        } else {
            let count = u32::try_from(outage.refused.len()).unwrap_or(u32::MAX);
            let spaced = RETRY_SPACING.saturating_mul(count).min(MAX_SPACED_DELAY);
            own_delay = fault::backoff(now - first).max(spaced);
            if earlier.is_none() || status == TOO_MANY_REQUESTS {
                let (first_url, since) = outage.first.get_or_insert_with(|| (url.clone(), now));
                if first_url != url {
                    if outage.later.is_multiple_of(PROBES) || status == TOO_MANY_REQUESTS {
                        outage.backoff = Some(pause(fault::backoff(now - *since)));
                    }
                    outage.later = outage.later.wrapping_add(1);
                }
            }
        }
        let paused = outage.pause().map(|pause| pause.until - now);
        own_delay.max(paused.unwrap_or_default())
    }

    /// Ends a pause, unless the origin has asked for a longer one.
    fn served(&self, workspace: &str, url: &Url) {
        if let Some(outage) = self.lock().get_mut(&(workspace.to_owned(), url.origin())) {
            outage.refused.remove(url);
            outage.backoff = None;
            outage.first = None;
            outage.later = 0;
        }
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<(String, Origin), Outage>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Fetcher {
    /// Runs `download`, a fetch or an import of `url` by this fetcher, and pauses that URL's origin if it is refused. The
    /// refusal of a redirect's target or of a playlist's segment counts as that origin's.
    ///
    /// # Errors
    /// That of `download`, with the time for a retry.
    pub async fn pausing<T>(
        &self,
        workspace: &str,
        url: &str,
        download: impl Future<Output = Result<T, FetchError>>,
    ) -> Result<T, Unfetched> {
        let result = download.await;
        let url = Url::parse(url).ok();
        let error = match result {
            Ok(fetched) => {
                if let Some(url) = &url {
                    self.pauses.served(workspace, url);
                }
                return Ok(fetched);
            }
            Err(error) => error,
        };
        let retry_after = url.and_then(|url| self.pauses.failed(workspace, &url, &error));
        Err(Unfetched {
            error,
            retry_after: retry_after.map(|delay| delay.max(MIN_BACKOFF)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(path: &str) -> Url {
        Url::parse("https://photos.example/")
            .unwrap()
            .join(path)
            .unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn retry_after_pauses_one_origin_for_one_workspace() {
        let pauses = Pauses::default();
        let delay = Duration::from_secs(20);
        assert_eq!(pauses.refused("a", &url("1"), 429, Some(delay)), delay);
        pauses.served("a", &url("2"));
        tokio::time::advance(delay - Duration::from_millis(1)).await;
        assert!(matches!(
            pauses.check("a".into(), &url("2")),
            Err(FetchError::Paused { status: 429, .. })
        ));
        pauses.check("b".into(), &url("1")).unwrap();
        pauses
            .check("a".into(), &url("//photos.example:8443/1"))
            .unwrap();
        tokio::time::advance(Duration::from_millis(1)).await;
        pauses.check("a".into(), &url("1")).unwrap();

        let too_long = MAX_ORIGIN_WAIT + MIN_BACKOFF;
        assert_eq!(
            pauses.refused("a", &url("1"), 429, Some(too_long)),
            too_long
        );
        pauses.check("a".into(), &url("1")).unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn one_broken_url_pauses_no_other() {
        let pauses = Pauses::default();
        let mut delay = Duration::ZERO;
        for _ in 0..30 {
            tokio::time::advance(delay).await;
            delay = pauses.refused("a", &url("broken"), 503, None);
            pauses.check("a".into(), &url("other")).unwrap();
        }
        assert_eq!(delay, fault::MAX_BACKOFF);
        pauses.refused("a", &url("other"), 503, None);
        pauses.check("a".into(), &url("third")).unwrap_err();
        pauses.served("a", &url("in-progress"));
        pauses.check("a".into(), &url("third")).unwrap();

        pauses.refused("a", &url("broken"), 503, None);
        tokio::time::advance(IDLE).await;
        assert_eq!(pauses.refused("a", &url("other"), 503, None), MIN_BACKOFF);
        pauses.check("a".into(), &url("third")).unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_429_or_retry_after_stops_a_preview() {
        let preview = Requester {
            workspace: "a",
            patience: Patience::Interactive,
        };
        let asked = Some(Duration::from_secs(20));
        for (status, retry_after, is_stopped) in [
            (502, None, false),
            (503, None, false),
            (504, None, false),
            (429, None, true),
            (429, asked, true),
            (503, asked, true),
        ] {
            let pauses = Pauses::default();
            for broken in ["1", "2"] {
                pauses.refused("a", &url(broken), status, retry_after);
            }
            let good = url("good");
            pauses.check("a".into(), &good).unwrap_err();
            let checked = pauses.check(preview, &good);
            assert_eq!(checked.is_err(), is_stopped, "{status} {retry_after:?}");
            pauses.served("a", &good);
            let checked = pauses.check("a".into(), &good);
            assert_eq!(checked.is_err(), retry_after.is_some(), "{status}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_origin_that_refuses_every_url_gets_16_new_ones_between_pauses() {
        let pauses = Pauses::default();
        let mut paused_after = Vec::new();
        for number in 1..=40 {
            let delay = pauses.refused("a", &url(&number.to_string()), 502, None);
            if pauses.check("a".into(), &url("next")).is_err() {
                paused_after.push(number);
                tokio::time::advance(delay).await;
            }
        }
        assert_eq!(paused_after, [2, 18, 34]);
    }

    #[tokio::test(start_paused = true)]
    async fn broken_urls_do_not_renew_a_pause_but_a_rate_limit_does() {
        for (status, count, last_delay) in [(502, 16, 15), (502, 500, 50), (429, 16, 15)] {
            let pauses = Pauses::default();
            let mut delay = Duration::ZERO;
            for round in 0..20 {
                tokio::time::advance(delay).await;
                for number in 0..count {
                    delay = pauses.refused("a", &url(&number.to_string()), status, None);
                }
                let is_paused = pauses.check("a".into(), &url("good")).is_err();
                assert_eq!(is_paused, round == 0 || status == 429, "{status} {round}");
                pauses.served("a", &url("good"));
            }
            assert_eq!(delay, Duration::from_secs(last_delay), "{status} {count}");
        }
    }
}
