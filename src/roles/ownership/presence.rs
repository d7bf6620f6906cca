//! Whether a store without the cluster's marker is the right one, or an empty mount point or a wrong prefix.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use anyhow::ensure;
use cluster::State;
use cluster::model::{AssetKind, LogTime, ObjectKey};
use futures::future::try_join_all;
use ulid::Ulid;

use super::heartbeat::Beat;
use crate::roles::{ClusterLog, storage};
use crate::settings::Settings;
use crate::store::{ObjectStore, StoreError, keys};
use crate::telemetry::metrics::operations as metrics;

/// The sample has so many of the oldest and of the newest files of each kind.
const SAMPLE_ENDS: usize = 4;

const ANY_TIME: LogTime = LogTime(u64::MAX);

/// What a server knows of its store's presence.
pub(super) struct Presence {
    log: ClusterLog,
    /// The log time when the marker was last seen. Later files may have been written to the wrong store.
    marked_at: AtomicU64,
    is_missing: AtomicBool,
}

impl Presence {
    pub(super) fn new(log: ClusterLog) -> Self {
        Self {
            log,
            marked_at: AtomicU64::new(ANY_TIME.0),
            is_missing: AtomicBool::new(false),
        }
    }

    /// The result of the last check.
    pub(super) fn is_missing(&self) -> bool {
        self.is_missing.load(Ordering::Relaxed)
    }

    pub(super) fn note_marker(&self) {
        self.marked_at
            .store(self.log.state().now.0, Ordering::Relaxed);
        self.publish(false);
    }

    /// Whether `store`, which has no marker, also lacks the state's files and the heartbeats of `cluster`. A bucket's
    /// expiry rule leaves only those.
    pub(super) async fn lacks_files(
        &self,
        store: &dyn ObjectStore,
        cluster: &str,
    ) -> Result<bool, StoreError> {
        let state = self.log.state();
        let mut files = sample(&state, LogTime(self.marked_at.load(Ordering::Relaxed)));
        if files.is_empty() {
            files = sample(&state, ANY_TIME);
        }
        let lacks_sample = if files.is_empty() {
            // The last record may have expired during the outage.
            self.is_missing()
        } else {
            let heads: Vec<_> = files.iter().map(|key| store.head(key)).collect();
            try_join_all(heads).await?.iter().all(Option::is_none)
        };
        let is_missing = lacks_sample && !Beat::vouches_for(store, cluster).await?;
        self.publish(is_missing);
        Ok(is_missing)
    }

    fn publish(&self, is_missing: bool) {
        if self.is_missing.swap(is_missing, Ordering::Relaxed) == is_missing {
            return;
        }
        metrics::store_mismatch("missing", is_missing);
        if is_missing {
            tracing::error!("{}", crate::store::Outage::Missing);
        } else {
            tracing::info!("the object store has the cluster's files again");
        }
    }
}

/// Some files that last as long as their records, and were written by `time`.
fn sample(state: &State, time: LogTime) -> Vec<ObjectKey> {
    fn ends<'a>(mut files: impl DoubleEndedIterator<Item = &'a ObjectKey>) -> Vec<ObjectKey> {
        let mut ends: Vec<ObjectKey> = files.by_ref().take(SAMPLE_ENDS).cloned().collect();
        ends.extend(files.rev().take(SAMPLE_ENDS).cloned());
        ends
    }
    let is_open = |workspace: &str| !state.workspace_status(workspace).is_closed();
    let requests = state
        .jobs
        .values()
        .filter(|job| job.submitted_at <= time && !job.is_transfer())
        .filter(|job| is_open(&job.workspace) && !state.is_purged(job.id))
        .map(|job| &job.request.key);
    let sources = state
        .assets
        .values()
        .filter(|asset| asset.settled_at <= Some(time) && asset.id().kind != AssetKind::Probe)
        .filter(|asset| is_open(&asset.new.workspace))
        .filter_map(|asset| Some(&asset.ingested.as_ref()?.object.key));
    let documents: Vec<&ObjectKey> = state
        .library
        .objects()
        .filter(|(workspace, _)| is_open(workspace))
        .map(|(_, object)| &object.key)
        .filter(|key| keys::ulid_of(key).is_some_and(|ulid| Ulid(ulid).timestamp_ms() <= time.0))
        .collect();
    [ends(requests), ends(sources), ends(documents.into_iter())].concat()
}

pub(super) fn reason(place: &str) -> String {
    format!(
        "the object store `{place}` has neither this cluster's marker nor its files: check the mount and storage.url. \
         If the store is really lost, stop all servers, run `framelane cluster backup NEW --from-disk`, and then \
         `framelane cluster restore FILE --replace`: first with the last backup, if you have one, for its projects, \
         and then with NEW"
    )
}

/// Fails if the store's directory is absent or empty although `state` names files. Opening the store would create
/// directories in the way of the real one.
pub(crate) fn ensure_directory(settings: &Settings, state: &State) -> anyhow::Result<()> {
    let is_empty = || match settings.objects_dir().read_dir() {
        Ok(mut entries) => entries.next().is_none(),
        Err(error) => error.kind() == std::io::ErrorKind::NotFound,
    };
    ensure!(
        settings.bucket().is_some() || !is_empty() || sample(state, ANY_TIME).is_empty(),
        reason(&storage::place(settings))
    );
    Ok(())
}
