//! Simulated nodes that do whatever the scheduler grants them, a second at a time.

use std::collections::{BTreeMap, BTreeSet};

use cluster::command::Granted;
use cluster::model::{
    Admission, Artifact, Digest, Fingerprint, FrameRange, FrameRate, JobStatus, NewRender,
    PlanFacts, TaskOutput,
};
use cluster::state::Job;

use super::*;
use crate::Needs;
use crate::testkit::object;

/// What becomes of a task that a node works on.
#[derive(Clone)]
pub(super) enum Fate {
    /// It is done after this many seconds.
    Takes(u64),
    Fails(Failure),
    /// The origin asks for this many seconds.
    Refused(u64),
    KillsNode,
}

pub(super) struct Node {
    pub(super) slots: u32,
    fingerprint: u8,
    incarnation: u128,
    /// Each run's tasks that are left, and the seconds spent on the first.
    runs: Vec<(Vec<Granted>, u64)>,
    reports: Vec<Report>,
    /// Seconds until it is back.
    down: u64,
}

impl Node {
    /// The task of each slot.
    pub(super) fn tasks(&self) -> Vec<TaskRef> {
        let current = self.runs.iter().map(|(run, _)| run[0].task);
        current.filter(|task| !task.kind.is_transfer()).collect()
    }
}

pub(super) struct Farm {
    pub(super) bench: Bench,
    pub(super) nodes: BTreeMap<u64, Node>,
    /// The segments of each job's plan, if it has more than one.
    pub(super) segments: BTreeMap<JobId, u64>,
    /// What every job needs.
    pub(super) needs: Needs,
    /// Seconds that a killed node takes to return.
    pub(super) restart: u64,
    pub(super) kills: u32,
    /// Every task that a node was given, in order.
    pub(super) granted: Vec<(u64, TaskRef)>,
    /// When each job ended.
    pub(super) ended: BTreeMap<JobId, u64>,
    pub(super) second: u64,
}

impl Farm {
    /// Nodes with the IDs from 1, these fingerprints, and two slots each.
    pub(super) fn new(fingerprints: &[u8]) -> Self {
        let mut farm = Self {
            bench: Bench::new(newest()),
            nodes: BTreeMap::new(),
            segments: BTreeMap::new(),
            needs: Needs::default(),
            restart: 3,
            kills: 0,
            granted: Vec::new(),
            ended: BTreeMap::new(),
            second: 0,
        };
        for (id, fingerprint) in (1..).zip(fingerprints) {
            farm.add_node(id, *fingerprint);
        }
        farm
    }

    pub(super) fn add_node(&mut self, id: u64, fingerprint: u8) {
        let node = Node {
            slots: 2,
            fingerprint,
            incarnation: 0,
            runs: Vec::new(),
            reports: Vec::new(),
            down: 0,
        };
        self.nodes.insert(id, node);
        self.start(id);
    }

    fn start(&mut self, id: u64) {
        let own = self.nodes.get_mut(&id).unwrap();
        own.incarnation += 1;
        let mut info = node(id, own.incarnation, own.slots);
        info.fingerprint = Fingerprint(Digest([own.fingerprint; 32]));
        self.bench.apply(Command::RegisterNode(info));
    }

    pub(super) fn kill(&mut self, id: u64) {
        let node = self.nodes.get_mut(&id).unwrap();
        node.runs.clear();
        node.reports.clear();
        node.down = self.restart;
        self.kills += 1;
    }

    pub(super) fn submit(&mut self, id: u128, has_remote_sources: bool) {
        self.bench.apply(Command::AdmitRender(NewRender {
            admission: Admission {
                submission: submission(JobId(id)),
                assets: Vec::new(),
                webhook_url: None,
                has_destination: false,
            },
            has_remote_sources,
        }));
    }

    pub(super) fn job(&self, id: u128) -> &Job {
        &self.bench.state.jobs[&JobId(id)]
    }

    pub(super) fn failed(&self) -> Vec<u128> {
        let jobs = self.bench.state.jobs.values();
        let failed = jobs.filter(|job| job.status == JobStatus::Failed);
        failed.map(|job| job.id.0).collect()
    }

    /// The nodes that were given these tasks.
    pub(super) fn nodes_of(&self, is_meant: impl Fn(TaskRef) -> bool) -> BTreeSet<u64> {
        let meant = self.granted.iter().filter(|(_, task)| is_meant(*task));
        meant.map(|(node, _)| *node).collect()
    }

    /// Runs until every job has ended.
    pub(super) fn run(&mut self, mut fate: impl FnMut(u64, &Node, TaskRef) -> Fate) {
        while !self.bench.state.active.is_empty() {
            assert!(self.second < 20_000, "{:?}", self.bench.state.active);
            self.step(&mut fate);
        }
    }

    pub(super) fn step(&mut self, mut fate: impl FnMut(u64, &Node, TaskRef) -> Fate) {
        self.bench.pass(Duration::from_secs(1));
        self.second += 1;
        for id in Vec::from_iter(self.nodes.keys().copied()) {
            let node = self.nodes.get_mut(&id).unwrap();
            match node.down {
                0 => self.work(id, &mut fate),
                1 => {
                    node.down = 0;
                    self.start(id);
                }
                _ => node.down -= 1,
            }
        }
        // A node that gets a response polls again at once.
        for _ in 0..2 {
            self.exchange();
        }
        for job in self.bench.state.jobs.values() {
            if job.status.is_terminal() {
                self.ended.entry(job.id).or_insert(self.second);
            }
        }
    }

    fn work(&mut self, id: u64, fate: &mut impl FnMut(u64, &Node, TaskRef) -> Fate) {
        let node = &self.nodes[&id];
        let fates: Vec<_> = node
            .runs
            .iter()
            .map(|(run, _)| fate(id, node, run[0].task))
            .collect();
        if fates.iter().any(|fate| matches!(fate, Fate::KillsNode)) {
            return self.kill(id);
        }
        let node = self.nodes.get_mut(&id).unwrap();
        for ((run, spent), fate) in node.runs.iter_mut().zip(fates) {
            *spent += 1;
            let task = run[0].task;
            let segments = self.segments.get(&task.job).copied().unwrap_or(1);
            let (result, seconds) = match fate {
                Fate::Takes(seconds) if *spent >= seconds => (Ok(output_of(task, segments)), 0),
                Fate::Takes(_) | Fate::KillsNode => continue,
                Fate::Fails(failure) => (Err(failure), 0),
                Fate::Refused(seconds) => (Err(failure("source_unreachable", "HTTP 429")), seconds),
            };
            let granted = run.remove(0);
            *spent = 0;
            node.reports.push(Report {
                task,
                epoch: granted.epoch,
                generation: granted.generation,
                result,
                retry_after_millis: seconds * 1000,
            });
        }
        node.runs.retain(|(run, _)| !run.is_empty());
    }

    fn exchange(&mut self) {
        let mut tickets = BTreeMap::new();
        for (id, node) in self.nodes.iter().filter(|(_, node)| node.down == 0) {
            let busy = u32::try_from(node.tasks().len()).unwrap();
            let transfers = u32::try_from(node.runs.len()).unwrap() - busy;
            let held = node.runs.iter().flat_map(|(run, spent)| {
                run.iter().enumerate().map(|(index, granted)| Held {
                    task: granted.task,
                    epoch: granted.epoch,
                    units: if index == 0 { *spent } else { 0 },
                })
            });
            let poll = Poll {
                incarnation: Incarnation(node.incarnation),
                held: held.collect(),
                reports: node.reports.clone(),
                free_transfers: 4_u32.saturating_sub(transfers),
                ..poll(*id, node.slots.saturating_sub(busy), &[])
            };
            tickets.insert(self.bench.send(&poll), *id);
        }
        for (job, _) in self
            .bench
            .core
            .needs_to_read(&self.bench.state, self.bench.now)
        {
            self.bench.core.needs_read(job, self.needs.clone());
        }
        self.bench.round();
        for (ticket, reply) in self.bench.answers() {
            let Some(id) = tickets.get(&ticket) else {
                continue;
            };
            let node = self.nodes.get_mut(id).unwrap();
            node.reports.retain(|report| {
                !reply
                    .reported
                    .iter()
                    .any(|(_, epoch, _)| *epoch == report.epoch)
            });
            for (run, _) in &mut node.runs {
                run.retain(|granted| !reply.revoke.contains(&(granted.task, granted.epoch)));
            }
            node.runs.retain(|(run, _)| !run.is_empty());
            for run in reply.assign {
                let run: Vec<_> = run
                    .into_iter()
                    .map(|assignment| assignment.granted)
                    .collect();
                self.granted
                    .extend(run.iter().map(|granted| (*id, granted.task)));
                node.runs.push((run, 0));
            }
        }
    }
}

pub(super) fn failure(code: &str, message: &str) -> Failure {
    Failure {
        code: code.to_owned(),
        message: message.to_owned(),
        path: None,
        permanent: false,
    }
}

fn output_of(task: TaskRef, segments: u64) -> TaskOutput {
    let rate = FrameRate::new(30, 1).unwrap();
    match task.kind {
        TaskKind::Fetch => TaskOutput::Fetched,
        TaskKind::Prepare => TaskOutput::Planned {
            object: object("plan", 1),
            findings: object("findings", 1),
            facts: PlanFacts {
                frames: segments * 30,
                rate,
                segments: (0..segments)
                    .map(|index| FrameRange::new(index * 30, index * 30 + 30).unwrap())
                    .collect(),
                has_audio: false,
            },
        },
        TaskKind::Segment(_) => TaskOutput::Segment {
            object: object("segment", 1),
            from_cache: false,
        },
        _ => TaskOutput::Artifact(Artifact {
            object: object("output", 1),
            filename: "output.mp4".to_owned(),
            content_type: "video/mp4".to_owned(),
            width: 2,
            height: 2,
            frames: segments * 30,
            rate,
            thumbnail: None,
            join_millis: 0,
        }),
    }
}
