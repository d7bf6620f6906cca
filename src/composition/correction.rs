//! A change to a request that it did not ask for.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// A field whose value differs from the one that the request states or implies.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = Correction)]
pub struct AppliedCorrection {
    /// Path of the element in the request, such as `elements[0]`. Empty for a field of the composition.
    pub path: String,
    /// For an element that is written in a definition: the path of the outermost use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used_at: Option<String>,
    /// Name of the field, such as `font_size`.
    pub field: String,
    /// Its new value: a number in pixels or seconds, or a string.
    pub value: Value,
    /// The change and its reason.
    pub message: String,
}
