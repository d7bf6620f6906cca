//! What a member sends a replica: the state once, unless the replica is up to date, and then each
//! entry as it is applied here.
//!
//! A feed is a sequence of frames: a byte that says what follows, its length in eight bytes, and the
//! bytes. Entries are rows of the log, each behind its length in four bytes.

use std::io::{self, BufWriter, Write};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, watch};
use tokio::time::timeout;

use crate::State;
use crate::model::{Level, LogIndex};
use crate::raft::{Member, RecentEntries};

/// First byte of a frame that holds the whole state, as a snapshot has it.
pub(super) const STATE: u8 = 1;
/// First byte of a frame that holds entries.
pub(super) const ENTRIES: u8 = 2;
/// Bytes before those of a frame.
const HEAD: usize = 9;

/// Bytes of a part of the state, and about the most of one frame of entries.
const PART: usize = 256 << 10;
/// Parts that wait to be sent.
const PARTS: usize = 2;
/// A replica that takes nothing for this long is left.
const STALLED: Duration = Duration::from_secs(30);

/// What a replica asks for.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Subscription {
    /// The newest level that its build supports.
    pub(super) level: Level,
    /// The last entry that it has applied; `None`: it has no state.
    pub(super) after: Option<LogIndex>,
}

/// Frames, in pieces of any size. Ends when the member stops or the replica is too slow.
pub type Feed = mpsc::Receiver<Bytes>;

/// Why a replica gets no feed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FeedError {
    /// It could not apply the entries.
    #[error("the replica's build does not support the cluster's feature level {0:?}")]
    UnknownLevel(Level),
    /// The member was opened without a link to others.
    #[error("this coordinator does not serve replicas")]
    NoReplicas,
}

/// Begins a feed of what `member` applies.
pub(crate) fn begin(member: &Member, subscription: Subscription) -> Result<Feed, FeedError> {
    let recent = member.recent().ok_or(FeedError::NoReplicas)?;
    let level = member.state().level;
    if level > subscription.level {
        return Err(FeedError::UnknownLevel(level));
    }
    let (out, feed) = mpsc::channel(PARTS);
    // Holds no member: that must be able to close its log.
    let source = Source {
        states: member.states(),
        recent: Arc::clone(recent),
        out,
    };
    tokio::spawn(source.run(subscription));
    Ok(feed)
}

struct Source {
    states: watch::Receiver<Arc<State>>,
    recent: Arc<RecentEntries>,
    out: mpsc::Sender<Bytes>,
}

impl Source {
    /// Sends until the replica has gone, the member has stopped, or sending takes too long.
    async fn run(mut self, subscription: Subscription) {
        let _reader = self.recent.read_by(subscription.level);
        let mut sent = subscription.after;
        // Until the replica has caught up.
        let mut hold = Some(self.recent.hold());
        loop {
            // Seen before the entries are read: one that comes later is followed by a change.
            self.states.mark_unchanged();
            let rows = sent.and_then(|sent| self.recent.after(sent, PART));
            let sending = match (sent, rows) {
                (Some(at), Some(rows)) if !rows.is_empty() => {
                    sent = Some(LogIndex(at.0 + rows.len() as u64));
                    timeout(STALLED, self.out.send(entries(&rows))).await
                }
                (Some(_), Some(_)) => {
                    hold = None;
                    tokio::select! {
                        changed = self.states.changed() => if changed.is_err() {
                            return;
                        },
                        () = self.out.closed() => return,
                    }
                    continue;
                }
                _ => {
                    if hold.is_none() {
                        hold = Some(self.recent.hold());
                    }
                    let Some(applied) = self.send_state().await else {
                        return;
                    };
                    sent = Some(applied);
                    continue;
                }
            };
            if !matches!(sending, Ok(Ok(()))) {
                return;
            }
        }
    }

    /// Sends all of the state, and gives the entry that it goes up to.
    async fn send_state(&self) -> Option<LogIndex> {
        // The frame's first byte precedes the measuring, which the replica would otherwise take for lag.
        let kind = self.out.send(Bytes::from_static(&[STATE]));
        timeout(STALLED, kind).await.ok()?.ok()?;
        let (state, out) = (self.states.borrow().clone(), self.out.clone());
        let sent = tokio::task::spawn_blocking(move || {
            let mut length = Length(0);
            let written = crate::state::encode_into(&state, &mut length);
            written.map_err(|error| error.to_string())?;
            let mut writer = BufWriter::with_capacity(PART, Parts(out));
            writer
                .write_all(&length.0.to_le_bytes())
                .map_err(|error| error.to_string())?;
            let written = crate::state::encode_into(&state, &mut writer);
            written.map_err(|error| error.to_string())?;
            writer.flush().map_err(|error| error.to_string())?;
            Ok::<_, String>(state.applied)
        });
        match sent.await {
            Ok(Ok(applied)) => Some(applied),
            Ok(Err(error)) => {
                tracing::debug!(error, "state transfer to a replica did not complete");
                None
            }
            Err(error) => {
                tracing::error!(%error, "failed to send the state to a replica");
                None
            }
        }
    }
}

fn entries(rows: &[Arc<[u8]>]) -> Bytes {
    let length = rows.iter().map(|row| 4 + row.len()).sum::<usize>();
    let mut frame = Vec::with_capacity(HEAD + length);
    frame.push(ENTRIES);
    frame.extend_from_slice(&(length as u64).to_le_bytes());
    for row in rows {
        // A row has 1 GiB at most.
        let length = u32::try_from(row.len()).unwrap_or(u32::MAX);
        frame.extend_from_slice(&length.to_le_bytes());
        frame.extend_from_slice(row);
    }
    frame.into()
}

/// Counts what is written.
struct Length(u64);

impl Write for Length {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Sends what is written to a replica. Each write waits until there is room.
struct Parts(mpsc::Sender<Bytes>);

impl Write for Parts {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let part = Bytes::copy_from_slice(bytes);
        let sending = async { timeout(STALLED, self.0.send(part)).await };
        match tokio::runtime::Handle::current().block_on(sending) {
            Ok(Ok(())) => Ok(bytes.len()),
            Ok(Err(_)) | Err(_) => Err(io::ErrorKind::BrokenPipe.into()),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
