//! Pre-vote and a leader's lease, which openraft 0.9 lacks.
//!
//! A member that its peers cannot reach, as when its DNS name is stale, receives no heartbeats. Its own requests still
//! arrive, so it could win an election and then serve nobody. A member therefore stands only while a majority has no
//! leader, and a leader that has its quorum grants no vote. After a start, it also waits for a peer's request before
//! it stands or resumes leadership.
//!
//! Members canvass long before their election timeout, so a failover takes no longer.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use openraft::ServerState;
use openraft::error::{Fatal, RaftError};
use openraft::raft::{VoteRequest, VoteResponse};
use tokio::time::{Instant, sleep, timeout};

use super::handover::Handover;
use super::{Peers, Raft, RaftMembership, RaftVote};
use crate::coordinator::Timing;

/// The silence after which a member starts to canvass, which also opens its connections.
const SUSPICION: Duration = Duration::from_millis(750);

/// The silence after which a member has no leader, or a leader no quorum. With the age of a heartbeat and one retry,
/// it ends before any election timeout.
const LEADER_LOST: Duration = Duration::from_millis(1_250);

/// The timeout for collecting a majority's consent.
pub(super) const CANVASS: Duration = Duration::from_secs(1);

/// How long a starting member waits for a peer's request. Without it, it may be the only one that can win.
const UNREACHED: Duration = Duration::from_secs(5);

/// The interval between two pre-votes to one voter.
const RETRY: Duration = Duration::from_millis(100);

/// The request for a pre-vote. A build without pre-votes rejects it as an outdated vote, which counts as consent.
pub(super) fn pre_vote() -> VoteRequest<u64> {
    VoteRequest::new(RaftVote::default(), None)
}

/// The time until this member has not heard of its leader, or of its quorum, for `limit`. `None`: that has passed.
async fn remaining(raft: &Raft, limit: Duration) -> Result<Option<Duration>, Fatal<u64>> {
    // The metrics alone would not show that the core is waiting for its disk.
    let (role, since_heartbeat) = raft
        .with_raft_state(|state| {
            let heartbeat = state.vote_last_modified();
            let heartbeat = heartbeat.filter(|_| state.vote_ref().is_committed());
            (state.server_state, heartbeat.map(|at| at.elapsed()))
        })
        .await?;
    let silence = if role == ServerState::Leader {
        let since_quorum = raft.metrics().borrow().millis_since_quorum_ack;
        since_quorum.map(Duration::from_millis)
    } else {
        since_heartbeat
    };
    let remaining = silence.map(|silence| limit.saturating_sub(silence));
    Ok(remaining.filter(|remaining| !remaining.is_zero()))
}

/// Whether this member objects to an election.
pub(super) async fn has_leader(raft: &Raft, timing: Timing) -> Result<bool, Fatal<u64>> {
    Ok(remaining(raft, timing.scale(LEADER_LOST)).await?.is_some())
}

/// Responds to a candidate, which may be of a build without pre-votes.
pub(super) async fn vote(
    raft: &Raft,
    request: VoteRequest<u64>,
    timing: Timing,
) -> Result<VoteResponse<u64>, RaftError<u64>> {
    // openraft enforces the lease of followers only.
    if is_leader(raft) && has_leader(raft, timing).await? {
        return Ok(VoteResponse {
            vote: raft.metrics().borrow().vote,
            vote_granted: false,
            last_log_id: None,
        });
    }
    raft.vote(request).await
}

fn is_leader(raft: &Raft) -> bool {
    raft.metrics().borrow().state == ServerState::Leader
}

/// Enables the core's election timer only while a majority consents, until the member ends.
pub(super) async fn run(raft: Raft, peers: Arc<Peers>, handover: Handover, timing: Timing) {
    let started = Instant::now();
    let mut has_warned = false;
    while let Ok(lease) = remaining(&raft, timing.scale(SUSPICION)).await {
        if started.elapsed() >= timing.scale(UNREACHED) {
            handover.set_reached();
        }
        let (id, membership) = {
            let metrics = raft.metrics();
            let metrics = metrics.borrow();
            (metrics.id, Arc::clone(&metrics.membership_config))
        };
        let is_voter = membership.voter_ids().any(|voter| voter == id);
        if lease.is_some() || is_leader(&raft) || !is_voter {
            raft.runtime_config().elect(false);
            has_warned = false;
            sleep(lease.unwrap_or(timing.scale(RETRY))).await;
            continue;
        }
        let canvass = canvass(id, &membership, &peers, timing);
        let has_consent = timeout(timing.scale(CANVASS), canvass).await.is_ok();
        raft.runtime_config()
            .elect(has_consent && !handover.abstains());
        if !has_consent && !has_warned && has_leader(&raft, timing).await == Ok(false) {
            has_warned = true;
            tracing::warn!(
                "no heartbeats arrive, and a majority of the coordinators has a leader or is unreachable: \
                 not starting an election. Check that they can reach this coordinator at its advertised address"
            );
        }
        sleep(timing.scale(RETRY)).await;
    }
}

/// Waits until a majority has no leader.
async fn canvass(own_id: u64, membership: &RaftMembership, peers: &Peers, timing: Timing) {
    let voters: BTreeSet<u64> = membership.voter_ids().collect();
    let mut consents: FuturesUnordered<_> = membership
        .nodes()
        .filter(|(id, _)| voters.contains(id))
        .map(|(&id, node)| async move {
            while id != own_id && !peers.consents(id, &node.addr).await {
                sleep(timing.scale(RETRY)).await;
            }
            id
        })
        .collect();
    let mut consenting = BTreeSet::new();
    while let Some(id) = consents.next().await {
        consenting.insert(id);
        // A membership change has two sets of voters.
        let mut sets = membership.membership().get_joint_config().iter();
        if sets.all(|set| set.intersection(&consenting).count() * 2 > set.len()) {
            return;
        }
    }
}
