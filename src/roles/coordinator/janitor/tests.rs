//! What a round removes, and who makes one; and the log that the tests beside this one use.

use std::sync::Mutex;

use actors::ports::Leadership;
use bytes::Bytes;
use cluster::State;
use cluster::command::{Grant, Outcome, Report, Round, Stamped};
use cluster::coordinator::ReadError;
use cluster::model::{
    AssetId, Boot, Digest, Epoch, Failure, Fingerprint, Incarnation, Level, LogIndex, NewAsset,
    NodeId, NodeInfo, NodeState, ObjectKey, ObjectRef, RanTime, Registration, Roles, Submission,
    TaskKind, TaskOutput,
};
use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::watch;
use ulid::Ulid;

use super::*;
use crate::roles::ownership::Hold;
use crate::settings::Settings;
use crate::store::LocalStore;

const DAY: u64 = 86_400_000;

/// When a [`Log`] applies what is proposed.
pub(in crate::roles) const NOW: LogTime = LogTime(100 * DAY);

const NODE: NodeId = NodeId(1);
const INCARNATION: Incarnation = Incarnation(1);
const FINGERPRINT: Fingerprint = Fingerprint(Digest([0; 32]));

/// Applies what is proposed at once.
pub(in crate::roles) struct Log {
    state: Mutex<State>,
    /// The number of jobs after each proposal.
    job_counts: Mutex<Vec<usize>>,
    pub(in crate::roles) leadership: watch::Sender<Leadership>,
}

impl Log {
    /// A leader's log that came to `state`.
    pub(in crate::roles) fn new(state: State) -> Self {
        Self {
            state: Mutex::new(state),
            job_counts: Mutex::default(),
            leadership: watch::Sender::new(Leadership::Leader { term: 2 }),
        }
    }
}

impl Coordinator for Log {
    fn propose(&self, command: Command) -> BoxFuture<'static, Result<Outcome, ProposeError>> {
        let outcome = apply_at(&mut self.state.lock().unwrap(), NOW.0, command);
        let jobs = self.state().jobs.len();
        self.job_counts.lock().unwrap().push(jobs);
        async { Ok(outcome) }.boxed()
    }

    fn state(&self) -> Arc<State> {
        Arc::new(self.state.lock().unwrap().clone())
    }

    fn applied(&self) -> watch::Receiver<LogIndex> {
        unreachable!("the janitor follows nothing")
    }

    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }
}

/// The log's state, and how often it was read behind the barrier.
pub(super) struct Counted(Arc<Log>, Mutex<usize>);

impl Counted {
    pub(super) fn new(log: Arc<Log>) -> Self {
        Self(log, Mutex::default())
    }

    pub(super) fn reads(&self) -> usize {
        *self.1.lock().unwrap()
    }
}

impl Barrier for Counted {
    fn read(&self) -> BoxFuture<'_, Result<Arc<State>, ReadError>> {
        *self.1.lock().unwrap() += 1;
        async { Ok(self.0.state()) }.boxed()
    }
}

/// The default retention, with this hold.
pub(in crate::roles::coordinator) fn policy(hold: Option<Hold>) -> Arc<dyn Policy> {
    struct Fixed(Option<Hold>);

    impl Policy for Fixed {
        fn retention(&self) -> BoxFuture<'_, Option<crate::settings::Retention>> {
            async { Some(Settings::default().retention) }.boxed()
        }

        fn hold(&self) -> BoxFuture<'_, Option<Hold>> {
            async { self.0 }.boxed()
        }
    }

    Arc::new(Fixed(hold))
}

/// A clock that stands still.
pub(in crate::roles) struct Still(pub(in crate::roles) LogTime);

impl Clock for Still {
    fn now(&self) -> std::time::Instant {
        std::time::Instant::now()
    }

    fn log_time(&self) -> LogTime {
        self.0
    }

    fn ran(&self) -> RanTime {
        RanTime(self.0.0)
    }
}

/// Applies a command of this time.
pub(in crate::roles) fn apply_at(state: &mut State, at: u64, command: Command) -> Outcome {
    let index = LogIndex(state.applied.0 + 1);
    let stamped = Stamped {
        at: LogTime(at),
        ran: (state.level > Level(0)).then_some(RanTime(at)),
        command,
    };
    state.apply(index, stamped)
}

/// Applies a command a millisecond after the one before.
pub(in crate::roles) fn apply(state: &mut State, command: Command) -> Outcome {
    apply_at(state, state.applied.0 + 1, command)
}

/// A state of the newest level with a node.
pub(in crate::roles) fn world() -> State {
    let mut state = State::default();
    apply(&mut state, Command::RaiseLevel(Level::NEWEST));
    let info = NodeInfo {
        id: NODE,
        incarnation: INCARNATION,
        address: String::new(),
        version: String::new(),
        roles: Roles::default(),
        slots: 1,
        gpu: String::new(),
        fingerprint: FINGERPRINT,
        state: NodeState::Ready,
        registered_at: LogTime(0),
    };
    let register = Command::Register(Registration {
        info,
        boot: Boot(1),
    });
    apply(&mut state, register);
    state
}

pub(super) fn object(size: u64) -> ObjectRef {
    ObjectRef {
        key: ObjectKey("jobs/any".to_owned()),
        sha256: Digest([0; 32]),
        size,
    }
}

/// What declares an upload of `workspace`.
pub(in crate::roles) fn new_asset(asset: AssetId, workspace: &str) -> NewAsset {
    NewAsset {
        asset,
        workspace: workspace.to_owned(),
        content_type: None,
        filename: None,
        size: None,
        parts: None,
        url: None,
        base: String::new(),
        valid_for_millis: 60_000,
        idempotency: None,
    }
}

pub(in crate::roles) fn submission(job: JobId, workspace: &str) -> Submission {
    Submission {
        job,
        workspace: workspace.to_owned(),
        priority: 0,
        request: object(10),
        idempotency: None,
    }
}

/// Has the node do a task; gives the epoch of its attempt.
pub(super) fn done(state: &mut State, job: JobId, kind: TaskKind, output: TaskOutput) -> Epoch {
    tried(state, job, kind, Ok(output))
}

/// Has the node try a task, with this result; gives the epoch of its attempt.
pub(super) fn tried(
    state: &mut State,
    job: JobId,
    kind: TaskKind,
    result: Result<TaskOutput, Failure>,
) -> Epoch {
    let round = Round {
        grants: vec![Grant {
            job,
            tasks: vec![kind],
            node: NODE,
            incarnation: INCARNATION,
            fingerprint: FINGERPRINT,
            extra: false,
        }],
        ..Round::default()
    };
    let Outcome::Round(outcome) = apply(state, Command::Round(round)) else {
        panic!("no round");
    };
    let granted = outcome.grants[0][0].as_ref().unwrap();
    let epoch = granted.epoch;
    let report = Report {
        task: granted.task,
        epoch,
        generation: granted.generation,
        result,
        retry_after_millis: 0,
    };
    let round = Round {
        reports: vec![report],
        ..Round::default()
    };
    apply(state, Command::Round(round));
    epoch
}

#[tokio::test]
async fn only_the_leader_removes_and_only_what_ended_or_is_unknown() {
    let directory = tempfile::tempdir().unwrap();
    let store = Arc::new(LocalStore::open(directory.path().join("objects")).unwrap());
    let mut state = State::default();
    let (ended, active) = (JobId(u128::MAX), JobId(u128::MAX - 1));
    for job in [ended, active] {
        apply_at(&mut state, NOW.0, Command::SubmitJob(submission(job, "w")));
    }
    let cancel = Command::CancelJob {
        job: ended,
        workspace: "w".to_owned(),
    };
    assert_eq!(apply_at(&mut state, NOW.0, cancel), Outcome::Accepted);
    let coordinator = Arc::new(Log::new(state));
    coordinator.leadership.send_replace(Leadership::Other);
    let unknown = JobId::from_ulid(Ulid::from_parts(1, 1));
    let join = |job| keys::attempt(job, TaskKind::Join, Epoch(1), "mp4");
    let gone = [join(ended), keys::composition(unknown)];
    let kept = [keys::composition(ended), join(active)];
    for key in gone.iter().chain(&kept) {
        store.put(key.clone(), Bytes::from("x")).await.unwrap();
    }
    let barrier = Arc::new(Counted::new(coordinator.clone()));
    let mut janitor = Janitor::new(
        coordinator.clone(),
        Arc::new(Still(NOW.plus_millis(2 * 3_600_000))),
        store.clone(),
        barrier.clone(),
        policy(None),
    );
    janitor.round().await.unwrap();
    assert_eq!(barrier.reads(), 0);
    for key in gone.iter().chain(&kept) {
        assert!(store.head(key).await.unwrap().is_some(), "{key}");
    }
    let leader = Leadership::Leader { term: 2 };
    coordinator.leadership.send_replace(leader);
    janitor.round().await.unwrap();
    for key in &gone {
        assert!(store.head(key).await.unwrap().is_none(), "{key}");
    }
    for key in &kept {
        assert!(store.head(key).await.unwrap().is_some(), "{key}");
    }
}

#[tokio::test]
async fn renders_are_dropped_by_their_age_and_not_by_the_clock_of_who_cleans() {
    let directory = tempfile::tempdir().unwrap();
    let store = Arc::new(LocalStore::open(directory.path().join("objects")).unwrap());
    let mut state = world();
    let (old, young) = (JobId(1), JobId(2));
    for (job, at) in [(old, 10), (young, NOW.0)] {
        apply_at(&mut state, at, Command::SubmitJob(submission(job, "w")));
        let workspace = "w".to_owned();
        apply_at(&mut state, at, Command::CancelJob { job, workspace });
    }
    let log = Arc::new(Log::new(state));
    let mut janitor = Janitor::new(
        log.clone(),
        Arc::new(Still(NOW.plus_millis(400 * DAY))),
        store,
        Arc::new(Counted::new(log.clone())),
        policy(None),
    );
    janitor.round().await.unwrap();
    let jobs: Vec<JobId> = log.state().jobs.keys().copied().collect();
    assert_eq!(jobs, [young]);
}

#[tokio::test]
async fn a_backlog_expires_in_steps_within_one_round() {
    let directory = tempfile::tempdir().unwrap();
    let store = Arc::new(LocalStore::open(directory.path().join("objects")).unwrap());
    let mut state = world();
    for job in (0..2_100).map(JobId) {
        apply(&mut state, Command::SubmitJob(submission(job, "w")));
        let workspace = "w".to_owned();
        apply(&mut state, Command::CancelJob { job, workspace });
    }
    let log = Arc::new(Log::new(state));
    let janitor = Janitor::new(
        log.clone(),
        Arc::new(Still(NOW)),
        store,
        Arc::new(Counted::new(log.clone())),
        policy(None),
    );
    janitor.retain(Settings::default().retention.jobs).await;
    assert_eq!(*log.job_counts.lock().unwrap(), [2_100, 1_100, 100, 0]);
}

#[tokio::test]
async fn an_idle_leader_commits_the_time_once_a_day() {
    for (idle, entries) in [(DAY - 1, 0), (DAY + 1, 1)] {
        let directory = tempfile::tempdir().unwrap();
        let mut state = world();
        apply_at(&mut state, NOW.0 - idle, Command::ExpireUploads);
        let log = Arc::new(Log::new(state));
        let mut janitor = Janitor::new(
            log.clone(),
            Arc::new(Still(NOW)),
            Arc::new(LocalStore::open(directory.path()).unwrap()),
            Arc::new(Counted::new(log.clone())),
            policy(None),
        );
        for _ in 0..2 {
            janitor.round().await.unwrap();
        }
        assert_eq!(log.job_counts.lock().unwrap().len(), entries);
    }
}
