//! Idempotency keys by age and by the record that they created.

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};

use super::change::changes;
use crate::model::{Digest, LogTime};

/// The workspace, the scope and the client's key.
type Key = (String, String, String);
type Rows<Id> = OrdMap<Key, (Id, Digest, LogTime)>;

#[derive(Debug, Clone, PartialEq)]
pub(in crate::state) struct KeyIndex<Id: Ord + Copy> {
    indexed: Rows<Id>,
    by_time: OrdSet<(LogTime, Arc<Key>)>,
    by_record: OrdSet<(Id, Arc<Key>)>,
}

impl<Id: Ord + Copy> Default for KeyIndex<Id> {
    fn default() -> Self {
        Self {
            indexed: OrdMap::new(),
            by_time: OrdSet::new(),
            by_record: OrdSet::new(),
        }
    }
}

impl<Id: Ord + Copy> KeyIndex<Id> {
    pub(super) fn update(&mut self, rows: &Rows<Id>) {
        let old = std::mem::replace(&mut self.indexed, rows.clone());
        changes(&old, rows, |change, key, (id, _, at)| {
            let key = Arc::new(key.clone());
            change.member(&mut self.by_time, (*at, Arc::clone(&key)));
            change.member(&mut self.by_record, (*id, key));
        });
    }

    /// Every key with its creation time, oldest first.
    pub(in crate::state) fn by_age(&self) -> impl Iterator<Item = (LogTime, &Key)> {
        self.by_time.iter().map(|(at, key)| (*at, &**key))
    }

    /// The key that created the record `id`.
    pub(in crate::state) fn of(&self, id: Id) -> Option<&Key> {
        let first = (id, Arc::<Key>::default());
        let (record, key) = self.by_record.range(first..).next()?;
        (*record == id).then_some(&**key)
    }
}
