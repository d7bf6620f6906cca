//! Files of ended renders that are not kept any more. Each render is cleaned once, in the order
//! in which they ended; up to when that is done is kept in the store, so that neither a restart
//! nor another leader begins with all of them again.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use cluster::State;
use cluster::model::{LogTime, ObjectKey};
use cluster::state::Job;
use futures::stream::{self, StreamExt as _, TryStreamExt as _};

use super::before;
use crate::store::job_objects::JobObject;
use crate::store::{ObjectStore, StoreError, keys};

/// Renders that are cleaned at one time.
const AT_ONCE: usize = 8;

/// Renders after which it is stored how far the cleaning is.
const BATCH: usize = 256;

/// After a restart the renders that ended in so many milliseconds before are cleaned once more: an
/// attempt that was given up may have left a file after its render was cleaned.
const AGAIN: u64 = 3_600_000;

/// Which files of a render.
#[derive(Debug, Clone, Copy)]
pub(super) enum Files {
    /// What attempts left, without what the render's record names.
    Working,
    /// What clients were given links to. The edge gives none any more by the same reckoning.
    Finished,
}

/// Cleans ended renders of one kind of files.
#[derive(Debug)]
pub(super) struct EndedRenders {
    files: Files,
    /// How long after its end a render keeps them.
    age: Duration,
    /// Renders that ended before this are clean. `None`: not read from the store yet.
    clean_before: Option<LogTime>,
}

impl EndedRenders {
    pub(super) fn new(files: Files, age: Duration) -> Self {
        Self {
            files,
            age,
            clean_before: None,
        }
    }

    /// Cleans what is due and was not cleaned before.
    pub(super) async fn clean(
        &mut self,
        store: &dyn ObjectStore,
        state: &State,
        now: LogTime,
    ) -> Result<(), StoreError> {
        let from = match self.clean_before {
            Some(time) => time,
            None => self.stored(store).await?.minus_millis(AGAIN),
        };
        // Beside a store that is older than the log, the mark can be later than all that ended.
        let from = from.min(state.now);
        let due = before(now, self.age);
        let ended_at = |job: &Job| job.finished_at.filter(|at| (from..due).contains(at));
        let ended = state.jobs.values();
        let mut ended: Vec<(LogTime, Arc<Job>)> = ended
            .filter_map(|job| Some((ended_at(job)?, Arc::clone(job))))
            .collect();
        ended.sort_unstable_by_key(|(at, job)| (*at, job.id));
        let files = self.files;
        for batch in ended.chunks(BATCH) {
            let jobs: Vec<_> = batch.iter().map(|(_, job)| Arc::clone(job)).collect();
            stream::iter(jobs)
                .map(|job| async move { files.remove(store, &job).await })
                .buffer_unordered(AT_ONCE)
                .try_collect::<()>()
                .await?;
            if let Some((last, _)) = batch.last() {
                self.clean_before = Some(*last);
                let time = last.0.to_string();
                store.put(self.key(), time.into()).await?;
            }
        }
        // Renders that end from now on end at the log's time or later.
        self.clean_before = Some(due.min(state.now).max(from));
        Ok(())
    }

    fn key(&self) -> ObjectKey {
        keys::cleaned(match self.files {
            Files::Working => "working",
            Files::Finished => "finished",
        })
    }

    async fn stored(&self, store: &dyn ObjectStore) -> Result<LogTime, StoreError> {
        let text = match store.get(&self.key()).await {
            Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
            Err(StoreError::NotFound(_)) => String::new(),
            Err(error) => return Err(error),
        };
        Ok(LogTime(text.parse().unwrap_or(0)))
    }
}

impl Files {
    async fn remove(self, store: &dyn ObjectStore, job: &Job) -> Result<(), StoreError> {
        match self {
            Self::Working => remove_working_files(store, job).await,
            Self::Finished => {
                for key in artifact_keys(job) {
                    store.delete(key).await?;
                }
                Ok(())
            }
        }
    }
}

/// Removes what the attempts of an ended render left, without the request, the markers and what its
/// record names: files of joins whose report came too late go too.
pub(super) async fn remove_working_files(
    store: &dyn ObjectStore,
    job: &Job,
) -> Result<(), StoreError> {
    let (joins, findings) = (keys::join_prefix(job.id), keys::findings_prefix(job.id));
    let named: BTreeSet<&ObjectKey> = artifact_keys(job)
        .chain(job.findings.iter().map(|object| &object.key))
        .collect();
    let mut directories = BTreeSet::new();
    for left in store.list(&keys::job_prefix(job.id)).await? {
        if JobObject::of(job.id, &left.key) == JobObject::Marker {
            continue;
        }
        let Some(directory) = keys::directory_in_job(&left.key) else {
            continue;
        };
        // A standalone task's artifact is the output of its prepare.
        let has_named = named.iter().any(|key| key.0.starts_with(directory));
        if directory != joins && directory != findings && !has_named {
            directories.insert(directory.to_owned());
        } else if !named.contains(&left.key) {
            store.delete(&left.key).await?;
        }
    }
    for directory in directories {
        store.delete_prefix(&directory).await?;
    }
    Ok(())
}

/// An ended render's artifact never changes.
fn artifact_keys(job: &Job) -> impl Iterator<Item = &ObjectKey> {
    let objects = job
        .artifact
        .iter()
        .flat_map(|artifact| std::iter::once(&artifact.object).chain(&artifact.thumbnail));
    objects.map(|object| &object.key)
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use cluster::command::Command;
    use cluster::model::{Artifact, Epoch, FrameRate, JobId, TaskKind};

    use super::super::tests::{apply_at, submission};
    use super::*;
    use crate::store::LocalStore;

    const DAY: u64 = 86_400_000;

    /// A render that ended at this time.
    fn ended(state: &mut State, job: JobId, at: u64) {
        apply_at(state, at, Command::SubmitJob(submission(job, "w")));
        let cancel = Command::CancelJob {
            job,
            workspace: "w".to_owned(),
        };
        apply_at(state, at, cancel);
    }

    #[tokio::test]
    async fn a_transcript_outlives_the_working_files_beside_it() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let mut state = State::default();
        ended(&mut state, JobId(1), DAY);
        let mut job = Job::clone(&state.jobs[&JobId(1)]);
        let [transcript, audio] = ["json", "pcm"]
            .map(|extension| keys::attempt(job.id, TaskKind::Prepare, Epoch(1), extension));
        store.put(audio.clone(), Bytes::from("x")).await.unwrap();
        job.artifact = Some(Artifact {
            object: store
                .put(transcript.clone(), Bytes::from("{}"))
                .await
                .unwrap(),
            filename: String::new(),
            content_type: String::new(),
            width: 0,
            height: 0,
            frames: 1,
            rate: FrameRate::new(1000, 1).unwrap(),
            thumbnail: None,
            join_millis: 0,
        });
        remove_working_files(&store, &job).await.unwrap();
        assert_eq!(store.head(&transcript).await.unwrap(), Some(2));
        assert_eq!(store.head(&audio).await.unwrap(), None);
    }

    #[tokio::test]
    async fn a_render_is_cleaned_once_also_over_restarts() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let mut state = State::default();
        let (first, second) = (JobId(1), JobId(2));
        let segment = |job| keys::attempt(job, TaskKind::Segment(70), Epoch(1), "mp4");
        let new = || EndedRenders::new(Files::Working, Duration::from_secs(3600));

        ended(&mut state, first, DAY);
        let left = segment(first);
        store.put(left.clone(), Bytes::from("x")).await.unwrap();
        let mut renders = new();
        let now = LogTime(DAY + 3_600_000);
        renders.clean(&store, &state, now).await.unwrap();
        assert!(store.head(&left).await.unwrap().is_some(), "not due");
        let now = LogTime(2 * DAY);
        renders.clean(&store, &state, now).await.unwrap();
        assert_eq!(store.head(&left).await.unwrap(), None);

        ended(&mut state, second, 3 * DAY);
        let left = segment(second);
        store.put(left.clone(), Bytes::from("x")).await.unwrap();
        let now = LogTime(4 * DAY);
        renders.clean(&store, &state, now).await.unwrap();
        assert_eq!(store.head(&left).await.unwrap(), None);

        let late = segment(first);
        store.put(late.clone(), Bytes::from("x")).await.unwrap();
        for mut renders in [renders, new()] {
            renders.clean(&store, &state, now).await.unwrap();
            let is_left = store.head(&late).await.unwrap().is_some();
            assert!(is_left, "the first render was cleaned again");
        }
    }
}
