//! The replicated state: who owns which job, task, lease, key and node.
//!
//! [`State::apply`] is the only way it changes, and only dispatches: each command family has
//! a file. Everything in it is a persistent map, so that a clone (a snapshot, a reader's
//! view) is cheap and never stops `apply`.

mod acts;
mod assets;
mod batches;
mod cancel;
mod complete;
mod deletions;
mod deliveries;
mod delivery_order;
mod destinations;
mod endpoints;
mod erasure;
mod fail;
mod grant;
mod index;
pub mod invariants;
mod job;
mod job_editor;
mod journal;
mod keys;
mod level;
mod losses;
mod node;
mod plan;
mod priority;
mod projects;
mod queues;
mod readers;
mod release;
mod reopen;
mod replan;
mod report;
mod retention;
mod round;
mod setbacks;
mod side_effects;
mod stages;
mod standalone;
mod stored_bytes;
mod submit;
mod tally;
mod transfer_jobs;
mod trim;
mod upgrade;
mod usage;
mod view;
mod workspace_erasure;
mod workspaces;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;

use imbl::OrdMap;
use serde::{Deserialize, Serialize};

pub use acts::Act;
pub use batches::{MAX_OPEN_BATCHES, RenderBatch};
pub use deletions::{Deletion, Deletions};
pub use endpoints::MAX_ENDPOINTS;
pub use fail::{MAX_FAILURES, MAX_LOSSES};
pub use index::{AssetGroup, DeliveryGroup, JobClass, ListRange};
pub use job::{HISTORY_LEN, Job, PlanState, Task, TaskPhase, Tasks};
pub use keys::{MAX_WORKSPACE_KEYS, OPEN_WORKSPACE};
pub use losses::suspects;
pub use projects::Library;
pub use queues::Queues;
pub use setbacks::{Setbacks, Wait};
pub use stages::JobStage;
pub use stored_bytes::ARRIVED_KEPT_MILLIS;
pub use submit::IDEMPOTENCY_WINDOW_MILLIS;
pub use tally::Tally;
pub use upgrade::{decode, encode};
pub(crate) use upgrade::{decode_from, encode_into};
pub use usage::{CPU_MILLIS, UsageRow};

use acts::Acts;
use delivery_order::DeliveryOrder;
use index::Index;
use journal::Journal;
pub use journal::{AttemptEnd, JobEvent};
use queues::Place;
use readers::Links;
use side_effects::SideEffect;
use workspaces::Tenants;

use crate::command::{Command, Outcome, RecordId, Rejection, Stamped};
use crate::model::{
    Admission, ApiKey, Asset, AssetId, Boot, Day, DayUsage, Delivery, DeliveryId, Digest, Endpoint,
    EndpointId, Epoch, JobId, JobKind, KeyId, KeyRestrictions, Label, Level, LogIndex, LogTime,
    NodeId, NodeInfo, RanTime, Secret,
};

/// Applied state. Fields are readable so that the scheduler's pure core and the edge can
/// look; only `apply` writes.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct State {
    /// What `apply` does; never goes back.
    pub level: Level,
    /// Index of the last applied entry.
    pub applied: LogIndex,
    /// Log time: wall time, for people and retention. Never goes back.
    pub now: LogTime,
    /// Running time, for deadlines, retries and leases. Never goes back. At level 0 it is
    /// log time; from level 1 on it goes on from there by the leaders' boot clocks.
    pub ran: RanTime,
    /// The next epoch to hand out.
    pub next_epoch: Epoch,
    /// Every job that retention still keeps, in order of id (so of age).
    pub jobs: OrdMap<JobId, Arc<Job>>,
    /// Jobs that are queued or processing.
    pub active: OrdMap<JobId, ()>,
    /// (workspace, scope, key) → the job it admitted, the body's digest, when.
    pub idempotency: OrdMap<(String, String, String), (JobId, Digest, LogTime)>,
    /// Registered nodes.
    pub nodes: OrdMap<NodeId, NodeInfo>,
    /// Which start of each node is its current incarnation.
    pub boots: OrdMap<NodeId, Boot>,
    /// Uploads and imports.
    pub assets: OrdMap<AssetId, Arc<Asset>>,
    /// Assets that are not settled: pending or processing.
    pub open_assets: OrdMap<AssetId, ()>,
    /// (workspace, scope, key) → the asset it made, the body's digest, when.
    pub asset_keys: OrdMap<(String, String, String), (AssetId, Digest, LogTime)>,
    /// API keys.
    pub keys: OrdMap<KeyId, ApiKey>,
    /// Which key has which digest.
    pub key_digests: OrdMap<Digest, KeyId>,
    /// Webhook endpoints.
    pub endpoints: OrdMap<EndpointId, Endpoint>,
    /// The secret of each workspace that signs per-request webhooks.
    pub secrets: OrdMap<String, Secret>,
    /// Events on their way to receivers, and those that arrived lately. A row is written by
    /// the command that changes the state, so that no change is ever silent.
    pub deliveries: OrdMap<DeliveryId, Arc<Delivery>>,
    /// Deliveries that are not settled, by when they are due.
    pub due: OrdMap<(RanTime, DeliveryId), ()>,
    /// How many ids `apply` has drawn.
    pub next_ulid: u64,
    /// What each workspace had rendered, by day.
    pub usage: OrdMap<(String, Day), DayUsage>,
    /// What clients have deleted. Snapshots append it from level 8 on.
    #[serde(skip)]
    pub deletions: Deletions,
    /// For each key that a key created, the operator's key that it descends from. Snapshots append it from level 9 on.
    #[serde(skip)]
    pub(crate) key_roots: OrdMap<KeyId, KeyId>,
    /// Projects and batches. Snapshots append it from level 10 on.
    #[serde(skip)]
    pub library: Library,
    /// Completed tasks by workspace and day. Snapshots append it from level 11 on.
    #[serde(skip)]
    pub(crate) task_counts: OrdMap<(String, Day), u64>,
    /// Named usage counters by workspace and day. Snapshots append it from level 13 on.
    #[serde(skip)]
    pub(crate) counters: OrdMap<(String, Day), BTreeMap<Label, u64>>,
    /// When the usage of recent attempts was counted. Snapshots append it from level 14 on.
    #[serde(skip)]
    pub(crate) counted: OrdMap<Epoch, RanTime>,
    /// The purged renders whose rows were erased. Snapshots append it from level 15 on.
    #[serde(skip)]
    pub(crate) erased: OrdMap<JobId, ()>,
    /// Workspace statuses, quota overrides, and the restrictions and last use of keys. Snapshots append it from level 16 on.
    #[serde(skip)]
    pub(crate) tenants: Tenants,
    /// The setbacks of unfinished jobs. Snapshots append it from level 19 on.
    #[serde(skip)]
    pub(crate) setbacks: OrdMap<JobId, Setbacks>,
    /// Whether an API key has been removed. Snapshots append it from level 23 on.
    #[serde(skip)]
    pub(crate) has_former_key: bool,
    /// The work whose sources are files of earlier renders. Snapshots append it from level 25 on.
    #[serde(skip)]
    pub(crate) readers: OrdMap<RecordId, Links>,
    /// The order of deliveries to destinations. Snapshots append it from level 26 on.
    #[serde(skip)]
    pub(crate) order: DeliveryOrder,
    /// Recent events, for observers.
    #[serde(skip)]
    pub(crate) journal: Journal,
    /// The acts that this process has applied, for the object store.
    #[serde(skip)]
    pub(crate) acts: Acts,
    /// What the command being applied has set off; empty between commands.
    #[serde(skip)]
    pub(crate) side_effects: Vec<SideEffect>,
    /// Jobs by what is to be done about them.
    #[serde(skip)]
    pub queues: Queues,
    /// Jobs that the command being applied has changed, and where they were filed; empty
    /// between commands.
    #[serde(skip)]
    pub(crate) touched: Vec<(JobId, Place)>,
    /// Indexes and totals of the records.
    #[serde(skip)]
    pub(crate) index: Box<Index>,
}

/// Debug builds check every invariant after every command while there are at most this many
/// jobs; beyond that the check would cost more than it can find.
const CHECKED_JOBS: usize = 32;
/// The same for the other records and the index, whose rebuild costs more than the other checks.
const CHECKED_RECORDS: usize = 32;

impl State {
    /// Applies one committed command and returns its outcome.
    ///
    /// Total and deterministic: the same state, index and command give the same state and
    /// outcome on every node. It never fails, never waits, and reads no clock and no random
    /// numbers; the proposer puts these in the command.
    pub fn apply(&mut self, index: LogIndex, stamped: Stamped) -> Outcome {
        self.advance(index);
        self.now = self.now.max(stamped.at);
        self.journal.expire(self.now);
        self.ran = if self.level < Level::RUNNING_TIME {
            RanTime(self.now.0)
        } else {
            self.ran.max(stamped.ran.unwrap_or_default())
        };
        if !stamped.command.exists_at(self.level) {
            return Outcome::Rejected(Rejection::WrongLevel);
        }
        if self.adds_to_closed_workspace(&stamped.command) {
            return Outcome::Rejected(Rejection::WorkspaceErased);
        }
        let act = acts::Kind::of(&stamped.command);
        let outcome = match stamped.command {
            Command::SubmitJob(submission) => {
                let admission = Admission {
                    submission,
                    assets: Vec::new(),
                    webhook_url: None,
                    has_destination: false,
                };
                self.submit(admission, false)
            }
            Command::CancelJob { job, workspace } => self.cancel(job, &workspace),
            Command::FailJob { job, error } => self.fail(job, error),
            Command::Batch(batch) => self.batch(batch),
            Command::RegisterNode(info) => self.register_node(info, Boot(0)),
            Command::SetNodeState { node, state } => self.set_node_state(node, state),
            Command::ReopenTasks {
                job,
                generation,
                tasks,
            } => self.reopen(job, generation, &tasks),
            Command::Replan { job, generation } => self.replan(job, generation),
            Command::SetPriority { job, priority } => self.set_priority(job, priority),
            Command::SettleOutbox { rows: _ } => Outcome::Accepted,
            Command::Sweep {
                idempotency_before,
                jobs_before,
            } => self.sweep(idempotency_before, jobs_before),
            Command::Admit(admission) => self.submit(admission, false),
            Command::AdmitTranscription(new) => self.submit_as(
                JobKind::Transcription,
                new.admission,
                new.has_remote_sources,
            ),
            Command::AdmitTask(new, task_type) => self.submit_task(new, task_type),
            Command::CreateAsset(new) => self.create_asset(new),
            Command::AssetArrived { asset, arrival } => self.asset_arrived(asset, arrival),
            Command::AbandonAsset { asset, workspace } => self.abandon_asset(asset, &workspace),
            Command::ExpireUploads => self.expire_uploads(),
            Command::CreateKey(key) => self.create_key(key, KeyRestrictions::default()),
            Command::CreateWorkspaceKey { key, creator } => self.create_workspace_key(key, creator),
            Command::RotateWorkspaceSecret {
                workspace,
                secret,
                overlap_millis,
            } => self.rotate_workspace_secret(workspace, secret, overlap_millis),
            Command::CreateRestrictedKey { key, restrictions } => {
                self.create_key(key, restrictions)
            }
            Command::RecordKeyUse(keys) => self.record_key_use(&keys),
            Command::UpdateWorkspace { workspace, change } => {
                self.update_workspace(workspace, change)
            }
            Command::EraseWorkspace { workspace } => self.erase_workspace(&workspace),
            Command::ContinueErasure { workspace, step } => self.continue_erasure(workspace, step),
            Command::RevokeKey { key } => self.revoke_key(key),
            Command::CreateEndpoint(endpoint) => self.create_endpoint(endpoint),
            Command::DeleteEndpoint {
                endpoint,
                workspace,
            } => self.delete_endpoint(endpoint, &workspace),
            Command::RotateSecret {
                endpoint,
                workspace,
                secret,
                overlap_millis,
            } => self.rotate_secret(endpoint, &workspace, secret, overlap_millis),
            Command::KeepSecret { workspace, secret } => self.keep_secret(workspace, secret),
            Command::DeliveryRound(delivery_round) => self.delivery_round(delivery_round),
            Command::RetryDelivery {
                delivery,
                workspace,
            } => self.retry_delivery(delivery, &workspace),
            Command::Trim(trim) => self.trim(trim),
            Command::RaiseLevel(level) => self.raise_level(level),
            Command::Round(round) => self.round(round),
            Command::MeteredRound(round, costs) => {
                self.record_costs(&costs);
                self.round(round)
            }
            Command::Register(registration) => {
                self.register_node(registration.info, registration.boot)
            }
            Command::Retain(retention) => self.retain(retention),
            Command::ForgetDeliveries(deliveries) => self.forget_deliveries(&deliveries),
            Command::Reseal(secrets) => self.reseal(&secrets),
            Command::ForgetNodes(nodes) => self.forget_nodes(&nodes),
            Command::PurgeRender { job, workspace } => self.purge_render(job, workspace),
            Command::DeleteAsset { asset, workspace } => self.delete_asset(asset, &workspace),
            Command::FinishDeletions(finished) => self.finish_deletions(&finished),
            Command::AdmitRender(new) => self.submit(new.admission, new.has_remote_sources),
            Command::PutProject(version) => self.put_project(version),
            Command::DeleteProject { project, workspace } => {
                self.delete_project(project, &workspace)
            }
            Command::CreateBatch(new) => self.create_batch(new, &[]),
            Command::AdmitFrom(render, origin) => self.admit_from(render, origin),
            Command::StopBatch {
                batch,
                workspace,
                error,
            } => self.stop_batch(batch, &workspace, error),
            Command::PurgeBatch { batch, workspace } => self.purge_batch(batch, workspace),
            Command::EraseRow {
                job,
                workspace,
                replacement,
            } => self.erase_row(job, workspace, replacement),
            Command::RetryBatch {
                new,
                source,
                erased,
            } => self.retry_batch(new, &source, &erased),
            Command::Redeliver { job, workspace } => self.redeliver(job, &workspace),
            Command::CreateReader(new, renders) => self.create_reader(new, renders),
            Command::AdmitKeyed(render) => self.admit_keyed(*render),
            Command::AdoptRenders(adoptions) => self.adopt_all(&adoptions),
        };
        if let (Some(act), Outcome::Accepted) = (act, &outcome) {
            self.note_act(act);
        }
        self.carry_out_side_effects();
        self.file_jobs();
        self.update_index();
        if cfg!(debug_assertions) && self.jobs.len() <= CHECKED_JOBS {
            debug_assert_eq!(invariants::check_records(self), Ok(()));
            let library = self.library.projects.len() + self.library.batches.len();
            if self.assets.len() + self.deliveries.len() + library <= CHECKED_RECORDS {
                debug_assert_eq!(invariants::check_index(self), Ok(()));
            }
        }
        outcome
    }

    /// Notes a log entry that changes nothing here (a new leader's first, a membership).
    pub fn advance(&mut self, index: LogIndex) {
        self.applied = self.applied.max(index);
    }
}
