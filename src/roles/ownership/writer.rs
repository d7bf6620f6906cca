//! The leader as the store's only writer: it writes the heartbeat, and restarts the hold when it finds a beat that is not
//! from its own log.

use std::path::PathBuf;
use std::time::Duration;

use cluster::coordinator::Coordinator;
use cluster::model::ObjectKey;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::heartbeat::{Beat, directory_id};
use super::rollback::LostLog;
use super::takeover::SILENCE;
use super::{Standing, read_number};
use crate::settings::Settings;
use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, StoreError, keys};
use crate::telemetry::metrics::operations as metrics;

/// How often the hold restarts while a second writer runs, so that it also covers a restart of this process.
const RENEWAL: Duration = Duration::from_secs(60);

pub(super) struct Writer {
    pub(super) coordinator: Coordinator,
    directory: String,
    /// The file with the directory ID of the last second writer, so that a restart does not mistake its log for a lost one.
    second_writer_file: PathBuf,
    progress: Mutex<Progress>,
    failures: Sweep,
}

#[derive(Default)]
struct Progress {
    has_read: bool,
    has_written: bool,
    /// The newest beat that was checked or written.
    known: Option<Beat>,
    /// A beat whose write has no outcome yet. It is retried unchanged, so that a late arrival is recognised.
    pending: Option<Beat>,
    second_writer: Option<SecondWriter>,
    /// What a check has found that the state lacks.
    lost_log: Option<LostLog>,
}

#[derive(Clone, Copy)]
struct SecondWriter {
    last_seen: Instant,
    hold_restarted: Instant,
}

impl Progress {
    fn is_foreign(&self, beat: &Beat) -> bool {
        let is_new = |known: &Beat| beat != known && beat.sequence >= known.sequence;
        self.known.as_ref().is_none_or(is_new) && self.pending.as_ref() != Some(beat)
    }
}

impl Writer {
    pub(super) fn new(coordinator: Coordinator, settings: &Settings) -> Self {
        Self {
            coordinator,
            directory: directory_id(&settings.data_dir),
            second_writer_file: settings.data_dir.join("raft/second-writer-v1"),
            progress: Mutex::default(),
            failures: Sweep::new("heartbeat"),
        }
    }

    fn cluster(&self) -> &str {
        &self.coordinator.identity().cluster_id
    }

    /// Compares the heartbeat of a marked store with the state. A call that fails or is dropped is repeated by the next.
    pub(super) async fn check(&self, store: &dyn ObjectStore) -> Result<Standing, StoreError> {
        if !self.coordinator.leads() {
            metrics::store_mismatch("second_writer", false);
            return Ok(Standing::Marked);
        }
        let cluster = self.cluster();
        let mut progress = self.progress.lock().await;
        let newest = Beat::newest(store, cluster, progress.known.as_ref()).await?;
        let foreign = newest.as_ref().filter(|beat| progress.is_foreign(beat));
        let mut index = None;
        if !progress.has_read {
            index = read_number(store, &keys::heartbeat(cluster)).await?;
        }
        if foreign.is_some() || index.is_some() {
            // After the heartbeat, so that a state without a gap is at least as new.
            let state = self.coordinator.read().await.ok();
            let Some((state, term)) = state.zip(self.coordinator.term()) else {
                return Ok(Standing::Unconfirmed);
            };
            let node = self.coordinator.identity().node_id;
            if let Some(beat) = foreign
                && progress.has_read
                && !beat.is_of_predecessor(term, node)
            {
                let seen = self.note_second_writer(store, beat, progress.second_writer);
                progress.second_writer = Some(seen.await?);
            } else if index > Some(state.applied.0)
                || foreign.is_some_and(|beat| beat.is_ahead_of(&state))
            {
                self.restart_hold(store).await?;
                if !foreign.is_some_and(|beat| self.is_of_second_writer(beat)) {
                    progress.lost_log = Some(LostLog::new(&state, foreign));
                }
                tracing::warn!(
                    applied = state.applied.0,
                    "this data directory is older than the object store. Only a sole coordinator repeats the lost \
                     revocations and suspensions by itself. To repeat all acts, stop the servers, run `framelane \
                     cluster backup FILE --from-disk`, and then `framelane cluster restore FILE --replace`; or \
                     restore a newer backup"
                );
            }
        }
        progress.has_read = true;
        if progress.known != newest {
            progress.known = newest;
            progress.pending = None;
        }
        if progress
            .second_writer
            .is_some_and(|other| other.last_seen.elapsed() >= SILENCE)
        {
            self.restart_hold(store).await?;
            progress.second_writer = None;
            tracing::warn!("the second writer has stopped: its files stay for retention.orphans");
        }
        metrics::store_mismatch("second_writer", progress.second_writer.is_some());
        Ok(match progress.second_writer {
            Some(_) => Standing::Contested,
            None => Standing::Marked,
        })
    }

    /// The log that the checks so far have found to be lost.
    pub(super) async fn take_lost_log(&self) -> Option<LostLog> {
        self.progress.lock().await.lost_log.take()
    }

    fn is_of_second_writer(&self, beat: &Beat) -> bool {
        std::fs::read_to_string(&self.second_writer_file).is_ok_and(|id| id == beat.directory)
    }

    async fn note_second_writer(
        &self,
        store: &dyn ObjectStore,
        beat: &Beat,
        earlier: Option<SecondWriter>,
    ) -> Result<SecondWriter, StoreError> {
        let now = Instant::now();
        if let Some(earlier) = earlier.filter(|earlier| earlier.hold_restarted.elapsed() < RENEWAL)
        {
            return Ok(SecondWriter {
                last_seen: now,
                ..earlier
            });
        }
        self.restart_hold(store).await?;
        // A resumed snapshot finds beats with its own ID.
        if beat.directory != self.directory
            && let Err(error) = std::fs::write(&self.second_writer_file, &beat.directory)
        {
            tracing::error!(%error, "failed to write `{}`", self.second_writer_file.display());
        }
        tracing::error!(
            host = beat.host,
            "a second writer has used the object store with a copy of this state, so deletions wait. If it is a \
             clone, stop it. If this server was resumed from a snapshot, keys that were revoked since work again: \
             stop it, and restore the newest backup, or one made with --from-disk"
        );
        Ok(SecondWriter {
            last_seen: now,
            hold_restarted: now,
        })
    }

    /// A touch needs no space on a full disk.
    async fn restart_hold(&self, store: &dyn ObjectStore) -> Result<(), StoreError> {
        store.touch(&keys::cluster(self.cluster())).await
    }

    /// Writes the next beat, if this process leads and has checked the previous one.
    pub(super) async fn beat(&self, store: &dyn ObjectStore) {
        let mut progress = self.progress.lock().await;
        let Some(term) = self.coordinator.term().filter(|_| progress.has_read) else {
            return;
        };
        let state = self.coordinator.state();
        let next = Beat {
            version: Beat::VERSION,
            sequence: progress.known.as_ref().map_or(0, Beat::next_sequence),
            applied: state.applied,
            time: state.now,
            term,
            node: self.coordinator.identity().node_id,
            directory: self.directory.clone(),
            host: crate::roles::machine_name(),
        };
        let beat = progress.pending.get_or_insert(next).clone();
        let is_index_due =
            !progress.has_written || beat.sequence.is_multiple_of(keys::ROTATED_KEYS);
        // Deletions do not wait for a write that hangs.
        drop(progress);
        // First, because an index that is newer than every beat shows a writer of version 0.1.3.
        if is_index_due {
            self.write(
                store,
                keys::heartbeat(self.cluster()),
                state.applied.to_string(),
            )
            .await;
        }
        let key = keys::beat(self.cluster(), beat.sequence);
        if self
            .write(store, key, serde_json::json!(beat).to_string())
            .await
        {
            let mut progress = self.progress.lock().await;
            progress.has_written = true;
            if progress.pending.as_ref() == Some(&beat) {
                progress.known = progress.pending.take();
            }
        }
    }

    /// Returns whether the write succeeded, and reports it if not.
    async fn write(&self, store: &dyn ObjectStore, key: ObjectKey, content: String) -> bool {
        let written = super::in_time(store.put(key.clone(), content.into())).await;
        written
            .map_err(|error| self.failures.report("write", &key, error))
            .is_ok()
    }
}
