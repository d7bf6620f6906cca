//! Who belongs to the group, and how that changes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::error::{ChangeMembershipError, ClientWriteError, InitializeError, RaftError};
use openraft::{BasicNode, ChangeMembers};
use tokio::time::timeout;

use super::member::raft_error;
use super::{Member, Raft};
use crate::coordinator::{ChangeError, Error};
use crate::model::{LogIndex, NodeId};
use crate::state_size::join_time;

/// A new member has the log up to its own entry within this and the [`join_time`].
const CAUGHT_UP: Duration = Duration::from_secs(if cfg!(test) { 3 } else { 60 });

/// A change that is not committed within this is unknown.
const COMMITTED: Duration = Duration::from_secs(10);

type WriteError = RaftError<u64, ClientWriteError<u64, BasicNode>>;

impl Member {
    /// Founds a group of `members`, by id, with their addresses. All of them must belong to no other
    /// group, and never to another one after this. Without effect for a member of a group.
    pub(crate) async fn found(&self, members: &BTreeMap<NodeId, String>) -> Result<(), Error> {
        if self.raft.is_initialized().await.map_err(raft_error)? {
            return Ok(());
        }
        let nodes = members
            .iter()
            .map(|(id, address)| (id.0, BasicNode::new(address)));
        let nodes: BTreeMap<u64, BasicNode> = nodes.collect();
        match self.raft.initialize(nodes).await {
            // It has heard of its group meanwhile.
            Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
            Err(error) => return Err(raft_error(error)),
        }
        let mut metrics = self.raft.metrics();
        let is_known =
            metrics.wait_for(|metrics| metrics.membership_config.voter_ids().count() > 0);
        is_known.await.map(drop).map_err(raft_error)
    }

    /// Waits until its log says that its group has other members.
    pub(crate) async fn has_others(&self) {
        let mut metrics = self.raft.metrics();
        let has_others = metrics.wait_for(|metrics| {
            let members = metrics.membership_config.membership().nodes();
            members.count() > 1
        });
        if has_others.await.is_err() {
            // Its core has ended.
            std::future::pending::<()>().await;
        }
    }

    /// Who leads, and where, as this member knows it.
    pub(crate) fn leader(&self) -> Option<(NodeId, String)> {
        let receiver = self.raft.metrics();
        let metrics = receiver.borrow();
        let id = metrics.current_leader?;
        let node = metrics.membership_config.membership().get_node(&id)?;
        Some((NodeId(id), node.addr.clone()))
    }

    /// Makes a process a member, and gives it its vote once it has the log up to the entry that says
    /// so. With its vote counts its absence, so one that does not answer must not have any.
    pub(crate) async fn add(&self, id: NodeId, address: &str) -> Result<(), ChangeError> {
        let status = self.status();
        // A membership entry restarts every replication, and with it the transfer of a snapshot.
        let entry = if status.learners.iter().any(|member| member.id == id) {
            status.last_log_index.0
        } else {
            let node = BasicNode::new(address);
            let added = timeout(COMMITTED, self.raft.add_learner(id.0, node, false)).await;
            let added = added.map_err(|_| ChangeError::Unknown)?;
            added.map_err(refusal)?.log_id.index
        };
        let limit = CAUGHT_UP + join_time(&self.state());
        let mut metrics = self.raft.metrics();
        let has_entry = metrics.wait_for(|metrics| {
            let replication = metrics.replication.as_ref();
            let known = replication.and_then(|replication| replication.get(&id.0));
            known.is_some_and(|known| known.is_some_and(|known| known.index >= entry))
        });
        if !matches!(timeout(limit, has_entry).await, Ok(Ok(_))) {
            let problem = format!(
                "timed out replicating the Raft log to {address}; it remains a learner: add it \
                 again, or remove member {id}"
            );
            return Err(ChangeError::Refused(problem));
        }
        let voter = BTreeSet::from([id.0]);
        commit(&self.raft, ChangeMembers::AddVoterIds(voter), true).await
    }

    /// A member is reached at another address from now on.
    pub(crate) async fn move_member(&self, id: NodeId, address: &str) -> Result<(), ChangeError> {
        let nodes = BTreeMap::from([(id.0, BasicNode::new(address))]);
        commit(&self.raft, ChangeMembers::SetNodes(nodes), true).await
    }

    /// Ends the membership of another member or of this one.
    pub(crate) async fn remove(&self, id: NodeId) -> Result<(), ChangeError> {
        let status = self.status();
        let ids = BTreeSet::from([id.0]);
        if status.learners.iter().any(|member| member.id == id) {
            return commit(&self.raft, ChangeMembers::RemoveNodes(ids), false).await;
        }
        if !status.voters.iter().any(|member| member.id == id) {
            return Err(ChangeError::Refused(format!("member {id} not found")));
        }
        if status.voters.len() == 1 {
            return Err(ChangeError::Refused(
                "the last voter cannot be removed".to_owned(),
            ));
        }
        commit(&self.raft, ChangeMembers::RemoveVoters(ids), false).await
    }

    /// Completes a change of the voters that an earlier leader has left half done.
    pub(crate) async fn complete_change(&self) -> Result<(), ChangeError> {
        let last: BTreeSet<u64> = {
            let receiver = self.raft.metrics();
            let metrics = receiver.borrow();
            let configs = metrics.membership_config.membership().get_joint_config();
            match &configs[..] {
                [_, .., last] => last.clone(),
                _ => return Ok(()),
            }
        };
        tracing::info!(voters = ?last, "completing a pending membership change");
        commit(&self.raft, ChangeMembers::ReplaceAllVoters(last), false).await
    }

    /// Has the group know this member, which leads, at the address that it has now. The others find
    /// it there once they have its entries.
    pub(crate) async fn keep_address(&self) -> Result<(), ChangeError> {
        let Some(address) = &self.advertise else {
            return Ok(());
        };
        let status = self.status();
        let mut members = status.voters.iter().chain(&status.learners);
        let has_moved = members.any(|member| member.id == self.id && member.address != *address);
        if !has_moved {
            return Ok(());
        }
        self.move_member(self.id, address).await
    }

    /// The last entry that each other member has acknowledged, as far as this one knows as the leader.
    pub(crate) fn acknowledged(&self) -> BTreeMap<NodeId, LogIndex> {
        let receiver = self.raft.metrics();
        let metrics = receiver.borrow();
        let replication = metrics.replication.iter().flatten();
        let known = replication.filter_map(|(id, log_id)| Some((*id, (*log_id)?.index)));
        known
            .filter(|(id, _)| *id != self.id.0)
            .map(|(id, index)| (NodeId(id), LogIndex(index)))
            .collect()
    }
}

async fn commit(
    raft: &Raft,
    change: ChangeMembers<u64, BasicNode>,
    keeps_others: bool,
) -> Result<(), ChangeError> {
    let changed = raft.change_membership(change, keeps_others);
    match timeout(COMMITTED, changed).await {
        Ok(changed) => changed.map(drop).map_err(refusal),
        Err(_) => Err(ChangeError::Unknown),
    }
}

fn refusal(error: WriteError) -> ChangeError {
    match error {
        RaftError::APIError(ClientWriteError::ChangeMembershipError(error)) => match error {
            ChangeMembershipError::InProgress(_) => {
                ChangeError::Refused("another membership change is in progress".to_owned())
            }
            other => ChangeError::Refused(other.to_string()),
        },
        // This member led when it was asked. Another one may complete what it has begun.
        RaftError::APIError(ClientWriteError::ForwardToLeader(_)) | RaftError::Fatal(_) => {
            ChangeError::Unknown
        }
    }
}
