//! The inside of `framelane worker`: the process that touches hostile files and drivers, so
//! that the server does not have to.
//!
//! It lives and dies with its parent: the kernel kills it when the thread that started it
//! ends, and it ends by itself when its stdin closes. What asks the server to stop does not end
//! it. Before it reads its first order it gives up
//! whatever it does not need ([`sandbox`]).

mod crashes;
mod run;
mod serve;
#[cfg(target_env = "gnu")]
mod stacks;
#[cfg(test)]
mod tests;

use std::fs::File;
use std::io;
use std::process::ExitCode;

use framelane_sandbox::{close_inherited, ignore_requests_to_stop};
use rustix::process::{Signal, getpid, getppid, kill_process, set_parent_process_death_signal};

pub use run::{Meter, Run};
pub(crate) use serve::release_free_memory;
pub use serve::{ServeError, serve};

use crate::node_codecs::NodeCodecs;
use crate::sandbox;
use crate::settings::WorkerSettings;
use crate::tools::Tools;

/// Runs `framelane worker` to its end: 0 when the parent closed the pipe.
pub fn run() -> ExitCode {
    run_with(|_order| {})
}

/// The same with something done before each order is carried out. For stand-ins of a decoder
/// that was taken over, in tests: they are confined as the real one is.
pub fn run_with(before: impl FnMut(&[u8])) -> ExitCode {
    crate::telemetry::start_worker_logging();
    match try_run(before) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // The parent logs it. Without a parent it is lost.
            tracing::error!("worker exiting: {error:#}");
            // Not by returning: libraries' exit handlers must not hang a broken process.
            std::process::exit(1)
        }
    }
}

fn try_run(mut before: impl FnMut(&[u8])) -> anyhow::Result<()> {
    ignore_requests_to_stop();
    let parent = getppid();
    set_parent_process_death_signal(Some(Signal::KILL))?;
    // Started and orphaned before the kernel knew whom to watch.
    if getppid() != parent {
        return Ok(());
    }
    close_inherited();
    let settings = set_up()?;
    let confined = sandbox::confine(&settings.policy(slot()))?;
    // The kernel forgot whom to watch while privileges changed.
    if getppid() != parent {
        return Ok(());
    }
    let output = take_stdout()?;
    let input = io::stdin();
    let mut tools = Tools::new(&settings);
    // The cause may pass, such as all NVENC sessions being taken. The slot starts another worker.
    if cfg!(feature = "gst")
        && let Err(failure) = tools.engine()
    {
        anyhow::bail!(failure.message);
    }
    crashes::watch();
    confined.seal()?;
    let _expiry = tools.caches.start_expiry(crate::caches::MAX_IDLE)?;
    serve(
        input,
        output,
        move |order, run| {
            before(order);
            crate::peak_memory::explain(settings.memory, || tools.carry_out(order, run))
        },
        end_at_once,
    )?;
    Ok(())
}

/// Reads the settings, and applies those that precede the sandbox. Trials do the same, so that they have a worker's limits.
pub(super) fn set_up() -> anyhow::Result<WorkerSettings> {
    let mut settings = WorkerSettings::from_environment()?;
    NodeCodecs::from_environment()?.enter(slot().unwrap_or(0), &mut settings);
    // Without the sandbox, stacks count against no memory limit.
    #[cfg(target_env = "gnu")]
    if settings.sandbox != sandbox::Mode::Off {
        stacks::reduce_default();
    }
    Ok(settings)
}

/// The slot this worker belongs to.
pub fn slot() -> Option<usize> {
    std::env::var(actors::protocol::SLOT_VARIABLE)
        .ok()?
        .parse()
        .ok()
}

/// Moves the pipe away from descriptor 1, which becomes stderr: what libraries print must not
/// end up between messages.
pub(super) fn take_stdout() -> io::Result<File> {
    let private = rustix::io::fcntl_dupfd_cloexec(io::stdout(), 3)?;
    rustix::stdio::dup2_stdout(io::stderr())?;
    Ok(File::from(private))
}

/// Ends a process whose threads are in the middle of native code, without running any of it.
fn end_at_once() {
    if kill_process(getpid(), Signal::KILL).is_err() {
        std::process::abort();
    }
}
