//! Reversible updates of sets and totals.

use imbl::ordmap::DiffItem;
use imbl::{OrdMap, OrdSet};

/// Whether a record enters or leaves the index.
#[derive(Debug, Clone, Copy)]
pub(super) enum Change {
    Add,
    Remove,
}

impl Change {
    pub(super) fn member<T: Ord + Clone>(self, set: &mut OrdSet<T>, member: T) {
        match self {
            Self::Add => set.insert(member),
            Self::Remove => set.remove(&member),
        };
    }

    pub(super) fn member_at<K: Ord + Clone, T: Ord + Clone>(
        self,
        sets: &mut OrdMap<K, OrdSet<T>>,
        key: &K,
        member: T,
    ) {
        edit(sets, key, |set| self.member(set, member));
    }

    pub(super) fn total(self, total: &mut u128, amount: u64) {
        *total = match self {
            Self::Add => total.saturating_add(u128::from(amount)),
            Self::Remove => total.saturating_sub(u128::from(amount)),
        };
    }

    pub(super) fn total_at<K: Ord + Clone>(
        self,
        totals: &mut OrdMap<K, u128>,
        key: &K,
        amount: u64,
    ) {
        edit(totals, key, |total| self.total(total, amount));
    }
}

/// Edits a value of a map that omits default values.
pub(super) fn edit<K, V>(map: &mut OrdMap<K, V>, key: &K, update: impl FnOnce(&mut V))
where
    K: Ord + Clone,
    V: Clone + Default + PartialEq,
{
    let value = map.entry(key.clone()).or_default();
    update(value);
    if *value == V::default() {
        map.remove(key);
    }
}

/// Visits the changes that turn `old` into `new`. Subtrees that they share are skipped.
pub(super) fn changes<K: Ord + Clone, V: Clone + PartialEq>(
    old: &OrdMap<K, V>,
    new: &OrdMap<K, V>,
    mut visit: impl FnMut(Change, &K, &V),
) {
    for item in old.diff(new) {
        match item {
            DiffItem::Add(key, value) => visit(Change::Add, key, value),
            DiffItem::Remove(key, value) => visit(Change::Remove, key, value),
            DiffItem::Update { old, new } => {
                visit(Change::Remove, old.0, old.1);
                visit(Change::Add, new.0, new.1);
            }
        }
    }
}
