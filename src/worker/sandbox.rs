//! The sandbox of [`framelane_sandbox`], and the probe for what this kernel gives.

pub use framelane_sandbox::{
    Check, Confined, Mode, Outcome, Policy, Report, SandboxError, SandboxLayer, confine,
};

use super::program::{self, AskError};

/// Longest that finding out may take.
const PATIENCE: std::time::Duration = std::time::Duration::from_secs(20);

/// Asks a process of `program` what this kernel gives (`framelane worker --probe-sandbox`).
///
/// # Errors
/// [`AskError`] when it does not answer: a process cannot even be confined here.
pub async fn ask(
    program: &std::path::Path,
    environment: Vec<(String, String)>,
) -> Result<Report, AskError> {
    program::ask(program, "--probe-sandbox", environment, PATIENCE).await
}

/// Prints what this kernel gives, as JSON, after putting all of it on this process and trying
/// what must then fail: `framelane worker --probe-sandbox`.
///
/// # Errors
/// When stdout cannot be written.
pub fn print_report(policy: &Policy) -> anyhow::Result<()> {
    use std::io::Write;
    let mut report = confine(policy)?.seal()?;
    report.checks = framelane_sandbox::check_all(policy.memory);
    let mut output = std::io::stdout();
    serde_json::to_writer(&mut output, &report)?;
    writeln!(output)?;
    Ok(())
}
