//! Which fields of an element its request states, as opposed to those that have their default.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::Elements;

/// The fields of all element types, sorted.
static NAMES: LazyLock<Vec<&'static str>> = LazyLock::new(|| {
    let fields = Elements::TABLES.iter().flat_map(|table| table.fields());
    Vec::from_iter(BTreeSet::from_iter(fields.map(|field| field.name)))
});

/// A set of fields, with one bit for each. A field that is `null` is not stated.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Stated([u64; 4]);

impl Stated {
    pub(super) fn of(fields: &Map<String, Value>) -> Self {
        let mut stated = Self::default();
        for (name, value) in fields {
            if let Ok(bit) = NAMES.binary_search(&name.as_str()) {
                stated.0[bit / 64] |= u64::from(!value.is_null()) << (bit % 64);
            }
        }
        stated
    }

    /// Whether it has the field `name`. In a debug build, a name that no element has is a panic.
    pub(crate) fn has(self, name: &str) -> bool {
        let bit = NAMES.binary_search(&name);
        debug_assert!(bit.is_ok(), "no element has the field {name}");
        bit.is_ok_and(|bit| self.0[bit / 64] >> (bit % 64) & 1 == 1)
    }

    /// Whether it has none of `names`.
    pub(crate) fn lacks(self, names: &[&str]) -> bool {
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
