//! What this member's core sends to others, past three things that openraft 0.9 leaves open.
//!
//! **A replication does not end by itself.** When a follower answers with a higher vote, openraft
//! ends the replication to it and notifies the core in a message. If the core has a snapshot to
//! send there before it has read that, it takes the closed channel for an error of the storage,
//! and the process ends. So a higher vote goes to the core from here, as a request of its own, and
//! the replication sees an error of the network: it goes on until the core ends it.
//!
//! **A snapshot is verified** before it is sent, outside the loop that applies entries.
//!
//! **Heartbeats continue during a snapshot's transfer.** openraft sends none, and chunks do not count as one, so a
//! voter would start an election, which ends the transfer.

use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use openraft::error::{
    Fatal, InstallSnapshotError, NetworkError, RPCError, RaftError, ReplicationClosed,
    StreamingError,
};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{BasicNode, CommittedLeaderId, Config, OptionalSend, Snapshot};

use super::{Raft, RaftIoError, RaftLogId, RaftStorageError, RaftVote, TypeConfig};

/// Starts the core of a member, which reaches the others over `network`.
pub(super) async fn start_core<N, L, M>(
    id: u64,
    config: Config,
    network: N,
    log: L,
    machine: M,
) -> Result<Raft, Fatal<u64>>
where
    N: RaftNetworkFactory<TypeConfig>,
    L: RaftLogStorage<TypeConfig>,
    M: RaftStateMachine<TypeConfig>,
{
    let core = Core {
        id,
        raft: Arc::default(),
    };
    let outgoing = Outgoing {
        network,
        heartbeat_interval: Duration::from_millis(config.heartbeat_interval),
        core: core.clone(),
    };
    let raft = Raft::new(id, Arc::new(config), outgoing, log, machine).await?;
    Ok(core.raft.get_or_init(|| raft).clone())
}

/// The network of a member.
struct Outgoing<N> {
    network: N,
    heartbeat_interval: Duration,
    core: Core,
}

impl<N: RaftNetworkFactory<TypeConfig>> RaftNetworkFactory<TypeConfig> for Outgoing<N> {
    type Network = OutgoingLink<N::Network>;

    async fn new_client(&mut self, target: u64, node: &BasicNode) -> Self::Network {
        OutgoingLink {
            link: self.network.new_client(target, node).await,
            heartbeats: Heartbeats {
                link: self.network.new_client(target, node).await,
                interval: self.heartbeat_interval,
            },
            core: self.core.clone(),
        }
    }
}

/// The member's own core, once it runs.
#[derive(Clone)]
struct Core {
    id: u64,
    raft: Arc<OnceLock<Raft>>,
}

impl Core {
    /// Has the core take a higher vote that a follower has, which ends its leadership. Without
    /// effect if it has gone on to a later vote by itself.
    async fn yield_to(&self, vote: RaftVote) {
        // A core that has just started is notified with the next heartbeat. Its own vote, from
        // when it stood later on, is not news to it.
        let Some(raft) = self
            .raft
            .get()
            .filter(|_| vote.leader_id.node_id != self.id)
        else {
            return;
        };
        // No log has an entry there, so nothing of the request but its vote is taken.
        let nowhere = RaftLogId::new(CommittedLeaderId::new(u64::MAX, 0), u64::MAX - 1);
        let request = AppendEntriesRequest {
            vote,
            prev_log_id: Some(nowhere),
            entries: Vec::new(),
            leader_commit: None,
        };
        if let Err(error) = raft.append_entries(request).await {
            tracing::debug!(%error, "the Raft core stopped before it could process a higher vote");
        }
    }
}

fn outvoted() -> NetworkError {
    NetworkError::new(&io::Error::other("the follower has a higher vote"))
}

/// The way to one member.
struct OutgoingLink<L> {
    link: L,
    heartbeats: Heartbeats<L>,
    core: Core,
}

/// A second link to the member, for the time that a snapshot occupies the first.
struct Heartbeats<L> {
    link: L,
    interval: Duration,
}

impl<L: RaftNetwork<TypeConfig>> Heartbeats<L> {
    async fn send(&mut self, vote: RaftVote) -> Answer<AppendEntriesResponse<u64>, Plain> {
        let request = AppendEntriesRequest {
            vote,
            prev_log_id: None,
            entries: Vec::new(),
            leader_commit: None,
        };
        let option = RPCOption::new(self.interval);
        self.link.append_entries(request, option).await
    }

    async fn repeat(&mut self, vote: RaftVote) -> std::convert::Infallible {
        loop {
            tokio::time::sleep(self.interval).await;
            // The transfer reports failures and higher votes. A member that is installing resets its election
            // timer, but responds only afterwards.
            drop(self.send(vote).await);
        }
    }
}

type Answer<T, E> = Result<T, RPCError<u64, BasicNode, RaftError<u64, E>>>;
type Plain = openraft::error::Infallible;

impl<L: RaftNetwork<TypeConfig>> RaftNetwork<TypeConfig> for OutgoingLink<L> {
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Answer<AppendEntriesResponse<u64>, Plain> {
        match self.link.append_entries(rpc, option).await? {
            AppendEntriesResponse::HigherVote(vote) => {
                self.core.yield_to(vote).await;
                Err(RPCError::Network(outvoted()))
            }
            answer => Ok(answer),
        }
    }

    async fn install_snapshot(
        &mut self,
        rpc: InstallSnapshotRequest<TypeConfig>,
        option: RPCOption,
    ) -> Answer<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        self.link.install_snapshot(rpc, option).await
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<u64>,
        option: RPCOption,
    ) -> Answer<VoteResponse<u64>, Plain> {
        self.link.vote(rpc, option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: RaftVote,
        snapshot: Snapshot<TypeConfig>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<u64>, StreamingError<TypeConfig, Fatal<u64>>> {
        // Each retry for a member that is down would otherwise read the whole file.
        if let Err(RPCError::Unreachable(error)) = self.heartbeats.send(vote).await {
            return Err(error.into());
        }
        let link = &mut self.link;
        let transfer = async move {
            if let Err(error) = snapshot.snapshot.verify().await {
                let signature = snapshot.meta.signature();
                let error = RaftIoError::read_snapshot(Some(signature), &error);
                return Err(StreamingError::StorageError(RaftStorageError::from(error)));
            }
            // openraft would notice `cancel` only between chunks.
            let never = std::future::pending::<ReplicationClosed>();
            link.full_snapshot(vote, snapshot, never, option).await
        };
        let answer = tokio::select! {
            biased;
            closed = cancel => return Err(StreamingError::Closed(closed)),
            answer = transfer => answer?,
            never = self.heartbeats.repeat(vote) => match never {},
        };
        if answer.vote > vote {
            self.core.yield_to(answer.vote).await;
            return Err(outvoted().into());
        }
        Ok(answer)
    }

    fn backoff(&self) -> Backoff {
        self.link.backoff()
    }
}

#[cfg(test)]
mod tests {
    use openraft::error::Unreachable;

    use super::*;
    use crate::raft::{RaftSnapshotMeta, SnapshotFile};

    /// A member that takes just over a minute for a snapshot.
    #[derive(Clone, Default)]
    struct SlowMember {
        is_down: bool,
        heartbeats: u32,
        transfers: u32,
    }

    impl RaftNetwork<TypeConfig> for SlowMember {
        async fn append_entries(
            &mut self,
            _: AppendEntriesRequest<TypeConfig>,
            _: RPCOption,
        ) -> Answer<AppendEntriesResponse<u64>, Plain> {
            if self.is_down {
                return Err(RPCError::Unreachable(Unreachable::new(&io::Error::other(
                    "down",
                ))));
            }
            self.heartbeats += 1;
            Ok(AppendEntriesResponse::Success)
        }

        async fn install_snapshot(
            &mut self,
            _: InstallSnapshotRequest<TypeConfig>,
            _: RPCOption,
        ) -> Answer<InstallSnapshotResponse<u64>, InstallSnapshotError> {
            unreachable!("snapshots are sent whole")
        }

        async fn vote(
            &mut self,
            _: VoteRequest<u64>,
            _: RPCOption,
        ) -> Answer<VoteResponse<u64>, Plain> {
            unreachable!("there is no election")
        }

        async fn full_snapshot(
            &mut self,
            vote: RaftVote,
            _: Snapshot<TypeConfig>,
            _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
            _: RPCOption,
        ) -> Result<SnapshotResponse<u64>, StreamingError<TypeConfig, Fatal<u64>>> {
            self.transfers += 1;
            tokio::time::sleep(Duration::from_millis(60_500)).await;
            Ok(SnapshotResponse::new(vote))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_transfer_has_heartbeats_and_needs_a_reachable_member() {
        let directory = tempfile::tempdir().unwrap();
        let interval = Duration::from_secs(1);
        for (is_down, transfers, heartbeats) in [(false, 1, 61), (true, 0, 0)] {
            let link = SlowMember {
                is_down,
                ..SlowMember::default()
            };
            let mut outgoing = OutgoingLink {
                link: link.clone(),
                heartbeats: Heartbeats { link, interval },
                core: Core {
                    id: 1,
                    raft: Arc::default(),
                },
            };
            let file = SnapshotFile::temporary(directory.path()).unwrap();
            let snapshot = Snapshot::<TypeConfig> {
                meta: RaftSnapshotMeta::default(),
                snapshot: Box::new(SnapshotFile::receiving(file)),
            };
            let cancel = std::future::pending::<ReplicationClosed>();
            let sent = outgoing.full_snapshot(
                RaftVote::default(),
                snapshot,
                cancel,
                RPCOption::new(interval),
            );
            assert_eq!(sent.await.is_err(), is_down);
            assert_eq!(outgoing.link.transfers, transfers);
            assert_eq!(outgoing.heartbeats.link.heartbeats, heartbeats);
        }
    }
}
