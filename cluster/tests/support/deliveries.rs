//! Random histories of deliveries to two keys, across the raise to level 26. A model of the bucket, which numbers the
//! requests as they are accepted, checks every command.

use std::collections::{BTreeMap, BTreeSet};

use cluster::State;
use cluster::command::*;
use cluster::model::*;
use cluster::state::Job;
use proptest::collection::vec;
use proptest::prelude::*;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    Submit,
    Batch,
    Row,
    Complete,
    Cancel,
    Deliver,
    Refuse,
    Purge,
    Raise,
    RetryRender,
    RetryBatch,
    Expire,
    Restart,
}

/// Each action has a number that picks its subject.
pub(crate) fn any_history() -> impl Strategy<Value = Vec<(Action, u8)>> {
    let before_raise = prop_oneof![
        5 => Just(Action::Submit),
        2 => Just(Action::Batch),
        2 => Just(Action::Row),
        7 => Just(Action::Complete),
        1 => Just(Action::Cancel),
        3 => Just(Action::Deliver),
        2 => Just(Action::Refuse),
        1 => Just(Action::Purge),
    ];
    let after_raise = prop_oneof![
        20 => before_raise.clone(),
        3 => Just(Action::RetryRender),
        3 => Just(Action::RetryBatch),
        1 => Just(Action::Expire),
        1 => Just(Action::Restart),
    ];
    let before = vec((before_raise, any::<u8>()), 0..15);
    let after = vec((after_raise, any::<u8>()), 1..70);
    (before, after).prop_map(|(before, after)| [before, vec![(Action::Raise, 0)], after].concat())
}

/// The log and the state that `steps` lead to. Panics if a delivery breaks a rule.
pub(crate) fn run(steps: &[(Action, u8)]) -> (Vec<Vec<u8>>, State) {
    let mut model = Model::default();
    model.apply(Command::RaiseLevel(Level::READERS));
    model.apply(Command::RegisterNode(NodeInfo {
        id: NodeId(1),
        incarnation: Incarnation(1),
        address: String::new(),
        version: String::new(),
        roles: Roles::default(),
        slots: 1,
        gpu: String::new(),
        fingerprint: FINGERPRINT,
        state: NodeState::Ready,
        registered_at: LogTime(0),
    }));
    for &(action, pick) in steps {
        // From the raise on, many requests share their millisecond.
        if pick > 127 || !model.is_raised() {
            model.time += 1_000;
        }
        model.step(action, pick);
        model.check();
    }
    (model.entries, model.state)
}

const FINGERPRINT: Fingerprint = Fingerprint(Digest([1; 32]));

/// What a render or a batch of one row asks for. A retry has its original's.
#[derive(Debug, Clone, Copy)]
struct Request {
    number: usize,
    key: Digest,
    workspace: &'static str,
}

#[derive(Default)]
struct Model {
    state: State,
    entries: Vec<Vec<u8>>,
    time: u64,
    /// By the ULID of the render or batch.
    requests: BTreeMap<u128, Request>,
    written: BTreeSet<JobId>,
    /// The deliveries that have been running since before the raise.
    unordered: BTreeSet<JobId>,
}

impl Model {
    fn is_raised(&self) -> bool {
        self.state.level >= Level::DELIVERY_ORDER
    }

    fn apply(&mut self, command: Command) -> Outcome {
        let stamped = Stamped {
            at: LogTime(self.time),
            ran: Some(RanTime(self.time)),
            command,
        };
        self.entries.push(stamped.encode().expect("it encodes"));
        let index = LogIndex(self.entries.len() as u64);
        self.state.apply(index, stamped)
    }

    /// Returns `None` if the action has no subject.
    fn step(&mut self, action: Action, pick: u8) -> Option<()> {
        let new = Request {
            number: self.requests.len(),
            key: Digest([u8::from(pick.is_multiple_of(5)); 32]),
            workspace: ["acme", "other"][usize::from(pick % 2)],
        };
        let is_unfinished = |job: &Job| job.is_render() && !job.status.is_terminal();
        match action {
            Action::Submit => self.admit(new, None, None),
            Action::Batch => {
                let batch = self.new_batch(new, Vec::new());
                self.apply(Command::CreateBatch(batch));
            }
            Action::Row => {
                let batches = self.state.library.unfinished();
                let waiting = batches.filter(|batch| batch.has_waiting_rows());
                let batch = choose(waiting.map(|batch| batch.new.id), pick)?;
                let origin = Origin {
                    project: None,
                    batch: Some((batch, 0)),
                };
                self.admit(self.requests[&batch.0], Some(origin), None);
            }
            Action::Complete => {
                let job = self.job(pick, is_unfinished)?;
                self.complete(job.id);
            }
            Action::Cancel => {
                let Job { id, workspace, .. } = self.job(pick, is_unfinished)?;
                self.apply(Command::CancelJob { job: id, workspace });
            }
            Action::Deliver | Action::Refuse => {
                let (transfer, render) = choose(self.transfers(), pick)?;
                let is_ordered = !self.unordered.remove(&render) && self.is_raised();
                let result = if action == Action::Deliver {
                    let is_replacing = |other: &JobId| self.is_later(*other, render);
                    assert!(!is_ordered || !self.written.iter().any(is_replacing));
                    self.written.insert(render);
                    Ok(TaskOutput::Delivered)
                } else {
                    Err(Failure {
                        code: "storage_unavailable".to_owned(),
                        message: "403".to_owned(),
                        path: None,
                        permanent: true,
                    })
                };
                self.work(transfer, TaskKind::Deliver, result);
            }
            Action::Purge => {
                let Job { id, workspace, .. } = self.job(pick, Job::is_render)?;
                self.apply(Command::PurgeRender { job: id, workspace });
            }
            Action::Raise => self.raise(),
            Action::RetryRender => {
                let job = self.job(pick, |job| {
                    job.delivery_error().is_some() || job.status == JobStatus::Cancelled
                })?;
                if job.delivery_error().is_some() && pick < 200 {
                    self.apply(Command::Redeliver {
                        job: job.id,
                        workspace: job.workspace,
                    });
                } else {
                    self.admit(self.requests[&job.id.0], None, Some(job.id));
                }
            }
            Action::RetryBatch => {
                let batches = self.state.library.batches.values();
                let finished = batches.filter(|batch| batch.status.is_terminal());
                let batch = choose(finished, pick)?.clone();
                let (render, status) = batch.rows[&0];
                let is_reused = status == JobStatus::Completed && pick < 200;
                let inherited = Vec::from_iter(is_reused.then_some((0, render)));
                let new = self.new_batch(self.requests[&batch.new.id.0], inherited);
                let outcome = self.apply(Command::RetryBatch {
                    new,
                    source: (batch.new.id, object().key),
                    erased: Vec::new(),
                });
                assert_eq!(outcome, Outcome::Accepted);
            }
            Action::Expire => {
                self.apply(Command::Retain(Retention {
                    jobs: u64::from(pick % 8) * 1_000,
                    ..Retention::NONE
                }));
            }
            Action::Restart => {
                let snapshot = cluster::state::encode(&self.state).expect("it encodes");
                let restored = cluster::state::decode(&snapshot).expect("it decodes");
                assert!(restored == self.state);
                self.state = restored;
            }
        }
        Some(())
    }

    fn check(&self) {
        for job in self.state.jobs.values().filter(|job| job.is_render()) {
            let later = self.state.superseded_by(job.id);
            if let Some(later) = later {
                assert!(self.written.contains(&later) && self.is_later(later, job.id));
            }
            let is_delivered = matches!(job.destination, Some(DestinationStatus::Delivered { .. }));
            assert_eq!(
                is_delivered,
                later.is_some() != self.written.contains(&job.id)
            );
            let key = self.requests[&job.id.0].key;
            let running = self.transfers().map(|(_, render)| render);
            let running = Vec::from_iter(running.filter(|one| self.requests[&one.0].key == key));
            let is_pending = job.status == JobStatus::Completed
                && job.destination == Some(DestinationStatus::Pending);
            assert!(!is_pending || !running.is_empty(), "it waits for nothing");
            let is_ordered = self.is_raised() && !self.unordered.contains(&job.id);
            assert!(!is_ordered || !running.contains(&job.id) || running.len() == 1);
        }
    }

    /// Whether `render` has the key of `other`, and was accepted after it.
    fn is_later(&self, render: JobId, other: JobId) -> bool {
        let render = self.requests[&render.0];
        let other = self.requests[&other.0];
        render.key == other.key && render.number > other.number
    }

    fn job(&self, pick: u8, fits: impl Fn(&Job) -> bool) -> Option<Job> {
        let jobs = self.state.jobs.values().filter(|job| fits(job));
        choose(jobs, pick).map(|job| Job::clone(job))
    }

    /// Each transfer job with its render.
    fn transfers(&self) -> impl Iterator<Item = (JobId, JobId)> {
        self.state.jobs.values().filter_map(|job| match job.kind {
            JobKind::Deliver(render) => Some((job.id, render)),
            _ => None,
        })
    }

    /// IDs say nothing about the order of acceptance.
    fn new_id(&mut self, request: Request) -> u128 {
        let id = (self.requests.len() as u128 + 1) * 7_919 % 10_007;
        self.requests.insert(id, request);
        id
    }

    fn new_batch(&mut self, request: Request, inherited: Vec<(u32, JobId)>) -> NewBatch {
        NewBatch {
            id: BatchId(self.new_id(request)),
            workspace: request.workspace.to_owned(),
            input: object(),
            details: None,
            rows: 1,
            project: None,
            assets: Vec::new(),
            webhook_url: None,
            row_events: false,
            inherited,
            idempotency: None,
        }
    }

    fn admit(&mut self, request: Request, origin: Option<Origin>, original: Option<JobId>) {
        let job = JobId(self.new_id(request));
        let submission = Submission {
            job,
            workspace: request.workspace.to_owned(),
            priority: 0,
            request: object(),
            idempotency: None,
        };
        let new = NewRender {
            admission: Admission {
                submission,
                assets: Vec::new(),
                webhook_url: None,
                has_destination: true,
            },
            has_remote_sources: false,
        };
        let command = match origin {
            _ if self.is_raised() => Command::AdmitKeyed(Box::new(KeyedRender {
                new,
                origin,
                renders: BTreeSet::new(),
                key: request.key,
                original,
            })),
            Some(origin) => Command::AdmitFrom(new, origin),
            None => Command::AdmitRender(new),
        };
        assert_eq!(self.apply(command), Outcome::Submitted(job));
    }

    fn raise(&mut self) {
        self.unordered = self.transfers().map(|(_, render)| render).collect();
        self.apply(Command::RaiseLevel(Level::DELIVERY_ORDER));
        let adoptions = self.state.unadopted().map(|render| Adoption {
            render,
            key: Some(self.requests[&render.0].key),
            is_expired: false,
        });
        let command = Command::AdoptRenders(adoptions.collect());
        self.apply(command);
    }

    fn complete(&mut self, job: JobId) {
        let rate = FrameRate::new(25, 1).expect("25 is a rate");
        let plan = TaskOutput::Plan {
            object: object(),
            facts: PlanFacts {
                frames: 10,
                rate,
                segments: Vec::from_iter(FrameRange::new(0, 10)),
                has_audio: false,
            },
        };
        let segment = TaskOutput::Segment {
            object: object(),
            from_cache: false,
        };
        let artifact = TaskOutput::Artifact(Artifact {
            object: object(),
            filename: "out.mp4".to_owned(),
            content_type: "video/mp4".to_owned(),
            width: 64,
            height: 36,
            frames: 10,
            rate,
            thumbnail: None,
            join_millis: 5,
        });
        self.work(job, TaskKind::Prepare, Ok(plan));
        self.work(job, TaskKind::Segment(0), Ok(segment));
        self.work(job, TaskKind::Join, Ok(artifact));
    }

    fn work(&mut self, job: JobId, kind: TaskKind, result: Result<TaskOutput, Failure>) {
        let report = Report {
            task: TaskRef { job, kind },
            epoch: self.state.next_epoch,
            generation: self.state.jobs[&job].generation,
            result,
            retry_after_millis: 0,
        };
        let grant = Grant {
            job,
            tasks: vec![kind],
            node: NodeId(1),
            incarnation: Incarnation(1),
            fingerprint: FINGERPRINT,
            extra: false,
        };
        self.apply(Command::Round(Round {
            grants: vec![grant],
            ..Round::default()
        }));
        let outcome = self.apply(Command::Round(Round {
            reports: vec![report],
            ..Round::default()
        }));
        assert!(matches!(outcome, Outcome::Round(round) if round.reports == [Ok(())]));
    }
}

fn choose<T>(items: impl Iterator<Item = T>, pick: u8) -> Option<T> {
    let mut items = Vec::from_iter(items);
    let index = usize::from(pick).checked_rem(items.len())?;
    Some(items.swap_remove(index))
}

fn object() -> ObjectRef {
    ObjectRef {
        key: ObjectKey("object".to_owned()),
        sha256: Digest([2; 32]),
        size: 7,
    }
}
