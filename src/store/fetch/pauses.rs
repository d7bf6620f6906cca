//! Origins that are overloaded or down. Each is paused for the workspace whose download it has refused, so that nothing is
//! requested before it is due, and another workspace's credentials or rate limit are not affected.
//!
//! `Retry-After` pauses an origin immediately. Without it, one URL may just be broken: the pause starts when a second one
//! is refused before any download succeeds.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use framelane_types::fault::{self, MAX_ORIGIN_WAIT, MIN_BACKOFF};
use tokio::time::Instant;
use url::{Origin, Url};

use super::{FetchError, Fetcher};

/// An outage that no download has met for this long after its pause is over.
const IDLE: Duration = Duration::from_secs(120);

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

#[derive(Debug)]
struct Outage {
    status: u16,
    since: Instant,
    /// The first URL that was refused.
    url: Url,
    /// The end of the latest `Retry-After`.
    asked_until: Instant,
    /// The end of the backoff after a second URL.
    backoff_until: Instant,
    last_seen: Instant,
}

impl Outage {
    fn until(&self) -> Instant {
        self.asked_until.max(self.backoff_until)
    }

    fn is_current(&self, now: Instant) -> bool {
        now < self.until().max(self.last_seen) + IDLE
    }
}

impl Pauses {
    /// Fails while the origin of `url` is paused for `workspace`.
    pub(super) fn check(&self, workspace: &str, url: &Url) -> Result<(), FetchError> {
        let now = Instant::now();
        match self.lock().get(&(workspace.to_owned(), url.origin())) {
            Some(outage) if outage.until() > now => Err(FetchError::Paused {
                status: outage.status,
                remaining: outage.until() - now,
            }),
            _ => Ok(()),
        }
    }

    /// Returns the delay before the next request for `url`, if `error` shows that its origin is overloaded or down.
    fn failed(&self, workspace: &str, url: &Url, error: &FetchError) -> Option<Duration> {
        match error {
            FetchError::Paused { remaining, .. } => Some(*remaining),
            FetchError::PlaylistPart { cause, .. } => self.failed(workspace, url, cause),
            // A 500 is how many servers reject one URL for good.
            FetchError::Unavailable {
                status,
                retry_after,
            } if retry_after.is_some() || matches!(*status, 429 | 502..=504) => {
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
        let mut outages = self.lock();
        outages.retain(|_, outage| outage.is_current(now));
        let outage = outages
            .entry((workspace.to_owned(), url.origin()))
            .or_insert_with(|| Outage {
                status,
                since: now,
                url: url.clone(),
                asked_until: now,
                backoff_until: now,
                last_seen: now,
            });
        outage.status = status;
        outage.last_seen = now;
        let backoff = fault::backoff(now - outage.since);
        match retry_after {
            Some(delay) => outage.asked_until = outage.asked_until.max(now + delay),
            None if *url != outage.url => outage.backoff_until = now + backoff,
            None => return backoff.max(outage.until() - now),
        }
        outage.until() - now
    }

    /// Ends an outage, unless the origin has asked for a longer pause.
    fn served(&self, workspace: &str, url: &Url) {
        let key = (workspace.to_owned(), url.origin());
        let mut outages = self.lock();
        if outages
            .get(&key)
            .is_some_and(|outage| outage.asked_until <= Instant::now())
        {
            outages.remove(&key);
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
            pauses.check("a", &url("2")),
            Err(FetchError::Paused { status: 429, .. })
        ));
        pauses.check("b", &url("1")).unwrap();
        pauses.check("a", &url("//photos.example:8443/1")).unwrap();
        tokio::time::advance(Duration::from_millis(1)).await;
        pauses.check("a", &url("1")).unwrap();

        let too_long = MAX_ORIGIN_WAIT + MIN_BACKOFF;
        assert_eq!(
            pauses.refused("a", &url("1"), 429, Some(too_long)),
            too_long
        );
        pauses.check("a", &url("1")).unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn one_broken_url_pauses_no_other() {
        let pauses = Pauses::default();
        let mut delay = Duration::ZERO;
        for _ in 0..30 {
            tokio::time::advance(delay).await;
            delay = pauses.refused("a", &url("broken"), 503, None);
            pauses.check("a", &url("other")).unwrap();
        }
        assert_eq!(delay, fault::MAX_BACKOFF);
        pauses.refused("a", &url("other"), 503, None);
        pauses.check("a", &url("third")).unwrap_err();
        pauses.served("a", &url("in-progress"));
        pauses.check("a", &url("third")).unwrap();

        pauses.refused("a", &url("broken"), 503, None);
        tokio::time::advance(IDLE).await;
        assert_eq!(pauses.refused("a", &url("other"), 503, None), MIN_BACKOFF);
        pauses.check("a", &url("third")).unwrap();
    }
}
