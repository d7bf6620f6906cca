//! One member of the raft group: its storage, its core, and how to talk to both.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use openraft::error::{CheckIsLeaderError, ClientWriteError, Fatal, RaftError};
use openraft::{BasicNode, ServerState};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::config::{ELECTION, configuration};
use super::covered_log::CoveredLog;
use super::disk::Disk;
use super::handover::{self, Handover};
use super::log_store::{LogStore, LogVolume};
use super::network::Network;
use super::outgoing::start_core;
use super::snapshot::{Covered, Records, Snapshots};
use super::state_machine::{Published, StateMachine};
use super::writer::SNAPSHOT;
use super::{
    Peers, Raft, RaftMetrics, RecentEntries, Reserve, StoreError, compaction, election, leadership,
    wire,
};
use crate::codec::CodecError;
use crate::command::{Outcome, Stamped};
use crate::coordinator::{
    Error, Leadership, MachineClock, Member as GroupMember, MemberCall, MemberLink, ProposeError,
    RaftRole, RaftStatus, ReadError, Timing, Voter,
};
use crate::model::{Level, LogIndex, NodeId};
use crate::state::State;

/// A proposal that is not applied within this is unknown to its proposer.
const CLIENT_WRITE: Duration = Duration::from_secs(3);
/// A read whose leadership is not confirmed within this is refused.
const READ_BARRIER: Duration = Duration::from_secs(2);
/// Between two tries to confirm leadership for a read.
const CONFIRM_PAUSE: Duration = Duration::from_millis(20);
/// A founder of a cluster of one leads within this, or something is badly wrong.
const FIRST_LEADERSHIP: Duration = Duration::from_secs(10);
/// The member's tasks let go of its log within this after a stop.
const RELEASE: Duration = Duration::from_secs(5);

/// What a member is started with.
#[derive(Debug)]
pub(crate) struct MemberOptions {
    pub(crate) id: NodeId,
    pub(crate) cluster_id: String,
    pub(crate) advertise: String,
    /// Whether it founds a group of its own if it belongs to none.
    pub(crate) founds: bool,
    /// The way to other members; `None` if there can be no others.
    pub(crate) link: Option<Arc<dyn MemberLink>>,
    /// Holds the log and the snapshots.
    pub(crate) directory: PathBuf,
    /// The machine's clocks, used while this member leads.
    pub(crate) clock: Arc<dyn MachineClock>,
    /// What the log grows on when the disk is full.
    pub(crate) reserve: Arc<Reserve>,
}

/// A running member.
pub(crate) struct Member {
    pub(super) id: NodeId,
    cluster_id: String,
    pub(super) raft: Raft,
    pub(crate) timing: Timing,
    peers: Arc<Peers>,
    /// Where others reach it; `None`: nobody does.
    pub(super) advertise: Option<String>,
    state: watch::Receiver<Arc<State>>,
    applied: watch::Receiver<LogIndex>,
    recent: Option<Arc<RecentEntries>>,
    leadership: watch::Receiver<Leadership>,
    handover: Handover,
    log: Mutex<Option<LogStore>>,
    tasks: Mutex<Vec<JoinHandle<()>>>,
}

/// What a running member is made of.
pub(super) struct Parts {
    pub(super) id: NodeId,
    pub(super) cluster_id: String,
    pub(super) raft: Raft,
    pub(super) timing: Timing,
    pub(super) peers: Peers,
    /// Where others reach it; `None`: nobody does.
    pub(super) advertise: Option<String>,
    pub(super) state: watch::Receiver<Arc<State>>,
    pub(super) applied: watch::Receiver<LogIndex>,
    /// The entries that were applied lately, for replicas.
    pub(super) recent: Option<Arc<RecentEntries>>,
    /// Of the log: decides when a snapshot is taken.
    pub(super) volume: LogVolume,
    /// The current snapshot.
    pub(super) covered: watch::Receiver<Covered>,
    /// While it is full, nothing is kept behind a snapshot.
    pub(super) reserve: Option<Arc<Reserve>>,
    /// Whether another member is to lead.
    pub(super) handover: Handover,
    /// To be closed when the member stops.
    pub(super) log: Option<LogStore>,
}

impl std::fmt::Debug for Member {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Member")
            .field("id", &self.id)
            .finish_non_exhaustive()
    }
}

/// Opens the storage of a member: its log, and the state as far as its snapshot goes.
pub(super) fn open_storage(
    directory: &Path,
    reserve: &Arc<Reserve>,
    published: Published,
    disk: Disk,
) -> Result<(LogStore, StateMachine), StoreError> {
    let log = LogStore::open(&directory.join("log.redb"), reserve)?;
    let (snapshots, stored) = Snapshots::open(
        directory.join("snapshots"),
        log.get(SNAPSHOT)?,
        Records::Log(Arc::clone(log.writer())),
        disk,
    )?;
    let machine = StateMachine::open(snapshots, stored, log.volume().clone(), published);
    Ok((log, machine))
}

impl Member {
    /// Opens the storage and starts the core. The only voter of a group leads when this returns; so
    /// does a member that was to found one.
    pub(crate) async fn start(options: MemberOptions) -> Result<Self, Error> {
        let (published, state, applied) = Published::new();
        let recent = options.link.is_some().then(RecentEntries::start);
        let published = published.with_entries(recent.clone());
        let storage = |error: StoreError| Error::Storage {
            reason: error.to_string(),
        };
        let directory = options.directory;
        let reserve = Arc::clone(&options.reserve);
        let open = move || open_storage(&directory, &reserve, published, Disk::default());
        let opened = tokio::task::spawn_blocking(open).await;
        let (log, machine) = opened.map_err(raft_error)?.map_err(storage)?;
        let timing = options
            .link
            .as_ref()
            .map_or_else(Timing::default, |link| link.timing());
        let config = configuration(&options.cluster_id, ELECTION, timing).validate();
        let handover = Handover::unreached();
        let covered = machine.covered();
        let raft = start_core(
            options.id.0,
            config.map_err(raft_error)?,
            Network {
                link: options.link.clone(),
                handover: handover.clone(),
            },
            CoveredLog::new(log.clone(), covered.clone()),
            machine,
        )
        .await
        .map_err(raft_error)?;
        // The metrics show an empty log until the core runs; any response from it proves that it does.
        raft.is_initialized().await.map_err(raft_error)?;
        let member = Self::assemble(Parts {
            id: options.id,
            cluster_id: options.cluster_id,
            raft,
            timing,
            peers: Peers::Linked(options.clock, options.link),
            advertise: Some(options.advertise.clone()),
            state,
            applied,
            recent,
            volume: log.volume().clone(),
            covered,
            reserve: Some(options.reserve),
            handover,
            log: Some(log),
        });
        if options.founds {
            let members = BTreeMap::from([(options.id, options.advertise.clone())]);
            member.found(&members).await?;
        }
        member.stand_alone().await?;
        Ok(member)
    }

    /// A member of a core that runs, and what follows that.
    pub(super) fn assemble(parts: Parts) -> Self {
        let Parts {
            id,
            cluster_id,
            raft,
            timing,
            peers,
            advertise,
            state,
            applied,
            recent,
            volume,
            covered,
            reserve,
            handover,
            log,
        } = parts;
        let (leadership_sender, leadership) = watch::channel(Leadership::Other);
        if !leadership::may_have_successor(&raft.metrics().borrow()) {
            handover.set_reached();
        }
        let peers = Arc::new(peers);
        let mut tasks = vec![
            tokio::spawn(election::run(
                raft.clone(),
                Arc::clone(&peers),
                handover.clone(),
                timing,
            )),
            tokio::spawn(leadership::follow(
                raft.metrics(),
                handover.clone(),
                leadership_sender,
                timing,
            )),
            tokio::spawn(compaction::run(
                raft.clone(),
                state.clone(),
                volume,
                covered,
                reserve.clone(),
            )),
        ];
        tasks.extend(reserve.map(|reserve| {
            let handing_over = handover::run(raft.clone(), reserve, handover.clone(), timing);
            tokio::spawn(handing_over)
        }));
        Self {
            id,
            cluster_id,
            raft,
            timing,
            peers,
            advertise,
            state,
            applied,
            recent,
            leadership,
            handover,
            log: Mutex::new(log),
            tasks: Mutex::new(tasks),
        }
    }

    /// Has the only voter of a group lead at once, and be known at its address.
    async fn stand_alone(&self) -> Result<(), Error> {
        if !self.is_only_voter() {
            return Ok(());
        }
        // No other member can lead, so there is nothing to wait for.
        let role = self.raft.metrics().borrow().state;
        if !matches!(role, ServerState::Leader | ServerState::Candidate) {
            self.raft.trigger().elect().await.map_err(raft_error)?;
        }
        let mut leadership = self.leadership.clone();
        let leads = leadership.wait_for(|now| matches!(now, Leadership::Leader { .. }));
        let led = timeout(self.timing.scale(FIRST_LEADERSHIP), leads).await;
        match led.map(|led| led.map(drop)) {
            Ok(Ok(())) => {}
            Ok(Err(_)) => return Err(raft_error("the Raft core exited during startup")),
            Err(_) => return Err(raft_error("the only voter did not become leader")),
        }
        self.keep_address().await.map_err(raft_error)
    }

    pub(crate) fn state(&self) -> Arc<State> {
        self.state.borrow().clone()
    }

    pub(crate) fn applied(&self) -> watch::Receiver<LogIndex> {
        self.applied.clone()
    }

    /// Receives applied state whenever it changes. The entries are in [`Self::recent`] before.
    pub(crate) fn states(&self) -> watch::Receiver<Arc<State>> {
        self.state.clone()
    }

    /// The entries that were applied lately; `None` without a link to others.
    pub(crate) fn recent(&self) -> Option<&Arc<RecentEntries>> {
        self.recent.as_ref()
    }

    /// The newest level that this build and the replicas that follow it support.
    pub(crate) fn supported_level(&self) -> Level {
        let level = self.state.borrow().level;
        match &self.recent {
            // A lower level is that of a new cluster, or of one that was stopped for its upgrade.
            Some(recent) if level >= Level::SERVING => recent.supported_level().unwrap_or(level),
            _ => Level::NEWEST,
        }
    }

    /// Receives whether raft has this member lead. It leads for the rest of the product once it
    /// knows the time, too: `Proposer::leadership`.
    pub(crate) fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.clone()
    }

    /// Commits and applies an entry; gives its index too.
    pub(crate) async fn propose(
        &self,
        stamped: Stamped,
    ) -> Result<(Outcome, LogIndex), ProposeError> {
        let (is_running, is_leader) = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow();
            let is_leader = metrics.state == ServerState::Leader;
            (metrics.running_state.is_ok(), is_leader)
        };
        if !is_running {
            return Err(ProposeError::Stopped);
        }
        if !is_leader {
            return Err(ProposeError::NoLeader);
        }
        let limit = self.timing.scale(CLIENT_WRITE);
        match timeout(limit, self.raft.client_write(stamped)).await {
            Ok(Ok(response)) => {
                let outcome = response.data.0.ok_or(ProposeError::Unknown)?;
                Ok((outcome, LogIndex(response.log_id.index)))
            }
            // It may be in the log, so the next leader may commit it. That holds where the answer
            // is to ask another leader, too: an entry that was appended and then removed here by
            // the next leader gets the same one, and a third member may still have it.
            Ok(Err(RaftError::APIError(
                ClientWriteError::ForwardToLeader(_) | ClientWriteError::ChangeMembershipError(_),
            )))
            | Ok(Err(RaftError::Fatal(_)))
            | Err(_) => Err(ProposeError::Unknown),
        }
    }

    /// Whether the core has ended.
    pub(crate) fn has_stopped(&self) -> bool {
        self.raft.metrics().borrow().running_state.is_err()
    }

    /// Confirms leadership and waits until everything committed before that is applied.
    pub(crate) async fn confirm(&self) -> Result<(), ReadError> {
        let confirmed = async {
            while let Err(error) = self.raft.ensure_linearizable().await {
                match error {
                    // One heartbeat to each member was sent, and too many were lost.
                    RaftError::APIError(CheckIsLeaderError::QuorumNotEnough(_)) => {
                        tokio::time::sleep(CONFIRM_PAUSE).await;
                    }
                    RaftError::APIError(CheckIsLeaderError::ForwardToLeader(_)) => {
                        return Err(ReadError::NoLeader);
                    }
                    RaftError::Fatal(_) => return Err(ReadError::Stopped),
                }
            }
            // openraft lets a leader that was restarted lead on in its term, with the commits
            // that it had noted: fewer, perhaps, than it had acknowledged. All of them are in
            // its log, and it leads by our count once it has applied that.
            let mut leadership = self.leadership.clone();
            let leads = leadership.wait_for(|now| matches!(now, Leadership::Leader { .. }));
            leads.await.map(drop).map_err(|_| ReadError::Stopped)
        };
        timeout(self.timing.scale(READ_BARRIER), confirmed)
            .await
            .unwrap_or(Err(ReadError::Timeout))
    }

    /// Takes a snapshot now, whatever the log's size.
    #[cfg(test)]
    pub(crate) async fn snapshot(&self) -> Result<(), Error> {
        self.raft.trigger().snapshot().await.map_err(raft_error)?;
        let applied = self.raft.metrics().borrow().last_applied;
        self.raft
            .wait(Some(Duration::from_secs(10)))
            .metrics(|metrics| metrics.snapshot >= applied, "snapshot")
            .await
            .map(|_| ())
            .map_err(raft_error)
    }

    /// Lets the next write to the log fail as on a broken disk.
    #[cfg(test)]
    pub(crate) fn break_disk(&self) {
        let log = self.log.lock().unwrap_or_else(PoisonError::into_inner);
        log.as_ref().expect("the member runs").break_disk();
    }

    /// Entries that were removed from the log, behind a snapshot.
    #[cfg(test)]
    pub(crate) fn purged(&self) -> Option<u64> {
        let purged = self.raft.metrics().borrow().purged;
        purged.map(|log_id| log_id.index)
    }

    /// Whether this member makes room for another leader once its disk is full.
    pub(crate) fn may_hand_over(&self) -> bool {
        self.handover.is_possible()
    }

    /// Whether no other member has a vote.
    pub(crate) fn is_only_voter(&self) -> bool {
        let receiver = self.raft.metrics();
        let metrics = receiver.borrow();
        metrics.membership_config.voter_ids().eq([self.id.0])
    }

    /// Answers a request of another member. `None`: it is not one for raft.
    pub(crate) async fn answer(
        &self,
        call: MemberCall,
        body: &[u8],
    ) -> Result<Option<Vec<u8>>, CodecError> {
        // Only other members send these.
        if matches!(call, MemberCall::Append | MemberCall::Vote) {
            self.handover.set_reached();
        }
        wire::answer(&self.raft, call, body, self.timing).await
    }

    /// The voters of the group, as far as they answer in time. All are asked at once, and none
    /// is waited for any more once `is_enough` of what is known.
    pub(crate) async fn voters(&self, is_enough: impl Fn(&[Voter]) -> bool) -> Vec<Voter> {
        let known = self.status().voters;
        let mut voters = vec![Voter::default(); known.len()];
        let ask = |(at, voter): (usize, GroupMember)| async move {
            let is_self = voter.id == self.id;
            let mut asked = self.peers.voter(voter.id.0, &voter.address, is_self).await;
            if is_self {
                asked.level = asked.level.min(Some(self.supported_level()));
            }
            (at, asked)
        };
        let mut answers: FuturesUnordered<_> = known.into_iter().enumerate().map(ask).collect();
        while let Some((at, voter)) = answers.next().await {
            voters[at] = voter;
            if is_enough(&voters) {
                break;
            }
        }
        voters
    }

    pub(crate) fn status(&self) -> RaftStatus {
        let receiver = self.raft.metrics();
        let metrics = receiver.borrow();
        let membership = metrics.membership_config.membership();
        let voters: Vec<u64> = membership.voter_ids().collect();
        let (voting, learning) = membership
            .nodes()
            .map(|(id, node)| self.describe(&metrics, *id, node))
            .partition(|member| voters.contains(&member.id.0));
        RaftStatus {
            node_id: self.id,
            cluster_id: self.cluster_id.clone(),
            state: role(metrics.state),
            leader_id: metrics.current_leader.map(NodeId),
            term: metrics.current_term,
            last_log_index: LogIndex(metrics.last_log_index.unwrap_or(0)),
            applied_index: LogIndex(metrics.last_applied.map_or(0, |log_id| log_id.index)),
            voters: voting,
            learners: learning,
        }
    }

    fn describe(&self, metrics: &RaftMetrics, id: u64, node: &BasicNode) -> GroupMember {
        let is_self = id == self.id.0;
        // A follower that has acknowledged any entry since this member leads counts as reachable.
        // Members that do not lead know this only of themselves and of the leader.
        let is_followed = metrics
            .replication
            .as_ref()
            .and_then(|replication| replication.get(&id))
            .is_some_and(Option::is_some);
        GroupMember {
            id: NodeId(id),
            address: node.addr.clone(),
            reachable: is_self || is_followed || metrics.current_leader == Some(id),
        }
    }

    /// Waits until the core has failed for good, and returns the reason; never returns after
    /// a stop.
    pub(crate) async fn failed(&self) -> String {
        let mut metrics = self.raft.metrics();
        loop {
            let running = metrics.borrow_and_update().running_state.clone();
            match running {
                Err(Fatal::Stopped) => std::future::pending().await,
                Err(fatal) => return fatal.to_string(),
                Ok(()) => {}
            }
            if metrics.changed().await.is_err() && metrics.borrow().running_state.is_ok() {
                return "the Raft core exited without an error".to_owned();
            }
        }
    }

    /// Stops the core and waits until the log is closed.
    pub(crate) async fn shutdown(&self) {
        if let Err(error) = self.raft.shutdown().await {
            tracing::warn!(%error, "the Raft core did not shut down cleanly");
        }
        let tasks = std::mem::take(&mut *self.tasks.lock().unwrap_or_else(PoisonError::into_inner));
        for task in tasks {
            task.abort();
            // Either it ended or it was aborted: both are what is wanted.
            drop(task.await);
        }
        let log = self
            .log
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .take();
        if let Some(log) = log
            && timeout(RELEASE, log.close()).await.is_err()
        {
            tracing::warn!("the Raft log is still in use after shutdown");
        }
    }
}

fn role(state: ServerState) -> RaftRole {
    match state {
        ServerState::Leader => RaftRole::Leader,
        ServerState::Follower => RaftRole::Follower,
        ServerState::Candidate => RaftRole::Candidate,
        ServerState::Learner => RaftRole::Learner,
        ServerState::Shutdown => RaftRole::Shutdown,
    }
}

pub(super) fn raft_error(error: impl std::fmt::Display) -> Error {
    Error::Raft {
        reason: error.to_string(),
    }
}
