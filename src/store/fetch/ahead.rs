//! Concurrent range requests that read ahead of a large download. Its response stays open, and takes over if one fails.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt};
use reqwest::{RequestBuilder, StatusCode, header};
use tokio::time::timeout;

use super::answer::text;
use super::excerpt::{TRIAL_TIMEOUT, content_range};
use crate::parts::{PART, spare};
use crate::traffic;

/// A smaller download takes one request.
pub(super) const MIN_LENGTH: u64 = 64 << 20;
const MAX_REQUESTS: usize = 4;
/// A slower origin is left to the plain download, which reports progress and enforces the minimum rate.
const PART_TIMEOUT: Duration = Duration::from_secs(10);
/// Bytes that each range repeats of the previous one. They expose a server that sends other bytes than it names.
const OVERLAP: usize = 4096;

/// The bytes after `head` of a file of this `length` and `etag`. The stream ends early if anything is amiss.
pub(super) fn read(
    request: RequestBuilder,
    etag: String,
    head: &[u8],
    length: u64,
) -> BoxStream<'static, Bytes> {
    let permits: Vec<_> = std::iter::from_fn(spare).take(MAX_REQUESTS).collect();
    let concurrency = permits.len();
    let Some(tail) = head
        .last_chunk::<OVERLAP>()
        .filter(|_| length >= MIN_LENGTH && concurrency > 1)
    else {
        return stream::empty().boxed();
    };
    let first = head.len() as u64;
    let parts = stream::iter(0..length.saturating_sub(first).div_ceil(PART)).map(move |index| {
        let _held = &permits;
        let start = first + index * PART;
        let range = start - OVERLAP as u64..length.min(start + PART);
        let (request, etag) = (request.try_clone(), etag.clone());
        let read = async move {
            timeout(PART_TIMEOUT, read_part(request?, &etag, range, length))
                .await
                .ok()?
        };
        // A task continues while the consumer is busy, and ends when its handle is dropped.
        let (task, handle) = traffic::metered(traffic::meter(), read).remote_handle();
        tokio::spawn(task);
        handle
    });
    let continuing = |tail: &mut Vec<u8>, part: Option<Bytes>| {
        std::future::ready(part.filter(|part| part.starts_with(tail)).map(|part| {
            tail.copy_from_slice(&part[part.len() - OVERLAP..]);
            part.slice(OVERLAP..)
        }))
    };
    parts
        .buffered(concurrency)
        .scan(tail.to_vec(), continuing)
        .boxed()
}

/// The length of a file whose response has none, from the headers of a range of it.
pub(super) async fn length(request: RequestBuilder, etag: &str) -> Option<u64> {
    let request = request
        .header(header::RANGE, "bytes=0-1")
        .header(header::IF_RANGE, etag);
    let response = timeout(TRIAL_TIMEOUT, request.send()).await.ok()?.ok()?;
    let headers = response.headers();
    if response.status() != StatusCode::PARTIAL_CONTENT || text(headers, &header::ETAG)? != etag {
        return None;
    }
    text(headers, &header::CONTENT_RANGE)?
        .strip_prefix("bytes 0-1/")?
        .parse()
        .ok()
}

async fn read_part(
    request: RequestBuilder,
    etag: &str,
    range: Range<u64>,
    length: u64,
) -> Option<Bytes> {
    let request = request
        .header(
            header::RANGE,
            format!("bytes={}-{}", range.start, range.end - 1),
        )
        .header(header::IF_RANGE, etag);
    let mut response = timeout(TRIAL_TIMEOUT, request.send()).await.ok()?.ok()?;
    let headers = response.headers();
    if response.status() != StatusCode::PARTIAL_CONTENT
        || text(headers, &header::ETAG)? != etag
        || text(headers, &header::CONTENT_RANGE)? != content_range(&range, length)
    {
        return None;
    }
    let size = usize::try_from(range.end - range.start).ok()?;
    let mut part = Vec::with_capacity(size);
    while let Some(chunk) = response.chunk().await.ok()? {
        traffic::received(&chunk);
        if part.len() + chunk.len() > size {
            return None;
        }
        part.extend_from_slice(&chunk);
    }
    (part.len() == size).then(|| part.into())
}
