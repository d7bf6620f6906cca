//! The health of the Raft group. Every server probes every coordinator once a second, so its answer needs no leader.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use cluster::coordinator::{LinkError, Member, RaftStatus, Recipient};
use cluster::model::NodeId;
use cluster::replica::member_status;
use futures::future::join_all;
use tokio_util::sync::CancellationToken;

use super::ClusterLog;
use super::coordinator::{InternalLink, Rounds};
use crate::edge::{MemberBody, RaftBody};
use crate::telemetry::metrics::operations as metrics;

const INTERVAL: Duration = Duration::from_secs(1);
/// Consecutive failed probes after which a member or the quorum is lost. A probe times out after two seconds.
const MAX_FAILURES: u32 = 2;

/// The latest probe results. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct GroupHealth(Arc<Mutex<Probes>>);

#[derive(Debug, Default)]
struct Probes {
    members: BTreeMap<NodeId, Probed>,
    /// Consecutive linearisable reads that failed.
    failed_reads: u32,
    leader: Option<u64>,
    is_quorum_lost: bool,
}

#[derive(Debug, Default)]
struct Probed {
    address: String,
    failures: u32,
    /// Its last response.
    status: Option<RaftStatus>,
}

impl GroupHealth {
    /// `status` with the health of its members.
    pub(crate) fn describe(&self, status: &RaftStatus) -> RaftBody {
        self.lock().describe(status)
    }

    /// Probes until `stop` is cancelled. A server without a `link` is the only member.
    pub(crate) async fn watch(
        self,
        log: ClusterLog,
        link: Option<InternalLink>,
        stop: CancellationToken,
    ) {
        let mut rounds = Rounds::new(INTERVAL, stop);
        while rounds.next().await {
            let status = log.raft_status();
            let (log, link, status) = (&log, &link, &status);
            let probes = members(status).map(|member| async move {
                let is_self = matches!(log, ClusterLog::Member(_)) && member.id == status.node_id;
                let to = Recipient {
                    address: &member.address,
                    node: Some(member.id),
                };
                match link.as_ref().filter(|_| !is_self) {
                    Some(link) => member_status(link, to).await,
                    None => Ok(status.clone()),
                }
            });
            let (responses, read) = futures::join!(join_all(probes), log.port().catch_up());
            let mut probes = self.lock();
            probes.record(status, responses, read.is_ok());
            probes.publish(&log.raft_status());
        }
    }

    fn lock(&self) -> MutexGuard<'_, Probes> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn members(status: &RaftStatus) -> impl Iterator<Item = &Member> {
    status.voters.iter().chain(&status.learners)
}

impl Probes {
    fn record(
        &mut self,
        status: &RaftStatus,
        responses: Vec<Result<RaftStatus, LinkError>>,
        could_read: bool,
    ) {
        self.failed_reads = if could_read {
            0
        } else {
            self.failed_reads.saturating_add(1)
        };
        self.members.retain(|id, probed| {
            let remains =
                members(status).any(|member| member.id == *id && member.address == probed.address);
            if !remains {
                metrics::member(&probed.address, None, None);
            }
            remains
        });
        for (Member { id, address, .. }, response) in members(status).zip(responses) {
            let probed = self.members.entry(*id).or_default();
            probed.address.clone_from(address);
            match response {
                Ok(status) => {
                    probed.status = Some(status);
                    if std::mem::take(&mut probed.failures) >= MAX_FAILURES {
                        tracing::info!(node = id.0, address, "coordinator is reachable again");
                    }
                }
                Err(error) => {
                    probed.failures = probed.failures.saturating_add(1);
                    if probed.failures == MAX_FAILURES {
                        tracing::warn!(node = id.0, address, %error, "coordinator is unreachable");
                    }
                }
            }
        }
    }

    /// Sets the gauges, and logs changes of the leader and the quorum.
    fn publish(&mut self, status: &RaftStatus) {
        let group = self.describe(status);
        for member in group.voters.iter().chain(&group.learners) {
            metrics::member(&member.address, Some(member.reachable), member.lag);
        }
        metrics::quorum(group.has_quorum, group.failure_tolerance);
        if let Some(leader) = group.leader_id
            && self
                .leader
                .replace(leader)
                .is_some_and(|previous| previous != leader)
        {
            metrics::leader_changed();
            tracing::info!(leader, term = group.term, "leader changed");
        }
        let is_lost = self.failed_reads >= MAX_FAILURES;
        match (
            std::mem::replace(&mut self.is_quorum_lost, is_lost),
            is_lost,
        ) {
            (false, true) => {
                tracing::error!("quorum lost: this server reaches none, so it accepts no renders");
            }
            (true, false) => tracing::info!("quorum restored"),
            _ => {}
        }
    }

    fn describe(&self, status: &RaftStatus) -> RaftBody {
        let response = |member: &Member| self.members.get(&member.id)?.status.as_ref();
        let is_reachable = |member: &Member| {
            self.members
                .get(&member.id)
                .is_none_or(|probed| probed.failures < MAX_FAILURES)
        };
        let newest = members(status)
            .filter_map(response)
            .map(|own| own.applied_index.0)
            .max()
            .unwrap_or(0);
        let describe = |member: &Member| MemberBody {
            id: member.id.0,
            address: member.address.clone(),
            reachable: is_reachable(member),
            lag: response(member).map(|own| newest - own.applied_index.0),
        };
        // A voter that responds here may still be cut off from the leader.
        let healthy = status.voters.iter().filter(|voter| {
            is_reachable(voter) && response(voter).is_none_or(|own| own.leader_id.is_some())
        });
        let has_quorum = status.leader_id.is_some() && self.failed_reads < MAX_FAILURES;
        let spare = healthy.count().saturating_sub(status.voters.len() / 2 + 1);
        RaftBody {
            node_id: status.node_id.0,
            cluster_id: status.cluster_id.clone(),
            state: status.state.as_str(),
            leader_id: status.leader_id.map(|id| id.0),
            term: status.term,
            last_log_index: status.last_log_index.0,
            applied_index: status.applied_index.0,
            has_quorum,
            failure_tolerance: if has_quorum { spare } else { 0 },
            voters: status.voters.iter().map(describe).collect(),
            learners: status.learners.iter().map(describe).collect(),
            // The API fills in both.
            former_secrets: Vec::new(),
            differing_settings: Vec::new(),
        }
    }
}
