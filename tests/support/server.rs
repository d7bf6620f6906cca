//! A place to try claims on the binary this test run built. Claims that measure time or memory
//! have the machine to themselves; of the others, two share it, because a server that starts or
//! joins leaves a core idle.

use std::ffi::OsString;
use std::process::Command;

use anyhow::Result;
use chaos::claim::Bench;
use chaos::node::{NodeOptions, WORKER_MEMORY};
use tempfile::TempDir;
use tokio::sync::{Semaphore, SemaphorePermit};

/// Claims that may share the machine at one time.
const SHARES: u32 = 2;

static MACHINE: Semaphore = Semaphore::const_new(SHARES as usize);

/// The machine or a share of it, and a scratch directory, until this is dropped.
pub(crate) struct Turn {
    pub(crate) bench: Bench,
    _scratch: TempDir,
    _shares: SemaphorePermit<'static>,
}

/// Waits until no other claim is being tried, and keeps others out.
pub(crate) async fn turn() -> Result<Turn> {
    take(SHARES).await
}

/// Waits for a share of the machine: for claims that hold however long things take.
pub(crate) async fn shared_turn() -> Result<Turn> {
    take(1).await
}

async fn take(shares: u32) -> Result<Turn> {
    let shares = MACHINE.acquire_many(shares).await?;
    let scratch = tempfile::tempdir()?;
    Ok(Turn {
        bench: Bench::new(binary(), scratch.path()),
        _scratch: scratch,
        _shares: shares,
    })
}

/// The binary of this test run, unless `FRAMELANE_BINARY` names another, such as a release build.
fn binary() -> OsString {
    std::env::var_os("FRAMELANE_BINARY").unwrap_or_else(|| env!("CARGO_BIN_EXE_framelane").into())
}

/// The command line, whose local renders get the worker memory of test servers.
pub(crate) fn cli() -> Command {
    let mut command = Command::new(binary());
    command.env("FRAMELANE__RENDER__WORKER_MEMORY", WORKER_MEMORY);
    command
}

/// Options for a node of the built binary.
pub(crate) fn node() -> NodeOptions {
    NodeOptions::new(binary())
}

/// Hides the font families that are installed on this machine.
pub(crate) fn without_installed_fonts(options: NodeOptions) -> NodeOptions {
    options
        .variable("XDG_DATA_HOME", "/nonexistent")
        .variable("XDG_DATA_DIRS", "/nonexistent")
}
