//! The privileges for new network and mount namespaces.

use std::process::Command;
use std::sync::LazyLock;

/// Whether this process can create namespaces only inside a user namespace. Root must not use one: there it loses
/// access to other users' files, such as a checkout in a 0750 home directory under `sudo`.
static NEEDS_USER_NAMESPACE: LazyLock<bool> = LazyLock::new(|| {
    let probe = Command::new("unshare").args(["--mount", "true"]).output();
    !probe.is_ok_and(|output| output.status.success())
});

/// `unshare` with the option `kind`, such as `--net`. Its program runs as root.
pub(crate) fn unshare(kind: &str) -> Command {
    let mut command = Command::new("unshare");
    if *NEEDS_USER_NAMESPACE {
        command.args(["--user", "--map-root-user"]);
    }
    command.arg(kind);
    command
}

/// The words of a command that runs a program in a namespace that [`unshare`] created for the process `pid`.
pub(crate) fn nsenter<'a>(kind: &'a str, pid: &'a str) -> Vec<&'a str> {
    let mut words = vec!["nsenter", "--target", pid, kind];
    if *NEEDS_USER_NAMESPACE {
        words.extend(["--user", "--preserve-credentials"]);
    }
    words
}

#[cfg(test)]
mod tests {
    use std::fs::Permissions;
    use std::os::unix::fs::{PermissionsExt as _, chown};

    use super::*;

    #[test]
    fn a_program_in_a_namespace_reads_the_private_home_that_its_parent_reads() {
        let home = tempfile::tempdir().unwrap();
        std::fs::set_permissions(&home, Permissions::from_mode(0o750)).unwrap();
        if rustix::process::geteuid().is_root() {
            chown(&home, Some(1001), Some(1001)).unwrap();
        }
        let succeeds = |command: &mut Command| command.output().unwrap().status.success();
        // Both fail on a system that forbids namespaces.
        assert_eq!(
            succeeds(unshare("--net").arg("ls").arg(home.path())),
            succeeds(unshare("--net").arg("true")),
        );
    }
}
