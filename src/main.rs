//! The `framelane` binary.

use std::process::ExitCode;

fn main() -> ExitCode {
    // The variable is read here, so that a new commit recompiles only this file.
    framelane::cli::run(option_env!("FRAMELANE_COMMIT"))
}
