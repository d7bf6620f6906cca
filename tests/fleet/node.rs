//! A render node whose work is a pause. What it reports names files that do not exist.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use actors::poll::{Held, Leader as _, Poll, PollAnswer, PollError, WireAssignment};
use cluster::command::Report;
use cluster::model::{
    Artifact, Boot, Digest, Epoch, Fingerprint, FrameRange, FrameRate, Incarnation, LogTime,
    NodeId, NodeInfo, NodeState, ObjectKey, ObjectRef, PlanFacts, Registration, Roles, TaskKind,
    TaskOutput, TaskRef,
};
use framelane::internal::Client;
use framelane::roles::render::{Places, RemoteLeader};
use futures::StreamExt as _;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use rand::RngExt as _;
use tokio::time::{Instant, sleep, sleep_until};

/// Before a node asks again when nobody leads.
const PAUSE: Duration = Duration::from_millis(250);

/// What all nodes have done.
#[derive(Debug)]
pub(crate) struct Seen {
    /// Segments of a render.
    plan: u64,
    pub(crate) registered: AtomicU64,
    pub(crate) segments: AtomicU64,
    pub(crate) renders: AtomicU64,
    /// From when a slot had ended its run until it got the next one.
    waits: Mutex<Vec<Duration>>,
}

impl Seen {
    pub(crate) fn new(plan: u64) -> Self {
        Self {
            plan,
            registered: AtomicU64::new(0),
            segments: AtomicU64::new(0),
            renders: AtomicU64::new(0),
            waits: Mutex::default(),
        }
    }

    /// Waits until there are `count`, and prints how many there are meanwhile.
    pub(crate) async fn wait(&self, what: &str, count: u64, of: impl Fn(&Self) -> &AtomicU64) {
        let mut shown = Instant::now();
        loop {
            let now = of(self).load(Ordering::Relaxed);
            if now >= count {
                return;
            }
            if shown.elapsed() > Duration::from_secs(10) {
                shown = Instant::now();
                println!("{now} of {count} {what}");
            }
            sleep(Duration::from_millis(20)).await;
        }
    }

    pub(crate) fn waits(&self) -> Vec<Duration> {
        let waits = self.waits.lock().unwrap_or_else(PoisonError::into_inner);
        waits.clone()
    }

    /// The leader has accepted a piece of work.
    fn note_done(&self, kind: TaskKind) {
        match kind {
            TaskKind::Segment(_) => self.segments.fetch_add(1, Ordering::Relaxed),
            TaskKind::Join => self.renders.fetch_add(1, Ordering::Relaxed),
            _ => 0,
        };
    }

    fn note_wait(&self, wait: Duration) {
        let mut waits = self.waits.lock().unwrap_or_else(PoisonError::into_inner);
        waits.push(wait);
    }
}

/// A render node with one slot.
pub(crate) struct SimulatedNode {
    leader: RemoteLeader,
    info: NodeInfo,
    work: Duration,
    seen: Arc<Seen>,
    /// What it is to do; it works on the first.
    run: VecDeque<WireAssignment>,
    reports: Vec<Report>,
    handed_back: Vec<(TaskRef, Epoch)>,
    /// When its slot ended a run. `None`: it works, or has never worked.
    free_since: Option<Instant>,
}

impl SimulatedNode {
    pub(crate) fn new(
        number: u64,
        client: Client,
        coordinators: Vec<String>,
        work: Duration,
        seen: &Arc<Seen>,
    ) -> Self {
        Self {
            leader: RemoteLeader::new(client, Places::listed(coordinators)),
            info: NodeInfo {
                id: NodeId(1_000_000 + number),
                incarnation: Incarnation(u128::from(number)),
                address: format!("simulated-{number}"),
                version: String::new(),
                roles: Roles {
                    render: true,
                    ..Roles::default()
                },
                slots: 1,
                gpu: String::new(),
                fingerprint: Fingerprint(Digest([1; 32])),
                state: NodeState::Ready,
                registered_at: LogTime(0),
            },
            work,
            seen: Arc::clone(seen),
            run: VecDeque::new(),
            reports: Vec::new(),
            handed_back: Vec::new(),
            free_since: None,
        }
    }

    /// Takes work as long as the program runs.
    pub(crate) async fn run(mut self) {
        self.register().await;
        self.seen.registered.fetch_add(1, Ordering::Relaxed);
        // As real nodes do, it has up to two open: the leader answers the first when the next comes.
        let mut polls = FuturesUnordered::<BoxFuture<'static, PollAnswer>>::new();
        let mut is_wanted = true;
        let mut done_at = Instant::now();
        loop {
            if is_wanted && polls.len() < 2 {
                polls.push(self.leader.poll(self.next_poll()));
                is_wanted = false;
            }
            tokio::select! {
                Some(answer) = polls.next() => {
                    let was_idle = self.run.is_empty();
                    is_wanted |= self.answered(answer).await || polls.is_empty();
                    if was_idle && !self.run.is_empty() {
                        done_at = Instant::now() + self.next_pause();
                    }
                }
                () = sleep_until(done_at), if !self.run.is_empty() => {
                    self.finish_one();
                    done_at += self.next_pause();
                    is_wanted = true;
                }
            }
        }
    }

    /// How long the next piece of work takes: no two segments are alike.
    fn next_pause(&self) -> Duration {
        self.work.mul_f64(rand::rng().random_range(0.5..1.5))
    }

    async fn register(&self) {
        let registration = Registration {
            info: self.info.clone(),
            boot: Boot(1),
        };
        while let Err(error) = self.leader.register(registration.clone()).await {
            println!("{}: {error}", self.info.address);
            sleep(PAUSE).await;
        }
    }

    fn next_poll(&self) -> Poll {
        let held = self.run.iter().map(|one| Held {
            task: one.granted.task,
            epoch: one.granted.epoch,
            units: 0,
        });
        Poll {
            node: self.info.id,
            incarnation: self.info.incarnation,
            held: held.collect(),
            reports: self.reports.clone(),
            handed_back: self.handed_back.clone(),
            free_slots: u32::from(self.run.is_empty()),
            settling_slots: 0,
            free_transfers: 1,
            draining: false,
            costs: Vec::new(),
        }
    }

    /// Takes in an answer; whether the next poll is to follow at once.
    async fn answered(&mut self, answer: PollAnswer) -> bool {
        let reply = match answer.reply {
            Ok(reply) => reply,
            Err(PollError::Unregistered) => {
                self.register().await;
                return true;
            }
            Err(PollError::NoLeader | PollError::Superseded) => {
                sleep(PAUSE).await;
                return true;
            }
        };
        let is_news = !reply.is_empty();
        let is_reported = |task, epoch| {
            let mut reported = reply.reported.iter();
            reported.any(|(of, at, _)| (*of, *at) == (task, epoch))
        };
        for done in self
            .reports
            .extract_if(.., |one| is_reported(one.task, one.epoch))
        {
            let is_accepted = |(task, epoch, result): &(TaskRef, Epoch, Result<(), _>)| {
                (*task, *epoch) == (done.task, done.epoch) && result.is_ok()
            };
            if reply.reported.iter().any(is_accepted) {
                self.seen.note_done(done.task.kind);
            }
        }
        self.handed_back.clear();
        let is_revoked = |one: &WireAssignment| {
            reply
                .revoke
                .contains(&(one.granted.task, one.granted.epoch))
        };
        self.run.retain(|one| !is_revoked(one));
        for run in reply.hand_back {
            // What it works on goes on.
            while let Some(last) = self.run.pop_back_if(|one| one.granted.run == run) {
                if self.run.is_empty() {
                    self.run.push_back(last);
                    break;
                }
                self.handed_back
                    .push((last.granted.task, last.granted.epoch));
            }
        }
        for assignment in reply.assign.into_iter().flatten() {
            if let Some(since) = self.free_since.take() {
                self.seen.note_wait(since.elapsed());
            }
            self.run.push_back(assignment);
        }
        is_news
    }

    /// Ends what it works on.
    fn finish_one(&mut self) {
        let Some(done) = self.run.pop_front() else {
            return;
        };
        let granted = done.granted;
        self.reports.push(Report {
            task: granted.task,
            epoch: granted.epoch,
            generation: granted.generation,
            result: Ok(output(granted.task, granted.epoch, self.seen.plan)),
            retry_after_millis: 0,
        });
        if self.run.is_empty() {
            self.free_since = Some(Instant::now());
        }
    }
}

/// What a task would have made. `segments`: those of a plan.
fn output(task: TaskRef, epoch: Epoch, segments: u64) -> TaskOutput {
    let object = |name: &str| ObjectRef {
        key: ObjectKey(format!("jobs/{}/{epoch}-{name}", task.job)),
        sha256: Digest([2; 32]),
        size: 1,
    };
    let rate = FrameRate::new(25, 1).expect("a rate");
    match task.kind {
        TaskKind::Prepare => TaskOutput::Planned {
            object: object("plan"),
            facts: PlanFacts {
                frames: segments,
                rate,
                segments: (0..segments)
                    .filter_map(|at| FrameRange::new(at, at + 1))
                    .collect(),
                has_audio: false,
            },
            findings: object("findings"),
        },
        TaskKind::Join => TaskOutput::Published {
            artifact: Artifact {
                object: object("artifact"),
                filename: "simulated.mp4".to_owned(),
                content_type: "video/mp4".to_owned(),
                width: 64,
                height: 36,
                frames: segments,
                rate,
                thumbnail: None,
                join_millis: 1,
            },
            findings: None,
        },
        TaskKind::Audio => TaskOutput::Audio {
            object: object("audio"),
            from_cache: false,
        },
        _ => TaskOutput::Segment {
            object: object("segment"),
            from_cache: false,
        },
    }
}
