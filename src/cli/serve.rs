//! `framelane serve`: the roles of the settings, until a signal to stop.

use std::process::ExitCode;

use anyhow::Context;
use tokio::signal::unix::{Signal, SignalKind, signal};

use super::{LAST_CALLS, ServerFlags, heap};
use crate::app::App;
use crate::roles::render::Lifetime;
use crate::settings::SettingsError;
use crate::worker::program;

/// `EX_CONFIG`, after which the systemd unit does not restart.
const INVALID_SETTINGS: u8 = 78;

pub(super) fn run(flags: &ServerFlags, accept_clock: bool) -> anyhow::Result<ExitCode> {
    heap::limit_arenas();
    let mut settings = match flags.load() {
        Err(error) if std::env::var_os("NOTIFY_SOCKET").is_some() && is_permanent(&error) => {
            errln!("framelane: {error:#}");
            return Ok(ExitCode::from(INVALID_SETTINGS));
        }
        loaded => loaded?,
    };
    let _handover = super::Handover::of(&settings);
    settings.accept_clock = accept_clock;
    let drain_timeout = settings.render.drain_timeout;
    super::start_logging(&settings.log)?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .context("failed to start the async runtime")?;
    runtime.spawn(heap::give_back());
    let outcome = runtime.block_on(async {
        let mut terminate =
            signal(SignalKind::terminate()).context("failed to install the signal handler")?;
        let mut interrupt =
            signal(SignalKind::interrupt()).context("failed to install the signal handler")?;
        // A task of its own, so that a signal is seen at once whatever the start waits for.
        let starting = App::start_for(
            Lifetime::Server,
            settings,
            program::OWN.into(),
            notify_systemd,
        );
        let mut start = tokio::spawn(Box::pin(starting));
        let mut app = tokio::select! {
            started = &mut start => started.context("startup was interrupted")??,
            () = either(&mut terminate, &mut interrupt) => {
                // Nothing was promised to a client yet, and what is on the disk is good at any
                // moment. Processes that were started end with this one.
                start.abort();
                return Ok(ExitCode::SUCCESS);
            }
        };
        outln!("{}", app.listening_line());
        let reason = tokio::select! {
            () = either(&mut terminate, &mut interrupt) => None,
            reason = app.failed() => Some(reason),
        };
        tracing::info!(
            ?drain_timeout,
            "shutting down: running tasks have render.drain_timeout to finish, and are then requeued"
        );
        app.stop(drain_timeout).await;
        tracing::info!("shutdown complete");
        match reason {
            None => Ok(ExitCode::SUCCESS),
            Some(reason) => Err(anyhow::anyhow!(reason)),
        }
    });
    // A call to a file system that hangs must not hold the process.
    runtime.shutdown_timeout(LAST_CALLS);
    outcome
}

/// A settings file that cannot be opened may be on a mount that is late.
fn is_permanent(error: &anyhow::Error) -> bool {
    match error.downcast_ref() {
        Some(SettingsError::Read(_, cause)) => cause.kind() == std::io::ErrorKind::InvalidData,
        _ => true,
    }
}

fn notify_systemd() {
    if let Err(error) = sd_notify::notify(&[sd_notify::NotifyState::Ready]) {
        tracing::warn!(%error, "failed to notify systemd");
    }
}

/// Waits for one of two signals.
async fn either(one: &mut Signal, other: &mut Signal) {
    tokio::select! {
        _ = one.recv() => {}
        _ = other.recv() => {}
    }
}
