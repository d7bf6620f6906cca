//! A member among the others: whatever is asked of it goes to the leader, wherever that is.
//!
//! A command is handed on by whoever received it from a client, and by nobody else. It is tried again
//! if it has certainly not been proposed, or if applying it twice does no harm.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep, timeout_at};

use super::forming::{Affiliation, Belonging, Contacted, Promise, invite};
use super::leader_calls::{
    Applied, Attempts, LEADER_LIMIT, PAUSE, PROPOSE_LIMIT, ReadPoint, change_at, propose_at,
    read_at, wait_for,
};
use super::link::{LinkError, MemberCall, MemberLink, ask};
use super::upkeep::Voter;
use super::{ChangeError, ProposeError, Proposer, ReadBarrier, ReadError, full, majority};
use crate::State;
use crate::codec::{self, CodecError};
use crate::command::{Command, Outcome};
use crate::model::{Level, NodeId};
use crate::raft::{Member, Reserve};
use crate::replica::GroupReport;
use crate::state_size::join_time;

/// A change of who belongs to the group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Change {
    /// The process at this address becomes a member.
    Add(String),
    /// The member is removed.
    Remove(NodeId),
}

/// This member and its way to the others.
#[derive(Debug)]
pub(super) struct Group {
    pub(super) member: Arc<Member>,
    pub(super) proposer: Arc<Proposer>,
    pub(super) reserve: Arc<Reserve>,
    link: Option<Arc<dyn MemberLink>>,
    /// What it has promised, if it may have no log yet.
    promise: Option<Promise>,
    /// Confirms that this member leads.
    leading: ReadBarrier,
    /// Asks the leader how far its log has come, and waits for that here. `None` without a link.
    following: Option<ReadBarrier>,
}

impl Group {
    pub(super) fn new(
        member: Arc<Member>,
        proposer: Arc<Proposer>,
        reserve: Arc<Reserve>,
        link: Option<Arc<dyn MemberLink>>,
        promise: Option<Promise>,
    ) -> Self {
        let leading = ReadBarrier::of_leader(Arc::clone(&member));
        let following = link.clone().map(|link| {
            let (member, proposer) = (Arc::clone(&member), Arc::clone(&proposer));
            ReadBarrier::start(link.timing(), move || {
                let (member, proposer) = (Arc::clone(&member), Arc::clone(&proposer));
                let link = Arc::clone(&link);
                async move { follow(&member, &proposer, &*link).await }
            })
        });
        Self {
            member,
            proposer,
            reserve,
            link,
            promise,
            leading,
            following,
        }
    }

    pub(super) fn stop(&self) {
        self.leading.stop();
        if let Some(following) = &self.following {
            following.stop();
        }
    }

    /// Has the leader commit `command`; its outcome is in applied state here when this returns,
    /// unless this process is far behind.
    pub(super) async fn propose(&self, command: Command) -> Result<Outcome, ProposeError> {
        let Some(link) = &self.link else {
            return self.propose_here(command).await.map(|(outcome, _)| outcome);
        };
        let mut attempts = Attempts::of(&command, link.timing());
        loop {
            let proposing = async {
                if self.proposer.leads() {
                    self.propose_here(command.clone()).await
                } else {
                    self.hand_on(&**link, &command).await
                }
            };
            let proposed = timeout_at(attempts.end(), proposing).await;
            let proposed = proposed.unwrap_or(Err(ProposeError::Unknown));
            match proposed {
                Err(error) => attempts.next(error).await?,
                Ok((outcome, index)) => {
                    let deadline = Instant::now() + link.timing().scale(LEADER_LIMIT);
                    wait_for(self.member.applied(), index, deadline).await;
                    return Ok(outcome);
                }
            }
        }
    }

    /// Commits `command` if this process leads in `term`.
    pub(super) async fn propose_in(
        &self,
        term: u64,
        command: Command,
    ) -> Result<Outcome, ProposeError> {
        if self.proposer.term() != Some(term) {
            return Err(ProposeError::NoLeader);
        }
        self.propose_here(command).await.map(|(outcome, _)| outcome)
    }

    /// Commits `command` if this process leads.
    async fn propose_here(&self, command: Command) -> Result<Applied, ProposeError> {
        if self.reserve.is_full() && !full::may_use_reserve(&command) {
            let is_last = self.proposer.leads() && !self.member.may_hand_over();
            return Err(if is_last {
                ProposeError::DiskFull
            } else {
                ProposeError::NoLeader
            });
        }
        self.proposer.propose(command).await
    }

    async fn hand_on(
        &self,
        link: &dyn MemberLink,
        command: &Command,
    ) -> Result<Applied, ProposeError> {
        if self.member.has_stopped() {
            return Err(ProposeError::Stopped);
        }
        let address = self.leader_elsewhere().ok_or(ProposeError::NoLeader)?;
        propose_at(link, &address, command).await
    }

    /// The address of the leader, if it is another process.
    pub(super) fn leader_elsewhere(&self) -> Option<String> {
        let (id, address) = self.member.leader()?;
        (id != self.member.status().node_id).then_some(address)
    }

    /// Applied state that holds everything committed before the call.
    pub(super) async fn read(&self) -> Result<Arc<State>, ReadError> {
        let deadline = Instant::now() + self.member.timing.scale(LEADER_LIMIT);
        loop {
            let barrier = match &self.following {
                Some(following) if !self.proposer.leads() => following,
                _ => &self.leading,
            };
            let passed = timeout_at(deadline, barrier.pass()).await;
            match passed.unwrap_or(Err(ReadError::Timeout)) {
                // One that led may learn only now that it has a successor.
                Err(ReadError::NoLeader)
                    if self.link.is_some() && Instant::now() + PAUSE < deadline =>
                {
                    sleep(PAUSE).await;
                }
                passed => return passed.map(|()| self.member.state()),
            }
        }
    }

    /// Changes who the members are.
    pub(super) async fn change(&self, change: Change) -> Result<(), ChangeError> {
        let alone = || ChangeError::Refused("this process has no internal listener".to_owned());
        let link = self.link.as_ref().ok_or_else(alone)?;
        if self.proposer.leads() {
            return self.change_here(change).await;
        }
        let address = self.leader_elsewhere().ok_or(ChangeError::NoLeader)?;
        let join_time = join_time(&self.member.state());
        change_at(&**link, &address, &change, join_time).await
    }

    async fn change_here(&self, change: Change) -> Result<(), ChangeError> {
        if !self.proposer.leads() {
            return Err(ChangeError::NoLeader);
        }
        let Some(link) = &self.link else {
            return Err(ChangeError::NoLeader);
        };
        let (status, level) = (self.member.status(), self.member.state().level);
        let address = match change {
            Change::Remove(id) => {
                majority::check_removal(&**link, &status, id).await?;
                return self.member.remove(id).await;
            }
            Change::Add(address) => address,
        };
        let id = invite(&**link, &address, &status.cluster_id, level).await?;
        if let Some(former) = status.at(&address).filter(|member| member.id != id) {
            let former = former.id;
            return Err(ChangeError::Refused(format!(
                "{address} is member {former}, but now uses a different data directory: remove {former} first"
            )));
        }
        let has_vote = status.voters.iter().any(|member| member.id == id);
        let mut members = status.voters.iter().chain(&status.learners);
        let has_moved = members.any(|member| member.id == id && member.address != address);
        majority::check_addition(&**link, &status, id, &address).await?;
        if has_moved {
            self.member.move_member(id, &address).await?;
        }
        match (has_vote, has_moved) {
            (false, _) => self.member.add(id, &address).await,
            (true, true) => Ok(()),
            (true, false) => {
                let problem = format!("{address} is already member {id}");
                Err(ChangeError::Refused(problem))
            }
        }
    }

    /// Answers a request of another member.
    pub(super) async fn answer(
        &self,
        call: MemberCall,
        body: &[u8],
    ) -> Result<Vec<u8>, CodecError> {
        if let Some(answer) = self.member.answer(call, body).await? {
            return Ok(answer);
        }
        match call {
            MemberCall::Propose => {
                let command: Command = codec::decode(body)?;
                let proposed = if command.is_of_leader() {
                    // Of a leader that has a successor by now.
                    Err(ProposeError::NoLeader)
                } else {
                    self.propose_here(command).await
                };
                codec::encode(&proposed)
            }
            MemberCall::Read => codec::encode(&self.read_point().await),
            MemberCall::Change => codec::encode(&self.change_here(codec::decode(body)?).await),
            MemberCall::Contact => codec::encode(&self.contacted()),
            MemberCall::Promise => {
                let promise: Promise = codec::decode(body)?;
                let status = self.member.status();
                let is_ours = promise.cluster == status.cluster_id
                    && promise.members.contains_key(&status.node_id);
                let refusal = || format!("the node belongs to cluster {}", status.cluster_id);
                codec::encode(&is_ours.then_some(()).ok_or_else(refusal))
            }
            MemberCall::Status => codec::encode(&GroupReport {
                status: self.member.status(),
                times: self.proposer.times(),
                acknowledged: self.member.acknowledged(),
            }),
            MemberCall::Facts
            | MemberCall::Append
            | MemberCall::Vote
            | MemberCall::Snapshot
            | MemberCall::Follow => codec::encode(&Voter {
                wall: Some(self.proposer.clocks.wall()),
                level: Some(self.member.supported_level()),
            }),
        }
    }

    async fn read_point(&self) -> Result<ReadPoint, ReadError> {
        self.leading.pass().await?;
        if !self.proposer.leads() {
            // It leads by raft's count, and has not asked for the time yet.
            return Err(ReadError::NoLeader);
        }
        Ok(ReadPoint {
            applied: self.member.state().applied,
            times: self.proposer.times(),
        })
    }

    fn contacted(&self) -> Contacted {
        let status = self.member.status();
        let affiliation = if status.voters.is_empty() {
            Affiliation::Newcomer(self.promise.clone())
        } else {
            let members = status.voters.into_iter().chain(status.learners);
            Affiliation::Member(Belonging {
                cluster: status.cluster_id,
                leads: self.proposer.leads(),
                members: members.map(|member| (member.id, member.address)).collect(),
            })
        };
        Contacted {
            node: status.node_id,
            level: Level::NEWEST,
            affiliation,
        }
    }
}

/// Waits until everything is applied here that was committed before the call.
async fn follow(
    member: &Member,
    proposer: &Proposer,
    link: &dyn MemberLink,
) -> Result<(), ReadError> {
    let deadline = Instant::now() + link.timing().scale(LEADER_LIMIT);
    loop {
        if member.has_stopped() {
            return Err(ReadError::Stopped);
        }
        if proposer.leads() {
            return member.confirm().await;
        }
        if let Some((_, address)) = member.leader()
            && let Some(point) = read_at(link, &address, deadline).await
        {
            proposer.clocks.follow_leader(point.times);
            let is_applied = wait_for(member.applied(), point.applied, deadline).await;
            return is_applied.then_some(()).ok_or(ReadError::Timeout);
        }
        if Instant::now() + PAUSE >= deadline {
            return Err(ReadError::NoLeader);
        }
        sleep(PAUSE).await;
    }
}

/// Has the cluster of the member at `address` commit `command`: for tools that run beside a member,
/// with its credentials.
///
/// # Errors
/// [`ProposeError::NoLeader`] also if nobody answers; nothing was proposed then.
pub async fn propose_through(
    link: &dyn MemberLink,
    address: &str,
    command: &Command,
) -> Result<Outcome, ProposeError> {
    let limit = link.timing().scale(LEADER_LIMIT);
    let contacted: Result<Contacted, LinkError> =
        ask(link, address, MemberCall::Contact, &(), limit).await;
    let Ok(Contacted {
        affiliation: Affiliation::Member(belonging),
        ..
    }) = contacted
    else {
        return Err(ProposeError::NoLeader);
    };
    for address in belonging.members.values() {
        let call = MemberCall::Propose;
        let limit = link.timing().scale(PROPOSE_LIMIT);
        let proposed: Result<Result<Applied, ProposeError>, LinkError> =
            ask(link, address, call, command, limit).await;
        match proposed {
            Ok(Err(ProposeError::NoLeader | ProposeError::Stopped))
            | Err(LinkError::NotSent(_)) => {}
            Ok(proposed) => return proposed.map(|(outcome, _)| outcome),
            Err(LinkError::Unknown(_)) => return Err(ProposeError::Unknown),
        }
    }
    Err(ProposeError::NoLeader)
}
