//! Identifiers and counters. Random ones are drawn by the proposer, never by `apply`.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use ulid::Ulid;

/// One render, `render_` and a ULID in text.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct JobId(pub u128);

impl JobId {
    const PREFIX: &str = "render_";

    /// The nil ULID, which no render has. From level 18 on, it marks a row that its batch skips as invalid.
    pub const NIL: Self = Self(0);

    /// The id made of `ulid`.
    pub fn from_ulid(ulid: Ulid) -> Self {
        Self(ulid.0)
    }
}

impl fmt::Display for JobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", Self::PREFIX, Ulid(self.0))
    }
}

impl fmt::Debug for JobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A text that is not the id it should be.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("invalid render id")]
pub struct NotAnId;

impl FromStr for JobId {
    type Err = NotAnId;

    fn from_str(text: &str) -> Result<Self, NotAnId> {
        let ulid = text.strip_prefix(Self::PREFIX).ok_or(NotAnId)?;
        Ulid::from_string(ulid)
            .map(Self::from_ulid)
            .map_err(|_| NotAnId)
    }
}

macro_rules! counter {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(
            Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
        )]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

counter! {
    /// A process in the cluster: allocated once, kept with its data directory.
    NodeId(u64)
}
counter! {
    /// One start of a node's process on its data directory; drawn at random at start.
    Incarnation(u128)
}
counter! {
    /// Fencing number of one attempt. Never used twice in a cluster's life.
    Epoch(u64)
}
counter! {
    /// Which plan of a job is current; a replan raises it.
    Generation(u32)
}
counter! {
    /// Index of an applied log entry.
    LogIndex(u64)
}
counter! {
    /// Rises with every change of a job that a client can see.
    Seq(u64)
}
counter! {
    /// Milliseconds since the Unix epoch, stamped by the leader and carried in the log.
    LogTime(u64)
}

counter! {
    /// Milliseconds that the cluster has been running: the leader's boot clock between its
    /// stamps; it stands still while there is no leader. Deadlines, retries and leases count in
    /// it, so that no step of a wall clock and no outage fails anything.
    RanTime(u64)
}
counter! {
    /// Consecutive attempts granted together to one slot; the epoch of the first of them.
    RunNumber(u64)
}
counter! {
    /// How often a node's process has started on its data directory; kept there.
    Boot(u64)
}
counter! {
    /// What `apply` does, which commands exist and how snapshots are written.
    Level(u32)
}

impl Level {
    /// The newest level that this build supports.
    pub const NEWEST: Self = Self(23);

    /// The first level with auxiliary tasks and the costs of attempts.
    pub const STAGES: Self = Self(13);

    /// The first level that counts usage which is reported after its job has ended.
    pub const LATE_USAGE: Self = Self(14);

    /// The first level at which a row of a batch can be erased.
    pub const ERASURE: Self = Self(15);

    /// The first level with workspace statuses, quota overrides and restricted keys.
    pub const WORKSPACES: Self = Self(16);

    /// The first level at which an output can have a subtitle file. An older leader would delete it with the working files.
    pub const SUBTITLE_FILES: Self = Self(17);

    /// The first level at which a batch can skip invalid rows. An older leader would fail the batch at such a row.
    pub const INVALID_ROWS: Self = Self(18);

    /// The first level at which only a render's own faults use up its attempts, and every loss of a node counts.
    pub const FAULTS: Self = Self(19);

    /// The first level at which a job can be pinned to a capability, and a standalone task can have a plan.
    pub const PINS: Self = Self(20);

    /// The first level at which a render's file is a source, and a webhook URL has credentials or over 1,024 characters.
    pub const LINKS: Self = Self(21);

    /// The first level at which the CPU time of attempts counts as their workspace's usage.
    pub const CPU_USAGE: Self = Self(22);

    /// The first level at which a failed delivery to a destination has an event, and can be retried.
    pub const REDELIVERY: Self = Self(23);

    /// The first level at which admitting a job renews the retention of its uploads and imports.
    pub const RENEWAL: Self = Self(23);

    /// The first level at which the state records that an API key has existed.
    pub const FORMER_KEYS: Self = Self(23);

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

/// A log or state goes on in a way that this build cannot follow.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "the cluster is at level {}, but this build supports levels up to {}: upgrade framelane",
    .0, Level::NEWEST
)]
pub struct UnknownLevel(pub Level);

impl RanTime {
    /// This much later.
    pub fn plus_millis(self, millis: u64) -> Self {
        Self(self.0.saturating_add(millis))
    }

    /// Milliseconds from `earlier` to `self`; zero if it is not earlier.
    pub fn millis_since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}

impl LogTime {
    /// This much earlier; the epoch if that would be before it.
    pub fn minus_millis(self, millis: u64) -> Self {
        Self(self.0.saturating_sub(millis))
    }

    /// This much later.
    pub fn plus_millis(self, millis: u64) -> Self {
        Self(self.0.saturating_add(millis))
    }

    /// Milliseconds from `earlier` to `self`; zero if it is not earlier.
    pub fn millis_since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}
