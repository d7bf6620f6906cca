//! The leader's heartbeat, which shows whether another copy of the state has used the store.
//!
//! Beats are numbered, and rotate over a ring of keys. Every writer continues from the newest, so two reads show whether
//! anyone else has written: that of the last known beat, and that of the key after it.

use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use cluster::State;
use cluster::model::{LogIndex, LogTime, NodeId, ObjectKey};
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};

use super::read_text;
use crate::store::{ObjectStore, StoreError, keys};

/// The content of a [`keys::beat`], as JSON. This is a stored format.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Beat {
    pub(super) version: u32,
    pub(super) sequence: u64,
    pub(super) applied: LogIndex,
    /// The log time at `applied`.
    pub(super) time: LogTime,
    pub(super) term: u64,
    pub(super) node: NodeId,
    /// The writer's [`directory_id`].
    pub(super) directory: String,
    /// The writer's hostname, for messages.
    pub(super) host: String,
}

impl Beat {
    pub(super) const VERSION: u32 = 2;

    pub(super) async fn read(
        store: &dyn ObjectStore,
        key: &ObjectKey,
    ) -> Result<Option<Self>, StoreError> {
        let text = read_text(store, key).await?;
        Ok(text.and_then(|text| serde_json::from_str(&text).ok()))
    }

    /// The newest beat of `cluster`, which is probably `known`.
    pub(super) async fn newest(
        store: &dyn ObjectStore,
        cluster: &str,
        known: Option<&Self>,
    ) -> Result<Option<Self>, StoreError> {
        let read =
            |sequence: u64| async move { Self::read(store, &keys::beat(cluster, sequence)).await };
        if let Some(known) = known {
            let (current, next) =
                tokio::try_join!(read(known.sequence), read(known.next_sequence()))?;
            if current.as_ref() == Some(known)
                && next.is_none_or(|next| next.sequence < known.sequence)
            {
                return Ok(current);
            }
        }
        let beats = Self::read_all(store, cluster).await?;
        Ok(beats.into_iter().max_by_key(|beat| beat.sequence))
    }

    /// Whether `store` has a beat from before the cluster's marker was last seen in it. A leader sees the marker before
    /// each beat, so that is any beat with a successor. A single one may have been on its way when a mount vanished.
    pub(super) async fn vouches_for(
        store: &dyn ObjectStore,
        cluster: &str,
    ) -> Result<bool, StoreError> {
        let beats = Self::read_all(store, cluster).await?;
        let sequences: BTreeSet<u64> = beats.iter().map(|beat| beat.sequence).collect();
        Ok(beats
            .iter()
            .any(|beat| sequences.contains(&beat.next_sequence())))
    }

    async fn read_all(store: &dyn ObjectStore, cluster: &str) -> Result<Vec<Self>, StoreError> {
        let read =
            |sequence: u64| async move { Self::read(store, &keys::beat(cluster, sequence)).await };
        let beats = try_join_all((0..keys::ROTATED_KEYS).map(read)).await?;
        Ok(beats.into_iter().flatten().collect())
    }

    pub(super) fn next_sequence(&self) -> u64 {
        self.sequence.saturating_add(1)
    }

    /// Whether its writer had entries that `state` lacks. A start can add an entry without advancing the time.
    pub(super) fn is_ahead_of(&self, state: &State) -> bool {
        self.applied > state.applied || self.time > state.now
    }

    /// Whether it can be a late write of a leader before `node`, which leads in `term`. openraft orders the leaders of
    /// one term by their IDs.
    pub(super) fn is_of_predecessor(&self, term: u64, node: NodeId) -> bool {
        self.node != node && (self.term, self.node) < (term, node)
    }
}

/// Identifies a data directory within one boot of one machine. Whoever holds its lock knows that an earlier writer with
/// this ID has ended. Without `/proc`, the ID equals no other.
pub(super) fn directory_id(data_dir: &Path) -> String {
    let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id");
    match (boot, std::fs::metadata(data_dir.join("raft"))) {
        (Ok(boot), Ok(raft)) => format!("{}:{}:{}", boot.trim(), raft.dev(), raft.ino()),
        _ => rand::random::<u128>().to_string(),
    }
}
