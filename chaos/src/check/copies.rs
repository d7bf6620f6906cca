//! Coordinators and edges have the same state after the same entry of the log.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};

use crate::history::{Aftermath, History, StateDigest};

/// Entries of the log between two digests.
const INTERVAL: u64 = 1_000;

/// The entry of the log from which on a process has a digest that others have too, if it got its copy of the state
/// after entry `since`. In one interval, a snapshot may have taken it past the entry that has a digest.
pub(crate) fn comparable_from(since: u64) -> u64 {
    since + 2 * INTERVAL
}

/// Digests of one index are equal, and each process that was there for two intervals has one that was compared
/// with another process's.
pub(super) fn equal(_: &History, aftermath: &Aftermath) -> Result<()> {
    let mut first = BTreeMap::<u64, &StateDigest>::new();
    let mut compared = BTreeSet::<&str>::new();
    for one in &aftermath.digests {
        let known = *first.entry(one.index).or_insert(one);
        ensure!(
            known.digest == one.digest,
            "{} and {} differ at {}",
            known.process,
            one.process,
            one.index
        );
        if known.process != one.process {
            compared.extend([known.process.as_str(), one.process.as_str()]);
        }
    }
    for copy in &aftermath.copies {
        let is_due = aftermath.applied >= comparable_from(copy.since);
        ensure!(
            !is_due || compared.contains(copy.process.as_str()),
            "{} has no digest that another process has too",
            copy.process
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::testkit::{notices, right};
    use super::*;

    #[test]
    fn copies_that_differ_or_are_not_compared_are_noticed() {
        notices(
            equal,
            &[
                |_, aftermath| "z".clone_into(&mut aftermath.digests[1].digest),
                |_, aftermath| aftermath.digests[1].index = 3000,
                |_, aftermath| aftermath.digests.clear(),
                |_, aftermath| "c".clone_into(&mut aftermath.copies[1].process),
            ],
        );
    }

    #[test]
    fn a_process_that_came_late_needs_no_digest() {
        let (history, mut aftermath) = right();
        "c".clone_into(&mut aftermath.copies[1].process);
        aftermath.copies[1].since = 500;
        equal(&history, &aftermath).unwrap();
    }
}
