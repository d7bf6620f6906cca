//! Memory for rows and parsed documents that outlive one job on a pool. It is reserved before they are read, and until they
//! are dropped.

use std::io;
use std::time::Duration;

use axum::body::{Body, Bytes};
use futures::channel::mpsc;
use futures::{SinkExt as _, StreamExt as _, TryStreamExt as _, future, stream};

use super::shares::{Share, Shares};

/// Bytes of each kind. Two workspaces that use all of theirs leave some for the others.
const WORKSPACE_BYTES: u32 = 96 << 20;
const TOTAL_BYTES: usize = 240 << 20;
const ERASURES: usize = 2;
const WORKBOOKS: usize = 2;
/// Bytes of a tree for each byte of its text, if the values are short.
const TREE_FACTOR: usize = 40;
/// Bytes that may wait for a client without a reservation.
const UNRESERVED_BYTES: usize = 128 << 10;
/// A client has this long for a reserved response, and a second for each [`MIN_RATE`] bytes.
const GRACE: Duration = Duration::from_secs(60);
const MIN_RATE: u64 = 256 << 10;

/// The kinds of memory. To avoid deadlock, a request takes each at most once at a time, and in this order.
#[derive(Debug)]
pub(super) struct Memory {
    /// Large MCP messages.
    pub(super) messages: Shares,
    /// The processes that convert workbooks, by number.
    pub(super) workbooks: Shares,
    /// The bodies in which workbooks have become CSV.
    pub(super) sheets: Shares,
    /// The rows of batches that are being validated or copied.
    pub(super) new_rows: Shares,
    /// Those rows again if the request has `files`, whose URLs can make them far larger than its body.
    pub(super) attached_rows: Shares,
    /// Project versions, and the requests that use them.
    pub(super) projects: Shares,
    /// The stored rows that requests read.
    pub(super) stored_rows: Shares,
    /// Those that the feed reads, which no request can take.
    pub(super) feed: Shares,
    /// Subtitle files and transcripts that are converted and sent.
    pub(super) downloads: Shares,
    /// Inputs that are being rewritten, by number: the erasures of one workspace would only make each other start again.
    pub(super) erasures: Shares,
}

impl Memory {
    pub(super) fn new() -> Self {
        let kind = || Shares::new(WORKSPACE_BYTES, TOTAL_BYTES);
        Self {
            messages: kind(),
            workbooks: Shares::new(1, WORKBOOKS),
            sheets: kind(),
            new_rows: kind(),
            attached_rows: kind(),
            projects: kind(),
            stored_rows: kind(),
            feed: kind(),
            downloads: kind(),
            erasures: Shares::new(1, ERASURES),
        }
    }
}

/// The memory that JSON or CSV of this size may take once it is parsed.
pub(super) fn parsed_size(text_bytes: usize) -> usize {
    text_bytes.saturating_mul(TREE_FACTOR)
}

/// Keeps `memory` for the `bytes` that `body` holds until the client has them. One that is too slow gets an error instead.
pub(super) fn until_sent(mut memory: Share, bytes: usize, body: Body) -> Body {
    if bytes <= UNRESERVED_BYTES {
        return body;
    }
    memory.shrink_to(bytes);
    let (mut sender, chunks) = mpsc::channel::<Bytes>(0);
    let send = async move {
        let _memory = memory;
        let mut frames = body.into_data_stream();
        while let Some(frame) = frames.try_next().await.map_err(io::Error::other)? {
            for chunk in frame.chunks(UNRESERVED_BYTES) {
                // A slice would keep the whole frame in memory.
                let copy = Bytes::copy_from_slice(chunk);
                sender.send(copy).await.map_err(io::Error::other)?;
            }
        }
        io::Result::Ok(())
    };
    let limit = GRACE + Duration::from_secs(bytes as u64 / MIN_RATE);
    let sending = tokio::spawn(tokio::time::timeout(limit, send));
    let outcome = async move { sending.await?? };
    let failure = stream::once(outcome)
        .filter_map(|outcome: io::Result<()>| future::ready(outcome.err().map(Err)));
    Body::from_stream(chunks.map(Ok).chain(failure))
}

#[cfg(test)]
mod tests {
    use axum::body::to_bytes;
    use tokio::time::Instant;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_response_holds_its_memory_until_it_is_read_or_too_slow() {
        const BYTES: usize = 1 << 20;
        let memory = Memory::new().stored_rows;
        let respond = async || {
            let all = memory.take("a", usize::MAX).await;
            until_sent(all, BYTES, Body::from(vec![7_u8; BYTES]))
        };
        let start = Instant::now();
        let read = to_bytes(respond().await, BYTES).await;
        assert_eq!(read.unwrap().len(), BYTES);
        drop(respond().await);
        let stalled = respond().await;
        assert_eq!(start.elapsed(), Duration::ZERO);
        drop(respond().await);
        assert!(start.elapsed() > GRACE);
        assert!(to_bytes(stalled, BYTES).await.is_err());
    }
}
