//! The raft member: the only directory that names openraft types. Everything above it sees
//! [`Member`], commands and applied state.

mod compaction;
mod config;
mod covered_log;
mod disk;
mod durable_file;
mod election;
mod entry;
mod handover;
mod leadership;
mod log_file;
mod log_store;
mod member;
mod membership;
mod network;
mod outgoing;
mod recent;
mod reserve;
mod restore;
mod snapshot;
mod snapshot_file;
mod state_machine;
mod wire;
mod writer;

#[cfg(test)]
mod simulation;
#[cfg(test)]
mod tests;

pub(crate) use durable_file::write_durably;
pub(crate) use member::{Member, MemberOptions};
use network::Peers;
pub(crate) use recent::RecentEntries;
pub(crate) use reserve::Reserve;
pub(crate) use restore::{recover, restore};
pub(crate) use snapshot_file::SnapshotFile;
pub(crate) use state_machine::apply_row;

use openraft::{
    BasicNode, Entry, LogId, SnapshotMeta, StorageError, StorageIOError, StoredMembership,
};
use serde::{Deserialize, Serialize};

use crate::codec::CodecError;
use crate::command::{Outcome, Stamped};
use crate::model::UnknownLevel;

openraft::declare_raft_types!(
    /// The types that openraft works with.
    pub(crate) TypeConfig:
        D = Stamped,
        R = Reply,
        NodeId = u64,
        Node = BasicNode,
        Entry = Entry<TypeConfig>,
        SnapshotData = SnapshotFile,
);

/// Outcome of applying an entry; `None` for raft's own entries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Reply(pub(crate) Option<Outcome>);

type RaftLogId = LogId<u64>;
type RaftVote = openraft::Vote<u64>;
type RaftMembership = StoredMembership<u64, BasicNode>;
type RaftSnapshotMeta = SnapshotMeta<u64, BasicNode>;
type RaftStorageError = StorageError<u64>;
type RaftIoError = StorageIOError<u64>;
type Raft = openraft::Raft<TypeConfig>;
type RaftMetrics = openraft::RaftMetrics<u64, BasicNode>;

/// Why stored bytes cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    /// Another process has the log.
    #[error("the Raft log is in use by another process")]
    InUse,
    /// The database returned an error.
    #[error("failed to access the Raft log: {0}")]
    Database(String),
    /// The writer gave up after an earlier error, or was closed.
    #[error("the Raft log no longer accepts writes: {0}")]
    Closed(String),
    /// A file could not be read or written.
    #[error("failed to access `{path}`: {source}")]
    Io {
        /// Where.
        path: String,
        /// Why.
        source: std::io::Error,
    },
    /// A snapshot is not what was recorded of it.
    #[error("snapshot `{path}` is corrupt: {reason}")]
    DamagedSnapshot {
        /// Where.
        path: String,
        /// What is wrong.
        reason: String,
    },
    /// A later build wrote the log or the snapshot.
    #[error(transparent)]
    UnknownLevel(#[from] UnknownLevel),
    /// Stored bytes are not a value.
    #[error("a stored value is corrupt: {0}")]
    Codec(#[source] CodecError),
}

impl From<CodecError> for StoreError {
    fn from(error: CodecError) -> Self {
        match error {
            CodecError::UnknownLevel(level) => Self::UnknownLevel(level),
            other => Self::Codec(other),
        }
    }
}

impl StoreError {
    /// Whether the disk, or the user's share of it, is full.
    fn is_full(&self) -> bool {
        matches!(self, Self::Io { source, .. } if reserve::is_full(source))
    }

    fn io(path: &std::path::Path, source: std::io::Error) -> Self {
        Self::Io {
            path: path.display().to_string(),
            source,
        }
    }

    fn damaged(path: &std::path::Path, reason: &str) -> Self {
        Self::DamagedSnapshot {
            path: path.display().to_string(),
            reason: reason.to_owned(),
        }
    }
}
