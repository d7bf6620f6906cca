//! Fakes of the ports, for tests here and above: a coordinator of one process without a
//! log, a host that keeps everything in memory, and a clock.

mod host;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use cluster::State;
use cluster::command::{Command, Grant, Granted, Outcome, Report, Round, Stamped};
use cluster::model::{
    AssetId, AssetKind, Delivery, Digest, Endpoint, Epoch, Fingerprint, FrameRange, FrameRate,
    Incarnation, JobId, Level, LogIndex, LogTime, NewAsset, NodeId, NodeInfo, NodeState, ObjectKey,
    ObjectRef, PlanFacts, RanTime, Roles, Submission, Target, TaskKind, TaskOutput,
};
use cluster::state::Job;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use tokio::sync::watch;

pub use self::host::{FakeHost, StoreFault};
use crate::ports::{Answered, Clock, Coordinator, Leadership, ProposeError};

/// An empty state of the newest level.
pub fn newest() -> State {
    let mut state = State::default();
    state.level = Level::NEWEST;
    state
}

/// Applies what is proposed at once, in memory.
#[derive(Debug)]
pub struct FakeCoordinator {
    state: Mutex<Arc<State>>,
    applied: watch::Sender<LogIndex>,
    leadership: watch::Sender<Leadership>,
    /// Every proposal that was applied.
    log: Mutex<Vec<Command>>,
    panics_at_replans: AtomicBool,
}

impl Default for FakeCoordinator {
    fn default() -> Self {
        Self {
            state: Mutex::new(Arc::new(newest())),
            applied: watch::Sender::new(LogIndex(0)),
            leadership: watch::Sender::new(Leadership::Leader { term: 1 }),
            log: Mutex::default(),
            panics_at_replans: AtomicBool::new(false),
        }
    }
}

impl FakeCoordinator {
    /// One that leads in term 1, with an empty state.
    pub fn new() -> Arc<Self> {
        Arc::default()
    }

    /// Changes who leads. Without leadership nothing is applied.
    pub fn set_leadership(&self, leadership: Leadership) {
        self.leadership.send_replace(leadership);
    }

    /// Has whoever proposes to plan a job anew panic: the actor of that job.
    pub fn panic_at_replans(&self) {
        self.panics_at_replans.store(true, Ordering::Relaxed);
    }

    /// Applies a command now.
    pub fn apply(&self, command: Command) -> Outcome {
        let (outcome, index) = {
            let mut held = lock(&self.state);
            let mut next = State::clone(&held);
            let index = LogIndex(next.applied.0 + 1);
            let stamped = Stamped {
                at: SystemClock.log_time(),
                ran: Some(SystemClock.ran()),
                command: command.clone(),
            };
            let outcome = next.apply(index, stamped);
            *held = Arc::new(next);
            (outcome, index)
        };
        lock(&self.log).push(command);
        self.applied.send_replace(index);
        outcome
    }

    /// Every command applied so far.
    pub fn log(&self) -> Vec<Command> {
        lock(&self.log).clone()
    }
}

impl Coordinator for FakeCoordinator {
    fn propose(&self, command: Command) -> BoxFuture<'static, Result<Outcome, ProposeError>> {
        let is_replan = matches!(command, Command::Replan { .. });
        let panics = is_replan && self.panics_at_replans.load(Ordering::Relaxed);
        assert!(!panics, "a test wants this panic");
        let leads = matches!(*self.leadership.borrow(), Leadership::Leader { .. });
        let outcome = if leads {
            Ok(self.apply(command))
        } else {
            Err(ProposeError::NoLeader)
        };
        async move {
            // A real commit takes some time: code that relies on an immediate one fails here.
            tokio::time::sleep(Duration::from_millis(1)).await;
            outcome
        }
        .boxed()
    }

    fn state(&self) -> Arc<State> {
        Arc::clone(&lock(&self.state))
    }

    fn applied(&self) -> watch::Receiver<LogIndex> {
        self.applied.subscribe()
    }

    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }
}

/// The real clock.
#[derive(Debug, Clone, Copy, Default)]
pub struct SystemClock;

impl Clock for SystemClock {
    fn now(&self) -> Instant {
        Instant::now()
    }

    fn log_time(&self) -> LogTime {
        let since = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        LogTime(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
    }

    fn ran(&self) -> RanTime {
        RanTime(self.log_time().0)
    }
}

/// An object that only has a name.
pub fn object(key: &str, size: u64) -> ObjectRef {
    ObjectRef {
        key: ObjectKey(key.to_owned()),
        sha256: Digest([7; 32]),
        size,
    }
}

/// A job of workspace `w`.
pub fn submission(job: JobId) -> Submission {
    Submission {
        job,
        workspace: "w".to_owned(),
        priority: 0,
        request: object("request", 2),
        idempotency: None,
    }
}

/// An import; the job that takes it in has the same number.
pub fn new_import(ulid: u128, workspace: &str) -> NewAsset {
    NewAsset {
        asset: AssetId {
            kind: AssetKind::Import,
            ulid,
        },
        workspace: workspace.to_owned(),
        content_type: None,
        filename: None,
        size: None,
        parts: None,
        url: Some("http://slow.example/clip.mp4".to_owned()),
        base: String::new(),
        valid_for_millis: 60_000,
        idempotency: None,
    }
}

/// A render node.
pub fn node(id: u64, incarnation: u128, slots: u32) -> NodeInfo {
    NodeInfo {
        id: NodeId(id),
        incarnation: Incarnation(incarnation),
        address: String::new(),
        version: "test".to_owned(),
        roles: Roles {
            edge: false,
            coordinator: true,
            render: true,
        },
        slots,
        gpu: "none".to_owned(),
        fingerprint: Fingerprint(Digest([1; 32])),
        state: NodeState::Ready,
        registered_at: LogTime(0),
    }
}

// Nothing is ever left half-changed under these locks.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A state in which node 1 (two slots) has planned `job` as `segments` segments of `frames`
/// frames and holds all of them, and the epochs of these attempts.
pub fn planned(job: JobId, segments: u32, frames: u64) -> (State, Vec<Epoch>) {
    let mut state = newest();
    let info = node(1, 1, 2);
    let mut apply = |command| {
        let index = LogIndex(state.applied.0 + 1);
        state.apply(
            index,
            Stamped {
                at: LogTime(1000),
                ran: Some(RanTime(1000)),
                command,
            },
        )
    };
    let granted = |outcome| match outcome {
        Outcome::Round(round) => round.grants.into_iter().flatten().flatten().collect(),
        _ => Vec::new(),
    };
    let run = |tasks| {
        Command::Round(Round {
            grants: vec![Grant {
                job,
                tasks,
                node: info.id,
                incarnation: info.incarnation,
                fingerprint: info.fingerprint,
                extra: false,
            }],
            ..Round::default()
        })
    };
    apply(Command::RegisterNode(info.clone()));
    apply(Command::SubmitJob(submission(job)));
    let prepare: Vec<Granted> = granted(apply(run(vec![TaskKind::Prepare])));
    let facts = PlanFacts {
        frames: u64::from(segments) * frames,
        rate: FrameRate::new(30, 1).expect("30 and 1 are not zero"),
        segments: (0..u64::from(segments))
            .filter_map(|index| FrameRange::new(index * frames, (index + 1) * frames))
            .collect(),
        has_audio: false,
    };
    let reports = prepare
        .iter()
        .map(|granted| Report {
            task: granted.task,
            epoch: granted.epoch,
            generation: granted.generation,
            result: Ok(TaskOutput::Plan {
                object: object("plan", 1),
                facts: facts.clone(),
            }),
            retry_after_millis: 0,
        })
        .collect();
    apply(Command::Round(Round {
        reports,
        ..Round::default()
    }));
    let segments = granted(apply(run((0..segments).map(TaskKind::Segment).collect())));
    (
        state,
        segments.into_iter().map(|granted| granted.epoch).collect(),
    )
}

/// The URL of a receiver that never answers.
pub const SILENT_RECEIVER: &str = "http://silent.example/";

/// Every receiver but [`SILENT_RECEIVER`] accepts what it is sent.
#[derive(Debug, Clone, Copy, Default)]
pub struct FakeWebhookSender;

impl crate::ports::WebhookSender for FakeWebhookSender {
    fn send(&self, delivery: Delivery) -> BoxFuture<'static, Answered> {
        if delivery.target == Target::Url(SILENT_RECEIVER.to_owned()) {
            return futures::future::pending().boxed();
        }
        taken()
    }

    fn progress(&self, _endpoint: Endpoint, _job: Arc<Job>) -> BoxFuture<'static, Answered> {
        taken()
    }
}

fn taken() -> BoxFuture<'static, Answered> {
    let answered = Answered {
        status: Some(200),
        error: None,
        retry_after: None,
    };
    async move { answered }.boxed()
}
