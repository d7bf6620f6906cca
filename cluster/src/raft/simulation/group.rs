//! The three members of a run: starting, crashing and restarting them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::{BasicNode, Config, ServerState, SnapshotPolicy};
use tempfile::TempDir;
use tokio::task::AbortHandle;

use super::clock::{SimulatedClock, SimulatedVoters};
use super::log::{Contents, SimulatedLog};
use super::machine::WatchedMachine;
use super::network::SimulatedNetwork;
use super::world::{Life, World};
use crate::codec;
use crate::coordinator::{Leadership, Proposer, ReadBarrier, Timing, upkeep};
use crate::model::{LogTime, NodeId};
use crate::raft::Raft;
use crate::raft::config::configuration;
use crate::raft::covered_log::CoveredLog;
use crate::raft::handover::Handover;
use crate::raft::member::{Member, Parts};
use crate::raft::network::Peers;
use crate::raft::outgoing::start_core;
use crate::raft::snapshot::{Records, Snapshots};
use crate::raft::state_machine::{Published, StateMachine};

/// The ids of the members.
pub(super) const MEMBERS: std::ops::RangeInclusive<u64> = 1..=3;

/// All members, running or not. Clones share them.
#[derive(Clone)]
pub(super) struct Group {
    pub(super) world: World,
    directory: Arc<TempDir>,
    running: Arc<Mutex<BTreeMap<u64, Running>>>,
    /// What the disk of a member that does not run holds.
    disks: Arc<Mutex<BTreeMap<u64, (Contents, PathBuf)>>>,
    starts: Arc<Mutex<u64>>,
}

/// One start of a member.
#[derive(Clone)]
pub(super) struct Running {
    pub(super) life: Life,
    pub(super) member: Arc<Member>,
    pub(super) barrier: Arc<ReadBarrier>,
    pub(super) raft: Raft,
    pub(super) proposer: Arc<Proposer>,
    upkeep: AbortHandle,
    log: SimulatedLog,
    directory: PathBuf,
}

impl Group {
    /// Three new members that know of one another.
    pub(super) async fn found(world: World) -> Self {
        let memory = Path::new("/dev/shm");
        let directory = if memory.is_dir() {
            tempfile::tempdir_in(memory)
        } else {
            tempfile::tempdir()
        };
        let group = Self {
            world,
            directory: Arc::new(directory.unwrap()),
            running: Arc::default(),
            disks: Arc::default(),
            starts: Arc::default(),
        };
        for id in MEMBERS {
            let directory = group.directory.path().join(id.to_string());
            let disk = (Contents::default(), directory);
            group.disks.lock().unwrap().insert(id, disk);
            group.start(id).await;
        }
        let first = group.running(1).unwrap();
        let founders: BTreeMap<u64, BasicNode> =
            MEMBERS.map(|id| (id, BasicNode::new(id))).collect();
        first.raft.initialize(founders).await.unwrap();
        group
    }

    pub(super) fn running(&self, id: u64) -> Option<Running> {
        self.running.lock().unwrap().get(&id).cloned()
    }

    /// The latest log time that a running copy has applied.
    pub(super) fn now(&self) -> LogTime {
        let running = self.running.lock().unwrap();
        let applied = running.values().map(|running| running.member.state().now);
        applied.max().unwrap_or_default()
    }

    /// The members that lead, by what they publish: several while one does not know of its
    /// successor.
    pub(super) fn leaders(&self) -> Vec<Running> {
        let leads =
            |running: &&Running| *running.proposer.leadership().borrow() != Leadership::Other;
        let running = self.running.lock().unwrap();
        running.values().filter(leads).cloned().collect()
    }

    /// Has a member take a snapshot, if it runs.
    pub(super) async fn snapshot(&self, id: u64) {
        if let Some(running) = self.running(id) {
            // A member that stops meanwhile takes none.
            drop(running.raft.trigger().snapshot().await);
        }
    }

    /// Starts a member from what its disk holds, if it does not run and nobody else does so.
    pub(super) async fn start(&self, id: u64) {
        let disk = self.disks.lock().unwrap().remove(&id);
        let Some((contents, directory)) = disk else {
            return;
        };
        let start = {
            let mut starts = self.starts.lock().unwrap();
            *starts += 1;
            *starts
        };
        if let Err(error) = self.launch(id, start, contents, directory).await {
            let mut world = self.world.lock();
            world
                .checker
                .violate(format!("member {id} cannot start: {error}"));
        }
    }

    async fn launch(
        &self,
        id: u64,
        start: u64,
        contents: Contents,
        directory: PathBuf,
    ) -> Result<(), Box<dyn std::error::Error>> {
        let life = Life {
            world: self.world.clone(),
            member: id,
            start,
        };
        self.world.lock().current.insert(id, start);
        let record = contents
            .snapshot
            .as_deref()
            .map(codec::decode)
            .transpose()?;
        let log = SimulatedLog::open(life.clone(), contents);
        let records = Records::Simulated(log.clone());
        let (snapshots, stored) = Snapshots::open(directory.clone(), record, records, life.disk())?;
        let (published, state, applied) = Published::new();
        let machine = StateMachine::open(snapshots, stored, Default::default(), published);
        let covered = machine.covered();
        let covered_log = CoveredLog::new(log.clone(), covered.clone());
        let machine = WatchedMachine::new(life.clone(), machine);
        let network = SimulatedNetwork(life.clone());
        let handover = if self.world.is_previous_build(id) {
            Handover::default()
        } else {
            Handover::unreached()
        };
        self.world.lock().handovers.insert(id, handover.clone());
        let raft = start_core(id, self.config()?, network, covered_log, machine).await?;
        raft.is_initialized().await?;
        let member = Arc::new(Member::assemble(Parts {
            id: NodeId(id),
            cluster_id: "simulated".to_owned(),
            raft: raft.clone(),
            timing: Timing::default(),
            peers: Peers::Simulated(SimulatedVoters(life.clone())),
            advertise: None,
            state,
            applied,
            recent: None,
            volume: Default::default(),
            covered,
            reserve: None,
            handover,
            log: None,
        }));
        let barrier = Arc::new(ReadBarrier::of_leader(Arc::clone(&member)));
        let clock = SimulatedClock::new(life.clone());
        let proposer = Arc::new(Proposer::new(Arc::clone(&member), Arc::new(clock)));
        let upkeep = upkeep::run(Arc::clone(&proposer));
        let upkeep = tokio::spawn(upkeep).abort_handle();
        let running = Running {
            life,
            member,
            barrier,
            raft: raft.clone(),
            proposer,
            upkeep,
            log,
            directory,
        };
        self.world.lock().reachable.insert(id, (start, raft));
        self.running.lock().unwrap().insert(id, running);
        Ok(())
    }

    /// The product's times, and a log so short that snapshots matter. The seed draws when the
    /// member stands: after as much handover as in the product, in two equal parts, because
    /// openraft would draw the second part from a range by itself.
    fn config(&self) -> Result<Config, openraft::ConfigError> {
        let election = self.world.draw(800..1_000);
        Config {
            snapshot_policy: SnapshotPolicy::LogsSinceLast(self.world.draw(8..30)),
            max_in_snapshot_log_to_keep: self.world.draw(0..6),
            replication_lag_threshold: 30,
            // The simulated network has no timeouts of its own.
            install_snapshot_timeout: 10_000,
            snapshot_max_chunk_size: self.world.draw(512..8_192),
            ..configuration("simulated", election..election + 1, Timing::default())
        }
        .validate()
    }

    /// Ends a member as a power cut would: what was not durable may be lost.
    pub(super) fn crash(&self, id: u64) {
        let Some(running) = self.running.lock().unwrap().remove(&id) else {
            return;
        };
        {
            let elapsed = self.world.elapsed();
            let mut world = self.world.lock();
            world.current.remove(&id);
            world.reachable.remove(&id);
            world.checker.crashed(id);
            world.checker.time.crashed(id, elapsed);
        }
        let contents = running.log.crash();
        let directory = self
            .directory
            .path()
            .join(format!("{id}-after-{}", running.life.start));
        self.copy_after_crash(&running.directory, &directory);
        self.disks.lock().unwrap().insert(id, (contents, directory));
        // Whatever it still does reaches nobody and no disk that counts.
        running.barrier.stop();
        running.upkeep.abort();
        drop(tokio::spawn(async move { running.member.shutdown().await }));
    }

    /// Files with temporary names were not synced: any part of them may be there.
    fn copy_after_crash(&self, from: &Path, to: &Path) {
        std::fs::create_dir_all(to).unwrap();
        let mut names: Vec<_> = std::fs::read_dir(from)
            .unwrap()
            .map(|entry| entry.unwrap().file_name())
            .collect();
        names.sort();
        for name in names {
            let is_temporary = name.to_string_lossy().ends_with(".tmp");
            let mut bytes = std::fs::read(from.join(&name)).unwrap();
            if is_temporary {
                bytes.truncate(bytes.len() / 2);
            }
            std::fs::write(to.join(name), bytes).unwrap();
        }
    }

    /// Asks every running member how it is.
    pub(super) fn look(&self) {
        let running: Vec<_> = self.running.lock().unwrap().values().cloned().collect();
        for running in running {
            let id = running.life.member;
            let metrics = running.raft.metrics().borrow().clone();
            let has_panicked = running.raft.metrics().has_changed().is_err();
            let mut world = self.world.lock();
            if let Err(fatal) = &metrics.running_state {
                world
                    .checker
                    .violate(format!("member {id} failed: {fatal}"));
            } else if has_panicked {
                world
                    .checker
                    .violate(format!("the core of member {id} panicked"));
            }
            // In agreement with the metrics: the two are not read at the same moment.
            if let Leadership::Leader { term } = *running.proposer.leadership().borrow()
                && metrics.state == ServerState::Leader
                && metrics.current_term == term
            {
                world.checker.leads(id, term);
            }
        }
    }

    /// Starts members again, one after the other.
    pub(super) fn restart_later(&self, ids: Vec<u64>) {
        let group = self.clone();
        drop(tokio::spawn(async move {
            for id in ids {
                group.world.pause(50..3_000).await;
                group.start(id).await;
            }
        }));
    }

    /// Whether all members run and have applied the same, at least up to `index`.
    pub(super) fn is_settled(&self, index: u64) -> bool {
        let running = self.running.lock().unwrap();
        let applied: Vec<u64> = running
            .values()
            .map(|running| running.member.state().applied.0)
            .collect();
        applied.len() == 3 && applied.iter().all(|at| *at == applied[0] && *at >= index)
    }

    /// How every running member sees the group.
    pub(super) fn status(&self) -> Vec<String> {
        let running = self.running.lock().unwrap();
        let metrics = running
            .values()
            .map(|running| running.raft.metrics().borrow().to_string());
        metrics.collect()
    }

    /// Stops every member.
    pub(super) async fn stop(&self) {
        let running = std::mem::take(&mut *self.running.lock().unwrap());
        for running in running.into_values() {
            running.barrier.stop();
            running.upkeep.abort();
            let stopped = running.member.shutdown();
            drop(tokio::time::timeout(Duration::from_secs(60), stopped).await);
        }
    }
}
