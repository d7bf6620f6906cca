//! API keys: made, ended, found by what a client sends.

use super::State;
use crate::command::{Outcome, Rejection};
use crate::model::{ApiKey, Digest, KeyId};

/// A workspace with this many keys cannot create another.
pub const MAX_WORKSPACE_KEYS: usize = 100;

impl State {
    pub(super) fn create_key(&mut self, mut key: ApiKey) -> Outcome {
        if let Some(known) = self.keys.get(&key.id) {
            return if known.digest == key.digest {
                Outcome::Accepted
            } else {
                Outcome::Rejected(Rejection::IdempotencyConflict)
            };
        }
        key.created_at = self.now;
        self.key_digests.insert(key.digest, key.id);
        self.keys.insert(key.id, key);
        Outcome::Accepted
    }

    pub(super) fn create_workspace_key(&mut self, key: ApiKey, creator: KeyId) -> Outcome {
        if !self.keys.contains_key(&key.id) {
            if !self.keys.contains_key(&creator) {
                return Outcome::Rejected(Rejection::UnknownKey);
            }
            let own = self
                .keys
                .values()
                .filter(|other| !other.is_admin && other.workspace == key.workspace);
            if own.count() >= MAX_WORKSPACE_KEYS {
                return Outcome::Rejected(Rejection::EnoughKeys);
            }
            self.key_roots.insert(key.id, self.rate_limit_key(creator));
        }
        self.create_key(key)
    }

    /// The key whose rate limit `key` counts against. That key may have been revoked.
    pub fn rate_limit_key(&self, key: KeyId) -> KeyId {
        self.key_roots.get(&key).copied().unwrap_or(key)
    }

    pub(super) fn revoke_key(&mut self, key: KeyId) -> Outcome {
        match self.keys.remove(&key) {
            Some(key) => {
                self.key_digests.remove(&key.digest);
                self.key_roots.remove(&key.id);
                Outcome::Accepted
            }
            None => Outcome::Rejected(Rejection::UnknownKey),
        }
    }

    /// The key whose digest this is. What is compared is a digest of what was sent, so the
    /// time of the look-up discloses nothing about any key.
    pub fn key_of(&self, digest: &Digest) -> Option<&ApiKey> {
        self.keys.get(self.key_digests.get(digest)?)
    }
}
