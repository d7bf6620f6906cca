//! A copy of the state in a process that is no member of the raft group: it applies what a
//! coordinator has applied, and hands commands to the leader. Any number of processes may have one,
//! and they may come and go.

mod feed;
mod follow;
mod leader;
mod probes;
#[cfg(test)]
mod tests;

use std::future::poll_fn;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout_at};

pub use feed::{Feed, FeedError};
pub(crate) use feed::{Subscription, begin as begin_feed};
pub(crate) use leader::GroupReport;
pub use probes::{has_quorum, member_status};

use crate::State;
use crate::command::{Command, Outcome};
use crate::coordinator::{
    Attempts, Change, ChangeError, Clocks, Error, LEADER_LIMIT, Leadership, MachineClock,
    MemberCall, MemberLink, PAUSE, ProposeError, RaftStatus, ReadBarrier, ReadError, ask,
    change_at, propose_at, read_at, wait_for,
};
use crate::model::{LogIndex, LogTime, NodeId, RanTime};
use crate::state_size::join_time;
use follow::Copy;
use leader::Coordinators;

/// Between two looks for a coordinator at the start.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
/// A coordinator that does not answer at the start within this is passed over.
const FIRST_ANSWER: Duration = Duration::from_secs(2);
/// A replica that does not advance for this long although the leader has is fed by another
/// coordinator.
const BEHIND: Duration = Duration::from_secs(3);

/// How to open a replica.
#[derive(Debug)]
pub struct ReplicaOptions {
    /// The way to the coordinators.
    pub link: Arc<dyn MemberLink>,
    /// Where to look for them first: host and port of each.
    pub peers: Vec<String>,
    /// The machine's clocks.
    pub clock: Arc<dyn MachineClock>,
}

/// A read replica of the state: cheap to clone, one copy behind all clones.
#[derive(Debug, Clone)]
pub struct ReadReplica {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    cluster_id: String,
    link: Arc<dyn MemberLink>,
    coordinators: Arc<Coordinators>,
    copy: Arc<Copy>,
    clocks: Arc<Clocks>,
    /// Asks the leader how far its log has come, and waits for that here.
    barrier: ReadBarrier,
    /// Never sends: no replica leads.
    leadership: watch::Sender<Leadership>,
    /// They go on for ever, until this is dropped.
    tasks: Mutex<JoinSet<()>>,
}

impl ReadReplica {
    /// Waits for a coordinator, and until everything is applied here that was committed before.
    ///
    /// # Errors
    /// When this process belongs to another cluster than the coordinators.
    pub async fn open(options: ReplicaOptions) -> Result<Self, Error> {
        let ReplicaOptions { link, peers, clock } = options;
        let report = find(&*link, &peers).await;
        let cluster_id = report.status.cluster_id.clone();
        link.join(&cluster_id).map_err(Error::Group)?;
        // Replicas that start together are fed by different coordinators.
        let first = usize::try_from(clock.wall().0).unwrap_or_default();
        let coordinators = Arc::new(Coordinators::new(peers, report, first));
        let clocks = Arc::new(Clocks::new(clock));
        let copy = Arc::new(Copy {
            state: watch::Sender::new(Arc::default()),
            applied: watch::Sender::new(LogIndex(0)),
        });
        let is_behind = Arc::new(Notify::new());
        let mut first_state = copy.state.subscribe();
        let mut tasks = JoinSet::new();
        tasks.spawn(follow::run(
            Arc::clone(&link),
            Arc::clone(&coordinators),
            Arc::clone(&copy),
            Arc::clone(&is_behind),
        ));
        tasks.spawn(watch_advance(
            link.timing().scale(BEHIND),
            Arc::clone(&coordinators),
            copy.applied.subscribe(),
            Arc::clone(&is_behind),
        ));
        tasks.spawn({
            let (coordinators, clocks) = (Arc::clone(&coordinators), Arc::clone(&clocks));
            let link = Arc::clone(&link);
            async move { coordinators.run(&*link, &clocks).await }
        });
        let barrier = ReadBarrier::start(link.timing(), {
            let (link, coordinators) = (Arc::clone(&link), Arc::clone(&coordinators));
            let (copy, clocks) = (Arc::clone(&copy), Arc::clone(&clocks));
            move || {
                let (link, coordinators) = (Arc::clone(&link), Arc::clone(&coordinators));
                let (applied, clocks) = (copy.applied.subscribe(), Arc::clone(&clocks));
                let is_behind = Arc::clone(&is_behind);
                async move {
                    let read = catch_up(&*link, &coordinators, &clocks, applied).await;
                    if read == Err(ReadError::Timeout) {
                        is_behind.notify_waiters();
                    }
                    read
                }
            }
        });
        let inner = Inner {
            cluster_id,
            link,
            coordinators,
            copy,
            clocks,
            barrier,
            leadership: watch::Sender::new(Leadership::Other),
            tasks: Mutex::new(tasks),
        };
        // The sender is in `inner`.
        let _ = first_state.changed().await;
        let mut is_waiting = false;
        while let Err(error) = inner.barrier.pass().await {
            if !std::mem::replace(&mut is_waiting, true) {
                tracing::warn!(%error, "waiting for a quorum of coordinators");
            }
            sleep(PAUSE).await;
        }
        Ok(Self {
            inner: Arc::new(inner),
        })
    }

    /// The id of the cluster.
    pub fn cluster_id(&self) -> &str {
        &self.inner.cluster_id
    }

    /// Has the leader commit `command`; its outcome is in the state here when this returns, unless
    /// this process is far behind.
    ///
    /// # Errors
    /// [`ProposeError`], as a coordinator has them.
    pub async fn propose(&self, command: Command) -> Result<Outcome, ProposeError> {
        let inner = &*self.inner;
        let mut attempts = Attempts::of(&command, inner.link.timing());
        loop {
            let proposing = async {
                match inner.coordinators.leader() {
                    Some(leader) => propose_at(&*inner.link, &leader, &command).await,
                    None => Err(ProposeError::NoLeader),
                }
            };
            let proposed = timeout_at(attempts.end(), proposing).await;
            let proposed = proposed.unwrap_or(Err(ProposeError::Unknown));
            match proposed {
                Err(error) => {
                    inner.coordinators.look_again();
                    attempts.next(error).await?;
                }
                Ok((outcome, index)) => {
                    let deadline = Instant::now() + inner.link.timing().scale(LEADER_LIMIT);
                    wait_for(inner.copy.applied.subscribe(), index, deadline).await;
                    return Ok(outcome);
                }
            }
        }
    }

    /// The state here: immutable, at most a moment old while coordinators answer.
    pub fn state(&self) -> Arc<State> {
        self.inner.copy.state.borrow().clone()
    }

    /// Waits until the state here holds everything committed before the call.
    ///
    /// # Errors
    /// [`ReadError`], within two seconds at the default timing.
    pub async fn catch_up(&self) -> Result<(), ReadError> {
        self.inner.barrier.pass().await
    }

    /// Receives the last applied index whenever it changes.
    pub fn applied(&self) -> watch::Receiver<LogIndex> {
        self.inner.copy.applied.subscribe()
    }

    /// Receives [`Leadership::Other`]: a replica never leads.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.inner.leadership.subscribe()
    }

    /// Log time and running time now, as this process knows them from the leader.
    pub fn times(&self) -> (LogTime, RanTime) {
        self.inner.clocks.followed_times(&self.state())
    }

    /// The group as the leader saw it last; as another member does while none leads.
    pub fn raft_status(&self) -> RaftStatus {
        self.inner.coordinators.status()
    }

    /// Where the leader is, if that is known.
    pub fn leader(&self) -> Option<String> {
        self.inner.coordinators.leader()
    }

    /// As [`Coordinator::add_member`](crate::Coordinator::add_member).
    ///
    /// # Errors
    /// [`ChangeError`].
    pub async fn add_member(&self, address: &str) -> Result<(), ChangeError> {
        self.change(Change::Add(address.to_owned())).await
    }

    /// As [`Coordinator::remove_member`](crate::Coordinator::remove_member).
    ///
    /// # Errors
    /// [`ChangeError`].
    pub async fn remove_member(&self, id: NodeId) -> Result<(), ChangeError> {
        self.change(Change::Remove(id)).await
    }

    async fn change(&self, change: Change) -> Result<(), ChangeError> {
        let inner = &*self.inner;
        let leader = self.leader().ok_or(ChangeError::NoLeader)?;
        let join_time = join_time(&self.state());
        let changed = change_at(&*inner.link, &leader, &change, join_time).await;
        inner.coordinators.look(&*inner.link, &inner.clocks).await;
        changed
    }

    /// Waits until the log is followed no more, and returns the reason: the state here would stand
    /// still, so the process must end. Also after [`Self::shutdown`].
    pub async fn failed(&self) -> String {
        let ended = poll_fn(|context| self.inner.tasks().poll_join_next(context)).await;
        match ended {
            Some(Err(error)) => format!("log replication stopped: {error}"),
            Some(Ok(())) | None => "log replication stopped".to_owned(),
        }
    }

    /// Stops following the log.
    pub fn shutdown(&self) {
        self.inner.barrier.stop();
        self.inner.tasks().abort_all();
    }
}

impl Inner {
    fn tasks(&self) -> MutexGuard<'_, JoinSet<()>> {
        self.tasks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Asks until a coordinator describes its group.
async fn find(link: &dyn MemberLink, peers: &[String]) -> GroupReport {
    let mut is_retry = false;
    loop {
        for peer in peers {
            let limit = link.timing().scale(FIRST_ANSWER);
            match ask(link, peer, MemberCall::Status, &(), limit).await {
                Ok(report) => return report,
                Err(_) if is_retry => {}
                Err(error) => tracing::warn!(%error, "waiting for a coordinator"),
            }
        }
        is_retry = true;
        sleep(FIRST_PAUSE).await;
    }
}

/// Waits until everything is applied here that was committed before the call.
async fn catch_up(
    link: &dyn MemberLink,
    coordinators: &Coordinators,
    clocks: &Clocks,
    applied: watch::Receiver<LogIndex>,
) -> Result<(), ReadError> {
    let deadline = Instant::now() + link.timing().scale(LEADER_LIMIT);
    loop {
        if let Some(leader) = coordinators.leader()
            && let Some(point) = read_at(link, &leader, deadline).await
        {
            clocks.follow_leader(point.times);
            let is_applied = wait_for(applied, point.applied, deadline).await;
            return is_applied.then_some(()).ok_or(ReadError::Timeout);
        }
        if Instant::now() + PAUSE >= deadline {
            return Err(ReadError::NoLeader);
        }
        coordinators.look_again();
        sleep(PAUSE).await;
    }
}

/// Reports a replica that does not advance although the leader does.
async fn watch_advance(
    interval: Duration,
    coordinators: Arc<Coordinators>,
    applied: watch::Receiver<LogIndex>,
    is_behind: Arc<Notify>,
) {
    let mut last = LogIndex(0);
    loop {
        sleep(interval).await;
        let now = *applied.borrow();
        if now == last && coordinators.applied() > now {
            is_behind.notify_waiters();
        }
        last = now;
    }
}
