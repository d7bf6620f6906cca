//! Messages between a node and the leader. They cross machines.

use cluster::command::{AttemptCost, Rejection, Report};
use cluster::model::{Epoch, Incarnation, NodeId, NodeState, Registration, RunNumber, TaskRef};
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};

use crate::Inventory;
use crate::ports::Extension;

/// What a node sends to the leader every second, and at once when a slot frees.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Poll {
    /// Who.
    pub node: NodeId,
    /// Which start of it.
    pub incarnation: Incarnation,
    /// Every lease it holds; only these are renewed.
    pub held: Vec<Held>,
    /// Ended attempts, repeated until the reply lists them.
    pub reports: Vec<Report>,
    /// Leases handed back without blame (drain).
    pub handed_back: Vec<(TaskRef, Epoch)>,
    /// Slots that could begin something now.
    pub free_slots: u32,
    /// How many of them have outputs that are still being stored: what follows from these is
    /// not open yet.
    pub settling_slots: u32,
    /// Transfers that could begin now; they take no slot.
    pub free_transfers: u32,
    /// Takes nothing new.
    pub draining: bool,
    /// The costs of `reports`. They travel in an [`ExtendedPoll`].
    #[serde(skip)]
    pub costs: Vec<AttemptCost>,
}

/// A poll with its costs, as it travels.
pub type ExtendedPoll = (Poll, Option<Vec<AttemptCost>>);

/// An answer with the [`Extension`] of each of its assignments.
#[derive(Debug, Serialize, Deserialize)]
pub struct ExtendedAnswer(PollAnswer, Vec<Extension>);

impl From<PollAnswer> for ExtendedAnswer {
    fn from(mut answer: PollAnswer) -> Self {
        let extensions = answer.extensions().map(std::mem::take).collect();
        Self(answer, extensions)
    }
}

impl From<ExtendedAnswer> for PollAnswer {
    fn from(ExtendedAnswer(mut answer, extensions): ExtendedAnswer) -> Self {
        for (field, extension) in answer.extensions().zip(extensions) {
            *field = extension;
        }
        answer
    }
}

/// A lease a node works on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Held {
    /// The task.
    pub task: TaskRef,
    /// The attempt.
    pub epoch: Epoch,
    /// Units done so far (frames, samples, bytes).
    pub units: u64,
}

/// The leader's answer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PollReply {
    /// Runs to begin, each for one slot: one task, or consecutive segments of one job.
    pub assign: Vec<Vec<WireAssignment>>,
    /// Attempts to stop and forget.
    pub revoke: Vec<(TaskRef, Epoch)>,
    /// Reports that were dealt with, and whether each was accepted.
    pub reported: Vec<(TaskRef, Epoch, Result<(), Rejection>)>,
    /// Runs whose segments that have not begun are to be handed back: another workspace
    /// waits for the slot.
    pub hand_back: Vec<RunNumber>,
    /// Leases renewed.
    pub renewed: u32,
}

/// An assignment as it travels.
pub type WireAssignment = crate::ports::Assignment;

impl PollReply {
    /// Whether it carries nothing that a node must act on.
    pub fn is_empty(&self) -> bool {
        self.assign.is_empty()
            && self.revoke.is_empty()
            && self.reported.is_empty()
            && self.hand_back.is_empty()
    }
}

/// Which leadership an answer comes from; a later one is greater. A process that was suspended may
/// believe that it still leads: nodes pass over what it says once they know its successor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LeaderRank {
    /// Raft's term.
    pub term: u64,
    /// Who leads: two members may lead in one term, the one with the lower id first.
    pub node: NodeId,
}

/// The answer to a poll.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PollAnswer {
    /// Who gave it; `None`: nobody who leads.
    pub rank: Option<LeaderRank>,
    /// What the node is to do.
    pub reply: Result<PollReply, PollError>,
}

impl PollAnswer {
    /// Nobody who leads was there to answer.
    pub const NO_LEADER: Self = Self {
        rank: None,
        reply: Err(PollError::NoLeader),
    };

    fn extensions(&mut self) -> impl Iterator<Item = &mut Extension> {
        let runs = self.reply.iter_mut().flat_map(|reply| &mut reply.assign);
        runs.flatten().map(|assignment| &mut assignment.extension)
    }
}

/// Why a poll has no answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum PollError {
    /// No leader is known, or it stopped leading meanwhile: poll again.
    #[error("no leader is known")]
    NoLeader,
    /// The cluster does not know the node: it must register (again).
    #[error("node is not registered")]
    Unregistered,
    /// A later start of the node has registered: this one must stop working.
    #[error("another incarnation of the node has registered")]
    Superseded,
}

/// Why a node is not registered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum RegisterError {
    /// It may or may not be: register again.
    #[error("the registration is still pending")]
    NoOutcome,
    /// It never will be.
    #[error("the registration was rejected: {0}")]
    Refused(Rejection),
}

/// A node's question whether the cluster gives it work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct StandingQuery {
    /// Who.
    pub node: NodeId,
    /// Which start of it.
    pub incarnation: Incarnation,
    /// It was quarantined when it last asked, and has made the golden render since.
    pub is_proven: bool,
}

/// The way from a node to the leader: a mailbox in one process, a connection between two.
pub trait Leader: Send + Sync + 'static {
    /// Makes a node known to the cluster. May be repeated.
    fn register(&self, registration: Registration)
    -> BoxFuture<'static, Result<(), RegisterError>>;

    /// Sends a poll. The answer may take a poll interval; a later poll of the same node
    /// makes the earlier one be answered at once.
    fn poll(&self, poll: Poll) -> BoxFuture<'static, PollAnswer>;

    /// Tells the leader what a node has. Best effort: nodes repeat it.
    fn announce(&self, node: NodeId, inventory: Inventory) -> BoxFuture<'static, ()>;

    /// Asks for the state of a node, and has it given work again if it is quarantined and proven.
    /// `None`: nobody who knows has answered.
    fn standing(&self, query: StandingQuery) -> BoxFuture<'static, Option<NodeState>>;
}
