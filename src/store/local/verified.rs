//! Which files' bytes were checked. Hints only: a file whose length or time is another than
//! it then was is checked again, and so is one that was forgotten.

use std::collections::HashMap;
use std::fs::{self, Metadata};
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use framelane_types::{Digest, ObjectKey};

use crate::digest;

/// Files in a generation: those of the longest render that there may be. Two generations take some
/// 4 MB.
const GENERATION: usize = 20_000;

/// Digests of files that were used lately, with the length and time the files then had.
#[derive(Debug, Default)]
pub(super) struct Verified(Mutex<Generations>);

type Seen = (Digest, u64, SystemTime);

/// The first half of the digest of an object's key, which is shorter than most keys.
type Name = [u8; 16];

fn name(key: &ObjectKey) -> Name {
    let mut name = Name::default();
    name.copy_from_slice(&digest(key.0.as_bytes()).0[..16]);
    name
}

/// Once the younger generation is full, the older one is forgotten and the younger takes its place:
/// nothing has to be looked for among all files, not even when an object is deleted.
#[derive(Debug, Default)]
struct Generations {
    young: HashMap<Name, Seen>,
    old: HashMap<Name, Seen>,
}

impl Verified {
    pub(super) fn remember(&self, key: &ObjectKey, sha256: Digest, path: &Path) {
        let Ok(about) = fs::metadata(path) else {
            return;
        };
        let Ok(changed) = about.modified() else {
            return;
        };
        let forgotten = self
            .generations()
            .insert(name(key), (sha256, about.len(), changed));
        // It takes a moment, for which nobody waits.
        drop(forgotten);
    }

    /// The digest of the object's file, if `about` describes the file that was hashed.
    pub(super) fn of(&self, key: &ObjectKey, about: &Metadata) -> Option<Digest> {
        let changed = about.modified().ok()?;
        let (sha256, size, then) = self.generations().get(name(key))?;
        ((size, then) == (about.len(), changed)).then_some(sha256)
    }

    pub(super) fn forget(&self, key: &ObjectKey) {
        let (key, mut generations) = (name(key), self.generations());
        generations.young.remove(&key);
        generations.old.remove(&key);
    }

    fn generations(&self) -> MutexGuard<'_, Generations> {
        // The table holds hints only: what a panicking thread left in it is still true.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Generations {
    /// Gives what is forgotten for it.
    fn insert(&mut self, key: Name, seen: Seen) -> HashMap<Name, Seen> {
        let forgotten = if self.young.len() >= GENERATION {
            std::mem::replace(&mut self.old, std::mem::take(&mut self.young))
        } else {
            HashMap::new()
        };
        self.young.insert(key, seen);
        forgotten
    }

    fn get(&mut self, key: Name) -> Option<Seen> {
        if let Some(seen) = self.young.get(&key) {
            return Some(*seen);
        }
        let (key, seen) = self.old.remove_entry(&key)?;
        self.insert(key, seen);
        Some(seen)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_that_were_used_lately_are_known_and_all_others_forgotten() {
        let key = |number: usize| name(&ObjectKey(format!("jobs/{number}")));
        let seen = (Digest([1; 32]), 1, SystemTime::UNIX_EPOCH);
        let mut generations = Generations::default();
        for number in 0..GENERATION * 5 {
            generations.insert(key(number), seen);
            assert_eq!(generations.get(key(0)), Some(seen), "{number}");
        }
        let known = generations.young.len() + generations.old.len();
        assert!(known <= GENERATION * 2, "{known}");
        assert_eq!(generations.get(key(GENERATION)), None);
        assert_eq!(generations.get(key(GENERATION * 5 - 1)), Some(seen));
    }
}
