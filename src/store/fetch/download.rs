//! One URL into one scratch file: redirects, retries, resuming, limits. Knows nothing of the
//! store.

use std::ops::Range;
use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use bytes::{Buf, Bytes};
use framelane_types::{Digest, ObjectRef, SizeLimit};
use futures::StreamExt;
use reqwest::header;
use reqwest::{Client, RequestBuilder, Response, StatusCode};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout, timeout_at};
use url::Url;

use super::answer::{Answer, text};
use super::cookies::Jar;
use super::error::FetchError;
use super::excerpt::Paused;
use super::guard::{Guard, NoWay};
use super::gzip::{Decoder, is_gzip};
use super::pace::Pace;
use super::partial::{Partial, is_whole};
use super::pauses::{Patience, is_busy};
use super::progress::Meter;
use super::validators::Known;
use super::{FetchLimits, ahead, retry_after};
use crate::{Marks, Purpose};

/// A try that brings this much is not held against the server: a long download over a line
/// that breaks now and then comes to its end.
const WORTHWHILE: u64 = 1 << 20;

/// The longest `Retry-After` that a download waits for while it holds its turn and the bytes so far.
const LONGEST_SLEEP: Duration = Duration::from_secs(1);

/// What one download needs.
pub(super) struct Download<'a> {
    pub(super) client: &'a Client,
    pub(super) guard: &'a Guard,
    pub(super) limits: &'a FetchLimits,
    pub(super) url: Url,
    /// The limit of the expected kind of file. Without one, the file's first bytes decide.
    pub(super) size_limit: Option<SizeLimit>,
    pub(super) cookies: Jar,
    /// The only bytes that are requested, and the `ETag` for `If-Range`. Any other response than a 206 is an error.
    pub(super) range: Option<(Range<u64>, Option<String>)>,
    pub(super) patience: Patience,
    /// Receives the download, paused after its first bytes, if range requests could replace it.
    pub(super) pause: Mutex<Option<oneshot::Sender<Paused>>>,
    pub(super) meter: &'a dyn Meter,
    /// The disk's, where it has some.
    pub(super) marks: Option<&'a Marks>,
}

/// What came of it.
pub(super) enum Downloaded {
    /// The bytes are still the ones that were known.
    Unchanged,
    /// The scratch file holds the whole.
    Body(Box<Body>),
}

/// A download that is complete.
#[derive(Debug)]
pub(super) struct Body {
    pub(super) sha256: Digest,
    pub(super) size: u64,
    pub(super) answer: Answer,
    /// Also those that redirects have set.
    pub(super) cookies: Jar,
    /// The `Content-Range`, if the body is only the requested range.
    pub(super) part: Option<String>,
    /// Its object, if it is in the store already.
    pub(super) stored: Option<ObjectRef>,
}

impl Download<'_> {
    /// Downloads into `scratch`, unless the server answers that `known` is still current.
    pub(super) async fn run(
        &self,
        scratch: &Path,
        known: Option<&Known>,
    ) -> Result<Downloaded, FetchError> {
        let work = self.with_retries(scratch, known);
        match timeout(self.limits.total, work).await {
            Ok(result) => result,
            Err(_) => Err(FetchError::TooLong(self.limits.total)),
        }
    }

    async fn with_retries(
        &self,
        scratch: &Path,
        known: Option<&Known>,
    ) -> Result<Downloaded, FetchError> {
        let mut partial = Partial::create(scratch).await?;
        let mut was_slow = false;
        let mut was_unavailable = false;
        let mut pause = self.limits.backoff;
        let mut tries_left = self.limits.tries;
        let mut reached = 0;
        while tries_left > 0 {
            // The server may have failed on the validator or the range, so the last retry has neither.
            let is_last_retry = tries_left == 1 && self.limits.tries > 1;
            let known = known.filter(|_| !is_last_retry);
            if is_last_retry && was_unavailable {
                partial.restart().await?;
            }
            let before = partial.length();
            let error = match self.attempt(&mut partial, known).await {
                Ok(done) => return Ok(done),
                Err(error) => error,
            };
            tries_left -= 1;
            let asked = match error {
                FetchError::Unavailable { retry_after, .. } => retry_after,
                _ => None,
            };
            was_unavailable = matches!(error, FetchError::Unavailable { .. });
            let is_slow = error.is_slowness();
            // Slow tries bring something too: only what came faster than that speaks for them.
            let brought = partial.length().saturating_sub(before);
            let was_fast = brought >= WORTHWHILE.max(self.limits.bytes_a_window());
            if partial.length() >= reached + WORTHWHILE && (was_fast || !is_slow) {
                reached = partial.length();
                tries_left = self.limits.tries;
                was_slow = false;
                pause = self.limits.backoff;
            }
            // Each costs half a minute. Where there is little to resume, or the next try was slow
            // as well, the task's next attempt comes later, and perhaps from another node.
            let is_hopeless = is_slow && (was_slow || partial.resumable() < WORTHWHILE);
            // Without bytes or a validator, a retry here gains nothing over the requester's own.
            let is_resumed = self.patience == Patience::Resumes
                && matches!(error, FetchError::Unavailable { status, .. } if is_busy(status, asked))
                && partial.length() == 0
                && known.is_none();
            let is_deferred = is_resumed || asked.is_some_and(|asked| asked > LONGEST_SLEEP);
            if tries_left == 0 || !error.is_worth_retrying() || is_hopeless || is_deferred {
                return Err(error);
            }
            was_slow |= is_slow;
            tracing::debug!(host = self.url.host_str(), %error, "retrying download");
            tokio::time::sleep(pause.max(asked.unwrap_or_default())).await;
            pause *= 2;
        }
        Err(FetchError::Connection(
            "no download attempts allowed".to_owned(),
        ))
    }

    async fn attempt(
        &self,
        partial: &mut Partial,
        known: Option<&Known>,
    ) -> Result<Downloaded, FetchError> {
        let mut url = self.url.clone();
        if partial.is_range {
            partial.restart().await?;
        }
        for _ in 0..=self.limits.redirects {
            self.guard.admit_url(&url)?;
            let known = known.filter(|known| known.is_from(url.as_str()) && partial.length() == 0);
            let mut response = self.send(&url, partial, known).await?;
            if let Some(known) = known
                && response.status() == StatusCode::NOT_MODIFIED
            {
                let is_confirmed = |response: &Response| {
                    known.is_confirmed_by(&Answer::of(url.clone(), response.headers()))
                };
                if is_confirmed(&response) {
                    return Ok(Downloaded::Unchanged);
                }
                // Some servers send a 304 without the date. The headers of a plain response settle it.
                response = self.send(&url, partial, None).await?;
                if known.etag.is_none()
                    && response.status() == StatusCode::OK
                    && response.content_length() == Some(known.object.size)
                    && is_confirmed(&response)
                {
                    return Ok(Downloaded::Unchanged);
                }
            }
            let is_mishandled = match known {
                Some(_) => is_rejection(response.status()) || is_empty_success(&response),
                None => {
                    partial.is_resumed_at(&url)
                        && (is_rejection(response.status())
                            || partial.may_be_unmarked_rest(&response))
                }
            };
            if is_mishandled {
                drop(response);
                partial.restart().await?;
                response = self.send(&url, partial, None).await?;
            }
            if !is_redirect(response.status()) {
                return self.receive(url, response, partial).await;
            }
            // Some servers write names as they are, not as ASCII.
            let location = response.headers().get(header::LOCATION);
            url = location
                .and_then(|target| std::str::from_utf8(target.as_bytes()).ok())
                .and_then(|target| url.join(target).ok())
                .ok_or(FetchError::Malformed(
                    "redirect without a valid Location header",
                ))?;
        }
        Err(FetchError::Redirects(self.limits.redirects))
    }

    async fn send(
        &self,
        url: &Url,
        partial: &Partial,
        known: Option<&Known>,
    ) -> Result<Response, FetchError> {
        let patience = self.limits.connect + self.limits.idle;
        timeout(patience, self.request(url, partial, known).send())
            .await
            .map_err(|_| FetchError::Idle(self.limits.idle))?
            .map_err(|error| connection(&error))
            .inspect(|response| self.cookies.store(url, response.headers()))
    }

    fn plain_request(&self, url: &Url) -> RequestBuilder {
        // A compressed download cannot be resumed.
        let mut request = super::with_credentials(self.client, reqwest::Method::GET, url.clone())
            .header(header::ACCEPT_ENCODING, "identity");
        if let Some(cookies) = self.cookies.header(url) {
            request = request.header(header::COOKIE, cookies.into_bytes());
        }
        request
    }

    fn request(&self, url: &Url, partial: &Partial, known: Option<&Known>) -> RequestBuilder {
        let mut request = self.plain_request(url);
        if partial.length() > 0 {
            return partial.ask_for_rest(url, request);
        }
        if let Some((range, etag)) = &self.range {
            request = request.header(
                header::RANGE,
                format!("bytes={}-{}", range.start, range.end - 1),
            );
            if let Some(etag) = etag {
                request = request.header(header::IF_RANGE, etag);
            }
        }
        match known.map(|known| (&known.etag, &known.last_modified)) {
            Some((Some(etag), _)) => request.header(header::IF_NONE_MATCH, etag),
            Some((None, Some(date))) => request.header(header::IF_MODIFIED_SINCE, date),
            _ => request,
        }
    }

    async fn receive(
        &self,
        url: Url,
        mut response: Response,
        partial: &mut Partial,
    ) -> Result<Downloaded, FetchError> {
        let status = response.status();
        match status.as_u16() {
            206 if self.range.is_some() && partial.length() == 0 => partial.is_range = true,
            200..=299 if self.range.is_some() => {
                return Err(FetchError::Malformed(
                    "the response to a range request is not a 206",
                ));
            }
            206 if partial.is_continued_by(response.headers()) => {}
            // Some servers label every response as a range.
            206 if partial.length() == 0 && is_whole(response.headers()) => {}
            // The rest was asked for and something else came: begin again.
            206 if partial.length() > 0 => {
                partial.restart().await?;
                return Err(FetchError::Connection(
                    "failed to resume the download".into(),
                ));
            }
            200..=205 | 207..=299 => partial.restart().await?,
            404 | 410 => return Err(FetchError::NotFound(status.as_u16())),
            408 | 425 | 429 | 500..=599 => {
                return Err(FetchError::Unavailable {
                    status: status.as_u16(),
                    retry_after: retry_after(response.headers()),
                });
            }
            _ => return Err(FetchError::Refused(status.as_u16())),
        }
        let rest = response.content_length();
        let declared = partial.begins(response.headers(), rest);
        self.check_size(partial, declared.unwrap_or(0))?;
        let mut decoder = Decoder::new(response.headers())?;
        let decoded_length = declared.filter(|_| !is_gzip(response.headers()));
        // Counts encoded bytes, as `declared` does.
        let mut got = partial.length();
        partial.url = Some(url.clone());
        let answer = Answer::of(url, response.headers());
        let part = partial.is_range.then(|| {
            text(response.headers(), &header::CONTENT_RANGE)
                .unwrap_or_default()
                .to_owned()
        });
        let length = match declared {
            None if got == 0 && !is_gzip(response.headers()) => {
                self.length_for_excerpt(&answer).await
            }
            _ => decoded_length,
        };
        let mut excerptable = length.filter(|length| got == 0 && Paused::suits(&answer, *length));
        let mut head = Vec::new();
        // Bytes that are still to come in this response, but were read ahead.
        let mut ahead = 0;
        let mut pace = Pace::begin(self.limits, partial.length());
        loop {
            let chunk = self
                .chunk(&mut response, &mut pace, partial.length() - ahead)
                .await?;
            let mut chunk = match (chunk, declared) {
                (Ok(Some(chunk)), _) => chunk,
                (Ok(None), Some(declared)) if got < declared => {
                    return Err(FetchError::Truncated { got, declared });
                }
                (Ok(None), _) => break,
                (Err(_), Some(declared)) => return Err(FetchError::Truncated { got, declared }),
                (Err(error), None) => return Err(connection(&error)),
            };
            let come = Instant::now();
            got += chunk.len() as u64;
            crate::traffic::received(&chunk);
            if ahead > 0 {
                let repeated = chunk
                    .len()
                    .min(usize::try_from(ahead).unwrap_or(usize::MAX));
                chunk.advance(repeated);
                ahead -= repeated as u64;
                self.meter.waiting();
            }
            if let Some(length) = excerptable {
                head.extend_from_slice(&chunk);
                if head.len() >= Paused::HEAD {
                    excerptable = None;
                    self.pause(&answer, length, head.clone()).await;
                    self.append(partial, &std::mem::take(&mut chunk)).await?;
                    self.read_ahead(partial, &answer, &head, length).await?;
                    ahead = partial.length() - got;
                    if partial.length() == length {
                        break;
                    }
                }
            }
            while !chunk.is_empty() {
                self.append(partial, &decoder.decode(&mut chunk)?).await?;
            }
            self.check_size(partial, declared.unwrap_or(got))?;
            pace.leave_out(come.elapsed());
        }
        self.append(partial, &decoder.finish()?).await?;
        let (sha256, size) = partial.finish().await?;
        Ok(Downloaded::Body(Box::new(Body {
            cookies: self.cookies.clone(),
            sha256,
            size,
            answer,
            part,
            stored: None,
        })))
    }
}

impl Download<'_> {
    /// The length of a chunked response, if range requests could replace it.
    async fn length_for_excerpt(&self, answer: &Answer) -> Option<u64> {
        let is_wanted = self.pause.lock().is_ok_and(|receiver| receiver.is_some());
        let etag = answer
            .etag
            .as_deref()
            .filter(|_| is_wanted && Paused::suits(answer, u64::MAX))?;
        ahead::length(self.plain_request(&answer.url), etag).await
    }

    /// Waits with the response open until the receiver of [`Self::pause`], if there is one, drops it.
    async fn pause(&self, answer: &Answer, length: u64, head: Vec<u8>) {
        let receiver = self
            .pause
            .lock()
            .ok()
            .and_then(|mut receiver| receiver.take());
        if let Some(receiver) = receiver {
            let (paused, resumed) = Paused::new(answer.clone(), length, head);
            drop(receiver.send(paused));
            let _ = resumed.await;
        }
    }

    /// Appends as much of the file after `head` as concurrent range requests deliver.
    async fn read_ahead(
        &self,
        partial: &mut Partial,
        answer: &Answer,
        head: &[u8],
        length: u64,
    ) -> Result<(), FetchError> {
        self.check_size(partial, length)?;
        let etag = answer.etag.clone().unwrap_or_default();
        let mut parts = ahead::read(self.plain_request(&answer.url), etag, head, length);
        while let Some(part) = parts.next().await {
            // The file is synced between pieces.
            for piece in part.chunks(1 << 20) {
                self.append(partial, piece).await?;
            }
        }
        Ok(())
    }

    async fn append(&self, partial: &mut Partial, bytes: &[u8]) -> Result<(), FetchError> {
        if bytes.is_empty() {
            return Ok(());
        }
        let count = bytes.len() as u64;
        if let Some(marks) = self.marks {
            marks.admit(Purpose::Source, count)?;
        }
        partial.append(bytes).await?;
        self.meter.arrived(count, partial.length());
        self.check_size(partial, partial.length())
    }

    fn check_size(&self, partial: &Partial, size: u64) -> Result<(), FetchError> {
        match self.size_limit.or(partial.size_limit) {
            _ if self
                .range
                .as_ref()
                .is_some_and(|(range, _)| size > range.end - range.start) =>
            {
                Err(FetchError::Malformed(
                    "the response is longer than the requested range",
                ))
            }
            _ if size > self.limits.bytes => Err(FetchError::TooLarge(self.limits.bytes)),
            Some(limit) if size > limit.bytes => Err(FetchError::TooLargeForKind(limit)),
            _ => Ok(()),
        }
    }

    /// The next piece of a body, unless the server is silent or too slow for too long.
    async fn chunk(
        &self,
        response: &mut Response,
        pace: &mut Pace,
        length: u64,
    ) -> Result<reqwest::Result<Option<Bytes>>, FetchError> {
        let silent_until = Instant::now() + self.limits.idle;
        loop {
            let until = pace.end().map_or(silent_until, |end| end.min(silent_until));
            // A piece that has come is not lost by giving up the wait for it.
            let chunk = timeout_at(until, response.chunk()).await;
            let now = Instant::now();
            if chunk.is_err() && now >= silent_until {
                return Err(FetchError::Idle(self.limits.idle));
            }
            pace.check(self.limits, length, now)?;
            if let Ok(chunk) = chunk {
                return Ok(chunk);
            }
        }
    }
}

/// Whether the server rejects the request as it is, rather than for the moment.
fn is_rejection(status: StatusCode) -> bool {
    status == StatusCode::NOT_IMPLEMENTED
        || status.is_client_error() && !matches!(status.as_u16(), 408 | 425 | 429)
}

/// Some servers respond to a matching validator with 200 or 204 instead of 304.
fn is_empty_success(response: &Response) -> bool {
    response.status().is_success() && response.content_length() == Some(0)
}

fn is_redirect(status: StatusCode) -> bool {
    matches!(status.as_u16(), 301 | 302 | 303 | 307 | 308)
}

/// The guard's refusal if it is at the bottom of a failed request, else the text of the
/// deepest cause: the outer ones only repeat the URL.
fn connection(error: &reqwest::Error) -> FetchError {
    let mut cause: &(dyn std::error::Error + 'static) = error;
    loop {
        if let Some(NoWay::Forbidden(forbidden)) = cause.downcast_ref() {
            return FetchError::Forbidden(forbidden.clone());
        }
        match cause.source() {
            Some(deeper) => cause = deeper,
            None => break,
        }
    }
    FetchError::Connection(format!("connection failed: {cause}"))
}
