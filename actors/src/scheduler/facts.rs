//! What the scheduler remembers of nodes and leases between rounds. All of it comes from
//! polls and from its own grants, and is lost without harm with the leader.

use std::time::{Duration, Instant};

use cluster::command::{AttemptCost, Granted, Rejection, Report};
use cluster::model::fault::Fault;
use cluster::model::{Epoch, Incarnation, NodeId, RunNumber, TaskRef};

use crate::config::Timings;
use crate::poll::Held;

/// How long downloads prefer other nodes to one whose disk has failed one.
const DISK_DOUBT: Duration = Duration::from_secs(60);

/// One poll that waits for its answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Ticket(pub(crate) u64);

/// A leased attempt.
pub(super) type Lease = (TaskRef, Epoch);

/// A node as its polls show it.
#[derive(Debug, Clone)]
pub(super) struct NodeFacts {
    pub(super) incarnation: Incarnation,
    pub(super) first_poll: Instant,
    pub(super) last_poll: Instant,
    pub(super) free_slots: u32,
    pub(super) settling_slots: u32,
    pub(super) free_transfers: u32,
    pub(super) is_draining: bool,
    pub(super) held: Vec<Held>,
    /// The last task that was granted for its overflow slot.
    pub(super) overflow: Option<TaskRef>,
    /// The number of its last grant, among those of this leader.
    pub(super) last_turn: u64,
    /// When its disk last failed a download.
    failed_download: Option<Instant>,
    /// When a worker of it last rendered or could have begun to.
    pub(super) had_worker: Instant,
    /// The poll that waits, and since when.
    pub(super) ticket: Option<(Ticket, Instant)>,
    /// When it was last looked whether there is an answer to that poll.
    pub(super) looked_at: Option<Instant>,
    /// Reports that no committed batch holds yet.
    pub(super) reports: Vec<Report>,
    /// Their costs.
    pub(super) costs: Vec<AttemptCost>,
    /// Leases it gave back that no committed batch has released yet.
    pub(super) handed_back: Vec<Lease>,
    /// Granted runs that the next answer to the node carries.
    pub(super) to_send: Vec<Vec<Granted>>,
    /// Reports to be confirmed.
    pub(super) confirmed: Vec<(TaskRef, Epoch, Result<(), Rejection>)>,
}

impl NodeFacts {
    pub(super) fn new(incarnation: Incarnation, now: Instant) -> Self {
        Self {
            incarnation,
            first_poll: now,
            last_poll: now,
            free_slots: 0,
            settling_slots: 0,
            free_transfers: 0,
            is_draining: false,
            held: Vec::new(),
            overflow: None,
            last_turn: 0,
            failed_download: None,
            had_worker: now,
            ticket: None,
            looked_at: None,
            reports: Vec::new(),
            costs: Vec::new(),
            handed_back: Vec::new(),
            to_send: Vec::new(),
            confirmed: Vec::new(),
        }
    }

    /// Takes in a report of this node.
    pub(super) fn note_transfer(&mut self, report: &Report, now: Instant) {
        let kind = report.task.kind;
        if let Err(failure) = &report.result
            && kind.is_transfer()
            && failure.fault(kind) == Fault::Node
        {
            self.failed_download = Some(now);
        }
    }

    pub(super) fn has_failed_download(&self, now: Instant) -> bool {
        self.failed_download
            .is_some_and(|at| now.saturating_duration_since(at) < DISK_DOUBT)
    }

    /// Whether it has a worker that renders, or one that is being started.
    pub(super) fn can_render(&self, now: Instant, timings: &Timings) -> bool {
        now.saturating_duration_since(self.had_worker) <= timings.ready
    }
}

/// A live attempt as the leader watches it.
#[derive(Debug, Clone, Copy)]
pub(super) struct LeaseFacts {
    pub(super) node: NodeId,
    pub(super) run: RunNumber,
    /// When its node last listed it, or when this leader first saw it: renewal.
    pub(super) renewed: Instant,
    /// The node has listed it at least once, so the grant has arrived.
    pub(super) is_listed: bool,
    /// Polls in a row, an interval apart, that should have listed it and did not.
    pub(super) misses: u32,
    /// When it was last sent or last missed.
    pub(super) marked: Instant,
    /// It was sent a second time.
    pub(super) is_resent: bool,
    /// Units done.
    pub(super) units: u64,
    /// When work on it began, as far as this leader has seen it: the first units were done, or the
    /// task before it in its run ended.
    pub(super) began: Option<Instant>,
}

impl LeaseFacts {
    pub(super) fn new(node: NodeId, run: RunNumber, now: Instant) -> Self {
        Self {
            node,
            run,
            renewed: now,
            is_listed: false,
            misses: 0,
            marked: now,
            is_resent: false,
            units: 0,
            began: None,
        }
    }

    /// Whether its node knows of it, or must have known.
    pub(super) fn is_known(&self) -> bool {
        self.is_listed || self.misses > 0
    }
}
