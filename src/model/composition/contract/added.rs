//! The values of an element's `extra` fields, which the released structs cannot hold.

use serde::{Deserialize, Serialize};

use super::Visual;

/// The default is an element without such fields.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Added {
    /// The sigma of `filter_blur`, in units of the box.
    pub(crate) filter_blur: f64,
}

static NOTHING_ADDED: Added = Added { filter_blur: 0.0 };

impl Visual {
    pub(crate) fn added(&self) -> &Added {
        self.item
            .as_ref()
            .map_or(&NOTHING_ADDED, |item| &item.added)
    }
}
