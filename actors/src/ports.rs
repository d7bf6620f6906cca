//! What the actors ask of the rest of the product. Fakes of all of it are in `testkit`.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Instant;

use cluster::State;
use cluster::command::{Command, Granted, Outcome};
use cluster::model::{
    Artifact, Asset, AssetId, CostMeter, Delivery, Endpoint, Epoch, Failure, JobId, LogIndex,
    LogTime, ObjectRef, RanTime, Stage, TaskOutput,
};
use cluster::state::Job;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::{Billing, Inventory, RetryAfter};

/// The replicated coordinator, as the actors see it.
pub trait Coordinator: Send + Sync + 'static {
    /// Proposes and waits for the outcome of applying it.
    fn propose(&self, command: Command) -> BoxFuture<'static, Result<Outcome, ProposeError>>;
    /// Commits `command` only if this process leads in `term`: a leader's decision is not one that its
    /// successor has to carry out. Without other coordinators it is the same as [`Self::propose`].
    fn propose_in(
        &self,
        _term: u64,
        command: Command,
    ) -> BoxFuture<'static, Result<Outcome, ProposeError>> {
        self.propose(command)
    }
    /// This process's applied state: a cheap, immutable clone.
    fn state(&self) -> Arc<State>;
    /// Receives the last applied index whenever it changes.
    fn applied(&self) -> watch::Receiver<LogIndex>;
    /// Receives whether this process leads, with the term, whenever that changes.
    fn leadership(&self) -> watch::Receiver<Leadership>;
    /// Waits until applied state here holds everything that was committed before the call.
    fn catch_up(&self) -> BoxFuture<'static, Result<(), ReadError>> {
        async { Ok(()) }.boxed()
    }
}

pub use cluster::coordinator::{Leadership, ProposeError, ReadError};

/// Time, for those who must be testable.
pub trait Clock: Send + Sync + 'static {
    /// For intervals.
    fn now(&self) -> Instant;
    /// Log time: for people and retention.
    fn log_time(&self) -> LogTime;
    /// Running time: for deadlines, retries and leases.
    fn ran(&self) -> RanTime;
    /// This machine's wall clock, which may step: for times that others compare with theirs. The default is log time.
    fn wall(&self) -> LogTime {
        self.log_time()
    }
    /// Both clocks of the cluster.
    fn times(&self) -> Times {
        Times {
            now: self.log_time(),
            ran: self.ran(),
        }
    }
}

/// What the cluster's two clocks showed at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Times {
    /// For people and retention.
    pub now: LogTime,
    /// For deadlines, retries and leases.
    pub ran: RanTime,
}

/// A granted attempt with what its node must fetch to carry it out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assignment {
    /// The grant.
    pub granted: Granted,
    /// Whose job it is.
    pub workspace: String,
    /// The client's request.
    pub request: ObjectRef,
    /// The plan, or the payload of a stage before planning; `None` for prepare.
    pub plan: Option<ObjectRef>,
    /// What the API reports of the plan; `None` for prepare, and for a plan of level 0.
    pub findings: Option<ObjectRef>,
    /// For a join: the committed segment files in order, then the sound if there is any. For a prepare: the
    /// chunks that were transcribed below level 13.
    pub inputs: Vec<ObjectRef>,
    /// Whether the last input is sound.
    pub has_audio: bool,
    /// The attempt must use neither cached outputs nor partial sources.
    pub no_cache: bool,
    /// For a prepare: the bytes of the uploads and imports that the composition uses.
    pub assets: Vec<(AssetId, ObjectRef)>,
    /// For a prepare whose remote sources a fetch has brought into the store: its attempt.
    pub fetched: Option<Epoch>,
    /// For an ingest: what is to be taken in.
    pub ingest: Option<Asset>,
    /// For a delivery: the render whose artifact is to be copied, and the artifact.
    pub deliver: Option<(JobId, Artifact)>,
    /// These travel in an [`ExtendedAnswer`](crate::poll::ExtendedAnswer).
    #[serde(skip)]
    pub extension: Extension,
}

/// Two constants on the wire: the cluster has stages, and no node lacks them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct FixedFlags(bool, bool);

impl Default for FixedFlags {
    fn default() -> Self {
        Self(true, false)
    }
}

/// The stages and meters of an [`Assignment`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extension {
    /// Render nodes of 0.2.0 expect these first.
    pub fixed: FixedFlags,
    /// The stage of an auxiliary task.
    pub stage: Option<Stage>,
    /// The stages that the task has asked for, each with its outputs.
    pub finished: Vec<(Stage, Vec<ObjectRef>)>,
    /// Where the host adds what it uses. The node actor adds the worker's CPU time.
    #[serde(skip)]
    pub meter: CostMeter,
    /// Where the host records a request to an external service.
    #[serde(skip)]
    pub billing: Billing,
    /// Where the host records that a failed download is to wait for its origin.
    #[serde(skip)]
    pub retry_after: RetryAfter,
}

/// The answer of a webhook receiver.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answered {
    /// Its HTTP status, if it answered at all.
    pub status: Option<u16>,
    /// Why there is no 2xx answer. The text discloses nothing about the internal network.
    pub error: Option<String>,
    /// The delay in the `Retry-After` header of a response that is not 2xx.
    pub retry_after: Option<std::time::Duration>,
}

/// Sends webhooks. Implemented by the binary.
pub trait WebhookSender: Send + Sync + 'static {
    /// Sends an event to its receiver, once. The body is the same at every try.
    fn send(&self, delivery: Delivery) -> BoxFuture<'static, Answered>;

    /// Sends an endpoint the progress of a render, once: a failed try is not repeated.
    fn progress(&self, endpoint: Endpoint, job: Arc<Job>) -> BoxFuture<'static, Answered>;
}

/// Work staged for a child: what to send it, and where it writes.
#[derive(Debug, Clone)]
pub struct Staged {
    /// The order, opaque to the actors, sent to the child as it is.
    pub order: Vec<u8>,
    /// Where the child writes; what is there goes when the run ends.
    pub scratch: PathBuf,
}

/// Result of the part of a transfer task that needs no child.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Transferred {
    /// The task is done.
    Done(Box<TaskOutput>),
    /// The bytes are in the store, and a child is to look at them. What [`TaskHost::stage`]
    /// is to know of them, opaque to the actors.
    ToProbe(Vec<u8>),
}

/// A small render that shows whether a node makes what it should. Implemented by the binary.
pub trait GoldenRender: Send + Sync + 'static {
    /// Makes it in a fresh worker. Ends within a few minutes, whatever drivers do.
    ///
    /// # Errors
    /// Why the node cannot be trusted with renders.
    fn render(&self) -> BoxFuture<'static, Result<(), String>>;
}

/// Keeps sources in the node's cache until it is dropped.
pub type SourcePins = Box<dyn std::fmt::Debug + Send + Sync>;

/// A download of sources into the node's cache.
pub type SourceDownload = BoxFuture<'static, Result<SourcePins, Failure>>;

/// Everything round a child's work: inputs in, outputs out. Implemented by the binary.
pub trait TaskHost: Send + Sync + 'static {
    /// Moves the bytes of a fetch, ingest, delivery or auxiliary task, without a slot. `progress` counts
    /// bytes moved. Dropping the future must remove what it had left in scratch so far.
    fn transfer(
        &self,
        assignment: Assignment,
        progress: Arc<AtomicU64>,
    ) -> BoxFuture<'static, Result<Transferred, Failure>>;

    /// Brings the inputs of a run of attempts (one task, or consecutive segments of one job)
    /// to where the child of slot number `slot` finds them, and writes its order. `progress`
    /// counts bytes fetched. `to_probe` is what [`Transferred::ToProbe`] carried, if the run is
    /// an ingest. Dropping the future must remove what it had brought so far.
    fn stage(
        &self,
        slot: usize,
        run: Vec<Assignment>,
        to_probe: Option<Vec<u8>>,
        progress: Arc<AtomicU64>,
    ) -> BoxFuture<'static, Result<Staged, Failure>>;

    /// Makes one output of the child durable under a fresh key and describes it.
    /// `body` is the child's own description, opaque to the actors and not to be believed;
    /// `scratch` is where its run was to write.
    fn publish(
        &self,
        assignment: Assignment,
        scratch: PathBuf,
        body: Vec<u8>,
    ) -> BoxFuture<'static, Result<TaskOutput, Failure>>;

    /// Removes what an ended run left in scratch.
    fn clean(&self, scratch: PathBuf) -> BoxFuture<'static, ()>;

    /// Whether [`Self::cached_output`] is to be asked before each segment, audio mix and auxiliary task.
    fn caches_outputs(&self) -> bool;

    /// Whether the node has an overflow slot. [`Self::inventory`] must say the same.
    fn has_overflow_slot(&self) -> bool;

    /// Whether each slot starts its worker with its first run, instead of with the node.
    fn starts_workers_on_demand(&self) -> bool;

    /// The task's output from the cache, as durable as one from [`Self::publish`].
    fn cached_output(&self, assignment: Assignment) -> BoxFuture<'static, Option<TaskOutput>>;

    /// The download of the sources of a run's tasks, unless the node has them all. It runs without a slot, before
    /// [`Self::stage`].
    fn missing_sources(
        &self,
        run: &[Assignment],
        progress: Arc<AtomicU64>,
    ) -> BoxFuture<'static, Option<SourceDownload>>;

    /// Counts a worker's death: during a `task`, while `idle` or starting, or because its task was `revoked`.
    fn worker_died(&self, cause: &'static str);

    /// The sources and fonts that this node has.
    fn inventory(&self) -> BoxFuture<'static, Inventory>;

    /// Completes when a source has been added to the inventory.
    fn inventory_changed(&self) -> BoxFuture<'static, ()>;
}
