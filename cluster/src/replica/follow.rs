//! The replica's side of a feed: applies what a coordinator sends, and goes on with another one when
//! it ends.

use std::collections::BTreeMap;
use std::io::{self, BufReader, Read};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt};
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::{sleep, timeout};
use tokio_util::io::StreamReader;

use super::feed::{ENTRIES, STATE, Subscription};
use super::leader::Coordinators;
use crate::State;
use crate::codec::{self, CodecError};
use crate::coordinator::{LinkError, MemberCall, MemberLink};
use crate::model::{Level, LogIndex};
use crate::raft::apply_row;
use crate::state_size::discard;

/// Longest wait for the beginning of a feed.
const BEGIN: Duration = Duration::from_secs(5);
/// Longest wait for the next bytes of a frame that has begun.
const STALLED: Duration = Duration::from_secs(30);
/// Longest wait for a coordinator to measure its state. The link notices a dead one much sooner.
const MEASURING: Duration = Duration::from_secs(300);
/// Before another coordinator is tried.
const PAUSE: Duration = Duration::from_millis(200);
/// Largest frame of entries: one row of the log, or some of about 256 KiB in all.
const ENTRIES_LIMIT: u64 = (1 << 30) + 16;
/// Parts of a state that wait to be decoded.
const PARTS: usize = 4;

/// The replica's copy of the state, for its readers.
#[derive(Debug)]
pub(super) struct Copy {
    pub(super) state: watch::Sender<Arc<State>>,
    pub(super) applied: watch::Sender<LogIndex>,
}

impl Copy {
    /// The state first: a reader woken by the index finds a state that includes it.
    fn publish(&self, state: &State) {
        self.state.send_replace(Arc::new(state.clone()));
        self.applied.send_replace(state.applied);
    }
}

/// Why a feed has ended.
#[derive(Debug, thiserror::Error)]
enum Ended {
    #[error("{0}")]
    Refused(LinkError),
    #[error("the replication stream was interrupted: {0}")]
    Broken(#[from] io::Error),
    #[error("failed to decode the replication stream: {0}")]
    Unreadable(#[from] CodecError),
    #[error("the coordinator's state is older than this replica's")]
    Older,
    #[error("the coordinator is lagging")]
    Behind,
}

/// Keeps `copy` up to date for ever. `is_behind` has it change to another coordinator, if it is waiting for entries.
pub(super) async fn run(
    link: Arc<dyn MemberLink>,
    coordinators: Arc<Coordinators>,
    copy: Arc<Copy>,
    is_behind: Arc<Notify>,
) {
    let mut state = None;
    let mut last_problems = BTreeMap::new();
    loop {
        let address = coordinators.next_source();
        let fed = follow(&*link, &address, &copy, &mut state, &is_behind);
        let Err(ended) = fed.await;
        let problem = format!("{address}: {ended}");
        if last_problems.get(&address) == Some(&problem) {
            tracing::debug!(problem, "failed to open a replication stream");
        } else {
            tracing::warn!(problem, "the replication stream ended; reconnecting");
            last_problems.insert(address, problem);
        }
        sleep(PAUSE).await;
    }
}

async fn follow(
    link: &dyn MemberLink,
    address: &str,
    copy: &Copy,
    state: &mut Option<State>,
    is_behind: &Notify,
) -> Result<std::convert::Infallible, Ended> {
    let subscription = Subscription {
        level: Level::NEWEST,
        after: state.as_ref().map(|state| state.applied),
    };
    let body = codec::encode(&subscription)?;
    let limit = link.timing().scale(BEGIN);
    let feed = link.stream(address, MemberCall::Follow, body, limit);
    let feed = StreamReader::new(feed.await.map_err(Ended::Refused)?);
    tracing::debug!(address, after = ?subscription.after, "replicating the Raft log");
    read_frames(feed, copy, state, is_behind).await
}

async fn read_frames(
    mut feed: impl AsyncBufRead + Unpin,
    copy: &Copy,
    state: &mut Option<State>,
    is_behind: &Notify,
) -> Result<std::convert::Infallible, Ended> {
    loop {
        let kind = if state.is_none() {
            // The first frame is the whole state, so being behind is no reason to give up.
            timed(MEASURING, feed.read_u8()).await?
        } else {
            tokio::select! {
                biased;
                kind = feed.read_u8() => kind?,
                () = is_behind.notified() => return Err(Ended::Behind),
            }
        };
        let limit = if kind == STATE { MEASURING } else { STALLED };
        let length = timed(limit, feed.read_u64_le()).await?;
        match kind {
            STATE => {
                let received = receive(&mut feed, length).await?;
                if state
                    .as_ref()
                    .is_some_and(|own| own.applied > received.applied)
                {
                    discard(received);
                    return Err(Ended::Older);
                }
                copy.publish(&received);
                if let Some(previous) = state.replace(received) {
                    discard(previous);
                }
            }
            ENTRIES if length <= ENTRIES_LIMIT => {
                let own = state.as_mut().ok_or(CodecError::NotAnEnvelope)?;
                let mut entries = Vec::new();
                let mut part = (&mut feed).take(length);
                while entries.len() as u64 != length {
                    if timed(STALLED, part.read_buf(&mut entries)).await? == 0 {
                        return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
                    }
                }
                let applied = apply(own, &entries);
                // What was applied before a row that cannot be counts all the same.
                copy.publish(own);
                applied?;
            }
            _ => return Err(CodecError::NotAnEnvelope.into()),
        }
    }
}

/// Applies the rows of a frame.
fn apply(state: &mut State, mut entries: &[u8]) -> Result<(), CodecError> {
    while let Some((length, rest)) = entries.split_first_chunk() {
        let length = usize::try_from(u32::from_le_bytes(*length)).unwrap_or(usize::MAX);
        let row = rest.get(..length).ok_or(CodecError::NotAnEnvelope)?;
        apply_row(state, row)?;
        entries = &rest[length..];
    }
    Ok(())
}

/// Decodes a state of `length` bytes while it arrives.
async fn receive(feed: &mut (impl AsyncBufRead + Unpin), length: u64) -> Result<State, Ended> {
    let (parts, arriving) = mpsc::channel(PARTS);
    let decoding = tokio::task::spawn_blocking(move || {
        let mut arriving = Arriving {
            parts: arriving,
            current: Bytes::new(),
        };
        crate::state::decode_from(&mut BufReader::new(&mut arriving), length)
    });
    let mut left = length;
    while left > 0 {
        let part = timed(STALLED, feed.fill_buf()).await?;
        let taken = part.len().min(usize::try_from(left).unwrap_or(usize::MAX));
        if taken == 0 {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        let part = Bytes::copy_from_slice(&part[..taken]);
        feed.consume(taken);
        left -= taken as u64;
        // It fails once the decoder has found an error, which follows.
        if parts.send(part).await.is_err() {
            break;
        }
    }
    drop(parts);
    Ok(decoding.await.map_err(io::Error::other)??)
}

async fn timed<T>(limit: Duration, reading: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    let read = timeout(limit, reading).await;
    read.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}

/// Parts of a state, for the thread that decodes it.
struct Arriving {
    parts: mpsc::Receiver<Bytes>,
    current: Bytes,
}

impl Read for Arriving {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.current.is_empty() {
            let Some(next) = self.parts.blocking_recv() else {
                return Ok(0);
            };
            self.current = next;
        }
        let length = self.current.len().min(buffer.len());
        buffer[..length].copy_from_slice(&self.current.split_to(length));
        Ok(length)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_replica_waits_for_a_state_and_leaves_a_silent_coordinator() {
        let mut sent = State::default();
        sent.advance(LogIndex(7));
        let mut encoded = Vec::new();
        crate::state::encode_into(&sent, &mut encoded).unwrap();
        let mut frame = vec![STATE];
        frame.extend((encoded.len() as u64).to_le_bytes());
        frame.extend(encoded);
        for (mut state, early_bytes, applied) in [
            (None, 0, 7),
            (None, 1, 7),
            (Some(State::default()), 1, 7),
            (Some(State::default()), 0, 0),
        ] {
            let copy = Copy {
                state: watch::Sender::new(Arc::default()),
                applied: watch::Sender::new(LogIndex(0)),
            };
            let is_behind = Notify::new();
            let (mut writer, reader) = tokio::io::duplex(frame.len());
            let mut reader = tokio::io::BufReader::new(reader);
            let coordinator = async {
                writer.write_all(&frame[..early_bytes]).await.unwrap();
                sleep(STALLED * 2).await;
                is_behind.notify_waiters();
                sleep(STALLED).await;
                writer.write_all(&frame[early_bytes..]).await.unwrap();
                writer.shutdown().await.unwrap();
            };
            let replica = read_frames(&mut reader, &copy, &mut state, &is_behind);
            let ((), ended) = tokio::join!(coordinator, Box::pin(replica));
            assert_eq!(matches!(ended, Err(Ended::Behind)), applied == 0);
            assert_eq!(*copy.applied.borrow(), LogIndex(applied));
        }
    }
}
