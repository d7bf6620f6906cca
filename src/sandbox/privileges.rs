//! Privileges and the network namespace. Each attempt is for this process alone; what fails
//! leaves the process as it was.

use std::fs;
use std::io;

use rustix::process::{DumpableBehavior, Signal, getegid, geteuid};
use rustix::process::{set_dumpable_behavior, set_parent_process_death_signal};
use rustix::thread::{CapabilitySet, CapabilitySets, UnshareFlags};
use rustix::thread::{capabilities, set_capabilities, set_no_new_privs};

/// On by default since Ubuntu 24.04. A user namespace then has no capabilities, or is refused.
const APPARMOR_RESTRICTION: &str = "/proc/sys/kernel/apparmor_restrict_unprivileged_userns";
const APPARMOR_ADVICE: &str =
    "AppArmor restricts user namespaces: give framelane a profile with the rule `userns`";

/// Leaves for a network namespace with nothing in it: with the right to, or by becoming root
/// of a user namespace of one. A private IPC namespace hides other processes' System V objects.
pub(super) fn leave_network(system_v_ipc: bool) -> Result<String, String> {
    let restriction = fs::read_to_string(APPARMOR_RESTRICTION).unwrap_or_default();
    let apparmor = (restriction.trim() == "1" && !geteuid().is_root()).then_some(APPARMOR_ADVICE);
    let network = private_network().map_err(|error| match apparmor {
        Some(advice) => format!("{error}; {advice}"),
        None => error,
    })?;
    let ipc = unshare(UnshareFlags::NEWIPC);
    with_ipc(&network, ipc, system_v_ipc, apparmor)
}

/// The layer's outcome. Shared IPC is a gap only where the system calls layer allows System V IPC.
fn with_ipc(
    network: &str,
    ipc: io::Result<()>,
    system_v_ipc: bool,
    apparmor: Option<&str>,
) -> Result<String, String> {
    let Err(error) = ipc else {
        return Ok(format!("{network}, private IPC"));
    };
    let advice = apparmor.unwrap_or("a systemd unit needs `ipc` in RestrictNamespaces");
    let detail = format!("{network}, but no private IPC: {error}; {advice}");
    if system_v_ipc {
        Err(detail)
    } else {
        Ok(detail)
    }
}

fn private_network() -> Result<String, String> {
    if unshare(UnshareFlags::NEWNET).is_ok() {
        return Ok("private network namespace".to_owned());
    }
    let (user, group) = (geteuid().as_raw(), getegid().as_raw());
    unshare(UnshareFlags::NEWUSER | UnshareFlags::NEWNET)
        .map_err(|error| format!("failed to create a namespace: {error}"))?;
    // Without them the process would have the user `nobody`; they change names, not access.
    let named = fs::write("/proc/self/setgroups", "deny")
        .and_then(|()| fs::write("/proc/self/uid_map", format!("{user} {user} 1")))
        .and_then(|()| fs::write("/proc/self/gid_map", format!("{group} {group} 1")));
    Ok(match named {
        Ok(()) => "private network and user namespaces".to_owned(),
        Err(error) => format!("private network namespace, UID/GID mapping failed: {error}"),
    })
}

fn unshare(flags: UnshareFlags) -> io::Result<()> {
    #[expect(unsafe_code, reason = "rustix leaves descriptor tables to its callers")]
    // SAFETY: the flags hold no FILES: descriptors are not shared, as before.
    unsafe { rustix::thread::unshare_unsafe(flags) }.map_err(io::Error::from)
}

/// Gives up every privilege for good, and offers itself when memory runs out.
pub(super) fn drop_all() -> Result<String, String> {
    let failed = |what: &'static str| move |error: rustix::io::Errno| format!("{what}: {error}");
    set_no_new_privs(true).map_err(failed("no_new_privs"))?;
    let held = capabilities(None).map_err(failed("capabilities"))?;
    // A server that runs as root may keep its data below a directory of another
    // user. Landlock bounds what this one right reaches.
    let kept = if geteuid().is_root() {
        held.effective & CapabilitySet::DAC_OVERRIDE
    } else {
        CapabilitySet::empty()
    };
    let sets = CapabilitySets {
        effective: kept,
        permitted: kept,
        inheritable: CapabilitySet::empty(),
    };
    set_capabilities(None, sets).map_err(failed("capabilities"))?;
    let mut detail = if kept.is_empty() {
        "no capabilities, no_new_privs".to_owned()
    } else {
        "no capabilities except file permission override, no_new_privs".to_owned()
    };
    match fs::write("/proc/self/oom_score_adj", "1000") {
        Ok(()) => detail.push_str("; oom_score_adj 1000"),
        Err(error) => detail.push_str(&format!("; failed to set oom_score_adj: {error}")),
    }
    // From here on this process's own files in /proc are root's.
    set_dumpable_behavior(DumpableBehavior::NotDumpable).map_err(failed("dumpable"))?;
    // Once more: the kernel forgets it when privileges change.
    set_parent_process_death_signal(Some(Signal::KILL)).map_err(failed("parent death signal"))?;
    Ok(detail)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_ipc_namespace_is_reported_and_is_a_gap_with_system_v_ipc() {
        let refused = || Err(io::ErrorKind::PermissionDenied.into());
        assert!(
            with_ipc("", refused(), false, None)
                .unwrap()
                .contains("no private IPC")
        );
        assert!(
            with_ipc("", refused(), true, None)
                .unwrap_err()
                .contains("RestrictNamespaces")
        );
        assert!(with_ipc("", Ok(()), true, None).is_ok());
        let restricted = with_ipc("", refused(), false, Some(APPARMOR_ADVICE)).unwrap();
        assert!(restricted.contains("AppArmor") && !restricted.contains("systemd"));
    }

    #[test]
    fn the_systemd_unit_allows_the_namespaces_of_workers() {
        let unit = include_str!("../../config/deploy/systemd/framelane.service");
        let allowed = unit
            .lines()
            .find_map(|line| line.strip_prefix("RestrictNamespaces="));
        assert_eq!(allowed, Some("user net ipc"));
    }
}
