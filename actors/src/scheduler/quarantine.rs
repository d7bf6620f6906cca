//! Which nodes get no more work because they fail it. Pure.
//!
//! A source that fails everywhere is no node's fault. So a failure counts against its node once
//! another node has done the same task, and a node is quarantined when that has happened in three
//! jobs within ten minutes. A lost graphics device is enough by itself. Transfers do not count: they
//! depend on servers elsewhere, which may answer one moment and not the next.
//! Nor does a lack of memory: a render that needs nearly all of a worker's fails on some healthy
//! nodes and succeeds on others.
//!
//! What cannot be stored counts differently, because the store fails all nodes at once: a node is at fault
//! that cannot store what it makes of three jobs, one after the other, while others can store something
//! before each of these failures.
//!
//! The evidence is the leader's memory. The failures themselves are in applied state, so the next
//! leader finds those that no other node has made good yet.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use cluster::State;
use cluster::command::Report;
use cluster::model::{AttemptOutcome, Cause, Fingerprint, JobId, LogTime, NodeId, NodeState};

use super::core::SchedulerCore;
use super::failures::is_of_node;

/// Jobs whose tasks a node must have failed, while others did them, to be quarantined.
const JOBS: usize = 3;

/// Of the nodes with one fingerprint at most this part is quarantined, but one of two.
const MOST: usize = 4;

/// How long a failure counts.
const WINDOW_MILLIS: u64 = 10 * 60 * 1000;

/// What the leader has seen of nodes that fail work.
#[derive(Debug, Default)]
pub(super) struct Evidence {
    nodes: BTreeMap<NodeId, Failed>,
    /// The node whose quarantine is on its way, and since when.
    proposed: Option<(NodeId, Instant)>,
    /// Nodes that go on working because too few others would be left.
    kept: BTreeSet<NodeId>,
}

#[derive(Debug, Default)]
struct Failed {
    /// When it failed a task of each job that another node then did.
    jobs: BTreeMap<JobId, LogTime>,
    lost_device: Option<LogTime>,
    unstored: Unstored,
    /// When it was last given no work: failures up to then do not count any more.
    void_until: LogTime,
}

/// What a node could not store since it last could.
#[derive(Debug, Default)]
struct Unstored {
    /// When it failed jobs although another node had stored something since its failure before.
    alone: BTreeMap<JobId, LogTime>,
    /// Its last failure, and whether another node has stored something since.
    last: Option<(LogTime, bool)>,
}

impl Unstored {
    /// A report may be noted several times, until it is committed.
    fn note_failure(&mut self, job: JobId, now: LogTime) {
        let last = self.last.replace((now, false));
        if last.is_some_and(|(_, others_could)| others_could) {
            self.alone.insert(job, now);
        }
    }

    fn note_success_elsewhere(&mut self) {
        self.last = self.last.map(|(at, _)| (at, true));
    }
}

impl Failed {
    fn cause(&self) -> Option<&'static str> {
        if self.lost_device.is_some() {
            Some("GPU device was lost")
        } else if self.jobs.len() >= JOBS {
            Some("tasks of several jobs failed on this node and succeeded on others")
        } else if self.unstored.alone.len() >= JOBS {
            Some("storing outputs fails on this node and succeeds on others")
        } else {
            None
        }
    }
}

impl Evidence {
    pub(super) fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    /// Takes in a report of `node`; `state` does not hold it yet.
    pub(super) fn note(&mut self, state: &State, node: NodeId, report: &Report, now: LogTime) {
        if report.task.kind.is_transfer() {
            return;
        }
        if let Err(failure) = &report.result {
            // A software device fails for memory too.
            if failure.is_of_memory() {
                return;
            }
            if failure.cause() == Some(Cause::Device) {
                self.nodes.entry(node).or_default().lost_device = Some(now);
            } else if failure.is_of_store() || failure.is_for_want_of_space() {
                let failed = self.nodes.entry(node).or_default();
                failed.unstored.note_failure(report.task.job, now);
            }
            return;
        }
        for (id, failed) in &mut self.nodes {
            if *id == node {
                failed.unstored = Unstored::default();
            } else {
                failed.unstored.note_success_elsewhere();
            }
        }
        let job = state.jobs.get(&report.task.job);
        let task = job.and_then(|job| job.tasks.get(&report.task.kind));
        for (attempt, at, outcome) in task.iter().flat_map(|task| &task.history) {
            let is_failure = matches!(outcome, AttemptOutcome::Failed(one)
                if is_of_node(one, report.task.kind) && !one.is_of_memory());
            if !is_failure || attempt.node == node || attempt.generation != report.generation {
                continue;
            }
            let failed = self.nodes.entry(attempt.node).or_default();
            if *at > failed.void_until {
                failed.jobs.insert(report.task.job, *at);
            }
        }
    }

    /// The node to quarantine now, and why; one at a time. `ready` are the nodes that take work: too
    /// few of a fingerprint must not be left. `quarantined` are the fingerprints of those that would if
    /// they were proven. A proposal without effect is repeated after `patience`.
    fn next(
        &mut self,
        state: &State,
        ready: &BTreeMap<NodeId, Fingerprint>,
        quarantined: &[Fingerprint],
        (now, log_time): (Instant, LogTime),
        patience: Duration,
    ) -> Option<(NodeId, &'static str)> {
        self.forget(state, log_time);
        let is_on_its_way = self.proposed.is_some_and(|(node, since)| {
            ready.contains_key(&node) && now.saturating_duration_since(since) < patience
        });
        if is_on_its_way {
            return None;
        }
        self.proposed = None;
        for (&node, failed) in &self.nodes {
            let (Some(cause), Some(own)) = (failed.cause(), ready.get(&node)) else {
                continue;
            };
            let quarantined = quarantined.iter().filter(|other| *other == own).count();
            let ready = ready.values().filter(|other| *other == own).count();
            if ready > 1 && quarantined < ((ready + quarantined) / MOST).max(1) {
                self.proposed = Some((node, now));
                return Some((node, cause));
            }
            if self.kept.insert(node) {
                tracing::warn!(%node, cause,
                    "node not quarantined: too few other nodes with its fingerprint are available");
            }
        }
        None
    }

    /// Drops what is too old, and all about nodes that are not given work.
    fn forget(&mut self, state: &State, now: LogTime) {
        let is_recent = |at: LogTime| now.millis_since(at) < WINDOW_MILLIS;
        for (node, failed) in &mut self.nodes {
            let info = state.nodes.get(node);
            if info.is_some_and(|info| info.state == NodeState::Ready) {
                failed.jobs.retain(|_, at| is_recent(*at));
                failed.lost_device = failed.lost_device.filter(|at| is_recent(*at));
                failed.unstored.alone.retain(|_, at| is_recent(*at));
                failed.unstored.last = failed.unstored.last.filter(|(at, _)| is_recent(*at));
            } else {
                *failed = Failed {
                    void_until: now,
                    ..Failed::default()
                };
            }
        }
        self.nodes.retain(|node, failed| {
            let has_any = !failed.jobs.is_empty()
                || failed.lost_device.is_some()
                || failed.unstored.last.is_some()
                || is_recent(failed.void_until);
            has_any && state.nodes.contains_key(node)
        });
        let nodes = &self.nodes;
        self.kept
            .retain(|node| nodes.get(node).is_some_and(|one| one.cause().is_some()));
    }
}

impl SchedulerCore {
    /// The node that is to be quarantined now, and why.
    pub(super) fn next_quarantine(
        &mut self,
        state: &State,
        now: Instant,
        log_time: LogTime,
    ) -> Option<(NodeId, &'static str)> {
        let ready = self
            .takers(state, now)
            .filter(|(facts, _)| facts.can_render(now, &self.timings))
            .map(|(_, info)| (info.id, info.fingerprint))
            .collect();
        // Those that are gone would keep others from being quarantined.
        let quarantined = state.nodes.values().filter(|info| {
            info.state == NodeState::Quarantined
                && now.saturating_duration_since(self.last_heard(info)) <= self.timings.suspect
        });
        let quarantined: Vec<Fingerprint> = quarantined.map(|info| info.fingerprint).collect();
        let patience = self.timings.propose;
        let times = (now, log_time);
        self.evidence
            .next(state, &ready, &quarantined, times, patience)
    }
}
