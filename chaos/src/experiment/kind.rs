//! The experiments: what each does, what it needs, how often it is run, and what it must keep to.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, bail};
use rand::rngs::StdRng;
use serde::{Deserialize, Serialize};

use super::busy_cluster::{BusyCluster, Intensity};
use super::surroundings::Surroundings;
use super::{
    autoscaling, bad_nodes, batches, connections, coordinators, members, mixed_faults, narration,
    partitions, processes, render_nodes, store,
};

/// What is done in each run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Experiment {
    /// The leading coordinator is killed, and started again.
    LeaderKilled,
    /// The leading coordinator is suspended for ten seconds.
    LeaderSuspended,
    /// The wall clock of a coordinator is switched by hours and days, and wrong when it starts.
    ClockSwitched,
    /// A render node is killed while it renders segments, and started again once another one has them.
    NodeKilled,
    /// A render node and its workers are suspended until another node has their segments.
    NodeSuspended,
    /// A render node cannot write to its disk: it gets no more work until it can.
    NodeBroken,
    /// No worker has the memory for a composition: it fails after three attempts, and costs no node its work.
    Poison,
    /// An origin limits its rate, a batch has broken links, a node lacks an encoder, and a render kills its node: all other
    /// renders complete.
    MixedFaults,
    /// The disk of the leading coordinator is filled by somebody else: another one leads.
    DiskFilled,
    /// A hundred clients submit under one key, and the leader is killed meanwhile.
    OneKey,
    /// A segment's file is altered, cut or deleted before its render is joined.
    SegmentDamaged,
    /// Every process is restarted, one after the other.
    Restarts,
    /// Every process of a cluster of an earlier build is restarted with this one (`--former`).
    Upgrade,
    /// The cluster gets another secret, and gives up the former one.
    SecretChanged,
    /// All processes are killed at once, and started again.
    PowerOff,
    /// The same, and what was not written through to the disk is lost.
    PowerCut,
    /// The leader, an edge and a render node do not reach the others for 30 s.
    LeaderCutOff,
    /// The same with a coordinator that does not lead.
    FollowerCutOff,
    /// An edge reaches nobody for 30 s.
    EdgeCutOff,
    /// Connections to a coordinator are slow, silent, altered or reset for 20 s.
    BadConnections,
    /// All certificates are replaced while the network between machines is read.
    CertificatesRenewed,
    /// One kind of request to the object store fails in one way for 20 s: another one in each run.
    StoreFails,
    /// Redis, in which edges count requests, is killed, and comes back empty: every submit is accepted meanwhile.
    RedisLost,
    /// Two coordinators join, and the leader and another one leave.
    MembersReplaced,
    /// The leader is killed during a batch of 500 rows, with a queue limit of 20.
    BatchFailover,
    /// A scaler that reads `/metrics` takes the pool from no render node to three and back; one gets SIGTERM midway.
    Autoscaling,
    /// The provider of a narrated batch limits concurrency, has an outage and lets a call hang; a node gets SIGTERM.
    ProviderFails,
    /// An operator restores wrong backups, clones and rolls back servers, and misconfigures them. Runs alternate between
    /// three servers on S3 and a single server with the default store.
    Operator,
}

/// What a run measured, by what it is.
pub(super) type Measured = BTreeMap<&'static str, Duration>;

/// What a run did to the cluster.
pub(super) enum Effect {
    /// It was done, and took effect.
    Done(Measured),
    /// It had no effect, for this reason: nothing was tried.
    NotRun(String),
}

/// A bound on something measured.
pub(super) struct Bound {
    pub(super) what: &'static str,
    /// Of the 95th percentile.
    pub(super) p95: Duration,
    pub(super) longest: Duration,
}

const fn bound(what: &'static str, p95: u64, longest: u64) -> Bound {
    Bound {
        what,
        p95: Duration::from_secs(p95),
        longest: Duration::from_secs(longest),
    }
}

/// From when something is done until the next write is accepted.
pub(super) const UNTIL_ACCEPTED: &str = "until the next accepted write";

impl Experiment {
    /// All of them.
    pub fn all() -> Vec<Self> {
        <Self as clap::ValueEnum>::value_variants().to_vec()
    }

    pub(super) fn surroundings(self) -> Surroundings {
        match self {
            Self::LeaderCutOff
            | Self::FollowerCutOff
            | Self::EdgeCutOff
            | Self::CertificatesRenewed => Surroundings::Machines,
            Self::BadConnections | Self::SecretChanged => Surroundings::Proxies,
            Self::ClockSwitched => Surroundings::Clocks,
            Self::DiskFilled => Surroundings::SmallDisks,
            Self::Poison => Surroundings::SmallWorkers,
            Self::MixedFaults => Surroundings::Pods,
            Self::PowerCut => Surroundings::LossyDisk,
            Self::StoreFails => Surroundings::Bucket,
            Self::RedisLost => Surroundings::Redis,
            Self::Upgrade => Surroundings::FormerBuild,
            Self::NodeKilled => Surroundings::CacheLookups,
            Self::BatchFailover => Surroundings::SmallQueue,
            Self::Autoscaling | Self::ProviderFails => Surroundings::ScaleToZero,
            _ => Surroundings::Plain,
        }
    }

    /// Whether it needs a process with a [network](crate::network) of its own.
    pub fn needs_network(self) -> bool {
        self.surroundings() == Surroundings::Machines
    }

    /// How much work the cluster has: what is `asked` for, unless the acceptance list has the cluster idle.
    pub(super) fn intensity(self, asked: Intensity) -> Intensity {
        match self {
            Self::Restarts
            | Self::Upgrade
            | Self::PowerOff
            | Self::PowerCut
            | Self::Poison
            | Self::BatchFailover
            | Self::NodeBroken => Intensity::Low,
            _ => asked,
        }
    }

    /// How often it is run unless somebody says otherwise.
    pub fn runs(self) -> usize {
        match self {
            Self::LeaderKilled => 100,
            Self::Upgrade | Self::SecretChanged | Self::BatchFailover | Self::ProviderFails => 1,
            Self::Restarts
            | Self::ClockSwitched
            | Self::PowerCut
            | Self::NodeBroken
            | Self::Poison
            | Self::DiskFilled
            | Self::EdgeCutOff => 3,
            Self::LeaderSuspended
            | Self::NodeKilled
            | Self::NodeSuspended
            | Self::OneKey
            | Self::Operator => 20,
            Self::MixedFaults => 5,
            Self::Autoscaling => autoscaling::DRAIN_TIMEOUTS.len(),
            Self::StoreFails => store::WAYS,
            Self::BadConnections => connections::WAYS,
            _ => 10,
        }
    }

    /// In how many ways it is done, if there are several.
    pub(super) fn ways(self) -> Option<usize> {
        match self {
            Self::StoreFails => Some(store::WAYS),
            Self::BadConnections => Some(connections::WAYS),
            Self::SegmentDamaged => Some(render_nodes::DAMAGES),
            _ => None,
        }
    }

    /// Runs on one cluster, before it is judged and a new one is started: they are lost if the program is ended
    /// before that, so that there are fewer of those that take long.
    pub(super) fn runs_per_cluster(self) -> usize {
        match self {
            Self::Upgrade | Self::SecretChanged | Self::MixedFaults => 1,
            Self::NodeKilled
            | Self::NodeSuspended
            | Self::NodeBroken
            | Self::SegmentDamaged
            | Self::ClockSwitched
            | Self::LeaderCutOff
            | Self::FollowerCutOff
            | Self::EdgeCutOff
            | Self::BadConnections
            | Self::StoreFails => 5,
            _ => 20,
        }
    }

    pub(super) fn bounds(self) -> Vec<Bound> {
        match self {
            Self::ProviderFails => vec![bound(narration::NEIGHBOUR, 10, 10)],
            Self::LeaderKilled | Self::OneKey | Self::MembersReplaced | Self::DiskFilled => {
                vec![bound(UNTIL_ACCEPTED, 5, 10)]
            }
            Self::LeaderSuspended => vec![bound(UNTIL_ACCEPTED, 10, 10)],
            // A lease is 20 s. Then a slot must become free.
            Self::NodeKilled | Self::NodeSuspended => {
                vec![bound(render_nodes::UNTIL_LOST, 22, 22)]
            }
            Self::PowerOff | Self::PowerCut => vec![
                bound(processes::UNTIL_RENDERED, 30, 30),
                bound(processes::UNTIL_GONE_ON, 30, 30),
            ],
            Self::LeaderCutOff | Self::FollowerCutOff => vec![
                bound(UNTIL_ACCEPTED, 10, 10),
                bound(partitions::UNTIL_HEALED, 20, 20),
            ],
            // 2 s, and the time that a machine under load takes to answer.
            Self::EdgeCutOff => vec![bound(partitions::UNTIL_REFUSED, 3, 3)],
            Self::BadConnections => vec![bound(connections::UNTIL_HEALED, 10, 10)],
            _ => Vec::new(),
        }
    }

    /// Its name on the command line.
    fn name(self) -> String {
        let value = clap::ValueEnum::to_possible_value(&self);
        value.map_or_else(String::new, |value| value.get_name().to_owned())
    }

    pub(super) async fn once(
        self,
        busy: &mut BusyCluster,
        number: usize,
        random: &mut StdRng,
    ) -> Result<Effect> {
        match self {
            Self::LeaderKilled => coordinators::killed(busy, random).await,
            Self::LeaderSuspended => coordinators::suspended(busy).await,
            Self::ClockSwitched => coordinators::clock_switched(busy, number).await,
            Self::DiskFilled => coordinators::disk_filled(busy).await,
            Self::OneKey => coordinators::one_key(busy, random).await,
            Self::NodeKilled => render_nodes::killed(busy).await,
            Self::NodeSuspended => render_nodes::suspended(busy).await,
            Self::NodeBroken => bad_nodes::cannot_write(busy).await,
            Self::Poison => bad_nodes::poisoned(busy).await,
            Self::MixedFaults => mixed_faults::run(busy, random).await,
            Self::SegmentDamaged => render_nodes::segment_damaged(busy, number).await,
            Self::Restarts => processes::restarted(busy).await,
            Self::Upgrade => processes::upgraded(busy).await,
            Self::SecretChanged => processes::secret_changed(busy).await,
            Self::PowerOff | Self::PowerCut => processes::powered_off(busy).await,
            Self::LeaderCutOff => partitions::with_leader(busy).await,
            Self::FollowerCutOff => partitions::with_follower(busy).await,
            Self::EdgeCutOff => partitions::edge_alone(busy).await,
            Self::BadConnections => connections::treated_badly(busy, number).await,
            Self::CertificatesRenewed => connections::certificates_renewed(busy).await,
            Self::StoreFails => store::fails(busy, number).await,
            Self::RedisLost => store::redis_lost(busy).await,
            Self::MembersReplaced => members::replaced(busy).await,
            Self::BatchFailover => batches::failover(busy, random).await,
            Self::Autoscaling | Self::ProviderFails | Self::Operator => {
                bail!("{self} needs an idle cluster")
            }
        }
    }
}

impl std::fmt::Display for Experiment {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.name())
    }
}
