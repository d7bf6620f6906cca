//! The handle through which the rest of the product proposes commands and reads applied
//! state. It decides nothing about jobs (that is `state`) and names no raft type.

mod accepted_clock;
mod clock;
mod clock_jump;
mod error;
mod forming;
mod full;
mod group;
mod identity;
mod leader_calls;
mod link;
mod lock;
mod majority;
mod older_copy;
mod proposer;
mod read_barrier;
mod removal;
mod render_node;
mod service;
mod status;
mod timing;
pub(crate) mod upkeep;

#[cfg(test)]
pub(crate) mod test_link;
#[cfg(test)]
mod tests;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::watch;
use tokio::task::JoinHandle;

pub(crate) use clock::Clocks;
pub use clock::{ClockNote, MachineClock, SystemClock};
pub use error::{ChangeError, Error, ProposeError, ReadError};
pub(crate) use group::Change;
pub use group::propose_through;
pub use identity::Identity;
pub(crate) use identity::{cluster_of, draw_node_id, establish_restored};
pub(crate) use leader_calls::{
    Attempts, LEADER_LIMIT, PAUSE, change_at, propose_at, read_at, wait_for,
};
pub(crate) use link::ask;
pub use link::{ByteStream, LinkError, MemberCall, MemberLink, Recipient};
pub use render_node::RenderNodeDirectory;
pub use service::{MemberService, ServiceError};
pub use status::{Leadership, Member, RaftRole, RaftStatus};
pub use timing::Timing;
pub(crate) use upkeep::Voter;

use crate::State;
use crate::command::{Command, Outcome};
use crate::model::{LogIndex, LogTime, NodeId, RanTime};
use crate::raft::{self, MemberOptions, Reserve};
use accepted_clock::AcceptedClock;
use clock::WallClock;
use forming::{Newcomer, Promise};
use group::Group;
pub(crate) use lock::DirectoryLock;
pub(crate) use proposer::Proposer;
pub(crate) use read_barrier::ReadBarrier;
use service::Side;

/// How to open a coordinator.
#[derive(Debug, Clone)]
pub struct Options {
    /// Holds the log, snapshots and the identity file; made if it is not there.
    pub data_dir: PathBuf,
    /// Where other members reach this one.
    pub advertise: String,
    /// The id this node must have; none: the one in the data directory, or a fresh one.
    pub node_id: Option<NodeId>,
    /// The machine's clocks.
    pub clock: Arc<dyn MachineClock>,
    /// Takes the wall clock, however far it is from the log's time: at this start, and at those
    /// that follow until the two agree.
    pub accept_clock: bool,
    /// Bytes of disk space that only the log can use, when everything else is full. On a small
    /// file system it is at most a sixteenth of that.
    pub log_reserve: u64,
    /// Other coordinators; `None`: there can be none.
    pub others: Option<Others>,
}

/// The other coordinators of a cluster.
#[derive(Debug, Clone)]
pub struct Others {
    /// The way to them.
    pub link: Arc<dyn MemberLink>,
    /// Answers them. Must be served at [`Options::advertise`] before the coordinator is opened.
    pub service: MemberService,
    /// Where to look for them as long as this process belongs to no cluster, its own address
    /// among these. Empty: it founds one of its own.
    pub peers: Vec<String>,
    /// How many of the peers, this process included, form a cluster.
    pub expected: usize,
}

/// A member of the raft group: cheap to clone, one group member behind all clones.
#[derive(Debug, Clone)]
pub struct Coordinator {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    identity: Identity,
    group: Arc<Group>,
    others: Option<Others>,
    /// Work that ends with the member.
    tasks: Vec<JoinHandle<()>>,
    lock: Mutex<Option<DirectoryLock>>,
}

impl Coordinator {
    /// Opens the member kept in `options.data_dir`. The only voter of a cluster leads, with all of
    /// its log applied, when this returns. A new one founds a cluster, unless it has peers: then
    /// this waits until it belongs to one with them.
    pub async fn open(options: Options) -> Result<Self, Error> {
        Self::open_boxed(options).await
    }

    /// An async function is compiled in each crate that polls it. Boxing compiles Raft once, in this one.
    fn open_boxed(options: Options) -> futures::future::BoxFuture<'static, Result<Self, Error>> {
        Box::pin(Self::open_member(options))
    }

    async fn open_member(options: Options) -> Result<Self, Error> {
        let directory = options.data_dir.join("raft");
        create(&directory)?;
        let lock = DirectoryLock::take(&directory).await?;
        let log = directory.join("log.redb");
        let has_log = log.try_exists().map_err(|source| Error::Io {
            path: log.clone(),
            source,
        })?;
        let founding = directory.join("founding");
        let promise = promised(&options, &directory, has_log).await?;
        let expected = promise.as_ref().map(|(id, _)| *id).or(options.node_id);
        let cluster = promise
            .as_ref()
            .map(|(_, promise)| promise.cluster.as_str());
        let identity = directory.join("identity");
        let identity = identity::establish(&identity, has_log, expected, cluster)?;
        if let Some(others) = &options.others {
            let joined = others.link.join(&identity.cluster_id);
            joined.map_err(Error::Group)?;
        }
        let reserve = Arc::new(Reserve::new(&directory, options.log_reserve));
        let link = options
            .others
            .as_ref()
            .map(|others| Arc::clone(&others.link));
        let member = raft::Member::start(MemberOptions {
            id: identity.node_id,
            cluster_id: identity.cluster_id.clone(),
            advertise: options.advertise,
            founds: promise.is_none(),
            link: link.clone(),
            directory: directory.clone(),
            clock: Arc::clone(&options.clock),
            reserve: Arc::clone(&reserve),
        })
        .await?;
        if options.others.is_none() && !member.is_only_voter() {
            member.shutdown().await;
            return Err(Error::Group(format!(
                "this data directory belongs to multi-member cluster {}: it cannot be used standalone",
                identity.cluster_id
            )));
        }
        if let Some(Others { link, peers, .. }) = &options.others
            && let Some(problem) = older_copy::problem(&member, &**link, peers).await
        {
            member.shutdown().await;
            return Err(Error::Group(problem));
        }
        let member = Arc::new(member);
        let wall = options.accept_clock.then(|| options.clock.wall());
        let proposer = Arc::new(Proposer::new(Arc::clone(&member), options.clock));
        let leading = *member.leadership().borrow();
        if let Leadership::Leader { term } = leading
            && member.is_only_voter()
        {
            let clock = AcceptedClock::of(&directory);
            let accepted = wall.or_else(|| clock.read());
            let skipped = member.state().now..proposer.clocks.wall();
            let judged = WallClock::judge(skipped.start, skipped.end, accepted);
            clock_jump::record(&directory, judged, &skipped);
            let needed = proposer.clocks.start_alone(term, &member.state(), accepted);
            clock.keep(needed);
            upkeep::begin(&proposer, term).await;
            upkeep::look(&proposer, term).await;
        }
        tracing::info!(
            node = identity.node_id.0,
            cluster = identity.cluster_id,
            applied = member.state().applied.0,
            "coordinator started"
        );
        let promise = promise.map(|(_, promise)| promise);
        let group = Arc::new(Group::new(
            Arc::clone(&member),
            Arc::clone(&proposer),
            reserve,
            link,
            promise.clone(),
        ));
        let mut tasks = vec![
            tokio::spawn(clock_jump::watch_lag(Arc::clone(&proposer), directory)),
            tokio::spawn(upkeep::run(proposer)),
        ];
        if let Some(others) = &options.others {
            others.service.set(Side::Member(Arc::clone(&group)));
            let link = Arc::clone(&others.link);
            tasks.push(tokio::spawn(async move {
                forming::settle(&member, promise, &*link, &founding).await;
            }));
        }
        Ok(Self {
            inner: Arc::new(Inner {
                identity,
                group,
                others: options.others,
                tasks,
                lock: Mutex::new(Some(lock)),
            }),
        })
    }

    /// Whether a process has the member kept in `data_dir` open now.
    pub fn is_open(data_dir: &Path) -> Result<bool, Error> {
        DirectoryLock::is_taken(&data_dir.join("raft"))
    }

    /// The log time that the member in `data_dir` skipped when its clock was last corrected.
    pub fn last_clock_jump(data_dir: &Path) -> Option<Range<LogTime>> {
        clock_jump::read(&data_dir.join("raft"))
    }

    /// Whether a member was ever kept in `data_dir`.
    pub fn is_kept(data_dir: &Path) -> bool {
        data_dir.join("raft").join("log.redb").is_file()
    }

    /// Has the leader commit `command`, and returns the outcome of applying it. While the disks of all that could
    /// lead are full, only what ends work or deletes.
    pub async fn propose(&self, command: Command) -> Result<Outcome, ProposeError> {
        self.inner.group.propose(command).await
    }

    /// Commits `command` only if this process leads in `term`. For what a leader has decided: its
    /// successor decides anew.
    ///
    /// # Errors
    /// [`ProposeError::NoLeader`] if it does not.
    pub async fn propose_in(&self, term: u64, command: Command) -> Result<Outcome, ProposeError> {
        self.inner.group.propose_in(term, command).await
    }

    /// Log time and running time now: as this process would stamp them if it leads, else as it knows
    /// them from the leader.
    pub fn times(&self) -> (LogTime, RanTime) {
        self.inner.group.proposer.times()
    }

    /// The wall clock that was not believed at this start, or that log time has fallen behind since.
    pub fn clock_note(&self) -> Option<ClockNote> {
        self.inner.group.proposer.clocks.note()
    }

    /// Whether the disk that holds the log is full.
    #[cfg(test)]
    pub(crate) fn is_disk_full(&self) -> bool {
        self.inner.group.reserve.is_full()
    }

    /// Has the disk that holds the log count as full, or as it is.
    #[cfg(test)]
    pub(crate) fn pretend_full_disk(&self, is_full: bool) {
        self.inner.group.reserve.pretend_full(is_full);
    }

    /// Frees the part of the log's reserve that is a file of its own, for a start that finds no
    /// space. Whether there was one.
    pub fn release_spare(&self) -> bool {
        self.inner.group.reserve.release_spare()
    }

    /// The applied state of this process: immutable, at most a moment old.
    pub fn state(&self) -> Arc<State> {
        self.inner.group.member.state()
    }

    /// Applied state that holds everything committed before the call.
    pub async fn read(&self) -> Result<Arc<State>, ReadError> {
        self.inner.group.read().await
    }

    /// Receives the last applied index whenever it changes.
    pub fn applied(&self) -> watch::Receiver<LogIndex> {
        self.inner.group.member.applied()
    }

    /// Receives whether this process is to do the leader's work, whenever that changes. It then leads, with all of the
    /// past applied and with the time of the voters, and the cluster has reached [`crate::model::Level::SERVING`].
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.inner.group.proposer.work()
    }

    /// The term in which this process leads, at any level.
    pub fn term(&self) -> Option<u64> {
        self.inner.group.proposer.term()
    }

    /// The group as this node sees it.
    pub fn raft_status(&self) -> RaftStatus {
        self.inner.group.member.status()
    }

    /// Whether no other coordinator has a vote.
    pub fn is_alone(&self) -> bool {
        self.inner.group.member.is_only_voter()
    }

    /// Whether this process leads.
    pub fn leads(&self) -> bool {
        self.inner.group.proposer.leads()
    }

    /// Who this node is.
    pub fn identity(&self) -> &Identity {
        &self.inner.identity
    }

    /// Waits until the member has failed for good and returns the reason; never returns after an
    /// orderly shutdown. The process must then exit.
    pub async fn failed(&self) -> String {
        let member = &self.inner.group.member;
        let removed = async {
            match &self.inner.others {
                Some(others) => removal::removed(member, &*others.link, &others.peers).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            reason = member.failed() => reason,
            reason = removed => reason,
        }
    }

    /// Makes the process at `address` a member, with a vote once it has all of the log.
    ///
    /// # Errors
    /// [`ChangeError::Refused`] also if it does not answer, or belongs to another cluster.
    pub async fn add_member(&self, address: &str) -> Result<(), ChangeError> {
        self.inner
            .group
            .change(Change::Add(address.to_owned()))
            .await
    }

    /// Ends the membership of a coordinator. Its process ends once it notices.
    ///
    /// # Errors
    /// [`ChangeError::Refused`] if there is no such member or no other one, or if the reachable voters would be no
    /// majority.
    pub async fn remove_member(&self, id: NodeId) -> Result<(), ChangeError> {
        self.inner.group.change(Change::Remove(id)).await
    }

    /// Where the leader is, if it is another process and known.
    pub fn leader_elsewhere(&self) -> Option<String> {
        self.inner.group.leader_elsewhere()
    }

    /// Stops the member and waits for its last write. The data directory may be opened
    /// again when this returns.
    pub async fn shutdown(&self) {
        if let Some(others) = &self.inner.others {
            others.service.set(Side::Nobody);
        }
        self.inner.group.stop();
        for task in &self.inner.tasks {
            task.abort();
        }
        self.inner.group.member.shutdown().await;
        self.inner.group.proposer.publish(Leadership::Other);
        let lock = self
            .inner
            .lock
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .take();
        drop(lock);
    }
}

fn create(directory: &Path) -> Result<(), Error> {
    std::fs::create_dir_all(directory).map_err(|source| Error::Io {
        path: directory.to_path_buf(),
        source,
    })
}

/// What a process has promised that is to belong to a cluster with others, and has no log of it yet;
/// with its id.
async fn promised(
    options: &Options,
    directory: &Path,
    has_log: bool,
) -> Result<Option<(NodeId, Promise)>, Error> {
    let founding = directory.join("founding");
    let kept = forming::read(&founding)?;
    let known = kept.and_then(|kept| Some((kept.node, kept.promise?, kept.has_log)));
    let Some(others) = &options.others else {
        return match known {
            Some((_, promise, false)) => Err(Error::Group(format!(
                "this data directory is reserved for multi-member cluster {}: it cannot be used standalone",
                promise.cluster
            ))),
            _ => Ok(None),
        };
    };
    match known {
        Some((id, promise, true)) if !has_log => {
            let own = &options.advertise;
            return Err(Error::Group(format!(
                "the Raft log of this member of cluster {} is missing. Run `framelane cluster \
                 remove {id}` on another coordinator, move `raft/` out of this data directory, \
                 restart, and run `framelane cluster add {own}`",
                promise.cluster
            )));
        }
        Some((_, _, true)) => return Ok(None),
        Some((id, promise, false)) => return Ok(Some((id, promise))),
        None => {}
    }
    if has_log || identity::is_kept(&directory.join("identity")) || others.peers.is_empty() {
        return Ok(None);
    }
    let newcomer = Newcomer::open(&founding, &options.advertise, options.node_id)?;
    let newcomer = Arc::new(newcomer);
    others.service.set(Side::Newcomer(Arc::clone(&newcomer)));
    let promise = newcomer.join(&*others.link, &others.peers, others.expected);
    Ok(Some((newcomer.node(), promise.await?)))
}
