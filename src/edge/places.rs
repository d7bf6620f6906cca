//! Places for requests that hold a connection: a number in all, of which one workspace never gets
//! more than it leaves free. So no client can hold every connection, however many it opens.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use axum::body::Body;
use axum::http::{HeaderName, header};
use axum::response::Response;

use super::error::{ApiError, Code};
use super::held_body::HeldBody;

/// Seconds after which a place may be free.
const RETRY_AFTER: u16 = 5;

/// Test calls of webhooks at one time, in all and of one workspace: they are for people, not for
/// load.
const TEST_CALLS: usize = 16;
const TEST_CALLS_OF_WORKSPACE: usize = 2;

/// Concurrent downloads of batches, in all and of one workspace. Each holds a list of its files in memory.
const ARCHIVES: usize = 32;
const ARCHIVES_OF_WORKSPACE: usize = 8;

/// The places of one listener, by what takes them.
#[derive(Debug)]
pub(super) struct ConnectionPlaces {
    /// Any request of a workspace, until its answer is read.
    pub(super) requests: Arc<Places>,
    /// Event streams, long polls and waits for probes.
    pub(super) waits: Arc<Places>,
    /// Bodies of uploads.
    pub(super) uploads: Arc<Places>,
    /// Test calls of webhooks.
    pub(super) test_calls: Arc<Places>,
    /// Downloads of batches, which also count as requests.
    pub(super) archives: Arc<Places>,
}

impl ConnectionPlaces {
    /// Parts of `connections`. What takes long gets seven eighths at most: the rest is for
    /// requests that are answered at once.
    pub(super) fn of(connections: usize) -> Self {
        let part = |divisor: usize| (connections / divisor).max(1);
        let test_calls = part(8).min(TEST_CALLS);
        Self {
            requests: Places::new("connections", connections, usize::MAX),
            waits: Places::new("waits", part(2), usize::MAX),
            uploads: Places::new("uploads", part(4), usize::MAX),
            test_calls: Places::new("tests", test_calls, TEST_CALLS_OF_WORKSPACE),
            archives: Places::new("archives", ARCHIVES, ARCHIVES_OF_WORKSPACE),
        }
    }
}

/// A number of places that workspaces share.
#[derive(Debug)]
pub(super) struct Places {
    /// What refusals call them.
    name: &'static str,
    all: usize,
    /// Most of one workspace.
    each: usize,
    /// By workspace; none is 0.
    taken: Mutex<BTreeMap<String, usize>>,
}

/// A place, until it is dropped.
#[derive(Debug)]
pub(super) struct Place {
    places: Arc<Places>,
    workspace: String,
}

impl Places {
    /// `all` places, of which one workspace gets `each` at most.
    fn new(name: &'static str, all: usize, each: usize) -> Arc<Self> {
        Arc::new(Self {
            name,
            all,
            // With more, it would have more than it leaves free.
            each: each.min(all.div_ceil(2)),
            taken: Mutex::default(),
        })
    }

    /// A place for `workspace`, if there is one for it.
    pub(super) fn take(self: &Arc<Self>, workspace: &str) -> Option<Place> {
        let mut taken = self.lock();
        let own = taken.get(workspace).copied().unwrap_or(0);
        let free = self.all.saturating_sub(taken.values().sum());
        if own >= self.each || own >= free {
            return None;
        }
        taken.insert(workspace.to_owned(), own + 1);
        drop(taken);
        Some(Place {
            places: Arc::clone(self),
            workspace: workspace.to_owned(),
        })
    }

    /// A place for `workspace`.
    ///
    /// # Errors
    /// 429 with `message` when there is none for it.
    pub(super) fn admit(
        self: &Arc<Self>,
        workspace: &str,
        message: &str,
    ) -> Result<Place, ApiError> {
        self.take(workspace).ok_or_else(|| self.refusal(message))
    }

    fn refusal(&self, message: &str) -> ApiError {
        let name = self.name;
        let (policy, limit) = (
            format!("\"{name}\";q={}", self.each),
            format!("\"{name}\";r=0;t={RETRY_AFTER}"),
        );
        let (Ok(policy), Ok(limit)) = (policy.try_into(), limit.try_into()) else {
            return ApiError::internal();
        };
        let message = format!(
            "{message} The limit is {}, or less while other workspaces are busy.",
            self.each
        );
        ApiError::new(Code::RateLimited, message)
            .with_header(header::RETRY_AFTER, RETRY_AFTER.into())
            .with_header(HeaderName::from_static("ratelimit-policy"), policy)
            .with_header(HeaderName::from_static("ratelimit"), limit)
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, usize>> {
        self.taken.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Place {
    /// Keeps the place until the body of `response` has been read or its client is gone.
    pub(super) fn until_read(self, response: Response) -> Response {
        response.map(|body| Body::new(HeldBody::new(body, self)))
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut taken = self.places.lock();
        if let Some(own) = taken.get_mut(&self.workspace) {
            *own = own.saturating_sub(1);
            if *own == 0 {
                taken.remove(&self.workspace);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As many places as `workspace` can have.
    fn all_for(places: &Arc<Places>, workspace: &str) -> Vec<Place> {
        std::iter::from_fn(|| places.take(workspace)).collect()
    }

    #[test]
    fn a_workspace_leaves_as_many_places_as_it_has_and_gives_its_own_back() {
        let places = Places::new("tests", 8, usize::MAX);
        let first = all_for(&places, "a");
        let second = all_for(&places, "b");
        let third = all_for(&places, "c");
        assert_eq!((first.len(), second.len(), third.len()), (4, 2, 1));
        drop(first);
        assert_eq!(all_for(&places, "d").len(), 3);
        drop((second, third));
        assert!(places.lock().is_empty());
        let few = Places::new("tests", 16, 2);
        assert_eq!(all_for(&few, "a").len(), 2);
    }

    #[test]
    fn one_workspace_leaves_connections_to_others_however_few_there_are() {
        for connections in [16, 17, 31, 100, 2048] {
            let places = ConnectionPlaces::of(connections);
            // Waits and test calls are requests too. Uploads come by links without a key.
            let (requests, uploads) = (&places.requests, &places.uploads);
            let held = all_for(requests, "hostile").len() + all_for(uploads, "hostile").len();
            assert!(held <= connections / 8 * 7, "{held} of {connections}");
            let _hostile = [requests, &places.waits, uploads].map(|all| all_for(all, "hostile"));
            for all in [requests, &places.waits, uploads] {
                assert!(all.take("other").is_some(), "{connections}: {}", all.name);
            }
            let long = [&places.waits, uploads, &places.test_calls].map(|all| all.all);
            assert!(long.iter().sum::<usize>() < connections, "{connections}");
        }
    }
}
