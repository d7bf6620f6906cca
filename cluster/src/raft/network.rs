//! The way from a member to the others of its group.

use std::fmt::Debug;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use openraft::BasicNode;
use openraft::error::{
    InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError, Unreachable,
};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::TypeConfig;
use super::config::chunk_timeout;
use super::election;
use super::handover::Handover;
use super::wire::{Append, Appended, Fault, Installed, Voted};
use crate::coordinator::{LinkError, MachineClock, MemberCall, MemberLink, Recipient, Voter, ask};
use crate::model::{Level, NodeId};

/// A member that cannot be reached is tried again after this. A follower stands for election after
/// eight times as long without a heartbeat.
const UNREACHABLE_PAUSE: Duration = Duration::from_millis(200);

/// A voter that does not answer within this is taken for unreachable.
const VOTER_ANSWERS: Duration = Duration::from_secs(1);

/// Where a member finds the voters of its group.
#[derive(Debug)]
pub(super) enum Peers {
    /// This machine's clock, and other processes; `None` if there can be no others.
    Linked(Arc<dyn MachineClock>, Option<Arc<dyn MemberLink>>),
    /// On the network of a simulation.
    #[cfg(test)]
    Simulated(super::simulation::SimulatedVoters),
}

impl Peers {
    /// What is known of a voter; `is_self` if it is this member.
    pub(super) async fn voter(&self, id: u64, address: &str, is_self: bool) -> Voter {
        match self {
            Self::Linked(clock, _) if is_self => Voter {
                wall: Some(clock.wall()),
                level: Some(Level::NEWEST),
            },
            Self::Linked(_, None) => Voter::default(),
            Self::Linked(_, Some(link)) => {
                let node = Some(NodeId(id));
                let to = Recipient { address, node };
                let limit = link.timing().scale(VOTER_ANSWERS);
                let answer = ask(&**link, to, MemberCall::Facts, &(), limit).await;
                answer.unwrap_or_else(|error| {
                    tracing::debug!(id, %error, "voter is not responding");
                    Voter::default()
                })
            }
            #[cfg(test)]
            Self::Simulated(voters) => voters.voter(id).await,
        }
    }

    /// Whether another voter responds to a pre-vote, and does not object.
    pub(super) async fn consents(&self, id: u64, address: &str) -> bool {
        match self {
            Self::Linked(_, None) => false,
            Self::Linked(_, Some(link)) => {
                let node = Some(NodeId(id));
                let to = Recipient { address, node };
                let limit = link.timing().scale(election::CANVASS);
                let request = election::pre_vote();
                let voted = ask::<Voted>(&**link, to, MemberCall::Vote, &request, limit).await;
                matches!(voted, Ok(Ok(_)))
            }
            #[cfg(test)]
            Self::Simulated(voters) => voters.consents(id).await,
        }
    }
}

/// Makes the links of a member's core.
#[derive(Debug)]
pub(super) struct Network {
    pub(super) link: Option<Arc<dyn MemberLink>>,
    pub(super) handover: Handover,
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Link;

    async fn new_client(&mut self, target: u64, node: &BasicNode) -> Link {
        Link {
            link: self.link.clone(),
            handover: self.handover.clone(),
            target,
            address: node.addr.clone(),
        }
    }
}

/// The way to one member.
#[derive(Debug)]
pub(super) struct Link {
    link: Option<Arc<dyn MemberLink>>,
    handover: Handover,
    target: u64,
    address: String,
}

type Answer<T, E> = Result<T, RPCError<u64, BasicNode, RaftError<u64, E>>>;
type Plain = openraft::error::Infallible;

impl Link {
    async fn ask<T: DeserializeOwned, E: std::error::Error>(
        &self,
        call: MemberCall,
        request: &(impl Serialize + Sync),
        option: &RPCOption,
    ) -> Answer<T, E> {
        let Some(link) = self.link.as_ref().filter(|_| !self.handover.is_silent()) else {
            let error = io::Error::from(io::ErrorKind::NotConnected);
            return Err(RPCError::Unreachable(Unreachable::new(&error)));
        };
        let to = Recipient {
            address: &self.address,
            node: Some(NodeId(self.target)),
        };
        let answer = ask(&**link, to, call, request, option.hard_ttl()).await;
        answer.map_err(|error| match error {
            LinkError::NotSent(_) => RPCError::Unreachable(Unreachable::new(&error)),
            LinkError::Unknown(_) => RPCError::Network(NetworkError::new(&error)),
        })
    }
}

fn failed<E: std::error::Error>(
    fault: &(impl Debug + ?Sized),
) -> RPCError<u64, BasicNode, RaftError<u64, E>> {
    let error = io::Error::other(format!("{fault:?}"));
    RPCError::Network(NetworkError::new(&error))
}

impl RaftNetwork<TypeConfig> for Link {
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Answer<AppendEntriesResponse<u64>, Plain> {
        let append = Append::of(&rpc).map_err(|error| failed(&error))?;
        let appended: Appended = self.ask(MemberCall::Append, &append, &option).await?;
        appended.map_err(|fault| failed(&fault))
    }

    async fn install_snapshot(
        &mut self,
        rpc: InstallSnapshotRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Answer<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        let timing = self.link.as_ref().map(|link| link.timing());
        let option = RPCOption::new(chunk_timeout(&rpc, timing.unwrap_or_default()));
        let installed: Installed = self.ask(MemberCall::Snapshot, &rpc, &option).await?;
        installed.map_err(|fault| match fault {
            Fault::Snapshot(error) => {
                RPCError::RemoteError(RemoteError::new(self.target, RaftError::APIError(error)))
            }
            Fault::Stopped(reason) => failed(&reason),
            Fault::HasLeader => failed(&fault),
        })
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<u64>,
        option: RPCOption,
    ) -> Answer<VoteResponse<u64>, Plain> {
        let voted: Voted = self.ask(MemberCall::Vote, &rpc, &option).await?;
        voted.map_err(|fault| failed(&fault))
    }

    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(UNREACHABLE_PAUSE))
    }
}
