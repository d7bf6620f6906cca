//! Which fields of an element its request states, as opposed to those that have their default.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::Elements;
use crate::fields::object::{BUCKETS, bucket, is_absent};

/// The fields of all element types, sorted.
static NAMES: LazyLock<Vec<&'static str>> = LazyLock::new(|| {
    let fields = Elements::TABLES.iter().flat_map(|table| table.fields());
    Vec::from_iter(BTreeSet::from_iter(fields.map(|field| field.name)))
});

/// The position of `name` in [`NAMES`]. Every row of a batch looks up all fields of its elements.
fn bit(name: &str) -> Option<usize> {
    static BY_BUCKET: LazyLock<[Vec<(&str, usize)>; BUCKETS]> = LazyLock::new(|| {
        let mut buckets = [const { Vec::new() }; BUCKETS];
        for (bit, name) in NAMES.iter().enumerate() {
            buckets[bucket(name)].push((*name, bit));
        }
        buckets
    });
    let mut candidates = BY_BUCKET[bucket(name)].iter();
    candidates.find_map(|(own, bit)| (*own == name).then_some(*bit))
}

/// A set of fields, with one bit for each. A field that is `null` is not stated.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Stated([u64; 4]);

impl Stated {
    pub(super) fn of(fields: &Map<String, Value>) -> Self {
        let mut stated = Self::default();
        for (name, value) in fields {
            if let Some(bit) = bit(name) {
                stated.0[bit / 64] |= u64::from(!is_absent(name, value)) << (bit % 64);
            }
        }
        stated
    }

    /// Whether it has the field `name`. In a debug build, a name that no element has is a panic.
    pub fn has(self, name: &str) -> bool {
        let bit = bit(name);
        debug_assert!(bit.is_some(), "no element has the field {name}");
        bit.is_some_and(|bit| self.0[bit / 64] >> (bit % 64) & 1 == 1)
    }

    /// Whether it has none of `names`.
    pub fn lacks(self, names: &[&str]) -> bool {
        !names.iter().any(|name| self.has(name))
    }
}

/// Elements are compared by their values, so that stating a default gives an equal element.
impl PartialEq for Stated {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{NAMES, Stated};

    #[test]
    fn every_field_has_a_bit_of_its_own() {
        for name in NAMES.iter() {
            let fields = json!({"fit": null, "unknown": 1, *name: 0});
            let stated = Stated::of(fields.as_object().unwrap());
            let found = Vec::from_iter(NAMES.iter().filter(|one| stated.has(one)));
            assert_eq!(found, [name]);
        }
    }
}
