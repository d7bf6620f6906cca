//! What operators observe of the process: log lines and metrics.

pub mod metrics;

use std::io::IsTerminal as _;

use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt;

/// How log lines look.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogFormat {
    /// For people at a terminal.
    Text,
    /// One JSON object a line.
    Json,
}

/// Why logging did not start.
#[derive(Debug, thiserror::Error)]
pub enum TelemetryError {
    /// The filter cannot be read.
    #[error("invalid log filter `{filter}`")]
    Filter {
        /// As given.
        filter: String,
        /// What is wrong with it.
        source: tracing_subscriber::filter::ParseError,
    },
    /// Something in this process logs already.
    #[error("logging is already initialised")]
    Started(#[from] tracing_subscriber::util::TryInitError),
    /// Something in this process records metrics already.
    #[error("metrics are already initialised")]
    Metrics,
}

/// Sends log lines that pass `filter` (such as `info,framelane=debug`) to standard error;
/// standard output belongs to what the command was asked for. A line that cannot be written, on a
/// full disk, is lost.
///
/// # Errors
/// [`TelemetryError`] for a filter that cannot be read, or when logging was started before.
pub fn start_logging(format: LogFormat, filter: &str) -> Result<(), TelemetryError> {
    // openraft logs every failed heartbeat. Changes of a member's state and fatal errors have log lines of their own.
    // rmcp logs every request, and object_store every retry.
    let quiet = ["openraft", "rmcp", "object_store"]
        .map(|name| {
            if filter.contains(name) {
                String::new()
            } else {
                format!("{name}=off,")
            }
        })
        .concat();
    let no_color = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
    let env_filter =
        EnvFilter::try_new(format!("{quiet}{}", crate_targets(filter))).map_err(|source| {
            TelemetryError::Filter {
                filter: filter.to_owned(),
                source,
            }
        })?;
    let lines = tracing_subscriber::fmt()
        .with_env_filter(env_filter)
        .with_ansi(std::io::stderr().is_terminal() && !no_color)
        // Its own complaint about a line that cannot be written would end the process: it is
        // printed to the same standard error, on the same full disk.
        .log_internal_errors(false)
        .with_writer(std::io::stderr);
    match format {
        LogFormat::Text => lines.finish().try_init()?,
        LogFormat::Json => lines.json().flatten_event(true).finish().try_init()?,
    }
    Ok(())
}

/// Sends a worker's own warnings to standard error as `WARN message`. Its node adds the time and the job.
pub fn start_worker_logging() {
    let lines = tracing_subscriber::fmt::layer()
        .without_time()
        .with_target(false)
        .with_ansi(false)
        .log_internal_errors(false)
        .with_writer(std::io::stderr);
    let own_warnings = Targets::new().with_target("framelane", LevelFilter::WARN);
    // A program that embeds the worker keeps its own subscriber.
    let _ = tracing_subscriber::registry()
        .with(lines)
        .with(own_warnings)
        .try_init();
}

/// Maps the public paths of re-exported crates, such as `framelane::store`, to their log targets.
fn crate_targets(filter: &str) -> String {
    [
        "edge", "internal", "media", "render", "store", "webhook", "worker",
    ]
    .iter()
    .fold(filter.to_owned(), |filter, name| {
        filter.replace(&format!("framelane::{name}"), &format!("framelane_{name}"))
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn filters_may_name_re_exported_crates_by_their_public_path() {
        assert_eq!(
            super::crate_targets("warn,framelane::store::s3=debug,framelane::roles=info"),
            "warn,framelane_store::s3=debug,framelane::roles=info"
        );
    }
}
