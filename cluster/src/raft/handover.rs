//! A leader whose disk is full makes room for a member that has space: it could commit only what ends work or
//! deletes.
//!
//! openraft 0.9 cannot hand leadership over. So the leader sends nothing until another member leads, as if it were
//! cut off from the others. A member that restarts does the same until a peer has reached it, because its address
//! may have changed.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use openraft::ServerState;
use tokio::time::{Instant, sleep, timeout};

use super::leadership::may_have_successor;
use super::{Raft, Reserve};
use crate::coordinator::Timing;

/// Between two looks at the disk.
const PERIOD: Duration = Duration::from_millis(250);

/// Another member leads within this, or none can.
const ELECTION: Duration = Duration::from_secs(5);

/// How long a member that made room leaves elections to the others.
const ABSTAINS: Duration = Duration::from_secs(30);

/// Retry interval while the disk stays full: if all disks are full, another leader does not help.
const AGAIN: Duration = Duration::from_secs(300);

/// How far a member is with making room for another leader. Clones share it.
#[derive(Debug, Clone, Default)]
pub(super) struct Handover(Arc<Progress>);

#[derive(Debug, Default)]
struct Progress {
    is_possible: AtomicBool,
    is_silent: AtomicBool,
    abstains: AtomicBool,
    is_unreached: AtomicBool,
}

impl Handover {
    /// For a member that is starting, which no peer has reached yet.
    pub(super) fn unreached() -> Self {
        Self(Arc::new(Progress {
            is_unreached: AtomicBool::new(true),
            ..Progress::default()
        }))
    }

    /// Stops waiting for a peer's request.
    pub(super) fn set_reached(&self) {
        self.0.is_unreached.store(false, Ordering::Relaxed);
    }

    fn is_unreached(&self) -> bool {
        self.0.is_unreached.load(Ordering::Relaxed)
    }

    /// Whether this member makes room once its disk is full, or does so now.
    pub(super) fn is_possible(&self) -> bool {
        self.0.is_possible.load(Ordering::Relaxed)
    }

    /// Whether this member sends nothing to the others, so that one of them stands for election.
    pub(super) fn is_silent(&self) -> bool {
        self.0.is_silent.load(Ordering::Relaxed) || self.is_unreached()
    }

    /// Whether this member leaves elections to the others.
    pub(super) fn abstains(&self) -> bool {
        self.0.abstains.load(Ordering::Relaxed) || self.is_unreached()
    }

    fn set_abstains(&self, abstains: bool) {
        self.0.abstains.store(abstains, Ordering::Relaxed);
    }

    fn set_possible(&self, is_possible: bool) {
        self.0.is_possible.store(is_possible, Ordering::Relaxed);
    }

    fn set_silent(&self, is_silent: bool) {
        self.0.is_silent.store(is_silent, Ordering::Relaxed);
    }
}

/// Makes room whenever this member leads and its disk is full, until the member ends.
pub(super) async fn run(raft: Raft, reserve: Arc<Reserve>, handover: Handover, timing: Timing) {
    let mut made_room: Option<Instant> = None;
    loop {
        sleep(PERIOD).await;
        let is_full = reserve.is_full();
        if !is_full {
            made_room = None;
        }
        let since = made_room.map(|at| at.elapsed());
        if !is_full || since >= Some(timing.scale(ABSTAINS)) {
            handover.set_abstains(false);
        }
        let mut metrics = raft.metrics();
        let is_possible = {
            let metrics = metrics.borrow();
            metrics.state == ServerState::Leader
                && may_have_successor(&metrics)
                && since.is_none_or(|since| since >= AGAIN)
        };
        handover.set_possible(is_possible);
        if !is_full || !is_possible {
            continue;
        }
        tracing::warn!("transferring leadership: this coordinator's disk is full");
        made_room = Some(Instant::now());
        handover.set_abstains(true);
        handover.set_silent(true);
        let succeeded = metrics.wait_for(|metrics| metrics.state != ServerState::Leader);
        let succeeded = timeout(timing.scale(ELECTION), succeeded).await.is_ok();
        handover.set_possible(false);
        handover.set_silent(false);
        if !succeeded {
            tracing::warn!("no other coordinator can take over: keeping leadership");
        }
    }
}
