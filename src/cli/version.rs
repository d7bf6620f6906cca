//! `framelane --version`.

use clap::{Command, CommandFactory as _};

use super::Call;

/// The argument definitions, with `commit` after the version number unless it is absent or empty.
pub(super) fn command(commit: Option<&str>) -> Command {
    let Some(commit) = commit.filter(|commit| !commit.is_empty()) else {
        return Call::command();
    };
    // clap takes only static strings.
    let version: &'static str = format!("{} ({commit})", env!("CARGO_PKG_VERSION")).leak();
    Call::command().version(version)
}

#[cfg(test)]
mod tests {
    use super::command;

    #[test]
    fn the_version_names_the_commit_if_the_build_has_one() {
        let number = env!("CARGO_PKG_VERSION");
        for (commit, suffix) in [
            (None, ""),
            (Some(""), ""),
            (Some("98efc75b"), " (98efc75b)"),
        ] {
            let printed = command(commit)
                .try_get_matches_from(["framelane", "--version"])
                .unwrap_err()
                .to_string();
            assert_eq!(printed, format!("framelane {number}{suffix}\n"));
        }
    }
}
