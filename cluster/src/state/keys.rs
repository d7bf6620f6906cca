//! API keys: made, ended, found by what a client sends.

use super::State;
use super::acts::Kind;
use super::workspaces::set;
use crate::command::{Command, Outcome, Rejection};
use crate::model::{ApiKey, Digest, KeyId, KeyRestrictions, Level, LogTime};

/// The workspace of clients that need no key.
pub const OPEN_WORKSPACE: &str = "default";

/// A workspace with this many keys cannot create another.
pub const MAX_WORKSPACE_KEYS: usize = 100;

impl State {
    pub(super) fn create_key(&mut self, mut key: ApiKey, restrictions: KeyRestrictions) -> Outcome {
        if let Some(known) = self.keys.get(&key.id) {
            return if known.digest == key.digest {
                Outcome::Accepted
            } else {
                Outcome::Rejected(Rejection::IdempotencyConflict)
            };
        }
        if self.level >= Level::FORMER_KEYS && !self.has_had_key() {
            self.note_act(Kind::RequireKeys);
        }
        key.created_at = self.now;
        set(&mut self.tenants.restrictions, key.id, restrictions);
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
        self.create_key(key, self.key_restrictions(creator))
    }

    /// Whether a key exists or, from [`Level::FORMER_KEYS`] on, has existed.
    pub fn has_had_key(&self) -> bool {
        self.has_former_key || !self.keys.is_empty()
    }

    /// Records in the state of a backup that its cluster has had a key.
    pub fn note_former_key(&mut self) {
        self.amend(Command::RaiseLevel(Level::FORMER_KEYS));
        self.has_former_key = true;
    }

    /// Whether a workspace that only a key can reach has data, or was erased.
    pub(super) fn has_trace_of_key(&self) -> bool {
        let statuses = self.tenants.statuses.iter();
        let erased = statuses.filter(|(_, status)| status.is_closed());
        erased
            .map(|(name, _)| name.as_str())
            .chain(self.workspaces_with_data())
            .any(|name| name != OPEN_WORKSPACE)
    }

    /// The scope and expiry of a key.
    pub fn key_restrictions(&self, key: KeyId) -> KeyRestrictions {
        let restrictions = self.tenants.restrictions.get(&key);
        restrictions.copied().unwrap_or_default()
    }

    /// When a use of the key was last recorded.
    pub fn key_last_used(&self, key: KeyId) -> Option<LogTime> {
        self.tenants.last_used.get(&key).copied()
    }

    pub(super) fn record_key_use(&mut self, keys: &[KeyId]) -> Outcome {
        for key in keys {
            if self.keys.contains_key(key) {
                self.tenants.last_used.insert(*key, self.now);
            }
        }
        Outcome::Accepted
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
                self.tenants.restrictions.remove(&key.id);
                self.tenants.last_used.remove(&key.id);
                self.has_former_key |= self.level >= Level::FORMER_KEYS;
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
