//! Expired files of ended renders. Each render is cleaned once. The store has the time before which all are clean, so
//! that neither a restart nor another leader starts from the beginning.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cluster::State;
use cluster::model::{JobId, LogTime, ObjectKey};
use cluster::state::Job;

use crate::roles::ownership::Hold;
use crate::store::job_objects::JobObject;
use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, StoreError, fail_fast, keys};
use crate::telemetry::metrics::operations::deletion_overdue;

/// Renders after which it is stored how far the cleaning is.
const BATCH: usize = 4096;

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

/// How far a render was cleaned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cleaned {
    Wholly,
    ExceptHeld,
}

/// Cleans ended renders of one kind of files.
#[derive(Debug)]
pub(super) struct EndedRenders {
    files: Files,
    /// Renders that ended before this are clean, `pending` or `held`. `None`: not read from the store yet.
    selected_before: Option<LogTime>,
    /// The renders that are due and not clean yet, by their end.
    pending: BTreeSet<(LogTime, JobId)>,
    /// Those that have inherited files left, until the hold ends.
    held: BTreeSet<(LogTime, JobId)>,
    sweep: Sweep,
}

impl EndedRenders {
    pub(super) fn new(files: Files) -> Self {
        Self {
            files,
            selected_before: None,
            pending: BTreeSet::new(),
            held: BTreeSet::new(),
            sweep: Sweep::new("retention"),
        }
    }

    /// Leaves the pending renders, and their gauge, to another leader.
    pub(super) fn stand_by(&mut self) {
        self.selected_before = None;
        self.pending.clear();
        self.held.clear();
        deletion_overdue(self.files.name(), Duration::ZERO);
    }

    /// Cleans the renders that ended before `due` and were not cleaned yet. For its output, a render ends with its delivery.
    pub(super) async fn clean(
        &mut self,
        store: &dyn ObjectStore,
        state: &State,
        due: LogTime,
        hold: Option<Hold>,
    ) -> Result<(), StoreError> {
        let from = match self.selected_before {
            Some(time) => time,
            None => self.stored(store).await?.minus_millis(AGAIN),
        };
        // Beside a store that is older than the log, the mark can be later than all that ended.
        let from = from.min(state.now);
        let times = from..due.max(from);
        self.pending.extend(match self.files {
            Files::Working => state.finished_within(times),
            Files::Finished => state.outputs_within(times),
        });
        if hold.is_none() {
            self.pending.append(&mut self.held);
        }
        // Renders that end from now on end at the log's time or later.
        let selected_before = due.min(state.now).max(from);
        self.selected_before = Some(selected_before);
        // The retention may have grown since they were selected.
        let pending: Vec<_> = self.pending.range(..(due, JobId(0))).copied().collect();
        for batch in pending.chunks(BATCH) {
            let jobs: Vec<JobId> = batch.iter().map(|(_, job)| *job).collect();
            let cleaned = self
                .files
                .remove(&self.sweep, store, state, jobs, hold)
                .await;
            for entry @ (_, job) in batch {
                if cleaned.contains_key(job) {
                    self.pending.remove(entry);
                }
                if cleaned.get(job) == Some(&Cleaned::ExceptHeld) {
                    self.held.insert(*entry);
                }
            }
            let oldest = self.pending.first().map(|(at, _)| *at);
            let overdue = oldest.map_or(0, |at| due.millis_since(at));
            deletion_overdue(self.files.name(), Duration::from_millis(overdue));
            let unclean = oldest
                .into_iter()
                .chain(self.held.first().map(|(at, _)| *at));
            let clean_before = unclean.fold(selected_before, Ord::min).0.to_string();
            if !cleaned.is_empty()
                && let Err(error) = fail_fast(store).put(self.key(), clean_before.into()).await
            {
                self.sweep.report("write", &self.key(), error);
            }
        }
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
    fn name(self) -> &'static str {
        match self {
            Self::Working => "working_files",
            Self::Finished => "outputs",
        }
    }

    /// Removes these files of `jobs`, and returns the jobs for which that succeeded.
    pub(super) async fn remove(
        self,
        sweep: &Sweep,
        store: &dyn ObjectStore,
        state: &State,
        jobs: Vec<JobId>,
        hold: Option<Hold>,
    ) -> BTreeMap<JobId, Cleaned> {
        let store = fail_fast(store);
        let remove = |id: JobId| async move {
            // The files of an expired record are orphans.
            let Some(job) = state.jobs.get(&id) else {
                return Ok(Cleaned::Wholly);
            };
            match self {
                Self::Working => remove_working_files(store, job, hold).await,
                Self::Finished => {
                    let outputs: Vec<_> = artifact_keys(job).collect();
                    store.delete_all(&outputs).await.map(|()| Cleaned::Wholly)
                }
            }
        };
        sweep.each("expire", jobs, remove).await
    }
}

/// Removes what the attempts of an ended render left, without the request, the markers and what its
/// record names: files of joins whose report came too late go too, unless they are held. A render that was
/// unfinished in a backup may have been completed after it.
async fn remove_working_files(
    store: &dyn ObjectStore,
    job: &Job,
    hold: Option<Hold>,
) -> Result<Cleaned, StoreError> {
    let named: BTreeSet<ObjectKey> = artifact_keys(job)
        .chain(job.findings.iter().map(|object| object.key.clone()))
        .collect();
    let results = [keys::join_prefix(job.id), keys::findings_prefix(job.id)];
    let mut cleaned = Cleaned::Wholly;
    let mut working = Vec::new();
    for object in store.list(&keys::job_prefix(job.id)).await? {
        let key = &object.key;
        if JobObject::of(job.id, key) == JobObject::Marker
            || keys::directory_in_job(key).is_none()
            || named.contains(key)
        {
            continue;
        }
        // A task's result is among the files of its attempts.
        let may_be_result =
            !job.is_render() || results.iter().any(|prefix| key.0.starts_with(prefix));
        if may_be_result && hold.is_some_and(|hold| hold.covers(&object, job.id.0)) {
            cleaned = Cleaned::ExceptHeld;
        } else {
            working.push(object.key);
        }
    }
    store.delete_all(&working).await.map(|()| cleaned)
}

/// An ended render's artifact never changes.
fn artifact_keys(job: &Job) -> impl Iterator<Item = ObjectKey> {
    let objects = job.artifact.iter().flat_map(|artifact| {
        [
            Some(artifact.object.clone()),
            artifact.thumbnail.clone(),
            keys::captions_of(&artifact.object),
        ]
    });
    objects.flatten().map(|object| object.key)
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use cluster::command::{Command, KeyedRender};
    use cluster::model::{
        Admission, Artifact, Digest, Epoch, FrameRange, FrameRate, NewRender, PlanFacts, TaskKind,
        TaskOutput,
    };

    use super::super::tests::{apply, apply_at, done, object, submission, world};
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
        remove_working_files(&store, &job, None).await.unwrap();
        assert_eq!(store.head(&transcript).await.unwrap(), Some(2));
        assert_eq!(store.head(&audio).await.unwrap(), None);
    }

    #[tokio::test]
    async fn captions_expire_with_their_output() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let mut state = State::default();
        let id = JobId(1);
        ended(&mut state, id, DAY);
        let key = keys::attempt(id, TaskKind::Join, Epoch(1), "srt");
        let captions = store.put(key, "x".into()).await.unwrap();
        let key = keys::output_with_captions(&captions, "wav");
        let mut job = Job::clone(&state.jobs[&id]);
        job.artifact = Some(Artifact {
            object: store.put(key, "y".into()).await.unwrap(),
            filename: String::new(),
            content_type: String::new(),
            width: 0,
            height: 0,
            frames: 1,
            rate: FrameRate::new(30, 1).unwrap(),
            thumbnail: None,
            join_millis: 0,
        });
        state.jobs.insert(id, job.into());
        let sweep = Sweep::new("retention");
        for (files, remaining) in [(Files::Working, 2), (Files::Finished, 0)] {
            files.remove(&sweep, &store, &state, vec![id], None).await;
            assert_eq!(store.list(keys::JOBS).await.unwrap().len(), remaining);
        }
    }

    #[tokio::test]
    async fn an_output_that_was_undelivered_when_others_expired_is_deleted_after_its_delivery() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let mut state = world();
        let id = JobId(1);
        let admission = Admission {
            submission: submission(id, "w"),
            assets: Vec::new(),
            webhook_url: None,
            has_destination: true,
        };
        let render = KeyedRender {
            new: NewRender {
                admission,
                has_remote_sources: false,
            },
            origin: None,
            renders: BTreeSet::new(),
            key: Digest([1; 32]),
            original: None,
        };
        apply(&mut state, Command::AdmitKeyed(Box::new(render)));
        let rate = FrameRate::new(30, 1).unwrap();
        let plan = TaskOutput::Plan {
            object: object(1),
            facts: PlanFacts {
                frames: 1,
                rate,
                segments: vec![FrameRange::new(0, 1).unwrap()],
                has_audio: false,
            },
        };
        done(&mut state, id, TaskKind::Prepare, plan);
        let segment = TaskOutput::Segment {
            object: object(1),
            from_cache: false,
        };
        done(&mut state, id, TaskKind::Segment(0), segment);
        let key = keys::attempt(id, TaskKind::Join, Epoch(1), "mp4");
        let artifact = Artifact {
            object: store.put(key.clone(), "x".into()).await.unwrap(),
            filename: String::new(),
            content_type: String::new(),
            width: 2,
            height: 2,
            frames: 1,
            rate,
            thumbnail: None,
            join_millis: 0,
        };
        let joined = TaskOutput::Artifact(artifact);
        done(&mut state, id, TaskKind::Join, joined);

        let mut renders = EndedRenders::new(Files::Finished);
        let mut remains = async |state: &State, due: u64| {
            let due = LogTime(due);
            renders.clean(&store, state, due, None).await.unwrap();
            store.head(&key).await.unwrap().is_some()
        };
        apply_at(&mut state, 9 * DAY, Command::ExpireUploads);
        assert!(remains(&state, 8 * DAY).await);
        let transfer = *state.active.keys().next().unwrap();
        let delivered = TaskOutput::Delivered;
        done(&mut state, transfer, TaskKind::Deliver, delivered);
        assert!(remains(&state, 9 * DAY).await);
        assert!(!remains(&state, 9 * DAY + 1).await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_render_that_fails_is_retried_alone_and_by_the_next_leader() {
        for has_new_leader in [false, true] {
            let directory = tempfile::tempdir().unwrap();
            let store = LocalStore::open(directory.path()).unwrap();
            let mut state = State::default();
            let segment = |job| keys::attempt(job, TaskKind::Segment(0), Epoch(1), "mp4");
            let stuck = JobId(1);
            ended(&mut state, stuck, DAY);
            for job in (2..32).map(JobId) {
                ended(&mut state, job, 2 * DAY);
                store.put(segment(job), "x".into()).await.unwrap();
            }
            // A file cannot be listed as a directory.
            let obstacle = ObjectKey(format!("jobs/{stuck}"));
            store.put(obstacle.clone(), "x".into()).await.unwrap();
            let mut renders = EndedRenders::new(Files::Working);
            let due = LogTime(3 * DAY);
            renders.clean(&store, &state, due, None).await.unwrap();
            assert_eq!(store.list(keys::JOBS).await.unwrap().len(), 1);
            assert_eq!(renders.pending, BTreeSet::from([(LogTime(DAY), stuck)]));

            store.delete(&obstacle).await.unwrap();
            store.put(segment(stuck), "x".into()).await.unwrap();
            if has_new_leader {
                renders.stand_by();
            }
            tokio::time::advance(Duration::from_secs(60)).await;
            renders.clean(&store, &state, due, None).await.unwrap();
            assert_eq!(store.list(keys::JOBS).await.unwrap(), []);
        }
    }

    #[tokio::test]
    async fn a_render_is_cleaned_once_also_over_restarts() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let mut state = State::default();
        let (first, second) = (JobId(1), JobId(2));
        let segment = |job| keys::attempt(job, TaskKind::Segment(70), Epoch(1), "mp4");
        let new = || EndedRenders::new(Files::Working);

        ended(&mut state, first, DAY);
        let left = segment(first);
        store.put(left.clone(), Bytes::from("x")).await.unwrap();
        let mut renders = new();
        let due = LogTime(DAY);
        renders.clean(&store, &state, due, None).await.unwrap();
        assert!(store.head(&left).await.unwrap().is_some(), "not due");
        let due = LogTime(2 * DAY);
        renders.clean(&store, &state, due, None).await.unwrap();
        assert_eq!(store.head(&left).await.unwrap(), None);

        ended(&mut state, second, 3 * DAY);
        let left = segment(second);
        store.put(left.clone(), Bytes::from("x")).await.unwrap();
        let due = LogTime(4 * DAY);
        renders.clean(&store, &state, due, None).await.unwrap();
        assert_eq!(store.head(&left).await.unwrap(), None);

        let late = segment(first);
        store.put(late.clone(), Bytes::from("x")).await.unwrap();
        for mut renders in [renders, new()] {
            renders.clean(&store, &state, due, None).await.unwrap();
            let is_left = store.head(&late).await.unwrap().is_some();
            assert!(is_left, "the first render was cleaned again");
        }
    }
}
