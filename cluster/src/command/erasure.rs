//! The input of a batch after one of its rows is erased.

use serde::{Deserialize, Serialize};

use crate::model::{ObjectKey, ObjectRef};

/// A compare-and-set of a batch's objects. The new ones are already durable.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InputReplacement {
    /// The input that they were made from.
    pub previous: ObjectKey,
    /// The input without the row's cells.
    pub input: ObjectRef,
    /// The details without the warnings that may quote them.
    pub details: Option<ObjectRef>,
}
