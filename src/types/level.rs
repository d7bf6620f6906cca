//! The levels of the replicated state, and the rule that each one has changed.
//!
//! Every copy of a log must reach the same state, whichever build replays it. So each change of what `apply` does, of
//! the commands, or of the snapshot's format is a new level, which a command raises once every voter supports it.
//! A level that has reached main never changes.
//!
//! Code compares a level only with these names. Each is the first level that has its rule.

use super::Level;

impl Level {
    /// The newest level that this build supports.
    pub const NEWEST: Self = Self(26);
    /// The level of the previous release. Below it, a cluster only replays its log and waits for the raise.
    pub const SERVING: Self = Self(25);
    /// The level of a new log, and of builds without levels.
    pub const FIRST: Self = Self(0);

    /// Leases and retries count in running time. Rounds, registrations with boots, retention by age and fetch tasks exist.
    pub const RUNNING_TIME: Self = Self(1);
    /// A prepare reports findings, and a join reports a thumbnail.
    pub const FINDINGS: Self = Self(1);
    /// A report that does not fit its task is a failure, instead of being rejected.
    pub const MISFITS: Self = Self(1);
    /// A node's restart is no loss of its tasks.
    pub const FREE_RESTARTS: Self = Self(1);
    /// A task waits for space.
    pub const SPACE_WAITS: Self = Self(1);
    /// Reopening a task is limited, and takes back the failures of its join.
    pub const REOPEN_LIMIT: Self = Self(1);
    /// A workspace's log of deliveries is limited.
    pub const DELIVERY_LIMIT: Self = Self(2);
    /// Fetching sources again takes back the failures of the prepare that missed them.
    pub const REFETCH: Self = Self(3);
    /// A task waits for the object store.
    pub const STORE_WAITS: Self = Self(4);
    /// A job whose plan cannot be read is prepared again.
    pub const UNREADABLE_PLANS: Self = Self(5);
    /// A draining node is not quarantined.
    pub const DRAIN_FIRST: Self = Self(5);
    /// Secrets are sealed again after a rotation.
    pub const RESEALING: Self = Self(5);
    /// A replan drops the plan, generations keep rising, and nodes that cannot read a plan prepare the next one.
    pub const FRESH_PLANS: Self = Self(6);
    /// Silent nodes are deregistered.
    pub const DEREGISTRATION: Self = Self(6);
    /// A plan of audio alone has no segments.
    pub const AUDIO_PLANS: Self = Self(7);
    /// A job has the fingerprint of the node whose plan is accepted, instead of that of its first segment.
    pub const PLAN_FINGERPRINT: Self = Self(8);
    /// Renders are purged, and assets deleted.
    pub const PURGES: Self = Self(8);
    /// Keys create keys that share their rate limit, and workspace secrets are rotated.
    pub const WORKSPACE_KEYS: Self = Self(9);
    /// Projects and batches exist.
    pub const PROJECTS: Self = Self(10);
    /// A prepare waits for transcribed chunks, and transcription is a standalone task.
    pub const TRANSCRIPTION: Self = Self(11);
    /// A purge removes the output's file name, also from renders that were purged earlier.
    pub const PURGED_NAMES: Self = Self(12);
    /// Stages of auxiliary tasks, standalone tasks of any type, usage counters, costs and uncharged restarts exist.
    pub const STAGES: Self = Self(13);
    /// Usage counts also if it is reported after its job has ended.
    pub const LATE_USAGE: Self = Self(14);
    /// Rows of batches are erased, and retries leave them out.
    pub const ERASURE: Self = Self(15);
    /// Workspaces have statuses and quota overrides, and keys have a scope, an expiry and a last use.
    pub const WORKSPACES: Self = Self(16);
    // Level 17 changed no rule of `apply`: an output's key may name its subtitle file.
    /// A batch skips the rows that inherit the nil render.
    pub const INVALID_ROWS: Self = Self(18);
    /// Only a render's own faults use up its attempts, and every loss of a node counts.
    pub const FAULTS: Self = Self(19);
    /// A stage without tasks pins its job to a capability, and a standalone task may have a plan.
    pub const PINS: Self = Self(20);
    // Nor did level 21: a render's file is a source, and a webhook URL may have credentials and 2,083 characters.
    /// The CPU time of attempts counts as their workspace's usage.
    pub const CPU_USAGE: Self = Self(22);
    /// A failed delivery to a destination has an event, and can be retried.
    pub const REDELIVERY: Self = Self(23);
    /// Admitting a job renews the retention of its uploads and imports.
    pub const RENEWAL: Self = Self(23);
    /// The state records that an API key has existed.
    pub const FORMER_KEYS: Self = Self(23);
    /// A row that fails for its own values does not count towards the early failures of its batch.
    pub const ROW_FAILURES: Self = Self(24);
    /// A render is not purged while unfinished work reads its files, and a batch's retry has the links of its original.
    pub const READERS: Self = Self(25);
    /// Deliveries to one key run one at a time, and none replaces the file of a render that was accepted later.
    /// An output with a destination does not expire before it is delivered.
    pub const DELIVERY_ORDER: Self = Self(26);

    /// The level, if this build supports it.
    ///
    /// # Errors
    /// When it is a later one.
    pub fn known(self) -> Result<Self, UnknownLevel> {
        if self <= Self::NEWEST {
            Ok(self)
        } else {
            Err(UnknownLevel(self))
        }
    }
}

/// A log or state has a level that this build cannot follow.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "the cluster is at level {}, but this build supports levels up to {}: upgrade framelane",
    .0, Level::NEWEST
)]
pub struct UnknownLevel(pub Level);
