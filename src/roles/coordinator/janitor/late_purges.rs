//! Purges of jobs whose working files have expired.

use cluster::command::Outcome;
use cluster::model::{Digest, Epoch, ObjectKey, TaskKind};

use super::tests::{Counted, Log, NOW, Still, submission, world};
use super::*;
use crate::store::speech_cache::Entries;
use crate::store::{LocalStore, purge, segment_cache};

const SOURCE: Digest = Digest([1; 32]);

struct Cluster {
    log: Arc<Log>,
    store: Arc<LocalStore>,
    directory: tempfile::TempDir,
}

impl Cluster {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        Self {
            log: Arc::new(Log::new(world())),
            store: Arc::new(LocalStore::open(directory.path()).unwrap()),
            directory,
        }
    }

    /// That of a new leader, two hours after the jobs ended.
    fn janitor(&self) -> Janitor {
        Janitor::new(
            self.log.clone(),
            Arc::new(Still(NOW.plus_millis(2 * 3_600_000))),
            self.store.clone(),
            Arc::new(Counted::new(self.log.clone())),
            tests::policy(None),
        )
    }

    async fn end(&self, job: JobId, workspace: &str) {
        let submit = Command::SubmitJob(submission(job, workspace));
        self.log.propose(submit).await.unwrap();
        let workspace = workspace.to_owned();
        let cancel = Command::CancelJob { job, workspace };
        assert_eq!(self.log.propose(cancel).await, Ok(Outcome::Accepted));
    }

    async fn purge(&self, job: JobId, workspace: &str) {
        let command = Command::PurgeRender {
            job,
            workspace: workspace.to_owned(),
        };
        assert_eq!(self.log.propose(command).await, Ok(Outcome::Accepted));
        purge::render(&*self.store, workspace, job).await.unwrap();
    }

    async fn put(&self, key: &str) {
        self.store
            .put(ObjectKey(key.to_owned()), "".into())
            .await
            .unwrap();
    }

    async fn has(&self, key: &str) -> bool {
        self.store
            .head(&ObjectKey(key.to_owned()))
            .await
            .unwrap()
            .is_some()
    }
}

#[tokio::test]
async fn a_late_purge_finds_all_that_the_job_cached() {
    let cluster = Cluster::new();
    let store = &*cluster.store;
    let job = JobId(1);
    cluster.end(job, "w").await;
    let speech = Entries {
        store,
        workspace: "w",
        source: SOURCE,
        job: Some(job),
    };
    speech.save("words", "{}".into()).await.unwrap();
    let working = keys::attempt(job, TaskKind::Segment(0), Epoch(1), "mp4");
    let working = store.put(working, "x".into()).await.unwrap();
    let segment = segment_cache::Entry {
        workspace: "w",
        job,
        key: SOURCE,
        context: SOURCE,
    };
    let has_warnings = false;
    segment.save(store, &working, has_warnings).await.unwrap();
    let download = keys::source_use(job, SOURCE);
    cluster.put(&download.0).await;

    cluster.janitor().round().await.unwrap();
    assert!(!cluster.has(&working.key.0).await);
    assert!(cluster.has(&download.0).await);
    assert_eq!(store.list(keys::SEGMENTS).await.unwrap().len(), 3);

    cluster.purge(job, "w").await;
    assert_eq!(store.list(keys::SEGMENTS).await.unwrap(), []);
    let cache = cluster.directory.path().join(keys::SEGMENTS);
    assert_eq!(cache.read_dir().unwrap().count(), 0);
}

/// The keys are literal, because they are stored formats.
#[tokio::test]
async fn unmarked_speech_is_removed_once_where_a_job_was_purged() {
    let cluster = Cluster::new();
    cluster.end(JobId(1), "w").await;
    cluster.end(JobId(2), "w").await;
    cluster.end(JobId(3), "w2").await;
    cluster.purge(JobId(1), "w").await;
    let unmarked = [
        "segments/w/speech-1/a/words.json",
        "segments/w/speech-2/a/words.json",
    ];
    let of_other_workspace = "segments/w2/speech-2/b/words.json";
    let own_marker = format!("jobs/{}/cached-speech-2/a/faces", JobId(2));
    let foreign_marker = format!("jobs/{}/cached-speech-2/a/words", JobId(3));
    let kept = [
        "segments/w/speech-2/a/faces.json",
        "segments/w/speech-2/a/lock-words.json",
        "segments/w/a.json",
        of_other_workspace,
        &own_marker,
        &foreign_marker,
    ];
    for key in unmarked.into_iter().chain(kept) {
        cluster.put(key).await;
    }
    let mut janitor = cluster.janitor();
    janitor.round().await.unwrap();
    for key in unmarked {
        assert!(!cluster.has(key).await, "{key}");
    }
    for key in kept {
        assert!(cluster.has(key).await, "{key}");
    }
    assert!(cluster.has("markers/speech-swept-v1/w").await);

    let of_preview = "segments/w/speech-2/c/regions-0.json";
    cluster.put(of_preview).await;
    cluster.janitor().round().await.unwrap();
    assert!(cluster.has(of_preview).await, "a new leader swept again");

    cluster.purge(JobId(3), "w2").await;
    janitor.round().await.unwrap();
    assert!(!cluster.has(of_other_workspace).await);
}
