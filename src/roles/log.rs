//! The cluster's log as this process has it: as a member of the raft group, or as a read replica.

use std::sync::Arc;
use std::time::Instant;

use actors::ports::{Clock, Coordinator as CoordinatorPort};
use cluster::coordinator::{
    ChangeError, ClockNote, Coordinator, MachineClock as _, RaftStatus, SystemClock,
};
use cluster::model::{LogTime, NodeId, RanTime};
use cluster::{ReadReplica, State};

/// A process's access to the log. Clones share it.
#[derive(Debug, Clone)]
pub enum ClusterLog {
    /// The process has the coordinator role.
    Member(Coordinator),
    /// Coordinators are other processes.
    Replica(ReadReplica),
}

impl ClusterLog {
    /// The same, for those who take it as a port.
    pub fn port(&self) -> Arc<dyn CoordinatorPort> {
        match self {
            Self::Member(coordinator) => Arc::new(coordinator.clone()),
            Self::Replica(replica) => Arc::new(replica.clone()),
        }
    }

    /// Applied state here.
    pub fn state(&self) -> Arc<State> {
        match self {
            Self::Member(coordinator) => coordinator.state(),
            Self::Replica(replica) => replica.state(),
        }
    }

    /// Whether this process leads.
    pub fn leads(&self) -> bool {
        match self {
            Self::Member(coordinator) => coordinator.leads(),
            Self::Replica(_) => false,
        }
    }

    /// Where the leader is, if it is another process and known.
    pub fn leader_elsewhere(&self) -> Option<String> {
        match self {
            Self::Member(coordinator) => coordinator.leader_elsewhere(),
            Self::Replica(replica) => replica.leader(),
        }
    }

    /// The raft group as this member sees it; for a replica, as the leader does.
    pub fn raft_status(&self) -> RaftStatus {
        match self {
            Self::Member(coordinator) => coordinator.raft_status(),
            Self::Replica(replica) => replica.raft_status(),
        }
    }

    /// The wall clock that was not believed at this start, if it was not.
    pub fn clock_note(&self) -> Option<ClockNote> {
        match self {
            Self::Member(coordinator) => coordinator.clock_note(),
            // It only follows the leader's.
            Self::Replica(_) => None,
        }
    }

    /// Makes the coordinator at `address` a member.
    ///
    /// # Errors
    /// [`ChangeError`].
    pub async fn add_member(&self, address: &str) -> Result<(), ChangeError> {
        match self {
            Self::Member(coordinator) => coordinator.add_member(address).await,
            Self::Replica(replica) => replica.add_member(address).await,
        }
    }

    /// Ends the membership of a coordinator.
    ///
    /// # Errors
    /// [`ChangeError`].
    pub async fn remove_member(&self, id: NodeId) -> Result<(), ChangeError> {
        match self {
            Self::Member(coordinator) => coordinator.remove_member(id).await,
            Self::Replica(replica) => replica.remove_member(id).await,
        }
    }

    fn times(&self) -> (LogTime, RanTime) {
        match self {
            Self::Member(coordinator) => coordinator.times(),
            Self::Replica(replica) => replica.times(),
        }
    }
}

/// Log time and running time are the cluster's, so that they can be compared with the stamps of the log.
impl Clock for ClusterLog {
    fn now(&self) -> Instant {
        Instant::now()
    }

    fn log_time(&self) -> LogTime {
        self.times().0
    }

    fn ran(&self) -> RanTime {
        self.times().1
    }

    fn wall(&self) -> LogTime {
        SystemClock.wall()
    }
}
