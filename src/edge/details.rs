//! What a render's answers need beside applied state: the request as accepted, and what
//! prepare found out. Both are immutable objects, so what answers show of them is cached
//! once read, up to a number of bytes.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use cluster::model::{Digest, JobId};
use cluster::state::Job;
use quick_cache::Weighter;
use quick_cache::sync::Cache;

use super::accepted::{AcceptedRequest, weight_of_warning};
use super::context::Shared;
use super::error::ApiError;
use crate::plan::{Findings, RequestObject};
use crate::store::{StoreError, keys};
use crate::telemetry::metrics;

/// Bytes of requests that are remembered.
const REQUEST_BYTES: u64 = 32 << 20;

/// Bytes of warnings that are remembered.
const WARNING_BYTES: u64 = 8 << 20;

/// Bytes that an entry is expected to take: sizes the tables.
const ENTRY: u64 = 2048;

/// After a read that failed slowly, lists leave out what is not cached for this long. Otherwise each of
/// their items would wait for the store.
const PAUSE: Duration = Duration::from_secs(2);

/// A read that fails within this time is not slow.
const SOON: Duration = Duration::from_millis(100);

/// A render's findings, without the frame digests.
pub(super) type Found = Arc<Findings>;

/// The objects behind one render's answers. One that is gone or damaged leaves its fields out rather
/// than failing the answer: state comes from the log, not from here.
#[derive(Debug, Clone)]
pub(super) struct Details {
    /// The accepted request.
    pub(super) request: Option<Arc<AcceptedRequest>>,
    /// What prepare found.
    pub(super) found: Option<Found>,
    /// Whether the store answered. If it did not, it may have what is missing here.
    pub(super) is_whole: bool,
}

impl Details {
    /// The same, for answers that must not leave anything out.
    ///
    /// # Errors
    /// 503 if the store did not answer.
    pub(super) fn whole(self) -> Result<Self, ApiError> {
        if self.is_whole {
            return Ok(self);
        }
        Err(ApiError::store_unavailable())
    }
}

/// What answers show of renders' objects.
#[derive(Debug)]
pub(super) struct DetailCache {
    requests: Cache<JobId, Arc<AcceptedRequest>, Bytes>,
    /// By the findings that hold them; a job planned at level 0 has no digest of them.
    warnings: Cache<(JobId, Option<Digest>), Found, Bytes>,
    /// When a read for an item of a list last failed slowly.
    failed: Mutex<Option<Instant>>,
}

/// Weighs entries by the memory they take.
#[derive(Debug, Clone)]
struct Bytes;

impl Weighter<JobId, Arc<AcceptedRequest>> for Bytes {
    fn weight(&self, _: &JobId, request: &Arc<AcceptedRequest>) -> u64 {
        request.weight()
    }
}

impl Weighter<(JobId, Option<Digest>), Found> for Bytes {
    fn weight(&self, _: &(JobId, Option<Digest>), found: &Found) -> u64 {
        let cuts = found
            .removed
            .iter()
            .map(|cuts| cuts.path.len() + size_of_val(&*cuts.ranges));
        let bytes = found
            .warnings
            .iter()
            .map(weight_of_warning)
            .chain(cuts)
            .sum::<usize>()
            + size_of::<Findings>();
        u64::try_from(bytes).unwrap_or(u64::MAX)
    }
}

impl DetailCache {
    pub(super) fn new() -> Self {
        let entries = |bytes| usize::try_from(bytes / ENTRY).unwrap_or(usize::MAX);
        Self {
            requests: Cache::with_weighter(entries(REQUEST_BYTES), REQUEST_BYTES, Bytes),
            warnings: Cache::with_weighter(entries(WARNING_BYTES), WARNING_BYTES, Bytes),
            failed: Mutex::default(),
        }
    }

    /// Remembers a request that was just accepted.
    pub(super) fn remember(&self, job: JobId, request: Arc<AcceptedRequest>) {
        self.requests.insert(job, request);
    }

    /// Forgets what is cached of jobs other than those that `is_kept` names.
    pub(super) fn retain(&self, is_kept: impl Fn(JobId) -> bool) {
        self.requests.retain(|job, _| is_kept(*job));
        self.warnings.retain(|(job, _), _| is_kept(*job));
    }

    /// What is cached of `job`.
    fn known(&self, job: &Job) -> Details {
        let request = self.requests.get(&job.id);
        let warnings = self.warnings.get(&warnings_of(job));
        Details {
            is_whole: request.is_some() && (warnings.is_some() || !has_findings(job)),
            request,
            found: warnings,
        }
    }

    /// Whether lists are to leave out what is not cached.
    fn is_paused(&self) -> bool {
        let failed = self.failed.lock().unwrap_or_else(PoisonError::into_inner);
        failed.is_some_and(|at| at.elapsed() < PAUSE)
    }

    fn note_failure(&self) {
        let mut failed = self.failed.lock().unwrap_or_else(PoisonError::into_inner);
        *failed = Some(Instant::now());
    }

    /// The request of `job`, if it is cached.
    pub(super) fn cached_request(&self, job: JobId) -> Option<Arc<AcceptedRequest>> {
        self.requests.peek(&job)
    }

    /// Length of the output of a cached request, in milliseconds.
    pub(super) fn planned_millis(&self, job: JobId) -> Option<u64> {
        Some(self.requests.peek(&job)?.planned_millis())
    }

    /// The characters that a job asks of speech providers, if its request is cached.
    pub(super) fn provider_characters(&self, job: JobId) -> Option<u64> {
        Some(self.requests.peek(&job)?.composition.provider_characters)
    }
}

/// Where the warnings of `job` are cached.
fn warnings_of(job: &Job) -> (JobId, Option<Digest>) {
    (job.id, job.findings.as_ref().map(|found| found.sha256))
}

/// Whether prepare has stored what it found out: it does so before it reports.
fn has_findings(job: &Job) -> bool {
    job.frames.is_some() || job.findings.is_some()
}

impl Shared {
    /// What the answers about `job` need beside it.
    pub(super) async fn details(&self, job: &Job) -> Details {
        // Its objects are deleted, but this server may have cached them.
        if self.state().is_erased(job.id) {
            return Details {
                request: None,
                found: None,
                is_whole: true,
            };
        }
        let (request, warnings) =
            futures::future::join(self.accepted_request(job), self.found_warnings(job)).await;
        Details {
            is_whole: request.is_ok() && warnings.is_ok(),
            request: request.unwrap_or_default(),
            found: warnings.unwrap_or_default(),
        }
    }

    /// The same for an item of a list, which does not wait for a store that has just failed slowly.
    pub(super) async fn details_of_item(&self, job: &Job) -> Details {
        let known = self.details.known(job);
        if (known.is_whole || self.details.is_paused()) && !self.state().is_erased(job.id) {
            return known;
        }
        let begun = Instant::now();
        let details = self.details(job).await;
        if !details.is_whole && begun.elapsed() > SOON {
            self.details.note_failure();
        }
        details
    }

    /// The request of `job`; `None` if it is gone or damaged.
    ///
    /// # Errors
    /// 503 if the store does not answer.
    pub(super) async fn accepted_request(
        &self,
        job: &Job,
    ) -> Result<Option<Arc<AcceptedRequest>>, ApiError> {
        if let Some(request) = self.details.requests.get(&job.id) {
            return Ok(Some(request));
        }
        let Some(bytes) = present(self.parts.store.get(&job.request.key).await, job.id)? else {
            return Ok(None);
        };
        // Every server then gets the planned duration with which the job was admitted.
        let assets = self.ready_assets(&job.workspace).ready_by(job.submitted_at);
        let read = move || {
            RequestObject::from_bytes_or_purged(&bytes).map(|request| {
                let outline = assets.outline(&request.composition)?;
                Some(AcceptedRequest::new(request, outline))
            })
        };
        // An error here is a panic, which the log has.
        let Ok(read) = self.reads.run(&job.workspace, read).await else {
            return Ok(None);
        };
        match read {
            Ok(request) => {
                let Some(request) = request.map(Arc::new) else {
                    tracing::error!(job = %job.id, "stored request contains no composition");
                    return Ok(None);
                };
                self.details.remember(job.id, Arc::clone(&request));
                Ok(Some(request))
            }
            Err(error) => {
                let error = &error as &dyn std::error::Error;
                tracing::error!(job = %job.id, error, "failed to read a stored request");
                Ok(None)
            }
        }
    }

    async fn found_warnings(&self, job: &Job) -> Result<Option<Found>, ApiError> {
        let place = warnings_of(job);
        if let Some(warnings) = self.details.warnings.get(&place) {
            return Ok(Some(warnings));
        }
        let Some(findings) = self.findings(job).await? else {
            return Ok(None);
        };
        let found = Arc::new(Findings {
            frame_digests: Vec::new(),
            ..findings
        });
        self.details.warnings.insert(place, Arc::clone(&found));
        Ok(Some(found))
    }

    /// What was found out about a render, if anything has been.
    ///
    /// # Errors
    /// 503 if the store did not answer.
    pub(crate) async fn findings(&self, job: &Job) -> Result<Option<Findings>, ApiError> {
        if !has_findings(job) {
            return Ok(None);
        }
        let at = match &job.findings {
            Some(findings) => findings.key.clone(),
            None => keys::findings_of_level_0(job.id),
        };
        let Some(bytes) = present(self.parts.store.get(&at).await, job.id)? else {
            return Ok(None);
        };
        let parse = move || serde_json::from_slice::<Findings>(&bytes);
        match self.reads.run(&job.workspace, parse).await? {
            Ok(findings) => Ok(Some(findings)),
            Err(error) => {
                let error = &error as &dyn std::error::Error;
                tracing::error!(job = %job.id, error, "failed to read the output of the prepare task");
                Ok(None)
            }
        }
    }
}

/// The bytes of an object; `None` if it is gone, damaged or unreadable for good.
///
/// # Errors
/// 503 if the store did not answer.
fn present(
    read: Result<bytes::Bytes, StoreError>,
    job: JobId,
) -> Result<Option<bytes::Bytes>, ApiError> {
    let error = match read {
        Ok(bytes) => return Ok(Some(bytes)),
        Err(error) => error,
    };
    metrics::store_error("edge");
    tracing::warn!(job = %job, error = &error as &dyn std::error::Error, "failed to read a render's stored object");
    let is_lasting = match &error {
        StoreError::NotFound(_) | StoreError::Damaged(_) => true,
        // Errors of files that stay. Those of buckets, such as credentials that have expired, have no number.
        StoreError::Io(error) => match error.raw_os_error() {
            Some(number) => [libc::EACCES, libc::EPERM, libc::EINVAL, libc::EIO].contains(&number),
            None => false,
        },
        StoreError::Full => false,
    };
    if is_lasting {
        Ok(None)
    } else {
        Err(ApiError::store_unavailable())
    }
}

#[cfg(test)]
mod tests {
    use cluster::model::ObjectKey;

    use super::*;

    /// A request with a warning of so many bytes.
    fn request(bytes: usize) -> Arc<AcceptedRequest> {
        let request = RequestObject {
            warnings: vec![crate::composition::Warning::new(
                "",
                "clamped",
                "x".repeat(bytes),
            )],
            ..RequestObject::new(serde_json::json!({}))
        };
        let outline = crate::timeline::outline_of(&request.composition).expect("a composition");
        Arc::new(AcceptedRequest::new(request, outline))
    }

    #[test]
    fn only_what_is_gone_for_good_is_left_out_of_an_answer() {
        let of_system = |number| StoreError::Io(std::io::Error::from_raw_os_error(number));
        let of_bucket = |kind| StoreError::Io(std::io::Error::new(kind, "403"));
        let key = || ObjectKey("jobs/1/findings".to_owned());
        let cases = [
            (StoreError::NotFound(key()), true),
            (StoreError::Damaged(key()), true),
            (StoreError::Full, false),
            (of_system(libc::EIO), true),
            (of_system(libc::EACCES), true),
            (of_system(libc::ETIMEDOUT), false),
            (of_bucket(std::io::ErrorKind::PermissionDenied), false),
            (of_bucket(std::io::ErrorKind::TimedOut), false),
        ];
        for (error, is_lasting) in cases {
            let what = format!("{error:?}");
            let read = present(Err(error), JobId(1));
            assert_eq!(read.is_ok(), is_lasting, "{what}");
        }
    }

    #[test]
    fn what_is_remembered_is_bounded_by_its_bytes() {
        let cache = DetailCache::new();
        let large = request(1 << 20);
        for id in 0..100 {
            cache.remember(JobId(id), Arc::clone(&large));
        }
        let bytes = cache.requests.weight();
        assert!(bytes <= REQUEST_BYTES, "{bytes} bytes");
        assert!(bytes >= 1 << 20, "nothing is remembered");
        let small = request(10);
        for id in 1000..2000 {
            cache.remember(JobId(id), Arc::clone(&small));
        }
        assert!(cache.requests.len() >= 1000, "{}", cache.requests.len());
    }

    #[test]
    fn what_is_cached_of_dropped_jobs_is_forgotten() {
        let cache = DetailCache::new();
        for id in 0..10 {
            cache.remember(JobId(id), request(10));
            cache.warnings.insert((JobId(id), None), Arc::default());
        }
        cache.retain(|job| job == JobId(3));
        let left: Vec<_> = cache.requests.iter().map(|(job, _)| job).collect();
        assert_eq!(left, [JobId(3)]);
        let left: Vec<_> = cache.warnings.iter().map(|((job, _), _)| job).collect();
        assert_eq!(left, [JobId(3)]);
    }
}
