//! A place to try claims on the binary this test run built. The largest claims run without
//! other claims; the others share the machine, as many as its cores and memory allow.

use std::process::Command;
use std::sync::LazyLock;

use anyhow::Result;
use chaos::claim::Bench;
use chaos::connections::raise_open_files;
use chaos::node::{NodeOptions, WORKER_MEMORY};
use framelane::settings::Settings;
use tempfile::TempDir;
use tokio::sync::{Semaphore, SemaphorePermit};

use super::binary::binary;

/// The slots of a test server. With the default, one per core, every test would fill the machine.
pub const SLOTS: u32 = 2;

/// The memory of a share: 1 GiB for each slot's worker, and as much for the test's other processes.
const SHARE_MEMORY: u64 = 3 << 30;

/// Claims that may share the machine at one time. Both inputs respect cgroup limits.
static SHARES: LazyLock<u32> = LazyLock::new(|| {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    share_count(cores, Settings::machine_memory())
});

/// Tokio's semaphore is fair, so shared turns cannot overtake a waiting [`turn`].
static MACHINE: LazyLock<Semaphore> = LazyLock::new(|| Semaphore::new(*SHARES as usize));

/// A core for each slot, but three shares on a small machine: a server that waits for a timer leaves a core idle.
fn share_count(cores: usize, memory: u64) -> u32 {
    let by_cores = u32::try_from(cores).unwrap_or(u32::MAX) / SLOTS;
    let by_memory = u32::try_from(memory / SHARE_MEMORY).unwrap_or(u32::MAX);
    by_memory.clamp(1, by_cores.max(3))
}

/// The machine or a share of it, and a scratch directory, until this is dropped.
#[derive(Debug)]
pub struct Turn {
    /// The binary and the scratch directory.
    pub bench: Bench,
    _scratch: TempDir,
    _shares: SemaphorePermit<'static>,
}

/// Waits until no other claim is being tried, and keeps others out.
pub async fn turn() -> Result<Turn> {
    take(*SHARES).await
}

/// Waits for a share of the machine: for claims that hold however long things take.
pub async fn shared_turn() -> Result<Turn> {
    take(1).await
}

async fn take(shares: u32) -> Result<Turn> {
    let shares = MACHINE.acquire_many(shares).await?;
    // The clients and origins of all tests share this process, whose soft limit is often 1,024.
    raise_open_files()?;
    let scratch = tempfile::tempdir()?;
    Ok(Turn {
        bench: Bench::new(binary(), scratch.path()).with_slots(SLOTS),
        _scratch: scratch,
        _shares: shares,
    })
}

/// The command line, whose local renders get the slots and worker memory of test servers.
pub fn cli() -> Command {
    let mut command = Command::new(binary());
    command.env("FRAMELANE__RENDER__SLOTS", SLOTS.to_string());
    command.env("FRAMELANE__RENDER__WORKER_MEMORY", WORKER_MEMORY);
    command
}

/// Options for a node of the built binary.
pub fn node() -> NodeOptions {
    NodeOptions::new(binary()).slots(SLOTS)
}

/// Hides the font families that are installed on this machine.
pub fn without_installed_fonts(options: NodeOptions) -> NodeOptions {
    options
        .variable("XDG_DATA_HOME", "/nonexistent")
        .variable("XDG_DATA_DIRS", "/nonexistent")
}

#[test]
fn the_scarcer_of_cores_and_memory_limits_the_shares() {
    for (cores, gib, shares) in [
        (2, 24, 3),
        (2, 7, 2),
        (8, 16, 4),
        (32, 128, 16),
        (32, 16, 5),
        (32, 2, 1),
    ] {
        assert_eq!(
            share_count(cores, gib << 30),
            shares,
            "{cores} cores, {gib} GiB"
        );
    }
}
