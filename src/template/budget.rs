//! The memory that one expansion may allocate. The limit on bytes of JSON does not bound it: a number takes 72 bytes
//! in a tree, and references, groups and dropped elements multiply after their bytes are counted.

use framelane_composition::steps;
use serde_json::{Map, Value};

/// A valid composition takes less than this for each byte of its JSON.
const MEMORY_PER_BYTE: usize = 40;
/// A lower limit on bytes does not lower the budget.
const MIN_BYTES: usize = 2 << 20;
/// The check's tree is smaller than an expansion's, because it is also validated.
const CHECK_MEMORY: usize = 32 << 20;
/// An entry of a `BTreeMap` with half-full nodes, without the text of its strings.
pub(super) const ENTRY_BYTES: usize = 128;

/// Whatever grows with the product of two sizes is charged here before it is allocated. Nothing is refunded.
#[derive(Debug, Clone, Copy)]
pub(super) struct Budget {
    pub(super) limit: usize,
    spent: usize,
}

impl Default for Budget {
    fn default() -> Self {
        Self::for_expansion(MIN_BYTES)
    }
}

impl Budget {
    pub(super) const CHECK: Self = Self {
        limit: CHECK_MEMORY,
        spent: 0,
    };

    /// For the items that the tables of one render become, and the URLs that `files` gives its cells.
    pub(super) const TABLES: Self = Self {
        limit: 32 << 20,
        spent: 0,
    };

    pub(super) fn for_expansion(max_bytes: usize) -> Self {
        Self {
            limit: max_bytes.max(MIN_BYTES).saturating_mul(MEMORY_PER_BYTE),
            spent: 0,
        }
    }

    /// From then on, the tree is incomplete and must not be used.
    pub(super) fn is_exhausted(&self) -> bool {
        self.spent > self.limit
    }

    pub(super) fn exhaust(&mut self) {
        self.spent = usize::MAX;
    }

    /// Charges `bytes`, and returns whether they fit.
    pub(super) fn spend(&mut self, bytes: usize) -> bool {
        self.spent = self.spent.saturating_add(bytes);
        let fits = !self.is_exhausted();
        if fits {
            steps::charge_copy(bytes);
        }
        fits
    }

    /// An empty array with this capacity, if it fits.
    pub(super) fn array(&mut self, items: usize) -> Option<Vec<Value>> {
        self.spend(items * size_of::<Value>())
            .then(|| Vec::with_capacity(items))
    }

    /// An empty object with this capacity, if it fits.
    pub(super) fn object(&mut self, fields: usize) -> Option<Map<String, Value>> {
        self.spend(object_bytes(fields))
            .then(|| Map::with_capacity(fields))
    }

    /// A clone without spare capacity, if it fits.
    pub(super) fn copy(&mut self, value: &Value) -> Option<Value> {
        match value {
            Value::Array(items) => {
                let mut copy = self.array(items.len())?;
                for item in items {
                    copy.push(self.copy(item)?);
                }
                Some(Value::Array(copy))
            }
            Value::Object(fields) => {
                let mut copy = self.object(fields.len())?;
                for (key, value) in fields {
                    self.spend(key.len());
                    copy.insert(key.clone(), self.copy(value)?);
                }
                Some(Value::Object(copy))
            }
            scalar => self
                .spend(scalar.as_str().map_or(0, str::len))
                .then(|| scalar.clone()),
        }
    }
}

/// The entries of an `IndexMap`, and its hash table: at most 7/8 full, with 9 bytes per bucket and 16 of padding.
pub(super) fn object_bytes(fields: usize) -> usize {
    if fields == 0 {
        return 0;
    }
    let buckets = (fields * 8).div_ceil(7).next_power_of_two().max(4);
    fields * size_of::<(u64, String, Value)>() + buckets * 9 + 16
}
